// SPDX-License-Identifier: GPL-2.0-or-later
// Heartbeat needs no address of the other node if it broadcasts, but Systole sends to addresses. They come from the
// options, from ucast, or from the names of the nodes; and only if they are in the link's network.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"
#include "common/config/cluster_conf.hpp"
#include "common/config/timing.hpp"
#include "common/net/local_network.hpp"
#include "compat/heartbeat/translation.hpp"

namespace systole::tools {
namespace {

using Strings = std::vector<std::string>;

/// The addresses that the cluster moves: at the time of the import, this machine may have them.
bool is_moved(const std::vector<HaGroup>& groups, const std::string& ip) {
  for (const HaGroup& group : groups)
    for (const HaResource& resource : group.resources)
      for (const std::string& argument : resource.arguments)
        if (argument.substr(0, argument.find('/')) == ip) return true;
  return false;
}

struct Link {
  std::string interface;
  std::uint16_t port = 0;
  Strings unicast = {};  // the addresses that ha.cf names for it
};

/// Several media on one interface are one link.
std::vector<Link> links_of(const HaCf& conf) {
  std::vector<Link> links;
  for (const HaMedium& medium : conf.media) {
    if (medium.kind == HaMedium::Kind::serial) continue;
    auto link = std::ranges::find(links, medium.device, &Link::interface);
    if (link == links.end()) link = links.insert(link, {medium.device, medium.port});
    if (medium.kind == HaMedium::Kind::unicast) link->unicast.push_back(medium.address);
  }
  return links;
}

class Addresses {
 public:
  Addresses(const HaCf& conf, const std::vector<HaGroup>& groups, const HaMachine& machine, const HaOptions& ha_options,
            Strings& faults)
      : conf_(conf), groups_(groups), machine_(machine), ha_options_(ha_options), faults_(faults) {}

  /// Returns the address of each node on this link; "" with a fault if it is unknown.
  Strings on(const Link& link, std::size_t number) {
    Strings found;
    const net::LocalAddress* const own = own_address(link);
    for (const std::string& node : conf_.nodes) {
      const bool self = lower(node) == lower(machine_.host);
      std::string address = given_address(node, number);
      if (address.empty() && own != nullptr)
        address = self ? to_text(own->address.ip) : other_address(node, link, *own);
      if (address.empty() && own != nullptr)
        faults_.push_back(
            fmt::format("the address of {0} on {1} is in none of the files. Add a line for {0} to /etc/hosts, "
                        "or run this command with --address {0}=ADDRESS",
                        node, link.interface));
      found.push_back(address);
    }
    return found;
  }

 private:
  std::string given_address(const std::string& node, std::size_t number) const {
    const auto found = ha_options_.addresses.find(lower(node));
    return found != ha_options_.addresses.end() && number < found->second.size() ? found->second[number] : "";
  }

  /// Prefers an address that ha.cf names, and then one in the network of another node.
  const net::LocalAddress* own_address(const Link& link) {
    Strings interfaces, others = link.unicast;
    std::vector<const net::LocalAddress*> own;
    for (const net::LocalAddress& each : machine_.addresses) {
      if (each.interface == link.interface && !is_moved(groups_, to_text(each.address.ip))) own.push_back(&each);
      if (!has(interfaces, each.interface)) interfaces.push_back(each.interface);
    }
    for (const net::LocalAddress* const each : own)
      if (has(link.unicast, to_text(each->address.ip))) return each;
    for (const auto& [node, addresses] : machine_.resolved)
      others.insert(others.end(), addresses.begin(), addresses.end());
    for (const net::LocalAddress* const each : own)
      if (std::ranges::any_of(others, [&](const std::string& ip) { return network_of({*each}, ip).has_value(); }))
        return each;
    if (!own.empty()) return own.front();
    faults_.push_back(
        fmt::format("ha.cf uses the interface {}, but this machine has no such interface with an address; "
                    "it has: {}. Correct ha.cf",
                    link.interface, join(interfaces, ", ")));
    return nullptr;
  }

