// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/comparison.hpp"
#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <nlohmann/json.hpp>
#include "agents/mysql/protocol/findings.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration check_again_after = 1s;
constexpr Duration range_target = 50ms;
// The snapshots of busy servers rarely meet. An urgent pass makes more of each meeting, or a table could outgrow it.
constexpr unsigned urgency = 8;
// Reading fewer than rows_usual takes no less time. So a range is smaller only after the server aborted a larger one.
constexpr unsigned rows_min = 16, rows_usual = 1000, rows_max = 100'000;
constexpr int rest_per_work = 9, rest_per_work_if_busy = 30;
constexpr Duration pause_max = 5s, obstacle_pause = 10s;
constexpr unsigned apart_max = 60, changed_max = 5, failed_max = 2;
// The servers work for the comparison at most 1 % of the time. A round of a small database takes less than a second,
// but for a large one the disk may have to be read completely.
constexpr std::int64_t rest_min_s = 30, rest_max_s = 86'400, rest_per_round = 99;
constexpr std::int64_t pass_retry_s = 60, hindrance_shown_after_s = 300, recovery_proof_max_s = 600;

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
  return fmt::format("{} {}", shape.name.quoted(),
                     shape.key.empty() || !shape.is_primary_key ? never_a_view : "FORCE INDEX (PRIMARY)");
}

/// Returns an expression for the column's bytes. It does not depend on the character set and is never NULL.
std::string hashed(const Column& column, std::string_view hash) {
  const std::string name = sql_identifier(column.name) + (column.type == "float" ? " * 1e0" : "");  // all its digits
  // A text longer than max_allowed_packet would become NULL, and the row would be left out of the sum.
  const bool large = kind_of(column) == Kind::other && !has({"float", "double", "bit", "enum", "set"}, column.type);
  return large ? fmt::format("IFNULL({},'-')", fmt::format(fmt::runtime(hash), name))
               : fmt::format("IFNULL(HEX(CAST({} AS BINARY)),'-')", name);
}

/// Returns the table with a condition for the rows after `after` up to and including `upto`.
std::string from_range(const TableShape& shape, const std::vector<std::string>& after,
                       const std::vector<std::string>& upto) {
  std::vector<std::string> bounds;
  if (!after.empty()) bounds.push_back(beside(shape, after, '>', false));
  if (!upto.empty()) bounds.push_back(beside(shape, upto, '<', true));
  return from_table(shape) + (bounds.empty() ? "" : " WHERE " + join(bounds, " AND "));
}

bool is_only(std::string_view text, std::string_view allowed) {
  return !text.empty() && text.find_first_not_of(allowed) == std::string_view::npos;
}

/// Returns nullopt if the cell is not valid for the column's type.
std::optional<std::string> literal_of(const Column& column, const std::string& cell) {
  const Kind kind = kind_of(column);
  const bool is_hex = is_only(cell, "0123456789ABCDEF");
  if (kind == Kind::number && is_only(cell, "0123456789.-")) return cell;
  if (kind == Kind::plain && is_only(cell, "0123456789abcdefABCDEF:.- ")) return fmt::format("'{}'", cell);
  if (kind == Kind::text && (cell.empty() || (is_hex && !column.charset.empty())))
    return fmt::format("_{} X'{}'", column.charset, cell);
  if (kind == Kind::bytes && (cell.empty() || is_hex)) return fmt::format("X'{}'", cell);
  return std::nullopt;
}

}  // namespace

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ComparedTable, schema, table)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Damage, error, question)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(LogCursor, file, position, event)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(DataEvidence, cursor, received, unproven, why_unproven, matched_release,
                                                other_definitions, unread_definitions, inherited, damaged,
                                                damaged_on_primary, recovered_s)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(ComparisonState, finished, rest_until, work_ms, after, rows, left_out,
                                                obstacle, epoch, confirmed, unconfirmed, evidence)

TableSet DataEvidence::unproven_at(std::int64_t now_s) const {
  TableSet tables = unproven;
  if (std::abs(now_s - recovered_s) >= recovery_proof_max_s) tables.erase(after_crash);  // a reboot resets the clock
  return tables;
}

