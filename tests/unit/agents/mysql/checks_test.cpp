// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/checks.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>
#include <cstdlib>
#include <filesystem>

#include <filesystem>
#include <fstream>

#include "agents/mysql/jobs/check_watch.hpp"
#include "agents/mysql/server/account.hpp"
#include "agents/mysql/server/paths.hpp"
#include "common/base/text.hpp"
#include "tests/golden/facts.hpp"

namespace systole::mysql {
namespace {

using tests::each_has_facts;
using tests::has_facts;

TEST(Checks, logs_without_full_row_images_are_a_finding) {
  EXPECT_FALSE(judge_row_images("ROW", "FULL"));
  for (const auto& [format, image] : {std::pair{"MIXED", "FULL"}, {"ROW", "MINIMAL"}, {"row", "NOBLOB"}})
    EXPECT_TRUE(has_facts(judge_row_images(format, image).value().text, {"--flashback"}));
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
  ASSERT_TRUE(
      each_has_facts(cure, {{"`d`.`a``b`", "COLUMN systole_id_3", "INVISIBLE"}, {"PRIMARY KEY (systole_id_3)"}}));
  EXPECT_TRUE(cure[0].ends_with("ORDER BY `SYSTOLE_ID`, `x y`")) << cure[0];
}

TEST(Checks, the_cure_depends_on_the_kind_of_table) {
  const TableDefinition::Column counter{.name = "n", .is_auto_increment = true};
  EXPECT_FALSE(cure_for_keyless({"d", "t", {{.name = "a", .is_key = true}}}, Dialect::usual()));
  EXPECT_TRUE(each_has_facts(key_statements({"d", "t", {counter}}), {{"ADD PRIMARY KEY (`n`)"}}));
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
    EXPECT_EQ(findings.size(), 7U);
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

TEST(PasswordHash, is_that_of_sha_crypt) {
  EXPECT_EQ(sha2_password_hash("a password that is longer than one digest", "saltstring"),
            "$A$005$saltstringasMc6glbBPPhNSogo9y9cFWCwTC62tkCZaEiS/rl/S.");  // openssl passwd -5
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
