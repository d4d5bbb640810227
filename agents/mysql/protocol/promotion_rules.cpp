// SPDX-License-Identifier: GPL-2.0-or-later
// The strongest evidence is checked first.
#include "agents/mysql/protocol/promotion_rules.hpp"
#include <fmt/format.h>
#include <ctime>
#include <optional>
#include <string>
#include "agents/mysql/protocol/facts.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

/// Returns the evidence that the other node neither acknowledges writes nor is promoted without our knowledge.
Evidence evidence(const PromotionFacts& promotion_facts) {
  const OtherNode& other = promotion_facts.other;
  if (other.member && !other.promoted && other.agrees) return Evidence::member;
  if (other.promoted) return Evidence::none;
  if (promotion_facts.majority) return Evidence::majority;
  if (other.fenced) return Evidence::fenced;
  if (other.has_handed_over) return Evidence::handover;
  if (promotion_facts.operator_confirmed) return Evidence::operator_confirmed;
  const bool silent = other.seen && !other.member;
  if (promotion_facts.durability != Durability::lossless && silent) return Evidence::silence;
  return Evidence::none;
}

/// Returns whether the first promotion of this node ended before the record was on its disk. Another node may have
/// begun one too, on the other side of a partition, and got further, so the cluster's copy proves nothing.
bool is_half_founded(const PromotionFacts& promotion_facts) {
  const Record& record = record_of(promotion_facts);
  return !promotion_facts.own.exists() && is_primary(record, promotion_facts.self, promotion_facts.identity) &&
         record.in_sync.empty();
}

Permission found(const PromotionFacts& promotion_facts) {
  const bool all = promotion_facts.wanted > 0 && promotion_facts.present >= promotion_facts.wanted;
  if (all || promotion_facts.operator_confirmed)
    return {.by = all ? Evidence::founding : Evidence::operator_confirmed,
            .why = {},
            .next = after_promotion_of(promotion_facts.self, record_of(promotion_facts), promotion_facts.identity)};
  return {
      .by = Evidence::none,
      .why = fmt::format(
          "this node has no primary record, and only {} of {} instances are running: start the others, set clone-max "
          "to the number of databases if there are fewer, or run 'systole mysql force' here if they are gone for good",
          promotion_facts.present, promotion_facts.wanted),
      .next = {}};
}

/// Returns whether the other node has not been seen since this one booted, and nothing else proves that it is out.
bool is_alone_in_the_dark(const PromotionFacts& promotion_facts) {
  const OtherNode& other = promotion_facts.other;
  return !other_node(promotion_facts).empty() && !other.seen && !other.member &&
         evidence(promotion_facts) == Evidence::none;
}

/// Returns whether this node was the last primary, and a crash may have changed tables that its binary log does not
/// restore. No other database is known to be better, so it may resume, and its data is then the true one.
bool is_damaged_primary(const PromotionFacts& promotion_facts) {
  return !promotion_facts.why_incomplete.empty() && promotion_facts.own.primary == promotion_facts.self &&
         record_of(promotion_facts).primary == promotion_facts.self;
}

/// Returns why this database may lack data; "" if it does not. The operator can overrule this, and thereby gives up the
/// missing data.
std::string why_incomplete(const PromotionFacts& promotion_facts) {
  if (promotion_facts.operator_confirmed || is_damaged_primary(promotion_facts)) return {};
  const Record& record = record_of(promotion_facts);
  if (missed_rewind(promotion_facts.own, record, promotion_facts.self)) return why_rewound(record);
  if (promotion_facts.other.sync_unproven && record.in_sync == promotion_facts.self)
    return std::string(unproven_by_primary);
  return promotion_facts.why_incomplete;
}

/// Returns whether the missing evidence needs neither a person nor an action of the cluster manager.
bool may_follow_soon(const PromotionFacts& promotion_facts) {
  const OtherNode& other = promotion_facts.other;
  return !other.promoted && (other.member ? !other.disagrees : promotion_facts.partial);
}

std::string waits_for(const PromotionFacts& promotion_facts, const std::string& other, bool we_are_primary) {
  const OtherNode& node = promotion_facts.other;
  if (node.promoted) return fmt::format("{} is still promoted", other);
  if (node.member && node.disagrees) return fmt::format("{} has a newer primary record than this node", other);
  if (node.member) return fmt::format("{} is connected, but has not confirmed yet that it has no newer record", other);
  const std::string_view may = we_are_primary ? "may have been promoted" : "may still acknowledge writes";
  const std::string_view seen = node.seen ? "is silent" : "has not been heard since this node started";
  return fmt::format("{} {} and {}: switch it on, fence it, or run 'systole mysql force' here if it is gone for good",
                     other, seen, may);
}

constexpr std::int64_t tolerance_s = 10;

