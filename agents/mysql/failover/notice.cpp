// SPDX-License-Identifier: GPL-2.0-or-later
// Conversion between a Notice and the value of a node attribute. The words are short, because every node stores them.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <tuple>

#include "agents/mysql/failover/sync_coordinator.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr std::string_view lacks_mark = " lacks: ";  // must come last: the rest of the text belongs to it
constexpr std::size_t lacks_bytes_max = 256;
constexpr char blank = '~';  // stands for ' ' in a text that must be one word

std::string as_word(std::string text) {
  std::ranges::replace(text, ' ', blank);
  return text;
}

void take_text(std::string& text, std::string_view word, std::string_view key) {
  if (!word.starts_with(key)) return;
  text = word.substr(key.size());
  std::ranges::replace(text, blank, ' ');
}

std::string_view word_of(Notice::Kind kind) {
  switch (kind) {
    case Notice::Kind::down:
      return "down";
    case Notice::Kind::replica:
      return "replica";
    case Notice::Kind::primary:
      return "primary";
  }
  return "";
}

bool take_kind(Notice& notice, std::string_view word) {
  for (const Notice::Kind each : {Notice::Kind::down, Notice::Kind::replica, Notice::Kind::primary})
    if (word == word_of(each)) {
      notice.kind = each;
      return true;
    }
  return false;
}

bool take_version(Notice& notice, std::string_view word) {
  const std::size_t dot = word.find('.');
  if (dot == std::string_view::npos) return false;
  const auto epoch = parse_int<std::uint64_t>(word.substr(0, dot));
  const auto sequence = parse_int<std::uint64_t>(word.substr(dot + 1));
  notice.epoch = epoch.value_or(0);
  notice.sequence = sequence.value_or(0);
  return epoch && sequence;
}

std::string words_of(const Release& release) {
  std::string text;
  if (release.running) text += " runs=" + to_string(*release.running);
  if (release.replaced) text += " replaced";
  if (release.installed) text += " installed=" + to_string(*release.installed);
  return release.old_tables ? text + " old-tables" : text;
}

void take_release(Release& release, std::string_view word) {
  const std::string_view value = word.substr(word.find('=') + 1);
  if (word.starts_with("runs=")) release.running = parse_version(value);
  if (word == "replaced") release.replaced = true;
  if (word.starts_with("installed=")) release.installed = parse_version(value);
  if (word == "old-tables") release.old_tables = true;
}

constexpr std::array<std::pair<CanaryReport::State, std::string_view>, 4> canary_keys{
    {{CanaryReport::State::pending, "canary="},
     {CanaryReport::State::no_connection, "no-connection="},
     {CanaryReport::State::no_write, "no-write="},
     {CanaryReport::State::fails_alone, "canary-fails="}}};

void take_canary(CanaryReport& report, std::string_view word) {
  for (const auto& [state, key] : canary_keys) {
    if (word.starts_with(key)) report.state = state;
    take_text(report.why, word, key);
  }
}

}  // namespace

std::string to_string(const Notice& notice) {
  std::string text = fmt::format("{} {}.{}", word_of(notice.kind), notice.epoch, notice.sequence);
  if (notice.streams) text += " streams";
  if (notice.behind_s > 0) text += fmt::format(" behind={}", notice.behind_s);
  if (notice.stalled) text += " stalled";
  if (notice.doubts) text += " doubts";
  if (!notice.outsiders.empty()) text += " outsiders=" + as_word(notice.outsiders);
  if (!notice.invites.empty()) text += " invites=" + notice.invites;
  if (notice.wants_copy) text += " copy";
  if (notice.receipts != Receipts::none) text += notice.receipts == Receipts::lost ? " receipts=lost" : " receipts";
  if (notice.durability) text += fmt::format(" {}", to_string(*notice.durability));
  if (notice.disk_nearly_full) text += " scarce";
  if (notice.at_max_connections) text += " refuses";
  if (notice.locked) text += " locked";
  if (notice.blocked) text += " blocked";
  if (!notice.closed_ports.empty()) text += " shut=" + notice.closed_ports;
  if (!notice.identity.empty()) text += " id=" + notice.identity;
  if (notice.compared > 0) text += fmt::format(" compared={}", notice.compared);
  if (!notice.omitted.empty()) text += " omits=" + as_word(notice.omitted);
  if (!notice.uncovered.empty()) text += " uncovered=" + as_word(notice.uncovered);
  if (!notice.held_up_by.empty()) text += " held=" + as_word(notice.held_up_by);
  if (!notice.events_off.empty()) text += " off=" + as_word(notice.events_off);
  text += words_of(notice.release);
  for (const auto& [state, key] : canary_keys)
    if (notice.canary.state == state) text += fmt::format(" {}{}", key, as_word(notice.canary.why));
  if (!notice.why_incomplete.empty()) text += fmt::format("{}{}", lacks_mark, notice.why_incomplete);
  return text;
}

