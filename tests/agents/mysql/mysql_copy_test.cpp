// SPDX-License-Identifier: GPL-2.0-or-later
// Copies a database from one node to another. An incomplete copy must never be used.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <span>
#include <string_view>
#include <thread>

#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/copy/copy_stream.hpp"
#include "agents/mysql/copy/donor.hpp"
#include "agents/mysql/copy/login_relay.hpp"
#include "agents/mysql/copy/reseed.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/private_server.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "tests/agents/mysql/rejoin_rig.hpp"

namespace systole::mysql {
namespace {

namespace fs = std::filesystem;

std::string fresh_folder(Rig& rig, const std::string& name) {
  const std::string path = rig.folder("n2") + "/" + name;
  fs::create_directories(path);
  give_to_server(path);
  return path;
}

net::PresharedKey new_key() {
  return copy_key("secret", EphemeralKey::generate().value().shown());
}

Fd listen_at(const std::string& path) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  path.copy(address.sun_path, path.size());
  Fd listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  EXPECT_EQ(::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  EXPECT_EQ(::listen(listener.get(), 8), 0);
  return listener;
}

/// The relay forwards bytes of the server's user with root's identity: at the cluster's socket they would be root's
/// commands.
TEST(LoginRelay, forwards_only_to_the_servers_own_socket) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  const Settings settings = settings_on(rig, "n1");
  const std::string folder = rig.folder("n1") + "/relay";
  fs::create_directory(folder);
  give_to_server(folder);
  const auto relay = LoginRelay::open(settings, folder);
  ASSERT_TRUE(relay) << relay.error().what;
  const auto first_bytes = [&] {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    relay->socket().copy(address.sun_path, relay->socket().size());
    const Fd tool(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    EXPECT_EQ(::connect(tool.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    std::array<char, 64> bytes{};
    return ::recv(tool.get(), bytes.data(), bytes.size(), 0);
  };
  EXPECT_GT(first_bytes(), 0) << "MariaDB greets who connects";
  const Fd other = listen_at(rig.folder("n1") + "/other");
  fs::rename(settings.socket, settings.socket + ".away");
  fs::create_symlink(rig.folder("n1") + "/other", settings.socket);
  EXPECT_EQ(first_bytes(), 0);
  fs::remove(settings.socket);
  fs::rename(settings.socket + ".away", settings.socket);
}

TEST(LoginRelay, uses_the_account_that_the_agent_falls_back_to) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root, to connect as the server's user";
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  Settings settings = settings_on(rig, "n1");
  rig.run_in_session("n1", {fmt::format("GRANT ALL ON *.* TO {}@localhost IDENTIFIED VIA unix_socket", settings.user)});
  settings.control = {.user = "refused", .password = "wrong"};
  const auto relay = LoginRelay::open(settings, settings.datadir);
  ASSERT_TRUE(relay) << relay.error().what;
  EXPECT_EQ(relay->account().user, settings.user);
  settings.socket = relay->socket();
  const auto tool = sql::Connection::open(settings.local(), {.user = settings.user, .password = ""}, Deadline::in(30s));
  EXPECT_TRUE(tool) << tool.error().what;
}

/// Sends a copy from a process of its own, as in production, so that a test can kill it.
pid_t give(Rig& rig, unsigned port, const net::PresharedKey& key, const CopyHead& head, Writer* writer = nullptr) {
  const std::string scratch = rig.folder("n2") + "/scratch";
  const auto held = writer != nullptr ? writer->hold() : std::unique_lock<std::mutex>{};
  const pid_t child = ::fork();
  if (child != 0) return child;
  auto channel = connect_for_copy(rig.address("n2"), port, key, Deadline::in(10s));
  if (!channel) ::_exit(2);
  const auto given = send_copy(*channel, settings_on(rig, "n1"), head, scratch);
  if (!given) fmt::print(stderr, "give: {}\n", given.error().what);
  ::_exit(given ? 0 : 1);
}

Result<std::uint64_t> take(
    const Settings& settings, CopyListener& listener, const net::PresharedKey& key, const std::string& folder,
    const std::function<void(std::uint64_t)>& look = [](std::uint64_t) {}) {
  auto channel = accept_copy(listener.socket, settings, key, Deadline::in(10s), [] {});
  if (!channel) return channel.error();
  return receive_copy(*channel, settings, folder,
                      {.begin = [](const CopyHead&) { return Result<void>(); }, .progress = look});
}

TEST(MysqlCopy, matches_the_donor_under_writes_and_knows_its_position) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_EQ(rig.call("n2", "stop").code, 0);  // also the agent's helpers, which write to the datadir
  ASSERT_EQ(rig.sql("n1", "CREATE TABLE d.parts (k INT PRIMARY KEY) PARTITION BY HASH (k) PARTITIONS 150"), "");
  rlimit files{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &files), 0);
  files.rlim_cur = 128;  // fewer than the database has
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &files), 0);
  Writer writer(rig, "n1", 10'000);
  auto listener = listen_for_copy(rig.address("n2"), 0);
  ASSERT_TRUE(listener);
  const net::PresharedKey key = new_key();
  const std::string folder = fresh_folder(rig, "copy");
  const pid_t donor = give(rig, listener->port, key, {.bytes = 1000, .series = "10.11"}, &writer);
  const auto taken = take(settings_on(rig, "n2"), *listener, key, folder);
  int status = -1;
  ::waitpid(donor, &status, 0);
  ASSERT_TRUE(taken) << taken.error().what;
  EXPECT_EQ(status, 0);
  EXPECT_GT(*taken, 10U << 20);
  const auto place = place_of_backup(settings_on(rig, "n2"), folder);
  ASSERT_TRUE(place) << place.error().what;
  const auto position = ask_position_at(settings_on(rig, "n2"), {.host = rig.address("n1"), .port = rig.port()}, *place,
                                        Deadline::in(10s));
  ASSERT_TRUE(position) << position.error().what;
  const auto ready = prepare_copy(settings_on(rig, "n2"), folder, boot_time() + 60s);
  ASSERT_TRUE(ready) << ready.error().what;

  fs::remove_all(rig.folder("n2") + "/data");
  fs::rename(folder, rig.folder("n2") + "/data");
  ASSERT_TRUE(mark_as_copied(settings_on(rig, "n2"), rig.folder("n2") + "/data", *position));
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  EXPECT_TRUE(eventually([&] { return flows(rig, "n2"); }));
  writer.stop();
  EXPECT_TRUE(eventually([&] { return checksums(rig, "n1") == checksums(rig, "n2"); }));
  EXPECT_EQ(rig.call("n2", "monitor").code, 0);
}

