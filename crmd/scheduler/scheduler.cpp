// SPDX-License-Identifier: GPL-2.0-or-later
// The scheduler as a list of steps. Start here, then read plan.hpp, then the steps in this order. Each file begins with
// an explanation of what the step decides.
#include "crmd/scheduler/scheduler.hpp"

#include "common/base/result.hpp"
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {

void observe(Plan& plan) {
  read_options(plan);
  judge_nodes(plan);
  build_items(plan);
  observe_status(plan);
  read_shutdown_locks(plan);
}

Transition decide(Plan& plan) {
  observe(plan);
  apply_scores(plan);
  apply_node_health(plan);
  ban_after_failures(plan);
  ban_unstopped(plan);
  ban_unsupported(plan);
  apply_tickets(plan);
  apply_shutdown_locks(plan);
  check_histories(plan);
  read_capacities(plan);
  place_all(plan);
  create_probes(plan);
  create_actions(plan);
  propose_migrations(plan);
  create_node_actions(plan);
  order_by_capacity(plan);
  create_orders(plan);
  propagate(plan);
  create_migrations(plan);
  drop_reloads(plan);
  create_notifications(plan);
  Transition transition = prune(plan);
  explain(plan, transition);
  transition.problems = plan.problems;
  transition.recheck_at = plan.recheck_at;
  return transition;
}

Transition schedule(const View& view) {
  ensure(view.configuration != nullptr && view.status != nullptr);
  Plan plan(view);
  return decide(plan);
}

Transition schedule_in_full(const View& view) {
  ensure(view.configuration != nullptr && view.status != nullptr);
  Plan plan(view);
  plan.in_full = true;
  return decide(plan);
}

std::string_view to_words(Role role) {
  switch (role) {
    case Role::stopped:
      return "Stopped";
    case Role::started:
      return "Started";
    case Role::unpromoted:
      return "Unpromoted";
    case Role::promoted:
      return "Promoted";
  }
  return "Unknown";
}

std::vector<Active> observe_active(const View& view) {
  ensure(view.configuration != nullptr && view.status != nullptr);
  Plan plan(view);
  observe(plan);
  std::vector<Active> active;
  for (const Item& item : plan.items) {
    if (!item.leaf()) continue;
    for (const int node : item.running_on) {
      active.push_back({.resource = item.history_id,
                        .node = plan.nodes[std::size_t(node)].name,
                        .role = item.role,
                        .failed = item.failed || (!item.failure.empty() && (item.blocked || !item.failure_ignored)),
                        .pending = item.start_pending,
                        .managed = item.managed,
                        .failure = item.failure});
    }
  }
  return active;
}

std::vector<NodeFitness> observe_nodes(const View& view) {
  ensure(view.configuration != nullptr && view.status != nullptr);
  Plan plan(view);
  observe(plan);
  std::vector<NodeFitness> fitness;
  for (const PlanNode& node : plan.nodes) {
    fitness.push_back({node.name, node.online, node.standby || node.standby_on_fail,
                       node.maintenance || plan.options.maintenance, node.unclean, node.pending, node.standby_on_fail});
  }
  return fitness;
}

}  // namespace systole::scheduler
