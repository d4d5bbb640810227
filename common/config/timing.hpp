// SPDX-License-Identifier: GPL-2.0-or-later
// Computes how long a node may keep its resources without contact to its peers, from cluster.conf and the properties of
// this machine:
//
//   lease + guard + teardown (+ watchdog) ≤ 98 % of (deadtime + takeover_delay)
//
//   lease           begins with a packet that the nodes that grant the lease have received
//   guard           how late the guardian's timer may fire
//   teardown          the time that the guardian needs for the teardown: dropping addresses and killing processes
//   keepalive       mode ping only: how much later than the peer the target may have heard this node
//   takeover_delay  how much longer than deadtime the other nodes wait
//
// The left side concerns only this node. The right side must be the same on all nodes: therefore takeover_delay depends
// only on cluster.conf, and a node whose timers are less precise than assumed gets a shorter lease.
#pragma once

#include <string>

#include "common/base/result.hpp"
#include "common/config/cluster_conf.hpp"

namespace systole::config {

/// How late timers may fire under load, with and without real-time priority.
inline constexpr Duration guard_realtime = 20ms, guard_without = 100ms;
/// Twice the longest time measured for dropping addresses and killing a cgroup on a busy machine.
inline constexpr Duration teardown_time = 20ms;

/// Used if cluster.conf names a watchdog device, but no watchdog_timeout.
inline constexpr Duration watchdog_timeout_default = 5s;

struct Timing {
  Duration takeover_delay{}, lease{}, guard{}, teardown{}, watchdog{};
  Duration lost_after{};     // deadtime + takeover_delay
  bool keeps_order = false;  // whether the inequality holds

  Duration stopped_after() const { return lease + guard + teardown + watchdog; }
};

/// Fails if the configured lease violates the inequality, or if too little time is left to renew one.
Result<Timing> timing_of(const ClusterConf& conf, bool realtime);

/// Returns 0 if there is no watchdog.
Duration watchdog_timeout(const ClusterConf& conf);

/// "lease 940ms + guard 20ms + teardown 20ms ≤ 98 % of (deadtime 1s + takeover_delay 0ms) = 980ms".
std::string inequality(const ClusterConf& conf, const Timing& timing);

/// "majority", "witness", "fencing", "ping" or "none", as users know it.
std::string mode_of(const ClusterConf& conf);
std::string guarantee_of(const ClusterConf& conf);

}  // namespace systole::config
