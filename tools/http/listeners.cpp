// SPDX-License-Identifier: GPL-2.0-or-later
// See listeners.hpp.
#include "tools/http/listeners.hpp"

#include <fmt/format.h>

#include <boost/asio/ip/v6_only.hpp>

#include "tools/tcp.hpp"

namespace systole::http {

using boost::asio::ip::tcp;

namespace {

constexpr auto accept_pause = std::chrono::milliseconds(100);  // when the kernel has no descriptors or memory left

Result<tcp::acceptor> open_at(boost::asio::io_context& context, const tcp::endpoint& at, bool both_families) {
  tcp::acceptor acceptor(context);
  boost::system::error_code error;
  const auto failed = [&](const char* what) {
    return Error{Errc::io,
                 fmt::format("cannot {} {}:{}: {}", what, at.address().to_string(), at.port(), error.message())};
  };
  acceptor.open(at.protocol(), error);
  if (error) return failed("create a socket for");
  acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (at.protocol() == tcp::v6()) acceptor.set_option(boost::asio::ip::v6_only(!both_families), error);
  acceptor.bind(at, error);
  if (error) return failed("use the address");
  acceptor.listen(boost::asio::socket_base::max_listen_connections, error);
  if (error) return failed("listen on");
  return acceptor;
}

}  // namespace

Result<void> Listeners::listen(std::string_view text) {
  const bool everywhere = text == "*" || text.starts_with("*:");
  const auto at =
      tools::parse_endpoint(everywhere ? fmt::format("0.0.0.0{}", text.substr(1)) : std::string(text), default_port_);
  if (!at) return at.error();
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(at->address, error);
  if (error) return Error{Errc::invalid, fmt::format("'{}' is not a valid IP address", at->address)};
  auto opened = everywhere ? open_at(context_, {boost::asio::ip::address_v6::any(), at->port}, true)
                           : open_at(context_, {address, at->port}, false);
  if (everywhere && !opened) opened = open_at(context_, {address, at->port}, false);
  if (!opened) return opened.error();
  all_.push_back(std::make_unique<Listener>(Listener{std::move(*opened), boost::asio::steady_timer(context_)}));
  accept(*all_.back());
  return {};
}

std::vector<std::string> Listeners::addresses() const {
  std::vector<std::string> texts;
  for (const auto& each : all_) {
    const auto at = each->acceptor.local_endpoint();
    texts.push_back(tools::text_of({at.address().to_string(), at.port()}));
  }
  return texts;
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
