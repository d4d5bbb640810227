// SPDX-License-Identifier: GPL-2.0-or-later
// The CIB manager (pacemaker-based): queries and changes of the CIB, and events about changes.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cib/xml/cib_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "compat/pacemaker/protocol/conversation.hpp"

namespace systole::pacemaker {
namespace {

namespace ipc = wire::ipc;
namespace xml = cib::xml;

// The options of a call that matter here.
constexpr std::uint32_t by_xpath = 1U << 1, all_matches = 1U << 2, may_create = 1U << 3, no_children = 1U << 5,
                        only_paths = 1U << 6, dry_run = 1U << 9, in_response = 1U << 12;

/// Clients expect a negative errno, or one of Pacemaker's own codes, which begin at 201.
int error_number(int code) {
  static const std::map<int, int> numbers{
      {exit_code::ok, 0},
      {exit_code::denied_by_acl, -13},
      {exit_code::permission, -13},
      {exit_code::usage, -22},
      {exit_code::data, -22},
      {exit_code::protocol, -71},
      {exit_code::configuration, -203},
      {exit_code::not_connected, -107},
      {exit_code::old_version, -205},
      {exit_code::no_such, -6},
      {exit_code::no_quorum, -202},
      {exit_code::exists, -17},
      {exit_code::timeout, -62},
  };
  const auto known = numbers.find(code);
  return known == numbers.end() ? -201 : known->second;
}
constexpr int not_supported = -95, not_allowed = -1;

std::optional<cib::ChangeKind> change_of(std::string_view operation) {
  if (operation == "cib_create") return cib::ChangeKind::create;
  if (operation == "cib_modify") return cib::ChangeKind::modify;
  if (operation == "cib_replace" || operation == "cib_erase") return cib::ChangeKind::replace;
  if (operation == "cib_delete") return cib::ChangeKind::erase;
  if (operation == "cib_apply_diff") return cib::ChangeKind::patch;
  if (operation == "cib_bump") return cib::ChangeKind::bump;
  if (operation == "cib_upgrade") return cib::ChangeKind::upgrade;
  return {};
}

/// Removes the blanks between elements. Large answers are compressed, which takes longer than all else.
std::string without_indentation(std::string_view xml) {
  std::string dense;
  dense.reserve(xml.size());
  while (!xml.empty()) {
    const std::size_t end = std::min(xml.find('>'), xml.size() - 1) + 1;
    dense += xml.substr(0, end);
    xml.remove_prefix(end);
    const std::size_t next = xml.find_first_not_of(" \n");
    if (next != std::string_view::npos && xml[next] == '<') xml.remove_prefix(next);
  }
  return dense;
}

/// One request, as far as the answer needs it.
struct Call {
  Message message;
  std::string operation, id;
  std::uint32_t options = 0;
  std::string data = {};  // XML
};

class AboutCib final : public Conversation {
 public:
  AboutCib(std::string client, bool may_write) : client_(std::move(client)), may_write_(may_write) {}

 private:
  void handle(const Message& message, xmlNode* request) override {
    Call call{.message = message,
              .operation = xml::text_of(request, "cib_op"),
              .id = xml::text_of(request, "cib_callid"),
              .options = parse_int<std::uint32_t>(xml::text_of(request, "cib_callopt")).value_or(0)};
    const xmlNode* const data = xml::child(request, "cib_calldata");
    if (data != nullptr && !xml::elements(data).empty()) call.data = xml::print(xml::elements(data).front());
    const std::string section = xml::text_of(request, "cib_section");
    if (call.operation == "register")
      return respond(
          message, fmt::format("<ack{}{}/>", attribute("cib_op", call.operation), attribute("cib_clientid", client_)));
    if (call.operation == "cib_notify") return subscribe(message, request);
    // A client that gets its answer as an event may still wait for a confirmation.
    if ((call.options & in_response) == 0) acknowledge(message);
    if (call.operation == "cib_query") return query(call, section);
    if (call.operation == "cib_ismaster") return report_whether_leader(call);
    // crmd copies the configuration to all nodes by itself.
    for (const std::string_view idle : {"noop", "ping", "cib_sync", "cib_sync_one"})
      if (call.operation == idle) return answer(call, 0);
    const auto change = change_of(call.operation);
    if (!change) return answer(call, not_supported);
    if (!may_write_) return answer(call, not_allowed);
    make(*change, call, section);
  }

