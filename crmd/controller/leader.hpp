// SPDX-License-Identifier: GPL-2.0-or-later
// The leader's loop (Pacemaker's DC): it collects what every member knows, makes decisions, has the actions carried out
// one transition at a time, counts failures, and changes the configuration on request. It exists for one term, and is a
// state machine like the others of the core.
//
//   replica ready ─▶ offers ─▶ all members joined ─▶ schedule ─▶ run ─▶ (results, events) ─▶ schedule … ─▶ settled
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cib/model/lasting.hpp"
#include "common/base/dice.hpp"
#include "crmd/chronicle/services.hpp"
#include "crmd/controller/core.hpp"
#include "crmd/controller/messages.hpp"
#include "crmd/controller/run.hpp"

namespace systole::controller {

/// A tool on this node, or on another one that forwarded its request.
struct Origin {
  NodeId node;           // where the tool is; none: the leader itself asks
  std::uint64_t id = 0;  // number of the request there
  std::string user;
};

// ---- events, besides those of the replica and of membership, Decided and Tried
/// The first event. released: when each node that is not up no longer runs any resources.
struct TermBegins {
  std::set<NodeId> up;
  std::map<NodeId, Time> released;
  std::map<NodeId, Time> heard;  // for each node that was ever lost: when its last packet arrived
};
/// The list of nodes has changed. released: as for TermBegins.
struct NodesChanged {
  std::map<NodeId, Time> released;
};
/// A majority has confirmed that this node leads, by a packet sent at that time.
struct Confirmed {
  Time sent{};
};
struct FromMember {
  NodeId from;
  Message message;
};
struct FromTool {
  Origin origin;
  wire::ipc::Request request;
};
using LeaderEvent =
    std::variant<TermBegins, replica::Ready, replica::Committed, replica::Dropped, NodesChanged, membership::PeerUp,
                 membership::PeerLost, Confirmed, FromMember, FromTool, Decided, Tried, membership::Tick>;

// ---- effects, besides those of the replica, KeepDecision, Decide and Try
struct SendTo {
  NodeId to;
  Message message;
};
struct AnswerTo {
  Origin origin;
  wire::ipc::Reply reply;
};
/// From now on, renew the node's lease, or do not.
struct Grant {
  NodeId node;
  bool renewed = false;
};
struct Resign {};
using LeaderEffect = std::variant<SendTo, AnswerTo, replica::Effect, membership::Note, wire::ChronicleEntry,
                                  KeepDecision, Grant, Resign, Decide, Try>;

class Leader {
 public:
  /// The references must remain valid as long as the leader exists.
  Leader(const Config& config, Term term, Known& known, replica::Replica& replica, const DocumentRules& rules,
         Dice& dice);

  std::vector<LeaderEffect> step(Now now, LeaderEvent event);
  Time next_deadline() const;
  bool settled() const { return settled_; }

 private:
  struct Peer {
    bool joined = false;
    bool leaving = false;
    bool was_unfenced = false;
    Time offered = never;     // when the last offer was sent
    std::uint64_t offer = 0;  // its number
    Time released = never;    // when the lease of an expelled member ends; never: not expelled
    bool empty = false;       // that time has passed, and was noticed
    // A document that it has not stored yet, and since when.
    std::uint64_t behind = 0;
    Time behind_since = never;
    bool store_timed_out = false;       // did not store for store_timeout; ignored until it has
    Time disk_checked = never;          // when it was last asked to write to its disk
    std::set<std::uint64_t> in_flight;  // orders of an earlier leader whose results are still missing
    std::deque<Forget> forgets;         // not yet confirmed
  };

