// SPDX-License-Identifier: GPL-2.0-or-later
// Evaluates ACLs; see acl.hpp. Permissions are combined as by cibadmin of Pacemaker 2.1.5 with CIB_file and CIB_user.
#include "cib/xml/acl.hpp"
#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <set>
#include "cib/model/change.hpp"
#include "cib/xml/reader.hpp"
#include "common/base/text.hpp"

namespace systole::cib::xml {
namespace {

bool is_enabled(const Tree& cib) {
  const auto found = find_xpath(cib, "/cib/configuration/crm_config//nvpair[@name='enable-acl']");
  return found && !found->empty() && parse_bool(text_of(found->front(), "value")).value_or(false);
}

std::string xpath_of(const xmlNode* permission) {
  if (const auto xpath = attribute(permission, "xpath")) return *xpath;
  const auto tag = attribute(permission, "object-type"), id = attribute(permission, "reference"),
             name = attribute(permission, "attribute");
  std::string xpath = "//" + tag.value_or("*");
  if (id) xpath += fmt::format("[@id='{}']", *id);
  if (name) xpath += fmt::format("[@{}]", *name);
  return xpath;
}

void add_permissions(const xmlNode* holder, std::vector<Permission>& all) {
  for (const xmlNode* one : elements(holder, "acl_permission")) {
    const std::string kind = text_of(one, "kind");
    if (kind == "read") all.push_back({Permission::Kind::read, xpath_of(one)});
    if (kind == "write") all.push_back({Permission::Kind::write, xpath_of(one)});
    if (kind == "deny") all.push_back({Permission::Kind::deny, xpath_of(one)});
  }
}

bool is_inside(const xmlNode* element, std::string_view tag) {
  for (const xmlNode* above = element; above != nullptr; above = above->parent)
    if (is_element(above, tag)) return true;
  return false;
}

/// Returns an element's attributes, in any order, its text and its comments.
std::multiset<std::string> words_of(const xmlNode* element) {
  std::multiset<std::string> words;
  for (const auto& [name, value] : attributes(element))
    if (!is_element(element, "cib") || std::ranges::count(volatile_attributes, name) == 0)
      words.insert(name + "=" + value);
  for (const xmlNode* node = element->children; node != nullptr; node = node->next)
    if ((node->type == XML_COMMENT_NODE || node->type == XML_TEXT_NODE || node->type == XML_CDATA_SECTION_NODE) &&
        node->content != nullptr)
      words.emplace(reinterpret_cast<const char*>(node->content));
  return words;
}

/// Returns all elements below this one, in the order of the document; none for nullptr.
std::vector<const xmlNode*> descendants(const xmlNode* element) {
  std::vector<const xmlNode*> all;
  for (const xmlNode* inner : element != nullptr ? elements(element) : std::vector<xmlNode*>()) {
    all.push_back(inner);
    all.append_range(descendants(inner));
  }
  return all;
}

Error denied(std::string_view what, const xmlNode* element) {
  return {Errc::permission, fmt::format("Permission denied: ACLs do not let this user {} {}", what, path_of(element))};
}

/// A new element needs no permission if it has only an id and other elements, which are checked in turn. An empty one
/// can have an effect of its own, such as <obj_ref> and <select>.
bool is_mere_container(const xmlNode* element) {
  return words_of(element).size() == (attribute(element, "id") ? 1U : 0U) && !is_inside(element->parent, "acls") &&
         (!elements(element).empty() || is_section_name(tag_of(element)));
}

/// Matches the elements of two trees, and checks whether each difference is allowed.
class Comparison {
 public:
  Comparison(const Tree& before, const Tree& after, const std::vector<Permission>& permissions)
      : before_(before, permissions), after_(after, permissions) {}

  Result<void> compare(const xmlNode* old, const xmlNode* now) const {
    if (words_of(old) != words_of(now) && !before_.may_write(old)) return denied("change", old);
    const std::vector<xmlNode*> present = elements(now);
    std::vector<bool> known(present.size());
    std::size_t last = 0;
    for (const xmlNode* was : elements(old)) {
      std::size_t at = 0;
      while (at < present.size() && (known[at] || !is_same(was, present[at]))) ++at;
      if (at == present.size()) {
        if (const auto fine = check_removed(was); !fine) return fine;
        continue;
      }
      if (at < last && !before_.may_write(old)) return denied("change the order in", old);
      last = std::max(last, at);
      known[at] = true;
      if (const auto fine = compare(was, present[at]); !fine) return fine;
    }
    for (std::size_t at = 0; at < present.size(); ++at)
      if (const auto fine = known[at] ? Result<void>() : check_new(present[at]); !fine) return fine;
    return {};
  }

 private:
  static bool is_same(const xmlNode* one, const xmlNode* other) {
    return tag_of(one) == tag_of(other) && attribute(one, "id") == attribute(other, "id");
  }

