// SPDX-License-Identifier: GPL-2.0-or-later
// Monitors that the resident helper answers.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <linux/capability.h>
#include <signal.h>

#include "agents/kit/requests.hpp"
#include "agents/kit/shared_file.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"
#include "tests/agents/mysql/rig.hpp"

namespace systole::mysql {
namespace {

class Requests : public testing::Test {
 protected:
  std::optional<OcfCode> request(const std::string& node, Environment changed = {}) const {
    changed.merge(rig.environment(node, "monitor"));
    return agents::request_monitor("mysql", changed, boot_time() + 30s);
  }
  /// The agent has to publish the role first.
  bool is_answered(const std::string& node, OcfCode code) {
    return eventually(
        [&] { return rig.call(node, "monitor").code == static_cast<int>(code) && request(node) == code; });
  }
  pid_t helper(const std::string& node) const {
    const StateFile file(agents::paths_from(rig.environment(node, "")), "db");
    return find_background(file.beside("helper.pid")).value().pid;
  }
  /// Takes the writers' lock, or the comparison could bring the old manifest back. nullopt removes it.
  Result<void> replace_manifest(const std::string& node, const std::optional<std::string>& text) const {
    return agents::change_file(rig.folder(node) + "/data/systole_manifest", false, boot_time() + wait_timeout,
                               [&](const auto&) -> Result<std::optional<std::string>> { return text; }, {.mode = 0644});
  }

  Rig rig{{"n1", "n2"}};
};

TEST_F(Requests, are_answered_only_while_nothing_is_to_be_done) {
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_TRUE(is_answered("n1", OcfCode::promoted));
  ASSERT_TRUE(is_answered("n2", OcfCode::ok));
  for (const auto& changed : Environment{{"OCF_RESKEY_CRM_meta_interval", "0"},
                                         {"OCF_CHECK_LEVEL", "10"},
                                         {"OCF_RESKEY_test_user", "stranger"},
                                         {"OCF_RESKEY_config", "/no/such.cnf"},
                                         {"PCMK_cluster_type", "corosync"}})
    EXPECT_EQ(request("n1", {changed}), std::nullopt) << changed.first;

  for (const auto& [node, change] : {std::pair{"n2", "STOP SLAVE IO_THREAD"},
                                     {"n2", "SET GLOBAL event_scheduler=ON"},
                                     {"n1", "SET GLOBAL event_scheduler=ON"}}) {
    ASSERT_EQ(rig.sql(node, change), "");
    EXPECT_EQ(request(node), std::nullopt) << change;
    EXPECT_TRUE(is_answered(node, node == std::string("n1") ? OcfCode::promoted : OcfCode::ok)) << change;
  }

  const pid_t frozen = helper("n1");
  ::kill(frozen, SIGSTOP);
  EXPECT_EQ(rig.call("n1", "monitor").code, 8);
  EXPECT_NE(helper("n1"), frozen);
  ASSERT_TRUE(is_answered("n1", OcfCode::promoted));

  const std::string status = read_file(fmt::format("/proc/{}/status", helper("n1"))).value();
  for (const char* const set : {"CapEff:\t", "CapBnd:\t"})
    EXPECT_EQ(std::stoull(std::string(between(status, set, "\n").value()), nullptr, 16) >> CAP_SYS_MODULE & 1, 0U)
        << set;

  rig.kill_server("n1");
  const Time asked = boot_time();
  EXPECT_EQ(request("n1"), std::nullopt);
  EXPECT_LT(boot_time() - asked, 30s) << "it has waited until its deadline";
  EXPECT_EQ(rig.call("n1", "monitor").code, 7);
}

TEST_F(Requests, a_removed_manifest_does_not_prevent_a_failover) {
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_NE(rig.record().in_sync_id, "");
  ASSERT_TRUE(replace_manifest("n2", std::nullopt));
  EXPECT_TRUE(eventually([&] { return rig.log("n2").find("is written again") != std::string::npos; }));
  rig.kill_server("n1");
  const Answer promoted = rig.call("n2", "promote", Rig::promotion("n2", "n2"));
  EXPECT_EQ(promoted.code, 0) << promoted.err;
}

/// The helper may be in the middle of a round when its server ends and the datadir gets another database.
TEST_F(Requests, an_identity_is_restored_only_while_its_server_runs) {
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  rig.end_background("n1");
  const Settings settings = settings_on(rig, "n1");
  const ServerProcess server = rig.server("n1").value();
  const std::string identity = database_identity(settings).value();
  ASSERT_TRUE(replace_manifest("n1", std::nullopt));
  EXPECT_TRUE(restore_identity(settings, server, identity, false).value());
  EXPECT_EQ(database_identity(settings).value(), identity);

  rig.kill_server("n1");
  ASSERT_TRUE(replace_manifest("n1", std::nullopt));
  EXPECT_FALSE(restore_identity(settings, server, identity, true).value());
  EXPECT_FALSE(may_exist(settings.datadir + "/systole_manifest"));
}

TEST_F(Requests, the_helper_writes_a_removed_state_file_again) {
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  const StateFile file(agents::paths_from(rig.environment("n1", "")), "db");
  ASSERT_TRUE(eventually([&] { return file.helper().value().state == SyncState::sync; }));
  ASSERT_TRUE(file.remove());
  EXPECT_TRUE(eventually([&] { return file.helper().value().state == SyncState::sync; }));
}

TEST_F(Requests, a_damaged_manifest_is_reported_and_demotes_no_primary) {
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  for (const char* const node : {"n1", "n2"}) {
    ASSERT_TRUE(replace_manifest(node, "{"));
    EXPECT_TRUE(
        eventually([&] { return rig.attribute(node, "db-report").find(" fault=manifest") != std::string::npos; }));
  }
  EXPECT_TRUE(rig.gets_score("n2", ""));
  EXPECT_TRUE(rig.gets_score("n1", "1000"));
  EXPECT_EQ(rig.call("n1", "monitor").code, 8);
  EXPECT_EQ(rig.call("n2", "monitor").code, 0);
  EXPECT_EQ(rig.attribute("n2", "readable"), "0") << "the manifest may have said that the database is incomplete";
  rig.kill_server("n1");
  EXPECT_EQ(rig.call("n2", "promote", Rig::promotion("n2", "n2")).code, 1);
  const Answer started = rig.call("n1", "start");
  EXPECT_EQ(started.code, 1);
  EXPECT_NE(started.err.find("systole_manifest"), std::string::npos) << started.err;
}

}  // namespace
}  // namespace systole::mysql
