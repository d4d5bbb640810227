// SPDX-License-Identifier: GPL-2.0-or-later
// The primary record during an operation of the agent: what the operation must know about it, and how it changes it.
#pragma once

#include <string>

#include "agents/kit/agent.hpp"
#include "agents/mysql/record/own_copy.hpp"
#include "agents/mysql/record/shared_record.hpp"
#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

/// Asks the cluster, see durability_in_force().
Durability durability_of(const Settings& settings, const SharedRecord& shared, Time deadline);

/// Reads the present state from the cluster and this node. Returns an error if this node's copy of the record is
/// damaged.
Result<PromotionFacts> promotion_facts_now(agents::Call& call, const Settings& settings, const std::string& self,
                                           Time deadline);

/// Replaces `from` by `wanted` in the cluster. Errc::refused: another node has changed the record. Errc::timeout: the
/// result is unknown. To resolve it, write `wanted` again; reading is not enough.
Result<void> share_record(const SharedRecord& shared, const Record& from, const Record& wanted, Time deadline);

/// Writes this node's copy of the record. If the history was rewound since the last copy, it first marks the database
/// as incomplete, because afterwards nothing shows that.
Result<void> keep_own(const OwnCopy& own, const Settings& settings, const std::string& self, const Record& record);

/// If this node has_forgotten(), and its running database was the primary under a newer record than `shared`, that
/// record becomes its copy again. Returns the copy as it is afterwards.
Result<Record> recover_own(const OwnCopy& own, const Settings& settings, const std::string& self, const Record& shared,
                           Deadline deadline);

/// What the operation start must know.
struct StartPlan {
  Record record = {};     // the newest known record
  bool cut_tail = false;  // another node replaced this one as the primary: remove unacknowledged transactions
  // It was replaced while it was the primary alone. Crash recovery must not remove anything then, because it cannot
  // tell the last acknowledged transactions from others; the rejoin saves them.
  bool was_alone = false;
  bool in_sync = false;         // this is the in-sync replica: it acknowledges from the beginning
  bool sync_relay_log = false;  // it acknowledges only what is on its disk
};
Result<StartPlan> plan_start(agents::Call& call, const Settings& settings, const std::string& self, Time deadline);

/// Publishes that no server runs here, with the version of this node's record, which is evidence for the others. A node
/// that cannot read its record, or has_forgotten() it, publishes nothing. If the last notice may have a doubt and
/// cannot be read, it stays.
void publish_down(agents::Call& call, const Settings& settings, const std::string& self, Time deadline);

/// Returns whether this node's last notice has a doubt that the next one must repeat.
Result<bool> still_doubts(const SharedRecord& shared, const Record& own, const std::string& self, Time deadline);

/// Removes this node as the in-sync replica from the record, before its server is stopped on purpose. Then the primary
/// does not wait for it. This is done only while the primary is a member and serves; otherwise this node may have to
/// take over.
void give_up_place_before_stop(agents::Call& call, const Settings& settings, const std::string& self, Time deadline);

/// Does the same where the server is not running, if commits wait for it. It may have been stopped while there was no
/// primary, or just before the primary recorded it as in sync.
void give_up_awaited_place(agents::Call& call, const Settings& settings, const std::string& self, Time deadline);

}  // namespace systole::mysql
