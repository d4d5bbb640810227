// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql join` copies the primary's data to the local server and makes it a replica.
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>
#include <string>
#include "agents/kit/attributes.hpp"
#include "agents/kit/logging.hpp"
#include "agents/kit/values.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/variables.hpp"
#include "agents/mysql/sql/dialect.hpp"
#include "agents/mysql/store/copy_request.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"
#include "common/base/result.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"
#include "common/os/interrupt.hpp"
#include "common/os/subprocess.hpp"
#include "crmd/io/agent_rules.hpp"
#include "services/control/commands.hpp"
#include "tools/agent/one_call.hpp"
#include "tools/agent/verbs.hpp"
#include "tools/mysql/datadir.hpp"
#include "tools/mysql/dropin.hpp"
#include "tools/mysql/own_server.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/steps.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

constexpr Duration copy_timeout = 24h, report_every = 10s;

/// Has the agent fetch a copy of the primary's database into CopyPlaces::incoming(), and prints the progress. After an
/// error or Ctrl-C, no process is left, and no node is asked for a copy.
Result<void> fetch_copy(const std::string& resource) {
  auto request = request_for_resource("ocf:systole:mysql", resource, "copy");
  if (!request) return request.error();
  request->timeout = copy_timeout;
  const Command command{.argv = {request->agent.program, request->action}, .environment = environment_of(*request)};
  const Deadline deadline = Deadline::in(copy_timeout + tool_timeout);
  Time reported_at = boot_time();
  std::string last_line;
  const bool is_terminal = ::isatty(STDOUT_FILENO) == 1;  // then one line is redrawn, and must not wrap
  constexpr std::string_view erase_line = "\r\033[K";
  const auto ran = run_watched(command, [&](const std::string& line) {
    if (line != last_line && (is_terminal || boot_time() - reported_at >= report_every)) {
      reported_at = boot_time();
      last_line = line;
      say(is_terminal ? fmt::format("{}\033[?7l     {}\033[?7h", erase_line, line) : fmt::format("     {}\n", line));
    }
    return deadline.over() ? Error{Errc::timeout, "the copy did not finish within 24 hours"} : not_interrupted();
  });
  if (is_terminal) say(erase_line);
  if (ran && ran->code == 0) return {};
  // The agent withdraws its request itself, unless it was killed.
  const Environment env = process_environment();
  const auto withdrawn =
      mysql::publish_first_request(agents::Attributes(env), resource, "", boot_time() + tool_timeout);
  if (!withdrawn) complain(fmt::format("systole mysql join: {}\n", withdrawn.error().what));
  if (!ran) return ran.error();
  const std::string why = io::exit_reason_of(ran->err);
  return Error{Errc::io, why.empty() ? fmt::format("'{}' exited with code {}", shown(command.argv), ran->code) : why};
}

using State = DataDir::State;

constexpr Duration sync_timeout = 180s;
constexpr std::uint64_t room_beside = 512ULL << 20;  // for the redo log, system tables and the relay log

struct Joining : SetupState {
  DataDir data = {};
  Login primary = {};
  std::string primary_version = {};
  mysql::PasswordRound password_round = {};
  std::string primary_size = "an unknown amount";
  bool joined = false;    // the cluster may already run an instance here
  bool replaced = false;  // the listed copy was on another machine or a lost disk

  /// An earlier run may have fetched the copy already.
  bool needs_copy() const { return data.state != State::copied && data.state != State::moving; }
  bool has_no_user_data() const { return data.state == State::missing || data.state == State::fresh; }
};

void check_cib(Joining& joining) {
  const CibFacts& cib = joining.cluster.cib;
  const mysql::Record& record = joining.cluster.view.record;
  const std::string name = joining.names.resource;
  if (!cib.resource) {
    joining.faults.push_back(
        fmt::format("the cluster has no database '{0}' that was created by 'systole mysql create'. Run on the server "
                    "that has the data: systole mysql create{1}",
                    name, name == "db" ? "" : " " + name));
    return;
  }
  const bool listed = has(cib.databases, joining.cluster.self);
  const bool has_credentials = may_exist(joining.names.credentials_file());
  const bool prepared =
      joining.drop_in.ours && has_credentials && check_datadir(joining.server.settings).state != State::missing;
  joining.joined = listed && prepared;
  joining.replaced = listed && !prepared;
  if (joining.joined) return;
  if (record.exists() && record.primary == joining.cluster.self)
    joining.faults.push_back(fmt::format("according to the record ({}), the authoritative data is on this node",
                                         mysql::record_words(record)));
  else if (!record.exists() || !is_primary(joining.cluster.view))
    joining.faults.push_back(
        fmt::format("the database '{}' has no primary to copy from now: see 'systole mysql status {}'", name, name));
}

