// SPDX-License-Identifier: GPL-2.0-or-later
// Reads and changes the copies of the primary record, and gathers the evidence that goes with them. The order of the
// writes matters: a replica leaves sync on its disk first, and a report never shows less than the disk has.
#pragma once

#include <string>

#include "agents/mysql/protocol/ports.hpp"

namespace systole::mysql {

/// The agent notes which members it has seen; a command that only shows them does not.
enum class Asker { agent, command };
/// Returns the state of the cluster. What could not be read is absent.
ClusterView check_cluster(const Manager& manager, const NodeState& state, Time deadline, Asker asker = Asker::agent);

/// Lifts the bans of the other nodes on which no server is known to run. One that has stepped aside for a promotion,
/// or was stopped for a restart, may still have one, and nothing else ends that for certain. Its stop may also have
/// failed to replace its report.
void let_stopped_nodes_return(const Instance& instance, const std::map<std::string, Report>& reports, Time deadline);

/// Returns the record with the reports of all nodes, except those that are outdated.
Result<DatabaseFacts> facts_with(const Manager& manager, const std::string& self, const Record& record, Time deadline);

/// Asks the manager if necessary, see durability_in_force().
Durability durability_of(const Instance& instance, Time deadline);

/// Reads all that may_promote() needs. `promoted` are the nodes that the manager runs as primaries. Fails if this
/// node's copy of the record is damaged.
Result<PromotionFacts> promotion_facts_now(const Instance& instance, const std::vector<std::string>& promoted,
                                           Time deadline);

/// Replaces `from` by `wanted` in the cluster. errc::conflict: another node has changed the record. Errc::timeout: the
/// result is unknown. To resolve it, write `wanted` again; reading is not enough.
Result<void> share_record(const Manager& manager, const Record& from, const Record& wanted, Time deadline);

/// Writes this node's copy of the record. If the history was rewound since the last copy, it first marks the database
/// as incomplete, because afterwards nothing shows that.
Result<void> keep_own(const Instance& instance, const Record& record);

/// If this node has_forgotten(), and its running database was the primary under a newer record than `shared`, that
/// record becomes its copy again. Returns the copy as it is afterwards.
Result<Record> recover_own(const Instance& instance, const Record& shared, Time deadline);

/// Returns whether this node's copy names it as the primary, and the cluster's record is not newer or cannot be read.
/// Then its data is authoritative, even if the cluster has demoted it. True if this node's copy cannot be read.
bool has_authoritative_data(const Instance& instance, Time deadline);

/// Removes what others have set up to replicate into this server, so that nothing takes it for the cluster's writes.
/// The default connection stays unless this node's copy names it as the primary: the relay log of a replica, even of a
/// writable one, can have acknowledged writes. So does one to `successor`, see primary_to_follow(), because a server
/// can follow although its node cannot store the new record.
Result<void> remove_outside_sources(const Instance& instance, const Result<std::string>& successor, Time deadline);

/// Returns NodeState::operator_confirmed(). If the primary that it calls dead accepts writes, it is withdrawn instead:
/// the record may stay the same for months, and it would then promote an outdated database.
std::optional<Record> valid_confirmation(const Instance& instance, const std::string& identity, Time deadline);

/// Returns whether this node's last report has sync_unproven, and the next one must repeat it.
Result<bool> is_still_unproven(const Instance& instance, const Record& own, Time deadline);

/// Publishes that no server runs here, with the version of this node's record, which is evidence for the others. A node
/// that cannot read its record, or has_forgotten() it, publishes nothing. If the last report may say sync_unproven and
/// cannot be read, it stays.
void publish_down(const Instance& instance, Time deadline);

enum class WhenToLeave {
  primary_serves,  // before the server is stopped on purpose, so that the primary does not wait for it
  commits_wait,    // it may have been stopped while there was no primary, or just before it was recorded as in sync
};
/// Removes this node as the in-sync replica from the record. It stays there without a serving primary, because it may
/// have to take over, unless the primary reports that it must not. `confirms` is asked last whether the primary really
/// serves.
void leave_sync(const Instance& instance, WhenToLeave when, Time deadline,
                const std::function<bool(const std::string& primary)>& confirms = {});
/// Asks the primary's server, because its report outlives its machine by the deadtime. A replica that left sync then
/// could not take over.
bool is_serving(const Instance& instance, const std::string& primary, Time deadline);

/// Returns false if the members are unknown. The answer may save a wait, but does not prove that the node is off.
bool has_left_cluster(const Instance& instance, const std::string& node, Time deadline);

}  // namespace systole::mysql
