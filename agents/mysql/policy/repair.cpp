// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/repair.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "agents/mysql/policy/judge.hpp"
#include "agents/mysql/protocol/lock.hpp"
#include "agents/mysql/protocol/operations.hpp"
#include "agents/mysql/protocol/record_access.hpp"
#include "common/base/coverage_marks.hpp"

namespace systole::mysql {

namespace {

using Step = RepairProgress::Kind;

constexpr Duration first_pause = 500ms, last_pause = 30s, poll_interval = 500ms, monitor_poll = 100ms;
constexpr Duration follow_timeout = 60s, peer_timeout = 2s, catch_up_timeout = 2s, stop_timeout = 5s;
// The first attempts of a rejoin fail while the new primary is being promoted, which needs no attention.
constexpr Duration short_obstacle = 5s;
constexpr std::string_view requested = "an administrator requested it";

Result<void> check_serves(const Instance& instance, const std::string& primary) {
  if (primary.empty()) return Error{Errc::not_connected, "no other node is the primary"};
  const auto peer = instance.server.ask_peer(primary, instance.within(peer_timeout));
  if (peer && peer->writable) return {};
  return Error{Errc::not_connected, fmt::format("this database may be needed, because the primary {} {}", primary,
                                                peer ? "is read-only" : "does not answer: " + peer.error().what)};
}

bool allows_copies(const Instance& instance, RepairPort& port) {
  return instance.rejoins && port.copy_facts().policy != CopyPolicy::never;
}

/// The primary must answer now, because its report can be older than its failure.
Result<void> may_give_database_up(const Instance& instance, RepairPort& port, const std::string& primary) {
  if (!allows_copies(instance, port)) return Error{Errc::refused, "the parameter reseed or rejoin is 'never'"};
  const auto fits = port.check_room();
  return fits ? check_serves(instance, primary) : fits;
}

/// What the jobs `repair` and `replacement` share: their progress, and the steps of a new copy.
class CopyingJob {
 public:
  CopyingJob(const Instance& instance, RepairPort& port) : instance_(instance), port_(port) {}

 protected:
  /// Fetches a copy, and has the next start use it if `may_adopt` agrees. Returns the lock, under which it has asked.
  Result<Lock> copy(const std::function<void()>& begins, const std::function<Result<void>()>& may_adopt = {}) {
    const bool disposable = is_disposable(copy_facts());
    const auto before = instance_.state.read();
    if (const auto found = find_primary(); !found) return found.error();
    const auto fetched = port_.fetch_copy(
        primary_, [&](const std::string& step) { publish(Step::awaits_donor, step); }, begins);
    if (!fetched) return fetched.error();
    auto lock = await_lock(instance_, instance_.within(follow_timeout));
    if (!lock) return lock;
    if (const auto allowed = may_adopt ? may_adopt() : Result<void>(); !allowed) return allowed.error();
    publish(Step::copying, "the copy is complete; archiving what only this database has");
    const auto now = instance_.state.read();
    if (const auto adopted = now ? port_.adopt_copy(*lock, *now, disposable) : now.error(); !adopted)
      return adopted.error();
    if (before) change([&](Repairs& all) { all.rewinds_before_copy = before->rewinds; });
    return lock;
  }

  /// The primary may have changed since the last attempt.
  Result<void> find_primary() {
    primary_ = operations::primary_to_follow(instance_, instance_.within(tool_timeout));
    return primary_.empty() ? Error{Errc::not_connected, "no primary is known"} : Result<void>();
  }

  CopyFacts copy_facts() {
    CopyFacts facts = port_.copy_facts();
    const auto own = instance_.state.read();
    facts.epoch = own ? own->epoch : 0;  // without an epoch, no database is disposable
    facts.asked = wants_copy();
    return facts;
  }

  bool wants_copy() {
    const auto repairs = instance_.state.repairs();
    return repairs && repairs->request.wants_copy;
  }

