// SPDX-License-Identifier: GPL-2.0-or-later
// Each line of haresources becomes a group, or a single resource.
#include <fmt/format.h>
#include <algorithm>
#include <array>
#include "cib/xml/resource_xml.hpp"
#include "common/base/text.hpp"
#include "compat/heartbeat/translation.hpp"

namespace systole::tools {
namespace {

using Strings = std::vector<std::string>;

// A ping target more or less must outweigh where a resource runs now, and that must outweigh its preferred node.
constexpr int home_score = 50, stickiness = 100;
constexpr std::size_t ping_score = 10'000;
constexpr std::string_view start_time = "180s", monitor_time = "60s";

constexpr std::array needed_everywhere{std::string_view("ssh"),     std::string_view("sshd"),
                                       std::string_view("network"), std::string_view("networking"),
                                       std::string_view("cron"),    std::string_view("crond")};
constexpr std::string_view replicated = "left out: the database runs on both nodes, each with its own data";
/// The order in which parameters are shown.
constexpr std::array shown_first{"ip",     "cidr_netmask", "nic",    "iflabel", "broadcast",
                                 "device", "directory",    "fstype", "options"};

bool is_one_of(const auto& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

/// Replaces what is invalid in an id.
std::string id_of(std::string_view text) {
  std::string id;
  for (const char c : text) {
    const bool valid =
        (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '.' || c == '_';
    if (valid)
      id += c;
    else if (!id.empty() && !id.ends_with('-'))
      id += '-';
  }
  return id;
}

/// One primitive, and what it is for people.
struct Member {
  std::string id, xml, shown;
};

class Resources {
 public:
  Resources(const HaCf& conf, const HaMachine& machine, HaTranslation& result)
      : conf_(conf), machine_(machine), result_(result) {}

  void add(const HaGroup& group) {
    std::vector<Member> members;
    // The clients' address of a replicated database: each node has data of its own, and one of them may be out of date.
    const bool only_addresses = std::ranges::all_of(group.resources, is_address);
    bool own_disk = machine_.replication == HaMachine::Replication::yes && only_addresses;
    for (std::size_t i = 0; i < group.resources.size(); ++i) {
      const HaResource& resource = group.resources[i];
      HaMeaning meaning{group.line, join(words_of(resource), "::"), reason_to_omit(group, i)};
      own_disk = own_disk || meaning.becomes == replicated;
      if (meaning.becomes.empty())
        if (auto member = translate(resource, group.line)) {
          meaning.becomes = member->shown;
          members.push_back(std::move(*member));
        }
      if (is_one_of(needed_everywhere, resource.script))
        result_.notes.push_back(fmt::format(
            "'{}' would run on one node only, as with Heartbeat. Remove it from haresources if the other node "
            "needs it, too",
            resource.script));
      result_.resources.push_back(std::move(meaning));
    }
    if (own_disk) advise_database(group, members.size());
    if (members.empty()) return;
    if (!machine_.databases.empty() && only_addresses)
      result_.notes.push_back(fmt::format(
          "Clients of {} can only read while it is not on the primary's node. To let it follow the database, "
          "remove it from haresources, and use: systole add address ADDRESS --with {}",
          members.front().id, machine_.databases.front()));
    place(group, members, own_disk || (only_addresses && may_hide_replication()));
  }

  /// `dampen`: a target may be silent for this long before resources move.
  void add_ping(const Strings& targets, Duration dampen) {
    const std::string xml =
        R"(<clone id="ipfail-clone"><primitive id="ipfail" class="ocf" provider="systole" type="ping">)" +
        pairs_xml("instance_attributes", "ipfail-params",
                  {{"hosts", "host_list", join(targets, " ")},
                   {"multiplier", "multiplier", std::to_string(ping_score)},
                   {"timeout", "timeout", "1s"},
                   {"dampen", "dampen", fmt::format("{}s", std::max<std::int64_t>((to_ms(dampen) + 999) / 1000, 3))}}) +
        pairs_xml("meta_attributes", "ipfail-meta", {failures_expire}) +
        operations_xml("ipfail", {{"start", "0", "60s"}, {"stop", "0", "20s"}, {"monitor", "2s", "60s"}}) +
        "</primitive></clone>";
    result_.elements.push_back({"ipfail-clone", "resources", xml});
  }

 private:
  static Strings words_of(const HaResource& resource) {
    Strings all{resource.script};
    all.insert(all.end(), resource.arguments.begin(), resource.arguments.end());
    return all;
  }

  /// Returns why the cluster does not get this resource; "" if it does.
  std::string reason_to_omit(const HaGroup& group, std::size_t index) {
    const HaResource& resource = group.resources[index];
    if (resource.script == "SendArp") return "not needed: IPaddr announces the address";
    if (is_address(resource)) {
      const auto owner = machine_.addresses_of_others.find(ip_of(resource));
      return owner == machine_.addresses_of_others.end() ? "" : fmt::format("'{}' has this address now", owner->second);
    }
    if (!is_database(resource) || has_storage(group, index)) return "";
    if (!machine_.databases.empty())
      return fmt::format("left out: the cluster manages the database '{}'", machine_.databases.front());
    // Some guides tell people to write a name that is not a script, so that Heartbeat leaves the database alone.
    if (machine_.replication == HaMachine::Replication::yes || !machine_.scripts.contains(resource.script))
      return std::string(replicated);
    if (machine_.replication == HaMachine::Replication::unknown)
      fault(group.line,
            fmt::format("the database server does not answer, so that it is not known whether '{}' is replicated: "
                        "start it, and run this command again",
                        resource.script));
    return "";
  }

  /// Returns whether a database server is installed, but does not answer.
  bool may_hide_replication() const {
    return machine_.replication == HaMachine::Replication::unknown &&
           std::ranges::any_of(machine_.scripts, [](const auto& each) {
             return is_database({each.first, {}});
           });
  }

  static bool has_storage(const HaGroup& group, std::size_t before) {
    return std::any_of(group.resources.begin(), group.resources.begin() + static_cast<std::ptrdiff_t>(before),
                       is_storage);
  }

  /// The data counts, and not the node in haresources: after a failover, that one may be out of date.
  void advise_database(const HaGroup& group, std::size_t members) {
    const auto address = std::ranges::find_if(group.resources, is_address);
    if (!result_.next.empty() || address == group.resources.end()) return;
    const std::string ip = ip_of(*address);
    result_.notes.emplace_back(
        "Until the cluster manages the database, a failover can lose writes, as with Heartbeat. The address does not "
        "return to its node by itself, because the database there may be out of date");
    if (members > 1)
      result_.notes.push_back(
          fmt::format("Before 'systole mysql create', move {} to a line of its own in haresources", ip));
    result_.next = {
        fmt::format("protect the database. On the node that has {0} now:  systole mysql create --ip {0}{1} --yes", ip,
                    conf_.auto_failback ? " --home " + group.node : ""),
        "then on the other node:  systole mysql join --discard-data --yes\n"
        "     It gets a copy of the current database. Its old one is moved aside, and not deleted"};
  }

  std::string new_id(const HaResource& resource) {
    const Strings& arguments = resource.arguments;
    std::string name = id_of(resource.script);
    if (is_address(resource) && !arguments.empty())
      name = id_of_address(ip_of(resource));
    else if (const std::size_t shown = resource.script == "Filesystem" ? 1 : 0; shown < arguments.size())
      name += "-" + id_of(arguments[shown]);
    if (name.empty() || !std::isalpha(static_cast<unsigned char>(name.front()))) name.insert(0, "r-");
    const int count = ++used_[name];
    return count == 1 ? name : fmt::format("{}-{}", name, count);
  }

  /// Returns nullopt with a fault if the resource cannot work.
  std::optional<Member> translate(const HaResource& resource, int line) {
    const auto script = machine_.scripts.find(resource.script);
    const bool found = script != machine_.scripts.end();
    const bool is_wrapper = found && script->second.kind == HaScript::Kind::resource_d;
    if (is_address(resource) || resource.script == "Filesystem" || (is_wrapper && has_ocf_agent(resource)))
      return translate_agent(resource, line);
    if (!found) {
      Strings known{"IPaddr", "IPaddr2", "Filesystem"};
      for (const auto& [name, about] : machine_.scripts) known.push_back(name);
      const std::string meant = nearest(resource.script, known);
      fault(line, fmt::format("there is no script '{}' in /etc/ha.d/resource.d or /etc/init.d{}", resource.script,
                              meant.empty() ? "" : fmt::format("; did you mean '{}'?", meant)));
      return {};
    }
    return translate_script(resource, script->second);
  }

  bool has_ocf_agent(const HaResource& resource) const {
    const auto call = call_of(resource);
    return call && !call->parameters.empty() && machine_.ocf_agents.contains(resource.script);
  }

  std::optional<Member> translate_agent(const HaResource& resource, int line) {
    const auto call = call_of(resource);
    if (!call || call->parameters.empty()) {
      fault(line, call ? fmt::format("{} needs arguments", resource.script) : call.error().what);
      return {};
    }
    const bool address = is_address(resource);
    if (const std::string ip = ip_of(resource); address) {
      if (ip.empty()) {
        fault(line, fmt::format("{0} needs an address: write {0}::ADDRESS", resource.script));
        return {};
      }
      const bool valid = parse_wanted_address(ip).has_value();
      if (!valid || !addresses_.insert(ip).second) {
        fault(line, fmt::format("{} {}", ip, valid ? "is there twice" : "is not an IP address"));
        return {};
      }
    }
    if (!address && !machine_.ocf_agents.contains(resource.script)) {
      fault(line,
            fmt::format("{} needs Debian's package resource-agents: apt install resource-agents", resource.script));
      return {};
    }
    const std::string id = new_id(resource), type = address ? "IPaddr" : resource.script;
    const std::string provider = address ? "systole" : "heartbeat";
    std::vector<WantedPair> pairs;
    Member member{id, "", fmt::format("ocf:{}:{}", provider, type)};
    const auto show = [&](const std::string& name, const std::string& value) {
      pairs.push_back({name, name, value});
      member.shown += fmt::format(" {}={}", name, value);
    };
    for (const char* const name : shown_first)
      if (const auto known = call->parameters.find(name); known != call->parameters.end())
        show(known->first, known->second);
    for (const auto& [name, value] : call->parameters)
      if (!is_one_of(shown_first, name)) show(name, value);
    member.xml = fmt::format(R"(<primitive id="{}" class="ocf" provider="{}" type="{}">)", id, provider, type) +
                 pairs_xml("instance_attributes", id + "-params", pairs) +
                 operations_xml(id, {{"start", "0", "60s"},
                                     {"stop", "0", "60s"},
                                     {"monitor", address ? "2s" : "20s", address ? "20s" : "40s"}}) +
                 "</primitive>";
    return member;
  }

  /// An init script without arguments is of class lsb, which Pacemaker knows, too.
  Member translate_script(const HaResource& resource, const HaScript& about) {
    using Kind = HaScript::Kind;
    const bool plain = about.kind != Kind::resource_d && resource.arguments.empty();
    const std::string standard = !plain ? "heartbeat" : about.kind == Kind::unit ? "systemd" : "lsb";
    Member member{new_id(resource), "", ""};
    member.shown = plain ? fmt::format("{}:{}", standard, resource.script)
                         : fmt::format("{}:{}", about.kind == Kind::resource_d ? "resource.d" : "init.d",
                                       join(words_of(resource), " "));
    std::vector<WantedOperation> operations{{"start", "0", start_time}, {"stop", "0", start_time}};
    if (about.has_status)
      operations.push_back({"monitor", "10s", monitor_time});
    else
      result_.notes.push_back(
          fmt::format("'{}' has no action 'status', so the cluster cannot notice that it fails", resource.script));
    Strings names;
    for (std::size_t i = 0; i < resource.arguments.size(); ++i) names.push_back(std::to_string(i + 1));
    std::vector<WantedPair> pairs;
    for (std::size_t i = 0; i < names.size(); ++i) pairs.push_back({names[i], names[i], resource.arguments[i]});
    member.xml =
        fmt::format(R"(<primitive id="{}" class="{}" type="{}">)", member.id, standard, escape_xml(resource.script)) +
        (pairs.empty() ? "" : pairs_xml("instance_attributes", member.id + "-params", pairs)) +
        operations_xml(member.id, operations) + "</primitive>";
    return member;
  }

  void place(const HaGroup& group, const std::vector<Member>& members, bool own_disk) {
    const bool single = members.size() == 1;
    const std::string id = single ? members.front().id : "group-" + members.front().id;
    const bool returns = conf_.auto_failback && !own_disk;
    std::vector<WantedPair> meta{{"threshold", "migration-threshold", "3"}, {"timeout", "failure-timeout", "60s"}};
    const std::string sticky = std::to_string(stickiness);
    if (!returns) meta.push_back({"stickiness", "resource-stickiness", sticky});
    const std::string about = pairs_xml("meta_attributes", id + "-meta", meta);
    std::string xml;
    for (const Member& member : members) xml += member.xml;
    if (single)
      xml.insert(xml.find('>') + 1, about);
    else
      xml = fmt::format(R"(<group id="{}">{}{}</group>)", id, about, xml);
    result_.elements.push_back({id, "resources", xml});
    result_.elements.push_back(
        {id + "-home", "constraints",
         location_xml({.id = id + "-home", .resource = id, .node = group.node, .score = std::to_string(home_score)})});
    if (!result_.ping_targets.empty())
      result_.elements.push_back({id + "-ipfail", "constraints", connectivity_xml(id)});
  }

  /// A node whose connectivity is unknown counts as fully connected: when the nodes start, one of them has its
  /// attribute first, and must not get all resources for that.
  std::string connectivity_xml(const std::string& id) const {
    const std::string rule =
        R"(<rule id="{0}-ipfail-{1}" {2}><expression id="{0}-ipfail-{1}-e" attribute="pingd" operation="{1}"/></rule>)";
    const std::size_t best = ping_score * result_.ping_targets.size();
    return fmt::format(R"(<rsc_location id="{0}-ipfail" rsc="{0}">{1}{2}</rsc_location>)", id,
                       fmt::format(fmt::runtime(rule), id, "defined", R"(score-attribute="pingd")"),
                       fmt::format(fmt::runtime(rule), id, "not_defined", fmt::format(R"(score="{}")", best)));
  }

  void fault(int line, const std::string& what) {
    result_.faults.push_back(fmt::format("haresources:{}: {}", line, what));
  }

  const HaCf& conf_;
  const HaMachine& machine_;
  HaTranslation& result_;
  std::map<std::string, int> used_;  // how often each id was needed
  std::set<std::string> addresses_;
};

/// Returns "" if the cluster is as safe without the directive. A program of unknown purpose may be a safeguard.
std::string_view loss_without(const HaDirective& directive) {
  const std::string& word = directive.word;
  if (word.starts_with("stonith")) return "Heartbeat fences a lost node";
  if (word == "quorum_server") return "a quorum server decides which node continues";
  if (word == "serial") return "the nodes hear each other over a serial line when the network fails";
  if (word != "respawn" && word != "failfast") return {};
  if (is_program(directive, "dopd")) return "dopd keeps an outdated DRBD disk from becoming primary";
  if (word == "failfast") return "a node resets itself if this program fails";
  for (const char* const harmless : {"ipfail", "pingd", "hbagent", "ccm", "mgmtd"})
    if (is_program(directive, harmless)) return {};
  return "Heartbeat runs a program that may protect the data";
}

}  // namespace

std::string id_of_address(std::string_view ip) {
  return "ip-" + id_of(ip);
}

HaTranslation translate(const HaCf& conf, const std::vector<HaGroup>& groups, const HaMachine& machine,
                        const HaOptions& ha_options) {
  HaTranslation result;
  translate_nodes(conf, groups, machine, ha_options, result);
  Resources resources(conf, machine, result);
  if (!result.ping_targets.empty())
    resources.add_ping(result.ping_targets, ha_options.deadtime.value_or(conf.deadping.value_or(conf.deadtime)));
  for (const HaGroup& group : groups) resources.add(group);
  return result;
}

// What a cluster of Heartbeat relies on to keep a resource from running twice.

bool is_storage(const HaResource& resource) {
  const std::string name = lower(resource.script);
  for (const char* const part :
       {"drbd", "filesystem", "lvm",   "raid", "scsi", "mount",   "disk", "mdadm", "zfs", "zpool",
        "evms", "multipath",  "crypt", "rbd",  "sfex", "persist", "ocfs", "o2cb",  "gfs", "aoe"})
    if (name.contains(part)) return true;
  // Virtual machines have their disks on shared storage.
  return has({"icp", "xen", "xendomains", "virtualdomain", "libvirt-guests", "manageve"}, name) ||
         std::ranges::any_of(resource.arguments, [](const std::string& each) { return each.contains("/dev/"); });
}

std::vector<std::string> reasons_to_fence(const HaCf& conf, const std::vector<HaGroup>& groups) {
  std::vector<std::string> reasons;
  for (const HaDirective& directive : conf.directives)
    if (const std::string_view loss = loss_without(directive); !loss.empty())
      reasons.push_back(fmt::format("ha.cf:{}: {}", directive.line, loss));
  for (const HaGroup& group : groups)
    if (const auto storage = std::ranges::find_if(group.resources, is_storage); storage != group.resources.end())
      reasons.push_back(
          fmt::format("haresources:{}: the data of {} is damaged if two nodes use it", group.line, storage->script));
  return reasons;
}

}  // namespace systole::tools
