// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/switch.hpp"

#include <fmt/format.h>

#include "agents/mysql/policy/requests.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/os/clock.hpp"
#include "common/os/interrupt.hpp"
#include "common/os/subprocess.hpp"
#include "services/control/commands.hpp"
#include "tools/mysql/commands.hpp"
#include "tools/mysql/request.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/setup_cib.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

constexpr std::string_view switch_tool = "systole mysql";
constexpr Duration switch_timeout = 60s, request_timeout = 4min, switch_poll = 100ms;
/// Right after another switchover, or while a replica reconnects, obstacles soon disappear.
constexpr Duration refusal_timeout = 5s;

bool leads(const MysqlView& view, const std::string& node) {
  return view.record.primary == node && is_primary(view);
}

}  // namespace

bool await(const ViewReader& read_view, Time deadline, const std::function<bool(const MysqlView&)>& reached) {
  while (!InterruptMark::is_set()) {
    if (const auto view = read_view(); view && reached(*view)) return true;
    if (!pause_for(switch_poll, deadline)) return false;
  }
  return false;
}

Result<bool> read_cut_off(const ToolContext& context) {
  const auto reply = context.daemon == nullptr ? Error{} : context.daemon->ask(wire::ipc::QueryCluster{});
  if (!reply || !reply->cluster) {
    const auto quorum = run_child({"crm_node", "--quorum"}, process_environment(), boot_time() + tool_timeout);
    const std::string_view answer = quorum ? trim(quorum->out) : "";
    if (answer != "0" && answer != "1")
      return Error{Errc::not_connected, "the cluster manager does not say whether it has quorum"};
    return answer == "0";
  }
  const auto& nodes = reply->cluster->nodes;
  const auto self = std::ranges::find(nodes, reply->cluster->self, &wire::ipc::NodeInfo::name);
  // Without a leader, but with a lease, the nodes are electing another leader.
  return (reply->cluster->leader.empty() && reply->cluster->lease_ms == 0) ||
         (self != nodes.end() && !self->joined && !self->witness);
}

std::string refusal_of_witness(const ToolContext& context) {
  const auto reply = context.daemon == nullptr ? Error{} : context.daemon->ask(wire::ipc::QueryCluster{});
  if (!reply || !reply->cluster) return {};
  std::vector<std::string> others;
  bool witness = false;
  for (const wire::ipc::NodeInfo& node : reply->cluster->nodes) {
    if (!node.witness) others.push_back(node.name);
    witness = witness || (node.witness && node.name == reply->cluster->self);
  }
  if (!witness) return {};
  return fmt::format("{} is a witness, which only votes and has no database. Run this on {}", reply->cluster->self,
                     join(others, " or "));
}

bool is_switched(const MysqlView& view, const std::string& target) {
  return leads(view, target) && !view.record.in_sync.empty();
}

Result<void> check_port(const MysqlView& view, const std::string& target) {
  if (!mysql::is_closed_to_clients(facts_of(view), target)) return {};
  return Error{Errc::refused,
               fmt::format("clients could probably not connect to {}: {}, or run 'systole mysql switch --yes'", target,
                           mysql::how_to_open_port(target))};
}

Result<void> check_configuration(const MysqlView& view, const std::string& target, bool skips_checks) {
  const std::string& from = view.record.primary;
  const auto home = query_cib(home_xpath({view.resource}));
  if (!home && home.error().code != Errc::not_found) return home.error();
  if (home && cib::select_first(*home, "//expression", "value") == from)
    return Error{
        Errc::refused,
        fmt::format("{0} is the database's home, so the primary would return at once. First run 'systole mysql "
                    "create {1} --home none --yes' there. Or, if its server may stop, put {0} into standby",
                    from, view.resource)};
  if (const std::string why = skips_checks ? "" : mysql::why_clients_would_be_stranded(facts_of(view)); !why.empty())
    return Error{Errc::refused, why + ", or run 'systole mysql switch --yes'"};
  return await_destination(view.resource, target);
}

Result<void> await_destination(const std::string& resource, const std::string& target) {
  if (!crmd_answers()) return {};
  SocketLink daemon;
  for (const Time end = boot_time() + refusal_timeout;;)
    if (auto possible = control::check_destination(daemon, resource, target); possible || !pause_for(switch_poll, end))
      return possible;
}

/// Waits for the canary's first result: some networks do not let an address move.
int check_clients(ToolContext& context, const ViewReader& read_view, const std::string& from) {
  constexpr Duration canary_timeout = 10s;
  std::optional<mysql::Obstacle> fault;
  await(read_view, boot_time() + canary_timeout, [&](const MysqlView& now) {
    const mysql::DatabaseFacts facts = facts_of(now);
    fault = mysql::fault_by_canary(facts);
    return fault || std::ranges::none_of(facts.reports, [](const auto& each) {
             return each.second.canary.state == mysql::CanaryReport::State::pending;
           });
  });
  if (!fault) return exit_code::ok;
  context.err += fmt::format("{}: {}\nTo go back, run 'systole mysql switch --to {} --yes'. Then {}.\n", switch_tool,
                             fault->why, from, fault->advice);
  return exit_code::error;
}

