// SPDX-License-Identifier: GPL-2.0-or-later
// Tells the cluster's own replicas from other readers of the primary's binary log, by their addresses. If it takes a
// replica for an outsider, that one only has to be brought in sync again after each reconnect.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "agents/mysql/failover/acknowledgers.hpp"
#include "agents/ocf/mysql/cluster.hpp"

namespace systole::mysql {

class NodeReaders {
 public:
  /// `cluster` must outlive this object.
  explicit NodeReaders(Cluster& cluster) : cluster_(cluster) {}

  /// Clears `from_node` of the readers that come from none of the nodes. It looks addresses up only for a new host, or
  /// for a new connection of an unknown one.
  void check(std::vector<Reader>& readers, const std::vector<std::string>& members, const std::string& in_sync);

 private:
  bool is_node(const std::string& host, std::vector<std::string> nodes);

  Cluster& cluster_;
  std::vector<std::string> hosts_;                  // known to be nodes
  std::map<std::uint64_t, std::size_t> outsiders_;  // by connection: with how many nodes it was compared
};

}  // namespace systole::mysql
