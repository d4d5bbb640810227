// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/commands.hpp"
#include <fmt/format.h>
#include <CLI/CLI.hpp>
#include <algorithm>
#include <ctime>
#include <optional>
#include <string>
#include <vector>
#include "agents/kit/attributes.hpp"
#include "agents/kit/logging.hpp"
#include "agents/kit/values.hpp"
#include "agents/mysql/binlog/archive_summary.hpp"
#include "agents/mysql/protocol/facts.hpp"
#include "agents/mysql/protocol/record_access.hpp"
#include "agents/mysql/store/archives.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/base/result.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/client/tool.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "health/backups.hpp"
#include "health/database.hpp"
#include "health/following.hpp"
#include "services/web/check_options.hpp"
#include "tools/mysql/backup.hpp"
#include "tools/mysql/check.hpp"
#include "tools/mysql/own_server.hpp"
#include "tools/mysql/request.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/switch.hpp"
#include "tools/mysql/upgrade.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

/// Returns the ids of all resources of ocf:systole:mysql in clones.
Result<std::vector<std::string>> configured_databases() {
  const auto found = query_cib("//resources/*/primitive[@provider='systole'][@type='mysql'][not(parent::group)]");
  if (found) return cib::select(*found, "//primitive", "id");
  if (found.error().code == Errc::not_found) return std::vector<std::string>{};
  return found.error();
}

// `systole mysql archives` lists errant transactions that were removed from this node's databases, so that they could
// follow their primary again.

/// Returns the text for the archives below `folder`, oldest first; "" is all resources.
std::string archives_text(const std::string& folder, const std::string& resource, const std::set<std::string>& names) {
  std::string text;
  for (const std::string& name : names) {
    const auto summary = read_file(fmt::format("{}/{}/summary", folder, name));
    const std::string headline = summary ? mysql::summary_headline(*summary) : std::string{};
    text += fmt::format("{}\n  {}\n", name, headline.empty() ? "its summary cannot be read" : headline);
  }
  if (text.empty())
    return fmt::format("No transactions{} were ever rolled back on this node.\n",
                       resource.empty() ? "" : fmt::format(" of a resource '{}'", resource));
  return text + fmt::format("\nDetails, and the commands that apply saved rows again: {}/\n", folder);
}

constexpr std::string_view mysql_tool = "systole mysql";
constexpr Duration stall_timeout = 3s;

/// Refuses a word that the cluster knows not to be a database, because an unknown one looks as if it had no primary.
Result<std::string> checked_name(const std::string& name) {
  if (const auto recorded = recorded_databases(); !recorded || has(*recorded, name)) return name;
  const auto found = query_cib("//resources//primitive[@type='mysql' or @type='mariadb']");
  const auto known = cib::select(found ? *found : "", "//primitive", "id");
  if (known.empty() || has(known, name)) return name;
  return Error{Errc::invalid, fmt::format("'{}' is not a database resource; this cluster has {}. A node, a schema or "
                                          "an action needs an option: see --help",
                                          name, join(known, ", "))};
}

Result<std::string> resource_of(const MysqlOptions& options) {
  if (!options.resource.empty()) return checked_name(options.resource);
  auto names = recorded_databases();
  if (names && names->empty()) names = configured_databases();
  if (!names) return names.error();
  if (names->size() == 1) return names->front();
  if (names->empty())
    return Error{Errc::not_found,
                 "no database on this machine belongs to a cluster. Run the command on a node that has one; 'systole "
                 "mysql create' sets one up"};
  return Error{Errc::invalid, fmt::format("there are several databases; name one of them: {}", join(*names, ", "))};
}

std::string report_words(const mysql::Report& report) {
  switch (report.kind) {
    case mysql::Report::Kind::down:
      return report.wants_copy ? "no server, waiting for a copy" : "no server";
    case mysql::Report::Kind::replica:
      if (!report.why_incomplete.empty())
        return fmt::format("replica, INCOMPLETE COPY of the primary: {}", report.why_incomplete);
      if (report.behind_s > 0) return fmt::format("replica, at least {} s behind", report.behind_s);
      if (!report.streams) return "replica, replication is not confirmed at the moment";
      return report.compared == 0
                 ? "replica, replication runs"
                 : fmt::format("replica, replication runs; a full comparison {} ago found no differences",
                               mysql::age_words(std::time(nullptr) - report.compared));
    case mysql::Report::Kind::primary:
      return report.stalled ? "primary, WRITES ARE BLOCKED until its replica acknowledges" : "primary";
  }
  return "";
}

