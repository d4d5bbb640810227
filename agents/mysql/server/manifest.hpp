// SPDX-License-Identifier: GPL-2.0-or-later
// The manifest: what is known about a database. It is the file systole_manifest in its datadir, so that it stays with
// the data, and it is one of the four stores (database-controller.md). Each of its entries is a mark with a text.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include "agents/mysql/binlog/history.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/settings.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

class ServerProcess;

class ManifestEntry {
 public:
  ManifestEntry(const Settings& settings, std::string_view name) : ManifestEntry(settings, settings.datadir, name) {}
  /// Marks the database in `folder`, which belongs to the same server's user.
  ManifestEntry(const Settings& settings, const std::string& folder, std::string_view name);
  /// If the manifest cannot be read, is_set() is false and may_be_set() is true. A mark that forbids something is
  /// tested with may_be_set(), and one that makes the agent replace or delete data with is_set().
  bool is_set() const;
  bool may_be_set() const;
  /// Returns when the mark is safely on the disk.
  Result<void> set(const std::string& text = {}) const;
  /// Returns the text without surrounding white space. Errc::not_found: the mark is not set.
  Result<std::string> text() const;
  /// Returns the text as it was written.
  Result<std::string> whole_text() const;
  /// Removing a mark that is not set succeeds.
  Result<void> remove() const;

 private:
  Result<void> enter(const std::optional<std::string>& text) const;

  Owner owner_;
  std::string name_, manifest_;
};

/// Removes all marks from the datadir, when its server leaves the cluster.
Result<void> remove_marks(const Settings& settings);

// Marks a database that was copied from another server and has not been started since. The mark contains the position
// at which replication continues. It is in the datadir because it describes the data there.

/// Marks the database in the folder `copy`. A copy's own positions are empty, so without the mark replication would
/// start from the beginning and repeat everything. `state` is the gtid_binlog_state to set (state_up_to()), or only the
/// position. It is empty if the other server's binary log contained no transaction yet.
Result<void> mark_as_copied(const Settings& settings, const std::string& copy, const GtidList& state);
/// Returns that state; nullopt if the database is not a copy or has been started. Errc::corrupt: it is a copy, but the
/// position is unknown.
Result<std::optional<GtidList>> copied_at(const Settings& settings);
/// Removes the mark when the positions are set.
Result<void> forget_copied(const Settings& settings);

// The identity of a database is a random word in its datadir. A new database, a copy, and the database on a replaced
// disk each have another identity, even if the node's name is the same.

inline ManifestEntry identity_mark(const Settings& settings) {
  return {settings, "identity"};
}
/// no_database: there is no database, or it has no identity yet.
Result<std::string> database_identity(const Settings& settings);
/// Like database_identity(), but a database without an identity gets one.
Result<std::string> give_identity(const Settings& settings);
/// Gives the database of `server` its identity back if the manifest has lost it, and returns whether it did. Does
/// nothing once that server has ended: the datadir may contain another database then, which must not pass for this one.
Result<bool> restore_identity(const Settings& settings, const ServerProcess& server, const std::string& identity,
                              bool is_incomplete);

/// An upgrade from the version in its text has begun, and its result has not been checked. mariadb-upgrade notes the
/// new version in a file of its own, even if it could not rebuild a table.
inline ManifestEntry upgrade_mark(const Settings& settings) {
  return {settings, "upgrade"};
}

/// The last values of server_id with which the server was read-only since its last promotion, which takes a new id. No
/// commit waits for a replica on such a server. So a transaction with one of these ids was acknowledged, unless its
/// session ended during the commit.
class ReadOnlyIds : public ManifestEntry {
 public:
  explicit ReadOnlyIds(const Settings& settings) : ManifestEntry(settings, "read_only_ids") {}
  Result<std::vector<std::string>> all() const;
  Result<void> add(std::initializer_list<std::uint32_t> ids) const;
};

// Marks of databases that cannot follow a primary as they are.

/// Errant transactions are being undone (rejoin.hpp), and the database is in an intermediate state.
class RejoinMark : public ManifestEntry {
 public:
  explicit RejoinMark(const Settings& settings) : ManifestEntry(settings, "rejoin") {}
  /// Returns the name of the archive's folder, which is that of the first call.
  Result<std::string> set_once(const std::string& archive) const;
};

/// The database was created empty although there is a primary, and needs a copy: if it followed from an empty position,
/// it would lack whatever the primary's binary logs no longer hold. The mark disappears with the database.
class EmptyMark : public ManifestEntry {
 public:
  explicit EmptyMark(const Settings& settings) : ManifestEntry(settings, "empty") {}
};

/// The database lacks data of its primary or has other data, and no error says so. The reason stays with the database:
/// when a replication filter is removed, the missing data is still missing.
class IncompleteMark : public ManifestEntry {
 public:
  explicit IncompleteMark(const Settings& settings) : ManifestEntry(settings, "incomplete") {}
  /// Returns the stored reason; "" if there is none.
  Result<std::string> reason() const;
  /// Stores the reason, unless one was stored before.
  Result<void> set_once(const std::string& reason) const;
  /// The same for callers that find the reason again at their next call; `found` may be empty. Returns the stored
  /// reason, or `found` with the error if it cannot be stored; "" if no reason is known. That does not prove a
  /// complete database, because the manifest may be unreadable: only reason() tells.
  [[nodiscard]] std::string note(const std::string& found) const;
};

/// The database is incomplete, but may have rows that the primary lacks: only a person can decide which one is right.
class UndecidedMark : public ManifestEntry {
 public:
  explicit UndecidedMark(const Settings& settings) : ManifestEntry(settings, "undecided") {}
};

// The mark of a server that was started as a replica. Crash recovery may have removed transactions that only the other
// nodes still have, so the server must not be promoted until it has caught up with a primary.

class MustFollow : public ManifestEntry {
 public:
  explicit MustFollow(const Settings& settings) : ManifestEntry(settings, "must_follow") {}
  /// Stores the position to reach, once a primary has reported it.
  Result<void> set_target(const History& position) const;
  void clear_when_reached(const History& applied) const;
};

}  // namespace systole::mysql