  // leader.cpp: members, status
  void on(Now now, const TermBegins& term);
  void on(Now now, const replica::Ready& document);  // it is committed under this term
  void on(Now now, const replica::Committed& document);
  void on(Now now, const replica::Dropped& document);
  void on(Now now, const NodesChanged& nodes);
  void on(Now now, const membership::PeerUp& peer);
  void on(Now now, const membership::PeerLost& peer);
  void on(Now now, const Confirmed& term);
  void on(Now now, const FromMember& said);
  void on(Now now, const membership::Tick& tick);
  const membership::Member& member(NodeId id) const;
  bool runs_nothing(NodeId id) const { return member(id).witness; }
  void expel(Now now, NodeId id, const std::string& reason);
  void look_at_joins(Now now);
  std::vector<std::string> problems() const;
  void forget_orders(const NodeName& name);
  void step_back_as_witness();
  NodeName name_of(NodeId id) const;
  NodeId id_of(const NodeName& name) const;
  void offer(Now now, NodeId peer);
  void forget_removed();
  void join(Now now, NodeId from, const JoinRequest& request);
  void let_witness_go(Now now, NodeId id);
  void result(Now now, NodeId from, const executor::Report& report);
  void forget(const NodeName& node, const ResourceId& resource, bool failures_only);
  void forget_again(NodeId id, const std::function<bool(const ResourceId&)>& which);
  void count_failure(Now now, const NodeName& node, const executor::Report& report);
  void publish(Update update);
  void send(NodeId to, Message message) { out_.push_back(SendTo{to, std::move(message)}); }
  void note(membership::Note::Level level, std::string text, std::string_view message_id = {}) {
    out_.push_back(membership::Note{level, std::move(text), message_id});
  }
  void pass_on(std::vector<replica::Effect> effects);
  void changed(std::string why);

  // leader_absent.cpp: what may be active on nodes that have not joined
  std::vector<NodeName> absent_nodes() const;
  void remember_history(NodeId id);
  void rule_out_what_runs_here();
  void rule_out_what_is_new(const cib::Configuration& next);
  void rule_out_all(const NodeName& node);
  std::map<NodeName, cib::Pairs> unstopped() const;

  // leader_chronicle.cpp: what people want to know later
  void tell(wire::ChronicleEntry entry) { out_.push_back(std::move(entry)); }
  void tell_services(const std::vector<chronicle::Services::Change>& changes, const std::string& why,
                     std::int64_t since_ms = 0);
  void tell_result(Now now, const NodeName& node, const executor::Report& report);
  void tell_failure(const NodeName& node, const cib::OperationResult& result);
  void tell_lost_services(Now now, NodeId node, const std::string& why, Time heard);
  void tell_first_services(Now now);
  void tell_problems(const std::vector<std::string>& before, const std::vector<std::string>& present);
  void configuration_committed();
  void ensure_nodes_are_configured(Now now);
  void tell_version(Now now);

  // leader_decisions.cpp: transitions
  void on(Now now, Decided answer);
  /// Why a decision is due although nothing has happened.
  static constexpr std::string_view time_has_passed = "time has passed";
  void proceed(Now now);
  bool may_schedule(Now now) const;
  bool knows_what_runs(Now now) const;
  Situation situation(Now now, cib::Status status) const;
  cib::Status status_for_decisions() const;
  const cib::Primitive* configured(const ResourceId& history_id) const;
  void forget_what_is_gone(Now now);
  scheduler::View view_of(Now now, const cib::Status& status) const;
  void schedule(Now now);
  void undecided(Now now, const std::string& why);
  void keep_decision(Now now, cib::Status status);
  void dispatch(Now now);
  void carry_out(Now now, const scheduler::Action& action);
  executor::Request order_of(const scheduler::Action& action);
  void finish_run();
  void let_empty_nodes_go(Now now);
  bool shutdown_keeps_resources() const;
  void let_all_go_together();
  void let_go(NodeId id, bool keeps_resources = false);
  void show_progress(Now now);

  // leader_disks.cpp
  /// How long a member may take to store the configuration.
  static constexpr Duration store_timeout = 5s;
  void look_at_stores(Now now);
  void does_not_store(Now now, NodeId id, Peer& peer);
  void look_at_disk(Now now, NodeId id, Peer& peer);
  void tell_disk(const NodeName& node, bool works);
  Time disk_deadline(NodeId id, const Peer& peer) const;

  // leader_fencing.cpp
  bool fencing_is_enabled() const;
  Duration watchdog_wait() const;
  bool waits_for_fencing() const;
  std::vector<std::string> unaccounted() const;
  void plan_fencing(Now now, scheduler::Transition& transition);
  void fence(Now now, const scheduler::Action& action);
  bool steps_aside_for(const std::string& target);
  bool resets_itself(NodeId node) const;
  fencer::Request fencing_request(Now now, const std::string& action, const std::string& target) const;
  Duration race_delay(const scheduler::Action& action) const;
  Duration handicap(Now now, const std::string& target) const;
  bool is_other_node_down() const;
  void unfence(Now now);
  void fence_for_tool(Now now, const Origin& origin, const wire::ipc::Fence& request);
  void tell_fencer(Now now, fencer::Event event);
  void tell_fencer_of_members(Now now);
  void fencing_ended(Now now, const fencer::Done& done);
  void mark_down(const NodeName& node);
  void check_devices();
  void look_at_fencing(Now now);
  void add_fencing(Progress& progress) const;