/// Adds what the agent needs for its judgement of a promotion.
MysqlView with_evidence(MysqlView view, Environment env, Log& log) {
  if (is_primary(view) && !is_stalled(view)) return view;
  const agents::Paths paths = agents::paths_from(env);
  if (crmd_answers()) env["SYSTOLE_RUNDIR"] = paths.rundir;  // as crmd sets it for its agents
  view.cluster =
      mysql::check_cluster(mysql::ClusterManager(env, log, view.resource), mysql::OwnCopy(paths, view.resource),
                           boot_time() + tool_timeout, mysql::Asker::command);
  return view;
}

int status(ToolContext& context, const std::string& resource, const Result<MysqlView>& view, const Environment& env,
           Log& log) {
  if (view) {
    context.out += mysql_status_text(with_evidence(*view, env, log));
    return mysql_status_code(*view);
  }
  if (const auto own = mysql::OwnCopy(agents::paths_from(env), resource).read(); own && own->exists())
    context.out +=
        fmt::format("Database {}, by this node's own copy of the record: {}\n\n", resource, mysql::record_words(*own));
  context.out += status_or_error(view);
  return 3;
}

/// On its own node, the command does without the helper, which may not be running.
Result<void> confirm(const MysqlView& view, const std::string& node, bool restored, const Environment& env) {
  if (node != view.self) return carry_out(view, force_request(facts_of(view), node, restored));
  return mysql::OwnCopy(agents::paths_from(env), view.resource)
      .set_override(view.record, identity_of(facts_of(view), node));
}

int force(ToolContext& context, const MysqlView& view, const MysqlOptions& options, const Environment& env, Log& log) {
  const std::string &resource = view.resource, &node = options.node.empty() ? view.self : options.node;
  const auto there = seen_from(view, node);
  if (!there) return fail(context, mysql_tool, there.error());
  const auto meaning = meaning_of_force(*there, options.restored);
  if (!meaning) return fail(context, mysql_tool, meaning.error());
  for (const std::string& each : view.outdated)
    context.out += fmt::format("WARNING: {}. It may still be running.\n", mysql::outdated_words(each));
  context.out += fmt::format("{}: {}\n{}\n", resource,
                             view.record.exists() ? mysql::record_words(view.record) : "no record yet", *meaning);
  if (!options.yes) {
    context.err += fmt::format("{}: dry run: nothing was changed; add --yes to apply\n", mysql_tool);
    return exit_code::needs_force;
  }
  const auto given = confirm(view, node, options.restored, env);
  if (!given) return fail(context, mysql_tool, given.error());
  log.warning("{}: an administrator confirmed that the other node is gone for good ({})", resource,
              mysql::to_string(view.record));
  context.out += fmt::format(
      "Saved on {}. This confirmation is valid until the primary or its in-sync replica changes, or another primary is "
      "seen serving clients. It takes effect at that node's next promotion, or immediately if it is the primary.\n",
      node);
  return 0;
}

std::string_view words_for(mysql::SyncState state) {
  switch (state) {
    case mysql::SyncState::solo:
      return "without a replica in sync";
    case mysql::SyncState::joining:
      return "bringing a replica in sync";
    case mysql::SyncState::sync:
      return "has a replica in sync";
    case mysql::SyncState::replica:
    case mysql::SyncState::in_sync:
    case mysql::SyncState::stalled:
    case mysql::SyncState::outdated:
      return to_string(state);
  }
  return "";
}

