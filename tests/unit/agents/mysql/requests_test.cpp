// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/requests.hpp"

#include <gtest/gtest.h>

#include "agents/mysql/policy/filed_request.hpp"

namespace systole::mysql {
namespace {

class AdminRequests : public testing::Test {
 protected:
  using Stage = AdminRequest::Stage;

  /// Takes a step with this record and these reports. "": the node reports nothing.
  Stage step(const char* record, const char* n1, const char* n2) {
    facts.database = {.record = parse_record(record).value()};
    for (const auto& [node, text] : {std::pair{"n1", n1}, {"n2", n2}})
      if (const auto report = parse_report(text)) facts.database.reports[node] = *report;
    for (auto& [node, report] : facts.database.reports)
      if (report.checks.examined_for.empty()) report.checks.examined_for = request.by;
    request = next_step(request, facts);
    EXPECT_EQ(parse_admin_request(to_string(request)), request);
    return request.stage;
  }
  Stage step_while_healthy() { return step(before, "primary 3.1 pid=1", "replica 3.1 streams pid=2"); }
  void advance_to(Stage stage) {
    for (int steps = 0; steps < 3 && request.stage != stage; ++steps) step_while_healthy();
    ASSERT_EQ(request.stage, stage) << request.why;
  }

  static constexpr const char *before = "e=3 q=1 p=n1 s=n2", *after = "e=4 q=1 p=n2 s=n1";
  AdminRequest request{.by = "root@n2:7", .epoch = 3, .since_s = 1000};
  RequestFacts facts{.self = "n1", .database = {}, .now_s = 1000};
};

TEST_F(AdminRequests, switch_only_after_the_check_has_passed) {
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::checking));
  EXPECT_EQ(step_while_healthy(), Stage::checking);
  facts.objection = "";
  EXPECT_EQ(step(before, "primary 3.1", "replica 3.1 streams unproven=shop.orders"), Stage::checking);
  EXPECT_EQ(step_while_healthy(), Stage::switching);
  EXPECT_EQ(request.node, "n2");
  EXPECT_EQ(step("e=4 q=0 p=n2 s=-", "replica 3.1", "replica 4.0"), Stage::switching) << "n2 is not writable yet";
  EXPECT_EQ(step("e=4 q=0 p=n2 s=-", "replica 3.1", "primary 4.0"), Stage::done);
}

TEST_F(AdminRequests, fail_at_once_for_tables_that_cannot_be_compared) {
  using Kind = AdminRequest::Kind;
  const AdminRequest filed = request;
  const auto outcome = [&](Kind kind, bool skips_checks, const char* replica) {
    request = filed;
    request.kind = kind;
    request.skips_checks = skips_checks;
    step(before, "primary 3.1", replica);
    return step(before, "primary 3.1", replica);
  };
  for (const char* const replica :
       {"replica 3.1 streams unproven=s.t why-unproven=large", "replica 3.1 streams damaged=s.t"}) {
    for (const Kind kind : {Kind::switchover, Kind::standby, Kind::restart}) {
      EXPECT_EQ(outcome(kind, false, replica), Stage::failed);
      EXPECT_NE(request.why.find("s.t"), std::string::npos);
    }
    EXPECT_EQ(outcome(Kind::switchover, true, replica), Stage::switching);
    EXPECT_EQ(outcome(Kind::standby, true, replica), Stage::failed);
  }
  EXPECT_EQ(outcome(Kind::switchover, false, "replica 3.1 streams damaged=s.t primary-damaged=s.t"), Stage::checking);
  EXPECT_EQ(outcome(Kind::standby, false, "replica 3.1 streams refuses"), Stage::waiting);
}

TEST_F(AdminRequests, for_a_standby_exclude_others_until_the_promotion) {
  request.kind = AdminRequest::Kind::standby;
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::checking));
  facts.objection = "";
  EXPECT_EQ(step_while_healthy(), Stage::yielding);
  EXPECT_TRUE(is_under_way(request, parse_record(before).value(), facts.now_s));
  EXPECT_FALSE(is_under_way(request, parse_record(after).value(), facts.now_s)) << "its helper has been stopped";
  facts.now_s += 3600;
  EXPECT_EQ(step(after, "replica 4.1", "primary 4.1"), Stage::done);
}

