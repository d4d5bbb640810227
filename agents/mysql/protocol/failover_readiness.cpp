// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/protocol/failover_readiness.hpp"
#include <fmt/format.h>
#include <algorithm>
#include <array>
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr std::chrono::seconds clock_error_max = 5min;

Obstacle explain(const Fault& fault, std::string_view resource, const std::string& node, const std::string& primary) {
  switch (fault.kind) {
    case Fault::Kind::applier:
      return {fmt::format("replication on {} stopped: {}", node, fault.text),
              "copy the database again: run " + reseed_command(resource, node)};
    case Fault::Kind::awaits_join:
      return {fmt::format("{} has no copy of {}", node, resource),
              fmt::format("on {}, run 'systole mysql join {} --yes'", node, resource)};
    case Fault::Kind::login:
      return {fmt::format("{} cannot log in to {}: {}", node, primary, fault.text),
              fmt::format("give all nodes a new replication password: run 'systole mysql password {} --yes'. If a node "
                          "has moved to another network, see changing-a-cluster.md instead",
                          resource)};
    case Fault::Kind::network:
      return {fmt::format("{} cannot connect to {}: {}", node, primary, fault.text),
              fmt::format("on {}, see whether the server listens at that address ('ss -ltn') and whether packets from "
                          "{} reach it ('ping', 'nft list ruleset'); if so, see the journals of both",
                          primary, node),
              true};  // the connection is tried again every few seconds
    case Fault::Kind::disk:
      return {
          fmt::format("{} cannot write to its disk: {}", node, fault.text),
          fmt::format("on {}, make room (df -h), or repair the disk (dmesg). The cluster notices it by itself", node)};
    case Fault::Kind::folder:
      return {fmt::format("the database on {} cannot create files: {}", node, fault.text),
              fmt::format("on {}, correct the owner and the permissions of this folder", node)};
    case Fault::Kind::rejoin:
      return {
          fmt::format("{} cannot rejoin {}: {}", node, primary, fault.text),
          fmt::format("'systole mysql status' on {} shows the details, and 'systole mysql check' the tables that keep "
                      "stopping a replica. Remove the cause; {} starts the next attempt at once",
                      node, reseed_command(resource, node))};
    case Fault::Kind::stalled:
      return {fmt::format("{} receives nothing from {}, which answers", node, primary),
              fmt::format("on {}, the journal and the database's log say why. If that cannot be repaired, run {}", node,
                          reseed_command(resource, node))};
    case Fault::Kind::manifest:
      return {fmt::format("the database on {} can neither be restarted nor promoted: {}", node, fault.text),
              fmt::format("unless a later version wrote it, remove that file on {}", node)};
    case Fault::Kind::sample:
      return {fmt::format("the database on {} cannot be monitored: {}", node, fault.text),
              fmt::format("see the log of the database on {}, and whether its disks have room (df -h)", node)};
    case Fault::Kind::full:
      return {fmt::format("{} has no free connection for {}: {}", primary, node, fault.text),
              fmt::format("make the applications' pools smaller, or raise the limit, as with 'systole config set "
                          "{}.server.max_connections=N'",
                          resource)};
    case Fault::Kind::other:
      break;
  }
  return {fmt::format("{}: {}", node, fault.text), fmt::format("see the log of the database on {}", node)};
}

/// Returns whether a primary with this fault still serves its clients.
bool spares_primary(const Fault& fault) {
  return fault.kind == Fault::Kind::folder || fault.kind == Fault::Kind::manifest || fault.kind == Fault::Kind::sample;
}

bool concerns_connection(const Fault& fault) {
  return fault.kind == Fault::Kind::login || fault.kind == Fault::Kind::awaits_join ||
         fault.kind == Fault::Kind::network || fault.kind == Fault::Kind::stalled || fault.kind == Fault::Kind::full;
}

const Fault* find(const DatabaseFacts& facts, const std::string& node) {
  const auto found = facts.reports.find(node);
  return found == facts.reports.end() || !found->second.fault ? nullptr : &*found->second.fault;
}

