// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/database/cluster.hpp"

#include <fmt/format.h>

#include <memory>

#include "common/base/text.hpp"
#include "tests/sim/database/world.hpp"

namespace systole::sim_database {
namespace {

sim::Plan plan_of_cluster(const Plan& plan) {
  sim::Plan cluster{.seed = plan.seed,
                    .nodes = static_cast<std::size_t>(plan.voters()),
                    .mode = plan.mode == Mode::majority ? membership::Mode::majority : membership::Mode::none,
                    .keepalive = plan.deadtime / 5,
                    .deadtime = plan.deadtime,
                    .initdead = plan.deadtime + 2s,
                    .lease = plan.deadtime * 98 / 100 - sim::guard - sim::teardown,
                    .witness = plan.nodes < plan.voters() ? std::optional(NodeId{3}) : std::nullopt,
                    .fencing = plan.mode == Mode::fencing || plan.watchdog_fencing,
                    .watchdog_fencing = plan.watchdog_fencing,
                    .devices_may_lie = false,
                    .wait_for_all = plan.mode == Mode::pair && plan.waits_for_all,
                    .resources = {{resource, true, true}}};
  if (plan.watchdog_fencing) {
    cluster.watchdog = sim::WatchdogKind::hardware;
    cluster.takeover_delay = cluster.watchdog_timeout = 1s;
    cluster.lease -= 20ms;
  }
  return cluster;
}

/// The resource is that of `systole mysql create`, with shorter timeouts.
sim::Factory daemon_for(const Plan& plan) {
  const std::string configuration = fmt::format(
      R"(<resources><clone id="{0}-clone"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/>)"
      R"(<nvpair id="m2" name="notify" value="true"/><nvpair id="m3" name="clone-max" value="{1}"/>)"
      R"(<nvpair id="m4" name="resource-stickiness" value="100"/>)"
      R"(<nvpair id="m5" name="migration-threshold" value="5"/><nvpair id="m6" name="failure-timeout" value="{2}s"/>)"
      R"(</meta_attributes><primitive id="{0}" class="ocf" provider="systole" type="mysql"><operations>)"
      R"(<op id="o0" name="promote" interval="0" on-fail="{3}"/>)"
      R"(<op id="o1" name="monitor" interval="1s" role="Promoted"/>)"
      R"(<op id="o2" name="monitor" interval="2s" role="Unpromoted"/></operations></primitive></clone></resources>)"
      R"(<constraints/><op_defaults><meta_attributes id="d"><nvpair id="d1" name="timeout" value="30s"/>)"
      R"(</meta_attributes></op_defaults>)",
      resource, plan.nodes, to_ms(plan.failure_timeout) / 1000, plan.restarts ? "restart" : "demote");
  return sim::core_machine(configuration, plan.watchdog_fencing        ? sim::Fencing::watchdogs
                                          : plan.mode == Mode::fencing ? sim::Fencing::devices
                                                                       : sim::Fencing::none);
}

mysql::Record record_in(const std::string& document) {
  static const std::string before = fmt::format("name=\"{}\" value=\"", resource);
  // The invariants ask for the same record many times in a row.
  static std::pair<std::string, mysql::Record> last;
  if (std::string text = between(document, before, "\"").value_or(""); text != last.first)
    last = {text, mysql::parse_record(text).value()};
  return last.second;
}

}  // namespace

Cluster::Cluster(sim_database::World& databases, const Plan& plan, std::function<void(const std::string&)> trace)
    : World(plan_of_cluster(plan), daemon_for(plan), std::move(trace)),
      databases_(databases),
      off_until_(nodes_.size()) {
  for (Node& each : nodes_) {
    each.store_time = some(50us, 8ms);
    at(now_ + some({}, 2s), [this, &each] { start(each); });
  }
}

// ---- what the daemon's shell would do

void Cluster::start(Node& here) {
  if (here.clock == Time{}) {  // the machine is off
    if (const Time until = off_until_.at(here.id.value - 1); now_ < until)
      return at(until, [this, &here] { start(here); });
    databases_.boot(index_of(here));
  }
  World::start(here);
}

void Cluster::crash(Node& here, bool is_power_off) {
  if (!is_power_off && here.frozen != Frozen::no) return;
  if (const auto reboot = reboots_.extract(index_of(here))) {
    keep_off(reboot.key(), reboot.mapped());
    is_power_off = true;
  }
  World::crash(here, is_power_off);
  const int n = index_of(here);
  databases_.node(n).action.reset();
  if (is_power_off) databases_.lose_power(n);
  std::erase_if(clients_, [&](const auto& client) {
    const auto& [asked, answer] = client.second;
    if (asked == n) answer(Error{Errc::not_connected, "the daemon has closed the connection"});
    return asked == n;
  });
}

void Cluster::run_agent(Node& here, const executor::RunAgent& run) {
  if (run.resource.empty() && run.action != "status" && on_fencing) return on_fencing(run.call);
  if (run.resource.empty()) return call_device(here, run);
  if (run.standard != "stonith") return databases_.run_agent(index_of(here), run);
  const bool is_probe = run.action == "monitor" && !run.environment.contains("OCF_RESKEY_CRM_meta_interval");
  at(now_ + 1ms,
     [this, &here, call = run.call, code = is_probe ? OcfCode::not_running : OcfCode::ok, life = here.life] {
       if (here.life == life) feed(here, sim::AgentDone{call, {static_cast<int>(code), cib::OpStatus::done, ""}});
     });
}

void Cluster::kill_agent(Node& here, std::uint64_t call) {
  on_machine(index_of(here), some({}, 2ms), [this, &here, call, life = here.life] {
    if (here.life == life && databases_.node(index_of(here)).call == call) databases_.kill_action(index_of(here));
  });
}

void Cluster::begin_watch(Node& here, const executor::RunAgent& run) {
  here.shell.watches[run.call] = resource;
  if (run.standard == "stonith") return end_watch(here, run.call, false);
  if (!databases_.node(index_of(here)).server.alive) end_watch(here, run.call, true);
}

void Cluster::end_watches(int n) {
  for (const auto& [call, watched] : node(n).shell.watches) end_watch(node(n), call, true);
}

bool Cluster::end_by_force(Node& here, const std::string&) {
  databases_.tear_down(index_of(here));
  return true;
}

void Cluster::on_machine(int n, Duration span, std::function<void()> what) {
  at(now_ + span, [this, n, what = std::move(what)]() mutable { process_of(node(n), std::move(what)); });
}

void Cluster::ask(int n, wire::ipc::Request request, Answer answer) {
  if (!node(n).machine) return answer ? answer(Error{Errc::not_connected, "no daemon listens"}) : void();
  const std::uint64_t client = answer ? ++last_client_ : 0;
  if (answer) clients_[client] = {n, std::move(answer)};
  feed(node(n), sim::ToolAsks{std::move(request), client});
}

void Cluster::answer_tool(sim::ToolAnswer& answer) {
  if (const auto client = clients_.extract(answer.client)) client.mapped().second(std::move(answer.reply));
}

void Cluster::serve_machine(Node& here, const sim::ServeMachine& wanted) {
  on_machine(index_of(here), 1ms, [this, &here, wanted, life = here.life] {
    if (here.life != life) return;
    const wire::ipc::Reply reply = on_machine_asked(index_of(here), wanted.reboot);
    feed(here, sim::SettingsApplied{wanted.asker, wanted.client, reply.exit_code, reply.text});
  });
}

/// Other services may stop first.
void Cluster::reboot(int n, Duration span) {
  reboots_[n] = span;
  at(now_ + some({}, dice_.chance(1, 4) ? 20s : 1s), [this, n] {
    if (is_rebooting(n)) shut_down(n);
  });
}

// ---- what is seen from outside

mysql::Record Cluster::record(int n) const {
  const Node& here = node(n);
  return here.machine ? record_in(here.machine->sync().head().document) : stored_record(n);
}

mysql::Record Cluster::stored_record(int n) const {
  return record_in(node(n).disk.document.document);
}

int Cluster::leader() const {
  for (const Node& each : nodes_)
    if (each.machine && each.machine->membership().leads()) return index_of(each);
  return -1;
}

std::map<std::string, std::string> Cluster::attribute(int n, const std::string& name) {
  if (!node(n).machine || node(n).paused) return {};
  // After a verdict the daemon no longer answers, so the callback may outlive this call.
  const auto values = std::make_shared<std::map<std::string, std::string>>();
  ask(n, wire::ipc::QueryAttribute{name, "", true}, [values](const Result<wire::ipc::Reply>& reply) {
    if (!reply) return;
    for (const wire::ipc::AttributeValue& each : reply->attributes) (*values)[each.node] = each.value;
  });
  return std::move(*values);
}

bool Cluster::is_member(int viewer, int other) const {
  return node(viewer).machine && node(viewer).machine->membership().up().contains(node(other).id);
}

bool Cluster::is_available(int n) {
  const Node& here = node(n);
  if (!here.machine || !here.machine->membership().leader()) return false;
  const Node& leader = nodes_.at(here.machine->membership().leader().value - 1);
  const auto works = [&](const Node& one, const Node& other) {
    const sim::Quality& way = network_.quality({one.id, other.id, 0});
    return one.machine && !one.paused && one.store_time < 10ms && one.full_until <= now_ && !way.cut &&
           way.lost_permille == 0 && way.delay < 1ms;
  };
  return works(here, leader) && works(leader, here) && leader.machine->membership().leads();
}

bool Cluster::is_at_rest() const {
  // A test of a disk that was begun in the storm may still hang, and the status says so.
  return at_rest() && reexecs_ == 0 && std::ranges::all_of(nodes_, [&](const Node& each) {
           return now_ > each.started + 2 * plan_.lost_after() && each.stores.empty();
         });
}

bool Cluster::has_constraint(std::string_view id) const {
  return std::ranges::any_of(
      nodes_, [&](const Node& each) { return each.disk.document.document.find(id) != std::string::npos; });
}

void Cluster::note_stored(int n, const mysql::Record& record) {
  if (!is_newer(record, stored_) || !node(n).machine) return;
  stored_ = record;
  stored_in_ = node(n).machine->membership().term();
}

/// Except in mode pair, a change of the record that was acknowledged is never lost.
void Cluster::check_leaders() {
  if (plan_.mode != membership::Mode::majority && !plan_.fencing) return;
  for (const Node& each : nodes_) {
    if (!each.machine || !each.machine->membership().leads() || !each.machine->sync().ready()) continue;
    if (each.machine->membership().term() >= stored_in_ && is_newer(stored_, record(index_of(each))))
      judge_.broken(
          fmt::format("node{} leads without the record {}, which was acknowledged", each.id.value, to_string(stored_)));
  }
}

// ---- faults

void Cluster::power_off(int n, Duration span) {
  crash(node(n), true);
  at(now_ + span, [this, n] { start(node(n)); });
}

bool Cluster::lose_store(int n) {
  const Stamp before = node(n).disk.document.stamp;
  lose_disk(node(n));
  return before != Stamp{} && node(n).disk.document.stamp == Stamp{};
}

void Cluster::restart_daemon(int n, Duration after) {
  if (!node(n).machine) return;
  count("daemon restarted");
  crash(node(n), false);
  at(now_ + after, [this, n] { start(node(n)); });
}

void Cluster::disturb_daemon(int n) {
  switch (dice_.below(6)) {
    case 0:
      return pause(node(n), some(1ms, plan_.deadtime * 3));
    case 1:
      return slow_disk(node(n));
    case 2:
      node(n).full_until = now_ + some(100ms, 6s);
      return;
    case 3:
      return kill_guardian(node(n));
    case 4:
      ++reexecs_;
      return ask(n, wire::ipc::Reexec{}, [this](const auto&) { --reexecs_; });
    default:
      return restart_daemon(n, some(300ms, plan_.deadtime * 4));
  }
}

bool Cluster::freeze_machine(int n, Duration span) {
  if (!node(n).machine || node(n).paused) return false;
  freeze(node(n), span, Frozen::machine);
  return true;
}

void Cluster::disturb_network() {
  if (dice_.chance(1, 2)) return bad_weather();
  one_late_way();
}

}  // namespace systole::sim_database
