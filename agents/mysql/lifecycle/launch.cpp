// SPDX-License-Identifier: GPL-2.0-or-later
// The part of SqlServer that starts and ends the server's process. It never sends a signal to an unrelated process.
#include <fmt/format.h>
#include <signal.h>

#include <filesystem>

#include "agents/kit/manager.hpp"
#include "agents/mysql/binlog/relay_log.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/jobs/compare_process.hpp"
#include "agents/mysql/jobs/proxy.hpp"
#include "agents/mysql/lifecycle/next_start.hpp"
#include "agents/mysql/lifecycle/server_tls.hpp"
#include "agents/mysql/lifecycle/sql_server.hpp"
#include "agents/mysql/lifecycle/upgrade.hpp"
#include "agents/mysql/policy/init_file.hpp"
#include "agents/mysql/protocol/exit_reasons.hpp"
#include "agents/mysql/server/lazy_flushing.hpp"
#include "agents/mysql/server/log_place.hpp"
#include "agents/mysql/server/log_stamp.hpp"
#include "agents/mysql/server/lost_tables.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/private_server.hpp"
#include "agents/mysql/server/replication.hpp"
#include "agents/mysql/server/sessions.hpp"
#include "agents/mysql/server/unit.hpp"
#include "agents/mysql/server/variables.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "agents/mysql/workers/disk_check.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {

using agents::Call;

