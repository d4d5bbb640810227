// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the programs that crmsh and pcs run by the names of Pacemaker's and Corosync's, with what they read there.
#include "compat/pacemaker/front_ends/front_ends.hpp"

#include <gtest/gtest.h>

#include "cib/xml/tree.hpp"
#include "common/base/text.hpp"
#include "tests/unit/common/client/fake_daemon.hpp"

namespace systole::tools {
namespace {

using test::FakeDaemon;
using test::run;

/// Returns the names of the parameters, and fails unless the text is metadata.
std::vector<std::string> parameters_in(const std::string& text) {
  const auto tree = cib::xml::parse(text, text.size(), "the metadata");
  EXPECT_TRUE(tree) << text;
  if (!tree) return {};
  std::vector<std::string> names;
  for (const xmlNode* const each : cib::xml::elements(cib::xml::child(cib::xml::root_of(*tree), "parameters")))
    names.push_back(cib::xml::text_of(each, "name"));
  return names;
}

TEST(FrontEnds, learn_which_options_can_be_set) {
  FakeDaemon daemon;
  const auto options = parameters_in(run(pacemaker_schedulerd, daemon, {"metadata"}).out);
  EXPECT_NE(std::ranges::find(options, "no-quorum-policy"), options.end());
  const auto of_devices = parameters_in(run(pacemaker_fenced, daemon, {"metadata"}).out);
  EXPECT_NE(std::ranges::find(of_devices, "pcmk_host_map"), of_devices.end());
  EXPECT_TRUE(parameters_in(run(pacemaker_based, daemon, {"metadata"}).out).empty());
  EXPECT_EQ(words(run(pacemaker_controld, daemon, {"version"}).out)[2], "2.1.5") << "crmsh reads the third word";
  EXPECT_EQ(run(pacemaker_controld, daemon, {}).code, exit_code::usage);
  EXPECT_TRUE(daemon.asked.empty());
}

TEST(FrontEnds, see_the_nodes_and_their_votes) {
  FakeDaemon daemon;
  daemon.cluster.mode = "majority";
  daemon.cluster.nodes.push_back({3, "n3", false, false, false, {{"dead", 10}}});
  const std::string status = run(corosync_quorumtool, daemon, {"-p", "-s"}).out;
  for (const char* const line : {"Quorate:          Yes", "Quorum:           2", "Expected votes:   3",
                                 "         1          1         NR n1 (local)", "         2          1         NR n2"})
    EXPECT_NE(status.find(line), std::string::npos) << status;
  EXPECT_EQ(status.find("n3"), std::string::npos) << "it is offline";
  EXPECT_NE(run(corosync_cfgtool, daemon, {"-s"}).out.find("3:\tdisconnected"), std::string::npos);
  EXPECT_EQ(run(corosync_cmapctl, daemon, {"runtime.members"}).out,
            "runtime.members.1.status (str) = joined\nruntime.members.2.status (str) = joined\n"
            "runtime.members.3.status (str) = left\n");
}

TEST(FrontEnds, cannot_change_votes_and_are_told_without_a_daemon) {
  FakeDaemon daemon;
  EXPECT_NE(run(corosync_quorumtool, daemon, {"-e", "2"}).code, 0);
  EXPECT_NE(run(corosync_cmapctl, daemon, {"-s", "quorum.cancel_wait_for_all", "u8", "1"}).code, 0);
  EXPECT_TRUE(daemon.asked.empty());
  daemon.gone = true;
  for (const Program each : {corosync_quorumtool, corosync_cmapctl}) {
    const test::Ran ended = run(each, daemon, {});
    EXPECT_EQ(ended.code, exit_code::not_connected);
    EXPECT_EQ(ended.out, "");
  }
}

}  // namespace
}  // namespace systole::tools
