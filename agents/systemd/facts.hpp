// SPDX-License-Identifier: GPL-2.0-or-later
// What systemd says about a unit, and what that means for a cluster. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "common/base/exit_codes.hpp"

namespace systole::agents::systemd {

/// Properties of org.freedesktop.systemd1.Unit, with the values of systemd.
struct Facts {
  std::string id;                     // the real name, if the unit was looked up by an alias
  std::string load;                   // "loaded", "not-found", "masked", "bad-setting", "error"
  std::string load_error;             // as text for users
  std::string active;                 // "active", "reloading", "inactive", "failed", "activating", "deactivating"
  std::string sub;                    // "running", "auto-restart", "stop-sigterm"
  std::string file_state;             // "enabled", "disabled", "static"
  bool condition = true;              // the conditions were met at the last start
  bool stale = false;                 // its files have changed since systemd read them
  std::vector<std::string> drop_ins;  // those that systemd has read
  std::vector<std::string> after;     // the units after which it is started
  std::uint32_t job = 0;              // the job that is queued or running for it; 0: none
};

enum class Phase { on, off, changing, unknown };
Phase phase_of(std::string_view active);
/// A unit that is inactive but has a job is not off: its start may only be waiting for another unit.
Phase phase_of(const Facts& facts);
/// Reports whether the unit has reached a state that does not change by itself.
bool is_settled(const Facts& facts);

/// The result of an action that cannot even be tried.
struct Verdict {
  OcfCode code = OcfCode::ok;
  std::string reason;
};
/// Returns why the unit cannot be started on this machine; nullopt if it can.
std::optional<Verdict> obstacle_to(const std::string& unit, const Facts& facts);

/// Explains why a unit is off after a start. `result` is its property Result, such as "exit-code" or "timeout". `job`
/// is how systemd's job ended, such as "failed" or "dependency"; "" if this is unknown.
std::string why_not_started(const std::string& unit, const Facts& facts, std::string_view job, std::string_view result);

/// Returns a warning if the unit is enabled, because the boot would start it as well; "" otherwise.
std::string warning_about_boot(const std::string& unit, const Facts& facts);

}  // namespace systole::agents::systemd
