// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/paths.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <filesystem>

#include "agents/mysql/protocol/exit_reasons.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/unit.hpp"
#include "agents/mysql/server/variables.hpp"
#include "common/base/glob.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {
namespace {

namespace fs = std::filesystem;

struct EngineFolder {
  std::string_view option;
  std::string_view files = {};  // patterns; "": the server creates them again
};
constexpr std::string_view system_folder_option = "innodb-data-home-dir",
                           redo_folder_option = "innodb-log-group-home-dir";
constexpr std::array engine_folders{
    EngineFolder{system_folder_option, "ibdata1 ib_buffer_pool"},
    EngineFolder{redo_folder_option, "ib_logfile[0-9]* #innodb_redo"},
    EngineFolder{"innodb-undo-directory", "undo[0-9][0-9][0-9] undo_[0-9][0-9][0-9] *.ibu"},
    EngineFolder{"aria-log-dir-path", "aria_log_control aria_log.*"},
    EngineFolder{"innodb-doublewrite-dir"},
    EngineFolder{"innodb-temp-tablespaces-dir"},
};
constexpr std::string_view log_options = "log-bin log-bin-index relay-log relay-log-index log-error";
constexpr std::string_view other_output_options =
    "general-log-file slow-query-log-file log-slow-query-file server-audit-file-path pid-file socket";
constexpr std::string_view scratch_folder_options =
    "tmpdir innodb-tmpdir slave-load-tmpdir replica-load-tmpdir secure-file-priv";
constexpr std::string_view input_options =
    "ssl-ca ssl-cert ssl-key ssl-crl init-file ft-stopword-file caching-sha2-password-private-key-path "
    "caching-sha2-password-public-key-path sha256-password-private-key-path sha256-password-public-key-path";
/// MySQL generates these unless they exist, and clients may have copies.
constexpr std::string_view generated_keys =
    "private_key.pem public_key.pem ca.pem ca-key.pem server-cert.pem server-key.pem client-cert.pem client-key.pem";
constexpr std::string_view redo_size_variables = "innodb_log_file_size innodb_redo_log_capacity";

std::vector<std::string> paths_in(const std::vector<std::string>& options, std::string_view names) {
  std::vector<std::string> all;
  for (const std::string& name : words(names))
    if (const auto value = option_value(options, name))
      for (const std::string& each : name == "tmpdir" ? split(*value, ':') : std::vector{*value}) all.push_back(each);
  return all;
}

std::vector<std::string> folders_of_data_and_logs(const std::vector<std::string>& options) {
  std::vector<std::string> all;
  for (const std::string& file : paths_in(options, log_options)) all.push_back(fs::path(file).parent_path());
  for (const EngineFolder& each : engine_folders)
    if (const auto folder = option_value(options, each.option)) all.push_back(*folder);
  return all;
}

std::vector<std::string> system_tablespace_files(const std::vector<std::string>& options) {
  std::vector<std::string> all = split(option_value(options, "innodb-data-file-path").value_or("ibdata1"), ';');
  for (std::string& each : all) each = each.substr(0, each.find(':'));
  return all;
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
    if (const std::string point = mount_point_of_unit(*text); !point.empty()) all.push_back(normal_path(point));
  }
  return all;
}

Result<MissingDisk> missing_disk_of(const std::string& folder, std::vector<std::string> expected) {
  const auto real = resolve_path(folder);  // this also triggers an automount
  if (!real) return real.error();
  for (std::string path = *real; path.size() > 1; path = folder_of(path)) {
    std::error_code no_link;
    if (const std::string target = fs::read_symlink(path, no_link); !no_link)
      return MissingDisk{path, fmt::format("{}: the link '{}' leads to '{}', which does not exist", server_disk_missing,
                                           path, target)};
  }
  // Other mount points are not examined, because their file systems may hang.
  for (std::string& point : expected)
    if ((normal_path(folder) + "/").starts_with(point + "/")) point = real_path(point);
  if (!missing_mount(*real, expected, {})) return MissingDisk{};
  const auto mounts = read_file("/proc/self/mounts", 64 << 20);
  if (!mounts) return Error{Errc::io, mounts.error().what};
  const auto missing = missing_mount(*real, expected, mount_points(*mounts));
  if (!missing) return MissingDisk{};
  return MissingDisk{*missing, fmt::format("{}: '{}' is not mounted, although /etc/fstab or a mount unit names it",
                                           server_disk_missing, *missing)};
}