int report_failure(ToolContext& context, const std::string& target, const std::string& why,
                   const ViewReader& read_view) {
  if (const auto cut_off = read_cut_off(context); cut_off && *cut_off)
    context.err += fmt::format(
        "{}: this node is not part of the cluster at the moment ('systole status' says why), so the outcome is not "
        "known here. Run 'systole mysql status' on {}\n",
        switch_tool, target);
  else if (const auto view = read_view(); view && view->record.primary == target && is_primary(*view))
    context.err += fmt::format("{}: {} is the new primary, but the switchover is incomplete: {}.\n{}", switch_tool,
                               target, why, status_or_error(view));
  else
    context.err += fmt::format("{}: {} was not promoted: {}.\n{}", switch_tool, target, why, status_or_error(view));
  return InterruptMark::is_set() ? interrupted_exit_code : exit_code::error;
}

int switch_over(ToolContext& context, const MysqlOptions& options, MysqlView view, const ViewReader& read_view) {
  const auto refuse = [&](const Error& error) {
    context.err += fmt::format("{}: not switched, nothing was changed: {}\n", switch_tool, error.what);
    return exit_code::error;
  };
  auto target = switch_target(view, options.to);
  if (!target && view.record.exists() && !view.cut_off)
    await(read_view, boot_time() + refusal_timeout, [&](const MysqlView& now) {
      view = now;
      target = switch_target(view, options.to);
      return bool(target);
    });
  if (!target) return refuse(target.error());
  const std::string from = view.record.primary;
  if (*target == from) {
    context.out += fmt::format("{} is the primary already.\n", from);
    return exit_code::ok;
  }
  if (const auto open = options.yes ? Result<void>() : check_port(view, *target); !open) return refuse(open.error());
  if (const auto fit = check_configuration(view, *target, options.yes); !fit) return refuse(fit.error());
  if (const std::string risk = mysql::why_switchover_risks_data(facts_of(view), *target); options.yes && !risk.empty())
    context.err += fmt::format("{}: warning: {}\n", switch_tool, risk);

  const bool will_follow = why_versions_forbid_switch(view, *target).empty();
  const InterruptMark mark;
  const Time begin = boot_time();
  auto request =
      file_request(view, {.kind = mysql::AdminRequest::Kind::switchover, .skips_checks = options.yes, .node = *target});
  if (!request) return refuse(request.error());
  bool has_begun = false, moved = false;
  std::string why = fmt::format("it took longer than {} min", request_timeout / 1min);
  await(read_view, begin + request_timeout, [&](const MysqlView& now) {
    const mysql::AdminRequest& state = request->poll();
    has_begun = has_begun || state.stage == mysql::AdminRequest::Stage::syncing ||
                state.stage == mysql::AdminRequest::Stage::switching;
    moved = leads(now, *target);
    if (state.stage == mysql::AdminRequest::Stage::failed) why = state.why;
    return state.stage == mysql::AdminRequest::Stage::failed || (moved && !state.is_open());
  });
  if (!moved) {
    const auto withdrawn = request->withdraw();
    if (InterruptMark::is_set()) why = "you have interrupted this command";
    if (!has_begun && withdrawn && !InterruptMark::is_set()) return refuse({Errc::refused, why});
    return report_failure(context, *target, withdrawn ? why : why + "; the cluster may still do it", read_view);
  }
  const Time arrived = boot_time();
  std::string in_sync;
  const bool whole = will_follow && await(read_view, arrived + switch_timeout, [&](const MysqlView& now) {
                       in_sync = now.record.in_sync;
                       return is_switched(now, *target);
                     });
  context.out += fmt::format("{} is the primary, {} ms after the command.\n", *target, to_ms(arrived - begin));
  if (whole) {
    context.out += fmt::format("{} follows it and is in sync.\n", in_sync);
    static_cast<void>(await_destination(view.resource, in_sync));  // the next command may rely on it
  }
  if (!will_follow) context.out += fmt::format("{} will follow it when it has been upgraded.\n", from);
  if (whole || !will_follow) return check_clients(context, read_view, from);
  context.err += fmt::format("{}: no replica is in sync with it yet: see 'systole mysql status'\n", switch_tool);
  return exit_code::error;
}

int mysql_switch(ToolContext& context, const MysqlOptions& options, const MysqlView& view,
                 const ViewReader& read_view) {
  const std::string why = options.yes ? "" : why_versions_forbid_switch(view, options.to);
  if (why.empty()) return switch_over(context, options, view, read_view);
  context.err += fmt::format("{}: not switched, nothing was changed: {} (--yes skips this check)\n", switch_tool, why);
  return exit_code::error;
}

}  // namespace systole::tools
