// SPDX-License-Identifier: GPL-2.0-or-later
// The replicated configuration document. It is opaque text here; the controller makes the changes. Each write sends the
// whole document, stamped with the leader's term and an increasing index. So there is no chain of patches that could
// break, and a member that missed ten writes needs only the newest document.
//
// Leader: a proposed document becomes the head at once, and later proposals build on it. It is committed when enough
// nodes have it on disk: in mode majority more than half of the configured nodes, in modes ping and none every member
// that is up. A new leader first restamps its document under its own term; it is ready when that is committed.
// Follower: stores what the leader of its current term sends, then acknowledges it. It refuses older stamps and other
// terms.
//
// Mode fencing: a document is committed when both nodes have it, or when the other one is down. A node that leads alone
// may be about to be fenced, or may have been confirmed with an outdated document. A new stamp would make that document
// win the next election, so it is restamped only for a change, or when the other node has joined.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "common/base/ids.hpp"
#include "crmd/membership/membership.hpp"

namespace systole::cib_sync {

using systole::Stamped;

inline constexpr std::size_t history_terms_max = 32;

/// Returns true if `newer` is the document stamped `older`, or was made from it.
bool descends(const Stamped& newer, Stamp older);

// ---- messages between replicas
/// Leader to member: store this document.
struct Replicate {
  Term term;  // of the leader; equals document.stamp.term
  Stamped document;
  template <class Archive>
  void fields(Archive& a) {
    a(term)(document);
  }
};
/// Member to leader: this document is on my disk.
struct Replicated {
  Term term;
  Stamp stamp;
  template <class Archive>
  void fields(Archive& a) {
    a(term)(stamp);
  }
};
using Message = std::variant<Replicate, Replicated>;

// ---- effects
/// Write the document durably, then call stored(stamp) or store_failed(stamp).
struct Store {
  Stamped document;
};
struct Send {
  NodeId to;
  Message message;
};
/// The leader's restamped document is committed, so it may serve requests.
struct Ready {};
/// Every proposal up to this index is committed; its caller may be told.
struct Committed {
  std::uint64_t index = 0;
};
/// This follower has replaced its document by the leader's.
struct Adopted {};
/// Modes ping and none: this node's document is not an ancestor of the one that replaces it. Keep it for the
/// administrator.
struct Aside {
  Stamped document;
  std::string reason;
};
/// Leadership has ended. Whether proposals above this index succeeded is unknown.
struct Dropped {
  std::uint64_t after_index = 0;
};
using Effect = std::variant<Store, Send, Ready, Committed, Adopted, Aside, Dropped>;

class CibSync {
 public:
  /// stored: the document on disk, or a zero stamp and an empty text if there is none.
  CibSync(NodeId self, std::size_t configured_nodes, membership::Mode mode, Stamped stored, bool fences = false);

  /// Begins to lead in `term`. members: the nodes that are up, including this one.
  std::vector<Effect> lead(Term term, const std::set<NodeId>& members);
  /// Begins to follow `leader`, which may be empty. Must be called at once at each LeaderChanged, before anything else
  /// is sent: a node that has voted in a newer term must no longer acknowledge documents of an older one.
  std::vector<Effect> follow(Term term, NodeId leader);
  /// From now on, a majority is one of these nodes, which include this one.
  std::vector<Effect> reconfigure(const std::set<NodeId>& configured);
  /// Sets which nodes are up, including this one. A member that left and returned within one step must be reported as
  /// gone, then as back: only new members are sent the document again.
  std::vector<Effect> members(const std::set<NodeId>& members);

  /// Mode fencing, leader: sets whether the other node was fenced, has left, or knows that it must not lead alone.
  std::vector<Effect> set_other_down(bool down);
  /// Leader: restamps the document, unless it has the stamp of this term.
  std::vector<Effect> restamp();
  bool is_restamped() const { return head_.stamp.term == term_; }
  /// Leader: returns false while a change could be lost to a node that is neither heard nor down.
  bool may_change() const;

  /// Leader: proposes the next document and returns its index with the effects. Requires ready() and may_change().
  struct Proposed {
    std::uint64_t index = 0;
    std::vector<Effect> effects;
  };
  Proposed propose(std::string document);

  std::vector<Effect> message(NodeId from, const Message& message);
  /// The Store of this stamp is durable. Stores finish in the order in which they were requested. The caller must pass
  /// stored_stamp() to Membership::set_document() before it sends what this returns.
  std::vector<Effect> stored(Stamp stamp);
  /// The disk refused the document. A leader stops serving, and the caller makes Membership resign. A follower only
  /// sends no acknowledgement.
  std::vector<Effect> store_failed(Stamp stamp);
  /// Requests the Store that failed once more. Call it from a timer: an immediate retry would keep a full disk busy.
  std::vector<Effect> retry();

  /// Leader: stops waiting for a member that does not store, until it has the newest document on its disk or has been
  /// gone. In mode majority, no commit depends on a single member anyway.
  std::vector<Effect> forsake(NodeId member);

  /// Leader: checks whether a node that has the newest document on its disk can still write. It writes the same
  /// document again and is in doubt until then. A leader may check itself; it continues to lead if the write fails.
  std::vector<Effect> ask_again(NodeId node);
  bool in_doubt(NodeId node) const;

  /// Leader: returns true if this node has stored the newest document.
  bool holds_head(NodeId node) const;
  /// Leader: returns the newest index of this term that this node has on its disk, or 0.
  std::uint64_t kept_by(NodeId node) const;
  /// Returns true if this node leads and may serve requests.
  bool ready() const { return leading_ && ready_; }
  const Stamped& head() const { return head_; }   // newest document; on a leader perhaps not yet committed
  Stamp stored_stamp() const { return stored_; }  // newest on disk
  std::uint64_t committed() const { return committed_; }

 private:
  std::vector<Effect> keep(NodeId from, const Replicate& keep);
  std::vector<Effect> kept(NodeId from, const Replicated& kept);
  std::vector<Effect> advance();
  void put_head(std::vector<Effect>& effects);
  bool has_enough_copies(std::uint64_t index) const;
  bool safe(std::uint64_t index) const;

  NodeId self_;
  std::size_t configured_;
  membership::Mode mode_;
  bool fences_, other_down_ = false;
  Stamped head_;
  Stamp stored_;
  Term term_;
  NodeId leader_;
  bool leading_ = false, ready_ = false;
  bool failed_ = false;         // the head could not be stored
  Stamp confirmed_;             // follower: newest stamp that it has acknowledged to this leader
  bool storing_again_ = false;  // a document that is already on disk
  std::set<NodeId> members_;
  std::set<NodeId> forsaken_, doubted_;
  std::map<NodeId, std::uint64_t> kept_;  // leader: highest index of this term on each node's disk
  std::uint64_t first_of_term_ = 0, committed_ = 0;
};

}  // namespace systole::cib_sync
