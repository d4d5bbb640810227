// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/protocol/record_access.hpp"

#include <fmt/format.h>

#include <set>
#include <tuple>

#include "agents/mysql/protocol/lock.hpp"
#include "common/base/coverage_marks.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

/// Updates the member of a member. It counts as seen only once it has published that it knows no newer record: after
/// a partition it may. A fenced node that has joined again stays out until it publishes anything, because the agent has
/// not run there since. Its probe has to wait for a promotion that is under way, so the promotion cannot wait for it.
void note_member(NodeState::SeenMembers& all, const std::string& node, const ClusterView& seen, std::int64_t now_s) {
  const OtherNode other = what_is_known_of(node, seen, seen.shared ? newer(*seen.shared, seen.own) : seen.own);
  if (!other.agrees && !all.contains(node)) return;
  all[node] = {.member_s = now_s, .fenced = all[node].fenced && !seen.reports.contains(node)};
}

/// A replica may be promoted after a handover, without the former primary's knowledge. So it no longer proves anything
/// to that node that the replica was fenced.
void note_handover(const Manager& manager, ClusterView& seen, Time deadline) {
  const Record& record = seen.own;
  const bool is_away = has(seen.seen, record.primary) && !seen.reports.contains(record.primary);
  if (record.in_sync.empty() || (!is_away && !has(seen.fenced, record.in_sync))) return;
  const auto handover = manager.handover_of(record, deadline);
  seen.partial = seen.partial || !handover;
  if (handover && *handover == Manager::Handover::stands) seen.handed_over = record.primary;
  if (!handover || *handover != Manager::Handover::none) std::erase(seen.fenced, record.in_sync);
}

/// Waits until the primary no longer expects acknowledgements from this replica, so that its stop delays no write.
void wait_for_primary(const Instance& instance, const Record& record, Time deadline) {
  do {
    const auto reports = instance.manager.reports(deadline);
    if (!reports) continue;
    const auto primary = reports->find(record.primary);
    if (primary == reports->end() || primary->second.kind != Report::Kind::primary) return;
    if (std::tie(primary->second.epoch, primary->second.sequence) >= std::tie(record.epoch, record.sequence)) return;
  } while (instance.host.pause(50ms, deadline));
}

/// Returns the report of the record's primary while it is a member.
std::optional<Report> report_of_primary(const Manager& manager, const Record& record, Time deadline) {
  const auto members = manager.members(deadline);
  if (!members || !has(*members, record.primary)) return std::nullopt;
  const auto reports = manager.reports(deadline);
  if (!reports) return std::nullopt;
  const auto primary = reports->find(record.primary);
  return primary == reports->end() ? std::nullopt : std::optional(primary->second);
}

/// A primary may record an invited replica as in sync at any moment, and its commits would then wait for a stopped
/// server. Returns the record once it has done so, or has withdrawn the invitation.
Result<Record> decline_invitation(const Instance& instance, Time deadline) {
  const Time end = instance.within(std::min<Duration>(2s, instance.left_until(deadline) / 2));
  for (bool has_declined = false;; has_declined = true) {
    const auto record = instance.manager.record(deadline);
    if (!record || !record->exists() || !record->in_sync.empty() || record->primary == instance.self()) return record;
    const auto primary = report_of_primary(instance.manager, *record, deadline);
    if (!primary || primary->invites != instance.self()) return record;
    if (!has_declined) publish_down(instance, deadline);
    if (!instance.host.pause(50ms, end)) return record;
  }
}

