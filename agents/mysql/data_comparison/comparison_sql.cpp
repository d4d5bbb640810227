// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/data_comparison/comparison_sql.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

enum class Kind { number, plain, text, bytes, other };

Kind kind_of(const Column& column) {
  struct Line {
    std::string_view type;
    Kind kind;
  };
  static constexpr std::array lines{
      Line{"tinyint", Kind::number},  Line{"smallint", Kind::number}, Line{"mediumint", Kind::number},
      Line{"int", Kind::number},      Line{"bigint", Kind::number},   Line{"decimal", Kind::number},
      Line{"year", Kind::number},     Line{"date", Kind::plain},      Line{"time", Kind::plain},
      Line{"datetime", Kind::plain},  Line{"timestamp", Kind::plain}, Line{"uuid", Kind::plain},
      Line{"char", Kind::text},       Line{"varchar", Kind::text},    Line{"binary", Kind::bytes},
      Line{"varbinary", Kind::bytes},
  };
  const auto found = std::ranges::find(lines, column.type, &Line::type);
  return found == lines.end() ? Kind::other : found->kind;
}

std::string name_literal(std::string_view name) {
  std::string all;
  for (const char c : name) all += fmt::format("{:02X}", static_cast<unsigned char>(c));
  return fmt::format("_utf8mb4 X'{}'", all);
}

/// Returns a condition for keys greater (sign '>') or less ('<') than `values`. If the key has several columns, a
/// condition on the first one precedes the exact condition, because the server uses it to find the range in the index.
std::string beside(const TableShape& shape, const std::vector<std::string>& values, char sign, bool inclusive) {
  std::string all;
  for (std::size_t i = values.size(); i-- > 0;) {
    const std::string column = sql_identifier(shape.key[i].name);
    const std::string strict = fmt::format("{} {}{} {}", column, sign, all.empty() && inclusive ? "=" : "", values[i]);
    all = all.empty() ? strict : fmt::format("({} OR ({} = {} AND {}))", strict, column, values[i], all);
  }
  return values.size() < 2 ? all
                           : fmt::format("{} {}= {} AND {}", sql_identifier(shape.key[0].name), sign, values[0], all);
}

std::string from_table(const TableShape& shape) {
  return shape.name.quoted() + (shape.key.empty() ? "" : " FORCE INDEX (PRIMARY)");
}

/// Returns an expression for the column's bytes. It does not depend on the character set and is never NULL.
std::string hashed(const Column& column) {
  const std::string name = sql_identifier(column.name);
  const bool large = column.type.ends_with("text") || column.type.ends_with("blob");
  return large ? fmt::format("IFNULL(MD5({}),'-')", name) : fmt::format("QUOTE(CAST({} AS BINARY))", name);
}

bool is_only(std::string_view text, std::string_view allowed) {
  return !text.empty() && text.find_first_not_of(allowed) == std::string_view::npos;
}

}  // namespace

std::string ComparedTable::words() const {
  std::string all = fmt::format("{}.{}", schema, table);
  for (char& c : all)
    if (static_cast<unsigned char>(c) <= ' ' || c == '\x7f') c = '?';
  return all;
}

std::string ComparedTable::quoted() const {
  return fmt::format("{}.{}", sql_identifier(schema), sql_identifier(table));
}

Reading reading_of(std::string_view engine) {
  const std::string name = lower(engine);
  if (name == "innodb") return Reading::snapshot;
  return name == "myisam" || name == "aria" ? Reading::present : Reading::none;
}

std::vector<std::string> session_statements() {
  // The last setting ends a transaction whose client is gone. Otherwise it would block an ALTER TABLE.
  return {"SET NAMES utf8mb4", "SET SESSION sql_mode='', SESSION time_zone='+00:00', SESSION max_statement_time=2",
          "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ", "SET SESSION idle_transaction_timeout=5"};
}

std::string list_question() {
  return "SELECT TABLE_SCHEMA AS s, TABLE_NAME AS t, ENGINE AS e FROM information_schema.TABLES WHERE TABLE_TYPE IN "
         "('BASE TABLE', 'SYSTEM VERSIONED') AND TABLE_SCHEMA NOT IN ('mysql', 'sys', 'systole', 'information_schema', "
         "'performance_schema')";
}

