// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/archive_folder.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <fstream>

#include "agents/kit/attributes.hpp"
#include "agents/mysql/binlog/transactions.hpp"
#include "agents/mysql/protocol/errors.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/store/archives.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {

namespace {

namespace fs = std::filesystem;

constexpr Duration node_timeout = 5s;

/// Joins the tail of several logs into one: the magic number and the format description of the first log, then all
/// events from `begin` on, except those that only link files.
Result<void> write_tail(const std::string& path, const ErrantTransactions& errant, std::span<const LogFile> files) {
  const Fd out(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!out) return errno_error(fmt::format("making '{}'", path));
  Result<void> written;
  bool begun = false;
  for (const LogFile& file : files) {
    const bool first = file.path == errant.begin->path;
    begun = begun || first;
    if (!begun) continue;
    if (first) written = write_all(out.get(), path, chars_of(file.bytes.subspan(0, log_magic_bytes)));
    const auto read = read_events(file, [&](const LogEvent& event) {
      const bool format = event.type == event_format;
      const bool wanted =
          first ? format || (event.offset >= errant.begin->offset && !ties_files(event)) : !ties_files(event);
      if (wanted && written) written = write_all(out.get(), path, with_plain_savepoint(file, event));
      return written.has_value();
    });
    if (!read) return read.error();
    if (!written) return written;
  }
  if (::fsync(out.get()) != 0) return errno_error(fmt::format("flushing '{}'", path));
  return {};
}

/// Runs as the server's user, because it reads what the server wrote. That user cannot enter the folder, hence the
/// descriptors.
Result<void> run_binlog_tool(const ArchivePlace& at, const Settings& settings, const std::string& folder,
                             std::vector<std::string> options, std::string_view result, Deadline deadline) {
  const std::string name = program_of(settings.product, Tool::binlog);
  auto program = find_in_path(name, at.env);
  if (const std::string beside = folder_of(settings.binary) + "/" + name;
      !program && ::access(beside.c_str(), X_OK) == 0)
    program = beside;
  if (!program) return Error{Errc::not_found, fmt::format("there is no program '{}' in PATH", name)};
  auto user = Owner(settings).user();
  if (!user) return user.error();
  const std::string path = fmt::format("{}/{}", folder, result);
  const Fd in(::open((folder + "/tail.binlog").c_str(), O_RDONLY | O_CLOEXEC));
  const Fd out(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!in || !out) return errno_error(fmt::format("opening the files in '{}'", folder));
  const auto words = SecretText::of({});
  if (!words) return words.error();
  Command command{.argv = {*program, "--no-defaults"}, .as = std::move(*user)};
  command.argv.insert(command.argv.end(), options.begin(), options.end());
  command.argv.emplace_back("-");
  Child tool;
  if (const auto begun = tool.begin(command, {in.get(), out.get(), words->fd()}); !begun) return begun;
  if (!tool.ended_by(deadline.at())) return Error{Errc::timeout, fmt::format("{} did not end in time", name)};
  if (const int code = tool.reap(); code != 0) {
    const auto said = read_file(words->path());
    // Unless it was killed or had no room, it does not understand the log, as with temporal columns of MariaDB 10.0.
    std::error_code unknown;
    const bool has_room = std::filesystem::space(folder, unknown).available > 1 << 20 && !unknown;
    return Error{code == 1 && has_room ? errc::diverged : Errc::io,
                 fmt::format("{} failed ({}): {}", name, code, said ? trim(*said) : std::string_view())};
  }
  if (::fsync(out.get()) != 0) return errno_error(fmt::format("flushing '{}'", path));
  return {};
}

Result<void> write_readable(const ArchivePlace& at, const std::string& folder, const ErrantToArchive& what,
                            Deadline deadline) {
  auto readable = run_binlog_tool(at, what.settings, folder, {"--verbose", "--verbose", "--base64-output=decode-rows"},
                                  "tail.sql", deadline);
  if (what.fate != Fate::undone) return {};  // tail.sql is optional, because tail.binlog has all data
  if (!readable) return readable;
  return run_binlog_tool(at, what.settings, folder, {"--flashback", "--skip-annotate-row-events"}, "undo.sql",
                         deadline);
}

Result<void> write_summary(const ArchivePlace& at, const std::string& folder, const ErrantToArchive& what) {
  std::ifstream readable(folder + "/tail.sql");
  const ArchiveSummary archive{.resource = at.resource,
                               .node = at.node(),
                               .primary = what.primary,
                               .when = utc(std::time(nullptr)),
                               .fate = what.fate,
                               .acknowledged = was_acknowledged(at, what),
                               .why = what.errant.obstacle,
                               .base = what.errant.base,
                               .transactions = what.errant.transactions,
                               .rows = count_rows(readable),
                               .mysql_gtids = what.errant.gtids};
  return write_file(folder + "/summary", to_text(archive), true, 0600);
}

Result<void> fill(const ArchivePlace& at, const std::string& folder, const ErrantToArchive& what, Deadline deadline) {
  if (const auto made = make_folder(folder); !made) return made;
  if (const auto done = write_tail(folder + "/tail.binlog", what.errant, what.files); !done) return done;
  at.between_steps();
  if (const auto done = write_readable(at, folder, what, deadline); !done) return done;
  at.between_steps();
  if (const auto done = write_summary(at, folder, what); !done) return done;
  return flush_folder(folder);
}

Result<std::string> save(const ArchivePlace& at, const std::string& name,
                         const std::function<Result<void>(const std::string& folder)>& write) {
  if (!is_archive_name(name, at.resource))  // it may come from the manifest, which the server's user can write
    return Error{Errc::corrupt, fmt::format("'{}' is not a valid name of an archive", without_controls(name))};
  const std::string folder = fmt::format("{}/{}", at.folder, name);
  const std::string unfinished = fmt::format("{}/unfinished-{}", at.folder, at.resource);
  std::error_code failed;
  fs::remove_all(unfinished, failed);
  if (const auto made = make_folder(at.folder); !made) return made.error();
  fs::permissions(at.folder, fs::perms::owner_all, failed);  // the files contain users' data
  if (const auto filled = write(unfinished); !filled) {
    fs::remove_all(unfinished, failed);  // frees the space in case the disk is full
    return filled.error();
  }
  at.between_steps();
  fs::remove_all(folder, failed);  // left by an attempt that did not reach the undo
  fs::rename(unfinished, folder, failed);
  if (failed) return Error{Errc::io, fmt::format("naming '{}': {}", folder, failed.message())};
  if (const auto flushed = flush_folder(at.folder); !flushed) return flushed.error();
  return folder;
}

}  // namespace

