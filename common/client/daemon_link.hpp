// SPDX-License-Identifier: GPL-2.0-or-later
// The connection from the tools to crmd: one request and one reply over a Unix socket. It is an interface, so that
// tests can run the tools without a daemon.
#pragma once

#include <string>
#include "common/base/handles.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/wire/ipc.hpp"

namespace systole {

class DaemonLink {
 public:
  virtual ~DaemonLink() = default;
  /// An error means that there was no reply: not_connected, timeout or protocol. A refusal is a reply.
  virtual Result<wire::ipc::Reply> ask(const wire::ipc::Request& request) = 0;
};

/// Connects on the first request and keeps the connection. A query outlasts a re-exec of the daemon; a change that
/// it has interrupted fails, because it may have taken effect. Refuses to work in a sandbox.
class SocketLink final : public DaemonLink {
 public:
  explicit SocketLink(std::string run_directory = default_run_directory());
  Result<wire::ipc::Reply> ask(const wire::ipc::Request& request) override;
  void set_timeout(Duration timeout) { timeout_ = timeout; }

  /// Returns $SYSTOLE_RUNDIR, or else /run/systole.
  static std::string default_run_directory();

 private:
  Result<wire::ipc::Reply> converse(const wire::ipc::Request& request);
  Result<void> connect();
  Result<void> wait(short events, Time until);
  Result<void> send(std::string_view bytes, Time until);
  Result<std::string> receive(std::size_t size, Time until);

  std::string path_;
  Duration timeout_ = 60s;
  Fd socket_;
};

/// Converts a refusal into an error, so that the tool exits with the daemon's code.
Error refusal(const wire::ipc::Reply& reply);

// Sandboxes: CIB_file and CIB_shadow tell Pacemaker's tools, and programs that call them (pcs -f, crm -c), to work on a
// copy of the CIB. This file decides what they mean for Systole's tools. A tool that does not support them must refuse:
// otherwise it would change the running cluster by mistake.

/// Returns the value of CIB_file; "" if it is not set.
std::string sandbox_file();

/// Fails if the environment selects a sandbox. The text says how to reach the running cluster.
Result<void> check_no_sandbox();

/// Returns false if SYSTOLE_RUNDIR selects another daemon, whose cluster.conf is unknown.
bool is_in_no_cluster();

}  // namespace systole
