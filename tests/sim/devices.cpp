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
  if (storming_ && plan_.seed % 7 == 0 && dice_.chance(1, 2)) {
    device_lied_ = true;
    return answer(1ms, 0);
  }
  later(some(1ms, 50ms), [this, &node, &target, answer] {
    tell(fmt::format("node {} cuts the power of node {}", node.id.value, target.id.value));
    cut_power(target);
    answer(storming_ && dice_.chance(1, 4) ? some({}, plan_.deadtime * 5) : 1ms, 0);
  });
}

void World::cut_power(Node& target) {
  crash(target, true);
  at(now_ + some(1ms, plan_.deadtime * 2), [this, &target] { start(target); });
}

void World::fence_by_hand() {
  if (storming_) feed(any_node(), FenceByHand{any_node().id});
}

}  // namespace systole::sim
