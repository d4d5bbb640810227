// SPDX-License-Identifier: GPL-2.0-or-later
// What a worker answers to the page: the state of the cluster, questions, and actions. It works as the user who has
// logged in, so that crmd applies its ACLs.
#pragma once

#include <cstdint>
#include <string>

#include "common/client/daemon_link.hpp"
#include "common/client/json.hpp"
#include "services/web/frame.hpp"

namespace systole::web {

class Answers {
 public:
  /// `daemon` must outlive this object.
  Answers(DaemonLink& daemon, std::string user) : daemon_(daemon), user_(std::move(user)) {}

  /// `path` begins with /api/. `body` is what the page has sent; it may be anything.
  Reply answer(const std::string& path, const Json& body, std::int64_t now_ms);

 private:
  Reply state(std::int64_t now_ms);
  Result<void> read_chronicle(std::int64_t now_ms);
  bool may_act();

  DaemonLink& daemon_;
  const std::string user_;
  std::uint64_t mark_ = 0;  // of the chronicle that these show:
  std::string incidents_ = "[]", outages_ = "[]";
};

}  // namespace systole::web
