// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what an operation of the agent finds out about its node and the record, and how it changes the record, with
// fake tools.
#include <fmt/format.h>
#include <pwd.h>

#include <filesystem>

#include "agents/mysql/helper/instance.hpp"
#include "agents/mysql/protocol/record_access.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "common/os/clock.hpp"
#include "tests/unit/agents/mysql/fake_cluster.hpp"

namespace systole::mysql {
namespace {

class Action : public InTheCluster {
 protected:
  void SetUp() override {
    InTheCluster::SetUp();
    env_.insert({{"OCF_RESOURCE_INSTANCE", "db"},
                 {"OCF_RESKEY_CRM_meta_clone_max", "2"},
                 {"OCF_RESKEY_CRM_meta_promotable", "true"},
                 {"OCF_RESKEY_user", ::getpwuid(::geteuid())->pw_name},
                 {"OCF_RESKEY_datadir", folder_}});
    cluster_says("e=3 q=7 p=n2 s=n1");
    fake("crm_node", "echo n1 n2");
    notices_are("replica 3.7 streams", "primary 3.7");
  }
  /// Sets the cluster's record; "": none. stonith-enabled is false, so that nothing is known about fencing.
  void cluster_says(const std::string& record) {
    fake("crm_attribute", "case $* in *fencing-enabled*) exit 105;; *stonith-enabled*) echo false;; *) " +
                              (record.empty() ? std::string("exit 105") : "echo '" + record + "'") + ";; esac");
  }
  void notices_are(const std::string& n1, const std::string& n2) {
    fake("attrd_updater", "echo 'name=\"db-report\" host=\"n1\" value=\"" + n1 +
                              "\"'\necho 'name=\"db-report\" host=\"n2\" value=\"" + n2 + "\"'");
  }
  void keep(const char* record) { ASSERT_TRUE(own().keep(parse_record(record).value())); }
  OwnCopy own() const { return {agents::paths_from(env_), "db"}; }
  agents::Call call() const { return {about_mysql(), env_, "start", boot_time()}; }
  /// Calls `work` with the ports of a new action.
  template <class Work>
  auto with_ports(Work work) {
    agents::Call now = call();
    const Settings settings = settings_of(now);
    LocalInstance here(now, settings);
    return work(here.ports(), here.request());
  }
  Result<PromotionFacts> promotion_facts() {
    return with_ports(
        [](const Instance& it, const Request& asked) { return promotion_facts_now(it, asked.promoted, soon()); });
  }
  void leave(WhenToLeave when) {
    with_ports([&](const Instance& it, const Request&) { leave_sync(it, when, soon()); });
  }
  void report_down() {
    with_ports([](const Instance& it, const Request&) { publish_down(it, soon()); });
  }
  Durability durability(Time deadline = soon()) {
    return with_ports([&](const Instance& it, const Request&) { return durability_of(it, deadline); });
  }
  /// Returns how the operation start launches the server; an error if it does not.
  Result<Launch> plan() {
    struct Recorder : SqlServer {
      using SqlServer::SqlServer;
      Result<bool> is_running() override { return false; }
      Reply prepare(const Lock&, const Record&, Time) override { return {}; }
      Result<void> launch(const Lock&, const Launch& launch, Time) override {
        asked = launch;
        return Error{Errc::timeout, "only recorded"};
      }
      Result<Launch> asked = Error{Errc::corrupt, "not launched"};
    };
    agents::Call now = call();
    const Settings settings = settings_of(now);
    LocalInstance here(now, settings);
    Recorder server(now, settings, here.cluster, {});
    const Instance& it = here.ports();
    operations::start({server, it.manager, it.state, it.manifest, it.host, it.rules}, here.request());
    return server.asked;
  }
};

/// Otherwise the state file would claim that the cluster has the value, and monitors would not send it again.
TEST_F(Action, keeps_its_memo_when_a_background_process_saves_later) {
  agents::Call now = call();
  const Settings settings = settings_of(now);
  Cluster(now, settings).publish_readable(true);
  Cluster rejoin(now, settings);
  Cluster(now, settings).publish_readable(false);
  rejoin.note_primary("n2", "192.0.2.2");
  EXPECT_EQ(Cluster(now, settings).last_known().readable, "0");
  EXPECT_EQ(Cluster(now, settings).last_known().primary, "n2");
}

TEST_F(Action, learns_about_the_other_node_from_manager_and_helper) {
  keep("e=3 q=7 p=n2 s=n1");
  EXPECT_EQ(promotion_facts().value().other, (OtherNode{.member = true, .agrees = true, .seen = true}));
  EXPECT_EQ(promotion_facts().value().present, 2U);
  EXPECT_EQ(promotion_facts().value().wanted, 2U);
  notices_are("replica 3.7 streams", "primary 4.0");
  EXPECT_FALSE(promotion_facts().value().other.agrees) << "it knows a newer record";
  fake("crm_node", "echo n1");
  EXPECT_FALSE(promotion_facts().value().other.member);
  EXPECT_EQ(promotion_facts().value().present, 1U) << "its notice may be of before it was lost";
}

TEST_F(Action, does_not_count_an_instance_being_demoted_as_promoted) {
  keep("e=3 q=7 p=n2 s=n1");
  env_["OCF_RESKEY_CRM_meta_notify_promoted_uname"] = "n2";
  EXPECT_TRUE(promotion_facts().value().other.promoted);
  env_["OCF_RESKEY_CRM_meta_notify_demote_uname"] = "n2";
  EXPECT_FALSE(promotion_facts().value().other.promoted);
}

TEST_F(Action, honours_an_operators_override_only_for_its_record) {
  keep("e=3 q=7 p=n2 s=n1");
  ASSERT_TRUE(own().set_override(parse_record("e=3 q=7 p=n2 s=n1").value(), ""));
  EXPECT_TRUE(promotion_facts().value().operator_confirmed);
  cluster_says("e=3 q=8 p=n2 s=-");
  EXPECT_FALSE(promotion_facts().value().operator_confirmed);
}

TEST(OwnRecord, is_forgotten_only_if_a_record_relies_on_this_database) {
  const Record both = parse_record("e=3 q=7 p=n2 s=n1 i=b j=a").value();
  EXPECT_TRUE(has_forgotten({}, both, "n1", "a"));
  EXPECT_TRUE(has_forgotten({}, both, "n2", "b"));
  EXPECT_TRUE(has_forgotten({}, std::nullopt, "n1", "a")) << "the cluster's record is unknown";
  EXPECT_FALSE(has_forgotten(both, both, "n1", "a"));
  EXPECT_FALSE(has_forgotten({}, Record{}, "n1", "a")) << "a first start";
  EXPECT_FALSE(has_forgotten({}, parse_record("e=1 q=0 p=n1 s=-"), "n1", "a")) << "a first promotion";
  EXPECT_FALSE(has_forgotten({}, both, "n1", "c")) << "a copy";
  EXPECT_FALSE(has_forgotten({}, both, "n3", "c")) << "a new node";
  EXPECT_FALSE(has_forgotten({}, std::nullopt, "n1", "-")) << "an empty disk";
}

TEST(OwnRecord, is_restored_from_a_newer_row_of_this_database) {
  const auto restores = [](const char* shared, const char* row) {
    return restores_copy(parse_record(row).value(), parse_record(shared).value(), "n1", "a");
  };
  EXPECT_TRUE(restores("e=3 q=7 p=n2 s=n1 i=b j=a", "e=4 q=0 p=n1 s=- i=a"));
  EXPECT_TRUE(restores("e=3 q=7 p=n2 s=n1", "e=4 q=0 p=n1 s=-")) << "a record without identities";
  EXPECT_FALSE(restores("e=3 q=7 p=n2 s=n1 i=b j=a", "e=4 q=0 p=n1 s=- i=c")) << "a dump of an earlier database";
  EXPECT_FALSE(restores("e=3 q=7 p=n2 s=n1 i=b j=a", "e=2 q=0 p=n1 s=- i=a")) << "an older row";
  EXPECT_FALSE(restores("e=3 q=7 p=n2 s=n1 i=b j=a", "e=4 q=0 p=n2 s=- i=b")) << "a replicated row";
}

TEST_F(Action, stops_at_a_damaged_copy_of_the_record) {
  ASSERT_TRUE(make_folder(folder_ + "/kept/records"));
  ASSERT_TRUE(write_file(folder_ + "/kept/records/db", "e=3 q", true));
  EXPECT_EQ(promotion_facts().error().code, Errc::corrupt);
  EXPECT_EQ(plan().error().code, Errc::corrupt);
}

TEST_F(Action, start_truncates_errant_transactions_only_after_another_nodes_promotion) {
  keep("e=3 q=7 p=n1 s=n2");
  cluster_says("e=3 q=7 p=n1 s=n2");
  EXPECT_FALSE(plan().value().cuts_tail) << "it is still the primary, and its replica has what was acknowledged";
  cluster_says("e=4 q=0 p=n2 s=-");
  EXPECT_TRUE(plan().value().cuts_tail);
  fake("crm_attribute", "exit 102");
  EXPECT_FALSE(plan().value().cuts_tail) << "the cluster's record is unknown";
  cluster_says("e=2 q=0 p=n2 s=-");
  EXPECT_FALSE(plan().value().cuts_tail) << "the cluster has kept an older record than this disk";
}

TEST_F(Action, start_keeps_everything_that_a_lone_primary_has_written) {
  keep("e=3 q=8 p=n1 s=-");
  cluster_says("e=4 q=0 p=n2 s=-");
  EXPECT_FALSE(plan().value().cuts_tail);
  EXPECT_TRUE(MustFollow(settings_of(call())).is_set());
}

TEST_F(Action, start_flushes_the_relay_log_only_in_sync_and_lossless) {
  EXPECT_TRUE(plan().value().acknowledges);
  EXPECT_FALSE(plan().value().flushes) << "crash-safe";
  env_["OCF_RESKEY_durability"] = "lossless";
  EXPECT_TRUE(plan().value().flushes);
  env_["OCF_RESKEY_durability"] = "crash-safe";
  env_["OCF_RESKEY_sync_relay_log"] = "on";
  EXPECT_TRUE(plan().value().flushes);
  cluster_says("e=3 q=8 p=n2 s=-");
  EXPECT_FALSE(plan().value().acknowledges);
  EXPECT_FALSE(plan().value().flushes) << "it no longer acknowledges what it receives";
}

TEST_F(Action, stop_records_leaving_sync_locally_before_telling_the_cluster) {
  keep("e=3 q=7 p=n2 s=n1");
  fake("cibadmin", "cat $SYSTOLE_STATEDIR/records/db >>$LOG");
  leave(WhenToLeave::primary_serves);
  EXPECT_EQ(to_string(own().read().value()), "e=3 q=8 p=n2 s=-");
  const std::string after = calls().substr(calls().find("cibadmin"));
  EXPECT_NE(after.find("value=\"e=3 q=8 p=n2 s=-\""), std::string::npos) << after;
  EXPECT_NE(after.find("\ne=3 q=8 p=n2 s=-\n"), std::string::npos) << "the disk had it first: " << after;
}

TEST_F(Action, stop_leaves_a_sync_that_is_recorded_meanwhile) {
  keep("e=3 q=6 p=n2 s=-");
  notices_are("replica 3.6 streams", "primary 3.6 invites=n1");
  fake("crm_attribute", "grep -q 'down 3.6' $LOG && echo 'e=3 q=7 p=n2 s=n1' || echo 'e=3 q=6 p=n2 s=-'");
  fake("cibadmin", "");
  leave(WhenToLeave::primary_serves);
  EXPECT_EQ(to_string(own().read().value()), "e=3 q=8 p=n2 s=-") << calls();
}

TEST_F(Action, stop_stays_in_sync_while_the_primary_is_gone) {
  keep("e=3 q=7 p=n2 s=n1");
  for (const char* const members : {"echo n1", "exit 102"}) {
    fake("crm_node", members);
    leave(WhenToLeave::primary_serves);
    EXPECT_EQ(to_string(own().read().value()), "e=3 q=7 p=n2 s=n1") << "it may be the one that takes over";
  }
}

TEST_F(Action, a_probe_leaves_sync_only_if_commits_are_waiting) {
  keep("e=3 q=7 p=n2 s=n1");
  for (const char* const primary : {"primary 3.7", "replica 3.7", "primary 3.7 stalled"}) {
    notices_are("down 3.7", primary);
    leave(WhenToLeave::commits_wait);
    const bool waits = std::string_view(primary).ends_with("stalled");
    EXPECT_EQ(to_string(own().read().value()), waits ? "e=3 q=8 p=n2 s=-" : "e=3 q=7 p=n2 s=n1") << primary;
  }
}

TEST_F(Action, a_starting_replica_does_not_keep_commits_waiting) {
  keep("e=3 q=7 p=n2 s=n1");
  for (const std::string_view primary : {"primary 3.7", "primary 3.7 stalled"}) {
    notices_are("down 3.7", std::string(primary));
    ASSERT_TRUE(plan());
    EXPECT_EQ(own().read().value().in_sync, primary.ends_with("stalled") ? "" : "n1") << primary;
  }
}

TEST_F(Action, an_empty_node_does_not_delay_a_promotion) {
  keep("e=3 q=7 p=n2 s=n1");
  notices_are("down 3.7", "replica 3.7");
  EXPECT_TRUE(plan()) << "the replica in sync may be the next primary";
  env_["OCF_RESKEY_enable_creation"] = "true";
  EXPECT_FALSE(plan()) << "its database is made in the background";
}

TEST_F(Action, defaults_to_the_best_durability_that_the_cluster_supports) {
  EXPECT_EQ(durability(), Durability::crash_safe);
  fake("crm_attribute", "echo true");
  EXPECT_EQ(durability(), Durability::lossless) << "fencing";
  env_["SYSTOLE_RUNDIR"] = folder_;
  fake("systole", "echo '{\"mode\": \"none\"}'");
  EXPECT_EQ(durability(), Durability::crash_safe);
  fake("systole", "echo '{\"mode\": \"witness\"}'");
  EXPECT_EQ(durability(), Durability::lossless);
  env_["SYSTOLE_MODE"] = "none";  // given to actions, which need not ask then
  EXPECT_EQ(durability(), Durability::crash_safe);
  env_["OCF_RESKEY_durability"] = "lossless";
  EXPECT_EQ(durability(), Durability::lossless);
}

TEST_F(Action, takes_an_unknown_cluster_for_a_lossless_one) {
  fake("crm_attribute", "exit 102");
  EXPECT_EQ(durability(), Durability::lossless);
  env_["SYSTOLE_RUNDIR"] = folder_;
  for (const char* const answer : {"exit 102", "echo '{'", "echo '{\"mode\": null}'", "exec sleep 60"}) {
    fake("systole", answer);
    EXPECT_EQ(durability(boot_time() + 200ms), Durability::lossless) << answer;
  }
  fake("systole", "echo '{\"mode\": \"ping\"}'");
  EXPECT_EQ(durability(), Durability::crash_safe);
}

/// n2 is silent and has not been fenced, so it may still acknowledge writes.
TEST_F(Action, is_never_granted_a_promotion_because_a_tool_fails) {
  keep("e=3 q=7 p=n2 s=n1");
  ASSERT_TRUE(promotion_facts().value().other.seen);
  const std::string fails = "[ $(wc -l <$LOG) = $FAILING ] && exit 102\n";
  fake("crm_attribute", fails +
                            "case $* in *fencing-enabled*|*handover*) exit 105;; *stonith-enabled*) echo true;; "
                            "*) echo 'e=3 q=7 p=n2 s=n1';; esac");
  fake("attrd_updater", fails + "exit 105");
  fake("crm_node", fails + "echo n1");
  fake("cibadmin", fails + R"(echo '<node_state in_ccm="false" crmd="offline" expected="down"/>')");
  fake("stonith_admin", fails + "exit 0");
  for (int failing = 1;; ++failing) {
    std::filesystem::remove(folder_ + "/calls");
    env_["FAILING"] = std::to_string(failing);
    const Permission permission = may_promote(promotion_facts().value());
    const bool has_failed = std::ranges::count(calls(), '\n') >= failing;
    EXPECT_FALSE(permission.granted()) << "call " << failing << " of\n" << calls();
    EXPECT_EQ(permission.passing, has_failed) << "call " << failing << " of\n" << calls();
    if (has_failed) continue;
    EXPECT_GT(failing, 5);
    break;
  }
}

TEST_F(Action, publishes_no_version_of_a_damaged_record) {
  ASSERT_TRUE(make_folder(folder_ + "/kept/records"));
  ASSERT_TRUE(write_file(folder_ + "/kept/records/db", "e=3 q", true));
  report_down();
  EXPECT_EQ(calls().find("down"), std::string::npos) << "version 0.0 would agree with every record: " << calls();
  EXPECT_TRUE(with_ports([](const Instance& it, const Request&) { return has_authoritative_data(it, soon()); }));
}

TEST_F(Action, repeats_sync_unproven_of_a_stopped_primary) {
  keep("e=3 q=7 p=n1 s=n2");
  const auto published = [&] {
    std::filesystem::remove(folder_ + "/calls");
    report_down();
    return calls();
  };
  for (const auto& [last, unproven] : {std::pair{"primary 3.7 sync-unproven", true},
                                       {"down 3.7 sync-unproven", true},
                                       {"primary 3.8 sync-unproven", true},
                                       {"primary 3.6 sync-unproven", false},
                                       {"primary 3.7", false}}) {
    notices_are(last, "replica 3.7 streams");
    const std::string reported = published();
    EXPECT_NE(reported.find("down 3.7"), std::string::npos) << last;
    EXPECT_EQ(reported.find("sync-unproven") != std::string::npos, unproven) << last;
  }
  fake("attrd_updater", "exit 102");
  EXPECT_EQ(published().find("down"), std::string::npos) << "the last report may say sync-unproven";
}

class EndedPrimary : public Action {
 protected:
  /// Returns whether n1, whose server has ended, leaves the primary's role to n2, which published this report.
  bool steps_aside(const std::string& report) {
    fake("attrd_updater",
         report.empty() ? "exit 105" : fmt::format(R"(echo 'name="db-report" host="n2" value="{}"')", report));
    std::filesystem::remove(folder_ + "/calls");
    with_ports([](const Instance& it, const Request&) { operations::step_aside(it, soon()); });
    const auto called = read_file(folder_ + "/calls");
    return called && called->find("fail-count-db#takeover_0") != std::string::npos;
  }
};

TEST_F(EndedPrimary, yields_only_if_the_replica_can_take_over_immediately) {
  keep("e=3 q=7 p=n1 s=n2");
  EXPECT_TRUE(steps_aside("replica 3.7 streams"));
  EXPECT_TRUE(steps_aside("replica 3.7")) << "it has lost its primary";
  EXPECT_TRUE(steps_aside("replica 3.7 fault=network~n1~does~not~answer"));
  EXPECT_FALSE(steps_aside("down 3.7"));
  EXPECT_FALSE(steps_aside("replica 3.7 fault=disk~No~space~left~on~device"));
  EXPECT_FALSE(steps_aside("")) << "n2 is not in the cluster";
}

TEST_F(EndedPrimary, is_restarted_if_it_alone_has_every_acknowledged_write) {
  keep("e=3 q=8 p=n1 s=-");
  EXPECT_FALSE(steps_aside("replica 3.8 streams"));
  keep("e=4 q=0 p=n2 s=n1");
  EXPECT_FALSE(steps_aside("replica 4.0 streams")) << "n1 was the replica";
}

TEST_F(Action, distinguishes_refused_record_changes_from_unknown_outcomes) {
  const Record from = parse_record("e=3 q=7 p=n2 s=n1").value(), to = after_promotion_of("n1", from);
  EXPECT_TRUE(share_record(shared(), from, to, soon()));
  fake("cibadmin", "exit 105");
  EXPECT_EQ(share_record(shared(), from, to, soon()).error().code, errc::conflict);
  fake("cibadmin", "exit 102");
  EXPECT_EQ(share_record(shared(), from, to, soon()).error().code, Errc::timeout);
}

}  // namespace
}  // namespace systole::mysql
