// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/switch.hpp"

#include <fmt/format.h>

#include "cib/xml/cib_xml.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/os/clock.hpp"
#include "common/os/interrupt.hpp"
#include "common/os/subprocess.hpp"
#include "crmd/io/agent_rules.hpp"
#include "services/control/commands.hpp"
#include "tools/agent/one_call.hpp"
#include "tools/agent/verbs.hpp"
#include "tools/mysql/commands.hpp"
#include "tools/mysql/setup_cib.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

constexpr std::string_view switch_tool = "systole mysql";
constexpr Duration switch_timeout = 60s, switch_poll = 100ms;
/// The move expires after this time if this program is killed. It is longer than `switch_timeout`, because the nodes'
/// clocks may differ.
constexpr Duration order_lasts = 300s;
/// Right after another switchover, or while a replica reconnects, obstacles soon disappear.
constexpr Duration refusal_timeout = 5s;

/// The cluster manager's constraint that moves the promoted instance.
class Move {
 public:
  static Result<Move> of(const std::string& resource) {
    Move move;
    const auto clone = clone_of(resource);
    if (!clone) return clone.error();
    move.clone_ = *clone;
    move.systole_ = crmd_answers();
    return move;
  }

  Result<void> to(const std::string& node) const {
    if (systole_) return move({.resource = clone_, .node = node, .lasts = order_lasts});
    const auto reported = run_tool({"crm_resource", "--move", "--promoted", "--resource", clone_, "--node", node,
                                    "--lifetime", fmt::format("PT{}S", to_ms(order_lasts) / 1000)});
    return reported ? Result<void>() : reported.error();
  }

  Result<void> take_back() const {
    if (systole_) return move({.resource = clone_, .node = {}, .clear = true});
    const auto reported = run_tool({"crm_resource", "--clear", "--resource", clone_});
    return reported ? Result<void>() : reported.error();
  }

  /// For an administrator.
  std::string command_to_take_back() const {
    return fmt::format("{} {}", systole_ ? "systole move --clear" : "crm_resource --clear --resource", clone_);
  }

 private:
  static Result<void> move(const control::MoveOptions& options) {
    return run_command([&](ToolContext& here) { return control::move_resource(here, options, {}); });
  }

  std::string clone_;
  bool systole_ = false;
};

/// Asks the agent on the primary about its server and about the replica on the target.
Result<void> ask_agent(const std::string& resource, const std::string& target) {
  auto request = request_for_resource("ocf:systole:mysql", resource, "preflight");
  if (!request) return request.error();
  request->meta["notify_active_uname"] = target;  // the agent asks it for its address
  const AgentAnswer answer = call_agent(*request);
  if (answer.code == 0) return {};
  const std::string why = io::exit_reason_of(answer.errors);
  return Error{Errc::refused, why.empty() ? answer.in_words() : why};
}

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

bool is_cut_off(const ToolContext& here) {
  const auto known = read_cut_off(here);
  return known && *known;
}

