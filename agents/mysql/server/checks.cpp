// SPDX-License-Identifier: GPL-2.0-or-later
// The queries read only the definitions of tables, and count the rows of InnoDB tables without a key, up to a limit.
// TABLE_ROWS would not do: it can be stale for a day, and MariaDB opens every table for it. A replica that opens a
// MEMORY table even logs a transaction of its own.
#include "agents/mysql/server/checks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/protocol/report.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

using Findings = std::vector<Finding>;

constexpr std::string_view of_users =
    "TABLE_SCHEMA NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";
constexpr std::uint64_t day_s = 86'400, expiry_min_s = 3 * day_s;
constexpr std::size_t counted_max = 10'000, counted_at_once = 25;

std::string quoted_table(std::string_view schema, std::string_view name) {
  return sql_identifier(schema) + "." + sql_identifier(name);
}

/// The server itself ends the query at the deadline. Each row of the answer has `width` cells.
Result<Rows> select_rows(const CheckedServer& server, const std::string& query, std::size_t width) {
  const auto left = std::chrono::floor<std::chrono::milliseconds>(server.deadline.left());
  if (left <= 0ms) return Error{Errc::timeout, "the time limit was reached"};
  auto rows = server.ask(server.dialect.bounded(query, left), Deadline(server.deadline.at() + 500ms));
  if (rows && std::ranges::any_of(*rows, [&](const auto& row) { return row.size() != width; }))
    return Error{Errc::invalid, "the server's answer is not valid"};
  return rows;
}

Result<std::vector<std::string>> select_row(const CheckedServer& server, const std::string& query, std::size_t width) {
  const auto rows = select_rows(server, query, width);
  if (!rows) return rows.error();
  if (rows->size() != 1) return Error{Errc::invalid, "the server's answer is not valid"};
  return rows->front();
}

/// information_schema silently leaves out what the account must not see.
Result<Rows> select_from_catalog(const CheckedServer& server, const std::string& query, std::size_t width) {
  if (const auto sees = select_rows(server, "SELECT 1 FROM mysql.db LIMIT 0", 1); !sees) return sees;
  return select_rows(server, fmt::format("{} LIMIT {}", query, counted_max + 1), width);
}

void add_subject(Finding& finding, std::string_view subject, const Cure& cure) {
  finding.subjects.push_back(without_controls(subject));
  if (!cure.statements.empty()) finding.cures.push_back(cure);
  for (const std::string& statement : cure.statements)
    for (std::string& each : safe_to_paste(statement)) finding.statements.push_back(std::move(each));
}

Result<void> check_row_images(const CheckedServer& server, Findings& all) {
  const auto row = select_row(server, "SELECT @@global.binlog_format, @@global.binlog_row_image", 2);
  if (!row) return row.error();
  if (const auto finding = judge_row_images((*row)[0], (*row)[1])) all.push_back(*finding);
  return {};
}

Result<void> check_log_expiry(const CheckedServer& server, Findings& all) {
  const auto row = select_row(server, fmt::format("SELECT {}", server.dialect[Phrase::log_expiry]), 1);
  if (!row) return row.error();
  const auto seconds = parse_int<std::uint64_t>(row->front());
  if (!seconds) return Error{Errc::invalid, fmt::format("'{}' is not a valid number of seconds", row->front())};
  if (const auto finding = judge_log_expiry(*seconds, server.dialect)) all.push_back(*finding);
  return {};
}

Result<void> check_host_names(const CheckedServer& server, Findings& all) {
  if (server.dialect.is_mysql()) return {};
  const auto row =
      select_row(server, fmt::format("SELECT @@global.skip_name_resolve + ({})", host_names_question()), 1);
  if (!row) return row.error();
  if (row->front() == "0")
    all.push_back({Check::host_names, Severity::note,
                   "the server looks up the host name of each client in DNS, although no account needs it: while no "
                   "DNS server answers, logins take seconds, also after a failover. Add skip-name-resolve to its "
                   "configuration"});
  return {};
}

