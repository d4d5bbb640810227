// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what a message says, and its form as a mail and as JSON.
#include "services/alerts/message.hpp"

#include "common/client/json.hpp"
#include "common/wire/request_event.hpp"
#include "services/control/commands.hpp"
#include "tests/unit/health/shop.hpp"

namespace systole::tools::test {
namespace {

using namespace alerts;
using namespace control;
using namespace health;
using wire::Happened;

constexpr std::int64_t at_ms = 1'797'649'924'000;

Message about_lost_node(Shop& shop) {
  return message_about(gather_status(shop.daemon).value(),
                       {{.at_ms = at_ms, .by = "n1", .what = Happened::lost, .node = "n2", .why = "silent for 1 s"}},
                       {});
}

TEST(Message, says_what_happened_and_how_it_is_now) {
  Shop shop;
  const Message message = about_lost_node(shop);
  EXPECT_EQ(message.subject, message.cluster + ": ALL IS WELL: n2 was lost");
  EXPECT_EQ(message.health, Health::well);
  EXPECT_TRUE(message.text.starts_with("Now\nAll is well.\n")) << message.text;
  EXPECT_NE(message.text.find("03:12:04  n1 lost contact with n2: silent for 1 s\n"), std::string::npos)
      << message.text;
}

TEST(Message, without_an_event_begins_with_the_verdict) {
  Shop shop;
  shop.daemon.status.nodes[NodeName{"n2"}].online = false;
  const Message message = message_about(gather_status(shop.daemon).value(), {}, {});
  EXPECT_EQ(message.health, Health::no_redundancy);
  EXPECT_NE(message.subject.find("REDUNDANCY"), std::string::npos) << message.subject;
  EXPECT_EQ(message.subject.find('\n'), std::string::npos);
}

TEST(Message, has_the_verdict_first_and_no_commands_of_people) {
  Shop shop;
  const std::vector<wire::ChronicleEntry> entries{
      {.at_ms = at_ms, .by = "n1", .what = Happened::lost, .node = "n2"},
      {.at_ms = at_ms + 99'000, .what = Happened::configured, .operation = "systole web enable", .why = "root did"}};
  EXPECT_EQ(message_about(shop.view(), entries, {}).subject, "shop: ALL IS WELL: n2 was lost");
  shop.cannot_start("n1", "vip", "no interface");
  StatusView view = shop.view();
  EXPECT_EQ(message_about(view, entries, {}).subject, "shop: OUT OF SERVICE: vip runs nowhere");
  view.findings = {};
  view.findings.add({.kind = Kind::stopped, .text = std::string(300, 'x')});
  EXPECT_EQ(message_about(view, entries, {}).subject.size(), 100U);
}

TEST(Message, names_the_last_attempt_of_a_request) {
  using enum wire::RequestEvent::Stage;
  Shop shop;
  std::vector<wire::ChronicleEntry> entries;
  for (const auto& [stage, words] : {std::pair(failed, "root could not restore db"), {done, "root restored db"}}) {
    for (const auto step : {running, stage}) {
      entries.push_back(wire::entry_of({step, "restore", stage == done ? "root@2" : "root@1"}, "n1", "db"));
      entries.back().at_ms = at_ms + std::ssize(entries) * 37'000;
    }
    const std::string subject = message_about(shop.view(), entries, {}).subject;
    EXPECT_NE(subject.find(words), std::string::npos) << subject;
  }
}

TEST(Message, names_a_new_incident_before_a_known_problem) {
  Shop shop;
  StatusView view = shop.view();
  view.findings.add({.kind = Kind::backup_damaged, .text = "a backup is damaged"});
  const std::vector<wire::ChronicleEntry> entries{{.at_ms = at_ms, .by = "n1", .what = Happened::lost, .node = "n2"}};
  const Informed known{.health = Health::problems, .topic = condition_of(view).topic};
  EXPECT_EQ(message_about(view, entries, {}).subject, "shop: PROBLEM: a backup is damaged");
  EXPECT_EQ(message_about(view, {}, known).subject, "shop: PROBLEM: a backup is damaged");
  EXPECT_EQ(message_about(view, entries, known).subject, "shop: PROBLEM: n2 was lost");
}

TEST(Message, about_a_long_night_is_short) {
  Shop shop;
  const auto failures = [&](std::int64_t apart_ms) {
    std::vector<wire::ChronicleEntry> entries{
        {.at_ms = at_ms - 136'000, .what = Happened::out_of_service, .resource = "db"},
        {.at_ms = at_ms - 100'000, .what = Happened::in_service, .resource = "db"}};
    for (int i = 0; i < 500; ++i)
      entries.push_back({.at_ms = at_ms + i * apart_ms,
                         .what = i % 2 == 0 ? Happened::failed : Happened::done,
                         .node = "n1",
                         .resource = "vip"});
    return message_about(gather_status(shop.daemon).value(), entries, {});
  };
  const Message one_story = failures(1000), many_stories = failures(60'000);
  for (const Message* const message : {&one_story, &many_stories}) {
    EXPECT_LE(std::ranges::count(message->text, '\n'), 60) << message->text;
    EXPECT_NE(message->text.find("36.0 s"), std::string::npos) << message->text;
    EXPECT_LE(message->subject.size(), 100U) << message->subject;
  }
  EXPECT_NE(one_story.text.find("[210 lines are left out"), std::string::npos) << one_story.text;
  EXPECT_NE(many_stories.text.find("earlier incidents are left out"), std::string::npos) << many_stories.text;
}

TEST(Message, as_a_mail_has_valid_headers) {
  const Message message{.cluster = "shop", .subject = "shop: Größe", .text = "Größe\n"};
  const std::string mail = mail_text(message, "systole@n1", "ann@example.org", at_ms / 1000);
  EXPECT_TRUE(
      mail.starts_with("From: systole@n1\nTo: ann@example.org\nSubject: =?UTF-8?B?c2hvcDogR3LDtsOfZQ==?=\n"
                       "Date: Sat, 19 Dec 2026 03:12:04 +0000\n"))
      << mail;
  EXPECT_TRUE(mail.ends_with("\n\nGröße\n"));
  const auto id_of = [](const std::string& text) { return between(text, "\nMessage-ID: <", "@n1>\n").value(); };
  EXPECT_NE(id_of(mail), id_of(mail_text({.cluster = "shop", .subject = "other", .text = ""}, "systole@n1",
                                         "ann@example.org", at_ms / 1000)));
}

TEST(Message, of_any_length_has_short_header_lines) {
  std::string subject;
  for (int i = 0; i < 200; ++i) subject += "ü";
  const std::string mail = mail_text({.cluster = {}, .subject = subject, .text = {}}, "a", "b", 0);
  for (std::size_t begin = 0; begin < mail.size();) {
    const std::size_t end = mail.find('\n', begin);
    EXPECT_LE(end - begin, 85U);
    begin = end + 1;
  }
}

TEST(Message, as_json_has_what_chat_programs_show) {
  Shop shop;
  const std::string json = webhook_json(about_lost_node(shop));
  EXPECT_NE(json.find(R"("text":")"), std::string::npos) << json;
  EXPECT_NE(json.find(R"("health":"well")"), std::string::npos) << json;
  EXPECT_EQ(json.find('\n'), json.size() - 1);
}

TEST(Webhooks, of_slack_and_teams_get_their_own_formats) {
  const Message message{.cluster = "shop", .subject = "lost", .text = "<!channel>\n  two\n", .health = Health::well};
  EXPECT_EQ(Json::parse(webhook_json(message, "hooks.slack.com"))["text"], "*lost*\n```&lt;!channel&gt;\n  two\n```");
  Json card = Json::parse(webhook_json(message, "prod-1.westeurope.logic.azure.com"))["attachments"][0]["content"];
  EXPECT_EQ(card["type"], "AdaptiveCard");
  EXPECT_EQ(card["body"][2]["text"], "two");
}

}  // namespace
}  // namespace systole::tools::test
