// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/web/worker_link.hpp"

#include <poll.h>

#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <utility>

namespace systole::web {

namespace {

constexpr auto timeout = std::chrono::seconds(120);

}  // namespace

WorkerLink::WorkerLink(boost::asio::io_context& context, Fd socket)
    : socket_(context, boost::asio::local::stream_protocol(), socket.release()), bound_(context) {}

void WorkerLink::ask(const std::string& request, Receiver receiver) {
  if (has_ended()) return receiver(refusal(502, "your session has ended"));
  if (waiting_.size() >= waiting_max) return receiver(refusal(429, "too many requests at once"));
  const auto size = static_cast<std::uint32_t>(request.size());
  std::string frame(reinterpret_cast<const char*>(&size), sizeof size);
  waiting_.push_back({frame + request, std::move(receiver)});
  if (waiting_.size() == 1) next();
}

void WorkerLink::next() {
  bound_.expires_after(timeout);
  bound_.async_wait([self = shared_from_this()](const boost::system::error_code& stopped) {
    if (!stopped) self->end();
  });
  boost::asio::async_write(socket_, boost::asio::buffer(waiting_.front().frame),
                           [self = shared_from_this()](const boost::system::error_code& error, std::size_t) {
                             if (error) return self->end();
                             self->read_reply();
                           });
}

void WorkerLink::read_reply() {
  boost::asio::async_read(socket_, boost::asio::buffer(&size_, sizeof size_),
                          [self = shared_from_this()](const boost::system::error_code& error, std::size_t) {
                            if (error || self->size_ > reply_bytes_max) return self->end();
                            self->reply_.resize(self->size_);
                            boost::asio::async_read(self->socket_, boost::asio::buffer(self->reply_),
                                                    [self](const boost::system::error_code& failed, std::size_t) {
                                                      if (failed) return self->end();
                                                      self->answer(parse_reply(std::move(self->reply_)));
                                                    });
                          });
}

void WorkerLink::answer(Reply reply) {
  if (waiting_.empty()) return;
  bound_.cancel();
  const Receiver receiver = std::move(waiting_.front().receiver);
  waiting_.pop_front();
  if (!waiting_.empty()) next();
  receiver(std::move(reply));
}

bool WorkerLink::has_ended() {
  pollfd hangup{socket_.native_handle(), 0, 0};
  if (waiting_.empty() && ::poll(&hangup, 1, 0) == 1) end();
  return !socket_.is_open();
}

void WorkerLink::end() {
  if (!socket_.is_open()) return;
  boost::system::error_code ignored;
  socket_.close(ignored);
  bound_.cancel();
  for (const Question& each : std::exchange(waiting_, {})) each.receiver(refusal(502, "your session has ended"));
}

}  // namespace systole::web