  /// Waits before the next attempt, but not longer than until an administrator asks for a copy. Doubles the pause.
  void rest(Duration& pause) {
    const Time end = instance_.within(pause);
    const bool asked = wants_copy();
    while (asked == wants_copy() && instance_.host.pause(poll_interval, end)) continue;
    pause = std::min<Duration>(pause * 2, last_pause);
  }

  void publish(Step kind, const std::string& text) {
    progress_.kind = kind;
    progress_.text = text;
    change([&](Repairs& all) { all.progress = progress_; });
  }

  void conclude(Step kind, const std::string& text) {
    if (progress_.kind == kind && progress_.text == text) return;
    if (kind == Step::blocked || kind == Step::failed) instance_.host.say(Say::Level::error, text);
    progress_ = {};
    publish(kind, text);
  }

  void change(const std::function<void(Repairs&)>& how) {
    instance_.warn_unless(instance_.state.change_repairs(how), "the state of the repair");
  }

  const Instance& instance_;
  RepairPort& port_;
  std::string primary_;
  RepairProgress progress_;
};

/// The manager keeps trying to start the server meanwhile. A start that succeeds ends this job.
class ReplacementJob : CopyingJob {
 public:
  using CopyingJob::CopyingJob;

  void run() {
    const Time end = instance_.within(spec_of(Job::replacement).timeout);
    for (Duration pause = first_pause; wants_copy() && instance_.host.time() < end; rest(pause)) {
      const auto lock = copy([&] { report_obstacle(""); }, [&] { return check_still_needed(); });
      if (lock) return have_started();
      instance_.warn("no copy yet: " + lock.error().what);
      if (wants_copy()) report_obstacle(lock.error().what);
    }
  }

 private:
  /// Nothing ends this job for a restore, or when its node leaves.
  Result<void> check_still_needed() {
    if (const auto stopped = check_stopped(); !stopped) return stopped;
    if (const auto serves = check_serves(instance_, primary_); !serves) return serves;
    return wants_copy() ? Result<void>() : Error{Errc::refused, "it is no longer requested"};
  }

  /// The answer stays true while the caller holds the lock.
  Result<void> check_stopped() {
    const auto runs = instance_.server.is_running();
    if (!runs) return runs.error();
    return *runs ? Error{Errc::exists, "the server has been started"} : Result<void>();
  }

  /// Without a server, no helper publishes it.
  void report_obstacle(const std::string& obstacle) {
    if (std::exchange(progress_.obstacle, obstacle) == obstacle) return;
    publish(Step::copying, obstacle.empty() ? "the copy has begun" : "no copy yet: " + obstacle);
    const Time deadline = instance_.within(tool_timeout);
    if (const auto lock = await_lock(instance_, deadline); lock && check_stopped()) publish_down(instance_, deadline);
  }

  void have_started() {
    conclude(Step::none, "");
    change([](Repairs& all) { all.request.wants_copy = false; });
    publish_down(instance_, instance_.within(tool_timeout));
    instance_.warn_unless(instance_.manager.forget_failures(instance_.self(), instance_.within(tool_timeout)),
                          "the server is started with its copy only later");
  }
};

class RepairJob : CopyingJob {
 public:
  RepairJob(const Instance& instance, RepairPort& port, RepairCause cause)
      : CopyingJob(instance, port), cause_(cause) {}

  void run() {
    const auto before = instance_.state.repairs();
    if (!before) return instance_.warn("the state of the repair: " + before.error().what);
    progress_ = before->progress;
    primary_ = operations::primary_to_follow(instance_, instance_.within(tool_timeout));
    request_ = before->request;
    doubts_ = before->doubts;
    check_copy_request();

    Facts facts = port_.facts(primary_, instance_.within(instance_.sql_timeout));
    if (!facts.is_read_only() || !facts.replication_known) return;
    const auto lacks = instance_.manifest.why_incomplete();
    if (!lacks) return instance_.warn("replication is not repaired: " + lacks.error().what);
    facts.why_incomplete = *lacks;
    const Verdict verdict = judge(facts, {});

    if (cause_ == RepairCause::requested && !progress_.is_under_way())
      if (const auto restored = restore_replication(facts, verdict)) {
        if (*restored) return conclude(Step::none, "");
        return handle_failure(facts, restored->error());
      }
    if (verdict.may_have_diverged) return handle_divergence(facts, verdict.reason);
    if (progress_.is_under_way()) return handle_divergence(facts, progress_.text);
    if (request_.wants_copy) return handle_divergence(facts, std::string(requested));
    if (verdict.readable) conclude(Step::none, "");
    if (cause_ != RepairCause::stuck && instance_.rejoins) handle_divergence(facts, "clients wrote to this replica");
  }

