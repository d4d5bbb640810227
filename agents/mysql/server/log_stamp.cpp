// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/log_stamp.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/paths.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {
namespace {

/// A name with a leading dot would escape `rm *`, and so outlast a restore.
std::string stamp_in(const std::string& datadir) {
  return datadir + "/systole_stamp";
}

std::string stamp_beside(const std::string& log) {
  const std::size_t name = log.rfind('/') + 1;
  return fmt::format("{}.{}", log.substr(0, log.find('.', name)), stamp_extension);
}

Result<std::uint64_t> read_stamp(const std::string& path, std::uint64_t if_garbled) {
  const auto text = read_file(path);
  if (!text) return text.error().code == Errc::not_found ? Result<std::uint64_t>(0) : text.error();
  return parse_int<std::uint64_t>(trim(*text)).value_or(if_garbled);
}

Result<bool> is_older_than_log(const std::string& datadir, const std::string& log) {
  const auto of_log = read_stamp(stamp_beside(log), UINT64_MAX);  // first, because a writer comes here last
  const auto of_data = of_log ? read_stamp(stamp_in(datadir), 0) : of_log;
  return of_data ? Result<bool>(*of_data < *of_log) : of_data.error();
}

std::string log_of(const Settings& settings, const std::vector<std::string>& options) {
  return std::filesystem::path(settings.datadir) / option_value(options, "log-bin").value_or("");
}

}  // namespace

Result<void> advance_stamps(const std::string& datadir, const std::string& log, std::uint64_t now_s) {
  if (real_path(folder_of(stamp_beside(log))) == real_path(datadir)) return {};
  const auto is_older = is_older_than_log(datadir, log);
  if (!is_older || *is_older) return is_older ? Result<void>() : is_older.error();
  const auto last = read_stamp(stamp_in(datadir), 0);
  if (!last) return last.error();
  const std::string text = fmt::format("{}\n", std::max(*last + 1, now_s));
  if (const auto written = write_file(stamp_in(datadir), text, true, 0640); !written) return written;
  return write_file(stamp_beside(log), text, true, 0640);
}

Result<std::string> mark_restored_datadir(const Settings& settings, const std::vector<std::string>& options) {
  const auto is_older = [&] {
    const auto rights = Owner(settings).rights();
    return rights ? is_older_than_log(settings.datadir, log_of(settings, options)) : rights.error();
  }();
  if (!is_older || !*is_older) return is_older ? Result<std::string>("") : is_older.error();
  const std::string why = "its datadir is older than its binary log, as after a restore";
  auto done = IncompleteMark(settings).set_once(why);
  if (done) done = identity_mark(settings).remove();
  if (done) done = remove_log_stamp(settings, options);
  return done ? Result<std::string>(why) : done.error();
}

Result<void> remove_log_stamp(const Settings& settings, const std::vector<std::string>& options) {
  const auto rights = Owner(settings).rights();
  if (!rights) return rights.error();
  const std::string path = stamp_beside(log_of(settings, options));
  if (::unlink(path.c_str()) == 0) return flush_folder(folder_of(path));
  return errno == ENOENT ? Result<void>() : errno_error(fmt::format("removing '{}'", path));
}

}  // namespace systole::mysql
