// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/base/lock_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "common/base/text.hpp"

namespace systole {
namespace {

constexpr int attempts_max = 10;  // an attempt fails only if the file was just replaced

pid_t named_in(const Fd& file) {
  char text[32] = {};
  const ssize_t got = ::pread(file.get(), text, sizeof text - 1, 0);
  return parse_int<pid_t>(trim(std::string_view(text, got > 0 ? static_cast<std::size_t>(got) : 0))).value_or(0);
}

bool is_still_at(const std::string& path, const Fd& file) {
  struct stat there {
  }, ours{};
  return ::lstat(path.c_str(), &there) == 0 && ::fstat(file.get(), &ours) == 0 && there.st_ino == ours.st_ino &&
         there.st_dev == ours.st_dev;
}

}  // namespace

Result<LockFile> LockFile::take(const std::string& path) {
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    Fd file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
    if (!file) return errno_error(fmt::format("cannot open {}", path));
    const bool locked = ::flock(file.get(), LOCK_EX | LOCK_NB) == 0;
    if (!locked && errno != EWOULDBLOCK) return errno_error(fmt::format("cannot lock {}", path));
    const pid_t named = named_in(file);
    if (!locked)
      return Error{Errc::exists, fmt::format("already running (pid {}): {} is locked",
                                             named > 0 ? std::to_string(named) : "unknown", path)};
    if (!is_still_at(path, file)) continue;
    const std::string pid = fmt::format("{}\n", ::getpid());
    // On a full disk, the file stays empty. Only the lock matters.
    if (::ftruncate(file.get(), 0) == 0 && ::pwrite(file.get(), pid.data(), pid.size(), 0) < 0) errno = 0;
    return LockFile(std::move(file), path, named == ::getpid());
  }
  return Error{Errc::exists, fmt::format("{} was replaced repeatedly while this process tried to lock it", path)};
}

LockFile::~LockFile() {
  // Delete it while it is still locked, so that a process that waits for the lock notices that the file is gone, and
  // creates another.
  if (fd_ && is_still_at(path_, fd_)) ::unlink(path_.c_str());
}

}  // namespace systole
