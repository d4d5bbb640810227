// SPDX-License-Identifier: GPL-2.0-or-later
// Finds what is wrong before anything runs, and reports it with an exit code and a sentence. The codes are those of
// ocf:heartbeat:mysql: 5 if something is missing, but a monitor returns 1 if the server runs all the same, and 7 if it
// does not. The stop action checks nothing.
#include <fmt/format.h>

#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/helper/long_start.hpp"
#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/protocol/exit_reasons.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/server/server_config.hpp"
#include "agents/mysql/server/variables.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {

namespace {

using agents::Call;

struct ValidationFault {
  OcfCode code = OcfCode::ok;
  std::string what = {};
};

/// Checks the datadir, unless the start action will create it or move a database into it.
ValidationFault fault_of_datadir(const Settings& settings, bool may_be_made) {
  if (may_be_made && settings.enable_creation) return {};
  if (!is_folder(settings.datadir))
    return {OcfCode::not_installed, fmt::format("directory '{}' does not exist (parameter datadir)", settings.datadir)};
  if (::geteuid() == 0 && !is_folder(settings.datadir + "/mysql") &&
      !(may_be_made && CopyPlaces(settings).is_pending()))
    return {OcfCode::not_installed, fmt::format("'{}' contains no database: mount it, copy the primary's, or create "
                                                "one, for example by enable_creation=true",
                                                settings.datadir)};
  return {};
}

ValidationFault first_fault(const Settings& settings, bool may_be_made) {
  if (::access(settings.binary.c_str(), X_OK) != 0)
    return {OcfCode::not_installed,
            fmt::format("there is no server program '{}': install mariadb-server or set the parameter binary",
                        settings.binary)};
  if (::access(settings.config.c_str(), R_OK) != 0)
    return {OcfCode::not_installed,
            fmt::format("cannot read the configuration file '{}' (parameter config)", settings.config)};
  if (::getpwnam(settings.user.c_str()) == nullptr)
    return {OcfCode::not_installed, fmt::format("user '{}' does not exist (parameter user)", settings.user)};
  if (::getgrnam(settings.group.c_str()) == nullptr)
    return {OcfCode::not_installed, fmt::format("group '{}' does not exist (parameter group)", settings.group)};
  if (ValidationFault fault = fault_of_datadir(settings, may_be_made); fault.code != OcfCode::ok) return fault;
  return {code_of_credentials(settings), settings.credentials_fault.value_or(Error{}).what};
}

/// A monitor looks for the process even if something is not installed. That matters only while the server runs, because
/// it could not be started again.
OcfCode before_monitor(const Settings& settings, Call& call) {
  const ValidationFault fault = first_fault(settings, true);
  if (fault.code == OcfCode::ok || !find_server(settings, {})) return OcfCode::ok;
  return call.fail(OcfCode::error, "the server is running, but could not be restarted: {}", fault.what);
}

void warn_of_running_server(const Settings& settings, Call& call) {
  if (!ServerProcess::find(settings.place())) return;
  const Deadline deadline = Deadline(call.deadline()).within(settings.sql_timeout);
  auto server = LocalServer::connect(settings, deadline);
  if (server)
    warn_of_dangers(*server, settings, call, deadline);
  else if (::geteuid() == 0)
    call.log().warning("the running server could not be checked: {}", server.error().what);
}

}  // namespace

bool prepares_server(std::string_view action) {
  return action == "start" || action == "copy" || action == "validate-all";
}

OcfCode MysqlAgent::validate(Call& call) {
  Settings settings = settings_of(call);
  if (const auto faults = value_faults(settings, call.params()); !faults.empty())
    return call.explain(OcfCode::not_configured, join(faults, "; "));
  const bool starts = prepares_server(call.action());
  if (call.action() == "start" && is_new_machine(settings)) return call.explain(OcfCode::not_installed, not_joined);
  if (call.action() == "copy") settings.enable_creation = true;  // this action needs no database
  // A running server may accept the agent's login all the same. If not, the action reports it.
  if (!starts) settings.credentials_fault.reset();
  if (call.action() == "monitor") return before_monitor(settings, call);
  if (const auto there = starts ? check_mounted(settings.datadir, program_.options) : Result<void>(); !there)
    return call.explain(OcfCode::not_installed, there.error().what);
  if (const ValidationFault fault = first_fault(settings, starts || LongStart(call).runs()); fault.code != OcfCode::ok)
    return call.explain(fault.code, fault.what);
  if (!starts) return OcfCode::ok;
  for (const auto& [name, value] : parse_variables(settings.variables)) {
    const auto settable = check_settable(name, value);
    if (!settable && call.action() == "validate-all")
      return call.explain(OcfCode::not_configured, settable.error().what);
    if (!settable) call.log().warning("ignored: {}", settable.error().what);
    if (exceeds_memory(name, value)) call.log().warning("ignored: {} exceeds this machine's memory", name);
  }
  // The following faults concern only this machine: `configured` would make the manager stop the healthy instances
  // elsewhere.
  const auto dialect = dialect_of_program(settings, call.environment(), Deadline(call.deadline()).within(5s));
  if (!dialect) return call.explain(OcfCode::not_installed, dialect.error().what);
  if (dialect->product() != settings.product)
    return call.fail(OcfCode::bad_arguments,
                     "'{}' is {}, but its real name is that of {}: set the parameter binary to the server itself",
                     settings.binary, to_string(dialect->product()), to_string(settings.product));
  if (!dialect->traits().has_extra_port && settings.extra_port != 0)
    return call.fail(OcfCode::bad_arguments, "'{}' is MySQL, which has no extra-port: remove the parameter extra_port",
                     settings.binary);
  if (!program_.configuration_fault.empty()) return call.explain(OcfCode::not_installed, program_.configuration_fault);
  if (const auto lasting = check_log_paths(settings.datadir, program_.options); !lasting && settings.promotable)
    return call.explain(OcfCode::not_installed, lasting.error().what);
  // If there are several, the server uses the first one.
  if (const auto other = option_value(program_.options, "user"); other && *other != settings.user)
    return call.fail(
        OcfCode::bad_arguments,
        "parameter 'user' is '{}', but '{}' sets user={}, which the server uses: set both to the same user",
        settings.user, settings.config, *other);
  if (!call.meta().is_promotable()) return OcfCode::ok;
  if (const auto unsafe = unsafe_options(program_.options); !unsafe.empty())
    return call.explain(OcfCode::bad_arguments, join(unsafe, "; "));
  if (call.action() == "validate-all") warn_of_running_server(settings, call);
  return OcfCode::ok;
}

}  // namespace systole::mysql
