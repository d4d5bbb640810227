// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/protocol/sync_coordinator.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agents/mysql/protocol/replica_ranking.hpp"
#include "common/base/coverage_marks.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

std::string_view to_string(SyncState state) {
  switch (state) {
    case SyncState::replica:
      return "replica";
    case SyncState::in_sync:
      return "in sync";
    case SyncState::solo:
      return "solo";
    case SyncState::joining:
      return "joining";
    case SyncState::sync:
      return "sync";
    case SyncState::stalled:
      return "stalled";
    case SyncState::outdated:
      return "outdated";
  }
  return "";
}

// ---- SyncView

const Record& SyncView::record() const {
  return cluster.shared ? newer(*cluster.shared, own) : own;
}

PromotionFacts SyncView::promotion_facts() const {
  PromotionFacts facts{.self = rules.self,
                       .identity = rules.identity,
                       .durability = durability(),
                       .shared = cluster.shared,
                       .own = own,
                       .majority = cluster.majority,
                       .wanted = rules.instances};
  facts.other = what_is_known_of(other_node(facts), cluster, record());
  facts.operator_confirmed = confirmed && *confirmed == record();
  for (const auto& [node, report] : cluster.reports)
    if (report.kind != Report::Kind::down && is_member(node)) facts.present += 1;
  return facts;
}

const Report* SyncView::report_of(const std::string& node) const {
  const auto found = cluster.reports.find(node);
  return found == cluster.reports.end() ? nullptr : &found->second;
}

std::string SyncView::identity_of(const std::string& node) const {
  const Report* const reported = report_of(node);
  return reported == nullptr ? std::string{} : reported->identity;
}

bool SyncView::is_member(const std::string& node) const {
  return has(cluster.members, node);
}

bool SyncView::has_newer_primary() const {
  const Report* const primary = report_of(record().primary);
  return primary != nullptr && primary->kind == Report::Kind::primary && is_member(record().primary) &&
         is_older(server.release, primary->release);
}

bool SyncView::is_fit(const std::string& node) const {
  const Report* const reported = report_of(node);
  return reported != nullptr && reported->kind == Report::Kind::replica && reported->streams &&
         reported->behind_s == 0 && reported->epoch == record().epoch && node != rules.self && is_member(node) &&
         !is_older(reported->release, server.release) && !reported->checks.data.is_proving_recovery();
}

bool SyncView::is_sound(const std::string& node) const {
  if (!is_fit(node)) return false;
  const Report& report = *report_of(node);
  return !report.fault && !report.disk_nearly_full && report.checks.data.damaged.empty();
}

std::string SyncView::best_replica(const std::function<bool(const std::string&)>& is_eligible) const {
  std::string best;
  const auto is_better = [&](const std::string& node) {
    if (is_sound(node) != is_sound(best)) return is_sound(node);
    return advantage_of(*report_of(node), *report_of(best)) != Advantage::none;
  };
  for (const auto& [node, report] : cluster.reports)
    if (is_fit(node) && is_eligible(node) && (best.empty() || is_better(node))) best = node;
  return best;
}

void SyncView::write(const Record& wanted, bool own_first, SyncEffects& out) {
  if (writing || !cluster.shared || !read_at) return;
  writing = WriteRecord{.from = *cluster.shared, .wanted = wanted, .own_first = own_first};
  if (own_first) own = newer(own, wanted);  // from now on it counts as written, even if the rest fails
  out.push_back(*writing);
}

void SyncView::hold_writes(bool on, SyncEffects& out) {
  if (server.answers && std::exchange(server.holds_writes, on) != on) out.push_back(HoldWrites{on});
}

void SyncView::set_source(bool on, SyncEffects& out) {
  server.source_on = on;
  out.push_back(SetSource{.on = on, .first = on ? std::nullopt : std::optional(publish_first())});
}

// ---- SyncCoordinator

SyncCoordinator::SyncCoordinator(SyncRules rules, Record own, Time begin)
    : view_{.rules = std::move(rules),
            .own = std::move(own),
            .next_read = begin,
            .publish_first = [this] { return published_.emplace(report()); }},
      primary_(view_, begin),
      since_(begin) {}

