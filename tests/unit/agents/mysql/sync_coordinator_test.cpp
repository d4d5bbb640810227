// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the decisions of the resident helper.
#include "tests/unit/agents/mysql/sync_story.hpp"

namespace systole::mysql {
namespace {

using namespace test;

TEST_F(Story, a_replica_is_recorded_only_after_barrier_and_confirmation) {
  begin("e=1 q=0 p=n1 s=-");
  make_primary();
  replica_streams(1);
  EXPECT_EQ(find<SetSource>(look(1s)), nullptr);  // first, the replica is invited to acknowledge
  server_.clients = 1;
  const Effects joining = look();
  ASSERT_NE(find<SetSource>(joining), nullptr);
  EXPECT_TRUE(find<SetSource>(joining)->on);
  EXPECT_LT(index_of<SetSource>(joining), index_of<CommitBarrier>(joining));
  EXPECT_EQ(find<WriteRecord>(joining), nullptr);
  server_.source_on = true;
  EXPECT_EQ(find<WriteRecord>(notify(BarrierEnded{true})), nullptr);
  const Effects back = look();
  ASSERT_NE(find<Confirm>(back), nullptr);
  EXPECT_EQ(find<Confirm>(back)->node, "n2");
  EXPECT_EQ(find<WriteRecord>(back), nullptr);
  const Effects confirmed = notify(Confirmed{true});
  ASSERT_NE(find<WriteRecord>(confirmed), nullptr);
  EXPECT_EQ(to_string(find<WriteRecord>(confirmed)->wanted), "e=1 q=1 p=n1 s=n2");
  EXPECT_TRUE(find<WriteRecord>(confirmed)->own_first);
  EXPECT_EQ(coordinator_->state(), SyncState::sync);
}

TEST_F(Story, an_unknown_write_of_a_new_replica_counts_as_written) {
  begin("e=1 q=0 p=n1 s=-");
  make_primary();
  replica_streams(1);
  look(1s);
  server_.clients = 1;
  look();
  server_.source_on = true;
  notify(BarrierEnded{true});
  look();
  notify(Confirmed{true});
  notify(WriteEnded{.wanted = coordinator_->record(), .outcome = Outcome::unknown});
  EXPECT_EQ(coordinator_->state(), SyncState::sync);
  server_.source_on = true;
  EXPECT_EQ(find<SetSource>(look()), nullptr);
}

TEST_F(Story, a_late_barrier_aborts_the_attempt_and_delays_the_next) {
  begin("e=1 q=0 p=n1 s=-");
  make_primary();
  replica_streams(1);
  look(1s);
  server_.clients = 1;
  look();
  server_.source_on = true;
  const Effects late = notify(BarrierEnded{false});
  ASSERT_NE(find<SetSource>(late), nullptr);
  EXPECT_FALSE(find<SetSource>(late)->on);
  server_.source_on = false;
  EXPECT_EQ(find<CommitBarrier>(look(500ms)), nullptr);
  EXPECT_NE(find<CommitBarrier>(look(600ms)), nullptr);
}

TEST_F(Story, a_slow_replica_is_polled_until_the_attempt_times_out) {
  begin("e=1 q=0 p=n1 s=-");
  make_primary();
  replica_streams(1);
  look(1s);
  server_.clients = 1;
  look();
  server_.source_on = true;
  notify(BarrierEnded{true});
  for (int i = 0; i < 90; ++i) {
    EXPECT_NE(find<Confirm>(look()), nullptr);
    EXPECT_EQ(find<SetSource>(notify(Confirmed{false})), nullptr);
  }
  look(2s);
  const Effects out = notify(Confirmed{.in_sync = false, .why_not = "access denied"});
  EXPECT_NE(find<Say>(out)->text.find("access denied"), std::string::npos);
  ASSERT_NE(find<SetSource>(out), nullptr);
  EXPECT_FALSE(find<SetSource>(out)->on);
}

TEST_F(Story, two_acknowledging_replicas_are_one_too_many) {
  begin("e=1 q=0 p=n1 s=-");
  make_primary();
  replica_streams(1);
  look(1s);
  server_.clients = 2;
  EXPECT_EQ(find<CommitBarrier>(look()), nullptr);
}

TEST_F(Story, a_commit_that_is_acknowledged_in_time_changes_nothing) {
  begin("e=1 q=1 p=n1 s=n2");
  make_primary();
  server_ = {.alive = true, .answers = true, .writable = true, .source_on = true, .clients = 1, .longest_wait = 900ms};
  for (int i = 0; i < 100; ++i) EXPECT_EQ(find<WriteRecord>(look()), nullptr);
  EXPECT_EQ(coordinator_->state(), SyncState::sync);
}

TEST_F(Story, a_superseded_primary_is_killed_immediately) {
  begin("e=1 q=1 p=n1 s=n2");
  make_primary();
  server_ = {.alive = true, .answers = true, .writable = true, .source_on = true, .clients = 1};
  look();
  cluster_.shared = parse_record("e=2 q=0 p=n2 s=-");
  Effects out = look(1s);
  for (int i = 0; i < 20 && find<KillServer>(out) == nullptr; ++i) out = look();
  EXPECT_NE(find<KillServer>(out), nullptr);
  EXPECT_EQ(find<SetSource>(out), nullptr);
  EXPECT_EQ(coordinator_->state(), SyncState::outdated);
}

TEST_F(Story, an_old_record_does_not_kill_a_newly_promoted_server) {
  begin("e=1 q=1 p=n2 s=n1");
  make_replica();
  look();
  cluster_.shared = parse_record("e=2 q=0 p=n1 s=-");
  cluster_.own = *cluster_.shared;
  server_ = {.alive = true, .answers = true, .writable = true};
  for (int i = 0; i < 20; ++i) EXPECT_EQ(find<KillServer>(look()), nullptr);
  EXPECT_EQ(coordinator_->state(), SyncState::solo);
}

TEST_F(Story, a_dead_replica_leaves_sync_while_its_primary_runs) {
  begin("e=1 q=1 p=n2 s=n1");
  make_replica();
  cluster_.reports["n2"] = {.kind = Report::Kind::primary, .epoch = 1, .sequence = 1};
  look();
  server_ = {.alive = false};
  const Effects out = look();
  ASSERT_NE(find<WriteRecord>(out), nullptr);
  EXPECT_EQ(to_string(find<WriteRecord>(out)->wanted), "e=1 q=2 p=n2 s=-");
  EXPECT_TRUE(find<WriteRecord>(out)->own_first);
}

TEST_F(Story, a_failed_replica_stays_while_its_primary_may_be_dead) {
  for (const bool is_alive : {false, true}) {
    begin("e=1 q=1 p=n2 s=n1");
    cluster_.reports["n2"] = {.kind = Report::Kind::primary, .epoch = 1, .sequence = 1};
    server_ = {.alive = is_alive, .answers = is_alive, .applier_failed = is_alive, .primary_is_silent = true};
    for (int i = 0; i < 100; ++i) ASSERT_EQ(find<WriteRecord>(look()), nullptr);
    cluster_.reports["n2"].stalled = true;  // so only the link between the servers is cut
    EXPECT_NE(find<WriteRecord>(look(2s)), nullptr);
  }
}

TEST_F(Story, a_replica_whose_primary_is_gone_keeps_its_place) {
  begin("e=1 q=1 p=n2 s=n1");
  make_replica(false);
  cluster_.members = {"n1"};
  for (int i = 0; i < 100; ++i) EXPECT_EQ(find<WriteRecord>(look()), nullptr);
  server_ = {.alive = false};
  for (int i = 0; i < 100; ++i) EXPECT_EQ(find<WriteRecord>(look()), nullptr);
}

TEST_F(Story, a_disconnected_replica_leaves_sync_after_reconnecting_fails) {
  begin("e=1 q=1 p=n2 s=n1", Durability::lossless, false);
  make_replica();
  cluster_.reports["n2"] = {.kind = Report::Kind::primary, .stalled = true, .invites = "n1", .epoch = 1, .sequence = 1};
  look();
  make_replica(false);
  bool restarted = false;
  Effects out;
  for (int i = 0; i < 100 && find<WriteRecord>(out) == nullptr; ++i) {
    out = look();
    if (find<Acknowledge>(out) != nullptr) restarted = true;
    if (find<WriteRecord>(out) != nullptr) {
      EXPECT_TRUE(restarted);
    }
  }
  ASSERT_NE(find<WriteRecord>(out), nullptr);
  EXPECT_EQ(to_string(find<WriteRecord>(out)->wanted), "e=1 q=2 p=n2 s=-");
}

TEST_F(Story, a_streaming_replica_leaves_sync_if_its_primary_stays_stalled) {
  for (const bool stalled : {true, false}) {
    begin("e=1 q=1 p=n2 s=n1", Durability::lossless, false);
    make_replica();
    cluster_.reports["n2"] = {.kind = Report::Kind::primary, .stalled = stalled, .epoch = 1, .sequence = 1};
    const Time begun = now_;
    Effects out;
    for (int i = 0; i < 300 && find<WriteRecord>(out) == nullptr; ++i) out = look();
    ASSERT_EQ(find<WriteRecord>(out) != nullptr, stalled);
    if (!stalled) continue;
    EXPECT_EQ(to_string(find<WriteRecord>(out)->wanted), "e=1 q=2 p=n2 s=-");
    EXPECT_GE(now_ - begun, 2 * SyncRules{}.ack_timeout) << "an answer may be on its way";
  }
}

TEST_F(Story, only_the_invited_replica_acknowledges) {
  begin("e=1 q=0 p=n2 s=-");
  make_replica();
  cluster_.reports["n2"] = {.kind = Report::Kind::primary, .invites = "n3", .epoch = 1, .sequence = 0};
  look();
  const Effects off = look();
  ASSERT_NE(find<Acknowledge>(off), nullptr);
  EXPECT_FALSE(find<Acknowledge>(off)->on);
  server_.acknowledges = false;
  cluster_.reports["n2"].invites = "n1";
  look(1s);
  const Effects on = look();
  ASSERT_NE(find<Acknowledge>(on), nullptr);
  EXPECT_TRUE(find<Acknowledge>(on)->on);
}

TEST_F(Story, a_replaced_replica_loses_its_unused_permission) {
  for (const bool is_replaced : {false, true}) {
    begin(is_replaced ? "e=1 q=3 p=n2 s=n3" : "e=1 q=1 p=n2 s=n1", Durability::lossless, true, 3);
    server_ = {.alive = true, .answers = true, .will_acknowledge = true};
    server_.flushes = true;
    look();
    EXPECT_EQ(find<RevokeAckOnReconnect>(look()) != nullptr, is_replaced);
  }
}

TEST_F(Story, the_right_to_acknowledge_is_bound_to_one_connection) {
  begin("e=1 q=1 p=n2 s=n1");
  make_replica();
  server_.will_acknowledge = true;
  EXPECT_NE(find<RevokeAckOnReconnect>(look()), nullptr)
      << "a connection that the server makes by itself must not have it";
  server_.will_acknowledge = false;
  EXPECT_EQ(find<RevokeAckOnReconnect>(look()), nullptr);
  EXPECT_EQ(find<Acknowledge>(look(1s)), nullptr);
  // The connection broke, and the server opened a new one.
  server_.acknowledges = false;
  now_ += 100ms;
  Effects out = notify(server_);
  EXPECT_EQ(find<Acknowledge>(out), nullptr) << "by what the cluster said before the connection broke";
  ASSERT_NE(find<ReadCluster>(out), nullptr);
  out = notify(cluster_);
  for (int i = 0; i < 2 && find<Acknowledge>(out) == nullptr; ++i) out = look();
  ASSERT_NE(find<Acknowledge>(out), nullptr);
  EXPECT_TRUE(find<Acknowledge>(out)->on);
}

TEST_F(Story, with_two_databases_slow_cluster_reads_still_allow_acknowledging) {
  begin("e=1 q=0 p=n2 s=-");
  make_replica();
  server_.acknowledges = false;
  cluster_.reports["n2"] = {.kind = Report::Kind::primary, .invites = "n1", .epoch = 1, .sequence = 0};
  ASSERT_NE(find<ReadCluster>(notify(server_)), nullptr);
  const Time then = now_;
  now_ += 4s;
  const Effects fresh = notify(cluster_);
  ASSERT_NE(find<Acknowledge>(fresh), nullptr);
  EXPECT_LE(find<Acknowledge>(fresh)->until, then + 5s);
  ASSERT_NE(find<ReadCluster>(look(3s)), nullptr);
  now_ += 6s;
  EXPECT_EQ(find<Acknowledge>(notify(cluster_)), nullptr);
}

TEST_F(Story, with_three_databases_acknowledging_needs_a_fresh_cluster_read) {
  begin("e=1 q=0 p=n2 s=-", Durability::lossless, true, 3);
  make_replica();
  server_.acknowledges = false;
  cluster_.reports["n2"] = {.kind = Report::Kind::primary, .invites = "n1", .epoch = 1, .sequence = 0};
  const Effects asked = notify(server_);
  ASSERT_NE(find<ReadCluster>(asked), nullptr);
  const Time then = now_;
  now_ += 700ms;  // the answer took long
  EXPECT_EQ(find<Acknowledge>(notify(cluster_)), nullptr);
  ASSERT_NE(find<ReadCluster>(notify(server_)), nullptr);
  now_ += 50ms;
  const Effects fresh = notify(cluster_);
  ASSERT_NE(find<Acknowledge>(fresh), nullptr);
  EXPECT_GT(find<Acknowledge>(fresh)->until, then + 700ms);
  EXPECT_LE(find<Acknowledge>(fresh)->until, then + 1200ms);
}

TEST_F(Story, with_several_replicas_the_primary_waits_for_earlier_invitations) {
  begin("e=1 q=0 p=n1 s=-", Durability::lossless, true, 3);
  make_primary();
  look(2s);
  replica_streams(1);
  server_.clients = 1;
  Effects out;
  Duration waited{};
  for (; find<SetSource>(out) == nullptr && waited < 5s; waited += 100ms) out = look();
  EXPECT_GE(waited, 1s);
  EXPECT_LT(waited, 3s);
}

TEST_F(Story, a_lost_replicas_connection_is_closed_before_its_successor_joins) {
  begin("e=1 q=2 p=n1 s=-", Durability::lossless, true, 3);
  make_primary();
  replica_streams(1);
  server_.clients = 1;  // that of n3, whose machine is gone; n2 has not been invited yet
  EXPECT_NE(find<EndStreams>(look(1s)), nullptr);
  server_.clients = 0;
  EXPECT_EQ(find<EndStreams>(look()), nullptr);
  server_.clients = 1;  // that of n2
  Effects out;
  for (int i = 0; i < 50 && find<CommitBarrier>(out) == nullptr; ++i) {
    EXPECT_EQ(find<EndStreams>(out), nullptr);
    out = look();
  }
  EXPECT_NE(find<CommitBarrier>(out), nullptr);
}

TEST_F(Story, acknowledging_connections_are_closed_repeatedly_while_there_are_two) {
  begin("e=1 q=2 p=n1 s=-", Durability::lossless, true, 3);
  make_primary();
  replica_streams(1);
  look(1s);
  server_.clients = 2;
  int ended = 0;
  for (int i = 0; i < 50; ++i) {
    const Effects out = look();
    ended += find<EndStreams>(out) != nullptr ? 1 : 0;
    EXPECT_EQ(find<CommitBarrier>(out), nullptr);
  }
  EXPECT_GE(ended, 2);
  EXPECT_LE(ended, 6);
}

TEST_F(Story, no_commit_waits_for_a_replica_with_a_stale_report) {
  begin("e=1 q=2 p=n1 s=-");
  make_primary();
  replica_streams(1);
  cluster_.reports["n2"].sequence = 1;  // it was released because its machine is off, but is not lost yet
  server_.clients = 1;
  for (int i = 0; i < 5; ++i) EXPECT_EQ(find<CommitBarrier>(look(1s)), nullptr);
  replica_streams(1);
  EXPECT_NE(find<CommitBarrier>(look(5s)), nullptr);
}

TEST_F(Story, no_commit_waits_for_a_connection_from_before_the_invitation) {
  begin("e=1 q=2 p=n1 s=-");
  make_primary();
  server_.clients = 1;  // the replica's machine has lost power, and its server has connected again since
  look(1s);
  replica_streams(1);
  const Effects out = look(1s);
  EXPECT_NE(find<EndStreams>(out), nullptr);
  EXPECT_EQ(find<CommitBarrier>(out), nullptr);
  EXPECT_EQ(find<CommitBarrier>(look()), nullptr) << "the server may still count it";
  EXPECT_NE(find<CommitBarrier>(look(1s)), nullptr);
}

TEST_F(Story, of_two_databases_no_later_connection_is_ended) {
  begin("e=1 q=2 p=n1 s=-");
  make_primary();
  replica_streams(1);
  look(1s);
  server_.clients = 2;
  for (int i = 0; i < 50; ++i) EXPECT_EQ(find<EndStreams>(look()), nullptr);
}

TEST_F(Story, a_replica_flushes_before_and_while_it_acknowledges) {
  begin("e=1 q=0 p=n2 s=-");
  coordinator_.emplace(SyncRules{.self = "n1", .instances = 2}, own_, now_);
  make_replica();
  server_.acknowledges = server_.flushes = false;
  cluster_.reports["n2"] = {.kind = Report::Kind::primary, .epoch = 1, .sequence = 0};
  for (int i = 0; i < 20; ++i) EXPECT_EQ(find<Flush>(look()), nullptr) << "it still catches up";
  cluster_.reports["n2"].invites = "n1";
  for (int i = 0; i < 20; ++i) EXPECT_EQ(find<Acknowledge>(look()), nullptr) << "it does not flush yet";
  EXPECT_NE(find<Flush>(look()), nullptr);
  server_.flushes = true;
  EXPECT_NE(find<Acknowledge>(look()), nullptr);
  server_.acknowledges = true;
  cluster_.reports["n2"].invites = "";
  for (int i = 0; i < 20; ++i) EXPECT_EQ(find<Flush>(look()), nullptr) << "it still acknowledges";
  server_.acknowledges = false;
  const Effects out = look();
  ASSERT_NE(find<Flush>(out), nullptr);
  EXPECT_FALSE(find<Flush>(out)->on);
}

TEST_F(Story, a_weaker_durability_flushes_only_if_it_is_configured) {
  for (const bool is_configured : {false, true}) {
    begin("e=1 q=0 p=n2 s=-", Durability::crash_safe);
    coordinator_.emplace(
        SyncRules{.self = "n1", .durability = Durability::crash_safe, .instances = 2, .flushes = is_configured}, own_,
        now_);
    make_replica();
    server_.acknowledges = server_.flushes = false;
    cluster_.reports["n2"] = {.kind = Report::Kind::primary, .invites = "n1", .epoch = 1, .sequence = 0};
    bool flushes = false;
    for (int i = 0; i < 20; ++i) flushes = find<Flush>(look()) != nullptr || flushes;
    EXPECT_EQ(flushes, is_configured);
  }
}

TEST_F(Story, a_replica_flushes_lazily_only_while_it_is_uninvited) {
  begin("e=1 q=0 p=n2 s=-");
  make_replica();
  server_.acknowledges = server_.will_acknowledge = false;
  server_.unapplied = 9'999;
  cluster_.reports["n2"] = {.kind = Report::Kind::primary, .epoch = 1, .sequence = 0};
  const auto change = [&] {
    for (int i = 0; i < 20; ++i) look();
    const Effects out = look();
    EXPECT_FALSE(server_.flushes_lazily && find<Acknowledge>(out) != nullptr);
    return find<FlushLazily>(out) == nullptr ? std::nullopt : std::optional(find<FlushLazily>(out)->on);
  };
  EXPECT_EQ(change(), std::nullopt);
  server_.unapplied = 10'000;
  EXPECT_EQ(change(), true);
  server_.flushes_lazily = true;
  server_.unapplied = 1'000;
  EXPECT_EQ(change(), std::nullopt);
  cluster_.reports["n2"].invites = "n1";
  EXPECT_EQ(change(), false);
  cluster_.reports["n2"].invites = "";
  server_.streams = false;
  EXPECT_EQ(change(), false);
}

TEST_F(Story, repeatedly_late_barriers_suspend_the_invitation) {
  begin("e=1 q=0 p=n1 s=-");
  make_primary();
  replica_streams(1);
  look(1s);
  server_.clients = 1;
  Effects out;
  for (int attempt = 0; attempt < 3; ++attempt) {
    ASSERT_NE(find<CommitBarrier>(look(3s)), nullptr);
    out = notify(BarrierEnded{false});
  }
  ASSERT_NE(find<Publish>(out), nullptr);
  EXPECT_EQ(find<Publish>(out)->report.invites, "");
  EXPECT_NE(find<EndStreams>(look(5s)), nullptr) << "it is invited again";
  EXPECT_NE(find<CommitBarrier>(look(1s)), nullptr);
}

TEST_F(Story, a_replica_replaced_during_a_partition_no_longer_acknowledges) {
  begin("e=1 q=1 p=n2 s=n1");
  make_replica();
  look();
  server_.acknowledges = false;
  cluster_.shared = parse_record("e=1 q=3 p=n2 s=n3");
  for (int i = 0; i < 50; ++i) EXPECT_EQ(find<Acknowledge>(look()), nullptr);
  cluster_.shared.reset();
  for (int i = 0; i < 50; ++i) EXPECT_EQ(find<Acknowledge>(look()), nullptr);
}

TEST_F(Story, only_a_promotion_stores_this_nodes_first_record_locally) {
  begin("e=1 q=0 p=n1 s=-");
  coordinator_.emplace(SyncRules{.self = "n1", .instances = 2}, Record{}, now_);
  cluster_.own = Record{};
  cluster_.shared = parse_record("e=1 q=0 p=n1 s=-");
  make_replica();
  for (int i = 0; i < 50; ++i) EXPECT_EQ(find<KeepOwn>(look()), nullptr);
}

TEST_F(Story, the_primary_announces_its_record_before_acknowledging_alone) {
  begin("e=1 q=2 p=n1 s=-");
  make_primary();
  server_.source_on = true;
  const Effects out = look();
  ASSERT_NE(find<SetSource>(out), nullptr);
  EXPECT_FALSE(find<SetSource>(out)->on);
  ASSERT_TRUE(find<SetSource>(out)->first);
  EXPECT_EQ(find<SetSource>(out)->first->sequence, 2U);
}

TEST_F(Story, a_lagging_replica_reports_coarse_lag_and_is_not_invited) {
  begin("e=1 q=0 p=n2 s=-");
  make_replica();
  look();
  std::vector<unsigned> reported;
  for (const unsigned behind : {5, 9, 10, 11, 15, 19, 20, 39, 45, 30, 12, 8, 6, 5, 4, 8}) {
    server_.behind = std::chrono::seconds(behind);
    const Effects out = look();
    if (const auto* const publish = find<Publish>(out)) reported.push_back(publish->report.behind_s);
  }
  EXPECT_EQ(reported, (std::vector<unsigned>{10, 20, 40, 20, 10, 0}));
  begin("e=1 q=0 p=n1 s=-");
  make_primary();
  replica_streams(1);
  cluster_.reports["n2"].behind_s = 10;
  server_.clients = 1;
  for (int i = 0; i < 50; ++i) EXPECT_EQ(find<SetSource>(look()), nullptr);
  cluster_.reports["n2"].behind_s = 0;
  bool invited = false;
  for (int i = 0; i < 50; ++i) invited = invited || find<SetSource>(look()) != nullptr;
  EXPECT_TRUE(invited);
}

TEST_F(Story, a_crashed_replica_is_invited_after_its_comparison) {
  begin("e=1 q=0 p=n1 s=-");
  make_primary();
  replica_streams(1);
  server_.clients = 1;
  cluster_.reports["n2"].checks.data.unproven = std::string(after_crash) + ",shop.orders";
  for (int i = 0; i < 50; ++i) EXPECT_EQ(find<SetSource>(look()), nullptr);
  cluster_.reports["n2"].checks.data.unproven = "shop.orders";
  bool invited = false;
  for (int i = 0; i < 50; ++i) invited = invited || find<SetSource>(look()) != nullptr;
  EXPECT_TRUE(invited);
}

TEST_F(Story, the_local_copy_repairs_an_older_cluster_record) {
  begin("e=3 q=0 p=n2 s=-");
  cluster_.shared = parse_record("e=2 q=5 p=n1 s=n2");
  make_replica();
  const Effects out = look(1s);
  ASSERT_NE(find<WriteRecord>(out), nullptr);
  EXPECT_EQ(to_string(find<WriteRecord>(out)->from), "e=2 q=5 p=n1 s=n2");
  EXPECT_EQ(to_string(find<WriteRecord>(out)->wanted), "e=3 q=0 p=n2 s=-");
}

TEST_F(Story, commits_that_were_acknowledged_alone_are_told_loudly) {
  begin("e=1 q=1 p=n1 s=n2");
  server_ = {.alive = true, .answers = true, .writable = true, .source_on = true, .clients = 1, .alone = 4};
  look();
  look();
  server_.alone = 5;
  const Effects out = look();
  ASSERT_NE(find<Say>(out), nullptr);
  EXPECT_EQ(find<Say>(out)->level, Say::Level::error);
  EXPECT_NE(find<Say>(out)->text.find("1 commits"), std::string::npos);
}

TEST_F(Story, a_primary_without_a_record_writes_the_first_one) {
  begin("");
  server_ = {.alive = true, .answers = true, .writable = true};
  const Effects out = look();
  ASSERT_NE(find<WriteRecord>(out), nullptr);
  EXPECT_EQ(to_string(find<WriteRecord>(out)->wanted), "e=1 q=0 p=n1 s=-");
}

TEST_F(Story, an_operators_override_counts_only_for_its_record) {
  begin("e=1 q=1 p=n1 s=n2", Durability::lossless, false);
  make_primary();
  server_ = {.alive = true, .answers = true, .writable = true, .source_on = true, .longest_wait = 1100ms};
  cluster_.members = {"n1"};
  look(1s);
  notify(OperatorConfirmation{parse_record("e=1 q=0 p=n1 s=n2").value()});
  for (int i = 0; i < 30; ++i) EXPECT_EQ(find<WriteRecord>(look()), nullptr);
  Effects out = notify(OperatorConfirmation{coordinator_->record()});
  for (int i = 0; i < 30 && find<WriteRecord>(out) == nullptr; ++i) out = look();
  EXPECT_NE(find<WriteRecord>(out), nullptr);
}

}  // namespace
}  // namespace systole::mysql
