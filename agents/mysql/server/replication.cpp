// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/replication.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include "agents/mysql/binlog/errant.hpp"
#include "agents/mysql/binlog/relay_log.hpp"
#include "agents/mysql/server/flavor.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/owner.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {
namespace {

/// Maps a whole file, and adds it to `logs`. An empty file has no bytes.
Result<void> map_log(const std::string& path, MappedLogs& logs) {
  const Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat info {};
  if (!fd || ::fstat(fd.get(), &info) != 0) return errno_error(fmt::format("opening '{}'", path));
  const auto size = static_cast<std::size_t>(info.st_size);
  void* const data = size == 0 ? nullptr : ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, fd.get(), 0);
  if (data == MAP_FAILED) return errno_error(fmt::format("mapping '{}'", path));
  if (data != nullptr) logs.maps.emplace_back(data, [size](void* mapped) { ::munmap(mapped, size); });
  logs.files.push_back({.path = path, .bytes = {static_cast<const std::byte*>(data), size}});
  return {};
}

}  // namespace

Result<std::vector<std::string>> indexed_logs(const std::string& index_path, const Settings& settings) {
  const std::string& datadir = settings.datadir;
  const auto index =
      Owner(settings).read_file(index_path.starts_with('/') ? index_path : fmt::format("{}/{}", datadir, index_path));
  if (!index) return index.error();
  return log_files(*index, datadir);
}

Result<MappedLogs> map_logs(const std::string& index_path, const Settings& settings, std::size_t newest) {
  const auto paths = indexed_logs(index_path, settings);
  const auto rights = paths ? Owner(settings).rights() : paths.error();
  if (!rights) return rights.error();
  MappedLogs logs;
  for (const std::string& path : std::span(*paths).last(std::min(newest, paths->size())))
    if (const auto mapped = map_log(path, logs); !mapped) return Error{Errc::io, mapped.error().what};
  return logs;
}

Result<MappedLogs> map_relay_logs(const Variables& variables, const Settings& settings) {
  std::string index_path = variables.relay_log_index;
  if (index_path.empty()) {  // the server does not report a name that it chose itself
    const auto info = Owner(settings).read_file(settings.datadir + "/relay-log.info");
    if (!info && info.error().code != Errc::not_found) return info.error();
    if (!info) return Error{Errc::not_found, "this server has no relay log"};
    index_path = relay_log_name(*info) + ".index";
  }
  return map_logs(index_path, settings);
}

Result<PeerHistory> ask_primary(const Settings& settings, const PrimaryAddress& primary, Deadline deadline) {
  auto peer = ask_peer(settings, primary, deadline.within(3s));
  if (!peer || peer->writable) return peer;
  return Error{Errc::not_connected, fmt::format("{} is read-only, so it is not a primary (yet)", primary.host)};
}

Error needs_copy(const Settings& settings, const std::string& why) {
  const auto marked = IncompleteMark(settings).set_once(why);
  return marked ? Error{errc::diverged, why} : marked.error();
}

Result<std::string> find_outdated_table(LocalServer& server, std::string_view types, Deadline deadline) {
  const auto tables =
      server.ask(fmt::format("SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name FROM information_schema.TABLES "
                             "WHERE TABLE_TYPE IN ({}) AND TABLE_SCHEMA <> 'performance_schema'",
                             types),
                 deadline);
  if (!tables) return tables.error();
  for (std::size_t table = 0; table < tables->rows.size(); ++table) {
    const std::string name =
        sql_identifier(tables->text(table, "db")) + "." + sql_identifier(tables->text(table, "name"));
    const auto checked = server.ask(fmt::format("CHECK TABLE {} FOR UPGRADE", name), deadline);
    if (!checked) return checked.error();
    if (checked->rows.empty()) return Error{Errc::protocol, "CHECK TABLE has returned no verdict for " + name};
    // The last row has the verdict. For a table that was just dropped, it is "status".
    if (checked->text(checked->rows.size() - 1, "Msg_type") == "error")
      return fmt::format("{}: {}", name, checked->text(0, "Msg_text"));
  }
  return std::string();
}

Result<PeerHistory> ask_peer(const Settings& settings, const PrimaryAddress& peer, Deadline deadline) {
  auto connection = sql::Connection::open(settings.peer(peer.host, peer.port), settings.replication, deadline);
  if (!connection) return connection.error();
  const auto dialect = dialect_of(*connection, deadline);
  return dialect ? ask_history(*connection, *dialect, deadline) : dialect.error();
}

Result<GtidList> ask_position_at(const Settings& settings, const PrimaryAddress& peer, const Coordinates& place,
                                 Deadline deadline) {
  auto connection = sql::Connection::open(settings.peer(peer.host, peer.port), settings.replication, deadline);
  if (!connection) return connection.error();
  const auto answer = connection->query(
      fmt::format("SELECT BINLOG_GTID_POS({}, {})", connection->quoted(place.file), place.position), deadline);
  if (!answer) return answer.error();
  const bool reported = !answer->rows.empty() && !answer->rows.front().empty() && answer->rows.front().front();
  auto position = reported ? parse_gtids(answer->value()) : std::nullopt;
  if (position) return std::move(*position);
  return Error{Errc::not_found, fmt::format("{} does not know which transactions come before {} of its binary log {}",
                                            peer.host, place.position, place.file)};
}

