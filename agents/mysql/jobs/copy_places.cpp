// SPDX-License-Identifier: GPL-2.0-or-later
// Two folders beside each other are exchanged with a single rename. A mount point cannot be renamed, so its contents
// are moved one by one, and the file systole_exchange in it names the destination.
#include "agents/mysql/jobs/copy_places.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/mysql/server/owner.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {

namespace {

namespace fs = std::filesystem;

constexpr unsigned replaced_max = 9;
constexpr std::string_view hidden = ".systole-";

std::string without_links(const std::string& datadir) {
  std::error_code none;
  const fs::path real = fs::canonical(datadir, none);
  return real.empty() ? datadir : real.string();
}

/// Also true for a bind mount of a folder on the same disk, which cannot be renamed either.
bool is_mounted(const std::string& folder) {
  struct statx seen {};
  return ::statx(AT_FDCWD, folder.c_str(), 0, STATX_TYPE, &seen) == 0 &&
         (seen.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

bool exists(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0;
}

/// remove_all() follows no symbolic link, not even one that replaces a folder meanwhile.
Result<void> remove_folder(const std::string& path) {
  std::error_code failed;
  fs::remove_all(path, failed);
  if (failed) return Error{Errc::io, fmt::format("removing '{}': {}", path, failed.message())};
  return {};
}

Result<void> rename_to(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) == 0) return {};
  return errno_error(fmt::format("naming '{}' '{}'", from, to));
}

/// Moves everything except Systole's own folders, lost+found, and `but`. The folders are opened first, because the
/// server's user could replace them by symbolic links.
Result<void> move_contents(const std::string& from, const std::string& to, std::string_view but) {
  std::vector<std::string> names;
  std::error_code failed;
  for (const auto& entry : fs::directory_iterator(from, failed)) names.push_back(entry.path().filename().string());
  if (failed) return Error{Errc::io, fmt::format("reading '{}': {}", from, failed.message())};
  constexpr int flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
  const Fd old_folder(::open(from.c_str(), flags)), new_folder(::open(to.c_str(), flags));
  if (!old_folder || !new_folder) return errno_error(fmt::format("opening '{}' and '{}'", from, to));
  for (const std::string& name : names) {
    if (name.starts_with(hidden) || name == "lost+found" || name == but) continue;
    if (::renameat(old_folder.get(), name.c_str(), new_folder.get(), name.c_str()) != 0)
      return errno_error(fmt::format("moving '{}' from '{}' to '{}'", name, from, to));
  }
  if (auto flushed = flush_folder(to); !flushed) return flushed;
  return flush_folder(from);
}

/// Marks a database whose errant transactions are all archived.
DatadirMark mark_of_kept(const Settings& settings, const std::string& datadir) {
  return {settings, datadir, "kept"};
}

DatadirMark mark_of_exchange(const Settings& settings, const std::string& datadir) {
  return {settings, datadir, "exchange"};
}

}  // namespace

CopyPlaces::CopyPlaces(const Settings& settings)
    : settings_(settings), datadir_(without_links(settings.datadir)), mounted_(is_mounted(datadir_)) {}

std::string CopyPlaces::named(const std::string& name) const {
  return mounted_ ? fmt::format("{}/{}{}", datadir_, hidden, name) : fmt::format("{}{}{}", datadir_, hidden, name);
}

std::string CopyPlaces::replaced_name(unsigned number) const {
  return named(number == 1 ? "old" : fmt::format("old-{}", number));
}

std::vector<std::string> CopyPlaces::hidden_folders() const {
  std::vector<std::string> names;
  if (!mounted_) return names;
  for (const std::string& path : {incoming(), ready(), restoring(), named("leaving"), named("entering")})
    names.push_back(last_part(path));
  for (unsigned number = 1; number <= replaced_max; ++number) names.push_back(last_part(replaced_name(number)));
  return names;
}

Result<void> flush_file_system(const std::string& folder) {
  const Fd opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return opened && ::syncfs(opened.get()) == 0 ? Result<void>() : errno_error(fmt::format("flushing '{}'", folder));
}

Result<void> CopyPlaces::remove_incoming() const {
  // Root owns the folder if the preparation of the last copy was interrupted.
  if (exists(incoming()))
    if (auto own = Owner(settings_).provide_folder(incoming(), 0700); !own) return own;
  return remove_folder(incoming());
}

Result<void> CopyPlaces::begin_incoming() const {
  if (auto gone = remove_incoming(); !gone) return gone;
  return Owner(settings_).provide_folder(incoming(), 0700);
}

Result<void> CopyPlaces::make_ready() const {
  if (auto gone = remove_folder(ready()); !gone) return gone;
  if (auto named = rename_to(incoming(), ready()); !named) return named;
  return flush_folder(folder_of(ready()));
}

