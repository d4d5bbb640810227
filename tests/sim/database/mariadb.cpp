// SPDX-License-Identifier: GPL-2.0-or-later
// A database server that behaves like MariaDB 10.11: what ends the wait for an acknowledgement and with which result,
// what a crash leaves, when the relay log is deleted, and what each end of a connection knows about the other.
// Plan::is_mysql switches to the ways of MySQL 8.4.
#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "tests/sim/database/world.hpp"

namespace systole::sim_database {

namespace {

constexpr Duration net_timeout = 4s;

bool same_gtid(const Trx& one, const Trx& other) {
  return one.server == other.server && one.seq == other.seq;
}

}  // namespace

std::optional<std::size_t> index_after(const Server& server, const Trx* last) {
  if (last == nullptr) return server.log_begin;
  for (std::size_t next = server.log.size(); next > server.log_begin; --next)
    if (same_gtid(server.log[next - 1], *last)) return next;
  return std::nullopt;
}

/// Returns whether replication traffic from `a` reaches `b`.
bool World::replicates(int a, int b) {
  return node(a).up && node(b).up && cut_[{a, b}] == 0 && cut_replication_[{a, b}] == 0;
}

/// Returns false if the server refuses the role of a replica, because it cannot remove DDL.
bool World::launch(int n, bool as_replica) {
  Server& server = node(n).server;
  if (server.is_damaged) return false;
  const std::size_t waiting = server.log.size() - server.committed;
  const std::size_t cut = std::min(server.loose, server.committed - server.log_begin);
  const auto tail = std::span(server.log).subspan(server.committed - cut);
  if (as_replica && std::ranges::count(tail, Trx::Kind::definition, &Trx::kind) > 0) {
    count("truncation: refused because of DDL");
    return false;
  }
  if (as_replica) {
    if (waiting > 0) count("truncation: of unacknowledged transactions");
    if (cut > 0) count("truncation: of acknowledged transactions");
    server.log.resize(server.committed - cut);
    if (cut > 0 && !server.relay.empty()) server.relay_damaged = true;  // it no longer continues the log
    if (!contains(position_of(server), server.replicated)) server.replicated = position_of(server);
  }
  say(fmt::format("{}: server starts as {}, {} waiting{}", node(n).name, as_replica ? "replica" : "primary", waiting,
                  as_replica ? fmt::format(", cut off with {} more", server.loose) : ""));
  server.committed = server.log.size();
  server.loose = server.read_to = 0;
  server.waiters.clear();
  server.alive = true;
  server.frozen = false;
  server.life += 1;
  server.version = node(n).installed;
  server.read_only = true;
  server.source_on = server.slave_enabled = false;
  server.alone = server.lapses = 0;
  server.has_lost_rows =
      server.has_lost_rows || (plan_.has_myisam && server.has_crashed && !server.is_unused && !server.log.empty());
  server.has_crashed = server.is_locked = server.is_opened = server.is_unguarded = false;
  server.id = static_cast<std::uint32_t>(n) + 1;  // as configured
  server.parameters = parameters_;
  server.receiver = {};
  server.applier = server.applier_failed = server.applying = false;
  return true;
}

/// MySQL's recovery rolls back the waiting transactions that the agent has cut from the log.
void World::cut_tail(int n, int primary) {
  Server& server = node(n).server;
  for (; server.log.size() > server.committed && !has_trx(primary, server.log.back().id, false); server.log.pop_back())
    count("truncation: of unacknowledged transactions");
}

void World::become_writable(int n) {
  Server& server = node(n).server;
  const Record& record = node(n).own;
  server.read_only = server.is_opened = server.is_locked = false;
  if (server.flushes_lazily) fail("a primary does not flush", false);
  server.has_lost_rows = false;  // its tables are now the true ones
  server.epoch = record.epoch;
  report_.promotions += 1;
  say(fmt::format("{}: writable, {}", node(n).name, to_string(record)));
  check_history(n, "promoted");
}

void World::kill_server(int n) {
  Server& server = node(n).server;
  if (!server.alive) return;
  say(fmt::format("{}: server killed, {} waiting, {} in its relay log", node(n).name, server.waiters.size(),
                  server.relay.size()));
  const bool busy = now_ - server.last_commit < 100ms;
  server.loose = busy ? dice_.below(3) : 0;
  server.alive = server.frozen = false;
  server.has_crashed = true;
  server.life += 1;
  cluster_.end_watches(n);
  server.waiters.clear();
  close_by_replica(n);
  for (auto& [id, conn] : conns_)
    if (conn.source == n) conn.source_open = false;
}

/// Ends the server with SIGTERM. Waiting commits are completed, but MariaDB's clients get an error.
void World::end_server(int n) {
  Server& server = node(n).server;
  if (!server.alive) return;
  if (!server.waiters.empty()) count("commits that waited at SIGTERM");
  if (plan_.is_mysql) commit_up_to(n, server.log.size());
  server.committed = server.log.size();
  kill_server(n);
  server.loose = 0;
  server.has_crashed = false;
}

void World::thaw_server(int n) {
  Server& server = node(n).server;
  if (!server.alive || !server.frozen) return;
  say(fmt::format("{}: server thawed", node(n).name));
  server.frozen = false;
  node(n).checks = 0;
  apply_some(n);
}

Trx::Kind World::draw_kind() {
  if (is_aiming_) return Trx::Kind::rows;
  const std::uint64_t drawn = dice_.below(200);
  return drawn < 2 && storming_ ? Trx::Kind::bulk : drawn < 8 ? Trx::Kind::definition : Trx::Kind::rows;
}

std::uint64_t World::append(int n, bool client) {
  Server& server = node(n).server;
  const std::uint64_t seq = server.log.size() == server.log_begin ? 1 : server.log.back().seq + 1;
  const Trx trx{.server = server.id, .seq = seq, .id = ++last_trx_, .kind = client ? draw_kind() : Trx::Kind::rows};
  if (!gtids_.emplace(std::pair(trx.server, trx.seq), trx.id).second && trx.server != server.rewound_id)
    fail(fmt::format("{}: GTID {}-{} is used a second time", node(n).name, trx.server, trx.seq), false);
  server.log.push_back(trx);
  server.waiters.push_back({now_, client});
  for (auto& [id, conn] : conns_)
    if (conn.source == n && conn.source_open && conn.replica_open) pump(id);
  if (!server.source_on) commit_up_to(n, server.log.size());
  return trx.id;
}

void World::commit_up_to(int n, std::size_t count) {
  Server& server = node(n).server;
  while (server.committed < std::min(count, server.log.size())) {
    const bool client = !server.waiters.empty() && server.waiters.front().client;
    if (!server.waiters.empty()) server.waiters.pop_front();
    server.committed += 1;
    server.last_commit = now_;
    // Nothing can make commits wait again before a helper has seen that they do not, and has acted.
    if (server.is_unguarded && node(n).checks < 3) excuse(server.log[server.committed - 1].id);
    if (client) acknowledged(n, server.log[server.committed - 1]);
  }
}

/// If the source is turned off, all waiting commits succeed.
void World::set_source(int n, bool on) {
  Server& server = node(n).server;
  if (!server.alive || server.frozen) return;
  if (server.source_on != on)
    say(fmt::format("{}: source {} ({} wait)", node(n).name, on ? "on" : "off", server.waiters.size()));
  if (server.source_on && !on) server.lapses += 1;
  server.source_on = on;
  server.is_unguarded = server.is_unguarded && !on;
  if (!on) commit_up_to(n, server.log.size());
}

/// An administrator kills the query of the session that waits first. On MariaDB its commit succeeds without an
/// acknowledgement.
void World::kill_query(int n) {
  Server& server = node(n).server;
  if (plan_.is_mysql || !server.alive || server.frozen || server.waiters.empty()) return;
  count("acknowledged alone by KILL QUERY");
  excuse(server.log[server.committed].id);
  server.alone += 1;
  commit_up_to(n, server.committed + 1);
}

/// START SLAVE for both threads.
void World::start_replication(int n, int source) {
  Server& server = node(n).server;
  if (source != server.receiver.source) close_by_replica(n);
  server.receiver.running = true;
  server.receiver.diverged = false;
  server.receiver.source = source;
  server.receiver.next_try = now_;
  server.receiver.heard = now_;
  server.applier = !server.applier_failed;
  apply_some(n);
}

void World::stop_receiver(int n) {
  close_by_replica(n);
  node(n).server.receiver.running = node(n).server.receiver.acks = false;
}

void World::forget_replication(int n) {
  stop_receiver(n);
  Server& server = node(n).server;
  server.receiver = {};
  server.relay.clear();
  server.applier = server.applier_failed = server.relay_damaged = server.delays = server.applies_files = false;
}

/// The replica's setting applies only to the connection that is made here, if any.
void World::acknowledge_again(int n, bool on) {
  Server& server = node(n).server;
  server.slave_enabled = on;
  if (server.receiver.running && server.receiver.source >= 0 && !server.receiver.diverged && (!on || server.applier)) {
    stop_receiver(n);
    if (server.applier) {
      count("receiver restarted");
      start_replication(n, server.receiver.source);
      connect(n);
    }
  }
  server.slave_enabled = false;
}

void World::close_by_replica(int n) {
  Receiver& receiver = node(n).server.receiver;
  for (auto& [id, conn] : conns_)
    if (conn.replica == n) conn.replica_open = false;
  receiver.conn = 0;
}

void World::connect(int n) {
  Server& server = node(n).server;
  Receiver& receiver = server.receiver;
  const int source = receiver.source;
  const Server& other = node(source).server;
  receiver.next_try = now_ + ms(50, 1000);
  if (!replicates(n, source) || !replicates(source, n) || !other.alive || other.frozen) return;
  receiver.is_denied = !admits(source, receiver.password);
  if (receiver.is_denied) return;
  const Trx* const last = !server.relay.empty() ? &server.relay.back()
                          : server.log.empty()  ? nullptr
                                                : &server.log.back();
  const auto found = index_after(other, last);
  if (!found) {
    receiver.diverged = true;
    receiver.running = receiver.acks = false;
    return say(fmt::format("{}: {} does not have its position: diverged", node(n).name, node(source).name));
  }
  const std::size_t next = *found;
  if (last == nullptr || last->id != other.log[next - 1].id)
    for (const Trx& trx : std::span(other.log).first(next))
      if (!has_trx(n, trx.id, true)) skipped_.insert(trx.id);
  for (auto& [id, conn] : conns_)
    if (conn.replica == n && conn.source == source) conn.source_open = false;
  receiver.acks = server.slave_enabled;
  if (receiver.acks && server.flushes_lazily) fail("a replica acknowledges although it flushes lazily", false);
  receiver.heard = now_;
  receiver.conn = ++last_conn_;
  conns_[last_conn_] = Conn{.replica = n,
                            .source = source,
                            .replica_life = server.life,
                            .source_life = other.life,
                            .replica_power = node(n).power,
                            .acks = receiver.acks,
                            .next = next};
  say(fmt::format("{}: receives from {}{}", node(n).name, node(source).name, receiver.acks ? ", acknowledges" : ""));
  pump(last_conn_);
}

void World::pump(std::uint64_t id) {
  const auto found = conns_.find(id);
  if (found == conns_.end() || found->second.pumping) return;
  Conn& conn = found->second;
  conn.pumping = true;
  const auto& log = node(conn.source).server.log;
  const bool bulk = conn.next < log.size() && log[conn.next].kind == Trx::Kind::bulk;
  after(bulk ? ms(20, 1500) : us(200, 2000), [this, id] { deliver(id); });
}

void World::deliver(std::uint64_t id) {
  const auto found = conns_.find(id);
  if (found == conns_.end()) return;
  Conn& conn = found->second;
  conn.pumping = false;
  const Server& source = node(conn.source).server;
  Server& replica = node(conn.replica).server;
  const bool flows = conn.source_open && conn.replica_open && source.life == conn.source_life && !source.frozen &&
                     !replica.frozen && replicates(conn.source, conn.replica);
  if (!flows || conn.is_stuck || conn.next >= source.log.size()) return;
  for (int i = 0; i < 4 && conn.next < source.log.size(); ++i) {
    if (i > 0 && source.log[conn.next].kind == Trx::Kind::bulk) break;
    replica.relay.push_back(source.log[conn.next++]);
    replica.unflushed = replica.should_flush ? 0 : replica.unflushed + 1;
  }
  replica.receiver.heard = now_;
  if (conn.acks) after(us(100, 1500), [this, id, upto = conn.next] { on_ack(id, upto); });
  apply_some(conn.replica);
  if (conn.next < source.log.size()) pump(id);
}

void World::on_ack(std::uint64_t id, std::size_t upto) {
  const auto found = conns_.find(id);
  if (found == conns_.end()) return;
  Conn& conn = found->second;
  const Server& source = node(conn.source).server;
  if (!conn.source_open || source.life != conn.source_life || node(conn.replica).power != conn.replica_power) return;
  if (source.frozen || !replicates(conn.replica, conn.source)) {
    conn.pending = std::max(conn.pending, upto);
    return;
  }
  if (source.source_on) commit_up_to(conn.source, upto);
}

void World::apply_some(int n) {
  Server& server = node(n).server;
  if (!server.alive || server.frozen || !server.applier || server.applying || server.relay.empty()) return;
  if (server.is_locked || server.delays || server.source_on) return;  // no reader would acknowledge what it applies
  server.applying = true;
  const bool bulk = server.relay.front().kind == Trx::Kind::bulk;
  after(server.apply_time + (bulk ? ms(20, 2500) : Duration::zero()), [this, n, life = server.life] {
    Server& later = node(n).server;
    if (!later.alive || later.life != life) return;
    later.applying = false;
    if (later.frozen || !later.applier || later.relay.empty()) return;
    later.log.push_back(later.relay.front());
    later.relay.pop_front();
    later.committed = later.log.size();
    later.replicated = position_of(later);
    later.last_commit = now_;
    apply_some(n);
  });
}

/// Closes a connection at each end that notices a failure: a reset if the link works, otherwise silence for
/// net_timeout.
void World::tick_conn(std::uint64_t id, Conn& conn) {
  const Server& source = node(conn.source).server;
  Server& replica = node(conn.replica).server;
  const bool source_here = source.alive && source.life == conn.source_life && conn.source_open;
  const bool replica_here = replica.alive && replica.life == conn.replica_life && conn.replica_open;
  const bool both_ways = replicates(conn.source, conn.replica) && replicates(conn.replica, conn.source);
  if (replica_here && !replica.frozen) {
    if (source_here && !source.frozen && replicates(conn.source, conn.replica)) replica.receiver.heard = now_;
    const bool reset = !source_here && both_ways && node(conn.source).up;
    if (reset || now_ - replica.receiver.heard > net_timeout) close_by_replica(conn.replica);
  }
  if (!source_here) return;
  if (conn.pending > 0 && !source.frozen && replicates(conn.replica, conn.source)) {
    count("acknowledgement that came after a cut");
    on_ack(id, std::exchange(conn.pending, 0));
  }
  if (!replica_here && both_ways && node(conn.replica).up && !source.frozen) {
    if (!conn.close_at) conn.close_at = now_ + (dice_.chance(1, 2) ? 1ms : ms(1, 2000));
    if (now_ >= *conn.close_at) conn.source_open = false;
  }
}

bool World::has_outsider(int n) const {
  return outsider_.source == n && outsider_.source_life == node(n).server.life;
}

/// No link to the outsider ever fails. Nothing can keep it from acknowledging the commits that begin before a helper
/// has seen it and has acted.
void World::outsider_tick() {
  const int n = outsider_.source;
  if (n < 0 || !has_outsider(n) || !outsider_.acks) return;
  const Node& here = node(n);
  if (here.server.frozen || !here.server.source_on) return;
  for (const Trx& trx : std::span(here.server.log).subspan(here.server.committed))
    if (here.checks < 3) excuse(trx.id);
  commit_up_to(n, here.server.log.size());
}

void World::replication_tick() {
  outsider_tick();
  for (auto& [id, conn] : conns_) {
    tick_conn(id, conn);
    if (conn.source_open && conn.replica_open) pump(id);
  }
  std::erase_if(conns_, [&](const auto& each) {
    const Conn& conn = each.second;
    const bool source_here = conn.source_open && node(conn.source).server.life == conn.source_life;
    return !source_here && !conn.replica_open && !conn.pumping;
  });
  for (int n = 0; n < databases_; ++n) {
    Server& server = node(n).server;
    if (!server.alive || server.frozen) continue;
    apply_some(n);
    if (server.receiver.running && server.receiver.conn == 0 && now_ >= server.receiver.next_try) connect(n);
  }
}

unsigned World::clients_of(int n) const {
  const Server& server = node(n).server;
  const unsigned outside = has_outsider(n) && outsider_.acks ? 1 : 0;
  return outside + static_cast<unsigned>(std::ranges::count_if(conns_, [&](const auto& each) {
           const Conn& conn = each.second;
           return conn.source == n && conn.source_open && conn.source_life == server.life && conn.acks;
         }));
}

bool World::has_trx(int n, std::uint64_t id, bool received) const {
  const Server& server = node(n).server;
  const auto is = [id](const Trx& trx) { return trx.id == id; };
  if (std::any_of(server.log.rbegin(), server.log.rend(), is)) return true;
  return received && std::any_of(server.relay.rbegin(), server.relay.rend(), is);
}

/// A change is in force before its commit has returned.
Account World::account_on(int n) const {
  const std::vector<Trx>& log = node(n).server.log;
  for (auto trx = log.rbegin(); !accounts_.empty() && trx != log.rend() && trx->id >= accounts_.begin()->first; ++trx)
    if (const auto found = accounts_.find(trx->id); found != accounts_.end()) return found->second;
  return {};
}

bool World::admits(int n, const mysql::PasswordRound& password) const {
  return std::ranges::count(account_on(n).passwords, password) > 0;
}

bool World::streams(int n) const {
  const Receiver& receiver = node(n).server.receiver;
  return receiver.running && receiver.conn != 0 && now_ - receiver.heard < 2s;
}

}  // namespace systole::sim_database
