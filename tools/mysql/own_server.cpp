// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/own_server.hpp"

#include <fmt/format.h>
#include <pwd.h>
#include <signal.h>
#include <unistd.h>

#include "agents/kit/agent.hpp"
#include "agents/mysql/server/credentials.hpp"
#include "agents/mysql/server/dialect.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/server_config.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/subprocess.hpp"
#include "tools/mysql/commands.hpp"
#include "tools/mysql/dropin.hpp"

namespace systole::tools {
namespace {

constexpr Duration kill_timeout = 30s;

constexpr mysql::Version oldest{.major = 10, .minor = 11};

void take_version(OwnServer& server, std::string_view printed) {
  const auto dialect = mysql::Dialect::of_program(printed);
  if (dialect) {
    server.version = fmt::format("{} {}", to_string(dialect->product()), to_string(dialect->version()));
    if (!dialect->is_mysql()) server.mariadb = dialect->version();
    if (!dialect->is_mysql() && dialect->version() >= oldest) return;
  }
  server.faults.push_back(fmt::format("'{}' is not MariaDB {} or later ({})", server.settings.binary,
                                      mysql::series_of(oldest), dialect ? server.version : dialect.error().what));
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
  if (::access(credentials.c_str(), F_OK) != 0) return;
  const auto found = mysql::load_credentials(credentials);
  if (!found) {
    server.faults.push_back(found.error().what);
    return;
  }
  if (found->control.user) server.settings.control.user = *found->control.user;
  if (found->control.password) server.settings.control.password = *found->control.password;
  if (found->replication.user) server.settings.replication.user = *found->replication.user;
  if (found->replication.password) server.settings.replication.password = *found->replication.password;
}

}  // namespace

OwnServer check_server(const std::string& credentials, const Environment& parameters) {
  const Environment env = process_environment();
  const agents::Values values(mysql::about_mysql(), parameters);
  OwnServer server{.settings = mysql::settings_from(values)};
  if (::access(server.settings.binary.c_str(), X_OK) != 0) {
    server.faults.emplace_back("no MariaDB server is installed here: apt install mariadb-server (or dnf)");
    return server;
  }
  if (const auto ran =
          run_child({server.settings.binary, "--no-defaults", "--version"}, env, boot_time() + tool_timeout))
    take_version(server, ran->out);
  find_layout(server, values, env);
  find_include_folder(server);
  if (::getpwnam(server.settings.user.c_str()) == nullptr)
    server.faults.push_back(
        fmt::format("the user '{}', as which the server would run, does not exist", server.settings.user));
  for (const auto& [program, package] : {std::pair{"mariadb", "mariadb-client"}, {"mariadb-backup", "mariadb-backup"}})
    if (!find_in_path(program, env))
      server.faults.push_back(fmt::format("'{}' is not installed: install the package {}", program, package));
  for (std::string& fault : mysql::unsafe_options(server.options)) server.faults.push_back(std::move(fault));
  if (mysql::sets_option(server.options, "wsrep-on") && !mysql::is_switched_off(server.options, "wsrep-on"))
    server.faults.emplace_back(
        "wsrep-on is set in the server's configuration, but Galera replicates by itself: remove it");
  take_control_account(server, credentials);
  const auto process = mysql::ServerProcess::find(server.settings.place());
  if (process) server.pid = process->pid();
  if (!process && !is_absent(process)) server.faults.push_back(process.error().what);
  return server;
}

std::function<Result<void>(const std::string&)> answers_to(Login login) {
  return [login = std::move(login)](const std::string& socket) mutable {
    login.socket = socket;
    return MysqlClient(login).run("SELECT 1", tool_timeout);
  };
}

Login control_login(const OwnServer& server) {
  return {.socket = server.settings.socket,
          .user = server.settings.control.user,
          .password = server.settings.control.password};
}

Result<void> end_left_server(const OwnServer& server) {
  for (;;) {
    const auto left = mysql::ServerProcess::find(server.settings.place());
    if (!left) return is_absent(left) ? Result<void>() : left.error();
    if (const auto reported = left->signal(SIGKILL); !reported) return reported;
    if (!left->ended_by(Deadline::in(kill_timeout)))
      return Error{Errc::timeout, fmt::format("the server, pid {}, cannot be killed", left->pid())};
  }
}

}  // namespace systole::tools
