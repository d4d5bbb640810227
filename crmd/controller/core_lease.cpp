// SPDX-License-Identifier: GPL-2.0-or-later
// What a node does when its lease expires, how it leaves the cluster, and how it does a re-exec.
#include <fmt/format.h>

#include "common/base/exit_codes.hpp"
#include "common/base/message_ids.hpp"
#include "common/base/probe.hpp"
#include "common/base/text.hpp"
#include "crmd/controller/core_impl.hpp"

namespace systole::controller {
namespace {

/// How long a node that shuts down waits for a leader before it stops its resources itself, and how long if it has
/// none.
constexpr Duration leaving_patience = 10s, leaving_patience_with_nothing = 1s;
/// How long a leader that shuts down waits for its successor.
constexpr Duration departing_patience = 2s;
/// A router may ignore some pings.
constexpr Duration silent_target_after = 5s;
/// How long a re-exec waits for another leader, and for a moment in which no agent runs.
constexpr Duration successor_patience = 10s, pause_patience = 60s;
/// The shortest lease that lasts until the new process has its own: if the other members wait for this node, and if
/// they do not.
constexpr Duration reexec_lease_min = 100ms, unagreed_lease_min = 300ms;

std::map<ResourceId, Duration> stop_timeouts(const cib::Configuration& configuration) {
  std::map<ResourceId, Duration> timeouts;
  for (const cib::Primitive* primitive : cib::primitives_of(configuration)) {
    auto text = cib::value_of(configuration.operation_defaults, "timeout");
    for (const cib::Operation& operation : primitive->operations) {
      if (operation.name != "stop") continue;
      if (auto in_meta = cib::value_of(operation.meta, "timeout")) text = std::move(in_meta);
      if (operation.attributes.contains("timeout")) text = operation.attributes.at("timeout");
    }
    if (const auto timeout = parse_duration(text.value_or("")); timeout && *timeout > Duration{})
      timeouts[primitive->id] = *timeout;
  }
  return timeouts;
}

}  // namespace

// ---------------------------------------------------------------- the lease

void Core::Impl::join(const JoinOffer& to) {
  const auto& memory = known.attributes.memory();
  const auto own = memory.find(self_name());
  send(to.term.node,
       JoinRequest{to.term, to.number, runner.history(), own == memory.end() ? attributes::OfNode{} : own->second,
                   runner.in_flight(), leaving});
  if (ended) say_farewell();  // a node that has joined counts as active again
}

void Core::Impl::check_lease(Now now) {
  if (lapsed || runner.active().empty() || now.at < lease_until()) return;
  probe("lease not renewed in time");
  lapse(now, "it was not renewed in time");
}

/// Other nodes may run this node's resources by now. The guardian drops them. This node starts nothing more and forgets
/// what it knew about them.
void Core::Impl::lapse(Now now, std::string why) {
  if (lapsed) return;
  lapsed = true;
  all_dropped = runner.active().empty();
  may_have_remains = !all_dropped || (may_have_remains && runner.history().empty());
  note(membership::Note::Level::warning,
       fmt::format("this node's lease has expired ({}){}", why, all_dropped ? "" : ": stopping its resources"),
       message_id::lease_over);
  if (!all_dropped) tell(now, {.what = wire::Happened::lease_over, .node = self_name().value, .why = why});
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
  std::erase_if(
      rest, [this](const auto& each) { return each.as.agent.empty() || !needs_stop_after_teardown(each.as.agent); });
  if (!rest.empty()) stop_in_turn(now, rest);
  if (!runner.idle()) return;
  // It will soon lose the lead.
  if (members.leader() == config.membership.self && now.at >= members.lease_until()) return;
  lapsed = false;
  if (const std::vector<std::string> left = not_known_to_be_stopped(); left.empty())
    note(membership::Note::Level::notice, "all resources on this node are stopped; rejoining the cluster");
  else
    note(membership::Note::Level::warning,
         fmt::format("{} may still be active on this node; rejoining the cluster", systole::join(left, ", ")));
  if (const auto term = std::exchange(expelled_in, std::nullopt)) {
    say_what_is_stopped(*term);
    if (!may_have_remains) send(term->node, Emptied{*term});
  }
  if (offer && from_leader(offer->term.node, offer->term)) join(*offer);
}

/// Our own addresses and databases are made to be ended by the guardian.
bool Core::Impl::needs_stop_after_teardown(const std::string& agent) const {
  return !config.has_cgroups || (agent != "ocf:systole:IPaddr" && !agent.starts_with("ocf:systole:mysql"));
}

void Core::Impl::stop_in_turn(Now now, const std::vector<executor::ActiveResource>& resources) {
  const auto configuration = rules.parse(documents.head().document);
  take(runner.stop_in_turn(now, resources,
                           configuration ? stop_timeouts(*configuration) : std::map<ResourceId, Duration>{}));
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
    if (needs_stop_after_teardown(fmt::format("{}:{}:{}", each->standard, each->provider, each->type)) &&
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
void Core::Impl::tell_guardian() {
  if (runner.active().take_changed()) out.insert(out.begin(), Guard{runner.active().list()});
  const Time until = members.lease_until();
  if (until > fed && !(lapsed && !all_dropped)) {
    fed = until;
    out.insert(out.begin(), RenewLease{until});
  }
}

/// Tells all nodes when no ping target answers this one: nothing else shows it until the other node fails.
void Core::Impl::look_at_ping_targets(Now now) {
  if (config.membership.mode != membership::Mode::ping && !config.pings) return;
  const bool silent = now.at > known.target_answered_at + silent_target_after + config.membership.deadtime;
  if (silent == (known.attributes.find(self_name(), ping_attribute) != nullptr)) return;
  const attributes::Change change{self_name(), ping_attribute,
                                  silent ? std::optional<std::string>("silent") : std::nullopt, Duration{}, true};
  static_cast<void>(known.attributes.apply(change));
  if (decider()) send(decider(), AttributesWanted{{change}});
  tell_news(now, silent, silent ? "no ping target answers" : "a ping target answers again");
  settle(now);
}

// ---------------------------------------------------------------- leaving

void Core::Impl::shut_down(Now now) {
  if (leaving) return;
  leaving = true;
  leaderless_since = now.at;
  note(membership::Note::Level::notice, "shutting down: waiting for the resources to leave this node");
  tell(now, {.what = wire::Happened::shuts_down, .node = self_name().value});
  if (members.leader()) send(members.leader(), Leaving{});
}

void Core::Impl::may_leave(Now now, NodeId from, const MayLeave& leave) {
  // A leader that shuts down, too, resigns at the same moment. If nothing runs here, its permission still counts: only
  // a leaving node gets it, and nothing more is started on such a node.
  const bool counts = from_leader(from, leave.term) || (runner.active().empty() && runner.idle());
  if (!counts || !leaving || ended) return;
  if (leave.keeps_resources) return release(now);
  take(runner.look_at_unasked(now));  // the leader may not know everything that runs here
  if (runner.looks()) return;
  if (departs_since) return;
  departs_since = now.at;
  // The leader cannot move a resource that is blocked, for example because it could not be stopped on another node.
  if (!runner.active().empty()) {
    probe("a leaving node stops what is blocked");
    stops_rest = true;
    stop_in_turn(now, runner.active().list());
  }
}

/// A leader waits for its successor, which needs its vote. Otherwise the cluster would have no leader for a deadtime.
void Core::Impl::look_at_departure(Now now) {
  if (!departs_since || ended || ((stops_rest || lapsed) && !runner.idle())) return;
  if (leader && members.up().size() > 1 && now.at < successor_at) return;
  if (now.at < depart_at() && !led_by_another(now)) return;
  end(now, "all resources have left this node");
}

Time Core::Impl::depart_at() const {
  if (!departs_since || ended || ((stops_rest || lapsed) && !runner.idle())) return never;
  return std::max(*departs_since, successor_at) + departing_patience;
}

/// Returns when this node stops its resources without a leader; never: it is not leaving, or has already begun. The
/// time becomes earlier when a teardown leaves nothing running.
Time Core::Impl::leave_alone_at() const {
  if (!leaving || ended || stopping_alone) return never;
  if (released_at) return *released_at + leaving_patience;
  return leaderless_since + (runner.active().empty() ? leaving_patience_with_nothing : leaving_patience);
}

void Core::Impl::release(Now now) {
  if (released_at) return;
  released_at = now.at;
  note(membership::Note::Level::notice, "this node's resources keep running without a cluster manager");
  take(runner.end_watches());
  runner.active().clear();  // the guardian lets go of them, too
}

/// The leader leaves last, because the others must hear that they may leave.
void Core::Impl::look_at_release(Now now) {
  if (!released_at || ended || !runner.idle()) return;
  const bool others =
      std::ranges::any_of(members.up(), [this](NodeId id) { return id != config.membership.self && !is_witness(id); });
  if (leader && others && now.at < leave_alone_at()) return;
  end(now, "this node's resources keep running");
}

/// Without a leader, no other node moves the resources. After a while they are stopped here, so that none is left
/// unmanaged.
void Core::Impl::leave_alone(Now now) {
  if (released_at) return;
  if (members.leader() && !stopping_alone) {
    leaderless_since = now.at;
    return;
  }
  if (now.at >= leave_alone_at()) {
    stopping_alone = true;
    note(membership::Note::Level::warning, "no leader answers: stopping the resources of this node without one",
         message_id::no_leader);
    stop_in_turn(now, runner.active().list());
  }
  if (stopping_alone && runner.idle()) end(now, "left without a leader");
}

// ---------------------------------------------------------------- re-exec

void Core::Impl::begin_reexec(Now now, std::uint64_t client) {
  if (reexec || leaving)
    return reply(client, exit_code::exists,
                 leaving ? "crmd is leaving the cluster" : "a re-exec is already in progress");
  if (members.restart_lease() < reexec_lease_min)
    return reply(client, exit_code::unavailable,
                 fmt::format("the other nodes can extend this node's lease to {} at most, which is too short for a "
                             "re-exec. Put the node in standby, restart crmd, and end the standby",
                             to_text(members.restart_lease())));
  if (lapsed)
    return reply(client, exit_code::unavailable,
                 "this node has lost its lease and is stopping its resources; try again");
  reexec = Reexec{};
  reexec->client = client;
  reexec->begun = now.at;
  note(membership::Note::Level::notice, "re-exec requested: crmd will be replaced by the installed version");
}

/// First another node takes the lead, so that the cluster has a leader. Then no agent may run, because its result would
/// be lost; that moment comes soon, unless an agent hangs. Then the other members wait for this node.
void Core::Impl::look_at_reexec(Now now) {
  if (!reexec) return;
  const Duration waited = now.at - reexec->begun;
  const auto waits_for = [&](const char* what, Duration patience) {
    if (waited <= patience) return;
    reply(reexec->client, exit_code::timeout,
          fmt::format("re-exec aborted after {}: {}; crmd keeps running", to_text(waited), what));
    reexec.reset();
  };
  if (config.membership.fences && members.up().size() == 1)
    return waits_for("in mode fencing, a new process would manage nothing until the other node is back",
                     successor_patience);
  if (!led_by_another(now)) return waits_for("no other node has become the leader", successor_patience);
  if (!runner.idle() || !device_calls.empty()) return waits_for("agents were running all the time", pause_patience);
  if (!all_agreed(now)) return waits_for("not all members have agreed to wait for this node", pause_patience);
  take(runner.end_watches());
  out.push_back(ReplaceProcess{reexec->client});
  reexec.reset();
}

/// Returns true for a node that is alone, too. A leader resigns, and again if it is elected again.
bool Core::Impl::led_by_another(Now now) {
  if (members.up().size() == 1) return true;
  if (leader) {
    resign();
    settle(now);
  }
  return !leader && members.leader();
}

/// This node's resources need a lease until the new process has its own. Members that do not answer may run a version
/// that cannot promise it; a long lease suffices without them.
bool Core::Impl::all_agreed(Now now) {
  const bool without_them =
      config.membership.lease >= unagreed_lease_min && now.at - reexec->begun >= successor_patience;
  if (runner.active().empty() || without_them) return true;
  if (reexec->asked && now.at >= *reexec->asked + config.membership.deadtime / 2) reexec->asked.reset();
  if (!reexec->asked) {
    reexec->asked = now.at;
    reexec->missing = members.up();
    reexec->missing.erase(config.membership.self);
    ++reexec->number;
    for (const NodeId peer : reexec->missing) send(peer, Restarting{reexec->number});
    settle(now);
  }
  if (!reexec->asked || !reexec->missing.empty()) return false;
  members.agreed_restart(*reexec->asked);
  return true;
}

void Core::Impl::agreed(NodeId peer, const RestartAgreed& promise) {
  if (reexec && reexec->asked && promise.number == reexec->number && promise.term == members.term())
    reexec->missing.erase(peer);
}

}  // namespace systole::controller
