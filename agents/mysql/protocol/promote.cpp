// SPDX-License-Identifier: GPL-2.0-or-later
// The operation promote. The order is drain, record, writable: once the receiver has stopped, the old primary gets no
// acknowledgement from here, and once the record is written, no other node can be promoted.
#include <fmt/format.h>

#include <functional>
#include <utility>

#include "agents/mysql/protocol/exit_reasons.hpp"
#include "agents/mysql/protocol/facts.hpp"
#include "agents/mysql/protocol/high_water.hpp"
#include "agents/mysql/protocol/lock.hpp"
#include "agents/mysql/protocol/operations.hpp"
#include "agents/mysql/protocol/record_access.hpp"
#include "common/base/coverage_marks.hpp"
#include "common/base/text.hpp"

namespace systole::mysql::operations {
namespace {

constexpr Duration retry_pause = 100ms, store_timeout = 10s;
constexpr Duration report_timeout = 10s;  // for that of a node that has joined, if its server runs already

class Promotion {
 public:
  Promotion(const Instance& instance, const Request& request)
      : instance_(instance), request_(request), deadline_(request.deadline) {}

  Reply run() {
    auto status = instance_.server.status(within(instance_.sql_timeout));
    if (!status && status.error().code == Errc::timeout && is_replication_stuck(instance_, 1s, deadline_))
      instance_.warn_unless(instance_.server.kill(), "the server could not be ended");
    if (!status) return failure(status.error().what);
    if (status->is_writable()) {
      const auto closed = instance_.server.close_if_replica(within(instance_.sql_timeout));
      if (!closed) return failure(closed.error().what);
      if (*closed) instance_.warn(std::string(opened_replica_closed));
      status = instance_.server.status(within(instance_.sql_timeout));  // the helper may have closed it first
      if (!status) return failure(status.error().what);
      if (status->is_writable() && !*closed) return {};  // it is promoted already
    }
    if (!status->gap().empty())
      if (const auto marked = instance_.manifest.mark_incomplete(status->gap()); !marked)
        return refusal(marked.error());
    const Reply reply = take_over();
    if (!reply.is_ok()) remind_replica();
    if (!is_postponed_) instance_.host.start_helper();
    if (reply.is_ok()) instance_.server.take_over_events(deadline_);
    return reply;
  }

 private:
  struct Grant {
    PromotionFacts facts;
    Permission permission;
  };

  /// The helper, and with it the score, returns only with the demotion that follows. Pacemaker promotes nothing in the
  /// transition that recovers from a failed promotion, and plans another one only when something changes.
  Reply postpone(std::string_view why) {
    is_postponed_ = true;
    return postpone_promotion(instance_, why, deadline_);
  }

  Reply take_over() {
    const auto lock = seize_lock(instance_, InstanceState::changing_role, end_of_waiting());
    if (!lock) return refusal(lock.error());
    const auto grant = await_permission(may_promote);
    if (!grant) return refusal(grant.error());
    if (Reply compared = compare_histories(*grant); !compared.is_ok()) return compared;
    Record next = grant->permission.next;
    if (const auto whole = check_rejoin(grant->facts, next); !whole) return refusal(whole.error());
    const auto position = drain(*lock, grant->facts.operator_confirmed);
    if (!position && position.error().code == Errc::timeout) return postpone(position.error().what);
    if (!position) return failure("not promoted, as data would be lost: " + position.error().what);
    if (const auto reached = check_mark(grant->facts, *position, next); !reached) return refusal(reached.error());
    if (request_.needs_restart) return end_for_restart();
    if (const auto written = write_record(grant->facts, next); !written) return refusal(written.error());
    instance_.state.clear_override();
    if (Reply settled = settle_with_replica(*position, next); !settled.is_ok()) return settled;
    if (const auto opened = become_writable(*lock, next); !opened) return failure(opened.error().what);
    cover(fmt::format("promotion: {}", to_string(grant->permission.by)));
    instance_.note(fmt::format("promoted{} (primary record {}); this is allowed because {}",
                               position->empty() ? "" : " at GTID " + to_string(*position), version_text(next),
                               to_string(grant->permission.by)));
    instance_.warn_unless(instance_.manifest.mark_complete(), "the promoted database is complete by definition, but");
    set_scores(record_of(grant->facts).primary);
    return {};
  }

