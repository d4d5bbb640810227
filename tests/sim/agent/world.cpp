// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/agent/world.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "agents/mysql/server/unsafe_settings.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "tests/sim/agent/session.hpp"

namespace systole::sim_database {

AgentWorld::AgentWorld(Plan plan, std::function<void(const std::string&)> trace)
    : World(std::move(plan), std::move(trace)), folder_("/dev/shm/systole-sim-XXXXXX") {
  ensure(::mkdtemp(folder_.data()) != nullptr);
  for (Node& each : nodes_) machines_.emplace_back(each, folder_ + "/" + each.name, plan_.has_myisam);
}

AgentWorld::~AgentWorld() {
  for (Node& each : nodes_) each.action = each.helper = each.repair = nullptr;
  while (!jobs_.empty()) jobs_.extract(jobs_.begin());
  std::filesystem::remove_all(folder_);
}

std::shared_ptr<Process> AgentWorld::make_process(int n, std::string name) {
  return std::make_shared<AgentProcess>(*this, n, std::move(name));
}

AgentProcess& AgentWorld::start_job(int n, const std::string& name, std::function<void()> work) {
  for (const auto& [pid, other] : processes_)
    if (other->node() == n && other->name() == name && other != node(n).action.get() && name != "worker")
      fail(fmt::format("{} runs the job '{}' twice", node(n).name, name), false);
  count("job: " + name);
  const auto process = std::make_shared<AgentProcess>(*this, n, name);
  if (name == "helper") {
    node(n).helper = process;
    node(n).helper_life += 1;
  } else if (name == "repair") {
    node(n).repair = process;
  } else {
    jobs_[process->pid()] = process;
  }
  process->begin(std::move(work), [this, n, ended = process.get()] { kill_process(n, ended); });
  return *process;
}

AgentProcess* AgentWorld::find(pid_t pid) const {
  const auto found = processes_.find(pid);
  return found == processes_.end() ? nullptr : found->second;
}

bool AgentWorld::runs(int n, std::string_view job) const {
  return std::ranges::any_of(processes_,
                             [&](const auto& each) { return each.second->node() == n && each.second->name() == job; });
}

/// The process is destroyed after it has left the map, because it kills its workers then.
void AgentWorld::kill_process(int n, const Process* process) {
  if (!jobs_.extract(static_cast<const AgentProcess*>(process)->pid())) World::kill_process(n, process);
}

void AgentWorld::tear_down(int n) {
  World::tear_down(n);
  const auto is_here = [n](const auto& each) { return each.second->node() == n; };
  while (std::ranges::any_of(jobs_, is_here)) jobs_.extract(std::ranges::find_if(jobs_, is_here));
}

void AgentWorld::lose_power(int n) {
  World::lose_power(n);
  machine(n).lose_power();
}

void AgentWorld::strike() {
  const std::uint64_t kind = dice_.below(100);
  if (kind < 5) return strike_job(victim(databases_));
  if (kind < 7) return change_setting(victim(databases_));
  World::strike();
}

/// Nothing thaws a frozen job.
void AgentWorld::strike_job(int n) {
  std::vector<AgentProcess*> all;
  for (const auto& [pid, job] : jobs_)
    if (job->node() == n) all.push_back(job.get());
  if (all.empty()) return;
  AgentProcess* const job = all.at(dice_.below(all.size()));
  const bool freezes = dice_.chance(1, 2);
  say(fmt::format("{}: {} {}", node(n).name, job->name(), freezes ? "frozen" : "killed"));
  freezes ? job->set_frozen(true) : kill_process(n, job);
}

void AgentWorld::change_setting(int n) {
  if (!node(n).server.alive) return;
  note_statement(n, "SET GLOBAL sync_binlog=0");
  machine(n).server.variables["sync_binlog"] = "0";
}

std::string AgentWorld::why_unsettled() {
  if (std::string why = World::why_unsettled(); !why.empty()) return why;
  for (int n = 0; n < databases_; ++n)
    if (node(n).server.alive && machine(n).server.variables["sync_binlog"] != "1") return "a setting is not restored";
  for (const auto& [pid, job] : jobs_)
    if (job->is_frozen() && job->name() != "worker") return fmt::format("the job '{}' stays frozen", job->name());
  return "";
}

AgentProcess::AgentProcess(AgentWorld& world, int n, std::string name)
    : Process(world, n, std::move(name)), pid_(++world.last_pid_) {
  world.processes_[pid_] = this;
}

AgentProcess::~AgentProcess() {
  world().processes_.erase(pid_);
  const RunningAs dying(this);
  unwind();
}

void AgentProcess::resume() {
  if (now() >= alarm_)
    return world().after({}, [&world = world(), n = n_, pid = pid_] {
      if (const Process* const late = world.find(pid)) world.kill_process(n, late);
    });
  machine().write_changes();
  {
    const RunningAs itself(this);
    Process::resume();
  }
  machine().read_changes();
}

void AgentProcess::set_alarm(Duration span) {
  alarm_ = span == 0s ? never : now() + span;
}

bool AgentProcess::blocks_writers() const {
  return std::ranges::any_of(machine().server.sessions, [](const auto& each) { return each.second->blocks_writers(); });
}

void AgentProcess::open_log(agents::Call& call) const {
  if (world().is_traced_)
    call.log().add([this](Level, std::string_view line, std::string_view) {
      world().say(fmt::format("{}: {}: {}", here().name, name_, line));
    });
}

mysql::Reply AgentProcess::act(const executor::RunAgent& run) {
  const Plan& plan = world().plan_;
  const int parameters = world().parameters_;
  Environment env = machine().environment();
  env.insert(run.environment.begin(), run.environment.end());
  env["OCF_RESKEY_CRM_meta_timeout"] = std::to_string(to_ms(run.timeout));
  env["OCF_RESKEY_additional_parameters"] = fmt::format("--{}={}", parameters_option, parameters);
  if (plan.durability != mysql::durability_in_force(std::nullopt, plan.mode == Mode::pair))
    env["OCF_RESKEY_durability"] = to_string(plan.durability);
  machine().mode = env["SYSTOLE_MODE"];
  if (now() < here().safeguards_unknown_until) env.erase("SYSTOLE_MODE");

  // The parameters are not in the simulated CIB, so crmd does not ask for this itself.
  if (name_ == "monitor" && database().alive && machine().loaded_parameters != parameters) {
    if (mysql::Reply reloaded = run_action(env, "reload-agent"); !reloaded.is_ok()) return reloaded;
    machine().loaded_parameters = parameters;
  }
  return run_action(env, run.action);
}

mysql::Reply AgentProcess::run_action(const Environment& env, const std::string& action) const {
  mysql::MysqlAgent agent;
  agents::Call call(agent.about(), env, action, now());
  open_log(call);
  const OcfCode code = agents::run_call(agent, call);
  return {.code = code, .reason = call.reason()};
}

}  // namespace systole::sim_database
