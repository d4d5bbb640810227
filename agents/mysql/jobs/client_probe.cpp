// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/jobs/client_probe.hpp"

#include <algorithm>

#include "common/wire/codec.hpp"

namespace systole::mysql {
namespace {

// An open connection may lead to a machine that has lost the address, so it is soon given up for a new one.
constexpr Duration login_timeout = 2s, old_connection_timeout = 1s, statement_timeout = 4s;
constexpr Duration overrun = 1s;  // a timeout that is noticed later than this says nothing about the server
// A statement that waits for a lock ends by itself. A commit that waits holds the row, so there is at most one.
constexpr const char* canary_write =
    "/*M! SET STATEMENT lock_wait_timeout=3, innodb_lock_wait_timeout=3 FOR */ UPDATE systole.canary SET written = "
    "UTC_TIMESTAMP(6) WHERE id = 1";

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
  AttemptResult attempt(const ProbeRequest& order) {
    using enum AttemptResult::Kind;
    const bool is_new = order.attempt.logs_in || !connection_;
    if (is_new) {
      connection_.reset();
      const Deadline deadline = Deadline::in(login_timeout);
      auto opened = sql::Connection::open(order.endpoint, order.account, deadline);
      if (!opened) {
        const Errc code = opened.error().code;
        if (code == Errc::not_found) return {unknown, opened.error().what};
        if (code == Errc::permission || code == Errc::invalid) return {served};  // the server has answered
        if (code == sql::no_free_connection) return {order.needs_writable ? no_write : served, opened.error().what};
        return failed(no_connection, opened.error(), deadline);
      }
      if (!order.needs_writable) return {served};
      connection_.emplace(std::move(*opened));
      may_write_ = true;
    }
    const Deadline deadline = Deadline::in(is_new ? statement_timeout : old_connection_timeout);
    const auto written = write(order.attempt.writes, deadline);
    if (written) return {served};
    connection_.reset();
    return failed(is_new ? no_write : no_connection, written.error(), deadline);
  }

 private:
  static AttemptResult failed(AttemptResult::Kind kind, const Error& error, Deadline deadline) {
    return {boot_time() > deadline.at() + overrun ? AttemptResult::Kind::unknown : kind, error.what};
  }

  /// It asks first, because the account may have the right to write to a read-only server.
  Result<void> write(bool really, Deadline deadline) {
    constexpr unsigned table_denied = 1142, column_denied = 1143;
    const auto read_only = connection_->query("SELECT @@global.read_only + 0", deadline);
    if (!read_only) return read_only.error();
    if (read_only->value() != "0") return Error{Errc::refused, "the server is read-only"};
    if (!really || !may_write_) return {};
    const auto written = connection_->query(canary_write, deadline);
    if (written) return {};
    const sql::Failure& error = written.error();
    may_write_ = !error.is_missing_table() && error.number != table_denied && error.number != column_denied;
    if (!may_write_) return {};
    return Error{error.code, error.code == Errc::timeout
                                 ? "a write does not complete"
                                 : "a write fails" + error.what.substr(error.what.find("':") + 1)};
  }

  std::optional<sql::Connection> connection_;
  bool may_write_ = true;
};

}  // namespace

void ClientProbe::begin(const Attempt& attempt, const sql::Endpoint& endpoint, const sql::Account& account,
                        bool needs_writable) {
  const auto client = std::make_shared<CanaryClient>();  // only the child process uses it, for all its attempts
  worker_.ask(
      wire::encode(ProbeRequest{attempt, endpoint, account, needs_writable}), [client](const std::string& question) {
        const auto order = wire::decode<ProbeRequest>(question);
        AttemptResult result = order ? client->attempt(*order) : AttemptResult{.why = "its settings are too long"};
        std::ranges::replace(result.why, '\'', '`');  // a report cannot contain quotes
        return wire::encode(ProbeAnswer{static_cast<std::uint8_t>(result.kind), result.why});
      });
}

std::optional<AttemptResult> ClientProbe::result() {
  const auto message = worker_.answer();
  if (!message) return std::nullopt;
  const auto answer = wire::decode<ProbeAnswer>(*message ? **message : "");
  if (answer && answer->kind <= static_cast<std::uint8_t>(AttemptResult::Kind::no_write))
    return AttemptResult{static_cast<AttemptResult::Kind>(answer->kind), words_for_report(answer->why)};
  end();
  return AttemptResult{.why = "its process has failed"};
}

}  // namespace systole::mysql