void describe_setup(CLI::App& verb, SetupOptions& options) {
  auto* const create = verb.add_subcommand(
      "create", "make the database server on this node, with its data, the primary of a new database in the cluster");
  create->add_option("--ip", options.ip,
                     "ADDRESS[/PREFIX] for the clients, which is always active on the primary's node");
  create->add_option("--nic", options.nic,
                     "the network interface for this address (default: the one with an address in the same network)");
  create->add_option(
      "--home", options.home,
      "the node to which the primary returns as soon as its server is in sync again; 'none' removes this");
  create->add_option("--replication-network", options.replication_network,
                     "the hosts from which replicas connect, in the notation of database accounts, such as 192.0.2.% "
                     "(default: the network of this node's address)");
  auto* const join =
      verb.add_subcommand("join", "copy the primary's data to the database server on this node, and make it a replica");
  join->add_flag("--discard-data", options.discard_data, "move the existing databases aside (they are never deleted)");
  for (auto* const each : {create, join}) {
    each->add_option(
        "--address", options.address,
        "the address at which other nodes reach this node's database (default: the one on the cluster's first link)");
    each->add_option("--password-file", options.password_file,
                     "a file whose only line is the replication password, the same on each node (default: derived from "
                     "the cluster's key)");
  }
  auto* const leave = verb.add_subcommand(
      "leave", "take this node's server out of the cluster and hand it back to its system service; the data stays");
  leave->add_flag("--finish", options.finishes)->group("");
  for (auto* const each : {create, join, leave}) {
    each->add_option("resource", options.resource, "the database's name in the cluster")->capture_default_str();
    each->add_flag("--yes", options.yes, "apply the changes (default: only show them)");
  }
}

void describe_backups(CLI::App& verb, MysqlOptions& options) {
  BackupOptions& own = options.backup;
  auto* const backup = verb.add_subcommand("backup", "take a backup on this node now, and test it");
  backup->add_option("--to", own.folder, "the directory of the backups (default: the setting backup.to)");
  auto* const restore = verb.add_subcommand("restore", "bring the database on all nodes back to an earlier moment");
  restore->add_option("--from", own.folder,
                      "the directory of the backups, or one backup in it (default: the setting backup.to)");
  restore->add_option("--node", options.node,
                      "the node whose backups are used (default: the first that has the moment)");
  restore->add_flag("--list", own.list, "show what can be restored, with the DDL and the largest transactions");
  restore->add_option("--skip", own.skipped, "leave out the transaction with this GTID; can be repeated")
      ->allow_extra_args(false);
  restore->add_option("--until", own.until,
                      "stop before this time ('2027-01-31 14:05:00') or GTID (default: apply the whole archive)");
  restore->add_flag("--beside", own.beside, "leave the cluster as it is, and run a read-only server until Ctrl-C");
  auto* const table = restore->add_option("--table", own.table, "restore only this SCHEMA.TABLE, beside the live one");
  table->needs(restore->add_option("--as", own.copy, "the new SCHEMA.TABLE that gets its rows")->needs(table));
  // An empty name must not turn this into a restore of the whole database.
  table->excludes("--beside", "--list")->check([](const std::string& name) { return name.empty() ? "is empty" : ""; });
  restore->add_flag("--force", own.forces, "do without a node that is offline (only if it is off and stays off)");
  restore->add_flag("--yes", options.yes, "apply the changes (default: only show them)");
  for (auto* const each : {backup, restore})
    each->add_option("resource", options.resource, "the database's resource (default: the only one)");
}

void describe_cutover(CLI::App& verb, MysqlOptions& options) {
  SourceOptions& own = options.source;
  auto* const cutover =
      verb.add_subcommand("cutover", "close the source that this database follows, and accept writes here");
  cutover->add_flag("--force", own.forces, "do without the source, which is lost (loses its last writes)");
  cutover->add_option("--until", own.until, "leave out the delayed writes from this time on")->needs("--force");
  cutover->add_flag("--cancel", own.cancels, "undo a cutover that was interrupted")->excludes("--force");
  cutover->add_option("--nodes", own.addresses, "all nodes of a Galera cluster (default: those that the source names)")
      ->delimiter(',')
      ->allow_extra_args(false);
  cutover->add_flag("--yes", options.yes, "apply the changes (default: only show them)");
  cutover->add_option("resource", options.resource, "the database's resource (default: the only one)");
}

}  // namespace

Result<std::vector<std::string>> recorded_databases() {
  const auto found = query_cib("//cluster_property_set[@id='systole-records']/nvpair");
  if (!found && found.error().code != Errc::not_found) return Error{Errc::not_connected, found.error().what};
  return cib::select(found ? *found : "", "//nvpair", "name");
}

Result<bool> is_switched_on(const Result<std::string>& value) {
  if (!value && value.error().code != Errc::not_found) return value.error();
  return value && parse_bool(*value).value_or(false);
}

Result<bool> is_in_maintenance(const Environment& env, Time deadline) {
  return is_switched_on(agents::Attributes(env).property("maintenance-mode", "", deadline));
}

