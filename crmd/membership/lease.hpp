// SPDX-License-Identifier: GPL-2.0-or-later
// The lease: until when this node may keep its resources running, whichever leader has been elected meanwhile.
//
// A node renews its lease from the time at which it *sent* a packet that the granting nodes have certainly received;
// they echo that time. What it receives itself proves nothing, because a cable may work in one direction only. A
// granting node counts this one as lost no earlier than deadtime + takeover_delay after that packet arrived. So with
//
//   lease + guard + teardown (+ watchdog) ≤ 0.98 × (deadtime + takeover_delay)
//
// everything on this node has stopped before another node starts it, if both clocks run at the same rate within 1 %.
//
//   majority  The leader's lease is granted by more than half of the nodes: itself and its followers in this term.
//             The leader grants all other leases while it has authority, that is, a lease of this term. While it is
//             silent, more than half of the nodes grant them: those that have deserted it (see below).
//   ping      The peer or the ping target grants the lease. After an administrator has confirmed the loss of the peer,
//             it runs as in mode none until one of the two answers again.
//   none      The lease runs from the last heartbeat, so that the resources of a dead daemon stop in time.
//
// In the last two modes, a follower renews nothing while its leader hears it and refuses the lease. So an expulsion
// needs only heartbeats, which may pass where large messages do not.
//
// When a leader dies, the leases that it granted end before a new one can be elected, but healthy nodes must keep their
// resources. So a follower whose leader is silent deserts it (see Desertion): it says so, no longer confirms it, and
// its echoes renew the leases of other deserters, if more than half of the nodes have deserted.
//
// A node without a leader, such as one that has just started, joins the deserters of its term at once. A follower whose
// new term finds no leader deserts that term, although a candidate may still win it.
// A leader that is heard, but no longer echoes new packets, counts as silent.
//
// This is safe. A leader acts on the loss of a node only after more than half of the nodes have confirmed it since. One
// of them was also among the deserters that granted a lease, and it confirms the leader only before it deserts or after
// that lease has expired. No node accepts leases from deserters while it confirms the leader itself. The next leader
// needs the vote of a deserter, given after its last grant, and waits deadtime + takeover_delay from then on. It need
// not wait for the old leader, to which deserters grant nothing. A node whose daemon restarts forgets that it has
// deserted, so a session that is younger than the term confirms nothing for deadtime + takeover_delay.
//
// The leader's authority needs no confirmation, only echoes: a follower that has heard it votes for no other node
// within deadtime + takeover_delay, even if it has deserted or restarts.
//
// A restarting daemon is silent for longer than a short lease. So it asks all members first, and each promises to count
// it as lost no earlier than 2 × (deadtime + takeover_delay) from then, and until then to vote only for candidates that
// have promised the same. Then the lease is extended once by 0.98 × (deadtime + takeover_delay). A member that forgets
// its promise because its own daemon restarts does no harm: it votes deadtime + takeover_delay after its start at the
// earliest, and the leader that it elects waits as long again for leases that the previous one may have granted. The
// restarting node may be that previous leader, so a new process vouches for the end of no lease until twice that time.
// The members that promise, the node itself among them, must be a majority. A candidate's promise may be older than its
// voters', so it starts again at its election.
// While the times are being changed, a member's deadtime may be shorter than this node's. So the extension is also at
// most the left side of the inequality above, which holds for every member's deadtime.
#pragma once

#include <map>
#include <optional>

#include "common/base/ids.hpp"
#include "common/base/time.hpp"
#include "crmd/membership/membership.hpp"

namespace systole::membership {

/// When a follower deserts its silent leader: as soon as its own lease, or that of another follower, is about to end,
/// but within these bounds. Safety does not depend on them.
struct Desertion {
  Duration earliest;  // of silence. Another follower may have heard the leader a keepalive earlier than this one
  Duration latest;    // of silence. A lease is usually a keepalive older than the leader's last packet
  Duration margin;    // before the end of a lease, for the echoes of the other deserters
};
/// Returns nullopt if followers never desert: the mode has no votes, or the lease is too short.
std::optional<Desertion> desertion_of(const Config& config);

class Lease {
 public:
  explicit Lease(const Config& config);

  /// Leases that were granted remain valid.
  void reconfigure(const Config& config);
  /// This node begins to lead a term, in which echoes of earlier terms give it no authority.
  void led() { followers_.clear(), confirmers_.clear(), authority_ = confirmed_ = {}; }
  /// Mode majority: a node that, like this one, has deserted the leader of this term has received the packet that we
  /// sent then.
  void deserter_heard(NodeId peer, Time sent);
  void term_changed() { deserters_.clear(); }
  /// Mode majority, leader: a follower in this term has received the packet that we sent then. It `confirms`
  /// this leader if no lease that it has granted as a deserter can still last.
  void follower_heard(NodeId peer, Time sent, bool confirms);
  /// A node that can grant the lease alone (the leader, the peer or the ping target) has received the packet that we
  /// sent then.
  void granted(Time sent);
  /// All members have promised to wait for this node's restart. `asked` is when the request was sent.
  void agreed_restart(Time asked);
  Duration restart_length() const { return restart_length_; }
  // For modes and clusters in which no other node has to grant the lease.
  void tick(Time now);
  void heartbeat(Time sent);

  /// Returns until when this node may run resources. It never decreases, because each grant remains valid.
  Time until() const { return until_; }
  /// Returns until when a leader may lead and grant leases.
  Time authority() const { return authority_; }
  /// Returns when the newest packet was sent that a majority has confirmed in this term; zero: none; never: not needed.
  Time confirmed() const { return needs_no_votes_ ? never : confirmed_; }

 private:
  bool needs_no_votes_ = false;
  Duration length_, restart_length_;
  std::size_t others_needed_;  // for a majority, besides this node
  std::map<NodeId, Time> followers_, confirmers_, deserters_;
  Time until_{}, authority_{}, confirmed_{};
};

}  // namespace systole::membership
