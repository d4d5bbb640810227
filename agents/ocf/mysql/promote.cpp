// SPDX-License-Identifier: GPL-2.0-or-later
// The promote action loses nothing that this node can see. It checks whether another live node has received more,
// applies everything that was received, and only then makes the server writable. The server gets a server_id that no
// transaction has yet, because a reused GTID would make two databases differ without any error.
#include <fmt/format.h>

#include <functional>
#include <utility>

#include "agents/mysql/replication/events.hpp"
#include "agents/mysql/replication/lost_tables.hpp"
#include "agents/mysql/replication/replication.hpp"
#include "agents/mysql/replication/sessions.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/ocf/mysql/cluster.hpp"
#include "agents/ocf/mysql/durability.hpp"
#include "agents/ocf/mysql/helper.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "agents/ocf/mysql/rejoin_process.hpp"
#include "agents/ocf/mysql/sampler.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

using agents::Call;

namespace {

constexpr Duration promotion_grace = 200ms, events_timeout = 2s;
constexpr Duration retry_pause = 100ms;

/// Returns until when a promotion waits for an answer that may come at any moment. The rest of the time is for the
/// work.
Deadline waiting_time(const Call& call) {
  return Deadline(call.deadline()).within(call.left() / 2);
}

/// Repeats a step that only needs the cluster manager until it succeeds: a failed promotion restarts a healthy server.
template <class Step>
auto retried(const Call& call, Step step) {
  for (const Deadline end = waiting_time(call);;)
    if (auto done = step(); done || !pause_for(retry_pause, end.at())) return done;
}

/// Reads the facts until `judge` grants the promotion, or refuses it for a reason that does not pass by itself.
Result<std::pair<PromotionFacts, Permission>> await_permission(
    Call& call, const Settings& settings, const std::string& self,
    const std::function<Permission(const PromotionFacts&)>& judge) {
  std::string awaited;
  for (const Deadline end = waiting_time(call);;) {
    const auto facts = promotion_facts_now(call, settings, self, Deadline(call.deadline()).within(10s).at());
    const Permission permission =
        facts ? judge(*facts) : Permission{.why = facts.error().what, .passing = facts.error().code != Errc::corrupt};
    if (permission.granted()) return std::pair(*facts, permission);
    if (!permission.passing || !pause_for(retry_pause, end.at())) return Error{Errc::refused, permission.why};
    if (std::exchange(awaited, permission.why) != permission.why) call.log().notice("the promotion waits: {}", awaited);
  }
}

/// Checks whether this node has everything that any live node has. Waits while a node that has more still sends to this
/// one, as the former primary does in a planned switchover.
Result<Election> hold_election(Server& server, const Settings& settings, Cluster& cluster,
                               const std::vector<Candidate>& candidates, Deadline deadline) {
  const Deadline until = deadline.within(std::min<Duration>(5s, deadline.left() / 4));
  for (;;) {
    auto history = history_here(server, settings, deadline);
    if (!history) return history.error();
    const Election election = elect({.node = cluster.self(), .history = std::move(*history)}, candidates);
    if (election.may_promote || !election.conflict.empty()) return election;
    const auto status = server.replication(deadline);
    const bool flowing = status && *status && (*status)->io != IoThread::stopped;
    if (!flowing || !pause_for(5ms, until.at())) return election;
  }
}

OcfCode stand_back(const Election& election, Call& call, Cluster& cluster) {
  if (!election.conflict.empty())
    return call.fail(
        OcfCode::error,
        "the databases here and on {} have diverged: stop the instance on the node whose data you can give up",
        election.conflict);
  cluster.prefer(election.better);
  return call.fail(OcfCode::error,
                   "{} has received {} transactions more than this node (up to {}): it must be promoted instead",
                   election.better, election.missing, to_string(election.position));
}

/// After RESET MASTER on a replica, its next transaction would get the number 1. Setting gtid_slave_pos makes the
/// server continue after that position.
Result<void> continue_numbers(Server& server, Deadline deadline) {
  if (server.dialect().is_mysql()) return {};
  const auto variables = server.variables(deadline);
  if (!variables) return variables.error();
  if (contains(variables->binlog_position, variables->replicated)) return {};
  return server.run("SET GLOBAL gtid_slave_pos=" + server.quoted(to_string(variables->applied())), deadline);
}

/// `record` exists only if the cluster keeps one. Its row is the first transaction of the epoch.
Result<void> become_writable(Server& server, const Settings& settings, bool commits_wait, const Record& record,
                             Deadline deadline, Log& log) {
  for (const Phrase statement : {Phrase::stop_both, Phrase::forget_replication})
    if (const auto done = server.run(statement, deadline); !done) return done.error();
  if (const auto id = server.take_fresh_server_id(deadline); !id) return id.error();
  if (const auto continued = continue_numbers(server, deadline); !continued) return continued;
  if (const auto set = server.set_semi_sync(commits_wait, settings, deadline); !set) return set.error();
  if (record.exists() && !commits_wait)
    if (const auto row = begin_history(server, record, deadline); !row) return row.error();
  if (const auto dropped = drop_lost_tables(server, settings, deadline); !dropped) return dropped;
  if (const auto cleared = SessionGuard(settings, log, "the promotion").clear_the_way_for_writers(server, deadline);
      !cleared)
    log.warning("locks of clients may keep others from writing: {}", cleared.error().what);
  return server.run(Phrase::set_writable, deadline);
}

/// Compares this node's history with those that the others have published.
Result<Election> election_against(const std::vector<std::string>& others, Server& server, const Settings& settings,
                                  Call& call, Cluster& cluster, Deadline deadline) {
  if (others.empty()) return Election{};
  const auto published = retried(call, [&] { return cluster.progress_of(others); });
  if (!published) return published.error();
  std::vector<Candidate> candidates;
  for (const auto& [node, text] : *published) {
    auto history = parse_gtids(text);
    if (!history)
      return Error{Errc::invalid, fmt::format("{} may have received more: its position '{}' is not a valid list of "
                                              "GTIDs. Stop the instance there if its data is not needed",
                                              node, text)};
    candidates.push_back({.node = node, .history = std::move(*history)});
  }
  return hold_election(server, settings, cluster, candidates, deadline);
}

/// Compares the histories of all live nodes, for when no record says which database is the true one.
OcfCode compare_histories(Server& server, const Settings& settings, Call& call, Cluster& cluster, Deadline deadline) {
  const auto election = election_against(cluster.live_others(), server, settings, call, cluster, deadline);
  if (!election) return call.explain(OcfCode::error, election.error().what);
  return election->may_promote ? OcfCode::ok : stand_back(*election, call, cluster);
}

/// A primary that resumes yields to its in-sync replica if that has its whole history and more. The record cannot show
/// that a disk was restored from a snapshot. If the histories contradict each other, the record decides.
OcfCode yield_to_replica(const Record& record, Server& server, const Settings& settings, Call& call, Cluster& cluster,
                         Deadline deadline) {
  if (record.primary != cluster.self() || !has(cluster.live_others(), record.in_sync)) return OcfCode::ok;
  const auto election = election_against({record.in_sync}, server, settings, call, cluster, deadline);
  if (!election) return call.explain(OcfCode::error, election.error().what);
  return election->better.empty() ? OcfCode::ok : stand_back(*election, call, cluster);
}

/// Keeps the resident helper ended while the role changes, whether or not that succeeds.
class WithoutHelper {
 public:
  WithoutHelper(Call& call, const Settings& settings)
      : call_(call), settings_(settings), ended_(retried(call, [&] { return end_helper(call); })) {}
  /// A helper that still runs could restart the receiver after the drain.
  const Result<void>& ended() const { return ended_; }
  ~WithoutHelper() { bring_helper_back(call_, settings_); }
  WithoutHelper(const WithoutHelper&) = delete;
  WithoutHelper& operator=(const WithoutHelper&) = delete;

