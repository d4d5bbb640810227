// SPDX-License-Identifier: GPL-2.0-or-later
// Tests programs that get input or whose output is watched, and that other programs cannot read secrets.
#include "common/os/subprocess.hpp"

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>

#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::tools {
namespace {

Command shell(const std::string& script) {
  return {.argv = {"/bin/sh", "-c", script}};
}

TEST(Children, a_program_reads_its_input_and_its_output_comes_back) {
  const auto ran = run_child(shell("tr a-z A-Z; echo bad >&2; exit 3"), boot_time() + 10s, "secret");
  ASSERT_TRUE(ran) << ran.error().what;
  EXPECT_EQ(ran->out, "SECRET");
  EXPECT_EQ(ran->err, "bad\n");
  EXPECT_EQ(ran->code, 3);
}

TEST(Children, a_program_that_ignores_input_or_hangs_does_not_block) {
  EXPECT_TRUE(run_child(shell("exit 0"), boot_time() + 10s, std::string(1 << 20, 'x')));
  const Time begin = boot_time();
  const auto ran = run_child(shell("sleep 60"), begin + 300ms);
  ASSERT_FALSE(ran);
  EXPECT_EQ(ran.error().code, Errc::timeout);
  EXPECT_LT(boot_time() - begin, 10s);
}

TEST(Children, long_output_arrives_although_a_grandchild_keeps_the_pipe) {
  const auto ran = run_child(shell("head -c 300000 /dev/zero; sleep 600 & echo $! >&2"), boot_time() + 60s);
  ASSERT_TRUE(ran) << ran.error().what;
  EXPECT_EQ(ran->out.size(), 300000U);
  EXPECT_EQ(::kill(parse_int<pid_t>(trim(ran->err)).value(), SIGKILL), 0);
}

TEST(Children, a_signal_and_an_unexecutable_file_are_not_a_success) {
  EXPECT_EQ(run_child(shell("kill -9 $$"), boot_time() + 60s).value().code, 128 + SIGKILL);
  EXPECT_FALSE(run_child({.argv = {"/usr/bin"}}, boot_time() + 60s));
  EXPECT_EQ(::waitpid(-1, nullptr, WNOHANG), -1) << "a child was not reaped";
}

TEST(Children, a_program_that_is_not_there_is_said_by_name) {
  const auto ran = run_child({.argv = {"systole-no-such-program"}}, boot_time() + 10s);
  ASSERT_FALSE(ran);
  EXPECT_NE(ran.error().what.find("systole-no-such-program"), std::string::npos);
}

TEST(Children, a_secret_is_readable_only_by_the_program_inheriting_it) {
  const auto secret = SecretText::of("user=root\n");
  ASSERT_TRUE(secret);
  const auto ran = run_child({.argv = {"/bin/cat", secret->path()}, .inherits = {secret->fd()}}, boot_time() + 10s);
  ASSERT_TRUE(ran) << ran.error().what;
  EXPECT_EQ(ran->out, "user=root\n");
  const auto other = run_child({.argv = {"/bin/cat", secret->path()}}, boot_time() + 10s);
  ASSERT_TRUE(other);
  EXPECT_NE(other->code, 0) << "another program has it, too";
}

TEST(Children, what_a_watched_program_said_comes_back_at_its_end) {
  const auto ran =
      run_watched(shell("echo one; echo two; echo why >&2; exit 3"), [](const std::string&) { return Result<void>(); });
  ASSERT_TRUE(ran) << ran.error().what;
  EXPECT_EQ(ran->code, 3);
  EXPECT_EQ(ran->out, "one\ntwo\n");
  EXPECT_EQ(ran->err, "why\n");
}

TEST(Children, the_watcher_sees_complete_lines_and_can_kill_all_descendants) {
  const Time begin = boot_time();
  const auto ran = run_watched(shell("setsid sleep 1 & echo one; echo two; printf thr; sleep 60"),
                               [](const std::string& line) -> Result<void> {
                                 if (line != "two") return {};
                                 return Error{Errc::refused, "interrupted"};
                               });
  ASSERT_FALSE(ran);
  EXPECT_EQ(ran.error().what, "interrupted");
  EXPECT_EQ(::waitpid(-1, nullptr, WNOHANG), -1) << "something of it still runs";
  EXPECT_LT(boot_time() - begin, 30s);
}

TEST(Children, a_command_with_an_environment_gets_only_that) {
  const auto ran = run_child({.argv = {"/usr/bin/env"}, .environment = {"OCF_RESKEY_password=x"}}, boot_time() + 10s);
  ASSERT_TRUE(ran) << ran.error().what;
  EXPECT_EQ(ran->out, "OCF_RESKEY_password=x\n");
}

}  // namespace
}  // namespace systole::tools
