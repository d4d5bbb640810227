// SPDX-License-Identifier: GPL-2.0-or-later
#include <strings.h>

#include <algorithm>

#include "agents/mysql/sql/connection.hpp"

namespace systole::sql {

std::string Table::text(std::size_t row, std::string_view column) const {
  if (row >= rows.size()) return {};
  const auto found = std::ranges::find_if(columns, [&](const std::string& name) {
    return name.size() == column.size() && ::strncasecmp(name.data(), column.data(), name.size()) == 0;
  });
  if (found == columns.end()) return {};
  return rows[row][static_cast<std::size_t>(found - columns.begin())].value_or("");
}

std::string Table::value() const {
  return rows.empty() || rows.front().empty() ? std::string{} : rows.front().front().value_or("");
}

}  // namespace systole::sql
