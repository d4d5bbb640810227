// SPDX-License-Identifier: GPL-2.0-or-later
// Sends notifications such as "READY=1", "STOPPING=1" and "STATUS=…" to systemd, or to another manager that set
// NOTIFY_SOCKET; see sd_notify(3). No library is needed for that. Without a listener nothing happens.
#pragma once

#include <boost/asio/ip/udp.hpp>
#include <chrono>
#include <optional>
#include <string_view>
#include <vector>
#include "common/base/handles.hpp"

namespace systole::io {

/// `fd` is a descriptor to send along, for FDSTORE; -1: none.
void notify_service_manager(std::string_view state, int fd = -1);

/// Returns how often the service manager should get "WATCHDOG=1" so that it does not kill this process: a third of its
/// timeout, so that one notification may be late. nullopt if it does not monitor this process.
std::optional<std::chrono::microseconds> watchdog_interval();

// Keeps a daemon's sockets bound between two runs, so that no other user of this machine can take their names
// meanwhile. systemd holds a copy of each socket until the service has ended for good (sd_notify(3), FDSTORE). A
// program that replaces this one by exec gets the sockets themselves.

class KeptSockets {
 public:
  /// The sockets that the environment names. Removes the variables, so call it before any thread runs.
  static KeptSockets from_environment();

  /// The socket that is bound to this endpoint. What it received meanwhile is discarded. Invalid if there is none.
  Fd take(const boost::asio::ip::udp::endpoint& endpoint);
  /// A listening stream socket: with this path or abstract name, or else one for TCP. Invalid if there is none.
  Fd take_listener(std::string_view name = {});
  /// Closes the sockets that were not taken, and systemd's copies of them: the configuration no longer uses them.
  void release_rest();

 private:
  std::vector<Fd> sockets_;
};

/// Gives systemd a copy of a bound socket for the next run of this service. Giving the same socket twice has no effect.
void keep_socket(int socket);
/// The same for a listening socket, which replaces the copy with this name. -1 only removes that copy.
void keep_listener(int socket, std::string_view name);
/// Has systemd close the copy that keep_socket() gave it.
void forget_socket(int socket);

/// Lets the sockets survive an exec, and names them in the environment. Undo it if the exec fails.
void hand_over(const std::vector<int>& sockets);
void keep_for_ourselves(const std::vector<int>& sockets);

}  // namespace systole::io
