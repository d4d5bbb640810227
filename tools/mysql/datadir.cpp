// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/datadir.hpp"

#include <algorithm>
#include <array>
#include <filesystem>

#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/server/manifest.hpp"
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

std::vector<std::string> old_databases(const std::string& datadir) {
  mysql::Settings settings;
  settings.datadir = datadir;
  std::vector<std::string> all;
  for (const auto& old : mysql::CopyPlaces(settings).replaced()) all.push_back(old.path);
  return all;
}

}  // namespace systole::tools
