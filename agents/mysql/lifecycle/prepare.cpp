// SPDX-License-Identifier: GPL-2.0-or-later
// Checks and creates what a server needs.
#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "agents/kit/rights.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/lifecycle/sql_server.hpp"
#include "agents/mysql/protocol/exit_reasons.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/private_server.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "agents/mysql/workers/disk_check.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {

namespace {

using agents::Call;

Result<void> make_folder_for(const std::string& folder, const Owner& owner) {
  return is_folder(folder) ? Result<void>() : owner.provide_folder(folder, 0755);
}

/// Asks the kernel about the effective rights of this thread. The kernel also knows about access control lists and
/// read-only file systems.
bool may_write_to(const std::string& folder) {
  return ::faccessat(AT_FDCWD, folder.c_str(), W_OK | X_OK, AT_EACCESS) == 0;
}

// --- creating a database ---

bool is_creation_due(const Settings& settings) {
  return settings.enable_creation && !may_exist(settings.datadir + "/mysql");
}

/// Ends the server of mariadb-install-db, a script that its server may outlive for a moment.
void end_servers(const Settings& settings, Deadline deadline) {
  while (const auto left = ServerProcess::find(settings.place()))
    if (!left->signal(SIGKILL) || !left->ended_by(deadline)) return;
}

/// Marks a new database before it counts as complete. If the cluster had a primary before, it must not be promoted; if
/// there is a record, it also needs a copy of the primary's.
Result<void> mark_as_new(const Settings& settings, Call& call, Cluster& cluster, const Record& record) {
  if (!call.meta().is_promotable()) return {};
  bool recorded = record.exists();
  if (!recorded) {  // the start continues if it cannot read the cluster's record
    const ClusterManager shared(call.environment(), call.log(), call.meta().resource());
    const auto read = shared.record(call.deadline());
    if (!read) return read.error();
    recorded = read->exists();
  }
  if (!recorded) {
    const auto published = cluster.published_primary();
    if (!published) return published.error();
    if (published->empty()) return {};
  }
  call.log().warning(
      "the cluster had a primary before, so this new, empty database must follow one before it can be promoted");
  auto marked = MustFollow(settings).set();
  return marked && recorded ? EmptyMark(settings).set() : marked;
}

/// The database is made in a workspace, because an incomplete one would start as an empty one or not at all.
Result<void> create_database(const Lock& lock, const Settings& settings, Call& call, Cluster& cluster,
                             const Record& record, Deadline deadline) {
  if (may_exist(settings.datadir + "/ibdata1"))
    return Error{Errc::refused,
                 fmt::format("'{}' contains a part of a database (ibdata1), but not its directory mysql, so no new "
                             "database is created there: restore it, or empty the directory",
                             settings.datadir)};
  call.log().notice("'{}' contains no database: creating one, because of enable_creation", settings.datadir);
  const CopyPlaces places(settings);
  Settings fresh = settings;
  fresh.datadir = database_in(places.incoming());
  end_servers(fresh, deadline);
  auto made = create_workspace(settings, places.incoming());
  if (made)
    made = install_database(fresh, fresh.datadir, settings.additional, deadline.within(deadline.left() * 3 / 4));
  end_servers(fresh, deadline);
  if (made) made = mark_as_new(fresh, call, cluster, record);
  if (made) made = places.fill(lock, fresh.datadir);
  const auto gone = places.remove_incoming();
  return made ? gone : made;
}

}  // namespace

bool SqlServer::must_create_database() {
  return is_creation_due(settings_);
}

Result<Fd> open_error_log(const Settings& settings) {
  const char* const path = settings.log.c_str();
  constexpr int flags = O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC;
  const auto error = [&] { return errno_error(fmt::format("opening the log '{}'", settings.log)); };
  struct stat about {};
  if (::lstat(path, &about) == 0 && S_ISLNK(about.st_mode) && about.st_uid != 0 && ::geteuid() == 0)
    return Error{Errc::permission, fmt::format("the log '{}' is a symbolic link that root did not make", settings.log)};
  const auto user = Owner(settings).user();
  if (!user) return user.error();
  {
    const auto rights = agents::Rights::of(*user);
    if (!rights) return rights.error();
    Fd log(::open(path, flags, 0640));
    if (log) return log;
    if (errno != EACCES) return error();
  }
  if (::geteuid() != 0) return error();
  const auto folder = agents::open_trusted_folder(folder_of(settings.log), *user);
  if (!folder) return folder.error();
  // The server's user could have made the name a hard link to a file of root's; a link count of 1 excludes that.
  const std::string name = last_part(settings.log);
  Fd log(::openat(folder->get(), name.c_str(), flags | O_NOFOLLOW, 0640));
  if (!log || ::fstat(log.get(), &about) != 0) return error();
  if (!S_ISREG(about.st_mode) || about.st_nlink != 1)
    return Error{Errc::permission, fmt::format("the log '{}' is not a file that belongs to the server", settings.log)};
  // Before the file changes its owner: afterwards, the next start would not get here.
  if (const auto labelled = restore_label(settings.log); !labelled) return labelled.error();
  if (::fchown(log.get(), user->user, user->group) != 0) return error();
  return log;
}

Reply prepare_machine(const Lock& lock, const Settings& settings, Call& call, Cluster& cluster, const Record& record,
                      Deadline deadline) {
  const Owner owner(settings);
  if (!owner.user())
    return Reply{OcfCode::not_installed, fmt::format("user '{}' does not exist (parameter user)", settings.user)};
  if (settings.enable_creation)
    if (const auto made = make_folder_for(settings.datadir, owner); !made)
      return Reply{OcfCode::permission, made.error().what};
  for (const std::string& file : {settings.log, settings.pid, settings.socket})
    if (const auto made = make_folder_for(folder_of(file), owner); !made)
      return Reply{OcfCode::permission, made.error().what};
  for (const auto& [folder, parameter] :
       {std::pair{settings.datadir, "datadir"}, std::pair{folder_of(settings.pid), "pid"},
        std::pair{folder_of(settings.socket), "socket"}}) {
    const auto rights = owner.rights();
    if (rights && !may_write_to(folder))
      return Reply{
          OcfCode::permission,
          fmt::format("user '{}' cannot write to '{}' (parameter {}): make that user the owner of the directory",
                      settings.user, folder, parameter)};
  }
  // Fail at once: the server would need seconds to fail, and the promotion of another node would wait for it.
  if (is_full(settings.datadir))
    return Reply{OcfCode::error, fmt::format("{}: no space left in '{}'", server_disk_full, settings.datadir)};
  // It must answer: a killed server keeps listening while one of its threads waits for a disk.
  if (const auto other = LocalServer::connect(settings, deadline.within(1s), false);
      other || other.error().code == Errc::permission || other.error().code == sql::no_free_connection)
    return Reply{OcfCode::error,
                 fmt::format("a server with another datadir listens on '{}': stop it, or set the parameter socket",
                             settings.socket)};
  // A server could not replace root's files, which a manual start may have left.
  for (const std::string& file : {settings.pid, settings.socket})
    if (const auto gone = owner.remove_file(file); !gone) return Reply{OcfCode::permission, gone.error().what};
  if (!is_creation_due(settings)) return {};
  const auto made = create_database(lock, settings, call, cluster, record, deadline);
  if (made) return {};
  return Reply{OcfCode::error,
               fmt::format("cannot create a database in '{}': {}", settings.datadir, made.error().what)};
}

}  // namespace systole::mysql