bool was_acknowledged(const ArchivePlace& at, const ErrantToArchive& what) {
  if (what.fate == Fate::abandoned || what.fate == Fate::dropped) return what.fate == Fate::abandoned;
  const auto ids = ReadOnlyIds(what.settings).all();
  const bool was_alone = at.was_primary_alone();
  const auto is_of_client = [&](const ErrantTransaction& each) {
    if (!each.is_whole) return was_alone;
    if (each.maintenance || each.tables == std::set<TableName>{{"systole", "record"}}) return false;
    return was_alone || !ids || has(*ids, std::to_string(each.gtid.server));
  };
  // With an obstacle, the list may not show all changes.
  return (was_alone && !what.errant.obstacle.empty()) || std::ranges::any_of(what.errant.transactions, is_of_client);
}

std::string archive_name_of(const ArchivePlace& at, const ErrantToArchive& what) {
  const ErrantTransaction& last = what.errant.transactions.back();
  return archive_name(
      fmt::format("{}-{}{}", utc(last.time_s), last.name(), what.fate == Fate::dropped ? "-received" : ""), at.resource,
      was_acknowledged(at, what) ? Archives::lost : Archives::errant);
}

ArchivePlace archive_place(const agents::Call& call) {
  const auto node = [&call] { return agents::Attributes(call.environment()).local_node(boot_time() + node_timeout); };
  return {.folder = archives_folder(call.paths()),
          .resource = call.meta().resource(),
          .node = node,
          .env = call.environment(),
          .was_primary_alone = [&call, node] {
            return OwnCopy(call.paths(), call.meta().resource()).was_primary_alone(node());
          }};
}

Result<std::string> archive_errant(const ArchivePlace& at, const std::string& name, const ErrantToArchive& what,
                                   Deadline deadline) {
  return save(at, name, [&](const std::string& folder) { return fill(at, folder, what, deadline); });
}

Result<std::string> archive_possible_loss(const ArchivePlace& at, const std::string& old_folder,
                                          const std::string& why) {
  return save(
      at, archive_name(utc(std::time(nullptr)), at.resource, Archives::unknown), [&](const std::string& folder) {
        const auto made = make_folder(folder);
        return made ? write_file(folder + "/summary", possible_loss_text(at.node(), old_folder, why), true, 0600)
                    : made;
      });
}

Result<std::string> archive_errant_once(const ArchivePlace& at, const ErrantToArchive& what, Deadline deadline) {
  const std::string name = archive_name_of(at, what);
  if (::access(fmt::format("{}/{}/summary", at.folder, name).c_str(), F_OK) == 0)
    return fmt::format("{}/{}", at.folder, name);
  return archive_errant(at, name, what, deadline);
}

}  // namespace systole::mysql
