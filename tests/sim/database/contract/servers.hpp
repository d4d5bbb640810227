// SPDX-License-Identifier: GPL-2.0-or-later
// Two database servers as the contract tests see them: through the port Server, as a client, and as an administrator.
#pragma once

#include <memory>
#include <string>

#include "agents/mysql/protocol/ports.hpp"
#include "agents/mysql/sql/dialect.hpp"

namespace systole::contract {

/// The result of a client's transaction, as the client sees it.
enum class Commit { waits, acknowledged, failed };

/// What an administrator or a client does behind the cluster's back.
enum class ByHand {
  stop_applier,
  reset_replica,
  reset_master,
  set_writable,
  kill_waiting_query,
  lock_tables,
  write_many_rows
};

/// The servers are numbered 0 and 1. At first they are not running, and have equal databases and empty binary logs.
class Servers {
 public:
  virtual ~Servers() = default;
  static std::string name(int n) { return n == 0 ? "node1" : "node2"; }

  virtual mysql::Server& port(int n) = 0;
  /// Closes the port's connections, as the end of the agent's process does.
  virtual void end_agent(int n) = 0;
  virtual Time now() const = 0;
  virtual void pause(Duration span) = 0;

  /// A client sends a transaction that inserts one row, and does not wait for the result. Returns the row's key.
  virtual int begin_insert(int n) = 0;
  virtual Commit result(int key) = 0;
  /// Returns whether a client can read the row.
  virtual bool shows(int n, int key) = 0;
  virtual void run(int n, ByHand statement) = 0;
};

std::unique_ptr<Servers> fake_servers(mysql::Product product);
std::unique_ptr<Servers> real_servers(mysql::Product product);

}  // namespace systole::contract
