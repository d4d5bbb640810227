// SPDX-License-Identifier: GPL-2.0-or-later
// Carries out rollouts (health/rollout.hpp). It reaches the world only through crmd, and is told the time, so the
// simulator runs it as it is. Each stage is stored before it takes effect, and any node can continue from there.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cib/model/date.hpp"
#include "common/client/daemon_link.hpp"
#include "health/rollout.hpp"

namespace systole::control {

/// Fails unless all members answer.
Result<health::Machines> ask_machines(DaemonLink& daemon, const wire::ipc::ClusterInfo& cluster);

/// Begins a rollout that reboots these members, and returns it. Errc::refused: it cannot begin now.
Result<health::Rollout> request_reboots(DaemonLink& daemon, const health::Situation& now,
                                        const health::Machines& machines, const std::vector<std::string>& members,
                                        const std::string& user);
/// No further step begins. Errc::not_found: no rollout is under way.
Result<void> cancel_rollout(DaemonLink& daemon, const health::Situation& now, const std::string& user);

class RolloutRunner {
 public:
  using Clock = std::function<cib::Clock()>;
  /// The link must outlive this object.
  RolloutRunner(DaemonLink& daemon, Clock clock) : daemon_(daemon), clock_(std::move(clock)) {}

  /// Does what is due if this node is the leader. Returns when to call it again; after an error, do so soon.
  Result<Duration> poll();

 private:
  Result<bool> read();
  std::optional<health::MaintenanceWindow::Opening> unused_opening() const;
  Result<void> watch_window();
  Result<void> advance();
  Result<health::Machines> examine();
  Result<void> begin_step();
  Result<void> await_reboot();
  Result<void> await_request();
  Result<void> conclude();
  Result<void> enter(health::Rollout::Stage stage);
  Result<void> fail(const std::string& why);
  std::string signature() const;
  bool has_waited_enough() const;
  std::int64_t age_s() const;

  DaemonLink& daemon_;
  const Clock clock_;
  Stamp stamp_;  // of a configuration that is at most as new as that of now_
  health::Situation now_;
  health::Rollout rollout_;
  std::optional<std::int64_t> well_since_s_, asked_s_;
  std::int64_t reported_ = 0;  // the serial with which a result was last added to the events
};

}  // namespace systole::control
