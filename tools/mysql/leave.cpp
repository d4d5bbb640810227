// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql leave` reverts `create` and `join`: the server keeps its data and belongs to its own service again.
// One change of the configuration decides it. Before that, an interruption changes nothing; after it, the remaining
// steps follow from what is observed, and systemd has them taken (ADR 68).
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "agents/kit/attributes.hpp"
#include "agents/kit/logging.hpp"
#include "agents/kit/values.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/protocol/record_access.hpp"
#include "agents/mysql/protocol/source_report.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/variables.hpp"
#include "agents/mysql/store/archives.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/client/tool.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/interrupt.hpp"
#include "common/os/subprocess.hpp"
#include "services/control/commands.hpp"
#include "tools/mysql/datadir.hpp"
#include "tools/mysql/request.hpp"
#include "tools/mysql/steps.hpp"
#include "tools/mysql/switch.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

constexpr Duration command_timeout = 1h, stop_timeout = 10min, finish_interval = 5s;

/// A unit that runs this command again when it has ended or the machine has booted, until it is removed. The cluster
/// cannot do that, because it no longer runs the agent here. Without systemd, the administrator has to.
class Continuation {
 public:
  explicit Continuation(std::string resource) : resource_(std::move(resource)) {}

  Result<void> install() const {
    if (!systemd_runs()) return {};
    std::error_code unknown;
    const std::string program = std::filesystem::read_symlink("/proc/self/exe", unknown);
    if (unknown) return errno_error("cannot find this program's file", unknown.value());
    const std::string text = fmt::format(
        "# Written by 'systole mysql leave', which also removes it.\n[Unit]\n"
        "Description=Complete 'systole mysql leave {0}'\nAfter=systole.service pacemaker.service\n"
        "StartLimitIntervalSec=infinity\nStartLimitBurst=720\n\n"
        "[Service]\nExecStart={1} mysql leave --finish {0}\nRestart=on-failure\nRestartSec=5\n\n"
        "[Install]\nWantedBy=multi-user.target\n",
        resource_, program);
    if (auto written = write_file(path_, text, true); !written) return written;
    if (auto enabled = set_at_boot(unit_, true); !enabled) return enabled;
    if (auto flushed = flush_folder(folder_of(path_) + "/multi-user.target.wants"); !flushed) return flushed;
    return set_running(unit_, true);
  }

  /// `is_itself`: the unit runs this process.
  Result<void> remove(bool is_itself) const {
    std::error_code failed;
    if (!std::filesystem::exists(path_, failed) && !failed) return {};
    if (auto stopped = is_itself ? Result<void>() : set_running(unit_, false); !stopped) return stopped;
    if (auto disabled = set_at_boot(unit_, false); !disabled) return disabled;
    std::filesystem::remove(path_, failed);
    return failed ? errno_error("cannot remove " + path_, failed.value()) : Result<void>();
  }

  /// Says what follows an interruption.
  std::string advice() const {
    if (std::error_code unknown; !std::filesystem::exists(path_, unknown)) return "Run the command again to continue";
    return fmt::format("If this node is out already, systemd continues: see 'journalctl -u {}'", unit_.name);
  }

 private:
  const std::string resource_;
  const OwnService unit_{.kind = OwnService::Kind::unit, .name = fmt::format("systole-leave-{}.service", resource_)};
  const std::string path_ = "/etc/systemd/system/" + unit_.name;
};

struct Leaving : SetupState {
  bool listed = false;         // the cluster may run an instance here
  bool events = false;         // scheduled events may run on the cluster's primary
  bool last = false;           // no other node of the cluster has a copy, whether it is online or not
  std::string successor = {};  // becomes the primary first; "": this node is a replica
};

/// Returns the other nodes with a copy. Only its removal from the cluster says that a silent node will not return.
std::vector<std::string> other_copies(const ClusterSeen& cluster) {
  std::vector<std::string> nodes = cluster.cib.databases;
  std::erase_if(nodes, [&](const std::string& node) { return node == cluster.self || !has(cluster.cib.nodes, node); });
  return nodes;
}

/// The primary's report outlives its machine by the deadtime, so its server is asked.
Result<void> check_serves(const Leaving& leaving, const std::string& primary) {
  const auto login = replication_login_at(primary, leaving.names, leaving.server);
  if (!login) return login.error();
  const auto read_only = MysqlClient(*login).value(fmt::format("SELECT {}", mysql::read_only_flag), tool_timeout);
  if (!read_only) return read_only.error();
  return *read_only == "0" ? Result<void>() : Error{Errc::refused, "it is read-only"};
}

