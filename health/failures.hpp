// SPDX-License-Identifier: GPL-2.0-or-later
// Describes failed operations, with the agent's reason. A failure stays in the history until it is cleaned up, even if
// the resource was stopped or moved since.
#pragma once

#include <string>
#include <vector>

#include "cib/model/configuration.hpp"
#include "cib/model/status.hpp"

namespace systole::health {

/// The class of an exit reason, as the agent has stated it with a prefix from agents/mysql/protocol/exit_reasons.hpp.
enum class Cause {
  other,
  planned_restart,  // a database restarts with its new copy
  postponed,        // a database is promoted as soon as its server is ready
  not_joined,       // `systole mysql join` has not been run on the node
  disk_full,
  disk_missing,
  refused_to_start,  // a database server gave up, for example because of an invalid option or a damaged file
};
Cause cause_of(std::string_view exit_reason);

struct Failure {
  std::string resource, node, operation;
  std::string when, why;  // " at 10:35:40", "access denied for root"
  std::string text;       // "db could not be started on n1 at 10:35:40: access denied for root"
  Cause cause = Cause::other;
  bool was_not_running = false;
  bool lasts = false;  // it is still the latest result of its operation
};
/// Returns the failures of resources with a fail count, and failed probes after which nothing was done. Of a resource
/// that was deleted, or that ACLs hide, only a failed stop counts. Those older than a day at `now_s` include the date.
std::vector<Failure> failures_in(const cib::Configuration& configuration, const cib::Status& status,
                                 std::int64_t now_s);

/// What an agent reports for a running resource. A later report with the same exit code does not replace it, so the
/// reason may be outdated.
struct Complaint {
  std::string resource, node;
  std::string text;  // "db on n1 since 10:35:40: access denied for root"
  Cause cause = Cause::other;
};
std::vector<Complaint> complaints_in(const cib::Status& status, std::int64_t now_s);

/// Returns " at 10:35:40", with the date if that is more than a day away; "" for 0.
std::string clock_words(std::int64_t time_s, std::int64_t now_s);

/// The same with " since" instead of " at".
std::string since_words(std::int64_t time_s, std::int64_t now_s);

}  // namespace systole::health
