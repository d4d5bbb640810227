// SPDX-License-Identifier: GPL-2.0-or-later
// Routes events to the state machines of the core, and their effects onward. A message from this node to itself is
// handled like any other, so that the leader treats its own node like the others.
#include "crmd/controller/core.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <deque>
#include "common/base/coverage_marks.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"
#include "common/base/message_ids.hpp"
#include "common/base/names.hpp"
#include "common/base/overloaded.hpp"
#include "common/base/result.hpp"
#include "common/base/text.hpp"
#include "common/wire/request_event.hpp"
#include "crmd/controller/chronicle_exchange.hpp"
#include "crmd/controller/cluster_info.hpp"
#include "crmd/controller/forwarder.hpp"
#include "crmd/controller/leader.hpp"
#include "crmd/controller/mark_exchange.hpp"
#include "crmd/controller/reexec.hpp"
#include "crmd/controller/witness_rules.hpp"

namespace systole::controller {
namespace {

/// How long to wait after the disk refused the configuration.
constexpr Duration store_again_after = 1s, vote_takes_max = 5s;
/// How long a node that shuts down waits for a leader before it stops its resources itself, and how long if it has
/// none.
constexpr Duration leaving_timeout = 10s, leaving_timeout_with_nothing = 1s;
/// How long a leader that shuts down waits for its successor.
constexpr Duration departing_timeout = 2s;
/// A router may ignore some pings.
constexpr Duration silent_target_after = 5s;

}  // namespace

struct Core::Impl {
  Impl(Config c, std::uint64_t boot, Vote vote, Stamped stored, std::string first_document, DocumentRules r, Dice d,
       Now now)
      : config(std::move(c)),
        rules(std::move(r)),
        dice(d),
        members(config.membership, boot, vote, stored.stamp, Dice(dice.next()), now),
        documents(config.membership.self, config.membership.nodes.size(), config.membership.mode,
                  stored.document.empty() ? Stamped{stored.stamp, std::move(first_document), {}} : std::move(stored),
                  config.membership.fences),
        runner(config.agent_environment),
        own_decider(rules),
        kept_attributes(config.attributes),
        forwarder(boot),
        past(config, {boot, self_name().value, config.chronicle}) {
    config.chronicle = {};
    known.target_answered_at = now.at;
    record(now, {.what = wire::Happened::started,
                 .node = self_name().value,
                 .lasted_ms = to_ms(now.at - Time{}),
                 .interval_ms = to_ms(config.was_off)});
    if (!kept_attributes.empty()) known.attributes.replace(self_name(), kept_attributes);
  }

  // ---- routing
  void step(Now now, const Event& event);
  void settle(Now now);
  void lead(Now now, LeaderEvent event);  // does nothing if another node leads
  void take(Now now, std::vector<membership::Effect> effects);
  void take(Now now, std::vector<cib_sync::Effect> effects);
  void take(std::vector<executor::Effect> effects);
  void take(Now now, std::vector<LeaderEffect> effects);
  /// Steps the Forwarder, an exchange or the Reexec. Returns false if that had no effects.
  template <class Machine>
  bool run(Now now, Machine& machine, typename Machine::Event event);
  void send(NodeId to, Message message);
  void handle(Now now, NodeId from, const Message& message);
  void leader_changed(Now now, const membership::LeaderChanged& changed);
  bool from_leader(NodeId from, Term term) const { return from == members.leader() && term == members.term(); }
  NodeName self_name() const { return config.self_name(); }
  bool is_witness(NodeId id) const { return config.is_witness(id); }
  /// Returns the leader that decides and accepts requests. For a node, there is none while a witness leads.
  NodeId decider() const { return witnesses.distrusts(members.leader()) ? NodeId{} : members.leader(); }
  void send_document(NodeId to, cib_sync::Message message);
  void take_document(Now now, NodeId from, cib_sync::Message message);
  void vote_stored(Now now, const membership::VoteStored& stored);
  void not_stored(Now now, const DocumentStoreFailed& failed);

  // ---- tools
  void ask(Now now, const ClientRequest& asked);
  void forwarded(Now now, NodeId from, const Forward& forward);
  void confirm_lost(Now now, const ClientRequest& request, const std::string& name);
  void edit_settings(const ClientRequest& request, const wire::ipc::EditSettings& edit);
  void settings_wanted(Now now, NodeId from, const SettingsWanted& wanted);
  void ask_member(std::uint64_t client, const std::string& name, const Message& message);
  void machine_asked(NodeId from, const MachineAsked& asked);
  void settings_answered(NodeId from, const SettingsAnswered& answer);
  void set_attribute(std::uint64_t client, const wire::ipc::SetAttribute& wanted);
  void get_attribute(std::uint64_t client, const wire::ipc::QueryAttribute& wanted);
  void reply(std::uint64_t client, int code, std::string text) {
    out.push_back(Reply{client, wire::ipc::Reply{code, std::move(text)}});
  }

  // ---- the lease
  void check_lease(Now now);
  void lapse(Now now, std::string why);
  void be_expelled(Now now, NodeId from, const Expelled& expelled);
  void end_lapse(Now now);
  bool needs_stop_after_teardown(const std::string& agent, const cib::Pairs& parameters) const;
  void stop_in_turn(Now now, const std::vector<executor::ActiveResource>& resources);
  std::vector<std::string> not_known_to_be_stopped() const;
  void say_what_is_stopped(Term term);
  void join(const JoinOffer& offer);
  void update_guardian();
  void check_ping_targets(Now now);
  bool publish(Now now, const char* attribute, const std::string& value);
  void publish_network(Now now);
  void keep_attributes();

  // ---- the chronicle
  void record(Now now, wire::ChronicleEntry entry) { past.step(now, std::move(entry)); }
  void record_lost(Now now, const membership::PeerLost& lost);
  void send_chronicle(std::uint64_t client, const wire::ipc::QueryChronicle& query);
  void record_reexec(Now now, const std::string& node) {
    record(now, wire::entry_of({.kind = "reexec", .subject = node}, node));
  }
  bool record_for_agent(Now now, std::uint64_t client, const wire::ipc::SetAttribute& wanted);
  void record_news(Now now, bool warns, std::string text, std::string resource = {});
  void write_chronicle(Now now, std::uint64_t client, wire::ChronicleEntry entry);

