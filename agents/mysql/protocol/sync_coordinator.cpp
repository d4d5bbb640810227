// SPDX-License-Identifier: GPL-2.0-or-later
// Each function checks the most dangerous case first, which is to acknowledge too much.
#include "agents/mysql/protocol/sync_coordinator.hpp"
#include <fmt/format.h>
#include <algorithm>
#include <utility>
#include "common/base/probe.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration complaint_every = 60s, question_every = 5s;

/// A sample checks where a reader comes from, and a confirmation only its account, so only the ids are compared.
bool are_same_connections(const std::vector<Reader>& before, const std::vector<Reader>& now) {
  const auto is_in = [](const std::vector<Reader>& all, const Reader& one) {
    return std::ranges::count(all, one.id, &Reader::id) > 0;
  };
  return std::ranges::all_of(before, [&](const Reader& each) { return is_in(now, each); }) &&
         std::ranges::all_of(now, [&](const Reader& each) { return !each.from_node || is_in(before, each); });
}

}  // namespace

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

SyncCoordinator::SyncCoordinator(SyncRules rules, Record own, Time begin)
    : rules_(std::move(rules)),
      own_(std::move(own)),
      next_read_(begin),
      since_(begin),
      next_attempt_(begin),
      next_ending_(begin),
      back_off_(rules_.back_off_first),
      next_complaint_(begin),
      may_inherit_(own_.primary == rules_.self && !own_.in_sync.empty()) {
  right_left_at_ = begin;  // an earlier helper may have invited a replica
}

std::vector<SyncEffect> SyncCoordinator::step(Time now, const SyncEvent& event) {
  Effects out;
  std::visit([&](const auto& each) { on(now, each, out); }, event);
  decide(now, out);
  if (std::holds_alternative<SeenServer>(event)) read(now, out);
  publish(out);
  note_state(now);
  return out;
}

const Record& SyncCoordinator::record() const {
  return cluster_.shared ? newer(*cluster_.shared, own_) : own_;
}

SyncState SyncCoordinator::state() const {
  const Record& now = record();
  if (!leads()) return is_in_sync(now, rules_.self, rules_.identity) ? SyncState::in_sync : SyncState::replica;
  if (now.exists() && now.primary != rules_.self) return SyncState::outdated;
  if (now.in_sync.empty()) return joining_ == Joining::no ? SyncState::solo : SyncState::joining;
  return stalled_since_ ? SyncState::stalled : SyncState::sync;
}

PromotionFacts SyncCoordinator::promotion_facts() const {
  PromotionFacts promotion_facts{.self = rules_.self,
                                 .identity = rules_.identity,
                                 .durability = durability(),
                                 .shared = cluster_.shared,
                                 .own = own_,
                                 .majority = cluster_.majority,
                                 .wanted = rules_.instances};
  promotion_facts.other = what_is_known_of(other_node(promotion_facts), cluster_, record());
  promotion_facts.operator_confirmed = override_ && *override_ == record();
  for (const auto& [node, report] : cluster_.reports)
    if (report.kind != Report::Kind::down && is_member(node)) promotion_facts.present += 1;
  return promotion_facts;
}

bool SyncCoordinator::would_promotion_wait() const {
  if (leads()) return false;
  const bool record_decides = record().exists() && override_ != record();
  return is_draining() || std::ranges::any_of(cluster_.reports, [&](const auto& each) {
           return each.first != rules_.self && is_member(each.first) && is_starting(each.second) &&
                  (!record_decides || may_have_more(record(), rules_.self, each.first));
         });
}

bool SyncCoordinator::is_successor() const {
  const Report* const primary = report_of(record().primary);
  return state() == SyncState::in_sync && primary != nullptr && primary->successor == rules_.self &&
         primary->epoch == record().epoch && is_member(record().primary);
}

// ---- Events ---------------------------------------------------------------------------------------------------------

