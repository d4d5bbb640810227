// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/binlog/archive_summary.hpp"
#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <ctime>
#include <istream>
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr std::string_view headline_mark = "In short: ";

std::string tables_of(const ErrantTransaction& transaction) {
  std::vector<std::string> names;
  for (const auto& [schema, table] : transaction.tables) names.push_back(fmt::format("{}.{}", schema, table));
  return names.empty() ? "no table" : without_controls(join(names, ", "));
}

/// The tools print the names of tables in comments, so the rest of a name after a line break would run as SQL.
bool has_unprintable_name(const ErrantTransaction& transaction) {
  return std::ranges::any_of(transaction.tables, [](const TableName& name) {
    return std::ranges::any_of(name.first + name.second, [](unsigned char c) { return c < ' '; });
  });
}

std::string_view why_replay_is_unsafe(const std::vector<ErrantTransaction>& transactions) {
  if (std::ranges::any_of(transactions, has_unprintable_name))
    return "the name of a table has control characters, by which it can run any SQL";
  if (std::ranges::any_of(transactions, &ErrantTransaction::is_compressed))
    return "they are compressed, so they could not be checked for names that run SQL";
  return {};
}

RowCount total(const RowCounts& counts) {
  RowCount all;
  for (const auto& [table, count] : counts) {
    all.inserted += count.inserted;
    all.updated += count.updated;
    all.deleted += count.deleted;
  }
  return all;
}

std::string changes(const RowCount& count) {
  return fmt::format("{} inserted, {} updated, {} deleted", plural(count.inserted, "row"), count.updated,
                     count.deleted);
}

std::string_view words_of(Fate fate) {
  switch (fate) {
    case Fate::undone:
    case Fate::cut:
      return "taken out";
    case Fate::replaced:
      return "lost with the old database, which a copy replaces";
    case Fate::dropped:
    case Fate::abandoned:
      return "received, but never applied, and discarded";
  }
  return "";
}

/// A statement can have any text, also line breaks. So this removes only whole lines that have no quotation mark.
constexpr std::string_view without_gtids =
    R"(grep -avxE '/\*M?!100001 SET @@session\.(gtid_seq_no|server_id)=[0-9*/!;]+')";

constexpr std::string_view opening = "BINLOG '", closing = "'/*!*/;";

bool is_base64(std::string_view line) {
  return std::ranges::all_of(line, [](char c) {
    return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '+' || c == '/' ||
           c == '=';
  });
}

}  // namespace

RowCounts count_rows(std::istream& readable_tail) {
  RowCounts counts;
  static constexpr std::array<std::pair<std::string_view, std::uint64_t RowCount::*>, 3> kinds{
      {{"### INSERT INTO ", &RowCount::inserted},
       {"### UPDATE ", &RowCount::updated},
       {"### DELETE FROM ", &RowCount::deleted}}};
  std::string line;
  while (std::getline(readable_tail, line))
    for (const auto& [begin, field] : kinds)
      if (line.starts_with(begin)) counts[line.substr(begin.size())].*field += 1;
  return counts;
}

std::string to_text(const ArchiveSummary& summary) {
  const bool has_sets = !summary.mysql_gtids.empty();
  std::string text = fmt::format(
      "{}{}{} of database {} on {} {}: the primary {} does not have {}\n"
      "          {}\n{}\n"
      "when      {}\nresource  {}\nnode      {}\nprimary   {}\n{}\n\n",
      headline_mark, summary.acknowledged ? "ACKNOWLEDGED WRITES ARE LOST. " : "",
      plural(summary.transactions.size(), "transaction"), summary.resource, summary.node, words_of(summary.fate),
      summary.primary, summary.transactions.size() == 1 ? "it" : "them",
      summary.rows.empty() ? "no changed rows are known" : changes(total(summary.rows)),
      summary.why.empty() ? "" : fmt::format("          It could not be undone: {}\n", summary.why), summary.when,
      summary.resource, summary.node, summary.primary,
      has_sets ? "GTIDs     " + to_string(summary.mysql_gtids)
               : "common    " + (summary.base.empty() ? "nothing" : to_string(summary.base)));
  text += "Tables\n";
  for (const auto& [table, count] : summary.rows)
    text += fmt::format("  {}  {}\n", without_controls(table), changes(count));
  text += "\nTransactions, in their order (a client's thread is known where the log tells it)\n";
  for (const ErrantTransaction& each : summary.transactions) {
    text += fmt::format("  {}  {}  thread {}  {}\n", each.name(), utc(each.time_s),
                        each.thread == 0 ? "unknown" : std::to_string(each.thread), tables_of(each));
    for (const std::string& sql : each.sql) text += fmt::format("      {}\n", sql);
  }
  if (summary.rows.empty())
    text += fmt::format(
        "\ntail.sql could not be created or shows no rows: run {} -vv tail.binlog to see the transactions\n",
        has_sets ? "mysqlbinlog" : "mariadb-binlog");
  if (const std::string_view why = why_replay_is_unsafe(summary.transactions); !why.empty())
    return text +
           fmt::format("\nDO NOT REPLAY these files: {}. Read tail.sql with less, and insert the rows by hand.\n", why);
  text += fmt::format(
      "\nEach row is in tail.sql to read. To apply all of these changes again, first check whether they still fit. "
      "Then copy tail.binlog from {} to the primary, and run there:\n",
      summary.node);
  text +=
      has_sets
          ? fmt::format(
                "  mysqlbinlog --include-gtids={} --skip-gtids tail.binlog | mysql --binary-mode --local-infile=0\n",
                to_string(summary.mysql_gtids))
          : fmt::format("  mariadb-binlog tail.binlog | {} | mariadb --binary-mode --local-infile=0\n", without_gtids);
  text +=
      "If that ends with error 1062 (duplicate entry), the primary has given the same number to another row since, as "
      "AUTO_INCREMENT does: insert those rows by hand, from tail.sql and without their numbers.\n";
  return text;
}

std::string possible_loss_text(const std::string& node, const std::string& old_folder, const std::string& why) {
  return fmt::format(
      "{}ACKNOWLEDGED WRITES MAY BE LOST. A copy has replaced the database on {}, which the cluster had overruled. It "
      "is "
      "kept in {}: compare its newest rows with the primary's. Its logs may not show the difference: {}\n",
      headline_mark, node, old_folder, without_controls(why));
}

std::string summary_headline(std::string_view text) {
  const std::string first = split(text, '\n').front();
  return first.starts_with(headline_mark) ? first.substr(headline_mark.size()) : std::string{};
}

std::string utc(std::int64_t seconds) {
  const std::time_t time = seconds;
  std::tm parts{};
  std::array<char, 32> text{};
  ::gmtime_r(&time, &parts);
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%SZ", &parts)};
}

Result<std::optional<std::string>> next_undo_statement(std::istream& text) {
  std::string line;
  while (std::getline(text, line) && line != opening)
    if (line.starts_with("BINLOG") || line.starts_with("SET @binlog_fragment"))
      return Error{Errc::invalid, "a change of rows is too large to be undone in one statement"};
  if (line != opening) return std::optional<std::string>{};
  std::string statement(opening);
  while (std::getline(text, line)) {
    if (line == closing) return std::optional(statement + "'");
    if (!is_base64(line))
      return Error{Errc::corrupt, "the file with the changes to roll back has a line that is not base64"};
    statement += "\n" + line;
  }
  return Error{Errc::corrupt, "the file with the changes to roll back ends in the middle of a statement"};
}

}  // namespace systole::mysql
