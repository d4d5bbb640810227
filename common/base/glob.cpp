// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/base/glob.hpp"

#include <fnmatch.h>

#include <algorithm>

namespace systole {

bool matches_one_of(std::string_view patterns, const std::string& name) {
  for (std::string each; !patterns.empty(); patterns.remove_prefix(std::min(each.size() + 1, patterns.size()))) {
    each = patterns.substr(0, patterns.find(' '));
    if (!each.empty() && ::fnmatch(each.c_str(), name.c_str(), 0) == 0) return true;
  }
  return false;
}

}  // namespace systole
