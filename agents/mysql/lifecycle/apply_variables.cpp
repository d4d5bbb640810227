// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/lifecycle/apply_variables.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/server/variables.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

/// Beyond its limit, the server has no reserved connection, so not even the next helper could log in.
Result<void> check_open_connections(LocalServer& server, const std::optional<std::string>& limit, Deadline deadline) {
  const auto answer = server.ask(fmt::format("SELECT {}", server.dialect()[Phrase::open_connections]), deadline);
  if (!answer) return answer.error();
  constexpr unsigned servers_default = 151;
  const auto open = parse_int<unsigned>(answer->value());
  const auto most = limit ? parse_int<unsigned>(*limit) : servers_default;
  if (!open) return Error{Errc::invalid, "the server does not report its connections"};
  if (!most || *open <= *most + 1) return {};  // the server judges the value; one of them is ours
  return Error{Errc::invalid, fmt::format("{} connections are open, more than max_connections={}", *open, *most)};
}

}  // namespace

Result<void> apply_variables(agents::Call& call, const Settings& settings, Cluster& cluster, Sampler& sampler) {
  if (cluster.last_known().variables == settings.variables) return {};
  const Deadline deadline = Deadline(call.deadline()).within(call.left() / 2).within(15s);      // a failover would wait
  const auto entered = sampler.force_entry(call.log(), deadline.within(settings.sql_timeout));  // to raise the limit
  if (!entered) return entered.error();
  LocalServer* const server = *entered;
  if (const auto strict = server->run(std::string(refuse_adjusting), deadline); !strict) return strict;
  const VariableValues wanted = usable_variables(settings.variables);
  const auto help = ask_help(settings, with_variables(settings.additional, wanted), deadline);
  if (!help) return help.error();

  const auto set = [&](const std::string& name) -> Result<void> {
    const auto found = server->ask("SHOW GLOBAL VARIABLES WHERE Variable_name = " + server->quoted(name), deadline);
    if (!found) return found.error();
    if (found->rows.empty()) return {};  // a start would ignore it, too
    const std::string running = found->text(0, "Value");
    const auto value = value_at_start(name, running, wanted, help->values, help->options);
    if (value && is_same_value(option_of_variable(name), *value, running)) return {};
    if (const auto fits = check_redo_room(settings, help->options, name, value.value_or("")); !fits) {
      call.log().warning("ignored: {}", fits.error().what);
      return {};  // a restart would not help
    }
    if (const auto fits = name == "max_connections" ? check_open_connections(*server, value, deadline) : Result<void>();
        !fits)
      return fits;
    const auto done = server->run(assignment(name, value), deadline);
    if (done) call.log().notice("{} (it was '{}')", assignment(name, value), running);
    return done;
  };
  VariableValues present = usable_variables(cluster.last_known().variables), changed;
  std::ranges::set_symmetric_difference(present, wanted, std::inserter(changed, changed.end()));
  Result<void> outcome;
  for (const auto& [name, either] : changed) {
    if (const auto done = set(name); !done) {
      outcome = done;
      if (done.error().code != Errc::invalid) present[name] = either + "?";  // the statement may still take effect
    } else if (wanted.contains(name)) {
      present[name] = wanted.at(name);
    } else {
      present.erase(name);
    }
  }
  cluster.remember([&](LastKnown& last) { last.variables = outcome ? settings.variables : variables_text(present); });
  return outcome;
}

}  // namespace systole::mysql
