// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/requests.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "agents/mysql/policy/overview.hpp"
#include "agents/mysql/protocol/record_access.hpp"
#include "common/base/coverage_marks.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

using Stage = AdminRequest::Stage;

constexpr Duration request_read_every = 1s, open_request_read_every = 200ms, replica_request_read_every = 10s;
constexpr Duration repeat_after = 10s, upgrade_again = 5s;
constexpr Duration reload_timeout = 5s;   // until all nodes have the same parameters
constexpr std::int64_t late_step_s = 10;  // a running helper notices a timeout within this time
constexpr std::int64_t long_lag_s = 10, demotion_due_s = 20, lasting_fault_s = 60;
constexpr std::string_view helper_user = "systole@";

/// The helper files no request while the result of another one is kept, so this delays the repetition of its own.
std::int64_t result_kept_s(const AdminRequest& request) {
  return request.stage == Stage::failed && request.by.starts_with(helper_user) ? 3600 : 30;
}

std::int64_t timeout_s(const AdminRequest& request) {
  switch (request.stage) {
    case Stage::filed:
      // The command's node has set the time, and its clock may differ. But what `force` confirms is soon out of date.
      return request.kind == AdminRequest::Kind::force ? 30 : 300;
    case Stage::waiting:
      return 10;  // right after a switchover, or while a replica reconnects, obstacles soon disappear
    case Stage::restarting:
      return 780;
    case Stage::upgrading:
      return spec_of(Job::upgrade).timeout / 1s;
    case Stage::rebuilding:
      return spec_of(Job::restore).timeout / 1s;
    case Stage::closing:
      return 300;
    case Stage::replacing:
      return 900;
    case Stage::following:
      return has(request.restarted, request.node) ? 3600 : 60;  // it may have been in standby for hours
    case Stage::syncing:
    case Stage::checking:
    case Stage::switching:
    case Stage::copying:
    case Stage::renewing:
    case Stage::leaving:
    case Stage::yielding:
    case Stage::withdrawing:
      return 60;
    case Stage::done:
    case Stage::failed:
      break;
  }
  return 0;
}

const Report* report_from(const DatabaseFacts& facts, const std::string& node) {
  const auto found = facts.reports.find(node);
  return found == facts.reports.end() ? nullptr : &found->second;
}

bool is_replicating(const DatabaseFacts& facts, const std::string& node) {
  const Report* const report = report_from(facts, node);
  return report != nullptr && report->kind == Report::Kind::replica && report->streams;
}

/// Returns whether the server that is to be restarted still runs.
bool awaits_stop(const AdminRequest& request, const DatabaseFacts& facts) {
  const Report* const report = report_from(facts, request.node);
  return request.stage == Stage::restarting && report != nullptr && report->kind == Report::Kind::replica &&
         std::to_string(report->pid) == request.subject;
}

bool has_yielded(const AdminRequest& request, const Record& record) {
  return request.stage == Stage::yielding && record.primary == request.node;
}

class RequestSteps {
 public:
  RequestSteps(AdminRequest request, const RequestFacts& facts) : request_(std::move(request)), facts_(facts) {}

  AdminRequest next() {
    if (!request_.is_open()) return request_;
    request_.since_s = std::min(request_.since_s, facts_.now_s);  // the clock may have been set back
    if (has_yielded(request_, record_)) return enter(Stage::done, record_.primary);
    // No person has confirmed the helper's own request for one state, and after a failure it would rest for an hour.
    if (request_.by.starts_with(helper_user) && record_.primary == facts_.self && request_.stage != Stage::switching)
      request_.epoch = record_.epoch;
    if (const std::string why = why_void(); !why.empty()) return fail(why);
    // The commands no longer wait for it, so another request may be under way. But this node's own restart is the last
    // step, and may take long.
    if (request_.stage != Stage::filed && request_.stage != Stage::restarting &&
        !is_under_way(request_, record_, facts_.now_s - late_step_s))
      return fail("it has expired, because no helper could continue it: see the log on " + facts_.self);
    switch (request_.stage) {
      case Stage::filed:
        return is_overdue() ? fail("it was filed too long ago, or the nodes' clocks differ")
                            : enter(Stage::waiting, request_.node);
      case Stage::waiting:
        return begin_next_step();
      case Stage::restarting:
        return await_restart();
      case Stage::syncing:
        return record_.in_sync == request_.node ? enter(Stage::waiting, request_.node)
                                                : wait(request_.node + " did not get in sync");
      case Stage::checking:
        return await_check();
      case Stage::switching:
      case Stage::yielding:
        return await_promotion();
      case Stage::following:
        return await_following();
      case Stage::upgrading:
        return await_tables();
      case Stage::copying:
        return await_answer();
      case Stage::renewing:
        return await_password();
      case Stage::leaving:
        return runs(request_.node) ? wait(request_.node + " has not left") : enter(Stage::done);
      case Stage::rebuilding:
      case Stage::closing:
      case Stage::replacing:
      case Stage::withdrawing:
      case Stage::done:
      case Stage::failed:
        break;
    }
    return request_;
  }

