// SPDX-License-Identifier: GPL-2.0-or-later
// See events.hpp. Names in the JSON output must not change; new ones may be added.
#include "tools/events.hpp"

#include <fmt/format.h>

#include <ctime>

#include "common/base/text.hpp"
#include "common/wire/codec.hpp"
#include "tools/json.hpp"
#include "tools/local_time.hpp"
#include "tools/status.hpp"

namespace systole::tools {

using wire::ChronicleEntry;
using wire::Happened;

std::optional<std::int64_t> parse_since(const std::string& text, std::int64_t now_ms) {
  const std::time_t now = now_ms / 1000;
  std::tm day{};
  ::localtime_r(&now, &day);
  day.tm_hour = day.tm_min = day.tm_sec = 0;
  day.tm_isdst = -1;
  const auto at = [](std::tm parts) { return std::int64_t{::mktime(&parts)} * 1000; };
  if (text == "today") return at(day);
  if (text == "yesterday") {
    --day.tm_mday;
    return at(day);
  }
  for (const char* const form : {"%Y-%m-%d %H:%M:%S", "%Y-%m-%d %H:%M", "%Y-%m-%d", "%H:%M:%S", "%H:%M"}) {
    std::tm parts = day;
    const char* const end = ::strptime(text.c_str(), form, &parts);
    if (end != nullptr && *end == '\0') return at(parts);
  }
  if (const auto ago = parse_duration(text)) return now_ms - to_ms(*ago);
  return std::nullopt;
}

std::string invalid_since(const std::string& text) {
  return fmt::format("--since: '{}' is not a time. Examples: yesterday, 2h, 03:00, '2026-12-19 03:00'", text);
}

namespace {

std::string_view name_of(Happened what) {
  switch (what) {
    case Happened::started:
      return "started";
    case Happened::shuts_down:
      return "shuts-down";
    case Happened::lost:
      return "lost";
    case Happened::lease_over:
      return "lease-over";
    case Happened::leads:
      return "leads";
    case Happened::joined:
      return "joined";
    case Happened::expelled:
      return "expelled";
    case Happened::done:
      return "done";
    case Happened::failed:
      return "failed";
    case Happened::out_of_service:
      return "out-of-service";
    case Happened::in_service:
      return "in-service";
    case Happened::degraded:
      return "degraded";
    case Happened::recovered:
      return "recovered";
    case Happened::configured:
      return "configured";
    case Happened::trouble:
      return "trouble";
    case Happened::trouble_over:
      return "trouble-over";
    case Happened::told:
      return "told";
    case Happened::noted:
      return "noted";
    case Happened::warned:
      return "warned";
    case Happened::fenced:
      return "fenced";
  }
  return "unknown";
}

Json entry_json(const ChronicleEntry& entry) {
  return {{"time_ms", entry.at_ms},       {"by", entry.by},
          {"event", name_of(entry.what)}, {"node", entry.node},
          {"resource", entry.resource},   {"operation", entry.operation},
          {"reason", entry.why},          {"lasted_ms", entry.lasted_ms}};
}

}  // namespace

Result<bool> update_chronicle(DaemonLink& daemon, wire::ipc::ChronicleReply& known) {
  const auto reply = daemon.ask(wire::ipc::QueryChronicle{known.mark});
  if (!reply) return reply.error();
  if (reply->exit_code != 0) return refusal(*reply);
  auto chronicle = wire::decode<wire::ipc::ChronicleReply>(reply->text);
  if (!chronicle) return Error{Errc::protocol, "crmd runs another version, whose events are unknown here"};
  if (chronicle->mark == known.mark) return false;
  known = std::move(*chronicle);
  return true;
}

int events(ToolContext& here, const EventsOptions& options, std::int64_t now_ms) {
  const auto since = parse_since(options.since, now_ms);
  if (!since) return usage(here, "systole", invalid_since(options.since));
  wire::ipc::ChronicleReply chronicle;
  if (const auto read = update_chronicle(*here.daemon, chronicle); !read) return fail(here, "systole", read.error());
  if (options.json) {
    std::erase_if(chronicle.entries, [&](const ChronicleEntry& entry) { return entry.at_ms < *since; });
    here.out += printed(array(chronicle.entries, entry_json));
    return exit_code::ok;
  }
  const auto view = gather_status(*here.daemon);
  if (!view) return fail(here, "systole", view.error());
  std::vector<Story> stories = stories_of(chronicle.entries);
  std::erase_if(stories, [&](const Story& story) { return story.lines.empty() || story.lines.back().at_ms < *since; });
  for (const Story& story : stories) here.out += story_text(story) + "\n";
  if (stories.empty())
    here.out += fmt::format("Nothing has happened since {}.\n", local_time(*since / 1000, "%Y-%m-%d %H:%M"));
  here.out += fmt::format("{}Now: {}", stories.empty() ? "\n" : "", verdict_with_problems(*view));
  return exit_code::ok;
}

}  // namespace systole::tools
