// SPDX-License-Identifier: GPL-2.0-or-later
// Has a child process compare a replica's profile with that of its primary, again and again (ADR 75). It also
// examines the server's dependencies; on a primary, only when there is a sign that they have changed. Each time, it
// removes the positions that a dump has brought.
#pragma once

#include <map>
#include <string>

#include "agents/mysql/protocol/sync_events.hpp"
#include "agents/mysql/workers/worker.hpp"

namespace systole::mysql {

class ProfileWatch {
 public:
  /// `settings` must outlive this object.
  explicit ProfileWatch(const Settings& settings) : settings_(settings) {}

  /// Call this after each sample, and after CheckWatch::step(), with the pid and the unit in `seen`. It never waits for
  /// a server or a file.
  void step(ServerView& seen);
  /// A new function or account, or another path on the primary, shows in the replicas' reports.
  void hear(const std::map<std::string, Report>& reports);

 private:
  void collect(const Result<std::string>& answer);
  void note_failure(const std::string& why);
  bool has_signs_of_change(pid_t server);

  const Settings& settings_;
  Worker worker_{30s};
  Worker file_times_{std::nullopt};  // the files may be on a mount that hangs
  std::string found_, confirmed_;    // the names of what differs: at the last comparison, and twice in a row
  std::string dependencies_;
  std::string heard_,
      signs_;  // the replicas' dependencies; and those with the times of the own files, as last examined
  bool has_news_ = false;
  std::string failure_;
  int failures_ = 0;  // in a row
  Time next_{};
};

}  // namespace systole::mysql