/// Finds the password that the primary accepts.
void log_in(Joining& joining) {
  const std::string node = joining.cluster.view.record.primary;
  const auto primary = login_at(node, joining.names, joining.server);
  if (!primary) return joining.faults.push_back(primary.error().what);
  joining.primary = *primary;
  std::vector<std::string> passwords;
  if (const std::string& kept = joining.server.settings.replication.password; !kept.empty()) passwords.push_back(kept);
  const mysql::PasswordRound round = joining.cluster.view.reports.at(node).tasks.password;
  const mysql::PasswordRound source{round.number,
                                    joining.options.password_file.empty() ? round.file : joining.options.password_file};
  const auto possible =
      mysql::possible_passwords(joining.names.resource, source, joining.cluster.crmd, joining.server.settings.product);
  if (possible) passwords.insert(passwords.end(), possible->begin(), possible->end());
  if (passwords.empty()) {
    joining.faults.push_back(possible.error().what);
    return;
  }
  Error last{};
  for (const std::string& password : passwords) {
    joining.primary.password = password;
    joining.password_round =
        password == joining.server.settings.replication.password ? joining.server.settings.password_round : round;
    const auto version = MysqlClient(joining.primary).value(mysql::version_query, tool_timeout);
    if (version) {
      joining.primary_version = *version;
      return;
    }
    last = version.error();
    if (last.code != Errc::permission) break;
  }
  if (last.code == Errc::permission)
    joining.faults.push_back(
        fmt::format("{}. Either the cluster's key has changed since the database was created, or the account does not "
                    "allow connections from this node's network. Copy {} from {} to this node (chmod 600), or run "
                    "'systole mysql create' there with --replication-network",
                    last.what, joining.names.credentials_file(), node));
  else if (last.code == sql::no_free_connection)
    joining.faults.push_back(fmt::format("{}. On {}, end some connections, or raise max_connections", last.what, node));
  else if (mysql::fault_of_connection(last).kind != mysql::Fault::Kind::network)
    joining.faults.push_back(fmt::format("{}. The server on {} must admit the replication account", last.what, node));
  else
    joining.faults.push_back(
        fmt::format("{0}. Check that the firewalls between the nodes allow TCP port {1} of {2}. If the server there "
                    "has another port, give this one the same in my.cnf",
                    last.what, joining.primary.port, node));
}

/// The copy will contain the primary's accounts, and the agent must be able to log in.
void check_control_account(Joining& joining, const std::string& node) {
  const sql::Account& control = joining.server.settings.control;
  if (!control.password.empty()) return;
  // Transfer only the answer, not the password hash.
  const auto lets_in =
      MysqlClient(joining.primary)
          .value(fmt::format("SELECT {} FROM {} WHERE Host='localhost' AND User={}",
                             joining.server.dialect[mysql::Phrase::needs_no_password],
                             joining.server.dialect[mysql::Phrase::accounts], sql_literal(control.user)),
                 tool_timeout);
  if (!lets_in) return joining.faults.push_back(lets_in.error().what);
  if (*lets_in == "1") return;
  joining.faults.push_back(
      fmt::format("the account {0} has a password on {1}, and will have the same one in the copy: copy {2} from {1} to "
                  "this node (chmod 600); its section [systole-control] must contain the password",
                  control.user, node, joining.names.credentials_file()));
}

