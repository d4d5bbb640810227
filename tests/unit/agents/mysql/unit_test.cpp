// SPDX-License-Identifier: GPL-2.0-or-later
// The settings of the server's unit. tests/cluster/old_servers compares their effect with that under a real systemd.
#include "agents/mysql/server/unit.hpp"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>

#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/protocol/report.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {
namespace {

class UnitFiles : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(::mkdtemp(root_.data()), nullptr);
    ::chmod(root_.c_str(), 0755);
    settings_.unit = "mariadb.service";
    settings_.user = "nobody";
    put("/lib/systemd/system/mariadb.service", "");
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  void put(const std::string& path, const std::string& text, unsigned mode = 0644) {
    ASSERT_TRUE(make_folder(folder_of(root_ + path)));
    ASSERT_TRUE(write_file(root_ + path, text, false, mode));
  }
  ServerUnit with_drop_in(const std::string& text) {
    put("/etc/systemd/system/mariadb.service.d/override.conf", "[Service]\n" + text + "\n");
    const auto unit = read_unit(settings_, root_);
    EXPECT_TRUE(unit) << unit.error().what;
    return unit ? *unit : ServerUnit{};
  }
  bool succeeds(const ExecContext& context, const std::string& script) {
    std::vector<std::string> argv{"sh", "-c", "cd " + root_ + "; " + script}, environment;
    const ProcessUser user{.user = 65534, .group = 65534, .groups = {}};
    const Launched child = launch_and_wait({.program = "/bin/sh",
                                            .arguments = c_strings(argv).data(),
                                            .environment = c_strings(environment).data(),
                                            .standard = {0, 1, 2},
                                            .user = &user,
                                            .context = &context});
    EXPECT_EQ(child.error, 0);
    int status = 1;
    return child.error == 0 && ::waitpid(child.pid, &status, 0) == child.pid && status == 0;
  }

  std::string root_ = "/tmp/systole-unit-XXXXXX";
  Settings settings_;
};

TEST_F(UnitFiles, drop_ins_override_the_package_in_order) {
  put("/lib/systemd/system/mariadb.service",
      "[Unit]\nNice=1\n[Service]\nProtectHome=true\nLimitNOFILE=10\nEnvironment=A=1\nExecStartPre=/x\nUMask=007\n");
  put("/lib/systemd/system/mariadb.service.d/override.conf", "[Service]\nNice=2\n");
  put("/etc/systemd/system/mysql.service.d/z.conf", "[Service]\nLimitNOFILE=2K:infinity\n");
  const ServerUnit unit = with_drop_in(
      "ProtectHome = no\nLimitNOFILE=5\nEnvironment=\nEnvironment=\"B=x y\" \\\n# note\n "
      "C='5%%'\nMemoryMax=1G\nLimitAS=");
  EXPECT_EQ(unit.environment, (UnitSummary{{"B", "x y"}, {"C", "5%"}}));
  EXPECT_EQ(unit.context.limits.at(RLIMIT_NOFILE).rlim_cur, 2048U);
  EXPECT_EQ(unit.context.limits.at(RLIMIT_NOFILE).rlim_max, RLIM_INFINITY);
  EXPECT_EQ(unit.context.umask, 7U);
  EXPECT_FALSE(unit.context.nice);
  EXPECT_TRUE(unit.context.mounts.empty());
  EXPECT_EQ(unit.ignored, words("MemoryMax"));
  EXPECT_EQ(summary_text(unit.summary), "$B=x y\n$C=5%\n$TZ=UTC\nLimitNOFILE=2K:infinity\nProtectHome=no\n");
}

