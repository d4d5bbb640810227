// SPDX-License-Identifier: GPL-2.0-or-later
// Two real servers behind the shipped class SqlServer.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <array>
#include <future>
#include <thread>

#include "agents/mysql/lifecycle/sql_server.hpp"
#include "common/os/clock.hpp"
#include "tests/agents/mysql/rig.hpp"
#include "tests/sim/database/contract/servers.hpp"

namespace systole::contract {
namespace {

/// One process of the agent.
struct Agent {
  explicit Agent(Environment its_environment) : environment(std::move(its_environment)) {}
  Environment environment;
  agents::Call call{mysql::about_mysql(), environment, "start", boot_time()};
  mysql::Settings settings = mysql::settings_of(call);
  mysql::Cluster cluster{call, settings};
  mysql::SqlServer server{call, settings, cluster, {}};
};

class RealServers final : public Servers {
 public:
  explicit RealServers(mysql::Product product) : rig_({name(0), name(1)}, product) {
    for (int n = 0; n < 2; ++n) end_agent(n);
  }
  ~RealServers() override {
    for (int n = 0; n < 2; ++n) rig_.kill_server(name(n));  // ends the inserts that still wait
    agents::keep_process();  // SqlServer::shut_down() has set a timer that ends the process
  }

  mysql::Server& port(int n) override { return agent(n)->server; }
  void end_agent(int n) override {
    Environment environment = rig_.environment(name(n), "start");
    environment["OCF_RESKEY_CRM_meta_timeout"] = "3600000";
    agent(n) = std::make_unique<Agent>(std::move(environment));
  }
  Time now() const override { return boot_time(); }
  void pause(Duration span) override { pause_for(span, never); }

  int begin_insert(int n) override {
    const int key = static_cast<int>(inserts_.size());
    inserts_.push_back(std::async(std::launch::async, [client = connect(n, "app"), key]() mutable {
      return client && client->query(fmt::format("INSERT INTO d.t VALUES ({})", key), Deadline::in(5min));
    }));
    return key;
  }

  Commit result(int key) override {
    const auto& insert = inserts_.at(static_cast<std::size_t>(key));
    if (insert.wait_for(0s) != std::future_status::ready) return Commit::waits;
    return insert.get() ? Commit::acknowledged : Commit::failed;
  }

  bool shows(int n, int key) override {
    return ask(n, fmt::format("SELECT COUNT(*) FROM d.t WHERE k = {}", key)) == "1";
  }

  void run(int n, ByHand statement) override {
    const auto say = [&](mysql::Phrase phrase) {
      ask(n, std::string(agent(n)->server.connection(now() + 30s).value()->dialect()[phrase]));
    };
    switch (statement) {
      case ByHand::stop_applier:
        return say(mysql::Phrase::stop_applier);
      case ByHand::reset_replica:
        say(mysql::Phrase::stop_both);
        return say(mysql::Phrase::forget_replication);
      case ByHand::reset_master:
        return say(mysql::Phrase::reset_log);
      case ByHand::set_writable:
        return void(ask(n, "SET GLOBAL read_only=0"));
      case ByHand::kill_waiting_query:
        return void(ask(n, "KILL QUERY " + ask(n, "SELECT ID FROM information_schema.PROCESSLIST WHERE USER = 'app'")));
      case ByHand::write_many_rows:
        writer_ = std::jthread([client = connect(n, "app").value()](const std::stop_token& stop) mutable {
          constexpr int rows = 1000;  // so that a slow replica catches up
          for (int key = -1; key >= -rows && !stop.stop_requested(); --key)
            if (!client.query(fmt::format("INSERT INTO d.t VALUES ({})", key), Deadline::in(5min))) return;
        });
        return;
      case ByHand::lock_tables:
        locker_.emplace(connect(n, "app").value());
        EXPECT_TRUE(locker_->query("LOCK TABLES d.t READ", Deadline::in(30s)));
    }
  }

 private:
  std::unique_ptr<Agent>& agent(int n) { return agents_.at(static_cast<std::size_t>(n)); }

  Result<sql::Connection> connect(int n, const std::string& user) {
    auto opened = sql::Connection::open(agent(n)->settings.local(), {.user = user, .password = {}}, Deadline::in(30s));
    if (!opened) return opened.error();
    return std::move(*opened);
  }

  std::string ask(int n, const std::string& statement) {
    const std::string answer = rig_.sql(name(n), statement);
    EXPECT_FALSE(answer.starts_with("error")) << statement << ": " << answer;
    return answer;
  }

  mysql::Rig rig_;
  std::array<std::unique_ptr<Agent>, 2> agents_;
  std::vector<std::shared_future<bool>> inserts_;
  std::optional<sql::Connection> locker_;
  std::jthread writer_;
};

}  // namespace

std::unique_ptr<Servers> real_servers(mysql::Product product) {
  return std::make_unique<RealServers>(product);
}

}  // namespace systole::contract
