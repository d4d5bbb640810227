// SPDX-License-Identifier: GPL-2.0-or-later
// What administrators do to the cluster, and what they and clients do to a server behind the cluster's back.
#include <fmt/format.h>
#include <algorithm>

#include "agents/mysql/policy/filed_request.hpp"
#include "agents/mysql/policy/upgrade_plan.hpp"
#include "common/base/text.hpp"
#include "tests/sim/database/process.hpp"

namespace systole::sim_database {
namespace {

class SimulatedCommand final : public mysql::CommandPort {
 public:
  /// `overlooked`: a request on this node may begin just after the command has looked.
  SimulatedCommand(Cluster& cluster, int n, std::string signature, std::string overlooked)
      : cluster_(cluster), n_(n), signature_(std::move(signature)), overlooked_(std::move(overlooked)) {}

  Result<std::optional<mysql::AdminRequest>> read(const std::string& node, mysql::RequestSlot slot) override {
    if (is_filed_ && cluster_.dice_.chance(1, 20)) return Error{Errc::timeout, "no answer"};
    if (!is_filed_ && node == overlooked_) return std::optional<mysql::AdminRequest>();
    return mysql::parse_admin_request(cluster_.attribute(n_, request_attribute(resource, slot))[node]);
  }
  Result<void> write(const std::string& node, mysql::RequestSlot slot,
                     const std::optional<mysql::AdminRequest>& request) override {
    is_filed_ = true;
    cluster_.ask(n_, wire::ipc::SetAttribute{
                         request_attribute(resource, slot), node, request ? to_string(*request) : "", {}, true});
    return {};
  }
  std::string signature() override { return signature_; }
  Time time() override { return cluster_.now_; }
  std::int64_t wall_seconds() override { return to_ms(time().time_since_epoch()) / 1000; }
  bool pause(Duration) override { return false; }  // so await() is interrupted at once

