// SPDX-License-Identifier: GPL-2.0-or-later
// One connection of a browser: any number of requests, one after the other, over TLS. Each phase has limits for time
// and size. A browser that speaks plain HTTP is told the https address.
#pragma once

#include <boost/asio/ssl/stream.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <memory>
#include <optional>

#include "tools/http/server_certificate.hpp"
#include "tools/web/site.hpp"

namespace systole::web {

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  /// `site` and `certificate` must outlive this object.
  Connection(boost::asio::ip::tcp::socket socket, Site& site, http::ServerCertificate& certificate);

  void begin();
  void end();
  /// Returns the browser's address.
  const std::string& address() const { return address_; }

 private:
  using Code = boost::system::error_code;

  void encrypt();
  void read();
  void on_request();
  void send(Response response);
  void send_elsewhere();
  void write();
  template <class Use>
  void with_stream(const Use& use) {
    if (tls_) return use(*tls_);
    use(stream_);
  }

  boost::beast::tcp_stream stream_;
  std::optional<boost::asio::ssl::stream<boost::beast::tcp_stream&>> tls_;
  Site& site_;
  http::ServerCertificate& certificate_;
  boost::beast::flat_buffer buffer_;
  std::optional<boost::beast::http::request_parser<boost::beast::http::string_body>> parser_;
  boost::beast::http::response<boost::beast::http::string_body> response_;
  std::string address_;
};

}  // namespace systole::web
