// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/helper/backup_jobs.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>

#include "agents/kit/manager.hpp"
#include "agents/mysql/backup/backups.hpp"
#include "agents/mysql/policy/job_policy.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "agents/mysql/workers/worker.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {
namespace {

constexpr Duration archive_every = 30s, archive_retry = 5s, backup_lock_max = 10s;
constexpr std::int64_t behind_max_s = 60, backup_retry_min_s = 30, backup_retry_max_s = 3600;

/// Returns when to try again after the failure of a backup that began at this time. Both are seconds since boot.
std::int64_t retry_time(std::int64_t begin_s) {
  const std::int64_t now_s = boot_seconds();
  return now_s + std::clamp(10 * (now_s - begin_s), backup_retry_min_s, backup_retry_max_s);
}

/// Its lines are the setting, the earliest moment that could be restored, and when such a moment was last lost.
std::string oldest_moment_file(const agents::Call& call) {
  return fmt::format("{}/records/{}.backups", call.paths().state_dir, call.meta().resource());
}

/// The server's user can send signals to tar, mariadb-backup and the side server.
Result<bool> has_frozen_child(pid_t parent) {
  const auto all = list_folder("/proc");
  if (!all) return all.error();
  return std::ranges::any_of(*all, [&](const std::string& name) {
    const auto process = read_process_stat(parse_int<pid_t>(name).value_or(0));
    return process && process->parent == parent && process->state == 'T';
  });
}

/// What both jobs do.
class BackupJob {
 public:
  BackupJob(agents::Call& call, const Settings& settings, std::string self)
      : call_(call), settings_(settings), self_(std::move(self)) {}

  int keep_archiving() {
    is_archiver_ = true;
    std::optional<Worker> watcher;
    for (std::uint64_t epoch = 0;;) {
      const auto record = own_.read();
      if (backups_ && record &&
          (std::exchange(epoch, record->epoch) != record->epoch || !watcher || watcher->answer())) {
        watcher.reset();
        if (const auto all = backups_->servers(attributes_); all && all->contains(record->primary))
          watcher.emplace(std::nullopt, backups_->owner())
              .run([folder = backups_->folder(), primary = all->at(record->primary)] {
                while (watch_commits(folder, primary).code == Errc::io) pause_for(500ms, never);  // it was disconnected
                return std::string("ended");
              });
      }
      const Time begin = boot_time();
      const auto archived = archive();
      const bool is_certain = !archived && (!backups_ || archived.error().code == Errc::refused);
      publish([&](BackupState& state) {
        state.report.archive_fault = archived ? "" : archived.error().what;
        state.is_fault_certain = is_certain;
        if (archived) state.archived_s = boot_seconds();
      });
      while (pause_for(500ms, begin + (archived || is_certain ? archive_every : archive_retry)))
        if (const auto now = own_.read(); backups_ && now && now->epoch != epoch) break;
      if (!backups_ || !is_folder(backups_->folder())) backups_ = open();
    }
  }

  int back_up() {
    const std::int64_t begin_s = boot_seconds();
    const auto done = backups_ ? backups_->back_up(true, [&] { return archive(); }) : backups_.error();
    const bool has_failed = !done && done.error().code != Errc::corrupt && done.error().code != Errc::exists;
    if (!done) call_.log().warning("{}", done.error().what);
    publish([&](BackupState& state) {
      state.report.backup_fault = has_failed ? done.error().what : "";
      state.retry_s = done ? 0 : retry_time(begin_s);
    });
    if (const auto gone = JobRunner(call_).forget(Job::backup); !gone) call_.log().warning("{}", gone.error().what);
    return done ? 0 : 1;
  }

 private:
  Result<Backups> open() {
    const auto say = [this](const std::string& step) { call_.log().info("{}", step); };
    return Backups::open(settings_, call_.meta().resource(), self_, Backups::Use::write, say);
  }

  Result<Timeline> archive() {
    if (backups_) backups_->refresh(call_.params());
    const auto record = backups_ ? own_.read() : backups_.error();
    return record ? backups_->archive(*record, attributes_) : record.error();
  }

  /// The backups themselves cannot show that the oldest ones were removed. Returns the finding, or "".
  std::string check_for_loss(const BackupReport& report) const {
    constexpr std::int64_t day_s = 24 * 3600;
    const std::string path = oldest_moment_file(call_);
    const std::string subject = settings_.backup.folder + " " + backups_->series();  // an upgrade loses nothing
    const auto text = read_file(path);
    if (!text && text.error().code != Errc::not_found) return text.error().what;
    std::vector<std::string> known = split(text ? *text : "", '\n');
    if (known.size() != 3 || known[0] != subject) known.assign(3, "");
    const std::int64_t now_s = std::time(nullptr), before_s = parse_int<std::int64_t>(known[1]).value_or(0);
    const std::int64_t oldest_s = report.spans.empty() ? 0 : report.spans.front().from_s;
    std::int64_t lost_s = parse_int<std::int64_t>(known[2]).value_or(0);
    // Only one job judges, because the other one's survey may be older or newer.
    if (is_archiver_ && oldest_s != before_s) {
      if (before_s != 0 &&
          (oldest_s == 0 || oldest_s > std::max(before_s, now_s + 1 - settings_.backup.keep_days * day_s)))
        lost_s = now_s;
      const auto written = write_file(path, fmt::format("{}\n{}\n{}", subject, oldest_s, lost_s), true, 0600);
      if (!written) return written.error().what;
    }
    return std::abs(now_s - lost_s) < day_s
               ? "the oldest ones were lost before their time (this warning ends after a day)"
               : "";
  }

