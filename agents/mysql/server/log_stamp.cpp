// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/log_stamp.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/paths.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {
namespace {

constexpr std::uint64_t garbled = UINT64_MAX;

/// A name with a leading dot would escape `rm *`, and so outlast a restore. One without any dot could be that of a
/// database.
std::string range_in(const std::string& datadir) {
  return datadir + "/systole_stamp.range";
}

std::string stamp_beside(const std::string& log) {
  const std::size_t name = log.rfind('/') + 1;
  return fmt::format("{}.{}", log.substr(0, log.find('.', name)), stamp_extension);
}

struct Stamps {
  std::uint64_t of_log = 0;               // 0: it has none
  std::uint64_t lowest = 0, highest = 0;  // that the datadir accepts

  bool is_log_newer() const { return of_log > highest; }
  bool is_log_older() const { return of_log != 0 && of_log < lowest; }
};

/// A garbled file makes the log seem newer.
Result<Stamps> read_stamps(const std::string& datadir, const std::string& log) {
  Stamps all;
  const auto stamp = read_file(stamp_beside(log));
  if (!stamp && stamp.error().code != Errc::not_found) return stamp.error();
  if (stamp) all.of_log = parse_int<std::uint64_t>(trim(*stamp)).value_or(garbled);
  const auto range = read_file(range_in(datadir));
  if (!range) return range.error().code == Errc::not_found ? Result<Stamps>(all) : range.error();
  if (const std::vector<std::string> ends = words(*range); ends.size() == 2) {
    all.lowest = parse_int<std::uint64_t>(ends[0]).value_or(0);
    all.highest = parse_int<std::uint64_t>(ends[1]).value_or(0);
  }
  return all;
}

Result<void> write_stamp(const std::string& datadir, const std::string& log, std::uint64_t last, std::uint64_t next) {
  const auto accepted = write_file(range_in(datadir), fmt::format("{} {}\n", last, next), true, 0640);
  return accepted ? write_file(stamp_beside(log), fmt::format("{}\n", next), true, 0640) : accepted;
}

}  // namespace

std::string binary_log_of(const Settings& settings, const std::vector<std::string>& options) {
  return std::filesystem::path(settings.datadir) / option_value(options, "log-bin").value_or("");
}

Result<void> advance_stamp(const std::string& datadir, const std::string& log, std::uint64_t now_s) {
  if (real_path(folder_of(stamp_beside(log))) == real_path(datadir)) return {};
  const auto last = read_stamps(datadir, log);
  if (!last || last->is_log_newer() || last->is_log_older()) return last ? Result<void>() : last.error();
  return write_stamp(datadir, log, last->of_log, std::max(last->highest + 1, now_s));
}

Result<std::string> mark_partial_restore(const Settings& settings, const std::string& log) {
  const auto as_owner = [&](const auto& work) {
    const auto rights = Owner(settings).rights();
    return rights ? work() : rights.error();
  };
  const auto found = as_owner([&] { return read_stamps(settings.datadir, log); });
  if (!found) return found.error();
  if (!found->is_log_newer() && !found->is_log_older()) return std::string();
  const std::string why = fmt::format("its datadir is {} than its binary log, as after a restore of only one of them",
                                      found->is_log_newer() ? "older" : "newer");
  auto done = IncompleteMark(settings).set_once(why);
  if (done && found->is_log_newer()) done = identity_mark(settings).remove();
  // The log gets a stamp that no other datadir accepts: this server will use it up for a crash recovery.
  const std::uint64_t last = found->of_log == garbled ? 0 : found->of_log, next = std::max(last, found->highest) + 1;
  if (done) done = as_owner([&] { return write_stamp(settings.datadir, log, last, next); });
  return done ? Result<std::string>(why) : done.error();
}

Result<void> remove_log_stamp(const Settings& settings, const std::string& log) {
  const auto rights = Owner(settings).rights();  // the manifest may have named the log
  return rights ? remove_file(stamp_beside(log)) : rights.error();
}

}  // namespace systole::mysql
