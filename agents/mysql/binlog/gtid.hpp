// SPDX-License-Identifier: GPL-2.0-or-later
// MariaDB's global transaction IDs (GTIDs), and what two lists of them say about the histories of two servers.
//
// A GTID is domain-server_id-sequence. A *position* has the last GTID of each domain, and stands for everything before
// it. A *state* (gtid_binlog_state) has one GTID for each domain and server_id, so it also tells which server wrote
// what. Positions can be compared by number only within one common history: 0-302-4 and 0-301-4 have equal numbers, but
// are different transactions. diverged() detects this.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace systole::mysql {

struct Gtid {
  std::uint32_t domain = 0;
  std::uint32_t server = 0;
  std::uint64_t sequence = 0;
  auto operator<=>(const Gtid&) const = default;
};

using GtidList = std::vector<Gtid>;

/// Parses a list such as "0-1-5,7-2-9", in any order and with optional spaces; "" is the empty list. nullopt: the text
/// is not valid.
std::optional<GtidList> parse_gtids(std::string_view text);
std::string to_string(const Gtid& gtid);
std::string to_string(const GtidList& list);

/// Returns one GTID per domain, sorted: the one with the highest number, or the last of several with the same number.
GtidList position_of(const GtidList& list);
GtidList merged(const GtidList& one, const GtidList& other);

/// Whether position `have` includes everything in position `wanted`. This is valid only within one common history.
bool contains(const GtidList& have, const GtidList& wanted);

/// Returns how many transactions of `wanted` are missing from position `have`, by sequence numbers.
std::uint64_t missing(const GtidList& have, const GtidList& wanted);

/// Returns the first GTID of `position` that a server with state `primary` never had: if a server followed that
/// primary, the two databases would differ. `primary` is the primary's gtid_binlog_state followed by its
/// gtid_slave_pos. nullopt: the history up to `position` is part of the primary's.
std::optional<Gtid> diverged(const GtidList& position, const GtidList& primary);

/// Whether a server with this gtid_binlog_state has exactly this transaction. Each start and each promotion uses a new
/// server_id, so the transactions of one domain and server_id are a single sequence. A copied database that knows only
/// its last transactions seems to have fewer than it has.
bool has_transaction(const GtidList& state, const Gtid& gtid);

/// Returns the first transaction of an earlier gtid_binlog_state that the present one no longer has.
std::optional<Gtid> first_lost(const GtidList& before, const GtidList& now);

/// Returns the first of the transactions that does not directly follow its predecessor in its domain. `position` is
/// what came before them; transactions that it contains are ignored.
std::optional<Gtid> first_after_gap(GtidList position, const GtidList& transactions);

/// Returns the gtid_binlog_state for a server whose history ends at `position`. `known` is the state of a server that
/// continued from there; it tells which server wrote the earlier transactions. `position` itself comes last in each
/// domain.
GtidList state_up_to(const GtidList& position, const GtidList& known);

/// Returns a server_id for a server that becomes writable: not 0, and not in `used`. `draw` returns 32 random bits.
std::uint32_t fresh_server_id(const GtidList& used, const std::function<std::uint32_t()>& draw);

}  // namespace systole::mysql
