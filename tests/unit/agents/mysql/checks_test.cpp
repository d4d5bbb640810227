// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/checks.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <pwd.h>
#include <unistd.h>
#include <cstdlib>
#include <filesystem>

#include <filesystem>
#include <fstream>

#include "agents/mysql/server/account.hpp"
#include "agents/mysql/server/backup_settings.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/unit.hpp"
#include "agents/mysql/workers/check_watch.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "tests/golden/facts.hpp"

namespace systole::mysql {
namespace {

using tests::each_has_facts;
using tests::has_facts;

TEST(Checks, logs_without_full_row_images_are_a_finding) {
  EXPECT_FALSE(judge_row_images("ROW", "FULL"));
  for (const auto& [format, image] : {std::pair{"MIXED", "FULL"}, {"ROW", "MINIMAL"}, {"row", "NOBLOB"}})
    EXPECT_TRUE(has_facts(judge_row_images(format, image).value().text, {"binlog-row-image=FULL"}));
}

TEST(Checks, super_ignores_read_only_before_mariadb_10_11) {
  EXPECT_TRUE(super_is_free({10, 6, 12}));
  EXPECT_FALSE(super_is_free({10, 11, 19}));
  EXPECT_FALSE(super_is_free({11, 4, 2}));
}

TEST(Checks, binary_logs_must_outlast_a_weekend) {
  const Dialect mariadb = Dialect::usual();
  EXPECT_FALSE(judge_log_expiry(0, mariadb));
  EXPECT_FALSE(judge_log_expiry(3 * 86'400, mariadb));
  EXPECT_TRUE(has_facts(judge_log_expiry(86'400, mariadb).value().text, {"24 hours"}));
  EXPECT_TRUE(each_has_facts(judge_log_expiry(60, mariadb).value().statements, {{"expire_logs_days = 7"}}));
  EXPECT_TRUE(each_has_facts(judge_log_expiry(60, *Dialect::of("8.4.2")).value().statements, {{"seconds = 604800"}}));
}

std::vector<std::string> key_statements(const TableDefinition& table, const char* version = "8.4.2") {
  return cure_for_keyless(table, *Dialect::of(version)).value().statements;
}

TEST(Checks, the_new_key_is_sorted_and_has_a_free_name) {
  const auto cure =
      key_statements({"d", "a`b", {{"SYSTOLE_ID"}, {"x y"}, {.name = "systole_id_2", .is_generated = true}}});
  ASSERT_TRUE(each_has_facts(cure, {{"`d`.`a``b`", "COLUMN systole_id_3", "INVISIBLE"}, {"UNIQUE KEY systole_id_3"}}));
  EXPECT_TRUE(cure[0].ends_with("ORDER BY `SYSTOLE_ID`, `x y`")) << cure[0];
}

TEST(Checks, the_cure_depends_on_the_kind_of_table) {
  const TableDefinition::Column counter{.name = "n", .is_auto_increment = true};
  EXPECT_FALSE(cure_for_keyless({"d", "t", {{.name = "a", .is_key = true}}}, Dialect::usual()));
  EXPECT_TRUE(each_has_facts(key_statements({"d", "t", {counter}}), {{"ADD UNIQUE KEY (`n`)"}}));
  EXPECT_TRUE(each_has_facts(key_statements({"d", "t", {{"a"}}, true}), {{"ADD KEY"}})) << "partitioned";
  EXPECT_FALSE(cure_for_keyless({"d", "t", {counter}, true}, Dialect::usual()));
  EXPECT_TRUE(key_statements({"d", "t", {{"a"}}, false, true}).empty()) << "system-versioned";
}

TEST(Checks, an_interrupted_cure_is_completed) {
  const TableDefinition::Column text{.name = "a", .is_text = true},
      order{.name = "systole_order", .is_generated = true, .is_invisible = true},
      id{.name = "systole_id", .is_auto_increment = true, .is_invisible = true};
  std::vector<std::string> rest = key_statements({"d", "t", {text}}, "10.11.6-MariaDB");
  ASSERT_EQ(rest.size(), 5U);
  for (const auto& added : {order, id}) {
    rest.erase(rest.begin() + 1);
    EXPECT_EQ(key_statements({"d", "t", {text, added}}, "10.11.6-MariaDB"), rest);
  }
}

TEST(Checks, statements_show_no_control_character_or_backslash) {
  EXPECT_EQ(safe_to_paste("DO `ä`"), std::vector<std::string>{"DO `ä`"});
  for (const char* const statement : {"DO `\x1b[2J`", "DO `\\! id`", "DO `\n`"})
    EXPECT_EQ(join(safe_to_paste(statement), ";").find_first_of("\x1b\\\n"), std::string::npos);
}

CheckedServer answering(const std::function<Result<Rows>(const std::string&)>& answer) {
  return {[answer](const std::string& query, Deadline) { return answer(query); }, Dialect::usual(), Deadline::in(1h)};
}

TEST(Checks, a_check_without_a_valid_answer_is_unknown) {
  CheckedServer late = answering([](const std::string&) { return Rows{}; });
  late.deadline = Deadline(Time{});
  for (const CheckedServer& server :
       {answering([](const std::string&) {
          return Error{Errc::timeout, "late"};
        }),
        answering([](const std::string&) { return Rows{std::vector<std::string>(9)}; }), late}) {
    const auto findings = run_checks(server, Checks::all);
    EXPECT_EQ(findings.size(), 9U);
    for (const Finding& each : findings) {
      EXPECT_EQ(each.severity, Severity::unknown);
      EXPECT_TRUE(has_facts(each.text, {"could not be checked"}));
    }
  }
}

TEST(Checks, many_keyless_tables_take_few_queries) {
  for (const std::size_t tables : {10'000U, 10'001U}) {
    int queries = 0;
    const auto answer = [&](const std::string& query) {
      ++queries;
      if (query.find("UNION") != std::string::npos) return Rows(tables, {"d", "t"});
      if (query.find("AS c0") == std::string::npos) return Rows{};
      return Rows{std::vector<std::string>(static_cast<std::size_t>(std::ranges::count(query, '`')) / 4, "0")};
    };
    EXPECT_EQ(run_checks(answering(answer), Checks::serious).size(), tables - 10'000) << "the list is cut";
    EXPECT_LT(queries, 410);
  }
}

DatabaseFacts pair_with(const CheckReport& replica) {
  const auto published = [](Report::Kind kind, const CheckReport& checks) {
    return *parse_report(to_string(Report{.kind = kind, .checks = checks}));
  };
  return {.record = {.primary = "n1", .in_sync = "n2"},
          .reports = {{"n1", published(Report::Kind::primary, {.capacity = {8000, 4096, 100}})},
                      {"n2", published(Report::Kind::replica, replica)}}};
}

TEST(Checks, a_replica_is_compared_with_its_primary) {
  const auto findings = [](Capacity capacity) { return check_replicas(pair_with({.capacity = capacity})); };
  EXPECT_TRUE(findings({4000, 2048}).empty());
  EXPECT_TRUE(findings({64'000, 65'536}).empty());
  EXPECT_EQ(findings({3000, 4096}).at(0).severity, Severity::note);
  EXPECT_EQ(findings({2000, 4096}).at(0).severity, Severity::serious);
  EXPECT_TRUE(has_facts(findings({500, 4096}).at(0).text, {"n2", "n1", "0.5 instead of 8"}));
  EXPECT_TRUE(each_has_facts(findings({8000, 128}).at(0).statements, {{"innodb_buffer_pool_size = 4294967296"}}));
  EXPECT_TRUE(findings({8000, 4096, 90}).empty());
  EXPECT_TRUE(has_facts(findings({8000, 4096, 40}).at(0).text, {"n2 has 40 GiB", "n1 has 100 GiB"}));
  EXPECT_EQ(findings({}).at(0).severity, Severity::unknown) << "an earlier version of the agent";
  EXPECT_EQ(check_replicas({}).at(0).severity, Severity::unknown);
}

TEST(Checks, a_smaller_disk_is_a_note) {
  DatabaseFacts facts = pair_with({});
  for (auto& [node, report] : facts.reports) report.checks.capacity = {1000, 128, 100};
  EXPECT_TRUE(check_replicas(facts).empty());
  facts.reports.at(facts.record.primary).checks.capacity.disk_gib = 200;
  EXPECT_EQ(check_replicas(facts).at(0).severity, Severity::note);
}

TEST(Checks, the_status_shows_only_serious_findings) {
  const auto shown = [](const CheckReport& replica) { return warnings_of(pair_with(replica), "db"); };
  EXPECT_TRUE(shown({}).empty());
  EXPECT_TRUE(shown({.capacity = {3000, 4096}}).empty());
  EXPECT_TRUE(each_has_facts(shown({.capacity = {8000, 128}}), {{"n2", "128 MiB"}}));
  EXPECT_TRUE(each_has_facts(shown({.keyless = "d.a, d.b"}), {{"primary key", "d.a, d.b", "systole mysql check db"}}));
  EXPECT_TRUE(each_has_facts(shown({.unchecked = "x could not be checked"}), {{"n2", "x could not be checked"}}));
}

TEST(Checks, a_failure_keeps_findings_and_shows_after_a_minute) {
  TableReport report;
  report.add(Time{}, {.keyless = "d.log"});
  report.add(Time{5s}, {.failure = "late"});
  EXPECT_EQ(report.known().keyless, "d.log");
  EXPECT_EQ(report.known().failure, "");
  report.add(Time{65s}, {.failure = "late"});
  EXPECT_EQ(report.known().failure, "late");
  report.add(Time{70s}, {});
  EXPECT_EQ(report.known().keyless + report.known().failure, "");
}

TEST(Checks, the_lowest_cpu_quota_of_all_parents_counts) {
  const std::string root = fmt::format("{}systole-quota-{}", testing::TempDir(), ::getpid());
  std::string folder = root;
  for (const char* const quota : {"max 100000\n", "150000 100000\n", "400000 100000\n", "max 100000\n"}) {
    std::filesystem::create_directories(folder += "/a");
    std::ofstream(folder + "/cgroup.procs") << "";
    std::ofstream(folder + "/cpu.max") << quota;
  }
  EXPECT_EQ(cpu_quota(folder), 1500U);
  EXPECT_EQ(cpu_quota(root + "/a"), std::nullopt);
  EXPECT_EQ(cpu_quota(""), std::nullopt);
  std::filesystem::remove_all(root);
}

TEST(PasswordHash, is_that_of_the_servers_function) {
  EXPECT_EQ(native_password_hash("password"), "*2470C0C06DEE42FD1618BB99005ADCA2EC9D1E19");
}

TEST(PasswordHash, is_that_of_sha_crypt) {
  EXPECT_EQ(sha2_password_hash("a password that is longer than one digest", "saltstring"),
            "$A$005$saltstringasMc6glbBPPhNSogo9y9cFWCwTC62tkCZaEiS/rl/S.");  // openssl passwd -5
}

// MySQL 8.4.2 has stored these for CREATE USER.
TEST(PasswordHash, is_that_of_mysql_at_each_length) {
  const auto expect = [](std::size_t length, const std::string& hex_salt, const std::string& digest) {
    std::string password, salt;
    while (password.size() < length) password += static_cast<char>('a' + password.size() % 26);
    for (std::size_t i = 0; i < hex_salt.size(); i += 2)
      salt += static_cast<char>(std::stoi(hex_salt.substr(i, 2), nullptr, 16));
    EXPECT_EQ(sha2_password_hash(password, salt), "$A$005$" + salt + digest) << length;
  };
  expect(1, "15435F74732E10713D140D796036091420741072", "IJFQvK6GEXyGMXANv7pzEIU0..qON.FXVGnL7wi4HqC");
  expect(8, "3775024D2049350A253F2F0B2D7729326B05746A", "3VbVBBNVCf/JBFQ2YfetVTjnDPUqQ.GlBAo7Sv.JPD.");
  expect(31, "153018692B5103555F2B41393C7C535A03083B28", "/drqsXU3xHf78.4MlDVIbeG0o0Sa.CEMu4KJrQm5h6A");
  expect(32, "49345D6D775E625F3A582C1D44441F636A4B0619", "a3uYSJvrUdNocLtlSeg3DskopQgLz/9hqjKvcoIjL54");
  expect(33, "0F06230D450D1548546E06347D0847216B17255C", "BTZsCIBxc6Ff2pOV.JshxnPCMD71oI6Z0.bbE3cIz4B");
  expect(64, "760E58321A2F46393355234F4732080371051A2A", "8eeSLv4e9ndppl6l8DYLgxOfHGQItAMVdcHmz7LSLSB");
  expect(65, "5A0F1D7004691E11452177365E64266549577C34", "aUfmh1RjtRtBhIhtHYSZz6PRlFWcPrAqIN6lQ/5y/a2");
  expect(256, "5D313243330F473738382D7473293A0B6F047261", "l/AWSkjrpU57J/940wZXs/kVzLt.Ui8MrU44Cf7Yc5.");
}

class ServerLayout : public testing::Test {
 protected:
  void SetUp() override {
    settings_.user = ::getpwuid(::geteuid())->pw_name;
    settings_.datadir = root_ / "data";
    put("disk/file");
    put("data/tls/key");
    std::filesystem::create_directory_symlink("../disk", root_ / "data/link");
  }
  void TearDown() override { std::filesystem::remove_all(root_); }
  void put(const std::string& name, std::uint64_t bytes = 0) const {
    std::filesystem::create_directories((root_ / name).parent_path());
    std::ofstream(root_ / name).close();
    std::filesystem::resize_file(root_ / name, bytes);
  }

  const std::filesystem::path root_ = testing::TempDir() + "systole-layout-" + std::to_string(::getpid());
  Settings settings_;
};

TEST_F(ServerLayout, only_data_outside_the_datadir_is_refused) {
  const std::string& data = settings_.datadir;
  EXPECT_TRUE(check_self_contained(
      data + "/", {"--innodb-data-home-dir=" + data, "--aria-log-dir-path=./",
                   "--innodb-undo-directory=" + data + "/a/b/", "--log-bin=/a/b", "--innodb-doublewrite-dir=/a"}));
  for (const std::string& option :
       std::vector<std::string>{"--innodb_log_group_home_dir=" + data + "2", "--aria-log-dir-path=..",
                                "--innodb-undo-directory=link/undo", "--innodb-data-file-path=a:1G;/b:1G"})
    EXPECT_FALSE(check_self_contained(data, {option})) << option;
}

TEST(ServerLogs, need_an_index_that_the_server_can_name) {
  for (const char* const name : {"list", "./a.b/list.index"})
    EXPECT_TRUE(check_log_paths("/proc/data", {std::string("--log-bin-index=") + name})) << name;
  for (const char* const option : {"--log-bin-index=bin.log.index", "--relay-log-index=/proc/relay.idx"})
    EXPECT_FALSE(check_log_paths("/proc/data", {option})) << option;
}

TEST(ServerLogs, in_memory_are_refused) {
  EXPECT_TRUE(check_log_paths("/proc/data", {"--log-bin=bin", "--relay-log=/proc/logs/relay"}));
  EXPECT_TRUE(check_log_paths("/dev/shm/data", {"--relay-log=/dev/shm/relay"})) << "as the whole database is";
  for (const char* const option : {"--relay-log=/dev/shm/missing/relay", "--log-bin-index=/dev/shm/list"})
    EXPECT_FALSE(check_log_paths("/proc/data", {option})) << option;
}

TEST_F(ServerLayout, a_copy_gets_what_the_options_name) {
  for (const char* const name : {"one", "two", "undo001", "undo002/t.frm", "#innodb_redo/1", "aria_log_control"})
    put(std::string("copy/") + name);
  put("data/private_key.pem");
  ASSERT_TRUE(
      arrange_copy(settings_,
                   {"--innodb-data-home-dir=" + settings_.datadir + "/.a/b/", "--innodb-data-file-path=one:1G;two:1G",
                    "--innodb-undo-directory=u", "--innodb-log-group-home-dir=./r", "--tmpdir=../other:t",
                    "--log-bin=link/bin", "--relay-log=link/relay", "--ssl-key=tls/key", "--secure-file-priv=NULL"},
                   root_ / "copy"));
  for (const std::string& name : words(".a/b/one .a/b/two u/undo001 undo002/t.frm r/#innodb_redo/1 aria_log_control t "
                                       "link/file tls/key private_key.pem"))
    EXPECT_TRUE(exists(root_ / "copy" / name)) << name;
  for (const char* const name : {"other", "copy/one", "copy/NULL"}) EXPECT_FALSE(exists(root_ / name)) << name;
}

TEST_F(ServerLayout, each_way_to_load_a_keyring_forbids_backups) {
  settings_.product = Product::mysql;
  settings_.binary = root_ / "mysqld";
  const auto allows = [&](const std::vector<std::string>& options) {
    const auto checked = check_backup_setting(settings_, options, "to", "/var/backups/db");
    return checked || checked.error().code != Errc::refused;
  };
  EXPECT_TRUE(allows({"--plugin-load-add=a.so", "--loose-keyring_file_data=/a"}));
  EXPECT_FALSE(allows({"--early_plugin_load=keyring_file.so"}));
  for (const char* const manifest : {"mysqld.my", "data/mysqld.my"}) {
    ASSERT_TRUE(write_file(root_ / manifest, R"({"components": "file://component_keyring_file"})"));
    EXPECT_FALSE(allows({})) << manifest;
    remove(root_ / manifest);
  }
}

TEST_F(ServerLayout, a_redo_log_without_room_keeps_its_size) {
  const auto limits = [&](const char* option) { return join(redo_log_limits(settings_, {option}), " "); };
  EXPECT_EQ(limits("--innodb-log-file-size=900T"), "--loose-innodb_log_file_size=100663296");
  EXPECT_TRUE(redo_log_limits(settings_, {"--innodb-log-file-size=1G", "--innodb-log-group-home-dir=none"}).empty())
      << "a disk that cannot be examined is not full";
  put("data/ib_logfile0", 1ULL << 40);
  EXPECT_EQ(limits("--innodb-log-file-size=900T"), "--loose-innodb_log_file_size=1099511627776");
  EXPECT_EQ(limits("--innodb-log-file-size=1T"), "");
  EXPECT_EQ(limits("--innodb-log-file-size=8M"), "");
  settings_.product = Product::mysql;
  EXPECT_EQ(limits("--innodb-redo-log-capacity=1048577M"), "") << "only the growth needs room";
}

TEST_F(ServerLayout, the_only_redo_log_is_never_removed) {
  put("data/ib_logfile101");
  EXPECT_TRUE(remove_unfinished_redo_log(settings_, {}) && exists(root_ / "data/ib_logfile101"));
  put("data/ib_logfile0");
  EXPECT_TRUE(remove_unfinished_redo_log(settings_, {}) && !exists(root_ / "data/ib_logfile101"));
}

TEST(ServerPaths, a_mount_unit_is_read_like_other_units) {
  EXPECT_EQ(mount_point_of_unit("[Mount]\nWhere=/old\n Where = %S/my db \n#Where=/not"), "/var/lib/my db");
}

TEST(ServerPaths, only_the_nearest_mount_point_counts) {
  const auto expected = mount_points("# a /old\nUUID=1 / ext4\nb none swap\nc\t/srv/ xfs nofail\nd /srv/my\\040db xfs");
  EXPECT_EQ(missing_mount("/srv/mysql", expected, {"/"}), "/srv");
  EXPECT_EQ(missing_mount("/srv/my db", expected, {"/srv"}), "/srv/my db");
  EXPECT_FALSE(missing_mount("/srv/my db/data", expected, {"/srv/my db"}));
  for (const char* const path : {"/srv2/mysql", "/old/mysql", ""})
    EXPECT_FALSE(missing_mount(path, expected, {})) << path;
}

TEST(ServerPaths, a_dangling_link_is_a_missing_disk) {
  std::string root = real_path(testing::TempDir()) + "/pathsXXXXXX";
  ASSERT_NE(::mkdtemp(root.data()), nullptr);
  std::filesystem::create_directory_symlink("disk", root + "/link");
  const std::vector options{"--log_bin=" + root + "/link/logs/bin"};
  EXPECT_TRUE(check_mounted(root + "/new"));
  EXPECT_FALSE(check_mounted(root + "/link/"));
  EXPECT_FALSE(check_mounted(root, options));
  std::filesystem::create_directory(root + "/disk");
  EXPECT_TRUE(check_mounted(root + "/link/", options));
  EXPECT_EQ(real_path(root + "/link//new/"), root + "/disk/new");
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace systole::mysql
