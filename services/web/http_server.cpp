// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/web/http_server.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <list>
#include <optional>

#include "common/base/text.hpp"

namespace systole::web {
namespace {

namespace beast = boost::beast::http;
using boost::asio::ip::tcp;
using Code = boost::system::error_code;

constexpr Duration idle_timeout = 60s, write_timeout = 30s, drain_timeout = 500ms;
constexpr Duration accept_pause = 100ms;  // when the kernel has no descriptors or memory left
constexpr std::uint32_t head_bytes_max = 8 << 10, body_bytes_max = 16 << 10;
constexpr const char* policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; "
    "form-action 'none'; frame-ancestors 'none'; base-uri 'none'";

std::string text_of(boost::beast::string_view text) {
  return {text.data(), text.size()};
}

/// Returns the status for an invalid request; 0 if the connection is lost.
unsigned status_of(const Code& error) {
  if (error == beast::error::header_limit || error == beast::error::buffer_overflow) return 431;
  if (error == beast::error::body_limit) return 413;
  const bool of_parser = error.category() == make_error_code(beast::error::bad_version).category();
  return of_parser && error != beast::error::end_of_stream && error != beast::error::partial_message ? 400 : 0;
}

}  // namespace

struct HttpServer::Impl {
  struct Listener {
    tcp::acceptor acceptor;
    boost::asio::steady_timer pause;
  };
  void accept(Listener& listener);
  void take(tcp::socket socket);

  boost::asio::io_context& context;
  const Handler handler;
  http::ServerCertificate* const certificate;
  const Duration timeout;
  std::list<Listener> listeners = {};
  std::list<std::weak_ptr<Connection>> connections = {};  // the oldest first
};

class HttpServer::Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(tcp::socket socket, const Impl& server) : stream_(std::move(socket)), server_(server) {
    Code ignored;
    address_ = stream_.socket().remote_endpoint(ignored).address().to_string();
    if (constexpr std::string_view mapped = "::ffff:"; address_.starts_with(mapped)) address_.erase(0, mapped.size());
    stream_.socket().set_option(tcp::no_delay(true), ignored);
  }

  void begin() {
    stream_.expires_after(server_.timeout);
    if (server_.certificate == nullptr) return read_head();
    // The memory for TLS is allocated only for clients that begin a handshake.
    boost::beast::async_detect_ssl(stream_, buffer_, [self = shared_from_this()](const Code& error, bool handshake) {
      if (error) return self->end();
      handshake ? self->encrypt() : self->read_head();
    });
  }
  void end() { stream_.close(); }
  const std::string& address() const { return address_; }

 private:
  /// Returns a completion handler that keeps this connection alive.
  auto then(void (Connection::*next)(const Code&)) {
    return [self = shared_from_this(), next](const Code& error, auto... /*bytes*/) { ((*self).*next)(error); };
  }
  void with_stream(const auto& use) { tls_ ? use(*tls_) : use(stream_); }

  void encrypt() {
    tls_.emplace(stream_, server_.certificate->current());
    tls_->async_handshake(boost::asio::ssl::stream_base::server, buffer_.data(), then(&Connection::on_handshake));
  }
  void on_handshake(const Code& error) {
    buffer_.clear();  // whatever is left there was not encrypted
    error ? end() : read_head();
  }

  void read_head() {
    parser_.emplace();
    parser_->header_limit(head_bytes_max);
    parser_->body_limit(boost::none);  // on_head() checks it, because other methods than POST have their body ignored
    with_stream(
        [this](auto& stream) { beast::async_read_header(stream, buffer_, *parser_, then(&Connection::on_head)); });
  }
  void on_head(const Code& error) {
    if (error || parser_->is_done() || parser_->get().method() != beast::verb::post) return on_request(error);
    if (parser_->content_length().value_or(0) > body_bytes_max) return on_request(beast::error::body_limit);
    parser_->body_limit(body_bytes_max);
    with_stream([this](auto& stream) { beast::async_read(stream, buffer_, *parser_, then(&Connection::on_request)); });
  }
  void on_request(const Code& error) {
    if (error && status_of(error) == 0) return end();
    if (error)
      return send({.status = status_of(error), .type = "text/plain", .body = "invalid or too large request\n"});
    const auto& message = parser_->get();
    Request request{text_of(message.method_string()),       text_of(message.target()), message.body(), {}, address_,
                    server_.certificate != nullptr && !tls_};
    for (const auto& field : message)
      request.headers.emplace(lower(text_of(field.name_string())), text_of(field.value()));
    stream_.expires_never();
    server_.handler(request, [self = shared_from_this()](Response response) { self->send(std::move(response)); });
  }

