// SPDX-License-Identifier: GPL-2.0-or-later
// Pacemaker's sockets have abstract names, which any local user can take while they are free. So this program binds
// them itself and not through libqb: it can then leave them with systemd while it restarts.
#pragma once

#include <string_view>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"

namespace systole::pacemaker {

/// Returns a socket like that of a server of libqb. Errc::exists: a program of root or of hacluster listens there, such
/// as Pacemaker. Errc::refused: another user has taken the name.
Result<Fd> listen_as(std::string_view name);

}  // namespace systole::pacemaker
