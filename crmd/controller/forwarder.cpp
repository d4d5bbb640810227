// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/forwarder.hpp"

#include <fmt/format.h>
#include "common/base/coverage_marks.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"

namespace systole::controller {
namespace {

/// How long a request waits for a leader before it fails.
constexpr Duration leader_timeout = 5s;

}  // namespace

Time Forwarder::next_deadline() const {
  Time soonest = never;
  for (const auto& [id, one] : pending_) soonest = std::min(soonest, one.until);
  return soonest;
}

void Forwarder::on(Now now, Ask ask) {
  if (pending_.size() >= limits::queued_writes_max)
    return out_.add(Reply{ask.request.client,
                          {exit_code::no_quorum,
                           fmt::format("{} requests are already waiting for a leader; try again", pending_.size())}});
  pending_[next_id_] = Pending{std::move(ask.request), now.at + leader_timeout, false};
  forward(now, next_id_++, ask.leader);
}

void Forwarder::forward(Now now, std::uint64_t id, NodeId leader) {
  if (!leader) return;
  Pending& one = pending_.at(id);
  one.sent = true;
  one.until = now.at + (std::holds_alternative<wire::ipc::Fence>(one.asked.request) ? 600s : 60s);
  out_.send(leader, Forward{id, one.asked.request, one.asked.user});
}

void Forwarder::on(Now now, NewLeader changed) {
  for (auto it = pending_.begin(); it != pending_.end();) {
    const auto& [id, one] = *it++;
    if (!one.sent || !std::holds_alternative<wire::ipc::ChangeCib>(one.asked.request)) {
      forward(now, id, changed.leader);
      continue;
    }
    cover("change in doubt: leader lost");
    on(now, ForwardReply{
                id,
                {exit_code::timeout,
                 "the leader was lost while it was processing this change, which may or may not take effect; check the "
                 "configuration"}});
  }
}

void Forwarder::on(Now /*now*/, ForwardReply answer) {
  if (const auto one = pending_.extract(answer.id)) out_.add(Reply{one.mapped().asked.client, std::move(answer.reply)});
}

void Forwarder::on(Now now, Expire nodes) {
  for (auto it = pending_.begin(); it != pending_.end();) {
    const auto& [id, one] = *it++;
    if (one.until > now.at) continue;
    if (one.sent)
      on(now,
         ForwardReply{
             id,
             {exit_code::timeout,
              "the leader did not answer in time; the change may or may not take effect: check the configuration"}});
    else
      on(now, ForwardReply{
                  id,
                  {exit_code::no_quorum,
                   fmt::format("no leader: {} of {} nodes are connected, and none is the leader (see 'systole status')",
                               nodes.up, nodes.configured)}});
  }
}

}  // namespace systole::controller