  std::string other_address(const std::string& node, const Link& link, const net::LocalAddress& own) const {
    Strings others;
    for (const std::string& each : link.unicast)
      if (!has_address(machine_.addresses, each)) others.push_back(each);
    if (conf_.nodes.size() == 2 && others.size() == 1) return others.front();
    const auto known = machine_.resolved.find(node);
    if (known == machine_.resolved.end()) return "";
    const auto near = std::ranges::find_if(known->second, [&](const std::string& ip) {
      return network_of({own}, ip) && (others.empty() || has(others, ip));
    });
    return near == known->second.end() ? "" : *near;
  }

  const HaCf& conf_;
  const std::vector<HaGroup>& groups_;
  const HaMachine& machine_;
  const HaOptions& ha_options_;
  Strings& faults_;
};

std::string totem_text(const HaCf& conf, const std::vector<Link>& links, const HaOptions& ha_options) {
  std::string text = fmt::format("totem {{\n    version: 2\n    cluster_name: {}\n    port: {}\n", conf.cluster_name,
                                 links.front().port);
  const Duration deadtime = ha_options.deadtime.value_or(conf.deadtime);
  const Duration initdead = conf.initdead.value_or(std::max<Duration>(2 * deadtime, 10s));
  text +=
      fmt::format("    # ms: after this time, a silent node is considered dead\n    deadtime: {}\n    initdead: {}\n",
                  to_ms(deadtime), to_ms(std::max(initdead, deadtime)));
  for (std::size_t i = 0; i < links.size(); ++i)
    if (links[i].port != links.front().port)
      text += fmt::format("    interface {{\n        linknumber: {}\n        port: {}\n    }}\n", i, links[i].port);
  return text + "}\n";
}

std::string nodes_text(const HaCf& conf, const std::vector<Strings>& addresses) {
  std::string text = "nodelist {\n";
  for (std::size_t node = 0; node < conf.nodes.size(); ++node) {
    text += fmt::format("    node {{\n        nodeid: {}\n        name: {}\n", node + 1, conf.nodes[node]);
    for (std::size_t link = 0; link < addresses.size(); ++link)
      text += fmt::format("        ring{}_addr: {}\n", link, addresses[link][node]);
    text += "    }\n";
  }
  return text + "}\n";
}

std::string quorum_text(const HaCf& conf, const Strings& targets, bool fences) {
  std::string text =
      "quorum {\n    # Which nodes continue when the nodes cannot reach each other; see cluster.conf(5)\n";
  if (conf.nodes.size() != 2) return text + "    mode: majority\n}\n";
  if (fences) return text + "    mode: fencing\n}\n";
  if (targets.empty()) return text + "    mode: none\n}\n";
  return text + fmt::format("    mode: ping\n    ping_target: {}\n}}\n", join(targets, ", "));
}

std::string rest_text(const HaCf& conf) {
  std::string text;
  if (!conf.watchdog.empty()) text += fmt::format("guardian {{\n    watchdog_device: {}\n}}\n", conf.watchdog);
  text += "logging {\n";
  if (lower(conf.syslog_facility) == "none")
    text += "    to_syslog: no\n";
  else if (!conf.syslog_facility.empty())
    text += fmt::format("    syslog_facility: {}\n", conf.syslog_facility);
  if (!conf.logfile.empty()) text += fmt::format("    to_logfile: yes\n    logfile: {}\n", conf.logfile);
  return text + "}\n";
}

void warn(const HaCf& conf, const Strings& targets, Strings& notes) {
  if (conf.nodes.size() > 2)
    notes.push_back(fmt::format("Unlike with Heartbeat, resources run only while {} of the {} nodes hear each other",
                                conf.nodes.size() / 2 + 1, conf.nodes.size()));
  if (conf.nodes.size() != 2) return;
  notes.push_back(fmt::format(
      "{}. A witness on a third machine prevents this: systole invite --witness",
      targets.empty() ? "If only the network between the nodes fails, both continue, and writes are lost"
                      : "A node that loses the other one continues only if it reaches a ping target. If both reach "
                        "one, but not each other, both continue"));
}

/// With ipfail, a group counts as one target that answers while any of its members does. Systole has no such groups.
void check_ping_groups(const HaCf& conf, Strings& faults) {
  for (const HaDirective& each : conf.directives)
    if (conf.ipfail && each.word == "ping_group" && each.values.size() > 2)
      faults.push_back(fmt::format(
          "ha.cf:{}: ping_group is not supported, and resources would move when one of its members is silent. If you "
          "want that, list them with 'ping'; otherwise name only one",
          each.line));
}

std::string mode_text(const config::ClusterConf& conf, const Strings& reasons) {
  std::string text = fmt::format("Mode {}: {}.\nA silent node counts as lost after {}.\n", config::mode_of(conf),
                                 config::guarantee_of(conf), systole::to_text(conf.deadtime));
  if (reasons.empty()) return text;
  text += conf.fences ? "There is NO FAILOVER until you add fencing devices. The cluster needs them, because:\n"
                      : "CAUTION: with --without-fencing, the cluster fails over without fencing, although:\n";
  for (const std::string& reason : reasons) text += fmt::format("  - {}\n", reason);
  return text;
}

/// Returns the ping targets that are not nodes themselves.
Strings useful_targets(const HaCf& conf, const std::vector<Strings>& node_addresses) {
  Strings targets;
  if (!conf.ipfail) return targets;
  for (const std::string& target : conf.ping_targets)
    if (std::ranges::none_of(node_addresses, [&](const Strings& own) { return has(own, target); }))
      targets.push_back(target);
  return targets;
}

}  // namespace

void translate_nodes(const HaCf& conf, const std::vector<HaGroup>& groups, const HaMachine& machine,
                     const HaOptions& ha_options, HaTranslation& result) {
  if (std::ranges::none_of(conf.nodes, [&](const std::string& node) { return lower(node) == lower(machine.host); })) {
    result.faults.push_back(fmt::format("this machine is named '{}', but the nodes in ha.cf are: {}", machine.host,
                                        join(conf.nodes, ", ")));
    return;
  }
  const std::vector<Link> links = links_of(conf);
  if (links.empty()) {
    result.faults.emplace_back(
        "the nodes have only a serial line, which is not supported: add a link with bcast to ha.cf");
    return;
  }
  Addresses finder(conf, groups, machine, ha_options, result.faults);
  std::vector<Strings> addresses;
  for (const Link& link : links) addresses.push_back(finder.on(link, addresses.size()));
  if (!result.faults.empty()) return;
  const Strings& targets = result.ping_targets = useful_targets(conf, addresses);
  if (conf.ipfail && targets.size() < conf.ping_targets.size())
    result.notes.emplace_back("ping targets that are nodes of the cluster are ignored");
  check_ping_groups(conf, result.faults);
  const Strings reasons = conf.nodes.size() > 1 ? reasons_to_fence(conf, groups) : Strings{};
  result.needs_devices = !reasons.empty() && !ha_options.without_fencing;
  if (result.needs_devices && conf.nodes.size() > 2) {
    result.faults.insert(result.faults.end(), reasons.begin(), reasons.end());
    result.faults.emplace_back(
        "with more than two nodes, the cluster would fail over before it has fencing devices. To accept that, add "
        "--without-fencing, and then run 'systole fence add' and 'systole fence enable' at once");
  }
  if (!result.needs_devices) warn(conf, targets, result.notes);
  result.cluster_conf =
      "# Created by 'systole import' from Heartbeat's ha.cf. The same file on every node.\n"
      "# 'systole verify' checks it; 'systole reload' applies changes.\n" +
      totem_text(conf, links, ha_options) + nodes_text(conf, addresses) +
      quorum_text(conf, targets, result.needs_devices) + rest_text(conf);
  if (const auto valid = config::parse_cluster_conf(result.cluster_conf, "cluster.conf"))
    result.mode = mode_text(*valid, reasons);
  else
    result.faults.push_back(fmt::format("the values of ha.cf do not fit Systole: {}", valid.error().what));
}

}  // namespace systole::tools
