// SPDX-License-Identifier: GPL-2.0-or-later
// A replica runs some statements again, instead of receiving their rows, and may get another result. Their tables are
// unproven until they have been compared (ADR 76). Every statement counts unless it is known to be harmless. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

namespace systole::mysql {

/// Has results of table_key(), the three words below, and after_crash.
using TableSet = std::set<std::string>;
inline constexpr const char* any_table = "*";            // a statement may have changed tables that it does not name
inline constexpr const char* unread_log = "?";           // it is unknown which statements have run
inline constexpr const char* system_tables = "mysql.*";  // accounts, routines and events; see crash_doubts.hpp

/// Returns "schema.table" in a form that depends neither on case nor on a character set. Tables may share a key.
std::string table_key(std::string_view schema, std::string_view table);
/// Returns the key for a file of MariaDB, without its extension: "my@002dshop" and "orders#P#old".
std::string key_of_table_file(std::string_view folder, std::string_view stem);
/// Returns whether the table must be compared.
bool covers(const TableSet& unproven, const std::string& key);
/// Returns whether a statement is known that can have made the table differ.
bool explains(const TableSet& unproven, const std::string& key);
/// Adds tables. Too many are replaced by any_table.
void add_tables(TableSet& to, const TableSet& more);

/// Returns the text for a report. If the tables do not fit into it, it has some of them and any_table.
std::string report_of_tables(const TableSet& tables);
TableSet tables_in_report(std::string_view text);

struct StatementEffects {
  TableSet tables = {};    // that have become unproven
  bool redefines = false;  // a definition or an account may have changed
  bool writes = false;     // rows were written by a statement, so `indirect` matters
};
/// Adds the effects of a statement as SHOW BINLOG EVENTS prints it: "use `shop`; ALTER …". `unproven` passes on to the
/// new names of tables. `indirect` has the views, functions and tables with triggers, which can change other tables.
void add_effects(StatementEffects& effects, std::string_view statement, const TableSet& unproven,
                 const TableSet& indirect);

/// Removes the next token from the text, with the comments before it, and returns it with its quotes; "" at the end.
std::string_view take_sql_token(std::string_view& text);

/// Returns the beginning of a statement without comments, up to the first string, which may be a password.
std::string statement_in_words(std::string_view rest);
/// Returns Last_SQL_Error with only that much of the statement that it quotes.
std::string applier_error_in_words(std::string_view error);

std::string_view without_quotes(std::string_view token);

/// What the first words of a statement say. The views point into the arguments of opening_of().
struct Opening {
  std::string verb = {}, object = {};  // such as "create" and "table"
  std::string_view schema = {};        // of that object
  std::string_view name = {};
  std::string_view rest = {};  // the text after the name
  bool is_temporary = false, replaces = false;
  bool is_conditional = false;  // it has IF EXISTS or IF NOT EXISTS
};
/// Skips SET STATEMENT … FOR, and the "use `shop`;" and "set …;" that SHOW BINLOG EVENTS puts before a statement.
Opening opening_of(std::string_view text, std::string_view default_schema = {});

/// Returns a hash that is never 0, and is the same in every process.
std::uint32_t text_fingerprint(std::string_view text);

}  // namespace systole::mysql
