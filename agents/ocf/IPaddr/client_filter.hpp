// SPDX-License-Identifier: GPL-2.0-or-later
// The packet filter's rules for an address that is about to stop. They end with this object, and also if this process
// is killed, which needs Linux 5.12. `nft list ruleset` shows them in the table systole_stop_PID.
#pragma once

#include <cstdint>
#include <optional>

#include "common/base/handles.hpp"
#include "common/net/address.hpp"
#include "common/net/netlink.hpp"

namespace systole::agents::ipaddr {

class ClientFilter {
 public:
  /// Makes the kernel ignore requests for new TCP connections to `ip`. The clients repeat their request, which then
  /// reaches the next owner.
  static Result<ClientFilter> hold_new_connections(const Ip& ip);

  // A refused packet is answered with a reset, and the server never sees it. Answers of the server still pass.
  /// Refuses the ping of the MySQL protocol at this port, in clear text and with TLS 1.3.
  Result<void> refuse_pings(std::uint16_t port);
  /// The server's end of such a connection stays open, with its locks, until the caller resets it.
  Result<bool> has_refused_ping(std::uint16_t port, const net::Address& client, Time deadline);
  /// Lets a COMMIT pass that is recognized in the same way, and refuses all later data of its connection.
  Result<void> refuse_data_after_commit(std::uint16_t port);
  /// Refuses all further data at this port, from one client or from all.
  Result<void> refuse_data(std::uint16_t port, const std::optional<net::Address>& client = {});

 private:
  explicit ClientFilter(const Ip& ip) : ip_(ip) {}

  Ip ip_;
  Fd socket_;
  Result<net::Netlink> questions_ = Error{};
};

}  // namespace systole::agents::ipaddr
