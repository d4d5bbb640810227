// SPDX-License-Identifier: GPL-2.0-or-later
#include "guardian/process/lease_filter.hpp"

#include <sched.h>

#include <algorithm>
#include <utility>

#include "common/os/clock.hpp"
#include "guardian/core/protocol.hpp"

namespace systole::guardian {
namespace {

constexpr Duration shortest_wait = 10ms, after_failure = 30s;
/// After a slower command, the kernel began to count the remaining time too late, and the command is repeated.
constexpr Duration slow_command = 5ms;
constexpr int attempts_max = 3;

constexpr std::array families{FilterFamily::ip, FilterFamily::ip6, FilterFamily::arp};

/// Differs from every real list.
std::vector<Ip> unknown_rules() {
  return {Ip{}};
}

std::vector<Ip> of_family(FilterFamily family, const std::vector<Ip>& all) {
  std::vector<Ip> own;
  std::ranges::copy_if(all, std::back_inserter(own),
                       [family](const Ip& ip) { return ip.is_v6() == (family == FilterFamily::ip6); });
  return own;
}

}  // namespace

LeaseFilter::~LeaseFilter() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    active_.clear();
    ending_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void LeaseFilter::guard(std::vector<Ip> addresses, bool left_behind) {
  if (!thread_.joinable()) {
    if (addresses.empty() && !left_behind) return;
    if (left_behind)
      for (Family& family : families_) family.active = unknown_rules();
    active_ = std::move(addresses);
    sched_param parameters{};
    ::sched_getparam(0, &parameters);
    const int policy = ::sched_getscheduler(0);
    thread_ = std::thread([this, policy, parameters] {
      // The thread does not inherit the guardian's real-time priority (SCHED_RESET_ON_FORK).
      ::sched_setscheduler(0, policy, &parameters);
      run();
    });
    return;
  }
  {
    const std::lock_guard lock(mutex_);
    active_ = std::move(addresses);
  }
  changed_.notify_one();
}

std::string LeaseFilter::take_complaint() {
  const std::lock_guard lock(mutex_);
  return std::exchange(complaint_, {});
}

void LeaseFilter::run() {
  std::unique_lock lock(mutex_);
  for (;;) {
    const std::vector<Ip> active = active_;
    const bool last = ending_;
    lock.unlock();
    const Duration wait = bring_up_to_date(active);
    lock.lock();
    if (last) return;
    if (active_ != active || ending_) continue;
    if (wait == Duration::max())
      changed_.wait(lock);
    else
      changed_.wait_for(lock, wait);
  }
}

/// Updates the kernel's rules. Returns how long they are good for without another update.
Duration LeaseFilter::bring_up_to_date(const std::vector<Ip>& active) {
  const auto until = until_();  // first, because some rules may miss a later renewal
  for (const FilterFamily which : families) {
    Family& family = families_[static_cast<std::size_t>(which)];
    if (boot_time() < family.again) continue;
    const auto updated = update(which, of_family(which, active));
    // Rules that are not renewed would soon block the addresses.
    const bool has_rules = !family.active.empty() && family.active != unknown_rules();
    family.again = updated || has_rules ? Time{} : boot_time() + after_failure;
    if (updated) continue;
    const std::lock_guard lock(mutex_);
    if (updated.error().what != last_complaint_) complaint_ = last_complaint_ = updated.error().what;
  }
  if (active.empty() || !until) return active.empty() ? Duration::max() : check_while_active;
  return std::max((*until - boot_time()) / 3, shortest_wait);
}

Result<void> LeaseFilter::update(FilterFamily which, const std::vector<Ip>& active) {
  Family& family = families_[static_cast<std::size_t>(which)];
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    const auto until = until_();
    if (active.empty() || !until) {
      if (!family.active.empty())
        if (const auto removed = net::send_filter(socket_, remove_filter(which)); !removed) return removed;
      family.active.clear();
      return {};
    }
    const Time began = boot_time();
    const Duration left = *until - began;
    const bool known = family.active == active;
    if (known && left <= Duration{}) return {};  // the kernel's entries have expired
    auto done = net::send_filter(socket_, known ? renew_filter(which, active, left) : make_filter(which, active, left));
    if (!done && known &&
        done.error().code == Errc::not_found) {  // a firewall was loaded, and began with `flush ruleset`
      family.active.clear();
      continue;
    }
    if (!done) return done;
    family.active = active;
    if (boot_time() - began < slow_command) return {};
  }
  return {};
}

}  // namespace systole::guardian
