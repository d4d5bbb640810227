// SPDX-License-Identifier: GPL-2.0-or-later
// The guardians of the simulated nodes: what guardian/process does around the real state machine, the watchdogs
// that it feeds, and frozen nodes. A guardian survives its daemon, and the next guardian knows what the previous one
// held.
#include <fmt/format.h>

#include "common/base/overloaded.hpp"
#include "tests/sim/world.hpp"

namespace systole::sim {

/// Runs an action of one of this node's processes now, or once the node is no longer frozen.
void World::process_of(Node& node, std::function<void()> what) {
  if (node.frozen != Frozen::no)
    node.when_thawed.push_back(std::move(what));
  else
    what();
}

// ---- start and end

void World::begin_guardian(Node& node) {
  node.guardian.machine.emplace(guardian::Settings{.watchdog_fences = plan_.watchdog_fencing});
  node.guardian.crmd = 0;
  node.guardian.armed = false;
  ++node.guardian.life;
  check_page(node);
  guardian_takes(node, guardian::Remembered{node.remembered});
  node.guarded_from = now_ + guard + 2 * teardown;
  guardian_turns(node);
}

/// However the guardian ended, the connected daemon notices it at once.
void World::end_guardian(Node& node) {
  node.guardian.machine.reset();
  at(now_ + 50us, [this, &node, life = node.life, which = node.guardian.life] {
    if (node.life == life) daemon_of(node, [this, &node, which] { guardian_is_lost(node, which); });
  });
}

void World::kill_guardian(Node& node) {
  if (!node.guardian.machine || node.frozen != Frozen::no) return;
  notify(fmt::format("node {}'s guardian is killed", node.id.value));
  count("guardian killed");
  if (node.guardian.machine->is_tearing_down()) count("guardian killed during a teardown");
  end_guardian(node);
}

void World::daemon_is_gone(Node& node) {
  at(now_ + 50us, [this, &node, gone = node.life, which = node.guardian.life] {
    process_of(node, [this, &node, gone, which] {
      if (!node.guardian.machine || node.guardian.life != which || node.guardian.crmd != gone) return;
      node.guardian.crmd = 0;
      check_page(node);
      guardian_takes(node, guardian::CrmdGone{});
      guardian_turns(node);
    });
  });
}

// ---- main loop

void World::check_page(Node& node) {
  if (!node.guardian.machine || node.page == Time{}) return;
  const auto known = node.guardian.machine->until();
  if (!known || *known < node.page) guardian_takes(node, guardian::LeaseUntil{node.page});
}

/// The timer fires up to `guard` late.
void World::guardian_turns(Node& node) {
  if (!node.guardian.machine) return;
  check_page(node);
  guardian_takes(node, guardian::Tick{});
  if (!node.guardian.machine) return;
  if (plan_.watchdog != WatchdogKind::none && !node.guardian.armed && !node.guardian.machine->is_tearing_down()) {
    node.guardian.armed = true;
    feed_watchdog(node);
    guardian_takes(node, guardian::Armed{plan_.watchdog_timeout});
  }
  const Time due = world(node, node.guardian.machine->wake_at(local(node)));
  at(std::max(now_, due) + some(1us, guard),
     [this, &node, power = node.power, which = node.guardian.life, sleep = ++node.guardian.sleeps] {
       if (node.power != power || node.guardian.life != which || node.guardian.sleeps != sleep) return;
       process_of(node, [this, &node, which, sleep] {
         if (node.guardian.life == which && node.guardian.sleeps == sleep) guardian_turns(node);
       });
     });
}

void World::guardian_takes(Node& node, const guardian::Event& event) {
  if (!node.guardian.machine) return;
  auto effects = node.guardian.machine->step(local(node), event);
  for (guardian::Effect& effect : effects) guardian_does(node, effect);
}

void World::guardian_hears(Node& node, std::uint64_t from, const guardian::FromCrmd& message) {
  check_page(node);
  const bool greets = std::holds_alternative<guardian::Hello>(message);
  if (greets && node.guardian.crmd != 0) guardian_takes(node, guardian::CrmdGone{});
  if (!greets && node.guardian.crmd != from) return;
  std::visit(Overloaded{
                 [&](const guardian::Hello&) {
                   guardian_takes(node, guardian::CrmdHere{});
                   node.guardian.crmd = from;
                   guardian_says(node, guardian::state_of(*node.guardian.machine, 1, "simulated"));
                 },
                 [&](const guardian::GuardList& list) {
                   guardian_takes(node, guardian::Guard{list.active, list.number});
                 },
                 [&](const guardian::HeardNews&) { guardian_takes(node, guardian::Heard{}); },
                 [&](const guardian::CrmdDone&) { guardian_takes(node, guardian::Done{}); },
             },
             message);
  guardian_turns(node);
}

void World::guardian_does(Node& node, guardian::Effect& effect) {
  const bool has_crmd = node.guardian.crmd != 0;
  std::visit(Overloaded{
                 [&](guardian::RunTeardown& run) {
                   count("teardown");
                   at(now_ + some({}, teardown),
                      [this, &node, which = node.guardian.life, power = node.power, active = std::move(run.active)] {
                        if (node.power != power) return;
                        process_of(node, [this, &node, which, active] {
                          if (node.guardian.machine && node.guardian.life == which) teardown_ran(node, active);
                        });
                      });
                 },
                 [&](const guardian::Accept& accept) {
                   if (has_crmd) guardian_says(node, guardian::Ack{accept.number});
                 },
                 [&](guardian::Remember& remember) { node.remembered = std::move(remember.active); },
                 [&](const guardian::FeedWatchdog&) { feed_watchdog(node); },
                 [&](const guardian::StopFeeding&) { count("the guardian stops feeding the watchdog"); },
                 [&](const guardian::Notify& news) {
                   if (has_crmd) guardian_says(node, guardian::TeardownNews{news.news});
                 },
                 [&](const guardian::Note& note) {
                   if (tracing()) notify(fmt::format("node {}'s guardian: {}", node.id.value, note.text));
                 },
                 [&](const guardian::Exit&) {
                   node.page = node.resets_at = {};
                   end_guardian(node);
                 },
             },
             effect);
}

// ---- teardown

void World::teardown_ran(Node& node, const std::vector<guardian::ActiveResource>& active) {
  std::string left;
  for (const guardian::ActiveResource& resource : active)
    if (!end_by_force(node, resource.resource.substr(0, resource.resource.find(':')))) left = resource.resource;
  check_page(node);
  guardian_takes(node, guardian::TeardownRan{left.empty(), left});
  guardian_turns(node);
}

/// Returns false if a part of the resource hangs in the kernel.
bool World::end_by_force(Node& node, const std::string& resource) {
  bool gone = true;
  if (const auto agent = node.under_way.find(resource); agent != node.under_way.end()) {
    gone = !agent->second.in_kernel;
    if (gone) end_agent(node, resource, Agent(agent->second), false, {});
  }
  int& state = node.active[resource];
  if (is_lasting(resource)) {
    if (state != 0) count("a resource outlasted a teardown");
    return gone;
  }
  if (state != 0 && now_ < node.stuck_until) {
    count("the teardown left something");
    return false;
  }
  if (state != 0) notify(fmt::format("node {}'s guardian drops {}", node.id.value, resource));
  state = 0;
  return gone;
}

// ---- the watchdog

void World::feed_watchdog(Node& node) {
  if (plan_.watchdog == WatchdogKind::none) return;
  node.resets_at = local(node) + plan_.watchdog_timeout;
  watch(node);
}

void World::watch(Node& node) {
  at(world(node, node.resets_at) + 1us, [this, &node, power = node.power] {
    if (node.power != power || node.resets_at == Time{} || local(node) < node.resets_at) return;
    if (plan_.watchdog == WatchdogKind::soft && node.frozen == Frozen::machine) return;
    notify(fmt::format("node {}'s watchdog resets it", node.id.value));
    count("watchdog fired");
    crash(node, true);
    at(now_ + some(1ms, plan_.deadtime * 6), [this, &node] { start(node); });
  });
}

// ---- frozen nodes

/// Freezes all processes of the node including the guardian, or the whole machine, like a suspended virtual machine.
void World::freeze(Node& node, Duration how_long, Frozen how) {
  if (node.frozen != Frozen::no || !node.machine || node.paused) return;
  pause(node, how_long);
  notify(fmt::format("node {} is frozen, {}", node.id.value,
                     how == Frozen::machine ? "the whole machine" : "all its processes"));
  node.frozen = how;
  node.frozen_at = now_;
  at(now_ + how_long, [this, &node, power = node.power] {
    if (node.power == power) thaw(node);
  });
}

void World::thaw(Node& node) {
  if (node.frozen == Frozen::no) return;
  if (plan_.watchdog == WatchdogKind::soft && node.frozen == Frozen::machine && node.resets_at != Time{}) {
    node.resets_at += now_ - node.frozen_at;
    watch(node);
  }
  if (plan_.watchdog == WatchdogKind::none || node.frozen == Frozen::machine)
    node.excused = now_ + guard + 2 * teardown;
  // What hangs in the kernel ends when the watchdog resets the machine. A soft one was frozen, too.
  if (plan_.watchdog == WatchdogKind::soft && node.frozen == Frozen::machine && now_ < node.stuck_until)
    node.excused = std::max(node.excused, world(node, node.resets_at));
  node.frozen = Frozen::no;
  last_trouble_ = std::max(last_trouble_, now_);  // without votes, two nodes may both lead until they meet
  const std::uint64_t power = node.power;
  for (const auto& what : std::exchange(node.when_thawed, {}))
    if (node.power == power) what();
}

/// Mode ping: each node pings the ping target and the address of the other node's vip.
void World::ping(Node& node) {
  at(now_ + plan_.keepalive, [this, &node] { ping(node); });
  if (!node.machine || node.paused || node.frozen != Frozen::no || node.target_cut) return;
  const Time sent = local(node);
  const Node& other = nodes_[node.id.value == 1 ? 1 : 0];
  const auto vip = other.active.find("vip");
  const bool peer_answers = !other.target_cut && vip != other.active.end() && vip->second != 0;
  at(now_ + some(100us, 2ms), [this, &node, sent, peer_answers, life = node.life] {
    if (node.life != life) return;
    feed(node, membership::PingAnswered{sent, false});
    if (peer_answers) feed(node, membership::PingAnswered{sent, true});
  });
}

}  // namespace systole::sim
