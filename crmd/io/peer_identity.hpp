// SPDX-License-Identifier: GPL-2.0-or-later
// Lets root, user hacluster and members of group haclient use the tools' socket, and identifies them. The kernel
// rejects others by the socket's owner, group and mode.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/base/result.hpp"
#include "common/os/accounts.hpp"

namespace systole::io {

/// Gives the socket file to user hacluster and group haclient, if they exist here, and denies access to others.
Result<void> admit_tools(const std::string& path, const AccountFiles& files = {});

/// Returns the user at the other end of a unix socket, as recorded by the kernel when it connected; nullopt on failure.
std::optional<std::uint32_t> user_of_peer(int socket);

}  // namespace systole::io
