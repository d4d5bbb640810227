// SPDX-License-Identifier: GPL-2.0-or-later
// The operation start, and how a server becomes a replica.
#include <fmt/format.h>

#include "agents/mysql/controller/operations.hpp"
#include "agents/mysql/controller/records.hpp"
#include "agents/mysql/failover/exit_reasons.hpp"
#include "agents/mysql/failover/facts.hpp"
#include "common/base/probe.hpp"

namespace systole::mysql::operations {
namespace {

struct StartPlan {
  Record record = {};     // the newest known record
  bool replaced = false;  // this node was the primary, and another one has been promoted since
  Launch launch = {};
};

Result<StartPlan> plan_start(const Instance& it, Time deadline) {
  const auto own = it.state.read();
  if (!own) return own.error();
  const auto shared = it.manager.record(deadline);
  if (!shared) it.warn("the cluster's record: " + shared.error().what);
  if (shared && *shared != *own) probe("start: both copies of the record differ");
  StartPlan plan{.record = shared ? newer(*shared, *own) : *own};
  const std::string& primary = plan.record.primary;
  plan.replaced = own->primary == it.self() && primary != it.self();
  // Crash recovery of a primary that was alone cannot tell the last acknowledged transactions from others, so it must
  // not remove any. The rejoin saves them.
  plan.launch.cuts_tail = plan.replaced && !own->in_sync.empty();
  plan.launch.primary = primary;
  plan.launch.acknowledges = is_in_sync(plan.record, it.self(), it.manifest.identity());
  plan.launch.flushes = plan.launch.acknowledges && flushes_relay_log(it.rules.flushes, durability_of(it, deadline));
  return plan;
}

void announce(const Instance& it, const StartPlan& plan) {
  if (plan.launch.cuts_tail)
    it.note(fmt::format(
        "{} became the primary while this server was down; discarding any local transactions that were never "
        "acknowledged",
        plan.record.primary));
  else if (plan.replaced)
    it.host.report_loss(fmt::format(
        "{0} became the primary although this node was the primary alone: acknowledged writes that {0} lacks are lost, "
        "and will be saved here; see 'systole mysql receipts'",
        plan.record.primary));
}

void set_score(const Instance& it, int score, Time deadline) {
  it.warn_unless(it.manager.set_score(score, it.within(tool_timeout, deadline)),
                 "the promotion score could not be set");
}

/// A primary whose data a crash may have changed resumes only if the in-sync replica cannot take over; see
/// promotion_score().
void score_damaged_primary(const Instance& it, const Record& record, Time deadline) {
  if (record.primary != it.self()) return;
  if (const auto why = it.manifest.why_incomplete(); why && !why->empty()) set_score(it, score_lagging, deadline);
}

Reply prepare(const Instance& it, const StartPlan& plan, Time deadline) {
  if (Reply prepared = it.server.prepare(plan.record, deadline); !prepared.is_ok()) return prepared;
  if (const auto ended = it.host.end_rejoin(); !ended) return failure(ended.error().what);
  // If this start is cut off, the helper of an earlier server would report the new one as down.
  it.warn_unless(it.host.end_helper(), "the resident helper");
  if (plan.record.exists()) {
    // Valid until the helper publishes a score. Without one, an order to promote this node would demote the primary.
    if (plan.record.primary != it.self()) set_score(it, score_never, deadline);
    const auto damage = it.server.check_last_exit();
    if (!damage) return failure(damage.error().what);
    if (!damage->empty()) {
      it.warn(fmt::format("this database may have lost writes: {}. Use ALTER TABLE … ENGINE=InnoDB", *damage));
      score_damaged_primary(it, plan.record, deadline);
    }
  }
  return {};
}

/// The manager takes this server for started from now on. It must not promote it yet, and an election must wait for it.
Reply continue_start(const Instance& it, const Request& request) {
  if (request.continues) return {.continues = true};
  set_score(it, score_never, request.deadline);
  publish_progress(it, "is starting its server");
  return {.continues = true};
}

/// Waits for a server that an earlier call has launched. The errors are those of Server::launch().
Result<void> await_server(const Instance& it, Time deadline) {
  for (;;) {
    const auto status = it.server.status(it.within(it.sql_timeout, deadline));
    if (status) return {};
    if (status.error().code == Errc::permission) return status.error();
    if (const auto runs = it.server.is_running(); runs && !*runs)
      return Error{Errc::io, std::string(ended_while_starting)};
    if (!it.host.pause(100ms, deadline))
      return Error{Errc::timeout, "the server did not answer in time: " + status.error().what};
  }
}

/// Starts the server in its future role. If it cannot remove its unacknowledged transactions, such as DDL, it starts
/// with all of them, and the comparison of histories finds them.
Reply launch(const Instance& it, const StartPlan& plan, const Request& request) {
  if (!request.continues)
    if (Reply prepared = prepare(it, plan, request.deadline); !prepared.is_ok()) return prepared;
  if (plan.replaced)
    if (const auto marked = it.manifest.require_following(); !marked) return failure(marked.error().what);
  // The rest of the start needs time, too.
  const Time end = it.within(it.left_until(request.deadline) * 2 / 3);
  auto launched = request.continues ? await_server(it, end) : it.server.launch(plan.launch, end);
  if (!launched && plan.launch.cuts_tail && launched.error().code == Errc::io) {
    it.warn(launched.error().what + "; starting it with the errant transactions, which cannot be removed");
    Launch whole = plan.launch;
    whole.cuts_tail = false;
    launched = it.server.launch(whole, end);
  }
  if (!launched && launched.error().code == Errc::timeout) {
    if (it.server.is_working(it.within(2s, request.deadline))) return continue_start(it, request);
    launched = await_server(it, request.deadline);
  }
  return launched ? Reply{} : failure(launched.error().what);
}

/// Stores the record on this node's disk, unless it is of an incomplete promotion of this node, which needs its
/// evidence again. Returns the newest record, which may be one that only the running database knew.
Result<Record> keep_record(const Instance& it, const Record& known, Time deadline) {
  if (!known.exists()) return known;
  const auto own = recover_own(it, known, deadline);
  if (!own) return own;
  const Record record = newer(known, *own);
  const bool promotes_us = record.primary == it.self() && record.epoch > own->epoch;
  if (const auto kept = promotes_us ? Result<void>() : keep_own(it, record); !kept) return kept.error();
  return record;
}

/// Applies what was received before this start. Until then, a start of replication would delete it.
void apply_received(const Instance& it, Time deadline) {
  if (it.manifest.is_rejoining()) return;  // the rejoin continues when there is a primary
  if (const auto drained = it.server.drain(deadline); !drained)
    it.warn("the transactions that were received before the start could not be applied: " + drained.error().what);
}

Reply join_replication(const Instance& it, const Request& request) {
  const Time deadline = request.deadline;
  const auto own = it.state.read();
  std::string primary;
  if (own && own->primary != it.self()) primary = request.primary.empty() ? own->primary : request.primary;
  if (primary.empty()) {
    apply_received(it, deadline);
    return {};
  }
  // The primary may be gone, and the replica in sync then has the only copy.
  if (own->in_sync == it.self()) apply_received(it, it.within(it.left_until(deadline) / 3));
  const auto followed = follow(it, primary, 2s, deadline);
  if (followed) return {};
  if (followed.error().code != Errc::refused) {
    it.warn(fmt::format("replication is not set up yet: {}; the monitor tries again", followed.error().what));
    return {};
  }
  const auto rejoin = it.host.start_rejoin(primary, followed.error(), deadline);
  if (rejoin)
    it.note(*rejoin);
  else if (rejoin.error().code == Errc::refused)
    return failure(rejoin.error().what);
  else
    it.warn(fmt::format("not rejoining yet: {}; the monitor tries again", rejoin.error().what));
  return {};
}

/// Returns this node's copy of the record, which is stored first if there is none. What a database receives before that
/// could hide a rewind, see keep_own().
Result<Record> record_for_following(const Instance& it, Time deadline) {
  const auto own = it.state.read();
  if (!own || own->exists()) return own;
  const auto shared = it.manager.record(deadline);
  const auto kept = shared ? keep_record(it, *shared, deadline) : shared;
  // Errc::refused would be taken for errant transactions.
  return kept ? kept : Error{Errc::not_connected, "the primary record: " + kept.error().what};
}

/// A database without any GTID would replicate from the beginning of the primary's binary log, and no error would show
/// that a rewind has removed the transactions before.
Result<void> check_log_is_whole(const Instance& it, const Record& record, Time deadline) {
  if (record.rewinds == 0) return {};
  const auto position = it.server.applied(deadline);
  if (!position) return position.error();
  if (!position->empty()) return {};
  const auto marked = it.manifest.mark_incomplete(std::string(history_rewound));
  return marked ? Error{Errc::refused, std::string(history_rewound)} : marked.error();
}

}  // namespace

Reply start(const Instance& it, const Request& request) {
  const Time deadline = request.deadline;
  const auto plan = plan_start(it, it.within(10s, deadline));
  if (!plan) return failure(plan.error().what);
  if (!request.continues) announce(it, *plan);
  const auto was_running = request.continues ? Result<bool>(false) : it.server.is_running();
  if (!was_running) return failure(was_running.error().what);
  if (!*was_running)
    if (Reply launched = launch(it, *plan, request); !launched.is_ok() || launched.continues) return launched;
  // Not earlier: as long as the copy on disk names this node as the primary, a start removes unacknowledged
  // transactions.
  const auto record = keep_record(it, plan->record, deadline);
  if (!record) return failure(record.error().what);
  if (!*was_running) {
    it.warn_unless(it.server.check_recovery(record->exists() && record->primary != it.self(), deadline),
                   "cannot determine whether crash recovery has undone a transaction");
    score_damaged_primary(it, *record, deadline);
  }
  if (Reply ready = it.server.make_ready(deadline); !ready.is_ok()) return ready;
  if (Reply joined = join_replication(it, request); !joined.is_ok()) return joined;
  if (request.continues) announce_history(it, request);  // a promotion may be waiting for it
  it.host.start_helper();
  return {};
}

std::string primary_to_follow(const Instance& it, Time deadline) {
  const auto own = it.state.read();
  if (!own) return {};
  const auto shared = it.manager.record(deadline);
  const std::string& primary = (shared ? newer(*shared, *own) : *own).primary;
  return primary == it.self() ? std::string{} : primary;
}

Result<void> follow(const Instance& it, const std::string& node, Duration timeout, Time deadline) {
  if (it.manifest.is_rejoining())
    return Error{Errc::refused, "the errant transactions of this database are being rolled back"};
  if (const std::string why = it.manifest.why_copy_is_needed(); !why.empty())
    return Error{Errc::refused, fmt::format("this node needs a copy of the primary's database: {}", why)};
  const auto own = record_for_following(it, deadline);
  if (!own) return own.error();
  if (const auto whole = check_log_is_whole(it, *own, deadline); !whole) return whole;
  // The applier would wait for acknowledgements. A demotion leaves this on, because clients would wait a second for
  // MySQL to turn it off while a replica is connected.
  if (const auto set = it.server.set_semi_sync(false, deadline); !set) return set;
  // Only the replica in sync may acknowledge: the primary cannot tell whose acknowledgement it receives.
  const auto position = it.server.follow(node, is_in_sync(*own, it.self(), it.manifest.identity()), deadline);
  if (!position) return position.error();
  if (it.server.catch_up(*position, it.within(timeout, deadline))) it.manifest.note_reached(*position);
  return {};
}

}  // namespace systole::mysql::operations
