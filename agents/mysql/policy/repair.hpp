// SPDX-License-Identifier: GPL-2.0-or-later
// The job `repair`: makes a read-only server follow its primary. It restarts a stopped thread, sets replication up,
// rolls errant transactions back, or replaces the database by a new copy, whichever is the least that helps. It holds
// the lock only while it changes the server, and can be killed at any moment.
#pragma once

#include <functional>
#include <string>

#include "agents/mysql/policy/copy_limits.hpp"
#include "agents/mysql/protocol/ports.hpp"

namespace systole::mysql {

enum class RepairCause {
  /// A monitor, an operation or a command has asked. Before that, the server is only examined, because an administrator
  /// may stop replication or write to it during maintenance, when no monitor runs.
  requested,
  written_to,  // clients may have written to this replica
  stuck,       // replication does not work; in the other cases, the histories are compared even if it does
  /// The server does not start, and an administrator wants a new copy. This cause has the job `replacement`.
  failed_start,
};

/// What only repairs need of the machine, beside the ports of the Instance.
class RepairPort {
 public:
  virtual ~RepairPort() = default;
  /// Is called with each step, for the status.
  using Progress = std::function<void(const std::string&)>;

  /// Starts the job, which calls repair().
  virtual Result<void> start_job(RepairCause cause) = 0;
  /// Samples the server. `primary` is the node that it should follow; "": none.
  virtual Facts facts(const std::string& primary, Time deadline) = 0;

  /// Archives the transactions that the primary does not have, and undoes them. Returns why that is impossible; "": the
  /// server can follow now. After an error, try again.
  virtual Result<std::string> roll_back(const Lock& lock, const std::string& primary, const Progress& progress) = 0;

  /// The caller sets CopyFacts::epoch and CopyFacts::asked.
  virtual CopyFacts copy_facts() = 0;
  /// Fails if the disk has no room for a second database of this size, or if that could not replace this one.
  virtual Result<void> check_room() = 0;
  /// Receives a copy beside the running server. `begins` is called when the donor starts to send.
  virtual Result<void> fetch_copy(const std::string& donor, const Progress& progress,
                                  const std::function<void()>& begins) = 0;
  /// Archives what the donor does not have, and has the next start use the fetched copy. No session can write from then
  /// on, until this process ends. `own` is this node's record. For `disposable`, see is_disposable().
  virtual Result<void> adopt_copy(const Lock& lock, const Record& own, bool disposable) = 0;
};

/// Returns when the server follows, when it has been ended for its new copy, or when this job can do nothing more. The
/// result is in Repairs::progress.
void repair(const Instance& instance, RepairPort& port, RepairCause cause);

/// Call this after a failed start, before its stop. It answers a request for a new copy on this node, and starts the
/// job `replacement` for one that was accepted, also if an earlier job has died or is frozen.
void replace_if_requested(const Instance& instance, RepairPort& port);

}  // namespace systole::mysql
