// SPDX-License-Identifier: GPL-2.0-or-later
// What both agents send to MySQL. Because Debian has no MySQL server, a replacement answers from files that were
// written by hand from the manual (answers/), and refuses all other statements. The statements are compared with
// golden/, where anyone who has a MySQL server can check them. A passing test only proves that the agents send what the
// manual describes.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "agents/mysql/sql/connection.hpp"
#include "common/base/text.hpp"
#include "tests/agents/mysql/rig.hpp"
#include "tests/golden/facts.hpp"
#include "tests/golden/golden.hpp"
#include "tests/places/places.hpp"

namespace systole::mysql {
namespace {

namespace fs = std::filesystem;

const std::string first_uuid = "3e11fa47-71ca-11e1-9e33-c80aa9429562",
                  second_uuid = "2174b383-5441-11e8-b90a-c80aa9429562";

struct Series {
  const char* name;
  const char* version;
};

class OnMysql : public ::testing::TestWithParam<Series> {
 protected:
  OnMysql() {
    for (const std::string& node : {std::string("n1"), std::string("n2")}) {
      fs::create_directories(home(node));
      fs::copy_file(tests::build_folder() + "/tests/agents/mysql/fake_mysqld", home(node) + "/mysqld");
      fs::copy_file(fmt::format("{}/tests/agents/mysql/answers/mysql-{}.txt", tests::source_folder(), GetParam().name),
                    home(node) + "/answers");
      std::ofstream state(home(node) + "/state");
      state << "version=" << GetParam().version << "\nlisten_address=" << rig.address(node)
            << "\nlisten_port=" << rig.port() << "\nread_only=1\nserver_id=1\ngtid_mode=ON\nexecuted=" << first_uuid
            << ":1-10\npurged=\nsemi=OFF\nown_file=mysql-bin.000001\nown_pos=700\nown_next=Stop\nio=No\nsql=No\n"
               "io_errno=0\nsql_errno=0\nio_error=\nsql_error=\nretrieved=\nbehind=0\nauto=0\nempty=\nfile=\npos=\n"
               "now=1800000000000000\n";
      state.close();
      give_to_server(home(node));  // the server writes its state there
    }
  }

  std::string home(const std::string& node) const { return rig.folder(node) + "/bin"; }

  void set(const std::string& node, const std::string& name, const std::string& value) {
    std::ifstream in(home(node) + "/state");
    std::string all;
    for (std::string line; std::getline(in, line);)
      all += (line.starts_with(name + "=") ? name + "=" + value : line) + "\n";
    in.close();
    std::ofstream(home(node) + "/state") << all;
  }

  /// Calls the agent and records what it sent to each server.
  Answer call(const std::string& node, const std::string& action, Extra extra = {}) {
    extra.emplace("binary", home(node) + "/mysqld");
    extra.emplace("log", rig.folder(node) + "/error.log");
    const Answer answer = rig.call(node, action, extra);
    note(fmt::format("{} on {}", action, node), answer);
    return answer;
  }

  Answer watch(const std::string& node, const std::string& action, Extra extra = {}) {
    extra.emplace("state", rig.folder(node) + "/watch.state");
    extra.emplace("dwell", "0s");
    const Answer answer = rig.call_program(tests::product_folder() + "/lib/ocf/resource.d/systole/mysql-replication",
                                           node, action, extra);
    note(fmt::format("mysql-replication {} on {}", action, node), answer);
    return answer;
  }

  void note(const std::string& what, const Answer& answer) {
    story += fmt::format("\n# {} → {}\n", what, answer.code);
    for (const std::string node : {"n1", "n2"}) {
      std::ifstream in(home(node) + "/statements");
      std::vector<std::string> said;
      for (std::string line; std::getline(in, line);) {
        if (line.find("NOT STATE IN") != std::string::npos)
          continue;  // only asked if the server does not close at once
        line = plain(line);
        const bool asks = line.starts_with("SELECT") || line.starts_with("SHOW") || line == sql::session_settings;
        if (!asks || !has(said, line)) said.push_back(line);  // an agent that waits repeats its logins and queries
      }
      in.close();
      fs::remove(home(node) + "/statements");
      for (const std::string& line : said) story += fmt::format("{}: {}\n", node, line);
    }
  }