/// Later releases must accept these bytes from a donor of this one. Do not change them.
TEST(MysqlCopy, stream_is_stable) {
  using namespace std::string_view_literals;
  constexpr auto recorded =
      "systole-copy 1 1000 10.11\n"
      "\0\0\0\47XBSTCK01\0P\1\0\0\0t\4\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\xa1\xf4\x8b\nrows"
      "\0\0\0\17XBSTCK01\0E\1\0\0\0t"
      "\0\0\0\0ok\n"sv;
  Rig rig({"n1", "n2"});
  auto listener = listen_for_copy(rig.address("n2"), 0);
  ASSERT_TRUE(listener);
  const net::PresharedKey key = new_key();
  const pid_t donor = ::fork();
  if (donor == 0) {
    auto channel = connect_for_copy(rig.address("n2"), listener->port, key, Deadline::in(10s));
    ::_exit(channel && channel->send(std::as_bytes(std::span(recorded)), Deadline::in(10s)) ? 0 : 1);
  }
  const std::string folder = fresh_folder(rig, "copy");
  const auto taken = take(settings_on(rig, "n2"), *listener, key, folder);
  ::waitpid(donor, nullptr, 0);
  ASSERT_TRUE(taken) << taken.error().what;
  EXPECT_EQ(read_file(folder + "/t").value(), "rows");
}

TEST(MysqlCopy, rejects_a_peer_with_the_wrong_key) {
  Rig rig({"n1", "n2"});
  auto listener = listen_for_copy(rig.address("n2"), 0);
  ASSERT_TRUE(listener);
  const pid_t stranger = give(rig, listener->port, new_key(), {});
  EXPECT_FALSE(accept_copy(listener->socket, settings_on(rig, "n2"), new_key(), Deadline::in(1s), [] {}));
  int status = 0;
  ::waitpid(stranger, &status, 0);
  EXPECT_EQ(exit_code_of_status(status), 2);
}

TEST(MysqlCopy, that_broke_off_is_not_a_copy) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  auto listener = listen_for_copy(rig.address("n2"), 0);
  ASSERT_TRUE(listener);
  const net::PresharedKey key = new_key();
  const pid_t donor = give(rig, listener->port, key, {.bytes = 1000, .series = "10.11"});
  const auto taken = take(settings_on(rig, "n2"), *listener, key, fresh_folder(rig, "copy"),
                          [&](std::uint64_t) { ::kill(donor, SIGKILL); });
  ::waitpid(donor, nullptr, 0);
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().code, Errc::io) << taken.error().what;
}

