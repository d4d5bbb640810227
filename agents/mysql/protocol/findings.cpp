// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/protocol/findings.hpp"

#include <fmt/format.h>

#include <array>

#include "agents/mysql/protocol/dependencies.hpp"
#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/protocol/unit_summary.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

struct CheckWords {
  std::string_view name, subject;
};
// In the order of the enumeration.
constexpr std::array<CheckWords, 11> check_words{{{"row_images", "the format of the binary log"},
                                                  {"log_expiry", "the expiry of binary logs"},
                                                  {"log_readers", "the readers of the binary log"},
                                                  {"host_names", "the lookup of host names"},
                                                  {"privileged_accounts", "the privileges of accounts"},
                                                  {"open_accounts", "the passwords of accounts"},
                                                  {"engines", "the engines of tables"},
                                                  {"primary_keys", "the primary keys of tables"},
                                                  {"sequences", "the caches of sequences"},
                                                  {"replica", "the capacity of the replica"},
                                                  {"settings", "the settings of the servers"}}};

/// A primary examines its tables only after its start. Its replicas do so with each round.
std::string damaged_tables(const DatabaseFacts& facts, const std::string& node) {
  std::string tables = facts.reports.contains(node) ? facts.reports.at(node).checks.data.damaged : "";
  for (const auto& [other, report] : facts.reports)
    if (node == facts.record.primary && other != node && !report.checks.data.damaged_on_primary.empty())
      tables = report.checks.data.damaged_on_primary;
  return tables;
}

void compare_capacity(const DatabaseFacts& facts, const std::string& node, std::vector<Finding>& all) {
  const std::string& primary = facts.record.primary;
  const Capacity &own = facts.reports.at(node).checks.capacity, &other = facts.reports.at(primary).checks.capacity;
  const auto compare = [&](std::uint64_t less, std::uint64_t more, const std::string& what, const std::string& advice,
                           std::vector<std::string> statements) {
    if (less == 0 || less * 2 >= more) return;
    all.push_back({Check::replica,
                   less * 4 <= more && node == facts.record.in_sync ? Severity::serious : Severity::note,
                   fmt::format("{} is much weaker than {} ({}), so it may fall behind, and may not carry the load "
                               "after a failover. {}",
                               node, primary, what, advice),
                   {node},
                   std::move(statements)});
  };
  const auto cores = [](const Capacity& of) { return static_cast<double>(of.millicores) / 1000; };
  compare(own.millicores, other.millicores, fmt::format("processors: {:g} instead of {:g}", cores(own), cores(other)),
          "Give it more processors, or raise its CPU quota", {});
  compare(own.buffer_pool_mib, other.buffer_pool_mib,
          fmt::format("buffer pool: {} MiB instead of {} MiB", own.buffer_pool_mib, other.buffer_pool_mib),
          fmt::format("If {} has the memory, raise innodb_buffer_pool_size there, also in its configuration", node),
          {fmt::format("SET GLOBAL innodb_buffer_pool_size = {}", other.buffer_pool_mib << 20)});
  if (own.disk_gib != 0 && own.disk_gib * 5 < other.disk_gib * 4)
    all.push_back({Check::replica,
                   Severity::note,
                   fmt::format("the disk of {} has {} GiB, and that of {} has {} GiB. The smaller one limits the "
                               "database, and a new copy needs room for it twice",
                               node, own.disk_gib, primary, other.disk_gib),
                   {node}});
  const auto is_known = [](const Capacity& of) { return of.millicores != 0 && of.buffer_pool_mib != 0; };
  if (!is_known(own) || !is_known(other))
    all.push_back(could_not_check(Check::replica, fmt::format("{} has not reported its processors and buffer pool",
                                                              is_known(own) ? primary : node)));
}

}  // namespace

std::string_view to_string(Check check) {
  return check_words.at(static_cast<std::size_t>(check)).name;
}

std::string_view to_string(Severity severity) {
  return severity == Severity::note ? "note" : severity == Severity::serious ? "serious" : "unknown";
}

Finding could_not_check(Check check, std::string_view why) {
  return {check, Severity::unknown,
          fmt::format("{} could not be checked: {}", check_words.at(static_cast<std::size_t>(check)).subject, why)};
}

std::string keyless_words(std::string_view tables) {
  return fmt::format(
      "these large tables have no primary key, so a replica can need minutes for one UPDATE or DELETE, and a failover "
      "waits for it: {}",
      tables);
}

std::string uncovered_words(std::string_view tables) {
  return fmt::format(
      "these tables are not covered, so a crash can lose acknowledged writes to them: {}. For each that stores "
      "its own rows, run ALTER TABLE … ENGINE=InnoDB",
      tables);
}

std::string start_fault_words(const std::string& node, const CheckReport& checks) {
  return fmt::format("the server on {} would not work after a restart: {}. Correct its configuration", node,
                     checks.start_fault);
}

std::string outside_replication_words(const DatabaseFacts& facts) {
  const auto primary = facts.reports.find(facts.record.primary);
  if (primary == facts.reports.end()) return {};
  const Dependencies all = parse_dependencies(primary->second.checks.dependencies);
  if (!all.contains(outside_replication)) return {};
  return fmt::format("{} has a source outside the cluster, which no other primary would follow. To remove it, run {}",
                     primary->first, all.at(outside_replication).state);
}

