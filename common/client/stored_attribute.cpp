// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/client/stored_attribute.hpp"
#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <cctype>
#include <cstdint>
#include "common/base/text.hpp"

namespace systole {
namespace {

namespace ipc = wire::ipc;

using Where = StoredAttribute::Where;

std::string_view set_element(Where where) {
  switch (where) {
    case Where::nodes:
    case Where::status:
      return "instance_attributes";
    case Where::utilization:
      return "utilization";
    case Where::crm_config:
      return "cluster_property_set";
    case Where::rsc_defaults:
    case Where::op_defaults:
      return "meta_attributes";
  }
  return "";
}

Result<std::string> path_of(const StoredAttribute& attribute) {
  std::string path = fmt::format("/cib/configuration/{}/", scope_of(attribute.where));
  if (is_of_node(attribute.where)) {
    const auto node = xpath_literal(attribute.node);
    if (!node) return Error{Errc::invalid, fmt::format("'{}' is not a valid node name", attribute.node)};
    path = attribute.where == Where::status
               ? fmt::format("/cib/status/node_state[@uname={}]/transient_attributes/", *node)
               : fmt::format("/cib/configuration/nodes/node[@uname={}]/", *node);
  }
  path += set_element(attribute.where);
  const auto step = [](std::string_view key, const std::string& value) -> Result<std::string> {
    if (value.empty()) return std::string();
    const auto literal = xpath_literal(value);
    if (!literal)
      return Error{Errc::invalid,
                   fmt::format("'{}' contains both single and double quotes, which is not supported", value)};
    return fmt::format("[@{}={}]", key, *literal);
  };
  const auto set = step("id", attribute.set), name = step("name", attribute.name), id = step("id", attribute.id);
  for (const auto* part : {&set, &name, &id})
    if (!*part) return part->error();
  return fmt::format("{}{}/nvpair{}{}", path, *set, *name, *id);
}

ipc::Request change(cib::ChangeKind kind, std::string_view scope, std::string xml, const std::string& client) {
  return ipc::ChangeCib{
      {.kind = kind, .scope = std::string(scope), .xml = std::move(xml), .allow_create = true, .client = client}};
}

/// Returns the whole path down to the nvpair. The CIB finds existing elements by their ids and creates the others.
Result<std::string> new_element(DaemonLink& daemon, const StoredAttribute& attribute, const std::string& value) {
  const auto nvpair = [&](const std::string& set) {
    return fmt::format(R"(<nvpair id="{}" name="{}" value="{}"/>)", escape_xml(set + "-" + safe_id(attribute.name)),
                       escape_xml(attribute.name), escape_xml(value));
  };
  const auto set_of = [&](const std::string& usual) {
    const std::string id = attribute.set.empty() ? usual : attribute.set;
    return fmt::format(R"(<{0} id="{1}">{2}</{0}>)", set_element(attribute.where), escape_xml(id), nvpair(id));
  };
  const std::string_view scope = scope_of(attribute.where);
  if (!is_of_node(attribute.where))
    return fmt::format(
        "<{0}>{1}</{0}>", scope,
        set_of(attribute.where == Where::crm_config ? "cib-bootstrap-options" : fmt::format("{}-options", scope)));
  const auto literal = xpath_literal(attribute.node);
  if (!literal) return Error{Errc::invalid, fmt::format("'{}' is not a valid node name", attribute.node)};
  const auto node = daemon.ask(ipc::QueryCib{
      .scope = {}, .xpath = fmt::format("/cib/configuration/nodes/node[@uname={}]", *literal), .no_children = true});
  if (!node) return node.error();
  const auto id = find_attribute(node->text, "node", "id");
  if (node->exit_code != 0 || !id)
    return Error{Errc::not_found, fmt::format("there is no node '{}' in the configuration", attribute.node)};
  const std::string set =
      set_of(fmt::format("{}-{}{}", scope, *id, attribute.where == Where::utilization ? "-utilization" : ""));
  if (attribute.where == Where::status)
    return fmt::format(
        R"(<status><node_state id="{0}" uname="{1}"><transient_attributes id="{0}">{2}</transient_attributes>)"
        "</node_state></status>",
        escape_xml(*id), escape_xml(attribute.node), set);
  return fmt::format(R"(<nodes><node id="{}" uname="{}">{}</node></nodes>)", escape_xml(*id),
                     escape_xml(attribute.node), set);
}

struct Entity {
  std::string_view name;
  char meaning;
};
constexpr std::array<Entity, 5> entities{{{"lt", '<'}, {"gt", '>'}, {"amp", '&'}, {"quot", '"'}, {"apos", '\''}}};

void append_utf8(std::string& text, std::uint32_t code) {
  const auto put = [&text](std::uint32_t byte) { text.push_back(static_cast<char>(byte)); };
  if (code < 0x80) {
    put(code);
  } else if (code < 0x800) {
    put(0xc0 | (code >> 6));
    put(0x80 | (code & 0x3f));
  } else if (code < 0x10000) {
    put(0xe0 | (code >> 12));
    put(0x80 | ((code >> 6) & 0x3f));
    put(0x80 | (code & 0x3f));
  } else {
    put(0xf0 | (code >> 18));
    put(0x80 | ((code >> 12) & 0x3f));
    put(0x80 | ((code >> 6) & 0x3f));
    put(0x80 | (code & 0x3f));
  }
}

std::optional<std::uint32_t> character_number(std::string_view name) {
  if (!name.starts_with("#")) return {};
  const bool hex = name.starts_with("#x");
  const std::string_view digits = name.substr(hex ? 2 : 1);
  std::uint32_t code = 0;
  const auto [end, failed] = std::from_chars(digits.data(), digits.data() + digits.size(), code, hex ? 16 : 10);
  if (failed != std::errc{} || end != digits.data() + digits.size() || code > 0x10ffff) return {};
  return code;
}

std::string unescape(std::string_view text) {
  std::string plain;
  while (!text.empty()) {
    const std::size_t end = text.front() == '&' ? text.find(';') : std::string_view::npos;
    if (end == std::string_view::npos) {
      plain.push_back(text.front());
      text.remove_prefix(1);
      continue;
    }
    const std::string_view name = text.substr(1, end - 1);
    const auto entity = std::ranges::find(entities, name, &Entity::name);
    if (entity != entities.end())
      plain.push_back(entity->meaning);
    else if (const auto code = character_number(name))
      append_utf8(plain, *code);
    else
      plain += text.substr(0, end + 1);
    text.remove_prefix(end + 1);
  }
  return plain;
}

/// Returns the first start tag, up to the ">" outside quotes.
std::string_view start_tag(std::string_view text) {
  char quote = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (quote != 0) {
      if (text[i] == quote) quote = 0;
    } else if (text[i] == '"' || text[i] == '\'') {
      quote = text[i];
    } else if (text[i] == '>') {
      return text.substr(0, i + 1);
    }
  }
  return text;
}

/// Returns the next start tag with this name at or after `from`; npos if there is none.
std::size_t next_tag(std::string_view xml, std::string_view tag, std::size_t from) {
  for (std::size_t at = xml.find('<', from); at != std::string_view::npos; at = xml.find('<', at + 1)) {
    const std::string_view rest = xml.substr(at + 1);
    if (rest.starts_with(tag) && rest.size() > tag.size() &&
        (std::isspace(static_cast<unsigned char>(rest[tag.size()])) != 0 || rest[tag.size()] == '>' ||
         rest[tag.size()] == '/'))
      return at;
  }
  return std::string_view::npos;
}

std::optional<std::string> attribute_of(std::string_view tag, std::string_view name) {
  std::size_t at = tag.find_first_of(" \t\n");
  while (at != std::string_view::npos) {
    at = tag.find_first_not_of(" \t\n", at);
    if (at == std::string_view::npos) break;
    const std::size_t equals = tag.find('=', at);
    if (equals == std::string_view::npos || equals + 1 >= tag.size()) break;
    const char quote = tag[equals + 1];
    const std::size_t end = tag.find(quote, equals + 2);
    if ((quote != '"' && quote != '\'') || end == std::string_view::npos) break;
    if (tag.substr(at, equals - at) == name) return unescape(tag.substr(equals + 2, end - equals - 2));
    at = end + 1;
  }
  return {};
}

}  // namespace

