// SPDX-License-Identifier: GPL-2.0-or-later
// The properties of one simulated database cluster.
#pragma once

#include <array>
#include <optional>
#include <string>

#include "agents/mysql/protocol/promotion_rules.hpp"
#include "common/base/time.hpp"

namespace systole::sim_database {

enum class Mode {
  majority,  // three voters; lossless
  pair,      // two nodes that know nothing about each other while they are disconnected; any durability
  fencing,   // two nodes; a lost node is fenced before anything else happens; lossless
};
std::string_view to_string(Mode mode);

/// The aimed faults before the storm; see scenarios.cpp.
enum class Scenario {
  none,
  release_not_stored,
  outsider_acknowledges,
  primary_resumes,
  unknown_safeguards,
  fenced_node_returns,
  myisam_replica_crashes,
  rewind_forgotten,
  voter_loses_store,
  slow_promotion,
  request_interrupted,
  copy_without_primary,
  primary_on_standby,
  return_after_move,
  forced_release,
  upgrade,
  leave_without_primary,
  split_pair,
  mistaken_force,
  rewind_during_copy,
  banned_with_newer_record,
  damaged_replica,
  banned_with_old_report,
  late_acknowledger,
  late_fencing,
  restored_snapshot,
  better_replica,
  far_behind,
};
inline constexpr std::array<std::string_view, 28> scenario_names{"none",
                                                                 "release-not-stored",
                                                                 "outsider-acknowledges",
                                                                 "primary-resumes",
                                                                 "unknown-safeguards",
                                                                 "fenced-node-returns",
                                                                 "myisam-replica-crashes",
                                                                 "rewind-forgotten",
                                                                 "voter-loses-store",
                                                                 "slow-promotion",
                                                                 "request-interrupted",
                                                                 "copy-without-primary",
                                                                 "primary-on-standby",
                                                                 "return-after-move",
                                                                 "forced-release",
                                                                 "upgrade",
                                                                 "leave-without-primary",
                                                                 "split-pair",
                                                                 "mistaken-force",
                                                                 "rewind-during-copy",
                                                                 "banned-with-newer-record",
                                                                 "damaged-replica",
                                                                 "banned-with-old-report",
                                                                 "late-acknowledger",
                                                                 "late-fencing",
                                                                 "restored-snapshot",
                                                                 "better-replica",
                                                                 "far-behind"};

/// What happens to one call of a port.
struct Harm {
  enum class Kind { none, fails, hangs, is_cut_off, is_slow };
  Kind kind = Kind::none;
  bool is_late = false;  // the call takes effect first
  std::string text() const;
};

struct Plan {
  std::uint64_t seed = 1;
  Mode mode = Mode::majority;
  int nodes = 2;                  // nodes with a database; in mode majority with two of them there is also a witness
  bool cuts = true;               // links fail and daemons hang, not only machines and processes
  bool waits_for_all = true;      // mode pair: a node that has booted acts only after it has seen the other one
  bool watchdog_fencing = false;  // mode majority: a node whose lease expires is reset
  bool loses_stores = false;      // voters lose their state directories
  bool has_myisam = false;        // a crash leaves a database incomplete
  bool restarts = false;          // a failed promotion restarts the server: the CIB has no on-fail=demote
  bool is_mysql = false;          // the servers behave like MySQL, not like MariaDB
  mysql::Durability durability = mysql::Durability::lossless;
  Scenario scenario = Scenario::none;
  Duration storm = 40s, settle = 150s;
  Duration ack_timeout = 1s, deadtime = 1s, failure_timeout = 60s;
  /// In a sweep, no call is harmed at random, and this one is harmed the first time that it is made.
  bool is_sweep = false;
  std::string call = {};
  Harm harm = {};
  bool strict() const { return durability == mysql::Durability::lossless || !cuts; }
  int voters() const { return mode == Mode::majority ? 3 : 2; }
  std::string text() const;
};
/// The arguments override what the seed would give. With a mode, there is no scenario.
Plan draw_plan(std::uint64_t seed, std::optional<Mode> mode, std::optional<Scenario> scenario);
/// Gives the cluster the properties that its scenario needs.
void adjust_to_scenario(Plan& plan);

}  // namespace systole::sim_database
