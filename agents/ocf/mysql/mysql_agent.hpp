// SPDX-License-Identifier: GPL-2.0-or-later
// The agent ocf:systole:mysql. Its actions connect the controller (agents/mysql/protocol) to this machine and to the
// cluster manager, see instance.hpp.
#pragma once

#include <string>

#include "agents/kit/agent.hpp"
#include "agents/mysql/lifecycle/cluster.hpp"
#include "agents/mysql/lifecycle/sql_server.hpp"
#include "agents/mysql/server/process.hpp"
#include "agents/mysql/server/replication.hpp"
#include "agents/mysql/server/server.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

class MysqlAgent : public agents::Agent {
 public:
  MysqlAgent();
  const agents::About& about() const override { return about_mysql(); }
  /// Returns the locations of files from the server's own configuration.
  agents::Fallbacks fallbacks(agents::Call& call) override;
  OcfCode validate(agents::Call& call) override;
  OcfCode start(agents::Call& call) override;
  /// Begins a requested copy, and leaves a process that has the start tried again as soon as its cause may be gone.
  void start_failed(agents::Call& call) override;
  OcfCode stop(agents::Call& call) override;
  OcfCode monitor(agents::Call& call) override;
  OcfCode promote(agents::Call& call) override;
  OcfCode demote(agents::Call& call) override;
  OcfCode notify(agents::Call& call) override;
  OcfCode reload(agents::Call& call) override;
  OcfCode extra(agents::Call& call) override;  // watch, copy, upgrade

 protected:
  Program program_;  // set by fallbacks() and validate()

 private:
  OcfCode watch(agents::Call& call);
  OcfCode copy(agents::Call& call);
  OcfCode upgrade(agents::Call& call);
  static int await_repair(agents::Call& call, bool disk_hung);

  bool disk_hung_ = false;  // that is why the start has failed
};

/// Does a monitor with this environment within 100 ms, if it has nothing to repair, to publish or to log. Otherwise it
/// returns nullopt. It changes nothing.
std::optional<OcfCode> routine_monitor(Environment env);

/// Reports why ServerProcess::find() has failed: not_running only if that is certain.
OcfCode without_server(agents::Call& call, const Result<ServerProcess>& found);

/// Returns whether the action needs all that a start needs. The server's configuration is then read again and checked.
bool prepares_server(std::string_view action);

}  // namespace systole::mysql
