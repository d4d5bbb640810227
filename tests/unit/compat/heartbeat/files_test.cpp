// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how single lines of Heartbeat's files are read and translated.
#include <gtest/gtest.h>

#include <fmt/format.h>

#include "common/base/text.hpp"
#include "compat/heartbeat/translation.hpp"

namespace systole::tools {
namespace {

constexpr const char* pair = "node a b\nbcast eth0\n";

HaMachine machine() {
  HaMachine one;
  one.host = "a";
  one.addresses = {{"lo", {*parse_ip("127.0.0.1")}, 8},
                   {"eth0:0", {*parse_ip("192.0.2.100")}, 24},
                   {"eth0", {*parse_ip("192.0.2.1")}, 24}};
  one.resolved = {{"b", {"203.0.113.7", "192.0.2.2"}}};
  one.scripts = {{"nginx", {HaScript::Kind::init_script, true}},
                 {"drbddisk", {HaScript::Kind::resource_d, true}},
                 {"mute", {HaScript::Kind::resource_d, false}},
                 {"web", {HaScript::Kind::unit, true}},
                 {"mysql", {HaScript::Kind::init_script, true}}};
  one.ocf_agents = {"Filesystem"};
  return one;
}

HaTranslation translated(const std::string& ha_cf, const std::string& haresources, const HaMachine& on = machine(),
                         const HaOptions& ha_options = {}) {
  const HaCf conf = parse_ha_cf(pair + ha_cf);
  EXPECT_EQ(join(conf.faults, "\n"), "");
  const HaResources resources = parse_haresources(haresources, conf.nodes);
  EXPECT_EQ(join(resources.faults, "\n"), "");
  return translate(conf, resources.groups, on, ha_options);
}

std::string xml_of(const HaTranslation& translation) {
  std::string text;
  for (const HaElement& each : translation.elements) text += each.xml;
  return text;
}

std::string faults_of(const std::string& ha_cf) {
  return join(parse_ha_cf(ha_cf).faults, "\n");
}

TEST(HaCf, faults_name_the_line_and_what_was_probably_meant) {
  EXPECT_NE(
      faults_of(std::string(pair) + "keeplive 2").find("ha.cf:3: unknown word 'keeplive'; did you mean 'keepalive'?"),
      std::string::npos);
  for (const char* const time : {"0", "abc", "50us", "-1", "1e99", "nan", "inf"})
    EXPECT_NE(faults_of(fmt::format("{}deadtime {}", pair, time)), "") << time;
  EXPECT_EQ(faults_of(std::string(pair) + "deadtime 0.5\r\n\tKeepalive 100ms # fast"), "");
  EXPECT_NE(faults_of("node a b"), "") << "there is no link";
  EXPECT_NE(faults_of(std::string(pair) + "node A"), "") << "names are compared without regard to case";
  EXPECT_NE(faults_of(std::string(pair) + "ucast eth0"), "");
}

TEST(HaCf, passwords_of_fencing_devices_are_not_shown) {
  const HaCf conf = parse_ha_cf(std::string(pair) + "stonith_host * baytech 10.0.0.3 login secret");
  EXPECT_EQ(text_of(conf.directives.back()).find("secret"), std::string::npos);
}

TEST(HaResourcesFile, names_a_line_that_probably_continues_the_one_above) {
  const auto faults = parse_haresources("a nginx\nIPaddr2::192.0.2.1/24\nc nginx\na\n", {"a", "b"}).faults;
  ASSERT_EQ(faults.size(), 3U);
  EXPECT_NE(faults[0].find("backslash"), std::string::npos);
  EXPECT_NE(faults[1].find("no node 'c'"), std::string::npos);
  EXPECT_NE(parse_haresources(std::string("\0\0\0\0 nginx", 10), {"a"}).faults.at(0).find("damaged"),
            std::string::npos);
  EXPECT_NE(parse_haresources("a nginx\nb nginx", {"a", "b"}).faults.size(), 0U) << "Heartbeat needs unique names";
}

TEST(HaResourcesFile, a_backslash_can_divide_a_word) {
  const auto groups = parse_haresources("a Filesystem::/dev/sdb1::\\\n/mnt::ext4 \\\n  nginx", {"a"}).groups;
  ASSERT_EQ(groups.size(), 1U);
  ASSERT_EQ(groups[0].resources.size(), 2U);
  EXPECT_EQ(groups[0].resources[0].arguments.at(1), "/mnt");
}

bool says(const std::string& text, std::string_view fact) {
  return text.find(fact) != std::string::npos;
}

TEST(Translation, safeguards_that_are_not_imported_need_mode_fencing) {
  const std::string ipfail = "ping 192.0.2.254\nrespawn hacluster /usr/lib/heartbeat/ipfail\n";
  for (const char* const line :
       {"stonith_host * external/ipmi b 192.0.2.92 admin Sesame lan", "STONITH baytech /etc/ha.d/conf",
        "serial /dev/ttyS0", "respawn hacluster /usr/lib/heartbeat/dopd", "respawn root /usr/sbin/sbd watch",
        "quorum_server q", "failfast root /usr/lib/heartbeat/ipfail"}) {
    const HaTranslation result = translated(ipfail + line, "a nginx");
    EXPECT_TRUE(says(result.cluster_conf, "mode: fencing") && result.needs_devices) << line;
    EXPECT_TRUE(says(result.mode, "Mode fencing") && says(result.mode, "ha.cf:5")) << result.mode;
    EXPECT_FALSE(says(result.mode, "Sesame"));
  }
  EXPECT_TRUE(says(translated(ipfail, "a nginx").mode, "Mode ping"));
}

TEST(Translation, shared_storage_needs_mode_fencing) {
  for (const char* const word : {"drbddisk::r0", "drbdupper::r0", "Filesystem::LABEL=x::/srv::ext4", "LVM::vg0",
                                 "Raid1::/etc/raid.conf::/dev/md0", "open-iscsi", "xendomains", "own::/dev/sdb"})
    EXPECT_TRUE(says(translated("", fmt::format("a nginx\nb {}", word)).cluster_conf, "mode: fencing")) << word;
}

TEST(Translation, only_an_option_gives_up_fencing) {
  const HaTranslation pair_without = translated("", "a drbddisk::r0", machine(), {.without_fencing = true});
  EXPECT_TRUE(says(pair_without.cluster_conf, "mode: none") && says(pair_without.mode, "CAUTION"));
  HaMachine three = machine();
  three.resolved["c"] = {"192.0.2.3"};
  const std::string fenced = "node c\nstonith baytech /etc/ha.d/conf";
  EXPECT_TRUE(says(join(translated(fenced, "a nginx", three).faults, ""), "--without-fencing"));
  const HaTranslation accepted = translated(fenced, "a nginx", three, {.without_fencing = true});
  EXPECT_TRUE(accepted.faults.empty() && says(accepted.mode, "Mode majority"));
  EXPECT_TRUE(says(join(accepted.notes, ""), "2 of the 3 nodes"));
}

TEST(Translation, only_an_option_shortens_a_time) {
  const std::string times = "deadtime 20\ninitdead 120\ndeadping 15\nping 192.0.2.254\nrespawn root /lib/ipfail";
  const HaTranslation kept = translated(times, "a nginx"), fast = translated(times, "a nginx", machine(), {1s});
  EXPECT_TRUE(says(kept.cluster_conf, "deadtime: 20000\n") && says(xml_of(kept), R"("dampen" value="15s")"));
  EXPECT_TRUE(says(fast.cluster_conf, "deadtime: 1000\n") && says(xml_of(fast), R"("dampen" value="3s")"));
  EXPECT_TRUE(says(kept.cluster_conf, "initdead: 120000\n") && says(fast.cluster_conf, "initdead: 120000\n"));
  EXPECT_TRUE(says(translated("", "a nginx").cluster_conf, "deadtime: 30000\n")) << "Heartbeat's default";
}

TEST(Translation, a_ping_group_does_not_change_its_meaning) {
  const std::string group = "ping_group routers 192.0.2.253 192.0.2.254\n";
  EXPECT_TRUE(says(join(translated(group + "respawn root /lib/ipfail", "a nginx").faults, ""), "ha.cf:3"));
  EXPECT_TRUE(translated(group, "a nginx").faults.empty()) << "it has no effect without ipfail";
}

TEST(Translation, addresses_of_nodes_come_from_the_interface_and_the_names) {
  const auto result = translated("", "a 192.0.2.100\n");
  EXPECT_EQ(join(result.faults, "\n"), "");
  EXPECT_NE(result.cluster_conf.find("ring0_addr: 192.0.2.1\n"), std::string::npos);
  EXPECT_NE(result.cluster_conf.find("ring0_addr: 192.0.2.2\n"), std::string::npos) << "the one in the link's network";
  HaMachine lost = machine();
  lost.resolved.clear();
  EXPECT_NE(join(translated("", "a nginx", lost).faults, "").find("--address b=ADDRESS"), std::string::npos);
  EXPECT_TRUE(translated("", "a nginx", lost, {.addresses = {{"b", {"192.0.2.9"}}}}).faults.empty());
  lost.addresses = {{"ens3", {*parse_ip("192.0.2.1")}, 24}};
  EXPECT_NE(join(translated("", "a nginx", lost).faults, "").find("ens3"), std::string::npos);
  lost.host = "other";
  EXPECT_FALSE(translated("", "a nginx", lost).faults.empty());
}

TEST(Translation, the_own_address_is_the_one_of_the_link) {
  HaMachine two = machine();
  two.addresses = {{"eth0", {*parse_ip("198.51.100.1")}, 24}, {"eth0", {*parse_ip("192.0.2.1")}, 24}};
  EXPECT_NE(translated("", "a nginx", two).cluster_conf.find("ring0_addr: 192.0.2.1\n"), std::string::npos)
      << "the one in the other node's network";
  two.addresses.insert(two.addresses.begin(), {"eth0", {*parse_ip("192.0.2.9")}, 24});
  const auto named = translated("ucast eth0 192.0.2.1\nucast eth0 192.0.2.2", "a nginx", two);
  EXPECT_NE(named.cluster_conf.find("ring0_addr: 192.0.2.1\n"), std::string::npos) << "the one that ucast names";
}

TEST(Translation, the_order_of_nodes_does_not_matter) {
  const std::string one = "bcast eth0\nnode a b", other = "bcast eth0\nnode b\nnode a";
  EXPECT_EQ(translate(parse_ha_cf(one), {}, machine(), {}).cluster_conf,
            translate(parse_ha_cf(other), {}, machine(), {}).cluster_conf);
}

TEST(Translation, ping_counts_only_with_ipfail) {
  EXPECT_NE(translated("ping 192.0.2.254", "a nginx").cluster_conf.find("mode: none"), std::string::npos);
  const auto result = translated("ping 192.0.2.254 192.0.2.2\nrespawn hacluster /usr/lib/heartbeat/ipfail", "a nginx");
  EXPECT_NE(result.cluster_conf.find("ping_target: 192.0.2.254\n"), std::string::npos) << "a node is not a target";
  EXPECT_NE(xml_of(result).find(R"(score-attribute="pingd")"), std::string::npos);
}

TEST(Translation, scripts_keep_their_arguments) {
  const std::string xml = xml_of(translated("", "a drbddisk::r0 Filesystem::/dev/drbd0::/mnt::ext4 nginx web mute\n"));
  EXPECT_NE(xml.find(R"(class="heartbeat" type="drbddisk")"), std::string::npos);
  EXPECT_NE(xml.find(R"(name="1" value="r0")"), std::string::npos);
  EXPECT_NE(xml.find(R"(class="lsb" type="nginx")"), std::string::npos);
  EXPECT_NE(xml.find(R"(class="systemd" type="web")"), std::string::npos);
  EXPECT_NE(xml.find(R"(name="directory" value="/mnt")"), std::string::npos);
  const std::string mount = xml_of(translated("", "a Filesystem::UUID=1-2::/data::ext4::data=writeback,noatime"));
  EXPECT_NE(mount.find(R"(name="device" value="UUID=1-2")"), std::string::npos);
  EXPECT_NE(mount.find(R"(name="options" value="data=writeback,noatime")"), std::string::npos);
  EXPECT_EQ(xml.find("mute-monitor"), std::string::npos) << "it has no status";
  EXPECT_NE(join(translated("", "a ngnix").faults, "").find("did you mean 'nginx'?"), std::string::npos);
}

TEST(Translation, an_address_that_follows_the_database_is_not_imported_again) {
  HaMachine later = machine();
  later.addresses_of_others = {{"192.0.2.100", "db-vip"}};
  later.databases = {"db"};
  const auto result = translated("", "a 192.0.2.100\nb 192.0.2.101", later);
  EXPECT_EQ(xml_of(result).find("192.0.2.100"), std::string::npos);
  EXPECT_NE(join(result.notes, "").find("--with db"), std::string::npos);
}

TEST(Translation, addresses_are_checked) {
  EXPECT_NE(join(translated("", "a 192.0.2.300").faults, "").find("haresources:1"), std::string::npos);
  EXPECT_NE(join(translated("", "a IPaddr").faults, ""), "");
  EXPECT_NE(join(translated("", "a 192.0.2.50\nb 192.0.2.50/24").faults, "").find("twice"), std::string::npos);
}

TEST(Translation, named_parameters_without_an_address_are_refused) {
  for (const char* const line : {"a IPaddr::nic=eth0", "a IPaddr2::1=2.0.2.50/24", "a IPaddr::ip="})
    EXPECT_NE(join(translated("", line).faults, "").find("haresources:1"), std::string::npos) << line;
}

TEST(Translation, an_address_can_be_a_named_parameter) {
  const char* const line = "a IPaddr::nic=eth0::ip=192.0.2.100";
  EXPECT_NE(xml_of(translated("", line)).find(R"(id="ip-192.0.2.100")"), std::string::npos);
  HaMachine later = machine();
  later.addresses_of_others = {{"192.0.2.100", "db-vip"}};
  EXPECT_EQ(xml_of(translated("", line, later)).find("192.0.2.100"), std::string::npos) << "it would have two owners";
}

TEST(Translation, a_replicated_database_is_left_alone) {
  HaMachine replica = machine();
  replica.replication = HaMachine::Replication::yes;
  const auto result = translated("auto_failback on", "a 192.0.2.100/24 mysql", replica);
  EXPECT_EQ(xml_of(result).find("mysql"), std::string::npos);
  EXPECT_NE(xml_of(result).find("resource-stickiness"), std::string::npos) << "the address must not return by itself";
  ASSERT_EQ(result.next.size(), 2U);
  EXPECT_NE(result.next[0].find("systole mysql create --ip 192.0.2.100 --home a --yes"), std::string::npos);
  HaMachine silent = machine();
  silent.replication = HaMachine::Replication::unknown;
  EXPECT_TRUE(xml_of(translated("auto_failback on", "a 192.0.2.100", silent)).contains("resource-stickiness"));
  EXPECT_NE(join(translated("", "a 192.0.2.100 mysql", silent).faults, "").find("does not answer"), std::string::npos);
  EXPECT_NE(xml_of(translated("", "a 192.0.2.100/24 mysql")).find(R"(type="mysql")"), std::string::npos);
  EXPECT_NE(
      xml_of(translated("", "a Filesystem::/dev/sdb1::/var/lib/mysql::ext4 mysql", replica)).find(R"(type="mysql")"),
      std::string::npos)
      << "a database on a shared disk";
}

}  // namespace
}  // namespace systole::tools