void SyncCoordinator::on(Time now, const SeenServer& seen, Effects& out) {
  if (seen.answers && seen.source_on != server_.source_on) counted_.reset();
  if (seen.answers && !seen.acknowledges && server_.acknowledges) without_right_at_ = now;
  server_ = seen;
  confirm_due_ = true;
  if (seen.answers && (!seen.applies || seen.streams)) is_draining_ = false;
  if (seen.answers || !seen.alive) note_role(now, seen.alive && seen.writable);
  prove(now, out);
  note_received();
  note_backlog(now);
  const bool flows = seen.alive && seen.answers && seen.streams && !seen.applier_failed;
  if (flows) broken_since_.reset();
  if (!flows && !broken_since_) broken_since_ = now;
}

void SyncCoordinator::on(Time now, const SeenCluster& seen, Effects& out) {
  cluster_ = seen;
  own_ = newer(own_, seen.own);
  read_at_ = now;
  next_read_ = now + rules_.read_every;
  reading_ = false;
  inherit_doubt();
  if (const Report* const replica = report_of(invited_))
    if (std::exchange(receiving_seen_, replica->receiving) != replica->receiving) progress_at_ = now;
  note_release();
  agree_on_record(out);
  const Report* const ours = report_of(rules_.self);
  if (published_ && (ours == nullptr || *ours != *published_)) published_.reset();  // the cluster has lost it
}

void SyncCoordinator::on(Time now, const WriteEnded& ended, Effects& out) {
  if (!writing_ || writing_->wanted != ended.wanted) return;
  writing_.reset();
  next_read_ = now;                                             // in any case, read what is stored now
  if (ended.outcome != Outcome::done) return read_at_.reset();  // write nothing before the record was read again
  cluster_.shared = stored_ = ended.wanted;
  if (ended.wanted.in_sync.empty()) left_at_ = now;
  if (const Evidence by = std::exchange(released_by_, Evidence::none); by != Evidence::none) {
    probe(fmt::format("release: {}", to_string(by)));
    out.push_back(Say{
        .level = Say::Level::warning,
        .text = fmt::format("the in-sync replica {} no longer acknowledges writes; the primary continues without it: "
                            "{}",
                            invited_, to_string(by))});
  }
  note_release();
  if (leaving_.empty()) own_ = newer(own_, ended.wanted);
  const Record& stored = ended.wanted;
  out.push_back(
      Say{.text = fmt::format("{} is the primary, and {} is in sync (primary record {}.{})", stored.primary,
                              stored.in_sync.empty() ? "no replica" : stored.in_sync, stored.epoch, stored.sequence)});
}

void SyncCoordinator::on(Time now, const BarrierEnded& ended, Effects& out) {
  if (joining_ != Joining::barrier) return;
  if (!ended.acknowledged) return give_up_joining(now, "it does not acknowledge", out);
  joining_ = Joining::confirm;
  confirming_ = confirm_due_ = false;
  barrier_at_ = now;
}

void SyncCoordinator::on(Time now, const Confirmed& confirmed, Effects& out) {
  if (joining_ != Joining::confirm) return;
  confirming_ = false;
  if (!confirmed.in_sync) {
    if (now - barrier_at_ < rules_.join_lag) return;  // ask again
    // Such an attempt keeps no writer waiting, so the next one can follow soon, in case the cause was removed.
    if (!confirmed.why_not.empty()) back_off_ = std::min(back_off_, rules_.back_off_unasked);
    give_up_joining(
        now, confirmed.why_not.empty() ? "it does not apply the received transactions in time" : confirmed.why_not,
        out);
    return;
  }
  // While the replica had no connection, another reader may have acknowledged writes that follow the barrier. The
  // replica still says that it acknowledges then.
  if (!are_same_connections(barrier_readers_, confirmed.readers))
    return give_up_joining(now, "a replica has disconnected since the barrier", out);
  joining_ = Joining::no;
  back_off_ = rules_.back_off_first;
  acknowledgers_.vouch();
  outsiders_.clear();
  const Record& before = record();
  if (before.primary != rules_.self || !before.in_sync.empty()) return;  // the record has changed meanwhile
  write(with_in_sync(before, invited_, identity_of(invited_)), true, out);
}

