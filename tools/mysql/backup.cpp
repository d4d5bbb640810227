// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/backup.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <filesystem>

#include "agents/mysql/backup/table_copy.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/daemon_link.hpp"
#include "common/os/interrupt.hpp"
#include "common/wire/request_event.hpp"
#include "services/control/requests.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

constexpr Duration beside_timeout = 24h;

Result<mysql::Timeline> archive_newest(const mysql::Backups& backups, const std::string& resource) {
  const Environment env = process_environment();
  const auto record = mysql::OwnCopy(agents::paths_from(env), resource).read();
  return record ? backups.archive(*record, agents::Attributes(env)) : record.error();
}

void try_to_archive(const mysql::Backups& backups, const std::string& resource) {
  say(fmt::format("Bringing '{}' up to date.\n", backups.folder()));
  if (const auto archived = archive_newest(backups, resource); !archived)
    say(fmt::format("Note: nothing was added to the archive: {}.\n", archived.error().what));
}

Result<void> serve_beside(const OwnServer& server, const mysql::Backups& backups, mysql::RestorePlan plan,
                          const std::string& workspace) {
  auto writable = backups.rebuild(plan, workspace, "beside", mysql::Backups::Restore::test);
  if (!writable) return writable.error();
  if (!server.traits().has_gtid_sets) {  // with innodb_read_only, the rows of prepared transactions would be visible
    const auto prepared = writable->session.ask("XA RECOVER FORMAT = 'SQL'", Deadline::in(tool_timeout));
    if (!prepared) return Error(prepared.error());
    for (std::size_t i = 0; i < prepared->rows.size(); ++i)
      if (const auto undone =
              writable->session.ask("XA ROLLBACK " + prepared->text(i, "data"), Deadline::in(beside_timeout));
          !undone && undone.error().number != 1402)  // it had changed nothing
        return Error(undone.error());
  }
  if (auto stopped = writable->stop(); !stopped) return stopped;
  const auto side = mysql::SideServer::start(server.settings, mysql::database_in(workspace), "beside",
                                             {"--read-only=ON", std::string(server.traits().sealing_option)});
  if (!side) return side.error();
  say(
      fmt::format("\nA read-only server has the database of that moment. In another terminal, run:\n  {} "
                  "--local-infile=0 --socket={}\n"
                  "Ctrl-C stops the server and deletes its files. That also happens after 24 hours.\n",
                  program_of(server.settings.product, mysql::Tool::client), side->process.socket()));
  for (const Time end = boot_time() + beside_timeout; !InterruptMark::is_set() && pause_for(100ms, end);) continue;
  return {};
}

/// The helper sends SIGTERM. Only an exit releases the server's lock if the disk of the backups hangs.
void end_backup(int) {
  constexpr std::string_view text =
      "systole mysql backup: terminated. If the cluster did that, 'systole events' says why\n";
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, text.data(), text.size());
  ::_exit(exit_code::error);
}

int exit_code_for(std::string_view verb, const Result<void>& done) {
  if (!done) complain(fmt::format("systole mysql {}: {}\n", verb, done.error().what));
  return done ? exit_code::ok : exit_code::error;
}

}  // namespace

Result<mysql::Backups> open_backups(const OwnServer& server, const BackupOptions& options, const std::string& resource,
                                    mysql::Backups::Use use) {
  if (::geteuid() != 0) return Error{Errc::permission, "this command needs root"};
  if (!server.faults.empty()) return Error{Errc::refused, join(server.faults, "; ")};
  const Environment env = process_environment();
  mysql::Settings settings = server.settings;
  settings.peers = mysql::PeerTls(agents::paths_from(env), resource);
  std::error_code none;
  if (!options.folder.empty())
    settings.backup.folder = std::filesystem::absolute(options.folder, none).lexically_normal();
  if (settings.backup.folder.empty())
    return Error{Errc::not_found, "the cluster takes no backups: run 'systole config set backup.to=DIRECTORY'"};
  return mysql::Backups::open(settings, resource, agents::Attributes(env).local_node(boot_time() + tool_timeout), use,
                              [](const std::string& step) { say(fmt::format("  - {}\n", step)); });
}

Result<mysql::RestorePlan> show_plan(const mysql::Backups& backups, const BackupOptions& options,
                                     const std::string& resource, bool reads_data) {
  const auto target = mysql::parse_target(options.until, options.skipped);
  if (!target) return target.error();
  try_to_archive(backups, resource);
  auto plan = backups.plan(*target, reads_data);
  if (plan) say(fmt::format("Restore of '{}':\n{}", resource, plan_in_words(*plan)));
  return plan;
}

int mysql_backup(const BackupOptions& options, const std::string& resource) {
  const auto backups = open_backups(server_of(resource), options, resource, mysql::Backups::Use::write);
  if (!backups) return refuse("backup", {backups.error().what});
  ::signal(SIGTERM, end_backup);
  const auto done = backups->back_up(false, [&] { return archive_newest(*backups, resource); });
  if (!done && done.error().code == Errc::exists) return refuse("backup", {"this node is taking a backup already"});
  return exit_code_for("backup", done);
}

int inspect_backups(const BackupOptions& options, const std::string& resource) {
  const OwnServer server = server_of(resource);
  const auto backups = open_backups(server, options, resource, mysql::Backups::Use::read);
  if (!backups) return refuse("restore", {backups.error().what});
  if (options.list) {
    try_to_archive(*backups, resource);
    const auto text = backups->list();
    if (text) say(without_controls(*text, "\n"));
    return exit_code_for("restore", text ? Result<void>() : text.error());
  }
  auto possible = options.beside ? Result<void>() : check_table_copy(server.settings, options.table, options.copy);
  const auto plan = possible ? show_plan(*backups, options, resource, false) : possible.error();
  const bool may_be_elsewhere = possible && !plan && plan.error().code == Errc::not_found && options.folder.empty();
  if (!plan)
    return refuse("restore",
                  {plan.error().what + (may_be_elsewhere ? ". These are only this node's backups: if --list "
                                                           "on another node has that moment, use --beside there"
                                                         : "")});
  const InterruptMark mark;
  if (!options.beside) {
    const auto copied = backups->fetch_table(*plan, options.table, options.copy);
    if (copied) say(*copied + ".\n");
    using Stage = wire::RequestEvent::Stage;
    SocketLink daemon;
    daemon.set_timeout(tool_timeout);
    control::report_request(
        daemon,
        {copied ? Stage::done : Stage::failed, "fetch", "", options.table, copied ? *copied : copied.error().what},
        resource);
    return exit_code_for("restore", copied ? Result<void>() : copied.error());
  }
  const auto alone = lock_command("beside", "'restore --beside'");
  if (!alone) return refuse("restore", {alone.error().what});
  const std::string workspace = backups->folder() + ".beside";
  const auto served = serve_beside(server, *backups, *plan, workspace);
  const auto gone = mysql::remove_tree(workspace);
  return exit_code_for("restore", served ? gone : served);
}

}  // namespace systole::tools
