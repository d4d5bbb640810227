// SPDX-License-Identifier: GPL-2.0-or-later
// The protocol between the tools and the daemon on the Unix socket <rundir>/crmd.sock. A frame has a 32-bit length
// (little-endian, of the rest), a 16-bit protocol version, and an encoded Request or Reply. Each request gets one
// reply; a connection can carry any number of them. An unknown version gets exit code 76 (protocol) and a text with
// both versions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>
#include "cib/model/change.hpp"
#include "common/base/ids.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/wire/chronicle_entry.hpp"
#include "common/wire/codec.hpp"

namespace systole::wire::ipc {

inline constexpr std::uint16_t protocol_version = 4;

/// Returns the CIB, or a part, as XML in Reply::text. Every node answers from its own copy.
struct QueryCib {
  std::string scope, xpath;
  bool no_children = false;
  template <class Archive>
  void fields(Archive& a) {
    a(scope)(xpath)(no_children);
  }
};

/// Changes the CIB. The daemon forwards it to the leader. Exit code 0: stored as safely as the mode guarantees; 106: no
/// leader or no quorum; 124: unknown outcome.
struct ChangeCib {
  cib::Change request;
  template <class Archive>
  void fields(Archive& a) {
    a(request);
  }
};

/// Sets a transient node attribute, or deletes it without a value. An empty `node` is the local one. "value++" and
/// "value+=N" add.
struct SetAttribute {
  std::string name, node;
  std::optional<std::string> value;
  std::optional<Duration> dampening;  // how long to wait for more changes; stored with the attribute
  bool is_private = false;            // not written to the CIB
  bool pattern = false;               // `name` is a regular expression for existing attributes
  template <class Archive>
  void fields(Archive& a) {
    a(name)(node)(value)(dampening)(is_private)(pattern);
  }
};

struct QueryAttribute {
  std::string name, node;  // an empty `node` is the local one
  bool all_nodes = false;
  template <class Archive>
  void fields(Archive& a) {
    a(name)(node)(all_nodes);
  }
};

/// Returns the members, the leader, the links, and the actions in progress.
struct QueryCluster {};

/// Explains why each resource (or one) is where it is, by the last decision.
struct Why {
  std::string resource;  // empty for all
  template <class Archive>
  void fields(Archive& a) {
    a(resource);
  }
};

/// Clears a resource's failures (fail counts, failed operations) on a node. It is then probed again.
struct Cleanup {
  std::string resource, node;  // empty for all
  template <class Archive>
  void fields(Archive& a) {
    a(resource)(node);
  }
};

/// An administrator or a program has found that the resource does not work on this node. The cluster recovers it, as
/// after a failed monitor.
struct ReportFailure {
  std::string resource, node;
  template <class Archive>
  void fields(Archive& a) {
    a(resource)(node);
  }
};

/// The administrator confirms that this node is off. It takes effect only on the daemon that is asked.
struct ConfirmLost {
  std::string node;
  template <class Archive>
  void fields(Archive& a) {
    a(node);
  }
};

/// The daemon hands over its leadership and replaces itself by the installed version; its resources keep running.
struct Reexec {};

/// The daemon reads cluster.conf and the keys again. All changes take effect, or none.
struct Reload {};

/// All later requests on this connection are made by this user. Only root and hacluster may say so.
struct ActAs {
  std::uint32_t user = 0;
  template <class Archive>
  void fields(Archive& a) {
    a(user);
  }
};

/// Returns what happened in the cluster: Reply::text is an encoded ChronicleReply. Every node answers from its own
/// copy.
struct QueryChronicle {
  std::uint64_t known = 0;  // ChronicleReply::mark of the last reply; 0: none
  template <class Archive>
  void fields(Archive& a) {
    a(known);
  }
};
struct ChronicleReply {
  std::uint64_t mark = 0;               // changes with each new entry
  std::vector<ChronicleEntry> entries;  // all; none if the mark is the known one
  template <class Archive>
  void fields(Archive& a) {
    a(mark)(entries);
  }
};

/// A recipient of an alert knows what happened until now. `entry` is of the kind `reported`.
struct WriteChronicle {
  ChronicleEntry entry;
  template <class Archive>
  void fields(Archive& a) {
    a(entry);
  }
};

/// Exit code 0: the ACLs let this user change something. For front ends that offer only what is allowed.
struct QueryRights {};

/// Asks the leader to use fencing devices. The reply comes when they have succeeded or failed, which can take minutes.
struct Fence {
  /// off, reboot, on or status of `node`; monitor or list of `device`; confirm: the administrator knows that `node` is
  /// off; devices: Reply::text has a line "ID AGENT" for each device that may fence `node`, or for all.
  std::string action, node = {}, device = {};
  template <class Archive>
  void fields(Archive& a) {
    a(action)(node)(device);
  }
};

/// Changes cluster.conf and the key file of one member, which then reloads them or re-executes itself (ADR 65). Only
/// root on a node may ask. Repeating it does no harm. Exit code 0: all is in force there; needs_force: not yet.
struct EditSettings {
  std::string member = {};  // "": this one
  bool dry_run = false;
  /// Only asks. Refused: a command on that member is changing the settings; needs_force: it has a request.
  bool asks_for_turn = false;
  /// Only asks whether the member would help to bear a fault now: it hears all others, votes, and is not about to end.
  bool asks_if_ready = false;
  std::vector<std::pair<std::string, std::string>> words = {};  // of config::shared_words; "" removes one
  std::string added = {};                                       // a new member, with the next three fields
  std::vector<std::string> addresses = {};
  bool is_witness = false;
  std::uint32_t added_id = 0;  // a member that would choose another one has another list of nodes
  std::string removed = {};    // if this is `member` itself, its daemon sets the file aside and ends
  /// The text of a key file, whose keys replace the member's. It is sent in a box (key_transport.hpp), for the public
  /// key with which the member answers a dry run.
  std::string keys = {};
  /// Only stores these bytes as this node's request; "" removes it. They may contain keys, and never leave the node.
  std::optional<std::string> request = {};
  template <class Archive>
  void fields(Archive& a) {
    a(member)(dry_run)(asks_for_turn)(asks_if_ready)(words)(added)(addresses)(is_witness)(added_id)(removed);
    a(keys)(request);
  }
};

/// Asks a member about its machine, or has it reboot (ADR 87). Only root and hacluster on a node may ask. The answer to
/// a question has the boot id as its text, and the sum of the traits as its exit code. That to an order is 1 if systemd
/// has refused; only another boot id proves a success.
struct AskMachine {
  enum Trait : unsigned {
    wants_reboot = 1,
    is_busy = 2,           // it installs packages, or is about to shut down
    is_left_out = 4,       // the cluster must never reboot it
    would_not_return = 8,  // systemd would not start crmd
    need_is_unknown = 16,  // needs-restarting has failed
    is_examined = 32,      // is part of each answer
  };
  std::string member = {};
  /// An order is void unless the member still has this boot id and this configuration. "": this is a question.
  std::string reboot = {};
  Stamp configuration = {};
  template <class Archive>
  void fields(Archive& a) {
    a(member)(reboot)(configuration);
  }
};

using Request = std::variant<QueryCib, ChangeCib, SetAttribute, QueryAttribute, QueryCluster, Why, Cleanup, ConfirmLost,
                             Reexec, Reload, ActAs, ReportFailure, QueryChronicle, WriteChronicle, QueryRights, Fence,
                             EditSettings, AskMachine>;

/// Round-trip times of the latest packets: out over the fastest link, back over this one.
struct RoundTripInfo {
  std::int64_t least_us = 0, average_us = 0, most_us = 0;
  template <class Archive>
  void fields(Archive& a) {
    a(least_us)(average_us)(most_us);
  }
};

struct LinkInfo {
  std::string state;  // up, late or dead
  std::int64_t silent_ms = 0;
  std::string address{};      // of the peer
  std::int64_t lasts_ms = 0;  // how long the link has been in this state
  bool ever_heard = true;
  std::uint32_t lost = 0, expected = 0;  // of the peer's latest packets
  std::optional<RoundTripInfo> round_trip{};
  std::uint32_t flaps = 0;  // recoveries since the daemon started
  bool carries = true;      // messages use this link; heartbeats use all
  std::string problem{};    // a text; "" if the link is fine
  template <class Archive>
  void fields(Archive& a) {
    a(state)(silent_ms)(address)(lasts_ms)(ever_heard)(lost)(expected)(round_trip)(flaps)(carries)(problem);
  }
};

struct NodeInfo {
  std::uint32_t id = 0;
  std::string name;
  bool up = false;      // packets arrive in both directions
  bool joined = false;  // the leader assigns work to it
  bool witness = false;
  std::vector<LinkInfo> links;
  bool stores = true;          // it can write to its disk; otherwise it has no vote
  bool resets_itself = false;  // it has announced watchdog_fencing
  template <class Archive>
  void fields(Archive& a) {
    a(id)(name)(up)(joined)(witness)(links)(stores)(resets_itself);
  }
};

struct ClusterInfo {
  std::string cluster, self, mode, leader;  // an empty `leader` means that there is none
  Term term;
  bool quorate = false;
  bool settled = false;  // as far as this node knows, nothing is to do or in progress
  Stamp configuration;
  std::vector<NodeInfo> nodes;
  std::vector<std::string> under_way;  // such as "start vip on n1 (0.3 s)"; only on the leader
  std::vector<std::string> problems;
  std::vector<std::pair<std::string, std::uint64_t>> dropped_packets;  // the number of packets by reason
  std::string guarantee;                                               // what the mode guarantees, as a sentence
  std::int64_t lease_ms = 0;  // how long resources may run here if the lease is not renewed
  std::string daemon_version;
  template <class Archive>
  void fields(Archive& a) {
    a(cluster)(self)(mode)(leader)(term)(quorate)(settled)(configuration)(nodes)(under_way)(problems)(dropped_packets);
    a(guarantee)(lease_ms)(daemon_version);
  }
};

struct AttributeValue {
  std::string name, node, value;
  template <class Archive>
  void fields(Archive& a) {
    a(name)(node)(value);
  }
};

struct Reply {
  std::int32_t exit_code = 0;  // as in Pacemaker: 0 ok, 105 no such object, 106 no quorum, 124 timeout, …
  std::string text;            // the output or an error message
  std::optional<ClusterInfo> cluster = {};
  std::vector<AttributeValue> attributes = {};
  template <class Archive>
  void fields(Archive& a) {
    a(exit_code)(text)(cluster)(attributes);
  }
};

// Frames on the Unix socket between the tools and the daemon: a 32-bit length (little-endian, of the rest), a 16-bit
// protocol version, a body. This only converts; crmd/io and the tools read and write.

inline constexpr std::size_t frame_head_bytes = 6;

struct FrameHead {
  std::size_t body_bytes = 0;
  std::uint16_t version = 0;
  bool operator==(const FrameHead&) const = default;
};

/// Needs at least frame_head_bytes. Fails if the length is too short for the version, or beyond
/// limits::ipc_frame_bytes_max.
Result<FrameHead> read_frame_head(std::string_view bytes);

/// Returns head and body. Errc::too_big: beyond the limit.
Result<std::string> make_frame(std::string_view body);

}  // namespace systole::wire::ipc
