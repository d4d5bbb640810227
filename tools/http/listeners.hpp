// SPDX-License-Identifier: GPL-2.0-or-later
// Accepts TCP connections on one or more addresses.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <vector>

#include "common/base/handles.hpp"

namespace systole::http {

class Listeners {
 public:
  /// `take` gets each new connection.
  Listeners(boost::asio::io_context& context, std::function<void(boost::asio::ip::tcp::socket)> take)
      : context_(context), take_(std::move(take)) {}

  /// `socket` listens already; see listener.hpp.
  void accept_on(Fd socket);
  unsigned short port() const { return all_.front()->acceptor.local_endpoint().port(); }
  void stop();

 private:
  struct Listener {
    boost::asio::ip::tcp::acceptor acceptor;
    boost::asio::steady_timer pause;
  };
  void accept(Listener& listener);

  boost::asio::io_context& context_;
  const std::function<void(boost::asio::ip::tcp::socket)> take_;
  std::vector<std::unique_ptr<Listener>> all_;
};

}  // namespace systole::http
