// SPDX-License-Identifier: GPL-2.0-or-later
// Fuzzes what clients of Pacemaker's protocol send, in both formats and to each service. A conversation must never wait
// for a reply that it has not asked for, and must answer or end when crmd has replied.
#include "compat/pacemaker/protocol/conversation.hpp"
#include "tests/fuzz/target.hpp"

namespace {

using namespace systole;
using namespace systole::pacemaker;

std::vector<std::string> samples() {
  std::vector<std::string> frames;
  for (const char* const xml :
       {R"(<cib_command t="cib" cib_op="register" cib_clientname="crm_mon" cib_callopt="4096"/>)",
        R"(<cib_command t="cib" cib_op="cib_query" cib_callid="2" cib_callopt="4194" cib_section="//node"/>)",
        R"(<cib_command cib_op="cib_modify" cib_callopt="4104"><cib_calldata><nvpair id="a"/></cib_calldata>)"
        "</cib_command>",
        R"(<cib-callback cib_op="cib_notify" cib_notify_type="cib_diff_notify" cib_notify_activate="1"/>)",
        R"(<request crm_task="ping" crm_sys_to="dc" reference="r"/>)", R"(<request crm_task="node-info" id="1"/>)",
        R"(<request crm_task="lrm_delete"><crm_xml><rsc_op on_node="n1"><primitive id="a"/></rsc_op>)"
        "</crm_xml></request>",
        R"(<op task="update-both" attr_name="a" attr_value="value++" attr_dampening="5s"/>)",
        R"(<op task="query" attr_name="a"/>)", R"(<st st_op="st_fence_history" st_callid="1"/>)"})
    for (const Format format : {Format::compressed, Format::in_parts})
      if (auto made = frames_of(xml, 1, format)) frames.insert(frames.end(), made->begin(), made->end());
  return frames;
}

wire::ipc::Reply some_reply(Dice& dice) {
  wire::ipc::Reply reply;
  reply.exit_code = dice.below(2) == 0 ? 0 : 105;
  reply.text = dice.below(2) == 0 ? "<cib epoch=\"1\"/>" : "not XML";
  if (dice.below(2) == 0) reply.cluster.emplace().nodes = {{1, "n1", true, true, false, {}}};
  return reply;
}

}  // namespace

void fuzz_one(Dice& dice) {
  static const fuzz::Format format(samples(), {std::string(4, '\xff'), std::string(4, '\0'), "\x01", "<", "\"", "&#"});
  Receiver receiver;
  const auto conversation = converse(static_cast<Service>(dice.below(6)), "c");
  for (int i = 0; i < 3; ++i) {
    auto message = receiver.take(format.input(dice));
    if (!message) return;
    if (!*message) continue;
    Effects effects = conversation->received(std::move(**message));
    for (int replies = 0; !effects.empty() && std::holds_alternative<Ask>(effects.back()); ++replies) {
      if (replies > 10) std::abort();
      effects = conversation->replied(some_reply(dice));
    }
  }
}
