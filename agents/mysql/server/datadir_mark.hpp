// SPDX-License-Identifier: GPL-2.0-or-later
// A mark on a database: a file in its datadir, so that it stays with the data. set() returns when the mark is safely on
// the disk.
#pragma once

#include <string>
#include <string_view>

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

}  // namespace systole::mysql
