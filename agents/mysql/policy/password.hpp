// SPDX-License-Identifier: GPL-2.0-or-later
// Changes the replication password while replication continues (ADR 69). Each node moves towards the newest round that
// it sees, so a change needs no request once it has begun, and survives any change of roles. The primary's account
// accepts the new password before any node uses it, and the old one until no running node does.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "agents/mysql/protocol/ports.hpp"

namespace systole::mysql {

/// What the database says about its replication account. It is replicated with the account.
struct AccountState {
  PasswordRound round = {};
  bool keeps_old = false;  // the password before it is valid, too
};

class PasswordPort {
 public:
  virtual ~PasswordPort() = default;

  /// Returns the round of the password in this node's file.
  virtual PasswordRound own_round() = 0;
  /// Writes that round's password into the file.
  virtual Result<void> adopt(const PasswordRound& round) = 0;
  /// Tries that round's password on the node's server. Errc::permission: it is refused.
  virtual Result<void> log_in(const std::string& node, const PasswordRound& round, Time deadline) = 0;

  virtual Result<AccountState> account(Time deadline) = 0;
  /// Gives the account this round's password, and the one in the file if `keeps_old`. Then it stores the state.
  virtual Result<void> set_account(const AccountState& state, Time deadline) = 0;
};

class PasswordPolicy {
 public:
  /// Both must outlive this object.
  PasswordPolicy(const Instance& instance, PasswordPort& port) : instance_(instance), port_(port) {}

  /// Call this after RequestPolicy::step(), with the last reports. It sets the sample's part of the Tasks.
  void step(ServerView& seen, const std::map<std::string, Report>& reports);

 private:
  PasswordRound wanted_round(const ServerView& seen, const std::map<std::string, Report>& reports) const;
  Result<void> lead(const ServerView& seen, const std::map<std::string, Report>& reports);
  Result<void> follow(const std::map<std::string, Report>& reports);

  const Instance& instance_;
  PasswordPort& port_;
  std::optional<AccountState> account_;  // of a primary; nullopt: unknown
  bool awaits_reconnect_ = false;        // the receiver still uses the previous password
  PasswordRound wanted_;                 // of a primary
  Time next_attempt_{};
  std::string error_;  // of the last attempt
};

/// For a start, which must ask the primary before there is a helper. The node may have missed a change.
void catch_up_with_password(const Instance& instance, PasswordPort& port, Time deadline);

}  // namespace systole::mysql
