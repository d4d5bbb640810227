// SPDX-License-Identifier: GPL-2.0-or-later
// Marks of databases that cannot follow a primary as they are.
#pragma once

#include <string>
#include "agents/mysql/binlog/gtid.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

/// Errant transactions are being undone (rejoin.hpp), and the database is in an intermediate state.
class RejoinMark : public DatadirMark {
 public:
  explicit RejoinMark(const Settings& settings) : DatadirMark(settings, "rejoin") {}
  /// Returns the name of the receipt's folder, which is that of the first call.
  Result<std::string> set_once(const std::string& receipt) const;
};

/// The database was created empty although there is a primary, and needs a copy: if it followed from an empty position,
/// it would lack whatever the primary's binary logs no longer hold. The mark disappears with the database.
class EmptyMark : public DatadirMark {
 public:
  explicit EmptyMark(const Settings& settings) : DatadirMark(settings, "empty") {}
};

/// The database lacks data of its primary or has other data, and no error says so. The reason stays with the database:
/// when a replication filter is removed, the missing data is still missing.
class IncompleteMark : public DatadirMark {
 public:
  explicit IncompleteMark(const Settings& settings) : DatadirMark(settings, "incomplete") {}
  /// Stores the reason, unless one was stored before.
  Result<void> set_once(const std::string& reason) const;
  /// The same for callers that find the reason again at their next call; `found` may be empty. Returns the stored
  /// reason, or `found` with the error if it cannot be stored; "" if the copy is whole.
  [[nodiscard]] std::string note(const std::string& found) const;
};

/// The database is incomplete, but may have rows that the primary lacks: only a person can decide which one is right.
class UndecidedMark : public DatadirMark {
 public:
  explicit UndecidedMark(const Settings& settings) : DatadirMark(settings, "undecided") {}
};

// The mark of a server that was started as a replica. Crash recovery may have removed transactions that only the other
// nodes still have, so the server must not be promoted until it has caught up with a primary.

class MustFollow : public DatadirMark {
 public:
  explicit MustFollow(const Settings& settings) : MustFollow(settings, settings.datadir) {}
  /// The mark of a copy that the server does not use yet.
  MustFollow(const Settings& settings, const std::string& copy) : DatadirMark(settings, copy, "must_follow") {}
  /// Stores the position to reach, once a primary has reported it.
  void set_target(const GtidList& position) const;
  void clear_when_reached(const GtidList& applied) const;
};

}  // namespace systole::mysql
