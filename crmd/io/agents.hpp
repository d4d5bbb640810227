// SPDX-License-Identifier: GPL-2.0-or-later
// Agents makes all agent calls of this node: it starts them, logs their output and reports their outcomes. The start of
// a call is logged at level debug, its end at level info, or debug for monitors and cancelled calls.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "common/log/log.hpp"
#include "crmd/io/agent_call.hpp"
#include "crmd/io/cgroups.hpp"

namespace systole::io {

class Agents {
 public:
  using OnDone = std::function<void(std::uint64_t call, executor::Outcome outcome)>;
  using OnWatchEnd = std::function<void(std::uint64_t call, bool offered)>;

  /// Without `cgroups`, only the process group of an agent is known, not everything that it starts.
  Agents(boost::asio::io_context& context, AgentSettings settings, std::optional<Cgroups> cgroups, Log& log,
         OnDone on_done, OnWatchEnd on_watch_end);
  ~Agents();

  /// Starts a call. `on_done` is called exactly once for it, later and from the io_context.
  void run(const executor::RunAgent& asked);
  void kill(std::uint64_t call);
  /// Runs the action watch, if the meta-data lists it. `on_watch_end` is called once, unless end_watch() was called.
  void watch(const executor::RunAgent& asked);
  void end_watch(std::uint64_t call);
  std::size_t running() const { return calls_.size(); }
  bool has_cgroups() const { return cgroups_.has_value(); }
  /// Returns the cgroup of the resource's processes; "" without cgroups.
  std::string cgroup_of(const std::string& resource) const { return cgroups_ ? cgroups_->path_of(resource) : ""; }
  /// Returns the systemd unit that may also contain them; "" if there is none.
  std::string unit_of(const std::string& agent) const { return cgroups_ ? unit_behind(agent) : ""; }
  void tidy_cgroups() const {
    if (cgroups_) cgroups_->remove_empty();
  }

 private:
  void ended(const executor::RunAgent& run, const AgentCall::Ended& ended);
  bool stops_again(const executor::RunAgent& run, const executor::Outcome& outcome);
  /// Calls `then`, later and from the io_context. nullopt: the agent has not answered.
  void ask_abilities(const executor::RunAgent& run, std::function<void(const std::optional<Abilities>&)> then);
  void begin_watching(executor::RunAgent run);
  void watch_ended(const executor::RunAgent& run, bool offered, std::string_view reason);

  boost::asio::io_context& context_;
  AgentSettings settings_;
  std::optional<Cgroups> cgroups_;
  Log& log_;
  OnDone on_done_;
  OnWatchEnd on_watch_end_;
  std::map<std::uint64_t, std::shared_ptr<AgentCall>> calls_;
  std::map<std::uint64_t, std::shared_ptr<AgentCall>> watches_;  // nullptr: it has not begun yet
  struct Program {
    std::optional<std::filesystem::file_time_type> written;  // when it was last asked; an upgrade may change it
    std::optional<Abilities> abilities;
    std::shared_ptr<AgentCall> question;
    std::vector<std::function<void(const std::optional<Abilities>&)>> waiting;
  };
  std::map<std::string, Program> programs_;  // by path
};

}  // namespace systole::io
