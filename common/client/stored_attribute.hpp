// SPDX-License-Identifier: GPL-2.0-or-later
// Attributes in the CIB: permanent node attributes and cluster properties and, in a CIB file, transient attributes too.
// Their ids are those that Pacemaker's tools choose, so that either tool finds what the other one wrote.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "common/client/daemon_link.hpp"

namespace systole {

// Just enough XML for the attribute tools: libxml2 would triple their start-up time. Reads attributes of elements that
// the daemon printed.

struct Nvpair {
  std::string id, name, value;
  bool operator==(const Nvpair&) const = default;
};

/// Returns all <nvpair> start tags in XML from libxml2.
std::vector<Nvpair> find_nvpairs(std::string_view xml);

/// Returns an attribute of the first start tag with this name; nullopt if there is no such tag or attribute.
std::optional<std::string> find_attribute(std::string_view xml, std::string_view tag, std::string_view attribute);

struct StoredAttribute {
  enum class Where { nodes, utilization, status, crm_config, rsc_defaults, op_defaults } where = Where::nodes;
  std::string name;
  std::string node;  // its uname; only for sections that belong to nodes
  std::string set;   // id of the attribute set; "" is any for a query, and the default one for a new attribute
  std::string id;    // id of the nvpair; "" is any
};

/// Returns the name that Pacemaker's tools use for the section.
std::string_view scope_of(StoredAttribute::Where where);
bool is_of_node(StoredAttribute::Where where);

/// Returns all attributes with this name, perhaps from several sets.
Result<std::vector<Nvpair>> find_stored(DaemonLink& daemon, const StoredAttribute& attribute);

/// If the daemon refuses the change, the reply has an exit code other than 0, and its text is the reason.
Result<wire::ipc::Reply> store(DaemonLink& daemon, const StoredAttribute& attribute, const std::string& value,
                               const std::string& client);
/// Deletes the attribute. The text of the reply is the id of the deleted nvpair; "" if there was none.
Result<wire::ipc::Reply> erase(DaemonLink& daemon, const StoredAttribute& attribute, const std::string& client);

}  // namespace systole
