// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/sampler.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <time.h>
#include <algorithm>
#include <filesystem>
#include <iterator>
#include <utility>
#include "agents/mysql/binlog/log_events.hpp"
#include "agents/mysql/server/lazy_flushing.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/process.hpp"
#include "agents/mysql/server/replication.hpp"
#include "agents/mysql/server/server_sockets.hpp"
#include "agents/mysql/sql/literal.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {
namespace {

// Heartbeats arrive every second (MASTER_HEARTBEAT_PERIOD), so the connection is dead when three are missing. The
// server itself still reports "Yes" for slave_net_timeout after a connection was cut silently.
constexpr Duration receiver_silence_max = 3s;
constexpr Duration refusal_remembered = 5s, lock_remembered = 2s, short_lock = 1s, long_block = 3s;
constexpr Duration connecting_pause = 5ms, connecting_timeout = 1s;
constexpr Duration barrier_grace = 1500ms;  // of several attempts together; a backup needs its lock for less
constexpr int row_timeout_s = 2;            // longer than any grace, so that a session with the lock is ended first

// A sample is taken up to ten times a second, and each question for the status or the sessions visits every connection.
// So each is asked once. Phrase::counters must match all of these that the product has.
void add_counters(Sample& sample, const sql::Table& status, const Dialect& dialect) {
  const std::string_view source = dialect[Phrase::semi_sync_source];
  for (const auto& [name, column] : std::initializer_list<std::pair<std::string, std::string_view>>{
           {acknowledgement_status(dialect), "acks"},
           {"connection_errors_max_connections", "refused"},
           {"threads_connected", "connected"},
           {"innodb_redo_log_enabled", "innodb_redo_log_enabled"},
           {fmt::format("{}_clients", source), "clients"},
           {"binlog_snapshot_file", "file"},
           {"binlog_snapshot_position", "size"},
           {fmt::format("{}_no_times", source), "lapses"},
           {fmt::format("{}_no_tx", source), "alone"},
           {fmt::format("{}_yes_tx", source), "acknowledged"},
           {fmt::format("{}_net_waits", source), "requested"}})
    sample.cells.emplace(column, status.text(0, name));
}

/// Returns the columns that the helper adds to both a sample and a precheck. MySQL's table of variables would wait
/// behind a statement on accounts, so they are named directly.
Result<std::string> watched_columns(LocalServer& server, Deadline deadline) {
  constexpr unsigned unknown_variable = 1193;
  const Dialect& dialect = server.dialect();
  const auto has_plugins = server.ask("SELECT " + kept_columns(dialect.product(), true), deadline);
  if (!has_plugins && has_plugins.error().number != unknown_variable) return has_plugins.error();
  return fmt::format(
      "@@global.{}_enabled AS source, @@global.{}_enabled AS may, @@global.sync_relay_log AS flush, {} AS heartbeats, "
      "{} AS sealed, {} AS purged, {}",
      dialect[Phrase::semi_sync_source], dialect[Phrase::semi_sync_replica], dialect[Phrase::heartbeats],
      dialect[Phrase::is_sealed], dialect[Phrase::purged], kept_columns(dialect.product(), has_plugins.has_value()));
}

/// Returns the columns that the helper adds to a sample. For GROUP_CONCAT in `threads`, MariaDB would need a file.
std::string helper_columns(const Dialect& dialect, const std::string& watched, unsigned long holder) {
  return fmt::format(
      "@@global.log_bin_basename AS logs, @@global.log_bin_index AS log_index, "
      "@@global.max_connections AS connections_max, {0} AS origin, threads.*, {1}, "
      // An archiver never acknowledges, and is known by its schema; see Connection::read_log().
      "(SELECT GROUP_CONCAT(CONCAT_WS(' ', ID, HOST, USER) SEPARATOR '/') FROM {3} WHERE COMMAND = 'Binlog Dump' AND "
      "NOT DB <=> 'systole') AS readers FROM "
      "(SELECT SUM(STATE IN ('Waiting for backup lock', 'Waiting for global read lock')) AS locked, "
      "MAX(IF(STATE IN ('Waiting for table metadata lock', 'Waiting for table flush'), CAST(TIME_MS AS UNSIGNED), 0)) "
      "AS blocked, "
      "MAX(ID = {2}) AS holds, MAX(IF(COMMAND = 'Slave_SQL', ID, 0)) AS applier, "
      "MAX(IF(COMMAND NOT IN ('Sleep', 'Daemon', 'Binlog Dump'), CAST(TIME_MS AS UNSIGNED), 0)) AS busy, "
      "SUM(HOST LIKE '%:%' AND DB IS NOT NULL) AS remote, "
      "MAX(IF(STATE = 'Waiting for semi-sync ACK from slave', CAST(TIME_MS AS UNSIGNED), NULL)) AS wait, "
      "MIN(IF(STATE = 'Waiting for someone to free space' AND COMMAND <> 'Slave_IO', ID, NULL)) AS room, "
      "MAX(STATE = 'Waiting for someone to free space' AND COMMAND IN ('Slave_SQL', 'Slave_worker')) AS asleep "
      "FROM {3}) AS threads",
      dialect[Phrase::own_origin], watched, holder, dialect[Phrase::sessions]);
}

std::vector<std::string> precheck_statements(const Dialect& dialect, const std::string& watched, bool is_primary) {
  const std::string_view probe = dialect[Phrase::probe_log];
  return {fmt::format("SELECT {}, {}, {} AS log_is_open", variable_columns(dialect), watched,
                      probe.empty() ? "NULL" : probe),
          is_primary ? fmt::format("{} '{}%'", dialect[Phrase::status_like], dialect[Phrase::semi_sync_source])
                     : std::string(dialect[Phrase::show_connections])};
}

Sample helper_sample(LocalServer& server, const std::string& watched, unsigned long holder, Deadline deadline) {
  const auto status = ask_status(server.connection(), server.dialect(), server.dialect()[Phrase::counters], deadline);
  if (!status) return {.failure = status.error()};
  Sample sample = server.sample(deadline, {.columns = helper_columns(server.dialect(), watched, holder)});
  add_counters(sample, *status, server.dialect());
  return sample;
}

GtidSet all_of_origin(const std::string& uuid) {
  return GtidSet::parse(uuid + ":1-9223372036854775806").value_or(GtidSet{});
}

/// Returns whether a replica of MySQL has transactions of its primary, but not the first one, which it applies first.
bool lacks_the_first(const GtidSet& applied, const std::string& primary) {
  const auto first = GtidSet::parse(primary + ":1");
  return first && !applied.contains(*first) && applied.without(all_of_origin(primary)) != applied;
}

/// Parses "ID HOST:PORT USER/…". Only the account is checked here, see NodeReaders.
std::vector<Reader> readers_in(const std::string& text, const std::string& replication_user) {
  std::vector<Reader> all;
  for (const std::string& each : split(text, '/'))
    if (const std::vector<std::string> cells = words(each); cells.size() >= 2)
      all.push_back({.id = parse_int<std::uint64_t>(cells[0]).value_or(0),
                     .host = cells[1].substr(0, cells[1].rfind(':')),
                     .from_node = each.ends_with(" " + replication_user)});
  return all;
}

/// A server that cannot open its next binary log continues without one: commits no longer wait for a replica, and no
/// variable or counter shows it. SHOW MASTER STATUS would, but waits for blocked commits.
Result<bool> is_log_closed(LocalServer& server, Deadline deadline) {
  constexpr unsigned no_binary_logging = 1381;
  if (server.dialect()[Phrase::probe_log].empty()) return false;
  const auto answer = server.ask(fmt::format("SELECT {}", server.dialect()[Phrase::probe_log]), deadline);
  if (answer || answer.error().number == no_binary_logging) return answer.has_error();
  return answer.error();
}

}  // namespace

