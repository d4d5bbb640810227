// SPDX-License-Identifier: GPL-2.0-or-later
// Runs a program beside crmd while it is wanted: systole-alerts, systole-web, and `systole` for settings and
// rollouts. Mail servers, browsers and other people's programs are its concern; crmd never waits for it.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "common/log/log.hpp"
#include "common/os/subprocess.hpp"
#include "common/wire/ipc.hpp"
#include "crmd/io/service_manager.hpp"

namespace systole {

class Companion {
 public:
  /// Returns the program's stdin, for its arguments. After an error, the program gets the reason as a further argument.
  using Input = std::function<Result<int>(const std::vector<std::string>& arguments)>;

  /// `name` is the program's, which is in lib/systole or sbin.
  Companion(boost::asio::io_context& context, std::string name, Log& log, Input input = {});
  ~Companion();
  Companion(const Companion&) = delete;
  Companion& operator=(const Companion&) = delete;

  /// Runs the program with these arguments, or ends it.
  void want(const std::optional<std::vector<std::string>>& arguments);
  void end();

 private:
  void start();
  void restart();

  const std::string name_, program_;
  Log& log_;
  const Input input_;
  boost::asio::steady_timer timer_;  // expires when the program may be started again
  std::vector<std::string> arguments_;
  bool wanted_ = false;
  Subprocess process_;
  bool complained_ = false;
};

/// The companions that a configuration asks for, with their arguments.
struct WantedCompanions {
  std::optional<std::vector<std::string>> alerts, web, rollouts;
};
Result<WantedCompanions> companions_in(const std::string& document);

/// Has `systole` answer an ipc::AskMachine.
class MachineTasks {
 public:
  explicit MachineTasks(boost::asio::io_context& context) : context_(context) {}
  void run(const std::string& reboot, const std::function<void(const wire::ipc::Reply&)>& answer);

 private:
  boost::asio::io_context& context_;
  std::list<Subprocess> tasks_;
};

/// The web page's port. crmd has it while the page is enabled, so that it is not free while systole-web restarts.
class WebPort {
 public:
  /// Takes the socket of an earlier run.
  void take_from(io::KeptSockets& kept) { socket_ = kept.take_listener(); }
  /// Returns a new socket, which is opened before the previous one is closed.
  Result<int> open(const std::string& address);
  void close() { replace({}); }
  const Fd& socket() const { return socket_; }

 private:
  void replace(Fd socket);

  Fd socket_;
};

}  // namespace systole
