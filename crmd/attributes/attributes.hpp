// SPDX-License-Identifier: GPL-2.0-or-later
// Node attributes that last as long as the node's membership (promotion scores, fail counts, pingd, …). Every node
// keeps all of them in memory, so that it can answer queries at once. The leader decides in which order changes take
// effect, and when (dampening) they become part of the status on which decisions are based.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cib/model/status.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::attributes {

struct Value {
  std::string text;
  bool is_private = false;  // never part of the CIB
  bool operator==(const Value&) const = default;
  template <class Archive>
  void fields(Archive& a) {
    a(text)(is_private);
  }
};
using OfNode = std::map<std::string, Value>;  // name → value
using Memory = std::map<NodeName, OfNode>;

/// See crmd/controller/mark_exchange.hpp. The greater one of two is valid.
struct Mark {
  std::uint64_t number = 0;  // counts the changes
  std::string text;
  std::string proof = {};  // that a node has made it
  auto operator<=>(const Mark&) const = default;
  template <class Archive>
  void fields(Archive& a) {
    a(number)(text)(proof);
  }
};
using Marks = std::map<std::string, Mark>;  // by node and name

/// A requested change. value may be "value++" or "value+=N"; nullopt deletes the attribute.
struct Change {
  NodeName node;
  std::string name;
  std::optional<std::string> value;
  std::optional<Duration> dampening;
  bool is_private = false;
  template <class Archive>
  void fields(Archive& a) {
    a(node)(name)(value)(dampening)(is_private);
  }
};

class Attributes {
 public:
  /// Returns the resulting text, or nullopt if the attribute is deleted. Errc::invalid: XML ids cannot contain this
  /// name. Errc::too_big: the value, or all attributes of the node together, exceed the limit.
  Result<std::optional<std::string>> apply(const Change& change);

  /// Every node needs it, because it may become the leader.
  void keep_dampening(const Change& change) {
    if (change.dampening) dampening_[change.name] = *change.dampening;
  }
  /// Leader: schedules the write of a change, after its dampening or, without one, at once. If the same value is
  /// already waiting, it does not wait longer: many agents repeat their value at each monitor.
  void schedule_write(Now now, const Change& change);
  /// Leader: the value is again the one that was written last.
  void cancel_write(const NodeName& node, const std::string& name) { waiting_.erase({node, name}); }
  /// Leader: removes and returns the (node, name) pairs whose write is due.
  std::vector<std::pair<NodeName, std::string>> due(Now now);
  Time next_deadline() const;

  const Memory& memory() const { return memory_; }
  const Value* find(const NodeName& node, const std::string& name) const;
  /// Returns whether any node has a private attribute with this name.
  bool has_private(const std::string& name) const;
  void replace(Memory memory) { memory_ = std::move(memory); }
  void replace(const NodeName& node, OfNode values) { memory_[node] = std::move(values); }
  void forget(const NodeName& node);
  /// Returns the names of a node's attributes that match a POSIX extended expression. Errc::invalid: the expression is
  /// not valid.
  Result<std::vector<std::string>> matching(const NodeName& node, const std::string& pattern) const;

 private:
  Memory memory_;
  std::map<std::string, Duration> dampening_;  // by attribute name
  struct Waiting {
    Time due{};
    std::optional<std::string> value;
  };
  std::map<std::pair<NodeName, std::string>, Waiting> waiting_;
};

}  // namespace systole::attributes
