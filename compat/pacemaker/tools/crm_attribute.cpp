// SPDX-License-Identifier: GPL-2.0-or-later
// crm_attribute and crm_master set and query node attributes and cluster properties. Their options, output and exit
// codes are those of Pacemaker 2.1.
#include <fmt/format.h>

#include "common/client/stored_attribute.hpp"
#include "common/client/tool.hpp"
#include "compat/pacemaker/tools/arguments.hpp"

namespace systole::tools {
namespace {

namespace ipc = wire::ipc;

const std::vector<Option>& attribute_options() {
  static const std::vector<Option> options{
      {'n', {"name", "attr-name"}, Takes::value, "name of the attribute"},
      {'p', {"promotion"}, Takes::maybe, "the promotion score of this resource (default: $OCF_RESOURCE_INSTANCE)"},
      {'v', {"update", "attr-value"}, Takes::value, "set it to this value"},
      {'G', {"query", "get-value"}, Takes::nothing, "print it"},
      {'D', {"delete", "delete-attr"}, Takes::nothing, "delete it"},
      {'N', {"node", "node-uname"}, Takes::value, "the node of the attribute (default: this one)"},
      {'U', {"uname"}, Takes::value, ""},
      {'l', {"lifetime"}, Takes::value, "reboot (until the node leaves) or forever"},
      {'t', {"type"}, Takes::value, "crm_config, rsc_defaults, op_defaults, nodes (= forever) or status (= reboot)"},
      {'z', {"utilization"}, Takes::nothing, "work on the node's utilization attributes"},
      {'d', {"default"}, Takes::value, "with -G: print this value if the attribute is not set"},
      {'s', {"set-name"}, Takes::value, "id of the attribute set"},
      {'i', {"id", "attr-id"}, Takes::value, "id of the nvpair"},
      {'P', {"pattern"}, Takes::nothing, "the name is a regular expression (with -D or -v, reboot only)"},
      {'q', {"quiet"}, Takes::nothing, "print the value only"},
      {'Q', {"quiet-old"}, Takes::nothing, ""},
      {'V', {"verbose"}, Takes::nothing, ""},
      {'$', {"version"}, Takes::nothing, "print the version"},
      {'?', {"help", "help-all"}, Takes::nothing, "print this help"},
  };
  return options;
}

using Where = StoredAttribute::Where;

struct AttributeCommand : StoredAttribute {
  std::string tool;
  char action = 'G';
  std::string value;
  std::optional<std::string> fallback;
  bool quiet = false, pattern = false;
};

int finish(ToolContext& context, const AttributeCommand& command, int code, const std::string& text) {
  if (code == 0) return 0;
  const bool missing = code == exit_code::no_such;
  context.err +=
      fmt::format("{}: Error performing operation: {}\n", command.tool, missing ? "No such device or address" : text);
  return code;
}

int print_value(ToolContext& context, const AttributeCommand& command, const std::optional<std::string>& value) {
  const std::optional<std::string>& shown = value ? value : command.fallback;
  if (!shown) return finish(context, command, exit_code::no_such, "");
  context.out += command.quiet
                     ? *shown + "\n"
                     : fmt::format("scope={}  name={} value={}\n", scope_of(command.where), command.name, *shown);
  return 0;
}

int transient(ToolContext& context, const AttributeCommand& command) {
  if (command.action == 'G') {
    const auto reply = context.daemon->ask(ipc::QueryAttribute{command.name, command.node});
    if (!reply) return fail(context, command.tool, reply.error());
    if (reply->exit_code != 0 && reply->exit_code != exit_code::no_such)
      return finish(context, command, reply->exit_code, reply->text);
    std::optional<std::string> value;
    if (reply->exit_code == 0 && !reply->attributes.empty()) value = reply->attributes.front().value;
    return print_value(context, command, value);
  }
  ipc::SetAttribute set;
  set.name = command.name;
  set.node = command.node;
  set.pattern = command.pattern;
  if (command.action == 'v') set.value = command.value;
  const auto reply = context.daemon->ask(set);
  if (!reply) return fail(context, command.tool, reply.error());
  return finish(context, command, reply->exit_code, reply->text);
}

int stored(ToolContext& context, AttributeCommand command) {
  if (is_of_node(command.where) && command.node.empty()) {
    const auto reply = context.daemon->ask(ipc::QueryCluster{});
    if (!reply) return fail(context, command.tool, reply.error());
    if (!reply->cluster) return finish(context, command, reply->exit_code, reply->text);
    command.node = reply->cluster->self;
  }
  if (command.action == 'G') {
    const auto found = find_stored(*context.daemon, command);
    if (!found) return fail(context, command.tool, found.error());
    return print_value(context, command, found->empty() ? std::nullopt : std::optional(found->front().value));
  }
  const auto done = command.action == 'D' ? erase(*context.daemon, command, command.tool)
                                          : store(*context.daemon, command, command.value, command.tool);
  if (!done) return fail(context, command.tool, done.error());
  if (command.action == 'D' && done->exit_code == 0 && !done->text.empty())
    context.out += fmt::format("Deleted {} {}: id={} name={}\n", scope_of(command.where),
                               command.where == Where::crm_config ? "option" : "attribute", done->text, command.name);
  return finish(context, command, done->exit_code, done->text);
}

/// Returns "" if the name is missing.
std::string name_of(const ToolContext& context, const Arguments& arguments, bool promotion) {
  if (!promotion) return arguments.value('n').value_or("");
  const auto resource = arguments.value('p') ? arguments.value('p') : context.environment("OCF_RESOURCE_INSTANCE");
  return resource && !resource->empty() ? "master-" + *resource : "";
}

std::optional<Where> where_of(const Arguments& arguments, bool promotion, bool has_node) {
  const std::string type = arguments.value('l').value_or(arguments.value('t').value_or(""));
  if (type == "reboot") return Where::status;
  const bool permanent = type == "forever" || type == "nodes" || (type.empty() && has_node && !promotion);
  if (permanent) return arguments.has('z') ? Where::utilization : Where::nodes;
  for (const Where each : {Where::status, Where::crm_config, Where::rsc_defaults, Where::op_defaults})
    if (type == scope_of(each)) return each;
  if (!type.empty()) return {};
  return promotion ? Where::status : Where::crm_config;
}

int run(ToolContext& context, const std::string& tool, const Arguments& arguments, bool promotion) {
  AttributeCommand command;
  command.tool = tool;
  command.name = name_of(context, arguments, promotion);
  if (command.name.empty())
    return usage(context, tool,
                 promotion
                     ? "the resource of the promotion score is missing: add -p RESOURCE, or set OCF_RESOURCE_INSTANCE"
                     : "the name of the attribute is missing (-n)");
  command.node = arguments.value('N').value_or(arguments.value('U').value_or(""));
  const auto where = where_of(arguments, promotion, !command.node.empty());
  if (!where)
    return usage(context, tool,
                 "-t takes crm_config, nodes, status, rsc_defaults or op_defaults, and -l reboot or forever");
  command.where = *where;
  if (command.node.empty() || command.node == "localhost") command.node = node_of_environment(context);
  command.action = arguments.last_of("vGD");
  if (command.action == 0) command.action = 'G';
  command.value = arguments.value('v').value_or("");
  command.set = arguments.value('s').value_or("");
  command.id = arguments.value('i').value_or("");
  command.fallback = arguments.value('d');
  command.quiet = arguments.has('q') || arguments.has('Q');
  command.pattern = arguments.has('P');
  if (command.pattern && command.where != Where::status) return usage(context, tool, "-P needs -l reboot");
  const bool in_file = !context.environment("CIB_file").value_or("").empty();
  if (command.pattern && in_file) return usage(context, tool, "-P is not supported with CIB_file");
  return command.where == Where::status && !in_file ? transient(context, command) : stored(context, command);
}

int run_crm_attribute(ToolContext& context, const Arguments& arguments) {
  return run(context, "crm_attribute", arguments, arguments.has('p'));
}

}  // namespace

int crm_attribute(ToolContext& context) {
  return with_arguments(context, "crm_attribute", "show, set and delete node attributes and cluster properties",
                        attribute_options(), run_crm_attribute);
}

int crm_master(ToolContext& context) {
  std::vector<Option> mine = attribute_options();
  std::erase_if(mine, [](const Option& option) { return option.letter == 'z'; });
  mine.push_back({'r', {"resource"}, Takes::value, "the resource (default: $OCF_RESOURCE_INSTANCE)"});
  auto words = context.words;
  const auto first = Arguments::parse(mine, words);
  if (!first) return usage(context, "crm_master", first.error().what);
  if (first->has('?')) {
    context.out +=
        help_text("crm_master: the promotion score of a resource on a node (same as crm_attribute -p)", mine);
    return 0;
  }
  // crm_master's -r RESOURCE is -p RESOURCE of crm_attribute.
  if (const auto resource = first->value('r')) words.insert(words.end(), {"-p", *resource});
  const auto arguments = Arguments::parse(mine, words);
  return run(context, "crm_master", *arguments, true);
}

}  // namespace systole::tools
