// SPDX-License-Identifier: GPL-2.0-or-later
// The SQL statements of the comparison (comparison.hpp), for MariaDB only. Each runs on both servers, and the answers
// must be equal. They do not depend on server settings: columns are hashed as bytes, and keys are written as literals
// in their own character set.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace systole::mysql {

struct ComparedTable {
  std::string schema, table;
  auto operator<=>(const ComparedTable&) const = default;
  std::string words() const;   // for display: shop.orders
  std::string quoted() const;  // `shop`.`orders`
};

struct ListedTable {
  ComparedTable name;
  std::string engine;
};

/// What a query of a table returns.
enum class Reading {
  snapshot,  // the rows as of the beginning of the transaction: InnoDB
  present,   // the rows as they are now: MyISAM and Aria
  none,      // rows that a restart removes, or that are stored elsewhere, so that they cannot be compared
};
Reading reading_of(std::string_view engine);

struct Column {
  std::string name, type, charset;  // type: DATA_TYPE in information_schema
  bool computed = false;            // a generated column
  bool operator==(const Column&) const = default;
};

struct TableShape {
  ComparedTable name;
  std::vector<Column> columns;
  std::vector<Column> key;  // the primary key; empty if it cannot delimit ranges
};

/// Statements to run first on each connection, one at a time.
std::vector<std::string> session_statements();

/// Returns columns s, t and e (schema, table, engine) of all user tables.
std::string list_question();
/// Returns columns n, d, c and x (name, type, character set, generated), in the table's order.
std::string columns_question(const ComparedTable& table);
/// Returns columns n and part (name, prefix length or "" for the whole column), in the key's order.
std::string key_question(const ComparedTable& table);
/// Combines the answers to the last two.
TableShape shape_of(ComparedTable name, std::vector<Column> columns, const std::vector<std::string>& key);

/// Returns one cell: the GTID position of the transaction's snapshot.
std::string snapshot_question();

/// Returns the key of the row that is `rows` rows after the key `after`, in columns k0, k1 …; no row if fewer are left.
std::string bound_question(const TableShape& shape, const std::vector<std::string>& after, unsigned rows);
/// Converts these cells to literals; nullopt if a value cannot be written as one.
std::optional<std::vector<std::string>> literals_of(const TableShape& shape, const std::vector<std::string>& cells);
/// Returns columns n (number of rows) and x (hash of all rows) for the rows after `after` up to and including `upto`.
/// An empty key sets no limit.
std::string sum_question(const TableShape& shape, const std::vector<std::string>& after,
                         const std::vector<std::string>& upto);

}  // namespace systole::mysql
