// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/variable_check.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <optional>

#include "agents/kit/attributes.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/private_server.hpp"
#include "common/base/text.hpp"
#include "common/os/interrupt.hpp"
#include "common/os/subprocess.hpp"
#include "tools/mysql/adoption.hpp"
#include "tools/mysql/check.hpp"
#include "tools/mysql/steps.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

using mysql::VariableValues;

Error unknown_variable(const std::string& name, const VariableValues& running) {
  std::vector<std::string> known;
  for (const auto& [each, value] : running) known.push_back(each);
  const auto of_option = std::ranges::find(known, name, mysql::option_of_variable);
  const std::string meant = without_controls(of_option == known.end() ? nearest(name, known) : *of_option);
  return {Errc::not_found,
          fmt::format("the server has no variable '{}'{}", name, meant.empty() ? "" : "; did you mean " + meant + "?")};
}

/// A server checks all assignments of a statement before it makes the first one, and the last one here is invalid.
/// A number that it refuses now can be valid at a start, as for a buffer that cannot grow.
Result<bool> can_be_set_now(const MysqlClient& client, const std::string& name,
                            const std::optional<std::string>& value) {
  constexpr unsigned er_read_only_variable = 1238, er_prevented_by_option = 1290;
  constexpr unsigned er_unknown_time_zone = 1298, er_unknown_locale = 1649;
  const bool is_locale = name.starts_with("lc_");
  const auto reply =
      client.reply(fmt::format("{}; {}, SESSION {} = '-'", mysql::refuse_adjusting, mysql::assignment(name, value),
                               is_locale ? "time_zone" : "lc_time_names"),
                   tool_timeout);
  if (reply || reply.error().number == (is_locale ? er_unknown_time_zone : er_unknown_locale)) return true;
  if (reply.error().code != Errc::invalid) return Error(reply.error());
  if (!value || reply.error().number == er_read_only_variable || reply.error().number == er_prevented_by_option)
    return false;
  if (name.ends_with("_size") && mysql::plain_number(*value)) return false;
  const std::string why = without_controls(reply.error().what);  // it begins with the first statement
  return Error{Errc::invalid, fmt::format("the server does not accept {}={}: {}", name, *value,
                                          between(why + '\n', "': ", "\n").value_or(why))};
}

/// Has a server with these variables create an empty database. It does not read the configuration, which can name
/// files of the real one.
Result<void> try_start(const mysql::Settings& settings, VariableValues variables, const std::string& page_size) {
  std::erase_if(variables, [](const auto& each) { return each.first.starts_with("innodb_log_file"); });  // fill a disk
  if (variables.empty()) return {};
  const mysql::Owner owner(settings);
  const auto user = owner.user();
  if (!user) return user.error();
  const InterruptMark mark;
  std::string folder = "/var/tmp/systole-trial-XXXXXX";
  if (const auto rights = owner.rights(); !rights || ::mkdtemp(folder.data()) == nullptr)
    return rights ? errno_error("cannot create " + folder) : rights.error();
  const std::vector<std::string> argv{settings.binary,
                                      "--no-defaults",
                                      std::string(settings.traits().trial_option),
                                      "--user=" + settings.user,
                                      "--datadir=" + folder,
                                      "--tmpdir=" + folder,
                                      "--loose-innodb-log-file-size=16M",
                                      "--innodb-page-size=" + page_size};
  const Command trial{.argv = mysql::with_variables(argv, variables), .as = *user};
  const auto ran = run_child(mysql::without_keyring(trial, settings), boot_time() + 2min);
  const auto rights = owner.rights();
  if (const auto gone = rights ? mysql::remove_tree(folder) : rights.error(); !gone) return gone;
  if (!ran) return ran.error();
  if (ran->code == 0) return not_interrupted();
  return Error{Errc::invalid, fmt::format("a trial server does not start with {}: {}", mysql::variables_text(variables),
                                          without_controls(mysql::reason_in_log(ran->err)))};
}

/// The next start would delete such a value, and an undo could not restore it.
Result<void> check_not_persisted(const OwnServer& server, const VariableChange& change, const VariableValues& added) {
  if (!server.traits().has_set_persist || change.is_undo || added.empty()) return {};
  const Environment env = process_environment();
  const std::string self = agents::Attributes(env).local_node(boot_time() + tool_timeout);
  for (const std::string& node : change.nodes.empty() ? std::vector{self} : change.nodes) {
    const auto login = node == self ? control_login(server) : replication_login_at(node, {change.resource}, server);
    const auto persisted = login ? persisted_variables(server, MysqlClient(*login)) : login.error();
    const bool is_cure = added.size() == 1 && added.contains("max_connections");
    if (!persisted && persisted.error().code == sql::no_free_connection && is_cure) continue;
    if (!persisted) return persisted.error();
    for (const auto& [name, value] : added)
      if (persisted->contains(name))
        return Error{
            Errc::refused,
            fmt::format("SET PERSIST has stored {0} on {1}: run 'RESET PERSIST `{0}`' there first", name, node)};
  }
  return {};
}