/// Returns the path relative to the datadir; nullopt if it does not lead through it.
std::optional<fs::path> place_in(const std::string& datadir, const std::string& path) {
  const fs::path whole = fs::path(datadir) / path;
  for (const fs::path each : {normal_path(whole), real_path(whole)})
    for (const std::string& top : {normal_path(datadir), real_path(datadir)})
      if (fs::path place = each.lexically_relative(top); !place.empty() && *place.begin() != "..") return place;
  return std::nullopt;
}

/// A link that leads out of the datadir stays such a link.
Result<void> create_in_copy(const fs::path& datadir, const fs::path& place, const fs::path& copy) {
  fs::path path;
  for (const fs::path& part : place) {
    path /= part;
    std::error_code failed;
    if (leads_outside(datadir, path)) {
      if (!fs::is_symlink(copy / path, failed)) fs::remove(copy / path / "db.opt", failed);  // by mariadb-backup
      fs::remove(copy / path, failed);
      if (!failed) fs::create_directory_symlink(real_path(datadir / path), copy / path, failed);
      if (!failed) break;
    } else {
      fs::create_directory(copy / path, copy, failed);
    }
    if (failed) return errno_error(fmt::format("creating '{}'", (copy / path).string()), failed.value());
  }
  return {};
}

Result<void> move_engine_files(const std::string& datadir, const std::vector<std::string>& options,
                               const fs::path& copy) {
  const auto names = list_folder(copy);
  if (!names) return names.error();
  const std::vector<std::string> of_system = system_tablespace_files(options);
  for (const auto& [option, files] : engine_folders) {
    const fs::path folder = copy / place_in(datadir, option_value(options, option).value_or("")).value_or("");
    for (const std::string& name : *names) {
      if (!matches_one_of(files, name) && !(option == system_folder_option && has(of_system, name))) continue;
      std::error_code failed;
      const bool is_database = fs::is_directory(copy / name, failed) && !name.starts_with('#');
      if (!is_database && !failed) fs::rename(copy / name, folder / name, failed);
      if (failed) return errno_error(fmt::format("moving '{}' to '{}'", name, folder.string()), failed.value());
    }
  }
  return {};
}

fs::path redo_folder(const Settings& settings, const std::vector<std::string>& options) {
  return fs::path(settings.datadir) / option_value(options, redo_folder_option).value_or("");
}

/// A file that cannot be examined counts as empty, so that more room is demanded.
std::uint64_t redo_log_bytes(const fs::path& folder) {
  std::vector<fs::path> files{folder / "ib_logfile0", folder / "ib_logfile1"};
  if (const auto names = list_folder(folder / "#innodb_redo"))
    for (const std::string& name : *names) files.push_back(folder / "#innodb_redo" / name);
  std::uint64_t all = 0;
  std::error_code failed;
  for (const fs::path& file : files)
    if (const std::uint64_t bytes = fs::file_size(file, failed); !failed) all += bytes;
  return all;
}

/// Returns how many files have the size that the variable sets.
unsigned redo_files(const Settings& settings, const std::string& variable) {
  return settings.product == Product::mysql && variable == "innodb_log_file_size" ? 2 : 1;
}

}  // namespace

std::string normal_path(const fs::path& path) {
  return (path / "").lexically_normal().parent_path();
}

Result<std::string> resolve_path(const std::string& path) {
  std::error_code failed;
  const fs::path real = fs::weakly_canonical(path, failed);
  if (failed) return errno_error(fmt::format("examining '{}'", path), failed.value());
  return normal_path(real);
}

