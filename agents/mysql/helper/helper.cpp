// SPDX-License-Identifier: GPL-2.0-or-later
// The loop takes one sample, names one state, and does what that state needs. Each step has a time limit, so that the
// next sample follows within seconds even if something hangs. Longer work is a job.
#include "agents/mysql/helper/helper.hpp"

#include <fmt/format.h>

#include <utility>

#include "agents/kit/manager.hpp"
#include "agents/kit/requests.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/copy/donor.hpp"
#include "agents/mysql/helper/backup_jobs.hpp"
#include "agents/mysql/helper/drain_service.hpp"
#include "agents/mysql/helper/observer.hpp"
#include "agents/mysql/helper/repair_job.hpp"
#include "agents/mysql/helper/restore_job.hpp"
#include "agents/mysql/helper/session_watch.hpp"
#include "agents/mysql/helper/source_watch.hpp"
#include "agents/mysql/helper/watches.hpp"
#include "agents/mysql/jobs/compare_process.hpp"
#include "agents/mysql/policy/job_policy.hpp"
#include "agents/mysql/policy/restore.hpp"
#include "agents/mysql/server/backup_settings.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/workers/warm_up.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {

namespace {

constexpr Duration sample_interval = 100ms;
// A helper that hangs in spite of its time limits would keep writers waiting. It exits, and the monitor restarts it.
constexpr Duration longest_round = 60s;
constexpr Duration silence_reported_after = 3s;
// How long the helper stays after its server has ended. Then there is nothing left to report, and a start launches a
// new helper.
constexpr Duration dead_server_timeout = 5min;

/// Answers the monitors that have nothing to report, in the time between two samples.
class MonitorService {
 public:
  explicit MonitorService(LocalInstance& instance)
      : check_(instance.server.program().routine_monitor),
        requests_(agents::RequestSocket::open(
            agents::monitor_socket(instance.call.agent_name(), instance.call.environment()))) {
    if (!requests_) instance.call.log().info("the helper answers no monitors: {}", requests_.error().what);
  }

  /// While something urgent is to be done, monitors must run the agent.
  void note(const ServerView& seen) {
    may_answer_ = check_ && seen.answers && seen.longest_wait < sample_interval && !seen.tasks.awaits_restart;
  }

  /// Returns whether the server's process exists, and returns at once when it ends.
  bool serve_until(Deadline end, const ServerProcess& process) {
    while (!process.ended_by(end, requests_ ? requests_->fd() : -1)) {
      if (end.over() || !requests_) return true;
      agents::answer_monitor(*requests_,
                             [&](Environment env) { return may_answer_ ? check_(std::move(env)) : std::nullopt; });
    }
    // The failover begins with a monitor, which must not wait for an answer.
    if (requests_) std::move(*requests_).close();
    requests_ = Error{Errc::not_found, "the server has ended"};
    return false;
  }

 private:
  const decltype(Program::routine_monitor) check_;
  Result<agents::RequestSocket> requests_;
  bool may_answer_ = false;
};

/// A replaced database is needed until its copy has caught up. An incomplete copy is of no use to a primary.
Result<void> start_removal(const LocalInstance& instance, bool is_primary) {
  if (MustFollow(instance.settings).may_be_set() || instance.jobs.may_be_alive(Job::removal)) return {};
  const CopyPlaces places(instance.settings);
  const bool has_incoming = is_primary && is_folder(places.incoming());
  if (!has_incoming && !places.can_remove_replaced()) return {};
  const auto child = instance.jobs.start(Job::removal, instance.settings, [=](agents::Call& own, Settings&) {
    own.log().notice("removing {}", has_incoming ? "an incomplete copy" : "the database that a new copy has replaced");
    const auto removed = has_incoming ? places.remove_incoming() : places.remove_replaced();
    if (!removed) own.log().warning("{}", removed.error().what);
    return removed ? 0 : 1;
  });
  return child ? Result<void>() : child.error();
}

class Helper {
 public:
  Helper(LocalInstance& instance, Settings& settings, ServerProcess process, std::string identity, Record own)
      : instance_(instance),
        settings_(settings),
        process_(std::move(process)),
        driver_(instance.ports(), std::move(identity), std::move(own)) {}

  int run() {
    while (state_ != InstanceState::stopped || boot_time() - since_ < dead_server_timeout) {
      agents::end_process_after(longest_round + 20 * settings_.ack_timeout, "", 1);
      ServerView seen = take_sample();
      enter(state_of(seen));
      drains_.offer(is_worth_draining());
      advance_requests(seen);  // takes no step while writers wait to be released
      keep_record_true(seen);
      jobs_.supervise(state_);
      act(seen);
      backups_.step(seen);
      observer_.run_checks(seen, jobs_.progress(), guard_.manifest_error());
    }
    return 0;
  }

