// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the vendor's command-line client, which replays logs. A server can confuse that program, so it runs as the
// server's user, sends no file, runs no command, and gets nothing of root's environment.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "agents/mysql/jobs/login_relay.hpp"
#include "agents/mysql/server/connection.hpp"
#include "agents/mysql/server/dialect.hpp"
#include "common/base/result.hpp"
#include "common/os/child.hpp"

namespace systole::mysql {

struct Login {
  std::string socket = {};  // if set, replaces host and port
  std::string host = {};
  unsigned port = 3306;
  std::string user = "root", password = {};
  std::string server_user = "mysql";  // of the operating system
  sql::Tls tls = {};
  Product product = {};  // of the server and the client

  sql::Endpoint endpoint() const {
    return {.socket = socket, .host = host, .port = port, .tls = tls, .product = product};
  }
};

/// One run of the client, which reads statements from its standard input. This object must outlive the process.
class ClientProgram {
 public:
  /// Errc::not_found: the server's user does not exist. Errc::not_connected: no server of that user is at the socket.
  static Result<ClientProgram> prepare(Login login);

  Command command;

 private:
  ClientProgram(Command run, SecretText options, std::optional<LoginRelay> relay)
      : command(std::move(run)), options_(std::move(options)), relay_(std::move(relay)) {}

  SecretText options_;
  std::optional<LoginRelay> relay_;
};

}  // namespace systole::mysql
