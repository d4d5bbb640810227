// SPDX-License-Identifier: GPL-2.0-or-later
// A simulated cluster: nodes with a program, a disk and a clock each, the network between them, clients that write, and
// all kinds of faults. Everything happens in one thread and in virtual time, and depends only on the seed.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <set>
#include <string>
#include <vector>

#include "common/base/coverage_marks.hpp"
#include "common/base/dice.hpp"
#include "guardian/core/protocol.hpp"
#include "tests/sim/editor.hpp"
#include "tests/sim/judge.hpp"
#include "tests/sim/liar.hpp"
#include "tests/sim/machine.hpp"
#include "tests/sim/network.hpp"

namespace systole::sim {

enum class WatchdogKind {
  none,
  soft,      // in the kernel: it stops with the machine, but not with the machine's processes
  hardware,  // resets the machine even if all of it hangs
};

struct Plan {  // the properties of a run
  std::uint64_t seed = 1;
  std::size_t nodes = 3;
  std::size_t links = 1;
  membership::Mode mode = membership::Mode::majority;
  Duration keepalive = 200ms, deadtime = 1s, initdead = 4s;
  Duration takeover_delay{}, lease = 900ms;
  std::optional<NodeId> witness;  // votes and stores the configuration, but runs no resources
  WatchdogKind watchdog = WatchdogKind::none;
  Duration watchdog_timeout{};
  bool changes_nodes = false;     // one node is added, and later another one is removed
  bool edits = false;             // resources are edited while they run, and their agents fail now and then
  bool fencing = false;           // the nodes have fencing devices; mode none then is mode fencing
  bool watchdog_fencing = false;  // with `fencing`: the nodes have no devices, and their watchdogs reset them
  bool loses_disks = false;
  bool witness_lies = false;
  bool devices_may_lie = true;
  bool wait_for_all = false;
  Duration lost_after() const { return deadtime + takeover_delay; }
  Duration extra_time{};            // to settle, in addition to eight deadtimes, because agents take time
  std::vector<Expected> resources;  // and where they must be active in the end
  std::string text() const;
};
/// What the lease leaves room for: how late the guardian's timer may fire, and how long its teardown may take.
inline constexpr Duration guard = 20ms, teardown = 10ms;

/// For the whole core only: draws the watchdogs, and whether the list of nodes changes.
void draw_rest(Plan& plan);
/// Draws nodes, links, mode and times from the seed. The arguments override `nodes` and `mode`.
Plan draw_plan(std::uint64_t seed, std::optional<std::size_t> nodes, std::optional<membership::Mode> mode);

struct Report {
  std::optional<std::string> verdict;  // the first violation of an invariant
  Time at{};
  Duration settled_after{};  // since the end of the faults
  std::size_t steps = 0, writes = 0, acknowledged = 0;
  CoverCounts rare;
};

/// The database's simulator derives from this class, to replace the fake agents by its own.
class World {
 public:
  /// Calls `trace` with each line of the log; if it is empty, there is no log.
  World(Plan plan, Factory factory, std::function<void(const std::string&)> trace);

  virtual ~World() = default;

  Report run();

