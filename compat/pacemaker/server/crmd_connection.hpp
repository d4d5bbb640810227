// SPDX-License-Identifier: GPL-2.0-or-later
// A connection to crmd for the requests of one client of Pacemaker's protocol. crmd treats them as that user's own.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "common/wire/ipc.hpp"

namespace systole::pacemaker {

class CrmdConnection {
 public:
  using OnReply = std::function<void(const wire::ipc::Reply&)>;

  CrmdConnection(boost::asio::io_context& context, std::string socket, std::uint32_t user);
  ~CrmdConnection();
  CrmdConnection(const CrmdConnection&) = delete;
  CrmdConnection& operator=(const CrmdConnection&) = delete;

  /// One request at a time. `on_reply` is called once, later, unless the connection is destroyed first. If crmd cannot
  /// be reached, the reply has exit code 102.
  void ask(const wire::ipc::Request& request, OnReply on_reply);

 private:
  struct Exchange;

  boost::asio::io_context& context_;
  const std::string path_;
  const std::uint32_t user_;
  std::shared_ptr<Exchange> exchange_;  // its socket is kept for the next request
};

}  // namespace systole::pacemaker