  // ---- fencing
  void call_device(NodeId from, const CallDevice& asked_for);
  void handle_hears(Now now, NodeId from, const Hears& hears);
  bool device_answered(const AgentDone& done);
  void check_up_to_date();
  void announce_watchdog(NodeId peer);
  void say_farewell();
  void expect(NodeId id, bool may_be_active);

  // ---- leaving
  void end(Now now, std::string reason);
  void answer_member(const SettingsApplied& done) {
    if (members.up().contains(done.asker))
      send(done.asker, SettingsAnswered{done.client, done.reply.exit_code, done.reply.text});
  }
  void begin_reexec(Now now, std::uint64_t client, bool will_be_alone);
  void check_reexec(Now now);
  bool led_by_another(Now now);
  void reconfigure(Now now, const std::vector<membership::Member>& nodes);
  std::optional<std::string> why_not_reconfigurable() const;
  void shut_down(Now now);
  void may_leave(Now now, NodeId from, const MayLeave& leave);
  void check_departure(Now now);
  Time depart_at() const;
  void leave_alone(Now now);
  void release(Now now);
  void check_release(Now now);
  Time leave_alone_at() const;
  void resign(Resign how = {}) {
    members.resign(how.waits_for_node);
    flush = true;
  }
  void note(membership::Note::Level level, std::string text, std::string_view message_id = {}) {
    out.push_back(membership::Note{level, std::move(text), message_id});
  }

  Config config;
  DocumentRules rules;
  Dice dice;
  membership::Membership members;
  cib_sync::CibSync documents;
  executor::Executor runner;
  Decider own_decider;  // not used if Config::has_external_decider is set
  Known known;
  attributes::OfNode kept_attributes;  // as last passed to KeepAttributes
  std::optional<Leader> leader;
  using Internal = std::variant<Message, Decided, ChangeChecked>;
  std::deque<Internal> inbox;  // messages of this node to itself, and answers of its own decider
  bool flush = false;          // membership has something to send
  Forwarder forwarder;
  ChronicleExchange past;
  MarkExchange marks{config, rules};
  Reexec reexec{config.membership};
  WitnessRules witnesses{config, rules};
  Time store_again_at = never;  // when to store the configuration again after a failure
  std::string store_error;      // why storing failed; "": it succeeded
  Vote newest_vote;
  Time vote_due_at = never;  // when the next vote should be on the disk; never: the newest one is
  std::string addresses;     // see AddressesChanged
  Time leaderless_since{};   // during a shutdown: when there was last a leader
  // The lease has expired and the resources are being dropped. Until that is done, this node does not join a leader.
  bool lapsed = false, all_dropped = false;
  std::optional<JoinOffer> offer;  // the newest one; answered when it arrives, and again after a lapse
  Time fed{};                      // what the guardian was last told by RenewLease
  Time inherited_until{};          // the lease of the previous process of this daemon
  Time lease_until() const { return std::max(members.lease_until(), inherited_until); }
  bool is_welcomed = false;           // by the present leader, and not expelled since
  std::map<NodeId, Time> last_heard;  // of lost nodes
  std::map<NodeId, Time> restart_announced;
  bool leaving = false, stopping_alone = false, ended = false;
  Time successor_at{};                // until then, a node that has just come up may neither vote nor campaign
  std::optional<Time> departs_since;  // the leader has permitted it
  bool stops_rest = false;            // resources that the leader could not move are being stopped
  // Since then, this node's resources run without a cluster manager and without the guardian. Only during a shutdown.
  std::optional<Time> released_at;
  std::optional<Term> expelled_in;  // until the leader of that term is told that nothing runs here
  bool may_have_remains = false;    // the guardian has dropped resources, but it cannot undo a mount, for example
  std::map<std::uint64_t, std::pair<Term, std::uint64_t>> device_calls;  // by call: who asked, and its id there
  std::uint64_t last_device_call = 1ULL << 62;                           // above the calls of the executor
  std::map<std::uint64_t, NodeId> settings_asked;  // by client: the member whose answer it waits for
  std::vector<Effect> out;
};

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
                   [&](membership::StoreVote& store) {
                     vote_due_at = std::min(vote_due_at, now.at + vote_takes_max);
                     newest_vote = store.vote;
                     out.push_back(store);
                   },
                   [&](membership::Note& line) {
                     if (line.is_event) record_news(now, line.level == Level::warning, line.text);
                     out.push_back(std::move(line));
                   },
                   [&](const membership::LeaderChanged& changed) { leader_changed(now, changed); },
                   [&](const membership::PeerUp& up) {
                     run(now, reexec, Reexec::MembersChanged{});
                     if (!is_witness(up.peer))
                       successor_at = now.at + config.membership.deadtime + config.membership.takeover_delay;
                     run(now, past, up);
                     run(now, marks, up);
                     expect(up.peer, true);
                     announce_watchdog(up.peer);
                     take(now, documents.members(members.up()));
                     lead(now, up);
                   },
                   [&](const membership::PeerLost& lost) {
                     run(now, reexec, Reexec::MembersChanged{});
                     if (reexec.is_pending()) members.withdraw_resignation(), flush = true;
                     // The peer may be up again by the end of this step, but CibSync must learn that it was gone.
                     record_lost(now, lost);
                     for (const auto& [client, asked] : std::map(settings_asked))
                       settings_answered(lost.peer, {client, exit_code::not_connected, "the contact was lost"});
                     std::set<NodeId> without = members.up();
                     without.erase(lost.peer);
                     take(now, documents.members(without));
                     lead(now, lost);
                   },
                   [&](const membership::Deliver& delivered) {
                     if (!witnesses.admits(now, delivered, members.leader())) return;
                     if (const auto message = wire::decode<Message>(delivered.message)) {
                       handle(now, delivered.from, *message);
                     } else {
                       note(Level::warning,
                            fmt::format("ignoring a message from node {} that cannot be decoded; does it run another "
                                        "version of Systole?",
                                        delivered.from.value));
                     }
                   },
               },
               effect);
  }
}

