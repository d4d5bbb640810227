// SPDX-License-Identifier: GPL-2.0-or-later
// See skip_finder.hpp. A gap is looked for only after a restart of the applier, because the primary's own numbers can
// have gaps, too (SET gtid_seq_no).
#include "agents/ocf/mysql/skip_finder.hpp"

#include <fmt/format.h>

#include "common/base/text.hpp"

namespace systole::mysql {

Result<std::string> SkipFinder::check(Server& server, const Sample& now, Deadline deadline) {
  if (last_ && first_lost(last_->logged, now.logged)) from_ = last_->end = {};  // the log was reset
  if (last_ && last_->applier != now.applier) applier_since_ = boot_time();
  auto skipped = last_ ? find_skip(server, now, deadline) : std::string{};
  if (!skipped) {
    from_ = {};  // a log that cannot be listed must not fail every sample; the comparison finds the difference later
    return skipped;
  }
  const bool is_steady = now.applier != 0 && (now.applier == applier_ || boot_time() - applier_since_ >= 1s);
  if (!last_ || is_steady || !skipped->empty()) {
    applier_ = now.applier;
    position_ = merged(now.replicated, now.logged);
    from_ = last_ ? last_->end : now.applier == 0 ? now.end : Coordinates{};
  }
  last_ = now;
  return skipped;
}

Result<std::string> SkipFinder::find_skip(Server& server, const Sample& now, Deadline deadline) const {
  const GtidList applied = merged(position_, now.logged);
  for (const Gtid& gtid : now.replicated)
    if (gtid.server == now.server_id && !contains(applied, {gtid}))
      return fmt::format("transaction {} was ignored, because the primary has the same server_id", to_string(gtid));
  if (now.applier != 0 && now.applier == applier_) return std::string{};
  if (!contains(applied, now.replicated))
    return fmt::format("gtid_slave_pos was moved to {} without applying the transactions", to_string(now.replicated));
  if (now.applier == 0 || from_.file.empty()) return std::string{};
  const auto events = server.ask(
      fmt::format("SHOW BINLOG EVENTS IN {} FROM {} LIMIT 5000", server.quoted(from_.file), from_.position), deadline);
  if (!events && events.error().code == Errc::invalid) return std::string{};  // the file was purged meanwhile
  if (!events) return events.error();
  GtidList logged;
  for (std::size_t row = 0; row < events->rows.size(); ++row)
    if (events->text(row, "Event_type") == "Gtid")
      for (const std::string& word : words(events->text(row, "Info")))
        if (const auto gtid = parse_gtids(word); gtid && gtid->size() == 1) logged.push_back(gtid->front());
  const auto next = first_after_gap(position_, logged);
  return next ? fmt::format("replication was restarted, and skipped transactions before {}", to_string(*next))
              : std::string{};
}

}  // namespace systole::mysql
