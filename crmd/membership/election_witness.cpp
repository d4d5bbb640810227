// SPDX-License-Identifier: GPL-2.0-or-later
// How far a node believes a witness. Nodes that hear each other and are a majority elect a leader among themselves:
// they count the witness's vote, but do not follow it, vote for it or wait for it. To ignore a peer is always safe,
// because its packets could as well have been lost.
#include <algorithm>

#include "common/base/probe.hpp"
#include "crmd/membership/election.hpp"

namespace systole::membership {

namespace {

/// How long nodes without a leader try it alone, and then with the witness, in units of deadtime + takeover_delay. The
/// first is longer, so that it overlaps on nodes that began at different times.
constexpr int turn_alone = 4, turn_with_witness = 2;
constexpr Duration catch_up_pause_max = 1h;

}  // namespace

/// Returns true if these peers and this node are a majority without the witnesses.
bool Election::nodes_suffice(const std::set<NodeId>& peers) const {
  const auto nodes = std::ranges::count_if(peers, [this](NodeId peer) { return !witnesses_.contains(peer); });
  return !witness_ && enough(static_cast<std::size_t>(nodes) + 1);
}

bool Election::is_led_by_a_node() const {
  return leader_ && !witnesses_.contains(leader_);
}

/// Nodes that hear each other may still need the witness: one has lost its disk, and only the witness has the newest
/// document. So while they find no leader, they take turns with and without it.
bool Election::heeds_witnesses(Time now) const {
  if (!nodes_suffice(up_)) return true;
  return !is_led_by_a_node() && (now - unled_since_) / lost_after_ % (turn_alone + turn_with_witness) >= turn_alone;
}

/// Returns true if a witness may bring this node to that term. Each new term is written to the disk, and a witness must
/// not make these writes pile up.
bool Election::believes(Time now, std::uint64_t number) const {
  return heeds_witnesses(now) && (number <= vote_.number || durable_ >= vote_);
}

/// An honest witness is ahead after an election that it has lost, and follows no leader of an earlier term. To get it
/// back, the nodes hold another election. The pauses between such elections grow, because the witness may be lying.
void Election::catch_up(Time now, std::uint64_t number) {
  const bool follows = leader_ && leader_ != self_;
  if (number <= vote_.number || follows || durable_ < vote_ || now < catch_up_at_) return;
  probe("witness is ahead of the nodes");
  if (now >= catch_up_at_ + catch_up_pause_max) catch_up_pause_ = {};
  catch_up_pause_ = std::min(std::max(4 * catch_up_pause_, lost_after_), catch_up_pause_max);
  catch_up_at_ = now + catch_up_pause_;
  announce_ = true;
  adopt(number);
}

void Election::check_witnesses(Time now) {
  if (!nodes_suffice(up_) || is_led_by_a_node()) unled_since_ = now;
  if (!witnesses_.contains(leader_) || heeds_witnesses(now)) return;
  probe("node stops following a witness");
  leaderless();
}

}  // namespace systole::membership
