// SPDX-License-Identifier: GPL-2.0-or-later
// What a witness may do. It votes, stores the configuration and answers queries. It gives no orders and changes
// nothing, so that an attacker who controls it does not control the nodes. It leads only if it alone has the newest
// configuration, and only to hand that over.
//
// A node accepts a configuration from a witness only with the proof that a node has made it: a comment after the
// document, which nodes add to what they send to a witness and remove from what they receive. The proof covers the
// stamp, so that a witness cannot bring back an older configuration.
#pragma once

#include <map>
#include <optional>
#include <string_view>
#include "crmd/controller/core.hpp"
#include "crmd/controller/messages.hpp"
#include "crmd/membership/budget.hpp"

namespace systole::controller {

/// Returns the document as a node has made it.
std::string_view without_proof(std::string_view document);

class WitnessRules {
 public:
  WitnessRules(const Config& config, const DocumentRules& rules) : config_(config), rules_(rules) {}

  /// Limits the size and the rate of a witness's messages before they are decoded, which can take a hundred times their
  /// size. Acknowledgements are as frequent as changes, and cost nothing.
  bool admits(Now now, const membership::Deliver& delivered, NodeId leader);
  /// Nodes drop what a witness has no right to say. Witnesses run no resources, so they accept everything from each
  /// other.
  bool may_say(NodeId from, const Message& message) const;
  /// Returns why that node must not make this request; nullopt: it may.
  std::optional<wire::ipc::Reply> refusal_of(NodeId asking, const wire::ipc::Request& request) const;
  /// Returns true if that node is a witness and this one is not.
  bool distrusts(NodeId id) const { return config_.is_witness(id) && !config_.is_witness(config_.membership.self); }

  void add_proof(Stamped& stamped) const;
  /// The proof covers only the stamp that a node gave. A witness adds one to the index for each term that it leads.
  bool is_plausible(const Stamped& of_witness) const;
  /// Removes the proof from a witness's document. Returns false if no node has made it, or if it is older than `head`.
  bool take_proof_off(Stamped& stamped, const Stamped& head) const;
  /// No node accepts the document of a witness without a proof, so such a witness gives up the lead at once.
  bool may_hand_over(const std::string& document) const;

 private:
  Stamp made_at(const Stamped& stamped) const;

  const Config& config_;
  const DocumentRules& rules_;
  std::map<NodeId, membership::Budget> budgets_;
};

}  // namespace systole::controller
