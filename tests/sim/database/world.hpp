// SPDX-License-Identifier: GPL-2.0-or-later
// A simulated cluster of two or three database nodes: the shipped controller under the shipped crmd, servers that
// behave like MariaDB, clients with a ledger of acknowledged writes, and all kinds of faults. Everything happens in one
// thread and in virtual time, and depends only on the seed.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agents/mysql/policy/filed_request.hpp"
#include "agents/mysql/policy/overview.hpp"
#include "agents/mysql/policy/password.hpp"
#include "agents/mysql/policy/repair.hpp"
#include "agents/mysql/protocol/operations.hpp"
#include "tests/sim/database/cluster.hpp"

namespace systole::sim_database {

using mysql::Outcome;
using mysql::Record;
using mysql::Report;

/// A transaction. Its GTID consists of `server` and `seq`; `id` is unique even if a server reuses a GTID.
struct Trx {
  enum class Kind {
    rows,
    bulk,        // so many rows that sending and applying them takes up to seconds
    definition,  // DDL, which a server cannot remove from its log after a crash
  };
  std::uint32_t server = 0;
  std::uint64_t seq = 0, id = 0;
  Kind kind = Kind::rows;
};

struct Receiver {
  bool running = false, acks = false, diverged = false;
  int source = -1;
  mysql::PasswordRound password = {};
  bool is_denied = false;
  std::uint64_t conn = 0;
  Time next_try{}, heard{};
};

inline constexpr mysql::Version first_release{10, 11, 1};

struct Server {
  // On disk.
  mysql::Version tables = first_release;  // for which they were made or upgraded
  std::string identity;
  std::vector<Trx> log;          // all transactions in the database
  std::size_t log_begin = 0;     // the binary log has those from here on
  mysql::GtidList replicated;    // gtid_slave_pos
  std::uint32_t rewound_id = 0;  // the server_id at the last RESET MASTER, which uses its GTIDs again
  bool is_unused = false;        // a copy whose first start is not complete
  bool has_crashed = false;
  bool flushes_lazily = false;
  bool is_damaged = false;     // no server starts with it
  bool has_lost_rows = false;  // of MyISAM tables, by a crash; its log does not show that
  std::size_t committed = 0;   // transactions after these are prepared: their commits wait for an acknowledgement
  // So many of the newest committed ones are also truncated if the server starts as a replica after this crash.
  std::size_t loose = 0;
  std::deque<Trx> relay;      // received but not applied
  std::size_t unflushed = 0;  // so many of the last received transactions are only in memory until they are applied
  bool relay_damaged = false;
  bool is_restored = false;  // from a snapshot, and the scenario has not ended yet
  bool needs_copy = false;   // its history is not a prefix of the primary's
  struct Copy {
    std::vector<Trx> log;
    std::size_t log_begin = 0;
  };
  std::optional<Copy> ready_copy;  // the next start uses it
  std::string why_incomplete;
  bool must_follow = false;
  std::optional<mysql::GtidList> target;  // at which must_follow ends
  // The process.
  bool alive = false, frozen = false;
  std::uint64_t life = 0;
  Time last_commit{};
  bool read_only = true, source_on = false, slave_enabled = false;
  std::uint32_t id = 0;
  mysql::Version version = first_release;
  int parameters = 0;       // with which it was launched
  std::uint64_t epoch = 0;  // of the primary record when the server became writable
  struct Waiter {
    Time since;
    bool client;
  };
  std::deque<Waiter> waiters;  // of log[committed...]
  std::uint64_t alone = 0, lapses = 0;
  bool flushes = false, delays = false;  // sync_relay_log, MASTER_DELAY
  bool is_locked = false;                // by a client
  bool is_opened = false;                // a replica is writable, but clients do not know its address
  bool is_unguarded = false;             // an administrator has turned the source off
  std::size_t read_to = 0;               // clients have read log[0...read_to)
  Receiver receiver;
  bool applier = false, applier_failed = false, applying = false;
  bool applies_files = false;  // by file and position
  Duration apply_time = 1ms;
  bool should_flush = false;  // as the agent has set it; it is not to blame for a change by hand
  void set_flushing(bool on) { flushes = should_flush = on; }
};

mysql::Gtid gtid_of(const Trx& trx);
/// Returns the last transaction of each server, the newest one last.
mysql::GtidList state_of(const Server& server, bool only_committed = false);
mysql::GtidList position_of(const Server& server);
/// Returns the index in the log after the transaction with this GTID, if the binary log has it. A replica without
/// any transaction starts where the binary log begins.
std::optional<std::size_t> index_after(const Server& server, const Trx* last);

/// A replication connection. Each side may not know yet that the other one has closed it.
struct Conn {
  int replica = 0, source = 0;
  std::uint64_t replica_life = 0, source_life = 0, replica_power = 0;
  bool acks = false, replica_open = true, source_open = true, pumping = false;
  bool is_stuck = false;    // it waits at the end of a binary log that was deleted
  std::size_t next = 0;     // index in the source's log
  std::size_t pending = 0;  // acknowledged up to here, but a broken link delays the acknowledgement
  std::optional<Time> close_at = {};
};

/// The replication account after a transaction.
struct Account {
  mysql::AccountState state;
  std::vector<mysql::PasswordRound> passwords = {{}};
};

class Process;

/// A reader of a primary's binary log outside the cluster.
struct Outsider {
  int source = -1;  // -1: it is not connected
  std::uint64_t conn = 0, source_life = 0;
  bool acks = false;
};

struct Node {
  std::string name;
  // On disk.
  Server server;
  Record own;
  mysql::PasswordRound password;
  mysql::Version installed = first_release;

