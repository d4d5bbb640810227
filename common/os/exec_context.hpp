// SPDX-License-Identifier: GPL-2.0-or-later
// The limits and the sandbox of a program that is about to be executed. The terms are those of systemd.exec(5).
#pragma once

#include <linux/filter.h>
#include <sys/resource.h>
#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace systole {

/// What a program finds at a path, and below it.
struct Mount {
  enum class Kind { bind, read_only, empty, inaccessible };
  Kind kind = Kind::bind;
  std::string source = {};  // of the first two kinds, as the caller sees it
  bool operator==(const Mount&) const = default;
};

struct ExecContext {
  std::map<int, rlimit> limits = {};         // by RLIMIT_*; one that the caller may not set is set as high as possible
  std::map<std::string, Mount> mounts = {};  // by path, without links; the longest path decides
  std::optional<mode_t> umask = {};
  std::optional<int> nice = {};
  std::string oom_score_adjust = {};  // "": unchanged
  bool no_new_privileges = false;
  std::uint64_t bounding_set = UINT64_MAX, ambient = 0;  // capabilities, as bits
  std::vector<sock_filter> filter = {};                  // of system calls, see seccomp(2)

  /// For a forked child, before and after it changes its user. Both are async-signal-safe, and return false with errno.
  /// Priorities and capabilities that the caller has no right to set are left out, but mounts never are.
  bool enter() const;
  bool raise_ambient() const;
};

/// Returns true only if the kernel has refused a mount namespace to a child, as it does in some containers.
bool are_mounts_forbidden();

}  // namespace systole
