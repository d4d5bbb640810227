// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/resources/add.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "cib/model/lasting.hpp"
#include "cib/xml/resource_xml.hpp"
#include "common/base/text.hpp"
#include "common/client/tool.hpp"
#include "health/failures.hpp"
#include "health/requests.hpp"
#include "health/status.hpp"
#include "services/control/commands.hpp"

namespace systole::tools {
namespace {

constexpr std::string_view add_tool = "systole";

/// The resource that the new one depends on.
struct Leader {
  std::string id;
  bool promotable = false;
  bool serves_database = false;  // it is a database, or the address of one
};

/// Returns the ocf:systole:mysql of a clone; nullptr if it is something else.
const cib::Primitive* database_in(const cib::Resource* top) {
  const auto* const clone = std::get_if<cib::Clone>(top);
  const auto* const primitive = clone == nullptr ? nullptr : std::get_if<cib::Primitive>(&clone->child);
  return primitive != nullptr && primitive->provider == "systole" && primitive->type == "mysql" ? primitive : nullptr;
}

Result<Leader> find_leader(const cib::Configuration& configuration, const std::string& name) {
  const cib::Resource* const top = cib::find_top(configuration, ResourceId{name});
  if (top == nullptr) return Error{Errc::not_found, fmt::format("there is no resource '{}'", name)};
  const auto* const clone = std::get_if<cib::Clone>(top);
  const auto* const primitive = std::get_if<cib::Primitive>(top);
  const auto binds_to_database = [&](const cib::Colocation& each) {
    return each.resource == primitive->id && database_in(cib::find_top(configuration, each.with)) != nullptr;
  };
  return Leader{cib::id_of(*top).value, clone != nullptr && cib::is_promotable(*clone),
                database_in(top) != nullptr || (primitive != nullptr && cib::is_address(primitive->type) &&
                                                std::ranges::any_of(configuration.colocations, binds_to_database))};
}

/// Makes the new resource run where the other one runs (or is promoted), and start after it. influence="false": an
/// added service must not move the database. symmetrical="false": nor must the database wait for its stop. An address
/// does stop first, which drains its clients. `type` is that of the new resource.
std::string following_xml(const std::string& id, std::string_view type, const Leader& leader) {
  return fmt::format(
      R"(<rsc_colocation id="{0}-with-{1}" rsc="{0}" with-rsc="{1}"{2} score="INFINITY" influence="false"/>)"
      R"(<rsc_order id="{1}-before-{0}" first="{1}" first-action="{3}" then="{0}" then-action="start"{4}/>)",
      id, leader.id, leader.promotable ? R"( with-rsc-role="Promoted")" : "", leader.promotable ? "promote" : "start",
      leader.serves_database && !cib::is_address(type) ? R"( symmetrical="false")" : "");
}

/// Places an address where the agent allows reading, and next to the primary only if no other node qualifies.
std::string readers_xml(const std::string& id, const Leader& database, std::string_view attribute) {
  return fmt::format(
      R"(<rsc_location id="{0}-readable" rsc="{0}"><rule id="{0}-not-readable" score="-INFINITY" boolean-op="or">)"
      R"(<expression id="{0}-unknown" attribute="{1}" operation="not_defined"/>)"
      R"(<expression id="{0}-zero" attribute="{1}" operation="eq" value="0" type="number"/></rule></rsc_location>)"
      R"(<rsc_colocation id="{0}-away-from-{2}" rsc="{0}" with-rsc="{2}" with-rsc-role="Promoted" score="-150"/>)",
      id, escape_xml(attribute), database.id);
}

int change_resources(ToolContext& context, cib::Change request) {
  if (request.client.empty()) request.client = add_tool;
  return change_cib(context, add_tool, std::move(request));
}

int start(ToolContext& context, const std::string& id, const std::string& resource, const std::string& constraints,
          Duration timeout, const control::Pause& pause) {
  const int changed = change_resources(
      context,
      {.kind = cib::ChangeKind::modify,
       .scope = "configuration",
       .xml = fmt::format("<configuration><resources>{}</resources><constraints>{}</constraints></configuration>",
                          resource, constraints),
       .allow_create = true,
       .client = health::to_client({"add", id})});
  if (changed != exit_code::ok) return changed;
  if (const int code =
          control::wait_until(context, timeout, pause, [](const health::StatusView&) { return std::string(); });
      code != 0)
    return code;
  const auto situation = control::gather_situation(*context.daemon);
  if (!situation) return fail(context, add_tool, situation.error());
  std::vector<std::string> nodes;
  for (const health::ResourceView& view : health::make_status(*situation).resources)
    for (const health::InstanceView& instance : view.instances)
      if ((view.id == id || view.parent == id) && instance.role == "Started" && !instance.failed)
        nodes.push_back(instance.node);
  if (!nodes.empty()) {
    context.out += fmt::format("{} runs on {}.\n", id, join(nodes, ", "));
    return exit_code::ok;
  }
  context.err += fmt::format("{}: {} was added, but does not run\n", add_tool, id);
  for (const health::Failure& failure :
       health::failures_in(situation->configuration, situation->status, situation->now_s))
    if (failure.resource == id || id == failure.resource + "-clone")
      context.err += fmt::format("  {}\n", health::recovery_of(*situation, failure).text);
  context.err += fmt::format("'systole why {0}' says more. To undo: systole remove {0}\n", id);
  return exit_code::error;
}

/// Fails if the id is taken or not valid in XML.
Result<std::string> free_id(const cib::Configuration& configuration, const std::string& wanted,
                            const std::string& otherwise) {
  const std::string id = wanted.empty() ? otherwise : wanted;
  if (id != safe_id(id)) return Error{Errc::invalid, fmt::format("'{}' is not a valid name of a resource", id)};
  if (cib::find_top(configuration, ResourceId{id}) != nullptr)
    return Error{Errc::exists, fmt::format("there is a resource '{}' already; choose another --name", id)};
  return id;
}

const cib::Primitive* owner_of(const cib::Configuration& configuration, const std::string& ip) {
  for (const cib::Primitive* const each : cib::primitives_of(configuration))
    if (cib::value_of(each->instance, "ip") == ip) return each;
  return nullptr;
}

/// Returns the ids of the constraints that name the resource. Fails if a set names it together with others.
Result<std::vector<std::string>> constraints_of(const cib::Configuration& configuration, const ResourceId& id) {
  std::vector<std::string> ids;
  std::string in_set;
  const auto check = [&](const std::string& constraint, const std::vector<cib::ResourceSet>& sets, bool named) {
    if (named) ids.push_back(constraint);
    for (const cib::ResourceSet& set : sets)
      if (std::ranges::find(set.members, id) != set.members.end()) in_set = constraint;
  };
  for (const cib::Location& each : configuration.locations) check(each.id, each.sets, each.resource == id);
  for (const cib::Colocation& each : configuration.colocations)
    check(each.id, each.sets, each.resource == id || each.with == id);
  for (const cib::OrderConstraint& each : configuration.orders)
    check(each.id, each.sets, each.first == id || each.then == id);
  if (in_set.empty()) return ids;
  return Error{Errc::invalid,
               fmt::format("the constraint '{}' names {} together with other resources; change it with cibadmin first",
                           in_set, id.value)};
}

/// Returns why this command must not remove the resource; "" if it may.
std::string objection(const cib::Resource& top, const std::string& name) {
  if (std::holds_alternative<cib::Group>(top) && cib::id_of(top).value != name)
    return fmt::format("{0} is a member of the group {1}: remove {1}, or change the group with cibadmin", name,
                       cib::id_of(top).value);
  if (database_in(&top) == nullptr) return "";
  return fmt::format("{} is a database: run 'systole mysql leave' on each of its nodes instead", name);
}

int erase_ids(ToolContext& context, std::vector<std::string> ids) {
  if (ids.empty()) return exit_code::ok;
  for (std::string& each : ids) each = fmt::format("@id='{}'", each);
  return change_resources(context, {.kind = cib::ChangeKind::erase,
                                    .xpath = fmt::format("//configuration//*[{}]", join(ids, " or ")),
                                    .all_matches = true});
}

/// Returns the ids of the constraints by which other resources would stop with this one.
std::vector<std::string> dependencies_on(const cib::Configuration& configuration, const ResourceId& id) {
  std::vector<std::string> ids;
  for (const cib::OrderConstraint& each : configuration.orders)
    if (each.first == id) ids.push_back(each.id);
  for (const cib::Colocation& each : configuration.colocations)
    if (each.with == id) ids.push_back(each.id);
  return ids;
}

/// Stops the resource by a ban with this id. A deleted resource would get only the default timeout, and while it stops,
/// the cluster recovers no other (ADR 61).
int stop_before_removal(ToolContext& context, const ResourceId& id, const std::string& ban, Duration timeout,
                        const control::Pause& pause) {
  const int changed = change_resources(
      context,
      {.kind = cib::ChangeKind::modify,
       .scope = "constraints",
       .xml = fmt::format(R"(<constraints><rsc_location id="{0}" rsc="{1}"><rule id="{0}-rule" score="-INFINITY">)"
                          R"(<expression id="{0}-anywhere" attribute="#uname" operation="defined"/>)"
                          R"(</rule></rsc_location></constraints>)",
                          ban, id.value),
       .allow_create = true,
       .client = health::to_client({"remove", id.value})});
  if (changed != exit_code::ok) return changed;
  return control::wait_until(context, timeout, pause, [](const health::StatusView&) { return std::string(); });
}

Result<std::string> parameters_xml(const std::string& id, const std::vector<std::string>& parameters) {
  std::vector<WantedPair> pairs;
  for (const std::string_view each : parameters) {
    const std::string_view name = each.substr(0, each.find('='));
    if (name == each || name != safe_id(std::string(name)))
      return Error{Errc::invalid, fmt::format("'{}' is not NAME=VALUE", each)};
    pairs.push_back({name, name, each.substr(name.size() + 1)});
  }
  return pairs.empty() ? "" : pairs_xml("instance_attributes", id + "-params", pairs);
}

/// `standard` has the XML attributes that belong to the type.
int add_primitive(ToolContext& context, const AddOptions& options, const std::string& standard, const std::string& type,
                  const control::Pause& pause) {
  const auto situation = control::gather_situation(*context.daemon);
  if (!situation) return fail(context, add_tool, situation.error());
  const auto id = free_id(situation->configuration, options.name, safe_id(type));
  const auto parameters = id ? parameters_xml(*id, options.parameters) : id;
  if (!parameters) return fail(context, add_tool, parameters.error());
  for (const std::string& each : options.parameters)
    if (type.starts_with("IPaddr") && each.starts_with("ip="))
      if (const auto free = control::check_not_of_member(situation->cluster, each.substr(3)); !free)
        return fail(context, add_tool, free.error());
  std::string constraints;
  const std::string top = options.everywhere ? *id + "-clone" : *id;
  if (!options.with.empty()) {
    const auto leader = find_leader(situation->configuration, options.with);
    if (!leader) return fail(context, add_tool, leader.error());
    constraints = following_xml(top, type, *leader);
  }
  std::vector<WantedPair> meta{failures_expire};
  if (options.guardian_can_stop) meta.push_back({"guardian", cib::guardian_can_stop, "true"});
  std::string resource =
      fmt::format(R"(<primitive id="{}" {} type="{}">)", *id, standard, escape_xml(type)) + *parameters +
      pairs_xml("meta_attributes", *id + "-meta", meta) +
      operations_xml(*id, {{"start", "0", "100s"}, {"stop", "0", "100s"}, {"monitor", "10s", "60s"}}) + "</primitive>";
  if (options.everywhere) resource = fmt::format(R"(<clone id="{}">{}</clone>)", top, resource);
  const int code = start(context, top, resource, constraints, options.timeout, pause);
  if (const auto added = control::gather_situation(*context.daemon); added && health::waits_for_confirmation(*added))
    for (const cib::Lasting& each : cib::lasting_resources(added->configuration))
      if (each.id.value == *id && each.moves)
        context.out += fmt::format("{} cannot fail over by itself: {}.\nTo change that: {}.\n", *id,
                                   health::why_lasting_waits, health::how_to_end_lasting);
  return code;
}

}  // namespace

int add_address(ToolContext& context, const AddOptions& options, const control::Pause& pause) {
  auto address = parse_wanted_address(options.what);
  if (!address) return usage(context, add_tool, fmt::format("'{}' is not a valid ADDRESS[/PREFIX]", options.what));
  address->nic = options.nic;
  const auto situation = control::gather_situation(*context.daemon);
  if (!situation) return fail(context, add_tool, situation.error());
  const cib::Configuration& configuration = situation->configuration;
  if (const cib::Primitive* const owner = owner_of(configuration, address->ip))
    return fail(context, add_tool,
                {Errc::exists, fmt::format("{} has the address {} already", owner->id.value, address->ip)});
  if (const auto free = control::check_not_of_member(situation->cluster, address->ip); !free)
    return fail(context, add_tool, free.error());
  const auto id = free_id(configuration, options.name, "ip-" + safe_id(address->ip));
  if (!id) return fail(context, add_tool, id.error());
  std::string constraints;
  const std::string& other = options.readers.empty() ? options.with : options.readers;
  if (!other.empty()) {
    const auto leader = find_leader(configuration, other);
    if (!leader) return fail(context, add_tool, leader.error());
    const cib::Primitive* const database = database_in(cib::find_top(configuration, ResourceId{leader->id}));
    if (!options.readers.empty() && database == nullptr)
      return fail(context, add_tool, {Errc::invalid, fmt::format("{} is not a database of ocf:systole:mysql", other)});
    constraints =
        options.readers.empty()
            ? following_xml(*id, "IPaddr", *leader)
            : readers_xml(*id, *leader, cib::value_of(database->instance, "reader_attribute").value_or("readable"));
  }
  return start(context, *id, address_xml(*id, *address), constraints, options.timeout, pause);
}

int add_service(ToolContext& context, const AddOptions& options, const control::Pause& pause) {
  constexpr std::string_view suffix = ".service";
  const std::string unit =
      options.what.ends_with(suffix) ? options.what.substr(0, options.what.size() - suffix.size()) : options.what;
  const bool systemd = systemd_runs();
  const int code = add_primitive(context, options, systemd ? R"(class="systemd")" : R"(class="lsb")", unit, pause);
  if (code == exit_code::ok && systemd)
    context.out +=
        fmt::format("The cluster starts and stops it from now on. On each node run: systemctl disable {}\n", unit);
  return code;
}

int add_agent(ToolContext& context, const AddOptions& options, const control::Pause& pause) {
  const std::vector<std::string> parts = split(options.what.substr(options.what.starts_with("ocf:") ? 4 : 0), ':');
  if (parts.size() != 2 || has(parts, ""))
    return usage(context, add_tool, fmt::format("'{}' is not an agent, such as ocf:heartbeat:awsvip", options.what));
  return add_primitive(context, options, fmt::format(R"(class="ocf" provider="{}")", escape_xml(parts[0])), parts[1],
                       pause);
}

int remove_resource(ToolContext& context, const std::string& name, Duration timeout, const control::Pause& pause) {
  const auto situation = control::gather_situation(*context.daemon);
  if (!situation) return fail(context, add_tool, situation.error());
  const cib::Resource* const top = cib::find_top(situation->configuration, ResourceId{name});
  if (top == nullptr) return fail(context, add_tool, {Errc::not_found, fmt::format("there is no resource '{}'", name)});
  if (const std::string why_not = objection(*top, name); !why_not.empty())
    return fail(context, add_tool, {Errc::invalid, why_not});
  const ResourceId id = cib::id_of(*top);
  auto ids = constraints_of(situation->configuration, id);
  if (!ids) return fail(context, add_tool, ids.error());
  const std::string constraints = join(*ids, ", ");
  Duration stop_time{};
  for (const auto& [primitive, each] : cib::stop_timeouts(situation->configuration))
    if (cib::find_top(situation->configuration, primitive) == top) stop_time += each;
  const std::string ban = cib::removal_ban(id);
  ids->insert(ids->end(), {ban, id.value});
  int code = erase_ids(context, dependencies_on(situation->configuration, id));
  if (code == exit_code::ok) code = stop_before_removal(context, id, ban, timeout + stop_time, pause);
  if (code == exit_code::ok) code = erase_ids(context, *ids);
  if (code != exit_code::ok) return code;
  context.out += fmt::format("{} is no longer in the configuration{}{}.\n", id.value,
                             constraints.empty() ? "" : "; its constraints went with it: ", constraints);
  return control::wait_until(context, timeout, pause, [](const health::StatusView&) { return std::string(); });
}

}  // namespace systole::tools
