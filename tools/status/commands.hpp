// SPDX-License-Identifier: GPL-2.0-or-later
// `systole events` tells what happened in the cluster.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "cib/model/configuration.hpp"
#include "common/client/tool.hpp"
#include "common/wire/ipc.hpp"

namespace systole::tools {

/// Accepts "today", "yesterday", "03:00", "2026-12-19", "2026-12-19 03:00", and a duration before now, such as "2h".
/// Returns milliseconds since 1970.
std::optional<std::int64_t> parse_since(const std::string& text, std::int64_t now_ms);
/// Returns the error message for a text that parse_since() refuses.
std::string invalid_since(const std::string& text);

struct EventsOptions {
  std::string since = "yesterday";
  bool json = false, verbose = false;
};
int events(ToolContext& context, const EventsOptions& options, std::int64_t now_ms);

// `systole link status` shows each link to each peer, as crmd on the local node measures it.

std::string links_text(const wire::ipc::ClusterInfo& cluster);

/// Returns exit code 1 if a link has a problem.
int link_status(ToolContext& context, bool json);

struct VerifyOptions {
  std::string config = "/etc/systole/cluster.conf", node, cib_file;
  std::string units = "/etc/systemd/system";  // where systemd keeps the links to units that start at boot
  std::string agents = "/usr/lib/ocf/resource.d", pacemaker_tools = "/usr/sbin";
};
int verify(ToolContext& context, const VerifyOptions& options);
/// Returns a sentence for each of Pacemaker's tools that an agent calls, and this machine lacks.
std::vector<std::string> missing_tools(const cib::Configuration& configuration, const VerifyOptions& options);

}  // namespace systole::tools