 private:
  /// A database without a known fault counts as incomplete from now on, so it can no longer take over.
  void check_copy_request() {
    if (!request_.wants_copy || request_.reason.empty()) return;
    if (const auto lacks = instance_.manifest.why_incomplete(); lacks && !lacks->empty()) return;
    auto accepted = may_give_database_up(instance_, port_, primary_);
    if (accepted) accepted = instance_.manifest.mark_incomplete(request_.reason);
    if (accepted) return;
    cover("request for a copy refused");
    instance_.warn(fmt::format("{}, which was refused: {}", request_.reason, accepted.error().what));
    request_.wants_copy = false;
    change([&](Repairs& all) {
      all.request.wants_copy = false;
      all.request.refusal = accepted.error().what;
    });
  }

  /// Makes the repair that keeps all data as it is. Returns nullopt if none is needed or possible.
  std::optional<Result<void>> restore_replication(const Facts& facts, const Verdict& verdict) {
    const bool is_sound = !verdict.may_have_diverged;
    if (verdict.repair == Repair::follow) {
      if (facts.replication && facts.replication->delay_s > 0)
        instance_.warn("MASTER_DELAY is set, and would delay a failover: removing it");
      return follow();
    }
    if (is_sound && verdict.repair != Repair::none) return start_thread(verdict.repair);
    if (is_sound && request_.wants_reconnect && facts.replication) return reconnect(*facts.replication);
    return std::nullopt;
  }

  Result<void> start_thread(Repair which) {
    const Time deadline = instance_.within(instance_.sql_timeout);
    const auto lock = await_lock(instance_, deadline);
    if (!lock) return lock.error();
    const bool is_receiver = which == Repair::start_io;
    instance_.note(fmt::format("the {} was stopped: starting it", is_receiver ? "receiver" : "applier"));
    return is_receiver ? instance_.server.start_receiver(*lock, deadline)
                       : instance_.server.start_applier(*lock, deadline);
  }

  /// Setting replication up deletes the relay log. Nothing is wrong with this one, and it may hold the only second copy
  /// of acknowledged writes, so it must be applied first. Writers wait meanwhile.
  Result<void> reconnect(const Replication& replication) {
    if (replication.behind_s.value_or(0) > 1)
      return Error{Errc::timeout, "the replica is behind, and reconnects later"};
    if (const auto serves = check_serves(instance_, primary_); !serves) return serves;
    cover("reconnect");
    const auto followed = follow([&](const Lock& lock) -> Result<void> {
      const auto drained = instance_.server.drain(lock, instance_.within(instance_.sql_timeout));
      return drained ? Result<void>() : drained.error();
    });
    if (followed) return followed;
    if (judge(port_.facts(primary_, instance_.within(instance_.sql_timeout)), {}).repair == Repair::start_io)
      instance_.warn_unless(start_thread(Repair::start_io), "the receiver");
    return followed;
  }

  /// Calls `prepare`, and then follows the primary without releasing the lock in between.
  Result<void> follow(const std::function<Result<void>(const Lock&)>& prepare = {}) {
    const auto position = [&]() -> Result<History> {
      const auto lock = await_lock(instance_, instance_.within(follow_timeout));
      if (!lock) return lock.error();
      if (const auto prepared = prepare ? prepare(*lock) : Result<void>(); !prepared) return prepared.error();
      return operations::follow(instance_, *lock, primary_, instance_.within(follow_timeout));
    }();
    if (!position) return position.error();
    if (request_.wants_reconnect) change([](Repairs& all) { all.request.wants_reconnect = false; });
    operations::catch_up(instance_, *position, instance_.within(catch_up_timeout));
    return {};
  }

