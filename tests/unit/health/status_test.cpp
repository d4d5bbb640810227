// SPDX-License-Identifier: GPL-2.0-or-later
// Tests `systole status` and the commands that change the cluster: both the text and the exit code must show a problem.
#include "health/status.hpp"

#include <gtest/gtest.h>

#include "common/client/json.hpp"
#include "crmd/scheduler/scheduler.hpp"
#include "health/failures.hpp"
#include "services/control/commands.hpp"
#include "tests/golden/facts.hpp"
#include "tests/unit/health/shop.hpp"
#include "tools/status/commands.hpp"

namespace systole::tools {
namespace {

using namespace control;
using namespace health;
struct StatusTest : testing::Test, test::Shop {};

const Pause no_pause = [](Duration) {};

TEST_F(StatusTest, a_healthy_cluster_ends_with_0_and_says_so) {
  const StatusView seen = view();
  EXPECT_EQ(seen.exit_code(), 0) << status_text(seen, false);
  const std::string text = status_text(seen, false);
  EXPECT_NE(text.find("primary on n1, replica on n2"), std::string::npos) << text;
  EXPECT_NE(text.find("All is well."), std::string::npos) << text;
  EXPECT_EQ(text.find('\033'), std::string::npos);
}

TEST_F(StatusTest, names_the_clients_address_and_its_node) {
  daemon.change(R"(<primitive id="vip" class="ocf" provider="systole" type="IPaddr"><instance_attributes id="p">)"
                R"(<nvpair id="p-ip" name="ip" value="192.0.2.100/24"/></instance_attributes></primitive>)",
                "");
  EXPECT_TRUE(tests::has_facts(status_text(view(), false), {"192.0.2.100 ", "for db, now on n1"}));
  lose("n1");
  EXPECT_EQ(Json::parse(status_json(view()))["addresses"],
            Json::parse(R"([{"address": "192.0.2.100", "resource": "vip", "database": "db", "node": ""}])"));
}

TEST_F(StatusTest, promises_no_takeover_without_quorum_whatever_the_policy) {
  record("n2");
  daemon.change(R"(<cluster_property_set id="b"><nvpair id="q" name="no-quorum-policy" value="ignore"/>)"
                "</cluster_property_set>",
                "");
  daemon.cluster.mode = "witness";
  daemon.cluster.nodes.push_back({3, "w", false, false, true, {}});
  EXPECT_TRUE(tests::has_facts(view().databases.at(0).risk, {"the service stops"}));
}

TEST_F(StatusTest, says_beforehand_that_a_mount_would_not_be_taken_over) {
  daemon.change(R"(<primitive id="vip" class="ocf" provider="heartbeat" type="Filesystem"/>)", "");
  daemon.status.nodes[NodeName{"n1"}].history[ResourceId{"vip"}].type = "Filesystem";
  daemon.status.nodes[NodeName{"n1"}].history[ResourceId{"vip"}].provider = "heartbeat";
  EXPECT_EQ(view().exit_code(), 0) << "mode none takes it over";
  daemon.cluster.mode = "witness";
  daemon.cluster.nodes.push_back({3, "w", true, true, true, {}});
  EXPECT_TRUE(
      tests::has_facts(status_text(view(), false), {"vip cannot fail over", "confirm-lost", "guardian-can-stop"}));
  verify(context, {"/nonexistent/cluster.conf", "", ""});
  EXPECT_TRUE(tests::has_facts(context.out, {"vip: the guardian cannot stop it"}));
}

TEST_F(StatusTest, advises_a_cleanup_for_a_standby_after_a_failure) {
  daemon.change(R"(<primitive id="vip" class="ocf" provider="systole" type="IPaddr"><operations>)"
                R"(<op id="o" name="monitor" interval="2s" on-fail="standby"/></operations></primitive>)",
                "");
  fails("n2", "vip", "it is gone");
  done("n2", "vip", "stop");
  const std::string text = status_text(view(), false);
  EXPECT_TRUE(tests::has_facts(text, {"n2 is in standby", "systole cleanup"}));
  EXPECT_EQ(text.find("--off"), std::string::npos) << text;
}

TEST_F(StatusTest, names_configured_nodes_that_the_daemon_does_not_know) {
  config::ClusterConf file;
  file.nodes = {{.id = NodeId{1}, .name = "n1", .addresses = {}}, {.id = NodeId{2}, .name = "n2", .addresses = {}}};
  EXPECT_EQ(unread_nodes(file, daemon.cluster), "");
  file.nodes.push_back({.id = NodeId{3}, .name = "witness", .addresses = {}});
  EXPECT_TRUE(unread_nodes(file, daemon.cluster).starts_with("witness was added to cluster.conf"));
}

TEST_F(StatusTest, names_properties_without_effect) {
  EXPECT_EQ(status_text(view(), false).find("but not supported"), std::string::npos);
  set_properties(R"(<cluster_property_set id="more"><nvpair id="p" name="remove-after-stop" value="true"/>)"
                 R"(<nvpair id="q" name="no-quorum-polcy" value="ignore"/></cluster_property_set>)");
  const std::string text = status_text(view(), false);
  EXPECT_NE(text.find("In the configuration, but not supported"), std::string::npos) << text;
  EXPECT_NE(text.find("property remove-after-stop=true"), std::string::npos) << text;
  EXPECT_NE(text.find("property no-quorum-polcy=ignore (did you mean no-quorum-policy?)"), std::string::npos) << text;
}

TEST_F(StatusTest, a_lost_node_is_redundancy_that_is_gone) {
  lose("n2");
  const StatusView seen = view();
  EXPECT_EQ(seen.exit_code(), 1);
  const std::string text = status_text(seen, true);
  EXPECT_NE(text.find("\033[1;31mREDUNDANCY IS GONE: node n2 is offline"), std::string::npos) << text;
}

TEST_F(StatusTest, a_long_election_does_not_vouch_for_a_silent_node) {
  daemon.cluster.leader.clear();
  daemon.cluster.lease_ms = 1000;
  for (const auto& [silent_ms, code] : {std::pair(2000, 1), {50'000, 3}}) {
    daemon.cluster.nodes.at(1).up = false;
    daemon.cluster.nodes.at(1).links = {{.state = "dead", .silent_ms = silent_ms, .lasts_ms = silent_ms - 1000}};
    EXPECT_EQ(view().exit_code(), code) << status_text(view(), false);
  }
}

TEST_F(StatusTest, an_election_without_enough_voters_vouches_for_no_node) {
  daemon.cluster.leader.clear();
  daemon.cluster.lease_ms = 1000;
  daemon.cluster.nodes.at(1).stores = false;
  EXPECT_EQ(view().exit_code(), 3) << status_text(view(), false);
  daemon.cluster.nodes.push_back(
      {3, "w", false, false, true, {{.state = "dead", .silent_ms = 50'000, .lasts_ms = 49'000}}});
  EXPECT_EQ(view().exit_code(), 3) << status_text(view(), false);
}

TEST_F(StatusTest, an_expelled_node_does_not_judge_the_others) {
  daemon.cluster.leader = "n2";
  daemon.cluster.lease_ms = 0;
  daemon.cluster.nodes.at(0).stores = false;
  EXPECT_TRUE(view().knows_only_itself());
  EXPECT_TRUE(tests::has_facts(status_text(view(), false), {"n1 cannot write", "df -h", "'systole status' on n2"}));
}

TEST_F(StatusTest, the_wait_for_the_first_leader_has_an_end) {
  daemon.cluster.leader.clear();
  daemon.cluster.lease_ms = 1000;
  daemon.status.nodes.clear();
  daemon.cluster.nodes.at(1).links = {{.state = "up", .lasts_ms = 8000}};
  EXPECT_TRUE(tests::has_facts(status_text(view(), false), {"STARTING", "waits for a leader"}));
  daemon.cluster.nodes.at(1).links.at(0).lasts_ms = 20'000;
  EXPECT_TRUE(tests::has_facts(status_text(view(), false), {"UNKNOWN", "df -h"}));
}

TEST_F(StatusTest, a_resource_that_runs_nowhere_is_an_outage) {
  done("n1", "vip", "stop");
  const StatusView seen = view();
  EXPECT_EQ(seen.exit_code(), 2);
  EXPECT_NE(status_text(seen, false).find("OUT OF SERVICE: vip runs nowhere"), std::string::npos);
}

TEST_F(StatusTest, a_database_without_a_promoted_instance_is_an_outage) {
  done("n1", "db", "demote");
  EXPECT_EQ(view().exit_code(), 2);
}

TEST_F(StatusTest, a_dead_link_is_redundancy_that_is_gone) {
  daemon.cluster.nodes[1].links = {{"up", 10}, {"dead", 5'000}};
  const StatusView seen = view();
  EXPECT_EQ(seen.exit_code(), 1);
  EXPECT_NE(status_text(seen, false).find("link 1 to n2 is dead"), std::string::npos);
}

TEST_F(StatusTest, links_are_named_only_when_one_is_not_well) {
  EXPECT_EQ(status_text(view(), false).find("Links"), std::string::npos);
  daemon.cluster.nodes[1].links[0].problem = "loses 12 % of the packets";
  daemon.cluster.nodes[1].links[0].address = "192.0.2.2";
  const StatusView seen = view();
  EXPECT_EQ(seen.exit_code(), 0);
  EXPECT_NE(status_text(seen, false).find("link 0 to n2 (192.0.2.2): loses 12 % of the packets"), std::string::npos);
}

TEST_F(StatusTest, says_what_each_kind_of_dropped_packet_means) {
  EXPECT_EQ(status_text(view(), false).find("dropped"), std::string::npos);
  const std::vector<const char*> kinds{"foreign_cluster", "unknown_node", "old_session", "replayed",
                                       "same_node_id",    "malformed",    "truncated",   "oversized",
                                       "foreign_key",     "tampered",     "unreadable",  "dropped_by_kernel"};
  for (const char* const kind : kinds) daemon.cluster.dropped_packets.emplace_back(kind, 7);
  const std::string text = status_text(view(), false);
  for (const char* const kind : kinds) EXPECT_EQ(text.find(kind), std::string::npos) << text;
  EXPECT_NE(text.find("  7 from a node that is not in cluster.conf, which must be the same everywhere\n"),
            std::string::npos)
      << text;
  EXPECT_EQ(text.find("other addresses"), std::string::npos) << "nothing can be done about them";
}

TEST_F(StatusTest, link_status_shows_measurements_and_exits_1_on_trouble) {
  wire::ipc::LinkInfo& link = daemon.cluster.nodes[1].links[0];
  link.address = "192.0.2.2";
  link.lasts_ms = 63'000;
  link.lost = 1;
  link.expected = 80;
  link.round_trip = wire::ipc::RoundTripInfo{200, 350, 1200};
  link.flaps = 3;
  EXPECT_EQ(link_status(context, false), 0);
  for (const char* const part : {"192.0.2.2", " up ", "1m3s", "1.2 %", "0.20 / 0.35 / 1.20", " 3\n", "All links of "})
    EXPECT_NE(context.out.find(part), std::string::npos) << part << "\n" << context.out;
  context.out.clear();
  link.problem = "never heard";
  EXPECT_EQ(link_status(context, true), 1);
  const Json peer = Json::parse(context.out)["peers"][0], seen = peer["links"][0];
  EXPECT_EQ(peer["name"], "n2");
  EXPECT_EQ(seen["loss_percent"], 1.3);
  EXPECT_EQ(seen["round_trip"]["avg_us"], 350);
  EXPECT_EQ(seen["flaps"], 3);
  EXPECT_EQ(seen["problem"], "never heard");
}

TEST_F(StatusTest, json_keeps_its_names_and_escapes_what_is_foreign) {
  daemon.cluster.problems = {"a \"quoted\" problem\nin two lines, with \xff"};
  const Json json = Json::parse(status_json(view()));
  EXPECT_EQ(json["self"], "n1");
  EXPECT_EQ(json["leader"], "n2");
  EXPECT_EQ(json["exit_code"], 0);
  EXPECT_EQ(json["problems"], Json({"a \"quoted\" problem\nin two lines, with \uFFFD"}));
  const auto is_vip = [](const Json& resource) { return resource["id"] == "vip"; };
  EXPECT_EQ(std::ranges::count_if(json["resources"], is_vip), 1);
}

TEST_F(StatusTest, a_move_writes_crm_resources_constraint_and_explains_undoing_it) {
  MoveOptions move;
  move.resource = "db";
  move.node = "n2";
  EXPECT_EQ(move_resource(context, move, no_pause), 0) << context.err;
  EXPECT_NE(
      daemon.document.find(
          R"(<rsc_location id="cli-prefer-db-clone" rsc="db-clone" role="Promoted" node="n2" score="INFINITY"/>)"),
      std::string::npos)
      << daemon.document;
  EXPECT_NE(context.out.find("systole move db-clone --clear"), std::string::npos);
}

TEST_F(StatusTest, a_move_may_have_an_end) {
  MoveOptions move;
  move.resource = "db";
  move.node = "n2";
  move.lasts = 60s;
  EXPECT_EQ(move_resource(context, move, no_pause), 0) << context.err;
  const std::int64_t now_s = std::time(nullptr);
  const cib::Configuration configuration = cib::parse_configuration(daemon.document).value();
  const auto promotes_n2 = [&](std::int64_t at_s) {
    const auto plan = scheduler::schedule({.configuration = &configuration,
                                           .status = &daemon.status,
                                           .quorate = true,
                                           .dc = NodeName{"n2"},
                                           .epoch_s = at_s});
    return std::ranges::any_of(plan.actions, [](const scheduler::Action& action) {
      return action.operation == "promote" && action.node.value == "n2";
    });
  };
  EXPECT_TRUE(promotes_n2(now_s));
  EXPECT_FALSE(promotes_n2(now_s + 61));
  EXPECT_TRUE(view().moves.empty());
}

TEST_F(StatusTest, a_move_that_holds_is_shown_until_it_is_cleared) {
  MoveOptions move;
  move.resource = "vip";
  move.node = "n2";
  EXPECT_EQ(move_resource(context, move, no_pause), 0);
  EXPECT_EQ(view().moves, std::vector<std::string>{"vip is kept on n2. To forget it: systole move vip --clear"});
}

TEST_F(StatusTest, a_move_away_bans_the_node_and_replaces_older_moves) {
  MoveOptions move;
  move.resource = "vip";
  move.node = "n2";
  EXPECT_EQ(move_resource(context, move, no_pause), 0);
  move.node = "";
  EXPECT_EQ(move_resource(context, move, no_pause), 0) << context.err;
  EXPECT_NE(daemon.document.find(
                R"(<rsc_location id="cli-ban-vip-on-n1" rsc="vip" role="Started" node="n1" score="-INFINITY"/>)"),
            std::string::npos)
      << daemon.document;
  EXPECT_EQ(daemon.document.find("cli-prefer-vip"), std::string::npos);
  move.clear = true;
  EXPECT_EQ(move_resource(context, move, no_pause), 0);
  EXPECT_EQ(daemon.document.find("rsc_location"), std::string::npos) << daemon.document;
}

TEST_F(StatusTest, a_move_of_what_is_not_there_changes_nothing) {
  const std::string before = daemon.document;
  MoveOptions move;
  move.resource = "nothing";
  EXPECT_EQ(move_resource(context, move, no_pause), 105);
  move.resource = "vip";
  move.node = "n9";
  EXPECT_EQ(move_resource(context, move, no_pause), 105);
  EXPECT_EQ(daemon.document, before);
}

TEST_F(StatusTest, a_waiting_move_fails_if_the_resource_does_not_arrive) {
  MoveOptions move;
  move.resource = "vip";
  move.node = "n2";
  move.wait = true;
  EXPECT_EQ(move_resource(context, move, no_pause), 1);
  EXPECT_NE(context.err.find("systole why vip"), std::string::npos) << context.err;
}

TEST_F(StatusTest, waiting_ends_with_124_and_says_what_is_under_way) {
  daemon.cluster.settled = false;
  daemon.cluster.under_way = {"start vip on n1 (3.0 s)"};
  EXPECT_EQ(wait_until_ready(context, 5s, no_pause), 124);
  EXPECT_NE(context.err.find("start vip on n1"), std::string::npos);
  daemon.cluster.settled = true;
  EXPECT_EQ(wait_until_ready(context, 5s, no_pause), 0);
}

TEST_F(StatusTest, standby_is_a_permanent_attribute_and_goes_again) {
  StandbyOptions options;
  options.node = "n2";
  EXPECT_EQ(standby(context, options, no_pause), 0) << context.err;
  EXPECT_NE(daemon.document.find(R"(id="nodes-2-standby" name="standby" value="on")"), std::string::npos)
      << daemon.document;
  EXPECT_EQ(view().exit_code(), 1) << "one node fewer is redundancy that is gone";
  options.off = true;
  EXPECT_EQ(standby(context, options, no_pause), 0);
  EXPECT_EQ(daemon.document.find(R"(name="standby")"), std::string::npos);
}

TEST_F(StatusTest, standby_also_ends_one_that_lasts_until_a_reboot) {
  daemon.attributes[{"n2", "standby"}] = daemon.status.nodes[NodeName{"n2"}].transient["standby"] = "on";
  StandbyOptions options;
  options.node = "n2";
  options.off = true;
  EXPECT_EQ(standby(context, options, no_pause), 0) << context.err;
  EXPECT_FALSE(daemon.attributes.contains({"n2", "standby"}));
}

TEST_F(StatusTest, maintenance_is_a_property_of_the_cluster_and_goes_again) {
  EXPECT_EQ(maintenance(context, false), 0) << context.err;
  EXPECT_NE(daemon.document.find(R"(name="maintenance-mode" value="true")"), std::string::npos) << daemon.document;
  EXPECT_TRUE(view().maintenance);
  EXPECT_EQ(maintenance(context, true), 0) << context.err;
  EXPECT_FALSE(view().maintenance);
}

TEST_F(StatusTest, counts_only_usable_copies) {
  record("n2");
  add_to_notice("n1", fmt::format("since={}", noon_s));
  EXPECT_TRUE(tests::has_facts(view().databases.at(0).summary, {"n1, n2", "12:00:00"}));
  report_fault("n2", "applier error 1062");
  EXPECT_EQ(view().databases.at(0).copies, std::vector<std::string>{"n1"});
  lose("n1");
  EXPECT_TRUE(view().databases.empty());
}

TEST_F(StatusTest, names_a_certificate_two_weeks_before_its_end) {
  record("n2");
  add_to_notice("n2", fmt::format("expires={}", noon_s + 15 * 86'400));
  EXPECT_EQ(view().health(), Health::well);
  add_to_notice("n2", fmt::format("expires={}", noon_s + 13 * 86'400));
  EXPECT_TRUE(tests::each_has_facts(view().findings.texts(Health::problems), {{"db on n2", "2026-01-14", "ssl_cert"}}));
  EXPECT_EQ(view().exit_code(), 0);
}

TEST_F(StatusTest, advises_no_new_copy_for_a_full_disk) {
  record("");
  cannot_start("n2", "db", "the disk of the server is full: InnoDB: preallocating failed with error 28 (log: x)");
  EXPECT_TRUE(tests::each_has_facts(view().findings.advice(), {{"n2", "df -h"}}));
}

TEST(Status, calls_clients_unaffected_only_while_the_checks_work) {
  const auto reassures = [](void (*change)(mysql::Report&)) {
    test::Shop shop;
    shop.record("-");
    shop.lose("n2");
    mysql::Report report = *mysql::parse_report("primary 3.7");
    change(report);
    shop.notify("n1", to_string(report));
    EXPECT_EQ(shop.view().health(), Health::no_redundancy);
    return status_text(shop.view(), false).find("not affected") != std::string::npos;
  };
  using Canary = mysql::CanaryReport::State;
  EXPECT_TRUE(reassures([](mysql::Report&) {}));
  EXPECT_FALSE(reassures([](mysql::Report& n1) { n1.fault = {mysql::Fault::Kind::sample, "error 28"}; }));
  EXPECT_FALSE(reassures([](mysql::Report& n1) { n1.fault = {mysql::Fault::Kind::folder, "/var/lib/mysql"}; }));
  EXPECT_FALSE(reassures([](mysql::Report& n1) { n1.canary = {Canary::blind, "no table"}; }));
  EXPECT_FALSE(reassures([](mysql::Report& n1) { n1.canary = {Canary::fails_alone, "refused"}; }));
  EXPECT_FALSE(reassures([](mysql::Report& n1) { n1.at_max_connections = true; }));
}

TEST(Status, is_not_well_until_the_promoted_database_has_reported) {
  test::Shop shop;
  shop.record("n2");
  shop.notify("n1", "replica 3.7");  // as the promotion leaves it
  EXPECT_EQ(shop.view().exit_code(), 2);
  EXPECT_TRUE(shop.view().findings.healing());
  shop.daemon.attributes.erase({"n1", "db-report"});
  EXPECT_EQ(shop.view().exit_code(), 3);
}

TEST(Complaints, of_a_probe_end_with_the_next_good_monitor) {
  cib::Status status;
  auto& entries = status.nodes[NodeName{"n1"}].history[ResourceId{"vip"}].entries;
  entries["last_0"].call_id = 1;
  entries["last_0"].rc = static_cast<int>(OcfCode::degraded);
  EXPECT_EQ(complaints_in(status, 0).size(), 1U);
  entries["monitor_2000"].call_id = 2;
  entries["monitor_2000"].interval = 2s;
  EXPECT_TRUE(complaints_in(status, 0).empty());
}

}  // namespace
}  // namespace systole::tools
