// SPDX-License-Identifier: GPL-2.0-or-later
// `systole config` shows and changes the settings of the whole cluster as lines NAME=VALUE:
//
//   deadtime, mode, …      the shared words of cluster.conf
//   stonith-timeout, …     cluster options
//   RESOURCE.NAME          a parameter of the resource's agent
//   [RESOURCE.]backup.KEY  a database's parameter backup_KEY
//   RESOURCE.meta.NAME     a meta attribute
#pragma once

#include <string>
#include <vector>

#include "cib/model/configuration.hpp"
#include "common/client/daemon_link.hpp"
#include "common/client/tool.hpp"
#include "tools/cluster/settings_request.hpp"

namespace CLI {
class App;
}

namespace systole::tools {

struct ConfigOptions {
  std::string name;                   // get
  std::vector<std::string> settings;  // set: NAME=VALUE; an empty value removes the setting
  std::string file;                   // diff: in the format of `show`; "" shows the last change
  bool yes = false, json = false;
};

void describe_config(CLI::App& app, ConfigOptions& options);
/// Without `yes`, a change is only shown, and the exit code is needs_force.
int config_command(SocketLink& daemon, const Console& console, const std::string& verb, const ConfigOptions& options);
/// See SettingsPort::change_cib.
Result<void> set_in_cib(DaemonLink& daemon, const std::vector<CibSetting>& settings);
/// Sets backup.KEY for each key that has a value. Returns whether that was a change.
Result<bool> set_backups(DaemonLink& daemon, const std::string& database, const cib::Pairs& values);

}  // namespace systole::tools
