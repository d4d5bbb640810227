// SPDX-License-Identifier: GPL-2.0-or-later
// A start or a promotion that takes longer than its action may, because the server recovers from a crash or applies
// what it has received. The action succeeds, and a background process repeats the operation until it is complete. The
// monitor fails if that process does (ADR 62).
#pragma once

#include <functional>
#include <optional>

#include "agents/ocf/mysql/instance.hpp"

namespace systole::mysql {

class LongOperation {
 public:
  enum class Kind { start, promote };
  /// One attempt, with a new instance.
  using Attempt = std::function<Reply(LocalInstance&, const Request&)>;

  /// `call` must outlive this object.
  LongOperation(agents::Call& call, Kind kind);

  /// Returns whether it has begun and has not succeeded.
  bool is_unfinished() const;
  bool runs() const;
  /// Launches the process, and returns the result of the action. A promotion waits for a start, and keeps clients out,
  /// because they get the address now and must not read old data.
  Reply launch(LocalInstance& here, const Program& program, const Attempt& attempt) const;
  Result<void> end() const;

  /// Returns the result of a monitor, if an operation is unfinished.
  static std::optional<OcfCode> monitor(agents::Call& call);

 private:
  Reply repeat(agents::Call& call, const Settings& settings, const Program& program, Request request,
               const Attempt& attempt) const;

  agents::Call& call_;
  Kind kind_;
  std::string pid_file_;
};

}  // namespace systole::mysql
