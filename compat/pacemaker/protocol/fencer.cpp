// SPDX-License-Identifier: GPL-2.0-or-later
// The fencer (pacemaker-fenced), for stonith_admin and crm_mon. Devices and levels exist only in the CIB, so requests
// to register them are refused. The history comes from the chronicle.
#include <fmt/format.h>

#include <cerrno>

#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "compat/pacemaker/protocol/conversation.hpp"

namespace systole::pacemaker {
namespace {

namespace ipc = wire::ipc;
namespace xml = cib::xml;

constexpr unsigned option_confirms = 0x8, option_waits = 0x1000, option_cleans_up = 0x80000;

std::string devices_xml(const std::string& lines) {
  std::vector<std::string> devices;
  for (const std::string& line : split(lines, '\n'))
    if (const auto parts = words(line); parts.size() == 2)
      devices.push_back(fmt::format("<st_device_id{}{}/>", attribute("id", parts[0]), attribute("agent", parts[1])));
  return fmt::format("<st-query{}>{}</st-query>", attribute("st-available-devices", std::ssize(devices)),
                     join(devices, ""));
}

std::string history_xml(const std::string& chronicle, const std::string& target) {
  constexpr int state_done = 2, state_failed = 4;
  const auto decoded = wire::decode<ipc::ChronicleReply>(chronicle).value_or(ipc::ChronicleReply{});
  std::string events;
  for (const wire::ChronicleEntry& entry : decoded.entries) {
    if (entry.what != wire::Happened::fenced || (!target.empty() && target != entry.node)) continue;
    events += "<st_execute" + attribute("st_target", entry.node) + attribute("st_device_action", entry.operation) +
              attribute("st_origin", entry.by) +
              attribute("st_delegate", entry.resource.empty() ? "a human" : entry.by) +
              attribute("st_clientname", "crmd") + attribute("st_date", entry.at_ms / 1000) +
              attribute("st_date_nsec", entry.at_ms % 1000 * 1'000'000) +
              attribute("st_state", entry.rc == 0 ? state_done : state_failed) +
              (entry.why.empty() ? "" : attribute("exit-reason", entry.why)) + "/>";
  }
  return "<st_history>" + events + "</st_history>";
}

class AboutFencing final : public Conversation {
 public:
  explicit AboutFencing(std::string client) : client_(std::move(client)) {}

 private:
  void handle(const Message& message, xmlNode* request) override {
    const std::string operation = xml::text_of(request, "st_op");
    if (operation == "register")
      return respond(message,
                     fmt::format("<ack{}{}/>", attribute("st_op", operation), attribute("st_clientid", client_)));
    if (operation == "st_notify") return acknowledge(message);
    asked_ = {.id = message.id};
    options_ = parse_int<unsigned>(xml::text_of(request, "st_callopt")).value_or(option_waits);
    head_ = "<st-reply" + attribute("t", "stonith-ng") + attribute("st_op", operation) +
            attribute("st_callid", xml::text_of(request, "st_callid")) + attribute("st_callopt", options_) +
            attribute("st_clientid", client_);
    const auto data = xml::elements(xml::child(request, "st_calldata"));
    const auto value = [&](const char* name) { return data.empty() ? "" : xml::text_of(data.front(), name); };
    const std::string target = value("st_target"), action = value("st_device_action");
    const auto pass_on = [this](const Reply& reply) { answer(reply); };
    if (operation == "st_fence")
      return ask(ipc::Fence{(options_ & option_confirms) != 0 ? "confirm" : action, target}, pass_on);
    if (operation == "st_execute") return ask(ipc::Fence{action, target, value("st_device_id")}, pass_on);
    if (operation == "st_query")
      return ask(ipc::Fence{"devices", target}, [this](const Reply& reply) { answer(reply, devices_xml(reply.text)); });
    if (operation == "st_fence_history" &&
        (options_ & option_cleans_up) == 0)  // ACLs may hide it, which is not an error
      return ask(ipc::QueryChronicle{},
                 [this, target](const Reply& reply) { answer({}, history_xml(reply.text, target)); });
    answer({exit_code::usage, "crmd does not support this request", {}, {}});
  }

  /// A client that does not wait gets the answer as an event.
  void answer(const Reply& reply, const std::string& data = {}) {
    const bool ok = reply.exit_code == exit_code::ok;
    const int error = ok ? 0 : reply.exit_code == exit_code::usage ? EOPNOTSUPP : ENODEV;
    std::string text = head_ + attribute("st_rc", -error) + attribute("rc-code", ok ? 0 : 1) +
                       attribute("op-status", ok                    ? 0
                                              : error == EOPNOTSUPP ? 3
                                                                    : 4) +
                       attribute(ok ? "st_output" : "exit-reason", reply.text) +
                       fmt::format("><st_calldata>{}</st_calldata></st-reply>", data);
    if ((options_ & option_waits) != 0) return respond(asked_, std::move(text));
    notify(std::move(text));
  }

  const std::string client_;
  // Of the request that is being answered:
  Message asked_;
  unsigned options_ = 0;
  std::string head_;
};

}  // namespace

std::unique_ptr<Conversation> converse_with_fencer(std::string client) {
  return std::make_unique<AboutFencing>(std::move(client));
}

}  // namespace systole::pacemaker
