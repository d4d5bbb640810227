// SPDX-License-Identifier: GPL-2.0-or-later
// When was a resource out of service? Events, mail, the page and the metrics all ask here. An outage lasts while the
// leader or one of the agent's measurements says so. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/wire/chronicle_entry.hpp"

namespace systole::health {

/// Times are in milliseconds since 1970.
struct Outage {
  std::string resource;
  std::int64_t from_ms = 0;                // at the earliest
  std::optional<std::int64_t> to_ms = {};  // nullopt: it lasts
  std::int64_t unwatched_ms = 0;           // it may have begun so much later, because no node was watching
  bool operator==(const Outage&) const = default;
};

/// `entries` are in the order in which they happened. The outages are ordered by their begin.
std::vector<Outage> outages_of(const std::vector<wire::ChronicleEntry>& entries);

/// Whether the machine of an entry `started` has just booted. Otherwise it was already running when crmd was last
/// alive.
bool has_booted(const wire::ChronicleEntry& start);

/// Returns those of the resources that no client can miss, because they have just been configured.
std::vector<std::string> never_in_service(std::vector<std::string> ids,
                                          const std::vector<wire::ChronicleEntry>& entries, std::int64_t now_ms);

}  // namespace systole::health
