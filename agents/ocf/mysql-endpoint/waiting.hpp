// SPDX-License-Identifier: GPL-2.0-or-later
// How the endpoint tells its agent that another program has its port. An answer at that port could be forged.
#pragma once

namespace systole::agents::endpoint {

/// The name of the endpoint's process (/proc/PID/comm) while it waits for the port.
inline constexpr const char* waiting_name = "waits-for-port";

}  // namespace systole::agents::endpoint
