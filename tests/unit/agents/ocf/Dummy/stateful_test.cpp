// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the actions of the agent Stateful in each state, and its promotion score, which a fake tool receives.
#include "agents/ocf/Stateful/stateful.hpp"

#include <sys/stat.h>

#include "tests/golden/golden.hpp"
#include "tests/unit/agents/ocf/Dummy/stage.hpp"

namespace systole::agents::stateful {
namespace {

struct StatefulAgent : Stage {
  void SetUp() override {
    Stage::SetUp();
    env_["OCF_RESKEY_crm_feature_set"] = "3.16.1";
    put("crm_attribute", "#!/bin/sh\necho \"$*\" >>" + folder_ + "/calls\n", 0755);
    ASSERT_EQ(::chmod((folder_ + "/crm_attribute").c_str(), 0755), 0);
  }
  OcfCode run(std::string action, const Environment& more = {}) { return call(agent, std::move(action), more); }
  Stateful agent;
};

const Environment recurring{{"OCF_RESKEY_CRM_meta_interval", "10000"}};

TEST_F(StatefulAgent, answers_each_action_in_each_state) {
  struct Row {
    std::string state, action;  // state empty: no file
    OcfCode code;
    std::string then;
  };
  const std::vector<Row> rows{
      {"", "monitor", OcfCode::not_running, ""},
      {"", "start", OcfCode::ok, "Unpromoted\n"},
      {"", "stop", OcfCode::ok, ""},
      {"", "promote", OcfCode::not_running, ""},
      {"", "demote", OcfCode::not_running, ""},
      {"Unpromoted\n", "monitor", OcfCode::ok, "Unpromoted\n"},
      {"Unpromoted\n", "start", OcfCode::ok, "Unpromoted\n"},
      {"Unpromoted\n", "promote", OcfCode::ok, "Promoted\n"},
      {"Unpromoted\n", "demote", OcfCode::ok, "Unpromoted\n"},
      {"Unpromoted\n", "stop", OcfCode::ok, ""},
      {"Promoted\n", "monitor", OcfCode::promoted, "Promoted\n"},
      {"Promoted\n", "start", OcfCode::promoted, "Promoted\n"},
      {"Promoted\n", "promote", OcfCode::ok, "Promoted\n"},
      {"Promoted\n", "demote", OcfCode::ok, "Unpromoted\n"},
      {"Promoted\n", "stop", OcfCode::promoted, "Promoted\n"},
      {"Promoted\n", "notify", OcfCode::ok, "Promoted\n"},
      {"Promoted\n", "reload-agent", OcfCode::ok, "Promoted\n"},
      {"half\n", "monitor", OcfCode::error, "half\n"},
      {"half\n", "stop", OcfCode::ok, ""},
  };
  const std::string file_name = "state/Stateful-r.state";
  std::filesystem::create_directories(folder_ + "/state");
  for (const Row& row : rows) {
    if (row.state.empty()) std::filesystem::remove(folder_ + "/" + file_name);
    if (!row.state.empty()) put(file_name, row.state);
    EXPECT_EQ(run(row.action, recurring), row.code) << row.action << " of '" << row.state << "'";
    EXPECT_EQ(file(file_name), row.then) << row.action << " of '" << row.state << "'";
  }
}

TEST_F(StatefulAgent, has_a_promotion_score_of_its_role) {
  for (const char* const action : {"start", "promote", "demote", "stop"}) EXPECT_EQ(run(action), OcfCode::ok);
  EXPECT_EQ(file("calls"), "-p --update=5\n-p --update=10\n-p --update=5\n-p -D\n");
}

TEST_F(StatefulAgent, restores_the_score_in_a_probe_only) {
  EXPECT_EQ(run("start"), OcfCode::ok);
  put("calls", "");
  EXPECT_EQ(run("monitor", recurring), OcfCode::ok);
  EXPECT_EQ(file("calls"), "");
  EXPECT_EQ(run("monitor"), OcfCode::ok);
  EXPECT_EQ(file("calls"), "-p --update=5\n");
}

TEST_F(StatefulAgent, continues_without_a_manager) {
  put("crm_attribute", "#!/bin/sh\necho no >&2; exit 102\n", 0755);
  ASSERT_EQ(::chmod((folder_ + "/crm_attribute").c_str(), 0755), 0);
  for (const char* const action : {"start", "promote", "demote", "stop"}) EXPECT_EQ(run(action), OcfCode::ok);
  EXPECT_EQ(log_.size(), 4U);
}

TEST_F(StatefulAgent, returns_the_code_that_is_ordered) {
  EXPECT_EQ(run("start"), OcfCode::ok);
  put("state/Stateful-r.state.rc", "9\n");
  EXPECT_EQ(run("monitor"), OcfCode::failed_promoted);
}

TEST_F(StatefulAgent, may_be_degraded_in_either_role) {
  Environment degraded = recurring;
  degraded["OCF_RESKEY_degraded"] = "yes";
  EXPECT_EQ(run("start"), OcfCode::ok);
  EXPECT_EQ(run("monitor", degraded), OcfCode::degraded);
  EXPECT_EQ(run("promote"), OcfCode::ok);
  EXPECT_EQ(run("monitor", degraded), OcfCode::degraded_promoted);
}

TEST(StatefulMetaData, is_what_the_golden_file_says) {
  systole::tests::expect_golden("tests/golden/meta-data/Stateful.xml", meta_data(Stateful().about()));
}

}  // namespace
}  // namespace systole::agents::stateful
