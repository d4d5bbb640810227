// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/leader.hpp"

#include <fmt/format.h>
#include <algorithm>
#include "cib/model/lasting.hpp"
#include "cib/model/options.hpp"
#include "common/base/coverage_marks.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"
#include "common/base/message_ids.hpp"
#include "common/base/names.hpp"
#include "common/base/overloaded.hpp"
#include "common/base/text.hpp"
#include "common/wire/under_way.hpp"
#include "crmd/controller/leader_requests.hpp"

namespace systole::controller {
namespace {

/// How long a member that is up but does not answer the offer can delay decisions.
constexpr Duration join_timeout = 5s;

/// After this many transitions in a row without news from outside, the next one waits for a second: the scheduler and
/// an agent disagree, and repeating the same actions at full speed would not help.
constexpr unsigned fruitless_limit = 20;

/// A leader asks this often about a lost primary. One that was just elected waits, as it may have just resigned, and
/// longer each time that this was in vain.
constexpr Duration question_interval = 1s, first_question_step = 5s, first_question_max = 5min;

constexpr Duration undecided_pause = 5s;
constexpr Duration progress_shown_every = 1s;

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

bool is_set(const cib::Configuration& configuration, std::string_view property) {
  return parse_bool(cib::property(configuration, property).value_or("")).value_or(false);
}

bool shutdown_keeps_resources(const cib::Configuration& configuration) {
  return is_set(configuration, "maintenance-mode") && is_set(configuration, cib::shutdown_keeps_resources);
}

}  // namespace

Leader::Leader(const Config& config, Term term, Known& known, cib_sync::CibSync& documents, const DocumentRules& rules,
               Dice& dice)
    : known_(known),
      sync_(documents),
      state_{config, rules, known, term},
      transition_(state_, dice),
      fencing_(state_, Dice(dice.next())) {}

std::vector<LeaderEffect> Leader::step(Now now, LeaderEvent event) {
  std::visit([&](auto& which) { on(now, std::move(which)); }, event);
  for (const auto& [id, peer] : state_.peers)
    if (peer.is_kept_out && peer.released == never) offer(now, id);
  if (state_.config.membership.fences) out_.add_all(sync_.set_other_down(fencing_.is_other_node_down()));
  return out_.take();
}

template <class Machine>
bool Leader::run(Now now, Machine& machine, typename Machine::Event event) {
  const Overloaded carry_out{
      [&](Reschedule& wanted) { reschedule(std::move(wanted.why)); },
      [&](TransitionRunner::Finished& finished) { why_next_ = std::move(finished.why); },
      [&](TransitionRunner::ClearFailure& failure) {
        // A resource that is no longer configured is not probed again, so its history must still show that it runs.
        if (state_.configured(failure.resource) != nullptr)
          status_.clear_failures(now, failure.node, failure.resource);
        else
          status_.clear_fail_counts(now, failure.node, failure.resource);
      },
      [&](TransitionRunner::ForgetHistory& unknown) { status_.forget(unknown.node, unknown.resource, false); },
      [&](Fencing::NodeDown& down) {
        status_.mark_down(down.node);
        absent_.rule_out_all(down.node);
        fruitless_ = 0;
        ensure_nodes_are_configured(now);  // it was refused while that node was neither here nor down
      },
      [&](ChangeQueue::StatusEdited& edit) {
        status_.take_edit(edit.before, edit.after);
        fruitless_ = 0;
        reschedule("the status was edited");
      },
      [&](ChangeQueue::Proposed&) { known_.num_updates = 0; },
      [&](DiskWatch::Expel& member) { expel(now, member.node, member.reason); },
      [&](DiskWatch::DiskChecked& disk) { status_.set_disk_state(disk.node, disk.works); },
      [&](auto& for_the_core) { out_.add(std::move(for_the_core)); },
  };
  auto effects = machine.step(now, std::move(event));
  for (auto& effect : effects) std::visit(carry_out, effect);
  return !effects.empty();
}

void Leader::run_changes(Now now, ChangeQueue::Event event) {
  run(now, changes_, std::move(event));
  run(now, changes_, ChangeQueue::CheckNext{});
}

void Leader::on(Now now, const membership::Tick& tick) {
  run(now, disks_, tick);
  check_joins(now);
  step_back_as_witness();
  ask_for_lost_primaries(now);
  run(now, fencing_, tick);
  run(now, transition_, tick);
  status_.write_due_attributes(now);
  if (recheck_ && *recheck_ <= now.at) {
    recheck_ = now.at + state_.config.recheck_interval;
    reschedule(time_has_passed);
  }
  proceed(now);
}

Time Leader::next_deadline() const {
  Time soonest = std::min({known_.attributes.next_deadline(), show_again_, fencing_.next_deadline(),
                           transition_.next_deadline(), disks_.next_deadline()});
  if (recheck_) soonest = std::min(soonest, *recheck_);
  if (settled_ && !lost_primaries_.empty()) soonest = std::min(soonest, next_question_);
  if (!why_due_.empty() && not_before_ > checked_at_) soonest = std::min(soonest, not_before_);
  for (const auto& [id, peer] : state_.peers) {
    if (peer.joined) continue;
    if (peer.released != never && !peer.empty) soonest = std::min(soonest, peer.released);
    if (peer.released == never && peer.offered != never) soonest = std::min(soonest, peer.offered + join_timeout);
  }
  if (why_due_.empty()) return soonest;
  for (const auto& [id, released] : state_.unreleased)
    if (released > checked_at_) soonest = std::min(soonest, released);
  return soonest;
}

void Leader::on(Now now, const FromTool& asked) {
  const Origin& origin = asked.origin;
  if (!ready_) {
    if (waiting_.size() < limits::queued_writes_max) return waiting_.push_back(asked);
    return out_.reply(origin, exit_code::no_quorum,
                      "the leader is not ready yet, and too many requests are already waiting; try again");
  }
  std::visit(Overloaded{
                 [&](const wire::ipc::ChangeCib& ask) {
                   cib::Change change = ask.request;
                   change.user = origin.user;  // as the daemon knows it, not as the tool claims
                   run_changes(now, ChangeQueue::Submit{origin, std::move(change)});
                 },
                 [&](const wire::ipc::Cleanup& ask) {
                   const wire::ipc::Reply answer = clean_up(now, state_, status_, ask);
                   out_.add(AnswerTo{origin, answer});
                   if (answer.exit_code != exit_code::ok) return;
                   fruitless_ = 0;
                   reschedule("failures were cleaned up");
                 },
                 [&](const wire::ipc::ReportFailure& ask) {
                   out_.add(AnswerTo{origin, report_failure(state_, out_, ask)});
                 },
                 [&](const wire::ipc::Fence& ask) {
                   run(now, fencing_, Fencing::ToolRequest{origin, ask});
                 },
                 [&](const wire::ipc::Why& ask) {
                   out_.add(AnswerTo{origin, explain(state_, last_, ask)});
                 },
                 // The node that receives the other requests answers them; they never reach a leader.
                 [&](const auto&) { out_.reply(origin, exit_code::usage, "the leader does not handle this request"); },
             },
             asked.request);
  proceed(now);
}

// ---------------------------------------------------------------- members

void Leader::on(Now now, const TermBegins& term) {
  const auto& [up, released, heard] = term;
  before_term_ = known_.status;
  heard_ = heard;
  status_.forget_removed();
  // The leader of a term in between may have started anything anywhere.
  if (std::exchange(known_.absent_in, state_.term.number) + 1 != state_.term.number) known_.absent.clear();
  // An earlier leader on this node may have expelled one of them. It needs a lease again to join.
  for (const NodeId node : up) out_.add(Grant{node, true});
  for (const membership::Member& node : state_.config.membership.nodes) {
    if (node.witness) {
      if (up.contains(node.id)) state_.peers[node.id];
      continue;
    }
    if (!up.contains(node.id)) state_.unreleased[node.id] = released.at(node.id);
    const auto before = known_.status.nodes.find(NodeName{node.name});
    const std::string expected = before == known_.status.nodes.end() ? "" : before->second.expected;
    const bool here = up.contains(node.id);
    if (here) state_.peers[node.id];
    learn(known_, NodeChanged{NodeName{node.name}, std::to_string(node.id.value), here, false, "down", expected});
    if (!here && known_.attributes.find(NodeName{node.name}, fenced_attribute) == nullptr)
      learn(known_, NodeGone{NodeName{node.name}});
  }
  run(now, fencing_, Fencing::MembersChanged{});
  out_.note(Level::notice,
            fmt::format("this node is the leader in term {}; {} of {} nodes are connected", state_.term.number,
                        up.size(), state_.config.membership.nodes.size()),
            message_id::leads);
  out_.record({.what = wire::Happened::leads, .node = state_.self_name().value});
}

void Leader::on(Now now, const cib_sync::Ready& /*document*/) {
  ready_ = true;
  configuration_committed(now);
  note_promoted(active_in(now, before_term_));
  next_question_ = now.at + std::min(first_question_step * (1 + known_.resignations), first_question_max);
  chronicle_.record_takeover(now, std::exchange(before_term_, {}), heard_);
  for (const auto& [peer, state] : state_.peers) offer(now, peer);
  ensure_nodes_are_configured(now);
  for (const FromTool& asked : std::exchange(waiting_, {})) on(now, asked);
  reschedule("a new leader took over");
  proceed(now);
}

/// A witness makes no decisions, so nodes do not join it. A node whose disk has failed must store first, even after a
/// reboot: otherwise it would start resources, and be expelled and fenced again.
void Leader::offer(Now now, NodeId peer) {
  if (!state_.is_witness(peer) && (state_.is_witness(state_.self()) || disks_.has_failed(peer))) return;
  state_.peers[peer].is_kept_out = keeps_out(peer);
  if (state_.peers[peer].is_kept_out) return;
  state_.peers[peer].offered = now.at;
  state_.peers[peer].offer = ++offers_;
  out_.send(peer, JoinOffer{state_.term, offers_});
}

void Leader::expel(Now now, NodeId id, const std::string& reason) {
  Peer& peer = state_.peers.at(id);
  const membership::Config& timing = state_.config.membership;
  // Without votes, the node renews its lease by itself until a heartbeat tells it not to.
  const Duration notice = timing.mode == membership::Mode::majority ? Duration{} : timing.keepalive;
  const Duration timeout = std::max(notice + timing.deadtime + timing.takeover_delay, restarts_end_ - now.at);
  peer.released = now.at + timeout;
  peer.empty = false;
  peer.offer = ++offers_;
  out_.add(Grant{id, false});
  out_.send(id, Expelled{state_.term, reason});
  out_.note(Level::warning,
            fmt::format("node {} {}: its lease is no longer renewed, and other nodes may run its resources in {}",
                        state_.name_of(id).value, reason, to_text(timeout)),
            message_id::expelled);
  out_.record({.what = wire::Happened::expelled, .node = state_.name_of(id).value, .why = reason});
  chronicle_.record_loss(now, id, fmt::format("{} was expelled", state_.name_of(id).value), now.at);
  absent_.remember_history(id, transition_);
  if (!std::exchange(peer.joined, false)) return;
  const NodeName name = state_.name_of(id);
  run(now, transition_, TransitionRunner::NodeLost{name});
  status_.publish(
      NodeChanged{name, std::to_string(id.value), true, false, "pending", known_.status.nodes[name].expected});
  status_.publish(NodeGone{name});
}

void Leader::check_joins(Now now) {
  for (auto& [id, peer] : state_.peers) {
    if (peer.joined) continue;
    if (peer.released == never) {
      if (ready_ && peer.offered == never) offer(now, id);
      if (peer.offered != never && now.at >= peer.offered + join_timeout) {
        cover("member does not join");
        expel(now, id, fmt::format("did not join within {}", to_text(join_timeout)));
      }
      continue;
    }
    if (now.at < peer.released) continue;
    if (!std::exchange(peer.empty, true) && !state_.is_witness(id))
      reschedule(fmt::format("node {} was expelled", state_.name_of(id).value));
    if (ready_ && (peer.offered == never || peer.offered < peer.released)) offer(now, id);
  }
}

void Leader::on(Now now, const NodesChanged& nodes) {
  std::erase_if(state_.unreleased, [&](const auto& node) { return !nodes.released.contains(node.first); });
  status_.forget_removed();
  for (const membership::Member& node : state_.config.membership.nodes) {
    if (node.witness || state_.peers.contains(node.id) || state_.unreleased.contains(node.id)) continue;
    state_.unreleased[node.id] = nodes.released.at(node.id);
    status_.publish(NodeChanged{NodeName{node.name}, std::to_string(node.id.value), false, false, "down", "down"});
  }
  if (ready_) ensure_nodes_are_configured(now);
  reschedule("the list of nodes changed");
  proceed(now);
}

void Leader::on(Now now, const membership::PeerUp& up) {
  const NodeId peer = up.peer;
  state_.peers[peer] = Peer{};
  status_.reset(peer);
  run(now, disks_, DiskWatch::Reset{peer});
  state_.unreleased.erase(peer);
  if (state_.is_witness(peer)) {
    if (ready_) offer(now, peer);
    return;
  }
  const NodeName name = state_.name_of(peer);
  const std::string expected = known_.status.nodes[name].expected;
  status_.publish(NodeChanged{name, std::to_string(peer.value), true, false, "pending", expected});
  run(now, fencing_, Fencing::MembersChanged{name});
  if (keeps_out(peer)) {
    out_.note(Level::warning, fmt::format("node {} is back, but cannot join while it is being fenced", name.value));
    if (has_decided_) out_.send(peer, Updates{state_.term, {known_.tickets}});
  }
  if (ready_) offer(now, peer);
  reschedule(fmt::format("node {} joined", name.value));
  proceed(now);
}

/// A node is released only if this leader was confirmed after the node's lease had ended.
void Leader::on(Now now, const Confirmed& term) {
  const Time sent = term.sent;
  restarts_end_ = term.restarts_end;
  const Time before = std::exchange(confirmed_, sent);
  const auto has_passed = [&](Time released) { return released > before && released <= sent; };
  if (std::ranges::any_of(state_.unreleased, [&](const auto& node) { return has_passed(node.second); }) ||
      std::ranges::any_of(state_.peers, [&](const auto& peer) { return has_passed(peer.second.released); }))
    proceed(now);
}

void Leader::on(Now now, const membership::PeerLost& lost) {
  const auto& [peer, reason, released, heard, is_back] = lost;
  const NodeName name = state_.name_of(peer);
  heard_[peer] = heard;
  status_.reset(peer);
  run(now, disks_, DiskWatch::Reset{peer});
  if (state_.is_witness(peer)) {
    state_.peers.erase(peer);
    return;
  }
  // If only its own packets are lost, it follows this node for another deadtime, and could not be elected.
  next_question_ = std::max(next_question_, now.at + state_.config.membership.deadtime);
  const cib::NodeState& before = known_.status.nodes[name];
  // "down" after an orderly shutdown, "member" after any other loss
  const std::string expected = before.expected;
  absent_.remember_history(peer, transition_);
  state_.peers.erase(peer);
  state_.unreleased[peer] = released;
  run(now, transition_, TransitionRunner::NodeLost{name});
  status_.publish(NodeChanged{name, std::to_string(peer.value), false, false, "down", expected});
  status_.publish(NodeGone{name});
  if (is_back)
    chronicle_.await_report(now, peer, heard);
  else
    chronicle_.record_loss(now, peer, fmt::format("{} was lost", name.value), heard);
  run(now, fencing_, Fencing::MembersChanged{name});
  reschedule(fmt::format("node {} is lost", name.value));
  proceed(now);
}

void Leader::join(Now now, NodeId from, const JoinRequest& request) {
  const auto known = state_.peers.find(from);
  if (request.term != state_.term || known == state_.peers.end() || request.offer != known->second.offer) return;
  const NodeName name = state_.name_of(from);
  Peer& peer = known->second;
  if (peer.joined && state_.is_witness(from)) return;
  if (peer.joined)
    run(now, transition_,
        TransitionRunner::NodeLost{name});  // it had to drop everything, so earlier orders will not be answered
  if (peer.released != never) out_.add(Grant{from, true});
  peer.joined = true;
  known_.absent.erase(name);
  peer.released = never;
  peer.joined_at = now.at;
  peer.in_flight = request.in_flight;
  peer.leaving = request.leaving;
  if (!state_.is_witness(from)) {
    status_.publish(NodeChanged{name, std::to_string(from.value), true, true, "member", "member"});
    status_.publish(NodeJoined{name, request.history, request.attributes});
    status_.forget_again(from);
    // A node that comes later was cut off, and may have missed a revocation that the others have forgotten since.
    const TicketsChanged& tickets = request.tickets;
    if (!has_decided_ && std::tie(tickets.term, tickets.number) > std::tie(known_.tickets.term, known_.tickets.number))
      status_.publish(tickets);
  }
  if (from != state_.self()) {
    const bool has_led_alone = !sync_.is_restamped();
    out_.add_all(sync_.restamp());
    out_.send(from,
              Welcome{state_.term, known_.status, known_.attributes.memory(), known_.num_updates, known_.tickets});
    out_.send(from, Updates{state_.term, {known_.progress}});
    if (has_led_alone) ensure_nodes_are_configured(now);
  }
  out_.note(Level::notice, fmt::format("{} {} joined", state_.is_witness(from) ? "witness" : "node", name.value));
  chronicle_.record_join(name);
  if (state_.is_witness(from)) return let_witness_go(now, from);
  reschedule(fmt::format("node {} joined", name.value));
  proceed(now);
}

void Leader::on(Now now, const FromMember& said) {
  const auto& [from, message] = said;
  if (!state_.peers.contains(from)) return;
  if (const auto* request = std::get_if<JoinRequest>(&message)) return join(now, from, *request);
  if (std::holds_alternative<Forgotten>(message) && status_.forgotten(from))
    run(now, transition_, TransitionRunner::HasForgotten{state_.name_of(from)});
  if (const auto* answer = std::get_if<DeviceAnswered>(&message); answer && answer->term == state_.term) {
    run(now, fencing_, answer->ended);
    return proceed(now);
  }
  // A daemon that has never joined has probed nothing, so it does not know what an earlier one has left.
  if (const auto* emptied = std::get_if<Emptied>(&message);
      emptied && emptied->term == state_.term && !state_.peers.at(from).joined && !state_.is_witness(from) &&
      (state_.peers.at(from).joined_at != Peer{}.joined_at ||
       cib::shows_inactive(known_.status.nodes[state_.name_of(from)])))
    status_.publish(NodeChanged{state_.name_of(from), std::to_string(from.value), true, false, "pending", "down"});
  if (const auto* off = std::get_if<StoppedHere>(&message);
      off && off->term == state_.term && !state_.peers.at(from).joined) {
    known_.absent[state_.name_of(from)].stopped.insert(off->resources.begin(), off->resources.end());
    reschedule(fmt::format("node {} reported what is stopped there", state_.name_of(from).value));
    return proceed(now);
  }
  if (!state_.peers.at(from).joined) return;
  if (const auto* hears = std::get_if<Hears>(&message); hears && hears->term == state_.term)
    return step_back_for(hears->node, from);
  if (const auto* result_of = std::get_if<ResultOf>(&message)) handle_result(now, from, result_of->report);
  // Attributes from members are news; the fail counts of this leader are not.
  if (const auto* wanted = std::get_if<AttributesWanted>(&message);
      wanted && status_.set_attributes(now, wanted->changes))
    fruitless_ = 0;
  if (std::holds_alternative<Leaving>(message)) {
    if (!std::exchange(state_.peers.at(from).leaving, true) && state_.is_witness(from))
      out_.record({.what = wire::Happened::shuts_down, .node = state_.name_of(from).value});
    if (state_.is_witness(from)) return let_witness_go(now, from);
    reschedule(fmt::format("node {} is shutting down", state_.name_of(from).value));
  }
  proceed(now);
}

void Leader::handle_result(Now now, NodeId from, const executor::Report& report) {
  const NodeName node = state_.name_of(from);
  const cib::OperationResult& result = report.result;
  const scheduler::Action* const action = transition_.action_of(report.request);
  const std::string_view code = cib::to_words(static_cast<OcfCode>(result.rc));
  std::erase_if(state_.peers.at(from).in_flight, [&](const auto& order) { return order.id == report.request; });
  const bool repeated = repeats_a_failure(known_.status.nodes[node], result);
  if (report.recorded) {
    const bool locks = action != nullptr && action->meta.contains(scheduler::shutdown_lock_meta) && !result.failed();
    status_.publish(HistoryAdded{node, report, locks ? now.epoch_s() : 0});
    status_.forget_again(from, result.resource);
    chronicle_.record_result(now, node, result, action);
  }
  // A node that was let go has found a resource that the history did not show.
  if (const cib::NodeState& state = known_.status.nodes[node]; state.expected == "down" && !cib::shows_inactive(state))
    status_.publish(NodeChanged{node, state.id, true, true, "member", "member"});
  if (result.failed() && report.recorded && !repeated) {
    const std::string status =
        result.status == cib::OpStatus::done ? "" : fmt::format(", {}", cib::to_words(result.status));
    out_.note(
        Level::warning,
        fmt::format("{} of {} on {} failed: rc {} ({}){}{}{}", result.operation, result.resource.value, node.value,
                    result.rc, code, status, result.exit_reason.empty() ? "" : ": ", result.exit_reason),
        message_id::operation_failed);
    // The history shows a failed probe, but it is not a failure of the resource.
    if (result.operation != "monitor" || result.interval != Duration{}) {
      chronicle_.record_failure(node, result);
      status_.count_failure(now, node, result);
    }
  }
  if (action != nullptr) {
    run(now, transition_, report);
    return;
  }
  fruitless_ = 0;
  reschedule(fmt::format("unexpected result for {} on {}: {} returned {}", result.resource.value, node.value,
                         result.operation, code));
}

void Leader::let_empty_nodes_go(Now now) {
  const auto waits = [](const auto& entry) { return entry.second.leaving && entry.second.joined; };
  if (std::ranges::none_of(state_.peers, waits)) return;
  if (shutdown_keeps_resources(*state_.configuration)) {
    // A node that stayed could start elsewhere what still runs on those that have left. So the first nodes wait for the
    // last one. A witness cannot start anything.
    for (const auto& [id, peer] : state_.peers)
      if (!state_.is_witness(id) && !(peer.joined && peer.leaving)) return;
    for (const auto& [id, peer] : state_.peers)
      if (peer.leaving) let_go(id, true);
    return;
  }
  const auto active = active_in(now, known_.status);
  for (const auto& [id, peer] : state_.peers) {
    if (!peer.leaving || !peer.joined) continue;
    const NodeName name = state_.name_of(id);
    const bool busy = std::ranges::any_of(active, [&](const scheduler::Active& a) {
      return a.node == name && a.role != scheduler::Role::stopped && a.managed;
    });
    if (!busy) let_go(id);
  }
}

void Leader::let_witness_go(Now now, NodeId id) {
  if (state_.peers.at(id).leaving && settled_) let_empty_nodes_go(now);
}

void Leader::let_go(NodeId id, bool keeps_resources) {
  // The node stops unmanaged and blocked resources itself. If that succeeds, it sends Farewell.
  if (!state_.is_witness(id) && cib::shows_inactive(known_.status.nodes[state_.name_of(id)]))
    status_.publish(NodeChanged{state_.name_of(id), std::to_string(id.value), true, true, "member", "down"});
  out_.send(id, MayLeave{state_.term, keeps_resources});
}

void Leader::step_back_as_witness() {
  if (!ready_ || !state_.is_witness(state_.self()) || changes_.awaits_commit()) return;
  const auto successor = std::ranges::find_if(state_.peers, [&](const auto& entry) {
    return !state_.is_witness(entry.first) && sync_.holds_head(entry.first);
  });
  if (successor == state_.peers.end()) return;
  cover("witness resigns in favour of a node");
  out_.note(Level::notice,
            fmt::format("this witness resigns as leader in favour of {}", state_.name_of(successor->first).value));
  out_.add(Resign{});
}

std::vector<scheduler::Active> Leader::active_in(Now now, const cib::Status& status) const {
  if (!state_.configuration) return {};
  const ClusterSnapshot snapshot = state_.snapshot(now, status);
  return scheduler::observe_active(view_of(*state_.configuration, snapshot));
}

bool Leader::note_promoted(const std::vector<scheduler::Active>& active) {
  std::set<NodeName> nodes;
  for (const scheduler::Active& each : active)
    if (each.role == scheduler::Role::promoted) nodes.insert(each.node);
  if (nodes.empty()) return false;
  known_.last_promoted = std::move(nodes);
  known_.resignations = 0;
  return true;
}

void Leader::find_lost_primaries(Now now) {
  lost_primaries_.clear();
  const auto active = active_in(now, known_.status);
  if (note_promoted(active)) return;
  const auto lasting = cib::lasting_resources(*state_.configuration);
  const auto is_dispensable = [&](const scheduler::Active& each) {
    if (each.node != state_.self_name()) return true;
    const cib::Resource* const top = cib::find_top(*state_.configuration, each.resource);
    return each.managed && top != nullptr && std::holds_alternative<cib::Clone>(*top) &&
           std::ranges::none_of(lasting, [&](const cib::Lasting& one) { return one.moves && one.id == each.resource; });
  };
  if (!std::ranges::all_of(active, is_dispensable)) return;
  for (const auto& [id, released] : state_.unreleased)  // one that was expelled would be no better as leader
    if (known_.last_promoted.contains(state_.name_of(id))) lost_primaries_.insert(id);
}

void Leader::ask_for_lost_primaries(Now now) {
  if (!settled_ || lost_primaries_.empty() || now.at < next_question_) return;
  next_question_ = now.at + question_interval;
  for (const NodeId lost : lost_primaries_)
    for (const auto& [id, peer] : state_.peers)
      if (peer.joined && id != state_.self()) out_.send(id, Hears{state_.term, lost});
}

void Leader::step_back_for(NodeId lost, NodeId heard_by) {
  if (!settled_ || changes_.awaits_commit() || !lost_primaries_.contains(lost)) return;
  out_.note(Level::warning, fmt::format("nothing can be promoted without {0}, which {1} still hears: this node resigns "
                                        "as leader in favour of {0}",
                                        state_.name_of(lost).value, state_.name_of(heard_by).value));
  ++known_.resignations;
  out_.add(Resign{.waits_for_node = true});
}

// ---------------------------------------------------------------- the configuration

void Leader::on(Now now, ChangeChecked answer) {
  run_changes(now, std::move(answer));
  proceed(now);
}

void Leader::on(Now now, const cib_sync::Committed& document) {
  run(now, changes_, document);
  // Decisions are based only on what can no longer be lost.
  if (!ready_ || sync_.head().stamp.index > document.index) return;
  configuration_committed(now);
  fruitless_ = 0;
  not_before_ = Time::min();
  reschedule("the configuration or an agent's record in it changed");
  proceed(now);
}

void Leader::configuration_committed(Now now) {
  Result<cib::Configuration> parsed = state_.rules.parse(sync_.head().document);
  if (!parsed) {
    out_.note(Level::warning,
              "the stored configuration cannot be read; keeping the last valid one: " + parsed.error().what);
    return;
  }
  if (state_.configuration && is_set(*state_.configuration, "maintenance-mode") && !is_set(*parsed, "maintenance-mode"))
    for (const auto& [name, node] : auto(known_.status.nodes))
      for (const auto& [resource, history] : node.history) status_.forget_if_stopped(name, resource);
  absent_.configure(*parsed);
  state_.configure(sync_.head().document, std::move(*parsed));
  chronicle_.configure(*state_.configuration);
  run(now, fencing_, Fencing::ConfigurationChanged{});
}

void Leader::ensure_nodes_are_configured(Now now) {
  if (!state_.configuration) return;
  for (const membership::Member& node : state_.config.membership.nodes) {
    if (node.witness) continue;
    const bool there = std::ranges::any_of(state_.configuration->nodes,
                                           [&](const cib::Node& known) { return known.uname.value == node.name; });
    if (!there)
      submit_own(now, {.kind = cib::ChangeKind::create,
                       .scope = "nodes",
                       .xml = fmt::format(R"(<node id="{}" uname="{}"/>)", node.id.value, node.name)});
  }
}

void Leader::publish_version(Now now) {
  if (state_.config.version.empty() || cib::property(*state_.configuration, "dc-version") == state_.config.version)
    return;
  const auto pair = [](std::string_view name, std::string_view value) {
    return fmt::format(R"(<nvpair id="cib-bootstrap-options-{0}" name="{0}" value="{1}"/>)", name, value);
  };
  std::string xml = fmt::format(
      R"(<crm_config><cluster_property_set id="cib-bootstrap-options">{}{}</cluster_property_set></crm_config>)",
      pair("dc-version", state_.config.version), pair("cluster-infrastructure", "systole"));
  submit_own(now, {.scope = "crm_config", .xml = std::move(xml), .allow_create = true});
}

void Leader::submit_own(Now now, cib::Change change) {
  // No entry of ours is worth a new stamp, with which an outdated document would replace the other node's.
  if (!sync_.is_restamped()) return;
  change.origin = state_.self_name().value;
  change.client = "crmd";
  change.user = "root";
  run_changes(now, ChangeQueue::Submit{Origin{}, std::move(change)});
}

// ---------------------------------------------------------------- decisions

void Leader::reschedule(std::string why) {
  settled_ = false;
  if (why_due_.empty()) why_due_ = why;
  transition_.step({}, TransitionRunner::Abort{std::move(why)});  // has no effects
}

void Leader::proceed(Now now) {
  checked_at_ = now.at;
  while (run(now, transition_, TransitionRunner::Dispatch{})) continue;
  if (!deciding_ && why_due_.empty()) why_due_ = std::exchange(why_next_, {});
  if (may_schedule(now)) run(now, fencing_, Fencing::Unfence{});
  if (may_schedule(now)) {
    Resources busy = busy_resources();
    status_.forget_what_is_gone(now, busy);
    absent_.rule_out_what_runs_here(busy);
    why_next_.clear();
    deciding_ = Deciding{std::exchange(why_due_, {}), status_for_decisions(), std::move(busy)};
    out_.add(Decide{++last_question_, state_.snapshot(now, deciding_->status)});
  }
  show_progress(now);
}

bool Leader::knows_what_runs(Now now) const {
  if (std::ranges::any_of(state_.unreleased,
                          [&](const auto& entry) { return entry.second > std::min(confirmed_, now.at); }))
    return false;
  return std::ranges::all_of(state_.peers, [&](const auto& entry) {
    const Peer& peer = entry.second;
    return state_.is_witness(entry.first) || peer.joined || std::min(confirmed_, now.at) >= peer.released;
  });
}

bool Leader::may_schedule(Now now) const {
  return ready_ && state_.configuration && !deciding_ && !why_due_.empty() && now.at >= not_before_ &&
         knows_what_runs(now) && !fencing_.delays_decisions();
}

std::vector<std::pair<NodeId, executor::InFlight>> Leader::inherited_orders() const {
  std::vector<std::pair<NodeId, executor::InFlight>> orders;
  for (const auto& [id, peer] : state_.peers)
    if (peer.joined && !state_.is_witness(id))
      for (const executor::InFlight& order : peer.in_flight) orders.emplace_back(id, order);
  return orders;
}

Resources Leader::busy_resources() const {
  Resources busy = transition_.busy();
  for (const auto& [node, order] : inherited_orders()) busy.insert(order.resource);
  if (busy.empty()) return busy;
  // The constraints of a deleted resource are gone, and any other one may be the same under another name.
  bool is_one_deleted = false;
  for (const auto& [name, node] : known_.status.nodes)
    for (const auto& [resource, history] : node.history)
      is_one_deleted = is_one_deleted || (busy.contains(resource) && state_.configured(resource) == nullptr);
  for (const auto& [id, primitive] : state_.primitives)
    if (is_one_deleted) busy.insert(primitive->id);
  return state_.relations->with_related(std::move(busy));
}

cib::Status Leader::status_for_decisions() const {
  cib::Status status = known_.status;
  for (const membership::Member& node : state_.config.membership.nodes)
    if (node.witness) status.nodes.erase(NodeName{node.name});
  for (const auto& [id, peer] : state_.peers) {
    const NodeName name = state_.name_of(id);
    const bool leaves = peer.leaving && !state_.is_witness(id);
    if (leaves) status.nodes[name].transient[scheduler::leaving_attribute] = "true";
    if (leaves || fencing_.awaits_unfencing(name)) status.nodes[name].transient["standby"] = "on";
  }
  for (auto& [node, attributes] : absent_.unstopped()) status.nodes[node].transient.merge(attributes);
  if (!state_.fencing_is_enabled()) return status;
  // To the scheduler, a node without a status was never seen (startup-fencing).
  std::erase_if(status.nodes, [](const auto& node) { return node.second.expected.empty(); });
  for (const cib::Node& node : state_.configuration->nodes)  // a removed one is in the CIB for a moment longer
    if (!state_.id_of(node.uname)) status.nodes[node.uname].uname = node.uname;
  for (auto& [name, node] : status.nodes)
    if (!node.online && node.expected == "down") cib::forget_results(node);
  return status;
}

void Leader::on(Now now, Decided answer) {
  if (!deciding_ || answer.number != last_question_) return;
  Deciding asked = std::move(*deciding_);
  deciding_.reset();
  if (!answer.transition) {
    if (why_due_.empty()) why_due_ = asked.why;
    decision_failed(now, answer.failure);
    return proceed(now);
  }
  decision_error_.clear();
  // The answer does not consider what has happened since the question.
  if (why_due_.empty() && !knows_what_runs(now)) why_due_ = asked.why;
  if (!why_due_.empty()) return proceed(now);
  last_ = std::move(*answer.transition);
  has_decided_ = true;
  recheck_ = now.at + state_.config.recheck_interval;
  if (last_.recheck_at) {  // a date in a rule may be centuries away
    const std::int64_t wait_s = std::clamp<std::int64_t>(*last_.recheck_at - now.epoch_s(), 1, 1'000'000);
    recheck_ = std::min(*recheck_, now.at + std::chrono::seconds(wait_s));
  }
  run(now, fencing_, Fencing::Scheduled{&last_});
  fencing_.leave_out_blocked(last_);
  if (!asked.busy.empty())
    leave_out(last_, [&](const scheduler::Action& action) { return asked.busy.contains(action.resource); });
  if (!why_due_.empty() || fencing_.delays_decisions()) {
    keep_decision(now, std::move(asked.status));
    if (why_due_.empty()) why_due_ = asked.why;
    return proceed(now);
  }
  if (last_.empty()) fruitless_ = 0;
  if (last_.empty() && !asked.busy.empty()) return proceed(now);  // the end of their actions causes the next decision
  if (last_.empty()) {
    // A periodic check that changes nothing is not worth a file.
    if (asked.why != time_has_passed) keep_decision(now, std::move(asked.status));
    settled_ = true;
    publish_version(now);
    let_empty_nodes_go(now);
    find_lost_primaries(now);
    ask_for_lost_primaries(now);
    return proceed(now);
  }
  if (++fruitless_ > fruitless_limit) not_before_ = now.at + 1s;
  run(now, transition_, TransitionRunner::Begin{last_, asked.why});
  keep_decision(now, std::move(asked.status));
  proceed(now);
}

void Leader::decision_failed(Now now, const std::string& why) {
  cover("no decision");
  not_before_ = now.at + undecided_pause;
  const std::string problem = fmt::format(
      "the cluster cannot decide what to run, so all resources stay as they are: {}. If this lasts and the machine is "
      "not overloaded, undo the last change of the configuration ({})",
      why, state_.configuration->last_change);
  if (std::exchange(decision_error_, problem) != problem) out_.note(Level::warning, problem);
  // The scheduler cannot say what is active, but the history can, unless a result is missing.
  if (!busy_resources().empty()) return;
  for (const auto& [id, peer] : state_.peers) {
    const auto node = known_.status.nodes.find(state_.name_of(id));
    const bool empty = node == known_.status.nodes.end() || cib::shows_inactive(node->second);
    if (peer.leaving && peer.joined && empty) let_go(id);
  }
}

void Leader::keep_decision(Now now, cib::Status status) {
  cib::Header header = state_.header();
  header.decided_at_s = now.epoch_s();
  out_.add(KeepDecision{state_.document, header, std::move(status), last_.empty() ? 0 : transition_.number(),
                        cib::property(*state_.configuration, "pe-input-series-max")});
}

void Leader::show_progress(Now now) {
  Progress progress{settled_, transition_.under_way(now.at), last_.problems};
  for (const auto& [node, order] : inherited_orders()) {
    const std::chrono::duration<double> known_for = now.at - state_.peers.at(node).joined_at;
    progress.under_way.push_back(
        wire::under_way_entry(order.operation, order.resource.value, state_.name_of(node).value, known_for.count()));
  }
  if (!decision_error_.empty()) progress.problems.insert(progress.problems.begin(), decision_error_);
  for (const auto& [node, attributes] : absent_.unstopped()) progress.to_fence.push_back(node.value);
  fencing_.add_to(progress);
  if (!ready_) progress.under_way = {"waiting until enough nodes have stored the configuration"};
  const bool same = progress.settled == known_.progress.settled && progress.problems == known_.progress.problems &&
                    progress.to_fence == known_.progress.to_fence &&
                    progress.under_way.empty() == known_.progress.under_way.empty();
  if (same && now.at < show_again_) return;
  chronicle_.record_problems(known_.progress.problems, progress.problems);
  show_again_ = progress.under_way.empty() ? never : now.at + progress_shown_every;
  status_.publish(progress);
}

}  // namespace systole::controller
