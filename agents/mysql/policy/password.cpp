// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/password.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agents/mysql/protocol/lock.hpp"
#include "common/base/coverage_marks.hpp"

namespace systole::mysql {
namespace {

constexpr Duration password_retry_after = 2s;
constexpr std::int64_t clock_error_max_s = 365 * 86'400;

/// Takes over a primary's newer password, and returns whether there is one. This node may have another key or file than
/// the primary, so it gives up its password only for one that was accepted.
Result<bool> adopt_from_primary(PasswordPort& port, const std::map<std::string, Report>& reports, Time deadline) {
  std::string primary;
  PasswordRound newest = port.own_round();
  for (const auto& [node, report] : reports)
    if (report.kind == Report::Kind::primary && report.tasks.password > newest)
      std::tie(primary, newest) = std::pair(node, report.tasks.password);
  if (primary.empty()) return false;
  const auto tried = port.log_in(primary, newest, deadline);
  if (!tried && tried.error().code != Errc::permission) return tried.error();
  if (!tried)
    return Error{Errc::permission, fmt::format("its new password is not that of {}: {}", primary, tried.error().what)};
  const auto adopted = port.adopt(newest);
  return adopted ? Result<bool>(true) : adopted.error();
}

/// The statements are commits. They must not wait for an acknowledgement, because only this helper can release them.
bool may_commit(const Instance& instance, const std::map<std::string, Report>& reports) {
  const auto record = instance.state.read();
  return record &&
         (record->in_sync.empty() || (reports.contains(record->in_sync) && reports.at(record->in_sync).streams));
}

}  // namespace

void PasswordPolicy::step(ServerView& seen, const std::map<std::string, Report>& reports) {
  const bool may_write = seen.longest_wait < instance_.rules.ack_timeout / 4 && !seen.locked && !seen.holds_writes;
  if (seen.answers && may_write && instance_.host.time() >= next_attempt_) {
    const auto done = seen.writable ? lead(seen, reports) : follow(reports);
    if (!done) next_attempt_ = instance_.within(password_retry_after);
    if (const std::string error = done ? "" : done.error().what; std::exchange(error_, error) != error)
      instance_.warn_unless(done, "the replication password");
  }

  if (awaits_reconnect_)
    if (const auto repairs = instance_.state.repairs(); repairs && (!repairs->request.wants_reconnect || !seen.streams))
      awaits_reconnect_ = false;
  seen.tasks.password = port_.own_round();
  if (seen.writable) seen.tasks.password = std::min(wanted_, account_.value_or(AccountState{}).round);
  seen.tasks.keeps_old_password = seen.writable ? account_ && account_->keeps_old : awaits_reconnect_;
  for (const auto& [node, report] : reports)
    if (report.tasks.request && report.tasks.request->stage == AdminRequest::Stage::renewing)
      std::tie(seen.tasks.answers, seen.tasks.refusal) = std::pair(report.tasks.request->by, error_);
}

/// A change that no node has made is withdrawn when its request has ended.
PasswordRound PasswordPolicy::wanted_round(const ServerView& seen, const std::map<std::string, Report>& reports) const {
  // A client can write any number there, and after the highest one there could be no next round.
  const bool is_plausible = account_->round.number < instance_.manager.wall_seconds() + clock_error_max_s;
  PasswordRound wanted =
      std::max(port_.own_round(), is_plausible && !account_->keeps_old ? account_->round : PasswordRound{});
  for (const auto& [node, report] : reports)
    if (report.kind != Report::Kind::primary) wanted = std::max(wanted, report.tasks.password);
  if (const auto& request = seen.tasks.request; request && request->stage == AdminRequest::Stage::renewing)
    wanted = std::max(wanted, parse_password_round(request->subject).value_or(PasswordRound{}));
  return wanted;
}

Result<void> PasswordPolicy::lead(const ServerView& seen, const std::map<std::string, Report>& reports) {
  if (reports.empty()) return {};  // they are not read yet
  if (!account_) {
    const auto stored = port_.account(instance_.within(instance_.rules.ack_timeout));
    if (!stored) return stored.error();
    account_ = *stored;
    // An interrupted withdrawal has removed the new password, but left the state that names it.
    if (account_->keeps_old) {
      const auto tried = port_.log_in(instance_.self(), account_->round, instance_.within(instance_.rules.ack_timeout));
      if (!tried && tried.error().code == Errc::permission) {
        cover("new password is missing");
        account_->round = {};
      }
    }
  }
  wanted_ = wanted_round(seen, reports);
  const PasswordRound own = port_.own_round();
  const bool is_valid = account_->round == wanted_;
  const auto has_changed = [&](const auto& each) {
    const Report& report = each.second;
    const bool needs_old = report.kind == Report::Kind::replica && report.tasks.keeps_old_password;
    return report.kind == Report::Kind::down || (report.tasks.password == wanted_ && !needs_old);
  };
  // The primary changes last, so that all nodes still have the old password if a replica cannot take the new one.
  if (is_valid && account_->keeps_old &&
      !(reports.contains(instance_.self()) && std::ranges::all_of(reports, has_changed)))
    return {};
  if (is_valid && own != wanted_) return port_.adopt(wanted_);
  if (is_valid && !account_->keeps_old) return {};

  if (!may_commit(instance_, reports)) return {};
  // The account changes before its state. So the state first says that there may be a second password.
  const AccountState next{.round = account_->keeps_old ? wanted_ : own, .keeps_old = !is_valid};
  account_.reset();  // a statement that fails may have taken effect
  if (const auto set = port_.set_account(next, instance_.within(instance_.sql_timeout)); !set) return set;
  account_ = next;
  if (!is_valid && next.round == own) return {};
  cover(is_valid ? "old password dropped" : "new password added");
  instance_.note(is_valid ? "the old replication password is no longer valid"
                          : "the replication account has a new password beside the old one");
  return {};
}

Result<void> PasswordPolicy::follow(const std::map<std::string, Report>& reports) {
  account_.reset();
  const auto adopted = adopt_from_primary(port_, reports, instance_.within(instance_.rules.ack_timeout));
  if (!adopted || !*adopted) return adopted ? Result<void>() : adopted.error();
  // A receiver that misses this is set up again when its login fails.
  awaits_reconnect_ = true;
  request_reconnect(instance_);
  return {};
}

void catch_up_with_password(const Instance& instance, PasswordPort& port, Time deadline) {
  const auto reports = instance.manager.reports(instance.within(tool_timeout, deadline));
  if (!reports) return;
  const auto adopted = adopt_from_primary(port, *reports, instance.within(instance.sql_timeout, deadline));
  if (!adopted) return instance.warn("the replication password: " + adopted.error().what);
  if (*adopted) cover("password adopted at the start");
}

}  // namespace systole::mysql
