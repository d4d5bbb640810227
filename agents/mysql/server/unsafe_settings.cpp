// SPDX-License-Identifier: GPL-2.0-or-later
// docs/reference/mysql-configuration.md documents this table.
#include "agents/mysql/server/unsafe_settings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/variables.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr std::string_view
    filtered = "a replica would leave out acknowledged writes, and they would be lost with the primary",
    unlogged = "writes that are not in the binary log reach no replica and are lost with the primary",
    ignored = "a replica would skip changes of rows that it does not have, and continue with other data",
    unflushed = "a power failure could remove acknowledged writes from this server",
    unshared = "the primary would acknowledge writes that no replica has",
    truncated = "a replica would truncate values to fit its columns if they differ from the primary's",
    by_statement = "a statement can have another result on the replica (UUID(), LIMIT without ORDER BY, triggers)",
    other_engine = "tables with other engines can differ after a crash, and a replica would use its own default",
    too_long = "a replica would stop at a large row that the primary has accepted",
    unacknowledged = "a replica that is behind would stop acknowledging, and all writers would wait",
    never_purged = "relay logs would fill a replica's disk",
    not_found = "the agent must flush and repair this file, or a replica cannot take over after a power failure",
    unseen = "the agent could not see the sessions and locks that hold up a failover",
    read_early = "clients would read writes that can still be lost";
constexpr std::string_view longest_wait = "9223372036854775807";  // commit_wait_ms

constexpr std::array guarded{
    GuardedSetting{"replicate-do-db", AtStart::refused, false, "", filtered},
    GuardedSetting{"replicate-ignore-db", AtStart::refused, false, "", filtered},
    GuardedSetting{"replicate-do-table", AtStart::refused, false, "", filtered},
    GuardedSetting{"replicate-ignore-table", AtStart::refused, false, "", filtered},
    GuardedSetting{"replicate-wild-do-table", AtStart::refused, false, "", filtered},
    GuardedSetting{"replicate-wild-ignore-table", AtStart::refused, false, "", filtered},
    GuardedSetting{"replicate-rewrite-db", AtStart::refused, false, "", filtered},
    GuardedSetting{"binlog-do-db", AtStart::refused, false, "", unlogged},
    GuardedSetting{"binlog-ignore-db", AtStart::refused, false, "", unlogged},

    GuardedSetting{"replicate-events-marked-for-skip", AtStart::overruled, false, "REPLICATE", filtered},
    GuardedSetting{"slave-skip-errors", AtStart::overruled, false, "OFF", ignored},
    GuardedSetting{"slave-exec-mode", AtStart::overruled, true, "STRICT", ignored},
    GuardedSetting{"slave-type-conversions", AtStart::overruled, true, "", truncated},
    GuardedSetting{"slave-run-triggers-for-rbr", AtStart::overruled, true, "NO",
                   "a replica would apply the changes of triggers twice"},
    GuardedSetting{"gtid-domain-id", AtStart::overruled, true, "0", "a replica applies different domains in any order"},
    GuardedSetting{"binlog-format", AtStart::overruled, true, "ROW", by_statement},
    GuardedSetting{"default-storage-engine", AtStart::overruled, true, "InnoDB", other_engine},
    GuardedSetting{"relay-log-purge", AtStart::overruled, false, "ON", never_purged},
    GuardedSetting{"relay-log-space-limit", AtStart::overruled, false, "0", unacknowledged},
    GuardedSetting{"read-binlog-speed-limit", AtStart::overruled, false, "0",
                   "the replica's limit would slow down all writers of the primary"},
    GuardedSetting{"slave-max-statement-time", AtStart::overruled, false, "0",
                   "a replica and a restore would stop at a long statement that the primary has completed", true},
    GuardedSetting{"slave-max-allowed-packet", AtStart::overruled, false, "1G", too_long},
    GuardedSetting{"master-info-file", AtStart::overruled, false, "master.info", not_found},
    GuardedSetting{"relay-log-info-file", AtStart::overruled, false, "relay-log.info", not_found},

    GuardedSetting{"sync-binlog", AtStart::fixed, true, "1", unflushed},
    GuardedSetting{"innodb-flush-log-at-trx-commit", AtStart::fixed, true, "1", unflushed},
    GuardedSetting{"gtid-strict-mode", AtStart::fixed, true, "1",
                   "a replica that a client wrote to would continue with other data"},
    GuardedSetting{"rpl-semi-sync-master-wait-point", AtStart::fixed, true, "AFTER_SYNC", read_early},
    GuardedSetting{"rpl-semi-sync-master-wait-no-slave", AtStart::fixed, true, "1", unshared},
    GuardedSetting{"rpl-semi-sync-master-timeout", AtStart::fixed, true, longest_wait, unshared},
};