Result<MysqlView> check_database(const std::string& resource, const Environment& env, Log& log, Tolerates tolerates) {
  const agents::Paths paths = agents::paths_from(env);
  const mysql::ClusterManager manager(env, log, resource);
  const Time deadline = boot_time() + tool_timeout;
  const auto shared = manager.record(deadline);
  if (!shared) return shared.error();
  const auto reports = manager.reports(deadline);
  if (!reports) return reports.error();
  auto own = mysql::OwnCopy(paths, resource).read();
  if (!own && own.error().code == Errc::corrupt && tolerates == Tolerates::damaged_record) own = mysql::Record{};
  if (!own) return own.error();

  const std::string self = agents::Attributes(env).local_node(deadline);
  mysql::DatabaseFacts facts{.record = mysql::newer(*shared, *own), .reports = *reports};
  drop_outdated(facts, self, manager.wall_seconds());
  for (const std::string& node : {facts.record.primary, facts.record.in_sync, self})
    if (has(facts.outdated, node) && tolerates != Tolerates::old_reports)
      return Error{Errc::timeout, mysql::outdated_words(node) + ". 'systole status' says what to do"};

  MysqlView view{.resource = resource,
                 .self = self,
                 .record = facts.record,
                 .shared = *shared,
                 .own = *own,
                 .reports = facts.reports,
                 .outdated = facts.outdated,
                 .now_s = manager.wall_seconds()};
  if (!is_primary(view)) {
    const auto maintenance = is_in_maintenance(env, deadline);
    if (!maintenance) return maintenance.error();
    view.maintenance = *maintenance;
  }
  const mysql::StateFile state(paths, resource);
  view.helper = state.helper();
  if (const auto stored = state.read()) {
    view.repair = stored->repairs.progress;
    if (view.helper && view.record.primary != view.self && !stored->comparison.empty())
      view.comparison = mysql::parse_comparison(stored->comparison);
  } else {
    view.state_error = stored.error();
  }
  // This only adds a line to the status. The finding about unread archives comes from the report.
  if (const auto archives = mysql::archives_in(mysql::archives_folder(paths), resource)) view.archives = *archives;
  return view;
}

std::string mysql_status_text(const MysqlView& view) {
  std::string text = fmt::format("Database {}, seen from {}\n\n", view.resource, view.self);
  text += fmt::format("  {:<12} {}{}\n", "record", view.cut_off ? "last known as: " : "",
                      view.record.exists() ? mysql::record_words(view.record) : "none");
  if (mysql::is_newer(view.own, view.shared))
    text += fmt::format("  {:<12} this node's copy: {}\n", "", mysql::record_words(view.own));
  for (const auto& [node, report] : view.reports)
    text += fmt::format("  {:<12} {}{}\n", node, view.cut_off && node != view.self ? "last known as: " : "",
                        report_words(report));
  for (const auto& [node, report] : view.reports)
    if (report.tasks.request) text += fmt::format("  {:<12} {}\n", "request", request_words(*report.tasks.request));
  for (const std::string& line : mysql::client_lines(mysql::known_clients(facts_of(view))))
    text += fmt::format("  {:<12} {}\n", "client", line);
  if (const std::string versions = mysql::versions_in_words(mysql::releases_of(facts_of(view))); !versions.empty())
    text += fmt::format("  {:<12} {}\n", "version", versions);
  if (const auto durability = mysql::durability_of(facts_of(view)))
    text += fmt::format("  {:<12} {}{}\n", "durability", to_string(*durability),
                        durability > mysql::Durability::lossless ? ": a cut of all links can lose writes" : "");
  if (view.helper && !view.helper->since.empty()) {  // otherwise the helper has just started
    text += fmt::format("  {:<12} {} since {}\n", "here", words_for(view.helper->state), view.helper->since);
    if (!view.helper->undone.empty()) text += fmt::format("  {:<12} {}\n", "", view.helper->undone);
    if (!view.helper->replaced.empty())
      text += fmt::format("  {:<12} the database that a new copy replaced is still in {}: look at it, then remove it\n",
                          "", view.helper->replaced);
    if (!view.helper->complaint.empty())
      text += fmt::format("  {:<12} {}\n", "", without_controls(view.helper->complaint));
  }
  if (view.state_error) text += fmt::format("  {:<12} unknown: {}\n", "here", view.state_error->what);
  if (view.comparison && !view.comparison->is_plain())
    text += fmt::format("  {:<12} {}\n", "", mysql::comparison_words(*view.comparison, std::time(nullptr)));
  if (view.repair.kind != mysql::RepairProgress::Kind::none)
    text += fmt::format("  {:<12} {}: {} (since {})\n", "",
                        view.repair.needs_copy()     ? "NEEDS A NEW COPY of the primary"
                        : view.repair.is_under_way() ? "rejoins"
                                                     : "CANNOT FOLLOW the primary",
                        without_controls(view.repair.text), view.repair.since);
  if (!view.archives.empty())
    text += fmt::format("  {:<12} {} here, the newest of {}: 'systole mysql archives' lists what was rolled back\n",
                        "archives", view.archives.size(), view.archives.rbegin()->substr(0, 20));
  health::Findings findings;
  if (const auto backups = health::judge_backups(view.resource, facts_of(view), std::time(nullptr), findings))
    // `systole config` does not work under Pacemaker.
    text += fmt::format("  {:<12} {}\n", "backups",
                        backups->all.folder.empty() ? "none: the parameter backup_to is not set"
                                                    : join(backup_lines(*backups), fmt::format("\n{:15}", "")));
  for (const health::FollowView& each : health::follow_views(view.resource, facts_of(view), std::time(nullptr)))
    text += fmt::format("  {:<12} {}\n", "copy", each.summary);
  text += "\n" + health::verdict_on(view).text + "\n";
  for (const health::Finding& each : findings.all()) text += each.text + "\n";
  for (const std::string& each : mysql::warnings_of(facts_of(view), view.resource)) text += each + "\n";
  for (const std::string& each : mysql::comparisons_under_way(facts_of(view))) text += each + "\n";
  for (const std::string& each : mysql::uncompared_tables(facts_of(view))) text += each + "\n";
  return text;
}