  // leader_requests.cpp: tools
  void on(Now now, const FromTool& asked) { request(now, asked.origin, asked.request); }
  void on(Now now, Tried answer);
  void request(Now now, const Origin& origin, const wire::ipc::Request& request);
  void change(Now now, const Origin& origin, const cib::Request& request);
  void try_next_change(Now now);
  void carry_out(const Origin& origin, cib::Changed changed);
  void status_replaced(const cib::Status& before, const cib::Status& wanted);
  bool set_attributes(Now now, const std::vector<attributes::Change>& changes);
  void cleanup(Now now, const Origin& origin, const wire::ipc::Cleanup& request);
  void report_failure(const Origin& origin, const wire::ipc::ReportFailure& request);
  void why(const Origin& origin, const wire::ipc::Why& request);
  void clear_failures(Now now, const NodeName& node, const ResourceId& resource);
  void clear_fail_counts(Now now, const NodeName& node, const ResourceId& resource);
  void reply(const Origin& origin, int exit_code, std::string text) {
    out_.push_back(AnswerTo{origin, wire::ipc::Reply{exit_code, std::move(text), {}, {}}});
  }

  const Config& config_;
  const Term term_;
  Known& known_;
  replica::Replica& replica_;
  const DocumentRules& rules_;
  std::vector<LeaderEffect> out_;  // of the current step
  std::map<NodeId, Peer> peers_;   // nodes that are up, including this one
  Time confirmed_{};
  std::map<NodeId, Time> unreleased_;  // nodes that are not up and may run resources until then
  std::uint64_t offers_ = 0;
  bool ready_ = false;
  bool settled_ = false;
  Time show_again_ = never;                          // when the other nodes are told again which actions still run
  std::optional<cib::Configuration> configuration_;  // document_, parsed
  std::map<std::string, const cib::Primitive*, std::less<>> primitives_;  // in configuration_, by id
  std::vector<cib::Lasting> lasting_;                                     // in configuration_
  std::string document_;                                                  // the newest committed document
  std::string dirty_;  // why a new decision is due; empty: none is due
  struct Deciding {
    std::uint64_t number = 0;
    std::string why;
    cib::Status status;
  };
  std::optional<Deciding> deciding_;
  std::string undecided_;  // why the last decision failed; empty: it succeeded
  std::optional<Run> run_;
  std::map<std::uint64_t, int> orders_;  // order id → action of run_
  std::uint64_t next_order_ = 0;
  std::uint64_t transition_number_ = 0;
  std::string uuid_;
  scheduler::Transition last_;   // for `systole why`, and for its problems
  std::optional<Time> recheck_;  // when time alone may change the decision
  fencer::Fencer fencer_;
  /// The attempts to fence or unfence a node.
  struct Attempts {
    unsigned failures = 0;
    std::string why = {};   // the last one failed
    Time retry_at = never;  // never: the next decision may try again
  };
  std::map<std::string, Attempts> to_fence_;    // by node that must be fenced
  std::map<std::string, Attempts> to_unfence_;  // by member that must be unfenced
  std::map<std::uint64_t, Origin> fence_askers_;
  std::vector<std::string> fencing_problems_;  // of the configuration
  chronicle::Services services_;
  cib::Status before_term_;       // the status when this term began
  std::map<NodeId, Time> heard_;  // TermBegins::heard
  Time looked_at_{};              // when proceed() last checked whether a decision is due
  unsigned fruitless_ = 0;        // transitions in a row without news from outside, to detect endless loops
  Time not_before_ = Time::min();
  std::deque<std::pair<Origin, wire::ipc::Request>> waiting_;  // requests that arrived before this leader was ready
  struct PendingWrite {
    Origin origin;
    std::string output;
  };
  std::multimap<std::uint64_t, PendingWrite> writes_;  // by document index
  struct WantedChange {
    Origin origin;
    cib::Request request;
  };
  void tell_change(const WantedChange& change);
  std::deque<WantedChange> changes_;  // applied one after the other; the first one is being tried
  std::uint64_t trying_ = 0;          // number of its question
  cib::Status tried_on_;              // the status that was part of its question
};

}  // namespace systole::controller