TEST_F(UnitFiles, secrets_reach_the_server_but_not_the_cluster) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can create files of two different users";
  put("/etc/default/db", "VAULT=\"hidden\"\nTZ=Asia/Tokyo\n", 0600);
  put("/etc/other", "STOLEN=1\n", 0600);
  ASSERT_EQ(::symlink("etc/other", (root_ + "/link").c_str()), 0);
  ASSERT_EQ(::lchown((root_ + "/link").c_str(), 65534, 0), 0);
  const ServerUnit unit = with_drop_in(
      "EnvironmentFile=/etc/default/db\nEnvironmentFile=-/link\nEnvironment=API_KEY=hidden URL=a:hidden@b TZ=UTC");
  EXPECT_EQ(unit.environment.at("VAULT"), "hidden");
  EXPECT_FALSE(unit.environment.contains("STOLEN"));
  EXPECT_EQ(summary_text(unit.summary).find("hidden"), std::string::npos);
  EXPECT_EQ(lines_to_adopt({{"$TZ", "UTC"}}, unit.summary), words("Environment=\"TZ=Asia/Tokyo\""));
  std::filesystem::remove(root_ + "/etc/default/db");
  EXPECT_FALSE(read_unit(settings_, root_));
}

TEST_F(UnitFiles, a_joining_server_gets_the_same_values_through_the_report) {
  const UnitSummary primary{{"$A", "it's \"50%t\" ~ \\n <lacks: >"}, {"$TZ", "Asia/Tokyo"}, {"LimitCORE", "0"}};
  const Report report{.checks = {.unit = summary_text(primary) + "ExecStartPre=/evil\nGroup=root\nNice=1\\\n"}};
  const UnitSummary published = parse_summary(parse_report(to_string(report)).value().checks.unit);
  EXPECT_EQ(with_drop_in(join(lines_to_adopt({}, published), "\n")).summary, primary);
  EXPECT_TRUE(lines_to_adopt(primary, primary).empty());
}

TEST_F(UnitFiles, nothing_is_adopted_that_only_the_servers_memory_has) {
  const std::string forged = "$BASH_ENV=/var/lib/mysql/x\n$TZ=UTC\nRuntimeDirectory=systemd/system-generators\n";
  const UnitSummary published = parse_summary(running_summary(settings_, forged));
  EXPECT_TRUE(published.contains("$BASH_ENV"));
  EXPECT_TRUE(lines_to_adopt({}, published).empty());
}

TEST_F(UnitFiles, a_missing_unit_or_group_is_a_serious_finding) {
  EXPECT_EQ(with_drop_in("SupplementaryGroups=root 77").groups, (std::vector<gid_t>{0, 77}));
  std::filesystem::remove(root_ + "/lib/systemd/system/mariadb.service");
  DatabaseFacts facts;
  facts.record.primary = "n1";
  facts.reports["n1"].checks.unit = summary_text(with_drop_in("SupplementaryGroups=no-such").summary);
  EXPECT_EQ(between(join(serious_findings(facts, "db"), ""), "unit: ", " (parameter"),
            "the group no-such was not found; mariadb.service does not exist");
}

TEST_F(UnitFiles, the_files_stand_in_for_an_unreadable_process) {
  DatabaseFacts facts;
  facts.record.primary = "n1";
  facts.reports["n1"].checks.unit = running_summary(settings_, Error{Errc::permission, "no access"});
  EXPECT_TRUE(parse_summary(facts.reports["n1"].checks.unit).contains("$TZ"));
  std::string said;
  for (const Finding& each : check_replicas(facts)) said += each.text + "\n";
  EXPECT_EQ(between(said, "files are compared: ", "\n"), "no access");
}

#if defined(__x86_64__) || defined(__AARCH64EL__)
/// Runs the function in a child that has entered the context.
bool is_true_in(const ExecContext& context, const auto& function) {
  const pid_t child = ::fork();
  if (child == 0) ::_exit(context.enter() && function() ? 0 : 1);
  int status = 1;
  return ::waitpid(child, &status, 0) == child && status == 0;
}

TEST_F(UnitFiles, a_refused_sandbox_is_never_left_out_silently) {
  const ExecContext container = with_drop_in("RestrictNamespaces=yes").context;
  EXPECT_TRUE(is_true_in(container, [] { return !ExecContext{.mounts = {{"/srv", {Mount::Kind::empty}}}}.enter(); }));
  EXPECT_TRUE(is_true_in(container, [&] {
    const ServerUnit unit = with_drop_in("ProtectHome=yes");
    return unit.summary.contains(unit_fault) && unit.context.enter();
  }));
}

