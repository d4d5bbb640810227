// SPDX-License-Identifier: GPL-2.0-or-later
// Changes of the CIB on the leader. They are checked one after the other, each against the result of the one before,
// and then given to CibSync. A tool gets its answer when the change is committed.
//
//   Submit ─▶ (queue) ─▶ CheckChange … ChangeChecked ─▶ CibSync::propose ─▶ Committed ─▶ AnswerTo
#pragma once

#include <deque>
#include <map>
#include <variant>
#include "crmd/controller/leader_state.hpp"
#include "crmd/controller/outbox.hpp"

namespace systole::controller {

class ChangeQueue : public StateMachine<ChangeQueue> {
 public:
  struct Submit {
    Origin origin;
    cib::Change change;
  };
  /// Begins to check the next change, unless a check is running. It must follow each other event, after that event's
  /// effects are carried out, because the check is based on their result.
  struct CheckNext {};
  using Event = std::variant<Submit, CheckNext, ChangeChecked, cib_sync::Committed, cib_sync::Dropped>;

  /// A change has edited the status section, which is not replicated as a part of the document.
  struct StatusEdited {
    cib::Status before, after;
  };
  /// CibSync has a new document.
  struct Proposed {};
  using Effect = std::variant<AnswerTo, CheckChange, wire::ChronicleEntry, cib_sync::Effect, StatusEdited, Proposed>;

  ChangeQueue(const LeaderState& state, cib_sync::CibSync& documents)
      : state_(state), sync_(documents), last_check_(state.first_number()) {}

  /// Returns true if a tool waits for a commit.
  bool awaits_commit() const { return !uncommitted_.empty(); }

 private:
  friend StateMachine;

  void on(Now now, Submit submitted);
  void on(Now now, CheckNext next);
  void on(Now now, ChangeChecked answer);
  void on(Now now, const cib_sync::Committed& document);
  void on(Now now, const cib_sync::Dropped& document);
  void apply(const Origin& origin, cib::ChangeResult changed);

  const LeaderState& state_;
  cib_sync::CibSync& sync_;
  std::deque<Submit> queue_;
  std::uint64_t last_check_;
  std::optional<cib::Status> checking_;                 // the status against which the first change is being checked
  std::multimap<std::uint64_t, AnswerTo> uncommitted_;  // by the index of the document
  Outbox<Effect> out_;
};

}  // namespace systole::controller