Error cannot_hand_over(const Error& error) {
  return {error.code, "this node is the primary, and 'systole mysql switch' would say: " + error.what};
}

/// Another node must have the data before this copy leaves.
void check_others(Leaving& leaving) {
  const MysqlView& view = leaving.cluster.view;
  const auto plan = plan_leaving(view, other_copies(leaving.cluster));
  leaving.last = plan && plan->dissolves;
  if (leaving.last) return;
  if (plan) leaving.successor = plan->successor;
  auto fit = leaving.successor.empty() ? Result<void>() : check_configuration(view, leaving.successor, false);
  if (fit && !leaving.successor.empty()) fit = check_port(view, leaving.successor);
  if (!fit) leaving.faults.push_back(cannot_hand_over(fit.error()).what);
  if (!plan)
    leaving.faults.push_back(plan.error().what);
  else if (const auto serves =
               view.record.in_sync == view.self ? check_serves(leaving, view.record.primary) : Result<void>();
           !serves)
    leaving.faults.push_back(fmt::format("this node's copy may be needed, because the primary {} does not serve: {}",
                                         view.record.primary, serves.error().what));
  if (leaving.faults.empty()) return;
  for (const std::string& node : other_copies(leaving.cluster))
    if (!view.reports.contains(node))
      leaving.faults.push_back(fmt::format(
          "{0} has a copy, too, but does not report: switch it on. If it is gone for good, remove it from the cluster "
          "first, with '{1} {0}'",
          node, leaving.cluster.crmd ? "systole node remove" : "crm_node --remove"));
}

/// The server keeps the variables that the cluster has set.
void read_variables(Leaving& leaving) {
  const OwnServer resource = server_of(leaving.names.resource);
  if (!resource.layout_known && leaving.faults.empty()) leaving.faults = resource.faults;
  for (const auto& [name, value] : mysql::usable_variables(resource.settings.variables))
    leaving.adoption.push_back({mysql::option_of_variable(name), value});
}

Result<void> keep_variables(const Leaving& leaving) {
  Undo unused(complain);
  return SetupSteps(leaving.names, leaving.server, unused)
      .adopt_settings(leaving.drop_in, leaving.adoption, "the cluster");
}

Leaving prepare_leaving(const SetupOptions& options, Log& log) {
  Leaving leaving{check_setup(options, log)};
  leaving.listed = has(leaving.cluster.cib.databases, leaving.cluster.self);
  const Environment env = process_environment();  // the attributes refer to it
  const auto events =
      agents::Attributes(env).property(mysql::events_property(leaving.names.resource),
                                       std::string(mysql::replication_properties), boot_time() + tool_timeout);
  const bool may_be_on = events ? *events == "on" : events.error().code != Errc::not_found;
  leaving.events = may_be_on || mysql::is_switched_on(leaving.server.options, "event-scheduler");
  if (leaving.cluster.cib.resource) read_variables(leaving);
  if (!leaving.drop_in.fault.empty()) leaving.faults.push_back(leaving.drop_in.fault);
  if (!leaving.faults.empty() || options.finishes) return leaving;
  if (!leaving.listed && !leaving.drop_in.ours)
    leaving.faults.push_back(
        fmt::format("the server on {} does not belong to the cluster's '{}'", leaving.cluster.self, options.resource));
  if (const auto managed = check_no_maintenance(leaving.cluster.view); !managed)
    leaving.faults.push_back(managed.error().what);
  if (leaving.listed) check_others(leaving);
  return leaving;
}

std::vector<std::string> plan_of(const Leaving& leaving) {
  std::vector<std::string> plan;
  if (leaving.last)
    plan.push_back(
        fmt::format("the cluster's '{}' is removed together with its address, because no other node has a copy",
                    leaving.names.clone()));
  if (leaving.last && !leaving.cluster.cib.address.empty())
    plan.push_back(
        fmt::format("CLIENTS OF {} LOSE THE DATABASE until you add that address to this machine's network "
                    "configuration ('ip address' shows its prefix and interface now)",
                    leaving.cluster.cib.address));
  if (leaving.last && !leaving.cluster.cib.foreign_constraints.empty())
    plan.push_back(
        fmt::format("constraints that name it are deleted: {}", join(leaving.cluster.cib.foreign_constraints, ", ")));
  if (!leaving.successor.empty())
    plan.push_back(fmt::format("{} becomes the primary, which interrupts the clients for a moment", leaving.successor));
  if (leaving.listed && !leaving.last)
    plan.push_back(fmt::format("the cluster stops '{}' on {}, and continues without this copy", leaving.names.clone(),
                               leaving.cluster.self));
  plan.push_back(
      fmt::format("the server's replication settings, its accounts '{}' and the cluster's records of it are removed",
                  replication_user));
  if (!leaving.adoption.empty()) plan.push_back(adoption_plan(leaving, "the cluster"));
  plan.push_back(fmt::format("{} and {} are removed", leaving.drop_in.path, leaving.names.credentials_file()));
  const std::string services = names_of(leaving.drop_in.services);
  plan.push_back(
      services.empty()
          ? fmt::format("the server stays stopped, because {}",
                        leaving.drop_in.ours ? "no service started it before" : "the notes in the first file are lost")
          : fmt::format("{} manages the server again, as before the cluster; the data stays as it is now", services));
  std::vector<std::string> own_options = leaving.server.options;
  std::erase(own_options, "--bind-address=*");  // from the drop-in file
  if (const std::string address = mysql::loopback_address_in(own_options); !address.empty())
    plan.push_back(
        fmt::format("only clients on this machine can connect then, because of 'bind-address = {}'", address));
  return plan;
}