Result<LocalServer*> Sampler::connect(Deadline deadline) {
  if (server_ && !server_->connection().is_broken()) return &*server_;
  auto opened = spare_ && !spare_->connection().is_broken() ? Result<LocalServer>(*std::exchange(spare_, std::nullopt))
                                                            : LocalServer::connect(settings_, deadline);
  if (!opened) return opened.error();
  if (!server_) return &server_.emplace(std::move(*opened));
  server_->connection() = std::move(opened->connection());  // a BlockerKiller may refer to the LocalServer
  return &*server_;
}

Result<LocalServer*> Sampler::force_entry(Log& log, Deadline deadline) {
  constexpr Duration attempt_lasts = 200ms;
  constexpr unsigned ended_at_once_max = 8;
  for (unsigned count = 1;; count = std::min(2 * count, ended_at_once_max)) {  // other clients may be faster
    const auto server = connect(deadline.within(attempt_lasts));
    if (server || deadline.over()) return server;
    if (server.error().code != sql::no_free_connection) return connect(deadline);
    const auto process = ServerProcess::find(settings_.place());
    const auto ended =
        process ? end_least_used_connections(process->pid(), settings_.replication_port, count) : process.error();
    if (!ended) {
      const auto later = connect(deadline);
      return later ? later : Error{later.error().code, fmt::format("{}; {}", later.error().what, ended.error().what)};
    }
    log.warning("all connections are open: ended {} with the least traffic, so that the cluster can log in", count);
  }
}

Result<LocalServer*> Sampler::spare(Deadline deadline) {
  if (spare_ && !spare_->connection().is_broken()) return &*spare_;
  if (is_full_) return connect(deadline);  // the last connection is for the monitor and the administrator
  auto opened = LocalServer::connect(settings_, deadline, false);
  if (opened) return &spare_.emplace(std::move(*opened));
  // Unlike a refusal, a login that hangs is a sign that the statement would hang, too.
  return opened.error().code == Errc::timeout ? opened.error() : connect(deadline);
}

void Sampler::disconnect() {
  server_.reset();
  spare_.reset();
}

LocalServer* Sampler::server(Deadline deadline) {
  const auto connected = connect(deadline);
  if (!connected) why_not_ = connected.error().what;
  return connected ? *connected : nullptr;
}

