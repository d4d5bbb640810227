// SPDX-License-Identifier: GPL-2.0-or-later
// One entry of the cluster's chronicle: what happened, when, and why. crmd/chronicle keeps the entries, and `systole
// events` shows them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace systole::wire {

/// Unless said otherwise, ChronicleEntry::why is the reason, and lasted_ms is not used.
enum class Happened : std::uint8_t {
  started,         // crmd started on `node`; lasted_ms: how long the machine had been running; interval_ms: about how
                   // long crmd had not been running, 0 if that is unknown
  shuts_down,      // crmd on `node` was told to leave the cluster
  lost,            // `by` no longer hears `node`; lasted_ms: for how long
  lease_over,      // `node` lost its lease, so its resources are stopped
  leads,           // `node` became the leader; `why` is empty
  joined,          // `node` joined the cluster; `why` is empty
  expelled,        // the leader expelled `node`
  done,            // `operation` of `resource` on `node` succeeded; lasted_ms: how long it took
  failed,          // `operation` of `resource` on `node` failed
  out_of_service,  // `resource` works on no node any more; `node`: where it worked; `operation`: see `source`
  in_service,      // `resource` works again, on `node`; `operation`: see `source`
  degraded,        // `resource` works on `node`, but its agent reports a problem
  recovered,       // that problem is gone; `why` is empty
  configured,      // `why` is a change_summary()
  problem,         // the cluster cannot do what it should
  problem_over,    // `why` repeats the problem that is over
  reported,  // the recipient `resource` of an alert knows what happened until then, and how healthy the cluster was
             // (rc: tools::Health::level)
  noted,     // `why` is a sentence from `node`: from the agent of `resource`, or from crmd if that is empty
  warned,    // the same, about a problem that begins
  fenced,    // `operation` (off, reboot, on) of `node` by the device `resource`, or confirmed by a person if that is
             // empty; rc: 0, or 1 if it failed
};

struct ChronicleEntry {
  std::uint64_t life = 0;    // random number of the daemon that wrote it
  std::uint32_t number = 0;  // counts the entries of that daemon, beginning with 1
  std::int64_t at_ms = 0;    // wall clock of that node, milliseconds since 1970
  std::string by = {};       // name of that node
  Happened what = Happened::started;
  std::string node = {}, resource = {}, operation = {}, why = {};
  std::int64_t lasted_ms = 0;
  // Of an operation: its exit code, its status (cib::OpStatus), and its interval; 0 if it is not recurring.
  std::int32_t rc = 0, status = 0;
  std::int64_t interval_ms = 0;
  bool operator==(const ChronicleEntry&) const = default;
  template <class Archive>
  void fields(Archive& a) {
    a(life)(number)(at_ms)(by)(what)(node)(resource)(operation)(why)(lasted_ms)(rc)(status)(interval_ms);
  }
};

/// The `operation` of the entries out_of_service and in_service says how they were found out; "": by the leader, as it
/// happened. These words are stored.
namespace source {
/// out_of_service: the leader has found the resource stopped, and does not know since when.
inline constexpr std::string_view probe = "probe";
/// in_service: the leader has just started or promoted the resource, so it did not work before.
inline constexpr std::string_view operation = "operation";
/// The agent on `node` has measured what clients see. This prefix is followed by the name of the measurement; `why` is
/// a sentence, or empty.
inline constexpr std::string_view measured = "measured ";
}  // namespace source
/// Returns the name of the measurement from which such an entry stems; "" if it is the leader's.
inline std::string_view measurement_of(const ChronicleEntry& entry) {
  const std::string_view how = entry.operation;
  return how.starts_with(source::measured) ? how.substr(source::measured.size()) : std::string_view();
}

/// Returns the `why` of Happened::configured: "USER changed ID, ID". It is stored and read back, so do not reword it.
std::string change_summary(const std::string& user, const std::string& ids);
/// Returns the ids in such an entry.
std::vector<std::string> changed_ids(const ChronicleEntry& entry);

/// The number of the newest entry of each daemon, by ChronicleEntry::life. Not every earlier entry is still kept.
using EntryNumbers = std::map<std::uint64_t, std::uint32_t>;
EntryNumbers numbers_of(const std::vector<ChronicleEntry>& entries);
/// Returns the entries that are newer than those.
std::vector<ChronicleEntry> beyond(const EntryNumbers& known, const std::vector<ChronicleEntry>& entries);

}  // namespace systole::wire
