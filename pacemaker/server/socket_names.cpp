// SPDX-License-Identifier: GPL-2.0-or-later
// See socket_names.hpp.
#include "pacemaker/server/socket_names.hpp"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>

#include "cib/model/change.hpp"
#include "crmd/io/peer_identity.hpp"

namespace systole::pacemaker {

Result<Fd> listen_as(std::string_view name) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::ranges::copy(name, address.sun_path + 1);  // libqb pads its names with zeros to the full length
  const auto* const at = reinterpret_cast<const sockaddr*>(&address);
  Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int on = 1;
  if (socket && ::bind(socket.get(), at, sizeof address) == 0 &&
      ::setsockopt(socket.get(), SOL_SOCKET, SO_PASSCRED, &on, sizeof on) == 0 &&
      ::listen(socket.get(), SOMAXCONN) == 0)
    return socket;
  if (errno != EADDRINUSE) return errno_error(fmt::format("cannot listen on the socket '{}'", name));
  const auto owner = ::connect(socket.get(), at, sizeof address) == 0 ? io::user_of_peer(socket.get()) : std::nullopt;
  if (owner && cib::is_privileged(io::name_of_user(*owner)))
    return Error{Errc::exists, fmt::format("the socket '{}' is in use: is Pacemaker running on this machine?", name)};
  return Error{Errc::refused, fmt::format("{} has taken the name of the socket '{}' (see: ss -xap)",
                                          owner ? "user " + io::name_of_user(*owner) : "another program", name)};
}

}  // namespace systole::pacemaker
