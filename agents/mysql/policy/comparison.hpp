// SPDX-License-Identifier: GPL-2.0-or-later
// Compares a replica with its primary, again and again: selects the next rows, interprets the results, and sets the
// pauses. Both servers count and hash the same range of rows at the same replication position, so a different result
// means different data. This part does no I/O; compare_process.cpp runs the queries.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>
#include "agents/mysql/policy/unproven.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::mysql {

/// A difference must be found this many times in a row, because then the replica is no longer in sync and its database
/// is replaced by a new copy.
inline constexpr unsigned suspicions = 3;

// The SQL statements of the comparison. Each runs on both servers, and the answers
// must be equal. They do not depend on server settings: columns are hashed as bytes, and keys are written as literals
// in their own character set.

inline constexpr std::string_view system_schemas =
    "('mysql', 'sys', 'systole', 'information_schema', 'performance_schema')";
inline bool is_system_schema(std::string_view name) {
  return name.find_first_of("',") == name.npos && system_schemas.contains("'" + std::string(name) + "'");
}
/// Must follow a user's table in each query, unless another hint does. A client can swap the table for a view, whose
/// functions would run with the agent's rights. The servers refuse a hint for a view before they run anything.
inline constexpr std::string_view never_a_view = "USE INDEX FOR GROUP BY ()";
std::string name_literal(std::string_view name);

struct ComparedTable {
  std::string schema, table;
  auto operator<=>(const ComparedTable&) const = default;
  std::string words() const;   // for display: shop.orders
  std::string quoted() const;  // `shop`.`orders`
  std::string key() const { return table_key(schema, table); }
};

struct ListedTable {
  ComparedTable name;
  std::string engine;
};

/// Why a server cannot open a table, or read a part of it. The table is sound again when `question` succeeds.
struct Damage {
  unsigned error = 0;
  std::string question = {};  // it can contain the users' keys
  bool operator==(const Damage&) const = default;
};
using DamagedTables = std::map<ComparedTable, Damage>;
std::vector<std::string> damage_words(const DamagedTables& tables);

/// What a query of a table returns, from the best to the worst.
enum class Reading {
  snapshot,  // the rows as of the beginning of the transaction: InnoDB
  present,   // the rows as they are now: MyISAM and Aria
  sequence,  // the one row of a MariaDB sequence, which may be further on either server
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
  std::vector<Column> key;  // a unique key; empty if it cannot delimit ranges
  bool is_primary_key = true;
};

/// Statements to run first on each connection, one at a time.
std::vector<std::string> session_statements();
/// Sets after how long the server aborts a query.
std::string time_limit_statement(unsigned seconds = 2);

/// Returns columns s, t and e (schema, table, engine) of all user tables, including sequences.
std::string list_question();
/// Returns a row if MariaDB finds the table in its database's folder. A search by name would use the cache instead.
std::string file_question(const ComparedTable& table);
/// Returns columns n, d, c and x (name, type, character set, generated), in the table's order.
std::string columns_question(const ComparedTable& table);
/// Returns columns n, part and i (name, prefix length or "" for the whole column, index), in the order of the primary
/// key, or else of a unique one without NULL.
std::string key_question(const ComparedTable& table);
/// Combines the answers to the last two.
TableShape shape_of(ComparedTable name, std::vector<Column> columns, const std::vector<std::string>& key);

/// Returns the key of the row that is `rows` rows after the key `after`, in columns k0, k1 …; no row if fewer are left.
std::string bound_question(const TableShape& shape, const std::vector<std::string>& after, unsigned rows);
/// Converts these cells to literals; nullopt if a value cannot be written as one.
std::optional<std::vector<std::string>> literals_of(const TableShape& shape, const std::vector<std::string>& cells);
/// Returns columns n (number of rows) and x (hash of all rows) for the rows after `after` up to and including `upto`.
/// An empty key sets no limit. For `hash`, see Phrase::hash.
std::string sum_question(const TableShape& shape, const std::vector<std::string>& after,
                         const std::vector<std::string>& upto, std::string_view hash = "MD5({})");