 private:
  /// Roles may change between any two steps. The request allows only the one change that it makes.
  std::string why_void() const {
    if (request_.kind == AdminRequest::Kind::force)
      return request_.subject == force_request(database_, facts_.self, false).subject
                 ? ""
                 : "the primary record or the database has changed meanwhile";
    const bool is_mine = record_.primary == facts_.self;
    const bool is_own_turn = request_.node == facts_.self;
    if (is_own_turn && request_.stage == Stage::upgrading) return {};  // in either role
    const bool has_switched =
        (is_own_turn && (request_.stage == Stage::following || request_.stage == Stage::restarting)) ||
        (request_.stage == Stage::switching && record_.primary == request_.node);
    if (has_switched ? !is_mine : is_mine && record_.epoch == request_.epoch) return {};
    return fmt::format("{} was promoted {}meanwhile", record_.primary, is_mine ? "again " : "");
  }

  AdminRequest begin_next_step() {
    switch (request_.kind) {
      case AdminRequest::Kind::switchover:
      case AdminRequest::Kind::standby:
      case AdminRequest::Kind::move:
        return begin_switchover();
      case AdminRequest::Kind::restart:
        return continue_restart();
      case AdminRequest::Kind::reseed:
        return begin_copy();
      case AdminRequest::Kind::password:
        return begin_password();
      case AdminRequest::Kind::upgrade:
        return continue_upgrade();
      case AdminRequest::Kind::leave:
        return begin_leaving();
      case AdminRequest::Kind::force:
        return force();
      case AdminRequest::Kind::restore:
        break;
    }
    return request_;
  }

  AdminRequest begin_switchover() {
    const auto target = request_.kind == AdminRequest::Kind::switchover ? eventual_target(database_, "", request_.node)
                                                                        : switch_target(database_, "", request_.node);
    if (!target) return wait(target.error().what);
    if (*target == facts_.self) return enter(Stage::done);
    if (const std::string why = request_.skips_checks ? "" : objection_of_port(*target); !why.empty()) return wait(why);
    if (const std::string why = objection_of_clients(); !why.empty()) return fail(why);
    if (const std::string why = objection_of_data(*target); !why.empty()) return fail(why);
    if (*target != record_.in_sync) return enter(Stage::syncing, *target);
    if (const std::string why = request_.yields() ? objection_in_reports(*target) : ""; !why.empty()) return wait(why);
    return enter(request_.skips_checks ? switching() : Stage::checking, *target);
  }

  std::string objection_of_clients() const {
    const std::string why = request_.skips_checks ? "" : why_clients_would_be_stranded(database_);
    return why.empty() ? why : why + how_to_skip();
  }

  std::string objection_of_data(const std::string& target) const {
    if (request_.skips_checks && request_.kind == AdminRequest::Kind::switchover) return {};
    const std::string why = why_switchover_risks_data(database_, target);
    return why.empty() ? why : "only systole mysql switch --yes accepts this risk: " + why;
  }

  /// What the dry run can know without asking the servers.
  std::string objection_in_reports(const std::string& target) const {
    const Report& report = database_.reports.at(target);
    if (const auto lag_s = std::max<std::int64_t>(report.behind_s, report.metrics.lag_s); lag_s >= long_lag_s)
      return fmt::format("{} is {} s or more behind, and clients would wait until it has caught up", target, lag_s);
    if (is_older(releases_, facts_.self, target))
      return fmt::format("{} could not follow the newer series on {}: see 'systole mysql upgrade'", facts_.self,
                         target);
    return objection_of_port(target);
  }

  std::string objection_of_port(const std::string& target) const {
    const auto is_full = [&](const std::string& node) {
      const Report* const report = report_from(database_, node);
      return report != nullptr && report->at_max_connections;
    };
    if (is_full(target) && !is_full(record_.primary))
      return fmt::format("{} would refuse clients, because max_connections are open", target);
    if (target.empty() || !is_closed_to_clients(database_, target)) return {};
    return fmt::format("clients could probably not connect to {}: {}", target, how_to_open_port(target));
  }

  AdminRequest continue_restart() {
    if (const std::string why = why_no_restart(releases_); !why.empty()) return fail(why);
    if (needs_restart(facts_.self) && !request_.skips_checks)  // else the switchover asks, after the replica's restart
      for (const std::string& why : {objection_of_clients(), objection_of_data(record_.in_sync)})
        if (!why.empty()) return fail(why);
    if (!database_.outdated.empty()) return wait(outdated_words(database_.outdated.front()));
    const auto target = switch_target(database_, "", "");
    for (const auto& [node, report] : database_.reports) {
      const bool gets_copy = !report.streams && (report.repairs_itself || needs_copy(database_, node));
      // Its old options or certificates may be what keeps it from getting in sync.
      const bool may_be_stuck =
          record_.in_sync.empty() &&
          (report.streams ? report.tasks.awaits_restart || cannot_reach_replica() : is_detached(node));
      if (report.kind == Report::Kind::replica && !gets_copy && needs_restart(node) && (target || may_be_stuck))
        return restart(node);
    }
    if (!target) return wait(target.error().what);
    return needs_restart(facts_.self) ? restart_primary() : enter(Stage::done);
  }

