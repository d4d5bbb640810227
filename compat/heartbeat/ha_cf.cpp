// SPDX-License-Identifier: GPL-2.0-or-later
// The valid words are those that Heartbeat 3.0.6 accepts.
#include "compat/heartbeat/ha_cf.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <functional>
#include <map>

#include "common/base/text.hpp"
#include "common/config/conf_words.hpp"

namespace systole::tools {
namespace {

using Values = std::vector<std::string>;

/// What happens to a directive that this program does not use.
struct Unused {
  std::string_view word, why;
};
constexpr std::string_view own_log = "not needed: see 'logging' in cluster.conf";
constexpr std::string_view internal = "not needed: a detail of Heartbeat";
constexpr std::string_view for_pacemaker = "no effect: only for clusters with Pacemaker";
constexpr std::array unused{
    Unused{"warntime", "not needed: 'systole link status' shows late heartbeats"},
    Unused{"baud", "not needed: serial lines are not supported"},
    Unused{"apiauth", "not needed: root and the group haclient may use the cluster's tools"},
    Unused{"debugfile", own_log},
    Unused{"use_logd", own_log},
    Unused{"conn_logd_time", own_log},
    Unused{"syslogmsgfmt", own_log},
    Unused{"log_badpack", own_log},
    Unused{"debug", own_log},
    Unused{"realtime", "not needed: Systole always runs with real-time priority"},
    Unused{"rtprio", "not needed: Systole chooses its real-time priority"},
    Unused{"memreserve", internal},
    Unused{"hopfudge", internal},
    Unused{"hbgenmethod", internal},
    Unused{"msgfmt", internal},
    Unused{"compression", internal},
    Unused{"compression_threshold", internal},
    Unused{"traditional_compression", internal},
    Unused{"max_rexmit_delay", internal},
    Unused{"uuidfrom", internal},
    Unused{"use_apphbd", internal},
    Unused{"coredumps", internal},
    Unused{"coreroot", internal},
    Unused{"autojoin", "not supported: 'systole invite' adds a node"},
    Unused{"env", "not supported: resource scripts get no variables of your own"},
    Unused{"stonith", "NOT SUPPORTED: add the device with 'systole fence add'"},
    Unused{"stonith_host", "NOT SUPPORTED: add the device with 'systole fence add'"},
    Unused{"crm_daemon_dir", for_pacemaker},
    Unused{"crmd_spawns_pengine", for_pacemaker},
    Unused{"record_config_changes", for_pacemaker},
    Unused{"record_pengine_inputs", for_pacemaker},
    Unused{"enable_config_writes", for_pacemaker},
    Unused{"quorum_server", "not supported: a witness has this task (systole invite --witness)"},
};

/// Seconds, with fractions, or milliseconds with "ms". Zero is invalid.
std::optional<Duration> parse_time(std::string_view text) {
  const bool milliseconds = text.ends_with("ms");
  if (milliseconds) text.remove_suffix(2);
  double number = 0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
  constexpr double most_ms = 1e9;
  const double ms = milliseconds ? number : number * 1000;
  if (code != std::errc{} || end != text.data() + text.size() || !(ms >= 1) || ms > most_ms) return {};
  return std::chrono::milliseconds(static_cast<std::int64_t>(ms));
}

/// Reads one file. Each directive that has an effect has a function, which returns what is wrong with its values.
class Reader {
 public:
  HaCf read(std::string_view text) {
    int number = 0;
    for (const std::string& line : split(text, '\n')) {
      ++number;
      std::string plain = line.substr(0, line.find('#'));
      std::ranges::replace(plain, ',', ' ');
      std::ranges::replace(plain, '\r', ' ');
      Values all = words(plain);
      if (all.empty()) continue;
      HaDirective directive{number, lower(all.front()), {all.begin() + 1, all.end()}};
      if (const std::string fault = take(directive); !fault.empty())
        conf_.faults.push_back(fmt::format("ha.cf:{}: {}", number, fault));
      conf_.directives.push_back(std::move(directive));
    }
    // Heartbeat does not care about their order, so that it may differ between the nodes. Their numbers must not.
    std::ranges::sort(conf_.nodes, {}, lower);
    if (conf_.nodes.empty()) conf_.faults.emplace_back("ha.cf: it names no node");
    if (conf_.media.empty()) conf_.faults.emplace_back("ha.cf: it has none of bcast, mcast and ucast");
    return std::move(conf_);
  }

