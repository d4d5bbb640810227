// SPDX-License-Identifier: GPL-2.0-or-later
// Accepts health checks on listening sockets, with a limited number of connections. At the limit, the oldest one that
// waits for its client is closed. Thus idle connections cannot block real checks, which send their request before they
// are the oldest.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"
#include "tools/http/listeners.hpp"
#include "tools/mysql/endpoint/session.hpp"

namespace systole::endpoint {

class Service {
 public:
  static constexpr std::size_t sessions_max = 128;

  /// Serves HTTPS if there is a certificate. `look` and the certificate must outlive this object.
  Service(boost::asio::io_context& context, SharedSampler& look, http::ServerCertificate* certificate = nullptr,
          SessionLimits limits = {});

  /// See Listeners.
  Result<void> listen(std::string_view text) { return listeners_.listen(text); }
  std::vector<std::string> addresses() const { return listeners_.addresses(); }
  unsigned short port() const { return listeners_.port(); }
  void stop();

 private:
  void take(boost::asio::ip::tcp::socket socket);
  bool make_room();

  SharedSampler& look_;
  http::ServerCertificate* const certificate_;
  const SessionLimits limits_;
  std::list<std::weak_ptr<Session>> sessions_;  // ordered by age, the oldest first
  http::Listeners listeners_;
};

}  // namespace systole::endpoint
