// SPDX-License-Identifier: GPL-2.0-or-later
// Raft's election and, for two nodes without a tie-breaker, solo terms. election.hpp explains why this is safe.
#include "crmd/membership/election.hpp"
#include <fmt/format.h>
#include <algorithm>
#include "common/base/coverage_marks.hpp"
#include "common/base/result.hpp"

namespace systole::membership {
namespace {

using wire::Ballot;
using wire::Role;

/// How long nodes without a leader try it alone, and then with the witness, in units of deadtime + takeover_delay. The
/// first is longer, so that it overlaps on nodes that began at different times.
constexpr int turn_alone = 4, turn_with_witness = 2;
constexpr Duration catch_up_pause_max = 1h;
/// A witness campaigns later than other nodes, because the leader should be a node that runs resources.
constexpr int witness_modesty = 3;  // in keepalives

/// How long a candidate waits for a node that has promised its vote. A slower disk counts as failed.
constexpr Duration vote_timeout = 5s;

/// How often a node that waits for an administrator says so.
constexpr Duration help_interval = 1min;

}  // namespace

Election::Election(const Config& config, Vote stored, Stamp document, Dice dice, Time now)
    : self_(config.self),
      mode_(config.mode),
      keepalive_(config.keepalive),
      deadtime_(config.deadtime),
      initdead_(config.initdead),
      lost_after_(config.deadtime + config.takeover_delay),
      lease_(config.lease),
      wait_for_all_(config.wait_for_all),
      fences_(config.fences),
      witness_(std::ranges::any_of(config.nodes,
                                   [&](const Member& node) { return node.id == config.self && node.witness; })),
      vote_(stored),
      durable_(stored),
      document_(document),
      dice_(dice),
      started_(now),
      store_damaged_(config.may_have_forgotten),
      ask_for_help_at_(now + config.initdead),
      promised_until_(now + 2 * lost_after_) {  // the last process may have agreed to a leader's restart
  reconfigure(config);
  if (is_blank_store(stored, document)) blank_.insert(self_);
  // A stored document of a later term than the stored vote: this node learned of that term, but did not vote in it.
  if (document.term.number > vote_.number) set_vote({document.term.number, {}});
  if (store_damaged_)
    say(Note::Level::warning,
        "this node's stored configuration was damaged and may lack changes that the node had acknowledged; it takes no "
        "part in elections until a leader has sent it the current one");
}

Duration Election::random_between(Duration low, Duration high) {
  return Duration(dice_.between(low.count(), high.count()));
}

// ---- input

void Election::reconfigure(const Config& config) {
  nodes_ = config.nodes.size();
  majority_ = nodes_ / 2 + 1;
  const auto gone = [&](NodeId id) { return std::ranges::find(config.nodes, id, &Member::id) == config.nodes.end(); };
  for (const Member& node : config.nodes)
    if (node.witness) witnesses_.insert(node.id);
  std::erase_if(witnesses_, gone);
  std::erase_if(granted_, gone);
  std::erase_if(ballots_, [&](const auto& entry) { return gone(entry.first); });
}

void Election::peer_up(NodeId peer) {
  up_.insert(peer);
  met_anyone_ = true;
  confirmed_ = false;
  if (fences_ && !up_to_date_ && phase_ == Phase::leading) leaderless();  // the peer may have the newer document
}

void Election::peer_lost(NodeId peer) {
  up_.erase(peer);
  ballots_.erase(peer);
  granted_.erase(peer);
  not_ahead_.erase(peer);
  promised_.erase(peer);
  asking_since_.erase(peer);
  blank_.erase(peer);
  peer_store_intact_ = false;
  if (leader_ == peer) leaderless();
}

void Election::document(Stamp stored) {
  // A document that changes while the daemon runs comes from a leader (perhaps this node). An unchanged one counts if
  // the present leader has just sent it.
  const bool of_a_leader = stored != document_ || (leader_ && stored.term == term());
  document_ = stored;
  if (!of_a_leader) return;
  blank_.erase(self_);
  if (!std::exchange(store_damaged_, false)) return;
  say(Note::Level::notice, "has stored a leader's configuration and takes part in elections again");
}

void Election::heard(Time now, NodeId peer, Term term, Role role) {
  if (witnesses_.contains(peer)) {
    if (!believes(now, term.number)) return catch_up(now, term.number);
    if (term.number == vote_.number && leader_ && leader_ != peer) return;
  }
  if (role == Role::leader) {
    if (term.number < vote_.number) return;  // it learns from our packets that its term is over
    if (term.number > vote_.number) {
      if (phase_ == Phase::leading) {
        cover("leader hears a leader with a later term");
        say(Note::Level::warning, fmt::format("gives up term {}: node {} is the leader of the later term {}",
                                              vote_.number, peer.value, term.number));
      }
      adopt(term.number);
    } else if (!yields_to(Term{term.number, peer})) {
      return;
    }
    if (leader_ != peer) follow(peer);
    promised_until_ = std::max(promised_until_, now + lost_after_);
    return;
  }
  if (leader_ == peer) leaderless();
  // A node that hears its leader ignores the later term of a third node.
  const bool content = leader_ && leader_ != self_;
  if (term.number <= vote_.number || content) return;
  if (phase_ == Phase::leading) {
    cover("leader hears of a later term");
    say(Note::Level::notice,
        fmt::format("gives up term {}: node {} has already seen term {}", vote_.number, peer.value, term.number));
    announce_ = true;
  }
  adopt(term.number);
}

/// Decides whether this node follows a peer that leads the current term. With votes, a term has only one leader. Two
/// solo terms can have the same number; then the higher node id wins. A node that has served under it cannot go back to
/// the lower one, because the document from that time would look newer than everything that the lower one sends. It
/// starts a further term instead.
bool Election::yields_to(Term theirs) {
  if (leader_ == theirs.node) return true;
  const bool later = theirs >= std::max(served_, document_.term);
  if (leader_) {
    if (!two_nodes())
      say(Note::Level::warning, fmt::format("nodes {} and {} are both leaders of term {}, because a node has lost its "
                                            "stored vote: is the disk of one node a copy of another's?",
                                            leader_.value, theirs.node.value, theirs.number));
    if (later && phase_ == Phase::leading) {
      cover("leader hears another leader of its term");
      say(Note::Level::warning,
          fmt::format("gives up term {}: node {} is also a leader of that term", vote_.number, theirs.node.value));
      announce_ = true;
    }
  } else if (!later) {
    adopt(theirs.number + 1);
  }
  return later;
}

void Election::ballot(Time now, NodeId from, const Ballot& ballot) {
  const bool request = ballot.kind == Ballot::Kind::pre_vote || ballot.kind == Ballot::Kind::vote;
  if (request ? ballot.candidate != from : ballot.candidate != self_) return;
  if (request && witnesses_.contains(from) && !believes(now, ballot.number)) return;
  if (request && two_nodes() && ballot.document != Stamp{}) peer_store_intact_ = true;
  switch (ballot.kind) {
    case Ballot::Kind::pre_vote:
      pre_vote_request(now, from, ballot);
      break;
    case Ballot::Kind::vote:
      vote_request(now, from, ballot);
      break;
    case Ballot::Kind::pre_vote_reply:
      if (phase_ == Phase::asking && ballot.number == vote_.number + 1) answered(now, from, ballot);
      break;
    case Ballot::Kind::vote_reply:
      if (phase_ == Phase::voting && ballot.number == vote_.number) answered(now, from, ballot);
      break;
  }
}

void Election::answered(Time now, NodeId from, const Ballot& reply) {
  if (reply.document == Stamp{})
    blank_.insert(from);
  else
    blank_.erase(from);
  if (reply.granted) granted_.insert(from);
  if (phase_ == Phase::voting) {
    promised_.erase(from);
    all_waited_ = all_waited_ && (reply.waited || !reply.granted);
    return;
  }
  // The vote of a lying witness must not outweigh a node that is heard and has a newer document.
  if (reply.document <= document_) not_ahead_.insert(from);
  if (is_elected() && (witnesses_.empty() || heeds_witnesses(now) || nodes_suffice(not_ahead_))) request_votes(now);
}

/// The blank voters and the nodes that have not voted must be too few to have committed a change among themselves.
bool Election::elects(std::size_t votes, std::size_t blank_votes) const {
  return votes == nodes_ || (enough(votes) && !enough(nodes_ - votes + blank_votes));
}

/// Counts the votes that were granted, and this node's own.
bool Election::is_elected() const {
  const auto blank = std::ranges::count_if(blank_, [&](NodeId id) { return id == self_ || granted_.contains(id); });
  return elects(granted_.size() + 1, static_cast<std::size_t>(blank));
}

/// A node that cannot win does not campaign, because its requests would postpone the campaigns of the others. Those
/// learn only from the replies to their own requests whose store is blank.
bool Election::could_win() const {
  return !holds_back() && elects(up_.size() + 1, is_blank() ? 1 : 0);
}

bool Election::holds_back() const {
  return store_damaged_ && !peer_store_intact_;
}

bool Election::refuses(Time now, const Ballot& ballot) const {
  if (holds_back()) return true;
  if (now < started_ + lost_after_) return true;
  if (ignores_a_restarting_one(now, ballot)) return true;
  if (leader_ && leader_ != ballot.candidate) return true;
  return ballot.document < document_;
}

/// Returns true if the candidate does not wait for a node that this one waits for: as leader, it would count that node
/// as lost before the node's lease is over.
bool Election::ignores_a_restarting_one(Time now, const Ballot& ballot) const {
  return std::ranges::any_of(restarting_, [&](const auto& each) {
    const auto& [node, until] = each;
    return now < until && node != ballot.candidate &&
           std::ranges::find(ballot.restarting, node) == ballot.restarting.end();
  });
}

Ballot Election::request(Time now, Ballot::Kind kind, std::uint64_t number) const {
  Ballot ballot{kind, number, self_, document_};
  for (const auto& [node, until] : restarting_)
    if (now < until) ballot.restarting.push_back(node);
  return ballot;
}

void Election::pre_vote_request(Time now, NodeId from, const Ballot& request) {
  const bool granted = !refuses(now, request) && request.number > vote_.number;
  answer(from, request, granted);
  if (!granted) return;
  // A candidate that keeps asking may be deaf. This node must then campaign, and gets no other answer than this
  // request.
  if (now - asking_since_.try_emplace(from, now).first->second > deadtime_ / 2) {
    withdraw_resignation();
    Ballot refusal = request;
    refusal.granted = false;
    if (phase_ == Phase::asking && !granted_.contains(from)) answered(now, from, refusal);
    return;
  }
  // Two nodes that ask at the same moment would split the votes. The one with the newer document continues, or else the
  // one with the higher id.
  const bool goes_first = std::pair(request.document, from) > std::pair(document_, self_);
  if (phase_ == Phase::asking && !goes_first) return;
  if (phase_ == Phase::asking) phase_ = Phase::following;
  if (phase_ == Phase::following) campaign_at_ = now + random_between(keepalive_ / 2, keepalive_);
}

void Election::vote_request(Time now, NodeId from, Ballot request) {
  request.waited = now >= promised_until_;
  // The candidate already leads this term, so its request is late. Granting it would separate this node from its leader
  // for a moment, and it would miss messages that are sent only once.
  if (leader_ == from && request.number == vote_.number) return;
  const bool spoken_for = request.number == vote_.number && vote_.voted_for && vote_.voted_for != from;
  if (refuses(now, request) || request.number < vote_.number || spoken_for) return answer(from, request, false);
  if (vote_ != Vote{request.number, from}) {
    leaderless();
    set_vote({request.number, from});
  }
  phase_ = Phase::following;
  campaign_at_ = now + random_between(keepalive_, 2 * keepalive_);
  if (durable_ >= vote_)
    answer(from, request, true);
  else
    granted_request_ = request;
}

void Election::answer(NodeId from, const Ballot& request, bool granted) {
  Ballot reply = request;
  reply.kind = request.kind == Ballot::Kind::vote ? Ballot::Kind::vote_reply : Ballot::Kind::pre_vote_reply;
  reply.document = is_blank() || store_damaged_ ? Stamp{} : document_;
  reply.granted = granted;
  ballots_[from].push_back(reply);
}

void Election::vote_stored(Vote vote) {
  durable_ = std::max(durable_, vote);
  if (granted_request_ && durable_ >= vote_) {
    answer(granted_request_->candidate, *granted_request_, true);
    granted_request_.reset();
  }
}

void Election::resign(bool waits_for_node) {
  resigned_ = true;
  waits_for_node_ = waits_for_node;
  if (phase_ != Phase::leading) return;
  leaderless();
  announce_ = true;
}

void Election::withdraw_resignation() {
  if (std::exchange(quiet_until_, Time::min()) != Time::min() && phase_ == Phase::following) campaign_at_ = never;
}

// ---- state changes

void Election::set_vote(Vote vote) {
  ensure(vote > vote_);
  vote_ = vote;
  asking_since_.clear();
  granted_request_.reset();
  if (is_blank() && !vote.voted_for)
    durable_ = vote;  // it promises nothing, and on the disk it would pass for the vote that was lost
  else
    to_store_ = vote;
}

void Election::leaderless() {
  leader_ = {};
  phase_ = Phase::following;
  granted_.clear();
  campaign_at_ = never;  // tick() sets it
}

void Election::adopt(std::uint64_t number) {
  leaderless();
  set_vote({number, {}});
}

void Election::follow(NodeId leader) {
  leaderless();
  std::erase_if(blank_, [this](NodeId id) { return id != self_; });
  leader_ = leader;
  asking_since_.clear();
  served_ = term();
  if (!waits_for_node_ || !witnesses_.contains(leader))
    quiet_until_ = Time::min();  // it has a successor, which may fail or hand the lead back
  if (is_blank() && !vote_.voted_for) set_vote({vote_.number, leader});  // it may have voted in this term before
}

void Election::ask(Time now) {
  phase_ = Phase::asking;
  granted_.clear();
  not_ahead_.clear();
  campaign_at_ = now + random_between(keepalive_ / 4, keepalive_ / 2);
  if (enough(1)) return request_votes(now);
  for (const NodeId peer : up_) ballots_[peer].push_back(request(now, Ballot::Kind::pre_vote, vote_.number + 1));
}

void Election::request_votes(Time now) {
  promised_ = granted_;
  votes_due_ = now + vote_timeout;
  leaderless();
  set_vote({vote_.number + 1, self_});
  phase_ = Phase::voting;
  all_waited_ = now >= promised_until_;
  awaited_.clear();
  campaign_at_ = now + random_between(keepalive_, 2 * keepalive_);
  ask_again_at_ = now + keepalive_ / 2;
  request_from_rest(now);
}

void Election::request_from_rest(Time now) {
  const Ballot ballot = request(now, Ballot::Kind::vote, vote_.number);
  awaited_.insert(ballot.restarting.begin(), ballot.restarting.end());
  for (const NodeId peer : up_)
    if (!granted_.contains(peer)) ballots_[peer].push_back(ballot);
}

void Election::take_solo() {
  leaderless();
  set_vote({vote_.number + 1, self_});
  phase_ = Phase::solo;
  awaited_.clear();
}

void Election::lead(Time now) {
  if (up_.empty() && nodes_ > 1) cover("leads alone");
  say(Note::Level::notice, up_.empty() && nodes_ > 1
                               ? fmt::format("no other node answers, so this node leads alone (term {})", vote_.number)
                               : fmt::format("this node won the election of term {} with {} of {} votes", vote_.number,
                                             granted_.size() + 1, nodes_));
  const bool next_of_its_leader = phase_ == Phase::solo || (all_waited_ && served_.number + 1 == vote_.number);
  outlasted_ = next_of_its_leader ? served_.node : NodeId{};
  std::erase_if(blank_, [this](NodeId id) { return id != self_; });
  phase_ = Phase::leading;
  leader_ = self_;
  served_ = term();
  announce_ = true;
  led_since_ = now;
  authority_ = {};
}

// ---- decisions

Time Election::alone_at() const {
  const Time cold = wait_for_all_ ? never : started_ + initdead_;
  const Time waited = met_anyone_ || confirmed_ || nodes_ == 1 ? Time::min() : cold;
  return std::max(waited, quiet_until_);
}

/// Returns true if this node may lead while its peer is silent. Mode none requires no evidence, and an administrator's
/// word is enough in every mode. A node that reaches the ping target again may soon reach the peer again, too, so it
/// gives the peer time to be heard.
bool Election::has_evidence(Time now) const {
  if (confirmed_) return true;
  if (mode_ == Mode::none) return !fences_ || up_to_date_;
  return now < target_answered_ + lease_ && now >= target_since_ + lost_after_ && now > peer_answered_ + 2 * keepalive_;
}

bool Election::alone_allowed(Time now) const {
  return two_nodes() && !store_damaged_ && !is_blank() && up_.empty() && now >= alone_at() && has_evidence(now);
}

void Election::ping_answered(const PingAnswered& answer) {
  if (!answer.of_peer) replaces_target_ = false;
  if (!answer.of_peer && (target_answered_ == Time::min() || answer.sent > target_answered_ + lease_))
    target_since_ = answer.sent;
  Time& newest = answer.of_peer ? peer_answered_ : target_answered_;
  newest = std::max(newest, answer.sent);
}

void Election::overslept() {
  if (phase_ != Phase::leading || nodes_ == 1) return;
  say(Note::Level::warning,
      fmt::format("gives up term {}: after a pause of this process, the other node may already be the leader",
                  vote_.number));
  leaderless();
}

void Election::being_fenced() {
  if (phase_ != Phase::leading) return;
  say(Note::Level::warning, fmt::format("gives up term {}: the other node is fencing this one", vote_.number));
  leaderless();
}

/// Gives up the term when another leader may have been elected.
void Election::check_authority(Time now) {
  if (phase_ != Phase::leading) return;
  std::string why;
  if (!two_nodes() && !enough(up_.size() + 1))
    cover("leader hears too few nodes"),
        why = fmt::format("it hears only {} of {} nodes and needs {}", up_.size() + 1, nodes_, majority_);
  else if (!two_nodes() && now >= std::max(authority_, led_since_ + lease_))
    cover("leader is not confirmed in time"),
        why = fmt::format("its lease expired: for {}, fewer than {} nodes have confirmed that they follow it",
                          to_text(lease_), majority_);
  else if (two_nodes() && up_.empty() && nodes_ > 1 && !has_evidence(now))
    cover("leader has no evidence that the other node is dead"),
        why = "the other node is silent, but may still be running";
  if (why.empty()) return;
  say(Note::Level::warning, fmt::format("gives up term {}: {}", vote_.number, why));
  leaderless();
  announce_ = true;
}

void Election::tick(Time now) {
  if (std::exchange(resigned_, false)) quiet_until_ = now + 3 * deadtime_;
  check_authority(now);
  check_witnesses(now);
  if (leader_) return;
  ask_for_help(now);
  if (phase_ == Phase::solo) {
    if (!up_.empty())
      leaderless();  // no longer alone: an election decides
    else if (durable_ >= vote_)
      return lead(now);
    else
      return;
  }
  if (phase_ == Phase::voting && durable_ >= vote_ && is_elected()) return lead(now);
  if (alone_allowed(now)) return take_solo();
  campaign(now);
}

void Election::ask_for_help(Time now) {
  if (!store_damaged_ || now < ask_for_help_at_) return;
  ask_for_help_at_ = now + help_interval;
  say(Note::Level::warning,
      "there is no leader, and this node cannot become one, because its stored configuration was damaged. Start the "
      "undamaged nodes. If there are none: on each node that you can reach, stop crmd, run 'crmd --accept-loss' and "
      "start crmd again; the cluster then uses the newest configuration among them");
}

/// Returns true while a vote of this term is being stored. Another term would only queue another write behind it, so
/// with disks that are slower than a round of voting, no election would ever end.
bool Election::awaits_a_disk(Time now) const {
  return durable_ < vote_ || (phase_ == Phase::voting && !promised_.empty() && now < votes_due_);
}

void Election::campaign(Time now) {
  if (!could_win()) return leaderless();
  if (campaign_at_ == never) {
    if (nodes_ == 1)  // there is no other node to wait for or to collide with
      campaign_at_ = std::max(quiet_until_, now);
    else
      campaign_at_ = std::max({started_ + lost_after_, quiet_until_, now}) + random_between({}, keepalive_ / 4) +
                     (witness_ ? witness_modesty * keepalive_ : Duration{});
  }
  if (now >= campaign_at_ && awaits_a_disk(now)) campaign_at_ = now + random_between(keepalive_, 2 * keepalive_);
  if (now >= campaign_at_ && now >= quiet_until_) {
    ask(now);
  } else if (phase_ == Phase::voting && now >= ask_again_at_) {
    ask_again_at_ = now + keepalive_ / 2;
    request_from_rest(now);
  }
}

Time Election::next_deadline() const {
  if (phase_ == Phase::leading && !two_nodes() && nodes_ > 1) return std::max(authority_, led_since_ + lease_);
  if (leader_ || phase_ == Phase::solo) return never;
  const Time help = store_damaged_ ? ask_for_help_at_ : never;
  // What else keeps this node from leading alone ends with an event.
  const bool needs_only_time = !store_damaged_ && !is_blank() && mode_ == Mode::none && has_evidence(started_);
  if (two_nodes() && up_.empty()) return needs_only_time ? alone_at() : help;
  if (!could_win()) return help;
  const Time campaign = std::min(help, std::max(campaign_at_, quiet_until_));
  return phase_ == Phase::voting ? std::min(campaign, ask_again_at_) : campaign;
}

// ---- output

Role Election::role() const {
  switch (phase_) {
    case Phase::following:
    case Phase::asking:
      return Role::follower;
    case Phase::voting:
    case Phase::solo:
      return Role::candidate;
    case Phase::leading:
      return Role::leader;
  }
  return Role::follower;
}

bool Election::quorate() const {
  return two_nodes() ? static_cast<bool>(leader_) : enough(up_.size() + 1);
}

bool Election::followed_in_term() const {
  return served_.number == vote_.number && has_followed();
}

bool Election::has_ballot(NodeId peer) const {
  const auto found = ballots_.find(peer);
  return found != ballots_.end() && !found->second.empty();
}

std::optional<Ballot> Election::take_ballot(NodeId peer) {
  if (!has_ballot(peer)) return std::nullopt;
  auto& queue = ballots_[peer];
  const Ballot first = queue.front();
  queue.erase(queue.begin());
  return first;
}

// How far a node believes a witness. Nodes that hear each other and are a majority elect a leader among themselves:
// they count the witness's vote, but do not follow it, vote for it or wait for it. To ignore a peer is always safe,
// because its packets could as well have been lost.

/// Returns true if these peers and this node are a majority without the witnesses.
bool Election::nodes_suffice(const std::set<NodeId>& peers) const {
  const auto nodes = std::ranges::count_if(peers, [this](NodeId peer) { return !witnesses_.contains(peer); });
  return !witness_ && enough(static_cast<std::size_t>(nodes) + 1);
}

bool Election::is_led_by_a_node() const {
  return leader_ && !witnesses_.contains(leader_);
}

/// Nodes that hear each other may still need the witness: one has lost its disk, and only the witness has the newest
/// document. So while they find no leader, they take turns with and without it.
bool Election::heeds_witnesses(Time now) const {
  if (!nodes_suffice(up_)) return true;
  return !is_led_by_a_node() && (now - unled_since_) / lost_after_ % (turn_alone + turn_with_witness) >= turn_alone;
}

/// Returns true if a witness may bring this node to that term. Each new term is written to the disk, and a witness must
/// not make these writes pile up.
bool Election::believes(Time now, std::uint64_t number) const {
  return heeds_witnesses(now) && (number <= vote_.number || durable_ >= vote_);
}

/// An honest witness is ahead after an election that it has lost, and follows no leader of an earlier term. To get it
/// back, the nodes hold another election. The pauses between such elections grow, because the witness may be lying.
void Election::catch_up(Time now, std::uint64_t number) {
  const bool follows = leader_ && leader_ != self_;
  if (number <= vote_.number || follows || durable_ < vote_ || now < catch_up_at_) return;
  cover("witness is ahead of the nodes");
  if (now >= catch_up_at_ + catch_up_pause_max) catch_up_pause_ = {};
  catch_up_pause_ = std::min(std::max(4 * catch_up_pause_, lost_after_), catch_up_pause_max);
  catch_up_at_ = now + catch_up_pause_;
  announce_ = true;
  adopt(number);
}

void Election::check_witnesses(Time now) {
  if (!nodes_suffice(up_) || is_led_by_a_node()) unled_since_ = now;
  if (!witnesses_.contains(leader_) || heeds_witnesses(now)) return;
  cover("node stops following a witness");
  leaderless();
}

}  // namespace systole::membership
