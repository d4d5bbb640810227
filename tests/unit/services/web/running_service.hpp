// SPDX-License-Identifier: GPL-2.0-or-later
// A service on a real socket, with a simulated database, and a client for it.
#pragma once

#include <arpa/inet.h>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <thread>

#include "common/base/handles.hpp"
#include "common/net/tcp.hpp"
#include "common/os/clock.hpp"
#include "services/web/site.hpp"
#include "tests/unit/health/seen_samples.hpp"
#include "tests/unit/services/web/supervisor_process.hpp"

namespace systole::endpoint {

/// A client that can send anything.
class Client {
 public:
  explicit Client(unsigned short port) : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_port = htons(port);
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    connected_ = ::connect(socket_.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0;
  }
  bool connected() const { return connected_; }
  int fd() const { return socket_.get(); }

  bool send(std::string_view bytes) const {
    while (!bytes.empty()) {
      const ssize_t sent = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent <= 0) return false;
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
    return true;
  }
  void say_no_more() const { ::shutdown(socket_.get(), SHUT_WR); }

  /// Returns everything that arrives until the service closes the connection or the time is up.
  std::string all(Duration limit = 30s) {
    std::string text;
    const Deadline deadline = Deadline::in(limit);
    for (;;) {
      pollfd wanted{.fd = socket_.get(), .events = POLLIN, .revents = 0};
      if (::poll(&wanted, 1, deadline.left_ms()) <= 0) return text;
      std::array<char, 4096> bytes{};
      const ssize_t got = ::recv(socket_.get(), bytes.data(), bytes.size(), 0);
      closed_ = got <= 0;
      if (got <= 0) return text;
      text.append(bytes.data(), static_cast<std::size_t>(got));
    }
  }
  bool closed() const { return closed_; }

 private:
  Fd socket_;
  bool connected_ = false, closed_ = false;
};

class EndpointService : public testing::Test {
 protected:
  /// By default, the service waits for a request longer than a client waits for its answer.
  explicit EndpointService(http::ServerCertificate* certificate = nullptr, Duration reading = 60s)
      : server_(context_, std::bind_front(&web::Site::answer, &site_), certificate, reading) {
    Fd listener = net::listen_on(*net::parse_address("127.0.0.1")).value();
    port_ = net::own_address(listener.get()).port;
    server_.accept_on(std::move(listener));
    thread_ = std::thread([this] { context_.run(); });
  }
  ~EndpointService() override {
    context_.stop();
    thread_.join();
  }
  /// Runs in a worker's process.
  void sample(web::WorkerKind /*kind*/, const Fd& socket) const {
    while (web::read_request(socket.get(), 1)) {
      while (*hangs_) ::usleep(5'000);
      web::write_frame(socket.get(), web::reply_text({200, public_state(sound_primary())}));
    }
  }

  Client client() { return Client(port_); }
  std::string said(std::string_view request) {
    Client one = client();
    EXPECT_TRUE(one.connected());
    one.send(request);
    const std::string answer = one.all();
    EXPECT_TRUE(one.closed()) << "the connection is closed after the answer";
    return answer;
  }
  static bool is(const std::string& answer, int status) {
    return answer.starts_with(fmt::format("HTTP/1.1 {} ", status)) ||
           answer.starts_with(fmt::format("HTTP/1.0 {} ", status));
  }

  std::atomic<bool>* const hangs_ =
      static_cast<std::atomic<bool>*>(::mmap(nullptr, 1, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0));
  web::SupervisorProcess supervisor_{std::bind_front(&EndpointService::sample, this)};
  Log log_;
  unsigned short port_ = 0;
  boost::asio::io_context context_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{context_.get_executor()};
  web::Site site_{context_, supervisor_.socket(), {}, log_, 3s};
  web::HttpServer server_;
  std::thread thread_;
};

}  // namespace systole::endpoint
