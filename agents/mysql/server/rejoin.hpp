// SPDX-License-Identifier: GPL-2.0-or-later
// Makes a server that has errant transactions equal to the primary again: saves these transactions
// (archive_summary.hpp), undoes them row by row in one transaction, sets the server's positions to the last common one,
// and removes what keeps the server from following. Each step can be interrupted, and the whole can be repeated:
//
//   mark        "rejoin" in the manifest: while it is set, this server follows no primary and is not promoted
//   save        into a folder that gets its name only when it is complete
//   undo        together with the row in systole.rejoin, so that the database itself says whether it was done
//   positions   RESET MASTER, gtid_binlog_state, gtid_slave_pos: can be repeated while the row exists
//   follow      after the row and the mark were removed
//
// The server is read-only all the time.
#pragma once

#include <functional>
#include <initializer_list>
#include <string>

#include "agents/mysql/binlog/errant.hpp"
#include "agents/mysql/server/archive_folder.hpp"
#include "agents/mysql/server/replication.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

Result<Relation> relation_to(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                             Deadline deadline);

/// See DrainSteps::logged_only_maintenance().
Result<bool> logged_only_maintenance(LocalServer& server, const Settings& settings, const GtidList& known,
                                     Deadline deadline);

/// How a rejoin has ended. Only facts about the database are outcomes; what may pass is an error, and is tried again.
struct RejoinOutcome {
  std::string needs_copy = {};  // why the errant transactions cannot be rolled back; "": the server can follow now
};

class Rejoin {
 public:
  struct Outputs {
    ArchivePlace place;
    std::function<void(const std::string&)> notify;  // reports the progress
  };
  Rejoin(const Settings& settings, Outputs outputs, Log& log)
      : settings_(settings), at_(std::move(outputs)), log_(log) {}

  /// Prepares the server to follow the primary. After an error, try again.
  Result<RejoinOutcome> run(const PrimaryAddress& primary, Deadline deadline);
  /// Sets the positions if an interrupted rejoin has already undone the rows. That needs no primary, so a server that
  /// is promoted by force does it. If that is impossible, the row stays, and the next rejoin asks for a copy.
  Result<void> complete_alone(Deadline deadline);

 private:
  Result<RejoinOutcome> roll_back_errant(LocalServer& server, const PrimaryAddress& primary, const PeerHistory& peer,
                                         Deadline deadline);
  Result<std::string> obstacle_in_schema(LocalServer& server, const ErrantTransactions& errant, Deadline deadline);
  struct Undone {
    GtidList state = {};  // where the histories part: the new gtid_binlog_state
    GtidList seen = {};   // gtid_binlog_state when the tail was read
  };
  Result<RejoinOutcome> apply_undo(LocalServer& server, const std::string& file, const Undone& undone,
                                   Deadline deadline);
  Result<void> run_all(LocalServer& server, std::initializer_list<std::string> statements, Deadline deadline);
  Result<RejoinOutcome> set_positions(LocalServer& server, Deadline deadline);

  const Settings& settings_;
  Outputs at_;
  Log& log_;
};

}  // namespace systole::mysql