  // Until the power fails:
  bool up = false;
  std::uint64_t power = 0;  // counts boots
  std::shared_ptr<Process> helper, action;
  std::shared_ptr<Process> repair;  // or the job `replacement`
  std::weak_ptr<void> lock;         // it ends with the stack of the process that has it
  mysql::Repairs repairs;
  int repair_pid = 0, upgrade_pid = 0;
  std::uint64_t call = 0;         // crmd's number for the action
  std::uint64_t helper_life = 0;  // counts its starts and ends
  int checks = 0;                 // samples of this helper since the last change that only it can undo
  struct Rewind {
    std::uint64_t counted_before;  // in this node's copy of the record
    int checks;
  };
  std::optional<Rewind> rewind;  // the last RESET MASTER under this helper
  mysql::NodeState::SeenMembers members_seen;
  bool is_promoted = false, is_stopped = false;  // by the result of the last action
  bool is_blocked = false;                       // the last action was a stop that has failed
  std::optional<Record> operator_confirmed;      // the operator's confirmation, valid only for this record
  Time safeguards_unknown_until{};               // the manager does not answer that question
  Time harm_ends{};                              // of the calls that were harmed on this node so far
  Duration distance{};                           // added to each login of its agent to another node
  Duration disk{};                               // the longest delay of a write
};

struct RunResult {
  std::optional<std::string> verdict;
  Time at{};
  std::size_t events = 0, writes = 0, acknowledged = 0, promotions = 0;
  CoverCounts rare;
  std::set<std::string> calls;  // in a sweep: those that were made during the storm
};

class World {
 public:
  World(Plan plan, std::function<void(const std::string&)> trace);
  virtual ~World() = default;
  RunResult run();

 protected:
  friend class PortProcess;
  friend class Cluster;
  friend class FakeServers;
  friend class Process;
  using Ways = std::vector<std::pair<int, int>>;  // from, to

