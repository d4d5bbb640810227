// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/alerts/reporter.hpp"

#include <fmt/format.h>

#include "cib/xml/alerts.hpp"
#include "common/base/names.hpp"
#include "common/base/text.hpp"
#include "services/control/commands.hpp"

namespace systole::alerts {
namespace {

namespace ipc = wire::ipc;

constexpr std::int64_t without_leader_ms = 20'000, status_every_ms = 5'000, retry_ms = 60'000;
constexpr std::size_t reason_bytes_max = 200;

/// The wall clock may have been set back.
bool is_within(std::int64_t now_ms, std::int64_t since_ms, std::int64_t span_ms) {
  return now_ms >= since_ms && now_ms < since_ms + span_ms;
}

wire::ChronicleEntry reported_entry(const std::string& recipient, const health::StatusView& view, std::int64_t now_ms) {
  const Condition condition = condition_of(view);
  return {.at_ms = now_ms,
          .what = wire::Happened::reported,
          .resource = recipient,
          .rc = static_cast<std::int32_t>(condition.health),
          .status = condition.topic};
}

}  // namespace

bool is_own(const cib::Alert& alert) {
  return alert.path.substr(alert.path.rfind('/') + 1) == own_program;
}

Result<void> Reporter::poll(std::int64_t now_ms) {
  const auto reported = report(now_ms);
  return reported ? publish_failure() : reported;
}

Result<void> Reporter::report(std::int64_t now_ms) {
  // The chronicle comes first. Otherwise the news that the leader is lost could be left to that leader.
  const std::uint64_t before = chronicle_.mark;
  if (const auto read = read_chronicle(now_ms); !read) return read;
  const auto reply = daemon_.ask(ipc::QueryCluster{});
  if (!reply) return reply.error();
  if (!reply->cluster) return refusal(*reply);
  if (const auto read = read_alerts(*reply->cluster); !read) return read;
  if (!reports(*reply->cluster, now_ms)) return {};
  run_programs(*reply->cluster, now_ms);
  const bool is_calm = before == chronicle_.mark && !schedule_.follows_outage();
  if (people_.empty() || (is_calm && is_within(now_ms, checked_ms_, status_every_ms))) return {};
  checked_ms_ = now_ms;
  return inform(now_ms);
}

/// The first call also removes what an earlier process has left.
Result<void> Reporter::publish_failure() {
  std::erase_if(failures_,
                [&](const auto& each) { return !std::ranges::contains(people_, each.first, &cib::Recipient::id); });
  const auto first = std::ranges::find_if(failures_, [](const auto& each) { return !each.second.why.empty(); });
  const std::string text = first == failures_.end() ? "" : fmt::format("{}: {}", first->first, first->second.why);
  if (published_ == text) return {};
  ipc::SetAttribute set;
  set.name = undelivered_attribute;
  if (!text.empty()) set.value = text;
  set.is_private = true;
  const auto reply = daemon_.ask(set);
  if (!reply) return reply.error();
  if (reply->exit_code != 0) return refusal(*reply);
  published_ = text;
  return {};
}

Result<void> Reporter::read_alerts(const ipc::ClusterInfo& cluster) {
  if (configuration_ == cluster.configuration) return {};
  auto alerts = control::configured_alerts(daemon_);
  if (!alerts) return alerts.error();
  configuration_ = cluster.configuration;
  programs_.clear();
  people_.clear();
  for (cib::Alert& alert : *alerts) {
    if (is_own(alert))
      people_.insert(people_.end(), alert.recipients.begin(), alert.recipients.end());
    else
      programs_.push_back(std::move(alert));
  }
  return {};
}

/// Entries that are there at the first call are not news.
Result<void> Reporter::read_chronicle(std::int64_t now_ms) {
  const auto changed = control::update_chronicle(daemon_, chronicle_);
  if (!changed) return changed.error();
  if (*changed) {
    if (seen_) news_.append_range(beyond(*seen_, chronicle_.entries));
    seen_ = numbers_of(chronicle_.entries);
  }
  // A message that is dated in the future would hold up all others, and seem to cover what happens until then.
  const auto before = std::exchange(redated_ms_, {});
  for (wire::ChronicleEntry& entry : chronicle_.entries) {
    const std::pair id(entry.life, entry.number);
    if (const auto known = before.find(id); known != before.end() || entry.at_ms > now_ms)
      entry.at_ms = redated_ms_[id] = known != before.end() ? std::min(known->second, now_ms) : now_ms;
  }
  return {};
}

bool Reporter::reports(const ipc::ClusterInfo& cluster, std::int64_t now_ms) {
  if (!cluster.leader.empty()) {
    leaderless_ms_ = 0;
    if (cluster.leader != cluster.self) {
      news_.clear();
      attributes_.reset();
      schedule_ = {};
      failures_.clear();
    }
    return cluster.leader == cluster.self;
  }
  if (leaderless_ms_ == 0) leaderless_ms_ = now_ms;
  return !is_within(now_ms, leaderless_ms_, without_leader_ms);
}

/// Attributes change too often for the chronicle, so they are compared with those of the previous poll.
std::vector<Occasion> Reporter::changed_attributes(std::int64_t now_ms) {
  std::vector<Occasion> changes;
  if (std::ranges::none_of(programs_, &cib::Alert::attributes)) {
    attributes_.reset();
    return changes;
  }
  const auto situation = control::gather_situation(daemon_);
  if (!situation) return changes;
  const bool is_first = !attributes_;
  if (is_first) attributes_.emplace();
  for (const auto& [node, state] : situation->status.nodes) {
    cib::Pairs before = std::exchange((*attributes_)[node], state.transient), now = state.transient;
    for (const auto& [name, value] : before) now.try_emplace(name);
    for (const auto& [name, value] : now)
      if (!is_first && before[name] != value)
        changes.push_back({.entry = {.at_ms = now_ms, .node = node.value}, .attribute = name, .value = value});
  }
  return changes;
}

void Reporter::run_programs(const ipc::ClusterInfo& cluster, std::int64_t now_ms) {
  std::vector<Occasion> occasions;
  for (wire::ChronicleEntry& entry : std::exchange(news_, {})) occasions.push_back({.entry = std::move(entry)});
  std::ranges::move(changed_attributes(now_ms), std::back_inserter(occasions));
  for (Occasion& occasion : occasions) {
    const auto node = std::ranges::find(cluster.nodes, occasion.entry.node, &ipc::NodeInfo::name);
    occasion.node_id = node == cluster.nodes.end() ? 0 : node->id;
    occasion.sequence = ++sequence_;
  }
  if (!programs_.empty() && !occasions.empty()) outlets_.run_programs(occasions, programs_);
}

Result<void> Reporter::inform(std::int64_t now_ms) {
  auto view = control::gather_status(daemon_);
  if (!view) return view.error();
  view->findings.remove(health::Kind::tables_unproven);
  view->findings.remove(health::Kind::alert_undelivered);
  Condition condition = condition_of(*view);
  condition.announced_ms = announced_pause_ms(chronicle_.entries, now_ms);
  schedule_.observe(condition, now_ms);
  // Without a leader, this node does not know whether the others serve the clients.
  const Informed recorded = AlertSchedule::informed(chronicle_.entries, outage_record);
  if (const auto since_ms = schedule_.unreported_change(recorded);
      since_ms && !view->cluster.leader.empty() && view->health() != health::Health::unknown) {
    wire::ChronicleEntry change = reported_entry(outage_record, *view, now_ms);
    change.why = main_reason(*view);
    change.lasted_ms = now_ms - *since_ms;
    if (const auto noted = note(recorded, std::move(change)); !noted) return noted;
    if (const auto read = read_chronicle(now_ms); !read) return read;
  }
  for (const cib::Recipient& recipient : people_)
    if (const auto done = inform(recipient, *view, now_ms); !done) return done;
  return {};
}

Result<void> Reporter::inform(const cib::Recipient& recipient, const health::StatusView& view, std::int64_t now_ms) {
  const Informed known = AlertSchedule::informed(chronicle_.entries, recipient.id);
  wire::ChronicleEntry reported = reported_entry(recipient.id, view, now_ms);
  if (known.until_ms == 0) {  // it is new: the past does not concern it, but an outage that lasts does
    if (view.health() >= health::Health::out_of_service) reported.rc = static_cast<std::int32_t>(health::Health::well);
    return note(known, std::move(reported));
  }
  bool is_due = schedule_.is_due(chronicle_.entries, recipient.id);
  if (const auto failed = failures_.find(recipient.id); failed != failures_.end()) {
    if (is_within(now_ms, failed->second.at_ms, retry_ms)) return {};
    is_due = is_due || !failed->second.why.empty();  // only a delivery shows that the next one would arrive
  }
  failures_.erase(recipient.id);
  if (!is_due) return {};
  Failure& failure = failures_[recipient.id] = {.at_ms = now_ms};
  if (const auto sent = outlets_.send(message_about(view, chronicle_.entries, known), recipient); !sent) {
    failure.why = utf8_prefix(sent.error().what, reason_bytes_max);
    outlets_.log(fmt::format("cannot tell {}: {}; trying again in a minute", recipient.id, sent.error().what));
    return {};
  }
  const auto noted = note(known, std::move(reported));
  if (noted) failures_.erase(recipient.id);
  return noted;
}

Result<void> Reporter::note(const Informed& known, wire::ChronicleEntry reported) {
  reported.at_ms = std::max(reported.at_ms, known.until_ms + 1);  // the previous leader's clock may be ahead
  const auto reply = daemon_.ask(ipc::WriteChronicle{std::move(reported)});
  if (!reply) return reply.error();
  return reply->exit_code == 0 ? Result<void>{} : Result<void>{refusal(*reply)};
}

}  // namespace systole::alerts
