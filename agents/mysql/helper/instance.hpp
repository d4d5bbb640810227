// SPDX-License-Identifier: GPL-2.0-or-later
// Connects the ports of the controller to this machine, for one action or for one background process.
#pragma once

#include <optional>
#include <string>

#include "agents/kit/agent.hpp"
#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/lifecycle/cluster.hpp"
#include "agents/mysql/lifecycle/sql_server.hpp"
#include "agents/mysql/protocol/operations.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "agents/mysql/store/own_copy.hpp"

namespace systole::mysql {

/// The port Manifest, as marks in the datadir.
class DatadirManifest : public Manifest {
 public:
  /// `settings` must outlive this object.
  explicit DatadirManifest(const Settings& settings) : settings_(settings) {}

  Result<std::string> identity() const override;
  Result<std::string> give_identity() const override;
  Result<bool> has_been_used() const override;
  Result<std::string> why_incomplete() const override;
  Result<void> mark_incomplete(const std::string& why) const override;
  Result<void> mark_complete() const override;
  std::string why_copy_is_needed() const override;
  bool has_ready_copy() const override;
  bool is_rejoining() const override;
  bool must_follow() const override;
  Result<void> require_following() const override;
  void note_reached(const History& position) const override;

 private:
  const Settings& settings_;
};

class LocalInstance : private Host {
 public:
  /// `own_call` and `own_settings` must outlive this object.
  LocalInstance(agents::Call& own_call, const Settings& own_settings, Program program = {});

  /// The first call may have to ask the manager for this node's name.
  const Instance& ports();
  /// Returns the deadline of the call, and what the manager has said in it about the other nodes.
  Request request();

  agents::Call& call;
  const Settings& settings;
  Cluster cluster;
  ClusterManager manager;
  SqlServer server;
  const JobRunner jobs;
  const OwnCopy state;

 private:
  Time time() const override;
  bool pause(Duration span, Time deadline) override;
  void say(Say::Level level, const std::string& text) override;
  void report_loss(const std::string& text) override;
  Result<Lock> try_lock() override { return jobs.try_lock(); }
  void start_helper() override;
  Result<JobStatus> job_status(Job job) override { return jobs.status(job); }
  Result<void> kill_jobs(const std::vector<Job>& all) override;

  const DatadirManifest manifest_;
  std::optional<Instance> ports_;
};

}  // namespace systole::mysql
