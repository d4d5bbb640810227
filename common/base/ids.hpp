// SPDX-License-Identifier: GPL-2.0-or-later
// Distinct types for names that must not be confused. A node has a name (the CIB's uname) and a number (nodeid of
// cluster.conf).
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

namespace systole {

template <class Tag>
struct Id {
  std::string value;
  auto operator<=>(const Id&) const = default;
  bool empty() const { return value.empty(); }
  template <class Archive>
  void fields(Archive& a) {
    a(value);
  }
};

using NodeName = Id<struct NodeNameTag>;
using ResourceId = Id<struct ResourceTag>;

/// The nodeid of cluster.conf: 1 … 4294967295; 0 means "no node".
struct NodeId {
  std::uint32_t value = 0;
  auto operator<=>(const NodeId&) const = default;
  explicit operator bool() const { return value != 0; }
  template <class Archive>
  void fields(Archive& a) {
    a(value);
  }
};

// Terms identify the leader that made a decision. Stamps order the versions of the configuration.

/// The period of one leader. It contains the node, so that two that lead separately at the same time never share a
/// term. Number 0 means none.
struct Term {
  std::uint64_t number = 0;
  NodeId node;  // the leader of this term
  auto operator<=>(const Term&) const = default;
  template <class Archive>
  void fields(Archive& a) {
    a(number)(node);
  }
};

/// The version of a configuration document: the term in which a leader last stamped it, and a count of the writes. A
/// higher stamp is newer.
struct Stamp {
  Term term;
  std::uint64_t index = 0;
  auto operator<=>(const Stamp&) const = default;
  template <class Archive>
  void fields(Archive& a) {
    a(term)(index);
  }
};

/// A document with its version. `history` has the last stamp of each earlier term from which it descends, oldest first,
/// up to a maximum number. It distinguishes an ancestor from a document with a different history.
struct Stamped {
  Stamp stamp;
  std::string document;
  std::vector<Stamp> history = {};
  bool operator==(const Stamped&) const = default;
  template <class Archive>
  void fields(Archive& a) {
    a(stamp)(document)(history);
  }
};

/// What a voter must never forget: the highest term it knows, and its vote in it.
struct Vote {
  std::uint64_t number = 0;
  NodeId voted_for;  // 0 if it has not voted in this term
  auto operator<=>(const Vote&) const = default;
  template <class Archive>
  void fields(Archive& a) {
    a(number)(voted_for);
  }
};

}  // namespace systole
