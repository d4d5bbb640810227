// SPDX-License-Identifier: GPL-2.0-or-later
// Has a child process compare a replica's profile with that of its primary, again and again (ADR 75).
#pragma once

#include <string>

#include "agents/mysql/jobs/worker.hpp"
#include "agents/mysql/protocol/sync_events.hpp"

namespace systole::mysql {

class ProfileWatch {
 public:
  /// `settings` must outlive this object.
  explicit ProfileWatch(const Settings& settings) : settings_(settings) {}

  /// Call this after each sample, and after CheckWatch::step(). It never waits for a server.
  void step(SeenServer& seen);

 private:
  void collect(const Result<std::string>& answer);

  const Settings& settings_;
  Worker worker_{30s};
  std::string found_, confirmed_;  // the names of what differs: at the last comparison, and twice in a row
  std::string failure_;
  int failures_ = 0;  // in a row
  Time next_{};
};

}  // namespace systole::mysql
