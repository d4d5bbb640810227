// SPDX-License-Identifier: GPL-2.0-or-later
#include "compat/pacemaker/server/shown_conf.hpp"

#include <fmt/format.h>

#include <cstdio>
#include <fstream>
#include <sstream>

#include "common/base/time.hpp"

namespace systole::pacemaker {
namespace {

constexpr Duration conf_check_interval = 2s;
constexpr std::string_view notice =
    "# A copy of {}, which Systole keeps for pcs and crmsh.\n"
    "# Changes here are lost. Edit the original, and run 'systole reload'.\n";

}  // namespace

ShownConf::ShownConf(boost::asio::io_context& context, std::string from, std::string to, Log& log)
    : next_check_(context), from_(std::move(from)), to_(std::move(to)), log_(log) {}

void ShownConf::keep() {
  std::ostringstream text;
  text << std::ifstream(from_).rdbuf();
  if (!text.view().empty() && text.view() != copied_) {
    copied_ = text.str();
    const std::string fresh = to_ + ".new";
    std::ofstream out(fresh);
    out << fmt::format(notice, from_) << copied_;
    out.close();
    if (!out || std::rename(fresh.c_str(), to_.c_str()) != 0) log_.warning("cannot write '{}'", to_);
  }
  next_check_.expires_after(conf_check_interval);
  next_check_.async_wait([this](const boost::system::error_code& stopped) {
    if (!stopped) keep();
  });
}

}  // namespace systole::pacemaker
