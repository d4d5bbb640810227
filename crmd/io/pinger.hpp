// SPDX-License-Identifier: GPL-2.0-or-later
// Pinger implements mode ping: it sends ICMP echo requests to the ping targets and to the addresses that the other node
// should have. An answer is reported with the time at which its request was sent; a missing answer is not reported.
// Requests contain a number that only this process knows, so that no host can answer them in advance.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/log/log.hpp"
#include "common/net/icmp.hpp"

namespace systole::io {

class Pinger {
 public:
  /// `of_peer` is true if an address of the other node answered, and false for a ping target.
  using OnAnswer = std::function<void(Time sent, bool of_peer)>;

  /// `cookie` must be random. Errors: permission (no right to open raw sockets), invalid (not an IP address).
  static Result<std::unique_ptr<Pinger>> open(boost::asio::io_context& context, const std::vector<std::string>& targets,
                                              std::uint64_t cookie, Log& log, OnAnswer on_answer);

  /// Replaces the ping targets. After an error, as for open(), the previous ones remain.
  Result<void> set_targets(const std::vector<std::string>& targets);
  void ask_targets();
  /// Pings the addresses that the other node should have. They are resource parameters; invalid ones are skipped.
  void ask_peer_at(const std::vector<std::string>& addresses);

 private:
  struct Family {
    ~Family() { events.release(); }
    net::EchoSocket socket;
    boost::asio::posix::stream_descriptor events;  // of the same descriptor
  };
  Pinger(std::uint64_t cookie, Log& log, OnAnswer on_answer)
      : cookie_(cookie), log_(log), on_answer_(std::move(on_answer)) {}
  Result<Family*> family_of(const net::Address& address);
  void ask(const std::string& address, bool of_peer);
  void listen(Family& family);

  boost::asio::io_context* context_ = nullptr;
  std::uint64_t cookie_;
  Log& log_;
  OnAnswer on_answer_;
  std::vector<std::string> targets_;
  std::unique_ptr<Family> four_, six_;
  std::uint16_t next_ = 0;
  std::string last_error_;  // of the last request to a target
};

}  // namespace systole::io
