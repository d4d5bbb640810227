// SPDX-License-Identifier: GPL-2.0-or-later
// Finds readers of the primary's binary log that may acknowledge commits in place of the cluster's replica. The server
// accepts an acknowledgement from every reader that asked for semi-sync, and says only how many those are. But a
// connection keeps its kind for as long as it exists, so successive samples show which ones cannot be among them. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace systole::mysql {

/// A connection that reads the binary log.
struct Reader {
  std::uint64_t id = 0;
  std::string host = {};
  bool from_node = false;  // it comes from a node of the cluster, with the cluster's replication account
};

class Acknowledgers {
 public:
  struct Verdict {
    bool proven = true;                       // at most one reader acknowledges, and it comes from a node
    std::vector<std::string> outsiders = {};  // if one from outside certainly does: the hosts that it may be
  };
  /// `clients` is the number of readers that acknowledge.
  Verdict sample(unsigned clients, const std::vector<Reader>& readers);
  /// Notes that the one acknowledging reader of the last sample was shown to be the cluster's replica.
  void vouch();

 private:
  std::vector<Reader> readers_;     // of the last sample
  std::set<std::uint64_t> silent_;  // these do not acknowledge
  std::set<std::uint64_t> ours_;    // one of these is the cluster's replica, and acknowledges
};

}  // namespace systole::mysql