TEST(MysqlCopy, whose_tool_fails_says_why) {
  Rig rig({"n1", "n2"});  // no server runs on n1
  auto listener = listen_for_copy(rig.address("n2"), 0);
  ASSERT_TRUE(listener);
  const net::PresharedKey key = new_key();
  const pid_t donor = give(rig, listener->port, key, {.bytes = 1000, .series = "10.11"});
  const auto taken = take(settings_on(rig, "n2"), *listener, key, fresh_folder(rig, "copy"));
  int status = 0;
  ::waitpid(donor, &status, 0);
  ASSERT_FALSE(taken);
  EXPECT_NE(taken.error().what.find("'mariadb-backup'"), std::string::npos) << taken.error().what;
  EXPECT_NE(status, 0);
}

ArchivePlace archives_on(Rig& rig) {
  return {.folder = rig.folder("n2") + "/kept/rejoin",
          .resource = "db",
          .node = [] { return std::string("n2"); },
          .env = {{"PATH", "/usr/bin:/bin"}}};
}

/// Connects to the port for copies with the password and the published half of the key. The process exits with 0 if it
/// is refused.
pid_t intrude(const CopyRequest& request, const std::string& password) {
  const pid_t child = ::fork();
  if (child != 0) return child;
  const auto key = EphemeralKey::generate().value().derive(request.half, password);
  ::_exit(connect_for_copy(request.host, request.port, key.value(), Deadline::in(30s)) ? 1 : 0);
}

/// Gives n2 a new copy of n1's database. Functions and files replace the cluster, through which both nodes communicate.
/// An intruder connects before n1 does.
Result<void> reseed(
    Rig& rig, Log& log, std::vector<std::string>& reported, const std::string& series = {},
    const std::function<void()>& at_step = [] {}, const std::function<void()>& when_ready = [] {}) {
  pid_t donor = 0, intruder = 0;
  const Settings here = settings_on(rig, "n2"), there = settings_on(rig, "n1");
  const std::string scratch = fresh_folder(rig, "scratch"), answer = scratch + "-answer";
  const auto publish = [&](const std::string& text) -> Result<void> {
    at_step();
    auto request = parse_copy_request(text);
    if (!request) return {};
    intruder = intrude(*request, there.replication.password);
    donor = ::fork();
    if (donor != 0) return {};
    const auto publish_answer = [&](const std::string& half) { return write_file(answer, half); };
    if (!series.empty()) {  // a donor with another version
      const auto half = EphemeralKey::generate();
      const bool answered = publish_answer(answer_text(request->half, half->shown())).has_value();
      auto channel =
          connect_for_copy(request->host, request->port,
                           half->derive(request->half, there.replication.password).value(), Deadline::in(5s));
      ::_exit(answered && channel && send_copy(*channel, there, {.bytes = 1, .series = series}, scratch) ? 0 : 1);
    }
    Log silent;
    ::_exit(answer_copy_request(there, *request, scratch, publish_answer, silent) ? 0 : 1);
  };
  const auto answers = [&] {
    const auto text = read_file(answer);
    return text ? std::vector{*text} : std::vector<std::string>{};
  };
  ArchivePlace archives = archives_on(rig);
  archives.between_steps = at_step;
  Reseed copy(here,
              {.donor = "n1",
               .timeout = 10s,
               .primary = {.host = rig.address("n1"), .port = rig.port()},
               .address = rig.address("n2"),
               .notify =
                   [&](const std::string& text) {
                     at_step();
                     reported.push_back(text);
                   },
               .publish = publish,
               .answers = answers},
              archives, log);
  auto done = copy.fetch(Deadline::in(60s));
  if (done) done = copy.make_ready(Lock(nullptr), {}, {}, false, Deadline::in(60s));
  if (done) when_ready();
  if (donor > 0) ::waitpid(donor, nullptr, 0);
  int intruded = 0;
  if (intruder > 0) ::waitpid(intruder, &intruded, 0);
  EXPECT_EQ(intruded, 0) << "the intruder was let in";
  return done;
}

/// The primary may commit a barrier at any moment, until the replica is in sync.
bool becomes_equal(Rig& rig, const std::string& variable) {
  return eventually([&] { return rig.sql("n2", "SELECT " + variable) == rig.sql("n1", "SELECT " + variable); });
}

std::vector<std::string> beside_datadir(Rig& rig, const std::string& node) {
  std::vector<std::string> names;
  for (const auto& entry : fs::directory_iterator(rig.folder(node)))
    if (entry.path().filename().string().starts_with("data.")) names.push_back(entry.path().filename());
  return names;
}

