// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how an init script and its comment block are written.

#include <gtest/gtest.h>

#include "agents/lsb/install.hpp"

namespace systole::lsb {
namespace {

TEST(Header, is_part_of_the_script_that_runs_the_program) {
  const std::string script = make_script({"/etc", "vip", "/usr/sbin/systole-lsb", "ocf:systole:IPaddr", {}});
  EXPECT_NE(script.find("### BEGIN INIT INFO\n# Provides:          vip\n"), std::string::npos) << script;
  EXPECT_NE(script.find("exec '/usr/sbin/systole-lsb' vip \"$@\"\n"), std::string::npos) << script;
}

TEST(ScriptNames, are_validated) {
  for (const char* const name : {"vip", "my-sql_2", "0a"}) EXPECT_TRUE(is_script_name(name)) << name;
  for (const char* const name : {"", "a.sh", "-a", "a b", "../a", "a/b", "ä"})
    EXPECT_FALSE(is_script_name(name)) << name;
}

}  // namespace
}  // namespace systole::lsb
