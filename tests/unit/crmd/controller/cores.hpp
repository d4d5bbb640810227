// SPDX-License-Identifier: GPL-2.0-or-later
// A few complete cores on an ideal network (1 ms each way), with disks that can hang, for tests of single situations.
// Documents are plain text: a change appends its text. The simulator (tests/sim) covers random situations.
#pragma once

#include <fmt/format.h>

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <variant>
#include <vector>

#include "common/base/overloaded.hpp"
#include "crmd/controller/core.hpp"

namespace systole::controller {

class Cores {
 public:
  explicit Cores(std::uint32_t nodes, membership::Mode mode = membership::Mode::majority,
                 const std::set<std::uint32_t>& witnesses = {}, bool has_external_decider = false, bool fences = false)
      : decides_apart_(has_external_decider) {
    membership_.cluster = "test";
    membership_.mode = mode;
    membership_.fences = membership_.wait_for_all = fences;
    for (std::uint32_t id = 1; id <= nodes; ++id) {
      membership_.nodes.push_back({NodeId{id}, fmt::format("n{}", id), 1, witnesses.contains(id)});
      configuration.nodes.push_back({std::to_string(id), NodeName{fmt::format("n{}", id)}, "member", {}});
    }
    for (std::uint32_t id = 1; id <= nodes; ++id) start(id);
  }

  void start(std::uint32_t id, const attributes::OfNode& of_last_life = {}) {
    Config config{.membership = membership_,
                  .run_directory = "/run/test",
                  .agent_environment = {},
                  .attributes = of_last_life,
                  .has_external_decider = decides_apart_,
                  .pings = pings};
    config.membership.self = NodeId{id};
    const bool witness = config.membership.nodes[id - 1].witness;
    if (stolen.contains(id)) config.membership.nodes[id - 1].witness = false;
    const DocumentRules rules{
        .parse = [this](const std::string&) { return configuration; },
        .apply =
            [](const std::string& document, const auto&, const auto&, const auto& request, auto) {
              return cib::ChangeResult{document + request.xml, !request.xml.empty(), {}, {}};
            },
        .prove = [witness](const std::string& text) { return witness ? "forged" : sum_of(text); },
        .is_proven = [](const std::string& text, const std::string& proof) { return proof == sum_of(text); }};
    ++boots_;
    cores_[id] = std::make_unique<Core>(config, boots_ * 1000, votes_[id], stored_[id], "", rules, Dice(boots_ * 77),
                                        Now{now, 0});
    step(id, membership::Tick{});
  }
  /// Restarts all nodes. With a long lease, the resources of a follower outlast its leader.
  void use_lease(Duration lease, Duration deadtime = 1s) {
    membership_.deadtime = deadtime;
    membership_.lease = lease;
    for (const membership::Member& node : membership_.nodes) start(node.id.value);
  }
  void kill(std::uint32_t id) {
    cores_.erase(id);
    restarting_.erase(id);
  }
  /// Kills the daemon, and removes its vote, its document or both.
  void lose_files(std::uint32_t id, bool vote = true, bool document = true) {
    kill(id);
    if (vote) votes_.erase(id);
    if (document) stored_.erase(id);
  }
  void set_stored_term(std::uint32_t id, std::uint64_t number) { votes_[id] = {number, {}}; }
  Stamped stored(std::uint32_t id) { return stored_[id]; }
  /// Makes all disks hang. They store the waiting documents when they are released.
  void hold_disks() {
    for (const auto& [id, core] : cores_) holding_.insert(id);
  }
  void hold_disk(std::uint32_t id) { holding_.insert(id); }
  void release_disks() {
    for (const std::uint32_t id : std::set(holding_)) release_disk(id);
  }
  void release_disk(std::uint32_t id) {
    holding_.erase(id);
    for (const Stamped& document : std::exchange(restarting_[id], {})) store(id, document);
  }
  /// Each hanging disk stores the document that has waited longest.
  void store_oldest() {
    for (auto& [id, documents] : restarting_) {
      if (documents.empty()) continue;
      store(id, documents.front());
      documents.erase(documents.begin());
    }
  }

