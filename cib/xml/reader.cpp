// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the configuration. The document has been checked before, so a missing part is absent, not an error; only
// intervals and limits are still checked here. Everything that has no effect in this product is listed in
// Configuration::unsupported, and so are constraints that depend on it. Their resources are refused if they are
// mandatory.
#include "cib/xml/reader.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "cib/model/options.hpp"
#include "cib/xml/schema.hpp"
#include "common/base/limits.hpp"
#include "common/base/text.hpp"

namespace systole::cib {

namespace xml {

namespace {

/// Pacemaker 3.0.3 has new names for these options, which win over the old ones. The model has only the old ones.
std::vector<AttributeSet> with_old_names(std::vector<AttributeSet> sets) {
  constexpr std::pair<const char*, const char*> renamed[]{{"fencing-enabled", "stonith-enabled"},
                                                          {"fencing-action", "stonith-action"},
                                                          {"fencing-reaction", "fence-reaction"},
                                                          {"fencing-timeout", "stonith-timeout"},
                                                          {"fencing-watchdog-timeout", "stonith-watchdog-timeout"},
                                                          {"fencing-max-attempts", "stonith-max-attempts"},
                                                          {"stop-removed-resources", "stop-orphan-resources"},
                                                          {"cancel-removed-actions", "stop-orphan-actions"}};
  for (const auto& [name, old_name] : renamed) {
    const bool overrules = value_of(sets, name).has_value();
    for (AttributeSet& set : sets) {
      if (overrules) set.pairs.erase(old_name);
      if (auto pair = set.pairs.extract(name)) set.pairs[old_name] = std::move(pair.mapped());
    }
  }
  return sets;
}

Score score_of(const xmlNode* element, Score fallback = {}) {
  const auto text = attribute(element, "score");
  return text ? parse_score(*text).value_or(fallback) : fallback;
}

std::string name_of(const xmlNode* element) {
  const std::string id = text_of(element, "id");
  return std::string(tag_of(element)) + (id.empty() ? "" : " " + id);
}

Compare compare_of(std::string_view word) {
  if (word == "lt") return Compare::lt;
  if (word == "gt") return Compare::gt;
  if (word == "lte") return Compare::lte;
  if (word == "gte") return Compare::gte;
  if (word == "ne") return Compare::ne;
  if (word == "defined") return Compare::defined;
  if (word == "not_defined") return Compare::not_defined;
  return Compare::eq;
}

ValueType value_type_of(std::string_view word) {
  if (word == "string") return ValueType::string;
  if (word == "integer") return ValueType::integer;
  if (word == "number") return ValueType::number;
  if (word == "version") return ValueType::version;
  return ValueType::automatic;
}

Expression::Source source_of(std::string_view word) {
  if (word == "param") return Expression::Source::parameter;
  return word == "meta" ? Expression::Source::meta : Expression::Source::literal;
}

/// Pacemaker replaces %0 to %9 by parts of the id that rsc-pattern has matched.
bool uses_submatch(std::string_view name) {
  return std::ranges::adjacent_find(name, [](char a, char b) { return a == '%' && b >= '0' && b <= '9'; }) !=
         name.end();
}

/// Reads a date. Sets `invalid` if the attribute is present, but not a valid date.
std::optional<Moment> moment_of(const xmlNode* element, const char* name, bool& invalid) {
  const auto text = attribute(element, name);
  const auto moment = text ? parse_moment(*text) : std::nullopt;
  invalid = invalid || (text && !moment);
  return moment;
}

/// Returns nullopt if a part is missing or not understood.
std::optional<DateExpression> date_expression_of(const xmlNode* element) {
  bool invalid = false;
  DateExpression read{text_of(element, "id"),
                      DateTest::within,
                      moment_of(element, "start", invalid),
                      moment_of(element, "end", invalid),
                      {}};
  const std::string operation = attribute(element, "operation").value_or("in_range");
  const xmlNode *duration = child(element, "duration"), *spec = child(element, "date_spec");
  if (read.start && !read.end && duration != nullptr) {
    read.end = read.start;
    for (const auto& [unit, amount] : attributes(duration))
      if (unit != "id" && !add_duration(*read.end, unit, parse_int<std::int64_t>(amount).value_or(0))) invalid = true;
  }
  if (operation == "date_spec" && spec != nullptr) {
    read.test = DateTest::spec;
    for (const auto& [name, value] : attributes(spec)) {
      if (name == "id") continue;
      const auto range = parse_date_range(name, value);
      if (range) read.spec.push_back(*range);
      invalid = invalid || !range;
    }
    return invalid ? std::nullopt : std::optional(std::move(read));
  }
  if (operation == "lt") read.test = DateTest::before;
  if (operation == "gt") read.test = DateTest::after;
  const bool complete = operation == "lt"   ? read.end.has_value()
                        : operation == "gt" ? read.start.has_value()
                                            : operation == "in_range" && (read.start || read.end);
  return complete && !invalid ? std::optional(std::move(read)) : std::nullopt;
}

/// An operation of a primitive replaces those of its template that have the same name and this role.
std::string special_role(const Operation& operation) {
  const auto role = operation.attributes.find("role");
  return role == operation.attributes.end() || role->second == "Started" || role->second == "Unpromoted" ? ""
                                                                                                         : role->second;
}

/// Returns an <rsc_expression> or <op_expression> as a rule.
Rule facts_rule(const xmlNode* element) {
  const std::string prefix(tag_of(element) == "rsc_expression" ? resource_fact : operation_fact);
  Rule read;
  for (auto& [name, value] : attributes(element)) {
    if (const auto length = name == "interval" ? parse_duration(value) : std::nullopt)
      value = std::to_string(to_ms(*length));
    if (name != "id") read.expressions.push_back({text_of(element, "id"), prefix + name, value});
  }
  return read;
}

std::string last_change_of(const xmlNode* cib) {
  const Version version = version_of(cib);
  std::string text = fmt::format("version {}.{}", version.admin_epoch, version.epoch);
  for (const auto& [word, name] : {std::pair{"of", "cib-last-written"}, std::pair{"by", "update-user"},
                                   std::pair{"with", "update-client"}, std::pair{"on", "update-origin"}})
    if (const auto value = attribute(cib, name)) text += fmt::format(" {} {}", word, *value);
  return text;
}

class Reader {
 public:
  Reader(Configuration& out, const Ids& ids, std::vector<std::string>& problems)
      : out_(out), ids_(ids), problems_(problems) {}

