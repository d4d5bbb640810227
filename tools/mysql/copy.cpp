// SPDX-License-Identifier: GPL-2.0-or-later
// See copy.hpp.
#include "tools/mysql/copy.hpp"

#include <fmt/format.h>

#include "agents/mysql/record/copy_request.hpp"
#include "common/clock/clock.hpp"
#include "crmd/io/agent_rules.hpp"
#include "tools/agent/interrupt.hpp"
#include "tools/agent/one_call.hpp"
#include "tools/agent/verbs.hpp"
#include "tools/child/child.hpp"
#include "tools/mysql/setup.hpp"

namespace systole::tools {
namespace {

constexpr Duration copy_patience = 24h, tell_every = 10s;

/// Prints the agent's latest line from time to time.
class Progress {
 public:
  Result<void> look(const std::string& line) {
    if (InterruptMark::is_set()) return Error{Errc::refused, "interrupted"};
    if (line == shown_ || boot_time() - told_ < tell_every) return {};
    told_ = boot_time();
    shown_ = line;
    say(fmt::format("     {}\n", line));
    return {};
  }

 private:
  Time told_ = boot_time();
  std::string shown_;
};

}  // namespace

Result<void> fetch_copy(const std::string& resource) {
  auto request = request_for_resource("ocf:systole:mysql", resource, "copy");
  if (!request) return request.error();
  request->timeout = copy_patience;
  const Command command{.argv = {request->agent.program, request->action}, .environment = environment_of(*request)};
  Progress progress;
  const auto ran = run_watched(command, [&](const std::string& line) { return progress.look(line); });
  if (ran && ran->code == 0) return {};
  // The agent withdraws its request itself, unless it was killed.
  const agents::Environment env = agents::process_environment();
  const auto withdrawn =
      mysql::publish_first_request(agents::Attributes(env), resource, "", boot_time() + tool_patience);
  if (!withdrawn) complain(fmt::format("systole mysql join: {}\n", withdrawn.error().what));
  if (!ran) return ran.error();
  const std::string why = io::exit_reason_of(ran->err);
  return Error{Errc::io,
               why.empty() ? fmt::format("'{}' exited with code {}", agents::shown(command.argv), ran->code) : why};
}

}  // namespace systole::tools
