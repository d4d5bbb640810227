// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/overview.hpp"

#include <fmt/format.h>

#include "agents/mysql/policy/requests.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

DatabaseFacts facts_of(const Overview& view) {
  return {.record = view.record, .reports = view.reports, .outdated = view.outdated};
}

bool is_primary(const Overview& view) {
  return view.says(view.record.primary, Report::Kind::primary);
}

bool is_stalled(const Overview& view) {
  return view.says(view.record.primary, &Report::stalled) && !view.record.in_sync.empty();
}

Permission judge_promotion(const Overview& view, const std::string& node) {
  PromotionFacts facts{.self = node,
                       .identity = identity_of(facts_of(view), node),
                       .shared = view.shared,
                       .own = node == view.self ? view.own : view.record,
                       .must_follow = view.says(node, &Report::is_below_mark),
                       .why_incomplete = view.why_incomplete(node),
                       .majority = view.cluster.majority && !view.cut_off};
  if (!view.cut_off) facts.other = what_is_known_of(other_node(facts), view.cluster, view.record);
  return may_promote(facts);
}

std::string why_it_may_lack_writes(const Overview& view, const std::string& node) {
  const std::string incomplete = view.why_incomplete(node);
  const std::string other = other_node(view.record, node), ahead = who_knows_more(facts_of(view));
  const std::string why =
      !incomplete.empty()                       ? incomplete
      : view.says(node, &Report::is_below_mark) ? fmt::format("it {}", below_mark_words)
      : !ahead.empty()                          ? fmt::format("{} has a newer primary record", ahead)
                       : fmt::format("{} has not confirmed the primary record, and may have acknowledged writes alone",
                                     other.empty() ? "the other node" : other);
  return fmt::format("{} MAY LACK acknowledged writes: {}.", node, why);
}

Result<Overview> seen_from(const Overview& view, const std::string& node) {
  if (node == view.self) return view;
  if (view.cut_off || !view.says(node, has_server))
    return Error{Errc::refused,
                 fmt::format("{} sees no running database on {}: see 'systole status'", view.self, node)};
  return Overview{.resource = view.resource,
                  .self = node,
                  .record = view.record,
                  .shared = view.shared,
                  .own = view.record,
                  .reports = view.reports,
                  .outdated = view.outdated,
                  .cluster = view.cluster};
}

namespace {

std::string meaning_of_giving_up(const Overview& view, const std::string& other) {
  const std::string confirmation =
      fmt::format("With this command, you confirm that {} is switched off and stays off.", other);
  if (view.record.primary == view.self && is_primary(view) && who_knows_more(facts_of(view)).empty())
    return fmt::format(
        "{} {} stays the primary, and continues without it. If {} was promoted meanwhile, everything that "
        "was written there is lost.",
        confirmation, view.self, other);
  return fmt::format(
      "{} If it still runs, everything that was written there is lost. Writes that {} has received, but fails to "
      "apply, are given up, and archived if that is possible.{}",
      confirmation, view.self,
      judge_promotion(view, view.self).granted()
          ? ""
          : fmt::format(" {} If you continue, they are lost.", why_it_may_lack_writes(view, view.self)));
}

/// The database may also have what the primary has dropped on purpose.
std::string known_difference(const Overview& view) {
  const Report* const own = view.report_of(view.self);
  if (own == nullptr || own->why_incomplete.empty()) return {};
  return fmt::format(" The database on {} is known to differ, and becomes the valid one as it is: {}.{}", view.self,
                     own->why_incomplete,
                     view.record.rewinds > view.record.forced ? " A restore that it has missed is undone." : "");
}

}  // namespace

