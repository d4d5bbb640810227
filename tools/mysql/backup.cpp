// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql backup`. The copy is made and tested in DIR/next/copy, which belongs to the server's user. Root then
// moves it to files of its own, so that an intruder in the server can neither read nor change earlier backups.
#include "tools/mysql/backup.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <optional>
#include <utility>

#include "agents/kit/attributes.hpp"
#include "agents/mysql/jobs/copy.hpp"
#include "agents/mysql/jobs/copy_places.hpp"
#include "agents/mysql/jobs/copy_stream.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/mysql/server/options.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/client/tool.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "health/status.hpp"
#include "tools/mysql/backup_server.hpp"
#include "tools/mysql/setup.hpp"

namespace systole::tools {
namespace {

constexpr Duration backup_timeout = 24h, table_check_timeout = 1h;
constexpr std::int64_t backup_every_s = 24 * 3600;

/// Returns why this node's database may differ from the cluster's; "" if it does not.
std::string why_no_backup(const MysqlView& view) {
  if (view.cut_off) return view.self + " is cut off from the cluster";
  if (view.record.primary == view.self && is_primary(view)) return {};
  if (view.is_replicating(view.self) && view.why_incomplete(view.self).empty() &&
      view.repair.kind == mysql::RepairProgress::Kind::none)
    return {};
  return fmt::format("{} is neither the primary nor a working replica: see 'systole mysql status'", view.self);
}

class BackupRun {
 public:
  BackupRun(const BackupOptions& options, const MysqlView& view, const OwnServer& server, std::string folder)
      : options_(options), view_(view), server_(server), owner_(server.settings), folder_(std::move(folder)) {}

  Result<void> run() {
    if (auto made = make_folder(folder_of(folder_)); !made) return made;
    // The server's user must reach the folder next/copy, but must not list or lock this one.
    if (::mkdir(folder_.c_str(), 0700) == 0 ? ::chmod(folder_.c_str(), 0711) != 0 : errno != EEXIST)
      return errno_error(fmt::format("cannot create '{}'", folder_));
    const auto lock = lock_backups(folder_, owner_);
    if (!lock) return lock.error();
    if (auto gone = mysql::remove_tree(next_); !gone) return gone;
    if (auto found = find_newest(); !found) return found;
    // Neither a failure here nor one of the archive must prevent a backup.
    if (const auto removed = options_.daily || options_.keep != 0 ? remove_expired() : Result<void>(); !removed)
      say(fmt::format("Note: old backups stay: {}.\n", removed.error().what));
    // Only now, because the disk may have been full.
    if (newest_ && std::exchange(newest_->keep_days, keep_days_) != keep_days_)
      if (auto written = write_manifest(*newest_); !written) return written;
    Result<void> archived = continue_archive(std::nullopt);
    const std::int64_t age_s = newest_ ? std::time(nullptr) - newest_->time_s : -1;
    if (!options_.daily || age_s < 0 || age_s >= backup_every_s || newest_->series != product_series(server_)) {
      const auto taken = take();
      const auto gone = mysql::remove_tree(next_);
      if (!taken || !gone) return taken ? gone : taken;
      if (!archived) say(fmt::format("Note: {}.\n", std::exchange(archived, {}).error().what));
    }
    if (!archived) return archived;
    return options_.daily ? schedule() : Result<void>();
  }

 private:
  /// The newest readable backup says for how long backups are kept, unless the options do.
  Result<void> find_newest() {
    auto all = backups_in(folder_);
    if (!all) return all.error();
    all_ = std::move(*all);
    for (auto path = all_.rbegin(); path != all_.rend(); ++path) {
      auto backup = read_backup(*path);
      if (!backup && backup.error().code != Errc::corrupt) return backup.error();
      if (backup) return continue_from(std::move(*backup));
      say(fmt::format("Note: {}\n", backup.error().what));
    }
    return {};
  }

  Result<void> continue_from(Backup backup) {
    if (backup.resource != view_.resource)
      return Error{Errc::refused, fmt::format("'{}' has the backups of '{}': use another directory for '{}'", folder_,
                                              backup.resource, view_.resource)};
    if (options_.keep == 0) keep_days_ = backup.keep_days;
    if (backup.path == all_.back()) newest_ = std::move(backup);
    return {};
  }