Result<std::vector<ListedEvent>> listed_events(sql::Connection& server, std::string_view log, const Coordinates& from,
                                               std::size_t count, Deadline deadline) {
  const auto rows = server.query(
      fmt::format("SHOW {} EVENTS IN {} FROM {} LIMIT {}", log, server.quoted(from.file), from.position, count),
      deadline);
  if (!rows) return Error{rows.error().code == Errc::not_found ? Errc::io : rows.error().code, rows.error().what};
  std::vector<ListedEvent> events;
  for (std::size_t row = 0; row < rows->rows.size(); ++row)
    events.push_back({.offset = parse_int<std::uint64_t>(rows->text(row, "Pos")).value_or(0),
                      .type = rows->text(row, "Event_type"),
                      .info = rows->text(row, "Info")});
  return events;
}

Result<MappedLogs> map_binary_logs(LocalServer& server, const Settings& settings, Deadline deadline,
                                   std::size_t newest) {
  const auto index = server.ask("SELECT @@global.log_bin_index", deadline);
  if (!index) return index.error();
  return map_logs(index->value(), settings, newest);
}

Result<std::optional<std::string>> keep_received(LocalServer& server, const Settings& settings, const PeerHistory& peer,
                                                 const std::string& primary, const ArchivePlace& archives,
                                                 Deadline deadline, Fate fate) {
  const auto variables = server.variables(deadline);
  if (!variables) return variables.error();
  const auto logs = map_relay_logs(*variables, settings);
  if (!logs && logs.error().code == Errc::not_found) return std::optional<std::string>{};
  if (!logs) return logs.error();
  const auto errant = flavor_of(server).errant_in(logs->files, peer.state, true);
  if (!errant) return errant.error();
  if (!errant->begin) return std::optional<std::string>{};
  const auto folder = archive_errant_once(
      archives, {.settings = settings, .errant = *errant, .files = logs->files, .primary = primary, .fate = fate},
      deadline);
  if (!folder) return folder.error();
  return std::optional<std::string>{*folder};
}

namespace {

/// Errc::protocol: the primary is of a newer series.
Result<void> check_series(LocalServer& server, const PeerHistory& peer, const PrimaryAddress& primary,
                          Deadline deadline) {
  if (server.dialect().version().series() >= peer.version.series()) return {};
  const auto own = running_version(server.connection(), deadline);
  if (!own) return own.error();
  if (own->series() >= peer.version.series()) return {};
  return Error{
      Errc::protocol,
      fmt::format("{} {} cannot follow the primary {}, which runs {}: run 'systole mysql upgrade' on this node",
                  to_string(server.dialect().product()), series_of(*own), primary.host, series_of(peer.version))};
}

class SqlFollowSteps final : public FollowSteps {
 public:
  SqlFollowSteps(LocalServer& server, const Settings& settings, const Upstream& upstream, Deadline deadline, Log& log)
      : server_(server), settings_(settings), upstream_(upstream), deadline_(deadline), log_(log) {}

  Result<Variables> variables() override { return server_.variables(deadline_); }
  Result<History> received() override { return flavor_.received(server_, settings_, deadline_); }
  Result<PeerHistory> ask_primary() override { return mysql::ask_primary(settings_, primary_, deadline_); }
  Result<void> convert_position() override {
    return flavor_.convert_position(server_, settings_, primary_, deadline_, log_);
  }
  Result<void> check_fit(const PeerHistory& peer) override {
    const auto fit = check_series(server_, peer, primary_, deadline_);
    return fit ? flavor_.check_fit(server_, settings_, primary_, peer, deadline_) : fit;
  }

  Result<void> stop_receiver() override {
    const auto status = server_.replication(deadline_);
    if (!status) return status.error();
    return *status ? server_.stop_receiver(deadline_) : Result<void>();
  }
  Result<void> stop_replication() override { return flavor_.stop_replication(server_, settings_, deadline_, log_); }
  Result<History> drain() override {
    return flavor_.drain(server_, settings_, true, deadline_.within(deadline_.left() / 2));
  }
  Result<std::optional<std::string>> archive_received(const PeerHistory& peer) override {
    return keep_received(server_, settings_, peer, primary_.host, upstream_.archives, deadline_);
  }