/// Returns whether this node's database may be from before the last rewind that `record` counts. Without a copy of the
/// record, or if the database is a new copy, the record in the database shows which rewinds it has seen.
bool may_have_missed_rewind(const Instance& instance, const Record& record) {
  if (record.rewinds == 0 || record.primary == instance.self()) return false;
  const auto own = instance.state.read();
  const auto is_used = instance.manifest.has_been_used();
  if (!is_used || *is_used) {
    if (!own || missed_rewind(*own, record, instance.self())) return true;
    if (is_used && own->exists()) return false;
    // A replica that has followed across a rewind has received its count, too. Only its admission rules that out.
    if (!own->exists() && record.in_sync != instance.self()) return true;
  } else {
    if (const auto runs = instance.server.is_running(); runs && !*runs) return false;  // its first start checks it
    // If the primary has failed to store the count in its database, no copy would be accepted without this.
    if (const auto repairs = instance.state.repairs(); repairs && repairs->rewinds_before_copy >= record.rewinds)
      return false;
  }
  const auto stored = instance.server.stored_record(instance.within(instance.sql_timeout));
  return !stored || stored->rewinds < record.rewinds;
}

/// Returns "" if the identity is unknown. Such a database may be the one that the record names.
std::string identity_for_report(const Instance& instance) {
  const auto identity = instance.manifest.identity();
  return identity ? *identity : std::string{};
}

/// Without a server, there is no helper that would answer a request for a copy, or ask the donor for it.
void add_replacement(const Instance& instance, Report& report) {
  const auto repairs = instance.state.repairs();
  if (!repairs) return;
  const auto runs = is_being_replaced(instance);
  if (repairs->request.wants_copy && runs && !*runs) return;  // a failed start will answer it, or a helper
  report.tasks.answers = repairs->request.by;
  report.tasks.refusal = words_for_report(repairs->request.refusal);
  report.wants_copy = repairs->request.wants_copy;
  if (report.wants_copy && !repairs->progress.obstacle.empty())
    report.fault = Fault{Fault::Kind::rejoin, words_for_fault(repairs->progress.obstacle)};
}

}  // namespace

void let_stopped_nodes_return(const Instance& instance, const std::map<std::string, Report>& reports, Time deadline) {
  DatabaseFacts facts{.reports = reports};
  drop_outdated(facts, instance.self(), instance.manager.wall_seconds());
  for (const auto& [node, report] : reports)
    if ((report.kind == Report::Kind::down || has(facts.outdated, node)) && node != instance.self())
      instance.warn_unless(instance.manager.set_banned(node, false, deadline),
                           node + " may run the database again only later");
}

ClusterView check_cluster(const Manager& manager, const NodeState& state, Time deadline, Asker asker) {
  ClusterView seen;
  if (const auto copy = state.read()) seen.own = *copy;
  const auto record = manager.record(deadline);
  const auto reports = manager.reports(deadline);
  const auto members = manager.members(deadline);
  const auto before = state.seen_members();
  if (reports) seen.reports = *reports;
  // A failed tool must not look like a silent node, nor as if no node had ever been seen.
  if (!reports || !members || !before) return seen;
  if (record) seen.shared = *record;
  seen.members = *members;
  const auto guards = manager.safeguards(deadline);
  seen.majority = guards && guards->majority;
  seen.unguarded = guards && !guards->any();
  seen.partial = !guards;
  NodeState::SeenMembers members_seen = *before;
  for (const std::string& node : seen.members) note_member(members_seen, node, seen, manager.wall_seconds());
  // Only nodes that one of the copies names matter. During a promotion the copies differ.
  const Record& shared_one = seen.shared ? *seen.shared : seen.own;
  const std::set named{shared_one.primary, shared_one.in_sync, seen.own.primary, seen.own.in_sync};
  for (auto& [node, member] : members_seen) {
    seen.seen.push_back(node);
    if (!has(seen.members, node)) {
      const Result<bool> fenced =
          guards && named.contains(node) ? manager.fenced(node, member.member_s, deadline) : false;
      seen.partial = seen.partial || !fenced;
      member.fenced = fenced && *fenced;
    }
    if (member.fenced) seen.fenced.push_back(node);
  }
  if (!seen.majority) note_handover(manager, seen, deadline);
  if (asker == Asker::agent && members_seen != *before) state.keep_members(members_seen);
  return seen;
}

