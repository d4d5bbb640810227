// SPDX-License-Identifier: GPL-2.0-or-later
// A mark on a database: a file in its datadir, so that it stays with the data. set() returns when the mark is safely on
// the disk.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include "agents/mysql/binlog/gtid.hpp"
#include "agents/mysql/failover/record.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/settings.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

class DatadirMark {
 public:
  /// The file is named systole_NAME.
  DatadirMark(const Settings& settings, std::string_view name) : DatadirMark(settings, settings.datadir, name) {}
  /// Marks the database in `folder`, which belongs to the same server's user.
  DatadirMark(const Settings& settings, const std::string& folder, std::string_view name);
  /// If the disk does not answer, is_set() is false and may_be_set() is true. A mark that forbids something is tested
  /// with may_be_set(), and one that makes the agent replace or delete data with is_set().
  bool is_set() const;
  bool may_be_set() const;
  Result<void> set(const std::string& text = {}) const;
  /// Returns the text without surrounding white space. Errc::not_found: the mark is not set.
  Result<std::string> text() const;
  /// Returns the text as it was written.
  Result<std::string> whole_text() const;
  /// Removing a mark that is not set succeeds.
  Result<void> remove() const;
  const std::string& path() const { return path_; }

 private:
  Owner owner_;
  std::string path_;
};

/// Removes all marks from the datadir, when its server leaves the cluster. Only the mark of an incomplete database
/// stays.
Result<void> remove_marks(const Settings& settings);

// Marks a database that was copied from another server and has not been started since. The mark contains the position
// at which replication continues. It is in the datadir because it describes the data there.

/// Marks the database in the folder `copy`. A copy's own positions are empty, so without the mark replication would
/// start from the beginning and repeat everything. `state` is the gtid_binlog_state to set (state_up_to()), or only the
/// position. It is empty if the other server's binary log contained no transaction yet.
Result<void> mark_as_copied(const Settings& settings, const std::string& copy, const GtidList& state);
/// Returns that state; nullopt if the database is not a copy or has been started. Errc::corrupt: it is a copy, but the
/// position is unknown.
Result<std::optional<GtidList>> copied_at(const Settings& settings);
/// Removes the mark when the positions are set.
Result<void> forget_copied(const Settings& settings);

// The identity of a database is a random word in its datadir. A new database, a copy, and the database on a replaced
// disk each have another identity, even if the node's name is the same.

/// no_database: there is no database, or it has no identity yet.
std::string database_identity(const Settings& settings);
/// Like database_identity(), but a database without an identity gets one. An identity that cannot be read is an error.
Result<std::string> give_identity(const Settings& settings);

}  // namespace systole::mysql
