// SPDX-License-Identifier: GPL-2.0-or-later
#include "health/backups.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "agents/mysql/policy/comparison.hpp"
#include "common/base/text.hpp"
#include "common/os/local_time.hpp"

namespace systole::health {
namespace {

constexpr std::int64_t backup_age_max_s = 36 * 3600, gap_warning_s = 24 * 3600, archive_age_max_s = 60;

std::string moment_words(std::int64_t time_s) {
  return local_time(time_s, "%Y-%m-%d %H:%M:%S");
}

std::string gap_words(std::int64_t from_s, const std::string& to, const std::string& cause) {
  return fmt::format("on the nodes that run, no moment between {} and {} can be restored{}", moment_words(from_s), to,
                     cause);
}

}  // namespace

std::optional<BackupView> judge_backups(const std::string& resource, const mysql::DatabaseFacts& facts,
                                        std::int64_t now_s, Findings& findings) {
  const auto add = [&](Kind kind, const std::string& node, const std::string& text) {
    findings.add({kind, node, resource, fmt::format("{}: {}", resource, text)});
  };
  BackupView view{resource};
  mysql::BackupReport& all = view.all;
  bool is_wanted = false, is_complete = true, begins_again = false;
  std::vector<std::int64_t> growing;  // the ends of the spans that an archiver is about to extend
  for (const auto& [node, report] : facts.reports) {
    const mysql::BackupReport& own = report.checks.backups;
    const bool is_surveyed = !own.spans.empty() || own.is_due || own.room_bytes > 0;
    // A helper that has just started may be about to report the backups that close a gap.
    const bool is_expected = report.pid != 0 || node == facts.record.primary || node == facts.record.in_sync;
    if (is_expected && !is_surveyed && own.archive_fault.empty() && own.folder != "none") is_complete = false;
    if (report.pid == 0 || own.folder == "none") continue;
    is_wanted = true;
    if (!own.folder.empty()) all.folder = own.folder;
    if (is_surveyed) view.room[node] = own.room_bytes;
    all.spans.insert(all.spans.end(), own.spans.begin(), own.spans.end());
    all.backup_s = std::max(all.backup_s, own.backup_s);
    if (own.proven_s > all.proven_s) all.restore_s = own.restore_s;
    all.proven_s = std::max(all.proven_s, own.proven_s);
    if (!own.gap.empty()) all.gap = fmt::format(" (on {}: {})", node, own.gap);
    if (own.is_due && own.archive_fault.empty()) {
      all.is_due |= own.backup_fault.empty();
      begins_again |= !own.gap.empty();
    }
    if (!own.spans.empty() && own.spans.back().to_s >= now_s - archive_age_max_s)
      growing.push_back(own.spans.back().to_s);
    if (!own.archive_fault.empty())
      add(Kind::archive_behind, node,
          fmt::format("{} does not archive new transactions: {}. Fix that; it retries by itself", node,
                      own.archive_fault));
    if (!own.backup_fault.empty())
      add(Kind::backup_failed, node,
          fmt::format("the backup on {} has failed: {}. It retries within an hour", node, own.backup_fault));
    if (!own.damage.empty())
      add(Kind::backup_damaged, node,
          fmt::format("the backups on {} have a defect: {}. 'systole mysql backup' there takes and tests a new one",
                      node, own.damage));
  }
  if (!is_wanted) return std::nullopt;
  all.spans = mysql::united(all.spans);
  // A node's first backup can be newer than another node's last run of the archiver. That is not a gap.
  while (all.spans.size() > 1 && std::ranges::count(growing, all.spans.rbegin()[1].to_s) > 0) all.spans.pop_back();
  if (all.spans.empty()) return view;

  const mysql::TimeSpan last = all.spans.back();
  if (is_complete && begins_again && last.to_s < now_s - archive_age_max_s)
    add(Kind::backup_gap, "", gap_words(last.to_s, "the next backup", all.gap) + ". That backup begins by itself");
  else if (is_complete && all.spans.size() > 1 && last.from_s > now_s - gap_warning_s)
    add(Kind::backup_gap, "",
        gap_words(all.spans.rbegin()[1].to_s, moment_words(last.from_s), all.gap) + ". This warning ends after a day");
  const std::int64_t good_s = std::min(all.backup_s, all.proven_s != 0 ? all.proven_s : all.spans.front().from_s);
  if (is_complete && good_s < now_s - backup_age_max_s)
    add(Kind::backup_overdue, "",
        fmt::format("no backup has been taken and tested since {}. Run 'systole mysql backup' to see why",
                    moment_words(good_s)));
  else
    for (const auto& [node, report] : facts.reports)
      if (const mysql::BackupReport& own = report.checks.backups;
          own.backup_s != 0 && own.backup_s < now_s - backup_age_max_s && own.backup_fault.empty())
        add(Kind::backup_overdue, node,
            fmt::format("{} has taken no backup since {}. Run 'systole mysql backup' there to see why", node,
                        moment_words(own.backup_s)));
  return view;
}

std::vector<std::string> backup_lines(const BackupView& view) {
  const mysql::BackupReport& all = view.all;
  if (all.folder.empty())
    return {fmt::format("none; 'systole config set {0}.backup.to=DIR' starts them, {0}.backup.to=none accepts that",
                        view.resource)};
  std::vector<std::string> lines, room;
  if (all.spans.empty())
    lines.emplace_back(all.is_due ? "the first backup is under way" : "no node reports a moment that it can restore");
  else
    lines.push_back(fmt::format("can restore {} to {}", moment_words(all.spans.front().from_s),
                                moment_words(all.spans.back().to_s)));
  if (all.spans.size() > 1) lines[0] += ", with " + plural(all.spans.size() - 1, "gap");
  for (std::size_t i = 1; i < all.spans.size(); ++i)
    lines.push_back(
        fmt::format("gap from {} to {}", moment_words(all.spans[i - 1].to_s), moment_words(all.spans[i].from_s)));
  if (all.proven_s != 0)
    lines.push_back(fmt::format("last proven {}, by a restore that took {}", moment_words(all.proven_s),
                                mysql::age_words(all.restore_s)));
  else if (!all.spans.empty())
    lines.emplace_back("not proven by a test restore yet");
  for (const auto& [node, bytes] : view.room) room.push_back(fmt::format("{} on {}", size_in_words(bytes), node));
  if (!room.empty()) lines.push_back(fmt::format("room left in {}: {}", all.folder, join(room, ", ")));
  return lines;
}

Json backups_json(const BackupView& view) {
  const auto span_json = [](const mysql::TimeSpan& each) { return Json{{"from_s", each.from_s}, {"to_s", each.to_s}}; };
  return {{"resource", view.resource},
          {"directory", view.all.folder},
          {"spans", array(view.all.spans, span_json)},
          {"backup_s", view.all.backup_s},
          {"proven_s", view.all.proven_s},
          {"restore_s", view.all.restore_s},
          {"room_bytes", view.room},
          {"summary", backup_lines(view).front()}};
}

}  // namespace systole::health
