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
#include "agents/mysql/binlog/receipt.hpp"
#include "agents/mysql/policy/requests.hpp"
#include "agents/mysql/protocol/facts.hpp"
#include "agents/mysql/protocol/records.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "agents/mysql/store/receipts.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/base/result.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/client/tool.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "health/status.hpp"
#include "services/web/check_options.hpp"
#include "tools/mysql/backup.hpp"
#include "tools/mysql/check.hpp"
#include "tools/mysql/own_server.hpp"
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

// `systole mysql receipts` lists errant transactions that were removed from this node's databases, so that they could
// follow their primary again.

/// Returns the text for the receipts below `folder`, oldest first; "" is all resources.
std::string receipts_text(const std::string& folder, const std::string& resource) {
  std::string text;
  for (const std::string& name : mysql::receipts_in(folder, resource)) {
    const auto receipt = read_file(fmt::format("{}/{}/receipt", folder, name));
    const std::string headline = receipt ? mysql::receipt_headline(*receipt) : std::string{};
    text += fmt::format("{}\n  {}\n", name, headline.empty() ? "its receipt cannot be read" : headline);
  }
  if (text.empty()) return "No transactions were ever rolled back on this node.\n";
  return text + fmt::format("\nComplete receipts, with the rows and the commands that apply them again: {}/\n", folder);
}

constexpr std::string_view mysql_tool = "systole mysql";
constexpr Duration stall_timeout = 3s;

/// Returns the databases with a primary record.
Result<std::vector<std::string>> recorded() {
  const auto found = query_cib("//cluster_property_set[@id='systole-records']/nvpair");
  if (!found && found.error().code != Errc::not_found) return Error{Errc::not_connected, found.error().what};
  return cib::select(found ? *found : "", "//nvpair", "name");
}

