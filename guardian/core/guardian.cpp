// SPDX-License-Identifier: GPL-2.0-or-later
// Each event changes what is known; act() then does what is due. RunTeardown always comes before any message about it,
// so that nothing delays the removal of the addresses after the end of the lease.
#include "guardian/core/guardian.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.hpp"
#include "guardian/core/protocol.hpp"

namespace systole::guardian {

std::string names_of(const std::vector<ActiveResource>& active) {
  std::vector<std::string> names;
  for (const ActiveResource& resource : active) names.push_back(resource.resource);
  return names.empty() ? "nothing" : join(names, ", ");
}

std::vector<Effect> Guardian::step(Time now, const Event& event) {
  out_.clear();
  std::visit([this, now](const auto& which) { take(now, which); }, event);
  act(now);
  return std::exchange(out_, {});
}

void Guardian::take(Time now, const LeaseUntil& event) {
  const Time until = std::min(event.until, now + lease_longest);
  if (until_ && until <= *until_) return;
  until_ = until;
  if (until > now && std::exchange(was_over_, false)) note(Note::Level::notice, "the lease is valid again");
}

void Guardian::take(Time, const Guard& event) {
  to_accept_ = event.number;
  active_changed_ = true;
  if (teardown_)
    active_meanwhile_ = event.active;
  else
    active_ = event.active;
}

void Guardian::take(Time, const Remembered& event) {
  active_ = event.active;
  if (!active_.empty())
    note(Note::Level::warning,
         fmt::format("the previous guardian was killed; this one continues to guard {}", names_of(active_)));
}

/// Up to a third of the timeout may have passed since the watchdog was last fed. The teardown gets another third, and
/// the last third is a margin in case the watchdog fires early.
void Guardian::take(Time, const Armed& event) {
  settings_.watchdog_timeout = event.timeout;
  settings_.starve_after = event.timeout / 3;
}

void Guardian::take(Time, const CrmdHere&) {
  crmd_here_ = true;
  leaving_ = false;
  if (unheard_) out_.push_back(Notify{*unheard_});
}

void Guardian::take(Time now, const CrmdGone&) {
  if (!crmd_here_) return;
  crmd_here_ = false;
  if (leaving_ || active_.empty()) return;
  if (!until_)
    note(Note::Level::warning, fmt::format("crmd exited without a lease; {} keeps running", names_of(active_)));
  else if (!lease_is_over(now))
    note(Note::Level::warning,
         fmt::format("crmd exited; unless it is back within {} ms, the lease expires and this guardian ends {}",
                     to_ms(*until_ - now), names_of(active_)));
}

void Guardian::take(Time, const Heard&) {
  unheard_.reset();
}

void Guardian::take(Time, const Done&) {
  leaving_ = active_changed_ = true;
  if (teardown_)
    active_meanwhile_.emplace();
  else
    active_.clear();
}

void Guardian::take(Time, const Asked& event) {
  if (active_.empty() && !teardown_) {
    leaving_ = true;
    return;
  }
  note(Note::Level::warning, fmt::format("{} ignored: this guardian must stay to end {} if the lease expires. Stop "
                                         "crmd instead; the guardian then exits, too",
                                         event.by, names_of(active_)));
}

void Guardian::take(Time, const Unreachable& event) {
  // An armed watchdog stays armed and fed: the administrator decides when this machine may do without it.
  if (leaving_ || crmd_here_ || teardown_ || !active_.empty() || has_watchdog()) return;
  leaving_ = true;
  note(Note::Level::notice, fmt::format("{}: crmd can no longer reach this guardian, which guards nothing", event.why));
}

void Guardian::take(Time now, const TeardownRan& event) {
  if (!teardown_ || !teardown_->running) return;
  teardown_->running = false;
  if (!event.all_gone || settings_.watchdog_fences) {
    teardown_->again = now + teardown_retry;
    teardown_->left = event.all_gone ? "what only a reset can undo (watchdog_fencing is set)" : event.what_is_left;
    if (std::exchange(teardown_->reported, true)) return;
    return report({teardown_->began, false,
                   fmt::format("self-fencing after the lease expired is not complete: {} should be stopped, but this "
                               "is left: {}; retrying every {} ms",
                               names_of(active_), teardown_->left, to_ms(teardown_retry))});
  }
  report({teardown_->began, true,
          fmt::format("the lease expired and was not renewed: dropped the addresses and killed the processes of {}; "
                      "these are gone after {} ms. Anything else, such as a mount, stays until crmd runs the agents",
                      names_of(active_), to_ms(now - teardown_->began))});
  if (std::exchange(starving_, false))
    note(Note::Level::notice, "self-fencing is complete: feeding the watchdog again");
  active_ = std::exchange(active_meanwhile_, {}).value_or(std::vector<ActiveResource>{});
  active_changed_ = true;
  teardown_.reset();
}

void Guardian::report(TeardownReport news) {
  note(news.all_gone ? Note::Level::warning : Note::Level::error, news.text);
  unheard_ = std::move(news);
  if (crmd_here_) out_.push_back(Notify{*unheard_});
}

void Guardian::act(Time now) {
  was_over_ = was_over_ || lease_is_over(now);
  if (!teardown_ && !active_.empty() && lease_is_over(now)) {
    to_accept_.reset();
    teardown_ = Teardown{.began = now, .again = now, .running = true, .reported = false, .left = "everything"};
    out_.push_back(RunTeardown{active_});
    note(Note::Level::warning, fmt::format("the lease expired {} ms ago and crmd {}: ending {}", to_ms(now - *until_),
                                           crmd_here_ ? "has not renewed it" : "is not running", names_of(active_)));
  } else if (teardown_ && !teardown_->running && now >= teardown_->again) {
    teardown_->running = true;
    out_.push_back(RunTeardown{active_});
  }
  remember();
  if (to_accept_ && !teardown_) out_.push_back(Accept{*std::exchange(to_accept_, {})});
  if (teardown_ && has_watchdog() && now - teardown_->began >= settings_.starve_after) {
    starving_ = true;
    out_.push_back(StopFeeding{});
    note(Note::Level::error,
         fmt::format("{} ms after the lease expired, this is left: {}; no longer feeding the watchdog, which will "
                     "reset this machine within {} ms unless self-fencing completes before",
                     to_ms(now - teardown_->began), teardown_->left, to_ms(settings_.watchdog_timeout)));
  }
  // Do not feed it during a teardown: if this process is stopped in the middle, the watchdog completes the work.
  if (!teardown_ && has_watchdog() && now >= feed_at_) {
    out_.push_back(FeedWatchdog{});
    feed_at_ = now + settings_.watchdog_timeout / 3;
  }
  if (leaving_ && !teardown_ && active_.empty()) out_.push_back(Exit{});
}

/// Issues Remember if the resources have changed, including those that a teardown still has to stop.
void Guardian::remember() {
  if (!std::exchange(active_changed_, false)) return;
  std::vector<ActiveResource> all = active_;
  if (active_meanwhile_) all.insert(all.end(), active_meanwhile_->begin(), active_meanwhile_->end());
  out_.push_back(Remember{std::move(all)});
}

Time Guardian::checks_at(Time now) const {
  return std::min(own_deadline(), now + (active_.empty() && !teardown_ ? check_while_idle : check_while_active));
}

Time Guardian::own_deadline() const {
  Time due = never;
  const auto by = [&due](Time time) { due = std::min(due, time); };
  if (teardown_) {
    if (!teardown_->running) by(teardown_->again);
    if (has_watchdog()) by(teardown_->began + settings_.starve_after);
  } else if (has_watchdog()) {
    by(feed_at_);
  }
  return due;
}

}  // namespace systole::guardian
