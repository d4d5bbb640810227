// SPDX-License-Identifier: GPL-2.0-or-later
// The donor's side of a copy. It reads the requests that other nodes publish, and sends one copy at a time, in a
// process of its own. The resident helper uses it.
#pragma once

#include <string>
#include <string_view>

#include "agents/kit/agent.hpp"
#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

class Donor {
 public:
  /// `self` is the name of this node. `call` and `settings` must outlive this object.
  Donor(agents::Call& call, const Settings& settings, std::string self)
      : call_(call), settings_(settings), self_(std::move(self)) {}

  /// Call this when a node says that it wants a copy. Its request tells from which donor, and where to send it.
  void see(const std::string& node);

 private:
  bool is_sending() const;
  void consider(const std::string& node, std::string_view text);

  agents::Call& call_;
  const Settings& settings_;
  std::string self_;
  std::string answered_;  // half of the key in the last request; one that is withdrawn late is not answered twice
};

}  // namespace systole::mysql