TEST_F(AdminRequests, of_the_helper_survive_an_unrelated_promotion) {
  const auto after_promotion = [&](const char* by, Stage stage) {
    request = {.kind = AdminRequest::Kind::restart, .by = by, .epoch = 3, .since_s = 1000};
    facts.objection = "";
    if (stage == Stage::switching) request.restarted = {"n2"};
    advance_to(stage);
    return step("e=4 q=1 p=n1 s=n2", "primary 4.1 pid=3", "replica 4.1 streams pid=2");
  };
  for (const Stage stage : {Stage::filed, Stage::waiting, Stage::restarting}) {
    EXPECT_NE(after_promotion("systole@n1:7", stage), Stage::failed);
    EXPECT_EQ(after_promotion("root@n1:7", stage), Stage::failed);
  }
  EXPECT_EQ(after_promotion("systole@n1:7", Stage::switching), Stage::failed) << "it would switch again and again";
}

TEST_F(AdminRequests, restart_a_server_again_that_was_started_by_hand_meanwhile) {
  request.kind = AdminRequest::Kind::restart;
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::restarting));
  for (const Stage stage : {Stage::waiting, Stage::restarting, Stage::restarting})
    EXPECT_EQ(step("e=3 q=2 p=n1 s=-", "primary 3.2 pid=1", "replica 3.2 streams restart pid=5"), stage);
  EXPECT_EQ(request.subject, "5");
}

TEST_F(AdminRequests, for_a_move_expire_without_their_command) {
  request.kind = AdminRequest::Kind::move;
  facts.objection = "";
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::yielding));
  facts.now_s += 21;
  EXPECT_EQ(step_while_healthy(), Stage::failed);
}

TEST_F(AdminRequests, expire_in_time_after_the_clock_is_set_back) {
  request.kind = AdminRequest::Kind::standby;
  facts.objection = "";
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::yielding));
  facts.now_s -= 900;
  EXPECT_EQ(step_while_healthy(), Stage::yielding);
  facts.now_s += 21;
  EXPECT_EQ(step_while_healthy(), Stage::failed);
}

TEST_F(AdminRequests, for_force_hold_only_while_nothing_has_changed) {
  facts.self = "n2";
  const auto outcome = [&](const char* record, const char* n1, std::int64_t age_s = 0) {
    request = force_request({parse_record(before).value(), {{"n2", parse_report("replica 3.1").value()}}}, "n2", false);
    request.since_s = facts.now_s - age_s;
    step(record, n1, "replica 3.1");
    return step(record, n1, "replica 3.1");
  };
  EXPECT_EQ(outcome(before, ""), Stage::done);
  EXPECT_EQ(outcome(before, "primary 3.1"), Stage::failed);
  EXPECT_EQ(outcome("e=3 q=2 p=n1 s=-", ""), Stage::failed);
  EXPECT_EQ(outcome("e=3 q=1 p=n3 s=n2", ""), Stage::failed);
  EXPECT_EQ(outcome(before, "", 31), Stage::failed);
}

TEST_F(AdminRequests, fail_with_the_objection_of_the_check) {
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::checking));
  facts.objection = "a long transaction";
  EXPECT_EQ(step_while_healthy(), Stage::failed);
  EXPECT_TRUE(request.why.starts_with("a long transaction"));
}

TEST_F(AdminRequests, restart_each_server_once_and_one_at_a_time) {
  request.kind = AdminRequest::Kind::restart;
  request.skips_checks = true;
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::restarting));
  EXPECT_EQ(step_while_healthy(), Stage::restarting) << "the old server still runs";
  EXPECT_EQ(step(before, "primary 3.1 pid=1", ""), Stage::restarting) << "silence proves no restart";
  EXPECT_EQ(step("e=3 q=2 p=n1 s=-", "primary 3.2 pid=1", "replica 3.2 streams pid=3"), Stage::restarting);
  EXPECT_EQ(step(before, "primary 3.1 pid=1", "replica 3.1 streams pid=3"), Stage::waiting);
  EXPECT_EQ(step(before, "primary 3.1 pid=1", "replica 3.1 streams pid=3"), Stage::switching);
  EXPECT_EQ(step("e=4 q=0 p=n2 s=-", "replica 4.0 pid=1", "primary 4.0 pid=3"), Stage::following);
  EXPECT_EQ(step("e=4 q=0 p=n2 s=-", "replica 4.0 streams pid=1", "primary 4.0 pid=3"), Stage::following);
  EXPECT_EQ(step(after, "replica 4.1 streams pid=1", "primary 4.1 pid=3"), Stage::restarting);
  EXPECT_EQ(request.node, "n1");
  EXPECT_EQ(step(after, "replica 4.1 streams pid=4", "primary 4.1 pid=3"), Stage::done);
}

