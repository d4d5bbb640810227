// SPDX-License-Identifier: GPL-2.0-or-later
// The start action starts the server read-only and without replication threads. Then the server follows a primary, or
// applies what it had received before.
#include <fmt/format.h>

#include <filesystem>

#include "agents/mysql/binlog/relay_log.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/replication/lost_tables.hpp"
#include "agents/mysql/replication/server.hpp"
#include "agents/mysql/replication/sessions.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/private_server.hpp"
#include "agents/mysql/server/same_data.hpp"
#include "agents/ocf/mysql/durability.hpp"
#include "agents/ocf/mysql/helper.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "agents/ocf/mysql/rejoin_process.hpp"
#include "agents/ocf/mysql/server_tls.hpp"
#include "agents/ocf/mysql/upgrade.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

using agents::Call;

std::string relay_log_of(const Settings& settings) {
  const auto info = Owner(settings).read_file(settings.datadir + "/relay-log.info");
  return relay_log_name(info ? *info : std::string{});
}

StartFailure why_it_ended(const Settings& settings, std::uintmax_t from) {
  const auto text = Owner(settings).read_file(settings.log, 64 << 20);
  if (!text || text->size() <= from) return classify_start_failure("its log is empty");
  StartFailure failure = classify_start_failure(reason_in_log(std::string_view(*text).substr(from)));
  failure.exit_reason += fmt::format(" (log: {})", settings.log);
  return failure;
}

constexpr int starts_max = 3;

/// Starts the server and waits until it answers. If it is killed, for example by the kernel when memory is short, it is
/// started again, because a failed start would keep the node from serving for a while. If it cannot read its
/// certificate, for example because of SELinux, it is started without it: MariaDB would not start at all. Errors: io:
/// it ended by itself; timeout: it runs, but does not answer.
Result<Server> launch(const Settings& settings, ServerOptions& options, Call& call, Deadline deadline) {
  std::error_code none;
  const std::uintmax_t log_before =
      std::filesystem::exists(settings.log, none) ? std::filesystem::file_size(settings.log, none) : 0;
  const auto log = open_error_log(settings);
  if (!log) return log.error();
  const auto user = Owner(settings).user();
  if (!user) return user.error();
  auto process = ServerProcess::spawn(command_line(options), *log, *user);
  if (!process) return process.error();
  for (int starts = 1;;) {
    auto server = Server::connect(settings, deadline.within(2s));
    if (server) return server;
    if (server.error().code == Errc::permission) return server;  // it is up, and waiting does not help
    const bool ended = process->ended_by(deadline.within(10ms));
    if (ended && process->was_killed() && ++starts <= starts_max) {
      process = ServerProcess::spawn(command_line(options), *log, *user);
      if (!process) return process.error();
      continue;
    }
    if (ended) {
      const StartFailure failure = why_it_ended(settings, log_before);
      if (!failure.concerns_tls || options.certificate.empty()) return Error{Errc::io, failure.exit_reason};
      call.log().warning("{}; starting it without its certificate", failure.exit_reason);
      options.certificate.clear();
      return launch(settings, options, call, deadline);
    }
    if (deadline.over())
      return Error{Errc::timeout, fmt::format("the server did not answer in time: {}", server.error().what)};
  }
}

/// Returns "" if there is no certificate. The server runs all the same, and others can follow it if the account does
/// not require TLS.
std::string certificate_for(Call& call, const Settings& settings, const std::vector<std::string>& configured,
                            Cluster& cluster) {
  const auto file = provide_certificate(settings, configured, cluster);
  if (file) return *file;
  call.log().warning("cannot create a certificate for the server: {}", file.error().what);
  return {};
}

std::optional<bool> instrumented_by(const std::vector<std::string>& configured) {
  if (is_switched_on(configured, "performance-schema")) return true;
  return is_switched_off(configured, "performance-schema") ? std::optional(false) : std::nullopt;
}