/// Returns why the primary relies on no replica now, whatever the replicas say.
std::optional<Obstacle> objection_of_primary(const DatabaseFacts& facts) {
  const auto reported = facts.reports.find(facts.record.primary);
  if (reported == facts.reports.end()) return std::nullopt;
  const auto& [primary, report] = *reported;
  if (!report.outsiders.empty())
    return Obstacle{
        fmt::format("a replica outside the cluster, at {}, can acknowledge the writes of {}, so no node is in sync",
                    report.outsiders, primary),
        fmt::format("on {}, run 'STOP REPLICA; SET GLOBAL rpl_semi_sync_{}_enabled=OFF; START REPLICA' and remove that "
                    "option from my.cnf. Any other reader of the binary log must not ask for semi-sync either",
                    report.outsiders, replica_word(report.release))};
  if (!report.sync_unproven) return std::nullopt;
  return Obstacle{fmt::format("{} may have committed writes without its replica", primary), "", true};
}

/// An in-sync replica that cannot connect has every acknowledged write, but soon one will be only on the primary.
std::optional<std::string> connection_warning(const DatabaseFacts& facts, std::string_view resource) {
  const Fault* const own = find(facts, facts.record.in_sync);
  if (own == nullptr || !concerns_connection(*own)) return std::nullopt;
  const Obstacle obstacle = explain(*own, resource, facts.record.in_sync, facts.record.primary);
  const auto replica = facts.reports.find(facts.record.in_sync);
  const bool streams = replica != facts.reports.end() && replica->second.streams;
  return fmt::format("{}. The next {} ends the redundancy: {}", obstacle.why, streams ? "reconnect" : "write",
                     obstacle.advice);
}

bool awaits_upgrade(const DatabaseFacts& facts, const Report& replica) {
  if (replica.streams || !replica.release.running) return false;
  const auto primary = facts.reports.find(facts.record.primary);
  return replica.release.old_tables ||
         (primary != facts.reports.end() && is_older(replica.release, primary->second.release));
}

std::string how_to_let_clients_in(const std::string& primary) {
  return fmt::format(
      "see whether {0} has the address ('ip address'), whether its server listens there ('ss -ltn'), and whether "
      "packets "
      "reach it ('ping', 'nft list ruleset'). If only the other nodes are locked out on purpose, set the parameter "
      "canary=false",
      primary);
}

/// Returns what the primary's counters and sessions show. Any account can cause that while others write.
std::optional<Obstacle> congestion_of_primary(const DatabaseFacts& facts) {
  const auto reported = facts.reports.find(facts.record.primary);
  if (reported == facts.reports.end() || reported->second.kind != Report::Kind::primary) return std::nullopt;
  const auto& [primary, report] = *reported;
  if (report.at_max_connections)
    return Obstacle{fmt::format("the database on {} refuses clients, because max_connections are open", primary),
                    "'SHOW PROCESSLIST' shows the connections: end some of them, or raise max_connections"};
  if (!report.locked) return std::nullopt;
  return Obstacle{fmt::format("statements on {} wait for a lock of all tables", primary),
                  "a backup may hold it for a moment. If it lasts, 'SHOW PROCESSLIST' shows the connections: "
                  "KILL the one with the lock"};
}

}  // namespace

std::string reseed_command(std::string_view resource, const std::string& node) {
  return fmt::format("'systole mysql reseed {}{}--node {}'", resource, resource.empty() ? "" : " ", node);
}

std::string how_to_watch_progress(const std::string& node) {
  return fmt::format(
      "wait as long as this advances: on {}, 'systole mysql status', the journal and the database's log "
      "show whether it does",
      node);
}

std::string how_to_open_port(const std::string& node) {
  return fmt::format(
      "the server on {} runs, so see whether it listens on the clients' "
      "port ('ss -ltn'), and whether a firewall closes that port",
      node);
}

std::optional<Obstacle> fault_by_canary(const DatabaseFacts& facts) {
  const std::string& primary = facts.record.primary;
  for (const auto& [node, report] : facts.reports) {
    if (report.epoch != facts.record.epoch) continue;
    if (report.canary.state == CanaryReport::State::no_connection)
      return Obstacle{fmt::format("clients can probably not connect to the database on {} (from {}: {})", primary, node,
                                  report.canary.why),
                      how_to_let_clients_in(primary)};
    if (report.canary.state == CanaryReport::State::no_write)
      return Obstacle{
          fmt::format("clients cannot write to the database on {} (from {}: {})", primary, node, report.canary.why),
          fmt::format("on {}, 'SHOW PROCESSLIST' shows what writes wait for", primary)};
  }
  return std::nullopt;
}

