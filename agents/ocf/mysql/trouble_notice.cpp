// SPDX-License-Identifier: GPL-2.0-or-later
// Each change is a message to all nodes, so a problem that ends within a moment is not published.
#include "agents/ocf/mysql/trouble_notice.hpp"

#include "agents/ocf/mysql/helper.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/launch.hpp"

namespace systole::mysql {

namespace {

constexpr Duration lasts = 500ms, pause_between = 1s;
/// The file that filled the disk, such as a failed copy or a sorted table, may be deleted again soon.
constexpr Duration full_for = 5s;

std::optional<ProcessUser> user_of(const Settings& settings) {
  if (::geteuid() != 0) return std::nullopt;
  const auto user = user_by_name(settings.user);
  return user ? std::optional(*user) : std::nullopt;
}

}  // namespace

TroubleNotice::TroubleNotice(const SharedRecord& shared, const Settings& settings, std::string self,
                             std::string resource)
    : shared_(shared),
      self_(std::move(self)),
      resource_(std::move(resource)),
      disk_(settings.datadir, user_of(settings)),
      next_telling_(boot_time() + pause_between) {
  if (!is_full(settings.datadir)) gives_way_ = false;  // valid until the first check ends, which takes longer
}

void TroubleNotice::step(const Seen& seen) {
  const Time now = boot_time();
  disk_.add(seen.log_folder);
  disk_.step(now);
  notify(disk_.trouble() ? disk_.trouble() : seen.replication, now);
  if (!disk_.has_answer()) return;
  const auto& since = disk_.failing_since();
  if (!since) {
    gives_way_ = false;
  } else if (seen.leads && now - *since < full_for) {
    gives_way_ = gives_way_.value_or(false);
  } else if (now >= next_question_) {
    next_question_ = now + pause_between;
    gives_way_ = can_give_way(seen);
  }
}

void TroubleNotice::notify(const std::optional<Trouble>& trouble, Time now) {
  std::string text = to_string(trouble);
  if (text != present_) {
    present_ = std::move(text);
    since_ = now;
  }
  const bool may_pass = !present_.empty() && !disk_.trouble();  // a full disk was confirmed by a test
  if (reported_ == present_ || now < next_telling_ || (may_pass && now - since_ < lasts)) return;
  next_telling_ = now + pause_between;
  if (shared_.publish(trouble, now + tool_timeout)) reported_ = present_;
}

/// Only a server that has every acknowledged write may take over, and only if it has no trouble itself.
bool TroubleNotice::can_give_way(const Seen& seen) const {
  const Record& record = seen.record;
  if (record.primary != self_ || record.in_sync.empty()) return false;
  const Time deadline = boot_time() + tool_timeout;
  const auto facts = shared_.facts(record, deadline);
  return facts && !obstacle_to_takeover(*facts, resource_, record.in_sync);
}

}  // namespace systole::mysql
