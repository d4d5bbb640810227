// SPDX-License-Identifier: GPL-2.0-or-later
// The precheck replaces the samples of an idle server, so it must show at once all that can lose a write.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <future>

#include "agents/mysql/server/sampler.hpp"
#include "tests/agents/mysql/rig.hpp"

namespace systole::mysql {
namespace {

class Precheck : public testing::TestWithParam<Product> {
 protected:
  void SetUp() override {
    if (is_mysql && mysql_prefix().empty()) GTEST_SKIP() << no_mysql;
    rig.emplace(std::vector<std::string>{"n1", "n2"}, GetParam());
    ASSERT_NO_FATAL_FAILURE(rig->make_pair_of("n1", "n2"));
    for (const char* const node : {"n1", "n2"}) rig->end_background(node);
  }
  static bool is_idle(Sampler& sampler) {
    return sampler.at(true, wait_timeout).answers && sampler.is_unchanged(Deadline::in(wait_timeout));
  }
  void expect_noticed(const std::string& node, const std::string& statement, const std::string& undoing = "DO 0") {
    SCOPED_TRACE(statement);
    const Settings settings = settings_on(*rig, node);
    Sampler sampler(settings);
    ASSERT_TRUE(eventually([&] { return is_idle(sampler); })) << sampler.why_not();
    ASSERT_EQ(rig->sql(node, statement), "");
    EXPECT_FALSE(sampler.is_unchanged(Deadline::in(wait_timeout)));
    ASSERT_EQ(rig->sql(node, undoing), "");
  }

  const bool is_mysql = GetParam() == Product::mysql;
  std::optional<Rig> rig;
};

INSTANTIATE_TEST_SUITE_P(, Precheck, testing::Values(Product::mariadb, Product::mysql),
                         [](const auto& each) { return std::string(to_string(each.param)); });

TEST_P(Precheck, shows_each_change_that_can_lose_a_write) {
  const std::string source = is_mysql ? "rpl_semi_sync_source" : "rpl_semi_sync_master";
  const std::string close = is_mysql ? "SET GLOBAL super_read_only=1" : "SET GLOBAL read_only=1";
  expect_noticed("n1", "INSERT INTO d.t VALUES (1)");
  expect_noticed("n1", "SET GLOBAL sync_binlog=0", "SET GLOBAL sync_binlog=1");
  expect_noticed("n2", "SET GLOBAL read_only=0", close);
  expect_noticed("n2", "SET GLOBAL sync_relay_log=7");
  expect_noticed("n2", "STOP REPLICA SQL_THREAD", "START REPLICA SQL_THREAD");
  expect_noticed("n2", "STOP REPLICA IO_THREAD");

  // MySQL's position does not move while a commit waits.
  const Settings settings = settings_on(*rig, "n1");
  Sampler sampler(settings);
  ASSERT_TRUE(eventually([&] { return is_idle(sampler); }));
  auto client = std::async(std::launch::async, [&] { return rig->sql("n1", "INSERT INTO d.t VALUES (2)"); });
  EXPECT_TRUE(eventually([&] {
    return rig->sql("n1", fmt::format("SHOW GLOBAL STATUS LIKE '{}_wait_sessions'", source)).ends_with(" 1");
  }));
  EXPECT_FALSE(sampler.is_unchanged(Deadline::in(wait_timeout)));
  EXPECT_FALSE(is_idle(sampler)) << "the wait must be measured";
  EXPECT_EQ(rig->sql("n1", fmt::format("SET GLOBAL {}_enabled=0", source)), "");
  EXPECT_EQ(client.get(), "");

  expect_noticed("n1", fmt::format("SET GLOBAL {}_enabled=1", source));
  ASSERT_TRUE(eventually([&] { return is_idle(sampler); }));
  rig->kill_server("n1");
  EXPECT_FALSE(sampler.is_unchanged(Deadline::in(wait_timeout)));
}

TEST_P(Precheck, samples_outlast_timeouts_while_an_account_statement_waits) {
  const std::string source = is_mysql ? "rpl_semi_sync_source" : "rpl_semi_sync_master";
  const Settings settings = settings_on(*rig, "n1");
  ASSERT_EQ(rig->sql("n2", "STOP REPLICA IO_THREAD"), "");
  for (const bool is_sample_late : {false, true}) {
    Sampler sampler(settings);
    ASSERT_TRUE(sampler.at(true, wait_timeout).answers);
    ASSERT_TRUE(sampler.run(fmt::format("SET GLOBAL {}_enabled=1", source), wait_timeout));
    auto client = LocalServer::connect(settings, Deadline::in(wait_timeout)).value();
    ASSERT_TRUE(client.connection().send(fmt::format("CREATE USER u{}", is_sample_late), Deadline::in(wait_timeout)));
    ASSERT_TRUE(eventually([&] { return sampler.at(true, wait_timeout).longest_wait > 0s; }));
    if (is_sample_late) {
      EXPECT_FALSE(sampler.server(Deadline::in(wait_timeout))->run("DO SLEEP(60)", Deadline::in(50ms)));
    }
    for (int i = 0; i < 3 && !is_sample_late; ++i) EXPECT_FALSE(sampler.run("DO SLEEP(60)", 50ms));
    ASSERT_TRUE(sampler.at(true, wait_timeout).answers) << sampler.why_not();
    EXPECT_TRUE(sampler.server(Deadline::in(wait_timeout))->set_semi_sync(false, Deadline::in(wait_timeout)));
  }
}

}  // namespace
}  // namespace systole::mysql