Fault fault_of_connection(unsigned error, std::string_view message) {
  // ER_HOST_NOT_PRIVILEGED, ER_ACCESS_DENIED_ERROR, ER_ACCESS_DENIED_NO_PASSWORD_ERROR, ER_ACCOUNT_HAS_BEEN_LOCKED,
  // ER_MUST_CHANGE_PASSWORD, ER_MUST_CHANGE_PASSWORD_LOGIN
  static constexpr std::array<unsigned, 7> refusals{1130, 1045, 1698, 4150, 4151, 1820, 1862};
  const bool refused = std::ranges::find(refusals, error) != refusals.end();
  const bool is_full = error == 1040;                      // ER_CON_COUNT_ERROR
  const bool unreachable = error >= 2000 && error < 3000;  // error numbers of the client library
  // The server's message is "error connecting to master 'user@host:port' - retry-time: … message: …".
  const auto address = between(message, "@", "'");
  const std::size_t words = message.find("message: ");
  const std::string text = address && words != std::string_view::npos
                               ? fmt::format("{}: {}", *address, message.substr(words + 9))
                               : std::string(message);
  return {.kind = refused       ? Fault::Kind::login
                  : is_full     ? Fault::Kind::full
                  : unreachable ? Fault::Kind::network
                                : Fault::Kind::other,
          .text = words_for_fault(text)};
}

Fault fault_of_connection(const Error& error) {
  const bool unreachable = error.code == Errc::not_connected || error.code == Errc::timeout || error.code == Errc::io;
  const bool is_full = error.code == Errc::too_big;  // see sql::no_free_connection
  return {.kind = error.code == Errc::permission ? Fault::Kind::login
                  : is_full                      ? Fault::Kind::full
                  : unreachable                  ? Fault::Kind::network
                                                 : Fault::Kind::other,
          .text = words_for_fault(error.what)};
}

std::optional<Fault> fault_of_replication(const Replication& status) {
  const auto of_applier = [](unsigned number, const std::string& message) {
    return Fault{.kind = Fault::Kind::applier, .text = words_for_fault(fmt::format("error {}: {}", number, message))};
  };
  if (status.sql_errno != 0) return of_applier(status.sql_errno, status.sql_error);
  if (status.io == IoThread::running || status.io_errno == 0) return std::nullopt;
  if (status.was_refused()) return of_applier(status.io_errno, status.io_error);
  return fault_of_connection(status.io_errno, status.io_error);
}

void drop_outdated(DatabaseFacts& facts, const std::string& self, std::int64_t now_s) {
  std::vector<std::string> overdue;
  for (const auto& [node, report] : facts.reports)
    for (std::string& each : split(report.age.overdue, ',')) overdue.push_back(std::move(each));
  const auto is_older_than = [&](const Report& report, std::chrono::seconds limit) {
    return report.age.stamp_s != 0 && now_s - report.age.stamp_s > limit.count();
  };
  const auto own = facts.reports.find(self);
  const bool is_watching = own != facts.reports.end() && own->second.kind != Report::Kind::down &&
                           !is_older_than(own->second, report_age_max);
  for (const auto& [node, report] : facts.reports) {
    const bool is_old = node == self ? !is_watching
                                     : has(overdue, fmt::format("{}@{}", node, report.age.stamp_s)) ||
                                           (!is_watching && is_older_than(report, report_age_max + clock_error_max));
    if (is_old && report.kind != Report::Kind::down) facts.outdated.push_back(node);
  }
  for (const std::string& node : facts.outdated) facts.reports.erase(node);
}

std::string outdated_words(const std::string& node) {
  return fmt::format("the helper on {} has not reported for more than a minute, so the state of its server is unknown",
                     node);
}

std::string identity_of(const DatabaseFacts& facts, const std::string& node) {
  const auto reported = facts.reports.find(node);
  return reported == facts.reports.end() ? std::string{} : reported->second.identity;
}

