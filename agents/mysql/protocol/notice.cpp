// SPDX-License-Identifier: GPL-2.0-or-later
// Conversion between a Notice and the value of a node attribute. The words are short, because every node stores them.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <tuple>

#include "agents/mysql/protocol/sync_coordinator.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr std::string_view lacks_mark = " lacks: ";  // must come last: the rest of the text belongs to it
constexpr std::size_t lacks_bytes_max = 256, fault_bytes_max = 200;
constexpr char blank = '~';  // stands for ' ' in a text that must be one word

// In the order of the enumerations.
constexpr std::array<std::string_view, 3> notice_kinds{"down", "replica", "primary"};
constexpr std::array<std::string_view, 10> fault_kinds{"other", "applier", "login",   "unjoined", "network",
                                                       "disk",  "folder",  "stalled", "rejoin",   "manifest"};

/// Calls `field` with the word and the value of each field that is a flag, a number or a text.
template <class AnyNotice, class Field>
void for_plain_fields(AnyNotice& notice, Field field) {
  field("streams", notice.streams);
  field("behind", notice.behind_s);
  field("failover", notice.failover_s);
  field("slow", notice.is_too_slow);
  field("receiving", notice.receiving);
  field("progress", notice.progress);
  field("stalled", notice.stalled);
  field("doubts", notice.doubts);
  field("outsiders", notice.outsiders);
  field("invites", notice.invites);
  field("copy", notice.wants_copy);
  field("scarce", notice.disk_nearly_full);
  field("refuses", notice.at_max_connections);
  field("locked", notice.locked);
  field("blocked", notice.blocked);
  field("shut", notice.closed_ports);
  field("id", notice.identity);
  field("compared", notice.compared);
  field("omits", notice.omitted);
  field("uncovered", notice.uncovered);
  field("keyless", notice.checks.keyless);
  field("unchecked", notice.checks.unchecked);
  field("cpu", notice.checks.capacity.millicores);
  field("pool", notice.checks.capacity.buffer_pool_mib);
  field("held", notice.held_up_by);
  field("off", notice.events_off);
  field("replaced", notice.release.replaced);
  field("old-tables", notice.release.old_tables);
  field("since", notice.metrics.since_s);
  field("lag", notice.metrics.lag_s);
  field("expires", notice.metrics.expires_s);
  field("pid", notice.pid);
  field("request", notice.request);
  field("successor", notice.successor);
}

std::string as_word(std::string text) {
  std::ranges::replace(text, ' ', blank);
  return text;
}

std::string from_word(std::string_view word) {
  std::string text(word);
  std::ranges::replace(text, blank, ' ');
  return text;
}

/// A server's message can quote any bytes of a row, and must not keep the cluster from taking the notice.
std::string percent_encoded(std::string_view text) {
  std::string word;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = byte >= ' ' && byte < blank && std::string_view("%\"<>&\\").find(c) == std::string_view::npos;
    word += is_plain ? std::string(1, c) : fmt::format("%{:02X}", byte);
  }
  return word;
}

std::string percent_decoded(std::string_view word) {
  std::string text;
  while (!word.empty()) {
    unsigned char byte = 0;
    const bool is_code =
        word.size() >= 3 && word[0] == '%' && std::from_chars(&word[1], &word[1] + 2, byte, 16).ptr == &word[1] + 2;
    text += is_code ? static_cast<char>(byte) : word[0];
    word.remove_prefix(is_code ? 3 : 1);
  }
  return text;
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

constexpr std::array<std::pair<CanaryReport::State, std::string_view>, 5> canary_keys{
    {{CanaryReport::State::pending, "canary"},
     {CanaryReport::State::no_connection, "no-connection"},
     {CanaryReport::State::no_write, "no-write"},
     {CanaryReport::State::fails_alone, "canary-fails"},
     {CanaryReport::State::blind, "canary-blind"}}};

void take_word(Notice& notice, std::string_view key, const std::string& value) {
  for_plain_fields(notice, [&]<class T>(std::string_view name, T& field) {
    if (name != key) return;
    if constexpr (std::is_same_v<T, bool>)
      field = true;
    else if constexpr (std::is_same_v<T, std::string>)
      field = value;
    else
      field = std::max(parse_int<T>(value).value_or(0), T{0});
  });
  if (key == "receipts") notice.receipts = value == "lost" ? Receipts::lost : Receipts::errant;
  if (const auto durability = parse_durability(key)) notice.durability = durability;
  if (key == "runs") notice.release.running = parse_version(value);
  if (key == "installed") notice.release.installed = parse_version(value);
  if (key == "fault") notice.fault = parse_fault(percent_decoded(value));
  for (const auto& [state, name] : canary_keys)
    if (name == key) notice.canary = {state, value};
}

}  // namespace

std::string words_for_fault(std::string_view text) {
  std::string line(text);
  std::ranges::replace_if(
      line, [](char c) { return static_cast<unsigned char>(c) < ' '; }, ' ');
  std::ranges::replace(line, '"', '\'');
  const std::string_view rest = trim(line), cut = "…";
  if (rest.size() <= fault_bytes_max + cut.size()) return std::string(rest);
  return fmt::format("{}{}", utf8_prefix(rest, fault_bytes_max), cut);
}

std::string to_string(const Fault& fault) {
  return fmt::format("{} {}", fault_kinds.at(static_cast<std::size_t>(fault.kind)), words_for_fault(fault.text));
}

std::optional<Fault> parse_fault(std::string_view text) {
  const std::size_t end = text.find(' ');
  if (end == std::string_view::npos) return std::nullopt;
  const auto* const kind = std::ranges::find(fault_kinds, text.substr(0, end));
  return Fault{
      .kind = kind == fault_kinds.end() ? Fault::Kind::other : static_cast<Fault::Kind>(kind - fault_kinds.begin()),
      .text = words_for_fault(text.substr(end))};
}

std::string notice_attribute(std::string_view resource) {
  return fmt::format("{}-report", resource);
}

std::string to_string(const Notice& notice) {
  std::string text =
      fmt::format("{} {}.{}", notice_kinds.at(static_cast<std::size_t>(notice.kind)), notice.epoch, notice.sequence);
  const auto add = [&]<class T>(std::string_view key, const T& value) {
    if (value == T{}) return;
    text += fmt::format(" {}", key);
    if constexpr (!std::is_same_v<T, bool>) text += "=" + as_word(fmt::to_string(value));
  };
  for_plain_fields(notice, add);
  if (notice.receipts != Receipts::none) text += notice.receipts == Receipts::lost ? " receipts=lost" : " receipts";
  if (notice.durability) add(to_string(*notice.durability), true);
  if (notice.release.running) add("runs", to_string(*notice.release.running));
  if (notice.release.installed) add("installed", to_string(*notice.release.installed));
  if (notice.fault) add("fault", percent_encoded(to_string(*notice.fault)));
  for (const auto& [state, key] : canary_keys)
    if (notice.canary.state == state) text += fmt::format(" {}={}", key, as_word(notice.canary.why));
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
  if (all.size() < 2 || !take_version(notice, all[1])) return std::nullopt;
  const auto* const kind = std::ranges::find(notice_kinds, all[0]);
  if (kind == notice_kinds.end()) return std::nullopt;
  notice.kind = static_cast<Notice::Kind>(kind - notice_kinds.begin());
  for (std::size_t i = 2; i < all.size(); ++i) {
    const std::string_view word = all[i], key = word.substr(0, word.find('='));
    if (key == "v" && word != "v=1") return std::nullopt;
    take_word(notice, key, from_word(word.substr(std::min(key.size() + 1, word.size()))));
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
