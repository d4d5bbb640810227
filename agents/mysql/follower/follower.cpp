// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/follower/follower.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "agents/mysql/policy/unproven.hpp"
#include "agents/mysql/protocol/errors.hpp"
#include "common/base/coverage_marks.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration batch_time = 200ms, report_every = 5s, short_round = 1s, interruption_max = 1min;
constexpr int attempts_max = 5;
constexpr const char* changed_accounts =
    "an account, a view or an event was changed during the cutover: run that again";
constexpr const char* changed_definitions =
    "during the cutover, the source was restarted, or ran DDL that can compute values or adds a constraint: run that "
    "again, while no such DDL runs";
constexpr const char* reopened_source = "the source was opened again during the cutover: run that again";
constexpr const char* interrupted_cutover = "the cutover was interrupted for too long: run that again";
constexpr const char* closed_source =
    "its source is closed for a cutover, and it does not get the writes to a copy that takes over";

std::string differences(Checksums expected, Checksums found) {
  std::vector<std::string> names;
  for (const auto& [name, sum] : found) expected.try_emplace(name);
  for (const auto& [name, sum] : expected)
    if (found[name] != sum && sum != any_checksum && names.size() < 5) names.push_back(name);
  return names.empty() ? "" : "it differs from the source in " + join(names, ", ");
}

/// Returns whether the definition can compute values, or can leave other constraints here than on the source.
bool may_have_other_result(std::string_view definition) {
  StatementEffects effects;
  add_effects(effects, definition, {}, {});
  const bool alters = lower(take_sql_token(definition)) == "alter";
  for (std::string token; !(token = lower(take_sql_token(definition))).empty();)
    if (token == "references" || (alters && token == "unique")) return true;
  return !effects.tables.empty();
}

}  // namespace

FollowReport report_of(const FollowState& state) {
  const FollowProgress& now = state.progress;
  FollowReport report{{}, false, state.stage, now.as_of_s, state.delay_s, now.fault, now.defect};
  if (now.defect.empty() && state.stage < FollowStage::open) report.defect = now.obstacle;
  if (report.fault == report.defect) report.fault.clear();
  return report;
}

Result<void> Follower::poll() {
  const std::int64_t serial = state_.serial;
  if (const auto loaded = load(); !loaded) return loaded;
  if (state_.serial != serial) {
    reported_ = pause_ = {};
    staged_ = port_.time();
  }
  if (abs(port_.time() - failed_) < pause_) return {};
  const auto advanced = advance();
  if (advanced || advanced.error().code == errc::conflict) worked_ = port_.time();
  if (!advanced) return fail(advanced.error());
  failures_ = 0;
  return {};
}

Result<void> Follower::load() {
  const auto state = store_.load();
  if (!state) return state.error();
  state_ = *state;
  steps_ = dequeued_ = 0;
  FollowProgress& progress = state_.progress;
  if (!progress.pending.empty()) {
    const auto has_run = port_.exists(std::exchange(progress.pending, ""));
    if (!has_run) return has_run.error();
    cover(*has_run ? "follower: an interrupted definition has run" : "follower: an interrupted definition is repeated");
    if (*has_run) ++progress.done_steps;
  }
  stored_ = progress;
  return {};
}

Result<void> Follower::advance() {
  using enum FollowStage;
  const FollowStage stage = state_.stage;
  if (stage == done) return {};
  if (stage == opening) return this->open();
  if (stage == open && !state_.source_is_cluster) return store_.change_stage(state_, done);
  if (const std::string why = why_cutover_ends(); !why.empty()) return give_up(why);
  bool is_closed = false;
  if (stage == draining ||
      (state_.source_is_cluster && (stage >= closing || abs(port_.time() - reported_) >= report_every))) {
    const auto answer = port_.report(state_);
    if (!answer) return answer.error();
    is_closed = *answer;
    reported_ = port_.time();
    if (stage == closing && is_closed) return store_.change_stage(state_, draining);
    if (stage == open) return is_closed ? store_.change_stage(state_, done) : Result<void>();
  }
  if (stage == copying) return copy();
  if (stage == following) return follow();
  if (stage == comparing) return prepare_cutover();
  const auto followed = run_round(false);
  if (!followed || stage != draining || !state_.progress.obstacle.empty()) return followed;
  if (is_closed) return store_.change_stage(state_, opening);
  state_.progress.obstacle = reopened_source;
  return commit();
}

