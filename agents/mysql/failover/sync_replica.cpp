// SPDX-License-Identifier: GPL-2.0-or-later
// The part of SyncCoordinator that decides for a replica: whether it acknowledges, and whether it keeps its place.
#include <fmt/format.h>

#include <algorithm>

#include "agents/mysql/failover/sync_coordinator.hpp"

namespace systole::mysql {

void SyncCoordinator::follow(Time now, Effects& out) {
  const Record& now_true = record();
  // Permission to acknowledge is valid only for the present connection: after a reconnect, another replica may be in
  // sync. This node's copy of the record alone may be old. If two replicas acknowledge, writes can be lost.
  if (server_.answers && server_.will_acknowledge && (server_.acknowledges || !cluster_.shared))
    out.push_back(RevokeAckOnReconnect{});
  if (!now_true.exists() || now_true.primary == rules_.self || !cluster_.shared || !read_at_) return;
  const bool in_sync = is_in_sync(now_true, rules_.self, rules_.identity);
  const bool flushes = flushes_relay_log(rules_.flushes, durability());
  sets_flushing_ = sets_flushing_ || flushes;
  if (sets_flushing_ && server_.answers) {
    const bool on = flushes && in_sync;
    if (server_.flushes != on) out.push_back(Flush{on});
    if (on && has_flushed_ && !server_.flushes)
      out.push_back(Say{.level = Say::Level::warning, .text = "sync_relay_log was changed, and is 1 again"});
    has_flushed_ = on && server_.flushes;
  }
  if (server_.streams && server_.source_on) {  // its applier would wait for an acknowledgement forever
    out.push_back(Say{.level = Say::Level::warning,
                      .text = "rpl_semi_sync_master_enabled was turned on for this replica, and is off again"});
    set_source(false, out);
  }
  const Notice* const primary = notice_of(now_true.primary);
  if (in_sync) return hold_place(now, primary, out);
  const bool replaced = now_true.in_sync == rules_.self;
  if (replaced && primary != nullptr && primary->kind == Notice::Kind::primary && is_member(now_true.primary))
    return give_up_place("the primary record refers to another database than the one on this node", out);
  const bool wanted = primary != nullptr && primary->kind == Notice::Kind::primary &&
                      primary->epoch == now_true.epoch && primary->invites == rules_.self;
  // Another restart would only interrupt a receiver that is still connecting.
  if (!wanted || server_.streams) acknowledge(now, wanted, out);
}

/// A replica starts to acknowledge only if the cluster was asked after the replica last stopped doing so.
void SyncCoordinator::acknowledge(Time now, bool wanted, Effects& out) {
  if (!server_.alive || !server_.answers || server_.acknowledges == wanted) return;
  if (!wanted) return out.push_back(Acknowledge{.on = false});
  // With two instances, no other replica can have been invited meanwhile, so a slow machine gets more time.
  const Time until = asked_at_ + (rules_.instances > 2 ? 1 : 10) * rules_.ack_permit_ttl;
  if (!reading_ && asked_at_ > without_right_at_ && now <= until)
    return out.push_back(Acknowledge{.on = true, .until = until});
  next_read_ = std::min(next_read_, now);
}

void SyncCoordinator::hold_place(Time now, const Notice* primary, Effects& out) {
  if (!server_.why_incomplete.empty()) return give_up_place(server_.why_incomplete, out);
  if (primary != nullptr && casts_doubt(*primary, record())) return give_up_place(doubted_by_primary, out);
  if (server_.answers && !contains(server_.received, received_))
    return give_up_place("a restart or reset of replication has discarded transactions that it had received", out);
  if (server_.streams) acknowledge(now, true, out);
  const bool primary_lives =
      primary != nullptr && primary->kind == Notice::Kind::primary && is_member(record().primary);
  const bool waits =
      primary_lives && primary->stalled && primary->epoch == record().epoch && primary->sequence == record().sequence;
  look_whether_heard(waits && !broken_since_ && server_.acknowledges, out);
  if (primary_lives && server_.delays) return give_up_place("MASTER_DELAY would delay a failover", out);
  if (!primary_lives || !broken_since_) return restarted_at_.reset();
  // A replica keeps its place if its primary is gone, because it is the one to be promoted.
  if (!server_.alive) return give_up_place("its server has exited", out);
  if (server_.applier_failed) return give_up_place("its applier stopped with an error", out);
  if (!waits || now - *broken_since_ < rules_.ack_timeout) return;
  if (!restarted_at_) {
    restarted_at_ = now;
    if (!server_.answers) return;
    out.push_back(Say{.text = "the primary is waiting for this replica: restarting the receiver"});
    return out.push_back(Acknowledge{.on = true});
  }
  if (now - *restarted_at_ >= rules_.ack_timeout) give_up_place("it receives no transactions", out);
}

/// Detects acknowledgements that were lost with their connection. They are not sent again, and two commits that wait
/// for them block all others. Only a change of the record can release these.
void SyncCoordinator::look_whether_heard(bool waits_in_vain, Effects& out) {
  if (!waits_in_vain || !read_at_) return unheard_since_.reset();
  if (!unheard_since_) unheard_since_ = *read_at_;
  if (*read_at_ - *unheard_since_ >= 2 * rules_.ack_timeout)
    give_up_place("the primary is waiting for acknowledgements that were lost with their connection", out);
}

void SyncCoordinator::give_up_place(std::string_view why, Effects& out) {
  if (writing_ || !cluster_.shared || !read_at_) return;
  out.push_back(Say{.level = Say::Level::warning, .text = fmt::format("this replica is no longer in sync: {}", why)});
  write(with_in_sync(record(), ""), true, out);
}

/// Remembers how much this replica has received, and so may have acknowledged, since it is in sync with this primary.
void SyncCoordinator::note_received() {
  if (state() != SyncState::in_sync || received_epoch_ != record().epoch) received_.clear();
  received_epoch_ = record().epoch;
  if (state() == SyncState::in_sync) received_ = merged(received_, server_.received);
}

}  // namespace systole::mysql
