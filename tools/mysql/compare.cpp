// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/compare.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/subprocess.hpp"
#include "tools/mysql/commands.hpp"

namespace systole::tools {
namespace {

/// Only texts and numbers, which both sides print alike.
constexpr std::array<std::string_view, 13> compared{"max_connections",
                                                    "innodb_buffer_pool_size",
                                                    "innodb_log_file_size",
                                                    "max_allowed_packet",
                                                    "sql_mode",
                                                    "character_set_server",
                                                    "collation_server",
                                                    "lower_case_table_names",
                                                    "default_storage_engine",
                                                    "wait_timeout",
                                                    "interactive_timeout",
                                                    "tmp_table_size",
                                                    "innodb_lock_wait_timeout"};

}  // namespace

ServerSettings printed_settings(std::string_view output) {
  ServerSettings settings;
  for (const std::string& line : split(output, '\n')) {
    const std::size_t blank = line.find(' ');
    std::string name = line.substr(0, blank);
    std::ranges::replace(name, '-', '_');
    if (blank != std::string::npos && std::ranges::find(compared, name) != compared.end())
      settings[name] = trim(std::string_view(line).substr(blank));
  }
  return settings;
}

std::vector<std::string> differences(const ServerSettings& here, const ServerSettings& there, std::string_view node) {
  std::vector<std::string> all;
  for (const auto& [name, value] : there)
    if (const auto own = here.find(name); own != here.end() && lower(own->second) != lower(value))
      all.push_back(fmt::format("{} is {} on {} and {} here", name, value, node, own->second));
  return all;
}

std::vector<std::string> compare_settings(const OwnServer& server, const MysqlClient& primary, std::string_view node) {
  std::vector<std::string> names;
  for (const std::string_view name : compared) names.push_back(sql_literal(name));
  const auto rows = primary.ask(
      fmt::format("SELECT LOWER(VARIABLE_NAME), VARIABLE_VALUE FROM information_schema.GLOBAL_VARIABLES WHERE "
                  "VARIABLE_NAME IN ({})",
                  join(names, ", ")),
      tool_timeout);
  const auto printed =
      run_child({server.settings.binary, "--defaults-file=" + server.settings.config, "--verbose", "--help"},
                process_environment(), boot_time() + tool_timeout);
  if (!rows || !printed) return {};
  ServerSettings there;
  for (const auto& row : *rows)
    if (row.size() == 2) there[row[0]] = row[1];
  return differences(printed_settings(printed->out), there, node);
}

}  // namespace systole::tools