/// Removes the replication setup. Otherwise the server would follow its former primary when its service starts it.
Result<void> forget_replication(const Leaving& leaving) {
  const auto lock = lock_instance(leaving.names.resource);
  if (!lock) return lock.error();
  if (const auto whole = mysql::CopyPlaces(leaving.server.settings).settle(*lock, leaving.server.options); !whole)
    return whole;
  const mysql::Dialect& dialect = leaving.server.dialect;
  const auto forget = [&](const MysqlClient& client) -> Result<void> {
    // A remote copy would take this server for the primary, because it is writable.
    const auto accounts = client.ask(fmt::format("SELECT User, Host FROM {} WHERE User = {} OR LOCATE({}, User) = 1",
                                                 dialect[mysql::Phrase::accounts], sql_literal(replication_user),
                                                 sql_literal(mysql::follower_prefix)),
                                     tool_timeout);
    if (!accounts) return accounts.error();
    std::string statements =
        fmt::format("{};\n{};\n", dialect[mysql::Phrase::stop_all], dialect[mysql::Phrase::forget_replication]);
    for (const auto& row : *accounts)
      statements += fmt::format("DROP USER {}@{};\n", sql_literal(row.front()), sql_literal(row.back()));
    // The agents created the schema 'systole', but users may have added tables.
    const auto others = client.value(
        "SELECT COUNT(*) FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'systole' AND TABLE_NAME NOT IN "
        "('canary', 'events', 'heartbeat', 'password', 'record', 'rejoin')",
        tool_timeout);
    if (!others) return others.error();
    if (*others == "0") statements += "DROP DATABASE IF EXISTS systole;\n";
    return client.run(statements, tool_timeout);
  };
  if (const auto done = ask_privately(leaving.server, forget); !done) return done;
  say("  - the server is no longer a replica\n");
  return {};
}

std::vector<std::string> left_behind(const Leaving& leaving) {
  std::vector<std::string> all = old_databases(leaving.server.settings.datadir);
  const std::string archives = mysql::archives_folder(agents::paths_from(process_environment()));
  if (const auto names = mysql::archives_in(archives, ""); !names || !names->empty()) all.push_back(archives);
  return all;
}

Result<void> hand_over(const Leaving& leaving, Log& log) {
  const ViewReader read_view = [&] { return check_database(leaving.names.resource, process_environment(), log); };
  const auto switched = run_command([&](ToolContext& context) {
    const int code = switch_over(context, {}, leaving.cluster.view, read_view);
    say(context.out);
    return code;
  });
  if (!switched) return cannot_hand_over(switched.error());
  const auto serves = check_serves(leaving, leaving.successor);
  if (serves) return {};
  return Error{serves.error().code,
               fmt::format("this node's copy may be needed, because the new primary {} does not serve: {}",
                           leaving.successor, serves.error().what)};
}

/// Takes the steps of mysql::leave_sync(), in the same order.
Result<void> try_to_leave_sync(const Leaving& leaving, Log& log) {
  const Environment env = process_environment();
  const mysql::ClusterManager manager(env, log, leaving.names.resource);
  const auto record = manager.record(boot_time() + tool_timeout);
  if (!record) return record.error();
  if (record->in_sync != leaving.cluster.self || !has(leaving.cluster.cib.nodes, record->primary)) return {};
  if (const auto serves = check_serves(leaving, record->primary); !serves)
    return Error{serves.error().code,
                 fmt::format("this node's copy may be needed, because the primary {} does not serve: {}. Switch it on, "
                             "or remove it from the cluster if it is gone for good",
                             record->primary, serves.error().what)};
  const mysql::Record without = mysql::with_in_sync(*record, "");
  const Time deadline = boot_time() + tool_timeout;
  return run_steps({[&] { return mysql::OwnCopy(agents::paths_from(env), leaving.names.resource).keep(without); },
                    [&] { return manager.publish(mysql::down_report(without, record->in_sync_id), deadline); },
                    [&] { return mysql::share_record(manager, *record, without, deadline); }});
}

