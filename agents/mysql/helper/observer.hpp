// SPDX-License-Identifier: GPL-2.0-or-later
// Gathers all that the helper knows: a sample of the server, and the findings of the checks that take longer.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agents/mysql/helper/client_view.hpp"
#include "agents/mysql/helper/client_watch.hpp"
#include "agents/mysql/helper/configuration_watch.hpp"
#include "agents/mysql/helper/publisher.hpp"
#include "agents/mysql/helper/watches.hpp"
#include "agents/mysql/lifecycle/upgrade.hpp"
#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/server/unit.hpp"
#include "agents/mysql/workers/check_watch.hpp"
#include "agents/mysql/workers/definition_flush.hpp"
#include "agents/mysql/workers/port_filter.hpp"
#include "agents/mysql/workers/profile_watch.hpp"

namespace systole::mysql {

class Observer {
 public:
  /// All arguments must outlive this object. `settings` are those of the instance, and get changed accounts.
  Observer(LocalInstance& instance, Settings& settings, const ServerProcess& process, SyncDriver& driver,
           HelperLog& log)
      : instance_(instance), settings_(settings), process_(process), driver_(driver), log_(log) {}

  /// Returns the server's state, with the latest findings.
  ServerView sample(bool is_alive, Duration timeout);
  /// Takes a new state of the cluster.
  void note(const ClusterView& cluster);
  /// Continues the checks of the clients' view, the replication and the disk. The next sample has their findings.
  void run_checks(const ServerView& seen, const RepairProgress& repair, const std::string& manifest_error);

  /// See FaultReporter::gives_way(). A server that could not keep the record of its promotion gives way, too.
  std::optional<bool> gives_way() const { return bars_promotion_ ? true : faults_.gives_way(); }
  const std::vector<std::string>& members() const { return members_; }
  const DataEvidence& evidence() const { return evidence_; }

 private:
  void read_files(const ServerView& seen);
  void add_comparison(ServerView& seen);

  LocalInstance& instance_;
  agents::Call& call_ = instance_.call;
  Sampler& sampler_ = instance_.server.sampler();
  Settings& settings_;
  const ServerProcess& process_;
  SyncDriver& driver_;
  const SyncCoordinator& sync_ = driver_.sync();
  HelperLog& log_;
  const bool awaits_restart_ = instance_.cluster.has_old_parameters();
  const Result<bool> has_own_options_ = process_.has_options_of_agent();
  const std::string unit_ = running_summary(settings_, process_.unit_summary());

  NodeReaders readers_{instance_.cluster};
  CheckWatch checks_{settings_, sampler_};
  ProfileWatch profiles_{settings_};
  ConfigurationWatch configuration_{instance_};
  DefinitionFlush definitions_{settings_};
  Interval definitions_check_{5s};
  PortFilter port_filter_{call_, process_.pid(), settings_.promotable ? settings_.extra_port : 0};
  Interval port_check_{500ms};
  ReleaseWatch releases_{settings_, sampler_};
  ClientView clients_{instance_};
  ClientWatch census_{instance_, log_};
  ReplicationProbe probe_{instance_, driver_};
  FaultReporter faults_{instance_.manager, settings_, instance_.cluster.self(), call_.meta().resource()};
  Publisher publisher_{call_, sampler_};

  Interval files_{1s}, results_{5s};
  std::vector<std::string> members_;
  std::vector<std::string> nodes_;  // also former members, whose connections can outlast them
  std::string why_record_unkept_;
  bool bars_promotion_ = false;  // that is the case on a read-only server
  Archives archives_ = Archives::none;
  std::int64_t compared_ = 0;
  std::vector<std::string> omitted_;
  DataEvidence evidence_;
  std::optional<std::string> announced_;  // HelperLog::comparison() when the manifest was last read
};

}  // namespace systole::mysql
