// SPDX-License-Identifier: GPL-2.0-or-later
// Owners for handles of C libraries and of the kernel.
#pragma once

#include <sys/un.h>
#include <unistd.h>
#include <string>
#include <string_view>
#include <utility>
#include "common/base/result.hpp"

namespace systole {

/// Makes a deleter from a C release function: unique_ptr<xmlDoc, Release<xmlFreeDoc>>.
template <auto release>
struct Release {
  template <class T>
  void operator()(T* handle) const noexcept {
    release(handle);
  }
};

/// Closes the file descriptor in its destructor.
class Fd {
 public:
  Fd() = default;
  explicit Fd(int fd) : fd_(fd) {}
  Fd(Fd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Fd& operator=(Fd&& other) noexcept {
    if (this != &other) reset(std::exchange(other.fd_, -1));
    return *this;
  }
  Fd(const Fd&) = delete;
  Fd& operator=(const Fd&) = delete;
  ~Fd() { reset(); }

  int get() const { return fd_; }
  explicit operator bool() const { return fd_ >= 0; }
  int release() { return std::exchange(fd_, -1); }
  void reset(int fd = -1) {
    if (fd_ >= 0) ::close(fd_);
    fd_ = fd;
  }

 private:
  int fd_ = -1;
};

/// Errc::invalid: the path is too long for the name of a socket.
Result<sockaddr_un> socket_address(const std::string& path);
/// Connects a Unix socket. Returns 0, or the value of errno.
int connect_socket(const Fd& socket, const std::string& path);

/// Writes all bytes and syncs the file. `path` is for error messages.
Result<void> write_durably(int fd, std::string_view bytes, const std::string& path);

}  // namespace systole
