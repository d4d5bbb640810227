// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/database/process.hpp"

#include <fmt/format.h>

#include <utility>

namespace systole::sim_database {
namespace {

constexpr Duration longest_hang = 8s;  // of a call without a near deadline

}  // namespace

void Process::begin(std::function<void()> work, std::function<void()> ended) {
  ended_ = std::move(ended);
  fiber_ = std::make_unique<Fiber>(std::move(work));
  wake_after(world_.ms(1, 20));
}

void Process::wake() {
  due_ = frozen_;
  if (frozen_) return;
  wakings_ += 1;
  resume();
  if (fiber_->has_ended()) ended_();
}

void Process::set_frozen(bool frozen) {
  frozen_ = frozen;
  if (const auto alive = shared_from_this(); due_) wake();
}

void Process::wake_after(Duration span) const {
  world_.cluster_.on_machine(n_, span, [weak = weak_from_this(), wakings = wakings_] {
    if (const auto process = weak.lock(); process && process->wakings_ == wakings)
      std::const_pointer_cast<Process>(process)->wake();
  });
}

void Process::sleep(Duration span) const {
  if (!fiber_) return world_.run_for(span);
  wake_after(span);
  fiber_->yield();
}

void Process::die() const {
  world_.after({}, [&world = world_, n = n_, weak = weak_from_this()] {
    if (!weak.expired()) world.kill_process(n, weak.lock().get());
  });
  for (;;) fiber_->yield();
}

Harm Process::draw_harm(std::string_view effect) const {
  Dice& dice = world_.dice_;
  Harm harm;
  if (!world_.storming_ || world_.is_aiming_) return harm;
  if (const Plan& plan = world_.plan_; plan.is_sweep) {
    // An operation makes some calls at several places. Later repetitions are those of loops.
    const int number = name_ == "helper" ? 1 : std::min(++calls_[effect], 4);
    const auto [call, is_new] = world_.report_.calls.insert(fmt::format("{}: {} {}", name_, effect, number));
    if (!is_new || *call != plan.call) return harm;
    harm = plan.harm;
    world_.storm_end_ = std::min(world_.storm_end_, now() + 10s);
  } else if (dice.chance(1, effect == "sample" || effect == "repairs" || effect == "open a file" ? 2000
                            : effect == "poll" || effect == "fsync"                              ? 600
                            : name_ == "helper"                                                  ? 300
                            : name_ == "monitor"                                                 ? 300
                                                                                                 : 80)) {
    harm = {static_cast<Harm::Kind>(dice.between(1, 4)), dice.chance(1, 2)};
  }
  if (harm.kind != Harm::Kind::none) world_.say(fmt::format("{}: {}: {} {}", here().name, name_, effect, harm.text()));
  return harm;
}

std::optional<Error> Process::reach(Port port, Harm harm, Time deadline) const {
  Dice& dice = world_.dice_;
  in_call_ = true;
  if (port == Port::manager) sleep(dice.chance(1, 30) ? world_.ms(30, 600) : world_.ms(1, 10));
  if (port == Port::server || port == Port::host) sleep(dice.chance(1, 20) ? world_.ms(1, 100) : world_.us(50, 3000));
  in_call_ = false;
  if (auto error = harm.is_late ? std::nullopt : suffer(harm.kind, deadline)) return error;
  if (port != Port::server) return std::nullopt;
  const auto answered = await([] { return true; }, deadline);
  return answered ? std::nullopt : std::optional(answered.error());
}

std::optional<Error> Process::suffer(Harm::Kind harm, Time deadline) const {
  using enum Harm::Kind;
  if (harm == none) return std::nullopt;
  const Duration most = std::clamp<Duration>(deadline - now(), 0s, longest_hang);
  const Duration delay = harm == hangs ? most : harm == is_slow ? world_.ms(0, to_ms(most)) : 0s;
  here().harm_ends = std::max(here().harm_ends, now() + delay);
  if (harm == is_cut_off) die();
  if (harm == fails) return Error{Errc::not_connected, "the call has failed"};
  sleep(delay);
  return harm == hangs ? std::optional(Error{Errc::timeout, "no answer"}) : std::nullopt;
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
    if (now() >= deadline) return Error{Errc::timeout, "the server does not answer"};
  }
}

/// The daemon does not run on this process's stack, which is small, and which it may destroy.
Result<wire::ipc::Reply> Process::ask(wire::ipc::Request request, Time deadline) const {
  if (now() >= deadline) return Error{Errc::timeout, "no time is left"};
  const auto answer = std::make_shared<std::optional<Result<wire::ipc::Reply>>>();
  Cluster::Answer deliver = [answer, weak = weak_from_this(), wakings = wakings_](Result<wire::ipc::Reply> reply) {
    *answer = std::move(reply);
    if (const auto process = weak.lock(); process && process->wakings_ == wakings) process->wake_after({});
  };
  world_.after(
      {}, [&cluster = world_.cluster_, n = n_, request = std::move(request), deliver = std::move(deliver)]() mutable {
        cluster.ask(n, std::move(request), std::move(deliver));
      });
  in_call_ = true;
  sleep(std::min<Duration>(deadline - now(), 60s));
  in_call_ = false;
  return *answer ? std::move(**answer) : Error{Errc::timeout, "the daemon does not answer"};
}

}  // namespace systole::sim_database
