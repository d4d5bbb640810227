// SPDX-License-Identifier: GPL-2.0-or-later
// The scheduler calculates the actions that lead from the current state (status) to the wanted one (configuration). It
// is a pure function: the same view results in the same transition, on every node, in tests and in simulations. Every
// action and every decision has a reason in plain words.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "cib/model/configuration.hpp"
#include "cib/model/status.hpp"
#include "common/base/ids.hpp"
#include "common/base/time.hpp"

namespace systole::scheduler {

/// Where crmd decides differently from Pacemaker 2.1.5; ADR 41 has the reasons. The conformance tests turn them off
/// for a CIB of Pacemaker.
struct Capabilities {
  /// The leader admits and dismisses nodes itself: no shutdown actions, and a node counts before it is in the CIB.
  bool manage_nodes = true;
  /// The history is exact, and the leader removes obsolete entries itself: no actions to clear it, and no guesses.
  /// So a failure does not expire before the history shows its recovery.
  bool trust_history = true;
  /// No instance is promoted before all nodes are probed, or while the demotion of another one is blocked.
  bool guard_promotion = true;
  /// Running resources are not restarted or swapped without need, and anonymous instances count as alike.
  bool avoid_churn = true;
  /// Groups and clones get no pseudo actions if no member can act.
  bool omit_empty_steps = true;
  /// Without three defects of Pacemaker 2.1.5 that its later releases have corrected.
  bool place_correctly = true;
  /// The primary of ocf:systole:mysql hands its role over before it is stopped, and only to an instance with a score.
  bool switch_databases = true;

  static Capabilities of_pacemaker() { return {false, false, false, false, false, false, false}; }
};

/// Everything on which a decision may depend.
struct View {
  const cib::Configuration* configuration = nullptr;
  const cib::Status* status = nullptr;
  bool quorate = false;
  NodeName dc;               // the leader
  std::int64_t epoch_s = 0;  // wall clock time, for failure-timeout and for dates in rules
  Capabilities can = {};
  cib::StatusOrder order = {};    // histories are read in this order; empty: by name
  bool had_quorum = true;         // at least once; until then, no-quorum-policy=suicide means stop
  std::int64_t utc_offset_s = 0;  // of local time, which applies to rules without a time zone
};

/// A node attribute: the node is in standby because its crmd is leaving. Pacemaker's attribute "shutdown" does not fit,
/// because a node that has it is not fenced when it is lost.
inline constexpr const char* leaving_attribute = "systole-leaving";

/// In Action::meta of a stop after which the resource must wait for its node (shutdown-lock).
inline constexpr const char* shutdown_lock_meta = "shutdown_lock";

enum class ActionKind {
  operation,      // an agent call on a node
  cancel,         // cancel a recurring monitor on a node
  fence,          // turn a node off, or off and on again, as Action::operation says
  shutdown,       // a leaving node may shut down now
  forget,         // clear the history of a resource on a node
  clear_failure,  // clear the fail counts and failures of a resource on a node (failure-timeout, cleanup)
  pseudo,         // only a point in the order (group started, notifications confirmed)
};

/// One action. Ids are 0-based positions in Transition::actions.
struct Action {
  int id = 0;
  ActionKind kind = ActionKind::operation;
  ResourceId resource;    // in the history: the primitive's id, or "id:N" for instances of globally unique clones
  int instance = -1;      // clone instance number; -1 outside clones
  std::string operation;  // an action of the agent; pseudo: a name such as "db-clone_start_0"
  Duration interval{};    // recurring monitors; 0 otherwise
  NodeName node;
  std::string standard, provider, type;
  cib::Pairs parameters;  // instance attributes of the resource, evaluated for the node
  cib::Pairs own = {};    // of the operation; they take precedence
  // Without the prefix CRM_meta_, which the executor adds: timeout (ms), interval (ms, recurring only), name, clone,
  // clone_max, notify_* …, on_node, on_node_uuid, role.
  cib::Pairs meta;
  Duration timeout{};   // resolved: op attribute > op meta > op_defaults > 20 s
  int expected_rc = 0;  // 7 for probes, 8 for monitors of promoted instances
  bool probe = false;
  bool may_fail = false;       // a failure does not block later actions (notify)
  std::string on_fail;         // as configured, or the default for this operation
  std::vector<int> after;      // must have succeeded before this one begins
  std::vector<int> after_any;  // must have ended before, with any result (optional orderings, notifications)
  int rank = 0;                // position in Pacemaker's graphs: by resource, the newest action first
  std::string reason;          // why, in plain words: "node n1 is lost", "promotion score 110 is the highest"
  template <class Archive>
  void fields(Archive& a) {
    a(id)(kind)(resource)(instance)(operation)(interval)(node)(standard)(provider)(type)(parameters)(own)(meta);
    a(timeout)(expected_rc)(probe)(may_fail)(on_fail)(after)(after_any)(rank)(reason);
  }
  cib::Pairs all_parameters() const {
    cib::Pairs all = own;
    all.insert(parameters.begin(), parameters.end());
    return all;
  }
};

/// Why a resource or instance is where it is.
struct Decision {
  ResourceId resource;   // as shown to people: "vip", "db:0"
  NodeName node;         // empty: nowhere
  std::string role;      // Stopped, Started, Unpromoted, Promoted
  std::string sentence;  // "runs on n1: score 100 there (location vip-prefers-n1), n2 has 0"
  std::vector<std::pair<NodeName, std::string>> elsewhere = {};  // why not elsewhere; only from schedule_in_full()
  template <class Archive>
  void fields(Archive& a) {
    a(resource)(node)(role)(sentence)(elsewhere);
  }
};

struct Transition {
  std::vector<Action> actions;
  std::vector<Decision> decisions;
  std::vector<std::string> problems;       // configuration errors and blocked resources: must be visible
  std::optional<std::int64_t> recheck_at;  // wall clock time at which the decision may change
  template <class Archive>
  void fields(Archive& a) {
    a(actions)(decisions)(problems)(recheck_at);
  }
  /// Returns true if there is nothing to do. Pseudo actions alone change nothing.
  bool empty() const {
    return std::ranges::all_of(actions, [](const Action& action) { return action.kind == ActionKind::pseudo; });
  }
};

Transition schedule(const View& view);
/// Also says why each resource is not on the other nodes, which takes much longer in a large cluster.
Transition schedule_in_full(const View& view);

/// The role of a resource or instance.
enum class Role { stopped, started, unpromoted, promoted };
std::string_view to_words(Role role);

/// Where a resource is active, for status displays and tests.
struct Active {
  ResourceId resource;  // primitive id (or "id:N")
  NodeName node;
  Role role = Role::stopped;
  bool failed = false;   // its last result is a failure, and on-fail does not ignore it
  bool pending = false;  // an operation is in progress
  bool managed = true;
  std::string failure;  // "monitor failed: not running (exit reason)"; "": none
};
std::vector<Active> observe_active(const View& view);

/// The state of a node, for status displays. It can run resources only if it is online and nothing else is set.
struct NodeFitness {
  NodeName node;
  bool online = false, standby = false, maintenance = false, unclean = false, pending = false;
  bool standby_on_fail = false;  // a failure with on-fail=standby is the reason for `standby`
};
std::vector<NodeFitness> observe_nodes(const View& view);

}  // namespace systole::scheduler
