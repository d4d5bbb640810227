// SPDX-License-Identifier: GPL-2.0-or-later
// See companion.hpp.
#include "crmd/main/companion.hpp"

#include <fmt/format.h>

#include <utility>

#include "common/process/beside.hpp"

namespace systole {
namespace {

constexpr auto restart_interval = std::chrono::seconds(10);

}  // namespace

Companion::Companion(boost::asio::io_context& context, std::string name, Log& log)
    : name_(std::move(name)),
      program_(find_beside(name_, {".", "../../lib/systole"})),
      log_(log),
      timer_(context),
      process_(context) {}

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
  timer_.expires_after(restart_interval);
  const auto started = process_.start_apart(program_, words, [this](const Subprocess::Exit&) { restart(); });
  if (started) return;
  log_.warning("{}", started.error().what);
  restart();
}

void Companion::restart() {
  timer_.async_wait([this](const boost::system::error_code& stopped) {
    if (!stopped && wanted_ && process_.pid() == 0) start();
  });
}

void Companion::end() {
  wanted_ = false;
  timer_.cancel();
  process_.kill();
  process_.forget();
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