std::vector<Finding> check_replicas(const DatabaseFacts& facts) {
  if (!facts.reports.contains(facts.record.primary)) return {could_not_check(Check::replica, "no primary runs")};
  std::vector<Finding> all;
  if (const std::string words = outside_replication_words(facts); !words.empty())
    all.push_back({Check::settings, Severity::serious, words, {facts.record.primary}});
  bool has_replica = false;
  for (const auto& [node, report] : facts.reports) {
    if (!report.checks.start_fault.empty())
      all.push_back({Check::settings, Severity::serious, start_fault_words(node, report.checks), {node}});
    UnitSummary unit = parse_summary(report.checks.unit);
    if (const auto fault = unit.extract(unit_fault))
      all.push_back({Check::settings,
                     Severity::serious,
                     fmt::format("the server on {} lacks settings of its systemd unit: {}. Correct that, then run "
                                 "'systole mysql restart'",
                                 node, fault.mapped()),
                     {node}});
    if (unit.contains(unit_unconfirmed))
      all.push_back({Check::settings,
                     Severity::note,
                     fmt::format("it is unknown whether the server on {} runs with the present settings of its systemd "
                                 "unit, so only the unit's files are compared: {}",
                                 node, unit.at(unit_unconfirmed)),
                     {node}});
    if (report.kind != Report::Kind::replica || node == facts.record.primary) continue;
    has_replica = true;
    compare_capacity(facts, node, all);
    const CheckReport& model = facts.reports.at(facts.record.primary).checks;
    for (const Finding& each : compare_units(unit, parse_summary(model.unit), node)) all.push_back(each);
    if (const auto found =
            compare_dependencies(report.checks.dependencies, model.dependencies, node, facts.record.primary))
      all.push_back(*found);
  }
  if (!has_replica) all.push_back(could_not_check(Check::replica, "no replica runs"));
  return all;
}

std::string unproven_words(const DatabaseFacts& facts, const std::string& node) {
  const auto reported = facts.reports.find(node);
  if (reported == facts.reports.end() || node == facts.record.primary) return {};
  const DataReport& data = reported->second.checks.data;
  if (data.unproven.empty() && data.why_unproven.empty()) return {};
  std::vector<std::string> tables = split(data.unproven, ',');
  std::erase(tables, after_crash);
  if (std::erase_if(tables, [](const std::string& key) { return key.size() <= 1; }) > 0 || tables.empty())
    tables.emplace_back(tables.empty() ? "any table" : "and more");
  return fmt::format("a statement may have given other rows on {} than on the primary, in {}", node,
                     join(tables, ", "));
}

std::vector<std::string> comparisons_under_way(const DatabaseFacts& facts) {
  std::vector<std::string> all;
  for (const auto& [node, report] : facts.reports)
    if (const std::string words = unproven_words(facts, node);
        !words.empty() && report.checks.data.why_unproven.empty())
      all.push_back(words + ". The cluster is comparing them");
  return all;
}

std::string why_switchover_risks_data(const DatabaseFacts& facts, const std::string& node) {
  if (!facts.reports.contains(node)) return {};
  const DataReport& data = facts.reports.at(node).checks.data;
  if (!data.damaged.empty() && data.damaged != damaged_tables(facts, facts.record.primary))
    return fmt::format("{} cannot open {}", node, data.damaged);
  if (data.why_unproven.empty()) return {};
  return fmt::format("{}. They cannot be compared, and a switchover keeps those of {}", unproven_words(facts, node),
                     node);
}

std::vector<std::string> serious_findings(const DatabaseFacts& facts, std::string_view resource) {
  std::vector<std::string> all = client_findings(facts, resource);
  if (const std::string tables = uncovered_tables(facts); !tables.empty()) all.push_back(uncovered_words(tables));
  std::string keyless;  // all replicas have the same tables
  for (const auto& [node, report] : facts.reports) {
    if (keyless.empty()) keyless = report.checks.keyless;
    if (!report.checks.other_settings.empty())
      all.push_back(
          fmt::format("applications would meet other settings on {} than on the primary: {}. 'systole mysql check {}' "
                      "shows the values",
                      node, report.checks.other_settings, resource));
    if (const DataReport& data = report.checks.data; !data.why_unproven.empty() && node != facts.record.primary)
      all.push_back(fmt::format("{}. They cannot be compared: {}. Correct that, or run {}", unproven_words(facts, node),
                                data.why_unproven, reseed_command(resource, node)));
    if (const std::string tables = damaged_tables(facts, node); !tables.empty())
      all.push_back(
          fmt::format("the server on {} cannot open {}. If another server can, run {}{}. Otherwise repair, "
                      "restore or drop these tables, or remove files that were copied into the datadir by hand",
                      node, tables,
                      node == facts.record.primary ? fmt::format("'systole mysql switch {}', and then ", resource) : "",
                      reseed_command(resource, node)));
    if (!report.checks.data.other_definitions.empty())
      all.push_back(
          fmt::format("these definitions on {} differ from the primary's: {}. Make them equal, or if the primary's are "
                      "right, run {}. If the primary has lost tables, run 'systole mysql switch {}' instead",
                      node, report.checks.data.other_definitions, reseed_command(resource, node), resource));
    if (!report.checks.no_collation.empty())
      all.push_back(
          fmt::format("these databases on {} have an empty db.opt, as after a power loss, so new tables get the "
                      "server's collation: {}. Run ALTER DATABASE … COLLATE … on the primary",
                      node, report.checks.no_collation));
    if (!report.checks.unchecked.empty())
      all.push_back(
          fmt::format("on {}, {}. Run 'systole mysql check {}' there", node, report.checks.unchecked, resource));
  }
  if (!keyless.empty())
    all.push_back(fmt::format("{}. 'systole mysql check {}' prints the statements that add one", keyless_words(keyless),
                              resource));
  for (const Finding& finding : check_replicas(facts))
    if (finding.severity == Severity::serious) all.push_back(finding.text);
  return all;
}

}  // namespace systole::mysql
