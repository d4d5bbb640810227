// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/workers/definition_flush.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "agents/mysql/server/lost_tables.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {
namespace {

bool is_definition_file(std::string_view name) {
  constexpr std::array endings{".opt", ".par", ".frm", ".TRG", ".TRN", ".isl", ".MRG"};
  return std::ranges::any_of(endings, [&](const char* ending) { return name.ends_with(ending); });
}

/// The kernel writes a change by itself, by default after 30 s.
bool may_be_unflushed(const std::string& path) {
  constexpr std::time_t written_after_s = 120;
  struct stat about {};
  return ::stat(path.c_str(), &about) != 0 || about.st_ctime + written_after_s > std::time(nullptr);
}

class DefinitionWatch {
 public:
  explicit DefinitionWatch(std::string datadir) : datadir_(std::move(datadir)) {}

  /// Returns only after a failure. It begins with what has changed while no process watched.
  std::string run() {
    if (!events_) return errno_error("watching the datadir").what;
    add_datadir();
    for (flush(); failure_.empty(); flush()) await_changes();
    return failure_;
  }

 private:
  /// The server cannot use what is gone, or what its user must not open.
  bool note_failure(std::string_view action, const std::string& path) {
    if (errno == ENOENT || errno == ENOTDIR || errno == EACCES || errno == ELOOP || errno == EINVAL) return false;
    failure_ = errno_error(fmt::format("{} '{}'", action, path)).what;
    return true;
  }

  /// Returns false if this is not a folder of the server.
  bool watch(const std::string& folder, unsigned changes) {
    const int id = ::inotify_add_watch(events_.get(), folder.c_str(), changes | IN_MOVED_TO | IN_ONLYDIR | IN_MASK_ADD);
    if (id < 0) return note_failure("watching (see fs.inotify.max_user_watches)", folder);
    if (folders_[id] != datadir_) folders_[id] = folder;
    return true;
  }

  std::vector<std::string> names_in(const std::string& folder) {
    const auto names = list_folder(folder);
    if (!names) failure_ = names.error().what;
    return names ? *names : std::vector<std::string>{};
  }

  void add_datadir() {
    if (!watch(datadir_, IN_CREATE)) failure_ = errno_error("watching the datadir").what;
    for (const std::string& name : names_in(datadir_)) add_database(datadir_ + "/" + name);
  }

  void add_database(const std::string& folder) {
    if (!watch(folder, IN_CLOSE_WRITE | IN_DELETE)) return;
    const bool has_new_names = may_be_unflushed(folder);
    if (has_new_names) add(folder);
    for (const std::string& name : has_new_names ? names_in(folder) : std::vector<std::string>{"db.opt"})
      if (is_definition_file(name) && may_be_unflushed(folder + "/" + name)) add(folder + "/" + name);
  }

  void add(const std::string& path) { changed_.insert({path, folder_of(path)}); }

  void await_changes() {
    std::array<char, 16 << 10> buffer;
    const ssize_t size = ::read(events_.get(), buffer.data(), buffer.size());
    if (size < 0 && errno != EINTR) failure_ = errno_error("watching the datadir").what;
    inotify_event event;
    for (std::size_t at = 0; std::cmp_less(at, size); at += sizeof event + event.len) {
      std::memcpy(&event, &buffer[at], sizeof event);
      if ((event.mask & IN_Q_OVERFLOW) != 0) add_datadir();
      if ((event.mask & IN_IGNORED) != 0) folders_.erase(event.wd);
      const auto folder = folders_.find(event.wd);
      if (folder == folders_.end() || event.len == 0) continue;
      const std::string path = folder->second + "/" + &buffer[at + sizeof event];
      if (folder->second == datadir_)
        add_database(path);
      else if (is_definition_file(path))
        add(path);
    }
  }

  /// Files come before their folders. One that was renamed meanwhile has another event.
  void flush() {
    for (auto path = changed_.rbegin(); path != changed_.rend(); ++path)
      if (const Fd file(::open(path->c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)); !file || ::fsync(file.get()) != 0)
        note_failure("flushing", *path);
    changed_.clear();
  }

  const std::string datadir_;
  const Fd events_{::inotify_init1(IN_CLOEXEC)};
  std::map<int, std::string> folders_;
  std::set<std::string> changed_;
  std::string failure_;
};

}  // namespace

Result<void> DefinitionFlush::step() {
  if (!has_definition_files(settings_)) return {};
  const auto answer = worker_.answer();
  if (!worker_.is_busy()) worker_.run([datadir = settings_.datadir] { return DefinitionWatch(datadir).run(); });
  const std::string why = !answer ? "" : *answer ? **answer : answer->error().what;
  has_failed_again_ = !failure_.empty() && !why.empty();
  return std::exchange(failure_, why) == why || why.empty() ? Result<void>() : Error{Errc::io, why};
}

}  // namespace systole::mysql