  void change(std::uint32_t id, std::uint64_t client, std::string text, const std::string& user = "root") {
    cib::Change request;
    request.xml = std::move(text);
    step(id, ClientRequest{client, wire::ipc::ChangeCib{request}, user});
  }

  /// Returns what `systole status` on node `asked` shows.
  wire::ipc::ClusterInfo seen_by(std::uint32_t asked) {
    constexpr std::uint64_t client = 999;
    step(asked, ClientRequest{client, wire::ipc::QueryCluster{}, "root"});
    return *replies.at(client).cluster;
  }
  /// The same, about node `id`.
  wire::ipc::NodeInfo seen_by(std::uint32_t asked, std::uint32_t id) {
    for (const wire::ipc::NodeInfo& node : seen_by(asked).nodes)
      if (node.id == id) return node;
    return {};
  }

  void step(std::uint32_t id, const Event& event) {
    for (Effect& effect : cores_.at(id)->step(Now{now, to_ms(now.time_since_epoch())}, event)) {
      std::visit(Overloaded{
                     [&](const membership::Transmit& packet) {
                       if (lose_messages.contains(id) && !packet.packet.fragments.empty()) return;
                       if (deaf.contains(packet.to.value) || blocked.contains({id, packet.to.value})) return;
                       if (!is_split && !cut_off.contains(id) && !cut_off.contains(packet.to.value)) send(packet);
                     },
                     [&](const membership::StoreVote& vote) {
                       if (loses_votes.contains(id)) return;
                       votes_[id] = vote.vote;
                       later(id, membership::VoteStored{vote.vote});
                     },
                     [&](const StoreDocument& asked) {
                       if (holding_.contains(id))
                         restarting_[id].push_back(asked.document);
                       else
                         store(id, asked.document);
                     },
                     [&](const Guard& guard) { guarded[id] = guard.active.size(); },
                     [&](const KeepAttributes& keep) { kept_attributes[id] = keep.values; },
                     [&](const ReplaceProcess&) { reexecuted.insert(id); },
                     [&](const ApplySettings&) { edited.insert(id); },
                     [&](const ServeMachine&) { edited.insert(id); },
                     [&](const Ended&) {
                       ended[id] = now;
                       later(id, Gone{}, last_words);
                     },
                     [&](const Reconfigured& done) { refused[id] = done.refused; },
                     [&](const membership::Note& note) { reported[id] += note.text + "\n"; },
                     [&](const executor::RunAgent& run) {
                       if (agent) later(id, AgentDone{run.call, agent(id, run)}, agent_time(run));
                     },
                     [&](const Decide& question) {
                       Decider decider({.parse = [this](const std::string&) { return configuration; }, .apply = {}});
                       later(id, no_decisions ? Decided{question.number, {}, "it crashed"} : decider.answer(question),
                             decision_time);
                     },
                     [&](const CheckChange& change) {
                       if (no_changes) return later(id, ChangeChecked{change.number, {}, Errc::refused, "it crashed"});
                       cib::ChangeResult changed{change.snapshot.document + change.request.xml, true, {}, {}};
                       later(id, ChangeChecked{change.number, std::move(changed), {}, {}});
                     },
                     [&](const Reply& reply) { replies[reply.client] = reply.reply; },
                     [&](const auto&) {},
                 },
                 effect);
    }
  }