/// A replica that is stopped while no primary serves stays in the record. The primary's commits would wait for it
/// forever, because the cluster no longer runs the agent here.
Result<void> leave_sync(const Leaving& leaving, Log& log) {
  const Time end = boot_time() + stop_timeout;
  auto left = try_to_leave_sync(leaving, log);
  if (!left) say(fmt::format("  - waiting: {}\n", left.error().what));
  while (!left && not_interrupted() && pause_for(1s, end)) left = try_to_leave_sync(leaving, log);
  return left;
}

/// A failover can promote this node just before the configuration is changed. The command is withdrawn then.
Result<void> stay_if_promoted(const Leaving& leaving, Log& log) {
  const auto view = check_database(leaving.names.resource, process_environment(), log, Tolerates::old_reports);
  if (!view) return view.error();
  if (view->record.primary != view->self) return {};
  const auto listed = modify_cib(joined_xml(leaving.names, view->self, other_copies(leaving.cluster).size() + 1));
  if (!listed) return listed;
  return Error{Errc::refused, view->self + " has become the primary meanwhile, so it stays in the cluster"};
}

Result<void> act(const Leaving& leaving, Log& log) {
  if (const auto kept = keep_variables(leaving); !kept) return kept;  // first, because they end with the resource
  if (leaving.last) {
    if (const auto done = dissolve(leaving.names, leaving.cluster.crmd, leaving.server.settings.place(), ""); !done)
      return done;
    say(fmt::format("  - the cluster no longer has '{}'\n", leaving.names.clone()));
  } else if (leaving.listed) {
    if (const auto done =
            leave_cluster(leaving.names, leaving.cluster.self, leaving.cluster.crmd, leaving.server.settings.place());
        !done)
      return done;
    say(fmt::format("  - the cluster runs '{}' without {}\n", leaving.names.clone(), leaving.cluster.self));
  } else {  // an earlier run may have ended while the cluster was stopping the server
    const auto wait = [&] { return control::wait_until_idle(leaving.cluster.crmd, stop_timeout); };
    if (const auto done = leaving.cluster.cib.resource ? unlist(leaving.names, leaving.cluster.self, wait) : wait();
        !done)
      return done;
  }
  // An earlier run that started the service has done this already.
  const auto services_now = find_services();
  if (!services_now) return services_now.error();
  const bool is_stopped = is_absent(mysql::ServerProcess::find(leaving.server.settings.place()));
  if (!is_stopped && std::ranges::none_of(*services_now, &OwnService::active))
    return Error{Errc::exists, "the cluster has not stopped the server: see 'systole status'"};
  const bool ended = leaving.last || !leaving.cluster.cib.resource;
  if (is_stopped && !ended) {
    if (const auto may_go = stay_if_promoted(leaving, log); !may_go) return may_go;
    if (const auto done = leave_sync(leaving, log); !done) return done;
  }
  if (is_stopped)
    if (const auto done = forget_replication(leaving); !done) return done;
  if (const auto done = forget_records(leaving.names, leaving.server, leaving.cluster.self, ended); !done) return done;
  if (const auto done = give_back(leaving.names, leaving.drop_in, leaving.cluster.self); !done) return done;
  const std::string services = names_of(leaving.drop_in.services);
  say(services.empty()
          ? "\nThe server is stopped and no longer belongs to the cluster. Enable and start its service to use it.\n"
          : fmt::format("\nThe server is managed by {} again.\n", services));
  const OwnServer after = check_server(leaving.names.credentials_file());  // without the drop-in file
  if (const std::string listens = mysql::loopback_address_in(after.options); !listens.empty())
    say(
        fmt::format("It now accepts only clients on this machine. For others, change the line 'bind-address = {}' to "
                    "'bind-address = *' in the server's configuration (find it with: grep -r bind-address /etc/mysql "
                    "/etc/my.cnf*) and restart it.\n",
                    listens));
  if (leaving.events && !mysql::is_switched_on(after.options, "event-scheduler"))
    say("Scheduled events no longer run: set event_scheduler = ON in the server's configuration and restart it.\n");
  if (leaving.last && !leaving.cluster.cib.address.empty())
    say(
        fmt::format("No node has the address {0} any longer. If clients still use it, add it to this machine's network "
                    "configuration, and activate it now with 'ip address add {0}/PREFIX dev INTERFACE'.\n",
                    leaving.cluster.cib.address));
  if (leaving.last && !leaving.cluster.cib.companions.empty())
    say(
        fmt::format("These resources belonged to the database and are still configured: {}. To remove one, run "
                    "'systole remove NAME'.\n",
                    join(leaving.cluster.cib.companions, ", ")));
  if (const auto left = left_behind(leaving); !left.empty())
    say(fmt::format("Old databases and archived transactions stay here. Delete what you do not need: {}\n",
                    join(left, ", ")));
  return {};
}

