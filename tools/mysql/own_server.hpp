// SPDX-License-Identifier: GPL-2.0-or-later
// The installed database server, as ocf:systole:mysql would find it: program, configuration and paths.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "agents/mysql/protocol/server_version.hpp"
#include "agents/mysql/server/settings.hpp"
#include "common/base/result.hpp"
#include "tools/mysql/client.hpp"

namespace systole::tools {

struct OwnServer {
  mysql::Settings settings;
  std::vector<std::string> options = {};       // from its configuration
  std::string version = {};                    // for messages, such as "MariaDB 10.11.6"
  std::optional<mysql::Version> release = {};  // absent if the program does not say it
  std::string include_folder = {};             // where drop-in files are read; "" if nowhere
  std::vector<std::string> faults = {};
  bool layout_known = false;      // its configuration could be read; otherwise `settings` has default paths
  std::optional<pid_t> pid = {};  // set if it is running
  bool names_needed = true;       // accounts contain host names; false only after a check
  mysql::Dialect dialect = mysql::Dialect::usual();

  const mysql::Traits& traits() const { return settings.traits(); }
  /// Returns whether its configuration gives it a binary log.
  bool has_log() const;
};
/// `credentials` is the agent's file with the account, and may be missing. `parameters` are those of the resource, as
/// the agent's environment has them.
OwnServer check_server(const std::string& credentials, const Environment& parameters = {});

/// The agent's own account.
Login control_login(const OwnServer& server);

// The services that start a database server at boot and must be disabled in a cluster: systemd units, or init scripts
// if systemd is not running.

struct OwnService {
  enum class Kind { unit, script } kind = Kind::unit;
  std::string name;  // "mariadb.service", or "mariadb" for /etc/init.d/mariadb
  bool active = false, enabled = false;
  bool operator==(const OwnService&) const = default;
};

/// "unit mariadb.service active enabled".
std::string describe(const OwnService& service);
std::optional<OwnService> parse_service(std::string_view text);

/// Parses the output of `systemctl show --property=Id,LoadState,ActiveState,UnitFileState UNIT…`. A unit with several
/// names counts once; masked ones and those that are not installed are omitted.
std::vector<OwnService> parse_units(std::string_view shown);

Result<std::vector<OwnService>> find_services();

/// These functions wait until the operation is complete, and succeed if nothing is to be done.
Result<void> set_running(const OwnService& service, bool on);
Result<void> set_at_boot(const OwnService& service, bool on);
/// Keeps systemd from starting the unit, also for another unit that wants or requires it; that one still starts. A
/// start by hand is refused, and the unit's description says what to run instead. Init scripts stay as they are.
Result<void> set_locked(const OwnService& service, bool on);

/// Returns the names of the services that are active or enabled, separated by commas.
std::string names_of(const std::vector<OwnService>& services);

}  // namespace systole::tools
