// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/alerts/schedule.hpp"

#include "common/base/ip.hpp"
#include "common/base/text.hpp"
#include "health/failures.hpp"
#include "health/incidents.hpp"
#include "health/outages.hpp"
#include "health/requests.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <set>
#include <tuple>
#include <utility>

namespace systole::alerts {
namespace {

using wire::ChronicleEntry;
using wire::Happened;

/// An incident is over when nothing happens for a while. If it continues, people are told after a minute, or after five
/// if the cluster is still repairing itself.
constexpr std::int64_t quiet_ms = 10'000, wait_max_ms = 60'000, wait_while_healing_max_ms = 300'000;

/// An outage, and the end of one, are reported when they have lasted this long.
constexpr std::int64_t steady_ms = 10'000;
constexpr std::int64_t minute_ms = 60'000, hour_ms = 60 * minute_ms, day_ms = 24 * hour_ms;
constexpr std::array reminder_pauses_ms{10 * minute_ms, 20 * minute_ms, 40 * minute_ms, hour_ms};
/// By how often the same thing was reported in the last day.
constexpr std::array repetition_pauses_ms{minute_ms, 5 * minute_ms, 25 * minute_ms, 2 * hour_ms, 6 * hour_ms};
/// The same for the end of a bad state that keeps returning. Its beginning is never delayed.
constexpr std::int64_t better_pause_max_ms = 25 * minute_ms;
/// After so many messages in an hour, outages that were over within seconds are collected for a while.
constexpr std::ptrdiff_t flood_messages = 10;
constexpr std::int64_t flood_pause_ms = 10 * minute_ms;

bool is_reported(const ChronicleEntry& entry, const std::string& recipient) {
  return entry.what == Happened::reported && entry.resource == recipient;
}

bool reports_outage(const ChronicleEntry& reported) {
  return static_cast<health::Health>(reported.rc) == health::Health::out_of_service;
}

AlertSchedule::Entries since(const AlertSchedule::Entries& entries, std::int64_t until_ms) {
  AlertSchedule::Entries later;
  std::ranges::copy_if(entries, std::back_inserter(later),
                       [&](const ChronicleEntry& entry) { return entry.at_ms > until_ms; });
  return later;
}

bool is_recorded_outage(const ChronicleEntry& entry) {
  return is_reported(entry, outage_record) && reports_outage(entry);
}

std::int64_t reminder_pause_ms(const AlertSchedule::Entries& entries, const std::string& recipient) {
  std::size_t in_a_row = 0;
  for (const ChronicleEntry& entry : entries)
    if (is_reported(entry, recipient))
      in_a_row = static_cast<health::Health>(entry.rc) >= health::Health::out_of_service ? in_a_row + 1 : 0;
  return reminder_pauses_ms.at(std::clamp<std::size_t>(in_a_row, 1, reminder_pauses_ms.size()) - 1);
}

/// What a recipient was told in the last day. It keeps a resource that fails all night from causing a message each
/// minute, and never delays anything else.
class Repetitions {
 public:
  Repetitions(const AlertSchedule::Entries& entries, const std::string& recipient, std::int64_t now_ms)
      : now_ms_(now_ms) {
    std::set<Kind> covered;
    for (const ChronicleEntry& entry : since(entries, now_ms - day_ms)) {
      if (is_alarm(entry)) covered.insert(kind_of(entry));
      if (!is_reported(entry, recipient)) continue;
      covered.insert(kind_of(static_cast<health::Health>(entry.rc), entry.status));
      for (const Kind& kind : std::exchange(covered, {})) reported_ms_[kind].push_back(entry.at_ms);
    }
  }

  bool delays(const ChronicleEntry& alarm) const { return delays(kind_of(alarm), day_ms); }
  bool delays(const Condition& bad) const { return delays(kind_of(bad.health, bad.topic), day_ms); }
  bool delays_end_of(const Informed& bad) const { return delays(kind_of(bad.health, bad.topic), better_pause_max_ms); }

