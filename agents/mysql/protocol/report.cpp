// SPDX-License-Identifier: GPL-2.0-or-later
// Conversion between a Report and the value of a node attribute. The words are short, because every node stores them.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <span>
#include <tuple>

#include "agents/mysql/protocol/sync_coordinator.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr std::string_view lacks_mark = " lacks: ";  // must come last: the rest of the text belongs to it
constexpr std::size_t lacks_bytes_max = 256, fault_bytes_max = 200, text_bytes_max = 1000, spans_max = 16;
constexpr char blank = '~';  // stands for ' ' in a text that must be one word

// In the order of the enumerations.
constexpr std::array<std::string_view, 3> report_kinds{"down", "replica", "primary"};
constexpr std::array<std::string_view, 12> fault_kinds{"other",  "applier", "login",  "unjoined", "network", "disk",
                                                       "folder", "stalled", "rejoin", "manifest", "sample",  "full"};

void for_fields_of_checks(auto& report, auto& field) {
  field("unproven", report.checks.data.unproven);
  field("why-unproven", report.checks.data.why_unproven);
  field("damaged", report.checks.data.damaged);
  field("primary-damaged", report.checks.data.damaged_on_primary);
  field("definitions", report.checks.data.other_definitions);
  field("uncovered", report.uncovered);
  field("keyless", report.checks.keyless);
  field("no-collation", report.checks.no_collation);
  field("unchecked", report.checks.unchecked);
  field("start-fault", report.checks.start_fault);
  field("examined-for", report.checks.examined_for);
  field("settings", report.checks.other_settings);
  field("cpu", report.checks.capacity.millicores);
  field("pool", report.checks.capacity.buffer_pool_mib);
  field("disk-size", report.checks.capacity.disk_gib);
  field("clients", report.checks.clients.list);
  field("more-clients", report.checks.clients.has_more);
  field("clients-address", report.checks.clients.address);
  field("clients-unknown", report.checks.clients.unknown);
  field("privileged", report.checks.clients.privileged);
  field("shut-out", report.checks.clients.shut_out);
  field("backup-at", report.checks.backups.backup_s);
  field("backup-proven", report.checks.backups.proven_s);
  field("backup-takes", report.checks.backups.restore_s);
  field("backup-room", report.checks.backups.room_bytes);
  field("backup-due", report.checks.backups.is_due);
  field("following", report.checks.following);
}

/// Calls `field` with the word and the value of each field that is a flag, a number or a text.
template <class AnyReport, class Field>
void for_plain_fields(AnyReport& report, Field field) {
  field("streams", report.streams);
  field("stands-still", report.stands_still);
  field("behind", report.behind_s);
  field("failover", report.failover_s);
  field("slow", report.is_too_slow);
  field("receiving", report.receiving);
  field("progress", report.progress);
  field("stalled", report.stalled);
  field("sync-unproven", report.sync_unproven);
  field("below-mark", report.is_below_mark);
  field("outsiders", report.outsiders);
  field("invites", report.invites);
  field("prefers", report.prefers);
  field("answer-ms", report.merits.answer_ms);
  field("copy", report.wants_copy);
  field("scarce", report.disk_nearly_full);
  field("refuses", report.at_max_connections);
  field("locked", report.locked);
  field("blocked", report.blocked);
  field("deserted", report.is_deserted);
  field("repairs", report.repairs_itself);
  field("shut", report.closed_ports);
  field("id", report.identity);
  field("compared", report.compared);
  field("omits", report.omitted);
  for_fields_of_checks(report, field);
  field("held", report.held_up_by);
  field("off", report.events_off);
  field("replaced", report.release.replaced);
  field("installing", report.release.is_installing);
  field("old-tables", report.release.old_tables);
  field("since", report.metrics.since_s);
  field("lag", report.metrics.lag_s);
  field("expires", report.metrics.expires_s);
  field("pid", report.pid);
  field("answers", report.tasks.answers);
  field("refusal", report.tasks.refusal);
  field("old-folder", report.tasks.old_folder);
  field("old-password", report.tasks.keeps_old_password);
  field("restart", report.tasks.awaits_restart);
  field("at", report.age.stamp_s);
  field("overdue", report.age.overdue);
}

/// The same for the texts about backups, which can have any bytes and any length.
void for_backup_texts(auto& backups, auto field) {
  field("backup-to", backups.folder);
  field("backup-gap", backups.gap);
  field("archive-fault", backups.archive_fault);
  field("backup-fault", backups.backup_fault);
  field("backup-damage", backups.damage);
}

