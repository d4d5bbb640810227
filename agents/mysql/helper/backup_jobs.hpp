// SPDX-License-Identifier: GPL-2.0-or-later
// Starts the jobs `archiver` and `backup`. The helper itself never touches the backups, whose disk may hang.
#pragma once

#include "agents/mysql/helper/watches.hpp"

namespace systole::mysql {

class BackupJobs {
 public:
  /// `instance` must outlive this object.
  explicit BackupJobs(LocalInstance& instance) : instance_(instance) {}
  /// Call this after each sample.
  void step(const SeenServer& seen);
  const BackupReport& report() const { return report_; }

 private:
  LocalInstance& instance_;
  Interval check_{instance_.settings.backup.folder.empty() ? 24h : 1s};
  const std::int64_t since_s_ = boot_seconds();
  Time unlocked_ = boot_time();  // when no client waited for a lock of all tables
  BackupReport report_{.folder = instance_.settings.backup.folder};
};

}  // namespace systole::mysql
