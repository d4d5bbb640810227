// SPDX-License-Identifier: GPL-2.0-or-later
// One server: start, stop, monitor, and failures of its process.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "agents/kit/agent.hpp"
#include "agents/mysql/protocol/exit_reasons.hpp"
#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/server/sampler.hpp"
#include "agents/mysql/workers/disk_check.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/launch.hpp"
#include "tests/agents/mysql/rig.hpp"

namespace systole::mysql {
namespace {

namespace fs = std::filesystem;

TEST(MysqlServer, starts_read_only_and_stops_and_each_twice) {
  Rig rig({"n1"});
  EXPECT_EQ(rig.call("n1", "monitor").code, 7);
  EXPECT_EQ(rig.call("n1", "stop").code, 0);
  EXPECT_EQ(rig.call("n1", "demote").code, 7);
  EXPECT_EQ(rig.call("n1", "promote").code, 7);
  const Answer started = rig.call("n1", "start");
  ASSERT_EQ(started.code, 0) << started.err;
  EXPECT_EQ(rig.call("n1", "start").code, 0);
  EXPECT_EQ(rig.call("n1", "monitor").code, 0);
  EXPECT_EQ(rig.call("n1", "status").code, 0);
  EXPECT_EQ(rig.sql("n1",
                    "SELECT @@read_only, @@event_scheduler, @@gtid_strict_mode, @@log_slave_updates, @@sync_binlog, "
                    "@@innodb_flush_log_at_trx_commit, @@rpl_semi_sync_slave_enabled, @@slave_parallel_mode"),
            "1 OFF 1 1 1 1 0 optimistic");
  EXPECT_TRUE(rig.gets_score("n1", "10"));
  EXPECT_EQ(rig.attribute("n1", "readable"), "0");
  EXPECT_EQ(rig.call("n1", "stop").code, 0);
  EXPECT_EQ(rig.call("n1", "stop").code, 0);
  EXPECT_EQ(rig.call("n1", "monitor").code, 7);
  EXPECT_TRUE(rig.gets_score("n1", ""));
}

TEST(MysqlServer, that_another_program_started_gets_our_settings_without_a_warning) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  rig.end_background("n1");
  ASSERT_EQ(rig.sql("n1", "SET GLOBAL binlog_format='MIXED', sync_binlog=0"), "");
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  const auto is_set_back = [&] { return rig.sql("n1", "SELECT @@binlog_format, @@sync_binlog") == "ROW 1"; };
  EXPECT_TRUE(eventually(is_set_back));
  const auto has_said = [&](const char* words) { return rig.log("n1").find(words) != std::string::npos; };
  EXPECT_TRUE(eventually([&] { return has_said("binlog_format=ROW, sync_binlog=1"); })) << rig.log("n1");
  EXPECT_FALSE(has_said("'MIXED'")) << rig.log("n1");
  // The helper says this only after a look that found nothing to change, which a busy machine may delay.
  EXPECT_TRUE(eventually([&] {
    ::usleep(300'000);
    EXPECT_EQ(rig.sql("n1", "SET GLOBAL binlog_format='MIXED'"), "");
    EXPECT_TRUE(eventually(is_set_back));
    return has_said("'MIXED'");
  })) << rig.log("n1");
  EXPECT_EQ(rig.call("n1", "stop").code, 0);
}

TEST(MysqlServer, runs_in_its_own_session_without_the_callers_pipes) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);  // would not return if the server held the caller's pipes
  const pid_t pid = rig.server("n1")->pid();
  EXPECT_EQ(::getsid(pid), pid);
}

