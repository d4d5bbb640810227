// SPDX-License-Identifier: GPL-2.0-or-later
// What one cluster manager hands over to another: the configuration, and a snapshot of what runs where. All functions
// here are pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "common/base/result.hpp"
#include "common/config/cluster_conf.hpp"
#include "common/config/key_file.hpp"

namespace systole::tools {

/// Returns corosync.conf for the same nodes and links, without witnesses.
std::string corosync_conf(const config::ClusterConf& conf);
/// Returns the content of /etc/corosync/authkey, which is the same on each node, and does not reveal the cluster's key.
std::string corosync_key(const config::Key& key);

/// Returns the CIB without what belongs to the old manager: its status, the option shutdown-keeps-resources, and
/// version numbers that the next one may not know.
Result<std::string> for_the_next_manager(std::string_view cib);
/// Returns the error with which Systole would refuse this CIB of Pacemaker.
Result<void> check_for_systole(std::string_view cib);
/// Returns the XML without the nvpairs of this name.
std::string without_option(std::string xml, std::string_view name);

struct Prediction {
  std::string runs;     // what runs where now: one resource per line
  std::string changes;  // what the manager would change; "": nothing
  bool operator==(const Prediction&) const = default;
};
/// Returns what crmd would do with the CIB. `runs` is also right for a CIB of Pacemaker.
Result<Prediction> predict_for_crmd(std::string_view cib, std::int64_t now_s);
/// Returns the changes in the output of Pacemaker's `crm_simulate --simulate`.
std::string changes_in(std::string_view output);

/// Returns the packages that the output of `apt-get --simulate` lists for removal.
std::vector<std::string> parse_removed(std::string_view output);

}  // namespace systole::tools
