// SPDX-License-Identifier: GPL-2.0-or-later
// Lets a resident process answer requests, such as monitors. An agent that needs shared libraries takes longer to start
// than to monitor. So its name belongs to a program without any, which asks the resident process, and otherwise
// executes the agent.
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
class RequestSocket {
 public:
  /// Takes the socket over from a predecessor.
  static Result<RequestSocket> open(const std::string& path);

  /// Becomes readable when a request waits.
  int fd() const { return socket_.get(); }
  /// Answers one request, if one waits. An empty answer declines it.
  void answer(const std::function<std::string(const std::string& request)>& answerer) const;
  /// Refuses further requests, and declines those that wait.
  void close() &&;

 private:
  explicit RequestSocket(Fd socket) : socket_(std::move(socket)) {}
  Fd socket_;
};

/// Returns the answer; "" if the request was declined, or not answered by the deadline.
std::string ask_resident(const std::string& path, std::string_view request, Time deadline);

/// Returns the path of the socket for monitors. `env` is that of the resource.
std::string monitor_socket(std::string_view agent, const Environment& env);
/// Answers one monitor, if one waits. If `check` returns nullopt, the agent must run the action itself. It must change
/// nothing, because the agent also does so if the answer is late, or if this program's file was replaced.
void answer_monitor(const RequestSocket& socket, const std::function<std::optional<OcfCode>(Environment env)>& check);

/// Returns the result of a monitor with this environment; nullopt if no resident process has given one by the deadline.
std::optional<OcfCode> request_monitor(std::string_view agent, const Environment& env, Time deadline);

/// The main() for the agent's name. `program` is the name of the file that contains the agent, beside this program's.
int run_through_resident(int argc, char** argv, std::string_view agent, std::string_view program);

}  // namespace systole::agents
