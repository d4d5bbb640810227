// SPDX-License-Identifier: GPL-2.0-or-later
// The simulated nodes: how they start, crash, pause and continue.
#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/world.hpp"

namespace systole::sim {

namespace {

constexpr std::size_t inbox_max = 400;  // packets in the socket buffer of a paused process

}  // namespace

membership::Config World::config_of(const Node& node) const {
  return {.cluster = "sim",
          .self = node.id,
          .nodes = members_of(node.listed),
          .mode = plan_.mode,
          .keepalive = plan_.keepalive,
          .deadtime = plan_.deadtime,
          .initdead = plan_.initdead,
          .takeover_delay = plan_.takeover_delay,
          .lease = plan_.lease,
          .wait_for_all = plan_.wait_for_all};
}

void World::start(Node& node) {
  if (node.machine || !node.in_service || switching_off_) return;
  if (node.frozen != Frozen::no) return node.when_thawed.push_back([this, &node] { start(node); });
  ++node.life;
  // The clock continues when only the daemon restarts. After a power failure, it starts again.
  if (node.clock == Time{}) {
    node.clock = Time{some(1s, 1h)};
    node.drift_ppm = static_cast<int>(dice_.between(-9'000, 9'000));
  }
  const membership::Config config = config_of(node);
  node.list = node.listed;
  node.lost_after = config.deadtime + config.takeover_delay;
  notify(fmt::format("node {} starts; its disk knows term {} and document ({}, {})", node.id.value,
                     node.disk.vote.number, node.disk.document.stamp.term.number, node.disk.document.stamp.index));
  if (node.page <= local(node)) node.disk.attributes.clear();
  node.machine = factory_(config, dice_.next(), node.disk, Dice(dice_.next()), Now{local(node), 1'000'000'000});
  node.paused = node.was_ready = false;
  node.was_leading = {};
  node.started = node.check_again = now_;
  node.shell = {};
  if (whole_core()) connect(node);
  step(node, membership::Tick{});
}

std::vector<membership::Member> World::members_of(const std::set<NodeId>& list) const {
  std::vector<membership::Member> members;
  for (const NodeId id : list)
    members.push_back({id, fmt::format("node{}", id.value), plan_.links, id == plan_.witness});
  return members;
}

/// Writes that the disk has not confirmed may or may not be there afterwards, but in order: none without those before
/// it.
void World::crash(Node& node, bool power_off) {
  if (!power_off && node.frozen != Frozen::no) return;  // a frozen node runs no process that could kill the daemon
  if (power_off) lose_power(node);
  if (!node.machine) return;
  notify(fmt::format("node {}{}", node.id.value, power_off ? " loses power" : "'s daemon is killed"));
  std::size_t survive = dice_.below(node.stores.size() + 1);
  if (survive < node.stores.size()) count("crash that lost an unsynced write");
  if (survive > 0) count("crash that kept an unconfirmed write");
  for (; survive > 0; --survive) stored(node);
  node.stores.clear();
  // Agents are killed with their daemon. They may have completed their operation just before, unless they hang in the
  // kernel.
  for (const auto& [resource, agent] : std::exchange(node.under_way, {}))
    if (!power_off && !agent.in_kernel && dice_.chance(1, 2)) act(node, resource, agent);
  node.machine.reset();
  node.inbox.clear();
  node.paused = false;
  if (!power_off) daemon_is_gone(node);
  ++node.life;
}

void World::lose_power(Node& node) {
  node.active.clear();
  node.started_as.clear();
  node.when_thawed.clear();
  node.frozen = Frozen::no;
  node.clock = {};
  ++node.power;
  node.guardian.machine.reset();
  node.page = node.spawn_at = node.resets_at = node.stuck_until = {};
  node.remembered.clear();
  node.disk.attributes.clear();
}

/// Loses the vote, the document or both, unless that would destroy the last copy of something.
void World::lose_disk(Node& node) {
  crash(node, true);
  at(now_ + some(1ms, plan_.deadtime * 2), [this, &node] { start(node); });
  const Stamp own = node.disk.document.stamp;
  for (const Node& other : nodes_) {
    const Stamp theirs = other.disk.document.stamp;
    if (&other != &node && membership::is_blank_store(other.disk.vote, theirs)) return;
    if (plan_.mode != membership::Mode::majority && theirs < own) return;
  }
  const std::uint64_t kind = dice_.below(4);
  const char* const what = kind == 0 ? "lost: the vote" : kind == 1 ? "lost: the document" : "lost: the disk";
  notify(fmt::format("node {} has {}", node.id.value, what));
  count(what);
  if (kind != 1) node.disk.vote = {};
  if (kind != 0) node.disk.document = {};
  node.lost_document = std::max(node.lost_document, own);
  judge_.disk_lost(node.id);
}

/// Re-execs the daemon: nothing else on the node changes.
void World::replace_process(Node& node) {
  count("re-exec");
  if (!node.under_way.empty()) judge_.broken(fmt::format("node {} re-execs while an agent runs", node.id.value));
  at(now_, [this, &node, life = node.life] {
    if (node.life != life) return;
    crash(node, false);
    at(now_ + some(5ms, 60ms), [this, &node] { start(node); });
  });
}

/// A daemon that exits normally leaves no active resources, except those in may_stay(). It is started again some time
/// later.
void World::left(Node& node, const Left& left) {
  notify(fmt::format("node {}'s daemon ends: {}", node.id.value, left.reason));
  count("left: " + left.reason);
  if (node.id == going_) node.in_service = false;
  for (const auto& [resource, state] : node.active)
    if (state != 0 && !may_stay(node, resource) && !(is_lasting(resource) && node.machine->is_unaware_of(resource)))
      judge_.broken(fmt::format("node {} left in order and {} is still active there", node.id.value, resource));
  if (!node.shell.talk.has_active()) say(node, node.shell.talk.done());
  at(now_, [this, &node, life = node.life] {
    if (node.life != life) return;
    crash(node, false);
    at(now_ + some(1ms, plan_.deadtime * 2), [this, &node] { start(node); });
  });
}

void World::pause(Node& node, Duration how_long) {
  if (!node.machine || node.paused) return;
  notify(fmt::format("node {} is stopped (SIGSTOP) for {:.3f} s", node.id.value,
                     std::chrono::duration<double>(how_long).count()));
  node.paused = true;
  node.paused_at = now_;
  at(now_ + how_long, [this, &node, life = node.life] {
    if (node.life == life && node.paused) resume(node);
  });
}

void World::resume(Node& node) {
  notify(fmt::format("node {} runs again, {} inputs wait", node.id.value, node.inbox.size()));
  node.paused = false;
  // In mode none, no other node grants the lease. A node that received nothing for so long obeys orders that its peer
  // gave before the peer took over.
  if (plan_.mode == membership::Mode::none && now_ > node.paused_at + plan_.deadtime)
    last_trouble_ = std::max(last_trouble_, now_);
  for (auto& [peer, when] : node.heard) when = now_;  // the waiting packets are processed now
  const auto inbox = std::exchange(node.inbox, {});
  const std::uint64_t life = node.life;
  // A real event loop may handle the timer before or after the sockets.
  if (dice_.chance(1, 2)) step(node, membership::Tick{});
  for (const auto& what : inbox)
    if (node.life == life) what();
}

void World::feed(Node& node, const Input& input) {
  if (!node.machine) return;
  if (!node.paused) return step(node, input);
  const bool packet = std::holds_alternative<membership::PacketIn>(input);
  if (!packet || node.inbox.size() < inbox_max) node.inbox.push_back([this, &node, input] { step(node, input); });
}

/// Runs an action of the current daemon now, or once the daemon is no longer paused.
void World::daemon_of(Node& node, std::function<void()> what) {
  if (!node.machine) return;
  if (node.paused)
    node.inbox.push_back(std::move(what));
  else
    what();
}

}  // namespace systole::sim
