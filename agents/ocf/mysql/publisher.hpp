// SPDX-License-Identifier: GPL-2.0-or-later
// Publishes what the resident helper knows and only people need: events, and figures for status and metrics. Under
// other cluster managers than crmd, it does nothing.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "agents/kit/agent.hpp"
#include "agents/mysql/failover/news.hpp"
#include "agents/mysql/failover/takeover.hpp"
#include "agents/ocf/mysql/sampler.hpp"

namespace systole::mysql {

class Publisher {
 public:
  /// Both must outlive this object.
  Publisher(agents::Call& call, Sampler& look) : call_(call), sampler_(look) {}

  /// Call this after each look at the server, when everything urgent is done.
  void step(const SeenServer& seen, const Record& record, std::optional<Trouble> trouble);

 private:
  agents::Call& call_;
  Sampler& sampler_;
  News news_;
  std::pair<std::string, std::string> copies_;  // the primary and the in-sync replica
  Metrics metrics_;
  std::optional<Metrics> published_;
  Time next_metrics_{}, next_certificate_{};
};

}  // namespace systole::mysql