  /// Unlike a restart, this also helps replicas that cannot follow before their upgrade.
  AdminRequest continue_upgrade() {
    if (const auto serving = switch_target(database_, "", facts_.self); !serving) return wait(serving.error().what);
    if (!database_.outdated.empty()) return wait(outdated_words(database_.outdated.front()));
    for (const auto& [node, report] : database_.reports) {
      if (report.kind != Report::Kind::replica) continue;
      if (needs_restart(node)) {
        const auto target = switch_target(database_, "", "");
        return target || is_detached(node) ? restart(node) : wait(target.error().what);
      }
      if (report.release.old_tables) return enter(Stage::upgrading, node);
      const bool can_follow = report.why_incomplete.empty() && !is_older(releases_, node, facts_.self);
      if (can_follow && (!has_caught_up(node) || report.behind_s > 0)) return enter(Stage::following, node);
    }
    if (needs_restart(facts_.self)) return restart_primary();
    return releases_.at(facts_.self).old_tables ? enter(Stage::upgrading, facts_.self) : enter(Stage::done);
  }

  /// Begins with a switchover, after which all servers must be able to follow.
  AdminRequest restart_primary() {
    if (const auto held = hold_unless_it_would_start(facts_.self)) return *held;
    const Report* const target = report_from(database_, record_.in_sync);
    const Version series = target == nullptr ? Version{} : target->release.running.value_or(Version{}).series();
    for (const auto& [node, release] : releases_)
      if (release.next() && release.next()->series() < series)
        return fail(fmt::format("{} could not follow {}: install {} {} there first", node, record_.in_sync,
                                product_of(series), series_of(series)));
    return begin_switchover();
  }

  /// Returns the request, waiting or failed, unless this server may be stopped. Its configuration was often edited a
  /// moment ago. If the node does not examine it in time, its last result must do.
  std::optional<AdminRequest> hold_unless_it_would_start(const std::string& node) {
    const Report& report = database_.reports.at(node);
    if (report.checks.examined_for != request_.by && !is_overdue()) return request_;
    if (!report.checks.start_fault.empty()) return fail(start_fault_words(node, report.checks));
    const Release& release = report.release;
    if (release.is_installing) return wait(fmt::format("the package manager was running on {} a moment ago", node));
    if (release.replaced && !release.installed)
      return wait(fmt::format("the new server program on {} does not run", node));
    if (release.installed && release.running && release.installed->series() < release.running->series())
      return wait(fmt::format("{} has an older series installed, which cannot use its data", node));
    return std::nullopt;
  }

  AdminRequest restart(const std::string& node) {
    if (const auto held = hold_unless_it_would_start(node)) return *held;
    request_.subject = std::to_string(database_.reports.at(node).pid);
    return enter(Stage::restarting, node);
  }

  /// Only another process proves a restart. A node that reports nothing may still run the old one.
  AdminRequest await_restart() {
    const std::string node = request_.node;
    const Report* const report = report_from(database_, node);
    if (report == nullptr) return wait(node + " does not report");
    if (std::to_string(report->pid) == request_.subject) return wait(node + " was not stopped");
    // A server that was started by hand may never get in sync.
    if (report->streams && report->tasks.awaits_restart && node != facts_.self && !is_upgrade())
      return enter(Stage::waiting);
    if (!is_upgrade() && is_older(releases_, node, record_.primary)) return fail_for_series(node);
    // The time for a refused login counts from the end of the restart, which may have cured it.
    const bool is_refused = runs(node) && (is_refused_login(node) || is_refused_login(record_.primary));
    if (is_upgrade() ? !report->release.running : !has_caught_up(node) && !is_refused)
      return wait(node + " does not replicate again");
    request_.restarted.push_back(node);
    return is_upgrade() || is_refused ? enter(Stage::following, node) : finish(node);
  }

  AdminRequest await_following() {
    const std::string node = request_.node;
    if (needs_restart(node))
      return has_caught_up(node) || (is_upgrade() && is_older(releases_, node, record_.primary))
                 ? restart(node)
                 : wait(node + " does not follow the new primary, and was not restarted");
    if (!runs(node)) return fail(fmt::format("the server on {} has stopped, or does not report", node));
    const Report& report = database_.reports.at(node);
    if (report.release.old_tables) return enter(Stage::upgrading, node);
    if (is_older(releases_, node, record_.primary)) return fail_for_series(node);
    if (!report.why_incomplete.empty())
      return fail(fmt::format("{} needs a new copy: {}", node, report.why_incomplete));
    return has_caught_up(node) && report.behind_s == 0 ? finish(node) : wait_for_replica(node + " has not caught up");
  }

  AdminRequest fail_for_series(const std::string& node) {
    return fail(fmt::format("{} still runs an older series than {}, and cannot follow it", node, record_.primary));
  }