  void publish(const std::function<void(BackupState&)>& change) {
    auto report = backups_ ? backups_->survey() : BackupReport{};
    if (const std::string loss = backups_ && report ? check_for_loss(*report) : ""; !loss.empty())
      report->damage += (report->damage.empty() ? "" : "; ") + loss;
    if (!report) report = BackupReport{.damage = report.error().what};
    change_state(call_, [&](State& state) {
      report->folder = settings_.backup.folder;
      report->archive_fault = state.backups.report.archive_fault;
      if (report->is_due) report->backup_fault = state.backups.report.backup_fault;
      state.backups.report = *report;
      change(state.backups);
    });
  }

  agents::Call& call_;
  const Settings& settings_;
  const std::string self_;
  bool is_archiver_ = false;
  const agents::Attributes attributes_{call_.environment()};
  const OwnCopy own_{call_.paths(), call_.meta().resource()};
  Result<Backups> backups_ = open();
};

}  // namespace

void BackupJobs::step(const ServerView& seen) {
  const std::string& folder = instance_.settings.backup.folder;
  if (!seen.writable || !seen.locked) unlocked_ = boot_time();
  if (!check_.is_due()) return;
  const auto backup = find_running_backup(instance_.call.meta().resource());
  if (backup ? *backup && *backup != ended_ : instance_.jobs.may_be_alive(Job::backup))
    guard(backup ? Result<ProcessId>(**backup) : backup.error());
  else
    unlocked_ = boot_time();
  if (!std::exchange(has_state_, !folder.empty())) return;
  const auto start = [&](Job job, int (BackupJob::*work)()) {
    if (instance_.jobs.may_be_alive(job)) return false;
    const auto run = [work, self = instance_.cluster.self()](agents::Call& own, Settings& settings) {
      BackupJob its(own, settings, self);
      return (its.*work)();
    };
    const auto child = instance_.jobs.start(job, instance_.settings, run);
    if (!child) report_.backup_fault = child.error().what;
    return child.has_value();
  };
  note_death();
  BackupState state = state_file(instance_.call).read_or_empty().backups;
  if (state.report.folder != folder) {
    if (!state.report.folder.empty()) ::unlink(oldest_moment_file(instance_.call).c_str());
    state = {.report = {.folder = folder}, .archived_s = boot_seconds()};
    change_state(instance_.call, [&](State& all) { all.backups = state; });
  }
  if (folder.empty()) return;
  report_ = state.report;
  const std::int64_t now_s = boot_seconds();
  if (state.server_pid != seen.pid)
    change_state(instance_.call, [&](State& all) {
      all.backups.server_pid = seen.pid;
      state.archived_s = all.backups.archived_s = now_s;
    });
  if (now_s - state.archived_s <= behind_max_s && !state.is_fault_certain) {
    // An archive that could not be continued for a moment has not ended.
    if (!std::exchange(report_.archive_fault, "").empty()) report_.gap.clear();
  } else if (report_.archive_fault.empty()) {
    report_.archive_fault = "the archiver is still busy, or its disk does not answer";
  }

  start(Job::archiver, &BackupJob::keep_archiving);
  const InstanceState is = state_of(seen);
  if (state.report.is_due && state.report.archive_fault.empty() && now_s >= state.retry_s && !seen.locked &&
      (is == InstanceState::primary || is == InstanceState::replica) && !instance_.jobs.may_be_alive(Job::donor))
    if (start(Job::backup, &BackupJob::back_up)) begun_s_ = now_s;
}

/// A backup that has published its result has itself forgotten, and so has one that was ended on purpose.
void BackupJobs::note_death() {
  const auto has_exited = [&] {
    const auto status = instance_.jobs.status(Job::backup);
    return status && status->kind == JobStatus::Kind::exited;
  };
  if (!has_exited() || !has_exited()) return;  // it may have done that, and exited, during the first question
  change_state(instance_.call, [&](State& all) {
    all.backups.report.backup_fault = "its process has died, perhaps for lack of memory: see the journal";
    all.backups.retry_s = retry_time(begun_s_);
  });
  instance_.ports().warn_unless(instance_.jobs.forget(Job::backup), "the backup");
}

/// Ends a backup that is in the way, cannot finish or cannot be watched, whether the job or a command takes it.
void BackupJobs::guard(const Result<ProcessId>& backup) {
  const bool gives_way = instance_.jobs.may_be_alive(Job::donor);  // which needs the same lock
  const bool holds_clients = boot_time() - unlocked_ > backup_lock_max;
  const auto is_frozen = backup ? has_frozen_child(backup->pid) : backup.error();
  if (!gives_way && !holds_clients && is_frozen && !*is_frozen) return;
  const std::string why = gives_way       ? "another node needs a copy"
                          : holds_clients ? "clients were waiting for a lock of all tables"
                          : !is_frozen    ? "it cannot be watched: " + is_frozen.error().what
                                          : "a signal has stopped one of its programs";
  auto ended = instance_.jobs.kill(Job::backup);
  if (ended && backup) ended = kill_process(*backup, is_suspended(*backup) ? SIGKILL : SIGTERM);
  if (!ended) return instance_.ports().warn_unless(ended, "the backup");
  if (backup) ended_ = *backup;
  unlocked_ = boot_time();
  agents::report_event(instance_.call, "the backup was ended, because " + why, false);
  if (gives_way) return;
  change_state(instance_.call, [&](State& all) {
    all.backups.report.backup_fault = "it was ended, because " + why;
    all.backups.retry_s = boot_seconds() + (holds_clients ? backup_retry_max_s : backup_retry_min_s);
  });
}

}  // namespace systole::mysql