 private:
  Call& call_;
  const Settings& settings_;
  Result<void> ended_;
};

/// Stores the record in the cluster and then on this node's disk. If no answer arrives, the record is written
/// again until a write is answered; reading it back proves nothing, because this node's daemon may be the only
/// one that has it. The evidence is then checked again: if all links failed meanwhile, another part of the cluster may
/// have stored a record of its own.
Result<void> record_promotion(Call& call, const Settings& settings, const PromotionFacts& before, const Record& next,
                              Deadline deadline) {
  const SharedRecord shared(call.environment(), call.log(), call.meta().resource());
  const auto store = [&](const Record& from) { return share_record(shared, from, next, deadline.within(10s).at()); };
  auto stored = store(*before.shared);
  for (const Deadline end = waiting_time(call); !stored && stored.error().code == Errc::timeout;) {
    stored = store(next);
    if (!stored && stored.error().code == Errc::refused) stored = store(*before.shared);  // none has arrived so far
    if (!stored && !pause_for(retry_pause, end.at())) break;
  }
  if (!stored) return stored;
  const auto still = await_permission(call, settings, before.self, [&](const PromotionFacts& now) {
    if (now.shared && *now.shared != next) return Permission{.why = "another node changed the record at the same time"};
    return may_go_on(before, now);
  });
  if (!still) return still.error();
  const auto doubts =
      retried(call, [&] { return still_doubts(shared, before.own, before.self, deadline.within(5s).at()); });
  if (!doubts) return doubts.error();
  // Publish this before the record is kept here. The last notice still refers to the previous record, and a node that
  // returns with that one would conclude that this node agrees with it.
  const Notice notice{.kind = Notice::Kind::replica,
                      .epoch = next.epoch,
                      .sequence = next.sequence,
                      .identity = before.identity,
                      .doubts = *doubts && !next.in_sync.empty()};
  const auto reported = retried(call, [&] { return shared.publish(notice, deadline.within(5s).at()); });
  return reported ? OwnCopy(call.paths(), call.meta().resource()).keep(next) : reported;
}

/// Waits until the in-sync replica has everything that this server committed during crash recovery. No client got an
/// acknowledgement for that, and none may read it before the replica, which may be promoted next, has it. A replica
/// that is too late loses its place, if a majority can store that.
Result<void> settle_with_replica(Call& call, const Settings& settings, Cluster& cluster, const GtidList& position,
                                 Record& record, Deadline deadline) {
  if (record.in_sync.empty()) return {};
  const std::string host = cluster.address_of(record.in_sync);
  cluster.learn_missing_tls({host});
  const Deadline until = deadline.within(2 * settings.ack_timeout);
  do {
    const auto answer = ask_peer_state(settings, host, until);
    if (answer && contains(answer->applied, position)) return {};
  } while (pause_for(20ms, until.at()));
  const SharedRecord shared(call.environment(), call.log(), call.meta().resource());
  if (const auto guards = shared.safeguards(deadline.within(5s).at()); !guards || !guards->majority) {
    call.log().warning("the in-sync replica {} lacks transactions of this server that were never acknowledged",
                       record.in_sync);
    return {};
  }
  const Record before = std::exchange(record, with_in_sync(record, ""));
  if (const auto stored = share_record(shared, before, record, deadline.within(10s).at()); !stored) return stored;
  call.log().warning("{} is no longer the in-sync replica: it lacks transactions that this server has", before.in_sync);
  return OwnCopy(call.paths(), call.meta().resource()).keep(record);
}

/// Unless the configuration turns the scheduler on, the monitor does so, because asking the cluster takes time.
void take_over_events(Server& server, const Settings& settings, Call& call, Cluster& cluster, bool configured) {
  const Deadline deadline(call.deadline());
  keep_event_states(server, settings, deadline.within(events_timeout), call.log());
  if (!configured || server.dialect().is_mysql()) return;
  if (const auto wanted = cluster.kept_events(true); !wanted || !*wanted) return;
  start_events(server, deadline, call.log());
  cluster.remember([](Memo& memo) { memo.events = "on"; });
}

}  // namespace