  /// In the configuration, an element is removed with its content, as in Pacemaker. In the status, each history and
  /// each attribute is removed on its own.
  Result<void> check_removed(const xmlNode* gone) const {
    if (!before_.may_write(gone)) return denied("remove", gone);
    if (!is_inside(gone, "status")) return {};
    for (const xmlNode* inner : elements(gone))
      if (const auto fine = check_removed(inner); !fine) return fine;
    return {};
  }

  Result<void> check_new(const xmlNode* made) const {
    if (!is_mere_container(made) && !after_.may_write(made)) return denied("create", made);
    for (const xmlNode* inner : elements(made))
      if (const auto fine = check_new(inner); !fine) return fine;
    return {};
  }

  Rights before_, after_;
};

// Reserved attributes and cluster properties give orders to crmd or to an agent, which carry them out as root. They are
// stored among the ordinary ones, so a permission for their section is not enough to change them: see ADR 49.

using ResourceIds = std::set<std::string, std::less<>>;

/// Agents name what they publish after their resource: "db", "db-certificate", "db_REPL_INFO".
bool is_reserved(std::string_view name, const ResourceIds& resources) {
  constexpr std::array<std::string_view, 3> orders{"enable-acl", "shutdown", "terminate"};
  constexpr std::array<std::string_view, 5> prefixes{"systole-", "master-", "clients-of-", "late-", "unstopped-"};
  if (std::ranges::count(orders, name) > 0 || resources.contains(name)) return true;
  for (std::size_t at = name.find_first_of("-_"); at != std::string_view::npos; at = name.find_first_of("-_", at + 1))
    if (resources.contains(name.substr(0, at))) return true;
  return std::ranges::any_of(prefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

/// By name: each place that sets it, with a copy of the set that contains only this pair.
using ReservedValues = std::map<std::string, std::vector<std::pair<std::string, AttributeSet>>>;

ReservedValues reserved_in(const Tree& cib, const Configuration& configuration, const ResourceIds& resources) {
  ReservedValues found;
  const auto add = [&](const std::string& place, const AttributeSet& set) {
    for (const auto& [name, value] : set.pairs)
      if (is_reserved(name, resources))
        found[name].emplace_back(place, AttributeSet{set.id, set.score, set.rule, {{name, value}}});
  };
  for (const AttributeSet& set : configuration.cluster_properties) add("", set);
  for (const Node& node : configuration.nodes)
    for (const AttributeSet& set : node.attributes) add(node.id + " " + node.uname.value, set);
  // The agents' tools take the first pair that has the name, even one that crmd ignores.
  for (const char* const section : {"crm_config", "nodes"})
    for (const xmlNode* each : descendants(child(child(root_of(cib), "configuration"), section)))
      if (is_element(each, "nvpair"))
        add(path_of(each), {{}, {}, {}, {{text_of(each, "name"), join({std::from_range, words_of(each)}, " ")}}});
  const Status status = read_status(child(root_of(cib), "status")).status;
  for (const auto& [node, state] : status.nodes) add(node.value, {{}, {}, {}, state.transient});
  return found;
}

/// Compares two whole CIBs as crmd reads them, with references resolved. Returns the name of a reserved attribute or
/// property that differs in its value or in the conditions of its set; nullopt if none does.
Result<std::optional<std::string>> reserved_difference(const Tree& before, const Tree& after) {
  const auto old_configuration = read_configuration(before), new_configuration = read_configuration(after);
  if (!old_configuration) return old_configuration.error();
  if (!new_configuration) return new_configuration.error();
  ResourceIds resources;
  for (const Configuration* const each : {&*old_configuration, &*new_configuration})
    for (const Primitive* const primitive : primitives_of(*each)) resources.insert(primitive->id.value);
  const ReservedValues old = reserved_in(before, *old_configuration, resources),
                       now = reserved_in(after, *new_configuration, resources);
  const auto [was, is] = std::ranges::mismatch(old, now);
  if (was == old.end() && is == now.end()) return std::optional<std::string>();
  return std::optional(is == now.end() || (was != old.end() && was->first < is->first) ? was->first : is->first);
}

}  // namespace

std::optional<std::vector<Permission>> permissions_of(const Tree& cib, std::string_view user,
                                                      const std::vector<std::string>& groups) {
  if (user.empty() || is_privileged(user) || !is_enabled(cib)) return {};
  std::vector<Permission> all;
  const xmlNode* const acls = child(child(root_of(cib), "configuration"), "acls");
  for (const xmlNode* holder : acls != nullptr ? elements(acls) : std::vector<xmlNode*>()) {
    const std::string name = attribute(holder, "name").value_or(text_of(holder, "id"));
    const bool meant = (is_element(holder, "acl_target") && name == user) ||
                       (is_element(holder, "acl_group") && std::ranges::find(groups, name) != groups.end());
    if (!meant) continue;
    for (const xmlNode* role : elements(holder, "role"))
      for (const xmlNode* known : elements(acls, "acl_role"))
        if (attribute(known, "id") == attribute(role, "id")) add_permissions(known, all);
    add_permissions(holder, all);
  }
  return all;
}

Rights::Rights(const Tree& tree, const std::vector<Permission>& permissions) {
  for (const Permission& permission : permissions) {
    const auto found = find_xpath(tree, permission.xpath);
    // It is unknown what this permission denies, so nothing is allowed.
    if (!found && permission.kind == Permission::Kind::deny) marks_[root_of(tree)].deny = true;
    if (!found) continue;
    for (const xmlNode* element : *found) {
      Marks& marks = marks_[element];
      if (permission.kind == Permission::Kind::read) marks.read = true;
      if (permission.kind == Permission::Kind::write) marks.write = true;
      if (permission.kind == Permission::Kind::deny) marks.deny = true;
    }
  }
}

bool Rights::allows(const xmlNode* element, bool write) const {
  for (; element != nullptr; element = element->parent) {
    const auto known = marks_.find(element);
    if (known == marks_.end()) continue;
    if (known->second.deny) return false;
    if (known->second.write || (known->second.read && !write)) return true;
  }
  return false;
}

namespace {

bool may_read_all(const xmlNode* element, const Rights& rights) {
  return rights.may_read(element) &&
         std::ranges::all_of(elements(element), [&](const xmlNode* inner) { return may_read_all(inner, rights); });
}

/// A reference copies its target to where the user can see it, if only in a message about an invalid value.
Result<void> check_references(const Tree& before, const Tree& after, const Rights& rights) {
  const auto references_in = [](const xmlNode* top) {
    std::vector<const xmlNode*> all = descendants(top);
    std::erase_if(all, [](const xmlNode* each) { return !attribute(each, "id-ref"); });
    return all;
  };
  std::set<std::pair<std::string, std::multiset<std::string>>> known;
  for (const xmlNode* each : references_in(root_of(before))) known.emplace(path_of(each->parent), words_of(each));
  std::map<std::string, bool> is_open;  // by id
  for (const xmlNode* each : descendants(child(root_of(after), "configuration")))
    if (const auto id = attribute(each, "id"))
      is_open.try_emplace(*id, true).first->second &= may_read_all(each, rights) && references_in(each).empty();
  for (const xmlNode* each : references_in(root_of(after)))
    if (!known.contains({path_of(each->parent), words_of(each)}) && !is_open[text_of(each, "id-ref")])
      return denied("refer to hidden elements in", each->parent);
  return {};
}

void remove_digests(xmlNode* element) {
  for (const char* const name : {"op-digest", "op-restart-digest", "op-secure-digest"}) remove_attribute(element, name);
  for (xmlNode* inner : elements(element)) remove_digests(inner);
}

/// Returns true if the element or something in it is readable.
bool keep_readable(xmlNode* element, const Rights& rights) {
  const bool readable = rights.may_read(element);
  bool leads = false;
  for (xmlNode* inner : elements(element)) {
    if (keep_readable(inner, rights))
      leads = true;
    else
      remove_node(inner);
  }
  if (readable) return true;
  for (const auto& [name, value] : attributes(element))
    if (name != "id") remove_attribute(element, name.c_str());
  return leads;
}

}  // namespace

bool hide_unreadable(const Tree& cib, const std::vector<Permission>& permissions) {
  const Rights rights(cib, permissions);
  // A digest of parameters would let the user test guesses of a hidden one, which a reference can put anywhere.
  const xmlNode* const configuration = child(root_of(cib), "configuration");
  xmlNode* const status = child(root_of(cib), "status");
  if (status != nullptr && !may_read_all(configuration, rights)) remove_digests(status);
  return keep_readable(root_of(cib), rights);
}

Result<void> check_changes(const Tree& before, const Tree& after, const std::vector<Permission>& permissions) {
  if (const auto fine = Comparison(before, after, permissions).compare(root_of(before), root_of(after)); !fine)
    return fine;
  constexpr std::size_t id_bytes_max = 512;  // the checks below copy an id for each element inside it
  for (const xmlNode* each : descendants(child(root_of(after), "configuration")))
    if (text_of(each, "id").size() + text_of(each, "uname").size() > id_bytes_max)
      return Error{Errc::invalid, fmt::format("with ACLs, an id has at most {} bytes", id_bytes_max)};
  if (const Rights rights(after, permissions); !may_read_all(root_of(after), rights))
    if (const auto fine = check_references(before, after, rights); !fine) return fine;
  if (Rights(before, permissions).may_write(root_of(before))) return {};
  // is_enabled() does not read the property as crmd reads others.
  const auto reserved =
      is_enabled(after) ? reserved_difference(before, after) : std::optional<std::string>("enable-acl");
  if (!reserved) return reserved.error();
  if (!*reserved) return {};
  return Error{Errc::permission,
               fmt::format("Permission denied: '{}' is reserved for users whom the ACLs let change /cib", **reserved)};
}

}  // namespace systole::cib::xml