std::string status_or_error(const Result<MysqlView>& view) {
  return view ? mysql_status_text(*view) : fmt::format("UNKNOWN: {}\n", view.error().what);
}

int mysql_status_code(const MysqlView& view) {
  return health::exit_code_for(health::verdict_on(view).health);
}

void describe_mysql(CLI::App& app, MysqlOptions& options) {
  auto* const verb = app.add_subcommand("mysql", "check, restart, upgrade and repair the database");
  verb->require_subcommand(1);
  auto* const status = verb->add_subcommand("status",
                                            "show which databases have every acknowledged write, and what is safe now "
                                            "(exit 1: one copy, 2: no writes possible)");
  auto* const check = verb->add_subcommand("check",
                                           "name what will slow down a failover or cost data, and print the cure "
                                           "(exit 1: serious findings, 3: not everything was checked)");
  check->add_flag("--json", options.json, "print JSON");
  check->add_flag("--fix", options.fix, "say what each cure costs, and offer to apply it")->excludes("--json");
  check->add_flag("--yes", options.yes, "apply the cures without asking")->needs("--fix");
  auto* const force = verb->add_subcommand(
      "force", "let a node continue without the other one, which is gone for good (may lose writes)");
  force->add_option("--node", options.node, "the node that continues (default: this one)");
  force->add_flag("--yes", options.yes, "apply the confirmation (default: only show what would be lost)");
  force->add_flag(
      "--restored", options.restored,
      "confirm that the database on that node was restored from a backup, and that no other node has a better copy");
  auto* const change = verb->add_subcommand("switch", "make the replica the primary, without losing a write");
  change->add_option("--to", options.to,
                     "the node that should become the primary (default: that of the replica in sync)");
  change->add_flag("--yes", options.yes,
                   "skip the checks for long transactions, delay, versions and clients, and accept tables that could "
                   "not be compared");
  auto* const restart = verb->add_subcommand(
      "restart", "restart the replica, switch over, and restart the former primary, as after a change of my.cnf");
  restart->add_flag("--yes", options.yes, "skip the checks for long transactions, delay, versions and clients");
  auto* const upgrade =
      verb->add_subcommand("upgrade", "put new server packages to use on all nodes, one after the other");
  upgrade->add_flag("--begin", options.begin, "take this node out of service, so that its packages can be replaced");
  upgrade->add_flag("--yes", options.yes, "apply the changes (default: only show them)");
  auto* const password = verb->add_subcommand("password", "change the replication password on all nodes");
  password->add_option("--password-file", options.setup.password_file,
                       "a file in /etc/systole/passwords on each node, whose only line is the new password (default: "
                       "derived from the cluster's key)");
  password->add_flag("--yes", options.yes, "apply the changes (default: only show them)");
  for (auto* const each : {status, check, force, change, restart, upgrade, password})
    each->add_option("resource", options.resource, "the database's resource (default: the only one)");
  auto* const archives = verb->add_subcommand(
      "archives", "list the transactions that were rolled back when this node rejoined as a replica");
  archives->add_option("resource", options.resource, "the database's resource (default: all)");
  auto* const reseed =
      verb->add_subcommand("reseed", "replace the database of a replica by a new copy of the primary's");
  reseed->add_option("--node", options.node, "the replica's node (default: this one)");
  reseed
      ->add_flag("--source", options.source.is_meant, "copy all data again from the source that this database follows")
      ->excludes("--node");
  reseed->add_flag("--yes", options.yes, "replace the database even if no fault is known");
  reseed->add_option("resource", options.resource, "the database's resource (default: the only one)");
  describe_setup(*verb, options.setup);
  describe_backups(*verb, options);
  describe_cutover(*verb, options);
  endpoint::describe(
      *verb->add_subcommand("endpoint", "answer the health checks of load balancers over HTTP, in the foreground"),
      options.endpoint);
}