 private:
  std::string take(const HaDirective& directive) {
    const auto& [line, word, values] = directive;
    if (std::ranges::find(unused, word, &Unused::word) != unused.end()) return {};
    const auto known = takers_.find(word);
    if (known == takers_.end()) {
      Values names;
      for (const Unused& each : unused) names.emplace_back(each.word);
      for (const auto& [name, taker] : takers_) names.push_back(name);
      const std::string meant = nearest(word, names);
      return fmt::format("unknown word '{}'{}", word, meant.empty() ? "" : fmt::format("; did you mean '{}'?", meant));
    }
    return values.empty() ? fmt::format("'{}' needs a value", word) : known->second(directive);
  }

  template <class Target>
  std::function<std::string(const HaDirective&)> time_into(Target& target) {
    return [&target](const HaDirective& directive) -> std::string {
      const auto time = parse_time(directive.values.front());
      if (!time) return fmt::format("'{}' is not a time: write seconds, or add ms", directive.values.front());
      target = *time;
      return {};
    };
  }

  std::string add_port(const HaDirective& directive) {
    const auto port = parse_int<std::uint16_t>(directive.values.front());
    if (!port || *port == 0) return fmt::format("'{}' is not a port", directive.values.front());
    port_ = *port;
    return {};
  }

  std::string add_medium(const HaDirective& directive) {
    const Values& values = directive.values;
    using Kind = HaMedium::Kind;
    if (directive.word == "bcast" || directive.word == "serial") {
      const Kind kind = directive.word == "bcast" ? Kind::broadcast : Kind::serial;
      for (const std::string& device : values) conf_.media.push_back({kind, device, "", port_});
      return {};
    }
    const bool unicast = directive.word.starts_with("ucast");
    if (values.size() < 2 || !config::is_address(values[1]))
      return fmt::format("'{}' needs an interface and an address", directive.word);
    std::uint16_t port = port_;
    if (!unicast && values.size() > 2) {
      const auto own = parse_int<std::uint16_t>(values[2]);
      if (!own || *own == 0) return fmt::format("'{}' is not a port", values[2]);
      port = *own;
    }
    conf_.media.push_back({unicast ? Kind::unicast : Kind::multicast, values[0], values[1], port});
    return {};
  }

  std::string add_targets(const HaDirective& directive) {
    const std::size_t first = directive.word == "ping_group" ? 1 : 0;
    for (std::size_t i = first; i < directive.values.size(); ++i) {
      if (!config::is_address(directive.values[i]))
        return fmt::format("'{}' is not an IP address: write the address of this machine", directive.values[i]);
      if (!has(conf_.ping_targets, directive.values[i])) conf_.ping_targets.push_back(directive.values[i]);
    }
    return {};
  }

  std::string add_nodes(const HaDirective& directive) {
    for (const std::string& name : directive.values) {
      if (std::ranges::any_of(conf_.nodes, [&](const std::string& node) { return lower(node) == lower(name); }))
        return fmt::format("the node '{}' is listed twice", name);
      conf_.nodes.push_back(name);
    }
    return {};
  }

  std::string set_failback(const HaDirective& directive) {
    const std::string value = lower(directive.values.front());
    const auto on = value == "legacy" ? std::optional(true) : parse_bool(value);
    if (!on) return fmt::format("'{}' is not a valid value: write on, off or legacy", directive.values.front());
    // The old directive nice_failback means "legacy" if it is on, and "on" if it is off.
    if (directive.word == "auto_failback") {
      conf_.auto_failback = *on;
      auto_failback_ = true;
    } else if (!auto_failback_) {
      conf_.auto_failback = true;
    }
    return {};
  }

  std::string set_crm(const HaDirective& directive) {
    if (parse_bool(directive.values.front()) == std::optional(false)) return {};
    conf_.managed_by_pacemaker = true;
    return fmt::format(
        "'{} {}': Pacemaker manages this cluster. Its configuration is the CIB, and haresources has no effect. Load "
        "the "
        "CIB instead: systole init, then cibadmin --replace --scope configuration --xml-file cib.xml",
        directive.word, directive.values.front());
  }

  std::string set_program(const HaDirective& directive) {
    conf_.ipfail = conf_.ipfail || is_program(directive, "ipfail");
    return {};
  }

  std::function<std::string(const HaDirective&)> text_into(std::string& target) {
    return [&target](const HaDirective& directive) -> std::string {
      if (target.empty() || directive.word == "cluster") target = directive.values.front();
      return {};
    };
  }

  template <std::string (Reader::*method)(const HaDirective&)>
  std::function<std::string(const HaDirective&)> by() {
    return [this](const HaDirective& directive) { return (this->*method)(directive); };
  }

