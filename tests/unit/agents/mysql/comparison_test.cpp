// SPDX-License-Identifier: GPL-2.0-or-later
// Tests which rows are compared next, and what a difference means.
#include "agents/mysql/policy/comparison.hpp"

#include <gtest/gtest.h>

#include "tests/golden/facts.hpp"

namespace systole::mysql {
namespace {

using tests::has_facts;

using Match = RangeEnded::Match;

const std::vector<ListedTable> shop{
    {{"shop", "orders"}, "InnoDB"}, {{"shop", "cache"}, "MEMORY"}, {{"shop", "items"}, "InnoDB"}};

/// Returns the next range of rows to compare. If the comparison needs the list of tables first, it gets this one.
Comparison::Range range_of(Comparison& comparison, std::int64_t now, const std::vector<ListedTable>& tables = shop) {
  if (std::holds_alternative<Comparison::List>(comparison.next(now))) comparison.listed(now, tables, tables);
  const auto task = comparison.next(now);
  const auto* const range = std::get_if<Comparison::Range>(&task);
  return range != nullptr ? *range : Comparison::Range{};
}

TEST(Comparison, goes_through_all_tables_and_then_rests) {
  Comparison comparison({});
  EXPECT_EQ(range_of(comparison, 1000).table, (ComparedTable{"shop", "items"}));
  comparison.ended(1000, {.match = Match::equal, .upto = {"7"}, .took = 10ms});
  EXPECT_EQ(range_of(comparison, 1000).after, std::vector<std::string>{"7"});
  comparison.ended(1001, {.match = Match::equal, .took = 10ms});
  EXPECT_EQ(range_of(comparison, 1001).table, (ComparedTable{"shop", "orders"}));
  EXPECT_TRUE(range_of(comparison, 1001).after.empty());
  EXPECT_EQ(comparison.state().finished, 0);
  comparison.ended(1002, {.match = Match::equal, .took = 10ms});
  EXPECT_EQ(comparison.state().finished, 1002);
  EXPECT_TRUE(std::holds_alternative<Comparison::Rest>(comparison.next(1003)));
  EXPECT_TRUE(std::holds_alternative<Comparison::List>(comparison.next(1002 + 600)));
  EXPECT_EQ(comparison_words(comparison.state(), 1002 + 3 * 3600),
            "compared completely 3 h ago: equal; not compared: shop.cache (MEMORY)");
}

TEST(Comparison, names_a_table_with_an_unknown_error_and_continues) {
  Comparison comparison({});
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(range_of(comparison, 1).table.table, "items");
    comparison.ended(1, {.match = match_of_error(3854), .why = "error 3854"});
  }
  EXPECT_EQ(range_of(comparison, 1).table.table, "orders");
  EXPECT_EQ(comparison.state().left_out.back(), "shop.items (error 3854)");
}

TEST(Comparison, keeps_its_state_small_with_many_omitted_tables) {
  std::vector<ListedTable> tables;
  for (int i = 0; i < 20'000; ++i) tables.push_back({{"shop", std::to_string(i)}, i % 100 == 0 ? "InnoDB" : "MEMORY"});
  Comparison comparison({});
  for (int i = 0; i < 1000 && comparison.state().finished == 0; ++i) {
    range_of(comparison, 1, tables);
    comparison.ended(1, {.match = match_of_error(3854), .why = std::string(500, 'x')});
  }
  ASSERT_NE(comparison.state().finished, 0);
  EXPECT_LT(to_text(comparison.state()).size(), 64U << 10);
  EXPECT_TRUE(has_facts(comparison_words(comparison.state(), 1), {"shop.1 (MEMORY)", "and more"}));
}

TEST(Comparison, uses_snapshots_only_if_both_servers_have_them) {
  Comparison comparison({});
  comparison.listed(1, {{{"s", "t"}, "InnoDB"}}, {{{"s", "t"}, "MyISAM"}});
  EXPECT_EQ(range_of(comparison, 1).reading, Reading::present);
}

TEST(Comparison, says_which_tables_have_no_snapshot) {
  const std::vector<ListedTable> old{
      {{"a", "a"}, "Aria"}, {{"a", "b"}, "CSV"}, {{"a", "i"}, "InnoDB"}, {{"a", "m"}, "MyISAM"}};
  Comparison comparison({});
  std::string seen;
  for (int i = 0; i < 3; ++i) {
    const Comparison::Range range = range_of(comparison, 1000, old);
    seen += range.table.table + (range.reading == Reading::present ? " present, " : " snapshot, ");
    comparison.ended(1000, {.match = Match::equal, .took = 10ms});
  }
  EXPECT_EQ(seen, "a present, i snapshot, m present, ");
  EXPECT_EQ(comparison.state().left_out, std::vector<std::string>{"a.b (CSV)"});
}

TEST(Comparison, rests_in_proportion_to_the_work_of_a_round) {
  const auto rest_after = [](Duration work) {
    Comparison comparison({});
    for (int i = 0; i < 2; ++i) {  // in the middle, the process is replaced
      range_of(comparison, 1000);
      comparison.ended(1000, {.match = Match::equal, .took = work / 4, .work = work / 2});
      comparison = Comparison(parse_comparison(to_text(comparison.state())));
    }
    EXPECT_EQ(comparison.state().finished, 1000);
    return comparison.state().rest_until - 1000;
  };
  EXPECT_EQ(rest_after(20ms), 30) << "a small shop";
  EXPECT_EQ(rest_after(10s), 990) << "1 % of the time";
  EXPECT_EQ(rest_after(1h), 86'400);
}

TEST(Comparison, continues_where_it_was_interrupted) {
  Comparison first({});
  range_of(first, 1000);
  first.ended(1000, {.match = Match::equal, .took = 10ms});
  first.ended(1000, {.match = Match::equal, .upto = {"_latin1 X'E4'", "'2020-01-01 00:00:00'"}, .took = 10ms});
  const ComparisonState kept = parse_comparison(to_text(first.state()));
  EXPECT_EQ(kept, first.state());
  Comparison second(kept);
  const auto range = range_of(second, 2000);
  EXPECT_EQ(range.table, (ComparedTable{"shop", "orders"}));
  EXPECT_EQ(range.after, first.state().after);
  Comparison third(kept);  // the table is gone, so the next one is compared from its beginning
  const std::vector<ListedTable> other{{{"shop", "parts"}, "InnoDB"}};
  EXPECT_EQ(range_of(third, 2000, other).table, (ComparedTable{"shop", "parts"}));
  EXPECT_TRUE(range_of(third, 2000, other).after.empty());
}

TEST(Comparison, believes_in_a_difference_when_it_is_there_each_time) {
  Comparison comparison({});
  range_of(comparison, 1000);
  for (int i = 0; i < 2; ++i) comparison.ended(1000, {.match = Match::different, .took = 10ms});
  comparison.ended(1000, {.match = Match::equal, .upto = {"7"}, .took = 10ms});
  EXPECT_EQ(comparison.difference(), "");
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(comparison.difference(), "");
    EXPECT_EQ(range_of(comparison, 1000).after, std::vector<std::string>{"7"}) << "the same range again";
    comparison.ended(1000, {.match = Match::different, .took = 10ms});
    EXPECT_GE(comparison.pause(), 1s);
  }
  EXPECT_TRUE(has_facts(comparison.difference(), {"shop.items", "differs"}));
  EXPECT_TRUE(std::holds_alternative<Comparison::Rest>(comparison.next(1000)));
}

TEST(Comparison, trusts_the_primary_only_after_a_match_in_its_epoch) {
  Comparison comparison({});
  const auto all_equal = [&](std::int64_t now) {
    while (!std::holds_alternative<Comparison::Rest>(comparison.next(now))) {
      range_of(comparison, now);
      comparison.ended(now, {.match = Match::equal, .took = 10ms});
    }
  };
  comparison.under(3);
  all_equal(1000);
  EXPECT_TRUE(comparison.primary_is_right());
  comparison.under(3);
  EXPECT_TRUE(std::holds_alternative<Comparison::Rest>(comparison.next(1001)));
  Comparison later(parse_comparison(to_text(comparison.state())));
  later.under(3);
  EXPECT_TRUE(later.primary_is_right());
  comparison.under(4);
  EXPECT_FALSE(comparison.primary_is_right()) << "what the new primary lacks may be here";
  EXPECT_FALSE(std::holds_alternative<Comparison::Rest>(comparison.next(1001))) << "so it is looked at now";
  EXPECT_GT(comparison.state().finished, 0) << "for people";
  all_equal(1001);
  EXPECT_TRUE(comparison.primary_is_right());
}

TEST(Comparison, doubts_the_primary_about_a_table_it_has_skipped) {
  Comparison comparison({});
  const auto round = [&](std::int64_t now, const ComparedTable& unreadable) {
    while (!std::holds_alternative<Comparison::Rest>(comparison.next(now)))
      comparison.ended(now, {.match = range_of(comparison, now).table == unreadable ? Match::failed : Match::equal});
  };
  const ComparedTable &skipped = shop.front().name, &read = shop.back().name;
  round(1000, skipped);
  EXPECT_TRUE(comparison.primary_is_right(read));
  EXPECT_FALSE(comparison.primary_is_right(skipped));
  EXPECT_FALSE(Comparison(parse_comparison(to_text(comparison.state()))).primary_is_right(skipped));
  round(2000, read);
  EXPECT_TRUE(comparison.primary_is_right(skipped));
  EXPECT_TRUE(comparison.primary_is_right(read)) << "it has been equal in this epoch";
}

TEST(Comparison, names_a_table_that_only_one_server_has) {
  std::vector<ListedTable> fewer = shop;
  fewer.pop_back();
  Comparison missing({}), surplus({});
  for (int i = 0; i < 3; ++i) {
    missing.listed(1000, fewer, shop);
    surplus.listed(1000, shop, fewer);
  }
  EXPECT_TRUE(has_facts(missing.difference(), {"shop.items", "missing"}));
  EXPECT_TRUE(has_facts(surplus.difference(), {"shop.items", "the primary"}));
  Comparison slow({});  // the replica had not applied the CREATE TABLE yet
  slow.listed(1000, fewer, shop);
  slow.listed(1001, shop, shop);
  slow.listed(1002, fewer, shop);
  slow.listed(1003, fewer, shop);
  EXPECT_EQ(slow.difference(), "");
}

TEST(Comparison, keeps_both_servers_busy_for_a_tenth_of_the_time) {
  Comparison comparison({});
  const auto rows_after = [&](Duration took) {
    comparison.ended(1000, {.match = Match::equal, .upto = {"7"}, .took = took});
    return range_of(comparison, 1000).rows;
  };
  const unsigned usual = range_of(comparison, 1000).rows;
  EXPECT_EQ(rows_after(1ms), 2 * usual);
  EXPECT_EQ(rows_after(200ms), usual);
  EXPECT_EQ(comparison.pause(), 1800ms);
  EXPECT_EQ(rows_after(200ms), usual) << "a slow machine would never come to an end";
  comparison.ended(1000, {.match = Match::too_long, .took = 2s});
  EXPECT_EQ(range_of(comparison, 1000).rows, usual / 4);
}

TEST(Comparison, rests_longer_on_a_busy_server_also_without_result) {
  for (const Match match : {Match::equal, Match::apart}) {
    Comparison comparison({});
    range_of(comparison, 1000);
    comparison.ended(1000, {.match = match, .upto = {"7"}, .work = 100ms, .is_busy = true});
    EXPECT_EQ(comparison.pause(), 3s);
  }
}

TEST(Comparison, an_urgent_pass_overtakes_a_table_that_grows) {
  constexpr std::int64_t rows_per_s = 500, meets_every_s = 10;
  Comparison comparison = Comparison::urgent({ComparedTable{"shop", "orders"}.key()});
  std::int64_t compared = 0;
  for (std::int64_t now = 1; comparison.state().finished == 0; ++now) {
    ASSERT_LT(now, 60);
    const unsigned rows = range_of(comparison, now).rows;
    RangeEnded range{.match = now % meets_every_s == 0 ? Match::equal : Match::apart, .took = rows * 10us};
    if (range.match == Match::equal && (compared += rows) < 20'000 + now * rows_per_s) range.upto = {"7"};
    comparison.ended(now, range);
  }
  EXPECT_TRUE(comparison.unread().empty());
}

TEST(Comparison, counts_rows_that_have_only_generated_columns) {
  const TableShape shape = shape_of({"shop", "sums"}, {{"a", "int", "", true}}, {});
  EXPECT_NE(sum_question(shape, {}, {}, "MD5({})").find("CONCAT_WS(',', '')"), std::string::npos);
}

TEST(Comparison, leaves_out_what_cannot_be_read_and_says_so) {
  Comparison comparison({});
  range_of(comparison, 1000);
  comparison.ended(1000, {.match = Match::too_long, .took = 2s, .whole = true});
  EXPECT_EQ(range_of(comparison, 1000).table, (ComparedTable{"shop", "orders"}));
  for (int i = 0; i < 60; ++i) comparison.ended(1000, {.match = Match::apart});
  EXPECT_GT(comparison.state().finished, 0);
  EXPECT_EQ(comparison.state().left_out.size(), 3U);
}

TEST(Comparison, says_why_it_cannot_compare) {
  Comparison comparison({});
  comparison.hindered("the primary does not let 'repl' read tables");
  EXPECT_GE(comparison.pause(), 10s);
  EXPECT_EQ(comparison_words(comparison.state(), 1000),
            "not yet compared completely with the primary; it cannot be compared now: the primary does not let 'repl' "
            "read tables");
}

TEST(Comparison, forgets_an_obstacle_as_soon_as_it_compares_again) {
  Comparison comparison({});
  range_of(comparison, 1000);
  comparison.hindered("access denied");
  comparison.ended(1000, {.match = Match::equal, .upto = {"7"}});
  EXPECT_EQ(comparison.state().obstacle, "");
}

TEST(ComparisonSql, cuts_a_table_by_all_columns_of_its_key) {
  const std::vector<Column> columns{
      {"a", "int", ""}, {"b`", "varchar", "latin1"}, {"c", "longtext", "utf8mb4"}, {"v", "int", "", true}};
  const TableShape shape = shape_of({"s", "t"}, columns, {"a", "b`"});
  EXPECT_EQ(
      bound_question(shape, {}, 10),
      "SELECT `a` AS k0, HEX(`b```) AS k1 FROM `s`.`t` FORCE INDEX (PRIMARY) ORDER BY `t`.`a`, `t`.`b``` LIMIT 9, 1");
  const TableShape measured = shape_of({"s", "t"}, {{.name = "f", .type = "float", .charset = ""}}, {});
  EXPECT_TRUE(sum_question(measured, {}, {}, "MD5({})").contains("`f` * 1e0")) << "as a text, it has six digits";
  const auto literals = literals_of(shape, {"7", "E4"});
  ASSERT_TRUE(literals);
  const std::string question = sum_question(shape, *literals, {"9", "_latin1 X'41'"});
  EXPECT_NE(question.find("`a` >= 7 AND (`a` > 7 OR (`a` = 7 AND `b``` > _latin1 X'E4'))"), std::string::npos)
      << question;
  EXPECT_NE(question.find("`a` <= 9 AND (`a` < 9 OR (`a` = 9 AND `b``` <= _latin1 X'41'))"), std::string::npos)
      << question;
  EXPECT_NE(question.find("IFNULL(MD5(`c`),'-')"), std::string::npos) << question;
  EXPECT_EQ(question.find("`v`"), std::string::npos) << "computed at each reading";
}

TEST(ComparisonSql, writes_no_literal_that_it_does_not_understand) {
  const TableShape shape = shape_of({"s", "t"}, {{"a", "int", ""}}, {"a"});
  EXPECT_TRUE(literals_of(shape, {"-7"}));
  for (const char* const cell : {"", "1 OR 1", "7'"}) EXPECT_FALSE(literals_of(shape, {cell})) << cell;
  EXPECT_FALSE(literals_of(shape, {"1", "2"}));
  EXPECT_TRUE(shape_of({"s", "t"}, {{"f", "double", ""}}, {"f"}).key.empty());
  EXPECT_EQ(shape_of({"s", "t"}, {{"a", "int", ""}, {"e", "enum", ""}}, {"a", "e"}).key.size(), 1U);
}

}  // namespace
}  // namespace systole::mysql
