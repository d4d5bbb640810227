// SPDX-License-Identifier: GPL-2.0-or-later
// A cluster knows its remote copies by the table systole.remotes, in which each of them updates its row. The cluster
// never connects to them, and never waits for them.
#pragma once

#include "agents/mysql/follower/follower.hpp"
#include "agents/mysql/follower_sql/accounts.hpp"

namespace systole::mysql {

/// A copy loses its account unless it has reported by then.
inline constexpr std::chrono::hours remote_invitation_lasts{24};

/// A database that has taken over must never follow again, because that would undo the restore.
Error restored_before_cutover();

/// For the remote copy. See FollowerPort::report().
bool report_to_cluster(Dialogue& source, const std::string& user, const FollowState& state);
/// Returns a text that changes whenever the cluster closes itself; nullopt: accounts may be locked for a cutover now.
std::optional<std::string> closures_of(Dialogue& source);

struct NodeAddress {
  std::string node;
  std::string host;  // at which the other nodes reach its server
};

/// Returns a word that changes whenever a copy needs a new invitation to follow this server.
Result<std::string> server_known_as(const NodeAddress& server, const PeerTls& peers);

/// For the cluster's primary.
class Remotes {
 public:
  /// Both must outlive this object.
  Remotes(Dialogue& own, const Settings& settings) : own_(own), settings_(settings) {}

  /// Creates the copy's account and its row. An existing copy only gets the new password. `servers` are those that
  /// its invitation names; see server_known_as().
  void add(const std::string& name, const std::string& password, const Version& version,
           const std::vector<std::string>& servers);
  /// Returns what the copy has reported; 0 if it is new.
  std::int64_t delay_of(const std::string& name);
  /// Also opens this database again if it was closed for that copy.
  void remove(const std::string& name);
  /// Closes this database while a copy takes over or has done so, and opens it if that is cancelled. Reports
  /// whether each copy knows the server of this replica, unless its node is "".
  std::vector<FollowReport> supervise(const NodeAddress& replica);

 private:
  void drop_account(const std::string& name);
  void reopen(const std::string& name);

  Dialogue& own_;
  const Settings& settings_;
  bool has_closed_ = false;  // this server; its sessions and its scheduler are not replicated
};

}  // namespace systole::mysql