void Core::Impl::take(Now now, std::vector<cib_sync::Effect> effects) {
  for (cib_sync::Effect& effect : effects) {
    std::visit(Overloaded{
                   [&](cib_sync::Store& store) { out.push_back(StoreDocument{std::move(store.document)}); },
                   [&](cib_sync::Send& message) { send_document(message.to, std::move(message.message)); },
                   [&](const cib_sync::Ready& ready) { lead(now, ready); },
                   [&](const cib_sync::Committed& committed) {
                     members.set_up_to_date(true);
                     lead(now, committed);
                   },
                   [&](const cib_sync::Adopted&) { known.num_updates = 0; },
                   [&](cib_sync::Aside& aside) {
                     out.push_back(KeepAside{std::move(aside.document), std::move(aside.reason)});
                   },
                   [&](const cib_sync::Dropped& dropped) { lead(now, dropped); },
               },
               effect);
  }
}

void Core::Impl::take(std::vector<executor::Effect> effects) {
  const auto add_whereabouts = [this](executor::RunAgent& run) {
    run.environment["SYSTOLE_RUNDIR"] = config.run_directory;
    run.environment["SYSTOLE_MODE"] = mode_name(config.membership);
    run.environment["SYSTOLE_LOST_AFTER_MS"] =
        std::to_string(to_ms(config.membership.deadtime + config.membership.takeover_delay));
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

template <class Machine>
bool Core::Impl::run(Now now, Machine& machine, typename Machine::Event event) {
  const Overloaded carry_out{
      [&](SendTo& message) { send(message.to, std::move(message.message)); },
      [&](Reexec::ExtendLease& agreed) { members.agreed_restart(agreed.asked); },
      [&](Resign& how) { resign(how); },
      [&](ReplaceProcess& replace) {
        take(runner.end_watches());
        out.push_back(replace);
      },
      [&](auto& for_the_shell) { out.push_back(std::move(for_the_shell)); },
  };
  auto effects = machine.step(now, std::move(event));
  for (auto& effect : effects) std::visit(carry_out, effect);
  return !effects.empty();
}

void Core::Impl::leader_changed(Now now, const membership::LeaderChanged& changed) {
  lead(now, cib_sync::Dropped{0});
  leader.reset();
  known.progress = {};
  offer.reset();
  is_welcomed = false;
  run(now, reexec, Reexec::MembersChanged{});
  expect(changed.leader, true);
  const bool elected = changed.leader == config.membership.self;
  if (changed.leader && !elected && !is_witness(changed.leader)) known.last_promoted.clear();
  if (elected && witnesses.may_hand_over(documents.head().document)) {
    std::map<NodeId, Time> released;
    for (const membership::Member& node : config.membership.nodes) released[node.id] = members.released_at(node.id);
    leader.emplace(config, changed.term, known, documents, rules, dice);
    lead(now, TermBegins{members.up(), released, last_heard});
    take(now, documents.lead(changed.term, members.up()));
  } else {
    take(now, documents.follow(changed.term, changed.leader));
    if (elected) resign();
  }
  run(now, forwarder, Forwarder::NewLeader{decider()});
}

// ---------------------------------------------------------------- messages between nodes

void Core::Impl::be_expelled(Now now, NodeId from, const Expelled& expelled) {
  if (!from_leader(from, expelled.term)) return;
  cover("expelled by the leader");
  expelled_in = expelled.term;
  is_welcomed = false;
  if (!leader) members.set_up_to_date(false);
  lapse(now, "expelled by the leader: it " + expelled.reason);
}

void Core::Impl::handle(Now now, NodeId from, const Message& message) {
  if (!witnesses.may_say(from, message)) return;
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
                   known.tickets = welcome.tickets;
                 },
                 [&](const RunOperation& order) {
                   if (!from_leader(from, order.term) || lapsed) return;
                   const bool begins = cib::activates(order.request.operation);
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
                 [&](const Expelled& expelled) { be_expelled(now, from, expelled); },
                 [&](const Restarting& wish) {
                   restart_announced[from] = now.at;
                   if (!is_witness(from)) members.set_restarting(now, from);
                   send(from, RestartAgreed{wish.number, members.term()});
                 },
                 [&](const RestartAgreed& promise) {
                   if (promise.term == members.term()) run(now, reexec, Reexec::Agreed{from, promise.number});
                 },
                 [&](const Forward& forward) { forwarded(now, from, forward); },
                 [&](const SettingsWanted& wanted) { settings_wanted(now, from, wanted); },
                 [&](const MachineAsked& asked) { machine_asked(from, asked); },
                 [&](const SettingsAnswered& answer) { settings_answered(from, answer); },
                 [&](const ForwardReply& answer) { run(now, forwarder, answer); },
                 [&](const ChronicleExtent& theirs) {
                   run(now, past, ChronicleExchange::ExtentFrom{from, theirs.extent});
                 },
                 [&](const ChronicleEntries& news) {
                   run(now, past, ChronicleExchange::EntriesFrom{from, news.entries});
                 },
                 [&](const KnownMarks& theirs) {
                   run(now, marks, MarkExchange::From{from, theirs.marks});
                 },
                 [&](const CallDevice& call) { call_device(from, call); },
                 [&](const Hears& hears) { handle_hears(now, from, hears); },
                 [&](const Farewell&) { expect(from, false); },
                 [&](const ResetsItself&) { known.reset_themselves.insert(from); },
                 [&](const MayLeave& leave) { may_leave(now, from, leave); },
                 [&](const cib_sync::Message& inner) { take_document(now, from, inner); },
                 [&](const auto& for_the_leader) {
                   lead(now, FromMember{from, Message{for_the_leader}});
                 },
             },
             message);
}

// ---------------------------------------------------------------- the leader

