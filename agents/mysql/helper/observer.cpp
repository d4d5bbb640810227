// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/helper/observer.hpp"

#include <utility>

#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/jobs/compare_process.hpp"
#include "agents/mysql/lifecycle/cluster.hpp"
#include "agents/mysql/policy/requests.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/store/archives.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

ServerView Observer::sample(bool is_alive, Duration timeout) {
  ServerView seen = sampler_.at(is_alive, timeout);
  if (files_.is_due()) read_files(seen);

  if (nodes_.empty()) {
    const State state = state_file(call_).read_or_empty();
    for (const auto& [node, member] : state.members) nodes_.push_back(node);
  }
  readers_.check(seen.readers, nodes_, sync_.record().in_sync);
  seen.why_incomplete = seen.writable ? "" : IncompleteMark(settings_).note(seen.why_incomplete);
  checks_.step(process_, seen);
  seen.release = releases_.sample(process_, seen);
  seen.archives = archives_;
  census_.step(seen, sync_);
  add_comparison(seen);
  seen.disk_nearly_full = faults_.disk_is_scarce();
  seen.fault = faults_.shown();
  seen.closed_ports = clients_.closed_ports();
  seen.is_deserted = clients_.is_deserted();
  seen.canary = clients_.report();
  seen.metrics = publisher_.metrics();
  seen.pid = process_.pid();
  seen.checks.unit = unit_;
  profiles_.step(seen);
  configuration_.step(requester_of_restart(sync_.reports()), seen.checks);
  for (const auto& [what, why] : std::initializer_list<std::pair<const char*, std::string>>{
           {"a power loss can damage new definitions, because they are not flushed: ", definitions_.lasting_failure()},
           {"a file of the server's configuration cannot be checked: ", configuration_.complaint()},
           {"", port_filter_.lasting_failure()},
           {"after a crash, this server could not be promoted again: ", seen.writable ? why_record_unkept_ : ""}})
    if (!why.empty() && seen.checks.unchecked.empty()) seen.checks.unchecked = words_for_report(what + why);
  // A primary that was taken over from another agent serves until the administrator moves it.
  seen.tasks.awaits_restart =
      awaits_restart_ || (seen.answers && !seen.writable && has_own_options_ && !*has_own_options_);
  return seen;
}

void Observer::read_files(const ServerView& seen) {
  refresh_accounts(settings_, call_.params());
  if (const auto unread = unread_archives(instance_.cluster.archives().folder, call_.meta().resource()))
    archives_ = *unread;
  const auto can_keep = instance_.state.reserve_room();
  why_record_unkept_ = can_keep ? "" : words_for_fault(can_keep.error().what);
  bars_promotion_ = !can_keep && seen.answers && !seen.writable;
  if (seen.writable || !results_.is_due()) return;
  announced_.reset();  // in case that the state file cannot be written
  log_.state.replaced.clear();
  for (const CopyPlaces::Replaced& each : CopyPlaces(settings_).replaced())
    if (!each.kept) log_.state.replaced = each.path;  // an administrator should look at it
}

void Observer::add_comparison(ServerView& seen) {
  if (announced_ != log_.comparison())
    if (const auto state = ComparedMark(settings_).state()) {
      announced_ = log_.comparison();
      if (state->finished != compared_) omitted_ = state->left_out;  // a round adds to it until its end
      compared_ = state->finished;
      evidence_ = state->evidence;
    }
  seen.compared = compared_;
  seen.omitted = named(omitted_);
  if (!evidence_.unread_definitions.empty())
    seen.omitted += (omitted_.empty() ? "" : ", ") + evidence_.unread_definitions;
  if (!seen.why_incomplete.empty()) return;
  seen.checks.data = {.unproven = words_for_report(report_of_tables(evidence_.unproven_at(boot_seconds())))};
  seen.checks.data.damaged = words_for_report(named(damage_words(evidence_.damaged)));
  if (!sync_.leads()) {
    seen.checks.data.damaged_on_primary = words_for_report(named(damage_words(evidence_.damaged_on_primary)));
    seen.checks.data.why_unproven = words_for_report(evidence_.why_unproven);
    seen.checks.data.other_definitions = words_for_report(evidence_.other_definitions);
  }
}

void Observer::note(const ClusterView& cluster) {
  members_ = cluster.members;
  for (const std::string& node : members_)
    if (!has(nodes_, node)) nodes_.push_back(node);
  clients_.hear(cluster.reports);
  profiles_.hear(cluster.reports);
}

void Observer::run_checks(const ServerView& seen, const RepairProgress& repair, const std::string& manifest_error) {
  clients_.step(seen, sync_.record(), faults_.disk_fails_since());
  std::optional<Fault> fault = probe_.step(seen, repair);
  if (!seen.alive) return;
  if (definitions_check_.is_due())
    instance_.ports().warn_unless(definitions_.step(), "new definitions are not flushed at once");
  if (port_check_.is_due()) {
    std::vector<std::string> peers;
    for (const auto& [node, report] : sync_.reports())
      if (has(members_, node) && report.kind != Report::Kind::down) peers.push_back(node);
    port_filter_.step(peers, !seen.writable && fault && fault->kind == Fault::Kind::network);
  }
  if (bars_promotion_) fault = Fault{Fault::Kind::disk, why_record_unkept_};
  if (sampler_.refusal()) fault = sampler_.refusal();
  if (!manifest_error.empty()) fault = Fault{Fault::Kind::manifest, manifest_error};
  faults_.step(
      {.replication = std::move(fault), .log = sampler_.log(), .record = sync_.record(), .leads = sync_.leads()});
  log_.state.disk_hangs = faults_.disk_hangs();
  publisher_.step(seen, sync_.record(), faults_.shown());
}

}  // namespace systole::mysql
