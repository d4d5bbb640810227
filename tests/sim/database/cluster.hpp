// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster under the databases: the shipped cores and guardians with the network, disks and fencing devices of
// tests/sim. This class only connects them to the database's agent. Nodes are numbered from 0.
#pragma once

#include "agents/mysql/protocol/record.hpp"
#include "tests/sim/database/plan.hpp"
#include "tests/sim/world.hpp"

namespace systole::sim_database {

inline constexpr const char* resource = "db";
inline constexpr const char* score_attribute = "master-db";
inline constexpr const char* move_constraint = "cli-prefer-db-clone";

class World;

class Cluster final : private sim::World {
 public:
  Cluster(sim_database::World& databases, const Plan& plan, std::function<void(const std::string&)> trace);

  using World::at, World::count, World::notify, World::run_until;
  using World::dice_, World::judge_, World::now_, World::report_, World::storming_;

  /// Calls `answer` once, perhaps before it returns. A daemon that ends closes the connection.
  using Answer = std::function<void(Result<wire::ipc::Reply>)>;
  void ask(int n, wire::ipc::Request request, Answer answer = {});
  void end_agent(int n, std::uint64_t call, executor::Outcome outcome) { feed(node(n), sim::AgentDone{call, outcome}); }
  void end_watches(int n);
  /// Does something after this time, or later if the machine is frozen then.
  void on_machine(int n, Duration span, std::function<void()> what);

  // What the invariants and administrators see.
  /// Returns the record in the configuration of the node's daemon, or else on its disk.
  mysql::Record record(int n) const;
  mysql::Record stored_record(int n) const;
  /// Returns the node that leads; -1: there is none.
  int leader() const;
  /// Returns the values of an attribute by node, as far as the node's daemon knows them.
  std::map<std::string, std::string> attribute(int n, const std::string& name);
  bool has_leader(int n) const { return node(n).machine && node(n).machine->membership().leader(); }
  bool is_member(int viewer, int other) const;
  /// Returns whether the node and its leader work normally and reach each other.
  bool is_available(int n);
  /// Returns whether all nodes have agreed for a while, and nothing is to do.
  bool is_at_rest() const;
  bool has_constraint(std::string_view id) const;
  void note_stored(int n, const mysql::Record& record);
  /// Returns the newest record whose write was acknowledged.
  const mysql::Record& newest_stored() const { return stored_; }
  void check_leaders();

  // Faults.
  void cut(int from, int to, bool is_cut) { network_.cut({node(from).id, node(to).id, 0}, is_cut); }
  void power_off(int n, Duration span);
  void keep_off(int n, Duration span) { off_until_.at(node(n).id.value - 1) = now_ + span; }
  /// Returns whether the node has lost its configuration, too. That never destroys the last copy.
  bool lose_store(int n);
  void restart_daemon(int n, Duration after);
  void disturb_daemon(int n);
  void disturb_network();
  bool freeze_machine(int n, Duration span);
  void shut_down(int n) { feed(node(n), sim::Leave{}); }
  void heal() { end_faults(); }
  /// If it is set, it gets the calls that fence a node, instead of the devices.
  std::function<void(std::uint64_t call)> on_fencing;

  // Rollouts.
  std::function<wire::ipc::Reply(int n, const std::string& reboot)> on_machine_asked;
  /// The machine is off for this long after its daemon has ended.
  void reboot(int n, Duration span);
  bool is_rebooting(int n) const { return reboots_.contains(n); }
  const std::string& document(int n) const { return node(n).disk.document.document; }

 private:
  Node& node(int n) { return nodes_.at(static_cast<std::size_t>(n)); }
  const Node& node(int n) const { return nodes_.at(static_cast<std::size_t>(n)); }
  static int index_of(const Node& here) { return static_cast<int>(here.id.value) - 1; }

  void start(Node& here) override;
  void crash(Node& here, bool is_power_off) override;
  void run_agent(Node& here, const executor::RunAgent& run) override;
  void kill_agent(Node& here, std::uint64_t call) override;
  void begin_watch(Node& here, const executor::RunAgent& run) override;
  bool end_by_force(Node& here, const std::string& name) override;
  void answer_tool(sim::ToolAnswer& answer) override;
  void serve_machine(Node& here, const sim::ServeMachine& wanted) override;

  sim_database::World& databases_;
  std::vector<Time> off_until_;
  std::map<int, Duration> reboots_;
  std::map<std::uint64_t, std::pair<int, Answer>> clients_;  // with the node that each is connected to
  std::uint64_t last_client_ = 0;
  mysql::Record stored_;  // the newest one whose change was acknowledged
  Term stored_in_;
  int reexecs_ = 0;  // requested, and neither done nor refused
};

}  // namespace systole::sim_database