Result<void> check_privileged_accounts(const CheckedServer& server, Findings& all) {
  const auto accounts = privileged_accounts(server);
  if (!accounts) return accounts.error();
  Finding finding{Check::privileged_accounts, Severity::serious, ""};
  for (const PrivilegedAccount& each : *accounts) {
    if (finding.subjects.size() == server.subjects_max) break;
    const std::string name =
        each.is_role() ? fmt::format("the role '{}'", each.user) : fmt::format("'{}'@'{}'", each.user, each.host);
    add_subject(finding, name,
                {fmt::format("keep {} from writing to a replica", name),
                 fmt::format("No client waits. Its new sessions can no longer write to a read-only server{}, or grant "
                             "ALL PRIVILEGES on *.*.",
                             super_is_free(server.dialect.version()) ? ", use SUPER" : ""),
                 {each.cure}});
  }
  finding.text = fmt::format("{}. Revoke READ_ONLY ADMIN{}, which ALL PRIVILEGES on *.* includes",
                             privileged_words(named(finding.subjects)),
                             super_is_free(server.dialect.version()) ? " and SUPER" : "");
  if (!finding.subjects.empty()) all.push_back(std::move(finding));
  return {};
}

Result<void> check_open_accounts(const CheckedServer& server, Findings& all) {
  const auto rows = select_rows(server,
                                fmt::format("SELECT CONCAT(User, '@', Host) FROM mysql.user WHERE {} AND Host NOT IN "
                                            "('localhost', '127.0.0.1', '::1') LIMIT {}",
                                            server.dialect[Phrase::is_open_account], server.subjects_max),
                                1);
  if (!rows) return rows.error();
  Finding finding{Check::open_accounts, Severity::note, ""};
  for (const auto& row : *rows) add_subject(finding, row.front(), {});
  finding.text = fmt::format(
      "these accounts have no password, and a server in the cluster is reachable from the network: {}. Give each a "
      "password, or drop it",
      named(finding.subjects));
  if (!rows->empty()) all.push_back(std::move(finding));
  return {};
}

/// An old dump can bring the replication position in another engine, too.
Result<void> check_engines(const CheckedServer& server, Findings& all) {
  const auto rows = select_from_catalog(
      server,
      fmt::format(
          "SELECT TABLE_SCHEMA, TABLE_NAME, IFNULL(ENGINE, ''), TABLE_TYPE FROM information_schema.TABLES WHERE "
          "({} OR TABLE_NAME = 'gtid_slave_pos') AND TABLE_TYPE NOT IN ('VIEW', 'TEMPORARY') AND IFNULL(ENGINE, '') "
          "NOT IN ('InnoDB', 'BLACKHOLE') ORDER "
          "BY ENGINE <> 'MEMORY', 1, 2",  // the status names only the first ones
          of_users),
      4);
  if (!rows) return rows.error();
  Finding finding{Check::engines, Severity::serious, ""};
  std::vector<std::string> unreadable;
  for (const auto& row : *rows) {
    const std::string name = row[0] + "." + row[1];
    // InnoDB refuses the row formats of other engines. The engine of a system-versioned table cannot be changed.
    const Cure cure{
        fmt::format("convert {} to InnoDB", name),
        "Writes to the table wait while it is rebuilt. Afterwards, ROLLBACK undoes them, and COUNT(*) must scan it.",
        {fmt::format("ALTER TABLE {} ENGINE=InnoDB ROW_FORMAT=DYNAMIC", quoted_table(row[0], row[1]))},
        row[0],
        row[1]};
    if (row[2].empty())
      unreadable.push_back(name);
    else if (finding.subjects.size() == server.subjects_max)
      continue;
    else if (has({"federated", "connect", "spider", "sphinx", "oqgraph", "s3", "mrg_myisam"}, lower(row[2])))
      add_subject(
          finding,
          fmt::format("{} ({}, its rows are elsewhere: a replica or a restore can write them again)", name, row[2]),
          {});
    else if (row[3] == "SYSTEM VERSIONED")
      add_subject(finding, fmt::format("{} ({}, system-versioned: dump and reload it)", name, row[2]), {});
    else if (row[2] == "MEMORY")
      add_subject(finding, name + " (MEMORY, updates stop a restarted replica)", cure);
    else
      add_subject(finding, fmt::format("{} ({})", name, row[2]), cure);
  }
  finding.text = uncovered_words(named(finding.subjects));
  if (!finding.subjects.empty()) all.push_back(std::move(finding));
  if (!unreadable.empty()) return Error{Errc::io, "the server cannot read " + named(unreadable)};
  return {};
}

