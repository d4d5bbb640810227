// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/alerts/message.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <sodium.h>

#include <array>
#include <ctime>

#include "common/base/text.hpp"
#include "common/client/json.hpp"
#include "common/os/local_time.hpp"
#include "health/incidents.hpp"
#include "health/outages.hpp"
#include "health/requests.hpp"

namespace systole::alerts {
namespace {

constexpr std::ptrdiff_t incidents_max = 5;

/// Leaves out what is in the middle of a long incident.
health::Incident shortened(health::Incident incident) {
  constexpr std::ptrdiff_t shown = 20;  // at the beginning, and at the end
  const std::ptrdiff_t omitted = std::ssize(incident.lines) - 2 * shown;
  if (omitted <= 1) return incident;
  const auto middle = incident.lines.begin() + shown;
  middle->text = fmt::format("[{} lines are left out; see 'systole events']", omitted);
  incident.lines.erase(middle + 1, middle + omitted);
  return incident;
}

std::string verdict_words(const health::StatusView& now, const Informed& known, bool had_outage) {
  const bool knows_outage = known.health == health::Health::out_of_service, is_back = knows_outage || had_outage;
  switch (now.health()) {
    case health::Health::out_of_service:
      return knows_outage && known.topic == condition_of(now).topic ? "STILL OUT OF SERVICE" : "OUT OF SERVICE";
    case health::Health::unknown:
      return "SERVICE UNKNOWN";
    case health::Health::no_redundancy:
      if (is_back) return "IN SERVICE AGAIN, NO REDUNDANCY";
      return health::lacks_only_links(now.findings) ? "A LINK IS DOWN" : "REDUNDANCY IS GONE";
    case health::Health::problems:
      return is_back ? "IN SERVICE AGAIN, WITH A PROBLEM" : "PROBLEM";
    case health::Health::well:
      return is_back ? "IN SERVICE AGAIN" : "ALL IS WELL";
  }
  return {};
}

/// Returns the headline of the incident with the last new alarm or else the longest outage, without what people did
/// themselves. The result of a repeated request replaces that of the failed one.
std::string last_incident(std::vector<wire::ChronicleEntry> entries, const Informed& known) {
  std::erase_if(entries, [](const auto& entry) { return entry.what == wire::Happened::configured; });
  std::int64_t alarm_ms = 0;
  std::optional<health::Request> alarming;
  for (const wire::ChronicleEntry& entry : health::noteworthy(entries)) {
    const auto request = health::request_in(entry);
    const bool is_retry = request && alarming && request->kind == alarming->kind &&
                          request->resource == alarming->resource && !request->is_running() &&
                          (request->event.subject.empty() || request->event.subject == alarming->event.subject);
    if (entry.at_ms <= known.until_ms || !(is_alarm(entry) || is_retry)) continue;
    alarm_ms = entry.at_ms;
    alarming = request;
  }
  std::string headline;
  std::int64_t longest_ms = 0;
  for (const health::Incident& incident : health::incidents_of(entries)) {
    const auto& outage = incident.outage;
    const bool is_longest = outage && outage->to_ms > known.until_ms && *outage->to_ms - outage->from_ms >= longest_ms;
    if (is_longest) longest_ms = *outage->to_ms - outage->from_ms;
    if (alarm_ms == 0 ? is_longest : incident.at_ms <= alarm_ms) headline = incident.headline;
  }
  return headline;
}

std::string subject_of(const std::string& cluster, const std::string& verdict, const std::string& reason) {
  constexpr std::size_t bytes_max = 100;
  const std::string whole = fmt::format("{}: {}{}{}", cluster, verdict, reason.empty() ? "" : ": ", reason);
  return whole.size() <= bytes_max ? whole : fmt::format("{}...", utf8_prefix(whole, bytes_max - 3));
}

/// The status is checked only every few seconds, and not at all without a leader. Returns the time at which the
/// outage that it showed at `seen_ms` really began or ended.
std::int64_t true_time(const std::vector<health::Outage>& outages, std::int64_t seen_ms, bool is_out) {
  constexpr std::int64_t late_ms = 10'000;
  std::optional<std::int64_t> found;
  for (const health::Outage& each : outages) {
    if (each.from_ms > seen_ms + late_ms || (each.to_ms && *each.to_ms + late_ms < seen_ms)) continue;
    if (is_out && !found) found = each.from_ms;
    if (!is_out) found = std::max(found, each.to_ms);
  }
  return found.value_or(seen_ms);
}

/// Returns the latest begins and ends of outages, as the leaders saw them in the status.
std::string outages_text(const std::vector<wire::ChronicleEntry>& entries, const Informed& known) {
  constexpr std::size_t lines_max = 10;
  const std::vector<health::Outage> outages = health::outages_of(entries);
  std::vector<std::string> lines;
  for (const wire::ChronicleEntry& entry : entries) {
    if (entry.what != wire::Happened::reported || entry.resource != outage_record) continue;
    const bool is_out = static_cast<health::Health>(entry.rc) == health::Health::out_of_service;
    if (entry.at_ms <= known.until_ms) lines.clear();
    if (entry.at_ms <= known.until_ms && !is_out) continue;
    if (lines.size() == lines_max) lines.erase(lines.begin());
    const std::int64_t at_ms = true_time(outages, entry.at_ms - entry.lasted_ms, is_out);
    lines.push_back(fmt::format("{}  {}\n", local_time(at_ms / 1000, "%a %Y-%m-%d %H:%M:%S"),
                                is_out ? "out of service: " + entry.why : "in service again"));
  }
  return lines.empty() ? "" : fmt::format("Outages\n{}\n", join(lines, ""));
}

/// Encodes what is not ASCII (RFC 2047). A long text becomes several words, each of at most 75 characters.
std::string header_value(const std::string& text) {
  if (std::ranges::all_of(text, [](char c) { return static_cast<signed char>(c) >= ' '; })) return text;
  constexpr std::size_t bytes_max = 42;
  std::string encoded;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view part = utf8_prefix(rest, bytes_max);
    std::array<char, 80> word{};
    sodium_bin2base64(word.data(), word.size(), reinterpret_cast<const unsigned char*>(part.data()), part.size(),
                      sodium_base64_VARIANT_ORIGINAL);
    encoded += fmt::format("{}=?UTF-8?B?{}?=", encoded.empty() ? "" : "\n ", word.data());
    rest.remove_prefix(part.size());
  }
  return encoded;
}

std::string date_header(std::int64_t now_s) {
  const std::tm parts = fmt::gmtime(static_cast<std::time_t>(now_s));
  return fmt::format("{0:%a}, {1} {0:%b %Y %H:%M:%S} +0000", parts, parts.tm_mday);  // in English, whatever the locale
}

/// Slack reads <…> as a link or a mention.
Json for_slack(const Message& message) {
  std::string text;
  for (const char c : fmt::format("*{}*\n```{}```", message.subject, message.text))
    text += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string(1, c);
  return {{"text", text}};
}

/// The workflows of Teams accept only an Adaptive Card, whose text blocks ignore single line breaks.
Json for_teams(const Message& message) {
  Json body = Json::array();
  body.push_back({{"type", "TextBlock"}, {"text", message.subject}, {"weight", "Bolder"}, {"wrap", true}});
  for (const std::string& line : split(message.text, '\n'))
    if (!line.empty())
      body.push_back({{"type", "TextBlock"},
                      {"text", trim(line)},
                      {"spacing", line.starts_with(' ') ? "None" : "Small"},
                      {"wrap", true}});
  const Json card{{"type", "AdaptiveCard"}, {"version", "1.2"}, {"body", std::move(body)}};
  const Json attachment{{"contentType", "application/vnd.microsoft.card.adaptive"}, {"content", card}};
  return {{"type", "message"}, {"attachments", Json::array({attachment})}};
}

}  // namespace