  /// Replaces what differs from run to run.
  std::string plain(std::string line) const {
    const auto replace = [&](const std::string& old, const std::string& name) {
      for (std::size_t at = 0; (at = line.find(old, at)) != std::string::npos; at += name.size())
        line.replace(at, old.size(), name);
    };
    for (const std::string node : {"n1", "n2"}) replace(rig.address(node), "ADDRESS-" + node);
    replace(std::to_string(rig.port()), "PORT");
    const std::string drawn = "SET GLOBAL server_id=";
    return line.starts_with(drawn) ? drawn + "N" : line;
  }

  /// Starts two single servers, of which n2 follows n1.
  void make_pair() {
    for (const char* const node : {"n1", "n2"}) {
      ASSERT_EQ(call(node, "start", single).code, 0);
      ASSERT_EQ(call(node, "monitor", single).code, 0);
    }
    std::ofstream(home("n2") + "/state", std::ios::app)
        << "host=" << rig.address("n1") << "\nport=" << rig.port() << "\n";
    for (const char* const name : {"read_only", "auto"}) set("n2", name, "1");
    for (const char* const thread : {"io", "sql"}) set("n2", thread, "Yes");
    set("n2", "file", "mysql-bin.000001");
    set("n2", "pos", "700");
  }

  const Extra single{{"CRM_meta_promoted_max", ""}};
  Rig rig{{"n1", "n2"}};
  std::string story = "Said to a stand-in that answers by hand-made answers; no MySQL server has heard this.\n";
};

TEST_P(OnMysql, a_promotable_clone_is_refused_before_anything_runs) {
  const Answer refused = call("n1", "start");
  EXPECT_EQ(refused.code, 2);
  EXPECT_TRUE(tests::has_facts(refused.err, {"single server", "MariaDB"}));
  EXPECT_FALSE(rig.server("n1"));
  EXPECT_EQ(call("n1", "validate-all", single).code, 0);
}

TEST_P(OnMysql, the_watcher_reports_the_state_and_restarts_stopped_threads) {
  ASSERT_NO_FATAL_FAILURE(make_pair());
  story.clear();
  EXPECT_EQ(watch("n2", "start", {{"semi_sync", "expected"}}).code, 0);
  EXPECT_EQ(rig.attribute("n2", "readable"), "1");
  set("n2", "io", "No");
  set("n2", "sql", "No");
  const Answer recovery = watch("n2", "monitor", {{"semi_sync", "expected"}});
  EXPECT_EQ(recovery.code, 0) << recovery.err;
  set("n2", "sql", "No");
  set("n2", "sql_errno", "1062");
  set("n2", "sql_error", "Duplicate entry '7' for key 't.PRIMARY'");
  const Answer broken = watch("n2", "monitor", {{"semi_sync", "expected"}});
  EXPECT_EQ(broken.code, 190);
  EXPECT_NE(broken.err.find("quarantined"), std::string::npos) << broken.err;
  EXPECT_EQ(rig.attribute("n2", "readable"), "0");
  EXPECT_EQ(watch("n2", "stop").code, 0);
  tests::expect_golden(
      fmt::format("tests/agents/mysql/golden/mysql-{}-watcher.txt", GetParam().name),
      "Said to a stand-in that answers by hand-made answers; no MySQL server has heard this.\n" + story);
}

INSTANTIATE_TEST_SUITE_P(Series, OnMysql,
                         ::testing::Values(Series{"5.7", "5.7.44-log"}, Series{"8.0", "8.0.36"},
                                           Series{"8.4", "8.4.3"}),
                         [](const auto& series) {
                           std::string name = std::string("mysql_") + series.param.name;
                           std::ranges::replace(name, '.', '_');
                           return name;
                         });

}  // namespace
}  // namespace systole::mysql
