// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql reseed` requests a new copy for a replica.
#include <fmt/format.h>

#include "agents/mysql/policy/requests.hpp"
#include "common/base/exit_codes.hpp"
#include "tools/mysql/request.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {

int reseed(ToolContext& context, const MysqlView& view, const MysqlOptions& options) {
  constexpr std::string_view tool = "systole mysql reseed";
  const std::string& node = options.node.empty() ? view.self : options.node;
  if (node == view.self && is_primary(view) && view.record.primary != node) {
    const std::string why = why_versions_forbid_reseed(view, server_of(view.resource).release);
    if (!why.empty()) return fail(context, tool, {Errc::refused, "nothing was changed: " + why});
  }
  const auto meaning = meaning_of_reseed(view, node);
  if (!meaning) return fail(context, tool, meaning.error());
  // A stopped server is replaced only if its start fails.
  if (view.says(node, mysql::has_server) && !needs_copy(facts_of(view), node) &&
      !(node == view.self && view.repair.needs_copy())) {
    say(*meaning + "\n");
    if (!options.yes) return end_dry_run("reseed");
  }
  const mysql::AdminRequest request{
      .kind = mysql::AdminRequest::Kind::reseed, .skips_checks = options.yes, .node = node};
  if (const auto done = carry_out(view, request); !done) return fail(context, tool, done.error());
  context.out += fmt::format("{0} gets a new copy now{1}; 'systole mysql status' on {0} shows the progress.\n", node,
                             view.says(node, mysql::has_server) ? "" : ", unless its server starts first");
  return exit_code::ok;
}

}  // namespace systole::tools