TEST_F(AdminRequests, for_a_restart_await_a_check_of_the_latest_edit) {
  request.kind = AdminRequest::Kind::restart;
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
  const AdminRequest waiting = request;
  const char* const unaware = "replica 3.1 streams examined-for=root@n2:6";
  EXPECT_EQ(step(before, "primary 3.1", unaware), Stage::waiting);
  facts.now_s += 11;
  EXPECT_EQ(step(before, "primary 3.1", "replica 3.1 streams start-fault=typo"), Stage::failed);
  request = waiting;
  EXPECT_EQ(step(before, "primary 3.1", unaware), Stage::restarting) << "a check that hangs must not prevent it";
}

TEST_F(AdminRequests, for_a_restart_never_switch_to_a_closed_port) {
  request.kind = AdminRequest::Kind::restart;
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
  const char* const primary = "primary 3.1 shut=n2 pid=1";
  EXPECT_EQ(step(before, primary, "replica 3.1 streams pid=2"), Stage::restarting) << "which may be the cure";
  EXPECT_EQ(step(before, primary, "replica 3.1 streams pid=3"), Stage::waiting);
  EXPECT_EQ(step(before, primary, "replica 3.1 streams pid=3"), Stage::waiting);
  facts.now_s += 11;
  EXPECT_EQ(step(before, primary, "replica 3.1 streams pid=3"), Stage::failed);
}

TEST_F(AdminRequests, for_a_restart_never_accept_a_risk_to_data) {
  request.kind = AdminRequest::Kind::restart;
  request.skips_checks = true;
  for (const Stage stage : {Stage::waiting, Stage::restarting})  // that may be the cure
    EXPECT_EQ(step(before, "primary 3.1 pid=1", "replica 3.1 streams damaged=s.t pid=2"), stage);
  for (const Stage stage : {Stage::waiting, Stage::failed})
    EXPECT_EQ(step(before, "primary 3.1 pid=1", "replica 3.1 streams damaged=s.t pid=3"), stage);
  EXPECT_NE(request.why.find("s.t"), std::string::npos);
}

TEST_F(AdminRequests, for_a_restart_never_begin_an_upgrade) {
  request.kind = AdminRequest::Kind::restart;
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
  EXPECT_EQ(step(before, "primary 3.1 runs=10.11.1", "replica 3.1 streams runs=10.11.1 replaced installed=11.8.1"),
            Stage::failed);
}

TEST_F(AdminRequests, for_an_upgrade_leave_no_server_unable_to_follow) {
  request.kind = AdminRequest::Kind::upgrade;
  request.restarted = {"n2"};
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
  EXPECT_EQ(step(before, "primary 3.1 runs=10.11.1 replaced installed=10.11.2", "replica 3.1 streams runs=11.8.1"),
            Stage::failed);
}

TEST_F(AdminRequests, for_an_upgrade_never_wait_for_an_older_series) {
  request.kind = AdminRequest::Kind::upgrade;
  request.stage = Stage::following;
  request.restarted = {request.node = "n2"};
  EXPECT_EQ(step(before, "primary 3.1 runs=11.8.1", "replica 3.1 runs=10.11.1"), Stage::failed);
}