Result<bool> read_cut_off(const ToolContext& here) {
  const auto reply = here.daemon == nullptr ? Error{} : here.daemon->ask(wire::ipc::QueryCluster{});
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

std::string refusal_of_witness(const ToolContext& here) {
  const auto reply = here.daemon == nullptr ? Error{} : here.daemon->ask(wire::ipc::QueryCluster{});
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

Result<std::string> clone_of(const std::string& resource) {
  const auto literal = xpath_literal(resource);
  if (!literal) return Error{Errc::invalid, fmt::format("'{}' is not a valid resource name", resource)};
  const auto clone = query_cib(fmt::format("//clone[descendant::primitive[@id={}]]", *literal));
  if (!clone) return clone.error();
  const auto id = cib::select_first(*clone, "//clone", "id");
  if (!id) return Error{Errc::not_found, fmt::format("{} is not part of a clone", resource)};
  return *id;
}

std::vector<mysql::Obstacle> obstacles_to_takeover(const MysqlView& view) {
  std::vector<mysql::Obstacle> all;
  bool alone = true;
  for (const auto& [node, notice] : view.notices) {
    if (node == view.record.primary) continue;
    alone = false;
    if (auto obstacle = mysql::obstacle_to_takeover(facts_of(view), view.resource, node))
      all.push_back(std::move(*obstacle));
  }
  const std::string& in_sync = view.record.in_sync;
  if (alone && !in_sync.empty())
    all.push_back({fmt::format("{} does not respond", in_sync), "'systole status' says what to check there"});
  else if (alone)
    all.push_back({fmt::format("no other node with a copy of {} is in the cluster now", view.resource),
                   fmt::format("'systole status' says which node is missing. To add a copy on another database "
                               "server, run 'systole mysql join {}' there",
                               view.resource)});
  return all;
}

Result<std::string> switch_target(const MysqlView& view, const std::string& wanted) {
  const mysql::Record& record = view.record;
  if (view.cut_off)
    return Error{Errc::not_connected,
                 fmt::format("{} is cut off from the cluster: 'systole status' says what to do", view.self)};
  if (!record.exists()) return Error{Errc::not_found, "no instance has been promoted yet"};
  if (!is_primary(view))
    return Error{Errc::refused, fmt::format("{} should be the primary, but is not working as one now", record.primary)};
  if (!wanted.empty() && wanted == record.primary) return wanted;
  if (record.in_sync.empty()) {
    std::string why;
    for (const mysql::Obstacle& each : obstacles_to_takeover(view)) why += "; " + each.why;
    return Error{Errc::refused,
                 fmt::format("no replica is in sync: only {} has every acknowledged write{}", record.primary, why)};
  }
  if (!wanted.empty() && wanted != record.in_sync)
    return Error{Errc::refused, fmt::format("{} is not in sync, {} is", wanted, record.in_sync)};
  if (is_stalled(view))
    return Error{Errc::refused, fmt::format("writers are waiting for {}: repair it first", record.in_sync)};
  if (const auto obstacle = mysql::obstacle_to_takeover(facts_of(view), view.resource, record.in_sync))
    return Error{Errc::refused, obstacle->why};
  if (!view.is_replicating(record.in_sync))
    return Error{Errc::refused,
                 fmt::format("{} does not receive the primary's changes, or cannot apply them", record.in_sync)};
  return record.in_sync;
}

bool is_switched(const MysqlView& view, const std::string& target) {
  return leads(view, target) && !view.record.in_sync.empty();
}

/// Returns why a switchover would be undone, or would disturb clients for longer than usual now.
Result<void> check_moment(const MysqlView& view, const std::string& target, bool skips_checks) {
  const std::string& from = view.record.primary;
  const auto home = query_cib(home_xpath({view.resource}));
  if (home && cib::select_first(*home, "//expression", "value") == from)
    return Error{
        Errc::refused,
        fmt::format("{0} is the database's home, so the primary would return at once. To move it, put {0} into "
                    "standby, or run 'systole mysql create {1} --home none --yes'",
                    from, view.resource)};
  if (skips_checks) return {};
  const auto fit = mysql::is_closed_to_clients(facts_of(view), target)
                       ? Error{Errc::refused, fmt::format("clients could probably not connect to {0}: check the "
                                                          "firewall on {0}",
                                                          target)}
                       : ask_agent(view.resource, target);
  if (fit) return {};
  return Error{Errc::refused, fit.error().what + " (--yes skips this check)"};
}

/// Waits for the canary's first result: some networks do not let an address move.
int check_clients(ToolContext& here, const ViewReader& read_view, const std::string& from) {
  constexpr Duration canary_timeout = 10s;
  std::optional<mysql::Obstacle> fault;
  await(read_view, boot_time() + canary_timeout, [&](const MysqlView& now) {
    const mysql::DatabaseFacts facts = facts_of(now);
    fault = mysql::fault_by_canary(facts);
    return fault || std::ranges::none_of(facts.notices, [](const auto& each) {
             return each.second.canary.state == mysql::CanaryReport::State::pending;
           });
  });
  if (!fault) return exit_code::ok;
  here.err += fmt::format("{}: {}\nTo go back to {}, run 'systole mysql switch --yes'. Then {}.\n", switch_tool,
                          fault->why, from, fault->advice);
  return exit_code::error;
}

int switch_over(ToolContext& here, const MysqlOptions& options, MysqlView view, const ViewReader& read_view) {
  const auto refuse = [&](const Error& error) {
    here.err += fmt::format("{}: not switched, nothing was changed: {}\n", switch_tool, error.what);
    return exit_code::error;
  };
  auto target = switch_target(view, options.to);
  if (!target && target.error().code == Errc::refused)
    await(read_view, boot_time() + refusal_timeout, [&](const MysqlView& now) {
      view = now;
      target = switch_target(view, options.to);
      return bool(target);
    });
  if (!target) return refuse(target.error());
  const std::string from = view.record.primary;
  if (*target == from) {
    here.out += fmt::format("{} is the primary already.\n", from);
    return exit_code::ok;
  }
  if (view.self != from && !options.yes)
    return refuse({Errc::refused, fmt::format("run this on {}, the primary's node, which can check long transactions "
                                              "and the replica's delay (--yes skips the checks)",
                                              from)});
  if (const auto fit = check_moment(view, *target, options.yes); !fit) return refuse(fit.error());
  const auto move = Move::of(view.resource);
  if (!move) return refuse(move.error());
  const bool will_follow = why_versions_forbid_switch(view, *target).empty();
  const InterruptMark mark;
  const Time begin = boot_time(), deadline = begin + switch_timeout;
  // The manager may learn only a moment later that the replica can be promoted.
  auto reported = move->to(*target);
  while (!reported && !InterruptMark::is_set() && pause_for(switch_poll, begin + refusal_timeout))
    reported = move->to(*target);
  const bool moved = reported && await(read_view, deadline, [&](const MysqlView& now) { return leads(now, *target); });
  const Time arrived = boot_time();
  std::string in_sync;
  const bool whole = moved && will_follow && await(read_view, deadline, [&](const MysqlView& now) {
                       in_sync = now.record.in_sync;
                       return is_switched(now, *target);
                     });
  // Even a command that failed may have had an effect.
  const auto back = move->take_back();
  if (!back)
    here.err += fmt::format("{}: cannot remove the constraint that moves the primary. Remove it with '{}': {}\n",
                            switch_tool, move->command_to_take_back(), back.error().what);
  if (!moved) {
    if (is_cut_off(here)) {
      here.err += fmt::format(
          "{}: {} is not part of the cluster at the moment ('systole status' says why), so the outcome is not known "
          "here. Run 'systole mysql status' on {}\n",
          switch_tool, view.self, *target);
      return exit_code::error;
    }
    const std::string when = !reported                 ? ": " + reported.error().what
                             : InterruptMark::is_set() ? " before you interrupted this command"
                                                       : fmt::format(" within {} s", to_ms(switch_timeout) / 1000);
    here.err += fmt::format("{}: {} was not promoted{}{}.\n{}", switch_tool, *target, when,
                            back ? "; the move was cancelled" : "", status_or_error(read_view()));
    return InterruptMark::is_set() ? interrupted_exit_code : exit_code::error;
  }
  here.out += fmt::format("{} is the primary, {} ms after the command.\n", *target, to_ms(arrived - begin));
  if (whole) here.out += fmt::format("{} follows it and is in sync.\n", in_sync);
  if (!will_follow) here.out += fmt::format("{} will follow it when it has been upgraded.\n", from);
  if (whole || !will_follow) return check_clients(here, read_view, from);
  here.err += fmt::format("{}: no replica is in sync with it yet: see 'systole mysql status'\n", switch_tool);
  return exit_code::error;
}

int mysql_switch(ToolContext& here, const MysqlOptions& options, const MysqlView& view, const ViewReader& read_view) {
  const std::string why = options.yes ? "" : why_versions_forbid_switch(view, options.to);
  if (why.empty()) return switch_over(here, options, view, read_view);
  here.err += fmt::format("{}: not switched, nothing was changed: {} (--yes skips this check)\n", switch_tool, why);
  return exit_code::error;
}

}  // namespace systole::tools
