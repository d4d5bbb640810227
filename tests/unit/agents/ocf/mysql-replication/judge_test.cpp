// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the decisions of the monitor, from facts and its memory to a verdict and the new memory.
#include "agents/ocf/mysql-replication/judge.hpp"

#include <gtest/gtest.h>

#include <functional>
#include <vector>

namespace systole::mysql_replication {
namespace {

using mysql::IoThread;

constexpr std::int64_t judged_at = 10'000'000;

Settings settings() {
  Settings all;
  all.max_lag = 10s;
  all.return_lag = 8s;
  return all;
}

Facts replica() {
  Facts facts{{.variables = mysql::Variables{.server_id = 2}, .replication_known = true}};
  facts.all_applied = true;
  facts.variables->replicated = *mysql::parse_gtids("0-1-9");
  facts.replication = Channel{.host = "n1", .port = 3306, .io = IoThread::running, .sql_running = true};
  facts.replication->behind_s = 0;
  facts.replication->received = facts.variables->applied();
  return facts;
}

Facts changed(Facts facts, const std::function<void(Facts&)>& change) {
  change(facts);
  return facts;
}

Facts stopped(unsigned io_errno, const char* text, IoThread io = IoThread::stopped) {
  return changed(replica(), [&](Facts& f) {
    f.replication->io = io;
    f.replication->io_errno = io_errno;
    f.replication->io_error = text;
    f.replication->behind_s.reset();
  });
}

Facts broken(unsigned sql_errno, IoThread io = IoThread::running) {
  return changed(replica(), [&](Facts& f) {
    f.replication->io = io;
    f.replication->sql_running = false;
    f.replication->sql_errno = sql_errno;
    f.replication->sql_error = "words";
    f.replication->behind_s.reset();
  });
}

/// Returns the memory of a replica that was up to date 5 s ago.
Memory fresh() {
  Memory memory;
  memory.fresh_ms = judged_at - 5000;
  return memory;
}

struct Case {
  const char* name;
  Facts facts;
  Condition condition;
  OcfCode code;
  ReaderVerdict readers;
  std::optional<int> score;
};

constexpr std::optional<int> no_score = std::nullopt;

void check(const std::vector<Case>& cases, const Settings& with, const Memory& memory = fresh()) {
  for (const Case& each : cases) {
    const Verdict verdict = judge(each.facts, memory, with, judged_at).verdict;
    EXPECT_EQ(to_string(verdict.condition), to_string(each.condition)) << each.name;
    EXPECT_EQ(verdict.code, each.code) << each.name;
    EXPECT_EQ(verdict.readers, each.readers) << each.name;
    EXPECT_EQ(verdict.score.kind == Score::Kind::value ? std::optional(verdict.score.points) : no_score, each.score)
        << each.name;
    EXPECT_EQ(verdict.reason.empty(), each.condition == Condition::primary ||
                                          each.condition == Condition::replicating ||
                                          each.condition == Condition::delayed)
        << each.name << ": " << verdict.reason;
  }
}

TEST(Judge, recognizes_the_servers_role) {
  using enum Condition;
  check({{"a good replica", replica(), replicating, OcfCode::ok, ReaderVerdict::read, 100},
         {"a primary",
          changed(replica(),
                  [](Facts& f) {
                    f.variables->read_only = false;
                    f.replication.reset();
                  }),
          primary, OcfCode::ok, ReaderVerdict::read, 1000},
         {"a primary whose former replication was left in place",
          changed(broken(0, IoThread::stopped), [](Facts& f) { f.variables->read_only = false; }), primary, OcfCode::ok,
          ReaderVerdict::read, 1000},
         {"a replica that is writable", changed(replica(), [](Facts& f) { f.variables->read_only = false; }),
          writable_replica, OcfCode::degraded, ReaderVerdict::read, 100},
         {"read-only, and follows no primary", changed(replica(), [](Facts& f) { f.replication.reset(); }),
          unconfigured, OcfCode::degraded, ReaderVerdict::leave, 10},
         {"a primary whose disk is full",
          changed(replica(),
                  [](Facts& f) {
                    f.variables->read_only = false;
                    f.replication.reset();
                    f.waits_for_space = true;
                  }),
          no_space, OcfCode::degraded, ReaderVerdict::read, 1000}},
        settings());
}

TEST(Judge, of_two_writable_servers_accepts_only_the_former_primary) {
  const Facts facts = changed(broken(0, IoThread::stopped), [](Facts& f) { f.variables->read_only = false; });
  Memory memory;
  memory.other_writes = true;
  EXPECT_EQ(judge(facts, memory, settings(), judged_at).verdict.condition, Condition::writable_replica);
  EXPECT_EQ(judge(facts, memory, settings(), judged_at).verdict.writable, std::optional(false));
  memory.reported_writable = "1";
  EXPECT_EQ(judge(facts, memory, settings(), judged_at).verdict.condition, Condition::primary);
  memory.reported_writable = "0";
  memory.other_writes = false;  // the other server is read-only or gone
  EXPECT_EQ(judge(facts, memory, settings(), judged_at).verdict.condition, Condition::primary);
}

TEST(Judge, makes_no_primary_of_a_server_whose_replication_is_unknown) {
  const Facts facts = changed(replica(), [](Facts& f) {
    f.variables->read_only = f.replication_known = false;
    f.replication.reset();
    f.failure = Error{Errc::timeout, "words"};
  });
  EXPECT_EQ(judge(facts, {.reported_writable = "0"}, settings(), judged_at).verdict.writable, std::optional(false));
  EXPECT_EQ(judge(facts, {.reported_writable = "1"}, settings(), judged_at).verdict.writable, std::optional(true));
}

TEST(Judge, one_failed_question_admits_no_second_writer) {
  Memory memory{.asked_peer_ms = 0, .other_writes = true, .condition = "writable replica"};
  note_question(memory, Errc::timeout, settings(), 1);
  note_question(memory, sql::no_free_connection, settings(), 600'000);
  EXPECT_TRUE(memory.other_writes);
  note_question(memory, Errc::timeout, settings(), 1'200'000);
  EXPECT_FALSE(memory.other_writes);
}

TEST(Judge, calls_only_a_server_writable_that_said_so) {
  for (const Errc code : {Errc::not_connected, Errc::timeout, sql::no_free_connection, Errc::permission}) {
    const Facts facts{{.failure = Error{code, "words"}}};
    EXPECT_NE(judge(facts, {}, settings(), judged_at).verdict.writable, std::optional(true));
  }
  EXPECT_EQ(judge(changed(replica(), [](Facts& f) { f.variables->read_only = false; }), {}, settings(), judged_at)
                .verdict.writable,
            std::optional(false));
}

TEST(Judge, does_not_blame_the_replica_for_connection_errors) {
  using enum Condition;
  const auto connecting = IoThread::connecting;
  check({{"no primary", stopped(2003, "t", connecting), disconnected, OcfCode::ok, ReaderVerdict::read, 100},
         {"it gave up", stopped(2013, "t"), disconnected, OcfCode::ok, ReaderVerdict::read, 100},
         {"stopped by hand", stopped(0, ""), disconnected, OcfCode::ok, ReaderVerdict::read, 100},
         {"full primary", stopped(1040, "t", connecting), disconnected, OcfCode::ok, ReaderVerdict::read, 100},
         {"refused", stopped(1045, "t", connecting), disconnected, OcfCode::ok, ReaderVerdict::read, 100},
         {"same server_id", stopped(1593, "have equal MySQL server ids"), disconnected, OcfCode::ok,
          ReaderVerdict::read, 100},
         {"an unknown error", stopped(4999, "t"), disconnected, OcfCode::ok, ReaderVerdict::read, 100}},
        settings());
}

TEST(Judge, quarantines_doubtful_data) {
  using enum Condition;
  const auto row = [](const char* name, Facts facts, Condition condition = quarantined) {
    return Case{name, std::move(facts), condition, OcfCode::degraded, ReaderVerdict::leave, score_never};
  };
  check({row("duplicate row", broken(1062)), row("missing row", broken(1032)), row("out of order", broken(1950)),
         row("missing table", broken(1146)), row("an unknown error", broken(4999)),
         row("both stopped", broken(1062, IoThread::stopped)),
         row("diverged", stopped(1236, "not in the master's binlog")),
         row("purged", stopped(1236, "have been purged"), outdated)},
        settings());
  Memory errant = fresh();
  errant.errant = "9-2-1";
  check({row("a transaction that the primary never had", replica())}, settings(), errant);
}

TEST(Judge, keeps_the_readers_of_a_stopped_applier_with_correct_data) {
  using enum Condition;
  check({{"the applier", broken(0), applier_stopped, OcfCode::ok, ReaderVerdict::read, 5},
         {"both", broken(0, IoThread::stopped), applier_stopped, OcfCode::ok, ReaderVerdict::read, 5},
         {"the applier, while the primary is away", broken(0, IoThread::connecting), applier_stopped, OcfCode::ok,
          ReaderVerdict::read, 5},
         {"a lock wait", broken(1205), applier_stopped, OcfCode::degraded, ReaderVerdict::read, 5},
         {"a deadlock, both", broken(1213, IoThread::stopped), applier_stopped, OcfCode::degraded, ReaderVerdict::read,
          5},
         {"no room", broken(1114), applier_stopped, OcfCode::degraded, ReaderVerdict::read, 5},
         {"a damaged relay log", broken(1594), applier_stopped, OcfCode::degraded, ReaderVerdict::read, 5}},
        settings());
}

TEST(Judge, measures_lag_by_the_heartbeat_in_the_primarys_clock) {
  Settings with = settings();
  with.heartbeat = true;
  Memory memory;
  memory.offset_us = 3'000'000;  // the primary's clock is three seconds ahead
  Facts facts = replica();
  facts.wall_us = 100'000'000;
  facts.beat_us = 101'500'000;
  EXPECT_EQ(lag_of(facts, memory, true, judged_at), 1500);
  facts.beat_us = 104'000'000;  // the lag is never negative
  EXPECT_EQ(lag_of(facts, memory, true, judged_at), 0);
  facts.beat_us = 40'000'000;
  EXPECT_EQ(lag_of(facts, memory, true, judged_at), 63'000);
  facts.peer = Peer{.writable = true, .position = facts.variables->applied(), .errant = {}};
  EXPECT_EQ(lag_of(facts, memory, true, judged_at),
            0);  // the primary writes no heartbeat, but has nothing newer either
  facts.peer->position = *mysql::parse_gtids("0-1-10");
  EXPECT_EQ(lag_of(facts, memory, true, judged_at), 63'000);
}

TEST(Judge, without_a_heartbeat_uses_server_lag_then_elapsed_time) {
  Facts facts = replica();
  facts.replication->behind_s = 7;
  EXPECT_EQ(lag_of(facts, {}, false, judged_at), 7000);
  EXPECT_EQ(lag_of(stopped(2003, ""), fresh(), false, judged_at), 5000);
  EXPECT_EQ(lag_of(stopped(2003, ""), {}, false, judged_at), std::nullopt);
  EXPECT_EQ(judge(stopped(2003, ""), {}, settings(), judged_at).verdict.readers, ReaderVerdict::leave);
}

TEST(Judge, changes_at_most_once_per_dwell_when_lag_oscillates) {
  Memory memory;
  std::vector<std::int64_t> changes;
  for (std::int64_t at = 0; at < 300'000; at += 200) {
    Facts facts = replica();
    facts.replication->behind_s = at / 1000 % 4 == 0 ? 12 : 2;
    const bool before = memory.late;
    memory = judge(facts, memory, settings(), at).memory;
    if (memory.late != before) changes.push_back(at);
  }
  ASSERT_GT(changes.size(), 5U);
  for (std::size_t i = 1; i < changes.size(); ++i) EXPECT_GE(changes[i] - changes[i - 1], 10'000);
}

TEST(Judge, has_two_bounds_of_lag) {
  Memory memory;
  const auto late_at = [&](std::int64_t behind, std::int64_t at) {
    Facts facts = replica();
    facts.replication->behind_s = behind;
    const Judgement judged = judge(facts, memory, settings(), at);
    memory = judged.memory;
    return judged.verdict.condition == Condition::lagging;
  };
  EXPECT_FALSE(late_at(10, 0));
  EXPECT_TRUE(late_at(11, 1000));
  EXPECT_TRUE(late_at(9, 100'000));
  EXPECT_FALSE(late_at(8, 200'000));
  EXPECT_FALSE(late_at(10, 300'000));
}

TEST(Judge, of_a_delayed_replica_counts_from_its_delay_on) {
  Facts facts = replica();
  facts.replication->delay_s = 3600;
  facts.replication->behind_s = 3605;
  Settings with = settings();
  EXPECT_EQ(judge(facts, {}, with, judged_at).verdict.readers, ReaderVerdict::leave);
  EXPECT_EQ(judge(facts, {}, with, judged_at).verdict.score.points, score_never);
  EXPECT_EQ(judge(facts, {}, with, judged_at).verdict.code, OcfCode::ok);
  with.read_delayed = with.promote_delayed = true;
  EXPECT_EQ(judge(facts, {}, with, judged_at).verdict.readers, ReaderVerdict::read);
  EXPECT_EQ(judge(facts, {}, with, judged_at).verdict.score.points, score_replica);
  facts.replication->behind_s = 3611;
  EXPECT_EQ(judge(facts, {}, with, judged_at).verdict.readers, ReaderVerdict::late);
}

TEST(Judge, keeps_its_verdict_briefly_when_the_login_is_refused) {
  const Facts facts{{.failure = Error{Errc::permission, "words"}}};
  const Judgement first = judge(facts, fresh(), settings(), judged_at);
  EXPECT_EQ(first.verdict.readers, ReaderVerdict::as_it_was);
  EXPECT_EQ(first.verdict.score.kind, Score::Kind::as_it_was);
  EXPECT_FALSE(first.verdict.writable);
  EXPECT_EQ(judge(facts, first.memory, settings(), judged_at + 9'999).verdict.readers, ReaderVerdict::as_it_was);
  EXPECT_EQ(judge(facts, first.memory, settings(), judged_at + 10'000).verdict.readers, ReaderVerdict::late);
  EXPECT_EQ(judge(replica(), first.memory, settings(), judged_at + 10'000).memory.blind_since_ms, -1);
}

TEST(Judge, without_a_status_uses_the_age_of_the_last_one) {
  Facts facts = replica();
  facts.replication_known = false;
  facts.replication.reset();
  facts.failure = Error{Errc::timeout, "words"};
  facts.waits_for_space = true;
  const Verdict verdict = judge(facts, fresh(), settings(), judged_at).verdict;
  EXPECT_EQ(verdict.condition, Condition::no_space);
  EXPECT_EQ(verdict.readers, ReaderVerdict::as_it_was);
  EXPECT_EQ(verdict.code, OcfCode::degraded);
  EXPECT_EQ(judge(facts, fresh(), settings(), judged_at + 60'000).verdict.readers, ReaderVerdict::late);
  facts.waits_for_space = false;
  EXPECT_EQ(judge(facts, {}, settings(), judged_at).verdict.condition, Condition::hung);
}

TEST(Judge, knows_the_types_of_clusters) {
  Settings with = settings();
  with.type = ClusterType::read_only;
  EXPECT_EQ(judge(broken(1062), {}, with, judged_at).verdict.readers, ReaderVerdict::read);
  with.type = ClusterType::galera;
  EXPECT_EQ(judge(replica(), {}, with, judged_at).verdict.readers, ReaderVerdict::leave);
  const Verdict synced = judge(changed(replica(),
                                       [](Facts& f) {
                                         f.synced = true;
                                         f.variables->read_only = false;
                                       }),
                               {}, with, judged_at)
                             .verdict;
  EXPECT_EQ(synced.readers, ReaderVerdict::read);
  EXPECT_EQ(synced.writable, std::optional(true));
}

TEST(Judge, returns_the_configured_fault_code) {
  Settings with = settings();
  for (const OcfCode code : {OcfCode::ok, OcfCode::degraded, OcfCode::error}) {
    with.fault_code = code;
    EXPECT_EQ(judge(broken(1062), {}, with, judged_at).verdict.code, code);
    EXPECT_EQ(judge(Facts{}, {}, with, judged_at).verdict.code, code);
    EXPECT_EQ(judge(stopped(2003, ""), fresh(), with, judged_at).verdict.code, OcfCode::ok);
  }
}

TEST(Judge, suspects_a_duplicate_server_id_when_the_connection_flaps) {
  Memory memory = fresh();
  std::string reason;
  for (int i = 0; i < 5; ++i) {
    const Facts facts = i % 2 == 0 ? replica() : stopped(0, "", IoThread::connecting);
    Judgement judged = judge(facts, memory, settings(), judged_at + i * 2000);
    memory = std::move(judged.memory);
    reason = judged.verdict.reason;
    EXPECT_EQ(judged.verdict.code, OcfCode::ok);
    EXPECT_EQ(reason.find("server_id 2") != std::string::npos, i == 4) << i;
  }
  memory = judge(replica(), memory, settings(), judged_at + 100'000).memory;
  EXPECT_EQ(memory.flips, 0);
}

TEST(Judge, penalizes_missing_acknowledgements_only_where_semi_sync_is_expected) {
  Facts facts = replica();
  facts.acknowledges = false;
  EXPECT_EQ(judge(facts, {}, settings(), judged_at).verdict.score.points, score_replica);
  Settings with = settings();
  with.semi_sync_expected = true;
  EXPECT_EQ(judge(facts, {}, with, judged_at).verdict.score.points, score_lagging);
  EXPECT_EQ(judge(facts, {}, with, judged_at).verdict.readers, ReaderVerdict::read);
}

}  // namespace
}  // namespace systole::mysql_replication