/// Cuts the middle out of a long text, because the advice is at its end.
std::string abridged(std::string_view text) {
  if (text.size() <= text_bytes_max) return without_controls(text);
  constexpr std::size_t kept = text_bytes_max / 2 - 4;
  return without_controls(
      fmt::format("{}…{}", utf8_prefix(text, kept), text.substr(utf8_prefix(text, text.size() - kept).size())));
}

/// Writes each character beyond ASCII as \u{e4}, because not all cluster managers pass it on unchanged.
std::string with_code_points(std::string_view text) {
  std::string ascii;
  for (std::size_t bytes = 1; !text.empty(); text.remove_prefix(bytes)) {
    bytes = std::max<std::size_t>(xml_character_bytes(text), 1);
    unsigned code = static_cast<unsigned char>(text[0]) & 0x7fU >> bytes;
    for (const char c : text.substr(1, bytes - 1)) code = code << 6 | (static_cast<unsigned char>(c) & 0x3fU);
    ascii += bytes == 1 ? std::string(1, text[0]) : fmt::format("\\u{{{:x}}}", code);
  }
  return ascii;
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

bool take_version(Report& report, std::string_view word) {
  const std::size_t dot = word.find('.');
  if (dot == std::string_view::npos) return false;
  const auto epoch = parse_int<std::uint64_t>(word.substr(0, dot));
  const auto sequence = parse_int<std::uint64_t>(word.substr(dot + 1));
  report.epoch = epoch.value_or(0);
  report.sequence = sequence.value_or(0);
  return epoch && sequence;
}

constexpr std::array<std::pair<CanaryReport::State, std::string_view>, 5> canary_keys{
    {{CanaryReport::State::pending, "canary"},
     {CanaryReport::State::no_connection, "no-connection"},
     {CanaryReport::State::no_write, "no-write"},
     {CanaryReport::State::fails_alone, "canary-fails"},
     {CanaryReport::State::blind, "canary-blind"}}};

void take_word(Report& report, std::string_view key, const std::string& value) {
  for_plain_fields(report, [&]<class T>(std::string_view name, T& field) {
    if (name != key) return;
    if constexpr (std::is_same_v<T, bool>)
      field = true;
    else if constexpr (std::is_same_v<T, std::string>)
      field = value;
    else
      field = std::max(parse_int<T>(value).value_or(0), T{0});
  });
  for_backup_texts(report.checks.backups, [&](std::string_view name, std::string& text) {
    if (name == key) text = abridged(percent_decoded(value));
  });
  if (auto& spans = report.checks.backups.spans; key == "span" && spans.size() < spans_max) {
    const std::size_t dash = value.find('-');
    const auto from = parse_int<std::uint32_t>(value.substr(0, dash));
    if (const auto to = parse_int<std::uint32_t>(value.substr(dash + 1)); from && to) spans.push_back({*from, *to});
  }
  if (key == "archives")
    report.archives = value == "lost" ? Archives::lost : value == "unknown" ? Archives::unknown : Archives::errant;
  if (const auto durability = parse_durability(key)) report.durability = durability;
  if (key == "request") report.tasks.request = parse_admin_request(value);
  if (key == "password") report.tasks.password = parse_password_round(value).value_or(PasswordRound{});
  if (key == "runs") report.release.running = version_from_word(value);
  if (key == "installed") report.release.installed = version_from_word(value);
  if (key == "preference") report.merits.preference = parse_int<int>(value);
  if (key == "unit") report.checks.unit = percent_decoded(value);
  if (key == "needs") report.checks.dependencies = percent_decoded(value);
  if (key == "fault") report.fault = parse_fault(percent_decoded(value));
  for (const auto& [state, name] : canary_keys)
    if (name == key) report.canary = {state, value};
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

/// A server's message can quote any bytes of a row, and must not keep the cluster from taking the report.
std::string percent_encoded(std::string_view text, std::string_view also) {
  std::string word;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = byte >= ' ' && byte < blank && std::string_view("%\"<>&\\").find(c) == std::string_view::npos;
    word += is_plain && !also.contains(c) ? std::string(1, c) : fmt::format("%{:02X}", byte);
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

std::string report_attribute(std::string_view resource) {
  return fmt::format("{}-report", resource);
}

std::string to_string(const Report& report) {
  std::string text =
      fmt::format("{} {}.{}", report_kinds.at(static_cast<std::size_t>(report.kind)), report.epoch, report.sequence);
  const auto add = [&]<class T>(std::string_view key, const T& value) {
    if (value == T{}) return;
    text += fmt::format(" {}", key);
    if constexpr (!std::is_same_v<T, bool>) text += "=" + as_word(fmt::to_string(value));
  };
  for_plain_fields(report, add);
  const BackupReport& backups = report.checks.backups;
  for_backup_texts(backups, [&](std::string_view key, const auto& each) { add(key, percent_encoded(abridged(each))); });
  for (const TimeSpan& each : std::span(backups.spans).last(std::min(backups.spans.size(), spans_max)))
    add("span", fmt::format("{}-{}", each.from_s, each.to_s));
  if (report.archives == Archives::errant) text += " archives";
  if (report.archives > Archives::errant)
    text += report.archives == Archives::lost ? " archives=lost" : " archives=unknown";
  if (report.durability) add(to_string(*report.durability), true);
  if (report.tasks.request) add("request", to_string(*report.tasks.request));
  add("password", to_string(report.tasks.password));
  if (report.release.running) add("runs", version_as_word(*report.release.running));
  if (report.release.installed) add("installed", version_as_word(*report.release.installed));
  if (report.merits.preference) add("preference", std::to_string(*report.merits.preference));
  add("unit", percent_encoded(report.checks.unit));
  add("needs", percent_encoded(report.checks.dependencies));
  if (report.fault) add("fault", percent_encoded(to_string(*report.fault)));
  for (const auto& [state, key] : canary_keys)
    if (report.canary.state == state) text += fmt::format(" {}={}", key, as_word(report.canary.why));
  if (!report.why_incomplete.empty()) text += fmt::format("{}{}", lacks_mark, report.why_incomplete);
  return text;
}

std::string words_for_report(std::string_view text) {
  const std::string plain = with_code_points(utf8_prefix(text, 2 * lacks_bytes_max));
  std::string all = join(words(plain.substr(0, lacks_bytes_max)), " ");
  if (plain.size() > lacks_bytes_max) all = all.substr(0, lacks_bytes_max - 3) + "...";
  for (char& c : all)
    if (c == '"' || c == '\'')
      c = '`';
    else if (c < ' ' || c > '~' || c == '<' || c == '>' || c == '&' || c == blank)
      c = '?';
  return all;
}

std::optional<Report> parse_report(std::string_view text) {
  Report report;
  if (const std::size_t at = text.find(lacks_mark); at != std::string_view::npos) {
    report.why_incomplete = words_for_report(text.substr(at + lacks_mark.size()));
    text = text.substr(0, at);
  }
  const std::vector<std::string> all = words(text);
  if (all.size() < 2 || !take_version(report, all[1])) return std::nullopt;
  const auto* const kind = std::ranges::find(report_kinds, all[0]);
  if (kind == report_kinds.end()) return std::nullopt;
  report.kind = static_cast<Report::Kind>(kind - report_kinds.begin());
  for (std::size_t i = 2; i < all.size(); ++i) {
    const std::string_view word = all[i], key = word.substr(0, word.find('='));
    if (key == "v" && word != "v=1") return std::nullopt;
    take_word(report, key, from_word(word.substr(std::min(key.size() + 1, word.size()))));
  }
  return report;
}

Report down_report(const Record& own, const std::string& identity) {
  return {.kind = Report::Kind::down, .epoch = own.epoch, .sequence = own.sequence, .identity = identity};
}

bool says_unproven(const Report& report, const Record& record) {
  return report.sync_unproven && report.epoch == record.epoch && report.sequence == record.sequence;
}

bool stays_unproven(const Report& last, const Record& own) {
  return last.sync_unproven && !own.in_sync.empty() &&
         std::tie(last.epoch, last.sequence) >= std::tie(own.epoch, own.sequence);
}

bool agrees_with(const Report& report, const Record& record) {
  return std::tie(report.epoch, report.sequence) <= std::tie(record.epoch, record.sequence);
}

OtherNode what_is_known_of(const std::string& node, const ClusterView& cluster, const Record& record) {
  const auto reported = cluster.reports.find(node);
  const bool has_reported = reported != cluster.reports.end();
  return {.member = has(cluster.members, node),
          .agrees = has_reported && agrees_with(reported->second, record),
          .disagrees = has_reported && !agrees_with(reported->second, record),
          .fenced = has(cluster.fenced, node),
          .seen = has(cluster.seen, node),
          .sync_unproven = has_reported && says_unproven(reported->second, record),
          .has_handed_over = !node.empty() && cluster.handed_over == node};
}

}  // namespace systole::mysql
