// SPDX-License-Identifier: GPL-2.0-or-later
// Decides whether the list of nodes may change while the cluster runs. Votes are counted against this list, and nodes
// switch to a new one at different times. So the majorities of two lists in use at the same time must have a node in
// common (D. Ongaro's thesis §4.1), or two leaders could be elected in one term. Adding or removing one node always
// satisfies this. Every node must use the new list before the next change.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "crmd/membership/membership.hpp"

namespace systole::membership {

struct Presence {
  std::set<NodeId> up;          // including this node
  std::set<NodeId> unreleased;  // not up, but their resources may still run
  bool quorate = false;
};

/// Returns nullopt if the list may be used from now on, otherwise why not and what to do.
std::optional<std::string> why_not_changeable(const Config& present, const std::vector<Member>& wanted,
                                              const Presence& presence);

}  // namespace systole::membership