template <class Work>
std::invoke_result_t<Work, LocalServer&, Deadline> Sampler::with_server(Duration timeout, Work work) {
  const Deadline deadline = Deadline::in(timeout);
  LocalServer* const own = server(deadline);
  if (own == nullptr) return Error{Errc::not_connected, "the server does not answer"};
  return work(*own, deadline);
}

ServerView Sampler::at(bool alive, Duration timeout) {
  ServerView seen{.alive = alive};
  precheck_.reset();
  Answers prechecked = std::exchange(prechecked_, {});
  changes_.clear();
  waits_for_room_ = 0;
  const auto refused_before = std::exchange(refusal_, std::nullopt);
  if (!alive) {
    disconnect();
    return seen;
  }
  const Deadline deadline = Deadline::in(timeout);
  LocalServer* const own = server(deadline);
  if (own == nullptr) return seen;
  fault_.reset();
  lag_ = {};
  proxy_.reset();
  const auto watched = watched_.empty() ? watched_columns(*own, deadline) : watched_;
  if (watched) watched_ = *watched;
  const Sample sample = watched ? helper_sample(*own, watched_, holder_ ? holder_->session_id() : 0, deadline)
                                : Sample{.failure = watched.error()};
  auto reported = sample.failure ? *sample.failure : source_facts(*own, sample, seen, deadline);
  if (reported && !seen.writable) reported = replica_facts(*own, sample, seen, deadline);
  if (!reported) {
    why_not_ = reported.error().what;
    if (reported.error().code == Errc::invalid)
      refusal_ = refused_before.value_or(Fault{Fault::Kind::sample, words_for_fault(why_not_)});
    watched_.clear();
    if (reported.error().code == Errc::permission) disconnect();  // only a new session gets new privileges
    return {.alive = alive};
  }
  if (seen.writable) {
    skips_ = {};
    lag_meter_ = {};
  }
  seen.answers = true;
  const bool waits = sample.number("wait") || sample.number("blocked") > 0U || locked_since_ || waits_for_room_ != 0;
  if (!waits && !holder_ && changes_.empty())
    precheck_ = {.statements = precheck_statements(own->dialect(), watched_, seen.writable),
                 .expected = std::move(prechecked),
                 .until = seen.writable ? never : progressed_ + receiver_silence_max / 2};
  return seen;
}

bool Sampler::is_unchanged(Deadline deadline) {
  const Time now = boot_time();
  if (!precheck_ || !server_ || now >= precheck_->until) return false;
  prechecked_.clear();
  for (const std::string& statement : precheck_->statements) {
    auto answer = server_->ask(statement, deadline);
    if (!answer) return false;
    std::ranges::move(answer->rows, std::back_inserter(prechecked_));
  }
  if (prechecked_ != precheck_->expected) return false;
  none_waited_at_ = sampled_at_ = now;
  return true;
}

void Sampler::check_settings(const Cells& text, Product product, ServerView& seen) {
  changes_ = changes_in(text, product);
  if (const auto is_lazy = seen.writable ? Result<bool>(false) : LazyFlushing(settings_).is_on())
    flushes_lazily_ = *is_lazy;
  seen.flushes_lazily = flushes_lazily_;
  if (seen.flushes_lazily)
    std::erase_if(changes_, [](const Change& each) { return LazyFlushing::changes(each.variable); });
}

/// A replica's own GTIDs show every kind of write, also while replication continues without an error.
void Sampler::check_seal(const Cells& text, const ServerView& seen) {
  if (!seen.writable && text("sealed") == "0")
    changes_.push_back({"super_read_only", "0", "1", "privileged accounts could write to a replica"});
  if (seen.logged.empty() && own_position_) return;  // a rejoin empties the log for a moment
  std::uint64_t position = seen.logged.set.count() - seen.logged.set.without(all_of_origin(text("origin"))).count();
  for (const Gtid& last : seen.logged.list)
    if (last.server == applier_.server_id) position += last.sequence;
  const auto before = std::exchange(own_position_, seen.writable ? std::nullopt : std::optional(position));
  if (before && own_position_ > before) ++times_written_to_;
}

/// The server counts from the beginning of the statement, which may have run for long, or waited for a lock. MySQL
/// counts in whole seconds. Commits are acknowledged in order, so none that waits now did so before the last one.
Duration Sampler::longest_wait(Time now, std::optional<std::uint64_t> wait_ms,
                               std::optional<std::uint64_t> acknowledged) {
  if (const auto before = std::exchange(acknowledged_, acknowledged); before && before != acknowledged_)
    none_waited_at_ = sampled_at_;
  // Without an earlier sample, only the seconds before MySQL's last one are certain.
  if (sampled_at_ == Time{} && wait_ms >= 1000U && settings_.traits().has_gtid_sets)
    none_waited_at_ = now - std::chrono::milliseconds(*wait_ms - 999);
  sampled_at_ = now;
  if (!wait_ms) none_waited_at_ = now;
  return std::min<Duration>(std::chrono::milliseconds(wait_ms.value_or(0)), now - none_waited_at_);
}

