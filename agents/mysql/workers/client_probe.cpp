// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/workers/client_probe.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "agents/mysql/protocol/errors.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "common/wire/codec.hpp"

namespace systole::mysql {
namespace {

// An open connection may lead to a machine that has lost the address, so it is soon given up for a new one.
constexpr Duration login_timeout = 2s, old_connection_timeout = 1s, statement_timeout = 4s;
constexpr Duration overrun = 1s;  // a timeout that is noticed later than this says nothing about the server
// A statement that waits for a lock ends by itself. A commit that waits holds the row, so there is at most one.
constexpr const char* lock_timeouts = "SET SESSION lock_wait_timeout=3, innodb_lock_wait_timeout=0";
constexpr Duration shortest_row_wait = 1500ms;  // of a server that takes 0 for 1 s, and checks that once a second
constexpr const char* canary_write = "UPDATE systole.canary SET written = UTC_TIMESTAMP(6) WHERE id = 1";
constexpr const char* write_of_no_row = "UPDATE systole.canary SET written = NULL WHERE id = 0";
constexpr const char* table_locks = "SHOW OPEN TABLES FROM systole LIKE 'canary'";

std::string unfinished_writes() {
  return fmt::format(
      "SELECT COUNT(*) FROM {} WHERE INFO LIKE 'UPDATE systole.canary %' AND USER = SUBSTRING_INDEX(USER(), '@', 1)",
      process_list);
}

/// Returns whether the server refuses only this account or this table, which says nothing about other clients.
bool concerns_only_canary(const sql::Failure& error) {
  constexpr unsigned table_denied = 1142, column_denied = 1143, account_limit = 1226;
  return error.code == Errc::permission || error.is_missing_table() || error.number == table_denied ||
         error.number == column_denied || error.number == account_limit;
}

struct ProbeRequest {
  Attempt attempt;
  sql::Endpoint endpoint;
  sql::Account account;
  bool needs_writable = false;
  template <class Archive>
  void fields(Archive& a) {
    sql::Tls& tls = endpoint.tls;
    a(attempt.logs_in)(attempt.writes)(needs_writable)(endpoint.host)(endpoint.port)(account.user)(account.password);
    a(tls.required)(tls.ca)(tls.cert)(tls.key)(tls.verifies_host)(tls.is_pinned)(endpoint.product);
  }
};

struct ProbeAnswer {
  std::uint8_t kind = 0;
  std::string why;
  template <class Archive>
  void fields(Archive& a) {
    a(kind)(why);
  }
};

class CanaryClient {
 public:
  AttemptResult attempt(const ProbeRequest& request) {
    using enum AttemptResult::Kind;
    const bool is_new = request.attempt.logs_in || !connection_;
    if (is_new) {
      // The old connection stays open: a new client would not find its place free either.
      const Deadline deadline = Deadline::in(login_timeout);
      auto opened = sql::Connection::open(request.endpoint, request.account, deadline);
      if (!opened) {
        const Errc code = opened.error().code;
        if (code != sql::no_free_connection) connection_.reset();
        // A refusal such as that by init_connect may apply to all clients, or only to this account.
        if (code == Errc::not_found || (code == Errc::invalid && request.needs_writable))
          return {unknown, opened.error().what};
        if (code == Errc::permission || code == Errc::invalid) return {served};  // the server has answered
        if (code == sql::no_free_connection) return {request.needs_writable ? no_room : served, opened.error().what};
        return failed(no_connection, opened.error(), deadline);
      }
      if (!request.needs_writable) return {served};
      connection_.emplace(std::move(*opened));
      may_write_ = true;
    }
    const Deadline deadline = Deadline::in(is_new ? statement_timeout : old_connection_timeout + row_wait_);
    const auto written = may_write_ ? write(request.attempt.writes, is_new, deadline) : check_writable(deadline);
    if (written) return {served};
    if (written.error().code == errc::locked) return {unknown, written.error().what};
    connection_.reset();
    return failed(is_new ? no_write : no_connection, written.error(), deadline);
  }

 private:
  static AttemptResult failed(AttemptResult::Kind kind, const Error& error, Deadline deadline) {
    return {boot_time() > deadline.at() + overrun ? AttemptResult::Kind::unknown : kind, error.what};
  }

