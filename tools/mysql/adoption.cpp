// SPDX-License-Identifier: GPL-2.0-or-later
// The model's answers end up in a file of root's, so names are checked, and values are quoted.
#include "tools/mysql/adoption.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>

#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/owner.hpp"
#include "common/base/text.hpp"
#include "common/os/folders.hpp"
#include "common/os/subprocess.hpp"
#include "tools/mysql/check.hpp"

namespace systole::tools {
namespace {

using Values = mysql::Profile::Values;

bool is_plain_word(std::string_view text) {
  return !text.empty() && lower(text).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.-") == std::string::npos;
}

std::string option_of_variable(const std::string& name) {
  if (name == "time_zone") return "default_time_zone";
  return name.starts_with("tx_") ? "transaction_" + name.substr(3) : name;
}

/// The help and SHOW VARIABLES spell some values differently.
std::string canonical_value(const std::string& option, std::string value) {
  if (value == "TRUE" || value == "FALSE") return value == "TRUE" ? "ON" : "OFF";
  if (value == "(No default value)")
    return option == "default_time_zone" ? "SYSTEM" : option == "ft_stopword_file" ? "(built-in)" : "";
  if (option == "lower_case_table_names" && value == "2") return "0";  // the help has not looked at the file system
  // In lists, the help leaves out the flags that are off, and the built-in character_set_collations.
  std::vector<std::string> flags = split(value, ',');
  std::erase_if(flags, [&](const std::string& each) {
    return each.ends_with("=off") || (option == "character_set_collations" && each.ends_with("uca1400_ai_ci"));
  });
  value = join(flags, ",");
  return value.starts_with("utf8mb3") ? value.erase(4, 3) : value;
}

bool is_same_value(const std::string& option, const std::string& printed, const std::string& running) {
  const auto rounded = [](const std::string& text) { return fmt::format("{:g}", std::strtod(text.c_str(), nullptr)); };
  const bool is_fraction =
      std::ranges::count(running, '.') == 1 && running.find_first_not_of("0123456789.") == std::string::npos;
  return is_fraction ? rounded(printed) == rounded(running)
                     : canonical_value(option, printed) == canonical_value(option, running);
}

/// The help has no line for a plugin that cannot be turned off.
bool is_loaded_by(const std::vector<std::string>& options, const std::string& library) {
  return std::ranges::any_of(options, [&](const std::string& each) {
    const bool loads = mysql::sets_option({each}, "plugin-load-add") || mysql::sets_option({each}, "plugin-load");
    return loads && each.find(library.substr(0, library.rfind('.'))) != std::string::npos;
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

/// For its help, the server loads plugins, also those that a file in its data directory names. So it gets none.
Result<Values> configured_values(const OwnServer& server, const std::vector<std::string>& more) {
  const auto user = mysql::Owner(server.settings).user();
  if (!user) return user.error();
  Command help{.argv = {server.settings.binary, "--defaults-file=" + server.settings.config}, .as = *user};
  help.argv.insert(help.argv.end(), more.begin(), more.end());
  help.argv.insert(help.argv.end(), {"--datadir=/nonexistent", "--verbose", "--help"});
  const auto printed = run_child(help, boot_time() + tool_timeout);
  if (!printed) return printed.error();
  Values all = printed_values(printed->out);
  if (all.contains("plugin_dir")) return all;
  return Error{Errc::invalid, fmt::format("'{}' does not show its settings: {}", shown(help.argv), trim(printed->err))};
}

/// MySQL's help shows neither the defaults of components nor what SET PERSIST has stored on this machine.
Result<mysql::Profile> profile_to_adopt(const OwnServer& server, const MysqlClient& model) {
  auto profile = mysql::read_profile(checked_server(server, model));
  if (!profile || !server.traits().has_set_persist) return profile;
  const auto needless = model.ask(
      fmt::format("SELECT VARIABLE_NAME FROM performance_schema.variables_info WHERE VARIABLE_SOURCE = 'COMPILED' AND "
                  "VARIABLE_NAME LIKE '%.%'; SELECT VARIABLE_NAME FROM performance_schema.persisted_variables WHERE {}",
                  model.is_local()),
      tool_timeout);
  if (!needless) return needless.error();
  for (const auto& row : *needless) profile->variables.erase(row.front());
  return profile;
}

bool exceeds_memory(const ServerOption& option) {
  const auto memory = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  return option.name.find("buffer") != std::string::npos && option.name.ends_with("_size") &&
         parse_int<std::uint64_t>(option.value) > memory / 100 * 85;
}

}  // namespace

Values printed_values(std::string_view help) {
  Values all;
  const std::size_t table = help.find("\n-----");
  if (table == std::string_view::npos) return all;
  for (const std::string& line : split(help.substr(table), '\n')) {
    std::string name = line.substr(0, line.find(' '));
    if (name.starts_with('-') || !is_plain_word(name) || name != lower(name)) continue;
    std::ranges::replace(name, '-', '_');
    all.try_emplace(name, trim(std::string_view(line).substr(name.size())));
  }
  return all;
}

Adoption missing_options(const mysql::Profile& model, const Values& configured) {
  Values all;
  for (const auto& [name, library] : model.plugins)
    if (const auto own = configured.find(name);
        own != configured.end() && own->second == "OFF" && mysql::kind_of_variable(name) != mysql::VariableKind::local)
      all[name] = "ON";
  for (const auto& [name, value] : model.variables) {
    if (!is_plain_word(name) || mysql::kind_of_variable(name) == mysql::VariableKind::local) continue;
    const std::string option = option_of_variable(name);
    const auto own = configured.find(option);
    // The help lacks the variables of MySQL's components, such as validate_password.length.
    const bool is_of_component = name.find('.') != std::string::npos;
    if (own == configured.end() ? is_of_component : !is_same_value(option, own->second, value)) all[option] = value;
  }
  Adoption options;
  for (const auto& [name, value] : all) options.push_back({name, value});
  return options;
}

Result<Adoption> plan_adoption(const OwnServer& server, const MysqlClient& model,
                               const std::vector<std::string>& given) {
  const auto profile = profile_to_adopt(server, model);
  if (!profile) return profile.error();
  const auto installed = model.ask("SELECT LOWER(name), dl FROM mysql.plugin", tool_timeout);  // a copy has these, too
  if (!installed) return installed.error();
  auto configured = configured_values(server, given);
  if (!configured) return configured.error();

  Adoption options;
  std::set<std::string> files;
  std::vector<std::string> with_plugins = given;
  for (const auto& [name, library] : profile->plugins) {
    if (library.empty() || configured->contains(name) || is_loaded_by(server.options, library)) continue;
    if (!is_plain_word(name) || !is_plain_word(library)) return Error{Errc::invalid, "a plugin has an invalid name"};
    files.insert(std::filesystem::path(configured->at("plugin_dir")) / library);
    with_plugins.push_back(fmt::format("--plugin-load-add={}={}", name, library));
    if (std::ranges::count(*installed, std::vector{name, library}) == 0)
      options.push_back({name.starts_with("keyring_") ? "early_plugin_load" : "plugin_load_add", name + "=" + library});
  }
  if (with_plugins != given && std::ranges::all_of(files, may_exist))
    configured = configured_values(server, with_plugins);
  if (!configured) return configured.error();
  for (ServerOption& each : missing_options(*profile, *configured)) {
    const std::string path = each.value.substr(each.value.starts_with("FILE:") ? 5 : 0);
    if (path.starts_with('/') && !path.starts_with("/*")) files.insert(path);
    if (!exceeds_memory(each)) options.push_back(std::move(each));
  }
  const auto rights = mysql::Owner(server.settings).rights();
  if (!rights) return rights.error();
  std::erase_if(files, [](const std::string& path) { return ::eaccess(path.c_str(), R_OK) == 0; });
  if (files.empty()) return options;
  return Error{Errc::not_found, fmt::format("they need files that are missing here, or that the server cannot read: {}",
                                            without_controls(join(std::vector(files.begin(), files.end()), ", ")))};
}

std::string option_lines(const Adoption& options) {
  std::string text;
  for (const auto& [name, value] : options) text += fmt::format("loose_{} = {}\n", name, quoted_for_option_file(value));
  return text;
}

std::string adoption_text(const Adoption& options, std::string_view origin) {
  return fmt::format(
      "# The settings of {}, as 'systole mysql' found them. You may change them, or move them to other files.\n"
      "# With the prefix loose_, the server also starts if a later release lacks an option.\n[mysqld]\n{}",
      origin, option_lines(options));
}

}  // namespace systole::tools
