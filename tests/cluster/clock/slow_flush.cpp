// SPDX-License-Identifier: GPL-2.0-or-later
// When preloaded, this library makes each flush of a file last at least FLUSH_MS, as on a slower disk. Flushes of
// different threads do not wait for each other.
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <cerrno>

namespace {

int flush(long call, int file) {
  constexpr long second = 1'000'000'000;
  timespec end{};
  ::clock_gettime(CLOCK_MONOTONIC, &end);
  const long nanoseconds = end.tv_nsec + FLUSH_MS * 1'000'000L;
  end = {end.tv_sec + nanoseconds / second, nanoseconds % second};
  const long result = ::syscall(call, file);
  while (::clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, nullptr) == EINTR) continue;
  return static_cast<int>(result);
}

}  // namespace

extern "C" int fsync(int file) {
  return flush(SYS_fsync, file);
}

extern "C" int fdatasync(int file) {
  return flush(SYS_fdatasync, file);
}
