// SPDX-License-Identifier: GPL-2.0-or-later
// One connection with one request and one answer ("Connection: close"). Each phase has limits for time and size, so
// that no client can occupy a connection for long. What follows the request (a body, further requests) is read briefly
// and discarded: closing a socket with unread data resets the connection, and the answer could be lost.
//
// With a certificate, the connection is encrypted. A client that speaks plain HTTP nevertheless gets the answer 400,
// which says why. The agent ocf:systole:mysql-endpoint, too, sees by this answer that the service is alive.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/beast/core/flat_static_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/serializer.hpp>
#include <boost/beast/http/string_body.hpp>
#include <memory>
#include <optional>

#include "tools/http/server_certificate.hpp"
#include "tools/mysql/endpoint/channel.hpp"

namespace systole::endpoint {

struct SessionLimits {
  Duration reading = 3s;  // until the request header is complete, with the TLS handshake
  Duration writing = 3s;
  Duration draining = 500ms;
};

class Session : public std::enable_shared_from_this<Session> {
 public:
  /// Without a certificate, the connection is plain HTTP. `ask` and the certificate must outlive this object.
  Session(boost::asio::ip::tcp::socket socket, const Ask& ask, http::ServerCertificate* certificate,
          const SessionLimits& limits);

  void begin();
  /// Closes the connection immediately, without an answer.
  void end();
  /// Returns whether it is waiting for the client.
  bool is_idle() const { return phase_ == Phase::reading || phase_ == Phase::draining; }

 private:
  enum class Phase { reading, deciding, writing, draining, over };
  using Code = boost::system::error_code;

  void encrypt();
  void read_head();
  void on_head(const Code& error);
  void on_request();
  void send(const Answer& answer);
  void on_sent(const Code& error);
  void hang_up();
  void drain();
  /// Calls `use` with the stream that carries HTTP.
  template <class Use>
  void with_stream(const Use& use) {
    if (tls_) return use(*tls_);
    use(stream_);
  }

  static constexpr std::size_t head_bytes_max = 8192;
  static constexpr std::size_t drained_bytes_max = 64 << 10;

  boost::beast::tcp_stream stream_;
  std::optional<boost::asio::ssl::stream<boost::beast::tcp_stream&>> tls_;  // from the first bytes of a handshake on
  const Ask& ask_;
  http::ServerCertificate* const certificate_;
  const SessionLimits limits_;
  Phase phase_ = Phase::reading;
  boost::beast::flat_static_buffer<head_bytes_max> buffer_;
  boost::beast::http::request_parser<boost::beast::http::empty_body> parser_;
  boost::beast::http::response<boost::beast::http::string_body> response_;
  std::optional<boost::beast::http::response_serializer<boost::beast::http::string_body>> serializer_;
  std::size_t drained_ = 0;
};

}  // namespace systole::endpoint
