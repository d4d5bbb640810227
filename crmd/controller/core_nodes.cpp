// SPDX-License-Identifier: GPL-2.0-or-later
// Changes the list of nodes: all state machines switch in the same step, or none does.
#include "common/base/probe.hpp"
#include "crmd/controller/core_impl.hpp"

namespace systole::controller {

/// Returns why this node must not switch to another list of nodes yet; nullopt: it may. It must have stored its
/// leader's configuration, or a committed change could be lost: nodes 1 and 2 of {1, 2, 3} have a change; node 4 is
/// added and node 1 removed; then 3 and 4 are a majority without it. With this rule, every node of the next list has
/// what was committed under any list before the present one.
std::optional<std::string> Core::Impl::why_not_reconfigurable() const {
  const Stamp stored = documents.stored_stamp();
  if (!members.leader()) {
    probe("node list refused: no leader");
    return "no leader: the node list cannot be changed safely now. Restore cluster.conf and retry when 'systole "
           "status' names a leader; do not start a new node before all others know it";
  }
  if (stored != documents.head().stamp || stored.term != members.term()) {
    probe("node list refused: configuration not stored yet");
    return "this node has not stored the leader's configuration yet; try again in a few seconds";
  }
  return {};
}

void Core::Impl::reconfigure(Now now, const std::vector<membership::Member>& nodes) {
  std::set<NodeId> before, configured;
  for (const membership::Member& node : config.membership.nodes) before.insert(node.id);
  for (const membership::Member& node : nodes) configured.insert(node.id);
  auto refused = members.why_not_usable(now, nodes);
  if (!refused && before != configured) refused = why_not_reconfigurable();
  out.push_back(Reconfigured{refused});
  if (refused) return;
  config.membership.nodes = nodes;
  take(now, members.step(now, membership::Reconfigure{nodes}));
  take(now, documents.reconfigure(configured));
  if (!leader || before == configured) return;
  std::map<NodeId, Time> released;
  for (const NodeId id : configured) released[id] = members.released_at(id);
  lead(now, NodesChanged{released});
}

}  // namespace systole::controller
