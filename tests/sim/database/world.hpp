// SPDX-License-Identifier: GPL-2.0-or-later
// A simulated cluster of two or three database nodes: the shipped controller, servers that behave like MariaDB, a
// cluster manager that promotes and fences, clients with a ledger of acknowledged writes, and all kinds of faults.
// Everything happens in one thread and in virtual time, and depends only on the seed.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <set>
#include <string>
#include <vector>

#include "agents/mysql/controller/operations.hpp"
#include "common/base/dice.hpp"
#include "common/base/probe.hpp"

namespace systole::sim_database {

using mysql::Notice;
using mysql::Outcome;
using mysql::Record;

enum class Mode {
  majority,  // three voters and leases; lossless
  pair,      // two nodes that know nothing about each other while they are disconnected; not lossless
  fencing,   // two nodes; a lost node is fenced before anything else happens; lossless
};
std::string_view to_string(Mode mode);

struct Plan {
  std::uint64_t seed = 1;
  Mode mode = Mode::majority;
  int nodes = 2;                  // nodes with a database; in mode majority with two of them there is also a witness
  bool cuts = true;               // links fail, not only machines and processes
  bool waits_for_all = true;      // a node that has booted acts only after it has seen the other one
  bool watchdog_fencing = false;  // mode majority: a node whose lease expires is reset
  bool loses_stores = false;      // voters lose their state directories
  mysql::Durability durability = mysql::Durability::lossless;
  Duration storm = 40s, settle = 90s;
  Duration ack_timeout = 1s, deadtime = 1s, lease = 800ms;
  bool strict() const { return mode != Mode::pair || !cuts; }
  /// Pacemaker, which fences at startup, may keep either copy of the record after a partition.
  bool keeps_changes() const { return mode == Mode::majority || (mode == Mode::fencing && waits_for_all); }
  std::string text() const;
};
Plan draw_plan(std::uint64_t seed, std::optional<Mode> mode);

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
  std::uint64_t conn = 0;
  Time next_try{}, heard{};
};

struct Server {
  // On disk.
  std::string identity;
  std::vector<Trx> log;       // the binary log
  std::size_t committed = 0;  // transactions after these are prepared: their commits wait for an acknowledgement
  // So many of the newest committed ones are also truncated if the server starts as a replica after this crash.
  std::size_t loose = 0;
  std::deque<Trx> relay;  // received but not applied
  bool relay_damaged = false;
  bool needs_copy = false;  // its history is not a prefix of the primary's
  std::string why_incomplete;
  bool must_follow = false;
  std::optional<mysql::GtidList> target;  // at which must_follow ends
  // The process.
  bool alive = false, frozen = false;
  std::uint64_t life = 0;
  Time died{}, frozen_at{}, last_commit{};
  bool read_only = true, source_on = false, slave_enabled = false;
  std::uint32_t id = 0;
  std::uint64_t epoch = 0;  // of the primary record when the server became writable
  struct Waiter {
    Time since;
    bool client;
  };
  std::deque<Waiter> waiters;  // of log[committed...]
  std::uint64_t alone = 0;
  std::size_t read_to = 0;  // clients have read log[0...read_to)
  bool unsure = false;      // promoted although its in-sync replica did not answer: what clients read is not guaranteed
  Receiver receiver;
  bool applier = false, applier_failed = false, applying = false;
  Duration apply_time = 1ms;
};

mysql::GtidList position_of(const Server& server);

/// A replication connection. Each side may not know yet that the other one has closed it.
struct Conn {
  int replica = 0, source = 0;
  std::uint64_t replica_life = 0, source_life = 0, replica_power = 0;
  bool acks = false, replica_open = true, source_open = true, pumping = false;
  std::size_t next = 0;     // index in the source's log
  std::size_t pending = 0;  // acknowledged up to here, but a broken link delays the acknowledgement
  std::optional<Time> close_at = {};
};

class Process;

/// A reader of a primary's binary log outside the cluster.
struct Outsider {
  int source = -1;  // -1: it is not connected
  std::uint64_t conn = 0, source_life = 0;
  bool acks = false;
  std::uint64_t helper_life = 0;
  int checks = 0;  // of that helper at the server, since the outsider has connected
};

enum class Rsc { stopped, started, promoted, failed };