/// Both servers compare the names of logs as text. If a later log sorts lower, as after number 999999, or after MySQL
/// has begun again at 1, commits count as acknowledged although the server no longer asks for that. This lasts until
/// semi-sync has been off.
std::uint64_t Sampler::silent_lapses(const Sample& sample) {
  constexpr unsigned samples_needed = 3;  // the counters of one commit can be in two of them
  const auto acknowledged = sample.number("acknowledged"), requested = sample.number("requested");
  if (sample.number("wait")) {
    unrequested_.reset();
  } else if (!unrequested_ || unrequested_->requested != *requested || *acknowledged < unrequested_->acknowledged) {
    unrequested_ = {.requested = *requested, .acknowledged = *acknowledged};
  } else if (std::exchange(unrequested_->acknowledged, *acknowledged) != *acknowledged &&
             ++unrequested_->samples == samples_needed) {
    unrequested_.reset();
    ++silent_lapses_;
  }
  return silent_lapses_;
}

Result<void> Sampler::source_facts(LocalServer& server, const Sample& sample, ServerView& seen, Deadline deadline) {
  const auto text = [&](std::string_view column) { return sample.text(column); };
  const auto number = [&](std::string_view column) { return sample.number(column); };
  const auto& variables = sample.variables;
  seen.writable = !variables->read_only;
  log_ = text("logs");
  seen.source_on = number("source").value_or(0) != 0;
  seen.acknowledges = text("acks") == "ON";
  may_restart_ = may_restart_ || seen.acknowledges;
  seen.flushes = number("flush").value_or(0) == 1;
  seen.will_acknowledge = number("may").value_or(0) != 0;
  seen.clients = static_cast<unsigned>(number("clients").value_or(0));
  // Counters that stay at 0 would prove that the replica has acknowledged every commit.
  const auto alone = number("alone"), lapses = number("lapses");
  if (!alone || !lapses || !number("acknowledged") || !number("requested"))
    return Error{Errc::invalid, "the server did not report its semi-sync counters"};
  seen.alone = *alone;
  seen.lapses = *lapses + silent_lapses(sample);
  seen.readers = readers_in(text("readers"), settings_.replication.user);
  if (holder_) held_at_ = boot_time();
  if (number("holds") != 1U) holder_.reset();
  seen.holds_writes = holder_.has_value();
  seen.logged = variables->logged();
  seen.replicated = variables->replicated;
  const auto purged = GtidSet::parse(text("purged"));
  if (!purged) return Error{Errc::invalid, "the server reported an invalid gtid_purged"};
  // Its own transactions can be logged and purged between two samples.
  seen.purged = purged->without(all_of_origin(text("origin")));
  const bool log_grew = seen.logged.list != applier_.logged;
  applier_ = {.applier = number("applier").value_or(0),
              .server_id = variables->server_id,
              .end = {.file = text("file"), .position = number("size").value_or(0)},
              .replicated = seen.replicated,
              .logged = seen.logged.list,
              .is_traceable = variables->logs_updates};
  const auto closed = log_grew || log_.empty() ? Result<bool>(false) : is_log_closed(server, deadline);
  if (!closed) return closed.error();
  seen.log_closed = *closed;
  const Time now = boot_time();
  seen.longest_wait = longest_wait(now, number("wait"), number("acknowledged"));
  seen.longest_statement = std::chrono::milliseconds(std::min<std::uint64_t>(number("busy").value_or(0), INT32_MAX));
  is_full_ = number("connected").value_or(0) >= number("connections_max").value_or(0);
  if (const std::uint64_t refused = number("refused").value_or(0); refused != refused_) {
    if (refused_ && is_full_) refused_at_ = now;  // the counter includes the port for replicas
    refused_ = refused;
  }
  // Clients that were refused may try again much later.
  if (refused_at_ && !is_full_ && now - *refused_at_ >= refusal_remembered) refused_at_.reset();
  seen.at_max_connections = refused_at_.has_value();
  // A writer may give up soon, and the next one waits. A backup needs the lock for a moment.
  if (number("locked").value_or(0) > 0 && !holder_) {
    if (!locked_since_) locked_since_ = now;
    locked_at_ = now;
  } else if (now - locked_at_ >= lock_remembered) {
    locked_since_.reset();
  }
  seen.locked = locked_since_ && locked_at_ - *locked_since_ >= short_lock;
  seen.blocked = number("blocked").value_or(0) >= static_cast<std::uint64_t>(to_ms(long_block));
  has_clients_ = number("remote").value_or(0) > 0;
  check_settings(text, server.dialect().product(), seen);
  check_seal(text, seen);
  if (!seen.writable)
    seen.why_incomplete = seen.log_closed ? "its server has closed the binary log after an error" : gap_in(text);
  waits_for_room_ = number("room").value_or(0);
  log_index_ = text("log_index");
  return {};
}

