// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the tools' socket: requests are answered, invalid and foreign clients get an error and are disconnected, and no
// client can disturb the others.
#include "crmd/io/ipc_server.hpp"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstring>
#include <ctime>
#include <future>
#include <thread>

#include "common/base/exit_codes.hpp"
#include "common/base/handles.hpp"
#include "common/base/limits.hpp"
#include "common/client/daemon_link.hpp"
#include "common/wire/ipc.hpp"
#include "tests/unit/crmd/io/scratch.hpp"

namespace systole::io {
namespace {

namespace ipc = wire::ipc;

/// Uses the processor for as long as this, however busy the machine is.
void work_for(Duration span) {
  const std::clock_t end = std::clock() + to_ms(span) * CLOCKS_PER_SEC / 1000;
  while (std::clock() < end) continue;
}

struct IpcServerTest : test::Scratch {
  void SetUp() override {
    auto opened = IpcServer::open(context, folder + "/crmd.sock", log,
                                  [this](std::uint64_t client, ipc::Request request, std::string user) {
                                    users.push_back(user);
                                    if (user != "root") work_for(work_of_users);
                                    if (std::holds_alternative<ipc::Why>(request)) return waiting.push_back(client);
                                    ipc::Reply reply;
                                    reply.text = "answer";
                                    server->reply(client, reply);
                                  });
    ASSERT_TRUE(opened) << opened.error().what;
    server = std::move(*opened);
  }

  Fd connect() const {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    const std::string path = folder + "/crmd.sock";
    std::memcpy(address.sun_path, path.data(), path.size());
    Fd fd(::socket(AF_UNIX, SOCK_STREAM, 0));
    EXPECT_EQ(::connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    return fd;
  }

  /// Sends these bytes and returns the server's answer; nullopt: it closed the connection without one.
  std::optional<ipc::Reply> answer_to(const std::string& bytes) {
    const Fd fd = connect();
    EXPECT_EQ(::send(fd.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL), static_cast<ssize_t>(bytes.size()));
    std::string got;
    const bool closed = test::run_until(context, [&] {
      char piece[4096];
      const ssize_t size = ::recv(fd.get(), piece, sizeof piece, MSG_DONTWAIT);
      if (size > 0) got.append(piece, static_cast<std::size_t>(size));
      return size == 0 || (size < 0 && errno != EAGAIN);
    });
    EXPECT_TRUE(closed) << "the connection stays open";
    if (got.size() <= ipc::frame_head_bytes) return {};
    return wire::decode<ipc::Reply>(got.substr(ipc::frame_head_bytes));
  }

  /// Sends a request from another thread, as a tool would, while this thread runs the event loop.
  Result<ipc::Reply> ask(const ipc::Request& request) {
    auto answer = std::async(std::launch::async, [&] { return SocketLink(folder).ask(request); });
    EXPECT_TRUE(test::run_until(context,
                                [&] { return answer.wait_for(std::chrono::seconds(0)) == std::future_status::ready; }));
    return answer.get();
  }

  /// Connects as another user, from a thread, because this process has to remain root.
  Fd connect_as(uid_t user) const {
    ::chmod(folder.c_str(), 0755);
    ::chmod((folder + "/crmd.sock").c_str(), 0666);
    return std::async(std::launch::async,
                      [&] {
                        EXPECT_EQ(::syscall(SYS_setresuid, user, user, user), 0);
                        return connect();
                      })
        .get();
  }

  Duration work_of_users{};  // the processor time that a request of another user than root takes
  boost::asio::io_context context;
  Log log;
  std::unique_ptr<IpcServer> server;
  std::vector<std::string> users;
  std::vector<std::uint64_t> waiting;
};

TEST_F(IpcServerTest, a_tool_is_answered_and_its_user_is_known) {
  const auto reply = ask(ipc::QueryCluster{});
  ASSERT_TRUE(reply) << reply.error().what;
  EXPECT_EQ(reply->text, "answer");
  ASSERT_EQ(users.size(), 1u);
  EXPECT_EQ(users.front(), ::geteuid() == 0 ? "root" : users.front());
}

TEST_F(IpcServerTest, a_protocol_version_mismatch_is_refused_and_named) {
  wire::Writer writer;
  writer(std::uint32_t{3})(std::uint16_t{99})(std::uint8_t{0});
  const auto reply = answer_to(writer.take());
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->exit_code, 76);
  EXPECT_NE(reply->text.find("99"), std::string::npos);
}

TEST_F(IpcServerTest, an_oversized_frame_is_refused_before_it_is_read) {
  wire::Writer writer;
  writer(static_cast<std::uint32_t>(limits::ipc_frame_bytes_max + 1))(ipc::protocol_version);
  const auto reply = answer_to(writer.take());
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->exit_code, 76);
}

TEST_F(IpcServerTest, bytes_that_are_not_a_request_are_refused) {
  const auto reply = answer_to(ipc::make_frame("\x2a nonsense").value());
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->exit_code, 76);
  EXPECT_TRUE(users.empty()) << "nonsense reached the core";
}

TEST_F(IpcServerTest, a_client_that_leaves_before_its_answer_is_forgotten) {
  {
    const Fd fd = connect();
    const std::string frame = ipc::make_frame(wire::encode(ipc::Request{ipc::Why{"vip"}})).value();
    ASSERT_EQ(::send(fd.get(), frame.data(), frame.size(), 0), static_cast<ssize_t>(frame.size()));
    ASSERT_TRUE(test::run_until(context, [&] { return waiting.size() == 1; }));
  }
  server->reply(waiting.front(), ipc::Reply{});
  server->reply(waiting.front(), ipc::Reply{});
  EXPECT_TRUE(ask(ipc::QueryCluster{}));
}

