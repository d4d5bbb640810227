// SPDX-License-Identifier: GPL-2.0-or-later
// The directory of a database's backups. Each backup is a folder NUMBER-TIME that only root can enter:
//   data/      a database that was shut down cleanly
//   logs/      binary logs with the transactions from there to the next backup, each of them once
//   manifest   the size and SHA-256 of each file; its first line is the SHA-256 of the rest
// A folder gets this name when it is complete, and a log counts once the manifest lists it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agents/mysql/binlog/history.hpp"
#include "agents/mysql/server/owner.hpp"
#include "common/base/handles.hpp"
#include "common/base/result.hpp"

namespace systole::tools {

struct StoredFile {
  std::string name;  // below data/ or logs/
  std::uint64_t bytes = 0;
  std::string digest = {};
};

struct Backup {
  std::string path = {};  // of its folder
  std::string resource = {};
  std::string series = {};       // of the server, such as "MariaDB 10.11"
  std::int64_t time_s = 0;       // the data has no later transaction
  unsigned keep_days = 7;        // the setting of the directory; the newest readable backup has the valid one
  std::uint64_t rewinds = 0;     // of the primary record
  mysql::History position = {};  // of the data
  mysql::History archived = {};  // the position after the logs
  mysql::GtidList state = {};    // MariaDB: the gtid_binlog_state that belongs to `position`
  std::vector<std::string> folders = {};
  std::vector<StoredFile> files = {}, logs = {};

  std::uint64_t bytes() const;
  std::string path_of_log(const StoredFile& log) const { return path + "/logs/" + log.name; }
};

/// Errc::corrupt: the manifest is missing or damaged.
Result<Backup> read_backup(const std::string& path);
Result<void> write_manifest(const Backup& backup);

/// Returns the paths of the backups in the directory, oldest first.
Result<std::vector<std::string>> backups_in(const std::string& folder);
bool is_backup_name(std::string_view name);
/// Returns the name of the backup that follows `all`.
std::string next_backup_name(const std::vector<std::string>& all, std::int64_t time_s);

/// Returns those of `all` that are not needed to restore any moment of the last `days` days. At least `days` backups
/// stay in any case, so that neither a wrong clock nor a long pause removes the history.
Result<std::vector<std::string>> expired_backups(const std::vector<std::string>& all, unsigned days,
                                                 std::int64_t now_s);

/// Locks the directory with flock(2) for as long as the result lives, and waits a while for other holders. Only root
/// must be able to change the directory: the digests protect against damage, not against an intruder.
Result<Fd> lock_backups(const std::string& folder, const mysql::Owner& owner);

/// Returns the absolute path, without symbolic links and a final slash.
std::string whole_path(const std::string& path);

/// Moves the owner's database in `from` to the backup's folder, and lists its files in `backup`.
Result<void> store_data(const std::string& from, const mysql::Owner& owner, Backup& backup);
/// Copies the backup's database to the owner's empty folder `to`. Errc::corrupt: a file is missing or damaged.
Result<void> unpack_data(const Backup& backup, const mysql::Owner& owner, const std::string& to);
/// Reads the backup's database, and returns the same errors.
Result<void> check_data_of(const Backup& backup);

class MappedFile {
 public:
  /// The file must be a regular one.
  static Result<MappedFile> of(const std::string& path);
  MappedFile(MappedFile&& other) noexcept : bytes_(std::exchange(other.bytes_, {})) {}
  ~MappedFile();
  std::span<const std::byte> bytes() const { return bytes_; }

 private:
  explicit MappedFile(std::span<const std::byte> bytes) : bytes_(bytes) {}
  std::span<const std::byte> bytes_;
};

/// Adds a log that consists of these pieces to the backup's folder and to its list, but does not write the manifest.
Result<void> store_log(const std::vector<std::span<const std::byte>>& pieces, Backup& backup);
/// Errc::corrupt: the log is missing or damaged.
Result<MappedFile> map_log(const Backup& backup, const StoredFile& log);

}  // namespace systole::tools