  void read(const xmlNode* cib) {
    out_.version = version_of(cib);
    out_.last_change = last_change_of(cib);
    const xmlNode* configuration = child(cib, "configuration");
    out_.cluster_properties = with_old_names(sets(child(configuration, "crm_config"), "cluster_property_set"));
    for (const char* port : {"remote-tls-port", "remote-clear-port"})
      if (attribute(cib, port)) unsupported(cib, port);
    out_.resource_defaults = sets(child(configuration, "rsc_defaults"), "meta_attributes");
    out_.operation_defaults = sets(child(configuration, "op_defaults"), "meta_attributes");
    for (const xmlNode* node : elements(child(configuration, "nodes"), "node")) read_node(node);
    for (const xmlNode* resource : elements(child(configuration, "resources"))) read_resource(resource);
    for (const xmlNode* tag : elements(child(configuration, "tags"), "tag")) read_tag(tag);
    for (const xmlNode* constraint : elements(child(configuration, "constraints"))) read_constraint(constraint);
    for (const xmlNode* level : elements(child(configuration, "fencing-topology"), "fencing-level"))
      out_.fencing_levels.push_back({parse_int<int>(text_of(level, "index")).value_or(1), text_of(level, "target"),
                                     text_of(level, "target-pattern"), text_of(level, "target-attribute"),
                                     text_of(level, "target-value"), split(text_of(level, "devices"), ',')});
    for (const xmlNode* section : elements(configuration)) {
      const std::string_view tag = tag_of(section);
      const bool known = tag == "crm_config" || tag == "nodes" || tag == "resources" || tag == "constraints" ||
                         tag == "rsc_defaults" || tag == "op_defaults" || tag == "acls" || tag == "alerts" ||
                         tag == "fencing-topology" || tag == "tags";
      if (known) continue;
      for (const xmlNode* inner : elements(section)) unsupported(inner);
    }
    note_unsupported_options(out_);
  }