Releases releases_of(const DatabaseFacts& facts) {
  Releases all;
  for (const auto& [node, report] : facts.reports)
    if (report.kind != Report::Kind::down) all[node] = report.release;
  return all;
}

std::string who_knows_more(const DatabaseFacts& facts) {
  for (const std::string& node : {facts.record.primary, facts.record.in_sync})
    if (const auto reported = facts.reports.find(node);
        reported != facts.reports.end() && !agrees_with(reported->second, facts.record))
      return node;
  return {};
}

std::optional<Durability> durability_of(const DatabaseFacts& facts) {
  std::optional<Durability> weakest;
  for (const std::string& node : {facts.record.primary, facts.record.in_sync})
    if (const auto reported = facts.reports.find(node); reported != facts.reports.end())
      weakest = std::max(weakest, reported->second.durability);
  return weakest;
}

std::vector<std::string> holders(const DatabaseFacts& facts) {
  std::vector<std::string> all;
  for (const std::string& node : {facts.record.primary, facts.record.in_sync})
    if (!node.empty() && !is_replaced(facts.record, node, identity_of(facts, node))) all.push_back(node);
  const auto primary = facts.reports.find(facts.record.primary);
  if (primary != facts.reports.end() && says_unproven(primary->second, facts.record))
    std::erase(all, facts.record.in_sync);
  for (const auto& [node, report] : facts.reports)
    if (report.is_below_mark) std::erase(all, node);
  return all;
}

std::optional<Obstacle> obstacle_by_mark(const DatabaseFacts& facts) {
  std::vector<std::string> below;
  for (const auto& [node, report] : facts.reports)
    if (report.is_below_mark) below.push_back(node);
  if (below.empty()) return std::nullopt;
  const std::vector<std::string> whole = holders(facts);
  return Obstacle{fmt::format("the database on {} {}", join(below, " and on "), below_mark_words),
                  fmt::format("{}. If that is impossible, run 'systole mysql force' on the node with the newest data, "
                              "which gives those writes up",
                              whole.empty() ? "put the newer data back" : "switch " + whole.front() + " on")};
}

