// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/cluster/members.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/config/key_file.hpp"
#include "common/config/timing.hpp"
#include "common/os/clock.hpp"
#include "services/control/commands.hpp"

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
  std::ranges::stable_partition(all, [&](const ipc::NodeInfo& node) { return node.name != cluster.self; });
  return all;
}

/// Times that are safe beside members with the old ones, and beside members with the new ones.
struct Bridge {
  config::Words words;    // empty if a silent member is lost after the same time
  Duration difference{};  // of these times
};

Result<Bridge> bridging_times(const std::string& own, const config::Words& words) {
  const std::string path(config::default_cluster_conf);
  const auto text = config::with_words(own, words, path);
  if (!text) return text.error();
  const auto before = config::parse_cluster_conf(own, path), after = config::parse_cluster_conf(*text, path);
  if (!before || !after) return before ? after.error() : before.error();
  const auto old_timing = config::timing_of(*before, true), new_timing = config::timing_of(*after, true);
  if (!old_timing || !new_timing) return old_timing ? new_timing.error() : old_timing.error();
  if (old_timing->lost_after == new_timing->lost_after) return Bridge{};
  const auto ms = [](Duration time) {
    return std::to_string(std::chrono::ceil<std::chrono::milliseconds>(time).count());
  };
  // Without real-time priority, a lease must be shorter.
  const auto shortest_lease = [](const config::ClusterConf& conf, const config::Timing& otherwise) {
    const auto timing = config::timing_of(conf, false);
    return timing ? timing->lease : otherwise.lease;
  };
  const Duration lease = std::min(shortest_lease(*before, *old_timing), shortest_lease(*after, *new_timing));
  return Bridge{{{"deadtime", ms(std::max(old_timing->lost_after, new_timing->lost_after))},
                 {"keepalive", ms(std::min(before->keepalive, after->keepalive))},
                 {"lease", ms(lease)}},
                std::chrono::abs(old_timing->lost_after - new_timing->lost_after)};
}

/// Says why the member must not be removed now; "" if it may.
std::string obstacle_to_removal(const health::StatusView& view, const ipc::NodeInfo& member) {
  if (member.name == view.cluster.self) return "run this command on a node that stays";
  for (const health::ResourceView& resource : view.resources)
    if (resource.agent == "ocf:systole:mysql" && member.up &&
        std::ranges::count(resource.instances, member.name, &health::InstanceView::node) > 0)
      return fmt::format("it has a server of {}: first run 'systole mysql leave --yes' there", resource.id);
  if (!member.up && !member.witness && view.findings.has(health::Health::out_of_service))
    return "it may have data or resources that the others lack: first solve what 'systole status' reports";
  if (view.cluster.mode == "witness" && view.cluster.nodes.size() == 2)
    return "this node would lose its quorum: remove it from cluster.conf by hand, and restart the cluster";
  if (view.cluster.mode == "witness" && view.cluster.nodes.size() == 3 && !member.witness)
    return "a single node would stop without its witness: remove the witness first";
  if (view.cluster.mode == "majority" && view.cluster.nodes.size() == 2)
    return "this node would lose its quorum: first run 'systole config set mode=none --yes'";
  return {};
}

}  // namespace

Result<ipc::ClusterInfo> Members::cluster() {
  daemon_.disconnect();  // the daemon may have been replaced
  daemon_.set_timeout(answer_timeout);
  const auto reply = daemon_.ask(ipc::QueryCluster{});
  if (!reply) return reply.error();
  if (!reply->cluster) return refusal(*reply);
  return *reply->cluster;
}

Result<ipc::ClusterInfo> Members::await_all(Duration timeout, const std::string& except) {
  for (const Deadline deadline = Deadline::in(timeout);;) {
    const auto now = cluster();
    const std::string missing = now ? missing_in(*now, except) : now.error().what;
    if (missing.empty() || (!now && now.error().code == Errc::permission)) return now;
    if (!pause_for(poll_interval, deadline.at()))
      return Error{Errc::timeout, fmt::format("all members must be online, but {}", missing)};
  }
}

Result<bool> Members::is_in_force(ipc::EditSettings edit) {
  daemon_.disconnect();
  const auto reply = daemon_.ask(edit);
  if (!reply) return reply.error();
  if (reply->exit_code == exit_code::ok || reply->exit_code == exit_code::needs_force)
    return reply->exit_code == exit_code::ok;
  return Error{reply->exit_code == exit_code::not_connected ? Errc::not_connected : Errc::refused,
               fmt::format("{}: {}", edit.member, reply->text)};
}

Result<void> Members::put_into_force(const ipc::EditSettings& edit) {
  ipc::EditSettings question = edit;
  question.dry_run = true;
  Result<bool> done = is_in_force(edit);
  // No answer may mean that a daemon is being replaced.
  for (const Deadline deadline = Deadline::in(member_timeout); !(done && *done); done = is_in_force(question)) {
    if (!done && done.error().code == Errc::refused) return done.error();
    if (!pause_for(poll_interval, deadline.at()))
      return Error{Errc::timeout,
                   fmt::format("{0} has not put the change into force; the log of crmd on {0} says why", edit.member)};
  }
  return {};
}

Result<bool> Members::is_needed(const ipc::EditSettings& edit) {
  const std::string& except = edit.added.empty() ? edit.removed : edit.added;
  const auto all = await_all(gathering_timeout, except);
  if (!all) return all.error();
  bool needed = false;
  for (const ipc::NodeInfo& member : in_turn(*all, except)) {
    ipc::EditSettings question = edit;
    question.member = member.name;
    question.dry_run = true;
    const auto done = is_in_force(question);
    if (!done) return done;
    needed = needed || !*done;
  }
  return needed;
}

