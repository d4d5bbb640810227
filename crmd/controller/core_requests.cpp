// SPDX-License-Identifier: GPL-2.0-or-later
// Requests from tools: this node answers them if it can, and otherwise passes them on to the leader.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"
#include "common/base/overloaded.hpp"
#include "common/base/probe.hpp"
#include "common/base/text.hpp"
#include "crmd/controller/core_impl.hpp"
#include "crmd/controller/mode.hpp"

namespace systole::controller {
namespace {

/// How long a tool's request waits for a leader before it fails.
constexpr Duration leader_patience = 5s;

wire::ipc::LinkInfo link_info(const membership::LinkView& link) {
  wire::ipc::LinkInfo info;
  info.state = link.state == membership::LinkState::up     ? "up"
               : link.state == membership::LinkState::late ? "late"
                                                           : "dead";
  info.silent_ms = to_ms(link.silent);
  info.lasts_ms = to_ms(link.lasts);
  info.ever_heard = link.ever_heard;
  info.lost = link.lost;
  info.expected = link.expected;
  const auto us = [](Duration time) { return std::chrono::duration_cast<std::chrono::microseconds>(time).count(); };
  if (const auto& trip = link.round_trip)
    info.round_trip = wire::ipc::RoundTripInfo{us(trip->least), us(trip->average), us(trip->most)};
  info.flaps = link.flaps;
  info.carries = link.carries;
  info.trouble = link.trouble;
  return info;
}

}  // namespace

std::string mode_name(membership::Mode mode) {
  switch (mode) {
    case membership::Mode::majority:
      return "majority";
    case membership::Mode::ping:
      return "ping";
    case membership::Mode::none:
      return "none";
  }
  return "?";
}

std::string mode_name(const membership::Config& config) {
  if (config.fences) return "fencing";
  return std::ranges::any_of(config.nodes, &membership::Member::witness) ? "witness" : mode_name(config.mode);
}

void Core::Impl::ask(Now now, const ClientRequest& request) {
  const bool is_change = std::holds_alternative<wire::ipc::ChangeCib>(request.request);
  const std::size_t bytes = wire::encode(request.request).size();
  const std::size_t most = is_change ? limits::change_bytes_max : limits::other_request_bytes_max;
  if (bytes > most)
    return reply(request.client, exit_code::data,
                 fmt::format("the request has {} bytes; the limit is {}", bytes, most));
  if (auto refused = refusal_of(config.membership.self, request.request))
    return out.push_back(Reply{request.client, std::move(*refused)});
  std::visit(Overloaded{
                 [&](const wire::ipc::QueryCib& query) {
                   const NodeId leading = members.leader();
                   const cib::Header header{members.quorate(), leading ? std::to_string(leading.value) : "",
                                            known.num_updates};
                   out.push_back(ReplyCib{request.client, query, std::string(without_proof(documents.head().document)),
                                          header, known.status});
                 },
                 [&](const wire::ipc::QueryCluster&) {
                   out.push_back(Reply{request.client, wire::ipc::Reply{0, "", cluster_info(now), {}}});
                 },
                 [&](const wire::ipc::QueryChronicle& query) { tell_chronicle(request.client, query); },
                 [&](const wire::ipc::WriteChronicle& write) { write_chronicle(now, request.client, write.entry); },
                 [&](const wire::ipc::ConfirmLost& lost) { confirm_lost(now, request, lost.node); },
                 [&](const wire::ipc::Reexec&) { begin_reexec(now, request.client); },
                 [&](const wire::ipc::SetAttribute& wanted) {
                   if (!tell_for_agent(now, request.client, wanted)) set_attribute(request.client, wanted);
                 },
                 [&](const wire::ipc::QueryRights&) {  // the shell has checked the ACLs
                   reply(request.client, exit_code::ok, "");
                 },
                 [&](const wire::ipc::QueryAttribute& wanted) { get_attribute(request.client, wanted); },
                 [&](const wire::ipc::Reload&) {  // handled by the shell
                   reply(request.client, exit_code::usage, "this process has no configuration to reload");
                 },
                 [&](const wire::ipc::ActAs&) {  // handled by the shell
                   reply(request.client, exit_code::usage, "this process does not know its clients");
                 },
                 [&](const auto&) { ask_leader(now, request); },  // ChangeCib, Why, Cleanup
             },
             request.request);
}

void Core::Impl::ask_leader(Now now, const ClientRequest& request) {
  if (asked.size() >= limits::queued_writes_max)
    return reply(request.client, exit_code::no_quorum,
                 fmt::format("{} requests are already waiting for a leader; try again", asked.size()));
  asked[next_ask++] = Asked{request.client, request.request, request.user, now.at + leader_patience, false};
  pass_on(now, next_ask - 1);
}

/// Sends a waiting request to the leader, if there is one.
void Core::Impl::pass_on(Now now, std::uint64_t id) {
  Asked& one = asked.at(id);
  if (!decider()) return;
  one.sent = true;
  one.until = now.at + (std::holds_alternative<wire::ipc::Fence>(one.request) ? 600s : 60s);
  send(decider(), Forward{id, one.request, one.user});
}

void Core::Impl::forwarded(Now now, NodeId from, const Forward& forward) {
  if (auto refused = refusal_of(from, forward.request))
    return send(from, ForwardReply{forward.id, std::move(*refused)});
  if (leader) return lead(now, FromTool{Origin{from, forward.id, forward.user}, forward.request});
  send(from,
       ForwardReply{forward.id,
                    {exit_code::no_quorum, "the node that was asked is no longer the leader; try again", {}, {}}});
}

void Core::Impl::pass_on_waiting(Now now) {
  for (auto it = asked.begin(); it != asked.end();) {
    Asked& one = it->second;
    const bool write = std::holds_alternative<wire::ipc::ChangeCib>(one.request);
    if (one.sent && write) {  // the leader that had it is gone
      probe("change in doubt: leader lost");
      reply(one.client, exit_code::timeout,
            "the leader was lost while it was processing this change, which may or may not take effect; check the "
            "configuration");
      it = asked.erase(it);
      continue;
    }
    pass_on(now, it->first);
    ++it;
  }
}

void Core::Impl::expire(Now now) {
  for (auto it = asked.begin(); it != asked.end();) {
    if (it->second.until > now.at) {
      ++it;
      continue;
    }
    const bool sent = it->second.sent;
    reply(it->second.client, sent ? exit_code::timeout : exit_code::no_quorum,
          sent ? "the leader did not answer in time; the change may or may not take effect: check the configuration"
               : fmt::format("no leader: {} of {} nodes are connected, and none is the leader (see 'systole status')",
                             members.up().size(), config.membership.nodes.size()));
    it = asked.erase(it);
  }
}

/// An administrator says that another node is off. This ends the waiting of a node that is alone. In mode majority, it
/// cannot replace a vote.
void Core::Impl::confirm_lost(Now now, const ClientRequest& request, const std::string& name) {
  const std::uint64_t client = request.client;
  const auto& nodes = config.membership.nodes;
  const auto node = std::ranges::find(nodes, name, &membership::Member::name);
  if (node == nodes.end()) return reply(client, exit_code::no_host, fmt::format("there is no node '{}'", name));
  if (node->id == config.membership.self) return reply(client, exit_code::usage, fmt::format("{} is this node", name));
  if (members.up().contains(node->id))
    return reply(client, exit_code::error, fmt::format("{} is not lost: this node receives its heartbeats", name));
  const bool replaces_fencing = config.membership.fences || has(known.progress.to_fence, name);
  if (config.membership.mode == membership::Mode::majority && !replaces_fencing)
    return reply(client, exit_code::error,
                 fmt::format("in mode {}, more than half of the {} nodes must agree, and a confirmation cannot replace "
                             "a vote. Start one of the nodes that are down",
                             mode_name(config.membership), nodes.size()));
  if (members.store_damaged() || (!members.leader() && members.blank_nodes().contains(config.membership.self)))
    return reply(
        client, exit_code::error,
        fmt::format("this node has no complete configuration of its own, and could replace that of {0}. If {0} "
                    "is gone for good, first stop systole here, run 'crmd --accept-loss', and start it again",
                    name));
  note(membership::Note::Level::warning, fmt::format("an administrator confirmed that node {} is lost", name));
  members.confirm_lost();
  take(now, members.step(now, membership::Tick{}));
  if (replaces_fencing) return ask_leader(now, {client, wire::ipc::Fence{"confirm", name}, request.user});
  reply(client, exit_code::ok, fmt::format("{} is now considered lost until it is heard again", name));
}

void Core::Impl::set_attribute(std::uint64_t client, const wire::ipc::SetAttribute& wanted) {
  const NodeName node = wanted.node.empty() ? self_name() : NodeName{wanted.node};
  if (std::ranges::find(config.membership.nodes, node.value, &membership::Member::name) ==
      config.membership.nodes.end()) {
    return reply(client, exit_code::no_host, fmt::format("there is no node '{}'", node.value));
  }
  const bool own = node == self_name();
  if (!own && !decider())
    return reply(client, exit_code::no_quorum, "no leader: attributes of other nodes cannot be set now; try again");
  std::vector<std::string> names{wanted.name};
  if (wanted.pattern) {
    Result<std::vector<std::string>> found = known.attributes.matching(node, wanted.name);
    if (!found) return reply(client, exit_code_of(found.error()), found.error().what);
    names = std::move(*found);
  }
  std::vector<attributes::Change> changes;
  for (const std::string& name : names)
    changes.push_back({node, name, wanted.value, wanted.dampening, wanted.is_private});
  for (const attributes::Change& change : changes) {
    // Only the leader evaluates a relative value; otherwise it would be added twice. A plain value is visible here at
    // once.
    const bool relative = change.value && change.value->starts_with("value+");
    if (!own || (relative && decider())) continue;
    const auto applied = known.attributes.apply(change);
    if (!applied) return reply(client, exit_code_of(applied.error()), applied.error().what);
  }
  if (decider()) send(decider(), AttributesWanted{std::move(changes)});
  reply(client, exit_code::ok, "");
}

void Core::Impl::get_attribute(std::uint64_t client, const wire::ipc::QueryAttribute& wanted) {
  wire::ipc::Reply answer;
  const NodeName node = wanted.node.empty() ? self_name() : NodeName{wanted.node};
  for (const auto& [name, values] : known.attributes.memory()) {
    if (!wanted.all_nodes && name != node) continue;
    const auto value = values.find(wanted.name);
    if (value != values.end()) answer.attributes.push_back({wanted.name, name.value, value->second.text});
  }
  if (answer.attributes.empty()) {
    answer.exit_code = exit_code::no_such;
    answer.text =
        fmt::format("attribute '{}' is not set{}", wanted.name, wanted.all_nodes ? "" : " on node " + node.value);
  }
  out.push_back(Reply{client, std::move(answer)});
}

/// Explains which votes do not count, and what the administrator can do about it.
void Core::Impl::add_voter_problems(Now now, std::vector<std::string>& problems) const {
  if (members.store_damaged())
    problems.push_back(
        fmt::format("the stored configuration of {} was damaged: this node neither votes nor leads until a leader has "
                    "sent it the current one. If no undamaged node can be started, run crmd --accept-loss",
                    self_name().value));
  const std::set<NodeId> blank_ids = members.blank_nodes();
  std::vector<std::string> blank, absent;
  if (blank_ids.contains(config.membership.self)) blank.push_back(self_name().value);
  for (const membership::PeerView& peer : members.peers(now.at)) {
    if (blank_ids.contains(peer.id)) blank.push_back(peer.name);
    if (!peer.up) absent.push_back(peer.name);
    if (peer.is_ignored)
      problems.push_back(fmt::format(
          "witness {0} is ignored, because its term is implausible. Check whether {0} was compromised. Then "
          "stop systole-witness there, empty /var/lib/systole, and start it again",
          peer.name));
  }
  if (members.leader() || members.store_damaged() || blank.empty() || absent.empty()) return;
  problems.push_back(fmt::format(
      "the election waits for {1}, because the stored configuration is missing on {0} (a new machine, or a lost disk). "
      "Start {1}. Only if that is impossible: stop systole on {0}, run 'crmd --accept-loss' there, and start it again; "
      "the newest changes and database writes may be lost",
      systole::join(blank, " and "), systole::join(absent, " and ")));
}

wire::ipc::ClusterInfo Core::Impl::cluster_info(Now now) const {
  wire::ipc::ClusterInfo info;
  info.cluster = config.membership.cluster;
  info.self = self_name().value;
  info.mode = mode_name(config.membership);
  info.term = members.term();
  info.quorate = members.quorate();
  info.settled = known.progress.settled;
  info.configuration = documents.head().stamp;
  info.under_way = known.progress.under_way;
  info.problems = known.progress.problems;
  add_voter_problems(now, info.problems);
  if (lapsed)
    info.problems.push_back(
        fmt::format("{} has lost its lease and is stopping its resources; it will rejoin after that", info.self));
  if (!config.has_cgroups)
    info.problems.push_back(fmt::format(
        "crmd cannot create cgroups on {}, so servers keep running there if it hangs. Its log says why", info.self));
  for (const auto& [node, values] : known.attributes.memory())
    if (const auto mode = values.find(mode_attribute); mode != values.end() && mode->second.text != info.mode)
      info.problems.push_back(fmt::format(
          "{0} uses mode {1}, but {2} uses mode {3}: after a network partition, both may run the same resources. Copy "
          "cluster.conf to all nodes, then restart systole on each node that still uses the old one",
          node.value, mode->second.text, info.self, info.mode));
  for (const auto& [node, values] : known.attributes.memory())
    if (values.contains(ping_attribute))
      info.problems.push_back(
          fmt::format("{0} cannot reach any ping_target: it would {1} now, and clients may be "
                      "cut off, too. Check the router, and ping_target in cluster.conf",
                      node.value, config.membership.fences ? "lose a fencing race" : "not take over"));
  const auto& nodes = config.membership.nodes;
  if (const auto lead = std::ranges::find(nodes, members.leader(), &membership::Member::id); lead != nodes.end())
    info.leader = lead->name;
  const auto joined = [&](const std::string& name) {
    const auto state = known.status.nodes.find(NodeName{name});
    return state != known.status.nodes.end() && state->second.online;
  };
  info.lease_ms = std::max<std::int64_t>(to_ms(members.lease_until() - now.at), 0);
  const auto witness = [&](NodeId id) { return std::ranges::find(nodes, id, &membership::Member::id)->witness; };
  const NodeId self = config.membership.self;
  info.nodes.push_back({self.value, info.self, true, joined(info.self), witness(self), {}});
  info.nodes.back().resets_itself = config.watchdog_fences;
  for (const membership::PeerView& peer : members.peers(now.at)) {
    wire::ipc::NodeInfo node{peer.id.value, peer.name, peer.up, peer.up && joined(peer.name), witness(peer.id), {}};
    node.resets_itself = known.reset_themselves.contains(peer.id);
    for (const membership::LinkView& link : peer.links) node.links.push_back(link_info(link));
    info.nodes.push_back(std::move(node));
  }
  // A node knows first about its own disk, and alone if it is isolated.
  for (wire::ipc::NodeInfo& node : info.nodes)
    node.stores = known.attributes.find(NodeName{node.name}, disk_attribute) == nullptr &&
                  (node.id != self.value || store_trouble.empty());
  std::ranges::sort(info.nodes, {}, &wire::ipc::NodeInfo::name);
  const membership::Counters& dropped = members.counters();
  info.dropped_packets = {{"foreign_cluster", dropped.foreign_cluster}, {"unknown_node", dropped.unknown_node},
                          {"old_session", dropped.old_session},         {"replayed", dropped.replayed},
                          {"same_node_id", dropped.same_node_id},       {"malformed", dropped.malformed}};
  return info;
}

}  // namespace systole::controller