void SyncCoordinator::on(Time now, const OperatorConfirmation& word, Effects&) {
  override_ = word.record;
  next_read_ = now;
}

// ---- Decisions ------------------------------------------------------------------------------------------------------

void SyncCoordinator::decide(Time now, Effects& out) {
  if (leads()) {
    broken_since_.reset();
    if (server_.answers) lead(now, out);
  } else {
    joining_ = Joining::no;
    invited_.clear();
    stalled_since_.reset();
    doubts_ = doubts_ && record().primary == rules_.self && !record().in_sync.empty();
    hold_writes(false, out);
    follow(now, out);
  }
}

void SyncCoordinator::lead(Time now, Effects& out) {
  if (doubts_) hold_writes(true, out);
  if (!read_at_ || *read_at_ < *led_since_) {
    next_read_ = now;  // read the record that the promotion has just written
    return;
  }
  const Record& now_true = record();
  if (now_true.exists() && now_true.primary != rules_.self) {
    // Making it read-only would have to wait for blocked commits, and a clean shutdown would acknowledge them.
    out.push_back(KillServer{fmt::format("{} was promoted ({}): this server must no longer acknowledge writes",
                                         now_true.primary, to_string(now_true))});
    return;
  }
  if (!now_true.exists()) {
    // The server was promoted before there were records. Write the first one only if the cluster is known to have none.
    if (cluster_.shared) write(after_promotion_of(rules_.self, Record{}, rules_.identity), false, out);
    return;
  }
  if (now_true.rewinds < rewinds_ && leaving_.empty()) write(with_rewind(now_true), true, out);
  if (record().in_sync.empty()) return lead_alone(now, out);
  lead_in_sync(now, out);
}

void SyncCoordinator::lead_alone(Time now, Effects& out) {
  stalled_since_.reset();
  if (!doubts_) hold_writes(false, out);
  if (joining_ == Joining::confirm && !writing_) return confirm(now, out);
  if (joining_ != Joining::no || writing_) return;
  if (!go_alone(now, out) || repair_history(out)) return;
  if (!invite(now, out)) return;
  // Exactly one replica may acknowledge, because an acknowledgement does not say which one sent it.
  if (now < next_attempt_ || server_.clients != 1) return;
  // The replica that was invited before may not know yet that it no longer is.
  if (rules_.instances > 2 && now < right_left_at_ + 2 * rules_.ack_permit_ttl) return;
  set_source(true, out);
  joining_ = Joining::barrier;
  barrier_readers_ = server_.readers;
  out.push_back(CommitBarrier{});
}

/// Turns the source off, so that the primary continues without a replica. Returns false if this must wait.
///
/// It is not enough that the record, as read, names no replica: a leader shows a change before any other node has
/// stored it, and a restarted daemon finds it on its disk. Only a confirmed write proves that the cluster has stored
/// it. If no majority has, the evidence is checked again: storing may have taken long, and meanwhile the replica may
/// have returned, acknowledged writes, and failed again with the older record.
bool SyncCoordinator::go_alone(Time now, Effects& out) {
  if (!server_.source_on && !leaving_.empty()) restore_source(now, out);  // no helper has turned it off
  if (server_.source_on && stored_ != record() && !renounced_) {
    write(with_in_sync(record(), ""), false, out);
    return false;
  }
  if (!leaving_.empty() && !is_out(leaving_)) {
    next_read_ = std::min(next_read_, now);
    return false;
  }
  if (!leaving_.empty()) {
    leaving_.clear();
    own_ = newer(own_, record());
    out.push_back(KeepOwn{own_});  // not earlier: a new helper must also check the evidence
  }
  if (server_.source_on) set_source(false, out);
  stored_ = record();  // the source is off because of this record, even if an earlier helper did it
  doubts_ = false;
  hold_writes(false, out);
  return true;
}