TEST(MysqlReseed, copies_beside_the_running_server_for_the_next_start) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(stop_replication(rig, "n2"));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n2", {"CREATE TABLE d.mine (a INT)"}));
  Log log;
  std::vector<std::string> reported;
  const auto done = reseed(rig, log, reported);
  ASSERT_TRUE(done) << done.error().what;
  EXPECT_TRUE(rig.server("n2")) << "until the copy is ready, and then a start has the word";
  EXPECT_EQ(beside_datadir(rig, "n2"), std::vector<std::string>{"data.systole-copy"});
  EXPECT_TRUE(
      std::ranges::any_of(reported, [](const std::string& text) { return text.find("MB/s") != std::string::npos; }));

  rig.kill_server("n2");
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  EXPECT_TRUE(eventually([&] { return flows(rig, "n2") && checksums(rig, "n1") == checksums(rig, "n2"); }));
  EXPECT_EQ(rig.sql("n2", "SHOW TABLES IN d LIKE 'mine'"), "");
  EXPECT_EQ(rig.sql("n2", "SELECT @@read_only"), "1");
  EXPECT_TRUE(becomes_equal(rig, "@@gtid_binlog_state")) << "it knows by whom all of it was written";
  EXPECT_TRUE(eventually([&] { return rig.call("n2", "monitor").code == 0 && beside_datadir(rig, "n2").empty(); }))
      << "the copy follows";
  ASSERT_EQ(archives(rig, "n2").size(), 1U);
  const std::string summary = text_of(archives(rig, "n2").front() / "summary");
  for (const char* const part : {"lost with the old database", "CREATE TABLE d.mine", "It could not be undone"})
    EXPECT_NE(summary.find(part), std::string::npos) << part << " in\n" << summary;
}

/// The donor forgets such a GTID as a replica, and could then find no common history with its copy.
TEST(MysqlReseed, inherits_no_gtid_that_the_donor_has_not_logged) {
  Rig rig({"n1", "n2"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  ASSERT_EQ(rig.sql("n1", "SET GLOBAL gtid_slave_pos = CONCAT_WS(',', NULLIF(@@gtid_binlog_pos, ''), '3-7-12')"), "");
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(stop_replication(rig, "n2"));
  Log log;
  std::vector<std::string> reported;
  ASSERT_TRUE(reseed(rig, log, reported));
  rig.kill_server("n2");
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  EXPECT_EQ(
      rig.sql("n2", "SELECT @@gtid_binlog_state RLIKE '(^|,)3-[0-9]+-13', FIND_IN_SET('3-7-12', @@gtid_binlog_state)"),
      "1 0");
}

TEST(MysqlReseed, shuts_privileged_writers_out_before_it_archives) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(stop_replication(rig, "n2"));
  const std::string insert = "SET STATEMENT lock_wait_timeout=1 FOR INSERT INTO d.t VALUES ";
  ASSERT_EQ(rig.sql("n2", insert + "(900)"), "") << "read_only does not stop root";
  Log log;
  std::vector<std::string> reported;
  std::string answer;
  ASSERT_TRUE(reseed(
      rig, log, reported, {}, [] {}, [&] { answer = rig.sql("n2", insert + "(901)"); }));
  EXPECT_NE(answer.find("1205"), std::string::npos) << "this row would be deleted, and is in no archive: " << answer;
}

TEST(MysqlReseed, rolls_back_what_is_written_during_the_first_start) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_TRUE(rig.has_in_sync("n2")) << "the record must name the old database";
  Log log;
  std::vector<std::string> reported;
  ASSERT_TRUE(reseed(rig, log, reported));
  rig.kill_server("n2");
  std::jthread client([&](const std::stop_token& stop) {
    while (!stop.stop_requested() && !rig.sql("n2", "INSERT INTO d.t VALUES (900)").empty()) continue;
  });
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  client.join();
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n1", {"INSERT INTO d.t VALUES (901)"}));
  EXPECT_TRUE(eventually([&] {
    return rig.call("n2", "monitor").code == 0 && rig.sql("n2", "SELECT * FROM d.t ORDER BY 1 DESC LIMIT 2") ==
                                                      rig.sql("n1", "SELECT * FROM d.t ORDER BY 1 DESC LIMIT 2");
  }));
  EXPECT_FALSE(archives(rig, "n2").empty());
}

TEST(MysqlReseed, a_repeated_first_start_keeps_the_binary_log) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_TRUE(becomes_equal(rig, "@@gtid_binlog_pos"));
  ASSERT_NO_FATAL_FAILURE(stop_replication(rig, "n2"));
  const GtidList state = parse_gtids(rig.sql("n2", "SELECT @@gtid_binlog_state")).value();
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n2", {"INSERT INTO d.t VALUES (900)"}));
  rig.kill_server("n2");
  const Settings settings = settings_on(rig, "n2"), there = settings_on(rig, "n1");
  ASSERT_TRUE(mark_as_copied(settings, settings.datadir, state));
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  EXPECT_TRUE(eventually(
      [&] { return rig.sql("n2", "SELECT COUNT(*) FROM d.t") == rig.sql("n1", "SELECT COUNT(*) FROM d.t"); }));
}

