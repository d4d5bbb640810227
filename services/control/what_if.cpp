// SPDX-License-Identifier: GPL-2.0-or-later
// The scheduler and the CIB are those of crmd. Every action succeeds. What an agent would change besides, such as a
// promotion score, stays as it is.
#include "services/control/what_if.hpp"
#include <fmt/format.h>
#include <algorithm>
#include <ctime>
#include <iterator>
#include <map>
#include <set>
#include "common/base/text.hpp"
#include "common/client/cib_file.hpp"
#include "health/simulated_cluster.hpp"
#include "services/control/commands.hpp"

namespace systole::control {
namespace {

using scheduler::Action;

/// After so many transitions, the cluster will never be idle.
constexpr int rounds_max = 20;

Result<health::SimulatedCluster> read_cluster(ToolContext& context, const std::string& cib_file) {
  std::string cib;
  if (!cib_file.empty()) {
    auto text = read_whole(cib_file);
    if (!text) return text.error();
    cib = std::move(*text);
  } else {
    const auto reply = context.daemon->ask(wire::ipc::QueryCib{});
    if (!reply) return reply.error();
    if (reply->exit_code != 0) return refusal(*reply);
    cib = reply->text;
  }
  return health::SimulatedCluster::of(cib, static_cast<std::int64_t>(std::time(nullptr)));
}

/// Returns the roles of active instances: "vip on n1" → "Started".
std::map<std::string, std::string> places(const health::SimulatedCluster& cluster) {
  std::map<std::string, std::string> all;
  for (const scheduler::Active& active : scheduler::observe_active(cluster.view()))
    all[fmt::format("{} on {}", active.resource.value, active.node.value)] = scheduler::to_words(active.role);
  return all;
}

std::string differences(const std::map<std::string, std::string>& before,
                        const std::map<std::string, std::string>& after) {
  std::string text;
  for (const auto& [place, role] : after) {
    const auto old = before.find(place);
    if (old == before.end()) text += fmt::format("  + {} ({})\n", place, role);
    if (old != before.end() && old->second != role)
      text += fmt::format("  ~ {} ({}, was {})\n", place, role, old->second);
  }
  for (const auto& [place, role] : before)
    if (!after.contains(place)) text += fmt::format("  - {} ({})\n", place, role);
  return text;
}

/// Simulates transitions until nothing is left to do. Returns false if that never happens.
bool react(health::SimulatedCluster& cluster, std::string& out, bool in_detail = true) {
  const auto before = places(cluster);
  std::vector<std::string> said;
  bool rests = false;
  for (int round = 0; round < rounds_max && !rests; ++round) {
    const scheduler::Transition transition = scheduler::schedule(cluster.view());
    rests = transition.empty();
    for (const std::string& problem : transition.problems) {
      std::string line = fmt::format("  ! {}\n", problem);
      if (std::ranges::find(said, line) == said.end()) said.push_back(std::move(line));
    }
    for (const Action* action : cluster.run(transition))
      if (const auto words = health::in_words(*action, in_detail)) said.push_back(fmt::format("  * {}\n", *words));
  }
  for (const std::string& line : said) out += line;
  const std::string changed = differences(before, places(cluster));
  if (said.empty() && changed.empty()) out += "  no actions\n";
  if (in_detail && !changed.empty()) out += "  then:\n" + changed;
  if (!rests)
    out += fmt::format("  ! after {} transitions the cluster still had actions to run: it never becomes idle\n",
                       rounds_max);
  return rests;
}

/// Returns the last lines: where each resource is in the end.
std::string outcome(const health::SimulatedCluster& cluster) {
  std::string text = "In the end:\n";
  for (const scheduler::Decision& decision : scheduler::schedule(cluster.view()).decisions)
    text += fmt::format("  {}: {}\n", decision.resource.value,
                        decision.node.empty() ? decision.sentence : decision.role + " on " + decision.node.value);
  return text;
}

std::string title_of(const Step& step) {
  switch (step.what) {
    case Step::What::node_dies:
      return fmt::format("node {} dies", step.value);
    case Step::What::node_leaves:
      return fmt::format("node {} is shut down", step.value);
    case Step::What::node_returns:
      return fmt::format("node {} comes back", step.value);
    case Step::What::resource_fails:
      return fmt::format("{} fails", step.value);
    case Step::What::attribute:
      return fmt::format("attribute {}", step.value);
    case Step::What::apply:
      return fmt::format("the configuration of {} is applied", step.value);
    case Step::What::time_passes:
      return fmt::format("{} pass", step.value);
  }
  return "";
}

Result<void> set_attribute(health::SimulatedCluster& cluster, const std::string& text) {
  const std::size_t colon = text.find(':'), equals = text.find('=', colon == std::string::npos ? 0 : colon);
  if (colon == std::string::npos || equals == std::string::npos || colon == 0 || equals == colon + 1)
    return Error{Errc::invalid, fmt::format("--attribute '{}': expected NODE:NAME=VALUE", text)};
  return cluster.set_attribute(NodeName{text.substr(0, colon)}, text.substr(colon + 1, equals - colon - 1),
                               text.substr(equals + 1));
}

/// Fails if the node or resource does not exist or is in the wrong state. `out` receives remarks for the user.
Result<void> happen(health::SimulatedCluster& cluster, const Step& step, std::string& out) {
  switch (step.what) {
    case Step::What::node_dies:
      return cluster.lose(NodeName{step.value});
    case Step::What::node_leaves:
      return cluster.ask_to_leave(NodeName{step.value});
    case Step::What::node_returns:
      return cluster.bring_back(NodeName{step.value});
    case Step::What::resource_fails: {
      const auto noticed = cluster.fail_resource(step.value);
      if (!noticed) return noticed.error();
      out += *noticed;
      return {};
    }
    case Step::What::attribute:
      return set_attribute(cluster, step.value);
    case Step::What::apply: {
      const auto text = read_whole(step.value);
      if (!text) return text.error();
      return cluster.configure(*text);
    }
    case Step::What::time_passes: {
      const auto interval = parse_duration(step.value);
      if (!interval)
        return Error{Errc::invalid, fmt::format("--after '{}': expected a duration, such as 10min", step.value)};
      cluster.pass_time(*interval);
      return {};
    }
  }
  return {};
}

/// The nodes on which a resource runs.
struct Placement {
  std::set<std::string> nodes;
  std::string primary;
};

std::map<std::string, Placement> placements_in(const scheduler::View& view) {
  std::map<std::string, Placement> all;
  for (const scheduler::Active& active : scheduler::observe_active(view)) {
    if (active.role == scheduler::Role::stopped || active.failed) continue;
    Placement& placement = all[health::without_number(active.resource.value)];
    placement.nodes.insert(active.node.value);
    if (active.role == scheduler::Role::promoted) placement.primary = active.node.value;
  }
  return all;
}

/// Says what the clients of a working database would notice. `lost` is the node that fails; "" for a planned change.
std::vector<std::string> effects_on_database(const health::DatabaseView& database, const Placement& before,
                                             const Placement& after, const std::string& lost) {
  const std::string& id = database.resource;
  if (after.primary.empty()) return {fmt::format("Clients cannot write to {}, because it has no primary.", id)};
  std::vector<std::string> effects;
  const auto remains = [&](const std::string& node) { return after.nodes.contains(node); };
  if (database.primary == lost) {
    effects = {fmt::format("Clients of {} lose their connections, and must connect again.", id),
               fmt::format("I{}.", database.risk.substr(1))};
  } else if (after.primary != database.primary) {
    effects = {
        fmt::format(
            "Clients of {} are disconnected. Transactions that do not end within about a second are rolled back.", id),
        fmt::format("They can write again as soon as {} is the primary, usually within seconds.", after.primary)};
    if (has(database.copies, after.primary)) effects.emplace_back("No acknowledged write is lost.");
  } else if (!std::ranges::all_of(database.copies, remains)) {
    effects = {fmt::format("Clients of {} stay connected. Their writes may pause for a few seconds.", id)};
  }
  if (after.nodes.size() == 1 && before.nodes.size() > 1)
    effects.push_back(fmt::format("Afterwards {} runs only on {}, and cannot fail over.", id, after.primary));
  return effects;
}

/// Compares the present with the end of a simulation. An address moves with its database, and is not mentioned.
std::vector<std::string> effects_on_clients(const health::Situation& now, const health::SimulatedCluster& end,
                                            const std::string& lost) {
  const health::StatusView status = health::make_status(now);
  auto before = placements_in(health::view_of(now)), after = placements_in(end.view());
  std::vector<std::string> effects;
  for (const health::ResourceView& resource : status.resources) {
    const std::string& id = resource.id;
    const Placement &was = before[id], &is = after[id];
    const bool is_address = std::ranges::count(status.addresses, id, &health::AddressView::resource) > 0;
    const auto database = std::ranges::find(status.databases, id, &health::DatabaseView::resource);
    if (database != status.databases.end()) {
      std::ranges::move(effects_on_database(*database, was, is, lost), std::back_inserter(effects));
    } else if (resource.agent.starts_with("stonith:")) {
      continue;
    } else if (is.nodes.empty() != was.nodes.empty()) {
      effects.push_back(fmt::format("{} {}.", id, is.nodes.empty() ? "stops" : "starts"));
    } else if (is.primary != was.primary && !is.primary.empty()) {
      effects.push_back(fmt::format("{} becomes the primary on {}.", id, is.primary));
    } else if (is.nodes != was.nodes && resource.instances_wanted == 1 && !is_address) {
      effects.push_back(fmt::format("{} is interrupted while it moves to {}.", id, *is.nodes.begin()));
    }
  }
  if (effects.empty()) effects.emplace_back("Nothing changes for clients.");
  return effects;
}

/// Prints what the cluster would do in this situation, and where its resources would run in the end.
int show_reaction(ToolContext& context, const health::Situation& situation, std::vector<std::string>& effects,
                  const std::string& lost = "") {
  const auto now = gather_situation(*context.daemon);
  if (!now) return fail(context, "systole", now.error());
  health::SimulatedCluster cluster = health::SimulatedCluster::of(situation);
  context.out += "The cluster would:\n";
  const bool rests = react(cluster, context.out, false);
  context.out += "\nActive afterwards:\n";
  for (const auto& [place, role] : places(cluster)) context.out += fmt::format("  {} ({})\n", place, role);
  effects = effects_on_clients(*now, cluster, lost);
  return rests ? exit_code::ok : exit_code::error;
}

/// How long a switchover prefers the node. After that, the primary stays where it is.
constexpr Duration switch_over_lasts = 120s;

/// The scheduler alone cannot know whether a database agent would accept the promotion.
int predict_loss(ToolContext& context, const std::string& node, std::vector<std::string>& effects) {
  const auto now = gather_situation(*context.daemon);
  if (!now) return fail(context, "systole", now.error());
  if (std::ranges::count(now->cluster.nodes, node, &wire::ipc::NodeInfo::name) == 0)
    return fail(context, "systole", {Errc::not_found, fmt::format("there is no node '{}'", node)});
  if (health::cannot_be_fenced(*now, node)) {
    context.out += fmt::format(
        "If {0} fails now, nothing is taken over until you run 'systole confirm-lost {0}', because it cannot be "
        "fenced. 'systole fence test' says why.\n",
        node);
    return exit_code::ok;
  }
  const std::vector<health::Ending> endings = health::endings_without(*now, node);
  if (endings.empty()) {
    context.out += fmt::format("If {} fails now, the running services continue.\n\n", node);
    return show_reaction(context, health::without_node(*now, node), effects, node);
  }
  context.out += fmt::format("If {} fails now, a service stops.\n", node);
  for (const health::Ending& ending : endings) {
    context.out += fmt::format("  {} stops: {}\n", ending.resource, ending.why);
    for (const std::string& each : ending.advice) context.out += fmt::format("    {}\n", each);
  }
  return exit_code::ok;
}

int predict_end_of_maintenance(ToolContext& context, std::vector<std::string>& effects) {
  auto after = gather_situation(*context.daemon);
  if (!after) return fail(context, "systole", after.error());
  for (cib::AttributeSet& set : after->configuration.cluster_properties) set.pairs.erase("maintenance-mode");
  const int code = show_reaction(context, *after, effects);
  effects.emplace_back(
      "This assumes that nothing has failed or was stopped during the maintenance. Otherwise the cluster recovers it "
      "now, which can mean a failover.");
  return code;
}

int run_interaction(ToolContext& context, const Interaction& wanted, bool confirmed,
                    std::vector<std::string>& effects) {
  using Kind = Interaction::Kind;
  const DryRun dry_run =
      confirmed ? DryRun() : [&](const health::Situation& after) { return show_reaction(context, after, effects); };
  switch (wanted.kind) {
    case Kind::why:
      return why(context, wanted.resource);
    case Kind::loss:
      return predict_loss(context, wanted.node, effects);
    case Kind::standby:
    case Kind::online:
      return standby(context, {.node = wanted.node, .off = wanted.kind == Kind::online, .dry_run = dry_run}, {});
    case Kind::switch_over:
    case Kind::move:
      return move_resource(context,
                           {.resource = wanted.resource,
                            .node = wanted.node,
                            .lasts = wanted.kind == Kind::move ? Duration{} : switch_over_lasts,
                            .dry_run = dry_run},
                           {});
    case Kind::cleanup:
      if (confirmed) return cleanup(context, wanted.resource, "");
      context.out += fmt::format("The cluster would forget the failures of {}, and try again where it has failed.\n",
                                 wanted.resource);
      effects = {"The cleanup itself disconnects no client.",
                 fmt::format("If {} prefers a node on which it has failed, it may move back there.", wanted.resource)};
      return exit_code::ok;
    case Kind::maintenance:
      if (confirmed) return maintenance(context, false);
      context.out += "The cluster would leave all resources as they are, and no longer start, stop or monitor them.\n";
      effects = {"Clients stay connected.",
                 "There is no failover until you end the maintenance: if a server fails, its clients have no service."};
      return exit_code::ok;
    case Kind::end_maintenance:
      return confirmed ? maintenance(context, true) : predict_end_of_maintenance(context, effects);
  }
  return exit_code::usage;
}

}  // namespace

int what_if(ToolContext& context, const WhatIfOptions& options) {
  auto cluster = read_cluster(context, options.cib_file);
  if (!cluster) return fail(context, "systole", cluster.error());
  if (options.quorum) cluster->set_quorum(*options.quorum);
  std::string left_out;
  std::string& frame = options.is_brief ? left_out : context.out;
  frame += "Before any event:\n";
  bool rests = react(*cluster, frame);
  int number = 0;
  for (const Step& step : options.steps) {
    frame += fmt::format("\n{}. {}:\n", ++number, title_of(step));
    if (const auto done = happen(*cluster, step, frame); !done) return fail(context, "systole", done.error());
    rests = react(*cluster, context.out) && rests;
    if (step.what == Step::What::node_leaves) cluster->gone(NodeName{step.value});
  }
  frame += "\n" + outcome(*cluster);
  const auto loses = [](const Step& step) {
    return step.what == Step::What::node_dies || step.what == Step::What::node_leaves;
  };
  if (!options.quorum && std::ranges::any_of(options.steps, loses))
    context.out += fmt::format(
        "Assumed: quorum is {}, whichever nodes fail (--quorum=yes or no changes this); promotion scores do not "
        "change; every action succeeds.\n",
        cluster->view().quorate ? "kept" : "still missing");
  return rests ? exit_code::ok : exit_code::error;
}

int why_not_on(ToolContext& context, const std::string& cib_file, const std::string& resource,
               const std::string& node) {
  auto cluster = read_cluster(context, cib_file);
  if (!cluster) return fail(context, "systole", cluster.error());
  const scheduler::Transition transition = scheduler::schedule_in_full(cluster->view());
  bool known = false, there = false;
  for (const scheduler::Decision& decision : transition.decisions) {
    const std::string& name = decision.resource.value;
    if (!cluster->means(resource, decision.resource)) continue;
    known = true;
    if (decision.node.value == node) {
      context.out += fmt::format("{}: it is on {}, {}\n", name, node, decision.sentence);
      there = true;
    }
    for (const auto& [other, why] : decision.elsewhere) {
      if (other.value != node) continue;
      context.out += fmt::format("{}: not on {}: {}\n", name, node, why);
      there = true;
    }
  }
  if (!known)
    return fail(context, "systole", Error{Errc::not_found, fmt::format("no resource is named '{}'", resource)});
  if (!there) return fail(context, "systole", Error{Errc::not_found, fmt::format("no node is named '{}'", node)});
  return exit_code::ok;
}

InteractionResult interact(DaemonLink& daemon, const Interaction& interaction, bool confirmed) {
  ToolContext context;
  context.environment = own_environment;
  context.daemon = &daemon;
  std::vector<std::string> effects;
  const int code = run_interaction(context, interaction, confirmed, effects);
  return {code == exit_code::ok, context.out + context.err, std::move(effects)};
}

}  // namespace systole::control
