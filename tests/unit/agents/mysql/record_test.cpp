// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the primary record and the helpers' notices: their text, and which of two records is valid.
#include "agents/mysql/protocol/record.hpp"

#include <gtest/gtest.h>

#include "agents/mysql/protocol/sync_coordinator.hpp"

namespace systole::mysql {
namespace {

TEST(Record, reads_what_it_writes) {
  const Record record{.epoch = 7, .sequence = 12, .primary = "n1", .in_sync = "n2"};
  EXPECT_EQ(to_string(record), "e=7 q=12 p=n1 s=n2");
  EXPECT_EQ(parse_record(to_string(record)), record);
  const Record alone{.epoch = 1, .sequence = 0, .primary = "db-1.example", .in_sync = ""};
  EXPECT_EQ(to_string(alone), "e=1 q=0 p=db-1.example s=-");
  EXPECT_EQ(parse_record(to_string(alone)), alone);
  EXPECT_EQ(parse_record("  s=- p=n1 q=0   e=1 "), (Record{.epoch = 1, .sequence = 0, .primary = "n1", .in_sync = ""}));
}

TEST(Record, empty_text_means_no_record) {
  EXPECT_EQ(parse_record(""), Record{});
  EXPECT_EQ(to_string(Record{}), "");
  EXPECT_FALSE(Record{}.exists());
}

TEST(Record, invalid_text_is_refused) {
  for (const char* const text :
       {"e=1", "e=1 q=0 p=n1", "e=0 q=0 p=n1 s=-", "e=-1 q=0 p=n1 s=-", "e=1 q=0 p= s=-", "e=1 q=0 p=- s=n1",
        "e=1 q=0 p=n1 s=n1", "e=1 e=2 q=0 p=n1 s=-", "e=1 q=0 p=n1 s=- x=1", "e=1 q=0 p=n1 s=- f=x",
        "e=1 q=0 p=n1 s=- rest", "e=99999999999999999999 q=0 p=n1 s=-", "e=1q=0p=n1s=-", "10.0.0.1|binlog.000001|4"})
    EXPECT_EQ(parse_record(text), std::nullopt) << text;
}

TEST(Record, is_ordered_by_epoch_then_sequence) {
  const Record old{.epoch = 3, .sequence = 9, .primary = "n2", .in_sync = "n1"};
  const Record later{.epoch = 3, .sequence = 10, .primary = "n2", .in_sync = ""};
  const Record promoted{.epoch = 4, .sequence = 0, .primary = "n1", .in_sync = ""};
  EXPECT_TRUE(is_newer(later, old));
  EXPECT_TRUE(is_newer(promoted, later));
  EXPECT_FALSE(is_newer(old, old));
  EXPECT_EQ(newer(old, promoted), promoted);
  EXPECT_EQ(newer(old, Record{}), old);
}

TEST(Record, ties_within_an_epoch_resolve_identically_on_all_nodes) {
  const Record one{.epoch = 4, .sequence = 0, .primary = "n1", .in_sync = ""};
  const Record other{.epoch = 4, .sequence = 0, .primary = "n2", .in_sync = ""};
  EXPECT_EQ(newer(one, other), newer(other, one));
  // After a partition: a primary that needed the other node's acknowledgement has acknowledged nothing that the other
  // one lacks.
  const Record alone{.epoch = 3, .sequence = 0, .primary = "n1", .in_sync = ""};
  const Record needs_n1{.epoch = 3, .sequence = 0, .primary = "n2", .in_sync = "n1"};
  EXPECT_TRUE(is_newer(alone, needs_n1));
  EXPECT_FALSE(is_newer(needs_n1, alone));
}

TEST(Record, a_promotion_keeps_the_replica_of_the_same_primary_only) {
  const Record before{.epoch = 3, .sequence = 9, .primary = "n2", .in_sync = "n1"};
  EXPECT_EQ(to_string(after_promotion_of("n2", before)), "e=4 q=0 p=n2 s=n1");
  EXPECT_EQ(to_string(after_promotion_of("n1", before)), "e=4 q=0 p=n1 s=-");
  EXPECT_EQ(to_string(with_in_sync(before, "")), "e=3 q=10 p=n2 s=-");
}

TEST(Record, says_which_rewind_was_forced) {
  const Record before{.epoch = 3, .sequence = 9, .primary = "n2"}, reset = with_rewind(before);
  EXPECT_TRUE(shows_lost_writes(before, before));
  EXPECT_FALSE(shows_lost_writes(reset, before));
  EXPECT_TRUE(shows_lost_writes(after_promotion_of("n1", reset), reset)) << "a rewind that it has seen does not matter";
  const Record forced = with_forced_rewind(with_forced_rewind(after_promotion_of("n1", reset), reset), reset);
  EXPECT_EQ(to_string(forced), "e=4 q=0 p=n1 s=- r=2 f=2");
  EXPECT_EQ(parse_record(to_string(forced)), forced);
  EXPECT_TRUE(shows_lost_writes(after_promotion_of("n1", forced), reset));
  EXPECT_FALSE(shows_lost_writes(forced, before));
  EXPECT_FALSE(shows_lost_writes(with_rewind(forced), reset));
  EXPECT_EQ(with_rewind(forced).forced, 2U);
}

TEST(Record, of_a_restore_overrules_no_primary) {
  const Record alone{.epoch = 3, .sequence = 2, .primary = "n2"}, promoted = after_promotion_of("n1", alone);
  EXPECT_EQ(deposed_alone({}, alone, {.epoch = 4, .primary = "n1", .rewinds = 1}), Record{});
  for (const Record& after : {promoted, with_forced_rewind(promoted, alone), with_rewind(promoted),
                              after_promotion_of("n1", with_rewind(promoted))})
    EXPECT_EQ(deposed_alone({}, alone, after), alone) << to_string(after);
}

TEST(Record, of_a_node_stands_in_for_its_stopped_database) {
  const Record before{.epoch = 3, .primary = "n2", .in_sync = "n1"};
  const Record forced = with_forced_rewind(after_promotion_of("n2", before), before);
  const Error stopped{Errc::not_connected, "no server"};
  EXPECT_EQ(last_seen_by_database(stopped, before, forced), before) << "it has missed the forced promotion";
  EXPECT_EQ(last_seen_by_database(stopped, forced, forced), forced) << "it was damaged later";
  EXPECT_EQ(last_seen_by_database(before, forced, forced), before);
  EXPECT_EQ(last_seen_by_database(Record{}, before, forced), forced);
  EXPECT_EQ(last_seen_by_database(Error{Errc::timeout, "no answer"}, forced, forced), Record{});
}

TEST(Report, tells_names_beyond_ascii_apart) {
  EXPECT_EQ(words_for_report("läden.订单😀 \xff"), "l\\u{e4}den.\\u{8ba2}\\u{5355}\\u{1f600} ?");
  const std::string cut = words_for_report(std::string(250, 'a') + "ää");
  EXPECT_EQ(cut.size(), 256U);
  EXPECT_EQ(words_for_report(cut), cut);
}

TEST(Report, reads_what_it_writes_and_nothing_else) {
  const Report report{
      .kind = Report::Kind::primary, .streams = false, .stalled = true, .invites = "n2", .epoch = 7, .sequence = 12};
  EXPECT_EQ(to_string(report), "primary 7.12 stalled invites=n2");
  EXPECT_EQ(parse_report(to_string(report)), report);
  const Report replica{
      .kind = Report::Kind::replica, .streams = true, .disk_nearly_full = true, .epoch = 7, .sequence = 12};
  EXPECT_EQ(parse_report(to_string(replica)), replica);
  EXPECT_EQ(parse_report(to_string(Report{})), Report{});
  for (const char* const text : {"", "primary", "primary 7", "king 7.12", "primary 7.x"})
    EXPECT_EQ(parse_report(text), std::nullopt) << text;
}

}  // namespace
}  // namespace systole::mysql
