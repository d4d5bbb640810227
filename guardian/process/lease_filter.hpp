// SPDX-License-Identifier: GPL-2.0-or-later
// LeaseFilter makes the kernel enforce the end of the lease: it drops all packets from and to active addresses when the
// lease is over, even if crmd and the guardian hang. The rules are in filter_rules.hpp.
//
// While a firewall is being loaded, the kernel blocks every process that changes rules. Therefore a separate thread
// does this, and the guardian never waits for it. If the thread is late, the addresses do not answer in the meantime.
#pragma once

#include <array>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"
#include "guardian/process/filter_rules.hpp"

namespace systole::guardian {

class LeaseFilter {
 public:
  /// `until` is called by the thread. It returns the end of the lease; nullopt: none, and nothing is dropped.
  explicit LeaseFilter(std::function<std::optional<Time>()> until) : until_(std::move(until)) {}
  /// Removes the rules. If the guardian is killed they stay, and the active addresses are silent until it is replaced.
  ~LeaseFilter();

  /// Sets the addresses that are active from now on. `left_behind` says that an earlier guardian may have left rules.
  void guard(std::vector<Ip> addresses, bool left_behind = false);
  /// Returns a message for each new reason why the kernel rejects the rules, but only once; "" if there is none.
  std::string take_complaint();

 private:
  struct Family {
    std::vector<Ip> active;  // as in the kernel's rules; empty: there is no table
    Time again{};            // when to retry after a failure
  };

  void run();
  Duration bring_up_to_date(const std::vector<Ip>& active);
  Result<void> update(FilterFamily which, const std::vector<Ip>& active);

  const std::function<std::optional<Time>()> until_;
  std::mutex mutex_;  // protects the five members below
  std::condition_variable changed_;
  std::vector<Ip> active_;
  std::string complaint_, last_complaint_;
  bool ending_ = false;

  std::array<Family, 3> families_;  // indexed by FilterFamily; used only by the thread, like the socket
  Fd socket_;
  std::thread thread_;
};

}  // namespace systole::guardian