/// Each promotion sets a new server_id, and the position that MariaDB itself records in a backup omits transactions
/// with another server_id.
TEST(MysqlReseed, from_an_idle_new_primary_resumes_at_the_right_position) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n1", {"SET GLOBAL server_id=4711"}));
  ASSERT_EQ(rig.sql("n1", "SELECT @@gtid_current_pos"), "");
  Log log;
  std::vector<std::string> reported;
  const auto done = reseed(rig, log, reported);
  ASSERT_TRUE(done) << done.error().what;
  rig.kill_server("n2");
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  EXPECT_TRUE(eventually([&] { return flows(rig, "n2"); }));
  EXPECT_TRUE(becomes_equal(rig, "@@gtid_binlog_pos"));
  EXPECT_EQ(checksums(rig, "n1"), checksums(rig, "n2"));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n1", {"INSERT INTO d.keyless VALUES (4711, NULL)"}));
  EXPECT_TRUE(eventually([&] { return checksums(rig, "n1") == checksums(rig, "n2"); }));
}

TEST(MysqlReseed, keeps_the_old_database_if_errant_transactions_cannot_be_archived) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(stop_replication(rig, "n2"));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n2", {"CREATE TABLE d.mine (a INT)", "FLUSH BINARY LOGS"}));
  const std::string newest = words(rig.sql("n2", "SHOW MASTER STATUS")).front();
  // The server keeps older binary logs until InnoDB has written a checkpoint.
  ASSERT_TRUE(eventually([&] {
    return rig.sql("n2", "PURGE BINARY LOGS TO '" + newest + "'").empty() &&
           words(rig.sql("n2", "SHOW BINARY LOGS")).front() == newest;
  }));
  Log log;
  std::vector<std::string> reported;
  ASSERT_TRUE(reseed(rig, log, reported));
  rig.kill_server("n2");
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  ASSERT_TRUE(eventually([&] { return rig.call("n2", "monitor").code == 0; }));
  ASSERT_EQ(rig.call("n2", "monitor").code, 0);
  EXPECT_EQ(beside_datadir(rig, "n2"), std::vector<std::string>{"data.systole-old"}) << "no other server has its data";
  EXPECT_TRUE(archives(rig, "n2").empty());

  // The old database must survive a second copy as well.
  ASSERT_NO_FATAL_FAILURE(stop_replication(rig, "n2"));
  ASSERT_TRUE(reseed(rig, log, reported));
  rig.kill_server("n2");
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  EXPECT_TRUE(eventually([&] {
    return rig.call("n2", "monitor").code == 0 &&
           beside_datadir(rig, "n2") == std::vector<std::string>{"data.systole-old"};
  }));
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "3");
}

TEST(MysqlReseed, keeps_a_database_whose_table_the_primary_has_lost) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(stop_replication(rig, "n2"));
  ASSERT_NO_FATAL_FAILURE(rig.run_in_session("n2", {"CREATE DATABASE e", "USE e", "CREATE TABLE t (a INT)"}));
  ASSERT_NO_FATAL_FAILURE(rig.run_in_session("n1", {"SET sql_log_bin = 0", "DROP TABLE d.t"}));
  Log log;
  std::vector<std::string> reported;
  ASSERT_TRUE(reseed(rig, log, reported));
  rig.kill_server("n2");
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  EXPECT_EQ(CopyPlaces(settings_on(rig, "n2")).count_set_aside(), 1U);
}

TEST(MysqlReseed, keeps_a_database_whose_log_lacks_an_errant_transaction) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(stop_replication(rig, "n2"));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n2", {"INSERT INTO d.t VALUES (100)"}));
  const std::string state = rig.sql("n2", "SELECT @@gtid_binlog_state");
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n2", {"RESET MASTER", "SET GLOBAL gtid_binlog_state = '" + state + "'"}));
  Log log;
  std::vector<std::string> reported;
  ASSERT_TRUE(reseed(rig, log, reported));
  rig.kill_server("n2");
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  EXPECT_EQ(CopyPlaces(settings_on(rig, "n2")).count_set_aside(), 1U);
}

TEST(MysqlReseed, keeps_a_database_with_a_folder_that_cannot_be_read) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  const std::filesystem::path closed = settings_on(rig, "n2").datadir + "/closed";
  std::filesystem::create_directory(closed);
  std::filesystem::permissions(closed, std::filesystem::perms::none);
  Log log;
  std::vector<std::string> reported;
  ASSERT_TRUE(reseed(rig, log, reported));
  rig.kill_server("n2");
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  EXPECT_EQ(CopyPlaces(settings_on(rig, "n2")).count_set_aside(), 1U);
}

