// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/helper/drain_service.hpp"

#include <fmt/format.h>
#include <poll.h>

#include <algorithm>
#include <set>
#include <utility>

#include "agents/kit/sessions.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "common/base/text.hpp"
#include "common/wire/codec.hpp"

namespace systole::mysql {
namespace {

constexpr Duration drain_served_max = 2s, next_question_within = 200ms, drain_query_timeout = 500ms;

/// A transaction keeps a metadata lock on each table that it has used, and LOCK TABLES and GET_LOCK() are such locks,
/// too. One that has only begun has none. InnoDB's list of transactions is a cache, which frequent readers keep from
/// being renewed. The locks are read last, so that they include those of a statement that has just ended.
Result<agents::SessionStates> read_session_states(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto sessions = server.ask(
      fmt::format("SELECT ID, USER, HOST, COMMAND, UPPER(INFO) = 'COMMIT' AS commits FROM {}", process_list), deadline);
  if (!sessions) return sessions.error();
  const auto locks = server.ask(
      "SELECT DISTINCT PROCESSLIST_ID AS id FROM (SELECT OWNER_THREAD_ID AS THREAD_ID FROM "
      "performance_schema.metadata_locks "
      "UNION SELECT THREAD_ID FROM performance_schema.events_transactions_current WHERE STATE = 'ACTIVE') AS owners "
      "JOIN performance_schema.threads USING (THREAD_ID)",
      deadline);
  std::set<std::string> owners;
  for (std::size_t row = 0; locks && row < locks->rows.size(); ++row) owners.insert(locks->text(row, "id"));
  const bool knows_locks = owners.contains(std::to_string(server.session_id()));  // the query has some itself

  agents::SessionStates all;
  for (std::size_t row = 0; row < sessions->rows.size(); ++row) {
    using enum agents::SessionState;
    const std::string host = sessions->text(row, "HOST"), command = sessions->text(row, "COMMAND");
    const auto port = parse_int<std::uint16_t>(host.substr(host.rfind(':') + 1));
    if (!port) continue;
    const bool may_have_locks = !knows_locks || owners.contains(sessions->text(row, "ID"));
    const bool is_ours = sessions->text(row, "USER") == settings.replication.user;
    const auto state = command.starts_with("Binlog Dump")      ? dispensable
                       : sessions->text(row, "commits") == "1" ? committing
                       : command != "Sleep"                    ? running
                       : may_have_locks                        ? in_transaction
                       : is_ours                               ? dispensable
                                                               : idle;
    all[*port] = std::max(all[*port], state);
  }
  return all;
}

}  // namespace

/// The socket's file stays when it is closed, and shows the addresses which port belongs to a database.
DrainService::DrainService(LocalInstance& instance) : instance_(instance) {
  offer(true);
  offer(false);
}

void DrainService::offer(bool is_offered) {
  if (std::exchange(is_offered_, is_offered) == is_offered) return;
  if (socket_) std::move(*socket_).close();
  socket_.reset();
  if (!is_offered) return;
  agents::Call& call = instance_.call;
  auto opened = agents::RequestSocket::open(
      agents::session_socket(call.paths(), instance_.settings.replication_port, call.meta().resource()));
  if (!opened) return call.log().warning("a switchover will not drain the clients: {}", opened.error().what);
  socket_.emplace(std::move(*opened));
}

void DrainService::serve() {
  if (!socket_) return;
  const Deadline end = Deadline::in(drain_served_max);
  pollfd asked{.fd = socket_->fd(), .events = POLLIN, .revents = 0};
  for (int ms = 0; !end.over() && ::poll(&asked, 1, ms) == 1; ms = end.within(next_question_within).left_ms())
    socket_->answer([this](const std::string&) { return answer(); });
}

std::string DrainService::answer() {
  const Deadline deadline = Deadline::in(drain_query_timeout);
  const auto server = instance_.server.connection(deadline.at());
  const auto states = server ? read_session_states(**server, instance_.settings, deadline) : server.error();
  if (states) return wire::encode(*states);
  instance_.call.log().warning("cannot read the sessions for a drain: {}", states.error().what);
  return {};
}

}  // namespace systole::mysql