  AdminRequest await_tables() {
    const std::string node = request_.node;
    if (!runs(node)) return fail(fmt::format("the server on {} has stopped, or does not report", node));
    const Report& report = database_.reports.at(node);
    if (report.tasks.answers == request_.by && !report.tasks.refusal.empty())
      return fail(fmt::format("the tables on {} were not upgraded: {}", node, report.tasks.refusal));
    if (!report.release.running || report.release.old_tables)
      return wait("mariadb-upgrade has not finished on " + node);
    return node == record_.primary ? finish(node) : enter(Stage::following, node);
  }

  /// The node that has the request is the last one.
  AdminRequest finish(const std::string& node) { return enter(node == facts_.self ? Stage::done : Stage::waiting); }

  AdminRequest await_check() {
    if (!facts_.objection) return wait("the check of the servers has not ended");
    if (request_.kind == AdminRequest::Kind::reseed)
      return facts_.objection->empty() ? begin_copy()
                                       : fail(fmt::format("{} cannot be copied: {}", facts_.self, *facts_.objection));
    if (!facts_.objection->empty()) return fail(*facts_.objection + how_to_skip());
    if (const std::string why = objection_of_data(request_.node); !why.empty()) return fail(why);
    if (!unproven_words(database_, request_.node).empty())
      return wait(fmt::format("tables on {} have not been compared since a statement changed them{}", request_.node,
                              how_to_skip()));
    request_.skips_checks = true;
    const auto target = switch_target(database_, "", request_.node);
    return enter(target ? switching() : Stage::waiting, request_.node);
  }

  AdminRequest await_promotion() {
    const bool serves = switch_target(database_, "", facts_.self) && record_.primary == facts_.self;
    if (request_.yields() && serves && facts_.now_s - request_.since_s > demotion_due_s)
      return fail("its command has not changed the configuration, or the change was undone");
    if (record_.primary == facts_.self)
      return record_.in_sync == request_.node ? wait(request_.node + " was not promoted")
                                              : fail(request_.node + " is no longer in sync");
    const Report* const report = report_from(database_, request_.node);
    if (report == nullptr || report->kind != Report::Kind::primary) return wait(request_.node + " was not promoted");
    return request_.kind == AdminRequest::Kind::switchover ? enter(Stage::done, request_.node)
                                                           : enter(Stage::following, facts_.self);
  }

  AdminRequest begin_leaving() {
    if (request_.node == facts_.self) return fail(request_.node + " is the primary");
    const auto serving = switch_target(database_, "", facts_.self);
    return serving ? enter(Stage::leaving, request_.node) : wait(serving.error().what);
  }

  AdminRequest force() {
    const Overview view{
        .self = facts_.self, .record = record_, .shared = record_, .own = record_, .reports = database_.reports};
    const auto meaning = meaning_of_force(view, request_.skips_checks);
    return meaning ? enter(Stage::done, facts_.self) : fail(meaning.error().what);
  }

  AdminRequest begin_copy() {
    if (const auto possible = may_reseed(database_, request_.node); !possible) return wait(possible.error().what);
    // A sound replica is not given up for a copy that cannot be made, or started.
    if (request_.stage != Stage::checking && is_replicating(database_, request_.node) &&
        !needs_copy(database_, request_.node)) {
      const auto held = hold_unless_it_would_start(request_.node);
      return held ? *held : enter(Stage::checking, request_.node);
    }
    request_.subject = identity_of(database_, request_.node);
    return enter(Stage::copying, request_.node);
  }

  /// The copy itself is a job of that node, and needs no request.
  AdminRequest await_answer() {
    const Report* const report = report_from(database_, request_.node);
    const bool is_replaced = runs(request_.node) && !request_.subject.empty() && report->identity != request_.subject;
    if (is_replaced) return enter(Stage::done, request_.node);
    if (report == nullptr || report->tasks.answers != request_.by)
      return wait(request_.node + (runs(request_.node) ? " has not begun the copy"
                                                       : " does not try to start its server: see 'systole why'"));
    return report->tasks.refusal.empty() ? enter(Stage::done, request_.node) : fail(report->tasks.refusal);
  }

  /// This lowers no redundancy, and is the cure for a replica that cannot log in.
  AdminRequest begin_password() {
    auto round = parse_password_round(request_.subject);
    if (!round) return fail("the name of the password's file is not valid");
    round->number = facts_.now_s;  // so that no password is used again, also if all nodes forget their rounds
    for (const auto& [node, report] : database_.reports)
      round->number = std::max(round->number, report.tasks.password.number + 1);
    request_.subject = to_string(*round);
    return enter(Stage::renewing);
  }

  AdminRequest await_password() {
    const PasswordRound wanted = parse_password_round(request_.subject).value_or(PasswordRound{});
    if (report_from(database_, facts_.self) == nullptr) return wait(facts_.self + " does not report");
    std::string lagging;
    for (const auto& [node, report] : database_.reports) {
      if (report.kind == Report::Kind::down || (report.tasks.password >= wanted && !report.tasks.keeps_old_password))
        continue;
      const bool says_why = report.tasks.answers == request_.by && !report.tasks.refusal.empty();
      if (says_why) return wait(fmt::format("{}: {}", node, report.tasks.refusal));
      if (lagging.empty() || report.tasks.password < wanted) lagging = node;
    }
    return lagging.empty() ? enter(Stage::done) : wait(lagging + " still uses the old password");
  }

