// SPDX-License-Identifier: GPL-2.0-or-later
// Server is the guardian's shell: one loop over timers, signals, the socket and its connections. It passes events to
// the state machine (guardian.hpp) and carries out the effects; it decides nothing. Only poll() may wait.
#pragma once

#include <sys/types.h>

#include <deque>
#include <memory>
#include <string>

#include "common/base/handles.hpp"
#include "common/log/log.hpp"
#include "guardian/core/protocol.hpp"
#include "guardian/process/lease_file.hpp"
#include "guardian/process/lease_filter.hpp"
#include "guardian/process/teardown.hpp"
#include "guardian/process/watchdog.hpp"

namespace systole::guardian {

struct WatchdogSetup {
  std::string device;  // "": none
  std::chrono::seconds timeout{5};
  bool fences = false;  // see Settings
};

class Server {
 public:
  /// The caller must hold the lock of the run directory: then an existing socket file belongs to a dead guardian.
  static Result<std::unique_ptr<Server>> open(const std::string& run_directory, WatchdogSetup watchdog, Log& log);
  /// Runs until the state machine returns Exit.
  void run();

 private:
  struct Connection {
    Fd socket;
    pid_t pid = 0;
    bool greeted = false;  // it has sent hello: this is crmd
  };

  Server(LeaseFile page, StateFile active, Addresses addresses, WatchdogSetup watchdog, Log& log);
  Result<void> listen(const std::string& path);
  Result<void> make_timer_and_signals();
  void recall();
  void arm();
  void set_timers();
  void wait();
  void check_page();
  void check_for_own_socket();
  bool is_own_socket_there() const;
  void take_signal();
  void let_in();
  void read(Connection& connection);
  void take(Connection& connection, const FromCrmd& message);
  void take_hello(Connection& connection, const Hello& hello);
  void take_list(const GuardList& list);
  void leave(Connection& connection);
  void send(const Connection& connection, const FromGuardian& message, int with = -1);
  Connection* crmd();

  void put(Event event);
  void perform(const RunTeardown& effect);
  void perform(const Accept& effect);
  void perform(const Remember& effect);
  void perform(const FeedWatchdog&) { watchdog_.feed(); }
  void perform(const StopFeeding&) {}  // no FeedWatchdog comes while something is left, and the watchdog stays armed
  void perform(const Notify& effect);
  void perform(const Note& effect);
  void perform(const Exit&) { ending_ = true; }

  Log& log_;
  LeaseFile page_;
  StateFile active_;
  Addresses addresses_;
  WatchdogSetup wanted_;
  Watchdog watchdog_;
  Guardian guardian_;
  Fd listener_, timer_, signals_;
  Fd lease_end_;                        // a timer that crmd can set, too
  std::deque<Connection> connections_;  // a deque, because references must stay valid when a connection is added
  std::deque<Event> inbox_;
  std::string buffer_, socket_path_;
  ino_t socket_inode_ = 0;  // shows whether another guardian has replaced the socket
  bool stepping_ = false, ending_ = false;
  LeaseFilter filter_{[this] { return page_.until(); }};
};

}  // namespace systole::guardian
