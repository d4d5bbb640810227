// SPDX-License-Identifier: GPL-2.0-or-later
// See alert_commands.hpp. The recipients are an alert in the CIB, so that crmsh and pcs can change them, too.
#include "tools/alert_commands.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"
#include "tools/helper_program.hpp"
#include "tools/xml_bits.hpp"

namespace systole::tools {
namespace {

namespace ipc = wire::ipc;

constexpr std::string_view alert_tool = "systole alert";
constexpr const char* alert_id = "systole-alerts";

Result<std::vector<cib::Recipient>> recipients(DaemonLink& daemon) {
  const auto alerts = configured_alerts(daemon);
  if (!alerts) return alerts.error();
  const auto own = std::ranges::find(*alerts, alert_id, &cib::Alert::id);
  // An alert without recipients has one that stands for itself.
  if (own == alerts->end() || own->recipients.front().id == own->id) return std::vector<cib::Recipient>{};
  return own->recipients;
}

int change_alerts(ToolContext& here, cib::Request request) {
  request.scope = "alerts";
  request.client = request.change == cib::Change::erase ? "systole alert remove" : "systole alert add";
  return change_cib(here, alert_tool, std::move(request));
}

/// Ids appear in logs and events, so they must not contain the path of a webhook, which is a secret.
std::string id_for(const std::string& recipient, const std::vector<cib::Recipient>& known) {
  if (const auto same = std::ranges::find(known, recipient, &cib::Recipient::value); same != known.end())
    return same->id;
  const std::string stem = safe_id("tell-" + webhook_host(recipient).value_or(recipient));
  std::string id = stem;
  for (int number = 2; std::ranges::count(known, id, &cib::Recipient::id) > 0; ++number)
    id = fmt::format("{}-{}", stem, number);
  return id;
}

std::string pair_xml(const std::string& id, std::string_view name, const std::string& value) {
  if (value.empty()) return {};
  return fmt::format(R"(<nvpair id="{0}-{1}" name="{1}" value="{2}"/>)", id, name, escape_xml(value));
}

}  // namespace

Result<std::vector<cib::Alert>> configured_alerts(DaemonLink& daemon) {
  ipc::QueryCib query;
  query.scope = "alerts";
  const auto reply = daemon.ask(query);
  if (!reply) return reply.error();
  if (reply->exit_code == exit_code::no_such) return std::vector<cib::Alert>{};
  if (reply->exit_code != exit_code::ok) return refusal(*reply);
  return cib::parse_alerts(reply->text);
}

std::optional<std::string> webhook_host(const std::string& recipient) {
  if (!recipient.starts_with("http://") && !recipient.starts_with("https://")) return std::nullopt;
  std::string host = recipient.substr(recipient.find("//") + 2);
  host = host.substr(0, host.find_first_of("/?#"));
  host = host.substr(host.rfind('@') + 1);
  return lower(host.substr(0, host.find(':', host.rfind(']') + 1)));
}

int add_recipient(ToolContext& here, const AlertOptions& options) {
  if (!webhook_host(options.recipient) && options.recipient.find('@') == std::string::npos)
    return usage(here, alert_tool, fmt::format("'{}' is neither a mail address nor a URL", options.recipient));
  const auto known = recipients(*here.daemon);
  if (!known) return fail(here, alert_tool, known.error());
  const std::string id = id_for(options.recipient, *known);
  const std::string pairs = pair_xml(id, "smtp", options.smtp) + pair_xml(id, "from", options.from);
  const std::string settings =
      pairs.empty() ? "" : fmt::format(R"(<instance_attributes id="{}-settings">{}</instance_attributes>)", id, pairs);
  const int code =
      change_alerts(here, {.change = cib::Change::modify,
                           .xml = fmt::format(R"(<alerts><alert id="{}" path="/usr/lib/systole/systole-alerts">)"
                                              R"(<recipient id="{}" value="{}">{}</recipient></alert></alerts>)",
                                              alert_id, id, escape_xml(options.recipient), settings),
                           .allow_create = true});
  if (code == exit_code::ok)
    here.out += fmt::format("{} is told what happens in the cluster. Try it: systole alert test\n", options.recipient);
  return code;
}

int remove_recipient(ToolContext& here, const std::string& recipient) {
  const auto all = recipients(*here.daemon);
  if (!all) return fail(here, alert_tool, all.error());
  const auto found = std::ranges::find(*all, recipient, &cib::Recipient::value);
  if (found == all->end())
    return fail(here, alert_tool, {Errc::not_found, fmt::format("'{}' is not told anything", recipient)});
  // Without recipients, the alert itself has no purpose.
  const std::string xpath = all->size() == 1 ? fmt::format("//alert[@id='{}']", alert_id)
                                             : fmt::format("//alert/recipient[@id='{}']", found->id);
  const int code = change_alerts(here, {.change = cib::Change::erase, .xpath = xpath});
  if (code == exit_code::ok) here.out += fmt::format("{} is no longer told.\n", recipient);
  return code;
}

int list_recipients(ToolContext& here) {
  const auto all = recipients(*here.daemon);
  if (!all) return fail(here, alert_tool, all.error());
  for (const cib::Recipient& recipient : *all) here.out += recipient.value + "\n";
  if (all->empty()) here.out += "No recipient is configured. Add one: systole alert add ADDRESS\n";
  return exit_code::ok;
}

int test_alerts(ToolContext& here) {
  return become_program(here, alert_tool, "systole-alerts", {"--test"});
}

}  // namespace systole::tools
