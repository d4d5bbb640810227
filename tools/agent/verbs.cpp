// SPDX-License-Identifier: GPL-2.0-or-later
// The commands `list`, `info` and `run` of `systole agent`.
#include "tools/agent/verbs.hpp"
#include <fmt/format.h>
#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include "agents/kit/attributes.hpp"
#include "agents/lsb/positional.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/os/clock.hpp"

namespace systole::tools {
namespace {

constexpr std::string_view agent_tool = "systole agent";
constexpr std::size_t columns = 100;
constexpr Duration tool_timeout = 10s, meta_data_timeout = 10s;

/// Wraps the text at `columns` columns and indents each line.
std::string folded(std::string_view text, std::size_t indent) {
  std::string all, line;
  for (const std::string& word : words(text)) {
    if (!line.empty() && indent + line.size() + 1 + word.size() > columns) {
      all += fmt::format("{:{}}{}\n", "", indent, line);
      line.clear();
    }
    line += (line.empty() ? "" : " ") + word;
  }
  return line.empty() ? all : all + fmt::format("{:{}}{}\n", "", indent, line);
}

std::string facts_of(const cib::AgentParameter& parameter) {
  std::vector<std::string> facts{parameter.type.empty() ? "string" : parameter.type};
  if (parameter.required) facts.emplace_back("required");
  if (parameter.unique) facts.emplace_back("unique");
  if (parameter.reloadable) facts.emplace_back("reloadable");
  if (parameter.fallback && !parameter.fallback->empty()) facts.push_back("default " + *parameter.fallback);
  if (!parameter.deprecated.empty()) facts.emplace_back("deprecated");
  return join(facts, ", ");
}

std::string text_of(const cib::AgentAction& action) {
  std::string text = fmt::format("  {:<14} timeout {}", action.name, action.timeout.empty() ? "?" : action.timeout);
  if (!action.interval.empty()) text += fmt::format(", interval {}", action.interval);
  if (!action.role.empty()) text += fmt::format(", role {}", action.role);
  if (!action.depth.empty() && action.depth != "0") text += fmt::format(", depth {}", action.depth);
  return text + "\n";
}

/// Returns stderr without the lines that are shown as the reason.
std::string without_reasons(std::string_view errors) {
  std::string rest;
  for (const std::string& line : split(errors, '\n'))
    if (!line.starts_with("ocf-exit-reason:") && !line.empty()) rest += line + "\n";
  return rest;
}

Result<Duration> duration_of(const std::string& text, std::string_view option) {
  const auto duration = parse_duration(text);
  if (!duration)
    return Error{Errc::invalid, fmt::format("{} '{}' is not a duration such as 20s or 500ms", option, text)};
  return *duration;
}

/// Finds an installed agent. The error is a sentence for the user.
Result<lsb::FoundAgent> find_named(const std::string& name) {
  const auto parsed = lsb::parse_agent_name(name);
  if (!parsed) return parsed.error();
  return lsb::find_agent(*parsed, lsb::ocf_roots(process_environment()));
}

/// Returns the directory of the tools in the caller's PATH, or else of those next to this program. "": agents find them
/// by themselves.
std::string default_tools_folder() {
  // The caller's tools belong to the running manager. Those in /usr/sbin may belong to another one.
  const Environment env = process_environment();
  const auto path = lookup(env, "PATH");
  std::error_code ignored;
  for (const std::string& folder : split(path.value_or(""), ':'))
    if (folder.starts_with('/') && std::filesystem::exists(folder + "/crm_attribute", ignored))
      return folder == "/usr/sbin" ? "" : folder;
  return std::filesystem::exists("/usr/sbin/crm_attribute", ignored) ? "" : own_tools_folder();
}

AgentRequest meta_data_request(const lsb::FoundAgent& agent) {
  AgentRequest request;
  request.agent = agent;
  request.action = "meta-data";
  request.timeout = meta_data_timeout;
  return request;
}

/// Parses the answer. The error names the agent and says what it did instead.
Result<cib::AgentMetaData> read_meta_data(const lsb::FoundAgent& agent, const AgentAnswer& answer) {
  if (answer.code != 0)
    return Error{Errc::invalid, fmt::format("{}: meta-data failed: {}", agent.id(), answer.in_words())};
  return cib::parse_agent_meta_data(answer.output, fmt::format("the meta-data of {}", agent.id()));
}

/// If the agent has meta-data, it provides the timeout and the valid parameter names.
Result<AgentRequest> request_of(ToolContext& context, const AgentOptions& options) {
  auto found = find_named(options.name);
  if (!found) return found.error();
  auto parameters = lsb::parse_parameters(options.parameters);
  if (!parameters) return parameters.error();
  auto meta = lsb::parse_parameters(options.meta);
  if (!meta) return meta.error();
  AgentRequest request;
  request.agent = std::move(*found);
  request.action = options.action;
  request.meta = std::move(*meta);
  request.instance = options.instance;
  request.parameters = std::move(*parameters);
  request.tools_folder = options.tools_folder.empty() ? default_tools_folder() : options.tools_folder;
  const bool asks_only = options.action == "meta-data" || options.action == "usage" || options.action == "help";
  const bool all_said = options.unchecked && !options.timeout.empty();
  if (!asks_only && !all_said) {
    const auto data = ask_meta_data(request.agent);
    if (!data && !options.unchecked)
      return Error{data.error().code, data.error().what + " (to run it anyway, add --unchecked)"};
    if (data) {
      request.timeout = timeout_of(*data, options.action);
      const auto faults = unknown_parameters(*data, request.parameters);
      if (!faults.empty() && !options.unchecked)
        return Error{Errc::invalid, join(faults, "; ") + " (see: systole agent info " + options.name + ")"};
      if (!offers(*data, options.action))
        context.err +=
            fmt::format("{}: {} does not list an action '{}'\n", agent_tool, request.agent.id(), options.action);
    }
  }
  for (const auto& [text, option, into] : {std::tuple(options.timeout, "--timeout", &request.timeout),
                                           std::tuple(options.interval, "--interval", &request.interval)}) {
    if (text.empty()) continue;
    const auto duration = duration_of(text, option);
    if (!duration) return duration.error();
    *into = *duration;
  }
  return request;
}

int agent_list(ToolContext& context, const AgentOptions& options) {
  auto all = lsb::agents_of(lsb::ocf_roots(process_environment()));
  if (!options.provider.empty())
    std::erase_if(all, [&](const lsb::FoundAgent& one) { return one.provider != options.provider; });
  if (all.empty()) return fail(context, agent_tool, {Errc::not_found, "there are no OCF agents on this machine"});
  std::vector<AgentRequest> requests;
  std::size_t width = 0;
  for (const lsb::FoundAgent& one : all) {
    requests.push_back(meta_data_request(one));
    width = std::max(width, one.id().size());
  }
  const auto answers = call_agents(requests);
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto data = read_meta_data(all[i], answers[i]);
    const std::string brief = data ? data->brief : fmt::format("({})", data.error().what);
    context.out += fmt::format("{:<{}}  {}\n", all[i].id(), width, brief);
  }
  return 0;
}

int agent_info(ToolContext& context, const AgentOptions& options) {
  const auto found = find_named(options.name);
  if (!found) return fail(context, agent_tool, found.error());
  const auto data = ask_meta_data(*found);
  if (!data) return fail(context, agent_tool, data.error());
  context.out +=
      fmt::format("{}: {}\n{}\n{}\nParameters\n", found->id(), data->brief, found->program, folded(data->about, 0));
  for (const cib::AgentParameter& parameter : data->parameters) {
    context.out += fmt::format("  {} ({})\n{}", parameter.name, facts_of(parameter), folded(parameter.brief, 6));
    if (parameter.about != parameter.brief) context.out += folded(parameter.about, 6);
    if (!parameter.deprecated.empty()) context.out += folded("Deprecated: " + parameter.deprecated, 6);
  }
  if (data->parameters.empty()) context.out += "  none\n";
  context.out += "\nActions\n";
  for (const cib::AgentAction& action : data->actions) context.out += text_of(action);
  return 0;
}

int agent_run(ToolContext& context, const AgentOptions& options) {
  const auto request = request_of(context, options);
  if (!request) {
    const int code = fail(context, agent_tool, request.error());
    return request.error().code == Errc::invalid ? exit_code::usage : code;
  }
  const AgentAnswer answer = call_agent(*request);
  context.out += answer.output;
  context.err += without_reasons(answer.errors);
  const std::string& reason = answer.outcome.exit_reason;
  context.err += fmt::format("{} {}: {} after {} ms\n", request->agent.id(), options.action, answer.in_words(),
                             to_ms(answer.outcome.ran));
  if (answer.code && !reason.empty()) context.err += fmt::format("reason: {}\n", reason);
  if (answer.timed_out()) return exit_code::timeout;
  return answer.code.value_or(answer.outcome.rc);
}

}  // namespace

