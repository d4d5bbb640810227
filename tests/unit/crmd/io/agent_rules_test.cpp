// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the rules of agent calls that need no process: exit codes, names and classes of agents, and limited output.
#include "crmd/io/agent_rules.hpp"

#include <gtest/gtest.h>
#include "common/base/limits.hpp"

namespace systole::io {
namespace {

int exited(int code) {
  return code << 8;
}

executor::RunAgent call_of(const char* standard, const std::string& type) {
  executor::RunAgent run;
  run.standard = standard;
  run.type = type;
  run.action = "monitor";
  return run;
}

TEST(AgentRules, ocf_codes_beyond_the_known_ones_are_errors) {
  for (const int code : {0, 1, 7, 8, 9, 190, 191}) EXPECT_EQ(judge_ending("ocf", "monitor", {exited(code)}).rc, code);
  for (const int code : {10, 77, 127, 255}) EXPECT_EQ(judge_ending("ocf", "monitor", {exited(code)}).rc, 1);
}

TEST(AgentRules, init_scripts_have_codes_of_their_own) {
  const int status[][2] = {{0, 0}, {1, 7}, {2, 7}, {3, 7}, {4, 1}, {150, 5}, {151, 4}, {99, 1}};
  for (const auto& [code, rc] : status) EXPECT_EQ(judge_ending("lsb", "status", {exited(code)}).rc, rc) << code;
  EXPECT_EQ(judge_ending("lsb", "stop", {exited(5)}).rc, 5);
  EXPECT_EQ(judge_ending("lsb", "stop", {exited(9)}).rc, 1);
}

TEST(AgentRules, the_status_of_heartbeats_scripts_is_what_they_print) {
  const auto rc = [](std::string_view output, int code) {
    return judge_ending("heartbeat", "monitor", {exited(code), output}).rc;
  };
  EXPECT_EQ(rc("INFO:  Running OK", 1), 0);
  EXPECT_EQ(rc("drbd is running", 3), 0);
  EXPECT_EQ(rc("OK", 0), 0);
  EXPECT_EQ(rc("apache2 is NOT  running.", 0), 7);
  EXPECT_EQ(rc("nginx is not currently running", 0), 7);
  EXPECT_EQ(rc("running, but not well", 0), 0);
  EXPECT_EQ(rc("stopped", 0), 7);
  EXPECT_EQ(rc("", 0), 7);
  EXPECT_EQ(rc("", 127), 1) << "a program that it needs is missing";
  EXPECT_EQ(judge_ending("heartbeat", "stop", {exited(0), "not running"}).rc, 0);
  EXPECT_EQ(judge_ending("heartbeat", "start", {exited(5), "running"}).rc, 1);
}

TEST(AgentRules, an_exit_reason_has_no_control_characters) {
  EXPECT_EQ(exit_reason_of("ocf-exit-reason:a\rb\033[2Jc\xc2\x9b\n"), "a b [2Jc  ") << "it is shown in terminals";
}

TEST(AgentRules, the_exit_reason_is_truncated_at_a_character_boundary) {
  EXPECT_EQ(exit_reason_of("no reason here\n"), "");
  EXPECT_EQ(exit_reason_of("ocf-exit-reason:a\nocf-exit-reason:b\nmore\n"), "b");
  const std::string umlauts = "ocf-exit-reason:x" + std::string(64, '\xc3').append("") + "";
  EXPECT_LE(exit_reason_of(umlauts).size(), limits::exit_reason_bytes_max);
  std::string text = "ocf-exit-reason:";
  for (std::size_t i = 0; i < limits::exit_reason_bytes_max; ++i) text += "\xc3\xa4";
  EXPECT_EQ(exit_reason_of(text).size(), limits::exit_reason_bytes_max);
  text.insert(text.find('\xc3'), "x");
  EXPECT_EQ(exit_reason_of(text).size(), limits::exit_reason_bytes_max - 1) << "half a character is left";
}

TEST(AgentRules, a_path_as_agent_name_counts_as_not_installed) {
  AgentSettings settings;
  settings.ocf_root = "/";
  settings.init_folder = "/etc";
  settings.unit_program = "/bin/true";
  const auto ends = [&](const char* standard, const char* provider, const std::string& type) {
    executor::RunAgent run = call_of(standard, type);
    run.provider = provider;
    const auto prepared = prepare_call(settings, run, nullptr);
    const auto* const outcome = std::get_if<executor::Outcome>(&prepared);
    return outcome != nullptr && outcome->status == cib::OpStatus::not_installed;
  };
  EXPECT_TRUE(ends("ocf", "..", "evil"));
  EXPECT_TRUE(ends("ocf", "../../bin", "sh"));
  EXPECT_TRUE(ends("ocf", "test", "../../bin/sh"));
  EXPECT_TRUE(ends("ocf", "test", std::string(300, 'x')));
  EXPECT_TRUE(ends("lsb", "", "../../bin/sh"));
  EXPECT_TRUE(ends("systemd", "", "../x"));
  EXPECT_EQ(with_real_class(settings, call_of("service", "../bin/sh")).standard, "systemd");
}

TEST(AgentRules, a_class_that_is_not_supported_says_so) {
  executor::RunAgent run;
  run.standard = "nagios";
  run.type = "check_ping";
  const auto prepared = prepare_call({}, run, nullptr);
  ASSERT_TRUE(std::holds_alternative<executor::Outcome>(prepared));
  EXPECT_EQ(std::get<executor::Outcome>(prepared).status, cib::OpStatus::not_installed);
  EXPECT_NE(std::get<executor::Outcome>(prepared).exit_reason.find("nagios"), std::string::npos);
}

TEST(AgentRules, a_unit_of_systemd_is_called_by_its_whole_name) {
  AgentSettings settings;
  settings.unit_program = "/bin/true";
  const auto prepared = prepare_call(settings, call_of("systemd", "mariadb"), nullptr);
  ASSERT_TRUE(std::holds_alternative<AgentCommand>(prepared));
  EXPECT_EQ(std::get<AgentCommand>(prepared).program, "/bin/true");
  EXPECT_EQ(std::get<AgentCommand>(prepared).arguments, (std::vector<std::string>{"monitor", "mariadb.service"}));
}

TEST(AgentRules, a_missing_unit_program_is_a_generic_error) {
  const auto prepared = prepare_call({}, call_of("systemd", "mariadb"), nullptr);
  ASSERT_TRUE(std::holds_alternative<executor::Outcome>(prepared));
  EXPECT_EQ(std::get<executor::Outcome>(prepared).rc, 1);
  EXPECT_EQ(std::get<executor::Outcome>(prepared).status, cib::OpStatus::error);
}

TEST(AgentRules, class_service_prefers_an_init_script_to_a_unit) {
  AgentSettings settings;
  settings.init_folder = "/bin";
  EXPECT_EQ(with_real_class(settings, call_of("service", "sh")).standard, "lsb");
  EXPECT_EQ(with_real_class(settings, call_of("service", "no-such-script")).standard, "systemd");
  EXPECT_EQ(with_real_class(settings, call_of("ocf", "sh")).standard, "ocf");
}

TEST(AgentRules, maps_systemd_service_and_lsb_agents_to_their_units) {
  EXPECT_EQ(unit_behind("systemd::nginx"), "nginx.service");
  EXPECT_EQ(unit_behind("service::backup.timer"), "backup.timer");
  EXPECT_EQ(unit_behind("lsb::nfsd"), "nfsd.service");
  EXPECT_EQ(unit_behind("ocf:systole:mysql"), "");
  EXPECT_EQ(unit_behind("systemd::../x"), "");
  EXPECT_EQ(unit_behind(""), "");
}

TEST(AgentRules, units_report_ocf_codes_and_exit_reasons) {
  const auto outcome = judge_ending("systemd", "monitor", {exited(7), "", "ocf-exit-reason:nginx.service is failed\n"});
  EXPECT_EQ(outcome.rc, 7);
  EXPECT_EQ(outcome.exit_reason, "nginx.service is failed");
}

TEST(AgentRules, bounded_output_keeps_the_newest_bytes_and_counts_the_rest) {
  BoundedOutput output;
  for (int i = 0; i < 40; ++i) output.add(std::string(100'000, static_cast<char>('a' + i % 26)));
  EXPECT_LE(output.text().size(), 2 * limits::agent_output_bytes_max);
  EXPECT_GE(output.text().size(), limits::agent_output_bytes_max);
  EXPECT_EQ(output.text().size() + output.dropped(), 4'000'000u);
  EXPECT_EQ(output.text().back(), 'a' + 39 % 26);
}

TEST(Abilities, are_read_from_the_meta_data) {
  const std::string parameters =
      "<parameter\n name='disk' unique='1'/><parameter reloadable='1' name='level'></parameter>";
  EXPECT_FALSE(abilities_in(parameters + "<!-- <action name='reload-agent'/> -->").not_reloadable);
  const Abilities both = abilities_in(parameters + R"(<action name="watch"/><action name="reload-agent"/><action)");
  EXPECT_TRUE(both.can_watch);
  EXPECT_EQ(both.not_reloadable, std::vector<std::string>{"disk"});
}

}  // namespace
}  // namespace systole::io