  const char* how_to_skip() const {
    return is_upgrade() || request_.yields() ? "" : " (systole mysql switch --yes skips this check)";
  }
  Stage switching() const { return request_.yields() ? Stage::yielding : Stage::switching; }
  bool is_upgrade() const { return request_.kind == AdminRequest::Kind::upgrade; }
  bool needs_restart(const std::string& node) const { return !has(request_.restarted, node); }
  bool runs(const std::string& node) const {
    return database_.reports.contains(node) && database_.reports.at(node).kind != Report::Kind::down;
  }
  bool is_refused_login(const std::string& node) const {
    const Report* const report = report_from(database_, node);
    return report != nullptr && report->fault && report->fault->kind == Fault::Kind::login;
  }
  bool cannot_reach_replica() const {
    using enum Fault::Kind;
    const Report* const report = report_from(database_, record_.primary);
    if (report == nullptr || !report->fault) return false;
    const Fault::Kind kind = report->fault->kind;
    return kind == login || kind == network || kind == full || kind == other;
  }
  /// Returns whether the primary serves without this replica, whose restart therefore costs nothing.
  bool is_detached(const std::string& node) const {
    return record_.in_sync != node && !database_.reports.at(node).streams &&
           switch_target(database_, "", record_.primary) && !fault_of_primary(database_);
  }
  bool has_caught_up(const std::string& node) const { return is_replicating(database_, node) && is_redundant(); }
  bool is_redundant() const { return switch_target(database_, "", "").has_value(); }
  bool is_overdue() const { return facts_.now_s - request_.since_s > timeout_s(request_); }

  AdminRequest wait(const std::string& why) { return is_overdue() ? fail(why) : request_; }

  /// A replica may need long to catch up, but no waiting cures a fault that is still there after a minute.
  AdminRequest wait_for_replica(const std::string& why) {
    if (is_replicating(database_, request_.node) && database_.reports.at(request_.node).behind_s > 0) return wait(why);
    for (const std::string& node : {request_.node, record_.primary})
      if (is_refused_login(node) && facts_.now_s - request_.since_s > lasting_fault_s)
        return fail(fmt::format("{}, because {} cannot log in to the other server: see 'systole status'", why, node));
    // The cure is a new copy, which this request would keep out.
    const Report* const report = report_from(database_, request_.node);
    if (report != nullptr && needs_copy(database_, request_.node) && !report->repairs_itself &&
        facts_.now_s - request_.since_s > lasting_fault_s)
      return fail(why + ", and needs a new copy: see 'systole status'");
    return wait(why);
  }

  AdminRequest fail(const std::string& why) {
    request_.why = why;
    return enter(Stage::failed, request_.node);
  }

  AdminRequest enter(Stage stage, std::string node = {}) {
    request_.stage = stage;
    request_.node = std::move(node);
    request_.since_s = facts_.now_s;
    return request_;
  }

  AdminRequest request_;
  const RequestFacts& facts_;
  const DatabaseFacts& database_ = facts_.database;
  const Record& record_ = database_.record;
  const Releases releases_ = releases_of(database_);
};

}  // namespace

std::vector<Obstacle> obstacles_to_takeover(const DatabaseFacts& facts, std::string_view resource) {
  std::vector<Obstacle> all;
  bool alone = facts.outdated.empty();
  for (const std::string& node : facts.outdated) all.push_back({outdated_words(node), ""});
  for (const auto& [node, report] : facts.reports) {
    if (node == facts.record.primary) continue;
    alone = false;
    if (auto obstacle = obstacle_to_takeover(facts, resource, node)) all.push_back(std::move(*obstacle));
  }
  const std::string& in_sync = facts.record.in_sync;
  if (alone && !in_sync.empty())
    all.push_back({fmt::format("{} does not respond", in_sync), "'systole status' says what to check there"});
  else if (alone)
    all.push_back({fmt::format("no other node with a copy of {} is in the cluster now",
                               resource.empty() ? "the database" : resource),
                   fmt::format("'systole status' says which node is missing. To add a copy on another database "
                               "server, run 'systole mysql join {}' there",
                               resource)});
  return all;
}

Result<std::string> switch_target(const DatabaseFacts& facts, std::string_view resource, const std::string& wanted) {
  const Record& record = facts.record;
  const auto refusal = [](std::string why) { return Error{Errc::refused, std::move(why)}; };
  if (!record.exists()) return Error{Errc::not_found, "no instance has been promoted yet"};
  const Report* const primary = report_from(facts, record.primary);
  if (primary == nullptr || primary->kind != Report::Kind::primary)
    return refusal(record.primary + " should be the primary, but is not working as one now");
  if (wanted == record.primary) return wanted;
  if (record.in_sync.empty()) {
    std::string why = fmt::format("no replica is in sync: only {} has every acknowledged write", record.primary);
    for (const Obstacle& each : obstacles_to_takeover(facts, resource)) why += "; " + each.why;
    return refusal(why);
  }
  if (!wanted.empty() && wanted != record.in_sync)
    return refusal(fmt::format("{} is not in sync, {} is", wanted, record.in_sync));
  if (primary->stalled) return refusal(fmt::format("writers are waiting for {}: repair it first", record.in_sync));
  if (const auto obstacle = obstacle_to_takeover(facts, resource, record.in_sync)) return refusal(obstacle->why);
  if (!is_replicating(facts, record.in_sync))
    return refusal(record.in_sync + " does not receive the primary's changes, or cannot apply them");
  return record.in_sync;
}

