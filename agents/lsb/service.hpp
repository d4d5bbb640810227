// SPDX-License-Identifier: GPL-2.0-or-later
// Performs the actions of an init script with calls of an OCF agent. Pure, apart from the calls passed in.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace systole::lsb {

/// Runs one OCF action ("start", "monitor" …) and returns its exit code.
using CallAction = std::function<int(const std::string& action)>;

struct ServiceAnswer {
  int code = 0;      // of LSB
  std::string word;  // for status: "running" or "stopped"; otherwise empty
};

inline constexpr std::string_view service_actions = "start|stop|restart|try-restart|reload|force-reload|status";

bool is_service_action(std::string_view action);

/// Performs one of service_actions. The exit code for any other action is 3.
ServiceAnswer perform(std::string_view action, const CallAction& call);

}  // namespace systole::lsb
