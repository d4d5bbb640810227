// SPDX-License-Identifier: GPL-2.0-or-later
// Has a child process read the server's configuration again and again, as its next start would. Otherwise a broken file
// would show only when the server is needed, and often on all nodes at once.
#pragma once

#include <string>

#include "agents/mysql/workers/worker.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

class ConfigurationWatch {
 public:
  /// `settings` must outlive this object.
  explicit ConfigurationWatch(const Settings& settings) : settings_(settings) {}

  /// Returns CheckReport::start_fault. It never waits, and keeps the last result while the files cannot be examined.
  const std::string& step();
  /// See Configuration::complaint.
  const std::string& complaint() const { return complaint_; }

 private:
  const Settings& settings_;
  Worker worker_{30s};
  std::string fault_, accepted_, complaint_;
  Time next_ = boot_time() + 1s;  // after a change of role, and before the restart for a new parameter
};

}  // namespace systole::mysql
