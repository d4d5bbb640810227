// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql restore` shows the plan, files it with the node that has the backups, and watches (ADR 81).
#include <fmt/chrono.h>
#include <fmt/format.h>

#include <filesystem>

#include "agents/mysql/policy/restore.hpp"
#include "agents/mysql/protocol/record_access.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/os/interrupt.hpp"
#include "tools/mysql/backup.hpp"
#include "tools/mysql/request.hpp"
#include "tools/mysql/steps.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

/// Returns the order with the answer of that node's job.
Result<mysql::RestoreOrder> ask_job(const MysqlView& view, const mysql::Manager& manager, const std::string& node,
                                    const mysql::RestoreOrder& order, bool applies) {
  using enum mysql::AdminRequest::Stage;
  const InterruptMark mark;
  mysql::AdminRequest last{
      .kind = mysql::AdminRequest::Kind::restore, .skips_checks = applies, .node = node, .subject = to_string(order)};
  // Without a server, the request is taken up after a failed start.
  const auto tried =
      view.says(node, mysql::has_server) ? Result<void>() : forget_failures({view.resource}, crmd_answers(), node);
  auto request = tried ? file_request(view, last) : tried.error();
  if (!request) return request.error();
  Failures failures({view.resource}, "start");
  for (Time end = boot_time() + spec_of(mysql::Job::restore).timeout; last.is_open() && pause_for(200ms, end);) {
    const auto before = std::exchange(last, request->poll()).stage;
    if (applies && last.stage != before && last.is_open()) say(fmt::format("  - {}\n", request_words(last)));
    if (const auto failed = last.stage == replacing ? failures.check() : std::nullopt)
      say(
          fmt::format("    waiting, because an operation has failed ({})\n    What to do: correct the cause, for "
                      "example in my.cnf, and run 'systole cleanup {}'\n",
                      failed->what, view.resource));
    if (!InterruptMark::is_set()) continue;
    end = std::min(end, boot_time() + 30s);
    if (last.stage != rebuilding && last.stage != waiting && last.stage != closing) continue;
    last.stage = withdrawing;
    if (!manager.store_admin_request(node, mysql::RequestSlot::current, last, end)) break;
  }
  const auto result = mysql::parse_restore_order(last.subject).value_or(order);
  if (last.stage == done) return result;
  if (!result.answer.empty()) return Error{Errc::refused, without_controls(result.answer)};
  if (last.restarted.empty() && !last.is_open()) return Error{Errc::refused, last.why};  // no job has seen it
  return Error{Errc::timeout, node + " has not reported the result, and continues by itself: see 'systole events'"};
}

/// Returns a node whose archive reaches further than this node can bring its own, or "".
std::string node_ahead(const MysqlView& view) {
  const auto end_s = [](const mysql::Report* of) {
    return of == nullptr || of->checks.backups.spans.empty() ? 0 : of->checks.backups.spans.back().to_s;
  };
  const mysql::Report* const own = view.report_of(view.self);
  const bool is_stuck = own != nullptr && !own->checks.backups.archive_fault.empty();
  for (const auto& [node, report] : view.reports)
    if (end_s(&report) > end_s(own) + (is_stuck ? 0 : 60)) return node;
  return {};
}

/// Shows the plan of the first node whose backups have the moment, fixes it in the order, and returns that node.
Result<std::string> find_plan(const MysqlView& view, const mysql::Manager& manager, const MysqlOptions& options,
                              mysql::RestoreOrder& order) {
  std::vector<std::string> faults;
  const bool wants_newest = options.node.empty() && order.until.empty() && order.from.empty();
  const std::string wanted = wants_newest ? node_ahead(view) : options.node;
  if (view.report_of(view.self) != nullptr && (wanted.empty() || wanted == view.self)) {
    const auto backups =
        open_backups(server_of(view.resource), options.backup, view.resource, mysql::Backups::Use::read);
    const auto plan = backups ? show_plan(*backups, options.backup, view.resource, !options.yes) : backups.error();
    if (plan) {
      std::tie(order.from, order.state) = std::pair(plan->backup.path, to_string(plan->state));
      return view.self;
    }
    faults.push_back(fmt::format("{}: {}", view.self, plan.error().what));
  }
  for (const auto& [node, report] : view.reports) {
    if (node == view.self || (!wanted.empty() && node != wanted) || InterruptMark::is_set()) continue;
    say(fmt::format("{}Asking {} for its backups.\n", faults.empty() ? "" : faults.back() + ".\n", node));
    if (const auto planned = ask_job(view, manager, node, order, false); !planned) {
      faults.push_back(fmt::format("{}: {}", node, planned.error().what));
    } else {
      order = *planned;
      say(fmt::format("Restore of '{}':\n{}", view.resource, without_controls(std::exchange(order.answer, ""), "\n")));
      return node;
    }
  }
  return Error{Errc::not_found, faults.empty() ? "no database reports from that node" : faults.back()};
}

