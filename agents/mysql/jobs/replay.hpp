// SPDX-License-Identifier: GPL-2.0-or-later
// Applies binary logs to a server, with the product's decoder and its client.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agents/mysql/jobs/client_program.hpp"
#include "agents/mysql/server/settings.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

struct ReplayedLog {
  std::string path;
  std::uint64_t end = 0;  // the offset after the last transaction to apply
};

/// All logs go through one session, which stays open if a transaction
/// changes its account. The first statement that fails ends the replay, and so does Ctrl-C (InterruptMark).
Result<void> replay_logs(const Settings& settings, const Login& login, const std::vector<ReplayedLog>& logs);

}  // namespace systole::mysql
