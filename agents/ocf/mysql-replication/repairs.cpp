// SPDX-License-Identifier: GPL-2.0-or-later
// Each repair first reads the status again, because an operator may have changed it meanwhile.
#include "agents/ocf/mysql-replication/repairs.hpp"

#include <fmt/format.h>
#include <pwd.h>
#include <sys/stat.h>

#include "agents/mysql/failover/judge.hpp"
#include "agents/mysql/replication/replication.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql_replication {

namespace {

using mysql::IoThread;
using mysql::LocalServer;
using mysql::Phrase;
using mysql::PrimaryAddress;

constexpr Duration settling = 500ms;

Result<void> start_receiver(LocalServer& server, Deadline deadline) {
  const auto now = server.replication(deadline);
  if (!now) return now.error();
  // If the applier is stopped too, starting the receiver may delete what was received.
  if (!*now || (*now)->io != IoThread::stopped || !(*now)->sql_running) return {};
  return server.run(Phrase::start_receiver, deadline);
}

Result<void> start_applier(LocalServer& server, Deadline deadline) {
  const auto now = server.replication(deadline);
  if (!now) return now.error();
  if (!*now || (*now)->io == IoThread::stopped || (*now)->sql_running) return {};
  return server.run(Phrase::start_applier, deadline);
}

std::string owner_of(const std::string& folder) {
  struct stat about {};
  const passwd* const user = ::stat(folder.c_str(), &about) == 0 ? ::getpwuid(about.st_uid) : nullptr;
  return user != nullptr ? user->pw_name : std::string{};
}

/// Adds the datadir and its owner to the settings, for reading the relay log and setting marks.
Result<mysql::Settings> with_datadir(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto answer = server.ask("SELECT @@global.datadir", deadline);
  if (!answer) return answer.error();
  mysql::Settings placed = settings.server;
  placed.datadir = answer->value();
  while (placed.datadir.size() > 1 && placed.datadir.ends_with('/')) placed.datadir.pop_back();
  placed.user = owner_of(placed.datadir);
  return placed;
}

Result<void> back_to_gtids(LocalServer& server, Deadline deadline) {
  return server.run("CHANGE MASTER TO MASTER_USE_GTID=slave_pos", deadline);
}

/// Empties the binary log: transactions that are fetched again must not be in it twice.
Result<void> forget_in_log(LocalServer& server, const mysql::Variables& variables, Deadline deadline) {
  const auto readers =
      server.ask("SELECT ID FROM information_schema.PROCESSLIST WHERE COMMAND = 'Binlog Dump'", deadline);
  if (!readers) return readers.error();
  if (!readers->rows.empty())
    return Error{Errc::refused, "other replicas read this server's binary log, which would have to go: they first"};
  if (const auto emptied = server.run("RESET MASTER", deadline); !emptied) return emptied;
  const std::string held = server.quoted(to_string(variables.replicated));
  return server.run("SET GLOBAL gtid_binlog_state=" + held, deadline);
}

/// The relay log does not continue where the tables end (`gap`). If the primary has everything, it sends it again, with
/// the missing part; the start deletes the relay log.
Result<void> fetch_over_gap(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                            const mysql::GtidList& received, const Error& gap, Deadline deadline, Log& log) {
  if (!settings.has_account)
    return Error{gap.code, gap.what +
                               "; with the parameters replication_user and replication_passwd the primary would "
                               "be asked whether it has it all"};
  const auto variables = server.variables(deadline);
  if (!variables) return variables.error();
  const auto peer = mysql::ask_peer(settings.server, primary, deadline.within(2s));
  if (!peer) return Error{gap.code, fmt::format("{}; and {}", gap.what, peer.error().what)};
  const mysql::GtidList here = mysql::merged(variables->applied(), received);
  if (!mysql::contains(peer->position, here) || mysql::diverged(variables->applied(), peer->state))
    return Error{
        gap.code,
        fmt::format("{}; the primary {} does not have all received transactions either ({}), so nothing is deleted",
                    gap.what, primary.host, mysql::to_string(here))};
  log.warning("{}; the primary {} has all of them and sends them again", gap.what, primary.host);
  if (!mysql::contains(variables->replicated, variables->binlog_position))
    if (const auto emptied = forget_in_log(server, *variables, deadline); !emptied) return emptied;
  if (const auto back = back_to_gtids(server, deadline); !back) return back;
  return server.run(Phrase::start_both, deadline);
}

/// Starting both threads deletes MariaDB's relay log, so its contents are applied first. MySQL keeps it.
Result<void> start_both(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                        bool drain_interrupted, Deadline deadline, Log& log) {
  if (server.dialect().is_mysql()) return server.run(Phrase::start_both, deadline);
  const auto placed = with_datadir(server, settings, deadline);
  if (!placed) return placed.error();
  if (drain_interrupted)
    if (const auto stopped = server.run(Phrase::stop_applier, deadline); !stopped) return stopped.error();
  const auto now = server.replication(deadline);
  if (!now) return now.error();
  if (!*now || (*now)->io != IoThread::stopped || (*now)->sql_running) return {};
  if (!(*now)->by_gtid && !drain_interrupted)
    return server.run(Phrase::start_both, deadline);  // by file and position, the relay log is kept
  const auto received = mysql::received_here(server, *placed, deadline);
  if (!received) return received.error();
  const auto variables = server.variables(deadline);
  if (!variables) return variables.error();
  const auto forgot = mysql::forgot_in_crash(server, *variables, *placed, deadline);
  if (!forgot) return forgot.error();
  if (!forgot->empty())
    return fetch_over_gap(server, settings, primary, *received, {Errc::corrupt, *forgot}, deadline, log);
  if (const std::uint64_t rest = mysql::missing(variables->applied(), *received); rest > 0) {
    log.notice("{} received transactions are applied before replication is started", rest);
    const auto drained = mysql::drain_received(server, *placed, deadline);
    if (!drained && drained.error().code == Errc::corrupt)
      return fetch_over_gap(server, settings, primary, *received, drained.error(), deadline, log);
    if (!drained) return drained.error();
  }
  if (drain_interrupted)
    if (const auto back = back_to_gtids(server, deadline); !back) return back.error();
  return server.run(Phrase::start_both, deadline);
}

/// A change of the source deletes the relay log, so the primary must have all that was received, too.
Result<void> follow_on_mysql(LocalServer& server, const mysql::Settings& settings, const PrimaryAddress& primary,
                             Deadline deadline, Log& log) {
  const auto status = server.replication(deadline);
  if (!status) return status.error();
  const auto variables = server.variables(deadline);
  if (!variables) return variables.error();
  const auto theirs = mysql::executed_by(settings, primary, deadline.within(3s), true);
  if (!theirs) return theirs.error();
  if (theirs->empty())
    return Error{Errc::io, "without GTIDs the position at which to start is unknown, so replication is not set up"};
  const mysql::GtidSet here = *status ? variables->executed.with((*status)->received_set) : variables->executed;
  if (const mysql::GtidSet errant = here.without(*theirs); !errant.empty())
    return Error{Errc::refused,
                 fmt::format("this server has {} transactions that the primary {} never had ({}), so it cannot follow "
                             "it: save what you need, then give this node a new copy of the primary",
                             errant.count(), primary.host, to_string(errant))};
  for (const std::string& statement :
       {std::string(server.dialect()[Phrase::stop_both]),
        mysql::change_primary(server, settings, primary, server.dialect()[Phrase::by_gtid]),
        std::string(server.dialect()[Phrase::start_both])})
    if (const auto done = server.run(statement, deadline); !done) return done;
  log.info("replicating from {}:{}", primary.host, primary.port);
  return {};
}

Result<void> follow(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                    const mysql::ReceiptPlace& archive, Deadline deadline, Log& log) {
  if (server.dialect().is_mysql()) return follow_on_mysql(server, settings.server, primary, deadline, log);
  const auto placed = with_datadir(server, settings, deadline);
  if (!placed) return placed.error();
  const auto position = mysql::follow(server, *placed, primary, archive, std::nullopt, deadline, log);
  if (!position) return position.error();
  const mysql::MustFollow mark(*placed);
  if (mysql::caught_up(server, *position, deadline.within(settling))) mark.clear_when_reached(*position);
  return {};
}

/// MySQL deletes the relay log when the position is changed while both threads are stopped.
Result<void> fetch_again_on_mysql(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                                  const mysql::Replication& status, Deadline deadline) {
  const auto variables = server.variables(deadline);
  if (!variables) return variables.error();
  const auto theirs = mysql::executed_by(settings.server, primary, deadline.within(2s));
  if (!theirs) return theirs.error();
  if (!theirs->contains(variables->executed.with(status.received_set)))
    return Error{
        Errc::io,
        fmt::format("the primary {} does not have all transactions that were received here, so nothing is deleted",
                    primary.host)};
  if (const auto stopped = server.run(Phrase::stop_both, deadline); !stopped) return stopped;
  const auto changed = server.run(
      fmt::format("{} {}", server.dialect()[Phrase::change_primary], server.dialect()[Phrase::by_gtid]), deadline);
  if (!changed) return changed;
  return server.run(Phrase::start_both, deadline);
}

/// The start deletes the damaged relay log and fetches its contents again. No other replication setting changes.
Result<void> fetch_again(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                         Deadline deadline) {
  const auto status = server.replication(deadline);
  if (!status) return status.error();
  const auto applied = server.applied(deadline);
  if (!applied) return applied.error();
  if (!*status || !(*status)->by_gtid) return Error{Errc::io, "it no longer replicates by GTID"};
  if (server.dialect().is_mysql()) return fetch_again_on_mysql(server, settings, primary, **status, deadline);
  // Check this before anything is changed: if the primary is gone, this relay log may be the only copy.
  if (const auto alive = mysql::ask_peer(settings.server, primary, deadline.within(2s)); !alive) return alive.error();
  if (const auto gone = server.stop_receiver(deadline); !gone) return gone;
  const auto last = server.replication(deadline);  // includes what arrived meanwhile
  if (!last || !*last) return Error{Errc::io, "the replication status cannot be read"};
  const auto peer = mysql::ask_peer(settings.server, primary, deadline.within(2s));
  if (!peer) return peer.error();
  const mysql::History here =
      mysql::merged(*applied, mysql::merged((*status)->all_received(), (*last)->all_received()));
  if (!mysql::contains(peer->position, here))
    return Error{
        Errc::io,
        fmt::format("the primary {} does not have all transactions that were received here ({}), so nothing is deleted",
                    primary.host, mysql::to_string(here))};
  if (const auto stopped = server.run(Phrase::stop_both, deadline); !stopped) return stopped;
  return server.run(Phrase::start_both, deadline);
}

std::string account_change(LocalServer& server, const Settings& settings) {
  return fmt::format("{0} {1}USER={2}, {1}PASSWORD={3}", server.dialect()[Phrase::change_primary],
                     server.dialect()[Phrase::option_prefix], server.quoted(settings.server.replication.user),
                     server.quoted(settings.server.replication.password));
}

/// MySQL keeps the relay log as long as the applier runs.
Result<void> set_account_on_mysql(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                                  Deadline deadline) {
  if (const auto taken = mysql::executed_by(settings.server, primary, deadline.within(2s)); !taken)
    return taken.error();
  const auto now = server.replication(deadline);
  if (!now) return now.error();
  if (!*now || !(*now)->sql_running)
    return Error{Errc::io, "the applier has stopped, and its relay log would be deleted"};
  if (const auto stopped = server.stop_receiver(deadline); !stopped) return stopped;
  if (const auto changed = server.run(account_change(server, settings), deadline); !changed) return changed;
  return server.run(Phrase::start_receiver, deadline);
}

/// A change of the account deletes the relay log too, so its contents are applied first.
Result<void> set_account(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                         Deadline deadline) {
  if (server.dialect().is_mysql()) return set_account_on_mysql(server, settings, primary, deadline);
  const auto peer = mysql::ask_peer(settings.server, primary, deadline.within(2s));
  if (!peer) return peer.error();
  const auto placed = with_datadir(server, settings, deadline);
  if (!placed) return placed.error();
  if (const auto drained = mysql::drain_received(server, *placed, deadline); !drained) return drained.error();
  if (const auto stopped = server.run(Phrase::stop_both, deadline); !stopped) return stopped;
  if (const auto changed = server.run(account_change(server, settings), deadline); !changed) return changed;
  return server.run(Phrase::start_both, deadline);
}

}  // namespace

Result<void> run_repair(Repair repair, LocalServer& server, const Settings& settings, const Channel* channel,
                        const std::string& partner, const mysql::ReceiptPlace& archive, Deadline deadline, Log& log) {
  const PrimaryAddress followed =
      channel == nullptr ? PrimaryAddress{} : PrimaryAddress{.host = channel->host, .port = channel->port};
  switch (repair) {
    case Repair::none:
      return {};
    case Repair::start_receiver:
      return start_receiver(server, deadline);
    case Repair::start_applier:
      return start_applier(server, deadline);
    case Repair::start_both:
      return start_both(server, settings, followed, channel->drain_interrupted(), deadline, log);
    case Repair::account:
      return set_account(server, settings, followed, deadline);
    case Repair::fetch_again:
      return fetch_again(server, settings, followed, deadline);
    case Repair::follow:
      return follow(server, settings, {.host = partner, .port = settings.server.replication_port}, archive, deadline,
                    log);
  }
  return {};
}

}  // namespace systole::mysql_replication