/// After the restore, no other node could be the primary.
Result<void> check_not_banned(const SetupNames& names, const std::string& node) {
  const auto ban =
      query_cib(fmt::format("(//rsc_location[@rsc='{1}' or @rsc='{2}'][(@node='{0}' and @score='-INFINITY') or "
                            "@id=concat('cli-ban-', @rsc, '-on-{0}')])[1]",
                            node, names.clone(), names.vip()));
  if (!ban) return ban.error().code == Errc::not_found ? Result<void>() : ban.error();
  return Error{
      Errc::refused,
      fmt::format("the constraint {} keeps {} from serving: remove it, as by 'systole move --clear', or choose "
                  "another node with --node",
                  cib::select_first(*ban, "//rsc_location", "id").value_or(""), node)};
}

int show_answer(const Result<mysql::RestoreOrder>& done) {
  if (done) say(fmt::format("\nThe restore is complete: {}.\n", without_controls(done->answer)));
  if (!done) complain(fmt::format("systole mysql restore: {}\n", done.error().what));
  return done ? exit_code::ok : exit_code::error;
}

}  // namespace

int mysql_restore(const MysqlOptions& options, const std::string& resource, const ViewReader& read_view, Log& log) {
  const BackupOptions& wanted = options.backup;
  const Environment env = process_environment();
  const mysql::ClusterManager manager(env, log, resource);
  const auto target = mysql::parse_target(wanted.until, wanted.skipped);
  const auto view = target ? read_view() : target.error();
  if (!view || view->cut_off)
    return refuse("restore", {view ? "this node is cut off from the cluster" : view.error().what});
  std::error_code none;
  mysql::RestoreOrder order{
      .from = std::filesystem::absolute(wanted.folder, none).lexically_normal(),
      .until = target->time_s == 0 ? wanted.until : fmt::format("{:%F %T}Z", fmt::gmtime(target->time_s)),
      .skipped = join(wanted.skipped, " "),
      .table = wanted.table,
      .copy = wanted.copy,
      .rewinds = std::to_string(view->record.rewinds)};
  if (!wanted.table.empty()) {
    if (!options.node.empty() && options.node != view->record.primary)
      return refuse("restore", {"--table reads the primary's backups: switch to that node, or use --beside there"});
    if (view->record.primary == view->self) return inspect_backups(wanted, resource);
    const int code = show_answer(ask_job(*view, manager, view->record.primary, order, true));
    if (code == exit_code::ok)
      say(fmt::format("Continue on {}, the primary. Do not write to the server on {}.\n", view->record.primary,
                      view->self));
    return code;
  }
  const mysql::ClusterView cluster = check_cluster(manager, mysql::OwnCopy(agents::paths_from(env), resource),
                                                   boot_time() + tool_timeout, mysql::Asker::command);
  std::vector<std::string> offline;
  for (const std::string& each : {view->record.primary, view->record.in_sync})
    if (wanted.forces && !each.empty() && !has(cluster.members, each)) offline.push_back(each);
  order.given_up = join(offline, " ");
  const auto known = check_accounted_for(cluster, order);
  const auto node = known ? find_plan(*view, manager, options, order) : known.error();
  if (!node) return refuse("restore", {node.error().what});
  if (const auto free = check_not_banned({resource}, *node); !free) return refuse("restore", {free.error().what});
  say("Steps:\n" +
      numbered({*node + " rebuilds the database beside the present one, while clients still work",
                "all servers are closed to writers",
                *node + " becomes the primary with the restored database: clients no longer see any later write",
                "each other node gets a new copy; the present databases are kept beside the datadirs"}));
  for (const std::string& each : offline)
    say(fmt::format("You confirm that {} is off and stays off. If it still runs, all writes there are lost.\n", each));
  if (!options.yes) return end_dry_run("restore");
  const int code = show_answer(ask_job(*view, manager, *node, order, true));
  for (const auto& [other, report] : view->reports)
    if (code == exit_code::ok && other != *node && !has_server(report))
      say(fmt::format("If the server on {} does not start, run {}.\n", other, mysql::reseed_command(resource, other)));
  return code;
}

}  // namespace systole::tools
