// SPDX-License-Identifier: GPL-2.0-or-later
// See listeners.hpp.
#include "tools/http/listeners.hpp"

#include <sys/socket.h>

namespace systole::http {

using boost::asio::ip::tcp;

namespace {

constexpr auto accept_pause = std::chrono::milliseconds(100);  // when the kernel has no descriptors or memory left

}  // namespace

void Listeners::accept_on(Fd socket) {
  int family = AF_INET;
  socklen_t size = sizeof family;
  ::getsockopt(socket.get(), SOL_SOCKET, SO_DOMAIN, &family, &size);
  tcp::acceptor acceptor(context_, family == AF_INET6 ? tcp::v6() : tcp::v4(), socket.release());
  all_.push_back(std::make_unique<Listener>(Listener{std::move(acceptor), boost::asio::steady_timer(context_)}));
  accept(*all_.back());
}

void Listeners::accept(Listener& listener) {
  listener.acceptor.async_accept([this, &listener](const boost::system::error_code& error, tcp::socket socket) {
    if (!listener.acceptor.is_open()) return;
    if (!error) {
      take_(std::move(socket));
      return accept(listener);
    }
    listener.pause.expires_after(accept_pause);
    listener.pause.async_wait([this, &listener](const boost::system::error_code& ended) {
      if (!ended && listener.acceptor.is_open()) accept(listener);
    });
  });
}

void Listeners::stop() {
  boost::system::error_code ignored;
  for (const auto& each : all_) {
    each->acceptor.close(ignored);
    each->pause.cancel();
  }
}

}  // namespace systole::http
