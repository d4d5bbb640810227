// SPDX-License-Identifier: GPL-2.0-or-later
// Translates files as people have them, and compares the result with what they mean. Damaged files must give an error
// or a valid cluster, and a misspelled word must never be ignored.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <random>

#include "cib/xml/cib_xml.hpp"
#include "common/base/text.hpp"
#include "compat/heartbeat/merge.hpp"
#include "tests/places/places.hpp"
#include "tools/cluster/init.hpp"

namespace systole::tools {
namespace {

using nlohmann::json;
using namespace std::string_view_literals;

struct Sample {
  std::string name, ha_cf, haresources, ha_cf_of_second;
  json expected;
};

std::string text_in(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

std::vector<Sample> samples() {
  std::vector<Sample> all;
  for (const auto& folder :
       std::filesystem::directory_iterator(tests::source_folder() + "/tests/unit/compat/heartbeat/samples")) {
    if (!folder.is_directory()) continue;
    const auto& path = folder.path();
    all.push_back({path.filename(), text_in(path / "ha.cf"), text_in(path / "haresources"), text_in(path / "ha.cf.n2"),
                   json::parse(text_in(path / "expect.json"))});
  }
  std::ranges::sort(all, {}, &Sample::name);
  return all;
}

/// A machine on which everything exists that the files need. `self` is the index of the node.
HaMachine machine_for(const Sample& sample, const HaCf& conf, std::size_t self) {
  HaMachine machine;
  if (self < conf.nodes.size()) machine.host = conf.nodes[self];
  unsigned network = 0;
  for (const HaMedium& medium : conf.media) {
    ++network;
    std::vector<std::string> addresses{fmt::format("10.{}.0.1", network), fmt::format("10.{}.0.2", network)};
    if (medium.kind == HaMedium::Kind::unicast)
      addresses = {medium.address.substr(0, medium.address.rfind('.')) + ".250", medium.address};
    for (const json& link : sample.expected.value("links", json::array()))
      if (link.value("nic", "") == medium.device && link.contains("addresses"))
        addresses = {link["addresses"][conf.nodes[0]], link["addresses"][conf.nodes[1]]};
    for (std::size_t i = 0; i < conf.nodes.size() && i < addresses.size(); ++i)
      if (i == self)
        machine.addresses.push_back({medium.device, {parse_ip(addresses[i]).value()}, 24});
      else
        machine.resolved[conf.nodes[i]].push_back(addresses[i]);
  }
  for (const std::string call : sample.expected["calls"]) {
    const std::string name = words(call.substr(call.find('/') + 1)).front();
    using Kind = HaScript::Kind;
    machine.scripts[name] = {call.starts_with("resource.d") ? Kind::resource_d : Kind::init_script, true};
  }
  machine.ocf_agents = {"Filesystem"};
  return machine;
}

json links_of(const HaCf& conf) {
  json links = json::array();
  for (const HaMedium& medium : conf.media) {
    using Kind = HaMedium::Kind;
    json link{{"nic", medium.device}, {"port", medium.port}};
    link["medium"] = medium.kind == Kind::broadcast ? "bcast" : medium.kind == Kind::unicast ? "ucast" : "mcast";
    if (medium.kind == Kind::multicast) link["group"] = medium.address;
    if (medium.kind == Kind::serial) link = {{"medium", "serial"}, {"device", medium.device}};
    if (std::ranges::find(links, link) == links.end()) links.push_back(link);
  }
  return links;
}

json without(json links, const std::vector<std::string>& names) {
  for (json& link : links)
    for (const std::string& name : names) link.erase(name);
  return links;
}

json groups_of(const std::vector<HaGroup>& groups, const HaTranslation& translation) {
  json all = json::array();
  for (const HaGroup& group : groups) {
    json resources = json::array();
    for (const HaMeaning& each : translation.resources)
      if (each.line == group.line && !each.becomes.starts_with("not needed"))
        resources.push_back(each.becomes.starts_with("left out") ? each.word + " (no such script)" : each.becomes);
    all.push_back({{"prefers", group.node}, {"resources", resources}});
  }
  return all;
}

/// Some expectations have a remark in parentheses, which only this one needs.
json without_remarks(json groups) {
  for (json& group : groups)
    for (json& resource : group["resources"])
      if (const std::string text = resource; !text.ends_with("(no such script)"))
        resource = text.substr(0, text.find(" ("));
  return groups;
}

void expect_value(const Sample& sample, const char* name, const json& value) {
  const json expected = sample.expected.value(name, value);
  EXPECT_EQ(value, expected) << sample.name << ": " << name;
}

void expect_valid(const HaTranslation& translation, const std::string& what) {
  EXPECT_TRUE(config::parse_cluster_conf(translation.cluster_conf, "cluster.conf")) << what;
  const auto merged = merge(first_cib("x"), translation.elements, "n1");
  ASSERT_TRUE(merged) << what << ": " << merged.error().what;
  const auto valid = cib::check_fully(merged->cib);
  EXPECT_TRUE(valid) << what << ": " << valid.error().what << "\n" << merged->cib;
}

TEST(HeartbeatSamples, mean_what_they_mean_to_heartbeat) {
  ASSERT_GE(samples().size(), 14U);
  for (const Sample& sample : samples()) {
    const HaCf conf = parse_ha_cf(sample.ha_cf);
    const HaResources resources = parse_haresources(sample.haresources, conf.nodes);
    const HaTranslation translation = translate(conf, resources.groups, machine_for(sample, conf, 0), {});
    const std::vector<std::string> faults = [&] {
      std::vector<std::string> all = conf.faults;
      for (const auto* const more : {&resources.faults, &translation.faults})
        all.insert(all.end(), more->begin(), more->end());
      return all;
    }();
    expect_value(sample, "nodes", conf.nodes);
    expect_value(sample, "keepalive_ms", to_ms(conf.keepalive));
    expect_value(sample, "deadtime_ms", to_ms(conf.deadtime));
    expect_value(sample, "initdead_ms", to_ms(conf.initdead.value_or(Duration{})));
    expect_value(sample, "ping", conf.ping_targets);
    expect_value(sample, "ipfail", conf.ipfail);
    expect_value(sample, "failback", conf.auto_failback);
    expect_value(sample, "watchdog", conf.watchdog);
    const json links = sample.expected.value("links", links_of(conf));
    EXPECT_EQ(links_of(conf), without(links, {"addresses", "ttl", "baud"})) << sample.name;
    EXPECT_EQ(faults.empty(), !sample.expected.contains("refuse")) << sample.name << ": " << join(faults, "\n");
    if (!faults.empty()) continue;
    EXPECT_EQ(groups_of(resources.groups, translation), without_remarks(sample.expected["groups"])) << sample.name;
    EXPECT_TRUE(translation.mode.starts_with(fmt::format("Mode {}:", sample.expected.value("mode", "?"))))
        << sample.name << ": " << translation.mode;
    expect_valid(translation, sample.name);
  }
}

TEST(HeartbeatSamples, give_the_same_cluster_on_both_nodes) {
  for (const Sample& sample : samples()) {
    if (sample.expected.contains("refuse")) continue;
    const HaCf first = parse_ha_cf(sample.ha_cf);
    HaCf second = parse_ha_cf(sample.ha_cf_of_second.empty() ? sample.ha_cf : sample.ha_cf_of_second);
    second.watchdog = first.watchdog;  // one pair has it only on the first node
    const auto groups = parse_haresources(sample.haresources, first.nodes).groups;
    const HaTranslation here = translate(first, groups, machine_for(sample, first, 0), {});
    HaMachine other = machine_for(sample, first, 1);
    const HaTranslation there = translate(second, groups, other, {});
    EXPECT_EQ(here.cluster_conf, there.cluster_conf) << sample.name << join(there.faults, "\n");
    ASSERT_EQ(here.elements.size(), there.elements.size()) << sample.name;
    for (std::size_t i = 0; i < here.elements.size(); ++i) EXPECT_EQ(here.elements[i].xml, there.elements[i].xml);
  }
}

/// Changes, removes, repeats or inserts some bytes.
std::string damage(std::string text, std::mt19937& dice) {
  for (unsigned n = dice() % 4 + 1; n > 0 && !text.empty(); --n) {
    const std::size_t at = dice() % text.size(), length = dice() % 12 + 1;
    static constexpr std::string_view special = "#\\:/ \n\t\"'<&,=\0\xff.0-"sv;
    switch (dice() % 4) {
      case 0:
        text[at] = static_cast<char>(dice());
        break;
      case 1:
        text.erase(at, length);
        break;
      case 2:
        text.insert(at, text.substr(dice() % text.size(), length));
        break;
      default:
        text.insert(at, 1, special[dice() % special.size()]);
    }
  }
  return text;
}

/// The seed is fixed, so that a failure is caused by the commit. For others, use --gtest_shuffle --gtest_repeat=N.
TEST(HeartbeatSamples, damaged_files_give_an_error_or_a_valid_cluster) {
  const auto seed =
      static_cast<unsigned>(GTEST_FLAG_GET(shuffle) ? testing::UnitTest::GetInstance()->random_seed() : 1);
  fmt::print("seed {}\n", seed);
  std::mt19937 dice(seed);
  const std::vector<Sample> all = samples();
  int valid = 0;
  for (int i = 0; i < 1000; ++i) {
    const Sample& sample = all[dice() % all.size()];
    const bool first = dice() % 2 == 0;
    const std::string ha_cf = first ? damage(sample.ha_cf, dice) : sample.ha_cf;
    const std::string haresources = first ? sample.haresources : damage(sample.haresources, dice);
    const HaCf conf = parse_ha_cf(ha_cf);
    const HaResources resources = parse_haresources(haresources, conf.nodes);
    if (!conf.faults.empty() || !resources.faults.empty()) continue;
    HaMachine machine = machine_for(sample, parse_ha_cf(sample.ha_cf), 0);
    const HaTranslation translation = translate(conf, resources.groups, machine, {});
    if (!translation.faults.empty()) continue;
    ++valid;
    expect_valid(translation, ha_cf + haresources);
    if (HasFailure()) return;
  }
  EXPECT_GT(valid, 50);
}

TEST(HeartbeatSamples, a_misspelled_word_is_never_ignored) {
  for (const Sample& sample : samples()) {
    if (sample.expected.contains("refuse")) continue;
    const HaCf conf = parse_ha_cf(sample.ha_cf);
    const std::vector<std::string> lines = split(sample.ha_cf, '\n');
    for (const HaDirective& directive : conf.directives) {
      std::vector<std::string> changed = lines;
      std::string& line = changed[static_cast<std::size_t>(directive.line - 1)];
      line.insert(line.find_first_not_of(" \t") + 2, "x");
      const auto faults = parse_ha_cf(join(changed, "\n")).faults;
      ASSERT_FALSE(faults.empty()) << line;
      EXPECT_NE(faults.front().find(directive.word), std::string::npos) << faults.front();
    }
  }
}

}  // namespace
}  // namespace systole::tools