/// Returns the hidden folders of the agent in n2's datadir, which the server must not take for databases.
std::vector<std::string> hidden_in_datadir(Rig& rig) {
  std::vector<std::string> names;
  for (const auto& entry : fs::directory_iterator(rig.folder("n2") + "/data"))
    if (entry.path().filename().string().starts_with(".systole-")) names.push_back(entry.path().filename());
  return names;
}

/// Makes n2's datadir a mount point. Only this program and its children see the mount, and it disappears with them.
void mount_on_datadir(Rig& rig) {
  const std::string datadir = rig.folder("n2") + "/data", kept = rig.folder("n2") + "/elsewhere";
  ASSERT_EQ(::unshare(CLONE_NEWNS), 0);
  ASSERT_EQ(::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
  fs::rename(datadir, kept);
  fs::create_directory(datadir);
  ASSERT_EQ(::mount(kept.c_str(), datadir.c_str(), nullptr, MS_BIND, nullptr), 0);
}

TEST(MysqlReseed, of_a_mounted_datadir_resumes_an_interrupted_move) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_EQ(rig.call("n2", "stop").code, 0);
  ASSERT_NO_FATAL_FAILURE(mount_on_datadir(rig));
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  ASSERT_NO_FATAL_FAILURE(stop_replication(rig, "n2"));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n2", {"CREATE TABLE d.mine (a INT)"}));
  Log log;
  std::vector<std::string> reported;
  const auto done = reseed(rig, log, reported);
  ASSERT_TRUE(done) << done.error().what;
  EXPECT_EQ(hidden_in_datadir(rig), std::vector<std::string>{".systole-copy"});
  EXPECT_EQ(rig.sql("n2", "SHOW DATABASES LIKE '%systole-%'"), "") << "it is not a database";
  rig.end_background("n2");  // as a start does before it moves anything
  rig.kill_server("n2");

  // Simulates a crash while the old database is moved out, and another one while the copy is moved in.
  const std::string datadir = rig.folder("n2") + "/data", old = datadir + "/.systole-outgoing";
  const Settings here = settings_on(rig, "n2");
  ASSERT_TRUE(Owner(here).provide_folder(old, 0700));
  fs::rename(datadir + "/d", old + "/d");
  fs::rename(CopyPlaces(here).adopt(Lock(nullptr), {}).value(), old);
  ASSERT_TRUE(Owner(here).provide_folder(datadir + "/.systole-entering", 0700));
  fs::rename(datadir + "/d", datadir + "/.systole-entering/d");
  fs::rename(datadir + "/mysql", datadir + "/.systole-entering/mysql");

  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  EXPECT_TRUE(eventually([&] { return flows(rig, "n2") && checksums(rig, "n1") == checksums(rig, "n2"); }));
  EXPECT_EQ(rig.sql("n2", "SHOW TABLES IN d LIKE 'mine'"), "");
  EXPECT_TRUE(eventually([&] { return rig.call("n2", "monitor").code == 0 && hidden_in_datadir(rig).empty(); }));
  EXPECT_EQ(archives(rig, "n2").size(), 1U);
  ASSERT_EQ(rig.call("n2", "stop").code, 0);
  ASSERT_EQ(::umount(datadir.c_str()), 0);
}

TEST(MysqlReseed, does_not_begin_with_a_mount_below_the_datadir) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can mount";
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_EQ(::unshare(CLONE_NEWNS), 0);
  ASSERT_EQ(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
  const std::string schema = rig.folder("n2") + "/data/mysql";
  ASSERT_EQ(::mount(schema.c_str(), schema.c_str(), nullptr, MS_BIND, nullptr), 0);
  Log log;
  std::vector<std::string> reported;
  EXPECT_FALSE(reseed(rig, log, reported));
  EXPECT_EQ(reported, std::vector<std::string>{}) << "no donor was asked";
  EXPECT_TRUE(flows(rig, "n2"));
  EXPECT_EQ(::umount(schema.c_str()), 0);
}

TEST(MysqlReseed, may_die_at_any_step_and_is_retried) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(stop_replication(rig, "n2"));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n2", {"CREATE TABLE d.mine (a INT)"}));
  int deaths = 0;
  for (bool died = true; died;) {
    const pid_t child = ::fork();
    if (child == 0) {
      Log log;
      std::vector<std::string> reported;
      int step = 0;
      const auto done = reseed(rig, log, reported, {}, [&] {
        if (step++ == deaths) ::kill(::getpid(), SIGKILL);
      });
      if (!done) fmt::print(stderr, "reseed: {}\n", done.error().what);
      ::_exit(done ? 0 : 1);
    }
    int status = 0;
    ::waitpid(child, &status, 0);
    died = WIFSIGNALED(status);
    ASSERT_TRUE(died || status == 0) << "after " << deaths << " deaths";
    deaths += died ? 1 : 0;
    EXPECT_TRUE(rig.server("n2"));
  }
  EXPECT_GT(deaths, 5);
  rig.kill_server("n2");
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  EXPECT_TRUE(eventually([&] { return flows(rig, "n2") && checksums(rig, "n1") == checksums(rig, "n2"); }));
  EXPECT_TRUE(eventually([&] { return rig.call("n2", "monitor").code == 0 && beside_datadir(rig, "n2").empty(); }));
  EXPECT_EQ(archives(rig, "n2").size(), 1U);
}