/// A cluster closes itself for as long as the stage asks for it, also if the command has died. Returns "" unless the
/// cutover cannot succeed, or would stop the source's clients at a time that no administrator has chosen.
std::string Follower::why_cutover_ends() {
  using enum FollowStage;
  const FollowStage stage = state_.stage;
  if (!state_.source_is_cluster || stage < comparing || stage > draining) return {};
  if (stage > comparing && !state_.progress.obstacle.empty()) return state_.progress.obstacle;
  Duration last = std::max<Duration>(worked_, state_.progress.as_of_s * 1s);
  if (stage == closing) last = std::min(last, staged_);
  return stage < draining && port_.time() - last > interruption_max ? interrupted_cutover : "";
}

Result<void> Follower::give_up(const std::string& obstacle) {
  state_.progress.obstacle = obstacle;
  const auto stored = commit();
  return stored ? store_.change_stage(state_, FollowStage::following) : stored;
}

/// A definition can change between the snapshot and its reading. The copy counts only after it has passed that moment.
Result<void> Follower::copy() {
  if (state_.progress.position.empty()) {
    has_accounts_ = false;
    const auto position = port_.copy();
    if (!position) return position.error();
    state_.progress = {.position = *position};
    if (const auto stored = commit(); !stored) return stored;
  }
  auto done = copy_accounts();
  if (done) done = run_round(false);
  if (done) done = run_round(true);
  if (done && !state_.progress.defect.empty()) return Error{errc::diverged, state_.progress.defect};
  return done ? store_.change_stage(state_, FollowStage::following) : done;
}

/// An account that cannot be copied must not hold the data up.
Result<void> Follower::follow() {
  const auto copied = copy_accounts();
  if (!copied && copied.error().code != Errc::invalid) return copied;
  if (!copied) std::tie(failed_, pause_) = std::pair(port_.time(), report_every);
  const auto followed = run_round(false);
  return followed && state_.delay_s == 0 ? compare_if_due() : followed;
}

/// A definition can have another result here, as with DEFAULT UUID(). An old server is compared only for such a reason,
/// because its writers may have to wait. The source works for this at most 1 % of the time.
Result<void> Follower::compare_if_due() {
  const Duration begin = port_.time();
  const std::int64_t proven_s = state_.progress.proven_s;
  const bool is_due = proven_s == 0 || (state_.source_is_cluster && std::abs(begin / 1s - proven_s) >= 24h / 1s);
  if (!is_due || abs(begin - compared_) < std::max<Duration>(rest_, 1min)) return {};
  const auto compared = run_round(true);
  compared_ = port_.time();
  if (!compared) {  // the next round would clear the fault
    if (!uncompared_since_) uncompared_since_ = begin;
    if (abs(compared_ - *uncompared_since_) >= 1h)
      why_uncompared_ = "it cannot be compared with its source: " + compared.error().what;
  }
  rest_ = 99 * std::clamp<Duration>(compared_ - begin, 0s, 2h);
  return compared;
}

/// Clients of the source will wait for the last round, so that must be short.
Result<void> Follower::prepare_cutover() {
  has_accounts_ = false;
  Duration last = Duration::max();
  bool is_first = true;
  for (int changes = 0; changes < attempts_max;) {
    if (std::exchange(is_first, false) || state_.progress.proven_s == 0) {
      if (const auto compared = run_round(true); !compared) return compared;
      if (!state_.progress.defect.empty()) return store_.change_stage(state_, FollowStage::following);
    }
    const Duration begin = port_.time();
    const auto copied = copy_accounts();
    if (!copied && copied.error().code == Errc::invalid) return give_up(why_no_accounts_);
    if (copied && !has_accounts_) return Error{Errc::refused, "the source is closed for another cutover"};
    if (const auto followed = copied ? run_round(false) : copied; !followed) return followed;
    const Duration taken = port_.time() - begin;
    if (!has_accounts_ || state_.progress.proven_s == 0)
      ++changes;
    else if (taken < short_round || std::exchange(last, taken) <= taken)
      return store_.change_stage(state_, FollowStage::closing);
  }
  return give_up(has_accounts_ ? changed_definitions : changed_accounts);
}

Result<void> Follower::open() {
  auto done = apply_queue(state_.until_s != 0 ? state_.until_s : INT64_MAX);
  if (!done && done.error().code == errc::diverged)
    return Error{
        errc::diverged,
        fmt::format(
            "to open without this write and all later ones, run 'systole mysql cutover --force --until {:%FT%TZ}': {}",
            fmt::gmtime(applying_s_), done.error().what)};
  const auto refused = done ? port_.open() : done.error();
  if (!refused) return refused.error();
  state_.progress.fault.clear();
  state_.progress.defect = *refused;
  done = commit();
  return done ? store_.change_stage(state_, FollowStage::open) : done;
}

