// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/mysql/durability.hpp"

#include <fmt/format.h>

#include "agents/kit/manager.hpp"
#include "agents/mysql/replication/server.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

/// Whether the node's instance is promoted and stays so, according to the cluster manager.
bool is_promoted(const agents::Meta& meta, const std::string& node) {
  if (!has(meta.notify_nodes("promoted"), node)) return false;
  return !has(meta.notify_nodes("demote"), node) && !has(meta.notify_nodes("stop"), node);
}

}  // namespace

Durability durability_of(const Settings& settings, const SharedRecord& shared, Time deadline) {
  if (settings.durability) return *settings.durability;
  const auto guards = shared.safeguards(deadline);
  return durability_in_force(std::nullopt, guards && !guards->any());
}

Result<PromotionFacts> promotion_facts_now(agents::Call& call, const Settings& settings, const std::string& self,
                                           Time deadline) {
  const SharedRecord shared(call.environment(), call.log(), call.meta().resource());
  const OwnCopy own(call.paths(), call.meta().resource());
  const auto copy = own.read();
  if (!copy) return copy.error();
  const auto identity = give_identity(settings);
  if (!identity) return identity.error();
  const auto lacks = IncompleteMark(settings).text();
  if (!lacks && lacks.error().code != Errc::not_found) return lacks.error();
  const SeenCluster seen = check_cluster(shared, own, deadline);
  PromotionFacts promotion_facts{.self = self,
                                 .identity = *identity,
                                 .durability = durability_in_force(settings.durability, seen.unguarded),
                                 .shared = seen.shared,
                                 .own = *copy,
                                 .must_follow = MustFollow(settings).may_be_set(),
                                 .why_incomplete = lacks ? *lacks : "",
                                 .majority = seen.majority,
                                 .wanted = static_cast<unsigned>(call.meta().clone_max()),
                                 .partial = seen.partial};
  const std::string other = other_node(promotion_facts);
  promotion_facts.other = what_is_known_of(other, seen, record_of(promotion_facts));
  promotion_facts.other.promoted = is_promoted(call.meta(), other);
  for (const auto& [node, notice] : seen.notices)
    if (notice.kind != Notice::Kind::down && node != self && has(seen.members, node)) promotion_facts.present += 1;
  promotion_facts.present += 1;  // this node, whose notice may not be published yet
  promotion_facts.operator_confirmed = own.operator_confirmed(promotion_facts.identity) == record_of(promotion_facts);
  return promotion_facts;
}

Result<void> share_record(const SharedRecord& shared, const Record& from, const Record& wanted, Time deadline) {
  switch (shared.swap(from, wanted, deadline)) {
    case Outcome::done:
      return {};
    case Outcome::refused:
      return Error{Errc::refused,
                   fmt::format("the primary record is no longer '{}': another node has changed it", to_string(from))};
    case Outcome::unknown:
      break;
  }
  return Error{Errc::timeout, "the cluster did not confirm that it stored the record"};
}

Result<void> keep_own(const OwnCopy& own, const Settings& settings, const std::string& self, const Record& record) {
  const IncompleteMark mark(settings);
  if (record.rewinds == 0 || mark.is_set() || !is_folder(settings.datadir + "/mysql")) return own.keep(record);
  const auto before = own.read();
  const auto copied = copied_at(settings);  // a copy that was never used is not older than the record
  if ((!before || missed_rewind(*before, record, self)) && (!copied || !*copied))
    if (const auto set = mark.set(fmt::format("{}\n", history_rewound)); !set) return set;
  return own.keep(record);
}

Result<Record> recover_own(const OwnCopy& own, const Settings& settings, const std::string& self, const Record& shared,
                           Deadline deadline) {
  const auto present = own.read();
  if (!present || present->exists()) return present;
  const auto identity = give_identity(settings);
  if (!identity) return identity.error();
  if (!has_forgotten(*present, shared, self, *identity)) return present;
  auto server = Server::connect(settings, deadline);
  if (!server) return server.error();
  const auto row = server->ask("SELECT record FROM systole.lineage WHERE id = 1", deadline);
  if (!row && !row.error().is_missing_table()) return row.error();
  if (!row || row->rows.empty()) return present;
  const auto last = parse_record(row->value());
  if (!last || !restores_copy(*last, shared, self, *identity)) return present;
  if (const auto kept = own.keep(*last); !kept) return kept.error();
  return *last;
}

