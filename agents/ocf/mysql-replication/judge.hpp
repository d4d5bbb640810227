// SPDX-License-Identifier: GPL-2.0-or-later
// Turns facts and memory into a monitor's answer: the condition of this replication, whether clients may read and write
// here, the promotion score, the exit code, and at most one repair. Pure; a table in
// tests/unit/agents/ocf/mysql-replication covers every line.
//
// Three rules hold everywhere: a server counts as writable only if it said so itself; a failed connection to the
// primary is not a fault of the replica; and what cannot be read does not put the data in doubt.
#pragma once

#include <optional>
#include <string>

#include "agents/ocf/mysql-replication/errors.hpp"
#include "agents/ocf/mysql-replication/facts.hpp"
#include "agents/ocf/mysql-replication/memory.hpp"
#include "agents/ocf/mysql-replication/settings.hpp"

namespace systole::mysql_replication {

enum class Condition {
  primary,
  replicating,
  lagging,
  delayed,       // on purpose (MASTER_DELAY)
  disconnected,  // applies what it has, but cannot reach the primary
  standing,      // the applier is stopped, and the data is correct
  quarantined,   // the data is in doubt
  outdated,      // the primary has deleted binary logs that are needed here: only a new copy helps
  unconfigured,  // read-only, without a primary
  writable_replica,
  no_space,
  hung,
  down,
  blind,  // the server is overloaded or refuses our account
};
std::string_view to_string(Condition condition);

enum class Repair {
  none,
  start_receiver,
  start_applier,
  start_both,   // when both are stopped: first applies what was received
  account,      // the primary refuses the account: use that of the parameters, if the primary accepts it
  fetch_again,  // the relay log is damaged: fetch its contents again, if the primary has all of them
  follow,       // set up replication from the partner
};
std::string_view to_string(Repair repair);

struct Score {
  enum class Kind { as_it_was, none, value } kind = Kind::none;
  int points = 0;
};

inline constexpr int score_primary = 1000, score_replica = 100, score_unrelated = 10, score_late = 5,
                     score_never = -1'000'000;

struct Verdict {
  Condition condition = Condition::down;
  std::string reason = {};  // for people; "" when all is well
  OcfCode code = OcfCode::ok;
  ReaderVerdict readers = ReaderVerdict::leave;
  std::optional<bool> writable = {};  // nullopt: unchanged
  Score score = {};
  Repair repair = Repair::none;
};

/// Returns the lag in milliseconds; nullopt if nothing is known about it.
std::optional<std::int64_t> lag_of(const Facts& facts, const Memory& memory, bool heartbeat, std::int64_t now_ms);

struct Judgement {
  Verdict verdict;
  Memory memory;
};
/// `partner_elsewhere`: a primary is known, and this server does not follow it.
Judgement judge(const Facts& facts, Memory memory, const Settings& settings, bool partner_elsewhere,
                std::int64_t now_ms);

}  // namespace systole::mysql_replication
