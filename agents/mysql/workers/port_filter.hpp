// SPDX-License-Identifier: GPL-2.0-or-later
// Lets only the cluster's nodes connect to the ports for replicas and for copies. A node is known by the address of its
// database. If its routes give its connections another source address, it adds that to a permanent node attribute.
#pragma once

#include <string>
#include <vector>

#include "agents/kit/agent.hpp"
#include "common/os/worker.hpp"

namespace systole::mysql {

inline std::string sources_attribute(const std::string& resource) {
  return resource + "_source_IPs";
}

/// Lets these nodes know the addresses from which this node connects to them.
Result<void> announce_sources(const agents::Call& call, const std::vector<std::string>& peers);
/// Filters the socket. `peer` must be able to connect: if its address is unknown, all are admitted, with an error.
Result<void> admit_nodes(const agents::Call& call, const Fd& listener, const std::string& peer);

/// Does both for a server's port: when the peers change, when a caller was refused, and once a minute.
class PortFilter {
 public:
  PortFilter(const agents::Call& call, pid_t server, unsigned port) : call_(call), server_(server), port_(port) {}
  /// `peers` are the nodes that run this database. `is_cut_off`: this replica cannot reach its primary.
  void step(const std::vector<std::string>& peers, bool is_cut_off);
  /// Returns a clause if several attempts have failed, and otherwise "".
  std::string lasting_failure() const { return failures_ < 15 ? "" : failure_; }

 private:
  const agents::Call& call_;
  const pid_t server_;
  const unsigned port_;
  Worker worker_{1min};
  std::vector<std::string> peers_, listeners_;  // the numbers of the server's descriptors
  std::uint32_t dropped_ = 0;
  Time not_before_{}, due_{};
  unsigned failures_ = 0;
  std::string failure_;
};

}  // namespace systole::mysql