 private:
  void unsupported(const xmlNode* element, std::string_view why = {}) {
    out_.unsupported.push_back(name_of(element) + (why.empty() ? "" : fmt::format(" ({})", why)));
  }

  /// Follows id-ref to an element with the same tag, or returns nullptr. Without id-ref, returns the element itself.
  const xmlNode* resolved(const xmlNode* element) const {
    const auto reference = attribute(element, "id-ref");
    if (!reference) return element;
    const auto found = ids_.find(*reference);
    return found != ids_.end() && tag_of(found->second) == tag_of(element) ? found->second : nullptr;
  }

  /// Returns false, and reports it once, if references make the configuration larger than the limit. Ten rules that
  /// each refer to the next one ten times would be ten billion.
  bool has_room() {
    if (parts_ > limits::cib_parts_max) return false;
    if (++parts_ > limits::cib_parts_max)
      problems_.push_back(
          fmt::format("with all that id-ref refers to, the CIB has more than {} elements", limits::cib_parts_max));
    return parts_ <= limits::cib_parts_max;
  }

  Rule rule(const xmlNode* element, std::size_t depth = 0) {
    Rule read;
    if (!has_room()) return read;
    const xmlNode* target = resolved(element);
    if (target == nullptr || depth > limits::xml_depth_max) {  // a rule that refers to its own ancestor never ends
      read.unsupported = name_of(element);
      unsupported(element, "id-ref refers to a missing element");
      return read;
    }
    read.id = text_of(target, "id");
    read.score = score_of(target);
    read.score_attribute = text_of(target, "score-attribute");
    if (uses_submatch(read.score_attribute)) {
      read.unsupported = name_of(target);
      unsupported(target, read.score_attribute);
    }
    read.any = text_of(target, "boolean-op") == "or";
    read.role = modern_role(text_of(target, "role"));
    for (const xmlNode* part : elements(target)) {
      if (!has_room()) return read;
      if (tag_of(part) == "expression" && !uses_submatch(text_of(part, "attribute"))) {
        read.expressions.push_back({text_of(part, "id"), text_of(part, "attribute"), text_of(part, "value"),
                                    compare_of(text_of(part, "operation")), value_type_of(text_of(part, "type")),
                                    source_of(text_of(part, "value-source"))});
      } else if (auto date = tag_of(part) == "date_expression" ? date_expression_of(part) : std::nullopt) {
        read.dates.push_back(std::move(*date));
      } else if (tag_of(part) == "rsc_expression" || tag_of(part) == "op_expression") {
        read.rules.push_back(facts_rule(part));
      } else if (tag_of(part) == "rule") {
        read.rules.push_back(rule(part, depth + 1));
        if (!read.rules.back().unsupported.empty()) read.unsupported = read.rules.back().unsupported;
      } else {
        read.unsupported = name_of(part);
        unsupported(part);
      }
    }
    return read;
  }