TEST(MysqlServer, says_what_is_missing_and_which_code) {
  Rig rig({"n1"});
  const Answer binary = rig.call("n1", "start", {{"binary", "/nowhere/mariadbd"}});
  EXPECT_EQ(binary.code, 5);
  EXPECT_NE(binary.err.find("/nowhere/mariadbd"), std::string::npos);
  EXPECT_EQ(rig.call("n1", "start", {{"user", "nobody-of-this-name"}}).code, 5);
  EXPECT_EQ(rig.call("n1", "start", {{"datadir", "/nowhere"}}).code, 5);
  EXPECT_EQ(rig.call("n1", "start", {{"config", "/nowhere/my.cnf"}}).code, 5);
  EXPECT_EQ(rig.call("n1", "validate-all").code, 0);
  EXPECT_EQ(rig.call("n1", "monitor", {{"binary", "/nowhere/mariadbd"}}).code, 7);
  EXPECT_EQ(rig.call("n1", "replicate").code, 3);
  EXPECT_EQ(rig.call("n1", "start", {{"max_slave_lag", "soon"}}).code, 6);
}

TEST(MysqlServer, that_dies_while_starting_is_reported_with_its_own_words) {
  Rig rig({"n1"});
  const std::string folder = rig.folder("n1") + "/log", log = folder + "/error.log";
  fs::create_directory(folder);
  std::ofstream(log) << "an old log\n";
  fs::resize_file(log, 1U << 30U);
  give_to_server(folder);
  const Answer answer = rig.call("n1", "start", {{"additional_parameters", "--no-such-option=1"}, {"log", log}});
  EXPECT_EQ(answer.code, 1);
  EXPECT_NE(answer.err.find("no-such-option"), std::string::npos) << answer.err;
  EXPECT_LT(answer.took, 10s);
}

TEST(MysqlServer, that_is_not_promotable_starts_writable) {
  Rig rig({"n1"});
  const Extra plain{{"CRM_meta_promoted_max", ""}};
  ASSERT_EQ(rig.call("n1", "start", plain).code, 0);
  EXPECT_EQ(rig.call("n1", "monitor", plain).code, 0);
  EXPECT_EQ(rig.sql("n1", "SELECT @@read_only"), "0");
}

TEST(MysqlServer, is_handled_safely_with_a_missing_or_wrong_pid_file) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  const std::string pid_file = rig.folder("n1") + "/run/pid";
  ASSERT_EQ(::unlink(pid_file.c_str()), 0);
  EXPECT_EQ(rig.call("n1", "monitor").code, 0);
  EXPECT_EQ(rig.call("n1", "stop").code, 0);
  EXPECT_FALSE(rig.server("n1"));

  pid_t stranger = 0;
  std::string word = "sleep", time = "60";
  char* const argv[] = {word.data(), time.data(), nullptr};
  ASSERT_EQ(::posix_spawnp(&stranger, "sleep", nullptr, nullptr, argv, environ), 0);
  std::ofstream(pid_file) << stranger << '\n';
  EXPECT_EQ(rig.call("n1", "monitor").code, 7);
  EXPECT_EQ(rig.call("n1", "stop").code, 0);
  EXPECT_EQ(::waitpid(stranger, nullptr, WNOHANG), 0) << "the stranger was killed";
  ::kill(stranger, SIGKILL);
  ::waitpid(stranger, nullptr, 0);
  EXPECT_EQ(rig.call("n1", "start").code, 0) << "the file is root's, and the server cannot write over it";
}

TEST(MysqlServer, is_identified_by_its_user_not_just_its_command_line) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root, to run a program as another user";
  Rig rig({"n1"});
  const std::string program = rig.folder("n1") + "/mysqld", datadir = "--datadir=" + rig.folder("n1") + "/data";
  fs::copy_file("/bin/dash", program);
  const Fd null(::open("/dev/null", O_RDWR | O_CLOEXEC));
  for (const auto& [user, is_server] : {std::pair{"daemon", false}, std::pair{"nobody", true}}) {
    Child child;
    ASSERT_TRUE(child.begin({.argv = {program, "-c", "kill -STOP $$", datadir}, .as = user_by_name(user).value()},
                            {null.get(), null.get(), null.get()}));
    const std::string arguments = "/proc/" + std::to_string(child.pid()) + "/cmdline";
    ASSERT_TRUE(eventually([&] { return read_file(arguments).value().find(datadir) != std::string::npos; }));
    EXPECT_EQ(rig.server("n1").has_value(), is_server) << user;
    if (is_server) continue;
    EXPECT_EQ(rig.call("n1", "monitor").code, 7);
    EXPECT_EQ(rig.call("n1", "stop").code, 0);
    EXPECT_FALSE(child.ended_by(boot_time())) << "the fake was killed";
  }
}

