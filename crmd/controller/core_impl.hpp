// SPDX-License-Identifier: GPL-2.0-or-later
// The private part of Core. Its functions are in core.cpp (routing), core_chronicle.cpp, core_fencing.cpp,
// core_lease.cpp, core_nodes.cpp, core_requests.cpp (tools) and core_witness.cpp.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <set>

#include "crmd/controller/core.hpp"
#include "crmd/controller/leader.hpp"
#include "crmd/controller/messages.hpp"
#include "crmd/membership/budget.hpp"

namespace systole::controller {

struct Core::Impl {
  Impl(Config c, std::uint64_t boot, Vote vote, Stamped stored, std::string first_document, DocumentRules r, Dice d,
       Now now)
      : config(std::move(c)),
        rules(std::move(r)),
        dice(d),
        members(config.membership, boot, vote, stored.stamp, Dice(dice.next()), now),
        documents(config.membership.self, config.membership.nodes.size(), config.membership.mode,
                  stored.document.empty() ? Stamped{stored.stamp, std::move(first_document), {}} : std::move(stored),
                  config.membership.fences),
        runner(config.agent_environment),
        own_decider(rules),
        kept_attributes(config.attributes),
        next_ask(boot),
        past(boot, self_name().value, std::move(config.chronicle)) {
    known.target_answered_at = now.at;
    tell(now, {.what = wire::Happened::started,
               .node = self_name().value,
               .lasted_ms = to_ms(now.at - Time{}),
               .interval_ms = to_ms(config.was_off)});
    if (!kept_attributes.empty()) known.attributes.replace(self_name(), kept_attributes);
  }

  /// A tool of this node asks, and a leader must answer.
  struct Asked {
    std::uint64_t client = 0;
    wire::ipc::Request request;
    std::string user;
    Time until{};
    bool sent = false;
  };

  // ---- routing
  void step(Now now, const Event& event);
  void settle(Now now);
  void lead(Now now, LeaderEvent event);  // does nothing if another node leads
  void take(Now now, std::vector<membership::Effect> effects);
  void take(Now now, std::vector<replica::Effect> effects);
  void take(std::vector<executor::Effect> effects);
  void take(Now now, std::vector<LeaderEffect> effects);
  void send(NodeId to, Message message);
  void handle(Now now, NodeId from, const Message& message);
  void leader_changed(Now now, const membership::LeaderChanged& changed);
  bool from_leader(NodeId from, Term term) const { return from == members.leader() && term == members.term(); }
  NodeName self_name() const;

  // ---- what a witness may do
  bool is_witness(NodeId id) const;
  NodeId decider() const;
  bool admits(Now now, const membership::Deliver& delivered);
  bool is_plausible(const Stamped& of_witness) const;
  bool may_say(NodeId from, const Message& message) const;
  std::optional<wire::ipc::Reply> refusal_of(NodeId asking, const wire::ipc::Request& request) const;
  void add_proof(Stamped& stamped) const;
  static std::string_view without_proof(std::string_view document);
  Stamp made_at(const Stamped& stamped) const;
  bool take_proof_off(Stamped& stamped) const;
  void send_document(NodeId to, replica::Message message);
  void take_document(Now now, NodeId from, replica::Message message);
  bool may_hand_over() const;
  void not_stored(Now now, const DocumentStoreFailed& failed);

  // ---- tools
  void ask(Now now, const ClientRequest& asked);
  void ask_leader(Now now, const ClientRequest& asked);
  void forwarded(Now now, NodeId from, const Forward& forward);
  void pass_on_waiting(Now now);
  void pass_on(Now now, std::uint64_t id);
  void expire(Now now);
  void confirm_lost(Now now, const ClientRequest& request, const std::string& name);
  void set_attribute(std::uint64_t client, const wire::ipc::SetAttribute& wanted);
  void get_attribute(std::uint64_t client, const wire::ipc::QueryAttribute& wanted);
  wire::ipc::ClusterInfo cluster_info(Now now) const;
  void add_voter_problems(Now now, std::vector<std::string>& problems) const;
  void reply(std::uint64_t client, int code, std::string text) {
    out.push_back(Reply{client, wire::ipc::Reply{code, std::move(text), {}, {}}});
  }

  // ---- the lease
  void check_lease(Now now);
  void lapse(Now now, std::string why);
  void end_lapse(Now now);
  bool needs_stop_after_teardown(const std::string& agent) const;
  void stop_in_turn(Now now, const std::vector<executor::ActiveResource>& resources);
  std::vector<std::string> not_known_to_be_stopped() const;
  void say_what_is_stopped(Term term);
  void join(const JoinOffer& offer);
  void tell_guardian();
  void look_at_ping_targets(Now now);
  void keep_attributes();

