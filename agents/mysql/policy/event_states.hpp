// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which state each scheduled event must have on a primary. A replica stores every event as SLAVESIDE_DISABLED,
// whatever its state on the primary. So the primary notes the states in a replicated table, and its successor restores
// them. A note is valid only for the version of the event that it describes. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace systole::mysql {

struct EventState {
  std::string schema, name;
  std::string status;          // as in information_schema.EVENTS
  std::int64_t altered_s = 0;  // identifies its version, also on replicas
  /// The server_id of the primary that last altered it. Replicas have that of the session, which can be an earlier one.
  std::uint32_t originator = 0;
  /// It runs only once, its time has come, and no scheduler is about to run it here. Not part of a note.
  bool is_due = false;
  bool operator==(const EventState&) const = default;
};

struct EventPlan {
  std::vector<EventState> restore = {};   // events with the status that they must get
  std::vector<EventState> note = {};      // notes to write
  std::vector<EventState> forget = {};    // notes of events that no longer exist
  std::vector<EventState> left_off = {};  // events whose state on the former primary is unknown
  bool unsettled = false;                 // an event cannot be noted yet
};

/// `open_second`: the second in which clients can still alter events, so that another version could look the same; 0 if
/// the server is closed for writers.
EventPlan plan_events(const std::vector<EventState>& events, const std::vector<EventState>& notes,
                      std::uint32_t server_id, std::int64_t open_second);

}  // namespace systole::mysql
