// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/own_server.hpp"
#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <map>
#include "agents/mysql/server/credentials.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/server_config.hpp"
#include "agents/mysql/server/variables.hpp"
#include "agents/mysql/sql/dialect.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/client/tool.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"
#include "common/os/subprocess.hpp"
#include "tools/mysql/commands.hpp"
#include "tools/mysql/dropin.hpp"

namespace systole::tools {
namespace {

void take_version(OwnServer& server, const Environment& env) {
  const auto dialect = mysql::ask_program(server.settings, env, Deadline::in(tool_timeout));
  if (!dialect) return server.faults.push_back(fmt::format("'{}': {}", server.settings.binary, dialect.error().what));
  server.dialect = *dialect;
  server.release = dialect->version();
  server.version = fmt::format("{} {}", to_string(dialect->product()), to_string(dialect->version()));
  if (const mysql::Version& oldest = dialect->traits().oldest_for_setup; dialect->version() < oldest)
    server.faults.push_back(fmt::format("'{}' is not {} {} or later ({})", server.settings.binary,
                                        to_string(dialect->product()), mysql::series_of(oldest), server.version));
}

void find_layout(OwnServer& server, agents::Values values, const Environment& env) {
  const auto asked = mysql::configured_options(server.settings, env, Deadline::in(tool_timeout));
  if (!asked) {
    server.faults.push_back(asked.error().what);
    return;
  }
  server.options = *asked;
  server.layout_known = true;
  values.fall_back(mysql::about_mysql(), mysql::fallbacks_from(server.options, values));
  server.settings = mysql::settings_from(values);
}

/// A packaged server and its clients may rely on the socket that is compiled into them, which is not the agent's
/// default.
void find_built_in_socket(OwnServer& server) {
  if (mysql::sets_option(server.options, "socket") || may_exist(server.settings.socket)) return;
  const auto help = mysql::ask_help(server.settings, {}, Deadline::in(tool_timeout));
  if (!help) return server.faults.push_back(help.error().what);
  if (const auto found = help->values.find("socket"); found != help->values.end())
    server.settings.socket = found->second;
}

void find_include_folder(OwnServer& server) {
  const auto text = read_file(server.settings.config);
  if (!text) {
    server.faults.push_back(fmt::format("the server's configuration '{}' cannot be read", server.settings.config));
    return;
  }
  server.include_folder = last_included_folder(*text);
  if (server.include_folder.empty())
    server.faults.push_back(
        fmt::format("'{}' has no line !includedir, so the server would not read Systole's settings. Add one as its "
                    "last line, such as '!includedir /etc/mysql/mariadb.conf.d/'",
                    server.settings.config));
}

void take_control_account(OwnServer& server, const std::string& credentials) {
  if (!may_exist(credentials)) return;
  const auto found = mysql::load_credentials(credentials);
  if (!found) {
    server.faults.push_back(found.error().what);
    return;
  }
  if (found->control.user) server.settings.control.user = *found->control.user;
  if (found->control.password) server.settings.control.password = *found->control.password;
  if (found->replication.user) server.settings.replication.user = *found->replication.user;
  if (found->replication.password) server.settings.replication.password = *found->replication.password;
  server.settings.password_round =
      mysql::parse_password_round(found->replication.round.value_or("")).value_or(mysql::PasswordRound{});
}

// A large server takes minutes to write its pages to the disk.
constexpr Duration service_timeout = 15min;
constexpr std::array<std::string_view, 3> script_names{"mariadb", "mysql", "mysqld"};

std::string script_of(std::string_view name) {
  return fmt::format("/etc/init.d/{}", name);
}

Result<void> must_run(const std::vector<std::string>& argv) {
  const auto out = run_tool(argv, service_timeout);
  return out ? Result<void>() : out.error();
}

Result<bool> starts_at_boot(std::string_view name) {
  for (const char level : {'2', '3', '4', '5'}) {
    const auto links = list_folder(fmt::format("/etc/rc{}.d", level));
    if (!links) return links.error();
    for (const std::string& link : *links)
      if (link.size() > 3 && link.front() == 'S' && link.substr(3) == name) return true;
  }
  return false;
}

Result<std::vector<OwnService>> find_scripts() {
  std::vector<OwnService> found;
  for (const std::string_view name : script_names) {
    if (::access(script_of(name).c_str(), X_OK) != 0) continue;
    const auto status = run_child({script_of(name), "status"}, process_environment(), boot_time() + service_timeout);
    if (!status) return status.error();
    const auto enabled = starts_at_boot(name);
    if (!enabled) return enabled.error();
    found.push_back({.kind = OwnService::Kind::script,
                     .name = std::string(name),
                     .active = status->code == 0,
                     .enabled = *enabled});
  }
  return found;
}

}  // namespace

OwnServer check_server(const std::string& credentials, const Environment& parameters) {
  const Environment env = process_environment();
  const agents::Values values(mysql::about_mysql(), parameters);
  OwnServer server{.settings = mysql::settings_from(values)};
  if (::access(server.settings.binary.c_str(), X_OK) != 0) {
    server.faults.emplace_back(
        "no database server is installed here: apt install mariadb-server (or mysql-server, or dnf)");
    return server;
  }
  take_version(server, env);
  find_layout(server, values, env);
  if (server.layout_known && parameters.empty()) find_built_in_socket(server);
  find_include_folder(server);
  if (::getpwnam(server.settings.user.c_str()) == nullptr)
    server.faults.push_back(
        fmt::format("the user '{}', as which the server would run, does not exist", server.settings.user));
  std::map<std::string, std::string_view> needs{
      {program_of(server.settings.product, mysql::Tool::client), server.traits().client_package}};
  if (!server.traits().clones) needs["mariadb-backup"] = "mariadb-backup";
  for (const auto& [program, package] : needs)
    if (!find_in_path(program, env))
      server.faults.push_back(fmt::format("'{}' is not installed: install the package {}", program, package));
  for (std::string& fault : mysql::unsafe_options(server.options)) server.faults.push_back(std::move(fault));
  take_control_account(server, credentials);
  const auto process = mysql::ServerProcess::find(server.settings.place());
  if (process) server.pid = process->pid();
  if (!process && !is_absent(process)) server.faults.push_back(process.error().what);
  return server;
}

bool OwnServer::has_log() const {
  return traits().logs_by_default || mysql::sets_option(options, "log-bin");
}

Login control_login(const OwnServer& server) {
  return {.socket = server.settings.socket,
          .user = server.settings.control.user,
          .password = server.settings.control.password,
          .server_user = server.settings.user,
          .product = server.settings.product};
}

std::string describe(const OwnService& service) {
  return fmt::format("{} {} {} {}", service.kind == OwnService::Kind::unit ? "unit" : "script", service.name,
                     service.active ? "active" : "inactive", service.enabled ? "enabled" : "disabled");
}

std::optional<OwnService> parse_service(std::string_view text) {
  const auto parts = words(text);
  if (parts.size() != 4 || (parts[0] != "unit" && parts[0] != "script")) return {};
  return OwnService{.kind = parts[0] == "unit" ? OwnService::Kind::unit : OwnService::Kind::script,
                    .name = parts[1],
                    .active = parts[2] == "active",
                    .enabled = parts[3] == "enabled"};
}

std::vector<OwnService> parse_units(std::string_view shown) {
  std::vector<OwnService> found;
  OwnService unit;
  bool loaded = false;
  const auto take = [&] {
    if (loaded && !unit.name.empty() && std::ranges::find(found, unit.name, &OwnService::name) == found.end())
      found.push_back(unit);
    unit = OwnService{};
    loaded = false;
  };
  for (const std::string& line : split(shown, '\n')) {
    if (trim(line).empty()) take();
    const std::size_t equals = line.find('=');
    if (equals == std::string::npos) continue;
    const std::string name = line.substr(0, equals), value = line.substr(equals + 1);
    if (name == "Id") unit.name = value;
    if (name == "LoadState") loaded = value == "loaded";
    if (name == "ActiveState") unit.active = value != "inactive" && value != "failed";
    if (name == "UnitFileState") unit.enabled = value.starts_with("enabled");
  }
  take();
  return found;
}

Result<std::vector<OwnService>> find_services() {
  if (!systemd_runs()) return find_scripts();
  std::vector<std::string> units{"mariadb.service", "mysql.service", "mysqld.service", "mariadb.socket",
                                 "mariadb-extra.socket"};
  // Units of the administrator may start the server, too.
  std::vector<std::string> triggers{"systemctl", "show", "--value", "--property=TriggeredBy"};
  triggers.insert(triggers.end(), units.begin(), units.end());
  const auto triggering = run_tool(triggers, service_timeout);
  if (!triggering) return triggering.error();
  for (const std::string& unit : words(*triggering)) units.push_back(unit);
  std::vector<std::string> command{"systemctl", "show", "--property=Id,LoadState,ActiveState,UnitFileState"};
  command.insert(command.end(), units.begin(), units.end());
  const auto shown = run_tool(command, service_timeout);
  if (!shown) return shown.error();
  return parse_units(*shown);
}

Result<void> set_running(const OwnService& service, bool on) {
  const char* const action = on ? "start" : "stop";
  if (service.kind != OwnService::Kind::unit) return must_run({script_of(service.name), action});
  // Failed starts may have reached the unit's limit. This fails for a unit that is not loaded.
  if (on) static_cast<void>(must_run({"systemctl", "reset-failed", service.name}));
  return must_run({"systemctl", action, service.name});
}

Result<void> set_at_boot(const OwnService& service, bool on) {
  if (service.kind == OwnService::Kind::unit) return must_run({"systemctl", on ? "enable" : "disable", service.name});
  // Debian's program for the links of init scripts comes first, then Red Hat's.
  const auto done = must_run({"update-rc.d", service.name, on ? "enable" : "disable"});
  if (done || done.error().code != Errc::not_found) return done;
  return must_run({"chkconfig", service.name, on ? "on" : "off"});
}

namespace {

/// With each update, the MySQL package of Debian and Ubuntu starts a server of its own on the datadir, and writes to
/// it. It does not while this path exists, to which it then refers the administrator. One that is not ours stays.
Result<void> set_package_frozen(const std::string& explanation, bool on) {
  const std::string link = "/etc/mysql/FROZEN";
  if (!may_exist(folder_of(link))) return {};
  std::error_code failed;
  const bool is_ours = std::filesystem::read_symlink(link, failed) == explanation;
  if (failed && failed.value() != ENOENT && failed.value() != EINVAL)
    return errno_error(fmt::format("cannot read '{}'", link), failed.value());
  if (on ? ::symlink(explanation.c_str(), link.c_str()) != 0 && errno != EEXIST
         : is_ours && ::unlink(link.c_str()) != 0)
    return errno_error(fmt::format("cannot {} '{}'", on ? "create" : "remove", link));
  return flush_folder(folder_of(link));
}

}  // namespace

/// A mask would make the units fail that require this one. An unmet condition does not.
Result<void> set_locked(const OwnService& service, bool on) {
  if (service.kind != OwnService::Kind::unit) return {};
  const std::string units = "/etc/systemd/system", folder = fmt::format("{}/{}.d", units, service.name),
                    path = folder + "/zz-systole.conf";
  if (on) {
    const std::string text = fmt::format(
        "# Written by 'systole mysql'. 'systole mysql leave' removes it.\n"
        "# The cluster runs the database server. After an update of its package, run 'systole mysql upgrade'.\n[Unit]\n"
        "Description=Database server, now run by the cluster: use 'systole mysql restart' and 'systole mysql status'\n"
        "RefuseManualStart=yes\nConditionPathExists=!{}\n",
        path);
    if (const auto made = make_folder(folder); !made) return made;
    if (const auto written = write_file(path, text, true); !written) return written;
  } else {
    if (const auto removed = remove_file(path); !removed) return removed;
    ::rmdir(folder.c_str());  // it may have other files
  }
  if (service.name == "mysql.service")
    if (const auto set = set_package_frozen(path, on); !set) return set;
  const auto flushed = flush_folder(on || !is_folder(folder) ? units : folder);
  return flushed ? must_run({"systemctl", "daemon-reload"}) : flushed;
}

std::string names_of(const std::vector<OwnService>& services) {
  std::vector<std::string> names;
  for (const OwnService& each : services)
    if (each.active || each.enabled) names.push_back(each.name);
  return join(names, ", ");
}

}  // namespace systole::tools