/// The log's folder may belong to the server's user, who can then make the log's name a link to any file.
TEST(MysqlServer, writes_its_log_with_its_own_rights) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root, whose rights are not to be used";
  Rig rig({"n1"});
  const std::string folder = rig.folder("n1") + "/log", log = folder + "/error.log",
                    victim = rig.folder("n1") + "/root";
  fs::create_directory(folder);
  fs::create_symlink(victim, log);
  give_to_server(folder);
  const Answer link = rig.call("n1", "start", {{"log", log}});
  EXPECT_EQ(link.code, 1);
  EXPECT_NE(link.err.find("symbolic link"), std::string::npos) << link.err;
  EXPECT_FALSE(fs::exists(victim));
  fs::remove(log);
  std::ofstream(victim) << "root's\n";
  ASSERT_EQ(::chmod(victim.c_str(), 0600), 0);
  fs::create_hard_link(victim, log);
  EXPECT_EQ(rig.call("n1", "start", {{"log", log}}).code, 1);
  EXPECT_EQ(fs::file_size(victim), 7U);
  struct stat about {};
  EXPECT_EQ(::stat(victim.c_str(), &about), 0);
  EXPECT_EQ(about.st_uid, 0U);
  fs::remove(log);
  ASSERT_EQ(rig.call("n1", "start", {{"log", log}}).code, 0);
  EXPECT_GT(fs::file_size(log), 0U);
}

TEST(MysqlServer, that_is_frozen_fails_monitor_promptly_and_can_be_stopped) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  ASSERT_TRUE(rig.server("n1")->signal(SIGSTOP));
  ASSERT_TRUE(eventually([&] { return is_suspended(identify(rig.server("n1")->pid()).value()); }));
  const Answer monitor = rig.call("n1", "monitor", {{"sql_timeout", "1s"}});
  EXPECT_EQ(monitor.code, 1);
  EXPECT_NE(monitor.err.find("kill -CONT"), std::string::npos) << monitor.err;
  EXPECT_LT(monitor.took, 15s);
  const Answer watch = rig.call("n1", "watch");
  EXPECT_EQ(watch.code, 1);
  EXPECT_NE(watch.err.find("kill -CONT"), std::string::npos) << watch.err;
  const Answer promote = rig.call("n1", "promote", {{"sql_timeout", "1s"}});
  EXPECT_EQ(promote.code, 1);
  EXPECT_LT(promote.took, 15s);
  const Answer stop = rig.call("n1", "stop", {{"CRM_meta_timeout", "10000"}});
  EXPECT_EQ(stop.code, 0) << stop.err;
  EXPECT_LT(stop.took, 10s);
  EXPECT_FALSE(rig.server("n1"));
}

/// The kernel may kill it when memory is short, for example. If the start failed, the node could not serve for a
/// minute.
TEST(MysqlServer, that_is_killed_while_it_starts_is_started_again) {
  Rig rig({"n1"});
  const std::string server = rig.folder("n1") + "/mariadbd", starts = rig.folder("n1") + "/starts";
  const auto kill_the_first = [&](int count, const std::string& with) {
    std::ofstream(starts) << "";
    std::ofstream(server) << fmt::format(
        "#!/bin/sh\n"
        "case \"$*\" in *{2}*) echo start >>{0}; [ $(wc -l <{0}) -gt {1} ] || kill -KILL $$;; esac\n"
        "exec /usr/sbin/mariadbd \"$@\"\n",
        starts, count, with);
    fs::permissions(starts, fs::perms::all);
    fs::permissions(server, fs::perms::owner_all | fs::perms::others_read | fs::perms::others_exec);
  };
  for (const char* const step : {"--print-defaults", "--pid-file="}) {
    kill_the_first(2, step);
    const Answer start = rig.call("n1", "start", {{"binary", server}});
    EXPECT_EQ(start.code, 0) << step << start.err;
    ASSERT_EQ(rig.call("n1", "stop").code, 0);
  }
  kill_the_first(100, "--pid-file=");
  const Answer vain = rig.call("n1", "start", {{"binary", server}});
  EXPECT_EQ(vain.code, 1);
  EXPECT_NE(vain.err.find(ended_while_starting), std::string::npos) << vain.err;
}

