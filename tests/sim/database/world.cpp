// SPDX-License-Identifier: GPL-2.0-or-later
// Time, the clients with their ledger, and the invariants.
#include "tests/sim/database/world.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <unordered_set>

#include "common/base/text.hpp"
#include "crmd/controller/messages.hpp"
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

std::string Harm::text() const {
  constexpr std::array words{"is unharmed", "fails", "hangs", "is cut off", "is slow"};
  return fmt::format("{} {} its effect", words.at(static_cast<std::size_t>(kind)), is_late ? "after" : "before");
}

std::string Plan::text() const {
  return fmt::format("seed {}: mode {}, {}, {} databases, {}, deadtime {}, failure-timeout {}{}{}{}{}{}{}, scenario {}",
                     seed, to_string(mode), to_string(durability), nodes, cuts ? "links break" : "links hold",
                     to_text(deadtime), to_text(failure_timeout), waits_for_all ? ", waits for all" : "",
                     watchdog_fencing ? ", watchdog_fencing" : "", loses_stores ? ", stores are lost" : "",
                     has_myisam ? ", MyISAM" : "", is_mysql ? ", MySQL" : "", restarts ? "" : ", on-fail=demote",
                     scenario_names.at(static_cast<std::size_t>(scenario)));
}

Plan draw_plan(std::uint64_t seed, std::optional<Mode> mode, std::optional<Scenario> scenario) {
  Dice dice(seed * 7919 + 17);
  Plan plan{.seed = seed, .restarts = seed % 7 < 3};
  const std::uint64_t drawn = dice.below(8);
  plan.mode = mode.value_or(drawn < 4 ? Mode::majority : drawn < 6 ? Mode::pair : Mode::fencing);
  plan.nodes = plan.mode == Mode::majority && dice.chance(1, 2) ? 3 : 2;
  plan.cuts = plan.mode != Mode::pair || dice.chance(1, 3);
  plan.waits_for_all = plan.mode == Mode::pair && dice.chance(1, 2);
  // A disconnected primary's lease ends either before or after its writers have waited for ack_timeout.
  if (dice.chance(1, 2)) plan.deadtime = 3s;
  // With the usual timeout, one failed start keeps a database off for the rest of the storm.
  if (dice.chance(7, 8)) plan.failure_timeout = std::chrono::seconds(dice.between(2, 8));
  plan.watchdog_fencing = plan.mode == Mode::majority && dice.chance(1, 4);
  plan.loses_stores = plan.mode != Mode::pair && dice.chance(1, 2);
  if (plan.mode == Mode::pair) plan.durability = mysql::Durability::crash_safe;
  plan.has_myisam = dice.chance(1, 10);
  // Here no majority and no fencing stands behind the protocol, so each of its rules matters.
  if (plan.mode == Mode::pair && dice.chance(1, 2))
    std::tie(plan.durability, plan.cuts) = std::pair(mysql::Durability::lossless, true);
  // Every fifth seed has a scenario, each in its turn.
  const auto in_turn = static_cast<Scenario>(seed % 5 == 0 ? 1 + seed / 5 % (scenario_names.size() - 1) : 0);
  plan.scenario = mode ? Scenario::none : scenario.value_or(in_turn);
  adjust_to_scenario(plan);
  return plan;
}

World::World(Plan plan, std::function<void(const std::string&)> trace)
    : plan_(plan), is_traced_(trace != nullptr), cluster_(*this, plan, std::move(trace)) {
  databases_ = plan_.nodes;
  voters_ = plan_.voters();
  const auto count = static_cast<std::size_t>(voters_);
  nodes_.resize(count);
  for (std::size_t n = 0; n < count; ++n) {
    nodes_[n].name = fmt::format("node{}", n + 1);
    nodes_[n].server.identity = fmt::format("d{}", ++disks_);
  }
}

void World::every(Duration period, const std::function<void()>& what) {
  after(period, [this, period, what] {
    what();
    every(period, what);
  });
}

void World::fail(const std::string& what, bool may_be_excused) {
  if (may_be_excused && !plan_.strict()) {
    count("broken promise in a pair whose links were cut");
    lost_something_ = true;
    say("EXCUSED: " + what);
    return;
  }
  cluster_.judge_.broken(what);
}

