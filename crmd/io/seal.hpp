// SPDX-License-Identifier: GPL-2.0-or-later
// Sealer encrypts and authenticates packets with XChaCha20-Poly1305 (libsodium). Nonces are random, so that nothing
// must be remembered across restarts. A sealed packet has a format byte, the key's mark, 24 bytes of nonce, and the
// ciphertext with a 16-byte tag; all of it is authenticated. The mark is one byte of the key's hash and selects the
// key, whatever the order in the key file, so that keys can be changed node by node.
//
// Witnesses have their own key, which the nodes derive from theirs. Packets sealed with it are accepted only from
// witnesses: a stolen witness can neither impersonate a node nor read what nodes send to each other.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>
#include "common/base/ids.hpp"
#include "common/base/time.hpp"
#include "common/base/window.hpp"
#include "common/config/key_file.hpp"
#include "common/wire/packet.hpp"

namespace systole::io {

inline constexpr std::size_t seal_bytes = 2 + 24 + 16;
static_assert(seal_bytes <= wire::sealing_bytes_max);

/// Counts rejected datagrams by reason.
struct RefusedDatagrams {
  std::uint64_t truncated = 0;   // too short to be sealed
  std::uint64_t oversized = 0;   // longer than limits::packet_bytes_max
  std::uint64_t foreign = 0;     // not our format, or sealed with an unknown key
  std::uint64_t tampered = 0;    // has the mark of our key, but the authentication fails
  std::uint64_t unreadable = 0;  // sealed with our key, but not a valid packet of our version
  std::uint64_t replayed = 0;    // received before, or too many packets without a session
  std::uint64_t by_kernel = 0;   // not from a node's address, or the buffer was full
};

class Sealer {
 public:
  /// The first of the `keys` seals. `witnesses` have keys derived from these; on a witness, this is empty.
  explicit Sealer(std::vector<config::Key> keys, std::set<NodeId> witnesses = {});

  /// `key` is a number from open() or key_for().
  std::string seal(std::string_view plain, std::size_t key = 0) const;

  enum class Refusal { truncated, oversized, foreign, tampered };
  struct Opened {
    std::string plain;
    std::optional<Refusal> refusal;  // if set, plain is empty
    std::size_t key = 0;
  };
  Opened open(std::string_view sealed) const;

  /// Returns the key for a node that has not sent anything yet.
  std::size_t key_for(NodeId to) const { return is_witness(to) ? of_nodes_ : 0; }
  bool may_seal(std::size_t key, NodeId from) const { return is_key_of_nodes(key) || is_witness(from); }
  bool is_key_of_nodes(std::size_t key) const { return key < of_nodes_; }
  bool is_witness(NodeId node) const { return witnesses_.contains(node); }

 private:
  struct Marked {
    unsigned char mark;
    config::Key key;
  };
  std::vector<Marked> keys_;  // those of the nodes come first
  std::size_t of_nodes_;
  std::set<NodeId> witnesses_;
};

// Replays rejects packets that were recorded and are sent again. They are sealed with our key, so only their numbers
// reveal them. The core would notice too, but a flood would leave it no time for anything else. `seq` increases with
// each packet that a daemon sends to this node; for each peer, life (`boot`) and link, a window records the numbers
// seen.
//
// An unknown life may be that of a restarted daemon. Therefore packets without a current session are admitted at a
// limited rate, which honest nodes do not reach. There are no threads, sockets or clocks here.

class Replays {
 public:
  /// Reports whether the core should see the packet, and records it. `of_session`: it belongs to the current session.
  bool admits(Time now, std::size_t link, const wire::Packet& packet, bool of_session);

 private:
  struct Life {
    std::uint64_t boot = 0;
    std::vector<Window> links;
  };
  struct Sender {
    std::deque<Life> lives;  // the most recently heard one comes first
    double strays = 0;       // recently admitted packets without a session
    Time strays_counted{};
  };
  static Window& window_of(Sender& sender, std::uint64_t boot, std::size_t link);
  static bool within_rate(Time now, Sender& sender);

  std::map<NodeId, Sender> senders_;
};

}  // namespace systole::io
