// SPDX-License-Identifier: GPL-2.0-or-later
// Sends notifications such as "READY=1", "STOPPING=1" and "STATUS=…" to systemd, or to another manager that set
// NOTIFY_SOCKET; see sd_notify(3). No library is needed for that. Without a listener nothing happens.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

namespace systole::io {

/// `fd` is a descriptor to send along, for FDSTORE; -1: none.
void notify_service_manager(std::string_view state, int fd = -1);

/// Returns how often the service manager should get "WATCHDOG=1" so that it does not kill this process: a third of its
/// timeout, so that one notification may be late. nullopt if it does not monitor this process.
std::optional<std::chrono::microseconds> watchdog_interval();

}  // namespace systole::io