std::string to_text(const ComparisonState& state) {
  nlohmann::json all = state;
  if (state.table) all["table"] = *state.table;
  return all.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

ComparisonState parse_comparison(std::string_view text) {
  try {
    const auto all = nlohmann::json::parse(text);
    auto state = all.get<ComparisonState>();
    if (all.contains("table")) state.table = all["table"].get<ComparedTable>();
    state.rows = std::clamp(state.rows, rows_min, rows_max);
    return state;
  } catch (const nlohmann::json::exception&) {
    return {};
  }
}

std::string age_words(std::int64_t seconds) {
  if (seconds < 120) return fmt::format("{} s", std::max<std::int64_t>(seconds, 0));
  if (seconds < 7200) return fmt::format("{} min", seconds / 60);
  if (seconds < 172'800) return fmt::format("{} h", seconds / 3600);
  return fmt::format("{} days", seconds / 86'400);
}

std::string comparison_words(const ComparisonState& state, std::int64_t now) {
  std::string text = state.finished == 0
                         ? std::string("not yet compared completely with the primary")
                         : fmt::format("compared completely {} ago: equal", age_words(now - state.finished));
  if (!state.obstacle.empty()) return fmt::format("{}; it cannot be compared now: {}", text, state.obstacle);
  if (state.table) text += fmt::format("; comparing {}", state.table->words());
  if (!state.left_out.empty()) text += fmt::format("; not compared: {}", join(state.left_out, ", "));
  return text;
}

std::vector<std::string> damage_words(const DamagedTables& tables) {
  std::vector<std::string> all;
  for (const auto& [table, damage] : tables) all.push_back(fmt::format("{} (error {})", table.words(), damage.error));
  return all;
}

RangeEnded::Match match_of_error(unsigned number) {
  constexpr std::array<unsigned, 5> aborted{1969, 3024, 1205, 1213, 1317};    // time limits, locks, KILL QUERY
  constexpr std::array<unsigned, 5> redefined{1146, 1049, 1412, 1054, 1176};  // the table, a column, a key
  if (std::ranges::count(aborted, number) > 0) return RangeEnded::Match::too_long;
  return std::ranges::count(redefined, number) > 0 ? RangeEnded::Match::changed : RangeEnded::Match::failed;
}

bool says_damaged_files(unsigned number) {
  // The definition or the partitions are invalid; a file or a tablespace is missing or discarded; data is corrupt.
  constexpr std::array<unsigned, 13> all{1033, 1696, 1017, 1812, 1814, 1932, 144, 145, 1034, 1194, 1195, 1712, 1877};
  return std::ranges::count(all, number) > 0;
}

Comparison Comparison::urgent(TableSet tables) {
  Comparison comparison({});
  comparison.only_ = std::move(tables);
  return comparison;
}

void Comparison::under(std::uint64_t epoch) {
  if (epoch == state_.epoch) return;
  state_.epoch = epoch;
  state_.confirmed = false;
  state_.unconfirmed.clear();
  state_.rest_until = 0;
  state_.table.reset();
  state_.after.clear();
  suspicion_.clear();
  listed_ = false;
}

Comparison::Task Comparison::next(std::int64_t now) const {
  if (!difference_.empty() || now < state_.rest_until) return Rest{};
  if (!listed_ || !state_.table) return List{};
  return Range{
      .table = *state_.table, .after = state_.after, .rows = state_.rows, .reading = tables_.at(*state_.table)};
}

void Comparison::listed(std::int64_t now, const std::vector<ListedTable>& here, const std::vector<ListedTable>& there) {
  state_.obstacle.clear();
  std::map<ComparedTable, std::string> engines;
  const auto counts = [&](const ListedTable& each) { return only_.empty() || covers(only_, each.name.key()); };
  for (const ListedTable& each : here)
    if (counts(each)) engines[each.name] = each.engine;
  for (const ListedTable& each : there) {
    if (!counts(each) || each.engine.empty()) continue;  // a damaged view is listed as a table without an engine
    if (!engines.contains(each.name)) return suspect(fmt::format("table {} is missing", each.name.words()));
    if (reading_of(each.engine) > reading_of(engines[each.name])) engines[each.name] = each.engine;
  }
  for (const ListedTable& each : here)
    if (counts(each) && std::ranges::find(there, each.name, &ListedTable::name) == there.end())
      return suspect(fmt::format("the primary has no table {}", each.name.words()));
  suspicion_.clear();
  if (!state_.table) {
    state_.work_ms = 0;
    state_.left_out.clear();
  }
  tables_.clear();
  for (const auto& [name, engine] : engines) {
    if (const Reading reading = reading_of(engine); reading != Reading::none) {
      tables_.emplace(name, reading);
    } else if (!state_.table && only_.empty()) {
      note_left_out(fmt::format("{} ({})", name.words(), engine));
    }
  }
  listed_ = true;
  pause_ = Duration::zero();
  const ComparedTable from = state_.table.value_or(ComparedTable{});
  const auto found = tables_.lower_bound(from);
  if (found == tables_.end()) return finish(now);
  if (found->first != from) state_.after.clear();
  state_.table = found->first;
}

void Comparison::ended(std::int64_t now, const RangeEnded& range) {
  state_.obstacle.clear();
  const Duration rest = range.is_busy ? range.work * rest_per_work_if_busy : range.took * rest_per_work;
  pause_ = std::min(only_.empty() ? rest : range.took, pause_max);
  state_.work_ms += to_ms(range.work);
  using Match = RangeEnded::Match;
  if (range.match != Match::apart) apart_ = 0;
  if (range.match != Match::changed && range.match != Match::failed) changed_ = 0;
  switch (range.match) {
    case Match::equal: {
      suspicion_.clear();
      const double haste = only_.empty() ? 1 : urgency, most = 2 * haste;
      const auto fits = range.took <= Duration::zero() ? most : haste * range_target / range.took;
      state_.rows = std::clamp(static_cast<unsigned>(state_.rows * std::clamp(fits, 0.25, most)),
                               std::min(state_.rows, rows_usual), rows_max);
      state_.after = range.upto;
      if (!range.upto.empty()) return;
      state_.unconfirmed.erase(state_.table->key());
      return next_table(now);
    }
    case Match::different:
      return suspect(fmt::format("table {} differs", state_.table->words()));
    case Match::apart:
      pause_ = std::max(pause_, check_again_after);
      // Without a snapshot, a short query is more likely to run between two writes.
      if (tables_.at(*state_.table) != Reading::snapshot) state_.rows = std::min(state_.rows, rows_usual);
      if (++apart_ >= apart_max) leave_out(now, range.why.empty() ? "it is written to too often" : range.why);
      return;
    case Match::too_long:
      if (range.whole) return leave_out(now, "it is too large and has no primary key");
      if (state_.rows <= rows_min) return leave_out(now, "reading it takes too long");
      state_.rows = std::max(state_.rows / 4, rows_min);
      return;
    case Match::changed:
      listed_ = false;
      pause_ = check_again_after;
      if (++changed_ >= changed_max) leave_out(now, "it cannot be read");
      return;
    case Match::failed:
      pause_ = check_again_after;
      if (++changed_ >= failed_max) leave_out(now, range.why);
      return;
  }
}

void Comparison::hindered(std::string why) {
  state_.obstacle = std::move(why);
  pause_ = obstacle_pause;
}

void Comparison::suspect(std::string what) {
  suspected_ = what == suspicion_ ? suspected_ + 1 : 1;
  suspicion_ = std::move(what);
  pause_ = check_again_after;
  if (suspected_ >= suspicions) difference_ = suspicion_;
}

/// The list shares a file of limited size with marks that must always fit, and any account may be able to add tables.
void Comparison::note_left_out(std::string words) {
  constexpr std::size_t named_tables_max = 50;
  if (state_.left_out.size() < named_tables_max) return state_.left_out.push_back(std::move(words));
  state_.left_out.resize(named_tables_max);
  state_.left_out.emplace_back("and more");
}

void Comparison::leave_out(std::int64_t now, std::string_view why) {
  const std::string words = fmt::format("{} ({})", state_.table->words(), why);
  note_left_out(words);
  if (!state_.confirmed) add_tables(state_.unconfirmed, {state_.table->key()});
  if (explains(only_, state_.table->key())) unread_[state_.table->key()] = words;
  apart_ = changed_ = 0;
  state_.rows = ComparisonState{}.rows;
  next_table(now);
}

void Comparison::next_table(std::int64_t now) {
  state_.after.clear();
  const auto found = tables_.upper_bound(*state_.table);
  if (found == tables_.end()) return finish(now);
  state_.table = found->first;
}

void Comparison::finish(std::int64_t now) {
  state_.finished = now;
  state_.confirmed = true;
  state_.rest_until = now + std::clamp(state_.work_ms * rest_per_round / 1000, rest_min_s, rest_max_s);
  state_.table.reset();
  state_.after.clear();
  listed_ = false;
}

TableSet TableProof::unproven() const {
  TableSet all = waiting_;
  add_tables(all, current_);
  for (const auto& [key, why] : unread_) add_tables(all, {key});
  return all;
}

void TableProof::forget_dropped(const TableSet& existing) {
  std::erase_if(unread_, [&](const auto& each) { return !existing.contains(each.first); });
}

void TableProof::advance(std::int64_t now) {
  if (pass_ && pass_->state().finished != 0) {
    std::erase_if(unread_, [&](const auto& each) { return covers(current_, each.first); });
    unread_.insert(pass_->unread().begin(), pass_->unread().end());
    if (!pass_->unread().empty()) retry_at_ = now + pass_retry_s;
    rest_until_ = now + std::clamp<std::int64_t>(now - begun_, 1, pass_retry_s);  // the rounds need time, too
    current_.clear();
    pass_.reset();
  }
  // A statement is added when it has arrived, and again when it has been applied. The list waits for that.
  if (pass_ && pass_->state().table && std::exchange(may_grow_, false) && !waiting_.empty()) {
    add_tables(current_, std::exchange(waiting_, {}));
    pass_ = Comparison::urgent(current_);
  }
  if (pass_ || now < rest_until_) return;
  current_ = std::exchange(waiting_, {});
  if (now >= retry_at_) current_ = unproven();
  if (!current_.empty()) pass_ = Comparison::urgent(current_);
  begun_ = now;
  may_grow_ = true;
}

void TableProof::attempted(std::int64_t now, const Result<void>& result) {
  failing_since_ = result ? std::nullopt : std::optional(failing_since_.value_or(now));
  const bool lasts =
      !result && (result.error().code == Errc::permission || now - *failing_since_ >= hindrance_shown_after_s);
  hindrance_ = lasts ? result.error().what : "";
}

std::string name_literal(std::string_view name) {
  std::string all;
  for (const char c : name) all += fmt::format("{:02X}", static_cast<unsigned char>(c));
  return fmt::format("_utf8mb4 X'{}'", all);
}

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
  if (name == "innodb" || name.empty()) return Reading::snapshot;  // the query shows why the engine is unknown
  if (name == "sql_sequence") return Reading::sequence;
  return name == "myisam" || name == "aria" ? Reading::present : Reading::none;
}

std::vector<std::string> session_statements() {
  // The last setting ends a transaction whose client is gone. Otherwise it would block an ALTER TABLE.
  // A key can be an invalid date. MariaDB runs the comments with M, MySQL those with a version.
  return {"SET NAMES utf8mb4",
          "SET SESSION sql_mode='ALLOW_INVALID_DATES', SESSION time_zone='+00:00' /*!80030 , SESSION "
          "show_gipk_in_create_table_and_information_schema=ON */",
          time_limit_statement(), "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ",
          "SET SESSION /*M! idle_transaction_timeout=5 */ /*!80000 wait_timeout=60 */"};
}

std::string time_limit_statement(unsigned seconds) {
  return fmt::format("SET SESSION /*M! max_statement_time={0} */ /*!80000 max_execution_time={0}000 */", seconds);
}

std::string list_question() {
  return fmt::format(
      "SELECT TABLE_SCHEMA AS s, TABLE_NAME AS t, IF(TABLE_TYPE = 'SEQUENCE', 'SQL_SEQUENCE', ENGINE) AS e FROM "
      "information_schema.TABLES WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED', 'SEQUENCE') AND TABLE_SCHEMA "
      "NOT IN {}",
      system_schemas);
}

std::string file_question(const ComparedTable& table) {
  return fmt::format("SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = {} AND CONCAT(TABLE_NAME) = {}",
                     name_literal(table.schema), name_literal(table.table));
}

std::string columns_question(const ComparedTable& table) {
  return fmt::format(
      "SELECT COLUMN_NAME AS n, DATA_TYPE AS d, CHARACTER_SET_NAME AS c, EXTRA LIKE '% GENERATED%' AS x FROM "
      "information_schema.COLUMNS WHERE TABLE_SCHEMA = {} AND TABLE_NAME = {} ORDER BY ORDINAL_POSITION",
      name_literal(table.schema), name_literal(table.table));
}

std::string key_question(const ComparedTable& table) {
  return fmt::format(
      "SELECT COLUMN_NAME AS n, SUB_PART AS part, INDEX_NAME AS i {0} AND INDEX_NAME = (SELECT INDEX_NAME {0} AND "
      "NON_UNIQUE = 0 AND INDEX_TYPE = 'BTREE' GROUP BY INDEX_NAME HAVING MAX(NULLABLE) = '' ORDER BY INDEX_NAME <> "
      "'PRIMARY', INDEX_NAME LIMIT 1) ORDER BY SEQ_IN_INDEX",
      fmt::format("FROM information_schema.STATISTICS WHERE TABLE_SCHEMA = {} AND TABLE_NAME = {}",
                  name_literal(table.schema), name_literal(table.table)));
}

TableShape shape_of(ComparedTable name, std::vector<Column> columns, const std::vector<std::string>& key) {
  TableShape shape{.name = std::move(name), .columns = std::move(columns), .key = {}};
  for (const std::string& each : key) {
    const auto found = std::ranges::find(shape.columns, each, &Column::name);
    if (found == shape.columns.end() || kind_of(*found) == Kind::other) break;  // the columns before it delimit ranges
    shape.key.push_back(*found);
  }
  return shape;
}

std::string bound_question(const TableShape& shape, const std::vector<std::string>& after, unsigned rows) {
  std::vector<std::string> cells, order;
  for (const Column& column : shape.key) {
    const std::string name = sql_identifier(column.name);
    const bool as_hex = kind_of(column) == Kind::text || kind_of(column) == Kind::bytes;
    cells.push_back(fmt::format("{} AS k{}", as_hex ? fmt::format("HEX({})", name) : name, cells.size()));
    order.push_back(sql_identifier(shape.name.table) + "." + name);  // a bare name could be one of these aliases
  }
  return fmt::format("SELECT {} FROM {} ORDER BY {} LIMIT {}, 1", join(cells, ", "), from_range(shape, after, {}),
                     join(order, ", "), rows - 1);
}

std::optional<std::vector<std::string>> literals_of(const TableShape& shape, const std::vector<std::string>& cells) {
  if (cells.size() != shape.key.size()) return std::nullopt;
  std::vector<std::string> all;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    auto literal = literal_of(shape.key[i], cells[i]);
    if (!literal) return std::nullopt;
    all.push_back(std::move(*literal));
  }
  return all;
}

std::string sum_question(const TableShape& shape, const std::vector<std::string>& after,
                         const std::vector<std::string>& upto, std::string_view hash) {
  std::vector<std::string> cells;
  for (const Column& column : shape.columns)
    if (!column.computed) cells.push_back(hashed(column, hash));
  if (cells.empty()) cells.emplace_back("''");  // the rows can still be counted
  return fmt::format("SELECT COUNT(*) AS n, SUM(CAST(CONV(LEFT({}, 16), 16, 10) AS UNSIGNED)) AS x FROM {}",
                     fmt::format(fmt::runtime(hash), fmt::format("CONCAT_WS(',', {})", join(cells, ", "))),
                     from_range(shape, after, upto));
}

std::string surplus_question(const TableShape& shape, const std::vector<std::string>& after,
                             const std::vector<std::string>& upto, std::uint64_t rows) {
  return fmt::format("SELECT 1 FROM {} LIMIT {}, 1", from_range(shape, after, upto), rows);
}

std::string sequence_question(const ComparedTable& sequence, std::string_view other) {
  return fmt::format("SELECT {0} AS x, {0} >= CAST({1} AS DECIMAL(60, 1)) AS n FROM {2} {3}",
                     "cycle_count * 100000000000000000000 + next_not_cached_value * IF(`increment` < 0, -1.0, 1.0)",
                     name_literal(other), sequence.quoted(), never_a_view);
}

}  // namespace systole::mysql
