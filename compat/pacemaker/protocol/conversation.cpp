// SPDX-License-Identifier: GPL-2.0-or-later
#include "compat/pacemaker/protocol/conversation.hpp"
#include <fmt/format.h>
#include <utility>
#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"
#include "common/base/text.hpp"
#include "common/base/time.hpp"

namespace systole::pacemaker {
namespace {

/// Pacemaker's tools wait for each answer, so only a faulty or hostile client has more requests waiting.
constexpr std::size_t waiting_max = 32;

namespace ipc = wire::ipc;
namespace xml = cib::xml;

/// The attribute manager (pacemaker-attrd). The tools do not learn whether a change worked, but wait for the attempt.
class AboutAttributes final : public Conversation {
  void handle(const Message& message, xmlNode* request) override {
    const std::string task = xml::text_of(request, "task");
    if (task == "query") return query(message, request);
    if (task == "clear-failure")
      return change(message, ipc::Cleanup{xml::text_of(request, "attr_resource"), node_in(request)});
    if (task == "update" || task == "update-both" || task == "update-delay") return update(message, request, task);
    acknowledge(message);  // "refresh" and "peer-remove": crmd keeps the attributes up to date by itself
  }

  void change(const Message& message, ipc::Request wanted) {
    ask(std::move(wanted), [this, message](const Reply&) { acknowledge(message); });
  }

  /// "" is the local node, or all nodes for a cleanup.
  static std::string node_in(const xmlNode* request) {
    const std::string node = xml::text_of(request, "attr_host");
    return node == "localhost" ? std::string{} : node;
  }

  void update(const Message& message, const xmlNode* request, std::string_view task) {
    ipc::SetAttribute wanted;
    const std::string pattern = xml::text_of(request, "attr_regex");
    wanted.pattern = !pattern.empty();
    wanted.name = wanted.pattern ? pattern : xml::text_of(request, "attr_name");
    wanted.node = node_in(request);
    wanted.is_private = xml::text_of(request, "attr_is_private") == "1";
    if (task != "update-delay") wanted.value = xml::attribute(request, "attr_value");
    if (task != "update")
      wanted.dampening = parse_duration(xml::text_of(request, "attr_dampening")).value_or(Duration{});
    if (task != "update-delay") return change(message, wanted);
    // Only the dampening changes, but crmd sets it together with the value.
    ask(ipc::QueryAttribute{wanted.name, wanted.node, false}, [this, message, wanted](const Reply& reply) mutable {
      if (reply.exit_code != 0 || reply.attributes.empty()) return acknowledge(message);
      wanted.value = reply.attributes.front().value;
      change(message, wanted);
    });
  }

  void query(const Message& message, const xmlNode* request) {
    ipc::QueryAttribute wanted{xml::text_of(request, "attr_name"), node_in(request), false};
    wanted.all_nodes = !xml::attribute(request, "attr_host");
    ask(wanted, [this, message, wanted](const Reply& reply) {
      std::string text = "<reply" + attribute("t", "attrd") + attribute("subt", "query") + attribute("attr_version", 4);
      if (reply.attributes.empty()) return respond(message, text + "/>");
      text += attribute("attr_name", wanted.name) + ">";
      for (const ipc::AttributeValue& each : reply.attributes)
        text += fmt::format("<node{}{}/>", attribute("attr_host", each.node), attribute("attr_value", each.value));
      respond(message, text + "</reply>");
    });
  }
};

}  // namespace

std::string attribute(std::string_view name, std::string_view value) {
  return fmt::format(" {}=\"{}\"", name, escape_xml(value));
}

std::string attribute(std::string_view name, std::int64_t value) {
  return fmt::format(" {}=\"{}\"", name, value);
}

Effects Conversation::received(Message message) {
  if (waiting_.size() >= waiting_max)
    return {Disconnect{fmt::format("it sent {} requests without waiting for an answer", waiting_max)}};
  waiting_.push_back(std::move(message));
  return advance();
}

Effects Conversation::replied(const Reply& reply) {
  if (const auto then = std::exchange(then_, nullptr)) then(reply);
  return advance();
}

Effects Conversation::cib_changed() {
  change_pending_ = wants_changes_;
  return advance();
}

void Conversation::acknowledge(const Message& message, int code) {
  if (message.wants_reply)
    respond(message, fmt::format("<ack{}{}{}/>", attribute("function", "systole"), attribute("line", 1),
                                 attribute("status", code)));
}

void Conversation::ask(wire::ipc::Request request, std::function<void(const Reply&)> then) {
  then_ = std::move(then);
  effects_.push_back(Ask{std::move(request)});
}

Effects Conversation::advance() {
  while (!then_ && (!waiting_.empty() || change_pending_)) {
    if (waiting_.empty()) {
      change_pending_ = false;
      check_for_changes();
      continue;
    }
    const Message message = std::move(waiting_.front());
    waiting_.pop_front();
    const auto tree = cib::xml::parse(message.xml, limits::cib_bytes_max, "the request");
    if (tree)
      handle(message, cib::xml::root_of(*tree));
    else
      effects_.push_back(Disconnect{tree.error().what});
  }
  return std::exchange(effects_, {});
}

std::unique_ptr<Conversation> converse(Service service, std::string client) {
  switch (service) {
    case Service::cib_for_reading:
      return converse_about_cib(std::move(client), false);
    case Service::cib:
      return converse_about_cib(std::move(client), true);
    case Service::attributes:
      return std::make_unique<AboutAttributes>();
    case Service::controller:
      return converse_with_controller();
    case Service::fencer:
      return converse_with_fencer(std::move(client));
    case Service::launcher:
      return converse_with_launcher();
  }
  return nullptr;
}

}  // namespace systole::pacemaker
