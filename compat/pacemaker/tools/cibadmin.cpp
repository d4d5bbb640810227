// SPDX-License-Identifier: GPL-2.0-or-later
// cibadmin reads and changes the CIB. Its options, texts and exit codes are those of Pacemaker 2.1. After each of
// Pacemaker's error messages, a line of our own gives the details.

#include <fmt/format.h>

#include "cib/xml/cib_xml.hpp"
#include "common/client/cib_file.hpp"
#include "compat/pacemaker/tools/arguments.hpp"

namespace systole::tools {
namespace {

namespace ipc = wire::ipc;

constexpr std::string_view cibadmin_tool = "cibadmin";
constexpr std::string_view actions = "QRCMDdPBuEa";

const std::vector<Option>& cibadmin_options() {
  static const std::vector<Option> options{
      {'Q', {"query"}, Takes::nothing, "print the CIB, or a part of it"},
      {'R', {"replace"}, Takes::nothing, "replace the CIB, a section or an element"},
      {'C', {"create"}, Takes::nothing, "create an element"},
      {'M', {"modify"}, Takes::nothing, "change attributes of an element and add children"},
      {'D', {"delete"}, Takes::nothing, "delete the first matching element"},
      {'d', {"delete-all"}, Takes::nothing, "delete all elements that match --xpath (needs --force)"},
      {'P', {"patch"}, Takes::nothing, "apply a patch made by crm_diff"},
      {'B', {"bump"}, Takes::nothing, "raise the epoch"},
      {'u', {"upgrade"}, Takes::nothing, "upgrade to the latest schema (needs --force)"},
      {'E', {"erase"}, Takes::nothing, "empty the configuration (needs --force)"},
      {'a', {"empty"}, Takes::nothing, "print an empty CIB"},
      {'o', {"scope", "obj_type"}, Takes::value, "section: resources, constraints, nodes, crm_config, status …"},
      {'A', {"xpath"}, Takes::value, "the elements that match this XPath"},
      {'X', {"xml-text"}, Takes::value, "read the XML from this argument"},
      {'x', {"xml-file"}, Takes::value, "read the XML from this file"},
      {'p', {"xml-pipe"}, Takes::nothing, "read the XML from standard input"},
      {'c', {"allow-create"}, Takes::nothing, "-M creates what is missing"},
      {'n', {"no-children"}, Takes::nothing, "-Q without children"},
      {'e', {"node-path"}, Takes::nothing, "-Q --xpath: print the paths of the matching elements"},
      {'f', {"force"}, Takes::nothing, "run a dangerous command"},
      {'l', {"local"}, Takes::nothing, "accepted for compatibility; -Q always reads this node's copy"},
      {'t', {"timeout"}, Takes::value, "accepted for compatibility; has no effect"},
      {'s', {"sync-call"}, Takes::nothing, ""},
      {'N', {"node"}, Takes::value, ""},
      {'U', {"user"}, Takes::value, ""},
      {'V', {"verbose"}, Takes::nothing, ""},
      {'!', {"feature-set"}, Takes::nothing, ""},
      {'$', {"version"}, Takes::nothing, "print the version"},
      {'?', {"help"}, Takes::nothing, "print this help"},
  };
  return options;
}

/// Returns Pacemaker's text for an exit code. Scripts search for these texts.
std::string_view words_for(int code) {
  switch (code) {
    case exit_code::data:
      return "Invalid data given";
    case exit_code::no_input:
      return "File or directory does not exist";
    case exit_code::permission:
      return "Permission denied";
    case exit_code::configuration:
      return "Update does not conform to the configured schema";
    case exit_code::not_connected:
      return "Transport endpoint is not connected";
    case exit_code::old_version:
      return "Update was older than existing configuration";
    case exit_code::no_such:
      return "No such device or address";
    case exit_code::no_quorum:
      return "Quorum required";
    case exit_code::exists:
      return "File exists";
    case exit_code::timeout:
      return "Timer expired";
    default:
      return "Error";
  }
}

int failed(ToolContext& context, const ipc::Reply& reply) {
  context.err += fmt::format("Call failed: {}\n", words_for(reply.exit_code));
  if (!reply.text.empty()) context.err += fmt::format("{}: {}\n", cibadmin_tool, reply.text);
  return reply.exit_code;
}

int run(ToolContext& context, const ipc::Request& request, std::string* answer = nullptr) {
  const auto reply = context.daemon->ask(request);
  if (!reply) return fail(context, cibadmin_tool, reply.error());
  if (reply->exit_code != 0) return failed(context, *reply);
  std::string& out = answer != nullptr ? *answer : context.out;
  out += reply->text;
  if (!out.empty() && out.back() != '\n') out += '\n';
  return 0;
}

int query(ToolContext& context, const Arguments& arguments) {
  ipc::QueryCib query;
  query.scope = arguments.value('o').value_or("");
  query.xpath = arguments.value('A').value_or("");
  query.no_children = arguments.has('n');
  if (!arguments.has('e') || query.xpath.empty()) return run(context, query);
  std::string whole;
  if (const int code = run(context, ipc::QueryCib{}, &whole); code != 0) return code;
  const auto paths = cib::query_paths(whole, query.xpath);
  if (!paths) return failed(context, {exit_code_of(paths.error()), paths.error().what});
  for (const std::string& path : *paths) context.out += path + "\n";
  return 0;
}

Result<std::string> given_xml(const Arguments& arguments) {
  switch (arguments.last_of("Xxp")) {
    case 'X':
      return arguments.value('X').value_or("");
    case 'x':
      return read_whole(arguments.value('x').value_or(""));
    case 'p':
      return read_whole("-");
    default:
      return std::string();
  }
}

cib::ChangeKind change_of(char action) {
  switch (action) {
    case 'R':
    case 'E':
      return cib::ChangeKind::replace;
    case 'C':
      return cib::ChangeKind::create;
    case 'D':
    case 'd':
      return cib::ChangeKind::erase;
    case 'P':
      return cib::ChangeKind::patch;
    case 'B':
      return cib::ChangeKind::bump;
    case 'u':
      return cib::ChangeKind::upgrade;
    default:
      return cib::ChangeKind::modify;
  }
}

int change(ToolContext& context, const Arguments& arguments, char action) {
  ipc::ChangeCib change;
  cib::Change& request = change.request;
  request.kind = change_of(action);
  request.scope = arguments.value('o').value_or("");
  request.xpath = arguments.value('A').value_or("");
  request.allow_create = arguments.has('c');
  request.force = arguments.has('f');
  request.all_matches = action == 'd';
  request.client = cibadmin_tool;
  if ((action == 'E' || action == 'u' || action == 'd') && !request.force) {
    context.err += fmt::format("{}: --{} needs --force: the supplied command is considered dangerous\n", cibadmin_tool,
                               action == 'E'   ? "erase"
                               : action == 'u' ? "upgrade"
                                               : "delete-all");
    return exit_code::needs_force;
  }
  auto xml = given_xml(arguments);
  if (!xml) {
    context.err += fmt::format("{}: {}\n", cibadmin_tool, xml.error().what);
    return exit_code::no_input;
  }
  request.xml = std::move(*xml);
  if (action == 'E') {
    request.scope = "configuration";
    request.xml = "<configuration><crm_config/><nodes/><resources/><constraints/></configuration>";
  }
  const bool by_xpath = (action == 'D' || action == 'd') && !request.xpath.empty();
  const bool alone = action == 'B' || action == 'u' || by_xpath;
  if (request.xml.empty() && !alone)
    return usage(context, cibadmin_tool, "XML is missing: -p (standard input), -x FILE or -X TEXT");
  return run(context, change);
}

int query_or_change(ToolContext& context, const Arguments& arguments) {
  if (!arguments.rest().empty())
    return usage(context, cibadmin_tool, fmt::format("unexpected argument '{}'", arguments.rest().front()));
  const char action = arguments.last_of(actions);
  if (action == 0) return usage(context, cibadmin_tool, "a command is missing: -Q, -R, -C, -M, -D, -P …");
  if (action == 'a') {
    context.out += cib::empty_document("");
    return 0;
  }
  return action == 'Q' ? query(context, arguments) : change(context, arguments, action);
}

int run_cibadmin(ToolContext& context) {
  return with_arguments(context, cibadmin_tool, "read and change the cluster's configuration (CIB)", cibadmin_options(),
                        query_or_change);
}

}  // namespace

int cibadmin(ToolContext& context) {
  return on_cib_file<run_cibadmin>(context);
}

}  // namespace systole::tools
