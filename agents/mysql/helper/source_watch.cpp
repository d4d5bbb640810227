// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/helper/source_watch.hpp"

#include "agents/mysql/follower_sql/follower_port.hpp"
#include "agents/mysql/follower_sql/remotes.hpp"
#include "agents/mysql/follower_sql/tables.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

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

  Result<std::vector<FollowReport>> run(std::vector<FollowReport> all) {
    if (!own_ || std::exchange(error_, {}).is_set()) {
      own_.reset();
      auto connection = connect_to_primary(settings_);
      if (!connection) return connection.error();
      remotes_.emplace(own_.emplace(Dialogue{std::move(*connection), error_}), settings_);
    }
    for (const FollowReport& found : all.back().is_remote ? remotes_->supervise() : std::vector<FollowReport>())
      for (FollowReport& each : all)
        if (each.is_remote && each.name == found.name) each = found;
    if (FollowReport& own = all.front(); !own.is_remote) {
      if (const auto state = SourceTables(*own_).load()) {
        const std::string name = own.name;
        own = report_of(*state);
        own.name = name;
        own.as_of_s -= own.as_of_s % 5;  // so that the report changes less often
      } else if (state.error().code == Errc::not_found && settings_.source_secret.empty()) {
        own.stage = FollowStage::done;
      } else {
        own.fault = state.error().what;
      }
    }
    return error_.result(std::move(all));
  }

 private:
  const Settings settings_;
  FirstError error_;
  std::optional<Dialogue> own_;
  std::optional<Remotes> remotes_;
};

}  // namespace

void SourceWatch::step() {
  if (source_.empty() && trim(remotes_).empty()) return;
  if (const auto answer = worker_.answer())
    report_ = *answer ? **answer : to_string(unknown_reports(source_, remotes_, answer->error().what));
  if (worker_.is_busy() || !check_.is_due()) return;
  const std::vector<FollowReport> known = parse_follow_reports(report_);
  if (known.size() == 1 && !known[0].is_remote && known[0].stage == FollowStage::done) return worker_.end();
  worker_.ask("", [survey = std::make_shared<SourceSurvey>(instance_.settings), this](const std::string&) {
    const auto all = survey->run(unknown_reports(source_, remotes_, "systole.remotes has no row for it"));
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
