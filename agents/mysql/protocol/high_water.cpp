// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/protocol/high_water.hpp"

#include <fmt/format.h>

#include <utility>

#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration mark_interval = 2s;

/// Returns the text with which a valid mark of the node begins; "": the record does not rely on that node.
std::string scope_of_mark(const Record& record, const std::string& node) {
  if (record.primary == node) return fmt::format("e={} i={} r={} at ", record.epoch, record.primary_id, record.rewinds);
  return record.in_sync == node ? to_string(record) + " at " : "";
}

/// A primary that resumes begins an epoch, but removes nothing from either database, so their marks stay valid. Returns
/// the record under which the mark was made in that case, and otherwise `record`.
Record before_resumption(std::string_view mark, const Record& record, const std::string& node) {
  if (record.primary == node) {  // of an older epoch, nothing shows whether another node was the primary in between
    Record before = record;
    --before.epoch;
    return mark.starts_with(scope_of_mark(before, node)) ? before : record;
  }
  const auto marked = parse_record(mark.substr(0, mark.rfind(" at")));
  if (!marked || record.in_sync != node || marked->epoch >= record.epoch) return record;
  Record resumed = after_promotion_of(marked->primary, *marked, marked->primary_id);
  resumed.epoch = record.epoch;  // several attempts may have failed
  return resumed == record ? *marked : record;
}

}  // namespace

bool is_garbled(std::string_view mark) {
  const std::size_t at = mark.rfind(" at");
  return !mark.empty() && !(mark.starts_with("e=") && at != mark.npos && parse_history(trim(mark.substr(at + 3))));
}

bool is_below_mark(std::string_view mark, const Record& record, const std::string& self, const History& position) {
  const std::string scope = scope_of_mark(before_resumption(mark, record, self), self);
  if (scope.empty() || !mark.starts_with(scope)) return !scope.empty() && is_garbled(mark);
  const auto reached = parse_history(mark.substr(scope.size()));
  return !reached || !contains(position, *reached);
}

std::optional<std::string> MarkMaker::step(Time now, const ServerView& seen, const Record& record,
                                           const std::string& self) {
  if (!seen.answers) return std::nullopt;
  const History position = position_of(seen.writable ? seen.logged : History(seen.replicated, seen.logged.set));
  const bool has_moved = std::exchange(last_, position) != position;
  const std::string scope = seen.writable == (record.primary == self) ? scope_of_mark(record, self) : "";
  std::optional<std::string> mark;
  if (std::exchange(scope_, scope) == scope && !scope.empty() && contains(position, candidate_)) {
    // A primary of MariaDB shows a GTID before it has flushed it. It has done so when the statement has ended, and
    // before it logs the next group of commits.
    const bool may_be_unflushed =
        seen.writable && !position.list.empty() && !has_moved && seen.longest_statement >= (now - since_) / 2;
    if (now - since_ < mark_interval || may_be_unflushed) return std::nullopt;
    mark = scope + to_string(candidate_);
  }
  candidate_ = position;
  since_ = now;
  return mark;
}

}  // namespace systole::mysql