  /// A restart may forget the relay log, so this follows the drain. With on-fail=demote, the manager starts the server
  /// again only if it has ended.
  Reply end_for_restart() {
    instance_.warn_unless(instance_.server.shut_down(false, deadline_), "the server");
    return failure("the server is restarted first, because the cluster has not started it");
  }

  /// Reads the facts until `judge` grants the promotion, or refuses it for a reason that does not pass by itself.
  Result<Grant> await_permission(const std::function<Permission(const PromotionFacts&)>& judge) {
    std::string awaited;
    for (Time end = end_of_waiting(), end_for_probe = never;;) {
      const auto facts = promotion_facts_now(instance_, request_.promoted, within(store_timeout));
      const Permission permission =
          facts ? judge(*facts) : Permission{.why = facts.error().what, .passing = facts.error().code != Errc::corrupt};
      if (permission.granted()) return Grant{*facts, permission};
      if (facts) end_for_probe = permission.may_need_probe ? std::min(end_for_probe, within(report_timeout)) : never;
      if (!permission.passing || !instance_.host.pause(retry_pause, std::min(end, end_for_probe))) {
        cover("promotion refused");
        // The next attempt may need their records or histories, and there is no primary that would lift their bans.
        if (const auto reports = instance_.manager.reports(within(tool_timeout)))
          let_stopped_nodes_return(instance_, *reports, within(tool_timeout));
        return Error{Errc::refused, permission.why};
      }
      if (std::exchange(awaited, permission.why) != permission.why) instance_.note("the promotion waits: " + awaited);
    }
  }

  /// Where no record says which database is the true one, the one with the longest history is. A primary that resumes
  /// yields to its in-sync replica if that has its whole history and more, because a restored snapshot may be newer
  /// than its high-water mark; if these two histories contradict each other, the record decides.
  Reply compare_histories(const Grant& grant) {
    const Evidence by = grant.permission.by;
    const bool record_decides = by != Evidence::founding && !grant.facts.operator_confirmed;
    const Record& record = record_of(grant.facts);
    std::vector<std::string> rivals = request_.live;
    if (record_decides)
      std::erase_if(rivals, [&](const auto& node) { return !may_have_more(record, instance_.self(), node); });
    if (rivals.empty()) return {};
    if (Reply awaited = await_starts(rivals); !awaited.is_ok()) return awaited;
    const auto election = hold_election(rivals);
    if (!election) return failure(election.error().what);
    if (!election->better.empty()) return yield_to(*election, record.exists() && !record_decides);
    if (election->may_promote || record_decides) return {};
    return failure(fmt::format(
        "the databases here and on {} have diverged: stop the instance on the node whose data you can give up",
        election->conflict));
  }

  /// A node whose start continues in the background has not published its history yet.
  Reply await_starts(const std::vector<std::string>& rivals) {
    for (const Time end = end_of_waiting();;) {
      const auto reports = retried([&] { return instance_.manager.reports(within(tool_timeout)); });
      if (!reports) return failure(reports.error().what);
      const auto starting = std::ranges::find_if(
          *reports, [&](const auto& each) { return has(rivals, each.first) && is_starting(each.second); });
      if (starting == reports->end()) return {};
      if (!instance_.host.pause(retry_pause, end))
        return postpone(starting->first + ", which may have more, is still starting");
    }
  }

