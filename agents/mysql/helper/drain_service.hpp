// SPDX-License-Identifier: GPL-2.0-or-later
// Reports the server's sessions to an address that is about to stop (ADR 72). It changes nothing in the server.
#pragma once

#include <optional>
#include <string>

#include "agents/kit/requests.hpp"
#include "agents/mysql/helper/instance.hpp"

namespace systole::mysql {

class DrainService {
 public:
  /// `instance` must outlive this object.
  explicit DrainService(LocalInstance& instance);

  /// Sets whether addresses should drain their clients. If not, they learn that at once, also while the helper is busy.
  void offer(bool is_offered);
  /// Returns at once unless an address asks. Then it answers until the questions end, for a few seconds at most.
  void serve();

 private:
  std::string answer();

  LocalInstance& instance_;
  bool is_offered_ = false;
  std::optional<agents::RequestSocket> socket_;
};

}  // namespace systole::mysql