Result<DatabaseFacts> facts_with(const Manager& manager, const std::string& self, const Record& record, Time deadline) {
  const auto reports = manager.reports(deadline);
  if (!reports) return reports.error();
  DatabaseFacts facts{.record = record, .reports = *reports};
  drop_outdated(facts, self, manager.wall_seconds());
  return facts;
}

Durability durability_of(const Instance& instance, Time deadline) {
  if (instance.rules.durability) return *instance.rules.durability;
  const auto guards = instance.manager.safeguards(deadline);
  return durability_in_force(std::nullopt, guards && !guards->any());
}

Result<PromotionFacts> promotion_facts_now(const Instance& instance, const std::vector<std::string>& promoted,
                                           Time deadline) {
  const auto copy = instance.state.read();
  if (!copy) return copy.error();
  const auto identity = instance.manifest.give_identity();
  if (!identity) return identity.error();
  const auto lacks = instance.manifest.why_incomplete();
  if (!lacks) return lacks.error();
  const ClusterView seen = check_cluster(instance.manager, instance.state, deadline);
  PromotionFacts facts{.self = instance.self(),
                       .identity = *identity,
                       .durability = durability_in_force(instance.rules.durability, seen.unguarded),
                       .shared = seen.shared,
                       .own = *copy,
                       .must_follow = instance.manifest.must_follow(),
                       .why_incomplete = *lacks,
                       .majority = seen.majority,
                       .present = 1,  // this node, whose report may not be published yet
                       .wanted = instance.rules.instances,
                       .partial = seen.partial};
  const std::string other = other_node(facts);
  facts.other = what_is_known_of(other, seen, record_of(facts));
  facts.other.promoted = has(promoted, other);
  for (const auto& [node, report] : seen.reports)
    if (report.kind != Report::Kind::down && node != instance.self() && has(seen.members, node)) facts.present += 1;
  facts.operator_confirmed = instance.state.operator_confirmed(facts.identity) == record_of(facts);
  return facts;
}

Result<void> share_record(const Manager& manager, const Record& from, const Record& wanted, Time deadline) {
  const Outcome outcome = manager.replace_record(from, wanted, deadline);
  if (outcome == Outcome::done) return {};
  if (outcome == Outcome::unknown) return Error{Errc::timeout, "the cluster did not confirm that it stored the record"};
  return Error{errc::conflict,
               fmt::format("the primary record is no longer '{}': another node has changed it", to_string(from))};
}

Result<void> keep_own(const Instance& instance, const Record& record) {
  if (may_have_missed_rewind(instance, record))
    if (const auto marked = instance.manifest.mark_incomplete(why_rewound(record)); !marked) return marked;
  return instance.state.keep(record);
}

Result<Record> recover_own(const Instance& instance, const Record& shared, Time deadline) {
  const auto present = instance.state.read();
  if (!present || present->exists()) return present;
  const auto identity = instance.manifest.give_identity();
  if (!identity) return identity.error();
  if (!has_forgotten(*present, shared, instance.self(), *identity)) return present;
  const auto last = instance.server.stored_record(deadline);
  if (!last) return last;
  if (!restores_copy(*last, shared, instance.self(), *identity)) return present;
  if (const auto kept = instance.state.keep(*last); !kept) return kept.error();
  return last;
}

bool has_authoritative_data(const Instance& instance, Time deadline) {
  const auto own = instance.state.read();
  if (!own || own->primary != instance.self()) return !own;
  const auto shared = instance.manager.record(deadline);
  return !shared || !is_newer(*shared, *own);
}

Result<void> remove_outside_sources(const Instance& instance, const Result<std::string>& successor, Time deadline) {
  const auto own = instance.state.read();
  return own ? instance.server.remove_outside_sources(own->primary == instance.self(), successor, deadline)
             : own.error();
}

