// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/datadir.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>

#include "agents/mysql/server/owner.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"

namespace systole::tools {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view unfinished = "systole_unfinished", seeded = "systole_seeded";
// Created by mariadb-install-db, mkfs and the server itself.
constexpr std::array<std::string_view, 4> system_folders{"mysql", "performance_schema", "sys", "lost+found"};

Error failed(std::string_view what, const std::string& path, const std::error_code& why) {
  return {Errc::io, fmt::format("cannot {} '{}': {}", what, path, why.message())};
}

}  // namespace

std::vector<std::string> databases_in(const std::vector<std::string>& folders) {
  std::vector<std::string> found;
  for (const std::string& name : folders)
    if (std::ranges::find(system_folders, name) == system_folders.end() && !name.starts_with('#') &&
        !name.starts_with('.'))
      found.push_back(name);
  return found;
}

DataDir::State state_of(const std::vector<std::string>& folders, const std::vector<std::string>& files) {
  if (has(files, unfinished)) return DataDir::State::unfinished;
  if (has(files, seeded) && has(folders, "mysql")) return DataDir::State::seeded;
  if (!databases_in(folders).empty()) return DataDir::State::in_use;
  if (has(folders, "mysql")) return DataDir::State::fresh;
  return files.empty() ? DataDir::State::missing : DataDir::State::strange;
}

DataDir check_datadir(const std::string& path) {
  std::vector<std::string> folders, files;
  std::error_code unread, none;
  for (const fs::directory_entry& entry : fs::directory_iterator(path, unread)) {
    const std::string name = entry.path().filename();
    if (!entry.is_directory(none))
      files.push_back(name);
    else if (name != "test" || !fs::is_empty(entry.path(), none))  // older packages create an empty one
      folders.push_back(name);
  }
  std::ranges::sort(folders);
  DataDir found{.state = state_of(folders, files), .databases = databases_in(folders)};
  if (unread && unread != std::errc::no_such_file_or_directory) found.state = DataDir::State::strange;
  struct stat own {
  }, parent{};
  found.own_mount =
      ::stat(path.c_str(), &own) == 0 && ::stat((path + "/..").c_str(), &parent) == 0 && own.st_dev != parent.st_dev;
  // The agent's mark is empty. Databases next to it belong to the administrator.
  const auto mark = read_file(unfinished_mark(path));
  if (mark && trim(*mark).empty() && !found.databases.empty()) found.state = DataDir::State::in_use;
  if (const auto note = read_file(seeded_mark(path))) found.note = trim(*note);
  return found;
}

std::string unfinished_mark(const std::string& datadir) {
  return fmt::format("{}/{}", datadir, unfinished);
}

std::string seeded_mark(const std::string& datadir) {
  return fmt::format("{}/{}", datadir, seeded);
}

namespace {

/// Renames all files whose names begin with `from`, so that they begin with `to`. The folder may belong to the server's
/// user, so that its path must not be resolved again.
Result<void> rename_all(const std::string& folder, const std::string& from, const std::string& to) {
  const Fd opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!opened) return errno_error(fmt::format("cannot read '{}'", folder));
  std::error_code problem;
  std::vector<std::string> names;
  for (const fs::directory_entry& entry : fs::directory_iterator(folder, problem))
    if (std::string name = entry.path().filename(); name.starts_with(from)) names.push_back(std::move(name));
  if (problem) return failed("read", folder, problem);
  for (const std::string& name : names)
    if (::renameat(opened.get(), name.c_str(), opened.get(), (to + name.substr(from.size())).c_str()) != 0)
      return errno_error(fmt::format("cannot rename '{}/{}'", folder, name));
  return {};
}

/// The folder of a log, and what the names of its files begin with.
std::pair<std::string, std::string> files_of(const std::string& log) {
  const fs::path base = fs::path(log).replace_extension();
  return {base.parent_path(), base.filename().string() + "."};
}

}  // namespace

