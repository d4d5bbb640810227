// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster's copy of the record, and what else the protocol needs from the cluster: its members, the notices of the
// other helpers, and whether a majority stores each write. Uses the command-line tools of Pacemaker and Systole.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agents/kit/attributes.hpp"
#include "agents/mysql/failover/fencing.hpp"
#include "agents/mysql/failover/sync_coordinator.hpp"
#include "agents/mysql/failover/takeover.hpp"
#include "agents/mysql/record/own_copy.hpp"
#include "common/log/log.hpp"

namespace systole::mysql {

/// The set of cluster properties in which database agents, also the shell agents, publish the following ones.
inline constexpr std::string_view replication_properties = "mysql_replication";
/// Returns the name of the property with the primary's address and log position (Takeover in binlog/coordinates.hpp).
std::string primary_property(std::string_view resource);
/// Whether scheduled events run on the primary: "on" or "off".
std::string events_property(std::string_view resource);

class SharedRecord {
 public:
  /// `env` and `log` must outlive this object.
  SharedRecord(const agents::Environment& env, Log& log, std::string resource);

  /// Returns a record that does not exist() if the cluster has none. Error invalid: the property holds no valid record.
  Result<Record> read(Time deadline) const;
  /// Replaces the cluster's record if it is equal to `from` at that moment, else returns `refused`. `done` means that
  /// the cluster has accepted it, and where majority() is true, that a majority has stored it.
  Outcome swap(const Record& from, const Record& wanted, Time deadline) const;
  /// Removes the record and the properties above, when the cluster no longer has the database.
  Result<void> remove(Time deadline) const;

  Result<std::vector<std::string>> members(Time deadline) const;
  std::map<std::string, Notice> notices(Time deadline) const;
  /// Has the cluster manager probe the database on that node, by deleting the results of its earlier operations there.
  Result<void> have_probed(const std::string& node, Time deadline) const;
  std::map<std::string, Trouble> troubles(Time deadline) const;
  Result<void> publish(const Notice& notice, Time deadline) const;
  Result<void> publish(const std::optional<Trouble>& trouble, Time deadline) const;
  /// Returns whether a majority has stored each write that was answered: crmd with three or more votes.
  bool majority(Time deadline) const;
  /// Returns whether the cluster fences lost nodes before it recovers their resources.
  bool fencing(Time deadline) const;
  /// Returns whether the cluster has fenced the node since it was last seen (seconds since 1970), and the node is not
  /// back.
  bool fenced(const std::string& node, std::int64_t last_seen_s, Time deadline) const;

 private:
  std::string mode(Time deadline) const;
  Outcome create(const Record& wanted, Time deadline) const;
  std::string notice_name() const { return notice_attribute(resource_); }

  const agents::Environment& env_;
  Log& log_;
  agents::Attributes attributes_;
  std::string resource_;
  mutable std::optional<std::string> mode_;  // cached at mode_at_: it rarely changes, and asking runs a program
  mutable Time mode_at_{};
};

/// Returns a snapshot of all of this.
SeenCluster look_at_cluster(const SharedRecord& shared, const OwnCopy& own, Time deadline);

}  // namespace systole::mysql