/// Returns a row if the same range has more than `rows` rows. It reads no further, however many there are.
std::string surplus_question(const TableShape& shape, const std::vector<std::string>& after,
                             const std::vector<std::string>& upto, std::uint64_t rows);
/// Returns columns x (a number that grows as the sequence advances) and n (whether x has reached `other`).
std::string sequence_question(const ComparedTable& sequence, std::string_view other = "0");

/// A place in this server's binary log or relay log.
struct LogCursor {
  std::string file = {};
  std::uint64_t position = 0;
  std::uint32_t event = 0;  // the fingerprint of the event there; 0: it has not been read
  bool operator==(const LogCursor&) const = default;
};

/// What is known beside the rounds. It is stored as a whole, so each statement is either after the cursor, or has its
/// tables in `unproven`, or they have been compared.
struct DataEvidence {
  LogCursor cursor = {};    // in the binary log; none while the server is the primary
  LogCursor received = {};  // in the relay log
  TableSet unproven = {};
  std::string why_unproven = {};        // "": their comparison is under way
  std::string matched_release = {};     // with which all definitions were equal to those of the other server
  std::string other_definitions = {};   // that differ, and may always have
  std::string unread_definitions = {};  // that were left out, with the reason
  std::string inherited = {};           // what was last taken over from a primary's report
  DamagedTables damaged = {}, damaged_on_primary = {};
  std::int64_t recovered_s = 0;  // when after_crash was added, in seconds since the boot
  /// Returns `unproven`, but after_crash only for ten minutes. That limit needs no process and no write.
  TableSet unproven_at(std::int64_t now_s) const;
  /// Returns whether the comparison has work to do on a primary.
  bool occupies_primary() const { return !cursor.file.empty() || !damaged.empty(); }
  bool operator==(const DataEvidence&) const = default;
};

/// The state that is kept in the datadir. A new copy of the database starts without it.
struct ComparisonState {
  std::int64_t finished = 0;                // end of the last round without a difference, in seconds since 1970
  std::int64_t rest_until = 0;              // start of the next round
  std::int64_t work_ms = 0;                 // how long the servers have worked for this round
  std::optional<ComparedTable> table = {};  // the current table; all tables before it are done
  std::vector<std::string> after = {};      // key of the last row compared in that table, as literals; empty: none yet
  unsigned rows = 1000;                     // size of the next range
  std::vector<std::string> left_out = {};   // tables omitted from this round, with the reason
  std::string obstacle = {};                // why nothing can be compared now
  std::uint64_t epoch = 0;                  // of the primary record; each primary has another one
  bool confirmed = false;                   // a round without a difference has ended in this epoch
  TableSet unconfirmed = {};                // that round left them out, and no later one has found them equal
  DataEvidence evidence = {};
  /// Whether there is nothing to report but the time of the last complete round.
  bool is_plain() const { return finished != 0 && !table && left_out.empty() && obstacle.empty(); }
  bool operator==(const ComparisonState&) const = default;
};
std::string to_text(const ComparisonState& state);
/// Returns an empty state if the text is not valid. Then more is compared than necessary.
ComparisonState parse_comparison(std::string_view text);
/// For display, such as "compared completely 3 h ago: equal".
std::string comparison_words(const ComparisonState& state, std::int64_t now);
/// Such as "3 h".
std::string age_words(std::int64_t seconds);

struct RangeEnded {
  enum class Match {
    equal,
    different,
    apart,     // the servers were never read at the same position, because too much is being written
    too_long,  // the server aborted the query
    changed,   // the table's definition changed
    failed,    // with another error that concerns only this table
  } match = Match::equal;
  std::vector<std::string> upto = {};  // equal: the end of the range; empty: the end of the table
  Duration took = {};                  // duration of the query on one server
  Duration work = {};                  // duration of all queries for this range, on both servers
  bool whole = false;                  // the table was read at once, because it has no usable key
  std::string why = {};                // it has failed
  bool is_busy = false;                // commits came between the two snapshots, so that these took several attempts
};

/// Returns what an error of the server means for the table that was being read.
RangeEnded::Match match_of_error(unsigned number);
/// Returns whether a table cannot be opened because of its own files, so that a copy of them would help.
bool says_damaged_files(unsigned number);