/// The primary's helper admits no other request meanwhile, such as a switchover to this node.
Result<void> act_in_turn(const Leaving& leaving, Log& log) {
  if (!leaving.listed || leaving.last) return act(leaving, log);
  const auto view = check_database(leaving.names.resource, process_environment(), log);
  if (!view) return view.error();
  const mysql::AdminRequest request{.kind = mysql::AdminRequest::Kind::leave, .node = view->self};
  const auto admitted = carry_out(*view, request, mysql::AdminRequest::Stage::leaving);
  return admitted ? act(leaving, log) : admitted;
}

Result<void> leave(const Leaving& leaving, Log& log) {
  const Continuation continuation(leaving.names.resource);
  return run_steps({[&] { return leaving.successor.empty() ? Result<void>() : hand_over(leaving, log); },
                    [&] { return continuation.install(); }, [&] { return act_in_turn(leaving, log); },
                    [&] { return continuation.remove(false); }});
}

/// A command that had not taken this node out yet is withdrawn, because its checks are out of date.
int finish_or_withdraw(const SetupOptions& options, Log& log) {
  const Leaving leaving = prepare_leaving(options, log);
  if (!leaving.faults.empty()) return refuse("leave", leaving.faults);
  if (!leaving.listed && !leaving.drop_in.fault.empty()) return refuse("leave", {leaving.drop_in.fault});
  auto done = !leaving.listed && leaving.drop_in.ours ? act(leaving, log) : Result<void>();
  if (done) done = Continuation(leaving.names.resource).remove(true);
  if (!done) complain(fmt::format("systole mysql leave: {}\n", done.error().what));
  return done ? exit_code::ok : exit_code::error;
}

Result<LockFile> await_setup_lock(Duration timeout) {
  for (const Time end = boot_time() + timeout;;)
    if (auto lock = lock_setup(); lock || !pause_for(200ms, end)) return lock;
}

/// The unit's work. Other commands can run between its attempts.
int finish(const SetupOptions& options, Log& log) {
  bool is_current = false;
  const auto attempt = [&] {
    const auto lock = await_setup_lock(command_timeout);
    if (!lock) return refuse("leave", {lock.error().what});
    // After a boot, this node's copy of the configuration may lack the command's change, but not after a later one.
    if (!is_current)
      if (const auto bumped = run_tool({"cibadmin", "--bump"}); !bumped) return refuse("leave", {bumped.error().what});
    is_current = true;
    return finish_or_withdraw(options, log);
  };
  for (const Time end = boot_time() + command_timeout;;)
    if (const int code = attempt(); code == exit_code::ok || !pause_for(finish_interval, end)) return code;
}

}  // namespace

int mysql_leave(const SetupOptions& options) {
  if (!is_database_name(options.resource))
    return refuse("leave", {fmt::format("'{}' is not a valid database name", options.resource)});
  Log log;
  agents::open_log(log, process_environment(), "mysql", {.stderr_is_terminal = false});
  if (options.finishes) return finish(options, log);
  const auto lock = lock_setup();
  if (!lock) return refuse("leave", {lock.error().what});
  const Leaving leaving = prepare_leaving(options, log);
  if (!leaving.faults.empty()) return refuse("leave", leaving.faults);
  say(fmt::format("Database '{}' on {}, {} in {}:\n{}", leaving.names.resource, leaving.cluster.self,
                  leaving.server.version, leaving.server.settings.datadir, numbered(plan_of(leaving))));
  if (!options.yes) return end_dry_run("leave");
  const InterruptMark mark;
  const TerminalMayGo terminal;
  if (const auto done = leave(leaving, log); !done) {
    complain(fmt::format("systole mysql leave: {}\nThe completed steps remain. {}.\n", done.error().what,
                         Continuation(options.resource).advice()));
    return InterruptMark::is_set() ? interrupted_exit_code : exit_code_of(done.error());
  }
  return exit_code::ok;
}

}  // namespace systole::tools