void check_settings_of(Joining& joining, const std::string& node) {
  const OwnServer resource = server_of(joining.names.resource);
  if (!resource.layout_known) return joining.faults.push_back(join(resource.faults, "; "));
  const Environment env = process_environment();
  auto hidden =
      agents::Attributes(env).everywhere(mysql::options_attribute(joining.names.resource), boot_time() + tool_timeout);
  if (!hidden && hidden.error().code != Errc::not_found) return joining.faults.push_back(hidden.error().what);
  AdoptionFacts facts{resource.settings.additional, resource.settings.variables,
                      split(hidden ? (*hidden)[node] : "", ';')};
  if (const auto& reports = joining.cluster.view.reports; reports.contains(node))
    facts.dependencies = reports.at(node).checks.dependencies;
  if (!joining.server.names_needed) facts.given.emplace_back("--skip-name-resolve");
  joining.server.settings.unit = resource.settings.unit;
  check_unit(joining, node);
  const MysqlClient primary(joining.primary);
  check_adoption(joining, primary, node, facts);
  // A running replica always has it off, so no comparison shows a difference.
  const auto events = primary.value("SELECT IF(@@global.event_scheduler = 'ON', 'ON', 'OFF')", tool_timeout);
  if (!events) return joining.faults.push_back(events.error().what);
  if ((*events == "ON") != mysql::wants_events(joining.server.options, joining.server.settings.product))
    joining.adoption.push_back({"event_scheduler", *events});
}

void check_primary(Joining& joining) {
  log_in(joining);
  if (joining.primary_version.empty()) return;
  const std::string node = joining.cluster.view.record.primary;
  check_control_account(joining, node);
  const auto theirs = mysql::Dialect::of(joining.primary_version);
  const bool same = theirs && theirs->product() == joining.server.settings.product &&
                    theirs->version().series() == joining.server.release->series();
  if (!same)
    joining.faults.push_back(
        fmt::format("{} runs version {}, but this node has {}: each must be able to replicate from the other. Install "
                    "the same series",
                    node, joining.primary_version, joining.server.version));
  if (std::string why = mysql::why_no_copy(mysql::releases_of(facts_of(joining.cluster.view)), "", node); !why.empty())
    joining.faults.push_back(std::move(why));
  const auto names = MysqlClient(joining.primary).value("SELECT @@global.skip_name_resolve", tool_timeout);
  joining.server.names_needed = !names || *names != "1";
  if (same) check_settings_of(joining, node);
  const auto size =
      MysqlClient(joining.primary)
          .value("SELECT COALESCE(SUM(DATA_LENGTH + INDEX_LENGTH), 0) FROM information_schema.TABLES", 60s);
  const auto bytes = size ? parse_int<std::uint64_t>(*size) : std::nullopt;
  // With very many tables, the query times out. The agent checks the room, too, before it receives any data.
  if (!bytes || !joining.needs_copy()) return;
  joining.primary_size = "about " + size_in_words(*bytes);
  std::string folder = joining.server.settings.datadir;
  while (folder.size() > 1 && !is_folder(folder)) folder = folder_of(folder);
  if (const auto fits = mysql::check_room(*bytes + room_beside, folder); !fits)
    joining.faults.push_back(fits.error().what);
}

/// Files outside the datadir are not moved aside with it.
void check_other_files(Joining& joining) {
  for (const auto check : {mysql::check_self_contained, mysql::check_log_paths})
    if (const auto fit = check(joining.server.settings.datadir, joining.server.options); !fit)
      joining.faults.push_back(fit.error().what);
  const auto logs = mysql::old_logs(joining.server.settings.datadir, joining.server.options);
  if (!logs) return joining.faults.push_back(logs.error().what);
  if (!logs->empty() && !joining.options.discard_data)
    joining.faults.push_back(fmt::format(
        "there are old logs of this server, such as '{}', which would be taken for logs of the copy. If you "
        "do not need them, add --discard-data: it renames them and deletes nothing",
        logs->front()));
}

void check_data(Joining& joining) {
  const std::string& datadir = joining.server.settings.datadir;
  if (const auto there = mysql::check_mounted(datadir, joining.server.options); !there)
    return joining.faults.push_back(there.error().what);
  joining.data = check_datadir(joining.server.settings);
  if (!joining.needs_copy()) return;
  check_other_files(joining);
  if (const auto possible = mysql::CopyPlaces(joining.server.settings).check_replaceable(); !possible)
    joining.faults.push_back(possible.error().what);
  if (joining.has_no_user_data() || joining.options.discard_data) return;
  const std::string what = joining.data.state == State::in_use
                               ? fmt::format("'{}' contains databases: {}", datadir, join(joining.data.databases, ", "))
                               : fmt::format("'{}' contains files, but no database", datadir);
  joining.faults.push_back(what +
                           ". The copy would replace them. If you do not need them, add --discard-data: it moves them "
                           "aside and deletes nothing");
}