bool SyncCoordinator::is_out(const std::string& node) const {
  if (cluster_.majority || renounced_) return true;
  if (reading_ || asked_at_ < left_at_) return false;
  Record before = record();
  before.in_sync = node;
  const bool word = override_ && override_->epoch == before.epoch && override_->in_sync == node;
  return may_release({.self = rules_.self,
                      .durability = durability(),
                      .shared = before,
                      .own = before,
                      .other = what_is_known_of(node, cluster_, record()),
                      .operator_confirmed = word}) != Evidence::none;
}

/// Notes when the cluster's record no longer names the replica that this node's copy still names. As soon as that
/// replica has such a record on its own disk, it can never count as in sync again, and no other evidence is needed.
void SyncCoordinator::note_release() {
  const auto& shared = cluster_.shared;
  if (shared && !shared->in_sync.empty()) leaving_.clear();
  const bool left = shared && own_.primary == rules_.self && !own_.in_sync.empty() && shared->epoch == own_.epoch &&
                    shared->primary == rules_.self && shared->in_sync.empty() && is_newer(*shared, own_);
  if (left && leaving_.empty()) left_by_ = *shared;
  if (left) leaving_ = own_.in_sync;
  const Report* const reported = report_of(leaving_);
  const bool knows = reported != nullptr && is_member(leaving_) &&
                     std::tie(reported->epoch, reported->sequence) >= std::tie(left_by_.epoch, left_by_.sequence);
  renounced_ = !leaving_.empty() && (renounced_ || knows);
}

/// Selects the replica to bring in sync, and returns whether it is ready. With three instances, the server could count
/// the former in-sync replica beside the invited one, so all connections are closed first. No writer waits for any of
/// them.
bool SyncCoordinator::invite(Time now, Effects& out) {
  const std::string chosen = candidate(now);
  const bool another = chosen != invited_;
  if (another) right_left_at_ = now;
  invited_ = chosen;
  if (!is_fit(invited_)) return false;
  const bool too_many = outsiders_.empty() && server_.clients > (another ? 0U : 1U);
  if (rules_.instances < 3 || !too_many || now < next_ending_) return true;
  next_ending_ = now + 2 * rules_.ack_permit_ttl;
  out.push_back(EndStreams{});
  return false;
}

/// The invited replica acknowledges already, so no writer waits while it applies what it has received.
void SyncCoordinator::confirm(Time now, Effects& out) {
  if (server_.clients != 1 || is_late(now)) return give_up_joining(now, "it no longer acknowledges writes", out);
  if (confirming_ || !confirm_due_) return;
  confirming_ = true;
  confirm_due_ = false;
  out.push_back(Confirm{invited_});
}

/// A replica acknowledges a transaction at its end, so a commit may wait for as long as more of it arrives there. The
/// news of that is late itself, hence the double timeout.
bool SyncCoordinator::is_late(Time now) const {
  return server_.longest_wait >= rules_.ack_timeout && (!progress_at_ || now - *progress_at_ >= 2 * rules_.ack_timeout);
}

void SyncCoordinator::lead_in_sync(Time now, Effects& out) {
  invited_ = record().in_sync;
  joining_ = Joining::no;
  if (!server_.source_on) restore_source(now, out);
  const bool must_leave = doubts_ || is_late(now);
  if (!must_leave && server_.clients > 0) {
    stalled_since_.reset();
    hold_writes(false, out);

    return;
  }
  if (!stalled_since_) {
    stalled_since_ = now;
    next_complaint_ = now + complaint_every;
    next_read_ = now;
  }
  if (!must_leave && now - *stalled_since_ < rules_.ack_timeout) return;
  hold_writes(true, out);  // writers wait anyway, and no sample is taken while the record is being stored
  release(now, out);
}

void SyncCoordinator::release(Time now, Effects& out) {
  const bool fresh = read_at_ && *read_at_ >= *stalled_since_;
  if (!fresh || writing_) return;
  const Evidence by = may_release(promotion_facts());
  if (by == Evidence::none) {
    ask_stopped(now, out);
    return complain(now, out);
  }
  released_by_ = by;
  next_attempt_ = now + back_off_;
  back_off_ = std::min(back_off_ * 2, rules_.back_off_last);
  write(with_in_sync(record(), ""), false, out);
}

