// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the list of what may be active on this node; see active_resources.hpp.
#include "crmd/executor/active_resources.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.hpp"
#include "crmd/executor/executor.hpp"

namespace systole::executor {

namespace {

/// Knows the address agents of this project and of resource-agents.
std::vector<std::string> addresses_of(const Request& request) {
  std::vector<std::string> found;
  if (!request.type.starts_with("IPaddr") && !request.type.starts_with("IPv6addr")) return found;
  for (const char* const name : {"ip", "ipv6addr"})
    if (const auto value = request.parameters.find(name); value != request.parameters.end())
      found.emplace_back(trim(std::string_view(value->second).substr(0, value->second.find('/'))));
  return found;
}

bool may_start_something(const Request& request) {
  return request.operation != "monitor" && request.operation != "notify" && request.operation != "stop" &&
         request.operation != "cancel";
}

/// If a recurring monitor finds nothing running, the resource stays on the list until it was stopped: address agents
/// report "not running" while the link is down, although the address is still there.
bool is_failed_monitor(const Request& request) {
  return request.operation == "monitor" && request.interval > Duration{};
}

}  // namespace

bool defines(const Request& request) {
  return request.operation == "start" || request.operation == "migrate_from" || request.operation == "reload-agent";
}

Definition definition_of(const Request& request) {
  Definition definition{fmt::format("{}:{}:{}", request.standard, request.provider, request.type), {}};
  for (const auto& [name, value] : request.parameters)
    definition.parameters.push_back(fmt::format("{}={}", name, value));
  return definition;
}

void set_definition(Request& request, const Definition& to) {
  const std::size_t first = to.agent.find(':'), second = to.agent.find(':', first + 1);
  if (second == std::string::npos) return;
  request.standard = to.agent.substr(0, first);
  request.provider = to.agent.substr(first + 1, second - first - 1);
  request.type = to.agent.substr(second + 1);
  request.parameters.clear();
  for (const std::string& pair : to.parameters)
    if (const std::size_t equals = pair.find('='); equals != std::string::npos)
      request.parameters[pair.substr(0, equals)] = pair.substr(equals + 1);
}

bool says_not_installed(const Outcome& outcome) {
  return outcome.status == cib::OpStatus::not_installed ||
         (outcome.status == cib::OpStatus::done && outcome.rc == static_cast<int>(OcfCode::not_installed));
}

bool shows_that_it_is_off(const Request& request, const Outcome& outcome) {
  // The agent may have been removed while its resource was running.
  if (says_not_installed(outcome)) return request.probe || request.operation == "start";
  if (outcome.status != cib::OpStatus::done) return false;
  if (request.operation == "stop") return outcome.rc == 0;
  return request.operation == "monitor" && outcome.rc == static_cast<int>(OcfCode::not_running);
}

bool shows_that_it_is_on(const Request& request, const Outcome& outcome) {
  return request.operation == "monitor" && !shows_that_it_is_off(request, outcome) && !says_not_installed(outcome) &&
         outcome.status != cib::OpStatus::cancelled;
}

void ActiveResources::add(const Request& request) {
  ActiveResource now{request.resource, addresses_of(request), definition_of(request)};
  off_.erase(request.resource);
  const auto [known, is_new] = active_.try_emplace(request.resource, Entry{{}, ++entries_});
  if (!is_new) {
    const ActiveResource& before = known->second.what;
    if (!defines(request) && !before.as.agent.empty()) now.as = before.as;
    // The old address of a changed resource may still be there.
    for (const std::string& address : before.addresses)
      if (std::ranges::find(now.addresses, address) == now.addresses.end()) now.addresses.push_back(address);
    if (now == before) return;
  }
  changed_ = true;
  known->second.what = std::move(now);
}

void ActiveResources::begins(const Request& request) {
  if (may_start_something(request)) add(request);
}

void ActiveResources::ended(const Request& request, const Outcome& outcome) {
  if (shows_that_it_is_on(request, outcome)) return add(request);
  if (is_failed_monitor(request)) return;
  // A result for another definition says nothing about this one.
  const auto started_as = definition(request.resource);
  if (!shows_that_it_is_off(request, outcome) || (started_as && *started_as != definition_of(request))) return;
  changed_ = active_.erase(request.resource) > 0 || changed_;
  if (request.operation != "start") off_.insert(request.resource);
}

void ActiveResources::inherit(const std::vector<ActiveResource>& active) {
  for (const ActiveResource& one : active) {
    changed_ = active_.try_emplace(one.resource, Entry{one, ++entries_}).second || changed_;
    off_.erase(one.resource);
  }
}

void ActiveResources::clear() {
  changed_ = changed_ || !active_.empty();
  active_.clear();
}

std::optional<Definition> ActiveResources::definition(const ResourceId& resource) const {
  const auto known = active_.find(resource);
  if (known == active_.end() || known->second.what.as.agent.empty()) return std::nullopt;
  return known->second.what.as;
}

std::vector<ActiveResource> ActiveResources::list() const {
  std::vector<const Entry*> entries;
  for (const auto& [resource, entry] : active_) entries.push_back(&entry);
  std::ranges::sort(entries, {}, &Entry::number);
  std::vector<ActiveResource> list;
  for (const Entry* entry : entries) list.push_back(entry->what);
  return list;
}

}  // namespace systole::executor
