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

  /// Returns whether it has begun and has not succeeded.
  bool is_unfinished() const;
  bool runs() const;
  /// Launches the process, and returns the result of the action.
  Reply launch(LocalInstance& local, const Attempt& attempt) const;
  Result<void> end() const;

  /// Returns the result of a monitor, if the start is unfinished.
  std::optional<OcfCode> monitor() const;

 private:
  agents::Call& call_;
  JobRunner jobs_;
};

}  // namespace systole::mysql
