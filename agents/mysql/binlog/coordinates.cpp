// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/binlog/coordinates.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr std::size_t fields_of_place = 3;

std::optional<std::uint64_t> number_of(std::string_view file) {
  const std::size_t dot = file.rfind('.');
  return dot == std::string_view::npos ? std::nullopt : parse_int<std::uint64_t>(file.substr(dot + 1));
}

/// Whether the name ends with a dot and a number, and contains no path and no character that would break a list or an
/// SQL statement.
bool is_log_file(std::string_view name) {
  const auto fits = [](char c) { return static_cast<unsigned char>(c) > ' ' && c != '/' && c != '|' && c != '\''; };
  return name.size() <= 255 && number_of(name).has_value() && std::ranges::all_of(name, fits);
}

bool is_host(std::string_view text) {
  const auto fits = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '.' || c == '-' ||
           c == '_' || c == ':' || c == '%';
  };
  return !text.empty() && text.size() <= 255 && std::ranges::all_of(text, fits);
}

std::optional<Coordinates> place_in(const std::vector<std::string>& fields, std::size_t at) {
  if (fields.size() < at + fields_of_place) return std::nullopt;
  const auto position = parse_int<std::uint64_t>(trim(fields[at + 2]));
  Coordinates place{.host = fields[at], .file = fields[at + 1], .position = position.value_or(0)};
  return position && is_host(place.host) && is_log_file(place.file) ? std::optional(std::move(place)) : std::nullopt;
}

/// Advice for a server that cannot follow the primary.
constexpr std::string_view remedy =
    "give this node a new copy of the primary, and the place of the copy by CHANGE MASTER TO (it is kept then); with "
    "GTIDs (replicate_by=gtid) the servers find it themselves";

Entry refused(std::string why) {
  return {.kind = Entry::Kind::refuse, .from = {}, .why = fmt::format("{}: {}", why, remedy)};
}

/// The follower replicated from another server. It can continue only if it has applied exactly as much of that server's
/// log as the new primary had at its promotion.
Entry after_change(const std::string& primary, const Takeover& published, const Coordinates& applied) {
  if (!published.former)
    return refused(fmt::format("this server is at {}, and the matching position in the log of {} is unknown",
                               to_string(applied), primary));
  const Coordinates& former = *published.former;
  if (former.host != applied.host)
    return refused(fmt::format("this server is at {}, but {} was promoted after {}", to_string(applied), primary,
                               to_string(former)));
  if (applied == former) return {.kind = Entry::Kind::at, .from = published.own, .why = {}};
  if (is_after(applied, former))
    return refused(fmt::format("this server has applied more than the primary {} had when it was promoted: {}, not {}",
                               primary, to_string(applied), to_string(former)));
  return refused(fmt::format(
      "this server lacks the transactions between {} and {}, and their position in the log of {} is unknown",
      to_string(applied), to_string(former), primary));
}

}  // namespace

std::string to_string(const Coordinates& place) {
  return fmt::format("{} {}:{}", place.host, place.file, place.position);
}

bool is_after(const Coordinates& one, const Coordinates& other) {
  return std::pair(number_of(one.file).value_or(0), one.position) >
         std::pair(number_of(other.file).value_or(0), other.position);
}

std::optional<Coordinates> parse_coordinates(std::string_view text) {
  const std::vector<std::string> fields = split(text, '|');
  return fields.size() == fields_of_place ? place_in(fields, 0) : std::nullopt;
}

std::string to_text(const Coordinates& place) {
  return fmt::format("{}|{}|{}", place.host, place.file, place.position);
}

std::optional<Takeover> parse_takeover(std::string_view text) {
  const std::vector<std::string> fields = split(trim(text), '|');
  auto own = place_in(fields, 0);
  if (!own) return std::nullopt;
  Takeover takeover{.own = std::move(*own), .former = place_in(fields, fields_of_place)};
  // The text has fields that this version does not understand. They may describe a former primary.
  if (fields.size() != fields_of_place && !takeover.former) return std::nullopt;
  return takeover;
}

std::string to_text(const Takeover& takeover) {
  return to_text(takeover.own) + (takeover.former ? "|" + to_text(*takeover.former) : "");
}

Entry entry_point(const std::string& primary, const std::optional<Takeover>& published, const Follower& follower) {
  if (follower.applied && follower.applied->host == primary) return {.kind = Entry::Kind::keep, .from = {}, .why = {}};
  if (!published || published->own.host != primary)
    return {.kind = Entry::Kind::later,
            .from = {},
            .why = fmt::format("{} has not published the log position at which it was promoted (RESOURCE_REPL_INFO)",
                               primary)};
  if (follower.applied) return after_change(primary, *published, *follower.applied);
  if (!published->former)  // the first primary: a server with equal data starts where it did
    return {.kind = Entry::Kind::at, .from = published->own, .why = {}};
  if (published->former->host != follower.self)
    return refused(
        fmt::format("this server follows no primary, and {} was promoted after {}: it is unknown which transactions "
                    "this database has",
                    primary, published->former->host));
  if (follower.surplus.empty()) return {.kind = Entry::Kind::at, .from = published->own, .why = {}};
  return refused(fmt::format("as the former primary, of which {} had {}: {}", primary, to_string(*published->former),
                             follower.surplus));
}

std::string better_candidate(const CoordinateCandidate& self, const std::vector<CoordinateCandidate>& others) {
  const CoordinateCandidate* best = &self;
  for (const CoordinateCandidate& other : others)
    if (other.received.host == self.received.host && is_after(other.received, best->received)) best = &other;
  return best == &self ? std::string{} : best->node;
}

}  // namespace systole::mysql
