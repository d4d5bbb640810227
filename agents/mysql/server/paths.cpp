// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/paths.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "agents/mysql/protocol/exit_reasons.hpp"
#include "agents/mysql/server/options.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {
namespace {

std::string normal_path(const std::filesystem::path& path) {
  return (path / "").lexically_normal().parent_path();
}

Result<std::string> text_if_present(const std::string& path) {
  auto text = read_file(path, 64 << 20);
  return !text && text.error().code == Errc::not_found ? std::string() : text;
}

Result<std::vector<std::string>> expected_mounts() {
  const auto table = text_if_present("/etc/fstab");
  if (!table) return table.error();
  std::vector<std::string> all = mount_points(*table);
  const std::string folder = "/etc/systemd/system/";
  const auto units = list_folder(folder);
  if (!units) return units;
  for (const std::string& unit : *units) {
    if (!unit.ends_with(".mount") || real_path(folder + unit) == "/dev/null") continue;  // the link masks a unit
    const auto text = text_if_present(folder + unit);
    if (!text) return text.error();
    if (const auto where = between(*text + "\n", "\nWhere=", "\n")) all.push_back(normal_path(trim(*where)));
  }
  return all;
}

Result<void> check_folder_mounted(const std::string& folder, std::vector<std::string> expected) {
  const auto real = resolve_path(folder);  // this also triggers an automount
  if (!real) return real.error();
  for (std::string path = *real; path.size() > 1; path = folder_of(path)) {
    std::error_code no_link;
    if (const std::string target = std::filesystem::read_symlink(path, no_link); !no_link)
      return Error{Errc::not_found, fmt::format("{}: the link '{}' leads to '{}', which does not exist",
                                                server_disk_missing, path, target)};
  }
  // Other mount points are not examined, because their file systems may hang.
  for (std::string& point : expected)
    if ((normal_path(folder) + "/").starts_with(point + "/")) point = real_path(point);
  if (!missing_mount(*real, expected, {})) return {};
  const auto mounts = read_file("/proc/self/mounts", 64 << 20);
  if (!mounts) return Error{Errc::io, mounts.error().what};
  const auto missing = missing_mount(*real, expected, mount_points(*mounts));
  if (!missing) return {};
  return Error{Errc::not_found, fmt::format("{}: '{}' is not mounted, although /etc/fstab or a mount unit names it",
                                            server_disk_missing, *missing)};
}

}  // namespace

Result<std::string> resolve_path(const std::string& path) {
  std::error_code failed;
  const std::filesystem::path real = std::filesystem::weakly_canonical(path, failed);
  if (failed) return errno_error(fmt::format("examining '{}'", path), failed.value());
  return normal_path(real);
}

std::string real_path(const std::string& path) {
  const auto real = resolve_path(path);
  return real ? *real : path;
}

std::vector<std::string> mount_points(std::string_view table) {
  std::vector<std::string> all;
  for (const std::string& line : split(table, '\n')) {
    std::vector<std::string> fields = words(line);
    if (fields.size() < 2 || fields[0].starts_with('#') || !fields[1].starts_with('/')) continue;
    for (std::size_t at = 0; (at = fields[1].find("\\040", at)) != std::string::npos;) fields[1].replace(at, 4, " ");
    all.push_back(normal_path(fields[1]));
  }
  return all;
}

std::optional<std::string> missing_mount(std::string path, const std::vector<std::string>& expected,
                                         const std::vector<std::string>& mounted) {
  for (; path.size() > 1 && !has(mounted, path); path = folder_of(path))
    if (has(expected, path)) return path;
  return std::nullopt;
}

std::vector<std::string> folders_in(const std::vector<std::string>& options) {
  std::vector<std::string> all;
  for (const std::string_view name : {"log-bin", "log-bin-index", "relay-log", "relay-log-index", "log-error"})
    if (const auto file = option_value(options, name); file && file->starts_with('/')) all.push_back(folder_of(*file));
  for (const std::string_view name :
       {"innodb-data-home-dir", "innodb-log-group-home-dir", "innodb-undo-directory", "aria-log-dir-path"})
    if (const auto folder = option_value(options, name); folder && folder->starts_with('/')) all.push_back(*folder);
  return all;
}

Result<void> check_mounted(const std::string& datadir, const std::vector<std::string>& options) {
  const auto expected = expected_mounts();
  if (!expected) return expected.error();
  auto outcome = check_folder_mounted(datadir, *expected);
  for (const std::string& folder : folders_in(options))
    if (outcome) outcome = check_folder_mounted(folder, *expected);
  return outcome;
}

}  // namespace systole::mysql