Result<std::string> eventual_target(const DatabaseFacts& facts, std::string_view resource, const std::string& wanted) {
  const Report* const report = report_from(facts, wanted);
  if (report == nullptr || facts.record.in_sync.empty() || wanted == facts.record.in_sync ||
      wanted == facts.record.primary)
    return switch_target(facts, resource, wanted);
  if (report->behind_s > 0)
    return Error{Errc::refused, fmt::format("{} is {} s or more behind", wanted, report->behind_s)};
  if (const Report* const primary = report_from(facts, facts.record.primary); primary != nullptr && primary->stalled)
    return switch_target(facts, resource, "");
  DatabaseFacts later = facts;
  later.record.in_sync = wanted;
  later.record.in_sync_id = report->identity;
  return switch_target(later, resource, wanted);
}

bool needs_copy(const DatabaseFacts& facts, const std::string& node) {
  const Report* const report = report_from(facts, node);
  return report != nullptr && (report->wants_copy || !report->why_incomplete.empty() ||
                               (report->fault && report->fault->kind == Fault::Kind::applier));
}

Result<void> may_reseed(const DatabaseFacts& facts, const std::string& node) {
  const std::string& primary = facts.record.primary;
  const auto refusal = [](std::string why) { return Error{Errc::refused, std::move(why)}; };
  if (primary == node) return refusal(node + " is the primary: its database is never replaced. --node names a replica");
  const Report *const donor = report_from(facts, primary), *const replica = report_from(facts, node);
  if (donor == nullptr || donor->kind != Report::Kind::primary || !has(holders(facts), primary))
    return refusal(
        fmt::format("there is no primary now, so the database of {} may be needed: see 'systole mysql status'", node));
  if (replica == nullptr || replica->kind == Report::Kind::primary)
    return refusal(fmt::format("no replica reports from {}: see 'systole status'", node));
  if (const auto fault = needs_copy(facts, node) ? std::nullopt : fault_of_primary(facts))
    return refusal(fmt::format("the database of {} may be needed: {}", node, fault->why));
  if (std::string why = why_no_copy(releases_of(facts), node, primary); !why.empty()) return refusal(std::move(why));
  return {};
}

AdminRequest force_request(const DatabaseFacts& facts, const std::string& node, bool restored) {
  return {
      .kind = AdminRequest::Kind::force,
      .skips_checks = restored,
      .node = node,
      .subject = fmt::format("{}:{}:{}", version_text(facts.record), facts.record.primary, identity_of(facts, node))};
}

AdminRequest next_step(AdminRequest request, const RequestFacts& facts) {
  AdminRequest next = RequestSteps(std::move(request), facts).next();
  std::ranges::replace(next.why, '\'', '`');  // an attribute cannot contain quotes
  next.why = words_for_report(next.why);
  return next;
}

AdminRequest admit_request(AdminRequest filed, const std::optional<AdminRequest>& current, bool is_changing_settings) {
  if (current && (current->by == filed.by || !check_turn(filed, current))) return *current;
  // A repair must not wait for a member that is offline. A new key also needs a new password.
  using enum AdminRequest::Kind;
  const bool is_repair = filed.kind == password || filed.kind == reseed || filed.kind == force || filed.kind == restore;
  if (is_changing_settings && !is_repair) {
    filed.stage = Stage::failed;
    filed.why = "a change of the settings or the key is under way: see `systole status`";
  }
  return filed;
}

bool is_under_way(const AdminRequest& request, const Record& record, std::int64_t now_s) {
  return request.is_open() && !has_yielded(request, record) && now_s - request.since_s <= timeout_s(request);
}

std::string node_that_restores(const DatabaseFacts& facts, std::int64_t now_s) {
  const std::string node = restoring_node(facts);
  return !node.empty() && is_under_way(*facts.reports.at(node).tasks.request, {}, now_s) ? node : "";
}

std::string requester_of_restart(const std::map<std::string, Report>& reports) {
  using enum AdminRequest::Kind;
  for (const auto& [node, report] : reports)
    if (const auto& request = report.tasks.request;
        request && (request->kind == restart || request->kind == upgrade || request->kind == reseed))
      return request->by;
  return {};
}

Result<void> check_turn(const AdminRequest& wanted, const DatabaseFacts& facts) {
  for (const auto& [node, report] : facts.reports)
    if (const auto turn = check_turn(wanted, report.tasks.request); !turn) return turn;
  return {};
}

