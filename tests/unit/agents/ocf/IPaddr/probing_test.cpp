// SPDX-License-Identifier: GPL-2.0-or-later
// The check before an address is added, with forgers, and with several machines that want the same address.
#include "agents/ocf/IPaddr/resident.hpp"

#include <gtest/gtest.h>

#include <algorithm>

#include "common/base/dice.hpp"

namespace systole::agents::ipaddr {
namespace {

constexpr Mac own{2, 0, 0, 0, 0, 5}, lower{2, 0, 0, 0, 0, 4}, higher{2, 0, 0, 0, 0, 6};
constexpr Time first_time{100s};

/// A check of which every probe is met by these frames, 1 ms later.
struct Checked {
  std::optional<Mac> owner;
  Duration took{};
};
Checked check(const std::vector<Claim>& after_each_probe) {
  CheckBeforeStart check(own, first_time);
  Time now = first_time;
  while (true) {
    const bool probed = check.step(now, {}).probe;
    if (check.done()) return {check.owner(), now - first_time};
    if (probed) {
      for (const Claim& claim : after_each_probe) check.step(now + 1ms, claim);
    }
    now = check.wake_at();
  }
}

TEST(CheckBeforeStart, takes_250_ms_if_no_other_machine_answers) {
  const Checked alone = check({});
  EXPECT_EQ(alone.owner, std::nullopt);
  EXPECT_EQ(alone.took, 250ms);
}

TEST(CheckBeforeStart, finds_a_machine_that_answers) {
  EXPECT_EQ(check({Claim{higher, false, true}}).owner, higher);
}

TEST(CheckBeforeStart, ignores_probes_and_claims_without_answers) {
  for (const Mac& forged : {lower, higher}) {
    const Checked forging = check({Claim{forged, true}, Claim{forged, false}});
    EXPECT_EQ(forging.owner, std::nullopt);
    EXPECT_EQ(forging.took, 750ms);
  }
}

TEST(CheckBeforeStart, is_not_convinced_by_a_burst_of_forged_answers) {
  CheckBeforeStart check(own, first_time);
  check.step(first_time, {});
  for (int i = 0; i < 100; ++i) check.step(first_time + 1ms, Claim{higher, false, true});
  EXPECT_FALSE(check.done());
  EXPECT_EQ(check.owner(), std::nullopt);
}

TEST(CheckBeforeStart, answers_machines_with_a_higher_hardware_address) {
  CheckBeforeStart check(own, first_time);
  EXPECT_EQ(check.step(first_time, Claim{higher, true}).answer, higher);
  EXPECT_EQ(check.step(first_time, Claim{lower, true}).answer, std::nullopt);
  EXPECT_EQ(check.step(first_time, Claim{higher, false}).answer, std::nullopt);
}

/// Machines on one link that want the same address; a frame takes 1 ms to the others.
class Link {
 public:
  /// `starts`: when each machine starts its check. `adding`: the time from the end of the check until its kernel
  /// answers.
  Link(const std::vector<Duration>& starts, Duration adding) : adding_(adding) {
    for (const Duration start : starts)
      machines_.push_back({.mac = mac(machines_.size()), .start = first_time + start});
  }
  /// Returns how many machines have taken the address in the end.
  std::ptrdiff_t owners() {
    for (Time now = first_time; now < first_time + 3s; now += 1ms) {
      const std::vector<Sent> arrived = std::exchange(sent_, {});
      for (Machine& machine : machines_) live(machine, now, arrived);
    }
    return std::ranges::count_if(machines_, [](const Machine& one) { return one.has_it_at != never; });
  }

 private:
  struct Machine {
    Mac mac;
    Time start;
    std::optional<CheckBeforeStart> check = {};
    Time has_it_at = never;
  };
  struct Sent {
    Claim claim;
    std::optional<Mac> to;  // nullopt: everyone
  };

  static Mac mac(std::size_t number) { return {2, 0, 0, 0, 0, static_cast<std::uint8_t>(number)}; }

  void live(Machine& machine, Time now, const std::vector<Sent>& arrived) {
    if (now < machine.start) return;
    if (!machine.check) machine.check.emplace(machine.mac, now);
    if (now == machine.has_it_at) sent_.push_back({{machine.mac}, {}});
    for (const Sent& frame : arrived) {
      if (frame.claim.by == machine.mac || frame.to.value_or(machine.mac) != machine.mac) continue;
      if (now >= machine.has_it_at && frame.claim.asks) answer(machine, frame.claim.by);
      step(machine, now, frame.claim);
    }
    step(machine, now, {});
  }

  void step(Machine& machine, Time now, const std::optional<Claim>& heard) {
    if (machine.check->done()) return;
    const auto effects = machine.check->step(now, heard);
    if (effects.answer) answer(machine, *effects.answer);
    if (effects.probe) sent_.push_back({{machine.mac, true}, {}});
    if (machine.check->done() && !machine.check->owner()) machine.has_it_at = now + adding_;
  }

  void answer(const Machine& machine, const Mac& to) { sent_.push_back({{machine.mac, false, true}, to}); }

  std::vector<Machine> machines_;
  std::vector<Sent> sent_;
  Duration adding_;
};

TEST(CheckBeforeStart, lets_one_of_two_machines_take_the_address) {
  for (const Duration adding : {1ms, 60ms, 200ms}) {
    for (Duration later{}; later < 1s; later += 7ms) {
      EXPECT_EQ(Link({0ms, later}, adding).owners(), 1) << to_ms(later) << ", " << to_ms(adding);
      EXPECT_EQ(Link({later, 0ms}, adding).owners(), 1) << to_ms(later) << ", " << to_ms(adding);
    }
  }
}

TEST(CheckBeforeStart, lets_one_of_three_machines_take_the_address) {
  Dice dice(5227);
  for (int round = 0; round < 300; ++round) {
    std::vector<Duration> starts;
    for (int i = 0; i < 3; ++i) starts.push_back(std::chrono::milliseconds(dice.below(600)));
    EXPECT_EQ(Link(starts, 20ms).owners(), 1)
        << to_ms(starts[0]) << ", " << to_ms(starts[1]) << ", " << to_ms(starts[2]);
  }
}

}  // namespace
}  // namespace systole::agents::ipaddr
