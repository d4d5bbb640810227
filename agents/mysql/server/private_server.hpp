// SPDX-License-Identifier: GPL-2.0-or-later
// A server that only this process can reach, to prepare the contents of a database. It listens on a private socket and
// does not replicate. It is killed with this object or this process, unless stop() was called.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/settings.hpp"
#include "common/base/handles.hpp"
#include "common/base/result.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

class PrivateServer {
 public:
  struct Options {
    std::string folder;        // for socket, pid file and log; only for root and the server's user
    std::string datadir = {};  // of a copy, see flat_layout_options(); "": as in the settings
    std::vector<std::string> options = {};
    std::function<Result<void>(const std::string& socket)> answers;  // permission: login refused
    std::function<bool()> interrupted = [] { return false; };
    Duration timeout = 120s;
    bool has_keyring = true;  // see without_keyring()
  };
  static Result<PrivateServer> start(const Settings& settings, const Options& wanted);
  const std::string& socket() const { return socket_; }
  /// Shuts the server down cleanly: all data is on the disk afterwards.
  Result<void> stop(Duration timeout);
  /// Ends it at once, and so all statements that wait for it.
  void kill();

 private:
  PrivateServer(std::string folder, Fd log)
      : folder_(std::move(folder)), socket_(folder_ + "/socket"), log_(std::move(log)) {}
  std::string logged_reason() const;

  std::string folder_, socket_;
  Fd log_;
  Child process_;
};

/// Returns the additional options that decide how data is stored. The others could name the files of the live server.
std::vector<std::string> storage_options(const Settings& settings);

/// Keeps the server from loading MySQL's keyring. Each server writes that whole file from its memory, and so would
/// delete the keys that the live one has added.
Command without_keyring(Command server, const Settings& settings);

// Finds in a server's error log why it ended.

/// Takes what the server has logged since it was started. Returns the error that came first if InnoDB gave up, because
/// the later ones only result from it; otherwise the last error, or else the last line.
std::string reason_in_log(std::string_view text);

struct StartFailure {
  std::string exit_reason;  // begins with a prefix from exit_reasons.hpp
  bool concerns_tls = false;
};
/// Classifies a result of reason_in_log(). The log has no error numbers, so this is the one place that interprets it.
StartFailure classify_start_failure(std::string_view logged);

/// Returns the last line of a tool's output that mentions an error, or else the last line.
std::string last_error_line(std::string_view output);

/// Creates the database in `datadir`, which must belong to the server's user. The installer runs as this user, who can
/// then log in over the socket, as root can. An error contains the installer's message; the files made so far are left
/// there.
Result<void> install_database(const Settings& settings, const std::string& datadir,
                              const std::vector<std::string>& options, Deadline deadline);

/// Moves the database that MySQL has made in WORK/NAME to `datadir`, and removes WORK.
Result<void> move_up(const std::string& made, const std::string& datadir, const Owner& owner);

}  // namespace systole::mysql
