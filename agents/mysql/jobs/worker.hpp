// SPDX-License-Identifier: GPL-2.0-or-later
// A job that only answers a question, for which its parent must not wait. Unlike those of job_table, it ends with its
// parent, and so with each change of role (ADR 67).
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "agents/mysql/server/settings.hpp"
#include "common/base/handles.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/os/launch.hpp"

namespace systole::mysql {

/// Returns the server's user, for child processes; nullopt if this process cannot change its user.
std::optional<ProcessUser> unprivileged_user(const Settings& settings);

/// The process never outlives this object or its parent. It has no other descriptors, and thus no log. Questions and
/// answers have less than 16 KiB. Its work must capture local variables by value, as that of a JobRunner.
class Worker {
 public:
  using Work = std::function<std::string(const std::string& question)>;

  /// Without a timeout, a process that hangs in the kernel is kept, so that no others pile up behind it.
  explicit Worker(std::optional<Duration> timeout, std::optional<ProcessUser> as = {})
      : timeout_(timeout), as_(std::move(as)) {}
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;
  ~Worker() { end(); }

  /// Has a new process compute one answer.
  void run(const std::function<std::string()>& work);
  /// Passes the question to the process of the last one. If there is none, a new one answers with `work` from now on.
  void ask(const std::string& question, const Work& work);
  bool is_busy() const { return deadline_.has_value(); }
  /// Returns the answer once, and does not wait. An error says nothing about the question: the process could not be
  /// started, has exited, is frozen or is overdue, and has been ended.
  std::optional<Result<std::string>> answer();
  /// Kills the process.
  void end();

 private:
  void launch(const Work& work);

  const std::optional<Duration> timeout_;
  const std::optional<ProcessUser> as_;
  pid_t child_ = 0;
  Fd socket_;
  bool answers_once_ = false;
  std::optional<Time> deadline_;  // of the open question
};

}  // namespace systole::mysql
