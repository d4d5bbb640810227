// SPDX-License-Identifier: GPL-2.0-or-later
// See server.hpp.
#include "tools/web/server.hpp"

#include <algorithm>

namespace systole::web {

using boost::asio::ip::tcp;

Server::Server(boost::asio::io_context& context, Site& site, http::ServerCertificate& certificate)
    : site_(site),
      certificate_(certificate),
      listeners_(context, default_port, [this](tcp::socket socket) { take(std::move(socket)); }) {}

void Server::take(tcp::socket socket) {
  std::erase_if(connections_, [](const auto& each) { return each.expired(); });
  if (connections_.size() >= connections_max) {
    const auto idle = std::ranges::find_if(connections_, [](const auto& each) { return each.lock()->is_idle(); });
    if (idle == connections_.end()) return;  // closes the new one
    idle->lock()->end();
    connections_.erase(idle);
  }
  const auto connection = std::make_shared<Connection>(std::move(socket), site_, certificate_);
  connections_.push_back(connection);
  connection->begin();
}

}  // namespace systole::web
