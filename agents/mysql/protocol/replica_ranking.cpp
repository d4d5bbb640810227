// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/protocol/replica_ranking.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/score.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

bool wins_by(Advantage respect, const Report& one, const Report& other) {
  constexpr std::uint64_t backlog_margin_s = 5, distance_margin_ms = 20;
  const auto is_far_less = [](std::uint64_t less, std::uint64_t more, std::uint64_t margin) {
    return more > 2 * less + margin;
  };
  const auto backlog_s = [](const Report& of) { return std::max(of.behind_s, of.failover_s); };
  const ReplicaRank &ours = one.merits, &theirs = other.merits;
  const auto has_more = [&](std::uint64_t Capacity::*part) {
    return other.checks.capacity.*part != 0 && is_far_less(other.checks.capacity.*part, one.checks.capacity.*part, 0);
  };
  switch (respect) {
    case Advantage::preference:
      return ours.preference && theirs.preference && *ours.preference > *theirs.preference;
    case Advantage::backlog:
      return is_far_less(backlog_s(one), backlog_s(other), backlog_margin_s);
    case Advantage::distance:
      return ours.answer_ms != 0 && is_far_less(ours.answer_ms, theirs.answer_ms, distance_margin_ms);
    case Advantage::capacity:
      return has_more(&Capacity::millicores) || has_more(&Capacity::buffer_pool_mib);
    case Advantage::none:
      break;
  }
  return false;
}

}  // namespace

/// A rule may also ask for a promotion score, as that of a database's home does. The node gets one when it is in sync.
std::string preference_xpath(std::string_view resource, std::string_view node) {
  return fmt::format(
      "//rsc_location[@rsc=//primitive[@id='{0}']/ancestor-or-self::*/@id][not(lifetime)]/descendant-or-self::*"
      "[@node='{1}' or (parent::rsc_location and expression[@attribute='#uname'][@operation='eq'][@value='{1}'] and "
      "count(*[not(@attribute='master-{0}')])=1)][not(ancestor-or-self::*[@role='Unpromoted' or @role='Slave'])]",
      resource, node);
}

int preference_in(std::string_view elements) {
  Score sum;
  for (const std::string& element : split(elements, '<'))
    sum = sum + parse_score(between(element, " score=\"", "\"").value_or("")).value_or(Score{});
  return sum.points;
}

/// Load only adds time, so the shortest one counts. Small changes are not reported, because each is sent to all nodes.
unsigned AnswerMeter::add(Duration taken) {
  constexpr std::size_t kept = 6;
  recent_.push_back(taken);
  if (recent_.size() > kept) recent_.pop_front();
  const auto ms = static_cast<unsigned>(to_ms(std::ranges::min(recent_))) + 1;
  if (4 * std::min(ms, reported_ms_) <= 3 * std::max(ms, reported_ms_)) reported_ms_ = ms;
  return reported_ms_;
}

std::string_view to_string(Advantage advantage) {
  switch (advantage) {
    case Advantage::preference:
      return "the location constraints prefer it";
    case Advantage::backlog:
      return "it applies transactions much sooner";
    case Advantage::distance:
      return "it is much nearer to the primary";
    case Advantage::capacity:
      return "it has far more processors or memory";
    case Advantage::none:
      break;
  }
  return "";
}

Advantage advantage_of(const Report& one, const Report& other) {
  using enum Advantage;
  for (const Advantage respect : {preference, backlog, distance, capacity}) {
    if (wins_by(respect, other, one)) return none;
    if (wins_by(respect, one, other)) return respect;
  }
  return none;
}

}  // namespace systole::mysql
