// SPDX-License-Identifier: GPL-2.0-or-later
// Replaces the code that starts, finds and ends processes: jobs, workers and the server.
#include <fmt/format.h>
#include <unistd.h>

#include <csignal>

#include "agents/kit/resident.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/process.hpp"
#include "agents/mysql/workers/worker.hpp"
#include "common/base/text.hpp"
#include "common/os/capabilities.hpp"
#include "common/os/files.hpp"
#include "tests/sim/agent/session.hpp"

namespace systole {

using sim_database::AgentProcess;
using sim_database::current;

namespace {

/// 0: none is running.
pid_t pid_of_server() {
  constexpr pid_t first = 9'000'000;
  return current->database().alive ? first + static_cast<pid_t>(current->database().life) : 0;
}

void kill_job(pid_t pid) {
  const AgentProcess* const job = current->world().find(pid);
  if (job == current) current->die();
  if (job != nullptr) current->world().kill_process(job->node(), job);
}

}  // namespace

// ---- jobs

Result<void> keep_capabilities(std::span<const int>, bool) {
  return {};
}

std::optional<ProcessId> identify(pid_t pid) {
  return is_alive({pid}) ? std::optional(ProcessId{pid}) : std::nullopt;
}

bool is_alive(const ProcessId& process) {
  return process.pid == pid_of_server() || current->world().find(process.pid) != nullptr;
}

bool is_suspended(const ProcessId& process) {
  const AgentProcess* const found = current->world().find(process.pid);
  return found != nullptr && found->is_frozen();
}

std::string to_text(const ProcessId& process) {
  return std::to_string(process.pid);
}

std::optional<ProcessId> parse_process_id(std::string_view text) {
  return ProcessId{parse_int<pid_t>(text).value()};
}

Result<void> kill_process(const ProcessId& process, int) {
  kill_job(process.pid);
  return {};
}

std::optional<ProcessId> find_background(const std::string& pid_file) {
  const auto text = read_file(pid_file);
  return text ? identify(parse_process_id(*text)->pid) : std::nullopt;
}

Result<void> end_background(const std::string& pid_file) {
  const auto text = read_file(pid_file);
  if (!text) return text.error().code == Errc::not_found ? Result<void>() : text.error();
  kill_job(parse_process_id(*text)->pid);
  ::unlink(pid_file.c_str());
  return {};
}

bool agents::has_other_manager(const Call&, const std::string&) {
  return false;
}

bool agents::may_be_running(const std::string& pid_file) {
  const auto text = read_file(pid_file);
  return text ? is_alive(*parse_process_id(*text)) : text.error().code != Errc::not_found;
}

Result<ProcessId> agents::launch_resident(const Call& starter, const std::string& task, const std::string& pid_file,
                                          const std::function<int(Call&)>& work) {
  if (current->world().has_bad_luck(100)) return Error{Errc::io, "cannot fork"};
  Environment env = starter.environment();
  std::erase_if(env, [](const auto& each) {
    return each.first == "SYSTOLE_MODE" || each.first.starts_with("OCF_RESKEY_CRM_meta_notify_");
  });
  const AgentProcess& job =
      current->world().start_job(current->node(), task, [&about = starter.about(), env, task, work] {
        Call own = Call::without_end(about, env, task);
        current->open_log(own);
        work(own);
      });
  const sim_database::RunningAs simulator(nullptr);  // the real child waits for its pid file
  ensure(write_file(pid_file, to_text(ProcessId{job.pid()})).has_value());
  return ProcessId{job.pid()};
}

// ---- workers

pid_t fork_as(const std::optional<ProcessUser>&, const std::vector<int>&) {
  return -1;
}

std::optional<ProcessUser> mysql::unprivileged_user(const Settings&) {
  return std::nullopt;
}

void Worker::run(const std::function<std::string()>& work) {
  end();
  answers_once_ = true;
  ask("", [work](const std::string&) { return work(); });
}

void Worker::ask(const std::string& question, const Work& work) {
  if (child_ == 0) launch(work);
  if (AgentProcess* const child = current->world().find(child_)) child->question = question;
  deadline_ = timeout_ ? current->now() + *timeout_ : never;
}

void Worker::launch(const Work& work, std::vector<int>) {
  const auto serve = [work] {
    for (;; current->sleep(50ms))
      if (const auto question = std::exchange(current->question, std::nullopt)) current->answer = work(*question);
  };
  child_ = current->world().start_job(current->node(), "worker", serve).pid();
}

std::optional<Result<std::string>> Worker::answer() {
  if (!deadline_) return std::nullopt;
  AgentProcess* const child = current->world().find(child_);
  const auto text = child == nullptr ? std::nullopt : std::exchange(child->answer, std::nullopt);
  if (!text && child != nullptr && !child->is_frozen() && current->now() < *deadline_) return std::nullopt;
  deadline_.reset();
  if (!text || answers_once_) end();
  return text ? Result<std::string>(*text) : Error{Errc::io, "its process has failed"};
}

void Worker::end() {
  kill_job(std::exchange(child_, 0));
  answers_once_ = false;
  deadline_.reset();
}

namespace mysql {

// ---- the server

Result<ServerProcess> ServerProcess::find(const ServerPlace&) {
  if (current->world().has_bad_luck(1000)) return Error{Errc::io, "cannot read /proc"};
  if (!current->database().alive) return Error{Errc::not_found, "the database server is not running"};
  return ServerProcess(pid_of_server(), {});
}

Result<ServerProcess> ServerProcess::spawn(const std::vector<std::string>& argv, const Fd&, const ServerContext&) {
  sim_database::AgentWorld& world = current->world();
  sim_database::Machine& machine = current->machine();
  sim_database::Server& server = current->database();
  if (server.alive) world.fail(current->here().name + " starts a second server", false);
  if (machine.open_database()) world.count("new copy");

  // No reader can tell that the last transaction of a file is missing.
  if (server.relay.size() < 2) server.relay_damaged = false;
  const sim_database::Receiver stored{.source = server.receiver.source, .password = server.receiver.password};
  if (!world.launch(current->node(), has(argv, "--init-rpl-role=SLAVE"))) return ServerProcess(1, {});
  server.receiver = stored;
  server.read_only = is_switched_on(argv, "read-only");
  server.slave_enabled = is_switched_on(argv, "rpl-semi-sync-slave-enabled");
  server.set_flushing(is_switched_on(argv, "sync-relay-log"));
  server.parameters = parse_int<int>(option_value(argv, sim_database::parameters_option).value()).value();
  machine.server = {.variables = sim_database::variables_of(argv, machine.datadir()),
                    .sessions = {},
                    .answers_from = current->now() + (world.has_bad_luck(30) ? 35s : world.ms(20, 300))};
  if (const auto file = option_value(argv, "init-file"))
    sim_database::Session(current->node(), "root").run_init_file(*file);
  return ServerProcess(pid_of_server(), {});
}

bool ServerProcess::ended_by(Deadline deadline, int) const {
  while (pid_ == pid_of_server() && pause_for(100ms, deadline.at())) continue;
  return pid_ != pid_of_server();
}

bool ServerProcess::was_killed() const {
  return pid_ != 1;
}

Result<void> ServerProcess::signal(int number) const {
  if (pid_ != pid_of_server()) return {};
  if (number == SIGKILL) current->world().kill_server(current->node());
  if (number == SIGCONT) current->database().frozen = false;
  if (number == SIGTERM) current->world().end_server(current->node());
  return {};
}

Result<void> ServerProcess::end_wrapper() const {
  return {};
}

std::string ServerProcess::halted() const {
  return {};
}

bool ServerProcess::works_before(Deadline deadline) const {
  const sim_database::Server& server = current->database();
  while (!ended_by(deadline.within(50ms)) && !deadline.over())
    if (!server.frozen && (server.applying || current->now() < current->machine().server.answers_from)) return true;
  return false;
}

Result<bool> ServerProcess::has_options_of_agent() const {
  return true;
}

Result<std::string> ServerProcess::unit_summary() const {
  return std::string{};
}

bool ServerProcess::runs_replaced_program() const {
  return current->database().version != current->here().installed;
}

}  // namespace mysql
}  // namespace systole
