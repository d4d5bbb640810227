// SPDX-License-Identifier: GPL-2.0-or-later
// Pings several hosts at the same time, over one socket for each family. Each attempt begins with a request to every
// host that has not answered. The socket is raw only if net.ipv4.ping_group_range allows no unprivileged one.
#pragma once

#include <optional>
#include <string>
#include <vector>
#include "agents/ocf/ping/options.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/net/address.hpp"
#include "common/os/process.hpp"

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
Result<std::vector<Answer>> ask(const std::vector<Result<net::Address>>& hosts, const Manner& manner);

// Resolves host names. The resolver may block for any time if a DNS server is dead, and a program without shared
// libraries cannot load the machine's resolver modules. Therefore this runs getent(1) for each name, all at the same
// time, and kills those that have not answered by the deadline.

/// Returns a result for each host, in order. `only` selects a family for names that have addresses of both.
std::vector<Result<net::Address>> addresses_of(const std::vector<std::string>& hosts, std::optional<IpFamily> only,
                                               const Environment& env, Time deadline);

/// Returns the first address in the output of getent, "ADDRESS STREAM NAME …"; nullopt if there is none.
std::optional<net::Address> first_address(std::string_view lines);

}  // namespace systole::agents::ping
