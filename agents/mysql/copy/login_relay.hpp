// SPDX-License-Identifier: GPL-2.0-or-later
// Lets the vendor's programs log in with the agent's account, although they run as the server's user. If the
// account uses the plugin unix_socket, the server checks which user is at the other end of the connection. So the tools
// connect to a socket of the agent, which passes everything on to the server.
#pragma once

#include <string>
#include <thread>
#include <utility>

#include "agents/mysql/server/settings.hpp"
#include "common/base/handles.hpp"
#include "common/base/result.hpp"
#include "common/os/launch.hpp"

namespace systole::mysql {

class LoginRelay {
 public:
  enum class Sessions {
    any,
    /// One after the other, without TLS, and none after one that the tool has not ended itself. A tool that connects
    /// again by itself would continue without the settings of its session, such as sql_log_bin=0.
    until_one_breaks
  };
  /// `folder` must belong to the server's user, and no other user may have access. This user controls the database
  /// anyway.
  static Result<LoginRelay> open(const Settings& settings, const std::string& folder,
                                 Sessions sessions = Sessions::any);
  /// Relays one session, for a program that runs as `user`. The socket has no name in the
  /// file system, so nothing is left behind. Errc::not_connected: no server of that user listens at `server`.
  static Result<LoginRelay> for_one_session(const std::string& server, const ProcessUser& user);
  const std::string& socket() const { return path_; }
  /// After open(): returns the account for the program, which is the one that LocalServer::connect() uses.
  const sql::Account& account() const { return account_; }

 private:
  LoginRelay(std::string path, Fd place, std::jthread accepting, sql::Account account = {})
      : path_(std::move(path)),
        account_(std::move(account)),
        place_(std::move(place)),
        accepting_(std::move(accepting)) {}
  std::string path_;
  sql::Account account_;
  Fd place_;
  std::jthread accepting_;  // ends all connections when it is destroyed
};

}  // namespace systole::mysql
