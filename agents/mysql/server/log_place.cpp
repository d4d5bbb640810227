// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/log_place.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/paths.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {
namespace {

namespace fs = std::filesystem;

/// Two lines: the log's base name, and its index.
ManifestEntry place_mark(const Settings& settings) {
  return {settings, "binary_log"};
}

/// A log in the datadir moves with it.
std::string portable(const Settings& settings, const fs::path& file) {
  const fs::path folder = real_path(fs::path(settings.datadir) / file.parent_path());
  if (leads_outside(settings.datadir, folder)) return folder / file.filename();
  return (folder.lexically_relative(real_path(settings.datadir)) / file.filename()).lexically_normal();
}

}  // namespace

std::string configured_log_index(const Settings& settings, const std::vector<std::string>& configured) {
  const char* const usual = settings.product == Product::mysql ? "binlog" : "mysql-bin";
  const std::string log = option_value(configured, "log-bin").value_or(sets_option(configured, "log-bin") ? "" : usual);
  fs::path index = option_value(configured, "log-bin-index").value_or(log);
  return index.has_filename() ? index.replace_extension("index").string() : "";
}

Result<void> note_log_place(const Settings& settings, const std::string& log, const std::string& index) {
  if (log.empty() || index.empty()) return {};
  const std::string place = fmt::format("{}\n{}", portable(settings, log), portable(settings, index));
  const auto noted = place_mark(settings).text();
  return noted && *noted == place ? Result<void>() : place_mark(settings).set(place + "\n");
}

Result<LogKeeping> keep_log_place(const Settings& settings, const std::vector<std::string>& configured) {
  if (!settings.promotable) return LogKeeping{};
  const auto noted = place_mark(settings).text();
  if (!noted) return noted.error().code == Errc::not_found ? Result<LogKeeping>(LogKeeping{}) : noted.error();
  const std::vector<std::string> place = split(*noted, '\n');
  if (place.size() != 2)
    return LogKeeping{.warning = "the manifest no longer says where its binary log is: starting as configured"};
  const auto rights = Owner(settings).rights();
  if (!rights) return rights.error();
  const fs::path datadir = settings.datadir;
  const std::string &log = place[0], &index = place[1], wanted = configured_log_index(settings, configured);
  const auto has_wanted = wanted.empty() ? false : path_exists(datadir / wanted);
  if (has_wanted && *has_wanted) return LogKeeping{};
  const auto has_noted = path_exists(datadir / index);
  if (!has_noted) return has_noted.error();
  if (!*has_noted) return LogKeeping{};

  const char* const extension = fs::path(log).has_extension() ? ".log" : "";  // the server removes one
  LogKeeping keeping{.options = {fmt::format("--log-bin={}{}", log, extension), "--log-bin-index=" + index}};
  if (!wanted.empty())
    keeping.warning = fmt::format(
        "its binary log stays at '{}', although the configuration names another place. A new copy of the database "
        "would use that: see 'systole mysql reseed'",
        without_controls((datadir / log).string()));
  return keeping;
}

}  // namespace systole::mysql
