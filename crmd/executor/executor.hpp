// SPDX-License-Identifier: GPL-2.0-or-later
// The executor of one node: decides which agent call may run now, repeats recurring monitors, and records results in
// the history. It is a pure state machine. Each resource has one call at a time, in the order of the requests;
// different resources run in parallel. Behaviour and environment match Pacemaker's executor, so that existing OCF
// agents run unmodified.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "cib/model/status.hpp"
#include "common/base/ids.hpp"
#include "common/base/time.hpp"
#include "crmd/executor/active_resources.hpp"

namespace systole::executor {

/// What the daemon's configuration adds to the environment of every agent (log facility, paths).
using AgentEnvironment = cib::Pairs;

/// An operation requested by the leader.
struct Request {
  std::uint64_t id = 0;   // the leader's number for it, returned with the result
  ResourceId resource;    // its id in the history
  std::string operation;  // an action of the agent, or cancel
  Duration interval{};    // of a recurring monitor (> 0), or of the one to cancel
  std::string standard, provider, type;
  cib::Pairs parameters;  // of the resource: OCF_RESKEY_…
  cib::Pairs own = {};    // of this operation only; they take precedence
  cib::Pairs meta;        // OCF_RESKEY_CRM_meta_…
  Duration timeout{};
  std::int32_t expected_rc = 0;
  bool probe = false;
  std::string transition_key;
  bool operator==(const Request&) const = default;
  template <class Archive>
  void fields(Archive& a) {
    a(id)(resource)(operation)(interval)(standard)(provider)(type)(parameters)(own)(meta);
    a(timeout)(expected_rc)(probe)(transition_key);
  }
};

/// A request that has no result yet.
struct InFlight {
  std::uint64_t id = 0;
  ResourceId resource;
  std::string operation;  // "probe" for a probe
  bool operator==(const InFlight&) const = default;
  template <class Archive>
  void fields(Archive& a) {
    a(id)(resource)(operation);
  }
};

/// An operation that runs no agent: the history gets a failure that a tool has reported. Pacemaker has this name for
/// it.
inline constexpr const char* reported_failure = "asyncmon";

/// How an agent call ended.
struct Outcome {
  std::int32_t rc = 0;                         // exit code; 1 if it did not exit by itself
  cib::OpStatus status = cib::OpStatus::done;  // done, timed_out, not_installed, error (signal, cannot exec)
  std::string exit_reason;                     // text after the last ocf-exit-reason:, or our own description
  Duration ran{};
  std::string output = {};  // only of a fence agent
  /// If the agent is known to have reload-agent: its parameters that only a restart can change.
  std::optional<std::vector<std::string>> not_reloadable = {};
};

// ---- effects
struct RunAgent {
  std::uint64_t call = 0;
  std::string standard, provider, type;  // the shell finds the program: ocf → $OCF_ROOT/resource.d/PROVIDER/TYPE
  std::string action;                    // argv[1]
  cib::Pairs environment;                // complete, except for PATH and what the daemon inherits
  Duration timeout{};                    // then its process group gets SIGKILL
  std::string resource = {};             // its id in the history
};
/// Kill the process group of a cancelled call (SIGKILL). AgentDone still follows.
struct KillAgent {
  std::uint64_t call = 0;
};
/// Run the agent's extra action `watch`, which ends when the resource's health has changed; it has no timeout. If the
/// agent's meta-data does not name it, WatchEnded says so.
struct BeginWatch {
  RunAgent run;
};
/// Kill the watch (SIGKILL). No result follows.
struct EndWatch {
  std::uint64_t call = 0;
};
/// A new history entry, sent to the leader. order is 0 for the later results of a recurring monitor.
struct Report {
  std::uint64_t request = 0;
  std::string standard, provider, type;
  cib::OperationResult result;
  bool recorded = true;  // false: notifications are not recorded in the history
  template <class Archive>
  void fields(Archive& a) {
    a(request)(standard)(provider)(type)(result)(recorded);
  }
};
using Effect = std::variant<RunAgent, KillAgent, BeginWatch, EndWatch, Report>;

/// Adds a result. A history belongs to one agent; a report from another one starts a new history.
void record(cib::ResourceHistory& history, const Report& report);

class Executor {
 public:
  explicit Executor(AgentEnvironment environment) : environment_(std::move(environment)) {}

  std::vector<Effect> request(Now now, const Request& request);
  std::vector<Effect> done(Now now, std::uint64_t call, Outcome outcome);
  std::vector<Effect> tick(Now now);
  /// A watch has ended by itself, so the recurring monitors run at once. offered: the agent has this action; if not, it
  /// is not tried again.
  std::vector<Effect> watch_ended(Now now, std::uint64_t call, bool offered);
  /// Ends all watches before a re-exec, because the new process does not know them. They start again after the next
  /// monitor.
  std::vector<Effect> end_watches();
  Time next_deadline() const;