/// Returns the variables that need a restart.
Result<VariableValues> judge_variables(const OwnServer& server, const mysql::Profile& profile,
                                       const VariableValues& added, const VariableValues& all) {
  VariableValues at_start;
  for (const auto& [name, value] : added) {
    if (!profile.variables.contains(name)) return unknown_variable(name, profile.variables);
    if (mysql::exceeds_memory(name, value))
      return Error{Errc::invalid, fmt::format("{}={} is more than 85 % of this machine's memory", name, value)};
    if (const auto fits = mysql::check_redo_room(server.settings, server.options, name, value); !fits)
      return fits.error();
    const auto is_dynamic = can_be_set_now(MysqlClient(control_login(server)), name, value);
    if (!is_dynamic) return is_dynamic.error();
    if (!*is_dynamic) at_start[name] = value;
  }
  const auto printed = values_with(server, profile, server.settings.additional, mysql::with_variables({}, all));
  if (!printed) return printed.error();
  for (const auto& [name, value] : added) {
    const std::string option = mysql::option_of_variable(name);
    const auto shown = printed->find(option);
    const bool is_of_component = name.contains('.');  // the help lacks those
    if (shown == printed->end() && (!is_of_component || at_start.contains(name)))
      return Error{Errc::invalid, fmt::format("the server has no option for {}, so a restart would lose it", name)};
    if (!at_start.contains(name)) continue;
    if (!mysql::is_same_value(option, lower(shown->second), lower(value)))
      return Error{Errc::invalid, fmt::format("the server does not accept {}={}: it would use {}", name, value,
                                              without_controls(shown->second))};
    if (mysql::is_same_value(option, value, profile.variables.at(name))) at_start.erase(name);
  }
  const auto page_size = profile.variables.find("innodb_page_size");
  const auto starts =
      try_start(server.settings, at_start, page_size == profile.variables.end() ? "16k" : page_size->second);
  if (!starts) return starts.error();
  return at_start;
}

}  // namespace

Result<std::string> check_variables(const VariableChange& change) {
  // One of them could contradict the other one in any node's my.cnf, and that server would not start.
  if (change.after.contains("character_set_server") != change.after.contains("collation_server"))
    return Error{Errc::invalid, "character_set_server and collation_server must be set or removed together"};
  VariableValues added, changed;
  std::ranges::set_difference(change.after, change.before, std::inserter(added, added.end()));
  std::ranges::set_symmetric_difference(change.after, change.before, std::inserter(changed, changed.end()));
  const OwnServer server = server_of(change.resource);
  const MysqlClient client(control_login(server));
  const auto profile = server.layout_known ? mysql::read_profile(checked_server(server, client))
                                           : Error{Errc::not_found, join(server.faults, "; ")};
  if (!profile && (change.is_undo || added.empty()))
    return std::string("\nNo server answers on this node. If a variable is not dynamic, the servers restart.\n");
  if (!profile)
    return Error{profile.error().code, fmt::format("a server must check the values, and this one does not answer ({}): "
                                                   "run this on a node whose server does",
                                                   profile.error().what)};
  if (const auto free = check_not_persisted(server, change, added); !free) return free.error();
  const auto at_start = judge_variables(server, *profile, added, change.after);
  if (!at_start) return at_start.error();
  std::vector<std::string> now, later;
  for (const auto& [name, value] : changed) {
    const auto is_dynamic = added.contains(name) || !profile->variables.contains(name)
                                ? !at_start->contains(name)
                                : can_be_set_now(client, name, std::nullopt);
    if (!is_dynamic) return is_dynamic.error();
    (*is_dynamic ? now : later).push_back(without_controls(name));
  }
  std::string text = "\n";
  if (!now.empty()) text += fmt::format("Set at once, for new sessions: {}\n", join(now, ", "));
  if (!later.empty())
    text += fmt::format("Set by a restart of {}: {}\n",
                        change.nodes.size() > 1 ? "one server after the other, with one switchover" : "the server",
                        join(later, ", "));
  if (has(now, "max_connections")) text += "A server with more open connections than max_connections is restarted.\n";
  return text;
}

}  // namespace systole::tools
