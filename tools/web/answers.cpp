// SPDX-License-Identifier: GPL-2.0-or-later
// See answers.hpp.
#include "tools/web/answers.hpp"

#include <fmt/format.h>
#include <sys/mman.h>

#include <algorithm>
#include <optional>

#include "tools/commands.hpp"
#include "tools/events.hpp"
#include "tools/simulate/what_if.hpp"
#include "tools/status.hpp"
#include "tools/story.hpp"
#include "tools/web/switch_over.hpp"

namespace systole::web {
namespace {

using tools::array;
using tools::Json;
using tools::Layout;
using tools::printed;
using wire::ChronicleEntry;
using wire::Happened;
namespace ipc = wire::ipc;

constexpr std::int64_t week_ms = 7 * 86'400'000LL;

std::string text_in(const Json& body, const char* name) {
  const auto found = body.is_object() ? body.find(name) : body.end();
  return body.is_object() && found != body.end() && found->is_string() ? found->get<std::string>() : std::string{};
}

bool is_set(const Json& body, const char* name) {
  const auto found = body.is_object() ? body.find(name) : body.end();
  return body.is_object() && found != body.end() && found->is_boolean() && found->get<bool>();
}

const char* name_of(tools::Health health) {
  switch (health) {
    case tools::Health::well:
      return "well";
    case tools::Health::problems:
      return "problems";
    case tools::Health::no_redundancy:
      return "no_redundancy";
    case tools::Health::out_of_service:
      return "out_of_service";
  }
  return "";
}

const char* name_of(mysql::Notice::Kind kind) {
  switch (kind) {
    case mysql::Notice::Kind::primary:
      return "primary";
    case mysql::Notice::Kind::replica:
      return "replica";
    case mysql::Notice::Kind::down:
      return "down";
  }
  return "";
}

Json databases_json(const tools::Situation& situation) {
  Json all = Json::array();
  for (const auto& [resource, facts] : situation.databases) {
    Json nodes = Json::array();
    for (const auto& [node, notice] : facts.notices)
      nodes.push_back({{"node", node},
                       {"kind", name_of(notice.kind)},
                       {"streams", notice.streams},
                       {"behind_s", notice.behind_s},
                       {"stalled", notice.stalled}});
    all.push_back({{"resource", resource},
                   {"primary", facts.record.primary},
                   {"in_sync", facts.record.in_sync},
                   {"nodes", std::move(nodes)}});
  }
  return all;
}

Json outages_json(const std::vector<ChronicleEntry>& entries) {
  Json all = Json::array();
  for (auto entry = entries.begin(); entry != entries.end(); ++entry) {
    if (entry->what != Happened::out_of_service) continue;
    const auto end = std::find_if(entry, entries.end(), [&](const ChronicleEntry& later) {
      return later.what == Happened::in_service && later.resource == entry->resource;
    });
    all.push_back({{"resource", entry->resource},
                   {"from_ms", entry->at_ms},
                   {"to_ms", end == entries.end() ? Json(nullptr) : Json(end->at_ms)}});
  }
  return all;
}

/// Runs a command of `systole`, and returns what it prints.
template <class Command>
Reply run(tools::DaemonLink& daemon, const Command& command) {
  tools::Surroundings here;
  here.environment = tools::own_environment;
  here.daemon = &daemon;
  const int code = command(here);
  return {200, printed({{"ok", code == exit_code::ok}, {"text", here.out + here.err}}, Layout::one_line)};
}

Reply say(const std::string& text) {
  return {200, printed({{"ok", true}, {"text", text}}, Layout::one_line)};
}

Reply ask(tools::DaemonLink& daemon, const Json& body) {
  const std::string question = text_in(body, "question"), node = text_in(body, "node");
  if (question == "why")
    return run(daemon, [&](tools::Surroundings& here) { return tools::why(here, text_in(body, "resource")); });
  if (question != "loss" || node.empty()) return refusal(400, "an unknown question");
  return run(daemon, [&](tools::Surroundings& here) {
    return tools::what_if(here, {.steps = {{tools::Step::What::node_dies, node}}});
  });
}

Reply standby(tools::DaemonLink& daemon, const std::string& node, bool off, bool really) {
  return run(daemon, [&](tools::Surroundings& here) {
    if (really) return tools::standby(here, {.node = node, .off = off, .force = true}, [](Duration) {});
    const std::string change = fmt::format("{}:standby={}", node, off ? "off" : "on");
    return tools::what_if(here, {.steps = {{tools::Step::What::attribute, change}}});
  });
}

Reply act(tools::DaemonLink& daemon, const Json& body) {
  const std::string action = text_in(body, "action"), node = text_in(body, "node"),
                    resource = text_in(body, "resource");
  const bool really = is_set(body, "really");
  if ((action == "standby" || action == "online") && !node.empty())
    return standby(daemon, node, action == "online", really);
  if (action == "cleanup" && !resource.empty()) {
    if (!really)
      return say(
          fmt::format("The cluster will forget the failures of {}, and try again to run it on all nodes.\n", resource));
    return run(daemon, [&](tools::Surroundings& here) { return tools::cleanup(here, resource, ""); });
  }
  if (action == "switch" && !resource.empty() && !node.empty())
    return run(daemon, [&](tools::Surroundings& here) {
      return really ? switch_over(here, resource, node) : show_switch_over(here, resource, node);
    });
  return refusal(400, "an unknown action");
}

}  // namespace

Reply Answers::answer(const std::string& path, const Json& body, std::int64_t now_ms) {
  if (path == "/api/state") return state(now_ms);
  if (path == "/api/ask") return ask(daemon_, body);
  if (path == "/api/act") return act(daemon_, body);
  return refusal(404, "there is no such page");
}

Reply Answers::state(std::int64_t now_ms) {
  const auto situation = tools::gather_situation(daemon_);
  if (!situation) return refusal(503, situation.error().what);
  if (const auto read = read_chronicle(now_ms); !read) return refusal(503, read.error().what);
  const tools::StatusView view = tools::make_status(*situation);
  const Json head{{"user", user_},
                  {"may_act", may_act()},
                  {"now_ms", now_ms},
                  {"health", name_of(view.health())},
                  {"verdict", tools::verdict_text(view)},
                  {"databases", databases_json(*situation)}};
  std::string text = printed(head, Layout::one_line);
  text.erase(text.rfind('}'));
  return {200, fmt::format(R"({},"status":{},"stories":{},"outages":{}}})", text, tools::status_json(view), stories_,
                           outages_)};
}

Result<void> Answers::read_chronicle(std::int64_t now_ms) {
  const auto reply = daemon_.ask(ipc::QueryChronicle{mark_});
  if (!reply) return reply.error();
  if (reply->exit_code != 0) return tools::refusal(*reply);
  auto chronicle = tools::chronicle_in(*reply);
  if (!chronicle) return Error{Errc::protocol, "crmd runs another version"};
  if (chronicle->mark == mark_) return {};
  mark_ = chronicle->mark;
  std::erase_if(chronicle->entries, [&](const ChronicleEntry& entry) { return entry.at_ms < now_ms - week_ms; });
  const auto line_json = [](const tools::StoryLine& line) { return Json{{"at_ms", line.at_ms}, {"text", line.text}}; };
  stories_ = printed(
      array(
          tools::stories_of(chronicle->entries),
          [&](const tools::Story& story) {
            return Json{{"at_ms", story.at_ms}, {"headline", story.headline}, {"lines", array(story.lines, line_json)}};
          }),
      Layout::one_line);
  outages_ = printed(outages_json(chronicle->entries), Layout::one_line);
  return {};
}

/// Asks for something that only those who may act can ask for, and that does nothing.
bool Answers::may_act() {
  const auto reply = daemon_.ask(ipc::Cleanup{.resource = {}, .node = "?"});
  return reply && reply->exit_code == exit_code::no_such;
}

}  // namespace systole::web
