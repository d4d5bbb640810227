// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "agents/mysql/policy/client_tracker.hpp"
#include "agents/mysql/policy/requests.hpp"
#include "tests/golden/facts.hpp"

namespace systole::mysql {
namespace {

class TrackedClients : public testing::Test {
 protected:
  struct Work {
    std::string user, address;
    bool writes = true;
    unsigned short_connections = 1;  // 0: it has one that stays open
    std::string host = "web";
  };
  TrackedClients() { run(2, {}); }

  /// Repeats the work once a second, and returns the list.
  std::string run(int seconds, const std::vector<Work>& all) {
    for (; seconds > 0; --seconds) {
      sample.at += 1s;
      sample.closed.emplace();
      const auto before = sample.accounts;
      for (auto& [account, activity] : sample.accounts) activity.open.clear();
      for (const Work& work : all) {
        auto& activity = sample.accounts[{work.user, work.host}];
        activity.commits += work.writes ? 2 : 0;
        end({work.user, work.host}, work.address, work.short_connections);
        if (work.short_connections == 0)
          activity.open[work.address] = {work.address, work.writes ? activity.commits : 0};
      }
      for (const auto& [account, activity] : before)
        for (const auto& [id, session] : activity.open)
          if (!sample.accounts[account].open.contains(id)) end(account, session.address, 1);
      sample.aborted += port_checks;
      (*sample.closed)["web"]["n1"] += port_checks;
      if (misses_connections) sample.closed.reset();
      tracker.add(sample, rules);
    }
    return to_string(tracker.clients(rules));
  }

  void end(const ClientAccount& account, const std::string& address, unsigned sessions) {
    sample.accounts[account].ended += sessions;
    sample.ended[account.host] += sessions;
    (*sample.closed)[account.host][address] += sessions;
  }