  Result<void> change_primary(const Variables& own) override {
    if (const auto removed = remove_foreign_channels(server_, false, deadline_, log_); !removed) return removed;
    const auto via = upstream_.route(primary_);
    if (!via) return via.error();
    const std::string change =
        mysql::change_primary(server_, settings_, primary_, server_.dialect()[Phrase::by_gtid], *via);
    return flavor_.change_primary(server_, settings_, own, change, deadline_, log_);
  }
  Result<void> set_may_acknowledge(bool may) override { return server_.set_may_acknowledge(may, deadline_); }
  Result<void> start_replication() override { return server_.run(Phrase::start_both, deadline_); }

  Result<void> mark_incomplete(const std::string& why) override { return IncompleteMark(settings_).set_once(why); }
  Result<void> require_following() override { return MustFollow(settings_).set(); }
  Result<void> end_following_at(const History& position) override { return MustFollow(settings_).set_target(position); }
  void warn(const std::string& text) override { log_.warning("{}", text); }

 private:
  LocalServer& server_;
  const Flavor& flavor_ = flavor_of(server_);
  const Settings& settings_;
  const Upstream& upstream_;
  const PrimaryAddress& primary_ = upstream_.primary;
  const Deadline deadline_;
  Log& log_;
};

}  // namespace

Result<History> follow(LocalServer& server, const Settings& settings, const Upstream& upstream,
                       const MayAcknowledge& acknowledges, Deadline deadline, Log& log) {
  SqlFollowSteps steps(server, settings, upstream, deadline, log);
  const auto position = follow_primary(steps, upstream.primary.host, acknowledges);
  if (position) log.info("replicating from {}:{}", upstream.primary.host, upstream.primary.port);
  return position;
}

std::string change_primary(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                           std::string_view position, const PrimaryAddress& via) {
  const Dialect& dialect = server.dialect();
  const std::string_view prefix = dialect[Phrase::option_prefix];
  const sql::Tls tls = settings.tls_towards(primary.host);
  std::string text = fmt::format(
      "{0} {1}HOST={2}, {1}PORT={3}, {1}USER={4}, {1}PASSWORD={5}, {1}CONNECT_RETRY=1, {1}HEARTBEAT_PERIOD=1, {6}, {7}",
      dialect[Phrase::change_primary], prefix, server.quoted(via.host), via.port,
      server.quoted(settings.replication.user), server.quoted(settings.replication.password), position,
      tls_options(tls, prefix, [&](std::string_view file) { return server.quoted(file); }));
  // Without TLS, an account with caching_sha2_password needs the primary's public key to log in.
  const std::string_view key = tls.encrypts() ? std::string_view{} : dialect[Phrase::ask_public_key];
  for (const std::string_view option : {dialect[Phrase::keep_trying], key})
    if (!option.empty()) text += fmt::format(", {}", option);
  return text;
}

Result<void> remove_foreign_channels(LocalServer& server, bool includes_default, Deadline deadline, Log& log) {
  const auto is_foreign = [&](const Replication& channel) { return includes_default || !channel.name.empty(); };
  const auto running = server.channels(deadline);
  if (!running) return running.error();
  if (std::ranges::none_of(*running, is_foreign)) return {};
  for (const Replication& channel : *running)
    if (is_foreign(channel))
      if (const auto done = server.run(channel_removal(server, channel.name).front(), deadline); !done) return done;
  const auto stopped = server.channels(deadline);  // their positions are final now
  if (!stopped) return stopped.error();
  for (const Replication& channel : *stopped) {
    if (!is_foreign(channel)) continue;
    log.warning("removing the replication channel '{}' from {}:{}, which has applied up to {}:{}",
                without_controls(channel.name), without_controls(channel.host), channel.port,
                without_controls(channel.applied_to.file), channel.applied_to.position);
    if (const auto done = server.run(channel_removal(server, channel.name).back(), deadline); !done) return done;
  }
  return {};
}

std::vector<std::string> channel_removal(LocalServer& server, const std::string& name) {
  const std::string quoted = server.quoted(name);
  if (server.dialect().is_mysql())
    return {"STOP REPLICA FOR CHANNEL " + quoted, "RESET REPLICA ALL FOR CHANNEL " + quoted};
  return {"STOP SLAVE " + quoted, "RESET SLAVE " + quoted + " ALL"};
}

bool caught_up(LocalServer& server, const History& position, Deadline deadline) {
  do {
    const auto status = server.replication(deadline);
    const auto applied = server.applied(deadline);
    if (status && *status && applied && (*status)->io == IoThread::running && contains(*applied, position)) return true;
    if (status && *status && cannot_be_served(**status)) return false;
  } while (pause_for(poll_pause, deadline.at()));
  return false;
}

Result<void> note_read_only_id(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto variables = server.variables(deadline);
  if (!variables) return variables.error();
  return variables->read_only ? ReadOnlyIds(settings).add({variables->server_id}) : Result<void>();
}

Result<bool> close_opened_replica(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto replication = server.replication(deadline);
  if (!replication) return replication.error();
  if (!*replication) return false;
  if (const auto closed = server.make_read_only(settings, deadline, false); !closed) return closed.error();
  return true;
}

}  // namespace systole::mysql
