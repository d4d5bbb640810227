// SPDX-License-Identifier: GPL-2.0-or-later
// A datagram between two daemons, before encryption. Every packet is a heartbeat: it says who sends it, in which
// session, when the sender last heard the receiver, which term it knows and whether it leads. It may also carry a
// ballot and a part of the message stream. crmd/membership interprets it, and crmd/io encrypts it.
//
// Each side uses a new session number after a start and after a loss of the peer. to_session is the receiver's number
// as the sender heard it; 0 makes the packet a hello, which does not prove that the sender hears the receiver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.hpp"
#include "common/base/limits.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::wire {

inline constexpr std::uint8_t packet_version = 4;
/// What encryption adds: a key index (1), nonce (24) and tag (16) of XChaCha20-Poly1305, and room for extensions.
inline constexpr std::size_t sealing_bytes_max = 48;
/// The limit for encode_packet(), so that the encrypted datagram fits into limits::packet_bytes_max.
inline constexpr std::size_t plain_packet_bytes_max = limits::packet_bytes_max - sealing_bytes_max;

enum class Role : std::uint8_t { follower, candidate, leader };

/// A pre-vote (asks for a vote, but changes nothing), a vote, or a reply to either.
struct Ballot {
  enum class Kind : std::uint8_t { pre_vote, pre_vote_reply, vote, vote_reply };
  Kind kind = Kind::pre_vote;
  std::uint64_t number = 0;  // the term for which the election is held
  NodeId candidate;
  Stamp document;        // the newest one on the candidate's disk; in a reply, on the voter's, or zero if it lost files
  bool granted = false;  // only in replies
  /// Only in replies: all promises that the voter made to an earlier leader have expired. False if that leader resigned
  /// or its daemon was restarted: leases that depend on them may still run.
  bool waited = false;
  /// Only in requests: nodes whose daemons perform a re-exec. The candidate will not take their silence for a failure.
  std::vector<NodeId> restarting{};
  bool operator==(const Ballot&) const = default;
  template <class Archive>
  void fields(Archive& a) {
    a(kind)(number)(candidate)(document)(granted)(waited)(restarting);
  }
};

/// A part of the message stream. Fragments are numbered from 1 in each session; a message ends with the one marked
/// `last`.
struct Fragment {
  std::uint64_t seq = 0;
  bool last = false;
  std::string bytes;
  bool operator==(const Fragment&) const = default;
  template <class Archive>
  void fields(Archive& a) {
    a(seq)(last)(bytes);
  }
};

/// What the sender has of the receiver's stream: fragments up to and including `all`, and all + 1 + i for each bit i of
/// `further`.
struct Ack {
  std::uint64_t all = 0, further = 0;
  bool operator==(const Ack&) const = default;
  template <class Archive>
  void fields(Archive& a) {
    a(all)(further);
  }
};

struct Packet {
  std::string cluster;           // cluster_name of cluster.conf
  NodeId from;                   // the sender
  NodeId to;                     // the receiver; with multicast and broadcast, other nodes get the packet, too
  std::uint64_t boot = 0;        // a new random number at each start of the sender's daemon
  std::uint64_t session = 0;     // the sender's number for the session; never 0
  std::uint64_t to_session = 0;  // the receiver's number for the session; 0 in a hello
  std::uint64_t seq = 0;         // increases with each packet to this receiver; copies on several links share it
  Duration sent{};               // the time of sending by the sender's clock (since boot)
  Duration echo{};               // `sent` of the newest packet that the sender got from the receiver
  Duration echo_age{};           // how long ago the sender got that packet
  Term term;                     // the sender's term and its leader; node 0 if it knows none
  Role role = Role::follower;
  bool grants = false;   // set by a leader with authority: the echo renews the receiver's lease
  bool deserts = false;  // set by a follower that has not heard its leader for too long. The leader must not count on
                         // it, and the echo renews the leases of other followers of that leader
  bool urgent = false;   // reply immediately: the sender's lease, or its trust in this link, is about to expire
  std::optional<Ballot> ballot;
  Ack ack;
  std::vector<Fragment> fragments;
  bool operator==(const Packet&) const = default;
  template <class Archive>
  void fields(Archive& a) {
    a(cluster)(from)(to)(boot)(session)(to_session)(seq)(sent)(echo)(echo_age)(term);
    a(role)(grants)(deserts)(urgent)(ballot)(ack)(fragments);
  }
};

/// Returns the version byte and the encoded fields. The packet must not exceed plain_packet_bytes_max; see
/// fragment_room().
std::string encode_packet(const Packet& packet);

/// Accepts any bytes. Returns Errc::invalid with the reason if they are not a packet: another version, truncated, or a
/// value out of range.
Result<Packet> decode_packet(std::string_view bytes);

/// Returns how many bytes of fragments, including their headers, fit into this packet.
std::size_t fragment_room(const Packet& packet);
/// The encoded size of a fragment's header.
inline constexpr std::size_t fragment_header_bytes = 8 + 1 + 4;

}  // namespace systole::wire