  std::vector<AttributeSet> sets(const xmlNode* parent, std::string_view tag) {
    std::vector<AttributeSet> found;
    for (const xmlNode* element : elements(parent, tag)) {
      const xmlNode* target = resolved(element);
      if (target == nullptr) {
        unsupported(element, "id-ref refers to a missing element");
        continue;
      }
      AttributeSet set{text_of(target, "id"), score_of(target), {}, {}};
      if (const xmlNode* only = child(target, "rule"); only != nullptr) set.rule = rule(only);
      for (const xmlNode* pair : elements(target, "nvpair")) {
        if (!has_room()) return found;
        const xmlNode* source = resolved(pair);
        if (source == nullptr) continue;
        const auto value = attribute(source, "value");
        const std::string name = attribute(pair, "name").value_or(text_of(source, "name"));
        if (value && !name.empty()) set.pairs.emplace(name, *value);
      }
      found.push_back(std::move(set));
    }
    return found;
  }

  void read_node(const xmlNode* element) {
    if (attribute(element, "type").value_or("member") != "member") unsupported(element, "type");
    if (score_of(element) != Score{}) unsupported(element, "score");
    out_.nodes.push_back({text_of(element, "id"), NodeName{text_of(element, "uname")}, text_of(element, "type"),
                          sets(element, "instance_attributes"), sets(element, "utilization")});
  }

  std::vector<Operation> operations(const xmlNode* primitive) {
    std::vector<Operation> found;
    for (const xmlNode* list : elements(primitive, "operations")) {
      const xmlNode* target = resolved(list);
      for (const xmlNode* op : elements(target, "op")) {
        if (!has_room()) return found;
        Operation read;
        const std::string interval = attribute(op, "interval").value_or("0");
        if (const auto length = parse_duration(interval)) {
          read.interval = *length;
        } else {
          problems_.push_back(fmt::format("{}: interval=\"{}\" is not a valid duration (10s, 500ms, 1min, PT10S)",
                                          label(op), interval));
        }
        for (auto& [name, value] : attributes(op)) {
          if (name == "role") value = modern_role(value);
          if (name == "id") {
            read.id = value;
          } else if (name == "name") {
            read.name = value;
          } else if (name != "interval") {
            read.attributes.emplace(name, value);
          }
        }
        read.meta = sets(op, "meta_attributes");
        read.instance = sets(op, "instance_attributes");
        found.push_back(std::move(read));
      }
    }
    return found;
  }

  /// Returns the template that a primitive names; nullptr if it does not exist.
  const xmlNode* template_of(const xmlNode* primitive) const {
    const auto found = ids_.find(text_of(primitive, "template"));
    return found != ids_.end() && tag_of(found->second) == "template" ? found->second : nullptr;
  }

  /// Adds what this element, a primitive or its template, defines. Of equal attributes, the later one counts.
  void add_definition(Primitive& read, const xmlNode* element) {
    const auto add = [&](std::vector<AttributeSet>& all, std::string_view tag) {
      for (AttributeSet& set : sets(element, tag)) all.push_back(std::move(set));
    };
    add(read.meta, "meta_attributes");
    add(read.instance, "instance_attributes");
    add(read.utilization, "utilization");
  }

  Primitive primitive(const xmlNode* element) {
    Primitive read;
    read.id.value = text_of(element, "id");
    read.operations = operations(element);
    const xmlNode* base = element;
    if (attribute(element, "template")) {
      base = template_of(element);
      collections_[text_of(base, "id")].push_back(read.id.value);
      add_definition(read, base);
      for (Operation& op : operations(base)) {
        const auto same = [&](const Operation& own) {
          return own.name == op.name && special_role(own) == special_role(op);
        };
        if (std::ranges::none_of(read.operations, same)) read.operations.push_back(std::move(op));
      }
    }
    read.standard = text_of(base, "class");
    read.provider = text_of(base, "provider");
    read.type = text_of(base, "type");
    add_definition(read, element);
    known_.insert(read.id.value);
    return read;
  }

  Group group(const xmlNode* element) {
    Group read;
    read.id.value = text_of(element, "id");
    read.meta = sets(element, "meta_attributes");
    read.instance = sets(element, "instance_attributes");
    for (const xmlNode* member : elements(element, "primitive")) read.members.push_back(primitive(member));
    known_.insert(read.id.value);
    return read;
  }