// MySQL has the same refused options.
constexpr std::array guarded_on_mysql{
    GuardedSetting{"replica-skip-errors", AtStart::overruled, false, "OFF", ignored},
    GuardedSetting{"replica-exec-mode", AtStart::overruled, true, "STRICT", ignored},
    GuardedSetting{"replica-type-conversions", AtStart::overruled, true, "", truncated},
    GuardedSetting{"replica-preserve-commit-order", AtStart::overruled, false, "ON",
                   "a replica could show a transaction without those before it"},
    GuardedSetting{"relay-log-recovery", AtStart::overruled, false, "OFF",
                   "a replica's start would delete acknowledged writes"},
    GuardedSetting{"binlog-format", AtStart::overruled, true, "ROW", by_statement},
    GuardedSetting{"offline-mode", AtStart::overruled, true, "0",
                   "neither clients nor replicas could log in; use 'systole standby' instead"},
    GuardedSetting{"binlog-error-action", AtStart::overruled, true, "ABORT_SERVER", unlogged},
    GuardedSetting{"default-storage-engine", AtStart::overruled, true, "InnoDB", other_engine},
    GuardedSetting{"relay-log-purge", AtStart::overruled, false, "ON", never_purged},
    GuardedSetting{"relay-log-space-limit", AtStart::overruled, false, "0", unacknowledged},
    GuardedSetting{"replica-max-allowed-packet", AtStart::overruled, false, "1G", too_long},
    GuardedSetting{"performance-schema-max-thread-classes", AtStart::overruled, false, "100", unseen},
    GuardedSetting{"performance-schema-max-stage-classes", AtStart::overruled, false, "175", unseen},
    GuardedSetting{"performance-schema-max-thread-instances", AtStart::overruled, false, "-1", unseen},
    GuardedSetting{"performance-schema-max-metadata-locks", AtStart::overruled, false, "-1", unseen},

    GuardedSetting{"sync-binlog", AtStart::fixed, true, "1", unflushed},
    GuardedSetting{"innodb-flush-log-at-trx-commit", AtStart::fixed, true, "1", unflushed},
    GuardedSetting{"rpl-semi-sync-source-wait-point", AtStart::fixed, true, "AFTER_SYNC", read_early},
    GuardedSetting{"rpl-semi-sync-source-wait-no-replica", AtStart::fixed, true, "1", unshared},
    GuardedSetting{"rpl-semi-sync-source-wait-for-replica-count", AtStart::fixed, true, "1",
                   "commits would wait for ever, because only one replica acknowledges"},
    GuardedSetting{"rpl-semi-sync-source-timeout", AtStart::fixed, true, longest_wait, unshared},
    GuardedSetting{"thread-pool-max-transactions-limit", AtStart::overruled, true, "0",
                   "the agent's statements would queue behind the commits that it must release", true},
};

struct Filter {
  std::string_view column, name;
};
constexpr std::array filters{
    Filter{"Replicate_Do_DB", "replicate-do-db"},
    Filter{"Replicate_Ignore_DB", "replicate-ignore-db"},
    Filter{"Replicate_Do_Table", "replicate-do-table"},
    Filter{"Replicate_Ignore_Table", "replicate-ignore-table"},
    Filter{"Replicate_Wild_Do_Table", "replicate-wild-do-table"},
    Filter{"Replicate_Wild_Ignore_Table", "replicate-wild-ignore-table"},
    Filter{"Replicate_Rewrite_DB", "replicate-rewrite-db"},
    Filter{"Replicate_Ignore_Server_Ids", "IGNORE_SERVER_IDS"},
    Filter{"Replicate_Do_Domain_Ids", "DO_DOMAIN_IDS"},
    Filter{"Replicate_Ignore_Domain_Ids", "IGNORE_DOMAIN_IDS"},
};

/// This variable can only be changed while replication is stopped, so it cannot be set back without an interruption.
constexpr std::string_view skips_marked = "replicate_events_marked_for_skip";

/// A status variable of MySQL. A statement changes it, and the effect outlasts a restart.
constexpr std::string_view logs_redo = "innodb_redo_log_enabled";

