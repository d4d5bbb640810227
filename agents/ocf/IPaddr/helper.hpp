// SPDX-License-Identifier: GPL-2.0-or-later
// The resident helper as a process, and its loop, which passes the kernel's events to resident.hpp.
#pragma once

#include <optional>
#include <string>
#include <vector>
#include "agents/kit/agent.hpp"
#include "agents/ocf/IPaddr/link_socket.hpp"
#include "agents/ocf/IPaddr/resident.hpp"
#include "common/base/handles.hpp"
#include "common/base/result.hpp"
#include "common/net/netlink.hpp"

namespace systole::agents::ipaddr {

// NetworkNamespace lets this process work in a named network namespace (ip-netns(8)), and leave it for a while: the
// cluster manager's sockets are in the namespace where the agent was called.

class NetworkNamespace {
 public:
  /// An empty name changes nothing. Errc::not_found: there is no such namespace.
  static Result<NetworkNamespace> enter(const std::string& name);
  NetworkNamespace(NetworkNamespace&&) = default;
  NetworkNamespace& operator=(NetworkNamespace&&) = default;
  /// Returns to the original namespace, so that the next object does not take this one for the original.
  ~NetworkNamespace() { step_out(); }
  /// Leave the namespace and enter it again. Both do nothing if the name was empty.
  void step_out() const;
  void step_in() const;

 private:
  NetworkNamespace() = default;
  Fd home_, inside_;
};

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
Result<Observation> observe(const Options& options, bool probe, Time deadline);

/// Returns the address, and the network namespace if there is one. Together they identify the resource.
std::string place_name(const Options& options);

/// Starts the helper, after ending an older one. `begin` is when the first of the `announcements`, at 0, was made.
Result<void> launch_helper(const Place& at, std::vector<Duration> announcements, Time begin);
Result<void> end_helper(const Place& at);
/// Reports whether the helper was launched under another cluster manager than the one that calls now.
bool has_helper_of_other_manager(const Place& at);
/// Returns what the helper has written last; nullopt if it is not running.
std::optional<ResidentState> helper_state(const Place& at);

/// Announces the address to everyone, and to each known neighbour separately, because some ignore broadcasts.
Result<void> announce_once(LinkSocket& link, net::Netlink& route, const Interface& nic, IpFamily family);

}  // namespace systole::agents::ipaddr
