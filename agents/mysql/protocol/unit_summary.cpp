// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/protocol/unit_summary.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "common/base/glob.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr std::string_view tuning_environment =
    "$LD_PRELOAD $LD_LIBRARY_PATH $MALLOC_* $TCMALLOC_* $GLIBC_TUNABLES $TMPDIR $PATH $HOME $RES_OPTIONS";
constexpr std::string_view adopted_settings =
    "$* Limit* UMask Nice OOMScoreAdjust Protect* PrivateTmp NoNewPrivileges Read*Paths InaccessiblePaths "
    "RuntimeDirectory Restrict* LockPersonality MemoryDenyWriteExecute SystemCallArchitectures";

std::string value_in(const UnitSummary& summary, const std::string& name) {
  return summary.contains(name) ? fmt::format("'{}'", summary.at(name)) : "not set";
}

std::string environment_line(std::string_view name, std::string_view value) {
  std::string escaped;
  for (const char c : value) {
    if (c == '"' || c == '\\' || c == '%') escaped += c == '%' ? '%' : '\\';
    escaped += c;
  }
  return fmt::format("Environment=\"{}={}\"", name, escaped);
}

}  // namespace

std::string summary_text(const UnitSummary& summary) {
  constexpr std::size_t value_bytes_max = 500;
  std::string text;
  for (const auto& [name, value] : summary) {
    const bool fits = value.size() <= value_bytes_max && without_controls(value) == value;
    text += fmt::format("{}={}\n", name, fits ? value : unpublished_value);
  }
  return text;
}

UnitSummary parse_summary(std::string_view text) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '$'; };
  UnitSummary summary;
  for (const std::string& line : split(text, '\n'))
    if (const std::string name = line.substr(0, line.find('='));
        name != line && std::ranges::all_of(name, is_plain) && without_controls(line) == line)
      summary[name] = line.substr(name.size() + 1);
  return summary;
}

std::vector<Finding> compare_units(const UnitSummary& replica, const UnitSummary& primary, std::string_view node) {
  if (replica.empty() || primary.empty()) return {};
  UnitSummary both = replica;
  both.insert(primary.begin(), primary.end());
  both.erase("$TZ");
  both.erase(unit_fault);
  both.erase(unit_unconfirmed);
  both.erase(unit_outdated);
  std::vector<Finding> all;
  for (const Severity severity : {Severity::serious, Severity::note}) {
    std::vector<std::string> names, values;
    for (const auto& [name, value] : both) {
      const bool is_serious = name.starts_with('$') && !matches_one_of(tuning_environment, name);
      const std::string here = value_in(replica, name), there = value_in(primary, name);
      const bool is_unknown = replica.contains(name) && primary.contains(name) &&
                              (value == unpublished_value || primary.at(name) == unpublished_value);
      if (here == there || is_unknown || is_serious != (severity == Severity::serious)) continue;
      names.push_back(name);
      values.push_back(fmt::format("{} is {} on {} and {} on the primary", name, here, node, there));
    }
    if (!names.empty())
      all.push_back({Check::settings, severity,
                     fmt::format("the servers' systemd units differ: {}. Make them equal with 'systemctl edit', then "
                                 "run 'systole mysql restart'",
                                 join(values, "; ")),
                     names});
  }
  return all;
}

std::vector<std::string> lines_to_adopt(const UnitSummary& own, const UnitSummary& primary) {
  std::vector<std::string> lines;
  if (primary.contains(unit_outdated)) return lines;
  for (const auto& [name, value] : primary) {
    // A server does not start without its folder for temporary files.
    if (value == unpublished_value || name == "$TMPDIR" || !matches_one_of(adopted_settings, name)) continue;
    if (own.contains(name) && (name != "$TZ" || value.empty() || own.at(name) == value)) continue;
    if (name.starts_with('$')) {
      lines.push_back(environment_line(name.substr(1), value));
    } else if (!value.ends_with('\\')) {  // it would continue on the next line
      lines.push_back(fmt::format("{}={}", name, value));
    }
  }
  return lines;
}

}  // namespace systole::mysql