/// Starts the server in its future role. If it cannot remove its unacknowledged transactions (DDL, MyISAM), it refuses
/// the replica's role; then it starts with all of them, and the comparison of histories finds them.
Result<Server> launch_in_role(const Settings& settings, const std::vector<std::string>& configured, Call& call,
                              Cluster& cluster, const StartPlan& plan, const Dialect& dialect, Deadline deadline) {
  ServerOptions options{.binary = settings.binary,
                        .config = settings.config,
                        .datadir = settings.datadir,
                        .user = settings.user,
                        .log = settings.log,
                        .pid = settings.pid,
                        .socket = settings.socket,
                        .additional = settings.additional,
                        .hidden_folders = CopyPlaces(settings).hidden_folders(),
                        .role = plan.cut_tail ? Role::replica : Role::primary,
                        .log_bin_configured = !settings.promotable || sets_option(configured, "log-bin"),
                        .replicates = settings.promotable,
                        .relay_log = sets_option(configured, "relay-log") ? std::string{} : relay_log_of(settings),
                        .semi_sync_timeout_ms = settings.commit_wait_ms(),
                        .acknowledges = plan.in_sync,
                        .extra_port = settings.extra_port,
                        .extra_connections_configured = sets_option(configured, "extra-max-connections"),
                        .instrumented = instrumented_by(configured),
                        .sync_relay_log = plan.sync_relay_log,
                        .dialect = dialect,
                        .by_file = settings.replicate_by == Settings::Positions::file,
                        .server_id_configured = sets_option(configured, "server-id"),
                        .certificate = {}};
  if (settings.promotable && !dialect.is_mysql())
    options.certificate = certificate_for(call, settings, configured, cluster);
  if (const auto removed = remove_empty_settings(settings); !removed) return removed.error();
  if (plan.cut_tail || plan.was_alone)
    if (const auto marked = MustFollow(settings).set(); !marked) return marked.error();
  auto server = launch(settings, options, call, deadline);
  if (server || !plan.cut_tail || server.error().code != Errc::io) return server;
  call.log().warning("{}; starting it with the errant transactions, which cannot be removed", server.error().what);
  options.role = Role::primary;
  return launch(settings, options, call, deadline);
}

/// The record says what to do. Without a record, the server becomes a replica if another one is promoted.
Result<StartPlan> plan_of(Call& call, const Settings& settings, Cluster& cluster, const Dialect& dialect,
                          Deadline deadline) {
  const bool promotable = call.meta().is_promotable();
  if (promotable && settings.keeps_record())
    return plan_start(call, settings, cluster.self(), deadline.within(10s).at());
  // Only with MariaDB's GTIDs can a replica fetch again what was removed unnecessarily; and only MariaDB removes
  // transactions.
  const bool may_cut = !dialect.is_mysql() && settings.replicate_by != Settings::Positions::file;
  return StartPlan{.record = {},
                   .cut_tail = promotable && may_cut && !cluster.primary_elsewhere().empty(),
                   .in_sync = true,
                   .sync_relay_log = settings.sync_relay_log.value_or(false)};
}

/// Stores the record on this node's disk, unless it is of an incomplete promotion of this node, which needs its
/// evidence again. If the running database knows a newer record, that one replaces the plan's.
Result<void> keep_record(Call& call, const Settings& settings, StartPlan& plan, const std::string& self) {
  const OwnCopy own(call.paths(), call.meta().resource());
  const auto present =
      plan.record.exists() ? recover_own(own, settings, self, plan.record, Deadline(call.deadline())) : own.read();
  if (!present) return present.error();
  if (plan.record.exists()) plan.record = newer(plan.record, *present);
  const bool promotes_us = plan.record.primary == self && plan.record.epoch > present->epoch;
  return plan.record.exists() && !promotes_us ? keep_own(own, settings, self, plan.record) : Result<void>();
}

/// Marks a database that a crash may have changed, before the server removes the traces of that crash. Without a
/// record, a marked database could never resume as the primary, so there it is marked only if it becomes a replica.
Result<void> check_last_end(Call& call, const Settings& settings, Cluster& cluster, const StartPlan& plan) {
  if (!plan.record.exists() && !plan.cut_tail) return {};
  const auto why = mark_unrecovered_tables(settings);
  if (!why) return why.error();
  if (why->empty()) return {};
  call.log().warning("this database may have lost writes: {}. Use ALTER TABLE … ENGINE=InnoDB", *why);
  if (plan.record.primary == cluster.self()) cluster.publish_score(score_lagging, true);  // see promotion_score()
  return {};
}

