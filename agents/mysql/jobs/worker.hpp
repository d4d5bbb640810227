// SPDX-License-Identifier: GPL-2.0-or-later
// A forked child of the resident helper, for work that the helper must not wait for. The two exchange messages.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "agents/mysql/server/settings.hpp"
#include "common/base/handles.hpp"
#include "common/os/launch.hpp"

namespace systole::mysql {

/// Returns the server's user, for child processes; nullopt if this process cannot change its user.
std::optional<ProcessUser> unprivileged_user(const Settings& settings);

/// The process never outlives this object or its parent.
class Worker {
 public:
  /// One end of the connection between the two processes. A message is not empty, and has at most 16 KiB.
  class Channel {
   public:
    explicit Channel(Fd socket = {}) : socket_(std::move(socket)) {}
    /// Does not wait.
    bool send(std::string_view message) const;
    /// Returns nullopt if there is no message yet, and "" if the other process has ended or was never started.
    std::optional<std::string> poll() const;
    /// Waits for a message, and returns "" if the other process has ended.
    std::string receive() const;

   private:
    std::optional<std::string> read(int flags) const;
    Fd socket_;
  };

  Worker() = default;
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;
  ~Worker() { end(); }

  /// Runs `work` in a new process that has no other descriptors, and thus no log. A failure shows in Channel::poll().
  void launch(const std::function<void(const Channel&)>& work, const std::optional<ProcessUser>& as = {});
  bool is_launched() const { return child_ > 0; }
  const Channel& channel() const { return channel_; }
  /// Kills the process.
  void end();

 private:
  pid_t child_ = 0;
  Channel channel_;
};

}  // namespace systole::mysql
