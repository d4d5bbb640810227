// SPDX-License-Identifier: GPL-2.0-or-later
// The joiner's side of a copy. A replica that cannot follow gets a new copy this way (reseed.hpp), and a node that
// joins its first one (first_copy.cpp).
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "agents/kit/agent.hpp"
#include "agents/mysql/copy/copy.hpp"
#include "agents/mysql/copy/copy_channel.hpp"
#include "agents/mysql/copy/copy_stream.hpp"
#include "agents/mysql/server/replication.hpp"
#include "common/log/log.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// Where a copy comes from, and how the two nodes communicate.
struct CopySource {
  std::string donor;                               // the node's name
  Duration timeout;                                // how long the donor may take to answer
  PrimaryAddress primary;                          // the donor's server
  std::string address;                             // of this node, where it listens for the copy
  unsigned port = 0;                               // 0: any free port
  std::function<void(const std::string&)> notify;  // reports the current step
  std::function<void()> begins = [] {};            // is called when the donor sends, and there is room for the copy
  std::function<Result<void>(const std::string&)> publish;    // publishes the request; "" withdraws it
  std::function<Result<std::vector<std::string>>()> answers;  // returns the answers that donors have published
  bool may_lack_rows = false;                                 // of the tables that MySQL does not clone
  /// Lets only the nodes connect to the socket.
  std::function<Result<void>(const Fd&)> filter = [](const Fd&) { return Result<void>(); };
};

/// Returns a source whose nodes communicate through the cluster. `call` must outlive it.
CopySource source_in_cluster(const agents::Call& call, const Settings& settings, std::string donor,
                             PrimaryAddress primary, std::string address,
                             std::function<void(const std::string&)> notify);

class Joiner {
 public:
  /// `series` is the version of the server that will use the copy, such as "10.11".
  Joiner(const Settings& settings, const CopySource& source, std::string series, Log& log)
      : settings_(settings), from_(source), series_(std::move(series)), log_(log) {}

  /// Returns when a complete copy is on the disk, in database_in(workspace). It knows where replication continues, and
  /// is not promoted before it has caught up. Errc::refused: an administrator must act first (disk space, version);
  /// after other errors, try again.
  Result<void> fetch(const std::string& workspace, Deadline deadline) const;
  /// The step of fetch() that requests and receives the files of mariadb-backup.
  Result<void> receive(const std::string& folder, Deadline deadline) const;

 private:
  Result<void> admits(const CopyHead& head, const std::string& folder) const;
  Result<net::PresharedKey> agree_with_donor(const EphemeralKey& half, Deadline deadline) const;
  Result<CopyPosition> locate(const Coordinates& place, Deadline deadline) const;
  void report_progress(std::uint64_t bytes, std::uint64_t all, Time begin) const;

  const Settings& settings_;
  const CopySource& from_;
  std::string series_;
  Log& log_;
};

}  // namespace systole::mysql
