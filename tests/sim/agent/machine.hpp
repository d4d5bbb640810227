// SPDX-License-Identifier: GPL-2.0-or-later
// What a node has beyond its Node when it runs the whole agent: real files in a folder, and a server's sessions and
// variables. The faults and invariants know only the Node, so the two are kept equal.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agents/kit/values.hpp"
#include "agents/mysql/copy/copy_stream.hpp"
#include "agents/mysql/server/settings.hpp"
#include "tests/sim/database/world.hpp"

namespace systole::sim_database {

class Session;

/// The server's option that stands for World::parameters_.
inline constexpr std::string_view parameters_option = "thread-cache-size";

/// The World only compares passwords, so any value serves that is different for each text.
mysql::PasswordRound as_password(const std::string& text);
mysql::PasswordRound as_hashed_password(const std::string& hash);

class Machine {
 public:
  Machine(Node& node, std::string root, bool has_myisam);

  const std::string& root() const { return root_; }
  const std::string& datadir() const { return settings_.datadir; }
  /// The agent's parameters and paths.
  Environment environment() const;

  /// Writes what faults and administrators have changed in the Node.
  void write_changes();
  /// Reads what the agent has written, if has_new_files.
  void read_changes();
  void lose_power();
  /// Creates the files of a database. Its transactions are `copies[number]`, or else those of the Node.
  void write_database(const std::string& folder, int number, const mysql::Version& tables) const;
  /// Gives the Node the transactions of the database that is now in the datadir. Returns whether that is a new copy.
  bool open_database();
  void upgrade_tables(bool only_system_tables);

  bool has_new_files = false;
  std::string mode;           // of the cluster
  int loaded_parameters = 0;  // by the last reload-agent

  /// These end with the server's process.
  struct Running {
    std::map<std::string, std::string, std::less<>> variables;  // those that the Node does not have
    std::map<std::uint64_t, Session*> sessions;
    Time answers_from{};  // after its recovery
    std::uint64_t last_thread = 10;
    std::uint64_t applier = 0;    // its thread, if it runs
    bool knows_received = false;  // Gtid_IO_Pos
  } server;

  /// These end with the database.
  struct Stored {
    int number = 0;                              // see write_database()
    std::vector<Trx> undone = {};                // rolled back, but still at the end of the binary log
    std::size_t first_logged = 0;                // Server::log_begin before the agent's RESET MASTER
    std::optional<std::string> rejoin_row = {};  // nullopt: there is no table systole.rejoin; "": it is empty
  } data;

  struct Copy : Server::Copy {
    mysql::Version tables;
  };
  std::map<int, Copy> copies;
  /// The connection on which this machine receives a copy.
  struct Transfer {
    std::string key = {};  // of the joiner that waits
    int donor = 0;         // its pid
    std::optional<mysql::CopyHead> head = {};
    std::optional<Copy> copy = {};
  } transfer;

 private:
  void create_database();

  Node& node_;
  std::string root_;
  bool has_myisam_;
  agents::Paths paths_;
  mysql::Settings settings_;
  // The Node as the files have it.
  std::optional<std::string> identity_;
  Record own_;
  std::optional<Record> confirmed_;
  mysql::Version installed_;
  bool is_in_use_ = false;
};

/// Returns the file in MariaDB's format. The Xid of a transaction is its id.
std::string log_file_of(const std::vector<Trx>& transactions);
std::vector<Trx> binary_log_of(const Server& server, const Machine& machine);
/// A damaged relay log lacks a transaction.
std::vector<Trx> relay_log_of(const Server& server);
/// Returns the output of `mariadb-binlog --flashback`: a statement BINLOG with the id of each transaction.
std::string flashback_of(const std::string& log_file);

}  // namespace systole::sim_database
