// SPDX-License-Identifier: GPL-2.0-or-later
// The machines that have received a key with a token, and have not joined. Each has a set of cluster properties.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cib/model/change.hpp"
#include "cib/model/configuration.hpp"
#include "health/finding.hpp"

namespace systole::health {

/// Several guests can have one address, and so can a guest and a member.
struct KeyRecipient {
  std::string name, address;
  bool is_witness = false;
};

/// The machine is a finding from `due_s` on, in seconds since 1970.
cib::Change sent_key_entry(const KeyRecipient& guest, std::int64_t due_s);
/// Without a guest, it removes all.
cib::Change sent_keys_removal(const std::optional<KeyRecipient>& guest);

void judge_sent_keys(const cib::Configuration& configuration, std::int64_t now_s, Findings& findings);

}  // namespace systole::health