Result<GtidList> MysqlAgent::drain(Server& server, const Settings& settings, Deadline deadline) {
  return drain_received(server, settings, deadline);
}

/// The order is drain, record, writable. Once the receiver has stopped, the old primary gets no acknowledgement from
/// here; once the record is written, no other node can be promoted.
OcfCode MysqlAgent::promote_by_record(Call& call, const Settings& settings, Server& server, Cluster& cluster) {
  const Deadline deadline(call.deadline());
  const WithoutHelper pause(call, settings);
  if (!pause.ended()) return call.fail(OcfCode::error, "the resident helper: {}", pause.ended().error().what);
  if (const auto ended = end_background(follow_pid_file(call)); !ended)
    return call.explain(OcfCode::error, ended.error().what);
  auto allowed = await_permission(call, settings, cluster.self(), may_promote);
  if (!allowed) return call.fail(OcfCode::error, "not promoted: {}", allowed.error().what);
  auto& [promotion_facts, permission] = *allowed;
  const OcfCode compared =
      permission.by == Evidence::founding || permission.by == Evidence::operator_confirmed
          ? compare_histories(server, settings, call, cluster, deadline)
          : yield_to_replica(record_of(promotion_facts), server, settings, call, cluster, deadline);
  if (compared != OcfCode::ok) return compared;
  auto drained = drain(server, settings, deadline);
  if (!drained && drained.error().code == Errc::corrupt) {
    // The restart after a failed promotion would forget what was received, and the next attempt would succeed.
    if (const auto marked = IncompleteMark(settings).set_once(drained.error().what); !marked)
      return call.fail(OcfCode::error, "not promoted, as data would be lost: {}; {}", drained.error().what,
                       marked.error().what);
    if (promotion_facts.operator_confirmed) drained = server.applied(deadline);
  }
  if (!drained) return call.fail(OcfCode::error, "not promoted, as data would be lost: {}", drained.error().what);
  if (const auto written = record_promotion(call, settings, promotion_facts, permission.next, deadline); !written)
    return call.fail(OcfCode::error, "not promoted: {}", written.error().what);
  OwnCopy(call.paths(), call.meta().resource()).clear_override();
  if (const auto settled = settle_with_replica(call, settings, cluster, *drained, permission.next, deadline); !settled)
    return call.fail(OcfCode::error, "not promoted: {}", settled.error().what);
  const bool commits_wait = !permission.next.in_sync.empty();
  if (const auto done = become_writable(server, settings, commits_wait, permission.next, deadline, call.log()); !done)
    return call.explain(OcfCode::error, done.error().what);
  call.log().notice("promoted{} (primary record {}.{}); this is allowed because {}",
                    drained->empty() ? "" : " at GTID " + to_string(*drained), permission.next.epoch,
                    permission.next.sequence, to_string(permission.by));
  // Set the scores before the manager decides again: it would choose the former primary by its old score.
  cluster.publish_score(score_promoted, true);
  const std::string former = record_of(promotion_facts).primary;
  if (!former.empty() && former != cluster.self()) {
    cluster.set_score_of(former, score_never);
    let_return(call, former);
  }
  return OcfCode::ok;
}

