// SPDX-License-Identifier: GPL-2.0-or-later
// What the controller relies on in the port Server. Each test runs against MariaDB, MySQL and the simulator's servers,
// so that a simulated cluster proves something about a real one.
#include <gtest/gtest.h>

#include <functional>

#include "tests/agents/mysql/rig.hpp"
#include "tests/sim/database/contract/servers.hpp"

namespace systole::contract {
namespace {

using mysql::History;
using mysql::ServerView;

constexpr int primary = 0, replica = 1;
constexpr Duration a_while = 200ms;  // in which something that must not happen would happen
const mysql::Record first_record{.epoch = 1, .primary = "node1"};

template <class T>
testing::AssertionResult succeeds(const Result<T>& result) {
  return result ? testing::AssertionSuccess() : testing::AssertionFailure() << result.error().what;
}

template <class T>
testing::AssertionResult fails_with(Errc code, const Result<T>& result) {
  if (result) return testing::AssertionFailure() << "it has succeeded";
  return testing::AssertionResult(result.error().code == code) << result.error().what;
}

struct Kind {
  const char* name;
  mysql::Product product;
  bool is_real;
};
void PrintTo(const Kind& kind, std::ostream* out) {  // NOLINT(readability-identifier-naming): GoogleTest's name
  *out << kind.name;
}

class ServerContract : public testing::TestWithParam<Kind> {
 protected:
  const mysql::Lock lock{nullptr};  // no other process changes these servers

  mysql::Server& port(int n) { return servers->port(n); }
  Time within(Duration span = 30s) const { return servers->now() + span; }
  ServerView sample(int n) { return port(n).sample(within()); }
  History applied(int n) { return port(n).applied(within()).value(); }
  History history(int n) { return mysql::position_of(port(n).history(within()).value()); }

  bool eventually(const std::function<bool()>& condition) {
    for (const Time end = within(); servers->now() < end; servers->pause(5ms))
      if (condition()) return true;
    return false;
  }

  void start(int n, const mysql::Launch& launch = {}) {
    servers->end_agent(n);
    ASSERT_EQ(port(n).prepare(lock, {}, within()).reason, "");
    ASSERT_TRUE(succeeds(port(n).launch(lock, launch, within())));
    ASSERT_EQ(port(n).make_ready(lock, within()).reason, "");
  }

  void crash(int n) {
    ASSERT_TRUE(succeeds(port(n).kill()));
    ASSERT_TRUE(eventually([&] { return !port(n).is_running().value(); }));
  }

  void promote(int n) {
    ASSERT_TRUE(succeeds(port(n).end_replication(lock, within())));
    ASSERT_TRUE(succeeds(port(n).renew_server_id(lock, within())));
    ASSERT_TRUE(succeeds(port(n).begin_epoch(lock, first_record, within())));
    ASSERT_TRUE(succeeds(port(n).open(lock, within())));
  }

  void follow(int n, int source, bool acknowledges) {
    const auto position = port(n).follow(
        lock, Servers::name(source), [&] { return acknowledges; }, within());
    ASSERT_TRUE(succeeds(position));
    ASSERT_TRUE(port(n).catch_up(*position, within()));
  }

  void start_primary() {
    start(primary);
    promote(primary);
  }

  /// The primary's commits wait for the replica, which acknowledges them or not.
  void start_pair(bool acknowledges = true) {
    start_primary();
    start(replica);
    follow(replica, primary, acknowledges);
    ASSERT_TRUE(succeeds(port(primary).set_semi_sync(lock, true, within())));
    ASSERT_TRUE(eventually([&] { return sample(primary).clients == (acknowledges ? 1U : 0U); }));
  }

  Commit await(int key) {
    eventually([&] { return servers->result(key) != Commit::waits; });
    return servers->result(key);
  }

  int insert(int n) {
    const int key = servers->begin_insert(n);
    EXPECT_EQ(await(key), Commit::acknowledged);
    return key;
  }

