// SPDX-License-Identifier: GPL-2.0-or-later
// The process that compares a replica with its primary (see comparison.hpp). It changes no data.
#pragma once

#include "agents/kit/agent.hpp"
#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

/// The state of the comparison. It is kept in the datadir, so that a new copy of the database is compared from the
/// beginning. `systole mysql status` reads it from the state file.
class ComparedMark : public DatadirMark {
 public:
  explicit ComparedMark(const Settings& settings) : DatadirMark(settings, "compared") {}
  ComparisonState state() const;
};

/// Starts the process unless it is running.
Result<void> handle_comparison(agents::Call& call, const Settings& settings);

}  // namespace systole::mysql
