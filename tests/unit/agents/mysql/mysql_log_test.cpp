// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/binlog/mysql_log.hpp"

#include <gtest/gtest.h>

namespace systole::mysql {
namespace {

struct SplitTransaction : testing::Test {
  static std::string event(LogEventType type, const std::string& body, std::uint32_t server = 1) {
    const std::string bytes = four_bytes(0) + static_cast<char>(type) + four_bytes(server) +
                              four_bytes(23 + body.size()) + std::string(6, '\0') + body;
    return bytes + checksum_of(bytes);
  }
  static LogFile file_of(const std::string& text) { return {"relay", std::as_bytes(std::span(text))}; }

  const std::string head = "\376bin" + event(event_format, "\1", 77);
  const std::string begin = event(event_mysql_gtid, std::string(17, 'a') + four_bytes(5) + four_bytes(0));
  const std::string rows = event(event_write_rows, "rows"), commit = event(event_xid, "12345678");
};

TEST_F(SplitTransaction, is_assumed_unless_the_file_disproves_it) {
  for (const std::string& each : {head + rows, head + commit + begin + rows, "\375bin" + begin, "garbage" + begin})
    EXPECT_TRUE(may_begin_within_transaction(file_of(each)));
  for (const std::string& each : {head, std::string(), head + begin + commit, head + begin + rows})
    EXPECT_FALSE(may_begin_within_transaction(file_of(each)));
}

TEST_F(SplitTransaction, is_followed_by_a_file_of_the_replica) {
  const std::string closing = closing_relay_log(77);
  std::vector<int> types;
  const auto end = read_events(file_of(closing), [&](const LogEvent& each) {
    types.push_back(each.type);
    return each.server == 77 && has_valid_checksum(whole_event(file_of(closing), each));
  });
  EXPECT_EQ(end.value(), closing.size());
  EXPECT_EQ(types, (std::vector<int>{event_format, event_rotate}));
}

struct RunOfRows : SplitTransaction {
  static std::string query(const std::string& text) { return event(event_query, std::string(14, '\0') + text); }
  static std::size_t last_in(const std::string& text) { return last_of_rows(file_of(text).bytes); }

  const std::string open = begin + query("BEGIN") + event(event_table_map, "t") + rows;
};

TEST_F(RunOfRows, ends_before_every_other_event) {
  EXPECT_EQ(last_in(open + commit + open + commit), (open + commit + open).size());
  for (const std::string& other : {query("DO f()"), query("BEGIN NOT ATOMIC DELETE FROM t; END"),
                                   event(event_query, ""), event(event_query_compressed, "BEGIN"),
                                   event(event_rotate, "x"), event(event_payload, "x"), event(LogEventType{99}, "")}) {
    EXPECT_EQ(last_in(open + commit + other + open), open.size());
    EXPECT_EQ(last_in(other + open), 0U);
  }
}

TEST_F(RunOfRows, excludes_an_incomplete_event) {
  for (std::size_t size = 0; size < rows.size(); ++size)
    EXPECT_EQ(last_in(open + commit + rows.substr(0, size)), open.size());
  EXPECT_EQ(last_in(open + commit + std::string(100, '\0')), open.size());
}

using ErrantOnMysql = SplitTransaction;

TEST_F(ErrantOnMysql, know_that_they_are_compressed) {
  const auto is_compressed = [&](const std::string& events) {
    const std::string log = head + begin + events;
    return find_errant(std::vector{file_of(log)}, GtidSet{}).value().transactions.at(0).is_compressed;
  };
  EXPECT_FALSE(is_compressed(rows + commit));
  EXPECT_TRUE(is_compressed(event(event_payload, "x")));
}

}  // namespace
}  // namespace systole::mysql
