// SPDX-License-Identifier: GPL-2.0-or-later
// crm_node prints the names, ids and states of the nodes, and whether there is quorum. It also removes the rest of a
// node that cluster.conf no longer has.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"
#include "common/client/tool.hpp"
#include "compat/pacemaker/tools/arguments.hpp"

namespace systole::tools {
namespace {

namespace ipc = wire::ipc;

constexpr std::string_view node_tool = "crm_node";

const std::vector<Option>& node_options() {
  static const std::vector<Option> options{
      {'n', {"name"}, Takes::nothing, "print the name of this node"},
      {'i', {"cluster-id"}, Takes::nothing, "print the number of this node"},
      {'l', {"list"}, Takes::nothing, "print all nodes: number, name, member or lost"},
      {'p', {"partition"}, Takes::nothing, "print the names of the nodes that are online"},
      {'q', {"quorum"}, Takes::nothing, "print 1 if the cluster has quorum; otherwise print 0 and exit with code 106"},
      {'N', {"name-for-id"}, Takes::value, "print the name of the node with that number"},
      {'R', {"remove"}, Takes::value, "remove that node from the configuration, after cluster.conf (needs --force)"},
      {'f', {"force"}, Takes::nothing, "confirm --remove"},
      {'V', {"verbose"}, Takes::nothing, ""},
      {'Q', {"quiet"}, Takes::nothing, ""},
      {'$', {"version"}, Takes::nothing, "print the version"},
      {'?', {"help", "help-all"}, Takes::nothing, "print this help"},
  };
  return options;
}

std::string list_nodes(const ipc::ClusterInfo& cluster) {
  std::string text;
  for (const ipc::NodeInfo& node : cluster.nodes)
    text += fmt::format("{} {} {}\n", node.id, node.name, node.up ? "member" : "lost");
  return text;
}

std::string list_partition(const ipc::ClusterInfo& cluster) {
  std::string text;
  for (const ipc::NodeInfo& node : cluster.nodes)
    if (node.up) text += node.name + " ";
  return text + "\n";
}

int print_name_for_id(ToolContext& context, const ipc::ClusterInfo& cluster, const std::string& id) {
  const auto wanted = parse_int<std::uint32_t>(id);
  for (const ipc::NodeInfo& node : cluster.nodes)
    if (wanted && node.id == *wanted) {
      context.out += node.name + "\n";
      return 0;
    }
  context.err += fmt::format("{}: there is no node with number '{}'\n", node_tool, id);
  return exit_code::no_host;
}

/// As in Pacemaker, removing a node that the configuration does not have succeeds.
int remove_node(ToolContext& context, const ipc::ClusterInfo& cluster, const std::string& name) {
  if (std::ranges::find(cluster.nodes, name, &ipc::NodeInfo::name) != cluster.nodes.end()) {
    context.err += fmt::format(
        "{}: {} still belongs to the cluster: delete it in cluster.conf on every node and run 'systole reload' there "
        "first\n",
        node_tool, name);
    return exit_code::error;
  }
  const auto literal = xpath_literal(name);
  if (!literal) return usage(context, node_tool, fmt::format("'{}' is not a valid node name", name));
  const std::string xpath = fmt::format("/cib/configuration/nodes/node[@uname={}]", *literal);
  const auto reply = context.daemon->ask(
      ipc::ChangeCib{{.kind = cib::ChangeKind::erase, .xpath = xpath, .client = std::string(node_tool)}});
  if (!reply) return fail(context, node_tool, reply.error());
  return reply->exit_code == 0 || reply->exit_code == exit_code::no_such ? 0
                                                                         : fail(context, node_tool, refusal(*reply));
}

int run_crm_node(ToolContext& context, const Arguments& arguments) {
  const char action = arguments.last_of("nilpqNR");
  if (action == 0) return usage(context, node_tool, "a command is missing: -n, -i, -l, -p or -q");
  if (action == 'R' && !arguments.has('f'))
    return usage(context, node_tool, "--remove needs --force: the supplied command is considered dangerous");
  if (action == 'n') {
    // An agent that runs for a bundle or remote node needs the name of that node, not of this host.
    if (const std::string node = node_of_environment(context); !node.empty()) {
      context.out += node + "\n";
      return 0;
    }
  }
  const auto reply = context.daemon->ask(ipc::QueryCluster{});
  if (!reply) return fail(context, node_tool, reply.error());
  if (!reply->cluster) return fail(context, node_tool, refusal(*reply));
  ipc::ClusterInfo cluster = *reply->cluster;
  std::ranges::sort(cluster.nodes, {}, &ipc::NodeInfo::name);
  switch (action) {
    case 'n':
      context.out += cluster.self + "\n";
      return 0;
    case 'l':
      context.out += list_nodes(cluster);
      return 0;
    case 'p':
      context.out += list_partition(cluster);
      return 0;
    case 'q':
      context.out += cluster.quorate ? "1\n" : "0\n";
      return cluster.quorate ? 0 : exit_code::no_quorum;
    case 'R':
      return remove_node(context, cluster, arguments.value('R').value_or(""));
    case 'N':
      return print_name_for_id(context, cluster, arguments.value('N').value_or(""));
  }
  for (const ipc::NodeInfo& node : cluster.nodes)
    if (node.name == cluster.self) context.out += fmt::format("{}\n", node.id);
  return 0;
}

}  // namespace

int crm_node(ToolContext& context) {
  return with_arguments(context, node_tool,
                        "show the nodes, which of them are online, and whether the cluster has quorum", node_options(),
                        run_crm_node);
}

}  // namespace systole::tools
