// SPDX-License-Identifier: GPL-2.0-or-later
// `systole agent` runs OCF agents without a cluster.
#pragma once

#include <string>
#include <vector>
#include "cib/xml/agent_meta_data.hpp"
#include "common/client/tool.hpp"
#include "tools/agent/one_call.hpp"

namespace CLI {
class App;
}

namespace systole::tools {

struct AgentOptions {
  std::string name;                     // in the syntax of parse_agent_name()
  std::string action;                   // run: the action
  std::vector<std::string> meta;        // name=value, passed as OCF_RESKEY_CRM_meta_…
  std::vector<std::string> parameters;  // name=value
  std::string provider;                 // list: only this provider; "" is all
  std::string instance = "default";
  std::string timeout, interval;  // "" is the agent's own timeout, and a probe
  std::string tools_folder;       // first in the agent's PATH
  bool unchecked = false;         // do not check parameters against the meta-data
};

void describe_agent(CLI::App& app, AgentOptions& options);

/// `run` returns the agent's exit code, or 124 on a timeout.
int agent(ToolContext& context, const CLI::App& chosen, const AgentOptions& options);

/// The resource's parameters come from the cluster's configuration. Fails if that cannot be read.
Result<AgentRequest> request_for_resource(const std::string& agent, const std::string& resource,
                                          const std::string& action);

// The meta-data of an agent, and checks of the user's parameters against it.

/// Runs the agent. The error names it and says what it did instead of printing valid meta-data.
Result<cib::AgentMetaData> ask_meta_data(const lsb::FoundAgent& agent);

/// Returns the first timeout that the meta-data gives for this action, or 20 s.
Duration timeout_of(const cib::AgentMetaData& data, std::string_view action);
bool offers(const cib::AgentMetaData& data, std::string_view action);

/// Returns a sentence for each unknown parameter, with the most similar name.
std::vector<std::string> unknown_parameters(const cib::AgentMetaData& data, const cib::Pairs& parameters);

}  // namespace systole::tools