std::vector<SyncEffect> SyncCoordinator::step(Time now, const SyncEvent& event) {
  SyncEffects out;
  std::visit([&](const auto& each) { on(now, each, out); }, event);
  if (!view_.leads()) {
    primary_.rest(out);
    replica_.decide(now, out);
  } else if (view_.server.answers) {
    primary_.lead(now, out);
  }
  if (std::holds_alternative<ServerView>(event)) read(now, out);
  publish(out);
  note_state(now);
  return out;
}

SyncState SyncCoordinator::state() const {
  const Record& now = view_.record();
  if (!view_.leads())
    return is_in_sync(now, view_.rules.self, view_.rules.identity) ? SyncState::in_sync : SyncState::replica;
  if (now.exists() && now.primary != view_.rules.self) return SyncState::outdated;
  if (now.in_sync.empty()) return primary_.is_admitting() ? SyncState::joining : SyncState::solo;
  return primary_.is_stalled() ? SyncState::stalled : SyncState::sync;
}

bool SyncCoordinator::would_promotion_wait() const {
  if (view_.leads()) return false;
  const bool record_decides = view_.record().exists() && view_.confirmed != view_.record();
  return is_draining() || std::ranges::any_of(view_.cluster.reports, [&](const auto& each) {
           return each.first != view_.rules.self && view_.is_member(each.first) && is_starting(each.second) &&
                  (!record_decides || may_have_more(view_.record(), view_.rules.self, each.first));
         });
}

bool SyncCoordinator::is_successor() const {
  const Report* const primary = view_.report_of(view_.record().primary);
  const AdminRequest* const request = primary != nullptr && primary->tasks.request ? &*primary->tasks.request : nullptr;
  return state() == SyncState::in_sync && request != nullptr && request->stage == AdminRequest::Stage::switching &&
         request->node == view_.rules.self && primary->epoch == view_.record().epoch &&
         view_.is_member(view_.record().primary);
}

std::optional<Time> SyncCoordinator::idle_until(Time now) const {
  constexpr Duration idle_max = 500ms, settled_after = 2s;
  const ServerView& server = view_.server;
  const bool is_healthy =
      leads() ? state() == SyncState::sync && server.source_on && server.clients == 1 && !primary_.proof().is_invalid()
              : !record().in_sync.empty() && server.streams && !server.applies &&
                    server.acknowledges == view_.is_in_sync_replica() && !replica_.is_urgent();
  const bool has_work = server.fault || server.tasks.request || !server.why_incomplete.empty() || view_.writing ||
                        view_.cluster.shared != view_.own;
  if (!server.answers || !is_healthy || has_work || now - since_ < settled_after) return std::nullopt;
  return std::min(view_.next_read, now + idle_max);
}

void SyncCoordinator::on(Time now, const ServerView& seen, SyncEffects& out) {
  const ServerView before = std::exchange(view_.server, seen);
  if (seen.answers || !seen.alive) note_role(now, seen.alive && seen.writable);
  primary_.note_sample(now, before, out);
  replica_.note_sample(now, before);
}

void SyncCoordinator::on(Time now, const ClusterView& seen, SyncEffects& out) {
  view_.cluster = seen;
  view_.own = newer(view_.own, seen.own);
  view_.read_at = now;
  view_.next_read = now + view_.rules.read_every;
  view_.reading = false;
  primary_.note_cluster(now);
  agree_on_record(out);
  const Report* const ours = view_.report_of(view_.rules.self);
  if (published_ && (ours == nullptr || *ours != *published_)) published_.reset();  // the cluster has lost it
}

void SyncCoordinator::on(Time now, const WriteEnded& ended, SyncEffects& out) {
  if (!view_.writing || view_.writing->wanted != ended.wanted) return;
  view_.writing.reset();
  view_.next_read = now;                                             // in any case, read what is stored now
  if (ended.outcome != Outcome::done) return view_.read_at.reset();  // write nothing before the record was read again
  view_.cluster.shared = ended.wanted;
  primary_.note_stored(now, ended.wanted, out);
  if (view_.leaving.empty()) view_.own = newer(view_.own, ended.wanted);
  const Record& stored = ended.wanted;
  out.push_back(
      Say{.text = fmt::format("{} is the primary, and {} is in sync (primary record {}.{})", stored.primary,
                              stored.in_sync.empty() ? "no replica" : stored.in_sync, stored.epoch, stored.sequence)});
}