/// A replica that was stopped while there was no primary has kept its place in sync, because it might have been the one
/// to take over. Only its own node can give that place up, and nothing of the agent runs there any more. Its stop may
/// have failed to publish that, but a helper would have given up the place within seconds.
void SyncCoordinator::ask_stopped(Time now, Effects& out) {
  const std::string& replica = record().in_sync;
  const Report* const reported = report_of(replica);
  const bool is_down = reported != nullptr && reported->kind == Report::Kind::down;
  if (now < next_question_ || !is_member(replica) || (!is_down && now - *stalled_since_ < 5 * rules_.ack_timeout))
    return;
  next_question_ = now + question_every;
  out.push_back(AskStopped{replica});
}

void SyncCoordinator::complain(Time now, Effects& out) {
  if (now < next_complaint_) return;
  next_complaint_ = now + complaint_every;
  out.push_back(
      Say{.level = Say::Level::error,
          .text = fmt::format("commits are waiting: the in-sync replica {} does not acknowledge them, and nothing "
                              "proves that it is out of service. Repair it, switch it on or fence it, or run 'systole "
                              "mysql force' here if it is gone for good. Restarting this server does not help",
                              record().in_sync)});
}

void SyncCoordinator::give_up_joining(Time now, std::string_view why, Effects& out) {
  probe("joining given up");
  joining_ = Joining::no;
  next_attempt_ = now + back_off_;
  out.push_back(
      Say{.level = Say::Level::warning,
          .text = fmt::format("{} is not in sync yet: {}. Retrying in {} s", invited_, why, to_ms(back_off_) / 1000)});
  back_off_ = std::min(back_off_ * 2, rules_.back_off_last);
}

// ---- Utilities ------------------------------------------------------------------------------------------------------

void SyncCoordinator::set_source(bool on, Effects& out) {
  server_.source_on = on;
  counted_.reset();
  if (on) return out.push_back(SetSource{.on = true});
  published_ = report();
  out.push_back(SetSource{.on = false, .first = published_});
}

void SyncCoordinator::restore_source(Time now, Effects& out) {
  set_source(true, out);
  doubt(now, "rpl_semi_sync_master_enabled was off, and is on again", out);
}

void SyncCoordinator::write(const Record& wanted, bool own_first, Effects& out) {
  if (writing_ || !cluster_.shared || !read_at_) return;
  writing_ = WriteRecord{.from = *cluster_.shared, .wanted = wanted, .own_first = own_first};
  if (own_first) own_ = newer(own_, wanted);  // from now on it counts as written, even if the rest fails
  out.push_back(*writing_);
}

void SyncCoordinator::agree_on_record(Effects& out) {
  if (!cluster_.shared || *cluster_.shared == own_) return;
  // Only a completed promotion writes such a record to this node's disk, see other_node().
  const bool promotes_us = cluster_.shared->primary == rules_.self && cluster_.shared->epoch > own_.epoch;
  if (promotes_us && (own_.exists() || !leads())) return;
  if (!leaving_.empty() && is_newer(*cluster_.shared, own_)) return;  // see go_alone()
  // Keep the old copy: it tells the next start that this node was the primary, and must remove unacknowledged
  // transactions.
  if (tail_undecided_ && cluster_.shared->primary != rules_.self && is_newer(*cluster_.shared, own_)) return;
  if (is_newer(*cluster_.shared, own_)) {
    own_ = *cluster_.shared;
    out.push_back(KeepOwn{own_});
  } else {
    probe("own copy written to the cluster");
    write(own_, true, out);  // this copy is newer: a write was never confirmed, or an older CIB was restored
  }
}