 protected:
  struct Store {  // requested from the disk, not yet durable
    std::variant<Vote, cib_sync::Stamped> what;
  };
  struct Agent {  // a running agent
    std::string action;
    std::uint64_t call = 0;
    std::string definition;
    bool in_kernel = false;  // killed in uninterruptible sleep: it does nothing more, but does not exit either
    bool denies = false;     // a monitor that reports "not running" for an active resource
    bool is_cancelled = false;
  };
  struct Guardian {                             // a process of its own, which survives the daemon
    std::optional<guardian::Guardian> machine;  // none: the process does not run
    std::uint64_t life = 0;                     // counts the processes of this node's guardian
    std::uint64_t crmd = 0;                     // the `life` of the connected daemon that has sent Hello; 0: none
    bool armed = false;                         // has opened the watchdog
    std::uint64_t sleeps = 0;                   // counts the sleeps, so that a timer of an earlier one is ignored
  };
  struct Shell {  // the daemon's side of its guardian and agents; ends with the daemon
    guardian::Conversation talk;
    std::uint64_t guardian = 0;  // the `life` of the guardian that it is connected to; 0: none
    bool starting_one = false, page_is_mapped = false;
    Time fed{};
    std::deque<executor::RunAgent> not_yet_guarded;
    std::map<std::uint64_t, std::string> watches;  // call → resource
  };
  enum class Frozen { no, processes, machine };
  struct Node {
    NodeId id;
    Disk disk;
    Stamp lost_document;  // the newest one on a disk that was lost; a leader may have counted it
    std::deque<Store> stores;
    Duration store_time = 300us;
    Time full_until{};                 // until then, documents cannot be stored
    std::unique_ptr<Machine> machine;  // none: the daemon does not run
    std::uint64_t life = 0;            // counts starts; events that belong to an earlier start are ignored
    bool paused = false;
    Time paused_at{};
    std::deque<std::function<void()>> inbox;  // what arrived while paused
    Time clock{};                             // this boot's monotonic clock minus the simulation's, without drift
    std::int64_t wall_step_s = 0;
    std::map<std::string, int> active;              // resource → 1: started, 2: promoted
    std::map<std::string, std::string> started_as;  // resource → the agent and the parameters that started it
    std::set<std::string> unstoppable;              // resources whose last stop failed
    std::map<std::string, Agent> under_way;         // by resource: the agents that this daemon is waiting for
    Guardian guardian;
    Shell shell;
    // These last until the power fails: the lease page, the list that a guardian leaves to the next one, and the
    // watchdog.
    std::uint64_t power = 0;  // counts boots
    Time page{};              // when the lease ends, by the node's clock; 0: no lease
    std::vector<guardian::ActiveResource> remembered;
    Time spawn_at{};     // no guardian is started before
    Time resets_at{};    // when the watchdog resets the node, by the node's clock; 0: not armed
    Time stuck_until{};  // until then, active resources hang in the kernel and cannot be killed
    Frozen frozen = Frozen::no;
    Time frozen_at{};
    std::deque<std::function<void()>> when_thawed;  // what the node's processes would have done while it was frozen
    Time excused{};                 // until then, a thawed node may still own resources: its guardian is about to act
    Time guarded_from{};            // by then, a new guardian has done what was due before it started
    bool in_service = true;         // false: not yet, or no longer, a node of this cluster
    std::set<NodeId> listed, list;  // the nodes in its cluster.conf, and those that its daemon uses
    Time edit_at{};                 // when the administrator reloads its list of nodes next
    bool target_cut = false;        // mode ping: it reaches neither the ping target nor the other node's address
    int drift_ppm = 0;              // how much faster than the simulation its clock runs
    Time wake = never;
    int wakes_in_a_row = 0;
    bool was_ready = false;
    Term was_leading;
    std::uint64_t committed = 0;  // as last reported by its CibSync
    Time started{}, check_again{};
    Duration lost_after{};         // of its daemon
    std::map<NodeId, Time> heard;  // when it last processed a packet that came from the peer itself, not a replayed one
  };
  struct Happening {
    Time at;
    std::uint64_t order;
    std::function<void()> what;
    bool operator>(const Happening& other) const { return std::pair(at, order) > std::pair(other.at, other.order); }
  };

  // ---- the simulation
  void at(Time when, std::function<void()> what) { happenings_.push({when, next_order_++, std::move(what)}); }
  void run_until(Time end);
  bool is_confirmed(const Node& leader) const;
  bool settled() const { return at_rest() && resources_in_place(); }
  bool at_rest() const;
  std::string why_not_settled() const;
  void settle_down();
  void end_faults();
  void wait_for_rest();
  void write_once();
  void count_refused_packets();
  void switch_off();

