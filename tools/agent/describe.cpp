// SPDX-License-Identifier: GPL-2.0-or-later
// The command lines of `systole agent` and `systole lsb-check`.
#include <CLI/CLI.hpp>

#include "tools/agent/verbs.hpp"

namespace systole::tools {

void describe_agent(CLI::App& app, AgentOptions& options) {
  auto* const agent = app.add_subcommand("agent", "list, describe, run and test OCF agents without a cluster");
  agent->require_subcommand(1);
  auto* const list = agent->add_subcommand("list", "list the OCF agents on this machine");
  list->add_option("provider", options.provider, "list only the agents of this provider");
  auto* const info = agent->add_subcommand("info", "show the description, parameters and actions of an agent");
  auto* const run =
      agent->add_subcommand("run", "run one action, as the cluster would; the exit code is that of the agent");
  auto* const test = agent->add_subcommand(
      "test",
      "test whether an agent follows the OCF rules; this starts and stops the resource (exit 1: it breaks a rule)");
  for (auto* const verb : {info, run, test})
    verb->add_option("agent", options.name, "IPaddr, systole:IPaddr, ocf:systole:IPaddr or a path")->required();
  run->add_option("action", options.action, "start, stop, monitor, promote, …")->required();
  for (auto* const verb : {run, test}) {
    verb->add_option("parameters", options.parameters, "name=value");
    verb->add_option("--instance", options.instance, "the ID of the resource")->capture_default_str();
    verb->add_option("--meta", options.meta,
                     "name=value: a meta attribute that the cluster manager would pass, as in clone_max=2")
        ->allow_extra_args(false);
    verb->add_option("--tools-dir", options.tools_folder, "put this directory first in the agent's PATH");
  }
  run->add_option("--timeout", options.timeout,
                  "kill the action after this time (default: the timeout in the meta-data)");
  run->add_option("--interval", options.interval, "run a recurring monitor with this interval (default: a probe)");
  run->add_flag("--unchecked", options.unchecked, "accept parameters that are not in the meta-data");
  test->add_flag("--stand-ins", options.stand_ins,
                 "replace crm_attribute and similar tools by programs that store the values in files");
  test->add_flag("--quiet", options.quiet, "print only broken rules and the summary");
}

int agent(ToolContext& here, const CLI::App& chosen, const AgentOptions& options) {
  const std::string verb = chosen.get_subcommands().front()->get_name();
  if (verb == "list") return agent_list(here, options);
  if (verb == "info") return agent_info(here, options);
  if (verb == "run") return agent_run(here, options);
  return agent_test(here, options);
}

void describe_lsb_check(CLI::App& app, LsbCheckOptions& options) {
  auto* const check = app.add_subcommand(
      "lsb-check", "test whether an init script is suitable for a cluster (exit 1: it breaks a rule)");
  check->add_option("script", options.script, "a file, or the name of one in /etc/init.d")->required();
  check->add_flag("--run", options.run, "start and stop the service to test it");
  check->add_option("--timeout", options.timeout, "with --run: the timeout for each action")->capture_default_str();
}

}  // namespace systole::tools
