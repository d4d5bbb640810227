// SPDX-License-Identifier: GPL-2.0-or-later
// What one monitor passes on to the next, in the state file on /run. The file may be old, truncated, or written by
// another program, so invalid JSON counts as empty, and times in the future are ignored.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "agents/ocf/mysql-replication/readers.hpp"

namespace systole::mysql_replication {

struct Memory {
  ReaderState readers = {};
  bool late = false;  // further behind than max_slave_lag, and not yet back below return_slave_lag
  std::int64_t late_changed_ms = -1;
  std::int64_t fresh_ms = -1;  // the time up to which the data is current: now minus the lag, when that was last known
  std::int64_t blind_since_ms = -1;

  // For a receiver that loses its connection and finds it again without an error.
  std::string receiver = {};
  std::int64_t flips = 0, flipped_ms = -1;

  std::int64_t asked_peer_ms = -1;
  std::int64_t offset_us = 0, round_trip_us = -1;  // -1: not measured
  std::string errant = {};                         // a GTID here that the primary never had
  bool other_writes = false;                       // the server that this one follows, or followed, is writable

  // What was last published in the cluster; "": nothing.
  std::string reported_readable = {}, reported_writable = {}, reported_score = {};
  std::int64_t reported_ms = -1;

  // For people, and to log each change only once.
  std::string condition = {}, reason = {};
  std::int64_t lag_ms = -1;
};

std::string to_text(const Memory& memory);
/// Times are in milliseconds since the boot; those after `now_ms` are from another boot.
Memory parse_memory(std::string_view text, std::int64_t now_ms);

}  // namespace systole::mysql_replication
