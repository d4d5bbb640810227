// SPDX-License-Identifier: GPL-2.0-or-later
// cluster.conf lists the nodes, their addresses, and the times for detecting failures. Its syntax is that of
// corosync.conf(5), limited to what Systole needs:
//
//   totem    { version: 2  cluster_name: NAME  keepalive: MS  deadtime: MS (or token: MS)  initdead: MS  port: 5407
//              key_file: /etc/systole/authkey  lease: MS  guard: MS  takeover_delay: MS
//              transport: udpu  interface { linknumber: 0  interface: eth1  port: 5408 }
//              transport: multicast  interface { …  mcastaddr: 239.192.7.1 (or broadcast: yes)  mcastport: 5408 } }
//   nodelist { node { nodeid: 1  name: alpha  ring0_addr: 192.0.2.1  ring1_addr: 198.51.100.1  witness: no } … }
//   quorum   { mode: majority|witness|ping|none (two_node: 1 is mode none)  ping_target: ADDR, ADDR …
//              wait_for_all: 0  provider: corosync_votequorum  expected_votes: N }
//   guardian { watchdog_device: /dev/watchdog  watchdog_timeout: SECONDS  watchdog_fencing: yes }
//   logging  { to_syslog: yes  syslog_facility: daemon  to_logfile: no  logfile: PATH  to_stderr: yes  debug: off }
//
// Unlike in corosync, two_node does not enable wait_for_all: a node that is alone after power-on starts resources after
// initdead, unless it is configured to wait.
//
// Unknown words are rejected, with their line and the known words: silently ignoring a setting is worse than not
// starting. Reading is a pure function of the text.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::config {

inline constexpr std::string_view default_cluster_conf = "/etc/systole/cluster.conf";
/// Corosync uses 5404-5406 and Heartbeat 694. Both may run on the same machine during a migration.
inline constexpr std::uint16_t default_port = 5407;

enum class QuorumMode {
  majority,  // a leader needs more than half of the nodes; a witness counts as one
  ping,      // two nodes: the remaining one leads if one of ping_targets answers it
  none,      // two nodes: the remaining one leads
};
/// Returns the mode as it is written in cluster.conf.
std::string_view name_of(QuorumMode mode);

struct LinkConf {
  std::string interface;   // for SO_BINDTODEVICE; "" leaves the choice to the kernel's routes
  std::uint16_t port = 0;  // never 0 after parsing
  /// A multicast address or "broadcast", so that the whole network receives each packet. With "", packets go only to
  /// their receiver.
  std::string group{};
  bool operator==(const LinkConf&) const = default;
};

struct NodeConf {
  NodeId id;
  std::string name;
  std::vector<std::string> addresses;  // IP literals, one for each link
  bool witness = false;                // votes and stores the configuration, but runs no resources
  int line = 0;                        // where its section begins
  bool operator==(const NodeConf&) const = default;
};

struct LoggingConf {
  bool to_syslog = true, to_logfile = false, to_stderr = false, debug = false;
  std::string logfile = "/var/log/systole.log";
  std::string facility = "daemon";
  bool operator==(const LoggingConf&) const = default;
};

struct GuardianConf {
  std::string watchdog_device;               // "" disables the watchdog
  std::optional<Duration> watchdog_timeout;  // nullopt: see watchdog_timeout(); only set with a device
  bool watchdog_fencing = false;             // the end of the lease always resets a machine with active resources
  bool operator==(const GuardianConf&) const = default;
};

struct ClusterConf {
  std::string cluster_name;
  /// The default for keepalive is 200 ms, or a fifth of deadtime if that is shorter.
  Duration keepalive = 200ms, deadtime = 1s, initdead = 10s;
  /// How long a node may keep its resources after the last proof of its membership (lease), how late timers may fire
  /// (guard), and how much longer than deadtime the other nodes wait. nullopt (for the lease also "0" in the file)
  /// means that the value is computed from the other times.
  std::optional<Duration> lease, guard, takeover_delay;
  std::string key_file;
  std::vector<LinkConf> links;  // as many as each node has addresses
  std::vector<NodeConf> nodes;
  /// The effective mode: a single node, which others have yet to join, always has mode majority.
  QuorumMode mode = QuorumMode::majority;
  bool fences = false;  // 'mode: fencing': mode none, but nothing is taken over from a node until it is fenced
  std::vector<std::string> ping_targets;  // IP literals; at least one if the file says mode ping, otherwise none
  bool wait_for_all = false;              // after a start, run no resources before all nodes were seen once
  GuardianConf guardian;
  LoggingConf logging;

  bool has_witness() const;
  bool operator==(const ClusterConf&) const = default;
};

/// Returns the path of the key file if the configuration names none.
std::string key_file_beside(std::string_view cluster_conf);

/// Parses cluster.conf. `file` is only for error messages, which have the form "FILE:LINE: what is wrong, and what is
/// valid".
Result<ClusterConf> parse_cluster_conf(std::string_view text, std::string_view file);

/// Reads and parses cluster.conf. Returns Errc::not_found if the file does not exist.
Result<ClusterConf> read_cluster_conf(const std::string& path);

/// Returns the index of the local node in `nodes`. It is found by the given name, or else by the host name (the whole
/// name or the part before the first dot), or else by a local address. The error lists the names of the nodes.
Result<std::size_t> find_self(const ClusterConf& conf, std::string_view given, std::string_view host_name,
                              const std::vector<std::string>& local_addresses);

}  // namespace systole::config
