// SPDX-License-Identifier: GPL-2.0-or-later
// The process that checks whether clients can reach the other nodes' databases. Replication uses a port of its own, so
// it continues when a firewall closes the clients' port. The resident helper starts it, and it ends with the helper.
#pragma once

#include <map>
#include <string>

#include "agents/kit/agent.hpp"
#include "agents/mysql/failover/sync_coordinator.hpp"
#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

/// The part of the resident helper.
class ClientPorts {
 public:
  /// The references must outlive this object.
  ClientPorts(agents::Call& call, const Settings& settings, std::string self);

  /// Starts the process unless it is running. `has_clients`: a client on another machine is connected here.
  void step(bool has_clients);
  /// Only other nodes can test this node's port. Their last result remains valid when they fail and this node takes
  /// over.
  void hear(std::map<std::string, Notice> notices);
  /// Returns the nodes whose port is closed, as in Notice::shut. A port that was never open from another node says
  /// nothing about clients: a firewall may let only them through.
  const std::string& closed() const { return closed_; }

 private:
  std::string read_closed() const;
  void note_own(bool closed);

  agents::Call& call_;
  const Settings& settings_;
  const std::string self_, own_mark_;  // the file exists while this node's port is closed
  std::string closed_;
};

}  // namespace systole::mysql
