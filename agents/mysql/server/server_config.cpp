// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/server_config.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <array>
#include <filesystem>

#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/owner.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

struct Place {
  std::string_view option, parameter;
};
constexpr std::array<Place, 7> places{{{"datadir", "datadir"},
                                       {"socket", "socket"},
                                       {"pid-file", "pid"},
                                       {"log-error", "log"},
                                       {"user", "user"},
                                       {"port", "replication_port"},
                                       {"extra-port", "extra_port"}}};

}  // namespace

std::vector<std::string_view> layout_options() {
  std::vector<std::string_view> all;
  for (const Place& place : places) all.push_back(place.option);
  return all;
}

agents::Fallbacks fallbacks_from(const std::vector<std::string>& options, const agents::Values& given) {
  agents::Fallbacks all;
  for (const auto& [option, parameter] : places)
    if (const auto value = option_value(options, option)) all.emplace(parameter, *value);
  if (all.contains("datadir") && !all["datadir"].starts_with('/')) all.erase("datadir");
  const std::string datadir =
      !given.given("datadir") && all.contains("datadir") ? all["datadir"] : given.text("datadir");
  for (const std::string_view name : {"socket", "pid", "log"})
    if (const auto found = all.find(name); found != all.end() && !found->second.starts_with('/'))
      found->second = datadir + "/" + found->second;
  return all;
}

Result<std::vector<std::string>> configured_options(const Settings& settings, const Environment& env,
                                                    Deadline deadline) {
  auto read = read_configuration(settings, env, deadline);
  if (!read) return read.error();
  return std::move(read->options);
}

Result<Configuration> read_configuration(const Settings& settings, const Environment& env, Deadline deadline) {
  constexpr int killed = 128 + SIGKILL, tries_max = 3;
  std::vector<std::string> question{settings.binary, "--print-defaults"};
  // Without a file, the server reads all that it finds by itself.
  if (!settings.config.empty()) question.insert(question.begin() + 1, "--defaults-file=" + settings.config);
  auto ran = run_program(question, env, deadline.at());
  // The kernel kills programs when memory is short, and people may kill this one by mistake. That says nothing about
  // the configuration.
  for (int tries = 1; ran && ran->code == killed && tries < tries_max; ++tries)
    ran = run_program(question, env, deadline.at());
  if (!ran) return ran.error();
  const std::string said(trim(std::string_view(ran->err).substr(0, ran->err.find('\n', 1))));
  if (ran->code == 0) return Configuration{printed_options(ran->out), said};
  return Error{Errc::invalid,
               fmt::format("'{}' cannot read its configuration '{}': {}", settings.binary, settings.config, said)};
}

Result<Dialect> dialect_of_program(const Settings& settings, const Environment& env, Deadline deadline) {
  std::error_code none;
  const std::string program = std::filesystem::canonical(settings.binary, none).filename().string();
  return program == "mariadbd" ? Dialect::usual() : ask_program(settings, env, deadline);
}

Result<Dialect> ask_program(const Settings& settings, const Environment& env, Deadline deadline) {
  Command command{.argv = {find_in_path(settings.binary, env).value_or(settings.binary), "--no-defaults", "--version"}};
  // Even so, MySQL opens mysqld-auto.cnf in its default datadir, which the server's user can replace by a link.
  if (const auto user = Owner(settings).user(); user && ::geteuid() == 0) command.as = *user;
  const auto ran = run_program(command, deadline.at());
  if (!ran) return ran.error();
  if (ran->code != 0) return Error{Errc::io, fmt::format("'{} --version' exited with {}", settings.binary, ran->code)};
  return Dialect::of_program(ran->out);
}

}  // namespace systole::mysql
