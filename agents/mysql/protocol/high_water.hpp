// SPDX-License-Identifier: GPL-2.0-or-later
// The high-water mark of a database is a position that it had on its disk. The other members keep it, so a database
// that was restored from a snapshot is found to be below its own mark (ADR 83). Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "agents/mysql/protocol/sync_events.hpp"

namespace systole::mysql {

/// Returns whether a text is neither empty nor a mark. A database on which the record relies counts as below it.
bool is_garbled(std::string_view mark);
/// Returns whether the mark is valid under this record, and `position` lacks some of it. Whatever removes transactions
/// on purpose changes the record first, and thereby ends the mark.
bool is_below_mark(std::string_view mark, const Record& record, const std::string& self, const History& position);

/// Makes marks from the samples of a server. A mark must never be ahead of the disk, or it would keep a database from
/// resuming after a power loss.
class MarkMaker {
 public:
  /// Call this about once a second. Returns a mark when one is due.
  std::optional<std::string> step(Time now, const ServerView& seen, const Record& record, const std::string& self);

 private:
  std::string scope_;
  History candidate_, last_;
  Time since_{};
};

}  // namespace systole::mysql
