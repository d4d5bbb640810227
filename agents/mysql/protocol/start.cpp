// SPDX-License-Identifier: GPL-2.0-or-later
// The operation start, and how a server becomes a replica.
#include <fmt/format.h>

#include <algorithm>

#include "agents/mysql/protocol/exit_reasons.hpp"
#include "agents/mysql/protocol/facts.hpp"
#include "agents/mysql/protocol/lock.hpp"
#include "agents/mysql/protocol/operations.hpp"
#include "agents/mysql/protocol/record_access.hpp"
#include "common/base/coverage_marks.hpp"
#include "common/base/text.hpp"

namespace systole::mysql::operations {
namespace {

struct StartPlan {
  Record record = {};                             // the newest known record
  bool replaced = false;                          // this node was the primary, and another one has been promoted since
  Result<std::string> successor = std::string();  // that other node; an error if the cluster could not be asked
  Launch launch = {};
};

/// A database that cannot be identified does not acknowledge. The helper corrects that if it is the one in sync.
bool is_known_in_sync(const Instance& instance, const Record& record) {
  const auto identity = instance.manifest.identity();
  return identity && is_in_sync(record, instance.self(), *identity);
}

Result<StartPlan> plan_start(const Instance& instance, Time deadline) {
  const auto own = instance.state.read();
  if (!own) return own.error();
  const auto shared = instance.manager.record(deadline);
  if (!shared) instance.warn("the cluster's record: " + shared.error().what);
  if (shared && *shared != *own) cover("start: both copies of the record differ");
  StartPlan plan{.record = shared ? newer(*shared, *own) : *own};
  const std::string& primary = plan.record.primary;
  plan.replaced = own->primary == instance.self() && primary != instance.self();
  if (plan.replaced) plan.successor = primary;
  if (!shared) plan.successor = shared.error();
  // Crash recovery cannot tell the last acknowledged transactions from others, so it removes them only if the successor
  // has all that were acknowledged. Otherwise the rejoin saves them.
  plan.launch.cuts_tail = plan.replaced && !own->in_sync.empty() && plan.record.forced <= own->rewinds;
  plan.launch.primary = primary;
  return plan;
}

void announce(const Instance& instance, const StartPlan& plan) {
  if (plan.launch.cuts_tail)
    instance.note(fmt::format(
        "{} became the primary while this server was down; discarding any local transactions that were never "
        "acknowledged",
        plan.record.primary));
  else if (plan.replaced)
    instance.host.report_loss(
        fmt::format("{0} became the primary although it was not in sync: acknowledged writes that {0} lacks are lost, "
                    "and will be saved here; see 'systole mysql archives'",
                    plan.record.primary));
}

void set_score(const Instance& instance, int score, Time deadline) {
  instance.warn_unless(instance.manager.set_score(score, instance.within(tool_timeout, deadline)),
                       "the promotion score could not be set");
}

/// Returns whether the record names another node, or may name another database on this one.
bool is_other_primary(const Instance& instance, const Record& record) {
  const auto identity = instance.manifest.identity();
  return record.primary != instance.self() || !identity || is_replaced(record, instance.self(), *identity);
}

/// A primary whose data a crash may have changed resumes only if the in-sync replica cannot take over; see
/// promotion_score().
void score_damaged_primary(const Instance& instance, const Record& record, Time deadline) {
  if (is_other_primary(instance, record)) return;
  if (const auto why = instance.manifest.why_incomplete(); why && !why->empty())
    set_score(instance, score_lagging, deadline);
}

Reply prepare(const Instance& instance, const Lock& lock, const StartPlan& plan, Time deadline) {
  if (instance.manifest.has_ready_copy())  // it fulfils any request for one
    instance.warn_unless(instance.state.change_repairs([](Repairs& all) { all.request = {}; }),
                         "the state of the repair");
  if (Reply prepared = instance.server.prepare(lock, plan.record, deadline); !prepared.is_ok()) return prepared;
  if (plan.record.exists()) {
    // Valid until the helper publishes a score. Without one, an order to promote this node would demote the primary.
    if (is_other_primary(instance, plan.record)) set_score(instance, score_never, deadline);
    const auto damage = instance.server.check_last_exit();
    if (!damage) return failure(damage.error().what);
    if (!damage->empty()) {
      instance.warn(fmt::format("this database may have lost writes: {}. Use ALTER TABLE … ENGINE=InnoDB", *damage));
      score_damaged_primary(instance, plan.record, deadline);
    }
  }
  return {};
}

/// The manager takes this server for started from now on. It must not promote it yet, and an election must wait for it.
Reply continue_start(const Instance& instance, const Request& request) {
  if (request.continues) return {.continues = true};
  set_score(instance, score_never, request.deadline);
  publish_progress(instance, "is starting its server");
  return {.continues = true};
}

/// The manager promotes nothing during a start. Returns true if there is no primary, and the next one needs nothing
/// from this server. `creates`: it has no database yet, so it is not the replica that the record may name.
bool delays_promotion(const Instance& instance, const Record& record, bool creates) {
  if (!record.exists() || (record.in_sync == instance.self() && !creates)) return false;
  const auto reports = instance.manager.reports(instance.within(1s));
  const auto leads = [](const auto& each) { return each.second.kind == Report::Kind::primary; };
  if (!reports || std::ranges::any_of(*reports, leads)) return false;
  const auto replica = reports->find(record.in_sync);
  return record.primary != instance.self() ||
         (replica != reports->end() && replica->second.kind == Report::Kind::replica);
}

/// Waits for a server that an earlier call has launched. The errors are those of Server::launch().
Result<void> await_server(const Instance& instance, Time deadline) {
  for (;;) {
    const auto status = instance.server.status(instance.within(instance.sql_timeout, deadline));
    if (status) return {};
    if (status.error().code == Errc::permission) return status.error();
    if (const auto runs = instance.server.is_running(); runs && !*runs)
      return Error{Errc::io, std::string(ended_while_starting)};
    if (!instance.host.pause(100ms, deadline))
      return Error{Errc::timeout, "the server did not answer in time: " + status.error().what};
  }
}

/// The database was to be replaced only because no server started with it.
Result<void> withdraw_replacement(const Instance& instance) {
  const auto status = instance.host.job_status(Job::replacement);
  if (!status || status->kind == JobStatus::Kind::none) return status ? Result<void>() : status.error();
  if (const auto ended = end_jobs(instance, {Job::replacement}); !ended) return ended;
  return instance.state.change_repairs([](Repairs& all) { all = {.rewinds_before_copy = all.rewinds_before_copy}; });
}

/// Starts the server in its future role. If it cannot remove its unacknowledged transactions, such as DDL, it starts
/// with all of them, and the comparison of histories finds them.
Reply launch(const Instance& instance, const Lock& lock, const StartPlan& plan, const Request& request) {
  const bool creates = instance.server.must_create_database(), is_launched = request.continues && !creates;
  // A start can take minutes, and no probe runs meanwhile.
  const auto release_writers = [&] {
    if (plan.record.in_sync == instance.self())
      leave_sync(instance, WhenToLeave::commits_wait, instance.within(tool_timeout, request.deadline));
  };
  release_writers();
  if (creates && !request.continues && delays_promotion(instance, plan.record, creates))
    return continue_start(instance, request);
  if (const auto free = creates ? withdraw_replacement(instance) : Result<void>(); !free)  // they share a workspace
    return failure(free.error().what);
  if (!is_launched)
    if (Reply prepared = prepare(instance, lock, plan, request.deadline); !prepared.is_ok()) return prepared;
  if (plan.replaced)
    if (const auto marked = instance.manifest.require_following(); !marked) return failure(marked.error().what);
  // The rest of the start needs time, too.
  const Time end = instance.within(instance.left_until(request.deadline) * 2 / 3);
  bool gave_way = false;
  Launch how = plan.launch;
  // Not earlier: the preparation may have replaced the database with a copy, which the record does not name.
  how.acknowledges = is_known_in_sync(instance, plan.record);
  how.flushes =
      how.acknowledges && flushes_relay_log(instance.rules.flushes, durability_of(instance, request.deadline));
  how.gives_way = [&] {
    release_writers();
    return gave_way = !request.continues && delays_promotion(instance, plan.record, creates);
  };
  auto launched = is_launched ? await_server(instance, end) : instance.server.launch(lock, how, end);
  if (!launched && plan.launch.cuts_tail && launched.error().code == Errc::io) {
    instance.warn(launched.error().what + "; starting it with the errant transactions, which cannot be removed");
    how.cuts_tail = false;
    launched = instance.server.launch(lock, how, end);
  }
  if (!launched && launched.error().code == Errc::timeout) {
    if (gave_way || instance.server.is_working(instance.within(2s, request.deadline)))
      return continue_start(instance, request);
    launched = await_server(instance, request.deadline);
  }
  return launched ? Reply{} : failure(launched.error().what);
}

/// Stores the record on this node's disk, unless it is of an incomplete promotion of this node, which needs its
/// evidence again. Returns the newest record, which may be one that only the running database knew.
Result<Record> keep_record(const Instance& instance, const Record& known, Time deadline) {
  if (!known.exists()) return known;
  const auto own = recover_own(instance, known, deadline);
  if (!own) return own;
  const Record record = newer(known, *own);
  const bool promotes_us = record.primary == instance.self() && record.epoch > own->epoch;
  if (const auto kept = promotes_us ? Result<void>() : keep_own(instance, record); !kept) return kept.error();
  return record;
}

/// Applies what was received before this start. Until then, a start of replication would delete it.
void apply_received(const Instance& instance, const Lock& lock, Time deadline) {
  if (instance.manifest.is_rejoining()) return;  // the rejoin continues when there is a primary
  if (const auto drained = instance.server.drain(lock, deadline); !drained)
    instance.warn("the transactions that were received before the start could not be applied: " + drained.error().what);
}

/// MariaDB deletes its relay log when replication by GTID is started. Neither a launch nor a drain does that, so a
/// client has, and nothing shows any longer what the log contained.
Result<void> check_relay_log_is_kept(const Instance& instance, Time deadline) {
  const auto status = instance.server.status(instance.within(instance.sql_timeout, deadline));
  if (!status) return status.error();
  const auto& threads = status->replication;
  if (!threads || !threads->by_gtid || threads->received.empty() || !(threads->sql_running || status->receives()))
    return {};
  return instance.manifest.mark_incomplete("START SLAVE has deleted its relay log before it was applied");
}

/// `is_launched`: this start has launched the server.
Reply join_replication(const Instance& instance, const Lock& lock, const Request& request, bool is_launched) {
  const Time deadline = request.deadline;
  const auto own = instance.state.read();
  std::string primary;
  if (own && own->primary != instance.self()) primary = request.primary.empty() ? own->primary : request.primary;
  if (primary.empty()) {
    apply_received(instance, lock, deadline);
    return {};
  }
  // The primary may be gone, and the replica in sync then has the only copy.
  if (own->in_sync == instance.self()) {
    const auto check = [&] { return is_launched ? check_relay_log_is_kept(instance, deadline) : Result<void>(); };
    if (const auto before = check(); !before) return failure(before.error().what);
    apply_received(instance, lock, instance.within(instance.left_until(deadline) / 3));
    if (const auto after = check(); !after) return failure(after.error().what);
  }
  // This node's promotion must not wait for a connection to a lost node to time out.
  const auto position = request.primary.empty() && has_left_cluster(instance, primary, deadline)
                            ? Error{Errc::not_connected, primary + " is not in the cluster"}
                            : follow(instance, lock, primary, deadline);
  if (position) {
    // A request from before the stop is fulfilled. Another reconnect could cost the replica its sync.
    instance.warn_unless(instance.state.change_repairs([](Repairs& all) { all.request.wants_reconnect = false; }),
                         "replication may be set up once more");
    catch_up(instance, *position, instance.within(2s, deadline));
    return {};
  }
  const Error& cause = position.error();
  if (cause.code == errc::diverged)
    if (const auto remedy = find_remedy(instance, primary, false, deadline); remedy && *remedy == Remedy::person)
      return failure(cause.what);
  instance.warn(fmt::format("replication is not set up yet: {}; the helper continues", cause.what));
  request_repair(instance);
  return {};
}

/// Returns this node's copy of the record, which is stored first if there is none. What a database receives before that
/// could hide a rewind, see keep_own().
Result<Record> record_for_following(const Instance& instance, Time deadline) {
  const auto own = instance.state.read();
  if (!own || own->exists()) return own;
  const auto shared = instance.manager.record(deadline);
  return shared ? keep_record(instance, *shared, deadline) : shared;
}

/// A database without any GTID would replicate from the beginning of the primary's binary log, and no error would show
/// that a rewind has removed the transactions before.
Result<void> check_log_is_whole(const Instance& instance, const Record& record, Time deadline) {
  if (record.rewinds == 0) return {};
  const auto position = instance.server.applied(deadline);
  if (!position) return position.error();
  if (!position->empty()) return {};
  const auto marked = instance.manifest.mark_incomplete(why_rewound(record));
  return marked ? Error{errc::diverged, why_rewound(record)} : marked.error();
}

/// The permission to acknowledge takes effect when the receiver connects, which must not be later than `end`: see
/// SyncRules::ack_permit_ttl. The helper gives it again if this is still the replica in sync.
void end_permit(const Instance& instance, const Lock& lock, Time end, Time deadline) {
  while (instance.host.pause(20ms, end))
    if (const ServerView seen = instance.server.sample(end); seen.acknowledges && seen.streams) break;
  instance.warn_unless(instance.server.revoke_acknowledgement_on_reconnect(lock, deadline), "semi-sync");
}

Reply start_server(const Instance& instance, const Request& request) {
  const Time deadline = request.deadline;
  const auto lock = seize_lock(instance, InstanceState::starting, instance.within(instance.sql_timeout, deadline));
  if (!lock) return failure(lock.error().what);
  const auto plan = plan_start(instance, instance.within(10s, deadline));
  if (!plan) return failure(plan.error().what);
  if (!request.continues) announce(instance, *plan);
  const auto was_running = request.continues ? Result<bool>(false) : instance.server.is_running();
  if (!was_running) return failure(was_running.error().what);
  if (!*was_running)
    if (Reply launched = launch(instance, *lock, *plan, request); !launched.is_ok() || launched.continues)
      return launched;
  if (!*was_running)  // else the drain would apply what an outside source has sent
    if (const auto removed = remove_outside_sources(instance, plan->successor, deadline); !removed)
      return failure("cannot remove the replication from outside the cluster: " + removed.error().what);
  // Not earlier: as long as the copy on disk names this node as the primary, a start removes unacknowledged
  // transactions.
  const auto record = keep_record(instance, plan->record, deadline);
  if (!record) return failure(record.error().what);
  if (!*was_running) {
    const bool is_replica = record->exists() && record->primary != instance.self();
    if (const auto checked = instance.server.check_recovery(is_replica, deadline); !checked)
      return failure("cannot determine whether crash recovery has undone a transaction: " + checked.error().what);
    score_damaged_primary(instance, *record, deadline);
  }
  if (Reply ready = instance.server.make_ready(*lock, deadline); !ready.is_ok()) return ready;
  if (Reply joined = join_replication(instance, *lock, request, !*was_running); !joined.is_ok()) return joined;
  // Not earlier: each attempt that fails after the launch would cancel the copy that is to help.
  const auto withdrawn = withdraw_replacement(instance);
  instance.warn_unless(withdrawn ? instance.server.abandon_copy(*lock) : withdrawn, "the unfinished copy");
  if (request.continues) announce_history(instance, request);  // a promotion may be waiting for it
  return {};
}

}  // namespace

Reply start(const Instance& instance, const Request& request) {
  if (!request.continues)  // crmd starts a banned instance if no other one is left, and would stop it again
    instance.warn_unless(
        instance.manager.set_banned(instance.self(), false, instance.within(tool_timeout, request.deadline)),
        "the cluster may stop this server once more");
  const Reply reply = start_server(instance, request);
  if (reply.is_ok() && !reply.continues) instance.host.start_helper();
  if (!reply.is_ok()) step_aside(instance, request.deadline);  // the manager promotes nothing between its attempts
  return reply;
}

std::string primary_to_follow(const Instance& instance, Time deadline) {
  const auto own = instance.state.read();
  if (!own) return {};
  const auto shared = instance.manager.record(deadline);
  const std::string& primary = (shared ? newer(*shared, *own) : *own).primary;
  return primary == instance.self() ? std::string{} : primary;
}

Result<History> follow(const Instance& instance, const Lock& lock, const std::string& node, Time deadline) {
  if (instance.manifest.is_rejoining())
    return Error{errc::diverged, "the errant transactions of this database are being rolled back"};
  if (const std::string why = instance.manifest.why_copy_is_needed(); !why.empty())
    return Error{errc::diverged, fmt::format("this node needs a copy of the primary's database: {}", why)};
  const auto own = record_for_following(instance, deadline);
  if (!own) return own.error();
  if (const auto whole = check_log_is_whole(instance, *own, deadline); !whole) return whole.error();
  // The applier would wait for acknowledgements. A demotion leaves this on, because clients would wait a second for
  // MySQL to turn it off while a replica is connected.
  if (const auto set = instance.server.set_semi_sync(lock, false, deadline); !set) return set.error();
  // Only the replica in sync may acknowledge: the primary cannot tell whose acknowledgement it receives.
  std::optional<Time> permit_ends;
  const auto may_acknowledge = [&] {
    const auto now = instance.state.read();
    if (!now || !is_known_in_sync(instance, *now)) return false;
    if (flushes_relay_log(instance.rules.flushes, durability_of(instance, deadline)) &&
        !instance.server.flush_relay_log(lock, true, deadline))
      return false;
    if (instance.rules.instances <= 2) return true;
    // Another replica may have taken this one's place, and no helper renews the own copy during a start.
    permit_ends = instance.within(instance.rules.ack_permit_ttl, deadline);
    const auto shared = instance.manager.record(*permit_ends);
    return shared && is_known_in_sync(instance, newer(*shared, *now));
  };
  auto position = instance.server.follow(lock, node, may_acknowledge, deadline);
  if (permit_ends) end_permit(instance, lock, *permit_ends, deadline);
  return position;
}

void catch_up(const Instance& instance, const History& position, Time deadline) {
  if (instance.server.catch_up(position, deadline)) instance.manifest.note_reached(position);
}

Result<Remedy> find_remedy(const Instance& instance, const std::string& node, bool wants_copy, Time deadline) {
  constexpr Duration answer_timeout = 3s;
  if (has_authoritative_data(instance, instance.within(answer_timeout, deadline)))
    return Error{Errc::not_connected, "this node has the authoritative data and is waiting to be promoted again"};
  const auto lacks = instance.manifest.why_incomplete();
  if (!lacks) return lacks.error();
  // An incomplete database can follow as it is, and needs the operator's confirmation for a promotion anyway.
  if (!lacks->empty()) return instance.rejoins ? Remedy::rejoin : Remedy::none;
  if (!instance.manifest.is_rejoining() && instance.manifest.why_copy_is_needed().empty()) {
    // Only a server that was promoted is the measure. That node may have returned with an old or an empty disk.
    const auto peer = instance.server.ask_peer(node, instance.within(answer_timeout, deadline));
    if (!peer) return peer.error();
    if (!peer->writable) return Error{Errc::not_connected, node + " is read-only, so it is not a primary (yet)"};
    const auto relation =
        wants_copy ? Relation::ahead : instance.server.relation_to(node, instance.within(answer_timeout, deadline));
    if (!relation) return relation.error();
    if (*relation != Relation::ahead) return *relation == Relation::subset ? Remedy::none : Remedy::person;
  }
  if (!instance.rejoins) return Remedy::person;
  if (const auto marked = instance.manifest.require_following(); !marked) return marked.error();
  return Remedy::rejoin;
}

}  // namespace systole::mysql::operations
