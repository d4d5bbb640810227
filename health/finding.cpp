// SPDX-License-Identifier: GPL-2.0-or-later
#include "health/finding.hpp"

#include <algorithm>
#include <array>

#include "common/base/text.hpp"

namespace systole::health {

std::string_view to_words(Health health) {
  switch (health) {
    case Health::well:
      return "well";
    case Health::problems:
      return "problems";
    case Health::no_redundancy:
      return "no redundancy";
    case Health::out_of_service:
      return "out of service";
  }
  return "unknown";
}

std::string_view name_of(Kind kind) {
  static constexpr std::array names{"starting",
                                    "joining",
                                    "cut_off",
                                    "leaderless",
                                    "no_quorum",
                                    "stopped",
                                    "not_promoted",
                                    "data_offline",
                                    "server_ended",
                                    "primary_unconfirmed",
                                    "writes_blocked",
                                    "primary_unusable",
                                    "election",
                                    "maintenance",
                                    "fencing_disabled",
                                    "fence_device_failed",
                                    "node_not_heard_yet",
                                    "node_offline",
                                    "node_not_joined",
                                    "node_in_standby",
                                    "disk_failed",
                                    "link_dead",
                                    "instances_missing",
                                    "no_failover",
                                    "manager_problem",
                                    "configuration_problem",
                                    "link_degraded",
                                    "agent_warning",
                                    "database_warning",
                                    "certificate_expires",
                                    "web_failed",
                                    "operation_failed"};
  static_assert(names.size() == static_cast<std::size_t>(Kind::operation_failed) + 1);
  return names.at(static_cast<std::size_t>(kind));
}

Health Finding::severity() const {
  if (kind < Kind::election) return Health::out_of_service;
  if (kind < Kind::manager_problem) return Health::no_redundancy;
  return kind < Kind::operation_failed ? Health::problems : Health::well;
}

Finding& Findings::add(Finding finding) {
  std::erase(finding.advice, "");
  const auto same = std::ranges::find_if(
      all_, [&](const Finding& each) { return each.kind == finding.kind && each.text == finding.text; });
  return same != all_.end() ? *same : all_.emplace_back(std::move(finding));
}

std::vector<Finding> Findings::of(Health severity) const {
  std::vector<Finding> found;
  std::ranges::copy_if(all_, std::back_inserter(found),
                       [&](const Finding& each) { return each.severity() == severity; });
  return found;
}

bool Findings::has(Kind kind) const {
  return std::ranges::count(all_, kind, &Finding::kind) > 0;
}

const Finding* Findings::healing() const {
  const auto found = std::ranges::find_if(all_, &Finding::heals);
  return found == all_.end() ? nullptr : &*found;
}

std::vector<std::string> Findings::texts(Health severity) const {
  std::vector<std::string> texts;
  for (const Finding& each : of(severity)) texts.push_back(each.text);
  return texts;
}

std::vector<std::string> Findings::advice() const {
  std::vector<std::string> all;
  for (const Finding& finding : all_)
    for (const std::string& each : finding.advice)
      if (!systole::has(all, each)) all.push_back(each);
  return all;
}

Health Findings::verdict() const {
  return all_.empty() ? Health::well : std::ranges::min(all_, {}, &Finding::kind).severity();
}

Json to_json(const Finding& finding) {
  return {{"kind", name_of(finding.kind)}, {"severity", to_words(finding.severity())},
          {"node", finding.node},          {"resource", finding.resource},
          {"text", finding.text},          {"advice", finding.advice},
          {"heals", finding.heals}};
}

}  // namespace systole::health
