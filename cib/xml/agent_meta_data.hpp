// SPDX-License-Identifier: GPL-2.0-or-later
// The meta-data of an OCF agent (its action meta-data) as plain values. The agent may be from any provider: the DOCTYPE
// that most of them contain and unknown elements are ignored.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"

namespace systole::cib {

struct AgentParameter {
  std::string name, type, brief, about;
  std::optional<std::string> fallback;  // the default; nullopt: none
  bool required = false, unique = false, reloadable = false;
  std::string deprecated;  // the reason; "": not deprecated
  bool operator==(const AgentParameter&) const = default;
};

/// An entry of <actions>; monitor may have several.
struct AgentAction {
  std::string name, timeout, interval, role, depth;
  bool operator==(const AgentAction&) const = default;
};

struct AgentMetaData {
  std::string name, version, brief, about;
  std::vector<AgentParameter> parameters;
  std::vector<AgentAction> actions;
  bool operator==(const AgentMetaData&) const = default;
};

/// what: names the text in messages. Errc::invalid: not well-formed XML, or no <resource-agent>. Errc::too_big: too
/// long.
Result<AgentMetaData> parse_agent_meta_data(std::string_view xml, std::string_view what);

}  // namespace systole::cib