Result<TableDefinition> read_definition(const CheckedServer& server, const std::string& schema,
                                        const std::string& name) {
  const std::string where =
      fmt::format("TABLE_SCHEMA = {} AND TABLE_NAME = {}", name_literal(schema), name_literal(name));
  const auto kind = select_row(server,
                               "SELECT CREATE_OPTIONS LIKE '%partitioned%', TABLE_TYPE = 'SYSTEM VERSIONED' FROM "
                               "information_schema.TABLES WHERE " +
                                   where,
                               2);
  if (!kind) return kind.error();
  const auto columns = select_rows(
      server,
      fmt::format(
          "SELECT COLUMN_NAME, COLUMN_KEY = 'PRI', EXTRA LIKE '%auto_increment%', EXTRA LIKE '% GENERATED%', "
          "EXTRA LIKE '%INVISIBLE%', COALESCE(NUMERIC_PRECISION, DATETIME_PRECISION) IS NULL AND DATA_TYPE <> 'date' "
          "FROM information_schema.COLUMNS WHERE {} ORDER BY ORDINAL_POSITION",
          where),
      6);
  if (!columns) return columns.error();
  if (columns->empty()) return Error{Errc::not_found, fmt::format("{}.{} has been dropped", schema, name)};
  TableDefinition table{schema, name, {}, (*kind)[0] == "1", (*kind)[1] == "1"};
  for (const auto& row : *columns)
    table.columns.push_back({row[0], row[1] == "1", row[2] == "1", row[3] == "1", row[4] == "1", row[5] == "1"});
  return table;
}

/// Adds those of the tables that are large and need a key. A table that cannot be read does not hide the others.
Result<void> add_large_tables(const CheckedServer& server, std::span<const Rows::value_type> tables, Finding& finding) {
  std::vector<std::string> cells;
  for (const auto& table : tables)
    cells.push_back(fmt::format("IFNULL((SELECT 1 FROM {} {} LIMIT {}, 1), 0) AS c{}", quoted_table(table[0], table[1]),
                                never_a_view, large_table_rows - 1, cells.size()));
  const auto is_large = select_row(server, "SELECT " + join(cells, ", "), cells.size());
  if (!is_large && (tables.size() == 1 || server.deadline.over())) return is_large.error();
  Result<void> outcome;
  for (std::size_t i = 0; i < tables.size() && finding.subjects.size() < server.subjects_max; ++i) {
    if (!is_large) {
      if (const auto added = add_large_tables(server, tables.subspan(i, 1), finding); !added) outcome = added;
      continue;
    }
    if ((*is_large)[i] == "0") continue;
    const auto table = read_definition(server, tables[i][0], tables[i][1]);
    if (!table) outcome = table.error();
    if (const auto cure = table ? cure_for_keyless(*table, server.dialect) : std::nullopt)
      add_subject(finding,
                  fmt::format("{}.{}{}", table->schema, table->name,
                              cure->statements.empty() ? " (system-versioned: choose a key from its columns)" : ""),
                  *cure);
  }
  return outcome;
}

