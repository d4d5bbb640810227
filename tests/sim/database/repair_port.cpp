// SPDX-License-Identifier: GPL-2.0-or-later
// The RepairPort and the PasswordPort of a simulated process. Errant transactions can never be rolled back here, so
// they need a copy.
#include <fmt/format.h>

#include <utility>

#include "tests/sim/database/port_process.hpp"

namespace systole::sim_database {

Result<void> PortProcess::start_job(mysql::RepairCause cause) {
  return perform(Port::host, "start_job", never, [&] { world_.start_repair(n_, cause); });
}

mysql::Facts PortProcess::facts(const std::string& primary, Time deadline) {
  auto facts = call(Port::server, "facts", deadline, [&] { return Result<mysql::Facts>(facts_now(primary)); });
  return facts ? std::move(*facts) : mysql::Facts{{.failure = facts.error()}};
}

mysql::Facts PortProcess::facts_now(const std::string& primary) const {
  const sim_database::Server& server = database();
  const Receiver& receiver = server.receiver;
  mysql::Facts facts{{.variables = mysql::Variables{.read_only = server.read_only, .replicated = position_of(server)},
                      .replication_known = true}};
  facts.primary_host = primary;
  if (receiver.source < 0) return facts;
  using enum mysql::IoThread;
  facts.replication = {.host = world_.node(receiver.source).name,
                       .io = receiver.conn != 0 ? running
                             : receiver.running ? connecting
                                                : stopped,
                       .sql_running = server.applier,
                       .by_gtid = !server.applies_files,
                       .io_errno = receiver.diverged    ? 1236U
                                   : receiver.is_denied ? 1045U
                                                        : 0U,
                       .sql_errno = server.applier_failed ? 1205U : 0U,
                       .io_error = receiver.diverged ? "the replica has diverged" : "",
                       .delay_s = server.delays ? 60 : 0};
  return facts;
}

Result<int> PortProcess::connect_to_primary(const std::string& node, Time deadline) const {
  const auto other = connect_to(node, deadline);
  if (other && world_.node(*other).server.read_only) return Error{Errc::not_connected, node + " is read-only"};
  return other;
}

Result<std::string> PortProcess::roll_back(const Lock&, const std::string& primary, const Progress&) {
  const Time deadline = ports_.within(3s);
  return call(Port::server, "roll_back", deadline, [&]() -> Result<std::string> {
    world_.stop_receiver(n_);
    const auto other = connect_to_primary(primary, deadline);
    if (!other) return other.error();
    sim_database::Server& server = database();
    if (index_after(world_.node(*other).server, server.log.empty() ? nullptr : &server.log.back()))
      return std::string{};
    if (!std::exchange(server.needs_copy, true)) world_.count("errant tail: needs a new copy");
    return std::string("its errant transactions cannot be rolled back");
  });
}

Result<void> PortProcess::fetch_copy(const std::string& donor, const Progress& progress,
                                     const std::function<void()>& begins) {
  progress("waiting for " + donor);
  return call(name_ == "repair" ? Port::server : Port::host, "fetch_copy", ports_.within(30s), [&]() -> Result<void> {
    const auto other = connect_to_primary(donor, ports_.within(3s));
    if (!other) return other.error();
    const sim_database::Server& from = world_.node(*other).server;
    if (from.committed <= from.log_begin && from.log_begin > 0) return Error{Errc::io, "its position is unknown"};
    begins();
    fetched_ = {{from.log.begin(), from.log.begin() + static_cast<std::ptrdiff_t>(from.committed)}, from.log_begin};
    sleep(world_.ms(100, 6000));
    return {};
  });
}

Result<void> PortProcess::adopt_copy(const Lock&, const mysql::Record&, bool) {
  return perform(Port::host, "adopt_copy", never, [&] {
    if (database().alive && !database().read_only && !database().is_opened)
      world_.fail(here().name + " replaces a primary's database", false);
    if (database().alive && name_ == "replacement")
      world_.fail(here().name + " replaces a running server's database without an archive", false);
    database().ready_copy = fetched_;
  });
}

Result<void> PortProcess::adopt(const mysql::PasswordRound& round) {
  return perform(Port::disk, "adopt", never, [&] { here().password = round; });
}

Result<void> PortProcess::log_in(const std::string& node, const mysql::PasswordRound& round, Time deadline) {
  return call(Port::host, "log_in", deadline, [&]() -> Result<void> {
    const int other = world_.index_of(node);
    if (!world_.node(other).server.alive || !world_.replicates(n_, other))
      return Error{Errc::not_connected, "no server"};
    return world_.admits(other, round) ? Result<void>() : Error{Errc::permission, "access denied"};
  });
}

Result<mysql::AccountState> PortProcess::account(Time deadline) {
  return call(Port::server, "account", deadline,
              [&] { return Result<mysql::AccountState>(world_.account_on(n_).state); });
}

/// The account and the table with its state are changed by two statements.
Result<void> PortProcess::set_account(const mysql::AccountState& state, Time deadline) {
  Account next = world_.account_on(n_);
  next.passwords = {state.round};
  if (state.keeps_old && here().password != state.round) next.passwords.push_back(here().password);
  for (const std::string_view statement : {"alter_user", "store_account"}) {
    const auto done = call(Port::server, statement, deadline, [&]() -> Result<void> {
      if (const auto free = await([&] { return !database().is_locked; }, deadline); !free) return free;
      world_.accounts_[world_.append(n_, false)] = next;
      return await([&, count = database().log.size()] { return database().committed >= count; }, deadline);
    });
    if (!done) return done;
    next.state = state;
  }
  return {};
}

void World::adopt_copy(int n) {
  Server& server = node(n).server;
  if (!server.ready_copy) return;
  count("new copy");
  Server copy;
  copy.identity = fmt::format("c{}", ++copies_);
  copy.log = std::move(server.ready_copy->log);
  copy.log_begin = server.ready_copy->log_begin;
  copy.committed = copy.log.size();
  copy.replicated = position_of(copy);
  copy.must_follow = copy.is_unused = true;
  copy.life = server.life;
  server = std::move(copy);
  say(fmt::format("{}: starts with the copy {}", node(n).name, server.identity));
}

}  // namespace systole::sim_database