/// A node's cluster daemon, as its tools see it.
struct Daemon {
  std::uint64_t life = 0;               // counts its restarts
  Time answers_at{}, knows_at{};        // after a restart: when it answers the tools, and when it knows the other nodes
  std::optional<Record> unstored = {};  // a change that is on its disk, but that not enough nodes have stored
};

struct Node {
  std::string name;
  // On disk.
  Server server;
  Record own, cib;
  std::uint64_t version = 0;  // the number of the last acknowledged change that its daemon has stored
  bool is_blank = false;      // its daemon has lost its files, and has not received a leader's yet
  Daemon daemon;
  // Until the power fails:
  bool up = false;
  std::uint64_t power = 0;  // counts boots
  Time booted{}, boots_at = never;
  std::shared_ptr<Process> helper, action;
  std::uint64_t helper_life = 0;  // counts its starts and ends
  Time helper_died{};
  mysql::NodeState::Sightings sightings;
  std::string history;  // as published before a promotion
  Rsc rsc = Rsc::stopped;
  bool was_promoted = false;  // the failed instance was promoted
  Time next_start{}, next_promote{}, noticed_at = never;
  Time aside_until{};  // the instance does not run here until then, because the in-sync replica takes over
  std::set<int> seen, fenced;
  std::optional<Record> operator_confirmed;  // the operator's confirmation, valid only for this record
  std::optional<Notice> notice;              // as published
  std::map<int, Notice> notices;             // as seen on this node
  int score = 0;
  Duration disk{};       // the longest delay of a write
  bool fencing = false;  // this node has requested the fencing of the other one
  // Set by the administrator:
  bool standby = false, goes_down = false;
};

struct Report {
  std::optional<std::string> verdict;
  Time at{};
  std::size_t events = 0, writes = 0, acknowledged = 0, promotions = 0;
  ProbeCounts rare;
  /// By process and call of a port: how often it was unharmed in the storm, failed, hung, and was cut off.
  std::map<std::string, std::array<std::uint64_t, 4>> effects;
};

class World {
 public:
  World(Plan plan, std::function<void(const std::string&)> trace);
  Report run();

 private:
  friend class Process;

  // world.cpp: time, clients, invariants
  void after(Duration delay, std::function<void()> what);
  void every(Duration period, const std::function<void()>& what);
  Duration ms(std::int64_t low, std::int64_t high) { return std::chrono::milliseconds(dice_.between(low, high)); }
  Duration us(std::int64_t low, std::int64_t high) { return std::chrono::microseconds(dice_.between(low, high)); }
  void say(const std::string& line);
  void count(const std::string& what) { ++report_.rare[what]; }
  void fail(const std::string& what, bool may_be_excused);
  void clients_write();
  void clients_read();
  void acknowledged(int n, const Trx& trx);
  void check_history(int n, std::string_view when);
  void check_settled();
  void check_waits();
  void check_redundancy();
  std::string state_of(int n) const;
  Node& node(int n) { return nodes_[static_cast<std::size_t>(n)]; }
  const Node& node(int n) const { return nodes_[static_cast<std::size_t>(n)]; }
  int index_of(const std::string& name) const;

  // mariadb.cpp
  bool launch(int n, bool as_replica);
  void become_writable(int n);
  void kill_server(int n);
  void end_server(int n);
  void thaw_server(int n);
  Trx::Kind draw_kind();
  std::uint64_t append(int n, bool client);
  void commit_up_to(int n, std::size_t count);
  void set_source(int n, bool on);
  void kill_query(int n);
  void start_replication(int n, int source);
  void stop_receiver(int n);
  void acknowledge_again(int n, bool on);
  void connect(int n);
  void close_by_replica(int n);
  void pump(std::uint64_t id);
  void deliver(std::uint64_t id);
  void on_ack(std::uint64_t id, std::size_t count);
  void apply_some(int n);
  void apply_all(int n);
  void replication_tick();
  void tick_conn(std::uint64_t id, Conn& conn);
  bool has_outsider(int n) const;
  void outsider_tick();
  unsigned clients_of(int n) const;
  bool has_trx(int n, std::uint64_t id, bool received) const;
  bool streams(int n) const;

