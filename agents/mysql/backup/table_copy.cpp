// SPDX-License-Identifier: GPL-2.0-or-later
// The copy is filled as systole.restoring, where no application can replace it by a view or give it a trigger.
#include "agents/mysql/backup/table_copy.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <span>

#include "agents/mysql/backup/as_user.hpp"
#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/server/literal.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration table_timeout = 24h, table_write_timeout = 10min;
constexpr std::size_t batch_bytes = 256 << 10;
constexpr const char* drop_unfinished = "DROP TABLE IF EXISTS systole.restoring";
constexpr const char* exact_session =
    "SET NAMES utf8mb4, character_set_results = NULL, time_zone = '+00:00', net_write_timeout = 86400, sql_mode = "
    "'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES,NO_DIR_IN_CREATE', explicit_defaults_for_timestamp = 1, binlog_format "
    "= ROW /*M! , check_constraint_checks = 0 */ /*!80013 , sql_require_primary_key = 0 */ /*!80030 , "
    "sql_generate_invisible_primary_key = 0, show_gipk_in_create_table_and_information_schema = 1 */";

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

Result<LocalServer> connect_for_copy(const Settings& settings, const std::string& table, const std::string& copy) {
  for (const std::string& name : {table, copy})
    if (table_named(name).schema.empty())
      return Error{Errc::invalid, fmt::format("'{}' does not have the form SCHEMA.TABLE", name)};
  const Deadline deadline = Deadline::in(1min);
  auto server = LocalServer::connect(settings, deadline);
  auto done = server ? run_on_primary(*server, exact_session) : server.error();
  if (done) done = server->run("USE " + sql_identifier(table_named(copy).schema), deadline);
  if (!done) return done.error();
  const auto found = describe_table(*server, "1 FROM information_schema.TABLES", table_named(copy));
  if (!found) return Error(found.error());
  if (!found->rows.empty()) return Error{Errc::exists, fmt::format("{} exists already: choose another name", copy)};
  return server;
}

