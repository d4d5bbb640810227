// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the program crm_simulate: its options, its input, what it prints and what it writes.
#include "tests/conformance/crm_simulate/crm_simulate.hpp"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "cib/xml/cib_xml.hpp"
#include "common/bzip2/bzip2.hpp"
#include "services/control/what_if.hpp"
#include "tests/conformance/crm_simulate/cluster.hpp"
#include "tests/unit/common/client/fake_daemon.hpp"

namespace systole::tools {
namespace {

using namespace control;
using test::cib, test::monitored, test::primitive, test::started;

class CrmSimulate : public testing::Test {
 protected:
  CrmSimulate() {
    std::filesystem::create_directories(folder_);
    context_.daemon = &daemon_;
    context_.environment = [](std::string_view) { return std::nullopt; };
  }
  ~CrmSimulate() override { std::filesystem::remove_all(folder_); }

  std::string path(const std::string& name) const { return folder_ + "/" + name; }
  std::string file(const std::string& name, const std::string& text) const {
    std::ofstream(path(name)) << text;
    return path(name);
  }
  std::string text_of(const std::string& name) const {
    std::ifstream in(path(name));
    return {std::istreambuf_iterator<char>(in), {}};
  }
  int run(std::vector<std::string> words) {
    context_.words = std::move(words);
    context_.out.clear();
    context_.err.clear();
    return crm_simulate(context_);
  }
  bool says(std::string_view text) const { return context_.out.find(text) != std::string::npos; }

