// SPDX-License-Identifier: GPL-2.0-or-later
// Launches and ends the process of the resident helper; see helper.hpp.
#include <unistd.h>

#include "agents/kit/process.hpp"
#include "agents/kit/resident.hpp"
#include "agents/mysql/record/own_copy.hpp"
#include "agents/mysql/server/database_identity.hpp"
#include "agents/ocf/mysql/client_ports.hpp"
#include "agents/ocf/mysql/compare_process.hpp"
#include "agents/ocf/mysql/helper.hpp"

namespace systole::mysql {

Result<void> launch_helper(agents::Call& call, const Settings& settings) {
  if (auto made = agents::make_folder(call.paths().state); !made) return made;
  if (auto ended = end_helper(call); !ended) return ended;
  // The helper keeps both for life, so it does not begin with a guess.
  const auto identity = give_identity(settings);
  if (!identity) return identity.error();
  const auto record = OwnCopy(call.paths(), call.meta().resource()).read();
  if (!record) return record.error();
  const auto child =
      agents::launch_resident(call, "helper", helper_file(call.paths(), call.meta().resource(), "pid"),
                              [&](agents::Call& own) { return run_helper(own, settings, *identity, *record); });
  if (!child) return child.error();
  return {};
}

void bring_helper_back(agents::Call& call, const Settings& settings) {
  if (const auto launched = launch_helper(call, settings); !launched)
    call.log().error("the resident helper: {}; the monitor will restart it", launched.error().what);
}

Result<void> end_helper(const agents::Call& call) {
  if (auto ended = agents::end_background(helper_file(call.paths(), call.meta().resource(), "pid")); !ended)
    return ended;
  // Only now, because the helper would launch it again.
  if (auto ended = end_comparison(call); !ended) return ended;
  if (auto ended = end_client_ports(call); !ended) return ended;
  ::unlink(helper_file(call.paths(), call.meta().resource(), "state").c_str());
  return {};
}

bool has_helper_of_other_manager(const agents::Call& call) {
  const std::string pid_file = helper_file(call.paths(), call.meta().resource(), "pid");
  return agents::find_background(pid_file) && agents::has_other_manager(call, pid_file);
}

std::optional<HelperState> helper_state(const agents::Call& call) {
  return read_helper_state(call.paths(), call.meta().resource());
}

}  // namespace systole::mysql
