// SPDX-License-Identifier: GPL-2.0-or-later
// The decisions of a restore (ADR 81). Pure.
#pragma once

#include "agents/mysql/policy/requests.hpp"

namespace systole::mysql {

/// The subject of the request. Without AdminRequest::skips_checks, the job only answers with the plan.
struct RestoreOrder {
  std::string from = {}, until = {}, skipped = {}, table = {}, copy = {};  // the command's options
  std::string state = {};                                                  // the History that the plan has shown
  std::string rewinds = {};                                                // of the primary record at that time
  std::string identity = {};  // of the restored database, when that is complete
  std::string epoch = {};     // of the record in it. On new machines, that is ahead of the cluster's
  std::string dropped = {};   // where the dropped writes are; set before the record is changed
  std::string answer = {};    // the plan, the result, or why it has failed
  std::string given_up = {};  // offline nodes, separated by blanks, which the administrator has confirmed to stay off
  bool operator==(const RestoreOrder&) const = default;
};
/// Returns one word.
std::string to_string(const RestoreOrder& order);
std::optional<RestoreOrder> parse_restore_order(std::string_view word);

/// Returns AdminRequest::by of the restore for which this node must not be the primary now, or "". The primary is the
/// last to give way, so that no replica is promoted in its place.
std::string closing_restore(const std::map<std::string, Report>& reports, bool is_primary, std::int64_t now_s);
/// Fails if a node that the record names may acknowledge writes without this node's knowledge.
Result<void> check_accounted_for(const ClusterView& cluster, const RestoreOrder& order);
/// Returns the record that decides the restore, or why it must not replace the cluster's yet.
Result<Record> restored_record(const ClusterView& cluster, const AdminRequest& request, const RestoreOrder& order);

}  // namespace systole::mysql