Result<AgentRequest> request_for_resource(const std::string& agent, const std::string& resource,
                                          const std::string& action) {
  const auto literal = xpath_literal(resource);
  if (!literal) return Error{Errc::invalid, fmt::format("'{}' is not a valid name of a resource", resource)};
  auto found = find_named(agent);
  if (!found) return found.error();
  AgentRequest request;
  request.agent = std::move(*found);
  request.action = action;
  request.instance = resource;
  const auto listed = query_cib(fmt::format("//primitive[@id={}]/instance_attributes", *literal));
  // With its default parameters, the agent could work on another server's data.
  if (!listed && listed.error().code != Errc::not_found) return listed.error();
  if (listed)
    for (cib::Pairs& each : cib::select(*listed, "//nvpair")) request.parameters[each["name"]] = each["value"];
  const Environment env = process_environment();
  request.meta["on_node"] = agents::Attributes(env).local_node(boot_time() + tool_timeout);
  request.tools_folder = default_tools_folder();
  return request;
}

Result<cib::AgentMetaData> ask_meta_data(const lsb::FoundAgent& agent) {
  return read_meta_data(agent, call_agent(meta_data_request(agent)));
}

Duration timeout_of(const cib::AgentMetaData& data, std::string_view action) {
  constexpr Duration otherwise = 20s;
  const auto found = std::ranges::find(data.actions, action, &cib::AgentAction::name);
  if (found == data.actions.end()) return otherwise;
  const Duration advertised = parse_duration(found->timeout).value_or(otherwise);
  return advertised > Duration{} ? advertised : otherwise;
}

