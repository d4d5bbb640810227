// SPDX-License-Identifier: GPL-2.0-or-later
// The metrics for Prometheus. Names that begin with ha_cluster_ mean the same as those of ha_cluster_exporter, so that
// its dashboards work.
#pragma once

#include <string>
#include <vector>

#include "common/wire/chronicle_entry.hpp"
#include "health/failure_impact.hpp"

namespace systole::web {

/// Returns the content type for a client's Accept header. The text is valid both as OpenMetrics and in the older
/// format.
const char* metrics_type(std::string_view accepts);

/// Pure. `entries`: the chronicle.
std::string metrics_text(const health::Situation& situation, const std::vector<wire::ChronicleEntry>& entries);

}  // namespace systole::web