namespace {

std::optional<Obstacle> first_obstacle(const DatabaseFacts& facts, std::string_view resource, const std::string& node) {
  const Record& record = facts.record;
  if (has(facts.outdated, node)) return Obstacle{outdated_words(node), ""};
  const auto reported = facts.reports.find(node);
  if (reported == facts.reports.end())
    return Obstacle{fmt::format("no database reports from {}", node),
                    fmt::format("'systole why {}' says why", resource)};
  const Report& report = reported->second;
  const bool runs = report.kind != Report::Kind::down;
  if (!report.progress.empty()) return Obstacle{fmt::format("{} {}", node, report.progress), "", true};
  if (!runs && !report.wants_copy)
    return Obstacle{fmt::format("no database runs on {}", node), fmt::format("'systole why {}' says why", resource)};
  if (auto objection = objection_of_primary(facts); objection && node != record.primary) return objection;
  const Fault* const own = find(facts, node);
  if (own != nullptr && own->kind == Fault::Kind::rejoin) return explain(*own, resource, node, record.primary);
  if (report.wants_copy) return Obstacle{fmt::format("{} is receiving a new copy of the database", node), "", true};
  if (report.why_incomplete.contains(either_may_be_right))
    return Obstacle{
        fmt::format("{} does not have a complete copy of {}: {}", node, record.primary, report.why_incomplete),
        fmt::format("compare this table and all others on both (recovery.md, 'The two databases differ'), load what "
                    "{} lacks there, and only then run {}",
                    record.primary, reseed_command(resource, node))};
  const auto unless_repaired = [&](Obstacle obstacle) {
    return report.repairs_itself ? Obstacle{obstacle.why, "", true} : obstacle;
  };
  if (!report.why_incomplete.empty())
    return unless_repaired(
        {fmt::format("{} does not have a complete copy of {}: {}", node, record.primary, report.why_incomplete),
         "if it does not get a new copy by itself, run " + reseed_command(resource, node)});
  if (report.is_below_mark) return Obstacle{fmt::format("the database on {} {}", node, below_mark_words), "", true};
  if (const std::string ahead = who_knows_more(facts); !ahead.empty() && record.in_sync == node)
    return Obstacle{fmt::format("{} has a newer primary record, by which {} may no longer be in sync", ahead, node), "",
                    true};
  // The replica in sync has everything even if it has just lost the primary. But it must be able to apply and store it.
  const bool can_work = own == nullptr || concerns_connection(*own);
  if (record.in_sync == node && can_work) return std::nullopt;
  if (own != nullptr && own->kind == Fault::Kind::applier)
    return unless_repaired(explain(*own, resource, node, record.primary));
  if (own != nullptr && own->kind != Fault::Kind::stalled) return explain(*own, resource, node, record.primary);
  if (awaits_upgrade(facts, report))
    return Obstacle{fmt::format("{} cannot follow {} before its upgrade is complete", node, record.primary),
                    fmt::format("on {}, run 'systole mysql upgrade {}'", node, resource)};
  if (!record.in_sync.empty() && record.in_sync != node)
    return Obstacle{fmt::format("{} is not the in-sync replica; {} is", node, record.in_sync), ""};
  if (!report.held_up_by.empty())
    return Obstacle{fmt::format("the cluster is ending {}, which holds up {}", report.held_up_by, node), "", true};
  if (report.behind_s > 0)
    return Obstacle{fmt::format("{} is catching up: {} s or more behind", node, report.behind_s), "", true};
  if (const Fault* const primary = find(facts, record.primary); primary != nullptr && !spares_primary(*primary)) {
    Obstacle obstacle = explain(*primary, resource, record.primary, node);
    if (primary->kind == Fault::Kind::login && report.streams)  // a server without TLS refuses the account, too
      obstacle.advice += fmt::format(
          ". If that does not help, check the certificate on {}, and run 'systole mysql restart {}'", node, resource);
    return obstacle;
  }
  if (own != nullptr) return unless_repaired(explain(*own, resource, node, record.primary));
  if (!report.streams) return Obstacle{fmt::format("{} is reconnecting to {}", node, record.primary), "", true};
  if (report.checks.data.is_proving_recovery())
    return Obstacle{fmt::format("{} compares the tables that were changed just before its crash", node), "", true};
  // On MariaDB, each transaction from such a source moves gtid_slave_pos, and so ends the proof of sync.
  if (std::string source = outside_replication_words(facts); !source.empty())
    return Obstacle{fmt::format("{} is not in sync, perhaps because {} is itself a replica", node, record.primary),
                    std::move(source)};
  return Obstacle{fmt::format("{} is not in sync yet", node), "", true};
}

/// Returns whether the node has been out of sync for minutes. Without a helper there, the primary's times count.
bool is_overdue(const DatabaseFacts& facts, const std::string& node) {
  constexpr std::int64_t usual_s = 90;
  for (const std::string& each : {node, facts.record.primary})
    if (const auto found = facts.reports.find(each); found != facts.reports.end() && found->second.metrics.since_s != 0)
      return facts.record.in_sync != node && found->second.age.stamp_s - found->second.metrics.since_s >= usual_s;
  return false;
}

}  // namespace

std::optional<Obstacle> obstacle_to_takeover(const DatabaseFacts& facts, std::string_view resource,
                                             const std::string& node) {
  auto found = first_obstacle(facts, resource, node);
  if (found && found->heals && found->advice.empty() && is_overdue(facts, node))
    found->advice = how_to_watch_progress(node);
  return found;
}

bool is_closed_to_clients(const DatabaseFacts& facts, const std::string& node) {
  return std::ranges::any_of(facts.reports,
                             [&](const auto& reported) { return has(split(reported.second.closed_ports, ','), node); });
}

bool has_whole_copy_elsewhere(const DatabaseFacts& facts, const std::string& node) {
  const auto reported = facts.reports.find(facts.record.primary);
  return facts.record.primary != node && reported != facts.reports.end() &&
         reported->second.kind == Report::Kind::primary;
}

