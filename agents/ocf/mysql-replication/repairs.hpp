// SPDX-License-Identifier: GPL-2.0-or-later
// The repairs. They never skip a transaction, and never delete a received one that exists nowhere else.
#pragma once

#include <string>

#include "agents/mysql/replication/receipt_folder.hpp"
#include "agents/mysql/replication/server.hpp"
#include "agents/ocf/mysql-replication/judge.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql_replication {

/// `partner` and `archive` are only for Repair::follow.
Result<void> run_repair(Repair repair, mysql::LocalServer& server, const Settings& settings, const Channel* channel,
                        const std::string& partner, const mysql::ReceiptPlace& archive, Deadline deadline, Log& log);

}  // namespace systole::mysql_replication
