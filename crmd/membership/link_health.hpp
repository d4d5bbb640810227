// SPDX-License-Identifier: GPL-2.0-or-later
// The health of a link to a peer: whether packets arrive, how many are lost, how long a round trip takes and whether
// the link flaps. Messages avoid dead links, and those that have just come back and may fail again soon, so that their
// fragments do not alternate between links. None of this affects who counts as alive: heartbeats are sent over every
// link, and a packet counts whichever link it arrives on.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "common/base/time.hpp"
#include "crmd/membership/membership.hpp"

namespace systole::membership {

/// Records which of a peer's packets arrived over which of its links. All copies of a packet have the same number, so a
/// loss on one link shows by the copies on the others, or at the latest by higher numbers. Packets with fragments are
/// not sent over every link and do not count.
class Arrivals {
 public:
  /// How many packets count, and how many of the newest do not, because a slower link may still deliver them.
  static constexpr std::uint64_t window = 100, grace = 4;

  void came(std::uint64_t seq, std::size_t link, bool with_fragments);
  struct Loss {
    unsigned lost = 0, expected = 0;
  };
  Loss loss(std::size_t link) const;

 private:
  static constexpr std::uint64_t size = 512;
  struct Number {
    std::uint64_t seq = 0;  // 0: none yet
    std::uint8_t links = 0;
    bool with_fragments = false;
  };
  std::uint64_t first_ = 0, highest_ = 0;
  std::array<Number, size> numbers_{};
};

class LinkHealth {
 public:
  LinkHealth(Duration keepalive, Duration deadtime) : keepalive_(keepalive), deadtime_(deadtime) {}

  /// A packet newer than all others arrived over this link.
  void heard(Time now);
  /// A session begins. The silence before it was not this link's fault alone, so no waiting time follows. If the daemon
  /// had restarted (same_daemon is false), it is not even a flap.
  void session_begins(Time now, bool same_daemon);
  /// Our packet went out over the fastest link, and the answer came back over this one.
  void round_trip(Duration took);

  LinkState state(Time now) const;
  /// Returns true if messages may be sent over this link.
  bool carries(Time now) const { return state(now) != LinkState::dead && steady(now); }
  /// Returns how long the link must stay up before it carries messages again; zero if it does.
  Duration probation(Time now) const;
  unsigned flaps() const { return flaps_; }
  /// started: when this daemon started, for a link that was never heard.
  LinkView view(Time now, Time started, Arrivals::Loss loss) const;

 private:
  bool steady(Time now) const { return now >= up_since_ + wait_; }
  Duration late_after() const { return keepalive_ * 5 / 2; }
  void came_back(Time now, Duration had_been_up);
  std::string problem(Time now, const LinkView& view) const;

  static constexpr std::size_t samples = 100;
  Duration keepalive_, deadtime_;
  std::optional<Time> heard_;
  Time up_since_{};                      // up without a pause since then
  std::optional<Time> back_since_ = {};  // since the last outage of at least deadtime
  Duration wait_{};                      // how long it must be up before it carries messages again
  unsigned comebacks_ = 0;               // since it was last up for long
  unsigned flaps_ = 0;                   // since this daemon started
  Time excused_until_{};                 // before then, a return is not the link's fault
  bool other_daemon_ = false;
  std::array<Duration, samples> trips_{};
  std::size_t trips_taken_ = 0;
};

}  // namespace systole::membership
