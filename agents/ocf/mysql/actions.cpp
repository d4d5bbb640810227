// SPDX-License-Identifier: GPL-2.0-or-later
// The actions start, stop, promote, demote and notify. For a promotable database they run the controller's operations
// (agents/mysql/protocol). A single server has no role, and is only started and ended.

#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/helper/instance.hpp"
#include "agents/mysql/helper/long_start.hpp"
#include "agents/mysql/helper/watches.hpp"
#include "agents/mysql/lifecycle/apply_variables.hpp"
#include "agents/mysql/lifecycle/upgrade.hpp"
#include "agents/mysql/protocol/lock.hpp"
#include "agents/mysql/server/lost_tables.hpp"
#include "agents/mysql/server/unsafe_settings.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "agents/mysql/workers/disk_check.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {

using agents::Call;

namespace {

constexpr Duration promotion_grace = 200ms;

OcfCode answer(Call& call, const Reply& reply) {
  return reply.is_ok() ? reply.code : call.explain(reply.code, reply.reason);
}

/// Without the agent's login, such a server can still serve its clients.
Reply start_single(LocalInstance& local) {
  const Time deadline = local.call.deadline();
  const auto lock =
      seize_lock(local.ports(), InstanceState::starting, local.ports().within(local.settings.sql_timeout, deadline));
  if (!lock) return failure(lock.error().what);
  const auto runs = local.server.is_running();
  if (!runs) return failure(runs.error().what);
  Result<void> started;
  if (!*runs) {
    if (Reply prepared = local.server.prepare(*lock, {}, deadline); !prepared.is_ok()) return prepared;
    const Launch launch{.acknowledges = true, .flushes = local.settings.sync_relay_log};
    started = local.server.launch(*lock, launch, deadline);
  }
  const auto server = started ? local.server.connection(deadline) : started.error();
  if (server) {
    const auto writable = (*server)->run(Phrase::set_writable, Deadline(deadline));
    return writable ? Reply{} : failure(writable.error().what);
  }
  if (server.error().code != Errc::permission) return failure(server.error().what);
  local.call.log().warning("the server is running, but refuses the agent's login: {}", server.error().what);
  return {};
}

/// Publishes whether clients may read here, and warns of what the agent cannot fix.
void after_start(LocalInstance& local, Deadline deadline) {
  std::optional<LocalServer> server;
  Facts facts{gather(local.settings, deadline, &server)};
  facts.why_incomplete = IncompleteMark(local.settings).note("");
  local.cluster.publish_readable(judge(facts, {.max_slave_lag_s = local.settings.max_slave_lag_s}).readable, true);
  local.cluster.publish_options();
  if (server) warn_of_dangers(*server, local.settings, local.call, deadline);
}

Reply attempt_start(LocalInstance& local, const Request& request) {
  const Reply reply = operations::start(local.ports(), request);
  if (reply.is_ok() && !reply.continues) after_start(local, Deadline(request.deadline));
  return reply;
}

Reply continue_start(LocalInstance& local, std::optional<Version> old_tables) {
  return LongStart(local.call).launch(local, [old_tables](LocalInstance& later, const Request& request) {
    later.server.old_tables() = old_tables;
    return attempt_start(later, request);
  });
}

/// The server does not flush MyISAM tables when it shuts down, and the next start takes them for intact. A killed
/// one leaves its pid file. If the disk hangs, even a listing can block, and a failover would wait for it.
void flush_unrecovered_tables(Call& call, const Settings& settings) {
  if (const auto was_killed = path_exists(settings.pid); was_killed && *was_killed) return;
  if (const auto user = Owner(settings).user())
    if (const auto answers = check_disk_answers(settings.datadir, *user, call.deadline()); !answers)
      return call.log().warning("tables outside InnoDB are not flushed: {}", answers.error().what);
  if (const auto tables = unrecovered_tables(settings); tables && tables->empty()) return;
  if (const auto flushed = flush_file_system(settings.datadir); !flushed)
    call.log().warning("{}", flushed.error().what);
}

Result<std::string> ask_log_name(LocalInstance& local, Time deadline) {
  const Time soon = local.ports().within(local.settings.sql_timeout, deadline);
  const auto server = local.server.sampler().force_entry(local.call.log(), Deadline(soon));
  const auto log = server ? (*server)->ask("SELECT @@global.log_bin_basename", Deadline(soon)) : server.error();
  return log ? Result<std::string>(log->value()) : Error(log.error());
}

}  // namespace