void Sampler::measure_backlog(Time now, const Replication& status, ServerView& seen) {
  const History received = status.all_received(), applied = merged(seen.logged, History(status.replicated));
  lag_ = std::max(seen.behind, lag_meter_.step(now, received, applied));
  seen.unapplied = missing(applied, received);
  seen.apply_time = estimate_.step(now, {status.applied_to, status.unapplied_bytes(), seen.unapplied});
  seen.applies = status.sql_running && !contains(applied, received);
  const Coordinates& end = status.received_to;
  if (std::exchange(whole_, received) != received || end.file != whole_to_.file) whole_to_ = end;
  seen.receiving = end.position - std::min(end.position, whole_to_.position);
}

Result<void> Sampler::replica_facts(LocalServer& server, const Sample& sample, ServerView& seen, Deadline deadline) {
  seen.received = merged(History(seen.replicated), seen.logged);
  seen.receiver_is_stopped = !sample.replication || sample.replication->io == IoThread::stopped;
  if (!sample.replication) return {};
  const Replication& status = *sample.replication;
  const Time now = boot_time();
  seen.received = merged(merged(seen.received, status.all_received()), History(status.replicated));
  // MariaDB's receiver reconnects without its revoked permission to acknowledge. MySQL's fails at the first packet.
  constexpr unsigned mysql_receiver_failed = 13117;
  seen.receiver_has_quit = status.io == IoThread::stopped && status.io_errno == mysql_receiver_failed &&
                           status.sql_running && std::exchange(may_restart_, false);
  proxy_ = status.proxy_port == 0 ? std::nullopt : ProxyRoutes(settings_.state_folder).at(status.proxy_port);
  if (proxy_) seen.flushes = proxy_->flushes;
  seen.delays = status.delay_s > 0;
  fault_ = fault_of_replication(status);
  seen.waits_for_space = sample.number("asleep") > 0U;
  if (seen.waits_for_space)
    fault_ = Fault{Fault::Kind::disk, "its replication waits for space, and retries once a minute"};
  seen.applier_failed = status.sql_errno != 0 && !status.was_interrupted();
  seen.behind = std::chrono::seconds(std::clamp<long>(status.behind_s.value_or(0), 0, INT32_MAX));
  measure_backlog(now, status, seen);
  if (status.sql_running && status.drain_interrupted()) {  // MariaDB no longer knows what it has received
    const auto busy = server.threads("COMMAND = 'Slave_worker' AND STATE NOT LIKE 'Waiting for work%'", deadline);
    if (!busy) return busy.error();
    seen.applies = !status.all_read || !busy->empty();
  }
  if (seen.why_incomplete.empty()) seen.why_incomplete = status.gap;
  if (status.by_gtid && seen.why_incomplete.empty() && lacks_the_first(seen.logged.set, status.primary_uuid))
    seen.why_incomplete = "it has forgotten which transactions it has applied, as after RESET BINARY LOGS AND GTIDS";
  if (seen.delays && !fault_) fault_ = Fault{.text = "MASTER_DELAY is set; it is removed after the next monitor"};
  if (!status.by_gtid && status.io == IoThread::running && !fault_)
    fault_ = Fault{.text = "it follows by file and position, and is converted to GTIDs after the next monitor"};
  if (!status.by_gtid) applier_.is_traceable = false;
  const auto skipped = skips_.check(server, applier_, deadline);
  if (!skipped) return skipped.error();
  if (seen.why_incomplete.empty()) seen.why_incomplete = *skipped;
  const std::string progress = status.progress() + " " + sample.text("heartbeats");
  has_just_heard_ = std::exchange(progress_, progress) != progress;
  if (has_just_heard_) progressed_ = now;
  // A replica that follows by file and position cannot be in sync before the monitor has converted it.
  seen.streams = status.by_gtid && status.io == IoThread::running && status.sql_running &&
                 now - progressed_ < receiver_silence_max;
  return {};
}

// The index lists the logs from the oldest to the active one. Logs are only purged from its beginning, so a file that
// is missing between others stays in it.
std::optional<DeletedLogs> Sampler::deleted_logs() const {
  const auto index = indexed_logs(log_index_, settings_);
  const auto rights = Owner(settings_).rights();
  if (!rights || log_.empty() || (!index && index.error().code != Errc::not_found)) return std::nullopt;
  const auto exists = [](const std::string& path) {
    std::error_code unknown;
    return std::filesystem::exists(path, unknown) || unknown;
  };
  std::vector<std::string> files = index ? *index : std::vector<std::string>{};
  if (files.empty() && applier_.end.file.empty())  // MySQL does not report its active log here
    return index ? std::nullopt : std::optional(DeletedLogs{.path = log_index_, .purge_to = ""});
  if (files.empty()) files.push_back(folder_of(log_) + "/" + applier_.end.file);
  if (!exists(files.back())) return DeletedLogs{.path = files.back(), .purge_to = ""};
  const auto oldest = std::ranges::find_if(files, exists);
  if (oldest == files.begin() || oldest == files.end()) return std::nullopt;
  return DeletedLogs{.path = files.front(), .purge_to = oldest->substr(oldest->rfind('/') + 1)};
}

