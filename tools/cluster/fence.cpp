// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/cluster/fence.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "cib/xml/resource_xml.hpp"
#include "common/base/text.hpp"
#include "common/client/stored_attribute.hpp"
#include "services/control/commands.hpp"

namespace systole::tools {
namespace {

namespace ipc = wire::ipc;

constexpr std::string_view fence_tool = "systole fence";

Result<std::string> ask(ToolContext& context, const ipc::Request& request) {
  const auto reply = context.daemon->ask(request);
  if (!reply) return reply.error();
  if (reply->exit_code != exit_code::ok) return refusal(*reply);
  return reply->text;
}

/// A device that calls a running node off controls another machine. Fencing would succeed at once, and do nothing.
bool test_node(ToolContext& context, const ipc::NodeInfo& node) {
  const auto power = ask(context, ipc::Fence{"status", node.name});
  const bool is_wrong = power && *power == "off" && node.up;
  context.out += fmt::format(
      "{}: {}\n", node.name,
      !power     ? "FAILED: " + power.error().what
      : is_wrong ? "FAILED: the node runs, but its device reports that the power is off. Is it the right machine?"
                 : "its device answers, and the power is " + *power);
  return power && !is_wrong;
}

bool test_all(ToolContext& context, const health::Situation& now) {
  return std::ranges::count_if(now.cluster.nodes,
                               [&](const auto& node) { return !node.witness && !test_node(context, node); }) == 0;
}

int add_device(ToolContext& context, const FenceOptions& options, const health::Situation& now,
               const ipc::NodeInfo& node) {
  if (!options.agent.starts_with("fence_"))
    return usage(context, fence_tool,
                 fmt::format("'{}' is not a fence agent; 'ls /usr/sbin/fence_*' lists them", options.agent));
  std::vector<WantedPair> pairs{{"pcmk_host_list", "pcmk_host_list", node.name}};
  for (const std::string_view each : options.parameters) {
    const std::string_view name = each.substr(0, each.find('='));
    if (name.size() == each.size() || safe_id(std::string(name)) != name)
      return usage(context, fence_tool, "write each parameter as NAME=VALUE");
    pairs.push_back({name, name, each.substr(name.size() + 1)});
  }
  const std::string id = safe_id("fence-" + node.name), client = "systole fence add " + node.name;
  const std::string device =
      fmt::format(R"(<primitive id="{}" class="stonith" type="{}">{}{}{}</primitive>)", id, escape_xml(options.agent),
                  pairs_xml("instance_attributes", id + "-options", pairs),
                  pairs_xml("meta_attributes", id + "-meta", {{"retry", "failure-timeout", "60s"}}),
                  operations_xml(id, {{"monitor", "60s", "30s"}}));
  // Its monitor shows whether the other nodes reach the device, so it must not run on the node that it fences.
  const std::string ban = location_xml({id + "-elsewhere", id, node.name, "-INFINITY"});
  cib::Change request{.kind = cib::ChangeKind::replace, .xml = device};
  if (cib::find_primitive(now.configuration, ResourceId{id}) == nullptr) {
    request.kind = cib::ChangeKind::modify;
    request.allow_create = true;
    request.xml = fmt::format("<configuration><resources>{}</resources><constraints>{}</constraints></configuration>",
                              device, ban);
  }
  request.client = client;
  if (const auto done = ask(context, ipc::ChangeCib{request}); !done) return fail(context, fence_tool, done.error());
  context.out += fmt::format("The device {} is configured.\n", id);
  const bool works = test_node(context, node);
  context.out += works
                     ? "When each node has a device, run: systole fence enable\n"
                     : "The agent must be installed on the other nodes. To correct a parameter, repeat the command.\n";
  return works ? exit_code::ok : exit_code::error;
}

int enable(ToolContext& context, const health::Situation& now) {
  if (!test_all(context, now))
    return fail(context, fence_tool, {Errc::refused, "nothing was changed, because not every node can be fenced"});
  const StoredAttribute property{StoredAttribute::Where::crm_config, "stonith-enabled", {}, {}, {}};
  const StoredAttribute overruling{StoredAttribute::Where::crm_config, "fencing-enabled", {}, {}, {}};
  const auto found = find_stored(*context.daemon, overruling);
  if (!found) return fail(context, fence_tool, found.error());
  const auto done = store(*context.daemon, found->empty() ? property : overruling, "true", "systole fence enable");
  if (!done || done->exit_code != 0)
    return fail(context, fence_tool, done ? Error{Errc::refused, done->text} : done.error());
  context.out += "Fencing is enabled. Try it on each node before you need it: systole fence reboot NODE\n";
  if (now.cluster.mode == "none" || now.cluster.mode == "ping")
    context.out += "Databases rely on fencing only after: systole config set mode=fencing --yes\n";
  return exit_code::ok;
}

int switch_power(ToolContext& context, const FenceOptions& options, const health::Situation& now) {
  if (!options.yes && options.verb != "on") {
    context.out += fmt::format("This cuts the power of {} without a shutdown.\n", options.node);
    for (const health::Ending& ending : health::endings_without(now, options.node))
      context.out += fmt::format("  {} stops: {}\n", ending.resource, ending.why);
    context.out += "Dry run: nothing was changed; add --yes to do it.\n";
    return exit_code::needs_force;
  }
  if (const auto done = ask(context, ipc::Fence{options.verb, options.node}); !done)
    return fail(context, fence_tool, done.error());
  context.out += fmt::format("{} was {}.\n", options.node, options.verb == "on" ? "switched on" : "fenced");
  return exit_code::ok;
}

}  // namespace

int fence_command(ToolContext& context, const FenceOptions& options) {
  const auto now = control::gather_situation(*context.daemon);
  if (!now) return fail(context, fence_tool, now.error());
  if (options.verb == "test") return test_all(context, *now) ? exit_code::ok : exit_code::error;
  if (options.verb == "enable") return enable(context, *now);
  const auto node = std::ranges::find(now->cluster.nodes, options.node, &ipc::NodeInfo::name);
  if (node == now->cluster.nodes.end() || node->witness)
    return fail(context, fence_tool,
                {Errc::not_found, fmt::format("there is no node '{}' that runs resources", options.node)});
  return options.verb == "add" ? add_device(context, options, *now, *node) : switch_power(context, options, *now);
}

}  // namespace systole::tools
