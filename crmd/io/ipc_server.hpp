// SPDX-License-Identifier: GPL-2.0-or-later
// IpcServer receives the tools' requests on a unix socket, one at a time for each connection; peer_identity.hpp says
// who may connect. A client that is too slow, sends too much or uses another protocol version gets an error, if
// possible, and is disconnected. Connections, memory and processor time are limited for each user, so that there is
// always room for others, and above all for heartbeats and failover.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/log/log.hpp"
#include "common/wire/ipc.hpp"

namespace systole::io {

class IpcServer {
 public:
  using OnRequest = std::function<void(std::uint64_t client, wire::ipc::Request request, std::string user)>;

  /// Binds `path`. An existing socket belongs to a dead daemon and is replaced: the caller holds the pid file's lock.
  /// `inherited` is the listener() from before a re-exec, at which tools have waited meanwhile.
  static Result<std::unique_ptr<IpcServer>> open(boost::asio::io_context& context, const std::string& path, Log& log,
                                                 OnRequest on_request, Fd inherited = {});
  ~IpcServer();

  int listener() { return acceptor_.native_handle(); }

  /// Replies to the request with this number. Nothing happens if its client has disconnected.
  void reply(std::uint64_t client, const wire::ipc::Reply& reply);
  /// Stops accepting connections. Pending requests can still be answered.
  void close();

 private:
  class Session;
  struct Use {
    std::size_t connections = 0, bytes = 0;  // bytes: of requests that are incomplete or wait for their turn
    // Except for root, a user's requests are processed one after the other, with pauses.
    std::deque<std::weak_ptr<Session>> queue;
    std::uint64_t request = 0;  // the one that is being processed; 0: none
    std::unique_ptr<boost::asio::steady_timer> pause;
  };
  struct Pending {
    std::weak_ptr<Session> session;
    std::uint32_t user = 0;
    Time began{};
    bool is_query = false;
  };

  IpcServer(boost::asio::io_context& context, std::string path, Log& log, OnRequest on_request);
  void accept();
  void welcome(boost::asio::local::stream_protocol::socket socket);
  const std::string& name_of(std::uint32_t user);
  bool may_begin(const std::shared_ptr<Session>& session, std::uint32_t user);
  void ended(std::uint64_t request, const Pending& what);
  void begin_next(std::uint32_t user);
  void forget_idle(std::uint32_t user);

  boost::asio::local::stream_protocol::acceptor acceptor_;
  std::string path_;
  Log& log_;
  OnRequest on_request_;
  std::set<std::shared_ptr<Session>> sessions_;
  std::map<std::uint32_t, Use> used_by_;
  std::map<std::uint32_t, std::string> names_;
  std::map<std::uint64_t, Pending> pending_;
  std::uint64_t next_request_ = 1;
};

}  // namespace systole::io
