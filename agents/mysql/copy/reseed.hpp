// SPDX-License-Identifier: GPL-2.0-or-later
// Fetches a new copy of the primary's database for a node that cannot follow as it is. The copy is made beside the
// running server (copy_places.hpp). When it is complete, the server ends, the manager starts it again, and the start
// action swaps the databases before it launches the server. What only the old database has is archived; if
// that fails, the old database stays, else it is deleted once the copy follows the primary. Each step may be
// interrupted: a copy gets its name only when it is complete.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/copy/joiner.hpp"
#include "agents/mysql/protocol/record.hpp"
#include "agents/mysql/server/replication.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// Returns the server's options. Errc::refused: see check_self_contained().
Result<std::vector<std::string>> options_for_copy(const Settings& settings, const Environment& env, Deadline deadline);
/// Fails if this node has no place for a copy that is as large as its present database.
Result<void> check_room_for_copy(const Settings& settings);

class Reseed {
 public:
  Reseed(const Settings& settings, CopySource source, ArchivePlace archives, Log& log)
      : settings_(settings), places_(settings), from_(std::move(source)), archives_(std::move(archives)), log_(log) {}

  /// Returns when the copy is complete and on the disk. Errc::refused: impossible as things are (too little space,
  /// another server series). After any other error, try again.
  Result<void> fetch(Deadline deadline);
  /// Gives the fetched copy the name under which the next start uses it. Before, it archives what only the running
  /// database has. No session can write there from then on, as long as this object exists, so the server must be
  /// killed first. `seen` is the record in the running database. `disposable`: see is_disposable().
  Result<void> make_ready(const Lock& lock, const Record& record, const Record& seen, bool disposable,
                          Deadline deadline);
  /// Returns what make_ready() has found that a person must know; "": nothing.
  const std::string& warning() const { return warning_; }

 private:
  Result<void> check_program(Deadline deadline);
  Result<void> shut_writers_out(const Lock& lock, Deadline deadline);
  Result<std::string> archive_errant(const Lock& lock, Deadline deadline);
  Result<void> check_copy_has_all_tables() const;

  const Settings& settings_;
  CopyPlaces places_;
  CopySource from_;
  ArchivePlace archives_;
  Log& log_;
  std::string series_, warning_;
  std::set<std::string> archived_tables_;  // that errant transactions have created
  std::vector<std::string> options_;       // of the server
  std::optional<LocalServer> locker_;      // the session that shuts the writers out
};

}  // namespace systole::mysql
