// SPDX-License-Identifier: GPL-2.0-or-later
// Brings a CIB up to date with Heartbeat's files. The CIB remembers a digest of each element that came from the files,
// so that administrators' changes are recognized: they are reported, and never overwritten. Pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"
#include "compat/heartbeat/translation.hpp"

namespace systole::tools {

struct HaMerge {
  std::string cib;                                   // the whole CIB after the changes, with its version unchanged
  std::vector<std::string> added, changed, removed;  // ids of elements
  std::string last_node;                             // where the last import ran
  std::vector<std::string> conflicts;                // what stays different from the files, and why
  bool empty() const { return added.empty() && changed.empty() && removed.empty(); }
};
/// `cib` is a whole CIB, and `node` this one. Fails if it would become invalid, for example if a constraint names a
/// removed resource.
Result<HaMerge> merge(std::string_view cib, const std::vector<HaElement>& wanted, const std::string& node);

}  // namespace systole::tools