class Comparison {
 public:
  explicit Comparison(ComparisonState kept) : state_(std::move(kept)) {}
  /// Returns a comparison of only these tables, with shorter pauses.
  static Comparison urgent(TableSet tables);

  struct Rest {};  // nothing to do until the next round
  struct List {};  // the result goes to listed()
  struct Range {   // the result goes to ended()
    ComparedTable table;
    std::vector<std::string> after;
    unsigned rows;
    Reading reading = Reading::snapshot;
  };
  using Task = std::variant<Rest, List, Range>;
  /// Sets the epoch of the primary record; call this before each task. A new epoch restarts the comparison immediately.
  void under(std::uint64_t epoch);
  Task next(std::int64_t now) const;

  /// Takes the lists of all tables of both servers.
  void listed(std::int64_t now, const std::vector<ListedTable>& here, const std::vector<ListedTable>& there);
  void ended(std::int64_t now, const RangeEnded& range);
  /// Notes why nothing can be compared now.
  void hindered(std::string why);

  /// The pause after the last task. Usually it keeps the servers busy for at most a tenth of the time.
  Duration pause() const { return pause_; }
  /// A difference that was found several times in a row; "": none.
  const std::string& difference() const { return difference_; }
  /// Whether the primary's data is known to be right, because both databases were equal at some time since it became
  /// the primary. Otherwise the replica may have rows that the primary lacks.
  bool primary_is_right() const { return state_.confirmed; }
  bool primary_is_right(const ComparedTable& table) const {
    return state_.confirmed && !explains(state_.unconfirmed, table.key());
  }
  const ComparisonState& state() const { return state_; }
  /// The tables that an urgent comparison has failed to read: their keys, and their names with the reasons.
  using Unread = std::map<std::string, std::string>;
  const Unread& unread() const { return unread_; }

 private:
  void suspect(std::string what);
  void note_left_out(std::string words);
  void leave_out(std::int64_t now, std::string_view why);
  void next_table(std::int64_t now);
  void finish(std::int64_t now);

  ComparisonState state_;
  std::map<ComparedTable, Reading> tables_;
  bool listed_ = false;
  std::string suspicion_, difference_;
  unsigned suspected_ = 0, apart_ = 0, changed_ = 0;
  Duration pause_{};
  TableSet only_;  // of an urgent comparison
  Unread unread_;
};

/// Keeps the unproven tables, and compares them in passes. A statement during a pass leads to another pass.
class TableProof {
 public:
  void add(const TableSet& tables) { add_tables(waiting_, tables); }
  TableSet unproven() const;
  /// Returns why they stay unproven; "" if that will end by itself.
  std::string obstacle() const { return !hindrance_.empty() || unread_.empty() ? hindrance_ : unread_.begin()->second; }
  /// Returns whether no table at all can be compared.
  bool is_hindered() const { return !hindrance_.empty(); }
  void remove(const std::string& key) {
    waiting_.erase(key);
    current_.erase(key);
  }
  /// Forgets the tables that could not be read and no longer exist. Call this only after all of the log has been added.
  void forget_dropped(const TableSet& existing);
  /// Forgets a table that could not be read because the primary cannot open it: this server has its only rows.
  void forget_damaged(const std::string& key) { unread_.erase(key); }

  /// Ends a pass that is complete, and begins one that is due. Call this only after all of the log has been added: a
  /// table may have been equal only because it was renamed.
  void advance(std::int64_t now);
  /// Returns nullptr between the passes.
  Comparison* pass() { return pass_ ? &*pass_ : nullptr; }
  /// Takes the result of an attempt to read the log and to continue the pass.
  void attempted(std::int64_t now, const Result<void>& result);

 private:
  TableSet waiting_, current_;
  Comparison::Unread unread_;
  std::optional<Comparison> pass_;
  bool may_grow_ = false;  // the pass has not compared any rows yet
  std::int64_t begun_ = 0, rest_until_ = 0, retry_at_ = 0;
  std::optional<std::int64_t> failing_since_;
  std::string hindrance_;
};

}  // namespace systole::mysql
