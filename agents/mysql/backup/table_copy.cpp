// SPDX-License-Identifier: GPL-2.0-or-later
// The copy is filled as systole.restoring, where no application can replace it by a view or give it a trigger.
#include "agents/mysql/backup/table_copy.hpp"

#include <fmt/format.h>

#include "agents/mysql/backup/as_user.hpp"
#include "agents/mysql/backup/row_copy.hpp"
#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/sql/literal.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration table_timeout = 24h, table_write_timeout = 10min;
constexpr const char* drop_unfinished = "DROP TABLE IF EXISTS systole.restoring";

std::string exact_session() {
  return std::string(exact_reading) + exact_writing;
}

/// The schema is empty if the text is invalid.
ComparedTable table_named(std::string_view text) {
  std::vector<std::string> parts(1);
  bool is_quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '`') is_quoted = !is_quoted;
    if (text[i] == '.' && !is_quoted)
      parts.emplace_back();
    else if (text[i] != '`' || (is_quoted && i > 0 && text[i - 1] == '`'))
      parts.back() += text[i];
  }
  return parts.size() != 2 || is_quoted || has(parts, "") ? ComparedTable() : ComparedTable{parts[0], parts[1]};
}

sql::Reply describe_table(LocalServer& server, std::string_view what, const ComparedTable& table,
                          std::string_view more = "") {
  return server.ask(fmt::format("SELECT {} WHERE TABLE_SCHEMA = {} AND TABLE_NAME = {} {}", what,
                                sql_literal(table.schema), sql_literal(table.table), more),
                    Deadline::in(table_write_timeout));
}

/// MariaDB would let root write to a replica.
Result<void> run_on_primary(LocalServer& server, const std::string& statement) {
  const auto now = server.variables(Deadline::in(table_write_timeout));
  if (now && now->read_only) return Error{Errc::refused, "this node's server is not the primary"};
  return now ? server.run(statement, Deadline::in(table_write_timeout)) : now.error();
}

/// A value can be larger than the server's present limit. That is raised only for a moment, and only if `writes`.
Result<LocalServer> connect_for_copy(const Settings& settings, const std::string& table, const std::string& copy,
                                     bool writes) {
  for (const std::string& name : {table, copy})
    if (table_named(name).schema.empty())
      return Error{Errc::invalid, fmt::format("'{}' does not have the form SCHEMA.TABLE", name)};
  const Deadline deadline = Deadline::in(1min);
  auto server = LocalServer::connect(settings, deadline);
  if (server && writes) {
    LocalServer first = std::move(*server);
    const auto again = [&] { server = LocalServer::connect(settings, deadline); };
    if (const auto raised = with_largest_packets(first.connection(), deadline, again); !raised) return raised.error();
  }
  auto done = server ? run_on_primary(*server, exact_session()) : server.error();
  if (done) done = server->run("USE " + sql_identifier(table_named(copy).schema), deadline);
  if (!done) return done.error();
  const auto follows = server->follows_source(deadline);
  if (!follows) return follows.error();
  if (*follows) return Error{Errc::refused, "this database is a read-only copy: use --beside"};
  const auto found = describe_table(*server, "1 FROM information_schema.TABLES", table_named(copy));
  if (!found) return Error(found.error());
  if (!found->rows.empty()) return Error{Errc::exists, fmt::format("{} exists already: choose another name", copy)};
  return server;
}

Result<void> copy_exact_defaults(LocalServer& old, const ComparedTable& table, LocalServer& primary) {
  const auto all = describe_table(old, "COLUMN_NAME n, DATA_TYPE d FROM information_schema.COLUMNS", table,
                                  fmt::format("AND {}", has_inexact_default));
  if (!all) return Error(all.error());
  for (std::size_t i = 0; i < all->rows.size(); ++i) {
    const std::string column = sql_identifier(all->text(i, "n"));
    const auto found =
        old.ask(default_question(table.quoted(), column, all->text(i, "d")), Deadline::in(table_timeout));
    if (!found) return Error(found.error());
    if (found->value().empty()) continue;
    const auto set = run_on_primary(primary, fmt::format("ALTER TABLE systole.restoring ALTER {} SET DEFAULT {}",
                                                         column, sql_literal(found->value())));
    if (!set) return set;
  }
  return {};
}

