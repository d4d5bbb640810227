// SPDX-License-Identifier: GPL-2.0-or-later
// Utilization: unless placement-strategy is the default, a resource is placed only where the node's capacity is enough
// for it, and it starts only after the resources that leave that node have stopped. Source: Pacemaker Explained,
// "Utilization and Placement Strategy".
#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {
namespace {

/// The values have 32 bits, so that no sum overflows. Others count as 0.
Amounts amounts_in(const std::vector<cib::AttributeSet>& sets) {
  Amounts all;
  for (const auto& [name, value] : cib::all_values(sets)) all[name] = parse_int<std::int32_t>(value).value_or(0);
  return all;
}

std::int64_t room_of(const PlanNode& node, const std::string& name) {
  const auto found = node.free.find(name);
  return found == node.free.end() ? 0 : found->second;
}

/// Says what the node lacks; "" if it has enough of everything.
std::string shortage(const PlanNode& node, const Amounts& needs) {
  for (const auto& [name, amount] : needs)
    if (amount > room_of(node, name)) return fmt::format("{} {}, and {} is left", name, amount, room_of(node, name));
  return {};
}

/// Returns what the item needs together with all that must be with it and has no node yet. Of a clone, that is one
/// instance.
Amounts needs_with_companions(Item& item) {
  Amounts sum;
  std::set<const Item*> seen;
  for (std::vector<Item*> open{&item}; !open.empty();) {
    Item& each = *open.back();
    open.pop_back();
    if (!seen.insert(&each).second) continue;
    for (const auto& [name, amount] : each.provisional ? each.needs : Amounts{}) sum[name] += amount;
    if (each.parent != nullptr) open.push_back(each.parent);
    if (each.kind == Kind::group) open.insert(open.end(), each.children.begin(), each.children.end());
    if (const auto instance = std::ranges::find(each.children, true, &Item::provisional);
        each.kind == Kind::clone && !within(item, each) && instance != each.children.end())
      open.push_back(*instance);
    const auto binds = [](const PlanColocation* colocation) {
      return colocation->score == Score::infinity() && !colocation->dependent_role &&
             colocation->dependent->provisional;
    };
    for (const PlanColocation* const colocation : each.this_with)
      if (binds(colocation)) open.push_back(colocation->primary);
    for (const PlanColocation* const colocation : each.with_this)  // others may choose another instance of a clone
      if (binds(colocation) &&
          (each.kind != Kind::clone ||
           (within(item, each) ? each.all_colocations : colocation->dependent->kind == Kind::clone)))
        open.push_back(colocation->dependent);
  }
  return sum;
}

}  // namespace

void read_capacities(Plan& plan) {
  if (plan.options.placement == "default") return;
  for (const cib::Node& node : plan.configuration.nodes)
    plan.nodes[std::size_t(plan.node_index(node.uname))].free = amounts_in(node.utilization);
  for (Item& item : plan.items)
    if (item.leaf()) item.needs = amounts_in(item.primitive->utilization);
}

void occupy(Plan& plan, const Item& item, int sign) {
  if (item.allocated == nowhere) return;
  PlanNode& node = plan.nodes[std::size_t(item.allocated)];
  node.assigned += sign;
  for (const auto& [name, amount] : item.needs) node.free[name] -= sign * amount;
}

int compare_room(const PlanNode& a, const PlanNode& b) {
  Amounts names = a.free;
  names.insert(b.free.begin(), b.free.end());
  int lead = 0;
  for (const auto& [name, amount] : names)
    lead += int(room_of(a, name) > room_of(b, name)) - int(room_of(a, name) < room_of(b, name));
  return lead;
}

int ban_full_nodes(Plan& plan, Item& item) {
  if (plan.options.placement == "default") return nowhere;
  const Amounts together = needs_with_companions(item);
  std::vector<int> possible;
  for (std::size_t at = 0; at < plan.nodes.size(); ++at)
    if (plan.nodes[at].can_run() && item.weights[at].value().points >= 0) possible.push_back(int(at));
  const auto node = [&](int at) -> const PlanNode& { return plan.nodes[std::size_t(at)]; };
  const bool all_fit = std::ranges::any_of(possible, [&](int at) { return shortage(node(at), together).empty(); });
  const bool is_alone = !all_fit || together == item.needs;
  for (const int at : possible)
    if (const std::string lack = shortage(node(at), all_fit ? together : item.needs); !lack.empty())
      add_score(plan, item, at, Score::minus_infinity(),
                fmt::format("{} is too full: it needs{} {}", plan.node_name(at),
                            is_alone ? "" : ", with what must be with it,", lack));
  if (all_fit || possible.empty()) return nowhere;
  return std::ranges::max(possible, [&](int a, int b) { return compare_room(node(a), node(b)) < 0; });
}

void order_by_capacity(Plan& plan) {
  std::map<int, PlanAction*> points;
  const auto room_made_on = [&](int node) -> PlanAction& {
    PlanAction*& point = points[node];
    if (point != nullptr) return *point;
    point = &add_action(plan, plan.cluster, Task::boundary, node, false, "");
    point->name = "load_stopped_" + plan.node_name(node);
    return *point;
  };
  if (plan.options.placement == "default") return;
  std::vector<Item*> roots = plan.roots;
  std::ranges::sort(roots, {}, [](const Item* root) { return std::pair(-root->priority.points, root->index); });
  for (Item* const root : roots) {
    for (Item* const item : leaves(*root)) {
      if (item->needs.empty() || !item->managed) continue;
      for (const std::vector<int>& places : {std::vector{item->arriving_on}, item->running_on, item->left_over_on})
        for (const int node : places)
          if (PlanAction* const stop = node == nowhere ? nullptr : find_action(*item, Task::stop, node))
            add_edge(plan, *stop, room_made_on(node), edge::order);
      for (int node = 0; node < int(plan.nodes.size()); ++node) {
        if (!item->weights[std::size_t(node)].present) continue;
        PlanAction& point = room_made_on(node);
        if (PlanAction* const start = find_action(*item, Task::start, node)) add_edge(plan, point, *start, edge::order);
      }
    }
  }
}

}  // namespace systole::scheduler
