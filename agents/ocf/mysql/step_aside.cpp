// SPDX-License-Identifier: GPL-2.0-or-later
// This decides only where the database runs next. Whether that node has every acknowledged write is checked again when
// it is promoted.
#include "agents/ocf/mysql/step_aside.hpp"

#include <fmt/format.h>

#include "agents/kit/attributes.hpp"
#include "agents/mysql/record/shared_record.hpp"
#include "agents/ocf/mysql/helper.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

/// The manager adds up the fail counts of all operations. This one belongs to none, so no other result changes it. It
/// expires with the others unless it is removed.
std::string fail_count(const agents::Call& call) {
  return fmt::format("fail-count-{}#takeover_0", call.meta().resource());
}

bool can_take_over(const DatabaseFacts& facts, const std::string& resource) {
  const auto replica = facts.notices.find(facts.record.in_sync);
  return replica != facts.notices.end() && replica->second.kind == Notice::Kind::replica &&
         replica->second.behind_s == 0 && !obstacle_to_takeover(facts, resource, facts.record.in_sync);
}

}  // namespace

void step_aside(agents::Call& call, const Settings& settings, Cluster& cluster) {
  const auto record = cluster.own_copy();
  if (!settings.keeps_record() || !record || record->primary != cluster.self() || record->in_sync.empty()) return;
  const SharedRecord shared(call.environment(), call.log(), call.meta().resource());
  const Time deadline = Deadline(call.deadline()).within(tool_timeout).at();
  const auto facts = shared.facts(*record, deadline);
  if (!facts || !can_take_over(*facts, call.meta().resource())) return;
  const auto set =
      agents::Attributes(call.environment()).set_transient(fail_count(call), "INFINITY", cluster.self(), deadline);
  if (!set) return call.log().warning("restarting the server here: {}", set.error().what);
  call.log().notice("the server has ended; {} has every acknowledged write and takes over", record->in_sync);
}

void let_return(agents::Call& call, const std::string& node) {
  const auto done =
      agents::Attributes(call.environment()).delete_transient(fail_count(call), node, boot_time() + tool_timeout);
  if (!done && done.error().code != Errc::not_found)
    call.log().warning("{} may run the database again only later: {}", node, done.error().what);
}

}  // namespace systole::mysql
