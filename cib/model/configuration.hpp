// SPDX-License-Identifier: GPL-2.0-or-later
// The configuration part of a cluster information base (CIB) as plain values: what the administrator wants. cib/xml
// reads it from Pacemaker's XML (schema pacemaker-3.9, the subset described here), and the scheduler sees only these
// values. Names follow Pacemaker Explained. Values remain text if rules or defaults may still change their meaning; the
// functions at the end return typed values.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "cib/model/date.hpp"
#include "common/base/ids.hpp"
#include "common/base/score.hpp"
#include "common/base/time.hpp"

namespace systole::cib {

using Pairs = std::map<std::string, std::string>;  // name → value

enum class Compare { lt, gt, lte, gte, eq, ne, defined, not_defined };
enum class ValueType { automatic, string, integer, number, version };

/// <expression>: a test of one node attribute. #uname, #id, #kind and #is_dc are built in.
struct Expression {
  std::string id, attribute, value;
  Compare operation = Compare::eq;
  ValueType type = ValueType::automatic;
  /// In a location constraint, `value` may be the name of a parameter or meta attribute of the resource.
  enum class Source { literal, parameter, meta } source = Source::literal;
  bool operator==(const Expression&) const = default;
};

/// <rule>: matches if all (or any) of its parts do. If score_attribute is set, this node attribute contains the score.
/// unsupported names a part that is outside this subset (an invalid date, …); such a rule never matches, and verify
/// reports it. at_time() evaluates dates; before that, a rule with dates does not match.
struct Rule {
  std::string id;
  Score score;
  std::string score_attribute;
  bool any = false;  // boolean-op="or"
  std::string role;  // "" or Started, Promoted, Unpromoted (legacy names are translated)
  std::vector<Expression> expressions;
  std::vector<DateExpression> dates;
  std::vector<Rule> rules;
  std::string unsupported;
  bool operator==(const Rule&) const = default;
};

/// One instance_attributes, meta_attributes or cluster_property_set. If several contain a name, the highest score wins,
/// then the last in the document. A set whose rule does not match is ignored.
struct AttributeSet {
  std::string id;
  Score score;
  std::optional<Rule> rule;
  Pairs pairs;
  bool operator==(const AttributeSet&) const = default;
};

/// <op>. interval 0 means a single call (start, stop, …). attributes contains all XML attributes except id, name and
/// interval.
struct Operation {
  std::string id, name;
  Duration interval{};
  Pairs attributes;
  std::vector<AttributeSet> meta, instance;
  bool operator==(const Operation&) const = default;
};

struct Primitive {
  ResourceId id;
  std::string standard;  // class: ocf, lsb, systemd, service, stonith
  std::string provider;  // "" if the class has none
  std::string type;
  std::vector<AttributeSet> meta, instance;
  std::vector<Operation> operations;
  std::vector<AttributeSet> utilization = {};  // what it needs of a node's capacity
  bool operator==(const Primitive&) const = default;
};

struct Group {
  ResourceId id;
  std::vector<AttributeSet> meta, instance;
  std::vector<Primitive> members;  // at least one, in start order
  bool operator==(const Group&) const = default;
};

/// <clone>, or the old <master>, which is always promotable.
struct Clone {
  ResourceId id;
  std::vector<AttributeSet> meta, instance;
  std::variant<Primitive, Group> child;
  bool legacy_master = false;
  bool operator==(const Clone&) const = default;
};

using Resource = std::variant<Primitive, Group, Clone>;
const ResourceId& id_of(const Resource& resource);

enum class OrderKind { mandatory, optional, serialize };

/// <resource_set> of a constraint. Missing values are taken from the constraint, or are the defaults in Pacemaker
/// Explained ("Resource sets").
struct ResourceSet {
  std::string id;
  std::vector<ResourceId> members;
  std::optional<bool> sequential;
  bool require_all = true;
  std::string action = "start", role, ordering;
  std::optional<Score> score;
  std::optional<OrderKind> kind;
  std::optional<bool> symmetrical;
  bool operator==(const ResourceSet&) const = default;
};

/// <rsc_location>: a node with a score, or rules with their own scores, for one resource, for those whose ids match a
/// pattern, or for those in sets. In all constraints, a tag or a template is replaced by a set of its resources.
struct Location {
  std::string id;
  ResourceId resource;
  NodeName node;  // empty if rules are used
  Score score;
  std::vector<Rule> rules;
  std::string role;          // "" = Started
  std::string discovery;     // resource-discovery: "" = always, never, exclusive
  std::string pattern = {};  // instead of resource: a POSIX extended regular expression; "!" before it inverts it
  std::vector<ResourceSet> sets = {};
  std::vector<Rule> lifetime = {};  // <lifetime>: the constraint applies while one of these rules matches
  bool operator==(const Location&) const = default;
};

struct Colocation {
  std::string id;
  ResourceId resource, with;
  Score score;  // 0 if absent: the colocation then has no effect, as in Pacemaker 2.1.5
  std::string resource_role, with_role;
  std::vector<ResourceSet> sets = {};  // instead of resource and with
  std::vector<Rule> lifetime = {};
  // False: an active `with` does not move because of `resource`. Default: the meta attribute `critical` of `resource`.
  std::optional<bool> influence = {};
  std::string node_attribute = {};  // nodes on which it has the same value count as one place; "": each node is one
  bool operator==(const Colocation&) const = default;
};

struct OrderConstraint {
  std::string id;
  ResourceId first, then;
  std::string first_action = "start", then_action;  // then_action defaults to first_action
  OrderKind kind = OrderKind::mandatory;
  bool symmetrical = true;               // Pacemaker: default true, false for kind Serialize
  std::optional<bool> require_all = {};  // false: one instance of a clone is enough
  std::vector<ResourceSet> sets = {};    // instead of first and then
  std::vector<Rule> lifetime = {};
  bool operator==(const OrderConstraint&) const = default;
};

/// <rsc_ticket>, for one of its resources: the resource may have this role only while the ticket is granted.
struct TicketConstraint {
  enum class LossPolicy { stop, demote, fence, freeze };
  std::string id, ticket;
  ResourceId resource;
  std::string role;  // "": any
  LossPolicy loss_policy = LossPolicy::stop;
  bool operator==(const TicketConstraint&) const = default;
};

struct Node {
  std::string id;
  NodeName uname;
  std::string type;                            // member, remote, ping; "" = member
  std::vector<AttributeSet> attributes;        // permanent: standby, maintenance, …
  std::vector<AttributeSet> utilization = {};  // its capacity for resources
  bool operator==(const Node&) const = default;
};

struct Version {
  std::int64_t admin_epoch = 0, epoch = 0, num_updates = 0;
  auto operator<=>(const Version&) const = default;
  template <class Archive>
  void fields(Archive& a) {
    a(admin_epoch)(epoch)(num_updates);
  }
};

/// <fencing-level>: one way to fence the nodes with this name, pattern or attribute. Levels are tried by ascending
/// index.
struct FencingLevel {
  int index = 1;
  std::string target, pattern, attribute, value;
  std::vector<std::string> devices;  // all of them must succeed
  bool operator==(const FencingLevel&) const = default;
};

struct Configuration {
  Version version;
  std::string last_change;                       // for display: version, time and author
  std::vector<AttributeSet> cluster_properties;  // crm_config
  std::vector<Node> nodes;
  std::vector<Resource> resources;
  std::vector<Location> locations;
  std::vector<Colocation> colocations;
  std::vector<OrderConstraint> orders;
  std::vector<AttributeSet> resource_defaults, operation_defaults;
  std::vector<FencingLevel> fencing_levels = {};
  /// Parts of the document that have no effect here, as "element id". verify reports them.
  std::vector<std::string> unsupported;
  std::vector<TicketConstraint> ticket_constraints = {};
  /// The resources that must not run, each with the unsupported option or constraint that it depends on.
  std::map<ResourceId, std::string> refused = {};
  bool operator==(const Configuration&) const = default;
};

/// A node against which a rule is tested: its name, id and attributes (transient ones override permanent ones).
struct RuleSubject {
  std::string_view uname, id;
  const Pairs* attributes = nullptr;
  bool is_dc = false;
  bool is_node = true;  // false: `attributes` describe a resource or an operation, and no test of a node holds
  const Pairs *parameters = nullptr, *meta = nullptr;  // of the resource, for Expression::source
};
bool matches(const Rule& rule, const RuleSubject& subject);

/// A configuration at one point in time: every date in its rules is replaced by the result, and constraints outside
/// their lifetime are removed.
struct AtTime {
  Configuration configuration;
  std::optional<std::int64_t> until;  // when a result may change, seconds since 1970; nullopt: never
};
/// Returns nullopt if the configuration has no dates and no lifetimes, so that it is always the same.
std::optional<AtTime> at_time(const Configuration& configuration, Clock now);

/// Returns the value of a name over all sets that apply: the highest score wins, then the last in the document. Sets
/// with rules count only if subject is given and matches. nullopt: not set.
std::optional<std::string> value_of(const std::vector<AttributeSet>& sets, std::string_view name,
                                    const RuleSubject* subject = nullptr);
Pairs all_values(const std::vector<AttributeSet>& sets, const RuleSubject* subject = nullptr);

/// <rsc_expression> and <op_expression> are read as tests of attributes with these prefixes, such as "#rsc-type".
inline constexpr std::string_view resource_fact = "#rsc-", operation_fact = "#op-";
/// Returns the values of rsc_defaults for a primitive, or those of op_defaults for one of its operations.
Pairs defaults_for(const std::vector<AttributeSet>& defaults, const Primitive& primitive,
                   std::string_view operation = {}, Duration interval = {});

/// Returns a cluster property (crm_config). The set cib-bootstrap-options always takes precedence.
std::optional<std::string> property(const Configuration& configuration, std::string_view name);

/// Returns true for a <master>, or if the meta attribute promotable is set (sets with rules are ignored).
bool is_promotable(const Clone& clone);

/// Returns the primitive with this id, at the top level or inside a group or clone, or nullptr.
const Primitive* find_primitive(const Configuration& configuration, const ResourceId& id);
/// Returns the top-level resource that has this id or contains it, or nullptr.
const Resource* find_top(const Configuration& configuration, const ResourceId& id);
/// Returns all primitives, in document order.
std::vector<const Primitive*> primitives_of(const Configuration& configuration);

/// Translates role names from old CIBs: Master → Promoted, Slave → Unpromoted. Others are unchanged.
std::string modern_role(std::string_view role);

}  // namespace systole::cib
