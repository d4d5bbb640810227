// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/io/peer_identity.hpp"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <string_view>

#include "common/base/handles.hpp"

namespace systole::io {
namespace {

constexpr std::string_view privileged_user = "hacluster", privileged_group = "haclient";

}  // namespace

Result<void> admit_tools(const std::string& path, const AccountFiles& files) {
  const std::string tried = fmt::format("cannot change the owner of the socket {} to user {} and group {}", path,
                                        privileged_user, privileged_group);
  // Changing the mode of another user's file, as after a re-exec, would need one more capability.
  if (::chown(path.c_str(), ::geteuid(), static_cast<gid_t>(-1)) != 0) return errno_error(tried);
  if (::chmod(path.c_str(), 0660) != 0) return errno_error(tried);
  if (::geteuid() != 0) return {};
  if (::chown(path.c_str(), local_user_id(privileged_user, files).value_or(0),
              local_group_id(privileged_group, files).value_or(0)) != 0)
    return errno_error(tried);
  return {};
}

std::optional<std::uint32_t> user_of_peer(int socket) {
  ucred peer{};
  socklen_t size = sizeof peer;
  if (::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return {};
  return peer.uid;
}

}  // namespace systole::io
