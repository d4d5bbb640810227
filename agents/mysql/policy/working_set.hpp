// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of a database that a server has in its buffer pool, in a form that is small enough for a node attribute and
// means the same on another server. Pure.
//
// The pages of two servers are equal after a copy, and then drift apart. So only long runs of pages are described, such
// as a whole table or its newest rows.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace systole::mysql {

/// The checksum of each tablespace's name, by its id. The ids differ between servers.
using Tablespaces = std::map<std::uint32_t, std::uint32_t>;

/// Converts InnoDB's list of cached pages, with lines "SPACE,PAGE", to at most 200 words "CHECKSUM:FIRST:COUNT". At
/// least half of each run is cached, and the run with the most cached pages comes first. Invalid lines are skipped.
std::string working_set_of(std::string_view pages, const Tablespaces& tablespaces);

/// Converts it back to a list of at most `pages_max` pages. Invalid words and unknown tablespaces are skipped.
std::string pages_of(std::string_view working_set, const Tablespaces& tablespaces, std::uint64_t pages_max);

}  // namespace systole::mysql
