// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/kit/sessions.hpp"

#include <fmt/format.h>

#include "agents/kit/requests.hpp"
#include "common/base/text.hpp"
#include "common/os/folders.hpp"
#include "common/wire/codec.hpp"

namespace systole::agents {
namespace {
constexpr std::string_view session_prefix = "systole-sql-";
}

std::string session_socket(const Paths& paths, unsigned port, std::string_view resource) {
  return fmt::format("{}/{}{}-{}.sock", paths.state, session_prefix, port, resource);
}

Result<std::vector<SessionSource>> session_sources(const Paths& paths) {
  const auto names = list_folder(paths.state);
  if (!names) return names.error();
  std::vector<SessionSource> all;
  for (const std::string_view name : *names) {
    if (!name.starts_with(session_prefix)) continue;
    const std::string_view rest = name.substr(session_prefix.size());
    if (const auto port = parse_int<std::uint16_t>(rest.substr(0, rest.find('-'))))
      all.push_back({*port, fmt::format("{}/{}", paths.state, name)});
  }
  return all;
}

std::optional<SessionStates> ask_for_sessions(const SessionSource& source, Time deadline) {
  return wire::decode<SessionStates>(ask_resident(source.socket, "sessions", deadline));
}

}  // namespace systole::agents
