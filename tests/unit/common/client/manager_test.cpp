// SPDX-License-Identifier: GPL-2.0-or-later
// Tests which cluster manager gets a request, and what its failures mean.
#include "common/client/manager.hpp"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <filesystem>

#include "common/base/exit_codes.hpp"
#include "common/base/handles.hpp"
#include "tests/unit/common/client/fake_tools.hpp"

namespace systole::tools {
namespace {

TEST(Manager, asks_pacemaker_if_a_killed_crmd_left_its_socket) {
  const test::FakeTools machine;
  machine.install("cibadmin", "printf pacemaker");
  EXPECT_EQ(query_cib("/cib").value(), "pacemaker");
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  (machine.folder + "/crmd.sock").copy(address.sun_path, sizeof address.sun_path - 1);
  Fd stale(::socket(AF_UNIX, SOCK_STREAM, 0));
  ASSERT_EQ(::bind(stale.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  stale.reset();
  EXPECT_EQ(query_cib("/cib").value(), "pacemaker");
}

TEST(Manager, does_not_take_an_unreadable_socket_for_none) {
  const test::FakeTools machine;
  machine.install("cibadmin", "exit 105");
  std::filesystem::create_symlink("crmd.sock", machine.folder + "/crmd.sock");  // ELOOP, for root too
  EXPECT_EQ(query_cib("/cib").error().code, Errc::not_connected);
}

TEST(Manager, keeps_the_meaning_of_exit_codes) {
  const test::FakeTools machine;
  for (const Errc code : {Errc::timeout, Errc::not_found, Errc::not_connected, Errc::io}) {
    const int exits = exit_code_of({code, {}});
    machine.install("cibadmin", "exit " + std::to_string(exits));
    EXPECT_EQ(modify_cib("<nodes/>").error().code, code);
    EXPECT_EQ(run_command([exits](ToolContext&) { return exits; }).error().code, code);
  }
}

}  // namespace
}  // namespace systole::tools