  Result<void> check_writable(Deadline deadline) {
    const auto read_only =
        connection_->query(fmt::format("SELECT {}, /*M! @@global.tx_read_only + */ "
                                       "/*!80000 @@global.transaction_read_only + */ 0 AS by_default",
                                       read_only_flag),
                           deadline);
    if (!read_only) return concerns_only_canary(read_only.error()) ? Result<void>() : read_only.error();
    if (read_only->text(0, "by_default") == "1")
      return Error{Errc::refused, "the global transaction_read_only or tx_read_only is on; turn it off"};
    return read_only->value() == "0" ? Result<void>() : Error{Errc::refused, "the server is read-only"};
  }

  /// It asks first, because the account may have the right to write to a read-only server.
  Result<void> write(bool really, bool is_new, Deadline deadline) {
    constexpr unsigned lock_wait_timeout = 1205;
    if (const auto writable = check_writable(deadline); !writable) return writable;
    if (is_new) {
      if (const auto set = connection_->query(lock_timeouts, deadline); !set) return judge(set.error());
      const auto timeout = connection_->query("SELECT @@innodb_lock_wait_timeout", deadline);
      if (!timeout) return judge(timeout.error());
      row_wait_ = timeout->value() == "0" ? 0s : shortest_row_wait;
    }
    const auto table = connection_->query(table_locks, deadline);
    if (!table) return judge(table.error());
    if (!table->rows.empty() && table->text(0, "In_use") != "0") {
      const auto foreign = check_lock_is_foreign(deadline);
      return foreign ? Error{errc::locked, "a session has locked the table systole.canary"} : foreign;
    }
    if (really) {
      const auto written = connection_->query(canary_write, deadline);
      if (written) return {};
      if (written.error().number != lock_wait_timeout) return judge(written.error());
      if (const auto foreign = check_lock_is_foreign(deadline); !foreign) return foreign;
    }
    // This needs the locks that any write needs, but no row, and it is never logged.
    for (const char* const statement : {"BEGIN", write_of_no_row, "ROLLBACK"})
      if (const auto done = connection_->query(statement, deadline); !done) return judge(done.error());
    return {};
  }

  /// An account that may read the table can lock it or its row. A lock matters only if an earlier commit of the canary
  /// has it.
  Result<void> check_lock_is_foreign(Deadline deadline) {
    const auto unfinished = connection_->query(unfinished_writes(), deadline);
    if (!unfinished || unfinished->value() != "0") return Error{Errc::timeout, "a write does not complete"};
    return {};
  }

  Result<void> judge(const sql::Failure& error) {
    may_write_ = !concerns_only_canary(error);
    if (!may_write_) return {};
    return Error{error.code, error.code == Errc::timeout
                                 ? "a write does not complete"
                                 : "a write fails" + error.what.substr(error.what.find("':") + 1)};
  }

  std::optional<sql::Connection> connection_;
  Duration row_wait_{};
  bool may_write_ = true;
};

}  // namespace

void ClientProbe::begin(const Attempt& attempt, const sql::Endpoint& endpoint, const sql::Account& account,
                        bool needs_writable) {
  const auto client = std::make_shared<CanaryClient>();  // only the child process uses it, for all its attempts
  worker_.ask(
      wire::encode(ProbeRequest{attempt, endpoint, account, needs_writable}), [client](const std::string& question) {
        const auto request = wire::decode<ProbeRequest>(question);
        AttemptResult result = request ? client->attempt(*request) : AttemptResult{.why = "its settings are too long"};
        std::ranges::replace(result.why, '\'', '`');  // a report cannot contain quotes
        return wire::encode(ProbeAnswer{static_cast<std::uint8_t>(result.kind), result.why});
      });
}

std::optional<AttemptResult> ClientProbe::result() {
  const auto message = worker_.answer();
  if (!message) return std::nullopt;
  const auto answer = wire::decode<ProbeAnswer>(*message ? **message : "");
  if (answer && answer->kind <= static_cast<std::uint8_t>(AttemptResult::Kind::no_room))
    return AttemptResult{static_cast<AttemptResult::Kind>(answer->kind), words_for_report(answer->why)};
  end();
  return AttemptResult{.why = "its process has failed"};
}

}  // namespace systole::mysql
