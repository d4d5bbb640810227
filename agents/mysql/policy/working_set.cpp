// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/working_set.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr std::size_t page_runs_max = 200;
constexpr std::uint64_t extent_pages = 64;  // each index of a table grows by whole extents

using PageId = std::pair<std::uint32_t, std::uint32_t>;  // tablespace and number

struct PageRun {
  std::uint32_t tablespace;
  std::uint64_t first, count, cached;
};

/// Returns them in order, with the checksums of their tablespaces.
std::vector<PageId> pages_in(std::string_view text, const Tablespaces& tablespaces) {
  std::vector<PageId> pages;
  for (std::size_t end = 0; (end = text.find('\n')) != std::string_view::npos; text.remove_prefix(end + 1)) {
    const std::string_view line = text.substr(0, end);
    const std::size_t comma = line.find(',');
    if (comma == std::string_view::npos) continue;
    const auto space = parse_int<std::uint32_t>(line.substr(0, comma));
    const auto page = parse_int<std::uint32_t>(line.substr(comma + 1));
    if (space && page && tablespaces.contains(*space)) pages.emplace_back(tablespaces.at(*space), *page);
  }
  std::ranges::sort(pages);
  pages.erase(std::unique(pages.begin(), pages.end()), pages.end());
  return pages;
}

}  // namespace

std::string working_set_of(std::string_view pages, const Tablespaces& tablespaces) {
  const std::vector<PageId> all = pages_in(pages, tablespaces);
  const std::uint64_t gap_max = std::max<std::uint64_t>(extent_pages, all.size() / page_runs_max);
  std::vector<PageRun> runs;
  for (const auto& [tablespace, page] : all) {
    if (!runs.empty() && runs.back().tablespace == tablespace) {
      PageRun& last = runs.back();
      if (const std::uint64_t count = page - last.first + 1;
          count - last.count - 1 <= gap_max && count <= 2 * (last.cached + 1)) {
        last.count = count;
        last.cached += 1;
        continue;
      }
    }
    runs.push_back({.tablespace = tablespace, .first = page, .count = 1, .cached = 1});
  }
  std::ranges::stable_sort(runs, std::greater{}, &PageRun::cached);
  runs.resize(std::min(runs.size(), page_runs_max));
  std::vector<std::string> texts;
  for (const PageRun& run : runs) texts.push_back(fmt::format("{}:{}:{}", run.tablespace, run.first, run.count));
  return join(texts, " ");
}

std::string pages_of(std::string_view working_set, const Tablespaces& tablespaces, std::uint64_t pages_max) {
  std::map<std::uint32_t, std::uint32_t> ids;
  for (const auto& [id, checksum] : tablespaces) ids[checksum] = id;
  std::string pages;
  for (const std::string& word : words(working_set)) {
    const std::vector<std::string> cells = split(word, ':');
    if (cells.size() != 3) continue;
    const auto checksum = parse_int<std::uint32_t>(cells[0]), first = parse_int<std::uint32_t>(cells[1]),
               count = parse_int<std::uint32_t>(cells[2]);
    if (!checksum || !first || !count || !ids.contains(*checksum) || *count > UINT32_MAX - *first) continue;
    for (std::uint32_t page = *first; page < *first + *count && pages_max > 0; ++page, --pages_max)
      pages += fmt::format("{},{}\n", ids.at(*checksum), page);
  }
  return pages;
}

}  // namespace systole::mysql
