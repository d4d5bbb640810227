// SPDX-License-Identifier: GPL-2.0-or-later
// Reads ha.cf as Heartbeat 3.0.6 does: blanks, tabs and commas separate words, "#" begins a comment anywhere in a line,
// and words may have any indentation. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/time.hpp"

namespace systole::tools {

struct HaDirective {
  int line = 0;
  std::string word;
  std::vector<std::string> values;
};

/// A path for heartbeats.
struct HaMedium {
  enum class Kind { broadcast, multicast, unicast, serial } kind{};
  std::string device;   // a network interface, or a serial port
  std::string address;  // unicast: the address of a node; multicast: the group; otherwise ""
  std::uint16_t port = 694;
};

struct HaCf {
  std::vector<HaDirective> directives;  // all of them, in order
  std::vector<std::string> nodes;       // in alphabetical order
  Duration keepalive = 1s, deadtime = 30s;
  std::optional<Duration> initdead, deadping;
  std::vector<HaMedium> media;
  std::vector<std::string> ping_targets;
  bool ipfail = false;        // resources move to the node that reaches more ping targets
  bool auto_failback = true;  // "legacy", which is the default, returns resources, too
  bool managed_by_pacemaker = false;
  std::string watchdog;  // the device; "": none
  std::string logfile, syslog_facility;
  std::string cluster_name = "linux-ha";
  std::vector<std::string> faults;  // "ha.cf:4: what is wrong"
};
HaCf parse_ha_cf(std::string_view text);

/// Says what this directive means for Systole, or why it has no effect there. Returns no secrets.
std::string meaning_of(const HaDirective& directive, const HaCf& conf, bool keeps_times);

/// Returns whether the directive, respawn or failfast, runs the program of this name.
bool is_program(const HaDirective& directive, std::string_view name);

/// Returns the directive as a text, without the passwords of fencing devices.
std::string text_of(const HaDirective& directive);

}  // namespace systole::tools
