// SPDX-License-Identifier: GPL-2.0-or-later
#include "compat/heartbeat/merge.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cib/model/digest.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/base/text.hpp"

namespace systole::tools {
namespace {

/// The property with the digests of the last import, and with its node: "ID:DIGEST ID:DIGEST … NODE".
constexpr std::string_view memory = "heartbeat-import";

using Digests = std::map<std::string, std::string>;

/// Edits a document step by step. Each step must leave a valid CIB.
class Document {
 public:
  static Result<Document> of(std::string_view cib) {
    auto text = cib::to_document(cib);
    if (!text) return text.error();
    return Document(std::move(*text));
  }

  Result<void> apply(const cib::Change& request) {
    const auto changed = cib::apply(text_, {}, {}, request, 0);
    if (!changed) return changed.error();
    text_ = changed->document;
    return {};
  }

  Result<void> add(const std::vector<HaElement>& elements) {
    std::string resources, constraints;
    for (const HaElement& each : elements) (each.scope == "resources" ? resources : constraints) += each.xml;
    return apply({.kind = cib::ChangeKind::modify,
                  .scope = "configuration",
                  .xml = fmt::format("<configuration><resources>{}</resources><constraints>{}</constraints>"
                                     "</configuration>",
                                     resources, constraints),
                  .allow_create = true});
  }

  /// Returns "" if there is no such element.
  std::string digest_of(const std::string& id) const {
    const auto element =
        cib::query(text_, "", fmt::format("//resources/*[@id='{0}']|//constraints/*[@id='{0}']", id), false);
    return element ? cib::digest_of(cib::Pairs{{"xml", *element}}).substr(0, 12) : "";
  }

  const std::string& text() const { return text_; }

 private:
  explicit Document(std::string text) : text_(std::move(text)) {}
  std::string text_;
};

struct LastImport {
  Digests digests;
  std::string node;
};

LastImport last_import(std::string_view document) {
  LastImport last;
  for (const std::string& value : cib::select(document, fmt::format("//nvpair[@name='{}']", memory), "value")) {
    for (const std::string& entry : words(value)) {
      const std::size_t colon = entry.rfind(':');
      if (colon == std::string::npos)
        last.node = entry;
      else
        last.digests[entry.substr(0, colon)] = entry.substr(colon + 1);
    }
  }
  return last;
}

Result<void> remember(Document& document, const Digests& digests, const std::string& node) {
  std::string value;
  for (const auto& [id, digest] : digests) value += fmt::format("{}:{} ", id, digest);
  value += node;
  return document.apply(
      {.kind = cib::ChangeKind::modify,
       .scope = "crm_config",
       .xml = fmt::format(R"(<cluster_property_set id="cib-bootstrap-options"><nvpair id="cib-bootstrap-options-{0}" )"
                          R"(name="{0}" value="{1}"/></cluster_property_set>)",
                          memory, escape_xml(value)),
       .allow_create = true});
}

/// Selects elements by id.
std::string with_ids(const std::vector<std::string>& ids) {
  std::vector<std::string> tests;
  for (const std::string& id : ids) tests.push_back(fmt::format("@id='{}'", id));
  return join(tests, " or ");
}

/// Selects constraints that name one of the resources.
std::string naming(const std::vector<std::string>& resources) {
  std::vector<std::string> tests;
  for (const std::string& id : resources)
    for (const char* const attribute : {"rsc", "with-rsc", "first", "then"})
      tests.push_back(fmt::format("@{}='{}'", attribute, id));
  return join(tests, " or ");
}

/// Replaces the elements `old` by `fresh`. Constraints that others have made for these resources stay, as far as their
/// resources still exist; otherwise they are added to `lost`.
Result<void> replace(Document& document, const std::vector<std::string>& old, const std::vector<HaElement>& fresh,
                     std::vector<std::string>& lost) {
  std::vector<HaElement> others;
  if (!old.empty()) {
    const std::string path = fmt::format("//constraints/*[({}) and not({})]", naming(old), with_ids(old));
    const auto found = cib::query_paths(document.text(), path);
    for (std::size_t i = 0; found && i < found->size(); ++i)
      if (auto xml = cib::query(document.text(), "", (*found)[i], false))
        others.push_back({cib::select_first(*xml, "/*/*", "id").value_or(""), "constraints", std::move(*xml)});
    const auto done = document.apply(
        {.kind = cib::ChangeKind::erase,
         .xpath = fmt::format("//resources/*[{0}]|//constraints/*[{0} or {1}]", with_ids(old), naming(old)),
         .all_matches = true});
    if (!done) return done;
  }
  if (const auto done = document.add(fresh); !done) return done;
  for (const HaElement& each : others)
    if (!document.add({each})) lost.push_back(each.id);
  return {};
}

/// Puts the new configuration into the given CIB, so that a replacement fails if the cluster's CIB has changed since.
std::string with_configuration(std::string_view cib, std::string_view document) {
  constexpr std::string_view begin = "<configuration", end = "</configuration>";
  const std::size_t from = document.find(begin), to = document.find(end) + end.size();
  return fmt::format("{}{}</cib>", cib.substr(0, cib.find(begin)), document.substr(from, to - from));
}

}  // namespace

Result<HaMerge> merge(std::string_view cib, const std::vector<HaElement>& wanted, const std::string& node) {
  auto document = Document::of(cib);
  if (!document) return document.error();
  auto fresh = Document::of(cib::empty_document("reference"));  // shows how the CIB writes the wanted elements
  if (!fresh) return fresh.error();
  if (const auto done = fresh->add(wanted); !done) return done.error();
  const LastImport previous = last_import(document->text());
  const Digests& before = previous.digests;
  Digests after;
  HaMerge result;
  result.last_node = previous.node;
  std::vector<HaElement> fresh_elements;
  for (const HaElement& each : wanted) {
    const std::string now = document->digest_of(each.id), then = fresh->digest_of(each.id);
    const auto known = before.find(each.id);
    const std::string last = known == before.end() ? "" : known->second;
    after[each.id] = then;
    if (now == then) continue;
    if (now == last) {
      fresh_elements.push_back(each);
      (now.empty() ? result.added : result.changed).push_back(each.id);
    } else if (last != then) {  // otherwise the files still say what they said, and the administrator knows
      result.conflicts.push_back(fmt::format("{} {} in the cluster, and stays so", each.id,
                                             now.empty()    ? "was removed"
                                             : last.empty() ? "exists already"
                                                            : "was changed"));
      after[each.id] = last;
    }
  }
  for (const auto& [id, digest] : before) {
    if (std::ranges::find(wanted, id, &HaElement::id) != wanted.end()) continue;
    const std::string now = document->digest_of(id);
    if (now == digest) result.removed.push_back(id);
    if (now == digest || now.empty()) continue;
    result.conflicts.push_back(
        fmt::format("{} is no longer in Heartbeat's files, but was changed in the cluster; to remove "
                    "it, run: systole remove {}",
                    id, id));
    after[id] = digest;
  }
  std::vector<std::string> old = result.removed, lost;
  old.insert(old.end(), result.changed.begin(), result.changed.end());
  if (const auto done = replace(*document, old, fresh_elements, lost); !done) return done.error();
  for (const std::string& id : lost)
    result.conflicts.push_back(fmt::format("{} is removed, because it names a resource that is", id));
  if (const auto done = remember(*document, after, node); !done) return done.error();
  result.cib = with_configuration(cib, document->text());
  return result;
}

}  // namespace systole::tools
