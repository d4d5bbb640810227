// SPDX-License-Identifier: GPL-2.0-or-later
// The follower's state on this database's primary:
//   systole.source        the account on the source
//   systole.source_state  the stage and the progress
//   systole.source_steps  lists of statements that are to run later
#pragma once

#include "agents/mysql/follower_sql/source_server.hpp"
#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

/// Logs in to this node's server as the agent. Errc::refused: it is not the primary.
Result<sql::Connection> connect_to_primary(const Settings& settings);

/// These numbers are stored.
enum class StepList {
  queue = 0,      // received, but delayed
  accounts = 1,   // a change of the accounts that may be incomplete
  removal = 2,    // see AccountSteps
  opening = 3,    // privileges and scheduled events
  reopening = 4,  // for a cutover that is cancelled: a Closure, with its host as `schema`
  settings = 5,   // for the cutover to name: see missing_settings(); the names are in `schema`
};

class SourceTables : public FollowStore {
 public:
  /// `own` must outlive this object.
  explicit SourceTables(Dialogue& own) : own_(own) {}

  /// Begins with the stage `copying`. If this database follows a source already, only the account is replaced.
  void create(const SourceAccess& access, std::int64_t delay_s);
  void drop();
  /// Clients may be able to read the table, and the server's user can change it. So half of the password is a
  /// parameter, and so is all that decides who receives a password.
  SourceAccess access(const Settings& settings);
  /// Errc::not_found: this database follows no source.
  Result<FollowState> load() override;
  Result<void> change_stage(const FollowState& from, FollowStage to) override;
  void store_progress(const FollowState& state);

  void add(StepList list, const ReplayStep& step);
  ReplaySteps read(StepList list, std::uint64_t after = 0, unsigned most = UINT_MAX);
  void remove(StepList list, std::uint64_t up_to = UINT64_MAX);

 private:
  Result<void> update(const FollowState& state, const std::string& assignments);

  Dialogue& own_;
};

}  // namespace systole::mysql
