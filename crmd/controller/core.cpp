// SPDX-License-Identifier: GPL-2.0-or-later
// Routes events to the state machines of the core, and their effects onward. A message from this node to itself is
// handled like any other, so that the leader treats its own node like the others.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/exit_codes.hpp"
#include "common/base/message_ids.hpp"
#include "common/base/overloaded.hpp"
#include "common/base/probe.hpp"
#include "common/base/result.hpp"
#include "crmd/controller/core_impl.hpp"
#include "crmd/controller/mode.hpp"

namespace systole::controller {

namespace {

/// How long to wait after the disk refused the configuration.
constexpr Duration store_again_after = 1s;

}  // namespace

NodeName Core::Impl::self_name() const {
  const auto& nodes = config.membership.nodes;
  return NodeName{std::ranges::find(nodes, config.membership.self, &membership::Member::id)->name};
}

void Core::Impl::send(NodeId to, Message message) {
  if (to == config.membership.self) {
    inbox.emplace_back(std::move(message));
    return;
  }
  members.send(to, wire::encode(message));
  flush = true;
}

// ---------------------------------------------------------------- effects of the state machines

void Core::Impl::take(Now now, std::vector<membership::Effect> effects) {
  for (membership::Effect& effect : effects) {
    std::visit(Overloaded{
                   [&](membership::Transmit& transmit) { out.push_back(std::move(transmit)); },
                   [&](membership::StoreVote& store) { out.push_back(store); },
                   [&](membership::Note& line) {
                     if (line.is_event) tell_news(now, line.level == membership::Note::Level::warning, line.text);
                     out.push_back(std::move(line));
                   },
                   [&](const membership::LeaderChanged& changed) { leader_changed(now, changed); },
                   [&](const membership::QuorumChanged&) {},
                   [&](const membership::PeerUp& up) {
                     if (reexec) reexec->asked.reset();
                     if (!is_witness(up.peer))
                       successor_at = now.at + config.membership.deadtime + config.membership.takeover_delay;
                     greet(up.peer);
                     expect(up.peer, true);
                     announce_watchdog(up.peer);
                     take(now, documents.members(members.up()));
                     lead(now, up);
                   },
                   [&](const membership::PeerLost& lost) {
                     if (reexec) reexec->asked.reset();
                     // The peer may be up again by the end of this step, but the replica must learn that it was gone.
                     tell_lost(now, lost);
                     std::set<NodeId> without = members.up();
                     without.erase(lost.peer);
                     take(now, documents.members(without));
                     lead(now, lost);
                   },
                   [&](const membership::Deliver& delivered) {
                     if (!admits(now, delivered)) return;
                     if (const auto message = wire::decode<Message>(delivered.message)) {
                       handle(now, delivered.from, *message);
                     } else {
                       note(membership::Note::Level::warning,
                            fmt::format("ignoring a message from node {} that cannot be decoded; does it run another "
                                        "version of Systole?",
                                        delivered.from.value));
                     }
                   },
               },
               effect);
  }
}

void Core::Impl::take(Now now, std::vector<replica::Effect> effects) {
  for (replica::Effect& effect : effects) {
    std::visit(Overloaded{
                   [&](replica::Store& store) { out.push_back(StoreDocument{std::move(store.document)}); },
                   [&](replica::Send& message) { send_document(message.to, std::move(message.message)); },
                   [&](const replica::Ready& ready) { lead(now, ready); },
                   [&](const replica::Committed& committed) {
                     members.set_up_to_date(true);
                     lead(now, committed);
                   },
                   [&](const replica::Adopted&) { known.num_updates = 0; },
                   [&](replica::Aside& aside) {
                     out.push_back(KeepAside{std::move(aside.document), std::move(aside.reason)});
                   },
                   [&](const replica::Dropped& dropped) { lead(now, dropped); },
               },
               effect);
  }
}

void Core::Impl::take(std::vector<executor::Effect> effects) {
  const auto add_whereabouts = [this](executor::RunAgent& run) {
    run.environment["SYSTOLE_RUNDIR"] = config.run_directory;
    run.environment["SYSTOLE_MODE"] = mode_name(config.membership);
    run.environment["OCF_RESKEY_CRM_meta_on_node"] = self_name().value;
  };
  for (executor::Effect& effect : effects) {
    std::visit(Overloaded{
                   [&](executor::RunAgent& run) {
                     add_whereabouts(run);
                     out.push_back(std::move(run));
                   },
                   [&](executor::BeginWatch& watch) {
                     add_whereabouts(watch.run);
                     out.push_back(std::move(watch));
                   },
                   [&](const executor::KillAgent& kill) { out.push_back(kill); },
                   [&](const executor::EndWatch& end) { out.push_back(end); },
                   [&](executor::Report& report) {
                     if (members.leader()) send(members.leader(), ResultOf{std::move(report)});
                   },
               },
               effect);
  }
}

void Core::Impl::leader_changed(Now now, const membership::LeaderChanged& changed) {
  lead(now, replica::Dropped{0});
  leader.reset();
  known.progress = {};
  offer.reset();
  is_welcomed = false;
  if (reexec) reexec->asked.reset();
  expect(changed.leader, true);
  const bool elected = changed.leader == config.membership.self;
  if (elected && may_hand_over()) {
    std::map<NodeId, Time> released;
    for (const membership::Member& node : config.membership.nodes) released[node.id] = members.released_at(node.id);
    leader.emplace(config, changed.term, known, documents, rules, dice);
    lead(now, TermBegins{members.up(), released, last_heard});
    take(now, documents.lead(changed.term, members.up()));
  } else {
    take(now, documents.follow(changed.term, changed.leader));
    if (elected) resign();
  }
  pass_on_waiting(now);
}

// ---------------------------------------------------------------- messages between nodes

void Core::Impl::handle(Now now, NodeId from, const Message& message) {
  if (!may_say(from, message)) return;
  std::visit(Overloaded{
                 [&](const JoinOffer& wanted) {
                   if (!from_leader(from, wanted.term)) return;
                   offer = wanted;
                   if (!lapsed) join(wanted);
                 },
                 [&](const Welcome& welcome) {
                   if (!from_leader(from, welcome.term)) return;
                   is_welcomed = true;
                   known.status = welcome.status;
                   known.attributes.replace(welcome.memory);
                   known.num_updates = welcome.num_updates;
                 },
                 [&](const RunOperation& order) {
                   if (!from_leader(from, order.term) || lapsed) return;
                   const bool begins = order.request.operation == "start" || order.request.operation == "promote";
                   if (begins && now.at >= members.lease_until())
                     return lapse(now, fmt::format("the leader requested {} of {} after that", order.request.operation,
                                                   order.request.resource.value));
                   take(runner.request(now, order.request));
                 },
                 [&](const Updates& updates) {
                   if (!from_leader(from, updates.term)) return;
                   for (const Update& update : updates.list) learn(known, update);
                 },
                 [&](const Forget& forget) {
                   send(from, Forgotten{});
                   if (!from_leader(from, forget.term)) return;
                   forget.failures_only ? runner.forget_failures(forget.resource)
                                        : take(runner.forget(forget.resource));
                 },
                 [&](const Expelled& expelled) {
                   if (!from_leader(from, expelled.term)) return;
                   probe("expelled by the leader");
                   expelled_in = expelled.term;
                   is_welcomed = false;
                   if (!leader) members.set_up_to_date(false);
                   lapse(now, "expelled by the leader: it " + expelled.reason);
                 },
                 [&](const Restarting& wish) {
                   members.set_restarting(now, from);
                   send(from, RestartAgreed{wish.number, members.term()});
                 },
                 [&](const RestartAgreed& promise) { agreed(from, promise); },
                 [&](const Forward& forward) { forwarded(now, from, forward); },
                 [&](const ForwardReply& answer) {
                   const auto waiting = asked.find(answer.id);
                   if (waiting == asked.end()) return;
                   out.push_back(Reply{waiting->second.client, answer.reply});
                   asked.erase(waiting);
                 },
                 [&](const ChronicleExtent& theirs) { send_missing(from, theirs.extent); },
                 [&](const ChronicleEntries& news) { add_to_chronicle(from, news); },
                 [&](const CallDevice& call) { call_device(from, call); },
                 [&](const Farewell&) { expect(from, false); },
                 [&](const ResetsItself&) { known.reset_themselves.insert(from); },
                 [&](const MayLeave& leave) { may_leave(now, from, leave); },
                 [&](const replica::Message& inner) { take_document(now, from, inner); },
                 [&](const auto& for_the_leader) {
                   lead(now, FromMember{from, Message{for_the_leader}});
                 },
             },
             message);
}

// ---------------------------------------------------------------- the leader

void Core::Impl::lead(Now now, LeaderEvent event) {
  if (leader) take(now, leader->step(now, std::move(event)));
}

void Core::Impl::take(Now now, std::vector<LeaderEffect> effects) {
  // Questions go to the shell, or are answered here if Config::has_external_decider is not set.
  const auto ask_decider = [this](auto& question) {
    if (config.has_external_decider)
      out.push_back(std::move(question));
    else
      inbox.emplace_back(own_decider.answer(question));
  };
  for (LeaderEffect& effect : effects) {
    std::visit(Overloaded{
                   [&](SendTo& message) { send(message.to, std::move(message.message)); },
                   [&](AnswerTo& answer) {
                     // It may quote names of any length from the request.
                     if (answer.reply.text.size() > limits::reply_text_bytes_max)
                       answer.reply.text.resize(limits::reply_text_bytes_max);
                     if (answer.origin.node)
                       send(answer.origin.node, ForwardReply{answer.origin.id, std::move(answer.reply)});
                   },
                   [&](replica::Effect& of_document) {
                     std::vector<replica::Effect> one;  // an initializer list would copy the document
                     one.push_back(std::move(of_document));
                     take(now, std::move(one));
                   },
                   [&](membership::Note& line) { out.push_back(std::move(line)); },
                   [&](wire::ChronicleEntry& entry) { tell(now, std::move(entry)); },
                   [&](KeepDecision& decision) { out.push_back(std::move(decision)); },
                   [&](const Grant& grant) { members.grant(grant.node, grant.renewed); },
                   [&](const Resign&) { resign(); },
                   [&](Decide& question) { ask_decider(question); },
                   [&](Try& question) { ask_decider(question); },
               },
               effect);
  }
}

/// Handles what the state machines have for each other, in the order in which it came.
void Core::Impl::settle(Now now) {
  while (!inbox.empty() || flush) {
    if (inbox.empty()) {
      flush = false;
      take(now, members.step(now, membership::Tick{}));
      continue;
    }
    Internal next = std::move(inbox.front());
    inbox.pop_front();
    std::visit(Overloaded{
                   [&](Message& message) { handle(now, config.membership.self, message); },
                   [&](auto& answer) { lead(now, std::move(answer)); },
               },
               next);
  }
}

// ---------------------------------------------------------------- events

void Core::Impl::not_stored(Now now, const DocumentStoreFailed& failed) {
  probe("configuration not stored");
  if (std::exchange(store_trouble, failed.reason) != failed.reason)
    note(
        membership::Note::Level::warning,
        fmt::format("cannot store the configuration: {}; retrying every {}", failed.reason, to_text(store_again_after)),
        message_id::not_stored);
  // A document that is already on disk was written again only to check the disk.
  const bool led = members.leads() && failed.stamp > documents.stored_stamp();
  take(now, documents.store_failed(failed.stamp));
  store_again_at = now.at + store_again_after;
  if (led) resign();
}

void Core::Impl::step(Now now, const Event& event) {
  // Time comes first. A daemon that was suspended must notice which peers it has lost, and that it no longer leads,
  // before it processes old packets or continues a transition.
  const bool ticks = std::holds_alternative<membership::Tick>(event);
  check_lease(now);
  if (!ticks && now.at >= members.next_deadline()) take(now, members.step(now, membership::Tick{}));
  std::visit(Overloaded{
                 [&](const membership::Tick& tick) {
                   take(now, members.step(now, tick));
                   take(runner.tick(now));
                   lead(now, tick);
                   if (now.at >= store_again_at) {
                     store_again_at = never;
                     take(now, documents.retry());
                   }
                   expire(now);
                   if (leaving && !ended) leave_alone(now);
                 },
                 [&](const membership::PacketIn& packet) { take(now, members.step(now, packet)); },
                 [&](const membership::VoteStored& vote) { take(now, members.step(now, vote)); },
                 [&](const membership::PingAnswered& answer) {
                   if (!answer.of_peer) known.target_answered_at = now.at;
                   take(now, members.step(now, answer));
                 },
                 [&](const DocumentStored& stored) {
                   store_trouble.clear();
                   take(now, documents.stored(stored.stamp));
                   members.set_document(documents.stored_stamp());
                 },
                 [&](const DocumentStoreFailed& failed) { not_stored(now, failed); },
                 [&](const AgentDone& done) {
                   if (!device_answered(done)) take(runner.done(now, done.call, done.outcome));
                   if (leaving && !ended) leave_alone(now);
                 },
                 [&](const WatchEnded& watch) { take(runner.watch_ended(now, watch.call, watch.offered)); },
                 [&](Inherited inherited) {
                   inherited_until = inherited.until;
                   runner.inherit(inherited.active);
                 },
                 [&](const Dropped& dropped) {
                   lapse(now, "reported by the guardian");
                   all_dropped = may_have_remains = true;
                   note(membership::Note::Level::warning, dropped.what);
                 },
                 [&](const ClientRequest& request) { ask(now, request); },
                 [&](const Reconfigure& wanted) { reconfigure(now, wanted.nodes); },
                 [&](const CarrierChecked& checked) { known.has_carrier = checked.has_carrier; },
                 [&](const Shutdown&) { shut_down(now); },
                 [&](const Decided& decided) { lead(now, decided); },
                 [&](const Tried& tried) { lead(now, tried); },
             },
             event);
  end_lapse(now);
  lead(now, Confirmed{members.confirmed_at()});
  settle(now);
  check_up_to_date();
  look_at_release(now);
  look_at_departure(now);
  look_at_ping_targets(now);
  if (known.progress.settled && !lapsed && !released_at) take(runner.look_at_unasked(now));
  keep_attributes();
  look_at_reexec(now);
  share_chronicle(now);
  tell_guardian();
}

void Core::Impl::keep_attributes() {
  const auto& memory = known.attributes.memory();
  const auto own = memory.find(self_name());
  // This runs at every step, so copy only what has changed.
  if (own == memory.end() ? kept_attributes.empty() : own->second == kept_attributes) return;
  kept_attributes = own == memory.end() ? attributes::OfNode{} : own->second;
  out.push_back(KeepAttributes{kept_attributes});
}

// ---------------------------------------------------------------- public interface

Core::Core(Config config, std::uint64_t boot_id, Vote vote, Stamped stored, std::string first_document,
           DocumentRules rules, Dice dice, Now now)
    : impl_(std::make_unique<Impl>(std::move(config), boot_id, vote, std::move(stored), std::move(first_document),
                                   std::move(rules), dice, now)) {}
Core::~Core() = default;
Core::Core(Core&&) noexcept = default;

std::vector<Effect> Core::step(Now now, const Event& event) {
  impl_->step(now, event);
  return std::exchange(impl_->out, {});
}

Time Core::next_deadline() const {
  Time soonest = std::min({impl_->members.next_deadline(), impl_->runner.next_deadline(), impl_->store_again_at});
  if (impl_->leader) soonest = std::min(soonest, impl_->leader->next_deadline());
  if (!impl_->lapsed && !impl_->runner.active().empty()) soonest = std::min(soonest, impl_->lease_until());
  for (const auto& [id, one] : impl_->asked) soonest = std::min(soonest, one.until);
  return std::min({soonest, impl_->leave_alone_at(), impl_->depart_at()});
}

const membership::Membership& Core::membership() const {
  return impl_->members;
}
const chronicle::Chronicle& Core::chronicle() const {
  return impl_->past;
}
const replica::Replica& Core::replica() const {
  return impl_->documents;
}
const executor::Executor& Core::executor() const {
  return impl_->runner;
}
const cib::Status& Core::status() const {
  return impl_->known.status;
}
bool Core::has_private(const std::string& attribute) const {
  return impl_->known.attributes.has_private(attribute);
}

bool Core::settled() const {
  return impl_->leader && impl_->leader->settled();
}

}  // namespace systole::controller
