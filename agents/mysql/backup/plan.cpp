// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/backup/plan.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <unistd.h>

#include <ctime>

#include "agents/mysql/binlog/transactions.hpp"
#include "agents/mysql/policy/unproven.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "common/os/local_time.hpp"

namespace systole::mysql {
namespace {

/// Returns whether to continue.
using Visitor = std::function<bool(const LoggedTransaction&)>;

std::string transaction_in_words(const LoggedTransaction& transaction) {
  const std::string text = statement_in_words(transaction.statement), &table = transaction.table;
  return without_controls(fmt::format("GTID {} of {}: {}{}", to_string(transaction.gtid),
                                      time_in_words(transaction.time_s), text.empty() ? "a change of rows" : text,
                                      table.empty() ? "" : " (in " + table + ")"));
}

Error missing_log(const Timeline& timeline, std::uint64_t number) {
  return damaged_file(fmt::format("{}/logs/{:08}-*", timeline.path, number), "is missing");
}

/// Visits the transactions that follow the backup.
Result<void> visit_logs(const Timeline& timeline, const Backup& backup, const Visitor& visit,
                        std::uint64_t last_log = UINT64_MAX) {
  const History position = position_of(backup.state);
  bool continues = true;
  for (std::uint64_t number = backup.first_log; continues && number <= std::min(last_log, timeline.last_log);
       ++number) {
    if (!timeline.logs.contains(number)) return missing_log(timeline, number);
    const std::string& path = timeline.logs.at(number);
    const auto file = MappedFile::of(path);
    if (!file) return file.error();
    if (!path.ends_with(Digest().add(chars_of(file->bytes)).finish())) return damaged_file(path);
    const auto read = read_transactions({path, file->bytes}, [&](const LoggedTransaction& each) {
      return continues = contains(position, each.gtid) || visit(each);
    });
    if (!read) return read.error();
  }
  return {};
}

Result<void> visit_planned(const RestorePlan& plan, const Visitor& visit) {
  const auto all = read_timelines(folder_of(folder_of(plan.backup.path)));
  if (!all) return all.error();
  const auto timeline = std::ranges::find(*all, folder_of(plan.backup.path), &Timeline::path);
  if (timeline == all->end()) return damaged_file(plan.backup.path, "has expired");
  const History position = position_of(plan.state);
  std::uint64_t left = plan.transactions;
  if (left == 0) return {};
  return visit_logs(*timeline, plan.backup, [&](const LoggedTransaction& each) {
    if (!contains(position, each.gtid) || std::ranges::count(plan.skipped, each.gtid) > 0) return true;
    return visit(each) && --left > 0;
  });
}

Result<RestorePlan> plan_from(const Timeline& timeline, const Backup& backup, const RestoreTarget& target) {
  RestorePlan plan{.backup = backup, .state = backup.state};
  LoggedTransaction last;
  History next;
  std::string statement;  // its log is unmapped later
  const auto add = [&](const LoggedTransaction& each) {
    if (!target.up_to.empty() && !contains(target.up_to, each.gtid))
      return !contains(position_of(plan.state), target.up_to);
    if (each.gtid == target.gtid || (target.time_s != 0 && each.time_s >= target.time_s)) {
      plan.left_out = transaction_in_words(each);
      next = each.gtid;
    } else if (std::ranges::count(target.skipped, each.gtid) > 0) {
      plan.skipped.push_back(each.gtid);
      plan.notes.push_back("skipped: " + transaction_in_words(each));
    } else {
      add_to_state(plan.state, each.gtid);
      plan.transactions += 1;
      plan.log_bytes += each.bytes.size();
      last = each;
      last.statement = statement = each.statement.substr(0, 1000);
    }
    return plan.left_out.empty();
  };
  // A program that copies the folder may list the logs some time before it reads the manifest.
  const std::uint64_t present =
      std::max(timeline.logs.empty() ? 0 : timeline.logs.rbegin()->first, backup.first_log - 1);
  auto read = visit_logs(timeline, backup, add, present);
  if (read && present < timeline.last_log && plan.left_out.empty()) {
    History reached = position_of(plan.state);
    for (const History& each : plan.skipped) reached = merged(reached, each);
    if (target.is_end())
      plan.notes.push_back(
          fmt::format("THE END OF THE ARCHIVE IS NOT HERE ({}), as in a copy that was made while it grew",
                      plural(timeline.last_log - present, "log")));
    else if (target.up_to.empty() || !contains(reached, target.up_to))
      read = missing_log(timeline, present + 1);
  }
  if (plan.transactions > 0) plan.last = transaction_in_words(last);
  if (!read)
    return Error{read.error().code,
                 read.error().what + (plan.last.empty() ? "" : ". The archive is sound up to " + plan.last)};
  if (!backup.failure.empty())
    plan.notes.push_back(
        fmt::format("THIS BACKUP MAY LACK DATA ({}). --from can name an earlier one from --list, or use another node",
                    backup.failure));
  // The test of each backup covers the archive before it.
  for (const Backup& later : std::span(&backup + 1, std::to_address(timeline.backups.end()))) {
    if (!later.failure.empty()) plan.notes.push_back(later.failure);
    if (!contains(position_of(plan.state), position_of(later.state))) break;
  }
  if (!backup.emptied.empty())
    plan.notes.push_back(
        fmt::format("the backup lacks the rows of {}. Unless their engine is MEMORY, there is no replica after a "
                    "restore until you convert them to InnoDB",
                    join(backup.emptied, ", ")));
  for (const TimeSpan& each : timeline.untimed)
    if (each.from_s < target.time_s && target.time_s <= each.to_s && last.time_s >= each.from_s)
      return Error{Errc::refused,
                   fmt::format("this node has not seen when the transactions of that time were committed. The last one "
                               "that began before it is {}. Use another node, or restore up to that one {}",
                               plan.last, next.empty() ? "without --until" : "with --until " + to_string(next))};
  return plan;
}

/// Returns the newest backup from before the target, and prefers those that are sound and complete.
const Backup* backup_for(const Timeline& timeline, const RestoreTarget& target, const std::string& first) {
  const auto rank = [](const Backup& of) { return std::pair(!of.is_unusable(), of.emptied.empty() || of.only_memory); };
  const Backup* best = nullptr;
  for (const Backup& each : timeline.backups) {
    if (const std::string& end = target.older_than;
        !end.empty() && (folder_of(end) != timeline.path || each.path == end))
      break;
    const auto has = [&](const History& gtid) { return !gtid.empty() && contains(position_of(each.state), gtid); };
    if (target.time_s != 0 && target.time_s <= std::max(each.time_s, timeline.span.from_s)) continue;
    if (has(target.gtid) || std::ranges::any_of(target.skipped, has) || (!first.empty() && each.path != first))
      continue;
    // An earlier one would miss what has made this one differ, or need another server.
    const bool supersedes =
        best != nullptr && !each.is_unusable() && (!each.failure.empty() || each.series != best->series);
    if (best == nullptr || supersedes || rank(each) >= rank(*best)) best = &each;
  }
  return best;
}

std::string spans_in_words(const std::vector<Timeline>& all) {
  std::vector<std::string> spans;
  for (const TimeSpan& each : summary_of(all, "", 0).spans)
    spans.push_back(fmt::format("from {} to {}", time_in_words(each.from_s), time_in_words(each.to_s)));
  return spans.empty() ? "There is no complete backup" : "The backups reach " + join(spans, ", and ");
}

/// Returns the moments at which a clock shows this time: none for an invalid one, two at the end of summer time.
std::set<std::time_t> times_of(const std::tm& given, bool is_utc) {
  std::set<std::time_t> all;
  for (const int is_summer : {0, 1}) {
    std::tm parts = given;
    parts.tm_isdst = is_summer;
    const std::time_t time = is_utc ? ::timegm(&parts) : std::mktime(&parts);
    if (parts.tm_mday == given.tm_mday && parts.tm_hour == given.tm_hour && parts.tm_min == given.tm_min)
      all.insert(time);
  }
  return all;
}

std::optional<History> parse_one_gtid(const std::string& text) {
  const bool is_date = text.size() == 10 && text[4] == '-' && text[7] == '-';  // it has the form of a GTID
  const auto gtid = parse_history(text);
  return !is_date && gtid && gtid->list.size() + gtid->set.count() == 1 ? gtid : std::nullopt;
}

}  // namespace

Result<RestoreTarget> parse_target(const std::string& until, const std::vector<std::string>& skipped) {
  RestoreTarget target{.gtid = parse_one_gtid(until).value_or(History())};
  for (const std::string& text : skipped)
    if (target.skipped.emplace_back(parse_one_gtid(text).value_or(History())).empty())
      return Error{Errc::invalid, fmt::format("--skip '{}' is not one GTID", text)};
  for (const char* const form : {"%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M:%S"}) {
    std::tm parts{};
    const char* const rest = ::strptime(until.c_str(), form, &parts);
    if (rest == nullptr || (*rest != '\0' && std::string_view(rest) != "Z")) continue;
    const std::set<std::time_t> times = times_of(parts, *rest == 'Z');
    if (times.size() > 1)
      return Error{Errc::invalid,
                   fmt::format("--until '{}' occurs twice, because the clocks were set back: write '{:%F %T}Z' for the "
                               "first time, or '{:%F %T}Z' for the second",
                               until, fmt::gmtime(*times.begin()), fmt::gmtime(*times.rbegin()))};
    if (!times.empty()) target.time_s = *times.begin();
  }
  if (until.empty() || target.time_s > 0 || !target.gtid.empty()) return target;
  return Error{Errc::invalid,
               fmt::format("--until '{}' is neither one GTID nor a valid time such as '2027-01-31 14:05:00'", until)};
}

std::string time_in_words(std::int64_t time_s) {
  return local_time(time_s, "%Y-%m-%d %H:%M:%S %Z");
}

std::string plan_in_words(const RestorePlan& plan) {
  std::string text = fmt::format("  backup      '{}' of {}\n  then        {}\n", plan.backup.path,
                                 time_in_words(plan.backup.time_s), plural(plan.transactions, "archived transaction"));
  if (!plan.last.empty()) text += fmt::format("  the last    {}\n", plan.last);
  text += fmt::format("  left out    {}\n", plan.left_out.empty() ? "all that is not in the archive"
                                                                  : plan.left_out + ", and all later ones");
  for (const std::string& note : plan.notes) text += fmt::format("  note        {}\n", without_controls(note));
  return without_controls(text, "\n");
}

Result<RestorePlan> plan_restore(const std::string& folder, const RestoreTarget& target, const std::string& first) {
  const auto all = read_timelines(folder);
  if (!all) return all.error();
  for (auto timeline = all->rbegin(); timeline != all->rend(); ++timeline) {
    const Backup* const backup = backup_for(*timeline, target, first);
    if (backup == nullptr && target.is_end() && first.empty())  // an earlier history may have been dropped on purpose
      return Error{Errc::not_found, fmt::format("'{}' has no backup of the newest history, as after a restore or a "
                                                "gap: use another node's, or choose an earlier moment with --until. {}",
                                                folder, spans_in_words(*all))};
    if (backup == nullptr) continue;
    auto plan = plan_from(*timeline, *backup, target);
    if (!plan) return plan;
    if (plan->left_out.empty() && (!target.gtid.empty() || target.time_s > timeline->span.to_s)) continue;
    const bool has_end = timeline->logs.contains(timeline->last_log) || timeline->last_log < backup->first_log;
    if (target.is_end() && has_end) plan->notes.push_back("this archive ends at " + time_in_words(timeline->span.to_s));
    if (!timeline->damage.empty()) plan->notes.push_back(timeline->damage);
    if (plan->skipped.size() == target.skipped.size()) return plan;
  }
  return Error{Errc::not_found,
               fmt::format("'{}' does not have that moment{}. {}", folder,
                           target.skipped.empty() ? "" : ", or what is to be skipped", spans_in_words(*all))};
}

Result<void> write_planned_log(const RestorePlan& plan, FileWriter& writer) {
  std::string format;
  writer.add(log_magic);
  const auto read = visit_planned(plan, [&](const LoggedTransaction& each) {
    const bool is_first = format.empty();
    if (format != chars_of(each.format)) writer.add(format = chars_of(each.format));
    if (is_first) writer.add(event_before_first(each));
    return writer.add(chars_of(each.bytes));
  });
  return read ? writer.flush() : read;
}

Result<RefusedTransaction> name_refused(const RestorePlan& plan, const History& applied, const std::string& why) {
  RefusedTransaction refused{why};
  const auto read = visit_planned(plan, [&](const LoggedTransaction& each) {
    if (contains(applied, each.gtid)) return true;
    refused = {fmt::format("the server refuses {} ({}). To restore without it, add --skip {}",
                           transaction_in_words(each), why, to_string(each.gtid)),
               each.time_s};
    return false;
  });
  return read ? Result<RefusedTransaction>(refused) : read.error();
}

Result<void> branch_timeline(const RestorePlan& plan, const std::string& identity, std::int64_t now_s) {
  const std::string home = folder_of(folder_of(plan.backup.path)) + "/restored", complete = home + "/" + identity;
  Timeline timeline{.path = complete + ".part", .state = plan.state};
  timeline.span.from_s = now_s;  // until then, clients have used the other history
  Backup backup = plan.backup;
  backup.path = timeline.path + "/backup-00000001";
  backup.first_log = 1;
  for (const std::string& folder : {home, backup.path})
    if (auto made = renew_folder(folder); !made) return made;
  if (::link((plan.backup.path + "/data.tar").c_str(), (backup.path + "/data.tar").c_str()) != 0)
    return errno_error(fmt::format("cannot create a hard link in '{}'", backup.path));
  FileWriter writer(timeline.path + "/log");
  auto done = write_manifest(backup);
  if (done) done = write_planned_log(plan, writer);
  if (done) done = writer.finish_log(timeline);
  if (done && ::rename(timeline.path.c_str(), complete.c_str()) != 0) done = errno_error("cannot create " + complete);
  return done ? flush_folder(home) : done;
}

Result<std::string> list_archive(const std::string& folder) {
  constexpr std::size_t largest_shown = 10;
  const auto all = read_timelines(folder);
  if (!all) return all.error();
  std::string text = spans_in_words(*all) + ".\n\nBackups:\n", definitions;
  std::multimap<std::size_t, std::string> largest;
  for (const Timeline& timeline : *all) {
    for (const Backup& each : timeline.backups)
      text += fmt::format("  {}  {:>9}  {}  {}\n", time_in_words(each.time_s), size_in_words(each.bytes), each.path,
                          !each.failure.empty() ? each.failure
                          : each.tested_s != 0  ? "proven"
                                                : "not proven");
    std::int64_t seen_s = timeline.span.from_s;
    for (const Backup& backup : timeline.backups) {  // a later one is needed only behind a damaged log
      const auto read = visit_logs(timeline, backup, [&, from_s = seen_s](const auto& each) {
        if (each.time_s < from_s || each.table == "systole.canary") return true;
        seen_s = each.time_s + 1;
        if (each.is_definition) definitions += "  " + transaction_in_words(each) + "\n";
        if (!each.is_definition && (largest.size() < largest_shown || each.bytes.size() > largest.begin()->first))
          largest.emplace(each.bytes.size(), transaction_in_words(each));
        if (largest.size() > largest_shown) largest.erase(largest.begin());
        return true;
      });
      if (read) break;
      definitions += "  unknown: " + read.error().what + "\n";
    }
  }
  text += "\nChanges of definitions and accounts:\n" + definitions + "\nThe largest transactions:\n";
  for (auto each = largest.rbegin(); each != largest.rend(); ++each)
    text += fmt::format("  {:>9}  {}\n", size_in_words(each->first), each->second);
  return text;
}

}  // namespace systole::mysql
