// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/proxy_route.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "agents/kit/shared_file.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {
namespace {

constexpr std::string_view name_begin = "systole-proxy-";
constexpr agents::FileReaders route_readers{.mode = 0644};  // the proxy runs as the server's user
constexpr Duration route_lock_timeout = 500ms;
using Text = std::optional<std::string>;

std::string text_of(const ProxyRoute& route) {
  return fmt::format("{} {} {} {} {} {} {} {}\n", route.process.pid, route.process.start, route.resource, route.host,
                     route.port, route.flushes ? "flushes" : "does-not-flush", route.delay.count(),
                     route.delay_until.time_since_epoch().count());
}

std::optional<ProxyRoute> parse_route(unsigned own_port, const std::string& text) {
  const std::vector<std::string> all = words(text);
  const auto process = parse_process_id(text);
  if (all.size() < 8 || !process) return std::nullopt;
  const auto span = [](const std::string& word) { return Duration(parse_int<Duration::rep>(word).value_or(0)); };
  return ProxyRoute{.own_port = own_port,
                    .process = *process,
                    .resource = all[2],
                    .host = all[3],
                    .port = parse_int<unsigned>(all[4]).value_or(0),
                    .flushes = all[5] != "does-not-flush",
                    .delay = span(all[6]),
                    .delay_until = Time(span(all[7]))};
}

}  // namespace

std::string ProxyRoutes::path_of(unsigned own_port) const {
  return fmt::format("{}/{}{}", folder_, name_begin, own_port);
}

std::optional<ProxyRoute> ProxyRoutes::at(unsigned own_port) const {
  const auto text = read_file(path_of(own_port));
  return text ? parse_route(own_port, *text) : std::nullopt;
}

Result<ProxyRoute> ProxyRoutes::of(const std::string& resource) const {
  Error missing{Errc::not_found, "the receiver has no proxy"};
  std::error_code failed;
  for (std::filesystem::directory_iterator each(folder_, failed), end; !failed && each != end; each.increment(failed)) {
    const std::string name = each->path().filename();
    const auto port = name.starts_with(name_begin) ? parse_int<unsigned>(name.substr(name_begin.size())) : std::nullopt;
    if (!port) continue;
    const auto route = at(*port);
    if (route && route->resource == resource) return *route;
    if (!route) missing = {Errc::io, fmt::format("'{}' cannot be read", path_of(*port))};
  }
  return failed ? errno_error(fmt::format("reading '{}'", folder_), failed.value()) : missing;
}

Result<void> ProxyRoutes::add(const ProxyRoute& route) const {
  return agents::change_file(
      path_of(route.own_port), false, boot_time() + route_lock_timeout,
      [&](const Text& text) -> Result<Text> {
        if (const auto known = parse_route(route.own_port, text.value_or(""));
            known && known->resource != route.resource)
          return Error{Errc::exists, fmt::format("port {} belongs to {}", route.own_port, known->resource)};
        return Text(text_of(route));
      },
      route_readers);
}

Result<void> ProxyRoutes::change(unsigned own_port, const std::function<void(ProxyRoute&)>& change) const {
  return agents::change_file(
      path_of(own_port), false, boot_time() + route_lock_timeout,
      [&](const Text& text) -> Result<Text> {
        auto route = parse_route(own_port, text.value_or(""));
        if (!route) return Error{Errc::not_found, "the receiver's proxy has no route"};
        change(*route);
        return Text(text_of(*route));
      },
      route_readers);
}

Result<void> ProxyRoutes::remove(unsigned own_port) const {
  return agents::change_file(path_of(own_port), false, boot_time() + route_lock_timeout,
                             [](const Text&) { return Text(); });
}

}  // namespace systole::mysql
