// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/config/change_lock.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include "common/os/files.hpp"

namespace systole::config {

Result<Fd> lock_file(const std::string& path, Deadline deadline) {
  ::mkdir(folder_of(path).c_str(), 0755);
  Fd file(::open(path.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file) return errno_error("cannot open " + path);
  struct flock whole {};
  whole.l_type = F_WRLCK;
  while (::fcntl(file.get(), F_OFD_SETLK, &whole) != 0) {
    if (errno != EAGAIN) return errno_error("cannot lock " + path);
    if (!pause_for(100ms, deadline.at()))
      return Error{Errc::timeout, "another such command is running on this machine"};
  }
  return file;
}

Result<bool> is_locked(const std::string& path) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  if (!file && errno == ENOENT) return false;
  struct flock whole {};
  whole.l_type = F_WRLCK;
  if (!file || ::fcntl(file.get(), F_OFD_GETLK, &whole) != 0) return errno_error("cannot test " + path);
  return whole.l_type != F_UNLCK;
}

}  // namespace systole::config
