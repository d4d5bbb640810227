// SPDX-License-Identifier: GPL-2.0-or-later
#include "health/following.hpp"

#include <fmt/format.h>

#include "agents/mysql/policy/comparison.hpp"
#include "common/os/local_time.hpp"

namespace systole::health {
namespace {

using mysql::FollowStage;

constexpr std::int64_t copy_lag_max_s = 120;

std::string state_of_copy(const mysql::FollowReport& copy, std::int64_t now_s) {
  if (!copy.stage) return "is in an unknown state";
  if (copy.stage == FollowStage::copying) return "is being filled, and cannot take over yet";
  if (copy.stage >= FollowStage::open) return "has taken over";
  if (copy.stage > FollowStage::following) return fmt::format("is taking over ({})", to_string(*copy.stage));
  return fmt::format("has every write up to {} ({} ago){}", local_time(copy.as_of_s, "%Y-%m-%d %H:%M:%S"),
                     mysql::age_words(now_s - copy.as_of_s),
                     copy.delay_s > 0 ? ", and applies them after " + mysql::age_words(copy.delay_s) : "");
}

std::optional<Finding> finding_about(const FollowView& view, std::int64_t now_s) {
  const mysql::FollowReport& copy = view.report;
  const auto finding = [&](Kind kind, const std::string& advice) {
    if (kind == Kind::taken_over) return Finding{kind, "", view.resource, view.summary, {advice}};
    return Finding{kind, "", view.resource, view.summary + (advice.empty() ? "" : ". What to do: " + advice)};
  };
  if (copy.is_remote && copy.stage >= FollowStage::closing)
    return finding(
        Kind::taken_over,
        fmt::format("when {0} accepts writes, let the applications use it; remote-copy.md has the way back. Only if "
                    "none has written there, 'systole node remove {0}' opens {1} again",
                    copy.name, view.resource));
  if (copy.stage == FollowStage::done)
    return finding(Kind::copy_behind, fmt::format("add what is missing, and run 'systole node remove {}'", copy.name));
  if (copy.stage == FollowStage::open)
    return finding(Kind::copy_behind, fmt::format("if {0} is gone for good, run 'systole node remove {0}'", copy.name));
  if (copy.stage == FollowStage::opening)
    return finding(Kind::copy_behind, "if its command has ended, run 'systole mysql cutover --yes'");
  if (copy.stage >= FollowStage::closing)
    return finding(Kind::copy_behind, "if its command has ended, run 'systole mysql cutover' with --yes or --cancel");
  const std::string invite = fmt::format(
      "repeat 'systole node add --remote {}' (with --address, if it had that), and the command that it prints",
      copy.name);
  if (!copy.unknown_node.empty()) return finding(Kind::copy_behind, invite);
  if (copy.stage >= FollowStage::following && std::abs(now_s - copy.as_of_s) <= copy_lag_max_s && copy.defect.empty())
    return std::nullopt;
  const bool has_connected = copy.stage == FollowStage::copying || !copy.defect.empty();
  if (copy.is_remote)
    return finding(Kind::copy_behind, fmt::format("see 'systole status' on {}{}", copy.name,
                                                  has_connected ? "" : ". If a node is new, " + invite));
  if (copy.stage != FollowStage::following) return finding(Kind::copy_behind, "");
  return finding(
      Kind::copy_behind,
      fmt::format("{}If the source is still in use, and its data or log is the cause, 'systole mysql reseed --source' "
                  "makes a new copy. If it is lost or retired, run 'systole mysql cutover --force'",
                  copy.defect.empty() ? "It continues by itself when the source answers. " : ""));
}

}  // namespace

std::vector<FollowView> follow_views(const std::string& resource, const mysql::DatabaseFacts& facts,
                                     std::int64_t now_s) {
  std::vector<FollowView> all;
  const auto primary = facts.reports.find(facts.record.primary);
  if (primary == facts.reports.end()) return all;
  for (const mysql::FollowReport& copy : mysql::parse_follow_reports(primary->second.checks.following)) {
    if (copy.stage == FollowStage::done && copy.defect.empty()) continue;
    std::string text =
        fmt::format("{} is a read-only copy of {}, and {}", resource, copy.name, state_of_copy(copy, now_s));
    if (copy.stage >= FollowStage::open)
      text = fmt::format("{} has taken over from {}{}", resource, copy.name,
                         copy.stage == FollowStage::open ? ", which does not know that yet" : "");
    if (copy.is_remote)
      text = fmt::format("{}{}: its remote copy {} {}", resource,
                         copy.stage >= FollowStage::closing ? " is closed" : "", copy.name, state_of_copy(copy, now_s));
    for (const std::string& more : {copy.defect, copy.is_remote && copy.stage >= FollowStage::open ? "" : copy.fault})
      if (!more.empty()) text += "; " + more;
    if (!copy.unknown_node.empty() && copy.stage < FollowStage::closing)
      text += fmt::format("; it could not follow {}, because it does not know that server", copy.unknown_node);
    all.push_back({resource, copy, text});
    all.back().finding = finding_about(all.back(), now_s);
  }
  return all;
}

}  // namespace systole::health
