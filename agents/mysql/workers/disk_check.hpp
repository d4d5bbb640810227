// SPDX-License-Identifier: GPL-2.0-or-later
// Checks whether the server can still write to its disk. If the disk is full, the server does not fail: its commits
// wait for space, and it answers all other queries. So a small file is written regularly to the folders of its data and
// of its binary logs. This is done as the server's user, who cannot use reserved blocks. A commit that waits for a
// replica is not mistaken for a full disk.
#pragma once

#include <sys/types.h>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/workers/worker.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/os/launch.hpp"

namespace systole::mysql {

/// Whether the folder's file system has no free block for ordinary users. This returns immediately, but a disk can
/// refuse writes for other reasons, too.
bool is_full(const std::string& folder);

class DiskCheck {
 public:
  /// A child process writes to `folder`, because a disk that hangs blocks any process that uses it.
  DiskCheck(const std::string& folder, std::optional<ProcessUser> as)
      : folders_{folder}, worker_(std::nullopt, std::move(as)) {}

  /// Also checks the folder of the binary log with this base name. An empty name is ignored.
  void add_log(const std::string& log);
  /// The same, and each check that writes advances the log's stamp (log_stamp.hpp).
  void stamp_log(const std::string& log);
  /// Starts or ends a check if it is time. Call this often; it never waits.
  void step(Time now);
  /// Whether a check has ended or timed out.
  bool has_answer() const { return has_answer_; }
  /// The result of the last complete check, or of one that takes too long.
  const std::optional<Fault>& fault() const { return fault_; }
  /// Whether the present check takes too long.
  bool hangs() const { return hangs_; }
  /// When the present check began.
  Time asked_at() const { return begun_; }
  /// Whether less than 5 % and less than 10 GiB of one of the disks is free.
  bool is_scarce() const { return scarce_; }
  /// Since when the disk has refused writes, or has not answered; nullopt: it does not.
  const std::optional<Time>& failing_since() const { return failing_since_; }

 private:
  void ended(Time now, int code);

  std::vector<std::string> folders_;
  std::string stamped_log_;
  Worker worker_;
  Time begun_{}, next_{}, next_write_{};
  bool has_answer_ = false, scarce_ = false, hangs_ = false;
  std::optional<Fault> fault_;
  std::optional<Time> failing_since_;
};

/// Makes one check, and fails only if a disk does not answer. `log`: see DiskCheck::add_log().
Result<void> check_disk_answers(const std::string& folder, std::optional<ProcessUser> as, Time deadline,
                                const std::string& log = {});

// Finds out whether the server can continue after its disk was full. A commit that finds no space for the binary log
// waits, and all others wait behind it. The server retries only once per minute, but immediately if the connection is
// killed: then the commit is written as usual, and only its client gets no answer. If the space were still
// insufficient, part of a transaction would remain in the log, and no replica could read on. So there must be space for
// everything that the server may still want to write.

/// The size of the server's temporary files in bytes. They contain the transactions that are not in its binary log yet.
Result<std::uint64_t> unwritten_bytes(pid_t server);

/// Whether the disk of the binary log is known to have enough space for these bytes. `log` is the log's base name.
bool has_room_again(pid_t server, const std::string& log);

}  // namespace systole::mysql
