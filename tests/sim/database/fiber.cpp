// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/database/fiber.hpp"

#include <utility>

// These exist only in programs with the address sanitizer, which must know which stack is in use.
extern "C" {
[[gnu::weak]] void __sanitizer_start_switch_fiber(void** saved, const void* stack, std::size_t bytes);    // NOLINT
[[gnu::weak]] void __sanitizer_finish_switch_fiber(void* saved, const void** stack, std::size_t* bytes);  // NOLINT
}

namespace systole::sim_database {
namespace {

constexpr std::size_t stack_bytes = 256 << 10;

thread_local Fiber* starting = nullptr;

void start_switch(void** saved, const void* stack, std::size_t bytes) {
  if (__sanitizer_start_switch_fiber != nullptr) __sanitizer_start_switch_fiber(saved, stack, bytes);
}

void finish_switch(void* saved, const void** stack, std::size_t* bytes) {
  if (__sanitizer_finish_switch_fiber != nullptr) __sanitizer_finish_switch_fiber(saved, stack, bytes);
}

}  // namespace

Fiber::Fiber(std::function<void()> work)
    : work_(std::move(work)), stack_(std::make_unique_for_overwrite<std::byte[]>(stack_bytes)) {
  ::getcontext(&own_);
  own_.uc_stack = {.ss_sp = stack_.get(), .ss_flags = 0, .ss_size = stack_bytes};
  ::makecontext(&own_, enter, 0);
}

Fiber::~Fiber() {
  killed_ = true;
  if (started_ && !ended_) resume();
}

void Fiber::resume() {
  if (!std::exchange(started_, true)) starting = this;
  void* saved = nullptr;
  start_switch(&saved, stack_.get(), stack_bytes);
  ::swapcontext(&caller_, &own_);
  finish_switch(saved, nullptr, nullptr);
}

void Fiber::yield() {
  leave();
  if (killed_) throw Killed{};
}

void Fiber::leave() {
  void* saved = nullptr;
  start_switch(ended_ ? nullptr : &saved, caller_stack_, caller_stack_bytes_);
  ::swapcontext(&own_, &caller_);
  finish_switch(saved, &caller_stack_, &caller_stack_bytes_);
}

void Fiber::enter() {
  Fiber& self = *starting;
  finish_switch(nullptr, &self.caller_stack_, &self.caller_stack_bytes_);
  try {
    self.work_();
  } catch (const Killed&) {  // NOLINT(bugprone-empty-catch): the stack is unwound
  }
  self.ended_ = true;
  self.leave();
}

}  // namespace systole::sim_database
