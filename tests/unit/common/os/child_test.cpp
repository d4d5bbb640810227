// SPDX-License-Identifier: GPL-2.0-or-later
// Tests that programs run without a shell and within their time, and that a process is never mistaken for another one.
#include "common/os/child.hpp"

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>

#include "agents/kit/agent.hpp"
#include "common/base/limits.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/inherited.hpp"

namespace systole::agents {
namespace {

const Environment usual{{"PATH", "/usr/bin:/bin"}, {"GREETING", "hello; there"}};

std::string temporary(std::string_view name) {
  return ::testing::TempDir() + "systole-kit-" + std::to_string(::getpid()) + "-" + std::string(name);
}

TEST(RunProgram, hands_over_output_code_and_environment) {
  const auto ran =
      run_program({"sh", "-c", "printf '%s' \"$GREETING\"; echo oops >&2; exit 7"}, usual, boot_time() + 10s);
  ASSERT_TRUE(ran);
  EXPECT_EQ(ran->out, "hello; there");
  EXPECT_EQ(ran->err, "oops\n");
  EXPECT_EQ(ran->code, 7);
}

TEST(RunProgram, keeps_passwords_among_the_parameters_back_unless_told_otherwise) {
  const Environment env{{"PATH", "/usr/bin:/bin"},
                        {"OCF_RESKEY_test_passwd", "hidden-1"},
                        {"OCF_RESKEY_PASSWORD", "hidden-2"},
                        {"OCF_RESKEY_ip", "shown"}};
  const auto seen = run_program({"env"}, env, boot_time() + 10s);
  ASSERT_TRUE(seen);
  EXPECT_EQ(seen->out.find("hidden"), std::string::npos) << seen->out;
  EXPECT_NE(seen->out.find("OCF_RESKEY_ip=shown"), std::string::npos);
  const auto handed_on = run_program({"env"}, env, boot_time() + 10s, Secrets::handed_on);
  ASSERT_TRUE(handed_on);
  EXPECT_NE(handed_on->out.find("hidden-1"), std::string::npos);
}

TEST(RunProgram, leaves_nothing_of_its_session_to_another_user) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can choose a user";
  ::setenv("ANY_SECRET", "hidden", 1);
  const auto seen = run_program(
      Command{.argv = {"sh", "-c", "echo \"$ANY_SECRET\" $(pwd -P) $(($(cut -d' ' -f6 /proc/$$/stat) == $$))"},
              .as = user_by_name("nobody").value()},
      boot_time() + 1min);
  ::unsetenv("ANY_SECRET");
  EXPECT_EQ(seen.value().out, " / 1\n");
}

TEST(Inherited, tmpdir_is_not_one_of_root_alone) {
  EXPECT_TRUE(inherited_by_another_user({{"TMPDIR", "/tmp"}}).contains("TMPDIR"));
  EXPECT_FALSE(inherited_by_another_user({{"TMPDIR", "/usr"}}).contains("TMPDIR"));
}

TEST(RunProgram, passes_words_as_they_are) {
  const auto ran = run_program({"printf", "%s|", "a b", "$HOME", "`id`"}, usual, boot_time() + 10s);
  ASSERT_TRUE(ran);
  EXPECT_EQ(ran->out, "a b|$HOME|`id`|");
}

TEST(RunProgram, kills_what_is_not_done_at_the_deadline) {
  const Time begin = boot_time();
  const auto ran = run_program({"sleep", "60"}, usual, begin + 100ms);
  ASSERT_FALSE(ran);
  EXPECT_EQ(ran.error().code, Errc::timeout);
  EXPECT_LT(boot_time() - begin, 10s);
}

TEST(RunProgram, does_not_wait_for_a_grandchild_that_keeps_the_pipes) {
  const Time begin = boot_time();
  const auto ran = run_program({"sh", "-c", "sleep 30 & echo $!"}, usual, begin + 20s);
  ASSERT_TRUE(ran);
  EXPECT_LT(boot_time() - begin, 10s);
  ::kill(static_cast<pid_t>(std::stol(ran->out)), SIGKILL);
}

TEST(RunProgram, drops_a_flood_of_output_beyond_the_limit) {
  const auto ran = run_program({"head", "-c", "3000000", "/dev/zero"}, usual, boot_time() + 20s);
  ASSERT_TRUE(ran);
  EXPECT_EQ(ran->out.size(), limits::agent_output_bytes_max);
}

TEST(RunProgram, says_when_there_is_no_such_program) {
  const auto ran = run_program({"no-such-program-here"}, usual, boot_time() + 1s);
  ASSERT_FALSE(ran);
  EXPECT_EQ(ran.error().code, Errc::not_found);
}

TEST(RunProgram, reports_death_by_signal) {
  const auto ran = run_program({"sh", "-c", "kill -9 $$"}, usual, boot_time() + 10s);
  ASSERT_TRUE(ran);
  EXPECT_EQ(ran->code, 128 + SIGKILL);
}

TEST(ProcessId, tells_a_process_from_a_later_one_with_its_pid) {
  const auto self = identify(::getpid());
  ASSERT_TRUE(self);
  EXPECT_TRUE(is_alive(*self));
  EXPECT_FALSE(is_alive({self->pid, self->start + 1}));
  EXPECT_TRUE(kill_process({self->pid, self->start + 1}, SIGKILL));  // succeeds without killing the pid's new owner
  EXPECT_EQ(identify(0), std::nullopt);
}

TEST(ProcessId, survives_a_round_trip_and_refuses_rubbish) {
  const ProcessId id{.pid = 42, .start = 4711};
  EXPECT_EQ(parse_process_id(to_text(id)), id);
  for (const char* const text : {"", "42", "42 x", "-1 5", "0 5", "x 1"})
    EXPECT_EQ(parse_process_id(text), std::nullopt);
}

TEST(Files, are_replaced_whole_and_read_with_a_limit) {
  const std::string path = temporary("whole");
  ASSERT_TRUE(write_file(path, "one", true));
  ASSERT_TRUE(write_file(path, "two"));
  EXPECT_EQ(read_file(path).value(), "two");
  EXPECT_EQ(read_file(path, 2).error().code, Errc::too_big);
  ::unlink(path.c_str());
  EXPECT_EQ(read_file(path).error().code, Errc::not_found);
  EXPECT_FALSE(write_file("/no/such/folder/x", "y"));
}

}  // namespace
}  // namespace systole::agents