void Core::Impl::lead(Now now, LeaderEvent event) {
  if (leader) take(now, leader->step(now, std::move(event)));
  const auto is_kept_out = [this](const membership::Member& node) { return leader && leader->keeps_out(node.id); };
  if (config.membership.fences) members.set_fencing(std::ranges::any_of(config.membership.nodes, is_kept_out));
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
                   [&](cib_sync::Effect& of_document) {
                     std::vector<cib_sync::Effect> one;  // an initializer list would copy the document
                     one.push_back(std::move(of_document));
                     take(now, std::move(one));
                   },
                   [&](membership::Note& line) { out.push_back(std::move(line)); },
                   [&](wire::ChronicleEntry& entry) { record(now, std::move(entry)); },
                   [&](KeepDecision& decision) { out.push_back(std::move(decision)); },
                   [&](const Grant& grant) { members.grant(grant.node, grant.renewed); },
                   [&](const Resign& how) { resign(how); },
                   [&](Decide& question) { ask_decider(question); },
                   [&](CheckChange& question) { ask_decider(question); },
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

void Core::Impl::vote_stored(Now now, const membership::VoteStored& stored) {
  vote_due_at = stored.vote >= newest_vote ? never : now.at + vote_takes_max;
  take(now, members.step(now, stored));
}

void Core::Impl::not_stored(Now now, const DocumentStoreFailed& failed) {
  cover("configuration not stored");
  if (std::exchange(store_error, failed.reason) != failed.reason)
    note(
        Level::warning,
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
                   run(now, forwarder, Forwarder::Expire{members.up().size(), config.membership.nodes.size()});
                   if (leaving && !ended) leave_alone(now);
                 },
                 [&](const membership::PacketIn& packet) { take(now, members.step(now, packet)); },
                 [&](const membership::VoteStored& stored) { vote_stored(now, stored); },
                 [&](const membership::PingAnswered& answer) {
                   if (!answer.of_peer) known.target_answered_at = now.at;
                   take(now, members.step(now, answer));
                 },
                 [&](const DocumentStored& stored) {
                   store_error.clear();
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
                   note(Level::warning, dropped.what);
                 },
                 [&](const ClientRequest& request) { ask(now, request); },
                 [&](const Reconfigure& wanted) { reconfigure(now, wanted.nodes); },
                 [&](const CarrierChecked& checked) { known.has_carrier = checked.has_carrier; },
                 [&](const AddressesChanged& changed) { addresses = changed.text; },
                 [&](const SettingsApplied& done) { answer_member(done); },
                 [&](const ReexecAlone&) { begin_reexec(now, 0, true); },
                 [&](const Shutdown&) { shut_down(now); },
                 [&](const Decided& decided) { lead(now, decided); },
                 [&](const ChangeChecked& tried) { lead(now, tried); },
             },
             event);
  end_lapse(now);
  lead(now, Confirmed{members.confirmed_at(), members.restarts_end()});
  settle(now);
  check_up_to_date();
  check_release(now);
  check_departure(now);
  publish_network(now);
  if (known.progress.settled && !lapsed && !released_at) take(runner.check_unasked(now));
  keep_attributes();
  check_reexec(now);
  if (run(now, past, ChronicleExchange::Flush{})) settle(now);
  update_guardian();
}

void Core::Impl::keep_attributes() {
  const auto& memory = known.attributes.memory();
  const auto own = memory.find(self_name());
  // This runs at every step, so copy only what has changed.
  if (own == memory.end() ? kept_attributes.empty() : own->second == kept_attributes) return;
  kept_attributes = own == memory.end() ? attributes::OfNode{} : own->second;
  out.push_back(KeepAttributes{kept_attributes});
}

/// Sends CibSync's message. A document gets a proof on its way from a node to a witness.
void Core::Impl::send_document(NodeId to, cib_sync::Message message) {
  if (auto* const keep = std::get_if<cib_sync::Replicate>(&message); keep && witnesses.distrusts(to))
    witnesses.add_proof(keep->document);
  send(to, std::move(message));
}

void Core::Impl::take_document(Now now, NodeId from, cib_sync::Message message) {
  auto* const keep = std::get_if<cib_sync::Replicate>(&message);
  if (keep != nullptr && !from_leader(from, keep->term)) return;
  if (keep != nullptr && witnesses.distrusts(from)) {
    const Stamp head = documents.head().stamp;
    if (is_witness(head.term.node) && head != documents.stored_stamp()) return;  // its writes must not pile up
    if (!witnesses.is_plausible(keep->document) || !witnesses.take_proof_off(keep->document, documents.head()))
      return note(
          Level::warning,
          fmt::format("ignoring the configuration that witness node {} sent: no node has created it", from.value));
  }
  take(now, documents.message(from, message));
  if (keep != nullptr && keep->document.stamp == documents.stored_stamp()) members.set_document(keep->document.stamp);
}

/// Returns why this node must not switch to another list of nodes yet; nullopt: it may. It must have stored its
/// leader's configuration, or a committed change could be lost: nodes 1 and 2 of {1, 2, 3} have a change; node 4 is
/// added and node 1 removed; then 3 and 4 are a majority without it. With this rule, every node of the next list has
/// what was committed under any list before the present one.
std::optional<std::string> Core::Impl::why_not_reconfigurable() const {
  const Stamp stored = documents.stored_stamp();
  if (!members.leader()) {
    cover("node list refused: no leader");
    return "no leader: the node list cannot be changed safely now. Restore cluster.conf and retry when 'systole "
           "status' names a leader; do not start a new node before all others know it";
  }
  if (stored != documents.head().stamp || stored.term != members.term()) {
    cover("node list refused: configuration not stored yet");
    return "this node has not stored the leader's configuration yet; try again in a few seconds";
  }
  return {};
}

void Core::Impl::reconfigure(Now now, const std::vector<membership::Member>& nodes) {
  std::set<NodeId> before, configured;
  for (const membership::Member& node : config.membership.nodes) before.insert(node.id);
  for (const membership::Member& node : nodes) configured.insert(node.id);
  auto refused = members.why_not_usable(now, nodes);
  if (!refused && before != configured) refused = why_not_reconfigurable();
  out.push_back(Reconfigured{refused});
  if (refused) return;
  config.membership.nodes = nodes;
  take(now, members.step(now, membership::Reconfigure{nodes}));
  take(now, documents.reconfigure(configured));
  if (!leader || before == configured) return;
  std::map<NodeId, Time> released;
  for (const NodeId id : configured) released[id] = members.released_at(id);
  lead(now, NodesChanged{released});
}

// ---------------------------------------------------------------- tools