namespace {

void add_warnings_of_node(const DatabaseFacts& facts, const std::string& node, const Report& report,
                          std::vector<std::string>& all) {
  const Fault* const fault = find(facts, node);
  if (report.kind == Report::Kind::replica && is_closed_to_clients(facts, node))
    all.push_back(
        fmt::format("after a failover, clients could probably not connect to {}: {}", node, how_to_open_port(node)));
  if (report.canary.state == CanaryReport::State::fails_alone && report.epoch == facts.record.epoch &&
      !congestion_of_primary(facts))
    all.push_back(fmt::format("{} cannot write as clients do ({}), although other writes succeed: {}", node,
                              report.canary.why, how_to_let_clients_in(facts.record.primary)));
  if (report.canary.state == CanaryReport::State::blind && report.epoch == facts.record.epoch)
    all.push_back(
        fmt::format("{0} cannot check whether clients can write ({1}): see the log on {0}", node, report.canary.why));
  if (report.kind == Report::Kind::replica && report.at_max_connections)
    all.push_back(
        fmt::format("after a failover, {} would refuse clients, because max_connections are open: "
                    "'SHOW PROCESSLIST' shows them",
                    node));
  if (report.tasks.awaits_restart)
    all.push_back(
        fmt::format("the server on {} still runs with its old parameters. The cluster restarts it as soon as that "
                    "harms no client. 'systole mysql restart' does it now, or says what is in the way",
                    node));
  // While there is a primary, this shows as an obstacle to a takeover.
  if (node == facts.record.in_sync && fault != nullptr && fault->kind == Fault::Kind::disk &&
      !has_whole_copy_elsewhere(facts, node))
    all.push_back(fmt::format("{} cannot take over before it has room on its disk (df -h): {}", node, fault->text));
  if (report.disk_nearly_full && (fault == nullptr || fault->kind != Fault::Kind::disk))
    all.push_back(fmt::format(
        "the disk with the database on {} is nearly full: make room or enlarge it before writes fail", node));
  if (!report.held_up_by.empty())
    all.push_back(
        fmt::format("{} on {} keeps it from applying writes: a failover ends that session, and takes longer the more "
                    "writes wait. For backups, use a physical copy, or a dump with --single-transaction (on MySQL, "
                    "also --set-gtid-purged=OFF)",
                    report.held_up_by, node));
  if (!report.events_off.empty())
    all.push_back(
        fmt::format("these events are off on {}, because their state on the former primary is unknown or cannot be "
                    "restored: {}. Run ALTER EVENT with ENABLE or DISABLE for each",
                    node, report.events_off));
  if (report.archives == Archives::lost)
    all.push_back(fmt::format(
        "ACKNOWLEDGED WRITES ARE LOST: {0} has confirmed writes to clients that the primary does not have. Run "
        "'systole mysql archives' on {0} to see which are saved, and how to apply them again",
        node));
  if (report.archives == Archives::unknown)
    all.push_back(fmt::format(
        "ACKNOWLEDGED WRITES MAY BE LOST: they would be in the database that a copy has replaced on {0}. Run 'systole "
        "mysql archives' on {0}",
        node));
  if (report.archives == Archives::errant)
    all.push_back(
        fmt::format("writes on {0} that the primary never had were removed and saved: run 'systole mysql "
                    "archives' on {0} to see them",
                    node));
}

}  // namespace

std::vector<std::string> warnings_of(const DatabaseFacts& facts, std::string_view resource) {
  std::vector<std::string> all = release_warnings(releases_of(facts), resource);
  const auto primary = facts.reports.find(facts.record.primary);
  const bool leads = primary != facts.reports.end() && primary->second.kind == Report::Kind::primary;
  if (const auto warning = leads ? connection_warning(facts, resource) : std::nullopt) all.push_back(*warning);
  if (const auto replica = facts.reports.find(facts.record.in_sync);
      replica != facts.reports.end() && replica->second.kind == Report::Kind::replica && replica->second.is_too_slow &&
      replica->second.held_up_by.empty())
    all.push_back(
        fmt::format("{} has every write, but still has to apply some, such as a long ALTER TABLE: a failover would "
                    "take about {} s now, which is more than max_failover_time",
                    replica->first, replica->second.failover_s));
  if (const Fault* const own = find(facts, facts.record.primary); own != nullptr && spares_primary(*own)) {
    const Obstacle obstacle = explain(*own, resource, facts.record.primary, "");
    all.push_back(fmt::format("{}: {}", obstacle.why, obstacle.advice));
  }
  const auto is_replica = [](const auto& each) { return each.second.kind == Report::Kind::replica; };
  if (leads && !primary->second.outsiders.empty() && std::ranges::none_of(facts.reports, is_replica)) {
    const Obstacle obstacle = *objection_of_primary(facts);  // a replica would have it as its obstacle
    all.push_back(fmt::format("{}: {}", obstacle.why, obstacle.advice));
  }
  for (std::string& each : serious_findings(facts, resource)) all.push_back(std::move(each));
  if (const auto congestion = outage_of_primary(facts) ? std::nullopt : congestion_of_primary(facts))
    all.push_back(fmt::format("{}: {}", congestion->why, congestion->advice));
  if (leads && primary->second.blocked)
    all.push_back(
        fmt::format("statements on {} have been waiting for a table for seconds, such as behind an ALTER TABLE or a "
                    "dump's FLUSH TABLES that waits "
                    "for a long transaction: 'SHOW PROCESSLIST' shows them",
                    facts.record.primary));
  for (const auto& [node, report] : facts.reports) add_warnings_of_node(facts, node, report, all);
  return all;
}

