// SPDX-License-Identifier: GPL-2.0-or-later
// The donor's side of a copy. It reads the requests that other nodes publish, and sends one copy at a time, in a
// process of its own. The resident helper uses it.
#pragma once

#include <functional>
#include <string>

#include "agents/kit/agent.hpp"
#include "agents/mysql/server/settings.hpp"
#include "agents/mysql/store/copy_request.hpp"

namespace systole::mysql {

/// Sends a copy to the node that made the request. `publish` must publish the answer for it (answer_text()).
Result<void> answer_copy_request(const Settings& settings, const CopyRequest& request, const std::string& scratch,
                                 const std::function<Result<void>(const std::string&)>& publish, Log& log);

class Donor {
 public:
  /// `self` is the name of this node. `call` and `settings` must outlive this object.
  Donor(agents::Call& call, const Settings& settings, std::string self)
      : call_(call), settings_(settings), self_(std::move(self)) {}

  /// Call this when a node says that it wants a copy. Its request tells from which donor, and where to send it.
  void see(const std::string& node);

 private:
  agents::Call& call_;
  const Settings& settings_;
  std::string self_;
  std::string answered_;  // half of the key in the last request; one that is withdrawn late is not answered twice
};

}  // namespace systole::mysql
