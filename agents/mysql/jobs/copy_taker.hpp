// SPDX-License-Identifier: GPL-2.0-or-later
// The receiving side of a copy. It requests another node's database, writes it to a folder, and prepares it for a
// server. This is how a replica that cannot follow gets a new copy (reseed.hpp), and how a node that joins gets its
// first one (first_copy.cpp).
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "agents/mysql/jobs/copy_channel.hpp"
#include "agents/mysql/jobs/copy_stream.hpp"
#include "agents/mysql/server/replication.hpp"
#include "common/log/log.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// Where a copy comes from, and how the two nodes communicate.
struct CopySource {
  std::string donor;                               // the donor: the node's name, or its server's address
  Duration timeout;                                // how long the donor may take to answer
  PrimaryAddress primary;                          // the donor's server
  std::string address;                             // of this node, where it listens for the copy
  unsigned port = 0;                               // 0: any free port
  std::function<void(const std::string&)> notify;  // reports the current step
  std::function<void()> begins = [] {};            // is called when the donor sends, and there is room for the copy
  std::function<Result<void>(const std::string&)> publish;  // publishes the request; "" withdraws it
  std::function<std::vector<std::string>()> answers;        // returns the answers that donors have published
};

struct Copied {
  std::uint64_t bytes = 0;
  GtidList position = {};  // of the donor's server, when the copy was made
};

/// Returns Errc::refused if a copy of this size does not fit into the folder.
Result<void> check_room(std::uint64_t bytes, const std::string& folder);

class CopyTaker {
 public:
  /// `series` is the version of the server that will use the copy, such as "10.11".
  CopyTaker(const Settings& settings, const CopySource& source, std::string series, Log& log)
      : settings_(settings), from_(source), series_(std::move(series)), log_(log) {}

  /// Receives a copy into `folder`, which must exist and belong to the server's user. After an error, it may contain
  /// part of a copy. Errc::refused: an administrator must act first (disk space, version); after other errors, try
  /// again.
  Result<Copied> take_into(const std::string& folder, Deadline deadline);

 private:
  Result<void> admits(const CopyHead& head, const std::string& folder) const;
  Result<net::PresharedKey> agree_with_donor(const KeyHalf& half, Deadline deadline) const;
  Result<std::uint64_t> take(const std::string& folder, Deadline deadline);
  Result<GtidList> finish(const std::string& folder, Deadline deadline);
  void report_progress(std::uint64_t bytes, std::uint64_t all, Time begin) const;

  const Settings& settings_;
  const CopySource& from_;
  std::string series_;
  Log& log_;
};

/// Notes in the copy where its server continues replication, and that it must not be promoted before it has caught up.
/// `known` is the binary log state of the donor's server. It tells which server wrote the older transactions; without
/// it, this database cannot be compared with others later.
Result<void> mark_copy(const Settings& settings, const std::string& folder, const GtidList& position,
                       const std::optional<GtidList>& known);

}  // namespace systole::mysql
