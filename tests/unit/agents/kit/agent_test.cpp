// SPDX-License-Identifier: GPL-2.0-or-later
// Tests run_call(): which function of an agent runs for which action, and what a probe returns if something is not
// installed.
#include "agents/kit/agent.hpp"

#include <gtest/gtest.h>

#include "common/log/log.hpp"
#include "common/os/clock.hpp"
#include "tests/golden/facts.hpp"

namespace systole::agents {
namespace {

using tests::has_facts;

const About table{.name = "Fake",
                  .version = "1",
                  .brief = "fake",
                  .about = "fake",
                  .params = {{.name = "ip", .required = true, .brief = "address"},
                             {.name = "n", .type = ParamType::integer, .fallback = "3", .brief = "n"}},
                  .actions = {{.name = "start", .timeout = "20s"},
                              {.name = "stop", .timeout = "30s"},
                              {.name = "monitor", .timeout = "10s", .interval = "5s"},
                              {.name = "watch", .timeout = "10s"},
                              {.name = "validate-all", .timeout = "5s"}}};

struct Fake final : Agent {
  OcfCode valid = OcfCode::ok;
  Fallbacks found;
  std::string ran;
  const About& about() const override { return table; }
  Fallbacks fallbacks(Call&) override { return found; }
  OcfCode validate(Call&) override { return valid; }
  OcfCode start(Call&) override { return note("start"); }
  OcfCode stop(Call& call) override { return note("stop " + std::to_string(call.params().number("n"))); }
  OcfCode monitor(Call&) override { return note("monitor"); }
  OcfCode extra(Call& call) override { return note("extra " + call.action()); }
  OcfCode note(std::string what) {
    ran = std::move(what);
    return OcfCode::ok;
  }
};

struct Outcome {
  OcfCode code;
  std::string ran, reason;
};

Outcome run(std::string action, const Environment& env, OcfCode valid = OcfCode::ok) {
  Fake agent;
  agent.valid = valid;
  Call call(table, env, std::move(action), boot_time());
  ::testing::internal::CaptureStderr();
  const OcfCode code = run_call(agent, call);
  const std::string err = ::testing::internal::GetCapturedStderr();
  const bool reported =
      call.reason().empty() || err.find("ocf-exit-reason:" + call.reason() + "\n") != std::string::npos;
  EXPECT_TRUE(reported) << err;
  return {code, agent.ran, call.reason()};
}

const Environment good{{"OCF_RESKEY_ip", "10.0.0.1"}};

TEST(RunCall, runs_the_verb_of_the_action) {
  EXPECT_EQ(run("start", good).ran, "start");
  EXPECT_EQ(run("monitor", good).ran, "monitor");
  EXPECT_EQ(run("watch", good).ran, "extra watch");
  EXPECT_EQ(run("validate-all", good).code, OcfCode::ok);
  EXPECT_EQ(run("validate-all", good).ran, "");
}

TEST(RunCall, refuses_an_action_that_the_table_does_not_name) {
  const auto outcome = run("promote", good);
  EXPECT_EQ(outcome.code, OcfCode::unimplemented);
  EXPECT_TRUE(has_facts(outcome.reason, {"'promote'"}));
}

TEST(RunCall, says_which_parameters_are_wrong_before_any_verb_runs) {
  const auto outcome = run("start", {{"OCF_RESKEY_n", "x"}});
  EXPECT_EQ(outcome.code, OcfCode::not_configured);
  EXPECT_EQ(outcome.ran, "");
  EXPECT_TRUE(has_facts(outcome.reason, {"'ip'", "'n'", "'x'"}));
}

TEST(RunCall, discovered_values_override_defaults_but_not_given_values) {
  const auto number_with = [](const Fallbacks& found, const Environment& more) {
    Fake agent;
    agent.found = found;
    Environment env = good;
    env.insert(more.begin(), more.end());
    Call call(table, env, "stop", boot_time());
    EXPECT_EQ(run_call(agent, call), OcfCode::ok);
    return agent.ran;
  };
  EXPECT_EQ(number_with({}, {}), "stop 3");
  EXPECT_EQ(number_with({{"n", "8"}, {"unknown", "x"}}, {}), "stop 8");
  EXPECT_EQ(number_with({{"n", "8"}}, {{"OCF_RESKEY_n", "5"}}), "stop 5");
  EXPECT_EQ(number_with({{"n", "many"}}, {}), "stop 3") << "what the table would refuse is passed over";
}

TEST(RunCall, stops_in_spite_of_a_faulty_value) {
  EXPECT_EQ(run("stop", {{"OCF_RESKEY_ip", "10.0.0.1"}, {"OCF_RESKEY_n", "x"}}, OcfCode::not_configured).ran, "stop 3");
}

TEST(RunCall, has_nothing_to_stop_without_a_required_value) {
  EXPECT_EQ(run("stop", {}).code, OcfCode::ok);
  EXPECT_EQ(run("stop", {}).ran, "");
}

TEST(RunCall, treats_not_installed_as_not_running_only_in_probes) {
  EXPECT_EQ(run("monitor", good, OcfCode::not_installed).code, OcfCode::not_running);
  Environment recurring = good;
  recurring["OCF_RESKEY_CRM_meta_interval"] = "10000";
  EXPECT_EQ(run("monitor", recurring, OcfCode::not_installed).code, OcfCode::not_installed);
  EXPECT_EQ(run("start", good, OcfCode::not_installed).code, OcfCode::not_installed);
}

TEST(RunCall, writes_the_prefix_that_the_manager_wants) {
  Environment env{{"OCF_EXIT_REASON_PREFIX", "why:"}};
  Call call(table, env, "start", boot_time());
  ::testing::internal::CaptureStderr();
  EXPECT_EQ(call.fail(OcfCode::error, "disk '{}' is\nfull", "/"), OcfCode::error);
  EXPECT_EQ(::testing::internal::GetCapturedStderr(), "why:disk '/' is full\n");
}

TEST(Call, gives_a_reason_that_every_manager_can_keep) {
  const Environment env;
  Call call(table, env, "start", boot_time());
  const auto reason = [&call](const std::string& why) {
    ::testing::internal::CaptureStderr();
    call.explain(OcfCode::error, why);
    ::testing::internal::GetCapturedStderr();
    return call.reason();
  };
  EXPECT_EQ(reason("a\tb\x1b[1m\x7f"), "a b [1m ");
  EXPECT_EQ(reason("grün – ok"), "grün – ok");
  EXPECT_EQ(reason("\xff \xc3 \xed\xa0\x80 \xe0\x80\x80"), "? ? ??? ???");
  EXPECT_EQ(reason(std::string(4096, 'w')), std::string(500, 'w') + "…");
}

TEST(Call, leaves_a_reserve_before_the_managers_timeout) {
  const Time now = boot_time();
  const auto deadline = [now](std::string timeout) {
    const Environment env{{"OCF_RESKEY_CRM_meta_timeout", std::move(timeout)}};
    return Call(table, env, "start", now).deadline() - now;
  };
  EXPECT_EQ(deadline("20000"), 18s);
  EXPECT_EQ(deadline("120000"), 118s);
  EXPECT_EQ(deadline("1000"), 800ms);
  EXPECT_EQ(deadline("300"), 150ms);
  EXPECT_EQ(Call(table, {}, "stop", now).deadline() - now, 28s);  // without a manager, the timeout of the table applies
}

TEST(Call, pauses_no_longer_than_its_deadline) {
  const Time begin = boot_time();
  EXPECT_FALSE(pause_for(10s, begin + 20ms));
  EXPECT_TRUE(pause_for(1ms, begin + 10s));
  EXPECT_GE(boot_time() - begin, 21ms);
  EXPECT_LT(boot_time() - begin, 5s);
}

}  // namespace
}  // namespace systole::agents
