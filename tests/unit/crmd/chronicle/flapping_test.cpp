// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/chronicle/flapping.hpp"

#include <gtest/gtest.h>

#include "common/wire/request_event.hpp"
#include "tests/golden/facts.hpp"

namespace systole::chronicle {
namespace {

class Flapping : public testing::Test {
 protected:
  void add(wire::ChronicleEntry entry) {
    entry.at_ms = now_ms_ += 60'000;
    entries_.push_back(std::move(entry));
  }
  /// Each digit is a node on which the resource begins to work.
  void visits(const std::string& resource, std::string_view nodes) {
    for (const char node : nodes)
      add({.what = wire::Happened::in_service, .node = std::string{'n', node}, .resource = resource});
  }
  std::vector<std::string> found(std::int64_t later_ms = 0) const { return flapping_in(entries_, now_ms_ + later_ms); }

 private:
  std::int64_t now_ms_ = 0;
  std::vector<wire::ChronicleEntry> entries_;
};

TEST_F(Flapping, names_resources_that_move_together_in_one_sentence) {
  visits("fs", "12121");
  visits("web", "12121");
  visits("calm", "1212");
  visits("restarted", "11111111");
  EXPECT_TRUE(tests::each_has_facts(found(), {{"fs, web keep moving", "n1 and n2"}}));
}

TEST_F(Flapping, does_not_count_what_other_nodes_have_measured) {
  for (const char* const node : {"n1", "n2", "n1", "n2", "n1"})
    add({.what = wire::Happened::in_service, .node = node, .resource = "db", .operation = "measured canary"});
  EXPECT_TRUE(found().empty());
}

TEST_F(Flapping, is_explained_only_by_shutdowns_of_nodes_with_resources) {
  visits("db", "12121");
  add({.what = wire::Happened::shuts_down, .node = "witness"});
  EXPECT_EQ(found().size(), 1U);
  add({.what = wire::Happened::shuts_down, .node = "n2"});
  EXPECT_TRUE(found().empty());
}

TEST_F(Flapping, counts_live_migrations) {
  for (const char* const node : {"n1", "n2", "n1", "n2", "n1"})
    add({.what = wire::Happened::done, .node = node, .resource = "vm", .operation = "migrate_from"});
  EXPECT_EQ(found().size(), 1U);
}

TEST_F(Flapping, does_not_count_requested_switchovers) {
  for (const char* const node : {"1", "2", "1", "2", "1"}) {
    add(wire::entry_of({.kind = "switch", .by = "root"}, "n1", "db"));
    visits("db", node);
  }
  EXPECT_TRUE(found().empty());
  visits("db", "2121");
  add(wire::entry_of({.kind = "password", .by = "root"}, "n1", "db"));
  EXPECT_EQ(found().size(), 1U);
}

TEST_F(Flapping, ends_after_an_hour_or_an_intervention) {
  visits("web", "12121");
  EXPECT_EQ(found(3'000'000).size(), 1U);
  EXPECT_TRUE(found(3'600'000).empty());
  add({.what = wire::Happened::configured});
  EXPECT_TRUE(found().empty());
}

}  // namespace
}  // namespace systole::chronicle