MysqlAgent::MysqlAgent() : program_{.routine_monitor = routine_monitor} {}

OcfCode MysqlAgent::start(Call& call) {
  Settings settings = settings_of(call);
  if (settings.binary_was_wrapper)
    call.log().warning(
        "the parameter binary names mysqld_safe, which would restart a failed server without the cluster: starting {} "
        "instead",
        settings.binary);
  LocalInstance local(call, settings, program_);
  if (!settings.promotable) return answer(call, start_single(local));
  for (const std::string& overruled : overruled_options(program_.options, settings.product))
    call.log().warning("{}", overruled);
  const LongStart start(call);
  if (start.runs()) return OcfCode::ok;
  if (const auto ended = start.end(); !ended) call.log().warning("{}", ended.error().what);
  if (LocalPasswordPort port(local, settings); call.params().given("credentials"))
    catch_up_with_password(local.ports(), port, call.deadline());
  const Reply reply = attempt_start(local, local.request());
  disk_hung_ = local.server.has_disk_hung();
  return answer(call, reply.continues ? continue_start(local, local.server.old_tables()) : reply);
}

OcfCode MysqlAgent::stop(Call& call) {
  const Settings settings = settings_of(call);
  LocalInstance local(call, settings, program_);
  // When a deleted resource is stopped, the manager may not say that it was promotable.
  if (const auto own = local.cluster.own_copy(); !settings.promotable && own && !own->exists()) {
    const auto lock = seize_lock(local.ports(), InstanceState::stopping, local.ports().within(1s, call.deadline()));
    if (!lock) call.log().warning("stopping the server without the lock: {}", lock.error().what);
    const auto ended = local.server.shut_down(false, call.deadline());
    return ended ? OcfCode::ok : call.explain(OcfCode::error, ended.error().what);
  }
  const Reply reply = operations::stop(local.ports(), local.request());
  if (reply.is_ok()) flush_unrecovered_tables(call, settings);
  return answer(call, reply);
}

OcfCode MysqlAgent::promote(Call& call) {
  const Settings settings = settings_of(call);
  const auto process = find_server(settings, program_);
  if (!process) return without_server(call, process);
  LocalInstance local(call, settings, program_);
  const auto is_own = process->has_options_of_agent();
  if (!is_own) return call.explain(OcfCode::error, is_own.error().what);
  const Instance& instance = local.ports();
  Request request = local.request();
  request.needs_restart = !*is_own && !local.cluster.was_promoted(*process);
  const LongStart start(call);
  for (const Time end = instance.within(instance.left_until(request.deadline) / 2); start.runs();)
    if (!pause_for(20ms, end))
      return answer(call, operations::postpone_promotion(instance, "the server is still starting", request.deadline));
  if (start.is_unfinished()) return call.explain(OcfCode::error, "the start has failed");
  const auto log = ask_log_name(local, request.deadline);
  if (!log) return call.explain(OcfCode::error, log.error().what);
  if (const auto answers = check_disk_answers(settings.datadir, unprivileged_user(settings), request.deadline, *log);
      !answers)
    return answer(call, operations::postpone_promotion(instance, answers.error().what, request.deadline));
  const Time soon = instance.within(settings.sql_timeout, request.deadline);
  if (const auto taken = local.server.take_precedence("the promotion", promotion_grace, soon); !taken)
    return call.explain(OcfCode::error, taken.error().what);
  const Reply reply = operations::promote(instance, request);
  local.server.give_up_precedence();
  return answer(call, reply);
}