OcfCode MysqlAgent::promote_by_histories(Call& call, const Settings& settings, Server& server, Cluster& cluster) {
  const Deadline deadline(call.deadline());
  if (const OcfCode compared = compare_histories(server, settings, call, cluster, deadline); compared != OcfCode::ok)
    return compared;
  const auto drained = drain(server, settings, deadline);
  if (!drained) return call.fail(OcfCode::error, "not promoted, as data would be lost: {}", drained.error().what);
  // Without a replica the first commit would wait in vain. The monitor enables semi-sync when a replica is connected.
  const bool commits_wait = settings.semi_sync && !cluster.live_others().empty();
  if (const auto done = become_writable(server, settings, commits_wait, Record{}, deadline, call.log()); !done)
    return call.explain(OcfCode::error, done.error().what);
  call.log().notice("promoted at {}", to_string(*drained));
  return OcfCode::ok;
}

/// Promotes a server that does not use MariaDB's GTIDs. With file and position, the takeover is published before the
/// server becomes writable, because its position cannot be found afterwards.
OcfCode MysqlAgent::promote_plain(Call& call, const Settings& settings, Server& server, Cluster& cluster,
                                  PositionKind track) {
  const Deadline deadline(call.deadline());
  const auto facts = retried(call, [&] { return cluster.cluster_facts(); });
  if (!facts) return call.explain(OcfCode::error, facts.error().what);
  const auto others = retried(call, [&] { return cluster.progress_of(cluster.live_others()); });
  if (!others) return call.explain(OcfCode::error, others.error().what);
  const Deadline until = deadline.within(std::min<Duration>(5s, deadline.left() / 4));
  for (;;) {
    const auto own = progress_here(server, track, *facts, deadline);
    if (!own) return call.explain(OcfCode::error, own.error().what);
    const auto better = who_has_more(track, *own, *others);
    if (!better) return call.explain(OcfCode::error, better.error().what);
    if (better->empty()) break;
    const auto status = server.replication(deadline);  // the other node may still send what is missing here
    if (status && *status && (*status)->io != IoThread::stopped && pause_for(5ms, until.at())) continue;
    cluster.prefer(*better);
    return call.fail(OcfCode::error, "{} has received more than this node ({}): it must be promoted instead", *better,
                     *own);
  }
  if (const auto drained = drain_plain(server, settings, track, deadline); !drained)
    return call.fail(OcfCode::error, "not promoted, as data would be lost: {}", drained.error().what);
  if (track == PositionKind::file) {
    const auto takeover = takeover_here(server, *facts, deadline);
    if (!takeover) return call.fail(OcfCode::error, "not promoted: {}", takeover.error().what);
    cluster.publish_takeover(*takeover);
  }
  const bool commits_wait = settings.semi_sync && !cluster.live_others().empty();
  if (const auto done = become_writable(server, settings, commits_wait, Record{}, deadline, call.log()); !done)
    return call.explain(OcfCode::error, done.error().what);
  call.log().notice("promoted");
  return OcfCode::ok;
}

