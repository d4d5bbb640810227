// SPDX-License-Identifier: GPL-2.0-or-later
// On a primary with the parameter `source` or `remote_copies`: starts the job `follower`, closes the database for a
// remote copy that takes over, and reports on both (ADR 88).
#pragma once

#include <set>
#include <string>

#include "agents/mysql/follower_sql/remotes.hpp"
#include "agents/mysql/helper/watches.hpp"
#include "common/os/worker.hpp"

namespace systole::mysql {

class SourceWatch {
 public:
  /// `instance` must outlive this object.
  explicit SourceWatch(LocalInstance& instance) : instance_(instance) {}
  /// Call this after each sample of a primary, with the replica of its record.
  void step(const std::string& in_sync);
  /// See CheckReport::following.
  const std::string& report() const { return report_; }

 private:
  void announce_closures();
  void note_replica(const std::string& node);

  LocalInstance& instance_;
  const std::string source_ = instance_.call.params().text("source");
  const std::string remotes_ = instance_.call.params().text("remote_copies");
  Worker worker_{1min};
  Interval check_{300ms}, start_{2s};
  std::string report_;
  NodeAddress replica_;
  std::set<std::string> closed_for_;  // names of remote copies
};

}  // namespace systole::mysql