TEST_F(AdminRequests, for_an_upgrade_end_with_the_jobs_failure) {
  request.kind = AdminRequest::Kind::upgrade;
  request.restarted = {"n2"};
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
  EXPECT_EQ(step(before, "primary 3.1", "replica 3.1 runs=11.8.1 old-tables"), Stage::upgrading);
  EXPECT_EQ(step(before, "primary 3.1", "replica 3.1"), Stage::upgrading) << "a new helper has not looked yet";
  EXPECT_EQ(step(before, "primary 3.1", "replica 3.1 runs=11.8.1 answers=root@n2:7 refusal=broken"), Stage::failed);
  EXPECT_TRUE(request.why.ends_with("broken"));
}

TEST_F(AdminRequests, for_an_upgrade_wait_for_a_replica_that_lags) {
  request.kind = AdminRequest::Kind::upgrade;
  request.restarted = {"n1", "n2"};
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
  for (int steps = 0; steps < 2; ++steps)
    EXPECT_EQ(step(before, "primary 3.1", "replica 3.1 streams behind=5"), Stage::following);
  advance_to(Stage::done);
}

TEST_F(AdminRequests, do_not_wait_long_for_a_refused_login) {
  request.kind = AdminRequest::Kind::upgrade;
  request.restarted = {"n1", "n2"};
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
  const char *const alone = "e=3 q=2 p=n1 s=-", *const refused = "replica 3.2 fault=login%20denied";
  for (int steps = 0; steps < 2; ++steps) EXPECT_EQ(step(alone, "primary 3.2", refused), Stage::following);
  facts.now_s += 61;
  EXPECT_EQ(step(alone, "primary 3.2", "replica 3.2 streams behind=5"), Stage::following);
  EXPECT_EQ(step(alone, "primary 3.2", refused), Stage::failed);
}

TEST_F(AdminRequests, do_not_wait_long_for_a_stopped_applier) {
  request.kind = AdminRequest::Kind::upgrade;
  request.stage = Stage::following;
  request.restarted = {request.node = "n2"};
  const char *const alone = "e=3 q=2 p=n1 s=-", *const stopped = "replica 3.2 fault=applier%201062";
  EXPECT_EQ(step(alone, "primary 3.2", stopped), Stage::following);
  facts.now_s += 61;
  EXPECT_EQ(step(alone, "primary 3.2", "replica 3.2 repairs fault=applier%201062"), Stage::following);
  EXPECT_EQ(step(alone, "primary 3.2", stopped), Stage::failed);
}

TEST_F(AdminRequests, for_a_restart_never_abort_a_third_nodes_copy) {
  request.kind = AdminRequest::Kind::restart;
  request.skips_checks = true;
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
  facts.database.reports["n0"] = {.kind = Report::Kind::replica, .epoch = 3, .sequence = 1};
  facts.database.reports["n0"].repairs_itself = true;
  facts.database.reports["n0"].checks.examined_for = request.by;
  request = next_step(request, facts);
  EXPECT_EQ(request.stage, Stage::restarting);
  EXPECT_EQ(request.node, "n2");
}

TEST_F(AdminRequests, restart_a_replica_that_refuses_the_primary) {
  request.kind = AdminRequest::Kind::restart;
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
  EXPECT_EQ(step("e=3 q=2 p=n1 s=-", "primary 3.2 fault=login%20denied", "replica 3.2 streams"), Stage::restarting);
  EXPECT_EQ(request.node, "n2");
  facts.now_s += 100;  // a large server restarts slowly
  EXPECT_EQ(step("e=3 q=2 p=n1 s=-", "primary 3.2 fault=login%20denied", "replica 3.2 streams pid=9"),
            Stage::following);
  EXPECT_EQ(step("e=3 q=2 p=n1 s=-", "primary 3.2 fault=login%20denied", "replica 3.2 streams pid=9"),
            Stage::following);
}

TEST_F(AdminRequests, restart_a_replica_that_cannot_reach_the_primary) {
  request.kind = AdminRequest::Kind::restart;
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
  EXPECT_EQ(step("e=3 q=2 p=n1 s=-", "primary 3.2", "replica 3.2 repairs"), Stage::waiting);
  EXPECT_EQ(step("e=3 q=2 p=n1 s=-", "replica 3.2", "replica 3.2"), Stage::waiting);
  EXPECT_EQ(step("e=3 q=2 p=n1 s=-", "primary 3.2", "replica 3.2"), Stage::restarting);
  EXPECT_EQ(request.node, "n2");
}

