// SPDX-License-Identifier: GPL-2.0-or-later
// Each node's part in fencing: it runs fence agents for the leader, and keeps track of which nodes are known to run
// nothing (cib::NodeState::expected). A node that becomes the leader relies on that.
#include "common/base/names.hpp"
#include "crmd/controller/core_impl.hpp"

namespace systole::controller {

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
  const auto node = std::ranges::find(config.membership.nodes, id, &membership::Member::id);
  if (node == config.membership.nodes.end() || node->witness) return;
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

}  // namespace systole::controller
