// SPDX-License-Identifier: GPL-2.0-or-later
// Replication by file and position, for servers without GTIDs. A position in a binary log is valid only on the server
// that wrote the log, so it is stored with that server's address. Positions in two logs can be related only at a
// promotion: the new primary publishes how far it had applied the old primary's log, and where its own log was. A
// replica at exactly that position can follow it. Any other gets an explanation for the administrator.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"

namespace systole::mysql {

/// A position in the binary log of one server.
struct Coordinates {
  std::string host = {};  // the server's replication address
  std::string file = {};  // such as name.000123
  std::uint64_t position = 0;
  bool operator==(const Coordinates&) const = default;
};
/// Returns "host file:position", for display.
std::string to_string(const Coordinates& place);
/// Whether `one` is after `other` in the log of the same server: by file number, then by position.
bool is_after(const Coordinates& one, const Coordinates& other);

/// Parses "host|file|position", the format of the shell agents; nullopt if the text is not valid.
std::optional<Coordinates> parse_coordinates(std::string_view text);
std::string to_text(const Coordinates& place);

/// What a primary publishes as RESOURCE_REPL_INFO: the position of its own log when it was promoted, and how much it
/// had applied of the previous primary's log. The shell agents read the first three fields and ignore the others.
struct Takeover {
  Coordinates own = {};
  std::optional<Coordinates> former = {};  // none: this was the first primary, or a shell agent wrote it
};
/// nullopt: the text contains no valid position.
std::optional<Takeover> parse_takeover(std::string_view text);
std::string to_text(const Takeover& takeover);

/// What the cluster says about this node and the last primary.
struct ClusterFacts {
  std::string self = {};       // this node's replication address
  std::string published = {};  // the text of RESOURCE_REPL_INFO
};

/// A server that is to follow a primary.
struct Follower {
  std::string self = {};                    // its own replication address
  std::optional<Coordinates> applied = {};  // of its present or last primary's log; none: it has none
  /// What this server's own log has after Takeover::former, or why that is unknown; "": nothing. It is determined only
  /// if the takeover names this server as the former primary.
  std::string surplus = {};
};

struct Entry {
  enum class Kind {
    keep,    // it follows this primary already, and its own position is right
    at,      // start at `from`
    later,   // the primary has not published its takeover yet
    refuse,  // it cannot follow; `why` contains advice
  } kind = Kind::refuse;
  Coordinates from = {};
  std::string why = {};
};
Entry entry_point(const std::string& primary, const std::optional<Takeover>& published, const Follower& follower);

/// What each live instance publishes before a promotion: how much it has received of which log. A former primary
/// publishes the end of its own log.
struct CoordinateCandidate {
  std::string node = {};
  Coordinates received = {};
};
/// Returns the node that has received most of the log that `self` follows; "" if no node has more than `self`.
/// Positions in other logs cannot be compared and are ignored.
std::string better_candidate(const CoordinateCandidate& self, const std::vector<CoordinateCandidate>& others);

}  // namespace systole::mysql
