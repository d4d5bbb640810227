// SPDX-License-Identifier: GPL-2.0-or-later
// Lets a resident process answer monitors. An agent that needs shared libraries takes longer to start than to monitor.
// So its name belongs to a program without any, which asks the resident process, and otherwise executes the agent.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "agents/kit/values.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/handles.hpp"

namespace systole::agents {

/// The resident process's end. Only its own user can send requests.
class MonitorRequests {
 public:
  /// Takes the socket over from a predecessor. `env` is that of the resource.
  static Result<MonitorRequests> open(std::string_view agent, const Environment& env);

  /// Becomes readable when a request waits.
  int fd() const { return socket_.get(); }
  /// Gets the environment of a monitor. nullopt: the agent must run the action itself. It must change nothing, because
  /// the agent also does so if the answer is late.
  using Answerer = std::function<std::optional<OcfCode>(Environment env)>;
  /// Answers one request, if one waits. After this program's file was replaced, the new one must do the work.
  void answer(const Answerer& answerer) const;
  /// Refuses further requests, and declines those that wait.
  void close() &&;

 private:
  explicit MonitorRequests(Fd socket) : socket_(std::move(socket)) {}
  Fd socket_;
};

/// Returns the result of a monitor with this environment; nullopt if no resident process has given one by the deadline.
std::optional<OcfCode> request_monitor(std::string_view agent, const Environment& env, Time deadline);

/// The main() for the agent's name. `program` is the name of the file that contains the agent, beside this program's.
int run_through_resident(int argc, char** argv, std::string_view agent, std::string_view program);

}  // namespace systole::agents