  /// Forgets the newest backup if its archive has ended, so that a new one is taken.
  Result<void> continue_archive(const std::optional<mysql::History>& up_to) {
    if (!newest_) return {};
    auto log = ask_server_log(server_, view_.record.rewinds);
    if (!log) return log.error();
    if (up_to) log->committed = *up_to;
    const auto count = archive_log(*log, owner_, *newest_);
    if (!count && count.error().code != mysql::errc::archive_ended) return count.error();
    if (!count) {
      say(fmt::format("Note: {}.\n", count.error().what));
      newest_.reset();
    } else if (!up_to) {
      say(fmt::format("  - archived {}, up to GTID {}\n", plural(*count, "transaction"), to_string(newest_->archived)));
    }
    return {};
  }

  Result<void> take() {
    if (::mkdir(next_.c_str(), 0700) != 0 || ::chmod(next_.c_str(), 0711) != 0)
      return errno_error(fmt::format("cannot create '{}'", next_));
    if (auto fit = check_server_files(); !fit) return fit;
    Backup backup{.path = next_ + "/backup",
                  .resource = view_.resource,
                  .series = product_series(server_),
                  .keep_days = keep_days_,
                  .rewinds = view_.record.rewinds};
    say(fmt::format("  - copying the database on {}\n", view_.self));
    if (auto copied = copy_database(backup); !copied) return copied;
    if (auto proven = prove(backup); !proven) return proven;
    backup.archived = backup.position;
    if (auto stored = store_data(data_, owner_, backup); !stored) return stored;
    if (auto written = write_manifest(backup); !written) return written;
    if (const auto archived = continue_archive(backup.position); !archived)
      say(fmt::format("Note: the archive of the previous backup is incomplete: {}.\n", archived.error().what));
    const std::string path = folder_ + "/" + next_backup_name(all_, backup.time_s);
    if (::rename(backup.path.c_str(), path.c_str()) != 0) return errno_error(fmt::format("cannot create '{}'", path));
    if (auto flushed = flush_folder(folder_); !flushed) return flushed;
    backup.path = path;
    newest_ = backup;
    say(fmt::format("The backup '{}' is complete: {} as of {}, GTID {}.\n", path, size_in_words(backup.bytes()),
                    time_in_words(backup.time_s), to_string(backup.position)));
    // A log that cannot be archived must show now, and not when it is needed.
    if (auto archived = continue_archive(std::nullopt); !archived) return archived;
    return newest_ ? Result<void>() : Error{Errc::refused, "the binary log cannot be archived; see above"};
  }

  /// A server on the copy would open the files of a table with DATA DIRECTORY, which the running server is using.
  Result<void> check_server_files() const {
    const std::string_view question = server_.dialect[mysql::Phrase::uncopied_table];
    const auto table = MysqlClient(control_login(server_)).value(question, table_check_timeout);
    if (!table) return table.error();
    if (!table->empty())
      return Error{Errc::refused, fmt::format("{} cannot be backed up: it is outside of the datadir{}", *table,
                                              server_.traits().clones ? ", or does not use InnoDB" : "")};
    const auto bytes = mysql::size_of_database(server_.settings);
    if (auto fits = bytes ? mysql::check_room(*bytes, folder_) : bytes.error(); !fits) return fits;
    const auto rights = owner_.rights();
    if (!rights) return rights.error();
    if (::eaccess(next_.c_str(), X_OK) == 0) return {};
    return Error{Errc::permission, fmt::format("the user '{}' cannot reach '{}': run 'chmod o+x' on it and on the "
                                               "directories above it",
                                               server_.settings.user, folder_)};
  }

  Result<mysql::CopyPosition> locate(const mysql::Coordinates& place) const {
    const auto text = MysqlClient(control_login(server_))
                          .value(fmt::format("SELECT CONCAT(BINLOG_GTID_POS({}, {}), ';', @@global.gtid_binlog_state)",
                                             sql_literal(place.file), place.position),
                                 table_check_timeout);
    if (!text) return text.error();
    const std::vector<std::string> parts = split(*text, ';');
    const auto position = parts.size() == 2 ? mysql::parse_gtids(parts[0]) : std::nullopt;
    const auto known = parts.size() == 2 ? mysql::parse_gtids(parts[1]) : std::nullopt;
    if (!position || !known) return Error{Errc::invalid, "the server does not know the position of the copy"};
    return mysql::CopyPosition{*position, mysql::state_up_to(mysql::position_of(*position), *known)};
  }

