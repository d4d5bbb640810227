// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/relations.hpp"

namespace systole::controller {
namespace {

bool is_one_way(const cib::OrderConstraint& order) {
  const auto goes_down = [](const std::string& action) { return action == "stop" || action == "demote"; };
  return order.sets.empty() && !order.symmetrical && order.kind != cib::OrderKind::serialize &&
         !goes_down(order.first_action) && !goes_down(order.then_action);
}

bool is_one_way(const cib::Colocation& colocation) {
  return colocation.sets.empty() && colocation.score.points > 0 && colocation.influence == false;
}

}  // namespace

Relations::Relations(const cib::Configuration& configuration) {
  for (const cib::Resource& resource : configuration.resources) {
    if (const auto* group = std::get_if<cib::Group>(&resource)) relate_members(*group);
    if (const auto* clone = std::get_if<cib::Clone>(&resource)) {
      relate(clone->id, std::visit([](const auto& child) { return child.id; }, clone->child));
      if (const auto* group = std::get_if<cib::Group>(&clone->child)) relate_members(*group);
    }
  }
  for (const cib::OrderConstraint& order : configuration.orders) {
    if (is_one_way(order))
      direct_.emplace(order.first, order.then);
    else
      relate_all({order.first, order.then}, order.sets);
  }
  for (const cib::Colocation& each : configuration.colocations) {
    if (is_one_way(each))
      direct_.emplace(each.with, each.resource);
    else
      relate_all({each.resource, each.with}, each.sets);
  }
}

void Relations::relate(const ResourceId& one, const ResourceId& other) {
  direct_.emplace(one, other);
  direct_.emplace(other, one);
}

void Relations::relate_members(const cib::Group& group) {
  for (const cib::Primitive& member : group.members) relate(group.id, member.id);
}

/// A constraint has either two names or sets.
void Relations::relate_all(std::vector<ResourceId> named, const std::vector<cib::ResourceSet>& sets) {
  for (const cib::ResourceSet& set : sets) named.insert(named.end(), set.members.begin(), set.members.end());
  std::erase(named, ResourceId{});
  for (std::size_t i = 1; i < named.size(); ++i) relate(named[i - 1], named[i]);
}

Resources Relations::with_related(Resources resources) const {
  for (std::vector<ResourceId> open(resources.begin(), resources.end()); !open.empty();) {
    const auto [first, last] = direct_.equal_range(open.back());
    open.pop_back();
    for (auto each = first; each != last; ++each) {
      if (resources.contains(each->second)) continue;
      resources.insert(each->second);
      open.push_back(each->second);
    }
  }
  return resources;
}

}  // namespace systole::controller
