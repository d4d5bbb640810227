// SPDX-License-Identifier: GPL-2.0-or-later
// Finds properties of a server that make replication less safe than it seems, and the statements that cure them. The
// agent asks over its own connection, and `systole mysql check` and `create` through the client program.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/protocol/findings.hpp"
#include "agents/mysql/server/settings.hpp"
#include "agents/mysql/sql/dialect.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// How many items of a list a sentence names.
inline constexpr std::size_t named_max = 5;
/// Returns "a, b" or "a, … and more".
std::string named(std::vector<std::string> answers);

using Rows = std::vector<std::vector<std::string>>;

struct CheckedServer {
  /// Runs a query by the deadline, in a session that has run Phrase::prepare_checks.
  std::function<Result<Rows>(const std::string& query, Deadline)> ask;
  Dialect dialect;
  Deadline deadline;                         // for all checks together
  std::vector<std::string> own_users = {};   // these may write in spite of read_only
  std::size_t subjects_max = named_max + 1;  // a check ends when it has found so many tables or accounts
  bool opens_myisam = false;                 // also find the MyISAM and Aria tables that will need a key in InnoDB
  std::string replication_user = {};         // with which the other nodes read the binary log
};
std::vector<std::string> own_users(const Settings& settings);

/// An account or a role that can write in spite of read_only.
struct PrivilegedAccount {
  std::string user, host;
  std::string cure;  // the statement that takes this privilege away
  bool is_role() const { return host.empty(); }
};
/// Leaves out the session's own, and CheckedServer::own_users, except for a root that can log in from a whole network.
Result<std::vector<PrivilegedAccount>> privileged_accounts(const CheckedServer& server);

enum class Checks {
  all,
  before_setup,  // without the settings that `systole mysql create` corrects
  serious,       // of tables, which the status shows
};
/// Each check that fails or does not end in time has a finding with Severity::unknown.
std::vector<Finding> run_checks(const CheckedServer& server, Checks which);

/// Counts the accounts that are restricted to a host name. If there are none, the server need not ask DNS for the names
/// of its clients.
std::string host_names_question();

// The rules, which are pure.

/// Errant transactions can be rolled back only from complete rows.
std::optional<Finding> judge_row_images(std::string_view format, std::string_view row_image);
inline constexpr std::uint64_t expiry_advised_s = 7 * 86'400;
/// 0 means that binary logs never expire.
std::optional<Finding> judge_log_expiry(std::uint64_t seconds, const Dialect& dialect);
/// Whether accounts with SUPER can write in spite of read_only, as before MariaDB 10.11.
bool super_is_free(const Version& version);

struct TableDefinition {
  struct Column {
    std::string name;
    bool is_key = false;  // part of the primary key, or of a unique NOT NULL key that serves as one
    bool is_auto_increment = false, is_generated = false;
    bool is_invisible = false;
    bool is_text = false;  // neither a number nor a time, so that different values can sort as equal
  };
  std::string schema, name;
  std::vector<Column> columns = {};
  bool is_partitioned = false, is_versioned = false;
};
/// Returns nullopt if the table needs no key. A system-versioned table gets no statement, because the server cannot
/// number its rows. The statements also complete a cure that was interrupted.
std::optional<Cure> cure_for_keyless(const TableDefinition& table, const Dialect& dialect);

/// Returns statements with the same effect that are safe to show and to paste. Any user of the database can choose a
/// name with control characters or backslashes, which a terminal or the client would interpret.
std::vector<std::string> safe_to_paste(const std::string& statement);

}  // namespace systole::mysql
