// SPDX-License-Identifier: GPL-2.0-or-later
// See companion.hpp.
#include "crmd/main/companion.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <sys/wait.h>

#include <utility>

#include "common/process/beside.hpp"
#include "crmd/io/spawn.hpp"

namespace systole {
namespace {

constexpr auto look_every = std::chrono::seconds(10), reap_every = std::chrono::seconds(1);

}  // namespace

Companion::Companion(boost::asio::io_context& context, std::string name, Log& log)
    : name_(std::move(name)),
      program_(find_beside(name_, {".", "../../lib/systole"})),
      log_(log),
      timer_(context),
      reaping_(context) {}

Companion::~Companion() {
  end();
}

void Companion::want(const std::optional<std::vector<std::string>>& arguments) {
  if (!arguments || *arguments != arguments_) end();
  if (!arguments || wanted_) return;
  wanted_ = true;
  arguments_ = *arguments;
  start();
}

void Companion::start() {
  if (program_.empty()) {
    if (!std::exchange(complained_, true)) log_.warning("{} is not installed, but the configuration needs it", name_);
    return;
  }
  std::vector<std::string> words{name_};
  words.insert(words.end(), arguments_.begin(), arguments_.end());
  const auto started = io::spawn_apart(program_, words);
  if (started)
    process_ = *started;
  else
    log_.warning("{}", started.error().what);
  look();
}

/// Starts it again after it has ended.
void Companion::look() {
  timer_.expires_after(look_every);
  timer_.async_wait([this](const boost::system::error_code& stopped) {
    if (stopped) return;
    if (process_ != 0 && ::waitpid(process_, nullptr, WNOHANG) == 0) return look();
    process_ = 0;
    start();
  });
}

void Companion::end() {
  wanted_ = false;
  timer_.cancel();
  if (process_ == 0) return;
  ::kill(process_, SIGKILL);
  killed_.push_back(std::exchange(process_, 0));
  reap();
}

/// Never waits for a process, because it may hang in the kernel.
void Companion::reap() {
  std::erase_if(killed_, [](pid_t process) { return ::waitpid(process, nullptr, WNOHANG) != 0; });
  if (killed_.empty()) return;
  reaping_.expires_after(reap_every);
  reaping_.async_wait([this](const boost::system::error_code& stopped) {
    if (!stopped) reap();
  });
}

std::optional<std::vector<std::string>> web_arguments(const std::string& document) {
  const std::size_t at = document.find(fmt::format("id=\"{}\"", web_setting));
  if (at == std::string::npos) return std::nullopt;
  const std::size_t begin = document.rfind('<', at), end = document.find('>', at);
  const std::string tag = document.substr(begin, end - begin);
  constexpr std::string_view name = " value=\"";
  const std::size_t value = tag.find(name);
  if (value == std::string::npos) return std::nullopt;
  const std::size_t first = value + name.size();
  return std::vector{tag.substr(first, tag.find('"', first) - first)};
}

}  // namespace systole