 private:
  Cluster& cluster_;
  const int n_;
  const std::string signature_, overlooked_;
  bool is_filed_ = false;
};

}  // namespace

void World::administer() {
  const int n = static_cast<int>(dice_.below(static_cast<std::uint64_t>(databases_)));
  switch (dice_.below(16)) {
    case 14:
      install_packages();
      return after(ms(0, 4000), [this, n] { upgrade(n); });
    case 15:
      return leave(n);
    case 10:
      if (databases_ > 2) return submit(victim(databases_), {.skips_checks = dice_.chance(1, 2), .node = node(n).name});
      return file_request(n, mysql::AdminRequest::Kind::switchover);
    case 11:
    case 12:
      return file_request(n, mysql::AdminRequest::Kind::restart);
    case 0:
    case 1:
      return hand_over({.kind = mysql::AdminRequest::Kind::move, .node = node(n).name}, n != primary(), [this, n] {
        move_to(n);
        after(8s, [this] { end_move(); });
      });
    case 2:
      return hand_over({.kind = mysql::AdminRequest::Kind::standby}, n == primary(), [this, n] {
        set_standby(n, true);
        after(ms(1000, dice_.chance(1, 2) ? 9000 : 25000), [this, n] { set_standby(n, false); });
      });
    case 3:
      return cluster_.shut_down(n);
    case 9:
      return cluster_.ask(n, wire::ipc::Cleanup{});
    case 4:
      return file_request(n, mysql::AdminRequest::Kind::reseed);
    case 5:
      return file_request(n, mysql::AdminRequest::Kind::password);
    case 13:
      return change_parameters();
    default:
      return force(n);
  }
}

/// Half of these changes are made with --force, or with Pacemaker's tools.
void World::hand_over(const mysql::AdminRequest& request, bool moves_primary, const std::function<void()>& change) {
  if (!moves_primary || dice_.chance(1, 2)) return change();
  submit(victim(databases_), request, change);
}

mysql::Overview World::overview_on(int n) {
  const Node& here = node(n);
  mysql::Overview view{.resource = resource,
                       .self = here.name,
                       .record = newer(cluster_.record(n), here.own),
                       .shared = cluster_.record(n),
                       .own = here.own};
  for (const auto& [name, text] : cluster_.attribute(n, mysql::report_attribute(resource)))
    if (const auto report = mysql::parse_report(text)) view.reports[name] = *report;
  view.cluster.majority = plan_.mode == Mode::majority;
  view.cut_off = !cluster_.has_leader(n);
  return view;
}

/// The operator confirms that the other node is off, if the command allows that. This is true, and the node stays off
/// for at least 15 s.
void World::force(int n) {
  Node& here = node(n);
  if (!here.up) return;
  const mysql::Overview view = overview_on(n);
  const int other = index_of(other_node(view.record, here.name));
  if (other < 0 || node(other).up || is_newer(node(other).own, view.record)) return;
  if (is_replaced(view.record, here.name, here.server.identity) || !meaning_of_force(view)) return;
  cluster_.keep_off(other, 15s);
  say(fmt::format("{}: the operator confirms that {} is off", here.name, node(other).name));
  if (view.says(here.name, mysql::has_server) && !view.cut_off && dice_.chance(1, 2))  // as from another node
    return submit(n, force_request(facts_of(view), here.name, false));
  here.operator_confirmed = view.record;
}

/// The node later joins again with its data, so for the cluster this is a standby.
void World::leave(int n) {
  if (!node(n).up) return;
  std::vector<std::string> copies;
  for (int other = 0; other < databases_; ++other)
    if (other != n) copies.push_back(node(other).name);
  const auto plan = plan_leaving(overview_on(n), copies);
  note_statement(n, plan ? "leave" : "leave, refused");
  if (!plan) return;
  if (plan->dissolves) return fail(node(n).name + " dissolves a database of which another node has a copy", false);
  if (!plan->successor.empty()) return submit(n, {.node = plan->successor});
  submit(n, {.kind = mysql::AdminRequest::Kind::leave, .node = node(n).name}, [this, n] {
    set_standby(n, true);
    after(ms(1000, 9000), [this, n] { set_standby(n, false); });
  });
}

void World::install_packages() {
  mysql::Version version = node(0).installed;
  (dice_.chance(1, 2) ? version.major : version.patch) += 1;
  say("packages installed: " + to_string(version));
  for (Node& each : nodes_) each.installed = version;
}

mysql::Release World::release_on(int n) const {
  const Server& server = node(n).server;
  const bool is_replaced = server.version != node(n).installed;
  return {.running = server.version,
          .replaced = is_replaced,
          .installed = is_replaced ? std::optional(node(n).installed) : std::nullopt,
          .old_tables = server.tables.series() < server.version.series()};
}

void World::upgrade(int n) {
  if (!node(n).up) return;
  const mysql::UpgradeFacts facts{.view = overview_on(n), .installed = node(n).installed};
  if (const auto plan = plan_upgrade(facts); plan && plan->steps == std::vector{mysql::UpgradeStep::request})
    submit(n, upgrade_request(facts));
}

/// Checks that a request which claims a restart has had one.
void World::check_restarts(const mysql::AdminRequest& request) {
  auto& pids = pids_[request.by];
  if (request.stage == mysql::AdminRequest::Stage::restarting)
    pids[request.node] = parse_int<int>(request.subject).value();
  for (const auto& [name, pid] : pids)
    if (has(request.restarted, name) && static_cast<int>(node(index_of(name)).server.life) + 1 == pid)
      fail(fmt::format("a request counts {} as restarted, but its old server runs", name), false);
}

/// As the action reload-agent does, for a parameter that needs a restart.
void World::change_parameters() {
  note_statement(0, "config set");
  parameters_ += 1;
}

/// As the status advises.
void World::repeat_failed_restart() {
  const int n = primary();
  const auto is_old = [&](const Node& each) { return each.server.alive && each.server.parameters != parameters_; };
  const auto has_failed = [](const auto& each) { return each.second.stage == mysql::AdminRequest::Stage::failed; };
  if (n < 0 || std::ranges::none_of(nodes_, is_old) || std::ranges::none_of(requests(n), has_failed)) return;
  const mysql::AdminRequest request{.kind = mysql::AdminRequest::Kind::restart};
  if (may_begin(request, facts_of(overview_on(n)))) submit(n, request);
}

/// As the status advises. Two databases must not differ without a trace in their logs, unless a log was reset.
void World::allow_copies() {
  const int n = primary();
  if (n < 0) return;
  const mysql::DatabaseFacts facts = facts_of(overview_on(n));
  for (const Node& each : nodes_) {
    const auto obstacle = obstacle_to_takeover(facts, resource, each.name);
    std::string advice = obstacle ? obstacle->why : "";
    // After a reset that no helper has seen, the histories have nothing in common, and each start fails.
    const bool is_unrelated = is_rewind_missed_ && node(n).server.rewound_id != 0 && each.up && !each.server.alive;
    if (each.repairs.progress.kind == mysql::RepairProgress::Kind::awaits_decision ||
        ((each.server.is_damaged || is_unrelated) && !each.repairs.request.wants_copy)) {
      if (each.server.why_incomplete.starts_with(mysql::either_may_be_right) && !is_rewind_missed_)
        fail(fmt::format("{} has other data: {}", each.name, each.server.why_incomplete), true);
      if (const auto possible = may_reseed(facts, each.name))
        submit(n, {.kind = mysql::AdminRequest::Kind::reseed, .node = each.name});
      else
        advice = possible.error().what;
    }
    // That section of upgrading.md has the primary upgraded with an outage.
    if (advice.find("The upgraded replica needs a new copy") != std::string::npos &&
        (each.server.is_damaged || is_older(release_on(n), release_on(index_of(each.name))))) {
      set_standby(n, true);
      run_until(30s, [&] { return !node(n).server.alive; });
      return set_standby(n, false);
    }
  }
}

void World::set_standby(int n, bool on) {
  if (!on && !cluster_.attribute(n, "standby").contains(node(n).name)) return;
  say(fmt::format("{}: standby {}", node(n).name, on ? "on" : "off"));
  cluster_.ask(n, wire::ipc::SetAttribute{"standby", "", on ? std::optional("on") : std::nullopt, {}});
}

/// Without fencing, the cluster leaves an instance alone that it could not stop, until an administrator cleans up.
void World::unblock(int n) {
  if (node(n).is_blocked) cluster_.ask(n, wire::ipc::Cleanup{resource, node(n).name});
}

void World::move_to(int n) {
  say(fmt::format("the primary is to move to {}", node(n).name));
  const std::string xml = fmt::format(
      R"(<constraints><rsc_location id="{}" rsc="{}-clone" role="Promoted" node="{}" score="INFINITY"/></constraints>)",
      move_constraint, resource, node(n).name);
  cluster_.ask(n, wire::ipc::ChangeCib{{.scope = "constraints", .xml = xml, .allow_create = true}});
}

void World::end_move() {
  if (cluster_.has_constraint(move_constraint))
    cluster_.ask(0, wire::ipc::ChangeCib{{.kind = cib::ChangeKind::erase, .xpath = "//rsc_location"}});
}

std::map<std::string, mysql::AdminRequest> World::requests(int n) {
  std::map<std::string, mysql::AdminRequest> all;
  for (const auto slot : {mysql::RequestSlot::current, mysql::RequestSlot::inbox})
    for (const auto& [name, text] : cluster_.attribute(n, mysql::request_attribute(resource, slot)))
      if (const auto request = mysql::parse_admin_request(text);
          request && !(all.contains(name) && all[name].is_open()))
        all[name] = *request;
  return all;
}

/// The command on this node makes none of its own checks.
void World::file_request(int n, mysql::AdminRequest::Kind kind) {
  using enum mysql::AdminRequest::Kind;
  const auto replica = [&] { return is_aiming_ ? cluster_.record(n).in_sync : node(victim(databases_)).name; };
  submit(n,
         {.kind = kind, .skips_checks = dice_.chance(1, 2) || kind == reseed, .node = kind == reseed ? replica() : ""});
}

void World::submit(int n, const mysql::AdminRequest& request, const std::function<void()>& change) {
  const Record record = cluster_.record(n);
  if (!node(n).up || !record.exists()) return;
  auto port = std::make_unique<SimulatedCommand>(cluster_, n, fmt::format("root@{}:{}", node(n).name, ++commands_),
                                                 dice_.chance(1, 2) ? record.primary : "");
  auto filed = mysql::FiledRequest::file(std::move(port), {record, overview_on(n).reports}, request);
  if (!filed) return;
  note_statement(n, words(to_string(request)).front());
  watch_request(n, std::make_shared<mysql::FiledRequest>(std::move(*filed)), change);
}

/// The command can be killed or interrupted at any step.
void World::watch_request(int n, const std::shared_ptr<mysql::FiledRequest>& filed,
                          const std::function<void()>& change) {
  after(ms(100, 500), [=, this] {
    using Stage = mysql::AdminRequest::Stage;
    if (!node(n).up || !storming_ || dice_.chance(1, 20)) return;
    if (!is_aiming_ && dice_.chance(1, 50)) return note_statement(n, filed->await() ? "Ctrl-C, too late" : "Ctrl-C");
    const mysql::AdminRequest& request = filed->poll();
    if (request.stage == Stage::yielding || request.stage == Stage::leaving) {
      count("request completed by its command");
      return change();
    }
    if (request.is_open()) watch_request(n, filed, change);
  });
}

void World::connect_outsider(int n) {
  const bool acknowledges = dice_.chance(2, 3);
  connect_outsider(n, acknowledges, ms(50, 15000));
}

void World::connect_outsider(int n, bool acknowledges, Duration span) {
  const Server& server = node(n).server;
  if (!server.alive || server.frozen || server.read_only || server.is_opened) return;
  outsider_ = {.source = n, .conn = ++last_conn_, .source_life = server.life, .acks = acknowledges};
  node(n).checks = 0;
  say(fmt::format("{}: an outsider connects{}", node(n).name, outsider_.acks ? ", and acknowledges" : ""));
  after(span, [this, conn = outsider_.conn] {
    if (outsider_.conn == conn) outsider_ = {};
  });
}

void World::meddle() {
  const int n = victim(databases_);
  const Server& server = node(n).server;
  if (!server.alive || server.frozen || server.is_opened) return;
  if (dice_.chance(1, 5)) return lock_tables(n);
  if (server.read_only) return meddle_with_replica(n);
  if (!dice_.chance(1, 6)) return meddle_with_primary(n);
  connect_outsider(n);
}

void World::note_statement(int n, std::string_view statement) {
  say(fmt::format("{}: {}", node(n).name, statement));
  count(fmt::format("by hand: {}", statement));
}

/// The lock of a backup keeps writers and the applier waiting.
void World::lock_tables(int n) {
  Server& server = node(n).server;
  if (!server.waiters.empty()) return;
  note_statement(n, "FLUSH TABLES WITH READ LOCK");
  server.is_locked = true;
  after(ms(200, 12000), [&server] { server.is_locked = false; });
}

void World::meddle_with_primary(int n) {
  Server& server = node(n).server;
  const std::uint64_t kind = dice_.below(6);
  if (kind < 2 && server.source_on) {
    note_statement(n, "SET GLOBAL rpl_semi_sync_master_enabled=OFF");
    node(n).checks = 0;
    server.is_unguarded = true;
    set_source(n, false);
    if (kind == 0)
      after(ms(1, 200), [this, n, life = server.life] {
        if (node(n).server.life == life && node(n).server.is_unguarded) set_source(n, true);
      });
  } else if (kind == 2) {
    note_statement(n, "SET GLOBAL gtid_slave_pos");  // as a dump does
    server.replicated = {{.server = 99, .sequence = 1 + dice_.below(3)}};
  } else if (kind == 3 && server.waiters.empty() && !is_running(n, "promote")) {
    note_statement(n, "SET GLOBAL read_only=1");
    server.read_only = true;
  } else if (kind > 3 && server.waiters.empty() && node(n).checks > 0) {
    // Without a helper that has seen the earlier history, only the comparison of the data may notice this (ADR 44).
    reset_master(n);
  }
}

void World::reset_master(int n) {
  Server& server = node(n).server;
  note_statement(n, "RESET MASTER");
  server.log_begin = server.log.size();
  server.rewound_id = server.id;
  node(n).rewind = {.counted_before = node(n).own.rewinds, .checks = node(n).checks};
  for (auto& [id, conn] : conns_) conn.is_stuck = conn.is_stuck || conn.source == n;
}

void World::meddle_with_replica(int n) {
  Server& server = node(n).server;
  if (server.receiver.source < 0) return;
  switch (dice_.below(7)) {
    case 0:
      note_statement(n, "SET GLOBAL read_only=0");
      server.read_only = false;
      server.is_opened = true;
      return;
    case 1:
      note_statement(n, "SET GLOBAL rpl_semi_sync_master_enabled=ON");
      return set_source(n, true);
    case 2:
      note_statement(n, "SET GLOBAL sync_relay_log=0");
      server.flushes = false;
      return;
    case 3:
      note_statement(n, "MASTER_DELAY");
      server.delays = true;
      return;
    case 4:
      note_statement(n, "STOP SLAVE IO_THREAD");
      return stop_receiver(n);
    case 5:
      note_statement(n, "STOP SLAVE");
      server.applier = false;
      return stop_receiver(n);
    default:
      // If the primary fails before the helper notices this, no node may have what is discarded here.
      note_statement(n, "RESET SLAVE ALL");
      for (const Trx& trx : server.relay) excuse(trx.id);
      return forget_replication(n);
  }
}

}  // namespace systole::sim_database