TEST(MysqlReseed, takes_nothing_from_a_server_of_another_series) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  Log log;
  std::vector<std::string> reported;
  const auto done = reseed(rig, log, reported, "12.3");
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error().code, Errc::refused);
  EXPECT_NE(done.error().what.find("12.3"), std::string::npos) << done.error().what;
  EXPECT_TRUE(beside_datadir(rig, "n2").empty());
}

TEST(MysqlReseed, leaves_nothing_behind_when_no_donor_answers) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  const Settings here = settings_on(rig, "n2");
  std::string published = "never", reported;
  Log log;
  CopySource source{.donor = "n1",
                    .timeout = 1s,
                    .primary = {.host = rig.address("n1"), .port = rig.port()},
                    .address = rig.address("n2"),
                    .notify = [&](const std::string& text) { reported = text; },
                    .publish = [&](const std::string& text) -> Result<void> {
                      published = text;
                      return {};
                    },
                    .answers = [] { return std::vector<std::string>{}; }};
  const auto done = Reseed(here, source, archives_on(rig), log).fetch(Deadline::in(60s));
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error().code, Errc::timeout);
  EXPECT_NE(done.error().what.find("1 s"), std::string::npos) << done.error().what;
  EXPECT_EQ(published, "") << "withdrawn";
  EXPECT_TRUE(beside_datadir(rig, "n2").empty());

  // While the donor serves another node, `timeout` does not expire.
  source.answers = [] { return std::vector{answer_text("another", "half")}; };
  const Time begin = boot_time();
  EXPECT_FALSE(Reseed(here, source, archives_on(rig), log).fetch(Deadline::in(3s)));
  EXPECT_GE(boot_time() - begin, 3s);
  EXPECT_NE(reported.find("an earlier copy"), std::string::npos) << reported;
}

/// A server that starts deletes the temporary tables in its tmpdir, and the server that uses them crashes.
TEST(MysqlReseed, a_second_server_leaves_the_temporary_tables_alone) {
  Rig rig({"n1", "n2"});
  ASSERT_EQ(rig.call("n2", "start").code, 0);
  const std::string table = rig.sql("n2", "SELECT @@tmpdir") + "/#sql-temptable-1-2-3.MAI";
  std::ofstream{table};
  give_to_server(table);
  Settings settings = settings_on(rig, "n2");
  const std::string folder = fresh_folder(rig, "copy");
  ASSERT_TRUE(install_database(settings, folder, {"--auth-root-authentication-method=socket"}, Deadline::in(120s)));
  settings.control = {.user = settings.user, .password = {}, .system_user = *Owner(settings).user()};
  const auto answers = [settings](const std::string& socket) mutable -> Result<void> {
    settings.socket = socket;
    const auto server = LocalServer::connect(settings, Deadline::in(10s));
    return server ? Result<void>() : server.error();
  };
  const auto second = PrivateServer::start(
      settings, {.folder = rig.folder("n2") + "/beside",
                 .datadir = folder,
                 .options = {"--skip-log-bin", "--relay-log=beside", "--relay-log-index=beside.index"},
                 .answers = answers});
  ASSERT_TRUE(second) << second.error().what;
  EXPECT_TRUE(fs::remove(table));
}

TEST(MysqlFirstCopy, never_replaces_the_database_by_itself) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  const Answer running = rig.call("n2", "copy");
  EXPECT_EQ(running.code, 1) << running.err;
  EXPECT_FALSE(CopyPlaces(settings_on(rig, "n2")).replace(Lock(nullptr), fresh_folder(rig, "other"), {}));
  ASSERT_EQ(rig.call("n2", "stop").code, 0);
  const std::string identity = database_identity(settings_on(rig, "n2")).value();
  const Answer copied = rig.call("n2", "copy", {{"CRM_meta_timeout", "120000"}});
  EXPECT_EQ(copied.code, 0) << copied.err;
  EXPECT_EQ(beside_datadir(rig, "n2"), std::vector<std::string>{"data.systole-incoming"});
  EXPECT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  EXPECT_EQ(database_identity(settings_on(rig, "n2")).value(), identity);
}

