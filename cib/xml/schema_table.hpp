// SPDX-License-Identifier: GPL-2.0-or-later
// The schema as tables, which follow the RELAX NG files of Pacemaker 2.1.5 (pacemaker-3.9.rng and what it includes).
// Only schema.cpp uses them.
#pragma once

#include <array>
#include <span>
#include <string_view>

namespace systole::cib::xml::schema_table {

enum class Kind { text, id, idref, score, boolean, count, word };

struct AttributeRule {
  std::string_view name;
  Kind kind = Kind::text;
  bool required = false;
  std::string_view allowed = {};  // for Kind::word
};

struct ElementRule {
  std::string_view tag;
  std::span<const AttributeRule> attributes;
  std::string_view children;    // tags, separated by blanks; in changes, "a?" at most one, "a+" at least one
  std::string_view texts = {};  // more attributes, with any value
};

constexpr std::string_view roles = "Stopped Started Promoted Unpromoted Master Slave";
constexpr std::string_view actions = "start promote demote stop";

constexpr std::array cib_attributes = {AttributeRule{"admin_epoch", Kind::count, true},
                                       AttributeRule{"epoch", Kind::count, true},
                                       AttributeRule{"num_updates", Kind::count, true},
                                       AttributeRule{"validate-with"},
                                       AttributeRule{"crm_feature_set"},
                                       AttributeRule{"remote-tls-port", Kind::count},
                                       AttributeRule{"remote-clear-port", Kind::count},
                                       AttributeRule{"have-quorum", Kind::boolean},
                                       AttributeRule{"dc-uuid"},
                                       AttributeRule{"cib-last-written"},
                                       AttributeRule{"no-quorum-panic", Kind::boolean},
                                       AttributeRule{"update-origin"},
                                       AttributeRule{"update-client"},
                                       AttributeRule{"update-user"},
                                       AttributeRule{"execution-date"}};
constexpr std::array set_attributes = {AttributeRule{"id", Kind::id}, AttributeRule{"id-ref", Kind::idref},
                                       AttributeRule{"score", Kind::score}};
constexpr std::array pair_attributes = {AttributeRule{"id", Kind::id}, AttributeRule{"id-ref", Kind::idref},
                                        AttributeRule{"name"}, AttributeRule{"value"}};
constexpr std::array node_attributes = {AttributeRule{"id", Kind::text, true}, AttributeRule{"uname", Kind::text, true},
                                        AttributeRule{"type", Kind::word, false, "member ping remote"},
                                        AttributeRule{"description"}, AttributeRule{"score", Kind::score}};
constexpr std::array primitive_attributes = {
    AttributeRule{"id", Kind::id, true},
    AttributeRule{"class", Kind::word, false, "ocf lsb systemd service stonith heartbeat upstart nagios"},
    AttributeRule{"provider"}, AttributeRule{"type"}, AttributeRule{"description"}};
constexpr std::array parent_attributes = {AttributeRule{"id", Kind::id, true}, AttributeRule{"description"}};
constexpr std::array operations_attributes = {AttributeRule{"id", Kind::id}, AttributeRule{"id-ref", Kind::idref}};
constexpr std::array op_attributes = {
    AttributeRule{"id", Kind::id, true},
    AttributeRule{"name", Kind::text, true},
    AttributeRule{"interval", Kind::text, true},
    AttributeRule{"description"},
    AttributeRule{"start-delay"},
    AttributeRule{"interval-origin"},
    AttributeRule{"timeout"},
    AttributeRule{"enabled", Kind::boolean},
    AttributeRule{"record-pending", Kind::boolean},
    AttributeRule{"role", Kind::word, false, roles},
    AttributeRule{"on-fail", Kind::word, false, "ignore block demote stop restart standby fence restart-container"}};
constexpr std::array location_attributes = {
    AttributeRule{"id", Kind::id, true},
    AttributeRule{"rsc", Kind::idref},
    AttributeRule{"rsc-pattern"},
    AttributeRule{"role", Kind::word, false, roles},
    AttributeRule{"score", Kind::score},
    AttributeRule{"node"},
    AttributeRule{"resource-discovery", Kind::word, false, "always never exclusive"}};
constexpr std::array colocation_attributes = {AttributeRule{"id", Kind::id, true},
                                              AttributeRule{"score", Kind::score},
                                              AttributeRule{"influence"},
                                              AttributeRule{"rsc", Kind::idref},
                                              AttributeRule{"with-rsc", Kind::idref},
                                              AttributeRule{"node-attribute"},
                                              AttributeRule{"rsc-role", Kind::word, false, roles},
                                              AttributeRule{"with-rsc-role", Kind::word, false, roles}};
constexpr std::array order_attributes = {AttributeRule{"id", Kind::id, true},
                                         AttributeRule{"symmetrical", Kind::boolean},
                                         AttributeRule{"require-all", Kind::boolean},
                                         AttributeRule{"score", Kind::score},
                                         AttributeRule{"kind", Kind::word, false, "Optional Mandatory Serialize"},
                                         AttributeRule{"first", Kind::idref},
                                         AttributeRule{"then", Kind::idref},
                                         AttributeRule{"first-action", Kind::word, false, actions},
                                         AttributeRule{"then-action", Kind::word, false, actions}};
constexpr std::array rule_attributes = {AttributeRule{"id", Kind::id},
                                        AttributeRule{"id-ref", Kind::idref},
                                        AttributeRule{"score", Kind::score},
                                        AttributeRule{"score-attribute"},
                                        AttributeRule{"boolean-op", Kind::word, false, "and or"},
                                        AttributeRule{"role"}};
constexpr std::array expression_attributes = {
    AttributeRule{"id", Kind::id, true},
    AttributeRule{"attribute", Kind::text, true},
    AttributeRule{"operation", Kind::word, true, "lt gt lte gte eq ne defined not_defined"},
    AttributeRule{"value"},
    AttributeRule{"type", Kind::word, false, "string integer number version"},
    AttributeRule{"value-source", Kind::word, false, "literal param meta"}};

constexpr std::string_view order_kinds = "Optional Mandatory Serialize";
constexpr std::array resource_set_attributes = {AttributeRule{"id", Kind::id},
                                                AttributeRule{"id-ref", Kind::idref},
                                                AttributeRule{"sequential", Kind::boolean},
                                                AttributeRule{"require-all", Kind::boolean},
                                                AttributeRule{"ordering", Kind::word, false, "group listed"},
                                                AttributeRule{"action", Kind::word, false, actions},
                                                AttributeRule{"role", Kind::word, false, roles},
                                                AttributeRule{"score", Kind::score},
                                                AttributeRule{"kind", Kind::word, false, order_kinds}};
constexpr std::array ticket_attributes = {AttributeRule{"id", Kind::id, true}, AttributeRule{"rsc", Kind::idref},
                                          AttributeRule{"rsc-role", Kind::word, false, roles},
                                          AttributeRule{"ticket", Kind::text, true},
                                          AttributeRule{"loss-policy", Kind::word, false, "stop demote fence freeze"}};
constexpr std::array id_attribute = {AttributeRule{"id", Kind::id, true}};
constexpr std::array named_attributes = {AttributeRule{"id", Kind::id, true}, AttributeRule{"name", Kind::text, true}};
constexpr std::array date_attributes = {AttributeRule{"id", Kind::id, true},
                                        AttributeRule{"operation", Kind::word, true, "in_range gt lt date_spec"}};
constexpr std::array container_attributes = {
    AttributeRule{"image", Kind::text, true}, AttributeRule{"replicas", Kind::count},
    AttributeRule{"replicas-per-host", Kind::count}, AttributeRule{"masters", Kind::count},
    AttributeRule{"promoted-max", Kind::count}};
constexpr std::array network_attributes = {AttributeRule{"control-port", Kind::count},
                                           AttributeRule{"host-netmask", Kind::count},
                                           AttributeRule{"add-host", Kind::boolean}};
constexpr std::array storage_attributes = {AttributeRule{"id", Kind::id, true},
                                           AttributeRule{"target-dir", Kind::text, true}};
constexpr std::array level_attributes = {AttributeRule{"id", Kind::id, true}, AttributeRule{"index", Kind::count, true},
                                         AttributeRule{"devices", Kind::text, true}};
constexpr std::array port_attributes = {AttributeRule{"id", Kind::id, true}, AttributeRule{"port", Kind::count},
                                        AttributeRule{"internal-port", Kind::count}, AttributeRule{"range"}};
constexpr std::array permission_attributes = {AttributeRule{"id", Kind::id, true},
                                              AttributeRule{"kind", Kind::word, true, "read write deny"}};
constexpr std::array alert_attributes = {AttributeRule{"id", Kind::id, true}, AttributeRule{"path", Kind::text, true}};
constexpr std::array recipient_attributes = {AttributeRule{"id", Kind::id, true},
                                             AttributeRule{"value", Kind::text, true}};

constexpr std::string_view set_tags = "meta_attributes instance_attributes";
constexpr std::string_view container_texts = "run-command network options";
constexpr std::string_view duration_texts =
    "years months weeks days hours minutes seconds monthdays weekdays yearsdays weekyears moon";
constexpr std::string_view date_spec_texts =
    "years months weeks hours minutes seconds monthdays weekdays yeardays yearsdays weekyears moon";
constexpr std::string_view resource_tags = "primitive template group clone master bundle";
constexpr std::string_view member_tags = "meta_attributes instance_attributes primitive group";
constexpr std::span<const AttributeRule> none{};

constexpr std::array element_rules = {
    ElementRule{"cib", cib_attributes, "configuration status?"},
    ElementRule{"configuration", none,
                "crm_config nodes resources constraints rsc_defaults op_defaults fencing-topology? acls? tags? "
                "alerts?"},
    ElementRule{"crm_config", none, "cluster_property_set"},
    ElementRule{"cluster_property_set", set_attributes, "rule? nvpair"},
    ElementRule{"rsc_defaults", none, "meta_attributes"},
    ElementRule{"op_defaults", none, "meta_attributes"},
    ElementRule{"meta_attributes", set_attributes, "rule? nvpair"},
    ElementRule{"instance_attributes", set_attributes, "rule? nvpair"},
    ElementRule{"utilization", set_attributes, "rule? nvpair"},
    ElementRule{"nvpair", pair_attributes, ""},
    ElementRule{"nodes", none, "node"},
    ElementRule{"node", node_attributes, "instance_attributes utilization"},
    ElementRule{"resources", none, resource_tags},
    ElementRule{"primitive", primitive_attributes, "meta_attributes instance_attributes operations? utilization",
                "template"},
    ElementRule{"group", parent_attributes, "meta_attributes instance_attributes primitive"},
    ElementRule{"clone", parent_attributes, member_tags},
    ElementRule{"master", parent_attributes, member_tags},
    ElementRule{"operations", operations_attributes, "op"},
    ElementRule{"op", op_attributes, "meta_attributes instance_attributes"},
    ElementRule{"constraints", none, "rsc_location rsc_colocation rsc_order rsc_ticket"},
    ElementRule{"rsc_location", location_attributes, "resource_set rule lifetime?"},
    ElementRule{"rsc_colocation", colocation_attributes, "lifetime? resource_set"},
    ElementRule{"rsc_order", order_attributes, "lifetime? resource_set"},
    ElementRule{"rule", rule_attributes, "expression date_expression rsc_expression op_expression rule"},
    ElementRule{"expression", expression_attributes, ""},
    ElementRule{"date_expression", date_attributes, "duration? date_spec?", "start end"},
    ElementRule{"duration", id_attribute, "", duration_texts},
    ElementRule{"date_spec", id_attribute, "", date_spec_texts},
    ElementRule{"rsc_expression", id_attribute, "", "class provider type"},
    ElementRule{"op_expression", named_attributes, "", "interval"},
    ElementRule{"lifetime", none, "rule+"},
    ElementRule{"resource_set", resource_set_attributes, "resource_ref"},
    ElementRule{"resource_ref", id_attribute, ""},
    ElementRule{"rsc_ticket", ticket_attributes, "resource_set"},
    ElementRule{"template", primitive_attributes, "meta_attributes instance_attributes operations? utilization"},
    ElementRule{"bundle", parent_attributes,
                "meta_attributes instance_attributes docker? rkt? podman? network? storage? primitive?"},
    ElementRule{"docker", container_attributes, "", container_texts},
    ElementRule{"rkt", container_attributes, "", container_texts},
    ElementRule{"podman", container_attributes, "", container_texts},
    ElementRule{"network", network_attributes, "port-mapping", "ip-range-start host-interface"},
    ElementRule{"port-mapping", port_attributes, ""},
    ElementRule{"storage", none, "storage-mapping"},
    ElementRule{"storage-mapping", storage_attributes, "", "source-dir source-dir-root options"},
    ElementRule{"fencing-topology", none, "fencing-level"},
    ElementRule{"fencing-level", level_attributes, "", "target target-pattern target-attribute target-value"},
    ElementRule{"acls", none, "acl_target acl_group acl_role"},
    ElementRule{"acl_target", id_attribute, "role", "name"},
    ElementRule{"acl_group", id_attribute, "role", "name"},
    ElementRule{"role", id_attribute, ""},
    ElementRule{"acl_role", id_attribute, "acl_permission", "description"},
    ElementRule{"acl_permission", permission_attributes, "", "xpath reference object-type attribute description"},
    ElementRule{"tags", none, "tag"},
    ElementRule{"tag", id_attribute, "obj_ref+"},
    ElementRule{"obj_ref", id_attribute, ""},
    ElementRule{"alerts", none, "alert"},
    ElementRule{"alert", alert_attributes, "meta_attributes instance_attributes select? recipient", "description"},
    ElementRule{"select", none, "select_attributes? select_fencing? select_nodes? select_resources?"},
    ElementRule{"select_attributes", none, "attribute"},
    ElementRule{"attribute", named_attributes, ""},
    ElementRule{"select_fencing", none, ""},
    ElementRule{"select_nodes", none, ""},
    ElementRule{"select_resources", none, ""},
    ElementRule{"recipient", recipient_attributes, set_tags, "description"},
};

/// Children of these elements must be in the order of the table. Elsewhere, any order is valid.
constexpr std::string_view ordered_tags = "cib rsc_location rsc_colocation rsc_order";

/// Parts of an element that need or exclude each other. A part is an attribute ("score"), an attribute with a value
/// ("class=ocf"), or an element ("<rule>").
enum class Demand { needs, excludes };
struct Relation {
  std::string_view tags;
  std::string_view part;  // "": any element with these tags
  Demand demand;
  std::string_view others;  // needs: at least one of them; excludes: all of them
};
using enum Demand;

constexpr std::string_view sets = "meta_attributes instance_attributes utilization cluster_property_set";
constexpr std::string_view referable =
    "meta_attributes instance_attributes utilization cluster_property_set nvpair rule resource_set";
constexpr std::string_view expressions = "<expression> <date_expression> <rsc_expression> <op_expression> <rule>";

constexpr std::array relations = {
    Relation{referable, "", needs, "id id-ref"},
    Relation{referable, "id", excludes, "id-ref"},
    Relation{"nvpair", "", needs, "name id-ref"},
    Relation{"rule", "id", needs, expressions},
    Relation{"rsc_location", "", needs, "rsc rsc-pattern <resource_set>"},
    Relation{"rsc_location", "rsc", excludes, "rsc-pattern <resource_set>"},
    Relation{"rsc_location", "rsc-pattern", excludes, "<resource_set>"},
    Relation{"rsc_location", "", needs, "node <rule>"},
    Relation{"rsc_location", "node", excludes, "<rule>"},
    Relation{"rsc_location", "node", needs, "score"},
    Relation{"rsc_location", "score", needs, "node"},
    Relation{"rsc_colocation", "", needs, "rsc <resource_set>"},
    Relation{"rsc_colocation", "rsc", needs, "with-rsc <resource_set>"},
    Relation{"rsc_order", "", needs, "first <resource_set>"},
    Relation{"rsc_order", "first", needs, "then <resource_set>"},
    Relation{"rsc_order", "score", excludes, "kind"},
};
/// Checked only in changes, as what checked_in_changes names.
constexpr std::array relations_in_changes = {
    Relation{sets, "id-ref", excludes, "score <rule> <nvpair>"},
    Relation{"nvpair", "id-ref", excludes, "value"},
    Relation{"rule", "id-ref", excludes, expressions},
    Relation{"rule", "id-ref", excludes, "boolean-op role score score-attribute"},
    Relation{"rule", "score", excludes, "score-attribute"},
    Relation{"primitive", "template", excludes, "class type"},
    Relation{"primitive template", "provider", needs, "class=ocf"},
    Relation{"op", "start-delay", excludes, "interval-origin"},
    Relation{"rsc_location", "role", excludes, "<resource_set>"},
    Relation{"rsc_colocation", "<resource_set>", excludes, "rsc with-rsc node-attribute rsc-role with-rsc-role"},
    Relation{"rsc_colocation", "with-rsc", needs, "rsc"},
    Relation{"rsc_order", "<resource_set>", excludes, "first then first-action then-action"},
    Relation{"rsc_order", "then", needs, "first"},
    Relation{"rsc_ticket", "", needs, "rsc <resource_set>"},
    Relation{"rsc_ticket", "<resource_set>", excludes, "rsc rsc-role"},
    Relation{"resource_set", "id", needs, "<resource_ref>"},
    Relation{"resource_set", "id-ref", excludes,
             "sequential require-all ordering action role score kind <resource_ref>"},
    Relation{"resource_set", "score", excludes, "kind"},
    Relation{"date_expression", "operation=in_range", needs, "start end"},
    Relation{"date_expression", "operation=gt", needs, "start"},
    Relation{"date_expression", "operation=gt", excludes, "end <duration> <date_spec>"},
    Relation{"date_expression", "operation=lt", needs, "end"},
    Relation{"date_expression", "operation=lt", excludes, "start <duration> <date_spec>"},
    Relation{"date_expression", "operation=date_spec", needs, "<date_spec>"},
    Relation{"date_expression", "operation=date_spec", excludes, "start end <duration>"},
    Relation{"date_expression", "operation=in_range", excludes, "<date_spec>"},
    Relation{"bundle", "", needs, "<docker> <podman> <rkt>"},
    Relation{"bundle", "<docker>", excludes, "<podman> <rkt>"},
    Relation{"bundle", "<podman>", excludes, "<rkt>"},
    Relation{"docker podman rkt", "masters", excludes, "promoted-max"},
    Relation{"port-mapping", "", needs, "port range"},
    Relation{"port-mapping", "range", excludes, "port internal-port"},
    Relation{"storage-mapping", "", needs, "source-dir source-dir-root"},
    Relation{"storage-mapping", "source-dir", excludes, "source-dir-root"},
    Relation{"fencing-level", "", needs, "target target-pattern target-attribute"},
    Relation{"fencing-level", "target", excludes, "target-pattern target-attribute target-value"},
    Relation{"fencing-level", "target-pattern", excludes, "target-attribute target-value"},
    Relation{"fencing-level", "target-attribute", needs, "target-value"},
    Relation{"acl_permission", "", needs, "xpath reference object-type"},
    Relation{"acl_permission", "xpath", excludes, "reference object-type attribute"},
    Relation{"acl_permission", "reference", excludes, "object-type attribute"},
};

/// Names of earlier versions of Pacemaker, which have no effect any more.
struct OutdatedNames {
  std::string_view parents, set, names;
};
constexpr std::array outdated_names = {
    OutdatedNames{"crm_config", "cluster_property_set",
                  "cluster_recheck_interval dc_deadtime default-action-timeout default_action_timeout "
                  "default-migration-threshold default_migration_threshold default-resource-failure-stickiness "
                  "default_resource_failure_stickiness default-resource-stickiness default_resource_stickiness "
                  "election_timeout expected-quorum-votes is-managed-default is_managed_default no_quorum_policy "
                  "notification-agent notification-recipient remove_after_stop shutdown_escalation startup_fencing "
                  "stonith_action stonith_enabled stop_orphan_actions stop_orphan_resources symmetric_cluster "
                  "transition_idle_timeout"},
    OutdatedNames{"primitive template", "meta_attributes",
                  "isolation isolation-host isolation-instance isolation-wrapper"},
    OutdatedNames{"op", "meta_attributes", "requires"},
};

/// The id of these elements is a reference, or a name outside the XML ids.
constexpr std::string_view tags_without_xml_id = "node resource_ref obj_ref acl_target role";

/// The content of these elements is checked only in changes: a CIB that Pacemaker has accepted, perhaps with a newer
/// schema, must remain readable.
constexpr std::string_view checked_in_changes =
    "date_expression rsc_expression op_expression lifetime resource_set rsc_ticket template bundle fencing-topology "
    "acls tags alerts";

}  // namespace systole::cib::xml::schema_table
