// SPDX-License-Identifier: GPL-2.0-or-later
// The event loop of the simulated cluster: it wakes the nodes, carries out their outputs, and reports to the judge.
#include "tests/sim/world.hpp"
#include "common/base/overloaded.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace systole::sim {

namespace {

constexpr std::size_t overheard_max = 400;  // packets that are kept for a replay
constexpr int wakes_in_a_row_max = 500;

}  // namespace

std::string kind_of(const std::string& line) {
  std::string kind;
  for (const char c : line)
    if ((c < '0' || c > '9') && c != '.') kind += c;
  return kind.substr(0, 80);
}

std::string Plan::text() const {
  const char* const name = mode == membership::Mode::none   ? "none"
                           : mode == membership::Mode::ping ? "ping"
                                                            : "majority";
  std::string rest;
  if (watchdog != WatchdogKind::none)
    rest = fmt::format(", {} watchdog {}", watchdog == WatchdogKind::soft ? "soft" : "hardware",
                       to_text(watchdog_timeout));
  if (watchdog_fencing) rest += " that fences";
  if (loses_disks) rest += ", disks are lost";
  if (changes_nodes) rest += ", a node comes and one goes";
  return fmt::format("seed {}: {} nodes{}, {} link{}, mode {}, keepalive {}, deadtime {}, lease {}{}", seed, nodes,
                     witness ? fmt::format(" (node {} is a witness)", witness->value) : "", links,
                     links == 1 ? "" : "s", name, to_text(keepalive), to_text(deadtime), to_text(lease), rest);
}