 private:
  using Kind = std::tuple<Happened, std::string, std::string>;
  static Kind kind_of(const ChronicleEntry& alarm) {
    if (const auto request = health::request_in(alarm); request && request->has(health::RequestKind::is_rollout))
      return {alarm.what, alarm.node, std::to_string(alarm.at_ms)};  // never a repetition
    return {alarm.what, alarm.node, alarm.what == Happened::problem ? alarm.why : alarm.resource};
  }
  static Kind kind_of(health::Health health, std::int32_t topic) {
    return {Happened::reported, std::string(to_words(health)), std::to_string(topic)};
  }
  bool delays(const Kind& kind, std::int64_t pause_max_ms) const {
    const auto reported = reported_ms_.find(kind);
    if (reported == reported_ms_.end()) return false;
    const std::int64_t pause_ms =
        repetition_pauses_ms.at(std::min(reported->second.size(), repetition_pauses_ms.size()) - 1);
    return now_ms_ < reported->second.back() + std::min(pause_ms, pause_max_ms);
  }

  std::int64_t now_ms_;
  std::map<Kind, std::vector<std::int64_t>> reported_ms_;
};

/// Returns whether the entry is about a resource that had already failed on this node when people were last told.
bool had_failed(const ChronicleEntry& entry, const AlertSchedule::Entries& entries, const std::string& recipient,
                std::int64_t reported_ms) {
  if (entry.what != Happened::failed) return false;
  bool failed = false;
  for (const ChronicleEntry& earlier : entries) {
    if (earlier.at_ms > reported_ms) continue;
    if (is_reported(earlier, recipient) && static_cast<health::Health>(earlier.rc) < health::Health::no_redundancy)
      failed = false;
    if (earlier.what == Happened::failed && earlier.node == entry.node && earlier.resource == entry.resource)
      failed = true;
  }
  return failed;
}

/// While the cluster is configured, some things are missing for a moment.
bool is_over(const ChronicleEntry& finding, const AlertSchedule::Entries& entries) {
  return finding.what == Happened::problem && std::ranges::any_of(entries, [&](const ChronicleEntry& later) {
           return later.what == Happened::problem_over && later.at_ms >= finding.at_ms && later.why == finding.why;
         });
}

/// Returns each request with its latest stage.
std::vector<health::Request> requests_since(const AlertSchedule::Entries& entries, std::int64_t from_ms) {
  std::vector<health::Request> all;
  for (const ChronicleEntry& entry : since(entries, from_ms)) {
    const auto request = health::request_in(entry);
    if (!request) continue;
    std::erase_if(all, [&](const health::Request& earlier) { return request->continues(earlier); });
    all.push_back(*request);
  }
  return all;
}

/// Names can end with a number, and addresses can begin with one.
bool is_measurement(std::string_view word) {
  const std::size_t begin = word.find_first_not_of('(');
  if (begin == word.npos || begin != word.find_first_of("0123456789")) return false;
  const std::string_view bare = word.substr(begin, word.find_last_not_of(").,:;") + 1 - begin);
  return !parse_ip(bare.substr(0, bare.find('/')));
}

/// Returns what stays the same while a fault lasts. Its text may have the free space, the lag or the error of the last
/// attempt, but is all that tells two warnings apart.
std::string identity_of(const health::Finding& finding) {
  using enum health::Kind;
  std::string text;
  if (std::ranges::contains(std::array{manager_problem, configuration_problem, agent_warning, database_warning},
                            finding.kind))
    for (const std::string& word : words(finding.text))
      if (!is_measurement(word)) text += word;
  return join({std::string(name_of(finding.kind)), finding.node, finding.resource, text}, " ");
}

}  // namespace

bool is_alarm(const ChronicleEntry& entry) {
  switch (entry.what) {
    case Happened::lost:
    case Happened::lease_over:
    case Happened::expelled:
    case Happened::degraded:
    case Happened::problem:
      return true;
    case Happened::fenced:
      return entry.operation != "on" || entry.rc != 0;
    case Happened::failed:
      return health::cause_of(entry.why) != health::Cause::planned_restart &&
             health::cause_of(entry.why) != health::Cause::not_joined;
    case Happened::started:
      return !entry.why.empty();
    case Happened::noted: {
      const auto request = health::request_in(entry);
      return request &&
             (request->has(health::RequestKind::is_rollout) ? !request->is_running() : request->has_failed());
    }
    case Happened::shuts_down:
    case Happened::leads:
    case Happened::joined:
    case Happened::done:
    case Happened::out_of_service:
    case Happened::in_service:
    case Happened::recovered:
    case Happened::configured:
    case Happened::problem_over:
    case Happened::reported:
    case Happened::warned:  // if the problem lasts, the cluster's health changes
      return false;
  }
  return false;
}

std::string main_reason(const health::StatusView& view) {
  return view.health() == health::Health::well ? "" : view.findings.of(view.health()).front().text;
}

Condition condition_of(const health::StatusView& view) {
  const std::vector<health::Finding> outages = view.findings.of(health::Health::out_of_service);
  std::set<std::string> faults;
  for (const health::Finding& each : view.findings.all())
    if (outages.empty() && each.severity() != health::Health::well && each.kind != health::Kind::tables_unproven)
      faults.insert(identity_of(each));
  std::string topic = join(std::vector(faults.begin(), faults.end()), "\n");
  // The reasons change while the cluster tries to recover. Only other resources make it another outage.
  for (const health::ResourceView& resource : view.resources)
    if (std::ranges::count(outages, resource.id, &health::Finding::resource) > 0) topic += resource.id + " ";
  return {.health = view.health(),
          .heals = view.findings.healing() != nullptr,
          .topic = static_cast<std::int32_t>(std::hash<std::string>{}(topic))};
}

bool had_outage(const AlertSchedule::Entries& entries, std::int64_t until_ms) {
  const AlertSchedule::Entries news = since(health::noteworthy(entries), until_ms);
  // The scheduler may also move a resource without a request or a failure.
  constexpr std::int64_t brief_ms = 3'000;
  const bool has_alarm = std::ranges::any_of(news, is_alarm);
  const auto is_back = [&](const std::optional<health::Outage>& outage) {
    return outage && outage->to_ms > until_ms && (has_alarm || *outage->to_ms - outage->from_ms >= brief_ms);
  };
  // Finding the incidents costs much more than finding the outages.
  return std::ranges::any_of(news, is_recorded_outage) ||
         (std::ranges::any_of(health::outages_of(entries), is_back) &&
          std::ranges::any_of(health::incidents_of(entries), is_back, &health::Incident::outage));
}

std::int64_t announced_pause_ms(const AlertSchedule::Entries& entries, std::int64_t now_ms) {
  std::int64_t pause_ms = 0;
  for (const health::Request& each : requests_since(entries, now_ms - minute_ms))
    if (each.is_running()) pause_ms = std::max(pause_ms, each.kind->pause_ms);
  return pause_ms;
}

Informed AlertSchedule::informed(const Entries& entries, const std::string& recipient) {
  Informed newest;
  for (const ChronicleEntry& entry : entries)
    if (is_reported(entry, recipient) && entry.at_ms >= newest.until_ms)
      newest = {entry.at_ms, static_cast<health::Health>(entry.rc), entry.status};
  return newest;
}

void AlertSchedule::observe(const Condition& now, std::int64_t now_ms) {
  if (now_ms < now_ms_) *this = {};  // the clock was set back
  const bool is_out = now.health == health::Health::out_of_service,
             was_out = now_.health == health::Health::out_of_service;
  if (!steady_since_ms_ || is_out != was_out || (is_out && now.topic != now_.topic)) steady_since_ms_ = now_ms;
  if (is_out && !outage_since_ms_) outage_since_ms_ = now_ms;
  // A pause that has ended as announced is not the beginning of the next one.
  const bool was_announced = was_out && outage_since_ms_ && now_ms - *outage_since_ms_ < now_.announced_ms;
  if (!is_out && (was_announced || now_ms - *steady_since_ms_ >= steady_ms)) outage_since_ms_.reset();
  if (now.health != now_.health) health_since_ms_ = now_ms;
  now_ = now;
  now_ms_ = now_ms;
}

std::optional<std::int64_t> AlertSchedule::unreported_change(const Informed& known) const {
  const bool is_out = now_.health == health::Health::out_of_service,
             knows_out = known.health == health::Health::out_of_service;
  if (is_out == knows_out && (!is_out || now_.topic == known.topic)) return std::nullopt;
  const auto since_ms = knows_out ? steady_since_ms_ : outage_since_ms_;
  const std::int64_t wait_ms = std::max(steady_ms, knows_out ? 0 : now_.announced_ms);
  return since_ms && now_ms_ - *since_ms >= wait_ms ? since_ms : std::nullopt;
}

bool AlertSchedule::is_due(const Entries& entries, const std::string& recipient) {
  const Informed known = informed(entries, recipient);
  if (now_.health == known.health) changed_ms_.erase(recipient);
  if (now_.health != known.health || now_.topic == known.topic)
    other_topic_ms_.erase(recipient);
  else
    other_topic_ms_.try_emplace(recipient, now_ms_);
  if (unreported_change(known)) return true;
  const bool knows_out = known.health == health::Health::out_of_service;
  if (known.health >= health::Health::out_of_service && now_.health == known.health)
    return now_ms_ >= known.until_ms + reminder_pause_ms(entries, recipient) ||
           is_incident_due(entries, recipient, known);
  // Otherwise the next seconds show whether the outage lasts, or whether its end does.
  return !knows_out && !follows_outage() && is_incident_due(entries, recipient, known);
}

bool AlertSchedule::is_incident_due(const Entries& entries, const std::string& recipient, const Informed& known) {
  // A restarted helper knows nothing for a moment, which must not become the subject of a message that is due.
  if (now_.health == health::Health::unknown && now_.heals && now_ms_ - health_since_ms_ < steady_ms) return false;
  if (now_.health != known.health &&
      (known.health == health::Health::unknown || now_.health == health::Health::problems)) {
    const std::int64_t lasts_ms = now_ms_ - changed_ms_.try_emplace(recipient, now_ms_).first->second;
    if (known.health == health::Health::unknown) return lasts_ms >= (now_.heals ? wait_max_ms : steady_ms);
    // A new problem, such as a silent link, may be the first second of an outage.
    if (known.health == health::Health::well && lasts_ms < quiet_ms) return false;
  }
  const Entries all = health::noteworthy(entries), news = since(all, known.until_ms);
  const Repetitions repetitions(all, recipient, now_ms_);
  const auto is_recent = [&](const auto& entry) {
    return is_reported(entry, recipient) && entry.at_ms > now_ms_ - hour_ms;
  };
  const bool is_worse = now_.health > known.health;
  const bool is_other_fault =
      now_.health == known.health && now_.health != health::Health::well && now_.topic != known.topic;
  const auto was_long = [&](const health::Outage& each) {
    return each.to_ms > known.until_ms && *each.to_ms - each.from_ms >= steady_ms;
  };
  const bool floods = std::ranges::count_if(all, is_recent) >= flood_messages &&
                      std::ranges::none_of(news, is_recorded_outage) && !is_other_fault &&
                      std::ranges::none_of(health::outages_of(entries), was_long);
  const bool outage = known.health != health::Health::out_of_service && had_outage(entries, known.until_ms);
  // The first entry of a recipient is not a message.
  const bool had_message =
      std::ranges::count_if(all, [&](const auto& each) { return is_reported(each, recipient); }) > 1;
  if (!is_worse && had_message && now_ms_ < known.until_ms + (!outage ? minute_ms : floods ? flood_pause_ms : 0))
    return false;
  // A fault that the recipient knows must not hide another one with the same verdict.
  if (is_other_fault && now_.health <= health::Health::no_redundancy && !repetitions.delays(now_) &&
      now_ms_ - other_topic_ms_.at(recipient) >= (now_.heals ? wait_while_healing_max_ms : wait_max_ms))
    return true;
  // Until the repair, the cluster keeps retrying, and each attempt can fail in a new way.
  const bool awaits_repair = known.health >= health::Health::no_redundancy && now_.health == known.health;
  std::optional<std::int64_t> first;
  std::int64_t last = 0;
  for (const ChronicleEntry& entry : news) {
    if (entry.what == Happened::reported && entry.resource != outage_record) continue;
    last = std::max(last, entry.at_ms);
    const bool is_news = is_alarm(entry) && !is_over(entry, news) && (is_worse || !repetitions.delays(entry)) &&
                         !(awaits_repair && had_failed(entry, entries, recipient, known.until_ms));
    if (!first && (is_news || outage)) first = entry.at_ms;
  }
  const bool incident = first.has_value();
  if (now_.health != known.health) {
    const std::int64_t changed_ms = changed_ms_.try_emplace(recipient, now_ms_).first->second;
    if (is_worse || !repetitions.delays_end_of(known)) first = std::min(first.value_or(now_ms_), changed_ms);
  }
  if (!first) return false;
  // An operator who restarts a machine, or puts it into standby, knows that it is missing.
  const auto explains = [](const health::Request& each) {
    return each.has(health::RequestKind::takes_node_out) ||
           (each.is_running() && !each.has(health::RequestKind::is_minor));
  };
  const bool planned = !incident && is_worse && std::ranges::any_of(requests_since(all, *first - minute_ms), explains);
  const std::int64_t waited = now_ms_ - *first;
  if (now_.heals || planned) return waited >= (outage ? wait_max_ms : wait_while_healing_max_ms);
  return waited >= wait_max_ms || (waited >= quiet_ms && now_ms_ - last >= quiet_ms);
}

}  // namespace systole::alerts
