// SPDX-License-Identifier: GPL-2.0-or-later
// Tests which users may connect, with real processes of other users, which only root can start. The account files are
// those of the test.
#include "crmd/io/peer_identity.hpp"
#include "common/os/accounts.hpp"

#include <grp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>
#include <vector>

#include "common/base/handles.hpp"
#include "tests/unit/crmd/io/scratch.hpp"

namespace systole::io {
namespace {

constexpr gid_t haclient = 4711, others = 4712;

struct PeerIdentityTest : test::Scratch {
  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "only root can become another user";
    write("passwd", "# people\nroot:x:0:0::/:/bin/sh\nhacluster:x:4701:4712::/:/bin/sh\nann:x:4702:4712::/:/bin/sh\n",
          0644);
    write("group", "root:x:0:\n\nhaclient:x:4711:somebody,else\nothers:x:4712:\n", 0644);
    files = {folder + "/passwd", folder + "/group"};
    address.sun_family = AF_UNIX;
    std::strcpy(address.sun_path, (folder + "/socket").c_str());
    listener.reset(::socket(AF_UNIX, SOCK_STREAM, 0));
    ASSERT_EQ(::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    ASSERT_EQ(::chmod(folder.c_str(), 0755) | ::listen(listener.get(), 1), 0);
    ASSERT_TRUE(admit_tools(address.sun_path, files));
  }

  /// Connects from a process with these ids and returns the name of its user; "": it could not connect.
  std::string peer(uid_t user, gid_t group, std::vector<gid_t> more = {}) {
    const pid_t child = ::fork();
    if (child == 0) {
      const Fd fd(::socket(AF_UNIX, SOCK_STREAM, 0));
      const bool done = ::setgroups(more.size(), more.data()) == 0 && ::setgid(group) == 0 && ::setuid(user) == 0 &&
                        ::connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
      ::_exit(done ? 0 : 1);
    }
    int state = 0;
    EXPECT_EQ(::waitpid(child, &state, 0), child);
    if (state != 0) return "";
    const Fd socket(::accept(listener.get(), nullptr, nullptr));
    EXPECT_EQ(user_of_peer(socket.get()), user);
    return local_user_name(user, files);
  }

  AccountFiles files;
  sockaddr_un address{};
  Fd listener;
};

TEST_F(PeerIdentityTest, root_the_user_hacluster_and_members_of_haclient_may_connect) {
  EXPECT_EQ(peer(0, 0), "root");
  EXPECT_EQ(peer(4701, others), "hacluster");
  EXPECT_EQ(peer(4702, haclient), "ann");
  EXPECT_EQ(peer(4702, others, {1, haclient, 2}), "ann");
  EXPECT_EQ(peer(4799, haclient), "4799") << "a user without a name here has a number";
}

TEST_F(PeerIdentityTest, other_users_must_not_connect) {
  EXPECT_EQ(peer(4702, others, {1, 2}), "");
}

TEST_F(PeerIdentityTest, without_account_files_only_root_may_connect) {
  files = {folder + "/none", folder + "/none"};
  ASSERT_TRUE(admit_tools(address.sun_path, files));
  EXPECT_EQ(peer(4701, haclient), "");
  EXPECT_EQ(peer(0, 0), "root");
}

}  // namespace
}  // namespace systole::io
