// SPDX-License-Identifier: GPL-2.0-or-later
// The port Server of a simulated process. mariadb.cpp has what the server does by itself.
#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "tests/sim/database/port_process.hpp"

namespace systole::sim_database {

using mysql::GtidList;

namespace {

/// MySQL does not count the commits that wait.
GtidList applied_by(const Server& server, bool is_mysql) {
  if (!is_mysql) return position_of(server);
  return server.committed == 0 ? GtidList{} : GtidList{gtid_of(server.log.at(server.committed - 1))};
}

}  // namespace

mysql::Gtid gtid_of(const Trx& trx) {
  return {.domain = 0, .server = trx.server, .sequence = trx.seq};
}

GtidList state_of(const Server& server, bool only_committed) {
  GtidList state;
  const std::size_t end = only_committed ? std::max(server.committed, server.log_begin) : server.log.size();
  for (const Trx& trx : std::span(server.log).first(end).subspan(server.log_begin)) {
    if (state.empty() || state.back().server != trx.server) state.emplace_back();
    state.back() = gtid_of(trx);
  }
  return state;
}

GtidList position_of(const Server& server) {
  return server.log.empty() ? GtidList{} : GtidList{gtid_of(server.log.back())};
}

Result<bool> PortProcess::is_running() {
  return call(Port::host, "is_running", never, [&] { return Result<bool>(database().alive); });
}

bool PortProcess::is_working(Time deadline) {
  const sim_database::Server& server = database();
  return perform(Port::host, "is_working", deadline, [] {}) && server.alive && !server.frozen && server.applying;
}

mysql::Reply PortProcess::prepare(const Lock&, const Record&, Time deadline) {
  const auto done = perform(Port::host, "prepare", deadline, [&] {
    world_.adopt_copy(n_);
    if (!std::exchange(database().flushes_lazily, false) || !database().has_crashed) return;
    world_.count("crash while flushing lazily");
    database().why_incomplete = "it has crashed while flushing lazily";
  });
  return done ? Reply{} : mysql::failure(done.error().what);
}

Result<std::string> PortProcess::check_last_exit() {
  return call(Port::host, "check_last_exit", never, [&] {
    sim_database::Server& server = database();
    if (!world_.plan_.has_myisam || !server.has_crashed || server.is_unused) return Result<std::string>(std::string{});
    world_.count("crash with MyISAM tables");
    if (server.why_incomplete.empty()) server.why_incomplete = "it has crashed with MyISAM tables";
    return Result<std::string>(server.why_incomplete);
  });
}

Result<void> PortProcess::launch(const Lock&, const mysql::Launch& launch, Time deadline) {
  return call(Port::host, "launch", deadline, [&]() -> Result<void> {
    if (launch.cuts_tail && world_.plan_.is_mysql) {
      const auto primary = connect_to(launch.primary, ports_.within(3s, deadline));
      if (primary && !world_.node(*primary).server.read_only) world_.cut_tail(n_, *primary);
    }
    if (!world_.launch(n_, launch.cuts_tail && !world_.plan_.is_mysql)) return Error{Errc::io, "the server has exited"};
    database().slave_enabled = launch.acknowledges;
    database().set_flushing(launch.flushes);
    return {};
  });
}

Result<void> PortProcess::check_recovery(bool, Time deadline) {
  return perform(Port::server, "check_recovery", deadline, [] {});
}

mysql::Reply PortProcess::make_ready(const Lock& lock, Time deadline) {
  const auto closed = database().read_only ? Result<void>() : close(deadline);
  const auto done = closed ? renew_server_id(lock, deadline) : closed;
  if (done) database().is_unused = false;
  return done ? Reply{} : mysql::failure(done.error().what);
}

Result<void> PortProcess::shut_down(bool kills, Time deadline) {
  return perform(Port::host, "shut_down", deadline, [&] {
    if (kills || database().frozen) world_.kill_server(n_);
    world_.end_server(n_);
  });
}

Result<void> PortProcess::kill() {
  return perform(Port::host, "kill", never, [&] {
    if (name_ == "helper" && database().alive) world_.count("outdated primary killed");
    world_.kill_server(n_);
  });
}

Result<mysql::Sample> PortProcess::status(Time deadline) {
  return call(Port::server, "status", deadline, [&] { return Result<mysql::Sample>(facts_now("")); });
}

mysql::ServerView PortProcess::sample(Time deadline) {
  // Any harm comes first, because a sample that is taken later is the same as one that is taken less often.
  if (suffer(draw_harm("sample").kind, deadline) || !await([] { return true; }, deadline)) return {};
  const sim_database::Server& server = database();
  GtidList received = position_of(server);
  if (!server.relay.empty()) received = {gtid_of(server.relay.back())};
  std::vector<mysql::Reader> readers;
  for (const auto& [id, conn] : world_.conns_)
    if (conn.source == n_ && conn.source_open && conn.source_life == server.life)
      readers.push_back({.id = id, .host = world_.node(conn.replica).name, .from_node = true});
  if (world_.has_outsider(n_)) readers.push_back({.id = world_.outsider_.conn, .host = "outside"});
  return {.answers = true,
          .writable = !server.read_only,
          .source_on = server.source_on,
          .clients = world_.clients_of(n_),
          .longest_wait = server.waiters.empty() ? Duration{} : time() - server.waiters.front().since,
          .alone = server.alone,
          .streams = world_.streams(n_) && server.applier,
          .applier_failed = server.applier_failed,
          .applies = server.applier && !server.relay.empty(),
          .behind = server.apply_time * server.relay.size(),
          .acknowledges = server.receiver.acks,
          .flushes = server.flushes,
          .will_acknowledge = server.slave_enabled,
          .lapses = server.lapses,
          .readers = std::move(readers),
          .holds_writes = blocks_writers_,
          .logged = state_of(server, world_.plan_.is_mysql),
          .replicated = server.replicated,
          .received = std::move(received),
          .delays = server.delays,
          .receiver_is_stopped = !server.receiver.running,
          .unapplied = server.relay.size(),
          .flushes_lazily = server.flushes_lazily,
          .locked = server.is_locked};
}

Result<mysql::History> PortProcess::applied(Time deadline) {
  return call(Port::server, "applied", deadline,
              [&] { return Result<mysql::History>(applied_by(database(), world_.plan_.is_mysql)); });
}

Result<mysql::History> PortProcess::history(Time deadline) {
  return call(Port::server, "history", deadline, [&] {
    GtidList all = state_of(database());
    if (!database().relay.empty()) all.push_back(gtid_of(database().relay.back()));
    return Result<mysql::History>(all);
  });
}

Result<Record> PortProcess::stored_record(Time deadline) {
  return call(Port::server, "stored_record", deadline, [&]() -> Result<Record> {
    for (std::size_t at = std::min<std::size_t>(database().committed, database().log.size()); at-- > 0;)
      if (const auto row = world_.rows_.find(database().log[at].id); row != world_.rows_.end()) return row->second;
    return Record{};
  });
}

Result<int> PortProcess::connect_to(const std::string& node, Time deadline) const {
  const int other = world_.index_of(node);
  if (here().distance > 0s) sleep(here().distance);
  for (;; sleep(50ms)) {
    const sim_database::Server& peer = world_.node(other).server;
    const bool linked = world_.replicates(n_, other) && world_.replicates(other, n_);
    if (linked && !peer.alive) return Error{Errc::not_connected, node + " refuses the connection"};
    if (linked && !peer.frozen && !world_.admits(other, here().password))
      return Error{Errc::permission, "access denied"};
    if (linked && !peer.frozen) return other;
    if (time() >= deadline) return Error{Errc::timeout, node + " does not answer"};
  }
}

Result<mysql::PeerHistory> PortProcess::ask_peer(const std::string& node, Time deadline) {
  return call(Port::host, "ask_peer", deadline, [&]() -> Result<mysql::PeerHistory> {
    const auto other = connect_to(node, deadline);
    if (!other) return other.error();
    const sim_database::Server& peer = world_.node(*other).server;
    return mysql::PeerHistory{.position = applied_by(peer, world_.plan_.is_mysql),
                              .writable = !peer.read_only,
                              .acknowledges = peer.receiver.acks,
                              .written = state_of(peer)};
  });
}

Result<mysql::Relation> PortProcess::relation_to(const std::string& node, Time deadline) {
  return call(Port::server, "relation_to", deadline, [&]() -> Result<mysql::Relation> {
    const auto other = connect_to(node, deadline);
    if (!other) return other.error();
    const std::vector<Trx>& log = database().log;
    return index_after(world_.node(*other).server, log.empty() ? nullptr : &log.back()) ? mysql::Relation::subset
                                                                                        : mysql::Relation::ahead;
  });
}

Result<void> PortProcess::start_receiver(const Lock&, Time deadline) {
  return perform(Port::server, "start_thread", deadline, [&] {
    if (database().receiver.source >= 0) world_.start_replication(n_, database().receiver.source);
  });
}

Result<void> PortProcess::start_applier(const Lock& lock, Time deadline) {
  return start_receiver(lock, deadline);
}

bool PortProcess::catch_up(const mysql::History& position, Time deadline) {
  const auto has_all = [&] {
    return database().receiver.conn != 0 && contains(position_of(database()), position.list);
  };
  return call(Port::server, "catch_up", deadline, [&] { return await(has_all, deadline); }).has_value();
}

Result<mysql::Server::Abandoned> PortProcess::abandon_received(const Lock&, Time deadline) {
  return call(Port::server, "abandon_received", deadline, [&] {
    if (database().applier_failed && here().operator_confirmed)  // `force` says that it gives these up
      for (const Trx& trx : database().relay) world_.excuse(trx.id);
    database().applier = false;
    return Result<Abandoned>(Abandoned{applied_by(database(), world_.plan_.is_mysql)});
  });
}

Result<void> PortProcess::acknowledge(const Lock&, bool on, Time deadline) {
  return perform(Port::server, "acknowledge", deadline, [&] { world_.acknowledge_again(n_, on); });
}

Result<void> PortProcess::revoke_acknowledgement_on_reconnect(const Lock&, Time deadline) {
  return perform(Port::server, "revoke_acknowledgement", deadline, [&] { database().slave_enabled = false; });
}

Result<void> PortProcess::end_replication(const Lock&, Time deadline) {
  return perform(Port::server, "end_replication", deadline, [&] { world_.forget_replication(n_); });
}

Result<void> PortProcess::flush_relay_log(const Lock&, bool on, Time deadline) {
  return perform(Port::server, "flush_relay_log", deadline, [&] { database().set_flushing(on); });
}

Result<void> PortProcess::flush_lazily(const Lock&, bool on, Time deadline) {
  if (!on && !database().flushes_lazily) return {};
  if (on) world_.count("a replica flushes lazily");
  return perform(Port::server, "flush_lazily", deadline, [&] { database().flushes_lazily = on; });
}

Result<void> PortProcess::drop_lost_tables(const Lock&, Time deadline) {
  return perform(Port::server, "drop_lost_tables", deadline, [] {});
}

Result<void> PortProcess::renew_server_id(const Lock&, Time deadline) {
  return perform(Port::server, "renew_server_id", deadline, [&] { database().id = ++world_.last_server_id_; });
}

Result<void> PortProcess::begin_epoch(const Lock&, const Record& record, Time deadline) {
  return perform(Port::server, "begin_epoch", deadline, [&] {
    world_.rows_[world_.append(n_, false)] = record;
    database().id = ++world_.last_server_id_;
  });
}

Result<void> PortProcess::set_semi_sync(const Lock&, bool on, Time deadline) {
  return perform(Port::server, "set_semi_sync", deadline, [&] { world_.set_source(n_, on); });
}

/// The session learns that the commit has succeeded, but not whether a replica has acknowledged it.
Result<mysql::History> PortProcess::commit_barrier(const Record& record, Time deadline) {
  return call(Port::server, "commit_barrier", deadline, [&]() -> Result<mysql::History> {
    if (const auto free = await([&] { return !database().is_locked; }, deadline); !free) return free.error();
    world_.rows_[world_.append(n_, false)] = record;
    const GtidList gtid = position_of(database());
    const std::size_t count = database().log.size();
    if (const auto done = await([&] { return database().committed >= count; }, deadline); !done) return done.error();
    return gtid;
  });
}

Result<void> PortProcess::hold_writes(bool on, Time deadline) {
  return perform(Port::server, "hold_writes", deadline, [&] { blocks_writers_ = on; });
}

Result<void> PortProcess::end_streams(Time deadline) {
  return perform(Port::server, "end_streams", deadline, [&] {
    world_.count("connections of replicas ended");
    for (auto& [id, conn] : world_.conns_)
      if (conn.source == n_) conn.source_open = false;
  });
}

Result<void> PortProcess::repair_history(const Lock& lock, const mysql::RepairHistory& repair, const Record& record,
                                         Time deadline) {
  const auto set = perform(Port::server, "repair_history", deadline, [&] {
    database().id = ++world_.last_server_id_;
    database().replicated = repair.replicated;
  });
  if (!set || !repair.rewound) return set;
  const auto begun = begin_epoch(lock, record, deadline);
  return begun ? end_streams(deadline) : begun;
}

/// Ends the session of a client whose lock is in the way, after a grace period.
void PortProcess::end_lock() {
  if (!database().is_locked) return;
  world_.count("lock of a client ended");
  sleep(200ms);
  database().is_locked = false;
}

bool PortProcess::close_opened() {
  if (database().receiver.source < 0 || !std::exchange(database().is_opened, false)) return false;
  return database().read_only = true;
}

Result<bool> PortProcess::close_if_replica(Time deadline) {
  return call(Port::server, "close_if_replica", deadline, [&] { return Result<bool>(close_opened()); });
}

Result<void> PortProcess::open(const Lock&, Time deadline) {
  return perform(Port::server, "open", deadline, [&] { world_.become_writable(n_); });
}

Result<void> PortProcess::close(Time deadline) {
  return call(Port::server, "close", deadline, [&] {
    blocks_writers_ = true;
    end_lock();
    auto done = await([&] { return database().waiters.empty(); }, deadline);
    blocks_writers_ = false;
    if (done) std::tie(database().read_only, database().is_opened) = std::pair(true, false);
    return done;
  });
}

}  // namespace systole::sim_database
