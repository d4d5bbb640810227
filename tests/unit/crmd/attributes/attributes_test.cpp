// SPDX-License-Identifier: GPL-2.0-or-later
// Tests node attributes: values, relative values, dampening and patterns.
#include "crmd/attributes/attributes.hpp"

#include <gtest/gtest.h>

#include "common/base/limits.hpp"

namespace systole::attributes {
namespace {

const NodeName n1{"n1"};
Now at(Duration since_start) {
  return {Time{} + since_start, 0};
}
Change set(std::string name, std::string value, std::optional<Duration> dampening = {}) {
  return {n1, std::move(name), std::move(value), dampening, false};
}

TEST(Attributes, a_relative_value_adds_to_the_present_one) {
  Attributes attributes;
  EXPECT_EQ(*attributes.apply(set("fail-count-db#monitor_10000", "value++")), "1");
  EXPECT_EQ(*attributes.apply(set("fail-count-db#monitor_10000", "value++")), "2");
  EXPECT_EQ(*attributes.apply(set("x", "value+=40")), "40");
  EXPECT_EQ(*attributes.apply(set("x", "INFINITY")), "INFINITY");
  EXPECT_EQ(*attributes.apply(set("x", "value++")), "INFINITY");
}

TEST(Attributes, a_deleted_attribute_is_gone) {
  Attributes attributes;
  static_cast<void>(attributes.apply(set("x", "1")));
  EXPECT_EQ(*attributes.apply({n1, "x", std::nullopt, {}, false}), std::nullopt);
  EXPECT_EQ(attributes.find(n1, "x"), nullptr);
}

/// A node that joins gets all attributes in one message, which has a limit.
TEST(Attributes, all_of_a_node_together_have_a_limit) {
  Attributes attributes;
  const std::string value(limits::attribute_value_bytes_max, 'x');
  std::size_t kept = 0;
  while (kept < 1'000 && attributes.apply(set("a" + std::to_string(kept), value))) ++kept;
  EXPECT_GT(kept, 50U);
  EXPECT_LT(kept, 65U);
  EXPECT_TRUE(attributes.apply({n1, "a0", std::nullopt, {}, false}));
  EXPECT_TRUE(attributes.apply(set("a0", value))) << "there is room again";
}

TEST(Attributes, an_invalid_name_is_refused) {
  Attributes attributes;
  for (const char* bad : {"", "a b", "a<b", "a\"b"}) {
    const auto result = attributes.apply(set(bad, "1"));
    ASSERT_FALSE(result) << bad;
    EXPECT_EQ(result.error().code, Errc::invalid);
  }
}

TEST(Attributes, without_dampening_a_change_is_due_at_once) {
  Attributes attributes;
  attributes.schedule_write(at(5s), set("x", "1"));
  EXPECT_EQ(attributes.due(at(5s)).size(), 1U);
  EXPECT_TRUE(attributes.due(at(5s)).empty());
}

TEST(Attributes, dampening_starts_again_with_each_change) {
  Attributes attributes;
  attributes.schedule_write(at(0s), set("pingd", "1", 5s));
  EXPECT_EQ(attributes.due(at(0s)).size(), 1U) << "a changed delay takes effect by an immediate write";
  attributes.schedule_write(at(1s), set("pingd", "2"));
  attributes.schedule_write(at(4s), set("pingd", "3"));
  EXPECT_EQ(attributes.next_deadline(), at(9s).at);
  EXPECT_TRUE(attributes.due(at(8s)).empty());
  EXPECT_EQ(attributes.due(at(9s)).size(), 1U);
}

TEST(Attributes, a_repeated_value_does_not_wait_longer) {
  Attributes attributes;
  attributes.schedule_write(at(0s), set("pingd", "1", 5s));
  EXPECT_EQ(attributes.due(at(0s)).size(), 1U);
  for (const Duration repeated : {1s, 2s, 3s, 4s, 5s}) attributes.schedule_write(at(repeated), set("pingd", "2"));
  EXPECT_EQ(attributes.next_deadline(), at(6s).at);
  attributes.schedule_write(at(5s), set("pingd", "2", 0s));
  EXPECT_EQ(attributes.next_deadline(), at(5s).at) << "the caller asks for an immediate write";
  attributes.schedule_write(at(5s), set("pingd", "3", 5s));
  attributes.cancel_write(n1, "pingd");
  EXPECT_EQ(attributes.next_deadline(), never);
}

TEST(Attributes, a_pattern_finds_names_and_a_broken_one_is_refused) {
  Attributes attributes;
  static_cast<void>(attributes.apply(set("fail-count-db#start_0", "1")));
  static_cast<void>(attributes.apply(set("fail-count-vip#start_0", "1")));
  EXPECT_EQ(attributes.matching(n1, "^fail-count-db#")->size(), 1U);
  EXPECT_FALSE(attributes.matching(n1, "("));
  EXPECT_FALSE(attributes.matching(n1, ".*{10,}{10,}{10,}{10,}{10,}"));
}

TEST(Attributes, forgetting_a_node_drops_its_attributes_and_pending_writes) {
  Attributes attributes;
  static_cast<void>(attributes.apply(set("x", "1")));
  attributes.schedule_write(at(0s), set("x", "1"));
  attributes.forget(n1);
  EXPECT_EQ(attributes.find(n1, "x"), nullptr);
  EXPECT_EQ(attributes.next_deadline(), never);
}

}  // namespace
}  // namespace systole::attributes