namespace {

/// Returns the name that the relay log has had so far. MariaDB notes it in a file, which may be lost; the
/// index has it, too.
Result<std::string> relay_log_of(const Settings& settings) {
  namespace fs = std::filesystem;
  const auto rights = Owner(settings).rights();
  if (!rights) return rights.error();
  const auto info = read_file(settings.datadir + "/relay-log.info");
  if (info) return relay_log_name(*info);
  std::optional<fs::directory_entry> newest;
  std::error_code failed, gone;
  for (fs::directory_iterator it(settings.datadir, failed), end; !failed && it != end; it.increment(failed))
    if (it->path().string().ends_with("-relay-bin.index") &&
        (!newest || it->last_write_time(gone) > newest->last_write_time(gone)))
      newest = *it;
  if (failed) return errno_error(fmt::format("listing '{}'", settings.datadir), failed.value());
  if (!newest && info.error().code != Errc::not_found) return info.error();
  return newest ? newest->path().stem().string() : relay_log_name({});
}

StartFailure why_it_ended(const Settings& settings, std::uintmax_t from) {
  const auto text = Owner(settings).read_tail(settings.log, from);
  if (!text || text->empty()) return classify_start_failure(text ? "its log is empty" : text.error().what);
  StartFailure failure = classify_start_failure(reason_in_log(*text));
  failure.exit_reason += fmt::format(" (log: {})", settings.log);
  return failure;
}

constexpr int starts_max = 3;
constexpr unsigned er_unknown_variable = 1193;

/// Starts the server and waits until it answers. If it is killed, for example by the kernel when memory is short, it is
/// started again, because a failed start would keep the node from serving for a while. If it cannot read its
/// certificate, for example because of SELinux, it is started without it: MariaDB would not start at all. Errors: io:
/// it ended by itself; timeout: it runs, but does not answer.
Result<void> run_server(const Settings& settings, ServerOptions& options, const Launch& launch, Call& call,
                        Deadline deadline) {
  std::error_code none;
  const std::uintmax_t log_before =
      std::filesystem::exists(settings.log, none) ? std::filesystem::file_size(settings.log, none) : 0;
  const auto log = open_error_log(settings);
  if (!log) return log.error();
  const auto context = prepare_context(settings);
  if (!context) return context.error();
  for (const std::string& fault : context->faults)
    call.log().warning("the server lacks settings of its unit: {}", fault);
  auto process = ServerProcess::spawn(command_line(options), *log, *context);
  if (!process) return process.error();
  Deadline question = deadline.within(1s);
  for (int starts = 1;;) {
    auto server = LocalServer::connect(settings, deadline.within(2s));
    if (server) return {};
    if (server.error().code == Errc::permission) return server.error();  // it is up, and waiting does not help
    const bool ended = process->ended_by(deadline.within(10ms));
    if (ended && process->was_killed() && ++starts <= starts_max) {
      process = ServerProcess::spawn(command_line(options), *log, *context);
      if (!process) return process.error();
      continue;
    }
    if (ended) {
      const StartFailure failure = why_it_ended(settings, log_before);
      if (!failure.concerns_tls || options.certificate.empty()) return Error{Errc::io, failure.exit_reason};
      call.log().warning("{}; starting it without its certificate", failure.exit_reason);
      options.certificate.clear();
      return run_server(settings, options, launch, call, deadline);
    }
    if (!question.over()) continue;
    if (deadline.over() || launch.gives_way())
      return Error{Errc::timeout, fmt::format("the server did not answer in time: {}", server.error().what)};
    question = deadline.within(1s);
  }
}

/// Returns "" if there is no certificate. The server runs all the same, and others can follow it if the account does
/// not require TLS.
std::string certificate_for(Call& call, const Settings& settings, const std::vector<std::string>& configured,
                            Cluster& cluster) {
  const auto file = provide_certificate(settings, configured, cluster);
  if (file) return *file;
  call.log().warning("cannot create a certificate for the server: {}", file.error().what);
  return {};
}

std::vector<std::string> with_kept_log(std::vector<std::string> options, const LogKeeping& keeping) {
  options.insert(options.end(), keeping.options.begin(), keeping.options.end());
  return options;
}

std::optional<bool> instrumented_by(const std::vector<std::string>& configured) {
  if (is_switched_on(configured, "performance-schema")) return true;
  return is_switched_off(configured, "performance-schema") ? std::optional(false) : std::nullopt;
}

/// Checks that a copy which runs for the first time is at the position where it was made; see Flavor::prepare().
Result<void> check_new_copy(const Variables& variables, const Settings& settings) {
  const auto state = copied_at(settings);
  if (!state) return state.error();
  if (!*state) return {};
  const GtidList position = position_of(**state);
  if (position_of(variables.replicated) != position || first_lost(position, variables.binlog_state))
    return Error{Errc::io,
                 "the server has not set the position of its new copy: see its log, and let the cluster start it"};
  return forget_copied(settings);
}

/// Has the server run `script`, and then its own init_file as far as a replica may.
Result<void> provide_start_script(const Settings& settings, const std::vector<std::string>& configured,
                                  std::string script, ServerOptions& options) {
  const auto own = options.replicates ? option_value(configured, "init-file") : std::nullopt;
  if (!own && script.empty()) return {};
  const auto context = prepare_context(settings);  // the file may be readable for a group of the unit
  const auto rights = context ? agents::Rights::of(context->user) : context.error();
  if (!rights) return rights.error();
  const std::filesystem::path datadir = settings.datadir;
  if (own) {
    const auto text = read_file(datadir / *own, 64 << 20);
    if (!text) return Error{Errc::invalid, "the server's init_file cannot be read: " + text.error().what};
    script += confined_script(*text);
    options.init_files.push_back(*own);
  }
  return write_file(options.init_files.emplace_back(datadir / start_script_file), script, false, 0600);
}

/// Returns why a running server must not join; "" if it may. It can have options that were never checked: it may have
/// been started by hand, or have read a file that its program skips when the agent asks (Configuration::complaint).
Result<std::string> why_server_is_unsafe(LocalServer& server, Deadline deadline) {
  const auto status = server.ask(std::string(server.dialect()[Phrase::show_log]), deadline);
  if (!status) return status.error();
  for (const auto& [column, option] :
       {std::pair{"Binlog_Do_DB", "binlog-do-db"}, std::pair{"Binlog_Ignore_DB", "binlog-ignore-db"}})
    if (const std::string value = status->text(0, column); !value.empty())
      return fmt::format(
          "the server's binary log is filtered ({}={}), so replicas would lack writes: remove the option and restart "
          "the server",
          option, value);
  const auto variables = server.ask("SHOW GLOBAL VARIABLES", deadline);
  if (!variables && variables.error().lacks_file())
    return std::string{};  // a full tmpdir must not keep it from serving
  if (!variables) return variables.error();
  for (std::size_t row = 0; row < variables->rows.size(); ++row)
    if (std::string why = why_variable_is_unsafe(variables->text(row, "Variable_name"), variables->text(row, "Value"));
        !why.empty())
      return why;
  return std::string{};
}

/// Waits for a clean end. While the disk is full, the server waits for room, and it looks for that only once a minute.
/// So the wait ends as soon as there is room: a server that is killed then recovers at its next start. Publishes the
/// cause, because the helper, which would do that, has ended.
bool ends_by_itself(Call& call, const Settings& settings, const ServerProcess& process, Deadline deadline) {
  bool was_full = false;
  while (!process.ended_by(deadline.within(1s))) {
    const bool full = is_full(settings.datadir);
    if (deadline.over() || (was_full && !full)) return false;
    if (full && !was_full && settings.promotable) {
      const ClusterManager shared(call.environment(), call.log(), call.meta().resource());
      auto reports = shared.reports(deadline.within(1s).at());
      const std::string self = agents::Attributes(call.environment()).local_node(deadline.within(1s).at());
      if (reports && reports->contains(self)) {
        reports->at(self).fault = {Fault::Kind::disk, settings.datadir + ": No space left on device"};
        if (const auto reported = shared.publish(reports->at(self), deadline.within(1s).at()); !reported)
          call.log().info("{}", reported.error().what);
      }
    }
    was_full = full;
  }
  return true;
}

/// Leaves the server three quarters of the time for a clean end, and then kills it. Its death may use a part of the
/// reserve: a server that can be killed must not make the stop fail.
Result<void> end_process(Call& call, const Settings& settings, const ServerProcess& process, int first,
                         Deadline deadline) {
  if (const auto asked = process.signal(first); !asked) return asked.error();
  [[maybe_unused]] const auto woken = process.signal(SIGCONT);  // a process stopped by SIGSTOP cannot react
  if (ends_by_itself(call, settings, process, deadline.within(deadline.left() * 3 / 4))) return {};
  call.log().warning("the server, pid {}, did not exit when asked: killed it", process.pid());
  if (const auto killed = process.signal(SIGKILL); !killed) return killed.error();
  if (process.ended_by(Deadline(deadline.at() + call.reserve() / 2))) return {};
  return Error{Errc::timeout,
               "the server did not exit even after SIGKILL, because it hangs in the kernel: check its disk"};
}

}  // namespace

