// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/mysql-replication/heartbeat.hpp"

#include <fmt/format.h>

#include "agents/kit/resident.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "agents/ocf/mysql-replication/observe.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql_replication {

namespace {

constexpr Duration timeout_min = 1s, idle_pause = 1s, table_timeout = 5s;
constexpr std::size_t statement_bytes_compared = 30;
constexpr std::int64_t old_row_us = 86'400'000'000;  // one day: older rows of other servers are deleted

std::string pid_file(const Settings& settings) {
  return settings.state + ".heartbeat";
}

class Writer {
 public:
  Writer(Log& log, const Settings& settings)
      : log_(log), settings_(settings), timeout_(std::max(settings.heartbeat_interval, timeout_min)) {}

  [[noreturn]] void run() {
    for (Time next = boot_time();;) {
      const bool wrote = beat();
      next = std::max(next + (wrote ? settings_.heartbeat_interval : idle_pause), boot_time());
      pause_for(next - boot_time(), next);
    }
  }

 private:
  /// Returns false if nothing may be written here now.
  bool beat() {
    if (!connection_ && !connect()) return false;
    if (still_waits()) return true;
    const auto id = writable_id();
    if (!id) return false;
    if (!pruned_) prune(*id);
    if (connection_) write(*id);
    return true;
  }

  bool connect() {
    const Deadline deadline = Deadline::in(timeout_);
    auto opened = sql::Connection::open(settings_.server.local(), settings_.server.control, deadline);
    if (!opened) {
      complain(opened.error().what);
      return false;
    }
    connection_.emplace(std::move(*opened));
    pruned_ = false;
    // This needs BINLOG ADMIN, unless the server uses the row format anyway.
    static_cast<void>(connection_->query("SET SESSION binlog_format=ROW", deadline));
    const auto format = ask("SELECT @@session.binlog_format", deadline);
    if (format && lower(format->value()) == "row") return true;
    if (format)
      complain(
          "no heartbeat is written, because the binary log does not use the row format and BINLOG ADMIN is not "
          "granted");
    connection_.reset();
    return false;
  }

  /// Returns whether a session that was given up, because it did not answer, still waits for a replica.
  bool still_waits() {
    if (!waiting_) return false;
    // After a restart of the server the id may belong to another session, so its statement is compared, too.
    const auto found =
        ask(fmt::format("SELECT COUNT(*) FROM {} WHERE ID = {} AND LEFT(INFO, {}) = {}", mysql::process_list,
                        waiting_->id, waiting_->does.size(), connection_->quoted(waiting_->does)),
            Deadline::in(timeout_));
    if (!found || found->value() != "0") return true;
    waiting_.reset();
    return false;
  }

  std::optional<std::string> writable_id() {
    const Deadline deadline = Deadline::in(timeout_);
    const auto answer = ask(fmt::format("SELECT {} AS ro, @@global.server_id AS id", mysql::read_only_flag), deadline);
    if (!answer || answer->text(0, "ro") != "0") return std::nullopt;
    const auto dialect = mysql::dialect_of(*connection_, deadline);
    if (!dialect) return std::nullopt;
    const auto replicates = ask(std::string((*dialect)[mysql::Phrase::show_connections]), deadline);
    if (!replicates || !replicates->rows.empty()) return std::nullopt;
    return answer->text(0, "id");
  }

  void prune(const std::string& id) {
    const auto done = ask(fmt::format("DELETE FROM {} WHERE server_id <> {} AND ts < {} AND NOT {}",
                                      settings_.heartbeat_table, id, wall_us() - old_row_us, mysql::read_only_flag),
                          Deadline::in(timeout_));
    pruned_ = done.has_value();
    if (!done && connection_ && done.error().is_missing_table()) make_table();
  }

  void write(const std::string& id) {
    const auto done =
        ask(fmt::format("INSERT INTO {} (server_id, ts) SELECT {}, {} FROM DUAL WHERE NOT {} ON DUPLICATE "
                        "KEY UPDATE ts = VALUES(ts)",
                        settings_.heartbeat_table, id, wall_us(), mysql::read_only_flag),
            Deadline::in(timeout_));
    if (done) return complaint_.clear();
    if (connection_ && done.error().is_missing_table()) return make_table();
    complain(done.error().what);
  }

  void make_table() {
    const std::string database = settings_.heartbeat_table.substr(0, settings_.heartbeat_table.find('.'));
    for (const std::string& statement :
         {"CREATE DATABASE IF NOT EXISTS " + database,
          fmt::format("CREATE TABLE IF NOT EXISTS {} (server_id INT UNSIGNED PRIMARY KEY, ts BIGINT UNSIGNED NOT NULL) "
                      "ENGINE=InnoDB COMMENT='microseconds since 1970 of each primary; replicas tell their lag by it'",
                      settings_.heartbeat_table)}) {
      if (!connection_) return;
      if (const auto made = ask(statement, Deadline::in(table_timeout)); !made) return complain(made.error().what);
    }
    log_.notice("made the table {}", settings_.heartbeat_table);
  }

  /// A connection that missed its deadline is closed. Its session may still wait in the server; nothing is written
  /// meanwhile.
  sql::Reply ask(const std::string& statement, Deadline deadline) {
    const unsigned long id = connection_->thread_id();
    auto answer = connection_->query(statement, deadline);
    if (answer || answer.error().code == Errc::invalid || answer.error().code == Errc::permission) return answer;
    connection_.reset();
    if (!waiting_) waiting_ = Waiting{.id = id, .does = statement.substr(0, statement_bytes_compared)};
    return answer;
  }

  void complain(const std::string& what) {
    if (what == complaint_) return;
    complaint_ = what;
    log_.warning("heartbeat: {}", what);
  }

  Log& log_;
  const Settings& settings_;
  Duration timeout_;
  std::optional<sql::Connection> connection_;
  struct Waiting {
    unsigned long id = 0;
    std::string does;  // the beginning of its statement
  };
  std::optional<Waiting> waiting_;
  bool pruned_ = false;
  std::string complaint_;
};

}  // namespace

bool heartbeat_lives(const Settings& settings) {
  return agents::may_be_running(pid_file(settings));
}

Result<void> launch_heartbeat(agents::Call& call, const Settings& settings) {
  if (auto ended = end_heartbeat(settings); !ended) return ended;
  const auto child = agents::launch_resident(call, "heartbeat", pid_file(settings), [&](agents::Call& own) {
    Writer(own.log(), settings).run();
    return 0;
  });
  if (!child) return child.error();
  return {};
}

Result<void> end_heartbeat(const Settings& settings) {
  return end_background(pid_file(settings));
}

}  // namespace systole::mysql_replication
