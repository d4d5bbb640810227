// SPDX-License-Identifier: GPL-2.0-or-later
// `systole events` tells what happened in the cluster.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/wire/chronicle_entry.hpp"
#include "tools/program.hpp"
#include "tools/story.hpp"

namespace systole::tools {

/// Accepts "today", "yesterday", "03:00", "2026-12-19", "2026-12-19 03:00", and a duration before now, such as "2h".
/// Returns milliseconds since 1970.
std::optional<std::int64_t> parse_since(const std::string& text, std::int64_t now_ms);
/// Returns the error message for a text that parse_since() refuses.
std::string invalid_since(const std::string& text);

/// Brings `known` up to date, which is cheap if nothing has happened. Returns whether it has changed.
Result<bool> update_chronicle(DaemonLink& daemon, wire::ipc::ChronicleReply& known);

struct EventsOptions {
  std::string since = "yesterday";
  bool json = false;
};
int events(ToolContext& here, const EventsOptions& options, std::int64_t now_ms);

}  // namespace systole::tools
