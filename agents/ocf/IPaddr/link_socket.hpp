// SPDX-License-Identifier: GPL-2.0-or-later
// LinkSocket is a raw socket (packet(7)) on one interface that announces an address, sends probes for other owners, and
// receives what other machines say about the address. A filter in the kernel drops everything else.
#pragma once

#include <optional>
#include <vector>

#include "agents/ocf/IPaddr/frames.hpp"
#include "common/base/handles.hpp"
#include "common/base/result.hpp"

namespace systole::agents::ipaddr {

class LinkSocket {
 public:
  /// `own`: this machine's hardware addresses, not to count as another owner.
  static Result<LinkSocket> open(const Interface& nic, const Ip& ip, std::vector<Mac> own);

  int fd() const { return socket_.get(); }
  /// Announces the address to everyone, in each form of its family.
  Result<void> announce();
  /// Announces the address to each of these neighbours separately.
  Result<void> announce_to(const std::vector<Neighbour>& neighbours);
  Result<void> probe();
  /// Answers the probe of another machine.
  Result<void> answer(const Mac& prober);
  /// Returns the next claim of another machine; nullopt if none is waiting.
  std::optional<Claim> hear();

 private:
  LinkSocket(Fd socket, const Interface& nic, const Ip& ip, std::vector<Mac> own)
      : socket_(std::move(socket)), nic_(nic), ip_(ip), own_(std::move(own)) {}
  Result<void> send(const Frame& frame);

  Fd socket_;
  Interface nic_;
  Ip ip_;
  std::vector<Mac> own_;
};

std::vector<Mac> own_macs(const Facts& facts);

}  // namespace systole::agents::ipaddr
