// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/protocol/sync_driver.hpp"

#include <fmt/format.h>

#include <deque>
#include <utility>

#include "agents/mysql/protocol/facts.hpp"
#include "agents/mysql/protocol/record_access.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration score_again = 5min, after_failure = 1s, takeover_timeout = 3s, return_again = 10s;
constexpr Duration work_check_every = 10s, work_check_lasts = 1s, merits_every = 10s;

SyncRules with_identity(SyncRules rules, const std::string& identity) {
  rules.identity = identity;
  return rules;
}

}  // namespace

SyncDriver::SyncDriver(const Instance& instance, std::string identity, Record own)
    : instance_(instance),
      identity_(std::move(identity)),
      sync_(with_identity(instance.rules, identity_), std::move(own), instance.host.time()),
      next_work_check_(instance.within(work_check_every)) {}

SyncDriver::Outcomes SyncDriver::step(ServerView seen) {
  // The disk may have been full. An old copy names an old primary, from which this node would fetch its data.
  if (not_kept_ && instance_.host.time() >= next_keeping_) {
    next_keeping_ = instance_.within(after_failure);
    if (keep_own(instance_, *not_kept_)) not_kept_.reset();
  }
  // An applier that hangs must not postpone the promotion for ever.
  if (sync_.is_draining() && seen.applies && instance_.host.time() >= next_work_check_) {
    next_work_check_ = instance_.within(work_check_every);
    seen.applies = instance_.server.is_working(instance_.within(work_check_lasts));
  }
  if (seen.receiver_has_quit)
    with_lock("the receiver", [&](const Lock& lock) { return instance_.server.start_receiver(lock, quickly()); });
  if (const Record& record = sync_.record(); record.in_sync == instance_.self() && (!seen.alive || seen.applier_failed))
    seen.primary_is_silent = !is_serving(instance_, record.primary, quickly());
  seen.age = age_of_reports();
  seen.is_below_mark = is_below_mark_;
  if (seen.streams && !seen.writable && sync_.has_several_replicas()) measure_merits();
  seen.merits = merits_;
  feed(seen);
  if (outcomes_.cluster && outcomes_.cluster->shared && seen.answers) keep_mark(seen);
  if (std::exchange(has_new_confirmation_, false)) feed(OperatorConfirmation{confirmation_});
  give_up_takeover(seen);
  if (outcomes_.cluster && seen.answers && seen.writable && instance_.host.time() >= next_return_) {
    next_return_ = instance_.within(return_again);
    let_stopped_nodes_return(instance_, outcomes_.cluster->reports, quickly());
  }
  return std::exchange(outcomes_, {});
}

/// A value that cannot be read stays as it was.
void SyncDriver::measure_merits() {
  if (instance_.host.time() < next_merits_) return;
  next_merits_ = instance_.within(merits_every);
  if (const auto score = instance_.manager.preference(instance_.self(), quickly())) merits_.preference = *score;
  const std::string& primary = sync_.record().primary;
  if (primary.empty() || primary == instance_.self()) return;
  instance_.server.locate({primary});
  const Time begin = instance_.host.time();
  if (instance_.server.ask_peer(primary, quickly())) merits_.answer_ms = answers_.add(instance_.host.time() - begin);
}

/// A database must reach its old mark before it gets a new one, unless it has been promoted.
void SyncDriver::keep_mark(const ServerView& seen) {
  const Record& record = sync_.record();
  if (!old_mark_) {
    const auto text = seen.writable ? std::string{} : instance_.manager.mark(quickly());
    if (!text) return;  // a promotion reads it, too
    old_mark_ = *text;
  }
  const bool is_meant = !is_replaced(record, instance_.self(), identity_);
  const bool is_below =
      is_meant && !seen.writable && is_below_mark(*old_mark_, record, instance_.self(), seen.received);
  if (!std::exchange(is_below_mark_, is_below) && is_below)
    instance_.host.report_loss(
        fmt::format("the database on {} {}, and is not promoted", instance_.self(), below_mark_words));
  if (is_below || !is_meant) return;
  if (is_garbled(*old_mark_)) old_mark_->clear();  // no record ends it, so it would end each new sync
  if (const auto mark = marks_.step(instance_.host.time(), seen, record, instance_.self())) {
    old_mark_->clear();
    const auto set = instance_.manager.set_mark(*mark, quickly());
    if (!std::exchange(has_mark_failed_, !set)) done(set, "the high-water mark");
  }
}

