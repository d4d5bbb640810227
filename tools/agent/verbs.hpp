// SPDX-License-Identifier: GPL-2.0-or-later
// `systole agent` and `systole lsb-check` run and test OCF agents and init scripts without a cluster.
#pragma once

#include <string>
#include <vector>

#include "agents/lsb/agent_name.hpp"
#include "tools/agent/one_call.hpp"
#include "tools/program.hpp"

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
  bool stand_ins = false;         // test: keep attributes in files, so that no cluster is needed
  bool quiet = false;             // test: show only broken rules
};

struct LsbCheckOptions {
  std::string script;
  bool run = false;
  std::string timeout = "20s";
};

void describe_agent(CLI::App& app, AgentOptions& options);
void describe_lsb_check(CLI::App& app, LsbCheckOptions& options);

/// `run` returns the agent's exit code, or 124 on a timeout; `test` returns 0 if all rules hold, and else 1.
int agent(ToolContext& here, const CLI::App& chosen, const AgentOptions& options);
int lsb_check(ToolContext& here, const LsbCheckOptions& options);

int agent_list(ToolContext& here, const AgentOptions& options);
int agent_info(ToolContext& here, const AgentOptions& options);
int agent_run(ToolContext& here, const AgentOptions& options);
int agent_test(ToolContext& here, const AgentOptions& options);

/// Returns the directory of our own crm_attribute etc.; "" if there is none next to this program.
std::string own_tools_folder();
/// Returns the directory of the tools in the caller's PATH, or else of those next to this program. "": agents find them
/// by themselves.
std::string default_tools_folder();

/// Finds an installed agent. The error is a sentence for the user.
Result<lsb::FoundAgent> find_named(const std::string& name);

/// The resource's parameters come from the cluster's configuration.
Result<AgentRequest> request_for_resource(const std::string& agent, const std::string& resource,
                                          const std::string& action);

}  // namespace systole::tools
