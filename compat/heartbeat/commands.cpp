// SPDX-License-Identifier: GPL-2.0-or-later
#include "compat/heartbeat/commands.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <thread>

#include "common/base/text.hpp"
#include "common/config/cluster_conf.hpp"
#include "common/net/local_network.hpp"
#include "common/os/files.hpp"
#include "compat/heartbeat/ha_cf.hpp"
#include "services/control/commands.hpp"

namespace systole::tools {
namespace {

using Strings = std::vector<std::string>;
using wire::ipc::NodeInfo;

constexpr int unknown_node = 11, unknown_link = 13;  // as in Heartbeat

/// Returns the node on which the resource runs; "" if it is stopped.
std::string place_of(const health::StatusView& view, const std::string& top) {
  for (const health::ResourceView& resource : view.resources)
    for (const health::InstanceView& instance : resource.instances)
      if ((resource.id == top || resource.parent == top) && (instance.role == "Started" || instance.role == "Promoted"))
        return instance.node;
  return "";
}

/// Returns the node that a constraint prefers; "" if there is none. `systole mysql create --home` makes a rule.
std::string home_in(const cib::Location& location) {
  if (location.id.starts_with("cli-")) return "";
  if (location.rules.empty()) return location.score > Score{} ? location.node.value : "";
  for (const cib::Rule& rule : location.rules)
    for (const cib::Expression& each : rule.expressions)
      if (each.attribute == "#uname" && each.operation == cib::Compare::eq && rule.score > Score{}) return each.value;
  return "";
}

/// Returns {resource: the node that it prefers}.
std::map<std::string, std::string> homes_of(const cib::Configuration& configuration) {
  std::map<std::string, std::string> homes;
  for (const cib::Location& each : configuration.locations)
    if (std::string home = home_in(each); !home.empty()) homes[each.resource.value] = std::move(home);
  return homes;
}

/// The cluster as one subcommand of cl_status needs it.
struct StatusQuery {
  ToolContext& context;
  Strings words;  // without the subcommand and without options
  bool verbose = false;
  health::Situation situation;
  Strings ping_targets;

