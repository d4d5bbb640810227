// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/backup_logs.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ctime>

#include "agents/mysql/binlog/transactions.hpp"
#include "agents/mysql/protocol/errors.hpp"
#include "common/base/text.hpp"
#include "common/os/local_time.hpp"

namespace systole::tools {
namespace {

constexpr Duration log_position_timeout = 5min;  // the server reads its last log file

Result<MappedFile> map_as(const mysql::Owner& owner, const std::string& path) {
  const auto rights = owner.rights();
  return rights ? MappedFile::of(path) : rights.error();
}

Error archive_ends(const Backup& backup, std::string_view why) {
  return {mysql::errc::archive_ended, fmt::format("the archive of '{}' has ended, because {}", backup.path, why)};
}

/// Returns the number of the newest file with which the archive can continue.
Result<std::size_t> first_file_needed(const ServerLog& log, const mysql::Owner& owner, const Backup& backup) {
  const bool has_sets = !log.committed.set.empty();
  for (std::size_t number = log.files.size(); number-- > 0;) {
    const auto file = map_as(owner, log.files[number]);
    if (!file) return file.error();
    bool begins_before = false;
    const auto head = mysql::read_transactions({log.files[number], file->bytes()}, [&](const auto& first) {
      begins_before = contains(backup.archived, first.gtid);
      return false;
    });
    if (!head) return head.error();
    if (has_sets ? begins_before || number == 0
                 : !head->bytes.empty() && mysql::contains(backup.archived.list, head->before))
      return number;
  }
  return archive_ends(backup, "the server no longer has the binary log that follows");
}

Result<void> archive_file(const std::string& path, const ServerLog& log, const mysql::Owner& owner, Backup& backup) {
  const auto file = map_as(owner, path);
  if (!file) return file.error();
  std::vector<std::span<const std::byte>> pieces(1);
  const auto head = mysql::read_transactions({path, file->bytes()}, [&](const mysql::LoggedTransaction& each) {
    if (contains(backup.archived, each.gtid) || !contains(log.committed, each.gtid)) return true;
    backup.archived = merged(backup.archived, each.gtid);
    auto& last = pieces.back();
    if (!last.empty() && last.data() + last.size() == each.bytes.data())
      last = {last.data(), last.size() + each.bytes.size()};
    else
      pieces.push_back(each.bytes);
    return true;
  });
  if (!head) return head.error().code == Errc::corrupt ? archive_ends(backup, head.error().what) : head.error();
  pieces.front() = head->bytes;
  return pieces.size() == 1 ? Result<void>() : store_log(pieces, backup);
}

/// Other statements may contain passwords.
std::string transaction_in_words(const mysql::LoggedTransaction& transaction) {
  constexpr std::array shown{"DROP ", "TRUNCATE ", "DELETE ", "ALTER TABLE ", "RENAME TABLE "};
  const std::string_view text = transaction.statement;
  const bool is_shown =
      std::ranges::any_of(shown, [&](const char* word) { return starts_with_ignoring_case(text, word); });
  return fmt::format("GTID {} of {}{}", to_string(transaction.gtid), time_in_words(transaction.time_s),
                     is_shown ? ": " + without_controls(utf8_prefix(text.substr(0, text.find(" /* ")), 80)) : "");
}

/// A server that replays such a statement would work on the files of the running one.
bool names_other_folder(std::string_view statement) {
  std::string text = lower(statement);
  std::erase_if(text, [](char c) { return c <= ' ' || c == '='; });
  std::ranges::replace(text, '"', '\'');
  const auto contains = [&](std::string_view part) { return text.find(part) != std::string::npos; };
  const bool is_definition = text.starts_with("create") || text.starts_with("alter") || text.starts_with("/*");
  return is_definition && (contains("datadirectory'/") || contains("datafile'/"));
}

/// Says why the transaction must not be replayed; "" if it may.
std::string obstacle_in(const mysql::LoggedTransaction& transaction) {
  if (transaction.may_forge_statements)
    return transaction_in_words(transaction) + " has a text that could run further statements as root";
  return names_other_folder(transaction.statement)
             ? transaction_in_words(transaction) + " creates a file outside of the datadir"
             : "";
}

/// Adds the transactions of the log that come before the target.
Result<void> plan_log(const Backup& backup, const StoredFile& log, const RestoreTarget& target, RestorePlan& plan) {
  const auto file = map_log(backup, log);
  if (!file) return file.error();
  mysql::ReplayedLog replayed{.path = backup.path_of_log(log)};
  mysql::LoggedTransaction last;
  std::string obstacle;
  const auto read = mysql::read_transactions({replayed.path, file->bytes()}, [&](const mysql::LoggedTransaction& each) {
    if (each.gtid == target.gtid || (target.time_s && each.time_s >= *target.time_s)) {
      plan.left_out = transaction_in_words(each);
      return false;
    }
    if (obstacle.empty()) obstacle = obstacle_in(each);
    for (const mysql::Gtid& gtid : each.gtid.list) {
      std::erase_if(plan.state,
                    [&](const auto& old) { return old.domain == gtid.domain && old.server == gtid.server; });
      plan.state.push_back(gtid);
    }
    plan.position = merged(plan.position, each.gtid);
    plan.transactions += 1;
    replayed.end = static_cast<std::uint64_t>(each.bytes.data() - file->bytes().data()) + each.bytes.size();
    last = each;
    return true;
  });
  if (!read) return read.error();
  if (!obstacle.empty()) return Error{Errc::refused, obstacle + ", and cannot be applied: choose an earlier moment"};
  if (replayed.end == 0) return {};
  plan.last = transaction_in_words(last);
  plan.logs.push_back(replayed);
  return {};
}

/// Follows the logs of the backup, and those of the `later` ones as long as each begins where the former ends.
Result<RestorePlan> plan_from(Backup backup, std::span<const std::string> later, const RestoreTarget& target) {
  RestorePlan plan{.backup = backup, .position = backup.position, .state = backup.state};
  for (;; later = later.subspan(1)) {
    for (const StoredFile& log : backup.logs) {
      if (const auto planned = plan_log(backup, log, target, plan); !planned) return planned.error();
      if (!plan.left_out.empty()) return plan;
    }
    if (later.empty()) return plan;
    auto next = read_backup(later.front());
    if (!next && next.error().code != Errc::corrupt) return next.error();
    if (!next || next->position != plan.position || next->rewinds != backup.rewinds) return plan;
    backup = std::move(*next);
  }
}

}  // namespace

Result<ServerLog> ask_server_log(const OwnServer& server, std::uint64_t rewinds) {
  const std::string question = fmt::format(fmt::runtime(server.dialect[mysql::Phrase::log_position]),
                                           server.dialect[mysql::Phrase::snapshot_position]);
  const auto rows = MysqlClient(control_login(server)).ask(question, log_position_timeout);
  if (!rows) return rows.error();
  const Error invalid{Errc::invalid, "the server does not report the position of its binary log"};
  if (rows->size() != 1 || rows->front().size() != 4) return invalid;
  const std::vector<std::string>& row = rows->front();
  const auto committed = mysql::parse_history(row[1]), state = mysql::parse_history(row[2]),
             purged = mysql::parse_history(row[3]);
  if (!committed || !state || !purged) return invalid;
  const auto index = mysql::Owner(server.settings).read_file(row[0]);
  if (!index) return index.error();
  return ServerLog{.committed = position_of(*committed),
                   .state = *state,
                   .purged = *purged,
                   .files = mysql::log_files(*index, server.settings.datadir),
                   .rewinds = rewinds};
}

Result<std::uint64_t> archive_log(const ServerLog& log, const mysql::Owner& owner, Backup& backup) {
  if (log.rewinds != backup.rewinds || diverged(backup.archived, log.state))
    return archive_ends(backup, "the database has another history now, as after a restore");
  const std::uint64_t count = missing(backup.archived, log.committed);
  if (count == 0) return count;
  if (!contains(backup.archived, log.purged))
    return archive_ends(backup, "the server no longer has the binary log that follows");
  const auto first = first_file_needed(log, owner, backup);
  if (!first) return first.error().code == Errc::corrupt ? archive_ends(backup, first.error().what) : first.error();
  Backup longer = backup;
  for (const std::string& path : std::span(log.files).subspan(*first))
    if (const auto added = archive_file(path, log, owner, longer); !added) return added.error();
  if (!contains(longer.archived, log.committed)) return archive_ends(backup, "the binary log lacks transactions");
  if (const auto written = write_manifest(longer); !written) return written.error();
  backup = std::move(longer);
  return count;
}

Result<RestoreTarget> parse_target(const std::string& text) {
  if (text.empty()) return RestoreTarget{};
  const bool is_date = text.size() == 10 && text[4] == '-' && text[7] == '-';  // it has the form of a GTID
  if (const auto gtid = mysql::parse_history(text); !is_date && gtid && gtid->list.size() + gtid->set.count() == 1)
    return RestoreTarget{.gtid = *gtid};
  for (const char* const form : {"%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M:%S"}) {
    std::tm parts{};
    parts.tm_isdst = -1;
    const char* const rest = ::strptime(text.c_str(), form, &parts);
    if (rest == nullptr || (*rest != '\0' && std::string_view(rest) != "Z")) continue;
    const std::tm given = parts;
    const std::time_t time = *rest == 'Z' ? ::timegm(&parts) : std::mktime(&parts);
    if (parts.tm_mday == given.tm_mday && parts.tm_hour == given.tm_hour) return RestoreTarget{.time_s = time};
  }
  return Error{Errc::invalid,
               fmt::format("--until '{}' is neither one GTID nor a valid time such as '2027-01-31 14:05:00'", text)};
}

std::string time_in_words(std::int64_t time_s) {
  return local_time(time_s, "%Y-%m-%d %H:%M:%S %Z");
}

Result<RestorePlan> plan_restore(const std::vector<std::string>& backups, const std::string& first,
                                 const RestoreTarget& target) {
  std::string why = "there is no backup";
  for (std::size_t number = backups.size(); number-- > 0;) {
    if (!first.empty() && backups[number] != first) continue;
    const auto backup = read_backup(backups[number]);
    if (!backup) return backup.error();
    if (target.time_s ? backup->time_s >= *target.time_s
                      : !target.gtid.empty() && contains(backup->position, target.gtid)) {
      why = fmt::format("it is not after the backup '{}' of {}", backup->path, time_in_words(backup->time_s));
      continue;
    }
    auto plan = plan_from(*backup, std::span(backups).subspan(number + 1), target);
    if (!plan || !plan->left_out.empty() || (!target.time_s && target.gtid.empty())) return plan;
    why = fmt::format(
        "it is not in the archive, which ends with {}. To restore all of that, use --from {} without --until",
        plan->last.empty() ? "the backup of " + time_in_words(backup->time_s) : plan->last, backup->path);
    if (target.time_s) break;  // a GTID may belong to the history before an earlier restore
  }
  return Error{Errc::not_found, "that moment cannot be restored: " + why};
}

}  // namespace systole::tools