  void handle_failure(const Facts& facts, const Error& error) {
    if (error.code == errc::diverged) return handle_divergence(facts, error.what);
    if (error.code == Errc::protocol || error.code == Errc::corrupt) return conclude(Step::blocked, error.what);
    instance_.warn("replication has not been repaired yet: " + error.what);
  }

  void handle_divergence(const Facts& facts, const std::string& cause) {
    if (primary_.empty() || (progress_.kind == Step::awaits_decision && !request_.wants_copy)) return;
    const auto find = [&] {
      return operations::find_remedy(instance_, primary_, request_.wants_copy, instance_.within(instance_.sql_timeout));
    };
    auto remedy = find();
    if (remedy && *remedy == Remedy::none && has_rolled_back(facts)) {
      const auto followed = follow();
      return followed ? conclude(Step::none, "") : instance_.warn("not rejoined yet: " + followed.error().what);
    }
    if (remedy && *remedy == Remedy::none && cannot_continue(facts)) {
      // Remember the difference: if the transaction is skipped, replication runs again and no longer shows it.
      const auto marked = instance_.manifest.mark_incomplete(cause);
      remedy = marked ? find() : marked.error();
    }
    if (!remedy) return instance_.inform("cannot compare this database with the primary's yet: " + remedy.error().what);
    if (*remedy == Remedy::person) return conclude(Step::failed, cause);
    if (*remedy == Remedy::none) {
      if (doubts_ > 0) change([&](Repairs& all) { all.doubts -= std::min(all.doubts, doubts_); });
      return conclude(Step::none, "");
    }
    // The rest of the cause is advice for the case that the agent is not allowed to do this itself.
    if (!progress_.is_under_way()) publish(Step::rejoining, cause.substr(0, cause.find(". ")));
    if (cause_ != RepairCause::requested) await_monitor();
    rejoin();
  }

  /// Each monitor asks for a repair while one is under way. Without any, the database is in maintenance, which only
  /// its administrator ends. The helper replaces this job when it has run for as long as the job table allows.
  void await_monitor() {
    for (;; instance_.host.pause(monitor_poll, never))
      if (const auto repairs = instance_.state.repairs(); repairs && repairs->request.is_due) return;
  }

  /// Returns whether a rejoin was interrupted just before it followed. The threads still show their old errors then.
  bool has_rolled_back(const Facts& facts) const {
    const auto& threads = facts.replication;
    const bool is_stopped = !threads || (threads->io == IoThread::stopped && !threads->sql_running);
    return is_stopped && instance_.manifest.must_follow() && facts.why_incomplete.empty();
  }

  /// Returns whether the applier has found other data than the primary had, or keeps failing, or the primary cannot
  /// send what this replica needs next. That error also ends a connection when the primary's disk is full, or after its
  /// crash, so the receiver gets another attempt.
  bool cannot_continue(const Facts& facts) {
    if (!facts.replication) return false;
    const Replication& before = *facts.replication;
    if (says_other_data(before.sql_errno) || applier_keeps_failing(facts)) return true;
    if (!cannot_be_served(before) || !before.sql_running || !start_thread(Repair::start_io)) return false;
    for (const Time end = instance_.within(peer_timeout); instance_.host.pause(50ms, end);) {
      const auto now = port_.facts(primary_, instance_.within(instance_.sql_timeout)).replication;
      if (!now || now->all_received() != before.all_received()) return false;
      if (cannot_be_served(*now)) return true;
    }
    return false;
  }