Joining prepare_joining(const SetupOptions& options, Log& log) {
  Joining joining{check_setup(options, log)};
  if (!joining.drop_in.fault.empty()) joining.faults.push_back(joining.drop_in.fault);
  if (joining.cluster.answers) check_cib(joining);
  if (joining.joined) return joining;
  check_option_files(joining);
  check_services(joining);
  if (!joining.server.release) return joining;
  check_data(joining);
  check_started_by_service(joining);
  if (joining.cluster.cib.resource && is_primary(joining.cluster.view)) check_primary(joining);
  return joining;
}

std::vector<std::string> plan_of(const Joining& joining) {
  const std::string& primary = joining.cluster.view.record.primary;
  std::vector<std::string> plan;
  if (joining.replaced)
    plan.push_back(
        fmt::format("the cluster lists a copy on {} that does not exist on this machine: that entry is removed",
                    joining.cluster.self));
  plan.push_back(
      fmt::format("{}, which only root can read, gets the replication password", joining.names.credentials_file()));
  plan.push_back(drop_in_plan(joining));
  if (!joining.adoption.empty()) plan.push_back(adoption_plan(joining, primary));
  plan.insert(plan.end(), joining.not_adopted.begin(), joining.not_adopted.end());
  if (!joining.unit.plan.empty()) plan.push_back(joining.unit.plan);
  if (const std::string names = names_of(joining.services); !names.empty())
    plan.push_back(fmt::format("{}: stopped and disabled", names));
  const std::string& datadir = joining.server.settings.datadir;
  if (joining.needs_copy()) {
    plan.push_back(fmt::format("all databases and accounts of {}, {}, are copied while clients write", primary,
                               joining.primary_size));
    plan.push_back(fmt::format("the copy replaces the content of '{}', which {}", datadir,
                               joining.has_no_user_data() ? "has no user data" : "is kept as DATADIR.systole-old"));
  } else {
    plan.push_back(fmt::format("'{}' keeps the complete copy from an earlier attempt", datadir));
  }
  plan.push_back(fmt::format("the cluster runs an instance of '{}' on {}, too, which follows {}", joining.names.clone(),
                             joining.cluster.self, primary));
  return plan;
}

Result<void> move_logs(const Joining& joining, Undo& undo) {
  const auto logs = mysql::old_logs(joining.server.settings.datadir, joining.server.options);  // a stop can add files
  if (!logs || logs->empty()) return logs ? Result<void>() : logs.error();
  const std::string time = time_for_names();
  undo.add("restore the old logs", [settings = joining.server.settings, files = *logs, time] {
    return mysql::move_logs_back(settings, files, time);
  });
  if (const auto done = mysql::move_logs_aside(joining.server.settings, *logs, time); !done) return done;
  say(fmt::format("  - renamed the old logs, such as '{}': their names begin with before-systole-{}\n", logs->front(),
                  time));
  return {};
}

/// Changes the configuration, and repeats that if another node joined at the same time and the number of instances is
/// wrong.
Result<void> enter_cluster(const SetupNames& names, const std::string& self) {
  const Deadline deadline = Deadline::in(sync_timeout);
  for (std::size_t reported = 0; !deadline.over();) {
    const auto now = read_cib_now(names);
    if (!now) return now.error();
    const bool listed = has(now->databases, self);
    const std::size_t instances = now->databases.size() + (listed ? 0 : 1);
    if (listed && instances == reported) return {};
    reported = instances;
    const auto set = modify_cib(joined_xml(names, self, instances));
    if (!set) return set.error();
  }
  return Error{Errc::timeout,
               fmt::format("the cluster's configuration does not keep {} as a node of the database", self)};
}

/// Reverts install_copy(), however far it came. `old` is the name that the former database gets.
Result<void> put_back(const Joining& joining, const std::string& old) {
  const mysql::CopyPlaces places(joining.server.settings);
  const auto lock = lock_instance(joining.names.resource);
  if (!lock) return lock.error();
  if (places.is_pending() && !places.is_moving()) return places.discard(places.ready());
  if (const auto settled = places.settle(*lock, joining.server.options); !settled) return settled;
  if (!may_exist(old)) return {};
  const auto copy = places.replace(*lock, old, joining.server.options);
  return copy ? places.discard(*copy) : copy.error();
}