TEST_F(AdminRequests, restart_a_replica_that_the_primary_cannot_reach) {
  request.kind = AdminRequest::Kind::restart;
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
  EXPECT_EQ(step("e=3 q=2 p=n1 s=-", "primary 3.2 fault=network%20111", "replica 3.2 streams"), Stage::restarting);
}

TEST_F(AdminRequests, lower_no_redundancy_that_is_missing_already) {
  request.kind = AdminRequest::Kind::restart;
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
  EXPECT_EQ(step("e=3 q=2 p=n1 s=-", "primary 3.2", "replica 3.2 streams"), Stage::waiting);
  facts.now_s += 11;
  EXPECT_EQ(step("e=3 q=2 p=n1 s=-", "primary 3.2", "replica 3.2 streams"), Stage::failed);
}

TEST_F(AdminRequests, are_voided_by_any_promotion_of_another_cause) {
  const AdminRequest filed = request;
  for (const Stage stage : {Stage::filed, Stage::waiting, Stage::restarting, Stage::checking, Stage::switching})
    for (const char* const record : {"e=4 q=1 p=n1 s=n2", "e=4 q=1 p=n3 s=n2"}) {
      request = filed;
      request.stage = stage;
      request.node = "n2";
      EXPECT_EQ(step(record, "primary 4.1", "replica 4.1 streams"), Stage::failed) << to_string(request);
    }
}

TEST_F(AdminRequests, for_a_copy_end_with_the_replicas_answer) {
  request.kind = AdminRequest::Kind::reseed;
  request.node = "n2";
  facts.objection = "";
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::copying));
  EXPECT_EQ(step_while_healthy(), Stage::copying);
  RequestProgress& tasks = facts.database.reports.at("n2").tasks;
  tasks.answers = "root@n2:6";
  EXPECT_EQ(next_step(request, facts).stage, Stage::copying) << "that was another request";
  tasks.answers = request.by;
  EXPECT_EQ(next_step(request, facts).stage, Stage::done);
  tasks.refusal = "no room";
  EXPECT_EQ(next_step(request, facts).why, "no room");
}

TEST_F(AdminRequests, for_an_impossible_copy_spare_a_sound_replica) {
  request.kind = AdminRequest::Kind::reseed;
  request.skips_checks = true;
  request.node = "n2";
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::checking));
  EXPECT_EQ(step_while_healthy(), Stage::checking);
  facts.objection = "a stray file";
  EXPECT_EQ(step_while_healthy(), Stage::failed);
  EXPECT_TRUE(request.why.ends_with("a stray file"));
}

TEST_F(AdminRequests, for_a_copy_spare_a_replica_that_would_not_start) {
  request.kind = AdminRequest::Kind::reseed;
  request.node = "n2";
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
  EXPECT_EQ(step(before, "primary 3.1", "replica 3.1 streams start-fault=old examined-for=x"), Stage::waiting);
  EXPECT_EQ(step(before, "primary 3.1", "replica 3.1 streams start-fault=typo"), Stage::failed);
}

TEST_F(AdminRequests, for_a_copy_reach_a_node_without_a_server) {
  request.kind = AdminRequest::Kind::reseed;
  request.node = "n2";
  const char* const alone = "e=3 q=2 p=n1 s=-";
  EXPECT_EQ(step(alone, "primary 3.2", "down 3.1"), Stage::waiting);
  EXPECT_EQ(step(alone, "primary 3.2", "down 3.1"), Stage::copying);
  EXPECT_EQ(step(alone, "primary 3.2", "replica 3.2 id=bb"), Stage::copying) << "its old identity is unknown";
  EXPECT_EQ(step(alone, "primary 3.2", "down 3.1 copy answers=root@n2:7"), Stage::done);
}

TEST_F(AdminRequests, skip_no_server_whose_report_is_outdated) {
  for (const auto kind : {AdminRequest::Kind::restart, AdminRequest::Kind::upgrade}) {
    request = {.kind = kind, .epoch = 3, .since_s = facts.now_s, .restarted = {"n1", "n2"}};
    ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
    EXPECT_EQ(next_step(request, facts).stage, Stage::done);
    facts.database.outdated = {"n3"};
    EXPECT_EQ(next_step(request, facts).stage, Stage::waiting);
  }
}