 private:
  void act(const ServerView& seen) {
    switch (state_) {
      case InstanceState::stopped:
        report_failure();
        break;
      case InstanceState::unresponsive:
        sessions_.force_entry();
        report_silence();
        break;
      case InstanceState::primary:
        maintain_server(seen);
        send_copies();
        if (sync_.leads()) sources_.step(sync_.record().in_sync);
        if (sync_.leads() && (!role_.is_primary || observer_.evidence().occupies_primary()))
          run_comparison({.is_primary = true});
        remove_unused_databases();
        break;
      case InstanceState::replica:
        jobs_.repair_if_due(sync_.record());
        maintain_server(seen);
        compare_with_primary();
        remove_unused_databases();
        break;
      case InstanceState::detached:
        jobs_.repair_if_due(sync_.record());
        maintain_server(seen);
        break;
      case InstanceState::starting:
      case InstanceState::changing_role:
      case InstanceState::reloading:
      case InstanceState::stopping:
        break;  // no helper runs during an operation
    }
  }

  /// An idle server gets only the precheck, until that shows a change or other work is due (ADR 80).
  ServerView await_sample() {
    const std::optional<Time> idle_until = sync_.idle_until(boot_time());
    for (;;) {
      drains_.serve();
      const Deadline next = Deadline::in(sample_interval);
      if (state_ == InstanceState::stopped) pause_for(sample_interval, next.at());
      const bool is_alive = monitors_.serve_until(next, process_);
      const Deadline deadline = Deadline::in(settings_.ack_timeout);
      if (!is_alive || !idle_until || !instance_.server.sampler().is_unchanged(deadline) || boot_time() >= *idle_until)
        return observer_.sample(is_alive, deadline.left());
    }
  }

  ServerView take_sample() {
    ServerView seen = await_sample();
    if (close_if_opened(seen)) seen = observer_.sample(seen.alive, settings_.ack_timeout);
    sessions_.add_findings(seen);
    if (jobs_.is_in_doubt() && seen.checks.unchecked.empty())
      seen.checks.unchecked = "clients may have written to this replica, and the primary cannot be asked about that";
    seen.checks.backups = with_parameters(backups_.report(), call_.params());
    seen.checks.following = sources_.report();
    seen.wants_copy = jobs_.progress().kind == RepairProgress::Kind::awaits_donor;
    constexpr Duration repair_begins_within = 5s;
    const bool is_early = state_ != InstanceState::detached || boot_time() - since_ < repair_begins_within;
    seen.repairs_itself =
        jobs_.progress().is_under_way() || (is_early && jobs_.progress().kind == RepairProgress::Kind::none);
    monitors_.note(seen);
    return seen;
  }

  void enter(InstanceState state) {
    is_new_state_ = std::exchange(state_, state) != state;
    if (is_new_state_) since_ = boot_time();
  }

  /// The address of a server that has failed, or that may have been replaced, must stop without delay.
  bool is_worth_draining() const {
    if (state_ != InstanceState::primary) return state_ == InstanceState::replica;
    const bool has_replica = sync_.state() == SyncState::sync || sync_.state() == SyncState::joining;
    return has_replica && observer_.gives_way() != true;
  }

  /// Returns whether a replica had been opened for writers. The sample is outdated then.
  bool close_if_opened(const ServerView& seen) {
    const bool was_opened = guard_.close_if_opened(seen);
    const std::uint64_t times = instance_.server.sampler().times_written_to();
    if (std::exchange(times_written_to_, times) != times || was_opened) jobs_.note_writes();
    return was_opened;
  }

  /// Takes the next step of what an administrator has asked for, and sets the sample's `tasks`.
  void advance_requests(ServerView& seen) {
    requests_.step(seen, sync_.reports());
    passwords_.step(seen, sync_.reports());
    if (restore_.is_due() && supervise_restore(instance_, seen.tasks.request)) requests_.reread();
    if (closed_for_.empty() || !seen.answers || seen.writable) return;
    seen.tasks.answers = closed_for_;
    if (const auto name = CopyPlaces(settings_).free_name()) seen.tasks.old_folder = words_for_report(*name);
  }

  void keep_record_true(const ServerView& seen) {
    const SyncDriver::Outcomes found = driver_.step(seen);
    if (!found.complaint.empty()) log_.state.complaint = found.complaint;
    if (!found.undone.empty()) log_.report_undone(found.undone);
    if (found.cluster) observer_.note(*found.cluster);
    if (!sync_.promotion_facts().shared) return;  // the cluster's record is not known yet
    closed_for_ = closing_restore(sync_.reports(), sync_.leads(), instance_.manager.wall_seconds());
    if (const auto gives_way = closed_for_.empty() && !seen.waits_for_space ? observer_.gives_way() : true)
      driver_.publish_score(seen.why_incomplete, *gives_way);
    log_.store(sync_);
  }

  /// Tells Pacemaker that the server has failed. An operation that stops it on purpose ends the helper first.
  void report_failure() {
    if (!is_new_state_ || !settings_.report_faults || !agents::pacemaker_called(call_.environment())) return;
    operations::step_aside(instance_.ports(), never);
    if (const auto reported = agents::report_failure(call_); !reported)
      call_.log().warning("{}; the next monitor will report it", reported.error().what);
  }