  // ---- the chronicle
  void tell(Now now, wire::ChronicleEntry entry);
  void tell_lost(Now now, const membership::PeerLost& lost);
  void greet(NodeId peer);
  void add_to_chronicle(NodeId from, const ChronicleEntries& news);
  void send_missing(NodeId to, const wire::EntryNumbers& theirs);
  void share_chronicle(Now now);
  void tell_chronicle(std::uint64_t client, const wire::ipc::QueryChronicle& query);
  bool tell_for_agent(Now now, std::uint64_t client, const wire::ipc::SetAttribute& wanted);
  void tell_news(Now now, bool warns, std::string text, std::string resource = {});
  void write_chronicle(Now now, std::uint64_t client, wire::ChronicleEntry entry);

  // ---- fencing
  void call_device(NodeId from, const CallDevice& asked_for);
  bool device_answered(const AgentDone& done);
  void check_up_to_date();
  void announce_watchdog(NodeId peer);
  void say_farewell();
  void expect(NodeId id, bool may_be_active);

  // ---- leaving
  void end(Now now, std::string reason);
  void begin_reexec(Now now, std::uint64_t client);
  void look_at_reexec(Now now);
  bool led_by_another(Now now);
  bool all_agreed(Now now);
  void agreed(NodeId peer, const RestartAgreed& promise);
  void reconfigure(Now now, const std::vector<membership::Member>& nodes);
  std::optional<std::string> why_not_reconfigurable() const;
  void shut_down(Now now);
  void may_leave(Now now, NodeId from, const MayLeave& leave);
  void look_at_departure(Now now);
  Time depart_at() const;
  void leave_alone(Now now);
  void release(Now now);
  void look_at_release(Now now);
  Time leave_alone_at() const;
  void resign() {
    members.resign();
    flush = true;
  }
  void note(membership::Note::Level level, std::string text, std::string_view message_id = {}) {
    out.push_back(membership::Note{level, std::move(text), message_id});
  }

  Config config;
  DocumentRules rules;
  Dice dice;
  membership::Membership members;
  replica::Replica documents;
  executor::Executor runner;
  Decider own_decider;  // not used if Config::has_external_decider is set
  Known known;
  attributes::OfNode kept_attributes;  // as last passed to KeepAttributes
  std::optional<Leader> leader;
  using Internal = std::variant<Message, Decided, Tried>;
  std::deque<Internal> inbox;  // messages of this node to itself, and answers of its own decider
  bool flush = false;          // membership has something to send
  std::map<std::uint64_t, Asked> asked;
  std::uint64_t next_ask;       // starts at a random number, so that answers to the previous process match no request
  Time store_again_at = never;  // when to store the configuration again after a failure
  std::string store_trouble;    // why storing failed; "": it succeeded
  struct Reexec {
    std::uint64_t client = 0;
    Time begun{};
    // The members are asked to wait for this node in the meantime. If any of them changes, they must be asked again.
    std::uint64_t number = 0;
    std::optional<Time> asked;
    std::set<NodeId> missing;
  };
  std::optional<Reexec> reexec;
  Time leaderless_since{};  // during a shutdown: when there was last a leader
  // The lease has expired and the resources are being dropped. Until that is done, this node does not join a leader.
  bool lapsed = false, all_dropped = false;
  std::optional<JoinOffer> offer;  // the newest one; answered when it arrives, and again after a lapse
  Time fed{};                      // what the guardian was last told by RenewLease
  Time inherited_until{};          // the lease of the previous process of this daemon
  Time lease_until() const { return std::max(members.lease_until(), inherited_until); }
  bool is_welcomed = false;  // by the present leader, and not expelled since
  std::map<NodeId, membership::Budget> witness_messages;
  chronicle::Chronicle past;
  std::uint64_t shared = 0;                       // the version of the chronicle that was last saved and sent
  std::map<NodeId, wire::EntryNumbers> in_their;  // by node that is up: what its chronicle has
  std::map<NodeId, Time> last_heard;              // of lost nodes
  bool leaving = false, stopping_alone = false, ended = false;
  Time successor_at{};                // until then, a node that has just come up may neither vote nor campaign
  std::optional<Time> departs_since;  // the leader has permitted it
  bool stops_rest = false;            // resources that the leader could not move are being stopped
  // Since then, this node's resources run without a cluster manager and without the guardian. Only during a shutdown.
  std::optional<Time> released_at;
  std::optional<Term> expelled_in;  // until the leader of that term is told that nothing runs here
  bool may_have_remains = false;    // the guardian has dropped resources, but it cannot undo a mount, for example
  std::map<std::uint64_t, std::pair<Term, std::uint64_t>> device_calls;  // by call: who asked, and its id there
  std::uint64_t last_device_call = 1ULL << 62;                           // above the calls of the executor
  std::vector<Effect> out;
};

}  // namespace systole::controller
