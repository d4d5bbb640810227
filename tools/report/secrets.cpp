// SPDX-License-Identifier: GPL-2.0-or-later
// See secrets.hpp.
#include "tools/report/secrets.hpp"

#include <fmt/format.h>
#include <re2/re2.h>

#include <cctype>

#include "cib/xml/cib_xml.hpp"
#include "cib/xml/tree.hpp"
#include "common/base/text.hpp"
#include "tools/report/harmless.hpp"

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
  static const RE2 bare_login(R"(\b([\w.-]+:)[^\s/@]+@)", any_bytes), statement(R"((\bQuery: ).*)", any_bytes);
  RE2::GlobalReplace(&text, statement, "\\1****");
  RE2::GlobalReplace(&text, bare_login, "\\1****@");
  RE2::GlobalReplace(&text, assignment, "\\1\\2****");
  RE2::GlobalReplace(&text, harmless, "\\1");
  RE2::GlobalReplace(&text, login, "\\1****@");
  RE2::GlobalReplace(&text, path, "\\1/****");
  return text;
}

/// The set that contains a value may say what it is.
bool is_harmless_value(const xmlNode* element, const std::string& value) {
  namespace xml = cib::xml;
  if (xml::is_element(element, "expression"))
    return xml::text_of(element, "value-source") == "param" || is_harmless(xml::text_of(element, "attribute"), value);
  if (!xml::is_element(element, "nvpair")) return false;
  static const RE2 record(R"((?:[a-z]+=[\w.,:-]* ?)+)", any_bytes);
  const bool is_record = xml::is_element(element->parent, "cluster_property_set") &&
                         xml::text_of(element->parent, "id") == "systole-lineage";
  return is_harmless(xml::text_of(element, "name"), value) || (is_record && RE2::FullMatch(value, record)) ||
         (xml::is_element(element->parent, "utilization") && is_quantity(value));
}

}  // namespace

/// Very short ones would also match ordinary words. A part may be shorter if it stands where a password does.
void Secrets::add(const std::string& secret) {
  constexpr std::size_t bytes_min = 4, part_bytes_min = 6;
  if (secret.size() >= bytes_min) known_.insert(secret);
  for (const char* const separators : {" \t\n=:@'\"", " \t\n=:@'\"/,;?&()%"})
    for (std::size_t begin = 0, end = 0; end != std::string::npos; begin = end + 1) {
      end = secret.find_first_of(separators, begin);
      const std::string part = secret.substr(begin, end - begin);
      const bool is_value = begin > 0 && (secret[begin - 1] == ':' || secret[begin - 1] == '=');
      if (part.size() >= (is_value ? bytes_min : part_bytes_min)) known_.insert(part);
    }
}

std::string Secrets::clean_value(const std::string& value, bool harmless) {
  if (harmless) return *shown_.insert(value).first;
  add(value);
  return fmt::format("{}{}", hidden, placeholders_.try_emplace(value, placeholders_.size() + 1).first->second);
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
    for (const auto& [name, value] : xml::attributes(all[i])) {
      if (name == "description" || name.ends_with("-digest"))
        xml::remove_attribute(all[i], name.c_str());
      else if (name == "value" ? is_harmless_value(all[i], value) : is_harmless_attribute(name))
        shown_.insert(value);
      else if (name != "exit-reason")
        xml::set_attribute(all[i], name.c_str(), clean_value(value, false));
    }
  }
  for (xmlNode* const element : all)
    if (const auto text = xml::attribute(element, "exit-reason"); text && !text->empty())
      xml::set_attribute(element, "exit-reason", clean_text(*text));
  // crm_simulate recognizes the decisions of crmd by a comment before the first element.
  return std::string(cib.substr(0, cib::is_decision_of_crmd(cib) ? cib.find("<cib") : 0)) + xml::print(all.front());
}

std::string Secrets::clean_cluster_conf(std::string_view text) {
  static const RE2 section(R"(\s*(?:\w+\s*\{|\})\s*)", any_bytes), setting(R"((\s*(\w+)\s*:\s*)(.*?)\s*)", any_bytes);
  std::string cleaned;
  for (std::string line : split(text, '\n')) {
    line = line.substr(0, line.find('#'));
    std::string front, name, value;
    if (RE2::FullMatch(line, setting, &front, &name, &value))  // here, a token is a time, and a name that of a node
      line = front + clean_value(value, is_harmless(name == "token"  ? "deadtime"
                                                    : name == "name" ? "#uname"
                                                                     : name,
                                                    value));
    else if (!trim(line).empty() && !RE2::FullMatch(line, section))
      line = hidden;
    cleaned += line + "\n";  // messages name lines by their numbers
  }
  return cleaned;
}

std::string Secrets::clean_options(const std::vector<std::string>& options) {
  static const RE2 form(R"((?s)--([\w-]+)(?:=(.*))?)", any_bytes);
  std::string cleaned;
  for (const std::string& option : options) {
    std::string name, value;
    if (!RE2::FullMatch(option, form, &name, &value))  // the rest of a value with blanks
      cleaned += clean_value(option, false) + "\n";
    else
      cleaned +=
          value.empty() ? option + "\n" : fmt::format("--{}={}\n", name, clean_value(value, is_harmless(name, value)));
  }
  return cleaned;
}

/// Logs are full of numbers such as errno=28, and a secret one is known from the configuration.
std::string Secrets::without_values(const std::string& text) const {
  static const RE2 pair(R"re((?:(\w[\w.-]*)=|(?:^|\s)--([a-z][\w-]+) )('[^'\n]*'|"[^"\n]*"|[^\s'"-][^\s]*))re",
                        any_bytes);
  static const RE2 bare(R"re(["']?(.*?)["',;:.)\]]*)re", any_bytes);
  constexpr std::size_t word_bytes_max = 3;  // "add --yes to apply"
  std::string cleaned;
  re2::StringPiece rest(text), name, option, value;
  const char* copied = text.data();
  while (RE2::FindAndConsume(&rest, pair, &name, &option, &value)) {
    std::string plain;
    RE2::FullMatch(value, bare, &plain);
    const re2::StringPiece key = name.empty() ? option : name;
    if (is_quantity(plain) || shown_.contains(plain) || (name.empty() && plain.size() <= word_bytes_max) ||
        is_harmless({key.data(), key.size()}, plain))
      continue;
    cleaned.append(copied, value.data()).append(hidden);
    copied = value.data() + value.size();
  }
  return cleaned.append(copied, text.data() + text.size());
}

std::string Secrets::clean_text(std::string text) const {
  for (const std::string& secret : known_) {
    if (shown_.contains(secret) || text.find(secret) == std::string::npos) continue;
    // A short password such as "repl" must not damage the word "replica", which would reveal it.
    const bool is_word = secret.size() < 8 && std::isalnum(static_cast<unsigned char>(secret.back())) != 0;
    RE2::GlobalReplace(&text, RE2(RE2::QuoteMeta(secret) + (is_word ? "\\b" : ""), any_bytes), hidden);
  }
  return without_values(without_patterns(std::move(text)));
}

}  // namespace systole::tools
