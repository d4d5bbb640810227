// SPDX-License-Identifier: GPL-2.0-or-later
// Calls a function in a process without root, and waits for its result.
#pragma once

#include <functional>

#include "agents/mysql/backup/encoding.hpp"
#include "common/base/text.hpp"
#include "common/base/time.hpp"
#include "common/os/launch.hpp"

namespace systole::mysql {

inline constexpr Duration backup_timeout = 24h;  // for each step

/// Returns the result as CBOR.
Result<std::string> run_as(const ProcessUser& user, const std::function<nlohmann::json()>& work, std::vector<int> kept);

/// `work` returns a Result. Of the descriptors, it has only those in `kept`. If one is an SQL session, that must be
/// without TLS, and is unusable after the process was killed: by Ctrl-C (InterruptMark), or because it was frozen.
template <class Work, class Value = typename std::invoke_result_t<Work>::value_type>
Result<Value> as_user(const ProcessUser& user, const Work& work, const std::vector<int>& kept = {}) try {
  const auto encoded = [&]() noexcept -> nlohmann::json {
    const auto result = work();
    if (!result) return {{"code", result.error().code}, {"what", result.error().what}};
    if constexpr (!std::is_void_v<Value>) return {{"value", *result}};
    return nlohmann::json::object();
  };
  const Result<std::string> bytes = run_as(user, encoded, kept);
  if (!bytes) return bytes.error();
  const nlohmann::json answer = nlohmann::json::from_cbor(*bytes);
  if (answer.contains("code")) return Error{answer.at("code"), without_controls(answer.at("what").get<std::string>())};
  if constexpr (!std::is_void_v<Value>) return answer.at("value").get<Value>();
  return {};
} catch (const std::exception&) {
  return Error{Errc::protocol, "a child process has given an invalid answer"};
}

}  // namespace systole::mysql
