// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/client_limit.hpp"

#include <algorithm>
#include <array>

#include "agents/mysql/policy/blockers.hpp"

namespace systole::mysql {

namespace {

constexpr Duration kept_for = 1min;  // after the clients have last reached it
constexpr Duration attempt_lasts = 1min;

}  // namespace

bool awaits_other_node(const std::map<std::string, Report>& reports, const Record& record, const ServerView& seen) {
  const auto may_be_kept_out = [&](const auto& each) {
    using enum Fault::Kind;
    const auto& [node, report] = each;
    return node != record.primary && (report.kind != Report::Kind::down || report.wants_copy) &&
           !(report.fault && std::ranges::contains(std::array{login, awaits_join, network, disk}, report.fault->kind));
  };
  // The primary logs in to a replica, too, before it relies on it.
  return record.in_sync.empty() && (seen.writable ? std::ranges::any_of(reports, may_be_kept_out) : seen.streams);
}

void ClientLimit::step(Time now, const Sample& sample) {
  const unsigned most = sample.connections_max, share = clients_share(most);
  const bool is_full = share_ ? sample.open >= share : sample.has_refused || sample.open >= most;
  const bool is_needed = sample.is_awaited && most > 0 && is_full;
  if (is_needed) reached_at_ = now;
  const bool is_kept = share_ && sample.is_awaited && now - reached_at_ < kept_for;
  share_ = is_needed || is_kept ? std::optional(share) : std::nullopt;
  is_reached_ = share_ && sample.open >= share;
  if (!share_ || now - counted_since_ >= attempt_lasts) {
    counted_since_ = now;
    ended_ = 0;
  }
  needs_room_ = share_ && sample.open > share && ended_ < 2 * (most - share);
}

}  // namespace systole::mysql
