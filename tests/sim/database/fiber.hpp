// SPDX-License-Identifier: GPL-2.0-or-later
// A function with a stack of its own, which runs only between resume() and its next yield(). The controller is written
// as sequences of calls, so each simulated process needs one.
#pragma once

#include <ucontext.h>

#include <cstddef>
#include <functional>
#include <memory>

namespace systole::sim_database {

class Fiber {
 public:
  explicit Fiber(std::function<void()> work);
  /// Unwinds the stack of a function that has not returned. Must not be called by that function.
  ~Fiber();
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  void resume();
  /// For the function itself.
  void yield();
  bool has_ended() const { return ended_; }

 private:
  struct Killed {};
  static void enter();
  void leave();

  std::function<void()> work_;
  std::unique_ptr<std::byte[]> stack_;
  ucontext_t own_{}, caller_{};
  const void* caller_stack_ = nullptr;  // for the address sanitizer
  std::size_t caller_stack_bytes_ = 0;
  bool started_ = false, ended_ = false, killed_ = false;
};

}  // namespace systole::sim_database