void SyncCoordinator::on(Time now, const OperatorConfirmation& word, SyncEffects&) {
  view_.confirmed = word.record;
  view_.next_read = now;
}

void SyncCoordinator::agree_on_record(SyncEffects& out) {
  if (!view_.cluster.shared || *view_.cluster.shared == view_.own) return;
  // Only a completed promotion writes such a record to this node's disk, see other_node().
  const bool promotes_us =
      view_.cluster.shared->primary == view_.rules.self && view_.cluster.shared->epoch > view_.own.epoch;
  if (promotes_us && (view_.own.exists() || !view_.leads())) return;
  if (!view_.leaving.empty() && is_newer(*view_.cluster.shared, view_.own)) return;  // see go_alone()
  // Keep the old copy: it tells the next start that this node was the primary, and must remove unacknowledged
  // transactions.
  if (tail_undecided_ && view_.cluster.shared->primary != view_.rules.self &&
      is_newer(*view_.cluster.shared, view_.own))
    return;
  if (is_newer(*view_.cluster.shared, view_.own)) {
    view_.own = *view_.cluster.shared;
    out.push_back(KeepOwn{view_.own});
  } else {
    cover("own copy written to the cluster");
    view_.write(view_.own, true, out);  // this copy is newer: a write was never confirmed, or an older CIB was restored
  }
}

/// The cluster is asked only after a look at the server. The interval begins with the answer, because reading may take
/// longer than the interval.
void SyncCoordinator::read(Time now, SyncEffects& out) {
  const bool urgent =
      replica_.is_urgent() || primary_.is_stalled() || view_.server.longest_wait >= view_.rules.ack_timeout / 2;
  if (urgent && view_.read_at) view_.next_read = std::min(view_.next_read, *view_.read_at + view_.rules.read_stalled);
  if (view_.reading || view_.writing || now < view_.next_read) return;
  view_.reading = true;
  view_.asked_at = now;
  out.push_back(ReadCluster{});
}

Report SyncCoordinator::report() const {
  const ServerView& server = view_.server;
  Report report{.epoch = record().epoch,
                .sequence = record().sequence,
                .identity = view_.rules.identity,
                .sync_unproven = primary_.proof().is_invalid()};
  if (!server.alive) return report;
  if (leads())
    primary_.describe(report);
  else
    replica_.describe(report, published_ && published_->behind_s > 0);
  report.checks = server.checks;
  report.archives = server.archives;
  report.durability = view_.durability();
  report.at_max_connections = server.at_max_connections;
  report.disk_nearly_full = server.disk_nearly_full;
  report.closed_ports = server.closed_ports;
  report.is_deserted = server.is_deserted;
  report.canary = server.canary;
  report.held_up_by = words_for_report(server.held_up_by);
  report.events_off = words_for_report(server.events_off);
  report.release = server.release;
  if (server.fault) report.fault = Fault{server.fault->kind, words_for_fault(server.fault->text)};
  report.metrics = server.metrics;
  report.pid = server.pid;
  report.tasks = server.tasks;
  report.tasks.refusal = words_for_report(server.tasks.refusal);
  report.age = server.age;
  report.is_below_mark = server.is_below_mark;
  return report;
}

void SyncCoordinator::publish(SyncEffects& out) {
  if (primary_.proof().awaits_last_report()) return;
  const Report wanted = report();
  if (published_ && *published_ == wanted) return;
  published_ = wanted;
  out.push_back(Publish{wanted});
}

void SyncCoordinator::note_role(Time now, bool writable) {
  tail_undecided_ = writable || (tail_undecided_ && !view_.server.answers);
  if (writable == view_.leads()) return;
  view_.led_since = writable ? std::optional(now) : std::nullopt;
}

void SyncCoordinator::note_state(Time now) {
  if (state() == last_state_) return;
  last_state_ = state();
  since_ = now;
}

}  // namespace systole::mysql
