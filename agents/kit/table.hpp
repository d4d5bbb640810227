// SPDX-License-Identifier: GPL-2.0-or-later
// Describes an agent in a single table, from which the meta-data, the checks of OCF_RESKEY_* values and their types are
// derived. The format is that of the OCF Resource Agent API 1.1 (ClusterLabs/OCF-spec, ra/1.1).
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>
#include "common/base/exit_codes.hpp"

namespace systole::agents {

enum class ParamType { string, integer, boolean, time };
std::string_view type_name(ParamType type);

struct Param {
  std::string_view name;
  ParamType type = ParamType::string;
  std::string_view fallback = {};  // the default value; empty: none
  bool required = false;
  bool unique = false;          // resources on one node must not share the value (it has its own unique-group)
  bool reloadable = false;      // a change needs no restart; requires Agent::reload
  std::string_view brief = {};  // shortdesc
  std::string_view about = {};  // longdesc; empty: the same as brief
  std::int64_t least = std::numeric_limits<std::int64_t>::min();  // for integers
  std::int64_t greatest = std::numeric_limits<std::int64_t>::max();
  std::vector<std::string_view> choices = {};  // for strings; empty: any value
  std::string_view example = {};               // for the help and the manual page; empty: the fallback
  std::vector<std::string_view> aliases = {};  // older names that still work; deprecated in the meta-data
};

/// One row of <actions>; empty fields are left out.
struct Action {
  std::string_view name;
  std::string_view timeout;
  std::string_view interval = {};
  std::string_view role = {};
  std::string_view depth = {};
};

struct About {
  std::string_view name;     // the NAME in ocf:systole:NAME
  std::string_view version;  // that of the agent
  std::string_view brief;
  std::string_view about;
  std::vector<Param> params;
  std::vector<Action> actions;  // including meta-data
};

/// Returns the meta-data document, which is valid XML for any text in the table. It names a DTD of OCF 1.1,
/// because ocf-tester validates with a DTD and has only that of OCF 1.0.
std::string meta_data(const About& about);

// Turns an agent's table into the text for `AGENT --help` and, when the agent is built, into the manual page.

/// Returns a description with the parameters, the actions and a manual call as an example, in lines of 80 columns.
std::string help_text(const About& about);

/// Returns the page ocf_systole_NAME(7), in the macros of man(7).
std::string manual_page(const About& about);

}  // namespace systole::agents
