// SPDX-License-Identifier: GPL-2.0-or-later
// What a primary reports about the source that it follows, and about the remote copies that follow it (ADR 88). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace systole::mysql {

/// Of a database that follows a source. From `comparing` to `draining`, a cutover can still be cancelled.
enum class FollowStage {
  copying,    // until it is complete, and equal to the source
  following,  // clients can read
  comparing,  // a cutover has begun
  closing,    // until the source accepts no writes
  draining,   // until it has the last one
  opening,    // until the accounts have their privileges
  open,       // clients can write, but the source may not know that
  done,
};
/// These words are stored, and sent to other clusters.
std::string_view to_string(FollowStage stage);
std::optional<FollowStage> parse_follow_stage(std::string_view word);

/// The account of each follower on its source begins with this.
inline constexpr std::string_view follower_prefix = "systole_copy_";

struct FollowReport {
  std::string name = {};  // of the remote copy, or of this database's source
  bool is_remote = false;
  std::optional<FollowStage> stage = {};  // nullopt: unknown
  std::int64_t as_of_s = 0;       // it has what the source had committed then, in seconds since 1970; 0: nothing
  std::int64_t delay_s = 0;       // between receiving and applying
  std::string fault = {};         // why its last attempt has failed
  std::string defect = {};        // how it differs from the source, or what else needs an administrator
  std::string unknown_node = {};  // one that a remote copy would refuse as its source, because it is newer than that
  bool operator==(const FollowReport&) const = default;
};
/// The text is fit for a Report.
std::string to_string(const std::vector<FollowReport>& all);
std::vector<FollowReport> parse_follow_reports(std::string_view text);

}  // namespace systole::mysql
