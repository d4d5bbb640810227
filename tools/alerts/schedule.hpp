// SPDX-License-Identifier: GPL-2.0-or-later
// Decides when a recipient gets the next message: one for each incident, when it is over or has lasted for a
// minute. What a recipient knows is part of the chronicle, so that another node continues where a lost one stopped.
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/wire/chronicle_entry.hpp"
#include "tools/status.hpp"

namespace systole::tools {

/// How `systole status` judges the cluster.
struct Condition {
  Health health = Health::well;
  bool heals = false;  // what is missing usually returns by itself soon
};

/// What a recipient knows.
struct Informed {
  std::int64_t until_ms = 0;  // everything that happened before
  Health health = Health::well;
};

class AlertSchedule {
 public:
  using Entries = std::vector<wire::ChronicleEntry>;

  /// Returns the newest entry of kind `told` for the recipient; all zero if there is none.
  static Informed informed(const Entries& entries, const std::string& recipient);
  /// Returns whether the recipient gets a message now.
  bool is_due(const Entries& entries, const std::string& recipient, const Condition& now, std::int64_t now_ms);

 private:
  std::map<std::string, std::int64_t> changed_ms_;  // by recipient: since when the health is another than it knows
};

/// Returns the entries that are newer than that.
AlertSchedule::Entries since(const AlertSchedule::Entries& entries, std::int64_t until_ms);

}  // namespace systole::tools