  /// Waits while a node that has more still sends to this one, as the former primary does in a planned switchover.
  Result<Election> hold_election(const std::vector<std::string>& rivals) {
    const auto published = retried([&] { return instance_.manager.histories(within(tool_timeout)); });
    if (!published) return published.error();
    std::vector<Candidate> candidates;
    for (const auto& [node, text] : *published) {
      if (!has(rivals, node)) continue;
      auto history = parse_history(text);
      if (!history)
        return Error{Errc::invalid, fmt::format("{} may have received more: its position '{}' is not a valid list of "
                                                "GTIDs. Stop the instance there if its data is not needed",
                                                node, text)};
      candidates.push_back({.node = node, .history = std::move(*history)});
    }
    for (const Time end = within(std::min<Duration>(5s, instance_.left_until(deadline_) / 4));;) {
      auto history = instance_.server.history(deadline_);
      if (!history) return history.error();
      const Election election = elect({.node = instance_.self(), .history = std::move(*history)}, candidates);
      if (election.better.empty()) return election;
      const auto status = instance_.server.status(deadline_);
      if (!status || !status->receives() || !instance_.host.pause(5ms, end)) return election;
    }
  }

  /// `needs_force`: the record does not let that node be promoted.
  Reply yield_to(const Election& election, bool needs_force) {
    instance_.warn_unless(instance_.manager.set_score(score_lagging, within(tool_timeout)),
                          "the promotion score could not be set");
    set_score_of(election.better, score_preferred);
    return failure(
        fmt::format("{} has received {} transactions more than this node (up to {}): it must be promoted instead{}",
                    election.better, election.missing, to_string(election.position),
                    needs_force ? ", by 'systole mysql force' there" : ""));
  }

  /// A rejoin needs a primary to complete. If the operator cuts it short, the binary log may have transactions that
  /// were rolled back, so no replica may continue from it.
  Result<void> check_rejoin(const PromotionFacts& facts, Record& next) {
    if (instance_.manifest.is_rejoining() && !facts.operator_confirmed)
      return Error{
          Errc::refused,
          "the errant transactions of this database are being rolled back, and it must follow a primary first"};
    if (instance_.manifest.has_ready_copy()) {
      instance_.warn_unless(instance_.server.kill(), "the server could not be ended");
      return Error{Errc::refused, "a new copy of the database is ready, and the server is restarted with it first"};
    }
    if (instance_.manifest.is_rejoining()) next = with_forced_rewind(next, record_of(facts));
    return {};
  }

  /// The operator can overrule the mark. The database may then have lost only its log, and still have the rows that a
  /// rejoin would roll back elsewhere, so no replica may continue from it.
  Result<void> check_mark(const PromotionFacts& facts, const History& position, Record& next) {
    const auto mark = retried([&] { return instance_.manager.mark(within(tool_timeout)); });
    if (mark && !is_below_mark(*mark, record_of(facts), instance_.self(), position)) return {};
    if (facts.operator_confirmed) {
      next = with_forced_rewind(next, record_of(facts));
      return {};
    }
    if (!mark) return mark.error();
    // A primary keeps its score over a restart. Further attempts would stop the helper that says what is wrong.
    instance_.warn_unless(instance_.manager.set_score(score_never, within(tool_timeout)), "the promotion score");
    return Error{Errc::refused,
                 fmt::format("this database {}. If no node has them, run 'systole mysql force'", below_mark_words)};
  }

  /// Errc::timeout: the server is still working. The rest of the promotion needs time, too.
  Result<History> try_to_drain(const Lock& lock) {
    const auto drained = instance_.server.drain(lock, within(instance_.left_until(deadline_) * 2 / 3));
    if (drained || drained.error().code != Errc::timeout) return drained;
    if (!instance_.server.is_working(within(2s))) return Error{errc::not_applied, drained.error().what};
    return Error{Errc::timeout, "the server is still applying the writes that it has received"};
  }

