// SPDX-License-Identifier: GPL-2.0-or-later
// Tests `systole alert` without a daemon, and how its alerts are read.
#include <gtest/gtest.h>

#include "cib/xml/alerts.hpp"
#include "services/control/commands.hpp"
#include "tests/unit/health/shop.hpp"
#include "tools/cluster/alert_and_web.hpp"

namespace systole::tools::test {
namespace {

using namespace control;
std::string listed(Shop& shop) {
  shop.context.out.clear();
  EXPECT_EQ(list_recipients(shop.context), 0);
  return shop.context.out;
}

TEST(AlertCommands, add_and_remove_recipients) {
  Shop shop;
  EXPECT_TRUE(listed(shop).starts_with("No recipient"));
  EXPECT_EQ(remove_recipient(shop.context, "ann@example.org"), exit_code::no_such);
  EXPECT_EQ(add_recipient(shop.context, {"ann@example.org", "smtp://mail:25", "db@example.org"}), 0);
  EXPECT_EQ(add_recipient(shop.context, {"https://chat.example.org/hook?a=1&b=2", "", ""}), 0);
  EXPECT_EQ(add_recipient(shop.context, {"ann@example.org", "smtp://other:25", ""}), 0) << "again, with another server";
  EXPECT_EQ(listed(shop), "ann@example.org\nhttps://chat.example.org/hook?a=1&b=2\n");
  EXPECT_EQ(remove_recipient(shop.context, "ann@example.org"), 0);
  EXPECT_EQ(remove_recipient(shop.context, "https://chat.example.org/hook?a=1&b=2"), 0);
  EXPECT_TRUE(listed(shop).starts_with("No recipient"));
  EXPECT_EQ(shop.daemon.document.find("<alert "), std::string::npos) << "crmd would run systole-alerts for nothing";
}

TEST(AlertCommands, refuse_what_is_not_a_recipient) {
  Shop shop;
  EXPECT_EQ(add_recipient(shop.context, {"ann", "", ""}), exit_code::usage);
  EXPECT_TRUE(listed(shop).starts_with("No recipient"));
}

TEST(Alerts, inherit_the_settings_of_the_alert) {
  const auto alerts = cib::parse_alerts(R"(<alerts><alert id="a" path="/bin/a">
    <instance_attributes id="i"><nvpair id="i1" name="x" value="1"/><nvpair id="i2" name="y" value="1"/></instance_attributes>
    <select><select_nodes/></select>
    <recipient id="r" value="v"><instance_attributes id="j"><nvpair id="j1" name="x" value="2"/></instance_attributes>
    </recipient></alert><alert id="b" path="/bin/b"/></alerts>)");
  ASSERT_TRUE(alerts);
  ASSERT_EQ(alerts->size(), 2U);
  const cib::Alert& first = alerts->front();
  EXPECT_EQ(first.recipients.at(0).instance, (cib::Pairs{{"x", "2"}, {"y", "1"}}));
  EXPECT_TRUE(first.nodes);
  EXPECT_FALSE(first.resources);
  EXPECT_EQ(alerts->back().recipients.size(), 1U) << "it is called without a recipient";
  EXPECT_FALSE(cib::parse_alerts("<alerts>"));
}

TEST(AlertCommands, keep_the_secret_of_a_webhook_out_of_its_id) {
  Shop shop;
  for (const char* const url : {"https://ann:secret@chat:8443/secret", "https://chat/secret2"})
    EXPECT_EQ(add_recipient(shop.context, {url, "", ""}), 0);
  const auto recipients = configured_alerts(shop.daemon).value().at(0).recipients;
  EXPECT_EQ(recipients.at(0).id, "notify-chat");
  EXPECT_EQ(recipients.at(1).id, "notify-chat-2");
}

}  // namespace
}  // namespace systole::tools::test