  /// Every new leader receives this node's own history.
  const std::map<ResourceId, cib::ResourceHistory>& history() const { return history_; }
  /// Forgets a resource's whole history and cancels its monitors, or forgets its failures only. The leader probes a
  /// resource without a history; check_unasked() probes one that is no longer configured.
  std::vector<Effect> forget(const ResourceId& resource);
  void forget_failures(const ResourceId& resource);
  bool idle() const { return calls_.empty(); }  // no call is running
  /// Kills every call and forgets all orders and results, because the lease has expired. Active resources must be
  /// probed again.
  std::vector<Effect> forget_everything();
  /// Takes over what the previous process of this daemon may have left running.
  void inherit(const std::vector<ActiveResource>& active);
  /// Probes what may run here without an order: it may have been deleted from the configuration.
  std::vector<Effect> check_unasked(Now now);
  /// Returns true while such a probe runs or waits. The leader needs its result.
  bool checks() const;
  ActiveResources& active() { return active_; }
  const ActiveResources& active() const { return active_; }
  /// Returns the orders that run or wait here, except recurring monitors. For a new leader, their resources are busy.
  std::vector<InFlight> in_flight() const;
  /// Stops resources without orders from a leader, one after the other and the last one first, because it may depend on
  /// those before it. The results for resources that are no longer in active() are neither recorded nor reported.
  std::vector<Effect> stop_in_turn(Now now, const std::vector<ActiveResource>& resources,
                                   const std::map<ResourceId, Duration>& timeouts = {});
  /// Returns the resources for which that has failed, since the last forget_everything().
  std::vector<ResourceId> not_stopped() const;

 private:
  struct Call {
    std::uint64_t number = 0;  // 0: waits
    Request request;
    Time queued{}, started{};
    bool first_result = true;  // of a recurring monitor: always reported
    bool cancelled = false;
    // The original order of a probe that first looks for the resource as it was started.
    std::optional<Request> then;
  };
  struct Recurring {
    Request request;
    Time next{};
    std::optional<cib::OperationResult> last;
    std::int32_t call_id = 0;
  };
  struct Watch {
    std::uint64_t call = 0;  // 0: not running
    Time begun{}, next{};    // next: earliest time of the next start
    Duration pause{};        // grows while the watch ends as soon as it has started
    std::string agent;       // PROVIDER/TYPE
  };
  struct Lane {  // one resource
    std::optional<Call> running;
    std::deque<Call> waiting;
    std::map<std::int64_t, Recurring> recurring;  // by interval, ms
    std::optional<Watch> watch;
    bool promoted = false;  // may be promoted: nothing has shown otherwise since
  };

  struct Stops {  // see stop_in_turn()
    std::deque<Request> waiting, failed;
    bool is_running = false;
    bool may_retry = false;  // one has succeeded after another one had failed, so the order may have been wrong
  };

  std::vector<Effect> stop_next(Now now);
  std::vector<Effect> stopped_in_turn(Now now, const Request& stop, const Outcome& outcome);
  void use_definition_of_start(Call& call) const;
  static void judge_role(Lane& lane, cib::OperationResult& result);
  bool checks_again(Lane& lane, Call& call, const Outcome& outcome);
  std::vector<Effect> begin_next(Now now, const ResourceId& resource, Lane& lane);
  std::vector<Effect> cancel(Now now, const Request& request, Lane& lane);
  std::vector<Effect> note_failure(Now now, const Request& request, Lane& lane);
  void cancel_all_recurring(std::vector<Effect>& effects, Lane& lane);
  static void kill_call(Call& call, std::vector<Effect>& effects);
  void begin_watch(Now now, const Request& request, Lane& lane, std::vector<Effect>& effects);
  void end_watch(Lane& lane, std::vector<Effect>& effects);
  Report finished(Now now, Call& call, const Outcome& outcome, Lane& lane);
  cib::Pairs environment_of(const Request& request) const;

  AgentEnvironment environment_;
  ActiveResources active_;
  Stops stops_;
  std::map<ResourceId, Lane> lanes_;
  std::map<ResourceId, cib::ResourceHistory> history_;
  std::map<std::uint64_t, ResourceId> calls_;    // running calls
  std::map<std::uint64_t, ResourceId> watches_;  // running watches
  std::set<ResourceId> unasked_;                 // may run here, but have neither a history nor an order
  std::set<std::string> without_watch_;          // PROVIDER/TYPE whose meta-data does not name the action
  std::uint64_t next_call_ = 1;
  std::int32_t next_call_id_ = 1;
};

}  // namespace systole::executor