Result<void> Sampler::forget(const DeletedLogs& deleted, Duration timeout) {
  if (!deleted.purge_to.empty()) return run("PURGE BINARY LOGS TO " + sql_literal(deleted.purge_to), timeout);
  if (settings_.product != Product::mysql) return run("FLUSH BINARY LOGS", timeout);
  // MySQL numbers its next log by the files that it finds; see silent_lapses().
  const Deadline deadline = Deadline::in(timeout);
  const auto own = spare(deadline);
  const auto active = own ? (*own)->ask(std::string((*own)->dialect()[Phrase::show_log]), deadline) : own.error();
  if (!active) return Error(active.error());
  const std::string path = folder_of(log_) + "/" + last_part(active->text(0, "File"));
  if (const auto rights = Owner(settings_).rights(); !rights) {
    return rights.error();
  } else if (const Fd stand_in(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640)); !stand_in) {
    if (errno != EEXIST) return errno_error(fmt::format("cannot create '{}'", path));
    return (*own)->run("FLUSH BINARY LOGS", deadline);
  }
  const auto flushed = (*own)->run("FLUSH BINARY LOGS", deadline);
  if (!flushed && flushed.error().code == Errc::timeout) return flushed;  // it may still run
  const auto removed = Owner(settings_).remove_file(path);
  return flushed ? removed : flushed;
}

Result<void> Sampler::slow_writers_down(Duration apply_time) {
  constexpr Duration delay_lasts = 2s;
  const Time now = boot_time();
  const Duration delay = estimate_.is_steady(now)
                             ? acknowledgement_delay(apply_time, settings_.failover_time_max, settings_.ack_timeout / 4)
                             : Duration::zero();
  if (!proxy_ || (delay == 0s && proxy_->delay == 0s)) return {};
  return ProxyRoutes(settings_.state_folder).change(proxy_->own_port, [&](ProxyRoute& route) {
    route.delay = delay;
    route.delay_until = now + delay_lasts;
  });
}

Result<void> Sampler::run(const std::string& statement, Duration timeout) {
  const Deadline deadline = Deadline::in(timeout);
  const auto own = spare(deadline);
  return own ? (*own)->run(statement, deadline) : own.error();
}

Result<void> Sampler::acknowledge(bool on, Duration timeout) {
  return with_server(timeout, [&](LocalServer& own, Deadline deadline) -> Result<void> {
    if (const auto set = own.set_may_acknowledge(on, deadline); !set) return set;
    if (const auto again = restart_receiver(own, on, deadline); !again) return again;
    return on ? own.set_may_acknowledge(false, deadline) : Result<void>{};
  });
}

/// Restarts the receiver while the applier continues, so that received transactions are kept. If the applier is
/// stopped, starting the receiver again would delete them. Then it is at most stopped, and the monitor sets up
/// replication again.
Result<void> Sampler::restart_receiver(LocalServer& server, bool acknowledges, Deadline deadline) {
  const auto status = server.replication(deadline);
  if (!status) return status.error();
  if (!*status || (*status)->io == IoThread::stopped || (acknowledges && !(*status)->sql_running)) return {};
  if (const auto stopped = server.stop_receiver(deadline); !stopped) return stopped;
  if (!(*status)->sql_running) return {};
  if (const auto started = server.run(Phrase::start_receiver, deadline); !started) return started;
  // Permission to acknowledge is read when the connection is made, so wait for that.
  const Deadline connecting = deadline.within(connecting_timeout);
  while (acknowledges && pause_for(connecting_pause, connecting.at())) {
    const auto now = server.ask(std::string(server.dialect()[Phrase::has_asked_to_acknowledge]), deadline);
    if (!now) return now.error();
    if (now->value() == "ON") break;
  }
  return {};
}

Result<bool> Sampler::close_opened(Duration timeout) {
  return with_server(
      timeout, [&](LocalServer& own, Deadline deadline) { return close_opened_replica(own, settings_, deadline); });
}

Result<void> Sampler::end_connection(unsigned long id, Duration timeout) {
  return with_server(timeout, [&](LocalServer& own, Deadline deadline) {
    return own.run(fmt::format("KILL CONNECTION {}", id), deadline);
  });
}

/// The server tells this only on an encrypted connection. Its file may already contain a newer certificate.
Result<std::int64_t> Sampler::certificate_end(Duration timeout) {
  return with_server(timeout, [&](LocalServer& own, Deadline deadline) -> Result<std::int64_t> {
    const auto file = own.ask("SELECT @@global.ssl_cert", deadline);
    if (!file) return file.error();
    if (file->value().empty() || file->value() == settings_.peers.server_file()) return 0;  // ours never expires
    sql::Endpoint endpoint = settings_.local();
    endpoint.tls.required = true;
    auto encrypted = sql::Connection::open(endpoint, settings_.control, deadline);
    const auto answer =
        encrypted ? encrypted->query("SHOW STATUS LIKE 'Ssl_server_not_after'", deadline) : encrypted.error();
    if (!answer) return answer.error();
    std::tm end{};
    return ::strptime(answer->text(0, "Value").c_str(), "%b %d %H:%M:%S %Y GMT", &end) != nullptr ? ::timegm(&end) : 0;
  });
}

