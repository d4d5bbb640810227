// SPDX-License-Identifier: GPL-2.0-or-later
// Which sessions are ended, and when. tests/cluster/sessions does the same with real servers.
#include "agents/mysql/policy/blockers.hpp"

#include <gtest/gtest.h>

#include "agents/mysql/binlog/errant.hpp"
#include "agents/mysql/protocol/failover_readiness.hpp"

namespace systole::mysql {
namespace {

using Ids = std::vector<SessionId>;

Ids ids_of(const std::vector<Session>& sessions) {
  Ids all;
  for (const Session& session : sessions) all.push_back(session.id);
  return all;
}

Session reader_of(SessionId id, const std::string& table, bool snapshot = false) {
  return {.id = id,
          .user = "reader",
          .host = "192.0.2.7:4711",
          .locks = {{.object = "TABLE app " + table, .type = "SHARED_READ"}},
          .reads_snapshot = snapshot};
}

Session applier_that(Session::State state) {
  return {.id = 1,
          .kind = Session::Kind::applier,
          .state = state,
          .locks = {{.object = "TABLE app t", .type = "SHARED_WRITE", .granted = state != Session::State::for_lock}},
          .works = true};
}

Ids ended_after_grace(const SeenSessions& seen) {
  Blockers blockers;
  EXPECT_EQ(ids_of(blockers.step(Time{} + 10s, seen, 1s)), Ids{});
  return ids_of(blockers.step(Time{} + 11s, seen, 1s));
}

TEST(Blockers, ends_the_lock_before_a_snapshot_of_that_table) {
  SeenSessions seen{.all = {applier_that(Session::State::for_lock), reader_of(5, "other"), reader_of(6, "t", true),
                            reader_of(7, "t")}};
  EXPECT_EQ(ended_after_grace(seen), Ids{7});
  seen.all.pop_back();
  EXPECT_EQ(ended_after_grace(seen), Ids{6});
  seen.all.pop_back();
  EXPECT_EQ(ended_after_grace(seen), Ids{});
}

TEST(Blockers, believes_the_cache_of_row_locks_unless_it_is_old) {
  SeenSessions seen{.all = {applier_that(Session::State::running), reader_of(5, "t"), reader_of(6, "t")}};
  EXPECT_EQ(ended_after_grace(seen), Ids{}) << "a long statement that waits for nothing";
  seen.row_waits = 1;
  seen.all[0].row_blockers = {6};
  EXPECT_EQ(ended_after_grace(seen), Ids{6});
  seen.all[0].row_blockers = {0};
  EXPECT_EQ(ended_after_grace(seen), Ids{}) << "a prepared transaction";
  seen.all[0].row_blockers = {99};
  EXPECT_EQ(ended_after_grace(seen), (Ids{5, 6}));
}

TEST(Blockers, finds_an_applier_that_a_prepared_transaction_stops) {
  SeenSessions seen{.all = {applier_that(Session::State::running)}, .row_waits = 1};
  seen.all[0].row_blockers = {0};
  Blockers blockers;
  const auto is_deadlocked_at = [&](Duration time, const char* replicated) {
    seen.replicated = replicated;
    blockers.step(Time{time}, seen, 1s);
    return blockers.is_deadlocked();
  };
  EXPECT_FALSE(is_deadlocked_at(100s, ""));
  EXPECT_FALSE(is_deadlocked_at(110s, "0-1-2")) << "it makes progress";
  EXPECT_TRUE(is_deadlocked_at(120s, "0-1-2"));
  seen.row_waits = 0;
  EXPECT_FALSE(is_deadlocked_at(130s, "0-1-2"));
}

TEST(Blockers, ends_the_agents_account_last_if_locks_are_unknown) {
  SeenSessions seen{
      .all = {applier_that(Session::State::for_lock), {.id = 4, .ours = true}, {.id = 5, .like_ours = true}, {.id = 6}},
      .shows_locks = false};
  EXPECT_EQ(ended_after_grace(seen), Ids{6});
  seen.all.pop_back();
  EXPECT_EQ(ended_after_grace(seen), Ids{5});
}

TEST(Blockers, never_ends_a_commit_of_the_primary) {
  SeenSessions seen{.all = {applier_that(Session::State::for_lock), reader_of(5, "t")}, .read_only = false};
  seen.all[1].state = Session::State::committing;
  EXPECT_EQ(ended_after_grace(seen), Ids{});
}

TEST(Blockers, short_locks_add_up_and_their_user_is_refused) {
  Blockers blockers;
  Time now = Time{} + 10s;
  Ids ended;
  for (SessionId id = 10; id < 15; ++id) {
    const SeenSessions seen{.all = {applier_that(Session::State::for_lock), reader_of(id, "t")}};
    blockers.step(now += 100ms, {}, 1s);
    blockers.step(now += 100ms, seen, 1s);
    for (const SessionId each : ids_of(blockers.step(now += 300ms, seen, 1s))) ended.push_back(each);
  }
  EXPECT_EQ(ended, (Ids{13, 14}));
  EXPECT_EQ(blockers.culprit(), "session 14 (reader@192.0.2.7)");
  EXPECT_EQ(blockers.barred(now), std::vector<std::string>{"reader"});
  blockers.step(now += 1min, {}, 1s);
  EXPECT_EQ(blockers.culprit(), "");
  EXPECT_TRUE(blockers.barred(now).empty());
}

TEST(Blockers, a_promotion_spares_snapshots_and_idle_clients) {
  const SeenSessions seen{
      .all = {reader_of(5, "t"), reader_of(6, "t", true), {.id = 7}, {.id = 8, .locks_rows = true}}};
  EXPECT_EQ(ids_of(in_the_way_of_writers(seen)), (Ids{5, 8}));
}

TEST(Blockers, frees_the_reserved_connection_and_the_extra_port) {
  SeenSessions seen{.all = {{.id = 5},
                            {.id = 6, .like_ours = true},
                            {.id = 7, .on_extra_port = true},
                            {.id = 8, .like_ours = true, .on_extra_port = true}},
                    .connections_max = 2,
                    .extra_connections_max = 4};
  EXPECT_EQ(ids_of(in_the_way_of_logins(seen)), Ids{});
  seen.connections_max = 1;
  seen.extra_connections_max = 3;
  EXPECT_EQ(ids_of(in_the_way_of_logins(seen)), (Ids{7, 5}));
}

TEST(Blockers, the_largest_pool_frees_the_reserved_connection) {
  SeenSessions seen{.all = {{.id = 10, .user = "blog"}}, .connections_max = 3};
  for (SessionId id = 1; id <= 3; ++id)
    seen.all.push_back({.id = id, .user = "pool", .locks = {{"TABLE shop t", "SHARED_READ"}}, .locks_rows = id > 1});
  EXPECT_EQ(ids_of(in_the_way_of_logins(seen)), Ids{1});
  for (Session& each : seen.all) each.state = each.user == "pool" ? Session::State::running : Session::State::idle;
  EXPECT_EQ(ids_of(in_the_way_of_logins(seen)), Ids{1});
}

TEST(Blockers, no_client_pays_for_those_that_never_log_in) {
  SeenSessions seen{.connections_max = 4};
  for (SessionId id = 1; id <= 5; ++id)
    seen.all.push_back({.id = id, .user = "pool", .state = id > 3 ? Session::State::logging_in : Session::State::idle});
  EXPECT_EQ(ids_of(in_the_way_of_logins(seen)), (Ids{4, 5}));
  EXPECT_EQ(ids_of(beyond_clients_share(seen)), Ids{});
}

TEST(Blockers, only_idle_clients_beyond_their_share_make_room) {
  SeenSessions seen{.read_only = false, .connections_max = 8};
  for (SessionId id = 1; id <= 6; ++id) seen.all.push_back({.id = id});
  EXPECT_EQ(ids_of(beyond_clients_share(seen)), Ids{});
  seen.all.push_back({.id = 20, .like_ours = true});
  EXPECT_EQ(ids_of(beyond_clients_share(seen)), Ids{6}) << "it may be left over from a power failure";
  seen.all.push_back({.id = 7, .locks_rows = true});
  seen.all.push_back({.id = 8, .state = Session::State::running});
  EXPECT_EQ(ids_of(beyond_clients_share(seen)), (Ids{6, 5, 4}));
  seen.all.push_back({.id = 9, .user = "admin"});
  EXPECT_EQ(ids_of(beyond_clients_share(seen)), (Ids{6, 5, 4, 3}));
  seen.connections_max = 1;
  for (Session& each : seen.all) each.locks_rows = each.user != "admin";
  EXPECT_EQ(ids_of(beyond_clients_share(seen)), Ids{});
  EXPECT_EQ(clients_share(151), 141U);
}

TEST(Blockers, only_the_largest_pool_makes_room) {
  SeenSessions seen{.all = {{.id = 10, .user = "shop"}, {.id = 11, .user = "shop"}}, .connections_max = 8};
  for (SessionId id = 1; id <= 6; ++id) seen.all.push_back({.id = id, .user = "pool", .locks_rows = true});
  EXPECT_EQ(ids_of(beyond_clients_share(seen)), Ids{});
  seen.all[2].locks_rows = false;
  for (const SessionId id : {2U, 3U})
    seen.all[id + 1] = {.id = id, .user = "pool", .locks = {{"TABLE shop t", "SHARED_READ"}}, .reads_snapshot = true};
  EXPECT_EQ(ids_of(beyond_clients_share(seen)), (Ids{1, 3}));
  seen.all[4].reads_snapshot = false;
  EXPECT_EQ(ids_of(beyond_clients_share(seen)), (Ids{1, 2})) << "3 has run LOCK TABLES";
}

TEST(Blockers, the_status_names_the_session_instead_of_guessing) {
  const Report report{.kind = Report::Kind::replica, .behind_s = 20, .held_up_by = "session 7 (a@b)"};
  ASSERT_EQ(parse_report(to_string(report)), report);
  const auto warnings = warnings_of({.record = {.primary = "n1", .in_sync = "n2"}, .reports = {{"n2", report}}}, "db");
  ASSERT_EQ(warnings.size(), 1U);
  EXPECT_NE(warnings[0].find("session 7 (a@b)"), std::string::npos);
}

TEST(Maintenance, is_recognized_however_it_is_written) {
  for (const char* const text : {"ANALYZE TABLE t", "/* drop */ analyze\ttables`t`", "# x\n-- y\nOptimize/**/Table t",
                                 "/*!50000REPAIR*/ TABLE t", "/*M!100000 ANALYZE */ TABLE t",
                                 "SET STATEMENT sql_mode='for' FOR ANALYZE TABLE t", "FLUSH PRIVILEGES"})
    EXPECT_TRUE(is_maintenance(text)) << text;
  for (const char* const text : {"", "ANALYZE", "ANALYZE DELETE FROM t", "/* ANALYZE TABLE */ DROP TABLE t",
                                 "SET STATEMENT x='FOR ANALYZE TABLE' FOR TRUNCATE TABLE t", "SET STATEMENT", "/*"})
    EXPECT_FALSE(is_maintenance(text)) << text;
  for (const std::string text : {"TRUNCATE `a`.`t` ", "ALTER TABLE `a`.`t` AUTO_INCREMENT = 3 "})
    EXPECT_TRUE(is_maintenance(text + std::string(was_empty_mark)) && !is_maintenance(text)) << text;
}

}  // namespace
}  // namespace systole::mysql