/// `casts` has a format for each column of the question but the first, which makes its value from a binary string.
Result<void> send_rows(LocalServer& old, const std::string& question, LocalServer& primary, const std::string& columns,
                       const std::vector<std::string>& casts) {
  Result<void> done;
  std::string rows;
  const auto run = [&](const std::string& statement) { done = done ? run_on_primary(primary, statement) : done; };
  const auto flush = [&] {
    run(fmt::format("INSERT systole.restoring ({}) VALUES {}", columns, std::exchange(rows, "")));
  };
  const auto literal = [](std::string_view bytes) {
    return fmt::format("UNHEX('{:02x}')", fmt::join(std::as_bytes(std::span(bytes)), ""));
  };
  const auto read = old.connection().stream(question, Deadline::in(table_timeout), [&](const auto& row) {
    bool is_full = rows.size() > batch_bytes;
    rows += rows.empty() ? "(" : ",(";
    for (std::size_t i = 1; i < row.size(); ++i) {
      const bool is_long = row[i] && row[i]->size() > 100 && rows.size() + row[i]->size() > 2 * batch_bytes;
      for (std::size_t at = 0; is_long && at < row[i]->size(); at += batch_bytes)  // because of max_allowed_packet
        run(fmt::format("SET @v{} = CONCAT({}{})", i, at > 0 ? fmt::format("@v{}, ", i) : "",
                        literal(row[i]->substr(at, batch_bytes))));
      const std::string value = is_long ? fmt::format("@v{}", i) : row[i] ? literal(*row[i]) : "NULL";
      rows += (i > 1 ? "," : "") + fmt::format(fmt::runtime(casts[i - 1]), value);
      is_full |= is_long;
    }
    rows += ')';
    if (is_full) flush();
    return done || done.error().code == Errc::invalid;  // the second attempt needs this connection
  });
  if (read && !rows.empty()) flush();
  return read ? done : read;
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
  std::vector<std::string> names, casts, plain;
  std::string values, sums;
  for (std::size_t i = 0; done && i < all->rows.size(); ++i) {
    const std::string name = sql_identifier(all->text(i, "n")), type = all->text(i, "d"), order = all->text(i, "c");
    const std::string value = type == "float" || type == "double" ? name + " * 1e0" : name;  // with all digits
    const bool is_list = type == "enum" || type == "set", is_number = is_list && !is_plain;
    if (all->text(i, "s") == "1" && !is_plain)  // the default uses a sequence
      done = old.run("ALTER TABLE systole.restoring ALTER " + name + " DROP DEFAULT", deadline);
    if (!all->text(i, "x").starts_with("VIRTUAL")) sums += fmt::format(", IFNULL(CRC32({}), '')", value);
    if (!all->text(i, "g").empty() && !is_plain) continue;
    names.push_back(name);
    values += ", " + (is_number ? "CAST(" + name + " AS UNSIGNED)" : value);
    const bool is_text = type == "json" || type == "uuid" || type.starts_with("inet");
    casts.emplace_back(is_number ? "CAST({} AS UNSIGNED)" : is_text ? "CONVERT({} USING utf8mb4)" : "{}");
    plain.push_back(fmt::format("{} {} {} NULL", name, is_list || type == "json" ? "LONGTEXT" : all->text(i, "t"),
                                order.empty() ? "" : "COLLATE " + sql_identifier(order)));
  }
  if (done && is_plain)
    done = old.run(fmt::format("CREATE TABLE systole.restoring ({}) CHARSET utf8mb4", join(plain, ", ")), deadline);
  const auto shown = done ? old.ask("SHOW CREATE TABLE systole.restoring", deadline) : sql::Failure(done.error());
  if (!shown) return Error(shown.error());
  for (const std::string& statement : {std::string("USE systole"), {drop_unfinished}, shown->text(0, "Create Table")})
    if (done) done = run_on_primary(primary, statement);
  if (done) done = send_rows(old, "SELECT 0" + values + " FROM " + table.quoted(), primary, join(names, ","), casts);
  const std::string sum = fmt::format("SELECT COUNT(*), SUM(CRC32(CONCAT_WS(',', 0{}))) FROM ", sums);
  const auto expected = done ? old.ask(sum + table.quoted(), deadline) : sql::Failure(done.error());
  const auto found = expected ? primary.ask(sum + "systole.restoring", deadline) : expected;
  if (!found) return Error(found.error());
  if (found->rows != expected->rows) return Error{Errc::invalid, "the primary has stored other values"};
  return parse_int<std::uint64_t>(found->value()).value_or(0);
}

}  // namespace

Result<void> check_table_copy(const Settings& settings, const std::string& table, const std::string& copy) {
  const auto primary = connect_for_copy(settings, table, copy);
  return primary ? Result<void>() : primary.error();
}

Result<std::string> copy_table(SideServer& side, const Settings& settings, const std::string& table,
                               const std::string& copy) {
  auto primary = connect_for_copy(settings, table, copy);
  auto done = primary ? side.session.run(exact_session, Deadline::in(1min)) : primary.error();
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
  auto rows = fill(false);
  const std::string note = rows ? "" : ", but no keys or defaults. With the old definition, " + rows.error().what;
  if (!rows && rows.error().code == Errc::invalid) rows = fill(true);
  done =
      rows ? run_on_primary(*primary, "RENAME TABLE systole.restoring TO " + table_named(copy).quoted()) : rows.error();
  if (done) return without_controls(fmt::format("{} has the {} of {}{}", copy, plural(*rows, "row"), table, note));
  primary = LocalServer::connect(settings, Deadline::in(1min));
  const char* const rest =
      primary && run_on_primary(*primary, drop_unfinished) ? "" : ". The next attempt drops systole.restoring";
  return Error{done.error().code, without_controls(done.error().what) + rest};
}

}  // namespace systole::mysql