Result<void> Sampler::end_streams(Duration timeout) {
  return with_server(timeout, [&](LocalServer& own, Deadline deadline) {
    return own.kill_threads("COMMAND = 'Binlog Dump'", deadline);
  });
}

/// The lock is never granted while a commit waits, but the request for it already blocks further writes.
Result<void> Sampler::hold_writes(bool on, Duration timeout) {
  if (!on && holder_) {
    // The server notices late that the client of a waiting statement has gone.
    const auto ended = end_connection(holder_->connection().thread_id(), timeout);
    holder_.reset();
    held_at_ = boot_time();
    return ended;
  }
  if (!on || holder_ || boot_time() < next_hold_) return {};
  // Waiting clients may have taken all connections. That must not delay their release for long.
  const Deadline deadline = Deadline::in(timeout / 2);
  auto opened = LocalServer::connect(settings_, deadline);
  const auto patient = opened ? opened->run("SET SESSION lock_wait_timeout=31536000", deadline) : opened.error();
  const auto sent = patient ? opened->connection().send("FLUSH TABLES WITH READ LOCK", deadline) : patient;
  if (sent) holder_.emplace(std::move(*opened));
  if (!sent) next_hold_ = boot_time() + 5 * timeout;
  return sent;
}

Result<void> Sampler::repair_history(const RepairHistory& repair, const Record& record, Duration timeout) {
  const Deadline deadline = Deadline::in(timeout);
  auto own = LocalServer::connect(settings_, deadline);
  if (!own) return own.error();
  // The server refuses a position before the last transaction with its present server_id.
  if (const auto id = own->take_fresh_server_id(deadline); !id) return id.error();
  const std::string setting(own->dialect()[Phrase::set_replicated]);
  const auto set =
      setting.empty() ? Result<void>() : own->run(setting + own->quoted(to_string(repair.replicated)), deadline);
  if (!repair.rewound) return set;
  if (const auto begun = begin_history(*own, record, deadline); !begun) return begun;
  return set ? end_streams(timeout) : set;
}

namespace {

constexpr const char* statement_without_rows = "ANALYZE TABLE systole.record";

/// Logs a transaction, if possible by writing the record to its row. A prepared XA transaction may have locked that
/// row, and has no session that could be ended. So after `timeout_s`, a statement that needs no row is logged instead.
Result<void> log_transaction(LocalServer& server, const Record& record, int timeout_s, Deadline deadline) {
  constexpr unsigned lock_wait_timeout = 1205;
  if (const auto set = server.run(fmt::format("SET SESSION innodb_lock_wait_timeout={}", timeout_s), deadline); !set)
    return set;
  const std::string row = fmt::format(
      "INSERT INTO systole.record VALUES (1, {0}, 0) ON DUPLICATE KEY UPDATE record = {0}, barrier = barrier + 1",
      server.quoted(to_string(record)));
  const auto written = server.ask(row, deadline);
  if (written) return {};
  if (written.error().number == lock_wait_timeout) return server.run(statement_without_rows, deadline);
  if (!written.error().is_missing_table()) return written.error();
  // Only if needed, because even a statement that changes nothing is replicated.
  for (const char* const statement :
       {"CREATE DATABASE IF NOT EXISTS systole",
        "CREATE TABLE IF NOT EXISTS systole.record (id INT PRIMARY KEY, record VARCHAR(600) NOT NULL, barrier BIGINT "
        "UNSIGNED NOT NULL) ENGINE=InnoDB COMMENT='which database is the true one; kept by Systole'"})
    if (const auto made = server.run(statement, deadline); !made) return made;
  return server.run(row, deadline);
}

/// A copy takes its position from the binary log, but a former replica can have domains only in gtid_slave_pos. It
/// would then seem to have more than its own copy. Replicas apply different domains in any order, so no row may change.
Result<void> continue_domains(LocalServer& server, Deadline deadline) {
  if (server.dialect().is_mysql()) return {};
  const auto own = server.variables(deadline);
  if (!own) return own.error();
  for (const Gtid& last : own->replicated) {
    if (contains(own->binlog_position, {last})) continue;
    const auto set = server.run(fmt::format("SET SESSION gtid_domain_id={}", last.domain), deadline);
    const auto logged = set ? server.run(statement_without_rows, deadline) : set;
    const auto back = server.run("SET SESSION gtid_domain_id=DEFAULT", deadline);
    if (!logged || !back) return logged ? back : logged;
  }
  return {};
}

}  // namespace