/// An attacker who sends a copy or replaces a plugin of the tool controls the database, but must not become root.
TEST(MysqlCopy, runs_its_tools_as_the_servers_user) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root, to have rights that can be given up";
  Rig rig({"n1", "n2"});
  const std::string tools = rig.folder("n2") + "/bin", folder = fresh_folder(rig, "copy"), seen = folder + "/seen";
  fs::create_directory(tools);
  for (const char* const tool : {"mariadb-backup", "mbstream"}) {
    std::ofstream(tools + "/" + tool) << "#!/bin/sh\n(grep -E '^(Uid|Cap(Inh|Prm|Eff|Amb)|Groups)' /proc/self/status\n"
                                      << "env) > " << seen << "$(basename $0)$#\n";
    ASSERT_EQ(::chmod((tools + "/" + tool).c_str(), 0755), 0);
  }
  const std::string path = ::getenv("PATH");
  ::setenv("PATH", (tools + ":" + path).c_str(), 1);
  ::setenv("OCF_RESKEY_test_passwd", "hidden", 1);
  const Settings settings = settings_on(rig, "n2");
  auto listener = listen_for_copy(rig.address("n2"), 0);
  ASSERT_TRUE(listener);
  const net::PresharedKey key = new_key();
  const pid_t donor = give(rig, listener->port, key, {.bytes = 1000, .series = "10.11"});
  EXPECT_TRUE(take(settings, *listener, key, folder));
  EXPECT_TRUE(prepare_copy(settings, folder, boot_time() + 10s));
  ::waitpid(donor, nullptr, 0);
  ::setenv("PATH", path.c_str(), 1);
  ::unsetenv("OCF_RESKEY_test_passwd");
  for (const char* const call : {"mariadb-backup4", "mbstream3", "mariadb-backup2"}) {  // with the number of arguments
    const std::string rights = text_of(seen + call);
    EXPECT_NE(rights.find("Uid:\t65534\t65534\t65534\t65534\n"), std::string::npos) << call << rights;
    EXPECT_EQ(rights.find("Groups:\t0"), std::string::npos) << rights;
    for (const char* const kind : {"Inh", "Prm", "Eff", "Amb"})
      EXPECT_NE(rights.find(fmt::format("Cap{}:\t0000000000000000", kind)), std::string::npos) << rights;
    EXPECT_EQ(rights.find("hidden"), std::string::npos) << "the agent's passwords must not reach the tools";
  }
  struct stat scratch {};
  ASSERT_EQ(::stat((rig.folder("n2") + "/scratch").c_str(), &scratch), 0);
  EXPECT_EQ(scratch.st_mode & 07777U, 0700U);
  EXPECT_EQ(scratch.st_uid, 65534U);
}

/// The server that runs on this node may write files for an attacker who controls the donor.
TEST(MysqlCopy, is_prepared_with_options_that_the_servers_user_cannot_change) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root, which owns the options";
  Rig rig({"n1"});
  const std::string tools = rig.folder("n1") + "/bin", folder = fresh_folder(rig, "copy"), seen = folder + "/seen";
  fs::create_directory(tools);
  std::ofstream(tools + "/mariadb-backup")
      << "#!/bin/sh\ncopy=${2#--target-dir=}\ncd $copy || exit 1\n(echo evil=1 >backup-my.cnf; rm -f backup-my.cnf; "
         "echo evil=1 >mine; mv -f mine backup-my.cnf; chmod 777 .) 2>/dev/null\ncat $copy/backup-my.cnf >"
      << seen << "\n";
  ASSERT_EQ(::chmod((tools + "/mariadb-backup").c_str(), 0755), 0);
  const std::string path = ::getenv("PATH");
  for (const bool sent : {true, false}) {
    if (sent) std::ofstream(folder + "/backup-my.cnf") << "[mysqld]\ninnodb_page_size=16384\nplugin_dir=/tmp\n";
    ::setenv("PATH", (tools + ":" + path).c_str(), 1);
    const auto prepared = prepare_copy(settings_on(rig, "n1"), folder, boot_time() + 20s);
    ::setenv("PATH", path.c_str(), 1);
    ASSERT_TRUE(prepared) << prepared.error().what;
    EXPECT_EQ(text_of(seen), sent ? "[mysqld]\ninnodb_page_size=16384\n" : "") << sent;
    EXPECT_FALSE(fs::exists(folder + "/backup-my.cnf"));
    struct stat about {};
    ASSERT_EQ(::stat(folder.c_str(), &about), 0);
    EXPECT_EQ(about.st_uid, 65534U);
    EXPECT_EQ(about.st_mode & 07777U, 0700U);
  }
}

}  // namespace
}  // namespace systole::mysql