Result<std::string> resource_of(const MysqlOptions& options) {
  if (!options.resource.empty()) return options.resource;
  auto names = recorded();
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
      return report.wants_copy ? "no server yet, waiting for its first copy" : "no server";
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

/// Returns the agent's judgement of a promotion on that node. Only proof counts here: silence and the operator's
/// confirmation allow a promotion, but do not show that the node has every acknowledged write.
mysql::Permission judge_promotion(const MysqlView& view, const std::string& node) {
  mysql::PromotionFacts facts{.self = node,
                              .identity = identity_of(facts_of(view), node),
                              .shared = view.shared,
                              .own = node == view.self ? view.own : view.record,
                              .why_incomplete = view.why_incomplete(node),
                              .majority = view.cluster.majority && !view.cut_off};
  if (!view.cut_off) facts.other = mysql::what_is_known_of(mysql::other_node(facts), view.cluster, view.record);
  return mysql::may_promote(facts);
}

/// Warns that a node may lack writes although the record names it, because the other one may have continued alone.
std::string doubt_about(const MysqlView& view, const std::string& node) {
  const std::string incomplete = view.why_incomplete(node);
  const std::string other = mysql::other_node(view.record, node), ahead = mysql::who_knows_more(facts_of(view));
  const std::string why =
      !incomplete.empty() ? incomplete
      : !ahead.empty()    ? fmt::format("{} has a newer primary record", ahead)
                       : fmt::format("{} has not confirmed the primary record, and may have acknowledged writes alone",
                                     other.empty() ? "the other node" : other);
  return fmt::format("{} MAY LACK acknowledged writes: {}.", node, why);
}

/// For the time without a primary: which node has every acknowledged write, and what to do.
std::string who_has_all(const MysqlView& view) {
  const mysql::Record& record = view.record;
  const std::vector<std::string> all = mysql::holders(facts_of(view));
  for (const std::string& node : all)
    if (const mysql::Report* const report = view.report_of(node);
        report != nullptr && !report->progress.empty() && judge_promotion(view, node).granted())
      return fmt::format("NO PRIMARY yet: {} {}. No action is needed.", node, report->progress);
  if (all.empty())
    return fmt::format(
        "NO PRIMARY: no known database has every acknowledged write. The database on {} is not the one in the "
        "record. Attach its old disk again, or restore a backup and run 'systole mysql force --restored' there.",
        record.in_sync.empty() ? record.primary : record.primary + " or " + record.in_sync);
  std::vector<std::string> online;
  for (const std::string& node : all)
    if (view.reports.contains(node) || has(view.cluster.members, node)) online.push_back(node);
  const std::vector<std::string> named = online;
  std::erase_if(online, [&](const std::string& node) { return !judge_promotion(view, node).granted(); });
  if (online.empty() && named.size() > 1)
    return fmt::format(
        "NO PRIMARY yet: {} are online, but have not confirmed the primary record. The cluster promotes one of "
        "them by itself when they have. If that lasts, 'systole status' says why.",
        join(named, " and "));
  if (online.empty() && !named.empty())
    return fmt::format(
        "NO PRIMARY: {0} If 'systole status' shows a promotion, wait for it. Otherwise switch {1} on, or repair its "
        "network. Only if it is gone for good, run 'systole mysql force' on {2}, which gives those writes up.",
        doubt_about(view, named[0]), mysql::other_node(record, named[0]), named[0]);
  if (!online.empty() && view.maintenance)
    return fmt::format(
        "NO PRIMARY: {} {} every acknowledged write, but the cluster is in maintenance and promotes nothing until that "
        "ends ('systole maintenance --off').",
        join(online, " and "), online.size() == 1 ? "has" : "have");
  if (!online.empty())
    return fmt::format(
        "NO PRIMARY yet: {} {} every acknowledged write, and the cluster promotes {} by itself as soon as {} server "
        "runs. That takes a few seconds, after a power failure up to minutes. If it lasts longer, 'systole status' "
        "says why, and whether a lost node must be fenced first.",
        join(online, " and "), online.size() == 1 ? "has" : "have", online.size() == 1 ? "it" : "one of them",
        online.size() == 1 ? "its" : "a");
  std::string others = all.size() > 1 ? fmt::format(", {} has the same", all[1]) : std::string{};
  for (const std::string& node : {record.primary, record.in_sync})
    if (!node.empty() && !has(all, node)) others = fmt::format("; {} has a different database now", node);
  return fmt::format(
      "NO PRIMARY: {0} has the authoritative data{1}. Switch {0} on{2}. If it is gone for good, run 'systole mysql "
      "force' "
      "on the node that should become the primary.{3}",
      all[0], others, all.size() > 1 ? fmt::format(", or {}", all[1]) : "",
      has(all, view.self) || !view.reports.contains(view.self)
          ? ""
          : fmt::format(" {} may lack acknowledged writes: here that is the last resort.", view.self));
}

/// Says why the other nodes cannot take over, and what to do.
std::string obstacles(const MysqlView& view) {
  std::string text;
  for (const mysql::Obstacle& each : mysql::obstacles_to_takeover(facts_of(view), view.resource)) {
    text += fmt::format("\n  {}", each.why);
    if (!each.advice.empty()) text += fmt::format("\n  What to do: {}", each.advice);
  }
  return text;
}

std::string sentence(const MysqlView& view) {
  const mysql::Record& record = view.record;
  if (view.cut_off)
    return fmt::format(
        "{0} IS CUT OFF from the cluster, so it does not know what the other servers do now. Run this on "
        "another node, and look at the links: 'systole link status'.",
        view.self);
  if (!record.exists())
    return "No instance has been promoted yet, so no record says which database has the authoritative data. All "
           "instances must be up.";
  if (is_stalled(view))
    return fmt::format(
        "WRITES ARE BLOCKED: {0} does not acknowledge them, and the cluster cannot confirm that it is down. After a "
        "failure, this usually ends by itself within seconds. If it does not, repair {0}, switch it on or fence it. If "
        "it is gone for good, run 'systole mysql force' on {1}.",
        record.in_sync, record.primary);
  if (!is_primary(view)) return who_has_all(view);
  if (const auto fault = mysql::fault_of_primary(facts_of(view)))
    return fmt::format("CLIENTS ARE AFFECTED: {}.\n  What to do: {}", fault->why, fault->advice);
  if (record.in_sync.empty() || !mysql::who_knows_more(facts_of(view)).empty())
    return fmt::format("ONLY ONE COPY: new writes are stored only on {} until a replica is in sync again.{}",
                       record.primary, obstacles(view));
  const auto has_lost = [](const auto& reported) { return reported.second.receipts == mysql::Receipts::lost; };
  if (std::ranges::any_of(view.reports, has_lost))
    return fmt::format("New writes are stored on {} and on {}.{}", record.primary, record.in_sync, obstacles(view));
  if (const auto obstacle = mysql::obstacle_to_takeover(facts_of(view), view.resource, record.in_sync))
    return fmt::format("Every acknowledged write is on {} and on {}, but {} cannot take over:{}", record.primary,
                       record.in_sync, record.in_sync, obstacles(view));
  const unsigned behind = view.reports.at(record.in_sync).behind_s;  // without a report, there is an obstacle
  return fmt::format(
      "Every acknowledged write is on {} and on {}{}{}.", record.primary, record.in_sync,
      mysql::uncovered_tables(facts_of(view)).empty() ? "" : " (InnoDB tables only)",
      behind == 0 ? ""
                  : fmt::format(", but {0} still has to apply {1} s or more of them: a failover takes that much longer",
                                record.in_sync, behind));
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

int status(ToolContext& here, const std::string& resource, const Result<MysqlView>& view, const Environment& env,
           Log& log) {
  if (view) {
    here.out += mysql_status_text(with_evidence(*view, env, log));
    return mysql_status_code(*view);
  }
  if (const auto own = mysql::OwnCopy(agents::paths_from(env), resource).read(); own && own->exists())
    here.out +=
        fmt::format("Database {}, by this node's own copy of the record: {}\n\n", resource, mysql::record_words(*own));
  here.out += status_or_error(view);
  return 2;
}

int force(ToolContext& here, const MysqlView& view, const MysqlOptions& options, const Environment& env, Log& log) {
  const std::string& resource = view.resource;
  const auto meaning = meaning_of_force(view, options.restored);
  if (!meaning) return fail(here, mysql_tool, meaning.error());
  here.out += fmt::format("{}: {}\n{}\n", resource,
                          view.record.exists() ? mysql::record_words(view.record) : "no record yet", *meaning);
  if (!options.yes) {
    here.err += fmt::format("{}: dry run: nothing was changed; add --yes to apply\n", mysql_tool);
    return exit_code::needs_force;
  }
  const auto given = mysql::OwnCopy(agents::paths_from(env), resource)
                         .set_override(view.record, identity_of(facts_of(view), view.self));
  if (!given) return fail(here, mysql_tool, given.error());
  log.warning("{}: an administrator confirmed that the other node is gone for good ({})", resource,
              mysql::to_string(view.record));
  here.out += fmt::format(
      "Saved on {}. This confirmation is valid until the primary or its in-sync replica changes. It takes effect at "
      "the "
      "next promotion here, or immediately if this is the primary.\n",
      view.self);
  if (view.cut_off)
    here.out += fmt::format(
        "{} is cut off from the cluster and promotes nothing until it reaches another node or a witness: 'systole "
        "status' names them.\n",
        view.self);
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
  auto* const password = verb.add_subcommand(
      "password",
      "change the replication password without an interruption: on the primary's node, then on each replica's");
  password->add_option(
      "--password-file", options.password_file,
      "a file whose only line is the new password, the same on each node (default: derived from the cluster's key)");
  for (auto* const each : {create, join, leave, password}) {
    each->add_option("resource", options.resource, "the database's name in the cluster")->capture_default_str();
    each->add_flag("--yes", options.yes, "apply the changes (default: only show them)");
  }
}

void describe_backups(CLI::App& verb, MysqlOptions& options) {
  BackupOptions& own = options.backup;
  auto* const backup = verb.add_subcommand("backup", "back up this node's database, and archive its binary logs");
  backup->add_option("--to", own.folder, "the directory of the backups")->required();
  backup->add_option("--keep", own.keep, "for how many days backups are kept from now on (at first: 7)")
      ->check(CLI::Range(1U, 10000U));
  backup->add_flag("--daily", own.daily, "from now on, take a backup every day and archive the logs every 5 minutes");
  auto* const restore = verb.add_subcommand("restore", "bring the database on all nodes back to an earlier moment");
  restore->add_option("--from", own.folder, "the directory of the backups, or one backup in it")->required();
  restore->add_option("--until", own.until,
                      "stop before this time ('2027-01-31 14:05:00') or GTID (default: apply the whole archive)");
  restore->add_flag("--beside", own.beside, "leave the cluster as it is, and run a read-only server until Ctrl-C");
  restore->add_flag("--yes", options.yes, "apply the changes (default: only show them)");
  for (auto* const each : {backup, restore})
    each->add_option("resource", options.resource, "the database's resource (default: the only one)");
}

}  // namespace

Result<bool> is_switched_on(const Result<std::string>& value) {
  if (!value && value.error().code != Errc::not_found) return value.error();
  return value && parse_bool(*value).value_or(false);
}

Result<bool> is_in_maintenance(const Environment& env, Time deadline) {
  return is_switched_on(agents::Attributes(env).property("maintenance-mode", "", deadline));
}

Result<MysqlView> check_database(const std::string& resource, const Environment& env, Log& log, OwnRecord own_record) {
  const agents::Paths paths = agents::paths_from(env);
  const mysql::ClusterManager manager(env, log, resource);
  const Time deadline = boot_time() + tool_timeout;
  const auto shared = manager.record(deadline);
  if (!shared) return shared.error();
  const auto reports = manager.reports(deadline);
  if (!reports) return reports.error();
  auto own = mysql::OwnCopy(paths, resource).read();
  if (!own && own.error().code == Errc::corrupt && own_record == OwnRecord::replaceable) own = mysql::Record{};
  if (!own) return own.error();

  MysqlView view{.resource = resource,
                 .self = agents::Attributes(env).local_node(deadline),
                 .record = mysql::newer(*shared, *own),
                 .shared = *shared,
                 .own = *own,
                 .reports = *reports};
  if (!is_primary(view)) {
    const auto maintenance = is_in_maintenance(env, deadline);
    if (!maintenance) return maintenance.error();
    view.maintenance = *maintenance;
  }
  const mysql::StateFile state(paths, resource);
  view.helper = state.helper();
  const mysql::State stored = state.read_or_empty();
  view.repair = stored.repairs.progress;
  if (view.helper && view.record.primary != view.self && !stored.comparison.empty())
    view.comparison = mysql::parse_comparison(stored.comparison);
  view.receipts = mysql::receipts_in(mysql::receipts_folder(paths), resource);
  return view;
}

mysql::DatabaseFacts facts_of(const MysqlView& view) {
  return {.record = view.record, .reports = view.reports};
}

bool is_primary(const MysqlView& view) {
  return view.says(view.record.primary, mysql::Report::Kind::primary);
}

bool is_stalled(const MysqlView& view) {
  return view.says(view.record.primary, &mysql::Report::stalled) && !view.record.in_sync.empty();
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
    if (!report.request.empty()) text += fmt::format("  {:<12} {}\n", "request", report.request);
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
    if (!view.helper->complaint.empty()) text += fmt::format("  {:<12} {}\n", "", view.helper->complaint);
  }
  if (view.comparison && !view.comparison->is_plain())
    text += fmt::format("  {:<12} {}\n", "", mysql::comparison_words(*view.comparison, std::time(nullptr)));
  if (view.repair.kind != mysql::RepairProgress::Kind::none)
    text += fmt::format("  {:<12} {}: {} (since {})\n", "",
                        view.repair.needs_copy()     ? "NEEDS A NEW COPY of the primary"
                        : view.repair.is_under_way() ? "rejoins"
                                                     : "CANNOT FOLLOW the primary",
                        view.repair.text, view.repair.since);
  if (!view.receipts.empty())
    text += fmt::format("  {:<12} {} here, the newest of {}: 'systole mysql receipts' lists what was rolled back\n",
                        "receipts", view.receipts.size(), view.receipts.rbegin()->substr(0, 20));
  text += "\n" + sentence(view) + "\n";
  for (const std::string& each : mysql::warnings_of(facts_of(view), view.resource)) text += each + "\n";
  for (const std::string& each : mysql::uncompared_tables(facts_of(view))) text += each + "\n";
  return text;
}