Result<void> begin_history(LocalServer& server, const Record& record, Deadline deadline) {
  if (const auto admitted = server.run(Phrase::admit_agent, deadline); !admitted) return admitted;
  if (const auto written = log_transaction(server, record, row_timeout_s, deadline); !written) return written;
  if (const auto continued = continue_domains(server, deadline); !continued) return continued;
  if (const std::string_view mark = server.dialect()[Phrase::mark_epoch]; !mark.empty())
    for (const std::string& statement :
         {fmt::format(fmt::runtime(mark), epoch_uuid, record.epoch), std::string("BEGIN"), std::string("COMMIT"),
          std::string("SET gtid_next=AUTOMATIC")})
      if (const auto done = server.run(statement, deadline); !done) return done;
  const auto id = server.take_fresh_server_id(deadline);
  return id ? Result<void>{} : id.error();
}

Result<History> Sampler::commit_barrier(const Record& record, SessionGuard& guard, Deadline deadline) {
  auto opened = LocalServer::connect(settings_, deadline, !server_);
  if (!opened && (!server_ || opened.error().code != sql::no_free_connection)) return opened.error();
  LocalServer* const own = opened ? &*opened : &*server_;
  constexpr const char* like_new = "SET SESSION sql_log_bin=1 /*M! , server_id=@@global.server_id */";
  if (const auto set = opened ? Result<void>() : own->run(like_new, deadline); !set) return set.error();
  const BlockerKiller precedence(*own, settings_, guard, barrier_grace);
  // The deadline may come before the timeout ends. The next attempt then knows what this one has waited for.
  const int timeout_s = guard.blockers().waits_for_prepared() ? 0 : row_timeout_s;
  if (const auto written = log_transaction(*own, record, timeout_s, deadline); !written) return written.error();
  guard.restart();
  const auto gtid = own->ask(fmt::format("SELECT {}", own->dialect()[Phrase::last_commit]), deadline);
  if (!gtid) return gtid.error();
  const auto list = parse_history(gtid->value());
  if (list && !list->empty()) return *list;
  return Error{Errc::invalid, fmt::format("the barrier's transaction has no GTID: '{}'", gtid->value())};
}

// A gap is looked for only after a restart of the applier, because the primary's own numbers can have gaps, too (SET
// gtid_seq_no).

Result<std::string> SkipFinder::check(LocalServer& server, const Applier& now, Deadline deadline) {
  // A replica that is taken over has no baseline before its conversion, which may fall between the queries of a sample.
  const bool was_traceable = std::exchange(was_traceable_, now.is_traceable);
  if (!last_ && !(was_traceable && now.is_traceable)) return std::string{};
  if (last_ && first_lost(last_->logged, now.logged)) from_ = last_->end = {};  // the log was reset
  if (last_ && last_->applier != now.applier) applier_since_ = boot_time();
  auto skipped = last_ ? find_skip(server, now, deadline) : std::string{};
  if (!skipped) {
    from_ = {};  // a log that cannot be listed must not fail every sample; the comparison finds the difference later
    return skipped;
  }
  const bool is_steady = now.applier != 0 && (now.applier == applier_ || boot_time() - applier_since_ >= 1s);
  if (!last_ || is_steady || !skipped->empty()) {
    applier_ = now.applier;
    position_ = merged(now.replicated, now.logged);
    logged_since_.clear();
    from_ = last_ ? last_->end : now.applier == 0 ? now.end : Coordinates{};
  }
  logged_since_ = merged(logged_since_, now.logged);
  last_ = now;
  return skipped;
}

Result<std::string> SkipFinder::find_skip(LocalServer& server, const Applier& now, Deadline deadline) const {
  const GtidList applied = merged(merged(position_, logged_since_), now.logged);
  for (const Gtid& gtid : now.replicated)
    if (gtid.server == now.server_id && !contains(applied, {gtid}))
      return fmt::format("transaction {} was ignored, because the primary has the same server_id", to_string(gtid));
  // MySQL compares the ids only when it connects. The agent changes its id only while replication is stopped.
  if (server.dialect().is_mysql() && now.applier != 0 && now.applier == last_->applier &&
      now.server_id != last_->server_id)
    return std::string("its server_id was changed, so it may have ignored transactions");
  if (now.applier != 0 && now.applier == applier_) return std::string{};
  if (!contains(applied, now.replicated))
    return fmt::format("gtid_slave_pos was moved to {} without applying the transactions", to_string(now.replicated));
  if (now.applier == 0 || from_.file.empty()) return std::string{};
  const auto events = server.ask(
      fmt::format("SHOW BINLOG EVENTS IN {} FROM {} LIMIT 5000", server.quoted(from_.file), from_.position), deadline);
  if (!events && events.error().code == Errc::invalid) return std::string{};  // the file was purged meanwhile
  if (!events) return events.error();
  GtidList logged;
  for (std::size_t row = 0; row < events->rows.size(); ++row)
    if (events->text(row, "Event_type") == "Gtid")
      for (const std::string& word : words(events->text(row, "Info")))
        if (const auto gtid = parse_gtids(word); gtid && gtid->size() == 1) logged.push_back(gtid->front());
  const auto next = first_after_gap(position_, logged);
  return next ? fmt::format("replication was restarted, and skipped transactions before {}", to_string(*next))
              : std::string{};
}

}  // namespace systole::mysql
