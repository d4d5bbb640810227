// SPDX-License-Identifier: GPL-2.0-or-later
// Fencing devices that fail, hang, answer late, lie, or can be reached from one node only.
#include <fmt/format.h>

#include "common/base/text.hpp"
#include "tests/sim/world.hpp"

namespace systole::sim {

void World::call_device(Node& node, const executor::RunAgent& run) {
  const auto later = [this, &node, life = node.life](Duration after, const std::function<void()>& what) {
    at(now_ + after, [this, &node, life, what] {
      process_of(node, [&node, life, what] {
        if (node.life == life) what();
      });
    });
  };
  const auto answer = [this, &node, later, call = run.call](Duration after, int rc, cib::OpStatus status = {}) {
    later(after, [=, this, &node] { feed(node, AgentDone{call, {rc, status, "", after}}); });
  };
  Node& target = nodes_.at(parse_int<std::size_t>(run.environment.at("OCF_RESKEY_port").substr(4)).value() - 1);
  if (&target == &node) return judge_.broken(fmt::format("node {} fences itself", node.id.value));
  const bool is_unreachable = plan_.seed % 5 == 0 && node.id.value == 1;
  if (storming_ && (is_unreachable || dice_.chance(1, 10))) return answer(run.timeout, 1, cib::OpStatus::timed_out);
  if (storming_ && dice_.chance(1, 6)) return answer(some(1ms, 50ms), 1);
  if (run.action == "status") return answer(some(1ms, 50ms), target.clock == Time{} ? 2 : 0);
  if (storming_ && plan_.devices_may_lie && plan_.seed % 7 == 0 && dice_.chance(1, 2)) {
    device_lied_ = true;
    judge_.device_lied();
    return answer(1ms, 0);
  }
  // The device completes its work even if the caller is switched off meanwhile.
  const Duration takes = storming_ && dice_.chance(1, 3) ? some({}, plan_.deadtime * 3 / 2) : some(1ms, 50ms);
  at(now_ + takes, [this, &node, &target, answer, power = node.power] {
    notify(fmt::format("node {} cuts the power of node {}", node.id.value, target.id.value));
    if (node.power != power) count("fencing: both nodes are switched off");
    cut_power(target);
    answer(storming_ && dice_.chance(1, 4) ? some({}, plan_.deadtime * 5) : 1ms, 0);
  });
}

void World::cut_power(Node& target) {
  crash(target, true);
  at(now_ + some(1ms, plan_.deadtime * 2), [this, &target] { start(target); });
}

/// Mode fencing: one node's cable is pulled. The other one must win, whichever has the head start.
void World::race_without_cable() {
  Node& loser = any_node();
  Node& winner = nodes_[loser.id.value % 2];
  const std::uint64_t power = winner.power;
  const Duration how_long = plan_.deadtime * 6;
  isolate(loser, how_long);
  feed(loser, Carrier{false});
  for (const Time end = now_ + how_long; now_ < end && !judge_.verdict(); run_until(now_ + plan_.deadtime / 2))
    for (Node* const node : {&loser, &winner}) feed(*node, Write{next_write_++});
  if (winner.power != power) judge_.broken(fmt::format("node {} has no cable, and won the race", loser.id.value));
  wait_for_rest();
}

void World::fence_by_hand() {
  if (storming_) feed(any_node(), ToolAsks{wire::ipc::Fence{"reboot", fmt::format("node{}", any_node().id.value)}});
}

}  // namespace systole::sim
