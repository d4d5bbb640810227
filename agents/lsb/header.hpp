// SPDX-License-Identifier: GPL-2.0-or-later
// Reads and writes the comment block at the beginning of an init script, which insserv and systemd use to order the
// scripts (LSB Core 5, "Comment Conventions for Init Scripts"). Pure.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace systole::lsb {

inline constexpr std::size_t script_bytes_max = 1 << 20;

struct Header {
  std::map<std::string, std::string, std::less<>> fields;  // values by keyword, in the spelling of the standard
  std::size_t begin = 0, end = 0;                          // the lines of its two marks, counted from 1
};

struct ReadHeader {
  std::optional<Header> header;     // none: there is no block, or it never ends
  std::vector<std::string> faults;  // problems for programs that read the block, such as "line 3: …"
};

/// Reads any text. Missing and invalid fields are faults. Fields that begin with "X-" are kept but not checked.
ReadHeader read_header(std::string_view script);

/// Returns the facilities in a field; none if it is "" or "none".
std::vector<std::string> facilities(const Header& header, std::string_view keyword);

/// Reports whether insserv, systemd and Pacemaker all accept the name for a script: letters, digits, '-' and '_'.
bool is_script_name(std::string_view name);

/// Returns the block for a service that needs the network, with a newline at the end.
std::string make_header(std::string_view name, std::string_view brief, std::string_view description);

}  // namespace systole::lsb
