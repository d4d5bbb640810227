// SPDX-License-Identifier: GPL-2.0-or-later
// What a leader knows during its term. Leader changes it; its state machines only read it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include "crmd/controller/core.hpp"
#include "crmd/controller/outbox.hpp"
#include "crmd/controller/relations.hpp"

namespace systole::controller {

/// From now on, renew the node's lease, or do not.
struct Grant {
  NodeId node;
  bool renewed = false;
};
using LeaderEffect = std::variant<SendTo, AnswerTo, cib_sync::Effect, membership::Note, wire::ChronicleEntry,
                                  KeepDecision, Grant, Resign, Decide, CheckChange>;

/// A node or witness that is up.
struct Peer {
  bool joined = false;
  bool leaving = false;
  bool is_kept_out = false;  // its offer waits for the end of its fencing
  Time offered = never;      // when the last offer was sent
  std::uint64_t offer = 0;   // its number
  Time released = never;     // when the lease of an expelled member ends; never: not expelled
  bool empty = false;        // that time has passed, and was noticed
  Time joined_at{};
  std::vector<executor::InFlight> in_flight;  // orders from before it joined whose results are still missing
};

struct LeaderState {
  const Config& config;
  const DocumentRules& rules;
  const Known& known;
  const Term term;
  std::map<NodeId, Peer> peers = {};                     // including this node
  std::map<NodeId, Time> unreleased = {};                // nodes that are not up and may run resources until then
  std::string document = {};                             // the newest committed one
  std::optional<cib::Configuration> configuration = {};  // that document, parsed
  std::map<std::string, const cib::Primitive*, std::less<>> primitives = {};  // in that configuration, by id
  std::shared_ptr<const Relations> relations = {};                            // in that configuration

  void configure(std::string committed, cib::Configuration parsed);
  NodeId self() const { return config.membership.self; }
  NodeName self_name() const { return config.self_name(); }
  /// The id must be on the list of nodes.
  NodeName name_of(NodeId id) const;
  bool is_witness(NodeId id) const { return config.is_witness(id); }
  /// Returns no id for a name that is not on the list.
  NodeId id_of(const NodeName& name) const;
  bool has_joined(NodeId id) const { return peers.contains(id) && peers.at(id).joined; }
  /// Returns nullptr for a deleted resource. The history ids of a globally unique clone's instances end with a number.
  const cib::Primitive* configured(const ResourceId& history_id) const;
  bool fencing_is_enabled() const { return configuration && fencer::is_enabled(*configuration); }
  ClusterSnapshot snapshot(Now now, cib::Status status) const;
  cib::Header header() const { return {true, std::to_string(self().value), known.num_updates}; }
  /// Orders and questions are numbered from here, so that no answer from an earlier term matches one.
  std::uint64_t first_number() const { return term.number << 32; }
};

}  // namespace systole::controller
