// SPDX-License-Identifier: GPL-2.0-or-later
// An exchange is shared by its pending operations, which do nothing once it is abandoned.
#include "compat/pacemaker/server/crmd_connection.hpp"

#include <array>
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <utility>

#include "common/base/exit_codes.hpp"
#include "common/wire/codec.hpp"
#include "common/wire/ipc.hpp"

namespace systole::pacemaker {

namespace asio = boost::asio;
namespace ipc = wire::ipc;
using asio::local::stream_protocol;
using boost::system::error_code;

struct CrmdConnection::Exchange : std::enable_shared_from_this<Exchange> {
  explicit Exchange(asio::io_context& context) : socket(context) {}

  void begin(const ipc::Request& request) {
    auto frame = ipc::make_frame(wire::encode(request));
    if (!frame) return finish({exit_code_of(frame.error()), frame.error().what, {}, {}});
    out = std::move(*frame);
    asio::async_write(socket, asio::buffer(out), [self = shared_from_this()](const error_code&, std::size_t) {});
    asio::async_read(socket, asio::buffer(head), [self = shared_from_this()](const error_code& error, std::size_t) {
      if (error) return self->lost();
      const auto said = ipc::read_frame_head({self->head.data(), self->head.size()});
      if (!said) return self->lost();
      self->body.resize(said->body_bytes);
      asio::async_read(self->socket, asio::buffer(self->body), [self](const error_code& broken, std::size_t) {
        auto reply = broken ? std::nullopt : wire::decode<ipc::Reply>(self->body);
        if (!reply) return self->lost();
        self->finish(std::move(*reply));
      });
    });
  }

  void lost() {
    error_code ignored;
    socket.close(ignored);
    finish({exit_code::not_connected, "crmd is not running on this node", {}, {}});
  }

  void finish(ipc::Reply reply) {
    if (const auto then = std::exchange(on_reply, nullptr)) then(std::move(reply));
  }

  stream_protocol::socket socket;
  std::array<char, ipc::frame_head_bytes> head{};
  std::string out, body;
  std::function<void(ipc::Reply)> on_reply;
};

CrmdConnection::CrmdConnection(asio::io_context& context, std::string socket, std::uint32_t user)
    : context_(context), path_(std::move(socket)), user_(user) {}

CrmdConnection::~CrmdConnection() {
  if (!exchange_) return;
  exchange_->on_reply = nullptr;
  error_code ignored;
  exchange_->socket.close(ignored);
}

void CrmdConnection::ask(const ipc::Request& request, OnReply on_reply) {
  if (exchange_ && exchange_->socket.is_open()) {
    exchange_->on_reply = std::move(on_reply);
    return exchange_->begin(request);
  }
  exchange_ = std::make_shared<Exchange>(context_);
  exchange_->on_reply = std::move(on_reply);
  exchange_->socket.async_connect(
      stream_protocol::endpoint(path_), [exchange = exchange_, user = user_, request](const error_code& error) {
        if (error) return exchange->lost();
        auto first = std::exchange(exchange->on_reply, nullptr);
        if (!first) return;
        exchange->on_reply = [exchange = exchange.get(), request, first](const ipc::Reply& reply) {
          exchange->on_reply = first;
          if (reply.exit_code != 0) return exchange->finish(reply);
          exchange->begin(request);
        };
        exchange->begin(ipc::ActAs{user});
      });
}

}  // namespace systole::pacemaker
