// SPDX-License-Identifier: GPL-2.0-or-later
// The agent's parameters as typed values. They are checked as far as possible without looking at the machine.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agents/kit/table.hpp"
#include "agents/kit/values.hpp"
#include "agents/ocf/IPaddr/facts.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::agents::ipaddr {

extern const About about;

enum class ConflictCheck {
  after,   // add the address and announce it; another owner is detected while the address is in use
  before,  // ask first, and add the address if no machine answers
  off,
};

struct Options {
  Ip ip;                                 // for unique_clone_address: the given address plus the clone's number
  std::string nic;                       // empty: according to the routes
  std::optional<int> prefix;             // none: that of the route or of the interface
  std::optional<std::string> broadcast;  // "+": all host bits set; "-": none set; or an address. None: "+"
  std::optional<int> proto;              // only routes of this origin (RTPROT_*) decide about interface and prefix
  std::string iflabel;
  bool noprefixroute = false;
  std::uint32_t preferred_lft = forever;
  bool optimistic = false;
  bool check_link = true, check_reachable = true;
  ConflictCheck conflict_check = ConflictCheck::after;
  bool report_faults = true;
  Duration drain_timeout{};
  bool tickle_all_ports = false;
  int arp_count = 6;
  Duration arp_interval{};  // 0: the default schedule
  bool arp_bg = true;
  int arp_count_refresh = 0;
  bool lvs = false;                          // keep the address on the loopback interface while it is stopped
  std::optional<std::uint32_t> addrlabel{};  // for lvs with IPv6
  bool flush_routes = false;
  std::string network_namespace;
  std::string start_script, stop_script;
};

/// Converts the values. An Error names the parameter that is wrong on every machine.
Result<Options> options_from(const Values& values, const Meta& meta);

/// Does the same for stop, which must not fail because of values that start rejects: a manager would fence the node.
/// Invalid values are left out and described in `faults`. Returns nullopt if nothing can have been started.
std::optional<Options> options_for_stop(const Values& values, const Meta& meta, std::vector<std::string>& faults);

/// Returns INTERFACE:LABEL, or only the interface if there is no label; empty for IPv6.
std::string label_of(const Options& options, const std::string& nic);
inline constexpr std::size_t label_bytes_max = 15;  // IFNAMSIZ without the NUL at the end

}  // namespace systole::agents::ipaddr
