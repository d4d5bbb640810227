// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/helper/publisher.hpp"
#include <fmt/format.h>
#include <ctime>
#include "agents/kit/manager.hpp"
#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/protocol/record_access.hpp"
#include "common/os/clock.hpp"
#include "common/os/launch.hpp"

namespace systole::mysql {
namespace {

constexpr Duration lasts = 500ms, pause_between = 1s;
/// The file that filled the disk, such as a failed copy or a sorted table, may be deleted again soon. And if the
/// nodes share their storage, the replica needs this time to report the same fault.
constexpr Duration full_for = 5s;

}  // namespace

void Publisher::step(const ServerView& seen, const Record& record, std::optional<Fault> fault) {
  constexpr Duration metrics_interval = 5s, certificate_every = 30s, timeout = 1s;
  if (!agents::crmd_called(call_.environment()) || !seen.answers) return;
  const Time now = boot_time();
  report_events({seen, record.in_sync, std::move(fault)});
  note_copies(fmt::format("{} {}.{} {} {}", seen.pid, record.epoch, record.sequence, record.primary, record.in_sync));
  if (now < next_metrics_) return;
  next_metrics_ = now + metrics_interval;
  metrics_.lag_s = to_ms(sampler_.lag()) / 1000;
  if (now >= next_certificate_) {
    next_certificate_ = now + certificate_every;
    if (const auto end = sampler_.certificate_end(timeout)) metrics_.expires_s = *end;
  }
}

void Publisher::report_events(const EventReporter::Seen& seen) {
  if (!reporter_) reporter_.emplace(boot_time(), state_file(call_).read_or_empty().problems);
  const std::vector<EventReporter::Event> events = reporter_->step(boot_time(), seen);
  for (const EventReporter::Event& event : events) {
    if (event.outage == Duration::zero())
      agents::report_event(call_, event.text, event.warns);
    else
      agents::report_service(call_, {"commits", agents::ServiceChange::Kind::interruption, event.outage, event.text});
  }
  if (!events.empty())  // if this fails, the next helper may not report a problem's end
    static_cast<void>(state_file(call_).change([&](State& state) { state.problems = reporter_->open_problems(); }));
}

/// The time outlasts this helper, which a change of the parameters replaces.
void Publisher::note_copies(const std::string& copies) {
  if (std::exchange(copies_, copies) == copies) return;
  const StateFile file = state_file(call_);
  const State stored = file.read_or_empty();
  metrics_.since_s = stored.copies == copies ? stored.copies_since_s : std::time(nullptr);
  next_metrics_ = {};
  static_cast<void>(file.change([&](State& state) {  // otherwise the next helper shows a later time
    state.copies = copies;
    state.copies_since_s = metrics_.since_s;
  }));
}

// Each change is a message to all nodes, so a problem that ends within a moment is not published.

FaultReporter::FaultReporter(const ClusterManager& shared, const Settings& settings, std::string self,
                             std::string resource)
    : shared_(shared),
      self_(std::move(self)),
      resource_(std::move(resource)),
      disk_(settings.datadir, unprivileged_user(settings)) {
  if (!is_full(settings.datadir)) gives_way_ = false;  // valid until the first check ends, which takes longer
}

void FaultReporter::step(const Seen& seen) {
  const Time now = boot_time();
  disk_.stamp_log(seen.log);
  disk_.step(now);
  notify(disk_.fault() ? disk_.fault() : seen.replication, now);
  if (!disk_.has_answer()) return;
  const auto& since = disk_.failing_since();
  if (!since) {
    gives_way_ = false;
  } else if (seen.leads && now - *since < full_for) {
    gives_way_ = gives_way_.value_or(false);
  } else if (now >= next_question_) {
    next_question_ = now + pause_between;
    gives_way_ = can_give_way(seen);
  }
}

void FaultReporter::notify(const std::optional<Fault>& fault, Time now) {
  if (std::exchange(present_, fault) != fault) since_ = now;
  const bool may_pass = fault && !disk_.fault();  // a full disk was confirmed by a test
  if (shown_ == fault || now < next_change_ || (may_pass && now - since_ < lasts)) return;
  next_change_ = now + pause_between;
  shown_ = fault;
}

/// Only a server that has every acknowledged write may take over, and only if it has no fault itself. If it is
/// behind, this server may be only busy; otherwise it catches up, because nothing more is written.
bool FaultReporter::can_give_way(const Seen& seen) const {
  const Record& record = seen.record;
  if (record.primary != self_ || record.in_sync.empty()) return false;
  const Time deadline = boot_time() + tool_timeout;
  const auto facts = facts_with(shared_, self_, record, deadline);
  return facts && !obstacle_to_takeover(*facts, resource_, record.in_sync) &&
         facts->reports.at(record.in_sync).behind_s == 0;
}

}  // namespace systole::mysql