Result<std::string> CopyPlaces::free_name() const {
  for (unsigned number = 1; number <= replaced_max; ++number)
    if (!exists(replaced_name(number))) return replaced_name(number);
  return Error{Errc::exists, fmt::format("'{}' and older ones are still there, so no other database can be kept: check "
                                         "them and remove those that you do not need",
                                         replaced_name(replaced_max))};
}

Result<bool> CopyPlaces::adopt() const {
  const DatadirMark mark = mark_of_exchange(settings_, datadir_);
  if (!exists(ready()) && !mark.is_set()) return false;
  if (!mark.is_set()) {
    const auto old = free_name();
    if (!old) return old.error();
    if (!mounted_) {
      const auto done = exchange_folders(*old);
      return done ? Result<bool>(true) : done.error();
    }
    if (const auto marked = mark.set(*old + "\n"); !marked) return marked.error();
  }
  const auto done = exchange_contents();
  return done ? Result<bool>(true) : done.error();
}

Result<void> CopyPlaces::adopt_restored() const {
  if (auto unmarked = unmark_as_kept(); !unmarked) return unmarked;
  if (mounted_) {
    if (auto named = rename_to(restoring(), ready()); !named) return named;
    const auto adopted = adopt();
    return adopted ? Result<void>() : adopted.error();
  }
  // The former database never has the name restoring(), which the next restore deletes.
  const auto old = free_name();
  if (!old) return old.error();
  if (auto named = rename_to(restoring(), *old); !named) return named;
  if (::renameat2(AT_FDCWD, old->c_str(), AT_FDCWD, datadir_.c_str(), RENAME_EXCHANGE) != 0)
    return errno_error(fmt::format("putting the restored database '{}' in the place of '{}'", *old, datadir_));
  return flush_folder(folder_of(datadir_));
}

Result<void> CopyPlaces::exchange_folders(const std::string& old) const {
  if (::renameat2(AT_FDCWD, ready().c_str(), AT_FDCWD, datadir_.c_str(), RENAME_EXCHANGE) != 0)
    return errno_error(fmt::format("putting the copy '{}' in the place of '{}'", ready(), datadir_));
  if (auto named = rename_to(ready(), old); !named) return named;
  return flush_folder(folder_of(datadir_));
}

/// While the folder ready() exists, the old database is moved out. Then the copy is moved in.
Result<void> CopyPlaces::exchange_contents() const {
  const DatadirMark mark = mark_of_exchange(settings_, datadir_);
  const std::string entering = named("entering");
  const auto old = mark.text();
  if (!old) return old.error();
  if (folder_of(*old) != datadir_ || !last_part(*old).starts_with(hidden))
    return Error{Errc::corrupt, fmt::format("'{}' contains '{}', which is not a valid place for a replaced database",
                                            mark.path(), *old)};
  if (exists(ready())) {
    if (auto made = Owner(settings_).provide_folder(*old, 0700); !made) return made;
    if (auto left = move_contents(datadir_, *old, last_part(mark.path())); !left) return left;
    if (auto named = rename_to(ready(), entering); !named) return named;
    if (auto flushed = flush_folder(datadir_); !flushed) return flushed;
  }
  if (exists(entering)) {
    if (auto entered = move_contents(entering, datadir_, {}); !entered) return entered;
    if (auto gone = remove_folder(entering); !gone) return gone;
  }
  if (auto gone = mark.remove(); !gone) return gone;
  return flush_folder(datadir_);
}

std::vector<CopyPlaces::Replaced> CopyPlaces::replaced() const {
  std::vector<Replaced> all;
  for (unsigned number = 1; number <= replaced_max; ++number) {
    const std::string path = replaced_name(number);
    if (exists(path)) all.push_back({.path = path, .kept = mark_of_kept(settings_, path).is_set()});
  }
  return all;
}

Result<void> CopyPlaces::mark_as_kept(const std::string& receipts) const {
  return mark_of_kept(settings_, datadir_).set(receipts);
}

Result<void> CopyPlaces::unmark_as_kept() const {
  return mark_of_kept(settings_, datadir_).remove();
}

bool CopyPlaces::can_remove_replaced() const {
  return exists(named("leaving")) || std::ranges::any_of(replaced(), &Replaced::kept);
}

Result<void> CopyPlaces::remove_replaced() const {
  // Rename it first, so that a partly deleted database is never mistaken for a complete one.
  const std::string leaving = named("leaving");
  for (const Replaced& old : replaced()) {
    if (!old.kept) continue;
    if (auto gone = remove_folder(leaving); !gone) return gone;
    if (auto renamed = rename_to(old.path, leaving); !renamed) return renamed;
  }
  return remove_folder(leaving);
}

}  // namespace systole::mysql
