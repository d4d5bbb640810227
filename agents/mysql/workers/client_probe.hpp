// SPDX-License-Identifier: GPL-2.0-or-later
// A child process that connects to other servers as a client does. It runs as the server's user, because it parses what
// any machine with the address sends. The caller never waits for it.
#pragma once

#include <optional>

#include "agents/mysql/policy/canary.hpp"
#include "agents/mysql/sql/connection.hpp"
#include "agents/mysql/workers/worker.hpp"

namespace systole::mysql {

class ClientProbe {
 public:
  explicit ClientProbe(std::optional<ProcessUser> as) : worker_(20s, std::move(as)) {}

  /// Begins an attempt, while no other one is under way. Unless `needs_writable`, a login is all that it does.
  void begin(const Attempt& attempt, const sql::Endpoint& endpoint, const sql::Account& account, bool needs_writable);
  /// Returns the result once. Each attempt has one within 20 s.
  std::optional<AttemptResult> result();
  bool is_busy() const { return worker_.is_busy(); }
  /// Abandons the attempt, and closes the connection.
  void end() { worker_.end(); }

 private:
  Worker worker_;
};

}  // namespace systole::mysql
