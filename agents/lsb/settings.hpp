// SPDX-License-Identifier: GPL-2.0-or-later
// Reads and writes /etc/default/NAME, which describes the resource behind an init script. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "agents/lsb/agent_name.hpp"
#include "agents/lsb/positional.hpp"
#include "common/base/time.hpp"

namespace systole::lsb {

struct Settings {
  AgentName agent;                  // OCF_AGENT=
  std::optional<Duration> timeout;  // OCF_TIMEOUT=
  Parameters parameters;            // all other names, without a leading OCF_RESKEY_
};

/// `file` is the name for messages. Errc::invalid: a line is invalid, OCF_AGENT is missing, or OCF_TIMEOUT is invalid.
Result<Settings> parse_settings(std::string_view text, std::string_view file);

/// Returns the text of such a file, as parse_settings reads it.
std::string make_settings(std::string_view agent, const Parameters& parameters);

}  // namespace systole::lsb
