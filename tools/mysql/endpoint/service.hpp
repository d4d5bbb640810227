// SPDX-License-Identifier: GPL-2.0-or-later
// Accepts health checks on listening sockets, with a limited number of connections. At the limit, the oldest one that
// waits for its client is closed. Thus idle connections cannot block real checks, which send their request before they
// are the oldest.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <list>
#include <memory>

#include "tools/http/listeners.hpp"
#include "tools/mysql/endpoint/session.hpp"

namespace systole::endpoint {

class Service {
 public:
  static constexpr std::size_t sessions_max = 128;

  /// Serves HTTPS if there is a certificate. The certificate must outlive this object.
  Service(boost::asio::io_context& context, Ask ask, http::ServerCertificate* certificate = nullptr,
          SessionLimits limits = {});

  void accept_on(Fd socket) { listeners_.accept_on(std::move(socket)); }
  unsigned short port() const { return listeners_.port(); }
  void stop();

 private:
  void take(boost::asio::ip::tcp::socket socket);
  bool make_room();

  const Ask ask_;
  http::ServerCertificate* const certificate_;
  const SessionLimits limits_;
  std::list<std::weak_ptr<Session>> sessions_;  // ordered by age, the oldest first
  http::Listeners listeners_;
};

}  // namespace systole::endpoint
