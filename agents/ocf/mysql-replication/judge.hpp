// SPDX-License-Identifier: GPL-2.0-or-later
// Turns facts and memory into a monitor's answer: the condition of this replication, whether clients may read and write
// here, the promotion score and the exit code. Pure; a table in tests/unit/agents/ocf/mysql-replication covers every
// line.
//
// Three rules hold everywhere: a server counts as writable only if it said so itself; a failed connection to the
// primary is not a fault of the replica; and what cannot be read does not put the data in doubt.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include "agents/mysql/protocol/facts.hpp"
#include "agents/ocf/mysql-replication/errors.hpp"
#include "agents/ocf/mysql-replication/memory.hpp"
#include "agents/ocf/mysql-replication/settings.hpp"

namespace systole::mysql_replication {

/// The connection without a name, or else the first one.
using Channel = mysql::Replication;

/// What the primary reported on a connection of our own.
struct Peer {
  bool writable = false;
  mysql::History position = {};  // everything that it has
  std::string errant = {};       // transactions here that the primary never had; "": none
  std::int64_t offset_us = 0;    // its clock minus ours
  std::int64_t round_trip_us = 0;
};

/// A sample with what only this agent reads. It has no variables if the server refuses the account its status.
struct Facts : mysql::Sample {
  bool waits_for_space = false;              // a thread of the server waits for disk space
  bool all_applied = false;                  // that it has received
  std::optional<bool> acknowledges = {};     // as a semi-synchronous replica; read only if semi_sync is `expected`
  bool synced = false;                       // according to its Galera group
  std::optional<std::int64_t> beat_us = {};  // the newest heartbeat applied here, by the clock of its writer
  std::int64_t wall_us = 0;                  // our clock when it was read
  std::optional<Peer> peer = {};             // not read each time
};

enum class Condition {
  primary,
  replicating,
  lagging,
  delayed,          // on purpose (MASTER_DELAY)
  disconnected,     // applies what it has, but cannot reach the primary
  applier_stopped,  // the data is correct
  quarantined,      // the data is in doubt
  outdated,         // the primary has deleted binary logs that are needed here: only a new copy helps
  unconfigured,     // read-only, without a primary
  writable_replica,
  no_space,
  hung,
  down,
  blind,  // the server is overloaded or refuses our account
};
std::string_view to_string(Condition condition);

struct Score {
  enum class Kind { as_it_was, none, value } kind = Kind::none;
  int points = 0;
};

using mysql::score_lagging, mysql::score_never, mysql::score_promoted, mysql::score_replica, mysql::score_unrelated;

struct Verdict {
  Condition condition = Condition::down;
  std::string reason = {};  // for people; "" when all is well
  OcfCode code = OcfCode::ok;
  ReaderVerdict readers = ReaderVerdict::leave;
  std::optional<bool> writable = {};  // nullopt: unchanged
  Score score = {};
};

/// Returns the lag in milliseconds; nullopt if nothing is known about it.
std::optional<std::int64_t> lag_of(const Facts& facts, const Memory& memory, bool heartbeat, std::int64_t now_ms);

struct Judgement {
  Verdict verdict;
  Memory memory;
};
Judgement judge(const Facts& facts, Memory memory, const Settings& settings, std::int64_t now_ms);

/// Notes the end of a question to the primary. One that refuses the login may still be writable. If both servers were,
/// it counts as gone only after twice `dwell` without an answer.
void note_question(Memory& memory, std::optional<Errc> failure, const Settings& settings, std::int64_t now_ms);

}  // namespace systole::mysql_replication
