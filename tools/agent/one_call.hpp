// SPDX-License-Identifier: GPL-2.0-or-later
// Calls agents by hand with crmd's own code: the executor provides the environment, and AgentCall of crmd/io runs the
// process. Thus an agent behaves as in the cluster.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agents/lsb/agent_name.hpp"
#include "cib/model/configuration.hpp"
#include "crmd/executor/executor.hpp"

namespace systole::tools {

struct AgentRequest {
  lsb::FoundAgent agent;
  std::string action;
  std::string instance = "default";
  cib::Pairs parameters, meta;  // OCF_RESKEY_… and OCF_RESKEY_CRM_meta_…; on_node is the host name by default
  Duration timeout = 20s;       // then the process group is killed
  Duration interval{};          // of a monitor; 0 is a probe
  std::string tools_folder;     // first in PATH; "" is none
};

struct AgentAnswer {
  executor::Outcome outcome;
  std::optional<int> code;  // the original exit code; nullopt if it was killed, timed out or did not start
  std::string output, errors;
  Duration limit{};  // the timeout of the request
  bool timed_out() const { return outcome.status == cib::OpStatus::timed_out; }
  /// Returns "7 (not running)" or "killed, since it was not done within 20s", for example.
  std::string in_words() const;
};

/// Returns the environment of the call as NAME=value.
std::vector<std::string> environment_of(const AgentRequest& request);

AgentAnswer call_agent(const AgentRequest& request);

/// Runs several at a time. The answers are in the order of the requests.
std::vector<AgentAnswer> call_agents(const std::vector<AgentRequest>& requests);

}  // namespace systole::tools
