// SPDX-License-Identifier: GPL-2.0-or-later
// Saves the transactions that a database gives up in a folder of their own (archive_summary.hpp). The folder gets its
// final name once it is complete and on the disk.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "agents/kit/agent.hpp"
#include "agents/mysql/binlog/archive_summary.hpp"
#include "agents/mysql/server/settings.hpp"
#include "common/base/result.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

struct ArchivePlace {
  std::string folder;  // the parent folder of all archives
  std::string resource;
  std::function<std::string()> node;            // called only when something is written, because it may run a program
  Environment env;                              // for the PATH of mariadb-binlog
  std::function<void()> between_steps = [] {};  // tests end the process there
  std::function<bool()> was_primary_alone = [] { return false; };  // see OwnCopy
};

/// Returns the place for archives of the call's resource. `call` must outlive the result.
ArchivePlace archive_place(const agents::Call& call);

struct ErrantToArchive {
  const Settings& settings;          // of the server that wrote the logs
  const ErrantTransactions& errant;  // its `begin` is set
  std::span<const LogFile> files;
  std::string primary;
  Fate fate = Fate::undone;
};

/// Returns whether clients may rely on some of these transactions: the node was the primary alone, or they wrote to a
/// read-only server. The agent's own rows do not count.
bool was_acknowledged(const ArchivePlace& at, const ErrantToArchive& what);

/// Always the same for the same tail, so that it is saved only once: 2026-11-29T14:05:59Z-0-1041-7[-received|-lost]-db.
std::string archive_name_of(const ArchivePlace& at, const ErrantToArchive& what);

/// Saves the tail and returns the path of its folder. undo.sql is created only for Fate::undone, and only then is it an
/// error if mariadb-binlog cannot be run.
Result<std::string> archive_errant(const ArchivePlace& at, const std::string& name, const ErrantToArchive& what,
                                   Deadline deadline);

/// Calls archive_errant() with that name, unless the archive exists already.
Result<std::string> archive_errant_once(const ArchivePlace& at, const ErrantToArchive& what, Deadline deadline);

/// Saves an archive without transactions, which says that the replaced database in `old_folder` may have acknowledged
/// writes that the primary lacks. `why` no log shows them.
Result<std::string> archive_possible_loss(const ArchivePlace& at, const std::string& old_folder,
                                          const std::string& why);

}  // namespace systole::mysql