OcfCode MysqlAgent::demote(Call& call) {
  const Settings settings = settings_of(call);
  LocalInstance local(call, settings, program_);
  if (LongStart(call).runs()) return OcfCode::ok;
  if (const auto process = find_server(settings, program_); !process) {
    if (is_absent(process)) {
      operations::step_aside(local.ports(), call.deadline());  // no monitor runs while the clients are drained
      operations::withdraw_score(local.ports(), call.deadline());
      local.cluster.withdraw();
    }
    return without_server(call, process);
  }
  // A server whose disk hangs can neither be made read-only nor be shut down. The replica takes over as after a crash.
  if (const auto helper = state_file(call).helper(); helper && helper->disk_hangs) {
    operations::step_aside(local.ports(), call.deadline());
    const auto killed = local.server.kill();
    return call.fail(OcfCode::error, "its disk hangs: {}", killed ? "killed the server" : killed.error().what);
  }
  // Do not wait long for a server that hangs: the following stop ends it, and meanwhile the clients wait.
  auto server = local.server.connection(local.ports().within(settings.ack_timeout, call.deadline()));
  if (!server && server.error().code == sql::no_free_connection)
    server = local.server.sampler().force_entry(call.log(), Deadline(call.deadline()).within(settings.sql_timeout));
  if (!server && server.error().code == Errc::timeout) operations::step_aside(local.ports(), call.deadline());
  if (!server) return call.explain(OcfCode::error, server.error().what);
  return answer(call, operations::demote(local.ports(), local.request()));
}

/// The cluster ignores a failure of this action, so it is logged, and the next monitor makes the same request.
OcfCode MysqlAgent::notify(Call& call) {
  const Settings settings = settings_of(call);
  if (call.meta().notify_operation() != "promote" || is_absent(find_server(settings, program_))) return OcfCode::ok;
  if (LongStart(call).is_unfinished()) return OcfCode::ok;
  LocalInstance local(call, settings, program_);
  if (call.meta().notify_type() == "pre") {
    Request request = local.request();
    request.deadline = local.ports().within(2 * settings.sql_timeout, request.deadline);
    operations::prepare_promotion(local.ports(), request);
  } else if (const auto promoted = call.meta().notify_nodes("promote");
             !promoted.empty() && !has(promoted, local.cluster.self())) {
    request_reconnect(local.ports());  // the cluster starts the clients' address only after this action
  }
  return OcfCode::ok;
}

/// Only the jobs keep parameters. If the server needs a restart, the primary's helper requests it; for a single server,
/// the next monitor fails. This action must not fail for that, because Pacemaker would count it as a failed start.
OcfCode MysqlAgent::reload(Call& call) {
  const Settings settings = settings_of(call);
  if (const auto process = find_server(settings, program_); !process) return without_server(call, process);
  LocalInstance local(call, settings, program_);
  if (const auto applied = apply_variables(call, settings, local.cluster, local.server.sampler()); !applied)
    call.log().notice("the server needs a restart for its new variables: {}", applied.error().what);
  local.server.sampler().disconnect();  // the next helper may need that connection
  if (!settings.promotable) return OcfCode::ok;
  const auto start = local.jobs.status(Job::start);
  if (!start) return call.explain(OcfCode::error, start.error().what);
  if (start->kind == JobStatus::Kind::runs) {  // it would pass the old parameters on to the helper
    const auto old_tables = outdated_system_tables(settings, call.log(), Deadline(call.deadline()).within(5s));
    return answer(call, old_tables ? continue_start(local, *old_tables) : failure(old_tables.error().what));
  }
  if (start->kind != JobStatus::Kind::none) return OcfCode::ok;  // the monitor reports its failure
  if (const auto ended = enter_state(local.ports(), InstanceState::reloading); !ended)
    return call.explain(OcfCode::error, ended.error().what);
  // Writers wait for a reconnect. If one of them changes an account, MySQL admits neither the replica nor a new helper.
  if (state_file(call).read_or_empty().last_known.login != settings.replication_login())
    request_reconnect(local.ports());
  local.ports().host.start_helper();
  return OcfCode::ok;
}

OcfCode MysqlAgent::upgrade(Call& call) {
  const Settings settings = settings_of(call);
  if (const auto process = find_server(settings, program_); !process) return without_server(call, process);
  const auto upgraded = upgrade_all_tables(call, settings, Deadline(call.deadline()));
  return upgraded ? OcfCode::ok : call.explain(OcfCode::error, upgraded.error().what);
}

}  // namespace systole::mysql