Result<std::string> meaning_of_force(const Overview& view, bool restored) {
  const Record& record = view.record;
  // In both cases the primary may be serving, and no helper runs here that would see that and withdraw the
  // confirmation.
  // Pacemaker can be configured to run the database without quorum.
  if (view.cut_off && (view.cluster.majority || !view.says(view.self, has_server)))
    return Error{Errc::refused,
                 fmt::format("{} waits for quorum, which this command cannot replace, and another node may be serving "
                             "the clients. Start or reconnect the node or the witness that 'systole status' names",
                             view.self)};
  if (record.exists() && record.primary != view.self && !view.cluster.majority &&
      view.says(view.self, Report::Kind::down))
    return Error{Errc::refused,
                 fmt::format("the database on {} is stopped, so it cannot be promoted: 'systole status' says why. "
                             "Run this command again when it has started",
                             view.self)};
  const std::vector<std::string> complete = holders(facts_of(view));
  const bool replaced = is_replaced(record, view.self, identity_of(facts_of(view), view.self));
  if (replaced && !restored)
    return Error{Errc::refused,
                 fmt::format("the database on {} is not the one in the record: it is new, or was copied here later. If "
                             "it was restored from a backup, and no better copy exists, add --restored",
                             view.self)};
  if (replaced)
    return fmt::format(
        "With this command, you declare the backup that was restored on {} to be the authoritative data. All writes "
        "that were "
        "acknowledged after that backup are lost{}.",
        view.self, complete.empty() ? "" : fmt::format(", including those on {}", join(complete, " and ")));
  const std::string other = other_node({.self = view.self, .shared = view.shared, .own = view.own});
  const bool alive = !view.cut_off && view.says(other, has_server);
  if (view.says(view.self, &Report::is_below_mark) && complete.empty())
    return fmt::format("The database on {} {}. If you continue, they are lost.", view.self, below_mark_words);
  if (alive && !is_stalled(view))
    return Error{Errc::refused, fmt::format("{} is in the cluster, and its database is running, so there is no need "
                                            "for this command. See 'systole mysql status'",
                                            other)};
  if (!other.empty()) return meaning_of_giving_up(view, other) + known_difference(view);
  if (record.exists() && record.primary != view.self)
    return fmt::format(
        "{0} MAY LACK acknowledged writes. If you continue, every write that {1} acknowledged but {0} never received "
        "is lost.{2}{3}",
        view.self, record.primary, known_difference(view),
        has(complete, record.in_sync)
            ? fmt::format(" {} HAS THEM ALL: nothing is lost if its database starts and is promoted.", record.in_sync)
            : "");
  // A forced promotion may have been interrupted after it has written the record. Its retries stop the server.
  if (view.own.exists() && !view.says(view.self, Report::Kind::primary))
    return fmt::format(
        "{} has the authoritative data, but is not promoted. With this command, it is promoted as it is.", view.self);
  if (view.own.exists())
    return Error{
        Errc::refused,
        fmt::format("{} has the authoritative data and does not wait for another node, so there is no need for this "
                    "command",
                    view.self)};
  return fmt::format(
      "There has never been a primary. With this command, you confirm that the other instances are gone for good, and "
      "that {} has the authoritative data.",
      view.self);
}

Result<std::string> meaning_of_reseed(const Overview& view, const std::string& node) {
  const std::string& replica = node.empty() ? view.self : node;
  if (view.cut_off)
    return Error{Errc::not_connected, fmt::format("{} is cut off from the cluster, so it does not know whether another "
                                                  "database has every acknowledged write",
                                                  view.self)};
  if (const auto possible = may_reseed(facts_of(view), replica); !possible) return possible.error();
  return fmt::format(
      "The cluster has not asked for a new copy on {0}. This command replaces its database by a copy of the one on "
      "{1}. Until the copy is complete, new writes are on {1} alone. Unless the cluster begins a copy by itself first, "
      "the old database is kept beside the new one, in a directory that ends in '.systole-old'.",
      replica, view.record.primary);
}

Result<std::string> switch_target(const Overview& view, const std::string& wanted) {
  if (!view.cut_off) return eventual_target(facts_of(view), view.resource, wanted);
  return Error{Errc::not_connected,
               fmt::format("{} is cut off from the cluster: 'systole status' says what to do", view.self)};
}

Result<LeavePlan> plan_leaving(const Overview& view, const std::vector<std::string>& copies) {
  if (copies.empty()) {
    if (!view.record.exists() || view.record.primary == view.self) return LeavePlan{.dissolves = true};
    return Error{Errc::refused,
                 fmt::format("{} was the last primary, so this database may lack writes, or may not have applied them "
                             "yet. Wait for its promotion, or run 'systole mysql force {}'",
                             view.record.primary, view.resource)};
  }
  if (const auto turn = check_turn({.kind = AdminRequest::Kind::leave, .node = view.self}, facts_of(view)); !turn)
    return turn.error();
  if (view.record.primary != view.self && is_primary(view)) return LeavePlan{};
  if (view.record.primary != view.self)
    return Error{
        Errc::refused,
        fmt::format("there is no primary now, and this node's copy may be needed: see 'systole mysql status {}'",
                    view.resource)};
  const auto target = switch_target(view, "");
  if (target) return LeavePlan{.successor = *target};
  return Error{target.error().code,
               fmt::format("{} is the primary, and no other node can take over: {}", view.self, target.error().what)};
}

}  // namespace systole::mysql