  /// The helper cannot release waiting writers while the server is silent.
  void report_silence() {
    if (boot_time() - since_ >= silence_reported_after && silence_.is_due())
      call_.log().warning("the server does not answer its helper: {}", instance_.server.sampler().why_not());
  }

  void maintain_server(const ServerView& seen) {
    guard_.restore_server(seen);
    sessions_.step(seen, {.is_urgent = sync_.record().in_sync.empty() || (sync_.is_draining() && !seen.streams),
                          .awaits_login = awaits_other_node(sync_.reports(), sync_.record(), seen)});
    sessions_.handle_full_disk(process_, seen);
    instance_.ports().warn_unless(instance_.server.sampler().slow_writers_down(seen.apply_time),
                                  "writers cannot be slowed down");
    guard_.restore_manifest(process_, seen);
    address_.step(observer_.members());
    warm_up_.step(seen, sync_.record().primary);
  }

  void send_copies() {
    if (!copies_.is_due()) return;
    for (const auto& [node, report] : sync_.reports())
      if (report.wants_copy && node != instance_.cluster.self()) donor_.see(node);
  }

  void compare_with_primary() {
    const auto primary = sync_.reports().find(sync_.record().primary);
    const bool has_reported = primary != sync_.reports().end() && primary->second.kind == Report::Kind::primary;
    if (!has_reported || copied_in_epoch_ == sync_.record().epoch)
      return run_comparison(role_.is_primary ? ComparisonRole{} : role_);
    run_comparison({.unproven = primary->second.checks.data.unproven});
  }

  void run_comparison(const ComparisonRole& role) {
    if (role == role_ && !comparison_.is_due()) return;
    const bool is_new = std::exchange(role_, role) != role;
    instance_.ports().warn_unless(handle_comparison(call_, settings_, role, is_new), "the comparison with the primary");
  }

  void remove_unused_databases() {
    if (removal_.is_due())
      instance_.ports().warn_unless(start_removal(instance_, state_ == InstanceState::primary), "an unused database");
  }

  LocalInstance& instance_;
  agents::Call& call_ = instance_.call;
  Settings& settings_;  // the accounts can change while the helper runs
  const ServerProcess process_;
  InstanceState state_ = InstanceState::starting;  // at the last sample
  Time since_{};
  bool is_new_state_ = false;
  std::uint64_t times_written_to_ = 0;
  ComparisonRole role_;
  std::string closed_for_;  // see closing_restore()
  // What a primary knows about its former partner does not apply to a copy of itself.
  const std::uint64_t copied_in_epoch_ = instance_.cluster.last_known().copies.epoch;

  SyncDriver driver_;
  const SyncCoordinator& sync_ = driver_.sync();
  LocalRepairPort repair_port_{instance_, settings_};
  JobPolicy jobs_{instance_.ports(), repair_port_};
  LocalRequestPort request_port_{instance_};
  RequestPolicy requests_{instance_.ports(), request_port_};
  LocalPasswordPort password_port_{instance_, settings_};
  PasswordPolicy passwords_{instance_.ports(), password_port_};
  Donor donor_{call_, settings_, instance_.cluster.self()};
  BackupJobs backups_{instance_};
  SourceWatch sources_{instance_};

  HelperLog log_{call_};
  MonitorService monitors_{instance_};
  DrainService drains_{instance_};
  ServerGuard guard_{instance_, sync_, log_};
  SessionWatch sessions_{settings_, instance_.server.sampler(), call_};
  AddressWatch address_{instance_};
  WarmUp warm_up_{call_, settings_};
  Observer observer_{instance_, settings_, process_, driver_, log_};

  Interval copies_{250ms}, comparison_{5s}, removal_{5s}, silence_{1min}, restore_{1s};
};

}  // namespace

Result<void> launch_helper(LocalInstance& instance) {
  if (auto ended = instance.jobs.kill(Job::helper); !ended) return ended;
  // The helper keeps both for life, so it does not begin with a guess.
  const auto identity = give_identity(instance.settings);
  if (!identity) return identity.error();
  const auto record = instance.cluster.own_copy();
  if (!record) return record.error();
  change_state(instance.call, [](State& state) { state.helper = {.version = helper_version}; });
  const Program program{.routine_monitor = instance.server.program().routine_monitor};
  const auto child = instance.jobs.start(Job::helper, instance.settings, [=](agents::Call& own, Settings& settings) {
    auto process = ServerProcess::find(settings.place());
    if (!process) return 0;
    LocalInstance own_instance(own, settings, program);
    own_instance.manager.prefer_socket();
    return Helper(own_instance, settings, std::move(*process), *identity, *record).run();
  });
  return child ? Result<void>() : child.error();
}

}  // namespace systole::mysql
