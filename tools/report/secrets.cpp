// SPDX-License-Identifier: GPL-2.0-or-later
// See secrets.hpp.
#include "tools/report/secrets.hpp"

#include <re2/re2.h>

#include <cctype>

#include "cib/xml/cib_xml.hpp"
#include "cib/xml/tree.hpp"
#include "common/base/text.hpp"

namespace systole::tools {
namespace {

constexpr const char* hidden = "****";
/// Logs need not be valid UTF-8.
constexpr auto any_bytes = RE2::Latin1;

std::string without_patterns(std::string text) {
  // What comes before a secret. MariaDB's "(using password: YES)" has none.
  static const RE2 assignment(
      R"re((?i)(using password: \w+\))|)re"
      R"re(((?:passw\w*|passphrase|pwd|secret\w*|token|api_?key|community)["']?[ \t]*[=:][ \t]*|)re"
      R"re((?:--passw\w*|--token|--secret|bearer|authorization: \w+)[ \t]+|password[ \t]*\(|)re"
      R"re(identified[ \t]+(?:with[ \t]+\w+[ \t]+)?(?:by|as)(?:[ \t]+password)?[ \t]+|)re"
      R"re((?:^|\s)(?-i:-p|-P ?|-u ?\w+:)))re"
      R"re((?:(?:password\()?'(?:[^'\\\n]|\\.|'')*'|"(?:[^"\\\n]|\\.)*"|\S+))re",
      any_bytes);
  static const RE2 login(R"((://)[^\s/]*@)", any_bytes), path(R"((https?://[^\s/?]+)[/?][^\s"']+)", any_bytes);
  static const RE2 harmless(R"((using password: \w+\))\*{4})", any_bytes);
  RE2::GlobalReplace(&text, assignment, "\\1\\2****");
  RE2::GlobalReplace(&text, harmless, "\\1");
  RE2::GlobalReplace(&text, login, "\\1****@");
  RE2::GlobalReplace(&text, path, "\\1/****");
  return text;
}

}  // namespace

/// Very short ones would also match parts of ordinary words.
void Secrets::add(std::string_view secret) {
  if (secret.size() >= 4) known_.emplace(secret);
}

std::string Secrets::clean_value(std::string_view name, const std::string& value) {
  static const RE2 secret_name("(?i)pass|pwd|secret|token|key$|community|credential|auth$|authorization", any_bytes);
  static const RE2 url(R"((\w+://)(?:[^:/]*:(.*)@)?([^/?]*)(.*))", any_bytes);
  if (RE2::PartialMatch(std::string(name), secret_name)) {
    add(value);
    return hidden;
  }
  std::string scheme, password, host, path;
  if (!RE2::FullMatch(value, url, &scheme, &password, &host, &path)) return without_patterns(value);
  add(password);
  add(path);  // that of a webhook is its only protection
  return without_patterns(scheme + (password.empty() ? "" : "@") + host + (path.empty() ? "" : "/****"));
}

Result<std::string> Secrets::clean_cib(std::string_view cib) {
  namespace xml = cib::xml;
  const auto tree = xml::parse(cib, cib.size(), "the CIB");
  if (!tree) return tree.error();
  std::vector<xmlNode*> all{xml::root_of(*tree)};
  for (std::size_t i = 0; i < all.size(); ++i) {
    for (xmlNode *child = all[i]->children, *next = nullptr; child != nullptr; child = next) {
      next = child->next;
      if (xml::is_element(child))
        all.push_back(child);
      else
        xml::remove_node(child);  // comments may contain anything
    }
    for (const char* const digest : {"op-digest", "op-restart-digest", "op-secure-digest"})
      xml::remove_attribute(all[i], digest);
    if (const auto value = xml::attribute(all[i], "value"))
      xml::set_attribute(all[i], "value", clean_value(xml::text_of(all[i], "name"), *value));
  }
  for (xmlNode* const element : all)
    for (const char* const name : {"exit-reason", "description", "value"})
      if (const auto text = xml::attribute(element, name)) xml::set_attribute(element, name, clean_text(*text));
  // crm_simulate recognizes the decisions of crmd by a comment before the first element.
  return std::string(cib.substr(0, cib::is_decision_of_crmd(cib) ? cib.find("<cib") : 0)) + xml::print(all.front());
}

std::string Secrets::clean_text(std::string text) const {
  for (const std::string& secret : known_) {
    // A short password such as "repl" must not damage the word "replica", which would reveal it.
    const bool is_word = secret.size() < 8 && std::isalnum(static_cast<unsigned char>(secret.back())) != 0;
    if (text.find(secret) != std::string::npos)
      RE2::GlobalReplace(&text, RE2(RE2::QuoteMeta(secret) + (is_word ? "\\b" : ""), any_bytes), hidden);
  }
  return without_patterns(std::move(text));
}

}  // namespace systole::tools