void Core::Impl::ask(Now now, const ClientRequest& request) {
  const bool is_change = std::holds_alternative<wire::ipc::ChangeCib>(request.request);
  const std::size_t bytes = wire::encode(request.request).size();
  const std::size_t most = is_change ? limits::change_bytes_max : limits::other_request_bytes_max;
  if (bytes > most)
    return reply(request.client, exit_code::data,
                 fmt::format("the request has {} bytes; the limit is {}", bytes, most));
  if (auto refused = witnesses.refusal_of(config.membership.self, request.request))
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
                   const bool stores = store_error.empty() && now.at < vote_due_at;
                   const NodeFacts facts{config, members, known,        past.chronicle(), documents.head().stamp,
                                         lapsed, stores,  lease_until()};
                   out.push_back(Reply{request.client, {exit_code::ok, "", describe_cluster(now, facts)}});
                 },
                 [&](const wire::ipc::QueryChronicle& query) { send_chronicle(request.client, query); },
                 [&](const wire::ipc::WriteChronicle& write) { write_chronicle(now, request.client, write.entry); },
                 [&](const wire::ipc::ConfirmLost& lost) { confirm_lost(now, request, lost.node); },
                 [&](const wire::ipc::EditSettings& edit) { edit_settings(request, edit); },
                 [&](const wire::ipc::AskMachine& question) {
                   if (!cib::is_privileged(request.user))
                     return reply(request.client, exit_code::permission, "this needs root");
                   ask_member(request.client, question.member, MachineAsked{request.client, question});
                 },
                 [&](const wire::ipc::Reexec&) { begin_reexec(now, request.client, false); },
                 [&](const wire::ipc::SetAttribute& wanted) {
                   if (!record_for_agent(now, request.client, wanted)) set_attribute(request.client, wanted);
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
                 [&](const auto&) {
                   run(now, forwarder, Forwarder::Ask{request, decider()});
                 },  // ChangeCib, Why, Cleanup
             },
             request.request);
}

void Core::Impl::edit_settings(const ClientRequest& request, const wire::ipc::EditSettings& edit) {
  if (request.user != "root") return reply(request.client, exit_code::permission, "only root may change the settings");
  ask_member(request.client, edit.member.empty() || edit.request ? self_name().value : edit.member,
             SettingsWanted{request.client, edit});
}

void Core::Impl::ask_member(std::uint64_t client, const std::string& name, const Message& message) {
  const auto& nodes = config.membership.nodes;
  const auto member = std::ranges::find(nodes, name, &membership::Member::name);
  if (member == nodes.end()) return reply(client, exit_code::no_host, fmt::format("there is no node '{}'", name));
  if (!members.up().contains(member->id)) return reply(client, exit_code::not_connected, "it is offline");
  settings_asked[client] = member->id;
  send(member->id, message);
}

/// A promotion and a cancellation both change the configuration, so they void an order that is on its way.
void Core::Impl::machine_asked(NodeId from, const MachineAsked& asked) {
  if (is_witness(from)) return;
  const bool is_current =
      asked.question.configuration == documents.head().stamp && members.up().size() == config.membership.nodes.size();
  if (asked.question.reboot.empty() || is_current)
    return out.push_back(ServeMachine{from, asked.client, asked.question.reboot});
  send(from, SettingsAnswered{asked.client, exit_code::old_version, "the cluster has changed meanwhile"});
}

void Core::Impl::settings_wanted(Now now, NodeId from, const SettingsWanted& wanted) {
  if (is_witness(from)) return;
  if (!wanted.edit.asks_if_ready) return out.push_back(ApplySettings{from, wanted.client, wanted.edit});
  const bool is_connected = members.leader() && members.up().size() == config.membership.nodes.size();
  // The next edit may shorten a deadtime, which a lease from before this node's re-exec would outlast.
  const bool has_longer_lease = lease_until() > now.at + config.membership.lease;
  const bool is_ready =
      is_connected && !has_longer_lease && members.can_vote(now.at) && !reexec.is_pending() && !leaving && !lapsed;
  send(from, SettingsAnswered{wanted.client, is_ready ? exit_code::ok : exit_code::needs_force, ""});
}

void Core::Impl::settings_answered(NodeId from, const SettingsAnswered& answer) {
  const auto asked = settings_asked.find(answer.client);
  if (asked == settings_asked.end() || asked->second != from) return;
  settings_asked.erase(asked);
  // A refusal is stored with the request, and a witness must not be able to make that too large.
  constexpr std::size_t refusal_bytes_max = 16 << 10;
  const std::size_t bytes = answer.exit_code == exit_code::ok ? answer.text.size() : refusal_bytes_max;
  reply(answer.client, answer.exit_code, without_controls(utf8_prefix(answer.text, bytes)));
}

void Core::Impl::forwarded(Now now, NodeId from, const Forward& forward) {
  if (auto refused = witnesses.refusal_of(from, forward.request))
    return send(from, ForwardReply{forward.id, std::move(*refused)});
  if (leader) return lead(now, FromTool{Origin{from, forward.id, forward.user}, forward.request});
  send(from,
       ForwardReply{forward.id, {exit_code::no_quorum, "the node that was asked is no longer the leader; try again"}});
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
  note(Level::warning, fmt::format("an administrator confirmed that node {} is lost", name));
  members.confirm_lost();
  take(now, members.step(now, membership::Tick{}));
  if (replaces_fencing)
    run(now, forwarder, Forwarder::Ask{{client, wire::ipc::Fence{"confirm", name}, request.user}, decider()});
  else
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
  if (const attributes::Mark* const mark = marks.find(node, wanted.name))
    answer.attributes = {{wanted.name, node.value, mark->text}};
  if (answer.attributes.empty()) {
    answer.exit_code = exit_code::no_such;
    answer.text =
        fmt::format("attribute '{}' is not set{}", wanted.name, wanted.all_nodes ? "" : " on node " + node.value);
  }
  out.push_back(Reply{client, std::move(answer)});
}

// ---------------------------------------------------------------- the chronicle

void Core::Impl::record_lost(Now now, const membership::PeerLost& lost) {
  last_heard[lost.peer] = lost.heard;
  run(now, past, lost);
  run(now, marks, lost);
  const membership::Member* const node = config.find(lost.peer);
  if (node == nullptr) return;
  const std::string text =
      fmt::format("{} {} is lost: {}", node->witness ? "witness" : "node", node->name, lost.reason);
  note(Level::warning, text, node->witness ? std::string_view{} : message_id::node_lost);
  const auto announced = restart_announced.extract(lost.peer);
  if (announced && now.at - announced.mapped() < config.membership.deadtime) {
    if (node->witness && leader) record_reexec(now, node->name);  // a witness does not share its own entries
    return;
  }
  record(
      now,
      {.what = wire::Happened::lost, .node = node->name, .why = lost.reason, .lasted_ms = to_ms(now.at - lost.heard)});
}