/// An attacker who controls the server can replace its pid file. The agent must not block on that.
TEST(MysqlServer, is_not_blocked_by_a_fifo_as_pid_file) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  const std::string pid_file = settings_on(rig, "n1").pid;
  const auto put_fifo = [&] {
    fs::remove(pid_file);
    ASSERT_EQ(::mkfifo(pid_file.c_str(), 0666), 0);
  };
  put_fifo();
  const Answer monitor = rig.call("n1", "monitor");
  EXPECT_EQ(monitor.code, 0) << monitor.err;
  EXPECT_LT(monitor.took, 10s);
  rig.kill_server("n1");
  put_fifo();
  const Answer dead = rig.call("n1", "monitor");
  EXPECT_EQ(dead.code, 7) << dead.err;
  EXPECT_EQ(rig.call("n1", "stop").code, 0);
  put_fifo();
  const Answer start = rig.call("n1", "start");
  EXPECT_EQ(start.code, 0) << start.err;
}

TEST(MysqlServer, makes_no_file_that_only_root_may_make) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root";
  Rig rig({"n1"});
  char host[256] = {};
  ASSERT_EQ(::gethostname(host, sizeof host - 1), 0);
  const Settings settings = settings_on(rig, "n1");
  const std::string victim = rig.folder("n1") + "/roots.file";
  ASSERT_EQ(::chmod(rig.folder("n1").c_str(), 0755), 0);
  ASSERT_EQ(::chown(rig.folder("n1").c_str(), 0, 0), 0);
  fs::create_symlink(victim, fmt::format("{}/{}.lower-test", settings.datadir, host));
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  EXPECT_FALSE(fs::exists(victim));
}

TEST(MysqlServer, flushes_its_relay_log_where_that_is_asked_for) {
  Rig rig({"n1", "n2"});
  rig.set_attribute("cluster", "db", "e=1 q=1 p=n2 s=n1");
  ASSERT_EQ(rig.call("n1", "start", {{"sync_relay_log", "on"}}).code, 0);
  EXPECT_EQ(rig.sql("n1", "SELECT @@global.sync_relay_log"), "1");
  ASSERT_EQ(rig.call("n1", "stop").code, 0);
  ASSERT_EQ(rig.call("n1", "start", {{"sync_relay_log", "auto"}}).code, 0);
  EXPECT_NE(rig.sql("n1", "SELECT @@global.sync_relay_log"), "1");
}

TEST(MysqlServer, that_is_briefly_frozen_is_healthy) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  const auto process = rig.server("n1");
  ASSERT_TRUE(process->signal(SIGSTOP));
  std::thread waker([&] {
    static_cast<void>(process->ended_by(Deadline::in(500ms)));
    static_cast<void>(process->signal(SIGCONT));
  });
  EXPECT_EQ(rig.call("n1", "monitor").code, 0);
  waker.join();
}

