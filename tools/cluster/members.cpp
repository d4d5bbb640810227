// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/cluster/members.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/config/change_lock.hpp"
#include "common/config/key_file.hpp"
#include "common/config/timing.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "services/control/commands.hpp"
#include "tools/cluster/founding.hpp"
#include "tools/mysql/commands.hpp"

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

/// Times that are safe beside the new ones, and beside whatever is safe beside this node's present ones.
struct Bridge {
  config::Words words;
  Duration lost_after{};  // the longer of the old and the new time after which a silent member is lost
};

Result<Bridge> bridging_times(const std::string& own, const config::Words& words) {
  const std::string path(config::default_cluster_conf);
  const auto text = config::with_words(own, words, path);
  if (!text) return text.error();
  const auto before = config::parse_cluster_conf(own, path), after = config::parse_cluster_conf(*text, path);
  if (!before || !after) return before ? after.error() : before.error();
  const auto old_timing = config::timing_of(*before, true), new_timing = config::timing_of(*after, true);
  if (!old_timing || !new_timing) return old_timing ? new_timing.error() : old_timing.error();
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
                std::max(old_timing->lost_after + before->keepalive, new_timing->lost_after + after->keepalive)};
}

/// Says why the member must not be removed now; "" if it may.
std::string obstacle_to_removal(const health::StatusView& view, const ipc::NodeInfo& member) {
  if (member.name == view.cluster.self) return "run this command on a node that stays";
  for (const health::ResourceView& resource : view.resources)
    if (resource.agent == "ocf:systole:mysql" && member.up &&
        std::ranges::count(resource.instances, member.name, &health::InstanceView::node) > 0)
      return fmt::format("it has a server of {}: first run 'systole mysql leave --yes' there", resource.id);
  if (!member.witness && view.findings.has(health::Health::out_of_service))
    return "it may have data or resources that the others lack: first solve what 'systole status' reports";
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

Result<bool> Members::is_in_force(ipc::EditSettings edit) {
  daemon_.disconnect();
  const auto reply = daemon_.ask(edit);
  if (!reply) return reply.error();
  if (reply->exit_code == exit_code::ok || reply->exit_code == exit_code::needs_force)
    return reply->exit_code == exit_code::ok;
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
  const Deadline last_try = Deadline::in(edit.added.empty() && edit.removed.empty() ? Duration{} : gathering_timeout);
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

Result<void> Members::take_turn(const ipc::ClusterInfo& all, const std::string& except) {
  if (std::ranges::any_of(all.nodes, [&](const ipc::NodeInfo& node) { return node.name == all.self && node.witness; }))
    return Error{Errc::permission, "this machine is a witness: run this command on a node"};
  if (turn_) return {};
  auto lock =
      config::lock_file(config::change_lock_in(SocketLink::default_run_directory()), Deadline::in(gathering_timeout));
  if (!lock) return lock.error();
  for (const ipc::NodeInfo& member : in_turn(all, except))
    if (member.name != all.self && !member.witness)
      if (const auto free = inquire({.member = member.name, .asks_for_turn = true}); !free) return free.error();
  turn_ = std::move(*lock);
  return {};
}

Result<bool> Members::is_needed(const ipc::EditSettings& edit) {
  const std::string& except = edit.added.empty() ? edit.removed : edit.added;
  const auto all = await_all(gathering_timeout, except);
  if (!all) return all.error();
  if (const auto mine = take_turn(*all, except); !mine) return mine.error();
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

Result<bool> Members::apply_each(const Edits& edit_for, const std::string& except, const Console& console) {
  const auto all = await_all(gathering_timeout, except);
  if (!all) return all.error();
  for (const ipc::NodeInfo& member : in_turn(*all, except)) {
    ipc::EditSettings edit = edit_for(member);
    edit.member = member.name;
    const auto whole = await_all(gathering_timeout, except);
    if (const auto done = whole ? put_into_force(edit) : whole.error(); !done)
      return Error{done.error().code, done.error().what + ". Fix that, then run this command again"};
    console.err(fmt::format("  - {} has the change\n", member.name));
    pause_for(pause_, never);
  }
  return true;
}

Result<bool> Members::apply(const ipc::EditSettings& edit) {
  if (const auto needed = is_needed(edit); !needed || !*needed) return needed;
  return apply_each([&](const ipc::NodeInfo&) { return edit; }, edit.added.empty() ? edit.removed : edit.added,
                    console_);
}

Result<bool> Members::set_words(config::Words words, bool dry_run) {
  if (const auto ready = is_needed({}); !ready) return ready;
  const std::string path(config::default_cluster_conf);
  const auto own = read_file(path);
  const auto present = own ? config::words_in(*own, path) : own.error();
  if (!present) return present.error();
  const auto find = [](const config::Words& in, std::string_view name) {
    return std::ranges::find(in, name, &config::Words::value_type::first);
  };
  const auto is_set = [&](std::string_view name) { return find(words, name) != words.end(); };
  // All members get the same three times. A new deadtime lets them compute the other two.
  const bool has_times = is_set("deadtime") || is_set("keepalive") || is_set("lease"), computes = is_set("deadtime");
  for (const char* const name : {"deadtime", "keepalive", "lease"})
    if (const auto kept = find(*present, name); has_times && !is_set(name))
      words.emplace_back(name, computes || kept == present->end() ? "" : kept->second);
  const auto bridge = bridging_times(*own, words);
  if (!bridge) return bridge.error();
  if (const auto needed = is_needed({.words = words}); dry_run || !needed || !*needed) return needed;
  pause_ = bridge->lost_after;
  if (const auto bridged = has_times ? apply({.words = bridge->words}) : false; !bridged) return bridged;
  if (const auto done = apply({.words = words}); !done) return done;
  if (const auto whole = await_all(gathering_timeout); !whole) return whole.error();
  await_probes();
  return true;
}

Result<void> Members::switch_to(const config::Key& key, const Console& console) {
  using enum ipc::EditSettings::KeyStep;
  for (const auto step : {accept, use, keep_only}) {
    // A witness can pass on the configuration only with a proof by a key that the nodes still have.
    if (step == keep_only) {
      if (const auto whole = await_all(gathering_timeout); !whole) return whole.error();
      const auto reply = daemon_.ask(ipc::ChangeCib{{.kind = cib::ChangeKind::bump, .client = "systole"}});
      if (!reply || reply->exit_code != exit_code::ok) return reply ? refusal(*reply) : reply.error();
    }
    const auto edit_for = [&](const ipc::NodeInfo& member) {
      return ipc::EditSettings{.key_step = step,
                               .key = member.witness ? config::witness_key_text({key}) : config::first_key_text(key)};
    };
    console.err(step == accept ? "Accepting a new key:\n" : step == use ? "Using it:\n" : "Removing the old one:\n");
    if (const auto done = apply_each(edit_for, "", console); !done) return done.error();
  }
  return {};
}

Result<void> Members::rotate_key() {
  if (const auto ready = is_needed({}); !ready) return ready.error();
  const auto own = read_own_cluster({});
  const auto keys = own ? config::parse_keys(own->keys, own->conf.key_file) : own.error();
  if (!keys) return keys.error();
  // An interrupted rotation has left other keys, which some members may use. All of them accept this one.
  const Console silent{[](std::string_view) {}, [](std::string_view) {}};
  if (const auto alike = switch_to(keys->front(), silent); !alike) return alike;
  const auto key = config::random_key();
  return key ? switch_to(*key, console_) : key.error();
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
  const auto changed = members.remove(name);
  if (const auto whole = changed ? members.await_all(gathering_timeout) : changed.error(); !whole)
    return fail(console, whole.error());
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

int rotate_key(SocketLink& daemon, const Console& console) {
  put_own_tools_into_path();
  const std::vector<std::string> databases = databases_with_derived_password();
  if (const auto done = Members(daemon, console).rotate_key(); !done) return fail(console, done.error());
  console.out("All members use a new key.\n");
  // A new server derives the password from the new key.
  for (const std::string& resource : databases)
    if (const int code = renew_password(resource); code != exit_code::ok) {
      console.err(
          fmt::format("No server can join '{0}' until 'systole mysql password {0} --yes' has succeeded.\n", resource));
      return code;
    }
  if (databases.empty())
    console.out(
        "If a database's replication password was derived from the old one, run 'systole mysql password --yes'.\n");
  return exit_code::ok;
}

}  // namespace systole::tools
