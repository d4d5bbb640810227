// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how relay logs are read. The logs are made byte by byte, according to the documentation of their format.
#include "agents/mysql/binlog/relay_log.hpp"

#include <gtest/gtest.h>

#include <boost/crc.hpp>

#include "tests/unit/agents/mysql/gtids.hpp"
#include "tests/unit/agents/mysql/log_maker.hpp"

namespace systole::mysql {
namespace {

RelayScan scan(const std::vector<LogFile>& files, std::string_view applied) {
  return scan_relay_log(files, list(applied)).value();
}

TEST(RelayLog, reports_received_transactions_and_the_first_unapplied_one) {
  LogMaker log;
  log.transaction(7, 1).transaction(7, 2);
  const std::size_t third = log.size();
  log.transaction(7, 3).transaction(7, 4);
  const RelayScan found = scan({log.file("/d/relay.000001")}, "0-7-2");
  EXPECT_EQ(to_string(found.received), "0-7-4");
  EXPECT_EQ(found.resume, (LogPlace{"/d/relay.000001", third}));
  EXPECT_EQ(found.unapplied, 2U);
}

TEST(RelayLog, that_is_applied_wholly_has_no_place_to_resume) {
  LogMaker log;
  log.transaction(7, 1).transaction(7, 2);
  const RelayScan found = scan({log.file("r")}, "0-7-2");
  EXPECT_FALSE(found.resume);
  EXPECT_EQ(found.unapplied, 0U);
}

TEST(RelayLog, does_not_count_a_transaction_whose_end_did_not_arrive) {
  LogMaker log;
  log.transaction(7, 1).gtid(7, 2).rows();
  const RelayScan found = scan({log.file("r")}, "0-7-1");
  EXPECT_EQ(to_string(found.received), "0-7-1");
  EXPECT_FALSE(found.resume);
}

TEST(RelayLog, that_ends_within_an_event_is_read_up_to_there) {
  for (std::size_t cut = 1; cut < 27; ++cut) {
    LogMaker log;
    log.transaction(7, 1).transaction(7, 2).cut(cut);
    const RelayScan found = scan({log.file("r")}, "");
    EXPECT_EQ(to_string(found.received), "0-7-1") << cut;
  }
}

TEST(RelayLog, ends_at_a_sector_that_a_power_loss_has_zeroed) {
  const auto received = [](bool has_checksums, char filler, const std::string& damage) {
    LogMaker log;
    log.transaction(7, 1).gtid(7, 2).event(23, 7, std::string(2000, filler)).xid().transaction(7, 3);
    std::string text = log.text();
    const std::vector<std::uint64_t> offsets = event_offsets(log.file("r"));
    for (std::size_t i = 1; has_checksums && i < offsets.size(); ++i) {
      boost::crc_32_type crc;
      crc.process_block(&text[offsets[i - 1]], &text[offsets[i] - 4]);
      for (unsigned k = 0; k < 4; ++k) text[offsets[i] - 4 + k] = static_cast<char>(crc.checksum() >> (8 * k));
    }
    text.replace(512, damage.size(), damage);
    return to_string(scan({{.path = "r", .bytes = std::as_bytes(std::span(text))}}, "").received);
  };
  EXPECT_EQ(received(true, 'x', std::string(512, '\0')), "0-7-1");
  EXPECT_EQ(received(true, 'x', "other damage"), "0-7-3");
  EXPECT_EQ(received(true, '\0', ""), "0-7-3");
  EXPECT_EQ(received(false, '\0', ""), "0-7-3");
}

TEST(RelayLog, may_spread_one_transaction_over_two_files) {
  LogMaker first, second;
  first.transaction(7, 1);
  const std::size_t begin = first.size();
  first.gtid(7, 2).rows();
  second.rows().xid().transaction(7, 3);
  const RelayScan found = scan({first.file("r.1"), second.file("r.2")}, "0-7-1");
  EXPECT_EQ(to_string(found.received), "0-7-3");
  EXPECT_EQ(found.resume, (LogPlace{"r.1", begin}));
  EXPECT_EQ(found.unapplied, 2U);
}

TEST(RelayLog, knows_the_ends_of_transactions_without_xid) {
  LogMaker log;
  log.gtid(7, 1).statement("INSERT INTO t VALUES (1)").statement("COMMIT");
  log.gtid(7, 2, true).statement("CREATE TABLE t2 (a INT)");
  log.gtid(7, 3).statement("INSERT INTO t VALUES (2)");
  EXPECT_EQ(to_string(scan({log.file("r")}, "").received), "0-7-2");
}

TEST(RelayLog, of_several_domains_gives_the_last_of_each) {
  LogMaker log;
  log.gtid(7, 5, false, 3).rows().xid().transaction(7, 9);
  const RelayScan found = scan({log.file("r")}, "3-7-5");
  EXPECT_EQ(to_string(found.received), "0-7-9,3-7-5");
  EXPECT_EQ(found.unapplied, 1U);
}

TEST(RelayLog, that_continues_behind_what_is_applied_has_no_gap) {
  LogMaker log;
  log.transaction(7, 4).transaction(7, 5);
  EXPECT_FALSE(scan({log.file("r")}, "0-7-3").gap);
  EXPECT_FALSE(scan({log.file("r")}, "0-7-4").gap);
  EXPECT_FALSE(scan({log.file("r")}, "0-7-5").gap);
  EXPECT_FALSE(scan({log.file("r")}, "0-6-3").gap);  // from another primary
}

TEST(RelayLog, that_begins_later_than_what_is_applied_has_a_gap) {
  LogMaker log;
  log.transaction(7, 4).transaction(7, 5);
  const RelayScan found = scan({log.file("r")}, "0-7-2");
  ASSERT_TRUE(found.gap);
  EXPECT_EQ(to_string(found.gap->applied.value()), "0-7-2");
  EXPECT_EQ(to_string(found.gap->next), "0-7-4");
  EXPECT_EQ(to_string(found.received), "0-7-5");
  EXPECT_EQ(found.unapplied, 2U);
}

TEST(RelayLog, must_begin_with_the_first_transaction_if_nothing_was_applied) {
  LogMaker first, later;
  first.transaction(7, 1);
  later.transaction(7, 2);
  EXPECT_FALSE(scan({first.file("r")}, "").gap);
  const RelayScan found = scan({later.file("r")}, "");
  ASSERT_TRUE(found.gap);
  EXPECT_FALSE(found.gap->applied);
}

TEST(RelayLog, of_several_domains_may_have_a_gap_in_one) {
  LogMaker log;
  log.transaction(7, 9).gtid(7, 7, false, 3).rows().xid();
  EXPECT_FALSE(scan({log.file("r")}, "0-7-8,3-7-6").gap);
  const RelayScan found = scan({log.file("r")}, "0-7-8,3-7-5");
  ASSERT_TRUE(found.gap);
  EXPECT_EQ(to_string(found.gap->next), "3-7-7");
}

TEST(RelayLog, skipped_sequence_numbers_alone_are_not_a_gap) {
  LogMaker log;
  log.transaction(7, 4).transaction(8, 100);
  EXPECT_FALSE(scan({log.file("r")}, "0-7-4").gap);
  EXPECT_TRUE(scan({log.file("r")}, "0-7-2").gap);
}

TEST(RelayLog, that_is_invalid_or_encrypted_is_reported_by_name) {
  const std::vector<std::byte> text(100, std::byte{'x'});
  const std::vector<LogFile> foreign{{.path = "/d/foreign", .bytes = text}};
  const auto none = scan_relay_log(foreign, {});
  ASSERT_FALSE(none);
  EXPECT_NE(none.error().what.find("/d/foreign"), std::string::npos);
  LogMaker log;
  log.event(164, 1, "key").transaction(7, 1);
  const std::vector<LogFile> encrypted{log.file("/d/secret")};
  const auto secret = scan_relay_log(encrypted, {});
  ASSERT_FALSE(secret);
  EXPECT_NE(secret.error().what.find("/d/secret"), std::string::npos);
}

TEST(RelayLog, has_no_complete_transaction_at_a_rollback_to_a_savepoint) {
  LogMaker log;
  log.gtid(7, 1).rows().statement("ROLLBACK TO `s`");
  EXPECT_FALSE(scan({log.file("r")}, "").resume);
}

TEST(RelayLog, that_is_encrypted_is_known_only_from_a_complete_listing) {
  LogMaker log;
  log.event(164, 1, "key").transaction(7, 1);
  const std::vector<LogFile> files{log.file("r")};
  const auto at = event_offsets(files.front());
  std::vector<ListedEvent> events;
  for (const std::uint64_t offset : std::span(at).first(at.size() - 1)) events.push_back({offset, "Other", ""});
  ListedEvent& begin = events[events.size() - 3];
  begin = {begin.offset, "Gtid", "BEGIN GTID 0-7-1 cid=5"};
  events.back().type = "Xid";
  const auto scanned = [&] { return scan_relay_log(files, {}, [&](auto&&...) { return events; }); };
  EXPECT_EQ(scanned().value().resume, (LogPlace{"r", begin.offset}));
  begin.info = "BEGIN GTID";
  EXPECT_FALSE(scanned());
  begin.info = "BEGIN GTID 0-7-1";
  events.pop_back();
  EXPECT_FALSE(scanned());
}

TEST(RelayLog, of_random_bytes_never_leads_outside_the_file) {
  std::uint32_t state = 1;
  for (int round = 0; round < 2000; ++round) {
    LogMaker log;
    log.transaction(7, 1).statement("COMMIT").gtid(7, 2);
    LogFile file = log.file("r");
    std::vector<std::byte> bytes(file.bytes.begin(), file.bytes.end());
    for (int i = 0; i < 4; ++i) {
      state = state * 1664525 + 1013904223;
      bytes[4 + (state >> 8) % (bytes.size() - 4)] = static_cast<std::byte>(state >> 24);
    }
    const std::vector<LogFile> files{{.path = "r", .bytes = bytes}};
    const auto found = scan_relay_log(files, {});
    if (found) {
      EXPECT_LE(found->unapplied, 2U);
    }
  }
}

TEST(PositionBefore, needs_the_next_transaction_of_the_only_domain) {
  const ListedEvent fifth{0, "Gtid", "BEGIN GTID 0-1-5 cid=3"};
  EXPECT_EQ(position_before(fifth, *parse_gtids("0-1-9")), parse_gtids("0-1-4"));
  for (const char* const later : {"0-1-9,1-1-3", "1-1-3", ""})
    EXPECT_FALSE(position_before(fifth, parse_gtids(later).value()));
  for (const ListedEvent& other : {ListedEvent{0, "Query", "GTID 0-1-5"}, {0, "Gtid", "?"}, {0, "Gtid", "GTID 0-1-1"}})
    EXPECT_FALSE(position_before(other, *parse_gtids("0-1-9")));
}

TEST(RelayIndex, names_are_below_the_datadir_unless_absolute) {
  EXPECT_EQ(log_files("./relay.000001\nrelay.000002\n/other/relay.000003\n\n", "/data"),
            (std::vector<std::string>{"/data/relay.000001", "/data/relay.000002", "/other/relay.000003"}));
  EXPECT_TRUE(log_files("", "/data").empty());
}

TEST(RelayIndex, name_is_taken_from_the_file_of_positions) {
  EXPECT_EQ(relay_log_name("5\n./pid-relay-bin.000002\n303\nmysql-bin.000001\n4\n0\n"), "pid-relay-bin");
  EXPECT_EQ(relay_log_name("./host.domain-relay-bin.000012\n4\n"), "host.domain-relay-bin");
  EXPECT_EQ(relay_log_name(""), "mysql-relay-bin");
}

}  // namespace
}  // namespace systole::mysql