  void send(Response response) {
    response_ = {};
    response_.result(response.status);
    response_.set(beast::field::content_type, response.type);
    response_.set(beast::field::cache_control, "no-store");
    response_.set("Content-Security-Policy", policy);
    response_.set("X-Content-Type-Options", "nosniff");
    response_.set("X-Frame-Options", "DENY");
    response_.set("Referrer-Policy", "no-referrer");
    // The agent ocf:systole:mysql-endpoint has no TLS library, and learns it in this way.
    if (server_.certificate != nullptr && !tls_)
      response_.set("Certificate-Expires", std::to_string(server_.certificate->expires_s()));
    response_.keep_alive(tls_ && parser_->is_done() && parser_->get().keep_alive());
    for (const auto& [name, value] : response.headers) response_.set(name, value);
    response_.content_length(response.body.size());
    if (parser_->get().method() != beast::verb::head) response_.body() = std::move(response.body);
    stream_.expires_after(write_timeout);
    with_stream([this](auto& stream) { beast::async_write(stream, response_, then(&Connection::on_sent)); });
  }
  void on_sent(const Code& error) {
    if (error) return end();
    stream_.expires_after(response_.keep_alive() ? idle_timeout : drain_timeout);
    if (response_.keep_alive()) return read_head();
    tls_ ? tls_->async_shutdown(then(&Connection::hang_up)) : hang_up({});
  }
  void hang_up(const Code& /*error*/) {
    Code ignored;
    stream_.socket().shutdown(tcp::socket::shutdown_send, ignored);
    drain({});
  }
  /// Discards data until the client closes the connection. Closing a socket with unread data resets the connection, and
  /// the answer could be lost.
  void drain(const Code& error) {
    if (error) return end();
    buffer_.clear();
    stream_.async_read_some(buffer_.prepare(head_bytes_max), then(&Connection::drain));
  }

  boost::beast::tcp_stream stream_;
  std::optional<boost::asio::ssl::stream<boost::beast::tcp_stream&>> tls_;
  const Impl& server_;
  boost::beast::flat_buffer buffer_{head_bytes_max + body_bytes_max};
  std::optional<beast::request_parser<beast::string_body>> parser_;
  beast::response<beast::string_body> response_;
  std::string address_;
};

HttpServer::HttpServer(boost::asio::io_context& context, Handler handler, http::ServerCertificate* certificate,
                       Duration timeout)
    : impl_(new Impl{context, std::move(handler), certificate, timeout}) {}

HttpServer::~HttpServer() = default;

void HttpServer::accept_on(Fd socket) {
  int family = AF_INET;
  socklen_t size = sizeof family;
  ::getsockopt(socket.get(), SOL_SOCKET, SO_DOMAIN, &family, &size);
  tcp::acceptor acceptor(impl_->context, family == AF_INET6 ? tcp::v6() : tcp::v4(), socket.release());
  impl_->listeners.push_back({std::move(acceptor), boost::asio::steady_timer(impl_->context)});
  impl_->accept(impl_->listeners.back());
}

void HttpServer::Impl::accept(Listener& listener) {
  listener.acceptor.async_accept([this, &listener](const Code& error, tcp::socket socket) {
    if (error == boost::asio::error::operation_aborted) return;
    if (!error) {
      take(std::move(socket));
      return accept(listener);
    }
    listener.pause.expires_after(accept_pause);
    listener.pause.async_wait([this, &listener](const Code& stopped) {
      if (!stopped) accept(listener);
    });
  });
}

void HttpServer::Impl::take(tcp::socket socket) {
  std::erase_if(connections, [](const auto& each) { return each.expired(); });
  if (connections.size() >= connections_max) {
    std::map<std::string, unsigned> counts;
    for (const auto& each : connections) ++counts[each.lock()->address()];
    const auto surplus =
        std::ranges::max_element(connections, {}, [&](const auto& each) { return counts[each.lock()->address()]; });
    surplus->lock()->end();
    connections.erase(surplus);
  }
  const auto connection = std::make_shared<Connection>(std::move(socket), *this);
  connections.push_back(connection);
  connection->begin();
}

}  // namespace systole::web