Result<void> Follower::fail(const Error& error) {
  port_.reset();
  if (error.code == errc::conflict) return {};
  const std::int64_t serial = state_.serial;
  if (const auto loaded = load(); !loaded || state_.serial != serial) return loaded;
  const bool has_gap = error.code == errc::archive_ended;
  // An administrator may want the old data: that is what a delay is for. And an obstacle could stop a new copy, too.
  const bool follows = state_.stage == FollowStage::following || state_.stage == FollowStage::comparing;
  if (has_gap && follows && may_copy_again_ && state_.delay_s == 0 && state_.progress.obstacle.empty()) {
    cover("follower: a gap is repaired by a new copy");
    return store_.change_stage(state_, FollowStage::copying);
  }
  const bool is_stuck = has_gap || error.code == errc::diverged || error.code == Errc::invalid;
  const bool begins_again = is_stuck && state_.stage == FollowStage::copying;
  if (begins_again) state_.progress = {};
  state_.progress.fault = error.what;
  if (is_stuck) state_.progress.obstacle = error.what;
  // The obstacle also ends when a source with another history has used the same GTIDs again.
  if (error.code == errc::diverged) state_.progress.proven_s = 0;
  failed_ = port_.time();
  pause_ = is_stuck ? report_every : short_round;
  if (state_.progress.position.empty())  // each attempt is a burden for the source
    pause_ = std::min<Duration>(pause_ * (1 << std::min(failures_++, 20U)), is_stuck ? 1h : 1min);
  return state_.progress == stored_ ? Result<void>() : commit();
}

Result<void> Follower::copy_accounts() {
  if (has_accounts_ && abs(port_.time() - asked_) < 1h) return {};  // the log does not show changes of settings
  asked_ = port_.time();
  has_accounts_ = false;
  const auto copied = port_.copy_accounts();
  if (copied) has_accounts_ = *copied;
  if (copied) why_no_accounts_ = *copied ? "" : closed_source;
  if (!copied && copied.error().code == Errc::invalid) {
    port_.reset();
    why_no_accounts_ = "an account cannot be copied: " + copied.error().what;
  }
  return copied ? Result<void>() : copied.error();
}

/// Takes all that the source has committed so far.
Result<void> Follower::run_round(bool compares) {
  FollowProgress& progress = state_.progress;
  const std::int64_t now_s = port_.time() / 1s;
  const auto expected = port_.begin_round(progress.position, compares);
  if (!expected) return expected.error();
  committed_ = port_.time();
  const std::int64_t end_s = committed_ / 1s;
  const std::string before = progress.position;
  for (auto steps = port_.receive(); !steps || !steps->empty(); steps = port_.receive()) {
    if (!steps) return steps.error();
    for (ReplayStep& step : *steps) {
      step.time_s = std::min(std::max(step.time_s, progress.as_of_s), end_s);  // a client can set the logged time
      if (const auto taken = take(step); !taken) return taken;
    }
  }
  if (progress.position != before || std::abs(now_s - progress.as_of_s) >= report_every / 1s) progress.as_of_s = now_s;
  if (state_.delay_s > 0) {
    auto done = progress == stored_ ? Result<void>() : commit();
    if (done) done = apply_queue(state_.stage == FollowStage::following ? now_s - state_.delay_s : INT64_MAX);
    if (!done) return done;
  }
  if (compares) {
    const auto stored = commit();
    const auto found = stored ? port_.checksums() : stored.error();
    if (!found) return found.error();
    progress.defect = differences(*expected, *found);
    progress.proven_s = now_s;
    uncompared_since_.reset();
    why_uncompared_.clear();
  }
  progress.fault.clear();
  if (state_.stage < FollowStage::closing)
    progress.obstacle = why_no_accounts_.empty() ? why_uncompared_ : why_no_accounts_;
  if (state_.stage >= FollowStage::closing && progress.proven_s == 0) progress.obstacle = changed_definitions;
  return progress == stored_ ? Result<void>() : commit();
}

Result<void> Follower::take(ReplayStep& step) {
  using enum ReplayStep::Kind;
  // The accounts of a closed source cannot be read again.
  if (step.kind == accounts && state_.stage >= FollowStage::closing) state_.progress.obstacle = changed_accounts;
  if (step.kind == accounts || step.kind == closure) has_accounts_ = false;
  if (step.kind == restart) std::tie(state_.progress.proven_s, rest_) = std::pair(0, Duration());
  if (step.kind == accounts || step.kind == closure || step.kind == restart) return {};
  const bool is_end = step.kind == end;
  if (is_end) state_.progress.position = std::exchange(step.text, "");
  const auto done = state_.delay_s == 0 ? apply(step) : port_.enqueue(step);
  return done && is_end && abs(port_.time() - committed_) >= batch_time ? commit() : done;
}

