// SPDX-License-Identifier: GPL-2.0-or-later
// The agent starts the server itself, but with the environment, the limits and the sandbox of its systemd unit. It
// reads the unit's files, so that no start waits for systemd (ADR 79). Sources: systemd.unit(5), systemd.exec(5).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agents/mysql/protocol/unit_summary.hpp"
#include "agents/mysql/server/settings.hpp"
#include "common/base/result.hpp"
#include "common/os/exec_context.hpp"
#include "common/os/launch.hpp"

namespace systole::mysql {

struct ServerUnit {
  std::map<std::string, std::string> environment = {};
  std::vector<gid_t> groups = {};
  std::map<std::string, mode_t> folders = {};  // that are created for the server's user
  ExecContext context = {.umask = 022};
  bool has_private_tmp = false;
  UnitSummary summary = {};
  std::vector<std::string> ignored = {};  // the directives that have an effect only under systemd
  std::vector<std::string> faults = {};   // why others cannot be applied on this machine
};
/// Reads Settings::unit and its drop-ins. Without one, the result has the defaults. Like systemd, this skips invalid
/// lines, and fails if a required EnvironmentFile cannot be read. `root` precedes the paths in tests.
Result<ServerUnit> read_unit(const Settings& settings, const std::string& root = "");

/// Takes the text of a mount unit. Returns "" if it names no mount point.
std::string mount_point_of_unit(std::string_view text);

/// All that a server's process gets, besides its arguments.
struct ServerContext {
  ProcessUser user = {};
  std::vector<std::string> environment = {};  // NAME=value; without the agent's parameters, which include passwords
  ExecContext exec = {};
  std::vector<std::string> faults = {};  // see ServerUnit
};
/// The variable in which a running server keeps the summary of its unit, as it was at the start.
inline constexpr std::string_view summary_variable = "SYSTOLE_UNIT";
/// Takes ServerProcess::unit_summary(). If that has failed, as it does in a container without CAP_SYS_PTRACE, the
/// unit's present files stand in for it, and the summary says so.
std::string running_summary(const Settings& settings, const Result<std::string>& of_process);
/// Returns a folder below `parent` that others cannot reach. systemd-tmpfiles spares this name until the next boot.
Result<std::string> private_folder_in(const std::string& parent, const std::string& unit);
/// Also creates the folders that the sandbox needs.
Result<ServerContext> prepare_context(const Settings& settings);

}  // namespace systole::mysql
