// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/steps.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <set>
#include <utility>

#include "agents/kit/attributes.hpp"
#include "agents/kit/values.hpp"
#include "agents/mysql/protocol/errors.hpp"
#include "agents/mysql/server/credentials.hpp"
#include "agents/mysql/server/log_stamp.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/private_server.hpp"
#include "agents/mysql/server/server_config.hpp"
#include "agents/mysql/server/unit.hpp"
#include "agents/mysql/server/variables.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "agents/mysql/workers/port_filter.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"
#include "common/os/interrupt.hpp"
#include "common/os/staged_files.hpp"
#include "services/control/commands.hpp"
#include "tools/mysql/dropin.hpp"

namespace systole::tools {
namespace {

constexpr Duration start_timeout = 10min, end_timeout = 10min, idle_timeout = 180s, check_again = 250ms;
constexpr int secret_mode = 0600, public_mode = 0644;
constexpr std::string_view log_folder = "/var/log/mysql", log_rotation = "/etc/logrotate.d/mariadb";
/// For the socket of a server that is being prepared.
constexpr const char* private_folder = "/run/systole-mysql";

/// Returns whether a read has failed without showing that there is nothing to read.
bool is_unknown(const Result<std::string>& read) {
  return !read && read.error().code != Errc::not_found;
}

/// Returns whether MariaDB's package rotates logs in log_folder. Debian's rule does, but its package does not always
/// create the folder; the agent creates it when it starts the server.
bool has_log_folder() {
  if (is_folder(std::string(log_folder))) return true;
  const auto rule = read_file(std::string(log_rotation));
  return rule && rule->contains(fmt::format("{}/", log_folder));
}

/// `before` is what read_file() has returned: a text, or that there was no file.
Result<void> restore_file(const std::string& path, const Result<std::string>& before) {
  if (!before) return remove_file(path);
  StagedFiles files;
  const auto staged = files.replace(path, *before);
  return staged ? files.put() : staged;
}

/// Undo restores the previous content.
Result<void> put_file(const std::string& path, std::string_view text, int mode, Undo& undo) {
  const auto before = read_file(path);
  if (is_unknown(before)) return before.error();
  if (before && *before == text) return {};
  StagedFiles files;
  const auto staged = before ? files.replace(path, text) : files.add_new(path, text, static_cast<mode_t>(mode));
  if (!staged) return staged;
  if (const auto put = files.put(); !put) return put;
  undo.add(fmt::format("{} {}", before ? "restore" : "remove", path), [=] { return restore_file(path, before); });
  return {};
}

Error overridden(const OwnServer& server, const std::string& file, const std::string& option, const std::string& value,
                 const std::string& found) {
  const std::string place = place_of_option(server.settings.config, option, found);
  return {Errc::refused,
          without_controls(fmt::format("the server uses {}={} instead of {} from '{}': remove {}", option, found, value,
                                       file, place.empty() ? "the line that it reads later" : place))};
}

Result<void> check_obeyed(const OwnServer& server, const std::string& file, const std::string& option,
                          const std::string& value) {
  const auto all = mysql::configured_options(server.settings, process_environment(), Deadline::in(tool_timeout));
  if (!all) return all.error();
  const auto found = mysql::option_value(*all, option);
  if (found == value) return {};
  return overridden(server, file, option, value, found.value_or(""));
}

/// Asks the server for the options that it finds by itself, and fails if the agent's option file lacks one of them.
Result<void> check_one_option_file(mysql::Settings settings) {
  settings.config = mysql::main_option_file();
  Environment env = process_environment();
  for (const char* const name : {"HOME", "MYSQL_HOME", "MARIADB_HOME"}) env[name] = "/nonexistent";  // as in a service
  const auto kept = mysql::configured_options(settings, env, Deadline::in(tool_timeout));
  const std::string file = std::exchange(settings.config, "");
  const auto all = kept ? mysql::configured_options(settings, env, Deadline::in(tool_timeout)) : kept;
  if (!all) return all.error();
  const auto lost = std::ranges::find_if(*all, [&](const std::string& option) { return !has(*kept, option); });
  if (lost == all->end()) return {};
  return Error{Errc::refused,
               fmt::format("the server reads both '{}' and another option file, which sets {}, but in the cluster only "
                           "one ('{} --verbose --help' lists them): move the settings of the file that its package did "
                           "not install to the other one's folder of included files, and delete it",
                           file, without_controls(lost->substr(0, lost->find('='))), settings.binary)};
}

std::string listed_options(const Adoption& options) {
  std::string text;
  for (const auto& [name, value, is_bare] : options)
    text += fmt::format("\n       {}{}{}", name, is_bare ? "" : " = ", without_controls(value));
  return text;
}

/// A socket starts its service, but cannot be started while the service is running.
std::vector<OwnService> sockets_first(std::vector<OwnService> services) {
  std::stable_partition(services.begin(), services.end(),
                        [](const OwnService& each) { return each.name.ends_with(".socket"); });
  return services;
}

Result<void> restore_services(const std::vector<OwnService>& wanted) {
  for (const OwnService& each : wanted)
    if (const auto done = set_locked(each, false); !done) return done;
  for (const OwnService& each : sockets_first(wanted)) {
    if (each.enabled)
      if (const auto done = set_at_boot(each, true); !done) return done;
    if (each.active)
      if (const auto done = set_running(each, true); !done) return done;
  }
  return {};
}

std::string words_for_restoring(const std::vector<OwnService>& wanted) {
  std::vector<std::string> steps;
  for (const OwnService& each : wanted) {
    if (!each.enabled && !each.active) steps.push_back("release " + each.name);
    if (each.enabled) steps.push_back("enable " + each.name);
    if (each.active) steps.push_back("start " + each.name);
  }
  return join(steps, ", ");
}

/// Waits until the server and the address are gone and the cluster is idle: a probe in progress could find, and the
/// cluster then stop, a server that is started afterwards.
Result<void> wait_for_end(bool crmd, const mysql::ServerPlace& place, const std::string& ip) {
  if (const auto idle = control::wait_until_idle(crmd, idle_timeout); !idle) return idle;
  const auto ours = [&] { return has_address(addresses_with_networks(), ip); };
  const Time deadline = boot_time() + idle_timeout;
  while (!is_absent(mysql::ServerProcess::find(place)) || ours())
    if (!pause_for(100ms, deadline))
      return Error{Errc::timeout, "the server or its address is still active on this node"};
  return {};
}

DropInSeen check_drop_in(const OwnServer& server, const std::string& resource) {
  const auto files = list_folder(server.include_folder);
  if (!files) return {.path = {}, .fault = files.error().what};
  DropInSeen seen{.path = fmt::format("{}/{}", server.include_folder, drop_in_name(*files))};
  const auto text = read_file(seen.path);
  if (is_unknown(text)) seen.fault = text.error().what;
  if (!text) return seen;
  seen.ours = is_drop_in_of(*text, resource);
  if (!seen.ours) {
    seen.fault = fmt::format("'{}' already exists, but was not written for the database '{}': move it away", seen.path,
                             resource);
    return seen;
  }
  for (const std::string& line : services_noted(*text))
    if (const auto service = parse_service(line)) seen.services.push_back(*service);
  return seen;
}

Result<void> forget_in_cluster(const std::string& resource, const std::string& node) {
  const Environment env = process_environment();  // the others refer to it
  const agents::Attributes attributes(env);
  Log log;
  const mysql::ClusterManager shared(env, log, resource);
  const Time deadline = boot_time() + tool_timeout;
  const auto reports = shared.reports(deadline);
  if (!reports) return reports.error();
  for (const auto& [each, report] : *reports)
    for (const std::string& name : {mysql::report_attribute(resource), "master-" + resource})
      if (const auto gone = attributes.delete_transient(name, each, deadline); !gone) return gone;
  const auto record = shared.record(deadline);
  if (!record) return record.error();
  return record->primary == node ? shared.remove(deadline) : Result<void>();
}

}  // namespace

SetupState check_setup(const SetupOptions& options, Log& log) {
  SetupState setup{.options = options, .names = {options.resource}};
  if (::geteuid() != 0) setup.faults.emplace_back("this command needs root");
  setup.cluster = check_cluster(options, setup.names, log);
  setup.server = check_server(setup.names.credentials_file());
  for (const auto* from : {&setup.cluster.faults, &setup.server.faults})
    setup.faults.insert(setup.faults.end(), from->begin(), from->end());
  if (!setup.server.include_folder.empty()) setup.drop_in = check_drop_in(setup.server, options.resource);
  return setup;
}

void check_option_files(SetupState& setup) {
  if (!setup.server.layout_known) return;
  if (const auto all = check_one_option_file(setup.server.settings); !all) setup.faults.push_back(all.error().what);
}

void check_services(SetupState& setup) {
  if (const auto services = find_services())
    setup.services = *services;
  else
    setup.faults.push_back(services.error().what);
  setup.before = setup.drop_in.ours ? setup.drop_in.services : setup.services;
  if (setup.drop_in.ours) return;
  // If this machine replaces another one, the cluster may already have stopped the service's server.
  for (OwnService& each : setup.before) each.active = each.active || each.enabled;
}

void check_started_by_service(SetupState& setup) {
  if (setup.server.pid && std::ranges::none_of(setup.services, &OwnService::active))
    setup.faults.push_back(
        fmt::format("the server is running (pid {}), but was not started by a service of this machine: stop it",
                    *setup.server.pid));
}

void check_unit(SetupState& setup, const std::string& primary) {
  const std::string& name = setup.server.settings.unit;
  if (name.empty()) return;
  const auto own = mysql::read_unit(setup.server.settings);
  if (!own) return setup.faults.push_back(own.error().what);
  std::string& plan = setup.unit.plan;
  plan = fmt::format("the server keeps the environment, the limits and the sandbox of {}", name);
  if (!own->ignored.empty()) plan += ", EXCEPT for " + join(own->ignored, ", ");
  for (const std::string& fault : own->faults) plan += "\n     BUT " + fault;
  if (!setup.cluster.view.reports.contains(primary)) return;
  const mysql::UnitSummary model = mysql::parse_summary(setup.cluster.view.reports.at(primary).checks.unit);
  if (model.contains(mysql::unit_outdated)) {
    plan += fmt::format("\n     NOTHING is copied from the unit on {}, which has changed since its server was started",
                        primary);
    return;
  }
  setup.unit.path = fmt::format("/etc/systemd/system/{}.d/90-systole-settings.conf", name);
  if (const auto lines = mysql::lines_to_adopt(own->summary, model); !lines.empty()) {
    setup.unit.text =
        fmt::format("# Taken over from {} by 'systole mysql join'. You may edit this file.\n[Service]\n{}\n", primary,
                    join(lines, "\n"));
    plan += fmt::format("\n     {} gets these settings of {}:\n       {}", setup.unit.path, primary,
                        join(lines, "\n       "));
  }
  for (const auto& [setting, value] : model)
    if (setting != mysql::unit_fault && !own->summary.contains(setting) &&
        mysql::lines_to_adopt({}, {{setting, value}}).empty())
      plan +=
          fmt::format("\n     {} is set on {}, and NOT copied: see 'systemctl cat {}' there", setting, primary, name);
}

void check_adoption(SetupState& setup, const MysqlClient& model, std::string_view origin, const AdoptionFacts& facts) {
  const auto plan = plan_adoption(setup.server, model, facts);
  if (!plan)
    return setup.faults.push_back(fmt::format("cannot take over the settings of {}: {}", origin, plan.error().what));
  for (const std::string& each : plan->exceptions) setup.not_adopted.push_back(without_controls(each));
  for (const ServerOption& each : plan->options) {
    const bool is_of_log =
        each.name.starts_with("binlog_") || each.name.starts_with("log_bin_") || each.name == "expire_logs_days";
    (is_of_log && !setup.server.has_log() ? setup.log_options : setup.adoption).push_back(each);
  }
}

std::string adoption_plan(const SetupState& setup, std::string_view origin) {
  return fmt::format("{} gets these settings of {}:{}", setup.drop_in.settings_path(), origin,
                     listed_options(setup.adoption));
}

std::string drop_in_plan(const SetupState& setup) {
  return fmt::format("{} makes the server listen on the network, with server-id {} and a binary log{}{}",
                     setup.drop_in.path, server_id_of(setup.cluster.cib, setup.cluster.self),
                     setup.log_options.empty() ? "" : ":", listed_options(setup.log_options));
}

Result<void> run_steps(const std::vector<std::function<Result<void>()>>& steps) {
  for (const auto& step : steps) {
    if (const auto allowed = not_interrupted(); !allowed) return allowed;
    if (const auto done = step(); !done) return done;
  }
  return {};
}

Result<void> SetupSteps::publish(const std::string& name, const std::string& node, const std::string& value) {
  static const Environment env = process_environment();
  const auto set = [name, node](const std::string& to) {
    const agents::Attributes attributes(env);
    return to.empty() ? attributes.delete_permanent(name, node, boot_time() + tool_timeout)
                      : attributes.set_permanent(name, to, node, boot_time() + tool_timeout);
  };
  const auto known = agents::Attributes(env).permanent(name, node, boot_time() + tool_timeout);
  if (is_unknown(known)) return known.error();
  const std::string before = known ? *known : std::string{};
  if (before == value) return {};
  if (const auto done = set(value); !done) return done;
  undo_.add(fmt::format("restore the node attribute {} of {}", name, node), [=] { return set(before); });
  if (!value.empty()) say(fmt::format("  - {} of {} is {}\n", name, node, value));
  return {};
}

Result<void> SetupSteps::write_credentials(const std::string& password, const mysql::PasswordRound& round) {
  const std::string path = names_.credentials_file();
  const auto before = read_file(path);
  if (is_unknown(before)) return before.error();
  const std::string heading = fmt::format(
      "# Accounts of the database '{}': parameter credentials of ocf:systole:mysql. Secret.\n", names_.resource);
  const std::string text =
      mysql::with_replication_account(before ? *before : heading, {std::string(replication_user), password}, round);
  if (const auto sound = mysql::parse_credentials(text); !sound) return sound.error();
  if (const auto done = put_file(path, text, secret_mode, undo_); !done) return done;
  say(fmt::format("  - {} contains the replication password\n", path));
  return {};
}

Result<void> SetupSteps::remember_services(const std::vector<OwnService>& before) {
  if (before.empty()) return {};
  undo_.add(words_for_restoring(before), [before, drop_adopted = drop_adopted_] {
    const auto restored = restore_services(before);
    if (restored || !drop_adopted) return restored;
    say("  rollback: the server does not start with the settings that were taken over; trying without them\n");
    const auto dropped = drop_adopted();
    return dropped ? restore_services(before) : dropped;
  });
  return {};
}

Result<void> SetupSteps::write_drop_in(const DropInSeen& seen, unsigned server_id,
                                       const std::vector<OwnService>& before, const Adoption& log_options) {
  DropInFacts facts{.resource = names_.resource,
                    .server_id = server_id,
                    .names_needed = server_.names_needed,
                    .product = server_.settings.product};
  facts.log_bin_set = mysql::sets_option(server_.options, "log-bin");
  facts.log_lines = option_lines(log_options);
  facts.relay_log_set = mysql::sets_option(server_.options, "relay-log");
  if (!mysql::sets_option(server_.options, "log-error") && has_log_folder())
    facts.error_log = fmt::format("{}/error.log", log_folder);
  if (!mysql::sets_option(server_.options, "socket")) facts.socket = server_.settings.socket;
  for (const OwnService& each : before) facts.services.push_back(describe(each));
  if (seen.ours)  // it stays as it is, because its options now look like the administrator's
    undo_.add(fmt::format("remove {}", seen.path), [path = seen.path] { return remove_file(path); });
  else if (const auto done = put_file(seen.path, drop_in_text(facts), public_mode, undo_); !done)
    return done;
  // The place of the drop-in decides which option file the agent uses from now on.
  if (const auto all = check_one_option_file(server_.settings); !all) return all;
  if (const auto used = check_obeyed(server_, seen.path, "bind-address", "*"); !used) return used;
  if (const auto used = check_obeyed(server_, seen.path, "server-id", std::to_string(server_id)); !used) return used;
  say(fmt::format("  - {}: bind-address, server-id, binary log\n", seen.path));
  return {};
}

Result<void> SetupSteps::adopt_settings(const DropInSeen& seen, const Adoption& options, std::string_view origin) {
  if (options.empty()) return {};
  const std::string path = seen.settings_path();
  const auto before = read_file(path);
  if (is_unknown(before)) return before.error();
  const std::string added = adoption_text(options, origin);
  const std::string text = !before ? added : before->ends_with(added) ? *before : *before + "\n" + added;
  if (const auto done = put_file(path, text, public_mode, undo_); !done) return done;
  drop_adopted_ = [=] { return restore_file(path, before); };
  // With another value of these, the server could not use the data or follow the primary. Any other difference becomes
  // a finding.
  const auto used = mysql::ask_help(server_.settings, {}, Deadline::in(tool_timeout));
  if (!used) return used.error();
  for (const ServerOption& each : options) {
    const auto found = used->values.find(each.name);
    if (found == used->values.end() || mysql::is_same_value(each.name, found->second, each.value)) continue;
    const bool is_plugin_off = found->second == "OFF" && each.value == "ON";
    if (is_plugin_off || mysql::must_be_equal(each.name))
      return overridden(server_, path, each.name, each.value, found->second);
  }
  say(fmt::format("  - {}: {} of {}\n", path, plural(options.size(), "setting"), origin));
  return {};
}

Result<void> SetupSteps::adopt_unit(const UnitAdoption& unit) {
  if (unit.text.empty()) return {};
  const auto before = read_file(unit.path);
  if (is_unknown(before)) return before.error();
  const auto made = make_folder(folder_of(unit.path));
  return made ? put_file(unit.path, (before ? *before + "\n" : "") + unit.text, public_mode, undo_) : made;
}

Result<void> SetupSteps::retire_services(const std::vector<OwnService>& now) {
  for (const OwnService& each : sockets_first(now)) {
    if (each.enabled)
      if (const auto done = set_at_boot(each, false); !done) return done;
    if (const auto done = set_locked(each, true); !done) return done;
    if (each.active)
      if (const auto done = set_running(each, false); !done) return done;
  }
  const Deadline deadline = Deadline::in(end_timeout);
  const mysql::ServerPlace place = server_.settings.place();
  for (auto left = mysql::ServerProcess::find(place); !is_absent(left); left = mysql::ServerProcess::find(place)) {
    if (!left) return left.error();
    if (InterruptMark::is_set()) return Error{mysql::errc::interrupted, "interrupted"};
    if (!left->ended_by(deadline.within(check_again)) && deadline.over())
      return Error{Errc::timeout,
                   fmt::format("the server (pid {}) is still running, although its service was stopped", left->pid())};
  }
  std::vector<std::string> names;
  for (const OwnService& each : now) names.push_back(each.name);
  say(fmt::format("  - {}\n",
                  names.empty() ? "no service starts the server here" : join(names, ", ") + ": stopped and disabled"));
  return {};
}

Failures::Failures(SetupNames names, std::string_view must_succeed)
    : names_(std::move(names)), must_succeed_(must_succeed) {
  for (const SetupFailure& each : now()) said_.insert(each.operation + each.reason);
}

std::optional<Error> Failures::check() {
  for (const SetupFailure& each : now()) {
    if (!said_.insert(each.operation + each.reason).second) continue;
    if (each.fatal || each.operation == must_succeed_)
      return Error{mysql::errc::operation_failed, fmt::format("{}: {}", each.operation, each.reason)};
    say(fmt::format("     {} failed: {}\n", each.operation, each.reason));
    last_ = fmt::format("; {} failed: {}", each.operation, each.reason);
  }
  return {};
}

std::vector<SetupFailure> Failures::now() const {
  const auto status = query_cib("//lrm_resource");
  return status ? failures_of(*status, names_) : std::vector<SetupFailure>{};
}

Result<void> await_cluster(const SetupNames& names, Duration limit, const ViewReader& read_view,
                           const std::function<bool(const MysqlView&)>& reached, std::string_view must_succeed) {
  const Deadline deadline = Deadline::in(limit);
  Failures failures(names, must_succeed);
  for (auto view = read_view(); !view || !reached(*view); view = read_view()) {
    if (const auto interrupted = not_interrupted(); !interrupted) return interrupted;
    if (const auto fatal = failures.check()) return *fatal;
    if (!pause_for(check_again, deadline.at()))
      return Error{Errc::timeout, fmt::format("timed out after {} s{}\n{}", to_ms(limit) / 1000, failures.last(),
                                              status_or_error(view))};
  }
  return {};
}

Result<void> ask_privately(const OwnServer& server, const std::function<Result<void>(const MysqlClient&)>& ask) {
  Login login = control_login(server);
  const auto answers = [&](const std::string& socket) {
    login.socket = socket;
    return MysqlClient(login).run("SELECT 1", tool_timeout);
  };
  auto started = mysql::PrivateServer::start(
      server.settings,
      {.folder = private_folder, .answers = answers, .interrupted = InterruptMark::is_set, .timeout = start_timeout});
  if (!started)
    return Error{started.error().code, fmt::format("cannot start the server to prepare it: {}", started.error().what)};
  login.socket = started->socket();
  const auto done = ask(MysqlClient(login));
  // Stop the server in any case: it has user data.
  if (const auto stopped = started->stop(start_timeout); !stopped) return stopped;
  return done;
}

Result<CibFacts> read_cib_now(const SetupNames& names) {
  const auto cib = query_cib("/cib/configuration");
  return cib ? Result<CibFacts>(read_cib(*cib, names)) : cib.error();
}

Result<void> unlist(const SetupNames& names, const std::string& self,
                    const std::function<Result<void>()>& wait_until_stopped) {
  const auto now = read_cib_now(names);
  if (!now) return now.error();
  if (has(now->databases, self)) {
    const auto out = delete_from_cib(fmt::format("//expression[@id='{}']", names.expression(self)));
    if (!out) return out.error();
  }
  // Only now reduce the number of instances: while two run, the manager could stop the other one, the primary.
  if (const auto stopped = wait_until_stopped(); !stopped) return stopped;
  const auto left = std::ranges::count_if(now->databases, [&](const std::string& node) { return node != self; });
  return modify_cib(instances_xml(names, static_cast<std::size_t>(left)));
}

Result<void> leave_cluster(const SetupNames& names, const std::string& self, bool crmd,
                           const mysql::ServerPlace& place) {
  return unlist(names, self, [&] { return wait_for_end(crmd, place, ""); });
}

Result<void> dissolve(const SetupNames& names, bool crmd, const mysql::ServerPlace& place,
                      const std::optional<std::string>& ip) {
  const std::string path = setup_xpath(names, ip.has_value());
  const auto present = query_cib(path);
  if (is_unknown(present)) return present.error();
  if (present)
    if (const auto gone = delete_from_cib(path); !gone) return gone.error();
  return wait_for_end(crmd, place, ip.value_or(""));
}

Result<void> forget_records(const SetupNames& names, const OwnServer& server, const std::string& node, bool ended) {
  const agents::Paths paths = agents::paths_from(process_environment());
  const std::string log = mysql::binary_log_of(server.settings, server.options);
  if (const auto gone = mysql::remove_log_stamp(server.settings, log); !gone) return gone;
  // While the database runs elsewhere, its primary needs what this node has published.
  if (ended)
    if (const auto gone = forget_in_cluster(names.resource, node); !gone) return gone;
  if (const auto gone = mysql::OwnCopy(paths, names.resource).remove(); !gone) return gone;
  return mysql::remove_marks(server.settings);
}

Result<void> give_back(const SetupNames& names, const DropInSeen& drop_in, const std::string& node) {
  const Environment env = process_environment();  // `attributes` refers to it
  const agents::Attributes attributes(env);
  for (const std::string& name :
       {mysql::sources_attribute(names.resource), mysql::handover_attribute(names.resource), names.address_attribute()})
    if (const auto gone = attributes.delete_permanent(name, node, boot_time() + tool_timeout); !gone) return gone;
  // Keep the notes until the services run: another attempt would need them.
  const auto text = read_file(drop_in.path);
  if (is_unknown(text)) return text.error();
  std::string notes;
  for (const std::string& line : split(text ? *text : std::string{}, '\n'))
    if (line.starts_with('#')) notes += line + "\n";
  if (const auto kept = text ? write_file(drop_in.path, notes, true) : Result<void>(); !kept) return kept;
  auto services = drop_in.ours ? Result<std::vector<OwnService>>(drop_in.services) : find_services();
  if (!services) return services.error();
  for (OwnService& each : *services)  // without the notes, they are only released
    if (!drop_in.ours) each.enabled = each.active = false;
  if (const auto restored = restore_services(*services); !restored) return restored;
  const mysql::PeerTls tls(agents::paths_from(env), names.resource);
  for (const std::string& file : {names.credentials_file(), tls.own_file(), tls.kept_file()})
    if (const auto gone = remove_file(file); !gone) return gone;
  say(fmt::format("  - {} removed\n", names.credentials_file()));
  if (const auto gone = remove_file(drop_in.path); !gone) return gone;
  say(fmt::format("  - {} removed\n", drop_in.path));
  return {};
}

Result<void> forget_failures(const SetupNames& names, bool crmd, const std::string& node) {
  if (crmd) return run_command([&](ToolContext& context) { return control::cleanup(context, names.resource, node); });
  std::vector<std::string> argv{"crm_resource", "--cleanup", "--resource", names.resource};
  if (!node.empty()) argv.insert(argv.end(), {"--node", node});
  const auto forgotten = run_tool(argv);
  return forgotten ? Result<void>() : forgotten.error();
}

Result<void> not_interrupted() {
  if (InterruptMark::is_set()) return Error{mysql::errc::interrupted, "interrupted"};
  return {};
}

}  // namespace systole::tools
