// SPDX-License-Identifier: GPL-2.0-or-later
// The machines that have received a key with a token, and have not joined. Each has a set of cluster properties.
#pragma once

#include <cstdint>
#include <string>

#include "cib/model/change.hpp"
#include "cib/model/configuration.hpp"
#include "health/finding.hpp"

namespace systole::health {

/// The machine is a finding from `due_s` on, in seconds since 1970.
cib::Change sent_key_entry(const std::string& name, const std::string& address, std::int64_t due_s);
/// Without an address, it removes all.
cib::Change sent_keys_removal(const std::string& address);

void judge_sent_keys(const cib::Configuration& configuration, std::int64_t now_s, Findings& findings);

}  // namespace systole::health
