// SPDX-License-Identifier: GPL-2.0-or-later
// Tests processes that outlive the action that started them: they can be found again, and inherit nothing that belongs
// to the action.
#include "agents/kit/resident.hpp"
#include "common/os/clock.hpp"

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include "common/os/files.hpp"

namespace systole::agents {
namespace {

const About resident_agent{
    .name = "Fake", .version = "1", .brief = "fake", .about = "fake", .params = {}, .actions = {}};

std::string resident_file(std::string_view name) {
  return ::testing::TempDir() + "systole-resident-" + std::to_string(::getpid()) + "-" + std::string(name);
}

const Environment of_promote{{"PATH", "/usr/bin:/bin"},
                             {"HA_LOGFILE", "/dev/null"},
                             {"OCF_RESOURCE_INSTANCE", "db:0"},
                             {"OCF_CHECK_LEVEL", "10"},
                             {"OCF_RESKEY_CRM_meta_timeout", "1"},
                             {"OCF_RESKEY_CRM_meta_interval", "10000"},
                             {"OCF_RESKEY_CRM_meta_clone_max", "2"},
                             {"OCF_RESKEY_CRM_meta_notify", "true"},
                             {"OCF_RESKEY_CRM_meta_notify_promoted_uname", "n1"},
                             {"OCF_RESKEY_CRM_meta_on_node", "n2"}};

/// Runs `work` in a resident process and returns its result.
std::string said_by_resident(const Environment& env, const std::function<std::string(Call&)>& work) {
  const std::string pid_file = resident_file("pid"), answer = resident_file("answer");
  ::unlink(answer.c_str());
  const Call starter(resident_agent, env, "promote", boot_time());
  const auto child =
      launch_resident(starter, "helper", pid_file, [&](Call& own) { return write_file(answer, work(own)) ? 0 : 1; });
  if (!child) return child.error().what;
  int status = -1;
  ::waitpid(child->pid, &status, 0);
  EXPECT_EQ(status, 0);
  ::unlink(pid_file.c_str());
  const auto text = read_file(answer);
  ::unlink(answer.c_str());
  return text ? *text : "no answer";
}

TEST(Resident, inherits_no_deadline) {
  EXPECT_EQ(said_by_resident(of_promote,
                             [](Call& own) {
                               pause_for(20ms, never);  // the promotion's timeout was 1 ms
                               const bool in_time = own.deadline() == never && own.left() > 24h;
                               const bool tools = run_program({"true"}, own.environment(), own.deadline()).has_value();
                               return std::string(in_time && tools ? "in time" : "too late");
                             }),
            "in time");
}

TEST(Resident, inherits_the_resources_environment_but_not_the_actions) {
  EXPECT_EQ(said_by_resident(of_promote,
                             [](Call& own) {
                               std::string all;
                               for (const auto& [name, value] : own.environment()) all += name + "=" + value + "\n";
                               return all;
                             }),
            "HA_LOGFILE=/dev/null\nOCF_RESKEY_CRM_meta_clone_max=2\nOCF_RESKEY_CRM_meta_notify=true\n"
            "OCF_RESKEY_CRM_meta_on_node=n2\nOCF_RESOURCE_INSTANCE=db:0\nPATH=/usr/bin:/bin\n");
}

TEST(Resident, has_default_umask_and_priority) {
  const mode_t before = ::umask(0777);
  const std::string said = said_by_resident(of_promote, [](Call&) {
    const mode_t mask = ::umask(022);
    return std::to_string(mask) + " " + std::to_string(::getpriority(PRIO_PROCESS, 0));
  });
  ::umask(before);
  EXPECT_EQ(said, "18 0");
}

TEST(Resident, has_its_pid_file_before_it_runs_and_is_stoppable) {
  const std::string pid_file = resident_file("pid"), seen = resident_file("seen");
  const Call starter(resident_agent, of_promote, "start", boot_time());
  const auto child = launch_resident(starter, "helper", pid_file, [&](Call&) {
    const auto text = read_file(pid_file);
    static_cast<void>(write_file(seen, text ? *text : "no pid file"));
    pause_for(60s, never);
    return 0;
  });
  ASSERT_TRUE(child);
  EXPECT_TRUE(is_alive(*child));
  EXPECT_EQ(find_background(pid_file), *child);
  for (int i = 0; i < 500 && !read_file(seen); ++i) pause_for(10ms, never);
  EXPECT_EQ(read_file(seen).value(), to_text(*child));
  EXPECT_TRUE(end_background(pid_file));
  int status = 0;
  EXPECT_EQ(::waitpid(child->pid, &status, 0), child->pid);
  EXPECT_EQ(WTERMSIG(status), SIGKILL);
  EXPECT_FALSE(std::filesystem::exists(pid_file));
  EXPECT_TRUE(end_background(pid_file));  // succeeds although nothing runs
  ::unlink(seen.c_str());
}

TEST(Resident, belongs_to_the_cluster_manager_that_launched_it) {
  const std::string pid_file = resident_file("manager");
  const Environment nobody, of_crmd{{"SYSTOLE_RUNDIR", "/run/systole"}};
  const Environment of_pacemaker{{"PCMK_cluster_type", "corosync"}};
  const Call by_hand(resident_agent, nobody, "monitor", boot_time()),
      crmd(resident_agent, of_crmd, "monitor", boot_time()),
      pacemaker(resident_agent, of_pacemaker, "monitor", boot_time());
  const auto launch = [&](const Call& starter) {
    EXPECT_TRUE(end_background(pid_file));
    ASSERT_TRUE(launch_resident(starter, "helper", pid_file, [](Call&) { return 0; }));
  };
  launch(crmd);
  EXPECT_FALSE(has_other_manager(crmd, pid_file));
  EXPECT_FALSE(has_other_manager(by_hand, pid_file));
  EXPECT_TRUE(has_other_manager(pacemaker, pid_file));
  launch(by_hand);
  EXPECT_TRUE(has_other_manager(crmd, pid_file));
  EXPECT_TRUE(end_background(pid_file));
  while (::waitpid(-1, nullptr, 0) > 0) continue;
}

TEST(Resident, a_stale_pid_file_kills_no_process) {
  const std::string pid_file = resident_file("stale");
  const auto self = identify(::getpid());
  ASSERT_TRUE(write_file(pid_file, to_text(ProcessId{self->pid, self->start - 1})));
  EXPECT_TRUE(end_background(pid_file));
  ASSERT_TRUE(write_file(pid_file, "rubbish"));
  EXPECT_TRUE(end_background(pid_file));
  EXPECT_FALSE(std::filesystem::exists(pid_file));
}

TEST(Resident, does_not_start_when_its_file_cannot_be_written) {
  const Call starter(resident_agent, of_promote, "start", boot_time());
  EXPECT_FALSE(launch_resident(starter, "helper", "/no/such/folder/pid", [](Call&) { return 0; }));
  int status = 0;
  ASSERT_GT(::waitpid(-1, &status, 0), 0);
  EXPECT_EQ(WEXITSTATUS(status), 0);
}

}  // namespace
}  // namespace systole::agents