void Core::Impl::send_chronicle(std::uint64_t client, const wire::ipc::QueryChronicle& query) {
  wire::ipc::ChronicleReply answer{.mark = past.chronicle().mark(), .entries = {}};
  if (answer.mark != query.known) answer.entries = past.chronicle().entries();
  reply(client, exit_code::ok, wire::encode(answer));
}

void Core::Impl::write_chronicle(Now now, std::uint64_t client, wire::ChronicleEntry entry) {
  if (entry.what != wire::Happened::reported)
    return reply(client, exit_code::usage, "only the cluster itself writes what happened");
  record(now, std::move(entry));
  reply(client, exit_code::ok, "");
}

/// Returns false for an ordinary attribute.
bool Core::Impl::record_for_agent(Now now, std::uint64_t client, const wire::ipc::SetAttribute& wanted) {
  if (!wanted.is_private || !wanted.value) return false;
  if (wanted.name.starts_with(mark_attribute_prefix) && (wanted.node.empty() || wanted.node == self_name().value)) {
    const MarkExchange::Set set{wanted.name, *wanted.value};
    const bool fits = marks.has_room_for(set);
    if (fits) run(now, marks, set);
    reply(client, fits ? exit_code::ok : exit_code::data, fits ? "" : "the marks of all nodes would be too large");
    return true;
  }
  if (wanted.name.starts_with(service_attribute_prefix)) {
    const std::vector<wire::ChronicleEntry> entries = chronicle::parse_measurement(*wanted.value, now.epoch_ms);
    for (wire::ChronicleEntry entry : entries) {
      entry.node = self_name().value;
      entry.resource = wanted.name.substr(service_attribute_prefix.size());
      record(now, std::move(entry));
    }
    reply(client, entries.empty() ? exit_code::usage : exit_code::ok, entries.empty() ? "invalid outage" : "");
    return true;
  }
  if (wanted.name.starts_with(wire::request_attribute_prefix)) {
    const auto event = wire::parse_request_event(*wanted.value);
    const std::string resource = wanted.name.substr(wire::request_attribute_prefix.size());
    if (event) record(now, wire::entry_of(*event, self_name().value, resource));
    reply(client, event ? exit_code::ok : exit_code::usage, event ? "" : "invalid request");
    return true;
  }
  const bool warns = wanted.name.starts_with(warning_attribute_prefix);
  if (!warns && !wanted.name.starts_with(event_attribute_prefix)) return false;
  const std::string_view prefix = warns ? warning_attribute_prefix : event_attribute_prefix;
  record_news(now, warns, *wanted.value, wanted.name.substr(prefix.size()));
  reply(client, exit_code::ok, "");
  return true;
}

/// Writes a sentence about this node, or about one of its resources.
void Core::Impl::record_news(Now now, bool warns, std::string text, std::string resource) {
  record(now, {.what = warns ? wire::Happened::warned : wire::Happened::noted,
               .node = self_name().value,
               .resource = std::move(resource),
               .why = std::move(text)});
}

/// It is the leader's question, or a member's answer.
void Core::Impl::handle_hears(Now now, NodeId from, const Hears& hears) {
  if (!from_leader(from, hears.term)) return lead(now, FromMember{from, hears});
  if (members.hears(now.at, hears.node)) send(from, hears);
}

// ---------------------------------------------------------------- fencing

/// The call is not killed when the leader changes: a reboot that ends halfway would leave the machine off.
void Core::Impl::call_device(NodeId from, const CallDevice& asked_for) {
  if (!from_leader(from, asked_for.term) || is_witness(config.membership.self)) return;
  const fencer::Call& call = asked_for.call;
  cib::Pairs environment;
  for (const auto& [name, value] : call.options) environment["OCF_RESKEY_" + name] = value;
  device_calls[++last_device_call] = {asked_for.term, call.id};
  out.push_back(executor::RunAgent{last_device_call, "stonith", "", call.agent, call.action, std::move(environment),
                                   call.timeout});
}

/// Returns false if the call was the executor's.
bool Core::Impl::device_answered(const AgentDone& done) {
  const auto call = device_calls.extract(done.call);
  if (call.empty()) return false;
  const auto& [term, id] = call.mapped();
  const executor::Outcome& outcome = done.outcome;
  const std::int32_t code = outcome.status == cib::OpStatus::done ? outcome.rc : 1;
  send(term.node, DeviceAnswered{term,
                                 {id, code, outcome.status == cib::OpStatus::timed_out,
                                  code == 0 ? outcome.output : outcome.exit_reason}});
  return true;
}

/// A node that is heard, or that leads, may start resources without our knowledge: its next message may be lost.
void Core::Impl::expect(NodeId id, bool may_be_active) {
  const membership::Member* const node = config.find(id);
  if (node == nullptr || node->witness) return;
  const NodeName name{node->name};
  cib::NodeState& state = known.status.nodes[name];
  state.uname = name;
  state.id = std::to_string(id.value);
  state.expected = may_be_active ? "member" : "down";
  if (known.attributes.find(name, fenced_attribute) != nullptr) known.attributes.forget(name);
}

/// The leader has sent its document before the Welcome, and has committed nothing without this node since then. A
/// node that is leaving may count as down as soon as its resources are stopped, without hearing of it.
void Core::Impl::check_up_to_date() {
  const auto is_stopped = [](const auto& resource) { return cib::shows_inactive(resource.second); };
  if (leaving && !leader && (departs_since || std::ranges::all_of(runner.history(), is_stopped)))
    members.set_up_to_date(false);
  else if (is_welcomed && documents.is_restamped() && documents.stored_stamp() == documents.head().stamp)
    members.set_up_to_date(true);
}

/// The peer may have restarted with another cluster.conf, so what it said before no longer counts.
void Core::Impl::announce_watchdog(NodeId peer) {
  known.reset_themselves.erase(peer);
  if (config.watchdog_fences && !is_witness(config.membership.self)) send(peer, ResetsItself{});
}

