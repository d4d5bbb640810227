// SPDX-License-Identifier: GPL-2.0-or-later
// The leader's members, their status, and the committed configuration.
#include "crmd/controller/leader.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/message_ids.hpp"
#include "common/base/names.hpp"
#include "common/base/probe.hpp"
#include "common/base/result.hpp"
#include "common/base/text.hpp"
#include "crmd/scheduler/scheduler.hpp"

namespace systole::controller {

namespace {

/// How long a member that is up but does not answer the offer can delay decisions.
constexpr Duration join_patience = 5s;

std::string random_uuid(Dice& dice) {
  const std::uint64_t a = dice.next(), b = dice.next();
  return fmt::format("{:08x}-{:04x}-4{:03x}-{:04x}-{:012x}", static_cast<std::uint32_t>(a >> 32), (a >> 16) & 0xffff,
                     a & 0xfff, 0x8000 | ((b >> 48) & 0x3fff), b & 0xffffffffffffULL);
}

/// Returns true for a demotion that finds the resource not running if a monitor has reported that crash since the last
/// start or promotion. One crash must count only once towards migration-threshold.
bool repeats_a_failure(const cib::NodeState& node, const cib::OperationResult& result) {
  if (result.operation != "demote" || result.rc != static_cast<int>(OcfCode::not_running)) return false;
  const auto history = node.history.find(result.resource);
  if (history == node.history.end()) return false;
  const auto& entries = history->second.entries;
  const auto last = entries.find("last_0");
  return std::ranges::any_of(entries, [&](const auto& entry) {
    const cib::OperationResult& known = entry.second;
    return known.interval != Duration{} && known.failed() &&
           (last == entries.end() || known.call_id > last->second.call_id);
  });
}

bool is_success(const scheduler::Action& action, const executor::Report& report) {
  if (action.probe) return !report.result.failed() || report.result.status == cib::OpStatus::done;
  return !report.result.failed();
}

}  // namespace

Leader::Leader(const Config& config, Term term, Known& known, replica::Replica& replica, const DocumentRules& rules,
               Dice& dice)
    : config_(config),
      term_(term),
      known_(known),
      replica_(replica),
      rules_(rules),
      next_order_(term.number << 32),
      uuid_(random_uuid(dice)),
      fencer_(config.membership.deadtime + config.membership.takeover_delay, Dice(dice.next())) {}

std::vector<LeaderEffect> Leader::step(Now now, LeaderEvent event) {
  std::visit([&](auto& which) { on(now, std::move(which)); }, event);
  if (config_.membership.fences) pass_on(replica_.set_other_down(is_other_node_down()));
  return std::exchange(out_, {});
}

const membership::Member& Leader::member(NodeId id) const {
  const auto& nodes = config_.membership.nodes;
  const auto found = std::ranges::find(nodes, id, &membership::Member::id);
  ensure(found != nodes.end());
  return *found;
}

NodeName Leader::name_of(NodeId id) const {
  return NodeName{member(id).name};
}

NodeId Leader::id_of(const NodeName& name) const {
  const auto& nodes = config_.membership.nodes;
  const auto found = std::ranges::find(nodes, name.value, &membership::Member::name);
  return found == nodes.end() ? NodeId{} : found->id;
}

void Leader::publish(Update update) {
  learn(known_, update);
  for (const auto& [peer, state] : peers_) {
    if (state.joined && peer != config_.membership.self) send(peer, Updates{term_, {update}});
  }
}

void Leader::pass_on(std::vector<replica::Effect> effects) {
  std::ranges::move(effects, std::back_inserter(out_));
}

void Leader::changed(std::string why) {
  settled_ = false;
  if (dirty_.empty()) dirty_ = why;
  if (run_) run_->abort(std::move(why));
}

void Leader::on(Now now, const TermBegins& term) {
  const auto& [up, released, heard] = term;
  before_term_ = known_.status;
  heard_ = heard;
  forget_removed();
  // The leader of a term in between may have started anything anywhere.
  if (std::exchange(known_.absent_in, term_.number) + 1 != term_.number) known_.absent.clear();
  // An earlier leader on this node may have expelled one of them. It needs a lease again to join.
  for (const NodeId node : up) out_.push_back(Grant{node, true});
  for (const membership::Member& node : config_.membership.nodes) {
    if (node.witness) {
      if (up.contains(node.id)) peers_[node.id];
      continue;
    }
    if (!up.contains(node.id)) unreleased_[node.id] = released.at(node.id);
    const auto before = known_.status.nodes.find(NodeName{node.name});
    const std::string expected = before == known_.status.nodes.end() ? "" : before->second.expected;
    const bool here = up.contains(node.id);
    if (here) peers_[node.id];
    learn(known_, NodeChanged{NodeName{node.name}, std::to_string(node.id.value), here, false, "down", expected});
    if (!here && known_.attributes.find(NodeName{node.name}, fenced_attribute) == nullptr)
      learn(known_, NodeGone{NodeName{node.name}});
  }
  tell_fencer_of_members(now);
  note(membership::Note::Level::notice,
       fmt::format("this node is the leader in term {}; {} of {} nodes are connected", term_.number, up.size(),
                   config_.membership.nodes.size()),
       message_id::leads);
  tell({.what = wire::Happened::leads, .node = name_of(config_.membership.self).value});
}

/// Resets the status of nodes that are no longer on the list, because what was last heard of them is outdated.
void Leader::forget_removed() {
  const auto before = known_.status.nodes;
  for (const auto& [name, state] : before) {
    if (std::ranges::find(config_.membership.nodes, name.value, &membership::Member::name) !=
        config_.membership.nodes.end())
      continue;
    learn(known_, NodeChanged{name, state.id, false, false, "down", "down"});
    learn(known_, NodeGone{name});
  }
}

void Leader::on(Now now, const replica::Ready& /*document*/) {
  ready_ = true;
  configuration_committed();
  tell_first_services(now);
  // A witness that does not store is not expelled, so it would get no offer later.
  for (const auto& [peer, state] : peers_)
    if (!state.store_timed_out || runs_nothing(peer)) offer(now, peer);
  ensure_nodes_are_configured(now);
  for (auto& [origin, wanted] : std::exchange(waiting_, {})) request(now, origin, wanted);
  changed("a new leader took over");
  proceed(now);
}

/// A witness makes no decisions, so nodes do not join it.
void Leader::offer(Now now, NodeId peer) {
  if (runs_nothing(config_.membership.self) && !runs_nothing(peer)) return;
  peers_[peer].offered = now.at;
  peers_[peer].offer = ++offers_;
  send(peer, JoinOffer{term_, offers_});
}

/// Stops renewing the member's lease and informs it. Its own guardian stops its resources, and other nodes may run them
/// when the lease has expired. Its answers to earlier offers are void.
void Leader::expel(Now now, NodeId id, const std::string& reason) {
  Peer& peer = peers_.at(id);
  const membership::Config& timing = config_.membership;
  const Duration patience = timing.deadtime + timing.takeover_delay;
  peer.released = now.at + patience;
  peer.empty = false;
  peer.offer = ++offers_;
  out_.push_back(Grant{id, false});
  send(id, Expelled{term_, reason});
  note(membership::Note::Level::warning,
       fmt::format("node {} {}: its lease is no longer renewed, and other nodes may run its resources in {}",
                   name_of(id).value, reason, to_text(patience)),
       message_id::expelled);
  tell({.what = wire::Happened::expelled, .node = name_of(id).value, .why = reason});
  tell_lost_services(now, id, fmt::format("{} was expelled", name_of(id).value), now.at);
  remember_history(id);
  if (!std::exchange(peer.joined, false)) return;
  const NodeName name = name_of(id);
  forget_orders(name);
  publish(NodeChanged{name, std::to_string(id.value), true, false, "pending", known_.status.nodes[name].expected});
  publish(NodeGone{name});
}

void Leader::look_at_joins(Now now) {
  for (auto& [id, peer] : peers_) {
    if (peer.joined) continue;
    if (peer.released == never) {
      if (peer.offered != never && now.at >= peer.offered + join_patience) {
        probe("member does not join");
        expel(now, id, fmt::format("did not join within {}", to_text(join_patience)));
      }
      continue;
    }
    if (now.at < peer.released) continue;
    if (!std::exchange(peer.empty, true) && !runs_nothing(id))
      changed(fmt::format("node {} was expelled", name_of(id).value));
    if (ready_ && !peer.store_timed_out && (peer.offered == never || peer.offered < peer.released)) offer(now, id);
  }
}

std::vector<std::string> Leader::problems() const {
  std::vector<std::string> all = last_.problems;
  if (!undecided_.empty()) all.insert(all.begin(), undecided_);
  return all;
}

void Leader::forget_orders(const NodeName& name) {
  std::erase_if(orders_, [&](const auto& order) { return run_ && run_->action(order.second).node == name; });
  if (run_) run_->node_lost(name);
}

void Leader::on(Now now, const NodesChanged& nodes) {
  std::erase_if(unreleased_, [&](const auto& node) { return !nodes.released.contains(node.first); });
  for (const membership::Member& node : config_.membership.nodes) {
    if (node.witness || peers_.contains(node.id) || unreleased_.contains(node.id)) continue;
    unreleased_[node.id] = nodes.released.at(node.id);
    publish(NodeChanged{NodeName{node.name}, std::to_string(node.id.value), false, false, "down", "down"});
  }
  if (ready_) ensure_nodes_are_configured(now);
  changed("the list of nodes changed");
  proceed(now);
}

void Leader::on(Now now, const membership::PeerUp& up) {
  const NodeId peer = up.peer;
  peers_[peer] = Peer{};
  unreleased_.erase(peer);
  if (runs_nothing(peer)) {
    if (ready_) offer(now, peer);
    return;
  }
  const NodeName name = name_of(peer);
  const std::string expected = known_.status.nodes[name].expected;
  publish(NodeChanged{name, std::to_string(peer.value), true, false, "pending", expected});
  to_fence_.erase(name.value);
  tell_fencer_of_members(now);
  if (ready_) offer(now, peer);
  changed(fmt::format("node {} joined", name.value));
  proceed(now);
}

/// A node is released only if this leader was confirmed after the node's lease had ended.
void Leader::on(Now now, const Confirmed& term) {
  const Time sent = term.sent;
  const Time before = std::exchange(confirmed_, sent);
  if (std::ranges::any_of(unreleased_, [&](const auto& node) { return node.second > before && node.second <= sent; }))
    proceed(now);
}

void Leader::on(Now now, const membership::PeerLost& lost) {
  const auto& [peer, reason, released, heard] = lost;
  const NodeName name = name_of(peer);
  heard_[peer] = heard;
  if (runs_nothing(peer)) {
    peers_.erase(peer);
    return;
  }
  const cib::NodeState& before = known_.status.nodes[name];
  // "down" after an orderly shutdown, "member" after any other loss
  const std::string expected = before.expected;
  remember_history(peer);
  peers_.erase(peer);
  unreleased_[peer] = released;
  forget_orders(name);
  publish(NodeChanged{name, std::to_string(peer.value), false, false, "down", expected});
  publish(NodeGone{name});
  tell_lost_services(now, peer, fmt::format("{} was lost", name.value), heard);
  tell_fencer_of_members(now);
  to_unfence_.erase(name.value);
  changed(fmt::format("node {} is lost", name.value));
  proceed(now);
}

void Leader::join(Now now, NodeId from, const JoinRequest& request) {
  const auto known = peers_.find(from);
  if (request.term != term_ || known == peers_.end() || request.offer != known->second.offer) return;
  const NodeName name = name_of(from);
  Peer& peer = known->second;
  if (peer.joined && runs_nothing(from)) return;
  if (peer.joined) forget_orders(name);  // it had to drop everything, so earlier orders will not be answered
  if (peer.released != never) out_.push_back(Grant{from, true});
  peer.joined = true;
  known_.absent.erase(name);
  peer.released = never;
  peer.in_flight = {request.in_flight.begin(), request.in_flight.end()};
  peer.leaving = request.leaving;
  if (!runs_nothing(from)) {
    publish(NodeChanged{name, std::to_string(from.value), true, true, "member", "member"});
    publish(NodeJoined{name, request.history, request.attributes});
    forget_again(from, [](const ResourceId&) { return true; });
  }
  if (from != config_.membership.self) {
    pass_on(replica_.restamp());
    send(from, Welcome{term_, known_.status, known_.attributes.memory(), known_.num_updates});
    send(from, Updates{term_, {known_.progress}});
  }
  note(membership::Note::Level::notice,
       fmt::format("{} {} joined", runs_nothing(from) ? "witness" : "node", name.value));
  if (from != config_.membership.self) tell({.what = wire::Happened::joined, .node = name.value});
  tell_services(services_.observe(known_.status), fmt::format("it was not active on {} any more", name.value));
  if (runs_nothing(from)) return let_witness_go(now, from);
  changed(fmt::format("node {} joined", name.value));
  proceed(now);
}

/// A witness causes no decision, or it could abort every transition. One that leaves waits for a decision that is due.
void Leader::let_witness_go(Now now, NodeId id) {
  if (peers_.at(id).leaving && settled_) let_empty_nodes_go(now);
}

void Leader::on(Now now, const FromMember& said) {
  const auto& [from, message] = said;
  if (!peers_.contains(from)) return;
  if (const auto* request = std::get_if<JoinRequest>(&message)) return join(now, from, *request);
  std::deque<Forget>& forgets = peers_.at(from).forgets;
  if (std::holds_alternative<Forgotten>(message) && !forgets.empty()) forgets.pop_front();
  if (const auto* answer = std::get_if<DeviceAnswered>(&message); answer && answer->term == term_) {
    tell_fencer(now, answer->ended);
    return proceed(now);
  }
  if (const auto* emptied = std::get_if<Emptied>(&message);
      emptied && emptied->term == term_ && !peers_.at(from).joined && !runs_nothing(from))
    publish(NodeChanged{name_of(from), std::to_string(from.value), true, false, "pending", "down"});
  if (const auto* off = std::get_if<StoppedHere>(&message); off && off->term == term_ && !peers_.at(from).joined) {
    known_.absent[name_of(from)].stopped.insert(off->resources.begin(), off->resources.end());
    changed(fmt::format("node {} reported what is stopped there", name_of(from).value));
    return proceed(now);
  }
  if (!peers_.at(from).joined) return;
  if (const auto* result_of = std::get_if<ResultOf>(&message)) result(now, from, result_of->report);
  // Attributes from members are news; the fail counts of this leader are not.
  if (const auto* wanted = std::get_if<AttributesWanted>(&message); wanted && set_attributes(now, wanted->changes))
    fruitless_ = 0;
  if (std::holds_alternative<Leaving>(message)) {
    peers_.at(from).leaving = true;
    if (runs_nothing(from)) return let_witness_go(now, from);
    changed(fmt::format("node {} is shutting down", name_of(from).value));
  }
  proceed(now);
}

void Leader::forget(const NodeName& node, const ResourceId& resource, bool failures_only) {
  publish(HistoryForgotten{node, resource, failures_only});
  const auto peer = peers_.find(id_of(node));
  if (peer == peers_.end()) return;
  peer->second.forgets.push_back({term_, resource, failures_only});
  send(peer->first, peer->second.forgets.back());
}

/// Removes what a member reported before it had received the Forget.
void Leader::forget_again(NodeId id, const std::function<bool(const ResourceId&)>& which) {
  for (const Forget& each : peers_.at(id).forgets)
    if (which(each.resource)) publish(HistoryForgotten{name_of(id), each.resource, each.failures_only});
}

void Leader::result(Now now, NodeId from, const executor::Report& report) {
  const NodeName node = name_of(from);
  peers_.at(from).in_flight.erase(report.request);
  const bool failed = report.result.failed(), repeated = repeats_a_failure(known_.status.nodes[node], report.result);
  if (report.recorded) {
    publish(HistoryAdded{node, report});
    forget_again(from, [&](const ResourceId& resource) { return resource == report.result.resource; });
    tell_result(now, node, report);
  }
  if (failed && report.recorded && !repeated) count_failure(now, node, report);
  const auto order = orders_.find(report.request);
  if (order != orders_.end() && run_) {
    const scheduler::Action& action = run_->action(order->second);
    const bool success = is_success(action, report);
    if (!success) {
      changed(fmt::format(
          "{} of {} on {} failed: {}", report.result.operation, report.result.resource.value, node.value,
          report.result.exit_reason.empty() ? std::string(cib::to_words(static_cast<OcfCode>(report.result.rc)))
                                            : report.result.exit_reason));
    } else if (action.probe && report.result.rc != action.expected_rc) {
      changed(fmt::format("{} was found active on {}", report.result.resource.value, node.value));
    }
    run_->ended(order->second, success);
    orders_.erase(order);
    return;
  }
  fruitless_ = 0;
  changed(fmt::format("unexpected result for {} on {}: {} returned {}", report.result.resource.value, node.value,
                      report.result.operation, cib::to_words(static_cast<OcfCode>(report.result.rc))));
}

void Leader::count_failure(Now now, const NodeName& node, const executor::Report& report) {
  const cib::OperationResult& result = report.result;
  const std::string status =
      result.status == cib::OpStatus::done ? "" : fmt::format(", {}", cib::to_words(result.status));
  note(membership::Note::Level::warning,
       fmt::format("{} of {} on {} failed: rc {} ({}){}{}{}", result.operation, result.resource.value, node.value,
                   result.rc, cib::to_words(static_cast<OcfCode>(result.rc)), status,
                   result.exit_reason.empty() ? "" : ": ", result.exit_reason),
       message_id::operation_failed);
  const bool one_shot_monitor = result.operation == "monitor" && result.interval == Duration{};
  if (one_shot_monitor) return;  // the history shows a failed probe, but it is not a failure of the resource
  tell_failure(node, result);
  bool fatal = result.operation == "stop";
  if (result.operation == "start") {
    const auto setting = configuration_ ? cib::property(*configuration_, "start-failure-is-fatal") : std::nullopt;
    fatal = !setting || parse_bool(*setting).value_or(true);
  }
  const std::string count = cib::fail_count_name(result.resource, result.operation, result.interval);
  const std::string when = cib::last_failure_name(result.resource, result.operation, result.interval);
  set_attributes(now, {{node, count, fatal ? "INFINITY" : "value++", Duration{}, false},
                       {node, when, std::to_string(now.epoch_s()), Duration{}, false}});
}

void Leader::configuration_committed() {
  Result<cib::Configuration> parsed = rules_.parse(replica_.head().document);
  if (!parsed) {
    note(membership::Note::Level::warning,
         "the stored configuration cannot be read; keeping the last valid one: " + parsed.error().what);
    return;
  }
  rule_out_what_is_new(*parsed);
  configuration_ = std::move(*parsed);
  lasting_ = cib::lasting_resources(*configuration_);
  primitives_.clear();
  for (const cib::Primitive* primitive : cib::primitives_of(*configuration_))
    primitives_[primitive->id.value] = primitive;
  document_ = replica_.head().document;
  services_.configure(*configuration_);
  check_devices();
}

void Leader::on(Now now, const replica::Committed& document) {
  const std::uint64_t index = document.index;
  for (auto it = writes_.begin(); it != writes_.end() && it->first <= index; it = writes_.erase(it)) {
    reply(it->second.origin, 0, it->second.output);
  }
  // Decisions are based only on what can no longer be lost.
  if (!ready_ || replica_.head().stamp.index > index) return;
  configuration_committed();
  fruitless_ = 0;
  not_before_ = Time::min();
  changed("the configuration or an agent's record in it changed");
  proceed(now);
}

void Leader::on(Now /*now*/, const replica::Dropped& document) {
  for (auto it = writes_.upper_bound(document.after_index); it != writes_.end(); it = writes_.erase(it)) {
    probe("change in doubt: leadership lost");
    reply(it->second.origin, 124,
          "this node lost the lead before enough nodes had stored the change, which may or may not take effect; check "
          "the configuration");
  }
}

/// Gives up the lead of a witness as soon as a node that can run resources has the newest configuration on its disk.
/// Changes that are being stored are answered first.
void Leader::step_back_as_witness() {
  if (!ready_ || !runs_nothing(config_.membership.self) || !writes_.empty()) return;
  const auto successor = std::ranges::find_if(
      peers_, [&](const auto& entry) { return !runs_nothing(entry.first) && replica_.holds_head(entry.first); });
  if (successor == peers_.end()) return;
  probe("witness resigns in favour of a node");
  note(membership::Note::Level::notice,
       fmt::format("this witness resigns as leader in favour of {}", name_of(successor->first).value));
  out_.push_back(Resign{});
}

void Leader::on(Now now, const membership::Tick& /*tick*/) {
  look_at_stores(now);
  look_at_joins(now);
  step_back_as_witness();
  look_at_fencing(now);
  if (run_) {
    for (const int late : run_->overdue(now.at)) {
      const scheduler::Action& action = run_->action(late);
      note(membership::Note::Level::warning, fmt::format("{} {} on {} did not return a result in time",
                                                         action.operation, action.resource.value, action.node.value));
      std::erase_if(orders_, [&](const auto& order) { return order.second == late; });
      run_->ended(late, false);
      changed("an operation did not return a result in time");
    }
  }
  for (const auto& [node, name] : known_.attributes.due(now)) {
    publish(AttributeWritten{node, name});
    changed(fmt::format("attribute '{}' changed on {}", name, node.value));
  }
  if (recheck_ && *recheck_ <= now.at) {
    recheck_ = now.at + config_.recheck_interval;
    changed(std::string(time_has_passed));
  }
  proceed(now);
}

Time Leader::next_deadline() const {
  Time soonest = std::min({known_.attributes.next_deadline(), show_again_, fencer_.next_deadline()});
  for (const auto* const nodes : {&to_fence_, &to_unfence_})
    for (const auto& [node, attempts] : *nodes) soonest = std::min(soonest, attempts.retry_at);
  if (run_) soonest = std::min(soonest, run_->next_deadline());
  if (recheck_) soonest = std::min(soonest, *recheck_);
  if (!dirty_.empty() && !run_ && not_before_ > looked_at_) soonest = std::min(soonest, not_before_);
  for (const auto& [id, peer] : peers_) {
    if (peer.behind_since != never && !peer.store_timed_out)
      soonest = std::min(soonest, peer.behind_since + store_timeout);
    soonest = std::min(soonest, disk_deadline(id, peer));
    if (peer.joined) continue;
    if (peer.released != never && !peer.empty) soonest = std::min(soonest, peer.released);
    if (peer.released == never && peer.offered != never) soonest = std::min(soonest, peer.offered + join_patience);
  }
  if (dirty_.empty() || run_) return soonest;
  for (const auto& [id, released] : unreleased_)
    if (released > looked_at_) soonest = std::min(soonest, released);
  return soonest;
}

void Leader::ensure_nodes_are_configured(Now now) {
  if (!configuration_) return;
  for (const membership::Member& node : config_.membership.nodes) {
    if (node.witness) continue;
    const bool there = std::ranges::any_of(configuration_->nodes,
                                           [&](const cib::Node& known) { return known.uname.value == node.name; });
    if (there) continue;
    cib::Request add;
    add.change = cib::Change::create;
    add.scope = "nodes";
    add.xml = fmt::format("<node id=\"{}\" uname=\"{}\"/>", node.id.value, node.name);
    add.origin = name_of(config_.membership.self).value;
    add.client = "crmd";
    add.user = "root";
    change(now, Origin{}, add);
  }
}

/// Called only when nothing else is left to do, because a changed configuration interrupts the current transition.
void Leader::tell_version(Now now) {
  if (config_.version.empty() || !replica_.is_restamped() ||
      cib::property(*configuration_, "dc-version") == config_.version)
    return;
  const auto pair = [](std::string_view name, std::string_view value) {
    return fmt::format(R"(<nvpair id="cib-bootstrap-options-{0}" name="{0}" value="{1}"/>)", name, value);
  };
  cib::Request tell;
  tell.change = cib::Change::modify;
  tell.scope = "crm_config";
  tell.allow_create = true;
  tell.xml = fmt::format(
      R"(<crm_config><cluster_property_set id="cib-bootstrap-options">{}{}</cluster_property_set></crm_config>)",
      pair("dc-version", config_.version), pair("cluster-infrastructure", "systole"));
  tell.origin = name_of(config_.membership.self).value;
  tell.client = "crmd";
  tell.user = "root";
  change(now, Origin{}, tell);
}

}  // namespace systole::controller
