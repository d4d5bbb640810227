// SPDX-License-Identifier: GPL-2.0-or-later
// Tests programs that get input or whose output is watched, and that other programs cannot read secrets.
#include "tools/agent/piped.hpp"

#include <gtest/gtest.h>
#include <sys/wait.h>

#include "common/base/text.hpp"
#include "common/clock/clock.hpp"

namespace systole::tools {
namespace {

Command shell(const std::string& script) {
  return {.argv = {"/bin/sh", "-c", script}};
}

TEST(Piped, a_program_reads_its_input_and_its_output_comes_back) {
  const auto ran = run_with_input(shell("tr a-z A-Z; echo bad >&2; exit 3"), "secret", boot_time() + 10s);
  ASSERT_TRUE(ran) << ran.error().what;
  EXPECT_EQ(ran->out, "SECRET");
  EXPECT_EQ(ran->err, "bad\n");
  EXPECT_EQ(ran->code, 3);
}

TEST(Piped, a_program_that_ignores_input_or_hangs_does_not_block) {
  EXPECT_TRUE(run_with_input(shell("exit 0"), std::string(1 << 20, 'x'), boot_time() + 10s));
  const Time begin = boot_time();
  const auto ran = run_with_input(shell("sleep 60"), "", begin + 300ms);
  ASSERT_FALSE(ran);
  EXPECT_EQ(ran.error().code, Errc::timeout);
  EXPECT_LT(boot_time() - begin, 10s);
}

TEST(Piped, a_program_that_is_not_there_is_said_by_name) {
  const auto ran = run_with_input({.argv = {"systole-no-such-program"}}, "", boot_time() + 10s);
  ASSERT_FALSE(ran);
  EXPECT_NE(ran.error().what.find("systole-no-such-program"), std::string::npos);
}

TEST(Piped, a_secret_is_readable_only_by_the_program_inheriting_it) {
  const auto secret = SecretText::of("user=root\n");
  ASSERT_TRUE(secret);
  const auto ran =
      run_with_input({.argv = {"/bin/cat", secret->path()}, .inherits = {secret->fd()}}, "", boot_time() + 10s);
  ASSERT_TRUE(ran) << ran.error().what;
  EXPECT_EQ(ran->out, "user=root\n");
  const auto other = run_with_input({.argv = {"/bin/cat", secret->path()}}, "", boot_time() + 10s);
  ASSERT_TRUE(other);
  EXPECT_NE(other->code, 0) << "another program has it, too";
}

TEST(Piped, what_a_watched_program_said_comes_back_at_its_end) {
  const auto ran =
      run_watched(shell("echo one; echo two; echo why >&2; exit 3"), [](const std::string&) { return Result<void>(); });
  ASSERT_TRUE(ran) << ran.error().what;
  EXPECT_EQ(ran->code, 3);
  EXPECT_EQ(ran->out, "one\ntwo\n");
  EXPECT_EQ(ran->err, "why\n");
}

TEST(Piped, the_watcher_sees_complete_lines_and_can_kill_all_descendants) {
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

TEST(Piped, a_command_with_an_environment_gets_only_that) {
  const auto ran =
      run_with_input({.argv = {"/usr/bin/env"}, .environment = {"OCF_RESKEY_password=x"}}, "", boot_time() + 10s);
  ASSERT_TRUE(ran) << ran.error().what;
  EXPECT_EQ(ran->out, "OCF_RESKEY_password=x\n");
}

}  // namespace
}  // namespace systole::tools
