// SPDX-License-Identifier: GPL-2.0-or-later
// The monitor action makes one connection, runs two statements, and lets monitor_instance() decide. It runs a
// program only if there is something new to tell the cluster.
#include "agents/mysql/policy/monitor.hpp"
#include <fmt/format.h>
#include "agents/kit/manager.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/helper/helper.hpp"
#include "agents/mysql/helper/instance.hpp"
#include "agents/mysql/helper/long_start.hpp"
#include "agents/mysql/lifecycle/cluster.hpp"
#include "agents/mysql/lifecycle/server_tls.hpp"
#include "agents/mysql/protocol/exit_reasons.hpp"
#include "agents/mysql/protocol/lock.hpp"
#include "agents/mysql/server/events.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/replication.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "common/os/cgroup.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

using agents::Call;

namespace {

Limits limits_of(const Call& call, const Settings& settings) {
  return {.max_slave_lag_s = settings.max_slave_lag_s,
          .evict_outdated = settings.evict_outdated,
          .may_restart = !call.is_probe(),
          .may_repair = !call.is_probe()};
}

/// Finds the primary of a read-only server. The cluster is asked only if the record on this node names another one than
/// the server was told to follow, or if replication cannot connect: the primary's node may have a new address.
void find_primary(Facts& facts, LocalInstance& local) {
  if (!facts.is_read_only()) return;
  Cluster& cluster = local.cluster;
  facts.primary_port = local.settings.peer_port();
  const bool connects = facts.replication && facts.replication->io == IoThread::connecting;
  // The receiver reads a new certificate by itself when it reconnects.
  if (connects) [[maybe_unused]]
    const auto learned = cluster.learn_tls(facts.replication->host);
  if (const auto own = cluster.own_copy();
      !connects && own && own->exists() && own->primary == cluster.last_known().primary) {
    facts.primary_host = cluster.last_known().primary_host;
    return;
  }
  const Instance& instance = local.ports();
  const std::string primary =
      operations::primary_to_follow(instance, instance.within(tool_timeout, local.call.deadline()));
  if (primary.empty()) return;
  const auto host = cluster.address_of(primary);
  if (!host) return local.call.log().warning("{}", host.error().what);
  facts.primary_host = *host;
  cluster.note_primary(primary, facts.primary_host);
}

/// crmd's guardian can only end a server that is in the cgroup of its resource. One that another cluster manager has
/// started is not. A probe leaves mysqld_safe alone, because it also finds servers that the cluster does not manage.
void take_from_other_manager(Call& call, const ServerProcess& process) {
  if (const auto ended = call.is_probe() ? Result<void>() : process.end_wrapper(); !ended)
    call.log().warning("mysqld_safe may restart this server without the cluster: {}", ended.error().what);
  if (!call.is_probe() || !agents::crmd_called(call.environment())) return;
  if (const auto moved = bring_into_own_cgroup(process.pid()); !moved)
    call.log().warning("the guardian cannot end this server if the node loses its lease: {}", moved.error().what);
}

/// Restarts the resident helper if it was killed or is outdated, and repeats its last error, because operators rarely
/// read old log lines.
void handle_helper(LocalInstance& local) {
  Call& call = local.call;
  const bool is_alive = local.jobs.may_be_alive(Job::helper);
  const bool moved = is_alive && local.jobs.has_other_manager(Job::helper);
  if (call.is_probe() && !moved) return;
  if (const auto read = state_file(call).read(); !read && is_alive)
    return call.log().warning("the state of the resident helper is unknown: {}", read.error().what);
  const auto state = state_file(call).helper();
  if (state && (state->version != helper_version || moved)) {
    call.log().notice("the resident helper belongs to {}: restarting it",
                      moved ? "another cluster manager" : "another version");
    local.ports().warn_unless(enter_state(local.ports(), InstanceState::reloading), "its jobs");
    return local.ports().host.start_helper();
  }
  if (state && !state->complaint.empty()) return call.log().error("since {}: {}", state->since, state->complaint);
  if (state) return;
  call.log().warning("the resident helper was not running: restarted it");
  local.ports().warn_unless(note_doubt(local.ports()), "what clients have written meanwhile may stay unnoticed");
  const auto launched = launch_helper(local);
  if (!launched) call.log().error("the resident helper: {}", launched.error().what);
  agents::report_event(call,
                       "its helper process had stopped, and " +
                           (launched ? "was restarted" : "cannot be restarted: " + launched.error().what),
                       true);
}

OcfCode deep_check(LocalServer& server, const Settings& settings, Call& call, Deadline deadline, OcfCode otherwise) {
  const auto read = server.ask(fmt::format("SELECT 1 FROM {} LIMIT 1", settings.test_table), deadline);
  if (read) return otherwise;
  return call.fail(otherwise == OcfCode::promoted ? OcfCode::failed_promoted : OcfCode::error, "reading {}: {}",
                   settings.test_table, read.error().what);
}

/// The advice comes last in a message, because a manager shows only the beginning.
std::string how_to_let_in(const Call& call) {
  const bool named = call.params().given("credentials");
  return fmt::format("Give the agent an account: user and password in the section [systole-control] of {}",
                     named ? call.params().text("credentials") : "a file that the parameter credentials names");
}

/// A replica's machine without the accounts is new: the server there has another database than the cluster's.
std::optional<OcfCode> not_joined_yet(Call& call, const Settings& settings, OcfCode role) {
  const bool replica = role == OcfCode::ok && call.meta().is_promotable() && !call.is_probe();
  if (!replica || !settings.awaits_join) return std::nullopt;
  return call.fail(OcfCode::degraded, "{}: run 'systole mysql join {} --yes' here", not_joined, call.meta().resource());
}

/// A server that turns the agent away is alive. Its role is the one that it had at the last successful login. If all
/// its connections are in use, a restart or a failover would not help: the same clients would fill the next server.
OcfCode without_login(Call& call, const Settings& settings, bool was_promoted, const Error& why) {
  const OcfCode role = settings.promotable && was_promoted ? OcfCode::promoted : OcfCode::ok;
  if (call.is_probe()) return role;
  const OcfCode code = role == OcfCode::promoted ? OcfCode::degraded_promoted : OcfCode::degraded;
  if (why.code == sql::no_free_connection)
    return call.fail(code,
                     "all connections of the server are in use ({}), so it can neither be monitored nor promoted. See "
                     "who has them, or raise max_connections",
                     why.what);
  if (const auto reported = not_joined_yet(call, settings, role)) return *reported;
  return call.fail(code, "login refused: {}. The server is running, but can neither be monitored nor promoted. {}",
                   why.what, how_to_let_in(call));
}

/// Closes a replica that was opened for writers, and reads the facts again. This is the only change of the server's
/// role that a monitor makes, because there may be no helper yet. If the replica cannot be closed, it is reported as
/// promoted, and the cluster manager demotes it.
void handle_opened(LocalInstance& local, const ServerProcess& process, std::optional<LocalServer>& server, Facts& facts,
                   Deadline deadline) {
  if (!server || !facts.is_writable() || local.cluster.was_promoted(process)) return;
  const auto closed = close_opened_replica(*server, local.settings, deadline.within(local.settings.sql_timeout));
  if (!closed) local.call.log().warning("a writable replica cannot be made read-only: {}", closed.error().what);
  if (!closed || !*closed) return;
  local.call.log().warning("{}", opened_replica_closed);
  local.ports().warn_unless(note_doubt(local.ports()), "what clients have written may stay unnoticed");
  request_repair(local.ports());
  facts = {gather(local.settings, deadline, &server)};
}

void end_events(LocalServer& server, Deadline deadline, Log& log) {
  const auto off = stop_events(server, deadline);
  log.warning("the event scheduler was running on a replica, where its events may write: {}",
              off ? std::string("turned off") : off.error().what);
}

/// MariaDB's documentation turns events on with SET GLOBAL, which is not replicated. The cluster stores the last
/// setting of a primary, so that events do not stop silently after a failover.
Result<void> handle_events(LocalServer& server, Cluster& cluster, bool run, bool configured, Deadline deadline,
                           Log& log) {
  std::string known = cluster.last_known().events;
  if (known == (run ? "on" : "off")) return {};
  if (!run && known.empty()) {  // this server was just promoted
    const auto kept = cluster.kept_events(configured);
    if (!kept) return kept.error();
    if (*kept) start_events(server, deadline, log);
    known = *kept ? "on" : "off";
  } else if (known.empty() && configured) {
    known = "on";
  } else {
    if (const auto kept = cluster.keep_events(run); !kept) return kept.error();
    log.notice("the event scheduler was turned {0} by hand; it will be {0} on each new primary", run ? "on" : "off");
    known = run ? "on" : "off";
  }
  cluster.remember([&](LastKnown& last_known) { last_known.events = known; });
  return {};
}

/// Reports a refused test_user even if all else is well: the other account may not exist tomorrow.
OcfCode with_refusal(Call& call, const Settings& settings, const LocalServer& server, OcfCode code) {
  if (const auto reported = not_joined_yet(call, settings, code)) return *reported;
  const bool sound = code == OcfCode::ok || code == OcfCode::promoted;
  if (server.refusal().empty() || !sound || call.is_probe()) return code;
  return call.fail(code == OcfCode::ok ? OcfCode::degraded : OcfCode::degraded_promoted,
                   "login refused: {}. The server is running, and the agent used another account. {}", server.refusal(),
                   how_to_let_in(call));
}

/// Returns whether the rejoin is ending the server, or has ended it.
bool restarts_with_copy(const Call& call, const Settings& settings) {
  return !call.is_probe() && is_folder(CopyPlaces(settings).ready());
}

/// No other server can take over from a single one, so its manager is to restart it for new parameters.
bool is_restart_due(const Call& call, const Cluster& cluster) {
  const bool is_managed = agents::pacemaker_called(call.environment()) || agents::crmd_called(call.environment());
  const bool is_single = !call.meta().is_promotable() || call.meta().clone_max() < 2;
  return is_managed && is_single && !call.is_probe() && cluster.has_old_parameters();
}

OcfCode no_server(LocalInstance& local) {
  Call& call = local.call;
  const Settings& settings = local.settings;
  if (settings.promotable && call.is_probe()) operations::probe_stopped(local.ports(), call.deadline());
  if (settings.promotable && !call.is_probe()) operations::step_aside(local.ports(), call.deadline());
  if (call.is_probe()) return OcfCode::not_running;
  return call.explain(OcfCode::not_running,
                      restarts_with_copy(call, settings) ? planned_restart : "no server process was found");
}

/// Returns the result of a monitor that has nothing to repair, to publish or to log, and otherwise nullopt. It changes
/// nothing and runs no program, so the resident helper can do it.
std::optional<OcfCode> routine_result(LocalInstance& local, const ServerProcess& process, const LocalServer& server,
                                      Facts facts) {
  const Call& call = local.call;
  const Settings& settings = local.settings;
  if (!settings.promotable || call.is_probe() || call.meta().check_level() >= 10 || settings.awaits_join)
    return std::nullopt;
  if (!facts.variables || !server.refusal().empty() || !facts.gap().empty()) return std::nullopt;

  const LastKnown& last_known = local.cluster.last_known();
  facts.primary_host = last_known.primary_host;
  facts.primary_port = settings.peer_port();
  const Verdict verdict = judge(facts, limits_of(call, settings));
  if (!verdict.readable || !verdict.reason.empty() || verdict.repair != Repair::none || verdict.may_have_diverged)
    return std::nullopt;

  const bool events = facts.variables->events;
  const auto own = local.cluster.own_copy();
  const bool is_published =
      facts.variables->read_only
          ? last_known.writable.empty() && !events && own && own->exists() && own->primary == last_known.primary
          : local.cluster.was_promoted(process) && !last_known.published.empty() &&
                last_known.events == (events ? "on" : "off");
  if (!is_published || last_known.readable != "1" || local.cluster.is_time_to_repeat()) return std::nullopt;

  const auto helper = state_file(call).helper();
  if (!helper || helper->version != helper_version || !helper->complaint.empty() ||
      local.jobs.has_other_manager(Job::helper))
    return std::nullopt;
  const auto state = state_file(call).read();
  if (!state || state->repairs.is_open() || MustFollow(settings).may_be_set() || IncompleteMark(settings).may_be_set())
    return std::nullopt;
  return static_cast<OcfCode>(verdict.code);
}

class RoutineMonitor : public MysqlAgent {
 public:
  OcfCode monitor(Call& call) override {
    const Settings settings = settings_of(call);
    const auto process = find_server(settings, program_);
    if (!process) return OcfCode::ok;
    std::optional<LocalServer> server;
    Facts facts{gather(settings, Deadline(call.deadline()), &server)};
    LocalInstance local(call, settings, program_);
    if (server && !LongStart(call).is_unfinished()) result = routine_result(local, *process, *server, std::move(facts));
    return OcfCode::ok;
  }
  std::optional<OcfCode> result;
};

}  // namespace