/// The cluster is asked only after a look at the server. The interval begins with the answer, because reading may take
/// longer than the interval.
void SyncCoordinator::read(Time now, Effects& out) {
  const Report* const primary = report_of(record().primary);
  const bool awaits_turn = !leads() && primary != nullptr && !primary->request.empty();
  const bool urgent = awaits_turn || stalled_since_ || server_.longest_wait >= rules_.ack_timeout / 2 ||
                      unheard_since_ || (broken_since_ && record().in_sync == rules_.self);
  if (urgent && read_at_) next_read_ = std::min(next_read_, *read_at_ + rules_.read_stalled);
  if (reading_ || writing_ || now < next_read_) return;
  reading_ = true;
  asked_at_ = now;
  out.push_back(ReadCluster{});
}

/// Returns the lag in steps that double, and 0 again only below half of the limit, because each change is sent to all
/// nodes.
unsigned SyncCoordinator::behind_in_steps() const {
  const Duration bound = rules_.apply_lag_max;
  const bool was = published_ && published_->behind_s > 0;
  if (bound <= 0ns || server_.behind <= (was ? bound / 2 : bound)) return 0;
  Duration step = bound;
  while (step * 2 <= server_.behind) step *= 2;
  return static_cast<unsigned>(std::max<std::int64_t>(1, to_ms(step) / 1000));
}

void SyncCoordinator::note_backlog(Time now) {
  const auto time = std::chrono::round<std::chrono::seconds>(rules_.lost_after + server_.apply_time);
  const auto seconds = static_cast<unsigned>(std::max<std::int64_t>(time.count(), rules_.lost_after > 0s ? 1 : 0));
  const unsigned high = std::max(seconds, failover_s_), low = std::min(seconds, failover_s_);
  if (server_.answers && (server_.apply_time == 0s || 4 * low <= 3 * high)) failover_s_ = seconds;
  if (now < next_receiving_ || receiving_ == server_.receiving) return;
  receiving_ = server_.receiving;
  next_receiving_ = now + rules_.ack_timeout / 4;
}

Report SyncCoordinator::report() const {
  const Record& now_true = record();
  Report report{.epoch = now_true.epoch, .sequence = now_true.sequence, .identity = rules_.identity};
  report.doubts = doubts_;
  if (!server_.alive) return report;
  report.outsiders = leads() ? words_for_report(outsiders_) : std::string{};
  if (!leads()) report.uncovered = words_for_report(server_.uncovered);
  report.checks = server_.checks;
  report.kind = leads() ? Report::Kind::primary : Report::Kind::replica;
  report.streams = !leads() && server_.answers && server_.streams && !server_.applier_failed && !server_.delays &&
                   server_.why_incomplete.empty();
  if (!leads()) report.why_incomplete = words_for_report(server_.why_incomplete);
  if (!leads()) report.compared = server_.compared;
  if (!leads()) report.omitted = words_for_report(server_.omitted);
  report.behind_s = leads() ? 0 : behind_in_steps();
  report.failover_s = leads() ? 0 : failover_s_;
  if (is_draining() && server_.answers)
    report.progress =
        fmt::format("is applying the writes that it has received, which needs {} s or more", std::max(failover_s_, 1U));
  report.is_too_slow =
      rules_.failover_time_max > 0s && std::chrono::seconds(report.failover_s) > rules_.failover_time_max;
  report.receiving = leads() ? 0 : receiving_;
  // Not for a replica that is only reconnecting: if this node died then, that replica would give up its place.
  report.stalled = leads() && stalled_since_ && server_.holds_writes;
  report.invites = leads() ? invited_ : std::string{};
  report.wants_copy = !leads() && server_.wants_copy;
  report.receipts = server_.receipts;
  report.durability = durability();
  report.disk_nearly_full = server_.disk_nearly_full;
  report.at_max_connections = leads() && server_.at_max_connections;
  report.locked = leads() && server_.locked;
  report.blocked = leads() && server_.blocked;
  report.closed_ports = server_.closed_ports;
  report.canary = server_.canary;
  report.held_up_by = words_for_report(server_.held_up_by);
  report.events_off = words_for_report(server_.events_off);
  report.release = server_.release;
  if (server_.fault) report.fault = Fault{server_.fault->kind, words_for_fault(server_.fault->text)};
  report.metrics = server_.metrics;
  report.pid = server_.pid;
  report.request = words_for_report(server_.request);
  report.successor = server_.successor;
  return report;
}

