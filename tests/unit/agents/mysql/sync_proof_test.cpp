// SPDX-License-Identifier: GPL-2.0-or-later
// Tests that everything which "in sync" relies on is checked at each sample, and what happens if a check fails.
#include "agents/mysql/protocol/facts.hpp"
#include "agents/mysql/protocol/failover_readiness.hpp"
#include "tests/golden/facts.hpp"
#include "tests/unit/agents/mysql/sync_story.hpp"

namespace systole::mysql {
namespace {

using namespace test;
using tests::has_facts;

class ProofStory : public Story {
 protected:
  static Reader ours(std::uint64_t id) { return {.id = id, .host = "10.0.0.2", .from_node = true}; }
  static Reader outsider(std::uint64_t id) { return {.id = id, .host = "10.0.0.9"}; }

  void lead_in_sync(bool majority = true) {
    begin("e=1 q=1 p=n1 s=n2", Durability::lossless, majority);
    replica_streams(1);
    server_ = {.answers = true, .writable = true, .source_on = true, .clients = 1, .readers = {ours(1)}};
    server_.logged = GtidList{{0, 7, 200}, {0, 8, 201}, {0, 9, 210}};
    server_.replicated = {{0, 7, 200}};
    run(1s);
  }
  void follow_in_sync() {
    begin("e=1 q=1 p=n2 s=n1");
    cluster_.reports["n2"] = {.kind = Report::Kind::primary, .epoch = 1, .sequence = 1};
    make_replica();
    server_.received = GtidList{{0, 9, 210}};
    run(1s);
  }
  /// Takes samples for a while, and carries out what the tests observe. Returns all effects.
  Effects run(Duration span) {
    Effects all;
    for (const Time end = now_ + span; now_ < end;) {
      std::size_t next = all.size();
      std::ranges::move(look(), std::back_inserter(all));
      for (; next < all.size(); ++next) {
        const SyncEffect effect = all[next];
        if (const auto* hold = std::get_if<HoldWrites>(&effect)) server_.holds_writes = hold->on;
        if (const auto* source = std::get_if<SetSource>(&effect)) server_.source_on = source->on;
        if (const auto* repair = std::get_if<RepairHistory>(&effect)) server_.replicated = repair->replicated;
        if (const auto* publish = std::get_if<Publish>(&effect)) report_ = *parse_report(to_string(publish->report));
        if (const auto* write = std::get_if<WriteRecord>(&effect))
          std::ranges::move(written(*write), std::back_inserter(all));
      }
    }
    return all;
  }
  bool leaves_sync_at_once() {
    const Effects out = run(300ms);
    return index_of<HoldWrites>(out) >= 0 && index_of<HoldWrites>(out) < index_of<WriteRecord>(out) &&
           cluster_.shared->in_sync.empty() && !server_.source_on && !server_.holds_writes;
  }

