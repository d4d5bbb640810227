// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/protocol/admin_request.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <span>

#include "agents/mysql/protocol/report.hpp"
#include "common/base/enumeration.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

// In the order of the enumerations.
constexpr std::array<std::string_view, 10> request_kinds{"switch", "restart", "reseed", "password", "upgrade",
                                                         "leave",  "standby", "move",   "force",    "restore"};
constexpr std::array<std::string_view, 18> request_stages{
    "filed",     "waiting", "restarting", "syncing",    "checking", "switching", "following",   "copying", "renewing",
    "upgrading", "leaving", "yielding",   "rebuilding", "closing",  "replacing", "withdrawing", "done",    "failed"};
constexpr std::string_view no_word = "-";
constexpr std::size_t request_fields = 9;

std::string_view as_field(std::string_view text) {
  return text.empty() ? no_word : text;
}

}  // namespace

std::string to_string(const PasswordRound& round) {
  return round == PasswordRound{} ? "" : fmt::format("{}{}{}", round.number, round.file.empty() ? "" : ":", round.file);
}

std::optional<PasswordRound> parse_password_round(std::string_view text) {
  if (text.empty()) return PasswordRound{};
  const std::size_t colon = std::min(text.find(':'), text.size());
  const auto number = parse_int<std::uint32_t>(text.substr(0, colon));
  const std::string_view file = text.substr(std::min(colon + 1, text.size()));
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-'; };
  const bool is_offered =
      file.starts_with(password_folder) && std::ranges::all_of(file.substr(password_folder.size()), is_plain);
  if (!number || !(file.empty() || is_offered)) return std::nullopt;
  return PasswordRound{*number, std::string(file)};
}

std::string request_attribute(std::string_view resource, RequestSlot slot) {
  return fmt::format("{}-{}", resource, slot == RequestSlot::inbox ? "inbox" : "request");
}

std::string to_string(const AdminRequest& request) {
  return std::string(trim(
      fmt::format("{} {} {} {} {} {} {} {} {} {}", request_kinds.at(static_cast<std::size_t>(request.kind)),
                  request_stages.at(static_cast<std::size_t>(request.stage)), as_field(request.by), request.epoch,
                  request.since_s, request.skips_checks ? "unchecked" : "checked", as_field(request.node),
                  as_field(request.subject), as_field(join(request.restarted, ",")), words_for_report(request.why))));
}

std::optional<AdminRequest> parse_admin_request(std::string_view text) {
  const std::vector<std::string> all = words(text);
  if (all.size() < request_fields) return std::nullopt;
  const auto kind = value_named<AdminRequest::Kind>(request_kinds, all[0]);
  const auto stage = value_named<AdminRequest::Stage>(request_stages, all[1]);
  const auto epoch = parse_int<std::uint64_t>(all[3]);
  const auto since_s = parse_int<std::uint32_t>(all[4]);

  if (!kind || !stage || !epoch || !since_s) return std::nullopt;
  return AdminRequest{.kind = *kind,
                      .stage = *stage,
                      .by = all[2] == no_word ? "" : all[2],
                      .epoch = *epoch,
                      .since_s = *since_s,
                      .skips_checks = all[5] == "unchecked",
                      .node = all[6] == no_word ? "" : all[6],
                      .subject = all[7] == no_word ? "" : all[7],
                      .restarted = all[8] == no_word ? std::vector<std::string>{} : split(all[8], ','),
                      .why = join(std::vector(all.begin() + request_fields, all.end()), " ")};
}

std::string request_words(const AdminRequest& request) {
  using enum AdminRequest::Stage;
  const std::string_view stage = request_stages.at(static_cast<std::size_t>(request.stage));
  return fmt::format(
      "{} by {}: {}{}", request_kinds.at(static_cast<std::size_t>(request.kind)),
      request.by.substr(0, request.by.rfind(':')), stage,
      request.stage == restarting || request.stage == syncing || request.stage == upgrading ? " " + request.node
      : request.stage == switching || request.stage == yielding || request.stage == copying ? " to " + request.node
      : request.stage == failed                                                             ? ", because " + request.why
                                                                                            : "");
}

Result<void> check_turn(const AdminRequest& wanted, const std::optional<AdminRequest>& other) {
  if (!other || !other->is_open()) return {};
  if (wanted.kind == AdminRequest::Kind::force) return {};  // the last resort; no other request can proceed then
  // A node runs one `leave` at a time, so the command of the earlier one is dead.
  if (wanted.kind == AdminRequest::Kind::leave && other->kind == wanted.kind && other->node == wanted.node) return {};
  // A server that does not return from its restart may need just that.
  if (wanted.kind == AdminRequest::Kind::reseed && other->stage == AdminRequest::Stage::restarting &&
      other->node == wanted.node)
    return {};
  return Error{Errc::exists, fmt::format("another request is under way ({})", request_words(*other))};
}

}  // namespace systole::mysql