Message message_about(const health::StatusView& now, const std::vector<wire::ChronicleEntry>& entries,
                      const Informed& known) {
  std::vector<health::Incident> incidents = health::incidents_of(entries);
  std::erase_if(incidents,
                [&](const health::Incident& incident) { return incident.lines.back().at_ms <= known.until_ms; });
  const bool is_well = now.health() == health::Health::well;
  const bool is_known_problem = now.health() == health::Health::problems && known.topic == condition_of(now).topic;
  std::string reason = is_well || is_known_problem ? last_incident(entries, known) : "";
  if (reason.empty() && !is_well) reason = main_reason(now);
  Message message{.cluster = now.cluster.cluster,
                  .subject = subject_of(now.cluster.cluster,
                                        verdict_words(now, known, had_outage(entries, known.until_ms)), reason),
                  .text = fmt::format("Now\n{}\n{}", health::verdict_with_problems(now), outages_text(entries, known)),
                  .health = now.health()};
  if (!incidents.empty()) message.text += "What happened\n";
  if (std::ssize(incidents) > incidents_max) {
    message.text +=
        fmt::format("[{} earlier incidents are left out; see 'systole events']\n\n", incidents.size() - incidents_max);
    // The last one stays, and so do the longest outages.
    std::ranges::stable_sort(incidents.begin(), incidents.end() - 1, {}, [](const health::Incident& each) {
      return each.outage ? *each.outage->to_ms - each.outage->from_ms : 0;
    });
    incidents.erase(incidents.begin(), incidents.end() - incidents_max);
    std::ranges::stable_sort(incidents, {}, &health::Incident::at_ms);
  }
  for (health::Incident& incident : incidents)
    message.text += health::incident_text(shortened(health::without_steps(std::move(incident)))) + "\n";
  message.text +=
      fmt::format("Sent by {}. For details, run 'systole status' and 'systole events --verbose'.\n", now.cluster.self);
  return message;
}

Message test_message(const health::StatusView& now) {
  return {.cluster = now.cluster.cluster,
          .subject = fmt::format("{}: this is a test", now.cluster.cluster),
          .text = fmt::format("This cluster can tell you what happens.\n\nNow\n{}\nSent by {}.\n",
                              health::verdict_text(now), now.cluster.self),
          .health = now.health()};
}

std::string mail_text(const Message& message, const std::string& from, const std::string& to, std::int64_t now_s) {
  return fmt::format(
      "From: {}\nTo: {}\nSubject: {}\nDate: {}\nMessage-ID: <{}.{:x}@{}>\nMIME-Version: 1.0\nContent-Type: text/plain; "
      "charset=utf-8\nContent-Transfer-Encoding: 8bit\nAuto-Submitted: auto-generated\n\n{}",
      from, to, header_value(message.subject), date_header(now_s), now_s,
      std::hash<std::string>()(to + message.subject + message.text), from.substr(from.rfind('@') + 1), message.text);
}

std::string webhook_json(const Message& message, std::string_view host) {
  if (host == "hooks.slack.com") return printed(for_slack(message), Layout::one_line);
  for (const std::string_view domain : {".logic.azure.com", ".powerplatform.com", ".webhook.office.com"})
    if (host.ends_with(domain)) return printed(for_teams(message), Layout::one_line);
  return printed({{"text", message.subject + "\n\n" + message.text},
                  {"cluster", message.cluster},
                  {"subject", message.subject},
                  {"health", to_words(message.health)}},
                 Layout::one_line);
}

}  // namespace systole::alerts