/// Without a history, nothing was probed since the start or since a teardown, which leaves mounts behind.
void Core::Impl::say_farewell() {
  if (runner.history().empty() || !runner.active().empty() || released_at) return;
  if (may_have_remains && !not_known_to_be_stopped().empty()) return;  // some probes are missing
  for (const NodeId peer : members.up())
    if (peer != config.membership.self) send(peer, Farewell{});
}

void Core::Impl::end(Now now, std::string reason) {
  ended = true;
  if (leader) resign();
  if (decider()) say_what_is_stopped(members.term());
  say_farewell();
  settle(now);
  out.push_back(Ended{std::move(reason)});
}

// ---------------------------------------------------------------- the lease

void Core::Impl::join(const JoinOffer& to) {
  const auto& memory = known.attributes.memory();
  const auto own = memory.find(self_name());
  send(to.term.node,
       JoinRequest{to.term, to.number, runner.history(), own == memory.end() ? attributes::OfNode{} : own->second,
                   runner.in_flight(), leaving, known.tickets});
  if (ended) say_farewell();  // a node that has joined counts as active again
}

void Core::Impl::check_lease(Now now) {
  if (lapsed || runner.active().empty() || now.at < lease_until()) return;
  cover("lease not renewed in time");
  lapse(now, "it was not renewed in time");
}

/// Other nodes may run this node's resources by now. The guardian drops them. This node starts nothing more and forgets
/// what it knew about them.
void Core::Impl::lapse(Now now, std::string why) {
  if (lapsed) return;
  lapsed = true;
  all_dropped = runner.active().empty();
  may_have_remains = !all_dropped || (may_have_remains && runner.history().empty());
  note(Level::warning,
       fmt::format("this node's lease has expired ({}){}", why, all_dropped ? "" : ": stopping its resources"),
       message_id::lease_over);
  if (!all_dropped) record(now, {.what = wire::Happened::lease_over, .node = self_name().value, .why = why});
  take(runner.forget_everything());
  known.attributes.forget(self_name());
  end_lapse(now);
}

/// After the guardian's teardown, the agents stop what it cannot, such as a mount. The guardian must forget the
/// resources first, or it would kill these agents, too.
void Core::Impl::end_lapse(Now now) {
  if (!lapsed || !all_dropped) return;
  std::vector<executor::ActiveResource> rest = runner.active().list();
  runner.active().clear();
  std::erase_if(rest, [this](const executor::ActiveResource& each) {
    executor::Request started;
    set_definition(started, each.as);
    return each.as.agent.empty() || !needs_stop_after_teardown(each.as.agent, started.parameters);
  });
  if (!rest.empty()) stop_in_turn(now, rest);
  if (!runner.idle()) return;
  // It will soon lose the lead.
  if (members.leader() == config.membership.self && now.at >= members.lease_until()) return;
  lapsed = false;
  if (const std::vector<std::string> left = not_known_to_be_stopped(); left.empty())
    note(Level::notice, "all resources on this node are stopped; rejoining the cluster");
  else
    note(Level::warning,
         fmt::format("{} may still be active on this node; rejoining the cluster", systole::join(left, ", ")));
  if (const auto term = std::exchange(expelled_in, std::nullopt)) {
    say_what_is_stopped(*term);
    if (!may_have_remains) send(term->node, Emptied{*term});
  }
  if (offer && from_leader(offer->term.node, offer->term)) join(*offer);
}

/// Our own addresses and databases are made to be ended by the guardian.
bool Core::Impl::needs_stop_after_teardown(const std::string& agent, const cib::Pairs& parameters) const {
  return !config.has_cgroups || cib::hides_its_address(parameters) ||
         (agent != "ocf:systole:IPaddr" && !agent.starts_with("ocf:systole:mysql"));
}

void Core::Impl::stop_in_turn(Now now, const std::vector<executor::ActiveResource>& resources) {
  const auto configuration = rules.parse(documents.head().document);
  take(runner.stop_in_turn(now, resources,
                           configuration ? cib::stop_timeouts(*configuration) : std::map<ResourceId, Duration>{}));
}

/// A daemon that has started after a teardown does not know what the previous one had left.
std::vector<std::string> Core::Impl::not_known_to_be_stopped() const {
  if (is_witness(config.membership.self)) return {};
  const auto configuration = rules.parse(documents.head().document);
  if (!configuration) return {"any resource"};
  std::set<std::string> left, off;
  for (const ResourceId& resource : runner.not_stopped())
    if (!runner.active().off().contains(resource)) left.insert(resource.value);
  for (const ResourceId& resource : runner.active().off())
    off.insert(resource.value.substr(0, resource.value.find(':')));
  for (const cib::Primitive* each : cib::primitives_of(*configuration))
    if (needs_stop_after_teardown(fmt::format("{}:{}:{}", each->standard, each->provider, each->type),
                                  cib::all_values(each->instance)) &&
        !off.contains(each->id.value))
      left.insert(each->id.value);
  return {left.begin(), left.end()};
}

void Core::Impl::say_what_is_stopped(Term term) {
  const std::set<ResourceId>& off = runner.active().off();
  if (!off.empty()) send(term.node, StoppedHere{term, {off.begin(), off.end()}});
}

/// These effects go first, because others of this step may run agents. During a teardown, the guardian must not take a
/// new lease for a renewal of the old one.
void Core::Impl::update_guardian() {
  if (runner.active().take_changed()) out.insert(out.begin(), Guard{runner.active().list()});
  const Time until = members.lease_until();
  if (until > fed && !(lapsed && !all_dropped)) {
    fed = until;
    out.insert(out.begin(), RenewLease{until});
  }
}

/// Tells all nodes when no ping target answers this one: nothing else shows it until the other node fails.
void Core::Impl::check_ping_targets(Now now) {
  const bool pings = config.membership.mode == membership::Mode::ping || config.pings;
  const bool silent = pings && now.at > known.target_answered_at + silent_target_after + config.membership.deadtime;
  if (publish(now, ping_attribute, silent ? "silent" : "") && pings)
    record_news(now, silent, silent ? "no ping target answers" : "a ping target answers again");
}

/// Sets a private attribute of this node; "" deletes it. Returns whether that is a change.
bool Core::Impl::publish(Now now, const char* attribute, const std::string& value) {
  const attributes::Value* const before = known.attributes.find(self_name(), attribute);
  if (before == nullptr ? value.empty() : before->text == value) return false;
  const attributes::Change change{self_name(), attribute, value.empty() ? std::nullopt : std::optional(value),
                                  Duration{}, true};
  if (!known.attributes.apply(change)) return false;
  if (decider()) send(decider(), AttributesWanted{{change}});
  settle(now);
  return true;
}