std::optional<Record> valid_confirmation(const Instance& instance, const std::string& identity, Time deadline) {
  const auto confirmed = instance.state.operator_confirmed(identity);
  if (!confirmed || !confirmed->exists() || confirmed->primary == instance.self()) return confirmed;
  // A question to a machine that is off would delay the promotion.
  if (const auto members = instance.manager.members(deadline); members && !has(*members, confirmed->primary))
    return confirmed;
  const auto peer = instance.server.ask_peer(confirmed->primary, instance.within(instance.rules.ack_timeout, deadline));
  if (!peer || !peer->writable) return confirmed;
  cover("confirmation withdrawn");
  instance.warn(fmt::format("'systole mysql force' is withdrawn, because {} is serving clients", confirmed->primary));
  instance.state.clear_override();
  return std::nullopt;
}

Result<bool> is_still_unproven(const Instance& instance, const Record& own, Time deadline) {
  if (own.primary != instance.self() || own.in_sync.empty()) return false;
  const auto reports = instance.manager.reports(deadline);
  if (!reports) return reports.error();
  return reports->contains(instance.self()) && stays_unproven(reports->at(instance.self()), own);
}

bool has_left_cluster(const Instance& instance, const std::string& node, Time deadline) {
  const auto members = instance.manager.members(instance.within(tool_timeout, deadline));
  return members && !has(*members, node);
}

void publish_down(const Instance& instance, Time deadline) {
  const auto own = instance.state.read();
  if (!own) instance.host.say(Say::Level::error, own.error().what);
  const std::string identity = identity_for_report(instance);
  bool knows = own.has_value();
  if (own && !own->exists()) {
    const auto record = instance.manager.record(deadline);
    knows = !has_forgotten(*own, record ? std::optional(*record) : std::nullopt, instance.self(), identity);
  }
  const auto publish = [&]() -> Result<void> {
    const auto unproven = is_still_unproven(instance, *own, deadline);
    if (!unproven) return unproven.error();
    Report report = down_report(*own, identity);
    report.sync_unproven = *unproven;
    if (const auto lacks = instance.manifest.why_incomplete()) report.why_incomplete = words_for_report(*lacks);
    add_replacement(instance, report);
    return instance.manager.publish(report, deadline);
  };
  if (const auto reported = knows ? publish() : instance.manager.withdraw_report(deadline); !reported)
    instance.inform(reported.error().what);
}

bool is_serving(const Instance& instance, const std::string& primary, Time deadline) {
  const auto peer = instance.server.ask_peer(primary, instance.within(2s, deadline));
  return peer ? peer->writable : peer.error().code == Errc::too_big || peer.error().code == Errc::permission;
}

void leave_sync(const Instance& instance, WhenToLeave when, Time deadline,
                const std::function<bool(const std::string& primary)>& confirms) {
  const auto record =
      when == WhenToLeave::primary_serves ? decline_invitation(instance, deadline) : instance.manager.record(deadline);
  if (!record || record->in_sync != instance.self()) return;
  const auto primary = report_of_primary(instance.manager, *record, deadline);
  if (!primary) return;
  if (!says_unproven(*primary, *record)) {
    if (primary->kind != Report::Kind::primary || (when == WhenToLeave::commits_wait && !primary->stalled)) return;
    if (confirms && !confirms(record->primary)) return;
  }
  cover(when == WhenToLeave::commits_wait ? "renounced by a probe" : "renounced at stop");
  const Record without = with_in_sync(*record, "");
  // Write the own copy first: from now on this node must not be promoted, even if the rest fails.
  if (const auto kept = keep_own(instance, without); !kept)
    return instance.host.say(Say::Level::error, kept.error().what);
  if (const auto reported = instance.manager.publish(down_report(without, identity_for_report(instance)), deadline);
      !reported)
    instance.inform(reported.error().what);
  if (instance.manager.replace_record(*record, without, deadline) != Outcome::done) return;
  instance.note("this replica is no longer in sync, because its server is off");
  wait_for_primary(instance, without, instance.within(2s, deadline));
}

}  // namespace systole::mysql
