// SPDX-License-Identifier: GPL-2.0-or-later
// Runs a program beside crmd while the configuration wants it: systole-alerts and systole-web. Mail servers, browsers
// and other people's programs are its concern; crmd never waits for it.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <optional>
#include <string>
#include <vector>

#include "common/log/log.hpp"
#include "common/subprocess/subprocess.hpp"

namespace systole {

class Companion {
 public:
  /// `name` is the program's, which is in lib/systole.
  Companion(boost::asio::io_context& context, std::string name, Log& log);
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
  boost::asio::steady_timer timer_;  // expires when the program may be started again
  std::vector<std::string> arguments_;
  bool wanted_ = false;
  Subprocess process_;
  bool complained_ = false;
};

/// Returns where systole-web listens, by the CIB: the nvpair with this id; nullopt if the page is not enabled.
inline constexpr const char* web_setting = "systole-web-listen";
std::optional<std::vector<std::string>> web_arguments(const std::string& document);

}  // namespace systole
