// SPDX-License-Identifier: GPL-2.0-or-later
// Replaces sql::Connection.
#include <fmt/format.h>

#include "tests/sim/agent/session.hpp"

struct st_mysql : systole::sim_database::Session {  // NOLINT(readability-identifier-naming): the client library's name
  using Session::Session;
};

namespace systole::sim_database {
namespace {

bool reaches(int n) {
  AgentWorld& world = current->world();
  return n == current->node() || (world.replicates(current->node(), n) && world.replicates(n, current->node()));
}

/// Background processes read all the time, so a single read of theirs is harmed less often; see Process::draw_harm().
std::string_view kind_of_read() {
  return current->here().action.get() == current ? "poll" : "sample";
}

Result<void> log_in(int n, const sql::Account& account, Time deadline) {
  AgentWorld& world = current->world();
  const Server& server = world.node(n).server;
  while (!reaches(n) || server.frozen)
    if (!pause_for(20ms, deadline)) return Error{Errc::timeout, "connecting: no answer in time"};
  if (!server.alive || current->now() < world.machine(n).server.answers_from)
    return Error{Errc::not_connected, "connecting: error 2002"};
  if (account.user != "root" && !world.admits(n, as_password(account.password)))
    return Error{Errc::permission, "connecting: error 1045: Access denied"};
  return {};
}

}  // namespace

Session::Session(int n, std::string user) : n_(n), user_(std::move(user)) {
  machine_.server.sessions[id_] = this;
}

Session::~Session() {
  close();
}

void Session::close() {
  is_closed_ = true;
  std::erase_if(machine_.server.sessions, [this](const auto& each) { return each.second == this; });
}

sql::Reply Session::query(const std::string& statement, Time deadline, Duration pause,
                          const std::function<void()>& meanwhile) {
  std::tie(deadline_, pause_, meanwhile_) = std::tie(deadline, pause, meanwhile);
  Text text = statement;
  if (mentions(text.substr(0, 20), "SET STATEMENT"))
    text.remove_prefix(text.find_first_not_of("*/ ", text.find(" FOR ") + 5));
  const bool reads =
      text.starts_with("SELECT") || text.starts_with("SHOW") || text.starts_with("CHECK") || text.starts_with("CALL");
  const bool is_routine = reads || process_.name() == "worker" || process_.name() == "comparison";
  sql::Reply reply = process_.call(Process::Port::host, is_routine ? kind_of_read() : "a statement", deadline, [&] {
    if (const auto ready = await(State::idle, [] { return true; }); !ready) return sql::Reply(ready.error());
    if (!is_routine && world_.is_traced_)
      world_.say(fmt::format("{}: {}> {}", process_.here().name, process_.name(), text.substr(0, 140)));
    return reads ? answer(text) : execute(text);
  });
  if (reply || reply.error().number != 0) return reply;
  close();
  const Errc code = reply.error().code == Errc::timeout ? Errc::timeout : Errc::io;
  return Error{code, fmt::format("'{}': {}", text.substr(0, 30), reply.error().what)};
}

Result<void> Session::await(State state, const std::function<bool()>& condition) {
  for (state_ = state;;) {
    if (is_closed_ || (reaches(n_) && server_.life != life_))
      return Error{Errc::io, "error 2006: Server has gone away"};
    if (reaches(n_) && !server_.frozen && condition()) break;
    if (!pause_for(meanwhile_ ? pause_ : 5ms, deadline_)) return Error{Errc::timeout, "no answer in time"};
    if (meanwhile_) meanwhile_();
  }
  state_ = State::idle;
  return {};
}

sql::Reply Session::not_simulated(Text what) {
  world_.fail(fmt::format("this SQL is not simulated: {}", what), false);
  return refusal(1064, "syntax error");
}

sql::Failure Session::refusal(unsigned number, Text why) {
  return {{Errc::invalid, fmt::format("'a statement': error {}: {}", number, why)}, number};
}

}  // namespace systole::sim_database

namespace systole::sql {

void leave_tls_alone() {}

Result<std::vector<std::string>> resolve(const std::string& host, Deadline) {
  if (sim_database::current->world().has_bad_luck(20)) return Error{Errc::timeout, "the name was not resolved in time"};
  return std::vector{host};
}

void Connection::Closer::operator()(st_mysql* mysql) const noexcept {
  delete mysql;
}

Result<Connection> Connection::open(const Endpoint& endpoint, const Account& account, Deadline deadline) {
  using namespace sim_database;
  const int n = endpoint.socket.empty() ? current->world().index_of(endpoint.host) : current->node();
  return current->call(Process::Port::host, kind_of_read(), deadline.at(), [&]() -> Result<Connection> {
    if (n != current->node() && current->here().distance > 0s) current->sleep(current->here().distance);
    if (const auto admitted = log_in(n, account, deadline.at()); !admitted) return admitted.error();
    Connection made(std::unique_ptr<st_mysql, Closer>(new st_mysql(n, account.user)));
    made.is_privileged_ = !endpoint.socket.empty();
    return made;
  });
}

Reply Connection::query(const std::string& statement, Deadline deadline, Duration pause,
                        const std::function<void()>& meanwhile) {
  return mysql_->query(statement, deadline.at(), pause, meanwhile);
}

Reply Connection::script(const std::string& statements, Deadline deadline) {
  return query(statements, deadline);
}

Result<void> Connection::send(const std::string& statement, Deadline) {
  ensure(statement == "FLUSH TABLES WITH READ LOCK");
  mysql_->request_lock();
  return {};
}

Result<void> Connection::read_log(const std::string&, std::uint64_t, const std::function<bool(std::string_view)>&,
                                  Deadline) {
  return Error{Errc::invalid, "backups are not simulated"};
}

Result<void> Connection::stream(const std::string&, Deadline,
                                const std::function<bool(const std::vector<std::optional<std::string_view>>&)>&) {
  return Error{Errc::invalid, "backups are not simulated"};
}

Result<void> Connection::request_log(std::uint8_t, std::string_view) {
  return Error{Errc::invalid, "sources have a simulator of their own"};
}

Result<void> Connection::read_events(const std::function<bool(std::string_view)>&, Deadline) {
  return request_log(0, "");
}

int Connection::descriptor() const {
  return -1;
}

bool Connection::is_broken() const {
  return mysql_->is_broken();
}

std::string Connection::quoted(std::string_view text) {
  return fmt::format("'{}'", text);
}

unsigned long Connection::thread_id() const {
  return mysql_->id();
}

Result<pid_t> Connection::server_pid() const {
  return Error{Errc::not_found, "the server's process is unknown"};
}

std::string Connection::server_version() const {
  return mysql_->version();
}

}  // namespace systole::sql
