// SPDX-License-Identifier: GPL-2.0-or-later
// See channel.hpp.
#include "tools/mysql/endpoint/channel.hpp"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstring>
#include <utility>

namespace systole::endpoint {
namespace {

/// The body follows.
struct AnswerHead {
  std::uint64_t number = 0, status = 0;
};
constexpr std::size_t answer_bytes_max = 64 << 10;

}  // namespace

Ask answers_of(SharedSampler& sampler) {
  return [&sampler](const Question& question, OnAnswer on_answer) {
    sampler.ask([question, on_answer = std::move(on_answer)](const Seen& seen) { on_answer(answer(question, seen)); });
  };
}

AskingEnd::AskingEnd(boost::asio::io_context& context, Fd socket)
    : socket_(context, boost::asio::local::datagram_protocol(), socket.release()),
      next_(static_cast<std::uint64_t>(::getpid()) << 40),  // answers to an earlier server may still arrive
      received_(answer_bytes_max, '\0') {
  receive();
}

void AskingEnd::ask(const Question& question, OnAnswer on_answer) {
  const QuestionDatagram sent{++next_, static_cast<std::uint64_t>(question.subject), question.lag_ms_max.value_or(-1)};
  if (::send(socket_.native_handle(), &sent, sizeof sent, MSG_DONTWAIT) < 0)
    return on_answer(refusal(503, "the state of the database is unknown: too many checks wait for it"));
  waiting_[sent.number] = std::move(on_answer);
}

void AskingEnd::receive() {
  socket_.async_receive(
      boost::asio::buffer(received_), [this](const boost::system::error_code& error, std::size_t size) {
        if (error == boost::asio::error::operation_aborted) return;
        AnswerHead head;
        if (size >= sizeof head) std::memcpy(&head, received_.data(), sizeof head);
        if (const auto asked = waiting_.extract(head.number))
          asked.mapped()({static_cast<unsigned>(head.status), received_.substr(sizeof head, size - sizeof head)});
        receive();
      });
}

AnsweringEnd::AnsweringEnd(boost::asio::io_context& context, Fd socket, Ask ask)
    : socket_(context, boost::asio::local::datagram_protocol(), socket.release()), ask_(std::move(ask)) {
  receive();
}

void AnsweringEnd::receive() {
  const auto room = boost::asio::buffer(&received_, sizeof received_);
  socket_.async_receive(room, [this](const boost::system::error_code& error, std::size_t size) {
    if (error == boost::asio::error::operation_aborted) return;
    if (size == sizeof received_ && received_.subject <= static_cast<std::uint64_t>(Subject::health)) {
      Question question{static_cast<Subject>(received_.subject)};
      if (received_.lag_ms_max >= 0) question.lag_ms_max = received_.lag_ms_max;
      ask_(question, [this, number = received_.number](const Answer& answer) {
        const AnswerHead head{number, answer.status};
        boost::system::error_code ignored;  // the socket blocks while it is full, and is never closed
        socket_.send(std::array{boost::asio::buffer(&head, sizeof head), boost::asio::buffer(answer.body)}, 0, ignored);
      });
    }
    receive();
  });
}

}  // namespace systole::endpoint
