// SPDX-License-Identifier: GPL-2.0-or-later
// The state file of the resident helper, for the monitor and for `systole mysql status`.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include "agents/kit/values.hpp"
#include "agents/mysql/failover/sync_coordinator.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

/// Increase this when helpers must be new enough to work together, for example after a change of the record's format.
/// The monitor then replaces those that were launched before an upgrade.
inline constexpr std::string_view helper_version = "3";

struct HelperState {
  SyncState state = SyncState::replica;
  Record record = {};
  Durability durability = Durability::lossless;
  std::string since = {};      // local date and time
  std::string complaint = {};  // the last error logged in this state; "": none
  std::string undone = {};     // the last setting that was changed while the server ran, and was set back
  std::string replaced = {};   // folder of a replaced database that an administrator should look at
  bool disk_hangs = false;
  bool outdated = false;  // the helper has another version than this program
};
std::string to_text(const HelperState& state);

/// Returns the local date and time for display, such as 2026-11-29 14:05:59.
std::string local_timestamp();

/// Returns the path of a file of the helper. `kind` is the end of its name, such as "pid" or "state".
std::string helper_file(const agents::Paths& paths, std::string_view resource, std::string_view kind);
/// nullopt: no helper runs for the resource on this node.
std::optional<HelperState> read_helper_state(const agents::Paths& paths, std::string_view resource);

// The state that the rejoin process last wrote into its state file, for the monitor and for people.

struct RejoinState {
  bool running = false;
  bool needs_copy = false;    // undoing is not possible
  bool wants_copy = false;    // waiting for that copy
  std::string text = {};      // the present step, or why it is not possible
  std::string since = {};     // local time of day
  std::string obstacle = {};  // why the last attempts failed; "" as soon as a copy arrives
};
std::string to_text(const RejoinState& state);
/// Returns nullopt if nothing had to be done since the server was started.
std::optional<RejoinState> rejoin_state(const agents::Paths& paths, std::string_view resource);

/// Returns whether a person has asked for a new copy (`systole mysql reseed`).
bool copy_is_asked_for(const agents::Paths& paths, std::string_view resource);

/// Returns why this database is to be replaced although it seems complete; "": there is no such request.
std::string requested_replacement(const agents::Paths& paths, std::string_view resource);
/// Withdraws both kinds of requests.
void forget_request(const agents::Paths& paths, std::string_view resource);

/// `kind`: "pid", "state", "server" (a folder), "asked" (exists if a person wants a new copy), and others.
std::string rejoin_file(const agents::Paths& paths, std::string_view resource, std::string_view kind);

// Lists the receipts that receipt_folder.hpp has saved on this node, and remembers which ones the administrator has
// seen.

/// Returns the folder of all receipts on this node.
std::string receipts_folder(const agents::Paths& paths);
/// Returns the names of the receipts below `folder`, oldest first; "" is all resources.
std::set<std::string> receipts_in(const std::string& folder, const std::string& resource);
/// Returns the name of a receipt. `start` begins with the time. `lost`: clients got an acknowledgement for its writes.
std::string receipt_name(std::string_view start, std::string_view resource, bool lost);
/// Returns the worst kind of receipt that was saved since the administrator listed them.
Receipts unread_receipts(const std::string& folder, const std::string& resource);
Result<void> mark_receipts_as_read(const std::string& folder);

}  // namespace systole::mysql
