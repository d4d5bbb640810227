// SPDX-License-Identifier: GPL-2.0-or-later
// See schedule.hpp.
#include "tools/alerts/schedule.hpp"

#include "agents/mysql/failover/takeover.hpp"
#include "tools/story.hpp"

#include <algorithm>
#include <optional>

namespace systole::tools {
namespace {

using wire::ChronicleEntry;
using wire::Happened;

/// An incident is over when nothing happens for a while. If it continues, people are told after a minute, or after five
/// if the cluster is still repairing itself.
constexpr std::int64_t quiet_ms = 10'000, patience_ms = 60'000, patience_while_healing_ms = 300'000;

/// Returns whether people must know this, even if the cluster has already dealt with it.
bool is_alarm(const ChronicleEntry& entry) {
  switch (entry.what) {
    case Happened::lost:
    case Happened::lease_over:
    case Happened::expelled:
    case Happened::degraded:
    case Happened::trouble:
      return true;
    case Happened::fenced:
      return entry.operation != "on" || entry.rc != 0;
    case Happened::failed:
      return entry.why != mysql::planned_restart;
    case Happened::started:
      return !entry.why.empty();
    case Happened::shuts_down:
    case Happened::leads:
    case Happened::joined:
    case Happened::done:
    case Happened::out_of_service:
    case Happened::in_service:
    case Happened::recovered:
    case Happened::configured:
    case Happened::trouble_over:
    case Happened::told:
    case Happened::noted:
    case Happened::warned:  // if the problem lasts, the cluster's health changes
      return false;
  }
  return false;
}

/// Returns whether the entry is about a resource that had already failed on this node when people were last told.
bool had_failed(const ChronicleEntry& entry, const AlertSchedule::Entries& entries, std::int64_t told_ms) {
  if (entry.what != Happened::failed) return false;
  bool failed = false;
  for (const ChronicleEntry& earlier : entries) {
    if (earlier.at_ms > told_ms) continue;
    if (earlier.what == Happened::told && static_cast<Health>(earlier.rc) < Health::no_redundancy) failed = false;
    if (earlier.what == Happened::failed && earlier.node == entry.node && earlier.resource == entry.resource)
      failed = true;
  }
  return failed;
}

/// While the cluster is configured, some things are missing for a moment.
bool is_over(const ChronicleEntry& trouble, const AlertSchedule::Entries& entries) {
  return trouble.what == Happened::trouble && std::ranges::any_of(entries, [&](const ChronicleEntry& later) {
           return later.what == Happened::trouble_over && later.at_ms >= trouble.at_ms && later.why == trouble.why;
         });
}

}  // namespace

AlertSchedule::Entries since(const AlertSchedule::Entries& entries, std::int64_t until_ms) {
  AlertSchedule::Entries later;
  std::ranges::copy_if(entries, std::back_inserter(later),
                       [&](const ChronicleEntry& entry) { return entry.at_ms > until_ms; });
  return later;
}

Informed AlertSchedule::informed(const Entries& entries, const std::string& recipient) {
  Informed newest;
  for (const ChronicleEntry& entry : entries)
    if (entry.what == Happened::told && entry.resource == recipient && entry.at_ms >= newest.until_ms)
      newest = {entry.at_ms, static_cast<Health>(entry.rc)};
  return newest;
}

bool AlertSchedule::is_due(const Entries& entries, const std::string& recipient, const Condition& now,
                           std::int64_t now_ms) {
  const Informed known = informed(entries, recipient);
  std::optional<std::int64_t> first;
  std::int64_t last = 0;
  const Entries news = since(noteworthy(entries), known.until_ms);
  // Until the repair, the cluster keeps retrying, and each attempt can fail in a new way.
  const bool awaits_repair = known.health >= Health::no_redundancy && now.health == known.health;
  for (const ChronicleEntry& entry : news) {
    if (entry.what == Happened::told) continue;
    last = std::max(last, entry.at_ms);
    const bool is_retry = awaits_repair && had_failed(entry, entries, known.until_ms);
    if (!first && is_alarm(entry) && !is_retry && !is_over(entry, news)) first = entry.at_ms;
  }
  const bool incident = first.has_value();
  if (now.health == known.health)
    changed_ms_.erase(recipient);
  else
    first = std::min(first.value_or(now_ms), changed_ms_.try_emplace(recipient, now_ms).first->second);
  if (!first) return false;
  // An operator who restarts a machine knows that it is missing.
  const bool planned = !incident && std::ranges::any_of(news, [](const ChronicleEntry& entry) {
    return entry.what == Happened::shuts_down;
  });
  const std::int64_t waited = now_ms - *first;
  if (now.heals || planned) return waited >= patience_while_healing_ms;
  return waited >= patience_ms || (waited >= quiet_ms && now_ms - last >= quiet_ms);
}

}  // namespace systole::tools