Result<void> check_keys(const CheckedServer& server, Findings& all) {
  // A join of these tables would take quadratic time on MariaDB, which also ignores the case of names unless they are
  // binary. COLUMN_KEY is PRI for a unique NOT NULL key, too, if that serves as the primary key.
  const auto tables = select_from_catalog(
      server,
      fmt::format("SELECT s, t FROM (SELECT {0}, 0 AS keyed FROM information_schema.TABLES WHERE {1} AND ENGINE IN "
                  "('InnoDB'{2}) AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED') UNION ALL SELECT {0}, 1 FROM "
                  "information_schema.COLUMNS WHERE {1} AND COLUMN_KEY = 'PRI') AS u GROUP BY s, t HAVING MAX(keyed) = "
                  "0 ORDER BY s, t",
                  "CAST(TABLE_SCHEMA AS BINARY) AS s, CAST(TABLE_NAME AS BINARY) AS t", of_users,
                  server.opens_myisam ? ", 'MyISAM', 'Aria'" : ""),
      2);
  if (!tables) return tables.error();
  Finding finding{Check::keys, Severity::serious, ""};
  Result<void> outcome;
  if (tables->size() > counted_max)
    outcome = Error{Errc::too_big, fmt::format("more than {} tables have none", counted_max)};
  for (std::span rest(*tables); !rest.empty() && finding.subjects.size() < server.subjects_max;) {
    const auto some = rest.first(std::min(rest.size(), counted_at_once));
    if (const auto added = add_large_tables(server, some, finding); !added) outcome = added;
    rest = rest.subspan(some.size());
  }
  finding.text = keyless_words(named(finding.subjects));
  if (std::ranges::any_of(finding.cures, &Cure::adds_counter))
    finding.text += ". With the new column, an INSERT into such a table changes LAST_INSERT_ID()";
  if (!finding.subjects.empty()) all.push_back(std::move(finding));
  return outcome;
}

/// MariaDB logs the refill of a cache when that statement ends, but other sessions commit numbers from it at once. One
/// statement can refill it any number of times, so a new primary cannot know how many numbers to skip.
Result<void> check_sequences(const CheckedServer& server, Findings& all) {
  if (server.dialect.is_mysql()) return {};
  const auto sequences = select_from_catalog(
      server,
      "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_TYPE = 'SEQUENCE' ORDER BY 1, 2", 2);
  if (!sequences) return sequences.error();
  Finding finding{Check::sequences, Severity::note, ""};
  Result<void> outcome;
  for (const auto& row : *sequences) {
    if (finding.subjects.size() == server.subjects_max) break;
    const std::string name = row[0] + "." + row[1], quoted = quoted_table(row[0], row[1]);
    const auto cache = select_row(
        server,
        fmt::format("SELECT cache_size > 1, next_not_cached_value BETWEEN minimum_value AND maximum_value FROM {} {}",
                    quoted, never_a_view),
        2);
    if (!cache) outcome = cache.error();
    if (!cache || cache->front() != "1") continue;
    if (cache->back() != "1")
      add_subject(finding, name + " (all of its numbers are cached: use NOCACHE with RESTART)", {});
    else
      add_subject(finding, name,
                  {"turn off the cache of " + name,
                   "The numbers in the cache are skipped. Afterwards, each number can cost as much as a commit.",
                   {fmt::format("ALTER SEQUENCE {} NOCACHE", quoted)}});
  }
  finding.text = fmt::format(
      "these sequences have a cache, so they can repeat numbers if the primary fails during a statement that uses "
      "them: {}",
      named(finding.subjects));
  if (!finding.subjects.empty()) all.push_back(std::move(finding));
  return outcome;
}

/// An archiver is known by its schema; see Connection::read_log().
Result<void> check_log_readers(const CheckedServer& server, Findings& all) {
  const auto readers = select_rows(
      server,
      fmt::format("SELECT USER, HOST FROM {} WHERE COMMAND = 'Binlog Dump' AND NOT DB <=> 'systole' ORDER BY 1, 2",
                  server.dialect[Phrase::sessions]),
      2);
  if (!readers) return readers.error();
  Finding finding{Check::log_readers, Severity::note, ""};
  for (const auto& row : *readers)
    if (row[0] != server.replication_user)
      finding.subjects.push_back(without_controls(row[0] + "@" + row[1].substr(0, row[1].rfind(':'))));
  finding.text = fmt::format(
      "the binary log has readers outside the cluster: {}. After a failover, they may have writes that the new primary "
      "lacks. They must follow by GTID, and leave out the schema systole: see binary-log-readers.md",
      named(finding.subjects));
  if (!finding.subjects.empty()) all.push_back(std::move(finding));
  return {};
}