  HaCf conf_;
  bool auto_failback_ = false;  // it was given, and counts more than nice_failback
  std::uint16_t port_ = 694;    // udpport applies only to the media after it
  const std::map<std::string, std::function<std::string(const HaDirective&)>, std::less<>> takers_{
      {"keepalive", time_into(conf_.keepalive)},
      {"deadtime", time_into(conf_.deadtime)},
      {"initdead", time_into(conf_.initdead)},
      {"deadping", time_into(conf_.deadping)},
      {"udpport", by<&Reader::add_port>()},
      {"bcast", by<&Reader::add_medium>()},
      {"mcast", by<&Reader::add_medium>()},
      {"mcast6", by<&Reader::add_medium>()},
      {"ucast", by<&Reader::add_medium>()},
      {"ucast6", by<&Reader::add_medium>()},
      {"serial", by<&Reader::add_medium>()},
      {"ping", by<&Reader::add_targets>()},
      {"ping6", by<&Reader::add_targets>()},
      {"ping_group", by<&Reader::add_targets>()},
      {"node", by<&Reader::add_nodes>()},
      {"auto_failback", by<&Reader::set_failback>()},
      {"nice_failback", by<&Reader::set_failback>()},
      {"crm", by<&Reader::set_crm>()},
      {"pacemaker", by<&Reader::set_crm>()},
      {"respawn", by<&Reader::set_program>()},
      {"failfast", by<&Reader::set_program>()},
      {"watchdog", text_into(conf_.watchdog)},
      {"logfile", text_into(conf_.logfile)},
      {"logfacility", text_into(conf_.syslog_facility)},
      {"cluster", text_into(conf_.cluster_name)},
  };
};

bool is_repeated(const HaDirective& directive, const HaCf& conf) {
  const auto first = std::ranges::find(conf.directives, directive.word, &HaDirective::word);
  return first != conf.directives.end() && first->line != directive.line;
}

std::string meaning_of_program(const HaDirective& directive, const HaCf& conf) {
  if (is_program(directive, "dopd"))
    return "NOT SUPPORTED: nothing marks a DRBD peer as outdated; use DRBD's own fencing handlers";
  if (!is_program(directive, "ipfail")) return "NOT SUPPORTED: let systemd run this program";
  return conf.ping_targets.empty() ? "no effect: there is no ping target"
                                   : "resources move to the node that reaches more ping targets";
}

std::string meaning_of_medium(const HaDirective& directive) {
  if (directive.word == "serial") return "NOT SUPPORTED: add a second network between the nodes instead";
  return directive.word.starts_with("ucast") ? "a link between the nodes"
                                             : "a link between the nodes; they send to each other's address";
}

}  // namespace

bool is_program(const HaDirective& directive, std::string_view name) {
  return directive.values.size() >= 2 && directive.values[1].substr(directive.values[1].rfind('/') + 1) == name;
}

HaCf parse_ha_cf(std::string_view text) {
  return Reader().read(text);
}

std::string meaning_of(const HaDirective& directive, const HaCf& conf, bool keeps_times) {
  const std::string& word = directive.word;
  if (const auto found = std::ranges::find(unused, word, &Unused::word); found != unused.end())
    return std::string(found->why);
  if (word == "keepalive") return "not needed: Systole sends at least five heartbeats in each deadtime";
  if (word == "initdead") return "kept";
  if (word == "deadtime" || word == "deadping") return keeps_times ? "kept" : "replaced by --deadtime";
  if (word == "udpport") return "the nodes use this port";
  if (word == "node") return "";
  if (word.starts_with("ping"))
    return conf.ipfail ? "a ping target" : "no effect, as in Heartbeat: without ipfail, ping decides nothing";
  if (word.ends_with("_failback"))
    return conf.auto_failback ? "resources return to the node that haresources names"
                              : "resources stay where they are when a node returns";
  if (word == "crm" || word == "pacemaker") return "haresources has the resources";
  if (word == "respawn" || word == "failfast") return meaning_of_program(directive, conf);
  if (word == "watchdog")
    return is_repeated(directive, conf) ? "repeated; the first one counts" : "the guardian uses this watchdog";
  if (word == "logfile") return "the log is written to this file, too";
  if (word == "logfacility") return "the syslog facility";
  if (word == "cluster") return "the name of the cluster";
  return meaning_of_medium(directive);
}

std::string text_of(const HaDirective& directive) {
  if (directive.word == "stonith_host" || directive.word == "env") return directive.word + " …";
  return directive.values.empty() ? directive.word : directive.word + " " + join(directive.values, " ");
}

}  // namespace systole::tools
