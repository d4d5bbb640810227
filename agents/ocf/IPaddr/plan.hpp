// SPDX-License-Identifier: GPL-2.0-or-later
// The decisions of the agent, as pure functions. The exit codes are those of ocf:heartbeat:IPaddr2, which users know.
#pragma once

#include <string>
#include <vector>

#include "agents/ocf/IPaddr/options.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::agents::ipaddr {

/// The interface for the address, and the entry to add.
struct Placement {
  Interface nic;
  Address address;
};

/// Selects the interface by `nic`, or else the one with the address, or else by the longest matching route. The prefix
/// is `cidr_netmask`, or that of the route or of the address. Errc::not_found: no such interface, or no route.
Result<Placement> place(const Options& options, const Facts& facts);

/// Returns the address's entries that the agent manages: those on `nic`, or else on all but loopback interfaces. An
/// interface keeps its addresses when it is renamed, so a `nic` that does not exist counts as not given.
std::vector<Address> served(const Options& options, const Facts& facts);

struct Verdict {
  OcfCode code = OcfCode::ok;
  std::string why;
  bool operator==(const Verdict&) const = default;
};

/// Returns the entries of the address on loopback interfaces, where lvs_support keeps it while it is stopped.
std::vector<Address> kept_on_loopback(const Options& options, const Facts& facts);

/// Returns the result of monitor. 0: in use. 7: missing or, except in a probe, without link. 1: wrong label, another
/// machine has it (IPv6's own detection) or, except in a probe, the interface is gone.
Verdict judge_monitor(const Options& options, const Facts& facts, bool probe);

enum class StartStep {
  refuse,    // the verdict says why
  wait,      // the interface or its network is missing, as for a moment in a restart of the network
  announce,  // the address is there: only announce it again
  replace,   // the address is there, but with another label or after a failed detection: remove it, then add it
  add,
};
struct StartPlan {
  StartStep step = StartStep::refuse;
  Verdict verdict;
  Placement placement;
};
StartPlan plan_start(const Options& options, const Facts& facts);

/// Returns the secondary addresses in the network of `gone` that the kernel removes together with it.
std::vector<Address> taken_along(const Address& gone, const Facts& facts);

/// Returns when to announce, from the start on; the first time is 0. Default: 0, 50, 150 and 500 ms, 1 s, 5 s, and then
/// every 5 s. The first ones follow quickly, because a switch may drop packets while it learns the new port.
std::vector<Duration> announcement_times(const Options& options);

}  // namespace systole::agents::ipaddr
