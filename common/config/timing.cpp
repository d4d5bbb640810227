// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/config/timing.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace systole::config {

namespace {

/// 98 %: each clock may be up to 1 % fast or slow.
Duration bounded(Duration whole) {
  return whole * 98 / 100;
}

Duration round_up(Duration duration) {
  return std::chrono::ceil<std::chrono::milliseconds>(duration);
}

Duration round_down(Duration duration) {
  return std::chrono::floor<std::chrono::milliseconds>(duration);
}

/// The ping target may have answered this node up to one keepalive after the peer received its last packet.
Duration ping_margin(const ClusterConf& conf) {
  return conf.mode == QuorumMode::ping ? conf.keepalive : Duration{};
}

/// The shortest lease for which takeover_delay makes room. With a watchdog, a lease that ends at the leader's death
/// would reset a healthy machine; four keepalives prevent that (ADR 11).
Duration shortest_lease(const ClusterConf& conf, Duration watchdog) {
  const bool must_outlast_leader = conf.mode == QuorumMode::majority && watchdog > Duration{};
  return conf.lease.value_or(std::max(conf.deadtime / 2, must_outlast_leader ? 4 * conf.keepalive : Duration{}));
}

/// The same on every node: it does not depend on what only this machine knows.
Duration takeover_delay_of(const ClusterConf& conf, Duration watchdog) {
  if (conf.takeover_delay) return *conf.takeover_delay;
  if (conf.mode == QuorumMode::none) return Duration{};
  const Duration needed = shortest_lease(conf, watchdog) + conf.guard.value_or(guard_realtime) + teardown_time +
                          watchdog + ping_margin(conf);
  return std::max(round_up(needed * 100 / 98 - conf.deadtime), Duration{});
}

}  // namespace

Duration watchdog_timeout(const ClusterConf& conf) {
  if (conf.guardian.watchdog_device.empty()) return {};
  return conf.guardian.watchdog_timeout.value_or(watchdog_timeout_default);
}

Result<Timing> timing_of(const ClusterConf& conf, bool realtime) {
  Timing timing;
  timing.guard = conf.guard.value_or(realtime ? guard_realtime : guard_without);
  timing.teardown = teardown_time;
  if (conf.mode != QuorumMode::none) timing.watchdog = watchdog_timeout(conf);
  timing.takeover_delay = takeover_delay_of(conf, timing.watchdog);
  timing.lost_after = conf.deadtime + timing.takeover_delay;
  const Duration most =
      round_down(bounded(timing.lost_after) - timing.guard - timing.teardown - timing.watchdog - ping_margin(conf));
  timing.lease = conf.lease.value_or(most);
  timing.keeps_order = timing.lease <= most;
  if (conf.mode == QuorumMode::none) {
    // In this mode, no other node waits for the end of the lease. It only limits how long resources keep running if
    // crmd hangs.
    timing.lease = std::min(conf.lease.value_or(std::max(most, conf.deadtime / 2)), timing.lost_after - 1ms);
    return timing;
  }
  if (!timing.keeps_order)
    return Error{
        Errc::invalid,
        fmt::format(
            "lease {} is too long, because this is not true: {}. Remove 'lease', or raise deadtime or takeover_delay",
            to_text(timing.lease), inequality(conf, timing))};
  if (timing.lease < conf.keepalive * 2)
    return Error{Errc::invalid,
                 fmt::format("only {} remain for the lease, but an echo can take two keepalives of {}{}; raise "
                             "deadtime or takeover_delay, or lower keepalive",
                             to_text(std::max(timing.lease, Duration{})), to_text(conf.keepalive),
                             realtime || conf.guard
                                 ? ""
                                 : fmt::format(" (crmd has no real-time priority, so its timers may be {} late)",
                                               to_text(timing.guard)))};
  return timing;
}

std::string inequality(const ClusterConf& conf, const Timing& timing) {
  return fmt::format("lease {} + guard {} + teardown {}{}{} ≤ 98 % of (deadtime {} + takeover_delay {}) = {}",
                     to_text(timing.lease), to_text(timing.guard), to_text(timing.teardown),
                     timing.watchdog > Duration{} ? " + watchdog " + to_text(timing.watchdog) : "",
                     conf.mode == QuorumMode::ping ? " + keepalive " + to_text(conf.keepalive) : "",
                     to_text(conf.deadtime), to_text(timing.takeover_delay),
                     to_text(round_down(bounded(conf.deadtime + timing.takeover_delay))));
}

std::string mode_of(const ClusterConf& conf) {
  if (conf.mode == QuorumMode::majority && conf.has_witness()) return "witness";
  if (conf.mode == QuorumMode::none && conf.fences) return "fencing";
  return std::string(name_of(conf.mode));
}

std::string guarantee_of(const ClusterConf& conf) {
  switch (conf.mode) {
    case QuorumMode::majority:
      if (conf.nodes.size() == 1) return "one node: nothing survives its loss";
      if (conf.nodes.size() == 2 && conf.has_witness())
        return "one server and a witness: there is no failover, and the server stops when it loses the witness";
      if (conf.nodes.size() == 2)
        return "no acknowledged change is lost and no resource has two owners; but with two nodes and no witness the "
               "loss of either stops everything";
      if (!conf.guardian.watchdog_device.empty())
        return "acknowledged changes are never lost, and a resource never runs on two nodes at once (if the watchdog "
               "is "
               "a hardware one)";
      return "acknowledged changes are never lost, and a resource never runs on two nodes at once, unless a machine or "
             "process hangs past its lease";
    case QuorumMode::ping:
      return "two owners and lost changes are possible only if the nodes are disconnected from each other while both "
             "reach the ping target and neither answers at its addresses";
    case QuorumMode::none:
      if (conf.fences)
        return "a resource never runs on two nodes at once, unless a fencing device reports a false success";
      return "split brain is possible. If the nodes lose contact, both become active, and the writes of one are "
             "lost";
  }
  return "?";
}

}  // namespace systole::config
