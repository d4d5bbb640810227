// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/datadir.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <stdio.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "agents/mysql/jobs/copy_places.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/mysql/server/options.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::tools {
namespace {

namespace fs = std::filesystem;

// Created by mariadb-install-db, mkfs and the server itself.
constexpr std::array<std::string_view, 4> system_folders{"mysql", "performance_schema", "sys", "lost+found"};

std::vector<std::string> databases_in(const std::vector<std::string>& folders) {
  std::vector<std::string> found;
  for (const std::string& name : folders)
    if (std::ranges::find(system_folders, name) == system_folders.end() && !name.starts_with('#') &&
        !name.starts_with('.'))
      found.push_back(name);
  return found;
}

/// Returns the names in the folder that begin with `prefix`. A missing folder has none.
Result<std::vector<std::string>> names_with(const std::string& folder, const std::string& prefix) {
  auto names = list_folder(folder);
  if (names) std::erase_if(*names, [&](const std::string& name) { return !name.starts_with(prefix); });
  return names;
}

/// Renames all files whose names begin with `from`, so that they begin with `to`. The folder may belong to the server's
/// user, so that its path must not be resolved again.
Result<void> rename_all(const std::string& folder, const std::string& from, const std::string& to) {
  const Fd opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!opened) return errno_error(fmt::format("cannot read '{}'", folder));
  const auto names = names_with(folder, from);
  if (!names) return names.error();
  for (const std::string& name : *names)
    if (::renameat(opened.get(), name.c_str(), opened.get(), (to + name.substr(from.size())).c_str()) != 0)
      return errno_error(fmt::format("cannot rename '{}/{}'", folder, name));
  return flush_folder(folder);
}

/// The folder of a log, and what the names of its files begin with.
std::pair<std::string, std::string> files_of(const std::string& log) {
  const fs::path base = fs::path(log).replace_extension();
  return {base.parent_path(), base.filename().string() + "."};
}

}  // namespace

DataDir::State state_of(const std::vector<std::string>& folders, const std::vector<std::string>& files) {
  if (!databases_in(folders).empty()) return DataDir::State::in_use;
  if (has(folders, "mysql")) return DataDir::State::fresh;
  return files.empty() ? DataDir::State::missing : DataDir::State::strange;
}

DataDir check_datadir(const mysql::Settings& settings) {
  if (mysql::CopyPlaces(settings).is_moving()) return {.state = DataDir::State::moving};
  const auto names = list_folder(settings.datadir);
  if (!names) return {.state = DataDir::State::strange};
  std::vector<std::string> folders, files;
  for (const std::string& name : *names) {
    const fs::path path = fs::path(settings.datadir) / name;
    std::error_code unknown;  // then it may be a database, such as a link to a disk that is not mounted
    if (!fs::is_directory(path, unknown) && !unknown)
      files.push_back(name);
    else if (name != "test" || !fs::is_empty(path, unknown))  // older packages create an empty one
      folders.push_back(name);
  }
  DataDir found{.state = state_of(folders, files), .databases = databases_in(folders)};
  if (const auto copied = mysql::copied_at(settings); copied && *copied && mysql::MustFollow(settings).is_set())
    found.state = DataDir::State::copied;
  return found;
}

Result<std::vector<std::string>> old_logs(const std::vector<std::string>& options) {
  std::vector<std::string> logs;
  for (const std::string_view option : {"log-bin", "relay-log"}) {
    const auto log = mysql::option_value(options, option);
    if (!log || !log->starts_with('/')) continue;
    const auto [folder, prefix] = files_of(*log);
    const auto names = names_with(folder, prefix);
    if (!names) return names.error();
    if (!names->empty()) logs.push_back(*log);
  }
  return logs;
}

Result<void> move_logs_aside(const std::string& log, const std::string& time) {
  const auto files = files_of(log);
  return rename_all(files.first, files.second, fmt::format("before-systole-{}.{}", time, files.second));
}

Result<void> move_logs_back(const std::string& log, const std::string& time) {
  const auto files = files_of(log);
  return rename_all(files.first, fmt::format("before-systole-{}.{}", time, files.second), files.second);
}

std::vector<std::string> old_databases(const std::string& datadir) {
  mysql::Settings settings;
  settings.datadir = datadir;
  std::vector<std::string> all;
  for (const auto& old : mysql::CopyPlaces(settings).replaced()) all.push_back(old.path);
  return all;
}

}  // namespace systole::tools
