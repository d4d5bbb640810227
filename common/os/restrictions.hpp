// SPDX-License-Identifier: GPL-2.0-or-later
// The directives of a systemd unit that forbid certain system calls. Sources: systemd.exec(5), seccomp(2).
#pragma once

#include <cstdint>
#include <string_view>

#include "common/os/exec_context.hpp"

namespace systole {

/// Adds a directive that is switched on to the context's filter. Both return false if they cannot apply it.
bool apply_restriction(std::string_view directive, ExecContext& context);
/// `allowed` has a bit for each family. Unix and IP sockets are always allowed.
bool restrict_address_families(std::uint64_t allowed, ExecContext& context);

}  // namespace systole
