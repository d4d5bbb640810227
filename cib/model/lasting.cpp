// SPDX-License-Identifier: GPL-2.0-or-later
// docs/guides/fencing.md has the same lists.
#include "cib/model/lasting.hpp"

#include <algorithm>

#include "common/base/text.hpp"

namespace systole::cib {
namespace {

/// Returns true for agents whose resources consist only of addresses that the guardian knows and of processes that they
/// start themselves, and for those that have no effect outside the cluster.
bool is_known_to_end(const Primitive& primitive) {
  const std::string& type = primitive.type;
  if (primitive.standard == "stonith") return true;
  if (hides_its_address(all_values(primitive.instance))) return false;
  if (primitive.standard != "ocf") {
    const std::string name = type.ends_with(".service") ? type.substr(0, type.rfind('.')) : type;
    return has({"apache2", "dnsmasq", "dovecot", "haproxy", "httpd", "lighttpd", "mariadb", "memcached", "mysql",
                "mysqld", "named", "nginx", "proxysql", "redis", "redis-server", "squid", "varnish"},
               name);
  }
  if (primitive.provider == "systole")
    return has({"Dummy", "IPaddr", "Stateful", "mysql", "mysql-endpoint", "mysql-replication", "ping"}, type);
  if (primitive.provider == "pacemaker") return has({"ClusterMon", "Dummy", "Stateful", "SysInfo", "ping"}, type);
  return primitive.provider == "heartbeat" &&
         has({"Delay", "Dummy", "IPaddr", "IPaddr2", "IPv6addr", "MailTo", "Squid", "Stateful", "apache", "ethmonitor",
              "mariadb", "mysql", "named", "nginx", "pgsql", "redis"},
             type);
}

/// The meta attributes of a resource and of those that contain it, the outermost first.
using Metas = std::vector<const std::vector<AttributeSet>*>;

std::optional<std::string> inherited(const Metas& metas, std::string_view name) {
  for (auto meta = metas.rbegin(); meta != metas.rend(); ++meta)
    if (auto value = value_of(**meta, name)) return value;
  return std::nullopt;
}

void collect(const Primitive& primitive, Metas metas, Lasting as, std::vector<Lasting>& all) {
  metas.push_back(&primitive.meta);
  const auto declared = inherited(metas, guardian_can_stop);
  if (declared ? parse_bool(*declared).value_or(false) : is_known_to_end(primitive)) return;
  as.id = primitive.id;
  all.push_back(std::move(as));
}

void collect(const Group& group, Metas metas, const Lasting& as, std::vector<Lasting>& all) {
  metas.push_back(&group.meta);
  for (const Primitive& member : group.members) collect(member, metas, as, all);
}

/// `as` has the number of nodes as instances_max.
void collect(const Clone& clone, Metas metas, Lasting as, std::vector<Lasting>& all) {
  metas.push_back(&clone.meta);
  const auto number = [&](std::string_view name, int otherwise) {
    return parse_int<int>(inherited(metas, name).value_or("")).value_or(otherwise);
  };
  const auto is = [&](std::string_view name) {
    return parse_bool(inherited(metas, name).value_or("")).value_or(false);
  };
  const int nodes = as.instances_max;
  as.instances_max = number("clone-max", nodes);
  if (clone.legacy_master || is("promotable")) as.promoted_max = number("promoted-max", number("master-max", 1));
  as.moves = as.promoted_max > 0 || as.instances_max < nodes || is("globally-unique");
  std::visit([&](const auto& child) { collect(child, metas, as, all); }, clone.child);
}

}  // namespace

std::vector<Lasting> lasting_resources(const Configuration& configuration) {
  std::vector<Lasting> all;
  const int nodes = std::max(1, static_cast<int>(configuration.nodes.size()));
  for (const Resource& resource : configuration.resources) {
    const Lasting as{.id = {}, .instances_max = std::holds_alternative<Clone>(resource) ? nodes : 1};
    std::visit([&](const auto& which) { collect(which, {&configuration.resource_defaults}, as, all); }, resource);
  }
  return all;
}

bool hides_its_address(const Pairs& parameters) {
  const auto value = [&](const char* name) { return parameters.contains(name) ? parameters.at(name) : ""; };
  return parse_bool(value("unique_clone_address")).value_or(false) || !value("network_namespace").empty();
}

std::string unstopped_attribute(const ResourceId& resource) {
  return "unstopped-" + resource.value;
}

std::string removal_ban(const ResourceId& resource) {
  return resource.value + "-is-being-removed";
}

std::map<ResourceId, Duration> stop_timeouts(const Configuration& configuration) {
  std::map<ResourceId, Duration> timeouts;
  for (const Primitive* primitive : primitives_of(configuration)) {
    auto text = value_of(configuration.operation_defaults, "timeout");
    for (const Operation& operation : primitive->operations) {
      if (operation.name != "stop") continue;
      if (auto in_meta = value_of(operation.meta, "timeout")) text = std::move(in_meta);
      if (operation.attributes.contains("timeout")) text = operation.attributes.at("timeout");
    }
    if (const auto timeout = parse_duration(text.value_or("")); timeout && *timeout > Duration{})
      timeouts[primitive->id] = *timeout;
  }
  return timeouts;
}

}  // namespace systole::cib