std::string words_for_notice(std::string_view text) {
  std::string all = join(words(text.substr(0, lacks_bytes_max)), " ");
  for (char& c : all)
    if (c < ' ' || c > '~' || c == '"' || c == '\'' || c == '<' || c == '>' || c == '&' || c == blank) c = '?';
  return all;
}

std::optional<Notice> parse_notice(std::string_view text) {
  Notice notice;
  if (const std::size_t at = text.find(lacks_mark); at != std::string_view::npos) {
    notice.why_incomplete = words_for_notice(text.substr(at + lacks_mark.size()));
    text = text.substr(0, at);
  }
  const std::vector<std::string> all = words(text);
  if (all.size() < 2 || !take_kind(notice, all[0]) || !take_version(notice, all[1])) return std::nullopt;
  static constexpr std::string_view invites = "invites=", behind = "behind=", compared = "compared=", id = "id=",
                                    shut = "shut=";
  for (std::size_t i = 2; i < all.size(); ++i) {
    if (all[i] == "streams") notice.streams = true;
    if (all[i] == "stalled") notice.stalled = true;
    if (all[i] == "doubts") notice.doubts = true;
    if (all[i] == "copy") notice.wants_copy = true;
    if (all[i] == "receipts") notice.receipts = Receipts::errant;
    if (all[i] == "receipts=lost") notice.receipts = Receipts::lost;
    if (const auto durability = parse_durability(all[i])) notice.durability = durability;
    if (all[i] == "scarce") notice.disk_nearly_full = true;
    if (all[i] == "refuses") notice.at_max_connections = true;
    if (all[i] == "locked") notice.locked = true;
    if (all[i] == "blocked") notice.blocked = true;
    if (all[i].starts_with(shut)) notice.closed_ports = all[i].substr(shut.size());
    if (all[i].starts_with(compared))
      notice.compared = parse_int<std::int64_t>(all[i].substr(compared.size())).value_or(0);
    take_text(notice.omitted, all[i], "omits=");
    take_text(notice.uncovered, all[i], "uncovered=");
    take_text(notice.outsiders, all[i], "outsiders=");
    take_text(notice.held_up_by, all[i], "held=");
    take_text(notice.events_off, all[i], "off=");
    take_release(notice.release, all[i]);
    take_canary(notice.canary, all[i]);
    if (all[i].starts_with(behind)) notice.behind_s = parse_int<unsigned>(all[i].substr(behind.size())).value_or(0);
    if (all[i].starts_with(id)) notice.identity = all[i].substr(id.size());
    if (all[i].starts_with(invites)) notice.invites = all[i].substr(invites.size());
  }
  return notice;
}

Notice down_notice(const Record& own, const std::string& identity) {
  return {.kind = Notice::Kind::down, .epoch = own.epoch, .sequence = own.sequence, .identity = identity};
}

bool casts_doubt(const Notice& notice, const Record& record) {
  return notice.doubts && notice.epoch == record.epoch && notice.sequence == record.sequence;
}

bool inherits_doubt(const Notice& last, const Record& own) {
  return last.doubts && !own.in_sync.empty() &&
         std::tie(last.epoch, last.sequence) >= std::tie(own.epoch, own.sequence);
}

bool agrees_with(const Notice& notice, const Record& record) {
  return std::tie(notice.epoch, notice.sequence) <= std::tie(record.epoch, record.sequence);
}

OtherNode what_is_known_of(const std::string& node, const SeenCluster& cluster, const Record& record) {
  const auto reported = cluster.notices.find(node);
  const bool has_reported = reported != cluster.notices.end();
  return {.member = has(cluster.members, node),
          .agrees = has_reported && agrees_with(reported->second, record),
          .disagrees = has_reported && !agrees_with(reported->second, record),
          .fenced = has(cluster.fenced, node),
          .seen = has(cluster.seen, node),
          .doubts = has_reported && casts_doubt(reported->second, record)};
}

}  // namespace systole::mysql
