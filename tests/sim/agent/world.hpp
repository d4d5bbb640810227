// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster of tests/sim/database, with the whole shipped agent: its actions, its helper and its jobs run as they
// are, down to single SQL statements, files and calls of other programs. The linker replaces what lies below (ADR 71).
#pragma once

#include <sys/types.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agents/kit/agent.hpp"
#include "tests/sim/agent/machine.hpp"
#include "tests/sim/database/process.hpp"

namespace systole::sim_database {

class AgentProcess;

class AgentWorld final : public World {
 public:
  AgentWorld(Plan plan, std::function<void(const std::string&)> trace);
  ~AgentWorld() override;

  // The replaced functions act on the world.
  using World::account_on, World::accounts_, World::admits, World::after, World::append, World::apply_some,
      World::become_writable, World::check_successors, World::clients_of, World::cluster_, World::commit_up_to,
      World::conns_, World::count, World::dice_, World::end_server, World::fail, World::forget_replication,
      World::has_outsider, World::index_of, World::is_aiming_, World::is_traced_, World::kill_server, World::launch,
      World::ms, World::node, World::outsider_, World::parameters_, World::plan_, World::replicates, World::rows_,
      World::say, World::set_source, World::start_replication, World::stop_receiver, World::storming_;

  Machine& machine(int n) { return machines_.at(static_cast<std::size_t>(n)); }
  const std::string& folder() const { return folder_; }
  /// Returns whether a rare fault happens now, which it does only in the storm.
  bool has_bad_luck(std::uint64_t one_in) { return storming_ && !is_aiming_ && dice_.chance(1, one_in); }

  /// Starts a background process. A node must not have two of the same job.
  AgentProcess& start_job(int n, const std::string& name, std::function<void()> work);
  /// nullptr: it has ended.
  bool runs(int n, std::string_view job) const;
  AgentProcess* find(pid_t pid) const;
  void kill_process(int n, const Process* process) override;

 private:
  friend class AgentProcess;

  std::shared_ptr<Process> make_process(int n, std::string name) override;
  void start_helper(int n) override { kill_helper(n); }  // the next monitor starts it
  void tear_down(int n) override;
  void lose_power(int n) override;
  void strike() override;
  std::string why_unsettled() override;
  void strike_job(int n);
  void change_setting(int n);

  std::string folder_;  // has the files of all machines
  std::vector<Machine> machines_;
  std::map<pid_t, AgentProcess*> processes_;
  std::map<pid_t, std::shared_ptr<AgentProcess>> jobs_;  // apart from those that their Node has
  pid_t last_pid_ = 5'000'000;                           // no real process has such a number
};

class AgentProcess final : public Process {
 public:
  AgentProcess(AgentWorld& world, int n, std::string name);
  ~AgentProcess() override;

  mysql::Reply act(const executor::RunAgent& run) override;
  bool blocks_writers() const override;

  AgentWorld& world() const { return static_cast<AgentWorld&>(world_); }
  Machine& machine() const { return world().machine(n_); }
  int node() const { return n_; }
  pid_t pid() const { return pid_; }
  /// Sends the call's log to the trace.
  void open_log(agents::Call& call) const;
  /// Kills the process after this time, unless this is called again; zero: never.
  void set_alarm(Duration span);

  // Of a Worker.
  std::optional<std::string> question, answer;

 private:
  void resume() override;
  mysql::Reply run_action(const Environment& env, const std::string& action) const;

  const pid_t pid_;
  Time alarm_ = never;
};

/// The process whose code is running; nullptr: the simulator's own, for which the C library works as usual.
inline AgentProcess* current = nullptr;

/// Sets `current` for as long as it exists.
class RunningAs {
 public:
  explicit RunningAs(AgentProcess* process) : before_(std::exchange(current, process)) {}
  ~RunningAs() { current = before_; }
  RunningAs(const RunningAs&) = delete;
  RunningAs& operator=(const RunningAs&) = delete;

 private:
  AgentProcess* before_;
};

}  // namespace systole::sim_database
