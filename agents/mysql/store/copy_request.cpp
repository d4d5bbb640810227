// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/store/copy_request.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/protocol/sync_coordinator.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

constexpr std::size_t name_bytes_max = 255;

bool is_name(std::string_view text) {
  return !text.empty() && text.size() <= name_bytes_max && text.front() != '-' &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7f && c != '\'' && c != '"' && c != '\\'; });
}

}  // namespace

std::string to_text(const CopyRequest& request) {
  return fmt::format("{} {} {} {}", request.donor, request.host, request.port, request.half);
}

std::optional<CopyRequest> parse_copy_request(std::string_view text) {
  const auto parts = words(text);
  if (parts.size() != 4 || !std::ranges::all_of(parts, is_name)) return std::nullopt;
  const auto port = parse_int<std::uint16_t>(parts[2]);
  if (!port || *port == 0) return std::nullopt;
  return CopyRequest{.donor = parts[0], .host = parts[1], .port = *port, .half = parts[3]};
}

std::string copy_request_name(std::string_view resource) {
  return fmt::format("{}-copy", resource);
}

std::string copy_answer_name(std::string_view resource) {
  return fmt::format("{}-copy-answer", resource);
}

Result<void> publish_first_request(const agents::Attributes& attributes, std::string_view resource,
                                   const std::string& request, Time deadline) {
  const Report waiting{.kind = Report::Kind::down, .wants_copy = true};
  const std::string report = request.empty() ? std::string{} : to_string(waiting);
  // Publish the request first: the donor looks for it as soon as it reads the report.
  if (const auto set = attributes.set_private(copy_request_name(resource), request, {}, deadline); !set) return set;
  return attributes.set_private(report_attribute(resource), report, {}, deadline);
}

std::string answer_text(std::string_view joiner, std::string_view donor) {
  return fmt::format("{} {}", joiner, donor);
}

std::optional<std::string> half_in_answer(std::string_view text, std::string_view joiner) {
  const auto parts = words(text);
  return parts.size() == 2 && parts[0] == joiner ? std::optional(parts[1]) : std::nullopt;
}

}  // namespace systole::mysql
