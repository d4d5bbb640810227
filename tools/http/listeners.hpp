// SPDX-License-Identifier: GPL-2.0-or-later
// Accepts TCP connections on one or more addresses.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"

namespace systole::http {

class Listeners {
 public:
  /// `take` gets each new connection.
  Listeners(boost::asio::io_context& context, std::uint16_t default_port,
            std::function<void(boost::asio::ip::tcp::socket)> take)
      : context_(context), default_port_(default_port), take_(std::move(take)) {}

  /// Listens on "192.0.2.1:9200", "[2001:db8::1]:9200", or "*:9200": all addresses, with one socket for IPv4 and IPv6,
  /// or IPv4 alone if there is no IPv6.
  Result<void> listen(std::string_view text);
  std::vector<std::string> addresses() const;
  unsigned short port() const { return all_.front()->acceptor.local_endpoint().port(); }
  void stop();

 private:
  struct Listener {
    boost::asio::ip::tcp::acceptor acceptor;
    boost::asio::steady_timer pause;
  };
  void accept(Listener& listener);

  boost::asio::io_context& context_;
  const std::uint16_t default_port_;
  const std::function<void(boost::asio::ip::tcp::socket)> take_;
  std::vector<std::unique_ptr<Listener>> all_;
};

}  // namespace systole::http
