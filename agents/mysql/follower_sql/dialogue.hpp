// SPDX-License-Identifier: GPL-2.0-or-later
// Long sequences of statements, on one or more servers, that end at their first error.
#pragma once

#include "agents/mysql/follower/replay.hpp"
#include "agents/mysql/sql/connection.hpp"

namespace systole::mysql {

inline constexpr Duration short_statement = 10s, long_statement = 7 * 24h;

/// After an error, none of the dialogues that share it sends anything, and their answers have no rows. So an empty
/// answer causes no change, but it must leave a function only through result().
class FirstError {
 public:
  void note(const Error& error) { status_ = status_ ? error : status_; }
  bool is_set() const { return status_.has_error(); }
  Result<void> result() const { return status_; }
  template <class Value>
  Result<Value> result(Value value) const {
    return status_ ? Result<Value>(std::move(value)) : status_.error();
  }

 private:
  Result<void> status_;
};

struct Dialogue {
  sql::Connection connection;
  FirstError& error;
  Duration timeout = short_statement;

  sql::Table ask(const std::string& statement, Duration longer = {});
  /// Never use this in a session that also runs statements of a source.
  sql::Table script(const std::string& statements, Duration longer = {});
  /// A refusal by the server is only returned.
  sql::Reply attempt(const std::string& statement);
};

/// Returns a literal for any bytes.
std::string bytes_literal(std::string_view bytes);

/// Takes a named lock. Any client could hold it, so only sessions of the same account are waited for.
void take_turn(Dialogue& own, std::string_view name);

/// Rolls a session on this database back, and gives it the settings for exact copies.
void prepare_for_copies(Dialogue& own);
/// Runs a step in its context, and with this GTID unless that is empty. Returns a refusal like Dialogue::attempt().
sql::Reply run_step(Dialogue& own, const ReplayStep& step, const History& gtid = {});
struct RefusedStep {
  ReplayStep step;
  sql::Failure why;
};
/// Runs steps that may depend on later ones. Returns those that the server refuses, unless they are only attempts.
std::vector<RefusedStep> run_in_any_order(Dialogue& own, ReplaySteps steps);

}  // namespace systole::mysql
