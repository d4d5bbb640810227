// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/store/own_copy.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <ctime>

#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {

namespace {

/// Returns the folder, locked against other writers of the spare.
Result<Fd> lock_spare(const std::string& spare) {
  Fd folder(::open(folder_of(spare).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  for (const Time end = boot_time() + 1s; !folder || ::flock(folder.get(), LOCK_EX | LOCK_NB) != 0;)
    if (errno != EWOULDBLOCK || !pause_for(10ms, end)) return errno_error(fmt::format("lock '{}'", spare));
  return folder;
}

/// Replaces the file durably without a new block or inode: the spare gets the text, and the two change places. The
/// first flush completes the exchange of a writer that has died, or a power failure could make the spare the file
/// again.
Result<void> write_through_spare(const std::string& path, const std::string& spare, std::string_view text) {
  const auto folder = lock_spare(spare);
  if (!folder) return folder.error();
  const Fd fd(::open(spare.c_str(), O_WRONLY | O_CLOEXEC | O_NOFOLLOW));
  const bool is_written =
      fd && ::fsync(folder->get()) == 0 && ::write(fd.get(), text.data(), text.size()) == std::ssize(text) &&
      ::ftruncate(fd.get(), std::ssize(text)) == 0 && ::fsync(fd.get()) == 0 &&
      ::renameat2(AT_FDCWD, spare.c_str(), AT_FDCWD, path.c_str(), RENAME_EXCHANGE) == 0 && ::fsync(folder->get()) == 0;
  return is_written ? Result<void>() : errno_error(fmt::format("write '{}'", spare));
}

}  // namespace

OwnCopy::OwnCopy(const agents::Paths& paths, const std::string& resource)
    : path_(fmt::format("{}/records/{}", paths.state_dir, resource)),
      override_path_(path_ + ".forced"),
      spare_path_(path_ + ".spare"),
      state_(paths, resource) {}

Result<OwnCopy::Contents> OwnCopy::contents() const {
  const auto text = read_file(path_);
  if (!text) return text.error().code == Errc::not_found ? Result<Contents>(Contents{}) : text.error();
  const std::size_t line_end = std::min(text->find('\n'), text->size());
  const auto record = parse_record(text->substr(0, line_end)), deposed = parse_record(text->substr(line_end));
  if (record && record->exists() && deposed) return Contents{.present = *record, .deposed = *deposed};
  return Error{Errc::corrupt,
               fmt::format("'{}' is damaged, so this node does not know which database is the true one. If the other "
                           "nodes are running and this one should follow them, remove the file",
                           path_)};
}

Result<Record> OwnCopy::read() const {
  const auto found = contents();
  if (!found) return found.error();
  return found->present;
}

bool OwnCopy::was_primary_alone(const std::string& node) const {
  const auto found = contents();
  return !found || found->deposed.primary == node || (found->present.primary == node && found->present.in_sync.empty());
}

Result<void> OwnCopy::keep(const Record& record) const {
  const auto found = contents();
  if (!found && found.error().code != Errc::corrupt) return found.error();
  if (found && (is_newer(found->present, record) || found->present == record)) return {};
  const Record deposed = found ? deposed_alone(found->deposed, found->present, record) : Record{};
  if (const auto made = make_folder(folder_of(path_)); !made) return made;
  const std::string text = to_string(record) + (deposed.exists() ? "\n" + to_string(deposed) : "") + "\n";
  const auto written = write_file(path_, text, true);
  // Whatever has failed, this way flushes both the file and its name again.
  const auto spared = written ? written : write_through_spare(path_, spare_path_, text);
  return spared ? spared : Error{written.error().code, written.error().what + "; " + spared.error().what};
}

Result<void> OwnCopy::reserve_room() const {
  const std::string folder = folder_of(path_);
  struct statfs disk {};
  if (::statfs(folder.c_str(), &disk) != 0)
    return errno == ENOENT ? Result<void>() : errno_error(fmt::format("examine '{}'", folder));  // keep() makes it
  const bool has_room = disk.f_bavail > 0 && (disk.f_files == 0 || disk.f_ffree > 0);
  // The others, such as Btrfs and ZFS, may need new blocks to overwrite a file.
  const bool overwrites =
      std::ranges::contains(std::array<long, 3>{EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, TMPFS_MAGIC}, disk.f_type);
  if ((has_room || overwrites) && (disk.f_flags & ST_RDONLY) == 0 && ::access(spare_path_.c_str(), F_OK) == 0)
    return {};
  const auto lock = lock_spare(spare_path_);
  if (!lock) return lock.error();
  const auto written = write_file(spare_path_, "\n", true);  // root may have reserved blocks
  return written ? written : Error{written.error().code, folder + " is full or read-only"};
}

Result<void> OwnCopy::remove() const {
  for (const std::string& path : {path_, override_path_, spare_path_})
    if (const auto removed = remove_file(path); !removed) return removed;
  return state_.remove();
}

std::optional<Record> OwnCopy::operator_confirmed(const std::string& identity) const {
  const auto text = read_file(override_path_);
  if (!text) return std::nullopt;
  const auto lines = split(*text, '\n');
  if (lines.size() > 1 && !lines[1].empty() && lines[1] != identity) return std::nullopt;
  return parse_record(trim(lines[0]));
}

Result<void> OwnCopy::set_override(const Record& record, const std::string& identity) const {
  if (const auto made = make_folder(folder_of(override_path_)); !made) return made;
  return write_file(override_path_, fmt::format("{}\n{}\n", to_string(record), identity), true);
}

void OwnCopy::clear_override() const {
  ::unlink(override_path_.c_str());
}

Result<OwnCopy::SeenMembers> OwnCopy::seen_members() const {
  const auto state = state_.read();
  return state ? Result<SeenMembers>(state->members) : state.error();
}

void OwnCopy::keep_members(const SeenMembers& all) const {
  [[maybe_unused]] const auto kept = state_.change([&](State& state) { state.members = all; });
}

Result<Repairs> OwnCopy::repairs() const {
  const auto state = state_.read();
  return state ? Result<Repairs>(state->repairs) : state.error();
}

Result<void> OwnCopy::change_repairs(const std::function<void(Repairs&)>& change) const {
  return state_.change([&](State& state) {
    RepairProgress& progress = state.repairs.progress;
    const RepairProgress before = progress;
    change(state.repairs);
    if (progress != before) progress.since = progress.kind == RepairProgress::Kind::none ? "" : local_timestamp();
  });
}

}  // namespace systole::mysql