  // ---- nodes
  virtual membership::Config config_of(const Node& node) const;
  virtual void start(Node& node);
  void lose_disk(Node& node);
  virtual void crash(Node& node, bool power_off);
  void lose_power(Node& node);
  void pause(Node& node, Duration how_long);
  void left(Node& node, const Left& left);
  void replace_process(Node& node);
  /// Reports whether nodes run the whole core. Only the whole core expels members that do not store, so only its disks
  /// may fail for long.
  bool whole_core() const { return !plan_.resources.empty(); }
  void resume(Node& node);
  void feed(Node& node, const Input& input);
  void daemon_of(Node& node, std::function<void()> what);
  void check_for_ghosts(const Node& node);
  void check_commits(Node& node);
  bool one_leads() const;
  void step(Node& node, const Input& input);
  void look(Node& node);
  Time local(const Node& node) const { return local(node, now_); }
  Time local(const Node& node, Time world) const {
    return node.clock + world.time_since_epoch() + world.time_since_epoch() * node.drift_ppm / 1'000'000;
  }
  Time world(const Node& node, Time its) const {
    const Duration since = its - node.clock;
    return Time{} + since - since * node.drift_ppm / (1'000'000 + node.drift_ppm);
  }
  void carry_out(Node& node, Output& output, std::uint64_t known_term);
  virtual void answer_tool(ToolAnswer&) {}
  virtual void apply_settings(Node&, const ApplySettings&) {
    judge_.broken("an edit of the settings that no tool has sent");
  }
  virtual void serve_machine(Node&, const ServeMachine&) { judge_.broken("a question that no tool has asked"); }
  void decide(Node& node, std::uint64_t question);
  void transmit(Node& node, const membership::Transmit& transmit);
  void send(NodeId from, const membership::Transmit& transmit);
  void arrive(const membership::Transmit& transmit, bool genuine);
  void store(Node& node, Store what);
  void stored(Node& node);
  void acknowledged(Node& node, std::uint64_t write);
  std::set<std::uint64_t> writes_of(const Node& node) const;

  // ---- resources (agents.cpp)
  virtual void run_agent(Node& node, const executor::RunAgent& run);
  virtual int act(Node& node, const std::string& resource, const Agent& agent);
  void resource_dies(Node& node);
  void end_agent(Node& node, const std::string& resource, const Agent& agent, bool done, Duration took);
  virtual void kill_agent(Node& node, std::uint64_t call);
  virtual void begin_watch(Node& node, const executor::RunAgent& run);
  void end_watch(Node& node, std::uint64_t call, bool offered);
  void count_owners(const Node& newest, const std::string& resource);
  /// Returns true for the resource that outlasts a teardown, like a mount.
  bool is_lasting(const std::string& resource) const { return resource == "one" && !plan_.edits; }
  std::string excuse_of(const Node& node) const;

  // ---- slow operations (slow.cpp)
  void check_for_busy_relatives(const Node& leader, const std::string& decision);
  void fail_over_beside_a_slow_operation();
  Node* owner_of(const std::string& resource, int state);
  bool run_until(Duration timeout, const std::function<bool()>& condition);

  // ---- fencing devices (devices.cpp)
  void call_device(Node& node, const executor::RunAgent& run);
  void cut_power(Node& target);
  void fence_by_hand();
  void race_without_cable();

  // ---- a witness that lies (liar.cpp)
  void meet_a_liar();
  void liar_takes(const membership::Event& event);
  void liar_ticks();

  // ---- resources that are edited (editor.cpp)
  void edit();
  bool agent_fails(const std::string& action);
  static std::string definition_of(const executor::RunAgent& run);
  bool finds(const Node& node, const std::string& resource, const std::string& definition) const;
  std::string not_as_configured() const;
  bool may_stay(const Node& node, const std::string& resource) const;
  void finish_edits();

  // ---- the daemon's shell: its exchange with the guardian (shell.cpp)
  void report_guardian(Node& node, const std::vector<executor::ActiveResource>& active);
  void feed_guardian(Node& node, Time until);
  void agent_wanted(Node& node, const executor::RunAgent& run);
  void run_accepted(Node& node);
  void agent_unwanted(Node& node, std::uint64_t call);
  void connect(Node& node);
  void spawn_guardian(Node& node);
  void say(Node& node, const std::vector<guardian::FromCrmd>& messages);
  void crmd_hears(Node& node, const guardian::State& state);
  void crmd_hears(Node& node, const guardian::Ack& ack);
  void crmd_hears(Node& node, const guardian::TeardownNews& news);
  void guardian_is_lost(Node& node, std::uint64_t which);

