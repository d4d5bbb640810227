// SPDX-License-Identifier: GPL-2.0-or-later
// Beats sets the numbers and times of outgoing packets at the moment of sending. If the core is late with a heartbeat,
// Beats repeats the last one, so that a long computation does not look like a failure. This ends after half a deadtime,
// because a core that hangs must fall silent. There are no threads or sockets here; the pulse (links.hpp) has them.
//
// An echo is a promise that the peer's packet will count as received at the time at which it was stamped here.
// Therefore the core must get an echoed packet, with that time, before it acts on any later time. If a peer was silent
// for lost_after, it has no session here until the core has begun a new one.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "common/base/ids.hpp"
#include "common/base/time.hpp"
#include "common/wire/packet.hpp"

namespace systole::io {

struct BeatTimes {
  Duration keepalive = 200ms;
  Duration lost_after = 1s;       // deadtime + takeover_delay
  Duration silent_after = 500ms;  // after this time without a call of fed(), heartbeats are no longer repeated
  /// Whether a heartbeat without news can wait until the core wakes up for its own next one. This needs a lease that
  /// tolerates the late echo. A leader's heartbeat never waits, because followers answer it.
  bool may_defer = false;
};

class Beats {
 public:
  explicit Beats(BeatTimes times) : times_(times) {}

  /// Completes a packet of the core before it is sent. The copies of a packet for several links must follow each other.
  /// `good_until` is the time until which its contents may be repeated.
  void stamp(Time now, NodeId to, wire::Packet& packet, Time good_until);
  /// Reports whether the packet belongs to the current session, in which the core has already sent something.
  bool of_session(const wire::Packet& packet) const;
  /// Records that a packet was received.
  void heard(Time now, const wire::Packet& packet);
  /// Removes a node that is no longer a peer.
  void forget(NodeId peer) { peers_.erase(peer); }
  /// Reports whether the core must see the packet immediately: it has new information, or the core is late and may have
  /// missed its own wake-up. Call this once for each packet, after heard().
  bool is_news(Time now, const wire::Packet& packet);
  /// Records that the core is alive.
  void fed(Time now) { fed_ = now; }

  /// Returns the heartbeats to send in place of those with which the core is late.
  std::vector<std::pair<NodeId, wire::Packet>> overdue(Time now);
  /// Returns when to call overdue() again.
  Time next_deadline(Time now) const;

 private:
  struct Peer {
    wire::Packet words;      // the core's last packet of the session, without the parts that must be sent only once
    bool has_words = false;  // there is a session
    Time good_until{};
    std::uint64_t core_seq = 0, seq = 0;
    Time sent{};
    Duration echo{}, echo_age{};  // of the last packet that was sent
    Duration heard_sent{};        // the peer's time stamp in its newest packet
    Time heard_at{};
    wire::Packet known;    // the peer's last packet with new information
    bool asked = false;    // the core has requested an immediate answer, which is news
    Duration led_known{};  // the peer's time stamp in its last heartbeat as leader that was news
  };
  bool speaks_for(const Peer& peer, Time now) const;
  /// Returns when a heartbeat is late. A follower's core waits a quarter of a keepalive for that of its leader.
  Duration late() const { return times_.keepalive * 3 / 2; }
  void give_times(Time now, Peer& peer, wire::Packet& packet);

  BeatTimes times_;
  Time fed_{};
  std::map<NodeId, Peer> peers_;
};

}  // namespace systole::io