int World::index_of(const std::string& name) const {
  for (int n = 0; n < databases_; ++n)
    if (node(n).name == name) return n;
  return -1;
}

RunResult World::run() {
  const CountCovers counting(cluster_.report_.rare);
  say(plan_.text());
  every(20ms, [this] { replication_tick(); });
  every(250ms, [this] { cluster_.check_leaders(); });
  every(1s, [this] { check_redundancy(); });
  every(25ms, [this] {
    clients_write();
    clients_read();
    check_successors();
    check_waits();
  });
  Duration calm = plan_.deadtime + (dice_.chance(1, 4) ? ms(100, 5000) : ms(6000, 9000));
  if (plan_.scenario != Scenario::none) {
    is_aiming_ = true;
    play_scenario();
    is_aiming_ = false;
    calm = {};
  }
  after(calm, [this] { storm(); });
  storm_end_ = now_ + calm + plan_.storm;
  while (now_ < storm_end_ && !cluster_.judge_.verdict()) run_for(100ms);
  if (!cluster_.judge_.verdict()) settle();
  report_.verdict = cluster_.judge_.verdict();
  report_.at = now_;
  report_.events = cluster_.report_.steps;
  report_.rare = cluster_.report_.rare;
  return report_;
}

bool World::accepts_writes(int n) const {
  const Server& server = node(n).server;
  if (!node(n).up || !server.alive || server.frozen || server.read_only || server.is_locked) return false;
  const auto blocks = [](const auto& process) { return process && process->blocks_writers(); };
  return !blocks(node(n).helper) && !blocks(node(n).action);
}

void World::clients_write() {
  for (int n = 0; n < databases_; ++n) {
    const Server& server = node(n).server;
    if (!accepts_writes(n) || server.waiters.size() >= 4 || server.is_opened) continue;
    if (!storming_ && !dice_.chance(1, 4)) continue;
    ++report_.writes;
    append(n, true);
  }
}

/// Clients read at the primary's address. What they have read must not be lost later.
void World::clients_read() {
  for (int n = 0; n < databases_; ++n) {
    Server& server = node(n).server;
    if (!node(n).up || !server.alive || server.frozen || server.read_only || !node(n).is_promoted) continue;
    for (; server.read_to < server.committed; ++server.read_to) {
      const std::uint64_t id = server.log[server.read_to].id;
      if (!excused_.contains(id)) read_.insert(id);
    }
  }
}

void World::acknowledged(int n, const Trx& trx) {
  Node& here = node(n);
  ++report_.acknowledged;
  last_ack_ = now_;
  if (excused_.contains(trx.id)) return;
  // The successor's acknowledgement of a write may reach a paused machine late.
  if (here.server.epoch < newest_acking_epoch_ && !has_trx(newest_acker_, trx.id, false))
    fail(fmt::format("{} acknowledges in epoch {}, after epoch {} has", here.name, here.server.epoch,
                     newest_acking_epoch_),
         true);
  if (here.server.epoch > newest_acking_epoch_)
    std::tie(newest_acking_epoch_, newest_acker_) = std::pair(here.server.epoch, n);
  ledger_.insert(trx.id);
  if (plan_.durability == mysql::Durability::lossless) check_flushed(trx);
}

/// Checks that a power loss of all machines at this moment would leave the write with the successor.
void World::check_flushed(const Trx& trx) {
  for (int n = 0; n < databases_; ++n) {
    const std::deque<Trx>& relay = node(n).server.relay;
    const auto count = static_cast<std::ptrdiff_t>(std::min(relay.size(), node(n).server.unflushed));
    if (std::ranges::count(relay.end() - count, relay.end(), trx.id, &Trx::id) > 0 && is_successor(n))
      fail(node(n).name + " is in sync, but has not flushed an acknowledged write", false);
  }
}

void World::excuse(std::uint64_t id) {
  excused_.insert(id);
  ledger_.erase(id);
  read_.erase(id);
}

/// After a missed rewind, only the comparison of the data may notice what a replica has skipped (ADR 44).
void World::excuse_skipped() {
  if (!is_rewind_missed_) return;
  for (const std::uint64_t id : std::exchange(skipped_, {})) excuse(id);
  read_.clear();  // equal GTIDs prove nothing
}

