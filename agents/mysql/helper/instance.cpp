// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/helper/instance.hpp"

#include "agents/kit/manager.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/helper/helper.hpp"
#include "agents/mysql/server/lost_tables.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {
namespace {

/// Pacemaker does not tell its agents, so Corosync's defaults for token and consensus are assumed there.
Duration lost_after(const agents::Call& call) {
  const auto given = parse_int<unsigned>(value_or(call.environment(), "SYSTOLE_LOST_AFTER_MS", ""));
  return std::chrono::milliseconds(given.value_or(6600));
}

}  // namespace

Result<std::string> DatadirManifest::identity() const {
  return database_identity(settings_);
}

Result<std::string> DatadirManifest::give_identity() const {
  return mysql::give_identity(settings_);
}

Result<bool> DatadirManifest::has_been_used() const {
  const auto copied = copied_at(settings_);
  if (!copied) return copied.error();
  return is_folder(settings_.datadir + "/mysql") && !*copied;
}

Result<std::string> DatadirManifest::why_incomplete() const {
  return IncompleteMark(settings_).reason();
}

Result<void> DatadirManifest::mark_incomplete(const std::string& why) const {
  return IncompleteMark(settings_).set_once(why);
}

Result<void> DatadirManifest::mark_complete() const {
  if (const auto removed = RejoinMark(settings_).remove(); !removed) return removed;
  if (const auto removed = MustFollow(settings_).remove(); !removed) return removed;
  return IncompleteMark(settings_).remove();
}

std::string DatadirManifest::why_copy_is_needed() const {
  return why_a_copy_is_needed(settings_);
}

bool DatadirManifest::has_ready_copy() const {
  return CopyPlaces(settings_).is_pending();
}

bool DatadirManifest::is_rejoining() const {
  return RejoinMark(settings_).may_be_set();
}

bool DatadirManifest::must_follow() const {
  return MustFollow(settings_).may_be_set();
}

Result<void> DatadirManifest::require_following() const {
  return MustFollow(settings_).set();
}

void DatadirManifest::note_reached(const History& position) const {
  MustFollow(settings_).clear_when_reached(position);
}

LocalInstance::LocalInstance(agents::Call& own_call, const Settings& own_settings, Program program)
    : call(own_call),
      settings(own_settings),
      cluster(call, settings),
      manager(call.environment(), call.log(), call.meta().resource()),
      server(call, settings, cluster, std::move(program)),
      jobs(call),
      state(call.paths(), call.meta().resource()),
      manifest_(settings) {}

const Instance& LocalInstance::ports() {
  if (ports_) return *ports_;
  SyncRules rules{.self = cluster.self(),
                  .durability = settings.durability,
                  .ack_timeout = settings.ack_timeout,
                  .apply_lag_max = settings.apply_lag_max,
                  .lost_after = lost_after(call),
                  .failover_time_max = settings.failover_time_max,
                  .instances = static_cast<unsigned>(call.meta().clone_max()),
                  .flushes = settings.sync_relay_log};
  if (!settings.rejoin || settings.reseed != CopyPolicy::automatic) rules.lazy_from.reset();  // a crash needs a copy
  return ports_.emplace(
      Instance{server, manager, state, manifest_, *this, rules, settings.sql_timeout, settings.rejoin});
}

Request LocalInstance::request() {
  const agents::Meta& meta = call.meta();
  Request request{.deadline = call.deadline(), .is_notified = meta.has_notify(), .live = cluster.live_others()};
  for (const std::string& node : meta.notify_nodes("promoted")) {
    if (node == cluster.self() || has(meta.notify_nodes("demote"), node)) continue;
    if (request.primary.empty()) request.primary = node;
    if (!has(meta.notify_nodes("stop"), node)) request.promoted.push_back(node);
  }
  for (const std::string& node : meta.notify_nodes("promote"))
    if (request.primary.empty() && node != cluster.self()) request.primary = node;
  return request;
}

Time LocalInstance::time() const {
  return boot_time();
}

bool LocalInstance::pause(Duration span, Time deadline) {
  return pause_for(span, deadline);
}

void LocalInstance::say(Say::Level level, const std::string& text) {
  using enum Say::Level;
  call.log().line(level == error     ? Level::error
                  : level == warning ? Level::warning
                  : level == notice  ? Level::notice
                                     : Level::info,
                  text);
}

void LocalInstance::report_loss(const std::string& text) {
  call.log().error("{}", text);
  agents::report_event(call, text, true);
}

void LocalInstance::start_helper() {
  if (const auto launched = launch_helper(*this); !launched)
    call.log().error("the resident helper: {}; the monitor will restart it", launched.error().what);
}

Result<void> LocalInstance::kill_jobs(const std::vector<Job>& all) {
  Result<void> first;
  for (const Job job : all)
    if (const auto killed = jobs.kill(job); first) first = killed;
  return first;
}

}  // namespace systole::mysql