TEST_F(AdminRequests, never_replace_the_primary_by_a_copy) {
  request.kind = AdminRequest::Kind::reseed;
  request.node = "n1";
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::waiting));
  facts.now_s += 11;
  EXPECT_EQ(step_while_healthy(), Stage::failed);
}

TEST_F(AdminRequests, for_a_password_end_when_the_old_one_is_invalid) {
  request.kind = AdminRequest::Kind::password;
  ASSERT_NO_FATAL_FAILURE(advance_to(Stage::renewing));
  RequestProgress &primary = facts.database.reports.at("n1").tasks, &replica = facts.database.reports.at("n2").tasks;
  primary = {.password = parse_password_round(request.subject).value(), .keeps_old_password = true};
  EXPECT_EQ(next_step(request, facts).stage, Stage::renewing);
  replica.password = primary.password;
  EXPECT_EQ(next_step(request, facts).stage, Stage::renewing);
  primary.keeps_old_password = false;
  EXPECT_EQ(next_step(request, facts).stage, Stage::done);
}

TEST(PasswordRounds, name_only_files_that_root_has_offered) {
  EXPECT_EQ(parse_password_round("7:/etc/systole/passwords/a-b_c.d"),
            (PasswordRound{7, "/etc/systole/passwords/a-b_c.d"}));
  for (const char* const text :
       {"x", "7:/etc/systole/authkey", "7:/etc/systole/passwords/../authkey", "7:/etc/systole/passwords/a b"})
    EXPECT_EQ(parse_password_round(text), std::nullopt) << text;
}

TEST_F(AdminRequests, are_admitted_once_and_one_at_a_time) {
  const AdminRequest filed = request, other{.by = "root@n1:8"};
  EXPECT_EQ(admit_request(filed, std::nullopt, false), filed);
  request.stage = Stage::switching;
  EXPECT_EQ(admit_request(other, request, false), request);
  request.stage = Stage::done;
  EXPECT_EQ(admit_request(filed, request, false), request);
  EXPECT_EQ(admit_request(other, request, false), other);
}

TEST_F(AdminRequests, only_repair_while_the_settings_change) {
  using enum AdminRequest::Kind;
  for (const auto kind : {switchover, restart, upgrade, leave, password, reseed})
    EXPECT_EQ(admit_request({.kind = kind}, std::nullopt, true).is_open(), kind == password || kind == reseed);
}

TEST_F(AdminRequests, to_leave_exclude_others_until_the_server_stops) {
  request.kind = AdminRequest::Kind::leave;
  request.node = "n2";
  advance_to(Stage::leaving);
  EXPECT_EQ(step_while_healthy(), Stage::leaving);
  EXPECT_FALSE(check_turn({.node = "n2"}, request));
  EXPECT_FALSE(check_turn({.kind = request.kind, .node = "n3"}, request));
  EXPECT_TRUE(check_turn({.kind = request.kind, .node = "n2"}, request));
  EXPECT_EQ(step(before, "primary 3.1", ""), Stage::done);
}

TEST_F(AdminRequests, for_a_copy_replace_the_restart_of_that_node) {
  using enum AdminRequest::Kind;
  request.kind = restart;
  request.stage = Stage::restarting;
  request.node = "n2";
  EXPECT_TRUE(check_turn({.kind = reseed, .node = "n2"}, request));
  EXPECT_FALSE(check_turn({.kind = reseed, .node = "n3"}, request));
  request.stage = Stage::switching;
  EXPECT_FALSE(check_turn({.kind = reseed, .node = "n2"}, request));
}

TEST_F(AdminRequests, do_not_begin_long_after_they_were_filed) {
  facts.now_s += 301;
  EXPECT_EQ(step_while_healthy(), Stage::failed);
}

TEST_F(AdminRequests, do_not_continue_after_they_have_expired) {
  request.kind = AdminRequest::Kind::restart;
  request.stage = Stage::switching;
  request.node = "n2";
  facts.now_s += 600;
  EXPECT_EQ(step(after, "replica 4.1 streams", "primary 4.1"), Stage::failed);
}

