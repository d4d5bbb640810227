// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the statements that a replica runs by itself. Its relay log has all of them, and has them first, but a file may
// be deleted before its end was read. Its binary log lasts, but has only DDL, because it logs other writes as rows. The
// server lists the events, because they may be encrypted or compressed. That is slow, so runs of rows are skipped by
// their headers.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/server/server.hpp"
#include "common/base/handles.hpp"

namespace systole::mysql {

Result<LogCursor> end_of_log(LocalServer& server, Deadline deadline);

class StatementLog {
 public:
  enum class Source { binary_log, relay_log };
  /// `settings` must outlive this object. Without a cursor, it begins at the end of the binary log, or at the beginning
  /// of the relay log.
  StatementLog(const Settings& settings, Source source, LogCursor cursor)
      : settings_(settings), is_relay_(source == Source::relay_log), cursor_(std::move(cursor)) {}

  struct Page {
    StatementEffects effects = {};
    bool is_last = true;
  };
  /// Reads the next events. A gap in the binary log gives unread_log. After an error, no statement was passed.
  Result<Page> read(LocalServer& server, const TableSet& unproven, Deadline deadline);
  /// Waits until the relay log grows. Returns false if it has not by the deadline, or if that is unknown.
  bool await_growth(Time deadline) const;
  /// Begins to note whether the events that are read from now on may change this table.
  void track(const ComparedTable& table);
  bool may_have_changed_table() const { return tracked_.empty(); }
  const LogCursor& cursor() const { return cursor_; }

 private:
  sql::Reply list(LocalServer& server, const LogCursor& from, std::size_t limit, Deadline deadline) const;
  Result<Page> skip_gap(LocalServer& server, Deadline deadline);
  Result<Page> turn_to_next_file(LocalServer& server, Deadline deadline);
  Result<void> find_folder(LocalServer& server, Deadline deadline);
  std::uint64_t skip_rows();
  void watch();
  Result<StatementEffects> effects_of(LocalServer& server, const std::vector<std::string>& statements,
                                      const TableSet& unproven, Deadline deadline) const;

  const Settings& settings_;
  const bool is_relay_;
  LogCursor cursor_, last_gap_;
  bool is_active_ = false;  // the server was writing to the cursor's file; one from before a crash ends without a sign
  std::string next_file_;   // it existed before the cursor's file was last read
  std::string watched_;     // the file whose changes `growth_` reports
  std::string tracked_;     // how an event names the table; empty after a change
  Fd growth_;
  std::optional<std::string> folder_;  // of the log, with a final slash
  std::vector<std::byte> buffer_;
};

}  // namespace systole::mysql
