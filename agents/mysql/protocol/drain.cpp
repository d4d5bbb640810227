// SPDX-License-Identifier: GPL-2.0-or-later
// The server is polled, because MASTER_GTID_WAIT would continue to wait after the applier has failed.
#include "agents/mysql/protocol/drain.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace systole::mysql {
namespace {

constexpr unsigned er_relay_log_read_failure = 1594;

/// Returns the position up to which `wanted` is applied. What clients have written here does not count, although it has
/// the same sequence numbers.
GtidList applied_of(const Variables& variables, const GtidList& wanted) {
  GtidList applied = variables.replicated;
  for (const Gtid& gtid : wanted)
    if (has_transaction(variables.binlog_state, gtid)) applied = merged(applied, {gtid});
  return applied;
}

/// Waits until `wanted` is applied, while the receiver is stopped. If the applier stops before that, the error has its
/// message.
Result<GtidList> wait_applied(DrainSteps& steps, const GtidList& wanted) {
  for (;;) {
    const auto status = steps.replication();  // first: it may stop after the last transaction
    if (!status) return status.error();
    const auto variables = steps.variables();
    if (!variables) return variables.error();
    const std::uint64_t left = missing(applied_of(*variables, wanted), wanted);
    if (left == 0) return variables->applied();
    if (!*status || !(*status)->sql_running)
      return Error{errc::not_applied,
                   fmt::format("{} received transactions cannot be applied: {}", left,
                               *status && (*status)->sql_errno != 0
                                   ? fmt::format("error {}: {}", (*status)->sql_errno, (*status)->sql_error)
                                   : "the applier has stopped")};
    if ((*status)->io != IoThread::stopped)
      return Error{errc::not_applied, fmt::format("replication was started before {} transactions were applied", left)};
    if (!steps.pause())
      return Error{Errc::timeout, fmt::format("{} received transactions were not applied in time", left)};
  }
}

std::string forgotten(const GtidList& in_tables, const GtidList& in_log) {
  return fmt::format(
      "the binary log has transactions up to {}, but the tables only up to {}: the server has crashed during DDL, "
      "or innodb_flush_log_at_trx_commit is not 1",
      to_string(in_log), in_tables.empty() ? "none" : to_string(in_tables));
}

/// Checks that the relay log continues where the tables end.
Result<void> follows_without_gap(const Variables& variables, const RelayScan& scan) {
  const auto of_its_domain = [&](const GtidList& list) {
    const auto found = std::ranges::find(list, scan.first->domain, &Gtid::domain);
    return found == list.end() ? GtidList{} : GtidList{*found};
  };
  const GtidList in_log = of_its_domain(variables.binlog_position), in_tables = of_its_domain(variables.replicated);
  if (!contains(in_tables, in_log)) return Error{Errc::corrupt, forgotten(in_tables, in_log)};
  if (!scan.gap) return {};
  return Error{
      Errc::corrupt,
      fmt::format(
          "the received transactions cannot be applied: the last applied one is {}, and the relay log continues with "
          "{}. The server had applied those between and lost them in a crash: innodb_flush_log_at_trx_commit must be 1",
          scan.gap->applied ? to_string(*scan.gap->applied) : "nothing", to_string(scan.gap->next))};
}

/// At a start, the server takes its position from a table, into which a dump may have put that of another server.
/// What was received would then count as applied.
Result<void> check_position_is_own(const Variables& variables, const RelayScan& scan) {
  for (const Gtid& last : scan.received)
    if (contains(variables.replicated, {last}) && !contains(variables.binlog_position, {last}) &&
        !has_transaction(variables.history(), last))
      return Error{Errc::corrupt,
                   fmt::format("gtid_slave_pos is {}, as after loading a dump, but transaction {} was never applied",
                               to_string(variables.replicated), to_string(last))};
  return {};
}

/// Applies the relay log from the place that the scan has found.
Result<GtidList> apply_scanned(DrainSteps& steps, const RelayScan& scan, const GtidList& known,
                               bool has_settings = true) {
  if (const auto changed = steps.apply_from(*scan.resume, has_settings); !changed) return changed.error();
  if (const auto started = steps.start_applier(); !started) return started.error();
  const auto applied = wait_applied(steps, merged(scan.received, known));
  if (!applied) return applied;
  // Return to GTIDs, so that the next start of the threads does not fetch from an old file and position.
  if (const auto stopped = steps.stop_replication(); !stopped) return stopped.error();
  if (const auto back = steps.return_to_gtids(); !back) return back.error();
  return applied;
}

/// Applies the relay log although clients have used up the sequence numbers of its next transactions.
Result<GtidList> apply_after_local_writes(DrainSteps& steps, const Variables& variables, const RelayScan& scan,
                                          const GtidList& known) {
  GtidList common = variables.history();
  for (Gtid& gtid : common) gtid.sequence -= missing(variables.replicated, {gtid});
  const auto harmless = steps.logged_only_maintenance(common);
  if (!harmless) return harmless.error();
  if (!*harmless || scan.gap)
    return Error{errc::not_applied,
                 fmt::format("{} received transactions cannot be applied, because a client has written "
                             "to this replica (up to {})",
                             scan.unapplied, to_string(variables.binlog_position))};
  if (const auto lax = steps.set_strict(false); !lax) return lax.error();
  const auto applied = apply_scanned(steps, scan, known);
  const auto strict = steps.set_strict(true);
  return applied && !strict ? strict.error() : applied;
}

/// Applies the relay log while both threads are stopped, from the first transaction that is not applied; that one is
/// found in the files by its GTID. `known` is what the server itself remembers to have received (nothing after a
/// restart), and must be in the files.
Result<GtidList> apply_from_files(DrainSteps& steps, const GtidList& known) {
  const auto variables = steps.variables();
  if (!variables) return variables.error();
  if (!contains(variables->replicated, variables->binlog_position)) {
    const auto rest = steps.scan(*variables, variables->replicated);
    if (rest && rest->first && !has_transaction(variables->binlog_state, *rest->first))
      return apply_after_local_writes(steps, *variables, *rest, known);
  }
  const auto scan = steps.scan(*variables, variables->applied());
  if (!scan && scan.error().code != Errc::not_found) return scan.error();
  if (const auto own = scan ? check_position_is_own(*variables, *scan) : Result<void>(); !own) return own.error();
  const GtidList within_reach = merged(applied_of(*variables, known), scan ? scan->received : GtidList{});
  if (const std::uint64_t left = missing(within_reach, known); left > 0)
    return Error{Errc::corrupt, fmt::format("{} received transactions are neither applied nor in the relay log", left)};
  if (!scan || !scan->resume) return variables->applied();
  if (const auto whole = follows_without_gap(*variables, *scan); !whole) return whole.error();
  return apply_scanned(steps, *scan, known);
}

/// Without its replication settings the server ignores the relay log. RESET SLAVE deletes both, so a relay log that is
/// left means that the settings were damaged. Before the database was in a cluster, a person may have deleted them in
/// order not to apply it.
Result<GtidList> drain_without_settings(DrainSteps& steps, bool is_member) {
  const auto variables = steps.variables();
  if (!variables) return variables.error();
  const auto scan = steps.scan(*variables, variables->applied());
  if (!scan && scan.error().code != Errc::not_found) return scan.error();
  if (!scan || scan->received.empty()) return variables->applied();
  if (!is_member) {  // it must be gone before the node gets a record
    if (const auto gone = steps.discard_relay_log(); !gone) return gone.error();
    return variables->applied();
  }
  if (const auto own = check_position_is_own(*variables, *scan); !own) return own.error();
  if (!scan->resume) return variables->applied();
  if (const auto whole = follows_without_gap(*variables, *scan); !whole) return whole.error();
  return apply_scanned(steps, *scan, {}, false);
}

Result<GtidList> drain_once(DrainSteps& steps, bool is_member) {
  auto status = steps.replication();
  if (!status) return status.error();
  if (!*status) return drain_without_settings(steps, is_member);
  if (const auto stopped = steps.stop_receiver(); !stopped) return stopped.error();
  if (!(*status)->sql_running) return apply_from_files(steps, (*status)->received);
  if (!(*status)->by_gtid && !(*status)->drain_interrupted()) {  // only its files say what it has received
    if (const auto stopped = steps.stop_replication(); !stopped) return stopped.error();
    return apply_from_files(steps, {});
  }
  status = steps.replication();  // includes what arrived while the receiver was stopping
  if (!status) return status.error();
  if (!*status) return drain_without_settings(steps, is_member);
  const auto received = (*status)->drain_interrupted() ? received_by(steps) : (*status)->received;
  if (!received) return received.error();
  const auto applied = wait_applied(steps, *received);
  if (applied || applied.error().code != errc::not_applied) return applied;
  // A session may have stopped the applier, by a lock or by a statement that was logged here. Or it has started both
  // threads again, which deletes the relay log.
  if (const auto stopped = steps.stop_receiver(); !stopped) return stopped.error();
  if (const auto stopped = steps.stop_replication(); !stopped) return stopped.error();
  return apply_from_files(steps, (*status)->received);
}

}  // namespace