Result<void> may_begin(AdminRequest request, const DatabaseFacts& facts) {
  request.stage = Stage::waiting;
  request.epoch = facts.record.epoch;
  const RequestFacts overdue{
      .self = facts.record.primary, .database = facts, .now_s = request.since_s + timeout_s(request) + 1};
  const AdminRequest next = RequestSteps(std::move(request), overdue).next();
  return next.stage == Stage::failed ? Error{Errc::refused, next.why} : Result<void>();
}

void RequestPolicy::step(ServerView& seen, const std::map<std::string, Report>& reports) {
  // A replica gets only `force`, `restore`, and what was filed while the roles changed.
  const Duration every = is_open()       ? open_request_read_every
                         : seen.writable ? request_read_every
                                         : replica_request_read_every;
  const bool is_due = !read_at_ || instance_.host.time() - *read_at_ >= (is_known_ ? every : request_read_every);
  // Releasing commits is more urgent, unless it has proven impossible.
  const Duration ack_timeout = instance_.rules.ack_timeout;
  if (is_due && (seen.longest_wait < ack_timeout / 4 || seen.longest_wait > 10 * ack_timeout)) {
    advance();
    if (seen.writable) request_restart(reports);
    read_at_ = instance_.host.time();
  }
  if (is_open()) seen.tasks.request = request_;
  for (const auto& [node, report] : reports) {
    const auto& asked = report.tasks.request;
    if (!asked || asked->node != instance_.self() || !seen.answers) continue;
    if (asked->stage == Stage::upgrading) take_upgrade_request(seen, *asked);
    if (asked->stage == Stage::copying && report.kind == Report::Kind::primary && !seen.writable)
      take_copy_request(seen, *asked, needs_copy({.reports = reports}, instance_.self()));
  }
}

/// Applies new parameters to one server after the other. A request that has failed is tried again when it has expired.
void RequestPolicy::request_restart(const std::map<std::string, Report>& reports) {
  const auto awaits = [](const auto& each) { return each.second.tasks.awaits_restart; };
  const auto has_request = [](const auto& each) { return each.second.tasks.request.has_value(); };
  if (!is_known_ || request_ || std::ranges::none_of(reports, awaits) || std::ranges::any_of(reports, has_request))
    return restart_awaited_since_.reset();
  const Time now = instance_.host.time();
  if (now - restart_awaited_since_.emplace(restart_awaited_since_.value_or(now)) < reload_timeout) return;
  const auto record = instance_.state.read();
  if (!record) return;
  const std::int64_t now_s = instance_.manager.wall_seconds();
  AdminRequest request{.kind = AdminRequest::Kind::restart,
                       .by = fmt::format("{}{}:{}", helper_user, instance_.self(), now_s),
                       .epoch = record->epoch,
                       .since_s = now_s};
  for (const auto& each : reports)
    if (!awaits(each)) request.restarted.push_back(each.first);
  if (!may_begin(request, {*record, reports})) return;
  const Time deadline = instance_.within(tool_timeout);
  if (const auto is_busy = instance_.manager.is_changing_settings(deadline); !is_busy || *is_busy) return;
  cover("restart for new parameters");
  instance_.warn_unless(store(request, deadline), "the restart for the new parameters");
}

/// Passes the request on to the job `repair`, once, and answers when that has begun or refused the copy.
void RequestPolicy::take_copy_request(ServerView& seen, const AdminRequest& request, bool is_faulty) {
  const auto repairs = instance_.state.repairs();
  const auto identity = instance_.manifest.identity();
  if (!repairs || !identity || request.subject != *identity) return;
  is_faulty = is_faulty || repairs->progress.needs_copy();
  const RepairRequest& taken = repairs->request;
  if (taken.by != request.by && (is_faulty || request.skips_checks)) {
    const std::string reason = is_faulty ? "" : "a new copy was requested on " + instance_.self();
    const auto pass_on = [&](Repairs& all) {
      all.request = {.is_due = true, .wants_copy = true, .reason = reason, .by = request.by};
    };
    return instance_.warn_unless(instance_.state.change_repairs(pass_on), "the request for a new copy");
  }
  if (taken.by == request.by && taken.wants_copy && !repairs->progress.is_under_way()) return;
  seen.tasks.answers = request.by;
  seen.tasks.refusal = taken.by == request.by ? taken.refusal : instance_.self() + " no longer needs a new copy";
}

/// The job is started again if it was killed, but not if it has failed.
void RequestPolicy::take_upgrade_request(ServerView& seen, const AdminRequest& request) {
  const auto status = instance_.host.job_status(Job::upgrade);  // first: the job stores its failure before it exits
  const auto repairs = instance_.state.repairs();
  if (!status || !repairs) return;
  if (repairs->request.by == request.by) {
    seen.tasks.answers = request.by;
    seen.tasks.refusal = repairs->request.refusal;
  } else if (!status->is_alive() && seen.release.old_tables && instance_.host.time() >= next_upgrade_) {
    next_upgrade_ = instance_.within(upgrade_again);
    cover("upgrade of the tables");
    instance_.warn_unless(port_.start_upgrade(request.by), "the upgrade of the tables");
  }
}

