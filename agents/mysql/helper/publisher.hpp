// SPDX-License-Identifier: GPL-2.0-or-later
// Publishes what the resident helper knows and only people need: events, and metrics for the status. Under
// other cluster managers than crmd, it does nothing.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include "agents/kit/agent.hpp"
#include "agents/mysql/policy/event_reporter.hpp"
#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/server/sampler.hpp"
#include "agents/mysql/server/settings.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "agents/mysql/workers/disk_check.hpp"

namespace systole::mysql {

class Publisher {
 public:
  /// Both must outlive this object.
  Publisher(agents::Call& call, Sampler& sampler) : call_(call), sampler_(sampler) {}

  /// Call this after each check of the server, when everything urgent is done.
  void step(const ServerView& seen, const Record& record, std::optional<Fault> fault);
  const Metrics& metrics() const { return metrics_; }

 private:
  void report_events(const EventReporter::Seen& seen);
  void note_copies(const std::string& copies);

  agents::Call& call_;
  Sampler& sampler_;
  std::optional<EventReporter> reporter_;  // from the server's first answer on
  std::string copies_;                     // see State::copies
  Metrics metrics_;
  Time next_metrics_{}, next_certificate_{};
};

// Selects the problem of the resident helper's server, and decides whether a disk that cannot be written requires
// another primary.

class FaultReporter {
 public:
  /// `shared` must outlive this object.
  FaultReporter(const ClusterManager& shared, const Settings& settings, std::string self, std::string resource);

  struct Seen {
    std::optional<Fault> replication = {};  // of this server, or of the one that is to be brought in sync
    std::string log = {};                   // the base name of the binary log
    Record record = {};
    bool leads = false;
  };
  /// Call this after each check of the server.
  void step(const Seen& seen);

  /// Returns whether the replica in sync should be promoted, because this server cannot write and that one can.
  /// nullopt: not known yet; what was published before stays valid, because a demotion for lack of space restarts the
  /// helper.
  std::optional<bool> gives_way() const { return gives_way_; }
  /// Returns the problem for the report.
  const std::optional<Fault>& shown() const { return shown_; }
  bool disk_hangs() const { return disk_.hangs(); }
  std::optional<Time> disk_fails_since() const { return disk_.hangs() ? disk_.asked_at() : disk_.failing_since(); }
  /// Returns whether the server's disk is nearly full.
  bool disk_is_scarce() const { return disk_.is_scarce(); }

 private:
  void notify(const std::optional<Fault>& fault, Time now);
  bool can_give_way(const Seen& seen) const;

  const ClusterManager& shared_;
  std::string self_, resource_;
  DiskCheck disk_;
  std::optional<bool> gives_way_;
  std::optional<Fault> present_, shown_;
  Time since_{}, next_change_{}, next_question_{};
};

}  // namespace systole::mysql
