// SPDX-License-Identifier: GPL-2.0-or-later
// shutdown-lock: what runs on a node when it shuts down in order does not move, but waits for that node, at most for
// shutdown-lock-limit. Fencing devices and instances of anonymous clones are never locked. The leader keeps the locks
// in the node's history. Source: Pacemaker Explained, "Cluster Options".
#include <fmt/format.h>

#include "common/base/text.hpp"
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {
namespace {

bool locks_at_shutdown(const Plan& plan) {
  return parse_bool(cib::property(plan.configuration, "shutdown-lock").value_or("")).value_or(false);
}

bool can_be_locked(const Item& item) {
  const Item* const clone = clone_of(item);
  return item.leaf() && !item.orphan && item.primitive->standard != "stonith" && (clone == nullptr || clone->unique);
}

}  // namespace

void read_shutdown_locks(Plan& plan) {
  if (!locks_at_shutdown(plan)) return;
  const auto limit = parse_duration(cib::property(plan.configuration, "shutdown-lock-limit").value_or(""));
  const std::int64_t limit_s = to_ms(limit.value_or(Duration{})) / 1000;
  for (int node = 0; node < std::ssize(plan.nodes); ++node) {
    const cib::NodeState* const state = plan.nodes[std::size_t(node)].state;
    if (state == nullptr) continue;
    for (const auto& [id, history] : state->history) {
      if (history.locked_s <= 0 || with_history(plan, id).empty()) continue;
      Item& item = *with_history(plan, id).front();
      if (!can_be_locked(item)) continue;
      const bool expired = limit_s > 0 && plan.view.epoch_s - history.locked_s > limit_s;
      if (!expired && item.running_on.empty()) {
        item.locked_to = node;
        if (limit_s > 0) recheck(plan, std::min(history.locked_s, plan.view.epoch_s) + limit_s + 1);
      } else if (!plan.view.can.trust_history) {
        add_action(plan, item, Task::forget, node, false, "its shutdown lock is over").runnable = true;
      }
    }
  }
}

void apply_shutdown_locks(Plan& plan) {
  if (!locks_at_shutdown(plan)) return;
  for (Item& item : plan.items) {
    if (can_be_locked(item) && item.running_on.size() == 1) {
      const PlanNode& host = plan.nodes[std::size_t(item.running_on.front())];
      const bool leaves = host.leaving || host.attributes.contains(leaving_attribute);
      if (leaves && !host.unclean) item.locked_to = item.running_on.front();
    }
    for (int node = 0; item.locked_to != nowhere && node < std::ssize(plan.nodes); ++node)
      if (node != item.locked_to)
        add_score(plan, item, node, Score::minus_infinity(),
                  fmt::format("it waits for {}, which was shut down (shutdown-lock), until 'systole cleanup {}'",
                              plan.node_name(item.locked_to), top_of(item).id));
  }
}

}  // namespace systole::scheduler
