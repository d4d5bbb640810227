// SPDX-License-Identifier: GPL-2.0-or-later
// The processes of the agent on a node. Each action that crmd orders runs the controller's operations, with the glue
// that agents/ocf/mysql has around them.
#include <fmt/format.h>

#include "agents/mysql/policy/job_policy.hpp"
#include "agents/mysql/policy/monitor.hpp"
#include "agents/mysql/protocol/lock.hpp"
#include "agents/mysql/protocol/sync_driver.hpp"
#include "common/base/text.hpp"
#include "tests/sim/database/port_process.hpp"

namespace systole::sim_database {

namespace operations = mysql::operations;

namespace {

std::string meta_of(const executor::RunAgent& run, const std::string& name) {
  const auto found = run.environment.find("OCF_RESKEY_CRM_meta_" + name);
  return found == run.environment.end() ? "" : found->second;
}

std::vector<std::string> notified(const executor::RunAgent& run, std::string_view what) {
  return words(meta_of(run, fmt::format("notify_{}_uname", what)));
}

mysql::Request request_of(const executor::RunAgent& run, const std::string& self, Time deadline) {
  mysql::Request request{.deadline = deadline, .is_notified = true};
  const std::vector<std::string> stopped = notified(run, "stop");
  for (const char* const what : {"active", "promoted", "unpromoted"})
    for (const std::string& node : notified(run, what))
      if (node != self && !has(stopped, node) && !has(request.live, node)) request.live.push_back(node);
  for (const std::string& node : notified(run, "promoted")) {
    if (node == self || has(notified(run, "demote"), node)) continue;
    if (request.primary.empty()) request.primary = node;
    if (!has(stopped, node)) request.promoted.push_back(node);
  }
  for (const std::string& node : notified(run, "promote"))
    if (request.primary.empty() && node != self) request.primary = node;
  return request;
}

mysql::SyncRules rules_for(const Plan& plan, const std::string& self) {
  const bool is_default = plan.durability == mysql::durability_in_force(std::nullopt, plan.mode == Mode::pair);
  return {.self = self,
          .durability = is_default ? std::nullopt : std::optional(plan.durability),
          .ack_timeout = plan.ack_timeout,
          .back_off_last = 8s,
          .instances = static_cast<unsigned>(plan.nodes),
          .lazy_from = 20};
}

}  // namespace

PortProcess::PortProcess(World& world, int n, std::string name)
    : Process(world, n, std::move(name)), ports_{*this, *this, *this,
                                                 *this, *this, rules_for(world.plan_, world.node(n).name)} {}

void PortProcess::supervise() {
  const std::uint64_t life = database().life;
  mysql::SyncDriver driver(ports_, database().identity, here().own);
  mysql::JobPolicy jobs(ports_, *this);
  mysql::RequestPolicy requests(ports_, *this);
  mysql::PasswordPolicy passwords(ports_, *this);
  for (;; sleep(100ms)) {
    const bool alive = database().alive && database().life == life;
    if (alive && database().is_opened && here().own.primary != here().name) [[maybe_unused]]
      const auto closed = close_if_replica(ports_.within(ports_.rules.ack_timeout));
    mysql::ServerView seen =
        alive ? sample(ports_.within(ports_.rules.ack_timeout)) : mysql::ServerView{.alive = false};
    if (seen.answers) here().checks += 1;
    if (!seen.writable) seen.why_incomplete = database().why_incomplete;
    seen.pid = static_cast<int>(life) + 1;
    seen.release = world_.release_on(n_);
    seen.tasks.awaits_restart = database().parameters != world_.parameters_;
    seen.checks.examined_for = mysql::requester_of_restart(driver.sync().reports());
    requests.step(seen, driver.sync().reports());
    passwords.step(seen, driver.sync().reports());
    driver.step(seen);
    driver.publish_score(seen.why_incomplete, false);
    jobs.supervise(state_of(seen));
    if (seen.answers && !seen.writable) jobs.repair_if_due(driver.sync().record());
    if (driver.sync().state() == mysql::SyncState::stalled) world_.count("samples: stalled");
  }
}

mysql::Reply PortProcess::act(const executor::RunAgent& run) {
  const Time deadline = time() + run.timeout - 500ms;
  if (run.action == "monitor") return monitor(deadline);
  const mysql::Request request = request_of(run, here().name, deadline);
  if (run.action == "start") {
    catch_up_with_password(ports_, *this, deadline);
    const mysql::Reply reply = operations::start(ports_, request);
    if (!reply.is_ok()) replace_if_requested(ports_, *this);
    return reply;
  }
  if (run.action == "stop") return operations::stop(ports_, request);
  if (!database().alive) {
    if (run.action == "demote") operations::withdraw_score(ports_, deadline);
    return {.code = run.action == "notify" ? OcfCode::ok : OcfCode::not_running};
  }
  if (run.action == "promote") return operations::promote(ports_, request);
  if (run.action == "demote") {
    if (!request.primary.empty()) world_.count(request.promoted.empty() ? "switchover" : "two promoted after a merge");
    return operations::demote(ports_, request);
  }
  if (meta_of(run, "notify_operation") != "promote") return {};
  const std::vector<std::string> promoted = notified(run, "promote");
  if (meta_of(run, "notify_type") == "pre") {
    operations::prepare_promotion(ports_, request);
  } else if (!promoted.empty() && !has(promoted, here().name)) {
    request_reconnect(ports_);
  }
  return {};
}

mysql::Reply PortProcess::monitor(Time deadline) {
  if (!database().alive) {
    (name_ == "probe" ? operations::probe_stopped : operations::step_aside)(ports_, deadline);
    return {.code = OcfCode::not_running};
  }
  if (!await([] { return true; }, ports_.within(3s))) return mysql::failure("the server does not answer");
  if (database().is_opened) close_opened();
  if (!database().why_incomplete.empty() && database().read_only) database().needs_copy = true;
  const Receiver& receiver = database().receiver;
  const bool is_current = receiver.conn != 0 && world_.node(receiver.source).name == here().own.primary;
  const std::string primary = is_current || !database().read_only
                                  ? here().own.primary
                                  : operations::primary_to_follow(ports_, ports_.within(5s));
  if (!database().alive) return mysql::failure("the server does not answer");
  const mysql::Verdict verdict = monitor_instance(ports_, facts_now(primary), {});
  if (!here().helper && name_ != "probe") {
    world_.count("helper restarted");
    world_.start_helper(n_);
  }
  return {.code = static_cast<OcfCode>(verdict.code), .reason = verdict.code == 0 ? "" : verdict.reason};
}

std::shared_ptr<Process> World::make_process(int n, std::string name) {
  return std::make_shared<PortProcess>(*this, n, std::move(name));
}

void World::run_agent(int n, const executor::RunAgent& run) {
  Node& here = node(n);
  if (here.action) return fail(fmt::format("{} runs two actions at a time", here.name), false);
  const bool is_probe = run.action == "monitor" && parse_int<int>(meta_of(run, "interval")).value_or(0) == 0;
  if (run.action != "monitor" && run.action != "notify") say(fmt::format("{}: {}", here.name, run.action));
  Process& process = *(here.action = make_process(n, is_probe ? "probe" : run.action));
  here.call = run.call;
  const auto reply = std::make_shared<mysql::Reply>();
  process.begin([&process, reply, run] { *reply = process.act(run); },
                [this, n, reply] { end_action(n, *reply, cib::OpStatus::done); });
  cluster_.on_machine(n, run.timeout, [this, n, weak = process.weak_from_this()] {
    if (!weak.expired()) end_action(n, mysql::failure("timed out"), cib::OpStatus::timed_out);
  });
}

void World::end_action(int n, const mysql::Reply& reply, cib::OpStatus status) {
  Node& here = node(n);
  const std::string name = std::exchange(here.action, nullptr)->name();
  const bool changes_role = name != "notify" && name != "monitor" && name != "probe";
  if (changes_role || !reply.reason.empty())
    say(fmt::format("{}: {} ends with {} {}", here.name, name, static_cast<int>(reply.code), reply.reason));
  if (name == "promote" && reply.is_ok() && here.server.alive && here.server.read_only)
    fail(here.name + " gets the clients' address, but is not open", false);
  if (name != "notify") here.is_promoted = reply.code == OcfCode::promoted || (name == "promote" && reply.is_ok());
  if (name != "notify") here.is_stopped = name == "stop" ? reply.is_ok() : name == "probe" && !here.server.alive;
  if (name != "notify" && name != "probe") here.is_blocked = name == "stop" && !reply.is_ok();
  if (here.is_blocked) after(ms(500, 8000), [this, n] { unblock(n); });
  cluster_.end_agent(n, here.call, {static_cast<int>(reply.code), status, reply.reason});
}

void World::kill_action(int n) {
  if (!node(n).action) return;
  count("agent killed: " + node(n).action->name());
  end_action(n, mysql::failure("killed by signal 9"), cib::OpStatus::error);
}

void World::start_helper(int n) {
  kill_helper(n);
  if (!node(n).server.alive) return;
  auto& process = static_cast<PortProcess&>(*(node(n).helper = make_process(n, "helper")));
  node(n).helper_life += 1;
  process.begin([&process] { process.supervise(); }, [] {});
}

void World::start_repair(int n, mysql::RepairCause cause) {
  Node& here = node(n);
  const bool has_server = cause != mysql::RepairCause::failed_start;
  auto& process = static_cast<PortProcess&>(*(here.repair = make_process(n, has_server ? "repair" : "replacement")));
  here.repair_pid += 1;
  process.begin([&process, cause] { process.repair(cause); }, [&here] { here.repair.reset(); });
}

void World::start_upgrade(int n, const std::string& by) {
  Node& here = node(n);
  here.upgrade_pid = ++upgrades_;
  after(ms(100, 3000), [this, &here, by, pid = here.upgrade_pid] {
    if (here.upgrade_pid != pid) return;
    here.upgrade_pid = 0;
    if (here.server.alive && !(storming_ && !is_aiming_ && dice_.chance(1, 8)))
      here.server.tables = here.server.version;
    else
      std::tie(here.repairs.request.by, here.repairs.request.refusal) = std::pair(by, "mariadb-upgrade has failed");
  });
}

void World::kill_helper(int n) {
  Node& here = node(n);
  if (!here.helper) return;
  if (here.helper->is_in_a_call()) count("helper died in a call");
  const bool is_closed_alone = here.server.read_only && here.own.in_sync.empty();  // its helper writes no record then
  if (const auto rewind = std::exchange(here.rewind, std::nullopt))
    if (here.own.rewinds == rewind->counted_before && (here.checks < rewind->checks + 30 || is_closed_alone))
      is_rewind_missed_ = true;
  here.helper.reset();
  here.helper_life += 1;
  here.checks = 0;
}

void World::kill_process(int n, const Process* process) {
  if (process == node(n).helper.get()) return kill_helper(n);
  if (process == node(n).action.get()) return kill_action(n);
  node(n).repair.reset();
}

/// Kills all processes of the resource, as the guardian does when the lease has expired.
void World::tear_down(int n) {
  kill_server(n);
  kill_helper(n);
  node(n).repair.reset();
  node(n).upgrade_pid = 0;
  node(n).is_promoted = node(n).is_stopped = false;
  kill_action(n);
}

void World::lose_power(int n) {
  tear_down(n);
  Node& lost = node(n);
  std::deque<Trx>& relay = lost.server.relay;
  if (plan_.durability == mysql::Durability::lossless)  // crash-safe promises nothing for several power losses
    relay.resize(relay.size() - std::min(relay.size(), std::exchange(lost.server.unflushed, 0)));
  lost.up = false;
  lost.power += 1;
  lost.operator_confirmed.reset();
  lost.members_seen.clear();
  lost.repairs = {};
}

void World::boot(int n) {
  const bool has_snapshot = is_aiming_ && plan_.scenario == Scenario::restored_snapshot;
  if (n < databases_ && storming_ && !has_snapshot && dice_.chance(1, 8)) replace_disk(n);
  node(n).up = true;
  node(n).power += 1;
  say(fmt::format("{}: booted, own {}", node(n).name, to_string(node(n).own)));
}

}  // namespace systole::sim_database
