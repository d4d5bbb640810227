// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/workers/disk_check.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cstring>
#include <ctime>
#include <filesystem>
#include "agents/mysql/server/log_stamp.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"
#include "common/os/launch.hpp"

namespace systole::mysql {
namespace {

constexpr Duration check_every = 500ms, write_every = 2s, answer_within = 7s;
constexpr std::size_t test_bytes = 64 << 10, full_below = 16 << 20;
// The child's answer: errno with a flag, or one of two numbers that are not an errno of a disk.
constexpr int second_folder = 0x80, scarce = 0x7f, no_stamp = 0x7e;
constexpr std::uint64_t enough_bytes = std::uint64_t{10} << 30;
constexpr std::uint64_t enough_percent = 5;

/// Returns errno, or 0 when the data is safely on the disk. The file is unlinked before it is written, so that none is
/// left behind.
int write_to(const std::string& folder) {
  static constexpr std::array<char, test_bytes> zeros{};
  const std::string path = folder + "/.systole-write-test";
  const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!file) return errno;
  ::unlink(path.c_str());
  const ssize_t written = ::write(file.get(), zeros.data(), zeros.size());
  if (written < 0) return errno;
  if (static_cast<std::size_t>(written) < zeros.size()) return ENOSPC;
  return ::fdatasync(file.get()) == 0 ? 0 : errno;
}

bool has_enough(const std::string& folder) {
  struct statvfs about {};
  if (::statvfs(folder.c_str(), &about) != 0) return true;
  return std::uint64_t{about.f_bavail} * about.f_frsize >= enough_bytes ||
         about.f_bavail * 100 >= about.f_blocks * enough_percent;
}

/// Errors are ignored: the next test that writes finds them.
bool may_be_full(const std::string& folder) {
  struct statvfs about {};
  return ::statvfs(folder.c_str(), &about) == 0 && std::uint64_t{about.f_bavail} * about.f_frsize < full_below;
}

/// Returns errno if it shows a problem of the disk, `no_stamp` or `scarce`. Other errors are ignored. Without `writes`,
/// this writes only to a folder whose disk may be full.
int check(const std::vector<std::string>& folders, const std::string& log, bool writes) {
  for (std::size_t i = 0; i < folders.size(); ++i) {
    const int problem = writes || may_be_full(folders[i]) ? write_to(folders[i]) : 0;
    if (problem == ENOSPC || problem == EDQUOT || problem == EROFS || problem == EIO || problem == EACCES)
      return problem | (i == 0 ? 0 : second_folder);
  }
  if (writes && !log.empty() && !advance_stamp(folders.front(), log, static_cast<std::uint64_t>(std::time(nullptr))))
    return no_stamp;
  return std::ranges::all_of(folders, has_enough) ? 0 : scarce;
}

constexpr std::uint64_t room_for_commits = 16ULL << 20;      // for transactions in memory, and for new ones
constexpr const char* cache_folder = "#binlog_cache_files";  // beside the binary log, since MariaDB 11.7

}  // namespace

bool is_full(const std::string& folder) {
  struct statvfs about {};
  return ::statvfs(folder.c_str(), &about) == 0 && about.f_blocks > 0 && about.f_bavail == 0;
}

void DiskCheck::add_log(const std::string& log) {
  if (!log.empty() && folders_.size() == 1 && folder_of(log) != folders_.front()) folders_.push_back(folder_of(log));
}

void DiskCheck::stamp_log(const std::string& log) {
  add_log(log);
  if (folders_.size() > 1 && !log.empty()) stamped_log_ = log;
}

void DiskCheck::step(Time now) {
  if (worker_.is_busy()) {
    const auto answer = worker_.answer();
    if (!answer) {
      if (now - begun_ < answer_within) return;
      has_answer_ = hangs_ = true;
      if (!failing_since_) failing_since_ = now;
      fault_ = Fault{.kind = Fault::Kind::disk,
                     .text = fmt::format("{}: no answer within {} s", join(folders_, " or "), answer_within / 1s)};
      return;
    }
    next_ = now + check_every;
    if (const auto code = *answer ? parse_int<int>(**answer) : std::nullopt) ended(now, *code);
    return;
  }
  if (now < next_) return;
  begun_ = now;
  const bool writes = fault_ || now >= next_write_;
  if (writes) next_write_ = now + write_every;
  worker_.ask(fmt::format("{}\n{}\n{}", writes ? "w" : "r", stamped_log_, join(folders_, "\n")),
              [](const std::string& question) {
                const std::vector<std::string> lines = split(question, '\n');
                return std::to_string(check({lines.begin() + 2, lines.end()}, lines[1], lines[0] == "w"));
              });
}

Result<void> check_disk_answers(const std::string& folder, std::optional<ProcessUser> as, Time deadline,
                                const std::string& log) {
  DiskCheck disk(folder, std::move(as));
  disk.add_log(log);
  do {
    disk.step(boot_time());
  } while (!disk.has_answer() && pause_for(1ms, deadline));
  if (disk.hangs()) return Error{Errc::timeout, "the disk hangs: " + disk.fault()->text};
  if (!disk.has_answer()) return Error{Errc::timeout, fmt::format("the disk of {} has not answered in time", folder)};
  return {};
}

void DiskCheck::ended(Time now, int code) {
  has_answer_ = true;
  hangs_ = false;
  scarce_ = code == scarce || (scarce_ && code != 0);
  if (code == scarce) code = 0;
  if (code == 0) {
    fault_.reset();
    failing_since_.reset();
    return;
  }
  const std::string& folder = (code & second_folder) != 0 ? folders_.back() : folders_.front();
  const int problem = code & (second_folder - 1);
  const bool works = problem == EACCES || problem == no_stamp;
  fault_ = Fault{.kind = works ? Fault::Kind::folder : Fault::Kind::disk,
                 .text = problem == no_stamp
                             ? fmt::format("{}: the stamp of the binary log cannot be renewed", join(folders_, " or "))
                             : fmt::format("{}: {}", folder, std::strerror(problem))};
  if (works)
    failing_since_.reset();
  else if (!failing_since_)
    failing_since_ = now;
}

Result<std::uint64_t> unwritten_bytes(pid_t server) {
  const std::string folder = fmt::format("/proc/{}/fd/", server);
  const auto descriptors = list_folder(folder);
  if (!descriptors) return descriptors.error();
  std::uint64_t all = 0;
  for (const std::string& descriptor : *descriptors) {
    const std::string path = folder + descriptor;
    struct stat file {};
    if (::stat(path.c_str(), &file) != 0 && errno != ENOENT) return errno_error(fmt::format("examining '{}'", path));
    if (!S_ISREG(file.st_mode)) continue;
    std::error_code closed;
    if (file.st_nlink == 0 || std::filesystem::read_symlink(path, closed).parent_path().filename() == cache_folder)
      all += static_cast<std::uint64_t>(file.st_size);
  }
  return all;
}

bool has_room_again(pid_t server, const std::string& log) {
  struct statvfs room {};
  if (::statvfs(folder_of(log).c_str(), &room) != 0) return false;
  const auto unwritten = unwritten_bytes(server);
  return unwritten && static_cast<std::uint64_t>(room.f_bavail) * room.f_frsize >= *unwritten + room_for_commits;
}

}  // namespace systole::mysql
