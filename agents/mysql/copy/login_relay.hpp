// SPDX-License-Identifier: GPL-2.0-or-later
// Lets the tools that copy a database log in with the agent's account, although they run as the server's user. If the
// account uses the plugin unix_socket, the server checks which user is at the other end of the connection. So the tools
// connect to a socket of the agent, which passes everything on to the server.
#pragma once

#include <string>
#include <thread>

#include "agents/mysql/server/settings.hpp"
#include "common/base/handles.hpp"
#include "common/base/result.hpp"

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
  const std::string& socket() const { return path_; }

 private:
  LoginRelay(Fd listener, std::string path, const std::string& server, pid_t process, Sessions sessions);
  std::string path_;
  std::jthread accepting_;  // ends all connections when it is destroyed
};

}  // namespace systole::mysql
