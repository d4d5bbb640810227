// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql restart` requests a restart of all servers after a change of their configuration, and shows its steps.
#include <fmt/format.h>
#include <utility>

#include "common/base/exit_codes.hpp"
#include "common/os/interrupt.hpp"
#include "tools/mysql/request.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/steps.hpp"
#include "tools/mysql/switch.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {

namespace {

constexpr Duration restart_timeout = 1h;  // each step has a shorter limit of its own

/// Returns the new primary.
Result<std::string> watch_restart(FiledRequest& request, const SetupNames& names, const ViewReader& read_view) {
  using Stage = mysql::AdminRequest::Stage;
  mysql::AdminRequest last;
  std::string primary;
  const auto has_ended = [&](const MysqlView& view) {
    const mysql::AdminRequest before = std::exchange(last, request.poll());
    const bool is_new = last.stage != before.stage || last.node != before.node;
    if (is_new && last.stage == Stage::restarting) say(fmt::format("  - restarting the replica on {}\n", last.node));
    if (is_new && last.stage == Stage::switching) {
      say(fmt::format("  - making {} the primary\n", last.node));
      clear_moves(names.resource);
    }
    primary = view.record.primary;
    return !last.is_open();
  };
  const auto ended = await_cluster(names, restart_timeout, read_view, has_ended, "start");
  if (ended) return last.stage == Stage::done ? Result<std::string>(primary) : Error{Errc::refused, last.why};
  if (const auto withdrawn = request.withdraw(); !withdrawn)
    return Error{ended.error().code, fmt::format("{}; the cluster may still continue", ended.error().what)};
  if (ended.error().code != Errc::refused) return ended.error();
  return Error{Errc::refused, fmt::format("the server on {} does not start ({}). Correct the cause there, for example "
                                          "in my.cnf, and run 'systole cleanup {}'",
                                          last.node, ended.error().what, names.resource)};
}

}  // namespace

int mysql_restart(ToolContext& here, const MysqlOptions& options, const MysqlView& view, const ViewReader& read_view) {
  const auto target = switch_target(view, "");
  if (!target) return refuse("restart", {target.error().what});
  if (const std::string why = why_versions_forbid_restart(view); !why.empty()) return refuse("restart", {why});
  if (const auto fit = check_configuration(view, *target, options.yes); !fit)
    return refuse("restart", {fit.error().what});

  const InterruptMark mark;
  FiledRequest request(view, {.kind = mysql::AdminRequest::Kind::restart, .skips_checks = options.yes});
  if (const auto filed = request.file(view); !filed) return refuse("restart", {filed.error().what});
  const auto primary = watch_restart(request, {view.resource}, read_view);
  if (!primary) {
    here.err += fmt::format("systole mysql restart: {}\nThen run this command again: it restarts all servers.\n",
                            primary.error().what);
    return InterruptMark::is_set() ? interrupted_exit_code : exit_code::error;
  }
  here.out += fmt::format("\nAll servers of {} were restarted. {} is the primary now.\n", view.resource, *primary);
  return exit_code::ok;
}

}  // namespace systole::tools
