// SPDX-License-Identifier: GPL-2.0-or-later
// Conversation is crmd's side of the exchange with the guardian: which messages to send when, and whether agents must
// wait for an answer. It is pure; crmd/io/guardian_client has the socket, the process and the clock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "guardian/core/protocol.hpp"

namespace systole::guardian {

/// Functions that return messages return what must be sent now, in this order.
class Conversation {
 public:
  std::vector<FromCrmd> connected() const { return {Hello{}}; }
  void lost() { ready_ = false; }

  /// Sets the list of all active resources. Without a guardian, it is sent as soon as there is one.
  std::vector<FromCrmd> guard(std::vector<ActiveResource> active);
  /// Tells the guardian that crmd exits normally and that no resource is active.
  std::vector<FromCrmd> done();

  /// Takes the answer to Hello. Returns true for this crmd's first guardian, whose resources must be adopted.
  bool meet(const State& state);
  std::vector<FromCrmd> follow_up(const State& state);
  void accepted(const Ack& ack) { accepted_ = ack.number; }

  /// Reports whether agents may run: the guardian has accepted the newest list, so that it can stop what they start. It
  /// must also have answered once: a probe would miss what an earlier crmd left but is no longer configured.
  bool all_accepted() const { return met_ && accepted_ >= number_; }
  bool ready() const { return ready_; }
  bool has_active() const { return active_ && !active_->empty(); }
  /// Returns the number of the newest list; 0 if there was none.
  std::uint64_t number() const { return number_; }

 private:
  std::optional<std::vector<ActiveResource>> active_;
  std::uint64_t number_ = 0, accepted_ = 0, told_at_meeting_ = 0;
  bool ready_ = false, met_ = false;
};

/// Returns the guardian's answer to Hello.
State state_of(const Guardian& guardian, pid_t pid, std::string watchdog);

}  // namespace systole::guardian
