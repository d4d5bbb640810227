// SPDX-License-Identifier: GPL-2.0-or-later
// See connection.hpp.
#include "tools/web/connection.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/beast/core/detect_ssl.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/write.hpp>

namespace systole::web {

namespace beast = boost::beast::http;

namespace {

constexpr auto begin_max = std::chrono::seconds(10), idle_max = std::chrono::seconds(60),
               write_max = std::chrono::seconds(30);
constexpr std::uint32_t head_bytes_max = 8 << 10, body_bytes_max = 16 << 10;
constexpr const char* policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; "
    "form-action 'none'; frame-ancestors 'none'; base-uri 'none'";

std::string text_of(boost::beast::string_view text) {
  return {text.data(), text.size()};
}

/// Returns the session's token from a Cookie header.
std::string token_in(std::string_view cookies) {
  const std::string name = fmt::format("{}=", cookie_name);
  for (std::size_t at = 0; at < cookies.size();) {
    const std::size_t end = std::min(cookies.find(';', at), cookies.size());
    std::string_view one = cookies.substr(at, end - at);
    one.remove_prefix(std::min(one.find_first_not_of(' '), one.size()));
    if (one.starts_with(name)) return std::string(one.substr(name.size()));
    at = end + 1;
  }
  return "";
}

}  // namespace

Connection::Connection(boost::asio::ip::tcp::socket socket, Site& site, http::ServerCertificate& certificate)
    : stream_(std::move(socket)), site_(site), certificate_(certificate), buffer_(head_bytes_max + body_bytes_max) {
  Code ignored;
  address_ = stream_.socket().remote_endpoint(ignored).address().to_string();
  if (constexpr std::string_view mapped = "::ffff:"; address_.starts_with(mapped)) address_.erase(0, mapped.size());
  stream_.socket().set_option(boost::asio::ip::tcp::no_delay(true), ignored);
}

void Connection::begin() {
  stream_.expires_after(begin_max);
  boost::beast::async_detect_ssl(stream_, buffer_, [self = shared_from_this()](const Code& error, bool handshake) {
    if (error) return self->end();
    if (handshake) return self->encrypt();
    self->read();
  });
}

void Connection::end() {
  stream_.close();
}

void Connection::encrypt() {
  tls_.emplace(stream_, certificate_.current());
  tls_->async_handshake(boost::asio::ssl::stream_base::server, buffer_.data(),
                        [self = shared_from_this()](const Code& error, std::size_t) {
                          if (error) return self->end();
                          self->buffer_.clear();  // whatever is left there was not encrypted
                          self->read();
                        });
}

void Connection::read() {
  parser_.emplace();
  parser_->header_limit(head_bytes_max);
  parser_->body_limit(body_bytes_max);
  stream_.expires_after(tls_ ? idle_max : begin_max);
  with_stream([this](auto& stream) {
    beast::async_read(stream, buffer_, *parser_, [self = shared_from_this()](const Code& error, std::size_t) {
      if (error) return self->end();
      self->on_request();
    });
  });
}

void Connection::on_request() {
  if (!tls_) return send_elsewhere();
  const auto& request = parser_->get();
  const std::string target = text_of(request.target());
  stream_.expires_never();
  site_.answer({.method = text_of(request.method_string()),
                .path = target.substr(0, target.find('?')),
                .body = request.body(),
                .token = token_in(text_of(request[beast::field::cookie])),
                .of_page = request.count("X-Systole") > 0,
                .address = address_,
                .accepts = text_of(request[beast::field::accept])},
               [self = shared_from_this()](Response response) { self->send(std::move(response)); });
}

void Connection::send(Response response) {
  response_ = {};
  response_.result(response.status);
  response_.set(beast::field::content_type, response.type);
  response_.set(beast::field::cache_control, "no-store");
  response_.set("Content-Security-Policy", policy);
  response_.set("X-Content-Type-Options", "nosniff");
  response_.set("X-Frame-Options", "DENY");
  response_.set("Referrer-Policy", "no-referrer");
  if (!response.cookie.empty()) response_.set(beast::field::set_cookie, response.cookie);
  response_.keep_alive(parser_->get().keep_alive());
  response_.body() = std::move(response.body);
  write();
}

/// The browser was sent here with http://.
void Connection::send_elsewhere() {
  const std::string host = text_of(parser_->get()[beast::field::host]);
  const bool sound = !host.empty() && std::ranges::all_of(host, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == ':' || c == '[' || c == ']';
  });
  response_ = {};
  response_.result(sound ? beast::status::temporary_redirect : beast::status::bad_request);
  if (sound) response_.set(beast::field::location, fmt::format("https://{}/", host));
  response_.keep_alive(false);
  response_.body() = "This port serves HTTPS.\n";
  write();
}

void Connection::write() {
  response_.prepare_payload();
  stream_.expires_after(write_max);
  with_stream([this](auto& stream) {
    beast::async_write(stream, response_, [self = shared_from_this()](const Code& error, std::size_t) {
      if (error || !self->response_.keep_alive()) return self->end();
      self->read();
    });
  });
}

}  // namespace systole::web