Result<StartPlan> plan_start(agents::Call& call, const Settings& settings, const std::string& self, Time deadline) {
  const SharedRecord shared(call.environment(), call.log(), call.meta().resource());
  const OwnCopy own(call.paths(), call.meta().resource());
  const auto copy = own.read();
  if (!copy) return copy.error();
  StartPlan plan{.record = *copy};
  if (const auto record = shared.read(deadline)) {
    plan.record = newer(*record, *copy);
  } else {
    call.log().warning("the cluster's record: {}", record.error().what);
  }
  const bool replaced = copy->primary == self && plan.record.primary != self;
  plan.was_alone = replaced && copy->in_sync.empty();
  plan.cut_tail = replaced && !plan.was_alone;
  plan.in_sync = is_in_sync(plan.record, self, database_identity(settings));
  plan.sync_relay_log =
      plan.in_sync && flushes_relay_log(settings.sync_relay_log, durability_of(settings, shared, deadline));
  if (plan.was_alone) {
    const std::string loss = fmt::format(
        "{} became the primary although this node was the primary alone: acknowledged writes that {} "
        "lacks are lost, and will be saved here; see 'systole mysql receipts'",
        plan.record.primary, plan.record.primary);
    call.log().error("{}", loss);
    agents::report_event(call, loss, true);
  } else if (plan.cut_tail) {
    call.log().notice(
        "{} became the primary while this server was down; discarding any local transactions that were never "
        "acknowledged",
        plan.record.primary);
  }
  return plan;
}

Result<bool> still_doubts(const SharedRecord& shared, const Record& own, const std::string& self, Time deadline) {
  if (own.primary != self || own.in_sync.empty()) return false;
  const auto notices = shared.notices(deadline);
  if (!notices) return notices.error();
  return notices->contains(self) && inherits_doubt(notices->at(self), own);
}

void publish_down(agents::Call& call, const Settings& settings, const std::string& self, Time deadline) {
  const SharedRecord shared(call.environment(), call.log(), call.meta().resource());
  const auto own = OwnCopy(call.paths(), call.meta().resource()).read();
  if (!own) call.log().error("{}", own.error().what);
  const std::string identity = database_identity(settings);
  bool knows = own.has_value();
  if (own && !own->exists()) {
    const auto record = shared.read(deadline);
    knows = !has_forgotten(*own, record ? std::optional(*record) : std::nullopt, self, identity);
  }
  const auto publish = [&]() -> Result<void> {
    const auto doubts = still_doubts(shared, *own, self, deadline);
    if (!doubts) return doubts.error();
    Notice notice = down_notice(*own, identity);
    notice.doubts = *doubts;
    return shared.publish(notice, deadline);
  };
  if (const auto reported = knows ? publish() : shared.withdraw_notice(deadline); !reported)
    call.log().info("{}", reported.error().what);
}

namespace {

/// Waits until the primary no longer expects acknowledgements from this replica, so that its stop delays no write.
void wait_for_primary(const SharedRecord& shared, const Record& record, Time deadline) {
  do {
    const auto notices = shared.notices(deadline);
    if (!notices) continue;
    const auto primary = notices->find(record.primary);
    if (primary == notices->end() || primary->second.kind != Notice::Kind::primary) return;
    if (std::tie(primary->second.epoch, primary->second.sequence) >= std::tie(record.epoch, record.sequence)) return;
  } while (pause_for(50ms, deadline));
}

/// Returns the notice of the record's primary while it is a member and serves. Without such a primary, no writer waits
/// for this replica, and it may have the only complete database.
std::optional<Notice> serving_primary(const SharedRecord& shared, const Record& record, Time deadline) {
  const auto members = shared.members(deadline);
  if (!members || !has(*members, record.primary)) return std::nullopt;
  const auto notices = shared.notices(deadline);
  if (!notices) return std::nullopt;
  const auto primary = notices->find(record.primary);
  if (primary == notices->end() || primary->second.kind != Notice::Kind::primary) return std::nullopt;
  return primary->second;
}

void give_up_place(agents::Call& call, const Settings& settings, const SharedRecord& shared, const Record& record,
                   Time deadline) {
  const OwnCopy own(call.paths(), call.meta().resource());
  const Record without = with_in_sync(record, "");
  // Write the own copy first: from now on this node must not be promoted, even if the rest fails.
  if (const auto kept = keep_own(own, settings, record.in_sync, without); !kept)
    return call.log().error("{}", kept.error().what);
  if (const auto reported = shared.publish(down_notice(without, database_identity(settings)), deadline); !reported)
    call.log().info("{}", reported.error().what);
  if (shared.swap(record, without, deadline) != Outcome::done) return;
  call.log().notice("this replica is no longer in sync, because its server is off");
  wait_for_primary(shared, without, std::min(deadline, boot_time() + 2s));
}

}  // namespace

void give_up_place_before_stop(agents::Call& call, const Settings& settings, const std::string& self, Time deadline) {
  const SharedRecord shared(call.environment(), call.log(), call.meta().resource());
  const auto record = shared.read(deadline);
  if (!record || record->in_sync != self || !serving_primary(shared, *record, deadline)) return;
  give_up_place(call, settings, shared, *record, deadline);
}

void give_up_awaited_place(agents::Call& call, const Settings& settings, const std::string& self, Time deadline) {
  const SharedRecord shared(call.environment(), call.log(), call.meta().resource());
  const auto record = shared.read(deadline);
  if (!record || record->in_sync != self) return;
  const auto primary = serving_primary(shared, *record, deadline);
  if (primary && primary->stalled) give_up_place(call, settings, shared, *record, deadline);
}

}  // namespace systole::mysql
