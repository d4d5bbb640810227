// SPDX-License-Identifier: GPL-2.0-or-later
// Names in the JSON output must not change; new ones may be added.
#include "tools/mysql/check.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "agents/kit/logging.hpp"
#include "agents/mysql/server/profile.hpp"
#include "common/base/text.hpp"
#include "common/client/json.hpp"
#include "tools/mysql/fix.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

using mysql::Severity;

constexpr Duration all_checks_timeout = 60s;
constexpr std::size_t cured_max = 100;

bool has_severity(const std::vector<mysql::Finding>& findings, Severity severity) {
  return std::ranges::count(findings, severity, &mysql::Finding::severity) > 0;
}

std::vector<mysql::Finding> compare_with_node(const OwnServer& server, const std::string& resource,
                                              const std::string& node) {
  const auto profile_at = [&](const Login& login) {
    return mysql::read_profile(checked_server(server, MysqlClient(login)));
  };
  const auto login = replication_login_at(node, {resource}, server);
  const auto there = login ? profile_at(*login) : login.error();
  const auto own = there ? profile_at(control_login(server)) : there;
  if (!own) return {mysql::could_not_check(mysql::Check::settings, without_controls(own.error().what))};
  return mysql::compare_profiles(*own, *there, node);
}

std::vector<mysql::Finding> check_other_nodes(const OwnServer& server, const Result<std::string>& resource) {
  if (!resource && (resource.error().code == Errc::not_found || !may_be_in_cluster())) return {};
  if (!resource) return {mysql::could_not_check(mysql::Check::replica, resource.error().what)};
  const Environment env = process_environment();
  Log log;
  agents::open_log(log, env, "mysql", {.stderr_is_terminal = false});
  const auto view = check_database(*resource, env, log);
  if (!view) return {mysql::could_not_check(mysql::Check::replica, view.error().what)};
  std::vector<mysql::Finding> all = mysql::check_replicas(facts_of(*view));
  for (const auto& [node, report] : view->reports)
    if (node != view->self && has_server(report))
      for (mysql::Finding& each : compare_with_node(server, *resource, node)) all.push_back(std::move(each));
  return all;
}

}  // namespace

mysql::CheckedServer checked_server(const OwnServer& server, const MysqlClient& client) {
  const auto ask = [client, prepare = server.dialect[mysql::Phrase::prepare_checks]](const std::string& query,
                                                                                     Deadline deadline) {
    return client.ask(fmt::format("{};\n{}", prepare, query), deadline.left());
  };
  return {ask,       server.dialect, Deadline::in(all_checks_timeout), mysql::own_users(server.settings),
          cured_max, true,           server.settings.replication.user};
}

std::vector<mysql::Finding> check_own_server(const OwnServer& server, mysql::Checks which) {
  return mysql::run_checks(checked_server(server, MysqlClient(control_login(server))), which);
}

std::string finding_text(const mysql::Finding& finding) {
  std::string text = finding.text;
  for (const std::string& statement : finding.statements) text += fmt::format("\n    {};", statement);
  if (finding.subjects.size() == cured_max) text += fmt::format("\n  The list ends after {}; check again.", cured_max);
  return text;
}

std::string findings_text(const std::vector<mysql::Finding>& findings) {
  if (findings.empty()) return "No findings.\n";
  std::string text;
  for (const auto& [severity, label] : {std::pair(Severity::serious, "SERIOUS"),
                                        std::pair(Severity::unknown, "UNKNOWN"), std::pair(Severity::note, "Note")})
    for (const mysql::Finding& finding : findings)
      if (finding.severity == severity)
        text += fmt::format("{}{}: {}\n", text.empty() ? "" : "\n", label, finding_text(finding));
  if (std::ranges::any_of(findings, [](const mysql::Finding& each) {
        return (each.check == mysql::Check::keys || each.check == mysql::Check::engines) && !each.statements.empty();
      }))
    text += "\nRun ALTER TABLE on the primary, at a quiet time: it rebuilds the table, and writes to it wait.\n";
  if (std::ranges::any_of(findings, [](const mysql::Finding& each) { return !each.cures.empty(); }))
    text += "'systole mysql check --fix' says what each cure costs, and offers to apply it.\n";
  return text;
}

std::string findings_json(const std::vector<mysql::Finding>& findings) {
  return printed({{"findings", array(findings, [](const mysql::Finding& each) {
                     return Json{{"check", to_string(each.check)},
                                 {"severity", to_string(each.severity)},
                                 {"text", each.text},
                                 {"subjects", each.subjects},
                                 {"statements", each.statements}};
                   })}});
}

int findings_code(const std::vector<mysql::Finding>& findings) {
  return has_severity(findings, Severity::unknown) ? 3 : has_severity(findings, Severity::serious) ? 1 : 0;
}

int mysql_check(ToolContext& context, const Result<std::string>& resource, const MysqlOptions& options) {
  constexpr std::string_view tool = "systole mysql";
  if (!resource && resource.error().code == Errc::invalid) return fail(context, tool, resource.error());
  const OwnServer server =
      resource ? server_of(*resource) : check_server(SetupNames{SetupOptions{}.resource}.credentials_file());
  if (!server.layout_known) {
    context.err += fmt::format("{}: the server could not be checked: {}\n", tool, join(server.faults, "; "));
    return 3;
  }
  const CureCounts cures =
      options.fix ? offer_cures(server, resource ? *resource : "", options.yes ? Consent::all : Consent::ask)
                  : CureCounts{};
  if (cures.declined > 0 && cures.applied + cures.failed == 0) return end_dry_run("check");
  if (options.fix) context.out += "\n";
  std::vector<mysql::Finding> findings = check_own_server(server, mysql::Checks::all);
  for (mysql::Finding& each : check_other_nodes(server, resource)) findings.push_back(std::move(each));
  context.out += options.json ? findings_json(findings) : findings_text(findings);
  return std::max(findings_code(findings), cures.failed > 0 ? 1 : 0);
}

}  // namespace systole::tools
