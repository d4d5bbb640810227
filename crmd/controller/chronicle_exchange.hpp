// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps this node's chronicle, and exchanges entries with the other nodes. Witnesses take no part in the exchange,
// because entries name resources.
#pragma once

#include <map>
#include <variant>
#include <vector>
#include "crmd/controller/core.hpp"
#include "crmd/controller/outbox.hpp"

namespace systole::controller {

class ChronicleExchange : public StateMachine<ChronicleExchange> {
 public:
  struct ExtentFrom {
    NodeId node;
    wire::EntryNumbers extent;
  };
  struct EntriesFrom {
    NodeId node;
    std::vector<wire::ChronicleEntry> entries;
  };
  /// Saves and sends what is new. Many entries of one step of the core go together.
  struct Flush {};
  /// An entry without a time is about the present.
  using Event =
      std::variant<wire::ChronicleEntry, membership::PeerUp, membership::PeerLost, ExtentFrom, EntriesFrom, Flush>;
  using Effect = std::variant<SendTo, KeepChronicle>;

  ChronicleExchange(const Config& config, chronicle::Chronicle chronicle)
      : config_(config), chronicle_(std::move(chronicle)) {}

  const chronicle::Chronicle& chronicle() const { return chronicle_; }

 private:
  friend StateMachine;

  void on(Now now, wire::ChronicleEntry entry);
  void on(Now now, const membership::PeerUp& up);
  void on(Now /*now*/, const membership::PeerLost& lost) { theirs_.erase(lost.peer); }
  void on(Now now, const ExtentFrom& theirs);
  void on(Now now, const EntriesFrom& news);
  void on(Now now, Flush flush);

  const Config& config_;
  chronicle::Chronicle chronicle_;
  std::uint64_t flushed_ = 0;                    // the version that was last saved and sent
  std::map<NodeId, wire::EntryNumbers> theirs_;  // by node that is up: what its chronicle has
  Outbox<Effect> out_;
};

}  // namespace systole::controller
