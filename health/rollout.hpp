// SPDX-License-Identifier: GPL-2.0-or-later
// A rollout reboots machines and restarts updated servers, one at a time (ADR 87). This file has its state, which is a
// set of cluster properties, the maintenance window, and the choice of the next step. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cib/model/change.hpp"
#include "health/status.hpp"

namespace systole::health {

/// When the cluster may begin the steps that installed updates call for, in local time.
class MaintenanceWindow {
 public:
  /// Parses "[DAYS ]HH:MM-HH:MM", such as "Sun 03:00-05:00" or "Mon-Wed,Sat 23:00-01:00". It opens on these days.
  static Result<MaintenanceWindow> parse(std::string_view text);
  /// Errc::not_found: none is set.
  static Result<MaintenanceWindow> of(const cib::Configuration& configuration);

  struct Opening {
    std::int64_t minute = 0, month = 0;  // in which it has opened: minutes since 1970, and months since the year 0
    std::int64_t left_s = 0;
  };
  /// `local_s` is in seconds since 1970, with the time zone's offset added. nullopt: it is closed.
  std::optional<Opening> at(std::int64_t local_s) const;

 private:
  unsigned days_ = 0;  // bit 0 is Sunday
  std::int64_t from_s_ = 0, length_s_ = 0;
};

struct RolloutStep {
  enum class Kind {
    reboot,      // of `node`
    restart,     // of the database's replaced servers, by a request to its primary on `node`
    switchover,  // of the database, away from `node`
  };
  Kind kind = Kind::reboot;
  std::string node = {}, database = {};
  bool operator==(const RolloutStep&) const = default;
};
/// "the reboot of n2".
std::string in_words(const RolloutStep& step);

/// The present or the last rollout. Times are in seconds since 1970.
struct Rollout {
  enum class Stage {
    waiting,  // until all is well
    working,  // on `step`
    ending,   // until the result is among the events
    ended,
  };
  std::int64_t serial = 0;  // counts the changes; 0: the cluster has never had a rollout
  Stage stage = Stage::ended;
  std::string by = {};                    // the user; "": the maintenance window
  std::vector<std::string> members = {};  // that the user wants rebooted
  std::int64_t begun_s = 0, since_s = 0;  // of the rollout, and of its stage
  std::int64_t until_s = 0;               // no step begins later
  RolloutStep step = {};
  std::string boot = {};  // the machine's boot id before its reboot
  std::vector<RolloutStep> done = {};
  std::string failure = {};
  std::int64_t last_window = 0;                // Opening::minute of the last window that had a rollout
  std::int64_t due_drill = 0, last_drill = 0;  // months; a drill is due while they differ

  bool is_open() const { return stage != Stage::ended; }
  bool operator==(const Rollout&) const = default;
};
/// A state that cannot be understood is a rollout that is ending with a failure.
Rollout rollout_in(const cib::Configuration& configuration);
/// Returns the change that stores the rollout with the next serial. It fails if another change has come first.
cib::Change to_change(Rollout rollout);

/// What a member says about its machine.
struct Machine {
  std::string boot = {};
  unsigned traits = 0;  // of wire::ipc::AskMachine
  bool has(wire::ipc::AskMachine::Trait trait) const { return (traits & trait) != 0; }
};
using Machines = std::map<std::string, Machine>;  // by member

/// Returns the worst finding, except for updates that await a restart and copies that are behind; "": all is well.
std::string why_unwell(const Situation& now);
/// Returns why no machine may be taken out now; "": all is well, and nothing else is under way.
std::string why_rollout_waits(const Situation& now);
/// Returns the servers of which any one can go to standby and reboot now, whatever else is wrong, without ending a
/// service.
std::vector<std::string> dispensable_servers(const Situation& now);
/// Returns nullopt if nothing is left to do. Errc::refused: a step is needed that cannot be taken.
Result<std::optional<RolloutStep>> next_step(const Rollout& rollout, const Situation& now, const Machines& machines);
/// Returns the database's nodes that a step `restart` leaves out, because they are up to date or will be rebooted.
std::vector<std::string> spared_servers(const Rollout& rollout, const mysql::DatabaseFacts& database,
                                        const Machines& machines);

/// Hides the updates that a rollout puts to use: those within a release series.
mysql::DatabaseFacts without_minor_updates(mysql::DatabaseFacts facts);
/// Returns whether the cluster puts such updates to use by itself.
bool expects_rollout(const cib::Configuration& configuration, const std::string& database);
/// Adds StatusView::updates, and a finding for an invalid window.
void judge_rollout(const Situation& now, StatusView& view);
/// Says what was done, and what clients have noticed meanwhile.
std::string summary_of(const Rollout& rollout, const std::vector<wire::ChronicleEntry>& entries);

}  // namespace systole::health
