// SPDX-License-Identifier: GPL-2.0-or-later
// An administrator who changes the list of nodes while faults occur. The new node is added to the list of each node at
// a different time, and started when all daemons use the new list. Later, another node leaves the cluster, and is then
// removed from the lists. If a daemon refuses its new list, cluster.conf stays as it was, and the reload is retried
// later. Now and then, a careless administrator reloads a wrong list.
#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/world.hpp"

namespace systole::sim {

std::size_t World::in_service() const {
  return static_cast<std::size_t>(std::ranges::count_if(nodes_, &Node::in_service));
}

void World::administer() {
  if (stage_ == Stage::done) return;
  at(now_ + plan_.keepalive, [this] { administer(); });
  if (stage_ == Stage::adding || stage_ == Stage::removing) {
    for (Node& node : nodes_)
      if (node.in_service) visit(node);
    if (!all_know()) return;
    notify(fmt::format("all nodes know the list of {}", target_.size()));
    stage_ = stage_ == Stage::adding ? Stage::added : Stage::done;
    next_stage_ = now_ + some({}, plan_.deadtime * 5);
    Node& newest = nodes_.back();
    if (stage_ == Stage::added && !newest.in_service) {
      newest.in_service = true;
      start(newest);
    }
  } else if (now_ >= next_stage_) {
    stage_ == Stage::waiting ? add_node() : remove_node();
  }
}

bool World::all_know() const {
  return std::ranges::all_of(nodes_, [&](const Node& node) { return !node.in_service || node.listed == target_; });
}

void World::visit(Node& node) {
  if (!node.machine || node.list == target_ || now_ < node.edit_at) return;
  node.edit_at = now_ + some(100ms, 1s);
  feed(node, Reload{members_of(target_)});
}

void World::add_node() {
  Node& newest = nodes_.back();
  stage_ = Stage::adding;
  target_.insert(newest.id);
  newest.listed = target_;
  notify(fmt::format("node {} is to be added", newest.id.value));
  for (Node& node : nodes_) node.edit_at = now_ + some({}, 3s);
}

/// As the documentation demands, the new node has the configuration first. Then the daemon leaves the cluster, and the
/// machine is switched off.
void World::remove_node() {
  if (!going_) {
    if (const auto& disk = nodes_.back().disk; membership::is_blank_store(disk.vote, disk.document.stamp)) return;
    const Node& chosen = nodes_[dice_.below(nodes_.size() - 1)];
    if (chosen.id == plan_.witness) return;
    going_ = chosen.id;
    notify(fmt::format("node {} is to be removed", going_.value));
  }
  Node& going = nodes_[going_.value - 1];
  // After a failed stop, the node rightly stays until a cleanup lets the cluster try again.
  if (going.in_service && going.machine && !going.unstoppable.empty()) feed(going, ToolAsks{wire::ipc::Cleanup{}});
  if (going.in_service) return feed(going, Leave{});
  if (going.machine) return;
  lose_power(going);
  stage_ = Stage::removing;
  target_.erase(going.id);
  for (Node& node : nodes_) node.edit_at = now_ + some({}, 3s);
}

/// Reloads a list of nodes that contains only this node, as if the others were gone for good. The daemon must refuse
/// it.
void World::careless_reload(Node& node) {
  if (plan_.mode != membership::Mode::majority || node.list.size() < 3 || node.id == plan_.witness) return;
  notify(fmt::format("an administrator on node {} reloads a list with only this node", node.id.value));
  feed(node, Reload{members_of({node.id})});
}

void World::reloaded(Node& node, const Reloaded& done) {
  notify(fmt::format("node {} {}", node.id.value,
                     done.refused ? "refuses a list: " + *done.refused : "takes a list over"));
  count(done.refused ? "node list refused" : "node list changed");
  if (done.refused) return;
  node.list.clear();
  for (const membership::Member& member : done.nodes) node.list.insert(member.id);
  if (node.list == target_) node.listed = target_;
}

}  // namespace systole::sim
