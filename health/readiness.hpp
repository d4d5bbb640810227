// SPDX-License-Identifier: GPL-2.0-or-later
// Answers a health check with an HTTP status and a short JSON text with the reason. Pure functions, with a test for
// each rule in tests/unit/health.
//
// Two rules matter most. A server counts as the primary only if it is writable and the primary record names no other
// one; after a failover, the record knows that before the old primary does. And anything unknown counts as "no",
// because clients are sent to a server that answers with 200.
//
// Everyone who can reach the port can read the reasons. Therefore they contain error numbers, but no error texts, in
// which the server quotes rows, and no accounts or files.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include "agents/mysql/protocol/facts.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::endpoint {

// The state of the local database as seen by one query. Values that could not be read are absent.

/// The replication state of a server that is configured as a replica.
struct Stream {
  mysql::Replication status = {};
  mysql::GtidList applied = {};
  std::optional<std::int64_t> beat_age_ms = {};  // age of the newest heartbeat row; see BeatWatch
  Duration silent = {};                          // how long the primary has sent nothing, not even a heartbeat
  Duration silence_max = {};                     // the longest normal silence; zero if the primary sends no heartbeats
};

struct Seen {
  std::string node = {}, resource = {};
  std::string silence = {};  // why the database did not answer, in words for every client; "" if it did
  std::string detail = {};   // the same with all details, only for the log, because it may name accounts and files
  bool writable = false;     // read_only=0
  std::optional<Stream> stream = {};
  mysql::GtidList applied = {};
  mysql::Record record = {};  // does not exist if no record is kept
  std::optional<mysql::HelperState> helper = {};
  long max_slave_lag_s = 3600;  // the resource's limit for readers
  std::string since = {};       // when this role was first seen, in UTC
};

// Parses the target of a health check's request line. It is a pure function that accepts any bytes.

enum class Subject { primary, replica, read_only, health };

struct Question {
  Subject subject = Subject::health;
  std::optional<std::int64_t> lag_ms_max = {};  // the maximum lag of a replica; nullopt accepts any
  bool operator==(const Question&) const = default;
};

/// Larger bounds (more than 24 days) are rejected as mistakes.
inline constexpr std::int64_t lag_bound_ms_max = 2'147'483'647;

/// Parses "/replica?lag_ms=500". Errc::not_found: unknown path. Errc::invalid: invalid parameters; a bound that was not
/// understood must not be ignored.
Result<Question> parse_question(std::string_view target);

struct Answer {
  unsigned status = 503;  // HTTP status
  std::string body = {};  // JSON, ends with a line feed
  bool operator==(const Answer&) const = default;
};

/// Returns, as JSON, all that the answers can reveal. The process that has the connections learns only this.
std::string public_state(const Seen& seen);
/// `state` is a result of public_state(); "" if there was none in time.
Answer answer(const Question& question, std::string_view state);

/// Answers a request that is not a valid health check.
Answer refusal(unsigned status, std::string_view reason);

/// Returns "primary", "replica", "alone" (read-only, but not a replica) or "unknown" (the server does not answer).
std::string_view role_of(const Seen& seen);

// Determines how far a replica is behind its primary.
//
// If ocf:systole:mysql-replication writes heartbeats (systole.heartbeat), the lag is the age of the newest row applied
// here, provided that the nodes' clocks agree. Otherwise it is the server's Seconds_Behind_Master, which counts whole
// seconds and ignores what the primary has not sent yet; NULL means unknown. A replica that is connected and has
// applied everything it received has a lag of 0 then, however old the last transaction is.

/// Returns whether both replication threads run and the primary was heard recently.
bool flows(const Stream& stream);

/// Notices if the heartbeat is no longer written. The age of an old row says nothing about the lag.
class BeatWatch {
 public:
  /// Takes the newest row, in microseconds since 1970, and both clocks at that time. Returns its age in ms; nullopt if
  /// it has not changed recently.
  std::optional<std::int64_t> see(std::int64_t row_us, std::int64_t wall_us, Time now);

 private:
  std::optional<std::int64_t> last_us_;
  std::optional<Time> changed_;
};

/// Returns the lag in ms; nullopt if it is unknown.
std::optional<std::int64_t> lag_ms(const Stream& stream);

}  // namespace systole::endpoint
