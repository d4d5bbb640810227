// SPDX-License-Identifier: GPL-2.0-or-later
// Which resources are related: they are in the same group or clone, an ordering or a colocation names both, or a chain
// of these leads from one to the other. The scheduler orders actions only among related resources, so the actions of
// unrelated ones can belong to different transitions (ADR 61). A constraint that only makes one resource follow
// another one leads in that direction alone: an ordering with symmetrical=false, a colocation with influence=false.
#pragma once

#include <map>
#include <set>
#include <vector>
#include "cib/model/configuration.hpp"

namespace systole::controller {

/// A set of resources, in which a clone's child stands for all its instances.
class Resources {
 public:
  void insert(const ResourceId& id) { ids_.insert(without_instance(id)); }
  void insert(const Resources& others) { ids_.insert(others.ids_.begin(), others.ids_.end()); }
  bool contains(const ResourceId& id) const { return ids_.contains(without_instance(id)); }
  bool empty() const { return ids_.empty(); }
  auto begin() const { return ids_.begin(); }
  auto end() const { return ids_.end(); }

 private:
  static ResourceId without_instance(const ResourceId& id) {
    return ResourceId{id.value.substr(0, id.value.find(':'))};
  }

  std::set<ResourceId> ids_;
};

class Relations {
 public:
  explicit Relations(const cib::Configuration& configuration);

  /// Returns these resources and all to which a relation leads from one of them.
  Resources with_related(Resources resources) const;

 private:
  void relate(const ResourceId& one, const ResourceId& other);
  void relate_members(const cib::Group& group);
  void relate_all(std::vector<ResourceId> named, const std::vector<cib::ResourceSet>& sets);

  std::multimap<ResourceId, ResourceId> direct_;  // from a resource to those that must wait for its actions
};

}  // namespace systole::controller
