// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the environment of alert agents that were written for Pacemaker.
#include "services/alerts/programs.hpp"

#include <gtest/gtest.h>

namespace systole::tools {
namespace {

using namespace alerts;
using wire::Happened;

constexpr std::int64_t at_ms = 1'797'649'924'321;

const cib::Recipient recipient{.id = "r", .value = "/var/log/alerts", .instance = {{"debug", "yes"}}, .meta = {}};
const cib::Alert alert{.id = "a", .path = "/bin/a", .recipients = {recipient}};

std::string value(const Occasion& occasion, const std::string& name, const cib::Recipient& to = recipient) {
  const auto environment = alert_environment(occasion, alert, to);
  if (!environment) return "no call";
  const auto found = environment->find(name);
  return found == environment->end() ? "not set" : found->second;
}

TEST(AlertPrograms, learn_which_node_was_lost) {
  const Occasion lost{.entry = {.at_ms = at_ms, .what = Happened::lost, .node = "n2"}, .node_id = 2, .sequence = 7};
  EXPECT_EQ(value(lost, "CRM_alert_kind"), "node");
  EXPECT_EQ(value(lost, "CRM_alert_node"), "n2");
  EXPECT_EQ(value(lost, "CRM_alert_nodeid"), "2");
  EXPECT_EQ(value(lost, "CRM_alert_desc"), "lost");
  EXPECT_EQ(value(lost, "CRM_notify_desc"), "lost");
  EXPECT_EQ(value(lost, "CRM_alert_node_sequence"), "7");
  EXPECT_EQ(value(lost, "CRM_alert_recipient"), "/var/log/alerts");
  EXPECT_EQ(value(lost, "debug"), "yes");
}

TEST(AlertPrograms, learn_how_an_operation_ended) {
  const Occasion failed{.entry = {.at_ms = at_ms,
                                  .what = Happened::failed,
                                  .node = "n1",
                                  .resource = "db",
                                  .operation = "monitor",
                                  .rc = 7,
                                  .interval_ms = 10'000}};
  EXPECT_EQ(value(failed, "CRM_alert_kind"), "resource");
  EXPECT_EQ(value(failed, "CRM_alert_task"), "monitor");
  EXPECT_EQ(value(failed, "CRM_alert_interval"), "10000");
  EXPECT_EQ(value(failed, "CRM_alert_desc"), "not running");
  EXPECT_EQ(value(failed, "CRM_alert_rc"), "7");
}

TEST(AlertPrograms, get_the_time_in_the_configured_form) {
  const Occasion lost{.entry = {.at_ms = at_ms, .what = Happened::lost, .node = "n2"}};
  const auto in_form = [&](const std::string& form) {
    cib::Recipient with_form = recipient;
    with_form.meta["timestamp-format"] = form;
    return value(lost, "CRM_alert_timestamp", with_form);
  };
  EXPECT_EQ(in_form("%S.%06N"), "04.321000");
  EXPECT_EQ(in_form("%S.%3N|%%|%N"), "04.321|%|321000000");
  EXPECT_EQ(in_form("%"), "%");
}

TEST(AlertPrograms, are_not_called_for_what_they_did_not_select) {
  const Occasion lost{.entry = {.at_ms = at_ms, .what = Happened::lost, .node = "n2"}};
  cib::Alert others = alert;
  others.nodes = false;
  EXPECT_FALSE(alert_environment(lost, others, recipient));
  EXPECT_EQ(value({.entry = {.what = Happened::leads, .node = "n2"}}, "CRM_alert_kind"), "no call");
}

}  // namespace
}  // namespace systole::tools
