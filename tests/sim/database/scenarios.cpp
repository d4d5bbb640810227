// SPDX-License-Identifier: GPL-2.0-or-later
// Sequences of faults that are aimed at one moment of the protocol, which a storm hits too rarely. A scenario only
// causes faults, and a storm follows it; the usual invariants judge both.
#include <fmt/format.h>

#include "common/base/text.hpp"
#include "tests/sim/database/process.hpp"

namespace systole::sim_database {

void adjust_to_scenario(Plan& plan) {
  using enum Scenario;
  const Scenario scenario = plan.scenario;
  if (scenario == none) return;
  const bool fences = scenario == unknown_safeguards || scenario == fenced_node_returns || scenario == late_fencing;
  const bool is_pair = scenario == forced_release || scenario == split_pair || scenario == banned_with_newer_record ||
                       (scenario == mistaken_force && plan.mode == Mode::pair);
  if (scenario != primary_resumes) plan.mode = fences ? Mode::fencing : is_pair ? Mode::pair : Mode::majority;
  if (plan.mode != Mode::majority) plan.nodes = 2;
  if (scenario == late_acknowledger || scenario == better_replica) plan.nodes = 3;
  if (plan.mode == Mode::pair) plan.loses_stores = false;
  plan.durability = scenario == split_pair ? mysql::Durability::crash_safe : mysql::Durability::lossless;
  plan.cuts = true;
  plan.waits_for_all = plan.watchdog_fencing = false;
  plan.has_myisam = scenario == myisam_replica_crashes;
  plan.deadtime = 3s;  // writers wait for ack_timeout before the primary's lease ends
  plan.storm = 15s;
}

void World::play_scenario() {
  const auto is_founded = [this] { return primary() >= 0 && node(primary()).is_promoted; };
  const bool is_early =
      plan_.scenario == Scenario::outsider_acknowledges || plan_.scenario == Scenario::rewind_forgotten;
  if (!run_until(30s, [&] { return is_early ? is_founded() : why_unsettled().empty(); })) return;
  const int n = primary();
  const int replica = is_early ? (n + 1) % databases_ : index_of(cluster_.record(n).in_sync);
  switch (plan_.scenario) {
    case Scenario::none:
      return;
    case Scenario::release_not_stored:
      return play_release_not_stored();
    case Scenario::outsider_acknowledges:
      return play_outsider_acknowledges(n, replica);
    case Scenario::primary_resumes:
      return play_primary_resumes(n, replica);
    case Scenario::unknown_safeguards:
      return play_unknown_safeguards(n);
    case Scenario::fenced_node_returns:
      return play_fenced_node_returns(n, replica);
    case Scenario::late_fencing:
      return play_late_fencing();
    case Scenario::myisam_replica_crashes:
      cluster_.power_off(replica, 500ms);
      return run_for(15s);
    case Scenario::rewind_forgotten:
      return play_early_rewind(n, replica);
    case Scenario::banned_with_newer_record:
      return play_banned_with_newer_record(n, replica);
    case Scenario::banned_with_old_report:
      return play_banned_with_old_report(n, replica);
    case Scenario::late_acknowledger:
      return dice_.chance(1, 2) ? play_replaced_during_start(n, replica) : play_late_connection(replica);
    case Scenario::damaged_replica:
      return play_damaged_replica(n, replica);
    case Scenario::rewind_during_copy:
      return play_rewind_during_copy(n, replica);
    case Scenario::voter_loses_store:
      return play_voter_loses_store(n, replica);
    case Scenario::slow_promotion:
      return play_slow_promotion(n, replica);
    case Scenario::request_interrupted:
      return play_request_interrupted(n, replica);
    case Scenario::copy_without_primary:
      return play_copy_without_primary(n);
    case Scenario::primary_on_standby:
      return play_primary_on_standby(n);
    case Scenario::return_after_move:
      return play_return_after_move(n);
    case Scenario::far_behind:
      return play_far_behind(n, replica);
    case Scenario::forced_release:
      return play_forced_release(n, replica);
    case Scenario::mistaken_force:
      return play_mistaken_force(n, replica);
    case Scenario::restored_snapshot:
      return play_restored_snapshot(n, replica);
    case Scenario::better_replica:
      return play_better_replica(n, replica);
    case Scenario::upgrade:
      return play_upgrade(n, replica);
    case Scenario::leave_without_primary:
      cluster_.power_off(n, 15s);
      run_for(ms(0, 12'000));
      return leave(replica);
    case Scenario::split_pair:  // this loses writes, and so shows that the invariants notice a loss
      cut_for(12s, ways_of(n), false);
      return run_for(15s);
  }
}

/// Returns false if the condition has not become true in time, or an invariant is violated.
bool World::run_until(Duration timeout, const std::function<bool()>& condition) {
  for (const Time end = now_ + timeout; now_ < end && !cluster_.judge_.verdict(); run_for(5ms))
    if (condition()) return true;
  return false;
}

bool World::is_running(int n, std::string_view action) const {
  return node(n).action && node(n).action->name() == action;
}

/// Returns both directions of all links of this node.
World::Ways World::ways_of(int n) const {
  Ways ways;
  for (int other = 0; other < voters_; ++other)
    if (other != n) ways.insert(ways.end(), {{n, other}, {other, n}});
  return ways;
}

/// The primary's node leads the cluster, and is cut off. Only its own daemon has the release of the replica when a new
/// helper reads the record.
void World::play_release_not_stored() {
  const int n = cluster_.leader();
  move_to(n);
  const bool has_moved = run_until(20s, [&] { return primary() == n; });
  end_move();
  if (!has_moved || !run_until(20s, [&] { return why_unsettled().empty(); })) return;
  cut_for(8s, ways_of(n), false);
  if (!run_until(plan_.deadtime, [&] { return cluster_.record(n).in_sync.empty(); })) return;
  count("scenario: a release is read before it is stored");
  if (dice_.chance(1, 2))
    start_helper(n);
  else
    cluster_.restart_daemon(n, ms(5, 100));
  run_for(8s);
}

/// The invited replica no longer receives anything, and a reader outside the cluster acknowledges the barrier.
void World::play_outsider_acknowledges(int n, int replica) {
  const auto is_invited = [&] {
    const auto reports = cluster_.attribute(n, mysql::report_attribute(resource));
    const auto report = reports.contains(node(n).name) ? mysql::parse_report(reports.at(node(n).name)) : std::nullopt;
    return report && report->invites == node(replica).name;
  };
  if (!run_until(5s, is_invited) || clients_of(n) > 0) return;
  cut_for(6s, ways_of(n), true);
  connect_outsider(n, true, 6s);
  if (run_until(6s, [&] { return node(n).server.source_on; })) count("scenario: an outsider acknowledges the barrier");
  run_for(6s);
}

/// Both machines lose power while commits wait that the replica has not received. Crash recovery commits them. The
/// replica's server may not start again for a while.
void World::play_primary_resumes(int n, int replica) {
  cut_for(20s, ways_of(n), true);
  if (!run_until(1s, [&] { return !node(n).server.waiters.empty(); })) return;
  const std::string identity = node(n).server.identity;  // it may boot with a new disk
  for (const int each : {n, replica}) cluster_.power_off(each, 500ms);
  node(replica).server.is_damaged = plan_.mode != Mode::majority && dice_.chance(1, 2);
  if (run_until(20s, [&] { return primary() == n; })) count("scenario: a primary resumes ahead of its replica");
  if (node(n).server.identity == identity && !run_until(60s, [&] { return primary() >= 0; }))
    fail("the primary waits for its replica for ever", false);
  node(replica).server.is_damaged = false;
  run_for(3s);
}

/// Both databases lose power, and one returns alone from a snapshot. Only the third voter knows that it had more. The
/// cluster continues when the other one returns, or when an administrator gives the later writes up.
void World::play_restored_snapshot(int n, int replica) {
  const int restored = dice_.chance(1, 2) ? n : replica, other = n + replica - restored;
  Server& server = node(restored).server;
  const Server snapshot = server;
  const Record record = cluster_.record(n);
  run_for(6s);
  if (cluster_.record(n) != record) return;
  cluster_.power_off(other, 30s);
  cluster_.power_off(restored, 1s);
  std::tie(server.log, server.committed, server.relay, server.replicated) =
      std::tie(snapshot.log, snapshot.committed, snapshot.relay, snapshot.replicated);
  server.is_restored = true;
  if (dice_.chance(1, 3)) node(restored).own = {};
  if (!run_until(28s, [&] { return node(restored).up && obstacle_by_mark(facts_of(overview_on(restored))); }))
    return fail("the status does not name the restored snapshot", false);
  count("scenario: a snapshot is restored");
  run_for(2s);
  if (!node(other).up && databases_ == 2 && dice_.chance(1, 3)) {
    for (const Trx& trx : node(n).server.log) excuse(trx.id);
    for (const std::uint64_t id : std::set(ledger_)) excuse(id);
    read_.clear();
    force(restored);
    if (!run_until(14s, [&] { return primary() == restored; })) fail("the snapshot cannot be promoted by force", false);
  }
  if (!run_until(120s, [&] { return why_unsettled().empty(); })) fail("after the snapshot, " + why_unsettled(), false);
  server.is_restored = false;
}

void World::play_unknown_safeguards(int n) {
  for (Node& each : nodes_) each.safeguards_unknown_until = now_ + 30s;
  run_for(16s);
  cut_for(15s, ways_of(n), false);
  run_for(15s);
}

/// The winner of a fencing race changes the record and loses power. The other node then boots before it.
void World::play_fenced_node_returns(int n, int replica) {
  const std::uint64_t primary_power = node(n).power, replica_power = node(replica).power;
  cut_for(25s, ways_of(n), false);
  if (!run_until(10s, [&] { return node(n).power != primary_power || node(replica).power != replica_power; })) return;
  const int winner = node(n).up ? n : replica;
  if (!run_until(10s, [&] { return primary() == winner && node(winner).own.in_sync.empty(); })) return;
  count("scenario: the winner of a fencing race continues alone");
  run_for(1s);
  cluster_.power_off(winner, 5s);
  run_for(20s);
}

/// The primary loses the race. The link returns just before the device acts, and the machine stays off for long.
void World::play_late_fencing() {
  move_to(1);
  const bool has_moved = run_until(20s, [&] { return primary() == 1; });
  end_move();
  if (!has_moved || !run_until(20s, [&] { return why_unsettled().empty(); }) || primary() != 1) return;
  std::vector<std::uint64_t> calls;
  cluster_.on_fencing = [&](std::uint64_t call) { calls.push_back(call); };
  cut_for(plan_.deadtime + 600ms, ways_of(1), false);
  run_for(plan_.deadtime + ms(700, 2000));
  if (calls.size() == 1 && cluster_.record(0).in_sync == node(0).name) {
    count("scenario: the link returns during a fencing");
    cluster_.power_off(1, 30s);
    cluster_.end_agent(0, calls.front(), {});
    run_for(2 * plan_.deadtime);
    if (calls.size() > 1) fail("a node is fenced twice", false);
    if (!run_until(20s, [&] { return primary() == 0; })) fail("the failover waits for the fenced node", false);
  }
  cluster_.on_fencing = {};
}

void World::play_early_rewind(int n, int replica) {
  if (dice_.chance(1, 4)) return play_rewind_followed(n, replica);
  return dice_.chance(1, 3) ? play_rewind_at_founding(n, replica) : play_rewind_forgotten(n, replica);
}

/// The primary uses the replica's last GTID again before its helper notices the RESET MASTER, so no position shows what
/// the replica lacks. The replica then loses its copy of the record, or its database.
void World::play_rewind_forgotten(int n, int replica) {
  run_for(500ms);
  cut_for(6s, ways_of(replica), true);
  run_for(200ms);
  if (node(n).server.source_on || node(n).checks == 0) return;
  node(n).helper->set_frozen(true);
  reset_master(n);
  run_for(2s);
  if (node(n).helper) node(n).helper->set_frozen(false);
  const bool loses_record = dice_.chance(1, 2);
  if (!loses_record && !run_until(5s, [&] { return node(replica).own.rewinds > 0; })) return;
  count(loses_record ? "scenario: a rewind, and a lost record" : "scenario: a rewind, and a new disk");
  cluster_.power_off(replica, 4s);
  if (loses_record)
    node(replica).own = {};
  else
    install_empty_database(replica);
  run_for(15s);
}

/// The replica is still empty when it begins to follow, after a RESET MASTER and before its helper has read any record.
void World::play_rewind_at_founding(int n, int replica) {
  if (!node(replica).helper) return;
  const std::uint64_t life = node(replica).helper_life;
  node(replica).helper->set_frozen(true);
  cut_for(2s, ways_of(replica), true);
  if (run_until(1s, [&] { return node(n).checks > 2; })) reset_master(n);
  run_for(6s);
  if (node(replica).helper_life == life) node(replica).helper->set_frozen(false);
  run_for(10s);
}

/// An empty replica follows across a RESET MASTER, and loses its record before that has the count.
void World::play_rewind_followed(int n, int replica) {
  Node& follower = node(replica);
  cluster_.power_off(replica, 6s);
  install_empty_database(replica);
  if (!run_until(20s, [&] { return follower.server.receiver.running; }) || !follower.server.log.empty()) return;
  reset_master(n);
  const auto has_count = [&] {
    if (follower.helper) follower.helper->set_frozen(true);
    return std::ranges::any_of(follower.server.log,
                               [&](const Trx& each) { return rows_.contains(each.id) && rows_[each.id].rewinds > 0; });
  };
  if (run_until(5s, has_count)) count("scenario: a replica follows across a rewind");
  cluster_.power_off(replica, 1s);
  follower.own = {};
  run_for(15s);
}

/// The replica's node stores the count of a rewind after it has received a copy, and before it starts with that copy.
void World::play_rewind_during_copy(int n, int replica) {
  Node& joiner = node(replica);
  const std::string identity = joiner.server.identity;
  file_request(n, mysql::AdminRequest::Kind::reseed);
  if (!run_until(20s, [&] { return joiner.repairs.progress.kind == mysql::RepairProgress::Kind::awaits_stop; })) return;
  if (joiner.repair) kill_process(replica, joiner.repair.get());
  reset_master(n);
  if (!run_until(5s, [&] { return joiner.own.rewinds > 0; }) || joiner.server.identity != identity) return;
  kill_server(replica);
  const auto uses_copy = [&] {
    return joiner.server.identity != identity && joiner.server.alive && !joiner.server.is_unused;
  };
  if (!run_until(20s, uses_copy) || joiner.server.log.size() > node(n).server.log_begin) return;  // it is a later copy
  count("scenario: a rewind during a copy");
  if (joiner.server.why_incomplete.empty()) fail("a copy from before a rewind counts as complete", false);
}

/// The replica is off while it is released. It returns when the primary is off and the third node has lost its store.
void World::play_voter_loses_store(int n, int replica) {
  cluster_.power_off(replica, 10s);
  if (!run_until(8s, [&] { return !node(n).server.source_on; })) return;
  run_for(1s);
  cluster_.power_off(n, 25s);
  const int third = 3 - n - replica;
  if (cluster_.lose_store(third)) node(third).own = {};
  run_for(25s);
}

/// The replica needs longer for one transaction than a promotion may take. The storm may begin before it has finished.
void World::play_slow_promotion(int n, int replica) {
  Server& server = node(replica).server;
  server.apply_time = ms(35'000, 70'000);
  const bool applies = run_until(5s, [&] { return server.relay.size() > 3; });
  server.apply_time = 1ms;
  if (!applies) return;
  const std::uint64_t life = server.life;
  cluster_.power_off(n, ms(10'000, 80'000));
  const auto is_promoting = [&] { return is_running(replica, "promote"); };
  if (!run_until(40s, is_promoting) || !run_until(40s, std::not_fn(is_promoting)) || dice_.chance(1, 2)) return;
  if (!run_until(80s, [&] { return primary() >= 0; })) return fail("a slow promotion has not ended", false);
  if (server.life > life + (plan_.restarts ? 2 : 0)) fail("a slow promotion was aborted by a restart", false);
}

/// A machine loses power, or a helper dies, just after any step of any request.
void World::play_request_interrupted(int n, int replica) {
  using enum mysql::AdminRequest::Kind;
  const auto kind = std::array{switchover, restart, reseed, password, password, standby}.at(dice_.below(6));
  if (kind == password) {  // the replica connects again while it has not applied what it has acknowledged
    node(replica).server.apply_time = 30ms;
    after(5s, [this, replica] { node(replica).server.apply_time = 1ms; });
  }
  if (kind == standby)
    submit(replica, {.kind = kind}, [this, n] { set_standby(n, true); });
  else
    file_request(n, kind);
  interrupt_request(n, replica, 2 + dice_.below(kind == restart ? 7 : 3));
}

/// A copy is requested for a server that does not start. The request may be interrupted, or the damage may be repaired
/// while the copy arrives.
void World::play_damaged_replica(int n, int replica) {
  Node& joiner = node(replica);
  joiner.server.is_damaged = true;
  kill_server(replica);
  run_for(ms(0, 8000));
  submit(n, {.kind = mysql::AdminRequest::Kind::reseed, .node = joiner.name});
  if (dice_.chance(1, 3)) return interrupt_request(n, replica, 2 + dice_.below(3));
  if (!run_until(20s, [&] { return joiner.repairs.request.wants_copy; })) return;
  const bool is_repaired = dice_.chance(1, 2);
  if (is_repaired) {
    run_for(ms(0, 3000));
    joiner.server.is_damaged = false;
    cluster_.ask(n, wire::ipc::Cleanup{resource, joiner.name});
  }
  if (dice_.chance(1, 2)) return;
  bool was_withdrawn = false;  // the helper may then answer the administrator's request itself
  const auto has_returned = [&] {
    was_withdrawn = was_withdrawn || !joiner.repairs.request.wants_copy;
    return joiner.server.alive && why_unsettled().empty();
  };
  if (!run_until(90s, has_returned)) fail("a damaged replica has not returned", false);
  const auto is_withdrawn = [&] { return !joiner.repairs.request.wants_copy; };
  if (!was_withdrawn || !run_until(90s, is_withdrawn)) fail("a server that starts is still to be replaced", false);
}

/// The third database is preferred, nearer, or the target of a switchover. A fault may interrupt the change.
void World::play_better_replica(int n, int replica) {
  const int third = 3 - n - replica;
  if (!run_until(5s, [&] { return !node(replica).own.in_sync.empty(); })) return;
  const std::uint64_t cause = dice_.below(3);
  const bool switches = cause == 0;
  if (switches) {
    cluster_.ask(n, wire::ipc::SetAttribute{request_attribute(resource, mysql::RequestSlot::inbox),
                                            "",
                                            to_string(mysql::AdminRequest{.by = "root@scenario:1",
                                                                          .epoch = cluster_.record(n).epoch,
                                                                          .skips_checks = true,
                                                                          .node = node(third).name}),
                                            {},
                                            true});
  } else if (cause == 1) {
    const std::string xml = fmt::format(
        R"(<constraints><rsc_location id="better" rsc="{}-clone" role="Promoted" node="{}" score="50"/></constraints>)",
        resource, node(third).name);
    cluster_.ask(n, wire::ipc::ChangeCib{{.scope = "constraints", .xml = xml, .allow_create = true}});
  } else {
    node(replica).distance = 200ms;
  }
  const bool has_left = run_until(150s, [&] { return node(replica).own.in_sync.empty(); });
  node(replica).distance = {};
  if (!has_left) return fail("the replica in sync does not give way to a better one", false);
  if (dice_.chance(1, 2)) {
    run_for(ms(0, 5000));
    const int struck = victim(databases_);
    return dice_.chance(1, 3) ? kill_helper(struck) : cluster_.power_off(struck, ms(500, 15'000));
  }
  if (!run_until(10s, [&] { return cluster_.record(n).in_sync == node(third).name; }))
    return fail("the better replica does not get in sync", false);
  if (!run_until(20s, [&] { return primary() == (switches ? third : n) && why_unsettled().empty(); }))
    return fail("after a change of the replica in sync, the primary is wrong, or " + why_unsettled(), false);
  count("scenario: a better replica is in sync");
  if (run_until(25s, [&, record = cluster_.record(primary())] { return is_newer(cluster_.record(n), record); }))
    fail("the replica in sync changes again", false);
}

/// One request upgrades all nodes, unless it is interrupted.
void World::play_upgrade(int n, int replica) {
  install_packages();
  run_for(2s);
  upgrade(replica);
  if (dice_.chance(2, 3)) return interrupt_request(n, replica, 2 + dice_.below(13));
  if (!run_until(90s, [&] { return why_unsettled().empty(); })) fail("after an upgrade, " + why_unsettled(), false);
}

void World::interrupt_request(int n, int replica, std::uint64_t steps) {
  const auto progress = [&] { return std::pair(requests(n), account_on(n).passwords); };
  for (; steps > 0; --steps) run_until(5s, [&, before = progress()] { return progress() != before; });
  run_for(ms(0, 100));
  const int struck = dice_.chance(2, 3) ? n : replica;
  if (dice_.chance(1, 4))
    kill_helper(struck);
  else
    cluster_.power_off(struck, ms(500, 15'000));
  run_for(20s);
}

/// The primary loses power when a healthy replica has just learned that it is to get a new copy.
void World::play_copy_without_primary(int n) {
  file_request(n, mysql::AdminRequest::Kind::reseed);
  const auto wants_copy = [](const Node& each) { return each.repairs.request.wants_copy; };
  if (!run_until(10s, [&] { return std::ranges::any_of(nodes_, wants_copy); })) return;
  const Node& replica = *std::ranges::find_if(nodes_, wants_copy);
  const bool is_undecided = !replica.repair && replica.server.why_incomplete.empty();
  cluster_.power_off(n, 20s);
  if (!run_until(18s, [&] { return primary() >= 0; }) && is_undecided)
    fail("the last complete database was given up for a new copy", false);
}

/// Clients do not wait until the former primary has shut down.
void World::play_primary_on_standby(int n) {
  const auto replica_has_score = [&] {
    return parse_int<int>(cluster_.attribute(n, score_attribute)[cluster_.record(n).in_sync]) > 0;
  };
  if (!run_until(10s, replica_has_score)) return;
  set_standby(n, true);
  if (!run_until(20s, [&] { return is_running(n, "stop"); })) return fail("a node on standby is not stopped", false);
  if (primary() < 0) fail("the primary is stopped before another one is promoted", false);
}

/// A constraint prefers the node of the primary, which fails and returns.
void World::play_return_after_move(int n) {
  move_to(n);
  run_for(1s);
  cluster_.power_off(n, 15s);
  if (!run_until(15s, [&] { return primary() >= 0; })) return;
  const int successor = primary();
  if (run_until(40s, [&] { return is_running(successor, "demote"); }) &&
      cluster_.record(successor).in_sync != node(n).name)
    fail("the primary gives way to a node that is not in sync", false);
}

/// An administrator takes the primary for dead, because the node is disconnected, or because the primary's report is
/// outdated. The primary fails only later.
void World::play_mistaken_force(int n, int replica) {
  const bool is_disconnected = dice_.chance(2, 3);
  if (is_disconnected) set_standby(replica, true);
  run_for(8s);
  if (is_disconnected) cut_for(8s, ways_of(replica), false);
  run_for(6s);
  mysql::Overview view = overview_on(replica);
  view.reports.erase(node(n).name);
  if (meaning_of_force(view)) node(replica).operator_confirmed = view.record;
  run_for(15s);
  if (node(replica).operator_confirmed == cluster_.record(n)) fail("a disproved confirmation stays valid", false);
  cluster_.power_off(n, 20s);
  set_standby(replica, false);
  run_for(20s);
}

/// The stop of a replica has neither shared its record nor lifted its ban, and the primary has stopped, too.
void World::play_banned_with_newer_record(int n, int replica) {
  for (const int each : {n, replica}) set_standby(each, true);
  run_for(10s);
  node(replica).own = with_in_sync(cluster_.record(n), "");
  const std::string report = to_string(down_report(node(replica).own, node(replica).server.identity));
  cluster_.ask(replica, wire::ipc::SetAttribute{mysql::report_attribute(resource), "", report, {}, true});
  cluster_.ask(n, wire::ipc::SetAttribute{"fail-count-db#takeover_0", node(replica).name, "INFINITY", {}});
  for (const int each : {n, replica}) set_standby(each, false);
  if (!run_until(90s, [&] { return primary() >= 0; })) fail("the promotion waits for a node that is banned", false);
}

/// The stop of a replica has not replaced its report, so a restart bans a server that has already ended.
void World::play_banned_with_old_report(int n, int replica) {
  const std::string attribute = mysql::report_attribute(resource);
  const std::string report = cluster_.attribute(n, attribute)[node(replica).name];
  set_standby(replica, true);
  if (!run_until(20s, [&] { return node(replica).is_stopped; })) return;
  cluster_.ask(replica, wire::ipc::SetAttribute{attribute, "", report, {}, true});
  cluster_.ask(n, wire::ipc::SetAttribute{"fail-count-db#takeover_0", node(replica).name, "INFINITY", {}});
  set_standby(replica, false);
  if (!run_until(mysql::report_age_max + 30s, [&] { return node(replica).server.alive; }))
    fail("a stopped replica stays banned", false);
}

/// Another replica has got in sync since the start read the record, so the node's own copy still names it.
void World::play_replaced_during_start(int n, int replica) {
  Node& former = node(replica);
  const Record old = cluster_.record(n);
  set_standby(replica, true);
  const auto is_replaced = [&] {
    return !former.server.alive && node(3 - n - replica).own.in_sync == node(3 - n - replica).name;
  };
  if (!run_until(20s, is_replaced)) return;
  set_standby(replica, false);
  run_until(20s, [&] {
    if (former.server.alive) former.own = old;
    return former.server.receiver.conn != 0;
  });
  if (former.server.receiver.acks) fail("a replica acknowledges beside the one in sync", false);
}

/// The replica in sync restarts, and cannot connect. By the time that it can, another one may be in sync.
void World::play_late_connection(int replica) {
  const Server& server = node(replica).server;
  cluster_.power_off(replica, 100ms);
  if (!run_until(20s, [&] { return server.alive && server.receiver.running; }) || server.receiver.conn != 0) return;
  cut_for(6s, ways_of(replica), true);
  run_for(1s);
  if (is_running(replica, "start") && server.slave_enabled) fail("a permission to acknowledge does not expire", false);
  run_for(10s);
}

/// A replica returns with a long backlog. It catches up, or it or its primary loses power meanwhile.
void World::play_far_behind(int n, int replica) {
  Server& server = node(replica).server;
  cluster_.power_off(replica, 15s);
  server.apply_time = 500ms;
  const bool is_lazy = run_until(45s, [&] { return server.flushes_lazily; });
  run_for(ms(0, 2000));
  if (is_lazy && dice_.chance(1, 3)) {
    cluster_.power_off(replica, 500ms);
  } else if (is_lazy && databases_ == 2 && dice_.chance(1, 2)) {
    cluster_.power_off(n, 20s);
    run_for(5s);
  }
  server.apply_time = ms(1, 5);
  run_for(20s);
}

/// Without a safeguard, commits wait for a lost replica until an administrator confirms that it is off.
void World::play_forced_release(int n, int replica) {
  cluster_.power_off(replica, 10s);
  run_for(6s);
  force(n);
  run_for(10s);
}

}  // namespace systole::sim_database