  // cluster.cpp
  bool link(const std::vector<std::vector<int>>& cuts, int from, int to) const;
  bool linked(int a, int b) const;  // for the cluster's messages, in both directions
  bool replicates(int a, int b) const;
  bool member(int viewer, int other) const;
  bool quorate(int n) const;
  bool decided(int n) const;
  bool acts(int n) const;
  void membership_tick();
  void majority_tick();
  void pair_tick();
  void elect();
  void store_on_followers();
  void lapse(int n);
  void join(int a, int b);
  void part(int viewer, int lost);
  void merge_cib();
  void fence(int by);
  void power_off(int n, bool comes_back);
  void replace_disk(int n);
  void lose_store(int n);
  void boot(int n);
  void publish(int n, const std::optional<Notice>& notice);

  // daemon.cpp
  std::optional<Record> read_cib(int n);
  bool available(int n) const;
  bool shows_member(int n, int other) const;
  void restart_daemon(int n);
  Outcome apply_write(int n, const Record& from, const Record& wanted);
  void request(int n, const Record& from, const Record& wanted, std::function<void(Outcome)> answer);
  struct Ask;
  void try_request(const std::shared_ptr<Ask>& ask);
  void hold_unstored(Ask& ask);

  // manager.cpp
  void manage();
  void manage_partition(const std::vector<int>& members);
  bool manage_node(int n, const std::vector<int>& members);
  void plan_beside_start(int n, const std::vector<int>& members);
  void choose_primary(const std::vector<int>& members);
  void monitor(int n);
  using Operation = std::function<mysql::Reply(const mysql::Instance&, const mysql::Request&)>;
  mysql::Request request_for(int n) const;
  void begin(int n, std::string name, Operation operation);
  void end_action(int n, bool done);
  void promote(int n);
  void probe_stopped(int n);
  void start_helper(int n);
  void kill_helper(int n);
  void kill_process(int n, const Process* process);

  // storm.cpp
  void storm();
  void strike();
  int victim(int count);
  void strike_link();
  void strike_machine();
  void strike_process();
  void strike_database();
  void freeze_helper(int n, int timeout);
  void damage_relay(int n);
  void connect_outsider(int n);
  void administer();
  void heal_everything();
  void copy_again(int n);
  bool calm() const;

  Plan plan_;
  std::function<void(const std::string&)> trace_;
  Dice dice_;
  Time now_{};
  struct Event {
    Time at;
    std::uint64_t number;
    std::function<void()> what;
    bool operator<(const Event& other) const { return std::tie(other.at, other.number) < std::tie(at, number); }
  };
  std::priority_queue<Event> events_;
  std::uint64_t numbers_ = 0;
  Report report_;

  std::vector<Node> nodes_;  // the witness is the last one
  int databases_ = 2, voters_ = 2;
  std::map<std::uint64_t, Conn> conns_;
  Outsider outsider_;
  std::uint64_t last_conn_ = 0, last_trx_ = 0;
  std::uint32_t last_server_id_ = 100;
  std::map<std::pair<std::uint32_t, std::uint64_t>, std::uint64_t> gtids_;  // → id
  std::set<std::uint64_t> ledger_, excused_;
  std::set<std::uint64_t> read_;          // what clients have read from a primary, acknowledged or not
  std::map<std::uint64_t, Record> rows_;  // by the transactions that have stored a record in the database
  std::uint64_t newest_acking_epoch_ = 0;
  Time last_ack_{};
  Time waits_since_ = never;   // commits have waited since then for a replica that was stopped
  Time untrue_since_ = never;  // the status has promised a takeover since then that would not happen
  int disks_ = 0;              // how many disks there have been
  bool lost_something_ = false, storming_ = false;

  std::uint64_t version_ = 0;                            // counts the acknowledged changes of the cluster's record
  std::vector<std::vector<int>> cut_, cut_replication_;  // [from][to]: how many faults cut this direction
  // majority
  Record register_;
  int leader_ = -1;
  Time leader_lost_ = never;
  std::vector<Time> contact_, leased_;
  std::vector<bool> in_;
  std::set<int> followers_;  // the voters that store the leader's changes
  // pair, fencing
  bool together_ = false;
  Time linked_since_ = never, unlinked_since_{};
  int switch_to_ = -1;
  int last_struck_ = 0;
  int planned_ = -1;  // the node that a running transition promotes as soon as all starts are done; -1: none
};

}  // namespace systole::sim_database
