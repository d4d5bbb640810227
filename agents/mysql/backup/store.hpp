// SPDX-License-Identifier: GPL-2.0-or-later
// One node's backups on disk. All of this runs as their owner; see backups.hpp.
//   timeline-NUMBER/     one history without a gap
//     manifest           how far its archive reaches
//     logs/NUMBER-DIGEST binary logs, with each transaction once; a log counts when the manifest does
//     backup-NUMBER/     data.tar, a database that was shut down cleanly, and its manifest
// A folder gets its name when it is complete. Only manifests change; their first line is the digest of the rest.
#pragma once

#include <openssl/evp.h>

#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "agents/mysql/binlog/history.hpp"
#include "agents/mysql/protocol/backups.hpp"
#include "common/base/handles.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

struct Backup {
  std::string path = {};
  std::string series = {};                   // of the server, such as "MariaDB 10.11"
  std::int64_t time_s = 0;                   // the data has no later transaction
  History state = {};                        // its transactions; for MariaDB, a gtid_binlog_state
  std::uint64_t first_log = 1;               // it has all transactions of the earlier logs
  std::uint64_t bytes = 0;                   // of data.tar
  std::string digest = {};                   // of data.tar
  std::vector<std::string> emptied = {};     // the tables that were copied without their rows
  bool only_memory = false;                  // those are all MEMORY tables, whose rows no restore keeps
  std::int64_t tested_s = 0, restore_s = 0;  // the duration is 0 unless the backup itself is sound
  std::string failure = {};                  // of that test
  // If that test could not replay the archive from the previous backup: the last moment that it has reached.
  std::int64_t replayed_to_s = 0;
  bool began_earlier = false;  // that replay needed the backup before the previous one; see Backups::rebuild()
  bool is_unusable() const { return tested_s != 0 && restore_s == 0; }
};

struct Timeline {
  std::string path = {};
  std::uint64_t rewinds = 0;  // of the primary record
  TimeSpan span = {};
  History state = {};  // after the last log; empty if the manifest is damaged
  std::uint64_t last_log = 0;
  std::string cause = {};                          // why the timeline before has ended
  std::vector<TimeSpan> untimed = {};              // in which the times of commits are unknown; see watch_commits()
  std::string host = {}, file = {};                // the binary log that had the last transaction,
  std::uint64_t offset = 0;                        // and where that began
  std::vector<Backup> backups = {};                // oldest first; this and the rest are not in the manifest
  std::map<std::uint64_t, std::string> logs = {};  // paths by number
  std::string damage = {};
};

/// For changes of the archive. It waits for another holder.
Result<Fd> lock_backups(const std::string& folder);
/// Returns them oldest first.
Result<std::vector<Timeline>> read_timelines(const std::string& folder);
Result<void> write_manifest(const Timeline& timeline);
Result<void> write_manifest(const Backup& backup);
/// Creates the folder, in place of what an interrupted attempt has left.
Result<void> renew_folder(const std::string& path);
/// Renames a complete folder to the next PARENT/KIND-NUMBER, and returns that.
Result<std::string> publish_folder(const std::string& path, const std::string& parent, std::string_view kind);

/// Removes what is not needed to restore any moment of the last `days` days. At least `days` backups stay, so that
/// neither a wrong clock nor a long pause removes the history. A new backup never pushes an old one out.
Result<void> remove_expired(const std::vector<Timeline>& all, unsigned days, std::int64_t now_s);
/// Fills in the spans, the times and the damage. A backup is due unless one of this series is from `due_s` or later.
/// Those of another series cannot be restored here, so they count only if `series` is "".
BackupReport summary_of(const std::vector<Timeline>& all, const std::string& series, std::int64_t due_s);

/// Returns the free bytes without a reserve, because the disk may be the database's. Errc::refused: they are not
/// more than `needed`.
Result<std::uint64_t> room_in(const std::string& folder, std::uint64_t needed = 0);
Error damaged_file(const std::string& path, std::string_view how = "does not match its checksum");

/// SHA-256. It protects against damage, not against an intruder.
class Digest {
 public:
  Digest();
  Digest& add(std::string_view bytes);
  std::string finish();

 private:
  std::unique_ptr<EVP_MD_CTX, systole::Release<EVP_MD_CTX_free>> context_{EVP_MD_CTX_new()};
};

/// Writes a new file, within room_in(). After the first error, it writes nothing more.
class FileWriter {
 public:
  /// `file` is that path if it is open already. Its disk is not watched then.
  explicit FileWriter(std::string path, Fd file = {});
  /// Returns false after an error, which flush() then reports.
  bool add(std::string_view bytes);
  Result<void> flush();
  /// Makes the file durable, and returns its digest.
  Result<std::string> finish();
  /// The same, and makes it the timeline's next log.
  Result<void> finish_log(Timeline& timeline);

 private:
  const std::string path_;
  const bool is_own_;
  Fd file_;
  Result<void> status_;
  std::string buffer_;
  Digest digest_;
};

class MappedFile {
 public:
  static Result<MappedFile> of(const std::string& path);
  MappedFile(MappedFile&& other) noexcept : bytes(std::exchange(other.bytes, {})) {}
  ~MappedFile();
  std::span<const std::byte> bytes;

 private:
  MappedFile() = default;
};

}  // namespace systole::mysql