/// Creates a missing datadir, and makes the server's user its owner.
Result<void> provide_datadir(const mysql::Settings& settings) {
  struct stat present {};
  const mode_t mode = ::stat(settings.datadir.c_str(), &present) == 0 ? present.st_mode & 07777U : 0700U;
  return mysql::Owner(settings).provide_folder(mysql::CopyPlaces(settings).datadir(), mode);
}

/// Replaces the database by a copy, and sets `old` to where it is afterwards.
Result<void> install_copy(const Joining& joining, Undo& undo, std::string& old) {
  const auto lock = lock_instance(joining.names.resource);
  if (!lock) return lock.error();
  if (const auto made = provide_datadir(joining.server.settings); !made) return made;
  const mysql::CopyPlaces places(joining.server.settings);
  if (const auto settled = places.settle(*lock, joining.server.options); !settled) return settled;
  if (!joining.needs_copy()) {
    // The interrupted replacement may have been that of put_back().
    if (check_datadir(joining.server.settings).state != State::copied)
      return Error{Errc::exists,
                   fmt::format("'{}' has its former database again: repeat this command", places.datadir())};
    say(fmt::format("  - '{}' already contains a copy\n", places.datadir()));
    return places.remove_incoming();
  }
  const auto name = places.free_name();
  if (!name) return name.error();
  if (const auto moved = move_logs(joining, undo); !moved) return moved;
  undo.add("remove the incomplete copy", [places] { return places.remove_incoming(); });
  say(fmt::format("  - copying {} from {}\n", joining.primary_size, joining.cluster.view.record.primary));
  const Time begin = boot_time();
  if (const auto copied = fetch_copy(joining.names.resource); !copied) return copied;
  say(fmt::format("  - copied in {:.1f} s\n", static_cast<double>(to_ms(boot_time() - begin)) / 1000));
  old = *name;
  // The service must not start a part of a database.
  undo.add(
      fmt::format("restore '{}'", places.datadir()), [&joining, &old] { return put_back(joining, old); },
      Undo::Weight::decides);
  const auto replaced = places.replace(*lock, mysql::database_in(places.incoming()), joining.server.options);
  if (!replaced) return replaced.error();
  old = *replaced;
  if (!joining.has_no_user_data()) say(fmt::format("  - moved the content of '{}' to '{}'\n", places.datadir(), old));
  return places.remove_incoming();
}

/// The cluster must start nothing here before there is a copy, and must forget its earlier attempts.
Result<void> take_out(const Joining& joining) {
  if (!joining.replaced) return {};
  const auto out = unlist(joining.names, joining.cluster.self,
                          [&] { return control::wait_until_idle(joining.cluster.crmd, tool_timeout); });
  if (!out) return out;
  if (const auto forgotten = forget_failures(joining.names, joining.cluster.crmd); !forgotten) return forgotten;
  say(fmt::format("  - removed the cluster's entry for a copy on another machine named {}\n", joining.cluster.self));
  return {};
}

Result<void> prepare(const Joining& joining, Undo& undo, std::string& old) {
  // What an earlier run has done to the data, the logs and the settings cannot be undone, so no service may start.
  Undo unused(complain);
  SetupSteps steps(joining.names, joining.server, joining.drop_in.ours ? unused : undo);
  const unsigned id = server_id_of(joining.cluster.cib, joining.cluster.self);
  const std::vector<std::function<Result<void>()>> all{
      [&] { return take_out(joining); },
      [&]() -> Result<void> {  // before a rollback could start the service on a part of a database
        if (joining.data.state != State::moving) return {};
        const auto lock = lock_instance(joining.names.resource);
        return lock ? mysql::CopyPlaces(joining.server.settings).settle(*lock, joining.server.options) : lock.error();
      },
      [&] { return steps.publish(joining.names.address_attribute(), joining.cluster.self, joining.cluster.address); },

      [&] { return steps.write_credentials(joining.primary.password, joining.password_round); },
      [&] { return steps.remember_services(joining.before); },
      [&] { return steps.write_drop_in(joining.drop_in, id, joining.before, joining.log_options); },
      [&] { return steps.adopt_unit(joining.unit); },
      [&] { return steps.retire_services(joining.services); },
      // Not earlier, because these settings may not suit the database that the service would start.
      [&] { return steps.adopt_settings(joining.drop_in, joining.adoption, joining.cluster.view.record.primary); },
      [&] { return install_copy(joining, undo, old); },
      // A record that this node has kept is that of its former database.
      [&] { return mysql::OwnCopy(agents::paths_from(process_environment()), joining.names.resource).remove(); },
      [&] {
        undo.add(
            fmt::format("remove {} from the nodes of the database", joining.cluster.self),
            [&joining] {
              return leave_cluster(joining.names, joining.cluster.self, joining.cluster.crmd,
                                   joining.server.settings.place());
            },
            Undo::Weight::decides);
        return enter_cluster(joining.names, joining.cluster.self);
      },
  };
  if (const auto done = run_steps(all); !done) return done;
  say(fmt::format("  - the cluster runs '{}' on {}, too\n", joining.names.clone(), joining.cluster.self));
  return {};
}

