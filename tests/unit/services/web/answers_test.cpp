// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what the page gets, with a fake daemon.
#include "services/web/answers.hpp"

#include "tests/golden/facts.hpp"
#include "tests/unit/health/shop.hpp"

namespace systole::web {
namespace {

using wire::Happened;

constexpr std::int64_t now_ms = 1'800'000'000'000;

class AnswersTest : public testing::Test {
 protected:
  AnswersTest() { shop_.record("n2"); }
  Json ask(const std::string& path, const Json& body = {}, unsigned status = 200) {
    const Reply reply = answers_.answer(path, body, now_ms);
    EXPECT_EQ(reply.status, status) << reply.body;
    return Json::parse(reply.body, nullptr, false);
  }
  void happens(Happened what, std::int64_t at_ms) {
    const auto number = static_cast<std::uint32_t>(shop_.daemon.chronicle.size() + 1);
    shop_.daemon.chronicle.push_back(
        {.life = 1, .number = number, .at_ms = at_ms, .by = "n1", .what = what, .node = "n1", .resource = "db"});
  }

  tools::test::Shop shop_;
  Answers answers_{shop_.daemon, "ann"};
};

TEST_F(AnswersTest, show_the_state_as_the_tools_do) {
  const Json state = ask("/api/state");
  EXPECT_EQ(state["user"], "ann");
  EXPECT_EQ(state["health"], "well");
  EXPECT_EQ(state["verdict"][0]["title"], "All is well.");
  EXPECT_EQ(state["status"]["cluster"], "shop");
  EXPECT_EQ(state["databases"][0]["in_sync"], "n2");
}

TEST_F(AnswersTest, tell_when_a_service_was_missing) {
  happens(Happened::out_of_service, now_ms - 8 * 86'400'000LL);  // too old
  happens(Happened::in_service, now_ms - 8 * 86'400'000LL + 1);
  happens(Happened::failed, now_ms - 5000);
  happens(Happened::out_of_service, now_ms - 5000);
  happens(Happened::in_service, now_ms - 4000);
  happens(Happened::out_of_service, now_ms - 1000);
  const Json state = ask("/api/state");
  ASSERT_EQ(state["outages"].size(), 2U);
  EXPECT_EQ(state["outages"][0]["to_ms"], now_ms - 4000);
  EXPECT_TRUE(state["outages"][1]["to_ms"].is_null()) << "it lasts";
  EXPECT_FALSE(state["incidents"].empty());
}

TEST_F(AnswersTest, say_so_if_crmd_does_not_answer) {
  shop_.daemon.gone = true;
  EXPECT_TRUE(ask("/api/state", {}, 503).contains("error"));
}

TEST_F(AnswersTest, change_nothing_in_a_dry_run) {
  const std::string before = shop_.daemon.document;
  for (const char* const action : {"standby", "online", "switch", "cleanup", "maintenance", "end-maintenance"})
    EXPECT_FALSE(ask("/api/act", {{"action", action}, {"node", "n2"}, {"resource", "db"}})["text"].empty()) << action;
  EXPECT_EQ(shop_.daemon.document, before);
  for (const auto& each : shop_.daemon.asked) EXPECT_FALSE(std::holds_alternative<wire::ipc::ChangeCib>(each));
}

TEST_F(AnswersTest, say_what_clients_would_notice) {
  const auto effects = [&](const char* verb, const char* node) {
    const bool asks = std::string_view(verb) == "loss";
    const Json body{{asks ? "question" : "action", verb}, {"node", node}, {"resource", "db"}};
    return ask(asks ? "/api/ask" : "/api/act", body)["effects"].dump();
  };
  EXPECT_TRUE(tests::has_facts(effects("switch", "n2"), {"disconnected", "n2", "No acknowledged write"}));
  EXPECT_TRUE(tests::has_facts(effects("standby", "n1"), {"disconnected", "only on n2"}));
  EXPECT_TRUE(tests::has_facts(effects("standby", "n2"), {"stay connected", "only on n1"}));
  EXPECT_TRUE(tests::has_facts(effects("loss", "n1"), {"lose their connections", "n2 takes over"}));
  EXPECT_TRUE(tests::has_facts(effects("online", "n2"), {"Nothing changes"}));
  EXPECT_TRUE(tests::has_facts(effects("maintenance", ""), {"no failover"}));
}

TEST_F(AnswersTest, begin_and_end_the_maintenance) {
  for (const bool begins : {true, false}) {
    EXPECT_EQ(ask("/api/act", {{"action", begins ? "maintenance" : "end-maintenance"}, {"really", true}})["ok"], true);
    EXPECT_EQ(ask("/api/state")["status"]["maintenance"], begins);
  }
  ask("/api/ask", {{"question", "maintenance"}, {"really", true}}, 400);
}

TEST_F(AnswersTest, give_null_for_what_is_not_measured) {
  shop_.notify("n2", "replica 3.7");
  const Json nodes = ask("/api/state")["databases"][0]["nodes"];
  ASSERT_EQ(nodes.size(), 2U);
  for (const Json& node : nodes)
    for (const char* const name : {"lag_s", "writes_per_s", "disk"}) EXPECT_TRUE(node.at(name).is_null()) << name;
}

/// The body can be anything.
TEST_F(AnswersTest, refuse_what_they_do_not_understand) {
  for (const Json& body : {Json(), Json(7), Json::array({1}), Json{{"action", 7}}, Json{{"action", "standby"}}}) {
    ask("/api/act", body, 400);
    ask("/api/ask", body, 400);
  }
  ask("/api/nothing", {}, 404);
}

}  // namespace
}  // namespace systole::web