  const NodeInfo* node() const {
    const auto& nodes = situation.cluster.nodes;
    const auto found = std::ranges::find(nodes, words.empty() ? "" : words.front(), &NodeInfo::name);
    return found == nodes.end() ? nullptr : &*found;
  }
  bool is_ping_target() const { return !words.empty() && has(ping_targets, words.front()); }
};

std::string_view state_of(const NodeInfo& node) {
  return node.joined || node.witness ? "active" : node.up ? "up" : "dead";
}

/// The links to the node itself are always up.
std::string_view state_of_link(const NodeInfo& node, std::size_t number) {
  return number < node.links.size() && node.links[number].state == "dead" ? "dead" : "up";
}

int print(const StatusQuery& query, std::string_view line) {
  query.context.out += fmt::format("{}\n", line);
  return exit_code::ok;
}

int no_such_node(const StatusQuery& query) {
  query.context.err += "Error. May be due to incorrect node name\n";
  return unknown_node;
}

int list_nodes(const StatusQuery& query) {
  const Strings links = names_of_links(query.situation.cluster);
  for (const std::string& target : query.ping_targets)
    print(query, query.verbose ? fmt::format("\n{0}\tping\t(nodetype: ping)\n\t{0}\tup", target) : target);
  for (const NodeInfo& node : query.situation.cluster.nodes) {
    print(query, query.verbose ? fmt::format("\n{}\t{}\t(nodetype: normal)", node.name, state_of(node)) : node.name);
    for (std::size_t i = 0; query.verbose && i < links.size(); ++i)
      print(query, fmt::format("\t{}\t{}", links[i], state_of_link(node, i)));
  }
  return exit_code::ok;
}

int node_status(const StatusQuery& query) {
  if (query.is_ping_target()) return print(query, "ping");
  return query.node() == nullptr ? no_such_node(query) : print(query, state_of(*query.node()));
}

int node_type(const StatusQuery& query) {
  if (query.is_ping_target()) return print(query, "ping");
  return query.node() == nullptr ? no_such_node(query) : print(query, "normal");
}

int list_links(const StatusQuery& query) {
  if (query.node() == nullptr) return no_such_node(query);
  const Strings names = names_of_links(query.situation.cluster);
  for (std::size_t i = 0; i < names.size(); ++i)
    print(query, query.verbose ? fmt::format("\t{}\t{}", names[i], state_of_link(*query.node(), i)) : "\t" + names[i]);
  return exit_code::ok;
}

int link_state(const StatusQuery& query) {
  if (query.node() == nullptr) return no_such_node(query);
  const Strings names = names_of_links(query.situation.cluster);
  for (std::size_t i = 0; i < names.size(); ++i)
    if (query.words.size() > 1 && names[i] == query.words[1]) return print(query, state_of_link(*query.node(), i));
  query.context.err += "Error. May be due to incorrect node name or link name\n";
  return unknown_link;
}

int resource_status(const StatusQuery& query) {
  const std::string_view holding =
      holding_of(health::make_status(query.situation), query.situation.configuration, query.situation.cluster.self);
  const bool readable = has(query.context.words, "-m");
  return print(query, readable ? fmt::format("This node is holding {} resources.", holding) : std::string(holding));
}

int client_status(const StatusQuery& query) {
  print(query, "offline");  // Heartbeat's clients do not exist here
  return exit_code::error;
}

/// Prints a value of ha.cf, as it is written there.
int parameter(const StatusQuery& query) {
  const std::string name = query.words.empty() ? "" : lower(query.words.back());
  const auto text = read_file("/etc/ha.d/ha.cf");
  if (text)
    for (const HaDirective& directive : parse_ha_cf(*text).directives)
      if (directive.word == name) return print(query, join(directive.values, " "));
  query.context.err += fmt::format("ERROR: Cannot get parameter {}'s value\n", name);
  return exit_code::error;
}

const std::map<std::string, std::function<int(const StatusQuery&)>, std::less<>> subcommands{
    {"listnodes", list_nodes},
    {"nodestatus", node_status},
    {"nodetype", node_type},
    {"nodeweight", [](const StatusQuery& query) { return query.node() ? print(query, "100") : no_such_node(query); }},
    {"nodesite", [](const StatusQuery& query) { return query.node() ? print(query, "") : no_such_node(query); }},
    {"listhblinks", list_links},
    {"hblinkstatus", link_state},
    {"clientstatus", client_status},
    {"rscstatus", resource_status},
    {"hbparameter", parameter},
};

int heartbeat_status(ToolContext& context, bool runs) {
  context.out += fmt::format("Heartbeat is {} on this machine.\n", runs ? "running" : "stopped");
  return runs ? exit_code::ok : exit_code::error;
}

/// Returns the top resources that the word selects: all, local or foreign.
Strings selected(const health::Situation& situation, std::string_view word) {
  const auto homes = homes_of(situation.configuration);
  Strings chosen;
  for (const cib::Resource& resource : situation.configuration.resources) {
    const std::string id = cib::id_of(resource).value;
    const auto* const clone = std::get_if<cib::Clone>(&resource);
    if (clone != nullptr && !cib::is_promotable(*clone)) continue;  // it runs on both nodes
    const auto follows = [&](const cib::Colocation& each) { return each.resource.value == id && each.score > Score{}; };
    if (std::ranges::any_of(situation.configuration.colocations, follows)) continue;  // it moves with the other one
    const auto home = homes.find(id);
    const bool local = home == homes.end() || home->second == situation.cluster.self;
    if (word == "all" || (word == "local") == local) chosen.push_back(id);
  }
  return chosen;
}

/// Returns the node that takes over if this one gives its resources up; "" if there is none.
std::string other_node(const health::StatusView& view) {
  for (const health::NodeView& each : view.nodes)
    if (each.info.joined && !each.info.witness && !each.standby && each.info.name != view.cluster.self)
      return each.info.name;
  return "";
}

/// Moves one resource, instead of earlier moves. It can still fail over, and at its home it stays by itself after a
/// while.
int move_to(ToolContext& context, const std::string& id, const std::string& node, bool is_home) {
  ToolContext step{.words = {}, .environment = context.environment, .daemon = context.daemon, .out = {}, .err = {}};
  control::MoveOptions options;
  options.resource = id;
  options.node = node;
  if (is_home) options.lasts = 1min;
  const int code = control::move_resource(step, options, [](Duration time) { std::this_thread::sleep_for(time); });
  context.err += step.err;
  return code;
}

int move_all(ToolContext& context, std::string_view tool, bool away) {
  const std::string word = context.words.empty() ? "all" : context.words.front();
  if (context.words.size() > 1 || (word != "all" && word != "local" && word != "foreign" && word != "failback")) {
    context.err += fmt::format("usage: {} [all|foreign|local|failback]\n", tool);
    return exit_code::error;
  }
  const auto situation = control::gather_situation(*context.daemon);
  if (!situation) return fail(context, tool, situation.error());
  const health::StatusView view = health::make_status(*situation);
  const std::string& self = situation->cluster.self;
  const std::string target = away ? other_node(view) : self;
  if (target.empty()) return fail(context, tool, {Errc::refused, "no other node can take the resources over"});
  if (away) context.out += fmt::format("Going standby [{}].\n", word);
  const auto homes = homes_of(situation->configuration);
  int worst = exit_code::ok;
  for (const std::string& id : selected(*situation, word == "failback" ? "foreign" : word)) {
    if ((place_of(view, id) == self) != away) continue;
    const auto home = homes.find(id);
    worst = std::max(worst, move_to(context, id, target, home != homes.end() && home->second == target));
  }
  return worst;
}

}  // namespace

std::string_view holding_of(const health::StatusView& view, const cib::Configuration& configuration,
                            std::string_view node) {
  if (!view.cluster.settled || view.cluster.leader.empty()) return "transition";
  bool local = true;
  bool foreign = std::ranges::none_of(view.nodes, [&](const health::NodeView& each) {
    return each.info.name != node && each.info.joined && !each.info.witness;
  });
  for (const auto& [resource, home] : homes_of(configuration)) {
    const bool runs_here = place_of(view, resource) == node;
    if (home == node && !runs_here) local = false;
    if (home != node && runs_here) foreign = true;
  }
  return local && foreign ? "all" : local ? "local" : foreign ? "foreign" : "none";
}

Strings names_of_links(const wire::ipc::ClusterInfo& cluster) {
  Strings names;
  const auto other = std::ranges::find_if(cluster.nodes, [](const NodeInfo& each) { return !each.links.empty(); });
  if (other == cluster.nodes.end()) return names;
  const auto local = addresses_with_networks();
  for (const wire::ipc::LinkInfo& link : other->links) {
    const auto network = network_of(local, link.address);
    names.push_back(network ? network->interface : fmt::format("link{}", names.size()));
  }
  return names;
}

int cl_status(ToolContext& context) {
  if (context.words.empty()) {
    context.out += "usage: cl_status SUBCOMMAND [ARGUMENTS]; the subcommands are: hbstatus";
    for (const auto& [name, run] : subcommands) context.out += ", " + name;
    context.out += "\n";
    return exit_code::ok;
  }
  const std::string name = context.words.front();
  const auto known = subcommands.find(name);
  if (known == subcommands.end() && name != "hbstatus") {
    context.err += fmt::format("ERROR: {}: invalid sub-command.\n", name);
    return unknown_node;
  }
  auto situation = control::gather_situation(*context.daemon);
  if (name == "hbstatus") return heartbeat_status(context, situation.has_value());
  if (!situation && name != "hbparameter") {
    context.err += "ERROR: Heartbeat is not running on this machine.\n";
    return exit_code::error;
  }
  StatusQuery query{.context = context,
                    .words = {},
                    .situation = situation ? std::move(*situation) : health::Situation{},
                    .ping_targets = {}};
  for (std::size_t i = 1; i < context.words.size(); ++i)
    if (context.words[i] == "-v")
      query.verbose = true;
    else if (!context.words[i].starts_with('-'))
      query.words.push_back(context.words[i]);
  if (const auto conf = config::read_cluster_conf(std::string(config::default_cluster_conf)))
    query.ping_targets = conf->ping_targets;
  return known->second(query);
}

int hb_standby(ToolContext& context) {
  return move_all(context, "hb_standby", true);
}

int hb_takeover(ToolContext& context) {
  return move_all(context, "hb_takeover", false);
}

}  // namespace systole::tools