/// A third database is a replica that the record does not name.
bool is_whole(const MysqlView& view) {
  if (view.record.primary == view.self) return is_primary(view);
  return is_primary(view) && !is_stalled(view) && !view.record.in_sync.empty() &&
         (view.record.in_sync == view.self || view.is_replicating(view.self));
}

/// A failure is not rolled back: the node has a complete copy, and the cluster knows it.
int wait_for_sync(const Joining& joining, Log& log) {
  const Time begin = boot_time();
  const auto check_again = [&] { return check_database(joining.names.resource, process_environment(), log); };
  say(fmt::format("  - waiting until {} is in sync\n", joining.cluster.self));
  const auto reached = await_cluster(joining.names, sync_timeout, check_again, is_whole);
  if (!reached) {
    complain(
        fmt::format("systole mysql join: {} is in the cluster and stays there, but is not in sync yet: {}\n"
                    "See 'systole mysql status' and 'systole status'. Fix the cause, then run this command again.\n",
                    joining.cluster.self, reached.error().what));
    return InterruptMark::is_set() ? interrupted_exit_code : exit_code::error;
  }
  // The cluster manager learns a moment later that the replica can be promoted; 'systole status' would report a
  // problem.
  if (joining.cluster.crmd) (void)control::wait_until_idle(true, tool_timeout);
  say(fmt::format("\n{} is a replica in sync now ({:.1f} s after the copy).\n\n{}", joining.cluster.self,
                  static_cast<double>(to_ms(boot_time() - begin)) / 1000, status_or_error(check_again())));
  return exit_code::ok;
}

int act(const Joining& joining, Log& log) {
  const InterruptMark mark;
  const TerminalMayGo terminal;
  if (joining.joined) {
    say(fmt::format("{} already has a copy and is in the cluster.\n", joining.cluster.self));
    if (const auto counted = enter_cluster(joining.names, joining.cluster.self); !counted)
      return refuse("join", {counted.error().what});
    return wait_for_sync(joining, log);
  }
  Undo undo(complain);
  std::string old;
  const auto done = prepare(joining, undo, old);
  if (!done && joining.drop_in.ours)
    return take_back("join", done.error(), undo,
                     "An earlier run had taken the server over. Repeat this command, or give the server back with "
                     "'systole mysql leave'.");
  if (!done) return take_back("join", done.error(), undo);
  if (joining.has_no_user_data())
    if (const auto gone = mysql::CopyPlaces(joining.server.settings).discard(old); !gone)
      complain(fmt::format("systole mysql join: {}\n", gone.error().what));
  return wait_for_sync(joining, log);
}

}  // namespace

int mysql_join(const SetupOptions& options) {
  if (!is_database_name(options.resource))
    return refuse("join",
                  {fmt::format("'{}' is not a valid database name: use a letter, then letters, digits, - _ and .",
                               options.resource)});
  const auto lock = lock_setup();
  if (!lock) return refuse("join", {lock.error().what});
  Log log;
  agents::open_log(log, process_environment(), "mysql", {.stderr_is_terminal = false});
  const Joining joining = prepare_joining(options, log);
  if (!joining.faults.empty()) return refuse("join", joining.faults);
  if (!joining.joined && !joining.primary.tls.required)
    say(fmt::format("Note: the database on {} does not offer TLS: replication between the nodes is not encrypted\n",
                    joining.cluster.view.record.primary));
  if (!joining.joined) {
    say(fmt::format("A replica of '{}' on {}, {} in {}:\n{}", joining.names.resource, joining.cluster.self,
                    joining.server.version, joining.server.settings.datadir, numbered(plan_of(joining))));
    if (!options.yes) return end_dry_run("join");
  }
  return act(joining, log);
}

}  // namespace systole::tools
