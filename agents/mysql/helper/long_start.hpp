// SPDX-License-Identifier: GPL-2.0-or-later
// A start that takes longer than its action may, because the server recovers from a crash. The action succeeds, and a
// background process repeats the operation until it is complete. The monitor fails if that process does (ADR 62).
#pragma once

#include <functional>
#include <optional>

#include "agents/mysql/helper/instance.hpp"

namespace systole::mysql {

class LongStart {
 public:
  /// One attempt, with a new instance.
  using Attempt = std::function<Reply(LocalInstance&, const Request&)>;

  /// `call` must outlive this object.
  explicit LongStart(agents::Call& call) : call_(call), jobs_(call) {}

  /// Returns whether it has begun and has not succeeded; true if that is unknown.
  bool is_unfinished() const;
  /// Returns false if that is unknown, so that no action is skipped or waits on a guess.
  bool runs() const;
  /// Launches the process, and returns the result of the action.
  Reply launch(LocalInstance& local, const Attempt& attempt) const;
  Result<void> end() const;

  /// Returns the result of a monitor, or nullopt if the server's own state decides. `job` must have been read before
  /// the search for the server, which the job may launch at any moment.
  std::optional<OcfCode> monitor(const Result<JobStatus>& job, bool has_server) const;

 private:
  agents::Call& call_;
  JobRunner jobs_;
};

}  // namespace systole::mysql
