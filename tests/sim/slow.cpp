// SPDX-License-Identifier: GPL-2.0-or-later
// The invariants about slow operations: related resources wait for them, and the others do not.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"
#include "tests/sim/world.hpp"

namespace systole::sim {

namespace {

/// Returns true if the usual configuration forbids an action while a start or promotion of a resource runs.
bool must_wait(std::string_view action, std::string_view resource, std::string_view running) {
  const bool goes_up = action == "start" || action == "promote";
  if (goes_up) return (resource == "two" && running == "one") || (resource == "vip" && running == "db");
  return (resource == "one" && running == "two") || (action == "demote" && running == "vip");
}

}  // namespace

/// A leader reports "ACTION RESOURCE on NODE: …" when it sends an order. At that moment, no member may still be
/// starting or promoting that resource, or one that the order has to wait for. Only the instances of a clone start
/// together.
void World::check_for_busy_relatives(const Node& leader, const std::string& decision) {
  const auto said = words(decision);
  if (said.size() < 4 || said[2] != "on" || !said[3].ends_with(':')) return;
  const std::string_view action = said[0], resource = said[1];
  if (action != "start" && action != "stop" && action != "promote" && action != "demote") return;
  for (const Node& node : nodes_) {
    const bool follows = node.machine && node.machine->membership().term() == leader.machine->membership().term();
    if (!follows || !leader.machine->has_joined(node.id)) continue;
    const bool is_target = said[3] == fmt::format("node{}:", node.id.value);
    for (const auto& [running, agent] : node.under_way) {
      if (agent.is_cancelled || (agent.action != "start" && agent.action != "promote")) continue;
      const bool starts_too = resource == "db" && action == "start" && agent.action == "start" && !is_target;
      // After a partition, one primary is demoted while the address starts beside the other one.
      const bool is_ordered = running == "vip" ? is_target : running != "db" || agent.action == "promote";
      if (running == resource ? !starts_too : !plan_.edits && is_ordered && must_wait(action, resource, running))
        judge_.broken(fmt::format("node {} orders '{}' while node {} still runs {} of {}", leader.id.value, decision,
                                  node.id.value, agent.action, running));
    }
  }
}

World::Node* World::owner_of(const std::string& resource, int state) {
  const auto found = std::ranges::find_if(
      nodes_, [&](const Node& node) { return node.active.contains(resource) && node.active.at(resource) == state; });
  return found == nodes_.end() ? nullptr : &*found;
}

/// Returns false if the condition has not become true in time, or an invariant is violated.
bool World::run_until(Duration timeout, const std::function<bool()>& condition) {
  for (const Time end = now_ + timeout; now_ < end && !judge_.verdict(); run_until(now_ + plan_.keepalive / 4))
    if (condition()) return true;
  return false;
}

/// An operation of the group hangs in a settled cluster, and then the primary or its node fails. The database and its
/// address must be back while that operation still runs.
void World::fail_over_beside_a_slow_operation() {
  run_until(std::max(now_, last_trouble_));
  wait_for_rest();
  if (judge_.verdict()) return;
  static constexpr const char* actions[] = {"stop", "start", "monitor"};
  slow_ = Slow{actions[dice_.below(std::size(actions))]};
  notify(fmt::format("--- the next {} of two is slow", slow_->action));
  owner_of("two", 1)->active["two"] = 0;
  const Duration timeout = plan_.deadtime * 8 + plan_.extra_time;
  if (!run_until(timeout, [this] { return slow_->node != nullptr; })) return judge_.broken("two is not recovered");

  Node* const primary = owner_of("db", 2);
  const bool may_be_lost = plan_.mode == membership::Mode::majority && in_service() >= 3 && !plan_.fencing;
  if (primary != nullptr && primary != slow_->node && may_be_lost && dice_.chance(2, 3)) {
    count(primary->machine->membership().leads() ? "slow neighbour: the leader is lost"
                                                 : "slow neighbour: a follower is lost");
    crash(*primary, true);
  } else if (primary != nullptr) {
    count("slow neighbour: a monitor fails");
    primary->active["db"] = 0;
  }
  const auto is_back = [this] { return owner_of("db", 2) != nullptr && owner_of("db", 2) == owner_of("vip", 1); };
  if (!run_until(timeout, is_back))
    return judge_.broken(fmt::format("the failover waits for a {} of two: {}", slow_->action, where_resources_are()));
  std::exchange(slow_, std::nullopt)->end();
  if (primary != nullptr) start(*primary);
  wait_for_rest();
}

}  // namespace systole::sim
