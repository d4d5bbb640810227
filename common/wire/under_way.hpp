// SPDX-License-Identifier: GPL-2.0-or-later
// The format of an entry of ipc::ClusterInfo::under_way that is about an action: "promote db on n2 (3.0 s)". Nodes of
// different versions send it to each other, and tools read it, so it is a part of the protocol and not a message.
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>
#include <vector>

#include "common/base/text.hpp"

namespace systole::wire {

inline std::string under_way_entry(std::string_view operation, std::string_view resource, std::string_view node,
                                   double seconds) {
  return fmt::format("{} {} on {} ({:.1f} s)", operation, resource, node, seconds);
}

/// Returns the node on which that operation is running; "" if there is none.
inline std::string node_under_way(const std::vector<std::string>& entries, std::string_view operation,
                                  std::string_view resource) {
  for (const std::string& entry : entries)
    if (const auto fields = words(entry); fields.size() > 3 && fields[0] == operation && fields[1] == resource)
      return std::string(fields[3]);
  return "";
}

}  // namespace systole::wire
