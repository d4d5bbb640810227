// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster manager: it restarts failed instances, and promotes the one with the highest score in each partition.
// Each action is a process that runs one of the controller's operations.
#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/database/process.hpp"

namespace systole::sim_database {

using namespace mysql;

namespace {

auto without_reply(void (*operation)(const Instance&, Time)) {
  return [operation](const Instance& it, const Request& request) {
    operation(it, request.deadline);
    return Reply{};
  };
}

/// What the monitor of a replica does if it does not follow the primary.
Reply follow_primary(const Instance& it, const Request& request) {
  const std::string primary = operations::primary_to_follow(it, it.within(tool_timeout));
  if (primary.empty()) return {};
  if (const auto followed = operations::follow(it, primary, 500ms, it.within(it.sql_timeout)); !followed)
      [[maybe_unused]]
    const auto rejoin = it.host.start_rejoin(primary, followed.error(), request.deadline);
  return {};
}

}  // namespace

void World::manage() {
  std::vector<int> members;
  for (int n = 0; n < databases_; ++n) {
    if (!node(n).up || !acts(n)) continue;
    if (plan_.mode == Mode::majority || together_) {
      members.push_back(n);
    } else {
      manage_partition({n});
    }
  }
  if (!members.empty()) manage_partition(members);
}

void World::manage_partition(const std::vector<int>& members) {
  for (const int n : members) manage_node(n, members);
  std::vector<int> promoted;
  for (const int n : members)
    if (node(n).rsc == Rsc::promoted) promoted.push_back(n);
  if (promoted.size() > 1) {
    count("two promoted after a merge");
    const bool first_older = is_newer(node(promoted[1]).own, node(promoted[0]).own);
    const int loser = promoted[first_older != dice_.chance(1, 5) ? 0 : 1];
    if (!node(loser).action) begin(loser, "demote", operations::demote);
    return;
  }
  if (promoted.size() == 1) {
    const int n = promoted[0];
    const bool target = switch_to_ >= 0 && switch_to_ != n && std::ranges::find(members, switch_to_) != members.end() &&
                        node(switch_to_).rsc == Rsc::started && !node(switch_to_).action && node(switch_to_).score > 0;
    if (target && !node(n).action) {
      count("planned switch-over");
      begin(n, "demote", operations::demote);
    }
    return;
  }
  choose_primary(members);
}

/// Returns true while an action runs on the node or is needed there.
bool World::manage_node(int n, const std::vector<int>& members) {
  Node& here = node(n);
  if (here.action) return true;
  const Server& server = here.server;
  const bool runs = here.rsc == Rsc::started || here.rsc == Rsc::promoted;
  const bool bad = runs && (!server.alive || (server.frozen && now_ - server.frozen_at > 3s));
  if (bad && here.noticed_at == never) here.noticed_at = now_ + ms(0, 1000);
  if (!bad) here.noticed_at = never;
  if (bad && now_ >= here.noticed_at) {
    here.was_promoted = here.rsc == Rsc::promoted;
    here.rsc = Rsc::failed;
    say(fmt::format("{}: the monitor failed", here.name));
    if (!server.alive) {
      begin(n, "monitor", without_reply(operations::step_aside));
      return true;
    }
  }
  // The manager lets a running promotion end before it begins a new transition.
  const bool promotes = std::ranges::any_of(
      members, [&](int each) { return node(each).action && node(each).action->name() == "promote"; });
  if (promotes) return false;
  if (here.rsc == Rsc::failed) {
    begin(n, "stop", operations::stop);
    return true;
  }
  const bool wanted = !here.standby && !here.goes_down && now_ >= here.aside_until;
  if (!wanted && here.rsc == Rsc::promoted) begin(n, "demote", operations::demote);
  if (!wanted && here.rsc == Rsc::started) begin(n, "stop", operations::stop);
  if (here.goes_down && here.rsc == Rsc::stopped) {
    power_off(n, true);
    return true;
  }
  if (wanted && here.rsc == Rsc::stopped && now_ >= here.next_start) {
    plan_beside_start(n, members);
    begin(n, "start", operations::start);
  }
  if (!here.action && runs && dice_.chance(1, 8)) monitor(n);
  return here.action != nullptr;
}

/// A manager that no longer knows n's score, because it had lost the node or after a cleanup, may promote another
/// instance in the same transition that starts n again.
void World::plan_beside_start(int n, const std::vector<int>& members) {
  int candidate = -1;
  for (const int each : members) {
    if (each == n) continue;
    if (node(each).rsc == Rsc::promoted || node(each).was_promoted) return;
    if (node(each).rsc == Rsc::started && !node(each).action && node(each).score > 0) candidate = each;
  }
  if (candidate < 0 || dice_.chance(1, 2)) return;
  count("promotion planned beside a start");
  planned_ = candidate;
}

void World::choose_primary(const std::vector<int>& members) {
  // The result of an action on a member that cannot be reached at the moment is unknown, so the manager waits for it.
  for (int n = 0; n < databases_; ++n) {
    const bool out_of_reach = node(n).up && !acts(n) && member(members.front(), n);
    if (out_of_reach && node(n).action && node(n).action->name() == "promote") return;
  }
  int best = -1;
  for (const int n : members) {
    const Node& each = node(n);
    const std::string action = each.action ? each.action->name() : "";
    const bool was = each.was_promoted || each.rsc == Rsc::promoted;
    if (action == "promote" || action == "demote" || (was && each.rsc != Rsc::started)) return;
    if (each.rsc != Rsc::started || each.action || each.score <= 0 || now_ < each.next_promote) continue;
    const int ordered = switch_to_ >= 0 ? switch_to_ : planned_;
    if (best < 0 || n == ordered || (best != ordered && each.score > node(best).score)) best = n;
  }
  if (best < 0) return;
  planned_ = -1;
  if (switch_to_ == best) switch_to_ = -1;
  promote(best);
}

/// The agent's monitor is not part of the controller, so this repeats what it does for a running server.
void World::monitor(int n) {
  Node& here = node(n);
  Server& server = here.server;
  if (!server.alive || server.frozen) return;
  if (!here.helper && now_ - here.helper_died > 500ms) {
    count("helper restarted");
    start_helper(n);
  }
  if (here.rsc != Rsc::started || !server.read_only) return;
  if (server.target && contains(position_of(server), *server.target)) server.must_follow = false;
  if (!server.why_incomplete.empty()) server.needs_copy = true;
  const int primary = index_of(newer(here.cib, here.own).primary);
  if (primary < 0 || primary == n || !server.why_incomplete.empty()) return;
  if (server.receiver.source != primary || !server.receiver.running) begin(n, "monitor", follow_primary);
}

Request World::request_for(int n) const {
  Request request{.deadline = now_ + 30s, .is_notified = true};
  for (int other = 0; other < databases_; ++other) {
    const Node& there = node(other);
    if (other == n || !member(n, other)) continue;
    if (there.rsc == Rsc::started || there.rsc == Rsc::promoted) request.live.push_back(there.name);
    if (there.rsc == Rsc::promoted || there.was_promoted) request.promoted.push_back(there.name);
    if (there.rsc == Rsc::promoted || other == planned_) request.primary = there.name;
  }
  return request;
}

void World::begin(int n, std::string name, Operation operation) {
  if (name != "monitor") say(fmt::format("{}: {}", node(n).name, name));
  Process& process = *(node(n).action = std::make_shared<Process>(*this, n, std::move(name)));
  const auto reply = std::make_shared<Reply>();
  process.begin([&process, reply, operation = std::move(operation),
                 request = request_for(n)] { *reply = operation(process.ports(), request); },
                [this, n, reply] {
                  if (!reply->is_ok()) say(fmt::format("{}: {}", node(n).name, reply->reason));
                  end_action(n, reply->is_ok());
                });
}

void World::end_action(int n, bool done) {
  Node& here = node(n);
  const std::string name = here.action->name();
  here.action.reset();
  if (name == "monitor") return;
  say(fmt::format("{}: {} {}", here.name, name, done ? "done" : "failed"));
  if (name == "start") here.rsc = done ? Rsc::started : Rsc::failed;
  if (name == "stop") here.rsc = done ? Rsc::stopped : Rsc::failed;
  if (name == "start" || name == "stop") here.was_promoted = here.was_promoted && !done;
  if (name == "demote" || (name == "promote" && !done)) here.was_promoted = !done;
  if (name == "demote") here.rsc = done ? Rsc::started : Rsc::failed;
  if (name == "promote") {
    if (done) here.rsc = Rsc::promoted;
    here.next_promote = now_ + 1s;
    const bool half_done = here.server.alive && !here.server.read_only;
    if (!done && (half_done || dice_.chance(1, 4))) here.rsc = Rsc::failed;
    if (!done && here.rsc != Rsc::failed) here.was_promoted = false;
  }
  if (name == "stop") here.next_start = now_ + ms(0, 1500);
  here.noticed_at = never;
}

void World::promote(int n) {
  for (int other = 0; other < databases_; ++other)
    if (member(n, other) && node(other).up && node(other).rsc == Rsc::started)
      operations::announce_history(Process(*this, other, "notify").ports(), request_for(other));
  begin(n, "promote", operations::promote);
}

void World::probe_stopped(int n) {
  const Node& here = node(n);
  if (here.up && !here.helper && !here.server.alive && !here.action)
    begin(n, "probe", without_reply(operations::probe_stopped));
}

void World::start_helper(int n) {
  kill_helper(n);
  if (!node(n).server.alive) return;
  Process& process = *(node(n).helper = std::make_shared<Process>(*this, n, "helper"));
  node(n).helper_life += 1;
  process.begin([&process] { process.supervise(); }, [] {});
}

void World::kill_helper(int n) {
  Node& here = node(n);
  if (!here.helper) return;
  if (here.helper->is_in_a_call()) count("helper died in a call");
  here.helper.reset();
  here.helper_life += 1;
  here.helper_died = now_;
}

void World::kill_process(int n, const Process* process) {
  if (process == node(n).helper.get()) return kill_helper(n);
  count("agent killed: " + process->name());
  end_action(n, false);
}

}  // namespace systole::sim_database