  /// The cause of an applier's error may be gone, and a new applier also has the server's present settings.
  bool applier_keeps_failing(const Facts& facts) {
    constexpr unsigned engine_error = 1030, fatal_on_mysql = 13117, engine_attempts = 12;
    const unsigned error = facts.replication->sql_errno;
    if (error == 0 || cause_ != RepairCause::requested) return false;
    if (!is_passing(error)) return restart_applier() && fails_again(facts);
    // An engine's error can mean a full disk or a missing tablespace, so it counts after a minute with room. So does
    // MySQL's, which stands for a damaged event and for workers that have not started.
    for (unsigned attempt = 1;; ++attempt) {
      const bool counts =
          (error == engine_error || error == fatal_on_mysql) && allows_copies(instance_, port_) && port_.check_room();
      if (!restart_applier() || !counts || !fails_again(facts) || wants_copy()) return false;
      if (attempt == engine_attempts) return check_serves(instance_, primary_).has_value();
      instance_.host.pause(5s, never);
    }
  }

  /// Without a receiver, a start would delete what was received.
  bool restart_applier() {
    const auto threads = port_.facts(primary_, instance_.within(instance_.sql_timeout)).replication;
    return threads && !threads->sql_running && threads->io != IoThread::stopped && start_thread(Repair::start_sql);
  }

  /// Returns whether the applier stops with the same error before it has applied anything.
  bool fails_again(const Facts& failed) {
    constexpr Duration longest_statement = 10min;
    for (const Time end = instance_.within(longest_statement); instance_.host.pause(200ms, end);) {
      const Facts now = port_.facts(primary_, instance_.within(instance_.sql_timeout));
      if (!now.replication || now.replication->io != IoThread::running) return false;
      if (now.variables->position() != failed.variables->position()) return false;
      if (!now.replication->sql_running) return now.replication->sql_errno == failed.replication->sql_errno;
    }
    return false;
  }

  void rejoin() {
    std::string complaint;
    Time complaint_since{};
    for (Duration pause = first_pause;; rest(pause)) {
      std::string why_copy = why_copy_is_needed();
      const auto followed = why_copy.empty() ? roll_back(why_copy) : Result<void>();
      if (!why_copy.empty()) return replace(why_copy);
      if (followed) return conclude(Step::none, "");
      if (std::exchange(complaint, followed.error().what) != followed.error().what) {
        instance_.warn("not rejoined yet: " + complaint);
        complaint_since = instance_.host.time();
      }
      progress_.obstacle = instance_.host.time() - complaint_since < short_obstacle ? std::string{} : complaint;
      publish(Step::rejoining, "waiting: " + complaint);
    }
  }

  std::string why_copy_is_needed() {
    if (std::string why = instance_.manifest.why_copy_is_needed(); !why.empty()) return why;
    if (const auto lacks = instance_.manifest.why_incomplete(); lacks && !lacks->empty()) return *lacks;
    return wants_copy() ? std::string(requested) : std::string{};
  }

  /// Rolls back and follows. Sets `why_copy` if a rollback is impossible.
  Result<void> roll_back(std::string& why_copy) {
    if (const auto found = find_primary(); !found) return found;
    return follow([&](const Lock& lock) -> Result<void> {
      const auto obstacle =
          port_.roll_back(lock, primary_, [&](const std::string& step) { publish(Step::rejoining, step); });
      if (!obstacle) return obstacle.error();
      why_copy = *obstacle;
      return why_copy.empty() ? Result<void>() : Error{errc::diverged, why_copy};
    });
  }

  void replace(const std::string& why) {
    instance_.host.say(Say::Level::error, "this node needs a new copy of the primary: " + why);
    if (const std::string obstacle = why_copy_needs_person(copy_facts()); !obstacle.empty())
      return conclude(Step::awaits_decision, fmt::format("{} ({})", why, obstacle));
    publish(Step::copying, why);
    for (Duration pause = first_pause;; rest(pause)) {
      await_turn(why);
      const auto copied = copy_and_restart();
      if (copied) return;
      instance_.warn("no copy yet: " + copied.error().what);
      // Without a primary, as during a restore, nothing is wrong with this node.
      const auto reports = instance_.manager.reports(instance_.within(tool_timeout));
      const bool has_donor =
          !reports || (reports->contains(primary_) && reports->at(primary_).kind == Report::Kind::primary);
      progress_.obstacle = has_donor ? copied.error().what : "";
      publish(Step::copying, fmt::format("{}; no copy yet: {}", why, copied.error().what));
    }
  }

