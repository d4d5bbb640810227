// SPDX-License-Identifier: GPL-2.0-or-later
// A pool takes each connection that becomes free, so it would keep the other node out for ever. Once a server has been
// full, its clients get fewer connections until the replica is in sync, or until they no longer ask for more. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "agents/mysql/protocol/sync_events.hpp"

namespace systole::mysql {

/// Returns whether another node may have to log in to this server before there is a replica in sync.
bool awaits_other_node(const std::map<std::string, Report>& reports, const Record& record, const ServerView& seen);

class ClientLimit {
 public:
  struct Sample {
    bool is_awaited = false;   // another node needs a connection at the clients' port
    bool has_refused = false;  // recently, by max_connections or by this limit
    unsigned open = 0, connections_max = 0;
  };
  void step(Time now, const Sample& sample);

  /// Returns how many connections the clients may have; nullopt: all.
  std::optional<unsigned> share() const { return share_; }
  /// Returns whether the limit refused further clients at the last step.
  bool is_reached() const { return is_reached_; }
  /// Returns whether sessions beyond the share should be ended. No limit applies to a privileged account, so this is
  /// given up for a while if its sessions return.
  bool needs_room() const { return needs_room_; }
  void note_ended(std::size_t sessions) { ended_ += sessions; }

 private:
  std::optional<unsigned> share_;
  bool is_reached_ = false, needs_room_ = false;
  Time reached_at_{}, counted_since_{};
  std::size_t ended_ = 0;
};

}  // namespace systole::mysql
