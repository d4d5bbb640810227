// SPDX-License-Identifier: GPL-2.0-or-later
// Each function checks the worst condition first.
#include "agents/ocf/mysql-replication/judge.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "agents/mysql/protocol/exit_reasons.hpp"
#include "common/base/text.hpp"

namespace systole::mysql_replication {

namespace {

using mysql::IoThread;

constexpr std::int64_t flips_reported = 4;
constexpr std::int64_t calm_ms = 60'000;  // a connection that lasts so long resets `flips`

Score score(int points) {
  return {.kind = Score::Kind::value, .points = points};
}

std::string seconds(std::int64_t ms) {
  return ms % 1000 == 0 ? fmt::format("{} s", ms / 1000) : fmt::format("{}.{:03} s", ms / 1000, ms % 1000);
}

/// Returns whether the server runs, but has no free connection or refuses our account or its statements.
bool is_blind(const Facts& facts) {
  if (facts.variables || !facts.failure) return false;
  const Errc code = facts.failure->code;
  return code == sql::no_free_connection || code == Errc::permission || code == Errc::not_found ||
         code == Errc::invalid;
}

/// An empty position proves nothing: the primary may run without GTIDs.
bool has_received(const Facts& facts, const mysql::History& position) {
  return !position.empty() &&
         contains(merged(facts.replication->all_received(), facts.variables->position()), position);
}

Verdict judge_silence(const Facts& facts, Memory& memory, const Settings& settings, std::int64_t now_ms) {
  Verdict verdict{.condition = Condition::down, .code = settings.fault_code, .writable = false};
  if (!facts.failure || facts.failure->code == Errc::not_connected) {
    verdict.reason = fmt::format("the server is down: {}", facts.silence());
    return verdict;
  }
  if (!is_blind(facts)) {
    verdict.condition = Condition::hung;
    verdict.reason = fmt::format("the server does not answer: {}", facts.silence());
    return verdict;
  }
  // The server may well serve all its readers; only this agent cannot see it.
  if (memory.blind_since_ms < 0) memory.blind_since_ms = now_ms;
  const bool for_long = now_ms - memory.blind_since_ms >= to_ms(settings.dwell);
  verdict.condition = Condition::blind;
  verdict.readers = for_long ? ReaderVerdict::late : ReaderVerdict::as_it_was;
  verdict.writable.reset();
  verdict.score = {.kind = Score::Kind::as_it_was};
  if (facts.failure->code == sql::no_free_connection) {
    verdict.code = OcfCode::ok;
    verdict.reason = fmt::format("the server has no free connection for its monitor: {}", facts.silence());
  } else {
    verdict.reason = fmt::format("cannot ask the server with the account of parameter 'user': {}", facts.silence());
  }
  return verdict;
}

bool replicates(const Facts& facts) {
  return facts.replication && (facts.replication->io != IoThread::stopped || facts.replication->sql_running);
}

Verdict judge_primary(const Facts& facts, const Settings& settings) {
  Verdict verdict{.condition = Condition::primary,
                  .readers = ReaderVerdict::read,
                  .writable = true,
                  .score = score(score_promoted)};
  if (facts.waits_for_space) {
    verdict.condition = Condition::no_space;
    verdict.code = settings.fault_code;
    verdict.reason = "the disk of the server is full: commits wait until there is free space";
  }
  return verdict;
}

/// Judges a writable server whose replication is stopped while its former primary is writable, too.
Verdict judge_second_writer(const Channel& channel, const Settings& settings) {
  return {.condition = Condition::writable_replica,
          .reason = fmt::format(
              "it is writable, its replication from {} has stopped, and {} is writable, too: run SET GLOBAL "
              "read_only=ON and START REPLICA, or end its replication (RESET REPLICA ALL) if it should be the primary",
              channel.host, channel.host),
          .code = settings.fault_code,
          .readers = ReaderVerdict::leave,
          .writable = false,
          .score = score(score_never)};
}

/// Updates memory.late, with separate limits for falling behind and recovering, and with a pause in between.
void judge_lag(std::optional<std::int64_t> lag, Memory& memory, const Settings& settings, std::int64_t now_ms) {
  if (!lag) return;
  const bool wanted = memory.late ? *lag > to_ms(settings.return_lag) : *lag > to_ms(settings.max_lag);
  if (wanted == memory.late) return;
  if (memory.late_changed_ms >= 0 && now_ms - memory.late_changed_ms < to_ms(settings.dwell)) return;
  memory.late = wanted;
  memory.late_changed_ms = now_ms;
}

std::string words_of(Thread thread, ErrorClass found, unsigned number, const std::string& text) {
  return fmt::format("{} stopped with error {} ({}): {}; {}",
                     thread == Thread::applier ? "the applier" : "the receiver", number, to_string(found), text,
                     advice(found));
}

/// Data that is in doubt or can never become current gets no readers and no promotion. Returns nullopt if the data is
/// correct.
std::optional<Verdict> judge_doubt(const Channel& channel, ErrorClass receiver, ErrorClass applier, const Facts& facts,
                                   const Memory& memory, const Settings& settings) {
  Verdict verdict{.condition = Condition::quarantined,
                  .code = settings.fault_code,
                  .readers = ReaderVerdict::leave,
                  .writable = false,
                  .score = score(score_never)};
  const std::string position = to_string(facts.variables->position());
  if (!data_is_right(Thread::applier, applier)) {
    verdict.reason =
        fmt::format("after {}: {}", position, words_of(Thread::applier, applier, channel.sql_errno, channel.sql_error));
    return verdict;
  }
  if (!data_is_right(Thread::receiver, receiver)) {
    if (receiver == ErrorClass::purged) verdict.condition = Condition::outdated;
    verdict.reason = words_of(Thread::receiver, receiver, channel.io_errno, channel.io_error);
    return verdict;
  }
  if (!memory.errant.empty()) {
    verdict.reason = fmt::format("this database has transaction {}, which the primary {} never had; {}", memory.errant,
                                 channel.host, advice(ErrorClass::diverged));
    return verdict;
  }
  return std::nullopt;
}

/// Judges correct data by its age, and by whether it is still updated.
Verdict judge_age(const Channel& channel, ErrorClass receiver, ErrorClass applier, const Facts& facts, Memory& memory,
                  const Settings& settings) {
  Verdict verdict{.condition = Condition::replicating, .readers = ReaderVerdict::read, .writable = false};
  verdict.score = score(memory.late ? score_lagging : score_replica);
  const std::string age = memory.lag_ms < 0 ? "an unknown time" : seconds(memory.lag_ms);
  if (!channel.sql_running) {
    verdict.condition = Condition::applier_stopped;
    verdict.score = score(score_lagging);
    if (applier != ErrorClass::none) verdict.code = settings.fault_code;
    verdict.reason = applier == ErrorClass::none
                         ? "the applier has stopped"
                         : words_of(Thread::applier, applier, channel.sql_errno, channel.sql_error);
  } else if (channel.io != IoThread::running) {
    verdict.condition = Condition::disconnected;
    verdict.reason = receiver == ErrorClass::none
                         ? fmt::format("no connection to the primary {}", channel.host)
                         : fmt::format("no connection to the primary {}: error {} ({}): {}; {}", channel.host,
                                       channel.io_errno, to_string(receiver), channel.io_error, advice(receiver));
  } else if (memory.late) {
    verdict.condition = Condition::lagging;
    verdict.reason = fmt::format("{} behind the primary, max_slave_lag is {}", age, systole::to_text(settings.max_lag));
  } else if (settings.semi_sync_expected && facts.acknowledges == false) {
    verdict.score = score(score_lagging);
    verdict.reason =
        "it does not acknowledge received transactions: semi-synchronous replication is off on this server or on the "
        "primary";
  }
  if (memory.lag_ms < 0) {
    verdict.readers = ReaderVerdict::leave;  // the lag may be a day or a year
    verdict.score = score(score_lagging);
    if (verdict.reason.empty()) verdict.reason = "its lag is unknown";
  } else if (memory.late) {
    verdict.readers = ReaderVerdict::late;
  }
  if (channel.delay_s > 0) {
    if (verdict.condition == Condition::replicating) verdict.condition = Condition::delayed;
    if (!settings.read_delayed) verdict.readers = ReaderVerdict::leave;
    if (!settings.promote_delayed) verdict.score = score(score_never);
  }
  if (facts.waits_for_space) {
    verdict.condition = Condition::no_space;
    verdict.code = settings.fault_code;
    verdict.reason = "the disk of the server is full; " + std::string(advice(ErrorClass::disk_full));
  }
  return verdict;
}

/// Counts lost connections: two replicas with the same server_id disconnect each other, and the server reports no
/// error.
void note_flips(const Facts& facts, Memory& memory, std::int64_t now_ms) {
  const Channel& channel = *facts.replication;
  if (channel.io == IoThread::stopped || channel.io_errno != 0) return;
  const std::string now = channel.io == IoThread::running ? "running" : "connecting";
  if (memory.flipped_ms >= 0 && now_ms - memory.flipped_ms > calm_ms) memory.flips = 0;
  if (!memory.receiver.empty() && memory.receiver != now) {
    ++memory.flips;
    memory.flipped_ms = now_ms;
  }
  memory.receiver = now;
}

Verdict judge_replica(const Facts& facts, Memory& memory, const Settings& settings, std::int64_t now_ms) {
  const Channel& channel = *facts.replication;
  // The status shows an error until the next one, even if it is over.
  const ErrorClass receiver = channel.io == IoThread::running
                                  ? ErrorClass::none
                                  : classify(Thread::receiver, channel.io_errno, channel.io_error);
  const ErrorClass applier =
      channel.sql_running ? ErrorClass::none : classify(Thread::applier, channel.sql_errno, channel.sql_error);
  note_flips(facts, memory, now_ms);
  auto lag = lag_of(facts, memory, settings.heartbeat, now_ms);
  if (lag) memory.fresh_ms = std::max<std::int64_t>(0, now_ms - *lag);
  if (lag) lag = std::max<std::int64_t>(0, *lag - channel.delay_s * 1000);
  memory.lag_ms = lag.value_or(-1);
  judge_lag(lag, memory, settings, now_ms);

  if (const auto doubt = judge_doubt(channel, receiver, applier, facts, memory, settings)) return *doubt;
  Verdict verdict = judge_age(channel, receiver, applier, facts, memory, settings);
  if (memory.flips >= flips_reported)
    verdict.reason += fmt::format(
        "{}the receiver keeps losing its connection without an error: another replica may have the server_id {}",
        verdict.reason.empty() ? "" : "; ", facts.variables->server_id);
  return verdict;
}

Verdict judge_unknown_replication(const Facts& facts, Memory& memory, const Settings& settings, std::int64_t now_ms) {
  // If the disk with the relay log is full, only this statement hangs. The data stays correct, but gets older.
  const bool full = facts.waits_for_space;
  if (memory.fresh_ms >= 0) memory.lag_ms = now_ms - memory.fresh_ms;
  judge_lag(memory.lag_ms < 0 ? std::nullopt : std::optional(memory.lag_ms), memory, settings, now_ms);
  return {.condition = full ? Condition::no_space : Condition::hung,
          .reason = full ? "the disk of the server is full, and the server does not report its replication status"
                         : fmt::format("cannot read the replication status: {}", facts.silence()),
          .code = settings.fault_code,
          .readers = memory.lag_ms < 0 ? ReaderVerdict::leave
                     : memory.late     ? ReaderVerdict::late
                                       : ReaderVerdict::as_it_was,
          .writable = false,
          .score = score(score_lagging)};
}

Verdict judge_read_only(const Facts& facts, Memory& memory, const Settings& settings, std::int64_t now_ms) {
  if (!facts.replication_known) return judge_unknown_replication(facts, memory, settings, now_ms);
  if (facts.replication) return judge_replica(facts, memory, settings, now_ms);
  return {.condition = Condition::unconfigured,
          .reason = "the server is read-only and does not replicate",
          .code = settings.fault_code,
          .readers = ReaderVerdict::leave,
          .writable = false,
          .score = score(score_unrelated)};
}

Verdict judge_answer(const Facts& facts, Memory& memory, const Settings& settings, std::int64_t now_ms) {
  if (settings.type == ClusterType::galera) {
    Verdict verdict{.condition = facts.synced ? Condition::primary : Condition::quarantined,
                    .readers = facts.synced ? ReaderVerdict::read : ReaderVerdict::leave,
                    .writable = facts.synced && !facts.variables->read_only,
                    .score = facts.synced ? score(score_promoted) : Score{}};
    if (facts.synced) return verdict;
    verdict.reason = "its group does not consider this node synced (wsrep_local_state is not 4, or wsrep_ready is off)";
    verdict.code = settings.fault_code;
    return verdict;
  }
  if (!facts.variables->read_only && !replicates(facts)) {
    // If two servers are writable, the one that was the primary so far remains it.
    const bool is_new = memory.reported_writable != "1";
    if (settings.type == ClusterType::replication && !facts.replication_known && is_new)
      return judge_unknown_replication(facts, memory, settings, now_ms);
    memory.errant.clear();  // what a primary writes is not errant
    if (settings.type != ClusterType::replication || !facts.replication || !memory.other_writes || !is_new)
      return judge_primary(facts, settings);
    return judge_second_writer(*facts.replication, settings);
  }
  if (settings.type == ClusterType::read_only)
    return {.condition = facts.variables->read_only ? Condition::replicating : Condition::primary,
            .readers = ReaderVerdict::read,
            .writable = !facts.variables->read_only,
            .score = {.kind = Score::Kind::as_it_was}};
  if (facts.variables->read_only) return judge_read_only(facts, memory, settings, now_ms);
  // The server replicates and is writable: clients that write here would make the databases differ.
  Verdict verdict = judge_replica(facts, memory, settings, now_ms);
  if (verdict.condition == Condition::quarantined || verdict.condition == Condition::outdated) return verdict;
  verdict.condition = Condition::writable_replica;
  verdict.code = settings.fault_code;
  verdict.reason = fmt::format(
      "it replicates from {} and is not read-only: run SET GLOBAL read_only=ON, or end its replication (STOP REPLICA; "
      "RESET REPLICA ALL) if it should be the primary{}{}",
      facts.replication->host, verdict.reason.empty() ? "" : "; ", verdict.reason);
  return verdict;
}

}  // namespace

std::optional<std::int64_t> lag_of(const Facts& facts, const Memory& memory, bool heartbeat, std::int64_t now_ms) {
  const Channel& channel = *facts.replication;
  const bool flows = channel.io == IoThread::running && channel.sql_running;
  const bool has_all = flows && facts.peer && facts.all_applied && has_received(facts, facts.peer->position);
  if (heartbeat && facts.beat_us) {
    const std::int64_t age = (facts.wall_us + memory.offset_us - *facts.beat_us) / 1000;
    // The row is old although this server has everything that the primary has: the heartbeat is not written.
    return has_all ? 0 : std::max<std::int64_t>(0, age);
  }
  if (flows && channel.behind_s) return std::max<std::int64_t>(0, *channel.behind_s) * 1000;
  if (has_all) return 0;
  if (memory.fresh_ms >= 0) return std::max<std::int64_t>(0, now_ms - memory.fresh_ms);
  return std::nullopt;
}

void note_question(Memory& memory, std::optional<Errc> failure, const Settings& settings, std::int64_t now_ms) {
  const bool is_alive = !failure || failure == sql::no_free_connection || failure == Errc::permission;
  const bool is_second_writer = memory.other_writes && memory.condition == to_string(Condition::writable_replica);
  if (!is_alive && is_second_writer && now_ms - memory.asked_peer_ms < 2 * to_ms(settings.dwell)) return;
  memory.asked_peer_ms = now_ms;
  if (!is_alive) memory.other_writes = false;
}

Judgement judge(const Facts& facts, Memory memory, const Settings& settings, std::int64_t now_ms) {
  if (!is_blind(facts)) memory.blind_since_ms = -1;
  if (facts.peer) {
    memory.offset_us = facts.peer->offset_us;
    memory.round_trip_us = facts.peer->round_trip_us;
    memory.errant = facts.peer->errant;
    memory.other_writes = facts.peer->writable;
  }
  // The server has no source now, so what an earlier primary reported no longer applies.
  if (facts.replication_known && !facts.replication) memory.errant.clear();
  Verdict verdict =
      facts.variables ? judge_answer(facts, memory, settings, now_ms) : judge_silence(facts, memory, settings, now_ms);
  memory.condition = to_string(verdict.condition);
  memory.reason = verdict.reason;
  if (verdict.condition == Condition::primary) memory.lag_ms = -1;
  return {.verdict = std::move(verdict), .memory = std::move(memory)};
}

std::string_view to_string(Condition condition) {
  switch (condition) {
    case Condition::primary:
      return "primary";
    case Condition::replicating:
      return "replicating";
    case Condition::lagging:
      return "lagging";
    case Condition::delayed:
      return "delayed";
    case Condition::disconnected:
      return "disconnected";
    case Condition::applier_stopped:
      return "standing";
    case Condition::quarantined:
      return "quarantined";
    case Condition::outdated:
      return "outdated";
    case Condition::unconfigured:
      return "unconfigured";
    case Condition::writable_replica:
      return "writable replica";
    case Condition::no_space:
      return mysql::no_space_condition;
    case Condition::hung:
      return "hung";
    case Condition::down:
      return "down";
    case Condition::blind:
      return "blind";
  }
  return "";
}

}  // namespace systole::mysql_replication