  Result<void> copy_database(Backup& backup) const {
    const Deadline deadline = Deadline::in(backup_timeout);
    const auto with_time = [&](Result<void> transferred) {
      backup.time_s = std::time(nullptr);
      return transferred;
    };
    const auto clone = [&](const std::string& folder) {
      const std::string statement = "CLONE LOCAL DATA DIRECTORY = " + sql_literal(folder);
      return with_time(MysqlClient(control_login(server_)).run(statement, deadline.left()));
    };
    const auto back_up = [&](const std::string& folder) {
      return with_time(mysql::copy_locally(server_.settings, folder, "/run/systole-mysql-" + purpose_, deadline.at()));
    };
    const mysql::CopyTransport transport{clone, back_up, [&](const auto& place) { return locate(place); }};
    const auto copied = mysql::make_copy(server_.settings, workspace_, transport, deadline);
    if (!copied) return copied.error();
    backup.position = mysql::position_of(copied->position);
    backup.state = copied->state;
    return {};
  }

  /// Starts a server on the copy, which must be able to open each table. The copy forgets which server it came from.
  Result<void> prove(Backup& backup) const {
    auto side = SideServer::start(server_, data_, purpose_);
    if (!side) return side.error();
    const auto rows =
        MysqlClient(side->login)
            .ask(
                fmt::format("{}; SELECT COUNT(*), COALESCE(MAX(IF(ENGINE IS NULL, CONCAT(TABLE_SCHEMA, '.', "
                            "TABLE_NAME), NULL)), "
                            "''), {} FROM information_schema.TABLES WHERE TABLE_TYPE <> 'VIEW' AND TABLE_SCHEMA NOT IN "
                            "('information_schema', 'performance_schema')",
                            server_.dialect[mysql::Phrase::forget_replication],
                            server_.traits().has_gtid_sets ? "@@global.gtid_executed"
                                                           : sql_literal(to_string(backup.position))),
                table_check_timeout);
    if (!rows) return rows.error();
    const bool is_row = rows->size() == 1 && rows->front().size() == 3;
    const auto position = is_row ? mysql::parse_history(rows->front()[2]) : std::nullopt;
    if (!position) return Error{Errc::invalid, "the server on the copy does not report its position"};
    if (const std::string& table = rows->front()[1]; !table.empty())
      return Error{Errc::corrupt, fmt::format("the table {} cannot be opened in the copy", table)};
    backup.position = *position;
    if (auto stopped = side->stop(); !stopped) return stopped;
    say(fmt::format("  - a server starts on the copy, and finds {} tables\n", rows->front()[0]));
    mysql::Settings copy = server_.settings;
    copy.datadir = data_;
    if (auto gone = mysql::remove_marks(copy); !gone) return gone;
    return owner_.remove_file(data_ + "/auto.cnf");
  }

  /// Only age removes a backup. A new backup must not, because an account in the server can cause as many as it likes.
  /// A backup loses its name first, so that a part of it is never taken for a backup.
  Result<void> remove_expired() const {
    const auto expired = expired_backups(all_, keep_days_, std::time(nullptr));
    if (!expired) return expired.error();
    for (const std::string& old : *expired) {
      if (::rename(old.c_str(), next_.c_str()) != 0) return errno_error(fmt::format("cannot remove '{}'", old));
      const auto flushed = flush_folder(folder_);
      if (auto gone = flushed ? mysql::remove_tree(next_) : flushed; !gone) return gone;
      say(fmt::format("  - removed '{}', which the last {} do not need\n", old, plural(keep_days_, "day")));
    }
    return {};
  }

