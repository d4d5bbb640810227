// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/mysql-replication/memory.hpp"

#include <cmath>
#include <nlohmann/json.hpp>

namespace systole::mysql_replication {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(ReaderState, value, changed_ms, marked_ms, mark_lag_ms, asked_ms)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Memory, readers, late, late_changed_ms, fresh_ms, blind_since_ms,
                                                receiver, flips, flipped_ms, asked_peer_ms, offset_us, round_trip_us,
                                                errant, other_writes, reported_readable, reported_writable,
                                                reported_score, reported_ms, condition, reason, lag_ms)

std::string to_text(const Memory& memory) {
  constexpr std::size_t text_bytes_max = 2000;
  nlohmann::json all = memory;
  all["errant"] = memory.errant.substr(0, text_bytes_max);
  all["reason"] = memory.reason.substr(0, text_bytes_max);
  return all.dump(1, ' ', false, nlohmann::json::error_handler_t::ignore) + "\n";
}

Memory parse_memory(std::string_view text, std::int64_t now_ms) {
  static constexpr double number_max = 1e15;  // 30 years in µs, 30,000 years in ms; sums cannot overflow
  constexpr int value_max = 1000;             // of reader_failcount
  const auto is_kept = [](int, nlohmann::json::parse_event_t, const nlohmann::json& value) {
    return !value.is_number() || (value.is_number_integer() && std::abs(value.get<double>()) <= number_max);
  };
  Memory memory;
  try {
    nlohmann::json::parse(text, is_kept).get_to(memory);
  } catch (const nlohmann::json::exception&) {
    return {};
  }
  ReaderState& readers = memory.readers;
  for (std::int64_t* const moment :
       {&readers.changed_ms, &readers.marked_ms, &readers.asked_ms, &memory.late_changed_ms, &memory.fresh_ms,
        &memory.blind_since_ms, &memory.flipped_ms, &memory.asked_peer_ms, &memory.reported_ms})
    if (*moment < 0 || *moment > now_ms) *moment = -1;
  if (readers.value < 0 || readers.value > value_max) readers.value = -1;
  return memory;
}

}  // namespace systole::mysql_replication
