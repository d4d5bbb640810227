// SPDX-License-Identifier: GPL-2.0-or-later
// Attributes reads and writes node attributes and promotion scores with crm_attribute, attrd_updater, crm_node and
// crm_master from PATH, which Pacemaker and Systole have. Each call ends by its deadline, because a tool may block for
// seconds during an election. Success means that this node's manager has the value, not that other nodes have it.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "common/base/result.hpp"
#include "common/base/score.hpp"
#include "common/base/time.hpp"
#include "common/os/process.hpp"

namespace systole::agents {

class Attributes {
 public:
  /// `env` must outlive this object.
  explicit Attributes(const Environment& env) : env_(env) {}

  // The promotion score of this instance, through crm_attribute --promotion, or crm_master before feature set 3.10.
  Result<void> set_promotion(Score score, Time deadline) const;
  Result<void> delete_promotion(Time deadline) const;

  // Transient attributes, which are removed when the node leaves. An empty `node` means this one.
  Result<void> set_transient(const std::string& name, const std::string& value, const std::string& node,
                             Time deadline) const;
  /// Sets an attribute that is never in the CIB, so that no decision depends on it.
  Result<void> set_private(const std::string& name, const std::string& value, const std::string& node,
                           Time deadline) const;
  Result<void> delete_transient(const std::string& name, const std::string& node, Time deadline) const;
  Result<std::string> transient(const std::string& name, const std::string& node, Time deadline) const;
  /// Returns the values of all nodes that have the attribute, by node. Errc::not_found: no node has it.
  Result<std::map<std::string, std::string>> everywhere(const std::string& name, Time deadline) const;

  // Transient attributes of this node, with dampening: the manager waits for `delay`, such as "5s", before it acts on
  // a change. It is set each time, because a manager that restarts forgets it.
  Result<void> set_dampened(const std::string& name, const std::string& value, const std::string& delay,
                            Time deadline) const;
  Result<void> delete_dampened(const std::string& name, const std::string& delay, Time deadline) const;

  // Permanent node attributes (lifetime forever), which are in the configuration and survive restarts.
  Result<void> set_permanent(const std::string& name, const std::string& value, const std::string& node,
                             Time deadline) const;
  Result<void> delete_permanent(const std::string& name, const std::string& node, Time deadline) const;
  Result<std::string> permanent(const std::string& name, const std::string& node, Time deadline) const;

  // Cluster properties (crm_config). `set` is the id of the property set; empty: the manager's default one.
  Result<void> set_property(const std::string& name, const std::string& value, const std::string& set,
                            Time deadline) const;
  Result<void> delete_property(const std::string& name, const std::string& set, Time deadline) const;
  Result<std::string> property(const std::string& name, const std::string& set, Time deadline) const;

  /// Returns CRM_meta_on_node, or else the output of crm_node -n, or else the host name.
  std::string local_node(Time deadline) const;

 private:
  Result<void> run(const std::vector<std::string>& argv, Time deadline) const;
  Result<std::string> query(std::vector<std::string> argv, Time deadline) const;
  const Environment& env_;
};

/// Reports whether `version` is at least `wanted`, as "3.16.1" is for "3.10.0". Parts that are not numbers count as 0.
bool version_at_least(std::string_view version, std::string_view wanted);

}  // namespace systole::agents
