// SPDX-License-Identifier: GPL-2.0-or-later
// Has a child process take a census of the server's clients about once a second, and keeps what the report says of
// them.
#pragma once

#include <string>
#include <vector>

#include "agents/mysql/helper/watches.hpp"

namespace systole::mysql {

class ClientWatch {
 public:
  /// Both must outlive this object.
  ClientWatch(LocalInstance& instance, HelperLog& log);

  /// Call this after each sample, when that has its `archives`. It never waits for the server.
  void step(ServerView& seen, const SyncCoordinator& sync);

 private:
  void collect(const Result<std::string>& answer);
  void forget_changed(const ServerView& seen, const SyncCoordinator& sync);
  void remember();

  LocalInstance& instance_;
  HelperLog& log_;
  Worker worker_{30s};
  RememberedClients stored_;
  std::vector<std::string> shut_out_;
  ClientReport report_;
  std::uint64_t times_written_to_ = 0, epoch_ = 0;
  Time begun_{}, next_census_{}, next_list_{};
  Time succeeded_ = boot_time(), troubled_ = boot_time();
};

}  // namespace systole::mysql
