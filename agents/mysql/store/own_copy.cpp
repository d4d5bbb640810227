// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/store/own_copy.hpp"

#include <fmt/format.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>

#include "common/base/text.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {

OwnCopy::OwnCopy(const agents::Paths& paths, const std::string& resource)
    : path_(fmt::format("{}/records/{}", paths.state_dir, resource)),
      override_path_(path_ + ".forced"),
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
  return write_file(path_, to_string(record) + (deposed.exists() ? "\n" + to_string(deposed) : "") + "\n", true);
}

Result<void> OwnCopy::check_writable() const {
  struct statvfs disk {};
  if (::statvfs(folder_of(path_).c_str(), &disk) != 0) return {};  // keep() makes the folder
  if ((disk.f_flag & ST_RDONLY) == 0 && disk.f_bavail > 0 && (disk.f_files == 0 || disk.f_favail > 0)) return {};
  const std::string trial = path_ + ".trial";  // root may have reserved blocks
  if (const auto written = write_file(trial, "\n"); !written)
    return Error{written.error().code, folder_of(path_) + " is full or read-only"};
  return remove_file(trial);
}

Result<void> OwnCopy::remove() const {
  for (const std::string& path : {path_, override_path_})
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