void draw_rest(Plan& plan) {
  Dice dice(plan.seed ^ 0x7a11'da7eULL);
  if (const auto kind = dice.below(3); kind > 0) {
    plan.watchdog = kind == 1 ? WatchdogKind::soft : WatchdogKind::hardware;
    plan.watchdog_timeout = plan.deadtime < 500ms ? 300ms : 1s;
    // In mode none, no node waits for another one's watchdog.
    if (plan.mode != membership::Mode::none) plan.takeover_delay += plan.watchdog_timeout;
    if (plan.mode != membership::Mode::none) plan.lease += plan.watchdog_timeout * 98 / 100 - plan.watchdog_timeout;
  }
  plan.watchdog_fencing =
      plan.fencing && plan.mode == membership::Mode::majority && plan.watchdog == WatchdogKind::hardware;
  // A watchdog does not count for a node that was removed from the list, and a blank node needs an honest witness.
  plan.changes_nodes =
      plan.mode == membership::Mode::majority && dice.chance(1, 4) && !plan.witness_lies && !plan.watchdog_fencing;
  plan.loses_disks = plan.loses_disks && !plan.changes_nodes && !plan.witness_lies;
}

Plan draw_plan(std::uint64_t seed, std::optional<std::size_t> nodes, std::optional<membership::Mode> mode) {
  Dice dice(seed ^ 0x5197'01e5ULL);
  static constexpr std::size_t sizes[] = {2, 2, 2, 2, 2, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5, 7};
  Plan plan;
  plan.seed = seed;
  plan.nodes = sizes[dice.below(std::size(sizes))];
  if (mode && *mode != membership::Mode::majority) plan.nodes = 2;
  plan.nodes = nodes.value_or(plan.nodes);
  if (plan.nodes == 2 && dice.chance(2, 3))
    plan.mode = dice.chance(1, 2) ? membership::Mode::none : membership::Mode::ping;
  plan.mode = mode.value_or(plan.mode);
  if (plan.nodes == 3 && dice.chance(1, 2)) plan.witness = NodeId{static_cast<std::uint32_t>(1 + dice.below(3))};
  plan.links = dice.chance(1, 3) ? 2 : 1;
  if (dice.chance(1, 3)) {
    plan.keepalive = 40ms;
    plan.deadtime = 200ms;
  }
  plan.initdead = plan.deadtime * 4;
  // Either the lease uses the time that deadtime leaves, or takeover_delay makes room for a longer one.
  if (dice.chance(1, 4)) plan.takeover_delay = plan.deadtime / 4;
  plan.lease = plan.lost_after() * 98 / 100 - guard - teardown;
  if (plan.mode == membership::Mode::ping) plan.lease -= plan.keepalive;
  plan.loses_disks = plan.nodes > 1 && dice.chance(1, 3);
  if (plan.witness) plan.extra_time = 6 * plan.lost_after();  // the nodes may need it, and try without it first
  return plan;
}

World::World(Plan plan, Factory factory, std::function<void(const std::string&)> trace)
    : plan_(plan),
      factory_(std::move(factory)),
      trace_(std::move(trace)),
      dice_(plan.seed),
      judge_(plan.mode, plan.fencing),
      nodes_(plan.nodes + (plan.changes_nodes ? 1 : 0)) {
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    nodes_[i].id = NodeId{static_cast<std::uint32_t>(i + 1)};
    nodes_[i].in_service = i < plan.nodes;
    if (i < plan.nodes) target_.insert(nodes_[i].id);
  }
  for (Node& node : nodes_) node.listed = target_;
}

void World::notify(const std::string& line) {
  if (trace_) trace_(fmt::format("[{:9.4f}] {}", std::chrono::duration<double>(now_.time_since_epoch()).count(), line));
}

// ---- the simulation

void World::run_until(Time end) {
  while (!judge_.verdict()) {
    Node* first = nullptr;
    for (Node& node : nodes_)
      if (node.machine && !node.paused && (first == nullptr || node.wake < first->wake)) first = &node;
    const Time wake = first != nullptr ? first->wake : never;
    const Time happening = happenings_.empty() ? never : happenings_.top().at;
    const Time next = std::min(wake, happening);
    if (next > end) break;
    now_ = std::max(now_, next);
    if (wake < happening) {
      if (++first->wakes_in_a_row > wakes_in_a_row_max)
        judge_.broken(fmt::format("node {} asks to be woken again and again without doing anything", first->id.value));
      step(*first, membership::Tick{});
    } else {
      // The element is popped at once, so it does no harm that it was changed.
      const auto what = std::move(const_cast<Happening&>(happenings_.top()).what);
      happenings_.pop();
      what();
    }
  }
  if (!judge_.verdict()) now_ = end;
}

Report World::run() {
  const CountCovers counting(report_.rare);
  notify(plan_.text());
  for (Node& node : nodes_) {
    node.store_time = some(50us, 8ms);
    at(now_ + some({}, plan_.deadtime), [this, &node] { start(node); });
  }
  const Time calm = now_ + plan_.deadtime * (plan_.witness_lies ? 3 : 18);
  at(now_ + plan_.deadtime * 3, [this, calm] { storm(calm); });
  client_writes();
  if (plan_.edits) {
    editor_.emplace(plan_.seed);
    at(now_ + plan_.deadtime * 4, [this] { edit(); });
  }
  if (plan_.fencing) at(now_ + some(plan_.deadtime * 3, plan_.deadtime * 9), [this] { fence_by_hand(); });
  if (plan_.changes_nodes) {
    next_stage_ = now_ + some(plan_.deadtime * 3, plan_.deadtime * 10);
    administer();
  }
  if (plan_.mode == membership::Mode::ping)
    for (Node& node : nodes_) ping(node);
  run_until(calm);
  settle_down();
  report_.verdict = judge_.verdict();
  report_.at = now_;
  report_.writes = next_write_ - 1;
  report_.acknowledged = judge_.acknowledged_writes();
  return report_;
}

/// A follower that has deserted or restarted confirms its leader again only after a while.
bool World::is_confirmed(const Node& leader) const {
  const Time confirmed = leader.machine->membership().confirmed_at();
  return confirmed == never || local(leader) - confirmed <= 3 * plan_.keepalive;
}

bool World::at_rest() const {
  // A witness appends a proof to what it stores, which shows that a node has created the document.
  const auto same = [this](const Node& node, const Stamped& its, const Stamped& leaders) {
    const bool text =
        node.id == plan_.witness ? its.document.starts_with(leaders.document) : its.document == leaders.document;
    return its.stamp == leaders.stamp && its.history == leaders.history && text;
  };
  // A leader tests each disk by storing again what is already there.
  const auto is_test = [](const Node& node, const Store& store) {
    const auto* document = std::get_if<cib_sync::Stamped>(&store.what);
    return document != nullptr && document->stamp == node.disk.document.stamp;
  };
  const Node* leader = nullptr;
  for (const Node& node : nodes_)
    if (node.machine && node.machine->membership().leads()) leader = &node;
  if (leader == nullptr || !leader->machine->settled() || !is_confirmed(*leader)) return false;
  if (!administered() || leader->id == plan_.witness) return false;
  return std::all_of(nodes_.begin(), nodes_.end(), [&](const Node& node) {
    if (!node.in_service) return true;
    if (!node.machine) return false;
    if (!std::ranges::all_of(node.stores, [&](const Store& store) { return is_test(node, store); })) return false;
    const membership::Membership& members = node.machine->membership();
    std::set<NodeId> up = members.up();
    if (plan_.witness && !nodes_[plan_.witness->value - 1].in_service) up.insert(*plan_.witness);
    return members.term() == leader->machine->membership().term() && up == target_ && members.quorate() &&
           same(node, node.machine->sync().head(), leader->machine->sync().head()) &&
           same(node, node.disk.document, leader->disk.document) &&
           node.machine->at_odds_with(*leader->machine).empty();
  });
}

/// Explains a verdict: returns what is not as it should be in the end.
std::string World::why_not_settled() const {
  if (editor_ && at_rest()) return not_as_configured();
  if (!editor_ && !resources_in_place()) return where_resources_are();
  if (!administered()) return "the list of nodes is not what it should be";
  for (const Node& leader : nodes_) {
    if (!leader.machine || !leader.machine->membership().leads()) continue;
    for (const Node& node : nodes_) {
      const std::string difference = node.machine ? node.machine->at_odds_with(*leader.machine) : "";
      if (!difference.empty()) return difference;
    }
    if (!is_confirmed(leader)) return "its leader is not confirmed by a majority";
    return leader.machine->settled() ? "all resources are in place" : "its leader has not done yet";
  }
  return "there is no leader";
}

/// Ends the faults. Within a time limit there must be one leader that all nodes agree with, and a write must succeed.
/// No acknowledged write may be missing.
void World::settle_down() {
  if (judge_.verdict()) return;
  end_faults();
  if (editor_) finish_edits();
  if (plan_.fencing) run_until(now_ + 12s);  // a request to fence by hand may still take effect
  wait_for_rest();
  if (!judge_.verdict() && whole_core() && !plan_.edits && !plan_.witness_lies) fail_over_beside_a_slow_operation();
  if (!judge_.verdict() && plan_.fencing && plan_.mode == membership::Mode::none) race_without_cable();
  if (!judge_.verdict() && plan_.witness_lies) meet_a_liar();
  write_once();
  run_until(std::max(now_, last_trouble_) + plan_.lost_after() + 2 * plan_.keepalive + plan_.extra_time / 10);
  if (judge_.verdict()) return;
  if (!settled()) return judge_.broken("the cluster settled and then did not stay so: " + why_not_settled());
  for (const Node& node : nodes_)
    if (node.in_service) judge_.finally(node.id, writes_of(node));
  count_refused_packets();
  if (whole_core()) switch_off();
}

void World::end_faults() {
  notify("--- the faults end");
  storming_ = false;
  network_.heal();
  for (Node& node : nodes_) {
    node.store_time = some(50us, 8ms);
    node.full_until = {};
    if (!node.machine) start(node);
    node.target_cut = false;
    thaw(node);
    if (node.paused) resume(node);
  }
}

void World::wait_for_rest() {
  const Time calm = now_;
  const Time bound = calm + plan_.deadtime * 8 + plan_.extra_time;
  while (!judge_.verdict() && !settled() && now_ < bound) run_until(now_ + plan_.keepalive / 4);
  report_.settled_after = std::max(report_.settled_after, now_ - calm);
  if (judge_.verdict()) return;
  if (!settled())
    return judge_.broken(fmt::format("{} after the faults ended the cluster has not settled: {}", to_text(now_ - calm),
                                     why_not_settled()));
  notify("--- settled");
}

void World::write_once() {
  std::uint64_t last = 0;
  // A disk may still be busy with a write that it began during the faults, or a late one kills the client's daemon.
  for (int tries = 0; tries < 2 && !judge_.verdict() && !judge_.was_acknowledged(last); ++tries) {
    if (tries > 0) wait_for_rest();
    last = next_write_++;
    client_write(last);
    const Time timeout = now_ + plan_.deadtime + plan_.extra_time / 2;
    while (!judge_.verdict() && !judge_.was_acknowledged(last) && now_ < timeout) run_until(now_ + plan_.keepalive);
  }
  if (!judge_.was_acknowledged(last)) judge_.broken("a write to the settled cluster was not acknowledged in time");
}

void World::count_refused_packets() {
  for (const Node& node : nodes_) {
    if (!node.machine) continue;
    const membership::Counters& counters = node.machine->membership().counters();
    report_.rare["packet of an old session"] += counters.old_session;
    report_.rare["replayed packet"] += counters.replayed;
  }
}

/// Shuts down all nodes at about the same time, as when a whole site is switched off. Every daemon must exit.
void World::switch_off() {
  notify("--- all are switched off");
  switching_off_ = true;
  for (Node& node : nodes_) at(now_ + some({}, plan_.deadtime * 2), [this, &node] { feed(node, Leave{}); });
  const Time begun = now_;
  // The last node is asked after two deadtimes, and needs another to notice that it has no leader.
  const Time bound = begun + 7s + 3 * std::max<Duration>(plan_.deadtime, 1s);
  const auto here = [](const Node& node) { return node.machine != nullptr; };
  while (!judge_.verdict() && std::ranges::any_of(nodes_, here) && now_ < bound) run_until(now_ + plan_.keepalive);
  for (const Node& node : nodes_)
    if (node.machine && !judge_.verdict())
      judge_.broken(
          fmt::format("node {} has not left {} after all were switched off", node.id.value, to_text(now_ - begun)));
}

// ---- nodes

void World::step(Node& node, const Input& input) {
  if (!node.machine || judge_.verdict()) return;
  ++report_.steps;
  const std::uint64_t known = node.machine->membership().term().number;
  const Time its_time = local(node);
  const std::int64_t wall_ms = to_ms(now_.time_since_epoch()) + 1000 * node.wall_step_s;
  auto outputs = node.machine->step(Now{its_time, 1'000'000'000 + wall_ms}, input);
  if (!outputs.empty()) node.wakes_in_a_row = 0;
  for (Output& output : outputs) carry_out(node, output, known);
  const Time wake = node.machine->next_deadline();
  // Wakes it slightly later than computed, so that rounding does not wake it before its deadline.
  node.wake = wake == never ? never : wake <= its_time ? now_ : std::max(now_, world(node, wake) + 1us);
  look(node);
}

void World::look(Node& node) {
  const membership::Membership& members = node.machine->membership();
  if (members.leads() && members.term() != node.was_leading) {
    node.was_leading = members.term();
    judge_.leads(node.id, members.term(), node.disk.vote);
    if (node.lost_document != Stamp{} && node.disk.document.stamp == Stamp{})
      judge_.broken(fmt::format("node {} leads with the empty document of its new disk", node.id.value));
    notify(fmt::format("node {} leads term {}", node.id.value, members.term().number));
    node.committed = node.machine->sync().committed();  // in its earlier terms, or in those of other leaders
  }
  check_commits(node);
  const bool ready = node.machine->sync().ready();
  if (ready && !node.was_ready) {
    notify(fmt::format("node {} is ready", node.id.value));
    judge_.ready(node.id, members.term(), writes_of(node));
  }
  node.was_ready = ready;
  if (now_ < node.check_again) return;
  node.check_again = now_ + plan_.keepalive / 4;
  if (plan_.mode != membership::Mode::majority && !one_leads()) last_trouble_ = std::max(last_trouble_, now_);
  check_for_ghosts(node);
}

/// Counts by the node's own list of nodes, because the lists of other nodes may differ. A new leader stamps its
/// document with its term, and nothing of that term is committed yet.
void World::check_commits(Node& node) {
  const cib_sync::CibSync& documents = node.machine->sync();
  if (documents.head().stamp.term != node.was_leading || documents.committed() <= node.committed) return;
  node.committed = documents.committed();
  const Stamp document{node.was_leading, node.committed};
  const auto on_disk = std::ranges::count_if(node.list, [&](NodeId id) {
    const Node& each = nodes_[id.value - 1];
    return std::max(each.disk.document.stamp, each.lost_document) >= document;
  });
  judge_.committed(node.id, document, static_cast<std::size_t>(on_disk), node.list.size());
}

bool World::one_leads() const {
  const auto follows = [&](const Node& node) {
    return node.machine && node.machine->membership().leader() &&
           node.machine->membership().term() == nodes_.front().machine->membership().term();
  };
  return nodes_.front().machine && std::ranges::all_of(nodes_, follows);
}

/// A node may count a peer as up only if the peer's own packets arrived within deadtime + takeover_delay, or if it
/// holds the peer while that restarts. A leader needs a majority of nodes that are up.
void World::check_for_ghosts(const Node& node) {
  const membership::Membership& members = node.machine->membership();
  const auto up = members.up();
  std::set<NodeId> active;
  for (const membership::PeerView& peer : members.peers(local(node)))
    if (peer.active) active.insert(peer.id);
  for (const NodeId peer : up) {
    if (active.contains(peer)) continue;
    const auto heard = node.heard.find(peer);
    if (peer == node.id || (heard != node.heard.end() && now_ <= heard->second + node.lost_after * 102 / 100)) continue;
    judge_.broken(fmt::format("node {} counts node {} as up, from which nothing has come for more than a deadtime",
                              node.id.value, peer.value));
  }
  if (plan_.mode == membership::Mode::majority && members.leads() && up.size() <= node.list.size() / 2)
    judge_.broken(
        fmt::format("node {} leads though it hears only {} of {} nodes", node.id.value, up.size(), node.list.size()));
}

std::set<std::uint64_t> World::writes_of(const Node& node) const {
  const auto writes = node.machine->writes(node.machine->sync().head().document);
  return {writes.begin(), writes.end()};
}

// ---- what a machine's outputs do

void World::carry_out(Node& node, Output& output, std::uint64_t known_term) {
  std::visit(Overloaded{
                 [&](const membership::Transmit& packet) { transmit(node, packet); },
                 [&](const membership::StoreVote& vote) { store(node, {vote.vote}); },
                 [&](const membership::Note& note) {
                   if (note.text.starts_with("start ")) check_for_second_owner(node, note.text);
                   check_for_busy_relatives(node, note.text);
                   if (tracing()) notify(fmt::format("node {}: {}", node.id.value, note.text));
                 },
                 [&](StoreDocument& document) { store(node, {std::move(document.document)}); },
                 [&](const Acknowledged& write) { acknowledged(node, write.write); },
                 [&](ToolAnswer& answer) { answer_tool(answer); },
                 [&](const ApplySettings& wanted) { apply_settings(node, wanted); },
                 [&](const ServeMachine& wanted) { serve_machine(node, wanted); },
                 [&](const Left& left) { this->left(node, left); },
                 [&](const ProcessReplaced&) { replace_process(node); },
                 [&](const Guard& list) { report_guardian(node, list.active); },
                 [&](const RenewLease& feed) { feed_guardian(node, feed.until); },
                 [&](KeepAttributes& keep) { node.disk.attributes = std::move(keep.values); },
                 [&](const Obeyed& order) { judge_.obeyed(node.id, order.term, known_term); },
                 [&](const Reloaded& done) { reloaded(node, done); },
                 [&](const executor::RunAgent& run) { agent_wanted(node, run); },
                 [&](const executor::KillAgent& kill) { agent_unwanted(node, kill.call); },
                 [&](const executor::BeginWatch& watch) { begin_watch(node, watch.run); },
                 [&](const executor::EndWatch& end) { node.shell.watches.erase(end.call); },
                 [&](const Asked& asked) { decide(node, asked.question); },
                 [&](const Broken& broken) { judge_.broken(fmt::format("node {}: {}", node.id.value, broken.what)); },
                 [&](const Rare& rare) {
                   count(rare.what);
                   if (tracing()) notify(fmt::format("node {}: {}", node.id.value, rare.what));
                 },
             },
             output);
}

void World::decide(Node& node, std::uint64_t question) {
  const bool dies = storming_ && dice_.chance(1, 200);
  at(now_ + some(50us, dice_.chance(1, 50) ? 500ms : 2ms), [this, &node, question, dies, life = node.life] {
    if (node.life == life) feed(node, Answered{question, dies});
  });
}

std::string describe(const wire::Packet& packet) {
  std::string text = packet.to_session == 0 ? "hello" : "heartbeat";
  text += fmt::format(" {} session {:03}→{:03} term {}", packet.seq, packet.session % 1000, packet.to_session % 1000,
                      packet.term.number);
  if (packet.role == wire::Role::leader) text += " LEADER";
  if (packet.ballot) {
    static constexpr const char* kinds[] = {"pre-vote?", "pre-vote:", "vote?", "vote:"};
    const wire::Ballot& ballot = *packet.ballot;
    text += fmt::format(" {} term {} for node {}, document ({}, {})", kinds[static_cast<std::size_t>(ballot.kind)],
                        ballot.number, ballot.candidate.value, ballot.document.term.number, ballot.document.index);
    const bool reply =
        ballot.kind == wire::Ballot::Kind::vote_reply || ballot.kind == wire::Ballot::Kind::pre_vote_reply;
    if (reply) text += ballot.granted ? " yes" : " no";
  }
  if (!packet.fragments.empty())
    text += fmt::format(" fragments {}..{}", packet.fragments.front().seq, packet.fragments.back().seq);
  return text;
}

void World::transmit(Node& node, const membership::Transmit& transmit) {
  judge_.sent(transmit, node.disk.vote, now_ - node.started < node.lost_after * 98 / 100);
  const auto& ballot = transmit.packet.ballot;
  if (ballot && ballot->kind == wire::Ballot::Kind::vote_reply && !ballot->granted) count("vote refused");
  if (ballot && ballot->kind == wire::Ballot::Kind::pre_vote_reply && !ballot->granted) count("pre-vote refused");
  if (dice_.chance(1, 16)) {
    const auto again = wire::decode_packet(wire::encode_packet(transmit.packet));
    if (!again || *again != transmit.packet) judge_.broken("a packet does not survive its own encoding");
  }
  send(node.id, transmit);
}

void World::send(NodeId from, const membership::Transmit& transmit) {
  const bool news = transmit.packet.ballot || !transmit.packet.fragments.empty() || transmit.packet.to_session == 0;
  const auto arrivals = network_.arrivals(now_, {from, transmit.to, transmit.link}, dice_);
  if (tracing() && (news || arrivals.empty()))
    notify(fmt::format("node {} → node {} link {}: {}{}", from.value, transmit.to.value, transmit.link,
                       describe(transmit.packet), arrivals.empty() ? " (lost)" : ""));
  if (arrivals.empty() || arrivals.back() > now_ + 5ms) last_trouble_ = std::max(last_trouble_, now_);
  if (arrivals.empty()) return;
  const auto flying = std::make_shared<const membership::Transmit>(transmit);
  for (const Time when : arrivals) at(when, [this, flying] { arrive(*flying, true); });
}

void World::arrive(const membership::Transmit& transmit, bool genuine) {
  if (liar_ && transmit.to == plan_.witness) return liar_takes(membership::PacketIn{transmit.link, transmit.packet});
  Node& node = nodes_[transmit.to.value - 1];
  if (genuine && node.machine && !node.paused) {
    node.heard[transmit.packet.from] = now_;
    // Only packets that arrived are recorded. The replay of a lost one would be just a late packet.
    if (dice_.chance(1, 32)) overheard_.push_back(transmit);
    if (overheard_.size() > overheard_max) overheard_.pop_front();
  } else if (genuine && node.machine) {
    node.heard.try_emplace(transmit.packet.from);  // the daemon processes it when it continues: see resume()
  }
  feed(node, membership::PacketIn{transmit.link, transmit.packet});
}

void World::store(Node& node, Store what) {
  node.stores.push_back(std::move(what));
  const Duration takes = some(node.store_time / 2, node.store_time);
  // Until then, this node neither votes nor stores a change, so two nodes that meet again cannot agree on a leader.
  if (takes > plan_.keepalive) last_trouble_ = std::max(last_trouble_, now_ + takes);
  at(now_ + takes, [this, &node, life = node.life] {
    if (node.life != life || node.stores.empty()) return;
    // A write is completed even while the daemon is stopped. The daemon learns of it when it continues.
    Store first = node.stores.front();
    const auto* document = std::get_if<cib_sync::Stamped>(&first.what);
    if (document != nullptr && now_ < node.full_until) {
      count("document could not be stored");
      notify(fmt::format("node {} cannot store its document", node.id.value));
      node.stores.pop_front();
      return feed(node, DocumentFailed{document->stamp});
    }
    stored(node);
    if (document != nullptr)
      feed(node, DocumentStored{document->stamp});
    else
      feed(node, membership::VoteStored{std::get<Vote>(first.what)});
  });
}

void World::stored(Node& node) {
  std::visit(Overloaded{
                 [&](const Vote& vote) {
                   judge_.vote_written(node.id, node.disk.vote, vote);
                   node.disk.vote = vote;
                 },
                 [&](cib_sync::Stamped& document) {
                   judge_.document_written(node.id, node.disk.document.stamp, document.stamp,
                                           node.machine->writes(document.document));
                   node.disk.document = std::move(document);
                 },
             },
             node.stores.front().what);
  node.stores.pop_front();
}

void World::acknowledged(Node& node, std::uint64_t write) {
  check_commits(node);  // the document may have been committed in this very step
  std::optional<Stamp> oldest;
  for (const Node& each : nodes_) {
    const auto writes = node.machine->writes(each.disk.document.document);
    if (std::find(writes.begin(), writes.end(), write) == writes.end()) continue;
    oldest = std::min(oldest.value_or(each.disk.document.stamp), each.disk.document.stamp);
  }
  if (tracing()) notify(fmt::format("node {} acknowledges write {}", node.id.value, write));
  judge_.acknowledged(node.id, write, oldest.value_or(Stamp{}));
}

}  // namespace systole::sim
