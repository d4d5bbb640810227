// SPDX-License-Identifier: GPL-2.0-or-later
// The agent ocf:systole:mysql. Each action gathers facts, lets pure functions such as judge() and elect() decide, and
// then acts. The actions are in files of the same names; server, replication and cluster hold what they share.
#pragma once

#include <string>

#include "agents/kit/agent.hpp"
#include "agents/mysql/replication/plain_replication.hpp"
#include "agents/mysql/replication/replication.hpp"
#include "agents/mysql/replication/server.hpp"
#include "agents/mysql/server/process.hpp"
#include "agents/ocf/mysql/cluster.hpp"
#include "common/base/handles.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

class MysqlAgent : public agents::Agent {
 public:
  const agents::About& about() const override { return about_mysql(); }
  /// Returns the locations of files from the server's own configuration.
  agents::Fallbacks fallbacks(agents::Call& call) override;
  OcfCode validate(agents::Call& call) override;
  OcfCode start(agents::Call& call) override;
  OcfCode stop(agents::Call& call) override;
  OcfCode monitor(agents::Call& call) override;
  OcfCode promote(agents::Call& call) override;
  OcfCode demote(agents::Call& call) override;
  OcfCode notify(agents::Call& call) override;
  OcfCode extra(agents::Call& call) override;  // watch, preflight, copy, upgrade

 protected:
  /// Applies everything received, before a promotion. A test program overrides it to do nothing, and shows that the
  /// loss is detected.
  virtual Result<GtidList> drain(Server& server, const Settings& settings, Deadline deadline);

 private:
  /// Like ServerProcess::find(), but if the datadir is unknown, every server on this machine may be the right one.
  Result<ServerProcess> find_server(const Settings& settings) const;
  OcfCode watch(agents::Call& call);
  OcfCode preflight(agents::Call& call);
  OcfCode copy(agents::Call& call);
  OcfCode upgrade(agents::Call& call);
  OcfCode promote_by_record(agents::Call& call, const Settings& settings, Server& server, Cluster& cluster);
  OcfCode promote_by_histories(agents::Call& call, const Settings& settings, Server& server, Cluster& cluster);
  OcfCode promote_plain(agents::Call& call, const Settings& settings, Server& server, Cluster& cluster,
                        PositionKind track);

  // Set by fallbacks(): all options of the server for actions that prepare one; for others perhaps only
  // additional_parameters.
  std::vector<std::string> configured_;
  bool wants_events_ = false;           // the server's configuration turns the event scheduler on
  std::string configuration_fault_;     // why the server cannot read its own configuration
  bool knows_datadir_ = true;           // from a parameter or from that configuration
  Dialect dialect_ = Dialect::usual();  // of the program that start launches; set by validate
};

/// Reports why ServerProcess::find() has failed: not_running only if that is certain.
OcfCode without_server(agents::Call& call, const Result<ServerProcess>& found);

/// Returns whether the action needs all that a start needs. The server's configuration is then read again and checked.
bool prepares_server(std::string_view action);

/// Provides what a server needs before it can start: folders that its user can write to, and a database.
/// Returns `permission` if a folder cannot be created or the server's user cannot write to it, and `generic` if no
/// database could be created. `record` is the newest known record.
OcfCode prepare(const Settings& settings, agents::Call& call, Cluster& cluster, const Record& record,
                Deadline deadline);

/// Opens the error log for the server's first messages. In a folder of root's, root creates the file and gives it to
/// the server's user; any other file is opened with that user's rights.
Result<Fd> open_error_log(const Settings& settings);

/// Calls follow() and waits up to `timeout` until this server has reached the primary's position. Updates the
/// MustFollow mark and the memo.
Result<void> follow_and_wait(Server& server, const Settings& settings, Cluster& cluster, const PrimaryAddress& primary,
                             Deadline deadline, Duration timeout, Log& log);

}  // namespace systole::mysql
