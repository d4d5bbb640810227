// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the settings that could make a replica's data differ from its primary's: which ones are refused, overruled, set
// back or reported.
#include "agents/mysql/server/unsafe_settings.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>

#include "agents/mysql/policy/judge.hpp"
#include "agents/mysql/protocol/sync_coordinator.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/settings.hpp"
#include "agents/mysql/workers/definition_flush.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {
namespace {

using Row = std::map<std::string, std::string, std::less<>>;

Cells cells(Row row) {
  return [row = std::move(row)](std::string_view column) {
    const auto found = row.find(column);
    return found == row.end() ? std::string{} : found->second;
  };
}

TEST(SameData, a_flush_that_fails_twice_is_reported) {
  Settings settings;
  settings.datadir = "/no/such/folder";
  DefinitionFlush flush(settings);
  const Time end = boot_time() + 60s;
  while (flush.step() && pause_for(1ms, end)) continue;
  EXPECT_EQ(flush.lasting_failure(), "");
  for (Duration pause = 10ms; flush.lasting_failure().empty() && pause_for(pause, end); pause *= 2)
    static_cast<void>(flush.step());
  EXPECT_NE(flush.lasting_failure(), "");
}

TEST(SameData, names_each_setting_that_voids_the_guarantee) {
  const auto check = [](const std::string& name, const std::string& value, const std::string& cure) {
    const std::string option = "--loose-" + name + value;
    const auto found = unsafe_options({option});
    ASSERT_EQ(found.size(), 1U) << name;
    EXPECT_TRUE(found.front().starts_with(name));
    EXPECT_TRUE(unsafe_options({option, cure}).empty()) << cure;
  };
  check("binlog-storage-engine", "=innodb", "--binlog_storage_engine=");
  check("wsrep-on", "", "--wsrep_on=OFF");
  check("group-replication-group-name", "=aaaa", "--group_replication_start_on_boot=off");
  check("debug-no-sync", "", "--skip-debug-no-sync");
  check("secure-timestamp", "=YES", "--secure-timestamp=REPLICATION");
  check("innodb-flush-method", "=NOSYNC", "--innodb_flush_method=O_DIRECT");
  check("innodb-force-recovery", "=1", "--innodb_force_recovery=0");
  check("tc-heuristic-recover", "=ROLLBACK", "--tc-heuristic-recover=OFF");
}

TEST(SameData, refuses_each_spelling_that_mariadb_accepts) {
  for (const auto& [word, name] : {std::pair{"--DEBUG_NO_SYNC", "debug-no-sync"},
                                   {"--debug-no-s", "debug-no-sync"},
                                   {"--enable-loose-debug-no-sync", "debug-no-sync"},
                                   {"--autoset-debug-no-sync", "debug-no-sync"},
                                   {"--disable-debug-no-sync=0", "debug-no-sync"},
                                   {"--cache.debug-no-sync", "debug-no-sync"},
                                   {"--Skip-Grant", "skip-grant-tables"},
                                   {"--SKIP-LOG-BIN", "log-bin"},
                                   {"--Binlog_Ignore_DB=a.b", "binlog-ignore-db"},
                                   {"--maximum-innodb-force-r=1", "innodb-force-recovery"},
                                   {"--innodb-flush-m=nos", "innodb-flush-method"},
                                   {"--innodb-flush-method=02", "innodb-flush-method"},
                                   {"--secure-t=y", "secure-timestamp"},
                                   {"--secure-timestamp=3", "secure-timestamp"}}) {
    const auto found = unsafe_options({word});
    EXPECT_TRUE(found.size() == 1 && found.front().starts_with(name)) << word;
  }
}

TEST(SameData, takes_no_other_option_for_an_abbreviation) {
  for (const char* const word : {"--innodb=ON", "--debug=d,info", "--wsrep", "--group-replication=FORCE",
                                 "--innodb-force-primary-key=1", "--skip-debug-no-s", "--innodb-flush-m=f"})
    EXPECT_TRUE(unsafe_options({word}).empty()) << word;
  EXPECT_TRUE(unsafe_options({"--innodb-force-recovery=1", "--Innodb_Force_Rec=0"}).empty());
}

TEST(SameData, names_each_filter_in_a_configuration) {
  for (const auto& [word, name] :
       {std::pair{"--replicate-do-db=shop", "replicate-do-db"},
        std::pair{"--replicate_ignore_db=shop", "replicate-ignore-db"},
        std::pair{"--replicate-do-table=a.b", "replicate-do-table"},
        std::pair{"--replicate-ignore-table=a.b", "replicate-ignore-table"},
        std::pair{"--replicate-wild-do-table=a.%", "replicate-wild-do-table"},
        std::pair{"--loose-replicate-wild-ignore-table=a.%", "replicate-wild-ignore-table"},
        std::pair{"--replicate-rewrite-db=a->b", "replicate-rewrite-db"},
        std::pair{"--other.replicate-do-db=shop", "replicate-do-db"},
        std::pair{"--replicate-ignore-d=shop", "replicate-ignore-db"}, std::pair{"--binlog-do-db=shop", "binlog-do-db"},
        std::pair{"--binlog-ignore-db=mysql", "binlog-ignore-db"}}) {
    const auto found = unsafe_options({"--log-bin", word, word});
    ASSERT_EQ(found.size(), 1U) << word;
    EXPECT_TRUE(found.front().starts_with(name)) << found.front();
  }
  EXPECT_TRUE(unsafe_options({"--replicate-same-server-id=0", "--binlog-format=ROW", "--replicate-annotate-row-events",
                              "--binlog-cache-size=32768", "--server-id=3"})
                  .empty());
}

TEST(SameData, overrules_what_the_user_says_on_the_command_line) {
  ServerOptions options;
  options.binary = "mariadbd";
  options.additional = {"--slave-skip-errors=all", "--binlog-format=STATEMENT"};
  options.replicates = true;
  const auto argv = command_line(options);
  const auto place = [&](const char* word) { return std::ranges::find(argv, word) - argv.begin(); };
  EXPECT_LT(place("--slave-skip-errors=all"), place("--slave-skip-errors=OFF"));
  EXPECT_LT(place("--binlog-format=STATEMENT"), place("--binlog-format=ROW"));
  EXPECT_LT(place("--binlog-format=ROW"), std::ssize(argv));
  const auto said = overruled_options(options.additional);
  ASSERT_EQ(said.size(), 2U);
  EXPECT_TRUE(said.front().starts_with("slave-skip-errors=all")) << said.front();
  EXPECT_EQ(overruled_options({"--slave-max-allowed-packet=1M"}, Product::mysql).size(), 1U);
  EXPECT_TRUE(overruled_options({"--binlog-format=row", "--slave-exec-mode=strict", "--slave-max-allowed-packet=1024M"})
                  .empty());
}

/// A setting that must have one value, and a value with which copies differ or lose acknowledged writes.
struct Guard {
  const char *option, *wrong;
  const char* overruled_by;  // follows the user's own option on the command line; "": options.cpp sets it
  const char* undone_by;     // "": it cannot be changed while replication runs
};
constexpr std::array guards{
    Guard{"replicate-events-marked-for-skip", "FILTER_ON_MASTER", "--replicate-events-marked-for-skip=REPLICATE", ""},
    Guard{"slave-skip-errors", "all", "--slave-skip-errors=OFF", ""},
    Guard{"slave-exec-mode", "IDEMPOTENT", "--slave-exec-mode=STRICT", "SET GLOBAL slave_exec_mode='STRICT'"},
    Guard{"slave-type-conversions", "ALL_LOSSY", "--slave-type-conversions=", "SET GLOBAL slave_type_conversions=''"},
    Guard{"slave-run-triggers-for-rbr", "YES", "--slave-run-triggers-for-rbr=NO",
          "SET GLOBAL slave_run_triggers_for_rbr='NO'"},
    Guard{"gtid-domain-id", "6", "--gtid-domain-id=0", "SET GLOBAL gtid_domain_id=0"},
    Guard{"binlog-format", "MIXED", "--binlog-format=ROW", "SET GLOBAL binlog_format='ROW'"},
    Guard{"default-storage-engine", "MyISAM", "--default-storage-engine=InnoDB",
          "SET GLOBAL default_storage_engine='InnoDB'"},
    Guard{"slave-max-allowed-packet", "16M", "--slave-max-allowed-packet=1G", ""},
    Guard{"read-binlog-speed-limit", "500", "--read-binlog-speed-limit=0", ""},
    Guard{"slave-max-statement-time", "60", "--loose-slave-max-statement-time=0", ""},
    Guard{"relay-log-purge", "0", "--relay-log-purge=ON", ""},
    Guard{"relay-log-space-limit", "4M", "--relay-log-space-limit=0", ""},
    Guard{"master-info-file", "/var/log/mysql/master.info", "--master-info-file=master.info", ""},
    Guard{"relay-log-info-file", "relay.info", "--relay-log-info-file=relay-log.info", ""},
    Guard{"sync-binlog", "0", "", "SET GLOBAL sync_binlog=1"},
    Guard{"innodb-flush-log-at-trx-commit", "2", "", "SET GLOBAL innodb_flush_log_at_trx_commit=1"},
    Guard{"gtid-strict-mode", "0", "", "SET GLOBAL gtid_strict_mode=1"},
    Guard{"rpl-semi-sync-master-wait-point", "AFTER_COMMIT", "",
          "SET GLOBAL rpl_semi_sync_master_wait_point='AFTER_SYNC'"},
    Guard{"rpl-semi-sync-master-wait-no-slave", "0", "", "SET GLOBAL rpl_semi_sync_master_wait_no_slave=1"},
    Guard{"rpl-semi-sync-master-timeout", "1000", "", "SET GLOBAL rpl_semi_sync_master_timeout=9223372036854775807"},
};

TEST(SameData, guards_each_setting_with_which_copies_differ) {
  const auto overruling = overruling_options();
  for (const Guard& guard : guards) {
    SCOPED_TRACE(guard.option);
    const std::string option = guard.option, overruled_by = guard.overruled_by, undone_by = guard.undone_by;
    EXPECT_EQ(std::ranges::count(overruling, overruled_by), overruled_by.empty() ? 0 : 1);
    EXPECT_EQ(overruled_options({"--" + option + "=" + guard.wrong}).size(), overruled_by.empty() ? 0U : 1U);
    std::string variable = option;
    std::ranges::replace(variable, '-', '_');
    const auto changes = changes_in(cells({{variable, guard.wrong}}));
    ASSERT_EQ(changes.size(), undone_by.empty() ? 0U : 1U);
    if (undone_by.empty()) continue;
    EXPECT_EQ(undoing(changes.front()), undone_by);
    EXPECT_NE(kept_columns().find("@@global." + variable + " AS " + variable), std::string::npos);
  }
  const auto refused = std::ranges::count(guarded_settings(), AtStart::refused, &GuardedSetting::at_start);
  EXPECT_EQ(std::ssize(guards) + refused, std::ssize(guarded_settings())) << "a setting is missing in this test";
}

TEST(SameData, leaves_a_server_without_replicas_alone) {
  ServerOptions options;
  options.additional = {"--binlog-format=MIXED"};
  const auto argv = command_line(options);
  EXPECT_EQ(std::ranges::find(argv, "--binlog-format=ROW"), argv.end());
}

TEST(SameData, sets_back_what_was_changed_at_run_time) {
  Row row{{"slave_exec_mode", "STRICT"},
          {"slave_type_conversions", ""},
          {"slave_run_triggers_for_rbr", "NO"},
          {"binlog_format", "ROW"},
          {"sync_binlog", "1"},
          {"gtid_strict_mode", "1"},
          {"rpl_semi_sync_master_timeout", "9223372036854775807"}};
  EXPECT_TRUE(changes_in(cells(row)).empty());
  EXPECT_TRUE(changes_in(cells({})).empty());
  row["slave_exec_mode"] = "IDEMPOTENT";
  row["sync_binlog"] = "0";
  row["slave_type_conversions"] = "ALL_LOSSY";
  const auto changes = changes_in(cells(row));
  ASSERT_EQ(changes.size(), 3U);
  EXPECT_EQ(undoing(changes[0]), "SET GLOBAL slave_exec_mode='STRICT'");
  EXPECT_EQ(undoing(changes[1]), "SET GLOBAL slave_type_conversions=''");
  EXPECT_EQ(undoing(changes[2]), "SET GLOBAL sync_binlog=1");
}

TEST(SameData, keeps_the_wait_that_the_helper_relies_on) {
  EXPECT_TRUE(changes_in(cells({{"rpl_semi_sync_master_timeout", std::to_string(commit_wait_ms)}})).empty());
  EXPECT_EQ(changes_in(cells({{"rpl_semi_sync_master_timeout", "1000"}})).size(), 1U);
}

TEST(SameData, finds_what_a_replica_leaves_out) {
  const Row whole{{"Connection_name", ""},
                  {"Replicate_Do_DB", ""},
                  {"Skip_Counter", "0"},
                  {"Slave_IO_Running", "Yes"},
                  {"Slave_SQL_Running", "Yes"}};
  EXPECT_EQ(gap_in(cells(whole)), "");
  for (const auto& [column, value] :
       {std::pair{"Replicate_Do_DB", "shop"}, std::pair{"Replicate_Ignore_DB", "shop"},
        std::pair{"Replicate_Do_Table", "shop.a"}, std::pair{"Replicate_Ignore_Table", "shop.a"},
        std::pair{"Replicate_Wild_Do_Table", "shop.%"}, std::pair{"Replicate_Wild_Ignore_Table", "shop.%"},
        std::pair{"Replicate_Rewrite_DB", "a->b"}, std::pair{"Replicate_Ignore_Server_Ids", "7"},
        std::pair{"Replicate_Do_Domain_Ids", "1"}, std::pair{"Replicate_Ignore_Domain_Ids", "1"},
        std::pair{"Skip_Counter", "1"}, std::pair{"replicate_events_marked_for_skip", "FILTER_ON_SLAVE"},
        std::pair{"Connection_name", "other"}}) {
    Row row = whole;
    row[column] = value;
    EXPECT_NE(gap_in(cells(row)).find(value), std::string::npos) << column;
  }
  Row stopped = whole;
  stopped["Connection_name"] = "other";
  stopped["Slave_IO_Running"] = stopped["Slave_SQL_Running"] = "No";
  EXPECT_EQ(gap_in(cells(stopped)), "");
}

TEST(SameData, distinguishes_data_mismatches_from_other_errors) {
  for (const unsigned number : {1032U, 1062U, 1050U, 1146U, 1396U, 1950U})
    EXPECT_TRUE(says_other_data(number)) << number;
  for (const unsigned number : {0U, 1205U, 1213U, 1021U, 1114U, 1236U}) EXPECT_FALSE(says_other_data(number));
}

/// The helper of n2, which is in sync with n1.
class InSync : public ::testing::Test {
 protected:
  std::vector<SyncEffect> look() {
    now_ += 100ms;
    auto out = coordinator_.step(now_, server_);
    for (SyncEffect& more : coordinator_.step(now_, cluster_)) out.push_back(std::move(more));
    return out;
  }
  static const WriteRecord* written(const std::vector<SyncEffect>& effects) {
    for (const SyncEffect& effect : effects)
      if (const auto* const write = std::get_if<WriteRecord>(&effect)) return write;
    return nullptr;
  }
  Record record_ = parse_record("e=1 q=1 p=n1 s=n2").value();
  Time now_{1h};
  ServerView server_{.alive = true, .answers = true, .streams = true, .acknowledges = true};
  ClusterView cluster_{.shared = record_,
                       .own = record_,
                       .reports = {{"n1", {.kind = Report::Kind::primary, .epoch = 1, .sequence = 1}}},
                       .members = {"n1", "n2"},
                       .seen = {"n1", "n2"}};
  SyncCoordinator coordinator_{{.self = "n2", .instances = 2}, record_, now_};
};

TEST_F(InSync, a_replica_with_a_gap_leaves_sync_immediately) {
  EXPECT_EQ(written(look()), nullptr);
  server_.why_incomplete = "the replication filter replicate-do-db=demo leaves out writes of the primary";
  const auto effects = look();
  ASSERT_NE(written(effects), nullptr);
  EXPECT_EQ(to_string(written(effects)->wanted), "e=1 q=2 p=n1 s=-");
  EXPECT_TRUE(written(effects)->own_first);
}

TEST_F(InSync, a_replica_with_a_gap_cannot_replace_a_lost_primary) {
  look();
  cluster_.members = {"n2"};
  cluster_.reports.clear();
  EXPECT_EQ(written(look()), nullptr);
  server_.why_incomplete = "table shop.orders differs";
  EXPECT_NE(written(look()), nullptr);
  PromotionFacts promotion_facts = coordinator_.promotion_facts();
  promotion_facts.why_incomplete = server_.why_incomplete;
  EXPECT_EQ(promotion_score(promotion_facts), std::nullopt);
}

TEST_F(InSync, a_gap_is_told_to_the_other_nodes) {
  server_.why_incomplete = "streams & 'copy'\nof \xc3\xa4";
  std::optional<Report> reported;
  for (const SyncEffect& effect : look())
    if (const auto* const publish = std::get_if<Publish>(&effect)) reported = publish->report;
  ASSERT_TRUE(reported);
  EXPECT_FALSE(reported->streams);
  EXPECT_FALSE(reported->wants_copy);
  EXPECT_EQ(parse_report(to_string(*reported)), *reported);
  EXPECT_EQ(reported->why_incomplete, "streams ? `copy` of \\u{e4}");
}

}  // namespace
}  // namespace systole::mysql
