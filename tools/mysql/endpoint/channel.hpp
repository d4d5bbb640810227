// SPDX-License-Identifier: GPL-2.0-or-later
// Connects the endpoint's server, which has no rights, with its sampler, which runs as root. A question is a datagram
// of three numbers, so the sampler parses nothing that strangers send. The server learns only the public answer.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/datagram_protocol.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "common/base/handles.hpp"
#include "tools/mysql/endpoint/decision.hpp"
#include "tools/mysql/endpoint/shared_sampler.hpp"

namespace systole::endpoint {

using OnAnswer = std::function<void(const Answer&)>;
using Ask = std::function<void(const Question&, OnAnswer)>;

/// Answers in this process. `sampler` must outlive the result.
Ask answers_of(SharedSampler& sampler);

struct QuestionDatagram {
  std::uint64_t number = 0;  // repeated in the answer
  std::uint64_t subject = 0;
  std::int64_t lag_ms_max = -1;  // negative: any
};

/// The server's end of a pair of datagram sockets.
class AskingEnd {
 public:
  AskingEnd(boost::asio::io_context& context, Fd socket);
  void ask(const Question& question, OnAnswer on_answer);

 private:
  void receive();

  boost::asio::local::datagram_protocol::socket socket_;
  std::uint64_t next_;
  std::map<std::uint64_t, OnAnswer> waiting_;
  std::string received_;
};

/// The sampler's end.
class AnsweringEnd {
 public:
  AnsweringEnd(boost::asio::io_context& context, Fd socket, Ask ask);

 private:
  void receive();

  boost::asio::local::datagram_protocol::socket socket_;
  const Ask ask_;
  QuestionDatagram received_;
};

}  // namespace systole::endpoint
