// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the server's files if no parameter says where they are, from the server's own configuration. The server itself
// is asked (--print-defaults), because only it knows which files and sections it reads. This runs a program and takes
// about 20 ms, so `start` stores the answer in the state file for the monitor, which must be cheap. `stop` needs the
// stored answer, too: it names the files that the server was started with, even if the configuration has changed since.
//
//   start, copy, validate-all  ask
//   a probe                    asks, unless a server runs where the stored answer says
//   all others                 use the stored answer; they ask only if there is none and the parameters do not say
#include <fmt/format.h>
#include <unistd.h>

#include <cstdlib>
#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/server/events.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/server_config.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {

namespace {

using agents::Call;

/// Selects the locations, and whether events run. The other options may contain secrets, and are not needed later.
std::vector<std::string> layout_of(const std::vector<std::string>& options, bool events) {
  std::vector<std::string> layout;
  for (const std::string_view option : layout_options())
    if (const auto value = option_value(options, option)) layout.push_back(fmt::format("--{}={}", option, *value));
  if (events) layout.emplace_back("--event-scheduler=ON");
  return layout;
}

bool lives_at(const std::vector<std::string>& layout, Call& call, const Settings& settings) {
  const agents::Fallbacks found = fallbacks_from(layout, call.params());
  const auto text = [&](std::string_view parameter, const std::string& otherwise) {
    const auto value = found.find(parameter);
    return call.params().given(parameter) || value == found.end() ? otherwise : value->second;
  };
  return !is_absent(ServerProcess::find({.binary = settings.binary,
                                         .datadir = text("datadir", settings.datadir),
                                         .pid_file = text("pid", settings.pid),
                                         .user = text("user", settings.user)}));
}

}  // namespace

agents::Fallbacks MysqlAgent::fallbacks(Call& call) {
  const Settings settings = settings_of(call);
  const std::string source = settings.binary + " " + settings.config;
  const Layout last = state_file(call).read_or_empty().layout;
  const auto recalled = last.source == source ? std::optional(last.options) : std::nullopt;
  const bool starts = prepares_server(call.action());
  const auto given = [&](const char* name) { return call.params().given(name); };
  const bool place_given = given("datadir") && given("pid") && given("socket");
  const bool lives = recalled && (starts || call.is_probe()) && lives_at(*recalled, call, settings);
  const bool must_ask = starts || (recalled ? call.is_probe() && !lives : !place_given);
  std::vector<std::string> layout = recalled.value_or(std::vector<std::string>{});
  program_.options = settings.additional;
  program_.knows_datadir = recalled || given("datadir");
  if (must_ask && ::access(settings.binary.c_str(), X_OK) == 0 && ::access(settings.config.c_str(), R_OK) == 0) {
    const auto asked = configured_options(settings, call.environment(), Deadline(call.deadline()).within(5s));
    if (!asked) {
      program_.configuration_fault = asked.error().what;
    } else {
      program_.knows_datadir = true;
      program_.options.insert(program_.options.begin(), asked->begin(), asked->end());
      if (!lives) layout = layout_of(*asked, wants_events(program_.options, settings.product));
      if (call.action() != "validate-all" && recalled != layout)
        change_state(call, [&](State& state) { state.layout = {source, layout}; });
    }
  }
  program_.wants_events = is_switched_on(layout, "event-scheduler");
  return fallbacks_from(layout, call.params());
}

OcfCode without_server(Call& call, const Result<ServerProcess>& found) {
  return call.explain(is_absent(found) ? OcfCode::not_running : OcfCode::error, found.error().what);
}

}  // namespace systole::mysql
