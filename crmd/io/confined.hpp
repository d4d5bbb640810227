// SPDX-License-Identifier: GPL-2.0-or-later
// Confined answers questions in a process without rights: no access to users' files, the network or other processes, no
// new descriptors, and limits on processor time and memory. The process is this program, started again. If a question
// makes it crash or run forever, the question gets an error, and the next one goes to a new process.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/os/subprocess.hpp"

namespace systole::io {

/// The only command-line argument of a confined process.
inline constexpr std::string_view confined_option = "--confined";

/// How much processor time the process gets if others want it, too.
enum class Urgency {
  failover,  // before everything but crmd itself
  normal,
  spare,  // only what others leave
};

class Confined {
 public:
  using OnAnswer = std::function<void(Result<std::string>)>;

  /// A question fails after 3 s of processor time. `timeout` ends it earlier if the process does not get that much: it
  /// was stopped, hangs in the kernel, or the machine is overloaded.
  explicit Confined(boost::asio::io_context& context, Urgency urgency = Urgency::normal, Duration timeout = 20s);
  ~Confined();
  Confined(const Confined&) = delete;
  Confined& operator=(const Confined&) = delete;

  /// Starts the process early, so that the first question need not wait for it.
  Result<void> start();
  /// Asks a question. `on_answer` is called once, later, unless another question is asked first, which replaces this
  /// one. An error means that no process could be started; `on_answer` is not called then.
  Result<void> ask(std::string_view question, OnAnswer on_answer);
  /// Ends the process. Pending questions get no answer; the next question starts a new process.
  void end();

 private:
  struct Exchange;
  void converse(const std::shared_ptr<Exchange>& exchange);
  void broken();
  void answered(Result<std::string> answer);
  void kill_process();

  boost::asio::local::stream_protocol::socket socket_;
  boost::asio::steady_timer timer_;
  const Urgency urgency_;
  const Duration timeout_;
  Subprocess process_;
  int exit_status_ = 0;                 // of the last process
  std::shared_ptr<Exchange> exchange_;  // the pending question
};

/// Runs in the confined process and answers questions until the daemon closes the connection.
int run_confined(const std::function<std::string(std::string_view question)>& answer);

}  // namespace systole::io
