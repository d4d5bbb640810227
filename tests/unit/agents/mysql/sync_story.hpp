// SPDX-License-Identifier: GPL-2.0-or-later
// Feeds the resident helper of a database with events, for the tests of its decisions.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>

#include "agents/mysql/protocol/sync_coordinator.hpp"

namespace systole::mysql::test {

using Effects = std::vector<SyncEffect>;

template <class T>
const T* find(const Effects& effects) {
  for (const SyncEffect& effect : effects)
    if (const T* const found = std::get_if<T>(&effect)) return found;
  return nullptr;
}

template <class T>
std::ptrdiff_t index_of(const Effects& effects) {
  const auto found = std::ranges::find_if(effects, [](const SyncEffect& e) { return std::holds_alternative<T>(e); });
  return found == effects.end() ? -1 : found - effects.begin();
}

/// The helper on n1, with a simulated clock and a cluster of n1 and n2.
class Story : public ::testing::Test {
 protected:
  void begin(const char* record, Durability durability = Durability::lossless, bool majority = true,
             unsigned instances = 2) {
    own_ = parse_record(record).value();
    cluster_.shared = own_;
    cluster_.own = own_;
    cluster_.members = cluster_.seen = {"n1", "n2"};
    cluster_.majority = majority;
    coordinator_.emplace(SyncRules{.self = "n1", .durability = durability, .instances = instances}, own_, now_);
  }

  Effects notify(const SyncEvent& event) { return coordinator_->step(now_, event); }
  /// Advances the clock, reports the state of the server, and reports that of the cluster if the helper asks for it.
  Effects look(Duration later = 100ms) {
    now_ += later;
    Effects out = notify(server_);
    if (find<ReadCluster>(out) != nullptr)
      for (SyncEffect& more : notify(cluster_)) out.push_back(std::move(more));
    return out;
  }

  void make_primary() {
    server_ = {.alive = true, .answers = true, .writable = true, .source_on = !own_.in_sync.empty()};
    look();
    look();
  }
  void make_replica(bool streams = true) {
    server_ = {.alive = true, .answers = true, .streams = streams, .acknowledges = true};
    server_.flushes = true;
  }
  void replica_streams(std::uint64_t epoch) {
    cluster_.reports["n2"] = {.kind = Report::Kind::replica,
                              .streams = true,
                              .epoch = epoch,
                              .sequence = cluster_.shared ? cluster_.shared->sequence : 0};
  }
  /// Completes a write: from now on, the cluster has this record.
  Effects written(const WriteRecord& write) {
    cluster_.shared = write.wanted;
    return notify(WriteEnded{.wanted = write.wanted, .outcome = Outcome::done});
  }

  Time now_{1h};
  Record own_;
  ServerView server_;
  ClusterView cluster_;
  std::optional<SyncCoordinator> coordinator_;
};

}  // namespace systole::mysql::test