  /// Returns whether a primitive anywhere inside names a template that does not exist.
  bool lacks_template(const xmlNode* element) const {
    if (attribute(element, "template") && template_of(element) == nullptr) return true;
    return std::ranges::any_of(elements(element), [this](const xmlNode* inner) { return lacks_template(inner); });
  }

  void read_resource(const xmlNode* element) {
    const std::string_view tag = tag_of(element);
    if (tag == "template") return void(collections_[text_of(element, "id")]);  // read with its primitives
    if (lacks_template(element)) return unsupported(element, "its template does not exist");
    if (tag == "primitive") {
      out_.resources.emplace_back(primitive(element));
    } else if (tag == "group") {
      out_.resources.emplace_back(group(element));
    } else if (tag == "clone" || tag == "master") {
      const xmlNode* inner = child(element, "primitive");
      Clone read;
      read.id.value = text_of(element, "id");
      read.legacy_master = tag == "master";
      read.meta = sets(element, "meta_attributes");
      read.instance = sets(element, "instance_attributes");
      if (inner != nullptr) {
        read.child = primitive(inner);
      } else {
        read.child = group(child(element, "group"));
      }
      known_.insert(read.id.value);
      out_.resources.emplace_back(std::move(read));
    } else {
      unsupported(element);
    }
  }

  void read_tag(const xmlNode* element) {
    std::vector<std::string>& members = collections_[text_of(element, "id")];
    for (const xmlNode* member : elements(element, "obj_ref"))
      if (is_resource(text_of(member, "id"))) members.push_back(text_of(member, "id"));
  }

  bool is_resource(const std::string& id) const {
    const auto found = ids_.find(id);
    return found != ids_.end() && has({"primitive", "group", "clone", "master", "bundle"}, tag_of(found->second));
  }

  /// Adds the resource, or those of the tag or template. Reports what is not supported, as a part of `user`.
  void add_members(ResourceSet& set, const std::string& name, const xmlNode* user) {
    const auto collection = collections_.find(name);
    for (const std::string& id : collection != collections_.end() ? collection->second : std::vector{name}) {
      if (!has_room()) return;
      if (known_.contains(id)) {
        set.members.push_back(ResourceId{id});
        continue;
      }
      unsupported(user, fmt::format("{} is out of reach", id.empty() ? "its resource" : id));
      left_out_ += is_resource(id) ? 1 : 0;
    }
  }

  /// Returns what an attribute of a constraint names. The resources of a tag or template are not related to each other.
  ResourceSet named_by(const xmlNode* constraint, const char* name, const char* role = "role") {
    ResourceSet set;
    set.id = text_of(constraint, name);
    set.sequential = false;
    set.role = modern_role(text_of(constraint, role));
    add_members(set, set.id, constraint);
    return set;
  }

  void refuse(const std::vector<ResourceSet>& sets, const xmlNode* constraint) {
    for (const ResourceSet& set : sets)
      for (const ResourceId& id : set.members) out_.refused.emplace(id, "a part of " + name_of(constraint));
  }

  void read_constraint(const xmlNode* element) {
    const std::string_view tag = tag_of(element);
    left_out_ = 0;
    if (tag == "rsc_ticket") {
      read_ticket(element);
    } else if (tag == "rsc_location") {
      read_location(element);
    } else if (tag == "rsc_colocation") {
      read_colocation(element);
    } else if (tag == "rsc_order") {
      read_order(element);
    } else {
      unsupported(element);
    }
  }

  std::vector<Rule> lifetime_of(const xmlNode* constraint) {
    std::vector<Rule> read;
    for (const xmlNode* one : elements(child(constraint, "lifetime"), "rule")) read.push_back(rule(one));
    return read;
  }

