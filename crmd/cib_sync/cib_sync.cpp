// SPDX-License-Identifier: GPL-2.0-or-later
// Raft's log reduced to its newest entry. Three rules remain: only documents stamped in the leader's own term are
// counted, so a new leader restamps its document; a follower accepts nothing older than it has; and it acknowledges
// only in its current term.
#include "crmd/cib_sync/cib_sync.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/result.hpp"

namespace systole::cib_sync {

namespace {

std::string to_text(Stamp stamp) {
  return fmt::format("term {} of node {}, write {}", stamp.term.number, stamp.term.node.value, stamp.index);
}

}  // namespace

bool descends(const Stamped& newer, Stamp older) {
  if (older == Stamp{} || older.term == newer.stamp.term) return older.index <= newer.stamp.index;
  for (const Stamp& last : newer.history)
    if (last.term == older.term) return older.index <= last.index;
  // Older than the whole bounded history, and therefore not work that could still be lost.
  return newer.history.size() >= history_terms_max && older < newer.history.front();
}

CibSync::CibSync(NodeId self, std::size_t configured_nodes, membership::Mode mode, Stamped stored, bool fences)
    : self_(self),
      configured_(configured_nodes),
      mode_(mode),
      fences_(fences),
      head_(std::move(stored)),
      stored_(head_.stamp) {}

// ---- roles

std::vector<Effect> CibSync::lead(Term term, const std::set<NodeId>& members) {
  ensure(term.node == self_ && members.contains(self_));
  ensure(term > head_.stamp.term);
  term_ = term;
  leader_ = self_;
  leading_ = true;
  ready_ = false;
  members_ = members;
  forsaken_.clear();
  doubted_.clear();
  kept_.clear();
  if (!fences_ || members.size() == configured_) return restamp();
  ready_ = true;
  committed_ = head_.stamp.index;
  return {Ready{}};
}

/// The document may or may not be committed. With a new stamp, and stored by enough nodes, it is.
std::vector<Effect> CibSync::restamp() {
  if (!leading_ || is_restamped()) return {};
  if (head_.stamp != Stamp{}) head_.history.push_back(head_.stamp);
  if (head_.history.size() > history_terms_max) head_.history.erase(head_.history.begin());
  head_.stamp = {term_, head_.stamp.index + 1};
  first_of_term_ = head_.stamp.index;
  committed_ = head_.stamp.index - 1;
  std::vector<Effect> effects;
  put_head(effects);
  return effects;
}

std::vector<Effect> CibSync::follow(Term term, NodeId leader) {
  std::vector<Effect> effects;
  if (leading_) effects.push_back(Dropped{committed_});
  term_ = term;
  leader_ = leader;
  leading_ = ready_ = other_down_ = false;
  kept_.clear();
  confirmed_ = {};
  return effects;
}

std::vector<Effect> CibSync::members(const std::set<NodeId>& members) {
  const std::set<NodeId> before = std::exchange(members_, members);
  if (!leading_) return {};
  for (std::set<NodeId>* const nodes : {&forsaken_, &doubted_})
    std::erase_if(*nodes, [&](NodeId node) { return !members_.contains(node); });
  std::vector<Effect> effects;
  for (const NodeId node : members_)
    if (!before.contains(node) && is_restamped()) effects.push_back(Send{node, Replicate{term_, head_}});
  std::vector<Effect> safer = advance();  // with two nodes, no commit waits for one that is gone
  std::move(safer.begin(), safer.end(), std::back_inserter(effects));
  return effects;
}

// ---- leader

void CibSync::put_head(std::vector<Effect>& effects) {
  effects.push_back(Store{head_});
  for (const NodeId node : members_)
    if (node != self_) effects.push_back(Send{node, Replicate{term_, head_}});
}

CibSync::Proposed CibSync::propose(std::string document) {
  ensure(ready() && may_change());
  std::vector<Effect> effects = restamp();
  head_.document = std::move(document);
  ++head_.stamp.index;
  Proposed proposed{head_.stamp.index, std::move(effects)};
  put_head(proposed.effects);
  return proposed;
}

std::vector<Effect> CibSync::set_other_down(bool down) {
  if (std::exchange(other_down_, down) == down) return {};
  return advance();
}

bool CibSync::may_change() const {
  return !fences_ || other_down_ || (is_restamped() && members_.size() == configured_);
}

bool CibSync::safe(std::uint64_t index) const {
  const bool all_have_it =
      kept_.size() == configured_ && std::ranges::all_of(kept_, [&](const auto& kept) { return kept.second >= index; });
  return has_enough_copies(index) && (!fences_ || other_down_ || all_have_it);
}

bool CibSync::has_enough_copies(std::uint64_t index) const {
  const auto has = [&](NodeId node) {
    const auto found = kept_.find(node);
    return found != kept_.end() && found->second >= index;
  };
  if (mode_ != membership::Mode::majority)
    return std::all_of(members_.begin(), members_.end(),
                       [&](NodeId node) { return forsaken_.contains(node) || has(node); });
  const auto count = std::count_if(kept_.begin(), kept_.end(), [&](const auto& kept) { return kept.second >= index; });
  return static_cast<std::size_t>(count) > configured_ / 2;
}

std::vector<Effect> CibSync::reconfigure(const std::set<NodeId>& configured) {
  configured_ = configured.size();
  std::erase_if(kept_, [&](const auto& kept) { return !configured.contains(kept.first); });
  return advance();
}

std::vector<Effect> CibSync::advance() {
  if (!leading_) return {};
  std::uint64_t reached = committed_;
  for (const auto& [node, index] : kept_)
    if (index > reached && safe(index)) reached = index;
  std::vector<Effect> effects;
  // In mode fencing, the leader must be ready before a commit: it has to fence the node that prevents the commit.
  if (!ready_ && has_enough_copies(first_of_term_)) {
    ready_ = true;
    effects.push_back(Ready{});
  }
  if (std::exchange(committed_, reached) != reached) effects.push_back(Committed{committed_});
  return effects;
}

std::vector<Effect> CibSync::kept(NodeId from, const Replicated& kept) {
  if (!leading_ || kept.term != term_ || kept.stamp.term != term_ || kept.stamp.index > head_.stamp.index) return {};
  std::uint64_t& index = kept_[from];
  index = std::max(index, kept.stamp.index);
  if (index == head_.stamp.index) forsaken_.erase(from);
  doubted_.erase(from);
  return advance();
}

std::vector<Effect> CibSync::forsake(NodeId member) {
  ensure(member != self_);
  if (!leading_ || holds_head(member)) return {};
  forsaken_.insert(member);
  return advance();
}

std::vector<Effect> CibSync::ask_again(NodeId node) {
  if (!holds_head(node) || !doubted_.insert(node).second) return {};
  if (node == self_) return {Store{head_}};
  return {Send{node, Replicate{term_, head_}}};
}

bool CibSync::in_doubt(NodeId node) const {
  return leading_ && doubted_.contains(node);
}

// ---- follower

std::vector<Effect> CibSync::keep(NodeId from, const Replicate& keep) {
  const Stamped& theirs = keep.document;
  if (leading_ || from != leader_ || keep.term != term_ || theirs.stamp.term != term_) return {};
  // Sent again after the session was lost.
  if (theirs.stamp == stored_ && (confirmed_ != stored_ || stored_ != head_.stamp)) {
    confirmed_ = stored_;
    return {Send{from, Replicated{term_, stored_}}};
  }
  if (theirs.stamp == stored_) {  // the leader knows that it is stored, and checks whether this disk still works
    if (std::exchange(storing_again_, true)) return {};
    return {Store{head_}};
  }
  if (theirs.stamp < head_.stamp || (theirs.stamp == head_.stamp && !failed_)) return {};  // already being stored
  std::vector<Effect> effects;
  const bool ours_is_new =
      head_.stamp == Stamp{} || (mode_ != membership::Mode::majority && !descends(theirs, head_.stamp));
  const bool lost = ours_is_new && !head_.document.empty() && head_.document != theirs.document;
  if (lost)
    effects.push_back(Aside{
        head_,
        fmt::format("this node's configuration ({}) conflicts with that of node {} ({}), which has the later term",
                    to_text(head_.stamp), from.value, to_text(theirs.stamp))});
  head_ = theirs;
  failed_ = false;
  effects.push_back(Store{head_});
  effects.push_back(Adopted{});
  return effects;
}

std::vector<Effect> CibSync::message(NodeId from, const Message& message) {
  if (const auto* keep_this = std::get_if<Replicate>(&message)) return keep(from, *keep_this);
  return kept(from, std::get<Replicated>(message));
}

std::vector<Effect> CibSync::stored(Stamp stamp) {
  stored_ = std::max(stored_, stamp);
  storing_again_ = false;
  if (stamp.term != term_) return {};  // of an earlier term: no leader waits for it or may count it
  if (leading_) return kept(self_, Replicated{term_, stamp});
  if (!leader_) return {};
  confirmed_ = stamp;
  return {Send{leader_, Replicated{term_, stamp}}};
}

std::vector<Effect> CibSync::store_failed(Stamp stamp) {
  failed_ = stamp == head_.stamp;  // if it is sent again, it is stored again
  storing_again_ = false;
  if (!leading_ || stamp.term != term_ || stamp <= stored_) return {};
  ready_ = leading_ = false;
  return {Dropped{committed_}};
}

std::vector<Effect> CibSync::retry() {
  if (!std::exchange(failed_, false)) return {};
  return {Store{head_}};
}

bool CibSync::holds_head(NodeId node) const {
  return leading_ && kept_by(node) == head_.stamp.index;
}

std::uint64_t CibSync::kept_by(NodeId node) const {
  const auto found = kept_.find(node);
  return found == kept_.end() ? 0 : found->second;
}

}  // namespace systole::cib_sync
