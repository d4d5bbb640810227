// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/copy/copy_places.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <set>

#include "agents/kit/rights.hpp"
#include "agents/mysql/server/log_stamp.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/process.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {

namespace {

namespace fs = std::filesystem;

constexpr unsigned replaced_max = 9;
constexpr std::string_view hidden = ".systole-";

/// Also true for a bind mount and for a subvolume: no file can be moved out of them, either.
Result<bool> is_mounted(const std::string& folder) {
  struct statx own {};
  struct statx parent {};
  if (::statx(AT_FDCWD, folder.c_str(), 0, STATX_TYPE, &own) != 0 ||
      ::statx(AT_FDCWD, folder_of(folder).c_str(), 0, STATX_TYPE, &parent) != 0)
    return errno_error(fmt::format("examining '{}'", folder));
  return (own.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 || own.stx_dev_minor != parent.stx_dev_minor;
}

/// The server's user could have replaced the folder by a symbolic link.
Fd open_folder(const std::string& path) {
  return Fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
}

/// Returns whether the server's user could move all files in the folder anyway.
bool is_open_to(const Owner& owner, const Fd& folder) {
  const auto rights = owner.rights();
  struct stat about {};
  if (!rights || ::fstat(folder.get(), &about) != 0) return false;
  return about.st_uid == ::geteuid() ||
         ((about.st_mode & S_ISVTX) == 0 && ::faccessat(folder.get(), ".", W_OK, AT_EACCESS) == 0);
}

/// Opens a folder in which root is to rename something. The server's user may have changed a part of the path since it
/// was resolved, so the folder must be out of that user's reach, or one that the user could change anyway.
Result<Fd> open_for_renaming(const Settings& settings, const std::string& path) {
  Fd folder = open_folder(path);
  if (!folder) return errno_error(fmt::format("opening '{}'", path));
  if (::geteuid() != 0 || is_open_to(Owner(settings), folder)) return folder;
  const auto user = Owner(settings).user();
  return user ? agents::open_trusted_folder(path, *user) : user.error();
}

/// Returns when the new name is on the disk.
Result<void> rename_to(const Settings& settings, const std::string& from, const std::string& to) {
  const auto source = open_for_renaming(settings, folder_of(from));
  if (!source) return source.error();
  const auto target = open_for_renaming(settings, folder_of(to));
  if (!target) return target.error();
  if (::renameat(source->get(), last_part(from).c_str(), target->get(), last_part(to).c_str()) != 0)
    return errno_error(fmt::format("renaming '{}' to '{}'", from, to));
  return flush_folder(folder_of(to));
}

/// Returns the datadir without links. Fails if the server's user may have led the path to a folder of another user. For
/// a missing datadir, that is the folder in which it would be created.
Result<std::string> resolve_datadir(const Settings& settings) {
  const std::string whole = normal_path(settings.datadir);
  std::string part = whole;
  while (part.size() > 1 && !may_exist(part)) part = folder_of(part);
  const auto real = resolve_path(part);
  if (!real) return real;
  const std::string target = *real == part ? whole : normal_path(*real + whole.substr(part.size()));
  if (*real == part || ::geteuid() != 0 || is_open_to(Owner(settings), open_folder(*real))) return target;
  const auto user = Owner(settings).user();
  const auto trusted = user ? agents::open_trusted_folder(part, *user) : user.error();
  if (trusted && real_path(part) == *real) return target;
  return Error{Errc::permission,
               fmt::format("'{}' leads to '{}', which does not belong to {}", part, *real, settings.user)};
}

/// Moves everything except Systole's own folders and lost+found.
Result<void> move_contents(const Settings& settings, const std::string& from, const std::string& to) {
  const auto names = list_folder(from);
  if (!names) return names.error();
  const Fd old_folder = open_folder(from), new_folder = open_folder(to);
  if (!old_folder || !new_folder) return errno_error(fmt::format("opening '{}' and '{}'", from, to));
  // The user may have changed a part of the path since it was resolved.
  if (!is_open_to(Owner(settings), old_folder) || !is_open_to(Owner(settings), new_folder))
    return Error{Errc::permission, fmt::format("'{}' and '{}' must belong to {}", from, to, settings.user)};
  for (const std::string& name : *names) {
    if (name.starts_with(hidden) || name == "lost+found") continue;
    if (::renameat(old_folder.get(), name.c_str(), new_folder.get(), name.c_str()) != 0)
      return errno_error(fmt::format("moving '{}' from '{}' to '{}'", name, from, to));
  }
  if (auto flushed = flush_folder(to); !flushed) return flushed;
  return flush_folder(from);
}

/// Marks a database whose errant transactions are all archived.
ManifestEntry mark_of_kept(const Settings& settings, const std::string& datadir) {
  return {settings, datadir, "kept"};
}

/// Returns whether the server gives this name to a file of the log, or of the index, that an option names.
bool is_file_of(const fs::path& log, bool is_index, const std::string& name) {
  const std::string whole = log.filename(), prefix = whole.substr(0, whole.find('.')) + ".";
  if (!name.starts_with(prefix)) return false;
  std::string_view end = std::string_view(name).substr(prefix.size());
  if (has({"index", "index_crash_safe", "~rec~"}, end)) return true;
  if (is_index) return name == whole;
  if (end.ends_with(".idx")) end.remove_suffix(4);
  return end == "state" || end == stamp_extension || (end.size() >= 6 && parse_int<std::uint64_t>(end));
}

/// MySQL finds undo tablespaces by this extension, and does not start if two have the same id.
constexpr std::string_view undo_extension = ".ibu";

std::string name_aside(const std::string& file, const std::string& time) {
  return fmt::format("{}/before-systole-{}.{}{}", folder_of(file), time, last_part(file),
                     file.ends_with(undo_extension) ? ".old" : "");
}

/// Adds the server's undo tablespaces below the folder. Like the server, it skips hidden folders; also those with a
/// whole database, such as the datadir and the replaced ones.
Result<void> add_undo_logs(const std::string& folder, const std::string& datadir, std::vector<std::string>& files) {
  const std::string own = real_path(datadir);
  struct stat home {};
  std::error_code failed;
  fs::recursive_directory_iterator each(real_path(folder), failed);
  if (failed == std::errc::no_such_file_or_directory) return {};
  if (::stat(own.c_str(), &home) != 0)
    return errno == ENOENT ? Result<void>() : errno_error(fmt::format("examining '{}'", own));
  for (; !failed && each != fs::end(each); each.increment(failed)) {
    const std::string path = each->path();
    if (last_part(path).starts_with('.') || path == own || path.starts_with(own + std::string(hidden)) ||
        (each->is_directory(failed) && may_exist(path + "/mysql.ibd")))
      each.disable_recursion_pending();
    else if (struct stat file{}; path.ends_with(undo_extension) && ::lstat(path.c_str(), &file) == 0 &&
                                 S_ISREG(file.st_mode) && file.st_uid == home.st_uid)
      files.push_back(path);
  }
  return failed ? errno_error(fmt::format("searching '{}'", folder), failed.value()) : Result<void>();
}

/// Calls `change` for each file, and flushes the folders. The server's user may have chosen these by a link.
template <class Change>
Result<void> change_logs(const Settings& settings, const std::vector<std::string>& files, Change change) {
  const auto rights = Owner(settings).rights();
  if (!rights) return rights.error();
  std::set<std::string> folders;
  for (const std::string& file : files) {
    if (change(file) != 0 && errno != ENOENT) return errno_error(fmt::format("changing the old log '{}'", file));
    folders.insert(folder_of(file));
  }
  for (const std::string& folder : folders)
    if (auto flushed = flush_folder(folder); !flushed) return flushed;
  return {};
}

}  // namespace

Result<std::vector<std::string>> old_logs(const std::string& datadir, const std::vector<std::string>& options) {
  std::vector<std::string> files;
  for (const std::string_view option : {"log-bin", "log-bin-index", "relay-log", "relay-log-index"}) {
    const fs::path log = fs::path(datadir) / option_value(options, option).value_or("");
    if (!leads_outside(datadir, log.parent_path())) continue;
    const std::string folder = real_path(log.parent_path());
    const auto names = list_folder(folder);
    if (!names) return names.error();
    for (const std::string& name : *names)
      if (is_file_of(log, option.ends_with("-index"), name)) files.push_back(folder + "/" + name);
  }
  for (const std::string& folder : split(option_value(options, "innodb-directories").value_or(""), ';'))
    if (folder.starts_with('/') && leads_outside(datadir, folder))
      if (const auto added = add_undo_logs(folder, datadir, files); !added) return added.error();
  return files;
}

Result<void> move_logs_aside(const Settings& settings, const std::vector<std::string>& files, const std::string& time) {
  return change_logs(settings, files,
                     [&](const std::string& file) { return ::rename(file.c_str(), name_aside(file, time).c_str()); });
}

Result<void> move_logs_back(const Settings& settings, const std::vector<std::string>& files, const std::string& time) {
  return change_logs(settings, files,
                     [&](const std::string& file) { return ::rename(name_aside(file, time).c_str(), file.c_str()); });
}

Result<void> flush_file_system(const std::string& folder) {
  const Fd opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return opened && ::syncfs(opened.get()) == 0 ? Result<void>() : errno_error(fmt::format("flushing '{}'", folder));
}

Result<void> remove_tree(const std::string& path) {
  std::error_code failed;
  fs::remove_all(path, failed);
  // The server's user can nest folders more deeply than that function can follow.
  if (failed == std::errc::too_many_files_open || failed == std::errc::filename_too_long)
    if (const auto ran = run_program(Command{.argv = {"rm", "-rf", "--", path}}, boot_time() + 1h);
        ran && ran->code == 0)
      return {};
  return failed ? errno_error(fmt::format("removing '{}'", path), failed.value()) : Result<void>();
}

Result<void> check_room(std::uint64_t bytes, const std::string& folder) {
  constexpr std::uint64_t room_to_spare = 64ULL << 20;
  struct statvfs room {};
  if (::statvfs(folder.c_str(), &room) != 0) return errno_error(fmt::format("examining '{}'", folder));
  const std::uint64_t free = static_cast<std::uint64_t>(room.f_bavail) * room.f_frsize;
  const std::uint64_t wanted = bytes + bytes / 10 + room_to_spare;
  if (free >= wanted) return {};
  return Error{Errc::refused, fmt::format("the copy needs {} in '{}', but only {} are free", size_in_words(wanted),
                                          folder, size_in_words(free))};
}

Result<void> create_workspace(const Settings& settings, const std::string& workspace) {
  if (auto gone = remove_tree(workspace); !gone) return gone;
  for (const std::string& folder : {workspace, database_in(workspace)})
    if (auto made = Owner(settings).provide_folder(folder, 0700); !made) return made;
  return copy_label(settings.datadir, workspace, Owner(settings));  // new files inherit it
}

Result<void> keep_persisted(const Settings& settings, const std::string& database,
                            const std::function<void(const std::string&)>& warn) {
  const auto rights = Owner(settings).rights();
  if (!rights) return rights.error();
  const auto text = read_file(settings.datadir + "/mysqld-auto.cnf");
  if (!text) return text.error().code == Errc::not_found ? Result<void>() : text.error();
  if (std::string copy = *text; remove_persisted(copy, {}))
    return write_file(database + "/mysqld-auto.cnf", *text, true, 0640);
  warn("mysqld-auto.cnf is damaged, so the new database does not have the settings that SET PERSIST has made here");
  return {};
}

CopyPlaces::CopyPlaces(const Settings& settings) : settings_(settings), datadir_(settings.datadir) {
  const auto real = resolve_datadir(settings);
  if (!real) {
    located_ = real.error();
    return;
  }
  datadir_ = *real;
  if (!may_exist(datadir_)) return;
  if (const auto mounted = is_mounted(datadir_))
    mounted_ = *mounted;
  else
    located_ = mounted.error();
}

std::string CopyPlaces::named(const std::string& name) const {
  return mounted_ ? fmt::format("{}/{}{}", datadir_, hidden, name) : fmt::format("{}{}{}", datadir_, hidden, name);
}

std::string CopyPlaces::replaced_name(unsigned number) const {
  return named(number == 1 ? "old" : fmt::format("old-{}", number));
}

std::vector<std::string> CopyPlaces::hidden_folders() const {
  std::vector<std::string> names{"lost+found"};
  // mariadb-backup reads these from the server, as a list with commas.
  if (const auto present = list_folder(datadir_))
    for (const std::string& name : *present)
      if (name.starts_with('.') && !name.starts_with(hidden) && !name.contains(',') && is_folder(datadir_ + "/" + name))
        names.push_back(name);
  if (!mounted_) return names;
  for (const std::string& path : {incoming(), ready(), restoring(), outgoing(), entering(), named("leaving")})
    names.push_back(last_part(path));
  for (unsigned number = 1; number <= replaced_max; ++number) names.push_back(last_part(replaced_name(number)));
  return names;
}

Result<std::string> CopyPlaces::free_name() const {
  for (unsigned number = 1; number <= replaced_max; ++number)
    if (!may_exist(replaced_name(number))) return replaced_name(number);
  return Error{Errc::exists, fmt::format("'{}' and older ones are still there, so no other database can be kept: check "
                                         "them and remove those that you do not need",
                                         replaced_name(replaced_max))};
}

bool CopyPlaces::is_moving() const {
  return !located_ || may_exist(outgoing()) || may_exist(entering());
}

bool CopyPlaces::is_pending() const {
  return may_exist(ready()) || is_moving();
}

Result<void> CopyPlaces::check_no_server() const {
  const auto server = ServerProcess::find(settings_.place());
  if (!server) return is_absent(server) ? Result<void>() : server.error();
  return Error{Errc::exists, fmt::format("the database in '{}' cannot be replaced while its server (pid {}) is running",
                                         datadir_, server->pid())};
}

Result<void> CopyPlaces::settle(const Lock& lock, const std::vector<std::string>& options) const {
  if (is_moving()) {
    const auto old = adopt(lock, options);
    return old ? Result<void>() : old.error();
  }
  if (!may_exist(ready())) return {};
  const auto name = free_name();
  return name ? rename_to(settings_, ready(), *name) : name.error();
}

Result<void> CopyPlaces::check_movable(const std::string& database) const {
  const auto names = list_folder(datadir_);
  if (!names) return names.error();
  for (const std::string& each : *names) {
    const std::string path = fmt::format("{}/{}", datadir_, each);
    struct statx about {};
    // A running server may have deleted the file meanwhile.
    if (::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, STATX_TYPE, &about) != 0 && errno != ENOENT)
      return errno_error(fmt::format("examining '{}'", path));
    if ((about.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0)
      return Error{Errc::refused, fmt::format("'{}' cannot be moved: unmount it", path)};
  }
  // Only an attempt shows a project quota or an encryption policy.
  const std::string file = fmt::format("{}move-test-{}", hidden, last_part(datadir_));
  const char* const name = file.c_str();
  const Fd from = open_folder(database), to = open_folder(datadir_);
  const bool moves = from && to && (::mknodat(from.get(), name, S_IFREG | 0600, 0) == 0 || errno == EEXIST) &&
                     ::renameat(from.get(), name, to.get(), name) == 0 &&
                     ::renameat(to.get(), name, from.get(), name) == 0;
  const int why = errno;
  for (const Fd* const folder : {&from, &to}) ::unlinkat(folder->get(), name, 0);
  if (moves) return {};
  const char* const advice = why == EXDEV ? " (make it a mount point; a bind mount is enough)" : "";
  return errno_error(fmt::format("moving a file from '{}' to '{}'{}", database, datadir_, advice), why);
}

Result<void> CopyPlaces::check_replaceable() const {
  if (!located_) return located_;
  if (auto there = check_mounted(settings_.datadir); !there) return there;
  if (const auto name = free_name(); !name) return name.error();
  // A workspace inherits the quota and the encryption of its parent, and so does a datadir that is yet to be created.
  return may_exist(datadir_) ? check_movable(folder_of(incoming())) : Result<void>();
}

Result<void> CopyPlaces::make_ready(const Lock& lock, const std::string& database,
                                    const std::optional<std::string>& archives) const {
  if (auto settled = settle(lock, {}); !settled) return settled;  // adopt() follows, and finds any old logs
  if (const auto name = free_name(); !name) return name.error();
  if (auto movable = check_movable(database); !movable) return movable;
  // An earlier attempt may have left the mark. A damaged manifest never counts as having it.
  const ManifestEntry kept = mark_of_kept(settings_, datadir_);
  if (auto marked = archives ? kept.set(*archives) : kept.remove(); !marked && marked.error().code != Errc::corrupt)
    return marked;
  if (auto flushed = flush_file_system(database); !flushed) return flushed;
  return rename_to(settings_, database, ready());
}

Result<void> CopyPlaces::move_out() const {
  if (auto alone = check_no_server(); !alone) return alone;
  if (auto made = Owner(settings_).provide_folder(outgoing(), 0700); !made) return made;
  if (auto flushed = flush_folder(folder_of(outgoing())); !flushed) return flushed;
  if (auto moved = move_contents(settings_, datadir_, outgoing()); !moved) return moved;
  return rename_to(settings_, ready(), entering());
}

Result<void> CopyPlaces::move_in() const {
  if (auto moved = move_contents(settings_, entering(), datadir_); !moved) return moved;
  return remove_tree(entering());
}

Result<void> CopyPlaces::retire_logs(const std::vector<std::string>& options) const {
  const auto logs = old_logs(settings_.datadir, options);
  if (!logs) return logs.error();
  const bool is_kept = mark_of_kept(settings_, outgoing()).is_set();
  const std::string time = std::to_string(std::time(nullptr));
  return change_logs(settings_, *logs, [&](const std::string& file) {
    // No option names an undo tablespace, so it may be of something else.
    return is_kept && !file.ends_with(undo_extension) ? ::unlink(file.c_str())
                                                      : ::rename(file.c_str(), name_aside(file, time).c_str());
  });
}

Result<std::string> CopyPlaces::adopt(const Lock&, const std::vector<std::string>& options) const {
  if (!located_) return located_.error();
  const auto is_ready = path_exists(ready());
  if (!is_ready) return is_ready.error();
  if (const auto moved = *is_ready ? move_out() : Result<void>(); !moved) return moved.error();

  const auto is_entering = path_exists(entering());
  if (!is_entering) return is_entering.error();
  if (const auto moved = *is_entering ? move_in() : Result<void>(); !moved) return moved.error();

  const auto has_replaced = path_exists(outgoing());
  if (!has_replaced) return has_replaced.error();
  if (!*has_replaced) return std::string();
  auto old = free_name();
  if (!old) return old;
  if (const auto retired = retire_logs(options); !retired) return retired.error();
  if (const auto renamed = rename_to(settings_, outgoing(), *old); !renamed) return renamed.error();
  return old;
}

Result<std::string> CopyPlaces::replace(const Lock& lock, const std::string& database,
                                        const std::vector<std::string>& options) const {
  if (const auto alone = check_no_server(); !alone) return alone.error();
  if (const auto decided = make_ready(lock, database); !decided) return decided.error();
  return adopt(lock, options);
}

Result<void> CopyPlaces::fill(const Lock&, const std::string& database) const {
  if (!located_) return located_;
  if (auto flushed = flush_file_system(database); !flushed) return flushed;
  if (auto renamed = rename_to(settings_, database, entering()); !renamed) return renamed;
  return move_in();
}

std::vector<CopyPlaces::Replaced> CopyPlaces::replaced() const {
  std::vector<Replaced> all;
  for (unsigned number = 1; number <= replaced_max; ++number) {
    const std::string path = replaced_name(number);
    if (may_exist(path)) all.push_back({.path = path, .kept = mark_of_kept(settings_, path).is_set()});
  }
  return all;
}

std::size_t CopyPlaces::count_set_aside() const {
  return static_cast<std::size_t>(std::ranges::count(replaced(), false, &Replaced::kept));
}

Result<void> CopyPlaces::abandon_incoming(const Lock&) const {
  return is_folder(incoming()) && !may_exist(named("leaving")) ? rename_to(settings_, incoming(), named("leaving"))
                                                               : Result<void>();
}

bool CopyPlaces::can_remove_replaced() const {
  return is_folder(named("leaving")) || std::ranges::any_of(replaced(), &Replaced::kept);
}

Result<void> CopyPlaces::discard(const std::string& database) const {
  const std::string leaving = named("leaving");
  if (auto gone = remove_tree(leaving); !gone) return gone;
  if (auto renamed = rename_to(settings_, database, leaving); !renamed) return renamed;
  return remove_tree(leaving);
}

Result<void> CopyPlaces::remove_replaced() const {
  for (const Replaced& old : replaced())
    if (auto gone = old.kept ? discard(old.path) : Result<void>(); !gone) return gone;
  return remove_tree(named("leaving"));
}

}  // namespace systole::mysql
