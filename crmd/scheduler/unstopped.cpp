// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps resources from being taken over while they may still be active on an absent node. The leader says which ones
// these are, in attributes of that node (cib/model/lasting.hpp). What may be there counts towards the limits of a
// clone.
#include <fmt/format.h>

#include <algorithm>

#include "cib/model/lasting.hpp"
#include "common/base/text.hpp"
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {

namespace {

/// Returns the absent nodes on which a part of the item may be active, or promoted.
std::vector<std::string> absent_with(const Plan& plan, Item& item, bool promoted) {
  std::vector<std::string> names;
  for (const PlanNode& node : plan.nodes) {
    const auto is_there = [&](const Item* leaf) {
      if (leaf->orphan) return false;
      const auto role = node.attributes.find(cib::unstopped_attribute(leaf->primitive->id));
      return role != node.attributes.end() && (!promoted || role->second == to_words(Role::promoted));
    };
    if (!node.online && std::ranges::any_of(leaves(item), is_there)) names.push_back(node.name.value);
  }
  return names;
}

std::string why_not_taken_over(const std::vector<std::string>& nodes, std::string_view state) {
  return fmt::format("it may still be {} on {}, where the guardian cannot stop it", state, join(nodes, " and "));
}

/// Waits for the probes, which may find the resource on a node that is online.
void report_wait(Plan& plan, Item& item, const std::vector<std::string>& nodes, std::string_view state) {
  if (item.target == Role::stopped) return;
  if (std::ranges::none_of(leaves(item), [](const Item* leaf) { return !leaf->known_on.empty(); })) return;
  plan.problems.push_back(fmt::format(
      "{0} is not taken over: {1}. If {2} cannot rejoin, switch it off, then run 'systole confirm-lost {2}'", item.id,
      why_not_taken_over(nodes, state), nodes.front()));
}

/// It is not known which instances of a unique clone an absent node has.
void reserve_instances(Plan& plan, Item& clone) {
  const std::vector<std::string> nodes = absent_with(plan, clone, false);
  if (nodes.empty()) return;
  std::vector<Item*> idle;
  for (Item* instance : clone.children)
    if (!instance->orphan &&
        std::ranges::all_of(leaves(*instance), [](Item* leaf) { return leaf->running_on.empty(); }))
      idle.push_back(instance);
  const std::size_t most = nodes.size() * std::size_t(std::max(1, clone.clone_node_max));
  if (!clone.unique && idle.size() > most) idle.erase(idle.begin(), idle.end() - std::ptrdiff_t(most));
  for (Item* instance : idle)
    add_score(plan, *instance, nowhere, Score::minus_infinity(), why_not_taken_over(nodes, "active"));
  const auto can_run = std::ranges::count_if(plan.nodes, &PlanNode::can_run);
  if (!idle.empty() && (clone.unique || clone.clone_max - std::ssize(idle) < can_run))
    report_wait(plan, clone, nodes, "active");
}

void reserve_promotions(Plan& plan, Item& clone) {
  const std::vector<std::string> nodes = absent_with(plan, clone, true);
  const auto promoted = std::ranges::count_if(
      clone.children, [](Item* instance) { return leaves(*instance).front()->role == Role::promoted; });
  clone.promoted_elsewhere = std::max(0, std::min(int(nodes.size()), clone.promoted_max - int(promoted)));
  if (clone.promoted_elsewhere > 0) report_wait(plan, clone, nodes, "promoted");
}

}  // namespace

void ban_unstopped(Plan& plan) {
  if (std::ranges::all_of(plan.nodes, &PlanNode::online)) return;
  for (Item& item : plan.items) {
    if (item.kind == Kind::clone) {
      reserve_instances(plan, item);
      if (item.promotable) reserve_promotions(plan, item);
    } else if (item.leaf() && clone_of(item) == nullptr) {
      const std::vector<std::string> nodes = absent_with(plan, item, false);
      if (nodes.empty()) continue;
      add_score(plan, item, nowhere, Score::minus_infinity(), why_not_taken_over(nodes, "active"));
      report_wait(plan, item, nodes, "active");
    }
  }
}

}  // namespace systole::scheduler