// A crash can tear the last event of a relay log. When the parallel applier reads that event, it drops the transactions
// that wait for a worker. A single applier has applied them by then.
Result<GtidList> drain_received(DrainSteps& steps, bool is_member) {
  const auto drained = drain_once(steps, is_member);
  if (drained || drained.error().code != errc::not_applied) return drained;
  const auto status = steps.replication();
  if (!status || !*status || (*status)->sql_errno != er_relay_log_read_failure) return drained;
  const auto workers = steps.set_workers(0);
  if (!workers) return workers.error();
  const auto again = drain_once(steps, is_member);
  [[maybe_unused]]  // without workers, the server is only slower until its next start
  const auto restored = steps.set_workers(*workers);
  return again;
}

Result<GtidList> received_by(DrainSteps& steps) {
  const auto variables = steps.variables();
  if (!variables) return variables.error();
  const auto status = steps.replication();
  if (!status) return status.error();
  GtidList received = variables->applied();
  if (!*status) return received;
  received = merged(received, (*status)->received);
  // The server knows only what it has received since its start. A start of its threads by GTID deletes the rest.
  const bool threads_run = (*status)->io != IoThread::stopped || (*status)->sql_running;
  if (threads_run && !(*status)->drain_interrupted()) return received;
  auto scan = steps.scan(*variables, variables->applied());
  if (!scan && threads_run)  // the applier may just have deleted a file
    scan = steps.scan(*variables, variables->applied());
  if (!scan && scan.error().code != Errc::not_found) return scan.error();
  return scan ? merged(received, scan->received) : received;
}

}  // namespace systole::mysql
