// SPDX-License-Identifier: GPL-2.0-or-later
// The requests are described in "Replication Protocol" of MySQL's source documentation, and in "COM_BINLOG_DUMP" of
// MariaDB's knowledge base.
#include "agents/mysql/follower_sql/source_server.hpp"

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <boost/algorithm/hex.hpp>

#include "agents/mysql/backup/row_copy.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/sql/literal.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration source_login_timeout = 5s, log_part_timeout = 30min;
constexpr std::size_t log_part_bytes = 256 << 10;

std::string eight_bytes(std::uint64_t number) {
  return four_bytes(number) + four_bytes(number >> 32);
}

/// {count 8}, and for each origin {UUID 16, count 8} and {first 8, end 8} of each interval. If there are tags, the
/// first count is marked, and each UUID is followed by {twice the length 1, tag}.
std::string encoded_set(const GtidSet& set) {
  const std::vector<std::string> origins = split(to_string(set), ',');
  const auto has_tag = [](const std::string& origin) { return origin.at(origin.find(':') + 1) > '9'; };
  const bool has_tags = std::ranges::any_of(origins, has_tag);
  std::string bytes = eight_bytes(has_tags ? 1ULL << 56 | origins.size() << 8 | 1 : origins.size());
  for (const std::string& origin : origins) {
    std::vector<std::string> parts = split(origin, ':');
    std::erase(parts[0], '-');
    const std::string tag = has_tag(origin) ? parts[1] : "";
    bytes += boost::algorithm::unhex(parts[0]) + (has_tags ? static_cast<char>(2 * tag.size()) + tag : "");
    parts.erase(parts.begin(), parts.begin() + (tag.empty() ? 1 : 2));
    bytes += eight_bytes(parts.size());
    for (const std::string& interval : parts) {
      const std::vector<std::string> ends = split(interval, '-');
      bytes += eight_bytes(std::stoull(ends.front())) + eight_bytes(std::stoull(ends.back()) + 1);
    }
  }
  return bytes;
}

Coordinates place_in(const std::string& file, const std::string& offset, FirstError& error) {
  const auto number = parse_int<std::uint64_t>(offset);
  if (file.empty() || !number) error.note({Errc::refused, "the source writes no binary log"});
  return {file, number.value_or(0)};
}

History history_in(const std::string& text, FirstError& error) {
  const History history = parse_history(text).value_or(History());
  if (history.empty()) error.note({Errc::protocol, "the source does not report its GTIDs"});
  return history;
}

}  // namespace

std::string to_string(const SourceAccess& access) {
  const std::string trust = !access.ca.empty()             ? access.ca
                            : !access.fingerprints.empty() ? join(access.fingerprints, ",")
                            : access.encrypts              ? "unverified"
                                                           : "unencrypted";
  return fmt::format("{};{};{}", join(access.hosts, ","), access.administrator, trust);
}

std::optional<SourceAccess> parse_source_access(const std::string& text) {
  const std::vector<std::string> parts = split(text, ';');
  if (parts.size() != 3 || parts[2].empty()) return std::nullopt;
  const std::string& trust = parts[2];
  SourceAccess access{.hosts = split(parts[0], ','),
                      .is_cluster = parts[1].empty(),
                      .encrypts = trust != "unencrypted",
                      .administrator = parts[1]};
  if (trust.starts_with('/'))
    access.ca = trust;
  else if (access.encrypts && trust != "unverified")
    access.fingerprints = split(trust, ',');
  return access;
}