  test::FakeDaemon daemon_;
  ToolContext context_;
  const std::string folder_ = testing::TempDir() + "crm_simulate." + std::to_string(::getpid());
};

TEST_F(CrmSimulate, without_an_operation_shows_only_what_is) {
  ASSERT_EQ(run({"-x", file("a.xml", cib(primitive("a")))}), 0) << context_.err;
  EXPECT_TRUE(says("Current cluster status:")) << context_.out;
  EXPECT_FALSE(says("Transition Summary:"));
}

TEST_F(CrmSimulate, names_what_it_leaves_out_of_the_plan) {
  const std::string bundle = R"(<bundle id="b"><podman image="x"/></bundle>)";
  ASSERT_EQ(run({"-S", "-x", file("a.xml", cib(primitive("a") + bundle))}), 0) << context_.err;
  EXPECT_EQ(context_.err, "crm_simulate: not in this plan: bundle b\n");
  ASSERT_EQ(run({"-S", "-x", file("b.xml", cib(primitive("a")))}), 0);
  EXPECT_EQ(context_.err, "");
}

TEST_F(CrmSimulate, asks_the_cluster_itself_with_bundled_letters) {
  ASSERT_EQ(run({"-SL"}), 0) << context_.err;
  EXPECT_TRUE(says("Revised Cluster Status:")) << context_.out;
  daemon_.gone = true;
  EXPECT_EQ(run({"-LS"}), exit_code::not_connected);
}

TEST_F(CrmSimulate, shows_scores_as_pacemaker_does) {
  ASSERT_EQ(run({"-sQ", "-x", file("a.xml", cib(primitive("a"), started("a")))}), 0) << context_.err;
  EXPECT_EQ(context_.out,
            "pcmk__primitive_assign: a allocation score on n1: 0\n"
            "pcmk__primitive_assign: a allocation score on n2: 0\n");
}

TEST_F(CrmSimulate, shows_scores_among_bare_lines_as_pacemaker_does) {
  ASSERT_EQ(run({"-s", "-x", file("a.xml", cib(primitive("a") + primitive("b"), started("a")))}), 0) << context_.err;
  EXPECT_EQ(context_.out,
            "[ n1 n2 ]\n\n"
            "a\t(ocf:systole:Dummy):\t Started n1\n"
            "b\t(ocf:systole:Dummy):\t Stopped\n\n"
            "pcmk__primitive_assign: a allocation score on n1: 0\n"
            "pcmk__primitive_assign: a allocation score on n2: 0\n"
            "pcmk__primitive_assign: b allocation score on n1: 0\n"
            "pcmk__primitive_assign: b allocation score on n2: 0\n\n"
            "Start      b       (    n2 )\n");
}

TEST_F(CrmSimulate, shows_what_resources_use_of_their_nodes_as_pacemaker_does) {
  const auto memory = [](std::string_view id, int amount) {
    return fmt::format(R"(<utilization id="{0}-u"><nvpair id="{0}-u-m" name="memory" value="{1}"/></utilization>)", id,
                       amount);
  };
  const std::string text =
      cib(primitive("a", memory("a", 512)) + primitive("b", memory("b", 768)), "", memory("n2", 512));
  ASSERT_EQ(run({"-UQ", "-x", file("a.xml", text)}), 0) << context_.err;
  EXPECT_EQ(context_.out,
            "Original: n1 capacity:\n"
            "Original: n2 capacity: memory=512\n"
            "pcmk__finalize_assignment: a utilization on n1: memory=512\n"
            "pcmk__finalize_assignment: b utilization on n2: memory=768\n"
            "Remaining: n1 capacity: memory=0\n"
            "Remaining: n2 capacity: memory=-256\n");
  ASSERT_EQ(run({"-U", "-s", "-x", path("a.xml")}), 0) << context_.err;
  EXPECT_TRUE(says("\n\nOriginal: n1 capacity:\n")) << context_.out;
  EXPECT_TRUE(says("\npcmk__primitive_assign: a allocation score on n2: 0\npcmk__finalize_assignment: a "));
}

TEST_F(CrmSimulate, says_why) {
  ASSERT_EQ(run({"-R", "--why", "-x", file("a.xml", cib(primitive("a"), started("a")))}), 0) << context_.err;
  EXPECT_TRUE(says("Reasons:\n  * a: runs on n1: score 0 (no preference); n2 has 0 (no preference)")) << context_.out;
}

TEST_F(CrmSimulate, writes_the_simulated_input_and_its_results) {
  ASSERT_EQ(run({"-S", "-x", file("a.xml", cib(monitored("a"), started("a"))), "-i", "a_monitor_10000@n1=7", "-I",
                 path("in.xml"), "-O", path("out.xml"), "-G", path("graph.xml"), "-D", path("graph.dot")}),
            0)
      << context_.err;
  EXPECT_TRUE(says("Performing Requested Modifications:")) << context_.out;
  EXPECT_NE(text_of("in.xml").find("fail-count-a#monitor_10000"), std::string::npos);
  EXPECT_NE(text_of("graph.xml").find(R"(operation="stop" operation_key="a_stop_0" on_node="n1")"), std::string::npos)
      << text_of("graph.xml");
  EXPECT_NE(text_of("graph.dot").find(R"("a_stop_0 n1" -> "a_start_0 n1")"), std::string::npos);
  ASSERT_EQ(run({"-R", "-x", path("out.xml")}), 0) << context_.err;
  EXPECT_TRUE(says("Started n1")) << context_.out;
  EXPECT_TRUE(says("Transition Summary:\n")) << context_.out;
  EXPECT_FALSE(says("  * Recover")) << context_.out;
}

TEST_F(CrmSimulate, writes_in_place_only_where_it_is_told_to) {
  const std::string before = cib(primitive("a"));
  file("a.xml", before);
  ASSERT_EQ(run({"-S", "-x", path("a.xml")}), 0);
  EXPECT_EQ(text_of("a.xml"), before);
  EXPECT_EQ(run({"-X"}), exit_code::usage);
  ASSERT_EQ(run({"-X", "-x", path("a.xml")}), 0);
  EXPECT_NE(text_of("a.xml").find("a_start_0"), std::string::npos);
}

TEST_F(CrmSimulate, shows_attributes_and_fail_counts) {
  const std::string source = file("a.xml", cib(monitored("a"), started("a")));
  ASSERT_EQ(run({"-X", "-i", "a_monitor_10000@n1=7", "-F", "a_start_0@n1=1", "-x", source}), 0) << context_.err;
  ASSERT_EQ(run({"-Ac", "-x", source}), 0) << context_.err;
  EXPECT_TRUE(says("  * Migration Summary:\n    * Node: n1:\n      * a: migration-threshold=1000000 fail-count=2"))
      << context_.out;
}

TEST_F(CrmSimulate, exits_with_a_specific_code_for_each_error) {
  const std::string source = file("a.xml", cib(primitive("a")));
  EXPECT_EQ(run({"-x", path("missing")}), exit_code::no_such);
  EXPECT_EQ(run({"-x", file("b.xml", "<cib>")}), exit_code::data) << context_.err;
  EXPECT_EQ(run({"-x", source, "-d", "n9"}), exit_code::no_such) << context_.err;
  EXPECT_EQ(run({"-x", source, "-q", "perhaps"}), exit_code::data) << context_.err;
  EXPECT_EQ(run({"-x", source, "-t", "soon"}), exit_code::data) << context_.err;
  EXPECT_EQ(run({"-x", source, "more"}), exit_code::usage);
  EXPECT_EQ(run({"--no-such"}), exit_code::usage);
  EXPECT_EQ(run({"-S", "-x", source, "-O", folder_ + "/no/such"}), exit_code::io) << context_.err;
  EXPECT_EQ(run({"--help"}), 0);
}

TEST_F(CrmSimulate, replays_a_saved_decision_as_the_leader_made_it) {
  // n2 is lost. Pacemaker would fence it first; crmd knows from its lease that nothing runs there.
  std::string text = cib(primitive("a"), started("a"));
  const std::string lost = R"(uname="n2" in_ccm="false" crmd="offline" join="down" expected="member")";
  const std::string there = R"(uname="n2" in_ccm="true" crmd="online" join="member" expected="member")";
  text.replace(text.find(there), there.size(), lost);
  const auto document = cib::to_document(text);
  ASSERT_TRUE(document) << document.error().what;
  const auto kept = cib::render_decision(*document, {true, "1", 3, 1'700'000'000}, *cib::parse_status(text));
  ASSERT_TRUE(kept) << kept.error().what;
  const std::string name = file("pe-input-3.bz2", *bzip2::compress(*kept));
  ASSERT_EQ(run({"-S", "-x", name, "-O", path("out.xml")}), 0) << context_.err;
  EXPECT_TRUE(says("Using the original execution date of: 2023-11-14 22:13:20Z")) << context_.out;
  EXPECT_TRUE(says("* OFFLINE: [ n2 ]")) << context_.out;
  EXPECT_TRUE(cib::is_decision_of_crmd(text_of("out.xml"))) << "what comes of it is crmd's as well";
  file("cut.bz2", bzip2::compress(*kept)->substr(0, 100));
  EXPECT_NE(run({"-S", "-x", path("cut.bz2")}), 0);
  EXPECT_NE(context_.err.find("it is truncated"), std::string::npos) << context_.err;
}

TEST_F(CrmSimulate, measures_what_it_is_told_to) {
  file("a.xml", cib(primitive("a")));
  ASSERT_EQ(run({"-P", folder_, "-N", "3"}), 0) << context_.err;
  EXPECT_TRUE(says("Timings:\n  * Testing ")) << context_.out;
  EXPECT_EQ(run({"-P", folder_ + "/none"}), exit_code::io);
}

class WhatIf : public CrmSimulate {
 protected:
  int simulate(const std::string& source, std::vector<Step> steps) {
    context_.out.clear();
    context_.err.clear();
    return what_if(context_, {.cib_file = source, .steps = std::move(steps), .quorum = {}});
  }
};

TEST_F(WhatIf, a_dead_nodes_resources_move_to_the_other_node) {
  ASSERT_EQ(simulate(file("a.xml", cib(monitored("a"), started("a"))), {{Step::What::node_dies, "n1"}}), 0)
      << context_.err << context_.out;
  EXPECT_TRUE(says("1. node n1 dies:\n  * start a on n2")) << context_.out;
  EXPECT_TRUE(says("In the end:\n  a: Started on n2")) << context_.out;
  EXPECT_TRUE(says("Assumed: quorum")) << context_.out;
}

/// The status may contain a witness, which the configuration does not list.
TEST_F(WhatIf, a_witness_is_not_a_place_for_a_resource) {
  std::string text = cib(monitored("a"), started("a"));
  text.insert(text.rfind("</status>"),
              R"(<node_state id="3" uname="mon" in_ccm="false" crmd="offline" join="down" expected="down"/>)");
  const std::string source = file("a.xml", text);
  ASSERT_EQ(simulate(source, {{Step::What::node_dies, "n1"}, {Step::What::node_dies, "n2"}}), 0) << context_.err;
  EXPECT_TRUE(says("a: stopped: not n1: node n1 is offline; not n2: node n2 is offline\n")) << context_.out;
  context_.out.clear();
  EXPECT_EQ(why_not_on(context_, source, "a", "mon"), 0);
  EXPECT_EQ(context_.out, "a: not on mon: mon runs no resources\n");
}

TEST_F(WhatIf, several_things_happen_one_after_the_other) {
  ASSERT_EQ(simulate(file("a.xml", cib(monitored("a"), started("a"))), {{Step::What::node_leaves, "n1"},
                                                                        {Step::What::node_returns, "n1"},
                                                                        {Step::What::resource_fails, "a"},
                                                                        {Step::What::attribute, "n2:standby=on"},
                                                                        {Step::What::time_passes, "10min"}}),
            0)
      << context_.err << context_.out;
  EXPECT_TRUE(says("1. node n1 is shut down:\n  * stop a on n1")) << context_.out;
  EXPECT_TRUE(says("3. a fails:\n  the monitor on n2 finds a not running, after 10s at most\n  * stop a on n2"))
      << context_.out;
  EXPECT_TRUE(says("4. attribute n2:standby=on:\n  * stop a on n2")) << context_.out;
  EXPECT_TRUE(says("Assumed: quorum")) << "n1 is back, but had gone";
  EXPECT_TRUE(says("5. 10min pass:\n  no actions")) << context_.out;
}

TEST_F(WhatIf, reports_that_an_unmonitored_failure_would_go_unnoticed) {
  ASSERT_EQ(simulate(file("a.xml", cib(primitive("a"), started("a"))), {{Step::What::resource_fails, "a"}}), 0);
  EXPECT_TRUE(says("would not notice")) << context_.out;
}

TEST_F(WhatIf, another_configuration_can_be_tried) {
  const std::string next = file("next.xml", cib(primitive("a") + primitive("b")));
  ASSERT_EQ(simulate(file("a.xml", cib(primitive("a"), started("a"))), {{Step::What::apply, next}}), 0) << context_.err;
  EXPECT_TRUE(says("  + b on n2 (Started)")) << context_.out;
}

TEST_F(WhatIf, what_is_not_there_is_refused) {
  const std::string source = file("a.xml", cib(primitive("a")));
  EXPECT_EQ(simulate(source, {{Step::What::node_dies, "n9"}}), exit_code::no_such);
  EXPECT_EQ(simulate(source, {{Step::What::node_returns, "n1"}}), exit_code::error) << context_.err;
  EXPECT_EQ(simulate(source, {{Step::What::resource_fails, "b"}}), exit_code::no_such);
  EXPECT_EQ(simulate(source, {{Step::What::attribute, "n1"}}), exit_code::data);
  EXPECT_EQ(simulate(source, {{Step::What::time_passes, "soon"}}), exit_code::data);
  EXPECT_EQ(simulate(source, {{Step::What::apply, path("missing")}}), exit_code::no_such);
  EXPECT_EQ(simulate(path("missing"), {}), exit_code::no_such);
}

TEST_F(WhatIf, says_why_a_resource_is_not_on_a_node) {
  const std::string rule = R"(<constraints><rsc_location id="l" rsc="a" node="n2" score="-INFINITY"/></constraints>)";
  const std::string source = file("a.xml", cib(primitive("a"), started("a"), "", rule));
  EXPECT_EQ(why_not_on(context_, source, "a", "n2"), 0);
  EXPECT_EQ(context_.out, "a: not on n2: location l\n");
  EXPECT_EQ(why_not_on(context_, source, "a", "n9"), exit_code::no_such);
  EXPECT_EQ(why_not_on(context_, source, "b", "n2"), exit_code::no_such);
}

}  // namespace
}  // namespace systole::tools
