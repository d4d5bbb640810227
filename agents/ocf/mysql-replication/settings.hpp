// SPDX-License-Identifier: GPL-2.0-or-later
// The agent's parameters, and their typed form. The names are those of Percona's mysql_monitor, with additions.
#pragma once

#include <string>
#include <vector>

#include "agents/kit/agent.hpp"
#include "agents/mysql/server/settings.hpp"

namespace systole::mysql_replication {

const agents::About& about_replication();

enum class ClusterType {
  replication,  // a read-only server serves readers while it replicates and is not too far behind
  read_only,    // every server that answers serves readers
  galera,       // a node that its group counts as synced serves readers and writers
};

struct Settings {
  mysql::Settings server;  // how to reach it, and the replication account
  std::string state;       // file that exists while the resource runs, and holds the memory
  std::string reader_attribute, writer_attribute;
  int reader_failcount = 1;
  ClusterType type = ClusterType::replication;
  Duration max_lag{}, return_lag{}, dwell = 10s;
  bool heartbeat = false;
  Duration heartbeat_interval = 500ms;
  std::string heartbeat_table;
  bool read_delayed = false, promote_delayed = false;
  std::string score_of;  // the resource whose promotion score this agent sets; "": none
  bool semi_sync_expected = false;
  OcfCode fault_code = OcfCode::degraded;
  bool has_account = false;  // replication_user or the credentials file names an account
};

Settings settings_of(const agents::Call& call);

/// Returns one sentence for each value that is wrong on any machine, beyond the table's own checks.
std::vector<std::string> value_faults(const Settings& settings);

}  // namespace systole::mysql_replication
