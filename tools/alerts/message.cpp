// SPDX-License-Identifier: GPL-2.0-or-later
// See message.hpp.
#include "tools/alerts/message.hpp"

#include <fmt/format.h>
#include <sodium.h>

#include <array>
#include <ctime>

#include "common/base/text.hpp"
#include "common/base/utf8.hpp"
#include "tools/events.hpp"
#include "tools/json.hpp"

namespace systole::tools {
namespace {

constexpr std::ptrdiff_t stories_max = 5;

/// Leaves out what is in the middle of a long story.
Story shortened(Story story) {
  constexpr std::ptrdiff_t shown = 20;  // at the beginning, and at the end
  const std::ptrdiff_t omitted = std::ssize(story.lines) - 2 * shown;
  if (omitted <= 1) return story;
  const auto middle = story.lines.begin() + shown;
  middle->text = fmt::format("[{} lines are left out; see 'systole events']", omitted);
  story.lines.erase(middle + 1, middle + omitted);
  return story;
}

std::string first_line(const std::string& text) {
  return text.substr(0, text.find('\n'));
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
  // Not in the user's language, so without strftime.
  constexpr std::array days{"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  constexpr std::array months{"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const std::time_t time = now_s;
  std::tm parts{};
  ::gmtime_r(&time, &parts);
  return fmt::format("{}, {} {} {} {:02}:{:02}:{:02} +0000", days.at(std::size_t(parts.tm_wday)), parts.tm_mday,
                     months.at(std::size_t(parts.tm_mon)), parts.tm_year + 1900, parts.tm_hour, parts.tm_min,
                     parts.tm_sec);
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

Message message_about(const StatusView& now, const std::vector<wire::ChronicleEntry>& entries, std::int64_t until_ms) {
  const std::string verdict = verdict_text(now);
  std::vector<Story> stories = stories_of(entries);
  std::erase_if(stories, [&](const Story& story) { return story.lines.back().at_ms <= until_ms; });
  Message message{.cluster = now.cluster.cluster, .subject = {}, .text = {}, .health = now.health()};
  std::vector<std::string> headlines;
  for (const Story& story : stories)
    if (!has(headlines, story.headline)) headlines.push_back(story.headline);
  if (std::ssize(headlines) > stories_max) headlines.erase(headlines.begin(), headlines.end() - stories_max);
  const bool is_well = message.health == Health::well;
  if (headlines.empty() || is_well) headlines.push_back(is_well ? "all is well" : first_line(verdict));
  message.subject = fmt::format("{}: {}", message.cluster, join(headlines, "; "));
  message.text = fmt::format("Now\n{}\n", verdict_with_problems(now));
  if (!stories.empty()) message.text += "What happened\n";
  if (std::ssize(stories) > stories_max) {
    message.text +=
        fmt::format("[{} earlier incidents are left out; see 'systole events']\n\n", stories.size() - stories_max);
    stories.erase(stories.begin(), stories.end() - stories_max);
  }
  for (Story& story : stories) message.text += story_text(shortened(std::move(story))) + "\n";
  message.text +=
      fmt::format("Sent by {}. For details, run 'systole status' and 'systole events'.\n", now.cluster.self);
  return message;
}

Message test_message(const StatusView& now) {
  return {.cluster = now.cluster.cluster,
          .subject = fmt::format("{}: this is a test", now.cluster.cluster),
          .text = fmt::format("This cluster can tell you what happens.\n\nNow\n{}\nSent by {}.\n", verdict_text(now),
                              now.cluster.self),
          .health = now.health()};
}

std::string mail_text(const Message& message, const std::string& from, const std::string& to, std::int64_t now_s) {
  return fmt::format(
      "From: {}\nTo: {}\nSubject: {}\nDate: {}\nMIME-Version: 1.0\nContent-Type: text/plain; "
      "charset=utf-8\nContent-Transfer-Encoding: 8bit\nAuto-Submitted: auto-generated\n\n{}",
      from, to, header_value(message.subject), date_header(now_s), message.text);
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

}  // namespace systole::tools
