// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which node leads: Raft's election with its later additions (pre-vote, check-quorum, sticky leader) and, for
// two nodes without a tie-breaker, the solo term. Membership passes in facts. Every decision is made in tick(), when
// all facts of a step are known, so that a peer lost and regained within one step has no effect.
//
// There are never two leaders in one term: a node leads term n only with the votes of more than half of the nodes,
// including its own; it votes once in n; and its vote is on disk before it counts or is sent. A candidate may request
// votes before that, because it counts itself only afterwards. If it restarts and has forgotten the request, it can at
// most win the same term once.
//
// A damaged store may have lost a document that this node acknowledged, leaving one copy fewer than the leader assumed.
// The node takes no part in elections until a leader's document is on its disk again, so that an elected leader has at
// least what the others stored. With two nodes and no tie-breaker there are no others: the damaged node must not lead
// alone, but once the intact one asks for votes, both documents are at hand, and the newer one wins as usual.
//
// A store without a document, or without the vote that belongs to it, is blank. The node cannot tell whether it is new
// or has lost its disk, so its vote does not vouch for any document. If the other votes do not suffice for that, every
// node must vote for the same candidate: then no document is out of sight. That founds a cluster, too.
//
// In mode fencing, a node may have been fenced before each start, and the other one may have continued. So it leads
// alone only after it was up to date with the other one, or if an administrator says so.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/dice.hpp"
#include "common/base/ids.hpp"
#include "common/base/time.hpp"
#include "common/wire/packet.hpp"
#include "crmd/membership/membership.hpp"

namespace systole::membership {

class Election {
 public:
  Election(const Config& config, Vote stored, Stamp document, Dice dice, Time now);

  // ---- input
  /// From now on, votes are counted against this list of nodes.
  void reconfigure(const Config& config);
  void peer_up(NodeId peer);
  void peer_lost(NodeId peer);
  /// Takes the term and role from a peer's newest packet. Overtaken packets may be outdated.
  void heard(Time now, NodeId peer, Term term, wire::Role role);
  void ballot(Time now, NodeId from, const wire::Ballot& ballot);
  void vote_stored(Vote vote);
  void document(Stamp stored);
  void resign(bool waits_for_node);
  void withdraw_resignation();
  /// Sets when this leader's lease for the current term ends.
  void authority(Time until) { authority_ = until; }
  void ping_answered(const PingAnswered& answer);
  /// The peer's daemon restarts: until then, this node votes only for candidates that also wait for it.
  void set_restarting(NodeId peer, Time until) { restarting_[peer] = until; }
  void confirm_lost() { confirmed_ = replaces_target_ = true; }
  /// Returns whether that confirmation stands in for the ping target, which has not answered since.
  bool replaces_target() const { return confirmed_ && replaces_target_; }
  void set_up_to_date(bool yes) { up_to_date_ = yes; }

  /// Two nodes: this process did not run for longer than its lease, so it must not lead.
  void overslept();
  /// Mode fencing: the other node will not join this one. As leader, this node would fence it for that.
  void being_fenced();
  void tick(Time now);
  Time next_deadline() const;

  // ---- output
  Term term() const { return {vote_.number, leader_}; }
  wire::Role role() const;
  bool quorate() const;
  bool is_witness() const { return witness_; }
  /// Returns true if the last leader of this daemon, in whatever term, is another node.
  bool has_followed() const { return served_.node && served_.node != self_; }
  /// Returns true if this node follows another one in this term, or did so earlier.
  bool followed_in_term() const;
  /// Returns true if the store was damaged and no leader's document has come since.
  bool store_damaged() const { return store_damaged_; }
  /// A new daemon does not vote until what its predecessor may have promised is over.
  bool can_vote(Time now) const { return nodes_ == 1 || (!holds_back() && now >= started_ + lost_after_); }
  /// Returns this node and the peers that have answered it, if their stores are blank or damaged.
  std::set<NodeId> blank_nodes() const { return blank_; }
  /// Returns the leader of the previous term if all voters had waited until its lease was over, otherwise none.
  NodeId outlasted() const { return outlasted_; }
  /// Returns the restarting nodes for which this node, as a candidate, has told its voters that it waits.
  const std::set<NodeId>& awaited() const { return awaited_; }
  std::optional<wire::Ballot> take_ballot(NodeId peer);
  bool has_ballot(NodeId peer) const;
  std::optional<Vote> take_vote() { return std::exchange(to_store_, std::nullopt); }
  /// Returns true once after leadership was won or given up: the peers should hear of it now.
  bool take_announcement() { return std::exchange(announce_, false); }
  std::vector<Note> take_notes() { return std::exchange(notes_, {}); }

 private:
  enum class Phase { following, asking, voting, solo, leading };