  /// Waits for as long as the limits on automatic copies demand.
  void await_turn(const std::string& why) {
    for (std::string wait; !(wait = why_copy_waits(copy_facts())).empty(); instance_.host.pause(poll_interval, never)) {
      const std::string text = fmt::format("{}. The copy is needed because {}", wait, why);
      if (std::exchange(progress_.obstacle, text) == text) continue;
      instance_.host.say(Say::Level::error, text);
      publish(Step::copying, text + ". 'systole mysql reseed' starts it now");
    }
  }

  /// Only the operation start launches servers, so the manager must restart the instance. Its stop ends this job. If
  /// that does not come although monitors run, the server is killed, which the manager counts as a failure.
  Result<void> copy_and_restart() {
    const auto lock = copy([&] {
      progress_.obstacle.clear();
      publish(progress_.kind, progress_.text);
    });
    if (!lock) return lock.error();
    instance_.note("the copy is ready: the server will be restarted with it");
    publish(Step::awaits_stop, "the copy is ready; the server will be started with it");
    change([](Repairs& all) { all.request.is_due = false; });
    const auto banned = instance_.manager.set_banned(instance_.self(), true, instance_.within(tool_timeout));
    instance_.warn_unless(banned, "the restart");
    if (banned) instance_.host.pause(stop_timeout, never);
    await_monitor();
    return instance_.server.kill();
  }

  const RepairCause cause_;
  RepairRequest request_;     // when this job began, and only as far as it was accepted
  std::uint64_t doubts_ = 0;  // when this job began; its comparison may have missed later writes
};

/// Returns the request of the primary that names this node's database.
std::optional<AdminRequest> copy_request_of(const Instance& instance, const std::string& primary) {
  const auto asked = instance.manager.admin_request(primary, RequestSlot::current, instance.within(tool_timeout));
  if (!asked || !*asked || (*asked)->stage != AdminRequest::Stage::copying || (*asked)->node != instance.self())
    return std::nullopt;
  const auto identity = instance.manifest.identity();
  return (*asked)->subject == (identity && *identity != no_database ? *identity : "") ? *asked : std::nullopt;
}

}  // namespace

void repair(const Instance& instance, RepairPort& port, RepairCause cause) {
  if (cause == RepairCause::failed_start) return ReplacementJob(instance, port).run();
  RepairJob(instance, port, cause).run();
}

void replace_if_requested(const Instance& instance, RepairPort& port) {
  auto repairs = instance.state.repairs();
  const std::string primary = operations::primary_to_follow(instance, instance.within(tool_timeout));
  if (!repairs || primary.empty()) return;
  RepairRequest& request = repairs->request;
  const bool has_copy = instance.manifest.has_ready_copy();
  if (const auto asked = copy_request_of(instance, primary); asked && asked->by != request.by) {
    const auto accepted = has_copy ? Error{Errc::exists, "its start fails before it can use the copy that is ready"}
                                   : may_give_database_up(instance, port, primary);
    request = {.wants_copy = accepted.has_value(),
               .reason = "a new copy was requested on " + instance.self(),  // in case that the job `repair` finds it
               .refusal = accepted ? "" : accepted.error().what,
               .by = asked->by};
    if (const auto stored = instance.state.change_repairs([&](Repairs& all) { all.request = request; }); !stored)
      return instance.warn("the request for a new copy: " + stored.error().what);
  }
  // A server that has ended may have left a request that was not checked yet.
  if (!request.wants_copy || has_copy || !allows_copies(instance, port)) return;
  const auto runs = is_being_replaced(instance);
  if (!runs) return instance.warn("the new copy: " + runs.error().what);
  if (*runs) return;
  cover("copy for a server that does not start");
  instance.warn_unless(port.start_job(RepairCause::failed_start), "the new copy");
}

}  // namespace systole::mysql
