// SPDX-License-Identifier: GPL-2.0-or-later
// The statements that change something. Those that delete the relay log do so whether it was applied or not.
#include <fmt/format.h>

#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "tests/sim/agent/session.hpp"

namespace systole::sim_database {
namespace {

const sql::Table no_rows;

std::string first_literal(std::string_view text) {
  return between(text, "'", "'").value();
}

}  // namespace

void Session::run_init_file(const std::string& path) {
  const RunningAs server(nullptr);
  const std::string text = read_file(path).value();
  std::vector<std::string> state;
  for (const std::string& line : split(text, '\n'))
    if (const auto gtid = between(line, "@state, '", "'")) state.push_back(*gtid);
  ensure(execute("RESET MASTER") && set_global("gtid_slave_pos", between(text, "@position='", "'").value()) &&
         set_global("gtid_binlog_state", join(state, ",")));
}

sql::Reply Session::execute(Text statement) {
  if (statement.starts_with("SET GLOBAL ")) {
    for (const std::string& word : words(statement)) {
      const std::size_t equals = word.find('=');
      if (equals == std::string::npos) continue;
      const std::string value = mentions(word, "'") ? first_literal(word) : split(word.substr(equals + 1), ',').front();
      if (sql::Reply set = set_global(word.substr(0, equals), value); !set) return set;
    }
    return no_rows;
  }
  if (statement.starts_with("SET SESSION") || statement.starts_with("SET NAMES")) {
    logs_ = logs_ && !mentions(statement, "sql_log_bin=0");
    return no_rows;
  }
  if (statement == "BEGIN" || statement.ends_with("NULL WHERE id = 0") || statement == "ROLLBACK") return no_rows;
  if (statement == "FLUSH LOCAL PRIVILEGES") return no_rows;
  if (statement.starts_with("KILL")) return kill(parse_int<std::uint64_t>(words(statement).back()).value());
  if (statement == "FLUSH TABLES WITH READ LOCK" || statement.starts_with("BACKUP STAGE")) {
    holds_lock_ = statement != "BACKUP STAGE END";
    return no_rows;
  }
  for (const auto kind : {&Session::replicate, &Session::roll_back, &Session::write})
    if (auto reply = (this->*kind)(statement)) return std::move(*reply);
  return not_simulated(statement);
}

sql::Reply Session::set_global(Text name, const std::string& value) {
  const bool is_on = value == "ON" || value == "1";
  if (name == "read_only" && is_on) {
    if (const auto quiet = await(State::closing, [&] { return server_.waiters.empty(); }); !quiet) return quiet.error();
    std::tie(server_.read_only, server_.is_opened) = std::pair(true, false);
  } else if (name == "read_only") {
    world_.become_writable(n_);
  } else if (name == "server_id") {
    server_.id = parse_int<std::uint32_t>(value).value();
  } else if (name == "gtid_slave_pos") {
    if (server_.applier || server_.receiver.running) return refusal(1198, "run STOP SLAVE first");
    server_.replicated = mysql::parse_gtids(value).value();
  } else if (name == "gtid_binlog_state") {
    set_binlog_state(mysql::parse_gtids(value).value());
  } else if (name == "rpl_semi_sync_master_enabled") {
    world_.set_source(n_, is_on);
  } else if (name == "rpl_semi_sync_slave_enabled") {
    server_.slave_enabled = is_on;
  } else if (name == "sync_relay_log") {
    server_.set_flushing(is_on);
  } else if (const auto found = machine_.server.variables.find(name); found != machine_.server.variables.end()) {
    found->second = value;
  } else {
    return not_simulated(name);
  }
  return no_rows;
}

sql::Reply Session::kill(std::uint64_t thread) {
  if (std::ranges::count(threads(), thread, &Thread::id) == 0) return refusal(1094, "Unknown thread id");
  if (thread == receiver_thread) world_.stop_receiver(n_);
  if (thread == machine_.server.applier) server_.applier = false;
  if (thread == locking_client) {
    world_.count("lock of a client ended");
    server_.is_locked = false;
  }
  if (world_.conns_.contains(thread - first_reader)) world_.conns_[thread - first_reader].source_open = false;
  if (machine_.server.sessions.contains(thread)) machine_.server.sessions[thread]->close();
  return no_rows;
}

// ---- replication

std::optional<sql::Reply> Session::replicate(Text statement) {
  const bool receiver = !statement.ends_with("SQL_THREAD"), applier = !statement.ends_with("IO_THREAD");
  if (statement.starts_with("START SLAVE")) return start_threads(receiver, applier);
  if (statement.starts_with("STOP SLAVE")) {
    if (receiver) world_.stop_receiver(n_);
    if (applier) server_.applier = false;
    return no_rows;
  }
  if (statement != "RESET SLAVE ALL" && !statement.starts_with("CHANGE MASTER")) return std::nullopt;
  if (server_.applier || server_.receiver.running) return refusal(1198, "run STOP SLAVE first");
  if (statement.starts_with("CHANGE MASTER")) return change_master(statement);
  world_.forget_replication(n_);
  return no_rows;
}

void Session::delete_relay_log() {
  if (!server_.relay.empty()) world_.count("relay log wiped");
  server_.relay.clear();
  server_.relay_damaged = false;
  world_.check_successors();  // it would have fetched everything again before the next regular check
}

sql::Reply Session::start_threads(bool receiver, bool applier) {
  if (server_.receiver.source < 0 && !server_.applies_files) return refusal(1200, "Misconfigured slave");
  const bool was_applying = server_.applier;
  if (!was_applying && !server_.receiver.running && !server_.applies_files) {
    delete_relay_log();
    machine_.server.knows_received = true;
    // The World continues where the tables end, but a real server at gtid_slave_pos.
    if (server_.replicated != position_of(server_) && server_.log_begin == 0)
      world_.fail(fmt::format("{} replicates from '{}', but its tables end at '{}'", process_.here().name,
                              to_string(server_.replicated), to_string(position_of(server_))),
                  false);
  }
  if (receiver && server_.applies_files)
    server_.receiver.diverged = true;  // the primary has no such file
  else if (receiver && !server_.receiver.running)
    world_.start_replication(n_, server_.receiver.source);
  if (applier && !was_applying) machine_.server.applier = ++machine_.server.last_thread;
  server_.applier = (was_applying || applier) && !server_.applier_failed;
  world_.apply_some(n_);
  return no_rows;
}

sql::Reply Session::change_master(Text statement) {
  Receiver& receiver = server_.receiver;
  receiver.diverged = receiver.is_denied = false;
  server_.applies_files = mentions(statement, "RELAY_LOG_POS=");
  if (mentions(statement, "MASTER_DELAY=0")) server_.delays = false;
  if (const auto host = between(statement, "MASTER_HOST='", "'")) receiver.source = world_.index_of(*host);
  if (const auto password = between(statement, "MASTER_PASSWORD='", "'")) receiver.password = as_password(*password);
  if (!server_.applies_files) {
    delete_relay_log();
    return no_rows;
  }
  world_.count("drain from files");
  if (server_.relay_damaged || !statement.ends_with(fmt::format("={}", log_file_of({}).size())))
    world_.fail(process_.here().name + " skips a part of its relay log", false);
  return no_rows;
}

// ---- transactions

sql::Reply Session::commit(Trx::Kind kind, const std::function<void(std::uint64_t id)>& apply) {
  const auto is_free = [&] {
    return !server_.is_locked && std::ranges::none_of(machine_.server.sessions,
                                                      [](const auto& each) { return each.second->blocks_writers(); });
  };
  if (const auto free = await(State::waits_for_lock, is_free); !free) return free.error();
  if (user_ != "root" && server_.read_only) return refusal(1290, "The server is running with the --read-only option");
  if (!logs_ || (user_ != "root" && server_.is_opened)) return no_rows;
  const std::uint64_t id = world_.append(n_, false);
  server_.log.back().kind = kind;
  if (apply) apply(id);
  last_commit_ = position_of(server_);
  const auto done = await(State::commits, [&, count = server_.log.size()] { return server_.committed >= count; });
  return done ? sql::Reply(no_rows) : done.error();
}

std::optional<sql::Reply> Session::write(Text statement) {
  using enum Trx::Kind;
  if (statement.starts_with("INSERT INTO systole.record"))
    return commit(rows,
                  [&](std::uint64_t id) { world_.rows_[id] = mysql::parse_record(first_literal(statement)).value(); });
  if (statement.ends_with("PASSWORD EXPIRE NEVER")) return commit(definition);
  if (statement.starts_with("ALTER USER"))
    return commit(definition, [&](std::uint64_t id) {
      Account next{world_.account_on(n_).state, {}};
      for (std::size_t at = 0; (at = statement.find("USING", at + 1)) != Text::npos;)
        next.passwords.push_back(as_hashed_password(first_literal(statement.substr(at))));
      world_.accounts_[id] = next;
    });
  if (statement.starts_with("REPLACE INTO systole.password"))
    return commit(rows, [&](std::uint64_t id) {
      const mysql::AccountState state{mysql::parse_password_round(first_literal(statement)).value(),
                                      statement.ends_with("true)")};
      world_.accounts_[id] = {state, world_.account_on(n_).passwords};
    });
  if (statement.starts_with("CREATE") || statement.starts_with("GRANT") || statement.starts_with("DROP "))
    return commit(definition);
  return mentions(statement, "systole.canary") ? std::optional(commit(rows)) : std::nullopt;
}

/// The statements with which errant transactions are undone.
std::optional<sql::Reply> Session::roll_back(Text statement) {
  Machine::Stored& data = machine_.data;
  std::vector<Trx>& log = server_.log;
  if (statement.starts_with("START TRANSACTION")) {
    snapshot_ = server_.committed;
  } else if (statement.starts_with("BINLOG")) {
    const std::uint64_t id = parse_int<std::uint64_t>(trim(first_literal(statement))).value();
    if (id != 0 && (++undone_ > log.size() || log[log.size() - undone_].id != id))
      return refusal(1032, "Can't find record");
  } else if (statement.starts_with("INSERT INTO systole.rejoin")) {
    rejoin_row_ = first_literal(statement);
  } else if (mentions(statement, "systole.rejoin")) {
    data.rejoin_row = statement.starts_with("CREATE") ? std::optional("") : std::nullopt;
  } else if (statement == "COMMIT") {
    if (rejoin_row_.empty()) return no_rows;
    world_.count("errant transactions rolled back");
    data.rejoin_row = std::exchange(rejoin_row_, "");
    data.undone.assign(log.end() - static_cast<std::ptrdiff_t>(undone_), log.end());
    log.resize(server_.committed = log.size() - std::exchange(undone_, 0));
  } else if (statement == "RESET MASTER") {
    if (server_.log_begin < log.size()) data.first_logged = server_.log_begin;
    server_.log_begin = log.size();
    data.undone.clear();
  } else {
    return std::nullopt;
  }
  return no_rows;
}

/// The World derives the state from the log, so the transactions that it names count as logged again.
void Session::set_binlog_state(const mysql::GtidList& state) {
  if (!state.empty() && position_of(state) != position_of(server_))
    world_.fail(fmt::format("{} takes the state '{}', but its tables end at '{}'", process_.here().name,
                            to_string(state), to_string(position_of(server_))),
                false);
  std::size_t& begin = server_.log_begin;
  while (begin > machine_.data.first_logged && has_transaction(state, gtid_of(server_.log[begin - 1]))) --begin;
}

}  // namespace systole::sim_database
