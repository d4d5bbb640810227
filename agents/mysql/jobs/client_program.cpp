// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/jobs/client_program.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <vector>

#include "agents/mysql/server/credentials.hpp"
#include "common/os/process.hpp"

namespace systole::mysql {
namespace {

std::vector<std::string> client_environment() {
  Environment env = process_environment();
  std::erase_if(env, [](const auto& variable) {
    const std::string& name = variable.first;
    return name != "PATH" && name != "LD_LIBRARY_PATH" && name != "LANG" && !name.starts_with("LC_");
  });
  env["MYSQL_TEST_LOGIN_FILE"] = "/dev/null";  // else MySQL's client prefers ~/.mylogin.cnf to our options
  return assignments(env);
}

}  // namespace

Result<ClientProgram> ClientProgram::prepare(Login login) {
  Command command{.environment = client_environment()};
  if (::geteuid() == 0) {
    auto user = user_by_name(login.server_user);
    if (!user) return user.error();
    command.as = std::move(*user);
  }
  std::optional<LoginRelay> relay;
  if (command.as && !login.socket.empty()) {
    auto opened = LoginRelay::for_one_session(login.socket, *command.as);
    if (!opened) return opened.error();
    login.socket = relay.emplace(std::move(*opened)).socket();
    command.inherits.push_back(relay->descriptor());
  }
  auto options =
      SecretText::of(client_options(login.socket, {.user = login.user, .password = login.password}), command.as);
  if (!options) return options.error();
  command.inherits.push_back(options->fd());
  // With --binary-mode, the client runs no command such as \! that the name of a table may contain.
  command.argv = {program_of(login.product, Tool::client),
                  "--defaults-file=" + options->path(),
                  "--batch",
                  "--binary-mode",
                  "--local-infile=0",
                  "--skip-reconnect",
                  "--connect-timeout=10",
                  fmt::format("--init-command={}", sql::session_settings)};
  return ClientProgram(std::move(command), std::move(*options), std::move(relay));
}

}  // namespace systole::mysql