bool offers(const cib::AgentMetaData& data, std::string_view action) {
  return std::ranges::find(data.actions, action, &cib::AgentAction::name) != data.actions.end();
}

std::vector<std::string> unknown_parameters(const cib::AgentMetaData& data, const cib::Pairs& parameters) {
  std::vector<std::string> names, faults;
  for (const auto& parameter : data.parameters) names.push_back(parameter.name);
  for (const auto& [name, value] : parameters) {
    if (name == "OCF_CHECK_LEVEL" || std::ranges::find(names, name) != names.end()) continue;
    const std::string near = nearest(name, names);
    faults.push_back(fmt::format("{} has no parameter '{}'{}", data.name, name,
                                 near.empty() ? std::string() : fmt::format("; did you mean '{}'?", near)));
  }
  return faults;
}

// The command line of `systole agent`.

void describe_agent(CLI::App& app, AgentOptions& options) {
  auto* const agent = app.add_subcommand("agent", "list, describe and run OCF agents without a cluster");
  agent->require_subcommand(1);
  auto* const list = agent->add_subcommand("list", "list the OCF agents on this machine");
  list->add_option("provider", options.provider, "list only the agents of this provider");
  auto* const info = agent->add_subcommand("info", "show the description, parameters and actions of an agent");
  auto* const run =
      agent->add_subcommand("run", "run one action, as the cluster would; the exit code is that of the agent");
  for (auto* const verb : {info, run})
    verb->add_option("agent", options.name, "IPaddr, systole:IPaddr, ocf:systole:IPaddr or a path")->required();
  run->add_option("action", options.action, "start, stop, monitor, promote, …")->required();
  run->add_option("parameters", options.parameters, "name=value");
  run->add_option("--instance", options.instance, "the ID of the resource")->capture_default_str();
  run->add_option("--meta", options.meta,
                  "name=value: a meta attribute that the cluster manager would pass, as in clone_max=2")
      ->allow_extra_args(false);
  run->add_option("--tools-dir", options.tools_folder, "put this directory first in the agent's PATH");
  run->add_option("--timeout", options.timeout,
                  "kill the action after this time (default: the timeout in the meta-data)");
  run->add_option("--interval", options.interval, "run a recurring monitor with this interval (default: a probe)");
  run->add_flag("--unchecked", options.unchecked, "accept parameters that are not in the meta-data");
}

int agent(ToolContext& context, const CLI::App& chosen, const AgentOptions& options) {
  if (chosen.got_subcommand("list")) return agent_list(context, options);
  return chosen.got_subcommand("info") ? agent_info(context, options) : agent_run(context, options);
}

}  // namespace systole::tools
