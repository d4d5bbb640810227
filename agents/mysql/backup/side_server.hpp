// SPDX-License-Identifier: GPL-2.0-or-later
// A private server on the data of a backup. It runs beside the node's own server, and must not touch its files.
#pragma once

#include <map>

#include "agents/mysql/server/private_server.hpp"
#include "agents/mysql/server/server.hpp"

namespace systole::mysql {

struct SideServer {
  PrivateServer process;
  LocalServer session;  // of the agent's account

  /// The log in the datadir that apply_log() applies. It must exist before the start.
  static constexpr std::string_view relay_log = "systole-restore.000001", relay_index = "systole-restore.index";

  /// The engines whose rows are on other servers or in other files, such as FEDERATED.
  enum class RemoteEngines { off, as_configured };

  /// `purpose` is part of the name of its socket.
  static Result<SideServer> start(const Settings& settings, const std::string& datadir, const std::string& purpose,
                                  const std::vector<std::string>& more_options = {},
                                  RemoteEngines engines = RemoteEngines::off);
  /// Fails if one of them is on all the same. Call it again after install_live_plugins().
  Result<void> check_no_remote_engine();
  Result<void> stop() { return process.stop(30min); }

  struct Applied {
    History position;
    std::string refusal;  // why the applier has stopped there; "": it has reached its goal
    bool lacks_table = false, lacks_engine = false;
  };
  /// Has the server's applier lead from one position to the other. An error of `meanwhile` ends the wait.
  Result<Applied> apply_log(const History& from, const History& to, const std::function<Result<void>()>& meanwhile);

  /// Fails if the log has changed the agent's own account so that the database could not be promoted.
  Result<void> check_login(Settings settings) const;
  /// INSTALL is not logged, so a backup lacks the later plugins and components. Keyrings are left out.
  Result<void> install_live_plugins(const Settings& settings);

  /// Returns a checksum for each definition, each account and the rows of each table, by a name for messages.
  Result<std::map<std::string, std::string>> checksums(const Settings& settings);
  static constexpr std::string_view unreadable = "?";  // in place of a checksum

 private:
  Result<bool> has_remote_engine(std::string_view status);
  bool is_turned_off(unsigned error);
};

}  // namespace systole::mysql