OcfCode MysqlAgent::promote(Call& call) {
  const Settings settings = settings_of(call);
  Cluster cluster(call, settings);
  const Deadline deadline(call.deadline());
  const auto process = find_server(settings);
  if (!process) return without_server(call, process);
  auto server = Server::connect(settings, deadline.within(settings.sql_timeout));
  if (!server) return call.explain(OcfCode::error, server.error().what);
  const auto before = server->variables(deadline.within(settings.sql_timeout));
  if (!before) return call.explain(OcfCode::error, before.error().what);
  if (!before->read_only) {
    if (cluster.was_promoted(*process)) return OcfCode::ok;
    const auto closed = close_opened_replica(*server, settings, deadline.within(settings.sql_timeout));
    if (!closed) return call.explain(OcfCode::error, closed.error().what);
    if (!*closed) return OcfCode::ok;
    call.log().warning("{}", opened_replica_closed);
  }
  if (RejoinMark(settings).may_be_set())
    return call.fail(OcfCode::error,
                     "not promoted: the errant transactions of this database are being rolled back, and it must follow "
                     "a primary before it can be promoted");
  const auto track = position_kind_of(settings, *server, *before);
  if (!track) return call.explain(OcfCode::bad_arguments, track.error().what);
  if (const MustFollow mark(settings); mark.may_be_set() && !settings.keeps_record())
    return call.fail(OcfCode::error,
                     "this server was started as a replica and has not caught up with a primary since, so it may lack "
                     "acknowledged transactions. To promote it nevertheless, remove {}",
                     mark.path());
  const auto status = server->replication(deadline.within(settings.sql_timeout));
  if (!status) return call.explain(OcfCode::error, status.error().what);
  const IncompleteMark incomplete(settings);
  const std::string lacks = incomplete.note(*status ? (*status)->gap : "");
  if ((!lacks.empty() || incomplete.may_be_set()) && !settings.keeps_record())
    return call.fail(OcfCode::error,
                     "not promoted: this database is not a complete copy of the primary's: {}. To promote it "
                     "nevertheless, remove {}",
                     lacks, incomplete.path());
  SessionGuard guard(settings, call.log(), "the promotion");
  const Precedence precedence(*server, settings, guard, promotion_grace);
  const OcfCode promoted = *track != PositionKind::mariadb_gtid
                               ? promote_plain(call, settings, *server, cluster, *track)
                           : settings.keeps_record() ? promote_by_record(call, settings, *server, cluster)
                                                     : promote_by_histories(call, settings, *server, cluster);
  if (promoted != OcfCode::ok) return promoted;
  if (const auto whole = incomplete.remove(); !whole)
    call.log().warning("{}", whole.error().what);  // the promoted database is whole by definition
  cluster.remember([&](Memo& memo) {
    memo.primary_host.clear();
    memo.events.clear();
    // The cluster still has the address of another node. The monitor publishes ours.
    if (*track != PositionKind::file) memo.published.clear();
  });
  cluster.note_role(*process, true);
  take_over_events(*server, settings, call, cluster, wants_events_);
  return OcfCode::ok;
}

}  // namespace systole::mysql
