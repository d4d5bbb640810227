// SPDX-License-Identifier: GPL-2.0-or-later
// See meta_data_rules.hpp.
#include "tools/agent/meta_data_rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "common/base/text.hpp"
#include "common/base/time.hpp"
#include "tools/agent/about_agent.hpp"

namespace systole::tools {
namespace {

// OCF 1.0 has the first four types, and 1.1 adds "select". Some shell agents say "numeric", which every tool accepts.
constexpr std::array<std::string_view, 6> types{"string", "integer", "boolean", "time", "select", "numeric"};

std::string missing_actions(const cib::AgentMetaData& data) {
  std::vector<std::string> missing;
  for (const std::string_view action : {"start", "stop", "monitor", "meta-data"})
    if (!offers(data, action)) missing.emplace_back(action);
  return missing.empty() ? "" : "not listed: " + join(missing, ", ");
}

std::string bad_timeouts(const cib::AgentMetaData& data) {
  std::vector<std::string> bad;
  for (const cib::AgentAction& action : data.actions) {
    const auto timeout = parse_duration(action.timeout);
    if (!timeout || *timeout <= Duration{}) bad.push_back(fmt::format("{} has '{}'", action.name, action.timeout));
  }
  return join(bad, ", ");
}

std::string parameter_faults(const cib::AgentMetaData& data) {
  std::vector<std::string> faults;
  std::set<std::string> seen;
  for (const cib::AgentParameter& parameter : data.parameters) {
    const std::string name = parameter.name.empty() ? "one without a name" : parameter.name;
    if (parameter.name.empty())
      faults.push_back(name);
    else if (!seen.insert(parameter.name).second)
      faults.push_back(name + " is listed twice");
    if (std::ranges::find(types, parameter.type) == types.end())
      faults.push_back(fmt::format("{} has the type '{}'", name, parameter.type));
  }
  return join(faults, ", ");
}

/// Both descriptions are checked, because configuration tools show them.
std::string undescribed(const cib::AgentMetaData& data) {
  std::vector<std::string> bare;
  if (data.brief.empty() || data.about.empty()) bare.push_back("the agent itself");
  for (const cib::AgentParameter& parameter : data.parameters)
    if (parameter.brief.empty() || parameter.about.empty()) bare.push_back(parameter.name);
  return join(bare, ", ");
}

std::string bad_defaults(const cib::AgentMetaData& data) {
  std::vector<std::string> bad;
  for (const cib::AgentParameter& parameter : data.parameters) {
    if (!parameter.fallback || parameter.fallback->empty()) continue;
    const bool fits = parameter.type == "integer"   ? parse_int<long long>(*parameter.fallback).has_value()
                      : parameter.type == "boolean" ? parse_bool(*parameter.fallback).has_value()
                                                    : true;
    if (!fits)
      bad.push_back(fmt::format("{} is not a valid {}: '{}'", parameter.name, parameter.type, *parameter.fallback));
  }
  return join(bad, ", ");
}

}  // namespace

std::vector<RuleResult> judge_meta_data(const cib::AgentMetaData& data, std::string_view type) {
  const auto when = [](bool broken, std::string text) { return broken ? std::move(text) : std::string(); };
  const bool one_sided = offers(data, "promote") != offers(data, "demote");
  return {
      {"meta-data: the agent's name is the name of the program",
       when(data.name != type, fmt::format("'{}'", data.name))},
      {"meta-data: the OCF version is given", when(data.ocf_version.empty(), "no <version> in <resource-agent>")},
      {"meta-data: all mandatory actions are listed", missing_actions(data)},
      {"meta-data: promote and demote are both listed, or neither", when(one_sided, "only one of them is listed")},
      {"meta-data: each action has a timeout", bad_timeouts(data)},
      {"meta-data: each parameter has a unique name and a valid type", parameter_faults(data)},
      {"meta-data: default values match the type of their parameter", bad_defaults(data)},
      {"meta-data: agent and parameters have a short and a long description", undescribed(data)},
  };
}

}  // namespace systole::tools
