// SPDX-License-Identifier: GPL-2.0-or-later
// Checks changes of the list of nodes; see node_list.hpp.
#include "crmd/membership/node_list.hpp"
#include "common/base/coverage_marks.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace systole::membership {

namespace {

const Member* member_of(const std::vector<Member>& nodes, NodeId id) {
  const auto found = std::ranges::find(nodes, id, &Member::id);
  return found == nodes.end() ? nullptr : &*found;
}

bool same_role(const Member& one, const Member& other) {
  return one.name == other.name && one.links == other.links && one.witness == other.witness;
}

std::size_t majority_of(std::size_t nodes) {
  return nodes / 2 + 1;
}

}  // namespace

std::optional<std::string> why_not_changeable(const Config& present, const std::vector<Member>& wanted,
                                              const Presence& presence) {
  std::size_t added = 0, removed = 0;
  for (const Member& node : wanted) {
    const Member* const before = member_of(present.nodes, node.id);
    if (before == nullptr)
      ++added;
    else if (!same_role(*before, node))
      return fmt::format("the name, the links or the witness role of node {} would change", before->name);
  }
  for (const Member& node : present.nodes) {
    if (member_of(wanted, node.id) != nullptr) continue;
    ++removed;
    if (node.id == present.self) return "this node itself is no longer listed";
    if (presence.up.contains(node.id)) {
      cover("node list refused: a member would be removed");
      return fmt::format("node {} would be removed, but it is still a member: stop crmd there first", node.name);
    }
    if (presence.unreleased.contains(node.id))
      return fmt::format(
          "node {} would be removed, but its resources may still be running there; try again in a few seconds",
          node.name);
  }
  if (added + removed == 0) return {};
  if (present.mode != Mode::majority) return "nodes cannot be added or removed in a mode for two nodes";
  if (majority_of(present.nodes.size()) + majority_of(wanted.size()) <= present.nodes.size() + added) {
    cover("node list refused: too many changes at once");
    return "too many nodes would be added or removed at once, so that two groups could each have a majority. Change "
           "one node at a time, and reload each change on every node before the next";
  }
  const auto there = std::ranges::count_if(wanted, [&](const Member& node) { return presence.up.contains(node.id); });
  if (presence.quorate && static_cast<std::size_t>(there) < majority_of(wanted.size()))
    return fmt::format("with {} nodes, {} must be connected, and only {} are: this node would stop its resources",
                       wanted.size(), majority_of(wanted.size()), there);
  return {};
}

}  // namespace systole::membership