/// Where Pacemaker writes times instead of words, 0 stands for this word.
bool says(std::string_view node_state, std::string_view name, std::string_view word) {
  const auto value = between(node_state, " " + std::string(name) + "=\"", "\"");
  return value == word || value == "0";
}

/// Parses "2026-11-29 07:50:43Z", perhaps with a fraction. Other time zones have an offset instead of the Z, and are
/// rejected.
std::optional<std::int64_t> utc_seconds(const std::string& text) {
  std::tm parts{};
  const char* const rest = ::strptime(text.c_str(), "%Y-%m-%d %H:%M:%S", &parts);
  if (rest == nullptr || text.empty() || text.back() != 'Z') return std::nullopt;
  return ::timegm(&parts);
}

}  // namespace

std::optional<Durability> parse_durability(std::string_view word) {
  for (const Durability each : {Durability::lossless, Durability::crash_safe})
    if (word == to_string(each)) return each;
  return std::nullopt;
}

std::string_view to_string(Durability durability) {
  switch (durability) {
    case Durability::lossless:
      return "lossless";
    case Durability::crash_safe:
      return "crash-safe";
  }
  return "";
}

Durability durability_in_force(std::optional<Durability> configured, bool unguarded) {
  return configured.value_or(unguarded ? Durability::crash_safe : Durability::lossless);
}

bool flushes_relay_log(bool configured, Durability durability) {
  return configured || durability == Durability::lossless;
}

std::string_view to_string(Evidence evidence) {
  switch (evidence) {
    case Evidence::none:
      return "none";
    case Evidence::founding:
      return "all instances are running, and none has a record";
    case Evidence::no_other_node:
      return "the record names no other node";
    case Evidence::member:
      return "the other node is a member of the cluster";
    case Evidence::majority:
      return "a majority has stored the record";
    case Evidence::fenced:
      return "the other node was fenced";
    case Evidence::handover:
      return "the other node has stopped its server and shut down";
    case Evidence::operator_confirmed:
      return "an administrator confirmed it";
    case Evidence::silence:
      return "the other node is silent (crash-safe)";
  }
  return "";
}

const Record& record_of(const PromotionFacts& promotion_facts) {
  return promotion_facts.shared ? newer(*promotion_facts.shared, promotion_facts.own) : promotion_facts.own;
}

std::string other_node(const Record& record, const std::string& self) {
  if (record.primary == self) return record.in_sync;
  return record.in_sync == self ? record.primary : std::string{};
}

std::string other_node(const PromotionFacts& promotion_facts) {
  const Record& record = record_of(promotion_facts);
  std::string other = other_node(record, promotion_facts.self);
  const bool half_done = record.primary == promotion_facts.self && record.epoch > promotion_facts.own.epoch;
  return other.empty() && half_done ? other_node(promotion_facts.own, promotion_facts.self) : other;
}

Permission may_promote(const PromotionFacts& promotion_facts) {
  if (!promotion_facts.shared)
    return {.by = Evidence::none, .why = "the cluster's primary record cannot be read", .next = {}, .passing = true};
  const Record& record = record_of(promotion_facts);
  if (promotion_facts.must_follow && !promotion_facts.operator_confirmed)
    return {.by = Evidence::none,
            .why =
                "this server was started as a replica and has not caught up with a primary since, so it may lack "
                "acknowledged transactions",
            .next = {}};
  if (const std::string why = why_incomplete(promotion_facts); !why.empty())
    return {.by = Evidence::none,
            .why = fmt::format("this database is not a complete copy of the primary's: {}. Give it a new copy, or run "
                               "'systole mysql force' here if the primary is gone for good",
                               why),
            .next = {}};
  if (!record.exists() || is_half_founded(promotion_facts)) return found(promotion_facts);
  const bool primary = is_primary(record, promotion_facts.self, promotion_facts.identity);
  const bool replica = is_in_sync(record, promotion_facts.self, promotion_facts.identity);
  const bool replaced = is_replaced(record, promotion_facts.self, promotion_facts.identity);
  if (replaced && !promotion_facts.operator_confirmed)
    return {.by = Evidence::none,
            .why = fmt::format("the record names {}, but refers to another database than the one on this node ({}), "
                               "which may lack acknowledged transactions",
                               promotion_facts.self, to_string(record)),
            .next = {}};
  const bool is_holder = primary || replica;
  if (!is_holder && !promotion_facts.operator_confirmed)
    return {.by = Evidence::none,
            .why = fmt::format(
                "{} has the authoritative data{}{} ({}); the one on this node may lack acknowledged transactions",
                record.primary, record.in_sync.empty() ? "" : ", as has ", record.in_sync, to_string(record)),
            .next = {}};
  const std::string other = other_node(promotion_facts);
  Record next = after_promotion_of(promotion_facts.self, record, promotion_facts.identity);
  // Its GTIDs do not show how others differ from it.
  if (!promotion_facts.why_incomplete.empty()) next.rewinds += 1;
  // Without that mark, the two holders would take what they have in addition for unacknowledged, and discard it.
  const bool passes_holders = !is_holder && !record.in_sync.empty();
  if ((next.rewinds > record.rewinds || passes_holders) && promotion_facts.operator_confirmed)
    next = with_forced_rewind(next, record);
  if (other.empty() && primary) return {.by = Evidence::no_other_node, .why = {}, .next = next};
  if (other.empty()) return {.by = Evidence::operator_confirmed, .why = {}, .next = next};
  const Evidence by = evidence(promotion_facts);
  if (by == Evidence::none)
    return {.by = by,
            .why = waits_for(promotion_facts, other, primary),
            .next = {},
            .passing = may_follow_soon(promotion_facts),
            .may_need_probe = promotion_facts.other.member};
  // A replica that is not a member is released at once: it may lack what this server committed during crash
  // recovery, which clients will soon read. The higher sequence also makes this record newer than that of a promotion
  // which the replica may have begun on the other side of a partition. A node that has lost its copy of the record may
  // have released the replica before.
  const bool vouches = by == Evidence::member && !replaced && promotion_facts.own.exists();
  if (!next.in_sync.empty() && !vouches) next = with_in_sync(next, "");
  return {.by = by, .why = {}, .next = next};
}

