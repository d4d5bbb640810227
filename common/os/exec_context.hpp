// SPDX-License-Identifier: GPL-2.0-or-later
// The limits and the sandbox of a program that is about to be executed. The terms are those of systemd.exec(5).
#pragma once

#include <sys/resource.h>
#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>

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
  mode_t umask = 022;
  std::optional<int> nice = {};
  std::string oom_score_adjust = {};  // "": unchanged
  bool no_new_privileges = false;
  std::uint64_t bounding_set = UINT64_MAX, ambient = 0;  // capabilities, as bits

  /// For a forked child, before and after it changes its user. Both are async-signal-safe, and return false with errno.
  /// What the caller has no right to do, as in some containers, is left out; systemd does the same.
  bool enter() const;
  bool raise_ambient() const;
};

}  // namespace systole