  /// Returns the key of a transaction that waits for an acknowledgement, and has done so for a while.
  int insert_and_stall() {
    EXPECT_TRUE(succeeds(port(primary).set_semi_sync(lock, true, within())));
    const int key = servers->begin_insert(primary);
    EXPECT_TRUE(eventually([&] { return sample(primary).longest_wait >= a_while; }));
    EXPECT_EQ(servers->result(key), Commit::waits);
    return key;
  }

  /// Returns the key of an acknowledged transaction that is only in the replica's relay log.
  int insert_without_applying() {
    servers->run(replica, ByHand::stop_applier);
    const int key = insert(primary);
    EXPECT_FALSE(servers->shows(replica, key));
    return key;
  }

  static bool is_mysql() { return GetParam().product == mysql::Product::mysql; }

  void SetUp() override {
    if (is_mysql() && GetParam().is_real && mysql::mysql_prefix().empty()) GTEST_SKIP() << mysql::no_mysql;
    servers = (GetParam().is_real ? real_servers : fake_servers)(GetParam().product);
  }

  /// Starts the former primary after the other server was promoted.
  void restart_after_failover() {
    ASSERT_TRUE(succeeds(port(replica).drain(lock, within())));
    promote(replica);
    start(primary, {.cuts_tail = true, .primary = Servers::name(replica)});
  }