std::optional<OcfCode> routine_monitor(Environment env) {
  env["OCF_RESKEY_CRM_meta_timeout"] = "200";  // half of it is the deadline
  RoutineMonitor agent;
  Call call(agent.about(), env, "monitor", boot_time());  // it has no log
  agents::run_call(agent, call);
  return agent.result;
}

OcfCode MysqlAgent::monitor(Call& call) {
  const Settings settings = settings_of(call);
  if (!settings.tls.is_used()) sql::leave_tls_alone();
  LocalInstance local(call, settings, program_);
  Cluster& cluster = local.cluster;
  const Deadline deadline(call.deadline());
  const auto start = local.jobs.status(Job::start);
  const auto process = find_server(settings, program_);
  if (const auto code = is_absent(process) ? LongStart(call).monitor(start, false) : std::nullopt) return *code;
  if (!process) return is_absent(process) ? no_server(local) : without_server(call, process);
  take_from_other_manager(call, *process);
  if (const std::string why = process->halted(); !why.empty()) return call.explain(OcfCode::error, why);
  if (const auto code = LongStart(call).monitor(start, true)) return *code;
  if (is_restart_due(call, cluster)) return call.explain(OcfCode::error, restart_for_parameters);
  std::optional<LocalServer> server;
  Facts facts{gather(settings, deadline, &server)};
  if (turns_away(facts) && facts.failure->code == sql::no_free_connection && call.meta().is_promotable())
    handle_helper(local);  // it makes room for itself
  if (turns_away(facts)) return without_login(call, settings, cluster.was_promoted(*process), *facts.failure);
  if (!facts.variables && restarts_with_copy(call, settings)) return call.explain(OcfCode::error, planned_restart);
  if (!call.meta().is_promotable()) {
    if (!facts.variables) return call.fail(OcfCode::error, "the server does not answer: {}", facts.silence());
    const bool deep = call.meta().check_level() >= 10;
    return with_refusal(call, settings, *server,
                        deep ? deep_check(*server, settings, call, deadline, OcfCode::ok) : OcfCode::ok);
  }
  if (const auto code = server ? routine_result(local, *process, *server, facts) : std::nullopt) return *code;
  handle_opened(local, *process, server, facts, deadline);
  find_primary(facts, local);
  const Verdict verdict = monitor_instance(local.ports(), facts, limits_of(call, settings));
  const OcfCode code = static_cast<OcfCode>(verdict.code);
  if (facts.variables) cluster.note_role(*process, code == OcfCode::promoted);
  if (facts.is_read_only() && facts.variables->events) end_events(*server, deadline, call.log());
  const bool due = cluster.is_time_to_repeat();
  cluster.publish_readable(verdict.readable, call.is_probe());
  if (call.is_probe()) cluster.publish_options();
  if (server && (due || call.is_probe()))
    if (const auto reported = announce_tls(settings, *server, cluster, deadline); !reported)
      call.log().warning("the other nodes do not know this server's certificate: {}", reported.error().what);
  if (code == OcfCode::promoted) cluster.publish_primary();
  handle_helper(local);
  if (code == OcfCode::error || code == OcfCode::not_installed || code == OcfCode::degraded)
    return call.explain(code, verdict.reason);
  if (!verdict.reason.empty()) call.log().warning("{}", verdict.reason);
  if (!server) return code;
  if (code == OcfCode::promoted && !call.is_probe()) {
    const auto kept =
        handle_events(*server, cluster, facts.variables->events, program_.wants_events, deadline, call.log());
    if (!kept) call.log().warning("cannot save whether scheduled events should run: {}", kept.error().what);
  }
  const bool deep = call.meta().check_level() >= 10;
  return with_refusal(call, settings, *server, deep ? deep_check(*server, settings, call, deadline, code) : code);
}

// The watch action returns as soon as the server ends, so that its manager knows within milliseconds, and soon after a
// signal has stopped the server. A server that runs but does not answer may only be busy; that is for the monitor.

OcfCode MysqlAgent::extra(Call& call) {
  if (call.action() == "upgrade") return upgrade(call);
  return call.action() == "copy" ? copy(call) : watch(call);
}

OcfCode MysqlAgent::watch(Call& call) {
  while (LongStart(call).runs()) pause_for(100ms, never);  // it watches the server itself, once there is one
  const auto process = find_server(settings_of(call), program_);
  if (!process) return without_server(call, process);
  while (!process->ended_by(Deadline::in(1s)))
    if (const std::string why = process->halted(); !why.empty()) return call.explain(OcfCode::error, why);
  return call.fail(OcfCode::not_running, "the server, pid {}, has exited", process->pid());
}

}  // namespace systole::mysql
