// SPDX-License-Identifier: GPL-2.0-or-later
// See events.hpp.
#include "agents/mysql/replication/events.hpp"

#include <fmt/format.h>

#include "agents/mysql/server/options.hpp"
#include "common/base/sql_identifier.hpp"
#include "common/base/text.hpp"
#include "common/clock/clock.hpp"

namespace systole::mysql {

namespace {

/// Converts "app@web-1" to `app`@`web-1`. A user's name can contain an @, a host's cannot.
std::string account(std::string_view definer) {
  const std::size_t at = definer.rfind('@');
  if (at == std::string_view::npos) return sql_identifier(definer);
  return sql_identifier(definer.substr(0, at)) + "@" + sql_identifier(definer.substr(at + 1));
}

}  // namespace

bool wants_events(const std::vector<std::string>& options) {
  return is_switched_on(options, "event-scheduler");
}

void start_events(Server& server, Deadline deadline, Log& log) {
  // Do not write this to the binary log, because the status is local to this server. With the server_id from before the
  // promotion, which this connection still has, the server would regard the statements as replicated and leave the
  // events disabled.
  const auto ready = server.run("SET SESSION sql_log_bin=0, SESSION server_id=@@global.server_id", deadline);
  const auto received = server.ask(
      "SELECT EVENT_SCHEMA AS db, EVENT_NAME AS name, DEFINER AS definer FROM information_schema.EVENTS WHERE STATUS = "
      "'SLAVESIDE_DISABLED'",
      deadline);
  if (!ready || !received)
    return log.warning("scheduled events do not run: {}", ready ? received.error().what : ready.error().what);
  for (std::size_t row = 0; row < received->rows.size(); ++row) {
    const std::string db = received->text(row, "db"), name = received->text(row, "name");
    // Without DEFINER, the agent's account would become the definer.
    const auto enabled =
        server.run(fmt::format("ALTER DEFINER={} EVENT {}.{} ENABLE", account(received->text(row, "definer")),
                               sql_identifier(db), sql_identifier(name)),
                   deadline);
    if (!enabled) log.warning("the event {}.{} does not run here: {}", db, name, enabled.error().what);
  }
  if (const auto on = server.run("SET GLOBAL event_scheduler=ON", deadline); !on)
    log.warning("scheduled events do not run: {}", on.error().what);
}

Result<void> stop_events(Server& server, Deadline deadline) {
  return server.run("SET GLOBAL event_scheduler=OFF", deadline);
}

}  // namespace systole::mysql