struct ListedCheck {
  Check check;
  Result<void> (*run)(const CheckedServer&, Findings&);  // a check that fails keeps what it has found
  bool is_serious = false;
  bool is_corrected_by_setup = false;  // on MariaDB
};
// The cheap ones come first, because all share one deadline.
constexpr std::array listed_checks{
    ListedCheck{.check = Check::row_images, .run = check_row_images, .is_corrected_by_setup = true},
    ListedCheck{.check = Check::log_expiry, .run = check_log_expiry},
    ListedCheck{.check = Check::log_readers, .run = check_log_readers},
    ListedCheck{.check = Check::host_names, .run = check_host_names, .is_corrected_by_setup = true},
    ListedCheck{.check = Check::privileged_accounts, .run = check_privileged_accounts},
    ListedCheck{.check = Check::open_accounts, .run = check_open_accounts},
    ListedCheck{.check = Check::engines, .run = check_engines, .is_serious = true},
    ListedCheck{.check = Check::keys, .run = check_keys, .is_serious = true},
    ListedCheck{.check = Check::sequences, .run = check_sequences},
};

// A new key has three steps (ADR 78): a column that orders the rows, their numbers, and the key itself. That
// is a unique key, so that the application can still add a primary key.
constexpr std::string_view key_column = "systole_id", order_column = "systole_order";
// It grows with the time, and stays unique across restarts and failovers.
constexpr std::string_view key_without_counter =
    "DECIMAL(27) NOT NULL DEFAULT (CAST(UTC_TIMESTAMP() AS DECIMAL(14)) * 10000000000000 + UUID_SHORT() % "
    "10000000000000) INVISIBLE";

bool is_added_as(const TableDefinition::Column& column, std::string_view stem) {
  return column.is_invisible && column.name.starts_with(stem) &&
         column.name.find_first_not_of("_0123456789", stem.size()) == std::string::npos;
}

std::string free_column_name(const TableDefinition& table, std::string_view stem) {
  std::string name(stem);
  const auto has_name = [&](const TableDefinition::Column& each) { return lower(each.name) == name; };
  for (int number = 2; std::ranges::any_of(table.columns, has_name); ++number)
    name = fmt::format("{}_{}", stem, number);
  return name;
}

/// Each server numbers the rows by itself, and may store them in another order. ORDER BY makes the numbers agree, but
/// takes only columns, and is ignored together with a primary key.
void add_numbering(const TableDefinition& table, const std::string& alter, const std::string& id, Cure& cure) {
  std::vector<std::string> order, hashes;
  std::string tiebreaker;
  for (const TableDefinition::Column& column : table.columns) {
    const std::string name = sql_identifier(column.name);
    if (column.is_generated && is_added_as(column, order_column)) tiebreaker = column.name;
    if (!column.is_generated && column.is_text) hashes.push_back(fmt::format("IFNULL(SHA2({}, 256), 0)", name));
    if (!column.is_generated && !column.is_text) order.push_back(name);
  }
  if (tiebreaker.empty() && !hashes.empty()) {
    tiebreaker = free_column_name(table, order_column);
    cure.statements.push_back(
        fmt::format("{} ADD COLUMN {} BINARY(32) AS (UNHEX(SHA2(CONCAT_WS(',', {}), 256))) VIRTUAL INVISIBLE", alter,
                    tiebreaker, join(hashes, ", ")));
  }
  if (!tiebreaker.empty()) {
    order.push_back(tiebreaker);
    cure.cleanup = fmt::format("{} DROP COLUMN {}", alter, tiebreaker);
  }
  cure.statements.push_back(fmt::format(
      "{0} ADD COLUMN {1} BIGINT UNSIGNED NOT NULL AUTO_INCREMENT INVISIBLE, ADD KEY {1} ({1}), ORDER BY {2}",
      tiebreaker.empty() ? alter : cure.cleanup + ",", id, join(order, ", ")));
}

}  // namespace

std::vector<Finding> run_checks(const CheckedServer& server, Checks which) {
  Findings all;
  for (const ListedCheck& each : listed_checks) {
    if (which == Checks::serious && !each.is_serious) continue;
    if (which == Checks::before_setup && each.is_corrected_by_setup && !server.dialect.is_mysql()) continue;
    if (const auto done = each.run(server, all); !done)
      all.push_back(could_not_check(each.check, words_for_fault(without_controls(done.error().what))));
  }
  return all;
}

