// SPDX-License-Identifier: GPL-2.0-or-later
// Reads files with NAME=value lines, such as those in /etc/default. Quotes have the same meaning as in a shell, but no
// shell runs the file. Variables and commands, which a shell would expand, are rejected with their line number: an
// agent would get the wrong value if they were taken literally. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "agents/lsb/agent_name.hpp"
#include "agents/lsb/positional.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::lsb {

inline constexpr std::size_t assignments_bytes_max = 64 << 10;
inline constexpr std::size_t assignments_max = 256;

struct Assignment {
  std::string name, value;
  std::size_t line = 0;  // the first line of the assignment, counted from 1
  bool operator==(const Assignment&) const = default;
};

/// Returns the assignments in order; of two with one name the later counts. Errors begin with "FILE:LINE: ".
Result<std::vector<Assignment>> parse_assignments(std::string_view text, std::string_view file);

/// Returns the value in single quotes. Any shell, and parse_assignments, reads it back unchanged.
std::string shell_quoted(std::string_view value);

// Reads and writes /etc/default/NAME, which describes the resource behind an init script. Pure.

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
