// SPDX-License-Identifier: GPL-2.0-or-later
// Several nodes on one machine: each has its own datadir, socket and loopback address, and the agent is called as a
// cluster would call it. All files are in a temporary folder. The rig deletes it at its end, and kills the servers.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "agents/mysql/protocol/record.hpp"
#include "agents/mysql/server/process.hpp"
#include "agents/mysql/server/settings.hpp"
#include "agents/mysql/sql/connection.hpp"

namespace systole::mysql {

using Extra = std::map<std::string, std::string, std::less<>>;

/// The limit of a wait for something that must happen. Only a failing test waits that long.
inline constexpr Duration wait_timeout = 2min;

struct Answer {
  int code = -1;
  std::string out, err;
  Duration took{};
};

/// Returns the folder with MySQL's bin/mysqld: the one in SYSTOLE_TEST_MYSQL, or the one that `./run test` fetches. "":
/// it is not installed.
std::string mysql_prefix();
inline constexpr const char* no_mysql = "MySQL is not installed: see docs/guides/building.md";

class Rig {
 public:
  /// The cluster has neither a majority nor fencing, so the durability is crash-safe by default. A replica keeps its
  /// place in sync until it gives it up, which it does not do unless commits have waited for 10 s or more. `common` is
  /// added to each call of the agent.
  explicit Rig(const std::vector<std::string>& nodes, Product product = Product::mariadb, Extra common = {});
  ~Rig();
  Rig(const Rig&) = delete;
  Rig& operator=(const Rig&) = delete;

  /// Calls the agent on a node. Names in `extra` that begin with a lower-case letter or with CRM_ are parameters and
  /// get the prefix OCF_RESKEY_; others are passed unchanged. As a manager would, the first promotion waits for the
  /// helpers; if not all nodes run, it is forced. Whether a start continues in the background depends on the machine's
  /// speed, so it is awaited, and its result is returned.
  Answer call(const std::string& node, const std::string& action, const Extra& extra = {});
  /// Puts the folder first in the PATH of later calls.
  void prefer_programs_in(const std::string& folder);
  static std::string agent();  // its path
  /// Does what call() does with any program, but leaves a start to continue in the background.
  Answer call_program(const std::string& program, const std::string& node, const std::string& action,
                      const Extra& extra);

  /// Runs a statement as the user that runs the test, who has all rights. Returns all cells, separated by blanks, or
  /// "error: …".
  std::string sql(const std::string& node, const std::string& statement);
  /// Runs the statements in a session of their own, which then ends. Each must succeed.
  void run_in_session(const std::string& node, const std::vector<std::string>& statements) const;
  void kill_server(const std::string& node);
  std::optional<ServerProcess> server(const std::string& node) const;
  std::string slave(const std::string& node, const std::string& column);

  /// Returns the value that the cluster's tools have stored; "": none. The node "cluster" stands for cluster
  /// properties.
  std::string attribute(const std::string& node, const std::string& name) const;
  void set_attribute(const std::string& node, const std::string& name, const std::string& value) const;
  /// Waits until the node has this promotion score; "": none, or one that forbids a promotion.
  bool gets_score(const std::string& node, const std::string& score) const;
  Record record() const;
  /// Waits until the record names this replica, and both nodes know it. "": until it names none.
  bool has_in_sync(const std::string& replica) const;
  /// Takes the in-sync replica out of the record at once, as its helper would after commits have waited for it. Returns
  /// when both nodes know that. The replica must have stopped replicating, or it gets its place back.
  void release(const std::string& replica) const;
  /// Does what `systole mysql force` does, so that the node can be promoted whatever the record says.
  void force(const std::string& node) const;
  /// Ends the resident helper, and all other background processes of the agent on the node but the receiver's proxy.
  void end_background(const std::string& node) const;
  /// Returns a line for each call of the cluster's tools: the node, the tool and its arguments.
  std::string tool_calls() const;
  std::string log(const std::string& node) const;  // of the agent
  std::string folder(const std::string& node) const { return root_ + "/" + node; }
  std::string address(const std::string& node) const;
  unsigned port() const { return port_; }

  /// Starts both servers, promotes the first, and waits until the second is in sync. The table d.t(k INT PRIMARY KEY)
  /// exists.
  void make_pair_of(const std::string& primary, const std::string& replica);
  /// Swaps the roles as a manager would, and waits until the former primary is in sync. The notification comes before
  /// any monitor, because it restarts replication in the background, which can cost a replica its place in sync.
  void switch_over(const std::string& primary, const std::string& replica);
  /// Restarts a primary whose binary log is outside its datadir: with a current copy of the datadir, and with an older
  /// one, which is promoted only by force.
  void check_datadir_older_than_log(const std::string& primary, const std::string& replica);
  /// Fills the disk of the replica's binary log. Its applier must count as a fault for as long as it waits.
  void check_applier_waits_for_space(const std::string& primary, const std::string& replica);
  /// Returns what the cluster tells an agent when `node` is promoted while the instances on the nodes `live` run.
  static Extra promotion(const std::string& node, const std::string& live);
  static Extra after_promotion(const std::string& node, const std::string& live);

  /// Returns the environment in which call() runs the agent, without `extra`.
  Environment environment(const std::string& node, const std::string& action) const;

 private:
  Result<sql::Connection> connect(const std::string& node) const;
  void prepare_first_promotion(const std::string& node) const;
  bool knows(const std::string& node, const Record& record) const;
  void make_node(const std::string& node);
  sql::Reply query(const std::string& node, const std::string& statement) const;
  std::string root_;
  std::vector<std::string> nodes_;
  unsigned port_;
  Product product_;
  Extra common_;
};

/// Inserts `first`, `first` + 1, … through its own connection until it is stopped, and records what was acknowledged.
class Writer {
 public:
  /// `rest`: after each row. Whether an applier can catch up with a writer without any depends on the machine's load.
  Writer(Rig& rig, const std::string& node, int first, Duration rest = 0s);
  ~Writer() { stop(); }
  void stop();
  /// While the returned lock exists, the writer pauses and holds no lock, so that a process that is forked meanwhile
  /// does not inherit a locked one.
  std::unique_lock<std::mutex> hold();
  const std::set<int>& acknowledged() const { return acknowledged_; }  // after stop()
  int count() const { return count_; }

 private:
  void work(const std::string& socket, int first, Duration rest);
  std::mutex at_work_;
  std::atomic<bool> stop_{false}, wanted_{false};
  std::atomic<int> count_{0};
  std::set<int> acknowledged_;
  std::thread thread_;
};

/// Mounts a tmpfs that only this process and its children see.
void mount_small_disk(const std::string& folder, const char* options);

/// Gives the file, or the folder with all its contents, to the user who runs the servers.
void give_to_server(const std::string& path);

/// Returns what the agent makes of the node's parameters.
Settings settings_on(const Rig& rig, const std::string& node);

/// Waits until `question` returns true, for at most `wait_timeout`.
bool eventually(const std::function<bool()>& question);

}  // namespace systole::mysql
