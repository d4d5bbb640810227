// SPDX-License-Identifier: GPL-2.0-or-later
// What two nodes say to each other about a copy of a database, and the key that they agree upon for it.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <latch>
#include <thread>

#include "agents/mysql/copy/copy_channel.hpp"
#include "agents/mysql/copy/copy_stream.hpp"
#include "agents/mysql/copy/joiner.hpp"
#include "agents/mysql/store/copy_request.hpp"

namespace systole::mysql {
namespace {

TEST(MysqlCopy, request_survives_a_round_trip_and_invalid_text_is_refused) {
  const CopyRequest request{.donor = "n1", .host = "192.0.2.1", .port = 4444, .half = "ab"};
  EXPECT_EQ(parse_copy_request(to_text(request)), request);
  for (const char* const text : {"", "n1 h 0 ab", "n1 h 70000 ab", "n1 h 1", "-n h 1 a", "n1 h 1 a b", "n1 h' 1 a"})
    EXPECT_FALSE(parse_copy_request(text)) << text;
}

TEST(MysqlCopy, place_is_a_log_an_offset_and_perhaps_gtids) {
  const Coordinates log{.file = "bin.000001", .position = 8411};
  const std::string sound =
      "[mysqld]\ninnodb_data_file_path=ibdata1:12M:autoextend\ninnodb_undo_directory=./\nplugin_load=keys.so\n";
  EXPECT_EQ(safe_backup_options("# made by a tool\n\n" + sound), sound);
  for (const std::string& harmful :
       std::vector<std::string>{"plugin-dir=/tmp", "plugin_dir = y", "!include /x", "innodb_undo_directory=/etc",
                                "innodb_data_home_dir=../..", "innodb_x='/etc'", "plugin_load=a/b.so",
                                "innodb_a=" + std::string(4092, 'x') + "plugin-dir=y"})
    EXPECT_EQ(safe_backup_options(harmful), "") << harmful;
  EXPECT_EQ(parse_backup_place("bin.000001\t8411\t0-1-12\n"), log);
  EXPECT_EQ(parse_backup_place("bin.000001 8411 0-1-12,\n1-2-3\n"), log);
  EXPECT_EQ(parse_backup_place("bin.000001\t8411\t\n"), log) << "as after a promotion";
  for (const char* const text : {"", "bin.000001", "a b c"}) EXPECT_FALSE(parse_backup_place(text)) << text;
}

TEST(MysqlCopy, head_is_understood_or_refused) {
  const CopyHead head{.bytes = 123'456, .series = "10.11"};
  EXPECT_EQ(parse_copy_head(std::string_view(to_text(head)).substr(0, to_text(head).size() - 1)), head);
  for (const char* const line : {"", "systole-copy 2 1 10.11", "systole-copy 1 -1 10.11", "systole-copy 1 1",
                                 "systole-copy 1 1 10.11 dump", "GET /"})
    EXPECT_FALSE(parse_copy_head(line)) << line;
}

TEST(MysqlCopy, key_is_another_one_for_each_copy_and_each_secret) {
  EXPECT_EQ(copy_key("a", "1"), copy_key("a", "1"));
  EXPECT_NE(copy_key("a", "1"), copy_key("a", "2"));
  EXPECT_NE(copy_key("a", "1"), copy_key("b", "1"));
}

/// All releases must agree on the same key. With the curve's base point, the shared secret is the own half.
TEST(MysqlCopy, key_is_stable) {
  const net::PresharedKey key = copy_key("secret", "1");
  EXPECT_EQ(fmt::format("{} {:02x} {}", key.identity, fmt::join(key.bytes, ""), key.has_challenge),
            "systole-copy 323c8c99543da83353290c4e5a179f7837dcbd119e66883cf02edd8d068a4126 false");
  const EphemeralKey own = EphemeralKey::generate().value();
  const std::string base = "09" + std::string(62, '0');
  std::string shared;
  for (std::size_t at = 0; at < own.shown().size(); at += 2)
    shared += static_cast<char>(std::stoi(own.shown().substr(at, 2), nullptr, 16));
  EXPECT_EQ(own.derive(base, "secret").value(),
            copy_key(shared + "secret", std::min(base, own.shown()) + std::max(base, own.shown())));
}

TEST(MysqlCopy, key_cannot_be_made_of_what_both_sides_publish) {
  const EphemeralKey asking = EphemeralKey::generate().value(), giving = EphemeralKey::generate().value(),
                     stranger = EphemeralKey::generate().value();
  const auto bytes = [](const Result<net::PresharedKey>& key) { return key.value().bytes; };
  EXPECT_EQ(bytes(asking.derive(giving.shown(), "password")), bytes(giving.derive(asking.shown(), "password")));
  EXPECT_NE(bytes(asking.derive(giving.shown(), "password")), bytes(stranger.derive(asking.shown(), "password")));
  EXPECT_NE(bytes(asking.derive(giving.shown(), "password")), bytes(giving.derive(asking.shown(), "another")));
  for (const std::string& half : {std::string(), std::string("ab"), std::string(64, 'x'), std::string(64, '0')})
    EXPECT_FALSE(asking.derive(half, "password")) << half;
  EXPECT_EQ(half_in_answer(answer_text("a", "b"), "a"), "b");
  EXPECT_FALSE(half_in_answer(answer_text("a", "b"), "c"));
}

TEST(Joiner, two_copies_at_once_share_one_port) {
  Settings here;
  here.user = "nobody";
  const unsigned port = listen_for_copy("127.0.0.1", 0).value().port;
  Log log;
  // No donor sends before both have connected, so both transfers are open at the same time.
  std::latch connected(2), waits(1);
  std::atomic<int> requests = 0;
  const auto copy = [&](const std::string& name) {
    const EphemeralKey half = EphemeralKey::generate().value();
    std::string answer;
    std::latch forked(2);  // the receiving process must not inherit a lock of OpenSSL from the donor's thread
    std::jthread donor;
    const auto publish = [&](const std::string& text) -> Result<void> {
      const auto request = parse_copy_request(text);
      if (!request) return {};
      EXPECT_EQ(request->port, port);
      if (++requests == 1) waits.wait();  // keeps the port until the other copy has found it in use
      answer = answer_text(request->half, half.shown());
      donor = std::jthread([&, request] {
        forked.wait();
        const net::PresharedKey key = half.derive(request->half, here.replication.password).value();
        auto channel = connect_for_copy(request->host, request->port, key, Deadline::in(60s));
        connected.arrive_and_wait();
        const std::string head = to_text(CopyHead{.series = name});
        EXPECT_TRUE(channel && channel->send(std::as_bytes(std::span(head)), Deadline::in(60s)));
      });
      return {};
    };
    const CopySource source{.donor = "n1",
                            .timeout = 30s,
                            .primary = {},
                            .address = "127.0.0.1",
                            .port = port,
                            .notify = [&](const std::string& text) { waits.count_down(text.ends_with("in use")); },
                            .publish = publish,
                            .answers = [&] { return std::vector{answer}; },
                            .filter =
                                [&](const Fd&) {
                                  forked.count_down(forked.try_wait() ? 0 : 1);
                                  return Result<void>();
                                }};
    const auto taken = Joiner(here, source, "10.11", log).receive(testing::TempDir(), Deadline::in(120s));
    // Each donor announces a series of its own, which the refusal names.
    EXPECT_NE(taken.error().what.find("MariaDB " + name), std::string::npos) << taken.error().what;
  };
  const std::jthread first(copy, "1.1"), second(copy, "2.2");
}

}  // namespace
}  // namespace systole::mysql
