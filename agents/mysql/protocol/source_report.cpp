// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/protocol/source_report.hpp"

#include <fmt/format.h>

#include <array>

#include "agents/mysql/protocol/report.hpp"
#include "common/base/enumeration.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr std::array<std::string_view, 8> follow_stages{"copying",  "following", "comparing", "closing",
                                                        "draining", "opening",   "open",      "done"};

}  // namespace

std::string_view to_string(FollowStage stage) {
  return follow_stages.at(static_cast<std::size_t>(stage));
}

std::optional<FollowStage> parse_follow_stage(std::string_view word) {
  return value_named<FollowStage>(follow_stages, word);
}

std::string to_string(const std::vector<FollowReport>& all) {
  const auto field = [](std::string_view text) { return percent_encoded(utf8_prefix(text, 400), "|; "); };
  std::string text;
  for (const FollowReport& each : all)
    text += fmt::format("{}|{:d}|{}|{}|{}|{}|{}|{};", field(each.name), each.is_remote,
                        each.stage ? to_string(*each.stage) : "", each.as_of_s, each.delay_s, field(each.fault),
                        field(each.defect), field(each.unknown_node));
  return text;
}

std::vector<FollowReport> parse_follow_reports(std::string_view text) {
  std::vector<FollowReport> all;
  for (const std::string& each : split(text, ';')) {
    std::vector<std::string> fields = split(each, '|');
    if (fields.size() < 7) continue;
    fields.resize(8);
    for (std::string& field : fields) field = without_controls(percent_decoded(field));
    all.push_back({fields[0], fields[1] == "1", parse_follow_stage(fields[2]),
                   parse_int<std::uint32_t>(fields[3]).value_or(0), parse_int<std::uint32_t>(fields[4]).value_or(0),
                   fields[5], fields[6], fields[7]});
  }
  return all;
}

}  // namespace systole::mysql
