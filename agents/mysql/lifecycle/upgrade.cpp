// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/lifecycle/upgrade.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/mysql/copy/login_relay.hpp"
#include "agents/mysql/server/credentials.hpp"
#include "agents/mysql/server/data_version.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/replication.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {

namespace {

enum class UpgradeScope { system_tables, all_tables };

/// The program must be of the server's release, so one beside the server is preferred to one in PATH.
std::string upgrade_program(const Settings& settings) {
  const std::string beside = folder_of(settings.binary) + "/mariadb-upgrade";
  return ::access(beside.c_str(), X_OK) == 0 ? beside : "mariadb-upgrade";
}

/// The program writes to the datadir, so it runs as the server's user. Its statements are not logged: they neither
/// reach a replica, nor wait for one, nor become errant transactions. The agent's account may write despite read_only.
Result<void> run_upgrade_in(const std::string& scratch, const Settings& settings, UpgradeScope scope,
                            Deadline deadline) {
  const Owner owner(settings);
  const auto user = owner.user();
  if (!user) return user.error();
  if (auto given = owner.provide_folder(scratch, 0700); !given) return given;
  const auto relay = LoginRelay::open(settings, scratch, LoginRelay::Sessions::until_one_breaks);
  if (!relay) return relay.error();
  const auto options = SecretText::of(client_options(relay->socket(), relay->account()) + "skip-ssl\n", *user);
  if (!options) return options.error();
  Command command{.argv = {upgrade_program(settings), "--defaults-file=" + options->path(), "--force",
                           "--skip-write-binlog", "--silent", "--tmpdir=" + scratch},
                  .inherits = {options->fd()},
                  .as = *user};
  if (scope == UpgradeScope::system_tables) command.argv.emplace_back("--upgrade-system-tables");
  const auto ran = run_program(command, deadline.at());
  if (!ran) return ran.error();
  if (ran->code == 0) return {};
  constexpr std::size_t said_bytes_max = 400;
  const std::string said = join(words(ran->out + ran->err), " ");
  return Error{Errc::io, fmt::format("mariadb-upgrade exited with {}: {}", ran->code,
                                     said.substr(said.size() - std::min(said.size(), said_bytes_max)))};
}

/// `from` is noted first: in the manifest, and for the program in a file that the server's user can replace.
Result<void> run_upgrade(agents::Call& call, const Settings& settings, const Version& from, UpgradeScope scope,
                         Deadline deadline) {
  if (auto marked = upgrade_mark(settings).set(to_string(from)); !marked) return marked;
  if (auto noted = note_checked_version(settings, from); !noted) return noted;
  const auto scratch = ScratchFolder::in(call.paths().state, "systole-upgrade");
  return scratch ? run_upgrade_in(scratch->path(), settings, scope, deadline) : scratch.error();
}

/// mariadb-upgrade exits with 0 also if it could not rebuild a table.
Result<void> check_upgraded(const Settings& settings, Deadline deadline) {
  auto server = LocalServer::connect(settings, deadline.within(settings.sql_timeout));
  if (!server) return server.error();
  const auto left = find_outdated_table(*server, "'BASE TABLE', 'SYSTEM VERSIONED'", deadline);
  if (!left) return left.error();
  return left->empty() ? Result<void>() : Error{Errc::io, "mariadb-upgrade has left " + *left};
}

}  // namespace

Result<std::optional<Version>> outdated_system_tables(const Settings& settings, Log& log, Deadline deadline) {
  const auto data = read_data_version(settings);
  if (data && !data->checked) return std::optional<Version>();
  const auto program = data ? installed_version(settings, deadline) : data.error();
  if (!program) {  // the server itself refuses most data that it cannot use
    log.warning("cannot compare the server's version with that of its data: {}", program.error().what);
    return std::optional<Version>();
  }
  if (const std::string why = data->why_too_new_for(*program); !why.empty()) return Error{Errc::refused, why};
  return data->system_tables && data->system_tables->series() < program->series() ? data->system_tables : std::nullopt;
}

void upgrade_system_tables(agents::Call& call, const Settings& settings, const Version& from, Deadline deadline) {
  auto done = run_upgrade(call, settings, from, UpgradeScope::system_tables, deadline);
  // The program notes the new version even after this part, which would mislead the distribution's tools.
  if (done) done = note_checked_version(settings, from);
  if (done)
    call.log().notice("upgraded the system tables from MariaDB {}; 'systole mysql upgrade' checks the other tables",
                      series_of(from));
  else
    call.log().warning("the system tables are still those of MariaDB {}: {}", series_of(from), done.error().what);
}

Result<void> upgrade_all_tables(agents::Call& call, const Settings& settings, Deadline deadline) {
  auto server = LocalServer::connect(settings, deadline.within(settings.sql_timeout));
  if (!server) return server.error();
  const auto data = read_data_version(settings);
  if (!data) return data.error();
  const auto running = running_version(server->connection(), deadline.within(settings.sql_timeout));
  if (!running) return running.error();
  if (!data->needs_upgrade_for(*running)) return {};
  auto done = run_upgrade(call, settings, *data->checked, UpgradeScope::all_tables, deadline);
  if (done) done = check_upgraded(settings, deadline);
  return done ? upgrade_mark(settings).remove() : done;
}

const Release& ReleaseWatch::sample(const ServerProcess& process, const ServerView& seen) {
  const Time now = boot_time();
  if (now < next_check_ || !seen.answers || seen.longest_wait > settings_.ack_timeout / 4) return release_;
  next_check_ = now + 1s;
  const auto data = read_data_version(settings_);
  const Deadline deadline = Deadline::in(settings_.ack_timeout);
  // A report with a version also says whether the tables are old, so both must be known.
  if (LocalServer* const server = release_.running || !data ? nullptr : sampler_.server(deadline)) {
    if (const auto running = running_version(server->connection(), deadline)) release_.running = *running;
  }
  if (!release_.running) return release_;
  if (data) release_.old_tables = data->needs_upgrade_for(*release_.running);
  release_.replaced = release_.replaced || process.runs_replaced_program();
  const auto is_installing = release_.replaced ? is_package_manager_running() : false;
  release_.is_installing = !is_installing || *is_installing;
  if (release_.replaced) check_new_program();
  return release_;
}

/// Runs the program once for each new file. While packages are being installed, it may lack its libraries.
void ReleaseWatch::check_new_program() {
  struct stat about {};
  if (boot_time() < next_question_ || ::stat(settings_.binary.c_str(), &about) != 0) return;
  const std::pair file(about.st_ino, about.st_ctime);
  if (asked_ == file) return;
  next_question_ = boot_time() + 10s;
  const auto version = installed_version(settings_, Deadline::in(1s));
  release_.installed = version ? std::optional(*version) : std::nullopt;
  if (version) asked_ = file;
}

std::string why_versions_forbid_copy(agents::Call& call, const Settings& settings, const std::string& self,
                                     const std::string& donor, const sql::Endpoint& primary) {
  const auto soon = [&] { return Deadline::in(settings.sql_timeout); };
  Releases releases;
  if (const auto reports = ClusterManager(call.environment(), call.log(), call.meta().resource()).reports(soon().at()))
    releases = releases_of({.reports = *reports});
  if (const auto installed = installed_version(settings, soon())) releases[self].installed = *installed;
  if (releases[donor].running) return why_no_copy(releases, self, donor);
  if (auto connection = sql::Connection::open(primary, settings.replication, soon()))
    if (const auto running = running_version(*connection, soon())) releases[donor].running = *running;
  return why_no_copy(releases, self, donor);
}

}  // namespace systole::mysql
