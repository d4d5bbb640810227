// SPDX-License-Identifier: GPL-2.0-or-later
// The functions of the C library that differ for a simulated process. The linker sends calls of NAME to __wrap_NAME,
// and
// __real_NAME is the library's. A process is killed by an exception, so those that are declared noexcept must not wait.
#include <fcntl.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <sys/time.h>

#include <cerrno>
#include <cstdio>
#include <ctime>

#include "common/os/files.hpp"
#include "tests/sim/agent/world.hpp"

namespace systole::sim_database {
namespace {

int failed_with(int error) {
  errno = error;
  return -1;
}

/// A server's logs are written only when they are read.
void write_if_log(const std::string& path) {
  if (!path.ends_with(".000001")) return;
  const Server& server = current->database();
  const auto log =
      path.ends_with("relay-bin.000001") ? relay_log_of(server) : binary_log_of(server, current->machine());
  const RunningAs simulator(nullptr);
  ensure(write_file(path, log_file_of(log)).has_value());
}

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming)
extern "C" {

int __real_clock_gettime(clockid_t clock, timespec* at);
int __real_fcntl(int fd, int command, ...);
std::size_t __real_fwrite(const void* data, std::size_t size, std::size_t count, std::FILE* to);
pid_t __real_getpid();
ssize_t __real_getrandom(void* bytes, std::size_t size, unsigned flags);
int __real_open(const char* path, int flags, ...);
int __real_rename(const char* from, const char* to);
int __real_unlink(const char* path);

// ---- time and chance

int __wrap_clock_gettime(clockid_t clock, timespec* at) {
  if (current == nullptr) return __real_clock_gettime(clock, at);
  const Duration now = current->now().time_since_epoch();
  *at = {.tv_sec = now / 1s, .tv_nsec = now % 1s / 1ns};
  return 0;
}

std::time_t __wrap_time(std::time_t* also) {
  const std::time_t now = current == nullptr ? 0 : current->now().time_since_epoch() / 1s;
  return also == nullptr ? now : *also = now;
}

int __wrap_ppoll(pollfd*, nfds_t count, const timespec* span, const sigset_t*) {
  ensure(count == 0);
  current->sleep(span->tv_sec * 1s + span->tv_nsec * 1ns);
  return 0;
}

int __wrap_inotify_init1(int) {
  return failed_with(EMFILE);
}

int __wrap_setitimer(int, const itimerval* timer, itimerval*) {
  current->set_alarm(timer->it_value.tv_sec * 1s + timer->it_value.tv_usec * 1us);
  return 0;
}

ssize_t __wrap_getrandom(unsigned char* bytes, std::size_t size, unsigned flags) {
  if (current == nullptr) return __real_getrandom(bytes, size, flags);
  for (std::size_t i = 0; i < size; ++i) bytes[i] = static_cast<unsigned char>(current->world().dice_.below(256));
  return static_cast<ssize_t>(size);
}

// ---- files

/// Paths outside the machine's folder are looked up within it.
int __wrap_open(const char* name, int flags, mode_t mode) {
  if (current == nullptr) return __real_open(name, flags, mode);
  const std::string path = name;
  if (path == "/" || path.starts_with("/proc/self/fd/")) return __real_open(name, flags, mode);
  if (const std::string& root = current->machine().root(); !path.starts_with(root))
    return __real_open((root + path).c_str(), flags, mode);
  if (current->world().has_bad_luck(8) && !current->perform(Process::Port::disk, "open a file", never, [] {}))
    return failed_with(EIO);
  write_if_log(path);
  return __real_open(name, flags, mode);
}

int __wrap_rename(const char* from, const char* to) {
  if (current != nullptr) current->machine().has_new_files = true;
  return __real_rename(from, to);
}

int __wrap_unlink(const char* path) {
  if (current != nullptr && !std::string_view(path).ends_with(".new")) current->machine().has_new_files = true;
  return __real_unlink(path);
}

int __wrap_fsync(int) {
  if (current == nullptr) return 0;
  current->sleep(current->world().ms(0, 2 + to_ms(current->here().disk) / 2));
  return current->perform(Process::Port::disk, "fsync", never, [] {}) ? 0 : failed_with(EIO);
}

int __wrap_syncfs(int) {
  return current->world().has_bad_luck(50) ? failed_with(EIO) : 0;
}

/// A lock of the real process would not keep another simulated one out.
int __wrap_fcntl(int fd, int command, void* argument) {
  return __real_fcntl(fd, command == F_SETLK ? F_OFD_SETLK : command, argument);
}

int __wrap_statvfs(const char*, struct statvfs* about) {
  *about = {};
  about->f_frsize = 1 << 20;
  about->f_blocks = about->f_bavail = 1 << 20;
  return 0;
}

// ---- the real process stays as it is

pid_t __wrap_getpid() {
  return current == nullptr ? __real_getpid() : current->pid();
}

int __wrap_setpriority(int, id_t, int) {
  return 0;
}

int __wrap_socket(int, int, int) {
  return failed_with(EAFNOSUPPORT);
}

std::size_t __wrap_fwrite(const char* data, std::size_t size, std::size_t count, std::FILE* to) {
  const bool is_reason = std::string_view(data, size * count).starts_with("ocf-exit-reason:");
  return is_reason ? count : __real_fwrite(data, size, count, to);
}

}  // extern "C"
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming)

}  // namespace systole::sim_database
