// SPDX-License-Identifier: GPL-2.0-or-later
// Writes per second, disk space and lag, for the page. Each node measures its own databases and publishes the result as
// a private node attribute, so that the page of every node shows all of them. No decision depends on these values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "agents/mysql/binlog/history.hpp"
#include "common/base/time.hpp"
#include "common/client/daemon_link.hpp"
#include "health/failure_impact.hpp"

namespace systole::web {

/// The sizes are those of `df`, without the blocks that are reserved for root.
struct DiskSpace {
  std::uint64_t free_bytes = 0, size_bytes = 0;
};

/// Values that could not be measured are absent.
struct Load {
  std::optional<double> writes_per_s = {};  // only of a primary
  std::optional<DiskSpace> disk = {};       // of the file system with the data
};

/// The key is the resource and the node.
using Loads = std::map<std::pair<std::string, std::string>, Load>;

void publish_load(DaemonLink& daemon, const std::string& resource, const Load& load, std::int64_t now_s);
/// Omits values that are older than half a minute, and all if this node has no leader and so gets no new ones.
Loads read_loads(DaemonLink& daemon, const health::Situation& now);

/// A replica that receives nothing reports no lag, although it may be far behind. That gives nullopt.
std::optional<std::int64_t> known_lag_s(const mysql::Report& report);

/// Counts the transactions that a primary has logged between two samples.
class WriteMeter {
 public:
  /// `position` is nullopt if the server does not answer or is not the primary. The rate needs two positions in a row.
  std::optional<double> sample(Time now, std::optional<mysql::History> position);

 private:
  std::optional<mysql::History> position_;
  Time sampled_{};
};

/// Measures and publishes every few seconds, until the process is ended. It needs root's rights for the database's
/// account, and so must have no connection to the web server.
[[noreturn]] void measure_loads();

}  // namespace systole::web
