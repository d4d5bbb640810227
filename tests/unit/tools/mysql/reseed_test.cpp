// SPDX-License-Identifier: GPL-2.0-or-later
// Tests when a replica without a known fault may be replaced by a new copy.

#include <gtest/gtest.h>

#include "tests/golden/facts.hpp"
#include "tools/mysql/commands.hpp"

namespace systole::tools {
namespace {

using tests::has_facts;

/// n2 is a replica in sync of n1.
MysqlView healthy_pair() {
  MysqlView view{.resource = "db", .self = "n2", .record = *mysql::parse_record("e=3 q=1 p=n1 s=n2 i=aa j=bb")};
  view.shared = view.own = view.record;
  view.reports["n1"] = {.kind = mysql::Report::Kind::primary, .epoch = 3, .sequence = 1, .identity = "aa"};
  view.reports["n2"] = {.kind = mysql::Report::Kind::replica, .epoch = 3, .sequence = 1, .identity = "bb"};
  return view;
}

std::string refusal(const MysqlView& view) {
  const auto meaning = meaning_of_reseed(view);
  return meaning ? "" : meaning.error().what;
}

TEST(MysqlReseed, says_what_becomes_of_both_databases) {
  const auto meaning = meaning_of_reseed(healthy_pair());
  ASSERT_TRUE(meaning) << meaning.error().what;
  EXPECT_NE(meaning->find("on n1 alone"), std::string::npos) << *meaning;
  EXPECT_NE(meaning->find(".systole-old"), std::string::npos) << *meaning;
}

TEST(MysqlReseed, never_replaces_the_primary) {
  MysqlView view = healthy_pair();
  view.self = "n1";
  EXPECT_TRUE(has_facts(refusal(view), {"n1", "primary"}));
}

TEST(MysqlReseed, needs_another_database_with_every_write) {
  MysqlView view = healthy_pair();
  view.reports["n1"].kind = mysql::Report::Kind::down;
  EXPECT_NE(refusal(view), "");
  view = healthy_pair();
  view.reports.erase("n1");
  EXPECT_NE(refusal(view), "");
  view = healthy_pair();
  view.reports["n1"].identity = "cc";
  EXPECT_NE(refusal(view), "") << "n1 got a new disk";
  view = healthy_pair();
  view.reports["n1"].fault = mysql::Fault{.kind = mysql::Fault::Kind::disk, .text = "No space left on device"};
  EXPECT_NE(refusal(view), "") << "n2 is about to take over";
  view = healthy_pair();
  view.cut_off = true;
  EXPECT_NE(refusal(view), "") << "another node may be the primary by now";
}

}  // namespace
}  // namespace systole::tools
