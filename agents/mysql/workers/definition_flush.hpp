// SPDX-License-Identifier: GPL-2.0-or-later
// MariaDB acknowledges DDL without flushing db.opt and .par files, or the new names of views and triggers. A child of
// the helper flushes them as soon as the kernel reports them, and sleeps otherwise (ADR 76).
#pragma once

#include <string>

#include "agents/mysql/workers/worker.hpp"

namespace systole::mysql {

class DefinitionFlush {
 public:
  /// `settings` must outlive this object.
  explicit DefinitionFlush(const Settings& settings) : settings_(settings) {}

  /// Starts the process unless it runs. Returns why the last one has ended, once for each reason.
  Result<void> step();
  /// Returns "" unless two processes in a row have failed, because each makes up for the one before.
  std::string lasting_failure() const { return has_failed_again_ ? failure_ : ""; }

 private:
  const Settings& settings_;
  Worker worker_{std::nullopt, unprivileged_user(settings_)};
  std::string failure_;
  bool has_failed_again_ = false;
};

}  // namespace systole::mysql