std::string_view scope_of(Where where) {
  switch (where) {
    case Where::nodes:
    case Where::utilization:
      return "nodes";
    case Where::status:
      return "status";
    case Where::crm_config:
      return "crm_config";
    case Where::rsc_defaults:
      return "rsc_defaults";
    case Where::op_defaults:
      return "op_defaults";
  }
  return "";
}

bool is_of_node(Where where) {
  return where == Where::nodes || where == Where::utilization || where == Where::status;
}

Result<std::vector<Nvpair>> find_stored(DaemonLink& daemon, const StoredAttribute& attribute) {
  const auto path = path_of(attribute);
  if (!path) return path.error();
  const auto reply = daemon.ask(ipc::QueryCib{.scope = {}, .xpath = *path});
  if (!reply) return reply.error();
  if (reply->exit_code == exit_code::no_such) return std::vector<Nvpair>{};
  if (reply->exit_code != 0) return refusal(*reply);
  return find_nvpairs(reply->text);
}

Result<ipc::Reply> store(DaemonLink& daemon, const StoredAttribute& attribute, const std::string& value,
                         const std::string& client) {
  const auto found = find_stored(daemon, attribute);
  if (!found) return found.error();
  if (found->size() > 1)
    return ipc::Reply{exit_code::multiple,
                      fmt::format("'{}' is set {} times; name the set with -s", attribute.name, found->size())};
  if (found->size() == 1)
    return daemon.ask(change(cib::ChangeKind::modify, scope_of(attribute.where),
                             fmt::format(R"(<nvpair id="{}" name="{}" value="{}"/>)", escape_xml(found->front().id),
                                         escape_xml(attribute.name), escape_xml(value)),
                             client));
  auto element = new_element(daemon, attribute, value);
  if (!element) return element.error();
  return daemon.ask(change(cib::ChangeKind::modify, scope_of(attribute.where), std::move(*element), client));
}

