// SPDX-License-Identifier: GPL-2.0-or-later
// Serves Pacemaker's local sockets with libqb, on an event loop of Asio.
#pragma once

#include <qb/qbipcs.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <map>
#include <memory>
#include <string>

#include "common/log/log.hpp"
#include "compat/pacemaker/protocol/conversation.hpp"
#include "compat/pacemaker/server/crmd_connection.hpp"
#include "crmd/io/service_manager.hpp"

namespace systole::pacemaker {

/// One process has one server, because libqb's callbacks have no context.
class QbServer {
 public:
  QbServer(boost::asio::io_context& context, std::string crmd_socket, Log& log);
  ~QbServer();
  QbServer(const QbServer&) = delete;
  QbServer& operator=(const QbServer&) = delete;

  /// `kept` has the sockets of an earlier run. Errc::exists: another server, such as Pacemaker, has one of the sockets.
  /// If another user has taken a name, it is tried again until it is free.
  Result<void> open(io::KeptSockets kept = {});

 private:
  class Client;
  struct Callbacks;

  void retry_open();
  Result<void> serve(std::size_t index, const Fd& listener);
  void watch();
  void schedule_watch();

  boost::asio::io_context& context_;
  const std::string crmd_socket_;
  Log& log_;
  std::map<qb_ipcs_connection_t*, std::shared_ptr<Client>> clients_;
  struct Served {
    qb_ipcs_service_t* service;
    int descriptor;  // libqb's
  };
  std::map<std::size_t, Served> services_;  // by the index of the socket
  boost::asio::steady_timer next_try_;
  std::string obstacle_;  // as last logged
  std::uint64_t next_client_ = 1;
  // Looks for changes of the CIB, only while a client wants to know of them.
  CrmdConnection watcher_;
  boost::asio::steady_timer next_check_;
  bool watching_ = false;
  std::string seen_;
};

}  // namespace systole::pacemaker