Result<void> Follower::apply_queue(std::int64_t before_s) {
  const auto finish = [&] { return dequeued_ == 0 ? Result<void>() : commit(); };
  for (std::uint64_t last = 0;;) {
    const auto steps = port_.queued(last);
    if (!steps || steps->empty()) return steps ? finish() : steps.error();
    for (const ReplayStep& step : *steps) {
      if (steps_ == 0 && step.time_s >= before_s) return finish();
      last = step.id;
      applying_s_ = step.time_s;
      auto done = apply(step);
      if (done && steps_ == 0 && abs(port_.time() - committed_) >= batch_time) done = commit();
      if (!done) return done;
    }
  }
}

/// A definition cannot be committed together with the progress. So the progress names its GTID beforehand.
Result<void> Follower::apply(const ReplayStep& step) {
  FollowProgress& progress = state_.progress;
  if (step.kind == ReplayStep::Kind::end) {
    steps_ = progress.done_steps = 0;
    dequeued_ = step.id;
    progress.applied_s = std::max(progress.applied_s, step.time_s);
    return {};
  }
  if (++steps_ <= progress.done_steps) return {};
  if (step.kind == ReplayStep::Kind::change) {
    // MySQL accepts the format of another file only between transactions.
    const auto ready = std::exchange(format_, step.context) != step.context && steps_ == 1 ? commit() : Result<void>();
    return ready ? port_.change(step) : ready;
  }
  if (may_have_other_result(step.text)) progress.proven_s = 0;
  const auto gtid = port_.unused_gtid();
  if (!gtid) return gtid.error();
  progress.done_steps = steps_ - 1;
  progress.pending = *gtid;
  const auto announced = commit();
  progress.done_steps = steps_;
  progress.pending.clear();
  return announced ? port_.define(step, *gtid) : announced;
}

Result<void> Follower::commit() {
  const auto done = port_.commit(state_, std::exchange(dequeued_, 0));
  stored_ = state_.progress;
  committed_ = port_.time();
  return done;
}

Result<void> Cutover::run() {
  const auto done = attempt();
  if (done) return done;
  const auto cancelled = cancel();
  if (const auto now = store_.load(); now && now->stage >= FollowStage::opening) return done;
  return Error{done.error().code,
               cancelled ? done.error().what + ". The cutover is cancelled"
                         : fmt::format("{}. THE SOURCE MAY BE CLOSED, because the cutover cannot be cancelled: {}. Run "
                                       "this command again on the primary, with or without --cancel",
                                       done.error().what, cancelled.error().what)};
}

Result<void> Cutover::attempt() {
  using enum FollowStage;
  // An earlier command may have left the source open, so its comparison and its accounts are out of date.
  const auto found = store_.load();
  if (!found) return found.error();
  if (found->stage == closing && !found->source_is_cluster)
    if (const auto cancelled = cancel(); !cancelled) return cancelled;
  for (bool has_begun = false;; has_begun = true) {
    const auto state = store_.load();
    if (!state || state->stage >= open) return state ? Result<void>() : state.error();
    if (state->stage == copying) return Error{Errc::refused, "the copy is not complete"};
    const bool is_past_comparison = state->stage == closing || state->stage == draining;
    if ((state->stage == following && has_begun) || (is_past_comparison && !state->progress.obstacle.empty()))
      return Error{Errc::refused, "the copy is unfit: " + report_of(*state).defect};
    const bool closes = state->stage == closing && !state->source_is_cluster;
    auto step = state->stage == following ? store_.change_stage(*state, comparing) : actions_.wait(*state);
    if (step && closes) step = actions_.close_source();
    if (step && closes) step = store_.change_stage(*state, draining);
    if (!step) return step;
  }
}

/// The stage leaves `draining` before the source is opened, and `closing` afterwards.
Result<void> Cutover::cancel() {
  using enum FollowStage;
  for (int conflicts = 0;;) {
    const auto state = store_.load();
    if (!state || state->stage <= following) return state ? Result<void>() : state.error();
    if (state->stage >= opening) return Error{Errc::refused, "this database is being opened, or is open"};
    const bool needs_command = !state->source_is_cluster;
    auto step = needs_command && state->stage == closing ? actions_.reopen_source() : Result<void>();
    if (step) step = store_.change_stage(*state, needs_command && state->stage == draining ? closing : following);
    if (!step && (step.error().code != errc::conflict || ++conflicts == attempts_max)) return step;
  }
}

}  // namespace systole::mysql