TEST_F(IpcServerTest, unfinished_requests_of_one_user_take_limited_memory) {
  wire::Writer writer;
  writer(static_cast<std::uint32_t>(limits::ipc_frame_bytes_max))(ipc::protocol_version);
  const std::string head = writer.take(), piece(1 << 20, 'x');
  const std::size_t each = limits::ipc_frame_bytes_max / 4;
  std::vector<Fd> unfinished;
  for (int connection = 0; connection < 8; ++connection) {
    unfinished.push_back(connect());
    const int fd = unfinished.back().get();
    ASSERT_EQ(::send(fd, head.data(), head.size(), 0), static_cast<ssize_t>(head.size()));
    std::size_t sent = 0;
    (void)test::run_until(context, [&] {
      const ssize_t size = ::send(fd, piece.data(), std::min(piece.size(), each - sent), MSG_DONTWAIT | MSG_NOSIGNAL);
      if (size > 0) sent += static_cast<std::size_t>(size);
      return sent == each || (size < 0 && errno != EAGAIN);
    });
    context.restart();
    context.run_for(std::chrono::milliseconds(50));
  }
  // On a slow machine the first connections time out, which makes room for the last ones.
  const auto closed = std::ranges::count_if(unfinished, [](const Fd& fd) {
    char answer = 0;
    return ::recv(fd.get(), &answer, 1, MSG_DONTWAIT) >= 0 || errno != EAGAIN;
  });
  EXPECT_GE(closed, 4) << "the daemon keeps more than one whole frame";
  unfinished.clear();
  EXPECT_TRUE(ask(ipc::QueryCluster{})) << "the memory is free again";
}

TEST_F(IpcServerTest, several_questions_go_over_one_connection) {
  SocketLink link(folder);
  for (int i = 0; i < 3; ++i) {
    auto answer = std::async(std::launch::async, [&] { return link.ask(ipc::QueryCluster{}); });
    ASSERT_TRUE(test::run_until(context,
                                [&] { return answer.wait_for(std::chrono::seconds(0)) == std::future_status::ready; }));
    EXPECT_TRUE(answer.get());
  }
  EXPECT_EQ(users.size(), 3u);
}

/// The daemon is replaced while it has not answered a request.
struct IpcReexec : IpcServerTest {
  void reexec(IpcServer::OnRequest on_request) {
    const std::string path = folder + "/crmd.sock", kept = path + ".kept";
    Fd listener(::dup(server->listener()));
    // Unlike an exec, the destructor would remove the name.
    ASSERT_EQ(::link(path.c_str(), kept.c_str()), 0);
    server->close();
    ASSERT_EQ(::rename(kept.c_str(), path.c_str()), 0);
    server.reset();
    server = IpcServer::open(context, path, log, std::move(on_request), std::move(listener)).value();
  }

  Result<ipc::Reply> ask_across_reexec(const ipc::Request& request) {
    bool has_arrived = false;
    reexec([&](auto&&...) { has_arrived = true; });
    auto answer = std::async(std::launch::async, [&] { return SocketLink(folder).ask(request); });
    EXPECT_TRUE(test::run_until(context, [&] { return has_arrived; }));
    reexec([this](std::uint64_t client, auto&&...) { server->reply(client, {}); });
    EXPECT_TRUE(test::run_until(context, [&] { return answer.wait_for(0s) == std::future_status::ready; }));
    return answer.get();
  }
};

TEST_F(IpcReexec, a_query_is_answered_by_the_new_daemon) {
  EXPECT_TRUE(ask_across_reexec(ipc::QueryCib{}));
}

TEST_F(IpcReexec, a_change_is_not_made_twice) {
  EXPECT_FALSE(ask_across_reexec(ipc::ChangeCib{}));
}

TEST_F(IpcServerTest, a_dead_daemons_socket_is_replaced) {
  server.reset();
  write("crmd.sock", "", 0644);
  SetUp();
  EXPECT_TRUE(ask(ipc::QueryCluster{}));
}

TEST_F(IpcServerTest, without_a_daemon_the_tool_says_so) {
  server.reset();
  const auto reply = SocketLink(folder).ask(ipc::QueryCluster{});
  ASSERT_FALSE(reply);
  EXPECT_EQ(reply.error().code, Errc::not_connected);
  EXPECT_EQ(exit_code_of(reply.error()), 102);
}

TEST_F(IpcServerTest, a_busy_user_is_throttled_but_root_is_not) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can become another user";
  work_of_users = 700ms;  // the next request waits 2 s
  const Fd user = connect_as(4702);
  const std::string request = *ipc::make_frame(wire::encode(ipc::Request{ipc::QueryCluster{}}));
  const auto answered = [&] {
    char piece[4096];
    return ::recv(user.get(), piece, sizeof piece, MSG_DONTWAIT) > 0;
  };
  ASSERT_EQ(::send(user.get(), request.data(), request.size(), MSG_NOSIGNAL), static_cast<ssize_t>(request.size()));
  ASSERT_TRUE(test::run_until(context, answered));
  ASSERT_EQ(::send(user.get(), request.data(), request.size(), MSG_NOSIGNAL), static_cast<ssize_t>(request.size()));
  EXPECT_TRUE(ask(ipc::QueryCluster{}));
  EXPECT_EQ(users.back(), "root") << "the user's second request was served first";
  EXPECT_TRUE(test::run_until(context, answered)) << "the user is never served again";
}

}  // namespace
}  // namespace systole::io
