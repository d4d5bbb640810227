// SPDX-License-Identifier: GPL-2.0-or-later
// A process of the agent on a simulated node: an action, the helper or a job. A call takes time, in which the world
// moves on. During the storm, any call may be slow, fail, hang until its deadline, or be the last thing that the
// process does.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "tests/sim/database/fiber.hpp"
#include "tests/sim/database/world.hpp"

namespace systole::sim_database {

class Process : public std::enable_shared_from_this<Process> {
 public:
  /// `name` is that of the action or job, or "probe".
  Process(World& world, int n, std::string name) : world_(world), n_(n), name_(std::move(name)) {}
  virtual ~Process() = default;

  /// Runs `work` from the next moment on, and then calls `ended`.
  void begin(std::function<void()> work, std::function<void()> ended);
  /// Performs an action of the agent.
  virtual mysql::Reply act(const executor::RunAgent& run) = 0;
  /// A frozen process does not continue after its present call.
  void set_frozen(bool frozen);

  const std::string& name() const { return name_; }
  bool is_frozen() const { return frozen_; }
  bool is_in_a_call() const { return in_call_; }
  /// Whether its statement or its lock keeps clients from beginning further writes.
  virtual bool blocks_writers() const = 0;

  // For the code that runs in the process.
  enum class Port { server, manager, disk, host };
  template <class Effect>
  std::invoke_result_t<Effect> call(Port port, std::string_view name, Time deadline, Effect effect) const {
    const Harm harm = draw_harm(name);
    if (const auto error = reach(port, harm, deadline)) return *error;
    auto result = effect();
    if (const auto error = harm.is_late ? suffer(harm.kind, deadline) : std::nullopt) return *error;
    return result;
  }
  /// For effects that cannot fail by themselves.
  Result<void> perform(Port port, std::string_view name, Time deadline, const std::function<void()>& effect) const;
  /// Fails if the server ends, or if the deadline comes.
  Result<void> await(const std::function<bool()>& condition, Time deadline) const;
  void sleep(Duration span) const;
  /// Sends a request to the node's daemon, as a tool does. An exit code other than 0 is not an error.
  Result<wire::ipc::Reply> ask(wire::ipc::Request request, Time deadline) const;
  [[noreturn]] void die() const;
  Time now() const { return world_.now_; }
  Node& here() const { return world_.node(n_); }
  Server& database() const { return here().server; }

 protected:
  virtual void resume() { fiber_->resume(); }
  /// For the destructor of a derived class, to whose members the stack refers.
  void unwind() { fiber_.reset(); }
  Harm draw_harm(std::string_view effect) const;
  std::optional<Error> suffer(Harm::Kind harm, Time deadline) const;

  World& world_;
  const int n_;
  const std::string name_;
  mutable bool in_call_ = false;

 private:
  /// Returns the error with which the call ends instead of taking effect, if any.
  std::optional<Error> reach(Port port, Harm harm, Time deadline) const;
  /// Ends the present sleep after this time, unless something else does so before.
  void wake_after(Duration span) const;
  void wake();

  std::function<void()> ended_;
  bool frozen_ = false, due_ = false;
  std::uint64_t wakings_ = 0;
  mutable std::map<std::string_view, int> calls_;  // in a sweep: how often each was made
  std::unique_ptr<Fiber> fiber_;
};

}  // namespace systole::sim_database
