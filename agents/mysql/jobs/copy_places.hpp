// SPDX-License-Identifier: GPL-2.0-or-later
// The folders of a new copy of a database, and of the databases that were replaced. They are beside the datadir as
// DATADIR.systole-NAME or, if the datadir is a mount point, inside it as DATADIR/.systole-NAME. The names are:
//   incoming     an incomplete copy
//   copy         a complete copy, ready to be started
//   old, old-2…  a replaced database
//   restore      a backup that is being restored
//   leaving      a database that is being deleted
//   entering     if the datadir is a mount point: the rest of a copy that is being moved into it
// The existing names show which step comes next, so an interrupted exchange can be continued.
#pragma once

#include <string>
#include <vector>

#include "agents/mysql/server/settings.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

/// Returns when all files of the folder's file system are on the disk. That is one call for thousands of files.
Result<void> flush_file_system(const std::string& folder);

class CopyPlaces {
 public:
  explicit CopyPlaces(const Settings& settings);

  /// The path without symbolic links.
  const std::string& datadir() const { return datadir_; }
  std::string incoming() const { return named("incoming"); }
  std::string ready() const { return named("copy"); }
  std::string restoring() const { return named("restore"); }
  /// Names in the datadir that the server must not treat as databases.
  std::vector<std::string> hidden_folders() const;

  /// Creates an empty folder for a new copy, and deletes an incomplete one.
  Result<void> begin_incoming() const;
  /// Renames the copy when it is complete. Its files must be flushed to the disk before.
  Result<void> make_ready() const;
  /// Moves a complete copy to the datadir, if there is one, and returns whether it did. The server must not be running.
  Result<bool> adopt() const;
  /// Does the same with the database in restoring(), and keeps the former one. If it is interrupted, adopt() leaves
  /// one of the two in the datadir.
  Result<void> adopt_restored() const;
  /// Returns the name for the next database that is replaced. Errc::exists: all names are in use.
  Result<std::string> free_name() const;

  struct Replaced {
    std::string path;
    bool kept = false;  // all its errant transactions are archived
  };
  std::vector<Replaced> replaced() const;
  /// Notes that all errant transactions of the running server's database are archived in `receipts`.
  Result<void> mark_as_kept(const std::string& receipts) const;
  Result<void> unmark_as_kept() const;
  /// Deletes an incomplete copy, if there is one.
  Result<void> remove_incoming() const;
  /// Whether there is a replaced database whose errant transactions are archived, or one that is partly deleted.
  bool can_remove_replaced() const;
  /// Deletes these databases. Call this only when the server follows its primary. It may take long and can be
  /// interrupted.
  Result<void> remove_replaced() const;

 private:
  std::string named(const std::string& name) const;
  std::string replaced_name(unsigned number) const;
  Result<void> exchange_folders(const std::string& old) const;
  Result<void> exchange_contents() const;

  Settings settings_;
  std::string datadir_;
  bool mounted_ = false;
};

}  // namespace systole::mysql