  // world.cpp: time, clients, invariants
  void after(Duration delay, std::function<void()> what) { cluster_.at(now_ + delay, std::move(what)); }
  void every(Duration period, const std::function<void()>& what);
  Duration ms(std::int64_t low, std::int64_t high) { return std::chrono::milliseconds(dice_.between(low, high)); }
  Duration us(std::int64_t low, std::int64_t high) { return std::chrono::microseconds(dice_.between(low, high)); }
  void say(const std::string& line) { cluster_.notify(line); }
  void count(const std::string& what) { cluster_.count(what); }
  void fail(const std::string& what, bool may_be_excused);
  bool accepts_writes(int n) const;
  void clients_write();
  void clients_read();
  void acknowledged(int n, const Trx& trx);
  void check_flushed(const Trx& trx);
  void excuse(std::uint64_t id);
  void excuse_skipped();
  void check_history(int n, std::string_view when);
  void run_for(Duration span) { cluster_.run_until(now_ + span); }
  bool is_successor(int n) const;
  void check_successors();
  bool changes_role(int n) const;
  bool reports(int n);
  int primary() const;
  bool promises_takeover(int n);
  virtual std::string why_unsettled();
  const char* why_a_person_is_needed() const;
  void settle();
  void check_failover();
  void check_waits();
  void check_redundancy();
  std::string state_of(int n);
  Node& node(int n) { return nodes_[static_cast<std::size_t>(n)]; }
  const Node& node(int n) const { return nodes_[static_cast<std::size_t>(n)]; }
  int index_of(const std::string& name) const;

  // mariadb.cpp
  bool replicates(int a, int b);
  bool launch(int n, bool as_replica);
  void become_writable(int n);
  void kill_server(int n);
  void end_server(int n);
  void cut_tail(int n, int primary);
  void thaw_server(int n);
  Trx::Kind draw_kind();
  std::uint64_t append(int n, bool client);
  void commit_up_to(int n, std::size_t count);
  void set_source(int n, bool on);
  void kill_query(int n);
  void start_replication(int n, int source);
  void stop_receiver(int n);
  void forget_replication(int n);
  void acknowledge_again(int n, bool on);
  void connect(int n);
  void close_by_replica(int n);
  void pump(std::uint64_t id);
  void deliver(std::uint64_t id);
  void on_ack(std::uint64_t id, std::size_t count);
  void apply_some(int n);
  void replication_tick();
  void tick_conn(std::uint64_t id, Conn& conn);
  bool has_outsider(int n) const;
  void outsider_tick();
  unsigned clients_of(int n) const;
  bool has_trx(int n, std::uint64_t id, bool received) const;
  bool streams(int n) const;
  Account account_on(int n) const;
  bool admits(int n, const mysql::PasswordRound& password) const;

  // agent.cpp
  virtual std::shared_ptr<Process> make_process(int n, std::string name);
  void run_agent(int n, const executor::RunAgent& run);
  void end_action(int n, const mysql::Reply& reply, cib::OpStatus status);
  void kill_action(int n);
  virtual void start_helper(int n);
  void kill_helper(int n);
  void start_repair(int n, mysql::RepairCause cause);
  void start_upgrade(int n, const std::string& by);
  virtual void kill_process(int n, const Process* process);
  virtual void tear_down(int n);
  virtual void lose_power(int n);
  void boot(int n);

  // storm.cpp
  void storm();
  virtual void strike();
  int victim(int count);
  void strike_link();
  void cut(const Ways& ways, bool replication, int change);
  void cut_for(Duration span, const Ways& ways, bool replication);
  void strike_machine();
  void freeze_machine(int n);
  void freeze_server(int n, Duration span);
  void power_off(int n);
  virtual void replace_disk(int n);
  void adopt_copy(int n);
  void install_empty_database(int n);
  void strike_process();
  void strike_database();
  void strike_repair(int n, int timeout);
  void freeze_helper(int n, int timeout);
  void damage_relay(int n);
  void heal_everything();

  // scenarios.cpp
  virtual void play_scenario();
  bool run_until(Duration timeout, const std::function<bool()>& condition);
  Ways ways_of(int n) const;
  void play_release_not_stored();
  void play_outsider_acknowledges(int n, int replica);
  void play_primary_resumes(int n, int replica);
  void play_fenced_node_returns(int n, int replica);
  void play_unknown_safeguards(int n);
  void play_late_fencing();
  void play_rewind_forgotten(int n, int replica);
  void play_early_rewind(int n, int replica);
  void play_rewind_followed(int n, int replica);
  void play_rewind_at_founding(int n, int replica);
  void play_banned_with_newer_record(int n, int replica);
  void play_banned_with_old_report(int n, int replica);
  void play_replaced_during_start(int n, int replica);
  void play_late_connection(int replica);
  void play_rewind_during_copy(int n, int replica);
  void play_voter_loses_store(int n, int replica);
  void play_slow_promotion(int n, int replica);
  void play_request_interrupted(int n, int replica);
  void play_copy_without_primary(int n);
  void play_primary_on_standby(int n);
  void play_return_after_move(int n);
  void play_far_behind(int n, int replica);
  void play_forced_release(int n, int replica);
  void play_mistaken_force(int n, int replica);
  void play_damaged_replica(int n, int replica);
  void play_restored_snapshot(int n, int replica);
  void play_better_replica(int n, int replica);
  void play_upgrade(int n, int replica);
  void interrupt_request(int n, int replica, std::uint64_t steps);
  bool is_running(int n, std::string_view action) const;

