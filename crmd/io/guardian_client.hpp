// SPDX-License-Identifier: GPL-2.0-or-later
// GuardianClient is crmd's side of the connection to the guardian (guardian/core). It starts a guardian if none
// answers, tells it which resources are active on this node, and renews the lease. The guardian runs in its own session
// and does not die with crmd; the next crmd finds it by its socket. A guardian that exits, or that stops stamping the
// page while resources are active, is replaced immediately, and the new one is told everything again.
//
// The order of calls matters. Call feed() before the first guard(); otherwise the resources are stopped immediately if
// an earlier lease has expired. Start an agent only after on_accepted() was called for the list that contains its
// resource.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/handles.hpp"
#include "common/log/log.hpp"
#include "common/os/subprocess.hpp"
#include "guardian/core/protocol.hpp"

namespace systole::io {

struct GuardianSettings {
  std::string run_directory;
  std::string program = {};   // "": the result of find_guardian()
  std::string watchdog = {};  // the device; "": none
  std::chrono::seconds watchdog_timeout{5};
  bool watchdog_fences = false;  // see guardian::Settings
};

/// Returns the path of systole-guardian: $SYSTOLE_GUARDIAN, beside this program, or in the build tree; "": none.
std::string find_guardian();

class GuardianClient {
 public:
  struct Callbacks {
    /// Called when a guardian has connected, each time. `first` is true for the first one of this crmd: its resources
    /// are from the previous crmd, to be adopted or released. State::teardown: a teardown that no crmd knows of yet.
    std::function<void(const guardian::State&, bool first)> on_state;
    /// Called when the lease has expired and the guardian has stopped the resources, at most twice: if something is
    /// left, and when all is gone. Then only what was passed to guard() in the meantime is guarded.
    std::function<void(const guardian::TeardownReport&)> on_teardown;
    /// The guardian has accepted the list with this number, and the lease is valid. Otherwise on_teardown() is called.
    std::function<void(std::uint64_t number)> on_accepted;
  };

  /// Connects to a guardian, or starts one. The callbacks come from the io_context. `log` must outlive this object.
  GuardianClient(boost::asio::io_context& context, GuardianSettings settings, Log& log, Callbacks callbacks);
  /// Leaves the guardian running. It stops the active resources when the lease expires.
  ~GuardianClient();
  GuardianClient(const GuardianClient&) = delete;
  GuardianClient& operator=(const GuardianClient&) = delete;

  /// Extends the lease until this time (CLOCK_BOOTTIME), at most one hour from now. An earlier time than before is
  /// ignored; therefore a mode without leases feeds short ones again and again, not a long one that would outlast the
  /// mode. Never blocks. Like all functions of this class, it must be called on the io_context's thread.
  void feed(Time until);
  /// Replaces the list of resources that are active on this node. Returns the number that on_accepted() will report.
  std::uint64_t guard(std::vector<guardian::ActiveResource> active);
  /// Tells the guardian that crmd exits normally and that no resource is active. The guardian then exits too.
  void done();

  /// Reports whether a guardian is connected and has answered.
  bool ready() const { return talk_.ready(); }
  /// Reports whether every list was accepted, so that agents may run.
  bool all_accepted() const { return talk_.all_accepted(); }
  /// Returns the process id of the connected guardian; 0 if there is none.
  pid_t pid() const { return pid_; }

 private:
  struct Unmap {
    void operator()(guardian::LeasePage* page) const;
  };

  void connect();
  void connect_after(std::chrono::milliseconds delay);
  bool try_to_connect();
  void spawn();
  void child_exited(const Subprocess::Exit& exit);
  void map_page();
  void listen();
  void receive();
  ssize_t receive_datagram();
  void send_lease();
  bool has_other_watchdog(const guardian::State& state) const;
  void take(const guardian::State& state);
  void take(const guardian::Ack& ack);
  void take(const guardian::TeardownNews& news);
  void say(const std::vector<guardian::FromCrmd>& messages);
  void send(const guardian::FromCrmd& message);
  void lost(const std::string& why);
  void check_soon();
  void check();
  void kill_it(const std::string& why);

  GuardianSettings settings_;
  Log& log_;
  Callbacks callbacks_;
  boost::asio::posix::stream_descriptor socket_;
  boost::asio::steady_timer retry_, check_;
  Subprocess child_;   // the guardian, if this daemon has started it
  Fd process_;         // pidfd of the connected guardian
  Fd lease_end_;       // the guardian's timer; empty if its release does not send one
  pid_t pid_ = 0;      // of the connected guardian
  Time spawn_at_{};    // the earliest time for the next start
  Time trying_since_;  // since when there is no guardian
  Time fresh_at_{};    // the time from which on stamps can be expected
  Time checked_by_feed_{};
  int stale_ = 0;  // consecutive checks that found it silent
  bool ending_ = false, complained_ = false;
  std::unique_ptr<guardian::LeasePage, Unmap> page_;
  Time until_{};
  guardian::Conversation talk_;
  std::string broken_;  // why the connection must be closed; "": it works
  std::string buffer_;
};

}  // namespace systole::io