Freshness SyncDriver::age_of_reports() {
  constexpr std::int64_t step_s = report_age_max.count() / 3;
  const Time now = instance_.host.time();
  std::vector<std::string> overdue;
  for (const auto& [node, report] : sync_.reports()) {
    auto& [stamp_s, since] = stamps_.try_emplace(node, report.age.stamp_s, now).first->second;
    if (std::exchange(stamp_s, report.age.stamp_s) != report.age.stamp_s || report.kind == Report::Kind::down)
      since = now;
    if (node != instance_.self() && now - since > report_age_max)
      overdue.push_back(fmt::format("{}@{}", node, report.age.stamp_s));
  }
  return {.stamp_s = instance_.manager.wall_seconds() / step_s * step_s, .overdue = join(overdue, ",")};
}

/// The primary's node may wait for this replica to take over. It must serve again if this one is not promoted, and
/// sooner if this one is no longer in sync, for example because both servers have ended, or this disk is new.
void SyncDriver::give_up_takeover(const ServerView& seen) {
  const Record& record = sync_.record();
  const auto successor = sync_.reports().find(record.in_sync);
  const bool is_gone = successor != sync_.reports().end() ? successor->second.kind == Report::Kind::down
                                                          : record.in_sync.empty() || sync_.knows_cluster();
  const bool has_no_successor =
      sync_.state() == SyncState::replica && record.exists() && (is_gone || record.in_sync == instance_.self());
  const bool waits = seen.answers && !seen.streams && (has_no_successor || sync_.state() == SyncState::in_sync);
  if (!waits) return let_return_at_.reset();
  if (!let_return_at_) let_return_at_ = instance_.within(has_no_successor ? Duration(1s) : takeover_timeout);
  if (instance_.host.time() < *let_return_at_) return;
  let_return_at_ = instance_.within(takeover_timeout);
  done(instance_.manager.set_banned(record.primary, false, soon()),
       record.primary + " may run the database again only later");
}

/// Processes one event, and all events that result from it.
void SyncDriver::feed(SyncEvent first) {
  std::deque<SyncEvent> events;
  for (events.push_back(std::move(first)); !events.empty(); events.pop_front())
    for (const SyncEffect& effect : sync_.step(instance_.host.time(), events.front()))
      if (auto answer = std::visit([&](const auto& each) { return act(each); }, effect))
        events.push_back(std::move(*answer));
}

SyncDriver::Answer SyncDriver::act(const ReadCluster&) {
  ClusterView seen = check_cluster(instance_.manager, instance_.state, soon());
  // A manager that has restarted has forgotten the score, too.
  if (score_ && !seen.reports.contains(instance_.self()))
    next_score_ = std::min(next_score_, instance_.within(after_failure));
  if (seen.shared && has_forgotten(sync_.promotion_facts().own, seen.shared, instance_.self(), identity_)) {
    // The cluster may have had no record at the start. This one must not be adopted before the database was asked.
    const auto own = recover_own(instance_, *seen.shared, soon());
    if (own) seen.own = *own;
    if (!own) seen.shared.reset();
  }
  const auto confirmed = valid_confirmation(instance_, identity_, soon());
  if (confirmed != confirmation_) {
    confirmation_ = confirmed;
    has_new_confirmation_ = true;
  }
  outcomes_.cluster = seen;
  return seen;
}

