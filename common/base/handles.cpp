// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/base/handles.hpp"

#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

namespace systole {

Result<void> write_durably(int fd, std::string_view bytes, const std::string& path) {
  while (!bytes.empty()) {
    const ssize_t put = ::write(fd, bytes.data(), bytes.size());
    if (put < 0 && errno == EINTR) continue;
    if (put < 0) return errno_error(fmt::format("cannot write {}", path));
    bytes.remove_prefix(static_cast<std::size_t>(put));
  }
  if (::fsync(fd) != 0) return errno_error(fmt::format("cannot write {} to the disk", path));
  return {};
}

Result<sockaddr_un> socket_address(const std::string& path) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  if (path.size() >= sizeof address.sun_path)
    return Error{Errc::invalid, fmt::format("'{}' is too long for the name of a socket", path)};
  path.copy(address.sun_path, path.size());
  return address;
}

int connect_socket(const Fd& socket, const std::string& path) {
  const auto address = socket_address(path);
  if (!address) return ENAMETOOLONG;
  return ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&*address), sizeof *address) == 0 ? 0 : errno;
}

}  // namespace systole
