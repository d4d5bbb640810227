// SPDX-License-Identifier: GPL-2.0-or-later
// The daemon's side of a confined process. A question or an answer is sent as a 64-bit length and that many bytes.
#include "crmd/io/confined.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <cstring>

#include "common/base/handles.hpp"
#include "common/base/limits.hpp"

namespace systole::io {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

int nice_value(Urgency urgency) {
  switch (urgency) {
    case Urgency::failover:
      return -20;
    case Urgency::normal:
      return 0;
    case Urgency::spare:
      return 19;
  }
  return 0;
}

std::string how_it_ended(int status) {
  if (!WIFSIGNALED(status)) return fmt::format("the process ended with exit code {}", WEXITSTATUS(status));
  if (WTERMSIG(status) == SIGPROF) return "the process exceeded its CPU time limit";
  return fmt::format("the process crashed ({})", ::strsignal(WTERMSIG(status)));
}

}  // namespace

struct Confined::Exchange {
  OnAnswer on_answer;
  std::string question, answer;
  std::uint64_t size = 0;
  bool again = false;
  bool awaits_exit = false;  // the connection is closed
};

Confined::Confined(asio::io_context& context, Urgency urgency, Duration timeout)
    : socket_(context), timer_(context), urgency_(urgency), timeout_(timeout), process_(context) {}

Confined::~Confined() {
  end();
}

void Confined::end() {
  exchange_.reset();
  timer_.cancel();
  kill_process();
}

Result<void> Confined::start() {
  if (socket_.is_open()) return {};
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return errno_error("cannot create a socket pair");
  Fd ours(ends[0]);
  const Fd its(ends[1]);
  const auto exited = [this](const Subprocess::Exit& exit) {
    exit_status_ = exit.status;
    if (exchange_ && exchange_->awaits_exit) broken();
  };
  const auto started =
      process_.start_apart("/proc/self/exe", {"crmd", std::string(confined_option)}, exited, its.get());
  if (!started) return started.error();
  ::setpriority(PRIO_PROCESS, static_cast<id_t>(process_.pid()), nice_value(urgency_));
  socket_.assign(asio::local::stream_protocol(), ours.release());
  return {};
}

Result<void> Confined::ask(std::string_view question, OnAnswer on_answer) {
  if (exchange_) kill_process();
  if (const auto started = start(); !started) return started.error();
  exchange_ = std::make_shared<Exchange>();
  exchange_->on_answer = std::move(on_answer);
  const std::uint64_t size = question.size();
  exchange_->question.assign(reinterpret_cast<const char*>(&size), sizeof size);
  exchange_->question += question;
  timer_.expires_after(timeout_);
  timer_.async_wait([this, exchange = exchange_](const error_code& stopped) {
    if (stopped || exchange != exchange_) return;
    kill_process();
    answered(Error{Errc::timeout, "the process did not answer in time"});
  });
  converse(exchange_);
  return {};
}

void Confined::converse(const std::shared_ptr<Exchange>& exchange) {
  const auto until_broken = [this, exchange](auto next) {
    return [this, exchange, next](const error_code& error, std::size_t) {
      if (exchange != exchange_) return;
      error ? broken() : next();
    };
  };
  // Write errors are noticed when the answer is read.
  asio::async_write(socket_, asio::buffer(exchange->question), [exchange](const error_code&, std::size_t) {});
  asio::async_read(socket_, asio::buffer(&exchange->size, sizeof exchange->size), until_broken([=, this] {
                     exchange->answer.resize(std::min<std::uint64_t>(exchange->size, limits::ipc_frame_bytes_max));
                     asio::async_read(socket_, asio::buffer(exchange->answer),
                                      until_broken([=, this] { answered(std::move(exchange->answer)); }));
                   }));
}

/// Handles a closed connection. The process may have exited before it got the question, so a new one gets it again.
void Confined::broken() {
  exchange_->awaits_exit = process_.pid() != 0;
  if (exchange_->awaits_exit) return;
  const int status = exit_status_;
  kill_process();
  const bool too_long = WIFSIGNALED(status) && WTERMSIG(status) == SIGPROF;
  if (!too_long && !std::exchange(exchange_->again, true) && start()) return converse(exchange_);
  answered(Error{Errc::refused, how_it_ended(status)});
}

void Confined::answered(Result<std::string> answer) {
  timer_.cancel();
  const auto exchange = std::exchange(exchange_, nullptr);
  exchange->on_answer(std::move(answer));
}

void Confined::kill_process() {
  error_code ignored;
  socket_.close(ignored);
  process_.kill();
  process_.forget();
}

}  // namespace systole::io