void SyncCoordinator::publish(Effects& out) {
  if (may_inherit_ && !doubts_) return;
  const Report wanted = report();
  if (published_ && *published_ == wanted) return;
  published_ = wanted;
  out.push_back(Publish{wanted});
}

void SyncCoordinator::note_role(Time now, bool writable) {
  tail_undecided_ = writable || (tail_undecided_ && !server_.answers);
  if (writable == leads()) return;
  led_since_ = writable ? std::optional(now) : std::nullopt;
}

void SyncCoordinator::note_state(Time now) {
  if (state() == last_state_) return;
  last_state_ = state();
  since_ = now;
}

const Report* SyncCoordinator::report_of(const std::string& node) const {
  const auto found = cluster_.reports.find(node);
  return found == cluster_.reports.end() ? nullptr : &found->second;
}

std::string SyncCoordinator::identity_of(const std::string& node) const {
  const Report* const reported = report_of(node);
  return reported == nullptr ? std::string{} : reported->identity;
}

bool SyncCoordinator::is_member(const std::string& node) const {
  return has(cluster_.members, node);
}

bool SyncCoordinator::is_fit(const std::string& node) const {
  const Report* const reported = report_of(node);
  return reported != nullptr && reported->kind == Report::Kind::replica && reported->streams &&
         reported->behind_s == 0 && reported->epoch == record().epoch && node != rules_.self && is_member(node);
}

/// Returns the replica to invite: the last one if it is still fit, or else the first by name. To accept an invitation,
/// a replica restarts its receiver, and does not stream meanwhile. So that alone does not end the invitation.
std::string SyncCoordinator::candidate(Time now) const {
  if (is_fit(invited_)) return invited_;
  const Report* const reported = report_of(invited_);
  const bool reconnects = reported != nullptr && reported->kind == Report::Kind::replica && !reported->streams &&
                          reported->why_incomplete.empty() && is_member(invited_);
  if (reconnects && now < right_left_at_ + rules_.join_lag) return invited_;
  for (const auto& [node, report] : cluster_.reports)
    if (is_fit(node)) return node;
  return reconnects ? invited_ : std::string{};
}

// The part of SyncCoordinator that decides for a replica: whether it acknowledges, and whether it keeps its place.

void SyncCoordinator::follow(Time now, Effects& out) {
  const Record& now_true = record();
  // Permission to acknowledge is valid only for the present connection: after a reconnect, another replica may be in
  // sync. This node's copy of the record alone may be old. If two replicas acknowledge, writes can be lost.
  if (server_.answers && server_.will_acknowledge && (server_.acknowledges || !cluster_.shared))
    out.push_back(RevokeAckOnReconnect{});
  if (!now_true.exists() || now_true.primary == rules_.self || !cluster_.shared || !read_at_) return;
  const bool in_sync = is_in_sync(now_true, rules_.self, rules_.identity);
  const bool flushes = flushes_relay_log(rules_.flushes, durability());
  sets_flushing_ = sets_flushing_ || flushes;
  if (sets_flushing_ && server_.answers) {
    const bool on = flushes && in_sync;
    if (server_.flushes != on) out.push_back(Flush{on});
    if (on && has_flushed_ && !server_.flushes)
      out.push_back(Say{.level = Say::Level::warning, .text = "sync_relay_log was changed, and is 1 again"});
    has_flushed_ = on && server_.flushes;
  }
  if (server_.streams && server_.source_on) {  // its applier would wait for an acknowledgement forever
    out.push_back(Say{.level = Say::Level::warning,
                      .text = "rpl_semi_sync_master_enabled was turned on for this replica, and is off again"});
    set_source(false, out);
  }
  const Report* const primary = report_of(now_true.primary);
  if (in_sync) return hold_place(now, primary, out);
  const bool replaced = now_true.in_sync == rules_.self;
  if (replaced && primary != nullptr && primary->kind == Report::Kind::primary && is_member(now_true.primary))
    return give_up_place("the primary record refers to another database than the one on this node", out);
  const bool wanted = primary != nullptr && primary->kind == Report::Kind::primary &&
                      primary->epoch == now_true.epoch && primary->invites == rules_.self;
  // Another restart would only interrupt a receiver that is still connecting.
  if (!wanted || server_.streams) acknowledge(now, wanted, out);
}

