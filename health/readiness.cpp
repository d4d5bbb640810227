// SPDX-License-Identifier: GPL-2.0-or-later
#include "health/readiness.hpp"
#include <fmt/format.h>
#include <algorithm>
#include "agents/mysql/policy/judge.hpp"
#include "common/base/text.hpp"
#include "common/client/json.hpp"

namespace systole::endpoint {
namespace {

struct Verdict {
  bool yes = false;
  std::string reason = {};
};

Verdict no(std::string reason) {
  return {.yes = false, .reason = std::move(reason)};
}

std::string read_only_words(const Seen& seen) {
  if (!seen.stream) return "read-only, but not a replica";
  return fmt::format("read-only: a replica of {}", seen.stream->status.host);
}

Verdict judge_primary(const Seen& seen) {
  if (!seen.silence.empty()) return no(seen.silence);
  if (!seen.writable) return no(read_only_words(seen));
  if (seen.record.exists() && seen.record.primary != seen.node)
    return no(fmt::format("writable, but according to the record '{}' the primary is {}, not {}",
                          mysql::to_string(seen.record), seen.record.primary, seen.node));
  if (seen.helper && seen.helper->state == mysql::SyncState::outdated)
    return no("writable, but another node has become the primary since");
  if (seen.helper && seen.helper->state == mysql::SyncState::stalled)
    return {.yes = true, .reason = "the primary; its writers wait for the replica's acknowledgement"};
  return {.yes = true, .reason = "the primary"};
}

/// Returns why replication does not work; "" if it does.
std::string fault_of(const Stream& stream) {
  const mysql::Replication& status = stream.status;
  if (status.sql_errno != 0)
    return fmt::format("replication stopped with error {}; the server's log says more", status.sql_errno);
  const std::string error = status.io_errno == 0 ? "" : fmt::format(", error {}", status.io_errno);
  switch (status.io) {
    case mysql::IoThread::stopped:
      return fmt::format("receives nothing from {}: the I/O thread is stopped{}", status.host, error);
    case mysql::IoThread::connecting:
      return fmt::format("receives nothing from {}: not connected{}", status.host, error);
    case mysql::IoThread::running:
      break;
  }
  if (!status.sql_running) return "receives changes, but the SQL thread is stopped";
  if (!flows(stream))
    return fmt::format("received nothing from {} for {} ms, not even a heartbeat", status.host, to_ms(stream.silent));
  return {};
}

Verdict judge_replica(const Seen& seen) {
  if (!seen.silence.empty()) return no(seen.silence);
  if (seen.writable) return no("writable, so not a replica");
  if (!seen.stream) return no("read-only, but not a replica");
  if (std::string fault = fault_of(*seen.stream); !fault.empty()) return no(std::move(fault));
  return {.yes = true, .reason = fmt::format("a replica of {}", seen.stream->status.host)};
}

Verdict judge_for(const Question& question, const Json& state) {
  const bool as_primary =
      question.subject == Subject::primary || (question.subject != Subject::replica && state["writable"] == true);
  const Json& judged = state[as_primary ? "as_primary" : "as_replica"];
  Verdict verdict{judged[0], judged[1]};
  if (as_primary || !verdict.yes || !question.lag_ms_max) return verdict;
  if (state["lag_ms"].is_null()) return no(verdict.reason + ", but its lag is unknown");
  const std::int64_t lag = state["lag_ms"];
  verdict.reason += fmt::format(", {} ms behind", lag);
  return lag <= *question.lag_ms_max ? verdict
                                     : no(fmt::format("{}, more than lag_ms={}", verdict.reason, *question.lag_ms_max));
}

/// Uses the same rule as the agent for its reader attribute.
bool is_readable(const Seen& seen) {
  if (seen.writable || !seen.silence.empty()) return judge_primary(seen).yes;
  if (!seen.stream || !flows(*seen.stream)) return false;
  const mysql::Facts facts{{.variables = mysql::Variables{.read_only = true},
                            .replication_known = true,
                            .replication = seen.stream->status}};
  return mysql::judge(facts, {.max_slave_lag_s = seen.max_slave_lag_s}).readable;
}

Json text_or_null(std::string_view text) {
  return text.empty() ? Json() : Json(text);
}

std::optional<std::int64_t> lag_of(const Seen& seen) {
  if (!seen.silence.empty() || seen.writable || !seen.stream) return std::nullopt;
  return lag_ms(*seen.stream);
}

Json helper_json(const std::optional<mysql::HelperState>& helper) {
  if (!helper) return nullptr;
  return {{"state", to_string(helper->state)},
          {"since", text_or_null(helper->since)},
          {"durability", to_string(helper->durability)},
          {"complains", !helper->complaint.empty()}};
}

std::optional<Subject> subject_of(std::string_view path) {
  if (path == "/primary") return Subject::primary;
  if (path == "/replica") return Subject::replica;
  if (path == "/read-only") return Subject::read_only;
  if (path == "/health" || path == "/") return Subject::health;
  return std::nullopt;
}

bool has_a_lag(Subject subject) {
  return subject == Subject::replica || subject == Subject::read_only;
}

constexpr Duration still_max = 10s;  // longer than the longest heartbeat interval of the agent

}  // namespace

std::string_view role_of(const Seen& seen) {
  if (!seen.silence.empty()) return "unknown";
  if (seen.writable) return "primary";
  return seen.stream ? "replica" : "alone";
}

std::string public_state(const Seen& seen) {
  const bool answers = seen.silence.empty();
  const auto lag = lag_of(seen);
  const Verdict primary = judge_primary(seen), replica = judge_replica(seen);
  return printed({{"node", text_or_null(seen.node)},
                  {"resource", text_or_null(seen.resource)},
                  {"role", role_of(seen)},
                  {"lag_ms", lag ? Json(*lag) : Json()},
                  {"writable", answers ? Json(seen.writable) : Json()},
                  {"readable", is_readable(seen)},
                  {"gtid", answers ? Json(mysql::to_string(mysql::position_of(seen.applied))) : Json()},
                  {"record", seen.record.exists() ? Json(mysql::to_string(seen.record)) : Json()},
                  {"helper", helper_json(seen.helper)},
                  {"since", text_or_null(seen.since)},
                  {"as_primary", Json::array({primary.yes, primary.reason})},
                  {"as_replica", Json::array({replica.yes, replica.reason})}},
                 Layout::one_line);
}

Answer answer(const Question& question, std::string_view state) {
  if (state.empty())
    return answer(question, public_state({.silence = "the state of the server is unknown: no sample in time"}));
  const Json all = Json::parse(state);
  const Verdict verdict = judge_for(question, all);
  const unsigned status = verdict.yes ? 200 : 503;
  Json json{{"status", status}, {"reason", verdict.reason}};
  for (const char* const name : {"node", "resource", "role", "lag_ms"}) json[name] = all[name];
  if (question.subject == Subject::health)
    for (const char* const name : {"writable", "readable", "gtid", "record", "helper", "since"}) json[name] = all[name];
  return {.status = status, .body = printed(json, Layout::one_line)};
}

Answer refusal(unsigned status, std::string_view reason) {
  return {.status = status, .body = printed({{"status", status}, {"reason", reason}}, Layout::one_line)};
}

Result<Question> parse_question(std::string_view target) {
  const std::size_t mark = target.find('?');
  const auto subject = subject_of(target.substr(0, mark));
  if (!subject)
    return Error{Errc::not_found, "unknown path; valid are /primary, /replica, /read-only and /health (or /)"};
  Question question{.subject = *subject};
  if (mark == std::string_view::npos || mark + 1 == target.size()) return question;
  if (!has_a_lag(*subject)) return Error{Errc::invalid, "this path takes no parameters"};
  constexpr std::string_view name = "lag_ms=";
  const std::string_view query = target.substr(mark + 1);
  if (!query.starts_with(name)) return Error{Errc::invalid, "the only parameter is lag_ms=MILLISECONDS, once"};
  const auto bound = parse_int<std::int64_t>(query.substr(name.size()));
  if (!bound || *bound < 0 || *bound > lag_bound_ms_max)
    return Error{Errc::invalid, fmt::format("lag_ms must be a number of milliseconds from 0 to {}", lag_bound_ms_max)};
  question.lag_ms_max = bound;
  return question;
}

bool flows(const Stream& stream) {
  const bool hears = stream.silence_max == Duration::zero() || stream.silent < stream.silence_max;
  return stream.status.io == mysql::IoThread::running && stream.status.sql_running && hears;
}

std::optional<std::int64_t> BeatWatch::see(std::int64_t row_us, std::int64_t wall_us, Time now) {
  if (last_us_ && *last_us_ != row_us) changed_ = now;
  last_us_ = row_us;
  if (!changed_ || now - *changed_ > still_max) return std::nullopt;
  return std::max<std::int64_t>(0, (wall_us - row_us) / 1000);
}

std::optional<std::int64_t> lag_ms(const Stream& stream) {
  if (!flows(stream)) return std::nullopt;
  if (stream.beat_age_ms) return stream.beat_age_ms;
  const mysql::GtidList& received = stream.status.received;
  if (!received.empty() && mysql::contains(stream.applied, received)) return 0;
  if (!stream.status.behind_s || *stream.status.behind_s < 0) return std::nullopt;
  return std::int64_t{*stream.status.behind_s} * 1000;
}

}  // namespace systole::endpoint
