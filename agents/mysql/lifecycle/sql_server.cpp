// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/lifecycle/sql_server.hpp"

#include <fmt/format.h>

#include <utility>

#include "agents/mysql/copy/reseed.hpp"
#include "agents/mysql/jobs/compare_process.hpp"
#include "agents/mysql/jobs/proxy.hpp"
#include "agents/mysql/policy/copy_limits.hpp"
#include "agents/mysql/server/events.hpp"
#include "agents/mysql/server/lazy_flushing.hpp"
#include "agents/mysql/server/lost_tables.hpp"
#include "agents/mysql/server/rejoin.hpp"

namespace systole::mysql {
namespace {

constexpr Duration events_timeout = 2s, lazy_attempt_every = 5min;

Result<void> check_copy_is_possible(const Settings& settings, const Environment& env, Deadline deadline) {
  if (std::string why = why_copy_waits({.set_aside = CopyPlaces(settings).count_set_aside()}); !why.empty())
    return Error{Errc::exists, std::move(why)};
  const auto options = options_for_copy(settings, env, deadline);
  return options ? check_room_for_copy(settings) : options.error();
}

Duration time_until(Time deadline) {
  return Deadline(deadline).left();
}

}  // namespace

Result<void> SqlServer::take_precedence(std::string work, Duration grace, Time deadline) {
  const auto server = connection(deadline);
  if (!server) return server.error();
  precedence_.reset();
  precedence_.emplace(**server, settings_, guard_.emplace(settings_, call_.log(), std::move(work)), grace);
  return {};
}

Result<Sample> SqlServer::status(Time deadline) {
  return with_connection(deadline, [](LocalServer& server, Deadline end) {
    Sample sample = server.sample(end, {.reads_replication = [](const Sample&) { return true; }});
    return sample.failure ? Result<Sample>(*sample.failure) : std::move(sample);
  });
}

ServerView SqlServer::sample(Time deadline) {
  return sampler_.at(true, time_until(deadline));
}

Result<History> SqlServer::applied(Time deadline) {
  return with_connection(deadline, [](LocalServer& server, Deadline end) { return server.applied(end); });
}

Result<History> SqlServer::history(Time deadline) {
  return with_connection(deadline,
                         [&](LocalServer& server, Deadline end) { return flavor_.history(server, settings_, end); });
}

Result<Record> SqlServer::stored_record(Time deadline) {
  constexpr std::string_view advice =
      "so this database may be newer than the cluster knows. If it is not, start the server by hand, and delete the "
      "row with sql_log_bin=0";
  return with_connection(deadline,
                         [&](LocalServer& server, Deadline end) { return server.stored_record(advice, end); });
}

void SqlServer::locate(const std::vector<std::string>& nodes) {
  for (const std::string& node : nodes) {
    const auto host = cluster_.address_of(node);
    const bool is_known = host && settings_.peers.knows(*host) && !std::exchange(was_refused_, false);
    const auto known = is_known || !host ? Result<void>() : cluster_.learn_tls(*host);
    hosts_.insert_or_assign(node, known ? host : known.error());
  }
}

Result<PeerHistory> SqlServer::ask_peer(const std::string& node, Time deadline) {
  if (!hosts_.contains(node)) locate({node});
  const Result<std::string>& host = hosts_.at(node);
  auto peer = host ? mysql::ask_peer(settings_, {*host, settings_.peer_port()}, Deadline(deadline)) : host.error();
  was_refused_ = was_refused_ || !peer;
  return peer;
}

Result<Relation> SqlServer::relation_to(const std::string& node, Time deadline) {
  locate({node});
  const Result<std::string>& host = hosts_.at(node);
  if (!host) return host.error();
  return with_connection(deadline, [&](LocalServer& server, Deadline end) {
    return flavor_.relation_to(server, settings_, {*host, settings_.peer_port()}, end);
  });
}

Result<History> SqlServer::follow(const Lock&, const std::string& node, const MayAcknowledge& acknowledges,
                                  Time deadline) {
  const auto primary = cluster_.server_of(node);
  if (!primary) return primary.error();
  cluster_.note_primary(node, primary->host);
  cluster_.remember([](LastKnown& known) { known.login.clear(); });
  const auto position = with_connection(deadline, [&](LocalServer& server, Deadline end) {
    SessionGuard guard(settings_, call_.log(), "the change of the primary");
    const BlockerKiller precedence(server, settings_, guard, rejoin_grace);
    const Route route = [&](const PrimaryAddress& to) { return route_to(to, server, call_, settings_, end); };
    return with_log_cursor(server, settings_, end, [&] {
      return mysql::follow(server, settings_, {*primary, route, cluster_.archives()}, acknowledges, end, call_.log());
    });
  });
  if (position) cluster_.remember([&](LastKnown& known) { known.login = settings_.replication_login(); });
  return position;
}

Result<void> SqlServer::start_receiver(const Lock&, Time deadline) {
  return with_connection(deadline,
                         [](LocalServer& server, Deadline end) { return server.run(Phrase::start_receiver, end); });
}

Result<void> SqlServer::start_applier(const Lock&, Time deadline) {
  return with_connection(deadline,
                         [](LocalServer& server, Deadline end) { return server.run(Phrase::start_applier, end); });
}

bool SqlServer::catch_up(const History& position, Time deadline) {
  const auto server = connection(deadline);
  return server && caught_up(**server, position, Deadline(deadline));
}

Result<History> SqlServer::drain(const Lock&, Time deadline) {
  return with_connection(deadline, [&](LocalServer& server, Deadline end) {
    SessionGuard guard(settings_, call_.log(), "the received transactions");
    std::optional<BlockerKiller> precedence;
    if (!precedence_) precedence.emplace(server, settings_, guard, rejoin_grace);
    if (program_.drain != nullptr) return program_.drain(server, settings_, end);
    const auto own = cluster_.own_copy();
    return own ? flavor_.drain(server, settings_, own->exists() || identity_mark(settings_).may_be_set(), end)
               : own.error();
  });
}

Result<Server::Abandoned> SqlServer::abandon_received(const Lock&, Time deadline) {
  return with_connection(deadline, [&](LocalServer& server, Deadline end) -> Result<Abandoned> {
    if (const auto stopped = flavor_.abort_replication(server, settings_, end, call_.log()); !stopped)
      return stopped.error();
    const auto own = server.variables(end);
    if (!own) return own.error();
    const auto kept = keep_received(server, settings_, {.state = {own->history(), own->executed}}, cluster_.self(),
                                    cluster_.archives(), end.within(end.left() / 2), Fate::abandoned);
    return Abandoned{own->position(), kept ? Result<void>() : kept.error()};
  });
}

Result<void> SqlServer::acknowledge(const Lock&, bool on, Time deadline) {
  return sampler_.acknowledge(on, time_until(deadline));
}

Result<void> SqlServer::revoke_acknowledgement_on_reconnect(const Lock&, Time deadline) {
  return with_connection(deadline,
                         [](LocalServer& server, Deadline end) { return server.set_may_acknowledge(false, end); });
}

Result<void> SqlServer::flush_relay_log(const Lock&, bool on, Time deadline) {
  return with_connection(deadline, [&](LocalServer& server, Deadline end) -> Result<void> {
    const auto status = server.replication(end);
    if (!status) return status.error();
    if (!*status || (*status)->proxy_port == 0)
      return server.run(fmt::format("SET GLOBAL sync_relay_log={}", on ? "1" : "DEFAULT"), end);
    return ProxyRoutes(settings_.state_folder).change((*status)->proxy_port, [&](auto& route) { route.flushes = on; });
  });
}

Result<void> SqlServer::flush_lazily(const Lock&, bool on, Time deadline) {
  if (!on) return end_lazy_flushing(deadline);
  if (boot_time() < next_lazy_attempt_) return {};
  const auto begun = with_connection(deadline, [&](LocalServer& server, Deadline end) {
    const auto possible = check_copy_is_possible(settings_, call_.environment(), end);
    return possible ? LazyFlushing(settings_).begin(server, end) : possible;
  });
  if (begun) {
    call_.log().notice("this replica is far behind, and flushes lazily until it has caught up");
  } else {
    call_.log().notice("this replica is far behind, but keeps flushing each commit: {}", begun.error().what);
    next_lazy_attempt_ = boot_time() + lazy_attempt_every;
  }
  return {};
}

Result<void> SqlServer::end_lazy_flushing(Time deadline) {
  const LazyFlushing flushing(settings_);
  if (const auto is_on = flushing.is_on(); is_on && !*is_on) return {};
  const auto ended =
      with_connection(deadline, [&](LocalServer& server, Deadline end) { return flushing.end(server, end); });
  if (ended) call_.log().notice("this server flushes each commit again");
  return ended;
}

Result<void> SqlServer::end_replication(const Lock&, Time deadline) {
  return with_connection(deadline, [&](LocalServer& server, Deadline end) {
    Rejoin rejoin(settings_, {cluster_.archives(), [](const std::string&) {}}, call_.log());
    if (const auto completed = rejoin.complete_alone(end); !completed) return completed;
    const auto stopped = flavor_.stop_replication(server, settings_, end, call_.log());
    const auto forgotten = stopped ? server.run(Phrase::forget_replication, end) : stopped;
    if (const auto ended = forgotten ? end_proxy(call_) : Result<void>(); !ended)
      call_.log().warning("{}", ended.error().what);
    return forgotten;
  });
}

Result<void> SqlServer::renew_server_id(const Lock&, Time deadline) {
  return with_connection(deadline, [](LocalServer& server, Deadline end) -> Result<void> {
    if (const auto id = server.take_fresh_server_id(end); !id) return id.error();
    const auto variables = server.variables(end);
    if (!variables) return variables.error();
    // After RESET MASTER on a replica, its next transaction would get the number 1, unless gtid_slave_pos is set.
    if (contains(variables->binlog_position, variables->replicated)) return {};
    return server.run("SET GLOBAL gtid_slave_pos=" + server.quoted(to_string(variables->applied())), end);
  });
}

Result<void> SqlServer::begin_epoch(const Lock&, const Record& record, Time deadline) {
  return with_connection(deadline,
                         [&](LocalServer& server, Deadline end) { return begin_history(server, record, end); });
}

Result<void> SqlServer::set_semi_sync(const Lock&, bool on, Time deadline) {
  return with_connection(deadline, [&](LocalServer& server, Deadline end) { return server.set_semi_sync(on, end); });
}

Result<History> SqlServer::commit_barrier(const Record& record, Time deadline) {
  return sampler_.commit_barrier(record, barrier_guard_, Deadline(deadline));
}

Result<void> SqlServer::hold_writes(bool on, Time deadline) {
  return sampler_.hold_writes(on, time_until(deadline));
}

Result<void> SqlServer::end_streams(Time deadline) {
  return sampler_.end_streams(time_until(deadline));
}

Result<void> SqlServer::repair_history(const Lock&, const RepairHistory& repair, const Record& record, Time deadline) {
  return sampler_.repair_history(repair, record, time_until(deadline));
}

Result<void> SqlServer::drop_lost_tables(const Lock&, Time deadline) {
  return with_connection(deadline, [&](LocalServer& server, Deadline end) {
    if (const auto logged = log_empty_memory_tables(server, settings_, end); !logged)
      call_.log().warning("other servers may keep rows of MEMORY tables that are empty here: {}", logged.error().what);
    return mysql::drop_lost_tables(server, settings_, end);
  });
}

Result<void> SqlServer::open(const Lock&, Time deadline) {
  return with_connection(deadline, [&](LocalServer& server, Deadline end) {
    SessionGuard guard(settings_, call_.log(), "the promotion");
    if (const auto cleared = guard.clear_the_way_for_writers(server, end); !cleared)
      call_.log().warning("locks of clients may keep others from writing: {}", cleared.error().what);
    const auto opened = server.run(Phrase::set_writable, end);
    if (!opened) return opened;
    note_role(true);
    // Readers keep their sessions, and those their id. Their commits now wait for a replica like any other.
    if (const auto forgotten = ReadOnlyIds(settings_).remove(); !forgotten)
      call_.log().warning("after a crash, writes may be reported as lost in error: {}", forgotten.error().what);
    return opened;
  });
}

Result<void> SqlServer::close(Time deadline) {
  // Clients whose commits wait are spared to the end, because any answer to them could be wrong.
  return with_connection(
      deadline, [&](LocalServer& server, Deadline end) { return server.make_read_only(settings_, end, true); });
}

Result<bool> SqlServer::close_if_replica(Time deadline) {
  if (const auto process = find_server(settings_, program_); process && cluster_.was_promoted(*process)) return false;
  return with_connection(
      deadline, [&](LocalServer& server, Deadline end) { return close_opened_replica(server, settings_, end); });
}

void SqlServer::dismiss_clients(bool was_writable, Time deadline) {
  note_role(false);
  const auto server = connection(deadline);
  if (!server) return;
  const auto soon = [&] { return Deadline(deadline).within(settings_.sql_timeout); };
  [[maybe_unused]] const auto ended = (*server)->disconnect_clients(soon(), false);
  if (was_writable) keep_event_states(**server, settings_, soon(), call_.log());
}

Result<void> SqlServer::remove_outside_sources(bool was_primary, const Result<std::string>& successor, Time deadline) {
  return with_connection(deadline, [&](LocalServer& server, Deadline end) -> Result<void> {
    const auto status = was_primary ? server.replication(end) : std::optional<Replication>();
    if (!status) return status.error();
    bool leads_outside = *status && (*status)->host != proxy_host && (*status)->proxy_port == 0;
    if (leads_outside && !successor) return successor.error();
    if (leads_outside && !successor->empty()) {
      const auto host = cluster_.address_of(*successor);
      if (!host) return host.error();
      leads_outside = (*status)->host != *host || (*status)->port != settings_.peer_port();
    }
    return remove_foreign_channels(server, leads_outside, end, call_.log());
  });
}

/// Unless the configuration turns the scheduler on, the monitor does so, because asking the cluster takes time.
void SqlServer::take_over_events(Time deadline) {
  // The cluster still has the address of another node. The monitor publishes ours.
  cluster_.remember([](LastKnown& last_known) {
    last_known.primary = last_known.primary_host = last_known.events = last_known.published = "";
  });
  const auto server = connection(deadline);
  if (!server) return call_.log().warning("scheduled events: {}", server.error().what);
  keep_event_states(**server, settings_, Deadline(deadline).within(events_timeout), call_.log());
  if (!program_.wants_events) return;
  if (const auto wanted = cluster_.kept_events(true); !wanted || !*wanted) return;
  start_events(**server, Deadline(deadline), call_.log());
  cluster_.remember([](LastKnown& last_known) { last_known.events = "on"; });
}

/// Turns the scheduler off, and saves a setting by hand that no monitor has seen yet.
void SqlServer::hand_over_events(Time deadline) {
  const auto done = with_connection(deadline, [&](LocalServer& server, Deadline end) -> Result<void> {
    const auto variables = server.variables(end);
    if (!variables) return variables.error();
    const bool runs = variables->events;
    if (cluster_.last_known().events == (runs ? "off" : "on"))
      if (const auto kept = cluster_.keep_events(runs); !kept)
        call_.log().warning("cannot save whether scheduled events should run: {}", kept.error().what);
    cluster_.remember([](LastKnown& last_known) { last_known.events.clear(); });
    return runs ? stop_events(server, end) : Result<void>();
  });
  if (!done) call_.log().warning("the event scheduler may stay on: {}", done.error().what);
}

void SqlServer::note_role(bool promoted) {
  if (const auto process = find_server(settings_, program_)) cluster_.note_role(*process, promoted);
}

}  // namespace systole::mysql
