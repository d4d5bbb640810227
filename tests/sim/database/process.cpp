// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/database/process.hpp"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "agents/mysql/controller/supervisor.hpp"

namespace systole::sim_database {
namespace {

constexpr Duration longest_hang = 8s;  // of a call without a near deadline

mysql::SyncRules rules_for(const Plan& plan, const std::string& self) {
  return {.self = self,
          .durability = plan.durability,
          .ack_timeout = plan.ack_timeout,
          .back_off_last = 8s,
          .instances = static_cast<unsigned>(plan.nodes)};
}

}  // namespace

Process::Process(World& world, int n, std::string name)
    : world_(world), n_(n), name_(std::move(name)), ports_{*this, *this, *this,
                                                           *this, *this, rules_for(world.plan_, world.node(n).name)} {}

void Process::begin(std::function<void()> work, std::function<void()> ended) {
  ended_ = std::move(ended);
  fiber_ = std::make_unique<Fiber>(std::move(work));
  wake_after(world_.ms(1, 20));
}

void Process::wake() {
  due_ = frozen_;
  if (frozen_) return;
  wakings_ += 1;
  fiber_->resume();
  if (fiber_->has_ended()) ended_();
}

void Process::set_frozen(bool frozen) {
  frozen_ = frozen;
  if (const auto alive = shared_from_this(); due_) wake();
}

void Process::wake_after(Duration span) const {
  world_.after(span, [weak = weak_from_this(), wakings = wakings_] {
    if (const auto process = weak.lock(); process && process->wakings_ == wakings)
      std::const_pointer_cast<Process>(process)->wake();
  });
}

void Process::sleep(Duration span) const {
  wake_after(span);
  fiber_->yield();
}

void Process::die() const {
  world_.after({}, [&world = world_, n = n_, weak = weak_from_this()] {
    if (!weak.expired()) world.kill_process(n, weak.lock().get());
  });
  for (;;) fiber_->yield();
}

bool Process::pause(Duration span, Time deadline) {
  const Time until = std::min(time() + span, deadline);
  if (until > time()) sleep(until - time());
  return until < deadline;
}

std::optional<Error> Process::reach(Port port, std::string_view effect, Time deadline) const {
  Dice& dice = world_.dice_;
  Fate fate = Fate::none;
  if (world_.storming_) {
    if (dice.chance(1, name_ == "helper" ? 400 : 80)) fate = static_cast<Fate>(dice.between(1, 3));
    world_.report_.effects[fmt::format("{}: {}", name_, effect)].at(static_cast<std::size_t>(fate)) += 1;
  }
  if (fate != Fate::none) {
    constexpr std::array words{"", "fails", "hangs", "is cut off"};
    world_.say(fmt::format("{}: {}: {} {}", here().name, name_, effect, words.at(static_cast<std::size_t>(fate))));
  }
  fate_after_ = fate != Fate::none && dice.chance(1, 2) ? fate : Fate::none;
  in_call_ = true;
  if (port == Port::manager) sleep(dice.chance(1, 30) ? world_.ms(30, 600) : world_.ms(1, 10));
  if (port == Port::server || port == Port::host) sleep(dice.chance(1, 20) ? world_.ms(1, 100) : world_.us(50, 3000));
  in_call_ = false;
  if (fate != fate_after_) {
    fate_after_ = fate;
    return leave(deadline);
  }
  if (port != Port::server) return std::nullopt;
  const auto answered = await([] { return true; }, deadline);
  return answered ? std::nullopt : std::optional(answered.error());
}

std::optional<Error> Process::leave(Time deadline) const {
  const Fate fate = std::exchange(fate_after_, Fate::none);
  if (fate == Fate::none) return std::nullopt;
  if (fate == Fate::cut_off) die();
  if (fate == Fate::fails) return Error{Errc::not_connected, "the call has failed"};
  sleep(std::min(ports_.left_until(deadline), longest_hang));
  return Error{Errc::timeout, "no answer"};
}

Result<void> Process::perform(Port port, std::string_view name, Time deadline,
                              const std::function<void()>& effect) const {
  return call(port, name, deadline, [&] {
    effect();
    return Result<void>();
  });
}

Result<void> Process::await(const std::function<bool()>& condition, Time deadline) const {
  for (const std::uint64_t life = database().life;; sleep(10ms)) {
    if (!database().alive || database().life != life) return Error{Errc::not_connected, "the server is not running"};
    if (!database().frozen && condition()) return {};
    if (time() >= deadline) return Error{Errc::timeout, "the server does not answer"};
  }
}

void Process::supervise() {
  const std::uint64_t life = database().life;
  mysql::Supervisor supervisor(ports_, database().identity, here().own);
  for (;; sleep(100ms)) {
    const bool alive = database().alive && database().life == life;
    if (world_.has_outsider(n_)) world_.outsider_.checks += 1;
    mysql::SeenServer seen =
        alive ? sample(ports_.within(ports_.rules.ack_timeout)) : mysql::SeenServer{.alive = false};
    if (!seen.writable) seen.why_incomplete = database().why_incomplete;
    supervisor.step(seen);
    supervisor.publish_score(seen.why_incomplete, false);
    if (supervisor.sync().state() == mysql::SyncState::stalled) world_.count("samples: stalled");
  }
}

}  // namespace systole::sim_database
