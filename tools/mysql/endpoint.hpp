// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql endpoint` executes systole-mysql-endpoint (tools/mysql/endpoint), which needs the database's client
// library.
#pragma once

#include "tools/mysql/endpoint/options.hpp"
#include "tools/program.hpp"

namespace systole::tools {

/// Returns the exit code, and only if it fails.
int become_endpoint(ToolContext& here, const endpoint::Options& options);

}  // namespace systole::tools
