// SPDX-License-Identifier: GPL-2.0-or-later
// Decides when readers come and go, so that they neither flap nor are all turned away at once because of lag. Pure.
//
// An error takes readers away at once. Lag does it in two steps. A late node first *marks* itself: it publishes that it
// wants to leave, with its present lag, which the mark keeps. After `settle` it reads what all nodes have published,
// and leaves only if another node stays: a reader without a mark, or one whose mark ranks lower (the node with the
// greatest lag leaves first, then names decide).
//
// The nodes cannot all leave, each relying on another. Proof for n nodes, if no view is older than v = settle/n:
//
//   Suppose that all have left. Each one relied on a node that was still a reader in its view. Follow these nodes one
//   by one. Each step leads to a node that ranks lower (marks never change), or whose mark was not seen. Ranks cannot
//   fall forever, so somewhere z relied on an x whose mark it did not see, and the chain leads from x back to z. When z
//   decided, x's mark was younger than v. Each node in the chain decided less than v after the one that it relied on
//   had left. So x decided less than n * v = settle after its own mark. But x waits for `settle`.
//
// A mark stays until its node wants readers again, because others may see its departure and the end of its mark in
// either order. If the node that stayed fails with an error, those that left only because of lag return.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.hpp"

namespace systole::mysql_replication {

/// What another node has published.
struct ReaderView {
  std::string node;
  bool reads = false;
  std::optional<std::int64_t> mark_ms = {};  // the lag in its mark; nullopt: no mark
};

/// Returns whether the node `self`, whose mark has the lag `mark_ms`, may leave.
bool may_leave(const std::string& self, std::int64_t mark_ms, const std::vector<ReaderView>& others);
bool anybody_reads(const std::vector<ReaderView>& others);

struct ReaderState {
  int value = -1;  // published: from 0 (no readers) to reader_failcount; -1: nothing yet
  std::int64_t changed_ms = -1;
  std::int64_t marked_ms = -1;  // -1: not marked
  std::int64_t mark_lag_ms = 0;
  std::int64_t asked_ms = -1;  // when it last asked whether any node has readers
};

enum class ReaderVerdict {
  read,       // the server is good
  as_it_was,  // nothing is known that requires a change
  leave,      // an error
  late,       // only because of lag, or because the agent sees nothing: leave if another node stays
};

enum class ReaderStep {
  keep,
  come,
  go,
  mark,           // publish the wish to leave
  unmark,         // withdraw it
  ask_to_leave,   // read the views; go if may_leave()
  ask_to_return,  // read the views; come if no node has readers
};

struct ReaderLimits {
  int full = 1;  // reader_failcount
  Duration dwell = 10s;
  Duration settle = 2s;
  Duration ask_again = 3s;
};

ReaderStep next_step(const ReaderState& state, ReaderVerdict reader_verdict, const ReaderLimits& limits,
                     std::int64_t now_ms);
/// Returns the state after the step. The steps that ask change nothing but asked_ms.
ReaderState after(ReaderState state, ReaderStep step, const ReaderLimits& limits, std::int64_t now_ms,
                  std::int64_t lag_ms);

}  // namespace systole::mysql_replication