  std::unique_ptr<Servers> servers;
};

INSTANTIATE_TEST_SUITE_P(, ServerContract,
                         testing::Values(Kind{"simulated_MariaDB", mysql::Product::mariadb, false},
                                         Kind{"simulated_MySQL", mysql::Product::mysql, false},
                                         Kind{"MariaDB", mysql::Product::mariadb, true},
                                         Kind{"MySQL", mysql::Product::mysql, true}),
                         testing::PrintToStringParamName());

TEST_P(ServerContract, clients_write_only_between_open_and_close) {
  EXPECT_FALSE(port(primary).is_running().value());
  start(primary);
  EXPECT_FALSE(port(primary).status(within()).value().is_writable());
  EXPECT_EQ(await(servers->begin_insert(primary)), Commit::failed);
  promote(primary);
  EXPECT_TRUE(sample(primary).writable);
  EXPECT_TRUE(servers->shows(primary, insert(primary)));
  EXPECT_FALSE(port(primary).close_if_replica(within()).value());
  ASSERT_TRUE(succeeds(port(primary).close(within())));
  EXPECT_FALSE(sample(primary).writable);
  EXPECT_EQ(await(servers->begin_insert(primary)), Commit::failed);
}

TEST_P(ServerContract, an_unacknowledged_commit_is_invisible_until_it_is_released) {
  start_primary();
  const History before = applied(primary);
  const int key = insert_and_stall();
  EXPECT_FALSE(servers->shows(primary, key));
  EXPECT_EQ(mysql::missing(before, applied(primary)), is_mysql() ? 0U : 1U) << "MariaDB counts it once it is logged";
  ASSERT_TRUE(succeeds(port(primary).set_semi_sync(lock, false, within())));
  EXPECT_EQ(await(key), Commit::acknowledged);
  EXPECT_TRUE(servers->shows(primary, key));
  EXPECT_FALSE(sample(primary).source_on);
}

TEST_P(ServerContract, close_and_barrier_time_out_while_a_commit_waits) {
  start_primary();
  const int key = insert_and_stall();
  EXPECT_TRUE(fails_with(Errc::timeout, port(primary).commit_barrier(first_record, within(a_while))));
  EXPECT_TRUE(fails_with(Errc::timeout, port(primary).close(within(2 * a_while))));
  EXPECT_EQ(servers->result(key), Commit::waits);
}

TEST_P(ServerContract, commits_that_skip_the_wait_are_counted) {
  start_primary();
  const int key = insert_and_stall();
  const ServerView before = sample(primary);
  servers->run(primary, ByHand::kill_waiting_query);
  if (is_mysql()) {
    servers->pause(a_while);
    EXPECT_EQ(servers->result(key), Commit::waits);
  } else {
    EXPECT_EQ(await(key), Commit::acknowledged);
    EXPECT_GT(sample(primary).alone, before.alone);
  }
  for (const bool on : {false, true}) ASSERT_TRUE(succeeds(port(primary).set_semi_sync(lock, on, within())));
  EXPECT_GT(sample(primary).lapses, before.lapses);
}

TEST_P(ServerContract, held_writes_wait_until_the_hold_or_its_process_ends) {
  start_primary();
  for (const bool process_ends : {false, true}) {
    ASSERT_TRUE(succeeds(port(primary).hold_writes(true, within())));
    servers->pause(a_while);
    EXPECT_TRUE(sample(primary).holds_writes);
    const int key = servers->begin_insert(primary);
    servers->pause(a_while);
    EXPECT_EQ(servers->result(key), Commit::waits);
    if (process_ends)
      servers->end_agent(primary);
    else
      ASSERT_TRUE(succeeds(port(primary).hold_writes(false, within())));
    EXPECT_EQ(await(key), Commit::acknowledged);
  }
}

TEST_P(ServerContract, a_restart_as_primary_commits_what_was_waiting) {
  start_primary();
  const int key = insert_and_stall();
  crash(primary);
  EXPECT_EQ(await(key), Commit::failed);
  EXPECT_FALSE(port(primary).sample(within(a_while)).answers);
  start(primary);
  EXPECT_TRUE(servers->shows(primary, key));
  EXPECT_FALSE(sample(primary).writable);
  EXPECT_FALSE(sample(primary).source_on);
  EXPECT_EQ(port(primary).stored_record(within()).value(), first_record);
}

TEST_P(ServerContract, a_restart_as_replica_removes_what_was_waiting) {
  start_pair();
  const int acknowledged = insert(primary);
  const History before = applied(primary);
  ASSERT_TRUE(succeeds(port(replica).drain(lock, within())));
  const int waiting = insert_and_stall();
  ASSERT_TRUE(succeeds(port(primary).shut_down(true, within())));
  restart_after_failover();
  EXPECT_TRUE(servers->shows(primary, acknowledged));
  EXPECT_FALSE(servers->shows(primary, waiting));
  EXPECT_EQ(applied(primary), before);
}

TEST_P(ServerContract, a_shutdown_commits_what_was_waiting) {
  start_primary();
  const int key = insert_and_stall();
  ASSERT_TRUE(succeeds(port(primary).shut_down(false, within())));
  // MySQL releases the commit and closes its connection in different threads, so its answer may or may not get out.
  const Commit told = await(key);
  EXPECT_TRUE(told == Commit::failed || (told == Commit::acknowledged && port(primary).acknowledges_at_shutdown()));
  start(primary, {.cuts_tail = !is_mysql()});
  EXPECT_TRUE(servers->shows(primary, key));
}

TEST_P(ServerContract, the_barrier_reaches_the_replica_with_its_record) {
  start_pair();
  const mysql::Record next = written_again(first_record);
  const auto barrier = port(primary).commit_barrier(next, within());
  ASSERT_TRUE(succeeds(barrier));
  EXPECT_TRUE(mysql::contains(sample(replica).received, *barrier));
  ASSERT_TRUE(port(replica).catch_up(*barrier, within()));
  const auto peer = port(primary).ask_peer(Servers::name(replica), within());
  ASSERT_TRUE(succeeds(peer));
  EXPECT_TRUE(peer->acknowledges);
  EXPECT_EQ(peer->position, *barrier);
  EXPECT_FALSE(mysql::first_lost(*barrier, peer->written));
  EXPECT_EQ(port(replica).stored_record(within()).value(), next);
  EXPECT_TRUE(sample(replica).streams);
  EXPECT_EQ(sample(primary).readers.size(), 1U);
}

TEST_P(ServerContract, a_replica_without_permission_applies_but_does_not_acknowledge) {
  start_pair(false);
  const int key = insert_and_stall();
  EXPECT_TRUE(eventually([&] { return servers->shows(replica, key); }));
  EXPECT_FALSE(port(primary).ask_peer(Servers::name(replica), within()).value().acknowledges);
  EXPECT_EQ(servers->result(key), Commit::waits);
  ASSERT_TRUE(succeeds(port(replica).acknowledge(lock, true, within())));
  ASSERT_TRUE(eventually([&] { return sample(primary).clients == 1; }));
  servers->pause(a_while);
  EXPECT_EQ(servers->result(key), Commit::waits) << "a new connection acknowledges only what it receives";
  insert(primary);
  EXPECT_EQ(await(key), Commit::acknowledged);
}

TEST_P(ServerContract, permission_to_acknowledge_ends_with_the_connection) {
  start_pair();
  EXPECT_TRUE(sample(replica).will_acknowledge);
  ASSERT_TRUE(succeeds(port(replica).revoke_acknowledgement_on_reconnect(lock, within())));
  insert(primary);
  ASSERT_TRUE(succeeds(port(primary).end_streams(within())));
  ASSERT_TRUE(eventually([&] {
    const ServerView seen = sample(replica);
    if (seen.receiver_has_quit) {  // MySQL's does, and the helper starts it again
      EXPECT_TRUE(succeeds(port(replica).start_receiver(lock, within())));
    }
    return !seen.acknowledges && seen.streams;
  }));
  insert_and_stall();
  EXPECT_TRUE(eventually([&] { return sample(primary).clients == 0; })) << "MySQL counts the old one for a second";
}

TEST_P(ServerContract, a_replica_acknowledges_before_it_applies) {
  start_pair();
  const History before = applied(replica);
  const int key = insert_without_applying();
  EXPECT_EQ(applied(replica), before);
  EXPECT_EQ(history(replica), applied(primary));
  EXPECT_EQ(mysql::position_of(sample(replica).received), applied(primary));
  EXPECT_FALSE(sample(replica).streams);
  ASSERT_TRUE(succeeds(port(replica).acknowledge(lock, false, within())));
  EXPECT_EQ(port(replica).drain(lock, within()).value(), applied(primary)) << "the relay log is kept";
  EXPECT_TRUE(servers->shows(replica, key));
}

TEST_P(ServerContract, a_drain_overcomes_locks_and_ends_the_acknowledgements) {
  start_pair();
  servers->run(replica, ByHand::lock_tables);
  const int key = insert(primary);
  EXPECT_FALSE(servers->shows(replica, key));
  EXPECT_EQ(port(replica).drain(lock, within()).value(), applied(primary));
  EXPECT_TRUE(servers->shows(replica, key));
  EXPECT_FALSE(port(replica).status(within()).value().receives());
  EXPECT_FALSE(servers->shows(replica, insert_and_stall()));
}

TEST_P(ServerContract, received_transactions_survive_a_crash_of_both_servers) {
  start_pair();
  const int key = insert_without_applying();
  const History position = applied(primary);
  crash(primary);
  crash(replica);
  start(replica);
  EXPECT_FALSE(port(replica).status(within()).value().receives());
  EXPECT_FALSE(servers->shows(replica, key));
  EXPECT_EQ(history(replica), position);
  EXPECT_EQ(port(replica).drain(lock, within()).value(), position);
  EXPECT_TRUE(servers->shows(replica, key));
}

TEST_P(ServerContract, a_reset_of_replication_discards_what_was_received) {
  start_pair();
  const History before = applied(replica);
  const int key = insert_without_applying();
  servers->run(replica, ByHand::reset_replica);
  EXPECT_EQ(mysql::position_of(sample(replica).received), before);
  EXPECT_EQ(port(replica).drain(lock, within()).value(), before);
  EXPECT_FALSE(servers->shows(replica, key));
}

TEST_P(ServerContract, a_former_primary_follows_only_without_errant_transactions) {
  start_pair();
  insert(primary);
  ASSERT_TRUE(succeeds(port(replica).drain(lock, within())));
  const int errant = insert_and_stall();
  crash(primary);
  restart_after_failover();
  follow(primary, replica, false);
  EXPECT_FALSE(servers->shows(primary, errant));
  promote(primary);  // a transaction that the other server never has
  ASSERT_TRUE(succeeds(port(primary).close(within())));
  for (int i = 0; i < 3; ++i) insert(replica);  // so that numbers alone do not show it
  EXPECT_TRUE(fails_with(mysql::errc::diverged, port(primary).follow(
                                                    lock, Servers::name(replica), [] { return false; }, within())));
}

/// As after a restart of the primary, to which the receiver has reconnected by itself.
TEST_P(ServerContract, what_arrives_during_a_comparison_is_not_errant) {
  start_primary();
  start(replica);
  follow(replica, primary, false);
  servers->run(primary, ByHand::write_many_rows);
  for (int i = 0; i < 3; ++i) ASSERT_NO_FATAL_FAILURE(follow(replica, primary, false));
}

TEST_P(ServerContract, only_a_writable_server_is_followed_and_replicas_are_closed) {
  start(primary);
  start(replica);
  EXPECT_TRUE(fails_with(Errc::not_connected, port(replica).follow(
                                                  lock, Servers::name(primary), [] { return false; }, within())));
  promote(primary);
  follow(replica, primary, false);
  servers->run(replica, ByHand::set_writable);
  EXPECT_TRUE(port(replica).close_if_replica(within()).value());
  EXPECT_FALSE(sample(replica).writable);
  crash(primary);
  EXPECT_TRUE(fails_with(Errc::not_connected, port(replica).ask_peer(Servers::name(primary), within())));
}

TEST_P(ServerContract, a_refused_receiver_no_longer_acknowledges) {
  start_pair();
  for (int i = 0; i < 5; ++i) insert(primary);
  ASSERT_TRUE(succeeds(port(primary).set_semi_sync(lock, false, within())));
  ASSERT_TRUE(sample(replica).acknowledges);
  servers->run(primary, ByHand::reset_master);
  ASSERT_TRUE(
      succeeds(port(primary).repair_history(lock, {.replicated = {}, .rewound = true}, first_record, within())));
  EXPECT_TRUE(eventually([&] { return !sample(replica).acknowledges; }));
}

TEST_P(ServerContract, a_rewind_is_visible_and_its_repair_refuses_replicas) {
  start_pair(false);
  ASSERT_TRUE(succeeds(port(primary).set_semi_sync(lock, false, within())));
  insert(primary);
  ASSERT_TRUE(port(replica).catch_up(applied(primary), within()));
  const History before = sample(primary).logged;
  servers->run(primary, ByHand::reset_master);
  EXPECT_TRUE(mysql::first_lost(before, sample(primary).logged));
  ASSERT_TRUE(
      succeeds(port(primary).repair_history(lock, {.replicated = {}, .rewound = true}, first_record, within())));
  EXPECT_TRUE(fails_with(mysql::errc::diverged, port(replica).follow(
                                                    lock, Servers::name(primary), [] { return false; }, within())));
}

/// This is why the primary record counts rewinds.
TEST_P(ServerContract, an_empty_replica_does_not_notice_a_rewind) {
  start_primary();
  const int before = insert(primary);
  servers->run(primary, ByHand::reset_master);
  const int after = insert(primary);
  start(replica);
  follow(replica, primary, false);
  EXPECT_EQ(applied(replica), applied(primary));
  EXPECT_TRUE(servers->shows(replica, after));
  EXPECT_FALSE(servers->shows(replica, before));
}

}  // namespace
}  // namespace systole::contract
