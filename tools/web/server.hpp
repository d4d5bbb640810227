// SPDX-License-Identifier: GPL-2.0-or-later
// Accepts browsers, with a limited number of connections. At the limit, the address with the most connections loses
// its oldest one, so that one machine cannot keep the others out.
#pragma once

#include <list>
#include <memory>

#include "tools/http/listeners.hpp"
#include "tools/web/connection.hpp"

namespace systole::web {

class Server {
 public:
  static constexpr std::size_t connections_max = 128;

  /// `site` and `certificate` must outlive this object.
  Server(boost::asio::io_context& context, Site& site, http::ServerCertificate& certificate);

  void accept_on(Fd socket) { listeners_.accept_on(std::move(socket)); }

 private:
  void take(boost::asio::ip::tcp::socket socket);

  Site& site_;
  http::ServerCertificate& certificate_;
  std::list<std::weak_ptr<Connection>> connections_;  // the oldest first
  http::Listeners listeners_;
};

}  // namespace systole::web