  bool enough(std::size_t votes) const { return votes >= majority_; }
  bool elects(std::size_t votes, std::size_t blank_votes) const;
  bool is_elected() const;
  bool could_win() const;
  bool is_blank() const { return blank_.contains(self_); }
  bool holds_back() const;
  void ask_for_help(Time now);
  bool two_nodes() const { return mode_ != Mode::majority; }
  bool has_evidence(Time now) const;
  bool alone_allowed(Time now) const;
  Time alone_at() const;
  void check_authority(Time now);
  bool refuses(Time now, const wire::Ballot& ballot) const;
  bool ignores_a_restarting_one(Time now, const wire::Ballot& ballot) const;
  wire::Ballot request(Time now, wire::Ballot::Kind kind, std::uint64_t number) const;
  void answered(Time now, NodeId from, const wire::Ballot& reply);
  void answer(NodeId from, const wire::Ballot& request, bool granted);
  void pre_vote_request(Time now, NodeId from, const wire::Ballot& request);
  void vote_request(Time now, NodeId from, wire::Ballot request);
  bool yields_to(Term theirs);
  void adopt(std::uint64_t number);
  void follow(NodeId leader);
  bool awaits_a_disk(Time now) const;
  void campaign(Time now);
  void request_from_rest(Time now);
  void leaderless();
  void set_vote(Vote vote);
  void ask(Time now);
  void request_votes(Time now);
  void take_solo();
  void lead(Time now);
  Duration random_between(Duration low, Duration high);
  void say(Note::Level level, std::string text) { notes_.push_back({level, std::move(text)}); }

  // Witnesses
  bool nodes_suffice(const std::set<NodeId>& peers) const;
  bool is_led_by_a_node() const;
  bool heeds_witnesses(Time now) const;
  bool believes(Time now, std::uint64_t number) const;
  void catch_up(Time now, std::uint64_t number);
  void check_witnesses(Time now);

  NodeId self_;
  Mode mode_;
  Duration keepalive_, deadtime_, initdead_;
  Duration lost_after_;  // deadtime + takeover_delay
  Duration lease_;
  bool wait_for_all_, fences_, witness_;
  std::size_t nodes_ = 0, majority_ = 0;
  Vote vote_, durable_;  // the current vote, and the newest one on disk
  Stamp document_;
  Dice dice_;
  Time started_;
  NodeId leader_;
  Term served_;  // the latest term in which this node led or followed
  Phase phase_ = Phase::following;
  std::set<NodeId> up_, granted_, witnesses_;
  std::set<NodeId> blank_;      // see blank_nodes()
  std::set<NodeId> not_ahead_;  // have answered the pre-vote, and have no newer document
  std::set<NodeId> promised_;   // have granted the pre-vote, and not answered the request for their vote yet
  Time votes_due_{};            // until when this candidate waits for them
  Time unled_since_{};          // since when the nodes suffice, but none of them leads
  Time catch_up_at_{};          // until then, a witness's later term causes no election
  Duration catch_up_pause_{};
  bool up_to_date_ = false;  // mode fencing: the other node has committed nothing without this one
  bool met_anyone_ = false;
  bool store_damaged_;              // see store_damaged()
  bool peer_store_intact_ = false;  // two nodes: the other one asked for votes, so its store is intact
  Time ask_for_help_at_;
  Time promised_until_;      // when the lease of the leader that we followed is over
  bool all_waited_ = false;  // this candidate and all its voters had waited for promised_until_
  NodeId outlasted_;
  std::set<NodeId> awaited_;
  std::map<NodeId, Time> restarting_;
  std::map<NodeId, Time> asking_since_;  // by candidate: its first pre-vote that this node has granted
  Time authority_{}, led_since_{};
  Time target_answered_ = Time::min(), peer_answered_ = Time::min();  // when the requests were sent
  Time target_since_{};     // since when the target has answered without a gap of a lease
  bool confirmed_ = false;  // an administrator says that the peer is off
  bool replaces_target_ = false;
  std::optional<wire::Ballot> granted_request_;  // granted, but our vote for it is not yet on disk
  Time campaign_at_ = never;                     // next attempt while there is no leader
  Time ask_again_at_ = never;                    // when a running election repeats its requests
  Time quiet_until_ = Time::min();               // after resign(): no campaign before, unless another has led
  bool resigned_ = false;                        // resign() does not know the time, so tick() sets quiet_until_
  bool waits_for_node_ = false;                  // of the last resign()
  bool announce_ = false;
  std::map<NodeId, std::vector<wire::Ballot>> ballots_;
  std::optional<Vote> to_store_;
  std::vector<Note> notes_;
};

}  // namespace systole::membership
