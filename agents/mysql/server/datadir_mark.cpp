// SPDX-License-Identifier: GPL-2.0-or-later
// See datadir_mark.hpp.
#include "agents/mysql/server/datadir_mark.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "agents/kit/paths.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr std::string_view mark_prefix = "systole_";

}  // namespace

DatadirMark::DatadirMark(const Settings& settings, const std::string& folder, std::string_view name)
    : owner_(settings), path_(fmt::format("{}/{}{}", folder, mark_prefix, name)) {}

bool DatadirMark::is_set() const {
  return ::access(path_.c_str(), F_OK) == 0;
}

bool DatadirMark::may_be_set() const {
  return is_set() || (errno != ENOENT && errno != ENOTDIR);
}

Result<void> DatadirMark::set(const std::string& text) const {
  const auto rights = owner_.rights();
  return rights ? agents::write_file(path_, text, true) : rights.error();
}

Result<std::string> DatadirMark::whole_text() const {
  if (!may_be_set()) return Error{Errc::not_found, fmt::format("file '{}' does not exist", path_)};
  return owner_.read_file(path_);
}

Result<std::string> DatadirMark::text() const {
  const auto text = whole_text();
  return text ? Result<std::string>(std::string(trim(*text))) : text.error();
}

Result<void> DatadirMark::remove() const {
  if (!may_be_set()) return {};
  const auto rights = owner_.rights();
  if (!rights) return rights.error();
  if (::unlink(path_.c_str()) == 0 || errno == ENOENT) return {};
  return errno_error(fmt::format("removing '{}'", path_));
}

Result<void> remove_marks(const Settings& settings) {
  std::error_code none;
  for (const auto& entry : std::filesystem::directory_iterator(settings.datadir, none)) {
    const std::string name = entry.path().filename();
    if (!name.starts_with(mark_prefix) || !entry.is_regular_file(none)) continue;  // a directory is a database
    const std::string mark = name.substr(mark_prefix.size());
    if (mark == "unfinished") continue;
    if (const auto gone = DatadirMark(settings, mark).remove(); !gone) return gone;
  }
  return {};
}

}  // namespace systole::mysql