  void run(Duration how_long) {
    const Time end = now + how_long;
    while (!cores_.empty()) {
      auto first = cores_.begin();
      for (auto it = cores_.begin(); it != cores_.end(); ++it)
        if (it->second->next_deadline() < first->second->next_deadline()) first = it;
      const Time wake = first->second->next_deadline();
      const Time event = agenda_.empty() ? never : agenda_.begin()->first;
      if (std::min(wake, event) > end) break;
      now = std::max(now, std::min(wake, event));
      if (wake < event) {
        step(first->first, membership::Tick{});
      } else {
        const auto [id, what] = agenda_.begin()->second;
        agenda_.erase(agenda_.begin());
        if (!cores_.contains(id)) continue;
        if (const auto* event_of = std::get_if<Event>(&what))
          step(id, *event_of);
        else
          kill(id);
      }
    }
    now = end;
  }

  std::uint32_t leader() const { return cores_.begin()->second->membership().leader().value; }
  const Core& core(std::uint32_t id) const { return *cores_.at(id); }

  Time now{};
  cib::Configuration configuration;                   // the result of parsing any document
  std::map<std::uint64_t, wire::ipc::Reply> replies;  // by client
  std::map<std::uint32_t, std::string> reported;      // log messages, by node
  std::set<std::uint32_t> reexecuted, edited;
  std::set<std::uint32_t> loses_votes;  // these nodes never finish storing one
  Duration decision_time = 1ms;
  bool is_split = false;                                      // all packets are lost
  bool pings = false;                                         // daemons that start have a ping_target
  std::set<std::uint32_t> cut_off;                            // nodes whose packets are lost, in both directions
  std::set<std::pair<std::uint32_t, std::uint32_t>> blocked;  // packets from the first node to the second are lost
  std::set<std::uint32_t> lose_messages;                      // of these nodes' packets, only heartbeats arrive
  std::set<std::uint32_t> deaf;                               // nodes that receive no packets
  bool no_decisions = false, no_changes = false;              // the process that makes them always crashes
  std::set<std::uint32_t>
      stolen;  // witnesses that an attacker controls: after their next start, their cluster.conf calls them nodes
  std::map<std::uint32_t, Time> ended;                          // by node: when its shutdown was complete
  std::map<std::uint32_t, std::size_t> guarded;                 // by node: how many resources the guardian knows
  std::map<std::uint32_t, attributes::OfNode> kept_attributes;  // by node
  /// Returns the outcome of each agent call. If it is empty, calls never end.
  std::function<executor::Outcome(std::uint32_t node, const executor::RunAgent&)> agent = {};
  std::function<Duration(const executor::RunAgent&)> agent_time = [](const auto&) { return 1ms; };
  /// Behaves like an agent whose resource is not running.
  static executor::Outcome nothing_runs(std::uint32_t, const executor::RunAgent&) {
    return {.rc = 7, .exit_reason = {}};
  }
  std::map<std::uint32_t, std::optional<std::string>> refused;  // by node: why it refused its last list of nodes

 private:
  static std::string sum_of(const std::string& text) { return std::to_string(std::hash<std::string>()(text)); }
  struct Gone {};                                // the daemon's process has ended
  static constexpr Duration last_words = 100ms;  // how long a daemon runs after its shutdown is complete

  void later(std::uint32_t id, std::variant<Event, Gone> what, Duration after = 1ms) {
    agenda_.emplace(now + after, std::pair(id, std::move(what)));
  }
  void send(const membership::Transmit& packet) {
    later(packet.to.value, membership::PacketIn{packet.link, packet.packet});
  }
  void store(std::uint32_t id, const Stamped& document) {
    stored_[id] = document;
    later(id, DocumentStored{document.stamp});
  }

  bool decides_apart_;
  membership::Config membership_;
  std::uint64_t boots_ = 0;
  std::set<std::uint32_t> holding_;
  std::map<std::uint32_t, std::unique_ptr<Core>> cores_;
  std::map<std::uint32_t, Vote> votes_;
  std::map<std::uint32_t, Stamped> stored_;
  std::map<std::uint32_t, std::vector<Stamped>> restarting_;
  std::multimap<Time, std::pair<std::uint32_t, std::variant<Event, Gone>>> agenda_;
};

}  // namespace systole::controller
