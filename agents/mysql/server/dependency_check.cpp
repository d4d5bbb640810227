// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/dependency_check.hpp"

#include <fmt/format.h>
#include <glob.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <set>
#include <utility>

#include "agents/mysql/policy/init_file.hpp"
#include "agents/mysql/policy/unproven.hpp"
#include "agents/mysql/protocol/unit_summary.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/paths.hpp"
#include "common/base/glob.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"
#include "common/tls/certificate.hpp"

namespace systole::mysql {
namespace {

constexpr std::string_view local_files = "init_file *ssl_ca *ssl_capath *ssl_cert *ssl_key *ssl_crl *ssl_crlpath";
/// Their contents are public, or are random keys, about which a checksum of 32 bits says too little.
constexpr std::string_view equal_files =
    "init_file *ssl_ca *ssl_cert *ssl_crl *stopword_file *dictionary_file *public_key_path *_rc_file "
    "file_key_management_filename";
constexpr std::size_t examined_bytes_max = 64 << 20;
constexpr const char* is_present = "present";

std::string with_checksum(std::string_view text) {
  return fmt::format("present with checksum {:08x}", text_fingerprint(text));
}

struct FileAccess {
  bool is_readable;
  std::string state;
};

Result<FileAccess> presence_of(const std::string& path) {
  if (::access(path.c_str(), R_OK) == 0) return FileAccess{true, is_present};
  if (errno == EACCES) return FileAccess{false, "not readable for the server"};
  if (errno == ENOENT || errno == ENOTDIR || errno == ENAMETOOLONG) return FileAccess{false, "missing"};
  return errno_error(fmt::format("examining '{}'", path));
}

Result<std::string> state_of_file(const std::string& variable, const std::string& path) {
  const auto presence = presence_of(path);
  if (!presence) return presence.error();
  if (!presence->is_readable) return presence->state;
  if (matches_one_of("*ssl_c*path", variable)) {  // OpenSSL finds these files by hashes of their subjects
    auto names = list_folder(path);
    if (!names) return names.error();
    std::erase_if(*names, [](const std::string& name) { return !matches_one_of("????????.*[0-9]", name); });
    return with_checksum(join(*names, "/"));
  }
  if (!matches_one_of(equal_files, variable)) return presence->state;
  if (struct stat file{}; ::stat(path.c_str(), &file) == 0 && std::cmp_greater(file.st_size, examined_bytes_max))
    return fmt::format("present with {} bytes", file.st_size);
  const auto text = read_file(path, examined_bytes_max);
  if (!text) return text;
  if (!variable.ends_with("ssl_cert")) return with_checksum(variable == "init_file" ? script_outline(*text) : *text);
  const auto end = certificate_end(*text);
  return !end ? "not valid" : *end < std::time(nullptr) ? "expired" : "issued by " + certificate_authority(*text);
}

/// A server that has not found a library at its start does not look for it again. A version may follow the name.
bool is_mapped(const std::string& library, const std::string& mapped) {
  const std::string name = last_part(library.starts_with('/') ? real_path(library) : library);
  return mapped.contains("/" + name);
}

Dependency pam_module(const std::string& name) {
  const std::string pattern = name.starts_with('/') ? name : "{/usr,}/lib{64,,/*-linux-*}/security/" + name;
  glob_t found{};
  const bool exists = ::glob(pattern.c_str(), GLOB_BRACE, nullptr, &found) == 0;
  const Dependency module = exists ? Dependency{is_present, found.gl_pathv[0]} : Dependency{"missing"};
  ::globfree(&found);
  return module;
}

/// Also adds the modules and the services that it uses. Values of arguments are left out, because they can be secret.
Result<void> add_pam_service(const std::string& service, const std::string& folder, Dependencies& all) {
  const std::string name = "the PAM service " + last_part(service), path = folder + "/" + last_part(service);
  const auto presence = presence_of(path);
  if (!presence) return presence.error();
  if (!all.try_emplace(name, Dependency{presence->state, path}).second || !presence->is_readable) return {};
  const auto text = read_file(path);
  if (!text) return text.error();
  std::string outline;
  for (const std::string& line : split(*text, '\n')) {
    if (matches_one_of("session* -session* password*", std::string(trim(line)))) continue;  // a server uses neither
    bool is_included = false;
    for (const std::string& word : words(without_controls(line.substr(0, line.find('#'))))) {
      outline += word.substr(0, word.find('=')) + " ";
      if (word.ends_with(".so")) all["the PAM module " + word] = pam_module(word);
      if (const auto added = is_included ? add_pam_service(word, folder, all) : Result<void>(); !added) return added;
      is_included = has({"@include", "include", "substack"}, word);
    }
  }
  all[name].state = with_checksum(outline);
  return {};
}

/// All users are one entry, because there can be thousands.
Result<void> add_pam_accounts(const Rows& accounts, const std::string& folder, Dependencies& all) {
  std::set<std::string> unknown;
  for (const auto& row : accounts) {
    if (const auto added = add_pam_service(row.back(), folder, all); !added) return added;
    errno = 0;
    if (row.front().empty() || ::getpwnam(row.front().c_str()) != nullptr) continue;
    if (errno != 0 && errno != ENOENT && errno != ESRCH) return errno_error("looking up the user " + row.front());
    unknown.insert(row.front());
  }
  if (!accounts.empty())
    all["the list of Unix users for PAM"] = {
        unknown.empty()
            ? "complete"
            : fmt::format("without {} ({})", plural(unknown.size(), "user"), named({unknown.begin(), unknown.end()})),
        "/etc/passwd"};
  return {};
}

std::string pam_accounts_question(const Dialect& dialect) {
  if (dialect.is_mysql())
    return "SELECT User, IF(authentication_string = '', 'mysqld', TRIM(SUBSTRING_INDEX(authentication_string, ',', "
           "1))) FROM mysql.user WHERE plugin LIKE '%pam%'";
  return "SELECT User, IFNULL(NULLIF(JSON_VALUE(Priv, REPLACE(JSON_UNQUOTE(place), 'plugin', "
         "'authentication_string')), ''), 'mysql') FROM (SELECT User, Priv, JSON_SEARCH(LOWER(Priv), 'one', 'pam', "
         "NULL, '$.plugin', '$.auth_or[*].plugin') AS place FROM mysql.global_priv) a WHERE place IS NOT NULL";
}

std::string unreplicated_question(const Dialect& dialect) {
  const std::string servers = "SELECT CONCAT('the foreign server ', Server_name) FROM mysql.servers";
  return !dialect.is_mysql() ? servers
                             : servers +
                                   " UNION SELECT CONCAT('the resource group ', RESOURCE_GROUP_NAME) FROM "
                                   "information_schema.RESOURCE_GROUPS WHERE RESOURCE_GROUP_NAME NOT RLIKE "
                                   "'^(SYS|USR)_(default|internal)$'";
}

std::filesystem::path folder_in(const Profile& profile, const std::string& variable) {
  return profile.variables.contains(variable) ? profile.variables.at(variable) : "";
}

}  // namespace

Profile::Values files_in(const Profile& profile) {
  Profile::Values all;
  for (const auto& [name, value] : profile.variables) {
    const std::string path = value.substr(value.starts_with("FILE:") ? 5 : 0);
    const bool is_absolute = path.starts_with('/') && !path.starts_with("/*");
    const bool may_be_relative = name.ends_with("_file") || name.contains("ssl_");
    if (path.empty() || path == "(built-in)" || (!is_absolute && !may_be_relative)) continue;
    if (matches_one_of(local_files, name) || matches_one_of(equal_files, name) ||
        (is_absolute && kind_of_variable(name) == VariableKind::behaviour &&
         !matches_one_of("innodb_* *_pwd *password *token *secret", name) &&
         (path != value || !name.ends_with("filekey"))))  // without FILE:, that is a password
      all[name] = folder_in(profile, "datadir") / path;
  }
  return all;
}

bool binds_all_addresses(std::string_view addresses) {
  const auto is_wildcard = [](const std::string& address) { return has({"*", "0.0.0.0", "::"}, address); };
  return addresses.empty() || std::ranges::any_of(split(addresses, ','), is_wildcard);
}

std::string x_protocol_state(const Profile& profile) {
  const Profile::Values& all = profile.variables;
  if (all.contains("mysqlx_bind_address") && all.contains("mysqlx_port") &&
      binds_all_addresses(all.at("mysqlx_bind_address")))
    return "open on port " + all.at("mysqlx_port");
  return "closed at the cluster's address";
}

Result<ServerNeeds> read_needs(const CheckedServer& server, const Profile& profile, const Settings& settings, pid_t pid,
                               const std::string& preloaded) {
  ServerNeeds needs{.files = files_in(profile), .preloaded = words(join(split(preloaded, ':'), " "))};
  needs.lacks_tls = profile.variables.contains("have_ssl") && profile.variables.at("have_ssl") != "YES";
  if (const auto bound = profile.variables.find("bind_address"); bound != profile.variables.end())
    needs.binds_all = binds_all_addresses(bound->second);
  if (profile.variables.contains("port")) needs.port = profile.variables.at("port");
  if (server.dialect.is_mysql()) needs.x_protocol = x_protocol_state(profile);
  std::erase_if(needs.files, [&](const auto& each) { return each.second == settings.peers.server_file(); });
  if (needs.files.contains("init_file") && last_part(needs.files["init_file"]) == start_script_file) {
    const auto line = read_file(fmt::format("/proc/{}/cmdline", pid));
    if (!line) return line.error();
    std::vector<std::string> arguments = split(*line, '\0');
    std::erase_if(arguments, [](const std::string& each) { return each.ends_with(start_script_file); });
    needs.files.erase("init_file");
    if (const auto own = option_value(arguments, "init-file"))
      needs.files["init_file"] = folder_in(profile, "datadir") / *own;
  }

  const auto functions = server.ask("SELECT dl FROM mysql.func", server.deadline);
  if (!functions) return functions.error();
  for (const auto& row : *functions) needs.libraries.push_back(folder_in(profile, "plugin_dir") / row.front());
  if (!needs.libraries.empty() || !needs.preloaded.empty()) {
    const auto mapped = read_file(fmt::format("/proc/{}/maps", pid), examined_bytes_max);
    if (mapped) needs.mapped = *mapped;
    if (!mapped && mapped.error().code != Errc::permission) return mapped.error();
  }

  const auto objects = server.ask(unreplicated_question(server.dialect), server.deadline);
  if (!objects) return objects.error();
  needs.unreplicated = *objects;
  // Their loader can bypass the binary log, and the comparison leaves the schema mysql out.
  const auto zones = server.ask("SELECT COUNT(*) FROM mysql.time_zone_name", server.deadline);
  if (!zones) return zones.error();
  if (!zones->empty()) needs.time_zones = zones->front().front();

  const auto is_pam = [](const auto& plugin) { return plugin.first.contains("pam"); };
  if (std::ranges::none_of(profile.plugins, is_pam)) return needs;
  const auto accounts = server.ask(pam_accounts_question(server.dialect), server.deadline);
  if (!accounts) return accounts.error();
  needs.pam_accounts = *accounts;
  return needs;
}

Result<Dependencies> examine_needs(const ServerNeeds& needs, const std::string& pam_folder) {
  Dependencies all{{"TLS", {needs.lacks_tls ? "off" : "on"}}};
  all["bind_address"] = {needs.binds_all ? "open to every address" : "limited to some addresses"};
  if (!needs.time_zones.empty()) all[named_time_zones] = {needs.time_zones};
  if (!needs.port.empty()) all["port"] = {needs.port};
  if (!needs.x_protocol.empty()) all["the X Protocol (mysqlx_bind_address)"] = {needs.x_protocol};
  for (const auto& [variable, path] : needs.files) {
    const auto state = state_of_file(variable, path);
    if (!state) return state.error();
    all[variable] = {*state, path, matches_one_of(local_files, variable)};
  }
  for (const std::string& path : needs.libraries) {
    const auto presence = presence_of(path);
    if (!presence) return presence.error();
    const bool is_unused = presence->is_readable && needs.mapped && !is_mapped(path, *needs.mapped);
    all["the library " + last_part(path)] = {is_unused ? "not loaded" : presence->state, path};
  }
  for (const std::string& name : needs.preloaded)
    all[fmt::format("the library {} of LD_PRELOAD", name)] = {!needs.mapped                    ? "unknown"
                                                              : is_mapped(name, *needs.mapped) ? "loaded"
                                                                                               : "not loaded"};
  for (const auto& row : needs.unreplicated) all[row.front()] = {.state = defined_by_sql, .is_local = true};
  if (const auto added = add_pam_accounts(needs.pam_accounts, pam_folder, all); !added) return added.error();
  return all;
}

}  // namespace systole::mysql