  /// `may_lose`: the operator has given up what cannot be applied. A failure that may pass must happen twice for that.
  Result<History> drain(const Lock& lock, bool may_lose) {
    auto drained = try_to_drain(lock);
    const auto has_failed = [&] { return !drained && drained.error().code != Errc::timeout; };
    if (may_lose && has_failed() && instance_.host.pause(1s, deadline_)) drained = try_to_drain(lock);
    if (!has_failed() || drained.error().code == Errc::not_connected) return drained;
    const Error& why = drained.error();
    // The restart after a failed promotion would forget what was received, and the next attempt would succeed.
    if (const auto marked = why.code == Errc::corrupt ? instance_.manifest.mark_incomplete(why.what) : Result<void>();
        !marked)
      return Error{Errc::io, fmt::format("{}; {}", why.what, marked.error().what)};
    if (!may_lose) return Error{why.code, why.what + ". If the primary is gone for good, run 'systole mysql force'"};
    const auto rest = instance_.server.abandon_received(lock, deadline_);
    if (!rest) return Error{Errc::io, fmt::format("{}; {}", why.what, rest.error().what)};
    instance_.host.report_loss(fmt::format(
        "{} is promoted by force, and gives up writes that it has received: {}; {}", instance_.self(), why.what,
        rest->archived ? "see 'systole mysql archives'" : "they cannot be archived: " + rest->archived.error().what));
    return rest->position;
  }

  /// If no answer arrives, the record is written again until a write is answered. Reading it back proves nothing,
  /// because this node's daemon may be the only one that has it.
  Result<void> store(const Record& before, const Record& next) {
    const auto replace = [&](const Record& from) {
      return share_record(instance_.manager, from, next, within(store_timeout));
    };
    auto stored = replace(before);
    for (const Time end = end_of_waiting(); !stored && stored.error().code == Errc::timeout;) {
      stored = replace(next);
      if (!stored && stored.error().code == errc::conflict) stored = replace(before);  // none has arrived so far
      if (!stored && !instance_.host.pause(retry_pause, end)) break;
    }
    return stored;
  }

  /// Stores the record in the cluster and then on this node's disk. In between, the evidence is checked again: if all
  /// links failed meanwhile, another part of the cluster may have stored a record of its own.
  Result<void> write_record(const PromotionFacts& before, const Record& next) {
    if (const auto stored = store(*before.shared, next); !stored) return stored;
    const auto still = await_permission([&](const PromotionFacts& now) {
      if (now.shared && *now.shared != next)
        return Permission{.why = "another node changed the record at the same time"};
      return may_go_on(before, now);
    });
    if (!still) return still.error();
    const auto unproven = retried([&] { return is_still_unproven(instance_, before.own, within(tool_timeout)); });
    if (!unproven) return unproven.error();
    // Publish this before the record is kept here. The last report still refers to the previous record, and a node that
    // returns with that one would conclude that this node agrees with it.
    const auto reported = publish(next, *unproven && !next.in_sync.empty());
    return reported ? instance_.state.keep(next) : reported;
  }

  Result<void> publish(const Record& record, bool is_sync_unproven) {
    const Report report{.kind = Report::Kind::replica,
                        .epoch = record.epoch,
                        .sequence = record.sequence,
                        .identity = record.primary_id,
                        .sync_unproven = is_sync_unproven,
                        .age = {instance_.manager.wall_seconds()}};
    return retried([&] { return instance_.manager.publish(report, within(tool_timeout)); });
  }

  /// Waits until the in-sync replica has everything that this server committed during crash recovery. No client got an
  /// acknowledgement for that, and none may read it before the replica, which may be promoted next, has it. A replica
  /// that is too late must leave sync first.
  Reply settle_with_replica(const History& position, Record& record) {
    const std::string replica = record.in_sync;
    if (replica.empty() || catches_up(replica, position)) return {};
    const auto guards = retried([&] { return instance_.manager.safeguards(within(tool_timeout)); });
    if (!guards) return refusal(guards.error());
    const auto was_asked = retried([&] { return is_still_unproven(instance_, record, within(tool_timeout)); });
    if (!was_asked) return refusal(was_asked.error());
    const auto alone = guards->majority ? release(record) : await_renunciation(record);
    if (!alone && guards->majority) return refusal(alone.error());
    if (!alone && !*was_asked) return postpone(alone.error().what);
    if (!alone)
      return failure(fmt::format("not promoted: {}. Check its disk and its log, or switch it off", alone.error().what));
    record = *alone;
    instance_.warn(
        fmt::format("{} is no longer the in-sync replica: it may lack transactions that this server has", replica));
    const auto kept = instance_.state.keep(record);
    return kept ? Reply{} : refusal(kept.error());
  }