TEST_F(AdminRequests, of_another_version_or_damaged_are_none) {
  for (const char* const text : {"", "switch", "dance filed a 3 1 checked - 0 -", "switch filed a x 1 checked - 0 -"})
    EXPECT_EQ(parse_admin_request(text), std::nullopt) << text;
}

TEST(ReportAge, is_judged_without_comparing_two_clocks) {
  const auto outdated = [](const char* self, std::int64_t now_s, const char* overdue) {
    DatabaseFacts facts{.reports = {{"n1", {.kind = Report::Kind::primary, .age = {1000, overdue}}},
                                    {"n2", {.kind = Report::Kind::replica, .age = {30}}}}};
    drop_outdated(facts, self, now_s);
    EXPECT_EQ(facts.reports.size() + facts.outdated.size(), 2U);
    return facts.outdated;
  };
  using Nodes = std::vector<std::string>;
  EXPECT_EQ(outdated("n1", 1010, ""), Nodes{});
  EXPECT_EQ(outdated("n1", 1010, "n2@30"), Nodes{"n2"});
  EXPECT_EQ(outdated("n1", 1010, "n2@0"), Nodes{}) << "n2 has reported since";
}

TEST(ReportAge, ends_also_if_no_helper_watches_it) {
  for (const auto own : {Report::Kind::down, Report::Kind::replica})
    for (const std::int64_t now_s : {1200, 1400}) {
      DatabaseFacts facts{
          .reports = {{"n1", {.kind = Report::Kind::primary, .age = {1000}}}, {"n2", {.kind = own, .age = {1000}}}}};
      drop_outdated(facts, "n2", now_s);
      EXPECT_EQ(facts.reports.contains("n1"), now_s == 1200) << "the clocks may differ by minutes";
      EXPECT_EQ(facts.reports.contains("n2"), own == Report::Kind::down);
    }
}

class FiledRequests : public testing::Test {
 protected:
  struct Port final : CommandPort {
    explicit Port(FiledRequests& owner) : test(owner) {}
    Result<std::optional<AdminRequest>> read(const std::string&, RequestSlot slot) override {
      if (test.failing_reads == 0) return test.slots[slot];
      test.failing_reads -= 1;
      return Error{Errc::timeout, "no answer"};
    }
    Result<void> write(const std::string&, RequestSlot slot, const std::optional<AdminRequest>& request) override {
      test.slots[slot] = request;
      return {};
    }
    std::string signature() override { return "root@n2:7"; }
    Time time() override { return now; }
    std::int64_t wall_seconds() override { return 1000; }
    bool pause(Duration duration) override {
      now += duration;
      return !test.is_interrupted;
    }
    FiledRequests& test;
    Time now{};
  };

  /// Files a standby, which the helper takes up to the stage at which the command must act.
  FiledRequest yielding() {
    auto filed =
        FiledRequest::file(std::make_unique<Port>(*this), {.record = parse_record("e=3 q=1 p=n1 s=n2").value()},
                           {.kind = AdminRequest::Kind::standby});
    current = std::exchange(slots[RequestSlot::inbox], std::nullopt);
    current.value().stage = AdminRequest::Stage::yielding;
    EXPECT_TRUE(filed->await(AdminRequest::Stage::yielding));
    return std::move(*filed);
  }

  std::map<RequestSlot, std::optional<AdminRequest>> slots;
  std::optional<AdminRequest>& current = slots[RequestSlot::current];
  int failing_reads = 0;
  bool is_interrupted = false;
};

TEST_F(FiledRequests, are_not_taken_for_unchanged_after_a_failed_read) {
  FiledRequest filed = yielding();
  current->stage = AdminRequest::Stage::failed;
  failing_reads = 2;
  EXPECT_FALSE(filed.await(AdminRequest::Stage::yielding));
}

TEST_F(FiledRequests, are_withdrawn_by_an_interruption) {
  FiledRequest filed = yielding();
  is_interrupted = true;
  EXPECT_EQ(filed.await().error().code, errc::interrupted);
  EXPECT_EQ(current, std::nullopt);
}

}  // namespace
}  // namespace systole::mysql
