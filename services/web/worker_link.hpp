// SPDX-License-Identifier: GPL-2.0-or-later
// The server's end of the connection to a worker. Requests are answered one after the other.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "common/base/handles.hpp"
#include "services/web/frame.hpp"

namespace systole::web {

class WorkerLink : public std::enable_shared_from_this<WorkerLink> {
 public:
  using Receiver = std::function<void(Reply)>;
  static constexpr std::size_t waiting_max = 32;

  WorkerLink(boost::asio::io_context& context, Fd socket);

  /// `request`: see request_text(). The answer has status 502 if the worker has ended, and 429 if too many requests
  /// wait.
  void ask(const std::string& request, Receiver receiver);
  /// Also notices a worker that has exited while it had no request.
  bool has_ended();
  /// The worker then ends, too.
  void end();

 private:
  struct Question {
    std::string frame;
    Receiver receiver;
  };
  void next();
  void read_reply();
  void answer(Reply reply);

  boost::asio::local::stream_protocol::socket socket_;
  boost::asio::steady_timer bound_;
  std::deque<Question> waiting_;  // the first one has been sent
  std::uint32_t size_ = 0;
  std::string reply_;
};

}  // namespace systole::web