bool is_new_machine(const Settings& settings) {
  if (!settings.awaits_join) return false;
  const auto identity = database_identity(settings);
  return identity && *identity == no_database;
}

Result<ServerProcess> find_server(const Settings& settings, const Program& program) {
  if (is_new_machine(settings)) return Error{Errc::not_found, std::string(not_joined)};
  ServerPlace place = settings.place();
  auto found = ServerProcess::find(place);
  if (program.knows_datadir || program.configuration_fault.empty() || !is_absent(found)) return found;
  place.datadir.clear();
  if (is_absent(ServerProcess::find(place))) return found;
  return Error{Errc::io, fmt::format("a database server is running, and it may be this resource's, whose datadir is "
                                     "unknown: {}",
                                     program.configuration_fault)};
}

Result<bool> SqlServer::is_running() {
  const auto found = find_server(settings_, program_);
  if (found || is_absent(found)) return found.has_value();
  return found.error();
}

bool SqlServer::is_working(Time deadline) {
  const auto process = find_server(settings_, program_);
  return process && process->works_before(Deadline(deadline));
}

Reply SqlServer::prepare(const Lock& lock, const Record& record, Time deadline) {
  // A start that hangs until its timeout would hold up the promotion of another node. So would further attempts, which
  // the manager does not make after this code. The start watch has it try again when the disk answers.
  const bool is_primary = record.primary == cluster_.self(), is_only_copy = is_primary && record.in_sync.empty();
  if (const auto user = Owner(settings_).user(); user && record.exists() && !is_only_copy)
    if (const auto answers =
            check_disk_answers(settings_.datadir, *user, deadline, binary_log_of(settings_, program_.options));
        !answers) {
      disk_hung_ = true;
      return {.code = OcfCode::not_installed, .reason = answers.error().what};
    }
  // A copy can replace a database whose manifest is damaged, and has no log yet.
  auto keeping = keep_log_place(settings_, program_.options);
  const auto old =
      CopyPlaces(settings_).adopt(lock, keeping ? with_kept_log(program_.options, *keeping) : program_.options);
  if (!old) return failure(old.error().what);
  keeping = keep_log_place(settings_, program_.options);
  if (!keeping) return failure(keeping.error().what);
  log_keeping_ = std::move(*keeping);
  const std::string log = binary_log_of(settings_, with_kept_log(program_.options, log_keeping_));
  if (!log_keeping_.warning.empty()) {
    call_.log().warning("{}", log_keeping_.warning);
    agents::report_event(call_, log_keeping_.warning, true);
  }
  if (!old->empty()) call_.log().notice("the copy replaces the database, which is now in '{}'", *old);
  if (const auto gone = remove_unfinished_redo_log(settings_, program_.options); !gone)
    call_.log().warning("{}", gone.error().what);
  if (Reply prepared = prepare_machine(lock, settings_, call_, cluster_, record, Deadline(deadline)); !prepared.is_ok())
    return prepared;
  if (settings_.promotable) {
    const auto outdated = outdated_system_tables(settings_, call_.log(), Deadline(deadline).within(5s));
    if (!outdated) return {.code = OcfCode::not_installed, .reason = outdated.error().what};
    old_tables_ = *outdated;
  }
  if (const auto checked = LazyFlushing(settings_).note_exit(); !checked) return failure(checked.error().what);
  if (record.exists()) {
    const auto restored = mark_partial_restore(settings_, log);
    if (!restored) return failure(restored.error().what);
    if (!restored->empty()) call_.log().warning("this database needs a new copy: {}", *restored);
    const auto lost = mark_lost_definitions(settings_, !is_primary);
    if (!lost) return failure(lost.error().what);
    if (!lost->empty()) call_.log().warning("{}", *lost);
    if (!lost->empty() && is_primary) agents::report_event(call_, *lost, true);
  } else if (settings_.promotable && !identity_mark(settings_).may_be_set()) {  // the stamp is of an earlier cluster
    if (const auto gone = remove_log_stamp(settings_, log); !gone) return failure(gone.error().what);
  }
  // Keep what the stop after a failed start must withdraw.
  cluster_.remember([&](LastKnown& last_known) {
    last_known = {
        .readable = last_known.readable,
        .parameters = settings_.launch_parameters,
        .variables = settings_.variables,
        .options = settings_.promotable ? join(hidden_options(program_.options), ";") : "",
        .copies = old->empty() ? last_known.copies : after_copy(last_known.copies, boot_seconds(), record.epoch)};
  });
  return {};
}

