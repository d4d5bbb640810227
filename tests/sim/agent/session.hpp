// SPDX-License-Identifier: GPL-2.0-or-later
// A connection of the agent to a simulated server. It knows the statements that the agent sends, and any other one
// fails the run. What the server does by itself is in tests/sim/database/mariadb.cpp.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/sql/connection.hpp"
#include "tests/sim/agent/world.hpp"

namespace systole::sim_database {

/// Returns the variables of a server with this command line.
std::map<std::string, std::string, std::less<>> variables_of(const std::vector<std::string>& argv,
                                                             const std::string& datadir);

class Session {
 public:
  /// Connects the running process to the server of node `n`.
  Session(int n, std::string user);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  /// See sql::Connection::query().
  sql::Reply query(const std::string& statement, Time deadline, Duration pause, const std::function<void()>& meanwhile);
  /// Does what the init-file of a new copy does.
  void run_init_file(const std::string& path);
  /// Asks for the global read lock, and does not wait.
  void request_lock() { holds_lock_ = true; }
  bool blocks_writers() const { return holds_lock_ || state_ == State::closing; }
  bool is_broken() const { return is_closed_ || server_.life != life_; }
  std::uint64_t id() const { return id_; }
  std::string version() const { return to_string(server_.version) + "-MariaDB"; }

 private:
  using Text = std::string_view;
  using Cells = std::vector<std::pair<std::string, std::string>>;  // by column
  enum class State { idle, waits_for_lock, commits, closing };
  /// A row of the process list.
  struct Thread {
    std::uint64_t id;
    std::string user, host, command, state = {};
  };
  static constexpr std::uint64_t receiver_thread = 1, locking_client = 2, first_reader = 1'000'000;

  // connection.cpp
  Result<void> await(State state, const std::function<bool()>& condition);
  void close();
  sql::Reply not_simulated(Text what);
  static sql::Failure refusal(unsigned number, Text why);

  // queries.cpp
  sql::Reply answer(Text query);
  std::optional<sql::Table> read_schema(Text query);
  std::optional<sql::Table> read_sessions(Text query);
  std::optional<sql::Reply> read_data(Text query);
  sql::Reply select(Text query);
  std::optional<std::string> evaluate(Text expression);
  std::optional<std::string> variable(Text name);
  sql::Table status(std::string pattern);
  Cells counters();
  sql::Table replica_status();
  std::vector<Thread> threads();
  mysql::GtidList binlog_state() const;
  std::string position_at(std::size_t index) const;

  // statements.cpp
  sql::Reply execute(Text statement);
  std::optional<sql::Reply> replicate(Text statement);
  std::optional<sql::Reply> write(Text statement);
  std::optional<sql::Reply> roll_back(Text statement);
  sql::Reply set_global(Text name, const std::string& value);
  sql::Reply change_master(Text statement);
  sql::Reply start_threads(bool receiver, bool applier);
  sql::Reply kill(std::uint64_t thread);
  sql::Reply commit(Trx::Kind kind, const std::function<void(std::uint64_t id)>& apply = {});
  void set_binlog_state(const mysql::GtidList& state);
  void delete_relay_log();

  AgentProcess& process_ = *current;
  AgentWorld& world_ = process_.world();
  const int n_;
  Server& server_ = world_.node(n_).server;
  Machine& machine_ = world_.machine(n_);
  const std::uint64_t life_ = server_.life, id_ = ++machine_.server.last_thread;
  const std::string user_;
  State state_ = State::idle;
  bool is_closed_ = false, holds_lock_ = false, logs_ = true, has_prechecked_ = false;
  mysql::GtidList last_commit_;
  // Of the open transaction.
  std::size_t snapshot_ = 0, undone_ = 0;
  std::string rejoin_row_;
  // Of the running statement.
  Time deadline_{};
  Duration pause_{};
  std::function<void()> meanwhile_;
};

inline bool mentions(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

}  // namespace systole::sim_database
