// SPDX-License-Identifier: GPL-2.0-or-later
// See session.hpp.
#include "tools/mysql/endpoint/session.hpp"

#include <boost/beast/core/detect_ssl.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/write.hpp>

namespace systole::endpoint {

namespace beast = boost::beast::http;

namespace {

bool is_understood(beast::verb method) {
  return method == beast::verb::get || method == beast::verb::head || method == beast::verb::options;
}

/// Returns the status for an invalid header; 0 if the connection is lost.
unsigned status_of(const boost::system::error_code& error) {
  if (error == beast::error::header_limit || error == beast::error::buffer_overflow) return 431;
  const bool of_parser = error.category() == beast::make_error_code(beast::error::bad_version).category();
  return of_parser && error != beast::error::end_of_stream && error != beast::error::partial_message ? 400 : 0;
}

}  // namespace

Session::Session(boost::asio::ip::tcp::socket socket, const Ask& ask, http::ServerCertificate* certificate,
                 const SessionLimits& limits)
    : stream_(std::move(socket)), ask_(ask), certificate_(certificate), limits_(limits) {
  parser_.header_limit(head_bytes_max);
}

void Session::begin() {
  stream_.expires_after(limits_.reading);
  if (!certificate_) return read_head();
  // The memory for TLS is allocated only for clients that begin a handshake.
  boost::beast::async_detect_ssl(stream_, buffer_, [self = shared_from_this()](const Code& error, bool handshake) {
    if (error || self->phase_ == Phase::over) return self->end();
    if (handshake) return self->encrypt();
    // The agent has no TLS library, and learns it in this way.
    self->response_.set("Certificate-Expires", std::to_string(self->certificate_->expires_s()));
    self->send(refusal(400, "this port serves HTTPS, not plain HTTP"));
  });
}

void Session::encrypt() {
  tls_.emplace(stream_, certificate_->current());
  tls_->async_handshake(boost::asio::ssl::stream_base::server, buffer_.data(),
                        [self = shared_from_this()](const Code& error, std::size_t) {
                          if (error || self->phase_ == Phase::over) return self->end();
                          self->buffer_.clear();  // whatever is left there was not encrypted
                          self->read_head();
                        });
}

void Session::read_head() {
  with_stream([this](auto& stream) {
    beast::async_read_header(stream, buffer_, parser_,
                             [self = shared_from_this()](const Code& error, std::size_t) { self->on_head(error); });
  });
}

void Session::end() {
  phase_ = Phase::over;
  stream_.close();
}

void Session::on_head(const Code& error) {
  if (phase_ == Phase::over) return;
  if (!error) return on_request();
  const unsigned status = status_of(error);
  if (status == 0) return end();
  send(
      refusal(status, status == 431 ? "the header of the request is too large" : "this is not a valid HTTP/1 request"));
}

void Session::on_request() {
  const auto& request = parser_.get();
  if (!is_understood(request.method())) return send(refusal(405, "only GET, HEAD and OPTIONS are allowed"));
  const auto question = parse_question(request.target());
  if (!question) return send(refusal(question.error().code == Errc::not_found ? 404 : 400, question.error().what));
  phase_ = Phase::deciding;
  stream_.expires_never();
  ask_(*question, [self = shared_from_this()](const Answer& answer) { self->send(answer); });
}

void Session::send(const Answer& answer) {
  if (phase_ == Phase::over) return;
  phase_ = Phase::writing;
  const bool head_only = parser_.is_header_done() && parser_.get().method() == beast::verb::head;
  response_.version(parser_.is_header_done() ? parser_.get().version() : 11);
  response_.result(answer.status);
  response_.set(beast::field::content_type, "application/json");
  response_.set(beast::field::cache_control, "no-store");
  if (answer.status == 405) response_.set(beast::field::allow, "GET, HEAD, OPTIONS");
  response_.set(beast::field::connection, "close");
  response_.content_length(answer.body.size());
  response_.body() = answer.body;
  serializer_.emplace(response_);
  stream_.expires_after(limits_.writing);
  with_stream([this, head_only](auto& stream) {
    const auto sent = [self = shared_from_this()](const Code& error, std::size_t) { self->on_sent(error); };
    if (head_only)
      beast::async_write_header(stream, *serializer_, sent);
    else
      beast::async_write(stream, *serializer_, sent);
  });
}

void Session::on_sent(const Code& error) {
  if (error || phase_ == Phase::over) return end();
  phase_ = Phase::draining;
  stream_.expires_after(limits_.draining);
  if (!tls_) return hang_up();
  // The client must see that the answer is complete. What it sends in the meantime does not matter.
  tls_->async_shutdown([self = shared_from_this()](const Code&) { self->hang_up(); });
}

void Session::hang_up() {
  if (phase_ == Phase::over) return;
  Code ignored;
  stream_.socket().shutdown(boost::asio::ip::tcp::socket::shutdown_send, ignored);
  drain();
}

/// Discards data until the client closes the connection, as it does after the answer.
void Session::drain() {
  buffer_.clear();
  stream_.async_read_some(buffer_.prepare(head_bytes_max),
                          [self = shared_from_this()](const Code& error, std::size_t bytes) {
                            self->drained_ += bytes;
                            if (error || self->drained_ > drained_bytes_max || self->phase_ == Phase::over)
                              return self->end();
                            self->drain();
                          });
}

}  // namespace systole::endpoint
