// SPDX-License-Identifier: GPL-2.0-or-later
// How a MariaDB server applies all that it has received. It must never start both replication threads from a standstill
// before, because that deletes the relay log. MySQL keeps its relay log, and only needs its applier started.
#pragma once

#include <optional>

#include "agents/mysql/binlog/relay_log.hpp"
#include "agents/mysql/protocol/errors.hpp"
#include "agents/mysql/protocol/facts.hpp"

namespace systole::mysql {

/// The statements of one drain, which share its deadline.
class DrainSteps {
 public:
  virtual ~DrainSteps() = default;

  virtual Result<Variables> variables() = 0;
  /// nullopt: replication is not set up.
  virtual Result<std::optional<Replication>> replication() = 0;
  /// Scans the relay log on the disk for what `applied` does not contain. Errc::not_found: there is none.
  virtual Result<RelayScan> scan(const Variables& variables, const GtidList& applied) = 0;
  /// Returns whether the binary log has transactions beyond the state `known`, and none of them has changed any data.
  virtual Result<bool> logged_only_maintenance(const GtidList& known) = 0;
  /// Waits for a moment. Returns false at the deadline.
  virtual bool pause() = 0;

  virtual Result<void> stop_receiver() = 0;
  virtual Result<void> stop_replication() = 0;
  virtual Result<void> start_applier() = 0;
  /// Has the stopped applier continue at this place, by file and position. Errc::corrupt: the settings are damaged.
  virtual Result<void> apply_from(const LogPlace& place, bool has_settings) = 0;
  /// Ends that, and deletes the relay log.
  virtual Result<void> return_to_gtids() = 0;
  /// Deletes the relay log of a server that has no replication settings.
  virtual Result<void> discard_relay_log() = 0;
  /// Sets gtid_strict_mode.
  virtual Result<void> set_strict(bool on) = 0;
  /// Sets slave_parallel_threads, and returns the value before.
  virtual Result<unsigned> set_workers(unsigned count) = 0;
};

/// Stops the receiver and applies everything received. Returns what is applied then; the applier may still run. Error:
/// something received could not be applied by the deadline; nothing is deleted. Errc::corrupt: it can never be applied,
/// because it was deleted, or a crash has removed the transactions before it (RelayGap). `is_member`: this node has
/// a primary record, or the database has an identity. If not, a relay log without replication settings predates the
/// cluster, and is discarded.
Result<GtidList> drain_received(DrainSteps& steps, bool is_member);

/// Returns everything that the server has received, applied or not, even if it was restarted since.
Result<GtidList> received_by(DrainSteps& steps);

}  // namespace systole::mysql