  Report report_;
};

TEST_F(ProofStory, a_second_acknowledging_reader_ends_sync_and_is_named) {
  lead_in_sync();
  server_.readers.push_back(outsider(2));
  server_.clients = 2;
  EXPECT_TRUE(leaves_sync_at_once());
  cluster_.reports["n2"].sequence = cluster_.shared->sequence;
  EXPECT_EQ(find<CommitBarrier>(run(30s)), nullptr);
  const DatabaseFacts facts{.record = *cluster_.shared, .reports = {{"n1", report_}, {"n2", cluster_.reports["n2"]}}};
  const Obstacle obstacle = obstacle_to_takeover(facts, "db", "n2").value();
  EXPECT_TRUE(has_facts(obstacle.advice, {"10.0.0.9", "rpl_semi_sync_slave_enabled=OFF"}));
  EXPECT_FALSE(obstacle.heals);
  server_.readers.pop_back();
  server_.clients = 1;
  EXPECT_NE(find<CommitBarrier>(run(10s)), nullptr);
  EXPECT_EQ(report_.outsiders, "");
}

TEST_F(ProofStory, a_proven_pair_is_idle_until_the_next_read) {
  lead_in_sync();
  run(3s);
  for (int round = 0; round < 20; ++round) {
    const Time until = coordinator_->idle_until(now_).value();
    EXPECT_LE(until - now_, 500ms);
    const bool has_read = find<ReadCluster>(look()) != nullptr;
    EXPECT_EQ(has_read, now_ >= until);
  }
  server_.alone += 1;
  look();
  EXPECT_FALSE(coordinator_->idle_until(now_));
}

TEST_F(ProofStory, an_outsider_in_the_replicas_place_ends_sync) {
  for (const auto& readers : {std::vector{outsider(2)}, std::vector{outsider(2), ours(3)}}) {
    lead_in_sync();
    server_.readers = readers;
    EXPECT_TRUE(leaves_sync_at_once()) << readers.size();
  }
}

TEST_F(ProofStory, a_reader_that_asks_for_semi_sync_late_is_noticed) {
  lead_in_sync();
  server_.readers.push_back(outsider(2));
  run(1s);
  server_.clients = 2;
  EXPECT_TRUE(leaves_sync_at_once());
  EXPECT_EQ(report_.outsiders, "10.0.0.9");
}

TEST_F(ProofStory, asynchronous_outsiders_and_reconnects_change_nothing) {
  lead_in_sync();
  for (const auto& readers : {std::vector{ours(1), outsider(2)}, std::vector{ours(1), outsider(3)},
                              std::vector{outsider(3), ours(4)}, std::vector{ours(4)}}) {
    server_.readers = readers;
    const Effects out = run(1s);
    EXPECT_EQ(find<HoldWrites>(out), nullptr);
    EXPECT_EQ(find<WriteRecord>(out), nullptr);
  }
}

TEST_F(ProofStory, a_replica_that_looks_like_an_outsider_gets_in_sync) {
  begin("e=1 q=0 p=n1 s=-");
  replica_streams(1);
  server_ = {.answers = true, .writable = true, .clients = 1, .readers = {outsider(1)}};
  ASSERT_NE(find<CommitBarrier>(run(1s)), nullptr);
  notify(BarrierEnded{true});
  ASSERT_NE(find<Confirm>(run(200ms)), nullptr);
  const Effects confirmed = notify(Confirmed{.in_sync = true, .readers = {ours(1)}});  // it only checks the account
  ASSERT_NE(find<WriteRecord>(confirmed), nullptr);
  written(*find<WriteRecord>(confirmed));
  EXPECT_EQ(find<WriteRecord>(run(10s)), nullptr);
  EXPECT_EQ(report_.outsiders, "");
}

/// The replica has the barrier, but may not have received yet what the outsider has acknowledged since.
TEST_F(ProofStory, a_replica_that_connects_after_the_barrier_needs_another_one) {
  begin("e=1 q=0 p=n1 s=-");
  replica_streams(1);
  server_ = {.answers = true, .writable = true, .clients = 1, .readers = {ours(1), outsider(2)}};
  ASSERT_NE(find<CommitBarrier>(run(2s)), nullptr);
  notify(BarrierEnded{true});
  ASSERT_NE(find<Confirm>(run(200ms)), nullptr);
  server_.readers = {ours(3)};
  EXPECT_EQ(find<WriteRecord>(notify(Confirmed{.in_sync = true, .readers = server_.readers})), nullptr);
  server_.source_on = false;
  ASSERT_NE(find<CommitBarrier>(run(5s)), nullptr);
  notify(BarrierEnded{true});
  EXPECT_NE(find<WriteRecord>(notify(Confirmed{.in_sync = true, .readers = {ours(3), outsider(4)}})), nullptr);
}

TEST_F(ProofStory, an_outsider_cannot_stand_in_for_a_disconnected_replica) {
  begin("e=1 q=0 p=n1 s=-");
  replica_streams(1);
  server_ = {.answers = true, .writable = true, .clients = 1, .readers = {ours(1)}};
  ASSERT_NE(find<CommitBarrier>(run(2s)), nullptr);
  notify(BarrierEnded{true});
  ASSERT_NE(find<Confirm>(run(200ms)), nullptr);
  EXPECT_EQ(find<WriteRecord>(notify(Confirmed{.in_sync = true, .readers = {outsider(2)}})), nullptr);
}

TEST_F(ProofStory, a_short_reconnect_does_not_ask_the_replica_to_leave) {
  lead_in_sync(false);
  server_.clients = 0;
  server_.readers.clear();
  run(500ms);
  EXPECT_FALSE(report_.stalled);
  run(1s);
  EXPECT_TRUE(report_.stalled);
}

TEST_F(ProofStory, a_source_turned_off_by_hand_proves_no_release) {
  lead_in_sync();
  cluster_.shared = with_in_sync(*cluster_.shared, "");  // perhaps only this node's daemon has it
  notify(WriteEnded{.wanted = find<WriteRecord>(notify(cluster_))->wanted, .outcome = Outcome::unknown});
  server_.source_on = false;
  const Effects out = look();
  ASSERT_NE(find<SetSource>(out), nullptr);
  EXPECT_TRUE(find<SetSource>(out)->on);
  EXPECT_EQ(find<KeepOwn>(out), nullptr);
}

TEST_F(ProofStory, a_failed_release_is_repeated_only_after_a_read) {
  lead_in_sync();
  server_.longest_wait = 2s;
  const Effects stalled = look();
  const auto* const release = find<WriteRecord>(stalled);
  ASSERT_NE(release, nullptr);
  EXPECT_EQ(find<WriteRecord>(notify(WriteEnded{.wanted = release->wanted, .outcome = Outcome::refused})), nullptr);
  EXPECT_NE(find<WriteRecord>(look()), nullptr);
}

TEST_F(ProofStory, without_a_majority_writes_wait_until_the_replica_leaves) {
  lead_in_sync(false);
  server_.clients = 2;
  run(200ms);
  server_.clients = 1;  // this outlasts its cause
  EXPECT_EQ(find<WriteRecord>(run(10s)), nullptr);
  EXPECT_TRUE(server_.holds_writes);
  const Report reported = report_;
  follow_in_sync();
  cluster_.reports["n2"] = reported;
  run(2s);
  EXPECT_EQ(cluster_.shared->in_sync, "");
}

TEST_F(ProofStory, a_new_helper_keeps_sync_unproven_of_the_last_one) {
  for (const bool demoted : {false, true}) {
    cluster_.reports.clear();
    lead_in_sync(false);
    ++server_.alone;
    run(200ms);
    const auto last = std::exchange(report_, {});
    begin("e=1 q=1 p=n1 s=n2", Durability::lossless, false);
    server_.writable = !demoted;
    server_.holds_writes = false;
    cluster_.reports.clear();
    cluster_.shared.reset();
    EXPECT_EQ(find<Publish>(run(2s)), nullptr) << "the notices cannot be read";
    cluster_.shared = own_;
    cluster_.reports["n1"] = last;
    run(2s);
    EXPECT_TRUE(says_unproven(report_, own_));
    EXPECT_EQ(server_.holds_writes, !demoted);
    cluster_.shared = with_in_sync(own_, "");
    replica_streams(1);
    cluster_.reports["n2"].sequence = cluster_.shared->sequence;
    run(2s);
    EXPECT_FALSE(report_.sync_unproven) << "the replica has given up its place";
    EXPECT_FALSE(server_.holds_writes);
  }
}

TEST_F(ProofStory, a_new_helper_ignores_sync_unproven_of_an_earlier_record) {
  cluster_.reports["n1"] = *parse_report("primary 1.0 sync-unproven");
  lead_in_sync();
  EXPECT_EQ(report_.kind, Report::Kind::primary);
  EXPECT_FALSE(report_.sync_unproven);
  EXPECT_EQ(cluster_.shared->in_sync, "n2");
}

TEST_F(ProofStory, commits_that_did_not_wait_end_sync) {
  for (const auto change : {+[](ServerView& s) { s.source_on = false; }, +[](ServerView& s) { ++s.lapses; },
                            +[](ServerView& s) { ++s.alone; }}) {
    lead_in_sync();
    change(server_);
    EXPECT_TRUE(leaves_sync_at_once());
  }
}

TEST_F(ProofStory, a_rewound_history_is_recorded_and_repaired) {
  for (const GtidList& after : {GtidList{}, GtidList{{0, 9, 500}}, GtidList{{0, 7, 200}, {0, 8, 201}, {0, 9, 5}}}) {
    lead_in_sync();
    server_.logged = after;
    const Effects out = run(1s);
    EXPECT_EQ(to_string(*cluster_.shared), "e=1 q=3 p=n1 s=- r=1");
    ASSERT_NE(find<RepairHistory>(out), nullptr);
    EXPECT_TRUE(find<RepairHistory>(out)->rewound);
    EXPECT_TRUE(server_.replicated.empty());
  }
}

TEST_F(ProofStory, a_closed_log_is_recorded_before_the_restart) {
  lead_in_sync();
  server_.log_closed = true;
  const Effects out = run(1s);
  EXPECT_EQ(to_string(*cluster_.shared), "e=1 q=3 p=n1 s=- r=1");
  EXPECT_LT(index_of<HoldWrites>(out), index_of<WriteRecord>(out));
  EXPECT_LT(index_of<WriteRecord>(out), index_of<KillServer>(out));

  lead_in_sync(false);
  server_.log_closed = true;
  EXPECT_EQ(find<KillServer>(run(5s)), nullptr) << "the replica still has its place";
  EXPECT_TRUE(report_.sync_unproven);
}

TEST_F(ProofStory, a_new_helper_notices_an_earlier_rewind) {
  begin("e=1 q=0 p=n1 s=-");
  server_ = {.answers = true, .writable = true, .logged = GtidList{{0, 9, 6}}, .replicated = {{0, 7, 200}}};
  run(1s);
  EXPECT_EQ(cluster_.shared->rewinds, 1U);
}

TEST_F(ProofStory, a_position_from_a_dump_is_set_back_without_copies) {
  lead_in_sync();
  server_.replicated = {{0, 3, 99'999}};
  run(1s);
  EXPECT_EQ(to_string(server_.replicated), "0-7-200");
  EXPECT_EQ(cluster_.shared->rewinds, 0U);
}

TEST_F(ProofStory, only_transactions_that_were_never_logged_need_copies) {
  lead_in_sync();
  const GtidSet loaded = *GtidSet::parse("aaaaaaaa-0000-0000-0000-000000000000:1-5");
  const GtidSet dumped = *GtidSet::parse("bbbbbbbb-0000-0000-0000-000000000000:1-5");
  server_.logged.set = loaded;
  run(1s);
  server_.purged = loaded;
  run(1s);
  EXPECT_EQ(cluster_.shared->rewinds, 0U);
  server_.purged = server_.logged.set = loaded.with(dumped);
  run(1s);
  EXPECT_EQ(cluster_.shared->rewinds, 1U);
}

TEST_F(ProofStory, a_replica_that_discarded_received_transactions_leaves_sync) {
  follow_in_sync();
  cluster_.members = {"n1"};  // even though its primary is gone
  run(2s);
  ASSERT_EQ(cluster_.shared->in_sync, "n1");
  server_.received = GtidList{{0, 9, 205}};
  run(200ms);
  EXPECT_EQ(cluster_.shared->in_sync, "");
}

TEST_F(ProofStory, a_delayed_replica_leaves_sync_and_is_not_invited) {
  follow_in_sync();
  server_.delays = true;
  run(200ms);
  EXPECT_EQ(cluster_.shared->in_sync, "");
  EXPECT_FALSE(report_.streams);
}

TEST_F(ProofStory, the_source_of_a_replica_is_turned_off) {
  follow_in_sync();
  server_.source_on = true;
  run(100ms);
  EXPECT_FALSE(server_.source_on);
}

TEST_F(ProofStory, an_invitation_outlasts_the_restart_that_it_causes) {
  begin("e=1 q=0 p=n1 s=-", Durability::lossless, true, 3);
  replica_streams(1);
  server_ = {.answers = true, .writable = true};
  run(2s);
  cluster_.members.emplace_back("n3");
  cluster_.reports["n3"] = cluster_.reports["n2"];
  cluster_.reports["n2"].streams = false;
  run(5s);
  EXPECT_EQ(report_.invites, "n2");
  run(10s);
  EXPECT_EQ(report_.invites, "n3") << "n2 has not returned";
  cluster_.reports["n3"].streams = false;
  server_.clients = 1;
  look(2s);
  run(60s);
  EXPECT_EQ(report_.invites, "n3") << "no other replica is better";
}

TEST_F(ProofStory, an_invited_replica_does_not_interrupt_its_reconnect) {
  begin("e=1 q=0 p=n2 s=-");
  cluster_.reports["n2"] = {.kind = Report::Kind::primary, .invites = "n1", .epoch = 1};
  server_ = {.answers = true};
  EXPECT_EQ(find<Acknowledge>(run(5s)), nullptr);
  server_.streams = server_.flushes = true;
  EXPECT_NE(find<Acknowledge>(run(2s)), nullptr);
}

TEST(Proof, a_replica_that_missed_a_rewind_is_not_promoted) {
  PromotionFacts now{.self = "n1", .own = *parse_record("e=3 q=1 p=n2 s=n1"), .majority = true};
  now.shared = with_rewind(now.own);
  EXPECT_EQ(parse_record(to_string(*now.shared)), now.shared);
  EXPECT_FALSE(may_promote(now).granted());
  EXPECT_EQ(promotion_score(now), std::nullopt);
  now.own = *now.shared;
  EXPECT_EQ(may_promote(now).next.rewinds, 1U);
  now.other.sync_unproven = true;
  EXPECT_FALSE(may_promote(now).granted());
}

TEST(Proof, a_rewind_outlasts_a_release_at_the_same_time) {
  const Record record = *parse_record("e=3 q=1 p=n1 s=n2");
  EXPECT_TRUE(is_newer(with_rewind(record), with_in_sync(record, "")));
}

TEST(Proof, a_crashed_primary_yields_or_replaces_its_replicas_data) {
  const Record record = *parse_record("e=3 q=1 p=n1 s=n2");
  const PromotionFacts now{
      .self = "n1", .shared = record, .own = record, .why_incomplete = "shop.old (MyISAM)", .majority = true};
  EXPECT_LT(promotion_score(now).value(), score_replica);
  ASSERT_TRUE(may_promote(now).granted());
  EXPECT_TRUE(missed_rewind(record, may_promote(now).next, "n2"));
}

TEST(Proof, tables_outside_crash_recovery_are_named_with_the_cure) {
  const Report report{.kind = Report::Kind::replica, .uncovered = "shop.old (MyISAM), shop.cache (MEMORY)"};
  const auto warnings = warnings_of({.reports = {{"n2", *parse_report(to_string(report))}}}, "db");
  ASSERT_EQ(warnings.size(), 1U);
  EXPECT_TRUE(has_facts(warnings[0], {"shop.old (MyISAM), shop.cache (MEMORY)", "ENGINE=InnoDB"}));
}

TEST(Proof, a_gap_is_a_missing_number_within_one_domain) {
  const GtidList position{{0, 7, 10}};
  EXPECT_FALSE(first_after_gap(position, {{0, 7, 9}, {0, 7, 10}, {0, 8, 11}, {5, 8, 40}, {0, 8, 12}}));
  EXPECT_EQ(first_after_gap(position, {{0, 7, 12}}), (Gtid{0, 7, 12}));
  EXPECT_EQ(first_after_gap(position, {{0, 7, 11}, {5, 8, 40}, {5, 8, 42}}), (Gtid{5, 8, 42}));
}

}  // namespace
}  // namespace systole::mysql
