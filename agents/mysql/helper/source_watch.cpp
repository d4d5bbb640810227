// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/helper/source_watch.hpp"

#include "agents/kit/manager.hpp"
#include "agents/mysql/follower_sql/follower_port.hpp"
#include "agents/mysql/follower_sql/tables.hpp"
#include "agents/mysql/server/sessions.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

/// The follower receives nothing while it waits, and those writes would be lost with the source.
constexpr Duration readers_grace = 30s;

std::vector<FollowReport> unknown_reports(const std::string& source, const std::string& remotes,
                                          const std::string& why) {
  std::vector<FollowReport> all;
  if (!source.empty()) all.push_back({.name = source, .fault = why});
  for (const std::string& name : words(remotes)) all.push_back({.name = name, .is_remote = true, .fault = why});
  return all;
}

/// Runs in the worker.
class SourceSurvey {
 public:
  explicit SourceSurvey(Settings settings) : settings_(std::move(settings)) {}

  Result<std::vector<FollowReport>> run(std::vector<FollowReport> all, const NodeAddress& replica) {
    if (!own_ || std::exchange(error_, {}).is_set()) {
      own_.reset();
      auto connection = connect_to_primary(settings_);
      if (!connection) return connection.error();
      remotes_.emplace(own_.emplace(Dialogue{std::move(*connection), error_}), settings_);
    }
    for (const FollowReport& found : all.back().is_remote ? remotes_->supervise(replica) : std::vector<FollowReport>())
      for (FollowReport& each : all)
        if (each.is_remote && each.name == found.name) each = found;
    if (FollowReport& own = all.front(); !own.is_remote) {
      if (const auto state = SourceTables(*own_).load()) {
        const std::string name = own.name;
        own = report_of(*state);
        own.name = name;
        own.as_of_s -= own.as_of_s % 5;  // so that the report changes less often
        if (const auto cleared = clear_the_way(state->stage); !cleared) own.fault = cleared.error().what;
      } else if (state.error().code == Errc::not_found && settings_.source_secret.empty()) {
        own.stage = FollowStage::done;
      } else {
        own.fault = state.error().what;
      }
    }
    return error_.result(std::move(all));
  }

 private:
  /// Ends the sessions that hold up the follower, and names one until then. Only a cutover ends that of a backup.
  Result<void> clear_the_way(FollowStage stage) {
    if (stage >= FollowStage::open) return {};  // the applications have precedence now
    const std::string question = fmt::format("SELECT ID FROM {} WHERE COMMAND = 'Query' AND ID = IS_USED_LOCK(({}))",
                                             process_list, follower_lock_question);
    const auto follower = parse_int<SessionId>(own_->ask(question).value());
    if (!follower) blockers_ = {};
    if (!follower || !(blockers_.holds_up() || check_.is_due())) return {};
    const Deadline deadline = Deadline::in(short_statement);
    auto server = LocalServer::connect(settings_, deadline);
    auto seen = server ? guard_.read(*server, deadline) : server.error();
    if (!seen) return seen.error();
    for (Session& session : seen->all)
      if (session.id == *follower) session.ours = session.works = true;
    const bool cuts_over = stage > FollowStage::following;
    std::vector<Session> ended = blockers_.step(boot_time(), *seen, cuts_over ? rejoin_grace : readers_grace);
    std::erase_if(ended, [&](const Session& session) { return session.like_ours && !cuts_over; });
    guard_.end(*server, ended, deadline);
    if (blockers_.culprit().empty()) return {};
    return Error{Errc::timeout, blockers_.culprit() + " holds it up"};
  }

  const Settings settings_;
  Log no_log_;
  SessionGuard guard_{settings_, no_log_, ""};
  Blockers blockers_;
  Interval check_{1s};
  FirstError error_;
  std::optional<Dialogue> own_;
  std::optional<Remotes> remotes_;
};

}  // namespace

void SourceWatch::announce_closures() {
  for (const FollowReport& copy : parse_follow_reports(report_)) {
    if (!copy.is_remote || !copy.stage) continue;
    const bool closes = copy.stage >= FollowStage::closing;
    if (closes ? closed_for_.insert(copy.name).second : closed_for_.erase(copy.name) > 0)
      agents::report_event(instance_.call,
                           closes ? "it is closed to clients, because its remote copy " + copy.name + " takes over"
                                  : "it admits clients again, because the cutover to " + copy.name + " is cancelled",
                           closes);
  }
}

/// A replica leaves sync when its address changes, so the cluster is asked only once.
void SourceWatch::note_replica(const std::string& node) {
  if (node == replica_.node) return;
  const auto host = node.empty() ? node : instance_.cluster.address_of(node);
  replica_ = host ? NodeAddress{node, *host} : NodeAddress{};  // the next step asks again
}

void SourceWatch::step(const std::string& in_sync) {
  if (source_.empty() && trim(remotes_).empty()) return;
  if (const auto answer = worker_.answer()) {
    report_ = *answer ? **answer : to_string(unknown_reports(source_, remotes_, answer->error().what));
    announce_closures();
  }
  if (worker_.is_busy() || !check_.is_due()) return;
  const std::vector<FollowReport> known = parse_follow_reports(report_);
  if (known.size() == 1 && !known[0].is_remote && known[0].stage == FollowStage::done) return worker_.end();
  note_replica(trim(remotes_).empty() ? "" : in_sync);
  const auto survey = std::make_shared<SourceSurvey>(instance_.settings);
  worker_.ask(replica_.node + "\n" + replica_.host, [survey, this](const std::string& question) {
    const std::size_t end = question.find('\n');
    const auto all = survey->run(unknown_reports(source_, remotes_, "systole.remotes has no row for it"),
                                 {question.substr(0, end), question.substr(end + 1)});
    return to_string(all ? *all : unknown_reports(source_, remotes_, all.error().what));
  });
  if (known.empty() || known[0].is_remote || !known[0].stage || known[0].stage == FollowStage::done) return;
  if (instance_.jobs.may_be_alive(Job::follower) || !start_.is_due()) return;
  const auto child = instance_.jobs.start(Job::follower, instance_.settings, [](agents::Call& own, Settings& settings) {
    own.log().notice("the follower ends: {}", run_follower(settings).what);
    return 1;
  });
  if (!child) instance_.call.log().warning("the follower cannot be started: {}", child.error().what);
}

}  // namespace systole::mysql
