// SPDX-License-Identifier: GPL-2.0-or-later
// See service.hpp.
#include "tools/mysql/endpoint/service.hpp"

namespace systole::endpoint {

using boost::asio::ip::tcp;

Service::Service(boost::asio::io_context& context, Ask ask, http::ServerCertificate* certificate, SessionLimits limits)
    : ask_(std::move(ask)),
      certificate_(certificate),
      limits_(limits),
      listeners_(context, [this](tcp::socket socket) { take(std::move(socket)); }) {}

/// If there is no room, closes the connection without an answer, so that the check fails.
void Service::take(tcp::socket socket) {
  if (!make_room()) return;
  const auto session = std::make_shared<Session>(std::move(socket), ask_, certificate_, limits_);
  sessions_.push_back(session);
  session->begin();
}

bool Service::make_room() {
  std::erase_if(sessions_, [](const auto& each) { return each.expired(); });
  if (sessions_.size() < sessions_max) return true;
  for (auto each = sessions_.begin(); each != sessions_.end(); ++each) {
    const auto session = each->lock();
    if (!session || !session->is_idle()) continue;
    session->end();
    sessions_.erase(each);
    return true;
  }
  return false;
}

void Service::stop() {
  listeners_.stop();
  for (const auto& each : sessions_)
    if (const auto session = each.lock()) session->end();
}

}  // namespace systole::endpoint
