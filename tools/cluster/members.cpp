// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/cluster/members.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/config/change_lock.hpp"
#include "common/config/key_transport.hpp"
#include "common/os/clock.hpp"
#include "health/failure_impact.hpp"
#include "services/control/commands.hpp"
#include "services/control/requests.hpp"
#include "tools/mysql/setup_cib.hpp"

namespace systole::tools {
namespace {

namespace ipc = wire::ipc;

/// A re-exec waits up to a minute for a moment in which no agent runs.
constexpr Duration member_timeout = 90s, gathering_timeout = 30s, answer_timeout = 20s, poll_interval = 100ms;

std::string missing_in(const ipc::ClusterInfo& cluster, const std::string& except) {
  for (const ipc::NodeInfo& node : cluster.nodes)
    if (node.name != except && !(node.up && (node.joined || node.witness)))
      return fmt::format("{} is {}", node.name, node.up ? "still joining" : "offline");
  return cluster.leader.empty() ? "there is no leader" : "";
}

/// This node comes last, so that a repeated command still finds the old settings here.
std::vector<ipc::NodeInfo> in_turn(const ipc::ClusterInfo& cluster, const std::string& except) {
  std::vector<ipc::NodeInfo> all = cluster.nodes;
  std::erase_if(all, [&](const ipc::NodeInfo& node) { return node.name == except; });
  std::stable_partition(all.begin(), all.end(), [&](const ipc::NodeInfo& node) { return node.name != cluster.self; });
  return all;
}

/// Its server may be stopped, as in standby.
bool may_have_server(const health::ResourceView& database, const std::string& node) {
  if (std::ranges::count(database.instances, node, &health::InstanceView::node) > 0) return true;
  const auto listed = query_cib(fmt::format("//expression[@id='{}']", SetupNames{database.id}.expression(node)));
  return listed || listed.error().code != Errc::not_found;
}

/// Says why the member must not be removed now; "" if it may.
std::string obstacle_to_removal(const health::StatusView& view, const ipc::NodeInfo& member) {
  if (member.name == view.cluster.self) return "run this command on a node that stays";
  for (const health::ResourceView& resource : view.resources)
    if (resource.agent == "ocf:systole:mysql" && member.up && may_have_server(resource, member.name))
      return fmt::format("it has a server of {}: first run 'systole mysql leave --yes' there", resource.id);
  if (!member.witness && view.health() >= health::Health::out_of_service)
    return "it may have data or resources that the others lack: first solve what 'systole status' reports";
  if (view.cluster.mode == "majority" && view.cluster.nodes.size() == 2)
    return "this node would lose its quorum: first run 'systole config set mode=none --yes'";
  return {};
}

/// The cluster holds back what a node could not stop, such as a mount, but only as long as that node is a member.
Result<void> check_nothing_is_left(SocketLink& daemon, const std::string& name) {
  const auto now = control::gather_situation(daemon);
  if (!now || !health::waits_for_confirmation(*now)) return now ? Result<void>() : now.error();
  const auto state = now->status.nodes.find(NodeName{name});
  if (state != now->status.nodes.end() && state->second.expected == "down") return {};  // it has stopped everything
  const auto idle = control::wait_until_idle(true, 10min);
  const auto view = idle ? control::gather_status(daemon) : idle.error();
  if (!view || view->health() < health::Health::out_of_service) return view ? Result<void>() : view.error();
  return Error{Errc::refused,
               fmt::format("{0} has left, but may still have resources: see 'systole status'. When they are "
                           "stopped, or {0} is off, run 'systole confirm-lost {0}', and then this command again",
                           name)};
}

bool is_accepted(const ipc::Reply& reply) {
  return reply.exit_code == exit_code::ok || reply.exit_code == exit_code::needs_force;
}

Result<ipc::Reply> send_keys(SocketLink& daemon, ipc::EditSettings edit) {
  const auto receiver = daemon.ask(ipc::EditSettings{.member = edit.member, .dry_run = true});
  if (!receiver || !is_accepted(*receiver)) return receiver;
  const auto box = config::seal_keys(edit.keys, receiver->text);
  if (!box)
    return Error{Errc::refused, edit.member + " cannot receive a key: install the same version of Systole there"};
  edit.keys = *box;
  return daemon.ask(edit);
}

}  // namespace

Result<ipc::ClusterInfo> Members::cluster() {
  daemon_.set_timeout(answer_timeout);
  const auto reply = daemon_.ask(ipc::QueryCluster{});
  if (!reply) return reply.error();
  if (!reply->cluster) return refusal(*reply);
  return *reply->cluster;
}

Result<ipc::ClusterInfo> Members::await_all(Duration timeout, const std::string& except) {
  Deadline patient = Deadline::in(5s);
  for (const Deadline deadline = Deadline::in(timeout);;) {
    const auto now = cluster();
    const std::string missing = now ? missing_in(*now, except) : now.error().what;
    if (missing.empty() || (!now && now.error().code == Errc::permission)) return now;
    if (patient.over()) {
      console_.err(fmt::format("  - waiting, because {}\n", missing));
      patient = Deadline::in(timeout);
    }
    if (!pause_for(poll_interval, deadline.at()))
      return Error{Errc::timeout, fmt::format("all members must be online, but {}", missing)};
  }
}

void Members::await_probes() const {
  if (!control::wait_until_idle(true, gathering_timeout))
    console_.err("  - the change is made, but the cluster has not settled yet: see 'systole status'\n");
}

Result<void> change_cib(DaemonLink& daemon, const cib::Change& change) {
  const auto reply = daemon.ask(ipc::ChangeCib{change});
  if (!reply) return reply.error();
  return reply->exit_code == exit_code::ok ? Result<void>() : refusal(*reply);
}

Result<bool> Members::is_in_force(ipc::EditSettings edit) {
  const auto reply = edit.keys.empty() ? daemon_.ask(edit) : send_keys(daemon_, edit);
  if (!reply) return reply.error();
  if (is_accepted(*reply)) return reply->exit_code == exit_code::ok;
  return Error{reply->exit_code == exit_code::not_connected ? Errc::not_connected : Errc::refused,
               fmt::format("{}: {}", edit.member, reply->text)};
}

Result<bool> Members::inquire(ipc::EditSettings question) {
  question.dry_run = true;
  for (const Deadline deadline = Deadline::in(gathering_timeout);;) {
    const auto answer = is_in_force(question);
    if (answer || answer.error().code == Errc::refused || !pause_for(poll_interval, deadline.at())) return answer;
  }
}

Result<void> Members::put_into_force(const ipc::EditSettings& edit) {
  ipc::EditSettings question = edit;
  question.dry_run = true;
  Result<bool> done = is_in_force(edit);
  // A member refuses another list of members while it stores a change, and while a lease that it removes may last.
  const auto is_refused = [&] { return !done && done.error().code == Errc::refused; };
  const Deadline last_try = Deadline::in(gathering_timeout);
  while (is_refused() && pause_for(1s, last_try.at())) done = is_in_force(edit);
  // No answer may mean that a daemon is being replaced.
  for (const Deadline deadline = Deadline::in(member_timeout); !(done && *done); done = is_in_force(question)) {
    if (is_refused()) return done.error();
    if (!pause_for(poll_interval, deadline.at()))
      return Error{Errc::timeout,
                   fmt::format("{0} has not put the change into force; the log of crmd on {0} says why", edit.member)};
  }
  return {};
}

Result<ipc::ClusterInfo> Members::take_turn(const std::string& except) {
  const auto all = await_all(gathering_timeout, except);
  if (!all || turn_) return all;
  if (std::ranges::any_of(all->nodes, [&](const auto& node) { return node.name == all->self && node.witness; }))
    return Error{Errc::permission, "this machine is a witness: run this command on a node"};
  auto lock =
      config::lock_file(config::change_lock_in(SocketLink::default_run_directory()), Deadline::in(gathering_timeout));
  if (!lock) return lock.error();
  for (const ipc::NodeInfo& member : in_turn(*all, except)) {
    if (member.name == all->self || member.witness) continue;
    const ipc::EditSettings question{.member = member.name, .asks_for_turn = true};
    // A request's process keeps its lock for a while after it has lost a member.
    const Deadline deadline = Deadline::in(member_timeout);
    auto has_no_request = inquire(question);
    while (!has_no_request && !except.empty() && pause_for(1s, deadline.at())) has_no_request = inquire(question);
    if (!has_no_request) return has_no_request.error();
    // A request may be waiting for the very member that is being removed or replaced.
    if (!*has_no_request && except.empty())
      return Error{Errc::refused, member.name + ": the change of another command is still in progress there"};
  }
  turn_ = std::move(*lock);
  return all;
}

Result<bool> Members::is_needed(const ipc::EditSettings& edit) {
  const std::string& except = edit.added.empty() ? edit.removed : edit.added;
  const auto all = take_turn(except);
  if (!all) return all.error();
  bool needed = false;
  for (const ipc::NodeInfo& member : in_turn(*all, except)) {
    ipc::EditSettings question = edit;
    question.member = member.name;
    const auto done = inquire(question);
    if (!done) return done;
    needed = needed || !*done;
  }
  return needed;
}

Result<bool> Members::apply(ipc::EditSettings edit) {
  if (const auto needed = is_needed(edit); !needed || !*needed) return needed;
  const std::string except = edit.added.empty() ? edit.removed : edit.added;
  const auto all = await_all(gathering_timeout, except);
  if (!all) return all.error();
  using Stage = wire::RequestEvent::Stage;
  const auto report = [&](Stage stage, const std::string& why = {}) {
    if (!edit.added.empty()) control::report_request(daemon_, {stage, "add-node", "", edit.added, why});
  };
  report(Stage::running);
  for (const ipc::NodeInfo& member : in_turn(*all, except)) {
    edit.member = member.name;
    const auto whole = await_all(gathering_timeout, except);
    if (const auto done = whole ? put_into_force(edit) : whole.error(); !done) {
      report(Stage::failed, done.error().what);
      return Error{done.error().code, done.error().what + ". Fix that, then run this command again"};
    }
    console_.err(fmt::format("  - {} has the change\n", member.name));
  }
  report(Stage::done);
  return true;
}

Result<std::vector<MemberSample>> Members::sample(const SettingsStage& stage) {
  const auto all = await_all(gathering_timeout);
  if (!all) return all.error();
  std::vector<MemberSample> samples;
  for (const ipc::NodeInfo& member : in_turn(*all, "")) {
    const auto has_stage = inquire(stage.edit_for(member));
    if (!has_stage && has_stage.error().code != Errc::refused) return has_stage.error();
    samples.push_back({member, has_stage && *has_stage});
  }
  // These answers come last and need no disk, so they show that all members were alive a moment ago.
  for (MemberSample& each : samples) {
    const auto is_ready = is_in_force({.member = each.member.name, .asks_if_ready = true});
    each.is_ready = is_ready && *is_ready && each.member.stores;
  }
  return samples;
}

Result<bool> Members::remove(const std::string& name) {
  const ipc::EditSettings edit{.removed = name};
  if (const auto needed = is_needed(edit); !needed) return needed;
  const auto is_it_up = [&](const ipc::NodeInfo& node) { return node.name == name && node.up; };
  const auto has_left = [&] {
    const auto now = cluster();
    return now && std::ranges::none_of(now->nodes, is_it_up);
  };
  const auto all = cluster();
  if (!all) return all.error();
  // The only node needs its witness until it has the new list. No witness can prevent its own removal.
  if (const auto member = std::ranges::find_if(all->nodes, is_it_up);
      member != all->nodes.end() && !(member->witness && all->nodes.size() == 2)) {
    const auto asked = is_in_force({.member = name, .removed = name});
    if (!asked && asked.error().code == Errc::refused && !member->witness) return asked;
    console_.err(fmt::format("  - {} leaves the cluster\n", name));
    const Deadline deadline = Deadline::in(member->witness ? Duration(10s) : 30min);
    while (!has_left() && pause_for(poll_interval, deadline.at())) {
    }
    if (!member->witness && !has_left()) return Error{Errc::timeout, name + " has not left"};
    if (const auto clean = member->witness ? Result<void>() : check_nothing_is_left(daemon_, name); !clean)
      return clean.error();
  }
  return apply(edit);
}

int remove_member(SocketLink& daemon, const Console& console, const std::string& name, bool yes) {
  const auto view = control::gather_status(daemon);
  if (!view) return fail(console, view.error());
  const auto member = std::ranges::find(view->cluster.nodes, name, &ipc::NodeInfo::name);
  const bool is_listed = member != view->cluster.nodes.end();
  if (const std::string why = is_listed ? obstacle_to_removal(*view, *member) : ""; !why.empty())
    return fail(console, {Errc::refused, fmt::format("{} cannot be removed: {}", name, why)});
  Members members(daemon, console);
  if (is_listed && member->witness && view->cluster.nodes.size() == 3)
    console.out("Without the witness, both nodes become active if the network between them fails.\n");
  if (is_listed && !member->witness && view->cluster.mode == "witness" && view->cluster.nodes.size() == 3)
    console.out("The last node will stop whenever the witness is off: then add a node, or remove the witness, too.\n");
  if (!yes) {
    console.out(
        !is_listed ? fmt::format("{} is not a member.\n", name)
        : member->up
            ? fmt::format("{} would {}leave the cluster. To do it, add --yes.\n", name,
                          member->witness ? "" : "stop its resources and ")
            : fmt::format("{} is offline. Make sure that it is switched off for good, then add --yes.\n", name));
    return is_listed ? exit_code::needs_force : exit_code::ok;
  }
  using enum wire::RequestEvent::Stage;
  if (is_listed) control::report_request(daemon, {running, "remove-node", "", name});
  const auto changed = members.remove(name);
  const auto whole = changed ? members.await_all(gathering_timeout) : changed.error();
  if (is_listed)
    control::report_request(daemon, {whole ? done : failed, "remove-node", "", name, whole ? "" : whole.error().what});
  if (!whole) return fail(console, whole.error());
  const auto erased =
      daemon.ask(ipc::ChangeCib{{.kind = cib::ChangeKind::erase,
                                 .xpath = "//nodes/node[@uname=" + xpath_literal(name).value_or("''") + "]",
                                 .client = "systole"}});
  if (!erased || (erased->exit_code != exit_code::ok && erased->exit_code != exit_code::no_such))
    return fail(console, erased ? refusal(*erased) : erased.error());
  members.await_probes();
  console.out(*changed ? fmt::format("{0} was removed. It still has a key of the cluster until you run 'systole keygen "
                                     "--rotate'.\nOn {0}, run: systemctl disable --now systole systole-witness\n",
                                     name)
                       : fmt::format("{} is not a member.\n", name));
  return exit_code::ok;
}

}  // namespace systole::tools