std::string status_or_error(const Result<MysqlView>& view) {
  return view ? mysql_status_text(*view) : fmt::format("UNKNOWN: {}\n", view.error().what);
}

Result<std::string> meaning_of_force(const MysqlView& view, bool restored) {
  const mysql::Record& record = view.record;
  const std::vector<std::string> complete = mysql::holders(facts_of(view));
  const bool replaced = mysql::is_replaced(record, view.self, identity_of(facts_of(view), view.self));
  if (replaced && !restored)
    return Error{Errc::refused,
                 fmt::format("the database on {} is not the one in the record: it is new, or was copied here later. If "
                             "it was restored from a backup, and no better copy exists, add --restored",
                             view.self)};
  if (replaced)
    return fmt::format(
        "With this command, you declare the backup that was restored on {} to be the authoritative data. All writes "
        "that were "
        "acknowledged after that backup are lost{}.",
        view.self, complete.empty() ? "" : fmt::format(", including those on {}", join(complete, " and ")));
  const std::string other = mysql::other_node({.self = view.self, .shared = view.shared, .own = view.own});
  const bool alive = !view.cut_off && view.says(other, has_server);
  if (alive && !is_stalled(view))
    return Error{Errc::refused, fmt::format("{} is in the cluster, and its database is running, so there is no need "
                                            "for this command. See 'systole mysql status'",
                                            other)};
  if (!other.empty())
    return fmt::format(
        "With this command, you confirm that {0} is switched off and stays off. If it still runs, everything that was "
        "written there is lost. Writes that {3} has received, but fails to apply, are given up, and archived if "
        "that is possible.{1}{2}",
        other,
        judge_promotion(view, view.self).granted()
            ? ""
            : fmt::format(" {} If you continue, they are lost.", doubt_about(view, view.self)),
        view.cut_off
            ? fmt::format(" {} is cut off, so {} may be serving the clients: look there first.", view.self, other)
            : "",
        view.self);
  if (record.exists() && record.primary != view.self)
    return fmt::format(
        "{0} MAY LACK acknowledged writes. If you continue, every write that {1} acknowledged but {0} never received "
        "is lost.",
        view.self, record.primary);
  if (view.own.exists() && view.cut_off)
    return Error{Errc::refused,
                 fmt::format("{} has the authoritative data, and waits for quorum, which this command cannot replace: "
                             "start another node or the witness. 'systole status' names them",
                             view.self)};
  // A forced promotion may have been interrupted after it has written the record. Its retries stop the server.
  if (view.own.exists() && !view.says(view.self, mysql::Report::Kind::primary))
    return fmt::format(
        "{} has the authoritative data, but is not promoted. With this command, it is promoted as it is.", view.self);
  if (view.own.exists())
    return Error{
        Errc::refused,
        fmt::format("{} has the authoritative data and does not wait for another node, so there is no need for this "
                    "command",
                    view.self)};
  return fmt::format(
      "There has never been a primary. With this command, you confirm that the other instances are gone for good, and "
      "that {} has the authoritative data.",
      view.self);
}

