// SPDX-License-Identifier: GPL-2.0-or-later
// See desk.hpp.
#include "tools/web/desk.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <string.h>
#include <sys/prctl.h>

#include <chrono>

#include "tools/events.hpp"
#include "tools/status.hpp"
#include "tools/web/answers.hpp"
#include "tools/web/frame.hpp"
#include "tools/web/history.hpp"
#include "tools/web/login.hpp"
#include "tools/web/metrics.hpp"

namespace systole::web {
namespace {

using tools::Json;

constexpr Duration patience = 10s;
constexpr int sample_every_ms = 15'000;

std::int64_t now_ms() {
  return to_ms(std::chrono::system_clock::now().time_since_epoch());
}

std::string text_in(const Json& json, const char* name) {
  return json.is_object() && json.contains(name) && json[name].is_string() ? json[name].get<std::string>() : "";
}

Reply serve_metrics(tools::DaemonLink& daemon, const std::string& path, const History& history) {
  if (path == "/api/history") return {200, history.text()};
  const auto situation = tools::gather_situation(daemon);
  if (!situation) return refusal(503, situation.error().what);
  const auto reply = daemon.ask(wire::ipc::QueryChronicle{});
  const auto chronicle = reply ? tools::chronicle_in(*reply) : std::nullopt;
  return {200, metrics_text(*situation, chronicle ? chronicle->entries : std::vector<wire::ChronicleEntry>{})};
}

}  // namespace

void serve_user(const Fd& server) {
  auto first = read_frame(server.get(), request_bytes_max);
  if (!first) return;
  const Json login = Json::parse(*first, nullptr, false);
  ::explicit_bzero(first->data(), first->size());
  const std::string name = login.is_object() && login.contains("body") ? text_in(login["body"], "user") : "";
  const auto user = log_in(name, login.is_object() && login.contains("body") ? text_in(login["body"], "password") : "");
  const auto refuse = [&](std::string_view why) { write_frame(server.get(), reply_text(refusal(403, why))); };
  if (!user) return refuse(user.error().what);
  if (!become_user(*user)) return refuse("this server cannot work as that user");
  tools::SocketLink daemon;
  daemon.set_patience(patience);
  if (const auto known = daemon.ask(wire::ipc::QueryCluster{}); !known)
    return refuse(
        fmt::format("{} may not see the cluster, or it does not run here. Members of group haclient may", name));
  if (!write_frame(server.get(), reply_text({200, tools::printed({{"user", name}}, tools::Layout::one_line)}))) return;
  Answers answers(daemon, name);
  while (const auto text = read_frame(server.get(), request_bytes_max)) {
    const Json request = Json::parse(*text, nullptr, false);
    const Json body = request.is_object() && request.contains("body") ? request["body"] : Json();
    if (!write_frame(server.get(), reply_text(answers.answer(text_in(request, "path"), body, now_ms())))) return;
  }
}

void serve_metrics(const Fd& server) {
  const auto user = user_by_name("hacluster");
  if (!user || !become_user(*user)) return;
  tools::SocketLink daemon;
  daemon.set_patience(patience);
  History history;
  std::int64_t next_ms = 0;
  for (;;) {
    if (now_ms() >= next_ms || next_ms > now_ms() + sample_every_ms) {
      next_ms = now_ms() + sample_every_ms;
      if (const auto situation = tools::gather_situation(daemon)) history.add(*situation, now_ms());
    }
    pollfd waits{server.get(), POLLIN, 0};
    if (::poll(&waits, 1, static_cast<int>(std::max<std::int64_t>(next_ms - now_ms(), 0))) <= 0) continue;
    const auto text = read_frame(server.get(), request_bytes_max);
    if (!text) return;
    const std::string path = text_in(Json::parse(*text, nullptr, false), "path");
    if (!write_frame(server.get(), reply_text(serve_metrics(daemon, path, history)))) return;
  }
}

}  // namespace systole::web