Result<bool> Members::apply_each(const Edits& edit_for, const std::string& except) {
  const auto all = cluster();
  if (!all) return all.error();
  for (const ipc::NodeInfo& member : in_turn(*all, except)) {
    ipc::EditSettings edit = edit_for(member);
    edit.member = member.name;
    const auto whole = await_all(gathering_timeout, except);
    if (const auto done = whole ? put_into_force(edit) : whole.error(); !done)
      return Error{done.error().code, done.error().what + ". Fix that, then run this command again"};
    console_.err(fmt::format("  - {} has the change\n", member.name));
    pause_for(pause_, never);
  }
  return true;
}

Result<bool> Members::apply(const ipc::EditSettings& edit) {
  if (const auto needed = is_needed(edit); !needed || !*needed) return needed;
  return apply_each([&](const ipc::NodeInfo&) { return edit; }, edit.added.empty() ? edit.removed : edit.added);
}

Result<bool> Members::set_words(const std::string& own, config::Words words, bool dry_run) {
  const auto is_set = [&](std::string_view name) {
    return std::ranges::count(words, name, &config::Words::value_type::first) > 0;
  };
  for (const char* const computed : {"keepalive", "lease"})
    if (is_set("deadtime") && !is_set(computed)) words.emplace_back(computed, "");
  const auto bridge = bridging_times(own, words);
  if (!bridge) return bridge.error();
  if (const auto needed = is_needed({.words = words}); dry_run || !needed || !*needed) return needed;
  pause_ = bridge->difference;
  if (const auto bridged = bridge->words.empty() ? false : apply({.words = bridge->words}); !bridged) return bridged;
  if (const auto done = apply({.words = words}); !done) return done;
  if (const auto whole = await_all(gathering_timeout); !whole) return whole.error();
  return true;
}

Result<void> Members::rotate_key() {
  using enum ipc::EditSettings::KeyStep;
  const auto key = config::random_key();
  if (!key) return key.error();
  for (const auto step : {accept, use, keep_only}) {
    // A witness can pass on the configuration only with a proof by a key that the nodes still have.
    if (step == keep_only) {
      const auto reply = daemon_.ask(ipc::ChangeCib{{.kind = cib::ChangeKind::bump, .client = "systole"}});
      if (!reply || reply->exit_code != exit_code::ok) return reply ? refusal(*reply) : reply.error();
    }
    const auto edit_for = [&](const ipc::NodeInfo& member) {
      return ipc::EditSettings{.key_step = step,
                               .key = member.witness ? config::witness_key_text({*key}) : config::first_key_text(*key)};
    };
    console_.err(step == accept ? "Accepting a new key:\n" : step == use ? "Using it:\n" : "Removing the old one:\n");
    if (const auto done = apply_each(edit_for, ""); !done) return done.error();
  }
  return {};
}

Result<bool> Members::remove(const std::string& name) {
  const ipc::EditSettings edit{.removed = name};
  if (const auto needed = is_needed(edit); !needed) return needed;
  const auto is_up = [&](const ipc::ClusterInfo& now) {
    return std::ranges::any_of(now.nodes, [&](const ipc::NodeInfo& node) { return node.name == name && node.up; });
  };
  auto now = cluster();
  if (now && is_up(*now)) {
    if (const auto asked = is_in_force({.member = name, .removed = name});
        !asked && asked.error().code == Errc::refused)
      return asked;
    console_.err(fmt::format("  - {} leaves the cluster\n", name));
    for (const Deadline deadline = Deadline::in(30min); now && is_up(*now); now = cluster())
      if (!pause_for(poll_interval, deadline.at())) return Error{Errc::timeout, name + " has not left"};
  }
  if (!now) return now.error();
  // The members refuse until its lease has certainly ended.
  for (const Deadline deadline = Deadline::in(gathering_timeout);;) {
    const auto done = apply(edit);
    if (done || done.error().code != Errc::refused || !pause_for(1s, deadline.at())) return done;
  }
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
  if (!yes) {
    console.out(
        !is_listed ? fmt::format("{} is not a member.\n", name)
        : member->up
            ? fmt::format("{} would stop its resources and leave the cluster. To do it, add --yes.\n", name)
            : fmt::format("{} is offline. Make sure that it is switched off for good, then add --yes.\n", name));
    return is_listed ? exit_code::needs_force : exit_code::ok;
  }
  const auto changed = members.remove(name);
  if (const auto whole = changed ? members.await_all(gathering_timeout) : changed.error(); !whole)
    return fail(console, whole.error());
  const auto erased =
      daemon.ask(ipc::ChangeCib{{.kind = cib::ChangeKind::erase,
                                 .xpath = "//nodes/node[@uname=" + xpath_literal(name).value_or("''") + "]",
                                 .client = "systole"}});
  if (!erased || (erased->exit_code != exit_code::ok && erased->exit_code != exit_code::no_such))
    return fail(console, erased ? refusal(*erased) : erased.error());
  console.out(*changed ? fmt::format("{0} was removed. Disable its service there; it still has the cluster's key until "
                                     "you run 'systole keygen --rotate'.\n",
                                     name)
                       : fmt::format("{} is not a member.\n", name));
  return exit_code::ok;
}

int rotate_key(SocketLink& daemon, const Console& console) {
  if (const auto done = Members(daemon, console).rotate_key(); !done) return fail(console, done.error());
  console.out(
      "All members use a new key. The replication password of a database was derived from the old one: change it, too, "
      "with 'systole mysql password'.\n");
  return exit_code::ok;
}

}  // namespace systole::tools