Result<std::string> SqlServer::check_last_exit() {
  return mark_unrecovered_tables(settings_);
}

Result<void> SqlServer::launch(const Lock&, const Launch& launch, Time deadline) {
  const std::vector<std::string> configured = with_kept_log(program_.options, log_keeping_);
  const auto relay_log = sets_option(configured, "relay-log") ? std::string{} : relay_log_of(settings_);
  if (!relay_log) return Error{Errc::corrupt, "the name of the relay log is unknown: " + relay_log.error().what};
  ServerOptions options{
      .binary = settings_.binary,
      .config = settings_.config,
      .datadir = settings_.datadir,
      .user = settings_.user,
      .log = settings_.log,
      .pid = settings_.pid,
      .socket = settings_.socket,
      .additional =
          with_kept_log(with_variables(settings_.additional, usable_variables(settings_.variables)), log_keeping_),
      .hidden_folders = CopyPlaces(settings_).hidden_folders(),
      .role = launch.cuts_tail ? Role::replica : Role::primary,
      .log_bin_configured = !settings_.promotable || sets_option(configured, "log-bin"),
      .replicates = settings_.promotable,
      .relay_log = *relay_log,
      .acknowledges = launch.acknowledges,
      .extra_port = settings_.extra_port,
      .extra_connections_configured = sets_option(configured, "extra-max-connections"),
      .instrumented = instrumented_by(configured),
      .sync_relay_log = launch.flushes,
      .product = settings_.product,
      .certificate = settings_.promotable ? certificate_for(call_, settings_, configured, cluster_) : std::string{}};
  for (const std::string& limit :
       redo_log_limits(settings_, with_variables(configured, usable_variables(settings_.variables)))) {
    call_.log().warning("the disk has no room for the configured size of the redo log: starting with {}", limit);
    options.additional.push_back(limit);
  }
  if (lacks_setups_address(call_, settings_, configured) && has_network_address(cluster_)) {
    call_.log().warning("the file that the setup has added to the server's configuration is gone: starting with {}",
                        setups_address);
    options.additional.emplace_back(setups_address);
  }
  const auto primary = [&] { return cluster_.server_of(launch.primary); };
  std::string script;
  const Preparation what{settings_, options, configured, primary, cluster_.archives(), script};
  if (const auto prepared = flavor_.prepare(what, Deadline(deadline), call_.log()); !prepared) return prepared;
  if (const auto provided = provide_start_script(settings_, configured, script, options); !provided) return provided;
  return run_server(settings_, options, launch, call_, Deadline(deadline));
}

Result<void> SqlServer::check_recovery(bool is_replica, Time deadline) {
  auto unproven = [&]() -> Result<TableSet> {
    auto server = LocalServer::connect(settings_, Deadline(deadline));  // the check may change its session's settings
    if (!server) return server.error();
    SessionGuard guard(settings_, call_.log(), "the start");
    const BlockerKiller precedence(*server, settings_, guard, rejoin_grace);
    return flavor_.check_recovery(*server, settings_, is_replica, Deadline(deadline), call_.log());
  }();
  if (!unproven) {
    call_.log().warning("all tables will be compared, because the crash recovery cannot be checked: {}",
                        unproven.error().what);
    unproven = TableSet{unread_log, system_tables};
  }
  if (!unproven->empty()) unproven->insert(after_crash);
  return ComparedMark(settings_).add_unproven(*unproven);
}

