// SPDX-License-Identifier: GPL-2.0-or-later
// Time, the clients with their ledger, and the invariants.
#include "tests/sim/database/world.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_set>

#include "tests/sim/database/process.hpp"

namespace systole::sim_database {

std::string_view to_string(Mode mode) {
  switch (mode) {
    case Mode::majority:
      return "majority";
    case Mode::pair:
      return "pair";
    case Mode::fencing:
      return "fencing";
  }
  return "";
}

std::string Plan::text() const {
  return fmt::format("seed {}: mode {}, {}, {} databases, {}{}{}{}", seed, to_string(mode), to_string(durability),
                     nodes, cuts ? "links break" : "links hold", waits_for_all ? ", waits for all" : "",
                     watchdog_fencing ? ", watchdog_fencing" : "", loses_stores ? ", stores are lost" : "");
}

Plan draw_plan(std::uint64_t seed, std::optional<Mode> mode) {
  Dice dice(seed * 7919 + 17);
  Plan plan{.seed = seed};
  const std::uint64_t drawn = dice.below(8);
  plan.mode = mode.value_or(drawn < 4 ? Mode::majority : drawn < 6 ? Mode::pair : Mode::fencing);
  plan.nodes = plan.mode == Mode::majority && dice.chance(1, 2) ? 3 : 2;
  plan.cuts = plan.mode != Mode::pair || dice.chance(1, 3);
  plan.waits_for_all = dice.chance(1, 2);
  // A disconnected primary's lease ends either before or after its writers have waited for ack_timeout.
  if (dice.chance(1, 2)) std::tie(plan.deadtime, plan.lease) = std::pair(3s, 2900ms);
  plan.watchdog_fencing = plan.mode == Mode::majority && dice.chance(1, 4);
  plan.loses_stores = plan.keeps_changes() && dice.chance(1, 2);
  if (plan.mode == Mode::pair)
    plan.durability = dice.chance(1, 3) ? mysql::Durability::available : mysql::Durability::crash_safe;
  return plan;
}

World::World(Plan plan, std::function<void(const std::string&)> trace)
    : plan_(plan), trace_(std::move(trace)), dice_(plan.seed) {
  databases_ = plan_.nodes;
  voters_ = plan_.mode == Mode::majority ? 3 : 2;
  const auto count = static_cast<std::size_t>(voters_);
  nodes_.resize(count);
  for (std::size_t n = 0; n < count; ++n) {
    nodes_[n].name = fmt::format("n{}", n + 1);
    nodes_[n].server.identity = fmt::format("d{}", ++disks_);
  }
  cut_.assign(count, std::vector<int>(count));
  cut_replication_ = cut_;
  contact_.resize(count);
  leased_.resize(count);
  in_.resize(count);
}

void World::after(Duration delay, std::function<void()> what) {
  events_.push({now_ + delay, ++numbers_, std::move(what)});
}

void World::every(Duration period, const std::function<void()>& what) {
  after(period, [this, period, what] {
    what();
    every(period, what);
  });
}

void World::say(const std::string& line) {
  if (trace_) trace_(fmt::format("{:9.4f} {}", std::chrono::duration<double>(now_.time_since_epoch()).count(), line));
}

void World::fail(const std::string& what, bool may_be_excused) {
  if (may_be_excused && !plan_.strict()) {
    count("broken promise in a pair whose links were cut");
    lost_something_ = true;
    say("EXCUSED: " + what);
    return;
  }
  if (report_.verdict) return;
  report_.verdict = what;
  report_.at = now_;
  say("FAILED: " + what);
}

int World::index_of(const std::string& name) const {
  for (int n = 0; n < databases_; ++n)
    if (node(n).name == name) return n;
  return -1;
}

Report World::run() {
  const CountProbes counting(report_.rare);
  storming_ = true;
  for (int n = 0; n < voters_; ++n) node(n).boots_at = Time{} + ms(0, 4000);
  every(50ms, [this] { membership_tick(); });
  every(20ms, [this] { replication_tick(); });
  every(100ms, [this] { manage(); });
  every(250ms, [this] { check_redundancy(); });
  every(25ms, [this] {
    clients_write();
    clients_read();
    check_waits();
  });
  after(dice_.chance(1, 4) ? ms(100, 5000) : ms(6000, 12000), [this] { storm(); });
  const Time end = Time{} + plan_.storm + plan_.settle + 12s;
  while (!events_.empty() && !report_.verdict) {
    const Event event = events_.top();
    events_.pop();
    if (event.at > end) break;
    now_ = event.at;
    ++report_.events;
    event.what();
  }
  return report_;
}

void World::clients_write() {
  for (int n = 0; n < databases_; ++n) {
    const Server& server = node(n).server;
    if (!node(n).up || !server.alive || server.frozen || server.read_only || server.waiters.size() >= 4) continue;
    const auto blocks = [](const auto& process) { return process && process->blocks_writers(); };
    if (blocks(node(n).helper) || blocks(node(n).action) || (!storming_ && !dice_.chance(1, 4))) continue;
    ++report_.writes;
    append(n, true);
  }
}

/// Clients read at the primary's address. What they have read must not be lost later.
void World::clients_read() {
  for (int n = 0; n < databases_; ++n) {
    Server& server = node(n).server;
    if (!node(n).up || !server.alive || server.frozen || server.read_only || node(n).rsc != Rsc::promoted) continue;
    if (server.waiters.empty() || !server.source_on) server.unsure = false;
    if (server.unsure) continue;
    for (; server.read_to < server.committed; ++server.read_to) {
      const std::uint64_t id = server.log[server.read_to].id;
      if (!excused_.contains(id)) read_.insert(id);
    }
  }
}

void World::acknowledged(int n, const Trx& trx) {
  const Node& here = node(n);
  ++report_.acknowledged;
  last_ack_ = now_;
  if (here.server.epoch < newest_acking_epoch_)
    fail(fmt::format("{} acknowledges in epoch {}, after epoch {} has", here.name, here.server.epoch,
                     newest_acking_epoch_),
         true);
  newest_acking_epoch_ = std::max(newest_acking_epoch_, here.server.epoch);
  if (excused_.contains(trx.id)) return;
  ledger_.insert(trx.id);
}

/// Checks that this node has every write that any primary acknowledged, or that a client has read.
void World::check_history(int n, std::string_view when) {
  const Server& server = node(n).server;
  std::unordered_set<std::uint64_t> here;
  for (const Trx& trx : server.log) here.insert(trx.id);
  std::vector<std::uint64_t> missing;
  for (const std::uint64_t id : ledger_)
    if (!here.contains(id)) missing.push_back(id);
  if (!missing.empty())
    fail(fmt::format("{} {}, and lacks {} acknowledged writes, the first is {}", node(n).name, when, missing.size(),
                     missing.front()),
         true);
  for (const std::uint64_t id : missing) {  // report each write only once
    ledger_.erase(id);
    read_.erase(id);
  }
  missing.clear();
  for (const std::uint64_t id : read_)
    if (!here.contains(id)) missing.push_back(id);
  if (!missing.empty())
    fail(fmt::format("{} {}, and lacks {} writes that clients have read, the first is {}", node(n).name, when,
                     missing.size(), missing.front()),
         true);
  for (const std::uint64_t id : missing) read_.erase(id);
}

/// Checks that commits do not wait for a replica that was stopped in an orderly way, while the primary could release
/// it.
void World::check_waits() {
  bool waits = false;
  for (int n = 0; n < databases_; ++n) {
    const Node& here = node(n);
    const int other = index_of(here.cib.in_sync);
    if (here.rsc != Rsc::promoted || here.server.waiters.empty() || other < 0 || other == n) continue;
    const Node& replica = node(other);
    const bool can_act = available(n) && here.server.alive && !here.server.frozen && here.helper &&
                         !here.helper->is_frozen() && !here.action && here.disk == 0ns;
    waits =
        waits || (can_act && available(other) && member(n, other) && replica.rsc == Rsc::stopped && !replica.action);
  }
  if (!waits) waits_since_ = never;
  if (waits && waits_since_ == never) waits_since_ = now_;
  if (waits && now_ - waits_since_ > 8s) fail("commits wait for a replica that was stopped", false);
}

/// Checks that a replica which the status shows as able to take over has the last acknowledged write, can apply it, and
/// has a promotion score. What the nodes publish may be some seconds old.
void World::check_redundancy() {
  std::string untrue;
  for (int n = 0; n < databases_ && !lost_something_; ++n) {
    const Node& here = node(n);
    const int other = index_of(here.cib.in_sync);
    if (here.rsc != Rsc::promoted || here.cib.primary != here.name || other < 0) continue;
    const auto reports = [&](int each) {
      const Node& one = node(each);
      return available(each) && member(n, each) && one.server.alive && !one.server.frozen && one.helper &&
             !one.helper->is_frozen() && !one.action && one.disk == 0ns;
    };
    mysql::DatabaseFacts facts{.record = here.cib};
    for (const auto& [each, notice] : here.notices) facts.notices[node(each).name] = notice;
    const Node& replica = node(other);
    if (!reports(n) || !reports(other) || obstacle_to_takeover(facts, "db", replica.name)) continue;
    count("samples: the status promises a takeover");
    if (replica.score <= 0) untrue = replica.name + " has no promotion score";
    if (replica.server.relay_damaged) untrue = replica.name + " cannot apply what it has received";
    if (!ledger_.empty() && !has_trx(other, *ledger_.rbegin(), true)) untrue = replica.name + " lacks a write";
  }
  if (untrue.empty()) untrue_since_ = never;
  if (!untrue.empty() && untrue_since_ == never) untrue_since_ = now_;
  if (!untrue.empty() && now_ - untrue_since_ > 12s) fail("the status promises a takeover, but " + untrue, false);
}

std::string World::state_of(int n) const {
  const Node& here = node(n);
  return fmt::format("{}: {}{}, rsc {}, own {}, cib {}, clients {}, waiting {}, relay {}, score {}{}{}{}, notice {}",
                     here.name, here.server.alive ? "runs" : "down", here.server.read_only ? "" : " writable",
                     static_cast<int>(here.rsc), to_string(here.own), to_string(here.cib), clients_of(n),
                     here.server.waiters.size(), here.server.relay.size(), here.score,
                     here.server.must_follow ? ", must follow" : "", here.server.needs_copy ? ", needs a copy" : "",
                     here.helper ? "" : ", no helper", here.notice ? to_string(*here.notice) : "none");
}

void World::check_settled() {
  int primary = -1;
  for (int n = 0; n < databases_; ++n) {
    say(state_of(n));
    const Node& each = node(n);
    if (each.rsc != Rsc::promoted || !each.server.alive || each.server.read_only) continue;
    if (primary >= 0) return fail("two primaries in the end", false);
    primary = n;
  }
  // That disk may have had the only record of which node had every acknowledged write.
  if (primary < 0 && disks_ > voters_) return count("a person is needed after a disk was replaced");
  // Its promotion was cut off, and it no longer knows whose successor it was. The former primary has written more.
  const int named = index_of(node(0).cib.primary);
  if (primary < 0 && named >= 0 && !node(named).own.exists() && node(0).cib.epoch > 1)
    return count("a person is needed after a store was lost in a promotion");
  if (primary < 0) return fail("no node is promoted in the end", false);
  if (now_ - last_ack_ > 2s) return fail("no write is acknowledged in the end", false);
  check_history(primary, "is the primary in the end");
  const Record& record = node(primary).cib;
  if (record.primary != node(primary).name) return fail("the record does not name the primary in the end", false);
  bool could = false;
  for (int n = 0; n < databases_; ++n) could = could || (n != primary && !node(n).server.needs_copy);
  if (could && record.in_sync.empty()) return fail("no replica is in sync in the end", false);
  const int other = index_of(record.in_sync);
  if (other >= 0 && (!node(other).server.alive || !streams(other)))
    fail("the replica in sync does not follow in the end", false);
}

}  // namespace systole::sim_database
