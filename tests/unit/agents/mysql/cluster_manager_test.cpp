// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the cluster's copy of the record with fake tools in PATH, which give prepared answers and record their
// arguments.
#include "agents/mysql/store/cluster_manager.hpp"

#include <pwd.h>

#include "agents/mysql/protocol/record_access.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "common/os/clock.hpp"
#include "tests/unit/agents/mysql/fake_cluster.hpp"

namespace systole::mysql {
namespace {

const Record old_one{.epoch = 3, .sequence = 7, .primary = "n1", .in_sync = "n2"};
const Record new_one{.epoch = 3, .sequence = 8, .primary = "n1", .in_sync = ""};

TEST_F(InTheCluster, a_missing_record_is_empty_and_an_unreadable_one_fails) {
  fake("crm_attribute", "exit 105");
  EXPECT_EQ(shared().record(soon()).value(), Record{});
  fake("crm_attribute", "echo 'e=3 q=7 p=n1 s=n2'");
  EXPECT_EQ(shared().record(soon()).value(), old_one);
  fake("crm_attribute", "echo 'e=3 q=7'");
  EXPECT_EQ(shared().record(soon()).error().code, Errc::invalid) << "taken for none it would be created again";
  fake("crm_attribute", "exit 102");
  EXPECT_FALSE(shared().record(soon())) << "a cluster that does not answer has not said that there is none";
}

TEST_F(InTheCluster, the_tools_are_asked_if_the_socket_fails) {
  env_["SYSTOLE_RUNDIR"] = folder_;
  ClusterManager manager = shared();
  manager.prefer_socket();
  fake("crm_attribute", "echo 'e=3 q=7 p=n1 s=n2'");
  fake("crm_node", "echo n1 n2");
  fake("attrd_updater", "exit 102");
  EXPECT_EQ(manager.record(soon()).value(), old_one);
  EXPECT_EQ(manager.members(soon()).value().size(), 2U);
  EXPECT_FALSE(manager.reports(soon()));
  EXPECT_FALSE(manager.admin_request("n1", RequestSlot::inbox, soon()));
}

TEST_F(InTheCluster, no_tool_is_started_after_the_deadline) {
  ASSERT_TRUE(write_file(folder_ + "/crm_node", "#!/no/such/interpreter\n", false, 0755));
  EXPECT_NE(shared().members(soon()).error().code, Errc::timeout);
  EXPECT_EQ(shared().members(boot_time()).error().code, Errc::timeout);
}

TEST_F(InTheCluster, it_is_replaced_only_where_the_old_value_stands) {
  EXPECT_EQ(shared().replace_record(old_one, new_one, soon()), Outcome::done);
  EXPECT_EQ(
      calls(),
      "cibadmin --replace --xpath //crm_config/cluster_property_set[@id='systole-records']/nvpair[@name='db']"
      "[@value='e=3 q=7 p=n1 s=n2'] --xml-text <nvpair id=\"systole-records-db\" name=\"db\" value=\"e=3 q=8 p=n1 "
      "s=-\"/>\n");
}

TEST_F(InTheCluster, an_unanswered_write_has_an_unknown_outcome) {
  fake("cibadmin", "exit 105");
  EXPECT_EQ(shared().replace_record(old_one, new_one, soon()), Outcome::refused);
  fake("cibadmin", "exit 102");
  EXPECT_EQ(shared().replace_record(old_one, new_one, soon()), Outcome::unknown);
  fake("cibadmin", "exec sleep 60");
  EXPECT_EQ(shared().replace_record(old_one, new_one, boot_time() + 200ms), Outcome::unknown);
}

TEST_F(InTheCluster, creating_the_first_record_never_overwrites_another) {
  const Record first{.epoch = 1, .sequence = 0, .primary = "n1", .in_sync = ""};
  EXPECT_EQ(shared().replace_record(Record{}, first, soon()), Outcome::done);
  EXPECT_NE(calls().find("cibadmin --create --scope crm_config"), std::string::npos) << calls();
  fake("cibadmin", "exit 108");
  fake("crm_attribute", "echo 'e=1 q=0 p=n2 s=-'");
  EXPECT_EQ(shared().replace_record(Record{}, first, soon()), Outcome::refused);
}

TEST_F(InTheCluster, the_first_record_joins_that_of_another_database) {
  const Record first{.epoch = 1, .sequence = 0, .primary = "n1", .in_sync = ""};
  fake("cibadmin", "case $1 in --create) exit 108;; esac");
  fake("crm_attribute", "exit 105");
  EXPECT_EQ(shared().replace_record(Record{}, first, soon()), Outcome::done);
  EXPECT_NE(calls().find("[@id='systole-records'][not(nvpair[@name='db']"), std::string::npos) << calls();
  fake("cibadmin", "case $1 in --create) exit 108;; *) exit 105;; esac");
  EXPECT_EQ(shared().replace_record(Record{}, first, soon()), Outcome::refused) << "another node was faster";
}

TEST_F(InTheCluster, only_members_that_know_no_newer_record_count_as_seen) {
  fake("crm_attribute", "echo 'e=3 q=7 p=n1 s=n2'");
  fake("crm_node", "echo n1 n2 n3 n4");
  fake("attrd_updater",
       "echo 'name=\"db-report\" host=\"n1\" value=\"primary 3.7\"'\n"
       "echo 'name=\"db-report\" host=\"n2\" value=\"replica 3.7 streams\"'\n"
       "echo 'name=\"db-report\" host=\"n3\" value=\"replica 4.0\"'\n"
       "echo 'name=\"db-report\" host=\"n4\" value=\"no notice at all\"'\n"
       "echo 'name=\"db-report\" host=\"n5\" value=\"replica 3.7\"'");
  const OwnCopy own(agents::paths_from(env_), "db");
  const ClusterView seen = check_cluster(shared(), own, soon());
  EXPECT_EQ(seen.shared, old_one);
  EXPECT_EQ(seen.members, (std::vector<std::string>{"n1", "n2", "n3", "n4"}));
  EXPECT_EQ(seen.reports.size(), 4U);
  EXPECT_EQ(seen.seen, (std::vector<std::string>{"n1", "n2"}));
  EXPECT_FALSE(seen.majority);
}

TEST_F(InTheCluster, of_a_removed_database_no_property_remains) {
  fake("crm_attribute", "case $* in *_events*) exit 105;; esac");  // it was never set
  EXPECT_TRUE(shared().remove(soon()));
  EXPECT_EQ(calls(),
            "crm_attribute -t crm_config -n db_REPL_INFO -D -s mysql_replication\n"
            "crm_attribute -t crm_config -n db_events -D -s mysql_replication\n"
            "crm_attribute -t crm_config -n db -D -s systole-records\n");
}

TEST_F(InTheCluster, of_a_removed_database_no_copy_of_the_record_remains) {
  const OwnCopy own(agents::paths_from(env_), "db");
  ASSERT_TRUE(own.keep(old_one));
  ASSERT_TRUE(own.set_override(old_one, "aa"));
  EXPECT_TRUE(own.remove());
  EXPECT_EQ(own.read().value(), Record{});
  EXPECT_FALSE(own.operator_confirmed("aa"));
  EXPECT_TRUE(own.remove()) << "twice";
}

TEST_F(InTheCluster, removing_a_database_removes_its_marks_but_no_schema) {
  Settings settings;
  settings.datadir = folder_;
  settings.user = ::getpwuid(::geteuid())->pw_name;
  std::filesystem::create_directory(folder_ + "/systole_shop");  // a user's database
  for (const char* const name : {"identity", "compared"}) ASSERT_TRUE(ManifestEntry(settings, name).set("x\n"));
  EXPECT_TRUE(remove_marks(settings));
  EXPECT_FALSE(ManifestEntry(settings, "identity").is_set());
  EXPECT_FALSE(ManifestEntry(settings, "compared").is_set());
  EXPECT_TRUE(std::filesystem::exists(folder_ + "/systole_shop"));
}

/// n2 is lost. tools_say() sets what the tools report about it.
class AfterALoss : public InTheCluster {
 protected:
  void SetUp() override {
    InTheCluster::SetUp();
    fake("crm_attribute",
         "case $* in *fencing-enabled*) exit 105;; *stonith-enabled*) echo true;; *) echo 'e=3 q=7 p=n1 s=n2';; esac");
    fake("crm_node", "echo n1 n2");
    fake("attrd_updater",
         "echo 'name=\"db-report\" host=\"n1\" value=\"primary 3.7\"'\n"
         "echo 'name=\"db-report\" host=\"n2\" value=\"replica 3.7 streams\"'");
    ASSERT_EQ(look().seen.size(), 2U);
    fake("crm_node", "echo n1");
  }
  ClusterView look() { return check_cluster(shared(), OwnCopy(agents::paths_from(env_), "db"), soon()); }
  void tools_say(const std::string& expected, const std::string& status, std::int64_t ago_s = 0) {
    fake("cibadmin",
         "echo '<node_state id=\"2\" uname=\"n2\" in_ccm=\"false\" crmd=\"offline\" expected=\"" + expected + "\"/>'");
    fake("stonith_admin",
         "[ \"$TZ $3\" = 'UTC0 --verbose' ] || exit 1\necho '<fence_event action=\"reboot\" target=\"n2\" status=\"" +
             status + "\" completed=\"'\"$(date -u -d '-" + std::to_string(ago_s) +
             " seconds' '+%Y-%m-%d %H:%M:%SZ')\"'\"/>'");
  }
};

TEST_F(AfterALoss, a_node_that_was_fenced_is_known_to_be_out) {
  tools_say("down", "success");
  EXPECT_EQ(look().fenced, std::vector<std::string>{"n2"});
}

TEST_F(AfterALoss, fencing_proves_nothing_after_this_nodes_own_handover) {
  ASSERT_TRUE(OwnCopy(agents::paths_from(env_), "db").keep(parse_record("e=3 q=7 p=n1 s=n2").value()));
  tools_say("down", "success");
  fake("attrd_updater", "echo 'name=\"db-report\" host=\"n1\" value=\"replica 3.7\"'");
  for (const std::string stored : {"e=3 q=7 p=n1 s=n2", "e=2 q=1 p=n1 s=n2"}) {
    fake("crm_attribute", "case $* in *fencing-enabled*) exit 105;; *stonith-enabled*) echo true;; *handover*) echo '" +
                              stored + "';; *) echo 'e=3 q=7 p=n1 s=n2';; esac");
    EXPECT_EQ(look().fenced.empty(), stored.starts_with("e=3")) << stored;
  }
}

TEST_F(AfterALoss, a_handover_counts_only_until_the_node_joins_again) {
  ASSERT_TRUE(OwnCopy(agents::paths_from(env_), "db").keep(parse_record("e=4 q=1 p=n2 s=n1").value()));
  fake("attrd_updater", "echo 'name=\"db-report\" host=\"n1\" value=\"replica 4.1\"'");
  fake("crm_attribute", "case $* in *-enabled*) echo false;; *) echo 'e=4 q=1 p=n2 s=n1';; esac");
  tools_say("down", "failed");
  EXPECT_EQ(look().handed_over, "n2");
  tools_say("member", "failed");
  EXPECT_EQ(look().handed_over, "");
}

TEST_F(AfterALoss, failed_old_or_pending_fencing_is_not_evidence) {
  tools_say("down", "failed");
  EXPECT_TRUE(look().fenced.empty());
  tools_say("down", "success", 3600);
  EXPECT_TRUE(look().fenced.empty()) << "it was a member since: it may have been shut down in maintenance mode";
  tools_say("member", "success");
  EXPECT_TRUE(look().fenced.empty()) << "the cluster itself does not count it as down yet";
}

TEST_F(AfterALoss, crmd_which_drives_no_devices_is_not_asked) {
  tools_say("down", "success");
  env_["SYSTOLE_RUNDIR"] = "/run/systole";
  EXPECT_TRUE(look().fenced.empty());
}

TEST_F(AfterALoss, a_tool_that_fails_does_not_look_like_silence) {
  fake("crm_node", "exit 102");
  EXPECT_TRUE(look().seen.empty()) << "seen and no member any more would be evidence in crash-safe mode";
}

TEST_F(AfterALoss, fencing_is_enabled_unless_it_is_disabled) {
  EXPECT_TRUE(shared().safeguards(soon()).value().fencing);
  fake("crm_attribute", "exit 105");
  EXPECT_TRUE(shared().safeguards(soon()).value().fencing) << "Pacemaker's default";
  fake("crm_attribute", "echo false");
  EXPECT_FALSE(shared().safeguards(soon()).value().fencing);
  fake("crm_attribute", "exit 102");
  EXPECT_FALSE(shared().safeguards(soon()));
}

TEST_F(AfterALoss, the_new_name_of_the_fencing_option_wins) {
  fake("crm_attribute", "case $* in *fencing-enabled*) echo false;; *) exit 105;; esac");
  EXPECT_FALSE(shared().safeguards(soon()).value().fencing);
  fake("crm_attribute", "case $* in *fencing-enabled*) echo true;; *) echo false;; esac");
  EXPECT_TRUE(shared().safeguards(soon()).value().fencing);
  fake("crm_attribute", "case $* in *fencing-enabled*) echo garbled;; *) echo false;; esac");
  EXPECT_TRUE(shared().safeguards(soon()).value().fencing);
}

TEST_F(AfterALoss, fencing_that_was_enabled_later_counts_at_the_next_loss) {
  const ClusterManager lasting = shared();
  const OwnCopy own(agents::paths_from(env_), "db");
  fake("crm_attribute",
       "case $* in *fencing-enabled*) exit 105;; *stonith-enabled*) echo false;; *) echo 'e=3 q=7 p=n1 s=n2';; esac");
  fake("crm_node", "echo n1 n2");
  EXPECT_TRUE(check_cluster(lasting, own, soon()).unguarded);
  fake("crm_attribute",
       "case $* in *fencing-enabled*) exit 105;; *stonith-enabled*) echo true;; *) echo 'e=3 q=7 p=n1 s=n2';; esac");
  fake("crm_node", "echo n1");
  EXPECT_FALSE(check_cluster(lasting, own, soon()).unguarded);
}

TEST_F(AfterALoss, a_fenced_node_stays_out_until_it_publishes_anything) {
  tools_say("down", "success");
  ASSERT_EQ(look().fenced, std::vector<std::string>{"n2"});
  fake("crm_node", "echo n1 n2");
  fake("attrd_updater", "echo 'name=\"db-report\" host=\"n1\" value=\"replica 3.7\"'");
  EXPECT_EQ(look().fenced, std::vector<std::string>{"n2"});
  fake("attrd_updater", "echo 'name=\"db-report\" host=\"n2\" value=\"down 4.0\"'");
  EXPECT_TRUE(look().fenced.empty());
  fake("attrd_updater", "exit 105");
  EXPECT_TRUE(look().fenced.empty()) << "the agent has run there since";
}

TEST_F(InTheCluster, a_missing_tool_has_not_said_there_is_no_record) {
  fake("crm_attribute", "");
  ASSERT_TRUE(write_file(folder_ + "/crm_attribute", "#!/no/such/interpreter\n", false, 0755));
  EXPECT_FALSE(shared().record(soon()));
}

TEST_F(InTheCluster, a_primary_replaced_while_alone_remembers_that_until_it_rejoins) {
  const OwnCopy own(agents::paths_from(env_), "db");
  for (const auto& [record, alone] : {std::pair{"e=1 q=1 p=n1 s=n2", false},
                                      {"e=2 q=0 p=n2 s=-", false},
                                      {"e=3 q=0 p=n1 s=-", true},
                                      {"e=4 q=0 p=n2 s=-", true},
                                      {"e=5 q=0 p=n3 s=-", true},
                                      {"e=5 q=1 p=n3 s=n1", false}}) {
    ASSERT_TRUE(own.keep(parse_record(record).value()));
    EXPECT_EQ(to_string(own.read().value()), record);
    EXPECT_EQ(own.was_primary_alone("n1"), alone) << record;
  }
}

TEST_F(InTheCluster, nothing_is_made_up_when_no_tool_answers) {
  for (const char* const tool : {"crm_attribute", "attrd_updater", "crm_node"}) fake(tool, "exit 102");
  const OwnCopy own(agents::paths_from(env_), "db");
  const ClusterView seen = check_cluster(shared(), own, soon());
  EXPECT_FALSE(seen.shared);
  EXPECT_TRUE(seen.members.empty());
  EXPECT_TRUE(seen.reports.empty());
  EXPECT_TRUE(seen.seen.empty());
}

/// The cluster manager may restart between two queries. A primary must not conclude from half an answer that it is
/// alone.
TEST_F(AfterALoss, a_partial_answer_is_discarded) {
  fake("crm_node", "exit 102");
  const ClusterView seen = look();
  EXPECT_FALSE(seen.shared);
  EXPECT_TRUE(seen.members.empty());
}

}  // namespace
}  // namespace systole::mysql
