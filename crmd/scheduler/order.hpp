// SPDX-License-Identifier: GPL-2.0-or-later
// Orderings between two resources, from which all ordering constraints are built. Internal to crmd/scheduler.
#pragma once

#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {

struct Ordering {
  Item* first = nullptr;
  Item* then = nullptr;
  Task first_task = Task::start, then_task = Task::start;
  Flags flags = 0;
};

enum class Symmetry { none, forward, inverse };

std::optional<Task> parse_task(const std::string& action);
Flags flags_of(cib::OrderKind kind, Task first, Symmetry symmetry);
void add_ordering(Plan& plan, const Ordering& order);
/// Adds the way back: a resource stops before the one that it depends on.
void add_inverse(Plan& plan, const Ordering& order);

/// Adds a boundary, called `name`, that is reached only if at least `needed` of the `first` items can do the task.
PlanAction& add_some_of(Plan& plan, const std::string& name, int needed, const std::vector<Item*>& first, Task task);
/// Makes `then` wait for that boundary.
void add_after(Plan& plan, PlanAction& point, Item& then, Task task, Flags flags);

void add_set_orders(Plan& plan, const cib::OrderConstraint& order);

/// Returns the instance that will be on a node; for a stop or demotion, the one that is there now.
Item* instance_at(const Item& clone, int node, Task task);
/// Returns the partner of this instance in another clone: the one on its node or, if it has none, on the best node.
Item* partner_of(const Plan& plan, const Item& clone, const Item& instance, int node, Task task);

/// Makes starts wait for the answers of the probes.
void create_probe_orders(Plan& plan);
/// If a start restarts other resources, their stops wait for its probes. Must be called after all other orderings.
void create_probe_restarts(Plan& plan);

}  // namespace systole::scheduler
