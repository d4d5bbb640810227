// SPDX-License-Identifier: GPL-2.0-or-later
// Clients are served while one node has both the promoted database and its address. They may wait this long, where T is
// deadtime + takeover_delay:
//
//   other members lose power, leave, hang or are cut off, while a majority is left     not at all
//   meanwhile, any daemon re-execs, or that of another member is restarted at once     not at all
//   the primary loses power                                                            2 T and the takeover
//   mode fencing: the link returns before the device switches the primary off          T and the takeover
//   the same, but the device fails, or switches the other node off                     not at all
#include "tests/sim/availability.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace systole::sim {
namespace {

/// For an election, the agents, and a few slow decisions.
constexpr Duration takeover_time = 2s;

class AvailabilityWorld final : private World {
 public:
  using World::World;

  Report check_availability() {
    const CountCovers counting(report_.rare);
    notify(plan_.text());
    storming_ = false;
    for (Node& node : nodes_) start(node);
    rest();
    for (int i = 0; i < 4 && !judge_.verdict(); ++i) {
      feed(any_node(), Reexec{});  // any node may lead
      rest();
      if (judge_.verdict()) break;
      plan_.fencing ? fence_late() : disturb_others();
    }
    for (int i = 0; i < 3 && !plan_.fencing && !judge_.verdict(); ++i) cut_during_reexec();
    if (!plan_.fencing && !judge_.verdict()) {
      crash(*owner_of("db", 2), true);
      expect_takeover(2 * plan_.lost_after());
    }
    report_.verdict = judge_.verdict();
    report_.at = now_;
    return report_;
  }

 private:
  Node* server() { return owner_of("db", 2) == owner_of("vip", 1) ? owner_of("db", 2) : nullptr; }
  void rest() {
    run_until(now_ + 2 * plan_.lost_after() + some({}, plan_.keepalive));
    wait_for_rest();
  }
  void expect_takeover(Duration forced) {
    if (!run_until(forced + takeover_time, [this] { return server() != nullptr; }))
      judge_.broken("the clients wait longer than the fault forces: " + where_resources_are());
  }

  // ---- faults of the other members

  /// One member after the other is absent. The next one may fail as soon as the last one is heard again. But a new
  /// daemon of the primary has its first lease by then: the inherited one lasts for only one fault (ADR 12).
  void disturb_others() {
    primary_ = server();
    for (int i = 0; i < 3 && !judge_.verdict(); ++i) {
      Node& absent = another();
      count(absent.machine && absent.machine->membership().leads() ? "available: the leader fails"
                                                                   : "available: a follower fails");
      if (dice_.chance(1, 2)) at(now_ + soon(), [this, &absent] { restart_beside(absent); });
      run_until(now_ + soon());
      make_absent(absent);
      const auto hears_all = [this](const Node& node) {
        return node.machine && node.machine->membership().up() == target_ &&
               !node.machine->membership().any_peer_late(local(node));
      };
      if (!run_until(plan_.extra_time, [&] {
            return std::ranges::all_of(nodes_, hears_all) && primary_->machine->membership().lease_until() != Time{};
          }))
        judge_.broken("a member does not return");
    }
    rest();
    primary_ = nullptr;
  }

  Duration soon() { return some({}, dice_.chance(1, 2) ? plan_.keepalive / 4 : plan_.deadtime); }
  Node& another() { return nodes_[(primary_->id.value + dice_.below(nodes_.size() - 1)) % nodes_.size()]; }

  void make_absent(Node& node) {
    const Duration how_long = some(plan_.keepalive, 3 * plan_.lost_after());
    switch (const auto kind = dice_.below(7)) {
      case 3:
      case 4:
        cut_one_way(node, kind == 3, how_long);
        break;
      case 0:
        isolate(node, how_long);
        break;
      case 1:
        pause(node, how_long);
        break;
      case 2:
        notify(fmt::format("node {} is asked to leave", node.id.value));
        feed(node, Leave{});
        run_until(plan_.extra_time, [&node, life = node.life] { return node.life != life; });
        break;
      default:
        crash(node, true);
    }
    run_until(now_ + how_long);
    start(node);
  }

  void cut_one_way(const Node& node, bool is_deaf, Duration how_long) {
    notify(fmt::format("node {} becomes {}", node.id.value, is_deaf ? "deaf" : "mute"));
    for (const Node& other : nodes_)
      for_all_links(is_deaf ? other.id : node.id, is_deaf ? node.id : other.id, [&](Network::Way way) {
        network_.cut(way, true);
        at(now_ + how_long, [this, way] { network_.cut(way, false); });
      });
  }

