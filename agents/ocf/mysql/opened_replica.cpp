// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/mysql/opened_replica.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

Result<bool> close_opened_replica(Server& server, const Settings& settings, Deadline deadline) {
  const auto replication = server.replication(deadline);
  if (!replication) return replication.error();
  if (!*replication) return false;
  if (const auto closed = server.make_read_only(settings, deadline, Duration::zero()); !closed) return closed.error();
  return true;
}

}  // namespace systole::mysql