Result<sql::Connection> connect_to_source(const SourceAccess& access, const std::string& host, Product product) {
  const std::size_t colon = host.rfind(':');
  sql::Endpoint endpoint{
      {}, host.substr(0, colon), parse_int<unsigned>(host.substr(colon + 1)).value_or(0), {}, product};
  endpoint.tls.required = access.encrypts;
  endpoint.tls.ca = access.ca;
  endpoint.tls.verifies_host = !access.ca.empty();
  endpoint.tls.is_pinned = !access.fingerprints.empty();
  for (std::size_t next = 0;;) {
    if (endpoint.tls.is_pinned) endpoint.tls.fingerprint = access.fingerprints[next++];
    const Deadline deadline = Deadline::in(source_login_timeout);
    auto opened = sql::Connection::open(endpoint, access.account, deadline);
    if (!opened && opened.error().code == Errc::not_connected && next < access.fingerprints.size()) continue;
    if (!opened)
      return Error{opened.error().code == Errc::invalid ? Errc::protocol : opened.error().code, opened.error().what};
    for (const auto& [option, value] : {std::pair{TCP_KEEPIDLE, 5}, {TCP_KEEPINTVL, 1}, {TCP_USER_TIMEOUT, 20'000}})
      ::setsockopt(opened->descriptor(), IPPROTO_TCP, option, &value, sizeof value);
    return opened;
  }
}

bool is_replicating(Dialogue& server) {
  const sql::Table appliers = server.ask(
      "SELECT 1 FROM /*M! information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'SLAVES_RUNNING' AND "
      "VARIABLE_VALUE > 0 */ /*!50702 performance_schema.replication_applier_status WHERE SERVICE_STATE = 'ON' */");
  return !appliers.rows.empty();
}

Result<SourceServer> SourceServer::connect(SourceAccess& access, Product product, FirstError& error) {
  std::vector<std::string> failures;
  for (std::string& host : access.hosts) {
    auto opened = connect_to_source(access, host, product);
    if (!opened && !access.is_cluster) return opened.error();
    const auto about = opened ? opened->query(fmt::format("SELECT {}, ({}) AS v", read_only_flag, version_query),
                                              Deadline::in(short_statement))
                              : sql::Failure(opened.error());
    if (!about || (access.is_cluster && about->value() != "0")) {
      failures.push_back(about ? host + " is not the primary" : about.error().what);
      continue;
    }
    std::swap(host, access.hosts.front());
    SourceServer server({std::move(*opened), error}, access);
    const auto found = version_in(about->text(0, "v"));
    if (!found || found->product != product)
      return Error{Errc::refused, fmt::format("the source runs {}, but this machine has {}: only a dump leads from one "
                                              "product to the other",
                                              about->text(0, "v"), to_string(product))};
    server.version = *found;
    server.dialect_ = Dialect::nearest(*found);
    server.session.script(fmt::format("{}; SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ", exact_reading));
    return error.result(std::move(server));
  }
  return Error{Errc::not_connected, join(failures, "; ")};
}

std::optional<Dialogue> SourceServer::another_session() {
  if (session.error.is_set()) return std::nullopt;
  auto opened = connect_to_source(access_, access_.hosts.front(), version.product);
  if (opened) return Dialogue{std::move(*opened), session.error};
  session.error.note(opened.error());
  return std::nullopt;
}

bool SourceServer::is_read_only() {
  return session.ask(fmt::format("SELECT {}", read_only_flag)).value() == "1";
}

SourcePosition SourceServer::committed() {
  FirstError& error = session.error;
  if (!access_.is_cluster) {
    const sql::Table end = session.ask(std::string(dialect_[Phrase::show_log]));
    return {.place = log_end_.emplace(place_in(end.text(0, "File"), end.text(0, "Position"), error))};
  }
  const sql::Table end = session.ask(std::string(dialect_[Phrase::committed_end]));
  const std::string_view question = dialect_[Phrase::log_position];
  const sql::Table row = session.ask(fmt::format("SELECT {},{}", read_only_flag, question.substr(question.find(' '))));
  const auto record = parse_record(row.text(0, "record"));
  if (row.value() != "0" || !record) error.note({Errc::not_connected, access_.hosts.front() + " is not the primary"});
  cluster_ = {.origin = std::to_string(record ? record->rewinds : 0), .gtids = history_in(row.text(0, "state"), error)};
  if (cluster_.gtids.list.empty()) return cluster_;
  return {cluster_.origin, place_in(end.text(0, "Value"), end.text(1, "Value"), error)};
}

/// Even after the snapshot's flush has given up, all users of a table would wait until a statement that uses it has
/// ended, or a dump has unlocked it. If the server reports locks at all, it reports those of the question for them.
void SourceServer::expect_no_long_statement() {
  const sql::Table running =
      session.ask(fmt::format("SELECT ID FROM {} WHERE INFO IS NOT NULL AND TIME > 1", process_list));
  const auto holders = session.attempt(
      fmt::format("SELECT PROCESSLIST_ID, LOCK_TYPE IN ('SHARED_READ_ONLY', 'SHARED_NO_READ_WRITE') FROM {} WHERE "
                  "OBJECT_TYPE <> 'USER LEVEL LOCK'",
                  locks_and_owners));
  const auto refuse = [&](const std::optional<std::string>& id) {
    session.error.note(
        {Errc::refused,
         "the snapshot waits for a long statement or a table lock on the source, in the session " + id.value_or("")});
  };
  if (!holders || holders->rows.empty()) {
    if (!running.rows.empty()) refuse(running.rows.front().front());
    return;
  }
  for (const auto& row : holders->rows)
    if (row.back() == "1" || std::ranges::contains(running.rows, std::vector{row.front()})) refuse(row.front());
}

SourcePosition SourceServer::begin_snapshot(const std::function<void()>& lock_tables) {
  constexpr const char* begin = "START TRANSACTION WITH CONSISTENT SNAPSHOT";
  FirstError& error = session.error;
  SourcePosition at;
  if (traits_of(version.product).locates_snapshots) {
    if (lock_tables) lock_tables();
    const sql::Table end = session.script(fmt::format("{}; {}", begin, dialect_[Phrase::snapshot_position]));
    const auto cell = [&](std::size_t row) { return row < end.rows.size() ? end.rows[row].back().value_or("") : ""; };
    at.place = place_in(cell(0), cell(1), error);
    const auto question = fmt::format("SELECT BINLOG_GTID_POS({}, {})", sql_literal(cell(0)), at.place.position);
    if (access_.is_cluster) at.gtids = history_in(session.ask(question, log_part_timeout).value(), error);
  } else {
    expect_no_long_statement();
    // In one packet, so that the lock does not last for a round trip.
    const sql::Table end =
        session.script(fmt::format("SET wait_timeout = 3; FLUSH TABLES WITH READ LOCK; {}; {}{}", begin,
                                   dialect_[Phrase::show_log], lock_tables ? "" : "; UNLOCK TABLES"));
    if (lock_tables) lock_tables();
    if (lock_tables) session.ask("UNLOCK TABLES");
    const auto cell = [&](std::size_t i) {
      return end.rows.empty() || end.rows[0].size() < 5 ? "" : end.rows[0][i].value_or("");
    };
    at.place = place_in(cell(0), cell(1), error);
    if (access_.is_cluster) at.gtids = history_in(cell(4), error);
  }
  return at;
}

SourcePosition SourceServer::with_snapshot(const std::function<void(Snapshot&)>& read) {
  // If the link dies, the source must not keep the locks for long.
  const std::string limits = "SET lock_wait_timeout = 1, wait_timeout = 300, net_write_timeout = 300";
  std::vector<std::string> locks;
  for (const DumpedTable& table : list_tables(session))
    if (table.needs_lock) locks.push_back(table.name.quoted() + " READ");
  Snapshot snapshot{session, access_.kind(), locks.empty() ? std::nullopt : another_session(), "ROLLBACK TO unlocked"};
  std::function<void()> lock_tables;
  if (snapshot.locked) {
    snapshot.locked->script(fmt::format("{}; {}", exact_reading, limits));
    lock_tables = [&] { snapshot.locked->ask("LOCK TABLES " + join(locks, ", ")); };
  }
  session.ask(limits);
  SourcePosition at = begin_snapshot(lock_tables);
  session.script("SET wait_timeout = 28800; SAVEPOINT unlocked");
  if (access_.is_cluster) at.origin = committed().origin;
  read(snapshot);
  session.ask("COMMIT");
  return at;
}

/// The source refuses a reader with the same error if its log is damaged. The copy is needed most then.
bool SourceServer::has_purged(const SourcePosition& from) {
  const sql::Table files = session.ask("SHOW BINARY LOGS");
  const std::string first = files.value();
  for (std::size_t i = 0; i + 1 < files.rows.size() && !access_.is_cluster; ++i)  // a power loss can shorten a file
    if (files.text(i, "Log_name") == from.place.file)
      return parse_int<std::uint64_t>(files.text(i, "File_size")).value_or(UINT64_MAX) < from.place.position;
  if (!access_.is_cluster) return is_before(from.place, {first, 0});
  const auto purged = parse_history(
      session
          .ask(fmt::format("SELECT /*M! BINLOG_GTID_POS({}, 4), */ {}", sql_literal(first), dialect_[Phrase::purged]))
          .value());
  return purged && !contains(from.gtids, *purged);
}

void SourceServer::seek(const std::string& position) {
  constexpr std::uint8_t by_place = 0x12, by_set = 0x1e;
  FirstError& error = session.error;
  const auto from = parse_source_position(position);
  if (!from) return error.note({errc::diverged, "the position in the table systole.source_state is damaged"});
  if (access_.is_cluster && (from->origin != cluster_.origin || diverged(from->gtids, cluster_.gtids)))
    return error.note({errc::diverged, "the source has another history now, as after a restore or a forced promotion"});
  if (const auto end = std::exchange(log_end_, std::nullopt); end && is_before(*end, from->place))
    return error.note({errc::diverged, "the source's binary log was reset"});  // read_log() would have nothing to do
  if (replayer_ && position == delivered_) return;
  if (has_purged(*from)) {
    list_tables(session);  // its error comes first, so that the old data stays while no new copy can be made
    error.note({errc::archive_ended, "the source no longer has a part of its log that is needed"});
  }
  auto log = another_session();
  if (!log) return;
  if (access_.is_cluster) log->ask("USE systole");  // see Connection::read_log()
  const bool has_list = !from->gtids.list.empty(), has_set = !from->gtids.set.empty();
  log->ask(fmt::format("{0}, @master_heartbeat_period = {1}, @source_heartbeat_period = {1}{2}",
                       sql::log_reader_settings, 1s / 1ns,
                       has_list ? fmt::format(", @slave_connect_state = '{}'", to_string(from->gtids)) : ""));
  if (!access_.is_cluster && from->place.position > UINT32_MAX)
    error.note({errc::archive_ended, "a binary log cannot be read from beyond 4 GiB"});
  if (error.is_set()) return;
  // The source ends an earlier connection with the same id.
  const std::string id = std::string(2, '\0') + four_bytes(text_fingerprint(access_.account.user));
  const std::string set = has_set ? encoded_set(from->gtids.set) : "";
  const std::string request = has_set ? id + four_bytes(0) + eight_bytes(log_magic_bytes) + four_bytes(set.size()) + set
                              : has_list ? four_bytes(log_magic_bytes) + id
                                         : four_bytes(from->place.position) + id + from->place.file;
  log_ = std::move(log->connection);
  if (const auto sent = log_->request_log(has_set ? by_set : by_place, request); !sent) error.note(sent.error());
  replayer_.emplace(*from);
  delivered_ = position;
}

ReplaySteps SourceServer::read_log(const SourcePosition& end) {
  FirstError& error = session.error;
  ReplaySteps steps;
  while (!error.is_set() && steps.empty() && !replayer_->has_reached(end)) {
    std::size_t bytes = 0;
    const auto take = [&](std::string_view event) {
      if (const auto read = replayer_->read(event, steps); !read) error.note(read.error());
      return !error.is_set() && !replayer_->has_reached(end) && (bytes += event.size()) < log_part_bytes;
    };
    if (const auto read = log_->read_events(take, Deadline::in(log_part_timeout)); !read)
      error.note({Errc::io, read.error().what});
  }
  for (const ReplayStep& step : steps)
    if (step.kind == ReplayStep::Kind::end) delivered_ = step.text;
  return steps;
}

}  // namespace systole::mysql
