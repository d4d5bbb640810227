// SPDX-License-Identifier: GPL-2.0-or-later
// See decision.hpp.
#include "tools/mysql/endpoint/decision.hpp"

#include <fmt/format.h>

#include "agents/mysql/failover/judge.hpp"
#include "tools/json.hpp"
#include "tools/mysql/endpoint/lag.hpp"

namespace systole::endpoint {
namespace {

using tools::Json;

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
std::string trouble_of(const Stream& stream) {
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

Verdict judge_replica(const Seen& seen, const std::optional<std::int64_t>& bound) {
  if (!seen.silence.empty()) return no(seen.silence);
  if (seen.writable) return no("writable, so not a replica");
  if (!seen.stream) return no("read-only, but not a replica");
  if (std::string trouble = trouble_of(*seen.stream); !trouble.empty()) return no(std::move(trouble));
  const auto lag = lag_ms(*seen.stream);
  const std::string replica = fmt::format("a replica of {}", seen.stream->status.host);
  if (!bound) return {.yes = true, .reason = replica};
  if (!lag) return no(replica + ", but its lag is unknown");
  if (*lag > *bound) return no(fmt::format("{}, {} ms behind, more than lag_ms={}", replica, *lag, *bound));
  return {.yes = true, .reason = fmt::format("{}, {} ms behind", replica, *lag)};
}

Verdict judge_reader(const Seen& seen, const std::optional<std::int64_t>& bound) {
  return seen.writable ? judge_primary(seen) : judge_replica(seen, bound);
}

Verdict judge_for(const Question& question, const Seen& seen) {
  switch (question.subject) {
    case Subject::primary:
      return judge_primary(seen);
    case Subject::replica:
      return judge_replica(seen, question.lag_ms_max);
    case Subject::read_only:
      return judge_reader(seen, question.lag_ms_max);
    case Subject::health:
      return judge_reader(seen, std::nullopt);
  }
  return {};
}

/// Uses the same rule as the agent for its reader attribute.
bool is_readable(const Seen& seen) {
  if (seen.writable || !seen.silence.empty()) return judge_primary(seen).yes;
  if (!seen.stream || !flows(*seen.stream)) return false;
  mysql::Facts facts{.alive = true, .replication_known = true};
  facts.variables = mysql::Variables{.read_only = true};
  facts.replication = seen.stream->status;
  return mysql::judge(facts, {.max_slave_lag_s = seen.max_slave_lag_s, .semi_sync = false}).readable;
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

void add_all(Json& json, const Seen& seen) {
  const bool answers = seen.silence.empty();
  json["writable"] = answers ? Json(seen.writable) : Json();
  json["readable"] = is_readable(seen);
  json["gtid"] = answers ? Json(mysql::to_string(mysql::position_of(seen.applied))) : Json();
  json["record"] = seen.record.exists() ? Json(mysql::to_string(seen.record)) : Json();
  json["helper"] = helper_json(seen.helper);
  json["since"] = text_or_null(seen.since);
}

}  // namespace

std::string_view role_of(const Seen& seen) {
  if (!seen.silence.empty()) return "unknown";
  if (seen.writable) return "primary";
  return seen.stream ? "replica" : "alone";
}

Answer answer(const Question& question, const Seen& seen) {
  const Verdict verdict = judge_for(question, seen);
  const unsigned status = verdict.yes ? 200 : 503;
  const std::optional<std::int64_t> lag = lag_of(seen);
  Json json{{"status", status},
            {"reason", verdict.reason},
            {"node", text_or_null(seen.node)},
            {"resource", text_or_null(seen.resource)},
            {"role", role_of(seen)},
            {"lag_ms", lag ? Json(*lag) : Json()}};
  if (question.subject == Subject::health) add_all(json, seen);
  return {.status = status, .body = tools::printed(json, tools::Layout::one_line)};
}

Answer refusal(unsigned status, std::string_view reason) {
  return {.status = status, .body = tools::printed({{"status", status}, {"reason", reason}}, tools::Layout::one_line)};
}

}  // namespace systole::endpoint
