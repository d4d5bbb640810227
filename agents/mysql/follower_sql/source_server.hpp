// SPDX-License-Identifier: GPL-2.0-or-later
// The server or the cluster that this database follows: how to reach it, its snapshots, and its binary log.
#pragma once

#include "agents/mysql/follower_sql/dump.hpp"

namespace systole::mysql {

struct SourceAccess {
  std::vector<std::string> hosts = {};  // HOST:PORT; of a cluster, that of each node
  sql::Account account = {};
  bool is_cluster = false, encrypts = true;
  std::vector<std::string> fingerprints = {};  // the source must have one of these certificates,
  std::string ca = {};                         // or else one that the authority in this file has signed
  std::string administrator = {};              // the account that closes a source that is not a cluster

  ReadFrom kind() const { return is_cluster ? ReadFrom::cluster : ReadFrom::old_server; }
};
/// The parameter source_access has all but the account, as HOST,…;ADMINISTRATOR;TRUST. TRUST is the authority's file,
/// fingerprints, `unverified` or `unencrypted`.
std::string to_string(const SourceAccess& access);
std::optional<SourceAccess> parse_source_access(const std::string& text);

/// Connects to one host. A later statement fails within half a minute if the link dies, whatever its deadline.
Result<sql::Connection> connect_to_source(const SourceAccess& access, const std::string& host, Product product);

/// Returns whether any server, whatever its release, applies the log of another one.
bool is_replicating(Dialogue& server);

class SourceServer {
 public:
  /// Of a cluster, it finds the primary. That host is the first in `access` afterwards.
  static Result<SourceServer> connect(SourceAccess& access, Product product, FirstError& error);

  Dialogue session;
  Version version = {};

  bool is_read_only();
  /// Returns the end of what is committed. A cluster has that on both nodes, unless it runs on one.
  SourcePosition committed();
  /// Calls `read` for a consistent state, and returns its position. Until the tables without transactions have been
  /// read, their writers wait.
  SourcePosition with_snapshot(const std::function<void(Snapshot&)>& read);

  /// Lets read_log() continue from there. Call one of the last two functions first.
  void seek(const std::string& position);
  /// Returns the next steps before that end; none if it is reached.
  ReplaySteps read_log(const SourcePosition& end);

 private:
  SourceServer(Dialogue its_session, SourceAccess access)
      : session(std::move(its_session)), access_(std::move(access)) {}
  std::optional<Dialogue> another_session();
  bool has_purged(const SourcePosition& from);
  void expect_no_long_statement();
  SourcePosition begin_snapshot(const std::function<void()>& lock_tables);

  SourceAccess access_;
  Dialect dialect_ = Dialect::usual();
  SourcePosition cluster_;              // the cluster's whole history, when it was last asked
  std::optional<Coordinates> log_end_;  // of an old server, from committed() until seek()
  std::optional<sql::Connection> log_;
  std::optional<Replayer> replayer_;
  std::string delivered_;  // the position after the last step
};

}  // namespace systole::mysql