  /// Makes the status watch the age of the backups, and systemd repeat this command.
  Result<void> schedule() const {
    const Environment env = process_environment();
    const agents::Attributes attributes(env);
    const std::string name = std::string(health::backup_property) + view_.resource, set(health::backup_properties);
    const auto known = attributes.property(name, set, boot_time() + tool_timeout);
    if (!known && known.error().code != Errc::not_found) return known.error();
    // Another node may have a newer backup.
    const std::int64_t known_s = known ? parse_int<std::int64_t>(*known).value_or(0) : 0;
    if (newest_ && (known_s < newest_->time_s || known_s > std::time(nullptr) + backup_every_s))
      if (auto done = attributes.set_property(name, std::to_string(newest_->time_s), set, boot_time() + tool_timeout);
          !done)
        return done;
    if (systemd_runs()) return install_timer();
    if (::isatty(STDOUT_FILENO) != 0) say("Note: systemd is not running. Let cron run this command every 5 minutes.\n");
    return {};
  }

  Result<void> install_timer() const {
    std::error_code none;
    const std::string unit = "systole-backup-" + view_.resource, path = "/etc/systemd/system/" + unit;
    const std::string head =
        fmt::format("# Written by 'systole mysql backup --daily'.\n[Unit]\nDescription=Backup of the database {}\n",
                    view_.resource);
    const std::string service = fmt::format(
        "{0}After=systole.service pacemaker.service\nRequiresMountsFor={1}\n\n[Service]\nType=oneshot\n"
        "ExecStart={2} mysql backup --to {1} --daily {3}\n",
        head, folder_, std::filesystem::read_symlink("/proc/self/exe", none).string(), view_.resource);
    const std::string timer = head + "\n[Timer]\nOnCalendar=*:0/5\n\n[Install]\nWantedBy=timers.target\n";
    const auto present = read_file(path + ".service");
    const bool is_enabled = ::access(("/etc/systemd/system/timers.target.wants/" + unit + ".timer").c_str(), F_OK) == 0;
    if (present && *present == service && is_enabled) return {};
    if (auto written = write_file(path + ".timer", timer, true); !written) return written;
    if (auto written = write_file(path + ".service", service, true); !written) return written;
    if (const auto done = run_tool({"systemctl", "daemon-reload"}); !done) return done.error();
    if (const auto done = run_tool({"systemctl", "enable", "--now", unit + ".timer"}); !done) return done.error();
    say(fmt::format("{}.timer now archives the binary logs every 5 minutes, and takes a backup every day.\n", unit));
    return {};
  }

  const BackupOptions& options_;
  const MysqlView& view_;
  const OwnServer& server_;
  const mysql::Owner owner_;
  const std::string folder_, next_ = folder_ + "/next";
  const std::string workspace_ = next_ + "/copy", data_ = mysql::database_in(workspace_);
  const std::string purpose_ = "backup-" + view_.resource;
  std::vector<std::string> all_;  // before this run
  std::optional<Backup> newest_;
  unsigned keep_days_ = options_.keep != 0 ? options_.keep : Backup().keep_days;
};

}  // namespace

int mysql_backup(const BackupOptions& options, const MysqlView& view) {
  OwnServer server = server_for_backups(view.resource);
  if (std::string why = why_no_backup(view); !why.empty()) server.faults.push_back(std::move(why));
  if (mysql::is_switched_on(server.options, server.traits().encrypts_log))
    server.faults.emplace_back("the server encrypts its binary log, which cannot be archived then");
  if (mysql::is_switched_on(server.options, "log-bin-compress"))
    server.faults.emplace_back("the server compresses its binary log, whose statements cannot be checked then");
  const std::string folder = whole_path(options.folder);
  if (folder.find_first_of(" \t\n\"'\\%$;") != std::string::npos)
    server.faults.push_back(fmt::format("'{}' must not contain spaces, quotes or any of \\ % $ ;", folder));
  if ((folder + "/").starts_with(whole_path(server.settings.datadir) + "/"))
    server.faults.push_back(fmt::format("'{}' is inside the datadir: use another directory", folder));
  if (!server.faults.empty()) return refuse("backup", server.faults);
  // The servers that test the backups of a database have the same socket.
  const auto alone = lock_command("backup-" + view.resource, "backup of this database");
  if (!alone) return refuse("backup", {alone.error().what});
  const auto done = BackupRun(options, view, server, folder).run();
  if (done) return exit_code::ok;
  complain(fmt::format("systole mysql backup: {}\n", done.error().what));
  return exit_code::error;
}

}  // namespace systole::tools
