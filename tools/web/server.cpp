// SPDX-License-Identifier: GPL-2.0-or-later
// See server.hpp.
#include "tools/web/server.hpp"

#include <algorithm>
#include <map>

namespace systole::web {

using boost::asio::ip::tcp;

Server::Server(boost::asio::io_context& context, Site& site, http::ServerCertificate& certificate)
    : site_(site),
      certificate_(certificate),
      listeners_(context, [this](tcp::socket socket) { take(std::move(socket)); }) {}

void Server::take(tcp::socket socket) {
  std::erase_if(connections_, [](const auto& each) { return each.expired(); });
  if (connections_.size() >= connections_max) {
    std::map<std::string, unsigned> counts;
    for (const auto& each : connections_) ++counts[each.lock()->address()];
    const auto surplus =
        std::ranges::max_element(connections_, {}, [&](const auto& each) { return counts[each.lock()->address()]; });
    surplus->lock()->end();
    connections_.erase(surplus);
  }
  const auto connection = std::make_shared<Connection>(std::move(socket), site_, certificate_);
  connections_.push_back(connection);
  connection->begin();
}

}  // namespace systole::web