/// Returns the number of rows. `is_plain`: the copy gets only columns, and text in place of ENUM, SET and JSON.
/// Errc::invalid: a server refuses a statement, or the copy has other values.
Result<std::uint64_t> fill_copy(LocalServer& old, const ComparedTable& table, LocalServer& primary, bool is_plain) {
  const Deadline deadline = Deadline::in(table_timeout);
  const auto all =
      describe_table(old,
                     "COLUMN_NAME n, DATA_TYPE d, COLUMN_TYPE t, COLLATION_NAME c, EXTRA x, "
                     "GENERATION_EXPRESSION g, COLUMN_DEFAULT LIKE '%val(`%' s FROM information_schema.COLUMNS",
                     table, "ORDER BY ORDINAL_POSITION");
  auto done = all ? old.run(drop_unfinished, deadline) : Error(all.error());
  // LIKE leaves out triggers and foreign keys, and gives MySQL's checks new names.
  if (done && !is_plain) done = old.run("CREATE TABLE systole.restoring LIKE " + table.quoted(), deadline);
  RowCopy columns;
  std::vector<std::string> plain;
  for (std::size_t i = 0; done && i < all->rows.size(); ++i) {
    const std::string name = sql_identifier(all->text(i, "n")), type = all->text(i, "d"), order = all->text(i, "c");
    const bool is_list = type == "enum" || type == "set";
    if (all->text(i, "s") == "1" && !is_plain)  // the default uses a sequence
      done = old.run("ALTER TABLE systole.restoring ALTER " + name + " DROP DEFAULT", deadline);
    if (all->text(i, "g").empty() || is_plain) columns.add(all->text(i, "n"), is_list && is_plain ? "text" : type);
    if (!all->text(i, "x").starts_with("VIRTUAL")) columns.add_to_sum(all->text(i, "n"), type);
    plain.push_back(fmt::format("{} {} {} NULL", name, is_list || type == "json" ? "LONGTEXT" : all->text(i, "t"),
                                order.empty() ? "" : "COLLATE " + sql_identifier(order)));
  }
  if (done && is_plain) {
    const auto needs_key = primary.ask("SELECT 0 /*M! + @@global.innodb_force_primary_key */", deadline);
    if (!needs_key) return Error(needs_key.error());
    if (needs_key->value() != "0") plain.emplace_back("systole_copied_row BIGINT AUTO_INCREMENT INVISIBLE PRIMARY KEY");
    done = old.run(fmt::format("CREATE TABLE systole.restoring ({}) CHARSET utf8mb4", join(plain, ", ")), deadline);
  }
  const auto shown = done ? old.ask("SHOW CREATE TABLE systole.restoring", deadline) : sql::Failure(done.error());
  if (!shown) return Error(shown.error());
  for (const std::string& statement : {std::string("USE systole"), {drop_unfinished}, shown->text(0, "Create Table")})
    if (done) done = run_on_primary(primary, statement);
  if (done && !is_plain) done = copy_exact_defaults(old, table, primary);
  const auto run = [&](const std::string& statement) { return run_on_primary(primary, statement); };
  if (done) done = columns.send(old.connection(), table.quoted(), run, "systole.restoring");
  const auto expected = done ? old.ask(columns.sum_question(table.quoted()), deadline) : sql::Failure(done.error());
  const auto found = expected ? primary.ask(columns.sum_question("systole.restoring"), deadline) : expected;
  if (!found) return Error(found.error());
  if (found->rows != expected->rows) return Error{Errc::invalid, "the primary has stored other values"};
  return parse_int<std::uint64_t>(found->value()).value_or(0);
}

/// Values travel as text, in which MySQL's dates and binary values within JSON look like strings. Returns a further
/// sentence if the table has such values.
Result<std::string> note_on_json(LocalServer& old, const ComparedTable& table) {
  const auto columns =
      describe_table(old, "COLUMN_NAME FROM information_schema.COLUMNS", table, "AND DATA_TYPE = 'json'");
  if (!columns) return Error(columns.error());
  std::vector<std::string> changed;
  for (std::size_t i = 0; i < columns->rows.size(); ++i) {
    const std::string name = sql_identifier(columns->text(i, "COLUMN_NAME"));
    const auto found = old.ask(
        fmt::format("SELECT 1 FROM {0} WHERE {1} <> CAST(CAST({1} AS CHAR) AS JSON) LIMIT 1", table.quoted(), name),
        Deadline::in(table_timeout));
    if (!found) return Error(found.error());
    if (!found->rows.empty()) changed.push_back(name);
  }
  if (changed.empty()) return std::string();
  return fmt::format(". Dates, times and binary values within the JSON of {} are strings now", join(changed, ", "));
}

}  // namespace

Result<void> check_table_copy(const Settings& settings, const std::string& table, const std::string& copy) {
  const auto primary = connect_for_copy(settings, table, copy, false);
  return primary ? Result<void>() : primary.error();
}

Result<std::string> copy_table(SideServer& side, const Settings& settings, const std::string& table,
                               const std::string& copy) {
  auto primary = connect_for_copy(settings, table, copy, true);
  auto done = primary ? side.session.run(exact_session(), Deadline::in(1min)) : primary.error();
  if (!done) return done.error();
  const auto kind = describe_table(side.session,
                                   "IF(TABLE_TYPE IN ('VIEW', 'SEQUENCE'), TABLE_TYPE, ENGINE) FROM "
                                   "information_schema.TABLES",
                                   table_named(table));
  if (!kind) return Error(kind.error());
  if (kind->rows.empty()) return Error{Errc::not_found, fmt::format("{} did not exist at that moment", table)};
  if (!has({"InnoDB", "MyISAM", "Aria", "ARCHIVE", "CSV"}, kind->value()))
    return Error{Errc::invalid,
                 fmt::format("{} is of the type {}, whose rows are not in a backup", table, kind->value())};
  const auto user = Owner(settings).user();
  const auto fill = [&](bool is_plain) {
    const auto work = [&] { return fill_copy(side.session, table_named(table), *primary, is_plain); };
    return user ? as_user(*user, work, {side.session.connection().descriptor(), primary->connection().descriptor()})
                : user.error();
  };
  const auto examine = [&] { return note_on_json(side.session, table_named(table)); };
  const auto of_json = user ? as_user(*user, examine, {side.session.connection().descriptor()}) : user.error();
  if (!of_json) return of_json;
  auto rows = fill(false);
  const std::string note = rows ? "" : ", but no keys or defaults. With the old definition, " + rows.error().what;
  if (!rows && rows.error().code == Errc::invalid) rows = fill(true);
  done =
      rows ? run_on_primary(*primary, "RENAME TABLE systole.restoring TO " + table_named(copy).quoted()) : rows.error();
  if (done)
    return without_controls(fmt::format("{} has the {} of {}{}{}", copy, plural(*rows, "row"), table, note, *of_json));
  primary = LocalServer::connect(settings, Deadline::in(1min));
  const char* const rest =
      primary && run_on_primary(*primary, drop_unfinished) ? "" : ". The next attempt drops systole.restoring";
  return Error{done.error().code, without_controls(done.error().what) + rest};
}

}  // namespace systole::mysql
