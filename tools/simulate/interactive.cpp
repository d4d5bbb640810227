// SPDX-License-Identifier: GPL-2.0-or-later
// See interactive.hpp.
#include "tools/simulate/interactive.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "tools/commands.hpp"
#include "tools/simulate/what_if.hpp"
#include "tools/status.hpp"

namespace systole::tools {
namespace {

/// How long a switchover prefers the node. After that, the primary stays where it is.
constexpr Duration switch_over_lasts = 120s;

/// The scheduler alone cannot know whether a database agent would accept the promotion.
int predict_loss(ToolContext& here, const std::string& node) {
  const auto now = gather_situation(*here.daemon);
  if (!now) return fail(here, "systole", now.error());
  if (std::ranges::count(now->cluster.nodes, node, &wire::ipc::NodeInfo::name) == 0)
    return fail(here, "systole", {Errc::not_found, fmt::format("there is no node '{}'", node)});
  if (cannot_be_fenced(*now, node)) {
    here.out += fmt::format(
        "If {0} fails now, nothing is taken over until you run 'systole confirm-lost {0}', because it cannot be "
        "fenced. 'systole fence test' says why.\n",
        node);
    return exit_code::ok;
  }
  const std::vector<Ending> endings = endings_without(*now, node);
  if (endings.empty()) {
    here.out += fmt::format("If {} fails now, the running services continue.\n\n", node);
    return show_reaction(here, without_node(*now, node));
  }
  here.out += fmt::format("If {} fails now, a service stops.\n", node);
  for (const Ending& ending : endings) {
    here.out += fmt::format("  {} stops: {}\n", ending.resource, ending.why);
    for (const std::string& each : ending.advice) here.out += fmt::format("    {}\n", each);
  }
  return exit_code::ok;
}

int run_interaction(ToolContext& here, const Interaction& wanted, bool confirmed) {
  using Kind = Interaction::Kind;
  const DryRun dry_run = confirmed ? DryRun() : [&](const Situation& after) { return show_reaction(here, after); };
  switch (wanted.kind) {
    case Kind::why:
      return why(here, wanted.resource);
    case Kind::loss:
      return predict_loss(here, wanted.node);
    case Kind::standby:
    case Kind::online:
      return standby(here, {.node = wanted.node, .off = wanted.kind == Kind::online, .dry_run = dry_run}, {});
    case Kind::switch_over:
    case Kind::move:
      return move_resource(here,
                           {.resource = wanted.resource,
                            .node = wanted.node,
                            .lasts = wanted.kind == Kind::move ? Duration{} : switch_over_lasts,
                            .dry_run = dry_run},
                           {});
    case Kind::cleanup:
      if (confirmed) return cleanup(here, wanted.resource, "");
      here.out += fmt::format("The cluster would forget the failures of {}, and try again where it has failed.\n",
                              wanted.resource);
      return exit_code::ok;
  }
  return exit_code::usage;
}

}  // namespace

InteractionResult interact(DaemonLink& daemon, const Interaction& interaction, bool confirmed) {
  ToolContext here;
  here.environment = own_environment;
  here.daemon = &daemon;
  const int code = run_interaction(here, interaction, confirmed);
  return {code == exit_code::ok, here.out + here.err};
}

}  // namespace systole::tools
