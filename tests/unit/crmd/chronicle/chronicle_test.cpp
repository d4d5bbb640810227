// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the chronicle: what counts as news, the exchange between nodes, and the limits.
#include "crmd/chronicle/chronicle.hpp"

#include <gtest/gtest.h>

#include <string>

namespace systole::chronicle {
namespace {

ChronicleEntry lost(std::int64_t at_ms, const std::string& node = "n1") {
  return {.at_ms = at_ms, .what = Happened::lost, .node = node};
}

std::vector<std::int64_t> times_in(const Chronicle& chronicle) {
  std::vector<std::int64_t> times;
  for (const ChronicleEntry& entry : chronicle.entries()) times.push_back(entry.at_ms);
  return times;
}

/// Passes everything that `to` lacks.
void send(const Chronicle& from, Chronicle& to) {
  to.add(wire::beyond(wire::numbers_of(to.entries()), from.entries()));
}

TEST(Chronicle, is_the_same_on_nodes_that_were_apart) {
  Chronicle n1(1, "n1", {}), n2(2, "n2", {});
  n1.write(lost(10, "n2"));
  n2.write(lost(20, "n1"));
  n1.write(lost(30, "n3"));
  send(n1, n2);
  send(n2, n1);
  EXPECT_EQ(times_in(n1), (std::vector<std::int64_t>{10, 20, 30}));
  EXPECT_EQ(n1.entries(), n2.entries());
  EXPECT_TRUE(wire::beyond(wire::numbers_of(n2.entries()), n1.entries()).empty());
  n1.write(lost(40));
  EXPECT_EQ(wire::beyond(wire::numbers_of(n2.entries()), n1.entries()).size(), 1U);
}

TEST(Chronicle, takes_no_entry_twice) {
  Chronicle n1(1, "n1", {}), n2(2, "n2", {});
  n1.write(lost(10));
  const std::vector<ChronicleEntry> sent = n1.entries();
  n2.add(sent);
  const std::uint64_t version = n2.version();
  n2.add(sent);
  n1.add(n2.entries());  // its own, returned
  EXPECT_EQ(n2.version(), version);
  EXPECT_EQ(n1.entries().size(), 1U);
  EXPECT_EQ(n2.entries().size(), 1U);
}

TEST(Chronicle, continues_what_an_earlier_daemon_has_saved) {
  Chronicle before(1, "n1", {});
  before.write(lost(10));
  Chronicle after(2, "n1", before.entries());
  EXPECT_EQ(after.version(), 0U) << "nothing has to be saved yet";
  after.write(lost(20));
  EXPECT_EQ(times_in(after), (std::vector<std::int64_t>{10, 20}));
  EXPECT_EQ(after.entries().back().number, 1U);
}

/// A new leader finds again what the previous one has told already.
TEST(Chronicle, tells_only_once_that_a_service_has_ended) {
  Chronicle chronicle(1, "n1", {});
  const auto write = [&](Happened what, const std::string& resource) {
    chronicle.write({.at_ms = 1, .what = what, .node = "n1", .resource = resource});
    return chronicle.entries().size();
  };
  EXPECT_EQ(write(Happened::in_service, "db"), 0U) << "it was never out of service";
  EXPECT_EQ(write(Happened::out_of_service, "db"), 1U);
  EXPECT_EQ(write(Happened::out_of_service, "db"), 1U);
  EXPECT_EQ(write(Happened::out_of_service, "vip"), 2U);
  EXPECT_EQ(write(Happened::in_service, "db"), 3U);
  EXPECT_EQ(write(Happened::in_service, "db"), 3U);
  EXPECT_EQ(write(Happened::out_of_service, "db"), 4U);
}

TEST(Chronicle, distinguishes_problems_by_node_and_by_text) {
  Chronicle chronicle(1, "n1", {});
  for (const char* const node : {"n1", "n2", "n1"})
    chronicle.write({.at_ms = 1, .what = Happened::degraded, .node = node, .resource = "db", .why = "it is slow"});
  EXPECT_EQ(chronicle.entries().size(), 2U);
  for (const char* const why : {"no quorum", "no space", "no quorum"})
    chronicle.write({.at_ms = 2, .what = Happened::problem, .why = why});
  EXPECT_EQ(chronicle.entries().size(), 4U);
  chronicle.write({.at_ms = 3, .what = Happened::problem_over, .why = "no disk"});
  EXPECT_EQ(chronicle.entries().size(), 4U);
}

/// Otherwise, a problem that ended while there was no leader would never be told again.
TEST(Chronicle, tells_problems_again_after_a_change_of_the_leader) {
  Chronicle chronicle(1, "n1", {});
  const auto write = [&](std::int64_t at_ms, Happened what) {
    chronicle.write({.at_ms = at_ms, .what = what, .node = "n1", .resource = "db", .why = "it is slow"});
    return chronicle.entries().size();
  };
  EXPECT_EQ(write(1, Happened::degraded), 1U);
  EXPECT_EQ(write(2, Happened::out_of_service), 2U);
  EXPECT_EQ(write(3, Happened::leads), 3U);
  EXPECT_EQ(write(4, Happened::out_of_service), 3U);
  EXPECT_EQ(write(5, Happened::degraded), 4U);
  EXPECT_EQ(write(6, Happened::in_service), 5U);
}

TEST(Chronicle, keeps_old_stories_when_something_fails_again_and_again) {
  Chronicle chronicle(1, "n1", {});
  chronicle.write(lost(1));
  for (int i = 0; i < 3 * int(entries_max); ++i) {
    const Happened what = i % 2 == 0 ? Happened::failed : Happened::done;
    chronicle.write({.at_ms = 2 + i, .what = what, .node = "n1", .resource = "r", .operation = "start"});
  }
  EXPECT_EQ(chronicle.entries().size(), entries_max);
  EXPECT_EQ(chronicle.entries().at(0).what, Happened::lost);
  EXPECT_EQ(chronicle.entries().at(1).at_ms, 2) << "when it began";
  EXPECT_EQ(chronicle.entries().back().at_ms, 1 + 3 * int(entries_max));
}

TEST(Chronicle, never_keeps_an_outage_without_its_end) {
  Chronicle chronicle(1, "n1", {});
  for (int i = 1; i < 2 * int(entries_max); ++i) {
    chronicle.write({.at_ms = 100 * i, .what = Happened::out_of_service, .resource = "r"});
    chronicle.write(
        {.at_ms = 100 * i + 5, .what = Happened::in_service, .node = i % 3 == 0 ? "n2" : "n1", .resource = "r"});
  }
  const auto& all = chronicle.entries();
  for (std::size_t i = 0; i < all.size(); ++i) {
    const bool begins = all[i].what == Happened::out_of_service;
    ASSERT_EQ(all.at(begins ? i + 1 : i - 1).at_ms, all[i].at_ms + (begins ? 5 : -5));
  }
}

TEST(Chronicle, drops_the_oldest_entry_when_full_of_distinct_entries) {
  Chronicle chronicle(1, "n1", {});
  for (int i = 0; i <= int(entries_max); ++i) chronicle.write(lost(i, std::to_string(i % 1000)));
  EXPECT_EQ(chronicle.entries().size(), entries_max);
  EXPECT_EQ(chronicle.entries().front().at_ms, 1);
}

/// An agent may print anything, and people read this in a terminal.
TEST(Chronicle, keeps_texts_short_and_printable) {
  Chronicle chronicle(1, "n1", {});
  chronicle.write({.at_ms = 1, .what = Happened::failed, .why = "\x1b[2J\nred"});
  EXPECT_EQ(chronicle.entries().back().why, " [2J red");
  chronicle.write({.at_ms = 2, .what = Happened::failed, .why = std::string(text_bytes_max - 1, 'x') + "ä"});
  EXPECT_EQ(chronicle.entries().back().why, std::string(text_bytes_max - 1, 'x')) << "no half character";
  ChronicleEntry foreign = lost(3);
  foreign.life = 9;
  foreign.number = 1;
  foreign.why = "\a";
  chronicle.add({foreign});
  EXPECT_EQ(chronicle.entries().back().why, " ");
}

}  // namespace
}  // namespace systole::chronicle
