// SPDX-License-Identifier: GPL-2.0-or-later
// DecisionKeeper writes the inputs of the leader's decisions to the pe-input files, in its own thread, so that nothing
// important waits for the disk. If the disk hangs, some decisions are not kept, but memory use stays limited.
#pragma once

#include <boost/asio/io_context.hpp>
#include <optional>
#include <string>

#include "cib/store/decisions.hpp"
#include "cib/store/posix_disk.hpp"
#include "common/log/log.hpp"
#include "crmd/controller/core.hpp"
#include "crmd/io/worker_thread.hpp"

namespace systole {

class DecisionKeeper {
 public:
  /// The directory is created with the first decision.
  DecisionKeeper(boost::asio::io_context& home, std::string directory, Log& log);

  void keep(controller::KeepDecision decision);

 private:
  Result<std::string> write(const controller::KeepDecision& decision);
  void done(std::uint64_t transition, const Result<std::string>& name);
  void failed(const std::string& why);

  const std::string directory_;
  Log& log_;
  unsigned waiting_ = 0;
  bool complained_ = false;  // a failure was logged; reset when it works again
  // Used only by the thread.
  std::optional<cib::PosixDisk> disk_;
  std::optional<cib::Decisions> decisions_;
  io::WorkerThread worker_;  // last, so that its thread ends before the members that it uses are destroyed
};

}  // namespace systole
