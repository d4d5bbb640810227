// SPDX-License-Identifier: GPL-2.0-or-later
// The versions of a database's servers, and what they forbid. Commands check them before they change anything.
#pragma once

#include <optional>
#include <string>

#include "tools/mysql/commands.hpp"
#include "tools/mysql/own_server.hpp"

namespace systole::tools {

/// Returns this node's server as the agent finds it with the parameters of the resource.
OwnServer server_of(const std::string& resource);

// These pure functions return "" if the versions allow the command.
/// `wanted` is the new primary; "" is the replica in sync.
std::string why_versions_forbid_switch(const MysqlView& view, const std::string& wanted);
std::string why_versions_forbid_reseed(const MysqlView& view, const std::optional<mysql::Version>& installed_here);

}  // namespace systole::tools
