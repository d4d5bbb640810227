// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql reseed`: its checks, and the request to the agent's helper.
#include <fmt/format.h>

#include "agents/mysql/store/own_copy.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "tools/mysql/commands.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

constexpr std::string_view reseed_tool = "systole mysql reseed";
constexpr Duration answer_timeout = 10s;

/// Whether the agent has found that this database cannot follow the primary.
bool needs_copy(const MysqlView& view) {
  const bool cannot_apply = view.says(
      view.self, [](const mysql::Report& own) { return own.fault && own.fault->kind == mysql::Fault::Kind::applier; });
  return cannot_apply || view.repair.needs_copy();
}

/// Waits until the repair has begun the copy, or has withdrawn the request.
Result<void> await_answer(const mysql::OwnCopy& state) {
  for (const Time end = boot_time() + answer_timeout;;) {
    const auto now = state.repairs();
    if (!now) return Error{now.error().code, fmt::format("the request may have been taken: {}", now.error().what)};
    if (!now->request.refusal.empty()) return Error{Errc::refused, "nothing was changed: " + now->request.refusal};
    if (!now->request.wants_copy || now->progress.is_under_way()) return {};
    if (pause_for(100ms, end)) continue;
    return Error{Errc::timeout, fmt::format("the request is stored, but the copy has not begun{}{}",
                                            now->progress.text.empty() ? "" : ": ", now->progress.text)};
  }
}

}  // namespace

Result<std::string> meaning_of_reseed(const MysqlView& view) {
  const std::string& primary = view.record.primary;
  if (view.cut_off)
    return Error{Errc::not_connected, fmt::format("{} is cut off from the cluster, so it does not know whether another "
                                                  "database has every acknowledged write",
                                                  view.self)};
  if (primary == view.self)
    return Error{Errc::refused, fmt::format("{} is the primary: its database is never replaced", view.self)};
  if (!is_primary(view) || !has(mysql::holders(facts_of(view)), primary))
    return Error{Errc::refused,
                 fmt::format("there is no primary now, so the database of {} may be needed: see 'systole "
                             "mysql status'",
                             view.self)};
  if (const auto fault = mysql::fault_of_primary(facts_of(view)))
    return Error{Errc::refused, fmt::format("the database of {} may be needed: {}", view.self, fault->why)};
  return fmt::format(
      "The database on {0} has no known fault. This command replaces it by a new copy of the one on {1}. Until the "
      "copy is complete, new writes are on {1} alone. The old database is kept beside the new one, in a directory that "
      "ends in "
      "'.systole-old'.",
      view.self, primary);
}

int reseed(ToolContext& here, const MysqlView& view, const MysqlOptions& options, const Environment& env) {
  if (is_primary(view) && view.record.primary != view.self) {
    const std::string why = why_versions_forbid_reseed(view, server_of(view.resource).release);
    if (!why.empty()) return fail(here, reseed_tool, {Errc::refused, "nothing was changed: " + why});
  }
  const bool runs = view.says(view.self, has_server);
  if (!runs && is_primary(view) && view.record.primary != view.self) {  // a server that does not start has no monitor
    SetupOptions setup = options.setup;
    setup.resource = view.resource;
    return mysql_join_again(std::move(setup));
  }
  std::string reason;
  if (!needs_copy(view)) {
    const auto meaning = meaning_of_reseed(view);
    if (!meaning) return fail(here, reseed_tool, meaning.error());
    here.out += *meaning + "\n";
    if (!options.yes) {
      here.err += fmt::format("{}: dry run: nothing was changed; add --yes to apply\n", reseed_tool);
      return exit_code::needs_force;
    }
    reason = fmt::format("a new copy was requested on {}", view.self);
  }
  const mysql::OwnCopy state(agents::paths_from(env), view.resource);
  auto asked = state.change_repairs(
      [&](mysql::Repairs& all) { all.request = {.is_due = true, .wants_copy = true, .reason = reason}; });
  if (asked) asked = await_answer(state);
  if (!asked) return fail(here, reseed_tool, asked.error());
  here.out += fmt::format("{} gets a new copy now; 'systole mysql status' shows the progress.\n", view.self);
  return exit_code::ok;
}

}  // namespace systole::tools
