// SPDX-License-Identifier: GPL-2.0-or-later
// Tickets: a resource has the role that a constraint names only while the ticket is granted. If it is revoked, the loss
// policy says what happens to the resource. A ticket in standby stops or demotes it, whatever the policy. Source:
// Pacemaker Explained, "Multi-Site Clusters and Tickets".
#include <fmt/format.h>

#include "common/base/text.hpp"
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {
namespace {

using LossPolicy = cib::TicketConstraint::LossPolicy;

bool ticket_is(const Plan& plan, const std::string& ticket, const std::string& state) {
  const auto known = plan.status.tickets.find(ticket);
  return known != plan.status.tickets.end() && known->second.contains(state) &&
         parse_bool(known->second.at(state)).value_or(false);
}

/// is_lost: the ticket is not granted, and the item is active.
void withdraw(Plan& plan, Item& item, const cib::TicketConstraint& constraint, bool is_lost, const std::string& why) {
  const bool cannot_fence = constraint.loss_policy == LossPolicy::fence && !plan.options.stonith;
  const LossPolicy policy = cannot_fence ? LossPolicy::stop : constraint.loss_policy;
  if (!is_lost || policy == LossPolicy::stop || policy == LossPolicy::demote) {
    if (constraint.role != "Promoted" || policy == LossPolicy::stop)
      add_score(plan, item, nowhere, Score::minus_infinity(), why);
    return;
  }
  if (!constraint.role.empty() && constraint.role != to_words(item.role)) return;
  if (policy == LossPolicy::freeze) {
    item.managed = false;
    item.blocked = true;
    item.failure = why + ", and loss-policy=freeze";
    plan.problems.push_back(fmt::format("{} is blocked: {}", item.id, item.failure));
    return;
  }
  add_score(plan, item, nowhere, Score::minus_infinity(), why);
  for (const int at : item.running_on) {
    PlanNode& node = plan.nodes[std::size_t(at)];
    node.unclean = true;
    if (node.fence_why.empty()) node.fence_why = "deadman ticket was lost";
  }
}

}  // namespace

void apply_tickets(Plan& plan) {
  for (const cib::TicketConstraint& constraint : plan.configuration.ticket_constraints) {
    const bool granted = ticket_is(plan, constraint.ticket, "granted");
    Item* const item = find_item(plan, constraint.resource.value);
    if (item == nullptr || (granted && !ticket_is(plan, constraint.ticket, "standby"))) continue;
    const std::string why = fmt::format("ticket {} is {}", constraint.ticket, granted ? "in standby" : "not granted");
    if (constraint.role == "Promoted")
      item->role_locations.push_back({fmt::format("{} ({})", constraint.id, why), Role::promoted,
                                      std::vector(plan.nodes.size(), std::optional(Score::minus_infinity()))});
    for (Item* const leaf : leaves(*item))
      withdraw(plan, *leaf, constraint, !granted && !leaf->running_on.empty(), why);
  }
}

}  // namespace systole::scheduler
