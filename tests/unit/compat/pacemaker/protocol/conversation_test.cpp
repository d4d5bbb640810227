// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how the requests of Pacemaker's tools become requests to crmd, and its replies become theirs.
#include "compat/pacemaker/protocol/conversation.hpp"

#include <gtest/gtest.h>

#include "common/base/exit_codes.hpp"
#include "tests/golden/facts.hpp"

namespace systole::pacemaker {
namespace {

using tests::has_facts;
namespace ipc = wire::ipc;

Message message(std::string xml) {
  return {.id = 5, .wants_reply = true, .xml = std::move(xml)};
}

ipc::Reply reply(int code, std::string text = {}) {
  return {code, std::move(text), {}, {}};
}

/// Returns what the client gets. The last effect must be that.
Say said(const Effects& effects) {
  if (effects.empty() || !std::holds_alternative<Say>(effects.back())) {
    ADD_FAILURE() << "nothing is said";
    return {};
  }
  return std::get<Say>(effects.back());
}

template <class Request>
Request asked(const Effects& effects) {
  if (effects.empty() || !std::holds_alternative<Ask>(effects.back())) {
    ADD_FAILURE() << "nothing is asked";
    return {};
  }
  return std::get<Request>(std::get<Ask>(effects.back()).request);
}

TEST(PacemakerCib, change_is_passed_on_and_its_refusal_has_pacemakers_number) {
  const auto cib = converse(Service::cib, "c1");
  const auto change = asked<ipc::ChangeCib>(cib->received(message(
      R"(<cib_command cib_op="cib_modify" cib_callid="3" cib_callopt="4104" cib_section="resources"><cib_calldata>)"
      R"(<primitive id="a"/></cib_calldata></cib_command>)")));
  EXPECT_EQ(change.request.kind, cib::ChangeKind::modify);
  EXPECT_EQ(change.request.scope, "resources");
  EXPECT_TRUE(change.request.allow_create);
  EXPECT_FALSE(change.request.dry_run);
  EXPECT_TRUE(has_facts(change.request.xml, {R"(<primitive id="a"/>)"}));
  const Say answer = said(cib->replied(reply(exit_code::old_version)));
  EXPECT_EQ(answer.request, 5);
  EXPECT_TRUE(has_facts(answer.xml, {R"(cib_callid="3")", R"(cib_rc="-205")"}));
}

TEST(PacemakerCib, read_only_socket_changes_nothing) {
  const auto cib = converse(Service::cib_for_reading, "c1");
  EXPECT_TRUE(
      has_facts(said(cib->received(message(R"(<c cib_op="cib_erase" cib_callopt="4096"/>)"))).xml, {R"(cib_rc="-1")"}));
}

TEST(PacemakerCib, unknown_operation_gets_an_answer) {
  const auto cib = converse(Service::cib, "c1");
  EXPECT_TRUE(has_facts(said(cib->received(message(R"(<c cib_op="cib_dance" cib_callopt="4096"/>)"))).xml,
                        {R"(cib_rc="-95")"}));
}

TEST(PacemakerCib, subscriber_gets_the_difference_to_what_it_has) {
  const auto cib = converse(Service::cib, "c1");
  const std::string head = R"(<cib admin_epoch="0" epoch="1" num_updates=")";
  const std::string tail =
      R"("><configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>)";
  asked<ipc::QueryCib>(cib->received(message(R"(<c cib_op="cib_query" cib_callid="1" cib_callopt="4096"/>)")));
  said(cib->replied(reply(0, head + "1" + tail)));
  // It may have missed a change between the query and the subscription.
  asked<ipc::QueryCib>(
      cib->received(message(R"(<c cib_op="cib_notify" cib_notify_type="cib_diff_notify" cib_notify_activate="1"/>)")));
  EXPECT_TRUE(cib->wants_changes());
  const Say event = said(cib->replied(reply(0, head + "2" + tail)));
  EXPECT_EQ(event.request, 0);
  EXPECT_TRUE(has_facts(event.xml, {"cib_diff_notify", R"(num_updates="2")"}));
  asked<ipc::QueryCib>(cib->cib_changed());
  EXPECT_TRUE(cib->replied(reply(0, head + "2" + tail)).empty()) << "nothing has changed for this client";
}

TEST(PacemakerController, answers_follow_as_events) {
  const auto controller = converse(Service::controller, "c1");
  const Effects begun = controller->received(message(R"(<r crm_task="ping" crm_sys_to="dc" reference="ref"/>)"));
  ASSERT_EQ(begun.size(), 2U);
  EXPECT_TRUE(has_facts(std::get<Say>(begun.front()).xml, {R"(status="112")"}));
  ipc::Reply cluster = reply(0);
  cluster.cluster.emplace().nodes = {{1, "n1", true, true, false, {}}};
  cluster.cluster->leader = cluster.cluster->self = "n1";
  cluster.cluster->settled = true;
  const Say pong = said(controller->replied(cluster));
  EXPECT_EQ(pong.request, 0);
  EXPECT_TRUE(has_facts(pong.xml, {R"(src="n1")", R"(reference="ref")", "S_IDLE"}));
}

TEST(PacemakerAttributes, are_set_before_the_tool_continues) {
  const auto attributes = converse(Service::attributes, "c1");
  const auto set = asked<ipc::SetAttribute>(
      attributes->received(message(R"(<o task="update" attr_name="a" attr_value="7" attr_host="n2"/>)")));
  EXPECT_EQ(set.name, "a");
  EXPECT_EQ(set.value, "7");
  EXPECT_EQ(set.node, "n2");
  EXPECT_TRUE(has_facts(said(attributes->replied(reply(0))).xml, {"<ack"}));
}

TEST(PacemakerClient, that_does_not_wait_for_answers_is_disconnected) {
  const auto cib = converse(Service::cib, "c1");
  Effects last;
  for (int i = 0; i < 100 && (last.empty() || !std::holds_alternative<Disconnect>(last.back())); ++i)
    last = cib->received(message(R"(<c cib_op="cib_query" cib_callopt="4096"/>)"));
  ASSERT_FALSE(last.empty());
  EXPECT_TRUE(std::holds_alternative<Disconnect>(last.back()));
}

}  // namespace
}  // namespace systole::pacemaker