Permission may_go_on(const PromotionFacts& before, PromotionFacts now) {
  now.operator_confirmed = now.operator_confirmed || before.operator_confirmed;
  return may_promote(now);
}

Evidence may_release(const PromotionFacts& promotion_facts) {
  const Record& record = record_of(promotion_facts);
  if (record.primary != promotion_facts.self || record.in_sync.empty()) return Evidence::none;
  // Membership proves nothing here, because the database on that node may continue to acknowledge writes. The replica
  // has to leave sync itself.
  PromotionFacts without = promotion_facts;
  without.other.member = false;
  return promotion_facts.other.member && !promotion_facts.majority ? Evidence::none : evidence(without);
}

bool is_eligible(const PromotionFacts& promotion_facts) {
  const Record& record = record_of(promotion_facts);
  if (promotion_facts.must_follow && !promotion_facts.operator_confirmed) return false;
  if (!why_incomplete(promotion_facts).empty() || !promotion_facts.shared) return false;
  if (!record.exists()) return may_promote(promotion_facts).granted();
  if (is_alone_in_the_dark(promotion_facts)) return false;
  return is_primary(record, promotion_facts.self, promotion_facts.identity) ||
         is_in_sync(record, promotion_facts.self, promotion_facts.identity) || promotion_facts.operator_confirmed;
}

std::optional<int> promotion_score(const PromotionFacts& promotion_facts) {
  if (!is_eligible(promotion_facts)) return std::nullopt;
  const Record& record = record_of(promotion_facts);
  if (!record.exists()) return score_unrelated;
  if (is_damaged_primary(promotion_facts)) return score_lagging;  // the in-sync replica is better, if it can take over
  return record.primary == promotion_facts.self ? score_promoted : score_replica;
}

// The node with the largest lead wins, and among equals the first by name, so that all nodes select the same one.

Election elect(const Candidate& self, const std::vector<Candidate>& others) {
  Election election;
  for (const Candidate& other : others) {
    if (other.history.empty()) continue;
    const History own = position_of(self.history), theirs = position_of(other.history);
    const std::uint64_t lead = missing(own, theirs);
    const bool apart = lead > 0 ? diverged(own, other.history).has_value() : diverged(theirs, self.history).has_value();
    if (apart) return {.may_promote = false, .conflict = other.node};
    if (lead == 0) continue;
    const bool best = lead > election.missing || (lead == election.missing && other.node < election.better);
    if (best) election = {.may_promote = false, .better = other.node, .missing = lead, .position = theirs};
  }
  return election;
}

// The formats are those of Pacemaker 2.1, as its tools print them.

bool has_left(std::string_view node_state) {
  return says(node_state, "crmd", "offline") && says(node_state, "expected", "down");
}

bool is_down(std::string_view node_state) {
  return has_left(node_state) && says(node_state, "in_ccm", "false");
}

bool was_fenced(std::string_view history, std::int64_t since_s) {
  for (const std::string& event : split(history, '<')) {
    if (!event.starts_with("fence_event ") || between(event, " status=\"", "\"") != "success") continue;
    const auto action = between(event, " action=\"", "\""), completed = between(event, " completed=\"", "\"");
    if (action != "off" && action != "reboot") continue;
    const auto at = completed ? utc_seconds(*completed) : std::nullopt;
    if (at && *at + tolerance_s >= since_s) return true;
  }
  return false;
}

}  // namespace systole::mysql
