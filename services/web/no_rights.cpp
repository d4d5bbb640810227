// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/web/no_rights.hpp"

#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "common/os/launch.hpp"

namespace systole::http {

Result<void> give_up_rights(const char* folder, pid_t parent) {
  if (::geteuid() == 0) {
    auto user = user_by_name("systole-web");
    if (!user) user = user_by_name("nobody");
    if (!user) return user.error();
    if (::chroot(folder) != 0 || ::chdir("/") != 0) return errno_error("cannot leave the file system");
    if (!become_user(*user)) return errno_error("cannot give up root's rights");
  }
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return errno_error("cannot give up the right to gain privileges");
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // only now, because a change of the user cancels it
  if (::getppid() != parent) ::raise(SIGKILL);
  return {};
}

}  // namespace systole::http
