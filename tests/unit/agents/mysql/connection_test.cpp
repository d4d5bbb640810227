// SPDX-License-Identifier: GPL-2.0-or-later
// A connection observes its deadline, whenever the server falls silent.
#include "agents/mysql/sql/connection.hpp"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <thread>

#include "common/base/handles.hpp"

namespace systole::sql {
namespace {

/// Returns the first packet of a server that offers TLS.
std::string greeting_packet() {
  using namespace std::string_literals;
  const std::string body =
      "\n10.11.0\0\1\0\0\0abcdefgh\0\xfe\xff!\2\0\xff\x81\x15"s + std::string(10, '\0') + "abcdefghijkl\0"s;
  return static_cast<char>(body.size()) + "\0\0\0"s + body;
}

/// Returns the error of a login at a server that sends only this packet.
Error error_after(const std::string& packet, Duration timeout) {
  const Fd listener(::socket(AF_INET, SOCK_STREAM, 0));
  sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  socklen_t size = sizeof address;
  EXPECT_EQ(::bind(listener.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
  EXPECT_EQ(::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
  EXPECT_EQ(::listen(listener.get(), 1), 0);
  bool client_left = false;
  std::thread server([&] {
    const Fd client(::accept(listener.get(), nullptr, nullptr));
    const timeval limit{.tv_sec = 60, .tv_usec = 0};
    ::setsockopt(client.get(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    ::send(client.get(), packet.data(), packet.size(), MSG_NOSIGNAL);
    std::array<char, 4096> ignored{};
    ssize_t got = 1;
    while (got > 0) got = ::recv(client.get(), ignored.data(), ignored.size(), 0);
    client_left = got == 0 || errno != EAGAIN;
  });
  const Endpoint endpoint{.socket = "",
                          .host = "127.0.0.1",
                          .port = ntohs(address.sin_port),
                          .tls = {.required = true, .ca = "", .cert = "", .key = ""}};
  const auto opened = Connection::open(endpoint, {.user = "repl", .password = "secret"}, Deadline::in(timeout));
  server.join();
  EXPECT_TRUE(client_left);
  return opened.error();
}

TEST(Connection, times_out_during_a_tls_handshake) {
  EXPECT_EQ(error_after(greeting_packet(), 1s).code, Errc::timeout);
}

TEST(Connection, does_not_pass_on_a_strangers_text) {
  const Error error = error_after(std::string("\x0b\0\0\0\xff\x51\x04run this", 15), 30s);
  EXPECT_TRUE(error.what.ends_with("error 1105: the connection was refused before the login")) << error.what;
}

}  // namespace
}  // namespace systole::sql