  ClientRules rules{.address = "vip", .managed = {"vip"}, .own_hosts = {"n1"}};
  ClientSample sample;
  ClientTracker tracker{{}, {}};
  unsigned port_checks = 0;  // each second
  bool misses_connections = false;
};

TEST_F(TrackedClients, include_one_connection_that_no_sample_has_seen) {
  run(1, {{"php", "n1"}});
  EXPECT_EQ(run(1, {}), "php,web,n1,b");
  EXPECT_EQ(run(80, {}), "php,web,n1,b");
  EXPECT_EQ(run(10, {}), "");
}

TEST_F(TrackedClients, may_read_through_the_address_of_a_node) {
  EXPECT_EQ(run(9, {{"app", "vip"}, {"app", "n1", false, 0}, {"monitor", "n1", false, 0}}),
            "app,web,vip,w;app,web,n1,c;monitor,web,n1,c");
}

TEST_F(TrackedClients, are_not_blamed_for_a_monitor_on_their_host) {
  EXPECT_EQ(run(9, {{"php", "vip"}, {"monitor", "n1", false}}), "php,web,,w;monitor,web,,c");
}

TEST_F(TrackedClients, on_one_host_differ_by_their_numbers_of_connections) {
  EXPECT_EQ(run(9, {{"old", "n1", true, 10}, {"new", "vip"}}), "old,web,n1,b;new,web,,w");
}

TEST_F(TrackedClients, have_no_known_address_if_connections_were_missed) {
  misses_connections = true;
  EXPECT_EQ(run(9, {{"php", "n1"}}), "php,web,,w");
}

TEST_F(TrackedClients, are_cured_within_seconds_and_host_by_host) {
  run(3, {{"php", "n1"}, {"php", "n1", true, 1, "web2"}, {"php", "localhost", true, 1, "localhost"}});
  EXPECT_EQ(run(5, {{"php", "vip"}}), "php,localhost,localhost,b;php,web2,n1,b;php,web,vip,w;php,web,n1,c");
  EXPECT_TRUE(run(5, {{"php", "vip", true, 1, "n1"}}).starts_with("php,web2,n1,b;php,n1,vip,w"));
}

TEST_F(TrackedClients, are_not_cured_by_another_program_with_their_account) {
  const Work application{"shop", "vip", true, 1, "n1"};
  run(10, {application});
  run(1, {application, {"shop", "localhost", true, 1, "localhost"}});
  EXPECT_EQ(run(80, {application}), "shop,localhost,localhost,m;shop,n1,vip,w");
  EXPECT_EQ(run(20, {application}), "shop,n1,vip,w");
}

TEST_F(TrackedClients, cannot_hide_behind_their_writes_through_the_right_address) {
  for (const unsigned right : {0U, 1U, 50U})
    for (const unsigned wrong : {0U, 1U, 50U}) {
      const Work application{"shop", "vip", true, right};
      EXPECT_EQ(run(100, {application}), "shop,web,vip,w");
      run(1, {application, {"shop", "n1", true, wrong}});
      EXPECT_EQ(run(80, {application}), "shop,web,n1,m;shop,web,vip,w") << right << " and " << wrong;
    }
}

TEST_F(TrackedClients, cannot_hide_behind_a_monitor_on_their_host) {
  EXPECT_TRUE(
      run(20, {{"shop", "vip", true, 0}, {"shop", "n1"}, {"monitor", "n1", false, 4}}).starts_with("shop,web,n1,m"));
}

TEST_F(TrackedClients, are_suspected_of_a_short_session_only_briefly) {
  const Work writer{"shop", "vip", true, 0}, reader{"shop", "n1", false, 0};
  run(9, {writer, reader});
  run(1, {writer, reader, {"shop", "n1", false}});
  EXPECT_EQ(run(95, {writer, reader}), "shop,web,vip,w;shop,web,n1,c");
}

TEST_F(TrackedClients, are_not_blamed_for_a_dump_with_their_account) {
  run(9, {{"shop", "vip"}, {"shop", "n1", false, 0}});
  EXPECT_EQ(run(9, {{"shop", "vip"}}), "shop,web,vip,w;shop,web,n1,c");
}

TEST_F(TrackedClients, are_not_blamed_for_port_checks_from_their_host) {
  run(9, {{"shop", "vip"}});
  port_checks = 1;
  EXPECT_EQ(run(9, {{"shop", "vip"}}), "shop,web,vip,w");
}

TEST_F(TrackedClients, are_not_shut_out_for_writes_before_a_demotion) {
  const auto writers = [&] { return tracker.active_on_replica(&ClientSample::Activity::commits); };
  run(3, {{"shop", "vip"}});
  sample.writable = false;
  run(1, {{"shop", "vip"}});
  EXPECT_TRUE(writers().empty());
  run(1, {{"boss", "n1"}});
  EXPECT_EQ(writers(), (std::vector<ClientAccount>{{"boss", "web"}}));
}

TEST_F(TrackedClients, are_cured_beside_a_monitor_on_their_host) {
  EXPECT_EQ(run(3, {{"php", "n1"}, {"monitor", "n1", false}}), "php,web,n1,b;monitor,web,n1,c");
  EXPECT_EQ(run(15, {{"php", "vip"}, {"monitor", "n1", false}}).find(",b"), std::string::npos);
}

TEST_F(TrackedClients, are_cured_although_their_last_wrong_session_was_seen_open) {
  run(9, {{"php", "n1"}, {"monitor", "n1", false}});
  run(1, {{"php", "n1"}, {"php", "n1", true, 0}, {"monitor", "n1", false}});
  EXPECT_EQ(run(15, {{"php", "vip"}, {"monitor", "n1", false}}).find(",b"), std::string::npos);
}

TEST_F(TrackedClients, stay_named_after_one_open_session_has_shown_them) {
  run(1, {{"old", "n1"}, {"old", "n1", true, 0}, {"new", "vip"}});
  EXPECT_EQ(run(60, {{"old", "n1"}, {"new", "vip"}}), "old,web,n1,b;new,web,,w");
}

TEST_F(TrackedClients, may_use_nodes_without_an_address_or_by_permission) {
  for (const char* const pattern : {"*@web", "web"}) {
    rules.direct = {pattern};
    EXPECT_EQ(run(3, {{"app", "n1"}}), "app,web,n1,w");
  }
  rules = {};
  EXPECT_EQ(run(3, {{"app", "n1"}}), "app,web,n1,w");
}

TEST_F(TrackedClients, are_not_blamed_for_writes_before_the_first_sample) {
  run(3, {{"app", "vip"}});
  tracker = {sample.at, {}};
  EXPECT_EQ(run(3, {{"app", "n1", false, 0}}), "app,web,n1,c");
}

TEST_F(TrackedClients, stay_stranded_while_they_connect_to_a_former_primary) {
  tracker = {sample.at, parse_clients("php,web,n1,b")};
  sample.writable = false;
  EXPECT_EQ(run(4000, {{"php", "n1", false}}), "php,web,n1,b");
}

DatabaseFacts pair_with_clients(const std::string& on_primary, const std::string& on_replica = "") {
  return {parse_record("e=3 q=1 p=n1 s=n2").value(),
          {{"n1", parse_report("primary 3.1 clients-address=192.0.2.100 " + on_primary).value()},
           {"n2", parse_report("replica 3.1 streams clients-address=192.0.2.100 " + on_replica).value()}}};
}

TEST(ClientReports, are_bounded_and_cannot_be_forged_by_a_name) {
  Report report;
  report.checks.clients.list = to_string(std::vector(99, Client{"a,b,c,b; lacks: \"<\x1b\n", std::string(999, 'h')}));
  EXPECT_EQ(parse_report(to_string(report)), report);
  EXPECT_EQ(parse_clients(report.checks.clients.list),
            std::vector(reported_clients_max, Client{"a?b?c?b??lacks:?????", std::string(48, 'h')}));
  EXPECT_TRUE(parse_clients(";a;a,b,c,x").empty());
}

TEST(ClientReports, give_findings_with_their_cure) {
  const auto shown = [](auto... words) { return warnings_of(pair_with_clients(words...), "db"); };
  EXPECT_TRUE(shown("clients=a,web,vip,w;m,web,own,c").empty());
  EXPECT_TRUE(tests::each_has_facts(shown("clients=a,web,own,b"), {{"a@web", "192.0.2.100"}}));
  EXPECT_TRUE(tests::each_has_facts(shown("", "clients=a,web,own,b"), {{"CANNOT WRITE", "n2", "a@web"}}));
  EXPECT_TRUE(shown("clients=a,web,vip,w", "clients=a,web,own,b").empty()) << "it has been changed";
  EXPECT_TRUE(tests::each_has_facts(shown("clients=a,web,vip,w", "clients=a,web,own,m"), {{"CANNOT WRITE", "partly"}}));
  EXPECT_TRUE(tests::each_has_facts(shown("privileged=boss@%", "privileged=boss@%"), {{"boss@%", "REVOKE"}}));
  EXPECT_TRUE(tests::each_has_facts(shown("", "shut-out=boss@web"), {{"n2", "boss@web"}}));
}

TEST(ClientReports, keep_each_request_from_stranding_a_writer) {
  using enum AdminRequest::Kind;
  for (const auto kind : {switchover, standby, move, restart}) {
    const DatabaseFacts facts = pair_with_clients("clients=a,web,own,b");
    const auto refused = may_begin({.kind = kind}, facts);
    ASSERT_FALSE(refused);
    EXPECT_TRUE(tests::has_facts(refused.error().what, {"a@web", "192.0.2.100"}));
    EXPECT_TRUE(may_begin({.kind = kind, .skips_checks = true}, facts));
    EXPECT_TRUE(may_begin({.kind = kind}, pair_with_clients("clients=m,web,own,c", "clients=a,web,own,b")));
  }
}

}  // namespace
}  // namespace systole::mysql