  static OrderKind kind_of(const xmlNode* element) {
    const auto kind = attribute(element, "kind");
    const bool advisory =
        !kind && attribute(element, "score") && score_of(element) == Score{};  // as before `kind` existed
    return advisory || kind == "Optional" ? OrderKind::optional
           : kind == "Serialize"          ? OrderKind::serialize
                                          : OrderKind::mandatory;
  }

  ResourceSet resource_set(const xmlNode* element) {
    ResourceSet read;
    read.id = text_of(element, "id");
    for (const xmlNode* member : elements(element, "resource_ref")) add_members(read, text_of(member, "id"), element);
    read.sequential = parse_bool(text_of(element, "sequential"));
    read.require_all = parse_bool(text_of(element, "require-all")).value_or(true);
    read.action = attribute(element, "action").value_or("start");
    read.role = modern_role(text_of(element, "role"));
    read.ordering = text_of(element, "ordering");
    if (attribute(element, "score")) read.score = score_of(element);
    if (attribute(element, "kind")) read.kind = kind_of(element);
    read.symmetrical = parse_bool(text_of(element, "symmetrical"));
    return read;
  }

  std::vector<ResourceSet> resource_sets(const xmlNode* constraint) {
    std::vector<ResourceSet> read;
    for (const xmlNode* set : elements(constraint, "resource_set")) {
      const xmlNode* target = resolved(set);
      if (target != nullptr)
        read.push_back(resource_set(target));
      else
        unsupported(set, "id-ref refers to a missing element");
    }
    return read;
  }

  bool names_collection(const xmlNode* constraint, const char* name) const {
    return collections_.contains(text_of(constraint, name));
  }

  void read_location(const xmlNode* element) {
    Location read;
    read.pattern = text_of(element, "rsc-pattern");
    read.sets = resource_sets(element);
    if (read.pattern.empty() && read.sets.empty()) {
      const ResourceSet named = named_by(element, "rsc");
      if (named.members.empty()) return;
      if (names_collection(element, "rsc"))
        read.sets = {named};
      else
        read.resource = named.members.front();
    }
    read.id = text_of(element, "id");
    read.node.value = text_of(element, "node");
    read.score = score_of(element);
    for (const xmlNode* one : elements(element, "rule")) read.rules.push_back(rule(one));
    read.role = modern_role(text_of(element, "role"));
    read.discovery = text_of(element, "resource-discovery");
    read.lifetime = lifetime_of(element);
    out_.locations.push_back(std::move(read));
  }

  void read_colocation(const xmlNode* element) {
    Colocation read{text_of(element, "id"), {}, {}, score_of(element), {}, {}, resource_sets(element)};
    const bool is_pair = read.sets.empty();
    if (is_pair) read.sets = {named_by(element, "rsc", "rsc-role"), named_by(element, "with-rsc", "with-rsc-role")};
    if (text_of(element, "node-attribute") != "#uname") read.node_attribute = text_of(element, "node-attribute");
    if (left_out_ > 0 && read.score == Score::infinity())
      refuse(is_pair ? std::vector{read.sets.front()} : read.sets, element);
    if (names_collection(element, "rsc") && names_collection(element, "with-rsc"))
      return unsupported(element, "as in Pacemaker, only one side may be a tag or template");
    if (is_pair && !names_collection(element, "rsc") && !names_collection(element, "with-rsc")) {
      const std::vector<ResourceSet> pair = std::exchange(read.sets, {});
      if (pair[0].members.empty() || pair[1].members.empty()) return;
      std::tie(read.resource, read.resource_role) = std::tie(pair[0].members.front(), pair[0].role);
      std::tie(read.with, read.with_role) = std::tie(pair[1].members.front(), pair[1].role);
    }
    read.lifetime = lifetime_of(element);
    read.influence = parse_bool(text_of(element, "influence"));
    out_.colocations.push_back(std::move(read));
  }

