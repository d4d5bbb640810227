// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster's copy of the record, and what else the protocol needs from the cluster: its members, the notices of the
// other helpers, and whether a majority stores each write. Uses the command-line tools of Pacemaker and Systole.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agents/kit/attributes.hpp"
#include "agents/mysql/failover/sync_coordinator.hpp"
#include "agents/mysql/failover/takeover.hpp"
#include "agents/mysql/record/own_copy.hpp"
#include "common/log/log.hpp"

namespace systole::mysql {

/// Returns the name of the property with the primary's address and log position (Takeover in binlog/coordinates.hpp).
std::string primary_property(std::string_view resource);
/// Whether scheduled events run on the primary: "on" or "off".
std::string events_property(std::string_view resource);

/// What can prove that a silent node is out.
struct Safeguards {
  bool majority = false;  // a majority has stored each write that was answered: crmd with three or more votes
  bool fencing = false;   // the cluster fences lost nodes before it recovers their resources
  bool any() const { return majority || fencing; }
};

class SharedRecord {
 public:
  /// `env` and `log` must outlive this object.
  SharedRecord(const Environment& env, Log& log, std::string resource);

  /// Returns a record that does not exist() if the cluster has none. Error invalid: the property holds no valid record.
  Result<Record> read(Time deadline) const;
  /// Replaces the cluster's record if it is equal to `from` at that moment, else returns `refused`. `done` means that
  /// the cluster has accepted it, and where Safeguards::majority is true, that a majority has stored it.
  Outcome swap(const Record& from, const Record& wanted, Time deadline) const;
  /// Removes the record and the properties above, when the cluster no longer has the database.
  Result<void> remove(Time deadline) const;

  Result<std::vector<std::string>> members(Time deadline) const;
  Result<std::map<std::string, Notice>> notices(Time deadline) const;
  /// Has the cluster manager probe the database on that node, by deleting the results of its earlier operations there.
  Result<void> have_probed(const std::string& node, Time deadline) const;
  /// Returns the record with the notices and faults of all nodes.
  Result<DatabaseFacts> facts(const Record& record, Time deadline) const;
  Result<void> publish(const Notice& notice, Time deadline) const;
  Result<void> withdraw_notice(Time deadline) const;
  Result<void> publish(const std::optional<Fault>& fault, Time deadline) const;
  /// Asking runs a program, so an answer is used for a while. That there are none makes silence count as evidence, so
  /// this answer expires sooner, and as soon as members() sees a change.
  Result<Safeguards> safeguards(Time deadline) const;
  /// Returns whether the cluster has fenced the node since it was last seen (seconds since 1970), and the node is not
  /// back.
  Result<bool> fenced(const std::string& node, std::int64_t last_seen_s, Time deadline) const;

 private:
  Result<Safeguards> ask_safeguards(Time deadline) const;
  Outcome create(const Record& wanted, Time deadline) const;
  std::string notice_name() const { return notice_attribute(resource_); }

  const Environment& env_;
  Log& log_;
  agents::Attributes attributes_;
  std::string resource_;
  mutable Safeguards safeguards_;
  mutable Time safeguards_until_{};
  mutable std::vector<std::string> members_;  // the last answer
};

/// Returns a snapshot of all of this. The agent also notes which members it has seen; a command that shows them does
/// not.
enum class Asker { agent, command };
SeenCluster check_cluster(const SharedRecord& shared, const OwnCopy& own, Time deadline, Asker asker = Asker::agent);

}  // namespace systole::mysql
