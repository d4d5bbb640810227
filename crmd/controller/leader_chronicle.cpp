// SPDX-License-Identifier: GPL-2.0-or-later
// What the leader writes into the chronicle: results, services that fail and return, problems, and who changed the
// configuration.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"
#include "crmd/controller/leader.hpp"

namespace systole::controller {
namespace {

using wire::Happened;

std::string reason_of(const cib::OperationResult& result) {
  if (!result.exit_reason.empty()) return result.exit_reason;
  if (result.status == cib::OpStatus::done && result.rc == int(OcfCode::ok)) return "it was no longer promoted";
  return std::string(result.status == cib::OpStatus::done ? cib::to_words(OcfCode{result.rc})
                                                          : cib::to_words(result.status));
}

bool changes_role(const cib::OperationResult& result) {
  const std::string& name = result.operation;
  return name == "start" || name == "stop" || name == "promote" || name == "demote";
}

std::string id_in(std::string_view text) {
  for (const char* const quote : {"\"", "'"})
    if (const auto id = between(text, fmt::format("id={}", quote), quote)) return *id;
  return {};
}

/// Returns the ids of what was changed: of the innermost elements. Everything else in the request may be secret.
std::string ids_in(const cib::Request& request) {
  constexpr std::size_t ids_max = 3;
  if (request.xml.empty()) return id_in(request.xpath);
  std::vector<std::string> ids;
  for (std::string_view rest = request.xml; rest.find('<') != std::string_view::npos && ids.size() <= ids_max;) {
    rest.remove_prefix(rest.find('<'));
    const std::string_view tag = rest.substr(0, rest.find('>'));
    rest.remove_prefix(tag.size());
    if (std::string id = id_in(tag); tag.ends_with('/') && !id.empty()) ids.push_back(std::move(id));
  }
  if (ids.size() > ids_max) ids.back() = "…";
  return ids.empty() ? id_in(request.xml) : systole::join(ids, ", ");
}

}  // namespace

void Leader::tell_services(const std::vector<chronicle::Services::Change>& changes, const std::string& why,
                           std::int64_t since_ms) {
  for (const chronicle::Services::Change& change : changes) {
    wire::ChronicleEntry entry{
        .what = Happened::in_service, .node = change.node.value, .resource = change.resource.value};
    if (!change.works) {
      entry.what = Happened::out_of_service;
      entry.at_ms = since_ms;
      entry.why = why;
    }
    tell(std::move(entry));
  }
}

void Leader::tell_result(Now now, const NodeName& node, const executor::Report& report) {
  const cib::OperationResult& result = report.result;
  const auto order = orders_.find(report.request);
  const bool ordered = order != orders_.end() && run_;
  const std::string why = result.failed() ? reason_of(result) : ordered ? run_->action(order->second).reason : "";
  wire::ChronicleEntry entry{.node = node.value,
                             .resource = result.resource.value,
                             .operation = result.operation,
                             .why = why,
                             .lasted_ms = result.exec_ms,
                             .rc = result.rc,
                             .status = static_cast<std::int32_t>(result.status),
                             .interval_ms = to_ms(result.interval)};
  std::int64_t since_ms = 0;
  if (changes_role(result) && !result.failed()) {
    since_ms = now.epoch_ms - result.exec_ms;
    entry.what = Happened::done;
    tell(std::move(entry));
  } else if (result.degraded()) {
    entry.what = Happened::degraded;
    entry.why = reason_of(result);
    tell(std::move(entry));
  } else if (result.operation == "monitor" && !result.failed()) {
    tell({.what = Happened::recovered, .node = node.value, .resource = result.resource.value});
  }
  tell_services(services_.observe(known_.status, result.resource), why, since_ms);
}

void Leader::tell_failure(const NodeName& node, const cib::OperationResult& result) {
  tell({.what = Happened::failed,
        .node = node.value,
        .resource = result.resource.value,
        .operation = result.operation,
        .why = reason_of(result),
        .rc = result.rc,
        .status = static_cast<std::int32_t>(result.status),
        .interval_ms = to_ms(result.interval)});
}

/// heard: when the node's last packet arrived. Its resources may have worked until then.
void Leader::tell_lost_services(Now now, NodeId node, const std::string& why, Time heard) {
  tell_services(services_.lose(name_of(node)), why, now.epoch_ms - to_ms(now.at - heard));
}

/// The previous leader may have been lost together with a service.
void Leader::tell_first_services(Now now) {
  static_cast<void>(services_.observe(std::exchange(before_term_, {})));
  for (const membership::Member& node : config_.membership.nodes) {
    const auto heard = heard_.find(node.id);
    if (unreleased_.contains(node.id) && heard != heard_.end())
      tell_lost_services(now, node.id, fmt::format("{} was lost", node.name), heard->second);
  }
}

void Leader::tell_problems(const std::vector<std::string>& before, const std::vector<std::string>& present) {
  for (const std::string& problem : present)
    if (!systole::has(before, problem)) tell({.what = Happened::trouble, .why = problem});
  for (const std::string& problem : before)
    if (!systole::has(present, problem)) tell({.what = Happened::trouble_over, .why = problem});
}

void Leader::tell_change(const WantedChange& change) {
  const cib::Request& request = change.request;
  const auto& nodes = config_.membership.nodes;
  const auto asked = std::ranges::find(nodes, change.origin.node, &membership::Member::id);
  if (!change.origin.node) return;  // the leader asked for it
  tell({.what = Happened::configured,
        .node = asked == nodes.end() ? "" : asked->name,  // it may have been removed in the meantime
        .operation = request.client,
        .why = fmt::format("{} changed {}", request.user, ids_in(request))});
}

}  // namespace systole::controller