void check_after_recovery(Call& call, const Settings& settings, Cluster& cluster, Server& server, const Record& record,
                          Deadline deadline) {
  const bool replica = record.exists() && record.primary != cluster.self();
  if (const auto checked = check_recovery(server, settings, replica, deadline); !checked)
    call.log().warning("cannot determine whether crash recovery has undone a transaction: {}", checked.error().what);
  if (record.primary == cluster.self() && IncompleteMark(settings).is_set()) cluster.publish_score(score_lagging, true);
}

/// Returns the address of the server that is promoted or being promoted; without notifications, the one that the last
/// primary has published. "": there is none, or it is unknown; the monitor looks again.
std::string primary_to_follow(Call& call, const Settings& settings, Cluster& cluster) {
  const std::string node = cluster.primary_elsewhere();
  const auto own = settings.keeps_record() ? cluster.own_copy() : Record{};
  if (!own) return {};
  const std::string& recorded = own->primary;
  if (!node.empty() && recorded != cluster.self()) return cluster.address_of(node);
  if (!recorded.empty()) return recorded == cluster.self() ? std::string{} : cluster.address_of(recorded);
  if (call.meta().has_notify() || !call.meta().is_promotable()) return {};
  const auto published = cluster.published_primary();
  return !published || *published == cluster.address_of(cluster.self()) ? std::string{} : *published;
}

Result<void> without_value(const Result<GtidList>& result) {
  return result ? Result<void>{} : result.error();
}

void warn_of_dialect(const Server& server, const Settings& settings, const Variables& variables, Call& call) {
  const Dialect& dialect = server.dialect();
  if (!dialect.is_mysql()) return;
  call.log().warning("the server is MySQL {}: support for it is experimental", to_string(dialect.version()));
  if (settings.semi_sync && !variables.has_semi_sync)
    call.log().warning(
        "the semi-sync plugins are not loaded, so no commit waits for a replica: plugin-load-add={};{} in the server's "
        "configuration, or semi_sync=false",
        dialect[Phrase::semi_sync_source_plugin], dialect[Phrase::semi_sync_replica_plugin]);
}

/// Applies what was received before this start. Until then, START SLAVE would delete it.
void apply_received(Server& server, const Settings& settings, PositionKind track, Log& log, Deadline deadline) {
  if (RejoinMark(settings).may_be_set()) return;  // the rejoin continues when there is a primary
  SessionGuard guard(settings, log, "the received transactions");
  const Precedence precedence(server, settings, guard, rejoin_grace);
  const auto saved = track == PositionKind::mariadb_gtid ? without_value(drain_received(server, settings, deadline))
                                                         : drain_plain(server, settings, track, deadline);
  if (!saved)
    log.warning("the transactions that were received before the start could not be applied: {}", saved.error().what);
}

OcfCode join_replication(Server& server, const Settings& settings, Call& call, Cluster& cluster, Deadline deadline) {
  const std::string host = primary_to_follow(call, settings, cluster);
  const auto variables = server.variables(deadline);
  if (!variables) return call.explain(OcfCode::error, variables.error().what);
  const auto track = position_kind_of(settings, server, *variables);
  if (!track) return call.explain(OcfCode::bad_arguments, track.error().what);
  if (!host.empty()) {
    // The primary may be gone, and the replica in sync then has the only copy.
    if (const auto own = settings.keeps_record() ? cluster.own_copy() : Record{}; own && own->in_sync == cluster.self())
      apply_received(server, settings, *track, call.log(), deadline.within(deadline.left() / 3));
    const PrimaryAddress primary{.host = host, .port = settings.peer_port()};
    const auto followed = follow_and_wait(server, settings, cluster, primary, deadline, 2s, call.log());
    if (!followed && followed.error().code == Errc::refused) {
      if (*track != PositionKind::mariadb_gtid) return call.explain(OcfCode::error, followed.error().what);
      const auto instead = rejoin_instead(call, settings, server, primary, followed.error(), deadline);
      if (!instead && instead.error().code == Errc::refused) return call.explain(OcfCode::error, instead.error().what);
      if (instead)
        call.log().notice("{}", *instead);
      else
        call.log().warning("not rejoining yet: {}; the monitor tries again", instead.error().what);
      return OcfCode::ok;
    }
    if (!followed)
      call.log().warning("replication is not set up yet: {}; the monitor tries again", followed.error().what);
    return OcfCode::ok;
  }
  apply_received(server, settings, *track, call.log(), deadline);
  return OcfCode::ok;
}