Result<void> RequestPolicy::store(const std::optional<AdminRequest>& request, Time deadline) {
  const auto stored = instance_.manager.store_admin_request(instance_.self(), RequestSlot::current, request, deadline);
  is_known_ = stored.has_value();
  if (stored) request_ = request;
  return stored;
}

/// Updates request_, and empties the inbox.
Result<void> RequestPolicy::read(Time deadline) {
  const Manager& manager = instance_.manager;
  if (request_ || !is_known_) {  // a command can withdraw the current request, but cannot create one
    const auto current = manager.admin_request(instance_.self(), RequestSlot::current, deadline);
    if (!current) return current.error();
    is_known_ = true;
    request_ = *current;
  }
  const auto filed = manager.admin_request(instance_.self(), RequestSlot::inbox, deadline);
  if (!filed) return filed.error();
  if (!*filed) return {};
  const auto is_changing_settings = manager.is_changing_settings(deadline);
  if (!is_changing_settings) return is_changing_settings.error();
  const AdminRequest admitted = admit_request(**filed, request_, *is_changing_settings);
  if (admitted != request_ && is_open() && request_->stage == Stage::restarting)  // see prepare()
    if (const auto lifted = manager.set_banned(request_->node, false, deadline); !lifted) return lifted;
  if (const auto stored = admitted == request_ ? Result<void>() : store(admitted, deadline); !stored) return stored;
  return manager.store_admin_request(instance_.self(), RequestSlot::inbox, std::nullopt, deadline);
}

void RequestPolicy::advance() {
  const Time deadline = instance_.within(instance_.rules.ack_timeout);
  if (!read(deadline)) return;
  if (!request_ || request_->stage != Stage::checking) port_.cancel_check();
  if (!is_open()) {
    if (request_ && std::abs(instance_.manager.wall_seconds() - request_->since_s) > result_kept_s(*request_))
      instance_.warn_unless(store(std::nullopt, deadline), "the finished request");
    return;
  }
  if (request_->kind == AdminRequest::Kind::restore) return;

  const auto record = instance_.manager.record(deadline);
  // A promotion compares the confirmation with the newer one of both copies.
  const auto own = request_->kind == AdminRequest::Kind::force ? instance_.state.read() : Record{};
  if (!record || !own) return;
  const auto database = facts_with(instance_.manager, instance_.self(), newer(*record, *own), deadline);
  if (!database) return;
  RequestFacts facts{.self = instance_.self(), .database = *database, .now_s = instance_.manager.wall_seconds()};
  AdminRequest next = request_->stage == Stage::checking ? *request_ : next_step(*request_, facts);
  if (next.stage == Stage::waiting) next = next_step(next, facts);
  if (next.stage == Stage::checking) {  // the check changes nothing, so it may begin before its stage is stored
    facts.objection = port_.poll_check(next);
    next = next_step(next, facts);
  }
  const bool is_new = next != *request_;
  // The stage is stored first: a restart of this node ends its helper, and the next one must not repeat it.
  if (is_new && !(prepare(next, facts.database, deadline) && store(next, deadline))) return;
  if (is_new) {
    instance_.note("request: " + request_words(next));
    if (!next.is_open()) cover(next.stage == Stage::done ? "request done" : "request failed");
  }
  if (is_new || instance_.host.time() >= next_repetition_) call_manager(next, facts.database);
}

/// Does what must be complete before the stage is stored. It may be repeated.
Result<void> RequestPolicy::prepare(const AdminRequest& next, const DatabaseFacts& facts, Time deadline) {
  Result<void> done;
  if (next.stage == Stage::switching) done = port_.clear_moves(deadline);
  // The manager has not stopped the server, for example during maintenance, and must not do so later.
  if (next.stage == Stage::failed && awaits_stop(*request_, facts))
    done = instance_.manager.set_banned(request_->node, false, deadline);
  if (next.stage == Stage::done && next.kind == AdminRequest::Kind::force) {
    cover("force by request");
    done = port_.confirm(facts.record, identity_of(facts, next.node));
  }
  instance_.warn_unless(done, "the next step of the request");
  return done;
}

/// Has the manager stop the server that is to be restarted, or try to start the one that is to get a copy: only a
/// failed start shows that it needs one. This is repeated now and then, because the last attempt may have failed.
void RequestPolicy::call_manager(const AdminRequest& request, const DatabaseFacts& facts) {
  next_repetition_ = instance_.within(repeat_after);
  const Time deadline = instance_.within(tool_timeout);
  if (awaits_stop(request, facts)) {
    cover(request.node == instance_.self() ? "restart of the former primary" : "restart of a replica");
    instance_.warn_unless(instance_.manager.set_banned(request.node, true, deadline), "the restart of " + request.node);
  }
  const Report* const report = report_from(facts, request.node);
  if (request.stage == Stage::copying && report != nullptr && report->kind == Report::Kind::down)
    instance_.warn_unless(instance_.manager.forget_failures(request.node, deadline), "the copy for " + request.node);
}

}  // namespace systole::mysql
