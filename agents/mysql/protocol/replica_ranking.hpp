// SPDX-License-Identifier: GPL-2.0-or-later
// Which of several replicas should be the one in sync (ADR 85). Safety does not depend on the answer. Pure.
#pragma once

#include <deque>
#include <string>
#include <string_view>

#include "agents/mysql/protocol/report.hpp"
#include "common/base/time.hpp"

namespace systole::mysql {

/// Selects the location constraints and rules that give this node, by its name, a score as the resource's primary.
std::string preference_xpath(std::string_view resource, std::string_view node);
/// Returns the sum of the scores in the elements that it has selected.
int preference_in(std::string_view elements);

/// Turns the durations of a replica's questions to its primary into ReplicaRank::answer_ms.
class AnswerMeter {
 public:
  unsigned add(Duration taken);

 private:
  std::deque<Duration> recent_;
  unsigned reported_ms_ = 0;
};

enum class Advantage { none, preference, backlog, distance, capacity };
/// Returns a clause: "it is nearer to the primary".
std::string_view to_string(Advantage advantage);
/// The first respect in which two replicas differ clearly decides. Unknown values are ignored.
Advantage advantage_of(const Report& one, const Report& other);

}  // namespace systole::mysql