  /// Only a receiver that is running can fetch the rest: no replica begins to follow a read-only server.
  bool catches_up(const std::string& replica, const History& position) {
    instance_.server.locate({replica});
    const Time end = within(2 * instance_.rules.ack_timeout);
    for (bool may_advance = true;;) {
      const auto peer = instance_.server.ask_peer(replica, end);
      if (peer && contains(peer->position, position)) return true;
      if (!may_advance || !instance_.host.pause(20ms, end)) return false;
      if (const auto reports = instance_.manager.reports(end); reports && reports->contains(replica))
        may_advance = peer ? !reports->at(replica).stands_still : reports->at(replica).kind != Report::Kind::down;
      if (!may_advance) cover("promotion: the replica cannot catch up");
    }
  }

  Result<Record> release(const Record& record) {
    const Record alone = with_in_sync(record, "");
    const auto stored = share_record(instance_.manager, record, alone, within(store_timeout));
    return stored ? Result<Record>(alone) : stored.error();
  }

  /// Without a majority, only the replica's node can make sure that it is never promoted: it changes the record on its
  /// disk first. If its server is stopped, that takes a probe, which the manager runs only after this operation.
  Result<Record> await_renunciation(const Record& record) {
    if (const auto asked = publish(record, true); !asked) return asked.error();
    const std::string& replica = record.in_sync;
    for (const Time end = end_of_waiting(); instance_.host.pause(retry_pause, end);) {
      const ClusterView seen = check_cluster(instance_.manager, instance_.state, within(tool_timeout));
      if (!seen.shared) continue;
      if (*seen.shared == with_in_sync(record, "")) {
        cover("promotion: the replica has renounced");
        return *seen.shared;
      }
      const auto report = seen.reports.find(replica);
      if (!has(seen.members, replica) || (report != seen.reports.end() && report->second.kind == Report::Kind::down))
        break;
    }
    return Error{Errc::timeout,
                 fmt::format("{} may lack transactions of this server, and must leave sync first", replica)};
  }

  /// Has a replica probed that must still leave sync. An earlier probe may have changed only its own copy of the
  /// record.
  void remind_replica() {
    const auto own = instance_.state.read();
    if (!own) return;
    if (const auto must_leave = is_still_unproven(instance_, *own, within(tool_timeout)); must_leave && *must_leave)
      instance_.warn_unless(instance_.manager.have_probed(own->in_sync, within(tool_timeout)),
                            "the probe of " + own->in_sync);
  }

  /// A GTID that was used twice would make two databases differ without any error, hence the new server_id.
  Result<void> become_writable(const Lock& lock, const Record& record) {
    Server& server = instance_.server;
    const bool commits_wait = !record.in_sync.empty();
    if (const auto ended = server.end_replication(lock, deadline_); !ended) return ended;
    if (const auto flushed = server.flush_lazily(lock, false, deadline_); !flushed) return flushed;
    if (const auto renewed = server.renew_server_id(lock, deadline_); !renewed) return renewed;
    // Before commits wait: no client was told of these tables, and no helper runs that could end a wait.
    if (const auto dropped = server.drop_lost_tables(lock, deadline_); !dropped) return dropped;
    if (const auto set = server.set_semi_sync(lock, commits_wait, deadline_); !set) return set;
    if (!commits_wait)
      if (const auto begun = server.begin_epoch(lock, record, deadline_); !begun) return begun;
    return server.open(lock, deadline_);
  }