int mysql_status_code(const MysqlView& view) {
  const mysql::DatabaseFacts facts = facts_of(view);
  if (view.cut_off || !view.record.exists() || !is_primary(view)) return 2;
  health::Findings findings;
  health::judge_database(view.resource, facts, findings);
  if (findings.exit_code() != 0) return findings.exit_code();
  const std::string& in_sync = view.record.in_sync;
  return in_sync.empty() || mysql::obstacle_to_takeover(facts, view.resource, in_sync) ? 1 : 0;
}

void describe_mysql(CLI::App& app, MysqlOptions& options) {
  auto* const verb = app.add_subcommand("mysql", "manage databases that run under ocf:systole:mysql");
  verb->require_subcommand(1);
  auto* const status = verb->add_subcommand("status",
                                            "show which databases have every acknowledged write, and what is safe now "
                                            "(exit 1: one copy, 2: no writes possible)");
  auto* const check = verb->add_subcommand("check",
                                           "name what will slow down a failover or cost data, and print the cure "
                                           "(exit 1: serious findings, 2: not everything was checked)");
  check->add_flag("--json", options.json, "print JSON");
  auto* const force = verb->add_subcommand(
      "force", "let this node continue without the other one, which is gone for good (may lose writes)");
  force->add_flag("--yes", options.yes, "apply the confirmation (default: only show what would be lost)");
  force->add_flag(
      "--restored", options.restored,
      "confirm that the database on this node was restored from a backup, and that no other node has a better copy");
  auto* const change =
      verb->add_subcommand("switch", "planned switchover: the replica that is in sync becomes the primary");
  change->add_option("--to", options.to,
                     "the node that should become the primary (default: that of the replica in sync)");
  change->add_flag("--yes", options.yes, "skip the checks for long transactions, the replica's delay and versions");
  auto* const restart = verb->add_subcommand(
      "restart", "restart the replica, switch over, and restart the former primary, as after a change of my.cnf");
  restart->add_flag("--yes", options.yes, "skip the same checks as switch --yes");
  auto* const upgrade = verb->add_subcommand(
      "upgrade",
      "take this node through the next step of an upgrade of the server or the system, and say what follows");
  upgrade->add_flag("--begin", options.begin, "take this node out of service, so that its packages can be replaced");
  upgrade->add_flag("--yes", options.yes, "apply the changes (default: only show them)");
  for (auto* const each : {status, check, force, change, restart, upgrade})
    each->add_option("resource", options.resource, "the database's resource (default: the only one)");
  auto* const receipts = verb->add_subcommand(
      "receipts", "list the transactions that were rolled back when this node rejoined as a replica");
  receipts->add_option("resource", options.resource, "the database's resource (default: all)");
  auto* const reseed =
      verb->add_subcommand("reseed", "replace the database of this node, a replica, by a new copy of the primary's");
  reseed->add_flag("--yes", options.yes, "replace the database even if no fault is known");
  reseed->add_option("resource", options.resource, "the database's resource (default: the only one)");
  describe_setup(*verb, options.setup);
  describe_backups(*verb, options);
  endpoint::describe(
      *verb->add_subcommand("endpoint", "answer the health checks of load balancers over HTTP, in the foreground"),
      options.endpoint);
}

