// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of the configuration that `systole mysql create` and `join` read and write. Pure functions.
//
// A rule allows the clone only on the nodes that it names. A new node gets no instance until `systole mysql join` has
// copied the primary to it and added its name. Other nodes are not probed either (resource-discovery): a server that
// runs there by itself would be stopped.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cib/xml/resource_xml.hpp"

namespace systole::tools {

/// The ids and names that belong to one database.
struct SetupNames {
  std::string resource;
  std::string clone() const { return resource + "-clone"; }
  std::string vip() const { return resource + "-vip"; }
  std::string rule() const { return resource + "-databases-rule"; }
  std::string expression(std::string_view node) const;
  std::string address_attribute() const { return resource + "_mysql_master_IP"; }
  std::string credentials_file() const { return "/etc/systole/mysql-" + resource + ".cnf"; }
};

/// A letter, then letters, digits, "-", "_" and "."; at most 40 bytes. It becomes part of ids and file names.
bool is_database_name(std::string_view text);

/// Returns a <configuration> with only the database, on one node, and the address. `extra_port` is for replicas alone;
/// 0 is none.
std::string setup_xml(const SetupNames& names, std::string_view node, const std::optional<WantedAddress>& address,
                      unsigned extra_port, const std::string& unit = "");
/// Returns a constraint that makes the primary return to this node, but only while its server is in sync. Without this
/// condition, the old primary would be demoted before the other server can be promoted.
std::string home_xml(const SetupNames& names, std::string_view node);
/// Selects this constraint.
std::string home_xpath(const SetupNames& names);
/// Returns a constraint that lets the primary follow a ping resource, which the address did before: `address_xml` has
/// its constraints. Only a server in sync becomes the primary for that. Returns "" if the address followed none.
std::string connectivity_xml(const SetupNames& names, std::string_view address_xml);
/// Returns a <configuration> with the changes for one more node.
std::string joined_xml(const SetupNames& names, std::string_view node, std::size_t instances);
/// Returns the new number of instances after a node has left. Its entry in the rule is deleted by names.expression().
std::string instances_xml(const SetupNames& names, std::size_t instances);
/// Selects everything from setup_xml() and the constraints that refer to it. It must be deleted in one step: without
/// its constraints, the address could start anywhere.
std::string setup_xpath(const SetupNames& names, bool with_address);

/// The relevant parts of the configuration.
struct CibFacts {
  std::vector<std::string> nodes = {};                // their unames
  std::vector<std::string> ids = {};                  // the numeric ids of the nodes, in the same order
  bool resource = false;                              // an ocf:systole:mysql with our credentials file exists
  std::vector<std::string> databases = {};            // the nodes that the rule names
  std::string address = {};                           // for clients; "" if there is none
  std::vector<std::string> taken = {};                // ids that we need, but that are in use
  std::vector<std::string> foreign_constraints = {};  // ids of constraints of others for our resources
  std::vector<std::string> companions = {};           // others' resources that are placed relative to ours
  bool fencing_expected = true, fencing = false;      // stonith-enabled; whether there is a fencing device
  bool operator==(const CibFacts&) const = default;
};
CibFacts read_cib(std::string_view cib, const SetupNames& names);

/// An agent's last failure, from the history in the CIB.
struct SetupFailure {
  std::string operation, reason;
  bool fatal = false;  // the cluster does not retry it
  bool operator==(const SetupFailure&) const = default;
};
std::vector<SetupFailure> failures_of(std::string_view cib, const SetupNames& names);

}  // namespace systole::tools
