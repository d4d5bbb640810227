// SPDX-License-Identifier: GPL-2.0-or-later
// Queries the local database over one open connection, with a few statements that never wait for a commit. The primary
// record comes from files of the agent's helper process; no program is started.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "agents/mysql/replication/server.hpp"
#include "common/clock/clock.hpp"
#include "tools/mysql/endpoint/lag.hpp"
#include "tools/mysql/endpoint/parameters.hpp"
#include "tools/mysql/endpoint/seen.hpp"

namespace systole::endpoint {

class NodeSampler {
 public:
  /// `keeper` must outlive this object. A query takes at most `patience`.
  NodeSampler(ParameterKeeper& keeper, Duration patience) : keeper_(keeper), patience_(patience) {}

  /// Must always be called from the same thread.
  Seen look();

 private:
  Result<void> ask(const mysql::Settings& settings, Seen& seen, Deadline deadline);
  Result<void> ask_stream(Seen& seen, Deadline deadline);
  void ask_beat(Stream& stream, Deadline deadline);
  void note_silence(Seen& seen, const Error& error);
  void note_role(Seen& seen);

  ParameterKeeper& keeper_;
  const Duration patience_;
  std::shared_ptr<const Parameters> parameters_;
  std::optional<mysql::Server> server_;
  std::string progress_;  // of the receiver, to see whether it still receives
  Time progressed_{};
  BeatWatch beat_;
  Time no_beat_until_{};  // the heartbeat table did not exist; query it again then
  std::string role_, since_;
};

}  // namespace systole::endpoint