bool has_old_logs(const std::string& log) {
  const auto files = files_of(log);
  std::error_code none;
  for (const fs::directory_entry& entry : fs::directory_iterator(files.first, none))
    if (entry.path().filename().string().starts_with(files.second)) return true;
  return false;
}

Result<void> move_logs_aside(const std::string& log, const std::string& time) {
  const auto files = files_of(log);
  return rename_all(files.first, files.second, fmt::format("before-systole-{}.{}", time, files.second));
}

Result<void> move_logs_back(const std::string& log, const std::string& time) {
  const auto files = files_of(log);
  return rename_all(files.first, fmt::format("before-systole-{}.{}", time, files.second), files.second);
}

std::string real_datadir(const std::string& path) {
  std::error_code none;
  const fs::path real = fs::canonical(path, none);
  return real.empty() ? path : real.string();
}

Result<std::string> move_aside(const std::string& datadir, std::string_view time) {
  struct stat about {};
  if (::stat(datadir.c_str(), &about) != 0) {
    if (errno != ENOENT) return errno_error(fmt::format("cannot read '{}'", datadir));
    return std::string();
  }
  const std::string aside = fmt::format("{}.before-systole-{}", datadir, time);
  // The new folder gets its name last, so that an interruption cannot leave a datadir with the wrong label.
  const std::string fresh = datadir + ".systole-new";
  ::rmdir(fresh.c_str());
  const bool made = ::mkdir(fresh.c_str(), 0700) == 0;
  const Fd folder(made ? ::open(fresh.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) : -1);
  if (!folder || ::fchown(folder.get(), about.st_uid, about.st_gid) != 0 ||
      ::fchmod(folder.get(), about.st_mode & 07777U) != 0)
    return errno_error(fmt::format("cannot create '{}'", fresh));
  const auto labelled = mysql::copy_label(datadir, fresh);
  std::error_code problem;
  if (labelled) fs::rename(datadir, aside, problem);
  if (!labelled || problem) {
    ::rmdir(fresh.c_str());
    return labelled ? failed("move aside", datadir, problem) : labelled.error();
  }
  if (::rename(fresh.c_str(), datadir.c_str()) != 0)
    return errno_error(fmt::format("cannot create '{}' again (the former one is now '{}')", datadir, aside));
  return aside;
}

Result<void> move_back(const std::string& datadir, const std::string& aside) {
  std::error_code problem;
  fs::remove_all(datadir, problem);
  if (problem) return failed("remove the copy in", datadir, problem);
  fs::rename(aside, datadir, problem);
  if (problem) return failed("move back", aside, problem);
  return {};
}

std::vector<std::string> old_databases(const std::string& datadir) {
  const fs::path real = real_datadir(datadir);
  const std::string name = real.filename().string();
  std::vector<std::string> all;
  // The agent keeps them inside a datadir that is a mount point.
  for (const auto& [folder, prefix] :
       {std::pair{real.parent_path(), name + ".systole-old"}, std::pair{real.parent_path(), name + ".before-systole-"},
        std::pair{real, std::string(".systole-old")}}) {
    std::error_code none;
    for (const fs::directory_entry& entry : fs::directory_iterator(folder, none))
      if (entry.path().filename().string().starts_with(prefix)) all.push_back(entry.path().string());
  }
  std::ranges::sort(all);
  return all;
}

Result<void> empty_datadir(const std::string& datadir) {
  std::error_code problem;
  std::vector<fs::path> all;
  for (const fs::directory_entry& entry : fs::directory_iterator(datadir, problem)) all.push_back(entry.path());
  if (problem) return failed("read", datadir, problem);
  for (const fs::path& path : all) {
    if (path.filename() == unfinished || path.filename() == "lost+found") continue;
    fs::remove_all(path, problem);
    if (problem) return failed("remove", path, problem);
  }
  return {};
}

}  // namespace systole::tools
