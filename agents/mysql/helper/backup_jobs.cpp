// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/helper/backup_jobs.hpp"

#include <ctime>

#include "agents/mysql/backup/backups.hpp"
#include "agents/mysql/jobs/worker.hpp"
#include "agents/mysql/policy/job_policy.hpp"
#include "agents/mysql/store/own_copy.hpp"

namespace systole::mysql {
namespace {

constexpr Duration archive_every = 30s, archive_retry = 5s, backup_lock_max = 10s;
constexpr std::int64_t behind_max_s = 60, backup_retry_min_s = 30, backup_retry_max_s = 3600;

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
      const std::int64_t now_s = boot_seconds();
      state.report.backup_fault = has_failed ? done.error().what : "";
      state.retry_s = done ? 0 : now_s + std::clamp(10 * (now_s - begin_s), backup_retry_min_s, backup_retry_max_s);
    });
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

  /// The backups themselves cannot show that the oldest ones were removed.
  void check_for_loss(BackupState& state) const {
    constexpr std::int64_t day_s = 24 * 3600;
    const std::int64_t oldest_s = state.report.spans.empty() ? 0 : state.report.spans.front().from_s;
    // Only one job judges, because the other one's survey may be older or newer.
    const std::int64_t before_s = is_archiver_ ? std::exchange(state.oldest_s, oldest_s) : 0;
    if (before_s != 0 &&
        (oldest_s == 0 || oldest_s > std::max(before_s, std::time(nullptr) + 1 - settings_.backup.keep_days * day_s)))
      state.warns_until_s = boot_seconds() + day_s;
    if (boot_seconds() < state.warns_until_s && state.report.damage.empty())
      state.report.damage = "the oldest ones have disappeared before their time; this warning ends after a day";
  }

  void publish(const std::function<void(BackupState&)>& change) {
    auto report = backups_ ? backups_->survey() : BackupReport{};
    const bool is_surveyed = backups_ && report;
    if (!report) report = BackupReport{.damage = report.error().what};
    change_state(call_, [&](State& state) {
      report->folder = settings_.backup.folder;
      report->archive_fault = state.backups.report.archive_fault;
      if (report->is_due) report->backup_fault = state.backups.report.backup_fault;
      state.backups.report = *report;
      if (is_surveyed) check_for_loss(state.backups);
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

void BackupJobs::step(const SeenServer& seen) {
  const std::string& folder = instance_.settings.backup.folder;
  if (!seen.writable || !seen.locked) unlocked_ = boot_time();
  if (!check_.is_due()) return;
  const auto start = [&](Job job, int (BackupJob::*work)()) {
    if (instance_.jobs.may_be_alive(job)) return;
    const auto run = [work, self = instance_.cluster.self()](agents::Call& own, Settings& settings) {
      BackupJob its(own, settings, self);
      return (its.*work)();
    };
    if (const auto child = instance_.jobs.start(job, instance_.settings, run); !child)
      report_.backup_fault = child.error().what;
  };
  BackupState state = state_file(instance_.call).read_or_empty().backups;
  if (state.report.folder != folder) {
    state = {.report = {.folder = folder}};
    change_state(instance_.call, [&](State& all) { all.backups = state; });
  }
  if (folder.empty()) return;
  report_ = state.report;
  const std::int64_t now_s = boot_seconds();
  if (now_s - std::max(state.archived_s, since_s_) <= behind_max_s && !state.is_fault_certain)
    report_.archive_fault.clear();
  else if (report_.archive_fault.empty())
    report_.archive_fault = "the archiver is still busy, or its disk does not answer";

  start(Job::archiver, &BackupJob::keep_archiving);
  if (instance_.jobs.may_be_alive(Job::donor)) {  // it needs the same lock, and a replica is more urgent
    instance_.ports().warn_unless(instance_.jobs.kill(Job::backup), "the backup");
  } else if (boot_time() - unlocked_ > backup_lock_max && instance_.jobs.may_be_alive(Job::backup)) {
    instance_.ports().warn_unless(instance_.jobs.kill(Job::backup), "the backup");
    change_state(instance_.call, [&](State& all) {
      all.backups.report.backup_fault = "it was ended, because clients were waiting for a lock of all tables";
      all.backups.retry_s = now_s + backup_retry_max_s;
    });
  } else if (const InstanceState is = state_of(seen); state.report.is_due && state.report.archive_fault.empty() &&
                                                      now_s >= state.retry_s && !seen.locked &&
                                                      (is == InstanceState::primary || is == InstanceState::replica)) {
    start(Job::backup, &BackupJob::back_up);
  }
}

}  // namespace systole::mysql