SyncDriver::Answer SyncDriver::act(const SetSource& set) {
  if (set.first)
    if (const auto reported = instance_.manager.publish(*set.first, soon()); !reported)
      return done(reported, "the report");  // leave the source as it is; the next step tries again
  return with_lock("semi-sync",
                   [&](const Lock& lock) { return instance_.server.set_semi_sync(lock, set.on, quickly()); });
}

SyncDriver::Answer SyncDriver::act(const CommitBarrier&) {
  const auto gtid = instance_.server.commit_barrier(sync_.record(), quickly());
  if (!gtid) instance_.warn("the barrier: " + gtid.error().what);
  barrier_ = gtid ? *gtid : History{};
  return BarrierEnded{gtid.has_value()};
}

SyncDriver::Answer SyncDriver::act(const Confirm& confirm) {
  if (!alone_acknowledges(confirm.node)) return Confirmed{.why_not = not_asked_ ? not_asked_->text : std::string{}};
  const ServerView now = instance_.server.sample(quickly());
  // If turning on the source has failed, the barrier was committed without waiting for the replica.
  return Confirmed{.in_sync = now.answers && now.source_on && now.clients == 1, .readers = now.readers};
}

Result<PeerHistory> SyncDriver::ask(const std::string& node) {
  instance_.server.locate({node});
  auto peer = instance_.server.ask_peer(node, quickly());
  not_asked_ = peer ? std::nullopt : std::optional(fault_of_connection(peer.error()));
  return peer;
}

/// Whether the invited replica has the barrier and acknowledges, and no other replica does.
bool SyncDriver::alone_acknowledges(const std::string& node) {
  const auto peer = ask(node);
  if (!peer || !peer->acknowledges || first_lost(barrier_, peer->written)) return false;
  const auto reports = instance_.manager.reports(soon());
  if (!reports) return false;
  for (const auto& [other, report] : *reports) {
    if (other == node || other == instance_.self() || report.kind != Report::Kind::replica) continue;
    instance_.server.locate({other});
    if (const auto third = instance_.server.ask_peer(other, quickly()); third && third->acknowledges) return false;
  }
  return true;
}

SyncDriver::Answer SyncDriver::act(const WriteRecord& write) {
  if (write.own_first) {
    if (const auto kept = keep_own(instance_, write.wanted); !kept) {
      instance_.host.say(Say::Level::error, kept.error().what);
      return WriteEnded{.wanted = write.wanted, .outcome = Outcome::unknown};
    }
    not_kept_.reset();
  }
  return WriteEnded{.wanted = write.wanted,
                    .outcome = instance_.manager.replace_record(write.from, write.wanted, soon())};
}

SyncDriver::Answer SyncDriver::act(const KeepOwn& keep) {
  const auto kept = keep_own(instance_, keep.record);
  not_kept_ = kept ? std::nullopt : std::optional(keep.record);
  return done(kept, "this node's copy of the record");
}

SyncDriver::Answer SyncDriver::act(const Acknowledge& set) {
  if (instance_.host.time() > set.until) return std::nullopt;  // too late: the machine was stalled
  return with_lock("semi-sync", [&](const Lock& lock) {
    instance_.note(set.on ? "this replica now acknowledges the transactions that it receives"
                          : "this replica no longer acknowledges transactions, because it is not the one in sync");
    return instance_.server.acknowledge(lock, set.on, soon());
  });
}

SyncDriver::Answer SyncDriver::act(const EndStreams&) {
  return done(instance_.server.end_streams(quickly()), "connections of replicas");
}

SyncDriver::Answer SyncDriver::act(const StopFollowing&) {
  return with_lock("replication", [&](const Lock& lock) {
    const auto drained = instance_.server.drain(lock, soon());
    return drained ? instance_.server.end_replication(lock, soon()) : drained.error();
  });
}

SyncDriver::Answer SyncDriver::act(const Flush& flush) {
  return with_lock("the relay log",
                   [&](const Lock& lock) { return instance_.server.flush_relay_log(lock, flush.on, soon()); });
}

