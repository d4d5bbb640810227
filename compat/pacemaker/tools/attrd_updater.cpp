// SPDX-License-Identifier: GPL-2.0-or-later
// attrd_updater sets and queries transient node attributes, with dampening. Agents rely on its options, output and exit
// codes, which are Pacemaker's.
#include <fmt/format.h>

#include "common/client/tool.hpp"
#include "compat/pacemaker/tools/arguments.hpp"

namespace systole::tools {
namespace {

namespace ipc = wire::ipc;

constexpr std::string_view updater_tool = "attrd_updater";
constexpr int exit_no_value = 78;  // Pacemaker 2.1.5 returns this for an attribute that is not set

const std::vector<Option>& updater_options() {
  static const std::vector<Option> options{
      {'n', {"name"}, Takes::value, "name of the attribute"},
      {'U', {"update"}, Takes::value, "set it; value++ and value+=N add"},
      {'v', {"update-value"}, Takes::value, ""},
      {'B', {"update-both"}, Takes::value, "set value and dampening (-d)"},
      {'Y', {"update-delay"}, Takes::nothing, "set the dampening (-d) only"},
      {'Q', {"query"}, Takes::nothing, "print it"},
      {'D', {"delete"}, Takes::nothing, "delete it"},
      {'R', {"refresh"}, Takes::nothing, "accepted for compatibility; has no effect"},
      {'d', {"delay"}, Takes::value, "the dampening: how long to wait for further changes"},
      {'N', {"node"}, Takes::value, "the node of the attribute (default: this one)"},
      {'A', {"all"}, Takes::nothing, "with -Q: print the value on every node"},
      {'p', {"private"}, Takes::nothing, "never write it to the CIB"},
      {'S', {"section"}, Takes::value, ""},
      {'s', {"set"}, Takes::value, ""},
      {'l', {"lifetime"}, Takes::value, ""},
      {'q', {"quiet"}, Takes::nothing, ""},
      {'V', {"verbose"}, Takes::nothing, ""},
      {'$', {"version"}, Takes::nothing, "print the version"},
      {'?', {"help", "help-all"}, Takes::nothing, "print this help"},
  };
  return options;
}

int updater_answer(ToolContext& context, const Result<ipc::Reply>& reply) {
  if (!reply) return fail(context, updater_tool, reply.error());
  if (reply->exit_code != 0) context.err += fmt::format("{}: {}\n", updater_tool, reply->text);
  return reply->exit_code;
}

/// Escapes quotes, because agents pass these lines to the shell's eval.
std::string in_quotes(std::string_view text) {
  std::string safe;
  for (const char c : text) {
    if (c == '"')
      safe += "&quot;";
    else
      safe.push_back(c);
  }
  return safe;
}

int query(ToolContext& context, const std::string& name, const std::string& node, bool all) {
  const auto reply = context.daemon->ask(ipc::QueryAttribute{name, node, all});
  if (reply && reply->exit_code == exit_code::no_such) {
    context.err += fmt::format("Could not query value of {}: attribute does not exist\n", name);
    return exit_no_value;
  }
  const int code = updater_answer(context, reply);
  if (code != 0) return code;
  for (const ipc::AttributeValue& value : reply->attributes)
    context.out += fmt::format("name=\"{}\" host=\"{}\" value=\"{}\"\n", in_quotes(value.name), in_quotes(value.node),
                               in_quotes(value.value));
  return 0;
}

int update(ToolContext& context, const Arguments& arguments, ipc::SetAttribute set) {
  const char action = arguments.last_of("UvBYD");
  if (action == 'B' || action == 'Y') {
    const auto delay = arguments.value('d');
    if (!delay) return usage(context, updater_tool, fmt::format("-{} needs a dampening (-d)", action));
    set.dampening = parse_duration(*delay);
    if (!set.dampening) return usage(context, updater_tool, fmt::format("'{}' is not a valid duration", *delay));
  }
  if (action == 'Y') {
    const auto present = context.daemon->ask(ipc::QueryAttribute{set.name, set.node});
    if (const int code = updater_answer(context, present); code != 0) return code;
    if (!present->attributes.empty()) set.value = present->attributes.front().value;
  } else if (action != 'D') {
    set.value = arguments.value(action);
  }
  return updater_answer(context, context.daemon->ask(set));
}

int run_attrd_updater(ToolContext& context, const Arguments& arguments) {
  if (arguments.has('R')) return 0;
  ipc::SetAttribute set;
  set.name = arguments.value('n').value_or("");
  if (set.name.empty()) return usage(context, updater_tool, "the name of the attribute is missing (-n)");
  set.node = arguments.value('N').value_or("");
  if (set.node.empty() || set.node == "localhost") set.node = node_of_environment(context);
  set.is_private = arguments.has('p');
  if (arguments.has('Q')) return query(context, set.name, set.node, arguments.has('A'));
  if (arguments.last_of("UvBYD") == 0)
    return usage(context, updater_tool, "an action is missing: -U VALUE, -B VALUE -d TIME, -D or -Q");
  return update(context, arguments, std::move(set));
}

}  // namespace

int attrd_updater(ToolContext& context) {
  return with_arguments(context, updater_tool, "show, set and delete transient node attributes", updater_options(),
                        run_attrd_updater);
}

}  // namespace systole::tools
