// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what `systole mysql create` and `join` write, and how they interpret what already exists.
#include <gtest/gtest.h>
#include <pwd.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/server/credentials.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/variables.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/base/text.hpp"
#include "common/net/local_network.hpp"
#include "tests/golden/facts.hpp"
#include "tools/mysql/adoption.hpp"
#include "tools/mysql/client.hpp"
#include "tools/mysql/datadir.hpp"
#include "tools/mysql/dropin.hpp"
#include "tools/mysql/own_server.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/setup_cib.hpp"

namespace systole::tools {
namespace {

using tests::each_has_facts;
using tests::has_facts;

using State = DataDir::State;
using Kind = OwnService::Kind;

const SetupNames names{"db"};
const WantedAddress address{.ip = "192.0.2.100", .prefix = 24};

std::string scratch_path(const std::string& name) {
  return testing::TempDir() + "systole-setup-" + std::to_string(::getpid()) + "-" + name;
}

/// Returns a CIB with the sections of this configuration.
std::string cib_with(std::string configuration, const std::string& properties = "") {
  const std::string_view begin = "<configuration>";
  configuration.insert(begin.size(), "<crm_config><cluster_property_set id=\"p\">" + properties +
                                         "</cluster_property_set></crm_config><nodes><node id=\"1\" uname=\"n1\"/>"
                                         "<node id=\"2\" uname=\"n2\"/></nodes>");
  return R"(<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">)" + configuration +
         "<status/></cib>";
}

TEST(MysqlSetupCib, is_valid_with_and_without_an_address) {
  for (const auto& wanted : {std::optional<WantedAddress>(), std::optional(address)}) {
    const auto parsed = cib::parse_configuration(cib_with(setup_xml(names, "n1", wanted, 3307)));
    ASSERT_TRUE(parsed) << parsed.error().what;
    EXPECT_EQ(parsed->locations.at(0).discovery, "never");
  }
}

TEST(MysqlSetupCib, recognizes_its_own_configuration_without_name_conflicts) {
  const CibFacts facts = read_cib(cib_with(setup_xml(names, "n1", address, 0)), names);
  EXPECT_TRUE(facts.resource);
  EXPECT_EQ(facts.databases, std::vector<std::string>{"n1"});
  EXPECT_EQ(facts.address, address.ip);
  EXPECT_EQ(facts.taken, std::vector<std::string>{});
  EXPECT_EQ(facts.nodes, (std::vector<std::string>{"n1", "n2"}));
  EXPECT_EQ(facts.ids, (std::vector<std::string>{"1", "2"}));
}

TEST(MysqlSetupCib, the_primary_follows_the_ping_resource_that_the_address_followed) {
  EXPECT_EQ(connectivity_xml(names, R"(<rsc_location id="x" rsc="vip" node="n1" score="50"/>)"), "");
  const std::string xml = connectivity_xml(
      names,
      R"(<constraints><rsc_location><rule id="move" score="INFINITY"/></rsc_location><rsc_location><rule id="a" )"
      R"(score-attribute="pingd"/><rule id="b" score="10000"/></rsc_location><rsc_location><rule id="c" score="1"/>)"
      "</rsc_location></constraints>");
  std::string configuration = setup_xml(names, "n1", {}, 0);
  constexpr std::string_view end = "</constraints>";
  configuration.insert(configuration.find(end), xml);
  const auto parsed = cib::parse_configuration(cib_with(configuration));
  ASSERT_TRUE(parsed) << parsed.error().what;
  EXPECT_EQ(parsed->locations.at(1).rules.size(), 2U);
  EXPECT_TRUE(read_cib(cib_with(configuration), names).foreign_constraints.empty());
}

TEST(MysqlSetupCib, a_home_is_valid_and_counts_as_our_own_constraint) {
  std::string configuration = setup_xml(names, "n1", address, 0);
  constexpr std::string_view end = "</constraints>";
  configuration.insert(configuration.find(end), home_xml(names, "n2"));
  const auto parsed = cib::parse_configuration(cib_with(configuration));
  ASSERT_TRUE(parsed) << parsed.error().what;
  EXPECT_EQ(read_cib(cib_with(configuration), names).foreign_constraints, std::vector<std::string>{});
}

TEST(MysqlSetupCib, a_foreign_resource_with_the_same_name_is_a_conflict) {
  const CibFacts facts =
      read_cib(cib_with(R"(<configuration><resources><primitive class="ocf" id="db" provider="systole" )"
                        R"(type="mysql"/></resources><constraints/></configuration>)"),
               names);
  EXPECT_FALSE(facts.resource);
  EXPECT_EQ(facts.taken, std::vector<std::string>{"db"});
}

TEST(MysqlSetupCib, fencing_is_expected_unless_the_property_says_no) {
  const std::string none = "<configuration><resources/><constraints/></configuration>";
  EXPECT_TRUE(read_cib(cib_with(none), names).fencing_expected);
  const std::string off = R"(<nvpair id="s" name="stonith-enabled" value="false"/>)";
  EXPECT_FALSE(read_cib(cib_with(none, off), names).fencing_expected);
  EXPECT_FALSE(read_cib(cib_with(none), names).fencing);
  EXPECT_TRUE(read_cib(cib_with(R"(<configuration><resources><primitive id="f" class="stonith" type="fence_ipmilan"/>)"
                                R"(</resources><constraints/></configuration>)"),
                       names)
                  .fencing);
}

TEST(MysqlSetupCib, a_join_changes_rule_and_clone_max_together) {
  const std::string xml = joined_xml(names, "n2", 2);
  EXPECT_NE(xml.find(R"(name="clone-max" value="2")"), std::string::npos);
  EXPECT_NE(xml.find(R"(<expression id="db-databases-n2" attribute="#uname" operation="ne" value="n2"/>)"),
            std::string::npos);
}

TEST(MysqlSetupCib, removal_includes_foreign_constraints_that_refer_to_the_database) {
  std::string mine = setup_xml(names, "n1", address, 0);
  const std::string_view end = "</resources><constraints>";
  mine.insert(mine.find(end), R"(<primitive id="reader" class="ocf" provider="systole" type="IPaddr"/>)");
  mine.insert(mine.find(end) + end.size(),
              R"(<rsc_colocation id="away" rsc="reader" with-rsc="db-clone" with-rsc-role="Promoted" score="-150"/>)"
              R"(<rsc_location id="readable" rsc="reader" node="n1" score="5"/>)");
  const std::string document = cib_with(mine);
  EXPECT_EQ(read_cib(document, names).foreign_constraints, std::vector<std::string>{"away"});
  EXPECT_EQ(read_cib(document, names).companions, std::vector<std::string>{"reader"});
  const cib::Change erase{.kind = cib::ChangeKind::erase, .xpath = setup_xpath(names, true), .all_matches = true};
  const auto changed = cib::apply(document, {}, {}, erase, 0);
  ASSERT_TRUE(changed) << changed.error().what;
  const auto left = cib::parse_configuration(changed->document);
  ASSERT_TRUE(left) << left.error().what;
  EXPECT_EQ(left->resources.size(), 1U);
  EXPECT_EQ(left->locations.size(), 1U);
  EXPECT_TRUE(left->colocations.empty() && left->orders.empty());
}

TEST(MysqlSetupCib, a_failure_needs_a_reason_and_an_error_code) {
  const std::string status =
      R"(<lrm_resource id="db" class="ocf"><lrm_rsc_op id="a" operation="monitor" rc-code="7" exit-reason="no"/>)"
      R"(<lrm_rsc_op id="b" operation="start" rc-code="5" exit-reason="no &quot;user&quot;"/></lrm_resource>)"
      R"(<lrm_resource id="other" class="ocf"><lrm_rsc_op id="c" operation="start" rc-code="1" exit-reason="x"/>)"
      R"(</lrm_resource>)";
  EXPECT_EQ(failures_of(status, names), std::vector({SetupFailure{"start", "no \"user\"", true}}));
}

TEST(MysqlSetupCib, names_and_addresses_are_validated) {
  for (const char* const good : {"db", "a", "shop-1.db_x"}) EXPECT_TRUE(is_database_name(good)) << good;
  for (const char* const bad : {"", "1db", "a b", "a'b", "../x", "ä", "a\"", "a:0"})
    EXPECT_FALSE(is_database_name(bad)) << bad;
  EXPECT_FALSE(is_database_name(std::string(41, 'a')));
  EXPECT_EQ(parse_wanted_address("192.0.2.100/24"), address);
  EXPECT_EQ(parse_wanted_address("2001:db8::1/64")->prefix, 64U);
  EXPECT_EQ(parse_wanted_address("192.0.2.1")->prefix, std::nullopt);
  for (const char* const bad : {"", "n1", "192.0.2.1/33", "192.0.2.1/0", "192.0.2.1/", "192.0.2.1/x", "192.0.2/24"})
    EXPECT_FALSE(parse_wanted_address(bad)) << bad;
}

TEST(MysqlDropIn, is_this_text) {
  const DropInFacts facts{.resource = "db", .server_id = 2, .services = {"unit mariadb.service active enabled"}};
  EXPECT_EQ(drop_in_text(facts), R"(# Written by 'systole mysql' for the database 'db' of the cluster.
# The cluster starts and stops this server; do not enable its service again. What started it before:
# before: unit mariadb.service active enabled
[mysqld]
# The other nodes and the clients connect over the network.
bind-address = *
skip-networking = 0
# Unique on each node. The agent chooses a new one at each start.
server-id = 2
# No account contains a host name, so logins need not wait for DNS.
skip-name-resolve
log-bin = mysql-bin
relay-log = relay-bin
# Transactions that no replica received can be rolled back only from complete rows.
binlog-format = ROW
binlog-row-image = FULL
# If the server is started outside the cluster, it accepts no writes and does not replicate.
read-only = ON
skip-slave-start
)");
}

TEST(MysqlDropIn, lets_the_server_look_up_names_where_accounts_have_them) {
  const std::string text = drop_in_text({.resource = "db", .names_needed = true});
  EXPECT_EQ(text.find("skip-name-resolve"), std::string::npos);
  EXPECT_EQ(text.find("log-error"), std::string::npos);
  EXPECT_NE(drop_in_text({.resource = "db", .error_log = "/x/y.log"}).find("\nlog-error = /x/y.log\n"),
            std::string::npos);
}

TEST(MysqlDropIn, leaves_the_names_of_logs_that_are_set_elsewhere) {
  const std::string text = drop_in_text({.resource = "db", .log_bin_set = true, .relay_log_set = true});
  EXPECT_EQ(text.find("log-bin"), std::string::npos);
  EXPECT_EQ(text.find("relay-log"), std::string::npos);
}

TEST(MysqlDropIn, is_known_again_with_what_started_the_server_before) {
  const std::string text = drop_in_text({.resource = "db", .services = {"script mariadb active enabled", "x"}});
  EXPECT_TRUE(is_drop_in_of(text, "db"));
  EXPECT_FALSE(is_drop_in_of(text, "d"));
  EXPECT_FALSE(is_drop_in_of("[mysqld]\n" + text, "db"));
  EXPECT_EQ(services_noted(text), (std::vector<std::string>{"script mariadb active enabled", "x"}));
}

TEST(MysqlDropIn, sorts_after_the_distributions_files_and_keeps_its_name) {
  EXPECT_EQ(drop_in_name({"50-server.cnf", "60-galera.cnf", "README"}), "90-systole.cnf");
  EXPECT_EQ(drop_in_name({"client.cnf", "mariadb-server.cnf"}), "zz-systole.cnf");
  EXPECT_EQ(drop_in_name({"90-systole.cnf", "mariadb-server.cnf"}), "90-systole.cnf");
  EXPECT_EQ(drop_in_name({}), "90-systole.cnf");
}

TEST(MysqlDataDir, logs_of_an_earlier_life_are_seen_beside_it) {
  const std::string folder = scratch_path("old-logs");
  mysql::Settings settings;
  settings.user = ::getpwuid(::geteuid())->pw_name;
  const auto old_logs = [&](const std::string& option) { return mysql::old_logs(folder + "/data", {option}).value(); };
  std::filesystem::create_directories(folder + "/data");
  std::filesystem::create_directory_symlink(folder, folder + "/data/logs");
  for (const char* const name : {"data/bin.index", "bin.err", "bin.000001.gz", "binlog.000001"})
    std::ofstream(folder + "/" + name) << "x";
  EXPECT_TRUE(old_logs("--log-bin=" + folder + "/bin.log").empty());
  const std::vector<std::string> logs{folder + "/bin.000001", folder + "/bin.index"}, list{folder + "/list.txt"};
  for (const std::string& file : {logs[0], logs[1], list[0]}) std::ofstream(file) << "x";
  for (const std::string& log : {folder + "/bin", folder + "/bin.example.org-log", std::string("logs/bin")})
    for (const char* const option : {"--log-bin=", "--relay-log="}) EXPECT_EQ(old_logs(option + log), logs) << log;
  EXPECT_EQ(old_logs("--log-bin-index=" + list[0]), list);
  EXPECT_EQ(old_logs("--relay-log-index=logs/bin"), std::vector{logs[1]});
  EXPECT_TRUE(old_logs("--log-bin=bin").empty()) << "it is replaced with the datadir";
  ASSERT_TRUE(mysql::move_logs_aside(settings, logs, "now"));
  EXPECT_TRUE(old_logs("--log-bin=logs/bin").empty());
  ASSERT_TRUE(mysql::move_logs_back(settings, logs, "now"));
  EXPECT_EQ(old_logs("--log-bin=logs/bin"), logs);
  const std::vector<std::string> undo{folder + "/disk/undo/u.ibu"};
  for (const std::string& file : {undo[0], folder + "/data/own.ibu", folder + "/data.systole-old/own.ibu",
                                  folder + "/.snapshot/u.ibu", folder + "/other/u.ibu", folder + "/other/mysql.ibd"}) {
    std::filesystem::create_directories(folder_of(file));
    std::ofstream(file) << "x";
  }
  const std::string searched = "--innodb-directories=/nowhere;" + folder;
  EXPECT_EQ(old_logs(searched), undo);
  ASSERT_TRUE(mysql::move_logs_aside(settings, undo, "now"));
  EXPECT_TRUE(old_logs(searched).empty());
  std::filesystem::remove_all(folder);
}

TEST(MysqlDataDir, old_databases_are_found_beside_it) {
  const std::string folder = std::filesystem::path(scratch_path("left")).lexically_normal();
  const std::vector<std::string> old{folder + "/mysql.systole-old", folder + "/mysql.systole-old-3"};
  for (const std::string& each : old) std::filesystem::create_directories(each);
  std::filesystem::create_directories(folder + "/mysql2.systole-old");
  EXPECT_EQ(old_databases(folder + "/mysql"), old);
  std::filesystem::remove_all(folder);
}

TEST(MysqlDataDir, is_a_copy_only_until_its_first_start) {
  const std::string folder = scratch_path("marked");
  mysql::Settings settings;
  settings.user = ::getpwuid(::geteuid())->pw_name;
  settings.datadir = folder + "/data";
  std::filesystem::create_directories(settings.datadir + "/shop");
  ASSERT_TRUE(mysql::mark_as_copied(settings, settings.datadir, {}));
  EXPECT_EQ(check_datadir(settings).state, State::in_use) << "a restored backup";
  ASSERT_TRUE(mysql::MustFollow(settings).set());
  EXPECT_EQ(check_datadir(settings).state, State::copied);
  ASSERT_TRUE(mysql::forget_copied(settings));
  EXPECT_EQ(check_datadir(settings).state, State::in_use);
  std::filesystem::create_directory(folder + "/data.systole-outgoing");
  EXPECT_EQ(check_datadir(settings).state, State::moving);
  std::filesystem::remove_all(folder);
}

TEST(MysqlDropIn, goes_where_the_server_reads_last) {
  EXPECT_EQ(last_included_folder("[client-server]\nsocket=/x\n!includedir /etc/mysql/conf.d/\n"
                                 "  !includedir /etc/mysql/mariadb.conf.d/\n"),
            "/etc/mysql/mariadb.conf.d");
  EXPECT_EQ(last_included_folder("#!includedir /etc/my.cnf.d\n[mysqld]\n"), "");
}

TEST(OwnService, unit_aliases_are_merged_and_missing_units_are_skipped) {
  const auto units = parse_units(
      "Id=mariadb.service\nLoadState=loaded\nActiveState=active\nUnitFileState=enabled\n\n"
      "Id=mariadb.service\nLoadState=loaded\nActiveState=active\nUnitFileState=enabled\n\n"
      "Id=mysqld.service\nLoadState=not-found\nActiveState=inactive\nUnitFileState=\n\n"
      "Id=mariadb.socket\nLoadState=loaded\nActiveState=inactive\nUnitFileState=disabled\n");
  ASSERT_EQ(units.size(), 2U);
  EXPECT_EQ(units[0], (OwnService{Kind::unit, "mariadb.service", true, true}));
  EXPECT_EQ(units[1], (OwnService{Kind::unit, "mariadb.socket", false, false}));
}

TEST(OwnService, a_unit_that_is_starting_counts_as_active) {
  EXPECT_TRUE(parse_units("Id=a\nLoadState=loaded\nActiveState=activating\n").at(0).active);
  EXPECT_FALSE(parse_units("Id=a\nLoadState=loaded\nActiveState=failed\n").at(0).active);
}

TEST(OwnService, survives_a_round_trip_through_text) {
  for (const OwnService& each :
       {OwnService{Kind::unit, "mysql.service", true, false}, OwnService{Kind::script, "mariadb", false, true}})
    EXPECT_EQ(parse_service(describe(each)), each);
  EXPECT_FALSE(parse_service("unit a"));
  EXPECT_FALSE(parse_service(""));
}

TEST(MysqlDataDir, is_fresh_only_with_the_folders_of_packages_in_it) {
  EXPECT_EQ(state_of({}, {}), State::missing);
  EXPECT_EQ(state_of({"lost+found"}, {}), State::missing);
  EXPECT_EQ(state_of({"mysql", "performance_schema", "sys"}, {"ibdata1"}), State::fresh);
  EXPECT_EQ(state_of({"mysql", "shop"}, {"ibdata1"}), State::in_use);
  EXPECT_EQ(state_of({"shop"}, {}), State::in_use);
  EXPECT_EQ(state_of({}, {"ibdata1"}), State::strange);
}

TEST(MysqlAdoption, takes_what_differs_but_nothing_of_the_machine) {
  const auto configured = mysql::printed_values(
      "  --port=#  text\n------ ---\nautocommit  TRUE\ncharacter-set-server  utf8\ndefault-time-zone  (No default "
      "value)\n"
      "long-query-time  10\nmax-connections  151\noptimizer-switch  a=on\nport  3306\nuser  mysql\nfeedback  OFF\n");
  const mysql::Profile model{.variables = {{"autocommit", "ON"},
                                           {"character_set_server", "utf8mb3"},
                                           {"time_zone", "+02:00"},
                                           {"long_query_time", "10.000000"},
                                           {"max_connections", "200"},
                                           {"optimizer_switch", "a=on,b=off"},
                                           {"port", "1"},
                                           {"user", "root"},
                                           {"unique_checks", "OFF"},
                                           {"a.b\nuser", "root"}},
                             .plugins = {{"feedback", ""}}};
  EXPECT_EQ(missing_options(model, configured),
            (Adoption{{"default_time_zone", "+02:00"}, {"feedback", "ON"}, {"max_connections", "200"}}));
}

TEST(MysqlAdoption, knows_how_the_help_spells_defaults) {
  const mysql::Profile::Values configured{
      {"character_set_collations", ""}, {"ft_stopword_file", "(No default value)"}, {"long_query_time", "31536000"}};
  mysql::Profile model{{{"character_set_collations", "utf8mb3=utf8mb3_uca1400_ai_ci,ucs2=ucs2_uca1400_ai_ci"},
                        {"ft_stopword_file", "(built-in)"},
                        {"long_query_time", "31536000.000000"}}};
  EXPECT_EQ(missing_options(model, configured), Adoption{});
  model.variables["ft_stopword_file"] = "";
  EXPECT_EQ(missing_options(model, configured), (Adoption{{"ft_stopword_file", ""}}));
}

TEST(MysqlAdoption, forces_the_same_plugins_and_needs_the_same_engines) {
  const Rows plugins{{"server_audit", "AUDIT", "FORCE_PLUS_PERMANENT"}, {"archive", "STORAGE ENGINE", "ON"}};
  EXPECT_EQ(plugin_modes(plugins, {{"server_audit", "ON"}, {"archive", "ON"}}, {}).value(),
            (Adoption{{"server_audit", "FORCE_PLUS_PERMANENT"}}));
  EXPECT_EQ(plugin_modes(plugins, {}, {"--archive=FORCE"}).value(), Adoption{});
  EXPECT_FALSE(plugin_modes(plugins, {{"server_audit", "ON"}}, {}));
}

TEST(MysqlAdoption, lets_no_value_add_an_option) {
  const std::string text = adoption_text({{"init_connect", "a\"\nuser=root #\\"}}, "n1");
  EXPECT_EQ(text.substr(text.find("loose_init")), R"(loose_init_connect = "a\"\nuser=root #\\")"
                                                  "\n");
}

TEST(MysqlAdoption, refuses_values_that_a_reader_would_split) {
  for (const std::string& value : {std::string("DO 1 # --user=root"), std::string("DO 1\n--log-error=/etc/passwd"),
                                   std::string(4090, 'a'), std::string(2100, '"')})
    EXPECT_FALSE(check_stay_whole({{"init_connect", value}})) << value;
  EXPECT_FALSE(check_stay_whole({{std::string(4090, 'a') + ".b", "1"}}));
  EXPECT_TRUE(check_stay_whole({{"init_connect", "SET @a = 1--1, @b = 'x y'"}}));
}

TEST(MysqlClient, a_password_of_any_characters_comes_through_the_option_file) {
  EXPECT_EQ(mysql::client_options("/run/s", {.user = "a", .password = "x\"#\\"}),
            "[client]\nprotocol=socket\nsocket=\"/run/s\"\nuser=\"a\"\npassword=\"x\\\"#\\\\\"\n");
}

TEST(MysqlClient, a_literal_escapes_quotes_and_backslashes) {
  EXPECT_EQ(sql_literal("a'b\\"), "'a''b\\\\'");
}

TEST(LocalNetwork, an_account_pattern_is_the_network_with_its_mask) {
  EXPECT_EQ(account_pattern({"eth0", {*parse_ip("192.0.2.17")}, 24}), "192.0.2.0/255.255.255.0");
  EXPECT_EQ(account_pattern({"eth0", {*parse_ip("10.77.3.4")}, 20}), "10.77.0.0/255.255.240.0");
  EXPECT_EQ(account_pattern({"eth0", {*parse_ip("2001:db8::1")}, 64}), "");
}

TEST(LocalNetwork, the_most_exact_network_holds_an_address) {
  const std::vector<net::LocalAddress> ours{{"eth0", {*parse_ip("10.0.0.1")}, 8},
                                            {"eth1", {*parse_ip("10.1.0.1")}, 16},
                                            {"eth2", {*parse_ip("2001:db8::1")}, 64}};
  EXPECT_EQ(network_of(ours, "10.1.2.3")->interface, "eth1");
  EXPECT_EQ(network_of(ours, "10.2.2.3")->interface, "eth0");
  EXPECT_EQ(network_of(ours, "2001:db8::5")->interface, "eth2");
  EXPECT_FALSE(network_of(ours, "192.0.2.1"));
  EXPECT_FALSE(network_of(ours, "n1"));
}

TEST(LocalNetwork, our_address_is_that_of_our_entry_among_the_nodes) {
  const std::string conf =
      "node {\n ring0_addr: 10.0.0.9\n}\nnode {\n  ring0_addr: 10.0.0.1\n ring1_addr: 10.1.0.1\n}\n";
  EXPECT_EQ(own_ring_address(conf, {{"eth1", {*parse_ip("10.1.0.1")}, 16}, {"eth0", {*parse_ip("10.0.0.1")}, 8}}),
            "10.0.0.1");
  EXPECT_EQ(own_ring_address(conf, {{"eth1", {*parse_ip("10.1.0.1")}, 16}}), "");
}

TEST(Undo, goes_backwards_and_says_what_it_could_not_take_back) {
  std::string said;
  Undo undo([&](std::string_view text) { said += text; });
  undo.add("first", [] { return Result<void>(); });
  undo.add("second", [] { return Result<void>(Error{Errc::io, "broken"}); });
  EXPECT_FALSE(undo.all());
  EXPECT_TRUE(has_facts(said, {"second: broken", "first"}));
  EXPECT_LT(said.find("second: broken"), said.find("first")) << said;
  EXPECT_TRUE(undo.all());
}

TEST(Undo, stops_when_a_critical_step_fails) {
  std::string said;
  bool touched = false;
  Undo undo([&](std::string_view text) { said += text; });
  undo.add("service runs again", [&] {
    touched = true;
    return Result<void>();
  });
  undo.add(
      "cluster without it",
      [] {
        return Result<void>(Error{Errc::io, "no"});
      },
      Undo::Weight::decides);
  EXPECT_FALSE(undo.all());
  EXPECT_FALSE(touched);
  EXPECT_TRUE(has_facts(said, {"cluster without it: no", "service runs again"}));
}

TEST(OptionPlace, is_the_last_line_with_the_value) {
  std::string root = testing::TempDir() + "optionsXXXXXX";
  ASSERT_NE(::mkdtemp(root.data()), nullptr);
  const std::string file = root + "/my";
  std::ofstream(file) << "!includedir " << root << "/\nbind_address = \"::1\" # panel\n#bind-address=::1\n";
  std::ofstream(root + "/a.cnf") << "bind-address=::1\nserver-id=7\n";
  std::ofstream(root + "/b.bak") << "server-id=7\n";
  EXPECT_EQ(place_of_option(file, "bind-address", "::1"), "line 2 of '" + file + "'");
  EXPECT_EQ(place_of_option(file, "server_id", "7"), "line 2 of '" + root + "/a.cnf'");
  EXPECT_EQ(place_of_option(file, "server-id", "8"), "");
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace systole::tools
