// SPDX-License-Identifier: GPL-2.0-or-later
// The XML is written without a library, which would double the start-up time of every agent. The only risk is a
// forgotten escape; therefore all text goes through one function.
#include "agents/kit/table.hpp"

#include <fmt/format.h>

#include <iterator>

#include "common/base/result.hpp"
#include "common/base/text.hpp"

namespace systole::agents {

namespace {

// ocf-tester validates with a DTD. That of resource-agents is for OCF 1.0: it knows neither the attributes of 1.1 nor
// actions such as reload-agent. Therefore the document refers to our own DTD, which no other reader loads. It must not
// contain declarations itself, because Pacemaker 3.0 logs a "fatal assertion" for each. It does not name the encoding
// (UTF-8 is the default), because crmsh cannot read a document that does.
constexpr std::string_view head = R"(<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "/usr/share/systole/resource-agent.dtd">
)";

std::string_view type_name(ParamType type) {
  switch (type) {
    case ParamType::string:
      return "string";
    case ParamType::integer:
      return "integer";
    case ParamType::boolean:
      return "boolean";
    case ParamType::time:
      return "time";
  }
  return "string";
}

std::string attribute(std::string_view name, std::string_view value) {
  return value.empty() ? std::string() : fmt::format(" {}=\"{}\"", name, escape_xml(value));
}

std::string content(const Param& p, std::string_view fallback) {
  if (p.choices.empty())
    return fmt::format("<content type=\"{}\"{}/>\n", type_name(p.type), attribute("default", fallback));
  std::string out = fmt::format("<content type=\"select\"{}>\n", attribute("default", fallback));
  for (const std::string_view choice : p.choices) out += fmt::format("<option value=\"{}\"/>\n", escape_xml(choice));
  return out + "</content>\n";
}

/// Appends the parameter under an older name, or under its own one if `alias` is empty.
void append_parameter(std::string& out, const Param& p, std::string_view alias) {
  auto at = std::back_inserter(out);
  fmt::format_to(at, "<parameter name=\"{}\" unique=\"{:d}\" required=\"{:d}\" reloadable=\"{:d}\"{}>\n",
                 escape_xml(alias.empty() ? p.name : alias), p.unique, p.required && alias.empty(), p.reloadable,
                 p.unique ? attribute("unique-group", p.name) : "");
  const std::string about =
      alias.empty() ? std::string(p.about.empty() ? p.brief : p.about) : fmt::format("The older name of '{}'.", p.name);
  fmt::format_to(at, "<longdesc lang=\"en\">{}</longdesc>\n", escape_xml(about));
  fmt::format_to(at, "<shortdesc lang=\"en\">{}</shortdesc>\n", escape_xml(p.brief));
  if (!alias.empty()) {
    fmt::format_to(at, "<deprecated>\n<replaced-with name=\"{}\"/>\n</deprecated>\n", escape_xml(p.name));
  }
  out += content(p, alias.empty() ? p.fallback : std::string_view{});
  out += "</parameter>\n";
}

void append_action(std::string& out, const Action& a) {
  ensure(!a.timeout.empty());
  fmt::format_to(std::back_inserter(out), "<action{}{}{}{}{}/>\n", attribute("name", a.name),
                 attribute("timeout", a.timeout), attribute("interval", a.interval), attribute("role", a.role),
                 attribute("depth", a.depth));
}

}  // namespace

std::string meta_data(const About& about) {
  std::string out(head);
  auto at = std::back_inserter(out);
  fmt::format_to(at, "<resource-agent name=\"{}\" version=\"{}\">\n<version>1.1</version>\n", escape_xml(about.name),
                 escape_xml(about.version));
  fmt::format_to(at, "<longdesc lang=\"en\">{}</longdesc>\n<shortdesc lang=\"en\">{}</shortdesc>\n",
                 escape_xml(about.about), escape_xml(about.brief));
  out += "<parameters>\n";
  for (const Param& p : about.params) {
    append_parameter(out, p, {});
    for (const std::string_view alias : p.aliases) append_parameter(out, p, alias);
  }
  out += "</parameters>\n<actions>\n";
  for (const Action& a : about.actions) append_action(out, a);
  out += "</actions>\n</resource-agent>\n";
  return out;
}

}  // namespace systole::agents
