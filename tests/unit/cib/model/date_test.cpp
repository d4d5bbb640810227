// SPDX-License-Identifier: GPL-2.0-or-later
// Tests dates in rules: how they are read, when they match, and when that may change next.
#include <gtest/gtest.h>

#include "cib/model/configuration.hpp"

namespace systole::cib {
namespace {

constexpr std::int64_t noon = 1'798'718'400;  // 2026-12-31 12:00:00 UTC, a Thursday

Moment at(std::string_view text) {
  return parse_moment(text).value_or(Moment{-1, false});
}
DateExpression between(std::string_view start, std::string_view end) {
  return {"d", DateTest::within, at(start), at(end), {}};
}
DateExpression spec(std::initializer_list<std::pair<std::string_view, std::string_view>> fields) {
  DateExpression made{"d", DateTest::spec, {}, {}, {}};
  for (const auto& [name, text] : fields) made.spec.push_back(parse_date_range(name, text).value());
  return made;
}

TEST(Moments, are_read_in_every_form_of_iso_8601) {
  for (const char* text : {"2026-12-31 12:00:00Z", "2026-12-31T12Z", "20261231T1200Z", "2026-365 12:00 Z",
                           "2026-W53-4T120000Z", "2026-12-31 13:00:00 +01:00", "2026-12-31T06:30:00-05:30"})
    EXPECT_EQ(at(text), (Moment{noon, false})) << text;
  EXPECT_EQ(at("2026-12-31 12:00"), (Moment{noon, true})) << "local time";
  EXPECT_EQ(at("2026-12-30 24:00:00Z"), at("2026-12-31Z"));
  for (const char* text : {"", "noon", "2026-13-01", "2026-02-29", "2025-366", "2026-W54", "2026-12-31T25",
                           "2026-12-31T12:60", "2026-12-31T12:00:00Zulu", "-2026-12-31"})
    EXPECT_FALSE(parse_moment(text)) << text;
}

TEST(Moments, later_by_a_month_stay_in_the_month) {
  Moment moment = at("2026-01-31 10:00Z");
  EXPECT_TRUE(add_duration(moment, "months", 1));
  EXPECT_EQ(moment, at("2026-02-28 10:00Z"));
  EXPECT_TRUE(add_duration(moment, "years", 2) && add_duration(moment, "days", 1) && add_duration(moment, "hours", 3));
  EXPECT_EQ(moment, at("2028-02-29 13:00Z"));
  EXPECT_FALSE(add_duration(moment, "fortnights", 1));
  EXPECT_FALSE(add_duration(moment, "years", 9'000'000'000'000));
}

TEST(Dates, hold_before_after_and_within_their_bounds) {
  const DateExpression before{"d", DateTest::before, {}, at("2026-12-31 12:00Z"), {}};
  EXPECT_TRUE(holds(before, {noon - 1}));
  EXPECT_FALSE(holds(before, {noon}));
  const DateExpression after{"d", DateTest::after, at("2026-12-31 12:00Z"), {}, {}};
  EXPECT_FALSE(holds(after, {noon}));
  EXPECT_TRUE(holds(after, {noon + 1}));
  const DateExpression within = between("2026-12-31 12:00Z", "2026-12-31 13:00Z");
  EXPECT_TRUE(!holds(within, {noon - 1}) && holds(within, {noon}));
  EXPECT_TRUE(holds(within, {noon + 3600}) && !holds(within, {noon + 3601}));
}

TEST(Dates, without_a_time_zone_are_local_time) {
  const DateExpression after{"d", DateTest::after, at("2026-12-31 12:00"), {}, {}};
  EXPECT_TRUE(holds(after, {noon + 1, 0}));
  EXPECT_FALSE(holds(after, {noon + 1, -3600})) << "it is 11 o'clock there";
  EXPECT_TRUE(holds(spec({{"hours", "13"}}), {noon, 3600}));
}

TEST(Dates, of_a_specification_match_every_field) {
  EXPECT_TRUE(holds(spec({{"hours", "9-16"}, {"weekdays", "1-5"}}), {noon}));
  EXPECT_FALSE(holds(spec({{"hours", "9-16"}, {"weekdays", "6-"}}), {noon}));
  EXPECT_TRUE(holds(spec({{"years", "2026"}, {"months", "12"}, {"monthdays", "31"}, {"yeardays", "365"}}), {noon}));
  EXPECT_TRUE(holds(spec({{"weekyears", "2026"}, {"weeks", "53"}, {"minutes", "-0"}, {"seconds", "0"}}), {noon}));
  EXPECT_FALSE(parse_date_range("hours", "nine") || parse_date_range("moon", "4") || parse_date_range("hours", "-"));
}

/// A caller that sleeps until next_change() must not miss any change.
TEST(Dates, change_only_at_the_time_that_next_change_predicts) {
  const DateExpression all[] = {{"d", DateTest::before, {}, at("2026-12-31 13:00Z"), {}},
                                {"d", DateTest::after, at("2026-12-31 13:00Z"), {}, {}},
                                between("2026-12-31 12:30Z", "2026-12-31 13:00Z"),
                                spec({{"hours", "13-14"}}),
                                spec({{"minutes", "10-19"}, {"hours", "13"}}),
                                spec({{"weekdays", "5"}})};
  for (const DateExpression& one : all) {
    std::int64_t woken = noon;
    bool known = holds(one, {noon, 1800});
    for (std::int64_t now = noon; now < noon + 86'400; now += 1) {
      if (now == woken) {
        known = holds(one, {now, 1800});
        woken = next_change(one, {now, 1800}).value_or(0);
      }
      ASSERT_EQ(holds(one, {now, 1800}), known) << now - noon << " s after noon";
    }
  }
}

AttributeSet ruled(int score, const std::string& value, std::optional<Rule> rule) {
  return {"s" + value, Score{score}, std::move(rule), {{"x", value}}};
}
Rule until_noon(bool any = false) {
  Rule rule;
  rule.any = any;
  rule.dates = {{"d", DateTest::before, {}, at("2026-12-31 12:00Z"), {}}};
  return rule;
}

TEST(Configurations, without_dates_are_the_same_at_any_time) {
  EXPECT_FALSE(at_time(Configuration{}, {noon}));
}

TEST(Configurations, lose_what_has_expired) {
  Configuration configuration;
  configuration.resource_defaults = {ruled(0, "always", {}), ruled(5, "until-noon", until_noon())};
  Location ban{"ban", ResourceId{"a"}, {}, {}, {until_noon()}, "", ""};
  ban.rules[0].expressions = {{"e", "#uname", "n1", Compare::eq, ValueType::automatic}};
  configuration.locations = {ban};
  configuration.orders.resize(2);
  configuration.orders[0].lifetime = {until_noon()};
  const auto morning = at_time(configuration, {noon - 1}), afternoon = at_time(configuration, {noon});
  ASSERT_TRUE(morning && afternoon);
  EXPECT_EQ(morning->until, noon);
  EXPECT_EQ(afternoon->until, std::nullopt);
  EXPECT_EQ(value_of(morning->configuration.resource_defaults, "x"), "until-noon");
  EXPECT_EQ(value_of(afternoon->configuration.resource_defaults, "x"), "always");
  EXPECT_TRUE(matches(morning->configuration.locations[0].rules[0], {"n1", "1"}));
  EXPECT_FALSE(matches(morning->configuration.locations[0].rules[0], {"n2", "2"}));
  EXPECT_FALSE(matches(afternoon->configuration.locations[0].rules[0], {"n1", "1"}));
  EXPECT_EQ(morning->configuration.orders.size(), 2U);
  EXPECT_EQ(afternoon->configuration.orders.size(), 1U);
}

TEST(Configurations, keep_the_meaning_of_and_and_or) {
  const Expression here{"e", "#uname", "n1", Compare::eq, ValueType::automatic};
  for (const bool any : {false, true}) {
    for (const bool nested : {false, true}) {
      Rule rule = until_noon(any);
      if (nested) {
        rule.rules = {until_noon()};
        rule.dates.clear();
      }
      rule.expressions = {here};
      Configuration configuration;
      configuration.locations = {{"l", ResourceId{"a"}, {}, {}, {rule}, "", ""}};
      for (const bool before : {false, true}) {
        const Rule settled = at_time(configuration, {before ? noon - 1 : noon})->configuration.locations[0].rules[0];
        EXPECT_EQ(matches(settled, {"n1", "1"}), any || before);
        EXPECT_EQ(matches(settled, {"n2", "2"}), any && before);
      }
    }
  }
}

}  // namespace
}  // namespace systole::cib
