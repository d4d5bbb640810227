// SPDX-License-Identifier: GPL-2.0-or-later
// Has this node's server judge a change of the variables that the cluster sets, without making it (ADR 77).
#pragma once

#include <string>
#include <vector>

#include "agents/mysql/server/variables.hpp"
#include "common/base/result.hpp"

namespace systole::tools {

struct VariableChange {
  std::string resource;
  mysql::VariableValues before, after;
  std::vector<std::string> nodes = {};  // with a running server
  bool is_undo = false;
};

/// Returns a text that says when each variable takes effect. An undo and a removal need no running server, because they
/// may be what lets it start.
Result<std::string> check_variables(const VariableChange& change);

}  // namespace systole::tools