TEST(MysqlServer, resumes_writes_promptly_when_a_full_disk_has_space_again) {
  Rig rig({"n1"});
  const std::string small = rig.folder("n1") + "/small";
  ASSERT_NO_FATAL_FAILURE(mount_small_disk(small, "size=24m"));
  const Extra logs_there{{"additional_parameters", "--log-bin=" + small + "/bin"}};
  ASSERT_EQ(rig.call("n1", "start", logs_there).code, 0);
  ASSERT_EQ(rig.call("n1", "promote", Rig::promotion("n1", "n1")).code, 0);
  rig.end_background("n1");  // the helper would do what follows
  ASSERT_EQ(rig.sql("n1", "CREATE TABLE d.big (k INT PRIMARY KEY, b LONGBLOB)"), "");
  // There is space for the transaction once, but not twice: newer servers keep it beside the log until it commits.
  constexpr std::uintmax_t size = 1000000;
  const bool beside = fs::exists(small + "/#binlog_cache_files");
  std::ofstream(small + "/fill") << std::string(fs::space(small).available - size / 2 - (beside ? size : 0), 'x');
  std::jthread big([&] { rig.sql("n1", "INSERT INTO d.big VALUES (1, REPEAT('x', 1000000))"); });

  const Environment env = rig.environment("n1", "monitor");
  const agents::Call call(about_mysql(), env, "monitor", boot_time());
  const Settings settings = settings_of(call);
  Sampler sampler(settings);
  ASSERT_TRUE(eventually([&] { return sampler.at(true, 1s).answers && sampler.waits_for_room() != 0; }));
  const pid_t pid = rig.server("n1")->pid();
  EXPECT_GE(unwritten_bytes(pid).value(), size);
  EXPECT_FALSE(has_room_again(pid, sampler.log()));
  fs::remove(small + "/fill");
  EXPECT_TRUE(has_room_again(pid, sampler.log()));
  ASSERT_TRUE(sampler.end_connection(sampler.waits_for_room(), 1s));
  EXPECT_TRUE(eventually([&] { return rig.sql("n1", "INSERT INTO d.t VALUES (1)").empty(); }));
  big.join();
  EXPECT_EQ(rig.sql("n1", "SELECT k, LENGTH(b) FROM d.big"), "1 1000000") << "it was written all the same";
  rig.kill_server("n1");
  EXPECT_TRUE(eventually([&] { return ::umount(small.c_str()) == 0; })) << "a check of the disk may be under way";
}

TEST(MysqlServer, is_not_started_on_a_full_disk) {
  Rig rig({"n1"});
  const std::string datadir = settings_on(rig, "n1").datadir;
  ASSERT_NO_FATAL_FAILURE(mount_small_disk(datadir, "size=64k,mode=777"));
  fs::create_directory(datadir + "/mysql");
  std::ofstream(datadir + "/fill") << std::string(64 << 10, 'x');
  const Answer start = rig.call("n1", "start");
  EXPECT_EQ(start.code, 1);
  EXPECT_NE(start.err.find(server_disk_full), std::string::npos) << start.err;
  EXPECT_EQ(::umount(datadir.c_str()), 0);
}

TEST(MysqlServer, that_does_not_obey_is_killed_within_the_timeout) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  // Stops the process again and again while the agent tries to shut it down normally.
  const auto process = rig.server("n1");
  std::atomic<bool> done{false};
  std::thread freezer([&] {
    while (!done) {
      static_cast<void>(process->signal(SIGSTOP));
      static_cast<void>(process->ended_by(Deadline::in(1ms)));
    }
  });
  // The agent keeps a quarter of the time for the kill.
  const Answer stop = rig.call("n1", "stop", {{"CRM_meta_timeout", "12000"}});
  done = true;
  freezer.join();
  EXPECT_EQ(stop.code, 0) << stop.err;
  EXPECT_LT(stop.took, 12s);
  EXPECT_FALSE(rig.server("n1"));
}

TEST(MysqlServer, ends_in_time_though_the_cluster_manager_is_silent) {
  Rig rig({"n1"});
  const std::string tools = rig.folder("n1") + "/silent-tools";
  fs::create_directory(tools);
  for (const char* const name : {"attrd_updater", "crm_attribute", "crm_master", "crm_node"}) {
    std::ofstream(tools + "/" + name) << "#!/bin/sh\nexec sleep 60\n";
    fs::permissions(tools + "/" + name, fs::perms::owner_all);
  }
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  const Answer stop = rig.call("n1", "stop", {{"CRM_meta_timeout", "4000"}, {"PATH", tools + ":/usr/bin:/bin"}});
  EXPECT_EQ(stop.code, 0) << stop.err;
  EXPECT_FALSE(rig.server("n1"));
}

}  // namespace
}  // namespace systole::mysql