/// Checks that this node has every write that any primary acknowledged, or that a client has read.
void World::check_history(int n, std::string_view when) {
  const Server& server = node(n).server;
  excuse_skipped();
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

/// Returns whether only the loss of the primary is needed to promote this node: the disks of a majority, from which the
/// next leader may come, name it as the in-sync replica, and it knows nothing against that.
bool World::is_successor(int n) const {
  const Node& here = node(n);
  if (!here.server.why_incomplete.empty() || here.server.must_follow || here.server.is_restored) return false;
  int disks = 0;
  for (int voter = 0; voter < voters_; ++voter) {
    Record stored = cluster_.stored_record(voter);
    if (!stored.exists()) continue;  // a blank disk vouches for nothing
    // In a pair, an older configuration can replace a newer one, and the other node's copy must agree as well.
    if (plan_.mode == Mode::pair) stored = newer(stored, node(voter).own);
    disks += is_in_sync(newer(stored, here.own), here.name, here.server.identity) ? 1 : 0;
  }
  return disks > voters_ / 2;
}

/// Checks that a failover at this moment would lose nothing, so that a violation needs no further fault to show.
void World::check_successors() {
  if (!plan_.strict()) return;
  excuse_skipped();
  for (int n = 0; n < databases_; ++n) {
    const auto lacks_newest = [&](const std::set<std::uint64_t>& ids) {
      return !ids.empty() && !has_trx(n, *ids.rbegin(), true);
    };
    const char* const lacks = lacks_newest(ledger_)          ? "an acknowledged write"
                              : lacks_newest(read_)          ? "a write that clients have read"
                              : node(n).server.has_lost_rows ? "rows of MyISAM tables"
                                                             : nullptr;
    if (lacks != nullptr && is_successor(n))
      fail(fmt::format("{} would be promoted if the primary failed now, but lacks {}", node(n).name, lacks), false);
  }
}

bool World::changes_role(int n) const {
  const Node& here = node(n);
  return here.action && here.action->name() != "monitor" && here.action->name() != "probe";
}

/// Returns whether nothing keeps the node's helper from seeing the truth and publishing it.
bool World::reports(int n) {
  const Node& here = node(n);
  return here.server.alive && !here.server.frozen && here.helper && !here.helper->is_frozen() && !changes_role(n) &&
         here.disk == 0ns && cluster_.is_available(n);
}

/// Returns whether the status on this node shows it as the primary, and the in-sync replica as able to take over.
bool World::promises_takeover(int n) {
  mysql::DatabaseFacts facts{.record = cluster_.record(n)};
  if (!node(n).is_promoted || facts.record.primary != node(n).name || facts.record.in_sync.empty()) return false;
  for (const auto& [name, text] : cluster_.attribute(n, mysql::report_attribute(resource)))
    if (const auto report = mysql::parse_report(text)) facts.reports[name] = *report;
  return !obstacle_to_takeover(facts, resource, facts.record.in_sync);
}

/// Checks that commits do not wait for a replica that was stopped in an orderly way, while the primary could release
/// it.
void World::check_waits() {
  bool waits = false;
  for (int n = 0; n < databases_; ++n) {
    const Node& here = node(n);
    if (!here.is_promoted || here.server.waiters.empty()) continue;
    const int other = index_of(cluster_.record(n).in_sync);
    waits = waits || (other >= 0 && node(other).is_stopped && reports(n) && cluster_.is_available(other) &&
                      cluster_.is_member(n, other) && !changes_role(other) &&
                      now_ > std::max(here.harm_ends, node(other).harm_ends));
  }
  if (!waits) waits_since_ = never;
  if (waits && waits_since_ == never) waits_since_ = now_;
  if (waits && now_ - waits_since_ > 8s) fail("commits wait for a replica that was stopped", false);
}

/// Checks that a replica which the status shows as able to take over has the last acknowledged write, can apply it, and
/// has a promotion score. What the nodes publish may be some seconds old, or older while their calls hang.
void World::check_redundancy() {
  for (int n = 0; n < databases_ && !lost_something_; ++n)
    if (const int other = index_of(node(n).own.in_sync); node(n).server.alive && node(n).is_promoted && other >= 0)
      if (node(other).server.flushes_lazily && !is_newer(node(other).own, node(n).own))
        fail("the replica in sync flushes lazily", false);
  std::string untrue;
  Time harm_ends{};
  for (int n = 0; n < databases_ && !lost_something_; ++n) {
    if (!promises_takeover(n)) continue;
    const int other = index_of(cluster_.record(n).in_sync);
    if (!reports(n) || !reports(other) || !cluster_.is_member(n, other)) continue;
    count("samples: the status promises a takeover");
    const Node& replica = node(other);
    harm_ends = std::max({harm_ends, node(n).harm_ends, replica.harm_ends});
    const std::string score = cluster_.attribute(n, score_attribute)[replica.name];
    if (score != "INFINITY" && parse_int<int>(score).value_or(0) <= 0)
      untrue = replica.name + " has no promotion score";
    if (plan_.durability == mysql::Durability::lossless && !replica.server.flushes)
      untrue = replica.name + " would lose what it has received if its power failed";
    if (replica.server.relay_damaged) untrue = replica.name + " cannot apply what it has received";
    if (!ledger_.empty() && !has_trx(other, *ledger_.rbegin(), true)) untrue = replica.name + " lacks a write";
  }
  if (untrue.empty()) untrue_since_ = never;
  if (!untrue.empty() && untrue_since_ == never) untrue_since_ = now_;
  if (!untrue.empty() && now_ - untrue_since_ > 12s && now_ > harm_ends + 2s)
    fail("the status promises a takeover, but " + untrue, false);
}

std::string World::state_of(int n) {
  const Node& here = node(n);
  return fmt::format("{}: {}{}, own {}, cib {}, clients {}, waiting {}, relay {}, score {}{}{}{}, report {}", here.name,
                     here.server.alive ? "runs" : "down", here.server.read_only ? "" : " writable", to_string(here.own),
                     to_string(cluster_.record(n)), clients_of(n), here.server.waiters.size(), here.server.relay.size(),
                     cluster_.attribute(n, score_attribute)[here.name], here.server.must_follow ? ", must follow" : "",
                     here.server.needs_copy ? ", needs a copy" : "", here.helper ? "" : ", no helper",
                     cluster_.attribute(n, mysql::report_attribute(resource))[here.name]);
}

/// Returns the first node whose server accepts writes; -1: there is none.
int World::primary() const {
  for (int n = 0; n < databases_; ++n)
    if (node(n).server.alive && !node(n).server.read_only) return n;
  return -1;
}

/// Returns why the cluster does not serve clients with a replica that can take over; "": it does.
std::string World::why_unsettled() {
  const int n = primary();
  if (n < 0 || !node(n).is_promoted) return "no node is promoted";
  for (int other = n + 1; other < databases_; ++other)
    if (node(other).server.alive && !node(other).server.read_only) return "there are two primaries";
  if (now_ - last_ack_ > 2s) return "no write is acknowledged";
  const Record record = cluster_.record(n);
  if (record.primary != node(n).name) return "the record does not name the primary";
  if (record.in_sync.empty()) return "no replica is in sync";
  const int replica = index_of(record.in_sync);
  if (!node(replica).server.alive || !streams(replica)) return "the replica in sync does not follow";
  if (!promises_takeover(n)) return "the status promises no takeover";
  for (int each = 0; each < databases_; ++each)
    if (changes_role(each) || !cluster_.is_available(each)) return "a node does not come to rest";
  if (!cluster_.attribute(n, controller::disk_attribute).empty()) return "a disk counts as failed";
  if (cluster_.has_constraint(move_constraint)) return "a move cannot be cleared";
  if (std::ranges::any_of(requests(n), [](const auto& each) { return each.second.is_open(); }))
    return "a request is open";
  for (int each = 0; each < databases_; ++each) {
    if (node(each).server.parameters != parameters_) return "a server runs with old parameters";
    if (release_on(each).replaced || release_on(each).old_tables) return "an upgrade is not complete";
    if (account_on(n).passwords != std::vector{node(each).password}) return "a change of the password is not complete";
  }
  if (!cluster_.attribute(n, "fail-count-db#takeover_0").empty()) return "a ban is left";
  if (parse_int<int>(cluster_.attribute(n, score_attribute)[record.in_sync]) == mysql::score_successor)
    return "the score for a switchover is left";
  return "";
}

/// Returns why the cluster does not recover without `systole mysql force` or `reseed`; nullptr: there is no such
/// reason.
const char* World::why_a_person_is_needed() const {
  // It waits in a deleted log without an error, and the status says that it does not get in sync.
  if (is_rewind_missed_ && std::ranges::any_of(conns_, [](const auto& each) { return each.second.is_stuck; }))
    return "a missed rewind";
  if (primary() >= 0) return nullptr;
  // That disk may have had the only record of which node had every acknowledged write.
  if (disks_ > voters_) return "a disk was replaced";
  const Record record = cluster_.record(0);
  if (!record.exists())
    return std::ranges::all_of(nodes_.begin(), nodes_.begin() + databases_,
                               [](const Node& each) { return each.server.needs_copy; })
               ? "all databases have crashed before the first promotion"
               : nullptr;
  const Node& named = node(index_of(record.primary));
  // Its promotion was cut off, and it no longer knows whose successor it was. The former primary has written more.
  if (!named.own.exists() && record.epoch > 1) return "a store was lost in a promotion";
  // Without its copy of the record, the histories decide, and nothing shows that the longer one is outdated.
  if (!named.own.exists() && is_rewind_missed_) return "a missed rewind and a lost store";
  // Nor can the history of a server be compared that does not start.
  if (!named.own.exists() && std::ranges::any_of(nodes_, [](const Node& each) { return each.server.is_damaged; }))
    return "a damaged database and a lost store";
  // It does not know that it was the primary, so its damaged tables are not the true ones.
  if (named.own.primary != named.name && !named.server.why_incomplete.empty() && plan_.has_myisam)
    return "a crash in a promotion";
  return nullptr;
}

/// Ends the faults. The cluster must become redundant and stay so, while administrators only undo their own changes.
void World::settle() {
  heal_everything();
  const Time end = now_ + plan_.settle;
  std::string why;
  for (int good = 0; (good < 6 || !cluster_.is_at_rest()) && now_ < end; good = why.empty() ? good + 1 : 0) {
    end_move();
    for (int n = 0; n < databases_; ++n) {
      set_standby(n, false);
      unblock(n);
      // A log that was reset unnoticed looks like a snapshot, and the status advises `force`.
      if (is_rewind_missed_ && node(n).up && node(n).server.rewound_id != 0)
        if (const auto view = overview_on(n); view.says(node(n).name, &Report::is_below_mark) && meaning_of_force(view))
          node(n).operator_confirmed = view.record;
    }
    upgrade(0);  // as the status advises
    repeat_failed_restart();
    allow_copies();
    const int leader = cluster_.leader();
    run_for(1s);
    if (cluster_.judge_.verdict()) return;
    // A node that has resigned does not stand again at once, which would delay the failover.
    why = cluster_.leader() == leader ? why_unsettled() : "the leader changes";
  }
  for (int n = 0; n < databases_; ++n) say(state_of(n));
  if (why.empty()) return now_ < end ? check_failover() : fail("in the end, the cluster is not at rest", false);
  if (const char* const cause = why_a_person_is_needed())
    return count(fmt::format("a person is needed after {}", cause));
  fail("in the end, " + why, false);
}

/// All is well, so another node must take over from a primary that loses its power.
void World::check_failover() {
  const int n = primary();
  check_history(n, "is the primary in the end");
  Node& successor = node(index_of(cluster_.record(n).in_sync));
  // Without any safeguard, a lossless pair needs `systole mysql force`.
  if (plan_.mode == Mode::pair && plan_.durability == mysql::Durability::lossless)
    successor.operator_confirmed = cluster_.record(n);
  const std::uint64_t life = successor.server.life;
  cluster_.keep_off(n, 1h);
  cluster_.power_off(n, {});
  const Time begin = now_, end = now_ + 4 * plan_.deadtime + 5s;
  while (last_ack_ <= begin && now_ < end && !cluster_.judge_.verdict()) run_for(100ms);
  if (last_ack_ <= begin) fail("all was well, but no node takes over from the primary", false);
  if (successor.server.life != life) fail("all was well, but the failover has restarted the in-sync replica", false);
  count("failover when all was well");
}

}  // namespace systole::sim_database
