// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/monitor.hpp"

#include <fmt/format.h>

#include "agents/mysql/protocol/lock.hpp"

namespace systole::mysql {

namespace {

Verdict verdict_of(OcfCode code, std::string reason) {
  return {.code = static_cast<int>(code), .reason = std::move(reason)};
}

Verdict with_progress(Verdict verdict, const RepairProgress& progress, bool awaits_copy) {
  using enum RepairProgress::Kind;
  if (verdict.readable && !progress.is_under_way()) return verdict;  // any result of the last repair is outdated
  switch (progress.kind) {
    case none:
      return awaits_copy ? verdict_of(OcfCode::degraded, verdict.reason) : verdict;
    case rejoining:
      return verdict_of(OcfCode::degraded, fmt::format("rejoining: {} (since {})", progress.text, progress.since));
    case copying:
    case awaits_donor:
    case awaits_stop:
    case awaits_decision:
      return verdict_of(OcfCode::degraded, fmt::format("this node needs a new copy of the primary: {} (since {})",
                                                       progress.text, progress.since));
    case blocked:
      return verdict_of(OcfCode::degraded, progress.text);
    case failed:
      return verdict_of(OcfCode::error, progress.text);
  }
  return verdict;
}

}  // namespace

Verdict monitor_instance(const Instance& instance, Facts facts, const Limits& limits) {
  if (facts.variables) instance.manifest.note_reached(facts.variables->position());
  if (!facts.is_read_only() || !facts.replication_known) return judge(facts, limits);

  const std::string gap = facts.gap();
  if (!gap.empty()) instance.warn_unless(instance.manifest.mark_incomplete(gap), gap);
  const auto lacks = instance.manifest.why_incomplete();
  facts.why_incomplete = lacks && !lacks->empty() ? *lacks : gap;
  Verdict verdict = judge(facts, limits);
  if (!lacks) verdict.readable = false;

  const auto repairs = instance.state.repairs();
  if (limits.may_repair &&
      (verdict.repair != Repair::none || verdict.may_have_diverged || (repairs && repairs->is_open())))
    request_repair(instance);
  return with_progress(std::move(verdict), repairs ? repairs->progress : RepairProgress{},
                       instance.rejoins && !facts.why_incomplete.empty());
}

}  // namespace systole::mysql
