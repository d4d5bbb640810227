// SPDX-License-Identifier: GPL-2.0-or-later
// Processes as the kernel describes them.
#pragma once

#include <sys/types.h>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <vector>
#include "common/base/handles.hpp"
#include "common/base/result.hpp"

namespace systole {

/// From /proc/PID/stat.
struct ProcessStat {
  pid_t pid = 0;
  char state = 'X';  // as in proc(5): T for stopped, Z for a zombie
  pid_t parent = 0;
  pid_t group = 0;
  unsigned long long start = 0;  // in clock ticks after the boot; with the pid, it identifies a process reliably

  /// A zombie has ended, even if its parent has not reaped it yet.
  bool has_ended() const { return state == 'Z' || state == 'X'; }
};

/// Returns nullopt if there is no such process.
std::optional<ProcessStat> read_process_stat(pid_t pid);

/// Returns a descriptor that refers to the process even after its pid has been reused; an empty one with errno on
/// failure.
Fd open_pidfd(pid_t pid);

struct Pipe {
  Fd read, write;
};
/// Both ends are closed on exec.
Result<Pipe> make_pipe();

/// Appends the data that has arrived, up to a total of `bytes_max`; the rest is discarded. Returns false at the end of
/// the stream.
bool read_available(int fd, std::string& text, std::size_t bytes_max);

using Environment = std::map<std::string, std::string, std::less<>>;

/// Returns NAME=VALUE for each variable.
std::vector<std::string> assignments(const Environment& variables);

/// Returns the strings in the form that C needs, with nullptr at the end. The pointers are valid as long as the
/// strings.
std::vector<char*> c_strings(std::vector<std::string>& strings);

// Finds our other programs, installed or in a build folder.

/// Returns the path of the program. The folders are relative to that of the running program. "": not found.
std::string find_beside(const std::string& program, std::initializer_list<const char*> folders);

// Checks that the kernel has what Systole needs. Distributions add features to old kernels, and containers forbid
// system calls of new ones, so the features are probed and the version is only reported.

/// Errc::refused: a feature is missing. The text names it, the running kernel and the oldest suitable one. A probe that
/// fails for a passing reason, such as a lack of descriptors, is not an error.
Result<void> check_kernel();

/// Returns the environment of this process.
Environment process_environment();
/// Returns the environment without the secrets of the agent (OCF_RESKEY_*passw*), for programs that it starts. Other
/// processes of the same user can read the environment of a program, and the program may print it or pass it on.
Environment without_secrets(const Environment& env);
/// Returns nullopt if the variable is not set. An empty value counts as set.
std::optional<std::string_view> lookup(const Environment& env, std::string_view name);
/// Returns `otherwise` if the variable is not set or is empty.
std::string_view value_or(const Environment& env, std::string_view name, std::string_view otherwise);

std::string host_name();

}  // namespace systole
