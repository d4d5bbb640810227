// SPDX-License-Identifier: GPL-2.0-or-later
// Where this process is in the hierarchy of cgroup2. Whatever it starts is there, too.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>

#include "common/base/result.hpp"

namespace systole {

/// Returns the text of a file of the kernel, such as /proc/self/cgroup; "" if it cannot be read.
std::string read_kernel_file(const std::string& path);

/// Returns the directory of this process's cgroup, from the contents of /proc/self/mountinfo and /proc/self/cgroup; ""
/// if no cgroup2 file system is mounted or if it does not show this process's cgroup.
std::string own_cgroup(std::string_view mountinfo, std::string_view cgroup);
std::string own_cgroup();

/// Moves a process into the cgroup of this one. Does nothing without cgroup2.
Result<void> bring_into_own_cgroup(pid_t pid);

}  // namespace systole
