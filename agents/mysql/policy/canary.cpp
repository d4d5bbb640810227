// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/canary.hpp"

#include <algorithm>
#include <utility>

namespace systole::mysql {
namespace {

constexpr Duration first_attempt_after = 500ms, attempt_every = 1s, retry_after = 200ms, login_every = 5s;
constexpr Duration outage_after = 2s, finding_after = 5s, blind_after = 8s;
constexpr Duration sample_age = 500ms;  // a sign of contact may be so old
constexpr Duration confirmed_within = 15s, steady_after = 5s;

}  // namespace

Canary::Canary(Time begin) : next_attempt_(begin + first_attempt_after), unconfirmed_since_(begin) {}

Canary::Effects Canary::step(Time now, const Seen& seen) {
  Effects out;
  if (failure_ && !failure_->is_confirmed) failure_->since = std::max(failure_->since, now - confirmed_within);
  if (failure_ && seen.has_contact && now - failure_->known_at >= sample_age) failure_->is_confirmed = true;
  if (seen.writes_arrive) arrived_at_ = now;
  if (seen.result && attempt_) take(now, *seen.result, seen, out);
  judge(now, out);
  if (attempt_ || now < next_attempt_) return out;
  out.attempt = attempt_ =
      Attempt{.logs_in = failure_ || seen.is_crowded || now >= next_login_, .writes = seen.is_in_sync};
  if (attempt_->logs_in) next_login_ = now + login_every;
  probed_at_ = now;
  return out;
}

void Canary::take(Time now, AttemptResult result, const Seen& seen, Effects& out) {
  using enum AttemptResult::Kind;
  const Attempt attempt = *std::exchange(attempt_, std::nullopt);
  // That others could write while the server refused the canary says nothing once it no longer answers.
  if (report_.state == CanaryReport::State::fails_alone && failure_ && failure_->last.kind == no_write &&
      result.kind == no_connection) {
    failure_.reset();
    unconfirmed_since_ = probed_at_;
  }
  Time since = std::max(unconfirmed_since_, probed_at_ - outage_after);
  // A full primary keeps the receiver out, too, while its open connections may write. It reports its refusals itself.
  if (result.kind == no_room) result.kind = seen.sees_writes ? no_write : unknown;
  if (result.kind == served && !attempt.writes && seen.blocked_since) {
    result = {no_write, "commits do not complete"};
    since = std::min(since, *seen.blocked_since);
  }
  next_attempt_ = result.kind == no_connection ? now + retry_after : probed_at_ + attempt_every;
  if (result.kind == unknown) {
    if (works_ != false) failure_.reset();
    if (!unknown_since_) unknown_since_ = now;
    const bool is_blind = now - *unknown_since_ >= blind_after;
    if (!failure_)
      report_ = is_blind ? CanaryReport{CanaryReport::State::blind, words_for_report(result.why)} : CanaryReport{};
    unconfirmed_since_ = next_attempt_;
    return;
  }
  if (std::exchange(unknown_since_, std::nullopt) && !failure_) report_ = {};
  if (result.kind != served) {
    if (!failure_) failure_ = Failure{.since = since, .known_at = now, .last = {}};
    failure_->is_confirmed = failure_->is_confirmed || result.kind == no_write;
    failure_->last = std::move(result);
    failure_->successes = 0;
    return;
  }
  constexpr unsigned lucky_logins_max = 2;
  if (failure_ && works_ == false && seen.is_crowded && ++failure_->successes <= lucky_logins_max) return;
  if (failure_) judge(now, out);
  failure_.reset();
  unconfirmed_since_ = now + attempt_every / 2;
  report_ = {};
  note({.works = true, .at = now}, out);
}

void Canary::judge(Time now, Effects& out) {
  if (!failure_ || !failure_->is_confirmed) return;
  using enum CanaryReport::State;
  // Other clients may still get through, for example because only this node is locked out. The first transactions
  // prove little: they may have been under way, or be the primary's own after a failover.
  const Time arrived_at = std::max(failure_->since, arrived_at_.value_or(Time{}));
  const bool is_out = arrived_at - failure_->since < finding_after && now - arrived_at >= outage_after;
  if (is_out) {
    note({.works = false, .at = failure_->since, .why = failure_->last.why}, out);
  } else if (works_ == false || arrived_at - failure_->since >= finding_after) {  // also a predecessor's outage
    note({.works = true, .at = arrived_at}, out);
  }
  if (now - failure_->since < finding_after) return;
  const bool connects = failure_->last.kind == AttemptResult::Kind::no_write;
  const auto state = !is_out ? fails_alone : connects ? no_write : no_connection;
  if (report_.state != state) report_ = {state, words_for_report(failure_->last.why)};
}

void Canary::note(Change change, Effects& out) {
  if (std::exchange(works_, change.works) != change.works) out.changes.push_back(std::move(change));
}

void WriteWatch::note_write(Time now) {
  if (now - std::exchange(written_at_, now) > attempt_every * 2 / 3) return;  // it may be the canary's
  if (now - std::exchange(steady_until_, now) > outage_after) steady_since_ = now;
}

bool WriteWatch::is_recent(Time now) const {
  return now - written_at_ <= outage_after;
}

bool WriteWatch::has_ceased(Time now, Time cut_off_at) const {
  return steady_until_ - steady_since_ >= steady_after && written_at_ - steady_until_ <= outage_after &&
         now - written_at_ >= finding_after && written_at_ < cut_off_at + outage_after &&
         cut_off_at - written_at_ < confirmed_within;
}

Duration LagMeter::step(Time now, const History& received, const History& applied) {
  // What is no longer among the received transactions was discarded with the relay log.
  std::erase_if(waiting_,
                [&](const auto& each) { return contains(applied, each.second) || !contains(received, each.second); });
  const Duration lag = waiting_.empty() ? Duration::zero() : now - waiting_.front().first;
  // The steps grow with the lag, so that the list stays short.
  const bool is_new =
      waiting_.empty() || (received != waiting_.back().second && now - waiting_.back().first >= lag / 20);
  if (is_new && !contains(applied, received)) waiting_.emplace_back(now, received);
  return lag;
}

}  // namespace systole::mysql
