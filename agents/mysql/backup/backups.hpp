// SPDX-License-Identifier: GPL-2.0-or-later
// Takes, tests and restores one node's backups (ADR 66). The caller only starts processes. Those that touch the backups
// or parse a log run as the user systole-backup; those that touch a database run as the server's user.
#pragma once

#include "agents/kit/attributes.hpp"
#include "agents/mysql/backup/archiver.hpp"
#include "agents/mysql/backup/plan.hpp"
#include "agents/mysql/backup/side_server.hpp"

namespace systole::mysql {

/// Returns the file that a command locks while it runs. It is not in /run/lock, where every user can create files.
inline std::string lock_file_of(std::string_view command) {
  return "/run/systole-mysql-" + std::string(command) + ".lock";
}

/// Returns the job or the command that has called Backups::back_up(), if it still runs.
Result<std::optional<ProcessId>> find_running_backup(const std::string& resource);

class Backups {
 public:
  using Progress = std::function<void(const std::string& step)>;
  enum class Use { read, write };

  /// The backups of this node are in Settings::backup.folder/RESOURCE-NODE, which `write` creates. For `read`, that
  /// setting may also name the folder of any node, or one backup. Fails if the server's user could change them.
  static Result<Backups> open(const Settings& settings, const std::string& resource, const std::string& node, Use use,
                              Progress progress);
  const std::string& folder() const { return folder_; }
  /// Of the installed server. Only its backups can be restored.
  const std::string& series() const { return series_; }
  /// See refresh_accounts().
  void refresh(const agents::Values& values) { refresh_accounts(settings_, values); }
  const ProcessUser& owner() const { return owner_; }

  /// Returns how the owner reaches the server of each node.
  Result<std::map<std::string, Connector>> servers(const agents::Attributes& attributes) const;
  /// Brings the archive up to the present, and returns the manifest of its timeline. `has_closed`: the caller has
  /// just made the primary read-only, so it still has the last write.
  Result<Timeline> archive(const Record& record, const agents::Attributes& attributes, bool has_closed = false) const;
  /// Removes what has expired, and describes the rest.
  Result<BackupReport> survey() const;
  /// Takes a backup of this node's server, `only_if_due` or in any case. Then it restores the previous one, applies the
  /// archive, and compares the two; from then on, this process has the lowest priority. `catch_up` must call archive().
  /// Errc::exists: another process is doing this. Errc::corrupt: the test has failed, which survey() reports, too.
  Result<void> back_up(bool only_if_due, const std::function<Result<Timeline>()>& catch_up) const;

  Result<std::string> list() const;
  /// The errors are those of plan_restore(). With `reads_data`, it also verifies the backup, which rebuild() does
  /// anyway.
  Result<RestorePlan> plan(const RestoreTarget& target, bool reads_data = false) const;
  /// Only a real restore may use the disk's reserve, and tables whose rows are elsewhere.
  enum class Restore { test, real };
  /// Creates the workspace, whose database has the backup and the planned transactions, and returns its server.
  /// Errc::corrupt: a file is damaged, or the applier refuses a transaction. Ctrl-C ends it (InterruptMark).
  /// If it has to begin with the backup before, it changes the plan.
  Result<SideServer> rebuild(RestorePlan& plan, const std::string& workspace, const std::string& purpose,
                             Restore kind) const;
  /// Rebuilds the database, and calls copy_table(). Errc::exists: another process is doing this.
  Result<std::string> fetch_table(RestorePlan plan, const std::string& table, const std::string& copy) const;
  /// See branch_timeline(). Without it, the moments from a restore to the next backup cannot be restored.
  Result<void> branch(const RestorePlan& plan, const std::string& identity) const;

 private:
  Backups() = default;
  Result<Backup> copy_database(const Timeline& timeline, const std::string& workspace) const;
  Result<void> take(const std::function<Result<Timeline>()>& catch_up, const std::string& workspace) const;
  Result<void> prove(const std::string& workspace) const;
  Result<void> compare(const Backup& previous, Backup& newest, const std::string& workspace) const;
  Result<void> write_relay_log(const RestorePlan& plan, const std::string& datadir) const;
  Result<void> run_tar(const std::string& datadir, Backup& backup, bool packs) const;
  std::int64_t due_s() const;

  Settings settings_;
  std::string resource_, node_, folder_, first_, series_;
  bool is_own_ = false;             // else the archive is not continued
  bool has_begun_earlier_ = false;  // than the plan of rebuild()
  Use use_ = Use::read;
  ProcessUser owner_, server_user_;
  Progress progress_;
};

}  // namespace systole::mysql