Result<std::vector<PrivilegedAccount>> privileged_accounts(const CheckedServer& server) {
  constexpr std::uint64_t super_bit = 1ULL << 15, read_only_admin_bit = 1ULL << 33;
  std::vector<PrivilegedAccount> all;
  if (server.dialect.is_mysql()) return all;  // super_read_only applies to every account
  const bool with_super = super_is_free(server.dialect.version());
  const std::string revoke = fmt::format("REVOKE READ_ONLY ADMIN{} ON *.* FROM ", with_super ? ", SUPER" : "");
  const auto users = select_from_catalog(
      server,
      fmt::format("SELECT DISTINCT GRANTEE FROM information_schema.USER_PRIVILEGES WHERE PRIVILEGE_TYPE IN ('READ_ONLY "
                  "ADMIN', 'READ ONLY ADMIN'{}) AND REPLACE(GRANTEE, '''', '') <> CURRENT_USER()",
                  with_super ? ", 'SUPER'" : ""),
      1);
  if (!users) return users.error();
  for (const auto& row : *users) {
    const std::string& account = row.front();  // 'user'@'host', with nothing escaped
    const std::size_t at = account.rfind("'@'");
    if (at == 0 || at == std::string::npos) return Error{Errc::invalid, fmt::format("{} is not an account", account)};
    const std::string user = account.substr(1, at - 1), host = account.substr(at + 3, account.size() - at - 4);
    const bool is_root_of_network = user == "root" && host.find_first_of("%/") != std::string::npos;
    if (is_root_of_network || !has(server.own_users, user))
      all.push_back({user, host, fmt::format("{}{}@{}", revoke, sql_identifier(user), sql_identifier(host))});
  }
  const auto roles = select_rows(
      server,
      fmt::format("SELECT User FROM mysql.global_priv WHERE Host = '' AND JSON_EXISTS(Priv, '$.is_role') AND "
                  "CAST(JSON_VALUE(Priv, '$.access') AS UNSIGNED) & {} AND NOT (User <=> CURRENT_ROLE())",
                  read_only_admin_bit | (with_super ? super_bit : 0)),
      1);
  if (!roles) return roles.error();
  for (const auto& row : *roles)
    all.push_back({row.front(), "", revoke + (row.front() == "PUBLIC" ? "PUBLIC" : sql_identifier(row.front()))});
  return all;
}

std::vector<std::string> own_users(const Settings& settings) {
  return {"root",          "mysql.sys",           "mariadb.sys",
          "mysql.session", "mysql.infoschema",    "debian-sys-maint",
          settings.user,   settings.control.user, settings.replication.user};
}

std::string host_names_question() {
  // A client that connects to 127.0.0.1 is "localhost" only by name. Without a password, root has none, or "invalid".
  return "SELECT COUNT(*) FROM mysql.user WHERE Host REGEXP '[a-z]' AND Host NOT LIKE '%:%' AND (Host <> 'localhost' "
         "OR User NOT REGEXP '^(|root|mysql|debian-sys-maint|(mysql|mariadb)[.].*)$' OR User = 'root' AND "
         "LENGTH(authentication_string) > 7)";
}

std::string named(std::vector<std::string> answers) {
  const bool more = answers.size() > named_max;
  if (more) answers.resize(named_max);
  return join(answers, ", ") + (more ? " and more" : "");
}

std::optional<Finding> judge_row_images(std::string_view format, std::string_view row_image) {
  const bool rows = lower(format) == "row";
  if (rows && lower(row_image) == "full") return std::nullopt;
  return Finding{
      Check::row_images,
      Severity::note,
      fmt::format("{}: the errant transactions of a former primary can be rolled back only "
                  "if the binary log contains complete rows; otherwise such a node needs a new copy. Set "
                  "binlog-format=ROW and binlog-row-image=FULL on each node, also in its configuration",
                  rows ? fmt::format("binlog-row-image is {}", row_image) : fmt::format("binlog-format is {}", format)),
      {},
      {"SET GLOBAL binlog_format = 'ROW', GLOBAL binlog_row_image = 'FULL'"}};
}

