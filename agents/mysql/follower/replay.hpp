// SPDX-License-Identifier: GPL-2.0-or-later
// Turns the binary log that a source sends into statements for an ordinary session (ADR 88). The formats are described
// in log_events.hpp and mysql_log.hpp.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agents/mysql/binlog/log_events.hpp"
#include "agents/mysql/protocol/facts.hpp"

namespace systole::mysql {

/// A place between two transactions of a source. A cluster is followed by `gtids`, and any other server by `place`.
struct SourcePosition {
  std::string origin = {};  // tells histories with equal positions apart; "": not known yet
  Coordinates place = {};
  History gtids = {};
};
std::string to_string(const SourcePosition& position);
std::optional<SourcePosition> parse_source_position(std::string_view text);
/// Both must be of one binary log.
bool is_before(const Coordinates& one, const Coordinates& other);

struct ReplayStep {
  /// These numbers are stored.
  enum class Kind {
    change = 0,      // is a part of a transaction
    definition = 1,  // commits by itself
    attempt = 2,     // the same, and the server may refuse it
    accounts = 3,    // an account or a scheduled event may have changed
    end = 4,         // of a transaction; `text` is the SourcePosition after it
    closure = 5,     // accounts were locked or unlocked, in the way of plan_closure()
    restart = 6,     // of a source that is not a cluster, whose log can then lack writes
  };
  Kind kind = Kind::definition;
  std::string text = {};
  std::string context = {}, schema = {};  // a statement that prepares the session, and the one to use
  std::int64_t time_s = 0;                // of its transaction, as the log says
  std::uint64_t id = 0;                   // in the queue of a delayed copy
};
using ReplaySteps = std::vector<ReplayStep>;

class Replayer {
 public:
  explicit Replayer(SourcePosition from) : position_(std::move(from)) {}

  /// Takes the next event, with its header. The same transaction always has the same steps.
  /// Errc::corrupt: the event is damaged. errc::diverged: it cannot be replayed, or is from another history.
  Result<void> read(std::string_view event, ReplaySteps& steps);
  /// Returns whether all that precedes this place was read. Until then, no step of a later transaction is returned.
  bool has_reached(const SourcePosition& end) const;

 private:
  Result<void> read_format(std::string_view bytes, const LogEvent& event, ReplaySteps& steps);
  Result<void> begin(const LogEvent& event, ReplaySteps& steps);
  Result<void> read_rows(std::string_view bytes, const LogEvent& event, ReplaySteps& steps);
  Result<void> read_query(const LogEvent& event, ReplaySteps& steps);
  void add(ReplayStep step, ReplaySteps& steps);
  void roll_back(ReplaySteps& steps);
  Result<void> commit(ReplaySteps& steps);

  SourcePosition position_;  // after the last complete transaction
  Coordinates place_;        // after the last event
  std::string format_;       // the statement that describes the events of this file
  bool has_sums_ = false, has_gtid_sets_ = false;

  struct Rows {
    std::set<std::uint64_t> tables = {};  // that are replayed
    std::string maps = {}, events = {};
    std::size_t last = 0;  // where the last of these events begins
  };
  struct Transaction {
    History gtid = {};
    std::int64_t time_s = 0;
    bool is_single = false;  // it ends with its first statement
    ReplaySteps held = {};   // until it is known to be complete, or has become too large for that
    std::size_t bytes = 0;
    Rows rows = {};
  };
  std::optional<Transaction> open_;
};

}  // namespace systole::mysql