  void read_order(const xmlNode* element) {
    OrderConstraint read;
    read.id = text_of(element, "id");
    read.first_action = attribute(element, "first-action").value_or("start");
    read.then_action = attribute(element, "then-action").value_or(read.first_action);
    read.kind = kind_of(element);
    read.sets = resource_sets(element);
    const bool is_pair = read.sets.empty();
    if (is_pair) {
      read.sets = {named_by(element, "first"), named_by(element, "then")};
      read.sets[0].action = read.first_action;
      read.sets[1].action = read.then_action;
    }
    if (left_out_ > 0 && read.kind == OrderKind::mandatory)
      refuse(is_pair ? std::vector{read.sets.back()} : read.sets, element);
    if (is_pair && !names_collection(element, "first") && !names_collection(element, "then")) {
      const std::vector<ResourceSet> pair = std::exchange(read.sets, {});
      if (pair[0].members.empty() || pair[1].members.empty()) return;
      read.first = pair[0].members.front();
      read.then = pair[1].members.front();
    }
    read.require_all = parse_bool(text_of(element, "require-all"));
    read.symmetrical = parse_bool(text_of(element, "symmetrical")).value_or(read.kind != OrderKind::serialize) &&
                       read.kind != OrderKind::serialize;
    read.lifetime = lifetime_of(element);
    out_.orders.push_back(std::move(read));
  }

  void read_ticket(const xmlNode* element) {
    using enum TicketConstraint::LossPolicy;
    std::vector<ResourceSet> named = resource_sets(element);
    if (named.empty()) named = {named_by(element, "rsc", "rsc-role")};
    const std::string asked = text_of(element, "loss-policy");
    for (const ResourceSet& set : named) {
      const bool demotes = asked == "demote" || (asked.empty() && set.role == "Promoted");
      const auto policy = demotes ? demote : asked == "fence" ? fence : asked == "freeze" ? freeze : stop;
      for (const ResourceId& id : set.members)
        out_.ticket_constraints.push_back(
            {text_of(element, "id"), text_of(element, "ticket"), id, set.role == "Started" ? "" : set.role, policy});
    }
  }

  Configuration& out_;
  const Ids& ids_;
  std::vector<std::string>& problems_;
  std::set<std::string> known_;
  std::map<std::string, std::vector<std::string>> collections_;  // the resources of each tag and template
  int left_out_ = 0;  // unsupported resources that the present constraint names
  std::size_t parts_ = 0;
};

}  // namespace

Version version_of(const xmlNode* cib) {
  const auto number = [&](const char* name) {
    return std::max<std::int64_t>(parse_int<std::int64_t>(text_of(cib, name)).value_or(0), 0);
  };
  return {number("admin_epoch"), number("epoch"), number("num_updates")};
}

Result<Configuration> read_configuration(const Tree& tree) {
  xmlNode* cib = root_of(tree);
  if (!is_element(cib, "cib")) {
    return Error{Errc::schema, fmt::format("the document's root is {}, not <cib>", label(cib))};
  }
  const auto strictness = strictness_of(cib);
  if (!strictness) return strictness.error();
  Checked checked = check(cib, *strictness);
  if (!checked.problems.empty()) return schema_error(checked.problems);
  Configuration read;
  Reader(read, checked.ids, checked.problems).read(cib);
  if (!checked.problems.empty()) return schema_error(checked.problems);
  if (read.nodes.size() > limits::cib_nodes_max) {
    return Error{Errc::too_big,
                 fmt::format("the CIB has {} nodes; the limit is {}", read.nodes.size(), limits::cib_nodes_max)};
  }
  if (const std::size_t count = primitives_of(read).size(); count > limits::resources_max) {
    return Error{Errc::too_big, fmt::format("the CIB has {} resources; the limit is {}", count, limits::resources_max)};
  }
  return read;
}

}  // namespace xml

}  // namespace systole::cib
