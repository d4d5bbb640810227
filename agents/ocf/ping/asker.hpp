// SPDX-License-Identifier: GPL-2.0-or-later
// Pings several hosts at the same time, over one socket for each family. Each attempt begins with a request to every
// host that has not answered. The socket is raw only if net.ipv4.ping_group_range allows no unprivileged one.
#pragma once

#include <string>
#include <vector>

#include "agents/ocf/ping/address.hpp"
#include "agents/ocf/ping/options.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::agents::ping {

struct Answer {
  bool came = false;
  Duration round_trip{};
  std::string why;  // the reason, if there was no answer
};

struct Manner {
  int attempts = 3;
  Duration wait = 2s;  // for each attempt, including the last one
  Options options;
};

/// Returns an answer for each host, in order. A host whose address is an Error is not pinged, and counts as silent.
/// Takes attempts × wait at most. Errc::permission: this process is not allowed to open sockets for ICMP.
Result<std::vector<Answer>> ask(const std::vector<Result<Address>>& hosts, const Manner& manner);

}  // namespace systole::agents::ping
