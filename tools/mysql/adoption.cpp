// SPDX-License-Identifier: GPL-2.0-or-later
// The model's answers end up in a file of root's, so names are checked, and values are quoted.
#include "tools/mysql/adoption.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "agents/mysql/protocol/dependencies.hpp"
#include "agents/mysql/protocol/unit_summary.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/variables.hpp"
#include "common/base/glob.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "tools/mysql/check.hpp"

namespace systole::tools {
namespace {

using Values = mysql::Profile::Values;

bool is_plain_word(std::string_view text) {
  return !text.empty() && lower(text).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.-") == std::string::npos;
}

/// The help has no line for a plugin that cannot be turned off.
bool is_loaded_by(const std::vector<std::string>& options, const std::string& library) {
  return std::ranges::any_of(options, [&](const std::string& each) {
    const bool loads = mysql::sets_option({each}, "plugin-load-add") || mysql::sets_option({each}, "plugin-load");
    return loads && each.contains(library.substr(0, library.rfind('.')));
  });
}

std::string quoted_for_option_file(const std::string& value) {
  if (is_plain_word(value)) return value;
  constexpr std::string_view special = "\n\r\t\\\"", letters = "nrt\\\"";
  std::string text;
  for (const char c : value)
    if (const std::size_t at = special.find(c); at != std::string_view::npos)
      text += {'\\', letters[at]};
    else if (c != '\0')
      text += c;
  return '"' + text + '"';
}

/// MySQL's help does not show the defaults of components.
Result<mysql::Profile> profile_to_adopt(const OwnServer& server, const MysqlClient& model) {
  auto profile = mysql::read_profile(checked_server(server, model));
  if (!profile || !server.traits().has_components) return profile;
  const auto needless = model.ask(
      "SELECT VARIABLE_NAME FROM performance_schema.variables_info WHERE VARIABLE_SOURCE = 'COMPILED' AND "
      "VARIABLE_NAME LIKE '%.%'",
      tool_timeout);
  if (!needless) return needless.error();
  for (const auto& row : *needless) profile->variables.erase(row.front());
  return profile;
}

/// Returns the library of each of the model's plugins that this machine's configuration does not load.
Result<Values> unloaded_plugins(const OwnServer& server, const mysql::Profile& model, const Values& configured) {
  Values all;
  for (const auto& [name, library] : model.plugins) {
    if (library.empty() || configured.contains(name) || is_loaded_by(server.options, library)) continue;
    if (!is_plain_word(name) || !is_plain_word(library)) return Error{Errc::invalid, "a plugin has an invalid name"};
    all[name] = library;
  }
  return all;
}

Result<void> check_readable(const OwnServer& server, std::set<std::string> files) {
  const auto rights = mysql::Owner(server.settings).rights();
  if (!rights) return rights.error();
  std::erase_if(files,
                [](const std::string& path) { return ::faccessat(AT_FDCWD, path.c_str(), R_OK, AT_EACCESS) == 0; });
  if (files.empty()) return {};
  return Error{Errc::not_found, fmt::format("they need files that are missing here, or that the server cannot read: {}",
                                            without_controls(join(std::vector(files.begin(), files.end()), ", ")))};
}

/// Returns the options that load the model's plugins, apart from those that a copy of its data loads.
Result<Adoption> loading_plugins(const OwnServer& server, const MysqlClient& model, const mysql::Profile& profile,
                                 const std::vector<std::string>& given) {
  const auto installed = model.ask("SELECT LOWER(name), dl FROM mysql.plugin", tool_timeout);
  if (!installed) return installed.error();
  const auto help = mysql::ask_help(server.settings, given, Deadline::in(tool_timeout));
  const auto unloaded = help ? unloaded_plugins(server, profile, help->values) : help.error();
  if (!unloaded) return unloaded.error();
  const std::filesystem::path folder = help->values.at("plugin_dir");
  Adoption options;
  std::set<std::string> files;
  for (const auto& [name, library] : *unloaded) {
    files.insert(folder / library);
    if (std::ranges::count(*installed, std::vector{name, library}) == 0)
      options.push_back({name.starts_with("keyring_") ? "early_plugin_load" : "plugin_load_add", name + "=" + library});
  }
  const auto functions = model.is_local() ? Rows{} : model.ask("SELECT dl FROM mysql.func", tool_timeout);
  if (!functions) return functions.error();
  for (const auto& row : *functions) files.insert(folder / row.front());
  constexpr std::string_view component = "file://";
  for (const auto& [name, library] : profile.plugins)
    if (name.starts_with(component)) files.insert(folder / (name.substr(component.size()) + ".so"));
  if (server.traits().has_components && !model.is_local()) {  // only a manifest beside the program loads a keyring
    const auto keyring = model.ask("SELECT 1 FROM performance_schema.keyring_component_status", tool_timeout);
    if (!keyring) return keyring.error();
    if (std::error_code none; !keyring->empty())
      files.insert(std::filesystem::canonical(server.settings.binary, none).string() + ".my");
  }
  if (const auto readable = check_readable(server, files); !readable) return readable.error();
  return options;
}

/// Returns a sentence for each setting that applications can depend on, but that is not taken over.
std::vector<std::string> local_exceptions(mysql::Profile model, bool is_local, const std::vector<std::string>& own,
                                          const mysql::Dependencies& dependencies) {
  std::vector<std::string> all;
  if (const std::string& engine = model.variables["default_storage_engine"]; is_local && engine != "InnoDB")
    all.push_back(
        fmt::format("default_storage_engine changes from {} to InnoDB, which loses nothing in a crash", engine));
  if (const std::string& domain = model.variables["gtid_domain_id"]; is_local && !domain.empty() && domain != "0")
    all.push_back(fmt::format("gtid_domain_id changes from {} to 0, which keeps the order of all writes", domain));
  if (const auto file = mysql::option_value(own, "init-file"))
    all.push_back(
        fmt::format("init_file = {} still runs at each start, but no longer changes your tables on disk, because "
                    "the servers would differ. It can fill MEMORY tables",
                    *file));
  if (is_local) return all;
  for (const auto& [option, each] : dependencies)
    if (each.is_local && !mysql::sets_option(own, option))
      all.push_back(fmt::format("{} = {} is NOT copied: set it here, or clients that need it fail after a failover",
                                option, each.path));
  for (const auto& [name, library] : model.plugins)
    if (matches_one_of("*pam* *ldap* gssapi *kerberos", name))
      all.push_back(fmt::format("the users and files that the plugin {} uses are NOT copied: provide them here", name));
  return all;
}

/// With the prefix loose_, a key cache would get another name.
std::string spelled_name(const ServerOption& option) {
  return (!option.name.contains(".key_") ? "loose_" : "") + option.name;
}

/// Returns all of the model's hidden options unless this server has the same, because their order matters.
Adoption missing_hidden_options(const std::vector<std::string>& of_model, const std::vector<std::string>& own) {
  const std::vector<std::string> wanted = mysql::hidden_options(of_model);
  Adoption options;
  if (wanted == mysql::hidden_options(own)) return options;
  for (const std::string& each : wanted) {
    const std::size_t equals = each.find('=');
    const bool is_bare = equals == std::string::npos;
    options.push_back({each.substr(0, equals), is_bare ? "" : each.substr(equals + 1), is_bare});
  }
  return options;
}

}  // namespace

Result<Values> persisted_variables(const OwnServer& server, const MysqlClient& client) {
  Values all;
  if (!server.traits().has_set_persist) return all;
  const auto rows =
      client.ask("SELECT VARIABLE_NAME, VARIABLE_VALUE FROM performance_schema.persisted_variables", tool_timeout);
  if (!rows) return rows.error();
  for (const auto& row : *rows) all[row.front()] = row.back();
  return all;
}

Result<Values> values_with(const OwnServer& server, const mysql::Profile& model, std::vector<std::string> given,
                           const std::vector<std::string>& added) {
  const auto ask = [&] { return mysql::ask_help(server.settings, given, Deadline::in(tool_timeout)); };
  auto before = ask();
  const auto unloaded = before ? unloaded_plugins(server, model, before->values) : before.error();
  if (!unloaded) return unloaded.error();
  for (const auto& [name, library] : *unloaded) given.push_back(fmt::format("--plugin-load-add={}={}", name, library));
  if (!unloaded->empty()) before = ask();
  given.insert(given.end(), added.begin(), added.end());
  const auto after = before && !added.empty() ? ask() : before;
  if (!after) return after.error();
  for (const std::string& error : after->errors)
    if (!has(before->errors, error)) return Error{Errc::invalid, "the server would not start: " + error};
  return after->values;
}

Result<Adoption> plugin_modes(const Rows& plugins, const Values& configured, const std::vector<std::string>& options) {
  Adoption modes;
  for (const auto& row : plugins) {
    if (row.size() != 3) return Error{Errc::invalid, "the server's answer is not valid"};
    const std::string &name = row[0], &type = row[1], &mode = row[2];
    if (mysql::kind_of_variable(name) == mysql::VariableKind::local) continue;
    const auto own = configured.find(name);
    if (own != configured.end() && has({"ON", "OFF"}, own->second) && has({"FORCE", "FORCE_PLUS_PERMANENT"}, mode))
      modes.push_back({name, mode});
    const bool is_forced_here = mysql::sets_option(options, name) || mysql::sets_option(options, "plugin-" + name);
    if (type == "STORAGE ENGINE" && own == configured.end() && !is_forced_here)
      return Error{Errc::not_found, fmt::format("this server lacks the storage engine {}, so replication would stop at "
                                                "such a table. Install the same build",
                                                without_controls(name))};
  }
  return modes;
}

Adoption missing_options(const mysql::Profile& model, const Values& configured) {
  Values all;
  for (const auto& [name, library] : model.plugins)
    if (const auto own = configured.find(name);
        own != configured.end() && own->second == "OFF" && mysql::kind_of_variable(name) != mysql::VariableKind::local)
      all[name] = "ON";
  for (const auto& [name, value] : model.variables) {
    if (!is_plain_word(name) || mysql::kind_of_variable(name) == mysql::VariableKind::local) continue;
    const std::string option = mysql::option_of_variable(name);
    const auto own = configured.find(option);
    // The help lacks the variables of MySQL's components, such as validate_password.length.
    const bool is_of_component = name.contains('.');
    if (own == configured.end() ? is_of_component : !mysql::is_same_value(option, own->second, value))
      all[option] = value;
  }
  Adoption options;
  for (const auto& [name, value] : all) options.push_back({name, value});
  return options;
}

Result<AdoptionPlan> plan_adoption(const OwnServer& server, const MysqlClient& model, AdoptionFacts facts) {
  auto profile = profile_to_adopt(server, model);
  const auto persisted = profile ? persisted_variables(server, model) : profile.error();
  const auto loading = persisted ? loading_plugins(server, model, *profile, facts.given) : persisted.error();
  if (!loading) return loading.error();
  const Values of_cluster = mysql::usable_variables(facts.variables);
  const auto configured = values_with(server, *profile, facts.given, mysql::with_variables({}, of_cluster));
  if (!configured) return configured.error();
  const auto plugins = model.ask(
      "SELECT LOWER(PLUGIN_NAME), IF(PLUGIN_LIBRARY IS NULL, PLUGIN_TYPE, ''), LOAD_OPTION FROM "
      "information_schema.PLUGINS WHERE PLUGIN_STATUS = 'ACTIVE' AND (PLUGIN_LIBRARY > '' OR LOAD_OPTION = 'ON')",
      tool_timeout);
  const auto modes = plugins ? plugin_modes(*plugins, *configured, server.options) : plugins.error();
  if (!modes) return modes.error();

  AdoptionPlan plan{*loading, local_exceptions(*profile, model.is_local(), server.options,
                                               mysql::parse_dependencies(facts.dependencies))};
  for (const auto& [name, value] : of_cluster) profile->variables.erase(name);
  for (const auto& [name, value] : *persisted) {
    if (!model.is_local())
      facts.hidden.push_back(name + "=" + value);
    else if (const auto running = profile->variables.extract(name);  // no option file can override it
             running && !mysql::is_same_value(name, lower(value), lower(running.mapped())))
      plan.exceptions.push_back(
          fmt::format("{} changes from {} to {}, which SET PERSIST has stored", name, running.mapped(), value));
  }
  std::vector<std::string> own = server.options;
  own.insert(own.end(), facts.given.begin(), facts.given.end());
  std::set<std::string> files;
  for (const Adoption& part :
       {missing_options(*profile, *configured), *modes, missing_hidden_options(facts.hidden, own)})
    for (const ServerOption& each : part) {
      const std::string path = each.value.substr(each.value.starts_with("FILE:") ? 5 : 0);
      if (path.starts_with('/') && !path.starts_with("/*")) files.insert(path);
      if (model.is_local() || !mysql::exceeds_memory(each.name, each.value))
        plan.options.push_back(each);
      else
        plan.exceptions.push_back(fmt::format(
            "{} = {} is left out, because it is more than 85 % of this machine's memory. Set a value that fits",
            each.name, each.value));
    }
  if (const auto readable = check_readable(server, files); !readable) return readable.error();
  if (const auto whole = check_stay_whole(plan.options); !whole) return whole.error();
  return plan;
}

Result<void> check_stay_whole(const Adoption& options) {
  constexpr std::size_t line_bytes_max = 4000;  // a server reads the rest of a longer line as a line of its own
  for (const ServerOption& each : options) {
    // --print-defaults has no quotes, and the agent takes its user and files from that output.
    const bool is_split = mysql::printed_options(fmt::format("--{}={}", each.name, each.value)).size() > 1;
    if (is_split || option_lines({each}).size() > line_bytes_max)
      return Error{Errc::invalid, fmt::format("the value of {} {}, so it could be read as several options: change it",
                                              without_controls(utf8_prefix(each.name, 100)),
                                              is_split ? "has a word that begins with '--'" : "is too long")};
  }
  return {};
}

std::string option_lines(const Adoption& options) {
  std::string text;
  for (const ServerOption& each : options)
    text += spelled_name(each) + (each.is_bare ? "" : " = " + quoted_for_option_file(each.value)) + "\n";
  return text;
}

std::string adoption_text(const Adoption& options, std::string_view origin) {
  return fmt::format(
      "# The settings of {}, as 'systole mysql' found them. You may change them, or move them to other files.\n"
      "# With the prefix loose_, the server also starts if a later release lacks an option.\n[mysqld]\n{}",
      origin, option_lines(options));
}

}  // namespace systole::tools
