// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/os/exec_context.hpp"

#include <fcntl.h>
#include <linux/capability.h>
#include <linux/mount.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>

#include "common/base/handles.hpp"

namespace systole {
namespace {

constexpr unsigned long capability_bits = 64;

/// Older versions of <sys/mount.h> conflict with <linux/mount.h>.
bool mount_at(const char* path, const char* source, unsigned long flags, const char* options = nullptr) {
  return ::syscall(SYS_mount, source, path, source, flags, options) == 0;
}

/// Before Linux 5.12, other file systems below the path stay writable.
bool make_read_only(const char* path) {
  mount_attr change{};
  change.attr_set = MOUNT_ATTR_RDONLY;
  if (::syscall(SYS_mount_setattr, AT_FDCWD, path, AT_RECURSIVE, &change, sizeof change) == 0) return true;
  struct statvfs now {};
  return ::statvfs(path, &now) == 0 &&
         mount_at(path, nullptr, MS_REMOUNT | MS_BIND | MS_RDONLY | (now.f_flag & (MS_NOSUID | MS_NODEV | MS_NOEXEC)));
}

/// A failure shows in the mount that follows.
void provide_mount_point(const std::string& path, int tree) {
  std::array<char, PATH_MAX> part{};
  for (std::size_t i = 0; i < std::min(path.size(), part.size() - 1); ++i) {
    if (path[i] == '/') ::mkdir(part.data(), 0755);
    part[i] = path[i];
  }
  struct stat source {};
  if (::fstat(tree, &source) == 0 && S_ISDIR(source.st_mode))
    ::mkdir(path.c_str(), 0755);
  else
    ::mknod(path.c_str(), S_IFREG, 0);
}

bool cover(const char* path, const char* options) {
  if (mount_at(path, "tmpfs", MS_NOSUID | MS_NODEV, options) || errno == ENOENT) return true;
  return errno == ENOTDIR && mount_at(path, "/dev/null", MS_BIND) &&
         mount_at(path, nullptr, MS_REMOUNT | MS_BIND | MS_NODEV);
}

using MountIterator = std::map<std::string, Mount>::const_iterator;

/// All sources are opened before the first mount can hide or restrict one. The recursion holds them without a heap.
bool mount_all(MountIterator begin, MountIterator end) {
  using enum Mount::Kind;
  if (begin == end) return true;
  const auto& [path, mount] = *--end;
  if (mount.kind == empty || mount.kind == inaccessible)
    return mount_all(begin, end) && cover(path.c_str(), mount.kind == empty ? "mode=755" : "mode=0");
  const Fd tree(static_cast<int>(
      ::syscall(SYS_open_tree, AT_FDCWD, mount.source.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE)));
  if (!tree) return errno == ENOENT && mount_all(begin, end);
  if (!mount_all(begin, end)) return false;
  if (path != "/") {  // a process does not see what is mounted over its root
    provide_mount_point(path, tree.get());
    if (::syscall(SYS_move_mount, tree.get(), "", AT_FDCWD, path.c_str(), MOVE_MOUNT_F_EMPTY_PATH) != 0) return false;
  }
  return mount.kind == bind || make_read_only(path.c_str());
}

bool unshare_mounts() {
  return ::unshare(CLONE_NEWNS) == 0 && mount_at("/", nullptr, MS_REC | MS_SLAVE);
}

bool enter_mounts(const std::map<std::string, Mount>& mounts) {
  if (mounts.empty()) return true;
  if (!unshare_mounts()) return false;
  ::umask(022);
  return mount_all(mounts.begin(), mounts.end()) && ::chdir("/") == 0;
}

void set_limit(int resource, const rlimit& wanted) {
  rlimit closest{};
  if (::setrlimit(resource, &wanted) == 0 || ::getrlimit(resource, &closest) != 0) return;
  closest.rlim_cur = std::min(wanted.rlim_cur, closest.rlim_max);
  ::setrlimit(resource, &closest);
}

/// Without CAP_SYS_ADMIN, the kernel takes a filter only from a process that can gain no privileges.
bool install_filter(const std::vector<sock_filter>& filter) {
  const sock_fprog program{static_cast<unsigned short>(filter.size()), const_cast<sock_filter*>(filter.data())};
  const auto install = [&] { return ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0; };
  return filter.empty() || install() ||
         (errno == EACCES && ::prctl(PR_SET_NO_NEW_PRIVS, 1UL, 0UL, 0UL, 0UL) == 0 && install());
}

}  // namespace

bool are_mounts_forbidden() {
  const pid_t child = ::fork();
  if (child == 0) ::_exit(!unshare_mounts() && (errno == EPERM || errno == EACCES) ? 1 : 0);
  int status = 0;
  while (child > 0 && ::waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  return WIFEXITED(status) && WEXITSTATUS(status) == 1;
}

bool ExecContext::enter() const {
  if (!oom_score_adjust.empty()) {
    const Fd file(::open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC));
    static_cast<void>(::write(file.get(), oom_score_adjust.data(), oom_score_adjust.size()) > 0);
  }
  // The child of a real-time process has no timer slack, in spite of SCHED_RESET_ON_FORK. That costs a server wakeups.
  constexpr unsigned long usual_slack_ns = 50'000;
  if (::prctl(PR_GET_TIMERSLACK, 0UL, 0UL, 0UL, 0UL) == 0) ::prctl(PR_SET_TIMERSLACK, usual_slack_ns, 0UL, 0UL, 0UL);
  if (nice) ::setpriority(PRIO_PROCESS, 0, *nice);
  if (!enter_mounts(mounts) || !install_filter(filter)) return false;
  for (const auto& [resource, limit] : limits) set_limit(resource, limit);
  if (umask) ::umask(*umask);
  for (unsigned long bit = 0; bit < capability_bits; ++bit)
    if ((bounding_set >> bit & 1) == 0) ::prctl(PR_CAPBSET_DROP, bit, 0UL, 0UL, 0UL);
  if (ambient != 0) ::prctl(PR_SET_KEEPCAPS, 1UL, 0UL, 0UL, 0UL);
  return !no_new_privileges || ::prctl(PR_SET_NO_NEW_PRIVS, 1UL, 0UL, 0UL, 0UL) == 0;
}

bool ExecContext::raise_ambient() const {
  if (ambient == 0) return true;
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, 2> sets{};
  if (::syscall(SYS_capget, &header, sets.data()) != 0) return false;
  for (std::size_t half = 0; half < sets.size(); ++half)
    sets[half].inheritable = sets[half].permitted & static_cast<std::uint32_t>((ambient & bounding_set) >> 32 * half);
  if (::syscall(SYS_capset, &header, sets.data()) != 0) return errno == EPERM || errno == EACCES;
  for (unsigned long bit = 0; bit < capability_bits; ++bit)
    if ((ambient >> bit & 1) != 0) ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, bit, 0UL, 0UL);
  return true;
}

}  // namespace systole