  void restart_beside(const Node& absent) {
    if (dice_.chance(1, 2)) {
      Node& node = dice_.chance(1, 2) ? *primary_ : another();
      notify(fmt::format("node {} is asked to re-exec", node.id.value));
      return feed(node, Reexec{});
    }
    Node& node = another();
    if (&node == &absent) return;
    crash(node, false);
    at(now_ + some(1ms, plan_.keepalive / 8), [this, &node] { start(node); });
  }

  /// The leases that keep a primary alive must not give it a rival. The World counts the owners.
  void cut_during_reexec() {
    Node& primary = *server();
    feed(primary, Reexec{});
    run_until(now_ + (dice_.chance(1, 2) ? 100us : soon()));  // perhaps between a question and its answer
    for (const Node& other : nodes_) {
      if (dice_.chance(1, 2)) continue;
      for_all_links(other.id, primary.id, [this](Network::Way way) { network_.cut(way, true); });
      for_all_links(primary.id, other.id, [this](Network::Way way) { network_.cut(way, true); });
    }
    at(now_ + soon(), [this] { dice_.chance(1, 2) ? hasty_death(any_node()) : cut_some(); });
    if (dice_.chance(1, 2)) run_until(2 * plan_.lost_after(), [&primary] { return !primary.machine; });
    run_until(now_ + soon() + soon());
    isolate(primary, 4 * plan_.lost_after());
    run_until(now_ + 5 * plan_.lost_after());
    rest();
    rest();  // the re-exec may have waited until now
  }

  // ---- mode fencing

  void fence_late() {
    primary_ = server();
    fencings_ = 0;
    is_device_busy_ = true;
    notify("the link is cut until a device is called");
    for (const Node& node : nodes_)
      for_all_links(node.id, NodeId{3 - node.id.value}, [this](Network::Way way) { network_.cut(way, true); });
    if (!run_until(plan_.extra_time, [this] { return !is_device_busy_; })) return judge_.broken("no node is fenced");
    expect_takeover(plan_.lost_after());
    run_until(now_ + 3 * plan_.lost_after());
    if (fencings_ != 1) judge_.broken(fmt::format("one cut causes {} calls to fence a node", fencings_));
    primary_ = nullptr;
    for (Node& node : nodes_) start(node);
    rest();
  }

  void switch_late(Node& node, std::uint64_t call) {
    // A slow decision can use up the head start. Then the other node calls, too, before it hears the first one again.
    if (fencings_ == 1 && is_device_busy_ && now_ < healed_at_ + 2 * plan_.keepalive)
      return at(now_ + 2 * plan_.keepalive, [this, &node, call] {
        feed(node, AgentDone{call, {1, cib::OpStatus::done, ""}});
      });
    ++fencings_;
    healed_at_ = now_;
    network_.heal();
    const bool fails = dice_.chance(1, 3);
    at(now_ + some(fails ? 2 * plan_.keepalive : 1ms, 4s), [this, &node, call, fails] {
      Node& target = nodes_[node.id.value % 2];
      if (!fails && &target == primary_) primary_ = nullptr;
      if (!fails) crash(target, true);
      is_device_busy_ = false;
      feed(node, AgentDone{call, {fails ? 1 : 0, cib::OpStatus::done, ""}});
    });
  }

  // ---- the ways in which the service can end

  void check_end(const Node& node, const std::string& resource, const std::string& how) {
    if (&node == primary_ && (resource == "vip" || resource.starts_with("db")))
      judge_.broken(fmt::format("{} of {} on node {}, which no fault forces", how, resource, node.id.value));
  }
  void run_agent(Node& node, const executor::RunAgent& run) override {
    if (run.resource.empty() && run.action != "status") return switch_late(node, run.call);
    if (run.action == "stop" || run.action == "demote") check_end(node, run.resource, run.action);
    World::run_agent(node, run);
  }
  bool end_by_force(Node& node, const std::string& resource) override {
    check_end(node, resource, "teardown");
    return World::end_by_force(node, resource);
  }
  void crash(Node& node, bool power_off) override {
    if (power_off) check_end(node, "db", "reset");
    World::crash(node, power_off);
  }

  Node* primary_ = nullptr;  // must keep serving
  int fencings_ = 0;
  Time healed_at_{};
  bool is_device_busy_ = false;
};

}  // namespace

Report run_for_availability(const Plan& plan, Factory factory, std::function<void(const std::string&)> trace) {
  return AvailabilityWorld(plan, std::move(factory), std::move(trace)).check_availability();
}

}  // namespace systole::sim
