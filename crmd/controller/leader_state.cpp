// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/leader_state.hpp"

#include <algorithm>
#include "common/base/result.hpp"

namespace systole::controller {

void LeaderState::configure(std::string committed, cib::Configuration parsed) {
  document = std::move(committed);
  configuration = std::move(parsed);
  relations = std::make_shared<const Relations>(*configuration);
  primitives.clear();
  for (const cib::Primitive* primitive : cib::primitives_of(*configuration))
    primitives[primitive->id.value] = primitive;
}

NodeName LeaderState::name_of(NodeId id) const {
  const membership::Member* const member = config.find(id);
  ensure(member != nullptr);
  return NodeName{member->name};
}

NodeId LeaderState::id_of(const NodeName& name) const {
  const auto& nodes = config.membership.nodes;
  const auto found = std::ranges::find(nodes, name.value, &membership::Member::name);
  return found == nodes.end() ? NodeId{} : found->id;
}

const cib::Primitive* LeaderState::configured(const ResourceId& history_id) const {
  const std::string_view id = history_id.value;
  auto found = primitives.find(id);
  if (found == primitives.end()) found = primitives.find(id.substr(0, id.rfind(':')));
  return found == primitives.end() ? nullptr : found->second;
}

ClusterSnapshot LeaderState::snapshot(Now now, cib::Status status) const {
  return {document, std::move(status), self_name(), now.epoch_s(),
          rules.utc_offset ? rules.utc_offset(now.epoch_s()) : 0};
}

}  // namespace systole::controller