/// Sets the positions of a database that was copied from another node to where the copy was made. Can be repeated.
Result<void> adopt_copy(Server& server, const Settings& settings, Deadline deadline, Log& log) {
  const auto state = copied_at(settings);
  if (!state) return state.error();
  if (!*state) return {};
  SessionGuard guard(settings, log, "the start of the copy");
  const Precedence precedence(server, settings, guard, rejoin_grace);
  for (const std::string& statement :
       {std::string("RESET MASTER"), "SET GLOBAL gtid_slave_pos=" + server.quoted(to_string(position_of(**state))),
        "SET GLOBAL gtid_binlog_state=" + server.quoted(to_string(**state))})
    if (auto done = server.run(statement, deadline); !done) return done;
  return forget_copied(settings);
}

/// Returns the filter of the binary log, if any: the server may have been started by hand, with unchecked options.
std::string log_filter(Server& server, Deadline deadline) {
  const auto status = server.ask(std::string(server.dialect()[Phrase::show_log_position]), deadline);
  if (!status || status->rows.empty()) return {};
  for (const auto& [column, option] :
       {std::pair{"Binlog_Do_DB", "binlog-do-db"}, std::pair{"Binlog_Ignore_DB", "binlog-ignore-db"}})
    if (const std::string value = status->text(0, column); !value.empty()) return fmt::format("{}={}", option, value);
  return {};
}

OcfCode ready(Server& server, const Settings& settings, Call& call, Cluster& cluster, Deadline deadline) {
  const auto variables = server.variables(deadline);
  if (!variables) return call.explain(OcfCode::error, variables.error().what);
  if (!call.meta().is_promotable()) {
    const auto writable = server.run(Phrase::set_writable, deadline);
    return writable ? OcfCode::ok : call.explain(OcfCode::error, writable.error().what);
  }
  if (!variables->log_bin)
    return call.fail(OcfCode::bad_arguments,
                     "the server writes no binary log: remove skip-log-bin from its configuration");
  if (const std::string filter = log_filter(server, deadline.within(2s)); !filter.empty())
    return call.fail(OcfCode::bad_arguments,
                     "the server's binary log is filtered ({}), so replicas would lack writes: remove "
                     "the option and restart the server",
                     filter);
  if (!variables->read_only)  // it was not started by this agent
    if (const auto closed = server.make_read_only(settings, deadline, Duration::zero()); !closed)
      return call.fail(OcfCode::error, "the server is running, but cannot be made read-only: {}", closed.error().what);
  if (const auto adopted = adopt_copy(server, settings, deadline, call.log()); !adopted)
    return call.explain(OcfCode::error, adopted.error().what);
  if (const auto id = server.take_fresh_server_id(deadline); !id) return call.explain(OcfCode::error, id.error().what);
  if (const auto reported = announce_tls(settings, server, cluster, deadline); !reported)
    call.log().warning("the other nodes do not know this server's certificate: {}", reported.error().what);
  if (const OcfCode joined = join_replication(server, settings, call, cluster, deadline); joined != OcfCode::ok)
    return joined;
  Facts facts = gather(settings, deadline, true);
  facts.must_follow = MustFollow(settings).may_be_set();
  facts.why_incomplete = IncompleteMark(settings).note("");
  if (settings.keeps_record()) bring_helper_back(call, settings);
  const auto track = track_now(server, settings, deadline);
  cluster.publish(judge(facts, {.max_slave_lag_s = settings.max_slave_lag_s,
                                .semi_sync = settings.semi_sync,
                                .by_file = track && *track == PositionKind::file}),
                  true);
  warn_of_dialect(server, settings, *variables, call);
  warn_of_dangers(server, settings, call, deadline);
  return OcfCode::ok;
}

