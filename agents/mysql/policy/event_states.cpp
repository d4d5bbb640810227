// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/event_states.hpp"

#include <map>
#include <utility>

namespace systole::mysql {

EventPlan plan_events(const std::vector<EventState>& events, const std::vector<EventState>& notes,
                      std::uint32_t server_id, std::int64_t open_second) {
  std::map<std::pair<std::string, std::string>, EventState> unused;
  for (const EventState& note : notes) unused.emplace(std::pair(note.schema, note.name), note);
  EventPlan plan;
  for (const EventState& event : events) {
    const auto found = unused.extract({event.schema, event.name});
    const bool noted = !found.empty() && found.mapped().altered_s == event.altered_s;
    const bool inherited = event.originator != server_id;
    if (inherited && event.is_due && event.status == "ENABLED") {  // another primary may have run it meanwhile
      plan.restore.emplace_back(event).status = "SLAVESIDE_DISABLED";
      plan.left_off.push_back(event);
      continue;
    }
    if (noted && found.mapped().status == event.status) continue;
    // The scheduler disables an event after its last run, and that does not make a new version.
    const bool may_have_run = noted && event.is_due && found.mapped().status == "ENABLED";
    if (noted && inherited && event.status != "DISABLED" && !may_have_run) {
      plan.restore.push_back(found.mapped());
    } else if (inherited && event.status == "SLAVESIDE_DISABLED") {
      plan.left_off.push_back(event);
    } else if (event.altered_s == open_second) {
      plan.unsettled = true;
    } else {
      plan.note.push_back(event);
    }
  }
  for (const auto& [name, note] : unused) plan.forget.push_back(note);
  return plan;
}

}  // namespace systole::mysql