int mysql_command(ToolContext& here, const CLI::App& verb, const MysqlOptions& options) {
  const std::string name = verb.get_subcommands().front()->get_name();
  const bool only_shows = name == "status" || name == "receipts" || name == "endpoint";
  if (const std::string refusal = only_shows ? "" : refusal_of_witness(here); !refusal.empty())
    return fail(here, mysql_tool, {Errc::refused, refusal});
  if (name == "create") return mysql_create(options.setup);
  if (name == "join") return mysql_join(options.setup);
  if (name == "leave") return mysql_leave(options.setup);
  if (name == "password") return mysql_password(options.setup);
  if (name == "endpoint")  // systole-web has the database's client library
    return become_program(here, "systole mysql endpoint", "systole-web", endpoint::words_of(options.endpoint));
  const Environment env = process_environment();
  if (name == "receipts") {
    const std::string folder = mysql::receipts_folder(agents::paths_from(env));
    here.out += receipts_text(folder, options.resource);
    if (options.resource.empty())
      if (const auto marked = mysql::mark_receipts_as_read(folder); !marked)
        return fail(here, mysql_tool, marked.error());
    return 0;
  }
  const auto resource = resource_of(options);
  if (name == "check") return mysql_check(here, resource, options.json);
  if (!resource) return fail(here, mysql_tool, resource.error());
  Log log;
  agents::open_log(log, env, "mysql", {.stderr_is_terminal = false});
  const ViewReader read_view = [&]() -> Result<MysqlView> {
    auto view = check_database(*resource, env, log);
    const auto cut_off = view ? read_cut_off(here) : view.error();
    if (!cut_off) return Error{cut_off.error().code, "the state of the database is unknown: " + cut_off.error().what};
    view->cut_off = *cut_off;
    return view;
  };
  if (name == "restore") return mysql_restore(options, *resource, read_view, log);
  if (name == "upgrade") return mysql_upgrade(here, options, read_view);
  auto view = read_view();
  // Writers also wait for a moment when the replica reconnects. That needs no action.
  if (view && is_stalled(*view) && (name == "status" || name == "reseed"))
    await(read_view, boot_time() + stall_timeout, [&](const MysqlView& now) { return !is_stalled(*view = now); });
  if (name == "status") return status(here, *resource, view, env, log);
  if (!view) return fail(here, mysql_tool, {Errc::refused, view.error().what});
  if (name == "force") return force(here, with_evidence(*view, env, log), options, env, log);
  if (name == "switch") return mysql_switch(here, options, *view, read_view);
  if (name == "restart") return mysql_restart(here, options, *view, read_view);
  if (name == "backup") return mysql_backup(options.backup, *view);
  return reseed(here, *view, options, env);
}

}  // namespace systole::tools