/// Without the agent's login, a server without roles can still serve its clients. Any other one must be made a replica
/// first.
OcfCode without_login(const Error& why, Call& call) {
  if (why.code != Errc::permission || call.meta().is_promotable()) return call.explain(OcfCode::error, why.what);
  call.log().warning("the server is running, but refuses the agent's login: {}", why.what);
  return OcfCode::ok;
}

}  // namespace

OcfCode MysqlAgent::start(Call& call) {
  const Settings settings = settings_of(call);
  const Deadline deadline(call.deadline());
  if (settings.binary_was_wrapper)
    call.log().warning(
        "the parameter binary names mysqld_safe, which would restart a failed server without the cluster: starting {} "
        "instead",
        settings.binary);
  if (settings.promotable)
    for (const std::string& overruled : overruled_options(configured_)) call.log().warning("{}", overruled);
  Cluster cluster(call, settings);
  auto plan = plan_of(call, settings, cluster, dialect_, deadline);
  if (!plan) return call.explain(OcfCode::error, plan.error().what);
  if (const auto found = find_server(settings); !is_absent(found)) {
    if (!found) return without_server(call, found);
    if (const auto kept = keep_record(call, settings, *plan, cluster.self()); !kept)
      return call.explain(OcfCode::error, kept.error().what);
    auto running = Server::connect(settings, deadline);
    return running ? ready(*running, settings, call, cluster, deadline) : without_login(running.error(), call);
  }
  const auto adopted = CopyPlaces(settings).adopt();
  if (!adopted) return call.explain(OcfCode::error, adopted.error().what);
  if (*adopted)
    call.log().notice(
        "the copy replaces the database, which is kept beside it as .systole-old until the copy follows the primary");
  if (const OcfCode prepared = prepare(settings, call, cluster, plan->record, deadline); prepared != OcfCode::ok)
    return prepared;
  const bool is_mariadb_pair = call.meta().is_promotable() && !dialect_.is_mysql();
  const auto old_tables =
      is_mariadb_pair ? outdated_system_tables(settings, call.log(), deadline.within(5s)) : std::optional<Version>();
  if (!old_tables) return call.explain(OcfCode::not_installed, old_tables.error().what);
  // Keep what the stop after a failed start must withdraw. This start sends both values again.
  cluster.remember([&](Memo& memo) {
    Memo fresh{};
    fresh.copies = *adopted ? after_copy(memo.copies, boot_seconds(), plan->record.epoch) : memo.copies;
    fresh.score = memo.score;
    fresh.readable = memo.readable;
    memo = fresh;
  });
  if (const auto ended = end_rejoin(call); !ended) return call.explain(OcfCode::error, ended.error().what);
  // Valid until the helper publishes a score. Without a score, an order to promote this node would demote a
  // healthy primary.
  if (call.meta().is_promotable() && settings.keeps_record() && plan->record.exists() &&
      plan->record.primary != cluster.self())
    cluster.publish_score(score_never, true);
  if (const auto checked = check_last_end(call, settings, cluster, *plan); !checked)
    return call.explain(OcfCode::error, checked.error().what);
  auto server = launch_in_role(settings, configured_, call, cluster, *plan, dialect_, deadline);
  if (!server) return without_login(server.error(), call);
  // Not earlier: as long as the copy on disk names this node as the primary, a start removes unacknowledged
  // transactions.
  if (const auto kept = keep_record(call, settings, *plan, cluster.self()); !kept)
    return call.explain(OcfCode::error, kept.error().what);
  if (is_mariadb_pair) check_after_recovery(call, settings, cluster, *server, plan->record, deadline);
  if (*old_tables) upgrade_system_tables(call, settings, **old_tables, deadline.within(deadline.left() / 2));
  return ready(*server, settings, call, cluster, deadline);
}

}  // namespace systole::mysql