/// Tells all nodes what this one would need to take over: its networks, and the votes of the others.
void Core::Impl::publish_network(Now now) {
  check_ping_targets(now);
  if (!decider() || lapsed || ended || is_witness(config.membership.self)) return;
  publish(now, addresses_attribute, addresses);
  const std::set<NodeId> up = members.up();
  std::vector<std::string> unheard;
  for (const membership::Member& node : config.membership.nodes)
    if (config.membership.nodes.size() > 2 && !up.contains(node.id)) unheard.push_back(node.name);
  publish(now, unheard_attribute, systole::join(unheard, " "));
}

// ---------------------------------------------------------------- leaving

void Core::Impl::shut_down(Now now) {
  if (leaving) return;
  leaving = true;
  leaderless_since = now.at;
  note(Level::notice, "shutting down: waiting for the resources to leave this node");
  record(now, {.what = wire::Happened::shuts_down, .node = self_name().value});
  if (members.leader()) send(members.leader(), Leaving{});
}

void Core::Impl::may_leave(Now now, NodeId from, const MayLeave& leave) {
  // A leader that shuts down, too, resigns at the same moment. If nothing runs here, its permission still counts: only
  // a leaving node gets it, and nothing more is started on such a node.
  const bool counts = from_leader(from, leave.term) || (runner.active().empty() && runner.idle());
  if (!counts || !leaving || ended) return;
  if (leave.keeps_resources) return release(now);
  take(runner.check_unasked(now));  // the leader may not know everything that runs here
  if (runner.checks()) return;
  if (departs_since) return;
  departs_since = now.at;
  // The leader cannot move a resource that is blocked, for example because it could not be stopped on another node.
  if (!runner.active().empty()) {
    cover("a leaving node stops what is blocked");
    stops_rest = true;
    stop_in_turn(now, runner.active().list());
  }
}

/// A leader waits for its successor, which needs its vote. Otherwise the cluster would have no leader for a deadtime.
void Core::Impl::check_departure(Now now) {
  if (!departs_since || ended || ((stops_rest || lapsed) && !runner.idle())) return;
  if (now.at < depart_at() && !led_by_another(now)) return;
  end(now, "all resources have left this node");
}

Time Core::Impl::depart_at() const {
  if (!departs_since || ended || ((stops_rest || lapsed) && !runner.idle())) return never;
  return std::max(*departs_since, successor_at) + departing_timeout;
}

/// Returns when this node stops its resources without a leader; never: it is not leaving, or has already begun. The
/// time becomes earlier when a teardown leaves nothing running.
Time Core::Impl::leave_alone_at() const {
  if (!leaving || ended || stopping_alone) return never;
  if (released_at) return *released_at + leaving_timeout;
  return leaderless_since + (runner.active().empty() ? leaving_timeout_with_nothing : leaving_timeout);
}

void Core::Impl::release(Now now) {
  if (released_at) return;
  released_at = now.at;
  note(Level::notice, "this node's resources keep running without a cluster manager");
  take(runner.end_watches());
  runner.active().clear();  // the guardian lets go of them, too
}

/// The leader leaves last, because the others must hear that they may leave.
void Core::Impl::check_release(Now now) {
  if (!released_at || ended || !runner.idle()) return;
  const bool others =
      std::ranges::any_of(members.up(), [this](NodeId id) { return id != config.membership.self && !is_witness(id); });
  if (leader && others && now.at < leave_alone_at()) return;
  end(now, "this node's resources keep running");
}

/// Without a leader that this node has joined, no other node moves the resources. After a while they are stopped here,
/// so that none is left unmanaged.
void Core::Impl::leave_alone(Now now) {
  if (released_at) return;
  if (members.leader() && (leader || is_welcomed) && !stopping_alone) {
    leaderless_since = now.at;
    return;
  }
  if (now.at >= leave_alone_at()) {
    stopping_alone = true;
    note(Level::warning, "no leader answers: stopping the resources of this node without one", message_id::no_leader);
    stop_in_turn(now, runner.active().list());
  }
  if (stopping_alone && runner.idle()) end(now, "left without a leader");
}

void Core::Impl::begin_reexec(Now now, std::uint64_t client, bool will_be_alone) {
  run(now, reexec, Reexec::Request{client, members.restart_lease(), leaving, lapsed, will_be_alone});
  if (reexec.is_pending()) record_reexec(now, self_name().value);
}

void Core::Impl::check_reexec(Now now) {
  if (!reexec.is_pending()) return;
  // A witness cannot be the successor: it would hand the lead back at once.
  const auto may_succeed = [this](NodeId id) { return id != config.membership.self && !is_witness(id); };
  using enum Reexec::Lead;
  const std::set<NodeId> up = members.up();
  Reexec::Lead who = !leader && members.leader() ? another : undecided;
  if (leader && now.at >= successor_at) who = can_be_handed_over;
  if (up.size() == 1 || (leader && std::ranges::none_of(up, may_succeed))) who = has_no_successor;
  if (!members.quorate() && !runner.active().empty()) who = undecided;  // too few could promise to wait
  const bool runs_agents = !runner.idle() || !device_calls.empty() || lapsed;
  run(now, reexec, Reexec::Check{up, who, runs_agents, !runner.active().empty()});
  if (reexec.is_pending()) settle(now);
}

/// Returns true for a node that is alone, too. A leader resigns once it can have a successor, and again if it is
/// elected again.
bool Core::Impl::led_by_another(Now now) {
  if (members.up().size() == 1) return true;
  if (leader && now.at >= successor_at) {
    resign();
    settle(now);
  }
  return !leader && members.leader();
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
  return std::min({soonest, impl_->forwarder.next_deadline(), impl_->leave_alone_at(), impl_->depart_at()});
}

const membership::Membership& Core::membership() const {
  return impl_->members;
}
const chronicle::Chronicle& Core::chronicle() const {
  return impl_->past.chronicle();
}
const attributes::Marks& Core::marks() const {
  return impl_->marks.all();
}
const cib_sync::CibSync& Core::sync() const {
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