std::optional<Finding> judge_log_expiry(std::uint64_t seconds, const Dialect& dialect) {
  if (seconds == 0 || seconds >= expiry_min_s) return std::nullopt;
  const std::vector statements{fmt::format(fmt::runtime(dialect[Phrase::set_log_expiry]),
                                           fmt::arg("days", expiry_advised_s / day_s),
                                           fmt::arg("seconds", expiry_advised_s))};
  return Finding{
      Check::log_expiry,
      Severity::note,
      fmt::format("binary logs expire after {}, so a node that is down for longer needs a new copy. Keep "
                  "them for a week on each node that has the room, also in its configuration",
                  seconds < 3600 ? plural(seconds, "second") : plural(seconds / 3600, "hour")),
      {},
      statements,
      {{"keep binary logs for a week",
        fmt::format("No client waits. The logs will need about {} times as much room.", expiry_advised_s / seconds),
        statements}}};
}

bool super_is_free(const Version& version) {
  return version < Version{10, 11, 0};
}

std::optional<Cure> cure_for_keyless(const TableDefinition& table, const Dialect& dialect) {
  using DefinedColumn = TableDefinition::Column;
  if (std::ranges::any_of(table.columns, &DefinedColumn::is_key)) return std::nullopt;
  // Other servers ignore the computed default of an invisible column in an INSERT without a list of columns.
  const bool drops_counter = !dialect.is_mysql() && dialect.version() >= Version{10, 6, 5};
  const auto counter = std::ranges::find_if(table.columns, &DefinedColumn::is_auto_increment);
  const bool has_counter = counter != table.columns.end(), is_begun = has_counter && is_added_as(*counter, key_column);
  // A unique key of a partitioned table must include the partitioning columns, which may be NULL. So a plain index
  // must do there.
  const bool has_index = has_counter || std::ranges::any_of(table.columns, [](const DefinedColumn& each) {
                           return is_added_as(each, key_column);
                         });
  if (table.is_partitioned && has_index && !(is_begun && drops_counter)) return std::nullopt;
  Cure cure{fmt::format("give {}.{} a key", table.schema, table.name), "", {}, table.schema, table.name};
  if (table.is_versioned) return cure;
  const std::string name = quoted_table(table.schema, table.name), alter = "ALTER TABLE " + name;
  if (has_counter && !is_begun) {
    cure.cost =
        fmt::format("Writes to the table may wait while it is rebuilt. The values of {} must be unique from then on.",
                    counter->name);
    cure.statements = {fmt::format("{} ADD UNIQUE KEY ({})", alter, sql_identifier(counter->name))};
    return cure;
  }
  const std::string id = is_begun ? counter->name : free_column_name(table, key_column);
  if (drops_counter)
    cure.statements.push_back(fmt::format("LOCK TABLES {} WRITE", name));  // no client meets the counter
  if (!is_begun) add_numbering(table, alter, id, cure);
  std::vector<std::string> changes;
  if (drops_counter) changes.push_back(fmt::format("MODIFY {} {}", id, key_without_counter));
  if (!table.is_partitioned) changes.push_back(fmt::format("DROP KEY {0}, ADD UNIQUE KEY {0} ({0})", id));
  if (!changes.empty()) cure.statements.push_back(fmt::format("{} {}", alter, join(changes, ", ")));
  if (drops_counter) cure.statements.emplace_back("UNLOCK TABLES");
  cure.cost = fmt::format(
      "{} the table wait while it is rebuilt twice. The new column is invisible, but a SELECT without ORDER BY may "
      "return another order. Drop the column {} before a migration adds partitions{}.",
      drops_counter ? "Reads and writes of" : "Writes to", id,
      drops_counter ? "" : " or an AUTO_INCREMENT column. AN INSERT INTO THE TABLE WILL CHANGE LAST_INSERT_ID()");
  cure.adds_counter = !drops_counter && !is_begun;
  return cure;
}

std::vector<std::string> safe_to_paste(const std::string& statement) {
  if (without_controls(statement) == statement && !statement.contains('\\')) return {statement};
  return {"SET @cure = " + name_literal(statement), "PREPARE cure FROM @cure", "EXECUTE cure"};
}

}  // namespace systole::mysql
