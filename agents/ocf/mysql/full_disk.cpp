// SPDX-License-Identifier: GPL-2.0-or-later
// See full_disk.hpp.
#include "agents/ocf/mysql/full_disk.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <filesystem>

#include "agents/kit/paths.hpp"

namespace systole::mysql {

namespace {

constexpr std::uint64_t room_to_spare = 16ULL << 20;         // for transactions in memory, and for new ones
constexpr const char* cache_folder = "#binlog_cache_files";  // beside the binary log, since MariaDB 11.7

}  // namespace

std::uint64_t unwritten_bytes(pid_t server) {
  std::uint64_t all = 0;
  std::error_code none;
  for (const auto& entry : std::filesystem::directory_iterator(fmt::format("/proc/{}/fd", server), none)) {
    struct stat file {};
    if (::stat(entry.path().c_str(), &file) != 0 || !S_ISREG(file.st_mode)) continue;
    if (file.st_nlink == 0 || std::filesystem::read_symlink(entry, none).parent_path().filename() == cache_folder)
      all += static_cast<std::uint64_t>(file.st_size);
  }
  return all;
}

bool has_room_again(pid_t server, const std::string& log) {
  struct statvfs room {};
  if (::statvfs(agents::folder_of(log).c_str(), &room) != 0) return false;
  return static_cast<std::uint64_t>(room.f_bavail) * room.f_frsize >= unwritten_bytes(server) + room_to_spare;
}

}  // namespace systole::mysql
