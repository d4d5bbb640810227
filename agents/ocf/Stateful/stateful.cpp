// SPDX-License-Identifier: GPL-2.0-or-later
// If a manager requests something impossible (to start or stop a promoted resource, or to promote one that is not
// running), the exit code is the present state, which is a failure of the action.
#include "agents/ocf/Stateful/stateful.hpp"

#include <fmt/format.h>

#include "agents/kit/attributes.hpp"
#include "agents/kit/dummy_base.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::agents::stateful {

namespace {

constexpr Score score_unpromoted{5}, score_promoted{10};
constexpr std::string_view promoted = "Promoted", unpromoted = "Unpromoted";

About make_about() {
  About about{.name = "Stateful",
              .version = "0.1",
              .brief = "A promotable resource that is a file",
              .about =
                  "Manages nothing: its state file says whether it is running and whether it is promoted. Its "
                  "promotion score is 10 where it is promoted, otherwise 5. Every monitor returns the number in the "
                  "file STATE.rc, if that exists.",
              .params = dummy_params(),
              .actions = {
                  {.name = "start", .timeout = "20s"},
                  {.name = "stop", .timeout = "20s"},
                  {.name = "status", .timeout = "20s"},
                  {.name = "monitor", .timeout = "20s", .interval = "10s", .role = "Promoted", .depth = "0"},
                  {.name = "monitor", .timeout = "20s", .interval = "11s", .role = "Unpromoted", .depth = "0"},
                  {.name = "promote", .timeout = "10s"},
                  {.name = "demote", .timeout = "10s"},
                  {.name = "notify", .timeout = "5s"},
                  {.name = "reload-agent", .timeout = "10s"},
                  {.name = "validate-all", .timeout = "20s"},
                  {.name = "meta-data", .timeout = "5s"},
              }};
  about.params.push_back({.name = "notify_delay",
                          .type = ParamType::integer,
                          .fallback = "0",
                          .reloadable = true,
                          .brief = "Duration of notify in seconds",
                          .about = "Notify sleeps for this time, even beyond its timeout.",
                          .least = 0,
                          .greatest = 86400});
  return about;
}

void set_score(Call& call, Score score) {
  if (const auto set = Attributes(call.environment()).set_promotion(score, call.deadline()); !set)
    call.log().warning("{}; proceeding without a promotion score", set.error().what);
}

/// Returns the state in the file as an exit code.
OcfCode state_of(Call& call) {
  const auto state = read_state(call);
  if (!state) return call.explain(OcfCode::error, state.error().what);
  if (!*state) return OcfCode::not_running;
  if (**state == promoted) return OcfCode::promoted;
  if (**state == unpromoted) return OcfCode::ok;
  return call.fail(OcfCode::error, "the state file '{}' contains '{}', but must contain Promoted or Unpromoted",
                   state_file_of(call), **state);
}

OcfCode become(Call& call, std::string_view role) {
  if (const auto written = write_state(call, fmt::format("{}\n", role)); !written)
    return call.explain(written.error().code == Errc::permission ? OcfCode::permission : OcfCode::error,
                        written.error().what);
  set_score(call, role == promoted ? score_promoted : score_unpromoted);
  return OcfCode::ok;
}

OcfCode change_role(Call& call, std::string_view role) {
  if (state_of(call) == OcfCode::not_running)
    return call.explain(OcfCode::not_running, "it is not running, so it has no role");
  return become(call, role);
}

OcfCode begin(Call& call) {
  if (state_of(call) == OcfCode::promoted)
    return call.explain(OcfCode::promoted, "it is already promoted; a cluster manager should not start it");
  return become(call, unpromoted);
}

OcfCode end(Call& call) {
  if (const auto gone = Attributes(call.environment()).delete_promotion(call.deadline()); !gone)
    call.log().warning("{}; proceeding", gone.error().what);
  if (state_of(call) == OcfCode::promoted)
    return call.explain(OcfCode::promoted, "it is promoted; a cluster manager should demote it first");
  const auto removed = remove_state(call);
  return removed ? OcfCode::ok : call.explain(OcfCode::error, removed.error().what);
}

OcfCode check_state(Call& call) {
  if (const auto ordered = read_file(state_file_of(call) + ".rc")) {
    const int code = parse_int<int>(trim(*ordered)).value_or(1);
    return call.fail(static_cast<OcfCode>(code & 0xff), "the file '{}.rc' says {}", state_file_of(call), code);
  }
  const OcfCode state = state_of(call);
  if (call.is_probe() && state == OcfCode::promoted) set_score(call, score_promoted);
  if (call.is_probe() && state == OcfCode::ok) set_score(call, score_unpromoted);
  return degraded_if_wanted(call, state);
}

}  // namespace

const About& Stateful::about() const {
  static const About table = make_about();
  return table;
}

OcfCode Stateful::start(Call& call) {
  return traced(call, begin(call));
}

OcfCode Stateful::stop(Call& call) {
  dump_environment(call);
  return traced(call, end(call));
}

OcfCode Stateful::monitor(Call& call) {
  return traced(call, check_state(call));
}

OcfCode Stateful::promote(Call& call) {
  return traced(call, change_role(call, promoted));
}

OcfCode Stateful::demote(Call& call) {
  return traced(call, change_role(call, unpromoted));
}

OcfCode Stateful::notify(Call& call) {
  pause_for(std::chrono::seconds(call.params().number("notify_delay")), never);
  return traced(call, OcfCode::ok);
}

OcfCode Stateful::reload(Call& call) {
  return traced(call, OcfCode::ok);
}

}  // namespace systole::agents::stateful