std::string variable_of(const GuardedSetting& setting) {
  std::string name(setting.option);
  std::ranges::replace(name, '-', '_');
  return name;
}

bool is_number(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
}

/// Normalizes switches and sizes, which can be written in several ways.
std::string plain(std::string_view value) {
  const std::string word = lower(trim(value));
  if (word == "on" || word == "yes" || word == "true") return "1";
  if (word == "off" || word == "no" || word == "false") return "0";
  return word.empty() ? word : plain_number(word).value_or(word);
}

}  // namespace

std::span<const GuardedSetting> guarded_settings(Product product) {
  if (product == Product::mysql) return guarded_on_mysql;
  return guarded;
}

bool is_guarded_variable(std::string_view name) {
  return std::ranges::count(guarded, name, variable_of) + std::ranges::count(guarded_on_mysql, name, variable_of) > 0;
}

std::vector<std::string> overruling_options(Product product) {
  std::vector<std::string> all;
  for (const GuardedSetting& setting : guarded_settings(product))
    if (setting.at_start == AtStart::overruled)
      all.push_back(fmt::format("--{}{}={}", setting.is_optional ? "loose-" : "", setting.option, setting.wanted));
  return all;
}

std::vector<std::string> overruled_options(const std::vector<std::string>& options, Product product) {
  std::vector<std::string> all;
  for (const GuardedSetting& setting : guarded_settings(product)) {
    if (setting.at_start != AtStart::overruled) continue;
    auto value = option_value(options, setting.option);
    if (!value && setting.option.starts_with("replica-"))  // MySQL still accepts the former name
      value = option_value(options, "slave" + std::string(setting.option.substr(setting.option.find('-'))));
    if (value && plain(*value) != plain(setting.wanted))
      all.push_back(fmt::format("{}={} in the server's configuration is overridden with '{}': {}", setting.option,
                                *value, setting.wanted, setting.why));
  }
  return all;
}

std::string kept_columns(Product product, bool with_plugins) {
  std::vector<std::string> all;
  if (product == Product::mariadb) all.push_back(fmt::format("@@global.{0} AS {0}", skips_marked));
  for (const GuardedSetting& setting : guarded_settings(product))
    if (setting.kept && (with_plugins || !setting.is_optional))
      all.push_back(fmt::format("@@global.{0} AS {0}", variable_of(setting)));
  return join(all, ", ");
}

std::vector<Change> changes_in(const Cells& row, Product product) {
  std::vector<Change> all;
  for (const GuardedSetting& setting : guarded_settings(product)) {
    if (!setting.kept) continue;
    const std::string variable = variable_of(setting), found = row(variable);
    // An empty value is right for slave_type_conversions; any other variable was not reported.
    if (found.empty() || plain(found) == plain(setting.wanted)) continue;
    all.push_back({.variable = variable, .found = found, .wanted = std::string(setting.wanted), .why = setting.why});
  }
  if (row(logs_redo) == "OFF")
    all.push_back({std::string(logs_redo), "OFF", "ON", "a crash would destroy this database"});
  return all;
}

std::string undoing(const Change& change) {
  if (change.variable == logs_redo) return "ALTER INSTANCE ENABLE INNODB REDO_LOG";
  return is_number(change.wanted) ? fmt::format("SET GLOBAL {}={}", change.variable, change.wanted)
                                  : fmt::format("SET GLOBAL {}='{}'", change.variable, change.wanted);
}

std::string gap_in(const Cells& row) {
  for (const Filter& filter : filters)
    if (const std::string value = row(filter.column); !value.empty())
      return fmt::format("the replication filter {}={} leaves out writes of the primary", filter.name, value);
  if (const std::string value = row(skips_marked); !value.empty() && plain(value) != "replicate")
    return fmt::format("{}={} leaves out writes of the primary", skips_marked, value);
  if (const std::string skip = row("Skip_Counter"); !skip.empty() && skip != "0")
    return fmt::format("sql_slave_skip_counter={} leaves out writes of the primary", skip);
  const std::string connection = row("Connection_name") + row("Channel_Name");
  const bool runs = row("Slave_IO_Running") + row("Replica_IO_Running") != "No" ||
                    row("Slave_SQL_Running") + row("Replica_SQL_Running") != "No";
  if (!connection.empty() && runs)
    return fmt::format("the replication connection '{}' brings data that the primary does not have", connection);
  return {};
}

}  // namespace systole::mysql
