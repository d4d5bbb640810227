// SPDX-License-Identifier: GPL-2.0-or-later
// Finds out for the resident helper what it publishes about the checks (server/checks.hpp). A replica checks its tables
// in a child process, because that can take seconds, and rests thirty times as long afterwards.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agents/mysql/server/process.hpp"
#include "agents/mysql/server/sampler.hpp"
#include "agents/mysql/workers/worker.hpp"

namespace systole::mysql {

/// What is known about the tables of a replica after all checks so far. Pure.
class TableReport {
 public:
  struct Outcome {
    std::string uncovered = {}, keyless = {}, no_collation = {};
    std::string failure = {};  // "": all checks were made

    void fields(auto& archive) { archive(uncovered)(keyless)(no_collation)(failure); }
  };
  /// A failed check keeps the earlier findings. The failure itself is reported when it has lasted for a minute, because
  /// one that a lock or a dropped table causes needs no attention.
  void add(Time now, const Outcome& outcome);
  const Outcome& known() const { return known_; }

 private:
  Outcome known_;
  std::optional<Time> failing_since_;
};

/// Returns the lowest quota in the cgroup2 directory and those above it, in thousandths of a processor; nullopt: none.
std::optional<std::uint64_t> cpu_quota(std::string cgroup);

class CheckWatch {
 public:
  /// Both must outlive this object.
  CheckWatch(const Settings& settings, Sampler& sampler) : settings_(settings), sampler_(sampler) {}

  /// Call this after each sample. It adds what the other nodes should know to `seen`.
  void step(const ServerProcess& process, ServerView& seen);

 private:
  void measure(const ServerProcess& process);
  void collect(const Result<std::string>& answer);

  const Settings& settings_;
  Sampler& sampler_;
  Capacity capacity_;
  TableReport tables_;
  Worker worker_{1min};
  Time begun_{}, next_check_{}, next_measure_{};
};

}  // namespace systole::mysql
