// SPDX-License-Identifier: GPL-2.0-or-later
// Runs a program beside crmd while the configuration wants it: systole-alerts and systole-web. Mail servers, browsers
// and other people's programs are its concern; crmd never waits for it.
#pragma once

#include <sys/types.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <optional>
#include <string>
#include <vector>

#include "common/log/log.hpp"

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
  void look();
  void reap();

  const std::string name_, program_;
  Log& log_;
  boost::asio::steady_timer timer_, reaping_;
  std::vector<std::string> arguments_;
  bool wanted_ = false;
  pid_t process_ = 0;  // 0: none
  std::vector<pid_t> killed_;
  bool complained_ = false;
};

/// Returns where systole-web listens, by the CIB: the nvpair with this id; nullopt if the page is not enabled.
inline constexpr const char* web_setting = "systole-web-listen";
std::optional<std::vector<std::string>> web_arguments(const std::string& document);

}  // namespace systole
