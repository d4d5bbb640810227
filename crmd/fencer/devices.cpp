// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/fencer/devices.hpp"

#include <algorithm>
#include <map>

#include "common/base/text.hpp"
#include "common/pattern/pattern.hpp"

namespace systole::fencer {
namespace {

constexpr Duration wait_max = 1h;

std::string parameter(const Device& device, const std::string& name, const std::string& otherwise = {}) {
  const auto found = device.parameters.find(name);
  return found == device.parameters.end() || found->second.empty() ? otherwise : found->second;
}

Duration duration_of(const std::string& text) {
  return std::clamp(parse_duration(text).value_or(Duration{}), Duration{}, wait_max);
}

std::vector<std::string> names_in(std::string text) {
  std::ranges::replace_if(
      text, [](char c) { return c == ',' || c == ';' || c == '\n'; }, ' ');
  return words(lower(text));
}

/// Looks a node up in "n1:1;n2:2,3". A backslash protects the next character.
std::optional<std::string> mapped(const std::string& map, const std::string& node) {
  std::vector<std::string> entries(1);
  for (std::size_t i = 0; i < map.size(); ++i) {
    if (map[i] == ';' || map[i] == ' ' || map[i] == '\t')
      entries.emplace_back();
    else
      entries.back() += map[i] == '\\' && i + 1 < map.size() ? map[++i] : map[i];
  }
  for (const std::string& entry : entries)
    if (const std::size_t end = entry.find_first_of(":=");
        end != std::string::npos && lower(entry.substr(0, end)) == lower(node))
      return entry.substr(end + 1);
  return std::nullopt;
}

std::string port_of(const Device& device, const std::string& node) {
  return mapped(parameter(device, "pcmk_host_map"), node).value_or(node);
}

/// Unlike in Pacemaker, the default is never status or none: a device for one machine, such as IPMI, accepts every
/// name, so it would switch off the wrong node and report success.
std::string host_check(const Device& device) {
  const bool is_listed = !parameter(device, "pcmk_host_list").empty() || !parameter(device, "pcmk_host_map").empty();
  return parameter(device, "pcmk_host_check", is_listed ? "static-list" : "dynamic-list");
}

bool is_stopped(const std::vector<cib::AttributeSet>& meta) {
  return lower(cib::value_of(meta, "target-role").value_or("")) == "stopped";
}

bool applies(const cib::FencingLevel& level, const cib::Configuration& configuration, const std::string& node) {
  if (!level.pattern.empty()) {
    const auto pattern = Pattern::parse(level.pattern);
    return pattern && pattern->matches(node);
  }
  const auto found = std::ranges::find(configuration.nodes, NodeName{node}, &cib::Node::uname);
  return !level.attribute.empty() && found != configuration.nodes.end() &&
         cib::value_of(found->attributes, level.attribute) == level.value;
}

/// Returns the ids of the devices by index. Levels that name the node take precedence over patterns and attributes.
std::map<int, std::vector<std::string>> topology_for(const cib::Configuration& configuration, const std::string& node) {
  const auto& levels = configuration.fencing_levels;
  const bool is_named = std::ranges::count(levels, node, &cib::FencingLevel::target) > 0;
  std::map<int, std::vector<std::string>> topology;
  for (const cib::FencingLevel& level : levels)
    if (is_named ? level.target == node : applies(level, configuration, node))
      std::ranges::copy(level.devices, std::back_inserter(topology[level.index]));
  return topology;
}

std::pair<Duration, Duration> delay_range(const Device& device, const std::string& node) {
  const std::string fixed = parameter(device, "pcmk_delay_base"), random = parameter(device, "pcmk_delay_max");
  const Duration base = duration_of(mapped(fixed, node).value_or(fixed)), most = duration_of(random);
  return most == Duration{} ? std::pair(base, base) : std::pair(std::min(base, most), most);
}

}  // namespace

std::string Device::check() const {
  const std::string how = host_check(*this);
  return how == "dynamic-list" ? "list" : how == "status" ? "status" : "";
}

bool Device::may_fence(const std::string& node) const {
  return !check().empty() || host_check(*this) == "none" ||
         has(names_in(parameter(*this, "pcmk_host_list")), lower(node)) ||
         mapped(parameter(*this, "pcmk_host_map"), node);
}

bool Device::lists(const std::string& output, const std::string& node) const {
  return has(names_in(output), lower(port_of(*this, node)));
}

cib::Pairs Device::options_for(const std::string& node) const {
  cib::Pairs options = parameters;
  if (node.empty()) return options;
  options["nodename"] = node;
  const std::string name = parameter(*this, "pcmk_host_argument", parameters.contains("plug") ? "plug" : "port");
  if (name != "none" && parameter(*this, name, "dynamic") == "dynamic") options[name] = port_of(*this, node);
  return options;
}

Duration Device::delay_for(const std::string& node, Dice& dice) const {
  const auto [least, most] = delay_range(*this, node);
  return Duration(dice.between(least.count(), most.count()));
}

std::string Device::command_for(const std::string& action) const {
  return parameter(*this, "pcmk_" + action + "_action", action);
}

Duration Device::timeout_of(const std::string& action) const {
  const Duration own = duration_of(parameter(*this, "pcmk_" + action + "_timeout"));
  return own > Duration{} ? own : default_timeout;
}

int Device::attempts_of(const std::string& action) const {
  return std::clamp(parse_int<int>(parameter(*this, "pcmk_" + action + "_retries")).value_or(2), 1, 100);
}

bool is_enabled(const cib::Configuration& configuration) {
  return parse_bool(cib::property(configuration, "stonith-enabled").value_or("")).value_or(true);
}

Duration watchdog_wait(const cib::Configuration& configuration) {
  const auto wait = parse_duration(cib::property(configuration, "stonith-watchdog-timeout").value_or(""));
  return std::clamp<Duration>(wait.value_or(Duration{}), {}, 1h);
}

std::vector<Device> devices_in(const cib::Configuration& configuration) {
  const Duration timeout = duration_of(cib::property(configuration, "stonith-timeout").value_or(""));
  std::vector<Device> all;
  for (const cib::Primitive* const each : cib::primitives_of(configuration)) {
    if (each->standard != "stonith") continue;
    const cib::Resource& top = *cib::find_top(configuration, each->id);
    if (is_stopped(each->meta) || std::visit([](const auto& resource) { return is_stopped(resource.meta); }, top))
      continue;
    Device device{.id = each->id.value, .agent = each->type, .parameters = cib::all_values(each->instance)};
    device.unfences = cib::value_of(each->meta, "provides").value_or(parameter(device, "provides")) == "unfencing";
    if (timeout > Duration{}) device.default_timeout = timeout;
    for (const cib::Location& location : configuration.locations)
      if ((location.resource == each->id || location.resource == cib::id_of(top)) &&
          location.score == Score::minus_infinity())
        device.banned_on.insert(location.node.value);
    all.push_back(std::move(device));
  }
  return all;
}

std::vector<Level> levels_for(const cib::Configuration& configuration, const std::string& node) {
  std::vector<Device> devices = devices_in(configuration);
  std::erase_if(devices, [&](const Device& each) { return !each.may_fence(node); });
  const auto topology = topology_for(configuration, node);
  std::vector<Level> levels;
  if (topology.empty())
    for (const Device& device : devices) levels.push_back({device});
  for (const auto& [index, ids] : topology) {
    Level level;
    for (const std::string& id : ids)
      if (const auto found = std::ranges::find(devices, trim(id), &Device::id); found != devices.end())
        level.push_back(*found);
    if (level.size() == ids.size()) levels.push_back(std::move(level));
  }
  return levels;
}

static std::set<Duration> possible_delays(const cib::Configuration& configuration, const std::string& node,
                                          const std::string& other) {
  std::set<Duration> possible;
  for (const std::string& target : {node, other}) {
    const std::vector<Level> levels = levels_for(configuration, target);
    if (levels.empty()) continue;
    const Device& first = levels.front().front();
    const auto [least, most] = delay_range(first, target);
    const Duration own = duration_of(parameter(first, "delay"));
    possible.insert({least + own, most + own});
  }
  return possible;
}

bool delays_differ(const cib::Configuration& configuration, const std::string& node, const std::string& other) {
  return possible_delays(configuration, node, other).size() > 1;
}

Duration longest_delay(const cib::Configuration& configuration, const std::string& node, const std::string& other) {
  const std::set<Duration> possible = possible_delays(configuration, node, other);
  return possible.empty() ? Duration{} : *possible.rbegin();
}

}  // namespace systole::fencer
