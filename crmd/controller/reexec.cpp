// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/reexec.hpp"

#include <fmt/format.h>
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"

namespace systole::controller {
namespace {

/// How long a re-exec waits for another leader, and for a moment in which no agent runs.
constexpr Duration successor_timeout = 10s, pause_timeout = 60s;
/// The shortest lease that lasts until the new process has its own: if the other members wait for this node, and if
/// they do not.
constexpr Duration reexec_lease_min = 100ms, unagreed_lease_min = 300ms;

}  // namespace

void Reexec::on(Now now, Request request) {
  const auto refuse = [&](int code, std::string why) { out_.add(Reply{request.client, {code, std::move(why)}}); };
  if (client_ || request.is_leaving)
    return refuse(exit_code::exists,
                  request.is_leaving ? "crmd is leaving the cluster" : "a re-exec is already in progress");
  if (request.lease < reexec_lease_min)
    return refuse(exit_code::unavailable,
                  fmt::format("the other nodes can extend this node's lease to {} at most, which is too short for a "
                              "re-exec. Put the node in standby, restart crmd, and end the standby",
                              to_text(request.lease)));
  if (request.has_lost_lease)
    return refuse(exit_code::unavailable, "this node has lost its lease and is stopping its resources; try again");
  client_ = request.client;
  begun_ = now.at;
  lease_ = request.lease;
  will_be_alone_ = request.will_be_alone;
  asked_ = resigned_ = unanswered_since_ = std::nullopt;
  out_.note(Level::notice, "re-exec requested: crmd will be replaced by the installed version");
}

void Reexec::on(Now now, const Check& node) {
  if (!client_) return;
  const Duration waited = now.at - begun_;
  const auto waits_for = [&](std::string_view what, Duration timeout) {
    if (waited <= timeout) return;
    out_.add(Reply{
        *client_,
        {exit_code::timeout, fmt::format("re-exec aborted after {}: {}; crmd keeps running", to_text(waited), what)}});
    client_.reset();
  };
  if (config_.fences && node.up.size() == 1 && !will_be_alone_)
    return waits_for("in mode fencing, a new process would manage nothing until the other node is back",
                     successor_timeout);
  const Duration lost_after = config_.deadtime + config_.takeover_delay;
  if (node.lead == Lead::can_be_handed_over) {
    if (!all_agreed(now, node)) return waits_for(who_is_missing(), pause_timeout);
    resigned_ = resigned_.value_or(now.at);
    out_.add(Resign{});
  }
  if (node.lead == Lead::can_be_handed_over || node.lead == Lead::undecided)
    return waits_for("no other node has become the leader",
                     resigned_.value_or(begun_) - begun_ + successor_timeout + lost_after);
  // A new process takes part in no election for deadtime + takeover_delay.
  const bool needs_election = node.lead == Lead::has_no_successor && node.up.size() > 1;
  if (needs_election && node.has_active_resources && lease_ < lost_after + config_.keepalive + reexec_lease_min)
    return waits_for("the lease is too short for a re-exec while no other node can lead", successor_timeout);
  if (node.runs_agents) return waits_for("agents were running all the time", pause_timeout);
  if (!all_agreed(now, node)) return waits_for(who_is_missing(), pause_timeout);
  out_.add(ReplaceProcess{*client_});
  client_.reset();
}

/// This node's resources need a lease until the new process has its own. Members that do not answer may run a version
/// that cannot promise it; a long lease suffices without them. A node without resources asks, too: if a member has just
/// failed, the leases of the others are about to depend on this daemon.
bool Reexec::all_agreed(Now now, const Check& node) {
  const bool without_them =
      config_.lease >= unagreed_lease_min && unanswered_since_ &&
      now.at - *unanswered_since_ >= successor_timeout + config_.deadtime + config_.takeover_delay;
  if (without_them) return true;
  if (!asked_ || now.at >= *asked_ + config_.deadtime / 2) {
    asked_ = now.at;
    missing_ = node.up;
    missing_.erase(config_.self);
    if (!missing_.empty() && !unanswered_since_) unanswered_since_ = now.at;
    ++number_;
    for (const NodeId peer : missing_) out_.send(peer, Restarting{number_});
  }
  if (missing_.empty() && node.has_active_resources) out_.add(ExtendLease{*asked_});
  return missing_.empty();
}

std::string Reexec::who_is_missing() const {
  std::vector<std::string> names;
  for (const membership::Member& each : config_.nodes)
    if (missing_.contains(each.id)) names.push_back(each.name);
  return fmt::format("not all members have agreed to wait for this node (no answer from {})", join(names, " and "));
}

void Reexec::on(Now /*now*/, Agreed promise) {
  if (asked_ && promise.number == number_) missing_.erase(promise.node);
  if (missing_.empty()) unanswered_since_.reset();
}

}  // namespace systole::controller
