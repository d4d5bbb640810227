// SPDX-License-Identifier: GPL-2.0-or-later
// Checks the invariants. Unlike any node, the judge sees all votes, leaders, stored documents, acknowledgements and
// accepted orders of the whole cluster.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "crmd/membership/membership.hpp"
#include "tests/sim/machine.hpp"

namespace systole::sim {

class Judge {
 public:
  Judge(membership::Mode mode, bool fencing)
      : mode_(mode), keeps_writes_(mode == membership::Mode::majority || (mode == membership::Mode::none && fencing)) {}

  void device_lied() { keeps_writes_ = mode_ == membership::Mode::majority; }
  void disk_lost(NodeId node) {
    std::erase_if(granted_, [&](const auto& vote) { return vote.first.first == node; });
  }
  /// While the judge looks away, nothing is a violation, and no write counts as acknowledged.
  void check_away(bool yes) {
    looks_away_ = yes;
    acknowledged_.clear();
  }

  void vote_written(NodeId node, const Vote& before, const Vote& after);
  /// `writes` are the client writes in the document that is now on the node's disk.
  void document_written(NodeId node, Stamp before, Stamp after, const std::vector<std::uint64_t>& writes);
  /// A packet is sent. `on_disk` is the sender's durable vote; `just_started` means that it started less than deadtime
  /// + takeover_delay ago, so that it must not vote yet.
  void sent(const membership::Transmit& transmit, const Vote& on_disk, bool just_started);
  void leads(NodeId node, Term term, const Vote& on_disk);
  void obeyed(NodeId node, Term term, std::uint64_t known_before);
  /// A leader starts to accept changes: its document must contain everything that was acknowledged in earlier terms.
  void ready(NodeId node, Term term, const std::set<std::uint64_t>& writes);
  /// A leader considers its documents up to this one safe. `on_disk` is how many of the nodes on its list have this
  /// document, or a newer one, on disk at that moment.
  void committed(NodeId leader, Stamp document, std::size_t on_disk, std::size_t listed);
  /// A client is told that its write is stored, perhaps long after the leader committed it. `oldest` is the lowest
  /// stamp of all documents on disk that contain the write.
  void acknowledged(NodeId node, std::uint64_t write, Stamp oldest);
  void finally(NodeId node, const std::set<std::uint64_t>& writes);
  void broken(std::string what) {
    if (!verdict_ && !looks_away_) verdict_ = std::move(what);
  }

  /// Returns the first violation.
  const std::optional<std::string>& verdict() const { return verdict_; }
  std::size_t acknowledged_writes() const { return acknowledged_.size(); }
  bool was_acknowledged(std::uint64_t write) const { return acknowledged_.contains(write); }

 private:
  std::optional<std::uint64_t> missing(const std::set<std::uint64_t>& writes, Term up_to) const;

  membership::Mode mode_;
  bool keeps_writes_;  // the mode promises that no acknowledged write is lost
  bool looks_away_ = false;
  std::map<std::uint64_t, NodeId> leader_of_;                   // by term number
  std::map<std::pair<NodeId, std::uint64_t>, NodeId> granted_;  // (voter, term number) → candidate
  // By write: the oldest document on any disk that contained it when it was acknowledged.
  std::map<std::uint64_t, Stamp> acknowledged_;
  std::map<Term, std::uint64_t> committed_;  // the highest index of each term
  // By write and term: the lowest index of a document on any disk that contains the write. All later documents of that
  // term contain it, too.
  std::map<std::uint64_t, std::map<Term, std::uint64_t>> written_;
  std::optional<std::string> verdict_;
};

}  // namespace systole::sim