Result<void> SqlServer::abandon_copy(const Lock& lock) {
  return CopyPlaces(settings_).abandon_incoming(lock);
}

Reply SqlServer::make_ready(const Lock&, Time until) {
  const Deadline deadline(until);
  if (old_tables_) upgrade_system_tables(call_, settings_, *old_tables_, deadline.within(deadline.left() / 2));
  const auto connected = connection(until);
  if (!connected) return failure(connected.error().what);
  LocalServer& server = **connected;
  const auto variables = server.variables(deadline);
  if (!variables) return failure(variables.error().what);
  if (!variables->log_bin)
    return {OcfCode::bad_arguments, "the server writes no binary log: remove skip-log-bin from its configuration"};
  const auto unsafe = why_server_is_unsafe(server, deadline);
  if (!unsafe) return failure(unsafe.error().what);
  if (!unsafe->empty()) return {OcfCode::bad_arguments, *unsafe};
  if (const auto loaded = server.ask(
          fmt::format("SELECT @@global.{}_enabled, @@global.{}_enabled", server.dialect()[Phrase::semi_sync_source],
                      server.dialect()[Phrase::semi_sync_replica]),
          deadline);
      !loaded && loaded.error().number == er_unknown_variable)
    return {OcfCode::not_installed,
            fmt::format("the server has not loaded semi-sync, see its log. If it has the old plugins, {}",
                        old_plugins_advice)};
  if (!variables->read_only)  // it was not started by this agent
    if (const auto closed = server.make_read_only(settings_, deadline, false); !closed)
      return failure("the server is running, but cannot be made read-only: " + closed.error().what);
  if (const auto checked = check_new_copy(*variables, settings_); !checked) return failure(checked.error().what);
  if (const auto gone = Owner(settings_).remove_file(fmt::format("{}/{}", settings_.datadir, start_script_file)); !gone)
    call_.log().info("{}", gone.error().what);
  const auto id = flavor_.take_id_at_start(server, settings_, deadline);
  if (!id) return failure(id.error().what);
  // Sessions that are open already keep the former id.
  if (const auto noted = ReadOnlyIds(settings_).add({variables->server_id, *id}); !noted)
    call_.log().info("the server's id was not noted: {}", noted.error().what);
  if (const auto reported = announce_tls(settings_, server, cluster_, deadline); !reported)
    call_.log().warning("the other nodes do not know this server's certificate: {}", reported.error().what);
  return {};
}

Result<void> SqlServer::shut_down(bool kills, Time deadline) {
  if (const auto runs = is_running(); !kills && settings_.promotable && runs && *runs) {
    const Deadline soon = Deadline(deadline).within(1s);
    const auto server = sampler_.connect(soon);
    if (const auto noted = server ? note_read_only_id(**server, settings_, soon) : server.error(); !noted)
      call_.log().info("the server's id was not noted: {}", noted.error().what);
    if (const auto flushed = end_lazy_flushing(Deadline::in(Deadline(deadline).left() / 4).at()); !flushed)
      call_.log().warning("this replica may need a new copy: {}", flushed.error().what);
    if (const auto ready = flavor_.prepare_shutdown(settings_, Deadline(deadline).within(2s), call_.log()); !ready)
      call_.log().info("the shutdown may take longer: {}", ready.error().what);
  }
  sampler_.disconnect();
  // There can be more than one only if a second server was started by hand.
  for (auto process = find_server(settings_, program_); !is_absent(process);
       process = find_server(settings_, program_)) {
    if (!process) return process.error();
    if (const auto ended = end_process(call_, settings_, *process, kills ? SIGKILL : SIGTERM, Deadline(deadline));
        !ended)
      return ended;
    call_.log().info("the server, pid {}, has exited", process->pid());
  }
  // The server is off, even if the cluster manager does not answer what follows.
  if (call_.action() == "stop")
    agents::end_process_after(call_.left() + call_.reserve() * 3 / 4, "", static_cast<int>(OcfCode::ok));
  // The pid file and the socket of a killed server stay until the next start: they may be on a disk that hangs.
  if (const auto ended = end_proxy(call_); !ended) call_.log().info("{}", ended.error().what);
  cluster_.withdraw();
  return {};
}

Result<void> SqlServer::kill() {
  const auto process = find_server(settings_, program_);
  return process ? process->signal(SIGKILL) : process.error();
}

}  // namespace systole::mysql