SyncDriver::Answer SyncDriver::act(const FlushLazily& flush) {
  return with_lock("the flushing of commits",
                   [&](const Lock& lock) { return instance_.server.flush_lazily(lock, flush.on, soon()); });
}

SyncDriver::Answer SyncDriver::act(const HoldWrites& hold) {
  return done(instance_.server.hold_writes(hold.on, quickly()), "the lock");
}

SyncDriver::Answer SyncDriver::act(const RepairHistory& repair) {
  outcomes_.undone = repair.words();
  return with_lock("the history", [&](const Lock& lock) {
    return instance_.server.repair_history(lock, repair, sync_.record(), soon());
  });
}

SyncDriver::Answer SyncDriver::act(const AskStopped& ask) {
  instance_.note(fmt::format("commits wait for {}, where the database seems to be stopped: having the cluster probe it",
                             ask.node));
  return done(instance_.manager.have_probed(ask.node, soon()), "the probe");
}

SyncDriver::Answer SyncDriver::act(const RevokeAckOnReconnect&) {
  return with_lock("semi-sync", [&](const Lock& lock) {
    return instance_.server.revoke_acknowledgement_on_reconnect(lock, soon());
  });
}

SyncDriver::Answer SyncDriver::act(const KillServer& kill) {
  if (const auto runs = instance_.server.is_running(); runs && !*runs) return std::nullopt;
  act(Say{.level = Say::Level::error, .text = kill.why});
  return done(instance_.server.kill(), "SIGKILL");
}

SyncDriver::Answer SyncDriver::act(const Publish& publish) {
  const PromotionFacts now = sync_.promotion_facts();
  // With a majority, no promotion depends on this node's agreement, and the status must name a restored database.
  const bool knows = !has_forgotten(now.own, now.shared, now.self, identity_) || (is_below_mark_ && now.majority);
  return done(knows ? instance_.manager.publish(publish.report, soon()) : instance_.manager.withdraw_report(soon()),
              "the report");
}

SyncDriver::Answer SyncDriver::act(const Say& line) {
  instance_.host.say(line.level, line.text);
  if (line.level == Say::Level::error) outcomes_.complaint = line.text;
  return std::nullopt;
}

SyncDriver::Answer SyncDriver::with_lock(const std::string& what,
                                         const std::function<Result<void>(const Lock&)>& change) {
  const auto lock = instance_.host.try_lock();
  if (!lock && lock.error().code == errc::locked) return std::nullopt;
  return done(lock ? change(*lock) : lock.error(), what);
}

SyncDriver::Answer SyncDriver::done(const Result<void>& result, const std::string& what) {
  instance_.warn_unless(result, what);
  return std::nullopt;
}

void SyncDriver::publish_score(const std::string& why_incomplete, bool gives_way) {
  PromotionFacts facts = sync_.promotion_facts();
  if (!facts.shared) return;  // the cluster's record is not known yet
  // A manifest that cannot be read forbids a promotion, but must not cause a demotion.
  facts.must_follow = !sync_.leads() && (is_below_mark_ || instance_.manifest.must_follow());
  facts.why_incomplete = why_incomplete;
  // Without any score, a constraint from a manual move could win, and the primary would be demoted in vain.
  const int earned = gives_way ? score_never : promotion_score(facts).value_or(score_never);
  const int score = earned == score_replica && sync_.is_successor() ? score_successor : earned;
  if (score != score_never && sync_.would_promotion_wait()) return;  // see operations::postpone_promotion()
  if (instance_.host.time() < next_score_ && (!score_ || *score_ == score)) return;
  const auto sent = instance_.manager.set_score(score, soon());
  score_ = sent ? std::optional(score) : std::nullopt;
  next_score_ = instance_.within(sent ? score_again : after_failure);
  const std::string complaint = sent ? std::string{} : sent.error().what;
  if (std::exchange(score_complaint_, complaint) != complaint)
    instance_.warn_unless(sent, "the promotion score could not be set");
}

}  // namespace systole::mysql
