// SPDX-License-Identifier: GPL-2.0-or-later
// For agents that manage nothing (Dummy, Stateful): a state file instead of a service, and records of their calls.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agents/kit/agent.hpp"

namespace systole::agents {

class DummyBase : public Agent {
 public:
  bool keeps_time(std::string_view) const override { return false; }
  /// With OCF_CHECK_LEVEL 10, validate-all returns bad_arguments if a directory for the files is not writable.
  OcfCode validate(Call& call) override;
};

/// Returns the rows for "state", "envfile", "trace_file" and "degraded", for an agent's table.
std::vector<Param> dummy_params();

/// Returns the parameter "state", or by default NAME-INSTANCE.state in the directory for state files. The instances of
/// a clone that is not globally unique share one name, because the number may change while the resource runs.
std::string state_file_of(const Call& call);

/// Returns the trimmed text; nullopt if there is no state file.
Result<std::optional<std::string>> read_state(const Call& call);
/// Creates the default directory if it is missing.
Result<void> write_state(const Call& call, std::string_view text);
Result<void> remove_state(const Call& call);

/// Appends the environment to the file in the parameter "envfile", if it is set.
void dump_environment(Call& call);
/// Appends "TIME INSTANCE ACTION CODE" to the file in the parameter "trace_file", if it is set. Returns `code`.
OcfCode traced(Call& call, OcfCode code);

/// Turns ok and running_promoted into their degraded variants if the parameter "degraded" is set.
OcfCode degraded_if_wanted(const Call& call, OcfCode code);

}  // namespace systole::agents