Result<ipc::Reply> erase(DaemonLink& daemon, const StoredAttribute& attribute, const std::string& client) {
  const auto found = find_stored(daemon, attribute);
  if (!found) return found.error();
  if (found->empty()) return ipc::Reply{};
  if (found->size() > 1)
    return ipc::Reply{exit_code::multiple,
                      fmt::format("'{}' is set {} times; name the set with -s", attribute.name, found->size())};
  auto done = daemon.ask(
      change(cib::ChangeKind::erase, scope_of(attribute.where),
             fmt::format(R"(<nvpair id="{}" name="{}"/>)", escape_xml(found->front().id), escape_xml(attribute.name)),
             client));
  if (done && done->exit_code == 0) done->text = found->front().id;
  return done;
}

// libxml2 prints attributes as name="value" and escapes ", <, > and &. Therefore a quote always ends the value, and a
// '>' outside quotes always ends the tag.

std::vector<Nvpair> find_nvpairs(std::string_view xml) {
  std::vector<Nvpair> found;
  for (std::size_t at = next_tag(xml, "nvpair", 0); at != std::string_view::npos;
       at = next_tag(xml, "nvpair", at + 1)) {
    const std::string_view tag = start_tag(xml.substr(at));
    found.push_back({attribute_of(tag, "id").value_or(""), attribute_of(tag, "name").value_or(""),
                     attribute_of(tag, "value").value_or("")});
  }
  return found;
}

std::optional<std::string> find_attribute(std::string_view xml, std::string_view tag, std::string_view attribute) {
  const std::size_t at = next_tag(xml, tag, 0);
  if (at == std::string_view::npos) return {};
  return attribute_of(start_tag(xml.substr(at)), attribute);
}

}  // namespace systole
