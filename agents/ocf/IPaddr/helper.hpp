// SPDX-License-Identifier: GPL-2.0-or-later
// The resident helper as a process, and its loop, which passes the kernel's events to resident.hpp.
#pragma once

#include <optional>
#include <vector>

#include "agents/kit/agent.hpp"
#include "agents/ocf/IPaddr/link_socket.hpp"
#include "agents/ocf/IPaddr/namespace.hpp"
#include "agents/ocf/IPaddr/resident.hpp"
#include "agents/ocf/IPaddr/rtnl.hpp"

namespace systole::agents::ipaddr {

/// The context of one call.
struct Place {
  Call& call;
  const Options& options;
  const NetworkNamespace& net;
};

/// The facts that monitor uses, and its verdict.
struct Observation {
  Facts facts;
  Verdict verdict;
};
Result<Observation> look(const Options& options, bool probe, Time deadline);

/// Returns the address, and the network namespace if there is one. Together they identify the resource.
std::string place_name(const Options& options);

/// Starts the helper, after ending an older one. `begin` is when the first of the `announcements`, at 0, was made.
Result<void> launch_helper(const Place& at, std::vector<Duration> announcements, Time begin);
Result<void> end_helper(const Place& at);
/// Reports whether the helper was launched under another cluster manager than the one that calls now.
bool has_helper_of_other_manager(const Place& at);
/// Returns what the helper has written last; nullopt if it is not running.
std::optional<ResidentState> helper_state(const Place& at);
std::string helper_state_file(const Place& at);

/// Announces the address to everyone, and to each known neighbour separately, because some ignore broadcasts.
Result<void> announce_once(LinkSocket& link, Netlink& route, const Interface& nic, IpFamily family);

}  // namespace systole::agents::ipaddr