/// A replica starts to acknowledge only if the cluster was asked after the replica last stopped doing so.
void SyncCoordinator::acknowledge(Time now, bool wanted, Effects& out) {
  if (!server_.alive || !server_.answers || server_.acknowledges == wanted) return;
  if (!wanted) return out.push_back(Acknowledge{.on = false});
  // With two instances, no other replica can have been invited meanwhile, so a slow machine gets more time.
  const Time until = asked_at_ + (rules_.instances > 2 ? 1 : 10) * rules_.ack_permit_ttl;
  if (!reading_ && asked_at_ > without_right_at_ && now <= until)
    return out.push_back(Acknowledge{.on = true, .until = until});
  next_read_ = std::min(next_read_, now);
}

void SyncCoordinator::hold_place(Time now, const Report* primary, Effects& out) {
  if (!server_.why_incomplete.empty()) return give_up_place(server_.why_incomplete, out);
  if (primary != nullptr && casts_doubt(*primary, record())) return give_up_place(doubted_by_primary, out);
  if (server_.answers && !contains(server_.received, received_))
    return give_up_place("a restart or reset of replication has discarded transactions that it had received", out);
  if (server_.streams) acknowledge(now, true, out);
  const bool primary_lives =
      primary != nullptr && primary->kind == Report::Kind::primary && is_member(record().primary);
  const bool waits =
      primary_lives && primary->stalled && primary->epoch == record().epoch && primary->sequence == record().sequence;
  check_whether_heard(waits && !broken_since_ && server_.acknowledges, out);
  if (primary_lives && server_.delays) return give_up_place("MASTER_DELAY would delay a failover", out);
  if (!primary_lives || !broken_since_) return restarted_at_.reset();
  // A replica keeps its place if its primary is gone, because it is the one to be promoted.
  if (!server_.alive) return give_up_place("its server has exited", out);
  if (server_.applier_failed) return give_up_place("its applier stopped with an error", out);
  if (!waits || now - *broken_since_ < rules_.ack_timeout) return;
  if (!restarted_at_) {
    restarted_at_ = now;
    if (!server_.answers) return;
    out.push_back(Say{.text = "the primary is waiting for this replica: restarting the receiver"});
    return out.push_back(Acknowledge{.on = true});
  }
  if (now - *restarted_at_ >= rules_.ack_timeout) give_up_place("it receives no transactions", out);
}

/// Detects acknowledgements that were lost with their connection. They are not sent again, and two commits that wait
/// for them block all others. Only a change of the record can release these.
void SyncCoordinator::check_whether_heard(bool waits_in_vain, Effects& out) {
  if (!waits_in_vain || !read_at_) return unheard_since_.reset();
  if (!unheard_since_) unheard_since_ = *read_at_;
  if (*read_at_ - *unheard_since_ >= 2 * rules_.ack_timeout)
    give_up_place("the primary is waiting for acknowledgements that were lost with their connection", out);
}

void SyncCoordinator::give_up_place(std::string_view why, Effects& out) {
  if (writing_ || !cluster_.shared || !read_at_) return;
  out.push_back(Say{.level = Say::Level::warning, .text = fmt::format("this replica is no longer in sync: {}", why)});
  write(with_in_sync(record(), ""), true, out);
}

/// Remembers how much this replica has received, and so may have acknowledged, since it is in sync with this primary.
void SyncCoordinator::note_received() {
  if (state() != SyncState::in_sync || received_epoch_ != record().epoch) received_ = {};
  received_epoch_ = record().epoch;
  if (state() == SyncState::in_sync) received_ = merged(received_, server_.received);
}

}  // namespace systole::mysql
