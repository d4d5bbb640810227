// SPDX-License-Identifier: GPL-2.0-or-later
// Finds transactions that a replica has skipped without an error. An administrator who sets sql_slave_skip_counter,
// gtid_slave_pos or a filter must stop the applier first, and all of that can be over between two samples. But the
// replica logs what it applies, so a skipped transaction leaves a gap in its own binary log.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "agents/mysql/replication/server.hpp"
#include "common/clock/clock.hpp"

namespace systole::mysql {

class SkipFinder {
 public:
  struct Sample {
    std::uint64_t applier = 0;  // the id of its thread; 0: it is stopped
    std::uint32_t server_id = 0;
    Coordinates end = {};                   // of the binary log
    GtidList replicated = {}, logged = {};  // gtid_slave_pos and gtid_binlog_state, read in this order
  };
  /// Returns what was skipped; "" if nothing. Asks the server only for a second after a restart of the applier.
  Result<std::string> check(Server& server, const Sample& now, Deadline deadline);

 private:
  Result<std::string> find_skip(Server& server, const Sample& now, Deadline deadline) const;

  std::optional<Sample> last_;
  Time applier_since_{};
  // The last sample before which nothing was skipped: its applier, its position, and a place in the log before that.
  std::uint64_t applier_ = 0;
  GtidList position_;
  Coordinates from_;
};

}  // namespace systole::mysql