std::string real_path(const std::string& path) {
  const auto real = resolve_path(path);
  return real ? *real : path;
}

bool leads_outside(const std::string& datadir, const std::string& path) {
  return !place_in(datadir, real_path(fs::path(datadir) / path));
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

Result<MissingDisk> find_missing_disk(const std::string& datadir, const std::vector<std::string>& options) {
  const auto expected = expected_mounts();
  if (!expected) return expected.error();
  auto missing = missing_disk_of(datadir, *expected);
  for (const std::string& folder : folders_of_data_and_logs(options))
    if (missing && missing->path.empty() && !folder.empty())
      missing = missing_disk_of(fs::path(datadir) / folder, *expected);
  return missing;
}

Result<void> check_mounted(const std::string& datadir, const std::vector<std::string>& options) {
  const auto missing = find_missing_disk(datadir, options);
  if (!missing) return missing.error();
  return missing->path.empty() ? Result<void>() : Error{Errc::not_found, missing->why};
}

Result<void> check_self_contained(const std::string& datadir, const std::vector<std::string>& options) {
  std::vector<std::string> found;
  for (const auto& [option, files] : engine_folders)
    if (const auto folder = option_value(options, option); folder && !files.empty() && leads_outside(datadir, *folder))
      found.push_back(fmt::format("{}={}", option, *folder));
  for (const std::string& file : system_tablespace_files(options))
    if (file.contains('/')) found.push_back("the directory in innodb-data-file-path=" + file);
  if (found.empty()) return {};
  return Error{Errc::refused,
               fmt::format("the server keeps database files where no copy or backup can replace them: stop it, move "
                           "them to '{}', and remove {} from its configuration",
                           datadir, join(found, " and "))};
}

Result<void> check_log_paths(const std::string& datadir, const std::vector<std::string>& options) {
  const auto is_in_memory = [](fs::path folder) {
    struct statfs about {};
    while (::statfs(folder.c_str(), &about) != 0 && folder.has_relative_path()) folder = folder.parent_path();
    return about.f_type == TMPFS_MAGIC || about.f_type == RAMFS_MAGIC;
  };
  for (const std::string& log : paths_in(options, "log-bin log-bin-index relay-log relay-log-index"))
    if (is_in_memory((fs::path(datadir) / log).parent_path()) && !is_in_memory(datadir))
      return Error{Errc::refused, fmt::format("the log '{}' is in memory, so a power failure would lose acknowledged "
                                              "writes: put it on a disk",
                                              log)};
  for (const std::string& index : paths_in(options, "log-bin-index relay-log-index"))
    if (const std::size_t dot = index.find('.', index.rfind('/') + 1);
        dot != index.npos && index.substr(dot) != ".index")
      return Error{Errc::refused,
                   fmt::format("the server would report '{0}' as '{1}.index', so its logs would not be found: stop it, "
                               "rename the file to that, and change its configuration",
                               index, index.substr(0, dot))};
  return {};
}

std::vector<std::string> flat_layout_options() {
  std::vector<std::string> all = words(
      "--innodb-temp-data-file-path=ibtmp1:12M:autoextend --loose-log-ddl-recovery=ddl_recovery.log --log-tc=tc.log "
      "--loose-server-audit-file-path=server_audit.log --loose-sql-error-log-filename=sql_errors.log "
      "--loose-audit-log-file=audit.log --loose-s3-slave-ignore-updates=ON");
  for (const EngineFolder& each : engine_folders) all.push_back(fmt::format("--loose-{}=./", each.option));
  return all;
}

Result<void> arrange_copy(const Settings& settings, const std::vector<std::string>& options, const std::string& copy) {
  const auto rights = Owner(settings).rights();
  if (!rights) return rights.error();
  const fs::path datadir = settings.datadir;
  std::vector<std::string> folders = folders_of_data_and_logs(options);
  for (const std::string& folder : paths_in(options, scratch_folder_options))
    if (lower(folder) != "null") folders.push_back(folder);
  for (const std::string_view names : {other_output_options, input_options})
    for (const std::string& file : paths_in(options, names)) folders.push_back(fs::path(file).parent_path());
  for (const std::string& folder : folders)
    if (auto made = create_in_copy(datadir, place_in(datadir, folder).value_or(""), copy); !made) return made;
  std::vector<std::string> inputs = paths_in(options, input_options);
  for (std::string& file : words(generated_keys))  // the server does without one that it cannot read
    if (::faccessat(AT_FDCWD, (datadir / file).c_str(), R_OK, AT_EACCESS) == 0 || errno != EACCES)
      inputs.push_back(std::move(file));
  for (const std::string& file : inputs) {
    const auto place = place_in(datadir, file);
    if (!place || leads_outside(datadir, place->parent_path()) || !may_exist(datadir / *place)) continue;
    std::error_code failed;
    fs::copy_file(datadir / *place, copy / *place, fs::copy_options::overwrite_existing, failed);
    if (failed) return errno_error(fmt::format("copying '{}' to '{}'", file, copy), failed.value());
  }
  return move_engine_files(datadir, options, copy);
}

Result<void> check_redo_room(const Settings& settings, const std::vector<std::string>& options, const std::string& name,
                             const std::string& value) {
  constexpr std::uint64_t room_to_spare = 64 << 20;
  const auto size = parse_int<std::uint64_t>(plain_number(value).value_or(""));
  if (!size || !matches_one_of(redo_size_variables, name)) return {};
  const auto rights = Owner(settings).rights();
  if (!rights) return rights.error();
  const fs::path folder = redo_folder(settings, options);
  const std::uint64_t wanted = std::min(*size, UINT64_MAX / 4) * redo_files(settings, name),
                      present = redo_log_bytes(folder);
  // MariaDB writes a whole new log beside the old one.
  const bool is_in_place = settings.product == Product::mysql || wanted == present;
  const std::uint64_t added = is_in_place ? wanted - std::min(wanted, present) : wanted;
  if (added == 0) return {};
  std::error_code failed;
  const std::uint64_t free = fs::space(folder, failed).available, needed = added + added / 10 + room_to_spare;
  if (failed) return errno_error(fmt::format("examining '{}'", folder.string()), failed.value());
  if (free >= needed) return {};
  return Error{Errc::refused, fmt::format("{}={} needs {} in '{}', but only {} are free", name, value,
                                          size_in_words(needed), normal_path(folder), size_in_words(free))};
}

std::vector<std::string> redo_log_limits(const Settings& settings, const std::vector<std::string>& options) {
  constexpr std::uint64_t redo_bytes_min = 8 << 20, redo_bytes_usual = 96 << 20;
  std::vector<std::string> all;
  for (const std::string& name : words(redo_size_variables)) {
    const auto value = option_value(options, join(split(name, '_'), "-"));
    const auto room = value ? check_redo_room(settings, options, name, *value) : Result<void>();
    if (room || room.error().code != Errc::refused) continue;
    std::uint64_t bytes = redo_log_bytes(redo_folder(settings, options));
    if (bytes < redo_bytes_min)  // as in a new copy
      bytes = std::min(redo_bytes_usual, parse_int<std::uint64_t>(plain_number(*value).value()).value());
    all.push_back(fmt::format("--loose-{}={}", name, bytes / redo_files(settings, name)));
  }
  return all;
}

Result<void> remove_unfinished_redo_log(const Settings& settings, const std::vector<std::string>& options) {
  const fs::path folder = redo_folder(settings, options);
  const auto has_log = path_exists(folder / "ib_logfile0");
  if (!has_log) return has_log.error();
  return *has_log ? Owner(settings).remove_file(normal_path(folder / "ib_logfile101")) : Result<void>();
}

}  // namespace systole::mysql
