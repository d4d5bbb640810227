// SPDX-License-Identifier: GPL-2.0-or-later
// The parameters as typed values, and the verdict for a number of answers. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agents/kit/table.hpp"
#include "agents/kit/values.hpp"
#include "agents/ocf/ping/options.hpp"
#include "common/base/result.hpp"

namespace systole::agents::ping {

extern const About about;

enum class Verbosity { changes, all_silent, everything };  // parameter debug: false, true, verbose

/// What stop needs. It is known even if other parameters are invalid.
struct Place {
  std::string attribute, dampening, pid_file;
};
Place place_from(const Values& values, const Meta& meta, const Paths& paths);

struct Settings {
  std::vector<std::string> hosts;  // addresses and names, as given
  int attempts = 3;
  Duration timeout = 2s;  // of one attempt
  std::int64_t multiplier = 1;
  std::optional<std::int64_t> failure_score;
  Place place;
  Verbosity verbosity = Verbosity::changes;
  Options options;
  std::vector<std::string> notices;  // warnings, for example about parameters without effect
};

/// Errc::invalid: the message says what is wrong.
Result<Settings> settings_from(const Values& values, const Meta& meta, const Paths& paths);

struct Verdict {
  std::int64_t score = 0;  // the attribute's value
  OcfCode code = OcfCode::ok;
  std::string why;  // if code is not ok
};
Verdict judge(const Settings& settings, std::size_t answered);

/// Returns how long one attempt may wait, so that all of them end within `left`.
Duration wait_of_attempt(const Settings& settings, Duration left);

}  // namespace systole::agents::ping
