// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the decisions of the monitor, from facts about the server to a verdict.
#include "agents/mysql/policy/judge.hpp"

#include <gtest/gtest.h>

#include <functional>
#include <vector>

namespace systole::mysql {
namespace {

Facts replica() {
  Facts facts;
  facts.variables = Variables{};
  facts.replication_known = true;
  facts.replication = Replication{.host = "n1", .port = 3306, .io = IoThread::running, .sql_running = true};
  facts.replication->behind_s = 0;
  facts.primary_host = "n1";
  facts.primary_port = 3306;
  return facts;
}

Facts primary() {
  Facts facts = replica();
  facts.variables->read_only = false;
  facts.replication.reset();
  facts.primary_host.clear();
  return facts;
}

struct Case {
  const char* name;
  Facts facts;
  int code;
  bool readable;
  Repair repair;
};

Facts changed(Facts facts, const std::function<void(Facts&)>& change) {
  change(facts);
  return facts;
}

/// Which role the server has.
std::vector<Case> roles() {
  return {
      {"nothing is known", Facts{}, 1, false, Repair::none},
      {"a healthy primary", primary(), 8, true, Repair::none},
      {"a healthy replica", replica(), 0, true, Repair::none},
      {"read_only could not be read: a failure, never a primary",
       changed(primary(), [](Facts& f) { f.variables.reset(); }), 1, false, Repair::none},
      {"the replication status of a read-only server could not be read",
       changed(replica(),
               [](Facts& f) {
                 f.replication_known = false;
                 f.replication.reset();
               }),
       1, false, Repair::none},
  };
}

/// Which replication threads have stopped, and whether they may be restarted.
std::vector<Case> repairs() {
  return {
      {"a replica whose primary is dead waits for its promotion",
       changed(replica(),
               [](Facts& f) {
                 f.replication->io = IoThread::connecting;
                 f.replication->io_errno = 2003;
               }),
       0, false, Repair::none},
      {"a receiver that was stopped", changed(replica(), [](Facts& f) { f.replication->io = IoThread::stopped; }), 0,
       false, Repair::start_io},
      {"an applier that was stopped", changed(replica(), [](Facts& f) { f.replication->sql_running = false; }), 0,
       false, Repair::start_sql},
      {"both stopped: a plain start would delete the relay log",
       changed(replica(),
               [](Facts& f) {
                 f.replication->io = IoThread::stopped;
                 f.replication->sql_running = false;
               }),
       0, false, Repair::follow},
      {"by file and position: a receiver would begin at a wrong place",
       changed(replica(),
               [](Facts& f) {
                 f.replication->io = IoThread::stopped;
                 f.replication->by_gtid = false;
               }),
       0, false, Repair::follow},
      {"a receiver whose login is refused: the password may be another one by now",
       changed(replica(),
               [](Facts& f) {
                 f.replication->io = IoThread::connecting;
                 f.replication->io_errno = 1045;
               }),
       0, false, Repair::follow},
      {"the wrong primary", changed(replica(), [](Facts& f) { f.replication->host = "n3"; }), 0, true, Repair::follow},
      {"the right host, the wrong port", changed(replica(), [](Facts& f) { f.replication->port = 3307; }), 0, true,
       Repair::follow},
  };
}

/// Whether the replica may be promoted or used for reading.
std::vector<Case> suitability() {
  return {
      {"an applier that failed cannot be promoted and is not started again",
       changed(replica(),
               [](Facts& f) {
                 f.replication->sql_running = false;
                 f.replication->sql_errno = 1950;
               }),
       0, false, Repair::none},
      {"an unreadable relay log is fetched again",
       changed(replica(),
               [](Facts& f) {
                 f.replication->sql_running = false;
                 f.replication->sql_errno = 13121;
               }),
       0, false, Repair::follow},
      {"a replica too far behind is not read", changed(replica(), [](Facts& f) { f.replication->behind_s = 61; }), 0,
       false, Repair::none},
      {"a replica at the bound", changed(replica(), [](Facts& f) { f.replication->behind_s = 60; }), 0, true,
       Repair::none},
      {"never a replica, no primary known",
       changed(replica(),
               [](Facts& f) {
                 f.replication.reset();
                 f.primary_host.clear();
               }),
       0, false, Repair::none},
      {"not yet a replica of the known primary", changed(replica(), [](Facts& f) { f.replication.reset(); }), 0, false,
       Repair::follow},
      {"a copy that is not whole",
       changed(replica(), [](Facts& f) { f.why_incomplete = "the replication filter replicate-do-db=demo"; }), 0, false,
       Repair::none},
      {"histories that differ",
       changed(replica(),
               [](Facts& f) {
                 f.replication->io = IoThread::stopped;
                 f.replication->io_errno = 1236;
                 f.replication->io_error =
                     "… it probably means that the slave has diverged due to executing extra errant transactions";
               }),
       0, false, Repair::start_io},
      {"another error 1236: the primary has purged its logs, our server is sound",
       changed(replica(),
               [](Facts& f) {
                 f.replication->io = IoThread::stopped;
                 f.replication->io_errno = 1236;
                 f.replication->io_error = "Could not find first log file name in binary log index file";
               }),
       0, false, Repair::start_io},
  };
}

/// With the parameter evict_outdated_slaves.
std::vector<Case> evictions() {
  const auto unknown_lag = [](const std::function<void(Facts&)>& change) {
    return changed(replica(), [&](Facts& f) {
      f.replication->behind_s.reset();
      change(f);
    });
  };
  return {
      {"behind the bound", changed(replica(), [](Facts& f) { f.replication->behind_s = 61; }), 5, false, Repair::none},
      {"at the bound", changed(replica(), [](Facts& f) { f.replication->behind_s = 60; }), 0, true, Repair::none},
      {"stopped by an error of the applier", unknown_lag([](Facts& f) {
         f.replication->sql_running = false;
         f.replication->sql_errno = 1062;
       }),
       5, false, Repair::none},
      {"stopped by an error of the receiver", unknown_lag([](Facts& f) {
         f.replication->io = IoThread::stopped;
         f.replication->io_errno = 1593;
       }),
       5, false, Repair::none},
      {"refused by the primary, which a rollback or a copy repairs", unknown_lag([](Facts& f) {
         f.replication->io = IoThread::stopped;
         f.replication->io_errno = 1236;
       }),
       0, false, Repair::start_io},
      {"looking for a dead primary", unknown_lag([](Facts& f) {
         f.replication->io = IoThread::connecting;
         f.replication->io_errno = 2003;
       }),
       0, false, Repair::none},
      {"stopped without an error", unknown_lag([](Facts& f) { f.replication->io = IoThread::stopped; }), 0, false,
       Repair::start_io},
      {"a primary", primary(), 8, true, Repair::none},
  };
}

TEST(Judge, names_an_incomplete_copy_that_does_not_replicate) {
  Facts facts = replica();
  facts.replication.reset();
  facts.why_incomplete = "it has lost a table";
  EXPECT_TRUE(judge(facts, {}).reason.ends_with(facts.why_incomplete));
}

TEST(Judge, restarts_a_converted_replica_that_logs_no_updates) {
  Facts facts = changed(replica(), [](Facts& f) { f.variables->logs_updates = false; });
  EXPECT_EQ(judge(facts, {.may_restart = true}).code, 1);
  EXPECT_EQ(judge(facts, {}).code, 0) << "a probe";
  facts.replication->by_gtid = false;
  EXPECT_EQ(judge(facts, {.may_restart = true}).repair, Repair::follow) << "first its position is converted";
  facts.replication->by_gtid = true;
  facts.replication->io = IoThread::connecting;
  EXPECT_EQ(judge(facts, {.may_restart = true}).code, 0) << "it may have to take over";
}

TEST(Judge, has_the_histories_compared_whatever_a_refusal_says) {
  for (const unsigned number : {1236U, 13114U}) {
    Facts facts = replica();
    facts.replication->io = IoThread::stopped;
    facts.replication->io_errno = number;
    EXPECT_TRUE(judge(facts, {}).may_have_diverged);
    facts.replication->sql_running = false;
    EXPECT_EQ(judge(facts, {}).repair, Repair::follow) << "which begins with the comparison";
  }
}

void check(const std::vector<Case>& cases, bool evict = false) {
  for (const Case& row : cases) {
    const Verdict verdict = judge(row.facts, {.max_slave_lag_s = 60, .evict_outdated = evict});
    EXPECT_EQ(verdict.code, row.code) << row.name;
    EXPECT_EQ(verdict.readable, row.readable) << row.name;
    EXPECT_EQ(static_cast<int>(verdict.repair), static_cast<int>(row.repair)) << row.name;
  }
}

TEST(Judge, calls_a_server_promoted_only_when_it_says_so_itself) {
  check(roles());
}
TEST(Judge, repairs_replication_without_endangering_what_was_received) {
  check(repairs());
}
TEST(Judge, lets_only_sound_replicas_be_read) {
  check(suitability());
}

TEST(Judge, evicts_outdated_replicas_on_request_except_promotion_candidates) {
  check(evictions(), true);
}

TEST(Judge, says_why_a_monitor_fails) {
  Facts mute{{.failure = Error{Errc::timeout, "connecting to /run/sock: no answer in time"}}};
  EXPECT_NE(judge(mute, {}).reason.find("no answer in time"), std::string::npos);
}

TEST(Judge, suspects_errant_transactions_after_certain_replication_errors) {
  const auto apart = [](const std::function<void(Replication&)>& change) {
    Facts facts = replica();
    change(*facts.replication);
    return judge(facts, {}).may_have_diverged;
  };
  EXPECT_FALSE(apart([](Replication&) {}));
  EXPECT_TRUE(apart([](Replication& r) { r.sql_errno = 1062; }));
  EXPECT_TRUE(apart([](Replication& r) { r.sql_errno = 1964; })) << "what another worker met was a number given away";
  EXPECT_FALSE(apart([](Replication& r) { r.io_errno = 2003; }));
  EXPECT_TRUE(apart([](Replication& r) { r.sql_errno = 1950; })) << "out of order: the number is given away here";
  EXPECT_TRUE(apart([](Replication& r) {
    r.io = IoThread::stopped;
    r.io_errno = 1236;
    r.io_error = "connecting slave requested to start from GTID 0-1-4, which is not in the master's binlog";
  }));
}

TEST(Judge, follows_again_if_a_failed_applier_has_no_receiver) {
  Facts facts = replica();
  facts.replication->sql_running = false;
  facts.replication->sql_errno = 1205;
  EXPECT_EQ(judge(facts, {}).repair, Repair::none);
  facts.replication->io = IoThread::stopped;
  EXPECT_EQ(judge(facts, {}).repair, Repair::follow);
}

}  // namespace
}  // namespace systole::mysql
