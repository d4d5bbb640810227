// SPDX-License-Identifier: GPL-2.0-or-later
// A replica that is far behind commits without flushing (ADR 86). After a power loss, its tables and its binary log
// could end at different transactions. So the manifest names the server's process meanwhile, and the database is
// incomplete unless that same process is seen to flush everything.
#pragma once

#include <optional>
#include <string_view>

#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/server.hpp"
#include "common/os/child.hpp"

namespace systole::mysql {

class LazyFlushing {
 public:
  /// `settings` must outlive this object.
  explicit LazyFlushing(const Settings& settings) : settings_(settings), mark_(settings, "unflushed") {}

  Result<bool> is_on() const;
  /// Returns whether begin() changes this system variable.
  static bool changes(std::string_view variable);

  /// Both can be interrupted and repeated.
  Result<void> begin(LocalServer& server, Deadline deadline) const;
  Result<void> end(LocalServer& server, Deadline deadline) const;

  /// Call this before each launch.
  Result<void> note_exit() const { return conclude(std::nullopt); }

 private:
  Result<ProcessId> server_process() const;
  /// If the mark names another process, the database becomes incomplete.
  Result<void> check_mark(const std::optional<ProcessId>& running) const;
  /// Checks the mark, and removes it.
  Result<void> conclude(const std::optional<ProcessId>& flushed) const;

  const Settings& settings_;
  ManifestEntry mark_;
};

}  // namespace systole::mysql
