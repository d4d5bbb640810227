// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how cluster.conf is written: a new file, and adding a node to a file that was edited by hand.
#include "common/config/write_cluster_conf.hpp"

#include <gtest/gtest.h>

#include "tests/golden/facts.hpp"
#include "tests/unit/common/config/two_nodes.hpp"

namespace systole::config {
namespace {

using tests::has_facts;

Founding shop() {
  return {.cluster_name = "shop", .node_name = "n1", .addresses = {"192.0.2.1"}};
}

std::string grown(const std::string& text, const Newcomer& newcomer) {
  const auto done = with_node(text, newcomer, "cluster.conf");
  return done ? done->text : done.error().what;
}

std::string without(std::string text, std::string_view what, std::string_view by = "") {
  const auto at = text.find(what);
  EXPECT_NE(at, std::string::npos) << what;
  return text.replace(at, what.size(), by);
}

TEST(FirstClusterConf, contains_the_given_settings) {
  Founding founding = shop();
  founding.addresses.push_back("2001:db8::1");
  founding.deadtime = 700ms;
  founding.port = 6000;
  for (const std::string mode : {"none", "majority", "witness", "ping"}) {
    founding.mode = mode;
    founding.ping_targets = mode == "ping" ? std::vector<std::string>{"192.0.2.254"} : std::vector<std::string>{};
    const auto text = first_cluster_conf(founding, "cluster.conf");
    ASSERT_TRUE(text) << text.error().what;
    EXPECT_NE(text->find("    mode: " + mode + "\n"), std::string::npos);
    const auto conf = parse_cluster_conf(*text, "/srv/shop/cluster.conf");
    ASSERT_TRUE(conf) << conf.error().what;
    EXPECT_EQ(conf->cluster_name, "shop");
    EXPECT_EQ(conf->deadtime, 700ms);
    EXPECT_EQ(conf->key_file, "/srv/shop/authkey");
    EXPECT_EQ(conf->links, (std::vector<LinkConf>{{"", 6000}, {"", 6000}}));
    ASSERT_EQ(conf->nodes.size(), 1u);
    EXPECT_EQ(conf->nodes[0].name, "n1");
    EXPECT_EQ(conf->nodes[0].addresses, founding.addresses);
    EXPECT_EQ(conf->ping_targets, founding.ping_targets);
  }
}

TEST(FirstClusterConf, a_value_with_a_line_break_is_refused) {
  Founding founding = shop();
  founding.cluster_name = "shop\n    key_file: /tmp/mine";
  EXPECT_FALSE(first_cluster_conf(founding, "cluster.conf"));
  founding = shop();
  founding.addresses = {"192.0.2.1\n        witness: yes"};
  EXPECT_FALSE(first_cluster_conf(founding, "cluster.conf"));
  founding = shop();
  founding.mode = "ping";
  EXPECT_FALSE(first_cluster_conf(founding, "cluster.conf")) << "mode ping without a target";
}

TEST(WithNode, appends_a_second_node_and_keeps_comments) {
  const auto first = first_cluster_conf(shop(), "cluster.conf");
  ASSERT_TRUE(first);
  const std::string expected =
      without(*first, "        ring0_addr: 192.0.2.1\n    }\n",
              "        ring0_addr: 192.0.2.1\n    }\n    node {\n        nodeid: 2\n        name: n2\n"
              "        ring0_addr: 192.0.2.2\n    }\n");
  const auto done = with_node(*first, {.name = "n2", .addresses = {"192.0.2.2"}}, "cluster.conf");
  ASSERT_TRUE(done) << done.error().what;
  EXPECT_EQ(done->text, expected);
  EXPECT_EQ(done->id, NodeId{2});
  EXPECT_EQ(done->mode_changed, "");
  EXPECT_EQ(parse_cluster_conf(done->text, "cluster.conf")->mode, QuorumMode::none);
}

TEST(WithNode, a_witness_makes_a_majority_of_two_nodes_without_one) {
  const auto done =
      with_node(two_nodes, {.name = "w", .addresses = {"192.0.2.3", "2001:db8::3"}, .witness = true}, "cluster.conf");
  ASSERT_TRUE(done) << done.error().what;
  EXPECT_EQ(done->mode_changed, "none");
  EXPECT_NE(done->text.find("  mode: witness\n"), std::string::npos) << done->text;
  EXPECT_NE(done->text.find("    ring1_addr: 2001:db8::3\n    witness: yes\n  }\n}\n"), std::string::npos);
  const auto conf = parse_cluster_conf(done->text, "cluster.conf");
  ASSERT_TRUE(conf);
  EXPECT_TRUE(conf->has_witness());
  EXPECT_EQ(conf->mode, QuorumMode::majority);
}

TEST(WithNode, adding_a_witness_comments_out_the_ping_target) {
  const std::string text =
      without(two_nodes, "  two_node: 1", "  mode: ping\n  two_node: 0\n  ping_target: 192.0.2.254");
  const auto done =
      with_node(text, {.name = "w", .addresses = {"192.0.2.3", "2001:db8::3"}, .witness = true}, "cluster.conf");
  ASSERT_TRUE(done) << done.error().what;
  EXPECT_EQ(done->mode_changed, "ping");
  EXPECT_NE(done->text.find("  # was, before there was a witness: ping_target: 192.0.2.254\n"), std::string::npos);
}

TEST(WithNode, the_number_of_expected_votes_follows) {
  const std::string three = without(two_nodes, "  two_node: 1", "    expected_votes: 2  \n  mode: majority");
  const std::string text = grown(three, {.name = "n3", .addresses = {"192.0.2.3", "2001:db8::3"}});
  EXPECT_NE(text.find("\n    expected_votes: 3\n"), std::string::npos) << text;
}

TEST(WithNode, a_node_already_listed_leaves_the_file_unchanged) {
  const auto done = with_node(two_nodes, {.name = "beta", .addresses = {"192.0.2.2", "2001:db8::2"}}, "cluster.conf");
  ASSERT_TRUE(done) << done.error().what;
  EXPECT_TRUE(done->was_listed);
  EXPECT_EQ(done->text, two_nodes);
  EXPECT_EQ(done->id, NodeId{2});
}

TEST(WithNode, name_and_address_of_another_node_are_refused) {
  EXPECT_TRUE(has_facts(grown(two_nodes, {.name = "Beta", .addresses = {"192.0.2.3", "2001:db8::3"}}),
                        {"'beta'", "192.0.2.2", "2001:db8::2"}));
  EXPECT_TRUE(has_facts(grown(two_nodes, {.name = "n3", .addresses = {"192.0.2.3", "2001:db8::1"}}),
                        {"'n3'", "2001:db8::1", "'alpha'"}));
}

TEST(WithNode, an_unsuitable_node_is_refused_with_advice) {
  EXPECT_TRUE(has_facts(grown(two_nodes, {.name = "n3", .addresses = {"192.0.2.3", "2001:db8::3"}}),
                        {"'n3'", "mode=majority", "witness"}));
  EXPECT_TRUE(has_facts(grown(two_nodes, {.name = "w", .addresses = {"192.0.2.3"}, .witness = true}),
                        {"'w'", "2 link(s)", "--address"}));
  Founding founding = shop();
  founding.mode = "witness";
  EXPECT_TRUE(
      has_facts(grown(first_cluster_conf(founding, "cluster.conf").value(), {.name = "n2", .addresses = {"192.0.2.2"}}),
                {"systole invite --witness", "'mode'"}));
  EXPECT_NE(
      grown(two_nodes, {.name = "w {", .addresses = {"192.0.2.3", "2001:db8::3"}, .witness = true}).find("cannot"),
      std::string::npos);
}

TEST(WithNode, a_name_cannot_bring_lines_of_its_own) {
  const auto done =
      with_node(two_nodes, {.name = "w\n    nodeid: 9", .addresses = {"192.0.2.3", "2001:db8::3"}, .witness = true},
                "cluster.conf");
  EXPECT_FALSE(done);
}

TEST(WithNode, accepts_crlf_and_a_missing_final_line_break) {
  std::string text;
  for (const char c : two_nodes) text += c == '\n' ? std::string("\r\n") : std::string(1, c);
  text.resize(text.size() - 2);
  const auto done =
      with_node(text, {.name = "w", .addresses = {"192.0.2.3", "2001:db8::3"}, .witness = true}, "cluster.conf");
  ASSERT_TRUE(done) << done.error().what;
  EXPECT_EQ(parse_cluster_conf(done->text, "cluster.conf")->nodes.size(), 3u);
}

TEST(WithoutNode, takes_back_what_with_node_did) {
  const std::string pair = grown(*first_cluster_conf(shop(), "cluster.conf"), {"n2", {"192.0.2.2"}});
  const std::string three = grown(pair, {"w", {"192.0.2.3"}, true});
  const auto conf = parse_cluster_conf(*without_node(three, "w", "cluster.conf"), "cluster.conf");
  ASSERT_TRUE(conf) << conf.error().what;
  EXPECT_EQ(conf->nodes.size(), 2U);
  EXPECT_EQ(conf->mode, QuorumMode::none);
  EXPECT_EQ(*without_node(three, "stranger", "cluster.conf"), three);
}

TEST(WithWords, replaces_the_names_that_corosync_uses) {
  const std::string text = "# mine\ntotem {\n  token: 3000\n}\nquorum {\n  two_node: 1\n}\n";
  EXPECT_EQ(*words_in(text, "f"), (Words{{"deadtime", "3000"}, {"mode", "none"}}));
  const auto changed = with_words(text, {{"deadtime", "2000"}, {"mode", ""}, {"lease", "900"}}, "f");
  ASSERT_TRUE(changed) << changed.error().what;
  EXPECT_EQ(*words_in(*changed, "f"), (Words{{"deadtime", "2000"}, {"lease", "900"}}));
  EXPECT_TRUE(changed->starts_with("# mine\n"));
}

TEST(WithWords, cannot_write_anything_but_a_shared_word) {
  const std::string text = "totem {\n}\n";
  EXPECT_FALSE(with_words(text, {{"keyfile", "/etc/shadow"}}, "f"));
  EXPECT_FALSE(with_words(text, {{"deadtime", "1000\nkeyfile: /etc/shadow"}}, "f"));
}

}  // namespace
}  // namespace systole::config