  // administrator.cpp
  void administer();
  void set_standby(int n, bool on);
  void unblock(int n);
  void move_to(int n);
  void end_move();
  void file_request(int n, mysql::AdminRequest::Kind kind);
  std::map<std::string, mysql::AdminRequest> requests(int n);
  mysql::Overview overview_on(int n);
  /// `change` is the command's own step, if the request has one.
  void submit(int n, const mysql::AdminRequest& request, const std::function<void()>& change = {});
  void watch_request(int n, const std::shared_ptr<mysql::FiledRequest>& filed, const std::function<void()>& change);
  void hand_over(const mysql::AdminRequest& request, bool moves_primary, const std::function<void()>& change);
  void check_restarts(const mysql::AdminRequest& request);
  void force(int n);
  void leave(int n);
  void install_packages();
  void upgrade(int n);
  mysql::Release release_on(int n) const;
  void change_parameters();
  void repeat_failed_restart();
  void allow_copies();
  void connect_outsider(int n);
  void connect_outsider(int n, bool acknowledges, Duration span);
  void reset_master(int n);
  void meddle();
  void note_statement(int n, std::string_view statement);
  void lock_tables(int n);
  void meddle_with_primary(int n);
  void meddle_with_replica(int n);

  Plan plan_;
  bool is_traced_;
  Cluster cluster_;
  Dice& dice_ = cluster_.dice_;
  const Time& now_ = cluster_.now_;
  const bool& storming_ = cluster_.storming_;
  RunResult report_;

  std::vector<Node> nodes_;  // the witness is the last one
  int databases_ = 2, voters_ = 2;
  std::map<std::uint64_t, Conn> conns_;
  Outsider outsider_;
  std::uint64_t last_conn_ = 0, last_trx_ = 0;
  std::uint32_t last_server_id_ = 100;
  std::map<std::pair<std::uint32_t, std::uint64_t>, std::uint64_t> gtids_;  // → id
  std::set<std::uint64_t> ledger_, excused_;
  std::set<std::uint64_t> skipped_;            // by replicas that have connected after a RESET MASTER
  bool is_rewind_missed_ = false;              // a RESET MASTER was not counted in a record that has lasted
  std::set<std::uint64_t> read_;               // what clients have read from a primary, acknowledged or not
  std::map<std::uint64_t, Record> rows_;       // by the transactions that have stored a record in the database
  std::map<std::uint64_t, Account> accounts_;  // by the transactions that have changed it
  int parameters_ = 0;                         // counts the changes of those that need a restart
  int upgrades_ = 0, commands_ = 0;            // counts the jobs
  std::map<std::string, std::map<std::string, int>> pids_;  // by request and node: of the servers to restart
  std::uint64_t newest_acking_epoch_ = 0;
  int newest_acker_ = 0;  // the primary of that epoch
  Time last_ack_{}, storm_end_{};
  Time waits_since_ = never;   // commits have waited since then for a replica that was stopped
  Time untrue_since_ = never;  // the status has promised a takeover since then that would not happen
  int copies_ = 0;             // how many databases were replaced by a copy
  int disks_ = 0;              // how many disks there have been
  bool lost_something_ = false;
  bool is_aiming_ = false;  // a scenario or a contract test runs: calls and transactions are plain

  std::map<std::pair<int, int>, int> cut_, cut_replication_;  // (from, to): how many faults cut this direction
  int last_struck_ = 0;
};

}  // namespace systole::sim_database