TEST_F(UnitFiles, restrictions_forbid_only_their_system_calls) {
  const ServerUnit unit =
      with_drop_in("RestrictAddressFamilies=AF_UNIX\nMemoryDenyWriteExecute=yes\nRestrictNamespaces=net\nTasksMax=9");
  EXPECT_EQ(unit.ignored, words("RestrictNamespaces TasksMax"));
  const auto maps = [](int rights) {
    return ::mmap(nullptr, 1, rights, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED;
  };
  const auto opens = [](int family) { return ::socket(family, SOCK_DGRAM, 0) >= 0; };
  EXPECT_TRUE(is_true_in({}, [&] { return opens(AF_NETLINK) && maps(PROT_WRITE | PROT_EXEC); }));
  EXPECT_TRUE(is_true_in(unit.context, [&] { return !opens(AF_NETLINK) && !maps(PROT_WRITE | PROT_EXEC); }));
  EXPECT_TRUE(is_true_in(unit.context, [&] { return opens(AF_INET) && maps(PROT_WRITE) && maps(PROT_EXEC); }));
}
#endif

TEST(Units, differ_seriously_in_what_is_not_known_to_be_tuning) {
  const auto all =
      compare_units({{"$TZ", "A"}, {"Nice", "1"}}, {{"$TZ", "B"}, {"$LD_PRELOAD", "x"}, {"$NEW", ""}}, "n2");
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].severity, Severity::serious);
  EXPECT_EQ(all[0].subjects, words("$NEW"));
  EXPECT_EQ(all[1].subjects, words("$LD_PRELOAD Nice"));
}

TEST_F(UnitFiles, the_longest_path_decides_in_the_sandbox) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can mount file systems and change its user";
  for (const std::string file : {"/f", "/open/f", "/open/fixed/f", "/open/closed/f", "/open/secret"}) {
    put(file, "text");
    ::chmod((root_ + file).c_str(), 0666);
  }
  const std::string open = root_ + "/open";
  const ServerUnit unit =
      with_drop_in("ProtectSystem=strict\nReadWritePaths=-/missing " + open + "/\nReadOnlyDirectories=" + open +
                   "/fixed\nInaccessiblePaths=" + open + "/closed " + open + "/secret -/missing");
  EXPECT_TRUE(succeeds(unit.context, "echo >open/f && cat f open/fixed/f >/dev/null"));
  for (const char* const script : {"echo >f", "echo >open/fixed/f", "cat open/closed/f", "cat open/secret"}) {
    EXPECT_FALSE(succeeds(unit.context, script)) << script;
    EXPECT_TRUE(succeeds({}, script)) << script;
  }
}

TEST(ExecContext, gives_the_child_of_a_realtime_process_timer_slack) {
  const sched_param lowest{.sched_priority = 1}, usual{};
  if (::sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &lowest) != 0) GTEST_SKIP() << "needs CAP_SYS_NICE";
  const pid_t child = ::fork();
  if (child == 0) ::_exit(ExecContext{}.enter() && ::prctl(PR_GET_TIMERSLACK, 0UL, 0UL, 0UL, 0UL) > 0 ? 0 : 1);
  ::sched_setscheduler(0, SCHED_OTHER, &usual);
  int status = -1;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
}

TEST_F(UnitFiles, a_private_folder_is_reused_unless_others_could_plant_it) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root";
  const std::string first = private_folder_in(root_, "a.service").value(), outer = folder_of(first);
  EXPECT_EQ(private_folder_in(root_, "a.service").value(), first);
  std::filesystem::rename(outer, root_ + "/elsewhere");
  std::filesystem::create_directory_symlink(root_ + "/elsewhere", outer);
  const std::string second = private_folder_in(root_, "a.service").value();
  EXPECT_NE(second, first);
  ::chmod(folder_of(second).c_str(), 01770);
  EXPECT_NE(private_folder_in(root_, "a.service").value(), second);
}

}  // namespace
}  // namespace systole::mysql