  /// This must be done before the manager decides again: it would choose the former primary by its old score.
  void set_scores(const std::string& former) {
    instance_.warn_unless(instance_.manager.set_score(score_promoted, within(tool_timeout)),
                          "the promotion score could not be set");
    if (former.empty() || former == instance_.self()) return;
    set_score_of(former, score_never);
    instance_.warn_unless(instance_.manager.set_banned(former, false, within(tool_timeout)),
                          former + " may run the database again only later");
  }

  void set_score_of(const std::string& node, int score) {
    instance_.warn_unless(instance_.manager.set_score_of(node, score, within(tool_timeout)),
                          fmt::format("the promotion score of {} could not be set", node));
  }

  /// Repeats a step that does not need the server until it succeeds: a failed promotion restarts a healthy server.
  template <class Step>
  std::invoke_result_t<Step> retried(Step step) {
    for (const Time end = end_of_waiting();;)
      if (auto done = step(); done || !instance_.host.pause(retry_pause, end)) return done;
  }

  /// Half of the time is for answers that may come at any moment, and the rest for the work.
  Time end_of_waiting() const { return within(instance_.left_until(deadline_) / 2); }
  Time within(Duration span) const { return instance_.within(span, deadline_); }
  static Reply refusal(const Error& error) { return failure("not promoted: " + error.what); }

  const Instance& instance_;
  const Request& request_;
  Time deadline_;
  bool is_postponed_ = false;
};

/// A database that cannot be promoted publishes an empty history, and so takes no part in the election.
Result<History> history_for_election(const Instance& instance, Time deadline) {
  const auto lacks = instance.manifest.why_incomplete();
  if (instance.manifest.must_follow() || (lacks && !lacks->empty())) return History{};
  return instance.server.history(deadline);
}

/// The manager reports a node as fenced only until it joins again. If it joins before this call, it is probed before
/// the promotion. If it joins later, its probe waits for the promotion, which then has only this member.
void note_fencing(const Instance& instance, const Request& request) {
  const auto own = instance.state.read();
  const std::string other = own ? other_node(*own, instance.self()) : std::string{};
  if (other.empty() || has(request.live, other)) return;
  const Time deadline = instance.within(tool_timeout, request.deadline);
  if (const auto guards = instance.manager.safeguards(deadline); !guards || guards->fencing)
    check_cluster(instance.manager, instance.state, deadline);
}

}  // namespace

Reply promote(const Instance& instance, const Request& request) {
  return Promotion(instance, request).run();
}

Reply postpone_promotion(const Instance& instance, std::string_view why, Time deadline) {
  cover("promotion postponed");
  instance.warn_unless(instance.manager.set_score(score_never, instance.within(tool_timeout, deadline)),
                       "the promotion score could not be set");
  // A primary that has stepped aside may be ready sooner, and no helper runs here that would call it back.
  if (const auto reports = instance.manager.reports(instance.within(tool_timeout, deadline)))
    let_stopped_nodes_return(instance, *reports, instance.within(tool_timeout, deadline));
  return failure(fmt::format("{}: {}", promotion_postponed, why));
}

void publish_progress(const Instance& instance, const std::string& text) {
  const auto reports = instance.manager.reports(instance.within(tool_timeout));
  if (!reports || !reports->contains(instance.self())) return;
  Report report = reports->at(instance.self());
  report.progress = words_for_report(text);
  instance.warn_unless(instance.manager.publish(report, instance.within(tool_timeout)),
                       "the progress cannot be published");
}

void prepare_promotion(const Instance& instance, const Request& request) {
  announce_history(instance, request);
  note_fencing(instance, request);
}

void announce_history(const Instance& instance, const Request& request) {
  if (request.live.empty() && !request.continues) return;
  const auto history = history_for_election(instance, request.deadline);
  instance.warn_unless(history
                           ? instance.manager.publish_history(*history, instance.within(tool_timeout, request.deadline))
                           : history.error(),
                       "the position of the received transactions cannot be published");
}

}  // namespace systole::mysql::operations
