// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what one cluster manager hands over to the next one.
#include "compat/pacemaker/grow/hand_over.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace systole::tools {
namespace {

constexpr const char* nodes = R"(    node {
        nodeid: 1
        name: db1
        ring0_addr: 192.0.2.1
        ring1_addr: 198.51.100.1
    }
    node {
        nodeid: 4
        name: db2
        ring0_addr: 192.0.2.2
        ring1_addr: 198.51.100.2
    }
)";
constexpr const char* witness = R"(    node {
        nodeid: 5
        name: mon
        ring0_addr: 192.0.2.3
        ring1_addr: 198.51.100.3
        witness: yes
    }
)";

TEST(Grow, corosync_gets_the_same_nodes_without_the_witness) {
  const auto conf =
      config::parse_cluster_conf(fmt::format("totem {{\n    version: 2\n    cluster_name: shop\n}}\nnodelist "
                                             "{{\n{}{}}}\nquorum {{\n    mode: witness\n}}\n",
                                             nodes, witness),
                                 "cluster.conf");
  ASSERT_TRUE(conf) << conf.error().what;
  EXPECT_EQ(corosync_conf(*conf), fmt::format(R"(# Written by 'systole grow', from /etc/systole/cluster.conf.
totem {{
    version: 2
    cluster_name: shop
    transport: knet
    crypto_cipher: aes256
    crypto_hash: sha256
}}
nodelist {{
{}}}
quorum {{
    provider: corosync_votequorum
    two_node: 1
}}
logging {{
    to_syslog: yes
}}
)",
                                              nodes));
}

TEST(Grow, corosyncs_key_is_deterministic_and_long_enough) {
  const config::Key one{1}, other{2};
  EXPECT_EQ(corosync_key(one), corosync_key(one));
  EXPECT_NE(corosync_key(one), corosync_key(other));
  EXPECT_GE(corosync_key(one).size(), 128U);
}

TEST(Grow, the_next_manager_gets_the_configuration_still_in_maintenance) {
  const std::string cib =
      R"(<cib epoch="3"><configuration><crm_config><cluster_property_set id="o">)"
      R"(<nvpair id="a" name="maintenance-mode" value="true"/><nvpair name="shutdown-keeps-resources" value="1"/>)"
      R"(</cluster_property_set></crm_config></configuration><status><node_state id="1"/></status></cib>)";
  const std::string next = for_the_next_manager(cib).value();
  for (const char* kept : {R"(epoch="3")", R"(name="maintenance-mode" value="true")", "<status/>"})
    EXPECT_NE(next.find(kept), std::string::npos) << next;
  for (const char* gone : {"shutdown-keeps-resources", "node_state"}) EXPECT_EQ(next.find(gone), std::string::npos);
  EXPECT_EQ(without_option("<broken name=\"x\"", "x"), "<broken name=\"x\"");
}

std::string cib_with(std::string_view header, std::string_view resources = "") {
  return fmt::format(R"(<cib admin_epoch="0" epoch="1" num_updates="0" {}><configuration><crm_config/><nodes/>)"
                     "<resources>{}</resources><constraints/></configuration></cib>",
                     header, resources);
}

TEST(Grow, the_next_manager_gets_a_schema_that_it_knows) {
  const auto next = [](std::string_view header) { return for_the_next_manager(cib_with(header)).value(); };
  const std::string known = next(R"(validate-with="pacemaker-3.9")");
  EXPECT_EQ(next(R"(validate-with="pacemaker-4.0" crm_feature_set="3.20.0")"), known);
  EXPECT_EQ(next(""), known);
  EXPECT_NE(next(R"(validate-with="pacemaker-1.2")").find("pacemaker-1.2"), std::string::npos);
}

TEST(Grow, finds_what_systole_would_refuse) {
  EXPECT_TRUE(check_for_systole(cib_with(R"(validate-with="pacemaker-4.0")")));
  EXPECT_FALSE(check_for_systole(cib_with(R"(validate-with="pacemaker-5.0")", R"(<fleet id="f"/>)")));
  EXPECT_FALSE(check_for_systole(cib_with("", R"(<primitive id="p" class="lsb" type="../x"/>)")));
}

TEST(Grow, a_prediction_says_what_runs_and_what_would_change) {
  const std::string before = R"(Current cluster status:
  * Node List:
    * Online: [ db1 db2 ]

  * Full List of Resources:
    * vip	(ocf:systole:IPaddr):	 Started db1

Transition Summary:
)";
  EXPECT_EQ(changes_in(before + "\nExecuting Cluster Transition:\n\nRevised Cluster Status:\n"), "");
  const std::string move = "  * Move       vip       ( db1 -> db2 )\n";
  EXPECT_EQ(changes_in(before + move + "\nExecuting Cluster Transition:\n  * Resource action\n"), move);
}

TEST(Grow, apt_says_what_an_installation_removes) {
  EXPECT_EQ(parse_removed("Reading package lists...\nRemv systole [0.1.0-1]\nInst pacemaker (2.1.5)\n"),
            std::vector<std::string>{"systole"});
}

}  // namespace
}  // namespace systole::tools