std::string uncovered_tables(const DatabaseFacts& facts) {
  for (const auto& [node, report] : facts.reports)
    if (!report.uncovered.empty()) return report.uncovered;
  return {};
}

std::vector<std::string> uncompared_tables(const DatabaseFacts& facts) {
  std::vector<std::string> all;
  for (const auto& [node, report] : facts.reports)
    if (!report.omitted.empty())
      all.push_back(fmt::format("Some objects on {} are not compared with those of the primary and may differ: {}.",
                                node, report.omitted));
  return all;
}

std::string restoring_node(const DatabaseFacts& facts) {
  using enum AdminRequest::Stage;
  for (const auto& [node, report] : facts.reports)
    if (const auto& request = report.tasks.request;
        request && (request->stage == closing || request->stage == replacing))
      return node;
  return {};
}

std::optional<Obstacle> outage_of_primary(const DatabaseFacts& facts) {
  const auto reported = facts.reports.find(facts.record.primary);
  if (reported != facts.reports.end() && reported->second.kind == Report::Kind::down) return std::nullopt;
  const std::string& primary = facts.record.primary;
  const Fault* const own = find(facts, primary);
  if (own != nullptr && own->kind == Fault::Kind::disk) {
    Obstacle obstacle = explain(*own, "", primary, "");
    obstacle.heals = true;
    return obstacle;
  }
  auto found = reported != facts.reports.end() && reported->second.stalled ? std::nullopt : fault_by_canary(facts);
  const auto is_let_in = [](const auto& each) { return each.second.canary.state == CanaryReport::State::no_write; };
  if (auto cause = congestion_of_primary(facts); cause && found && std::ranges::any_of(facts.reports, is_let_in))
    return cause;
  if (is_closed_to_clients(facts, primary))
    found = Obstacle{fmt::format("clients can probably not connect to the database on {}", primary),
                     how_to_open_port(primary)};
  // The clients' address runs only on a promoted node, so neither a firewall nor a lock is to blame.
  if (found && reported != facts.reports.end() && reported->second.kind == Report::Kind::replica)
    found = Obstacle{fmt::format("clients cannot write, because the database on {} is not promoted", primary), ""};
  if (const std::string node = restoring_node(facts); found && !node.empty())
    found->advice = fmt::format("a restore on {} has not ended; {}", node, how_to_watch_progress(node));
  return found;
}

std::optional<Obstacle> fault_of_primary(const DatabaseFacts& facts) {
  const auto outage = outage_of_primary(facts);
  return outage ? outage : congestion_of_primary(facts);
}

bool is_known_to_serve(const DatabaseFacts& facts) {
  const Fault* const own = find(facts, facts.record.primary);
  if (own != nullptr && (own->kind == Fault::Kind::sample || own->kind == Fault::Kind::folder)) return false;
  for (const auto& [node, report] : facts.reports)
    if (report.epoch == facts.record.epoch && (report.blocked || report.canary.state == CanaryReport::State::blind ||
                                               report.canary.state == CanaryReport::State::fails_alone))
      return false;
  return !fault_of_primary(facts);
}

}  // namespace systole::mysql