int mysql_command(ToolContext& context, const CLI::App& verb, const MysqlOptions& options) {
  const std::string name = verb.get_subcommands().front()->get_name();
  const bool only_shows = name == "status" || name == "archives" || name == "endpoint";
  if (const std::string refusal = only_shows ? "" : refusal_of_witness(context); !refusal.empty())
    return fail(context, mysql_tool, {Errc::refused, refusal});
  if (name == "create") return mysql_create(options.setup);
  if (name == "join") return mysql_join(options.setup);
  if (name == "leave") return mysql_leave(options.setup);

  if (name == "endpoint")  // systole-web has the database's client library
    return become_program(context, "systole mysql endpoint", "systole-web", endpoint::words_of(options.endpoint));
  const Environment env = process_environment();
  if (name == "archives") {
    const std::string folder = mysql::archives_folder(agents::paths_from(env));
    const auto names = mysql::archives_in(folder, options.resource);
    if (!names) return fail(context, mysql_tool, names.error());
    context.out += archives_text(folder, options.resource, *names);
    if (options.resource.empty())
      if (const auto marked = mysql::mark_archives_as_read(folder, *names); !marked)
        return fail(context, mysql_tool, marked.error());
    return 0;
  }
  const auto resource = resource_of(options);
  if (name == "check") return mysql_check(context, resource, options);
  if (!resource) return fail(context, mysql_tool, resource.error());
  Log log;
  agents::open_log(log, env, "mysql", {.stderr_is_terminal = false});
  const ViewReader read_view = [&]() -> Result<MysqlView> {
    auto view = check_database(*resource, env, log,
                               name == "status" || name == "force" ? Tolerates::old_reports : Tolerates::nothing);
    const auto cut_off = view ? read_cut_off(context) : view.error();
    if (!cut_off) return Error{cut_off.error().code, "the state of the database is unknown: " + cut_off.error().what};
    view->cut_off = *cut_off;
    return view;
  };
  if (name == "restore" && (options.backup.list || options.backup.beside))
    return inspect_backups(options.backup, *resource);
  if (name == "cutover") return mysql_cutover(*resource, options.source, options.yes);
  if (options.source.is_meant) return reseed_from_source(*resource, options.yes);
  if (name == "backup") return mysql_backup(options.backup, *resource);
  if (name == "restore") return mysql_restore(options, *resource, read_view, log);
  if (name == "upgrade") return mysql_upgrade(context, options, read_view);
  auto view = read_view();
  // Writers also wait for a moment when the replica reconnects. That needs no action.
  if (view && is_stalled(*view) && (name == "status" || name == "reseed"))
    await(read_view, boot_time() + stall_timeout, [&](const MysqlView& now) { return !is_stalled(*view = now); });
  if (name == "status") return status(context, *resource, view, env, log);
  if (!view) return fail(context, mysql_tool, {Errc::refused, view.error().what});
  if (name == "force") return force(context, with_evidence(*view, env, log), options, env, log);
  if (name == "switch") return mysql_switch(context, options, *view, read_view);
  if (name == "restart") return mysql_restart(context, options, *view, read_view);
  if (name == "password") return mysql_password(*view, options);
  return reseed(context, *view, options);
}

}  // namespace systole::tools