  void answer(const Call& call, int code, std::string_view data = {}) {
    std::string text = "<cib-reply" + attribute("t", "cib") + attribute("cib_op", call.operation) +
                       attribute("cib_callid", call.id) + attribute("cib_clientid", client_) +
                       attribute("cib_callopt", call.options) + attribute("cib_rc", code);
    text +=
        data.empty() ? "/>" : fmt::format("><cib_calldata>{}</cib_calldata></cib-reply>", without_indentation(data));
    if ((call.options & in_response) != 0)
      respond(call.message, std::move(text));
    else
      notify(std::move(text));
  }

  void query(const Call& call, const std::string& section) {
    ipc::QueryCib wanted;
    ((call.options & by_xpath) != 0 ? wanted.xpath : wanted.scope) = section;
    wanted.no_children = (call.options & no_children) != 0;
    if ((call.options & only_paths) == 0 || wanted.xpath.empty())
      return ask(wanted, [this, call, wanted](const Reply& reply) {
        const bool whole = wanted.scope.empty() && wanted.xpath.empty() && !wanted.no_children;
        if (reply.exit_code == 0 && whole) known_ = reply.text;
        answer(call, error_number(reply.exit_code), reply.exit_code == 0 ? reply.text : std::string{});
      });
    ask(ipc::QueryCib{}, [this, call, section](const Reply& reply) {
      if (reply.exit_code != 0) return answer(call, error_number(reply.exit_code));
      const auto paths = cib::query_paths(reply.text, section);
      if (!paths) return answer(call, error_number(exit_code_of(paths.error())));
      std::string found;
      for (const std::string& path : *paths) found += fmt::format("<xpath-query-path{}/>", attribute("id", path));
      answer(call, 0, fmt::format("<xpath-query>{}</xpath-query>", found));
    });
  }

  void make(cib::ChangeKind change, const Call& call, const std::string& section) {
    ipc::ChangeCib wanted;
    cib::Change& request = wanted.request;
    request.kind = change;
    ((call.options & by_xpath) != 0 ? request.xpath : request.scope) = section;
    request.xml = call.data;
    request.allow_create = (call.options & may_create) != 0;
    request.all_matches = (call.options & all_matches) != 0;
    request.dry_run = (call.options & dry_run) != 0;
    request.force = true;  // the tool has asked for --force
    request.client = "pacemaker";
    if (call.operation == "cib_erase") {
      request.scope = "configuration";
      request.xml = "<configuration><crm_config/><nodes/><resources/><constraints/></configuration>";
    }
    ask(wanted, [this, call](const Reply& reply) {
      const bool exists = reply.exit_code == exit_code::exists;
      answer(call, error_number(reply.exit_code), exists ? failed_update(call) : "");
    });
  }

  static std::string failed_update(const Call& call) {
    const auto tree = xml::parse(call.data, call.data.size(), "the element");
    if (!tree) return {};
    const xmlNode* const element = xml::root_of(*tree);
    return fmt::format("<failed><failed_update{}{}{}{}>{}</failed_update></failed>",
                       attribute("id", xml::text_of(element, "id")), attribute("object_type", xml::tag_of(element)),
                       attribute("operation", call.operation), attribute("reason", "File exists"), call.data);
  }

  void report_whether_leader(const Call& call) {
    ask(ipc::QueryCluster{}, [this, call](const Reply& reply) {
      const bool leads = reply.cluster && !reply.cluster->self.empty() && reply.cluster->leader == reply.cluster->self;
      answer(call, leads ? 0 : not_allowed);
    });
  }

  void subscribe(const Message& message, const xmlNode* request) {
    acknowledge(message);
    if (xml::text_of(request, "cib_notify_type") != "cib_diff_notify") return;
    wants_changes_ = xml::text_of(request, "cib_notify_activate") == "1";
    if (wants_changes_) check_again();  // the CIB may have changed since the client read it
  }

  /// Each client gets the difference between the CIBs that it was allowed to see.
  void check_for_changes() override {
    ask(ipc::QueryCib{}, [this](const Reply& reply) {
      if (reply.exit_code != 0 || !wants_changes_) return;
      const std::string before = std::exchange(known_, reply.text);
      if (before.empty() || before == known_) return;
      const auto difference = cib::diff(before, known_, true);
      if (!difference || difference->empty()) return;
      notify(fmt::format("<notify{}{}{}{}><cib_update_result>{}</cib_update_result></notify>",
                         attribute("t", "cib_notify"), attribute("subt", "cib_diff_notify"),
                         attribute("cib_op", "cib_apply_diff"), attribute("cib_rc", 0), *difference));
    });
  }

  const std::string client_;
  const bool may_write_;
  std::string known_;  // the CIB that the client has
};

}  // namespace

std::unique_ptr<Conversation> converse_about_cib(std::string client, bool may_write) {
  return std::make_unique<AboutCib>(std::move(client), may_write);
}

}  // namespace systole::pacemaker
