// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps a replica's buffer pool warm: its applier reads only the rows that are written, so after a failover all other
// reads would wait for the disk. The primary publishes its working set in the private attribute RESOURCE-working-set,
// and each replica has InnoDB load those pages in the background, which takes no locks.
#pragma once

#include <string>

#include "agents/kit/agent.hpp"
#include "agents/mysql/protocol/sync_coordinator.hpp"
#include "agents/mysql/server/settings.hpp"
#include "agents/mysql/workers/worker.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

class WarmUp {
 public:
  /// Both must outlive this object.
  WarmUp(agents::Call& call, const Settings& settings) : call_(call), settings_(settings) {}

  /// Call this after each sample, with the node that the record names. It does not wait.
  void step(const ServerView& seen, const std::string& primary);

 private:
  agents::Call& call_;
  const Settings& settings_;
  Worker worker_{1min};
  const Time begin_ = boot_time();
  Duration next_after_ = 10s;  // since begin_
  std::string complaint_;
};

}  // namespace systole::mysql
