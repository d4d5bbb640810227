// SPDX-License-Identifier: GPL-2.0-or-later
// AgentCall runs one call of an agent: a process in its own process group, with bounded output and a timeout. The call
// is over when the direct child has exited and its pipes are empty for the moment; a server that the agent started may
// keep them open for years. The object is owned by a shared_ptr, because its pending asynchronous operations share it.
#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "common/os/subprocess.hpp"
#include "crmd/io/agent_rules.hpp"

namespace systole::io {

class AgentCall : public std::enable_shared_from_this<AgentCall> {
 public:
  struct Ended {
    executor::Outcome outcome;
    std::string_view output, errors;  // valid only during the call of OnEnd
    std::size_t dropped = 0;          // bytes of both streams that were discarded
    std::optional<int> wait_status;   // as returned by waitpid(2); nullopt: not started, or killed by us
  };
  using OnEnd = std::function<void(const Ended&)>;

  AgentCall(boost::asio::io_context& context, executor::RunAgent run, OnEnd on_end);
  /// Starts the process. `on_end` is called exactly once, always from the io_context and never from within begin().
  void begin(AgentCommand command);
  /// Sends SIGKILL to the process group. The call ends as cancelled.
  void kill();
  /// Returns 0 if there is no process.
  pid_t pid() const { return process_.pid(); }
  /// Detaches the call when the daemon exits: no `on_end`, and the kernel kills the process.
  void abandon();

 private:
  struct Pipe {
    boost::asio::posix::stream_descriptor end;
    std::array<char, 16 * 1024> buffer;
    BoundedOutput output;
  };
  enum class Forced { no, timed_out, cancelled };

  void read(Pipe& pipe);
  void drain(Pipe& pipe);
  void force(Forced why);
  void child_ended(const Subprocess::Exit& exit);
  void finish(executor::Outcome outcome);
  void post_ending(executor::Outcome outcome);

  boost::asio::io_context& context_;
  executor::RunAgent run_;
  OnEnd on_end_;
  Duration timeout_;
  std::string program_;
  Pipe output_, errors_;
  Subprocess process_;
  boost::asio::steady_timer timer_;
  Time started_{};
  Forced forced_ = Forced::no;
  bool finished_ = false;
  std::optional<int> wait_status_;
};

}  // namespace systole::io