std::string columns_question(const ComparedTable& table) {
  return fmt::format(
      "SELECT COLUMN_NAME AS n, DATA_TYPE AS d, CHARACTER_SET_NAME AS c, EXTRA LIKE '%GENERATED%' AS x FROM "
      "information_schema.COLUMNS WHERE TABLE_SCHEMA = {} AND TABLE_NAME = {} ORDER BY ORDINAL_POSITION",
      name_literal(table.schema), name_literal(table.table));
}

std::string key_question(const ComparedTable& table) {
  return fmt::format(
      "SELECT COLUMN_NAME AS n, SUB_PART AS part FROM information_schema.STATISTICS WHERE TABLE_SCHEMA = {} AND "
      "TABLE_NAME = {} AND INDEX_NAME = 'PRIMARY' ORDER BY SEQ_IN_INDEX",
      name_literal(table.schema), name_literal(table.table));
}

TableShape shape_of(ComparedTable name, std::vector<Column> columns, const std::vector<std::string>& key) {
  TableShape shape{.name = std::move(name), .columns = std::move(columns), .key = {}};
  for (const std::string& each : key) {
    const auto found = std::ranges::find(shape.columns, each, &Column::name);
    if (found == shape.columns.end() || kind_of(*found) == Kind::other) {
      shape.key.clear();
      break;
    }
    shape.key.push_back(*found);
  }
  return shape;
}

std::string snapshot_question() {
  return "SELECT BINLOG_GTID_POS((SELECT VARIABLE_VALUE FROM information_schema.SESSION_STATUS WHERE VARIABLE_NAME = "
         "'BINLOG_SNAPSHOT_FILE'), (SELECT VARIABLE_VALUE FROM information_schema.SESSION_STATUS WHERE VARIABLE_NAME = "
         "'BINLOG_SNAPSHOT_POSITION'))";
}

std::string bound_question(const TableShape& shape, const std::vector<std::string>& after, unsigned rows) {
  std::vector<std::string> cells, order;
  for (const Column& column : shape.key) {
    const std::string name = sql_identifier(column.name);
    const bool as_hex = kind_of(column) == Kind::text || kind_of(column) == Kind::bytes;
    cells.push_back(fmt::format("{} AS k{}", as_hex ? fmt::format("HEX({})", name) : name, cells.size()));
    order.push_back(name);
  }
  return fmt::format("SELECT {} FROM {}{} ORDER BY {} LIMIT {}, 1", join(cells, ", "), from_table(shape),
                     after.empty() ? "" : " WHERE " + beside(shape, after, '>', false), join(order, ", "), rows - 1);
}

std::optional<std::vector<std::string>> literals_of(const TableShape& shape, const std::vector<std::string>& cells) {
  if (cells.size() != shape.key.size()) return std::nullopt;
  std::vector<std::string> all;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const Column& column = shape.key[i];
    const std::string& cell = cells[i];
    const bool sound = [&] {
      switch (kind_of(column)) {
        case Kind::number:
          return is_only(cell, "0123456789.-");
        case Kind::plain:
          return is_only(cell, "0123456789abcdefABCDEF:.- ");
        case Kind::text:
          return cell.empty() || (is_only(cell, "0123456789ABCDEF") && !column.charset.empty());
        case Kind::bytes:
          return cell.empty() || is_only(cell, "0123456789ABCDEF");
        case Kind::other:
          return false;
      }
      return false;
    }();
    if (!sound) return std::nullopt;
    const Kind kind = kind_of(column);
    if (kind == Kind::number) all.push_back(cell);
    if (kind == Kind::plain) all.push_back(fmt::format("'{}'", cell));
    if (kind == Kind::text) all.push_back(fmt::format("_{} X'{}'", column.charset, cell));
    if (kind == Kind::bytes) all.push_back(fmt::format("X'{}'", cell));
  }
  return all;
}

std::string sum_question(const TableShape& shape, const std::vector<std::string>& after,
                         const std::vector<std::string>& upto) {
  std::vector<std::string> cells, bounds;
  for (const Column& column : shape.columns)
    if (!column.computed) cells.push_back(hashed(column));
  if (!after.empty()) bounds.push_back(beside(shape, after, '>', false));
  if (!upto.empty()) bounds.push_back(beside(shape, upto, '<', true));
  return fmt::format(
      "SELECT COUNT(*) AS n, BIT_XOR(CAST(CONV(LEFT(MD5(CONCAT_WS(',', {})), 16), 16, 10) AS UNSIGNED)) AS x FROM {}{}",
      join(cells, ", "), from_table(shape), bounds.empty() ? "" : " WHERE " + join(bounds, " AND "));
}

}  // namespace systole::mysql
