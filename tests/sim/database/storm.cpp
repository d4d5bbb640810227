// SPDX-License-Identifier: GPL-2.0-or-later
// The faults.
#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/database/process.hpp"

namespace systole::sim_database {

using namespace mysql;

void World::storm() {
  if (!storming_) return;
  strike();
  after(dice_.chance(1, 2) ? ms(1, 1500) : ms(400, 6000), [this] { storm(); });
}

/// Returns one of the first `count` nodes, often the one that the last fault has hit.
int World::victim(int count) {
  if (last_struck_ >= count || dice_.chance(1, 2))
    last_struck_ = static_cast<int>(dice_.below(static_cast<std::uint64_t>(count)));
  return last_struck_;
}

void World::strike() {
  const std::uint64_t kind = dice_.below(100);
  if (kind < 26 && plan_.cuts) return strike_link();
  if (kind < 36) return strike_machine();
  if (kind < 42 && plan_.cuts) return cluster_.disturb_daemon(victim(voters_));
  if (kind < 44 && plan_.cuts) return cluster_.disturb_network();
  if (kind < 46 && plan_.cuts) return freeze_machine(victim(databases_));
  if (kind < 64) return strike_process();
  if (kind < 75) return strike_database();
  if (kind < 86) return meddle();
  administer();
}

void World::strike_link() {
  const int a = victim(voters_);
  const auto for_long = dice_.chance(1, 3) ? ms(50, 900) : ms(900, 9000);
  Ways broken;
  const bool replication = dice_.chance(1, 3), one_way = dice_.chance(1, 4), all = dice_.chance(1, 2);
  for (int b = 0; b < voters_; ++b) {
    if (b == a || (!all && !dice_.chance(1, 2))) continue;
    broken.emplace_back(a, b);
    if (!one_way) broken.emplace_back(b, a);
  }
  // The daemon of a disconnected node restarts while writers wait there.
  if (all && !one_way && dice_.chance(1, 3))
    after(ms(900, 2600), [this, a] {
      if (storming_) cluster_.restart_daemon(a, ms(5, 300));
    });
  const int times = dice_.chance(1, 6) ? 4 : 1;  // a flapping link
  for (int i = 0; i < times; ++i)
    after(i * (for_long + 300ms), [this, broken, replication, for_long] { cut_for(for_long, broken, replication); });
}

void World::cut_for(Duration span, const Ways& ways, bool replication) {
  cut(ways, replication, 1);
  after(span, [this, ways, replication] { cut(ways, replication, -1); });
}

void World::cut(const Ways& ways, bool replication, int change) {
  if (!storming_) return;
  for (const auto& [from, to] : ways) {
    (replication ? cut_replication_ : cut_)[{from, to}] += change;
    cluster_.cut(from, to, cut_[{from, to}] > 0);
    say(fmt::format("{}{}: {} -> {}", change > 0 ? "cut" : "repair", replication ? " of replication" : "",
                    node(from).name, node(to).name));
  }
}

void World::strike_machine() {
  if (dice_.chance(1, 5)) {
    count("power lost everywhere");
    for (int n = 0; n < voters_; ++n)
      if (dice_.chance(3, 4)) power_off(n);
    return;
  }
  power_off(victim(voters_));
}

/// Suspends a virtual machine.
void World::freeze_machine(int n) {
  const Duration span = ms(200, 9000);
  if (!cluster_.freeze_machine(n, span)) return;
  count("machine frozen");
  freeze_server(n, span);
}

void World::freeze_server(int n, Duration span) {
  Server& server = node(n).server;
  if (!server.alive || server.frozen) return;
  say(fmt::format("{}: server frozen", node(n).name));
  server.frozen = true;
  after(span, [this, n, life = server.life] {
    if (node(n).server.life == life) thaw_server(n);
  });
}

/// The node may return with an empty state directory; its database stays.
void World::power_off(int n) {
  if (!node(n).up) return;
  if (!plan_.loses_stores || dice_.chance(2, 3))
    return cluster_.power_off(n, dice_.chance(1, 5) ? ms(300, 1500) : ms(1500, 12000));
  if (!cluster_.lose_store(n)) return;
  count("store lost");
  if (node(n).own.primary == node(n).name && node(n).own.rewinds > cluster_.newest_stored().rewinds)
    is_rewind_missed_ = true;
  node(n).own = {};
}

/// Replaces the node's disk: its database is new and empty, but the node keeps its name. This happens at most once, and
/// only if another node has every acknowledged write.
void World::replace_disk(int n) {
  Node& here = node(n);
  Record newest;
  for (int each = 0; each < voters_; ++each)
    for (const Record& known : {node(each).own, cluster_.record(each)}) newest = mysql::newer(known, newest);
  const bool is_copied = newest.primary == here.name && !newest.in_sync.empty();
  const bool has_true_one = newest.primary == here.name || newest.in_sync == here.name;
  const bool known = !newest.primary_id.empty() && (newest.in_sync.empty() || !newest.in_sync_id.empty());
  if (disks_ > voters_ || !newest.exists() || !known || (newest.primary == here.name && !is_copied)) return;
  count(has_true_one ? "disk replaced of a node that the record names" : "disk replaced");
  install_empty_database(n);
  if (dice_.chance(1, 2)) here.own = {};
}

void World::install_empty_database(int n) {
  Node& here = node(n);
  Server empty;
  empty.life = here.server.life + 1;
  here.server = empty;
  here.server.identity = fmt::format("d{}", ++disks_);
  say(fmt::format("{}: new disk, with database {}", here.name, here.server.identity));
}

void World::strike_process() {
  const int n = victim(databases_);
  Node& here = node(n);
  switch (dice_.below(8)) {
    case 7:
      return strike_repair(n, 3000);
    case 6:
      return cluster_.restart_daemon(n, ms(5, 300));
    case 0:
    case 1:
      return kill_server(n);
    case 2:
      return freeze_server(n, ms(200, 7000));
    case 3:
      if (here.helper) say(fmt::format("{}: helper killed", here.name));
      return kill_helper(n);
    case 4:
      return freeze_helper(n, dice_.chance(1, 2) ? 0 : 500);
    default:
      kill_action(n);
  }
}

/// Kills or freezes the next repair that runs within so many milliseconds. Nothing thaws it.
void World::strike_repair(int n, int timeout) {
  if (!storming_) return;
  if (!node(n).repair || !node(n).repair->is_in_a_call()) {
    if (timeout > 0) after(5ms, [this, n, timeout] { strike_repair(n, timeout - 5); });
    return;
  }
  const bool freezes = dice_.chance(1, 2);
  say(fmt::format("{}: repair {}", node(n).name, freezes ? "frozen" : "killed"));
  freezes ? node(n).repair->set_frozen(true) : node(n).repair.reset();
}

/// Freezes the helper, if possible in the middle of an effect. `timeout` is for how many
/// milliseconds to wait for that.
void World::freeze_helper(int n, int timeout) {
  Process* const helper = node(n).helper.get();
  if (helper == nullptr || helper->is_frozen() || !storming_) return;
  if (timeout > 0 && !helper->is_in_a_call()) {
    after(1ms, [this, n, timeout] { freeze_helper(n, timeout - 1); });
    return;
  }
  say(fmt::format("{}: helper frozen{}", node(n).name, helper->is_in_a_call() ? " in a call" : ""));
  helper->set_frozen(true);
  after(ms(200, 9000), [this, n, life = node(n).helper_life] {
    if (node(n).helper_life == life) node(n).helper->set_frozen(false);
  });
}

void World::damage_relay(int n) {
  Server& server = node(n).server;
  if (!server.alive || server.relay.empty() || !storming_) return;
  server.relay_damaged = true;
  kill_server(n);
}

void World::strike_database() {
  const int n = victim(databases_);
  Node& here = node(n);
  switch (dice_.below(8)) {
    case 6:
    case 7:
      return connect_outsider(n);
    case 0:
      if (!here.server.alive || !here.server.applier) return;
      say(fmt::format("{}: applier error", here.name));
      here.server.applier = false;
      here.server.applier_failed = true;
      return after(ms(500, 8000), [this, n, life = here.server.life] {
        Server& server = node(n).server;
        if (server.life != life || !server.applier_failed) return;
        server.applier_failed = false;
        if (server.receiver.running) server.applier = true;
      });
    case 1:
      here.server.apply_time = ms(5, 60);
      return after(ms(500, 8000), [this, n] { node(n).server.apply_time = 1ms; });
    case 2:
      here.disk = ms(100, 2500);
      return after(ms(500, 8000), [this, n] { node(n).disk = {}; });
    case 3:
      here.server.apply_time = 200ms;
      after(ms(1000, 3000), [this, n] { node(n).server.apply_time = 1ms; });
      return after(ms(400, 900), [this, n] { damage_relay(n); });
    default:
      return kill_query(n);
  }
}

void World::heal_everything() {
  cluster_.heal();
  cut_.clear();
  cut_replication_.clear();
  for (int n = 0; n < voters_; ++n) {
    Node& here = node(n);
    here.disk = {};
    here.server.apply_time = 1ms;
    thaw_server(n);
    if (here.helper) here.helper->set_frozen(false);
    here.server.applier_failed = here.server.is_locked = false;
    if (here.server.alive && here.server.receiver.running) here.server.applier = true;
  }
}

}  // namespace systole::sim_database