  // ---- guardians, watchdogs and frozen nodes (guardians.cpp)
  void begin_guardian(Node& node);
  void end_guardian(Node& node);
  void kill_guardian(Node& node);
  void check_page(Node& node);
  void guardian_takes(Node& node, const guardian::Event& event);
  void guardian_hears(Node& node, std::uint64_t from, const guardian::FromCrmd& message);
  void guardian_turns(Node& node);
  void guardian_says(Node& node, const guardian::FromGuardian& message);
  void guardian_does(Node& node, guardian::Effect& effect);
  void daemon_is_gone(Node& node);
  void teardown_ran(Node& node, const std::vector<guardian::ActiveResource>& active);
  virtual bool end_by_force(Node& node, const std::string& resource);
  void feed_watchdog(Node& node);
  void watch(Node& node);
  void freeze(Node& node, Duration how_long, Frozen how);
  void thaw(Node& node);

  // ---- the list of nodes (administrator.cpp)
  void administer();
  void visit(Node& node);
  void add_node();
  void remove_node();
  void reloaded(Node& node, const Reloaded& reloaded);
  void careless_reload(Node& node);
  bool all_know() const;
  bool administered() const { return !plan_.changes_nodes || stage_ == Stage::done; }
  std::vector<membership::Member> members_of(const std::set<NodeId>& list) const;
  std::size_t in_service() const;
  void process_of(Node& node, std::function<void()> what);
  void ping(Node& node);
  bool resources_in_place() const;
  std::string where_resources_are() const;
  void check_for_second_owner(const Node& leader, const std::string& decision);

  // ---- faults (storm.cpp)
  void storm(Time end);
  void misfortune();
  void misfortune_of_core(Node& node);
  void hasty_restarts(Node& node, int times);
  void hasty_death(Node& node);
  void cut_some();
  void isolate(Node& node) { isolate(node, some(plan_.deadtime / 2, plan_.deadtime * 4)); }
  void isolate(Node& node, Duration how_long);
  void split();
  void bad_weather();
  void one_late_way();
  void slow_disk(Node& node);
  void replay_old_packets(Time end);
  void power_cut();
  void for_all_links(NodeId from, NodeId to, const std::function<void(Network::Way)>& change);
  void client_writes();
  void client_write(std::uint64_t write);
  Node& any_node() { return nodes_[dice_.below(nodes_.size())]; }
  Duration some(Duration low, Duration high) { return Duration(dice_.between(low.count(), high.count())); }

  void count(const std::string& rare) { ++report_.rare[rare]; }
  void notify(const std::string& line);
  bool tracing() const { return static_cast<bool>(trace_); }

  Plan plan_;
  Factory factory_;
  std::function<void(const std::string&)> trace_;
  Dice dice_;
  Judge judge_;
  Network network_;
  std::vector<Node> nodes_;
  Time now_{};
  std::priority_queue<Happening, std::vector<Happening>, std::greater<>> happenings_;
  std::uint64_t next_order_ = 0, next_write_ = 1;
  bool device_lied_ = false;  // about a node that could not prove the opposite
  bool storming_ = true;
  bool switching_off_ = false;
  enum class Stage { waiting, adding, added, removing, done } stage_ = Stage::waiting;
  Time next_stage_ = never;
  NodeId going_;                     // the node that is to be removed
  std::set<NodeId> target_;          // the list of nodes that the administrator wants on all nodes
  Time last_trouble_ = Time::min();  // when the network or a disk last failed, or will have recovered
  struct Slow {  // the next such operation of a group member does not end until the simulator lets it
    std::string action;
    const Node* node = nullptr;  // where it runs
    std::function<void()> end = {};
  };
  std::optional<Slow> slow_;
  std::optional<Editor> editor_;
  std::optional<Liar> liar_;
  std::deque<membership::Transmit> overheard_;  // recorded packets, which are replayed later
  Report report_;
};

std::string describe(const wire::Packet& packet);
/// A line of the log without its numbers, so that lines of the same kind are counted together.

}  // namespace systole::sim
